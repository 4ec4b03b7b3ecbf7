//! The inputs and outputs of a replica.
//!
//! Rules for the code that drives a replica:
//! 1. Call [`Replica::step`](crate::Replica::step) with one [`Incoming`] at a time, and carry out all outputs in order,
//!    before or after the next step.
//! 2. Deliver every [`Outgoing::WakeAt`] as [`Incoming::Wake`] at its time or soon after. A timer that fires early is
//!    requested again. Timers of past heights may be delivered or dropped.
//! 3. Each [`Incoming::Received`] yields exactly one [`Outgoing::Acceptance`], which tells gossip whether to forward
//!    the message. A rejection counts against the peer, as does an [`Outgoing::Penalty`].
//! 4. Messages may be lost, repeated and reordered. The replica repairs this itself.

use crate::{
    mempool::MempoolError,
    message::{Message, NodeId},
    tendermint::Step,
    timing::{Production, Time},
};
use std::{fmt, sync::Arc};
use taonet_chain::{
    AuthorityId, AuthoritySet, BlockId, CommittedBlock, Event, Hash, Head, Keypair, Network, Receipt,
    Transaction, execute::BlockError, genesis::Timing,
};

/// The configuration of a replica.
#[derive(Clone, Debug)]
pub struct Config {
    /// The network: genesis and branch.
    pub network: Network,
    /// Slot and timeouts, from the genesis.
    pub timing: Timing,
    /// The key of the node. It votes while the account of this key is an authority, and observes otherwise.
    pub key: Keypair,
    /// Whether a node without any data may vote at once (see [`crate::double_sign_guard`]).
    pub trust_empty: bool,
    /// The height and id of a block that the operator trusts. Only snapshots of a chain with this block are accepted,
    /// even if the authorities before it signed another one.
    pub trust: Option<(u64, BlockId)>,
    /// The longest chunk of a snapshot that the node accepts at first.
    pub chunk_bytes: usize,
}

/// An input of a replica.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub enum Incoming {
    /// A requested time has come.
    Wake(Timer),
    /// A peer sent or forwarded a message.
    Received { from: NodeId, message: Message },
    /// A client of this node submitted a transaction.
    Submitted(Transaction),
    /// A peer connected.
    Connected(NodeId),
    /// A peer disconnected.
    Disconnected(NodeId),
    /// A developer changed when heights start. Ignored outside development networks.
    Produce(Production),
}

/// The purpose of a requested wake-up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)]
pub enum Timer {
    /// Work is left over from the last step.
    Work,
    /// A height may start.
    Start { height: u64 },
    /// The timeout of a step expires.
    Timeout { height: u64, round: u32, step: Step },
    /// The next status is due.
    Heartbeat,
    /// The rate limit of a peer allows the response to its postponed request.
    Response { peer: NodeId },
}

/// An output of a replica.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub enum Outgoing {
    /// Send a message to all nodes by gossip.
    Broadcast(Message),
    /// Send a message to one peer.
    Send { to: NodeId, message: Message },
    /// Wake the replica at this time, or after other waiting inputs if it has passed.
    WakeAt { at: Time, timer: Timer },
    /// A block was decided and stored.
    Committed(Arc<Committed>),
    /// The state was replaced by a snapshot with this head. The blocks up to it are not stored.
    Restored(Head),
    /// A submitted transaction was rejected. An accepted one is broadcast instead.
    Refused { transaction: Hash, reason: MempoolError },
    /// A proposed block is invalid, and this node votes against it.
    InvalidProposal { proposer: AuthorityId, reason: BlockError },
    /// The authorities decided a block that is invalid at this node: its state or its rules differ from theirs. The
    /// node must be stopped.
    Halted { height: u64, reason: BlockError },
    /// The verdict about the message that was just received.
    Acceptance { from: NodeId, verdict: Acceptance },
    /// A peer misbehaved some time ago.
    Penalty { peer: NodeId, misbehavior: Misbehavior },
}

/// Whether a received message is accepted, ignored or rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acceptance {
    /// Valid: forward it.
    Accept,
    /// Useless here, but the sender is not at fault: do not forward it.
    Ignore,
    /// No honest node would have sent or forwarded it: drop it and penalize the sender.
    Reject(Misbehavior),
}

/// The misbehavior of a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Misbehavior {
    /// It belongs to another network.
    OtherNetwork,
    /// It sent an invalid signature.
    Signature,
    /// It sent a vote or proposal of a node that may not vote or propose.
    Unauthorized,
    /// It sent votes of more than two rounds.
    Votes,
    /// It sent a proposal that contradicts its block or its proof.
    Proposal,
    /// It sent a transaction that can never be valid.
    Transaction,
    /// It sent a block without a valid certificate, or not the requested one.
    Block,
    /// It sent a snapshot, or a part of one, that no certified header commits to.
    Snapshot,
}

impl fmt::Display for Misbehavior {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Misbehavior::OtherNetwork => "it belongs to another network",
            Misbehavior::Signature => "invalid signature",
            Misbehavior::Unauthorized => "vote or proposal of an unauthorized node",
            Misbehavior::Votes => "votes of more than two rounds",
            Misbehavior::Proposal => "inconsistent proposal",
            Misbehavior::Transaction => "transaction that can never be valid",
            Misbehavior::Block => "undecided or unrequested block",
            Misbehavior::Snapshot => "wrong snapshot, or a chunk longer than this node's `chunk_mib`",
        })
    }
}

/// A decided block with its results.
#[derive(Clone, Debug)]
pub struct Committed {
    /// The block and its certificate.
    pub block: CommittedBlock,
    /// The id of the block.
    pub id: BlockId,
    /// One receipt per transaction.
    pub receipts: Vec<Receipt>,
    /// All events of the block.
    pub events: Vec<Event>,
    /// The authorities of the next height.
    pub authorities: AuthoritySet,
}

/// Why a store cannot be opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum OpenError {
    /// The state does not have the root in the head of the chain.
    StateRoot { expected: Hash, found: Hash },
    /// An entry of the log, counted from 0, does not belong to the height in progress or has an invalid signature. So
    /// it is unknown what this node signed before.
    Log { height: u64, record: usize },
}

impl fmt::Display for OpenError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OpenError::StateRoot { expected, found } => {
                write!(f, "the store is damaged: its state has root {found} instead of {expected}")
            }
            OpenError::Log { height, record } => write!(
                f,
                "the log is damaged: entry {record} does not belong to height {height}, and the node must not vote \
                 without it; remove its data and let it catch up"
            ),
        }
    }
}

impl std::error::Error for OpenError {}
