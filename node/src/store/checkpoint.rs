//! Named checkpoints of a development network. The network's nodes can revert to these checkpoints.
//!
//! | file         | content                                                                        |
//! |--------------|--------------------------------------------------------------------------------|
//! | `NAME/db`    | a copy of the database with its whole history; immutable files are hard-linked |
//! | `NAME/about` | [`CheckpointInfo`]                                                             |
//!
//! Rules:
//! 1. A checkpoint is written under a temporary name and then renamed, so an incomplete checkpoint is never visible.
//! 2. A revert does not change the checkpoint. The revert copies the checkpoint's database and starts a new *branch* of
//!    the chain in the copy. The copy's consensus log is cleared, because its votes belong to the old branch. Finally,
//!    the copy replaces the node's database atomically, so that a power failure leaves either the old or the new
//!    database intact.

use super::{
    columns::{Column, Database, classify, encode, meta},
    format2,
    open::{lock, open_files, remove, stored_format, with_suffix},
    reader::View,
};
use crate::Error;
use borsh::{BorshDeserialize, BorshSerialize};
use rocksdb::{WriteBatch, checkpoint::Checkpoint};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    sync::Arc,
};
use taonet_chain::{Head, Transaction};
use taonet_consensus::{Control, Production, Time, WalEntry};

/// The maximum number of checkpoints of one node; each may be as large as the database.
pub(crate) const MAX_CHECKPOINTS: usize = 64;
/// The longest name of a checkpoint.
const MAX_NAME: usize = 40;
/// The folder of checkpoints in a node's directory.
const FOLDER: &str = "checkpoints";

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

/// A revert to a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Revert {
    /// The name of the checkpoint.
    pub(crate) name: String,
    /// The number of the new branch.
    pub(crate) branch: u32,
    /// The offset of the node's clock from real time after the revert.
    pub(crate) offset_ms: i64,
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
        let mut all: Vec<CheckpointInfo> =
            names.filter(|name| is_valid_name(name)).filter_map(|name| self.read(&name)).collect();
        all.sort_by(|a, b| a.name.cmp(&b.name));
        all
    }

    /// Looks up a checkpoint by name.
    pub(crate) fn read(&self, name: &str) -> Option<CheckpointInfo> {
        let bytes = fs::read(Some(self.0.join(name).join("about")).filter(|file| file.is_file())?).ok()?;
        CheckpointInfo::try_from_slice(&bytes).or_else(|_| format2::checkpoint_info(&bytes)).ok()
    }

    /// Saves the current database as a checkpoint. An existing checkpoint with the same name is replaced.
    pub(crate) fn make(&self, view: &View<'_>, info: &CheckpointInfo) -> Result<(), Error> {
        let dir = self.0.join(&info.name);
        let unfinished = self.0.join(format!(".{}", info.name));
        remove(&unfinished)?;
        fs::create_dir_all(&unfinished).map_err(|error| Error::storage(&unfinished, error))?;
        let database = view.database();
        Checkpoint::new(&database.db)
            .and_then(|checkpoint| checkpoint.create_checkpoint(unfinished.join("db")))
            .map_err(|error| classify(&unfinished, &error))?;
        fs::write(unfinished.join("about"), encode(info))
            .map_err(|error| Error::storage(&unfinished, error))?;
        // Swap the directories atomically, so that `dir` holds a complete checkpoint even if the node crashes.
        let flags = if dir.exists() { RenameFlags::EXCHANGE } else { RenameFlags::empty() };
        renameat_with(CWD, &unfinished, CWD, &dir, flags).map_err(|error| Error::storage(&dir, error))?;
        remove(&unfinished)
    }

    /// Checks that the database of a checkpoint can be opened. The check uses a copy, because opening a database
    /// modifies its files.
    pub(crate) fn check(&self, name: &str) -> Result<(), Error> {
        let copied = self.0.join(format!(".{name}"));
        remove(&copied)?;
        let dir = self.0.join(name).join("db");
        let opened = copy(&dir, &copied)
            .and_then(|()| File::open(&copied))
            .map_err(|error| Error::storage(&dir, error))
            // No other process uses the copy, so any file serves as the lock.
            .and_then(|lock| open_files(&copied, false, Arc::new(lock)).map(drop));
        remove(&copied)?;
        opened
    }

    /// Replaces the closed database `db` with the database of a checkpoint. Returns the mempool of the checkpoint.
    pub(crate) fn restore(&self, db: &Path, revert: &Revert) -> Result<Vec<Transaction>, Error> {
        let lock = Arc::new(lock(db)?);
        let info = self
            .read(&revert.name)
            .ok_or_else(|| Error::storage(&self.0.join(&revert.name), "there is no such checkpoint"))?;
        let fresh = with_suffix(db, ".new");
        remove(&fresh)?;
        let saved = self.0.join(&revert.name).join("db");
        match stored_format(&saved) {
            Some((format2::FORMAT, _)) => format2::convert(&saved, &fresh, &lock)?,
            _ => copy(&saved, &fresh).map_err(|error| Error::storage(&fresh, error))?,
        }
        begin_branch(&open_files(&fresh, false, lock)?, revert)?;
        renameat_with(CWD, &fresh, CWD, db, RenameFlags::EXCHANGE)
            .map_err(|error| Error::storage(db, error))?;
        remove(&fresh)?;
        Ok(info.transactions)
    }
}

/// Puts a database on a new branch and removes the votes from its log (rule 2). Block production is set to manual, so
/// the node waits for a developer's command before it makes the next block.
fn begin_branch(database: &Database, revert: &Revert) -> Result<(), Error> {
    let control = Control { production: Production::Manual { horizon: 0 }, offset_ms: revert.offset_ms };
    let mut batch = WriteBatch::default();
    let column = database.column(Column::Meta)?;
    batch.put_cf(column, meta::BRANCH, encode(&revert.branch));
    batch.put_cf(column, meta::CONTROL, encode(&control));
    let log = database.column(Column::Log)?;
    for sequence in 0..database.entries::<WalEntry>(Column::Log)?.len() as u64 {
        batch.delete_cf(log, sequence.to_be_bytes());
    }
    // The log must not be empty, or a node at block 0 would assume that it has lost its log.
    batch.put_cf(log, 0u64.to_be_bytes(), encode(&WalEntry::Joined));
    database.write(batch)?;
    database.fsync_wal()
}

/// Copies a database. RocksDB's `.sst` files never change, so they are hard-linked instead of copied.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let (file, name) = entry.map(|entry| (entry.path(), entry.file_name()))?;
        match file.extension().is_some_and(|extension| extension == "sst") {
            true => fs::hard_link(&file, to.join(name))?,
            false => drop(fs::copy(&file, to.join(name))?),
        }
    }
    Ok(())
}
