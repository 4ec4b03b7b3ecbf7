//! Amounts of money: [`Tao`] and [`Alpha`], two integer types that cannot be mixed.
//!
//! Rules (economics.md section 1):
//! 1. One whole TAO is 10^9 RAO, one whole alpha is 10^9 base units. Every amount is a `u64` of base units.
//! 2. The alpha of one subnet is a different token from the alpha of another. The type system only keeps TAO and alpha
//!    apart. The code that stores amounts must keep the alpha of different subnets apart.
//! 3. The supply of TAO, and of each subnet's alpha, is capped at 21 million whole units ([`MAX_SUPPLY`]).
//! 4. The types do not implement `+` and `-`, which could overflow. They have `checked_*` and `saturating_*` methods
//!    instead.
//! 5. `Display` shows whole units with nine decimals: `1.500000000`. Serialization writes base units as an integer.
//!    Deserialization also accepts whole units as a string (`"1.5"`), which is easier to write by hand in a genesis
//!    file. [`values::amount`] lists the spellings.

use crate::{
    Error,
    values::{self, Currency},
};
use std::fmt;
use std::str::FromStr;

use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Deserialize, Deserializer, Serialize, de};

/// Base units in one whole TAO or one whole alpha (RAO per TAO).
pub const RAO_PER_TAO: u64 = 10_u64.pow(values::DECIMALS);

/// The maximum number of base units of TAO, or of one subnet's alpha, that can be issued: 21 million whole units.
pub const MAX_SUPPLY: u64 = 21_000_000 * RAO_PER_TAO;

/// Digits after the decimal point of a printed amount.
const DECIMAL_PLACES: usize = 9;

/// Defines one currency: the type, its arithmetic and its text form.
macro_rules! amount {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[derive(BorshSerialize, BorshDeserialize, Serialize)]
        #[serde(transparent)]
        pub struct $name(u64);

        impl $name {
            /// Zero.
            pub const ZERO: Self = Self(0);
            /// The largest representable amount, far above [`MAX_SUPPLY`].
            pub const MAX: Self = Self(u64::MAX);

            /// An amount of `units` base units.
            pub const fn new(units: u64) -> Self {
                Self(units)
            }

            /// An amount of whole units (10^9 base units each), clamped to [`Self::MAX`].
            pub const fn whole(whole: u64) -> Self {
                Self(whole.saturating_mul(RAO_PER_TAO))
            }

            /// The number of base units.
            pub const fn units(self) -> u64 {
                self.0
            }

            /// Whether the amount is zero.
            pub const fn is_zero(self) -> bool {
                self.0 == 0
            }

            /// The sum; `None` if it does not fit.
            pub fn checked_add(self, other: Self) -> Option<Self> {
                self.0.checked_add(other.0).map(Self)
            }

            /// The difference; `None` if `other` is larger.
            pub fn checked_sub(self, other: Self) -> Option<Self> {
                self.0.checked_sub(other.0).map(Self)
            }

            /// The sum, clamped to [`Self::MAX`].
            pub const fn saturating_add(self, other: Self) -> Self {
                Self(self.0.saturating_add(other.0))
            }

            /// The difference, clamped to zero.
            pub const fn saturating_sub(self, other: Self) -> Self {
                Self(self.0.saturating_sub(other.0))
            }

            /// The product with a plain number, clamped to [`Self::MAX`].
            pub const fn saturating_mul(self, factor: u64) -> Self {
                Self(self.0.saturating_mul(factor))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write_decimal(f, self.0)
            }
        }

        impl FromStr for $name {
            type Err = Error;

            fn from_str(text: &str) -> Result<Self, Error> {
                values::amount(text, Currency::$name).map(Self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                deserialize_units(deserializer, Currency::$name).map(Self)
            }
        }
    };
}

amount! {
    /// An amount of TAO, in RAO.
    Tao
}

amount! {
    /// An amount of one subnet's alpha, in units of 10^-9 alpha.
    Alpha
}

fn write_decimal(f: &mut fmt::Formatter<'_>, units: u64) -> fmt::Result {
    f.pad(&format!("{}.{:0DECIMAL_PLACES$}", units / RAO_PER_TAO, units % RAO_PER_TAO))
}

fn deserialize_units<'de, D: Deserializer<'de>>(
    deserializer: D,
    currency: Currency,
) -> Result<u64, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected text such as \"1.5\" (whole units) or an integer (base units)")]
    enum Form {
        Units(u64),
        Decimal(String),
    }

    match Form::deserialize(deserializer)? {
        Form::Units(units) => Ok(units),
        Form::Decimal(text) => values::amount(&text, currency).map_err(de::Error::custom),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn amounts_print_with_nine_places() {
        let table = [(0, "0.000000000"), (1, "0.000000001"), (1_500_000_000, "1.500000000")];
        for (units, text) in table {
            assert_eq!(Tao::new(units).to_string(), text);
            assert_eq!(Alpha::new(units).to_string(), text);
        }
        assert_eq!(format!("{:>14}", Tao::whole(2)), "   2.000000000");
    }

    #[test]
    fn invalid_texts_are_rejected() {
        let table = [
            ("", "expected an amount"),
            (".", "expected an amount"),
            ("-1", "non-negative"),
            ("1.2.3", "expected an amount"),
            ("1e", "expected an amount"),
            ("0.0000000001", "too many decimals"),
            ("18446744073.709551616", "too large"),
        ];
        for (text, error) in table {
            assert!(text.parse::<Tao>().is_err_and(|found| found.to_string().contains(error)), "{text:?}");
        }
        assert_eq!("18446744073.709551615".parse(), Ok(Alpha::MAX));
        assert_eq!(".5".parse(), Ok(Tao::new(500_000_000)));
        assert_eq!("7.".parse(), Ok(Tao::whole(7)));
    }

    #[test]
    fn sums_and_differences_do_what_their_names_say() {
        let one = Tao::new(1);
        let two = Tao::new(2);
        assert_eq!(one.checked_sub(two), None);
        assert_eq!(one.saturating_sub(two), Tao::ZERO);
        assert_eq!(Tao::MAX.checked_add(one), None);
        assert_eq!(Tao::MAX.saturating_add(one), Tao::MAX);
        assert_eq!(two.checked_sub(one), Some(one));
        assert_eq!(Tao::MAX.saturating_mul(2), Tao::MAX);
    }

    #[test]
    fn json_carries_base_units_and_accepts_decimal_text() {
        assert_eq!(serde_json::to_string(&Tao::whole(2)).expect("the amount serializes"), "2000000000");
        for (json, expected) in
            [("7", Some(7)), ("\"1.5\"", Some(1_500_000_000)), ("-1", None), ("1.5", None)]
        {
            assert_eq!(serde_json::from_str(json).ok(), expected.map(Alpha::new), "{json}");
        }
    }

    proptest! {
        #[test]
        fn text_and_encoding_round_trip(units: u64) {
            let amount = Alpha::new(units);
            prop_assert_eq!(amount.to_string().parse(), Ok(amount));
            let bytes = borsh::to_vec(&amount).expect("the amount serializes");
            prop_assert_eq!(borsh::from_slice::<Alpha>(&bytes).expect("the bytes decode"), amount);
        }
    }

    #[test]
    fn whole_units_saturate() {
        assert_eq!(Tao::whole(18_446_744_073), Tao::new(18_446_744_073_000_000_000));
        assert_eq!(Tao::whole(18_446_744_074), Tao::MAX);
    }
}
