//! Thins out the history of a node that is no archive.
//!
//! | what | is kept for | and then |
//! |---|---|---|
//! | a state | `history` blocks | only just before and after an epoch, within [`MAX_EPOCH_BYTES`] |
//! | a block | [`BLOCKS_PER_UNDO`] times as long | unless it is empty, within [`MAX_OLD_BLOCK_BYTES`] |
//!
//! Blocks outlive states so that a peer that was offline for more than a few minutes can still catch up by replaying
//! them. A peer that has missed even more needs a snapshot or an archive node. The states around epochs are kept so
//! that `explain` can run an old epoch again, which a stored summary would not allow.
//!
//! Rules:
//! 1. A separate thread prunes, [`STEPS`] times in `history` blocks. Each of its batches includes the new bounds
//!    ([`Kept`]), so it may be killed at any moment. Whatever replaces the chain waits for it first.
//! 2. The blocks between two states that stay are a *span*. Each key that a span changes keeps only its value from
//!    before the span, under the span's first height. A *mark* under that height says that the state before it can be
//!    read. Each batch begins a new span.
//! 3. A deletion makes the next compaction rewrite its whole column. So the large columns are cut rarely.
//! 4. `revert/scope.rs` derives the keys that pruning has written from the bounds before and after it.

use super::{
    BATCH_BYTES, BLOCKS_PER_UNDO, DEFAULT_HISTORY, History, Results, RocksStore,
    columns::{Column, Database, encode, meta, old_block_key, state_mark},
    kept::Kept,
    old_blocks::OldBlock,
    versions::{Shards, height_in},
};
use crate::Error;
use rocksdb::WriteBatch;
use std::{
    sync::Arc,
    thread::{self, JoinHandle},
};
use taonet_chain::{CommittedBlock, Event, params::ParamId};

/// The size limit for the old blocks that are not empty, with their results and before compression.
const MAX_OLD_BLOCK_BYTES: u64 = 256 << 20;
/// The size limit for the states around old epochs, before compression.
const MAX_EPOCH_BYTES: u64 = 256 << 20;
/// How often the history is pruned within its own length. Old blocks are deleted in as many parts of their limit.
const STEPS: u64 = 10;

/// How much a node keeps beyond its recent history.
#[derive(Clone, Copy)]
pub(super) struct ByteLimits {
    pub(super) old_blocks: u64,
    pub(super) epochs: u64,
}

impl ByteLimits {
    /// Whoever shortens the history wants to save space, so these limits shrink with it.
    pub(super) fn of(history: History) -> ByteLimits {
        let blocks = match history {
            History::Blocks(count) => count.min(DEFAULT_HISTORY),
            History::Archive => DEFAULT_HISTORY,
        };
        ByteLimits {
            old_blocks: MAX_OLD_BLOCK_BYTES * blocks / DEFAULT_HISTORY,
            epochs: MAX_EPOCH_BYTES * blocks / DEFAULT_HISTORY,
        }
    }
}

/// The thread that prunes, or has pruned last. Dropping this value waits for it.
#[derive(Default)]
pub(super) struct PruningThread(Option<JoinHandle<Result<(), Error>>>);

