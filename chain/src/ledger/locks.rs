//! Locks on stake (staking.md section 10).
//!
//! Rules:
//! 1. A coldkey has at most one lock on a subnet, for one hotkey. The coldkey cannot unstake the locked alpha. The
//!    locked amount is called the lock's *mass*. Over time the hotkey gains *conviction* from the lock. The hotkey with
//!    the most conviction can take over the subnet.
//! 2. A lock decays over time, unless the coldkey has chosen *perpetual* locks on that subnet. This choice is stored
//!    separately, and is kept when the lock is removed.
//! 3. Before a lock changes, it is *rolled*: its mass and conviction are updated to the current block. A lock that has
//!    decayed to almost nothing (dust) is removed.
//! 4. When stake moves to another coldkey within a subnet, unlocked stake moves first. Any locked stake that moves
//!    stays locked, and a proportional part of the conviction moves with it. A transfer of locked stake fails if the
//!    receiver has a lock for another hotkey, or does not accept locked alpha. The moved lock is for the hotkey on
//!    which the stake arrives, as if it had been redirected.
//! 5. When a hotkey or a coldkey is swapped, its locks move to the new key.
//! 6. The module `sums` keeps the sum of all locks for each hotkey.
//! 7. A lock for a subnet's owner hotkey gets its full conviction immediately. This does not apply on root, where
//!    conviction is voting power in governance.
//!
//! A stored lock is as of its `last_update`: `lock` returns that, and `lock_at` the value in a given block. The
//! arithmetic is in `taonet_subnets::locks`. There, `rolled` advances a lock in time, and `settled(owner)` turns dust
//! into 0, and gives the lock its full conviction if `owner` is true.
//!
//! `put` stores a lock and its index entry, but does not touch the sums. Each function that changes a lock must pass
//! the same change to `sums`, under the lock's `LockGroup`.

mod sums;

pub(crate) use sums::largest_on_root;
pub use sums::{convictions, lock_sum};

use super::{
    collateral, params, proposals, stakes,
    subnets::{self, ROOT},
};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::{
    amount::Alpha,
    fixed::U64F64,
    locks::{DUST, Lock, LockTerms},
};

// The *mode* in a key is 0 for decaying locks and 1 for perpetual locks.
tables! {
    LOCKS: Table<(u16, AccountId), HotkeyLock> = 90, "The lock of each coldkey.", counted;
    LOCKERS: Table<(u16, AccountId, AccountId), ()> = 91, "An index of the locks, by hotkey and coldkey.", counted;
    PERPETUAL_LOCKS: Table<(u16, AccountId), ()> = 92, "The coldkeys whose locks do not decay.", counted;
    ACCEPT_LOCKED_ALPHA: Table<AccountId, ()> = 93, "The coldkeys that accept locked stake from others.";
    HOTKEY_LOCKS: Table<(u16, AccountId, u8), Lock> = 94, "The sum of the locks for a hotkey, by mode.", counted;
    OWNER_LOCKS: Table<(u16, u8), Lock> = 95, "The sum of the locks for the subnet owner's hotkey, by mode.", counted;
    LOCK_ORDER: Table<(u16, u64, (AccountId, u8)), ()> = 96, "An index of HOTKEY_LOCKS, largest first.", counted;
    FORMER_OWNERS: Table<(u16, AccountId), u64> = 97, "The last block in which a hotkey was the owner hotkey.", counted;
}

/// The most locks that are rolled when their hotkey ceases to be the owner hotkey.
const MAX_ROLLED_LOCKERS: usize = 8;

/// The lock of a coldkey on a subnet, with its hotkey.
#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
pub(super) struct HotkeyLock {
    hotkey: AccountId,
    lock: Lock,
}

/// Identifies a group of locks that are added up in one sum. The locks in a group have the same subnet, hotkey and
/// terms of decay.
#[derive(Clone, Copy, Debug)]
struct LockGroup {
    netuid: u16,
    hotkey: AccountId,
    terms: LockTerms,
}

/// The group of the perpetual or the decaying locks for a hotkey.
fn group(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, perpetual: bool) -> LockGroup {
    LockGroup { netuid, hotkey: *hotkey, terms: terms(state, netuid, hotkey, perpetual) }
}

/// The terms that determine how a lock for this hotkey changes over time.
pub(crate) fn terms(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, perpetual: bool) -> LockTerms {
    let network = params::network(state);
    let unlock = network.unlock_rate;
    let maturity = network.maturity_rate;
    LockTerms { unlock, maturity, perpetual, owner: owner_hotkey(state, netuid) == Some(*hotkey) }
}

