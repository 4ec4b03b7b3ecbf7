//! Vectors and sparse matrices of fixed-point numbers (yuma.md section 2).
//!
//! Each step of an epoch combines the entries of a row with one value per column. The steps use the loops `map`,
//! `zip`, `zip3` and `fold`. These loops use the processor's widest vector instructions, and compute the same
//! integers on every processor.
//!
//! `Entries` borrows a stored row of weights or bonds, `SparseRow` is the copy on which an epoch computes, and `Rows`
//! has one such row per validator. An epoch fills a row with `load`, changes it in place, and writes bonds back with
//! `store`. A large subnet is computed in ranges of columns (see `masks.rs`). In a `SparseRow`, a "UID" therefore
//! counts from the start of the range, and so does the index of every per-column slice.
//!
//! A `SparseRow` has three forms, and each method must handle them all. It is sparse if `start` is `None`, dense
//! without gaps if `uids` is empty, and otherwise dense with `GAP` at the empty positions. The form must never change a
//! result: an epoch must give the same bits as the reference version in `oracle.rs`.

use std::{borrow::Cow, iter::repeat_n, ops::Range};

use multiversion::multiversion;

use super::Row;
use crate::fixed::I32F32;

/// The exact sum. It saturates, but no valid input is large enough for that.
pub fn sum(values: &[I32F32]) -> I32F32 {
    let sum: i128 = values.iter().map(|value| i128::from(value.to_bits())).sum();
    I32F32::from_bits(sum.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
}

/// Divides each value by the sum of all values. If the sum is 0, the values do not change.
///
/// The results sum to at most 1. Because of rounding, their sum is usually a few multiples of 2^-32 below 1.
pub fn normalize(values: &mut [I32F32]) {
    let sum = sum(values);
    if sum != I32F32::ZERO {
        for value in values.iter_mut() {
            *value = value.div(sum);
        }
    }
}

/// `a * b` for proportions. Equals [`I32F32::mul`] if both are in `0 ..= 1`, but multiplies only 32 bits.
#[inline]
pub(super) fn product(a: I32F32, b: I32F32) -> I32F32 {
    let fraction = |x: I32F32| u64::from(x.to_bits() as u32);
    if a.max(b) < I32F32::ONE {
        I32F32::from_bits(((fraction(a) * fraction(b)) >> 32) as i64)
    } else {
        // One factor is 1, so the product is the other.
        a.min(b)
    }
}

/// `a + b` for proportions and their sums. Equals [`I32F32::add`], without its check for overflow.
#[inline]
pub(super) fn plus(a: I32F32, b: I32F32) -> I32F32 {
    I32F32::from_bits(a.to_bits().wrapping_add(b.to_bits()))
}

/// A proportion as a stored u16: `x * 65535`, **truncated** and clamped. So 0.99999999977 becomes 65534.
#[inline]
pub fn proportion_to_u16(x: I32F32) -> u16 {
    let raw = x.to_bits().clamp(0, I32F32::ONE.to_bits());
    (raw.wrapping_mul(u16::MAX.into()) >> I32F32::FRACTION_BITS) as u16
}

/// A stored u16 as a proportion: `k / 65535`, truncated.
#[inline]
pub(crate) fn proportion_from_u16(k: u16) -> I32F32 {
    // 2^32 = 65535 * 65537 + 1, so `k * 2^32 / 65535` is `k * 65537 + k / 65535`.
    let k = i64::from(k);
    I32F32::from_bits((k << 16) + k + ((k + 1) >> 16))
}

/// `floor(share * emission)`, clamped to `0 ..= 2^64 - 1`.
pub(super) fn pay(share: I32F32, emission: u64) -> u64 {
    // The factors have 63 and 64 bits, so the product fits into a `u128`. Only the shift below rounds.
    let product = share.to_bits().max(0) as u128 * u128::from(emission);
    u64::try_from(product >> I32F32::FRACTION_BITS).unwrap_or(u64::MAX)
}

/// Uses a stored u16 as the raw bits of a number, which gives `k / 2^32`. Use this when the scale does not matter
/// because the values are normalized afterwards.
#[inline]
pub(super) fn raw(k: u16) -> I32F32 {
    I32F32::from_bits(k.into())
}

/// Replaces each value by `rule(value)`.
#[multiversion(targets("x86_64+avx512bw+avx512dq+avx512vl", "x86_64+avx2"))]
pub(super) fn map(values: &mut [I32F32], rule: impl Fn(I32F32) -> I32F32) {
    for value in values {
        *value = rule(*value);
    }
}

/// Calls `rule` with each element of `targets` and the element of `others` at the same index.
#[multiversion(targets("x86_64+avx512bw+avx512dq+avx512vl", "x86_64+avx2"))]
pub(super) fn zip<A, B>(targets: &mut [A], others: &[B], mut rule: impl FnMut(&mut A, &B)) {
    for (target, other) in targets.iter_mut().zip(others) {
        rule(target, other);
    }
}

/// Sets each `targets[i]` to `rule(targets[i], left[i], right[i])`.
#[multiversion(targets("x86_64+avx512bw+avx512dq+avx512vl", "x86_64+avx2"))]
pub(super) fn zip3<A: Copy, B: Copy, C: Copy>(
    targets: &mut [A],
    left: &[B],
    right: &[C],
    rule: impl Fn(A, B, C) -> A,
) {
    for ((target, &b), &c) in targets.iter_mut().zip(left).zip(right) {
        *target = rule(*target, b, c);
    }
}

/// Folds the pairs of elements at the same position.
#[multiversion(targets("x86_64+avx512bw+avx512dq+avx512vl", "x86_64+avx2"))]
pub(super) fn fold<A, B, T>(left: &[A], right: &[B], mut result: T, rule: impl Fn(T, &A, &B) -> T) -> T {
    for (a, b) in left.iter().zip(right) {
        result = rule(result, a, b);
    }
    result
}

/// Pairs of UID and value, as a [`SparseRow`] reads them: a whole stored row, or a range of its columns.
#[derive(Clone, Copy)]
pub(super) struct Entries<'a, T = u16> {
    pairs: &'a [(u16, T)],
    /// The UID of column 0.
    offset: u16,
    /// Whether each UID is greater than the previous UID.
    pub(super) is_ascending: bool,
}

