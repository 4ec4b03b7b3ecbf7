//! The record of which parts of its history a database still has.
//!
//! `prune.rs` moves these bounds, and `expiry.rs` applies them to the indexes.

use borsh::{BorshDeserialize, BorshSerialize};
use std::ops::Range;

/// The bounds of the stored history. With the default value, nothing has expired.
#[derive(Clone, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Kept {
    /// The setting under which the database was last opened; `None` for an archive.
    pub(super) history: Option<u64>,
    /// All blocks from this one on have their undo records.
    pub(super) undo_from: u64,
    /// The undo records below this height are deleted. Those up to `undo_from` are only ignored so far.
    pub(super) undo_deleted: u64,
    /// The column `epoch-states` covers the blocks from this one up to `undo_from`.
    pub(super) epochs_from: u64,
    /// The size of those entries.
    pub(super) epoch_bytes: u64,
    /// The next block to be pruned.
    pub(super) blocks_from: u64,
    /// The blocks that have left the column `blocks`.
    pub(super) pruned: Pruned,
    /// From this height on, a pruned block is in the column `old-blocks`, unless it was empty.
    pub(super) old_blocks_from: u64,
    /// The size of those blocks.
    pub(super) old_block_bytes: u64,
    /// From this height on, the blocks with contract logs are listed in the column `index`.
    pub(super) logs_from: u64,
}

impl Kept {
    /// A history that begins after the block at `height`.
    pub(super) fn after(height: u64) -> Kept {
        let next = height.saturating_add(1);
        Kept {
            undo_from: next,
            epochs_from: next,
            blocks_from: next,
            old_blocks_from: next,
            logs_from: next,
            ..Kept::default()
        }
    }

    /// Whether the block at `height` was deleted, whatever it contained.
    pub(super) fn has_lost(&self, height: u64) -> bool {
        height < self.old_blocks_from && self.pruned.contains(height)
    }

    /// The heights around `height` at which only the empty blocks were deleted.
    pub(super) fn thinned_around(&self, height: u64) -> Option<Range<u64>> {
        let mut ranges = self.pruned.0.iter().map(|range| range.start.max(self.old_blocks_from)..range.end);
        ranges.find(|range| range.contains(&height))
    }
}

/// The heights of pruned blocks. Usually they form a single range. Changing the node's `history` setting can add
/// another range.
#[derive(Clone, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Pruned(Vec<Range<u64>>);

impl Pruned {
    /// Adds a range, and merges it with the ranges that it touches.
    pub(super) fn add(&mut self, mut new: Range<u64>) {
        let start = new.start;
        let end = new.end;
        for old in self.0.extract_if(.., |old| old.start <= end && start <= old.end) {
            new = new.start.min(old.start)..new.end.max(old.end);
        }
        self.0.push(new);
    }

    /// Whether the block at `height` was pruned. The genesis never is.
    pub(super) fn contains(&self, height: u64) -> bool {
        height > 0 && self.0.iter().any(|range| range.contains(&height))
    }
}
