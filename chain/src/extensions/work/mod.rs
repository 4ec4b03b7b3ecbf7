//! Registration by proof of work (miners.md section 3).
//!
//! Rules:
//! 1. The subnet's owner allows it with `pow_registration_allowed`. The coldkey signs, and pays no fee, no burn and no
//!    collateral.
//! 2. Each such registration raises the difficulty, and leaves the burn price alone.
//! 3. A solver works on the newest block, whose hash is not yet in the state. So the mempool checks the seal of such a
//!    proof against its head ([`contradicts`]), and everything else against the state ([`check_for_next_block`]).

pub mod tables;
#[cfg(test)]
mod tests;

use crate::{
    block::Head,
    calls::{keys, prelude::*, register::Work},
    ledger::{blocks, work},
};
use taonet_subnets::registration::work::{Challenge, meets};

/// Registers the hotkey of `position`.
pub(crate) fn register(state: &mut Overlay<'_>, now: u64, position: Position, proof: &Work) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;
    check_subnet(state, &position)?;

    let mut values = params::subnet(state, netuid);
    let counts = subnets::state_of(state, netuid).unwrap_or_default().registrations;
    ensure(counts.this_block < values.max_registrations_per_block, CallError::TooManyRegistrationsThisBlock)?;
    if values.uses_intervals() {
        registration::check_counts(&counts, &values)?;
    }
    check_proof(state, now, &position, proof, true)?;

    stakes::own(state, &hotkey, &coldkey);
    let events = registration::register_neuron(state, netuid, &hotkey, now)?;
    // The owner hotkey keeps its slot even if that slot is chosen. The proof is then not used up.
    ensure(neurons::uid(state, netuid, &hotkey).is_some(), CallError::NoNeuronIdAvailable)?;

    work::set_last(state, &hotkey, proof.number);

    // A subnet that adjusts its prices at intervals only counts the registration. In any other, the difficulty
    // rises at once.
    subnets::update(state, netuid, |subnet| {
        let counts = &mut subnet.registrations;
        if values.uses_intervals() {
            counts.count();
            counts.works = counts.works.saturating_add(1);
        } else {
            counts.this_block = counts.this_block.saturating_add(1);
            values.difficulty = work::rule(&values).bumped(values.difficulty);
        }
    });
    params::put_subnet(state, netuid, &values);
    Ok(events)
}

/// Checks a registration before block `now` has begun. The registrations that the state counts are those of the block
/// before, so they do not matter.
pub(crate) fn check_for_next_block(
    state: &dyn StateRead,
    now: u64,
    position: Position,
    proof: &Work,
    call: &Call,
) -> Result<(), CallError> {
    keys::check_room(state, &position.coldkey, call)?;
    check_subnet(state, &position)?;

    let has_room = params::subnet(state, position.netuid).max_registrations_per_block > 0;
    ensure(has_room, CallError::TooManyRegistrationsThisBlock)?;

    // The hash of the newest block is not in the state yet. For a proof on that block, `contradicts` checks the seal.
    let has_hash = proof.number.saturating_add(1) < now;
    check_proof(state, now, &position, proof, has_hash)
}

/// Whether `call` has a proof that names the block `head`, but whose seal does not match that block's hash.
pub(crate) fn contradicts(head: &Head, signer: &AccountId, call: &Call) -> bool {
    let Call::PowRegister { netuid, work_block, nonce, work, hotkey } = call else { return false };
    *work_block == head.height
        && Challenge::new(*netuid, &head.id.0, &hotkey.0, &signer.0).seal(*nonce) != work.0
}

fn check_subnet(state: &dyn StateRead, position: &Position) -> Result<(), CallError> {
    let Position { hotkey, netuid, .. } = *position;
    ensure(added_params::runtime(state).work_registration, CallError::NeedsNewerRuntime)?;
    ensure(netuid != ROOT, CallError::RegistrationNotPermittedOnRootSubnet)?;
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    let is_open = work::is_accepted(state, netuid) && !subnets::is_dissolving(state, netuid);
    ensure(is_open, CallError::SubNetRegistrationDisabled)?;
    ensure(neurons::uid(state, netuid, &hotkey).is_none(), CallError::HotKeyAlreadyRegisteredInSubNet)
}

/// Checks the proof and the keys. The seal is compared only if the state `has_hash` of the proof's block.
fn check_proof(
    state: &dyn StateRead,
    now: u64,
    position: &Position,
    proof: &Work,
    has_hash: bool,
) -> Result<(), CallError> {
    let Position { coldkey, hotkey, netuid } = *position;

    // The proof must be based on a recent block, and on a later one than the hotkey's last proof.
    let is_recent = (1..=work::window(state)).contains(&now.saturating_sub(proof.number));
    let is_new = work::last(state, &hotkey).is_none_or(|last| proof.number > last);
    ensure(is_recent && is_new, CallError::InvalidWorkBlock)?;

    if has_hash {
        let hash = blocks::recent(state, proof.number, now).ok_or(CallError::InvalidWorkBlock)?;
        let seal = Challenge::new(netuid, &hash.0, &hotkey.0, &coldkey.0).seal(proof.nonce);
        ensure(seal == proof.seal.0, CallError::InvalidSeal)?;
    }

    let values = params::subnet(state, netuid);
    let difficulty = work::rule(&values).effective(values.difficulty);
    ensure(meets(&proof.seal.0, difficulty), CallError::InvalidDifficulty)?;

    check_hotkey(state, &coldkey, &hotkey)?;
    ensure(stakes::is_new_or_owned(state, &hotkey, &coldkey), CallError::NonAssociatedColdKey)
}
