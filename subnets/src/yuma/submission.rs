//! The arithmetic and the encoding of submitted weights (yuma.md section 10). Permissions and timing are checked by the
//! chain, not by this module.
//!
//! Commits are encoded in SCALE, as on mainnet: integers are little-endian, lists start with a compact length.

use blake2::{Blake2b, Digest, digest::consts::U32};

use super::Row;
use crate::fixed::I32F32;

/// The maximum number of unrevealed commits that a hotkey may have in a mechanism (section 10.3).
pub const MAX_OPEN_COMMITS: usize = 10;

/// Scales submitted values so that the largest becomes 65,535.
///
/// ```
/// use taonet_subnets::yuma::submission::max_upscale;
///
/// assert_eq!(max_upscale(&[1, 2, 3]), [21845, 43690, 65535]);
/// ```
pub fn max_upscale(values: &[u16]) -> Vec<u16> {
    let maximum = values.iter().copied().max().unwrap_or(0);
    let whole = I32F32::from_int(u16::MAX);
    let maximum_fixed = I32F32::from_int(maximum);

    let scaled = |value: &u16| {
        let value = I32F32::from_int(*value);
        // The order of multiplication and division changes the rounding. Multiplying first would overflow for values
        // above 32,768, so the division comes first if the maximum is above 32,768.
        if maximum <= 32_768 {
            value.mul(whole).div(maximum_fixed)
        } else {
            value.mul(whole.div(maximum_fixed))
        }
    };

    values.iter().map(|value| scaled(value).round().clamp(0, i128::from(u16::MAX)) as u16).collect()
}

/// The data whose hash a validator commits.
#[derive(Clone, Copy, Debug)]
pub struct Commitment<'a> {
    /// The public key of the hotkey.
    pub hotkey: &'a [u8; 32],
    /// The storage index of the mechanism ([`storage_index`](super::mechanisms::storage_index)).
    pub storage_index: u16,
    /// The neurons that have weights.
    pub uids: &'a [u16],
    /// Their weights.
    pub values: &'a [u16],
    /// Random numbers that make the hash impossible to guess.
    pub salt: &'a [u16],
    /// The version of the validator's software.
    pub version_key: u64,
}

impl Commitment<'_> {
    /// The bytes that are hashed, in SCALE.
    pub fn preimage(&self) -> Vec<u8> {
        let mut bytes = self.hotkey.to_vec();
        bytes.extend_from_slice(&self.storage_index.to_le_bytes());
        for list in [self.uids, self.values, self.salt] {
            push_list(&mut bytes, list);
        }
        bytes.extend_from_slice(&self.version_key.to_le_bytes());
        bytes
    }

    /// The hash that is committed: BLAKE2b-256 of the [`preimage`](Self::preimage).
    pub fn hash(&self) -> [u8; 32] {
        Blake2b::<U32>::digest(self.preimage()).into()
    }
}

/// Appends a length in SCALE's compact encoding. The encoding takes one, two or four bytes; the two lowest bits of the
/// first byte indicate the size.
pub(crate) fn push_compact(bytes: &mut Vec<u8>, length: usize) {
    match length {
        0..64 => bytes.push((length as u8) << 2),
        64..0x4000 => bytes.extend_from_slice(&(((length as u16) << 2) | 1).to_le_bytes()),
        _ => bytes.extend_from_slice(&(((length as u32) << 2) | 2).to_le_bytes()),
    }
}

fn push_list(bytes: &mut Vec<u8>, numbers: &[u16]) {
    push_compact(bytes, numbers.len());
    bytes.extend(numbers.iter().flat_map(|number| number.to_le_bytes()));
}

/// The time of a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommitTime {
    /// Its epoch ([`Counters::epoch_of_transactions`](super::schedule::Counters::epoch_of_transactions)).
    pub epoch: u64,
    /// Its block.
    pub block: u64,
}

impl CommitTime {
    /// Whether the commit can no longer be revealed in `epoch`.
    pub fn is_expired(&self, epoch: u64, reveal_period: u64) -> bool {
        epoch > self.epoch.saturating_add(reveal_period)
    }
}

