//! The keys at the top of a network file, and how scenarios, restarts and simulations treat each.
//!
//! A new key is a field of [`NetworkSpec`](super::NetworkSpec) and a row of [`TOP_LEVEL`].

use Concern::{Chain, Files, Programs};
use Shape::{List, Table, Value};
use taonet_chain::genesis::{REVISION, RUNTIME};

/// All keys. `runtime` and `revision` have no fields, because they become parameters of the network.
pub const TOP_LEVEL: &[TopLevelKey] = &[
    key(RUNTIME, Value, Chain),
    key(REVISION, Value, Chain),
    key("seed", Value, Chain),
    key("isolate", Value, Files),
    key("share", Value, Files),
    key("start_timeout", Value, Programs),
    key("network", Table, Chain),
    key("account", List, Chain),
    key("subnet", List, Chain),
    key("service", List, Programs),
    key("env", Table, Programs),
];

/// A key at the top of a network file. A scenario may have it too.
pub struct TopLevelKey {
    /// Its name in the file.
    pub name: &'static str,
    /// How it is written.
    pub shape: Shape,
    /// What it affects.
    pub concern: Concern,
}

/// How a key is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// Above the first table. A scenario's own value wins over that of the network file which it names.
    Value,
    /// As `[name]`. A scenario that names a network file takes it from there.
    Table,
    /// As `[[name]]`, and otherwise like a table.
    List,
}

/// What a key affects. A simulation follows only the keys of the chain.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Concern {
    /// The chain and its participants.
    Chain,
    /// Which of the user's files programs get. That cannot change while the network runs.
    Files,
    /// How programs start. A restart applies an edit.
    Programs,
}

const fn key(name: &'static str, shape: Shape, concern: Concern) -> TopLevelKey {
    TopLevelKey { name, shape, concern }
}

impl TopLevelKey {
    /// The key with this name, if a network file can have it.
    pub fn named(name: &str) -> Option<&'static TopLevelKey> {
        TOP_LEVEL.iter().find(|key| key.name == name)
    }
}

#[cfg(test)]
mod tests {
    use super::{super::NetworkSpec, *};
    use std::collections::BTreeSet;

    #[test]
    fn each_field_has_a_row() {
        // The error of an unknown key lists all fields.
        let error = toml::from_str::<NetworkSpec>("unknown = 1").expect_err("an unknown key");
        let fields = error.message().split('`').skip(3).step_by(2).chain([RUNTIME, REVISION]);
        assert_eq!(BTreeSet::from_iter(fields), TOP_LEVEL.iter().map(|key| key.name).collect());
    }
}
