//! Snapshots: the whole state, for nodes that are too far behind to synchronize block by block.
//!
//! Rules:
//! 1. A node that no longer has a requested block responds with a [`SnapshotManifest`]. The manifest contains the
//!    certified header of a later block, the authorities of the next height, and the hashes of all state chunks.
//! 2. The receiver ignores the snapshot if a more reliable peer is likely to have the block. Otherwise it first
//!    verifies the changes of authorities ([`AuthoritySetChange`]) up to the offered header. This verification starts
//!    at the receiver's own head, or at a block that the operator trusts. The receiver also checks that the chunk
//!    hashes yield the header's state root. Then it requests the chunks and verifies each chunk against its hash.
//! 3. Verified chunks are stored. They survive a restart and a switch to another peer: if another peer offers the same
//!    snapshot, the node fetches only the missing chunks.
//! 4. Once the snapshot is complete, the store replaces the state with it in one atomic operation. The node's chain
//!    then begins at the snapshot's header.
//! 5. A chunk that is too long for one response is sent alone, in pieces. Even a single long value can be split. The
//!    pieces cannot be verified until the chunk is complete, so the receiver limits the length of a chunk.
//! 6. An attacker can create state keys that all fall into one chunk, until that chunk exceeds the limit. A node
//!    therefore doubles its limit once authorities with more than a third of the power have sent a longer chunk. At
//!    least one of these authorities is honest, so the chunk really is that long.
//!
//! A node takes a snapshot only when a peer needs one. The snapshot holds the state at the last height that is a
//! multiple of `INTERVAL`, and is served for `LIFE` blocks. During these blocks, the state is not copied again, no
//! matter how many nodes join.
//!
//! This file has the data types and the splitting into responses. `replica/sync.rs` serves snapshots with `fit_chunks`,
//! and `replica/restore.rs` receives them with `Pieces`. The two meet in `Position`: the receiver sends
//! `Pieces::position`, and the server continues exactly there. `taonet_chain::state::chunks` defines which keys a chunk
//! has, and its hash.

use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeSet;
use taonet_chain::{
    AuthoritySetChange, Hash, Head,
    state::chunks::{Entry, chunk_hash, root_of},
};

/// Snapshots are taken at heights that are multiples of this number, so that different nodes offer the same snapshot.
pub(crate) const INTERVAL: u64 = 100;

/// The number of blocks for which a snapshot is served before a new one is taken. This is far longer than a download
/// takes.
pub const LIFE: u64 = 500;

/// The maximum payload of a response, chosen so that the response fits into a message.
pub(crate) const MAX_RESPONSE_BYTES: usize = 1024 * 1024;

/// The maximum number of changes of authorities in a response. With the largest authority sets, that many changes fill
/// half a message.
pub(crate) const MAX_SET_CHANGES: usize = 32;

/// The initial limit for the length of a chunk. A malicious peer can make a node keep this much in memory before the
/// chunk turns out to be wrong. The limit is enough for a state of 50 GB whose keys are spread evenly over the chunks.
pub const MAX_CHUNK_BYTES: usize = 128 * 1024 * 1024;

/// The maximum length of the key in a request for chunks. The limit is needed because the response echoes this key.
/// Real state keys are much shorter.
pub(crate) const MAX_KEY_BYTES: usize = 1_024;

/// The encoding overhead of an entry: the two length prefixes.
const ENTRY_BYTES: usize = 8;

/// The memory overhead of an entry: two vectors and their allocations.
const ENTRY_MEMORY: usize = 80;

/// The description of a snapshot, which is enough to verify its chunks.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SnapshotManifest {
    /// The header, its certificate, and the authorities of the next height.
    pub change: AuthoritySetChange,
    /// The hashes of all state chunks. The chunks hold the state after the header's block.
    pub chunks: Vec<Hash>,
}

/// A part of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Chunk {
    /// The number of the chunk.
    pub index: u16,
    /// Its entries, ascending by key.
    pub entries: Vec<Entry>,
}

impl SnapshotManifest {
    /// The height of the snapshot.
    pub fn height(&self) -> u64 {
        self.change.height()
    }

    /// The head of a chain that begins with this snapshot.
    pub fn head(&self) -> Head {
        let header = &self.change.certified.header;
        Head {
            height: header.height,
            id: header.id(),
            timestamp_ms: header.timestamp_ms,
            state_root: header.state_root,
            authorities: self.change.authorities.clone(),
        }
    }

    /// Whether the chunk hashes lead to the state root of the header. The header itself is not verified.
    pub(crate) fn has_valid_hashes(&self) -> bool {
        root_of(&self.chunks) == Some(self.change.certified.header.state_root)
    }

    /// The numbers of the chunks that are not empty.
    pub fn wanted(&self) -> BTreeSet<u16> {
        let numbered = (0u16..).zip(&self.chunks);
        numbered.filter(|(_, hash)| **hash != Hash::ZERO).map(|(index, _)| index).collect()
    }

