//! The database of a node: RocksDB, with one atomic batch for each block.
//!
//! Rules:
//! 1. One batch writes the state, the block, its results, the index, the undo record and the head. **The same batch
//!    replaces the consensus write-ahead log (WAL) of the finished height.** These parts are therefore always
//!    consistent, and a restart needs no repair.
//! 2. Data survives a process crash as soon as it is written. It survives a power failure only after the next
//!    `sync_wal`. The replica (the consensus state machine) calls `sync_wal` after each block that it decides. While
//!    catching up, it makes one call for many blocks. With `--no-sync`, the call does not wait for the disk.
//! 3. The disk must have free space when a node starts and before each commit. If space is
//!    short, the store fails before it writes. So the WAL stays intact, and the node can continue later.
//! 4. The store is used by the *driver* thread, which runs the replica. If the store fails, `fatal` unwinds that
//!    thread, and the node stops. Other threads read through a `Reader`, which returns errors instead and never stops
//!    the node.
//! 5. Three threads write: the driver thread, one that copies the state for snapshot sync (`snapshot`), and one that
//!    prunes the history (`prune`).
//! 6. After `RocksStore::group_commits`, consecutive blocks share a batch. A state key that several of these blocks
//!    change is written only once. The store writes the batch before any operation that needs the database to be up to
//!    date. Until the batch is written, readers do not see its blocks, and a crash loses them. Afterwards, the
//!    database reads as if each block had been written on its own.
//! 7. Likewise, three kinds of WAL records share a batch with the next record of another kind, or wait for the next
//!    `sync_wal`: received votes, the start of a height, and the block that the node has built. The node sends nothing
//!    that it has signed before that. So after a crash it starts the height and builds a block again, and peers send
//!    their votes again. If the height is decided first, as with a single authority, they are never written.
//!
//! An *undo record* holds the old values of the keys that a block changed. `past.rs` reads earlier states from these
//! records, and `prune.rs` says how long states and blocks are kept. An archive node keeps everything.
//!
//! The replica calls the store through the trait `Store`. Read `try_commit` first, which adds a block to the `Group`,
//! and then `write`. Code that reads blocks or scans the state in RocksDB must go through `flushed`, or it misses the
//! group. `snapshot.rs`, `revert.rs` and `old_chains.rs` add further methods to `RocksStore`. Whatever replaces the
//! state must also reset what this struct keeps in memory: `head`, `cache`, `next` and `unwritten`, and the
//! database's `ancestors`.

mod ancestors;
mod bounds;
mod cache;
mod checkpoint;
mod columns;
mod damaged_log;
mod empty;
mod expiry;
mod format2;
mod journal;
mod kept;
mod lock;
mod migration;
mod old_blocks;
mod old_chains;
mod open;
mod past;
mod progress;
mod prune;
mod ranges;
mod reader;
mod revert;
mod saved;
mod snapshot;
mod stopped;
mod undo;
mod versions;

#[cfg(test)]
pub(crate) mod tests;

pub use bounds::bounds_of;
pub(crate) use checkpoint::{CheckpointInfo, Checkpoints, MAX_CHECKPOINTS, is_valid_name};
pub(crate) use columns::Location;
pub use columns::{Results, Syncs};
pub(crate) use format2::NOT_RECORDED;
pub(crate) use migration::Migration;
pub use old_blocks::ROUTINE_EVENTS;
pub(crate) use old_blocks::number_of;
pub(crate) use old_chains::OldChains;
pub(crate) use open::writer;
pub(crate) use past::{PastCache, StateAt};
pub use progress::ProgressNote;
pub(crate) use reader::{Reader, View};
pub(crate) use revert::{Difference, Revert};
pub use saved::Saved;
pub use stopped::StoredChain;

