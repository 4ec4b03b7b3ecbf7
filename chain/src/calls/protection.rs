//! What stops a thief: safe mode, guards, and freezing a coldkey.
//!
//! Rules for safe mode:
//! 1. Only calls with the flag `Safe` are allowed; governance can also make those with `Governing`. Every other account
//!    can tip [`MAX_URGENT_TIP`] in total: enough to enter a full mempool, and little for a thief who makes blocks.
//! 2. It ends after `safe_mode_duration`. Governance enters, extends and leaves it at any time. The guardian can only
//!    enter it, and must first wait as long as the last one lasted.
//!
//! Rules for guards:
//! 3. A call fails if more would leave its signer than the [guard](crate::ledger::guards) still allows. Stake that it
//!    locks, or whose lock it moves, counts too, because the owner could not undo that.
//! 4. A transaction whose fee and tip are above the allowance enters no block. But a thief cannot use up the allowance
//!    to keep the owner from freezing the coldkey, or from disputing a swap.
//! 5. A coldkey or its rescuer can freeze it, which is stored as a disputed swap. Freezing removes the rescuer, so that
//!    it cannot freeze the coldkey again after a reset.
//! 6. A coldkey that freezes itself or makes its announced swap can tip [`MAX_URGENT_TIP`] despite rules 1 and 4,
//!    because a thief may have used up both limits.

use super::{prelude::*, swap_coldkey::set_disputed};
use crate::{
    ledger::{
        governance::{SafeMode, governance, put_safe_mode, safe_mode, tips},
        guards::{self, GuardTerms},
        swaps::Announcement,
    },
    transaction::Body,
};

/// The lowest limit of a guard. It leaves enough for the fee of changing the guard again.
const MIN_DAILY: Tao = Tao::whole(1);

/// The most that an account can tip in one safe mode, and for its own freeze or swap: the fees of eight blocks.
const MAX_URGENT_TIP: Tao = Tao::whole(1);

/// Checks that neither a swap of `origin` nor safe mode forbids a call.
pub(super) fn check_call(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    call: &Call,
) -> Result<(), CallError> {
    swaps::check_not_announced(state, origin, call)?;
    let is_allowed = !safe_mode(state).is_on(now) || call.is_safe(ensure_sudo(state, origin).is_ok());
    ensure(is_allowed, CallError::SafeMode)
}

/// Checks that a swap, safe mode and the signer's guard allow a transaction with this fee, tip included.
pub(crate) fn check_restrictions(
    state: &dyn StateRead,
    now: u64,
    body: &Body,
    fee: Tao,
) -> Result<(), CallError> {
    check_call(state, now, &body.signer, &body.call)?;
    if is_urgent(state, body) {
        return Ok(());
    }
    swaps::check_tip(state, &body.signer, fee.saturating_sub(body.tip), body.tip)?;
    if !body.tip.is_zero()
        && let Some(earlier) = tips(state, &body.signer, now)
        && ensure_sudo(state, &body.signer).is_err()
    {
        ensure(earlier.saturating_add(body.tip) <= MAX_URGENT_TIP, CallError::TipTooHigh)?;
    }
    ensure(fee.is_zero() || fee <= max_fee(state, now, body), CallError::GuardLimitExceeded)
}

/// Whether rule 6 applies.
fn is_urgent(state: &dyn StateRead, body: &Body) -> bool {
    let is_swap = matches!(body.call, Call::SwapColdkeyAnnounced { .. })
        && swaps::announcement(state, &body.signer).is_some();
    body.tip <= MAX_URGENT_TIP && (is_swap || swaps::freezes_signer(state, &body.signer, &body.call))
}

/// The highest fee that the guard of the signer allows. Neither exception can be repeated to empty the coldkey:
/// freezing always succeeds, and so must the few calls during a swap.
pub fn max_fee(state: &dyn StateRead, now: u64, body: &Body) -> Tao {
    let Some(allowance) = guards::guard(state, &body.signer, now).allowance() else { return Tao::MAX };
    let is_exempt = is_urgent(state, body) || swaps::announcement(state, &body.signer).is_some();
    if is_exempt { Tao::MAX } else { allowance }
}

