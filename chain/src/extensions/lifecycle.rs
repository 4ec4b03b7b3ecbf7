//! What the extensions forget, rename, count and check when the base ledger changes or checks its own tables.
//!
//! An extension that stores something for a subnet or a neuron adds a line to these functions. They use only the
//! extensions' tables, so the ledger can call them. The cost of a call's entries is counted in `restrictions.rs`.

use super::baskets::tables as baskets;
use super::collateral::tables as collateral;
use super::null::tables as null;
use super::proposals::tables as proposals;
use super::swaps::tables as swaps;
use super::{
    burned,
    channels::tables::CHANNELS_PREFIX,
    for_contracts::{evm_keys, voting_power},
};
use crate::{
    Violation,
    crypto::AccountId,
    error::{CallError, ensure},
    event::Event,
    ledger::{accounts, stakes},
    old_rules,
    state::{Overlay, StateRead},
};
use taonet_subnets::amount::Alpha;

/// The tables whose entries stay when a subnet is dissolved, by their first byte. The next subnet with its netuid
/// inherits them.
pub(crate) const INHERITED_TABLES: [u8; 1] = [CHANNELS_PREFIX];

/// Checks that `coldkey` may use `hotkey` as a hotkey. It must be no account of the system. Nor may it have agreed to
/// replace a coldkey, or a stranger could block that swap by owning it.
pub(crate) fn check_hotkey(
    state: &dyn StateRead,
    coldkey: &AccountId,
    hotkey: &AccountId,
) -> Result<(), CallError> {
    if old_rules::keys::ignores_pallet_accounts(state) {
        return ensure(!accounts::is_subnet_account(hotkey), CallError::CannotUseSystemAccount);
    }
    ensure(!accounts::is_system_account(hotkey), CallError::CannotUseSystemAccount)?;

    let is_reserved = swaps::allowed_source(state, hotkey).is_some()
        && coldkey != hotkey
        && stakes::owner(state, hotkey).is_none();
    ensure(!is_reserved, CallError::ColdkeySwapDestinationReserved)
}

/// Called when a hotkey gets a slot by a registration.
pub(crate) fn register_neuron(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    super::records::forget_successor(state, netuid, hotkey);
}

/// Whether a subnet's epochs use Null consensus.
pub(crate) fn has_null_consensus(state: &dyn StateRead, netuid: u16) -> bool {
    null::is_null(state, netuid)
}

/// Called when a hotkey is deregistered.
pub(crate) fn forget_neuron(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    evm_keys::take(state, netuid, hotkey);
}

/// Called when a trim removes a neuron, to forget what its stakers got in the last epoch.
pub(crate) fn forget_dividends(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    super::records::forget_alpha_dividends(state, netuid, hotkey);
}

/// Called when a new hotkey takes the place of an old one on a subnet.
pub(crate) fn rename_neuron(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    evm_keys::rename(state, netuid, old, new);
}

/// Called when the dissolution of a subnet begins. Its pool still trades.
pub(crate) fn leave_subnet(state: &mut Overlay<'_>, netuid: u16) -> Vec<Event> {
    baskets::leave_subnet(state, netuid)
}

/// A dissolution takes several blocks. Removes up to `most` entries from each long table, and returns whether some may
/// be left.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    // `|` instead of `||`, so that both tables shrink in every call.
    collateral::forget_some(state, netuid, most) | swaps::forget_some(state, netuid, most)
}

/// Called when the dissolution of a subnet ends.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    burned::forget_subnet(state, netuid);
    collateral::forget_some(state, netuid, usize::MAX);
    null::forget_subnet(state, netuid);
    swaps::forget_subnet(state, netuid);
}

/// Called when all slots of a subnet are removed.
pub(crate) fn forget_slots(state: &mut Overlay<'_>, netuid: u16) {
    voting_power::forget_subnet(state, netuid);
}

/// The alpha outside a subnet's pool that the extensions count on.
pub(crate) fn owed_alpha(state: &dyn StateRead, netuid: u16) -> Alpha {
    burned::relied_on(state, netuid)
}

/// The violated invariants of the extensions.
pub(crate) fn violations(state: &dyn StateRead) -> Vec<Violation> {
    let mut found = collateral::violations(state);
    found.extend(baskets::violations(state));
    found.extend(proposals::violations(state));
    found
}
