//! Reverts the open database to a checkpoint.
//!
//! Rules:
//! 1. A revert compares the database with that of the checkpoint, and writes the difference atomically (`journal.rs`).
//!    So a crash leaves the node either before the revert or after it. The checkpoint is only read.
//! 2. The same write begins a new *branch* of the chain. It drops the consensus log and the snapshot, because their
//!    signatures belong to the old branch. Block production becomes manual, so the node waits for a command.
//! 3. Where it is known which keys can differ, only those are compared (`scope.rs`).
//! 4. A node that follows a revert of its peers does not know the checkpoint. It goes back to block 0 instead, and
//!    keeps a copy of its chain ([`super::old_chains`]).
//! 5. After a lost quorum, a node begins a new branch in the same way, but keeps all its blocks and its settings.
//!
//! The driver (`driver/revert.rs`) moves to a branch in two steps. One of the three `difference` methods computes the
//! writes, and may fail without harm. `revert` then applies them. Nothing may be committed or logged between the two
//! steps. `Column::of_blocks` is every column except the snapshot, the log and `meta`, so a new key of `meta` that
//! belongs to the chain must be handled by hand here. `WalEntry::Joined` is the log entry that lets a node vote.

mod comparison;
mod scope;

use super::{
    RocksStore, TableCache,
    ancestors::CheckpointId,
    checkpoint::Saved,
    columns::{Column, encode, meta},
    fatal,
    journal::Journal,
    kept::Kept,
    open::put_block_zero,
    snapshot::END,
};
use crate::Error;
use comparison::Comparison;
use scope::Scope;
use std::sync::PoisonError;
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
    journal: Journal,
    /// The checkpoint that the database equals afterwards, if any.
    checkpoint: Option<CheckpointId>,
    head: Head,
    /// The number of entries in the new log.
    logged: u64,
}

impl RocksStore {
    /// Computes the writes of a revert. Changes nothing, so the node can continue after an error.
    pub(crate) fn difference(&self, revert: &Revert) -> Result<Difference, Error> {
        let database = self.flushed();
        let Saved { id, database: saved, head, .. } = &revert.checkpoint;
        self.finish_pruning()?;
        self.require_space()?;

        let mut journal = self.compare(&revert.checkpoint)?.journal;
        let batch = &mut journal.batch;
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
        self.replace_wal(batch, &[WalEntry::Joined])?;
        Ok(Difference { journal, checkpoint: Some(id.clone()), head: head.clone(), logged: 1 })
    }

    /// Computes the writes that reset the database to block 0, but on `branch` and with `log`.
    pub(crate) fn difference_to_block_zero(
        &self,
        genesis: &Genesis,
        branch: u32,
        log: &[WalEntry],
    ) -> Result<Difference, Error> {
        let database = self.flushed();
        let mut journal = Journal::default();
        let batch = &mut journal.batch;
        self.finish_pruning()?;
        self.require_space()?;

        for column in Column::of_blocks() {
            batch.delete_range_cf(database.column(column)?, &[][..], &END[..]);
        }
        let head = put_block_zero(database, genesis, batch)?;

        let column = database.column(Column::Meta)?;
        for key in
            meta::OF_HISTORY.into_iter().chain([meta::CONTROL, meta::PRODUCTION_CHANGED, meta::MIGRATED])
        {
            batch.delete_cf(column, key);
        }
        batch.put_cf(column, meta::BRANCH, encode(&branch));

        self.replace_wal(batch, log)?;
        Ok(Difference { journal, checkpoint: None, head, logged: log.len() as u64 })
    }

    /// Computes the writes that let the node vote on a new branch, after its last block.
    pub(crate) fn difference_to_new_branch(&self, branch: u32) -> Result<Difference, Error> {
        let database = self.flushed();
        self.finish_pruning()?;
        self.require_space()?;

        let mut journal = Journal::default();
        let batch = &mut journal.batch;
        batch.put_cf(database.column(Column::Meta)?, meta::BRANCH, encode(&branch));
        self.replace_wal(batch, &[WalEntry::Joined])?;

        Ok(Difference { journal, checkpoint: None, head: self.head.clone(), logged: 1 })
    }

    /// Carries out a revert, and syncs it to the disk. An error stops the node.
    pub(crate) fn revert(&mut self, difference: Difference) {
        self.try_revert(difference).unwrap_or_else(|error| fatal(error));
    }

    fn try_revert(
        &mut self,
        Difference { journal, checkpoint, head, logged }: Difference,
    ) -> Result<(), Error> {
        // The snapshot for joining nodes belongs to the old branch.
        let was_copying = self.copy.take().is_some();
        if was_copying || self.database.get::<SnapshotManifest>(Column::Meta, meta::SNAPSHOT)?.is_some() {
            self.reset_snapshot(None)?;
        }
        self.snapshot.take();

        // The revert may bring back entries that had expired, so compactions must drop none until the next pruning.
        *self.database.expiry.lock().unwrap_or_else(PoisonError::into_inner) = Kept::default();
        journal.write(&self.database)?;

        match checkpoint {
            Some(checkpoint) => self.database.ancestors.revert_to(checkpoint),
            None => self.database.ancestors.clear(),
        }

        self.head = head;
        self.next = logged;
        self.cache = TableCache::new();
        self.unwritten.clear();
        self.prepare_history()?;
        self.database.fsync_wal()
    }

    /// Compares the columns of the chain with those of a checkpoint.
    fn compare<'a>(&'a self, checkpoint: &'a Saved) -> Result<Comparison<'a>, Error> {
        let scope = Scope::of(&self.database, self.head.height, checkpoint)?;

        let mut comparison = Comparison::new(&self.database, checkpoint, self.free_mib)?;
        for column in Column::of_blocks() {
            comparison.compare(column, &scope.in_column(column))?;
        }
        Ok(comparison)
    }
}

#[cfg(test)]
mod tests;
