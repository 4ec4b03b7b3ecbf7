//! The state file of `taonet save`: a database in a form that does not depend on RocksDB.
//!
//! | bytes | content |
//! |---|---|
//! | 13 | `taonet state` and a line end |
//! | 4 | the version of this layout, [`VERSION`] |
//! | 4 + n | the description of the network, UTF-8 |
//! | any | the entries, compressed (`saved/compression.rs`) except in version 1 |
//! | 32 | SHA-256 of all bytes before it |
//!
//! Rules:
//! 1. Numbers are little endian. `4 + n` is a length, followed by that many bytes. An entry is its column's place in
//!    [`COLUMNS`] (1), its key (4 + n) and its value (4 + n).
//! 2. The entries are those of `columns.rs`, with the database's format among them. So a later release migrates them as
//!    it migrates any database.
//! 3. Votes and the snapshot for peers belong to one node, and are left out. So is the index of the undo records,
//!    which a node builds again, and so are expired entries, which no reader sees.
//!
//! Saving is `Saved::of_database` and then `write`. Loading is `Saved::read` and then `restore`, which creates a node's
//! database. In between, the entries are held uncompressed. `head` is only a copy for callers to read, whereas
//! `write` saves a changed `description`, and a changed `control` if the database had one.

mod compression;
mod deltas;

use super::{
    BATCH_BYTES,
    checkpoint::sync,
    columns::{Column, Database, FORMAT, FORMAT_4, encode, meta, take},
    journal,
    kept::Kept,
    lock::Lock,
    open::{open_files, open_to_read, open_upgraded, require_log},
    snapshot::END,
};
use crate::Error;
use borsh::BorshDeserialize;
use compression::Invalid;
use rocksdb::{IteratorMode, WriteBatch};
use sha2::{Digest, Sha256};
use std::{
    fs::{self, File},
    io::{self, Read},
    iter,
    path::Path,
};
use taonet_chain::{Hash, Head};
use taonet_consensus::{Control, WalEntry};
use taonet_support::files;

/// The size limit for a state file, and for its entries before compression. The default network stays below it, however
/// long it runs. Unit tests have a limit that they can afford to reach.
const MAX_STATE_FILE_BYTES: u64 = if cfg!(test) { 16 << 20 } else { 1 << 30 };

const MAGIC: &[u8] = b"taonet state\n";
const VERSION: u32 = 2;
/// The version of the releases up to 0.7.0.
const UNCOMPRESSED_VERSION: u32 = 1;

/// The saved columns. Files name them by their places, so a new column goes to the end.
const COLUMNS: [Column; 10] = [
    Column::Meta,
    Column::State,
    Column::Blocks,
    Column::Results,
    Column::Heights,
    Column::Index,
    Column::Undo,
    Column::SetChanges,
    Column::OldBlocks,
    Column::EpochStates,
];

/// The chain of one node, in memory.
pub struct Saved {
    /// What the caller says about the network.
    pub description: String,
    /// The last block.
    pub head: Head,
    /// How blocks were made, and the offset of the clock.
    pub control: Control,
    /// The database's entries, uncompressed.
    entries: Vec<u8>,
}

impl Saved {
    /// The height of the database in `dir`, which no process may be writing. `None` if it cannot be read.
    pub fn height_of(dir: &Path) -> Option<u64> {
        Saved::branch_and_height_of(dir).map(|(_, height)| height)
    }

    /// Like [`Saved::height_of`], with the number of the branch.
    pub fn branch_and_height_of(dir: &Path) -> Option<(u32, u64)> {
        Saved::branch_and_head_of(dir).map(|(branch, head)| (branch, head.height))
    }

    /// Like [`Saved::branch_and_height_of`], with the last block.
    pub fn branch_and_head_of(dir: &Path) -> Option<(u32, Head)> {
        let database = open_to_read(dir, iter::once(Column::Meta), Lock::for_reader(dir).ok()?).ok()?;
        let head = database.get::<Head>(Column::Meta, meta::HEAD).ok()??;
        Some((database.get(Column::Meta, meta::BRANCH).ok()?.unwrap_or(0), head))
    }