/// The block of a hotkey's oldest commit that is neither revealed nor expired. An epoch reads this value as
/// [`Ballot::oldest_commit`](super::Ballot::oldest_commit).
///
/// `hashed` is ordered by age, so only its first unexpired commit is considered. In `timelocked`, all unexpired commits
/// are considered.
pub fn oldest_open_commit(
    hashed: &[CommitTime],
    timelocked: &[CommitTime],
    epoch: u64,
    reveal_period: u64,
) -> Option<u64> {
    let open = |commit: &&CommitTime| !commit.is_expired(epoch, reveal_period);
    let first_hashed = hashed.iter().find(open);
    first_hashed.into_iter().chain(timelocked.iter().filter(open)).map(|commit| commit.block).min()
}

/// Sets all weights for `uid` to explicit zeros. Call this when the neuron at `uid` is replaced. Bonds to the neuron
/// stay until the next epoch masks them.
pub fn forget_weights_to(rows: &mut [Row], uid: u16) {
    for (target, weight) in rows.iter_mut().flatten() {
        if *target == uid {
            *weight = 0;
        }
    }
}

/// Removes all bonds to `uid`. This is a bonds reset.
pub fn remove_bonds_to(rows: &mut [Row], uid: u16) {
    for row in rows {
        row.retain(|&(target, _)| target != uid);
    }
}

/// The content of a timelocked commit, in SCALE: `(hotkey: vec u8, uids: vec u16, values: vec u16, version_key: u64)`.
///
/// An older form has no hotkey. Decoding tries the newer form first, and falls back to the older form. As on mainnet,
/// bytes after the last field are ignored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WeightsPayload {
    /// The public key of the hotkey; `None` in the older form.
    pub hotkey: Option<[u8; 32]>,
    /// The neurons that have weights.
    pub uids: Vec<u16>,
    /// Their weights.
    pub values: Vec<u16>,
    /// The version of the validator's software.
    pub version_key: u64,
}

impl WeightsPayload {
    /// The bytes to encrypt.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        if let Some(hotkey) = &self.hotkey {
            push_compact(&mut bytes, hotkey.len());
            bytes.extend_from_slice(hotkey);
        }
        for list in [&self.uids, &self.values] {
            push_list(&mut bytes, list);
        }
        bytes.extend_from_slice(&self.version_key.to_le_bytes());
        bytes
    }

    /// Reads decrypted bytes; `None` if they have neither form.
    ///
    /// ```
    /// use taonet_subnets::yuma::submission::WeightsPayload;
    ///
    /// let payload = WeightsPayload { hotkey: Some([7; 32]), uids: vec![3], values: vec![9], version_key: 1 };
    /// assert_eq!(WeightsPayload::decode(&payload.encode()), Some(payload));
    /// assert_eq!(WeightsPayload::decode(b"nonsense"), None);
    /// ```
    pub fn decode(bytes: &[u8]) -> Option<WeightsPayload> {
        let with_hotkey = || {
            let mut rest = bytes;
            let length = take_compact(&mut rest)?;
            let (hotkey, rest) = rest.split_at_checked(length)?;
            Self::decode_rest(rest, Some(*hotkey.first_chunk()?))
        };
        with_hotkey().or_else(|| Self::decode_rest(bytes, None))
    }

    fn decode_rest(mut bytes: &[u8], hotkey: Option<[u8; 32]>) -> Option<WeightsPayload> {
        let uids = take_list(&mut bytes)?;
        let values = take_list(&mut bytes)?;
        let version_key = u64::from_le_bytes(*bytes.first_chunk()?);
        Some(WeightsPayload { hotkey, uids, values, version_key })
    }
}

/// The hash that identifies a timelocked commit: BLAKE2b-256 of its encrypted bytes.
pub fn sealed_hash(sealed: &[u8]) -> [u8; 32] {
    Blake2b::<U32>::digest(sealed).into()
}

fn take_list(bytes: &mut &[u8]) -> Option<Vec<u16>> {
    let length = take_compact(bytes)?;
    let (list, rest) = bytes.split_at_checked(length.checked_mul(2)?)?;
    *bytes = rest;
    let (numbers, _) = list.as_chunks();
    Some(numbers.iter().map(|&number| u16::from_le_bytes(number)).collect())
}

