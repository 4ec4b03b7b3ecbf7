//! Binary fixed-point numbers with exact, machine-independent rounding (economics.md section 2, yuma.md section 2.3).
//!
//! A number with `f` fraction bits is stored as an integer `raw`, and has the value `raw / 2^f`. All five types follow
//! the same rules:
//!
//! | operation | result | when it does not fit |
//! |---|---|---|
//! | [`add`](I32F32::add), [`sub`](I32F32::sub) | exact | saturates |
//! | [`mul`](I32F32::mul) | full-width product, floored: negative results round toward minus infinity | saturates |
//! | [`checked_div`](I32F32::checked_div) | truncated: negative results round toward 0 | `None`; also for divisor 0 |
//! | [`div`](I32F32::div) ("safe division") | the same quotient | 0 |
//! | [`saturating_div`](I32F32::saturating_div) | the same quotient | saturates |
//! | [`from_int`](I32F32::from_int) | exact | saturates |
//! | [`to_u64`](I32F32::to_u64), [`to_u16`](I32F32::to_u16) | floored | clamped to the target's range |
//! | [`convert`](I32F32::convert) | low fraction bits dropped (floor) or zeros appended | saturates |
//!
//! Numbers are compared by their raw integers. The types have named methods instead of operators such as `+` and `*`.
//! The method name tells the reader which rules for rounding and overflow apply. Borsh stores the raw integer.

use borsh::{BorshDeserialize, BorshSerialize};

/// A fixed-point type. Conversions between types go through an integer part and 64 fraction bits, a form that
/// represents every value of every type exactly.
pub trait Fixed: Copy {
    /// Returns the integer part (floored), and the remaining fraction in units of 2^-64.
    fn to_parts(self) -> (i128, u64);

    /// The number `integer + fraction / 2^64`, floored to this type's fraction bits; saturates.
    fn from_parts(integer: i128, fraction: u64) -> Self;
}

