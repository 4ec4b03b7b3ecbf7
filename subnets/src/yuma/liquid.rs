//! Liquid alpha gives each validator-miner pair its own rate at which the bond moves toward the weight (yuma.md section
//! 7.4).
//!
//! The rate is a sigmoid between `alpha_low` and `alpha_high`. A growing bond has a high rate if the validator's weight
//! is far above the consensus. A falling bond has a high rate if the weight is far below the bond.
//!
//! `bonds.rs` calls `LiquidAlpha::average` for each range of columns, in place of the moving average with one rate.
//! `distance` and `rate` state the formula for a single pair. `average` computes whole rows with a faster form of it,
//! `replace_by_rates`. The bonds are stored on the chain, so both forms must give the same bits as each other and as
//! the reference version in `oracle/liquid.rs`.

use super::exp::{Series, exp};
use super::matrix::{Entries, plus, product, proportion_from_u16, zip3};
use super::{Params, Rows};
use crate::fixed::I32F32;

/// The middle of the sigmoid.
const HALF: I32F32 = I32F32::from_bits(1 << 31);

/// The sigmoid of a subnet.
#[derive(Clone, Debug)]
pub struct LiquidAlpha {
    low: I32F32,
    /// `alpha_high - alpha_low`, at least 0.
    range: I32F32,
    /// In the exponent, the distance is multiplied by this factor: `-alpha_sigmoid_steepness / 100`.
    slope: I32F32,
    series: Series,
}

impl LiquidAlpha {
    /// The sigmoid for the parameters `alpha_low`, `alpha_high` and `alpha_sigmoid_steepness`.
    pub fn new(params: &Params) -> Self {
        let low = proportion_from_u16(params.alpha_low);
        let slope = I32F32::from_int(params.alpha_sigmoid_steepness).saturating_div(I32F32::from_int(-100));
        Self {
            low,
            range: proportion_from_u16(params.alpha_high).sub(low).max(I32F32::ZERO),
            slope,
            // The exponent is farthest from 0 at the distances 0 and 1. Flooring moves the negative one farther.
            series: Series::up_to(exponent(slope, I32F32::ZERO).min(exponent(slope, I32F32::ONE))),
        }
    }

    /// The distance that determines the rate, clamped to 0 ..= 1. It is `weight - consensus` if the bond grows
    /// (`weight >= bond`), and `bond - weight` otherwise.
    #[inline]
    pub fn distance(consensus: I32F32, weight: I32F32, bond: I32F32) -> I32F32 {
        let (above, below) = if weight >= bond { (weight, consensus) } else { (bond, weight) };
        above.sub(below).max(I32F32::ZERO).min(I32F32::ONE)
    }

    /// The rate at a `distance`: `low + range / (1 + exp(slope * (distance - 1/2)))`.
    pub fn rate(&self, distance: I32F32) -> I32F32 {
        let exponential = exp(self.slope.mul(distance.sub(HALF)));
        self.low.add(I32F32::ONE.saturating_div(I32F32::ONE.add(exponential)).mul(self.range))
    }

    /// Replaces every distance by its [`LiquidAlpha::rate`].
    fn replace_by_rates(&self, distances: &mut [I32F32]) {
        let Self { slope, low, range, .. } = *self;
        self.series.replace_by_sigmoids(
            distances,
            move |distance| exponent(slope, distance),
            move |sigmoid| plus(low, product(sigmoid, range)),
        );
    }

