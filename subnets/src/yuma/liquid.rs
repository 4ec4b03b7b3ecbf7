//! Liquid alpha: how fast a bond follows a weight, per pair of validator and miner (yuma.md section 7.4).
//!
//! The rate is a sigmoid between `alpha_low` and `alpha_high`. A growing bond has a high rate if the validator's weight
//! is far above the consensus. A falling bond has a high rate if the weight is far below the bond.

use std::hint::select_unpredictable;

use multiversion::multiversion;

use super::masks::MaskedRow;
use super::matrix::{fold, is_ascending, plus, product, proportion_from_u16, zip, zip3};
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
    /// The steepness with its sign reversed. The distance is multiplied by it in the exponent.
    slope: I32F32,
    /// The rate at the distance 0, which is very common.
    at_zero: I32F32,
}

impl LiquidAlpha {
    /// The sigmoid for the parameters `alpha_low`, `alpha_high` and `alpha_sigmoid_steepness`.
    pub fn new(params: &Params) -> Self {
        let low = proportion_from_u16(params.alpha_low);
        let sigmoid = Self {
            low,
            range: proportion_from_u16(params.alpha_high).sub(low).max(I32F32::ZERO),
            slope: I32F32::from_int(params.alpha_sigmoid_steepness).saturating_div(I32F32::from_int(-100)),
            at_zero: low,
        };
        Self { at_zero: sigmoid.rate(I32F32::ZERO), ..sigmoid }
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
        self.rate_from(exp(self.slope.mul(distance.sub(HALF))))
    }

    /// The rate, given the value of `exp(slope * (distance - 1/2))`.
    fn rate_from(&self, exponential: I32F32) -> I32F32 {
        // exp is positive, so this is `ONE.saturating_div(ONE.add(exponential))`.
        let sigmoid = I32F32::from_bits(reciprocal(plus(I32F32::ONE, exponential).to_bits() as u64) as i64);
        plus(self.low, product(sigmoid, self.range))
    }

    /// Replaces every distance by its [`LiquidAlpha::rate`].
    fn replace_by_rates(&self, distances: &mut [I32F32]) {
        for distances in distances.chunks_mut(BATCH) {
            let (mut exponents, mut positions, mut count) = ([I32F32::ZERO; BATCH], [0; BATCH], 0);
            for (position, distance) in distances.iter_mut().enumerate() {
                exponents[count % BATCH] =
                    self.slope.mul(I32F32::from_bits(distance.to_bits().wrapping_sub(1 << 31)));
                positions[count % BATCH] = position as u8;
                count = count.wrapping_add(usize::from(*distance != I32F32::ZERO));
                *distance = self.at_zero;
            }
            let sums = series(&exponents[..count]);
            for ((&x, &sum), &position) in exponents[..count].iter().zip(&sums.0).zip(&positions) {
                distances[usize::from(position)] = self.rate_from(exp_from(x, sum));
            }
        }
    }