/// Defines one fixed-point type over the integer `$raw` with `$fraction` fraction bits; `$multiply` and `$divide` are
/// the full-width operations on raw integers.
macro_rules! fixed_point {
    ($(#[$doc:meta])* $name:ident, $raw:ty, $fraction:literal, $multiply:path, $divide:path) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[derive(BorshSerialize, BorshDeserialize)]
        pub struct $name($raw);

        impl $name {
            /// The number of fraction bits.
            pub const FRACTION_BITS: u32 = $fraction;
            /// The number 0.
            pub const ZERO: Self = Self(0);
            /// The number 1.
            pub const ONE: Self = Self(1 << $fraction);
            /// The smallest number of this type.
            pub const MIN: Self = Self(<$raw>::MIN);
            /// The largest number of this type.
            pub const MAX: Self = Self(<$raw>::MAX);

            /// The number `raw / 2^FRACTION_BITS`.
            #[inline]
            pub const fn from_bits(raw: $raw) -> Self {
                Self(raw)
            }

            /// The raw integer, `self * 2^FRACTION_BITS`.
            #[inline]
            pub const fn to_bits(self) -> $raw {
                self.0
            }

            /// Converts an integer; saturates.
            #[inline]
            pub fn from_int(integer: impl Into<i128>) -> Self {
                Self::from_parts(integer.into(), 0)
            }

            /// `numerator / denominator`, or 0 if the denominator is 0.
            #[inline]
            pub fn from_ratio(numerator: impl Into<i128>, denominator: impl Into<i128>) -> Self {
                Self::from_int(numerator).div(Self::from_int(denominator))
            }

            /// `self + other`; saturates.
            #[inline]
            pub const fn add(self, other: Self) -> Self {
                match self.0.checked_add(other.0) {
                    Some(raw) => Self(raw),
                    None => self.saturated_sum(other),
                }
            }

            /// The result of a sum that overflows. This is a separate function, so that a sum that fits costs only one
            /// predictable branch.
            #[cold]
            const fn saturated_sum(self, other: Self) -> Self {
                Self(self.0.saturating_add(other.0))
            }

            /// `self - other`; saturates (an unsigned type stops at 0).
            #[inline]
            pub const fn sub(self, other: Self) -> Self {
                Self(self.0.saturating_sub(other.0))
            }

            /// `self * other`, floored; saturates.
            #[inline]
            pub const fn mul(self, other: Self) -> Self {
                Self($multiply(self.0, other.0, $fraction))
            }

            /// `self / other`, truncated toward zero; `None` when `other` is 0 or the quotient does not fit.
            #[inline]
            pub fn checked_div(self, other: Self) -> Option<Self> {
                $divide(self.0, other.0, $fraction).map(Self)
            }

            /// `self / other`, truncated toward zero; 0 when `other` is 0 or the quotient does not fit.
            #[inline]
            #[allow(clippy::should_implement_trait)] // with `/`, the result 0 for a zero divisor would surprise
            pub fn div(self, other: Self) -> Self {
                self.checked_div(other).unwrap_or(Self::ZERO)
            }

            /// `self / other`, truncated toward zero; saturates. Dividing by 0 gives `MAX` if `self` is positive, `MIN`
            /// if it is negative, and 0 if it is 0.
            #[inline]
            #[allow(unused_comparisons)] // the unsigned types are never below zero
            pub fn saturating_div(self, other: Self) -> Self {
                match self.checked_div(other) {
                    Some(quotient) => quotient,
                    None if self.0 == 0 => Self::ZERO,
                    None if (self.0 < 0) != (other.0 < 0) => Self::MIN,
                    None => Self::MAX,
                }
            }

            /// The integer part (floored).
            #[inline]
            pub const fn floor(self) -> i128 {
                (self.0 >> $fraction) as i128
            }

            /// The nearest integer, ties away from zero.
            #[inline]
            #[allow(unused_comparisons)] // the unsigned types are never below zero
            pub const fn round(self) -> i128 {
                // Adding the highest fraction bit rounds ties up. A negative tie must go down instead.
                let half_up = self.floor() + ((self.0 >> ($fraction - 1)) & 1) as i128;
                let tie = self.0 & ((1 << $fraction) - 1) == 1 << ($fraction - 1);
                if self.0 < 0 && tie { half_up - 1 } else { half_up }
            }

            /// The integer part, clamped to `0 ..= 2^64 - 1`.
            #[inline]
            pub const fn to_u64(self) -> u64 {
                match self.floor() {
                    ..0 => 0,
                    floor if floor > u64::MAX as i128 => u64::MAX,
                    floor => floor as u64,
                }
            }

            /// The integer part, clamped to `0 ..= 65535`.
            #[inline]
            pub fn to_u16(self) -> u16 {
                self.to_u64().min(u16::MAX.into()) as u16
            }

            /// This number in another type: floored to that type's fraction bits; saturates.
            #[inline]
            pub fn convert<Target: Fixed>(self) -> Target {
                let (integer, fraction) = self.to_parts();
                Target::from_parts(integer, fraction)
            }
        }

        impl Fixed for $name {
            #[inline]
            fn to_parts(self) -> (i128, u64) {
                (self.floor(), (self.0 as u64) << (64 - $fraction))
            }

            #[inline]
            #[allow(unused_comparisons)] // the unsigned types are never below zero
            fn from_parts(integer: i128, fraction: u64) -> Self {
                if integer > Self::MAX.floor() {
                    Self::MAX
                } else if integer < Self::MIN.floor() {
                    Self::MIN
                } else {
                    Self(((integer as $raw) << $fraction) | (fraction >> (64 - $fraction)) as $raw)
                }
            }
        }
    };
}

fixed_point! {
    /// 64 bits, signed, 32 fraction bits. Used for nearly everything in a Yuma epoch.
    ///
    /// ```
    /// use taonet_subnets::fixed::I32F32;
    ///
    /// let third = I32F32::from_ratio(1, 3);
    /// assert_eq!(third.to_bits(), 1_431_655_765); // truncated
    /// assert_eq!(I32F32::from_int(-1).mul(third).to_bits(), -1_431_655_765);
    /// assert_eq!(I32F32::from_bits(-1).mul(third).to_bits(), -1); // floored
    /// assert_eq!(I32F32::ONE.div(I32F32::ZERO), I32F32::ZERO); // safe division
    /// ```
    I32F32, i64, 32, multiply_i64, divide_i64
}

fixed_point! {
    /// 128 bits, signed, 64 fraction bits. Used for stake totals and their normalization.
    I64F64, i128, 64, multiply_signed, divide_signed
}

fixed_point! {
    /// 128 bits, signed, 32 fraction bits. Used for moving prices and for shares of an emission.
    I96F32, i128, 32, multiply_signed, divide_signed
}

fixed_point! {
    /// 128 bits, unsigned, 32 fraction bits. Used for proportions of child keys and of TAO stake.
    U96F32, u128, 32, multiply_unsigned, divide_unsigned
}

fixed_point! {
    /// 128 bits, unsigned, 64 fraction bits. Used for the weights of mechanisms and of emission shares.
    U64F64, u128, 64, multiply_unsigned, divide_unsigned
}

// Full-width arithmetic on raw integers. `multiply_*(a, b, f)` is `floor(a * b / 2^f)`, saturating. `divide_*(a, b, f)`
// is `a * 2^f / b` truncated toward zero; `None` for a zero divisor or a quotient that does not fit. `f` is the number
// of fraction bits, 32 or 64.

/// Product of 64-bit raw integers; the intermediate fits 128 bits.
#[inline]
const fn multiply_i64(a: i64, b: i64, fraction: u32) -> i64 {
    let product = (a as i128 * b as i128) >> fraction;
    if product as i64 as i128 == product {
        product as i64
    } else if product < 0 {
        i64::MIN
    } else {
        i64::MAX
    }
}

/// Quotient of 64-bit raw integers; the intermediate fits 128 bits.
#[inline]
fn divide_i64(a: i64, b: i64, fraction: u32) -> Option<i64> {
    // If `a` is in `0 .. 1`, a 64-bit division gives the same quotient, and is faster.
    if let (Ok(a), Ok(b), 32) = (u32::try_from(a), u64::try_from(b), fraction) {
        return i64::try_from((u64::from(a) << 32).checked_div(b)?).ok();
    }

    let quotient = (i128::from(a) << fraction).checked_div(b.into())?;
    i64::try_from(quotient).ok()
}

/// Product of signed 128-bit raw integers, computed with a 256-bit intermediate.
const fn multiply_signed(a: i128, b: i128, fraction: u32) -> i128 {
    let (low, high) = product(a.unsigned_abs(), b.unsigned_abs());
    let negative = (a < 0) != (b < 0);

    // The result must be rounded toward minus infinity. So if the product is negative and the shift drops any nonzero
    // bits, add 1 to the magnitude.
    let dropped = low & ((1 << fraction) - 1) != 0;
    let (magnitude, carried) =
        shifted_right(low, high, fraction).overflowing_add((negative && dropped) as u128);

    // The result saturates if it needs more than 128 bits, or does not fit with its sign.
    match with_sign(magnitude, negative) {
        Some(result) if high >> fraction == 0 && !carried => result,
        _ if negative => i128::MIN,
        _ => i128::MAX,
    }
}

/// Product of unsigned 128-bit raw integers, computed with a 256-bit intermediate.
const fn multiply_unsigned(a: u128, b: u128, fraction: u32) -> u128 {
    let (low, high) = product(a, b);
    if high >> fraction != 0 { u128::MAX } else { shifted_right(low, high, fraction) }
}

/// The 256-bit product `a * b`, split into halves `(low, high)`. Uses schoolbook multiplication in base 2^64.
const fn product(a: u128, b: u128) -> (u128, u128) {
    const MASK: u128 = u64::MAX as u128;
    let a1 = a >> 64;
    let a0 = a & MASK;
    let b1 = b >> 64;
    let b0 = b & MASK;

    let low = a0 * b0;
    let middle = a1 * b0;
    // Neither sum can overflow: (2^64 - 1)^2 + 2 * (2^64 - 1) = 2^128 - 1.
    let middle_low = a0 * b1 + (middle & MASK) + (low >> 64);
    let high = a1 * b1 + (middle >> 64) + (middle_low >> 64);
    ((middle_low << 64) | (low & MASK), high)
}

/// The low 128 bits of `(high * 2^128 + low) / 2^fraction`.
const fn shifted_right(low: u128, high: u128, fraction: u32) -> u128 {
    (low >> fraction) | (high << (128 - fraction))
}

/// `magnitude` with a sign; `None` if it does not fit.
const fn with_sign(magnitude: u128, negative: bool) -> Option<i128> {
    let signed = if negative { (magnitude as i128).wrapping_neg() } else { magnitude as i128 };
    // If the magnitude is too large, the cast wraps around and the result has the wrong sign.
    if magnitude == 0 || (signed < 0) == negative { Some(signed) } else { None }
}

/// Quotient of signed 128-bit raw integers, computed with an intermediate of up to 192 bits.
fn divide_signed(a: i128, b: i128, fraction: u32) -> Option<i128> {
    let magnitude = divide_unsigned(a.unsigned_abs(), b.unsigned_abs(), fraction)?;
    with_sign(magnitude, (a < 0) != (b < 0))
}

/// Quotient of unsigned 128-bit raw integers, computed with an intermediate of up to 192 bits.
fn divide_unsigned(a: u128, b: u128, fraction: u32) -> Option<u128> {
    let whole = a.checked_div(b)?;
    if whole >> (128 - fraction) != 0 {
        return None;
    }

    // Compute 64 fraction bits from the remainder, and drop those that are not needed. Rounding down twice gives the
    // same result as rounding down once: `floor(floor(r * 2^64 / b) / 2^(64 - f)) = floor(r * 2^f / b)`.
    let digit = next_digit(a % b, b) >> (64 - fraction);
    Some((whole << fraction) | digit as u128)
}

/// `floor(remainder * 2^64 / divisor)` for `remainder < divisor`: one step of long division in base 2^64 (Knuth, The
/// Art of Computer Programming, volume 2, section 4.3.1, algorithm D with a divisor of two digits).
const fn next_digit(remainder: u128, divisor: u128) -> u64 {
    // Shift both numbers until the divisor's highest bit is set, which makes the estimate below accurate.
    let shift = divisor.leading_zeros();
    let remainder = remainder << shift;
    let divisor = divisor << shift;
    let high = divisor >> 64;
    let low = divisor & u64::MAX as u128;

    // Estimate the digit from the divisor's upper half.
    let mut digit = remainder / high;
    if digit > u64::MAX as u128 {
        digit = u64::MAX as u128;
    }
    let mut rest = remainder - digit * high;

    // `digit` was estimated from the divisor's leading digit, and is too high by at most 2. So this loop runs at most
    // twice.
    while rest >> 64 == 0 && digit * low > rest << 64 {
        digit -= 1;
        rest += high;
    }
    digit as u64
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use ruint::aliases::U256;

    use super::*;

    /// `floor(a * b / 2^fraction)`, computed in 256 bits and returned as `(is negative, magnitude)`.
    fn exact_product(a: i128, b: i128, fraction: usize) -> (bool, U256) {
        let product = U256::from(a.unsigned_abs()) * U256::from(b.unsigned_abs());
        let negative = (a < 0) != (b < 0);
        let floor = product >> fraction;
        let dropped = (floor << fraction) != product;
        (negative, floor + U256::from(u8::from(negative && dropped)))
    }

    fn exact_quotient(a: i128, b: i128, fraction: usize) -> (bool, U256) {
        let quotient = (U256::from(a.unsigned_abs()) << fraction) / U256::from(b.unsigned_abs());
        ((a < 0) != (b < 0), quotient)
    }

    /// The signed number, or `None` outside `min ..= max`.
    fn signed((negative, magnitude): (bool, U256), min: i128, max: i128) -> Option<i128> {
        let limit = if negative { U256::from(min.unsigned_abs()) } else { U256::from(max.unsigned_abs()) };
        if magnitude > limit {
            return None;
        }
        let magnitude: u128 = magnitude.to();
        Some(if negative { (magnitude as i128).wrapping_neg() } else { magnitude as i128 })
    }

    /// Raw integers of every magnitude: uniform bits, shifted by a uniform amount.
    fn any_i128() -> impl Strategy<Value = i128> {
        (any::<i128>(), 0u32..128).prop_map(|(bits, shift)| bits >> shift)
    }

    fn any_i64() -> impl Strategy<Value = i64> {
        prop_oneof![
            8 => (any::<i64>(), 0u32..64).prop_map(|(bits, shift)| bits >> shift),
            1 => prop::sample::select(vec![i64::MIN, i64::MAX, 0, 1, -1, 1 << 32, -(1 << 32), (1 << 32) + 1]),
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2_000))]

        #[test]
        fn i32f32_is_exact(a in any_i64(), b in any_i64()) {
            let (x, y) = (I32F32::from_bits(a), I32F32::from_bits(b));
            let (a, b) = (i128::from(a), i128::from(b));
            let (min, max) = (i128::from(i64::MIN), i128::from(i64::MAX));
            let product = signed(exact_product(a, b, 32), min, max);
            let clamp = if (a < 0) != (b < 0) { I32F32::MIN } else { I32F32::MAX };
            prop_assert_eq!(x.mul(y), product.map_or(clamp, |raw| I32F32::from_bits(raw as i64)));
            if b != 0 {
                let quotient = signed(exact_quotient(a, b, 32), min, max).map(|raw| I32F32::from_bits(raw as i64));
                prop_assert_eq!(x.checked_div(y), quotient);
                prop_assert_eq!(x.div(y), quotient.unwrap_or(I32F32::ZERO));
                prop_assert_eq!(x.saturating_div(y), quotient.unwrap_or(clamp));
            }
        }

        #[test]
        fn signed_128_bits_are_exact(a in any_i128(), b in any_i128()) {
            let product = signed(exact_product(a, b, 64), i128::MIN, i128::MAX);
            let clamp = if (a < 0) != (b < 0) { i128::MIN } else { i128::MAX };
            prop_assert_eq!(I64F64::from_bits(a).mul(I64F64::from_bits(b)).to_bits(), product.unwrap_or(clamp));
            let product = signed(exact_product(a, b, 32), i128::MIN, i128::MAX);
            prop_assert_eq!(I96F32::from_bits(a).mul(I96F32::from_bits(b)).to_bits(), product.unwrap_or(clamp));
            if b != 0 {
                let quotient = signed(exact_quotient(a, b, 64), i128::MIN, i128::MAX);
                let got = I64F64::from_bits(a).checked_div(I64F64::from_bits(b));
                prop_assert_eq!(got.map(I64F64::to_bits), quotient);
                let quotient = signed(exact_quotient(a, b, 32), i128::MIN, i128::MAX);
                let got = I96F32::from_bits(a).checked_div(I96F32::from_bits(b));
                prop_assert_eq!(got.map(I96F32::to_bits), quotient);
            }
        }

        #[test]
        fn unsigned_128_bits_are_exact(a in any_i128(), b in any_i128()) {
            let (a, b) = (a as u128, b as u128);
            let max = U256::from(u128::MAX);
            let product = |fraction: usize| ((U256::from(a) * U256::from(b)) >> fraction).min(max).to::<u128>();
            prop_assert_eq!(U64F64::from_bits(a).mul(U64F64::from_bits(b)).to_bits(), product(64));
            prop_assert_eq!(U96F32::from_bits(a).mul(U96F32::from_bits(b)).to_bits(), product(32));
            if b != 0 {
                let quotient = |fraction: usize| (U256::from(a) << fraction) / U256::from(b);
                let fits = |q: U256| (q <= max).then(|| q.to::<u128>());
                let got = U64F64::from_bits(a).checked_div(U64F64::from_bits(b));
                prop_assert_eq!(got.map(U64F64::to_bits), fits(quotient(64)));
                let got = U96F32::from_bits(a).checked_div(U96F32::from_bits(b));
                prop_assert_eq!(got.map(U96F32::to_bits), fits(quotient(32)));
            }
        }

        #[test]
        fn conversions_floor_and_saturate(raw in any_i128()) {
            let x = I64F64::from_bits(raw);
            let narrowed = (raw >> 32).clamp(i128::from(i64::MIN), i128::from(i64::MAX)) as i64;
            prop_assert_eq!(x.convert::<I32F32>().to_bits(), narrowed);
            prop_assert_eq!(x.convert::<I96F32>().to_bits(), raw >> 32);
            prop_assert_eq!(x.convert::<U64F64>().to_bits(), raw.max(0) as u128);
            prop_assert_eq!(x.convert::<U96F32>().to_bits(), (raw >> 32).max(0) as u128);
            prop_assert_eq!(I32F32::from_bits(narrowed).convert::<I64F64>().to_bits(), i128::from(narrowed) << 32);
            prop_assert_eq!(x.to_u64(), (raw >> 64).max(0) as u64);
            prop_assert_eq!(x.to_u16(), (raw >> 64).clamp(0, 65_535) as u16);
        }
    }

    #[test]
    fn integers_saturate() {
        assert_eq!(I32F32::from_int(i32::MAX).to_bits(), i64::from(i32::MAX) << 32);
        assert_eq!(I32F32::from_int(1i64 << 31), I32F32::MAX);
        assert_eq!(I32F32::from_int(-(1i64 << 31)), I32F32::MIN);
        assert_eq!(I32F32::from_int(-(1i64 << 31) - 1), I32F32::MIN);
        assert_eq!(I64F64::from_int(u64::MAX), I64F64::MAX);
        assert_eq!(U64F64::from_int(u64::MAX).to_u64(), u64::MAX);
        assert_eq!(U96F32::from_int(-1), U96F32::ZERO);
        assert_eq!(U96F32::from_int(1i128 << 96), U96F32::MAX);
        assert_eq!(I96F32::from_int(u64::MAX).to_u64(), u64::MAX);
        assert_eq!(I96F32::MAX.to_u64(), u64::MAX);
    }

    #[test]
    fn rounding_is_to_nearest_with_ties_away_from_zero() {
        let cases = [
            (0, 0),
            (1, 0),
            (2, 1),
            (3, 1),
            (4, 1),
            (5, 1),
            (6, 2),
            (-1, 0),
            (-2, -1),
            (-3, -1),
            (-5, -1),
            (-6, -2),
        ];
        for (quarters, expected) in cases {
            assert_eq!(I32F32::from_ratio(quarters, 4).round(), expected, "{quarters} / 4");
            assert_eq!(I64F64::from_ratio(quarters, 4).round(), expected, "{quarters} / 4");
        }
        assert_eq!(I32F32::from_bits((1 << 31) - 1).round(), 0);
        assert_eq!(I32F32::from_bits(-(1 << 31) - 1).round(), -1);
        assert_eq!(U96F32::from_ratio(7, 2).round(), 4);
        assert_eq!(U96F32::MAX.round(), 1i128 << 96);
    }

    #[test]
    fn a_zero_divisor_has_a_stated_answer_everywhere() {
        let x = I32F32::from_int(3);
        assert_eq!(x.checked_div(I32F32::ZERO), None);
        assert_eq!(x.div(I32F32::ZERO), I32F32::ZERO);
        assert_eq!(x.saturating_div(I32F32::ZERO), I32F32::MAX);
        assert_eq!(I32F32::from_int(-3).saturating_div(I32F32::ZERO), I32F32::MIN);
        assert_eq!(I32F32::ZERO.saturating_div(I32F32::ZERO), I32F32::ZERO);
        assert_eq!(U64F64::from_ratio(1, 0), U64F64::ZERO);
        assert_eq!(I32F32::MIN.checked_div(I32F32::from_int(-1)), None);
    }

    #[test]
    fn sums_and_differences_saturate() {
        assert_eq!(I32F32::MAX.add(I32F32::from_bits(1)), I32F32::MAX);
        assert_eq!(I32F32::MIN.add(I32F32::from_bits(-1)), I32F32::MIN);
        assert_eq!(I32F32::MIN.sub(I32F32::from_bits(1)), I32F32::MIN);
        assert_eq!(U64F64::ZERO.sub(U64F64::from_bits(1)), U64F64::ZERO);
    }

    #[test]
    fn the_integer_part_is_clamped_to_the_range_of_its_type() {
        let table = [(-1, 0), (0, 0), (1, 1), ((1i128 << 64) - 2, u64::MAX - 1), (1 << 64, u64::MAX)];
        for (integer, expected) in table {
            assert_eq!(I96F32::from_int(integer).to_u64(), expected, "{integer}");
        }
        for (integer, expected) in [(65_534, 65_534), (65_535, 65_535), (65_536, 65_535)] {
            assert_eq!(I96F32::from_int(integer).to_u16(), expected, "{integer}");
        }
    }

    #[test]
    fn a_product_saturates_if_only_its_rounding_needs_129_bits() {
        // The raw product is -(2^160 - 1), which is floored to -2^128.
        let negative = I96F32::from_bits(1 - (1 << 80));
        let positive = I96F32::from_bits(1 + (1 << 80));
        assert_eq!(negative.mul(positive), I96F32::MIN);
    }

    #[test]
    fn a_quotient_just_below_one_has_all_fraction_bits_set() {
        for divisor in [u128::MAX, (1 << 127) + (1 << 64) - 1, (1 << 127) + 1] {
            let quotient = U64F64::from_bits(divisor - 1).div(U64F64::from_bits(divisor));
            assert_eq!(quotient.to_bits(), (1 << 64) - 1, "{divisor}");
        }
    }
}
