//! Saves a database whose only damage is in RocksDB's own log.
//!
//! A power failure in the middle of a write can leave a record that has its full length, but ends in zeros. RocksDB
//! then refuses the whole database, which may be the only copy of the chain.
//!
//! Rules:
//! 1. The damage is in the log if the database is corrupt, but can be read without the log's damaged part.
//! 2. The log is copied first. Then the first damaged record is dropped, with all that follows it.
//! 3. If a dropped record had been synced, the node notices the loss (`driver/last_signed.rs`).

use super::{
    columns::{Column, FORMAT, meta},
    lock::Lock,
    open::{database_options, is_log, open_to_read, open_to_read_with, open_with, present_columns},
    progress::Progress,
    with_suffix,
};
use crate::Error;
use rocksdb::{DBRecoveryMode, Options};
use std::{
    fs::{self, File},
    io, iter,
    path::{Path, PathBuf},
    sync::Arc,
};

/// Drops the damaged end of the log. A database with no damage, or with any other, stays as it is.
pub(super) fn repair(dir: &Path) -> Result<(), Error> {
    let lock = Lock::take(dir)?;
    let strictly = open_to_read(dir, iter::once(Column::Meta), Arc::clone(&lock));
    if !matches!(strictly, Err(Error::Corrupt { .. })) {
        return Ok(());
    }

    let options = options_to_drop_damage();
    let format = open_to_read_with(dir, &options, iter::once(Column::Meta), Arc::clone(&lock))
        .and_then(|database| database.get::<u32>(Column::Meta, meta::FORMAT));
    // Opening the database reports any other fault.
    if !matches!(format, Ok(Some(..=FORMAT))) {
        return Ok(());
    }

    let copy =
        copy_logs(dir).map_err(|error| Error::storage(dir, format!("failed to copy its log: {error}")))?;

    // Opening for writing moves the intact records into tables, and begins a new log.
    let columns = present_columns(dir, &options, Column::all())?;
    open_with(dir, &options, columns, lock)?;

    Progress::begin(dir).announce(format!(
        "dropping the damaged end of its database's log, as a power cut can leave it. The newest blocks may be \
         missing. A copy of the log is in {}",
        copy.display()
    ));
    Ok(())
}

/// The options with which RocksDB reads its log only up to the first damaged record.
pub(super) fn options_to_drop_damage() -> Options {
    let mut options = database_options();
    options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    options
}

/// Copies the logs into `<dir>.log-1`, or the folder with the next free number.
fn copy_logs(dir: &Path) -> io::Result<PathBuf> {
    let mut folders = (1..u32::MAX).map(|number| with_suffix(dir, &format!(".log-{number}")));
    let folder = folders.find(|folder| !folder.exists()).ok_or(io::ErrorKind::AlreadyExists)?;
    fs::create_dir(&folder)?;

    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if is_log(&entry.path()) {
            let copy = folder.join(entry.file_name());
            fs::copy(entry.path(), &copy)?;
            File::open(copy)?.sync_all()?;
        }
    }
    File::open(&folder)?.sync_all()?;
    Ok(folder)
}
