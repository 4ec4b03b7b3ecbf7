//! Carries the newer settings of a network file through the released structs, which cannot gain fields.
//!
//! A program may pass a description from `read_setup` to any backend, and no setting may get lost on the way. So the
//! settings travel as *entries* of a struct's `params`, which never reach a genesis. Only this file knows their names.
//!
//! Rules:
//! 1. Each field that a [`FileTable`] serializes becomes an entry. It is an `Option` of a boolean, an integer or text.
//!    A field that the released struct has too is marked `skip_serializing`.
//! 2. Stored scenarios and the files of `taonet-testkit` contain entries, so a released entry keeps its name.

use serde::{Serialize, de::DeserializeOwned};
use taonet_chain::{
    Error,
    encoding::expect_serialized,
    genesis::{ParamText, ParamTexts, runtime::read_toml},
};
use toml::{Table, Value};

/// A table of a network file.
pub(crate) trait FileTable: Serialize + DeserializeOwned + Default {
    /// An entry's name is this, followed by the key.
    const PREFIX: &'static str;
    /// The keys without which serde refuses the table, as lines of TOML.
    const REQUIRED: &'static str = "";
}

/// The regular names of the entries that were released under another one.
const RELEASED_NAMES: [(&str, &str); 3] = [
    ("added.file.isolate", "programs.isolate"),
    ("added.network.consensus", "consensus"),
    ("added.subnet.max_sleep", "programs.max_sleep"),
];

/// Adds an entry for each key that `table` sets.
pub(super) fn write<T: FileTable>(table: &T, params: &mut ParamTexts) {
    for (key, value) in expect_serialized(Table::try_from(table)) {
        let regular = format!("{}{key}", T::PREFIX);
        let released = RELEASED_NAMES.iter().find(|(name, _)| *name == regular);
        let name = released.map_or(regular, |(_, name)| (*name).to_owned());

        params.insert(name, value.as_str().map_or_else(|| ParamText::from(&value), ParamText::from));
    }
}

/// The key of `T` for which this name stands, if it is an entry.
pub(crate) fn key_of<T: FileTable>(name: &str) -> Option<&str> {
    let renamed = RELEASED_NAMES.iter().find(|(_, released)| *released == name);
    renamed.map_or(name, |(regular, _)| *regular).strip_prefix(T::PREFIX)
}

/// A table with only the keys that `params` have as entries. A description with an invalid one fails [`check`].
pub(super) fn read<T: FileTable>(params: &ParamTexts) -> T {
    parse(params).unwrap_or_default()
}

/// Refuses an invalid entry, which somebody has written by hand. An error calls these parameters `field`.
pub(super) fn check<T: FileTable>(params: &ParamTexts, field: &str) -> Result<(), Error> {
    for (name, text) in params.iter().filter(|(name, _)| key_of::<T>(name).is_some()) {
        parse::<T>([(name, text)]).map_err(|sentence| Error::Genesis {
            line: None,
            field: format!("{field}.{name}"),
            sentence,
            remedy: "Remove this entry from `params`.",
        })?;
    }
    Ok(())
}

/// Whether this looks like an entry, but has a key that [`write()`] never writes, and that nothing reads.
pub(crate) fn is_ignored<T: FileTable>(name: &str, text: &ParamText) -> bool {
    let is_dropped = |table: T| expect_serialized(Table::try_from(table)).is_empty();
    key_of::<T>(name).is_some() && parse([(&name.to_owned(), text)]).is_ok_and(is_dropped)
}

fn parse<'p, T: FileTable>(
    params: impl IntoIterator<Item = (&'p String, &'p ParamText)>,
) -> Result<T, String> {
    let mut table = Table::new();
    for (name, ParamText(text)) in params {
        if let Some(key) = key_of::<T>(name) {
            table.insert(key.to_owned(), Value::from(text.as_str()));
        }
    }

    // This reader takes text where a field has a number or a boolean.
    read_toml(&format!("{}{table}", T::REQUIRED), &[]).map_err(|(message, _)| message)
}

/// The name of the entry of a subnet's market.
pub(super) const MARKET_KEY: &str = "market";

/// An entry that a released method of `SubnetSpec` sets and reads on its own.
#[derive(Clone, Copy)]
pub(super) enum Choice<'a> {
    Netuid,
    Uid(&'a str),
    NoWait(&'a str),
}

impl Choice<'_> {
    pub(super) fn read(key: &str) -> Option<Choice<'_>> {
        match key.split_once('.') {
            Some(("uid", neuron)) => Some(Choice::Uid(neuron)),
            Some(("wait", miner)) => Some(Choice::NoWait(miner)),
            _ => (key == "netuid").then_some(Choice::Netuid),
        }
    }

    pub(super) fn key(self) -> String {
        match self {
            Choice::Netuid => "netuid".to_owned(),
            Choice::Uid(neuron) => format!("uid.{neuron}"),
            Choice::NoWait(miner) => format!("wait.{miner}"),
        }
    }
}
