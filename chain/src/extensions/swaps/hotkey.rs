//! Swapping a hotkey (peripherals.md section 3).
//!
//! Start at `swap_hotkey`, which checks and pays, and then runs `swap_on` for each subnet. `dispatch` undoes its writes
//! if it fails. New data that is keyed by hotkey must be moved by `swap_on`, or by one of the functions that it calls.
//!
//! Before the call runs, `count` prices the state entries that it will move, so the two must be kept in step. With
//! `keep_stake`, the swap runs `count_without_stake` again to learn what must stay. So the costs in this file decide
//! not only the fee, but also what moves.
//!
//! Rules:
//! 1. The new hotkey takes over the old hotkey's slot (UID). It also gets the published addresses, the child and parent
//!    links, the takes, the stake with its locks, and the role of an owner hotkey or an auto-stake hotkey. The old
//!    hotkey's commitment and its commits by hash end.
//! 2. On root, the new hotkey also gets the unclaimed root dividends. The swap fails if the new hotkey already has root
//!    dividends. If root stake moves, the old hotkey stops being a candidate for authority. The candidacy does not
//!    move, because the candidate's node still signs with the old key. If the old hotkey is jailed, the new hotkey is
//!    jailed too. The swap fails if it would move stake that can still be slashed.
//! 3. In a swap on all subnets, the new hotkey also inherits the old hotkey's delegate take and owner.
//! 4. With `keep_stake`, stake, locks and dividends stay with the old hotkey. The old hotkey then keeps its owner,
//!    because nobody can unstake from a hotkey without an owner. Collateral cannot stay, so it forbids `keep_stake`.
//! 5. A swap never raises a take that the stakers pay. Stake that has moved stays for `hotkey_swap_interval` blocks, so
//!    that its stakers can leave.
//! 6. Strangers must not be able to block a swap, although they can stake to any hotkey and make it their child. So a
//!    swap with `keep_stake` always fits into a block. If there are too many links, such a swap moves only those on the
//!    lowest netuids. The rest stay with the old hotkey.
//! 7. Each staker has a bounded list of the hotkeys that it stakes to. Swaps must not fill that list. In a swap on all
//!    subnets, the new hotkey replaces the old hotkey in that list. A swap on one subnet adds the new hotkey to the
//!    list. If the staker uses 128 hotkeys already, the new one replaces the old one instead. If it also needs the old
//!    one on another subnet, its stake and its choice for auto-stake stay.

use crate::{
    call::HOTKEY_SWAP_COST,
    calls::prelude::*,
    ledger::{baskets, collateral, records, swaps, voting_power},
};
use std::collections::BTreeSet;

/// The cost of moving one stake. The move updates the staker's share, the index of all shares, and the staker's list of
/// hotkeys.
const PER_STAKE: u64 = 30;

/// The cost of moving or raising one *watermark*. A watermark is the part of a subnet's root dividends that a staker
/// cannot claim, for example because it is already paid.
const PER_WATERMARK: u64 = 11;

/// The cost of moving a lock and updating the index of locks by hotkey.
const PER_LOCK: u64 = 20;

/// The cost of moving a lock on root. Locks on root give voting power. Governance proposals that are open still count
/// the old lock, so a copy of that lock must be saved first.
const PER_ROOT_LOCK: u64 = 50;

/// The cost of checking, for one neuron, whether its auto-stake hotkey is the swapped hotkey.
const PER_NEURON: u64 = 3;

/// The cost of looking up whether a staker still uses a hotkey of its list.
const PER_LOOKUP: u64 = 4;

/// The cost of reading a pending `set_children` request. A swap reads all requests of a subnet.
const PER_REQUEST: u64 = 2;

/// The additional cost of changing such a request.
const PER_CHANGED_REQUEST: u64 = 3;

/// The cost of updating one parent's list of children.
const PER_PARENT: u64 = 10;

