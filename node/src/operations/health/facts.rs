//! The facts that a node reports about itself for a health check.
//!
//! The `Observer` fills in most fields from the replica, and the `Monitor` adds the name and the connections. Facts
//! are sent in Borsh to peers and to the command line, so after any change of the fields, other versions cannot
//! decode them. A peer is then known only by its connection, and a client gets an error.

use super::key_check::KeyCheck;
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_chain::{AccountId, AuthoritySet, Hash, genesis::Timing, ledger::authorities::JailTerm};
use taonet_consensus::Production;
use taonet_p2p::DialFailure;

/// How long a block may be overdue before that is a problem, on top of the timeouts of [`PATIENT_ROUNDS`] rounds. A
/// heavily loaded computer needs a part of this time.
const PATIENCE_MS: u64 = 30_000;
/// The number of consensus rounds that may time out before a block is overdue.
const PATIENT_ROUNDS: u64 = 4;

/// The state of one node at one moment. Durations are in milliseconds, and end at that moment.
#[derive(Clone, Debug, Default, BorshSerialize, BorshDeserialize)]
pub struct Facts {
    /// The name in its settings.
    pub name: String,
    /// The account of its key.
    pub account: AccountId,
    /// The hash of its genesis.
    pub genesis: Hash,
    /// The branch of its chain. Each revert or recovery begins a new one.
    pub branch: u32,
    /// The height of its last block.
    pub height: u64,
    /// The hash of that block.
    pub hash: Hash,
    /// The timestamp of that block.
    pub block_ms: u64,
    /// What its clock shows.
    pub clock_ms: u64,
    /// How far a timestamp may be ahead of the clock.
    pub drift_ms: u64,
    /// How long something may be overdue before that is a failure.
    pub patience_ms: u64,
    /// When it starts a new height: at intervals, on request, or when a transaction arrives.
    pub production: Production,
    /// The authorities of the next height.
    pub authorities: AuthoritySet,
    /// Whether the double sign guard lets it vote.
    pub may_vote: bool,
    /// Whether it is not connected to one of the peers in its settings.
    pub misses_configured_peer: bool,
    /// The round of the next height.
    pub round: u32,
    /// The authorities whose prevotes of that round it has.
    pub prevotes: Vec<AccountId>,
    /// How long the next block has been due; `None` if it is not due yet.
    pub due_ms: Option<u64>,
    /// How long it has received neither a block nor a part of a snapshot.
    pub still_ms: u64,
    /// For how much of that time an authority has reported a greater height.
    pub behind_ms: u64,
    /// How long its consensus replica has not run.
    pub stuck_ms: u64,
    /// The number of transactions in its mempool.
    pub mempool: u64,
    /// One of them that the next block could include.
    pub waiting: Option<Waiting>,
    /// Its connected peers.
    pub connected: Vec<AccountId>,
    /// The nodes to which it has cut or muted its link.
    pub closed: Vec<AccountId>,
    /// The authorities that it has lately refused, because they have another genesis.
    pub refused: Vec<AccountId>,
    /// The addresses to which it cannot connect.
    pub dial_failures: Vec<DialFailure>,
    /// Its doubt about its key.
    pub key_check: Option<KeyCheck>,
    /// Its jail term, which a client reads from the chain.
    #[borsh(skip)]
    pub jail: Option<JailTerm>,
}

/// A valid transaction, and how long it has waited.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub struct Waiting {
    /// The transaction.
    pub id: Hash,
    /// The time that it has waited.
    pub ms: u64,
    /// The blocks that were decided without it.
    pub blocks: u64,
}

/// The value of [`Facts::patience_ms`] for a network with these timeouts.
pub(super) fn patience_ms(timing: &Timing) -> u64 {
    let round = timing.propose_ms.saturating_add(timing.vote_ms.saturating_mul(2));
    PATIENCE_MS.saturating_add(round.saturating_mul(PATIENT_ROUNDS))
}

impl Facts {
    /// Leaves out what a node tells only to its clients. It neither sends that to a peer, nor takes it from one.
    pub(super) fn between_peers(self) -> Facts {
        Facts { dial_failures: Vec::new(), key_check: None, ..self }
    }

    /// The name of its mode in `taonet dev blocks`.
    pub fn mode(&self) -> &'static str {
        match self.production {
            Production::Interval => "interval",
            Production::Manual { .. } => "manual",
            Production::Instant => "instant",
        }
    }

    /// Whether it is an authority of the next height.
    pub fn has_seat(&self) -> bool {
        self.authorities.power(&self.account) > 0
    }

    /// Whether it has any block after the genesis.
    pub fn has_blocks(&self) -> bool {
        self.hash != self.genesis
    }

    /// Whether both nodes follow the same branch of the same network.
    pub(super) fn shares_chain(&self, other: &Facts) -> bool {
        (self.genesis, self.branch) == (other.genesis, other.branch)
    }
}
