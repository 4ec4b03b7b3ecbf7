//! Stores one snapshot beside the state, for nodes that join the network (see [`taonet_consensus::snapshot`]).
//!
//! Rules:
//! 1. An entry is stored under a key with two parts: the chunk number, then the entry's state key. So each chunk is a
//!    contiguous range of the column. The chunk number alone is also used as a key. This key is the chunk's *mark*, and
//!    it exists only if the chunk is complete.
//! 2. The manifest in the column `meta` describes the snapshot. When a node takes a snapshot, it writes the manifest
//!    last, so that an interrupted snapshot does not count. When a node downloads a snapshot, it writes the manifest
//!    first, and the marks record the progress. Each mark is written in one batch with its chunk.
//! 3. A separate thread takes the snapshot, because copying a large state takes minutes and consensus must go on
//!    meanwhile. The thread reads from a fixed view of the state, which is created before [`StateCopy::start`] returns.
//!    The copy bypasses RocksDB's write-ahead log, because consensus waits whenever that log is synced to disk, and
//!    more data would make the wait longer. Instead, the copy is flushed to disk before the manifest is written.
//! 4. Installing a snapshot takes one batch, which writes the state, the head, the consensus log and the changes of the
//!    authority set. The batch also deletes all stored blocks.
//!
//! The `Store` methods in `mod.rs` call these functions, after they have written pending blocks and dropped the cached
//! description where needed. A node that serves a snapshot uses `StateCopy::start` and then `try_chunk`. A node that
//! joins uses `reset_snapshot` with the manifest, `try_put_chunk` for each chunk, and `try_install`. Nothing is
//! verified here: consensus passes only verified chunks, and installs only a complete snapshot.

use super::{
    BATCH_BYTES, RocksStore,
    columns::{Column, Database, encode, meta},
};
use crate::Error;
use rocksdb::{Direction, IteratorMode, Snapshot as View, WriteBatch, WriteOptions};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
        mpsc,
    },
    thread::{self, JoinHandle},
};
use taonet_chain::{
    AuthoritySetChange, Head,
    state::{
        Changes,
        chunks::{Entry as StateEntry, chunk_of},
    },
};
use taonet_consensus::{Chunk, Snapshot, SnapshotManifest, WalEntry};

/// A key that sorts after every real key in every column.
pub(super) const END: [u8; 64] = [u8::MAX; 64];

impl RocksStore {
    pub(super) fn try_snapshot(&self) -> Result<Option<Snapshot>, Error> {
        let Some(manifest) = self.database.get::<SnapshotManifest>(Column::Meta, meta::SNAPSHOT)? else {
            return Ok(None);
        };

        let column = self.database.column(Column::Snapshot)?;
        // `wanted` lists the chunks that are not empty.
        let mut missing = manifest.wanted();
        for index in manifest.wanted() {
            let mark = self.database.db.get_pinned_cf(column, index.to_be_bytes());
            if mark.map_err(|error| self.database.failed(&error))?.is_some() {
                missing.remove(&index);
            }
        }
        Ok(Some(Snapshot { manifest, missing }))
    }