/// A request to replace the hotkey `old` by `new`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Swap<'a> {
    pub(crate) old: &'a AccountId,
    pub(crate) new: &'a AccountId,
    /// The subnet to swap on. `None` means all subnets, including root.
    pub(crate) netuid: Option<u16>,
    /// Whether stake and dividends stay with the old hotkey.
    pub(crate) keep_stake: bool,
}

impl Swap<'_> {
    /// The subnets on which the swap takes place.
    fn netuids(&self, state: &dyn StateRead) -> Vec<u16> {
        self.netuid.map_or_else(|| subnets::netuids(state), |netuid| vec![netuid])
    }
}

/// What stays with the old hotkey so that a swap with `keep_stake` fits into a block. Locks stay on all subnets whose
/// netuid is at least `locks`. Links to parents and children stay on all subnets whose netuid is at least `links`.
/// `None` means that nothing stays.
#[derive(Clone, Copy, Default)]
struct Staying {
    locks: Option<u16>,
    links: Option<u16>,
}

/// Charges `meter` for the state entries that a swap moves. Charges nothing if the swap would fail.
pub(crate) fn count(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    swap: &Swap<'_>,
    meter: &mut CostMeter,
) {
    if check(state, now, origin, swap).is_err() {
        return;
    }

    count_without_stake(state, swap, meter);
    if !swap.keep_stake {
        // A root staker has a watermark for each subnet that has paid the hotkey dividends, and one for its basket.
        let watermarks =
            claims::rates(state, swap.old).len() + usize::from(baskets::basket(state, swap.old).is_some());
        let cost_on_root = PER_WATERMARK.saturating_mul(watermarks as u64);
        for netuid in swap.netuids(state) {
            count_stakers(state, netuid, swap, if netuid == ROOT { cost_on_root } else { 0 }, meter);
        }
    }
}

/// Charges `meter` for the neurons that a swap reads, and for the locks and links that the swap moves. `meter` must be
/// empty. Returns which locks and links stay with the old hotkey.
fn count_without_stake(state: &dyn StateRead, swap: &Swap<'_>, meter: &mut CostMeter) -> Staying {
    let netuids = swap.netuids(state);

    // If the stake stays, so do all locks.
    let locks = if !swap.keep_stake {
        None
    } else if old_rules::keys::counts_staying_locks(state) {
        old_rules::hotkey_swaps::netuid_of_first_excess_lock(state, &netuids, swap.old)
    } else {
        Some(ROOT)
    };

    for &netuid in &netuids {
        if neurons::uid(state, netuid, swap.old).is_some() {
            meter.add(PER_NEURON, 0..neurons::count(state, netuid));
        }
        if locks.is_none_or(|first| netuid < first) {
            let cost = if netuid == ROOT { PER_ROOT_LOCK } else { PER_LOCK };
            meter.add(cost, locks::lockers(state, netuid, swap.old));
        }
    }

    // Count the links subnet by subnet. With `keep_stake`, stop at the first subnet that no longer fits into a
    // block.
    let cost_left = params::settings(state).limits.block_cost.saturating_sub(HOTKEY_SWAP_COST);
    for &netuid in &netuids {
        if meter.is_over() {
            break;
        }

        let mut links = CostMeter::new(u64::MAX);
        let parents = |hotkey| children::parents(state, netuid, hotkey);
        links.add(PER_PARENT, [swap.old, swap.new].into_iter().flat_map(parents));
        for (_, request) in children::requests(state, netuid) {
            let extra = if request.names(swap.old) { PER_CHANGED_REQUEST } else { 0 };
            links.add(PER_REQUEST + extra, [()]);
        }

        if swap.keep_stake && meter.sum.saturating_add(links.sum) > cost_left {
            return Staying { locks, links: Some(netuid) };
        }
        meter.include(&links);
    }
    Staying { locks, links: None }
}

