//! The record of which parts of its history a database still has.
//!
//! `prune.rs` moves these bounds. An entry of an index that falls behind them has *expired*: readers ignore it, and a
//! later compaction drops it.

use super::{
    columns::{Column, Database, meta},
    versions,
};
use crate::Error;
use borsh::{BorshDeserialize, BorshSerialize};
use std::{ops::Range, sync::PoisonError};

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

    /// Works out the bounds of a database that has no record of them. It is new, or has the history of format 4.
    pub(super) fn measure(database: &Database, head: u64) -> Result<Kept, Error> {
        let undo_from = unbroken_from(database, Column::Undo, head)?;
        let blocks_from = unbroken_from(database, Column::Results, head)?;
        let pruned = database.get(Column::Meta, meta::PRUNED)?.unwrap_or_default();

        // A state counts only if its blocks are there, as they are in any database that a node has written.
        let undo_from = undo_from.max(blocks_from);
        Ok(Kept {
            undo_from,
            undo_deleted: undo_from,
            epochs_from: undo_from,
            blocks_from,
            old_blocks_from: blocks_from,
            pruned,
            ..Kept::after(head)
        })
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

    pub(super) fn has_expired(&self, column: Column, key: &[u8], value: &[u8]) -> bool {
        // Unlike the keys, the values are borsh, so their heights are little endian.
        let block = value.first_chunk().copied().map(u64::from_le_bytes);

        match column {
            Column::Heights => block.is_some_and(|height| self.pruned.contains(height)),
            Column::Index => block.is_some_and(|height| self.has_lost(height)),
            Column::UndoIndex => versions::height_in(key) < self.undo_from,
            Column::EpochStates => versions::height_in(key) < self.epochs_from,
            _ => false,
        }
    }
}

/// The height from which a column has an entry for every block up to `head`.
fn unbroken_from(database: &Database, column: Column, head: u64) -> Result<u64, Error> {
    let mut entries = database.db.raw_iterator_cf(database.column(column)?);
    let mut first = head.saturating_add(1);

    entries.seek_to_last();
    while first > 1 && entries.key().map(versions::height_in) == Some(first - 1) {
        first -= 1;
        entries.prev();
    }

    entries.status().map_err(|error| database.failed(&error))?;
    Ok(first)
}

impl Database {
    pub(super) fn kept(&self) -> Result<Kept, Error> {
        self.get(Column::Meta, meta::KEPT)?
            .ok_or_else(|| self.corrupt(Column::Meta, "the bounds of the history are missing"))
    }

    /// Lets compactions drop what has expired under `kept`, which must be stored already.
    pub(super) fn expire(&self, kept: Kept) -> Result<(), Error> {
        // Compactions do not spare what a snapshot still needs. So while a read runs, this is left to a later call.
        if self.reading.try_write().is_err() {
            return Ok(());
        }

        // A power failure must not bring back bounds whose entries are gone.
        self.fsync_wal()?;
        *self.expiry.lock().unwrap_or_else(PoisonError::into_inner) = kept;
        Ok(())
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
