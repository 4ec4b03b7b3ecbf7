//! Prevents double signing by a node that lost its data but not its key.
//!
//! Such a node may have voted at the height in progress, and no longer knows how. It must not sign in the same round
//! again, and must respect the lock that it may have had. A node that still has its data knows both from its
//! write-ahead log (`replica/wal.rs`).
//!
//! So a node without a log *observes*: it follows the chain and signs nothing, until the answers of its peers show
//! where it cannot have signed. `replica/rejoin.rs` has all rules for that. If a whole quorum has lost its logs, no
//! answer can show that, and the nodes wait until an operator resumes the chain on a new branch.
//!
//! If a key has never signed anything, the operator can set [`Config::trust_empty`](crate::Config), and the node votes
//! at once. The nodes of a new network start with this option.

/// Whether a node may vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DoubleSignGuard {
    /// The node may vote.
    MayVote,
    /// The node is recovering. It observes, except that it may help to finish the height in progress.
    Observing,
}

impl DoubleSignGuard {
    /// Whether the node may vote.
    pub fn is_open(self) -> bool {
        self == DoubleSignGuard::MayVote
    }
}
