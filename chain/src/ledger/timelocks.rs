//! Timelocked fields of commitments, what they have revealed, and timelocked weights that never took effect.
//!
//! *Timelocked* data is encrypted for a future *round* of a beacon, and the chain decrypts it when that round has come.
//! Mainnet uses the public drand beacon; this chain is its own beacon.
//!
//! Rules:
//! 1. A timelocked field stays in its commitment until its round has come. `QUEUE` lists such fields in the order in
//!    which they are due, so a block reads only those that it opens.
//! 2. A hotkey keeps its last `MAX_REVEALED` payloads on a subnet, whatever it commits later.
//! 3. If the chain drops weights that the SDK has sealed, it keeps the reason until it reveals other weights of that
//!    validator.
//! 4. What is encrypted for the public beacon can never be opened here. It is refused, unless `public_timelocks` is on.
//!
//! `step/timelocks.rs` does the decryption. `Due::of` says what a round means: normally a block height, but a number
//! that is large enough for a recent round of drand means that round's time. A key in `QUEUE` is computed from the
//! commitment, so `identities::replace_commitment` must dequeue the old commitment before it stores a new one.

use super::added_params;
use crate::{
    call::Field,
    crypto::AccountId,
    error::{CallError, ensure},
    extensions::drand::{Ciphertext, Due},
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};

tables! {
    QUEUE: Table<(u8, u64, (u16, AccountId)), ()> = 170,
        "The commitments with timelocked fields, by the height (0) or the time (1) at which a field is due.";
    REVEALED: Table<(u16, AccountId), Revealed> = 171, "What the timelocked fields of hotkeys revealed.", counted;
    DROPPED: Table<(u16, AccountId), Dropped> = 172, "Timelocked weights that were dropped, by index and hotkey.";
}

// The first part of a key in `QUEUE`: whether the field waits for a block height or for a timestamp.
const BY_HEIGHT: u8 = 0;
const BY_TIME: u8 = 1;

/// The maximum number of bytes of a timelocked field of a commitment. Encryption takes 244 of them.
pub const MAX_TIMELOCKED_FIELD_BYTES: usize = 1_024;

/// The maximum number of revealed payloads that a hotkey keeps on a subnet. A new one replaces the oldest.
pub(crate) const MAX_REVEALED: usize = 10;

/// Whether the network accepts data that is encrypted for the public beacon, although it can never open such data.
pub(crate) fn accepts_public(state: &dyn StateRead) -> bool {
    !old_rules::settings::ignores_public_timelocks(state) && added_params::network(state).public_timelocks
}

/// Refuses data that is encrypted for the public beacon, unless the network accepts it. `sealed` is `None` for bytes in
/// another format than drand's. No client pads its bytes, so padded ones are not checked: they fail when they are
/// opened.
pub(crate) fn check_beacon(state: &dyn StateRead, sealed: Option<Ciphertext<'_>>) -> Result<(), CallError> {
    ensure(
        sealed.is_none_or(|sealed| sealed.is_padded() || accepts_public(state) || sealed.is_local()),
        CallError::TimelockNeedsShim,
    )
}

/// A commit of weights as the block step opens it; `None` if it is not in drand's format.
pub fn read_commit<'a>(state: &dyn StateRead, bytes: &'a [u8]) -> Option<Ciphertext<'a>> {
    Ciphertext::read_commit(bytes).filter(|sealed| is_recognized(state, sealed))
}

/// The same for a timelocked field of a commitment.
pub(crate) fn read_field<'a>(state: &dyn StateRead, bytes: &'a [u8]) -> Option<Ciphertext<'a>> {
    Ciphertext::read_field(bytes).filter(|sealed| is_recognized(state, sealed))
}

fn is_recognized(state: &dyn StateRead, sealed: &Ciphertext<'_>) -> bool {
    !(sealed.is_padded() && old_rules::block_step::overlooks_padded_timelocks(state))
}

/// What the timelocked fields of a hotkey have revealed on a subnet.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Revealed {
    /// The payloads, oldest first, each with the block that revealed it.
    pub payloads: Vec<(Vec<u8>, u64)>,
    /// The block in which the newest payload was committed.
    pub committed: u64,
}

/// A timelocked commit of weights that never took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Dropped {
    /// The block of the commit.
    pub committed: u64,
    /// The block that dropped it.
    pub block: u64,
    /// The reason.
    pub error: CallError,
}