    /// Turns the weights V in `bonds` into the new bonds E. Each weight is averaged with its `old` bond at the rate of
    /// that pair, and the result is capped at 1. Zeros and bonds without a weight are dropped. Returns the rates if
    /// `is_traced`.
    pub(super) fn average(
        &self,
        bonds: &mut Rows,
        old: &[MaskedRow<'_>],
        consensus: &[I32F32],
        is_traced: bool,
    ) -> Rows {
        let mut traced = if is_traced { bonds.clone() } else { Rows::default() };
        let (mut weights, mut supported, mut rates) = (Vec::new(), Vec::new(), Vec::new());
        for (i, row) in bonds.0.iter_mut().enumerate() {
            weights.clone_from(&row.values);
            rates.clone_from(&row.values);
            if !row.is_dense() {
                rates.splice(.., ascending(row.entries()).map(|(_, weight)| weight));
            }
            row.update(consensus, |_, &consensus| consensus);
            supported.clone_from(&row.values);
            let unsorted =
                (!is_ascending(&old[i])).then(|| Vec::from_iter(ascending(old[i].iter().copied())));
            row.look_up(unsorted.as_deref().unwrap_or(&old[i]), proportion_from_u16);
            zip3(&mut rates, &supported, &row.values, |weight, consensus, bond| {
                Self::distance(consensus, weight, bond)
            });
            self.replace_by_rates(&mut rates);
            if unsorted.is_some() {
                row.look_up(&old[i], proportion_from_u16);
            }
            zip3(&mut row.values, &weights, &rates, |bond, weight, rate| {
                let keep = I32F32::from_bits((ONE as i64).wrapping_sub(rate.to_bits()));
                plus(product(keep, bond), product(rate, weight)).min(I32F32::ONE)
            });
            row.retain(|bond| bond > I32F32::ZERO);
            if let Some(row) = traced.0.get_mut(i) {
                row.values.clone_from(&rates);
            }
        }
        traced
    }
}

/// The entries of a row as the computation of rates sees them: a value becomes 0 unless its UID is greater than all
/// earlier UIDs of the row. A sorted row does not change.
fn ascending<T: Default>(entries: impl Iterator<Item = (u16, T)>) -> impl Iterator<Item = (u16, T)> {
    let mut greatest = None;
    entries.map(move |(uid, value)| {
        let seen = if Some(uid) > greatest { value } else { T::default() };
        greatest = greatest.max(Some(uid));
        (uid, seen)
    })
}

/// 1 as a raw integer.
const ONE: u64 = 1 << I32F32::FRACTION_BITS;
/// Arguments are clamped to -20 ..= 20; in this range no step exceeds 63 bits.
const LIMIT: i64 = 20 << I32F32::FRACTION_BITS;
/// `e` with only 23 fraction bits. `exp` returns this instead of the series if its argument is exactly 1.
const E: u64 = 22_802_600 << 9;
/// The index of the last term.
const LAST_TERM: u64 = 31;

/// `e^x`, for `x` clamped to -20 ..= 20: a fixed series of 30 terms, every step floored (yuma.md section 2.5).
///
/// ```
/// use taonet_subnets::{fixed::I32F32, yuma::liquid::exp};
///
/// assert_eq!(exp(I32F32::ZERO), I32F32::ONE);
/// assert_eq!(exp(I32F32::from_int(5)).to_bits(), 637_429_664_624);
/// ```
pub fn exp(x: I32F32) -> I32F32 {
    exp_from(x, series(&[x]).0[0])
}

/// `e^x`, given the `sum` of the [`series`] for the absolute value of `x`.
#[inline]
fn exp_from(x: I32F32, sum: u64) -> I32F32 {
    let sum = if x == I32F32::ONE { E } else { sum };
    I32F32::from_bits(select_unpredictable(x < I32F32::ZERO, reciprocal(sum), sum) as i64)
}

/// The most exponentials that are computed together.
const BATCH: usize = 256;

/// Aligned, so that no vector instruction reads two cache lines.
#[derive(Clone)]
#[repr(align(64))]
struct Batch([u64; BATCH]);

/// `1 + a + a^2 / 2! + ...` for the absolute value `a` of each of at most [`BATCH`] numbers. Each pass of the loop adds
/// the next term to all the sums.
///
/// A term is the previous one times `a`, floored, divided by its index. This step has three implementations that give
/// the same result, but the faster ones work only for small values. The largest `a` has the largest terms, so it
/// decides which implementation is used, and when the loop can stop because all further terms are 0.
fn series(numbers: &[I32F32]) -> Batch {
    let (mut magnitudes, mut sums) = (Batch([0; BATCH]), Batch([0; BATCH]));
    zip(&mut magnitudes.0, numbers, |a, x| *a = x.to_bits().clamp(-LIMIT, LIMIT).unsigned_abs());
    let (mut terms, all) = (magnitudes.clone(), &magnitudes.0[..numbers.len().next_multiple_of(8)]);
    zip(&mut sums.0, all, |sum, a| *sum = a.wrapping_add(ONE));
    let largest = fold(all, all, 0, |largest, &a, _| a.max(largest));
    let mut largest_term = largest;
    for i in 2..=LAST_TERM {
        let (dividend, divisor) = (times(largest_term, largest), SmallDivisor::new(i));
        let (terms, sums) = (&mut terms.0, &mut sums.0);
        largest_term = dividend / i;
        if largest_term == 0 {
            break;
        } else if dividend < 1 << 31 {
            add_terms(terms, sums, all, move |term, a| divisor.of_31_bits(term.wrapping_mul(a) >> 32));
        } else if dividend < 1 << 47 {
            add_terms(terms, sums, all, move |term, a| divisor.of_47_bits(times_in_halves(term, a)));
        } else {
            add_terms(terms, sums, all, move |term, a| times(term, a) / i);
        }
    }
    sums
}

/// Replaces each term by the next term, `step(term, a)`, and adds the new term to its sum. `all` holds the values `a`.
#[multiversion(targets("x86_64+avx512bw+avx512dq+avx512vl", "x86_64+avx2"))]
fn add_terms(terms: &mut [u64], sums: &mut [u64], all: &[u64], step: impl Fn(u64, u64) -> u64) {
    for ((term, sum), &a) in terms.iter_mut().zip(sums).zip(all) {
        *term = step(*term, a);
        *sum = sum.wrapping_add(*term);
    }
}

/// `term * a`, floored.
#[inline]
fn times(term: u64, a: u64) -> u64 {
    ((u128::from(term) * u128::from(a)) >> 32) as u64
}

/// Equals [`times`] if `term` and the result are below 2^47. Vector instructions multiply only 64 bits.
#[inline]
fn times_in_halves(term: u64, a: u64) -> u64 {
    term.wrapping_mul(low(a >> 16)).wrapping_add(term.wrapping_mul(a & 0xffff) >> 16) >> 16
}

/// The low 32 bits. Vector instructions multiply those faster.
#[inline]
fn low(x: u64) -> u64 {
    u64::from(x as u32)
}

/// A divisor `i` from 2 to 31, prepared so that a division needs only multiplications of 32 bits.
#[derive(Clone, Copy)]
struct SmallDivisor {
    /// `ceil(2^shift / i)`, where `2^(shift - 31)` is the smallest power of two that is at least `i`.
    inverse: u32,
    shift: u32,
    /// `floor(2^26 / i)`
    quotient: u32,
    /// `quotient * i`
    multiple: u32,
}

impl SmallDivisor {
    fn new(i: u64) -> Self {
        let (shift, quotient) = (32 + (i - 1).ilog2(), (1 << 26) / i as u32);
        Self { inverse: (1u64 << shift).div_ceil(i) as u32, shift, quotient, multiple: quotient * i as u32 }
    }

