//! The layout of the database: every column family with its keys and values.
//!
//! | column  | key                         | value                                                   |
//! |---------|-----------------------------|---------------------------------------------------------|
//! | state   | raw key of a state table    | raw value: exactly what the state root commits to        |
//! | blocks  | height, `u64` big endian    | [`CommittedBlock`](taonet_chain::CommittedBlock) |
//! | results | height                      | [`Results`]: receipts and events of the block            |
//! | heights | block id                    | height                                                  |
//! | index   | transaction id              | [`Location`]                                             |
//! |         | [`old_block_key`], [`logs_key`] | height |
//! | undo    | height                      | [`Changes`](taonet_chain::state::Changes) that undo the block |
//! | undo-index | a shard of `versions.rs` | the offsets of a key's old values in the undo records |
//! | epoch-states | a shard, or a [`state_mark`] | a key's old values, or a size; see `prune.rs` |
//! | old-blocks | height                   | [`OldBlock`](super::old_blocks::OldBlock) |
//! | turns   | height                      | the change of the authority set at that height |
//! | snapshot | chunk number (`u16` big endian), then raw key | raw value; see `snapshot.rs`         |
//! | log     | sequence, `u64` big endian  | a write-ahead log record for the current height         |
//! | meta    | `format`, `genesis`, `tip`  | `u32`, [`struct@Hash`], [`Head`](taonet_chain::Head) |
//! | meta    | `control`, `branch`         | [`Control`](taonet_consensus::Control), `u32`; 0 if missing |
//! |         | `production-changed`        | the system time of the last command that set the mode, a `u64` |
//! |         | `snapshot`                  | the manifest, which describes the snapshot |
//! |         | `pruned`                    | the blocks that format 4 had deleted |
//! |         | `kept`                      | [`Kept`] |
//! |         | `indexed`                   | the first undo record that `undo-index` lacks; all if missing |
//! |         | `writer`                    | the version of the program that last opened the database, a `String` |
//! |         | `migrated`                  | the height of the last block that was made with an earlier format |
//!
//! Rules:
//! 1. All values are encoded with borsh, except in the columns `state` and `snapshot`.
//! 2. If a value cannot be decoded, the database is reported as corrupt, and the error names the column.
//! 3. When a block is deleted, its entries stay in `heights` and `index` until a compaction drops them. Readers ignore
//!    these entries.
//!
//! The names of columns and of `meta` keys are on disk, and so are the borsh layouts of the types here. A new column
//! also needs a new empty database (`empty.rs`), and a place in `saved.rs` if state files should have it.
//! `Column::of_blocks` includes it unless it is excluded there, so reverts and snapshots will replace its contents.
//! `revert/scope.rs` must know which of its keys a block writes.

use super::{ancestors::Ancestors, kept::Kept, lock::Lock};
use crate::Error;
use borsh::{BorshDeserialize, BorshSerialize};
use rocksdb::{ColumnFamily, DB, ErrorKind, IteratorMode, PrefixRange, ReadOptions, WriteBatch};
use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex, RwLock},
};
use taonet_chain::{Event, Hash, Receipt, encoding::to_borsh};

/// The version of the layout above. A higher one needs a migration from this one. Every format must keep `format` and
/// `writer` as they are, so that an older program can say why it refuses the database.
pub(super) const FORMAT: u32 = 5;
/// The format of the releases 0.1.0 to 0.6.0. It only lacks three columns, and the keys `kept` and `indexed`.
pub(super) const FORMAT_4: u32 = 4;

/// A column family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Column {
    State,
    Blocks,
    Results,
    Heights,
    Index,
    Undo,
    SetChanges,
    Snapshot,
    Log,
    Meta,
    UndoIndex,
    EpochStates,
    OldBlocks,
}

/// All columns with their names, in the order of [`Column`].
const COLUMNS: [(Column, &str); 13] = [
    (Column::State, "state"),
    (Column::Blocks, "blocks"),
    (Column::Results, "results"),
    (Column::Heights, "heights"),
    (Column::Index, "index"),
    (Column::Undo, "undo"),
    (Column::SetChanges, "turns"),
    (Column::Snapshot, "snapshot"),
    (Column::Log, "log"),
    (Column::Meta, "meta"),
    (Column::UndoIndex, "undo-index"),
    (Column::EpochStates, "epoch-states"),
    (Column::OldBlocks, "old-blocks"),
];

impl Column {
    pub(super) fn all() -> impl Iterator<Item = Column> {
        COLUMNS.into_iter().map(|(column, _)| column)
    }

    /// The columns that are cleared when the whole state is replaced.
    pub(super) fn of_blocks() -> impl Iterator<Item = Column> {
        Column::all().filter(|column| !matches!(column, Column::Snapshot | Column::Log | Column::Meta))
    }

