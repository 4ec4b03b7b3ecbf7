//! Which stored weights and bonds count in an epoch (yuma.md section 6, step E5, and section 7.1).
//!
//! Rules:
//! 1. A weight counts if its validator has a permit, and set it after the target registered. Only the subnet's owner
//!    may set a weight for itself. Explicit zeros are kept.
//! 2. A bond counts unless its target registered since the last epoch. Its validator needs no permit.
//! 3. Apart from sums, no step of an epoch mixes columns. So a large subnet is computed in parts: ranges of columns,
//!    each of which fits into the processor's cache.

use std::{borrow::Cow, ops::Range};

use super::matrix::{Divisor, SparseRow, all, fold, is_ascending, plus, raw, zip};
use super::stake::Voters;
use super::{Ballot, Rows, Step, Subnet, Trace};
use crate::fixed::I32F32;

/// A stored row without the entries that do not count. Most rows lose no entry, and are not copied.
pub(super) type MaskedRow<'a> = Cow<'a, [(u16, u16)]>;

/// The neurons that have a permit or bonds; in a traced epoch, all neurons. The matrices of an epoch have
/// one row for each of them.
#[derive(Default)]
pub(super) struct Validators<'a> {
    uids: Vec<usize>,
    /// S
    pub(super) active_stake: Vec<I32F32>,
    /// The weights that count, and their sum.
    weights: Vec<(MaskedRow<'a>, Divisor)>,
    bonds: Vec<MaskedRow<'a>>,
    /// The number of neurons.
    columns: usize,
}

impl<'a> Validators<'a> {
    pub(super) fn new(
        subnet: &Subnet,
        ballots: &[&'a Ballot],
        voters: &Voters,
        block: u64,
        trace: &mut dyn Trace,
    ) -> Self {
        let (registrations, is_traced) = (Registrations::new(subnet), trace.is_enabled());
        let last_epoch = match subnet.last_step_block {
            0 => block.saturating_sub(u64::from(subnet.params.tempo)),
            last => last.saturating_add(1),
        };
        let (mut validators, mut unscaled) =
            (Self { columns: ballots.len(), ..Self::default() }, Rows::default());
        for (uid, ballot) in ballots.iter().enumerate() {
            if !voters.permit[uid] && ballot.bonds.is_empty() && !is_traced {
                continue;
            }
            let itself = u16::try_from(uid).ok().filter(|_| !subnet.is_owner(uid));
            let weights = if voters.permit[uid] { &ballot.weights[..] } else { &[] };
            let mut weights = registrations.before(ballot.last_update, weights.into(), itself);
            unscaled.0.extend(is_traced.then(|| SparseRow::new(&weights, I32F32::from_int)));
            // E5.4: while a validator has an unrevealed commit, its weights for neurons that registered after the
            // commit do not count. It may have chosen them for the earlier holder of the UID.
            if let Some(commit) = ballot.oldest_commit.filter(|_| subnet.params.commit_reveal) {
                weights = registrations.before(commit.saturating_add(1), weights, None);
            }
            let sum = fold(&weights, &weights, I32F32::ZERO, |sum, entry, _| plus(sum, raw(entry.1)));
            validators.uids.push(uid);
            validators.active_stake.push(voters.active_stake[uid]);
            validators.weights.push((weights, Divisor::new(sum)));
            validators.bonds.push(registrations.before(last_epoch, (&ballot.bonds).into(), None));
        }
        trace.rows(Step::WeightsMasked, &unscaled);
        validators
    }

    /// The number of weights of each validator.
    pub(super) fn weight_counts(&self) -> impl Iterator<Item = usize> {
        self.weights.iter().map(|(row, _)| row.len())
    }

    /// Cuts all rows into parts with about `weights_per_part` weights. Only ascending rows can be cut.
    pub(super) fn parts(&self, weights_per_part: usize) -> Vec<Part<'_>> {
        let count = self.weight_counts().sum::<usize>().div_ceil(weights_per_part);
        // Loops are fastest with a power of two.
        let width = if count > 1 { 1 << (self.columns / count).max(1).ilog2() } else { self.columns.max(1) };
        let part = |start: usize| Part { columns: start..self.columns.min(start + width), ..Part::default() };
        let mut parts: Vec<_> = (0..self.columns.max(1)).step_by(width).map(part).collect();
        for ((weights, sum), bonds) in self.weights.iter().zip(&self.bonds) {
            if count > 1 && !(is_ascending(weights) && is_ascending(bonds)) {
                return self.parts(usize::MAX);
            }
            let (mut weights, mut bonds) = (&weights[..], &bonds[..]);
            for part in &mut parts {
                part.weights.push((take_below(&mut weights, part.columns.end), *sum));
                part.bonds.push(take_below(&mut bonds, part.columns.end));
            }
        }
        parts
    }

