//! Passes the vectors and matrices of the reference version to a [`Trace`].

use super::arithmetic::{Matrix, Vector, ZERO};
use crate::yuma::{Rows, Step, Trace};

pub(super) fn vectors<const N: usize>(trace: &mut dyn Trace, results: [(Step, &Vector); N]) {
    for (step, vector) in results {
        trace.vector(step, &vector.to_vec());
    }
}

/// Each row lists its values other than 0, in the order of their UIDs.
pub(super) fn matrices<const N: usize>(trace: &mut dyn Trace, results: [(Step, &Matrix); N]) {
    if !trace.is_enabled() {
        return;
    }

    for (step, matrix) in results {
        let mut rows = Rows::default();
        for row in matrix.rows() {
            rows.push((0..=u16::MAX).zip(row.iter().copied()).filter(|&(_, value)| value != ZERO));
        }
        trace.rows(step, &rows);
    }
}