    /// Reads the database in `dir`, which no process may be writing.
    ///
    /// # Errors
    /// Fails if the database is damaged, has another format, or is too large for a state file.
    pub fn of_database(dir: &Path) -> Result<Saved, Error> {
        let database = open_source(dir)?;
        head_of(&database)?;

        let mut entries = Vec::new();
        for_each_entry(&database, |place, key, value| {
            entries.push(place);
            put(&mut entries, key);
            put(&mut entries, value);
            check_size(dir, entries.len())
        })?;
        Saved::new(String::new(), entries)
            .ok_or_else(|| database.corrupt(Column::Meta, "its contents are invalid"))
    }

    /// Like [`Saved::of_database`] followed by [`Saved::restore`], for a chain of any size. Returns its height.
    /// If the new node's key `may_have_signed` at the next height, the node rejoins as if it had lost its log.
    pub fn copy_database(from: &Path, to: &Path, may_have_signed: bool) -> Result<u64, Error> {
        let head = head_of(&open_source(from)?)?;
        verify_checksums(from)?;

        let lock = Lock::take(to)?;
        link_files(from, to).map_err(|error| Error::storage(to, error))?;

        // The votes and the snapshot belong to the other node.
        let database = open_upgraded(to, lock)?;
        let mut batch = WriteBatch::default();
        for column in [Column::Log, Column::Snapshot] {
            batch.delete_range_cf(database.column(column)?, &[][..], &END[..]);
        }
        batch.delete_cf(database.column(Column::Meta)?, meta::SNAPSHOT);

        let new = NewDatabase { database, batch };
        new.finish(if may_have_signed { WalEntry::Observing } else { WalEntry::Joined })?;
        Ok(head.height)
    }

    fn new(description: String, entries: Vec<u8>) -> Option<Saved> {
        let head = Head::try_from_slice(meta_value(&entries, meta::HEAD)?).ok()?;
        let control = meta_value(&entries, meta::CONTROL).map(Control::try_from_slice).transpose().ok()?;
        Some(Saved { description, head, control: control.unwrap_or_default(), entries })
    }

    /// The hash of the genesis that the chain began with.
    pub fn genesis(&self) -> Option<Hash> {
        Hash::try_from_slice(meta_value(&self.entries, meta::GENESIS)?).ok()
    }

    /// Writes the state file in one step, and returns its size.
    ///
    /// # Errors
    /// Fails if the file would be too large, cannot be written, or would replace a file of another kind.
    pub fn write(self, file: &Path) -> Result<usize, Error> {
        // Never overwrite a file of another kind.
        let mut old = Vec::new();
        if file.is_file() {
            // If it cannot be read, writing it reports that.
            let _ = File::open(file).and_then(|file| file.take(MAGIC.len() as u64).read_to_end(&mut old));
        }
        if !MAGIC.starts_with(&old) {
            return Err(Error::config(
                file,
                "this file already exists and is not a state file",
                "Choose another name.",
            ));
        }

        let mut start = Vec::new();
        let control = encode(&self.control);
        if meta_value(&self.entries, meta::CONTROL).is_some_and(|stored| stored != control) {
            // The caller has changed `control`. A reader takes the first entry with this key, so put one in front. The
            // column `meta` is at place 0.
            start.push(0);
            put(&mut start, meta::CONTROL);
            put(&mut start, &control);
        }

        check_size(file, start.len() + self.entries.len())?;

        let mut bytes = [MAGIC, &VERSION.to_le_bytes()].concat();
        put(&mut bytes, self.description.as_bytes());
        compression::compress(&start, &mut bytes);
        compression::compress(&self.entries, &mut bytes);
        bytes.extend(Sha256::digest(&bytes));

        check_size(file, bytes.len())?;
        files::write(file, &bytes).and_then(|()| files::sync_name(file)).map_err(|error| {
            let remedy = "Check that its folder exists, is writable, and has free space.";
            Error::config(file, format!("failed to write the file: {error}"), remedy)
        })?;
        Ok(bytes.len())
    }