/// What the timelocked fields of a hotkey have revealed on a subnet.
pub fn revealed(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Revealed> {
    REVEALED.get(state, &(netuid, *hotkey))
}

/// What all hotkeys have revealed on a subnet.
pub fn all_revealed(state: &dyn StateRead, netuid: u16) -> Vec<(AccountId, Revealed)> {
    REVEALED.iter_from(state, &netuid).map(|((_, hotkey), revealed)| (hotkey, revealed)).collect()
}

/// The last commit of a validator that was dropped in a mechanism, unless a later one has been revealed.
pub fn dropped(state: &dyn StateRead, index: u16, hotkey: &AccountId) -> Option<Dropped> {
    DROPPED.get(state, &(index, *hotkey))
}

/// The subnets and hotkeys that have a timelocked field. Those that wait for a height come first, and then those that
/// wait for a time, each in the order in which they are due.
pub fn waiting(state: &dyn StateRead) -> impl Iterator<Item = (Due, (u16, AccountId))> + '_ {
    QUEUE.iter(state).map(entry)
}

/// Like [`waiting`], but only the fields whose round has come in a block with this height and timestamp.
pub(crate) fn due(
    state: &dyn StateRead,
    height: u64,
    timestamp_ms: u64,
) -> impl Iterator<Item = (Due, (u16, AccountId))> + '_ {
    let has_come = move |(due, _): &(Due, _)| due.has_come(height, timestamp_ms);
    // Each half of the queue is sorted, so its scan can stop at the first field that is not due.
    [BY_HEIGHT, BY_TIME]
        .into_iter()
        .flat_map(move |clock| QUEUE.iter_from(state, &clock).map(entry).take_while(has_come))
}

/// Converts an entry of `QUEUE` to when it is due, and the subnet and hotkey that it belongs to.
fn entry(((clock, at, owner), ()): ((u8, u64, (u16, AccountId)), ())) -> (Due, (u16, AccountId)) {
    let due = if clock == BY_HEIGHT { Due::Height(at) } else { Due::Time(at) };
    (due, owner)
}

/// Adds the timelocked fields of a commitment from `block` to the queue, or removes them from it.
pub(super) fn set_queued(
    state: &mut Overlay<'_>,
    owner: (u16, AccountId),
    block: u64,
    fields: &[Field],
    is_queued: bool,
) {
    for field in fields {
        if let Field::Timelocked { round, .. } = field {
            let key = match Due::of(*round, block) {
                Due::Height(height) => (BY_HEIGHT, height, owner),
                Due::Time(time) => (BY_TIME, time, owner),
            };
            QUEUE.set(state, &key, is_queued);
        }
    }
}

/// Appends a payload that was committed in the block `committed` and revealed in `block`. Drops the oldest payloads
/// beyond [`MAX_REVEALED`].
pub(crate) fn push_revealed(
    state: &mut Overlay<'_>,
    owner: (u16, AccountId),
    payload: Vec<u8>,
    committed: u64,
    block: u64,
) {
    let mut payloads = REVEALED.read(state, &owner).payloads;
    payloads.push((payload, block));
    payloads.drain(..payloads.len().saturating_sub(MAX_REVEALED));
    REVEALED.put(state, &owner, &Revealed { payloads, committed });
}

/// Moves the revealed payloads of a hotkey to the hotkey `new`, or removes them.
pub(super) fn move_revealed(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: Option<&AccountId>) {
    match new {
        Some(new) => REVEALED.rename(state, &(netuid, *old), &(netuid, *new)),
        None if REVEALED.contains(state, &(netuid, *old)) => REVEALED.remove(state, &(netuid, *old)),
        None => {}
    }
}

/// Removes the revealed payloads of the first `most` hotkeys of a subnet. Returns whether more may be left.
pub(super) fn forget_revealed(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    REVEALED.clear_some(state, &netuid, most)
}

/// Records why a validator's commit was dropped, or with `None` that it was revealed.
pub(crate) fn set_dropped(state: &mut Overlay<'_>, index: u16, hotkey: &AccountId, dropped: Option<Dropped>) {
    match dropped {
        Some(dropped) => DROPPED.put(state, &(index, *hotkey), &dropped),
        None => DROPPED.remove(state, &(index, *hotkey)),
    }
}

/// Moves the dropped commit of a swapped hotkey to the new one.
pub(super) fn rename_dropped(state: &mut Overlay<'_>, index: u16, old: &AccountId, new: &AccountId) {
    DROPPED.rename(state, &(index, *old), &(index, *new));
}

/// Forgets the dropped commits of a mechanism.
pub(super) fn forget_dropped(state: &mut Overlay<'_>, index: u16) {
    DROPPED.clear(state, &index);
}
