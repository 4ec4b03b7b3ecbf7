//! Liquid alpha: how fast a bond follows a weight, per pair of validator and miner (yuma.md section 7.4).
//!
//! The rate is a sigmoid between `alpha_low` and `alpha_high`. It is high if the weight of a validator is far above the
//! consensus while its bond grows, or far below its bond while the bond falls.

use super::Params;
use super::matrix::{SparseRow, plus, product, proportion_from_u16};
use crate::fixed::I32F32;

/// The middle of the sigmoid.
const HALF: I32F32 = I32F32::from_bits(1 << 31);
/// The number of exponentials that are computed together.
const LANES: usize = 4;
/// From an exponent of 7 on, the series has all its terms.
const MAGNITUDES: usize = 8;

/// The sigmoid of a subnet.
#[derive(Clone, Debug)]
pub struct LiquidAlpha {
    low: I32F32,
    /// `alpha_high - alpha_low`, at least 0.
    range: I32F32,
    /// The negative steepness: the factor of the distance in the exponential.
    slope: I32F32,
}

impl LiquidAlpha {
    /// The sigmoid for the parameters `alpha_low`, `alpha_high` and `alpha_sigmoid_steepness`.
    pub fn new(params: &Params) -> Self {
        let low = proportion_from_u16(params.alpha_low);
        Self {
            low,
            range: proportion_from_u16(params.alpha_high).sub(low).max(I32F32::ZERO),
            slope: I32F32::from_int(params.alpha_sigmoid_steepness).saturating_div(I32F32::from_int(-100)),
        }
    }

    /// The distance, in 0 ..= 1: that of the weight from the consensus if the bond grows (`weight >= bond`), else that
    /// of the bond from the weight.
    #[inline]
    pub fn distance(consensus: I32F32, weight: I32F32, bond: I32F32) -> I32F32 {
        let distance = if weight >= bond { weight.sub(consensus) } else { bond.sub(weight) };
        distance.clamp(I32F32::ZERO, I32F32::ONE)
    }

    /// The rate at a `distance`.
    pub fn rate(&self, distance: I32F32) -> I32F32 {
        self.rate_from(exp(self.exponent(distance)))
    }

    fn exponent(&self, distance: I32F32) -> I32F32 {
        self.slope.mul(distance.sub(HALF))
    }

    /// The rate, from `exp(exponent(distance))`.
    fn rate_from(&self, exponential: I32F32) -> I32F32 {
        // exp is positive, so this is `ONE.saturating_div(ONE.add(exponential))`.
        let sigmoid = I32F32::from_bits(reciprocal(plus(I32F32::ONE, exponential).to_bits() as u64) as i64);
        plus(self.low, product(sigmoid, self.range))
    }
}

/// The moving average of bonds with a rate for each entry.
pub(super) struct LiquidAverage<'a> {
    sigmoid: LiquidAlpha,
    /// The rate at the distance 0, which is very common.
    at_zero: I32F32,
    consensus: &'a [I32F32],
    /// By UID: the old bond in the current row, and what it counts as for the rate.
    held: Vec<(I32F32, I32F32)>,
    /// Positions in the current row with their exponents, by the integer part of the exponent's magnitude.
    exponents: [Vec<(usize, I32F32)>; MAGNITUDES],
}

impl<'a> LiquidAverage<'a> {
    pub(super) fn new(sigmoid: LiquidAlpha, consensus: &'a [I32F32]) -> Self {
        let (at_zero, held) = (sigmoid.rate(I32F32::ZERO), vec![Default::default(); consensus.len()]);
        Self { sigmoid, at_zero, consensus, held, exponents: Default::default() }
    }

    /// Turns a row of V into one of E: each weight averaged with its old bond at its own rate, at most 1. Zeros and
    /// bonds without a weight are dropped. Returns the rates.
    pub(super) fn average(&mut self, weights: &mut SparseRow, stored: &[(u16, u16)]) -> Vec<I32F32> {
        let distance =
            |((j, weight), bond): ((usize, _), _)| LiquidAlpha::distance(self.consensus[j], weight, bond);
        let mut bonds = SparseRow::new(stored, |_, bond| proportion_from_u16(bond));
        let mut rates: Vec<I32F32>;
        if weights.uids == bonds.uids && weights.is_ascending() {
            // The usual case: weights for the same neurons as in the last epoch.
            rates = weights.pairs().zip(bonds.values.iter().copied()).map(distance).collect();
        } else {
            let held = &mut self.held[..];
            for ((j, seen), &bond) in ascending(bonds.pairs()).zip(&bonds.values) {
                held[j] = (bond, seen);
            }
            rates = ascending(weights.pairs()).map(|pair| distance((pair, held[pair.0].1))).collect();
            bonds.values = weights.pairs().map(|(j, _)| held[j].0).collect();
            bonds.uids.iter().for_each(|&uid| held[usize::from(uid)] = Default::default());
        }
        self.replace_by_rates(&mut rates);
        for ((weight, &bond), &rate) in weights.values.iter_mut().zip(&bonds.values).zip(&rates) {
            *weight = plus(product(I32F32::ONE.sub(rate), bond), product(rate, *weight)).min(I32F32::ONE);
        }
        weights.drop_zeros();
        rates
    }

