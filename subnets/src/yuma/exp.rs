//! The exponential function that liquid alpha uses (yuma.md section 2.5), computed for many numbers at a time.
//!
//! The specification defines the function as a Taylor series in which every step is floored. A faster formula would
//! round differently, so this module evaluates the same series.

use std::hint::select_unpredictable;

use multiversion::{multiversion, target::target_cfg_f};

use super::matrix::{fold, zip};
use crate::fixed::I32F32;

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
/// use taonet_subnets::{fixed::I32F32, yuma::exp::exp};
///
/// assert_eq!(exp(I32F32::ZERO), I32F32::ONE);
/// assert_eq!(exp(I32F32::from_int(5)).to_bits(), 637_429_664_624);
/// ```
pub fn exp(x: I32F32) -> I32F32 {
    let mut series = Series::ZERO;
    series.compute(&[x]);
    I32F32::from_bits(exp_from_series(x, series.sums[0], reciprocal) as i64)
}

/// Replaces each of at most [`BATCH`] numbers `x` by `1 / (1 + exp(x))`.
#[multiversion(targets("x86_64+avx512cd+avx512dq+avx512vl"))]
pub(super) fn replace_by_sigmoids(numbers: &mut [I32F32]) {
    // Newton's method is faster than a division only with AVX-512.
    let invert =
        |x| if target_cfg_f!(target_feature = "avx512dq") { reciprocal_by_newton(x) } else { reciprocal(x) };
    let mut series = Series::ZERO;
    series.compute(numbers);
    for (value, &x) in series.sums.iter_mut().zip(&*numbers) {
        *value = exp_from_series(x, *value, invert);
    }
    for (x, &exp) in numbers.iter_mut().zip(&series.sums) {
        *x = I32F32::from_bits(invert(exp.wrapping_add(ONE)) as i64);
    }
}

/// [`exp`] as a raw integer, from the `sum` of the series of `x`. `invert` must equal [`reciprocal`].
#[inline]
fn exp_from_series(x: I32F32, sum: u64, invert: impl Fn(u64) -> u64) -> u64 {
    let sum = if x == I32F32::ONE { E } else { sum };
    select_unpredictable(x < I32F32::ZERO, invert(sum), sum)
}

/// The maximum number of exponentials in one batch. An index into a batch fits into a byte.
pub(super) const BATCH: usize = 256;

/// The series of a batch of numbers.
///
/// The layout is fixed for speed: no vector load crosses a cache line, and the arrays are adjacent. When the arrays
/// were separate variables, one process in ten computed the series at half the speed.
#[repr(C, align(64))]
struct Series {
    magnitudes: [u64; BATCH],
    terms: [u64; BATCH],
    sums: [u64; BATCH],
}

impl Series {
    const ZERO: Self = Self { magnitudes: [0; BATCH], terms: [0; BATCH], sums: [0; BATCH] };

    /// Writes `1 + a + a^2 / 2! + ...` to `sums` for each number, where `a` is the number's absolute value. Each pass
    /// of the loop adds the next term to all the sums.
    ///
    /// Term `i` is `floor(floor(previous_term * a) / i)`. This step has three implementations with the same result,
    /// but the faster two work only for small values. Each pass chooses the implementation by the largest term, which
    /// belongs to the largest `a`. The loop stops when the largest term is 0.
    fn compute(&mut self, numbers: &[I32F32]) {
        let Self { magnitudes, terms, sums } = self;
        zip(magnitudes, numbers, |a, x| *a = x.to_bits().clamp(-LIMIT, LIMIT).unsigned_abs());
        let all = &magnitudes[..numbers.len().next_multiple_of(8)];
        terms[..all.len()].copy_from_slice(all);
        zip(sums, all, |sum, a| *sum = a.wrapping_add(ONE));
        let largest = fold(all, all, 0, |largest, &a, _| a.max(largest));
        let mut largest_term = largest;
        for i in 2..=LAST_TERM {
            let (dividend, divisor) = (times(largest_term, largest), SmallDivisor::new(i));
            largest_term = dividend / i;
            if largest_term == 0 {
                break;
            } else if dividend < 1 << 31 {
                add_terms(terms, sums, all, move |term, a| divisor.of_31_bits(term.wrapping_mul(a) >> 32));
            } else if dividend < 1 << 47 {
                add_terms(terms, sums, all, move |term, a| divisor.of_product(term, a));
            } else {
                add_terms(terms, sums, all, move |term, a| times(term, a) / i);
            }
        }
    }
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

/// The low 32 bits. Vector instructions multiply 32-bit numbers faster than 64-bit numbers.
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

    /// Equals `n / i` for `n < 2^31`. Rounding up `inverse` raises the exact quotient by less than `1 / i`, which is
    /// too little to change the floor.
    #[inline]
    fn of_31_bits(self, n: u64) -> u64 {
        (low(n) * u64::from(self.inverse)).wrapping_shr(self.shift)
    }

