//! Reads undo records in place, and indexes them by key.
//!
//! The index gives the offset of an old value in its record, so the value is stored only once. It can be built from
//! the records alone, and state files leave it out.

use super::{
    BATCH_BYTES,
    columns::{Column, Database, encode, meta, take},
    progress::Progress,
    versions::Shards,
};
use crate::Error;
use rocksdb::WriteBatch;
use std::{mem, ops::Range};

/// The value of `indexed` in the column `meta` once the index is complete. Commits keep it so.
const COMPLETE: u64 = u64::MAX;

/// The place of an old value in its undo record.
pub(super) type Offset = u32;

/// What a key was before a block.
pub(super) struct OldValue<'r> {
    pub(super) key: &'r [u8],
    pub(super) value: Option<&'r [u8]>,
    offset: Offset,
}

impl Database {
    /// Calls `visit` with each entry of an undo record.
    pub(super) fn for_each_old_value(
        &self,
        record: &[u8],
        mut visit: impl FnMut(OldValue<'_>),
    ) -> Result<(), Error> {
        let damaged = || self.corrupt(Column::Undo, "a record is truncated");

        // The record begins with the number of its entries.
        let mut rest = record.get(size_of::<u32>()..).ok_or_else(damaged)?;
        while !rest.is_empty() {
            let key = take(&mut rest).ok_or_else(damaged)?;
            let offset = Offset::try_from(record.len() - rest.len()).map_err(|_| damaged())?;
            let value = match rest.split_off_first().ok_or_else(damaged)? {
                0 => None,
                _ => Some(take(&mut rest).ok_or_else(damaged)?),
            };
            visit(OldValue { key, value, offset });
        }
        Ok(())
    }

    /// Adds the undo record of the block at `height` to `index`.
    pub(super) fn index_record(
        &self,
        index: &mut Shards<Offset>,
        height: u64,
        record: &[u8],
    ) -> Result<(), Error> {
        self.for_each_old_value(record, |old| index.add(old.key, height, || old.offset))
    }

    /// Indexes those records at `heights` that the index lacks. Each batch notes how far it has come, so a process
    /// that is killed continues there.
    pub(super) fn complete_undo_index(&self, heights: Range<u64>, free_mib: u64) -> Result<(), Error> {
        let first = self.get(Column::Meta, meta::INDEXED)?.unwrap_or(heights.start);
        if first == COMPLETE {
            return Ok(());
        }

        let mut index = Shards::default();
        let mut bytes = 0;
        let mut progress = Progress::begin(&self.dir);
        for record in self.by_height(Column::Undo, first..heights.end)? {
            let (height, record) = record?;
            self.index_record(&mut index, height, &record)?;

            bytes += record.len();
            if bytes >= BATCH_BYTES {
                self.require_space(free_mib)?;
                self.write_index(mem::take(&mut index), height + 1)?;
                bytes = 0;
            }

            progress.step(format_args!("indexing the history: block {height} of {}", heights.end - 1));
        }

        self.write_index(index, COMPLETE)
    }

    fn write_index(&self, index: Shards<Offset>, next: u64) -> Result<(), Error> {
        let mut batch = WriteBatch::default();
        index.put(&mut batch, self.column(Column::UndoIndex)?);
        batch.put_cf(self.column(Column::Meta)?, meta::INDEXED, encode(&next));
        self.write(batch)
    }
}
