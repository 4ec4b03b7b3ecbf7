//! Swaps of hotkeys under revision 1.

use super::{Correction, lacks};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    ledger::{
        accounts, added_params, authorities, baskets, children, claims, collateral, neurons, params,
        registration::check_hotkey,
        stakes,
        subnets::{self, ROOT},
        swaps,
    },
    state::StateRead,
};
use taonet_subnets::amount::Tao;

fn is_old(state: &dyn StateRead) -> bool {
    lacks(state, Correction::KeySwapChecks)
}

/// The price of a swap, also that of a coldkey, can take the existential deposit.
pub(crate) fn may_spend_deposit(state: &dyn StateRead) -> bool {
    is_old(state)
}

/// The checks of a swap. Both runtimes have one order, in which the new hotkey's slots come before the rate limit.
pub(crate) fn check(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    (old, new): (&AccountId, &AccountId),
    netuid: Option<u16>,
    keep_stake: bool,
) -> Option<Result<(), CallError>> {
    is_old(state).then(|| {
        let is_own =
            stakes::owner(state, old) == Some(*origin) && stakes::is_new_or_owned(state, new, origin);
        ensure(is_own, CallError::NonAssociatedColdKey)?;
        ensure(old != new, CallError::NewHotKeyIsSameWithOld)?;
        let netuids = || netuid.map_or_else(|| subnets::netuids(state), |netuid| vec![netuid]);
        let has_collateral = |netuid| collateral::collateral(state, netuid, old, origin).is_some();
        let is_blocked = keep_stake
            && added_params::runtime(state).collateral
            && netuids().into_iter().any(has_collateral);
        ensure(!is_blocked, CallError::KeepStakeBlockedByCollateral)?;
        check_hotkey(new)?;
        ensure(netuid.is_none_or(|netuid| subnets::exists(state, netuid)), CallError::SubnetNotExists)?;
        let is_swapped_on = |on| netuid.is_none_or(|netuid| netuid == on);
        let counts = |on| on != ROOT || children::lends_to_new_subnets(state, new);
        let mut slots = neurons::registrations(state, new).into_iter().map(|(on, _)| on);
        let has_slot = slots.any(|on| is_swapped_on(on) && counts(on));
        ensure(!has_slot, CallError::HotKeyAlreadyRegisteredInSubNet)?;
        let limit = params::network(state).tx_rate_limit;
        let has_waited = limit == 0 || has_waited(swaps::clock(state, origin), now, limit);
        ensure(has_waited, CallError::HotKeySetTxRateLimitExceeded)?;
        if !is_swapped_on(ROOT) {
            return Ok(());
        }
        let is_clean =
            stakes::stake(state, ROOT, new, origin).is_zero() && claims::rates(state, new).is_empty();
        let has_room_for_basket = keep_stake || baskets::basket(state, new).is_none();
        ensure(is_clean && has_room_for_basket, CallError::NewHotKeyNotCleanForRootSwap)?;
        let is_bound = !keep_stake && authorities::is_slashable(state, old, origin, now);
        ensure(!is_bound, CallError::StakeUnavailable)
    })
}

/// Only a swap on one subnet has an interval, and its price is checked first.
pub(crate) fn check_intervals(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    netuid: Option<u16>,
) -> Option<Result<Vec<u16>, CallError>> {
    is_old(state).then(|| {
        let Some(netuid) = netuid else { return Ok(Vec::new()) };
        let network = params::network(state);
        let can_pay = accounts::balance(state, origin) >= Tao::new(network.key_swap_on_subnet_cost);
        ensure(can_pay, CallError::NotEnoughBalanceToPaySwapHotKey)?;
        let last = swaps::subnet_clock(state, netuid, origin);
        ensure(
            has_waited(last, now, network.hotkey_swap_interval),
            CallError::HotKeySwapOnSubnetIntervalNotPassed,
        )?;
        Ok(vec![netuid])
    })
}

fn has_waited(last: Option<u64>, now: u64, interval: u64) -> bool {
    last.is_none_or(|last| now.saturating_sub(last) > interval)
}
