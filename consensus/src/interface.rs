//! The inputs and outputs of a replica.
//!
//! Rules for the code that drives a replica:
//! 1. Call [`Replica::step`](crate::Replica::step) with one [`Incoming`] at a time, and carry out all outputs in order.
//!    The next step may begin before the outputs have been carried out.
//! 2. Deliver every [`Outgoing::WakeAt`] as [`Incoming::Wake`] at its time or soon after. If a timer fires early, the
//!    replica requests it again. Timers of past heights may be delivered or dropped.
//! 3. Each [`Incoming::Received`] yields exactly one [`Outgoing::Acceptance`], which tells gossip whether to forward
//!    the message. Penalize the peer for each rejected message and for each [`Outgoing::Penalty`].
//! 4. Messages may be lost, repeated and reordered. The replica recovers from all three by itself.

use crate::{
    Error,
    message::{Message, NodeId},
    tendermint::Step,
    timing::{Production, Time},
    verified::VerifiedTransaction,
};
use std::{fmt, sync::Arc};
use taonet_chain::{
    AuthorityId, AuthoritySet, BlockId, CommittedBlock, Event, Hash, Head, Keypair, Network, Receipt,
    Transaction, genesis::Timing,
};

/// The configuration of a replica.
#[derive(Clone, Debug)]
pub struct Config {
    /// The network: genesis and branch.
    pub network: Network,
    /// The slot duration and the timeouts, as set in the genesis.
    pub timing: Timing,
    /// The key of the node. The node votes while this key's account is an authority, and otherwise only follows the
    /// chain.
    pub key: Keypair,
    /// Whether a node that has no stored data may vote immediately (see [`crate::double_sign_guard`]).
    pub trust_empty: bool,
    /// The height and id of a block that the operator trusts. The node accepts only snapshots of a chain that contains
    /// this block, even if former authorities have signed a conflicting chain.
    pub trust: Option<(u64, BlockId)>,
    /// The initial limit for the length of a snapshot chunk. It doubles if enough authorities send longer chunks (see
    /// [`crate::snapshot`]).
    pub chunk_bytes: usize,
}

/// An input of a replica.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub enum Incoming {
    /// A timer that the replica requested has fired.
    Wake(Timer),
    /// A peer sent or forwarded a message.
    Received { from: NodeId, message: Message },
    /// A client of this node submitted a transaction.
    Submitted(Transaction),
    /// A peer connected.
    Connected(NodeId),
    /// A peer disconnected.
    Disconnected(NodeId),
    /// A developer changed the mode of block production. Ignored outside development networks.
    Produce(Production),
    /// The nodes at the configured addresses have changed ([`crate::Surroundings::peers`]).
    Configured(Vec<Option<NodeId>>),
    /// A peer sent its status on another branch.
    OtherBranch { peer: NodeId, branch: u32 },
    /// Like [`Incoming::Submitted`], but the signature is not checked again.
    Verified(VerifiedTransaction),
}

/// The purpose of a requested wake-up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)]
pub enum Timer {
    /// The last call of `Replica::step` left some work unfinished.
    Work,
    /// A height may start.
    Start { height: u64 },
    /// The timeout of a step expires.
    Timeout { height: u64, round: u32, step: Step },
    /// It is time to send the next status to the peers.
    Heartbeat,
    /// A peer's request was postponed by the rate limit, and can be answered now.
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
    /// Wake the replica at this time. If the time has already passed, deliver the waiting inputs first.
    WakeAt { at: Time, timer: Timer },
    /// A block was decided and stored.
    Committed(Arc<Committed>),
    /// The state was replaced by a snapshot with this head. The node does not have the blocks up to that head.
    Restored(Head),
    /// A submitted transaction was rejected. (For an accepted transaction, the output is a broadcast.)
    Refused { transaction: Hash, reason: Error },
    /// A proposed block is invalid, and this node votes against it.
    InvalidProposal { proposer: AuthorityId, reason: taonet_chain::BlockError },
    /// The authorities decided a block that is invalid at this node: this node's state or rules differ from theirs. The
    /// node must be stopped.
    Halted { height: u64, reason: taonet_chain::BlockError },
    /// The verdict about the message that was just received.
    Acceptance { from: NodeId, verdict: Acceptance },
    /// A peer's earlier message turned out to be invalid, after the verdict on that message was already given.
    Penalty { peer: NodeId, misbehavior: Misbehavior },
}

/// Whether a received message is accepted, ignored or rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acceptance {
    /// The message is valid, and gossip forwards it.
    Accept,
    /// The message is useless to this node, but the sender is not at fault. Gossip does not forward it.
    Ignore,
    /// No honest node would have sent or forwarded the message. Gossip drops it and penalizes the sender.
    Reject(Misbehavior),
}

/// The ways in which a peer can misbehave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Misbehavior {
    /// It belongs to another network.
    OtherNetwork,
    /// It sent an invalid signature.
    Signature,
    /// It sent a vote or proposal whose signer is not entitled to vote or propose.
    Unauthorized,
    /// It sent votes of more than two rounds in one response.
    Votes,
    /// It sent a proposal that does not match the attached block, or whose attached prevotes are not a valid quorum.
    Proposal,
    /// It sent a transaction that can never be valid.
    Transaction,
    /// It sent a block without a valid certificate, or a block that was not requested.
    Block,
    /// It sent a snapshot or chunk that does not match a certified header, or a chunk that is too long.
    Snapshot,
}

impl fmt::Display for Misbehavior {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Misbehavior::OtherNetwork => "the peer belongs to another network",
            Misbehavior::Signature => "invalid signature",
            Misbehavior::Unauthorized => "vote or proposal from an unauthorized signer",
            Misbehavior::Votes => "votes from more than two rounds in one response",
            Misbehavior::Proposal => "inconsistent proposal",
            Misbehavior::Transaction => "transaction that can never be valid",
            Misbehavior::Block => "block that has no valid certificate or was not requested",
            Misbehavior::Snapshot => "invalid snapshot, or a chunk longer than this node's `chunk_mib`",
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
