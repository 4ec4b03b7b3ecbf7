//! The collateral of miners (miners.md section 2). [`taonet_subnets::collateral`] has the arithmetic.
//!
//! Rules:
//! 1. Collateral is a part of the stake that a coldkey has with one of its own hotkeys. It cannot be sold, moved, given
//!    away or burned, and it pays no fees. The stakes of the hotkey's nominators stay free.
//! 2. Only earnings release it. It stays locked when the hotkey loses its UID.
//! 3. An entry exists while it locks something or has a floor.
//! 4. Collateral follows the stake in a swap of keys, and ends with its subnet.

pub use taonet_subnets::collateral::Collateral;

use crate::{
    Violation,
    crypto::AccountId,
    error::{CallError, ensure},
    ledger::{added_params, pools::Position, stakes, subnets},
    state::{Overlay, StateRead, table::tables},
};
use taonet_subnets::{amount::Alpha, share_pool::EXCESS_TOLERANCE};

tables! {
    COLLATERAL: Table<(u16, AccountId, AccountId), Collateral> = 199, "Collateral, by subnet, coldkey and hotkey.",
        counted;
}

/// The most hotkeys for which a coldkey can start collateral on one subnet. A sale of locked stake reads them all.
const MAX_COLLATERAL_HOTKEYS: usize = 32;

/// The collateral of a coldkey with a hotkey.
pub fn collateral(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
    coldkey: &AccountId,
) -> Option<Collateral> {
    COLLATERAL.get(state, &(netuid, *coldkey, *hotkey))
}

/// The collateral of a hotkey's owner with that hotkey.
pub fn of_hotkey(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Collateral> {
    collateral(state, netuid, hotkey, &stakes::owner(state, hotkey)?)
}

/// All collateral of a coldkey on a subnet, by hotkey.
pub fn of_coldkey(state: &dyn StateRead, netuid: u16, coldkey: &AccountId) -> Vec<(AccountId, Collateral)> {
    COLLATERAL.iter_from(state, &(netuid, *coldkey)).map(|((_, _, hotkey), entry)| (hotkey, entry)).collect()
}

/// All collateral on a subnet, as `(coldkey, hotkey, collateral)`.
pub fn of_subnet(state: &dyn StateRead, netuid: u16) -> Vec<(AccountId, AccountId, Collateral)> {
    COLLATERAL
        .iter_from(state, &netuid)
        .map(|((_, coldkey, hotkey), entry)| (coldkey, hotkey, entry))
        .collect()
}

/// The alpha that a coldkey has locked as collateral on a subnet.
pub fn total(state: &dyn StateRead, netuid: u16, coldkey: &AccountId) -> Alpha {
    of_coldkey(state, netuid, coldkey)
        .iter()
        .fold(Alpha::ZERO, |sum, (_, entry)| sum.saturating_add(entry.locked))
}

pub(crate) fn of(state: &dyn StateRead, position: &Position) -> Option<Collateral> {
    collateral(state, position.netuid, &position.hotkey, &position.coldkey)
}

/// The part of a stake that is not collateral.
pub(crate) fn free(state: &dyn StateRead, position: &Position) -> Alpha {
    let stake = stakes::stake(state, position.netuid, &position.hotkey, &position.coldkey);
    stake.saturating_sub(of(state, position).map_or(Alpha::ZERO, |entry| entry.locked))
}

/// Checks that `amount` can leave a stake without touching its collateral.
pub(crate) fn check_free(state: &dyn StateRead, position: &Position, amount: Alpha) -> Result<(), CallError> {
    ensure(of(state, position).is_none() || amount <= free(state, position), CallError::StakeUnavailable)
}

/// Stores an entry, or removes it if it is empty.
pub(crate) fn put(state: &mut Overlay<'_>, position: Position, entry: &Collateral) {
    let key = (position.netuid, position.coldkey, position.hotkey);
    if entry.is_empty() { COLLATERAL.remove(state, &key) } else { COLLATERAL.put(state, &key, entry) }
}

/// Like [`put`], but refuses a new entry of a coldkey that has too many.
pub(crate) fn put_if_room(
    state: &mut Overlay<'_>,
    position: Position,
    entry: &Collateral,
) -> Result<(), CallError> {
    let has_room = || of_coldkey(state, position.netuid, &position.coldkey).len() < MAX_COLLATERAL_HOTKEYS;
    let fits = entry.is_empty() || of(state, &position).is_some() || has_room();
    ensure(fits, CallError::ColdkeyCollateralPositionsFull)?;
    put(state, position, entry);
    Ok(())
}

/// Counts a `payment` to a hotkey, of which its owner gets `own`. Returns the part of `own` that the floor still needs.
/// That part is now locked, so the caller must pay it as stake with this hotkey.
pub(crate) fn settle(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    payment: Alpha,
    own: Alpha,
) -> Alpha {
    if payment.is_zero() || !added_params::runtime(state).collateral {
        return Alpha::ZERO;
    }

    let Some(coldkey) = stakes::owner(state, hotkey) else { return Alpha::ZERO };
    let position = Position { coldkey, hotkey: *hotkey, netuid };
    let Some(mut entry) = of(state, &position) else { return Alpha::ZERO };

    let held = entry.settle(payment, own);
    put(state, position, &entry);
    held
}

/// Moves an entry after its stake. A swap is never refused for lack of room, because it may rescue a stolen key.
fn follow(state: &mut Overlay<'_>, from: Position, to: Position) {
    if let Some(entry) = of(state, &from) {
        COLLATERAL.remove(state, &(from.netuid, from.coldkey, from.hotkey));
        put(state, to, &of(state, &to).map_or(entry, |other| other.merged(entry)));
    }
}

/// Follows the swap of a hotkey on a subnet. Call this after the stakes have moved.
pub(crate) fn swap_hotkey(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    let Some(coldkey) = stakes::owner(state, old) else { return };
    let from = Position { coldkey, hotkey: *old, netuid };
    // The stake stays behind if the coldkey's list of hotkeys is full.
    if of(state, &from).is_some() && stakes::stake(state, netuid, old, &coldkey).is_zero() {
        follow(state, from, Position { hotkey: *new, ..from });
    }
}

/// Follows the swap of a coldkey. Call this after the hotkeys have changed their owner.
pub(crate) fn swap_coldkey(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    if !added_params::runtime(state).collateral {
        return;
    }

    for netuid in subnets::netuids(state) {
        for (hotkey, _) in of_coldkey(state, netuid, old) {
            if stakes::owner(state, &hotkey) != Some(*old) {
                let from = Position { coldkey: *old, hotkey, netuid };
                follow(state, from, Position { coldkey: *new, ..from });
            }
        }
    }
}

/// Removes up to `most` entries of a dissolved subnet. Returns whether more may remain.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    COLLATERAL.clear_some(state, &netuid, most)
}

/// The entries that are empty, or that lock more than their stake. A stake is a share of a pool, so rounding can leave
/// it slightly below what was put in.
pub(crate) fn violations(state: &dyn StateRead) -> Vec<Violation> {
    let mut violations = Vec::new();
    for ((netuid, coldkey, hotkey), entry) in COLLATERAL.iter(state) {
        let locked = entry.locked;
        let stake = stakes::stake(state, netuid, &hotkey, &coldkey);
        let is_covered =
            locked <= stake.saturating_add(EXCESS_TOLERANCE) || subnets::is_dissolving(state, netuid);

        if entry.is_empty() || !is_covered {
            violations.push(Violation::Collateral { netuid, hotkey, locked, stake });
        }
    }
    violations
}