/// The subnet's owner hotkey, or `None` on root. Locks for this hotkey get their full conviction immediately.
fn owner_hotkey(state: &dyn StateRead, netuid: u16) -> Option<AccountId> {
    let subnet = subnets::subnet(state, netuid)?;
    if netuid == ROOT { None } else { subnet.owner_hotkey }
}

/// The [`LockGroup`] of the lock that `coldkey` holds for `hotkey`.
fn group_of(state: &dyn StateRead, netuid: u16, coldkey: &AccountId, hotkey: &AccountId) -> LockGroup {
    group(state, netuid, hotkey, is_perpetual(state, netuid, coldkey))
}

fn empty(now: u64) -> Lock {
    Lock { last_update: now, ..Lock::default() }
}

fn is_empty(lock: &Lock) -> bool {
    lock.mass.is_zero() && lock.conviction == U64F64::ZERO
}

/// `lock` plus the mass and the conviction of `other`.
fn sum(lock: Lock, other: &Lock) -> Lock {
    let mass = lock.mass.saturating_add(other.mass);
    let conviction = lock.conviction.add(other.conviction);
    Lock { mass, conviction, ..lock }
}

/// `lock` minus the mass and the conviction of `other`. Neither falls below 0.
fn difference(lock: Lock, other: &Lock) -> Lock {
    let mass = lock.mass.saturating_sub(other.mass);
    let conviction = lock.conviction.sub(other.conviction);
    Lock { mass, conviction, ..lock }
}

/// Returns a coldkey's lock on a subnet, and the lock's hotkey. The lock has the values of its last change.
pub fn lock(state: &dyn StateRead, netuid: u16, coldkey: &AccountId) -> Option<(AccountId, Lock)> {
    LOCKS.get(state, &(netuid, *coldkey)).map(|held| (held.hotkey, held.lock))
}

/// The lock of a coldkey on a subnet in block `now`, with its hotkey. The lock's mass and conviction are 0 if only dust
/// is left.
pub fn lock_at(
    state: &dyn StateRead,
    netuid: u16,
    coldkey: &AccountId,
    now: u64,
) -> Option<(AccountId, Lock)> {
    let (hotkey, lock) = lock(state, netuid, coldkey)?;
    Some((hotkey, advanced(state, &group_of(state, netuid, coldkey, &hotkey), lock, now).settled(false)))
}

/// A lock of `group` in block `now`, even if only dust is left. It had its full conviction for as long as its hotkey
/// was the owner hotkey.
fn advanced(state: &dyn StateRead, group: &LockGroup, mut lock: Lock, now: u64) -> Lock {
    if !group.terms.owner
        && !old_rules::locks::keeps_rough_sums(state)
        && let Some(until) = FORMER_OWNERS.get(state, &(group.netuid, group.hotkey))
        && lock.last_update < until
    {
        lock = lock.advanced(until, &LockTerms { owner: true, ..group.terms });
    }
    lock.advanced(now, &group.terms)
}

/// All locks on a subnet as `(coldkey, hotkey, lock)`, sorted by coldkey. Each lock has the values of its last change.
pub fn locks(state: &dyn StateRead, netuid: u16) -> Vec<(AccountId, AccountId, Lock)> {
    LOCKS.iter_from(state, &netuid).map(|((_, coldkey), held)| (coldkey, held.hotkey, held.lock)).collect()
}

/// The coldkeys that hold a lock for this hotkey on a subnet, in ascending order.
pub(crate) fn lockers(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
) -> impl Iterator<Item = AccountId> {
    LOCKERS.iter_from(state, &(netuid, *hotkey)).map(|((.., coldkey), ())| coldkey)
}

/// Whether a coldkey has chosen perpetual locks on a subnet.
pub fn is_perpetual(state: &dyn StateRead, netuid: u16, coldkey: &AccountId) -> bool {
    PERPETUAL_LOCKS.contains(state, &(netuid, *coldkey))
}

/// Whether a coldkey accepts locked stake from others.
pub fn accepts_locked_alpha(state: &dyn StateRead, coldkey: &AccountId) -> bool {
    ACCEPT_LOCKED_ALPHA.contains(state, coldkey)
}

/// Whether a coldkey has locked stake on any subnet.
pub(crate) fn has_mass(state: &dyn StateRead, coldkey: &AccountId, now: u64) -> bool {
    subnets::netuids(state).into_iter().any(|netuid| !locked(state, netuid, coldkey, now).is_zero())
}