    /// Equals `n / i` for `n = times(term, a)`, if `n < 2^47`, `term < 2^48` and `a <= LIMIT`. It avoids the 128-bit
    /// product, which vector instructions cannot compute.
    ///
    /// `high` is `n / 2^26` or 1 less. So `rest = n - high * multiple` fits into 31 bits, and the result is
    /// `high * quotient + rest / i`. The code computes only the low 32 bits of `rest` correctly, and uses no others.
    #[inline]
    fn of_product(self, term: u64, a: u64) -> u64 {
        let high = (low(term >> 16) * low(a >> 6)) >> 36;
        let rest = (term.wrapping_mul(a) >> 32).wrapping_sub(high * u64::from(self.multiple));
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

/// Equals [`reciprocal`] for `2^32 <= x < 2^61`, without a division, which vector instructions cannot compute.
///
/// The first estimate is a power of two, and is at least half of the result. Each step squares the relative error, and
/// no step makes the estimate too high. The last step measures the error again, which removes the rounding errors of
/// the other steps. The estimate is then too low by at most 3, and the remainder shows by how much.
#[inline]
fn reciprocal_by_newton(x: u64) -> u64 {
    let error_of = |estimate: u64| !estimate.wrapping_mul(x) >> 32;
    let improve = |estimate: u64, error: u64| estimate.wrapping_add((low(estimate) * error) >> 32);
    let mut estimate = 1u64.wrapping_shl(x.leading_zeros());
    let mut error = error_of(estimate);
    for _ in 0..4 {
        (estimate, error) = (improve(estimate, error), (error * error) >> 32);
    }
    estimate = improve(estimate, error_of(estimate));
    let remainder = estimate.wrapping_mul(x).wrapping_neg();
    let missing: u64 = [1, 2, 3].map(|k| u64::from(remainder >= x.wrapping_mul(k))).iter().sum();
    estimate.wrapping_add(missing)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{super::oracle::exp as literal, *};

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5_000))]

        #[test]
        fn equals_the_series_as_written(raw in -(21i64 << 32)..(21i64 << 32), shift in 0u32..40) {
            let x = I32F32::from_bits(raw >> shift);
            prop_assert_eq!(exp(x), literal(x));

            // In a batch, the largest number chooses the implementation for all.
            let mut numbers = [raw, raw >> shift, -raw, raw ^ 1].map(I32F32::from_bits).repeat(11);
            let (exps, mut series) = (Vec::from_iter(numbers.iter().copied().map(literal)), Series::ZERO);
            series.compute(&numbers);
            for ((&x, &sum), exp) in numbers.iter().zip(&series.sums).zip(&exps) {
                prop_assert_eq!(exp_from_series(x, sum, reciprocal), exp.to_bits() as u64);
            }
            replace_by_sigmoids(&mut numbers);
            let sigmoids = exps.iter().map(|&exp| I32F32::ONE.saturating_div(I32F32::ONE.add(exp)));
            prop_assert_eq!(numbers, Vec::from_iter(sigmoids));
        }

        #[test]
        fn multiplication_replaces_division(
            n in prop_oneof![0u64..1 << 47, (1u64 << 47) - 100..1 << 47, 0u64..1 << 32],
            // A smaller `a` would make `term` too large.
            a in ONE / 2..=LIMIT as u64,
            i in 2u64..32,
        ) {
            let term = ((u128::from(n) << 32) / u128::from(a)) as u64;
            prop_assert_eq!(SmallDivisor::new(i).of_product(term, a), times(term, a) / i);
            prop_assert_eq!(SmallDivisor::new(i).of_31_bits(n % (1 << 31)), n % (1 << 31) / i);
        }

        #[test]
        fn both_reciprocals_are_a_division_of_one(x in 1i64 << 60..1 << 61, shift in 0u32..=28) {
            assert_reciprocal(x >> shift);
        }
    }

    fn assert_reciprocal(raw: i64) {
        let expected = I32F32::ONE.saturating_div(I32F32::from_bits(raw)).to_bits() as u64;
        assert_eq!([reciprocal(raw as u64), reciprocal_by_newton(raw as u64)], [expected; 2], "{raw}");
    }

    /// The first estimate is worst just above a power of two. Rounding matters most where the result is small.
    #[test]
    fn reciprocals_near_powers_of_two_and_near_whole_results() {
        let powers = (32..=61).flat_map(|bits| (-5_000..50_000).map(move |k| (1i64 << bits) + k));
        let whole = (9..100_000).flat_map(|result| [-1, 0, 1].map(|k| (u64::MAX / result) as i64 + k));
        powers.chain(whole).filter(|x| (1 << 32..1 << 61).contains(x)).for_each(assert_reciprocal);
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
