//! The sums of all locks for a hotkey (staking.md section 10).
//!
//! A lock has a *mass* (the locked alpha) and a *conviction* (a weight that builds up over time). Subnet takeovers and
//! votes need each hotkey's total conviction. Adding up all of its locks would take too long, so this module keeps
//! running sums. A sum is stored as a [`Lock`], and a [`LockGroup`] says which sum is meant.
//!
//! Rules:
//! 1. Decaying and perpetual locks are summed separately, because they change differently over time. The locks for the
//!    subnet's owner hotkey have separate sums too. These sums are stored under the *owner role* instead of under a
//!    particular hotkey.
//! 2. A sum changes with time in the same way as a single lock that has the same mass and conviction.
//! 3. *Rolling* a lock or a sum updates it to the current block. A sum is rolled before a lock is added to it or
//!    subtracted from it, so it stays exact.
//!
//! `locks.rs` reports each change of a lock with `follow`, `add` or `subtract`. A group's `terms.owner` selects the
//! table: `OWNER_LOCKS` if it is true, and otherwise `HOTKEY_LOCKS` with its index `LOCK_ORDER`. `write` keeps that
//! index up to date. When a subnet gets another owner hotkey, `swap_roles` must move the sums between the two tables.

use super::{
    HOTKEY_LOCKS, LOCK_ORDER, LockGroup, OWNER_LOCKS, difference, empty, group, is_empty, owner_hotkey, sum,
};
use crate::{
    crypto::AccountId,
    ledger::{params, subnets::ROOT},
    old_rules,
    state::{Overlay, StateRead},
};
use std::collections::BTreeMap;
use taonet_subnets::{amount::Tao, fixed::U64F64, locks::Lock};

/// [`convictions`] reads at most this many sums per subnet, starting with the largest. The limit is needed because
/// epochs read the sums and no fee pays for that work. A full subnet of 256 neurons, with two sums each, needs only
/// half of the limit.
const MAX_COUNTED_SUMS: usize = 1_024;

/// The two modes of a lock: decaying (`false`) and perpetual (`true`).
const MODES: [bool; 2] = [false, true];

impl LockGroup {
    /// The same hotkey's group of perpetual or of decaying locks.
    fn with_mode(mut self, perpetual: bool) -> LockGroup {
        self.terms.perpetual = perpetual;
        self
    }

    /// Selects the sum that is stored under the owner role (`true`), or under the hotkey itself (`false`).
    fn with_owner_role(mut self, owner: bool) -> LockGroup {
        self.terms.owner = owner;
        self
    }
}

/// The stored sum of the locks for `hotkey`, without rolling. `perpetual` selects perpetual or decaying locks. If
/// `hotkey` is `None`, returns the sum for the subnet's owner hotkey.
pub fn lock_sum(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: Option<&AccountId>,
    perpetual: bool,
) -> Option<Lock> {
    let mode = u8::from(perpetual);
    match hotkey {
        None => OWNER_LOCKS.get(state, &(netuid, mode)),
        Some(hotkey) => HOTKEY_LOCKS.get(state, &(netuid, *hotkey, mode)),
    }
}

/// The stored value of a sum, without rolling.
pub(super) fn read(state: &dyn StateRead, group: &LockGroup) -> Option<Lock> {
    let hotkey = if group.terms.owner { None } else { Some(&group.hotkey) };
    lock_sum(state, group.netuid, hotkey, group.terms.perpetual)
}

/// Stores a sum, or removes it if it is empty.
fn write(state: &mut Overlay<'_>, group: &LockGroup, total: Lock) {
    let mode = u8::from(group.terms.perpetual);

    if group.terms.owner {
        let key = (group.netuid, mode);
        if is_empty(&total) {
            OWNER_LOCKS.remove(state, &key);
        } else {
            OWNER_LOCKS.put(state, &key, &total);
        }
        return;
    }

    // The sums of ordinary hotkeys are also listed by size, so the entry for the old size must be replaced.
    if let Some(old) = read(state, group) {
        LOCK_ORDER.remove(state, &order_key(group, &old));
    }
    LOCK_ORDER.set(state, &order_key(group, &total), !is_empty(&total));

    let key = (group.netuid, group.hotkey, mode);
    if is_empty(&total) {
        HOTKEY_LOCKS.remove(state, &key);
    } else {
        HOTKEY_LOCKS.put(state, &key, &total);
    }
}