/// The locked alpha of a coldkey on a subnet.
fn locked(state: &dyn StateRead, netuid: u16, coldkey: &AccountId, now: u64) -> Alpha {
    lock_at(state, netuid, coldkey, now).map_or(Alpha::ZERO, |(_, lock)| lock.mass)
}

/// All alpha of a coldkey on a subnet, over all hotkeys.
pub(crate) fn total_alpha(state: &dyn StateRead, netuid: u16, coldkey: &AccountId) -> Alpha {
    let stake = |hotkey| stakes::stake(state, netuid, &hotkey, coldkey);
    stakes::staking_hotkeys(state, coldkey).into_iter().map(stake).fold(Alpha::ZERO, Alpha::saturating_add)
}

/// The alpha of a coldkey on a subnet that is neither locked nor collateral.
pub fn available(state: &dyn StateRead, netuid: u16, coldkey: &AccountId, now: u64) -> Alpha {
    let bound = locked(state, netuid, coldkey, now).saturating_add(collateral::total(state, netuid, coldkey));
    total_alpha(state, netuid, coldkey).saturating_sub(bound)
}

/// Returns how much of `stake` is unlocked. `stake` is the alpha that the coldkey has staked with one hotkey on this
/// subnet.
pub(crate) fn available_of(
    state: &dyn StateRead,
    netuid: u16,
    coldkey: &AccountId,
    stake: Alpha,
    now: u64,
) -> Alpha {
    // If the coldkey has no lock, there is no need to sum all its stakes.
    if locked(state, netuid, coldkey, now).is_zero() {
        stake
    } else {
        stake.min(available(state, netuid, coldkey, now))
    }
}

/// Checks that the coldkey has `amount` of unlocked alpha on a subnet. The caller must have checked that one of the
/// coldkey's stakes on this subnet is at least `amount`.
pub(crate) fn check_available(
    state: &dyn StateRead,
    netuid: u16,
    coldkey: &AccountId,
    amount: Alpha,
    now: u64,
) -> Result<(), CallError> {
    let is_available = available_of(state, netuid, coldkey, amount, now) == amount;
    ensure(is_available, CallError::StakeUnavailable)
}

/// Rolls a coldkey's lock to block `now`, and updates the hotkey's sum of locks.
pub(crate) fn roll(state: &mut Overlay<'_>, netuid: u16, coldkey: &AccountId, now: u64) {
    let Some((hotkey, before)) = lock(state, netuid, coldkey) else { return };
    let group = group_of(state, netuid, coldkey, &hotkey);
    let after = advanced(state, &group, before, now);
    sums::follow(state, &group, &before, &after);
    put(state, netuid, coldkey, &hotkey, after);
}

/// Call this before `new` replaces `old` as a subnet's owner hotkey.
pub(crate) fn swap_roles(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId, now: u64) {
    if netuid != ROOT && !old_rules::locks::keeps_rough_sums(state) {
        // As in subtensor, a few locks are rolled now. More would cost too much, and catch up when they are next used.
        let lockers = Vec::from_iter(lockers(state, netuid, old).take(MAX_ROLLED_LOCKERS.saturating_add(1)));
        if lockers.len() <= MAX_ROLLED_LOCKERS {
            for coldkey in &lockers {
                roll(state, netuid, coldkey, now);
            }
        }
        if old != new {
            FORMER_OWNERS.put(state, &(netuid, *old), &now);
        }
    }
    sums::swap_roles(state, netuid, old, new, now);
}

/// Whether a lock with this mass is too small to be made.
fn is_too_small(state: &dyn StateRead, mass: Alpha) -> bool {
    mass.units() < DUST && !old_rules::locks::ignores_collateral_and_dust(state)
}

/// The alpha of a coldkey on a subnet that its lock can cover.
fn lockable(state: &dyn StateRead, netuid: u16, coldkey: &AccountId) -> Alpha {
    let total = total_alpha(state, netuid, coldkey);
    if old_rules::locks::ignores_collateral_and_dust(state) {
        return total;
    }
    total.saturating_sub(collateral::total(state, netuid, coldkey))
}