    /// The entries of a chunk, starting at the key `from`.
    pub(super) fn try_chunk<'a>(
        &'a self,
        index: u16,
        from: &[u8],
    ) -> Result<impl Iterator<Item = Result<StateEntry, Error>> + use<'a>, Error> {
        let prefix = index.to_be_bytes();
        let column = self.database.column(Column::Snapshot)?;
        let from = key_in(index, from);
        let entries = self.database.db.iterator_cf(column, IteratorMode::From(&from, Direction::Forward));

        let entries = entries.map(move |entry| {
            let (key, value) = entry.map_err(|error| self.database.failed(&error))?;
            Ok(key.strip_prefix(&prefix).map(|key| (key.to_vec(), value.into_vec())))
        });
        // The iteration ends where the next chunk begins. The mark of a complete chunk has an empty key and is skipped.
        let entries = entries.map_while(Result::transpose);
        Ok(entries.filter(|entry| !matches!(entry, Ok((key, _)) if key.is_empty())))
    }

    /// Deletes the stored snapshot. If `manifest` is given, stores it as the start of a new download.
    pub(super) fn reset_snapshot(&self, manifest: Option<&SnapshotManifest>) -> Result<(), Error> {
        let mut batch = WriteBatch::default();
        let column = self.database.column(Column::Meta)?;
        match manifest {
            Some(manifest) => batch.put_cf(column, meta::SNAPSHOT, encode(manifest)),
            None => batch.delete_cf(column, meta::SNAPSHOT),
        }

        batch.delete_range_cf(self.database.column(Column::Snapshot)?, &[][..], &END[..]);
        self.database.write(batch)
    }

    pub(super) fn try_put_chunk(&self, chunk: &Chunk) -> Result<(), Error> {
        let column = self.database.column(Column::Snapshot)?;
        let mut batch = WriteBatch::default();
        batch.put_cf(column, chunk.index.to_be_bytes(), []);
        for (key, value) in &chunk.entries {
            batch.put_cf(column, key_in(chunk.index, key), value);
        }
        self.database.write(batch)
    }

    /// Installs the snapshot, if there is one, and returns its last block.
    pub(super) fn try_install(
        &self,
        set_changes: &[AuthoritySetChange],
        log: &[WalEntry],
    ) -> Result<Option<Head>, Error> {
        let Some(manifest) = self.database.get::<SnapshotManifest>(Column::Meta, meta::SNAPSHOT)? else {
            return Ok(None);
        };
        self.finish_pruning()?;
        self.require_space()?;

        let head = manifest.head();
        let mut batch = WriteBatch::default();
        for column in Column::of_blocks() {
            batch.delete_range_cf(self.database.column(column)?, &[][..], &END[..]);
        }

        // Copy the entries into the state, without their chunk numbers. Keys that are only a chunk number are
        // marks.
        let state = self.database.column(Column::State)?;
        let snapshot = self.database.column(Column::Snapshot)?;
        for entry in self.database.db.iterator_cf(snapshot, IteratorMode::Start) {
            let (key, value) = entry.map_err(|error| self.database.failed(&error))?;
            if let Some((_chunk, key)) = key.split_at_checked(size_of::<u16>())
                && !key.is_empty()
            {
                batch.put_cf(state, key, value);
            }
        }

        for set_change in set_changes {
            let column = self.database.column(Column::SetChanges)?;
            batch.put_cf(column, set_change.height().to_be_bytes(), encode(set_change));
        }
        batch.put_cf(self.database.column(Column::Heights)?, head.id.0, encode(&head.height));
        batch.put_cf(self.database.column(Column::Meta)?, meta::HEAD, encode(&head));

        for key in meta::OF_HISTORY {
            batch.delete_cf(self.database.column(Column::Meta)?, key);
        }
        self.replace_wal(&mut batch, log)?;
        self.database.write(batch)?;
        self.database.fsync_wal()?;
        Ok(Some(head))
    }
}

/// The key of an entry in a chunk.
fn key_in(chunk: u16, key: &[u8]) -> Vec<u8> {
    [&chunk.to_be_bytes(), key].concat()
}