/// Charges `meter` for the stakers on one subnet. `watermarks` is the cost of moving all watermarks of one staker.
fn count_stakers(
    state: &dyn StateRead,
    netuid: u16,
    swap: &Swap<'_>,
    watermarks: u64,
    meter: &mut CostMeter,
) {
    // On root, former stakers may still have watermarks. They are collected while the meter counts them, so that
    // the reading stops at the meter's limit.
    let mut former = BTreeSet::new();
    if netuid == ROOT {
        meter.add(1, claims::former_stakers(state, swap.old).map(|coldkey| former.extend(coldkey)));
    }

    let stakers = || stakes::holders(state, netuid, swap.old).chain(former.iter().copied());
    meter.add(PER_STAKE.saturating_add(watermarks), stakers());
    meter.add(watermarks, stakes::holders(state, netuid, swap.new));
    meter.add(PER_STAKE, stakes::auto_stakers(state, netuid, swap.old));

    // A swap on one subnet also reads each staker's list of hotkeys, to add the new hotkey.
    if swap.netuid.is_none() {
        return;
    }
    let list_of = |coldkey| stakes::staking_hotkeys(state, &coldkey);
    let more_hotkeys = |coldkey| list_of(coldkey).into_iter().skip(FEW_HOTKEYS);
    meter.add(1, stakers().flat_map(more_hotkeys));
    if old_rules::keys::limits_other_hotkeys(state) {
        return;
    }

    // The same holds for those who auto-stake. In a long list, the swap also looks up which hotkeys are in use.
    let auto_stakers = || stakes::auto_stakers(state, netuid, swap.old);
    meter.add(1, auto_stakers().flat_map(more_hotkeys));
    let lists = stakers().chain(auto_stakers()).map(list_of);
    meter.add(PER_LOOKUP, lists.filter(|list| list.len() >= stakes::MAX_HOTKEYS_TO_FOLLOW).flatten());
}

/// Swaps a hotkey of `origin`.
pub(crate) fn swap_hotkey(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    swap: &Swap<'_>,
) -> CallResult {
    check(state, now, origin, swap)?;

    let network = params::network(state);
    let coldkey = *origin;
    let old_hotkey = *swap.old;
    let new_hotkey = *swap.new;

    let cost = if swap.netuid.is_some() { network.key_swap_on_subnet_cost } else { network.key_swap_cost };
    let limited_subnets = check_intervals(state, now, origin, swap)?;
    let mut events = vec![pay(state, origin, Tao::new(cost), CallError::NotEnoughBalanceToPaySwapHotKey)?];
    let is_old = old_rules::keys::has_first_hotkey_swaps(state);
    if is_old {
        swaps::set_clock(state, origin, now);
    } else {
        protect_stakers(state, now, origin, swap)?;
    }

    let staying = if swap.keep_stake {
        count_without_stake(state, swap, &mut CostMeter::new(u64::MAX))
    } else {
        Staying::default()
    };

    // The swap on one subnet.
    if let Some(netuid) = swap.netuid {
        stakes::own(state, swap.new, origin);
        events.extend(swap_on(state, netuid, swap, staying, is_old, now)?);
        swaps::set_subnet_clock(state, netuid, origin, now);
        records::swap_hotkey(state, netuid, swap.old, swap.new);
        events.push(Event::HotkeySwappedOnSubnet { coldkey, old_hotkey, new_hotkey, netuid });
        return Ok(events);
    }

    // The swap on all subnets.
    for netuid in subnets::netuids(state) {
        // The lineage is recorded where the old hotkey takes part, or has collateral left.
        if limited_subnets.contains(&netuid)
            || collateral::collateral(state, netuid, swap.old, origin).is_some()
        {
            records::swap_hotkey(state, netuid, swap.old, swap.new);
        }
        events.extend(swap_on(state, netuid, swap, staying, is_old, now)?);
    }

    for netuid in limited_subnets {
        swaps::set_subnet_clock(state, netuid, origin, now);
    }

    // If the stake stays, the old hotkey keeps its owner, because nobody can unstake from a hotkey without one.
    if swap.keep_stake {
        stakes::own(state, swap.new, origin);
    } else {
        stakes::rename(state, origin, swap.old, swap.new);
    }
    events.push(Event::HotkeySwapped { coldkey, old_hotkey, new_hotkey });
    Ok(events)
}

