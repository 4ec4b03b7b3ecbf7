//! Named checkpoints of a development network. The network's nodes can revert to these checkpoints.
//!
//! | file         | content                                                                        |
//! |--------------|--------------------------------------------------------------------------------|
//! | `NAME/db`    | a copy of the database with its whole history; immutable files are hard-linked |
//! | `NAME/about` | [`CheckpointInfo`]                                                             |
//!
//! Rules:
//! 1. A checkpoint is written under a temporary name and then renamed, so an incomplete checkpoint is never visible.
//! 2. A checkpoint that is being replaced is first renamed to `NAME.old`. It counts until `NAME` exists again, so a
//!    crash leaves either the old or the new checkpoint.
//! 3. The database of a checkpoint is never written to. [`super::revert`] reads it.
//! 4. A checkpoint survives a power cut once it is made, unless the node runs without syncs.
//!
//! The service `Development` (`rpc/development.rs`) calls `make` while the node is paused, and `open` before a revert.
//! It checks names with `is_valid_name` first; `make` and `read` use a name as a path without checking it.
//! `CheckpointInfo` is stored with borsh, so a change to its fields makes existing checkpoints unreadable, and `list`
//! silently leaves them out.

use super::{
    ancestors::CheckpointId,
    columns::{Column, Database, FORMAT, FORMAT_4, Syncs, classify, encode, meta},
    format2,
    lock::Lock,
    open::{open_to_read, remove},
    progress::Progress,
    reader::View,
    with_suffix,
};
use crate::Error;
use borsh::{BorshDeserialize, BorshSerialize};
use rocksdb::checkpoint::Checkpoint;
use std::{
    collections::BTreeSet,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    sync::Arc,
};
use taonet_chain::{Head, Transaction};
use taonet_consensus::Time;

/// The maximum number of checkpoints of one node; each may be as large as the database.
pub(crate) const MAX_CHECKPOINTS: usize = 64;
/// The longest name of a checkpoint.
const MAX_NAME: usize = 40;
/// The folder of checkpoints in a node's directory.
const FOLDER: &str = "checkpoints";
/// The suffix of a checkpoint's folder while the checkpoint is being replaced.
const OLD: &str = ".old";
/// RocksDB's own log is copied into a checkpoint if it has at most this many bytes. A longer log is written to tables
/// instead, which takes longer once, but saves every revert from replaying it.
const COPIED_LOG_BYTES: u64 = 512 << 10;

/// The data that a checkpoint stores in addition to the database.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct CheckpointInfo {
    /// The name of the checkpoint.
    pub(crate) name: String,
    /// The last block.
    pub(crate) head: Head,
    /// The time that the node's clock showed.
    pub(crate) clock_ms: Time,
    /// The mempool.
    pub(crate) transactions: Vec<Transaction>,
}

/// A checkpoint that is open for reading. It is unrelated to `store::Saved`, the state file of `taonet save`.
pub(crate) struct Saved {
    pub(super) id: CheckpointId,
    pub(super) database: Database,
    /// The last block, as the database has it.
    pub(crate) head: Head,
    /// The mempool.
    pub(crate) transactions: Vec<Transaction>,
}

/// The checkpoints in a node's directory.
#[derive(Clone, Debug)]
pub(crate) struct Checkpoints(PathBuf);

/// Whether a checkpoint may have this name. A valid name is safe as a folder name on every file system.
pub(crate) fn is_valid_name(name: &str) -> bool {
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    (1..=MAX_NAME).contains(&name.len()) && name.chars().all(plain)
}

impl Checkpoints {
    /// The checkpoints of the node in `dir`.
    pub(crate) fn of(dir: &Path) -> Checkpoints {
        Checkpoints(dir.join(FOLDER))
    }

    /// All checkpoints, sorted by name.
    pub(crate) fn list(&self) -> Vec<CheckpointInfo> {
        let Ok(entries) = fs::read_dir(&self.0) else { return Vec::new() };
        let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        let names: BTreeSet<String> = names.map(|name| name.trim_end_matches(OLD).to_owned()).collect();
        names.iter().filter(|name| is_valid_name(name)).filter_map(|name| self.read(name)).collect()
    }

    /// The folder of a checkpoint. That is `NAME.old` if a crash has interrupted its replacement.
    fn folder(&self, name: &str) -> PathBuf {
        let dir = self.0.join(name);
        if dir.exists() { dir } else { with_suffix(&dir, OLD) }
    }

    /// Looks up a checkpoint by name.
    pub(crate) fn read(&self, name: &str) -> Option<CheckpointInfo> {
        let file = self.folder(name).join("about");
        if !file.is_file() {
            return None;
        }

        let bytes = fs::read(file).ok()?;
        // The first release wrote this file in another layout.
        CheckpointInfo::try_from_slice(&bytes).or_else(|_| format2::checkpoint_info(&bytes)).ok()
    }

