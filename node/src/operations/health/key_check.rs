//! Tells an operator that a node holds back its votes, because another one may run with its key.

use borsh::{BorshDeserialize, BorshSerialize};
use taonet_consensus::{Replica, Store};

/// Why a node doubts that it is the only one with its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum KeyCheck {
    /// Its folder was copied or moved.
    Copied,
    /// It has seen new votes with its key, but too few authorities have answered it to be sure.
    SeemsInUse,
}

impl KeyCheck {
    pub(crate) fn of<S: Store>(replica: &Replica<S>) -> Option<KeyCheck> {
        if replica.is_on_probation() {
            Some(KeyCheck::Copied)
        } else {
            replica.suspects_duplicate_key().then_some(KeyCheck::SeemsInUse)
        }
    }

    pub(crate) fn describe(self, name: &str) -> String {
        match self {
            KeyCheck::Copied => format!(
                "{name} does not vote yet: its folder was copied or moved, so it watches for about ten blocks whether \
                 another node uses its key"
            ),
            KeyCheck::SeemsInUse => format!(
                "{name} does not vote, because another node seems to be voting with its key; if so, stop one of the two"
            ),
        }
    }
}
