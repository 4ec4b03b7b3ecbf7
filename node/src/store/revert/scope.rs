//! Finds the keys in which a database can differ from a checkpoint, so that a revert need not compare all others.
//!
//! This works only for an ancestor (`ancestors.rs`). Since then, blocks have been committed, and pruning has moved the
//! bounds of the history. The undo records and the blocks at those heights name every key that was written. So this
//! file must know all that `try_commit` and `prune.rs` write.

use crate::{
    Error,
    store::{
        Results,
        checkpoint::Saved,
        columns::{Column, Database, logs_key, meta, old_block_key, state_mark},
        kept::Kept,
        snapshot::END,
        versions::shard_key,
    },
};
use std::{collections::BTreeSet, ops::Range};
use taonet_chain::{CommittedBlock, contracts};

/// The keys of at most this many new blocks are collected, because they are held in memory.
const MAX_NEW_BLOCKS: u64 = 10_000;

pub(super) type Keys = Range<Vec<u8>>;

fn all_keys() -> Keys {
    Vec::new()..END.to_vec()
}

/// The ranges of keys that a revert must compare. They may overlap.
#[derive(Default)]
pub(super) struct Scope(Vec<(Column, Keys)>);

impl Scope {
    /// The scope for a database whose last block is at `height`.
    pub(super) fn of(database: &Database, height: u64, checkpoint: &Saved) -> Result<Scope, Error> {
        let everything = Scope(Column::of_blocks().map(|column| (column, all_keys())).collect());
        let saved = &checkpoint.database;
        let Some(then) = saved.get::<Kept>(Column::Meta, meta::KEPT)? else { return Ok(everything) };
        let now = database.kept()?;
        let first_new = checkpoint.head.height.saturating_add(1);

        let has_only_grown = database.ancestors.contains(&checkpoint.id) && now.history == then.history;
        // If most blocks are new, it is quicker to compare everything.
        let are_few = height.saturating_sub(checkpoint.head.height) <= MAX_NEW_BLOCKS.min(first_new);
        if !has_only_grown || !are_few || now.undo_from > first_new {
            return Ok(everything);
        }

        let mut scope = Scope::default();
        scope.add_commits(database, &(first_new..height.saturating_add(1)))?;
        scope.add_pruning(saved, &then, &now)?;
        Ok(scope)
    }

    /// The ranges in one column, sorted by their starts.
    pub(super) fn in_column(&self, column: Column) -> Vec<&Keys> {
        let mut ranges =
            Vec::from_iter(self.0.iter().filter(|(own, _)| *own == column).map(|(_, keys)| keys));
        ranges.sort_by(|one, other| one.start.cmp(&other.start));
        ranges
    }

    fn add_commits(&mut self, database: &Database, heights: &Range<u64>) -> Result<(), Error> {
        for column in [Column::Blocks, Column::Results, Column::Undo, Column::SetChanges] {
            self.add_heights(column, heights, height_key);
        }
        self.add_heights(Column::Index, heights, logs_key);

        for key in changed_keys(database, heights)? {
            self.add_key(Column::State, &key);
            self.add_heights(Column::UndoIndex, heights, |height| shard_key(&key, height));
        }

        for stored in database.with_results(Column::Blocks, heights.clone())? {
            let stored = stored?;
            let block = database.decode::<CommittedBlock>(Column::Blocks, &stored.value)?.block;
            self.add_key(Column::Heights, &block.id().0);

            let results: Results = database.decode(Column::Results, &stored.results)?;
            let ids = results.receipts.iter().map(|receipt| receipt.transaction);
            for hash in ids.chain(block.transactions.iter().filter_map(contracts::hash)) {
                self.add_key(Column::Index, &hash.0);
            }
        }
        Ok(())
    }

    /// Adds what was pruned between two records of the bounds. The checkpoint `saved` still has those blocks.
    fn add_pruning(&mut self, saved: &Database, then: &Kept, now: &Kept) -> Result<(), Error> {
        let states = then.undo_from..now.undo_from;
        self.add_heights(Column::Undo, &(then.undo_deleted..now.undo_deleted), height_key);
        self.add_heights(Column::EpochStates, &states, state_mark);
        for key in changed_keys(saved, &states)? {
            for column in [Column::UndoIndex, Column::EpochStates] {
                self.add_heights(column, &states, |height| shard_key(&key, height));
            }
        }

        let blocks = then.blocks_from..now.blocks_from;
        for column in [Column::Blocks, Column::Results, Column::OldBlocks] {
            self.add_heights(column, &blocks, height_key);
        }
        if !blocks.is_empty() {
            for stored in saved.by_height(Column::Blocks, blocks)? {
                let id = saved.decode::<CommittedBlock>(Column::Blocks, &stored?.1)?.block.id();
                self.add_key(Column::Heights, &id.0);
                self.add_key(Column::Index, &old_block_key(&id));
            }
        }

        // When the history is at a size limit, its oldest entries expire. Nothing lists their keys.
        if then.epochs_from != now.epochs_from {
            self.0.push((Column::EpochStates, all_keys()));
        }
        if then.old_blocks_from != now.old_blocks_from {
            self.add_heights(Column::OldBlocks, &(then.old_blocks_from..now.old_blocks_from), height_key);
            self.0.push((Column::Index, all_keys()));
        }
        Ok(())
    }

    fn add_heights(&mut self, column: Column, heights: &Range<u64>, key_at: impl Fn(u64) -> Vec<u8>) {
        if !heights.is_empty() {
            self.0.push((column, key_at(heights.start)..key_at(heights.end)));
        }
    }

    fn add_key(&mut self, column: Column, key: &[u8]) {
        self.0.push((column, key.to_vec()..[key, &[0]].concat()));
    }
}

fn height_key(height: u64) -> Vec<u8> {
    height.to_be_bytes().into()
}

/// The keys of the state that the blocks at these heights have changed.
fn changed_keys(database: &Database, heights: &Range<u64>) -> Result<BTreeSet<Vec<u8>>, Error> {
    let mut keys = BTreeSet::<Vec<u8>>::new();
    if heights.is_empty() {
        return Ok(keys);
    }

    for record in database.by_height(Column::Undo, heights.clone())? {
        database.for_each_old_value(&record?.1, |old| {
            if !keys.contains(old.key) {
                keys.insert(old.key.to_vec());
            }
        })?;
    }
    Ok(keys)
}
