//! Moving everything that a coldkey has to its *successor*, the new coldkey (peripherals.md section 4).
//!
//! `swap` moves everything. A coldkey that swaps itself reaches it through `immediate.rs`, and governance through
//! `swap_by_root`. `dispatch` undoes the writes of a call that fails. `count` prices the swap in advance, and must be
//! kept in step with `move_stakes`.
//!
//! Rules:
//! 1. Everything moves to the successor: identity, subnets, stakes with their root dividends, hotkeys, locks, and
//!    finally the balance. A successor that is already in use keeps its settings. The old coldkey's guard (its daily
//!    spending limit) is removed, and does not pass to the successor.
//! 2. Governance needs no consent for a swap. But the successor must be no hotkey and have no lock, and the swap must
//!    not be very large.
//! 3. A coldkey is *frozen* after `freeze_coldkey`. When governance swaps a frozen coldkey, any successor is allowed,
//!    so that an attacker cannot block this rescue by spoiling the successor. Swaps that the token holders decide by
//!    vote have the same exemption. If moving all stakes of a frozen coldkey would exceed half of a block's cost limit,
//!    only the oldest stakes move. The coldkey keeps the other stakes and stays frozen, and governance can repeat the
//!    swap.
//!
//! Only under runtimes 425 and 495 does a coldkey swap itself with `announce`, and later `swap_announced`. `tables.rs`,
//! here called `swaps::`, stores announcements and restricts the calls of a coldkey that has one. The mempool runs only
//! `check_announced` instead of the whole swap, so that function must find the reasons why `swap` would fail.
//!
//! Rules of announcements:
//! 4. The coldkey announces the hash of its successor. The swap becomes possible `coldkey_swap_delay` blocks later.
//!    After another `coldkey_swap_reannounce_delay` blocks, the coldkey can replace or withdraw the announcement. Only
//!    the first announcement costs `key_swap_cost`.
//! 5. Under 495, the successor need not agree if it passes the checks of rule 2. Under 425, it must normally be unused:
//!    it has never staked, and is not a hotkey. An attacker could exploit this to block the swap, for example by
//!    transferring stake to the successor. To defeat this attack, a used successor can agree to the swap. It either
//!    calls `accept_coldkey_swap`, or opts in to receiving locked stake.
//!
//!    Each coldkey has a bounded list of hotkeys, and a swap adds to the successor's list. An attacker could fill that
//!    list by swapping their own coldkey to the same successor. So a swap can fill at most half of the list, unless the
//!    successor has called `accept_coldkey_swap`.
//! 6. The swap must fit into one block, and the announcement checks this. Under 425, from then on nobody can transfer
//!    stake to the old coldkey, because additional stakes could make the swap too large.
//! 7. If a coldkey is stolen, its owner can still sign with it to dispute the thief's announcement. That freezes the
//!    coldkey until governance resets or swaps it.

use super::hotkey::pay;
use crate::{
    calls::prelude::*,
    ledger::{
        governance::HOLDERS,
        guards, proposals, records,
        stakes::MAX_HOTKEYS,
        swaps::{self, Announcement},
    },
};
use std::collections::BTreeSet;

/// The most stakes that a coldkey swap moves, unless it is a rescue, or the successor has accepted its announcement.
const MAX_MERGED_STAKES: usize = 1_024;

/// The cost of moving one stake (a share in a hotkey's pool on one subnet) to another coldkey.
const PER_SHARE: u64 = 20;

/// The cost of moving one *watermark*. A watermark is the part of a subnet's root dividends that a staker cannot claim,
/// for example because it is already paid.
const PER_WATERMARK: u64 = 10;

/// Adds the cost of moving a coldkey's stakes to `meter`.
pub(crate) fn count(state: &dyn StateRead, old: &AccountId, meter: &mut CostMeter) {
    for hotkey in split_hotkeys(state, old).0 {
        if meter.is_over() {
            break;
        }
        count_hotkey(state, old, &hotkey, meter);
    }
}

fn count_hotkey(state: &dyn StateRead, old: &AccountId, hotkey: &AccountId, meter: &mut CostMeter) {
    meter.add(PER_SHARE, stakes::netuids_of_stake(state, hotkey, old));

    // A hotkey can earn root dividends on any number of subnets, and its stakers cannot limit that number. So the full
    // cost is charged only for subnets on which the coldkey has a watermark. Every other subnet costs one read.
    let rates = claims::rates(state, hotkey);
    meter.add(1, &rates);
    let has_watermark = |(netuid, _): &&_| claims::has_watermark(state, *netuid, hotkey, old);
    meter.add(PER_WATERMARK, rates.iter().filter(has_watermark));
}

