//! The persistent data of a replica: the trait [`Store`], and its implementation in memory.
//!
//! Rules:
//! 1. Every method is synchronous: later calls see its effect. The only exception is [`Store::take_snapshot`], which
//!    may finish in the background. A store that fails ends the process.
//! 2. Inputs of the height in progress are appended to the write-ahead log before they are handled. The log is synced
//!    before the node sends any signed message. `replica/wal.rs` does both, and replays the log after a crash.
//! 3. A commit is atomic: state, block, head and the new log change together.
//! 4. Every change of authorities is kept forever ([`AuthoritySetChange`]), because a new node needs all changes since
//!    the genesis to verify a snapshot.
//! 5. Besides the state, a store holds at most one snapshot, which the node either serves or receives
//!    ([`crate::snapshot`]).
//! 6. A crash or a power failure may lose operations since the last [`Store::sync_wal`]. If an operation is lost, so
//!    are all later ones.
//! 7. A log with a damaged entry is rejected (`WalEntry::belongs_to`): a node that does not know what it signed must
//!    not vote.
//!
//! `WalEntry` is written to disk with Borsh, which encodes a variant by its position. To keep stored logs readable,
//! leave the existing entries as they are, and add new ones at the end.

use crate::{
    snapshot::{Chunk, Snapshot, SnapshotManifest},
    tendermint::{Step, Validity},
    timing::{Control, Time},
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::{BTreeMap, VecDeque};
use taonet_chain::{
    AuthorityId, AuthoritySetChange, Block, CommittedBlock, Head, Header, Network, Outcome, Proposal, Vote,
    next_head,
    state::{
        Changes, MemoryState, StateRead,
        chunks::{Entry, chunk_of},
    },
};

/// An entry of the write-ahead log: an input of the height in progress.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub enum WalEntry {
    /// This node does not know what it signed before, and does not vote at this height (see
    /// [`crate::double_sign_guard`]).
    Observing,
    /// From this entry on, the node votes.
    Joined,
    /// The height started.
    Start,
    /// This node built a block.
    Value { round: u32, block: Block },
    /// A proposal arrived, from this node or another.
    Proposal { proposal: Proposal, block: Block, validity: Validity },
    /// A vote arrived, from this node or another.
    Vote(Vote),
    /// The timeout of a step expired.
    Timeout { round: u32, step: Step },
    /// An authority signs nothing in the rounds before `below`. It may be this node.
    Abstained { authority: AuthorityId, below: u32 },
    /// Like `Joined`, but the node skips to `round`, and has a lock of the round `locked`.
    Rejoined { round: u32, locked: Option<u32> },
}

impl WalEntry {
    /// Whether this entry refers to `height` and has valid signatures for `network`. If not, the log is damaged.
    pub(crate) fn belongs_to(&self, height: u64, network: &Network) -> bool {
        match self {
            WalEntry::Observing | WalEntry::Joined | WalEntry::Start | WalEntry::Timeout { .. } => true,
            WalEntry::Abstained { .. } | WalEntry::Rejoined { .. } => true,
            WalEntry::Value { block, .. } => block.header.height == height,
            WalEntry::Proposal { proposal, block, .. } => {
                proposal.height == height && proposal.value == block.id() && proposal.verify(network)
            }
            WalEntry::Vote(vote) => vote.height == height && vote.verify(network),
        }
    }
}

/// Stores the state, the chain, and the write-ahead log of the height in progress.
pub trait Store: StateRead {
    /// The head of the chain.
    fn head(&self) -> Head;

    /// The block at a height, if it is still kept.
    fn block(&self, height: u64) -> Option<CommittedBlock>;

    /// The consecutive blocks from a height on; empty if the block at that height is not kept.
    fn blocks_from(&self, first: u64) -> impl Iterator<Item = CommittedBlock> {
        (first..u64::MAX).map_while(|height| self.block(height))
    }

    /// The log, oldest entry first.
    fn read_wal(&self) -> Vec<WalEntry>;