use crate::Error;
use cache::TableCache;
use columns::{Column, Database, encode, logs_key, meta, within};
use prune::{ByteLimits, PruningThread};
use rocksdb::{Direction, IteratorMode, WriteBatch};
use snapshot::StateCopy;
use std::{
    borrow::Cow,
    cell::{OnceCell, RefCell},
    panic,
    path::{Path, PathBuf},
    sync::{Arc, Once},
};
use taonet_chain::{
    AuthoritySetChange, CommittedBlock, Event, Genesis, Head, Outcome, contracts, next_head,
    state::{Changes, MemoryState, StateRead, chunks::Entry as StateEntry},
};
use taonet_consensus::{
    Chunk, Control, Snapshot, SnapshotManifest, Store, Time, WalEntry, store::changes_authorities,
};
use versions::Shards;

/// The number of undo records that are kept by default. They cover four minutes at a block time of 250 ms, or three
/// hours at 12 s.
pub const DEFAULT_HISTORY: u64 = 1_000;
/// The ratio of stored blocks to stored undo records. Blocks are small, so this is cheap. With the default history a
/// peer that is 10,000 blocks behind can still catch up block by block.
pub const BLOCKS_PER_UNDO: u64 = 12;
/// The free disk space that a node requires by default, in MiB. This is many times the space needed to write the
/// largest batch, including RocksDB's own log and a compaction.
pub(crate) const DEFAULT_FREE_MIB: u64 = 64;
/// The maximum number of blocks in one batch. A development node at full speed produces this many blocks in about a
/// tenth of a second.
const MAX_GROUP_BLOCKS: u64 = 512;
/// A batch of several blocks is written as soon as it has this many bytes.
const MAX_GROUP_BYTES: usize = 2 << 20;
/// Long work is written in batches of about this many bytes, so that it needs little memory.
const BATCH_BYTES: usize = 1 << 20;

/// How much of the past is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum History {
    /// Keep the undo records of this many recent blocks.
    Blocks(u64),
    /// Keep all blocks and undo records.
    Archive,
}

/// Stops the node by unwinding the driver thread, without printing a panic message.
pub(crate) fn fatal(reason: Error) -> ! {
    panic::resume_unwind(Box::new(reason))
}

/// The store of a replica. Its [`Store`] methods never return errors; they stop the node instead.
pub struct RocksStore {
    database: Arc<Database>,
    history: History,
    limits: ByteLimits,
    pruning: RefCell<PruningThread>,
    head: Head,
    /// The sequence number of the next WAL record to be written.
    next: u64,
    /// The records at the end of the WAL that are not written yet (rule 7).
    unwritten: Vec<WalEntry>,
    /// The free space that every commit requires, in MiB.
    free_mib: u64,
    /// The snapshot that is being taken, or was taken last.
    copy: Option<StateCopy>,
    /// Caches the description of the stored snapshot until the snapshot changes. Every snapshot request from a peer
    /// needs the description, and building it takes one database read per chunk.
    snapshot: OnceCell<Option<Snapshot>>,
    cache: TableCache,
    /// How many blocks may share a batch.
    group_size: u64,
    /// The blocks that wait to be written together.
    group: RefCell<Option<Group>>,
}

/// Blocks that are committed, but not written yet.
#[derive(Default)]
struct Group {
    blocks: u64,
    /// The writes of these blocks, except for `state`, `control` and the head. Later blocks overwrite those values, so
    /// only their final versions are added when the batch is written.
    batch: WriteBatch,
    state: Changes,
    undo_index: Shards<undo::Offset>,
    control: Option<Control>,
}

impl RocksStore {
    /// Opens the database in `dir`, or creates it from `genesis`. A database of an earlier release is migrated.
    pub fn open(dir: &Path, genesis: &Genesis, history: History) -> Result<RocksStore, Error> {
        // The caller has had no chance to say how much space must stay free.
        let mut store = RocksStore::open_with(dir, genesis, history, Syncs::On, 0, Migration::of(dir)?)?;
        store.free_mib = DEFAULT_FREE_MIB;
        Ok(store)
    }