/// A snapshot that is being taken, or is complete. Dropping this value stops and joins the thread, so that the thread
/// cannot write to the column afterwards.
pub(super) struct StateCopy {
    stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl StateCopy {
    /// Starts to copy the state that `manifest` describes. That state is the current state with `differences` applied.
    pub(super) fn start(
        database: &Arc<Database>,
        free_mib: u64,
        manifest: SnapshotManifest,
        differences: Changes,
    ) -> Result<StateCopy, Error> {
        let stopped = Arc::new(AtomicBool::new(false));
        let (started, is_started) = mpsc::sync_channel(1);
        let job = CopyJob { database: Arc::clone(database), free_mib, stopped: Arc::clone(&stopped) };

        let body = move || {
            let state = job.database.db.snapshot();
            let _ = started.send(());
            if let Err(error) = job.run(&state, &manifest, &differences) {
                tracing::warn!("failed to take a snapshot for joining nodes: {error}");
                job.discard();
            }
        };

        let thread = thread::Builder::new().name("snapshot".into()).spawn(body);
        let thread = thread
            .map_err(|error| Error::storage(&database.dir, format!("failed to start a thread: {error}")))?;

        // Wait until the thread has its fixed view of the state. This fails only if the thread has already ended.
        let _ = is_started.recv();
        Ok(StateCopy { stopped, thread: Some(thread) })
    }

    pub(super) fn is_running(&self) -> bool {
        self.thread.as_ref().is_some_and(|thread| !thread.is_finished())
    }

    /// Waits until the copy is complete.
    pub(super) fn join(&mut self) {
        if let Some(thread) = self.thread.take() {
            // The result can be ignored, because any error or panic of the thread has already been logged.
            let _ = thread.join();
        }
    }
}

impl Drop for StateCopy {
    fn drop(&mut self) {
        self.stopped.store(true, Relaxed);
        self.join();
    }
}

/// What the thread of a [`StateCopy`] needs.
struct CopyJob {
    database: Arc<Database>,
    free_mib: u64,
    stopped: Arc<AtomicBool>,
}

impl CopyJob {
    fn run(&self, state: &View<'_>, manifest: &SnapshotManifest, differences: &Changes) -> Result<(), Error> {
        let database = &*self.database;
        let column = database.column(Column::Snapshot)?;
        self.require_room()?;

        // Copy the state, except for the keys whose values come from `differences`.
        let mut batch = WriteBatch::default();
        for entry in state.iterator_cf(database.column(Column::State)?, IteratorMode::Start) {
            let (key, value) = entry.map_err(|error| database.failed(&error))?;
            if !differences.contains_key(&*key) {
                batch.put_cf(column, key_in(chunk_of(&key), &key), value);
            }
            if batch.size_in_bytes() >= BATCH_BYTES {
                if self.stopped.load(Relaxed) {
                    return Ok(());
                }
                self.write(std::mem::take(&mut batch))?;
            }
        }

        for (key, value) in differences {
            if let Some(value) = value {
                batch.put_cf(column, key_in(chunk_of(key), key), value);
            }
        }

        // Mark all chunks as complete.
        for index in manifest.wanted() {
            batch.put_cf(column, index.to_be_bytes(), []);
        }
        self.write(batch)?;

        // The snapshot counts once its manifest is written, so the data must be on the disk before that.
        database.db.flush_cf(column).map_err(|error| database.failed(&error))?;
        if self.stopped.load(Relaxed) { Ok(()) } else { database.put(Column::Meta, meta::SNAPSHOT, manifest) }
    }

    /// Checks that the disk has room for a whole copy, and for the blocks that are committed meanwhile. The node stops
    /// if less than `free_mib` is free, so the copy must leave at least that much.
    fn require_room(&self) -> Result<(), Error> {
        let database = &*self.database;
        let size = database
            .db
            .property_int_value_cf(database.column(Column::State)?, "rocksdb.estimate-live-data-size");
        let size_mib = size.map_err(|error| database.failed(&error))?.unwrap_or(0) >> 20;
        database.require_space(size_mib.saturating_add(self.free_mib.saturating_mul(2)))
    }

    /// Deletes an incomplete copy.
    fn discard(&self) {
        if let Ok(column) = self.database.column(Column::Snapshot) {
            let mut batch = WriteBatch::default();
            batch.delete_range_cf(column, &[][..], &END[..]);
            // If this fails, the incomplete copy is deleted when the next snapshot begins.
            let _ = self.database.write(batch);
        }
    }

    /// Writes a batch without RocksDB's own log, whose syncs consensus waits for.
    fn write(&self, batch: WriteBatch) -> Result<(), Error> {
        self.database.require_space(self.free_mib)?;
        let mut options = WriteOptions::default();
        options.disable_wal(true);
        self.database.db.write_opt(batch, &options).map_err(|error| self.database.failed(&error))
    }
}