    /// Equals `n / i` for `n < 2^31`: the error of the inverse adds less than `1 / i`.
    #[inline]
    fn of_31_bits(self, n: u64) -> u64 {
        (low(n) * u64::from(self.inverse)).wrapping_shr(self.shift)
    }

    /// Equals `n / i` for `n < 2^47`: every full 2^26 in `n` adds `quotient` to the result, and what is then left of
    /// `n` fits into 31 bits.
    #[inline]
    fn of_47_bits(self, n: u64) -> u64 {
        let high = low(n >> 26);
        let rest = n.wrapping_sub(high * u64::from(self.multiple));
        (high * u64::from(self.quotient)).wrapping_add(self.of_31_bits(rest))
    }
}

/// `1 / x`, truncated, for raw `x > 2`. Equals `ONE.saturating_div(x)`, without a 128-bit division.
///
/// 2^64 / x and (2^64 - 1) / x differ in their integer part only if x divides 2^64.
#[inline]
fn reciprocal(x: u64) -> u64 {
    u64::MAX / x + u64::from(x.is_power_of_two())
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
        fn rates_in_a_batch_equal_single_rates(raw in prop::collection::vec(prop_oneof![Just(0), 0i64..=1 << 32], 0..600), steepness: i16) {
            let liquid = sigmoid(steepness);
            let mut values: Vec<I32F32> = raw.into_iter().map(I32F32::from_bits).collect();
            let expected: Vec<I32F32> = values.iter().map(|&distance| liquid.rate(distance)).collect();
            liquid.replace_by_rates(&mut values);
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
        let pairs = [2, 0, 3, 3, 1, 5].map(|uid| (uid, I32F32::ONE));
        let seen: Vec<bool> = ascending(pairs.into_iter()).map(|(_, seen)| seen == I32F32::ONE).collect();
        assert_eq!(seen, [true, false, true, false, false, true]);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5_000))]

        #[test]
        fn equals_the_series_as_written(raw in -(21i64 << 32)..(21i64 << 32), shift in 0u32..40) {
            let arguments = [raw, raw >> shift, -raw, raw ^ 1].map(I32F32::from_bits).repeat(11);
            let values = Vec::from_iter(arguments.iter().zip(series(&arguments).0).map(|(&x, sum)| exp_from(x, sum)));
            prop_assert_eq!(values, Vec::from_iter(arguments.into_iter().map(literal)));
        }

        #[test]
        fn multiplication_replaces_division(n in 0u64..1 << 47, below_the_limit in 1u64..100, i in 2u64..32) {
            for n in [n, (1 << 47) - below_the_limit] {
                prop_assert_eq!(SmallDivisor::new(i).of_47_bits(n), n / i);
                prop_assert_eq!(SmallDivisor::new(i).of_31_bits(n % (1 << 31)), n % (1 << 31) / i);
            }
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