impl<'a, T: Copy + Default> Entries<'a, T> {
    pub(super) fn new(pairs: &'a [(u16, T)]) -> Self {
        let is_ascending = pairs.len() < 2 || fold(pairs, &pairs[1..], true, |all, a, b| all & (a.0 < b.0));
        Self { pairs, offset: 0, is_ascending }
    }

    /// Entries whose UIDs are known to ascend, and to be at least `offset`. That UID becomes column 0.
    pub(super) fn ascending(pairs: &'a [(u16, T)], offset: u16) -> Self {
        Self { pairs, offset, is_ascending: true }
    }

    /// Loads the entries into the cache by reading one entry of each cache line. The processor can overlap these reads,
    /// because there is no other work between them.
    pub(super) fn prefetch(self) {
        std::hint::black_box(self.pairs.iter().step_by(16).fold(0, |bits, pair| bits ^ pair.0));
    }

    /// The columns with their values.
    pub(super) fn iter(self) -> impl Iterator<Item = (u16, T)> {
        self.pairs.iter().map(move |&(uid, value)| (uid.wrapping_sub(self.offset), value))
    }

    /// Returns one pair for each column in `columns`. A column without an entry gets a placeholder with the value 0.
    /// Subtracting `offset` from the placeholder's UID gives [`GAP`].
    fn spread(self, columns: Range<usize>) -> Cow<'a, [(u16, T)]> {
        if self.pairs.len() == columns.len() && self.span().as_ref() == Some(&columns) {
            return self.pairs.into();
        }

