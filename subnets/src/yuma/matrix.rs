//! Vectors and sparse matrices of fixed-point numbers (yuma.md section 2).

use crate::fixed::I32F32;

/// The exact sum; saturates, which no valid input reaches.
pub fn sum(values: &[I32F32]) -> I32F32 {
    let sum: i128 = values.iter().map(|value| i128::from(value.to_bits())).sum();
    I32F32::from_bits(sum.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
}

/// Divides every value by their sum; a vector with the sum 0 does not change.
///
/// The result sums to at most 1, usually to a few units of 2^-32 less.
pub fn normalize(values: &mut [I32F32]) {
    let sum = sum(values);
    if sum != I32F32::ZERO {
        let divisor = Divisor::new(sum);
        values.iter_mut().for_each(|value| *value = divisor.divide(*value));
    }
}

/// `a * b` for proportions. Equals [`I32F32::mul`] if both are in `0 .. 65536`, without its check for overflow.
#[inline]
pub(super) fn product(a: I32F32, b: I32F32) -> I32F32 {
    let scaled = |x: I32F32| u128::from((x.to_bits() as u64) << 16);
    I32F32::from_bits(((scaled(a) * scaled(b)) >> 64) as i64)
}

/// `a + b` for proportions and their sums. Equals [`I32F32::add`], without its check for overflow.
#[inline]
pub(super) fn plus(a: I32F32, b: I32F32) -> I32F32 {
    I32F32::from_bits(a.to_bits().wrapping_add(b.to_bits()))
}

/// A proportion as a stored u16: `x * 65535`, **truncated** and clamped. So 0.99999999977 becomes 65534.
#[inline]
pub fn proportion_to_u16(x: I32F32) -> u16 {
    ((x.clamp(I32F32::ZERO, I32F32::ONE).to_bits() * i64::from(u16::MAX)) >> I32F32::FRACTION_BITS) as u16
}

/// A stored u16 as a proportion: `k / 65535`, truncated.
#[inline]
pub fn proportion_from_u16(k: u16) -> I32F32 {
    // 2^32 = 65535 * 65537 + 1, so `k * 2^32 / 65535` is `k * 65537 + k / 65535`.
    let k = i64::from(k);
    I32F32::from_bits((k << 16) + k + ((k + 1) >> 16))
}

/// `floor(share * emission)`, clamped to `0 ..= 2^64 - 1`.
pub(super) fn pay(share: I32F32, emission: u64) -> u64 {
    // 63 by 64 bits: the product is exact, so this floor is the only rounding.
    let product = share.to_bits().max(0) as u128 * u128::from(emission);
    u64::try_from(product >> I32F32::FRACTION_BITS).unwrap_or(u64::MAX)
}

/// A row of a sparse matrix: UIDs (columns) and their values. It keeps the order of its entries, and an entry with the
/// value 0 until a rule drops it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SparseRow {
    pub(super) uids: Vec<u16>,
    pub(super) values: Vec<I32F32>,
}

impl SparseRow {
    /// The entries of a stored row. `rule` gets the UID and the stored number, and returns the value.
    #[inline]
    pub(super) fn new(stored: &[(u16, u16)], rule: impl Fn(usize, u16) -> I32F32) -> Self {
        Self {
            uids: stored.iter().map(|&(uid, _)| uid).collect(),
            values: stored.iter().map(|&(uid, value)| rule(usize::from(uid), value)).collect(),
        }
    }

    /// Whether a stored row has the same UIDs in the same order.
    pub(super) fn has_uids_of(&self, stored: &[(u16, u16)]) -> bool {
        let differences = self.uids.iter().zip(stored).map(|(uid, entry)| uid ^ entry.0);
        self.uids.len() == stored.len() && differences.fold(0, |any, bits| any | bits) == 0
    }