/// The key of a sum in `LOCK_ORDER`. Keys are sorted in ascending order, so the size is inverted to put the largest sum
/// first.
fn order_key(group: &LockGroup, total: &Lock) -> (u16, u64, (AccountId, u8)) {
    let size = total.mass.units().max(total.conviction.to_u64());
    (group.netuid, u64::MAX - size, (group.hotkey, u8::from(group.terms.perpetual)))
}

/// The value of a sum in block `now`; an empty lock if there is no such sum.
fn rolled(state: &dyn StateRead, group: &LockGroup, now: u64) -> Lock {
    read(state, group).map_or(empty(now), |lock| lock.rolled(now, &group.terms))
}

/// Updates a sum after one of its locks was rolled from `before` to `after`, which may be dust.
pub(super) fn follow(state: &mut Overlay<'_>, group: &LockGroup, before: &Lock, after: &Lock) {
    let now = after.last_update;
    let kept = after.settled(false);
    if !old_rules::locks::keeps_rough_sums(state) {
        return subtract(state, group, &difference(*after, &kept));
    }

    // Runtimes 425 and 495 reproduce a flaw of subtensor. When a rolled lock has decayed, its decrease is subtracted
    // from the sum, but the sum itself is not rolled. So the sum misses the conviction that its locks have gained since
    // its last update, and the decay of its other locks. The parameter `exact_lock_sums` fixes this. Sums on root are
    // always exact, because they count as votes.
    //
    // `difference` saturates, so `lost` is zero for a value that has grown.
    let lost = difference(*before, &kept);

    let is_exact = is_empty(&lost) || group.netuid == ROOT || params::network(state).exact_lock_sums;
    let total = if is_exact {
        rolled(state, group, now)
    } else {
        // Subtensor's flaw: only this lock's decay is applied, but the whole sum is marked as up to date.
        let stored = read(state, group).unwrap_or(empty(now));
        Lock { last_update: now, ..difference(stored, &lost) }
    };
    write(state, group, total);
}

/// Rolls a sum to the block `lock.last_update`, then adds the lock.
pub(super) fn add(state: &mut Overlay<'_>, group: &LockGroup, lock: &Lock) {
    let total = sum(rolled(state, group, lock.last_update), lock);
    // `settled` gives the owner's sum its full conviction, and turns a sum that is only dust into 0. That waits until
    // the sum is next rolled; only old runtimes do it at once.
    let is_settled = old_rules::locks::keeps_rough_sums(state);
    write(state, group, if is_settled { total.settled(group.terms.owner) } else { total });
}

/// Rolls a sum to the block `lock.last_update`, then subtracts the lock.
pub(super) fn subtract(state: &mut Overlay<'_>, group: &LockGroup, lock: &Lock) {
    let total = difference(rolled(state, group, lock.last_update), lock);
    write(state, group, total);
}

/// The conviction of a subnet's hotkeys in block `now`. Covers the owner hotkey and the hotkeys with the largest sums.
pub fn convictions(state: &dyn StateRead, netuid: u16, now: u64) -> BTreeMap<AccountId, U64F64> {
    let mut totals = BTreeMap::<AccountId, U64F64>::new();
    let mut count = |group: LockGroup| {
        let total = totals.entry(group.hotkey).or_insert(U64F64::ZERO);
        *total = total.add(rolled(state, &group, now).conviction);
    };

    // The largest sums that are stored under a hotkey. `LOCK_ORDER` lists only these, never the owner role's.
    for (key, ()) in LOCK_ORDER.iter_from(state, &netuid).take(MAX_COUNTED_SUMS) {
        let (_netuid, _size, (hotkey, mode)) = key;
        let perpetual = mode != 0;
        count(group(state, netuid, &hotkey, perpetual).with_owner_role(false));
    }

    // The two sums of the owner role count for the current owner hotkey.
    if let Some(hotkey) = owner_hotkey(state, netuid) {
        for perpetual in MODES {
            count(group(state, netuid, &hotkey, perpetual));
        }
    }
    totals
}

