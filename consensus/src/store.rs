//! The persistent data of a replica.
//!
//! Rules:
//! 1. Every method is synchronous: later calls see its effect. Only a snapshot may be taken in the background. A
//!    store that fails ends the process.
//! 2. Inputs of the height in progress are appended to the write-ahead log before they are handled, and the log is
//!    synced before any signed message leaves. Replaying the log restores the state, so that a node repeats after a
//!    crash exactly what it signed before.
//! 3. A commit is atomic: state, block, head and the new log change together.
//! 4. Every change of authorities is kept forever ([`AuthoritySetChange`]): it leads new nodes from the genesis to the
//!    present.
//! 5. There is room for one snapshot beside the state, to serve or to receive ([`crate::snapshot`]).
//! 6. A crash or a power failure may lose operations since the last [`Store::sync`], latest first.
//! 7. A log with a damaged entry is rejected ([`LogEntry::belongs_to`]): a node that does not know what it signed must
//!    not vote.

mod memory;

use crate::{
    snapshot::{Chunk, Snapshot, SnapshotManifest},
    tendermint::{Step, Validity},
    timing::Control,
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_chain::{
    AuthoritySetChange, Block, CommittedBlock, Head, Header, Network, Outcome, Proposal, Vote,
    state::{Changes, StateRead, chunks::Entry},
};

pub use memory::{HISTORY, MemoryStore};

/// An entry of the write-ahead log: an input of the height in progress.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[allow(missing_docs)]
pub enum LogEntry {
    /// This node does not know what it signed before, and does not vote at this height (see
    /// [`crate::double_sign_guard`]).
    Observing,
    /// From here on it votes.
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
}

impl LogEntry {
    /// Whether this can be an entry of `height` on `network`: it is about that height, and its signatures are valid.
    /// Otherwise the log is damaged.
    pub fn belongs_to(&self, height: u64, network: &Network) -> bool {
        match self {
            LogEntry::Observing | LogEntry::Joined | LogEntry::Start | LogEntry::Timeout { .. } => true,
            LogEntry::Value { block, .. } => block.header.height == height,
            LogEntry::Proposal { proposal, block, .. } => {
                proposal.height == height && proposal.value == block.id() && proposal.verify(network)
            }
            LogEntry::Vote(vote) => vote.height == height && vote.verify(network),
        }
    }
}

/// Keeps the state, the chain, and the log of the height in progress.
pub trait Store: StateRead {
    /// The head of the chain.
    fn head(&self) -> Head;

    /// The block at a height, if it is still kept.
    fn block(&self, height: u64) -> Option<CommittedBlock>;

    /// The consecutive blocks from a height on; none if the first one is not kept.
    fn blocks_from(&self, first: u64) -> impl Iterator<Item = CommittedBlock> {
        (first..u64::MAX).map_while(|height| self.block(height))
    }

    /// The log, oldest entry first.
    fn log(&self) -> Vec<LogEntry>;

    /// Appends to the log.
    fn append(&mut self, record: &LogEntry);

    /// The developer's settings, or the default.
    fn control(&self) -> Control;

    /// Keeps the developer's settings.
    fn keep_control(&mut self, control: &Control);

    /// Makes everything durable.
    fn sync(&mut self);

    /// Adds a decided block with its outcome, and replaces the log by `log`. The head becomes
    /// [`taonet_chain::next_head`].
    fn commit(&mut self, block: &CommittedBlock, outcome: &Outcome, log: &[LogEntry]);

    /// The changes that revert the block at a height, if they are still kept.
    fn undo(&self, height: u64) -> Option<Changes>;

    /// At most `limit` changes of authorities from a height on. The header of the first block counts as one.
    fn authority_set_changes(&self, from: u64, limit: usize) -> Vec<AuthoritySetChange>;

    /// The last change of authorities up to a height.
    fn last_authority_set_change(&self, height: u64) -> Option<AuthoritySetChange>;

    /// The snapshot beside the state.
    fn snapshot(&self) -> Option<Snapshot>;

    /// The entries of a chunk of the snapshot from a key on, in ascending order; none if it is missing.
    fn chunk(&self, index: u16, from: &[u8]) -> Box<dyn Iterator<Item = Entry> + '_>;

    /// Replaces the snapshot by a copy of the current state with `differences` on top, which `manifest` describes. This
    /// may continue in the background; [`Store::snapshot`] returns the copy once it is complete.
    fn take_snapshot(&mut self, manifest: &SnapshotManifest, differences: &Changes);

    /// Whether a snapshot is being taken.
    fn is_taking_snapshot(&self) -> bool {
        false
    }

    /// Whether a snapshot may replace the stored blocks.
    fn accepts_snapshot(&self) -> bool {
        true
    }

    /// Replaces the snapshot by an empty one, to be received.
    fn begin_snapshot(&mut self, manifest: &SnapshotManifest);

    /// Adds a verified chunk to the snapshot.
    fn put_chunk(&mut self, chunk: &Chunk);

    /// Replaces the state by the complete snapshot, the head by its header, the authority changes by `set_changes`,
    /// and the log by `log`. All blocks are deleted. This is atomic and durable.
    fn install(&mut self, set_changes: &[AuthoritySetChange], log: &[LogEntry]);
}

/// Whether new nodes need the header of this block: it changes the authorities, or it is the first one.
pub fn changes_authorities(header: &Header) -> bool {
    is_first(header) || header.authorities != header.next_authorities
}

/// Whether this is the first block of its network: its parent is the genesis. Its height is not 1 if the network
/// continues another one.
pub(crate) fn is_first(header: &Header) -> bool {
    header.parent == header.genesis
}
