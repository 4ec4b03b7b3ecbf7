//! Tells a new validator when it may set its first weights. The chain counts a registration as an update of the
//! neuron's weights, so the rate limit applies from then on. It is the same for open weights and for commits.

use crate::{Names, grouped};
use taonet_chain::{
    AccountId,
    ledger::{children, epochs, neurons, params, subnets},
    state::StateRead,
};

/// Each new validator that may not set weights in the block after `height`, with a sentence that says when it may.
pub fn waiting_validators(
    (state, height): (&dyn StateRead, u64),
    netuid: u16,
    mechanism: usize,
    names: &Names,
) -> Vec<(AccountId, String)> {
    let Some(index) = epochs::indices(state, netuid).nth(mechanism) else { return Vec::new() };
    let limit = params::subnet(state, netuid).weights_set_rate_limit;
    let owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey);
    let incentives = epochs::vectors(state, netuid).incentive;

    let mut waiting = Vec::new();
    let updates = neurons::neurons(state, netuid).into_iter().zip(epochs::last_update(state, index));
    for (uid, (neuron, last_update)) in (0..).zip(updates) {
        // The chain applies no limit after block 0.
        let is_new = last_update > 0 && last_update == neuron.registered_at;
        let first_block = last_update.saturating_add(limit);
        if !is_new || first_block <= height.saturating_add(1) {
            continue;
        }

        // A new validator differs from a new miner only in having stake that it has not mined.
        let mines = incentives.get(usize::from(uid)).is_some_and(|incentive| *incentive > 0);
        if mines
            || has_mined(state, netuid, index, uid)
            || children::stake_weight(state, netuid, &neuron.hotkey) == 0
        {
            continue;
        }

        let mut sentence = format!(
            "Because of the rate limit, {} cannot set its first weights before block {}: weights_set_rate_limit \
             is {}, and counts from its registration in block {}.",
            names.of(&neuron.hotkey),
            grouped(first_block),
            grouped(limit),
            grouped(last_update)
        );
        if owner != Some(neuron.hotkey) && !epochs::has_permit(state, netuid, uid) {
            sentence += " It also needs a validator permit, which only an epoch grants.";
        }
        waiting.push((neuron.hotkey, sentence));
    }
    waiting
}

/// Whether a validator holds a bond in the neuron, as it does for a while after it has last given it a weight.
fn has_mined(state: &dyn StateRead, netuid: u16, index: u16, uid: u16) -> bool {
    let holders = (0..=u16::MAX).take(neurons::count(state, netuid));
    let mut rows = holders.map(|holder| epochs::bonds(state, index, holder));
    rows.any(|row| row.iter().any(|&(miner, bond)| miner == uid && bond > 0))
}
