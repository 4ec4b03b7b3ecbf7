//! The power function of the pool, exact to the last unit: `floor(10^18 * (a / b)^(p / q))` (pools.md section 3).
//!
//! Every trade uses this function, and every node must get the same integer:
//! 1. The cases `a = b`, `p = q` and `p = 0` have closed forms.
//! 2. Everything else is evaluated as `exp((p / q) * ln(a / b))` in wide fixed point, with an error bound. The bound
//!    gives an interval that contains the true result. If this interval contains no integer, all its values have the
//!    same floor, which is the answer. Only about one input in 2^90 fails this test.
//! 3. If the result *is* an integer, the interval contains that integer at any precision. Such a result is recognized
//!    with integer arithmetic ([`Power::is_exactly`]). In the remaining cases a second evaluation uses 1,120 fraction
//!    bits.
//!
//! The exponent is at most the ratio of a pool's two weights. Each weight lies between 0.01 and 0.99, so the exponent
//! is at most 99. Larger exponents would need a wider error bound. Results are capped at 2^64 - 1.

use ruint::Uint;
use ruint::aliases::U256;

use crate::fixed::U64F64;

/// The scale of results and of pool weights: 10^18 stands for 1.
pub(super) const SCALE: u64 = 1_000_000_000_000_000_000;

/// If `x` is above this value, `e^-x` is less than 10^-18: `e^-42 * 10^18 = 0.57`.
const VANISHES: u64 = 42;

/// If `x` is above this value, the scaled `e^x` exceeds `u64::MAX`: `e^3 * 10^18 > 2^64`.
const EXCEEDS: u64 = 3;

/// `floor(10^18 * (a / b)^(p / q))`, at most 2^64 - 1. Returns 0 if `a` is zero. Otherwise returns `None` if `b` or `q`
/// is zero.
pub(super) fn scaled_power(a: u128, b: u128, p: u64, q: u64) -> Option<u64> {
    if a == 0 {
        return Some(0);
    }
    if b == 0 || q == 0 {
        return None;
    }
    if a == b || p == 0 {
        return Some(SCALE);
    }
    if p == q {
        return Some((U256::from(a) * U256::from(SCALE) / U256::from(b)).saturating_to());
    }

    // Evaluate with 448 bits. If that leaves two candidates, test for an exact integer, and only then use 2,304
    // bits.
    let power = Power::reduced(a, b, p, q);
    let floor = power.evaluate::<448, 7>().or_else(|candidate| {
        if power.is_exactly(candidate) { Ok(candidate) } else { power.evaluate::<2304, 36>() }
    });

    // The second evaluation fails only if the result is within 2^-1000 of an integer without being one. The function
    // then returns the larger candidate, which is the same on every machine.
    Some(floor.unwrap_or_else(|candidate| candidate))
}

/// `whole * (1 - (a / b)^(p / q))` for `a <= b`, rounded down. Unless `p = q`, the power is first raised by 2^-79, as
/// in subtensor. So a result that is exactly an integer comes out one lower, and it is always below `whole`.
pub(super) fn part_beyond_power(whole: u64, a: u128, b: u128, p: u64, q: u64) -> u64 {
    const MARGIN_BITS: usize = 79;
    type Wide = Uint<448, 7>;

    if a == 0 || a == b {
        return 0;
    }
    if p == q {
        return (Wide::from(whole) * Wide::from(b - a) / Wide::from(b)).saturating_to();
    }

    let one: Wide = one();
    let exponent: Wide = ln_ratio(b, a) * Wide::from(p) / Wide::from(q);
    let power = exp_negative(exponent) + (one >> MARGIN_BITS);
    multiply(Wide::from(whole), one.saturating_sub(power)).saturating_to()
}