    /// Replaces every distance by its [`LiquidAlpha::rate`]. Exponents of similar magnitude are computed together,
    /// because their series end at about the same term.
    fn replace_by_rates(&mut self, distances: &mut [I32F32]) {
        for (position, distance) in distances.iter_mut().enumerate() {
            if *distance != I32F32::ZERO {
                let exponent = self.sigmoid.exponent(*distance);
                let magnitude = (exponent.to_bits().unsigned_abs() / ONE) as usize;
                self.exponents[magnitude.min(MAGNITUDES - 1)].push((position, exponent));
            }
            *distance = self.at_zero;
        }
        for similar in &mut self.exponents {
            let Some(&last) = similar.last() else { continue };
            similar.resize(similar.len().next_multiple_of(LANES), last);
            for group in similar.as_chunks::<LANES>().0 {
                for (&(position, _), exponential) in group.iter().zip(exps(group.map(|(_, x)| x))) {
                    distances[position] = self.sigmoid.rate_from(exponential);
                }
            }
            similar.clear();
        }
    }
}

/// For the rate, an entry counts as 0 if its UID is not greater than all earlier UIDs of its row. In sorted rows, every
/// entry counts.
fn ascending(pairs: impl Iterator<Item = (usize, I32F32)>) -> impl Iterator<Item = (usize, I32F32)> {
    let mut next = 0;
    pairs.map(move |(j, value)| {
        let seen = if j >= next { value } else { I32F32::ZERO };
        next = next.max(j + 1);
        (j, seen)
    })
}

/// 1 as a raw integer.
const ONE: u64 = 1 << I32F32::FRACTION_BITS;
/// Arguments are clamped to -20 ..= 20; in this range no step exceeds 63 bits.
const LIMIT: i64 = 20 << I32F32::FRACTION_BITS;
/// `e` with 23 fraction bits: the result for exactly +1.
const E: u64 = 22_802_600 << 9;
/// The index of the last term.
const LAST_TERM: usize = 31;

/// `e^x`, for `x` clamped to -20 ..= 20: a fixed series of 30 terms, every step floored (yuma.md section 2.5).
///
/// ```
/// use taonet_subnets::{fixed::I32F32, yuma::liquid::exp};
///
/// assert_eq!(exp(I32F32::ZERO), I32F32::ONE);
/// assert_eq!(exp(I32F32::from_int(5)).to_bits(), 637_429_664_624);
/// ```
pub fn exp(x: I32F32) -> I32F32 {
    exps([x])[0]
}

/// `e^x` of several numbers together. Each step depends on the previous one, so that the processor would be mostly idle
/// with one number.
fn exps<const LANES: usize>(x: [I32F32; LANES]) -> [I32F32; LANES] {
    let x = x.map(|x| x.to_bits().clamp(-LIMIT, LIMIT));
    let a = x.map(i64::unsigned_abs);
    // Up to 18, no dividend of the series reaches 2^59.
    let sums =
        if a.iter().all(|&a| a <= 18 * ONE) { series(a, quotient) } else { series(a, |n, i| n / i as u64) };
    std::array::from_fn(|lane| {
        let sum = if x[lane] == ONE as i64 { E } else { sums[lane] };
        I32F32::from_bits(std::hint::select_unpredictable(x[lane] < 0, reciprocal(sum), sum) as i64)
    })
}