    /// Appends to the log.
    fn append_to_wal(&mut self, record: &WalEntry);

    /// The developer's settings for block production and the clock; the default if none were stored.
    fn control(&self) -> Control;

    /// Stores the developer's settings.
    fn keep_control(&mut self, control: &Control);

    /// The system time of the last command that set the mode of block production; 0 if none was stored.
    fn production_changed(&self) -> Time {
        0
    }

    /// Stores that time.
    fn keep_production_changed(&mut self, _at: Time) {}

    /// Makes the log and all other earlier writes durable.
    fn sync_wal(&mut self);

    /// Adds a decided block with its outcome, and replaces the log by `log`. The head becomes
    /// [`taonet_chain::next_head`].
    fn commit(&mut self, block: &CommittedBlock, outcome: &Outcome, log: &[WalEntry]);

    /// The changes that revert the block at a height, if they are still kept.
    fn undo(&self, height: u64) -> Option<Changes>;

    /// Returns the changes of authorities, starting at height `from`. The list has at most `limit` entries. The first
    /// block of the chain counts as a change.
    fn authority_set_changes(&self, from: u64, limit: usize) -> Vec<AuthoritySetChange>;

    /// The last change of authorities up to a height.
    fn last_authority_set_change(&self, height: u64) -> Option<AuthoritySetChange>;

    /// The stored snapshot, complete or not.
    fn snapshot(&self) -> Option<Snapshot>;

    /// The entries of a chunk of the snapshot from a key on, in ascending order; empty if the chunk is missing.
    fn chunk(&self, index: u16, from: &[u8]) -> Box<dyn Iterator<Item = Entry> + '_>;

    /// Takes a new snapshot, which replaces the stored snapshot. The new snapshot is a copy of the current state with
    /// `differences` applied. `manifest` describes the result. The copying may continue in the background;
    /// [`Store::snapshot`] returns the copy once it is complete.
    fn take_snapshot(&mut self, manifest: &SnapshotManifest, differences: &Changes);

    /// Whether a snapshot is being taken.
    fn is_taking_snapshot(&self) -> bool {
        false
    }

    /// Whether a snapshot from a peer may be installed. Installing a snapshot deletes all stored blocks.
    fn accepts_snapshot(&self) -> bool {
        true
    }

    /// Replaces the snapshot by an empty one, whose chunks will come from a peer.
    fn begin_snapshot(&mut self, manifest: &SnapshotManifest);

    /// Adds a verified chunk to the snapshot.
    fn put_chunk(&mut self, chunk: &Chunk);

    /// Installs the complete snapshot: it replaces the state, and its header becomes the head. `set_changes` replaces
    /// the stored changes of authorities, and `log` replaces the log. All blocks are deleted. This is atomic and
    /// durable.
    fn install(&mut self, set_changes: &[AuthoritySetChange], log: &[WalEntry]);
}

/// Whether this block changes the authorities or is the first block of the network. New nodes need the headers of these
/// blocks.
pub fn changes_authorities(header: &Header) -> bool {
    is_first(header) || header.authorities != header.next_authorities
}

/// Whether this is the first block of its network, that is, whether its parent is the genesis. The height is not a
/// reliable test, because a network that continues another network starts above height 1.
pub(crate) fn is_first(header: &Header) -> bool {
    header.parent == header.genesis
}

/// The number of blocks that are kept by default. These blocks fit in memory, and are enough to serve a node that was
/// offline for a few minutes.
pub const HISTORY: u64 = 1_000;

/// A store in memory for tests, simulations and benchmarks. It can revert blocks and simulate power failures.
#[derive(Clone, Debug)]
pub struct MemoryStore {
    state: MemoryState,
    head: Head,
    log: Vec<WalEntry>,
    control: Control,
    production_changed: Time,
    blocks: BTreeMap<u64, StoredBlock>,
    history: u64,
    set_changes: BTreeMap<u64, AuthoritySetChange>,
    snapshot: Option<(SnapshotManifest, BTreeMap<u16, Vec<Entry>>)>,
    /// The operations since the last sync, oldest first.
    unsynced: VecDeque<Operation>,
    #[cfg(test)]
    pub(crate) set_change_reads: std::cell::Cell<usize>,
}

