//! Which stored weights and bonds count in an epoch (yuma.md section 6, step E5, and section 7.1).
//!
//! Rules:
//! 1. A weight counts if the validator has a permit and the weight is newer than the registration of its target. A
//!    validator's weight for itself counts only if the validator is the subnet's owner. Explicit zeros are kept.
//! 2. A bond counts unless its target has registered since the last epoch. The validator does not need a permit.
//! 3. A large subnet is computed in *parts*. A part is a range of columns that fits into the processor's cache. Parts
//!    can be computed one at a time, because the only operation across columns is a sum, which can be accumulated part
//!    by part.
//! 4. Part by part, the new bonds overwrite the old bonds in memory.
//!
//! The epoch in `yuma.rs` calls `Validators::new` once, and then goes over the parts twice. The first pass needs only
//! `load_weights`. In the second pass, `bonds.rs` calls `StoredBonds::old` and then `StoredBonds::replace` for each
//! part. That pass must take the parts in ascending order and each only once, because of rule 4. In the end,
//! `into_uids` and `into_rows` give the new bonds back to the ballots.
//!
//! Rows are numbered by position among the validators, not by UID. Columns are numbered from the start of their part.

use std::{borrow::Cow, iter::repeat_n, mem::take, ops::Range};

use super::matrix::{Divisor, Entries, SparseRow, fold, plus, raw};
use super::stake::Voters;
use super::{Ballot, Row, Rows, Step, Subnet, Trace};
use crate::fixed::I32F32;

/// A stored row, reduced to the entries that count. Most rows keep all their entries, and are borrowed instead of
/// copied.
struct MaskedRow<'a> {
    pairs: Cow<'a, [(u16, u16)]>,
    is_ascending: bool,
    /// The sum of the raw values.
    sum: I32F32,
    /// The position in `pairs` at which each part after the first begins.
    cuts: Vec<usize>,
}

impl<'a> MaskedRow<'a> {
    fn new(pairs: impl Into<Cow<'a, [(u16, u16)]>>) -> Self {
        let pairs = pairs.into();
        // One pass finds out whether the UIDs ascend, and sums the values.
        let step = |(previous, is_ascending, sum), &(uid, value): &(u16, u16), _: &_| {
            (i32::from(uid), is_ascending & (previous < i32::from(uid)), plus(sum, raw(value)))
        };
        let (_, is_ascending, sum) = fold(&pairs, &pairs, (-1, true, I32F32::ZERO), step);
        Self { pairs, is_ascending, sum, cuts: Vec::new() }
    }

    /// Finds the beginning of each part. Call this while the row is still in the processor's cache.
    fn cut(mut self, parts: &[Part]) -> Self {
        let position =
            |part: &Part| self.pairs.partition_point(|pair| usize::from(pair.0) < part.columns.start);
        self.cuts = parts[1..].iter().map(position).collect();
        self
    }

    /// The position in `pairs` after the entries of `part`.
    fn end(&self, part: &Part) -> usize {
        self.cuts.get(part.number).copied().unwrap_or(self.pairs.len())
    }

    /// The entries in the columns of `part`. An unsorted row is returned whole, because its epoch has only one part.
    fn entries(&self, part: &Part) -> Entries<'_> {
        if !self.is_ascending {
            return Entries::new(&self.pairs);
        }
        let start = part.number.checked_sub(1).map_or(0, |before| self.cuts[before]);
        Entries::ascending(&self.pairs[start..self.end(part)], part.columns.start as u16)
    }
}

/// The stored bonds of the validators. Each row holds the new bonds of the finished parts, then unused entries, then
/// the old bonds of the remaining parts. The result equals that of storing the new bonds in new rows, but new memory
/// would cause page faults.
pub(super) struct StoredBonds {
    rows: Vec<MaskedRow<'static>>,
    /// The number of new bonds in each row.
    counts: Vec<usize>,
}

