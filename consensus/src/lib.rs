//! The *replica*: a deterministic state machine that reaches consensus on blocks and synchronizes with other nodes.
//!
//! **One height.** One slot (the block interval) after the last block, the next height starts ([`timing`]). The
//! proposer builds a block from the [`mempool`], signs it and sends it to all nodes. The other authorities execute the
//! block and *prevote* for it if their result matches the header. If the block gets more than two thirds of the
//! prevotes, the authorities lock on the block and send a *precommit*. More than two thirds of the precommits decide
//! the block. A decision is final, so there are no forks. If the proposer is silent or messages are late, the
//! authorities vote *nil* after a timeout, and the next round has another proposer. [`taonet_tendermint`] implements
//! this algorithm, following the Tendermint paper clause by clause.
//!
//! **Synchronization.** Gossip never retransmits a lost message. Peers therefore report their progress to each other,
//! and send whatever the other side lacks. They send either the proposal and the votes of the current height, or the
//! decided blocks with their certificates. If a node is too far behind to catch up block by block, it gets a
//! [`snapshot`] of the state, verified against a certified header.
//!
//! **Crashes.** Every input of a height is appended to a write-ahead log before it is handled. The log is synced to
//! disk before the node sends any signed message (`replica/wal.rs`). A restarted node replays its log and repeats its
//! messages. A node that lost its log does not know what it signed, and votes only where it cannot have voted
//! before ([`double_sign_guard`]).
//!
//! **Development networks.** Block production can pause until a command or a transaction arrives. A node can mine
//! blocks at full speed, and the clocks of the nodes then follow the timestamps of these blocks ([`control`]).
//!
//! [`Replica::step`] combines all of this in one function that does not access a clock, a network or a disk.
//! [`interface`] defines its inputs and outputs. A real node or a simulation calls that function.
//!
//! ```
//! use taonet_chain::{Keypair, Network, genesis::{DevOptions, Genesis}};
//! use taonet_consensus::{Config, Incoming, MemoryStore, Outgoing, Replica, Timer};
//!
//! // A network of one authority decides a block in one step.
//! let genesis = Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() });
//! let (head, changes) = genesis.build()?;
//! let key = Keypair::from_uri(&DevOptions::authority_uri(0)).expect("a development key");
//! let network = Network { genesis: genesis.hash(), branch: 0 };
//! let timing = genesis.timing();
//! let chunk_bytes = taonet_consensus::snapshot::MAX_CHUNK_BYTES;
//! let config = Config { network, timing, key, trust_empty: false, trust: None, chunk_bytes };
//! let mut out = Vec::new();
//! let mut replica = Replica::open(config, MemoryStore::new(head, &changes, 1_000), 1_000, &mut out)?;
//! replica.step(1_000, Incoming::Wake(Timer::Start { height: 1 }), &mut out);
//! assert!(out.iter().any(|outgoing| matches!(outgoing, Outgoing::Committed(_))));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::float_arithmetic)
)]

pub mod double_sign_guard;
pub mod interface;
pub mod link;
pub mod mempool;
pub mod message;
mod peers;
pub mod replica;
pub mod snapshot;
pub mod store;
pub mod tendermint;
pub mod timing;
mod verified;

pub use double_sign_guard::DoubleSignGuard;
pub use interface::{Acceptance, Committed, Config, Incoming, Misbehavior, Outgoing, Timer};
pub use link::{Link, LinkStatus, NodeFaults};
pub use mempool::Mempool;
pub use message::{Lane, MAX_MESSAGE_BYTES, Message, NodeId, ProposedBlock, Status};
pub use replica::{LogPosition, Rejoining, Replica, Surroundings, control};
pub use snapshot::{Chunk, Position, Snapshot, SnapshotManifest};
pub use store::{MemoryStore, Store, WalEntry};
pub use tendermint::{Agreement, Step};
pub use timing::{Control, Production, Time};
pub use verified::VerifiedTransaction;

use taonet_chain::{Code, Hash, InvalidTransaction};

