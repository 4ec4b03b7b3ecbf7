//! Read-only access to the database from any thread. Each read uses its own snapshot. A failed read returns an error,
//! and does not stop the node.
//!
//! Rules:
//! 1. All values in a read belong to the same block height, because they come from one snapshot.
//! 2. Each query in the crate `chain` reads the state through [`StateRead`], whose methods cannot return errors. If a
//!    [`View`] cannot read a value, it reports the value as missing and remembers the error. [`Reader::read`] then
//!    discards the result and returns that error. So a faulty disk never causes a wrong answer.

use super::{
    columns::{Column, Database, Location, Results, meta, old_block_key, within},
    kept::Kept,
    old_blocks::OldBlock,
};
use crate::Error;
use borsh::BorshDeserialize;
use rocksdb::{DBPinnableSlice, DBRawIterator, Direction, IteratorMode, Snapshot};
use std::{
    cell::{OnceCell, RefCell},
    sync::Arc,
};
use taonet_chain::{
    AuthoritySetChange, CommittedBlock, Hash, Head,
    state::{Changes, StateRead},
};

/// A key and its value from the state, or a read error.
pub(crate) type Entry = Result<(Vec<u8>, Vec<u8>), Error>;

/// Opens snapshots of a database that a [`RocksStore`](super::RocksStore) writes.
#[derive(Clone)]
pub struct Reader {
    database: Arc<Database>,
}

impl Reader {
    pub(super) fn new(database: Arc<Database>) -> Reader {
        Reader { database }
    }

    /// Runs `read` on a snapshot. Fails if any database access during `read` fails.
    pub fn read<T, E: From<Error>>(&self, read: impl FnOnce(&View<'_>) -> Result<T, E>) -> Result<T, E> {
        let _reading = self.database.reading.read();
        let view = View {
            kept: OnceCell::new(),
            database: &self.database,
            snapshot: self.database.db.snapshot(),
            failure: RefCell::new(None),
        };

        let value = read(&view)?;
        match view.failure.into_inner() {
            Some(error) => Err(error.into()),
            None => Ok(value),
        }
    }
}

/// A snapshot of the database.
pub struct View<'a> {
    database: &'a Database,
    snapshot: Snapshot<'a>,
    kept: OnceCell<Kept>,
    failure: RefCell<Option<Error>>,
}