impl PruningThread {
    fn join(&mut self) -> Result<(), Error> {
        let Some(thread) = self.0.take() else { return Ok(()) };
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

impl Drop for PruningThread {
    fn drop(&mut self) {
        if let Some(Ok(Err(error))) = self.0.take().map(JoinHandle::join) {
            tracing::warn!("failed to prune the history: {error}");
        }
    }
}

/// The first of the `count` blocks that end at `head`.
const fn first_of_last(count: u64, head: u64) -> u64 {
    head.saturating_add(1).saturating_sub(count)
}

impl RocksStore {
    /// Records the bounds of the history and completes its index, where the database lacks them.
    pub(super) fn prepare_history(&self) -> Result<(), Error> {
        let database = &self.database;
        let head = self.head.height;
        let history = match self.history {
            History::Blocks(count) => Some(count),
            History::Archive => None,
        };

        let stored = database.get::<Kept>(Column::Meta, meta::KEPT)?;
        if stored.as_ref().is_none_or(|kept| kept.history != history) {
            let mut kept = stored.map_or_else(|| Kept::measure(database, head), Ok)?;
            kept.history = history;

            // The blocks that an earlier setting has kept stay, because the change may be a mistake.
            let recent = history.unwrap_or(u64::MAX).saturating_mul(BLOCKS_PER_UNDO);
            kept.blocks_from = kept.blocks_from.max(first_of_last(recent, head));
            database.put(Column::Meta, meta::KEPT, &kept)?;
        }

        database.complete_undo_index(database.kept()?.undo_from..head.saturating_add(1), self.free_mib)
    }

    /// Starts to prune, if the last `written` blocks have completed a step.
    pub(super) fn prune_if_due(&self, written: u64) -> Result<(), Error> {
        let History::Blocks(history) = self.history else { return Ok(()) };
        let head = self.head.height;
        let step = (history / STEPS).max(1);
        if head <= history || head % step >= written {
            return Ok(());
        }

        self.finish_pruning()?;
        let job = Pruning {
            database: Arc::clone(&self.database),
            kept: self.database.kept()?,
            limits: self.limits,
            history,
        };

        // Whole steps make the result independent of how the blocks were grouped.
        let thread = thread::Builder::new().name("prune".into()).spawn(move || job.run(head - head % step));
        let thread = thread
            .map_err(|error| Error::storage(self.dir(), format!("failed to start a thread: {error}")))?;
        self.pruning.replace(PruningThread(Some(thread)));
        Ok(())
    }

    pub(super) fn finish_pruning(&self) -> Result<(), Error> {
        self.pruning.take().join()
    }
}

/// Whether an event marks the end of a subnet's epoch. Setting the tempo does, because it restarts the count.
fn ends_epoch(event: &Event) -> bool {
    match event {
        Event::EpochRan { .. } | Event::EpochSkipped { .. } => true,
        Event::ParamSet { setting, .. } => setting.param == ParamId::tempo,
        _ => false,
    }
}

struct Pruning {
    database: Arc<Database>,
    kept: Kept,
    limits: ByteLimits,
    history: u64,
}

impl Pruning {
    fn run(mut self, head: u64) -> Result<(), Error> {
        // The states come first, because only the results of their blocks tell where the epochs are.
        let end = first_of_last(self.history, head);
        while self.kept.undo_from < end {
            self.thin_states(end)?;
        }

        let end = first_of_last(self.history.saturating_mul(BLOCKS_PER_UNDO), head);
        while self.kept.blocks_from < end {
            self.thin_blocks(end)?;
        }

        if self.kept.epoch_bytes > self.limits.epochs {
            self.drop_oldest_epochs()?;
        }
        if self.kept.old_block_bytes > self.limits.old_blocks {
            self.drop_oldest_blocks()?;
        }

        self.database.expire(self.kept)
    }

    /// Turns one batch of the undo records below `end` into spans.
    fn thin_states(&mut self, mut end: u64) -> Result<(), Error> {
        let database = &*self.database;
        let column = database.column(Column::EpochStates)?;
        let first = self.kept.undo_from;

        let mut batch = WriteBatch::default();
        let mut shards = Shards::default();
        let mut bytes = 0;
        let mut span = first;
        let mut follows_epoch = false;
        for block in database.with_results(Column::Undo, first..end)? {
            let block = block?;
            if bytes >= BATCH_BYTES {
                end = block.height;
                break;
            }

            let results: Results = database.decode(Column::Results, &block.results)?;
            let has_epoch = results.events.iter().any(ends_epoch);
            if has_epoch || follows_epoch {
                span = block.height;
                batch.put_cf(column, state_mark(span), encode(&0u64));
            }
            follows_epoch = has_epoch;

            database.for_each_old_value(&block.value, |old| {
                shards.add(old.key, span, || {
                    bytes += old.key.len() + old.value.map_or(0, <[u8]>::len);
                    old.value.map(<[u8]>::to_vec)
                });
            })?;
        }

        // The first mark accounts for the whole batch.
        shards.put(&mut batch, column);
        let size = batch.size_in_bytes() as u64;
        batch.put_cf(column, state_mark(first), encode(&size));
        self.kept.epoch_bytes += size;
        self.kept.undo_from = end;

        if end - self.kept.undo_deleted >= self.history {
            database.delete_heights(&mut batch, Column::Undo, self.kept.undo_deleted..end)?;
            self.kept.undo_deleted = end;
        }
        self.write(batch)
    }

    /// Deletes one batch of the blocks below `end`, and moves those that are not empty to the column `old-blocks`.
    fn thin_blocks(&mut self, mut end: u64) -> Result<(), Error> {
        let database = &*self.database;
        let first = self.kept.blocks_from;

        let mut batch = WriteBatch::default();
        for block in database.with_results(Column::Blocks, first..end)? {
            let block = block?;
            if batch.size_in_bytes() >= BATCH_BYTES {
                end = block.height;
                break;
            }
            if database.decode::<Results>(Column::Results, &block.results)?.is_of_empty_block() {
                continue;
            }

            let id = database.decode::<CommittedBlock>(Column::Blocks, &block.value)?.block.id();
            batch.put_cf(database.column(Column::Index)?, old_block_key(&id), encode(&block.height));

            let old = encode(&OldBlock { committed: block.value, results: block.results });
            self.kept.old_block_bytes += old.len() as u64;
            batch.put_cf(database.column(Column::OldBlocks)?, block.height.to_be_bytes(), old);
        }

        database.delete_heights(&mut batch, Column::Blocks, first..end)?;
        database.delete_heights(&mut batch, Column::Results, first..end)?;
        self.kept.pruned.add(first..end);
        self.kept.blocks_from = end;
        self.write(batch)
    }

    /// Lets the oldest spans expire, until the others are within their limit.
    fn drop_oldest_epochs(&mut self) -> Result<(), Error> {
        let database = &*self.database;
        let marks = state_mark(self.kept.epochs_from)..state_mark(self.kept.undo_from);

        self.kept.epochs_from = self.kept.undo_from;
        for mark in database.range(Column::EpochStates, marks)? {
            let (key, value) = mark?;
            let batch_size: u64 = database.decode(Column::EpochStates, &value)?;
            if batch_size > 0 && self.kept.epoch_bytes <= self.limits.epochs {
                self.kept.epochs_from = height_in(&key);
                break;
            }
            self.kept.epoch_bytes = self.kept.epoch_bytes.saturating_sub(batch_size);
        }

        self.write(WriteBatch::default())
    }

    /// Deletes the oldest blocks, until the others are a step below their limit.
    fn drop_oldest_blocks(&mut self) -> Result<(), Error> {
        let database = &*self.database;
        let target = self.limits.old_blocks - self.limits.old_blocks / STEPS;
        let first = self.kept.old_blocks_from;

        for block in database.by_height(Column::OldBlocks, first..u64::MAX)? {
            let (height, value) = block?;
            if self.kept.old_block_bytes <= target {
                break;
            }
            self.kept.old_block_bytes = self.kept.old_block_bytes.saturating_sub(value.len() as u64);
            self.kept.old_blocks_from = height + 1;
        }

        let mut batch = WriteBatch::default();
        database.delete_heights(&mut batch, Column::OldBlocks, first..self.kept.old_blocks_from)?;
        self.write(batch)
    }

    fn write(&self, mut batch: WriteBatch) -> Result<(), Error> {
        batch.put_cf(self.database.column(Column::Meta)?, meta::KEPT, encode(&self.kept));
        self.database.write(batch)
    }
}