/// Adds `amount` to a coldkey's lock for a hotkey. Creates the lock if there is none.
pub(crate) fn add(
    state: &mut Overlay<'_>,
    netuid: u16,
    coldkey: &AccountId,
    hotkey: &AccountId,
    amount: Alpha,
    now: u64,
) -> Result<(), CallError> {
    let held = lock_at(state, netuid, coldkey, now);
    ensure(held.is_none_or(|(other, _)| other == *hotkey), CallError::LockHotkeyMismatch)?;

    let before = held.map_or(empty(now), |(_, lock)| lock);
    let after = Lock { mass: before.mass.saturating_add(amount), ..before };
    ensure(!is_too_small(state, after.mass), CallError::AmountTooLow)?;
    ensure(lockable(state, netuid, coldkey) >= after.mass, CallError::InsufficientStakeForLock)?;

    roll(state, netuid, coldkey, now);
    let group = group_of(state, netuid, coldkey, hotkey);
    // `settled` gives a lock for the owner hotkey its full conviction.
    put(state, netuid, coldkey, hotkey, after.settled(group.terms.owner));
    let conviction = if group.terms.owner { U64F64::from_int(amount.units()) } else { U64F64::ZERO };
    sums::add(state, &group, &Lock { mass: amount, conviction, last_update: now });
    Ok(())
}

/// Lowers a coldkey's lock by `amount`, after that amount was removed from the coldkey's stake. The conviction falls in
/// proportion.
pub(crate) fn reduce(state: &mut Overlay<'_>, netuid: u16, coldkey: &AccountId, amount: Alpha, now: u64) {
    roll(state, netuid, coldkey, now);
    let Some((hotkey, before)) = lock(state, netuid, coldkey) else { return };

    let mass = before.mass.saturating_sub(amount);
    let conviction = if mass.is_zero() {
        U64F64::ZERO
    } else {
        let removed = U64F64::from_ratio(amount.units(), before.mass.units());
        before.conviction.mul(U64F64::ONE.sub(removed))
    };
    let after = Lock { mass, conviction, last_update: now };

    put(state, netuid, coldkey, &hotkey, after);
    let lost = Lock { last_update: now, ..difference(before, &after) };
    sums::subtract(state, &group_of(state, netuid, coldkey, &hotkey), &lost);
}

/// Moves a coldkey's lock to another hotkey. The conviction is lost if the two hotkeys have different owners. Returns
/// the former hotkey, or `None` if the coldkey has no lock.
pub(crate) fn redirect(
    state: &mut Overlay<'_>,
    netuid: u16,
    coldkey: &AccountId,
    to: &AccountId,
    now: u64,
) -> Option<AccountId> {
    let (from, before) = lock_at(state, netuid, coldkey, now)?;
    let old = group_of(state, netuid, coldkey, &from);
    let new = group_of(state, netuid, coldkey, to);

    let after = for_hotkey(state, before, &from, to).settled(new.terms.owner);
    put(state, netuid, coldkey, to, after);

    sums::subtract(state, &old, &before);
    sums::add(state, &new, &after);
    Some(from)
}

/// Checks that a coldkey's lock does not vanish by losing its conviction in a move to another hotkey.
pub(crate) fn check_redirect(
    state: &dyn StateRead,
    netuid: u16,
    coldkey: &AccountId,
    to: &AccountId,
    now: u64,
) -> Result<(), CallError> {
    if !old_rules::locks::ignores_collateral_and_dust(state)
        && let Some((from, before)) = lock_at(state, netuid, coldkey, now)
    {
        let after = for_hotkey(state, before, &from, to).settled(terms(state, netuid, to, false).owner);
        ensure(before.mass.is_zero() || !is_empty(&after), CallError::AmountTooLow)?;
    }
    Ok(())
}

/// Returns the lock as it is after a move to another hotkey. Its conviction is lost if the two hotkeys have different
/// owners.
fn for_hotkey(state: &dyn StateRead, lock: Lock, from: &AccountId, to: &AccountId) -> Lock {
    let has_same_owner = stakes::owner(state, from) == stakes::owner(state, to);
    Lock { conviction: if has_same_owner { lock.conviction } else { U64F64::ZERO }, ..lock }
}

/// Sets whether a coldkey's locks on a subnet are perpetual.
pub(crate) fn set_perpetual(
    state: &mut Overlay<'_>,
    netuid: u16,
    coldkey: &AccountId,
    perpetual: bool,
    now: u64,
) {
    let changes = is_perpetual(state, netuid, coldkey) != perpetual;
    roll(state, netuid, coldkey, now);

    // An existing lock moves to the sum of its new mode.
    if let Some((hotkey, lock)) = lock(state, netuid, coldkey)
        && changes
    {
        sums::subtract(state, &group(state, netuid, &hotkey, !perpetual), &lock);
        sums::add(state, &group(state, netuid, &hotkey, perpetual), &lock);
    }
    PERPETUAL_LOCKS.set(state, &(netuid, *coldkey), perpetual);
}

