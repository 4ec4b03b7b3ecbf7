//! Which weights count, and the consensus on them (yuma.md section 6, steps E5 to E7 and E9).

use std::borrow::Cow;

use super::matrix::{Divisor, SparseRow, normalize, plus, sum};
use super::{Ballot, Rows, Step, Subnet, Trace};
use crate::fixed::I32F32;

/// When the neurons registered. An older weight or bond was meant for an earlier holder of the UID.
pub(super) struct Registrations {
    by_uid: Vec<u64>,
    latest: u64,
}

impl Registrations {
    pub(super) fn new(subnet: &Subnet) -> Self {
        let by_uid: Vec<u64> = subnet.neurons.iter().map(|neuron| neuron.registered_at).collect();
        Self { latest: by_uid.iter().copied().max().unwrap_or(0), by_uid }
    }

    /// The entries for neurons that registered before `block`, except for one UID. Most rows lose no entry, and are
    /// not copied.
    pub(super) fn before<'a>(
        &self,
        block: u64,
        row: &'a [(u16, u16)],
        except: Option<u16>,
    ) -> Cow<'a, [(u16, u16)]> {
        let end = u16::try_from(self.by_uid.len()).unwrap_or(u16::MAX);
        // Without a lookup or an early exit, the loop checks several entries at a time.
        let is_other = |uid| (uid < end) & (uid != except.unwrap_or(end));
        if self.latest < block && row.iter().fold(true, |all, &(uid, _)| all & is_other(uid)) {
            return row.into();
        }
        let is_older = |uid| self.by_uid.get(usize::from(uid)).is_some_and(|&since| since < block);
        let mut kept = row.to_vec();
        kept.retain(|&(uid, _)| is_older(uid) && Some(uid) != except);
        kept.into()
    }
}

/// W: the rows of validators with a permit, masked and normalized (E5). Dropped are weights for oneself except the
/// owner's, and weights that are not newer than the registration of their target. Explicit zeros are kept.
pub(super) fn in_force(
    subnet: &Subnet,
    ballots: &[&Ballot],
    permit: &[bool],
    trace: &mut impl Trace,
) -> Rows {
    let registrations = Registrations::new(subnet);
    let (mut weights, mut unscaled) = (Rows(Vec::with_capacity(ballots.len())), Rows::default());
    for (i, ballot) in ballots.iter().enumerate() {
        let itself = u16::try_from(i).ok().filter(|_| !subnet.is_owner(i));
        let row =
            registrations.before(ballot.last_update, if permit[i] { &ballot.weights } else { &[] }, itself);
        unscaled
            .0
            .extend(trace.is_enabled().then(|| SparseRow::new(&row, |_, weight| I32F32::from_int(weight))));
        // E5.4: a hidden weight may have been decided before the current holder of the target's UID registered.
        let row = match ballot.oldest_commit.filter(|_| subnet.params.commit_reveal) {
            Some(commit) => registrations.before(commit.saturating_add(1), &row, None),
            None => row,
        };
        let raw = |weight: u16| I32F32::from_bits(weight.into());
        let total = Divisor::new(row.iter().map(|&(_, weight)| raw(weight)).fold(I32F32::ZERO, plus));
        weights.0.push(SparseRow::new(&row, |_, weight| total.share(raw(weight))));
    }
    trace.rows(Step::WeightsMasked, &unscaled);
    trace.rows(Step::WeightsNorm, &weights);
    weights
}

/// Reduces every weight of a row to at most the consensus, which turns W into W̄ (E7), and passes it to `count`. An
/// entry above a consensus of 0 is dropped; other zeros are kept.
#[inline]
pub(super) fn clip(row: &mut SparseRow, consensus: &[I32F32], mut count: impl FnMut(usize, I32F32)) {
    let mut drops = false;
    row.update(|j, weight| {
        if consensus[j] == I32F32::ZERO {
            drops = true;
            return weight;
        }
        let clipped = weight.min(consensus[j]);
        count(j, clipped);
        clipped
    });
    if drops {
        row.retain(|j, weight| weight <= consensus[j]);
    }
}

/// Turns a row of W into one of V for a penalty strictly between 0 and 1: `w + penalty * (clipped - w)`, in ascending
/// order and without zeros (E9). The product is not positive, and it is floored.
pub(super) fn interpolate(row: &mut SparseRow, consensus: &[I32F32], penalty: I32F32) {
    row.update(|j, weight| weight.add(penalty.mul(weight.min(consensus[j]).sub(weight))));
    row.drop_zeros();
    row.sort();
}

/// The bins of a column's histogram.
const BINS: usize = 32;

