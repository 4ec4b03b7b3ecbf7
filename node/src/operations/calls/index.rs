//! Finds the calls of an account in the stored blocks, and what became of its timelocked commits.
//!
//! Rules:
//! 1. The index is in memory, and only requests build it: from the last block back, as far as they need. So a node that
//!    nobody asks does no work for it, and the database has nothing that a revert or a snapshot could outdate.
//! 2. It covers one range of blocks, of at most [`MAX_BLOCKS`] blocks and about [`MAX_MARKS`] marks. If new blocks do
//!    not fit, or the range is no longer part of the chain, it begins again.
//! 3. The event of a reveal does not name its commit. A validator's commits are opened in the order of their rounds, so
//!    the last reveal belongs to the last commit that was due and no longer waits.

use super::inner;
use crate::{Error, store::View};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
};
use taonet_chain::{
    AccountId, CallError, Event, Hash,
    ledger::{commits, epochs::Mechanism},
};

/// The maximum number of blocks that are searched.
const MAX_BLOCKS: u64 = 1_000_000;

/// The maximum number of transactions, commits and reveals. The block that reaches it is still added whole.
const MAX_MARKS: usize = 200_000;

/// Something that concerns an account. `index` is the storage index of a mechanism.
#[derive(Clone, Copy)]
enum Mark {
    Transaction,
    Commit { index: u16, round: u64 },
    Revealed { index: u16 },
    Dropped { index: u16, committed: u64, error: CallError },
}

/// The account, the block, and the place in it: first the positions of transactions, and then those of events.
type Key = (AccountId, u64, u32);

/// What became of a timelocked commit.
#[derive(Clone, Copy)]
pub(crate) enum Fate {
    Waits,
    /// It was opened or dropped in this block.
    Ended(u64, Result<(), CallError>),
    Unknown,
}

/// A timelocked commit: its mechanism's storage index, its round, its block, and its place there.
pub(crate) type Commit = (u16, u64, u64, u32);

/// The marks of the blocks from `first` to `last`.
#[derive(Default)]
pub(crate) struct Index {
    first: u64,
    last: u64,
    /// The id of the block `last`.
    id: Hash,
    marks: BTreeMap<Key, Mark>,
}

impl Index {
    /// The first block that the index covers.
    pub(crate) const fn first(&self) -> u64 {
        self.first
    }

    /// Extends the index to the last block of `view`. Then extends it back until it has `count` transactions of the
    /// account in `blocks`, or reaches the start of `blocks` or a limit.
    pub(crate) fn cover(
        &mut self,
        view: &View<'_>,
        account: &AccountId,
        blocks: &RangeInclusive<u64>,
        count: usize,
    ) -> Result<(), Error> {
        let head = view.head()?;
        let is_on_chain = self.last <= head.height && view.height_of(&self.id)? == Some(self.last);
        let first = head.height.saturating_add(1);
        let mut new = Index { first, last: head.height, id: head.id, marks: BTreeMap::new() };
        while is_on_chain && new.first > self.last + 1 && new.grow(view)? {}
        let fits = self.marks.len() + new.marks.len() <= MAX_MARKS || new.marks.is_empty();
        if is_on_chain && new.first == self.last + 1 && fits {
            self.marks.extend(new.marks);
            self.last = new.last;
            self.id = new.id;
        } else {
            *self = new;
        }
        let mut found = self.transactions(account, blocks).take(count).count();
        while found < count && self.first > *blocks.start() && self.grow(view)? {
            if blocks.contains(&self.first) {
                found += self.transactions(account, &(self.first..=self.first)).count();
            }
        }
        Ok(())
    }

    /// Adds the block before the first one. Returns `false` if there is none, or no room.
    fn grow(&mut self, view: &View<'_>) -> Result<bool, Error> {
        let height = self.first.saturating_sub(1);
        if self.marks.len() >= MAX_MARKS || self.last - height >= MAX_BLOCKS {
            return Ok(false);
        }
        let Some(results) = view.results(height)? else { return Ok(false) };
        let block = if results.receipts.is_empty() { None } else { view.block(height)? };
        let transactions = block.map(|committed| committed.block.transactions).unwrap_or_default();
        for (position, transaction) in (0..).zip(&transactions) {
            for account in inner::accounts(&transaction.body) {
                self.marks.insert((account, height, position), Mark::Transaction);
            }
        }
        for (event, place) in results.events.iter().zip(transactions.len() as u32..) {
            self.marks.extend(mark_of(event).map(|(hotkey, mark)| ((hotkey, height, place), mark)));
        }
        self.first = height;
        Ok(true)
    }

