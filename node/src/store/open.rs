//! Opens a database, or creates it from a genesis.
//!
//! Rules:
//! 1. A new database contains the file [`UNFINISHED`] until block 0 is on disk. A database with this file is created
//!    again. In any other, a missing file means damage.
//! 2. Only one process can open a database: the file `<dir>.lock` is locked while the database is open.
//! 3. The format version and the genesis hash are checked before anything else is read. Opening a database for writing
//!    changes its files, so the format is checked before that.
//! 4. A power failure can leave an incomplete record at the end of RocksDB's own log. That record is dropped. If it had
//!    been synced, the node notices the loss (`driver/last_signed.rs`). Any other damage prevents the database from
//!    opening, unless `damaged_log.rs` has repaired it. RocksDB starts a new log whenever it opens, so a database
//!    without a log is damaged.
//! 5. The database is configured to use little memory, because many nodes may run on one laptop. One cache holds
//!    RocksDB's data blocks, indexes and bloom filters, and the write buffers of all columns share one budget. Indexes
//!    and filters are partitioned. Without partitions, the indexes and filters of a large state would not fit into the
//!    cache, and each read would load a megabyte of them.
//! 6. This code calls only functions that exist in RocksDB 7.8, because the node links to the library of the Linux
//!    distribution. With a newer library, it still writes files that 7.8 can read.

use super::{
    ancestors::Ancestors,
    columns::{Column, Database, FORMAT, FORMAT_4, Syncs, classify, encode, meta},
    empty,
    kept::Kept,
    lock::Lock,
    with_suffix,
};
use crate::Error;
use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, ColumnFamilyDescriptor, CompactionDecision, DB,
    DBCompressionType, DBRecoveryMode, DataBlockIndexType, LogLevel, Options, WriteBatch,
};
use std::{
    fs::{self, File},
    io,
    path::Path,
    sync::{Arc, Mutex, RwLock},
};
use taonet_chain::{Genesis, Hash, Head};

/// The version of this program.
const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The file that marks a database as half-created.
const UNFINISHED: &str = "UNFINISHED";
/// The size of the read cache in bytes, including indexes and filters.
const CACHE_BYTES: usize = 12 << 20;
/// The total size of the write buffers of all columns, in bytes.
const BUFFERS_BYTES: usize = 8 << 20;
/// The size of one write buffer, in bytes.
///
/// This size bounds the cost of scans. A scan must skip deleted entries until a compaction into the last level drops
/// them. Up to two buffers and four files of this size accumulate before a compaction starts. A contract can scan
/// stakes, and the gas cost of that scan assumes the worst case: all these buffers and files are full of deleted
/// entries.
const BUFFER_BYTES: usize = 1 << 20;
/// The size of RocksDB's first level for the state, in bytes. The keys in new files are spread over the whole key
/// range, so each compaction of new files rewrites the entire first level. With RocksDB's default of 256 MiB, that
/// would mean rewriting the whole state every few blocks.
const STATE_LEVEL_BYTES: u64 = 2 << 20;
/// The size of the first level for the indexes of blocks and transactions. These indexes are never scanned, so deleted
/// entries do not slow them down, and the level can be larger than [`STATE_LEVEL_BYTES`].
const INDEX_LEVEL_BYTES: u64 = 16 << 20;
/// The maximum size of RocksDB's own log, in bytes. It limits how much data a restart must replay.
const WAL_BYTES: u64 = 16 << 20;
/// RocksDB's block size (its unit of reading) for the columns of blocks, results and undo records, in bytes.
const HISTORY_BLOCK_BYTES: usize = 32 << 10;
/// The block size for lists of changes. The values of one key resemble each other, so larger blocks compress better.
const SHARD_BLOCK_BYTES: usize = 16 << 10;
/// The maximum number of open files. It is low, so that many nodes on one machine do not run out of file descriptors.
const OPEN_FILES: i32 = 256;