/// Executes a call completely or not at all, within the allowance of `origin` (rule 3).
pub(super) fn within_guard(
    state: &mut Overlay<'_>,
    now: u64,
    (origin, call): (&AccountId, &Call),
    execute: impl FnOnce(&mut Overlay<'_>) -> CallResult,
) -> CallResult {
    let allowance = guards::guard(state, origin, now).allowance().filter(|_| match call {
        // Each inner call is measured, and a swap has waited as long as the removal of the guard would.
        Call::Batch { .. } | Call::DevImpersonate { .. } | Call::SwapColdkeyAnnounced { .. } => false,
        _ => !(call.is_governing() && ensure_sudo(state, origin).is_ok()),
    });
    let Some(allowance) = allowance else { return state.attempt(|state| execute(state)) };
    let mut trial = Overlay::new(state);
    let events = execute(&mut trial)?;
    let changes = trial.into_writes();
    let locked = match *call {
        Call::LockStake { netuid, amount, .. } => Some((netuid, amount)),
        Call::MoveLock { netuid, .. } => {
            locks::lock_at(state, netuid, origin, now).map(|(_, lock)| (netuid, lock.mass))
        }
        _ => None,
    };
    let outflow =
        guards::outflow(state, &changes, origin).saturating_add(guards::worth(state, origin, locked));
    ensure(outflow <= allowance, CallError::GuardLimitExceeded)?;
    state.apply(changes);
    guards::spend(state, origin, outflow, now);
    Ok(events)
}

/// Sets, changes or removes the guard of `origin`.
pub(super) fn set_guard(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    (daily, rescuer): (Option<Tao>, Option<AccountId>),
) -> CallResult {
    let is_valid = daily.is_none_or(|daily| daily >= MIN_DAILY) && rescuer != Some(*origin);
    ensure(is_valid, CallError::InvalidGuard)?;
    let from_block = guards::set(state, origin, GuardTerms { daily, rescuer }, now);
    Ok(vec![Event::GuardSet { coldkey: *origin, daily, rescuer, from_block }])
}

/// Applies rule 5.
pub(super) fn freeze(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    coldkey: &AccountId,
) -> CallResult {
    let is_rescuer = guards::guard(state, coldkey, now).terms.rescuer == Some(*origin);
    ensure(is_rescuer || origin == coldkey, CallError::NotRescuer)?;
    let nobody =
        Announcement { new_coldkey_hash: Hash::ZERO, executable_at: now, disputed: true, accepted: false };
    let pending = swaps::announcement(state, coldkey).unwrap_or(nobody);
    set_disputed(state, now, coldkey, pending);
    Ok(vec![Event::ColdkeyFrozen { coldkey: *coldkey, by: *origin }])
}

/// Enters or extends safe mode.
pub(super) fn enter_safe_mode(state: &mut Overlay<'_>, now: u64, origin: &AccountId) -> CallResult {
    if ensure_sudo(state, origin).is_err() {
        ensure(governance(state).guardian_at(now) == Some(*origin), CallError::NotGuardian)?;
        ensure(now >= safe_mode(state).next_for_guardian(), CallError::SafeModeTooSoon)?;
    }
    let until = now.saturating_add(params::network(state).safe_mode_duration);
    put_safe_mode(state, &SafeMode { since: now, until });
    Ok(vec![Event::SafeModeEntered { by: *origin, until }])
}

/// Ends safe mode early.
pub(super) fn leave_safe_mode(state: &mut Overlay<'_>, now: u64, origin: &AccountId) -> CallResult {
    ensure_sudo(state, origin)?;
    let current = safe_mode(state);
    ensure(current.is_on(now), CallError::NotInSafeMode)?;
    put_safe_mode(state, &SafeMode { until: now, ..current });
    Ok(vec![Event::SafeModeLeft { by: *origin }])
}