/// Splits a coldkey's hotkeys into two lists. The stakes with the hotkeys in the first list move to the successor. The
/// second list is empty, unless the coldkey is frozen and moving all its stakes would cost more than half a block.
fn split_hotkeys(state: &dyn StateRead, old: &AccountId) -> (Vec<AccountId>, Vec<AccountId>) {
    let is_frozen = swaps::is_frozen(state, old);
    let half = params::settings(state).limits.block_cost / 2;
    let mut meter = CostMeter::new(half);

    let mut moving = Vec::new();
    let mut staying = Vec::new();
    for hotkey in stakes::staking_hotkeys(state, old) {
        if meter.is_over() {
            staying.push(hotkey);
            continue;
        }
        if is_frozen {
            count_hotkey(state, old, &hotkey, &mut meter);
        }
        moving.push(hotkey);
    }
    (moving, staying)
}

/// Only for runtimes 425 and 495: announces that the coldkey with this hash will replace `origin`.
pub(crate) fn announce(state: &mut Overlay<'_>, now: u64, origin: &AccountId, hash: Hash) -> CallResult {
    ensure(old_rules::keys::announces_coldkey_swaps(state), CallError::Deprecated)?;

    let network = params::network(state);
    let mut events = Vec::new();
    match swaps::announcement(state, origin) {
        Some(pending) => {
            ensure(is_replaceable(state, &pending, now), CallError::ColdkeySwapReannouncedTooEarly)?;
        }
        None => {
            // The first announcement checks that the swap will fit into half a block, and pays for it.
            let mut meter = CostMeter::new(params::settings(state).limits.block_cost / 2);
            count(state, origin, &mut meter);
            ensure(meter.total().is_some(), CallError::TooMuchForABlock)?;

            let cost = Tao::new(network.key_swap_cost);
            events.push(pay(state, origin, cost, CallError::NotEnoughBalanceToPaySwapColdKey)?);
        }
    }

    let executable_at = now.saturating_add(network.coldkey_swap_delay);
    let announced = Announcement { new_coldkey_hash: hash, executable_at, disputed: false, accepted: false };
    swaps::set_announcement(state, origin, Some(&announced));
    events.push(Event::ColdkeySwapAnnounced { who: *origin, new_coldkey_hash: hash });
    Ok(events)
}

/// Whether an announcement is old enough to be replaced or withdrawn.
fn is_replaceable(state: &dyn StateRead, pending: &Announcement, now: u64) -> bool {
    let delay = params::network(state).coldkey_swap_reannounce_delay;
    now >= pending.executable_at.saturating_add(delay)
}

fn pending(state: &dyn StateRead, origin: &AccountId) -> Result<Announcement, CallError> {
    swaps::announcement(state, origin).ok_or(CallError::ColdkeySwapAnnouncementNotFound)
}

/// Accepts the swap that `old` has announced, if `origin` is its successor.
pub(crate) fn accept(state: &mut Overlay<'_>, origin: &AccountId, old: &AccountId) -> CallResult {
    let pending = pending(state, old)?;
    ensure(pending.names(origin), CallError::AnnouncedColdkeyHashDoesNotMatch)?;

    swaps::set_announcement(state, old, Some(&Announcement { accepted: true, ..pending }));
    Ok(vec![Event::ColdkeySwapAccepted { old_coldkey: *old, new_coldkey: *origin }])
}

/// Checks that `origin` can be replaced by `new` now.
pub(crate) fn check_announced(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    new: &AccountId,
) -> Result<(), CallError> {
    let pending = pending(state, origin)?;
    ensure(pending.names(new), CallError::AnnouncedColdkeyHashDoesNotMatch)?;
    ensure(now >= pending.executable_at, CallError::ColdkeySwapTooEarly)?;
    check_successor(state, now, origin, new, false)?;
    locks::check_swap(state, origin, new, now)
}

/// Replaces `origin` by the coldkey that it announced.
pub(crate) fn swap_announced(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    new: &AccountId,
) -> CallResult {
    check_announced(state, now, origin, new)?;
    records::swap_coldkey(state, origin, new);
    swap(state, now, origin, new)
}