/// Applies rule 5, before anything moves.
fn protect_stakers(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    swap: &Swap<'_>,
) -> Result<(), CallError> {
    let Swap { old, new, .. } = *swap;
    stakes::merge_take_clock(state, old, new);
    if swap.keep_stake {
        return Ok(());
    }

    let until = now.saturating_add(params::network(state).hotkey_swap_interval);
    for netuid in swap.netuids(state) {
        if stakes::holders(state, netuid, old).next().is_some() {
            let may_move = now >= swaps::stake_stays_until(state, netuid, old);
            ensure(may_move, CallError::HotKeySwapOnSubnetIntervalNotPassed)?;
            swaps::keep_stake_until(state, netuid, new, until);
        }
    }

    // In a swap on one subnet, the take passes only if somebody other than the owner follows the swap.
    let moves_others = |netuid| {
        stakes::holders(state, netuid, old)
            .filter(|coldkey| netuid == ROOT || !stakes::is_of_basket(coldkey))
            .chain(stakes::auto_stakers(state, netuid, old))
            .chain(locks::lockers(state, netuid, old))
            .any(|coldkey| coldkey != *origin)
    };
    if swap.netuid.is_none_or(moves_others) {
        stakes::merge_take(state, old, new);
    }
    if swap.netuid.is_none() {
        stakes::forget_take(state, old);
    }
    Ok(())
}

/// Checks that `hotkey_swap_interval` has passed on the subnet that the swap names, or else on those on which the old
/// hotkey has a UID or children, or is the owner hotkey. Returns these subnets.
fn check_intervals(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    swap: &Swap<'_>,
) -> Result<Vec<u16>, CallError> {
    if let Some(old) = old_rules::hotkey_swaps::check_intervals(state, now, origin, swap.netuid) {
        return old;
    }

    // A swap on all subnets has to wait only for those in which the old hotkey takes part.
    let leads = |subnet: Subnet| subnet.owner == Some(*origin) && subnet.owner_hotkey == Some(*swap.old);
    let takes_part = |netuid| {
        neurons::uid(state, netuid, swap.old).is_some()
            || !children::children(state, netuid, swap.old).is_empty()
            || (subnets::subnet(state, netuid).is_some_and(leads)
                && !old_rules::keys::has_first_hotkey_swaps(state))
    };
    let mut netuids = swap.netuids(state);
    netuids.retain(|netuid| swap.netuid.is_some() || takes_part(*netuid));

    let interval = params::network(state).hotkey_swap_interval;
    let has_passed = |netuid: &u16| has_waited(swaps::subnet_clock(state, *netuid, origin), now, interval);
    ensure(netuids.iter().all(has_passed), CallError::HotKeySwapOnSubnetIntervalNotPassed)?;
    Ok(netuids)
}

/// Withdraws `cost` from the coldkey and destroys the TAO. Fails with `error` if the balance is too low.
pub(crate) fn pay(
    state: &mut Overlay<'_>,
    coldkey: &AccountId,
    cost: Tao,
    error: CallError,
) -> Result<Event, CallError> {
    let can_pay = accounts::spendable(state, coldkey) >= cost;
    ensure(can_pay || old_rules::hotkey_swaps::may_spend_deposit(state), error)?;

    accounts::withdraw(state, coldkey, cost).map_err(|_| error)?;
    issuance::destroy(state, cost);
    Ok(Event::PricePaid { who: *coldkey, amount: cost })
}