/// Reads a compact length. `None` if the encoding uses more bytes than necessary, or more than four bytes.
fn take_compact(bytes: &mut &[u8]) -> Option<usize> {
    // The two lowest bits give the size in bytes. `least` is the smallest length that needs this size.
    let first = *bytes.first()?;
    let (length, size, least) = match first & 3 {
        0 => (u32::from(first), 1, 0),
        1 => (u32::from(u16::from_le_bytes(*bytes.first_chunk()?)), 2, 0x40),
        2 => (u32::from_le_bytes(*bytes.first_chunk()?), 4, 0x4000),
        _ => return None,
    };

    *bytes = bytes.get(size..)?;
    usize::try_from(length >> 2).ok().filter(|length| *length >= least)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn large_maxima_are_divided_before_they_are_multiplied() {
        assert_eq!(max_upscale(&[32_768, 32_767, 1]), [65_535, 65_533, 2]);
        assert_eq!(max_upscale(&[32_769, 32_768, 16_384, 1]), [65_535, 65_533, 32_767, 2]);
        assert_eq!(max_upscale(&[2, 1]), [65_535, 32_768], "32,767.5 is rounded up");
        assert_eq!(max_upscale(&[0, 0]), [0, 0]);
        assert!(max_upscale(&[]).is_empty());
    }

    #[test]
    fn lengths_take_one_two_or_four_bytes() {
        let cases: [(usize, &[u8]); 5] = [
            (0, &[0]),
            (63, &[0xfc]),
            (64, &[0x01, 0x01]),
            (0x3fff, &[0xfd, 0xff]),
            (0x4000, &[0x02, 0x00, 0x01, 0x00]),
        ];
        for (length, expected) in cases {
            let mut bytes = Vec::new();
            push_compact(&mut bytes, length);
            assert_eq!(bytes, expected, "length {length}");
        }
    }

    #[test]
    fn expiry_is_strict() {
        let commit = CommitTime { epoch: 5, block: 100 };
        assert!(!commit.is_expired(6, 1));
        assert!(commit.is_expired(7, 1));
        assert!(!CommitTime { epoch: u64::MAX, block: 1 }.is_expired(u64::MAX, 1));
    }

    #[test]
    fn the_first_open_hash_and_the_oldest_open_timelock_count() {
        let at = |epoch, block| CommitTime { epoch, block };
        assert_eq!(oldest_open_commit(&[], &[], 9, 1), None);
        assert_eq!(oldest_open_commit(&[at(3, 10), at(8, 40), at(9, 30)], &[], 9, 1), Some(40));
        assert_eq!(oldest_open_commit(&[at(8, 40)], &[at(9, 35), at(2, 5)], 9, 1), Some(35));
        assert_eq!(oldest_open_commit(&[at(3, 10)], &[at(3, 5)], 9, 1), None);
    }

    #[test]
    fn weights_and_bonds_to_a_replaced_neuron_are_removed() {
        let mut rows: Vec<Row> = vec![vec![(2, 7), (1, 9)], vec![], vec![(1, 3)]];
        forget_weights_to(&mut rows, 1);
        assert_eq!(rows, [vec![(2, 7), (1, 0)], vec![], vec![(1, 0)]]);
        remove_bonds_to(&mut rows, 1);
        assert_eq!(rows, [vec![(2, 7)], vec![], vec![]]);
    }

    #[test]
    fn payloads_are_encoded_in_scale() {
        let payload = WeightsPayload {
            hotkey: Some([9; 32]),
            uids: vec![1, 258],
            values: vec![65_535, 0],
            version_key: 5,
        };
        let mut expected = vec![32 << 2];
        expected.extend([9; 32]);
        expected.extend([2 << 2, 1, 0, 2, 1]);
        expected.extend([2 << 2, 255, 255, 0, 0]);
        expected.extend([5, 0, 0, 0, 0, 0, 0, 0]);
        assert_eq!(payload.encode(), expected);
    }

    #[test]
    fn the_older_form_is_read() {
        let older = WeightsPayload { hotkey: None, uids: vec![1, 2], values: vec![3, 4], version_key: 5 };
        assert_eq!(WeightsPayload::decode(&older.encode()), Some(older));
    }

    #[test]
    fn malformed_payloads_are_rejected() {
        let table: [(&str, &[u8]); 5] = [
            ("the input is empty", &[]),
            ("the list is missing after its length", &[0xfe, 0xff, 0xff, 0xff]),
            ("a length uses more bytes than necessary", &[1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]),
            ("a length uses SCALE's big-integer mode", &[3, 0, 0, 0, 1, 0, 0, 0, 0]),
            ("no version key", &[0, 0, 0, 0, 0]),
        ];
        for (name, bytes) in table {
            assert_eq!(WeightsPayload::decode(bytes), None, "{name}");
        }
    }

    proptest! {
        #[test]
        fn encoding_round_trips(
            hotkey: [u8; 32],
            uids in prop::collection::vec(any::<u16>(), 0..300),
            values in prop::collection::vec(any::<u16>(), 0..300),
            version_key: u64,
        ) {
            let payload = WeightsPayload { hotkey: Some(hotkey), uids, values, version_key };
            prop_assert_eq!(WeightsPayload::decode(&payload.encode()), Some(payload));
        }

        #[test]
        fn any_bytes_can_be_decoded(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            let _ = WeightsPayload::decode(&bytes);
        }
    }

    #[test]
    fn exactly_half_of_the_maximum_is_rounded_up_only_if_the_maximum_is_at_most_32_768() {
        // Half of 65,535 is a tie. Dividing first loses a little, so the result falls below the tie.
        assert_eq!(max_upscale(&[32_766, 16_383]), [65_535, 32_768]);
        assert_eq!(max_upscale(&[32_770, 16_385]), [65_535, 32_767]);
    }

    fn hex(hash: [u8; 32]) -> String {
        hash.map(|byte| format!("{byte:02x}")).concat()
    }

    /// The hash is that of Python's `hashlib.blake2b(preimage, digest_size=32)`.
    #[test]
    fn a_commit_is_the_hash_of_all_its_fields_in_scale() {
        let commitment = Commitment {
            hotkey: &[9; 32],
            storage_index: 258,
            uids: &[3],
            values: &[4],
            salt: &[5, 6],
            version_key: 7,
        };
        let fields: [&[u8]; 6] = [
            &[9; 32],
            &[2, 1],
            &[1 << 2, 3, 0],
            &[1 << 2, 4, 0],
            &[2 << 2, 5, 0, 6, 0],
            &[7, 0, 0, 0, 0, 0, 0, 0],
        ];
        assert_eq!(commitment.preimage(), fields.concat());
        assert_eq!(
            hex(commitment.hash()),
            "c15b337f6733605bd0ac2b8c89f0b8f743e81368cfc1aa7f3658159379c12cfc"
        );
    }

    /// The hash is that of Python's `hashlib.blake2b(bytes([1, 2, 3]), digest_size=32)`.
    #[test]
    fn the_hash_of_a_timelocked_commit_is_that_of_its_bytes() {
        assert_eq!(
            hex(sealed_hash(&[1, 2, 3])),
            "11c0e79b71c3976ccd0c02d1310e2516c08edc9d8b6f57ccd680d63a4d8e72da"
        );
    }

    #[test]
    fn a_length_must_have_its_shortest_encoding_of_at_most_four_bytes() {
        let table: [(&[u8], Option<usize>); 8] = [
            (&[0xfc], Some(63)),
            (&[0xfd, 0x00], None),
            (&[0x01, 0x01], Some(64)),
            (&[0xfe, 0xff, 0x00, 0x00], None),
            (&[0x02, 0x00, 0x01, 0x00], Some(0x4000)),
            (&[0x03, 0x00, 0x00, 0x00, 0x40], None),
            (&[0x01], None),
            (&[0x02, 0x00, 0x01], None),
        ];
        for (bytes, length) in table {
            assert_eq!(take_compact(&mut &bytes[..]), length, "{bytes:?}");
        }
    }

    #[test]
    fn a_payload_may_have_surplus_bytes_but_must_not_lack_any() {
        let payload =
            WeightsPayload { hotkey: Some([9; 32]), uids: vec![1], values: vec![2], version_key: 3 };
        let mut bytes = payload.encode();
        for length in 0..bytes.len() {
            assert_eq!(WeightsPayload::decode(&bytes[..length]), None, "{length} bytes");
        }

        bytes.push(0);
        assert_eq!(WeightsPayload::decode(&bytes), Some(payload));
    }

    #[test]
    fn the_hotkey_of_a_payload_needs_32_bytes() {
        for (length, is_read) in [(31, false), (32, true)] {
            // The length and the key are followed by two empty lists and a version key.
            let bytes = [vec![length << 2], vec![9; length.into()], vec![0; 10]].concat();
            assert_eq!(WeightsPayload::decode(&bytes).is_some(), is_read, "{length} bytes");
        }
    }
}
