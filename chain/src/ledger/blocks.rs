//! The hashes of recent blocks. Proofs of work and the signatures of extrinsics refer to these hashes.
//!
//! The state after a block cannot contain that block's hash. So each block stores the hash of its parent.

use crate::{
    crypto::Hash,
    old_rules,
    state::{Overlay, StateRead, table::tables},
};

tables! {
    RECENT_BLOCKS: Table<u8, Hash> = 24, "The hashes of the last 256 blocks, keyed by `height % 256`.";
    SUBSTRATE_HASHES: Table<(), bool> = 26, "Present if the genesis chose block hashes in Substrate's form.";
    BLOCK_NUMBER: Table<(), u64> = 191, "The number of the newest block.";
}

/// The number of recent block hashes that the state stores.
pub const KNOWN_BLOCKS: u64 = 256;

/// The hash of block `number`; `None` unless that block is one of the [`KNOWN_BLOCKS`] blocks before block `now`.
pub fn recent(state: &dyn StateRead, number: u64, now: u64) -> Option<Hash> {
    let is_recent = (1..=KNOWN_BLOCKS).contains(&now.checked_sub(number)?);
    if is_recent { RECENT_BLOCKS.get(state, &slot_of(number)) } else { None }
}

/// Stores the hash of the block before `now`, and overwrites the hash that has just become too old.
pub(crate) fn remember_parent(state: &mut Overlay<'_>, now: u64, parent: &Hash) {
    if let Some(number) = now.checked_sub(1) {
        RECENT_BLOCKS.put(state, &slot_of(number), parent);
    }
}

/// Stores the number of the block that begins.
pub(crate) fn begin(state: &mut Overlay<'_>, now: u64) {
    if !old_rules::pools::stores_no_block_number(state) {
        BLOCK_NUMBER.put(state, &(), &now);
    }
}

/// The number of the block that is being executed, or else of the last one. Runtimes 425 and 495 do not store it, and
/// get 0.
pub(crate) fn number(state: &dyn StateRead) -> u64 {
    BLOCK_NUMBER.read(state, &())
}

/// Whether the ids of this network's blocks are [in Substrate's form](crate::extrinsic::header).
pub(crate) fn has_substrate_hashes(state: &dyn StateRead) -> bool {
    SUBSTRATE_HASHES.get(state, &()).is_some()
}

pub(crate) fn init_substrate_hashes(state: &mut Overlay<'_>) {
    SUBSTRATE_HASHES.put(state, &(), &true);
}

/// The key of a block in the ring buffer `RECENT_BLOCKS`: `number % 256`.
const fn slot_of(number: u64) -> u8 {
    number.to_le_bytes()[0]
}
