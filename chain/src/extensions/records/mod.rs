//! Records of what has happened, which clients and contracts read. Only the immediate swap of a coldkey depends on
//! one of them, the lineage.
//!
//! Rules:
//! 1. Each epoch records what it has paid to the stakers of each hotkey, after all takes. This replaces the record of
//!    the epoch before. If a hotkey swap moves the stake, the record of the alpha stakers moves too (matches
//!    subtensor).
//! 2. A swap records the *lineage* of a key: the old key's successor is the new key, and the new key's root is the
//!    first key of the line. A hotkey has one lineage on each subnet.
//! 3. The block of a dispute is kept as long as the dispute. All records of a subnet end with the subnet.

use crate::{
    crypto::AccountId,
    old_rules,
    state::{
        Overlay, StateRead,
        table::{Key, tables},
    },
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::amount::Alpha;

tables! {
    STAKER_DIVIDENDS: Table<(u16, AccountId), StakerDividends> = 230, "What the last epoch paid to stakers.", counted;
    HOTKEY_LINEAGE: Table<(u16, AccountId), Lineage> = 231, "The lineage of swapped hotkeys.", counted;
    COLDKEY_LINEAGE: Table<AccountId, Lineage> = 232, "The lineage of swapped coldkeys.";
    DISPUTES: Table<AccountId, u64> = 233, "When the swap of a coldkey was disputed.";
    FLOW_UPDATES: Table<u16, u64> = 235, "When the averages of a subnet's flows of TAO were last updated.";
}

/// What the last epoch of a subnet has paid to the stakers of a hotkey (rule 1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[non_exhaustive]
pub struct StakerDividends {
    /// The alpha for those who stake on the subnet.
    pub alpha: Alpha,
    /// The alpha for those who stake on root.
    pub root: Alpha,
}

/// The place of a key in a line of swaps (rule 2).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[non_exhaustive]
pub struct Lineage {
    /// The key that has replaced this one.
    pub successor: Option<AccountId>,
    /// The first key of the line, if this key has replaced another.
    pub root: Option<AccountId>,
}

/// Whether the network keeps these records.
pub fn are_kept(state: &dyn StateRead) -> bool {
    !old_rules::block_step::keeps_no_records(state)
}

/// What the last epoch of a subnet has paid to the stakers of a hotkey.
pub fn staker_dividends(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> StakerDividends {
    STAKER_DIVIDENDS.read(state, &(netuid, *hotkey))
}

/// The lineage of a hotkey on a subnet.
pub fn hotkey_lineage(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Lineage {
    HOTKEY_LINEAGE.read(state, &(netuid, *hotkey))
}

/// The lineage of a coldkey.
pub fn coldkey_lineage(state: &dyn StateRead, coldkey: &AccountId) -> Lineage {
    COLDKEY_LINEAGE.read(state, coldkey)
}

/// The block in which the swap of a coldkey was disputed.
pub fn dispute(state: &dyn StateRead, coldkey: &AccountId) -> Option<u64> {
    if are_kept(state) { DISPUTES.get(state, coldkey) } else { None }
}

/// The block in which the averages of a subnet's flows were last updated, or 0 if they never were. Returns `None` if
/// the network keeps no records.
pub fn flow_update(state: &dyn StateRead, netuid: u16) -> Option<u64> {
    if are_kept(state) { Some(FLOW_UPDATES.read(state, &netuid)) } else { None }
}

/// Replaces the records of a subnet's last epoch. `paid` has each hotkey with the alpha for its stakers on the subnet,
/// and then the alpha for those on root.
pub(crate) fn set_dividends(
    state: &mut Overlay<'_>,
    netuid: u16,
    paid: impl Iterator<Item = ((AccountId, Alpha), Alpha)>,
) {
    if are_kept(state) {
        STAKER_DIVIDENDS.clear(state, &netuid);
        for ((hotkey, alpha), root) in paid.filter(|((_, alpha), root)| !alpha.is_zero() || !root.is_zero()) {
            STAKER_DIVIDENDS.put(state, &(netuid, hotkey), &StakerDividends { alpha, root });
        }
    }
}

/// Moves the record of a swapped hotkey's alpha stakers. The record of its root stakers stays with the old hotkey.
pub(crate) fn move_dividends(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    let Some(moved) = STAKER_DIVIDENDS.get(state, &(netuid, *old)) else { return };
    let mut sum = staker_dividends(state, netuid, new);
    sum.alpha = sum.alpha.saturating_add(moved.alpha);

    STAKER_DIVIDENDS.put_or_remove(state, &(netuid, *new), &sum);
    STAKER_DIVIDENDS.put_or_remove(state, &(netuid, *old), &StakerDividends { alpha: Alpha::ZERO, ..moved });
}

/// Removes the record of a trimmed hotkey's alpha stakers. The record of its root stakers stays.
pub(crate) fn forget_alpha_dividends(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    let kept = StakerDividends { alpha: Alpha::ZERO, ..staker_dividends(state, netuid, hotkey) };
    STAKER_DIVIDENDS.put_or_remove(state, &(netuid, *hotkey), &kept);
}

/// Records the swap of a hotkey on a subnet.
pub(crate) fn swap_hotkey(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    extend_line(state, &HOTKEY_LINEAGE, |hotkey| (netuid, *hotkey), old, new);
}

/// Removes the successor of a swapped hotkey that has registered again.
pub(crate) fn forget_successor(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    let lineage = hotkey_lineage(state, netuid, hotkey);
    if lineage.successor.is_some() && !old_rules::keys::has_first_hotkey_swaps(state) {
        HOTKEY_LINEAGE.put_or_remove(state, &(netuid, *hotkey), &Lineage { successor: None, ..lineage });
    }
}

/// Records the swap of a coldkey.
pub(crate) fn swap_coldkey(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    extend_line(state, &COLDKEY_LINEAGE, |coldkey| *coldkey, old, new);
}

/// Records that `new` succeeds `old`. The new key is in use, so it loses the successor that it may have had.
fn extend_line<K: Key>(
    state: &mut Overlay<'_>,
    table: &Table<K, Lineage>,
    key: impl Fn(&AccountId) -> K,
    old: &AccountId,
    new: &AccountId,
) {
    if old != new && are_kept(state) {
        let root = table.read(state, &key(old)).root;
        table.put(state, &key(old), &Lineage { successor: Some(*new), root });
        table.put(state, &key(new), &Lineage { successor: None, root: root.or(Some(*old)) });
    }
}

/// Records a dispute in block `now`, unless the coldkey is frozen already.
pub(crate) fn start_dispute(state: &mut Overlay<'_>, coldkey: &AccountId, now: u64) {
    if are_kept(state) && !DISPUTES.contains(state, coldkey) {
        DISPUTES.put(state, coldkey, &now);
    }
}

/// Forgets the dispute of a coldkey, if it has one.
pub(crate) fn end_dispute(state: &mut Overlay<'_>, coldkey: &AccountId) {
    if DISPUTES.contains(state, coldkey) {
        DISPUTES.remove(state, coldkey);
    }
}

/// Records that block `now` has updated the averages of a subnet's flows.
pub(crate) fn update_flows(state: &mut Overlay<'_>, netuid: u16, now: u64) {
    if are_kept(state) {
        FLOW_UPDATES.put(state, &netuid, &now);
    }
}

/// Removes up to `most` records of each kind from a subnet that is being dissolved. Returns whether more may be left.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    FLOW_UPDATES.clear(state, &netuid);

    // `|` instead of `||`, so that both tables shrink in every call.
    STAKER_DIVIDENDS.clear_some(state, &netuid, most) | HOTKEY_LINEAGE.clear_some(state, &netuid, most)
}
