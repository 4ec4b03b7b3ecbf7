//! Migrates a database of format 2, which the first release wrote. Nothing else in the node needs this module.
//!
//! Rules:
//! 1. The old database is only read. The new one is written to `<dir>.new`, and takes the place of the old one in one
//!    atomic step. The old one stays as `<dir>.format-2`. If the process dies earlier, the next start begins again.
//!    Where the file system cannot exchange two folders, three renames do it, and the next start recovers from a crash
//!    between them.
//! 2. The head keeps its height and its id, and gets the root of the converted state. So the headers up to that height
//!    have roots that no state matches any more, and their blocks followed other rules. These blocks can be read, but
//!    not executed or proven. Peers get a snapshot instead of them.
//! 3. All nodes must therefore be migrated at the same height, although nodes rarely stop at the same block. So a node
//!    first takes the blocks that it lacks from the stopped nodes in the folders beside its own.
//! 4. Votes for the next height are dropped, because they name a block with a root of format 2.
//! 5. A checkpoint stays as it is. The first revert to it writes a converted copy beside it.
//!
//! `migration.rs` calls `migrate` after its checks, and `Checkpoints::open` calls `convert`. Both end in
//! `OldDatabase::write`, which lists what the new database gets. `blocks` converts blocks and their results, and
//! `state` converts the entries of the state and the undo records. The old database is opened with today's columns, and
//! its `Head` is decoded with today's type, so changes to those must keep format 2 readable.

mod blocks;
mod state;

pub(crate) use blocks::NOT_RECORDED;
pub(super) use blocks::checkpoint_info;

use super::{
    BATCH_BYTES, Reader,
    columns::{Column, Database, FORMAT_4 as NEW_FORMAT, encode, meta},
    lock::Lock,
    open::{self, open_files, open_to_read, remove, stored_format},
    progress::Progress,
    with_suffix,
};
use crate::Error;
use rocksdb::{IteratorMode, WriteBatch};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    sync::Arc,
};
use taonet_chain::{
    Genesis, Hash, Head,
    state::{Changes, Overlay, StateRead, tree::Tree},
};
use taonet_consensus::WalEntry;
use taonet_support::files;

/// The format that this module reads.
pub(super) const FORMAT: u32 = 2;
/// The suffix under which the old database is kept after the migration.
const BACKUP_SUFFIX: &str = ".format-2";
/// The suffix of the old database while three renames replace it.
const REPLACED_SUFFIX: &str = ".replaced";

/// Migrates the database in `dir`, which had format 2 a moment ago.
pub(super) fn migrate(dir: &Path, genesis: &Genesis) -> Result<(), Error> {
    let progress = Progress::begin(dir);
    let io = |error: io::Error| Error::storage(dir, format!("failed to migrate it: {error}"));
    let dir = &dir.canonicalize().map_err(io)?;

    // The nodes of a network take turns, so that none renames a database while another reads it.
    // The layout is `<network>/<node>/<database>`.
    let network = dir.ancestors().nth(2).unwrap_or(dir);
    let _turn = File::open(network).and_then(|folder| folder.lock().map(|()| folder)).map_err(io)?;
    let lock = Lock::take(dir)?;
    // Another process may have migrated the database while this one waited.
    if stored_format(dir).is_none_or(|(format, _)| format != FORMAT) {
        return Ok(());
    }

    let own = OldDatabase::open(dir, &lock)?;
    let ahead = own.furthest_neighbour(network, &lock)?;
    progress.announce_migration("the first release");

    let new_dir = with_suffix(dir, ".new");
    let backup = with_suffix(dir, BACKUP_SUFFIX);
    let height = ahead.as_ref().unwrap_or(&own).head.height;
    own.convert(ahead.as_ref(), &new_dir, &lock, progress)?;
    if height == 0 {
        // A node without blocks must have the very state that a new node builds.
        open::write_block_zero(&open_files(&new_dir, false, Arc::clone(&lock))?, genesis)?;
    }
    drop((own, ahead));

    // Put the new database under the backup's name, and then swap it with the old one.
    remove(&backup)?;
    fs::rename(&new_dir, &backup).map_err(io)?;
    if renameat_with(CWD, &backup, CWD, dir, RenameFlags::EXCHANGE).is_err() {
        let replaced = with_suffix(dir, REPLACED_SUFFIX);
        for (from, to) in [(dir, &replaced), (&backup, dir), (&replaced, &backup)] {
            fs::rename(from, to).map_err(io)?;
        }
    }
    File::open(dir.join("..")).and_then(|parent| parent.sync_all()).map_err(io)?;
    tracing::info!("migrated at block {height}; the old database is kept as {}", backup.display());
    Ok(())
}

