//! Announcements and consents for swaps of coldkeys, and the times of the last swaps of hotkeys (peripherals.md
//! sections 3 and 4).
//!
//! A coldkey swaps itself at once (`immediate.rs`), and its successor may have to consent. A coldkey that is *frozen*
//! is stored as a disputed announcement.
//!
//! Only under runtimes 425 and 495 does a coldkey announce its swap:
//! 1. A coldkey's owner announces the hash of the new coldkey and then waits for a delay. If a thief made the
//!    announcement, the delay gives the real owner time to dispute it.
//! 2. After the announcement, the coldkey can only complete, dispute or withdraw the swap. A dispute freezes the
//!    coldkey until governance resets the swap.
//! 3. A thief cannot use fees to drain a coldkey that has announced a swap. The coldkey's tips are limited, and its
//!    calls enter a block only if they succeed.
//! 4. Rule 3 has one exception. Before a swap runs, the chain counts the state entries that the swap would move (see
//!    `calls/entries.rs`). If the swap then fails, the transaction still enters the block, and the coldkey pays for the
//!    counting. The delay then restarts, so that a thief cannot keep repeating the failing swap.

use crate::{
    call::Call,
    crypto::{AccountId, Domain, Hash},
    error::{CallError, ensure},
    extensions::{records, substrate::extrinsic::blake2_256},
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;
use taonet_subnets::amount::Tao;

tables! {
    HOTKEY_SWAP_CLOCKS: Table<AccountId, u64> = 37, "When a coldkey last swapped a hotkey.";
    SUBNET_SWAP_CLOCKS: Table<(u16, AccountId), u64> = 38, "The last hotkey swap of a coldkey per subnet.", counted;
    COLDKEY_SWAPS: Table<AccountId, Announcement> = 39, "Announced swaps of coldkeys.";
    ALLOWED_SOURCES: Table<AccountId, AccountId> = 45, "The coldkey that each coldkey has agreed to replace.";
    MOVED_STAKE: Table<(u16, AccountId), u64> = 46, "Until when stake that a hotkey swap has moved must stay.", counted;
}

/// The announced swap of a coldkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Announcement {
    /// The [`coldkey_hash`] of the new coldkey.
    pub new_coldkey_hash: Hash,
    /// The first block in which the swap is possible.
    pub executable_at: u64,
    /// Whether the swap is disputed.
    pub disputed: bool,
    /// Whether the new coldkey has accepted the swap.
    pub accepted: bool,
}

impl Announcement {
    /// Whether `coldkey` is the new coldkey. A migrated network can have announcements with the first release's hash.
    pub fn names(&self, coldkey: &AccountId) -> bool {
        [coldkey_hash(coldkey), Hash::of(Domain::COLDKEY_SWAP, &coldkey.0)].contains(&self.new_coldkey_hash)
    }
}

/// Hashes the new coldkey for an announcement. The hash function is BLAKE2b-256, as in Bittensor's tools.
pub fn coldkey_hash(coldkey: &AccountId) -> Hash {
    blake2_256(&coldkey.0)
}

/// The announced swap of a coldkey, if there is one.
pub fn announcement(state: &dyn StateRead, coldkey: &AccountId) -> Option<Announcement> {
    COLDKEY_SWAPS.get(state, coldkey)
}

/// The coldkey that may swap itself into the account `destination`.
pub fn allowed_source(state: &dyn StateRead, destination: &AccountId) -> Option<AccountId> {
    ALLOWED_SOURCES.get(state, destination)
}

/// Stores or removes the consent of `destination`.
pub(super) fn set_allowed_source(
    state: &mut Overlay<'_>,
    destination: &AccountId,
    source: Option<AccountId>,
) {
    match source {
        Some(source) => ALLOWED_SOURCES.put(state, destination, &source),
        None => ALLOWED_SOURCES.remove(state, destination),
    }
}

/// Whether a coldkey is frozen, either by a dispute or by the call `FreezeColdkey`.
pub(crate) fn is_frozen(state: &dyn StateRead, coldkey: &AccountId) -> bool {
    announcement(state, coldkey).is_some_and(|pending| pending.disputed)
}

/// Whether a call would freeze its own signer.
pub(crate) fn freezes_signer(state: &dyn StateRead, signer: &AccountId, call: &Call) -> bool {
    match call {
        Call::FreezeColdkey { coldkey } => coldkey == signer,
        Call::DisputeColdkeySwap => announcement(state, signer).is_some(),
        _ => false,
    }
}

