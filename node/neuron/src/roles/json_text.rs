//! A challenge or an answer on its way between two neurons.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::value::{RawValue, to_raw_value};
use std::str::FromStr;

/// Valid JSON without spaces, by default `null`. It stays text until the task's own type reads it, because a
/// [`serde_json::Value`] would turn an integer of more than 64 bits into a float, and reorder keys.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(try_from = "Box<RawValue>")]
pub(crate) struct JsonText(Box<RawValue>);

impl JsonText {
    pub(super) fn of(value: &impl Serialize) -> serde_json::Result<JsonText> {
        to_raw_value(value).map(JsonText)
    }

    pub(super) fn read<T: DeserializeOwned>(&self) -> serde_json::Result<T> {
        serde_json::from_str(self.as_str())
    }

    pub(super) fn as_str(&self) -> &str {
        self.0.get()
    }
}

impl FromStr for JsonText {
    type Err = serde_json::Error;

    fn from_str(text: &str) -> serde_json::Result<JsonText> {
        serde_json::from_str(text)
    }
}

impl TryFrom<Box<RawValue>> for JsonText {
    type Error = serde_json::Error;

    /// Removes the spaces that other languages write, which a task's own parser may not expect.
    fn try_from(json: Box<RawValue>) -> serde_json::Result<JsonText> {
        if ![' ', '\n', '\r', '\t'].iter().any(|space| json.get().contains(*space)) {
            return Ok(JsonText(json));
        }

        let mut text = json.get().to_owned();
        let mut is_in_string = false;
        let mut is_escaped = false;
        text.retain(|character| {
            if character == '"' && !is_escaped {
                is_in_string = !is_in_string;
            }
            is_escaped = character == '\\' && !is_escaped;
            is_in_string || !character.is_ascii_whitespace()
        });
        RawValue::from_string(text).map(JsonText)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_spaces_outside_strings_are_lost() {
        let sent = r#" {"z": [18446744073709551617, -0.0, 1.10],
            "a \" é\\" : " "} "#;
        let json: JsonText = sent.parse().expect("JSON");

        let passed_on = serde_json::to_string(&json).expect("JSON");
        assert_eq!(passed_on, r#"{"z":[18446744073709551617,-0.0,1.10],"a \" é\\":" "}"#);
        assert!("[1 2]".parse::<JsonText>().is_err());
    }
}
