//! Registration of neurons: the choice of a slot, the price, and payment by proof of work (registration.md sections 2
//! to 5).
//!
//! Rules:
//! 1. In a full subnet, a new neuron replaces the neuron that earned least. The subnet's owner hotkey is never
//!    replaced. If the owner hotkey's slot is selected, the owner hotkey keeps it. The new hotkey then pays the price
//!    but gets no slot, as in subtensor.
//! 2. A proof of work is based on the hash of one of the last `WORK_WINDOW` blocks. Each proof pays for only one
//!    registration.
//!
//! A block's hash enters the state only when the next block starts. A mempool therefore cannot check a proof of work
//! that is based on the newest block, and accepts only proofs based on older blocks.
//!
//! A registration is `choose_slot`, which only reads, and then `take_slot`. The calls do the other checks and take the
//! payment. Slots change through `append`, `replace` and `keep`, which update the list in `neurons.rs` together with
//! the data that `epochs.rs` stores by UID.

use super::{blocks, epochs, neurons, params, stakes, subnets, subnets::Registrations};
use crate::{
    crypto::{AccountId, Hash},
    error::{CallError, ensure},
    event::Event,
    params::SubnetParams,
    state::{Overlay, StateRead, table::tables},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    registration::{BurnRule, NeuronSlot, PruneRule, immortal_uids, neuron_to_prune},
};

tables! {
    USED_WORK: Table<(u64, Hash), ()> = 87, "The hashes of the used proofs of work, by block.";
}

/// How many of the most recent blocks a proof of work can be based on.
pub(crate) const WORK_WINDOW: u64 = 3;

/// The slot of a new neuron.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SlotChoice {
    /// A new slot.
    Free,
    /// The slot of the neuron with this UID.
    Of(u16),
}

/// The rule by which the price of a registration falls and rises.
pub(crate) fn burn_rule(params: &SubnetParams) -> BurnRule {
    BurnRule {
        half_life: params.burn_half_life,
        increase: U64F64::from_bits(params.burn_increase_mult),
        min: Tao::new(params.min_burn),
        max: Tao::new(params.max_burn),
    }
}

/// Checks that another registration is allowed in this block and in this interval. An interval allows three times its
/// target.
pub(crate) fn check_counts(counts: &Registrations, limits: &SubnetParams) -> Result<(), CallError> {
    let block_has_room = counts.this_block < limits.max_registrations_per_block;
    ensure(block_has_room, CallError::TooManyRegistrationsThisBlock)?;
    let interval_has_room = counts.this_interval < limits.target_registrations.saturating_mul(3);
    ensure(interval_has_room, CallError::TooManyRegistrationsThisInterval)
}

/// A free slot, or the slot of the neuron that will be replaced.
pub(crate) fn choose_slot(state: &dyn StateRead, netuid: u16, now: u64) -> Result<SlotChoice, CallError> {
    let limits = params::subnet(state, netuid);
    let max_uids = usize::from(limits.max_allowed_uids);
    if max_uids == 0 {
        return Err(CallError::NoNeuronIdAvailable);
    }
    if neurons::count(state, netuid) < max_uids {
        return Ok(SlotChoice::Free);
    }

    // The subnet is full, so a neuron must be deregistered.
    let (slots, protected_uids) = pruning_scores(state, netuid);
    let rule = PruneRule {
        immunity_period: u64::from(limits.immunity_period),
        min_non_immune: usize::from(limits.min_non_immune_uids),
    };
    neuron_to_prune(&slots, &protected_uids, now, rule)
        .map(SlotChoice::Of)
        .ok_or(CallError::NoNeuronIdAvailable)
}

/// Returns the two inputs for choosing which neuron to prune (replace). The first input holds the emission and the
/// registration block of each neuron. The second input holds the UIDs of the subnet owner's protected neurons, which
/// are never pruned.
pub fn pruning_scores(state: &dyn StateRead, netuid: u16) -> (Vec<NeuronSlot>, Vec<u16>) {
    let all = neurons::neurons(state, netuid);
    let subnet = subnets::subnet(state, netuid).unwrap_or_default();
    let emission = epochs::emission(state, netuid);

    let slot = |(uid, neuron): (u16, &neurons::Neuron)| NeuronSlot {
        uid,
        emission: emission.get(usize::from(uid)).copied().unwrap_or(0),
        registered: neuron.registered_at,
    };
    let slots: Vec<NeuronSlot> = (0..).zip(&all).map(slot).collect();

    // A limited number of the subnet owner's own neurons is protected.
    let belongs_to_owner = |neuron: &neurons::Neuron| {
        subnet.owner.is_some() && stakes::owner(state, &neuron.hotkey) == subnet.owner
    };
    let owned: Vec<NeuronSlot> = slots
        .iter()
        .zip(&all)
        .filter(|(_, neuron)| belongs_to_owner(neuron))
        .map(|(slot, _)| *slot)
        .collect();
    let owner_uid = subnet.owner_hotkey.and_then(|hotkey| neurons::uid(state, netuid, &hotkey));
    let limit = params::subnet(state, netuid).immune_owner_uids_limit;
    let protected_uids = immortal_uids(&owned, owner_uid, usize::from(limit));

    (slots, protected_uids)
}