/// `(part / whole)^exponent` for an exponent of at most 2, floored to 10^-18; at most 1, and 0 when `whole` is 0.
pub(crate) fn fractional_power(part: U64F64, whole: U64F64, exponent: U64F64) -> U64F64 {
    const QUARTER: u64 = 1 << 62;
    // The exponent has 64 fraction bits. Dropping two of them lets an exponent of 2 fit into a `u64` numerator.
    let quarters = u64::try_from(exponent.to_bits() >> 2).unwrap_or(u64::MAX).min(2 * QUARTER);
    let power = scaled_power(part.to_bits(), whole.to_bits(), quarters, QUARTER).unwrap_or(0);
    U64F64::from_ratio(power.min(SCALE), SCALE)
}

/// The power `(a / b)^(p / q)`. Both fractions are in lowest terms, and neither of them is 1.
struct Power {
    a: u128,
    b: u128,
    p: u64,
    q: u64,
}

impl Power {
    fn reduced(a: u128, b: u128, p: u64, q: u64) -> Self {
        let base = gcd(a, b);
        let exponent = gcd(p.into(), q.into());
        let part = |x: u64| (u128::from(x) / exponent) as u64;
        Self { a: a / base, b: b / base, p: part(p), q: part(q) }
    }

    /// Returns `Ok` with the floor if the error bound proves it. Otherwise returns `Err` with the larger of the two
    /// integers that the floor could be. The numbers have `BITS` bits, which are `LIMBS` words of 64 bits.
    fn evaluate<const BITS: usize, const LIMBS: usize>(&self) -> Result<u64, u64> {
        // The power is `e^exponent` if `a > b`, and `e^-exponent` otherwise.
        let grows = self.a > self.b;
        let (large, small) = if grows { (self.a, self.b) } else { (self.b, self.a) };
        let exponent = ln_ratio::<BITS, LIMBS>(large, small) * Uint::from(self.p) / Uint::from(self.q);

        // Far from 1, the result is one of its two limits.
        let one = one::<BITS, LIMBS>();
        if grows && exponent > one * Uint::from(EXCEEDS) {
            return Ok(u64::MAX);
        }
        if !grows && exponent > one * Uint::from(VANISHES) {
            return Ok(0);
        }

        // Compute an interval that contains `e^-exponent`, and turn it into one that contains the scaled result.
        let inverse = exp_negative(exponent);
        let least = inverse.saturating_sub(error_bound());
        let most = inverse + error_bound();
        let scale = Uint::<BITS, LIMBS>::from(SCALE);
        let (low, high) = if grows {
            ((scale << fraction(BITS)) / most, (scale << fraction(BITS)) / least)
        } else {
            ((scale * least) >> fraction(BITS), (scale * most) >> fraction(BITS))
        };

        let low = low.saturating_to();
        let high = high.saturating_to();
        if low == high { Ok(low) } else { Err(high) }
    }

    /// Whether `10^18 * (a / b)^(p / q)` equals `candidate`.
    ///
    /// Let `n / d` be `candidate / 10^18` in lowest terms. The equality then means `(a / b)^p = (n / d)^q`. Both
    /// fractions are in lowest terms, so `a^p = n^q` and `b^p = d^q`. Since `p` and `q` are coprime, this holds exactly
    /// if there are integers `g` and `h` with `a = g^q`, `n = g^p`, `b = h^q` and `d = h^p`.
    fn is_exactly(&self, candidate: u64) -> bool {
        let common = gcd(candidate.into(), SCALE.into());
        let n = u128::from(candidate) / common;
        let d = u128::from(SCALE) / common;

        let matches = |x: u128, y: u128| {
            exact_root(x, self.q).is_some_and(|root| checked_power(root, self.p) == Some(y))
        };
        matches(self.a, n) && matches(self.b, d)
    }
}

/// The number of fraction bits in a fixed-point number of `bits` bits. It is chosen so that the product of two numbers
/// below 2^32 does not overflow.
const fn fraction(bits: usize) -> usize {
    bits / 2 - 32
}

/// The number 1.
fn one<const BITS: usize, const LIMBS: usize>() -> Uint<BITS, LIMBS> {
    Uint::ONE << fraction(BITS)
}

