//! How registrations, addresses and dissolutions differed under revision 1. Each comment describes the old behavior.
//! Under today's rules, the functions here return `None`, `false` or `Ok(())`.

use super::{Correction, lacks};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    ledger::{
        neurons, stakes,
        subnets::{self, ROOT},
    },
    state::StateRead,
};
use taonet_subnets::amount::Tao;

flags! {
    /// A registration with a price of 0 tries to pay it, and fails.
    refuses_free_slots until SubnetChecks;
    /// Governance can dissolve a subnet that is being dissolved.
    may_dissolve_again until SubnetChecks;
}

fn is_old(state: &dyn StateRead) -> bool {
    lacks(state, Correction::SubnetChecks)
}

/// `register_limit` compares its limit with root's price before it refuses root.
pub(crate) fn check_limit_on_root(state: &dyn StateRead, netuid: u16, limit: Tao) -> Result<(), CallError> {
    if netuid != ROOT || !is_old(state) {
        return Ok(());
    }
    let is_too_expensive = subnets::state_of(state, ROOT).is_some_and(|root| root.burn > limit);
    ensure(!is_too_expensive, CallError::RegistrationPriceLimitExceeded)
}

/// The error for a coldkey that cannot pay for a slot on root.
pub(crate) fn too_poor_for_root(state: &dyn StateRead) -> Option<CallError> {
    is_old(state).then_some(CallError::NotEnoughBalanceToStake)
}

/// `serve_prometheus` checks the registration before the address.
pub(crate) fn check_slot_for_prometheus(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
) -> Result<(), CallError> {
    ensure(
        !is_old(state) || neurons::uid(state, netuid, hotkey).is_some(),
        CallError::HotKeyNotRegisteredInNetwork,
    )
}

/// `associate_evm_key` first checks that the hotkey has an owner.
pub(crate) fn check_owner_for_evm_key(state: &dyn StateRead, hotkey: &AccountId) -> Result<(), CallError> {
    ensure(!is_old(state) || stakes::owner(state, hotkey).is_some(), CallError::NonAssociatedColdKey)
}