impl StoredBonds {
    /// The old bonds of each validator in the columns of `part`.
    pub(super) fn old(&self, part: &Part) -> Vec<Entries<'_>> {
        prefetched(&self.rows, part)
    }

    /// Stores the `new` bonds of `part`. Afterwards, the old bonds of this part are lost.
    pub(super) fn replace(&mut self, part: &Part, new: &Rows) {
        let mut pairs = Row::new();
        for ((row, count), new) in self.rows.iter_mut().zip(&mut self.counts).zip(&new.0) {
            new.store(part.columns.start as u16, &mut pairs);

            let end = *count + pairs.len();
            let unread = row.end(part);
            if end > unread {
                // The new bonds would overwrite unread old bonds, so those are shifted toward the end. Inserting `end`
                // entries at least doubles the space for new bonds, so shifts are rare.
                row.pairs.to_mut().splice(unread..unread, repeat_n((0, 0), end));
                for cut in &mut row.cuts {
                    *cut += end;
                }
            }

            row.pairs.to_mut()[*count..end].copy_from_slice(&pairs);
            *count = end;
        }
    }

    /// The new bonds of each validator.
    pub(super) fn into_rows(self) -> impl Iterator<Item = Row> {
        self.rows.into_iter().zip(self.counts).map(|(row, count)| {
            let mut row = row.pairs.into_owned();
            row.truncate(count);
            row
        })
    }
}

/// A range of columns that is computed together.
pub(super) struct Part {
    number: usize,
    pub(super) columns: Range<usize>,
}

/// Cuts `columns` into about `count` parts; there is always at least one.
fn parts(columns: usize, count: usize) -> Vec<Part> {
    // The vectorized loops are fastest if the width is a power of two.
    let width = if count > 1 { 1 << (columns / count).max(1).ilog2() } else { columns.max(1) };
    let part = |(number, start)| Part { number, columns: start..columns.min(start + width) };
    (0..columns.max(1)).step_by(width).enumerate().map(part).collect()
}

/// The neurons that have a row in the matrices of an epoch. These are the neurons with a permit or with bonds. A traced
/// epoch has a row for every neuron.
#[derive(Default)]
pub(super) struct Validators<'a> {
    uids: Vec<usize>,
    /// The active stake of each validator.
    pub(super) active_stake: Vec<I32F32>,
    weights: Vec<MaskedRow<'a>>,
    /// The number of neurons.
    columns: usize,
    pub(super) parts: Vec<Part>,
}

impl<'a> Validators<'a> {
    /// Borrows the weights of `ballots`, and moves their bonds out. Every ballot is left without bonds.
    pub(super) fn new(
        subnet: &Subnet,
        ballots: &'a mut [&mut Ballot],
        voters: &Voters,
        block: u64,
        weights_per_part: usize,
        trace: &mut dyn Trace,
    ) -> (Self, StoredBonds) {
        let registrations = Registrations::new(subnet);
        let is_traced = trace.is_enabled();

        // A bond counts only if its target registered before the block `last_epoch`. If `last_step_block` is 0, no
        // epoch has run yet.
        let last_epoch = match subnet.last_step_block {
            0 => block.saturating_sub(u64::from(subnet.params.tempo)),
            last => last.saturating_add(1),
        };

        // The number of weights decides into how many parts the columns are cut.
        let columns = ballots.len();
        let permitted = ballots.iter().zip(&voters.permit).filter(|(_, permit)| **permit);
        let weights: usize = permitted.map(|(ballot, _)| ballot.weights.len().min(columns)).sum();
        let count = weights.div_ceil(weights_per_part);
        let mut validators = Self { columns, parts: parts(columns, count), ..Self::default() };

        let mut unscaled = Rows::default();
        let mut rows = Vec::new();
        for (uid, ballot) in ballots.iter_mut().enumerate() {
            if !voters.permit[uid] && ballot.bonds.is_empty() && !is_traced {
                continue;
            }

            // Only a validator with a permit has weights, and only the owner may weight itself.
            let itself = u16::try_from(uid).ok().filter(|_| !subnet.is_owner(uid));
            let weights = if voters.permit[uid] { &ballot.weights[..] } else { &[] };
            let mut weights = registrations.before(ballot.last_update, MaskedRow::new(weights), itself);
            if is_traced {
                unscaled.push(weights.pairs.iter().map(|&(uid, weight)| (uid, I32F32::from_int(weight))));
            }

            // While a validator has an unrevealed commit, its weights for neurons that registered after the commit do
            // not count. The validator may have meant these weights for the previous holder of the UID.
            if subnet.params.commit_reveal
                && let Some(commit) = ballot.oldest_commit
            {
                weights = registrations.before(commit.saturating_add(1), weights, None);
            }

            validators.uids.push(uid);
            validators.active_stake.push(voters.active_stake[uid]);
            validators.weights.push(weights.cut(&validators.parts));

            let bonds = registrations.before(last_epoch, MaskedRow::new(take(&mut ballot.bonds)), None);
            rows.push(bonds.cut(&validators.parts));
        }

        // Only ascending rows can be cut.
        if !validators.weights.iter().chain(&rows).all(|row| row.is_ascending) {
            validators.parts = parts(columns, 1);
            for row in &mut validators.weights {
                row.cuts.clear();
            }
            for row in &mut rows {
                row.cuts.clear();
            }
        }

        trace.rows(Step::WeightsMasked, &unscaled);
        (validators, StoredBonds { counts: vec![0; rows.len()], rows })
    }