        let mut spread = vec![(GAP.wrapping_add(self.offset), T::default()); columns.len()];
        let first = columns.start + usize::from(self.offset);
        for pair in self.pairs {
            if let Some(slot) = spread.get_mut(usize::from(pair.0).wrapping_sub(first)) {
                *slot = *pair;
            }
        }
        spread.into()
    }

    /// The columns from the first entry to the last. `None` if there is no entry, or if the UIDs do not ascend.
    fn span(self) -> Option<Range<usize>> {
        let column = |pair: &(u16, T)| usize::from(pair.0 - self.offset);
        let (first, last) = self.pairs.first().zip(self.pairs.last()).filter(|_| self.is_ascending)?;
        Some(column(first)..column(last) + 1)
    }
}

/// The placeholder UID that marks an empty position in a dense row. The value at an empty position is 0.
const GAP: u16 = u16::MAX;

/// A row is stored densely only if the dense form takes at most this many positions per entry.
const MAX_POSITIONS_PER_ENTRY: usize = 3;

/// A row of a sparse matrix: UIDs (columns) and their values. It keeps the order of its entries. An entry with the
/// value 0 stays in the row until it is dropped explicitly.
///
/// Most rows are ascending and nearly full. Such a row is stored in *dense* form, with a position for every UID between
/// its first and its last UID. A loop can then iterate over the row and a per-column slice together, without lookups.
/// The methods below also apply their `rule` closure to the empty positions, so the closure must map 0 to 0.
#[derive(Clone, Debug, Default)]
pub(super) struct SparseRow {
    /// The UID at each position. A dense row without gaps leaves this empty, which equals listing `start`, `start + 1`
    /// and so on.
    uids: Vec<u16>,
    pub(super) values: Vec<I32F32>,
    /// The first UID of a dense row.
    start: Option<usize>,
}

impl SparseRow {
    /// A row of these entries. `scale` converts their values.
    pub(super) fn new<T: Copy + Default>(entries: Entries<'_, T>, scale: impl Fn(T) -> I32F32) -> Self {
        let mut row = Self::default();
        row.load(entries, scale);
        row
    }

    /// Replaces the entries, and reuses the memory of the old ones.
    pub(super) fn load<T: Copy + Default>(&mut self, entries: Entries<'_, T>, scale: impl Fn(T) -> I32F32) {
        let Entries { pairs, offset, .. } = entries;

        // Choose the dense form if it does not have too many gaps.
        let dense = entries.span().filter(|span| span.len() <= MAX_POSITIONS_PER_ENTRY * pairs.len());
        self.start = dense.as_ref().map(|span| span.start);
        let is_full = dense.as_ref().is_some_and(|span| span.len() == pairs.len());
        let pairs = dense.map_or(pairs.into(), |span| entries.spread(span));

        self.uids.resize(if is_full { 0 } else { pairs.len() }, GAP);
        self.values.resize(pairs.len(), I32F32::ZERO);
        zip(&mut self.uids, &pairs, move |uid, pair| *uid = pair.0.wrapping_sub(offset));
        zip(&mut self.values, &pairs, move |value, pair| *value = scale(pair.1));
    }

    /// The columns of a dense row.
    fn span(&self) -> Option<Range<usize>> {
        self.start.map(|start| start..start + self.values.len())
    }

    pub(super) fn is_dense(&self) -> bool {
        self.start.is_some()
    }