/// Up to `most` hotkeys with the largest sums on root, each with its conviction in block `now`.
pub(crate) fn largest_on_root(state: &dyn StateRead, most: usize, now: u64) -> BTreeMap<AccountId, Tao> {
    let mut largest = BTreeMap::new();
    for (key, ()) in LOCK_ORDER.iter_from(state, &ROOT) {
        if largest.len() == most {
            break;
        }

        // A hotkey is listed once for each of its two sums. The first entry counts both.
        let (_netuid, _size, (hotkey, _mode)) = key;
        largest.entry(hotkey).or_insert_with(|| conviction_on_root(state, &hotkey, now));
    }
    largest
}

/// The conviction of all locks for a hotkey on root, where one alpha is one TAO.
fn conviction_on_root(state: &dyn StateRead, hotkey: &AccountId, now: u64) -> Tao {
    let decaying_locks = group(state, ROOT, hotkey, false);
    let decaying = rolled(state, &decaying_locks, now).conviction;
    let perpetual = rolled(state, &decaying_locks.with_mode(true), now).conviction;
    Tao::new(decaying.add(perpetual).to_u64())
}

/// Moves the sums when `new` replaces `old` as the subnet's owner hotkey. The sums of the owner role move to
/// `old`, and the sums of `new` move to the owner role. The individual locks are not updated until they are next
/// rolled.
pub(super) fn swap_roles(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId, now: u64) {
    // Root has no owner role.
    if netuid == ROOT {
        return;
    }

    for perpetual in MODES {
        let old_hotkey = group(state, netuid, old, perpetual).with_owner_role(false);
        let new_hotkey = group(state, netuid, new, perpetual).with_owner_role(false);
        let owner_role = old_hotkey.with_owner_role(true);

        // The locks for the former owner hotkey now count like those for any other hotkey.
        if let Some(moved) = take(state, &owner_role, now) {
            let existing = rolled(state, &old_hotkey, now);
            write(state, &old_hotkey, sum(existing, &moved));
        }

        // The locks for the new owner hotkey get their full conviction at once.
        if let Some(moved) = take(state, &new_hotkey, now) {
            write(state, &owner_role, moved.settled(true));
        }
    }
}

/// Moves the sums of a swapped hotkey to the new one.
pub(super) fn rename(state: &mut Overlay<'_>, old: &LockGroup, new: &LockGroup, now: u64) {
    for perpetual in MODES {
        if let Some(moved) = take(state, &old.with_mode(perpetual), now) {
            add(state, &new.with_mode(perpetual), &moved);
        }
    }
}

/// Removes a sum, and returns its value in block `now`.
fn take(state: &mut Overlay<'_>, group: &LockGroup, now: u64) -> Option<Lock> {
    let lock = read(state, group)?.rolled(now, &group.terms);
    write(state, group, empty(now));
    Some(lock)
}

/// Removes the first `most` sums of a subnet. Returns whether more may be left.
pub(super) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    let has_more_sums = HOTKEY_LOCKS.clear_some(state, &netuid, most);
    let has_more_in_order = LOCK_ORDER.clear_some(state, &netuid, most);
    has_more_sums || has_more_in_order
}

/// Forgets the sums of a subnet.
pub(super) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    HOTKEY_LOCKS.clear(state, &netuid);
    LOCK_ORDER.clear(state, &netuid);
    OWNER_LOCKS.clear(state, &netuid);
}