pub(crate) fn set_accepts_locked_alpha(state: &mut Overlay<'_>, coldkey: &AccountId, accepts: bool) {
    ACCEPT_LOCKED_ALPHA.set(state, coldkey, accepts);
}

/// Prepares a transfer of `amount` alpha between two coldkeys: if part of the amount is locked, moves that part of the
/// lock to the receiver, for the hotkey `target` or else for the same hotkey. Call this before the stake moves.
pub(crate) fn transfer(
    state: &mut Overlay<'_>,
    netuid: u16,
    from: &AccountId,
    to: &AccountId,
    target: Option<AccountId>,
    amount: Alpha,
    now: u64,
) -> Result<(), CallError> {
    if from == to || amount.is_zero() {
        return Ok(());
    }

    let Some((hotkey, sender)) = lock_at(state, netuid, from, now) else { return Ok(()) };
    let target = target.unwrap_or(hotkey);
    let receiver = lock_at(state, netuid, to, now);

    // Unlocked stake moves first. Only the rest takes a part of the lock with it, which the receiver must allow.
    let unlocked = lockable(state, netuid, from).saturating_sub(sender.mass);
    let beyond_unlocked = amount.saturating_sub(unlocked);
    let has_other_lock = receiver.is_some_and(|(other, _)| other != target);
    ensure(beyond_unlocked.is_zero() || !has_other_lock, CallError::LockHotkeyMismatch)?;
    let mass = beyond_unlocked.min(sender.mass);
    ensure(mass.is_zero() || accepts_locked_alpha(state, to), CallError::AccountRejectsLockedAlpha)?;

    // Conviction moves in proportion to the mass. It can be lost on the way if the hotkey changes.
    let fraction = U64F64::from_ratio(mass.units(), sender.mass.units());
    let moved = Lock { mass, conviction: sender.conviction.mul(fraction), ..sender };
    let arrived = if target == hotkey { moved } else { for_hotkey(state, moved, &hotkey, &target) };

    // Both locks are written even if no mass moves, which rolls them to this block.
    let (receiver_hotkey, receiver) = receiver.unwrap_or((target, empty(now)));
    let left = sender.mass.saturating_sub(mass);
    let leaves_dust = !left.is_zero() && is_too_small(state, left);
    let brings_dust = is_too_small(state, receiver.mass.saturating_add(mass));
    ensure(mass.is_zero() || !(leaves_dust || brings_dust), CallError::AmountTooLow)?;

    let source = group_of(state, netuid, from, &hotkey);
    let destination = group_of(state, netuid, to, &receiver_hotkey);
    put(state, netuid, from, &hotkey, difference(sender, &moved).settled(source.terms.owner));
    put(state, netuid, to, &receiver_hotkey, sum(receiver, &arrived).settled(destination.terms.owner));
    if !mass.is_zero() {
        sums::subtract(state, &source, &moved);
        sums::add(state, &destination, &arrived);
    }
    Ok(())
}

/// Only for runtimes 425 and 495: if the old coldkey of a swap has locked alpha, checks that the new coldkey accepts
/// locked alpha or has no hotkeys.
pub(crate) fn check_swap(
    state: &dyn StateRead,
    old: &AccountId,
    new: &AccountId,
    now: u64,
) -> Result<(), CallError> {
    if !old_rules::keys::announces_coldkey_swaps(state) {
        return Ok(());
    }

    let is_unused =
        !old_rules::coldkey_swaps::locks_need_consent(state) && !stakes::has_more_hotkeys(state, new, 0);
    let is_accepted = is_unused || accepts_locked_alpha(state, new) || !has_mass(state, old, now);
    ensure(is_accepted, CallError::AccountRejectsLockedAlpha)
}