    /// Like [`RocksStore::open`]. With less than `free_mib` of free space, it fails before it changes the database.
    pub(crate) fn open_with(
        dir: &Path,
        genesis: &Genesis,
        history: History,
        syncs: Syncs,
        free_mib: u64,
        migration: Option<Migration>,
    ) -> Result<RocksStore, Error> {
        match migration {
            Some(migration) => migration.begin(dir, genesis, free_mib)?,
            None if dir.exists() => columns::require_space(dir, free_mib)?,
            None => {}
        }

        let database = open::open(dir, genesis, syncs)?;
        journal::finish(&database)?;

        let head = database.get(Column::Meta, meta::HEAD)?;
        let head = head.ok_or_else(|| database.corrupt(Column::Meta, "the last block is missing"))?;
        let next = database.entries::<WalEntry>(Column::Log)?.len() as u64;

        let database = Arc::new(database);
        let store = RocksStore {
            database,
            history,
            limits: ByteLimits::of(history),
            pruning: RefCell::default(),
            head,
            next,
            unwritten: Vec::new(),
            free_mib,
            copy: None,
            snapshot: OnceCell::new(),
            cache: TableCache::new(),
            group_size: 1,
            group: RefCell::default(),
        };

        store.require_space()?;
        store.prepare_history()?;
        Ok(store)
    }

    /// Lets consecutive blocks or WAL records share a batch from now on.
    pub(crate) fn group_commits(&mut self) {
        self.group_size = MAX_GROUP_BLOCKS;
    }

    /// The height of the last block that readers see.
    pub(crate) fn written_height(&self) -> u64 {
        self.head.height - self.group.borrow().as_ref().map_or(0, |group| group.blocks)
    }

    /// Writes the blocks that are not written yet.
    pub(crate) fn flush(&self) {
        if let Some(group) = self.group.take() {
            self.write(group).unwrap_or_else(|error| fatal(error));
        }
    }

    /// Writes the pending blocks, and returns the database.
    fn flushed(&self) -> &Database {
        self.flush();
        &self.database
    }

    /// The number of the chain's current branch. It is 0 at first, and grows with each revert to a checkpoint.
    pub fn branch(&self) -> Result<u32, Error> {
        Ok(self.database.get(Column::Meta, meta::BRANCH)?.unwrap_or_default())
    }

    /// The directory of the database.
    pub(crate) fn dir(&self) -> &Path {
        &self.database.dir
    }

    /// A reader for other threads.
    pub fn reader(&self) -> Reader {
        self.flush();
        Reader::new(Arc::clone(&self.database))
    }

    /// Adds a block to the current group, and writes the group if it is full.
    fn try_commit(
        &mut self,
        committed: &CommittedBlock,
        outcome: &Outcome,
        log: &[WalEntry],
    ) -> Result<(), Error> {
        let head = next_head(&committed.block, outcome);

        // Read the old values before the cache and the group get the new ones. This list is sorted by key, so it has
        // the same encoding as the map `Changes`.
        let undo: Vec<_> = outcome.changes.keys().map(|key| (key, self.get_ref(key))).collect();
        let undo = encode(&undo);

        let mut group = match self.group.take() {
            Some(group) => group,
            None => {
                self.require_space()?;
                Group::default()
            }
        };

        let batch = &mut group.batch;
        self.put_block(batch, committed, outcome)?;
        batch.put_cf(self.database.column(Column::Heights)?, head.id.0, encode(&head.height));
        batch.put_cf(self.database.column(Column::Undo)?, head.height.to_be_bytes(), &undo);
        self.database.index_record(&mut group.undo_index, head.height, &undo)?;
        self.replace_wal(batch, log)?;

        // Later reads must see the new state at once, although it is written only with the group.
        for (key, value) in &outcome.changes {
            self.cache.set(key, value.as_ref());
            match group.state.get_mut(key) {
                Some(earlier) => earlier.clone_from(value),
                None => {
                    group.state.insert(key.clone(), value.clone());
                }
            }
        }

        group.blocks += 1;
        self.head = head;
        self.next = log.len() as u64;
        self.unwritten.clear();

        if group.blocks >= self.group_size || group.batch.size_in_bytes() >= MAX_GROUP_BYTES {
            return self.write(group);
        }
        self.group.replace(Some(group));
        Ok(())
    }