    /// The entries, with UIDs as indices.
    #[inline]
    pub(super) fn pairs(&self) -> impl Iterator<Item = (usize, I32F32)> + '_ {
        self.uids.iter().zip(&self.values).map(|(&uid, &value)| (usize::from(uid), value))
    }

    /// Replaces every value by what `rule` returns for its UID and value.
    #[inline]
    pub(super) fn update(&mut self, mut rule: impl FnMut(usize, I32F32) -> I32F32) {
        for (&uid, value) in self.uids.iter().zip(&mut self.values) {
            *value = rule(usize::from(uid), *value);
        }
    }

    /// Drops the entries that are not wanted. Most rows have none, so nothing is written before the first one.
    #[inline]
    pub(super) fn retain(&mut self, wanted: impl Fn(usize, I32F32) -> bool) {
        let Some(mut kept) = self.pairs().position(|(j, value)| !wanted(j, value)) else { return };
        for k in kept + 1..self.uids.len() {
            (self.uids[kept], self.values[kept]) = (self.uids[k], self.values[k]);
            kept += usize::from(wanted(usize::from(self.uids[k]), self.values[k]));
        }
        self.uids.truncate(kept);
        self.values.truncate(kept);
    }

    pub(super) fn drop_zeros(&mut self) {
        // `x | (x - 1)` is negative exactly if `x <= 0`. Without an early exit, the loop checks two values at a time.
        let signs = self.values.iter().map(|value| value.to_bits() | value.to_bits().wrapping_sub(1));
        if signs.fold(0, |any, sign| any | sign) < 0 {
            self.retain(|_, value| value > I32F32::ZERO);
        }
    }

    /// Whether each UID is greater than the one before. Without an early exit, the loop compares eight at a time.
    pub(super) fn is_ascending(&self) -> bool {
        let next = self.uids.get(1..).unwrap_or_default();
        self.uids.iter().zip(next).fold(true, |all, (a, b)| all & (a < b))
    }

    pub(super) fn sort(&mut self) {
        if !self.is_ascending() {
            let mut pairs: Vec<_> = self.uids.iter().copied().zip(self.values.iter().copied()).collect();
            pairs.sort_unstable();
            (self.uids, self.values) = pairs.into_iter().unzip();
        }
    }

    /// Adds `other` entry by entry. The result is in ascending order.
    pub(super) fn add(&mut self, other: &mut SparseRow) {
        self.sort();
        other.sort();
        let mut merged = Vec::with_capacity(self.uids.len() + other.uids.len());
        let mut others = other.pairs().peekable();
        for (j, value) in self.pairs() {
            while let Some(earlier) = others.next_if(|&(k, _)| k < j) {
                merged.push(earlier);
            }
            merged.push((j, others.next_if(|&(k, _)| k == j).map_or(value, |(_, other)| value.add(other))));
        }
        merged.extend(others);
        (self.uids, self.values) = merged.into_iter().map(|(j, value)| (j as u16, value)).unzip();
    }
}

/// A sparse matrix with one row per UID (yuma.md section 2.6).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rows(pub(super) Vec<SparseRow>);

impl Rows {
    /// Appends a row of UIDs and their values.
    pub fn push(&mut self, entries: impl IntoIterator<Item = (u16, I32F32)>) {
        let (uids, values) = entries.into_iter().unzip();
        self.0.push(SparseRow { uids, values });
    }

    /// The number of rows.
    #[allow(clippy::len_without_is_empty)] // not needed
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Row `i` as UIDs and their values; empty if there is no such row.
    pub fn row(&self, i: usize) -> (&[u16], &[I32F32]) {
        self.0.get(i).map_or((&[], &[]), |row| (&row.uids, &row.values))
    }

    /// The entries of row `i`, with UIDs as indices.
    pub fn pairs(&self, i: usize) -> impl Iterator<Item = (usize, I32F32)> + '_ {
        self.0.get(i).into_iter().flat_map(SparseRow::pairs)
    }

    /// A copy with other values. `rule` gets the column and the value.
    pub(super) fn map(&self, rule: impl Fn(usize, I32F32) -> I32F32) -> Rows {
        let mut rows = self.clone();
        rows.0.iter_mut().for_each(|row| row.update(&rule));
        rows
    }
}

/// A prepared divisor: each division costs two multiplications. The result equals that of [`I32F32::div`] for every
/// input.
///
/// For raw numbers the quotient is `floor(a * 2^32 / d)`. With `m = ceil(2^112 / d)`, the product `a * m / 2^80`
/// exceeds the exact quotient by less than `a / 2^80`. For `a <= 2^32` and `d <= 2^48` that is less than `1 / d`, so
/// both have the same integer part.
#[derive(Clone, Copy, Debug)]
pub(super) struct Divisor {
    plain: I32F32,
    /// Raw numerators below this take the fast path.
    limit: u64,
    /// `m`
    reciprocal: u128,
}

impl Divisor {
    /// Prepares any divisor, including 0 and negative numbers.
    #[inline]
    pub(super) fn new(plain: I32F32) -> Self {
        let raw = plain.to_bits() as u64;
        if (1..=1 << 48).contains(&raw) {
            Self { plain, limit: raw.min(1 << 32) + 1, reciprocal: ((1 << 112) - 1) / u128::from(raw) + 1 }
        } else {
            Self { plain, limit: 1, reciprocal: 0 }
        }
    }

    /// One divisor per column. In every matrix of an epoch, the entries of a column with the divisor 0 are 0, so that
    /// safe division does not change them.
    pub(super) fn all(divisors: impl IntoIterator<Item = I32F32>) -> Vec<Self> {
        divisors.into_iter().map(Self::new).collect()
    }

    /// `numerator / divisor`, truncated; 0 when the divisor is 0 or the quotient does not fit.
    #[inline]
    pub(super) fn divide(&self, numerator: I32F32) -> I32F32 {
        // A negative number exceeds every limit.
        if numerator.to_bits() as u64 >= self.limit {
            self.divide_slowly(numerator)
        } else {
            self.share(numerator)
        }
    }

    /// [`Divisor::divide`] without its check: for raw `0 <= part <= min(divisor, 2^32)` and `divisor <= 2^48`.
    #[inline]
    pub(super) fn share(&self, part: I32F32) -> I32F32 {
        I32F32::from_bits((u128::from(part.to_bits() as u64).wrapping_mul(self.reciprocal) >> 80) as i64)
    }

    #[cold]
    fn divide_slowly(&self, numerator: I32F32) -> I32F32 {
        numerator.div(self.plain)
    }
}