    /// The UIDs with their values.
    pub(super) fn entries(&self) -> impl Iterator<Item = (u16, I32F32)> + '_ {
        let first = self.start.unwrap_or(0);
        let uid = move |position| self.uids.get(position).copied().unwrap_or((first + position) as u16);
        (0..).map(uid).zip(self.values.iter().copied()).filter(|&(uid, _)| uid != GAP)
    }

    /// Overwrites `stored` with the entries as proportions. Column 0 has the UID `first`.
    pub(super) fn store(&self, first: u16, stored: &mut Row) {
        stored.resize(self.values.len(), (0, 0));

        // A dense row without gaps has no list of UIDs, so they are counted.
        if let Some(start) = self.start.filter(|_| self.uids.is_empty()) {
            let mut uid = first + start as u16;
            return zip(stored, &self.values, move |pair, &value| {
                *pair = (uid, proportion_to_u16(value));
                uid = uid.wrapping_add(1);
            });
        }

        zip3(stored, &self.uids, &self.values, move |_, uid, value| {
            (uid.saturating_add(first), proportion_to_u16(value))
        });

        // Remove the empty positions.
        if fold(&self.uids, &self.uids, false, |has_gap, &uid, _| has_gap | (uid == GAP)) {
            // Equals `retain`, without a branch for each entry.
            let pairs = &mut stored[..];
            let mut count = 0usize;
            for position in 0..pairs.len() {
                let pair = pairs[position];
                pairs[count] = pair;
                count = count.wrapping_add(usize::from(pair.0 != GAP));
            }
            stored.truncate(count);
        }
    }

    /// Moves the values into `taken` without copying them. The row keeps its UIDs, and the caller must overwrite its
    /// values next.
    pub(super) fn take_values(&mut self, taken: &mut Vec<I32F32>) {
        taken.resize(self.values.len(), I32F32::ZERO);
        std::mem::swap(&mut self.values, taken);
    }

    /// Replaces each value by `rule(value, columns[uid])`.
    pub(super) fn update<T>(&mut self, columns: &[T], rule: impl Fn(I32F32, &T) -> I32F32) {
        if let Some(start) = self.start {
            return zip(&mut self.values, &columns[start..], move |value, column| {
                *value = rule(*value, column);
            });
        }
        for (value, &uid) in self.values.iter_mut().zip(&self.uids) {
            *value = rule(*value, &columns[usize::from(uid)]);
        }
    }

    /// Calls `rule(&mut columns[uid], value)` for each entry.
    pub(super) fn add_to<T>(&self, columns: &mut [T], mut rule: impl FnMut(&mut T, I32F32)) {
        if let Some(start) = self.start {
            return zip(&mut columns[start..], &self.values, move |column, &value| rule(column, value));
        }
        for (&value, &uid) in self.values.iter().zip(&self.uids) {
            rule(&mut columns[usize::from(uid)], value);
        }
    }

    /// Calls `found(uid, value)` for each entry that passes `test(value, columns[uid])`. Equals a filter, but tests 64
    /// positions of a dense row at a time. An empty position must fail the test.
    pub(super) fn find<T>(
        &self,
        columns: &[T],
        test: impl Fn(I32F32, &T) -> bool + Copy,
        mut found: impl FnMut(usize, I32F32),
    ) {
        let Some(start) = self.start else {
            let entries = self.entries().map(|(uid, value)| (usize::from(uid), value));
            return entries
                .filter(|&(j, value)| test(value, &columns[j]))
                .for_each(|(j, value)| found(j, value));
        };

        for (values, first) in self.values.chunks(64).zip((start..).step_by(64)) {
            // Set one bit for each position that passes, and then visit the bits that are set.
            let mark = move |(bits, k): (u64, u64), &value: &I32F32, column: &T| {
                (bits | u64::from(test(value, column)) << (k % 64), k.wrapping_add(1))
            };
            let (mut bits, _) = fold(values, &columns[first..], (0, 0), mark);
            while bits != 0 {
                let k = bits.trailing_zeros() as usize;
                found(first + k, values[k]);
                bits &= bits - 1;
            }
        }
    }

    /// Adds `rule(value, columns[uid])` to `sums[uid]` for each entry.
    pub(super) fn add_to_sums(
        &self,
        sums: &mut [I32F32],
        columns: &[I32F32],
        rule: impl Fn(I32F32, I32F32) -> I32F32,
    ) {
        let add = move |sum, value, column| plus(sum, rule(value, column));

        if let Some(start) = self.start {
            return zip3(&mut sums[start..], &self.values, &columns[start..], add);
        }

        for (&value, j) in self.values.iter().zip(self.uids.iter().copied().map(usize::from)) {
            sums[j] = add(sums[j], value, columns[j]);
        }
    }

    /// The sum of `rule(value, columns[uid])` over all entries.
    fn sum(&self, columns: &[I32F32], rule: impl Fn(I32F32, I32F32) -> I32F32) -> I32F32 {
        let add = move |sum, &value: &I32F32, &column: &I32F32| plus(sum, rule(value, column));

        if let Some(start) = self.start {
            return fold(&self.values, &columns[start..], I32F32::ZERO, add);
        }

        let entries = self.values.iter().zip(&self.uids);
        entries.fold(I32F32::ZERO, |sum, (value, &uid)| add(sum, value, &columns[usize::from(uid)]))
    }

    /// Divides every value by the divisor of its column. Each value must be a proportion, and at most its divisor.
    pub(super) fn divide(&mut self, divisors: &[Divisor]) {
        self.update(divisors, |value, divisor| divisor.share(value));
    }

    /// Drops the entries whose value is not `wanted`, and sets the values at all empty positions to 0.
    pub(super) fn retain(&mut self, wanted: impl Fn(I32F32) -> bool) {
        let has_gaps = self.is_dense() && !self.uids.is_empty();
        if !has_gaps && fold(&self.values, &self.values, true, |all, &value, _| all & wanted(value)) {
            return;
        }

        if let Some(span) = self.span() {
            // A dense row keeps its positions, and marks the dropped ones as gaps.
            if !has_gaps {
                self.uids.extend(span.map(|uid| uid as u16));
            }
            let keep = move |uid: &mut u16, &value: &I32F32| *uid = if wanted(value) { *uid } else { GAP };
            zip(&mut self.uids, &self.values, keep);
            let clear =
                |value: &mut I32F32, &uid: &u16| *value = if uid == GAP { I32F32::ZERO } else { *value };
            zip(&mut self.values, &self.uids, clear);
        } else {
            (self.uids, self.values) = self.entries().filter(|&(_, value)| wanted(value)).unzip();
        }
    }

    /// Sorts the entries, and adds an entry with the value 0 for each UID of `stored` that this row lacks. The method
    /// may also add zero entries for other UIDs.
    pub(super) fn include(&mut self, stored: Entries<'_>) {
        let added = if stored.pairs.is_empty() { self.span() } else { stored.span() };
        if let Some((own, added)) = self.span().zip(added)
            && let both = (own.start.min(added.start)..own.end.max(added.end))
            && both.len() <= own.len() + MAX_POSITIONS_PER_ENTRY * stored.pairs.len()
        {
            // The row stays dense, and is widened with zeros to cover both ranges.
            if both != own {
                self.values.splice(..0, repeat_n(I32F32::ZERO, own.start - both.start));
                self.values.resize(both.len(), I32F32::ZERO);
            }
            self.start = Some(both.start);
            self.uids.clear();
        } else if !(stored.is_ascending && self.has_positions_of(stored)) {
            // Merge both lists. The sort is stable, so where both have a UID, this row's value is kept.
            let mut entries = Vec::with_capacity(self.uids.len() + stored.pairs.len());
            entries.extend(self.entries().chain(stored.iter().map(|(uid, _)| (uid, I32F32::ZERO))));
            entries.sort_by_key(|&(uid, _)| uid);
            entries.dedup_by_key(|&mut (uid, _)| uid);
            *self = Self::new(Entries::ascending(&entries, 0), |value| value);
        }
    }

    /// Looks up each UID of this row in `stored`, converts the stored value with `scale`, and writes the result into
    /// this row. A UID that is missing from `stored` gets the value 0.
    pub(super) fn look_up(&mut self, stored: Entries<'_>, scale: impl Fn(u16) -> I32F32) {
        let pairs = match self.span() {
            Some(span) => stored.spread(span),
            None if self.has_positions_of(stored) => stored.pairs.into(),
            None => {
                // The row is sparse and differs from `stored`, so `stored` is spread out for lookups by UID.
                let end = fold(&self.uids, &self.uids, 0, |end, uid, _| uid.wrapping_add(1).max(end));
                return self.update(&stored.spread(0..end.into()), move |_, pair| scale(pair.1));
            }
        };

        zip(&mut self.values, &pairs, move |value, pair| *value = scale(pair.1));
    }

    /// Whether this row and `stored` have the same columns at the same positions.
    fn has_positions_of(&self, stored: Entries<'_>) -> bool {
        let is_same =
            move |all, &uid: &u16, pair: &(u16, u16)| all & (uid == pair.0.wrapping_sub(stored.offset));
        self.uids.len() == stored.pairs.len() && fold(&self.uids, stored.pairs, true, is_same)
    }
}