    /// Whether the column has one entry for each stored block, under its height.
    pub(super) fn is_by_height(self) -> bool {
        matches!(self, Column::Blocks | Column::Results | Column::Undo)
    }

    /// Whether the column finds blocks by a hash. Its values begin with the height.
    pub(super) fn is_index(self) -> bool {
        matches!(self, Column::Heights | Column::Index)
    }

    /// Whether the column holds the shards of `versions.rs`.
    pub(super) fn has_shards(self) -> bool {
        matches!(self, Column::UndoIndex | Column::EpochStates)
    }

    pub(super) fn is_in_format_4(self) -> bool {
        !matches!(self, Column::UndoIndex | Column::EpochStates | Column::OldBlocks)
    }

    pub(super) fn name(self) -> &'static str {
        COLUMNS[self as usize].1
    }
}

/// Keys of the column `meta`.
pub(super) mod meta {
    pub(in crate::store) const FORMAT: &[u8] = b"format";
    pub(in crate::store) const GENESIS: &[u8] = b"genesis";
    pub(in crate::store) const SNAPSHOT: &[u8] = b"snapshot";
    pub(in crate::store) const HEAD: &[u8] = b"tip";
    pub(in crate::store) const CONTROL: &[u8] = b"control";
    pub(in crate::store) const PRODUCTION_CHANGED: &[u8] = b"production-changed";
    pub(in crate::store) const BRANCH: &[u8] = b"branch";
    pub(in crate::store) const PRUNED: &[u8] = b"pruned";
    pub(in crate::store) const WRITER: &[u8] = b"writer";
    pub(in crate::store) const MIGRATED: &[u8] = b"migrated";
    pub(in crate::store) const KEPT: &[u8] = b"kept";
    pub(in crate::store) const INDEXED: &[u8] = b"indexed";

    /// The keys that describe the stored history, and are replaced with it.
    pub(in crate::store) const OF_HISTORY: [&[u8]; 3] = [PRUNED, KEPT, INDEXED];
}

/// The key under which the column `index` has the height of a block in `old-blocks`.
pub(super) fn old_block_key(id: &Hash) -> Vec<u8> {
    [&id.0[..], b"b"].concat()
}

/// The key under which the column `index` lists a block with contract logs. Its start is too long to occur in a hash.
pub(super) fn logs_key(height: u64) -> Vec<u8> {
    [&b"the blocks with logs"[..], &height.to_be_bytes()].concat()
}

/// The key that the column `epoch-states` has if the state *before* the block at `height` can be read.
pub(super) fn state_mark(height: u64) -> Vec<u8> {
    [&[0][..], &height.to_be_bytes()].concat()
}

/// The receipts and events that a block produced.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Results {
    /// One receipt per transaction, in the order of the transactions.
    pub receipts: Vec<Receipt>,
    /// All events, in order.
    pub events: Vec<Event>,
}

impl Results {
    /// The cost of searching these results. The cost is 1 for the block, plus 1 per receipt, 1 per event, and 1 per 64
    /// bytes of contract logs.
    pub(crate) fn search_cost(&self) -> usize {
        let bytes = |event: &Event| if let Event::ContractLog { data, .. } = event { data.len() } else { 0 };
        1 + self.receipts.len() + self.events.len() + self.events.iter().map(bytes).sum::<usize>() / 64
    }
}

/// The location of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Location {
    /// The height of its block.
    pub height: u64,
    /// Its position in the block, from 0.
    pub position: u32,
}

/// Options that limit an iterator to the keys with a prefix. Without this limit, the iterator would continue past the
/// last key with the prefix, stepping over deleted entries until it reached a live key. That can be slow, and
/// transaction fees do not cover the work.
pub(super) fn within(prefix: &[u8]) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_iterate_range(PrefixRange(prefix));
    options
}

/// Whether a node waits until its writes have reached the disk. Either way, it loses nothing if the process is killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syncs {
    /// Blocks and votes also survive a power failure.
    On,
    /// For a network that is thrown away. RocksDB still syncs the files that it creates.
    Off,
}

/// An open database.
pub(super) struct Database {
    pub(super) db: DB,
    /// The directory of the database, for error messages.
    pub(super) dir: PathBuf,
    /// The bounds behind which compactions drop entries. They may lag behind the stored ones. A call of RocksDB never
    /// returns once the process is exiting, and the exit waits for compactions. So no call may be made under this lock.
    pub(super) expiry: Arc<Mutex<Kept>>,
    /// Shared by the reads that are running.
    pub(super) reading: RwLock<()>,
    pub(super) ancestors: Ancestors,
    pub(super) syncs: Syncs,
    /// The file lock that keeps other processes from opening the database. It is the last field, so that it is dropped
    /// after `db`.
    pub(super) _lock: Arc<Lock>,
}