    /// The marks of an account, newest first.
    fn of(
        &self,
        account: &AccountId,
        first: u64,
        last: u64,
    ) -> impl Iterator<Item = (&Key, &Mark)> + use<'_> {
        let range =
            (first <= last).then(|| self.marks.range((*account, first, 0)..=(*account, last, u32::MAX)));
        range.into_iter().flatten().rev()
    }

    /// The block and the position of each transaction of an account, newest first.
    pub(crate) fn transactions(
        &self,
        account: &AccountId,
        blocks: &RangeInclusive<u64>,
    ) -> impl Iterator<Item = (u64, u32)> + use<'_> {
        let marks = self.of(account, *blocks.start(), *blocks.end());
        marks
            .filter(|(_, mark)| matches!(mark, Mark::Transaction))
            .map(|((_, block, place), _)| (*block, *place))
    }

    /// What became of the timelocked commits of a hotkey, from the block `since` on (rule 3).
    pub(crate) fn fates(&self, view: &View<'_>, hotkey: &AccountId, since: u64) -> BTreeMap<Commit, Fate> {
        let marks = || self.of(hotkey, since, u64::MAX);
        let mut open: BTreeSet<Commit> = marks()
            .filter_map(|(&(_, block, place), mark)| match *mark {
                Mark::Commit { index, round } => Some((index, round, block, place)),
                _ => None,
            })
            .collect();
        let mut fates = BTreeMap::new();
        let indices = BTreeSet::from_iter(open.iter().map(|commit| commit.0));
        for (index, epoch) in commits::waiting(view).into_iter().filter(|(index, _)| indices.contains(index))
        {
            for one in commits::timelocked(view, index, epoch).iter().filter(|one| one.hotkey == *hotkey) {
                let same = (index, one.round, one.block, 0)..=(index, one.round, one.block, u32::MAX);
                let commit = open.range(same).next_back().copied();
                fates
                    .extend(commit.and_then(|commit| open.take(&commit)).map(|commit| (commit, Fate::Waits)));
            }
        }
        for (&(_, block, _), mark) in marks() {
            let (commit, result) = match *mark {
                Mark::Revealed { index } => {
                    let mut due = open.range((index, 0, 0, 0)..=(index, block, u64::MAX, u32::MAX));
                    (due.rfind(|commit| commit.2 < block).copied(), Ok(()))
                }
                Mark::Dropped { index, committed, error } => {
                    let of_block = self.of(hotkey, committed, committed);
                    let mut of_block = of_block.filter_map(|(&(.., place), mark)| match *mark {
                        Mark::Commit { index: own, round } if own == index => {
                            Some((index, round, committed, place))
                        }
                        _ => None,
                    });
                    (of_block.find(|commit| open.contains(commit)), Err(error))
                }
                _ => continue,
            };
            let ended = commit.and_then(|commit| open.take(&commit));
            fates.extend(ended.map(|commit| (commit, Fate::Ended(block, result))));
        }
        fates.extend(open.into_iter().map(|commit| (commit, Fate::Unknown)));
        fates
    }
}

fn mark_of(event: &Event) -> Option<(AccountId, Mark)> {
    let index = |netuid, number| Mechanism { netuid, number }.index();
    Some(match *event {
        Event::TimelockedWeightsCommitted { hotkey, netuid, mechanism, round, .. } => {
            (hotkey, Mark::Commit { index: index(netuid, mechanism)?, round })
        }
        Event::TimelockedWeightsRevealed { hotkey, netuid, mechanism } => {
            (hotkey, Mark::Revealed { index: index(netuid, mechanism)? })
        }
        Event::TimelockedWeightsDropped { hotkey, netuid, mechanism, committed, error } => {
            (hotkey, Mark::Dropped { index: index(netuid, mechanism)?, committed, error })
        }
        _ => return None,
    })
}