/// A sparse matrix (yuma.md section 2.6). In a trace, it has one row per UID.
#[derive(Clone, Debug, Default)]
pub struct Rows(pub(super) Vec<SparseRow>);

impl Rows {
    /// Appends a row of UIDs and their values.
    pub fn push(&mut self, entries: impl IntoIterator<Item = (u16, I32F32)>) {
        self.0.push(SparseRow::new(Entries::new(&Vec::from_iter(entries)), |value| value));
    }

    /// The number of rows.
    #[allow(clippy::len_without_is_empty)] // not needed
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// The entries of row `i`, with UIDs as indices; none if there is no such row.
    pub fn pairs(&self, i: usize) -> impl Iterator<Item = (usize, I32F32)> + '_ {
        self.0.get(i).into_iter().flat_map(SparseRow::entries).map(|(uid, value)| (uid.into(), value))
    }

    /// Folds the entries of each column with `rule`, for example into their sum. `columns` is the number of columns.
    pub(super) fn fold_columns(
        &self,
        columns: usize,
        rule: impl Fn(I32F32, I32F32) -> I32F32 + Copy,
    ) -> Vec<I32F32> {
        let mut results = vec![I32F32::ZERO; columns];
        for row in &self.0 {
            row.add_to(&mut results, move |result, value| *result = rule(*result, value));
        }
        results
    }

    /// Divides each entry by the sum or the maximum of its column: `rule` is [`plus`] or `max`. All entries must be
    /// proportions.
    pub(super) fn scale_columns(&mut self, columns: usize, rule: impl Fn(I32F32, I32F32) -> I32F32 + Copy) {
        let divisors = Vec::from_iter(self.fold_columns(columns, rule).into_iter().map(Divisor::new));
        self.0.iter_mut().for_each(|row| row.divide(&divisors));
    }

    /// For each entry in row `i` and column `j`, adds `rule(entry, columns[j])` to `sums[i]`.
    pub(super) fn add_row_sums(
        &self,
        sums: &mut [I32F32],
        columns: &[I32F32],
        rule: impl Fn(I32F32, I32F32) -> I32F32 + Copy,
    ) {
        sums.iter_mut().zip(&self.0).for_each(|(sum, row)| *sum = plus(*sum, row.sum(columns, rule)));
    }
}

