//! Tells an operator that a node holds back its votes, because another one may run with its key.

use borsh::{BorshDeserialize, BorshSerialize};
use taonet_consensus::{Replica, Store};

/// Why a node doubts that it is the only one with its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum KeyCheck {
    /// Its key has signed more than its folder knows of.
    Outdated,
    /// It has seen new votes with its key, but too few authorities have answered it to be sure.
    SeemsInUse,
}

impl KeyCheck {
    pub(crate) fn of<S: Store>(replica: &Replica<S>) -> Option<KeyCheck> {
        if replica.suspects_duplicate_key() {
            Some(KeyCheck::SeemsInUse)
        } else {
            replica.is_outdated().then_some(KeyCheck::Outdated)
        }
    }

    pub(crate) fn describe(self, name: &str) -> String {
        match self {
            KeyCheck::Outdated => format!(
                "{name} is not voting yet: its folder looks like a backup or a copy. It will vote once no other \
                 node has used its key for ten blocks, or once a block is ten seconds overdue"
            ),
            KeyCheck::SeemsInUse => format!(
                "{name} is not voting because another node seems to be voting with its key; if so, stop one of the two"
            ),
        }
    }
}