/// A block and the data to revert it.
#[derive(Clone, Debug)]
struct StoredBlock {
    block: CommittedBlock,
    undo: Changes,
    head_before: Head,
}

/// An operation that a power failure reverts.
#[derive(Clone, Debug)]
enum Operation {
    Append,
    SetControl { before: Control },
    Commit { log_before: Vec<WalEntry>, pruned: Option<Box<StoredBlock>> },
}

impl MemoryStore {
    /// A store at block 0 of a genesis. The store keeps the last `history` blocks, and at least one block.
    pub fn new(head: Head, genesis: &Changes, history: u64) -> MemoryStore {
        let mut state = MemoryState::default();
        state.apply(genesis);

        MemoryStore {
            state,
            head,
            log: Vec::new(),
            control: Control::default(),
            production_changed: 0,
            blocks: BTreeMap::new(),
            history: history.max(1),
            set_changes: BTreeMap::new(),
            snapshot: None,
            unsynced: VecDeque::new(),
            #[cfg(test)]
            set_change_reads: 0.into(),
        }
    }

    /// Reverts the last block. Returns `false` if that block is no longer stored.
    pub fn revert(&mut self) -> bool {
        let Some(kept) = self.blocks.remove(&self.head.height) else { return false };

        self.set_changes.remove(&self.head.height);
        self.state.apply(&kept.undo);
        self.head = kept.head_before;
        self.log.clear();

        true
    }

    /// Empties the log, as the beginning of a new branch does.
    pub fn clear_wal(&mut self) {
        self.log.clear();
        self.unsynced.clear();
    }

    /// How many operations a power failure could revert now.
    pub fn at_risk(&self) -> usize {
        self.unsynced.len()
    }

    /// Simulates a power failure. The first `survive` operations since the last sync remain, and the rest are lost.
    pub fn lose_power(&mut self, survive: usize) {
        while self.unsynced.len() > survive {
            match self.unsynced.pop_back() {
                Some(Operation::Append) => drop(self.log.pop()),
                Some(Operation::SetControl { before }) => self.control = before,
                Some(Operation::Commit { log_before, pruned }) => {
                    self.revert();
                    self.log = log_before;
                    if let Some(kept) = pruned {
                        self.blocks.insert(kept.block.block.header.height, *kept);
                    }
                }
                None => {}
            }
        }

        self.unsynced.clear();
    }
}

impl StateRead for MemoryStore {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.state.get(key)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        self.state.scan_from(prefix, from)
    }
}

impl Store for MemoryStore {
    fn head(&self) -> Head {
        self.head.clone()
    }

    fn block(&self, height: u64) -> Option<CommittedBlock> {
        self.blocks.get(&height).map(|kept| kept.block.clone())
    }

    fn read_wal(&self) -> Vec<WalEntry> {
        self.log.clone()
    }

    fn append_to_wal(&mut self, record: &WalEntry) {
        self.log.push(record.clone());
        self.unsynced.push_back(Operation::Append);
    }

    fn control(&self) -> Control {
        self.control
    }

    fn keep_control(&mut self, control: &Control) {
        let before = std::mem::replace(&mut self.control, *control);
        self.unsynced.push_back(Operation::SetControl { before });
    }

    fn production_changed(&self) -> Time {
        self.production_changed
    }

    fn keep_production_changed(&mut self, at: Time) {
        self.production_changed = at;
    }

    fn sync_wal(&mut self) {
        self.unsynced.clear();
    }

