//! Reads the state after an earlier block.
//!
//! A key's value after a block is the old value that its next change has replaced. If no later block has changed the
//! key, it is the current value. The changes of recent blocks are in the index of the undo records (`undo.rs`), and
//! those of older ones in the column `epoch-states` (`prune.rs`).

mod cache;

pub(crate) use cache::PastCache;

use super::{
    View,
    columns::{Column, state_mark},
    undo::Offset,
    versions::{Cursor, Version},
};
use crate::Error;
use borsh::BorshDeserialize;
use rocksdb::DBPinnableSlice;
use std::{
    cell::RefCell,
    collections::{BTreeMap, btree_map},
    iter,
};
use taonet_chain::state::{StateRead, chunks::Entry};

/// How many undo records a read holds on to. One with an epoch has many of the values that a read needs, and may be too
/// large for RocksDB's cache.
const MAX_PINNED: usize = 16;

/// The state after a block.
pub(crate) struct StateAt<'v> {
    pub(crate) height: u64,
    view: &'v View<'v>,
    /// `None` for the last block.
    later: Option<RefCell<LaterChanges<'v>>>,
}

/// The changes of the blocks after `height`.
struct LaterChanges<'v> {
    view: &'v View<'v>,
    height: u64,
    /// `None` if all of these blocks have undo records.
    epoch_states: Option<Cursor<'v>>,
    undo_index: Cursor<'v>,
    /// The undo records count after this height.
    undo_after: u64,
    pinned: BTreeMap<u64, DBPinnableSlice<'v>>,
}

enum Since {
    Unchanged,
    /// The key had the value `from` in the states before the block `at`.
    Changed {
        from: Option<Vec<u8>>,
        at: u64,
    },
}

impl View<'_> {
    /// The state after the block at `height`; `None` if it is in the future, or no longer kept.
    pub(crate) fn state_at(&self, height: u64) -> Result<Option<StateAt<'_>>, Error> {
        let last = self.head()?.height;
        if height >= last {
            return Ok((height == last).then_some(StateAt { height, view: self, later: None }));
        }

        let kept = self.kept()?;
        let next = height + 1;
        let epoch_states = if next >= kept.undo_from {
            None
        } else if next >= kept.epochs_from && self.pinned(Column::EpochStates, &state_mark(next))?.is_some() {
            Some(self.cursor(Column::EpochStates)?)
        } else {
            return Ok(None);
        };

        let later = LaterChanges {
            view: self,
            height,
            epoch_states,
            undo_index: self.cursor(Column::UndoIndex)?,
            undo_after: next.max(kept.undo_from) - 1,
            pinned: BTreeMap::new(),
        };
        Ok(Some(StateAt { height, view: self, later: Some(RefCell::new(later)) }))
    }

    fn cursor(&self, column: Column) -> Result<Cursor<'_>, Error> {
        Ok(Cursor { database: self.database(), column, entries: self.raw_iterator(column)? })
    }
}

impl LaterChanges<'_> {
    fn of(&mut self, key: &[u8]) -> Result<Since, Error> {
        if let Some(epoch_states) = &mut self.epoch_states
            && let Some(change) = epoch_states.change_after(key, self.height)?
        {
            return Ok(Since::Changed { from: change.payload, at: change.height });
        }

        match self.undo_index.change_after(key, self.undo_after)? {
            Some(change) => Ok(Since::Changed { from: self.old_value(&change)?, at: change.height }),
            None => Ok(Since::Unchanged),
        }
    }

    fn old_value(&mut self, change: &Version<Offset>) -> Result<Option<Vec<u8>>, Error> {
        let view = self.view;
        let damaged = || view.database().corrupt(Column::Undo, "a record does not match its index");

        if self.pinned.len() > MAX_PINNED {
            self.pinned.clear();
        }
        let record = match self.pinned.entry(change.height) {
            btree_map::Entry::Occupied(entry) => entry.into_mut(),
            btree_map::Entry::Vacant(entry) => {
                entry.insert(view.pinned(Column::Undo, &change.height.to_be_bytes())?.ok_or_else(damaged)?)
            }
        };

        let mut value = record.get(change.payload as usize..).ok_or_else(damaged)?;
        Option::deserialize(&mut value).map_err(|_| damaged())
    }

    /// The first key from `from` on that any block is known to have changed, if it begins with `prefix`.
    fn first_key(&mut self, prefix: &[u8], from: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        let recent = self.undo_index.key_from(from)?;
        let old = self.epoch_states.as_mut().map(|cursor| cursor.key_from(from)).transpose()?.flatten();
        Ok(recent.into_iter().chain(old).min().filter(|key| key.starts_with(prefix)))
    }

    /// That key, and what has become of it.
    fn first(&mut self, prefix: &[u8], from: &[u8]) -> Result<Option<(Vec<u8>, Since)>, Error> {
        let key = self.first_key(prefix, from)?;
        key.map(|key| self.of(&key).map(|since| (key, since))).transpose()
    }
}

impl StateRead for StateAt<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        let Some(later) = &self.later else { return self.view.get(key) };

        match later.borrow_mut().of(key).map_err(|error| self.view.remember_failure(error)).ok()? {
            Since::Unchanged => self.view.get(key),
            Since::Changed { from, .. } => from,
        }
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = Entry> + '_> {
        let current = self.view.scan_from(prefix, from);
        let Some(later) = &self.later else { return current };

        let prefix = prefix.to_vec();
        let mut from = from.to_vec();
        let changes = iter::from_fn(move || {
            let first = later.borrow_mut().first(&prefix, &from);
            let (key, since) = first.map_err(|error| self.view.remember_failure(error)).ok()??;
            from = [&key[..], &[0]].concat();
            Some((key, since))
        });

        // Both sides are sorted, so they are merged. An old value hides the current one.
        let mut current = current.peekable();
        let mut changes = changes.peekable();
        Box::new(iter::from_fn(move || {
            loop {
                let comes_first =
                    |(key, _): &(Vec<u8>, Since)| current.peek().is_none_or(|(other, _)| key <= other);
                let Some((key, since)) = changes.next_if(comes_first) else { return current.next() };
                let Since::Changed { from: value, .. } = since else { continue };

                current.next_if(|(other, _)| *other == key);
                if let Some(value) = value {
                    return Some((key, value));
                }
            }
        }))
    }
}

#[cfg(test)]
mod tests;
