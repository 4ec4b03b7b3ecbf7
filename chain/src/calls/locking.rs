//! Locks on stake, and claims of root dividends (staking.md section 10, emission.md section 9).
//!
//! Locked stake cannot be unstaked. In return, a lock builds up *conviction*, a weight that grows with time, for one
//! hotkey. *Root dividends* are the alpha that stakers on the root subnet earn on the other subnets.
//!
//! Rules:
//! 1. A coldkey can increase its lock and move it to another hotkey. There is no call to unlock: a lock ends only by
//!    decaying.
//! 2. Root dividends are claimed from baskets (`extensions/baskets`). The functions `claim_root` and
//!    `set_root_claim_type` here serve only runtime 425, where they also enroll the coldkey for automatic claims.

use super::prelude::*;
use crate::ledger::claims::RootClaimType;
use std::collections::BTreeSet;

/// The maximum number of subnets that one claim can name.
pub(super) const MAX_CLAIMED_SUBNETS: usize = 5;

/// The maximum length of the list in `RootClaimType::KeepSubnets`. It equals the number of possible netuids.
const MAX_KEPT_SUBNETS: usize = 4_096;

/// Adds `amount` to the lock of `position.coldkey`. The lock builds up conviction for `position.hotkey`.
pub(super) fn lock_stake(state: &mut Overlay<'_>, now: u64, position: Position, amount: Alpha) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    ensure(!amount.is_zero(), CallError::AmountTooLow)?;
    ensure(stakes::owner(state, &hotkey).is_some(), CallError::HotKeyAccountNotExists)?;

    locks::add(state, netuid, &coldkey, &hotkey, amount, now)?;
    Ok(vec![Event::StakeLocked { coldkey, hotkey, netuid, amount }])
}

/// Moves the lock of `origin` to another hotkey.
pub(super) fn move_lock(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
    destination: &AccountId,
) -> CallResult {
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    ensure(stakes::owner(state, destination).is_some(), CallError::HotKeyAccountNotExists)?;
    super::keys::check_room_for_lock(state, origin, destination)?;
    locks::check_redirect(state, netuid, origin, destination, now)?;

    let origin_hotkey =
        locks::redirect(state, netuid, origin, destination, now).ok_or(CallError::NoExistingLock)?;

    let coldkey = *origin;
    let destination_hotkey = *destination;
    Ok(vec![Event::LockMoved { coldkey, origin_hotkey, destination_hotkey, netuid }])
}

/// Sets whether the locks of `origin` on a subnet are perpetual.
pub(super) fn set_perpetual_lock(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
    enabled: bool,
) -> CallResult {
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    locks::set_perpetual(state, netuid, origin, enabled, now);
    Ok(vec![Event::PerpetualLockUpdated { coldkey: *origin, netuid, enabled }])
}

/// Sets whether `origin` rejects locked stake from other coldkeys. By default it does.
pub(super) fn set_reject_locked_alpha(
    state: &mut Overlay<'_>,
    origin: &AccountId,
    enabled: bool,
) -> CallResult {
    locks::set_accepts_locked_alpha(state, origin, !enabled);
    Ok(vec![Event::RejectLockedAlphaUpdated { coldkey: *origin, enabled }])
}

/// Only for runtime 425: claims the root dividends of `origin` from some subnets. A failed sale or payment normally
/// reverts the whole claim. If `payout_rule` is `fair`, the rest of the claim still succeeds.
pub(super) fn claim_root(state: &mut Overlay<'_>, origin: &AccountId, subnets: &BTreeSet<u16>) -> CallResult {
    ensure((1..=MAX_CLAIMED_SUBNETS).contains(&subnets.len()), CallError::InvalidSubnetNumber)?;

    claims::enter_by_call(state, origin);
    // A claim by call has no limit on its work, because the signer pays for it.
    let mut room = usize::MAX;
    let paid = claims::pay::claim(state, origin, Some(subnets), &mut room)?;
    Ok(vec![claims::pay::Claimed::event(*origin, &paid)])
}

/// Only for runtime 425: sets what happens to the root dividends of `origin`.
pub(super) fn set_root_claim_type(
    state: &mut Overlay<'_>,
    origin: &AccountId,
    claim_type: &RootClaimType,
) -> CallResult {
    if let RootClaimType::KeepSubnets { subnets } = claim_type {
        ensure((1..=MAX_KEPT_SUBNETS).contains(&subnets.len()), CallError::InvalidSubnetNumber)?;
    }

    claims::enter_by_call(state, origin);
    claims::set_claim_type(state, origin, claim_type);
    Ok(vec![Event::RootClaimTypeSet { coldkey: *origin, claim_type: claim_type.clone() }])
}
