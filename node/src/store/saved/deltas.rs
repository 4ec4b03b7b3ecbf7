//! Rearranges similar rows of bytes, so that they compress well.
//!
//! Most of an old chain is lists of amounts that grow a little with each epoch. Their low bytes look random, and
//! interrupt every repetition. So each row is replaced by its difference from the previous row of the same length, with
//! both read as little-endian numbers. The rows of one length are then transposed: first come all their first bytes,
//! then all their second bytes, and so on. That puts the unchanged bytes together, as runs of zeros.
//!
//! The result is the number of rows and the length of each, as 4 bytes in little endian, and then the groups of rows in
//! ascending order of their lengths.

use std::collections::BTreeMap;

/// The most rows that are decoded at once.
pub(super) const MAX_ROWS: usize = 1 << 17;

/// Encodes `bytes`, which consist of rows with these lengths.
pub(super) fn encode(bytes: &[u8], lengths: &[u32]) -> Vec<u8> {
    let mut encoded = Vec::from((lengths.len() as u32).to_le_bytes());
    encoded.extend(lengths.iter().flat_map(|length| length.to_le_bytes()));

    for (length, starts) in groups(lengths) {
        let mut transposed = vec![0; length * starts.len()];
        let mut previous = vec![0; length];

        for (row, &start) in starts.iter().enumerate() {
            let current = &bytes[start..start + length];
            subtract(current, &previous, &mut transposed[row..], starts.len());
            previous.copy_from_slice(current);
        }
        encoded.extend(transposed);
    }
    encoded
}

/// The bytes that were encoded; `None` if `encoded` is invalid.
pub(super) fn decode(encoded: &[u8]) -> Option<Vec<u8>> {
    let (count, rest) = encoded.split_first_chunk()?;
    let count = Some(u32::from_le_bytes(*count) as usize).filter(|count| *count <= MAX_ROWS)?;
    let (lengths, mut rest) = rest.split_at_checked(count * size_of::<u32>())?;
    let lengths = Vec::from_iter(lengths.as_chunks().0.iter().copied().map(u32::from_le_bytes));
    if lengths.iter().copied().map(u64::from).sum::<u64>() != rest.len() as u64 {
        return None;
    }

    let mut bytes = vec![0; rest.len()];
    for (length, starts) in groups(&lengths) {
        let transposed = rest.split_off(..length * starts.len())?;
        let mut current = vec![0; length];

        for (row, &start) in starts.iter().enumerate() {
            add(&mut current, &transposed[row..], starts.len());
            bytes[start..start + length].copy_from_slice(&current);
        }
    }
    Some(bytes)
}

/// For each length above 0, the offsets of the rows that have it.
fn groups(lengths: &[u32]) -> BTreeMap<usize, Vec<usize>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    let mut start = 0;
    for &length in lengths.iter().filter(|length| **length > 0) {
        groups.entry(length as usize).or_default().push(start);
        start += length as usize;
    }
    groups
}

/// Writes `current - previous` to `difference`, whose bytes are `stride` apart.
fn subtract(current: &[u8], previous: &[u8], difference: &mut [u8], stride: usize) {
    let mut carry = 0;
    for at in 0..current.len() {
        let sum = i32::from(current[at]) - i32::from(previous[at]) + carry;
        difference[at * stride] = sum as u8;
        carry = sum >> 8;
    }
}

/// Adds `difference`, whose bytes are `stride` apart, to `row`.
fn add(row: &mut [u8], difference: &[u8], stride: usize) {
    let mut carry = 0;
    for at in 0..row.len() {
        let sum = i32::from(row[at]) + i32::from(difference[at * stride]) + carry;
        row[at] = sum as u8;
        carry = sum >> 8;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROWS: [u8; 7] = [255, 1, 9, 2, 2, 1, 2];
    /// Files hold this form, so it must not change.
    const ENCODED: [u8; 27] =
        [4, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0, 2, 0, 0, 0, 9, 255, 3, 255, 1, 0, 255];

    #[test]
    fn rows_of_one_length_are_subtracted_and_transposed() {
        assert_eq!(encode(&ROWS, &[2, 1, 2, 2]), ENCODED);
        assert_eq!(decode(&ENCODED), Some(ROWS.to_vec()));
        assert_eq!(decode(&encode(&ROWS, &[0, 0, 7])), Some(ROWS.to_vec()));
    }

    #[test]
    fn wrong_lengths_are_refused() {
        assert!((0..ENCODED.len()).all(|length| decode(&ENCODED[..length]).is_none()));

        for at in 0..ENCODED.len() - ROWS.len() {
            let mut damaged = ENCODED;
            damaged[at] = 255;
            assert_eq!(decode(&damaged), None, "byte {at}");
        }
    }
}