/// Replaces a coldkey without the delay and without `key_swap_cost`. Only governance can call this.
pub(crate) fn swap_by_root(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    old: &AccountId,
    new: &AccountId,
) -> CallResult {
    ensure_sudo(state, origin)?;

    let is_rescue = *origin.account == HOLDERS || swaps::is_frozen(state, old);
    check_successor(state, now, old, new, is_rescue)?;
    records::swap_coldkey(state, old, new);
    swap(state, now, old, new)
}

/// Checks that `new` can replace `old`. In a rescue, which is governance's swap of a frozen coldkey or a swap that the
/// holders have voted for, any successor will do.
fn check_successor(
    state: &dyn StateRead,
    now: u64,
    old: &AccountId,
    new: &AccountId,
    is_rescue: bool,
) -> Result<(), CallError> {
    let hotkeys = |coldkey| stakes::staking_hotkeys(state, coldkey).len();

    // A coldkey that has announced its own swap must not get more stakes, which could make that swap too large.
    let is_available =
        is_rescue || allows_merging(state) || old == new || swaps::announcement(state, new).is_none();
    ensure(is_available, CallError::ColdkeySwapAnnounced)?;

    let pending = swaps::announcement(state, old);
    let is_announced = pending.is_some();
    let is_accepted = pending.is_some_and(|pending| pending.accepted && pending.names(new));
    if allows_merging(state) && !is_rescue && !is_accepted {
        return check_merge(state, now, old, new);
    }

    // A successor that is in use must have agreed, and the joined list of hotkeys must stay short enough.
    let has_agreed = || is_accepted || (is_announced && locks::accepts_locked_alpha(state, new));
    if old != new && (is_rescue || has_agreed()) {
        let max_hotkeys = if is_accepted { 2 * MAX_HOTKEYS } else { MAX_HOTKEYS / 2 };
        return ensure(is_rescue || hotkeys(old) + hotkeys(new) <= max_hotkeys, CallError::TooManyHotkeys);
    }

    // Any other successor must be unused.
    ensure(hotkeys(new) == 0, CallError::ColdKeyAlreadyAssociated)?;
    ensure(stakes::owner(state, new).is_none(), CallError::NewColdKeyIsHotkey)?;
    ensure(!locks::has_mass(state, new, now), CallError::ActiveLockExists)?;
    ensure(!is_announced || hotkeys(old) <= MAX_HOTKEYS / 2, CallError::TooManyHotkeys)
}

/// Whether [`check_merge`] decides about a successor that is in use. Under runtime 425 and under revision 1, such a
/// successor must agree instead.
fn allows_merging(state: &dyn StateRead) -> bool {
    has_rule(state, RuntimeRule::MergingSwaps)
}

/// Checks that the successor is no hotkey and has no lock, and that the swap is not very large.
pub(super) fn check_merge(
    state: &dyn StateRead,
    now: u64,
    old: &AccountId,
    new: &AccountId,
) -> Result<(), CallError> {
    ensure(stakes::owner(state, new).is_none(), CallError::NewColdKeyIsHotkey)?;
    ensure(!locks::has_mass(state, new, now), CallError::ActiveLockExists)?;

    let hotkeys = BTreeSet::from_iter(
        [old, new].into_iter().flat_map(|coldkey| stakes::staking_hotkeys(state, coldkey)),
    );
    let mut moved = hotkeys.iter().flat_map(|hotkey| stakes::netuids_of_stake(state, hotkey, old));
    let fits = hotkeys.len() <= MAX_HOTKEYS / 2 && moved.nth(MAX_MERGED_STAKES).is_none();
    ensure(fits, CallError::ColdkeySwapTooHeavy)
}

