//! The arithmetic of the reference version: sums, normalization and products of vectors and matrices.
//!
//! `ndarray`'s `sum` and `dot` need the operators `+` and `*`, which fixed-point numbers do not have. Its folds and
//! `Zip` take their place. Sums saturate and run in the order of the UIDs. Dividing by 0 gives 0.

use ndarray::{Array1, Array2, Axis, Zip};

use crate::fixed::{I32F32, I64F64};

pub(super) const ZERO: I32F32 = I32F32::ZERO;
pub(super) const ONE: I32F32 = I32F32::ONE;

pub(super) type Vector = Array1<I32F32>;
pub(super) type Matrix = Array2<I32F32>;

pub(super) fn sum(values: &Vector) -> I32F32 {
    values.iter().copied().fold(ZERO, I32F32::add)
}

pub(super) fn row_sums(matrix: &Matrix) -> Vector {
    matrix.fold_axis(Axis(1), ZERO, |sum, &value| sum.add(value))
}

pub(super) fn column_sums(matrix: &Matrix) -> Vector {
    matrix.fold_axis(Axis(0), ZERO, |sum, &value| sum.add(value))
}

/// Each value divided by the sum of all. If the sum is 0, the values stay as they are.
pub fn normalized(values: &Vector) -> Vector {
    let total = sum(values);
    if total == ZERO { values.clone() } else { values.mapv(|value| value.div(total)) }
}

/// Each entry divided by the sum of its row.
pub(super) fn normalized_rows(matrix: &Matrix) -> Matrix {
    let sums = row_sums(matrix).insert_axis(Axis(1));
    Zip::from(matrix).and_broadcast(&sums).map_collect(|value, &sum| value.div(sum))
}

/// Each entry divided by the sum of its column.
pub(super) fn normalized_columns(matrix: &Matrix) -> Matrix {
    divide_columns(matrix, &column_sums(matrix))
}

/// Column `j` divided by `divisors[j]`.
pub(super) fn divide_columns(matrix: &Matrix, divisors: &Vector) -> Matrix {
    Zip::from(matrix).and_broadcast(divisors).map_collect(|value, &divisor| value.div(divisor))
}

/// Row `i` multiplied by `factors[i]`.
pub(super) fn times_rows(matrix: &Matrix, factors: &Vector) -> Matrix {
    let factors = factors.view().insert_axis(Axis(1));
    Zip::from(matrix).and_broadcast(factors).map_collect(|value, &factor| value.mul(factor))
}

/// The product of a matrix and a vector. Each term is rounded before it is added.
pub(super) fn times_vector(matrix: &Matrix, vector: &Vector) -> Vector {
    row_sums(&Zip::from(matrix).and_broadcast(vector).map_collect(|value, &factor| value.mul(factor)))
}

/// The chain stores a proportion in 65,535ths.
pub(super) fn from_u16(stored: u16) -> I32F32 {
    I32F32::from_ratio(stored, u16::MAX)
}

/// A proportion in 65,535ths, rounded down.
pub fn to_u16(proportion: I32F32) -> u16 {
    proportion.mul(I32F32::from_int(u16::MAX)).to_u16()
}

/// `part / whole`, rounded down to 32 fraction bits. It is a long division, because `part * 2^32` would overflow.
pub(super) fn share(part: I64F64, whole: I64F64) -> I32F32 {
    let part = part.to_bits() as u128;
    let whole = whole.to_bits() as u128;
    if whole == 0 {
        return ZERO;
    }

    let mut quotient = part / whole;
    let mut rest = part % whole;
    // Each round yields one more fraction bit.
    for _ in 0..I32F32::FRACTION_BITS {
        rest *= 2;
        quotient *= 2;
        if rest >= whole {
            rest -= whole;
            quotient += 1;
        }
    }
    I32F32::from_bits(quotient as i64)
}

/// `e^x` by 32 terms of its series, with `x` limited to `-20 ..= 20`. For `x = 1`, subtensor uses a constant with 23
/// fraction bits.
pub fn exp(x: I32F32) -> I32F32 {
    let limit = I32F32::from_int(20);
    let x = x.clamp(ZERO.sub(limit), limit);

    if x == ZERO {
        return ONE;
    }
    if x == ONE {
        return I32F32::from_bits(22_802_600 << 9);
    }

    // Sum the series for `|x|`. For a negative `x`, the result is the reciprocal.
    let a = x.max(ZERO.sub(x));
    let mut total = ONE.add(a);
    let mut term = a;
    for i in 2..=31 {
        term = term.mul(a);
        term = term.div(I32F32::from_int(i));
        total = total.add(term);
    }

    if x < ZERO { ONE.saturating_div(total) } else { total }
}
