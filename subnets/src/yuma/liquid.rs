//! Liquid alpha: how fast a bond follows a weight, per pair of validator and miner (yuma.md section 7.4).
//!
//! The rate is a sigmoid between `alpha_low` and `alpha_high`. It is high if the weight of a validator is far above the
//! consensus while its bond grows, or far below its bond while the bond falls.

use super::{Params, Rows, matrix::proportion_from_u16};
use crate::fixed::I32F32;

/// The middle of the sigmoid.
const HALF: I32F32 = I32F32::from_bits(1 << 31);
/// The number of exponentials that are computed together.
const LANES: usize = 8;

/// The sigmoid of a subnet.
#[derive(Clone, Debug)]
pub struct LiquidAlpha {
    low: I32F32,
    high: I32F32,
    /// The negative steepness: the factor of the distance in the exponential.
    slope: I32F32,
}

impl LiquidAlpha {
    /// The sigmoid for the parameters `alpha_low`, `alpha_high` and `alpha_sigmoid_steepness`.
    pub fn new(params: &Params) -> Self {
        Self {
            low: proportion_from_u16(params.alpha_low),
            high: proportion_from_u16(params.alpha_high),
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
        let sigmoid = I32F32::from_bits(reciprocal(I32F32::ONE.add(exponential).to_bits() as u64) as i64);
        self.low.add(sigmoid.mul(self.high.sub(self.low))).min(self.high).max(self.low)
    }

    /// Replaces every distance by its [`rate`](Self::rate). That of 0, which is very common, is computed only once.
    fn rates(&self, distances: &mut [I32F32]) {
        let mut rest: Vec<usize> = Vec::with_capacity(distances.len());
        let at_zero = self.rate(I32F32::ZERO);
        for (k, distance) in distances.iter_mut().enumerate() {
            if *distance == I32F32::ZERO {
                *distance = at_zero;
            } else {
                rest.push(k);
            }
        }
        let (groups, tail) = rest.as_chunks::<LANES>();
        for group in groups {
            let exponentials = exps(group.map(|k| self.exponent(distances[k])));
            for (&k, exponential) in group.iter().zip(exponentials) {
                distances[k] = self.rate_from(exponential);
            }
        }
        for &k in tail {
            distances[k] = self.rate(distances[k]);
        }
    }
}

/// The rate of each entry of `weights` (V), from the old `bonds` (B) and the consensus (C).
///
/// An entry counts as 0 here if its UID is not greater than all earlier UIDs of its row. This applies to `weights` and
/// `bonds` separately. In sorted rows, every entry counts.
pub(super) fn rates(liquid: &LiquidAlpha, weights: &Rows, bonds: &Rows, consensus: &[I32F32]) -> Rows {
    let mut rates = Rows::with_capacity(weights.len(), weights.entries());
    let mut seen_bonds = vec![I32F32::ZERO; consensus.len()];
    for i in 0..weights.len() {
        for (j, bond) in ascending(bonds.pairs(i)).filter_map(|(j, bond, seen)| seen.then_some((j, bond))) {
            seen_bonds[j] = bond;
        }
        let distances = ascending(weights.pairs(i)).map(|(j, weight, seen)| {
            let weight = if seen { weight } else { I32F32::ZERO };
            (j as u16, LiquidAlpha::distance(consensus[j], weight, seen_bonds[j]), true)
        });
        rates.append(weights.row(i).0.len(), distances);
        for (j, _) in bonds.pairs(i) {
            seen_bonds[j] = I32F32::ZERO;
        }
    }
    liquid.rates(rates.values_mut());
    rates
}

/// Marks the entries whose UID is greater than all earlier ones.
fn ascending(pairs: impl Iterator<Item = (usize, I32F32)>) -> impl Iterator<Item = (usize, I32F32, bool)> {
    let mut next = 0;
    pairs.map(move |(j, value)| {
        let seen = j >= next;
        next = next.max(j + 1);
        (j, value, seen)
    })
}

/// E: each entry of `weights` (V) averaged with the old bond at its own rate, at most 1. Zeros and bonds without an
/// entry in V are dropped.
pub(super) fn average(weights: &Rows, bonds: &Rows, rates: &Rows, columns: usize) -> Rows {
    let mut result = Rows::with_capacity(weights.len(), weights.entries());
    let mut held = vec![I32F32::ZERO; columns];
    for i in 0..weights.len() {
        for (j, bond) in bonds.pairs(i) {
            held[j] = bond;
        }
        let mixed = weights.pairs(i).zip(rates.row(i).1).map(|((j, weight), &rate)| {
            let kept = I32F32::ONE.sub(rate).mul(held[j]);
            let bought = rate.mul(weight).max(I32F32::ZERO);
            let bond = kept.add(bought).min(I32F32::ONE);
            (j as u16, bond, bond > I32F32::ZERO)
        });
        result.append(weights.row(i).0.len(), mixed);
        for (j, _) in bonds.pairs(i) {
            held[j] = I32F32::ZERO;
        }
    }
    result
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
    let sums = series(x.map(i64::unsigned_abs));
    std::array::from_fn(|lane| {
        let sum = if x[lane] == ONE as i64 { E } else { sums[lane] };
        I32F32::from_bits(if x[lane] < 0 { reciprocal(sum) } else { sum } as i64)
    })
}

/// `1 + a + a^2 / 2! + ...` for `a <= 20`.
fn series<const LANES: usize>(a: [u64; LANES]) -> [u64; LANES] {
    let mut terms = a;
    let mut sums = a.map(|a| ONE + a);
    for inverse in &INVERSES {
        for lane in 0..LANES {
            let product = (u128::from(terms[lane]) * u128::from(a[lane])) >> I32F32::FRACTION_BITS;
            terms[lane] = inverse.quotient(product as u64);
            sums[lane] += terms[lane];
        }
        // All terms after a 0 are 0.
        if terms.iter().all(|&term| term == 0) {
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

/// Division by a small number as a multiplication (Granlund and Montgomery 1994, theorem 4.2).
#[derive(Clone, Copy)]
struct Inverse {
    /// `ceil(2^(63 + L) / i)` with `L = ceil(log2(i))`.
    factor: u64,
    /// `L - 1`
    shift: u32,
}

impl Inverse {
    /// The inverse of `i`, from 2 to 2^63.
    const fn new(i: u64) -> Self {
        let shift = (i - 1).ilog2();
        Self { factor: (1u128 << (64 + shift)).div_ceil(i as u128) as u64, shift }
    }

    /// `floor(n / i)` for `n < 2^63`.
    #[inline]
    fn quotient(&self, n: u64) -> u64 {
        (((u128::from(n) * u128::from(self.factor)) >> 64) as u64).wrapping_shr(self.shift)
    }
}

/// The divisors of the terms, from the second on.
const INVERSES: [Inverse; LAST_TERM - 1] = {
    let mut inverses = [Inverse::new(2); LAST_TERM - 1];
    let mut k = 0;
    while k < inverses.len() {
        inverses[k] = Inverse::new(k as u64 + 2);
        k += 1;
    }
    inverses
};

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
            liquid.rates(&mut values);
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
        let seen: Vec<bool> = ascending(pairs.into_iter()).map(|(.., seen)| seen).collect();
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
        fn multiplication_replaces_division(n in 0u64..1 << 63, i in 2usize..32) {
            prop_assert_eq!(INVERSES[i - 2].quotient(n), n / i as u64);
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
        for k in [-21, -20, -2, -1, 0, 1, 2, 20, 21] {
            assert_eq!(exp(whole(k)), literal(whole(k)), "exp({k})");
        }
        assert_eq!(exp(whole(1)).to_bits(), 11_674_931_200);
        assert_eq!(exp(I32F32::MIN), exp(whole(-20)));
        assert_eq!(exp(I32F32::MAX), exp(whole(20)));
        for (i, inverse) in (2..).zip(&INVERSES) {
            let most = (1 << 63) - 1;
            assert_eq!(inverse.quotient(most), most / i);
        }
    }
}
