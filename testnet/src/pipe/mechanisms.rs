//! What each mechanism of a subnet has for itself: its weights, and two columns of the metagraph.

use taonet_chain::{Call, ledger::epochs, state::StateRead};

/// One mechanism's columns, by UID.
#[derive(Clone)]
pub(super) struct Columns {
    pub(super) incentive: Vec<u16>,
    pub(super) last_update: Vec<u64>,
}

/// The columns of the mechanisms from 1 on. A metagraph already has those of mechanism 0.
pub(super) fn after_first(state: &dyn StateRead, netuid: u16) -> Vec<Columns> {
    let read = |index| Columns {
        incentive: epochs::incentive(state, index),
        last_update: epochs::last_update(state, index),
    };
    epochs::indices(state, netuid).skip(1).map(read).collect()
}

/// Turns a call that sets or commits the weights of mechanism 0 into one for `mechanism`.
pub(super) fn weights_for(mechanism: u8, call: Call) -> Call {
    match call {
        Call::SetWeights { netuid, uids, values, version_key } if mechanism > 0 => {
            Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key }
        }
        Call::CommitTimelockedWeights { netuid, commit, round, version, .. } => {
            Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version }
        }
        other => other,
    }
}