    /// Loads the normalized weights in the columns of `part` into `rows`. Each weight is divided by the sum of its
    /// whole row.
    pub(super) fn load_weights(&self, part: &Part, rows: &mut Rows) {
        rows.0.resize_with(self.weights.len(), SparseRow::default);
        for ((row, entries), weights) in
            rows.0.iter_mut().zip(prefetched(&self.weights, part)).zip(&self.weights)
        {
            let sum = Divisor::new(weights.sum);
            row.load(entries, move |weight| sum.share(raw(weight)));
        }
    }

    /// The UID of each validator. Ends the borrow of the ballots.
    pub(super) fn into_uids(self) -> impl Iterator<Item = usize> + use<> {
        self.uids.into_iter()
    }

    /// Expands a list with one value per validator into a list indexed by UID. All other neurons get 0.
    pub(super) fn by_uid(&self, values: Vec<I32F32>) -> Vec<I32F32> {
        let mut by_uid = vec![I32F32::ZERO; self.columns];
        for (&uid, value) in self.uids.iter().zip(values) {
            by_uid[uid] = value;
        }
        by_uid
    }
}

/// Returns the entries of each row in the columns of `part`, and loads them into the processor's cache. Loading them
/// changes only the speed.
fn prefetched<'a>(rows: &'a [MaskedRow<'_>], part: &Part) -> Vec<Entries<'a>> {
    let entries: Vec<_> = rows.iter().map(|row| row.entries(part)).collect();
    for row in &entries {
        row.prefetch();
    }
    entries
}

/// The blocks in which the neurons registered. A weight or bond that is older than its target's registration was meant
/// for an earlier holder of the UID.
struct Registrations {
    by_uid: Vec<u64>,
    /// The most recent of them.
    latest: u64,
}

impl Registrations {
    fn new(subnet: &Subnet) -> Self {
        let by_uid: Vec<u64> = subnet.neurons.iter().map(|neuron| neuron.registered_at).collect();
        Self { latest: by_uid.iter().copied().max().unwrap_or(0), by_uid }
    }

    /// Keeps the entries for neurons that registered before `block`. Also drops the entry for the UID in `except`. A
    /// sorted row that loses no entry is usually returned without a copy.
    fn before<'a>(&self, block: u64, row: MaskedRow<'a>, except: Option<u16>) -> MaskedRow<'a> {
        let end = u16::try_from(self.by_uid.len()).unwrap_or(u16::MAX);
        let except = except.unwrap_or(end);

        // The common case, which needs no copy.
        let keeps_all = self.latest < block
            && row.is_ascending
            && row.pairs.last().is_none_or(|pair| pair.0 < end)
            && row.pairs.binary_search_by_key(&except, |pair| pair.0).is_err();

        if keeps_all {
            return row;
        }

        let mut pairs = row.pairs.into_owned();
        pairs.retain(|&(uid, _)| uid < end && uid != except && self.by_uid[usize::from(uid)] < block);
        MaskedRow::new(pairs)
    }
}