/// Whether more than `interval` blocks have passed since the last swap. For most other rate limits, exactly `interval`
/// blocks are enough.
fn has_waited(last: Option<u64>, now: u64, interval: u64) -> bool {
    last.is_none_or(|last| now.saturating_sub(last) > interval)
}

/// Checks everything about a swap except the intervals on its subnets and the price.
fn check(state: &dyn StateRead, now: u64, origin: &AccountId, swap: &Swap<'_>) -> Result<(), CallError> {
    let Swap { old, new, netuid, keep_stake } = *swap;
    if let Some(result) = old_rules::hotkey_swaps::check(state, now, origin, old, new, netuid, keep_stake) {
        return result;
    }

    let is_per_subnet = has_rule(state, RuntimeRule::HotkeySwapsPerSubnet);
    let subnet =
        ensure(netuid.is_none_or(|netuid| subnets::exists(state, netuid)), CallError::SubnetNotExists);
    let keys = check_keys(state, origin, swap);
    // A missing subnet is reported before the keys.
    if is_per_subnet {
        subnet.and(keys)?;
    } else {
        // Older rules, such as those of runtime 425, report the keys first.
        keys.and(subnet)?;
    }

    let limit = params::network(state).tx_rate_limit;
    let has_waited = is_per_subnet || limit == 0 || has_waited(swaps::clock(state, origin), now, limit);
    ensure(has_waited, CallError::HotKeySetTxRateLimitExceeded)?;

    // The new hotkey must have no slot where it is swapped in.
    let is_swapped_on = |on| netuid.is_none_or(|netuid| netuid == on);
    let counts = |on| on != ROOT || !old_rules::hotkey_swaps::ignores_root_slot(state, new);
    let mut slots = neurons::registrations(state, new).into_iter().map(|(on, _)| on);
    let has_slot = slots.any(|on| is_swapped_on(on) && counts(on));
    ensure(!has_slot, CallError::HotKeyAlreadyRegisteredInSubNet)?;

    // The remaining checks are about root.
    if !is_swapped_on(ROOT) {
        return Ok(());
    }
    // The new hotkey must have no root stake and no basket of its own, because it gets those of the old one.
    let is_clean = old_rules::hotkey_swaps::is_clean_on_root(state, origin, new, keep_stake)
        .unwrap_or_else(|| stakes::root_stake(state, new).is_zero() && baskets::basket(state, new).is_none());
    ensure(is_clean, CallError::NewHotKeyNotCleanForRootSwap)?;

    // An authority's stake must stay where it can be slashed.
    let is_bound = !keep_stake && authorities::is_slashable(state, old, origin, now);
    ensure(!is_bound, CallError::StakeUnavailable)
}

/// Checks that `origin` can give up the old hotkey, and use the new one.
fn check_keys(state: &dyn StateRead, origin: &AccountId, swap: &Swap<'_>) -> Result<(), CallError> {
    let Swap { old, new, keep_stake, .. } = *swap;
    let is_own = stakes::owner(state, old) == Some(*origin) && stakes::is_new_or_owned(state, new, origin);
    ensure(is_own, CallError::NonAssociatedColdKey)?;
    ensure(old != new, CallError::NewHotKeyIsSameWithOld)?;

    let has_collateral = |netuid| collateral::collateral(state, netuid, old, origin).is_some();
    let is_blocked = keep_stake
        && added_params::runtime(state).collateral
        && swap.netuids(state).into_iter().any(has_collateral);
    ensure(!is_blocked, CallError::KeepStakeBlockedByCollateral)?;

    check_hotkey(state, origin, new)
}