/// A prepared divisor: each division costs two multiplications.
///
/// For raw numbers the quotient is `floor(a * 2^32 / d)`. With `m = floor((2^64 - 1) / d)`, the product `a * m / 2^32`
/// is an estimate of the quotient. The estimate is too low by at most `a / 2^32`, which is at most 1. The remainder
/// shows whether the estimate must be raised by 1.
#[derive(Clone, Copy, Debug)]
pub(super) struct Divisor {
    /// `d`. A divisor of 0 is replaced by the smallest positive number. The replacement changes no result, because a
    /// divisor is 0 only when all its numerators are 0.
    plain: I32F32,
    /// `m`
    reciprocal: u64,
}

impl Divisor {
    pub(super) fn new(divisor: I32F32) -> Self {
        let plain = divisor.max(I32F32::from_bits(1));
        Self { plain, reciprocal: u64::MAX / plain.to_bits() as u64 }
    }

    /// Equals `part.div(divisor)` for `0 <= part <= min(divisor, 1)` and a divisor below 2^30.
    #[inline]
    pub(super) fn share(&self, part: I32F32) -> I32F32 {
        let part = part.to_bits() as u64;
        let divisor = self.plain.to_bits() as u64;
        let estimate = part.wrapping_mul(self.reciprocal) >> 32;
        let remainder = (part << 32).wrapping_sub(estimate.wrapping_mul(divisor));
        I32F32::from_bits(estimate.wrapping_add(u64::from(remainder as i64 >= divisor as i64)) as i64)
    }
}