fn multiply<const BITS: usize, const LIMBS: usize>(
    x: Uint<BITS, LIMBS>,
    y: Uint<BITS, LIMBS>,
) -> Uint<BITS, LIMBS> {
    (x * y) >> fraction(BITS)
}

/// A bound on the error of [`exp_negative`] when its argument comes from [`ln_ratio`], in units of the last place.
///
/// At 1,120 fraction bits, the series of the logarithm has fewer than 2^8 terms, each with an error of at most 4 units.
/// `ln 2` is added at most 128 times. So the logarithm's error is less than 2^18. After the multiplication by an
/// exponent of at most 99, the error is less than 2^25, and the exponential does not amplify this error. The
/// exponential's own series has an error below 2^9. Each of at most 14 squarings doubles that error and adds one, which
/// gives less than 2^24. The bound of 2^32 thus leaves a wide margin.
fn error_bound<const BITS: usize, const LIMBS: usize>() -> Uint<BITS, LIMBS> {
    Uint::ONE << 32
}

/// `ln(large / small)` for `large > small > 0`. Writes the ratio as `2^k * m` with `m` near 1, and returns
/// `k * ln(2) + ln(m)`.
fn ln_ratio<const BITS: usize, const LIMBS: usize>(large: u128, small: u128) -> Uint<BITS, LIMBS> {
    let large_wide = Uint::<BITS, LIMBS>::from(large);
    let mut twos = (small.leading_zeros() - large.leading_zeros()) as usize;
    let scaled = |twos: usize| Uint::<BITS, LIMBS>::from(small) << twos;

    // Keep m between 0.7 and 1.4, where each term of the series adds five bits of precision.
    let five = Uint::from(5);
    let seven = Uint::from(7);
    let ten = Uint::from(10);
    if large_wide * five > scaled(twos) * seven {
        twos += 1;
    } else if large_wide * ten < scaled(twos) * seven {
        twos -= 1;
    }

    let scaled = scaled(twos);
    // `ln(m) = 2 atanh((m - 1) / (m + 1))`.
    let quotient = |difference: Uint<BITS, LIMBS>| (difference << fraction(BITS)) / (large_wide + scaled);
    let twos_part = if twos == 0 { Uint::ZERO } else { ln_two() * Uint::from(twos) };
    if large_wide >= scaled {
        twos_part + twice_atanh(quotient(large_wide - scaled))
    } else {
        twos_part - twice_atanh(quotient(scaled - large_wide))
    }
}

/// `ln 2 = 2 atanh(1/3)`.
fn ln_two<const BITS: usize, const LIMBS: usize>() -> Uint<BITS, LIMBS> {
    twice_atanh(one() / Uint::from(3))
}

/// Sums `2 * (z + z^3/3 + z^5/5 + ...)` until a term rounds to zero. `z` must be at most 1/3.
fn twice_atanh<const BITS: usize, const LIMBS: usize>(z: Uint<BITS, LIMBS>) -> Uint<BITS, LIMBS> {
    let square = multiply(z, z);
    let mut power = z;
    let mut sum = z;
    let mut odd = 1u64;
    while !power.is_zero() {
        power = multiply(power, square);
        odd += 2;
        sum += power / Uint::from(odd);
    }
    sum << 1
}

/// Computes `e^-x`. Halves `x` until it is below 2^-8, evaluates the Taylor series, and then squares the result once
/// for each halving.
fn exp_negative<const BITS: usize, const LIMBS: usize>(x: Uint<BITS, LIMBS>) -> Uint<BITS, LIMBS> {
    let squarings = x.bit_len().saturating_sub(fraction(BITS) - 8);
    let small = x >> squarings;

    let mut term = one();
    let mut sum = one();
    let mut index = 0u64;
    while !term.is_zero() {
        index += 1;
        term = multiply(term, small) / Uint::from(index);
        sum = if index % 2 == 1 { sum - term } else { sum + term };
    }

    (0..squarings).fold(sum, |power, _| multiply(power, power))
}

