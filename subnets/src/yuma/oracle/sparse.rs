//! Turns stored rows into a matrix, and back.
//!
//! A stored row lists only some UIDs, in any order, and may list a value of 0. In a matrix, a missing entry is 0 too.
//! What a row lists matters in only two places: in liquid alpha, and when bonds are stored again.

use ndarray::ArrayView1;

use super::arithmetic::{Matrix, ZERO, to_u16};
use crate::{
    fixed::I32F32,
    yuma::{Ballot, Row},
};

/// A matrix, and the columns that each of its rows lists. All other values are 0.
pub(super) struct Sparse {
    pub(super) values: Matrix,
    listed: Vec<Vec<usize>>,
}

impl Sparse {
    /// One `row` of each ballot, as whole numbers. UIDs outside the subnet are ignored.
    pub(super) fn read(ballots: &[Ballot], row: fn(&Ballot) -> &Row) -> Self {
        let n = ballots.len();
        let mut matrix = Self { values: Matrix::from_elem((n, n), ZERO), listed: vec![Vec::new(); n] };
        for (i, ballot) in ballots.iter().enumerate() {
            for &(uid, value) in row(ballot) {
                if let Some(entry) = matrix.values.get_mut([i, usize::from(uid)]) {
                    *entry = I32F32::from_int(value);
                    matrix.listed[i].push(usize::from(uid));
                }
            }
        }
        matrix
    }

    /// Lists the positive values, in the order of their UIDs.
    pub(super) fn positive(values: Matrix) -> Self {
        let listed = |row: ArrayView1<'_, I32F32>| (0..row.len()).filter(|&j| row[j] > ZERO).collect();
        let listed = values.rows().into_iter().map(listed).collect();
        Self { values: values.mapv_into(|value| value.max(ZERO)), listed }
    }

    /// Replaces the values. An entry that falls to 0 is removed, but one that was 0 already stays listed.
    pub(super) fn lowered_to(mut self, values: Matrix) -> Self {
        for (i, columns) in self.listed.iter_mut().enumerate() {
            columns.retain(|&j| values[[i, j]] > ZERO || self.values[[i, j]] == ZERO);
        }
        Self { values, ..self }
    }

    /// Lists the positive `values` that this matrix lists, in its order.
    pub(super) fn positive_among_listed(&self, values: Matrix) -> Self {
        let mut matrix = Self { values: values.clone(), listed: self.listed.clone() };
        matrix.retain(|i, j| values[[i, j]] > ZERO);
        matrix
    }

    /// Removes the entries for which `keep(i, j)` is false.
    pub(super) fn retain(&mut self, keep: impl Fn(usize, usize) -> bool) {
        for (i, columns) in self.listed.iter_mut().enumerate() {
            for j in columns.extract_if(.., |j| !keep(i, *j)) {
                self.values[[i, j]] = ZERO;
            }
        }
    }

    /// The positions of the listed entries.
    pub(super) fn positions(&self) -> impl Iterator<Item = [usize; 2]> {
        self.listed.iter().enumerate().flat_map(|(i, columns)| columns.iter().map(move |&j| [i, j]))
    }

    /// The values, with 0 in place of each that its row lists after a higher UID.
    pub(super) fn without_unsorted(&self) -> Matrix {
        let mut values = self.values.clone();
        for (i, columns) in self.listed.iter().enumerate() {
            let mut highest = 0;
            for &j in columns {
                if j < highest {
                    values[[i, j]] = ZERO;
                }
                highest = highest.max(j);
            }
        }
        values
    }

    /// Row `i` as the chain stores it, in 65,535ths.
    pub(super) fn stored_row(&self, i: usize) -> Row {
        // The cast is lossless, because only a UID that some ballot has listed can have a bond.
        self.listed[i].iter().map(|&j| (j as u16, to_u16(self.values[[i, j]]))).collect()
    }
}
