//! How the values of a description are written in a file.

use super::{MinerSpec, SubnetSpec, ValidatorSpec, limits::MAX_NEURONS_IN_SUBNET};
use crate::sim::Link;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser::SerializeMap};
use std::time::Duration;
use taonet_chain::genesis::{ParamTexts, dumps};
use taonet_subnets::values;

/// Amounts and policies are text. An amount may also be written as a number.
pub(crate) mod as_text {
    use serde::{Deserialize, Deserializer, Serializer, de};
    use std::{fmt::Display, str::FromStr};
    use taonet_chain::genesis::ParamText;

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
        from: D,
    ) -> Result<T, D::Error> {
        ParamText::deserialize(from)?.0.parse().map_err(de::Error::custom)
    }

    pub(crate) fn serialize<S: Serializer>(value: &impl Display, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(value)
    }
}

/// Like [`as_text`], for a key that may be absent.
pub(super) mod optional_text {
    use serde::{Deserializer, Serialize, Serializer};
    use std::{fmt::Display, str::FromStr};

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
        from: D,
    ) -> Result<Option<T>, D::Error> {
        super::as_text::deserialize(from).map(Some)
    }

    pub(crate) fn serialize<S: Serializer>(value: &Option<impl Display>, to: S) -> Result<S::Ok, S::Error> {
        value.as_ref().map(ToString::to_string).serialize(to)
    }
}

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Reads the parameters of a subnet. They may be a *dump*: a pasted list of a real subnet's hyperparameters.
pub(super) fn params<'de, D: Deserializer<'de>>(from: D) -> Result<ParamTexts, D::Error> {
    ParamTexts::deserialize(from).map(dumps::usable)
}

/// Reads a shell command. `false` is the empty command: the neuron has no program.
pub(super) fn command<'de, D: Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    match toml::Value::deserialize(from)? {
        toml::Value::String(command) => Ok(Some(command)),
        toml::Value::Boolean(false) => Ok(Some(String::new())),
        _ => Err(de::Error::custom("expected a shell command, or `false` for a neuron without a program")),
    }
}

/// A duration as it is written. A bare number gets its error from the parser of durations.
fn duration_text<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    let value = toml::Value::deserialize(from)?;
    Ok(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
}

pub(super) fn max_sleep<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Duration>, D::Error> {
    SubnetSpec::read_max_sleep(&duration_text(from)?).map(Some).map_err(de::Error::custom)
}

pub(super) fn start_timeout<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Duration>, D::Error> {
    match values::millis(&duration_text(from)?, None).map_err(de::Error::custom)? {
        0 => Err(de::Error::custom("no program is ready at once; use a time such as \"5min\"")),
        millis => Ok(Some(Duration::from_millis(millis))),
    }
}

pub(super) fn write_duration<S: Serializer>(time: &Option<Duration>, to: S) -> Result<S::Ok, S::Error> {
    time.map(|time| format!("{}ms", time.as_millis())).serialize(to)
}

pub(super) fn write_link<S: Serializer>(link: &Link, to: S) -> Result<S::Ok, S::Error> {
    let mut table = to.serialize_map(None)?;
    table.serialize_entry("latency_ms", &link.latency_ms)?;
    table.serialize_entry("jitter_ms", &link.jitter_ms)?;
    table.serialize_entry(
        "loss_percent",
        &values::show_decimal(link.loss_ppm.into(), Link::PERCENT.ilog10()),
    )?;
    table.end()
}

/// The key `count` of a neuron. Only a file can set it, and reading a subnet replaces the entry by that many neurons.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Count(Option<u16>);

impl<'de> Deserialize<'de> for Count {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Count, D::Error> {
        match u16::try_from(i64::deserialize(from)?) {
            Ok(count @ 1..=MAX_NEURONS_IN_SUBNET) => Ok(Count(Some(count))),
            _ => Err(de::Error::custom(format!("expected a count from 1 to {MAX_NEURONS_IN_SUBNET}"))),
        }
    }
}

impl Count {
    /// The names and UIDs that an entry stands for. With a count, they are `name-1`, `name-2`, … from `uid` on.
    fn numbered(self, name: &str, uid: Option<u16>) -> Vec<(String, Option<u16>)> {
        let nth = |at: u16| (format!("{name}-{}", at + 1), uid.map(|uid| uid.saturating_add(at)));
        self.0.map_or_else(|| vec![(name.to_owned(), uid)], |count| (0..count).map(nth).collect())
    }
}

pub(super) fn validators<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<ValidatorSpec>, D::Error> {
    let mut all = Vec::new();
    for entry in Vec::<ValidatorSpec>::deserialize(from)? {
        for (name, uid) in entry.count.numbered(&entry.name, entry.uid) {
            all.push(ValidatorSpec { name, uid, count: Count(None), ..entry.clone() });
        }
    }
    Ok(all)
}

pub(super) fn miners<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<MinerSpec>, D::Error> {
    let mut all = Vec::new();
    for entry in Vec::<MinerSpec>::deserialize(from)? {
        for (name, uid) in entry.count.numbered(&entry.name, entry.uid) {
            all.push(MinerSpec { name, uid, count: Count(None), ..entry.clone() });
        }
    }
    Ok(all)
}

impl SubnetSpec {
    /// Reads a limit for sleeps, such as `1s`.
    ///
    /// # Errors
    /// The text is no duration, or it is zero.
    pub fn read_max_sleep(text: &str) -> Result<Duration, String> {
        match values::millis(text, None).map_err(|error| error.to_string())? {
            0 => Err("a program that never sleeps would flood its node; use 1ms or more".to_owned()),
            millis => Ok(Duration::from_millis(millis)),
        }
    }
}

/// The endings of files with questions.
const ENDINGS: [&str; 6] = [".txt", ".tsv", ".csv", ".jsonl", ".ndjson", ".json"];

/// Whether the value of `questions` looks like the path of a file, rather than like one question.
pub fn is_like_path(questions: &str) -> bool {
    let has_ending = ENDINGS.iter().any(|ending| questions.to_lowercase().ends_with(ending));
    let is_word = !questions.is_empty() && !questions.contains([' ', ',', ';', '{']);
    let is_relative = ["./", "../", "~/"].iter().any(|start| questions.starts_with(start));
    !questions.contains(['\n', '\t']) && (has_ending || is_word || is_relative)
}
