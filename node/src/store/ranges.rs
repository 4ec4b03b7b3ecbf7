//! Reads and deletes ranges of a column.

use super::{
    columns::{Column, Database},
    versions::height_in,
};
use crate::Error;
use rocksdb::{IteratorMode, ReadOptions, WriteBatch};
use std::ops::Range;
use taonet_chain::state::chunks::Entry;

/// If at least this many blocks are deleted at once, they are deleted as a range. A range deletion needs only one
/// write, but each range deletion slows down later reads.
const RANGE_BLOCKS: u64 = 32;

/// A block's entry in some column, and its encoded results.
pub(super) struct WithResults {
    pub(super) height: u64,
    pub(super) value: Vec<u8>,
    pub(super) results: Vec<u8>,
}

impl Database {
    /// The entries with these keys, ascending.
    pub(super) fn range(
        &self,
        column: Column,
        keys: Range<Vec<u8>>,
    ) -> Result<impl Iterator<Item = Result<Entry, Error>>, Error> {
        let mut options = ReadOptions::default();
        options.set_iterate_range(keys);
        options.fill_cache(false);

        let entries = self.db.iterator_cf_opt(self.column(column)?, options, IteratorMode::Start);
        Ok(entries.map(|entry| match entry {
            Ok((key, value)) => Ok((key.into_vec(), value.into_vec())),
            Err(error) => Err(self.failed(&error)),
        }))
    }

    /// The values that are stored under these heights, ascending.
    pub(super) fn by_height(
        &self,
        column: Column,
        heights: Range<u64>,
    ) -> Result<impl Iterator<Item = Result<(u64, Vec<u8>), Error>>, Error> {
        let keys = heights.start.to_be_bytes().into()..heights.end.to_be_bytes().into();
        Ok(self.range(column, keys)?.map(|entry| entry.map(|(key, value)| (height_in(&key), value))))
    }

    /// Like [`Database::by_height`], with the results of each block.
    pub(super) fn with_results(
        &self,
        column: Column,
        heights: Range<u64>,
    ) -> Result<impl Iterator<Item = Result<WithResults, Error>>, Error> {
        let mut all_results = self.by_height(Column::Results, heights.clone())?;

        Ok(self.by_height(column, heights)?.map(move |entry| {
            let (height, value) = entry?;
            match all_results.next().transpose()? {
                Some((same, results)) if same == height => Ok(WithResults { height, value, results }),
                _ => Err(self.corrupt(Column::Results, &format!("block {height} is missing"))),
            }
        }))
    }

    pub(super) fn delete_heights(
        &self,
        batch: &mut WriteBatch,
        column: Column,
        heights: Range<u64>,
    ) -> Result<(), Error> {
        let column = self.column(column)?;

        if heights.end - heights.start >= RANGE_BLOCKS {
            batch.delete_range_cf(column, heights.start.to_be_bytes(), heights.end.to_be_bytes());
        } else {
            heights.for_each(|height| batch.delete_cf(column, height.to_be_bytes()));
        }
        Ok(())
    }
}