    /// On entry, `bonds` holds the weights. On return, it holds the new bonds. Each weight is averaged with its `old`
    /// bond at the rate of that pair, and the result is capped at 1. A bond is dropped if it is 0 or if its pair has no
    /// weight. Returns the rates if `is_traced`.
    pub(super) fn average(
        &self,
        bonds: &mut Rows,
        old: &[Entries<'_>],
        consensus: &[I32F32],
        is_traced: bool,
    ) -> Rows {
        let mut traced = if is_traced { bonds.clone() } else { Rows::default() };
        let mut weights = Vec::new();
        let mut ordered = Vec::new();
        let mut rates = Vec::new();

        for (i, row) in bonds.0.iter_mut().enumerate() {
            // For the rates, a weight or a bond that is listed out of order counts as 0. A dense row is in order.
            if !row.is_dense() {
                ordered.splice(.., ascending(row.entries()).map(|(_, weight)| weight));
            }

            // Two buffers are reused. `row` holds first the weights, then the consensus, then the old bonds. `rates`
            // holds first the consensus, then the distances, then the rates.
            // `take_values` moves the row's values out and keeps its UIDs. `update` and `look_up` then fill in a
            // value for each of these UIDs, so all three vectors have the same positions.
            row.take_values(&mut weights);
            row.update(consensus, |_, &consensus| consensus);
            row.take_values(&mut rates);
            let unsorted = (!old[i].is_ascending).then(|| Vec::from_iter(ascending(old[i].iter())));
            row.look_up(unsorted.as_deref().map_or(old[i], Entries::new), proportion_from_u16);
            zip3(&mut rates, if row.is_dense() { &weights } else { &ordered }, &row.values, Self::distance);
            self.replace_by_rates(&mut rates);

            // The average itself uses all old bonds, also those that are out of order.
            if unsorted.is_some() {
                row.look_up(old[i], proportion_from_u16);
            }
            zip3(&mut row.values, &weights, &rates, |bond, weight, rate| {
                let keep = I32F32::from_bits(I32F32::ONE.to_bits().wrapping_sub(rate.to_bits()));
                plus(product(keep, bond), product(rate, weight)).min(I32F32::ONE)
            });
            // This also resets the empty positions of a dense row to 0, as `SparseRow` requires.
            row.retain(|bond| bond > I32F32::ZERO);

            if let Some(row) = traced.0.get_mut(i) {
                row.values.clone_from(&rates);
            }
        }

        traced
    }
}

/// The consensus with which weights are compared: the `previous` one if there is any, or else the `current` one.
pub(super) fn reference(previous: &[u16], current: &[I32F32]) -> Vec<I32F32> {
    let stored = |uid: usize| proportion_from_u16(previous.get(uid).copied().unwrap_or(0));
    if previous.is_empty() { current.to_vec() } else { (0..current.len()).map(stored).collect() }
}

/// Equals `slope.mul(distance.sub(HALF))` for a distance in `0 ..= 1`, but needs only products of 64 bits.
#[inline]
fn exponent(slope: I32F32, distance: I32F32) -> I32F32 {
    let slope = slope.to_bits();
    let x = distance.to_bits().wrapping_sub(HALF.to_bits());
    // Multiply the upper and the lower 32 bits of the slope separately.
    I32F32::from_bits(
        (slope >> 32).wrapping_mul(x).wrapping_add(i64::from(slope as u32).wrapping_mul(x) >> 32),
    )
}

/// Replaces the values of out-of-order entries by 0. An entry is in order if its UID is greater than all earlier UIDs
/// of the row. The specification applies this rule when it computes the rates. A sorted row does not change.
fn ascending<T: Default>(entries: impl Iterator<Item = (u16, T)>) -> impl Iterator<Item = (u16, T)> {
    let mut greatest = None;
    entries.map(move |(uid, value)| {
        let ordered = if Some(uid) > greatest { value } else { T::default() };
        greatest = greatest.max(Some(uid));
        (uid, ordered)
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::yuma::oracle::liquid_rate;

    fn sigmoid(steepness: i16) -> LiquidAlpha {
        LiquidAlpha::new(&Params { alpha_sigmoid_steepness: steepness, ..Params::default() })
    }

    proptest! {
        #[test]
        fn rates_in_a_batch_equal_single_rates(
            raw in prop::collection::vec(prop_oneof![Just(0), Just(1 << 32), 0i64..=1 << 32], 0..600),
            steepness in prop_oneof![any::<i16>(), -2_500i16..2_500],
        ) {
            let liquid = sigmoid(steepness);
            let mut values: Vec<I32F32> = raw.into_iter().map(I32F32::from_bits).collect();
            let expected: Vec<I32F32> = values.iter().map(|&distance| liquid.rate(distance)).collect();
            liquid.replace_by_rates(&mut values);
            prop_assert_eq!(values, expected);
        }
    }

    #[test]
    fn slope_is_truncated_towards_zero_for_either_sign() {
        // 0.01 * 2^32 is 42949672.96. The fraction .96 is dropped for both signs.
        assert_eq!(sigmoid(1).slope.to_bits(), -42_949_672);
        assert_eq!(sigmoid(-1).slope.to_bits(), 42_949_672);
        assert_eq!(sigmoid(0).slope, I32F32::ZERO);
    }

    #[test]
    fn a_weight_equal_to_its_bond_is_compared_with_the_consensus() {
        let [consensus, weight] = [1i64 << 30, 1 << 31].map(I32F32::from_bits);
        assert_eq!(LiquidAlpha::distance(consensus, weight, weight), weight.sub(consensus));
        let sold = weight.add(I32F32::from_bits(1));
        assert_eq!(LiquidAlpha::distance(consensus, weight, sold).to_bits(), 1);
    }

    #[test]
    fn only_ascending_entries_count() {
        let pairs = [2, 0, 3, 3, 1, 5].map(|uid| (uid, I32F32::ONE));
        let ordered: Vec<bool> =
            ascending(pairs.into_iter()).map(|(_, ordered)| ordered == I32F32::ONE).collect();
        assert_eq!(ordered, [true, false, true, false, false, true]);
    }

    #[test]
    fn the_distance_is_from_0_to_1_in_both_versions() {
        // Consensus, weight, bond and distance, in quarters.
        let table = [[2, 1, 0, 0], [0, 3, 0, 3], [0, 5, 0, 4], [0, 0, 5, 4], [1, 3, 3, 2]];
        for quarters in table {
            let [consensus, weight, bond, distance] = quarters.map(|count| I32F32::from_ratio(count, 4));
            assert_eq!(LiquidAlpha::distance(consensus, weight, bond), distance, "{quarters:?}");

            let params = Params::default();
            assert_eq!(
                liquid_rate(&params, consensus, weight, bond),
                LiquidAlpha::new(&params).rate(distance)
            );
        }
    }

    #[test]
    fn the_lowest_rate_wins_over_a_lower_highest_rate() {
        let params = Params { alpha_low: 40_000, alpha_high: 39_999, ..Params::default() };
        let low = proportion_from_u16(40_000);
        assert_eq!(LiquidAlpha::new(&params).rate(HALF), low);
        assert_eq!(liquid_rate(&params, I32F32::ZERO, HALF, I32F32::ZERO), low);
    }
}