/// Moves all locks of a swapped coldkey to the new coldkey. Each lock keeps its mode (decaying or perpetual). If both
/// coldkeys have a lock on a subnet, the two locks are merged. The merged lock takes its hotkey and its mode from the
/// larger lock. So an attacker who gives the new coldkey a tiny lock cannot dictate the hotkey and the mode.
pub(crate) fn swap_coldkey(
    state: &mut Overlay<'_>,
    old: &AccountId,
    new: &AccountId,
    now: u64,
) -> Result<(), CallError> {
    check_swap(state, old, new, now)?;

    for netuid in subnets::netuids(state) {
        // Take the lock and the choice of mode away from the old coldkey.
        let held = lock_at(state, netuid, old, now);
        let perpetual = is_perpetual(state, netuid, old);
        if let Some((hotkey, lock)) = &held {
            put(state, netuid, old, hotkey, empty(now));
            sums::subtract(state, &group_of(state, netuid, old, hotkey), lock);
        }
        PERPETUAL_LOCKS.remove(state, &(netuid, *old));

        // Give them to the new coldkey. Unless its own lock is larger, that lock first takes on the hotkey and the
        // mode of the old one.
        let own_mass = locked(state, netuid, new, now);
        match held {
            Some((hotkey, lock)) => {
                if own_mass <= lock.mass {
                    set_perpetual(state, netuid, new, perpetual, now);
                    redirect(state, netuid, new, &hotkey, now);
                }
                merge_into(state, netuid, new, &hotkey, lock, now);
            }
            None if perpetual && own_mass.is_zero() => set_perpetual(state, netuid, new, true, now),
            None => {}
        }
    }
    Ok(())
}

/// Merges a lock into the existing lock of `coldkey`. If there is no existing lock, stores the given lock.
fn merge_into(
    state: &mut Overlay<'_>,
    netuid: u16,
    coldkey: &AccountId,
    hotkey: &AccountId,
    lock: Lock,
    now: u64,
) {
    let (target, existing) = lock_at(state, netuid, coldkey, now).unwrap_or((*hotkey, empty(now)));
    let added = for_hotkey(state, lock, hotkey, &target);

    let group = group_of(state, netuid, coldkey, &target);
    put(state, netuid, coldkey, &target, sum(existing, &added).settled(group.terms.owner));
    sums::add(state, &group, &added);
}

/// Handles a hotkey swap on a subnet: all locks for `old` become locks for `new`. If `old` is the subnet's owner
/// hotkey, this function treats `new` as the owner hotkey too. Call this function before the subnet's owner hotkey
/// changes.
pub(crate) fn swap_hotkey(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId, now: u64) {
    let lockers: Vec<AccountId> = lockers(state, netuid, old).collect();
    let before = group(state, netuid, old, false);
    let mut after = group(state, netuid, new, false);
    after.terms.owner |= before.terms.owner;

    for coldkey in lockers {
        if let Some((_, lock)) = lock_at(state, netuid, &coldkey, now) {
            put(state, netuid, &coldkey, new, lock.settled(after.terms.owner));
        }
    }
    sums::rename(state, &before, &after, now);
}

/// Removes all locks of a dissolved subnet, and the coldkeys' choices of perpetual locks on that subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    LOCKS.clear(state, &netuid);
    LOCKERS.clear(state, &netuid);
    PERPETUAL_LOCKS.clear(state, &netuid);
    if !old_rules::locks::keeps_rough_sums(state) {
        FORMER_OWNERS.clear(state, &netuid);
    }
    sums::forget_subnet(state, netuid);
}

/// Removes up to `most` entries from each lock table, for a subnet that is being dissolved. Returns whether more may be
/// left.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    let first: Vec<_> = LOCKS.iter_from(state, &netuid).take(most).collect();
    let mut has_more = first.len() == most;
    for ((_, coldkey), held) in first {
        LOCKS.remove(state, &(netuid, coldkey));
        LOCKERS.remove(state, &(netuid, held.hotkey, coldkey));
    }

    has_more |= PERPETUAL_LOCKS.clear_some(state, &netuid, most);
    has_more |= sums::forget_some(state, netuid, most);
    has_more
}

/// Stores the lock of a coldkey, or removes the lock if only dust is left.
fn put(state: &mut Overlay<'_>, netuid: u16, coldkey: &AccountId, hotkey: &AccountId, lock: Lock) {
    // Locks on root are votes, so the open proposals must know about the change.
    if netuid == ROOT {
        proposals::remember_lock(state, coldkey);
    }

    if let Some(held) = LOCKS.get(state, &(netuid, *coldkey)) {
        LOCKERS.remove(state, &(netuid, held.hotkey, *coldkey));
    }

    if is_empty(&lock.settled(false)) {
        LOCKS.remove(state, &(netuid, *coldkey));
    } else {
        LOCKS.put(state, &(netuid, *coldkey), &HotkeyLock { hotkey: *hotkey, lock });
        LOCKERS.put(state, &(netuid, *hotkey, *coldkey), &());
    }
}

#[cfg(test)]
mod tests;