    fn commit(&mut self, block: &CommittedBlock, outcome: &Outcome, log: &[WalEntry]) {
        // The changes that revert the block must be computed from the state before it.
        let undo = self.state.undo_of(&outcome.changes);
        self.state.apply(&outcome.changes);

        let head_before = std::mem::replace(&mut self.head, next_head(&block.block, outcome));
        self.blocks.insert(self.head.height, StoredBlock { block: block.clone(), undo, head_before });

        if changes_authorities(&block.block.header) {
            let set_change =
                AuthoritySetChange { certified: block.into(), authorities: outcome.authorities.clone() };
            self.set_changes.insert(self.head.height, set_change);
        }

        // Keep the old log and the block that drops out of the history, so that `lose_power` can restore them.
        let log_before = std::mem::replace(&mut self.log, log.to_vec());
        let oldest = self.head.height.checked_sub(self.history);
        let pruned = oldest.and_then(|oldest| self.blocks.remove(&oldest)).map(Box::new);
        self.unsynced.push_back(Operation::Commit { log_before, pruned });
    }

    fn undo(&self, height: u64) -> Option<Changes> {
        self.blocks.get(&height).map(|kept| kept.undo.clone())
    }

    fn authority_set_changes(&self, from: u64, limit: usize) -> Vec<AuthoritySetChange> {
        #[cfg(test)]
        self.set_change_reads.update(|reads| reads + 1);
        self.set_changes.range(from..).take(limit).map(|(_, set_change)| set_change.clone()).collect()
    }

    fn last_authority_set_change(&self, height: u64) -> Option<AuthoritySetChange> {
        self.set_changes.range(..=height).next_back().map(|(_, set_change)| set_change.clone())
    }

    fn snapshot(&self) -> Option<Snapshot> {
        let (manifest, chunks) = self.snapshot.as_ref()?;
        let missing = manifest.wanted().into_iter().filter(|index| !chunks.contains_key(index)).collect();
        Some(Snapshot { manifest: manifest.clone(), missing })
    }

