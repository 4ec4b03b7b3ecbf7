//! Reverts the open database to a checkpoint.
//!
//! Rules:
//! 1. A revert compares the database with that of the checkpoint, and writes the difference as one batch. So a crash
//!    leaves the node either before the revert or after it. The checkpoint is only read.
//! 2. The same batch begins a new *branch* of the chain. It drops the consensus log and the snapshot, because their
//!    signatures belong to the old branch. Block production becomes manual, so the node waits for a command.
//! 3. If the checkpoint's last block is in the database, the blocks that both have are not compared.
//! 4. A node that follows a revert of its peers does not know the checkpoint. It goes back to block 0 instead, and
//!    keeps a copy of its chain ([`super::old_chains`]).
//! 5. After a lost quorum, a node begins a new branch in the same way, but keeps all its blocks and its settings.
//!
//! The driver (`driver/revert.rs`) moves to a branch in two steps. One of the three `difference` methods computes the
//! writes, and may fail without harm. `revert` then applies them. Nothing may be committed or logged between the two
//! steps. `Column::of_blocks` is every column except the snapshot, the log and `meta`, so a new key of `meta` that
//! belongs to the chain must be handled by hand here. `WalEntry::Joined` is the log entry that lets a node vote.

use super::{
    RocksStore, TableCache,
    checkpoint::Saved,
    columns::{Column, encode, meta},
    fatal,
    kept::Kept,
    open::put_block_zero,
    snapshot::END,
    versions::height_in,
};
use crate::Error;
use rocksdb::WriteBatch;
use std::{cmp::Ordering, sync::PoisonError};
use taonet_chain::{Genesis, Head};
use taonet_consensus::{Control, Production, SnapshotManifest, WalEntry};

/// A revert to a checkpoint.
pub(crate) struct Revert {
    pub(crate) checkpoint: Saved,
    /// The number of the new branch.
    pub(crate) branch: u32,
    /// The offset of the node's clock from real time after the revert.
    pub(crate) offset_ms: i64,
}

/// The writes that move the database to another branch. They are valid until the store is next written to.
pub(crate) struct Difference {
    batch: WriteBatch,
    head: Head,
    /// The number of entries in the new log.
    logged: u64,
}

impl RocksStore {
    /// Computes the writes of a revert. Changes nothing, so the node can continue after an error.
    pub(crate) fn difference(&self, revert: &Revert) -> Result<Difference, Error> {
        let database = self.flushed();
        let Saved { database: saved, head, .. } = &revert.checkpoint;
        self.finish_pruning()?;
        self.require_space()?;

        let mut batch = WriteBatch::default();
        for column in Column::of_blocks() {
            self.compare(column, &revert.checkpoint, &mut batch)?;
        }

        let column = database.column(Column::Meta)?;

        let control = Control { production: Production::Manual { horizon: 0 }, offset_ms: revert.offset_ms };
        batch.put_cf(column, meta::HEAD, encode(head));

        batch.put_cf(column, meta::BRANCH, encode(&revert.branch));
        batch.put_cf(column, meta::CONTROL, encode(&control));
        for key in meta::OF_HISTORY.into_iter().chain([meta::MIGRATED]) {
            match saved.db.get_cf(saved.column(Column::Meta)?, key).map_err(|error| saved.failed(&error))? {
                Some(value) => batch.put_cf(column, key, value),
                None => batch.delete_cf(column, key),
            }
        }

        // The log must not be empty, or a node at block 0 would assume that it has lost its log.
        self.replace_wal(&mut batch, &[WalEntry::Joined])?;
        Ok(Difference { batch, head: head.clone(), logged: 1 })
    }

    /// Computes the writes that reset the database to block 0, but on `branch` and with `log`.
    pub(crate) fn difference_to_block_zero(
        &self,
        genesis: &Genesis,
        branch: u32,
        log: &[WalEntry],
    ) -> Result<Difference, Error> {
        let database = self.flushed();
        let mut batch = WriteBatch::default();
        self.finish_pruning()?;
        self.require_space()?;

        for column in Column::of_blocks() {
            batch.delete_range_cf(database.column(column)?, &[][..], &END[..]);
        }
        let head = put_block_zero(database, genesis, &mut batch)?;

        let column = database.column(Column::Meta)?;
        for key in
            meta::OF_HISTORY.into_iter().chain([meta::CONTROL, meta::PRODUCTION_CHANGED, meta::MIGRATED])
        {
            batch.delete_cf(column, key);
        }
        batch.put_cf(column, meta::BRANCH, encode(&branch));

        self.replace_wal(&mut batch, log)?;
        Ok(Difference { batch, head, logged: log.len() as u64 })
    }