impl Database {
    pub(super) fn column(&self, column: Column) -> Result<&ColumnFamily, Error> {
        self.db.cf_handle(column.name()).ok_or_else(|| self.corrupt(column, "the column family is missing"))
    }

    /// Whether the column exists. A database of an earlier format that is open only for reading lacks some.
    pub(super) fn has(&self, column: Column) -> bool {
        self.db.cf_handle(column.name()).is_some()
    }

    /// All entries of a column in ascending order of their keys.
    pub(super) fn entries<T: BorshDeserialize>(&self, column: Column) -> Result<Vec<T>, Error> {
        let iterator = self.db.iterator_cf(self.column(column)?, IteratorMode::Start);
        iterator
            .map(|entry| {
                let (_, value) = entry.map_err(|error| self.failed(&error))?;
                self.decode(column, &value)
            })
            .collect()
    }

    pub(super) fn get<T: BorshDeserialize>(&self, column: Column, key: &[u8]) -> Result<Option<T>, Error> {
        let value = self.db.get_pinned_cf(self.column(column)?, key).map_err(|error| self.failed(&error))?;
        value.map(|bytes| self.decode(column, &bytes)).transpose()
    }

    /// Writes one value.
    pub(super) fn put(&self, column: Column, key: &[u8], value: &impl BorshSerialize) -> Result<(), Error> {
        self.db.put_cf(self.column(column)?, key, encode(value)).map_err(|error| self.failed(&error))
    }

    /// Writes a batch atomically.
    pub(super) fn write(&self, batch: WriteBatch) -> Result<(), Error> {
        self.db.write(batch).map_err(|error| self.failed(&error))
    }

    pub(super) fn require_space(&self, needed_mib: u64) -> Result<(), Error> {
        require_space(&self.dir, needed_mib)
    }

    /// Syncs RocksDB's own write-ahead log to the disk. Once this returns, all writes so far survive a power failure,
    /// including the consensus records in the column `log`. With [`Syncs::Off`], it does not wait for the disk.
    pub(super) fn fsync_wal(&self) -> Result<(), Error> {
        self.db.flush_wal(self.syncs == Syncs::On).map_err(|error| self.failed(&error))
    }

    pub(super) fn decode<T: BorshDeserialize>(&self, column: Column, bytes: &[u8]) -> Result<T, Error> {
        T::try_from_slice(bytes).map_err(|error| self.corrupt(column, &error.to_string()))
    }

    pub(super) fn corrupt(&self, column: Column, detail: &str) -> Error {
        let detail = format!("column {}: {detail}", column.name());
        Error::Corrupt { dir: self.dir.clone(), detail }
    }

    pub(super) fn failed(&self, error: &rocksdb::Error) -> Error {
        classify(&self.dir, error)
    }
}

/// Fails if the disk of `dir` has less than `needed_mib` MiB of free space.
pub(super) fn require_space(dir: &Path, needed_mib: u64) -> Result<(), Error> {
    let disk = rustix::fs::statvfs(dir).map_err(|error| Error::storage(dir, error))?;
    let free_mib = disk.f_bavail.saturating_mul(disk.f_frsize) >> 20;

    if free_mib >= needed_mib {
        return Ok(());
    }
    Err(Error::NoSpace { dir: dir.into(), free_mib, needed_mib })
}

/// Classifies a RocksDB error as [`Error::Corrupt`] (damaged or missing data), [`Error::Process`] (files of a newer
/// RocksDB) or [`Error::Storage`] (any other failure).
pub(super) fn classify(dir: &Path, error: &rocksdb::Error) -> Error {
    let detail = error.to_string();
    if detail.contains("unsupported format_version") {
        let sentence = format!("the database requires a newer version of RocksDB ({detail})");
        let remedy = "keep the database, and run taonet with RocksDB 11.8 or newer; see docs/old-releases.md";
        return Error::config(dir, sentence, remedy);
    }

    let missing_file = detail.contains("No such file or directory");
    match error.kind() {
        ErrorKind::Corruption | ErrorKind::InvalidArgument | ErrorKind::NotFound => {
            Error::Corrupt { dir: dir.into(), detail }
        }
        _ if missing_file => Error::Corrupt { dir: dir.into(), detail },
        _ => Error::Storage { dir: dir.into(), detail },
    }
}

/// The stored form of a value.
pub(super) fn encode(value: &impl BorshSerialize) -> Vec<u8> {
    to_borsh(value)
}

/// Reads a length and that many bytes, as borsh writes them, and advances `rest` past them.
pub(super) fn take<'b>(rest: &mut &'b [u8]) -> Option<&'b [u8]> {
    let (length, after) = rest.split_first_chunk()?;
    let (bytes, after) = after.split_at_checked(u32::from_le_bytes(*length).try_into().ok()?)?;
    *rest = after;
    Some(bytes)
}