/// Undoes or finishes the renames of a migration that died between them.
pub(super) fn recover_exchange(dir: &Path) -> Result<(), Error> {
    // The migration renames the target of a link, which may now be missing.
    let target = fs::read_link(dir).ok().zip(dir.parent()).map(|(target, parent)| parent.join(target));
    let dir = target.as_deref().unwrap_or(dir);
    let replaced = with_suffix(dir, REPLACED_SUFFIX);
    if !replaced.exists() {
        return Ok(());
    }

    let _lock = Lock::take(dir)?;
    let to = if dir.exists() { with_suffix(dir, BACKUP_SUFFIX) } else { dir.into() };
    fs::rename(&replaced, to).map_err(|error| Error::storage(&replaced, error))
}

/// Writes the database of a checkpoint to `to`, in the current format.
pub(super) fn convert(from: &Path, to: &Path, lock: &Arc<Lock>, progress: Progress) -> Result<(), Error> {
    OldDatabase::open(from, lock)?.convert(None, to, lock, progress)
}

/// A database of format 2.
struct OldDatabase {
    database: Arc<Database>,
    head: Head,
}

impl OldDatabase {
    fn open(dir: &Path, lock: &Arc<Lock>) -> Result<OldDatabase, Error> {
        let database = open_to_read(dir, Column::all(), Arc::clone(lock))?;
        let head = database.get(Column::Meta, meta::HEAD)?;
        let head = head.ok_or_else(|| database.corrupt(Column::Meta, "the last block is missing"))?;
        Ok(OldDatabase { database: Arc::new(database), head })
    }

    /// The genesis hash and the branch.
    fn network(&self) -> Result<(Option<Hash>, u32), Error> {
        let branch = self.database.get(Column::Meta, meta::BRANCH)?.unwrap_or_default();
        Ok((self.database.get(Column::Meta, meta::GENESIS)?, branch))
    }

    /// The old database of another node in the folder `network` that continues this chain furthest.
    fn furthest_neighbour(&self, network: &Path, lock: &Arc<Lock>) -> Result<Option<OldDatabase>, Error> {
        let dir = &self.database.dir;
        let folders = fs::read_dir(network).map_err(|error| Error::storage(network, error))?.flatten();
        let folders =
            folders.map(|entry| entry.path()).filter(|folder| files::check_own_folder(folder).is_ok());
        let others = folders.map(|folder| folder.join(dir.file_name().unwrap_or_default()));

        let mut furthest: Option<OldDatabase> = None;
        for other in others.filter(|other| other != dir) {
            // A neighbour that is already migrated has its old database under a suffix.
            let is_old = |dir: &PathBuf| stored_format(dir).is_some_and(|(format, _)| format == FORMAT);
            let Some(found) = ["", BACKUP_SUFFIX, REPLACED_SUFFIX]
                .map(|suffix| with_suffix(&other, suffix))
                .into_iter()
                .find(is_old)
            else {
                continue;
            };

            let old = match OldDatabase::open(&found, lock) {
                Ok(old) if old.network()? == self.network()? => old,
                Ok(_) => continue,
                Err(error) => {
                    tracing::warn!("failed to copy blocks from another local node: {error}");
                    continue;
                }
            };

            let has_my_head = old.database.get::<u64>(Column::Heights, &self.head.id.0)?.is_some();
            if found == other && Lock::is_taken(&other) {
                let sentence = "this directory is in use by another node of the network, which still runs an \
                    earlier version of taonet";
                let remedy = "stop all nodes (taonet down --keep), then start them (taonet restart all)";
                return Err(Error::config(&other, sentence, remedy));
            }

            // A node without blocks may belong to another network with the same genesis.
            let best = furthest.as_ref().unwrap_or(self).head.height;
            if has_my_head && self.head.height > 0 && old.head.height > best {
                furthest = Some(old);
            }
        }
        Ok(furthest)
    }

    /// Writes the new database to `to`. `ahead` has blocks that this database lacks.
    fn convert(
        &self,
        ahead: Option<&OldDatabase>,
        to: &Path,
        lock: &Arc<Lock>,
        progress: Progress,
    ) -> Result<(), Error> {
        remove(to)?;
        fs::create_dir_all(to).map_err(|error| Error::storage(to, error))?;
        let database = Arc::new(open_files(to, true, Arc::clone(lock))?);

        let mut new = Writer { database, batch: WriteBatch::default(), entries: 0, progress };
        let written = self.write(ahead, &mut new);
        drop(new);
        if written.is_err() {
            let _ = remove(to);
        }
        written
    }

