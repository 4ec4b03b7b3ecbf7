//! The exponential function that liquid alpha uses (yuma.md section 2.5), computed for many numbers at a time.
//!
//! The specification defines the function as a Taylor series in which every step is floored. A faster formula would
//! round differently, so this module evaluates the same series.

use std::hint::select_unpredictable;

use multiversion::multiversion;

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
    let mut numbers = [x];
    replace_by_exps(&mut numbers);
    numbers[0]
}

/// Replaces each of at most [`BATCH`] numbers by its [`exp`].
pub(super) fn replace_by_exps(numbers: &mut [I32F32]) {
    let mut sums = Batch([0; BATCH]);
    series(numbers, &mut sums);
    for (x, &sum) in numbers.iter_mut().zip(&sums.0) {
        let sum = if *x == I32F32::ONE { E } else { sum };
        *x = I32F32::from_bits(select_unpredictable(*x < I32F32::ZERO, reciprocal(sum), sum) as i64);
    }
}

/// The maximum number of exponentials in one batch. An index into a batch fits into a byte.
pub(super) const BATCH: usize = 256;

/// A batch of numbers. It is aligned so that no vector load crosses a cache line.
#[derive(Clone)]
#[repr(align(64))]
struct Batch([u64; BATCH]);

/// Writes `1 + a + a^2 / 2! + ...` to `sums` for each number, where `a` is the number's absolute value. Each pass of
/// the loop adds the next term to all the sums.
///
/// Term `i` is `floor(floor(previous_term * a) / i)`. This step has three implementations with the same result, but the
/// faster two work only for small values. Each pass chooses the implementation by the largest term, which belongs to
/// the largest `a`. The loop stops when the largest term is 0.
fn series(numbers: &[I32F32], sums: &mut Batch) {
    let mut magnitudes = Batch([0; BATCH]);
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

/// Equals [`times`] if `term` and the result are below 2^47. It avoids the 128-bit product, which vector instructions
/// cannot compute.
#[inline]
fn times_in_halves(term: u64, a: u64) -> u64 {
    term.wrapping_mul(low(a >> 16)).wrapping_add(term.wrapping_mul(a & 0xffff) >> 16) >> 16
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

    /// Equals `n / i` for `n < 2^47`. With `high = n / 2^26`, the result is `high * quotient + rest / i`, where
    /// `rest = n - high * multiple` fits into 31 bits.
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
pub(super) fn reciprocal(x: u64) -> u64 {
    u64::MAX / x + u64::from(x.is_power_of_two())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{super::oracle::exp as literal, *};

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5_000))]

        #[test]
        fn equals_the_series_as_written(raw in -(21i64 << 32)..(21i64 << 32), shift in 0u32..40) {
            let mut numbers = [raw, raw >> shift, -raw, raw ^ 1].map(I32F32::from_bits).repeat(11);
            let expected = Vec::from_iter(numbers.iter().copied().map(literal));
            replace_by_exps(&mut numbers);
            prop_assert_eq!(numbers, expected);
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