/// Opens the database in `dir`, or creates it from `genesis`. One of format 4 must have passed the checks of
/// `migration.rs`.
pub(super) fn open(dir: &Path, genesis: &Genesis, syncs: Syncs) -> Result<Database, Error> {
    let lock = Lock::take(dir)?;

    if !dir.exists() || dir.join(UNFINISHED).exists() {
        return create(dir, genesis, syncs, lock);
    }

    // Check the format without changing any file. It is checked again below, in case it could not be read here.
    let format = stored_format(dir).map(|(format, _)| format);
    if let Some(found) = format.filter(|found| ![FORMAT, FORMAT_4].contains(found)) {
        return Err(Error::OtherFormat { dir: dir.into(), found, expected: FORMAT });
    }

    require_log(dir)?;
    let database =
        if format == Some(FORMAT_4) { open_upgraded(dir, lock)? } else { open_files(dir, false, lock)? };
    let database = Database { syncs, ..database };

    match database.get(Column::Meta, meta::FORMAT)? {
        Some(FORMAT) => check_genesis(&database, &genesis.hash())?,
        Some(found) => return Err(Error::OtherFormat { dir: dir.into(), found, expected: FORMAT }),
        None => return Err(database.corrupt(Column::Meta, "the format version is missing")),
    }

    if database.get::<String>(Column::Meta, meta::WRITER)?.as_deref() != Some(VERSION) {
        database.put(Column::Meta, meta::WRITER, &VERSION)?;
    }

    Ok(database)
}

/// Creates a database with block 0, in place of an unfinished one if there is one.
fn create(dir: &Path, genesis: &Genesis, syncs: Syncs, lock: Arc<Lock>) -> Result<Database, Error> {
    let new_dir = with_suffix(dir, ".new");
    let io = |error: io::Error| Error::storage(dir, error);
    let sync = |folder: &Path| match syncs {
        Syncs::On => File::open(folder).and_then(|folder| folder.sync_all()).map_err(io),
        Syncs::Off => Ok(()),
    };

    // A crash must never leave a partial folder under the name `dir` without the file `UNFINISHED`. So folders are
    // created and removed under another name.
    remove(&new_dir)?;
    if dir.exists() {
        fs::rename(dir, &new_dir).map_err(io)?;
        remove(&new_dir)?;
    }

    fs::create_dir_all(&new_dir).and_then(|()| File::create(new_dir.join(UNFINISHED))).map_err(io)?;
    sync(&new_dir)?;
    fs::rename(&new_dir, dir).map_err(io)?;

    let database = Database { syncs, ..open_files(dir, true, lock)? };
    database.put(Column::Meta, meta::WRITER, &VERSION)?;
    write_block_zero(&database, genesis)?;

    // The database is complete once the removal of the marker is on the disk.
    fs::remove_file(dir.join(UNFINISHED)).map_err(io)?;
    sync(dir)?;
    sync(dir.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new(".")))?;
    Ok(database)
}

/// Checks that RocksDB's own log exists. RocksDB itself would open the database without the log, and the latest blocks
/// and votes would be silently lost.
pub(super) fn require_log(dir: &Path) -> Result<(), Error> {
    let io = |error: io::Error| Error::storage(dir, error);
    for entry in fs::read_dir(dir).map_err(io)? {
        if is_log(&entry.map_err(io)?.path()) {
            return Ok(());
        }
    }
    Err(Error::Corrupt { dir: dir.into(), detail: "its write-ahead log is missing".into() })
}

pub(super) fn is_log(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "log")
}

pub(super) fn write_block_zero(database: &Database, genesis: &Genesis) -> Result<(), Error> {
    let mut batch = WriteBatch::default();
    put_block_zero(database, genesis, &mut batch)?;
    database.write(batch)?;
    database.fsync_wal()
}

/// Adds the state and the head of block 0 to a batch, and returns that head.
pub(super) fn put_block_zero(
    database: &Database,
    genesis: &Genesis,
    batch: &mut WriteBatch,
) -> Result<Head, Error> {
    let cannot_build = |error| Error::storage(&database.dir, format!("failed to build block 0: {error}"));
    let (head, state) = genesis.build().map_err(cannot_build)?;

    let column = database.column(Column::State)?;
    for (key, value) in state {
        if let Some(value) = value {
            batch.put_cf(column, key, value);
        }
    }

    batch.put_cf(database.column(Column::Heights)?, head.id.0, encode(&head.height));
    let column = database.column(Column::Meta)?;
    batch.put_cf(column, meta::FORMAT, encode(&FORMAT));
    batch.put_cf(column, meta::GENESIS, encode(&genesis.hash()));
    batch.put_cf(column, meta::HEAD, encode(&head));
    Ok(head)
}