/// Moves everything of `old` to `new`.
pub(super) fn swap(state: &mut Overlay<'_>, now: u64, old: &AccountId, new: &AccountId) -> CallResult {
    let swapped = vec![Event::ColdkeySwapped { old_coldkey: *old, new_coldkey: *new }];
    if old == new && allows_merging(state) {
        swaps::set_announcement(state, old, None);
        return Ok(swapped);
    }

    // The locks move first, because this step can fail and the other steps may be expensive.
    locks::swap_coldkey(state, old, new, now)?;

    // Open proposals keep counting the locks as they were, and the votes pass to the new coldkey.
    proposals::swap_coldkey(state, old, new);
    identities::move_identity(state, old, new);

    for netuid in subnets::netuids(state) {
        if let Some(subnet) = subnets::subnet(state, netuid).filter(|subnet| subnet.owner == Some(*old)) {
            subnets::put_subnet(state, netuid, &Subnet { owner: Some(*new), ..subnet });
        }
    }

    // Collateral follows the hotkeys that have changed their owner, so it moves after the stakes.
    let is_complete = move_stakes(state, old, new);
    crate::ledger::collateral::swap_coldkey(state, old, new);

    // The balance moves last. An account with deposits keeps its existential deposit.
    let is_old = old_rules::keys::announces_coldkey_swaps(state);
    let stays = !is_old && !accounts::reserved(state, old).is_zero();
    let all = if stays { accounts::spendable(state, old) } else { accounts::balance(state, old) };
    accounts::transfer(state, old, new, all)?;

    if !is_old {
        for netuid in subnets::netuids(state) {
            swaps::move_subnet_clock(state, netuid, old, new);
        }
        swaps::set_allowed_source(state, old, None);
        swaps::set_allowed_source(state, new, None);
    } else if !old_rules::coldkey_swaps::leaves_clock(state) {
        swaps::set_clock(state, new, now);
    }

    // If stakes have stayed behind, the old coldkey stays frozen, so that governance can repeat the swap.
    if is_complete {
        swaps::set_announcement(state, old, None);
        guards::remove(state, old);
    }
    Ok(swapped)
}

/// Moves the stakes with their watermarks. Also replaces `old` by `new` in the list of coldkeys whose root dividends
/// are claimed automatically. Returns whether all stakes have moved.
fn move_stakes(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) -> bool {
    let (moving, staying) = split_hotkeys(state, old);
    for hotkey in moving {
        claims::move_watermarks(state, &hotkey, old, &hotkey, new);
    }
    stakes::replace_coldkey(state, old, new, &staying);

    // The order decides which places the coldkeys get in the list.
    let has_root_stake = claims::has_root_stake(state, new);
    let is_old = old_rules::keys::announces_coldkey_swaps(state);
    if has_root_stake {
        if is_old {
            claims::leave_without_stake(state, old);
        }
        claims::enter(state, new);
    }
    if !is_old {
        claims::leave_without_stake(state, old);
    }

    staying.is_empty()
}

/// Disputes the announced swap of `origin`, which freezes `origin` until governance resets it.
pub(crate) fn dispute(state: &mut Overlay<'_>, now: u64, origin: &AccountId) -> CallResult {
    let pending = pending(state, origin)?;
    set_disputed(state, now, origin, pending);
    Ok(vec![Event::ColdkeySwapDisputed { coldkey: *origin }])
}

/// Freezes a coldkey, and undoes what a thief may have done with it. The coldkey loses its votes and its rescuer (a
/// second key that can freeze it). Any pending increase of its spending limit is cancelled. The owner could not make
/// these changes afterwards, because a frozen coldkey cannot make calls.
pub(crate) fn set_disputed(state: &mut Overlay<'_>, now: u64, coldkey: &AccountId, pending: Announcement) {
    swaps::set_announcement(state, coldkey, Some(&Announcement { disputed: true, ..pending }));
    records::start_dispute(state, coldkey, now);
    proposals::take_back_votes(state, coldkey);
    guards::keep_only_limit(state, coldkey, now);
}

/// Withdraws the announcement of `origin`.
pub(crate) fn clear(state: &mut Overlay<'_>, now: u64, origin: &AccountId) -> CallResult {
    let too_early =
        old_rules::coldkey_swaps::early_clear(state).unwrap_or(CallError::ColdkeySwapClearTooEarly);
    ensure(is_replaceable(state, &pending(state, origin)?, now), too_early)?;

    swaps::set_announcement(state, origin, None);
    Ok(vec![Event::ColdkeySwapCleared { who: *origin }])
}

/// Removes the announcement of a coldkey, even a disputed announcement. Only governance can call this.
pub(crate) fn reset(state: &mut Overlay<'_>, origin: Origin<'_>, coldkey: &AccountId) -> CallResult {
    ensure_sudo(state, origin)?;
    swaps::set_announcement(state, coldkey, None);
    Ok(vec![Event::ColdkeySwapReset { who: *coldkey }])
}