    /// Turns one value per validator into one per neuron. The other neurons get the default value.
    pub(super) fn by_uid<T: Clone + Default>(&self, values: Vec<T>) -> Vec<T> {
        let mut by_uid = vec![T::default(); self.columns];
        self.uids.iter().zip(values).for_each(|(&uid, value)| by_uid[uid] = value);
        by_uid
    }
}

/// Takes the entries with a UID below `end` off the front of a row.
fn take_below<'a>(row: &mut &'a [(u16, u16)], end: usize) -> &'a [(u16, u16)] {
    let (front, rest) = row.split_at(row.partition_point(|entry| usize::from(entry.0) < end));
    *row = rest;
    front
}

/// A range of the columns of all validators.
#[derive(Default)]
pub(super) struct Part<'a> {
    pub(super) columns: Range<usize>,
    /// Each validator's weights in these columns, with the sum of its whole row.
    weights: Vec<(&'a [(u16, u16)], Divisor)>,
    bonds: Vec<&'a [(u16, u16)]>,
}

impl<'a> Part<'a> {
    /// Sets `rows` to W: the weights, each divided by the sum of its row (E5.5). The first column of this part becomes
    /// column 0.
    pub(super) fn load_weights(&self, rows: &mut Rows) {
        rows.0.resize_with(self.weights.len(), SparseRow::default);
        for (row, &(weights, sum)) in rows.0.iter_mut().zip(&self.weights) {
            row.load(weights, self.columns.start as u16, move |weight| sum.share(raw(weight)));
        }
    }

    /// Sets `rows` to the old bonds. The first column of this part becomes column 0.
    pub(super) fn load_bonds(&self, rows: &mut Vec<MaskedRow<'a>>) {
        let offset = self.columns.start as u16;
        rows.resize(self.bonds.len(), MaskedRow::default());
        for (row, &bonds) in rows.iter_mut().zip(&self.bonds) {
            if offset == 0 {
                *row = bonds.into();
            } else {
                row.to_mut().resize(bonds.len(), (0, 0));
                zip(row.to_mut(), bonds, move |entry, &(uid, bond)| {
                    *entry = (uid.wrapping_sub(offset), bond);
                });
            }
        }
    }
}

/// The blocks in which the neurons registered. A weight or bond that is older than its target's registration was meant
/// for an earlier holder of the UID.
struct Registrations {
    by_uid: Vec<u64>,
    latest: u64,
}

impl Registrations {
    fn new(subnet: &Subnet) -> Self {
        let by_uid: Vec<u64> = subnet.neurons.iter().map(|neuron| neuron.registered_at).collect();
        Self { latest: by_uid.iter().copied().max().unwrap_or(0), by_uid }
    }

    /// Keeps the entries for neurons that registered before `block`. Also drops the entry for the UID in `except`.
    fn before<'a>(&self, block: u64, mut row: MaskedRow<'a>, except: Option<u16>) -> MaskedRow<'a> {
        let end = u16::try_from(self.by_uid.len()).unwrap_or(u16::MAX);
        let except = except.unwrap_or(end);
        let is_other = move |uid| (uid < end) & (uid != except);
        if self.latest >= block || !all(&row, move |&(uid, _)| is_other(uid)) {
            row.to_mut().retain(|&(uid, _)| is_other(uid) && self.by_uid[usize::from(uid)] < block);
        }
        row
    }
}