    /// Whether `chunk` is a part of the snapshot.
    pub fn has(&self, chunk: &Chunk) -> bool {
        let hash = chunk_hash(chunk.index, &chunk.entries);
        hash.is_some() && self.chunks.get(usize::from(chunk.index)).copied() == hash
    }
}

/// A stored snapshot, complete or not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    /// Its description.
    pub manifest: SnapshotManifest,
    /// The chunks that are still missing.
    pub missing: BTreeSet<u16>,
}

/// How much of a chunk has arrived: all entries before `key`, and the first `bytes` bytes of the value of `key`.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub struct Position {
    pub key: Vec<u8>,
    pub bytes: u32,
}

/// The beginning of a chunk that arrives in pieces.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pieces {
    entries: Vec<Entry>,
    bytes: usize,
}

impl Pieces {
    /// Adds the next entries; the first entry may continue the value of the previous one. Returns `false` if the keys
    /// do not ascend, or if the chunk becomes longer than `limit`.
    pub(crate) fn add(&mut self, entries: Vec<Entry>, limit: usize) -> bool {
        for (key, value) in entries {
            self.bytes = self.bytes.saturating_add(size(&key, &value) + ENTRY_MEMORY);
            match self.entries.last_mut() {
                Some((last, begun)) if *last == key => begun.extend(value),
                Some((last, _)) if *last > key => return false,
                _ => self.entries.push((key, value)),
            }
        }
        !self.exceeds(limit)
    }

    pub(crate) fn exceeds(&self, limit: usize) -> bool {
        self.bytes > limit
    }

    /// Where the next piece begins.
    pub(crate) fn position(&self) -> Position {
        let Some((key, value)) = self.entries.last() else { return Position::default() };
        // The length always fits, because every value in the state is smaller than 4 GiB.
        Position { key: key.clone(), bytes: u32::try_from(value.len()).unwrap_or(u32::MAX) }
    }

    pub(crate) fn into_entries(self) -> Vec<Entry> {
        self.entries
    }
}

/// Takes as many of the `wanted` chunks as fit into one response, starting at position `from` of the first chunk. If
/// even the first chunk does not fit, returns a piece of that chunk and `true`. `entries(index, key)` must yield the
/// entries of a chunk, starting at `key`.
pub(crate) fn fit_chunks<I: Iterator<Item = Entry>>(
    wanted: impl Iterator<Item = u16>,
    mut from: Position,
    entries: impl Fn(u16, &[u8]) -> I,
) -> (Vec<Chunk>, bool) {
    let mut chunks = Vec::new();
    let mut room = MAX_RESPONSE_BYTES;

    for index in wanted {
        let (entries, left) = fit_entries(entries(index, &from.key), &from, room);
        match left {
            None if chunks.is_empty() => return (vec![Chunk { index, entries }], true),
            None => break,
            Some(left) => {
                room = left;
                from = Position::default();
            }
        }
        chunks.push(Chunk { index, entries });
    }

    (chunks, false)
}

/// Returns the entries after `from` that fit into `room` bytes, and the remaining room. If not all entries fit, the
/// remaining room is `None`, and the last value may be truncated.
fn fit_entries(
    entries: impl Iterator<Item = Entry>,
    from: &Position,
    mut room: usize,
) -> (Vec<Entry>, Option<usize>) {
    let mut fitted = Vec::new();
    for (key, mut value) in entries {
        // Skip the part of this value that was already sent.
        if key == from.key {
            value.drain(..value.len().min(from.bytes as usize));
            if value.is_empty() {
                continue;
            }
        }

        let size = size(&key, &value);
        let Some(left) = room.checked_sub(size) else {
            // Send as much of the value as fits.
            value.truncate(value.len().saturating_sub(size - room));
            if !value.is_empty() {
                fitted.push((key, value));
            }
            return (fitted, None);
        };

        room = left;
        fitted.push((key, value));
    }
    (fitted, Some(room))
}