    /// Writes a group as one atomic batch, together with the head.
    fn write(&self, Group { blocks, mut batch, state, undo_index, control }: Group) -> Result<(), Error> {
        undo_index.put(&mut batch, self.database.column(Column::UndoIndex)?);

        let column = self.database.column(Column::State)?;
        for (key, value) in state {
            match value {
                Some(value) => batch.put_cf(column, key, value),
                None => batch.delete_cf(column, key),
            }
        }

        let column = self.database.column(Column::Meta)?;
        batch.put_cf(column, meta::HEAD, encode(&self.head));
        if let Some(control) = control {
            batch.put_cf(column, meta::CONTROL, encode(&control));
        }
        self.database.write(batch)?;
        self.prune_if_due(blocks)
    }

    /// Writes the WAL records that are not written yet, and then `last`.
    fn write_wal(&mut self, last: Option<&WalEntry>) -> Result<(), Error> {
        let column = self.database.column(Column::Log)?;
        let mut batch = WriteBatch::default();
        for record in self.unwritten.iter().chain(last) {
            batch.put_cf(column, self.next.to_be_bytes(), encode(record));
            self.next += 1;
        }
        self.unwritten.clear();
        if batch.is_empty() { Ok(()) } else { self.flushed().write(batch) }
    }

    /// Replaces the WAL records of the finished height with `log`.
    fn replace_wal(&self, batch: &mut WriteBatch, log: &[WalEntry]) -> Result<(), Error> {
        let column = self.database.column(Column::Log)?;
        for sequence in 0..self.next {
            batch.delete_cf(column, sequence.to_be_bytes());
        }
        for (sequence, record) in (0u64..).zip(log) {
            batch.put_cf(column, sequence.to_be_bytes(), encode(record));
        }
        Ok(())
    }

    /// Adds a block, its results, its change of authorities and the index of its transactions to a batch.
    fn put_block(
        &self,
        batch: &mut WriteBatch,
        committed: &CommittedBlock,
        outcome: &Outcome,
    ) -> Result<(), Error> {
        let height = committed.block.header.height;
        let key = height.to_be_bytes();
        // This tuple has the same encoding as `Results`.
        let results = (&outcome.receipts, &outcome.events);

        batch.put_cf(self.database.column(Column::Blocks)?, key, encode(committed));
        batch.put_cf(self.database.column(Column::Results)?, key, encode(&results));

        if changes_authorities(&committed.block.header) {
            let set_change =
                AuthoritySetChange { certified: committed.into(), authorities: outcome.authorities.clone() };
            batch.put_cf(self.database.column(Column::SetChanges)?, key, encode(&set_change));
        }

        // An Ethereum transaction is indexed under its Ethereum hash too.
        let index = self.database.column(Column::Index)?;
        for (position, (receipt, transaction)) in
            (0u32..).zip(outcome.receipts.iter().zip(&committed.block.transactions))
        {
            for hash in contracts::hash(transaction).into_iter().chain([receipt.transaction]) {
                batch.put_cf(index, hash.0, encode(&Location { height, position }));
            }
        }

        if outcome.events.iter().any(|event| matches!(event, Event::ContractLog { .. })) {
            batch.put_cf(index, logs_key(height), encode(&height));
        }
        Ok(())
    }

    fn require_space(&self) -> Result<(), Error> {
        self.database.require_space(self.free_mib)
    }

    /// The cached table that `key` belongs to; `None` if that table is too large for the cache. The first use of a
    /// table loads it with a scan, which writes the pending group. So `group` must not be borrowed during this call.
    fn cached(&self, key: &[u8]) -> Option<&MemoryState> {
        self.cache.table(key, |prefix| self.scan_database(prefix, prefix))
    }