/// If `signer` has announced a swap or is frozen, checks that it may still make this call.
pub(crate) fn check_not_announced(
    state: &dyn StateRead,
    signer: &AccountId,
    call: &Call,
) -> Result<(), CallError> {
    match announcement(state, signer) {
        // A frozen signer may still call `ResetColdkeySwap`. Otherwise the governance account could never end a dispute
        // about its own swap.
        Some(pending) if pending.disputed && !matches!(call, Call::ResetColdkeySwap { .. }) => {
            Err(CallError::ColdkeySwapDisputed)
        }
        Some(_) if freezes_signer(state, signer, call) => Ok(()),
        Some(_) if !call.is_allowed_during_swap() => Err(CallError::ColdkeySwapAnnounced),
        _ => Ok(()),
    }
}

/// If the signer has announced a swap, checks that the tip is not higher than the fee. Without this check, a thief who
/// is also a block author could empty the coldkey by attaching a huge tip to an allowed call.
pub(crate) fn check_tip(
    state: &dyn StateRead,
    signer: &AccountId,
    fee: Tao,
    tip: Tao,
) -> Result<(), CallError> {
    ensure(tip <= fee || announcement(state, signer).is_none(), CallError::TipTooHigh)
}

/// The block in which a coldkey last swapped a hotkey, if it ever did.
pub fn clock(state: &dyn StateRead, coldkey: &AccountId) -> Option<u64> {
    HOTKEY_SWAP_CLOCKS.get(state, coldkey)
}

/// The block in which a coldkey last swapped a hotkey on one subnet, if it ever did.
pub fn subnet_clock(state: &dyn StateRead, netuid: u16, coldkey: &AccountId) -> Option<u64> {
    SUBNET_SWAP_CLOCKS.get(state, &(netuid, *coldkey))
}

/// The first block in which a hotkey swap can move the stake on a subnet that an earlier one has brought to `hotkey`.
pub fn stake_stays_until(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> u64 {
    MOVED_STAKE.read(state, &(netuid, *hotkey))
}

/// Sets the value that [`stake_stays_until`] returns.
pub(super) fn keep_stake_until(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, block: u64) {
    MOVED_STAKE.put(state, &(netuid, *hotkey), &block);
}

/// Moves the times of a swapped coldkey's hotkey swaps to the new coldkey, which keeps its own if they are later.
pub(super) fn move_subnet_clock(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    if let Some(moved) = subnet_clock(state, netuid, old) {
        SUBNET_SWAP_CLOCKS.remove(state, &(netuid, *old));
        let later = subnet_clock(state, netuid, new).map_or(moved, |own| own.max(moved));
        set_subnet_clock(state, netuid, new, later);
    }
}

/// Stores the block of a hotkey swap.
pub(crate) fn set_clock(state: &mut Overlay<'_>, coldkey: &AccountId, block: u64) {
    HOTKEY_SWAP_CLOCKS.put(state, coldkey, &block);
}

/// Stores the block of a hotkey swap on one subnet.
pub(crate) fn set_subnet_clock(state: &mut Overlay<'_>, netuid: u16, coldkey: &AccountId, block: u64) {
    SUBNET_SWAP_CLOCKS.put(state, &(netuid, *coldkey), &block);
}

/// Stores or removes an announcement.
pub(crate) fn set_announcement(state: &mut Overlay<'_>, coldkey: &AccountId, pending: Option<&Announcement>) {
    match pending {
        Some(pending) => COLDKEY_SWAPS.put(state, coldkey, pending),
        None => COLDKEY_SWAPS.remove(state, coldkey),
    }
    if pending.is_none_or(|pending| !pending.disputed) {
        records::end_dispute(state, coldkey);
    }
}

/// Restarts the delay of an announced swap that has failed, so that a thief cannot keep repeating it.
pub(crate) fn restart_delay(state: &mut Overlay<'_>, coldkey: &AccountId, now: u64) {
    if let Some(pending) = announcement(state, coldkey) {
        let executable_at = now.saturating_add(crate::ledger::params::network(state).coldkey_swap_delay);
        COLDKEY_SWAPS.put(state, coldkey, &Announcement { executable_at, ..pending });
    }
}

/// Removes the times of hotkey swaps from a subnet that is being dissolved, and its records with the lineage.
/// `most` limits the number of removed entries of each table. Returns whether more may be left.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    // `|` instead of `||`, so that all tables shrink in every call.
    SUBNET_SWAP_CLOCKS.clear_some(state, &netuid, most)
        | MOVED_STAKE.clear_some(state, &netuid, most)
        | records::forget_some(state, netuid, most)
}

/// Like [`forget_some`], without a limit.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    forget_some(state, netuid, usize::MAX);
}
