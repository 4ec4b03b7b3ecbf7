//! Finds the bounds of a database's history, and applies them to its indexes.
//!
//! An entry that falls behind the bounds has *expired*: readers ignore it, and a later compaction drops it.

use super::{
    columns::{Column, Database, meta},
    kept::Kept,
    progress::Progress,
    versions,
};
use crate::Error;
use std::sync::PoisonError;

impl Kept {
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
    let mut progress = Progress::begin(&database.dir);

    entries.seek_to_last();
    while first > 1 && entries.key().map(versions::height_in) == Some(first - 1) {
        first -= 1;
        entries.prev();
        progress.step(format_args!("looking for the start of the history: block {first}"));
    }

    entries.status().map_err(|error| database.failed(&error))?;
    Ok(first)
}

impl Database {
    pub(super) fn kept(&self) -> Result<Kept, Error> {
        self.get(Column::Meta, meta::KEPT)?
            .ok_or_else(|| self.corrupt(Column::Meta, "the record of which blocks are stored is missing"))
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
