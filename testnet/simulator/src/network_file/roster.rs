//! Looks up the names of a description, without a search through all its subnets and neurons.

use super::{HarnessError, KeyName, NetworkSpec, hot, uri};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{AccountId, Sr25519Keypair};

/// What a description says about each name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Roster {
    /// The netuid of each subnet, and its index in the description.
    subnets: BTreeMap<String, (u16, usize)>,
    /// The owners of the neurons that name one.
    owners: BTreeMap<String, String>,
    /// The neurons whose program uses the official SDK.
    of_sdk: BTreeSet<String>,
}

impl Roster {
    pub(crate) fn of(setup: &NetworkSpec) -> Roster {
        let mut roster = Roster::default();
        for (index, (netuid, subnet)) in setup.numbered().enumerate() {
            roster.subnets.entry(subnet.name.clone()).or_insert((netuid, index));
        }

        for member in setup.members() {
            if let Some(owner) = member.coldkey {
                roster.owners.entry(member.name.to_owned()).or_insert_with(|| owner.to_owned());
            }
            if member.uses_sdk {
                roster.of_sdk.insert(member.name.to_owned());
            }
        }
        roster
    }

    /// The netuid of a subnet, and its index in the description.
    pub(crate) fn subnet(&self, name: &str) -> Option<(u16, usize)> {
        self.subnets.get(name).copied()
    }

    /// The participant whose coldkey owns the neuron `name`; `name` itself if no other owner is given.
    pub(crate) fn owner<'a>(&'a self, name: &'a str) -> &'a str {
        self.owners.get(name).map_or(name, String::as_str)
    }

    /// The hotkey of a participant on the running network. A program of the official SDK has an sr25519 key.
    pub(crate) fn hotkey(&self, name: &str) -> Result<AccountId, HarnessError> {
        let uri = if self.of_sdk.contains(name) { uri(name, KeyName::Hot) } else { None };
        let key = uri.and_then(|uri| Sr25519Keypair::from_uri(&uri).ok());
        key.map_or_else(|| hot(name), |key| Ok(key.account()))
    }
}
