//! Compares a database with a checkpoint, and collects the writes that make them equal.

use super::scope::Keys;
use crate::{
    Error,
    store::{
        checkpoint::Saved,
        columns::{Column, Database, meta},
        journal::Journal,
        kept::Kept,
        progress::Progress,
        snapshot::END,
        versions::height_in,
    },
};
use rocksdb::{DBRawIterator, ReadOptions};
use std::{cmp::Ordering, ops::Range};

/// How many entries are compared between two looks at the clock.
const ENTRIES_PER_STEP: u64 = 256;

pub(super) struct Comparison<'a> {
    database: &'a Database,
    checkpoint: &'a Saved,
    our_bounds: Kept,
    /// `None` for a checkpoint of format 4.
    their_bounds: Option<Kept>,
    free_mib: u64,
    progress: Progress,
    pub(super) compared: u64,
    pub(super) journal: Journal,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(database: &'a Database, checkpoint: &'a Saved, free_mib: u64) -> Result<Self, Error> {
        Ok(Comparison {
            database,
            checkpoint,
            our_bounds: database.kept()?,
            their_bounds: checkpoint.database.get(Column::Meta, meta::KEPT)?,
            free_mib,
            progress: Progress::begin(&database.dir),
            compared: 0,
            journal: Journal::default(),
        })
    }

    /// Compares these ranges of a column. They must be sorted by their starts.
    pub(super) fn compare(&mut self, column: Column, ranges: &[&Keys]) -> Result<(), Error> {
        let Comparison { database, checkpoint, .. } = *self;
        let saved = &checkpoint.database;
        let Some(first) = ranges.first() else { return Ok(()) };

        if !saved.has(column) {
            self.journal.batch.delete_range_cf(database.column(column)?, &[][..], &END[..]);
            return Ok(());
        }

        let common = self.common_heights(column)?;
        let mut ours = entries_from(database, column, &first.start)?;
        let mut theirs = entries_from(saved, column, &first.start)?;

        for keys in ranges {
            skip_to(&mut ours, &keys.start);
            skip_to(&mut theirs, &keys.start);

            // Walk through both sides in the order of their keys, as in a merge.
            while let Some((order, key)) = next_key(ours.key(), theirs.key())
                && key < keys.end.as_slice()
            {
                if order.is_eq() && common.contains(&height_in(key)) {
                    skip_to(&mut ours, &common.end.to_be_bytes());
                    skip_to(&mut theirs, &common.end.to_be_bytes());
                    continue;
                }

                let old = ours.value().filter(|_| order.is_le());
                let new = theirs.value().filter(|_| order.is_ge());
                self.replace(column, key, old, new)?;

                if order.is_le() {
                    ours.next();
                }
                if order.is_ge() {
                    theirs.next();
                }
            }
        }

        ours.status().map_err(|error| database.failed(&error))?;
        theirs.status().map_err(|error| saved.failed(&error))
    }

    /// The heights at which both sides are known to have the same entries in a column.
    fn common_heights(&self, column: Column) -> Result<Range<u64>, Error> {
        let head = &self.checkpoint.head;
        let Some(theirs) = &self.their_bounds else { return Ok(Range::default()) };
        if !column.is_by_height() || self.database.get::<u64>(Column::Heights, &head.id.0)?.is_none() {
            return Ok(Range::default());
        }

        // Below this height, a change of the setting `history` may have left gaps in either database.
        let unbroken_from = match column {
            Column::Undo => self.our_bounds.undo_deleted.max(theirs.undo_deleted),
            _ => self.our_bounds.blocks_from.max(theirs.blocks_from),
        };
        Ok(unbroken_from..head.height.saturating_add(1))
    }

    /// Adds the write that takes a key from its `old` value to its `new` one, if it needs any.
    fn replace(
        &mut self,
        column: Column,
        key: &[u8],
        old: Option<&[u8]>,
        new: Option<&[u8]>,
    ) -> Result<(), Error> {
        self.compared += 1;
        if self.compared.is_multiple_of(ENTRIES_PER_STEP) {
            self.progress.step(format_args!("reverting: {} entries compared", self.compared));
        }

        let database = self.database;
        let has_expired_there = |value: &[u8]| {
            self.their_bounds.as_ref().is_some_and(|kept| kept.has_expired(column, key, value))
        };

        match new {
            // A compaction may be dropping an expired entry at this moment, so it is written again if it comes back.
            Some(value) if old == new && !self.our_bounds.has_expired(column, key, value) => return Ok(()),
            Some(value) if has_expired_there(value) && (old == new || old.is_none()) => return Ok(()),
            Some(value) => self.journal.batch.put_cf(database.column(column)?, key, value),
            None => self.journal.batch.delete_cf(database.column(column)?, key),
        }
        self.journal.limit_memory(database, self.free_mib)
    }
}

fn entries_from<'d>(database: &'d Database, column: Column, key: &[u8]) -> Result<DBRawIterator<'d>, Error> {
    let mut options = ReadOptions::default();
    options.fill_cache(false);

    let mut entries = database.db.raw_iterator_cf_opt(database.column(column)?, options);
    entries.seek(key);
    Ok(entries)
}

/// Moves on to the first entry from `key` on. Never moves back.
fn skip_to(entries: &mut DBRawIterator<'_>, key: &[u8]) {
    if entries.key().is_some_and(|current| current < key) {
        entries.seek(key);
    }
}

/// The lower of two keys. `Less` means that only the database has it, and `Greater` that only the checkpoint has it.
fn next_key<'k>(ours: Option<&'k [u8]>, theirs: Option<&'k [u8]>) -> Option<(Ordering, &'k [u8])> {
    match (ours, theirs) {
        (None, None) => None,
        (Some(ours), None) => Some((Ordering::Less, ours)),
        (None, Some(theirs)) => Some((Ordering::Greater, theirs)),
        (Some(ours), Some(theirs)) => Some((ours.cmp(theirs), ours.min(theirs))),
    }
}