/// Moves everything on one subnet. `is_old` asks for the swap of the runtimes before 608.
fn swap_on(
    state: &mut Overlay<'_>,
    netuid: u16,
    swap: &Swap<'_>,
    staying: Staying,
    is_old: bool,
    now: u64,
) -> CallResult {
    let Swap { old, new, keep_stake, .. } = *swap;

    let moves_links = staying.links.is_none_or(|first| netuid < first);
    if moves_links {
        children::rename(state, netuid, old, new, is_old)?;
    }

    let mut events = Vec::new();
    if is_old {
        let moves_locks = staying.locks.is_none_or(|first| netuid < first);
        let old_swap = old_rules::hotkey_swaps::Swap { old, new, keep_stake, moves_links, moves_locks };
        old_swap.move_roles(state, netuid, now);
    } else {
        events.extend(move_roles(state, netuid, swap, now));
    }

    // Finally the stake, with the dividends and the collateral that belong to it. `move_claims` reads the stakers of
    // both hotkeys, so it runs before the stakes move. Collateral moves only if its stake has, so it comes after them.
    if !keep_stake {
        if netuid == ROOT {
            move_claims(state, old, new, swap.netuid.is_none());
            authorities::swap_hotkey(state, old, new);
        }
        stakes::move_stakes(state, netuid, old, new, swap.netuid.is_none());
        collateral::swap_hotkey(state, netuid, old, new);
        records::move_dividends(state, netuid, old, new);
    }
    Ok(events)
}

/// Moves the slot and the role of the owner hotkey, and unless the stake stays, the locks and choices that go with it.
fn move_roles(state: &mut Overlay<'_>, netuid: u16, swap: &Swap<'_>, now: u64) -> Option<Event> {
    let Swap { old, new, .. } = *swap;

    if neurons::uid(state, netuid, old).is_some() {
        neurons::rename(state, netuid, old, new);
        identities::forget_commitment(state, netuid, old);
        identities::forget_bonds_reset(state, netuid, old);
        for index in epochs::indices(state, netuid) {
            commits::forget_hashes(state, index, old);
        }
    }

    let owned = subnets::subnet(state, netuid).filter(|subnet| subnet.owner_hotkey == Some(*old));
    let event = owned.map(|subnet| {
        locks::swap_roles(state, netuid, old, new, now);
        subnets::put_subnet(state, netuid, &Subnet { owner_hotkey: Some(*new), ..subnet });
        Event::SubnetOwnerHotkeySet { netuid, hotkey: *new }
    });
    if swap.keep_stake {
        return event;
    }

    locks::swap_hotkey(state, netuid, old, new, now);
    voting_power::rename(state, netuid, old, new);
    for coldkey in Vec::from_iter(stakes::auto_stakers(state, netuid, old)) {
        let follows = old_rules::keys::limits_other_hotkeys(state)
            || stakes::follow_swap(state, netuid, &coldkey, old, new, swap.netuid.is_none());
        if follows {
            stakes::set_auto_stake(state, &coldkey, netuid, new);
        }
    }
    if netuid == ROOT {
        children::move_opt_out(state, old, new);
    }
    event
}

/// Moves the unclaimed root dividends of the old hotkey's stakers. Coldkeys that already stake to the new hotkey get
/// none of these dividends. If the new hotkey `replaces` the old one, it does so in each staker's list of hotkeys.
fn move_claims(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId, replaces: bool) {
    let others = stakes::stakers(state, ROOT, new);
    let former = claims::former_stakers(state, old).flatten();

    for coldkey in stakes::holders(state, ROOT, old).chain(former).collect::<BTreeSet<_>>() {
        if !stakes::follow_swap(state, ROOT, &coldkey, old, new, replaces) {
            // This stake stays with the old hotkey, but its dividends move to the new hotkey. So the watermarks are
            // adjusted as if the stake had been removed.
            let stake = stakes::root_stake_of(state, old, &coldkey);
            claims::root_stake_removed(state, old, &coldkey, stake);
        }
        claims::move_watermarks(state, old, &coldkey, new, &coldkey);
    }

    // The new hotkey gets the rates. Its earlier stakers count as having just staked, so they are owed nothing.
    claims::move_rates(state, old, new);
    for (coldkey, stake) in others {
        claims::root_stake_added(state, new, &coldkey, Tao::new(stake.units()));
    }
}
