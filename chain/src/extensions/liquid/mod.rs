//! The consensus with which liquid alpha compares a validator's weights (miners.md section 4).
//!
//! With *liquid alpha*, the speed at which a validator's bond moves depends on how its weight compares with the
//! consensus. An `index` names one mechanism of one subnet.
//!
//! Rules:
//! 1. Each epoch stores the consensus of each mechanism, whether or not liquid alpha is on.
//! 2. `liquid_alpha_consensus_mode` chooses between that stored consensus and the one that the epoch computes.
//! 3. A new neuron has a stored consensus of 0.

#[cfg(test)]
mod tests;

use crate::{
    ledger::{added_params, params},
    params::rules::LiquidConsensus,
    state::{Overlay, StateRead, table::tables},
};
use taonet_subnets::yuma::mechanisms::netuid_of;

tables! {
    MECHANISM_CONSENSUS: Table<u16, Vec<u16>> = 198, "The consensus weights of the last epoch, by index and UID.";
}

/// The consensus of a mechanism's last epoch, by UID. Neurons that got a new UID since then have no entry.
pub fn stored(state: &dyn StateRead, index: u16) -> Vec<u16> {
    MECHANISM_CONSENSUS.read(state, &index)
}

/// The consensus that liquid alpha uses in a mechanism's next epoch; empty if it uses that epoch's own.
pub fn previous(state: &dyn StateRead, index: u16) -> Vec<u16> {
    let netuid = netuid_of(index);
    let mode = added_params::subnet(state, netuid).liquid_alpha_consensus_mode;
    let is_previous = match LiquidConsensus::from_number(mode) {
        LiquidConsensus::Current => false,
        LiquidConsensus::Previous => true,
        // With the full penalty, no weight for a bond is above the current consensus. All growing bonds would then get
        // the same rate.
        LiquidConsensus::Auto => params::subnet(state, netuid).bonds_penalty == u16::MAX,
    };
    if is_previous { stored(state, index) } else { Vec::new() }
}

/// Stores the consensus of an epoch.
pub(crate) fn store(state: &mut Overlay<'_>, index: u16, consensus: &Vec<u16>) {
    if added_params::runtime(state).liquid_alpha_modes {
        MECHANISM_CONSENSUS.put_or_remove(state, &index, consensus);
    }
}

/// Forgets the consensus weight of a replaced neuron.
pub(crate) fn forget_slot(state: &mut Overlay<'_>, index: u16, uid: u16) {
    let mut consensus = stored(state, index);
    if let Some(weight) = consensus.get_mut(usize::from(uid)) {
        *weight = 0;
        store(state, index, &consensus);
    }
}

/// Follows a trim, after which UID `i` belongs to the neuron that had UID `kept[i]`.
pub(crate) fn renumber(state: &mut Overlay<'_>, index: u16, kept: &[u16]) {
    if let Some(before) = MECHANISM_CONSENSUS.get(state, &index) {
        let consensus = kept.iter().map(|uid| before.get(usize::from(*uid)).copied().unwrap_or(0)).collect();
        store(state, index, &consensus);
    }
}

/// Forgets a mechanism that is removed.
pub(crate) fn forget_mechanism(state: &mut Overlay<'_>, index: u16) {
    store(state, index, &Vec::new());
}