/// Euclid's greatest common divisor of two numbers that are not both zero.
fn gcd(mut x: u128, mut y: u128) -> u128 {
    while y != 0 {
        (x, y) = (y, x % y);
    }
    x
}

/// The `degree`-th root of `x`, if that root is an integer. `x` must be at least 1.
fn exact_root(x: u128, degree: u64) -> Option<u128> {
    // A binary search for the smallest number whose power is at least `x`.
    let mut low = 1u128;
    let mut high = x;
    while low < high {
        let middle = low + (high - low) / 2;
        match checked_power(middle, degree) {
            Some(power) if power < x => low = middle + 1,
            _ => high = middle,
        }
    }

    (checked_power(low, degree) == Some(x)).then_some(low)
}

fn checked_power(root: u128, degree: u64) -> Option<u128> {
    match root {
        0 | 1 => Some(root),
        _ => root.checked_pow(degree.try_into().ok()?),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_power_function_has_closed_forms_at_its_edges() {
        let table = [
            ((0, 0, 1, 1), Some(0)),
            ((1, 0, 1, 1), None),
            ((1, 2, 1, 0), None),
            ((7, 7, 3, 5), Some(SCALE)),
            ((7, 8, 0, 5), Some(SCALE)),
            ((1, 3, 5, 5), Some(SCALE / 3)),
            ((1, 4, 1, 2), Some(SCALE / 2)),
            ((1, 2, 4, 1), Some(SCALE / 16)),
            ((81, 16, 3, 4), Some(SCALE / 8 * 27)),
            ((1, u128::MAX, 99, 1), Some(0)),
            ((u128::MAX, 1, 1, 99), Some(2_450_250_573_089_409_124)),
            ((u128::MAX, 1, 99, 1), Some(u64::MAX)),
            ((u128::MAX, u128::MAX - 1, SCALE / 2 - 1, SCALE), Some(SCALE)),
        ];
        for ((a, b, p, q), expected) in table {
            assert_eq!(scaled_power(a, b, p, q), expected, "({a} / {b})^({p} / {q})");
        }
    }

    /// Wide enough for the 40th power of a product of two `u64`.
    type Huge = Uint<8192, 128>;

    fn raised(x: u64, n: u64) -> Huge {
        (0..n).fold(Huge::ONE, |power, _| power * Huge::from(x))
    }

    /// Checks that `k` is the floor of the power, using only integers:
    /// `k^q * b^p <= 10^(18 q) * a^p < (k + 1)^q * b^p`, for `k` below the cap.
    fn is_floor_of_power(k: u64, a: u64, b: u64, p: u64, q: u64) -> bool {
        let target = raised(SCALE, q) * raised(a, p);
        raised(k, q) * raised(b, p) <= target && target < raised(k + 1, q) * raised(b, p)
    }

    proptest! {
        #[test]
        fn powers_are_the_floor_that_whole_numbers_define(
            x in 1u64.., growth in 0u64..u64::MAX, p in 1u64..=40, q in 1u64..=40,
        ) {
            let (a, b) = (x, x.saturating_add(growth >> (growth % 64)));
            let power = scaled_power(a.into(), b.into(), p, q).expect("b is not zero");
            prop_assert!(is_floor_of_power(power, a, b, p, q), "({a} / {b})^({p} / {q}) is not {power}");
            let inverse = scaled_power(b.into(), a.into(), p, q).expect("a is not zero");
            if inverse < u64::MAX {
                prop_assert!(is_floor_of_power(inverse, b, a, p, q), "({b} / {a})^({p} / {q}) is not {inverse}");
            }
        }

        #[test]
        fn powers_that_are_whole_are_recognized(root in 1u64..1000, p in 1u64..=6, q in 1u64..=6) {
            let power = root.pow(q as u32);
            let expected = (SCALE as u128) * u128::from(root).pow(p as u32);
            let got = scaled_power(power.into(), 1, p, q).expect("1 is not zero");
            prop_assert_eq!(got, u64::try_from(expected).unwrap_or(u64::MAX));
        }

        #[test]
        fn both_widths_prove_the_same_floor(
            a in 1u128.., b in 1u128.., shift in 0u32..128, weight in SCALE / 100..=SCALE / 100 * 99,
        ) {
            let (a, b) = ((a >> shift).max(1), (b >> shift).max(2));
            prop_assume!(a != b);
            let power = Power::reduced(a, b, weight, SCALE - weight);
            if let Ok(floor) = power.evaluate::<448, 7>() {
                prop_assert_eq!(power.evaluate::<2304, 36>(), Ok(floor));
            }
        }
    }

    #[test]
    fn only_the_result_itself_is_exact() {
        let power = Power::reduced(27, 8, 2, 3);
        assert_eq!(
            power.evaluate::<448, 7>(),
            Err(SCALE / 4 * 9),
            "the error bound cannot prove an integer result"
        );
        assert_eq!(power.evaluate::<2304, 36>(), Err(SCALE / 4 * 9));
        assert!(power.is_exactly(SCALE / 4 * 9));
        assert!(!power.is_exactly(SCALE / 4 * 9 - 1));
        assert!(!Power::reduced(28, 8, 2, 3).is_exactly(SCALE / 4 * 9));
    }

    #[test]
    fn an_exact_result_needs_the_right_roots_of_both_numerator_and_denominator() {
        // (27 / 8)^(2 / 3) is 9 / 4. Each of these bases differs from 27 / 8 in one number.
        for (a, b) in [(125, 8), (25, 8), (27, 64), (27, 7)] {
            assert!(!Power::reduced(a, b, 2, 3).is_exactly(SCALE / 4 * 9), "{a} / {b}");
        }
    }

    #[test]
    fn the_error_bound_proves_the_floor_of_an_irrational_result() {
        assert_eq!(Power::reduced(2, 1, 1, 2).evaluate::<448, 7>(), Ok(1_414_213_562_373_095_048));
    }

    #[test]
    fn results_are_exact_up_to_both_ends_of_their_range() {
        assert_eq!(scaled_power(1, 999_999_999, 2, 1), Some(1));
        assert_eq!(scaled_power(1, 1_000_000_001, 2, 1), Some(0));

        // 2^64 lies between 18 and 19 times 10^18.
        assert_eq!(scaled_power(18 * 18, 1, 1, 2), Some(18 * SCALE));
        assert_eq!(scaled_power(19 * 19, 1, 1, 2), Some(u64::MAX));
        assert_eq!(scaled_power(19, 1, 1, 1), Some(u64::MAX));
    }

    #[test]
    fn a_fractional_power_is_at_most_1_and_its_exponent_at_most_2() {
        let power = |part: u64, whole: u64, exponent: u64| {
            fractional_power(U64F64::from_int(part), U64F64::from_int(whole), U64F64::from_int(exponent))
        };
        for exponent in [2, 3, 4] {
            assert_eq!(power(1, 2, exponent), U64F64::from_ratio(1, 4), "exponent {exponent}");
        }
        assert_eq!(power(3, 2, 1), U64F64::ONE);
        assert_eq!(power(1, 0, 1), U64F64::ZERO);
    }

    #[test]
    fn a_result_too_near_to_an_integer_for_the_first_evaluation_is_floored_by_the_second() {
        // `a / b` is less than `(integer / 10^18)^2`, but only by `1 / (b * 10^36)`.
        let integer = SCALE / 2 + 1;
        let a = 25_187_500_000_000_000_100_500_000_000_000_000_100;
        let b = 100_749_999_999_999_999_999_000_000_000_000_000_001;
        assert_eq!(Power::reduced(a, b, 1, 2).evaluate::<448, 7>(), Err(integer));
        assert_eq!(scaled_power(a, b, 1, 2), Some(integer - 1));
    }
}