/// C: the median of each of the `columns` columns of `weights` (E6), weighted by the `active_stake` of the rows. A
/// missing entry is a score of 0. `kappa` is the share of stake that must support a weight.
///
/// Among the scores sorted ascending, the median is the smallest one whose cumulative stake (all stake on scores up to
/// it) is **strictly greater** than `minority = total - kappa`. If there is none, it is the largest score; without
/// stake, 0.
///
/// A histogram of the stake shows which bin contains the median, and only the scores in that bin are sorted. The sums
/// are exact, so that the result equals the definition bit for bit.
pub fn consensus(weights: &Rows, active_stake: &[I32F32], columns: usize, kappa: I32F32) -> Vec<I32F32> {
    let voters: Vec<usize> = (0..active_stake.len()).filter(|&i| active_stake[i] > I32F32::ZERO).collect();
    let mut stakes: Vec<I32F32> = voters.iter().map(|&i| active_stake[i]).collect();
    normalize(&mut stakes);
    let total = sum(&stakes);
    let minority = total.sub(kappa);
    let rows = voters.iter().zip(stakes).filter_map(|(&i, stake)| Some((weights.0.get(i)?, stake)));
    let rows: Vec<_> = rows.collect();

    let ranges = &mut vec![Range::EMPTY; columns][..];
    for_each_vote(&rows, |j, score, _| ranges[j].include(score));
    ranges.iter_mut().for_each(Range::divide_into_bins);
    let histograms = &mut vec![[I32F32::ZERO; BINS]; columns][..];
    for_each_vote(&rows, |j, score, stake| {
        let bin = &mut histograms[j][ranges[j].bin(score)];
        *bin = plus(*bin, stake);
    });

    let (mut medians, mut passed) = (vec![I32F32::ZERO; columns], vec![I32F32::ZERO; columns]);
    for (j, (range, histogram)) in ranges.iter_mut().zip(histograms).enumerate() {
        passed[j] = total.sub(histogram.iter().copied().fold(I32F32::ZERO, plus));
        if range.votes == voters.len() || passed[j] <= minority {
            medians[j] = I32F32::from_bits(range.max as i64);
            let bin = first_above(minority, &mut passed[j], histogram.iter().copied());
            range.median_bin = bin.filter(|_| range.min < range.max).unwrap_or(BINS) as u32;
        }
    }

    let mut candidates = vec![Vec::new(); columns];
    for_each_vote(&rows, |j, score, stake| {
        if ranges[j].bin(score) == ranges[j].median_bin as usize {
            candidates[j].push((score, stake));
        }
    });
    for (j, votes) in candidates.iter_mut().enumerate() {
        votes.sort_unstable_by_key(|&(score, _)| score);
        if let Some(k) = first_above(minority, &mut passed[j], votes.iter().map(|&(_, stake)| stake)) {
            medians[j] = I32F32::from_bits(votes[k].0 as i64);
        }
    }
    medians
}

/// Calls `visit` with the column, the raw score and the stake of every positive weight.
#[inline]
fn for_each_vote(rows: &[(&SparseRow, I32F32)], mut visit: impl FnMut(usize, u64, I32F32)) {
    for &(row, stake) in rows {
        for (j, score) in row.pairs() {
            if score > I32F32::ZERO {
                visit(j, score.to_bits() as u64, stake);
            }
        }
    }
}

/// The position of the first stake with which `passed` would exceed `minority`. Adds those before it to `passed`.
fn first_above(minority: I32F32, passed: &mut I32F32, stakes: impl Iterator<Item = I32F32>) -> Option<usize> {
    for (k, stake) in stakes.enumerate() {
        if passed.add(stake) > minority {
            return Some(k);
        }
        *passed = passed.add(stake);
    }
    None
}

/// The range of the positive raw scores in a column.
#[derive(Clone, Copy)]
struct Range {
    min: u64,
    max: u64,
    votes: usize,
    /// A bin is `2^shift` wide.
    shift: u32,
    /// [`BINS`] if the median is known without sorting.
    median_bin: u32,
}

impl Range {
    const EMPTY: Self = Self { min: u64::MAX, max: 0, votes: 0, shift: 0, median_bin: BINS as u32 };

    #[inline]
    fn include(&mut self, score: u64) {
        (self.min, self.max) = (self.min.min(score), self.max.max(score));
        self.votes = self.votes.wrapping_add(1);
    }

    fn divide_into_bins(&mut self) {
        self.shift = u64::BITS - (self.max.saturating_sub(self.min) / BINS as u64).leading_zeros();
    }

    /// The bin of a score in the range. Nothing wraps; these forms avoid the checks.
    #[inline]
    fn bin(&self, score: u64) -> usize {
        score.wrapping_sub(self.min).wrapping_shr(self.shift) as usize % BINS
    }
}
