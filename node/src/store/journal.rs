//! An atomic write that may be too large for memory.
//!
//! Rules:
//! 1. A small write is one batch. A large one is split into batches, which wait in the file [`FILE`] in the database's
//!    folder. Each has its length (8 bytes, little endian) and its SHA-256 in front.
//! 2. Once that file is on the disk, the head is deleted from the database, and the batches are applied. The last one
//!    must store a head again. So no release takes a half-written database for a whole one.
//! 3. A node that finds the file but no head applies all batches again. With a head, the file is only deleted.

use super::{
    checkpoint::sync,
    columns::{Column, Database, Syncs, meta},
    progress::Progress,
};
use crate::Error;
use rocksdb::WriteBatch;
use sha2::{Digest, Sha256};
use std::{
    fs::{self, File},
    io::{self, Read, Write},
    mem,
    path::{Path, PathBuf},
};
use taonet_chain::Head;

const FILE: &str = "JOURNAL";
/// A batch moves to the file when it has this many bytes. Tests reach that with a few blocks.
const PART_BYTES: usize = if cfg!(test) { 32 << 10 } else { 4 << 20 };

/// Writes that are being collected. Dropping this value discards them.
#[derive(Default)]
pub(super) struct Journal {
    /// The latest writes.
    pub(super) batch: WriteBatch,
    /// The file with the earlier writes, if there are any.
    file: Option<PathBuf>,
    /// The size of the earlier writes.
    bytes: u64,
}

impl Journal {
    /// Moves the batch to the file, if it is full. Fails unless the disk has room to apply the file, and `free_mib`.
    pub(super) fn limit_memory(&mut self, database: &Database, free_mib: u64) -> Result<(), Error> {
        if self.batch.size_in_bytes() < PART_BYTES {
            return Ok(());
        }

        self.append(database)?;
        database.require_space(free_mib.saturating_add(self.bytes >> 20))
    }

    fn append(&mut self, database: &Database) -> Result<(), Error> {
        let batch = mem::take(&mut self.batch);
        let length = batch.data().len() as u64;
        self.bytes += length;

        let path = database.dir.join(FILE);
        let is_new = self.file.replace(path.clone()).is_none();
        let file = if is_new { File::create(&path) } else { File::options().append(true).open(&path) };
        let written = file.and_then(|mut file| {
            file.write_all(&length.to_le_bytes())?;
            file.write_all(&Sha256::digest(batch.data()))?;
            file.write_all(batch.data())
        });
        written.map_err(|error| Error::storage(&database.dir, error))
    }

    /// Applies all writes. After an error, the database must be opened again.
    pub(super) fn write(mut self, database: &Database) -> Result<(), Error> {
        if self.file.is_none() {
            return database.write(mem::take(&mut self.batch));
        }

        self.commit(database)?;
        finish(database)
    }

    /// Completes the file, and deletes the head. From then on, the writes survive a crash.
    pub(super) fn commit(mut self, database: &Database) -> Result<(), Error> {
        self.append(database)?;

        let dir = &database.dir;
        if database.syncs == Syncs::On {
            sync(&dir.join(FILE)).and_then(|()| sync(dir)).map_err(|error| Error::storage(dir, error))?;
        }
        self.file = None;

        let mut batch = WriteBatch::default();
        batch.delete_cf(database.column(Column::Meta)?, meta::HEAD);
        database.write(batch)?;
        database.fsync_wal()
    }
}

impl Drop for Journal {
    fn drop(&mut self) {
        if let Some(file) = &self.file {
            // Otherwise the next start deletes it.
            let _ = fs::remove_file(file);
        }
    }
}

/// Whether the database in `dir` has a journal.
pub(super) fn exists(dir: &Path) -> bool {
    dir.join(FILE).exists()
}

/// Applies the database's journal if it was committed, and deletes it.
pub(super) fn finish(database: &Database) -> Result<(), Error> {
    let dir = &database.dir;
    if !exists(dir) {
        return Ok(());
    }

    let io = |error: io::Error| Error::storage(dir, error);
    let damaged = || Error::Corrupt { dir: dir.clone(), detail: format!("its file {FILE} is damaged") };
    let mut file = File::open(dir.join(FILE)).map_err(io)?;
    let total_mib = file.metadata().map_err(io)?.len() >> 20;

    let mut progress = Progress::begin(dir);
    let mut written = 0;
    while database.get::<Head>(Column::Meta, meta::HEAD)?.is_none() {
        let batch = read_batch(&mut file).map_err(io)?.ok_or_else(damaged)?;
        written += batch.size_in_bytes();
        database.write(batch)?;
        progress.step(format_args!("reverting: {} of {total_mib} MiB written", written >> 20));
    }

    database.fsync_wal()?;
    fs::remove_file(dir.join(FILE)).map_err(io)
}

/// The next batch; `None` if it is cut off or damaged.
fn read_batch(file: &mut File) -> io::Result<Option<WriteBatch>> {
    let mut read = |length: u64| {
        let mut bytes = Vec::new();
        Read::take(&mut *file, length).read_to_end(&mut bytes).map(|_| bytes)
    };

    let Ok(length) = <[u8; 8]>::try_from(read(8)?) else { return Ok(None) };
    let sum = read(32)?;
    let data = read(u64::from_le_bytes(length))?;
    Ok((Sha256::digest(&data)[..] == sum[..]).then(|| WriteBatch::from_data(&data)))
}