    fn chunk(&self, index: u16, from: &[u8]) -> Box<dyn Iterator<Item = Entry> + '_> {
        let chunk = self.snapshot.as_ref().and_then(|(_, chunks)| chunks.get(&index));
        let from = from.to_vec();
        Box::new(chunk.into_iter().flatten().filter(move |(key, _)| *key >= from).cloned())
    }

    fn take_snapshot(&mut self, manifest: &SnapshotManifest, differences: &Changes) {
        let mut state = self.state.clone();
        state.apply(differences);

        let mut chunks = BTreeMap::<u16, Vec<Entry>>::new();
        for (key, value) in state.scan(&[]) {
            chunks.entry(chunk_of(&key)).or_default().push((key, value));
        }

        self.snapshot = Some((manifest.clone(), chunks));
    }

    fn begin_snapshot(&mut self, manifest: &SnapshotManifest) {
        self.snapshot = Some((manifest.clone(), BTreeMap::new()));
    }

    fn put_chunk(&mut self, chunk: &Chunk) {
        if let Some((_, chunks)) = &mut self.snapshot {
            chunks.insert(chunk.index, chunk.entries.clone());
        }
    }

    fn install(&mut self, set_changes: &[AuthoritySetChange], log: &[WalEntry]) {
        let Some((manifest, chunks)) = &self.snapshot else { return };

        let entries = chunks.values().flatten().cloned();
        self.state = MemoryState::default();
        self.state.apply(&entries.map(|(key, value)| (key, Some(value))).collect());
        self.head = manifest.head();

        self.set_changes =
            set_changes.iter().map(|set_change| (set_change.height(), set_change.clone())).collect();
        self.blocks.clear();
        self.log = log.to_vec();
        self.unsynced.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tendermint::Step;
    use taonet_chain::{
        AuthoritySet, Certificate, Draft, Hash, Network,
        beacon::round_secret,
        build,
        genesis::{DevOptions, Genesis},
        state::tree::Tree,
    };

    fn store(history: u64) -> (Network, MemoryStore) {
        let genesis = Genesis::dev(DevOptions::default());
        let (head, changes) = genesis.build().expect("a preset");
        (Network { genesis: genesis.hash(), branch: 0 }, MemoryStore::new(head, &changes, history))
    }

    fn grow(network: &Network, store: &mut MemoryStore, log: &[WalEntry]) {
        let head = store.head();
        let proposer = head.authorities.iter().next().expect("there are authorities").id;
        let beacon = round_secret(&network.genesis, head.height + 1);
        let draft =
            Draft { timestamp_ms: 0, proposer, evidence: Vec::new(), transactions: Vec::new(), beacon };
        let (block, outcome) = build(network, &head, store, &Tree::of(store), draft);
        let certificate =
            Certificate { height: head.height + 1, round: 0, value: block.id(), signatures: Vec::new() };
        store.commit(&CommittedBlock { block, certificate }, &outcome, log);
    }

    #[test]
    fn what_was_not_synced_is_lost_from_the_end_backwards() {
        let timeout = |round| WalEntry::Timeout { round, step: Step::Propose };
        let (network, mut store) = store(2);
        grow(&network, &mut store, &[]);
        grow(&network, &mut store, &[]);
        store.append_to_wal(&timeout(0));
        store.sync_wal();
        let synced = (store.head(), store.read_wal(), Tree::of(&store).root());
        store.append_to_wal(&timeout(1));
        grow(&network, &mut store, &[WalEntry::Observing]);
        store.append_to_wal(&timeout(2));
        assert!(store.block(1).is_none(), "only the last two blocks are kept");
        assert_eq!(store.at_risk(), 3);
        for survive in (0..=3).rev() {
            let mut crashed = store.clone();
            crashed.lose_power(survive);
            let root = Tree::of(&crashed).root();
            assert_eq!(root, crashed.head().state_root, "{survive} operations survive");
            match survive {
                0 => assert_eq!((crashed.head(), crashed.read_wal(), root), synced.clone()),
                1 => assert_eq!(
                    (crashed.head(), crashed.read_wal()),
                    (synced.0.clone(), vec![timeout(0), timeout(1)])
                ),
                2 => assert_eq!((crashed.head().height, crashed.read_wal()), (3, vec![WalEntry::Observing])),
                _ => assert_eq!((crashed.head().height, crashed.read_wal().len()), (3, 2)),
            }
            assert_eq!(crashed.block(1).is_some(), survive < 2, "{survive} operations survive");
        }
    }

    #[test]
    fn blocks_are_taken_back_as_far_as_they_are_kept() {
        let (network, mut store) = store(3);
        let mut roots = vec![store.head().state_root];
        for _ in 0..5 {
            grow(&network, &mut store, &[]);
            roots.push(store.head().state_root);
        }
        for height in (2..5).rev() {
            assert!(store.revert());
            assert_eq!((store.head().height, Tree::of(&store).root()), (height, roots[height as usize]));
        }
        assert!(!store.revert(), "only three blocks were kept");
        assert_ne!(store.head().authorities, AuthoritySet::default());
        assert_ne!(roots[2], Hash::ZERO);
    }

    #[test]
    fn a_revert_and_a_new_branch_leave_no_log() {
        let (network, mut store) = store(2);
        grow(&network, &mut store, &[WalEntry::Start]);
        let mut reverted = store.clone();
        assert!(reverted.revert());
        assert_eq!(reverted.read_wal(), []);

        store.clear_wal();
        assert_eq!((store.read_wal(), store.at_risk()), (Vec::new(), 0));
    }

    #[test]
    fn what_survives_a_power_failure_is_durable() {
        let (_, mut store) = store(2);
        store.append_to_wal(&WalEntry::Start);
        store.lose_power(1);

        assert_eq!((store.read_wal(), store.at_risk()), (vec![WalEntry::Start], 0));
    }

    #[test]
    fn of_blocks_that_change_no_authorities_only_the_first_is_kept_as_a_change() {
        let (network, mut store) = store(2);
        grow(&network, &mut store, &[]);
        grow(&network, &mut store, &[]);

        assert!(store.authority_set_changes(0, 9).iter().map(AuthoritySetChange::height).eq([1]));
    }
}