/// `1 + a + a^2 / 2! + ...` for `a <= 20`.
fn series<const LANES: usize>(a: [u64; LANES], divide: impl Fn(u64, usize) -> u64) -> [u64; LANES] {
    let mut terms = a;
    let mut sums = a.map(|a| ONE + a);
    // Terms are below 2^58 and `a` below 2^37. Shifted by 32 bits in total, their product is the upper 64 bits.
    let factors = a.map(|a| u128::from(a << 27));
    // Two terms at a time, with one check for the end.
    for pair in 1..LAST_TERM / 2 + 1 {
        for lane in 0..LANES {
            let next = |term: u64, i| divide(((u128::from(term << 5) * factors[lane]) >> 64) as u64, i);
            let even = next(terms[lane], 2 * pair);
            terms[lane] = next(even, 2 * pair + 1);
            sums[lane] = sums[lane].wrapping_add(even).wrapping_add(terms[lane]);
        }
        // All terms after a 0 are 0.
        if terms.iter().fold(0, |any, term| any | term) == 0 {
            break;
        }
    }
    sums
}

/// `1 / x`, truncated, for raw `x > 2`. Equals `ONE.saturating_div(x)`, without a 128-bit division.
///
/// 2^64 / x and (2^64 - 1) / x differ in their integer part only if x divides 2^64.
#[inline]
fn reciprocal(x: u64) -> u64 {
    u64::MAX / x + u64::from(x.is_power_of_two())
}

/// Equals `n / i` for `n < 2^59` and `2 <= i < 32`: the error of `ceil(2^64 / i)` adds less than `1 / 32`.
#[inline]
fn quotient(n: u64, i: usize) -> u64 {
    static INVERSES: [u64; LAST_TERM + 1] = {
        let (mut inverses, mut i) = ([0; LAST_TERM + 1], 2);
        while i <= LAST_TERM {
            inverses[i] = u64::MAX / i as u64 + 1;
            i += 1;
        }
        inverses
    };
    ((u128::from(n) * u128::from(INVERSES[i])) >> 64) as u64
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{super::oracle::exp as literal, *};

    fn sigmoid(steepness: i16) -> LiquidAlpha {
        LiquidAlpha::new(&Params { alpha_sigmoid_steepness: steepness, ..Params::default() })
    }

    proptest! {
        #[test]
        fn rates_in_a_batch_equal_single_rates(raw in prop::collection::vec(0i64..=1 << 32, 0..40), steepness: i16) {
            let liquid = sigmoid(steepness);
            let mut values: Vec<I32F32> = raw.into_iter().map(I32F32::from_bits).collect();
            let expected: Vec<I32F32> = values.iter().map(|&distance| liquid.rate(distance)).collect();
            LiquidAverage::new(liquid, &[]).replace_by_rates(&mut values);
            prop_assert_eq!(values, expected);
        }
    }

    #[test]
    fn slope_is_truncated_towards_zero_for_either_sign() {
        // 0.01 has no exact form: -42949672.96 and 42949672.96 both lose their fraction.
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
        let pairs = [2, 0, 3, 3, 1, 5].map(|j| (j, I32F32::ONE));
        let seen: Vec<bool> = ascending(pairs.into_iter()).map(|(_, seen)| seen == I32F32::ONE).collect();
        assert_eq!(seen, [true, false, true, false, false, true]);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5_000))]

        #[test]
        fn equals_the_series_as_written(raw in -(21i64 << 32)..(21i64 << 32), shift in 0u32..40) {
            let lanes = [raw, raw >> shift, -raw, raw ^ 1].map(I32F32::from_bits);
            prop_assert_eq!(exps(lanes), lanes.map(literal));
        }

        #[test]
        fn multiplication_replaces_division(n in 0u64..1 << 59, i in 2usize..32) {
            prop_assert_eq!(quotient(n, i), n / i as u64);
        }

        #[test]
        fn the_reciprocal_is_a_division_of_one(x in 3i64..i64::MAX, shift in 0u32..62) {
            for x in [x, (x >> shift).max(3), 1 << shift.max(2)] {
                let expected = I32F32::ONE.saturating_div(I32F32::from_bits(x));
                prop_assert_eq!(reciprocal(x as u64), expected.to_bits() as u64);
            }
        }
    }

    #[test]
    fn exponentials_at_special_points() {
        let whole = |k: i64| I32F32::from_int(k);
        for k in -21..=21 {
            assert_eq!(exp(whole(k)), literal(whole(k)), "exp({k})");
        }
        assert_eq!(exp(whole(1)).to_bits(), 11_674_931_200);
        assert_eq!(exp(I32F32::MIN), exp(whole(-20)));
        assert_eq!(exp(I32F32::MAX), exp(whole(20)));
    }
}