/// An error from decoding a message, opening a store, adding a transaction to the mempool, or mining a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs)]
pub enum Error {
    /// A message is longer than [`MAX_MESSAGE_BYTES`].
    #[error("message too long: {0} bytes, limit {MAX_MESSAGE_BYTES}")]
    TooLong(usize),
    /// The bytes do not encode a message.
    #[error("malformed message")]
    Malformed,
    /// A list in a message exceeds its limit.
    #[error("a list in the message exceeds its limit")]
    TooMany,
    /// The root of the stored state differs from the root in the head of the chain.
    #[error("the database is damaged: its state root is {found} instead of {expected}")]
    StateRoot { expected: Hash, found: Hash },
    /// The log entry with the index `record` belongs to another height or has an invalid signature. With a damaged log,
    /// the node cannot know what it signed before.
    #[error(
        "the write-ahead log is damaged: entry {record} is not valid for height {height}, so the node cannot vote \
         safely; delete the node's data and sync again"
    )]
    Log { height: u64, record: usize },
    /// The transaction is invalid.
    #[error("{0}")]
    Invalid(InvalidTransaction),
    /// The transaction is already in the mempool.
    #[error("the transaction is already waiting for a block")]
    Known,
    /// The account already has too many waiting transactions, or the new transaction may not
    /// replace the waiting one with the same nonce.
    #[error(
        "the account already has {most} pending transactions, or has one with the same nonce",
        most = mempool::MAX_QUEUE_LENGTH
    )]
    AccountFull,
    /// The mempool is full, and no waiting transaction ranks lower.
    #[error("the mempool is full of transactions with higher tips")]
    MempoolFull,
    /// The network is not a development network.
    #[error("blocks can only be mined on development networks")]
    NotDevelopment,
    /// The next height is allowed to start, or has started. Mining could create a second block at the same height.
    #[error("cannot mine while block production is running")]
    InProgress,
    /// The keys that are available for mining do not hold more than two thirds of the power.
    #[error("the authorities with development keys lack the voting power for a quorum")]
    NoQuorum,
    /// The transaction must fail after one that waits already, such as a second commit within the rate limit.
    #[error("a weight commit or proof of work from this hotkey is already waiting for a block")]
    Conflict,
}

impl Error {
    /// Returns what a client is told about this error: a stable name, an error code, and a hint on what to do.
    pub const fn details(&self) -> (&'static str, Code, &'static str) {
        const fn cannot_mine(remedy: &str) -> (&str, Code, &str) {
            ("CannotMine", Code::PolicyViolation, remedy)
        }

        match self {
            Error::TooLong(_) | Error::Malformed | Error::TooMany => {
                ("InvalidMessage", Code::InvalidArgument, "Run the same version as the other nodes.")
            }
            Error::StateRoot { .. } | Error::Log { .. } => {
                ("Storage", Code::Internal, "Move the database aside and sync the node again.")
            }
            Error::Invalid(reason) => (reason.name(), reason.code(), reason.remedy()),
            Error::Known => ("Known", Code::AlreadyExists, "Wait until the transaction is in a block."),
            Error::AccountFull => {
                let remedy = "Wait for earlier transactions to be included. A transaction with the same nonce \
                              and a 10 % higher tip replaces one, except for an extrinsic after runtime 425.";
                ("AccountFull", Code::LimitExceeded, remedy)
            }
            Error::Conflict => (
                "Conflict",
                Code::AlreadyExists,
                "Wait for it to be included. The next commit is also subject to weights_set_rate_limit.",
            ),
            Error::MempoolFull => (
                "Full",
                Code::LimitExceeded,
                "Try again later. A higher tip helps too, except for an extrinsic after runtime 425.",
            ),
            Error::NotDevelopment => cannot_mine(
                "Start a development network with `taonet up`. To give it mainnet's limits, set `network.preset = \
                 \"mainnet\"` in a file and pass it to `taonet up --setup`.",
            ),
            Error::InProgress => cannot_mine("Pause all nodes first, or mine with `taonet dev`."),
            Error::NoQuorum => cannot_mine(
                "Give the authorities with development keys more than two thirds of the power (`taonet authorities \
                 set`), or run `taonet dev blocks interval` so that all authorities vote.",
            ),
        }
    }

    /// What the user can do about this error.
    pub const fn remedy(&self) -> &'static str {
        self.details().2
    }
}