    fn write(&self, ahead: Option<&OldDatabase>, new: &mut Writer) -> Result<(), Error> {
        let last = ahead.unwrap_or(self);
        if let Some(ahead) = ahead {
            let from = self.head.height + 1;
            let to = ahead.head.height;
            tracing::info!("copying blocks {from} to {to} from {}", ahead.database.dir.display());
        }

        self.write_blocks(new)?;
        if let Some(ahead) = ahead {
            ahead.write_blocks(new)?;
        }
        last.write_states(self, new)?;
        new.put(Column::Meta, meta::MIGRATED, &encode(&last.head.height))?;
        new.flush()?;

        // The head keeps its id, but gets the root of the converted state.
        let state_root =
            Reader::new(Arc::clone(&new.database)).read(|view| Ok::<_, Error>(Tree::of(view).root()))?;
        let head = Head { state_root, ..last.head.clone() };
        for entry in self.entries(Column::Meta)? {
            let (key, value) = entry?;
            if [meta::GENESIS, meta::CONTROL, meta::BRANCH].contains(&&*key) {
                new.put(Column::Meta, &key, &value)?;
            }
        }

        // Votes are dropped from the log. Only the entries that say whether the node may vote are kept.
        let wanted = [WalEntry::Observing, WalEntry::Joined].map(|entry| encode(&entry));
        let mut sequence = 0u64;
        for entry in self.entries(Column::Log)? {
            let (_, value) = entry?;
            if wanted.iter().any(|wanted| *wanted == *value) {
                new.put(Column::Log, &sequence.to_be_bytes(), &value)?;
                sequence += 1;
            }
        }

        new.put(Column::Meta, meta::HEAD, &encode(&head))?;
        new.put(Column::Meta, meta::FORMAT, &encode(&NEW_FORMAT))?;
        new.flush()?;
        new.database.fsync_wal()
    }

    fn write_blocks(&self, new: &mut Writer) -> Result<(), Error> {
        for column in [Column::Blocks, Column::Results, Column::Heights, Column::Index, Column::SetChanges] {
            for entry in self.entries(column)? {
                let (key, value) = entry?;
                let value = match column {
                    Column::Blocks => blocks::block(&value),
                    Column::Results => blocks::results(&value),
                    _ => Ok(value.into_vec()),
                };
                let value = value.map_err(|error| self.database.corrupt(column, &error.to_string()))?;
                new.put(column, &key, &value)?;
            }
        }
        Ok(())
    }

    /// Writes the state, and the undo records that lead to earlier states. `behind` may have older undo records.
    fn write_states(&self, behind: &OldDatabase, new: &mut Writer) -> Result<(), Error> {
        let corrupt = |error: io::Error| self.database.corrupt(Column::State, &error.to_string());
        Reader::new(Arc::clone(&self.database)).read(|view| {
            if Tree::of(view).root() != self.head.state_root {
                return Err(self.database.corrupt(Column::State, "the state does not match the last block"));
            }

            let mut converter = state::Converter::of(view).map_err(corrupt)?;
            for (key, _) in view.scan(&[]) {
                for (key, value) in converter.entries(view, &key).map_err(corrupt)? {
                    new.put(Column::State, &key, &value)?;
                }
            }

            // Convert the undo records from the newest block backwards, as far as there are any.
            let mut past = Overlay::new(view);
            for key in (1..=self.head.height).rev().map(u64::to_be_bytes) {
                let undo = self.database.get::<Changes>(Column::Undo, &key)?;
                let Some(undo) = undo.or(behind.database.get(Column::Undo, &key)?) else { break };
                new.put(Column::Undo, &key, &encode(&converter.undo(&mut past, undo).map_err(corrupt)?))?;
            }
            Ok(())
        })
    }

    fn entries(&self, column: Column) -> Result<impl Iterator<Item = Result<RawEntry, Error>>, Error> {
        let entries = self.database.db.iterator_cf(self.database.column(column)?, IteratorMode::Start);
        Ok(entries.map(|entry| entry.map_err(|error| self.database.failed(&error))))
    }
}

type RawEntry = (Box<[u8]>, Box<[u8]>);

/// Writes the new database in batches, and reports the progress.
struct Writer {
    database: Arc<Database>,
    batch: WriteBatch,
    entries: usize,
    progress: Progress,
}

impl Writer {
    fn put(&mut self, column: Column, key: &[u8], value: &[u8]) -> Result<(), Error> {
        self.batch.put_cf(self.database.column(column)?, key, value);
        self.entries += 1;
        self.progress.step(format_args!("migrating: {} entries written", self.entries));
        if self.batch.size_in_bytes() >= BATCH_BYTES { self.flush() } else { Ok(()) }
    }

    fn flush(&mut self) -> Result<(), Error> {
        self.database.require_space(super::DEFAULT_FREE_MIB)?;
        self.database.write(std::mem::take(&mut self.batch))
    }
}