impl View<'_> {
    pub(super) fn database(&self) -> &Database {
        self.database
    }

    /// The last block.
    pub fn head(&self) -> Result<Head, Error> {
        let head = self.value(Column::Meta, meta::HEAD)?;
        head.ok_or_else(|| self.database.corrupt(Column::Meta, "the last block is missing"))
    }

    /// The block at a height; `None` for the genesis, for future blocks and for pruned blocks.
    pub fn block(&self, height: u64) -> Result<Option<CommittedBlock>, Error> {
        self.part_of_block(Column::Blocks, height, |old| old.committed)
    }

    /// The results of the block at a height.
    pub fn results(&self, height: u64) -> Result<Option<Results>, Error> {
        self.part_of_block(Column::Results, height, |old| old.results)
    }

    /// Whether the block at a height and its results take at most `max_bytes`; `false` if it is pruned.
    pub(crate) fn is_block_within(&self, height: u64, max_bytes: usize) -> Result<bool, Error> {
        let mut bytes = 0;
        for column in [Column::Blocks, Column::Results] {
            let Some(value) = self.pinned(column, &height.to_be_bytes())? else { return Ok(false) };
            bytes += value.len();
            if bytes > max_bytes {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn part_of_block<T: BorshDeserialize>(
        &self,
        column: Column,
        height: u64,
        part: fn(OldBlock) -> Vec<u8>,
    ) -> Result<Option<T>, Error> {
        let key = height.to_be_bytes();
        if !self.kept()?.pruned.contains(height) {
            return self.value(column, &key);
        }

        let old = self.value(Column::OldBlocks, &key)?;
        old.map(|old| self.database.decode(Column::OldBlocks, &part(old))).transpose()
    }

    /// Looks up the height of a block by its id.
    pub(crate) fn height_of(&self, id: &Hash) -> Result<Option<u64>, Error> {
        let kept = self.kept()?;
        match self.value(Column::Heights, &id.0)? {
            Some(height) if !kept.pruned.contains(height) => Ok(Some(height)),
            _ => Ok(self.value(Column::Index, &old_block_key(id))?.filter(|height| !kept.has_lost(*height))),
        }
    }

    /// The location of a transaction.
    pub(crate) fn location_of(&self, transaction: &Hash) -> Result<Option<Location>, Error> {
        let kept = self.kept()?;
        Ok(self.value::<Location>(Column::Index, &transaction.0)?.filter(|at| !kept.has_lost(at.height)))
    }

    /// The last block that was made before the database was migrated from an earlier format, if it was. The blocks up
    /// to this one can be read, but not executed again or proven.
    pub(crate) fn migrated_at(&self) -> Result<Option<u64>, Error> {
        self.value(Column::Meta, meta::MIGRATED)
    }

    pub(super) fn kept(&self) -> Result<&Kept, Error> {
        if let Some(kept) = self.kept.get() {
            return Ok(kept);
        }

        // The record is missing for a moment after a snapshot has replaced the chain.
        let kept = match self.value(Column::Meta, meta::KEPT)? {
            Some(kept) => kept,
            None => Kept::after(self.head()?.height),
        };
        Ok(self.kept.get_or_init(|| kept))
    }

    /// The changes that undo the block at a height; `None` if they are no longer kept.
    pub(crate) fn undo(&self, height: u64) -> Result<Option<Changes>, Error> {
        if height < self.kept()?.undo_from {
            return Ok(None);
        }
        self.value(Column::Undo, &height.to_be_bytes())
    }

    /// Returns up to `limit` changes of the authority set, starting at the height `from`. Block 1 always counts as a
    /// change.
    pub(crate) fn authority_set_changes(
        &self,
        from: u64,
        limit: usize,
    ) -> Result<Vec<AuthoritySetChange>, Error> {
        let set_changes = self.database.column(Column::SetChanges)?;
        let mode = IteratorMode::From(&from.to_be_bytes(), Direction::Forward);
        let entries = self.snapshot.iterator_cf(set_changes, mode).take(limit);

        let set_change = |entry: Result<(_, Box<[u8]>), _>| {
            let (_, value): (Box<[u8]>, _) = entry.map_err(|error| self.database.failed(&error))?;
            self.database.decode(Column::SetChanges, &value)
        };
        entries.map(set_change).collect()
    }

    /// The last change of the authority set at or before `height`.
    pub(crate) fn last_authority_set_change(&self, height: u64) -> Result<Option<AuthoritySetChange>, Error> {
        let set_changes = self.database.column(Column::SetChanges)?;
        let mode = IteratorMode::From(&height.to_be_bytes(), Direction::Reverse);
        let Some(entry) = self.snapshot.iterator_cf(set_changes, mode).next() else { return Ok(None) };
        let (_, value) = entry.map_err(|error| self.database.failed(&error))?;
        self.database.decode(Column::SetChanges, &value).map(Some)
    }

    /// Iterates over the state entries whose keys begin with `prefix`, in ascending order, starting at `key`.
    pub(crate) fn entries_from(
        &self,
        prefix: &[u8],
        key: &[u8],
    ) -> Result<impl Iterator<Item = Entry> + '_, Error> {
        let state = self.database.column(Column::State)?;
        let entries =
            self.snapshot.iterator_cf_opt(state, within(prefix), IteratorMode::From(key, Direction::Forward));
        Ok(entries.map(|entry| {
            let (key, value) = entry.map_err(|error| self.database.failed(&error))?;
            Ok((key.into_vec(), value.into_vec()))
        }))
    }

    fn value<T: BorshDeserialize>(&self, column: Column, key: &[u8]) -> Result<Option<T>, Error> {
        let bytes = self.bytes(column, key)?;
        bytes.map(|bytes| self.database.decode(column, &bytes)).transpose()
    }

    fn bytes(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        let handle = self.database.column(column)?;
        self.snapshot.get_cf(handle, key).map_err(|error| self.database.failed(&error))
    }

    pub(super) fn pinned(&self, column: Column, key: &[u8]) -> Result<Option<DBPinnableSlice<'_>>, Error> {
        let handle = self.database.column(column)?;
        self.snapshot.get_pinned_cf(handle, key).map_err(|error| self.database.failed(&error))
    }

    pub(super) fn raw_iterator(&self, column: Column) -> Result<DBRawIterator<'_>, Error> {
        Ok(self.snapshot.raw_iterator_cf(self.database.column(column)?))
    }

    /// Keeps the first error for [`Reader::read`] to return.
    pub(super) fn remember_failure(&self, error: Error) {
        self.failure.borrow_mut().get_or_insert(error);
    }
}

impl StateRead for View<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.bytes(Column::State, key).map_err(|error| self.remember_failure(error)).ok()?
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        let entries = self
            .entries_from(prefix, from)
            .map_err(|error| self.remember_failure(error))
            .into_iter()
            .flatten();
        let prefix = prefix.to_vec();
        let readable = entries.map_while(|entry| entry.map_err(|error| self.remember_failure(error)).ok());
        Box::new(readable.take_while(move |(key, _)| key.starts_with(&prefix)))
    }
}
