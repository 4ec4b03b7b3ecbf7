//! The exponential function that liquid alpha uses (yuma.md section 2.5), computed for many numbers at a time.
//!
//! The specification defines the function as a Taylor series in which every step is floored. A faster formula would
//! round differently, so this module evaluates the same series.
//!
//! Read `exp` first: it is the definition, and the rest of the file computes the same bits faster. `liquid.rs` prepares
//! a `Series` for the largest exponent that its parameters allow, and calls `replace_by_sigmoids`. Plain integers here
//! are raw fixed-point numbers with 32 fraction bits. `multiversion` compiles `sigmoids` for several processors and
//! picks one version at run time. The results are part of consensus, so all versions must agree exactly.

use std::hint::select_unpredictable;

use multiversion::{multiversion, target::target_cfg_f};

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
    let a = magnitude(x);

    let mut term = a;
    let mut sum = ONE + a;
    for i in 2..=LAST_TERM {
        term = times(term, a) / i;
        sum += term;
    }

    I32F32::from_bits(exp_from_series(x, sum, reciprocal) as i64)
}

/// The absolute value of `x`, at most [`LIMIT`].
#[inline]
fn magnitude(x: I32F32) -> u64 {
    x.to_bits().clamp(-LIMIT, LIMIT).unsigned_abs()
}

/// [`exp`] as a raw integer, from the `sum` of the series of `x`. `invert` must equal [`reciprocal`].
#[inline]
fn exp_from_series(x: I32F32, sum: u64, invert: impl Fn(u64) -> u64) -> u64 {
    let sum = if x == I32F32::ONE { E } else { sum };
    select_unpredictable(x < I32F32::ZERO, invert(sum), sum)
}

/// The number of series that are computed side by side. AVX-512 can keep them in its registers.
const LANES: usize = 64;

/// The steps of the series, prepared for many numbers up to a given size.
///
/// Term `i` is `floor(floor(previous_term * a) / i)`, where `a` is a number's absolute value. This step has three
/// implementations with the same result, but the faster two work only for small dividends. The largest `a` has the
/// largest dividends, so it chooses the implementation for all numbers. The series ends at the first term that is 0 for
/// the largest `a`.
#[derive(Clone, Debug, Default)]
pub(super) struct Series {
    /// The first steps, up to the last one with a dividend of more than 47 bits. There are none if `a` is at most 10.
    huge: Vec<SmallDivisor>,
    /// The next steps, up to the last one with a dividend of more than 31 bits.
    large: Vec<SmallDivisor>,
    /// The remaining steps.
    small: Vec<SmallDivisor>,
}

impl Series {
    /// The steps for all numbers whose absolute value is at most that of `largest`.
    pub(super) fn up_to(largest: I32F32) -> Self {
        let a = magnitude(largest);
        let mut term = a;
        let mut series = Self::default();

        for i in 2..=LAST_TERM {
            let dividend = times(term, a);
            term = dividend / i;
            if term == 0 {
                break;
            }

            // A step starts as a small one. A large dividend promotes it, and with it all earlier steps.
            series.small.push(SmallDivisor::new(i));
            if dividend >= 1 << 31 {
                series.large.append(&mut series.small);
            }
            if dividend >= 1 << 47 {
                series.huge.append(&mut series.large);
            }
        }
        series
    }

    /// Replaces each value by `after(1 / (1 + exp(before(value))))`. The results of `before` must be within the range
    /// that the series was prepared for.
    pub(super) fn replace_by_sigmoids(
        &self,
        values: &mut [I32F32],
        before: impl Fn(I32F32) -> I32F32,
        after: impl Fn(I32F32) -> I32F32,
    ) {
        let (batches, rest) = values.as_chunks_mut();
        sigmoids(self, batches, &before, &after);

        // Pad the last values to a whole batch, with a value that is known to be within the range.
        if let Some(&padding) = rest.first() {
            let mut batch = [padding; LANES];
            batch[..rest.len()].copy_from_slice(rest);
            sigmoids(self, std::slice::from_mut(&mut batch), &before, &after);
            rest.copy_from_slice(&batch[..rest.len()]);
        }
    }
}

/// [`Series::replace_by_sigmoids`] for whole batches. The compiler vectorizes the loops that have no division.
#[multiversion(targets("x86_64+avx512cd+avx512dq+avx512vl", "x86_64+avx2"))]
fn sigmoids(
    series: &Series,
    batches: &mut [[I32F32; LANES]],
    before: &impl Fn(I32F32) -> I32F32,
    after: &impl Fn(I32F32) -> I32F32,
) {
    // Newton's method is faster than a division only with AVX-512.
    let invert =
        |x| if target_cfg_f!(target_feature = "avx512dq") { reciprocal_by_newton(x) } else { reciprocal(x) };

    for values in batches {
        // Start each series with `1 + a`.
        let mut a = [0; LANES];
        let mut sums = [0; LANES];
        for k in 0..LANES {
            values[k] = before(values[k]);
            a[k] = magnitude(values[k]);
            sums[k] = a[k].wrapping_add(ONE);
        }

        // Add the further terms, each with the fastest division that is exact for it.
        let mut terms = a;
        for i in (2..).take(series.huge.len()) {
            for k in 0..LANES {
                terms[k] = times(terms[k], a[k]) / i;
                sums[k] = sums[k].wrapping_add(terms[k]);
            }
        }
        for i in &series.large {
            for k in 0..LANES {
                terms[k] = i.of_product(terms[k], a[k]);
                sums[k] = sums[k].wrapping_add(terms[k]);
            }
        }
        for i in &series.small {
            for k in 0..LANES {
                terms[k] = i.of_31_bits(terms[k].wrapping_mul(a[k]) >> 32);
                sums[k] = sums[k].wrapping_add(terms[k]);
            }
        }

        // Turn each sum into `exp`, and that into the sigmoid.
        for k in 0..LANES {
            sums[k] = exp_from_series(values[k], sums[k], invert);
        }
        for k in 0..LANES {
            values[k] = after(I32F32::from_bits(invert(sums[k].wrapping_add(ONE)) as i64));
        }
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
#[derive(Clone, Copy, Debug)]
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
        let shift = 32 + (i - 1).ilog2();
        let quotient = (1 << 26) / i as u32;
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
        estimate = improve(estimate, error);
        error = (error * error) >> 32;
    }
    estimate = improve(estimate, error_of(estimate));

    // Add the last 0 to 3 units.
    let mut remainder = estimate.wrapping_mul(x).wrapping_neg();
    for (missing, product) in [(2, x << 1), (1, x)] {
        if remainder >= product {
            estimate = estimate.wrapping_add(missing);
            remainder -= product;
        }
    }
    estimate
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

            // The numbers fill more than one batch, and the largest chooses the implementation for all.
            let largest = raw >> (shift % 8);
            let mut numbers = [largest, x.to_bits() >> 7, -largest, largest / 2].map(I32F32::from_bits).repeat(17);
            let sigmoid = |x| I32F32::ONE.saturating_div(I32F32::ONE.add(literal(x)));
            let sigmoids = Vec::from_iter(numbers.iter().copied().map(sigmoid));
            Series::up_to(numbers[0]).replace_by_sigmoids(&mut numbers, |x| x, |sigmoid| sigmoid);
            prop_assert_eq!(numbers, sigmoids);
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