    /// Computes the writes that let the node vote on a new branch, after its last block.
    pub(crate) fn difference_to_new_branch(&self, branch: u32) -> Result<Difference, Error> {
        let database = self.flushed();
        self.finish_pruning()?;
        self.require_space()?;

        let mut batch = WriteBatch::default();
        batch.put_cf(database.column(Column::Meta)?, meta::BRANCH, encode(&branch));
        self.replace_wal(&mut batch, &[WalEntry::Joined])?;

        Ok(Difference { batch, head: self.head.clone(), logged: 1 })
    }

    /// Carries out a revert, and syncs it to the disk. An error stops the node.
    pub(crate) fn revert(&mut self, difference: Difference) {
        self.try_revert(difference).unwrap_or_else(|error| fatal(error));
    }

    fn try_revert(&mut self, Difference { batch, head, logged }: Difference) -> Result<(), Error> {
        // The snapshot for joining nodes belongs to the old branch.
        let was_copying = self.copy.take().is_some();
        if was_copying || self.database.get::<SnapshotManifest>(Column::Meta, meta::SNAPSHOT)?.is_some() {
            self.reset_snapshot(None)?;
        }
        self.snapshot.take();

        // The batch may bring back entries that had expired, so compactions must drop none until the next pruning.
        *self.database.expiry.lock().unwrap_or_else(PoisonError::into_inner) = Kept::default();
        self.database.write(batch)?;

        self.head = head;
        self.next = logged;
        self.cache = TableCache::new();
        self.votes.clear();
        self.prepare_history()?;
        self.database.fsync_wal()
    }

    /// Adds the writes to `batch` that make a column equal to that of the checkpoint.
    fn compare(&self, column: Column, checkpoint: &Saved, batch: &mut WriteBatch) -> Result<(), Error> {
        let database = &self.database;
        let Saved { database: saved, head, .. } = checkpoint;

        if !saved.has(column) {
            batch.delete_range_cf(database.column(column)?, &[][..], &END[..]);
            return Ok(());
        }

        // If the checkpoint's last block is in the database, the blocks up to it that both have are the same.
        let has_common_blocks =
            column.is_by_height() && database.get::<u64>(Column::Heights, &head.id.0)?.is_some();
        let after_head = head.height.saturating_add(1).to_be_bytes();

        // A compaction may be dropping expired entries at this moment, so they count as missing.
        let kept = database.kept()?;

        // Below this height, a change of the setting `history` may have left gaps in either database.
        let theirs_kept =
            saved.get::<Kept>(Column::Meta, meta::KEPT)?.unwrap_or_else(|| Kept::after(head.height));
        let unbroken_from = match column {
            Column::Undo => kept.undo_deleted.max(theirs_kept.undo_deleted),
            _ => kept.blocks_from.max(theirs_kept.blocks_from),
        };

        // Walk through both columns in the order of their keys, as in a merge. `Less` means that only this database
        // has the key, and `Greater` that only the checkpoint has it.
        let handle = database.column(column)?;
        let mut ours = database.db.raw_iterator_cf(handle);
        let mut theirs = saved.db.raw_iterator_cf(saved.column(column)?);
        ours.seek_to_first();
        theirs.seek_to_first();

        loop {
            let order = match (ours.key(), theirs.key()) {
                (None, None) => break,
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (Some(our_key), Some(their_key)) => our_key.cmp(their_key),
            };

            match (order, ours.item(), theirs.item()) {
                (Ordering::Less, Some((key, _)), _) => batch.delete_cf(handle, key),
                (Ordering::Equal, Some((key, _)), _)
                    if has_common_blocks && (unbroken_from..=head.height).contains(&height_in(key)) =>
                {
                    ours.seek(after_head);
                    theirs.seek(after_head);
                    continue;
                }
                (Ordering::Equal, Some((key, old)), Some((_, new)))
                    if old == new && !kept.has_expired(column, key, old) => {}
                // The key is missing here, or has another value.
                (_, _, Some((key, value))) => batch.put_cf(handle, key, value),
                _ => {}
            }

            if order.is_le() {
                ours.next();
            }
            if order.is_ge() {
                theirs.next();
            }
        }

        ours.status().map_err(|error| database.failed(&error))?;
        theirs.status().map_err(|error| saved.failed(&error))
    }
}

#[cfg(test)]
mod tests;