    fn scan_database(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = StateEntry> + '_> {
        let prefix = prefix.to_vec();
        let state = self.database.column(Column::State).unwrap_or_else(|error| fatal(error));
        let entries = self.flushed().db.iterator_cf_opt(
            state,
            within(&prefix),
            IteratorMode::From(from, Direction::Forward),
        );

        let entries = entries.map(|entry| match entry {
            Ok((key, value)) => (key.into_vec(), value.into_vec()),
            Err(error) => fatal(self.database.failed(&error)),
        });
        Box::new(entries.take_while(move |(key, _)| key.starts_with(&prefix)))
    }
}

impl StateRead for RocksStore {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.get_ref(key).map(Cow::into_owned)
    }

    fn get_ref(&self, key: &[u8]) -> Option<Cow<'_, [u8]>> {
        // Look in the cache, then in the blocks that are not written yet, and last in the database.
        if let Some(table) = self.cached(key) {
            return table.get_ref(key);
        }

        if let Some(value) = self.group.borrow().as_ref().and_then(|group| group.state.get(key)) {
            return value.clone().map(Cow::Owned);
        }

        let read = self.database.column(Column::State).and_then(|state| {
            self.database.db.get_cf(state, key).map_err(|error| self.database.failed(&error))
        });
        read.unwrap_or_else(|error| fatal(error)).map(Cow::Owned)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        match self.cached(prefix) {
            Some(table) => table.scan_from(prefix, from),
            None => self.scan_database(prefix, from),
        }
    }
}

impl Store for RocksStore {
    fn head(&self) -> Head {
        self.head.clone()
    }

    fn block(&self, height: u64) -> Option<CommittedBlock> {
        self.flushed().get(Column::Blocks, &height.to_be_bytes()).unwrap_or_else(|error| fatal(error))
    }

    fn blocks_from(&self, first: u64) -> impl Iterator<Item = CommittedBlock> {
        // If the first block was pruned, use an empty range. Otherwise the iterator would step over all deleted
        // entries. Blocks from before a migration are not served either, because no peer could execute them.
        let migrated = self.flushed().get(Column::Meta, meta::MIGRATED).unwrap_or_else(|error| fatal(error));
        let is_served = migrated.is_none_or(|last: u64| first > last) && self.block(first).is_some();
        let end = if is_served { u64::MAX } else { first };

        let blocks = self.database.by_height(Column::Blocks, first..end).unwrap_or_else(|error| fatal(error));
        let blocks = blocks.map(|entry| self.database.decode::<CommittedBlock>(Column::Blocks, &entry?.1));
        let blocks = blocks.map(|block| block.unwrap_or_else(|error| fatal(error))).zip(first..end);
        // Stop at the first gap.
        blocks.map_while(|(next, height)| (next.block.header.height == height).then_some(next))
    }

    fn read_wal(&self) -> Vec<WalEntry> {
        let mut log = self.flushed().entries(Column::Log).unwrap_or_else(|error| fatal(error));
        log.extend_from_slice(&self.unwritten);
        log
    }

    fn append_to_wal(&mut self, record: &WalEntry) {
        match record {
            WalEntry::Vote(_) | WalEntry::Start | WalEntry::Value { .. } if self.group_size > 1 => {
                self.unwritten.push(record.clone());
            }
            _ => self.write_wal(Some(record)).unwrap_or_else(|error| fatal(error)),
        }
    }

    fn control(&self) -> Control {
        let kept = self.flushed().get(Column::Meta, meta::CONTROL).unwrap_or_else(|error| fatal(error));
        kept.unwrap_or_default()
    }

    fn keep_control(&mut self, control: &Control) {
        self.write_wal(None).unwrap_or_else(|error| fatal(error));
        match self.group.get_mut() {
            Some(group) => group.control = Some(*control),
            None => {
                self.database.put(Column::Meta, meta::CONTROL, control).unwrap_or_else(|error| fatal(error));
            }
        }
    }

    fn production_changed(&self) -> Time {
        let kept =
            self.database.get(Column::Meta, meta::PRODUCTION_CHANGED).unwrap_or_else(|error| fatal(error));
        kept.unwrap_or_default()
    }

    fn keep_production_changed(&mut self, at: Time) {
        self.flushed().put(Column::Meta, meta::PRODUCTION_CHANGED, &at).unwrap_or_else(|error| fatal(error));
    }