/// Gives a slot to a hotkey that is not yet registered on this subnet.
pub(crate) fn register_neuron(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    block: u64,
) -> Result<Vec<Event>, CallError> {
    let choice = choose_slot(state, netuid, block)?;
    Ok(take_slot(state, netuid, hotkey, choice, block))
}

/// Gives the chosen slot to the hotkey, unless the subnet's owner hotkey holds that slot.
pub(crate) fn take_slot(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    choice: SlotChoice,
    block: u64,
) -> Vec<Event> {
    let mut events = Vec::new();
    let uid = match choice {
        SlotChoice::Free => append(state, netuid, hotkey, block),
        SlotChoice::Of(uid) => {
            let owner_hotkey = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey);
            let holder = neurons::neurons(state, netuid).get(usize::from(uid)).map(|neuron| neuron.hotkey);
            // The owner hotkey keeps its slot. As in subtensor, the event below is emitted even then.
            if holder.is_none() || holder != owner_hotkey {
                // The events need the old holder and its emission, so they are made before the slot changes.
                events = removals(state, netuid, |other| other == uid, Some(*hotkey));
                replace(state, netuid, uid, hotkey, block);
            }
            uid
        }
    };

    events.push(Event::NeuronRegistered { netuid, uid, hotkey: *hotkey });
    events
}

/// The events for the neurons that are about to be deregistered. `is_removed` selects them by UID.
pub(crate) fn removals(
    state: &dyn StateRead,
    netuid: u16,
    is_removed: impl Fn(u16) -> bool,
    replaced_by: Option<AccountId>,
) -> Vec<Event> {
    let emission = epochs::emission(state, netuid);

    let mut events = Vec::new();
    for (uid, neurons::Neuron { hotkey, .. }) in (0..).zip(neurons::neurons(state, netuid)) {
        if !is_removed(uid) {
            continue;
        }

        // Root has no epochs, so its members are ranked by stake.
        let score = match netuid {
            subnets::ROOT => stakes::root_stake(state, &hotkey).units(),
            _ => emission.get(usize::from(uid)).copied().unwrap_or(0),
        };
        events.push(Event::NeuronRemoved { netuid, uid, hotkey, score: Alpha::new(score), replaced_by });
    }
    events
}

/// Returns the hash of block `number`, if that block can be the base of a proof of work in block `now`.
pub(crate) fn workable(state: &dyn StateRead, number: u64, now: u64) -> Option<Hash> {
    let age = now.checked_sub(number)?;
    if (1..=WORK_WINDOW).contains(&age) { blocks::recent(state, number, now) } else { None }
}

/// Whether a proof of work has already paid for a registration. `seal` is the hash of the proof, and `number` is the
/// block that the proof is based on.
pub(crate) fn is_used(state: &dyn StateRead, number: u64, seal: &Hash) -> bool {
    USED_WORK.contains(state, &(number, *seal))
}

/// Marks a proof of work as used. `seal` is the hash of the proof.
pub(crate) fn use_up(state: &mut Overlay<'_>, number: u64, seal: &Hash) {
    USED_WORK.put(state, &(number, *seal), &());
}

/// Removes the records of used proofs that have just expired.
pub(crate) fn forget_old_work(state: &mut Overlay<'_>, now: u64) {
    if let Some(old) = now.checked_sub(WORK_WINDOW + 1) {
        USED_WORK.clear(state, &old);
    }
}

/// Gives a new slot to a hotkey and returns its UID.
pub(crate) fn append(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, block: u64) -> u16 {
    let uid = neurons::append(state, netuid, hotkey, block);
    epochs::reset_slot(state, netuid, uid, block);
    uid
}

/// Gives an occupied slot to a hotkey. The weights, bonds and epoch results of the former holder are cleared.
pub(crate) fn replace(state: &mut Overlay<'_>, netuid: u16, uid: u16, hotkey: &AccountId, block: u64) {
    if usize::from(uid) < neurons::count(state, netuid) {
        epochs::forget_slot(state, netuid, uid);
        neurons::replace(state, netuid, uid, hotkey, block);
        epochs::reset_slot(state, netuid, uid, block);
    }
}

/// Removes all neurons whose UID is not in `kept`. The neuron that had `kept[i]` gets UID `i`, also in all
/// weights, bonds and epoch results.
pub(crate) fn keep(state: &mut Overlay<'_>, netuid: u16, kept: &[u16]) {
    neurons::keep(state, netuid, kept);
    epochs::renumber(state, netuid, kept);
}