    /// Saves the current database as a checkpoint. An existing checkpoint with the same name is replaced.
    pub(crate) fn make(&self, view: &View<'_>, info: &CheckpointInfo) -> Result<(), Error> {
        let dir = self.0.join(&info.name);
        let unfinished = self.0.join(format!(".{}", info.name));
        let old = with_suffix(&dir, OLD);
        let io = |error: io::Error| Error::storage(&dir, error);

        remove(&unfinished)?;
        fs::create_dir_all(&unfinished).map_err(io)?;

        let database = view.database();
        if log_bytes(&database.dir).map_err(io)? > COPIED_LOG_BYTES {
            copy_without_log(database, &unfinished.join("db"))?;
        } else {
            copy_with_log(database, &unfinished.join("db"))?;
        }
        fs::write(unfinished.join("about"), encode(info)).map_err(io)?;

        // RocksDB has synced its own files.
        let make_durable = |path: &Path| match database.syncs {
            Syncs::On => sync(path).map_err(io),
            Syncs::Off => Ok(()),
        };
        make_durable(&unfinished.join("about"))?;
        make_durable(&unfinished)?;

        if dir.exists() {
            remove(&old)?;
            fs::rename(&dir, &old).map_err(io)?;
        }
        fs::rename(&unfinished, &dir).map_err(io)?;
        database.ancestors.add(CheckpointId { name: info.name.clone(), block: info.head.id });

        make_durable(&self.0)?;
        // The folder of the checkpoints may be new too.
        make_durable(&self.0.join(".."))?;
        remove(&old)
    }

    /// Opens the database of a checkpoint, and checks that it has the checkpoint's last block.
    pub(crate) fn open(&self, info: CheckpointInfo) -> Result<Saved, Error> {
        let dir = self.folder(&info.name).join("db");
        let io = |error: io::Error| Error::storage(&dir, error);
        let lock = Lock::for_reader(&dir).map_err(io)?;
        let mut database = open_to_read(&dir, Column::all(), Arc::clone(&lock))?;

        match database.get(Column::Meta, meta::FORMAT)? {
            Some(FORMAT | FORMAT_4) => {}
            Some(format2::FORMAT) => {
                // A checkpoint of the first release is converted once, into a copy beside it.
                let converted = with_suffix(&dir, &format!(".format-{FORMAT_4}"));
                if !converted.exists() {
                    let unfinished = with_suffix(&dir, ".new");
                    let progress = Progress::begin(&self.0.with_file_name("db"));
                    format2::convert(&dir, &unfinished, &lock, progress)?;
                    fs::rename(&unfinished, &converted).map_err(io)?;
                }
                database = open_to_read(&converted, Column::all(), lock)?;
            }
            Some(found) => return Err(Error::OtherFormat { dir, found, expected: FORMAT }),
            None => return Err(database.corrupt(Column::Meta, "the format version is missing")),
        }

        let head = database.get::<Head>(Column::Meta, meta::HEAD)?.filter(|head| head.id == info.head.id);
        let head = head.ok_or_else(|| database.corrupt(Column::Meta, "the last block is missing"))?;
        let id = CheckpointId { name: info.name, block: head.id };
        Ok(Saved { id, database, head, transactions: info.transactions })
    }
}

/// Copies an open database with RocksDB's own log. Immutable files are hard-linked.
pub(super) fn copy_with_log(database: &Database, to: &Path) -> Result<(), Error> {
    copy(database, to, u64::MAX)
}

/// Like [`copy_with_log`], but first writes the log to tables.
fn copy_without_log(database: &Database, to: &Path) -> Result<(), Error> {
    copy(database, to, 0)
}

/// RocksDB only distinguishes a `log_size` of 0 from all others.
fn copy(database: &Database, to: &Path, log_size: u64) -> Result<(), Error> {
    Checkpoint::new(&database.db)
        .and_then(|checkpoint| checkpoint.create_checkpoint_with_log_size(to, log_size))
        .map_err(|error| classify(to, &error))
}

/// Waits until a file, or the list of a folder's entries, is on the disk.
pub(super) fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// The size of RocksDB's own log in the database `dir`.
fn log_bytes(dir: &Path) -> io::Result<u64> {
    let files = fs::read_dir(dir)?.flatten();
    let logs = files.filter(|file| file.path().extension().is_some_and(|extension| extension == "log"));
    Ok(logs.filter_map(|log| log.metadata().ok()).map(|log| log.len()).sum())
}