    fn sync_wal(&mut self) {
        self.write_wal(None).and_then(|()| self.flushed().fsync_wal()).unwrap_or_else(|error| fatal(error));
    }

    fn commit(&mut self, committed: &CommittedBlock, outcome: &Outcome, log: &[WalEntry]) {
        self.try_commit(committed, outcome, log).unwrap_or_else(|error| fatal(error));
    }

    fn undo(&self, height: u64) -> Option<Changes> {
        self.flushed().get(Column::Undo, &height.to_be_bytes()).unwrap_or_else(|error| fatal(error))
    }

    fn authority_set_changes(&self, from: u64, limit: usize) -> Vec<AuthoritySetChange> {
        self.reader()
            .read(|view| view.authority_set_changes(from, limit))
            .unwrap_or_else(|error| fatal(error))
    }

    fn snapshot(&self) -> Option<Snapshot> {
        if self.is_taking_snapshot() {
            return None;
        }
        let read = || self.try_snapshot().unwrap_or_else(|error| fatal(error));
        self.snapshot.get_or_init(read).clone()
    }

    fn last_authority_set_change(&self, height: u64) -> Option<AuthoritySetChange> {
        self.reader().read(|view| view.last_authority_set_change(height)).unwrap_or_else(|error| fatal(error))
    }

    fn chunk(&self, index: u16, from: &[u8]) -> Box<dyn Iterator<Item = StateEntry> + '_> {
        let entries = self.try_chunk(index, from).unwrap_or_else(|error| fatal(error));
        Box::new(entries.map(|entry| entry.unwrap_or_else(|error| fatal(error))))
    }

    fn take_snapshot(&mut self, manifest: &SnapshotManifest, differences: &Changes) {
        // Dropping the copy stops and joins its thread, which must happen before the column is reset.
        self.copy = None;
        self.snapshot.take();
        self.flush();

        let begun = self.require_space().and_then(|()| {
            self.reset_snapshot(None)?;
            StateCopy::start(&self.database, self.free_mib, manifest.clone(), differences.clone())
        });
        self.copy = Some(begun.unwrap_or_else(|error| fatal(error)));
    }

    fn is_taking_snapshot(&self) -> bool {
        self.copy.as_ref().is_some_and(StateCopy::is_running)
    }

    fn accepts_snapshot(&self) -> bool {
        static WARNING: Once = Once::new();
        // An archive node accepts one only while it has no block, because a snapshot deletes all stored blocks.
        let accepts = self.history != History::Archive || self.block(self.head.height).is_none();
        if !accepts {
            WARNING.call_once(|| {
                tracing::warn!(
                    "an archive node cannot sync from a snapshot; to catch up, it needs an archive node \
                     as a peer"
                );
            });
        }
        accepts
    }

    fn begin_snapshot(&mut self, manifest: &SnapshotManifest) {
        self.copy = None;
        self.snapshot.take();
        self.flush();
        self.reset_snapshot(Some(manifest)).unwrap_or_else(|error| fatal(error));
    }

    fn put_chunk(&mut self, chunk: &Chunk) {
        self.snapshot.take();
        self.flush();
        self.try_put_chunk(chunk).unwrap_or_else(|error| fatal(error));
    }

    fn install(&mut self, set_changes: &[AuthoritySetChange], log: &[WalEntry]) {
        self.copy = None;
        self.snapshot.take();
        self.flush();
        if let Some(head) = self.try_install(set_changes, log).unwrap_or_else(|error| fatal(error)) {
            self.head = head;
            self.database.ancestors.clear();
            self.cache = TableCache::new();
            self.next = log.len() as u64;
            self.unwritten.clear();
            self.prepare_history().unwrap_or_else(|error| fatal(error));
        }
    }
}

/// `dir` with `suffix` appended to its name.
fn with_suffix(dir: &Path, suffix: &str) -> PathBuf {
    let mut name = dir.as_os_str().to_owned();
    name.push(suffix);
    PathBuf::from(name)
}