    /// Reads a state file.
    ///
    /// # Errors
    /// Fails if the file is too large, is cut off or damaged, or comes from a newer release.
    pub fn read(file: &Path) -> Result<Saved, Error> {
        let mut bytes = files::read_bytes(file, MAX_STATE_FILE_BYTES)?;
        let damaged = || {
            let remedy = "Copy or save it again. It is a binary file, so make sure that no tool converts its line \
                 endings.";
            Error::config(file, "the state file is truncated or damaged", remedy)
        };
        let newer = || {
            Error::config(file, "this state file was written by a newer version of taonet", "Upgrade taonet.")
        };

        if !bytes.starts_with(MAGIC.trim_ascii_end()) {
            return Err(Error::config(
                file,
                "this is not a state file",
                "Specify a file created by `taonet save`.",
            ));
        }

        let (body, sum) = bytes.split_last_chunk::<32>().ok_or_else(damaged)?;
        if Sha256::digest(body)[..] != sum[..] {
            return Err(damaged());
        }

        let (version, mut rest) =
            body.strip_prefix(MAGIC).and_then(<[u8]>::split_first_chunk::<4>).ok_or_else(damaged)?;
        let version = u32::from_le_bytes(*version);
        if version > VERSION {
            return Err(newer());
        }

        let description = take(&mut rest).and_then(|text| String::from_utf8(text.to_vec()).ok());
        let description = description.ok_or_else(damaged)?;

        let entries = if version > UNCOMPRESSED_VERSION {
            compression::expand(rest, MAX_STATE_FILE_BYTES as usize).map_err(|invalid| match invalid {
                Invalid::Damaged => damaged(),
                Invalid::TooLarge => {
                    let sentence =
                        format!("the state file expands to more than {} MiB", MAX_STATE_FILE_BYTES >> 20);
                    Error::config(file, sentence, "Specify a file created by `taonet save`.")
                }
            })?
        } else {
            // Cut the entries out, to avoid a second copy of them in memory.
            let start = body.len() - rest.len();
            let end = body.len();
            bytes.truncate(end);
            bytes.drain(..start);
            bytes
        };

        let mut rest = &entries[..];
        let format = meta_value(rest, meta::FORMAT).and_then(|format| u32::try_from_slice(format).ok());
        if format.ok_or_else(damaged)? > FORMAT {
            return Err(newer());
        }

        // Check every entry now, so that `restore` need not.
        while !rest.is_empty() {
            entry(&mut rest).ok_or_else(damaged)?;
        }

        Saved::new(description, entries).ok_or_else(damaged)
    }

    /// Creates the database `dir` of a node that has signed nothing at the next height.
    ///
    /// # Errors
    /// Fails if the database cannot be written.
    pub fn restore(&self, dir: &Path) -> Result<(), Error> {
        let mut rest = &self.entries[..];
        let mut new = NewDatabase::create(dir)?;
        while let Some(Entry { column, key, value }) = entry(&mut rest) {
            new.put(column, key, value)?;
        }

        // These come last, so that they override the stored entries. Format 4 only lacks what any node adds by itself.
        if meta_value(&self.entries, meta::FORMAT) == Some(&encode(&FORMAT_4)[..]) {
            new.put(Column::Meta, meta::FORMAT, &encode(&FORMAT))?;
        }
        new.put(Column::Meta, meta::CONTROL, &encode(&self.control))?;
        new.finish(WalEntry::Joined)
    }
}

/// Opens a database of the current format, or of format 4, for reading.
fn open_source(dir: &Path) -> Result<Database, Error> {
    require_log(dir)?;
    let lock = Lock::for_reader(dir).map_err(|error| Error::storage(dir, error))?;
    let database = open_to_read(dir, COLUMNS.into_iter(), lock)?;
    if !matches!(database.get(Column::Meta, meta::FORMAT)?, Some(FORMAT | FORMAT_4)) {
        let remedy = "Run `taonet up --name NAME` once to migrate the database.";
        return Err(Error::config(dir, "the database was written by another version of taonet", remedy));
    }
    Ok(database)
}

/// The last block of a database. Fails if the database is not whole.
pub(super) fn head_of(database: &Database) -> Result<Head, Error> {
    match database.get(Column::Meta, meta::HEAD)? {
        Some(head) => Ok(head),
        None if journal::exists(&database.dir) => {
            let remedy = "Start the node if it is stopped, and try again once it responds.";
            Err(Error::config(&database.dir, "the node is in the middle of a revert", remedy))
        }
        None => Err(database.corrupt(Column::Meta, "the last block is missing")),
    }
}

/// Reads a whole database. RocksDB verifies only what it reads, so linking its files would pass damage on unnoticed.
fn verify_checksums(dir: &Path) -> Result<(), Error> {
    let lock = Lock::for_reader(dir).map_err(|error| Error::storage(dir, error))?;
    let database = open_to_read(dir, Column::all(), lock)?;

    for column in Column::all().filter(|column| database.has(*column)) {
        let mut entries = database.db.raw_iterator_cf(database.column(column)?);
        entries.seek_to_first();
        while entries.valid() {
            entries.next();
        }
        entries.status().map_err(|error| database.failed(&error))?;
    }
    Ok(())
}

