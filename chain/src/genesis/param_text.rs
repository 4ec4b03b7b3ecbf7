//! The values of parameters as text, in the form in which a genesis file has them.

use borsh::BorshSerialize;
use serde::{Deserialize, Deserializer, Serialize};
use std::{collections::BTreeMap, fmt};

/// Parameters by name.
pub type ParamTexts = BTreeMap<String, ParamText>;

/// The value of a parameter as text. In the TOML file, the value can also be an integer or a boolean.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, Serialize)]
#[serde(transparent)]
pub struct ParamText(pub String);

impl<T: fmt::Display> From<T> for ParamText {
    fn from(value: T) -> ParamText {
        // `Display` prints 1.0 as `1`, which means the chain's raw integer. Only a float gains a decimal from a
        // precision: an integer ignores it, and a text is cut.
        let text = value.to_string();
        let has_lost_point = text.parse::<i128>().is_ok() && format!("{value:.1}").ends_with(".0");
        ParamText(if has_lost_point { text + ".0" } else { text })
    }
}

impl<'de> Deserialize<'de> for ParamText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ParamText, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged, expecting = "expected a number, true, false, or text")]
        enum Value {
            Flag(bool),
            Number(i64),
            Large(u64),
            Text(String),
        }

        Ok(match Value::deserialize(deserializer)? {
            Value::Flag(flag) => flag.into(),
            Value::Number(number) => number.into(),
            Value::Large(number) => number.into(),
            Value::Text(text) => ParamText(text),
        })
    }
}
