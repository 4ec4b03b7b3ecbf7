//! The sums of all locks for a hotkey (staking.md section 10).
//!
//! Rules:
//! 1. Decaying and perpetual locks are summed separately, because they change differently over time. The locks for the
//!    subnet's owner hotkey have separate sums too. These sums are stored under the *owner role* instead of under a
//!    particular hotkey.
//! 2. A sum changes with time in the same way as a single lock that has the same mass (locked alpha) and conviction.
//! 3. *Rolling* a lock or a sum updates it to the current block. By default, this module reproduces a flaw of
//!    subtensor. When a rolled lock has decayed, its decrease is subtracted from the sum, but the sum itself is not
//!    rolled. The sum's `last_update` is still set to the current block. So two changes since the previous update never
//!    reach the sum: the conviction that its locks gained, and the decay of its other locks. The parameter
//!    `exact_lock_sums` fixes this flaw. Sums on root are always exact, because they count as votes.

use super::{
    Class, HOTKEY_LOCKS, LOCK_ORDER, OWNER_LOCKS, class, difference, empty, is_empty, owner_hotkey, sum,
};
use crate::{
    crypto::AccountId,
    ledger::{params, subnets::ROOT},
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

impl Class {
    fn with_mode(mut self, perpetual: bool) -> Class {
        self.terms.perpetual = perpetual;
        self
    }

    fn with_role(mut self, owner: bool) -> Class {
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
pub(super) fn read(state: &dyn StateRead, class: &Class) -> Option<Lock> {
    let hotkey = (!class.terms.owner).then_some(&class.hotkey);
    lock_sum(state, class.netuid, hotkey, class.terms.perpetual)
}

fn write(state: &mut Overlay<'_>, class: &Class, lock: Lock) {
    let mode = u8::from(class.terms.perpetual);
    let role = (class.netuid, mode);
    let own = (class.netuid, class.hotkey, mode);
    if !class.terms.owner {
        let place = |lock: &Lock| {
            let size = lock.mass.units().max(lock.conviction.to_u64());
            (class.netuid, u64::MAX - size, (class.hotkey, mode))
        };
        if let Some(old) = read(state, class) {
            LOCK_ORDER.remove(state, &place(&old));
        }
        LOCK_ORDER.set(state, &place(&lock), !is_empty(&lock));
    }
    match (class.terms.owner, is_empty(&lock)) {
        (true, true) => OWNER_LOCKS.remove(state, &role),
        (true, false) => OWNER_LOCKS.put(state, &role, &lock),
        (false, true) => HOTKEY_LOCKS.remove(state, &own),
        (false, false) => HOTKEY_LOCKS.put(state, &own, &lock),
    }
}

fn rolled(state: &dyn StateRead, class: &Class, now: u64) -> Lock {
    read(state, class).map_or(empty(now), |lock| lock.rolled(now, &class.terms))
}

/// Updates a sum after one of its locks was rolled from `before` to `after` (rule 3).
pub(super) fn follow(state: &mut Overlay<'_>, class: &Class, before: &Lock, after: &Lock) {
    let now = after.last_update;
    // `difference` saturates, so `lost` is zero for a value that has grown.
    let lost = difference(*before, after);
    let total = if is_empty(&lost) || class.netuid == ROOT || params::network(state).exact_lock_sums {
        rolled(state, class, now)
    } else {
        let lowered = difference(read(state, class).unwrap_or(empty(now)), &lost);
        Lock { last_update: now, ..lowered }
    };
    write(state, class, total);
}

/// Rolls a sum to the block `lock.last_update`, then adds the lock.
pub(super) fn add(state: &mut Overlay<'_>, class: &Class, lock: &Lock) {
    let total = sum(rolled(state, class, lock.last_update), lock);
    write(state, class, total.settled(class.terms.owner));
}

/// Rolls a sum to the block `lock.last_update`, then subtracts the lock.
pub(super) fn subtract(state: &mut Overlay<'_>, class: &Class, lock: &Lock) {
    let total = difference(rolled(state, class, lock.last_update), lock);
    write(state, class, total);
}

/// The conviction of a subnet's hotkeys in block `now`. Covers the owner hotkey and the hotkeys with the largest sums.
pub fn convictions(state: &dyn StateRead, netuid: u16, now: u64) -> BTreeMap<AccountId, U64F64> {
    let mut all = BTreeMap::<AccountId, U64F64>::new();
    let mut count = |hotkey: AccountId, conviction: U64F64| {
        let sum = all.entry(hotkey).or_insert(U64F64::ZERO);
        *sum = sum.add(conviction);
    };
    for ((.., (hotkey, mode)), ()) in LOCK_ORDER.iter_from(state, &netuid).take(MAX_COUNTED_SUMS) {
        let class = class(state, netuid, &hotkey, mode != 0).with_role(false);
        count(hotkey, rolled(state, &class, now).conviction);
    }
    if let Some(hotkey) = owner_hotkey(state, netuid) {
        for perpetual in MODES {
            let class = class(state, netuid, &hotkey, perpetual);
            count(hotkey, rolled(state, &class, now).conviction);
        }
    }
    all
}

/// Up to `most` hotkeys with the largest sums on root, each with its conviction in block `now`.
pub(crate) fn largest_on_root(state: &dyn StateRead, most: usize, now: u64) -> BTreeMap<AccountId, Tao> {
    let mut largest = BTreeMap::new();
    for ((.., (hotkey, _)), ()) in LOCK_ORDER.iter_from(state, &ROOT) {
        if largest.len() == most {
            break;
        }
        largest.entry(hotkey).or_insert_with(|| {
            let class = class(state, ROOT, &hotkey, false);
            let [decaying, perpetual] =
                MODES.map(|mode| rolled(state, &class.with_mode(mode), now).conviction);
            Tao::new(decaying.add(perpetual).to_u64())
        });
    }
    largest
}

/// Moves the sums when `new` replaces `old` as the subnet's owner hotkey. The sums of the owner role (rule 1) move to
/// `old`, and the sums of `new` move to the owner role. The individual locks are not updated until they are next
/// rolled.
pub(crate) fn swap_roles(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId, now: u64) {
    if netuid == ROOT {
        return;
    }
    for perpetual in MODES {
        let old = class(state, netuid, old, perpetual);
        let new = class(state, netuid, new, perpetual);
        let role = old.with_role(true);
        let old = old.with_role(false);
        let new = new.with_role(false);
        if let Some(of_role) = take(state, &role, now) {
            let of_old = rolled(state, &old, now);
            write(state, &old, sum(of_old, &of_role));
        }
        if let Some(of_new) = take(state, &new, now) {
            write(state, &role, of_new.settled(true));
        }
    }
}

/// Moves the sums of a swapped hotkey to the new one.
pub(super) fn rename(state: &mut Overlay<'_>, old: &Class, new: &Class, now: u64) {
    for perpetual in MODES {
        if let Some(moved) = take(state, &old.with_mode(perpetual), now) {
            add(state, &new.with_mode(perpetual), &moved);
        }
    }
}

/// Removes a sum, and returns its value in block `now`.
fn take(state: &mut Overlay<'_>, class: &Class, now: u64) -> Option<Lock> {
    let lock = read(state, class)?.rolled(now, &class.terms);
    write(state, class, empty(now));
    Some(lock)
}

/// Removes the first `most` sums of a subnet. Returns whether more may be left.
pub(super) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    HOTKEY_LOCKS.clear_some(state, &netuid, most) | LOCK_ORDER.clear_some(state, &netuid, most)
}

/// Forgets the sums of a subnet.
pub(super) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    HOTKEY_LOCKS.clear(state, &netuid);
    LOCK_ORDER.clear(state, &netuid);
    OWNER_LOCKS.clear(state, &netuid);
}