/// Gives the new folder `to` the files of a database. RocksDB's tables never change, so they are linked if possible.
fn link_files(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;

    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let from = entry.path();
        let to = to.join(entry.file_name());
        if !from.is_file() {
            continue;
        }

        if from.extension().is_none_or(|extension| extension != "sst") {
            // These need no sync, because RocksDB replaces them when it opens the database.
            fs::copy(&from, &to)?;
        } else if fs::hard_link(&from, &to).is_err() {
            fs::copy(&from, &to)?;
            sync(&to)?;
        }
    }
    Ok(())
}

/// Calls `visit` with the column's place, the key and the value of each entry that is saved.
fn for_each_entry(
    database: &Database,
    mut visit: impl FnMut(u8, &[u8], &[u8]) -> Result<(), Error>,
) -> Result<(), Error> {
    let kept: Kept = database.get(Column::Meta, meta::KEPT)?.unwrap_or_default();

    for (place, column) in (0u8..).zip(COLUMNS).filter(|(_, column)| database.has(*column)) {
        for entry in database.db.iterator_cf(database.column(column)?, IteratorMode::Start) {
            let (key, value) = entry.map_err(|error| database.failed(&error))?;
            let is_local = column == Column::Meta && [meta::SNAPSHOT, meta::INDEXED].contains(&&*key);
            if !is_local && !kept.has_expired(column, &key, &value) {
                visit(place, &key, &value)?;
            }
        }
    }
    Ok(())
}

/// A database that is being filled.
struct NewDatabase {
    database: Database,
    batch: WriteBatch,
}

impl NewDatabase {
    fn create(dir: &Path) -> Result<NewDatabase, Error> {
        Ok(NewDatabase { database: open_files(dir, true, Lock::take(dir)?)?, batch: WriteBatch::default() })
    }

    fn put(&mut self, column: Column, key: &[u8], value: &[u8]) -> Result<(), Error> {
        self.batch.put_cf(self.database.column(column)?, key, value);
        if self.batch.size_in_bytes() >= BATCH_BYTES {
            self.database.write(std::mem::take(&mut self.batch))?;
        }
        Ok(())
    }

    /// Writes the rest, with `log` as the only entry of the consensus log. After `Joined` the node votes. After
    /// `Observing` it assumes that it has lost what it signed, and does not vote at this height.
    fn finish(mut self, log: WalEntry) -> Result<(), Error> {
        // An empty log would mean that the node may vote, unless it is at block 0.
        self.put(Column::Log, &0u64.to_be_bytes(), &encode(&log))?;
        self.database.write(self.batch)?;
        self.database.fsync_wal()
    }
}

fn check_size(path: &Path, bytes: usize) -> Result<(), Error> {
    if bytes as u64 <= MAX_STATE_FILE_BYTES {
        return Ok(());
    }
    let sentence = format!(
        "the chain and its history take more than {} MiB, the limit for a state file",
        MAX_STATE_FILE_BYTES >> 20
    );
    Err(Error::config(
        path,
        sentence,
        "Stop the network with `taonet down --keep`, and then copy its folder with `cp -R`.",
    ))
}

/// Appends a length and that many bytes.
fn put(all: &mut Vec<u8>, bytes: &[u8]) {
    // Whatever is longer than 4 GiB fails the check of the size.
    all.extend(u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes());
    all.extend_from_slice(bytes);
}

/// One entry of the saved database.
struct Entry<'b> {
    column: Column,
    key: &'b [u8],
    value: &'b [u8],
}

/// Reads the next entry, and advances `rest` past it.
fn entry<'b>(rest: &mut &'b [u8]) -> Option<Entry<'b>> {
    let (place, after) = rest.split_first()?;
    *rest = after;

    let column = *COLUMNS.get(usize::from(*place))?;
    let key = take(rest)?;
    let value = take(rest)?;
    Some(Entry { column, key, value })
}

/// The value of the first entry in the column `meta` with this key.
fn meta_value<'b>(mut entries: &'b [u8], wanted: &[u8]) -> Option<&'b [u8]> {
    let mut all = iter::from_fn(|| entry(&mut entries));
    all.find(|entry| entry.column == Column::Meta && entry.key == wanted).map(|entry| entry.value)
}

#[cfg(test)]
mod tests;
