//! The consensus weight of each miner, the clipping of weights, and the ranks (yuma.md section 6, steps E6 to E9).
//!
//! For each range of columns, the epoch calls `consensus` and `ranks`, and later `penalize` for the bonds. A matrix has
//! a row for each validator and a column for each miner of that range. The results must equal those of the plain
//! version in `oracle.rs` bit for bit; read that one first.
//!
//! The row methods (`matrix.rs`) pair each entry with the element of a slice that belongs to its column: `update`
//! replaces the entry, `add_to` changes the element, and `find` reports the entries that pass a test. They may also
//! visit empty positions, with the value 0. So a closure must leave a 0 without effect, and a test must fail for it.

use std::hint::select_unpredictable;

use super::Rows;
use super::matrix::{Entries, SparseRow, normalize, product, sum};
use crate::fixed::I32F32;

/// Turns the normalized weights into those from which the bonds are computed. With a penalty of 0, they stay as they
/// are. With a penalty of 1, they are clipped at the consensus.
pub(super) fn penalize(weights: &mut Rows, consensus: &[I32F32], penalty: I32F32) {
    match penalty {
        I32F32::ZERO => {}
        I32F32::ONE => weights.0.iter_mut().for_each(|row| clip(row, consensus)),
        _ => weights.0.iter_mut().for_each(|row| interpolate(row, consensus, penalty)),
    }
}

/// Caps every weight of a row at the consensus. Where the consensus is 0, a positive weight is dropped from the row,
/// but a weight that was already 0 is kept.
fn clip(row: &mut SparseRow, consensus: &[I32F32]) {
    const DROPPED: I32F32 = I32F32::MIN;
    row.update(consensus, |weight, &consensus| {
        if consensus == I32F32::ZERO && weight > consensus { DROPPED } else { weight.min(consensus) }
    });
    row.retain(|weight| weight != DROPPED);
}

/// Applies a penalty strictly between 0 and 1 to a row of weights: `w + penalty * (clipped - w)`. The product is
/// negative or 0, so flooring rounds it away from 0. The resulting row is sorted by UID and has no zeros.
fn interpolate(row: &mut SparseRow, consensus: &[I32F32], penalty: I32F32) {
    row.update(consensus, move |weight, &consensus| {
        weight.add(penalty.mul(weight.min(consensus).sub(weight)))
    });
    // Including no further entries only sorts the row.
    row.include(Entries::new(&[]));
    row.retain(|weight| weight > I32F32::ZERO);
}

/// The rank of each neuron: the sum of `stake * clipped_weight` over all validators.
pub(super) fn ranks(weights: &Rows, consensus: &[I32F32], stakes: &[I32F32]) -> Vec<I32F32> {
    let mut ranks = vec![I32F32::ZERO; consensus.len()];
    for (row, &stake) in weights.0.iter().zip(stakes) {
        row.add_to_sums(&mut ranks, consensus, move |weight, consensus| {
            product(stake, weight.min(consensus))
        });
    }
    ranks
}

/// The consensus: the median of each column of `weights`, weighted by the `active_stake` of the rows. `columns` is
/// the number of columns. The entries of a column are called scores, and a missing entry is a score of 0. `kappa` is
/// the share of stake that must support a weight.
///
/// The specification sorts the scores in ascending order and adds up their stakes. The median is the first score at
/// which the running sum is **strictly greater** than `total - kappa`. If that never happens, the median is the largest
/// score. If there is no stake, the median is 0.
///
/// The code finds the same score from the other end. It adds up the stakes from the largest score downward, and stops
/// when the sum reaches `kappa`. A histogram of the stake shows which bin contains the median, and only the scores in
/// that bin are sorted.
pub fn consensus(weights: &Rows, active_stake: &[I32F32], columns: usize, kappa: I32F32) -> Vec<I32F32> {
    let voters: Vec<usize> = (0..active_stake.len()).filter(|&i| active_stake[i] > I32F32::ZERO).collect();
    let mut stakes: Vec<I32F32> = voters.iter().map(|&i| active_stake[i]).collect();
    normalize(&mut stakes);

    // Each stake is shifted left, and the freed low bits count voters. A voter thus adds to the sum even if its stake
    // was rounded to 0. This matters in two edge cases. If kappa is 0, the median needs one voter. If kappa exceeds the
    // total stake, the median needs all voters.
    let counted = |stake: I32F32, voters: usize| ((stake.to_bits() as u64) << COUNT_BITS) + voters as u64;
    let total = counted(sum(&stakes), voters.len());
    let needed = counted(kappa.clamp(I32F32::ZERO, I32F32::from_int(2)), 0).min(total).max(1);
    let rows =
        voters.iter().zip(stakes).filter_map(|(&i, stake)| Some((weights.0.get(i)?, counted(stake, 1))));
    let rows: Vec<_> = rows.collect();

    // First pass: the range of the positive scores in each column.
    let mut ranges = vec![Range::EMPTY; columns];
    for (row, _) in &rows {
        row.add_to(&mut ranges, Range::include);
    }

    // Second pass: a histogram of the stake over that range, which shows the bin of each median.
    let mut histograms: Vec<_> = ranges.into_iter().map(Histogram::new).collect();
    for &(row, stake) in &rows {
        row.add_to(&mut histograms, move |histogram, score| histogram.add(score, stake));
    }
    let mut votes = Vec::with_capacity(4 * columns);
    let mut bins: Vec<_> =
        histograms.iter().map(|histogram| histogram.median_bin(needed, &mut votes)).collect();

    // Third pass: collect the votes in those bins, and sort only them.
    // A list of only the bounds is faster to search than the list of bins.
    let bounds = Vec::from_iter(bins.iter().map(|bin| (bin.low, bin.width)));
    let is_inside =
        |score: I32F32, &(low, width): &(i64, u64)| (score.to_bits().wrapping_sub(low) as u64) < width;
    for &(row, stake) in &rows {
        row.find(&bounds, is_inside, |j, score| bins[j].add((score, stake), &mut votes));
    }
    bins.into_iter().map(|bin| bin.median(&mut votes)).collect()
}