/// The format of the database in `dir`, and the version that wrote it, if that is recorded. Changes no file. Returns
/// `None` if the database cannot be read.
pub(super) fn stored_format(dir: &Path) -> Option<(u32, Option<String>)> {
    let database = open_to_read(dir, [Column::Meta].into_iter(), Lock::for_reader(dir).ok()?).ok()?;
    let format = database.get(Column::Meta, meta::FORMAT).ok()??;
    Some((format, database.get(Column::Meta, meta::WRITER).ok().flatten()))
}

/// Names the version that wrote the database in `dir`, for the error about its format.
pub(crate) fn writer(dir: &Path) -> String {
    let version = stored_format(dir).and_then(|(_, version)| version);
    version
        .map_or("an unknown version of taonet".into(), |version| format!("taonet {}", version.escape_debug()))
}

pub(super) fn check_genesis(database: &Database, expected: &Hash) -> Result<(), Error> {
    let dir = database.dir.clone();
    let expected = *expected;
    match database.get(Column::Meta, meta::GENESIS)? {
        Some(found) if found == expected => Ok(()),
        Some(found) => Err(Error::OtherNetwork { dir, found, expected }),
        None => Err(database.corrupt(Column::Meta, "the genesis is missing")),
    }
}

/// Opens the RocksDB files in `dir` for writing, without any checks. With `create`, an empty database is made first.
pub(super) fn open_files(dir: &Path, create: bool, lock: Arc<Lock>) -> Result<Database, Error> {
    if create {
        empty::copy_to(dir).map_err(|error| Error::storage(dir, error))?;
    }

    open_with(dir, &database_options(), Column::all(), lock)
}

/// Opens a database of format 4 or later for writing, and gives it the columns and the number of the current format.
/// `RocksStore::prepare_history` adds the rest.
pub(super) fn open_upgraded(dir: &Path, lock: Arc<Lock>) -> Result<Database, Error> {
    let mut options = database_options();
    options.create_missing_column_families(true);

    let database = open_with(dir, &options, Column::all(), lock)?;
    database.put(Column::Meta, meta::FORMAT, &FORMAT)?;
    Ok(database)
}

pub(super) fn open_with(
    dir: &Path,
    options: &Options,
    columns: impl IntoIterator<Item = Column>,
    lock: Arc<Lock>,
) -> Result<Database, Error> {
    let cache = Cache::new_lru_cache(CACHE_BYTES);
    let expiry = Arc::default();
    let columns = columns
        .into_iter()
        .map(|column| ColumnFamilyDescriptor::new(column.name(), column_options(column, &cache, &expiry)));
    let db = DB::open_cf_descriptors(options, dir, columns).map_err(|error| classify(dir, &error))?;
    Ok(Database {
        db,
        dir: dir.into(),
        expiry,
        reading: RwLock::default(),
        ancestors: Ancestors::default(),
        syncs: Syncs::On,
        _lock: lock,
    })
}

/// Opens some columns of a database without changing any of its files.
pub(super) fn open_to_read(
    dir: &Path,
    columns: impl Iterator<Item = Column>,
    lock: Arc<Lock>,
) -> Result<Database, Error> {
    open_to_read_with(dir, &database_options(), columns, lock)
}

/// Leaves out the columns that a database of an earlier format lacks.
pub(super) fn present_columns(
    dir: &Path,
    options: &Options,
    columns: impl Iterator<Item = Column>,
) -> Result<Vec<Column>, Error> {
    let mut columns = Vec::from_iter(columns);
    if !columns.iter().all(|column| column.is_in_format_4()) {
        let present = DB::list_cf(options, dir).map_err(|error| classify(dir, &error))?;
        columns.retain(|column| column.is_in_format_4() || present.iter().any(|name| name == column.name()));
    }
    Ok(columns)
}