fn size(key: &[u8], value: &[u8]) -> usize {
    key.len().saturating_add(value.len()).saturating_add(ENTRY_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::MAX_MESSAGE_BYTES;

    /// Four chunks. Chunks 1 and 3 are short. Chunk 2 has values that range from empty to several responses long. Chunk
    /// 4 is slightly too long for one response.
    fn chunks() -> Vec<Chunk> {
        let entry = |key: u8, length: usize| (vec![key; 3], vec![key; length]);
        let long = [0, 7, MAX_RESPONSE_BYTES - 40, 0, 1, 3 * MAX_RESPONSE_BYTES, 0, MAX_RESPONSE_BYTES, 5];
        vec![
            Chunk { index: 1, entries: vec![entry(1, 10), entry(2, 0)] },
            Chunk { index: 2, entries: (1..).zip(long).map(|(key, length)| entry(key, length)).collect() },
            Chunk { index: 3, entries: vec![entry(9, 400)] },
            Chunk { index: 4, entries: vec![entry(1, MAX_RESPONSE_BYTES + 1)] },
        ]
    }

    fn fit(chunks: &[Chunk], first: u16, from: &Position) -> (Vec<Chunk>, bool) {
        let wanted = chunks.iter().map(|chunk| chunk.index).filter(|index| *index >= first);
        fit_chunks(wanted, from.clone(), |index, key| {
            let chunk = chunks.iter().find(|chunk| chunk.index == index).expect("the chunk exists");
            let from = chunk.entries.partition_point(|(other, _)| other.as_slice() < key);
            chunk.entries[from..].iter().cloned()
        })
    }

    #[test]
    fn chunks_of_any_length_arrive_whole_in_answers_that_can_be_sent() {
        let all = chunks();
        let mut arrived = Vec::<Chunk>::new();
        let mut pieces = Pieces::default();
        let mut answers = 0;
        while arrived.len() < all.len() {
            let first = arrived.last().map_or(1, |chunk| chunk.index + 1);
            let (chunks, unfinished) = fit(&all, first, &pieces.position());
            let bytes = borsh::object_length(&chunks).expect("the chunks can be encoded");
            assert!(bytes < MAX_MESSAGE_BYTES - 1_024, "{bytes} bytes in answer {answers}");
            answers += 1;
            assert!(answers < 20 && !chunks.is_empty(), "the download makes no progress");
            assert!(!unfinished || chunks.len() == 1, "a response with a piece must hold nothing else");
            for chunk in chunks {
                assert!(pieces.add(chunk.entries, MAX_CHUNK_BYTES), "the pieces must be in order");
                if !unfinished {
                    let entries = std::mem::take(&mut pieces).into_entries();
                    arrived.push(Chunk { index: chunk.index, entries });
                }
            }
        }
        assert!(arrived == all, "the received chunks differ from the originals");
    }

    #[test]
    fn short_chunks_travel_together() {
        let short = |index| Chunk { index, entries: vec![(vec![1], vec![0; MAX_RESPONSE_BYTES / 4])] };
        let all: Vec<Chunk> = (0..9).map(short).collect();
        assert_eq!(fit(&all, 2, &Position::default()), (all[2..5].to_vec(), false));
    }

    #[test]
    fn pieces_follow_each_other_and_end() {
        let mut pieces = Pieces::default();
        assert!(pieces.add(vec![(vec![5], vec![1])], MAX_CHUNK_BYTES));
        assert!(pieces.add(vec![(vec![5], vec![2]), (vec![6], vec![])], MAX_CHUNK_BYTES));
        assert_eq!(pieces.position(), Position { key: vec![6], bytes: 0 });
        assert!(!pieces.clone().add(vec![(vec![4], vec![])], MAX_CHUNK_BYTES), "the keys must ascend");
        assert!(pieces.clone().add(vec![(vec![7], vec![0; MAX_CHUNK_BYTES - 1_000])], MAX_CHUNK_BYTES));
        let short = (8..28).map(|key| (vec![key], Vec::new()));
        let entries = [(vec![7], vec![0; MAX_CHUNK_BYTES - 1_000])].into_iter().chain(short);
        assert!(
            !pieces.clone().add(entries.collect(), MAX_CHUNK_BYTES),
            "the memory overhead of each entry counts toward the limit"
        );
        assert!(!pieces.add(vec![(vec![7], vec![0; MAX_CHUNK_BYTES])], MAX_CHUNK_BYTES), "too long");
    }

    #[test]
    fn a_chunk_may_take_exactly_its_limit() {
        let entries = || vec![(vec![1], vec![0; 11])];

        assert!(Pieces::default().add(entries(), 100));
        assert!(!Pieces::default().add(entries(), 99));
    }

    #[test]
    fn a_response_holds_exactly_1_mib() {
        let longest = 1024 * 1024 - size(&[1], &[]);

        for (length, is_split) in [(longest, false), (longest + 1, true)] {
            let all = [Chunk { index: 1, entries: vec![(vec![1], vec![0; length])] }];
            let (chunks, unfinished) = fit(&all, 1, &Position::default());
            assert_eq!((chunks[0].entries[0].1.len(), unfinished), (longest, is_split));
        }
    }

    #[test]
    fn a_piece_has_no_entry_of_which_nothing_is_sent() {
        let entry = |key| (vec![key], vec![0; 5]);
        let after_first = Position { key: vec![1], bytes: 5 };

        let fitted = fit_entries([1, 2, 3].map(entry).into_iter(), &after_first, 20);
        assert_eq!(fitted, (vec![entry(2)], None));
    }
}