/// The smallest and the largest positive score of a column, as the raw bits of fixed-point numbers.
#[derive(Clone, Copy)]
struct Range {
    min: i64,
    max: i64,
}

impl Range {
    const EMPTY: Self = Self { min: i64::MAX, max: 0 };

    #[inline]
    fn include(&mut self, score: I32F32) {
        let score = score.to_bits();
        *self =
            Self { min: self.min.min(if score > 0 { score } else { i64::MAX }), max: self.max.max(score) };
    }
}

/// In a sum of stakes, this many low bits hold the number of voters.
const COUNT_BITS: u32 = 24;

/// A score with the stake behind it.
type Vote = (I32F32, u64);

const BINS: usize = 64;

/// The stake on the positive scores of a column, in bins of equal width.
struct Histogram {
    range: Range,
    /// A bin is `2^shift` wide.
    shift: u32,
    stakes: [u64; BINS],
}

impl Histogram {
    fn new(range: Range) -> Self {
        let width = (range.max - range.min).max(0) / BINS as i64;
        Self { range, shift: i64::BITS - width.leading_zeros(), stakes: [0; BINS] }
    }

    #[inline]
    fn add(&mut self, score: I32F32, stake: u64) {
        // Equals skipping a score of 0, without a branch: such a score adds 0 to an arbitrary bin.
        let offset = score.to_bits().wrapping_sub(self.range.min);
        let sum = &mut self.stakes[offset.wrapping_shr(self.shift) as usize % BINS];
        *sum = sum.wrapping_add(select_unpredictable(score > I32F32::ZERO, stake, 0));
    }

    /// The bin in which the stake, summed from the highest bin down, reaches `needed`. Appends an empty place to
    /// `votes` for each vote in this bin.
    fn median_bin(&self, mut needed: u64, votes: &mut Vec<Vote>) -> MedianBin {
        let Range { min, max } = self.range;
        let first = votes.len();
        // If the positive scores lack the needed stake, the median is 0. If they are all equal, nothing needs
        // sorting. Otherwise the low bits of the bin's sum say how many votes it has.
        let (low, width) = match reach(&mut needed, self.stakes.iter().copied().enumerate().rev()) {
            None => (0, 0),
            Some(_) if min == max => (max, 0),
            Some(bin) => {
                votes.resize(first + (self.stakes[bin] % (1 << COUNT_BITS)) as usize, Vote::default());
                (min + ((bin as i64) << self.shift), 1 << self.shift)
            }
        };
        MedianBin { low, width, needed, places: first..first }
    }
}

/// The bin of a histogram that contains the median. If its width is 0, `low` is the median.
struct MedianBin {
    low: i64,
    width: u64,
    /// The stake that is still needed after all higher bins have been counted.
    needed: u64,
    /// The positions of this bin's votes in the shared list of votes.
    places: std::ops::Range<usize>,
}

impl MedianBin {
    #[inline]
    fn add(&mut self, vote: Vote, votes: &mut [Vote]) {
        if let Some(place) = votes.get_mut(self.places.end) {
            *place = vote;
            self.places.end += 1;
        }
    }

    fn median(mut self, votes: &mut [Vote]) -> I32F32 {
        let votes = &mut votes[self.places];
        votes.sort_unstable_by_key(|&(score, _)| score);
        reach(&mut self.needed, votes.iter().copied().rev()).unwrap_or(I32F32::from_bits(self.low))
    }
}

/// The first item at which the running sum of stakes reaches `needed`. Subtracts the stakes of all earlier items from
/// `needed`.
fn reach<T>(needed: &mut u64, items: impl Iterator<Item = (T, u64)>) -> Option<T> {
    for (item, stake) in items {
        if stake >= *needed {
            return Some(item);
        }
        *needed -= stake;
    }
    None
}