pub(super) fn open_to_read_with(
    dir: &Path,
    options: &Options,
    columns: impl Iterator<Item = Column>,
    lock: Arc<Lock>,
) -> Result<Database, Error> {
    let columns = present_columns(dir, options, columns)?;
    let db = DB::open_cf_for_read_only(options, dir, columns.into_iter().map(Column::name), false);
    Ok(Database {
        db: db.map_err(|error| classify(dir, &error))?,
        dir: dir.into(),
        expiry: Arc::default(),
        reading: RwLock::default(),
        ancestors: Ancestors::default(),
        syncs: Syncs::On,
        _lock: lock,
    })
}

pub(super) fn database_options() -> Options {
    let mut options = Options::default();
    options.set_wal_recovery_mode(DBRecoveryMode::TolerateCorruptedTailRecords);
    options.set_paranoid_checks(true);
    options.set_db_write_buffer_size(BUFFERS_BYTES);
    options.set_max_total_wal_size(WAL_BYTES);
    options.set_max_open_files(OPEN_FILES);
    options.set_max_background_jobs(2);
    // By default, opening a database starts 15 threads for each column.
    options.set_max_file_opening_threads(1);
    options.set_stats_dump_period_sec(0);
    options.set_skip_stats_update_on_db_open(true);
    options.set_keep_log_file_num(2);
    options.set_log_level(LogLevel::Warn);
    options
}

fn column_options(column: Column, cache: &Cache, expiry: &Arc<Mutex<Kept>>) -> Options {
    let mut table = BlockBasedOptions::default();
    table.set_format_version(5);
    table.set_block_cache(cache);
    table.set_cache_index_and_filter_blocks(true);
    table.set_pin_l0_filter_and_index_blocks_in_cache(true);

    if column.is_by_height() || column == Column::OldBlocks {
        // These columns are written in order and mostly read in order. They need no bloom filter, because lookups of
        // missing keys are rare.
        table.set_block_size(HISTORY_BLOCK_BYTES);
    } else if column.has_shards() {
        // A bloom filter does not help a seek.
        table.set_block_size(SHARD_BLOCK_BYTES);
    } else {
        table.set_bloom_filter(10.0, false);
        table.set_partition_filters(true);
    }
    table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    table.set_pin_top_level_index_and_filter(true);
    // Look up keys within a data block by hash instead of by binary search.
    table.set_data_block_index_type(DataBlockIndexType::BinaryAndHash);
    table.set_data_block_hash_ratio(0.75);

    let mut options = Options::default();
    options.set_block_based_table_factory(&table);
    options.set_write_buffer_size(BUFFER_BYTES);
    options.set_max_write_buffer_number(2);
    options.set_arena_block_size(BUFFER_BYTES / 8);
    options.set_compression_type(DBCompressionType::Snappy);
    // The sizes below assume levels of a fixed size, which RocksDB 8.4 and newer do not have by default.
    options.set_level_compaction_dynamic_level_bytes(false);

    if column == Column::State {
        options.set_max_bytes_for_level_base(STATE_LEVEL_BYTES);
        // Only the last level drops deleted entries. Make the second level so large that it is usually the last.
        options.set_max_bytes_for_level_multiplier(128.0);
        options.set_target_file_size_base(STATE_LEVEL_BYTES / 2);
        options.set_target_file_size_multiplier(4);
    }

    if column.is_index() || column.has_shards() {
        options.set_max_bytes_for_level_base(INDEX_LEVEL_BYTES);
        options.set_target_file_size_base(INDEX_LEVEL_BYTES / 2);
        let expiry = Arc::clone(expiry);
        options.set_compaction_filter("pruned", move |_, key, value| {
            if expiry.lock().is_ok_and(|kept| kept.has_expired(column, key, value)) {
                CompactionDecision::Remove
            } else {
                CompactionDecision::Keep
            }
        });
    }

    if !matches!(column, Column::State | Column::Snapshot | Column::OldBlocks | Column::EpochStates) {
        // Most data in these columns is deleted soon, so compressing it is not worthwhile. Compression starts at the
        // third level, which holds long-lived data such as the old blocks of an archive node.
        options.set_compression_per_level(&[
            DBCompressionType::None,
            DBCompressionType::None,
            DBCompressionType::Snappy,
        ]);
    }
    options
}

/// Removes a directory, if it exists.
pub(super) fn remove(dir: &Path) -> Result<(), Error> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(Error::storage(dir, error)),
        _ => Ok(()),
    }
}
