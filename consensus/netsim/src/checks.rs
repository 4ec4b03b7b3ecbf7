//! The checks that every simulation must pass:
//!
//! - [`Agreement`]: nodes decide one block per height, in order, each with a valid certificate.
//! - [`Validity`]: blocks are well-formed and contain only submitted transactions. No transaction appears twice.
//! - [`Accountability`]: honest nodes report only Byzantine peers, and never sign conflicting messages.
//! - [`Conservation`]: the invariants of the ledger hold after every height.
//!
//! Each branch of the chain has its own checks. Within a branch they forget nothing, however many disks are lost.
//!
//! Liveness is checked in [`super::storm`] instead. That module injects the random faults, so only it knows when they
//! have ended.
//!
//! `World` calls the checks as the simulation runs: `Checks::decided` for each block that a node commits,
//! `Checks::restored` for a restored snapshot, `Accountability::sent` and `signed` for outgoing messages, and
//! `Conservation::check` for a node's state. It also fills two sets that this file only reads: `Validity::submitted`
//! and `Accountability::faulty`. A *branch* begins when the network is reverted to an earlier block (see
//! `world/reverts.rs`).

use super::trace::COLUMNS;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};
use taonet_chain::{
    AccountId, AuthoritySet, Block, BlockId, Certificate, CommittedBlock, Evidence, Hash, Head, Network,
    Proposal, Transaction, Vote, VoteKind, beacon::round_secret, block::list_root, genesis::Timing,
    state::StateRead, violations,
};
use taonet_consensus::{Message, Misbehavior};

/// A violated rule.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Violation {
    /// Two nodes decided different blocks at one height.
    Disagreement { height: u64, node: usize, first: BlockId, second: BlockId },
    /// A node skipped or repeated a height.
    Order { node: usize, expected: u64, found: u64 },
    /// A node committed a block without a valid certificate.
    Certificate { node: usize, height: u64 },
    /// An invalid block was decided.
    Block { height: u64, wrong: &'static str },
    /// A node reported an honest peer as misbehaving.
    Accused { node: usize, peer: usize, misbehavior: Misbehavior },
    /// A block punishes an honest authority.
    Punished { height: u64 },
    /// An honest node signed two statements that contradict each other.
    Contradiction { node: usize, height: u64, round: u32 },
    /// A node sent a signed vote or proposal before it synced its write-ahead log.
    NotDurable { node: usize },
    /// A node cannot execute a block that was decided.
    Halted { node: usize, height: u64, reason: taonet_chain::BlockError },
    /// A block broke an invariant of the ledger.
    Ledger { height: u64, broken: taonet_chain::Violation },
    /// A node could not start from its store after a crash.
    Open { node: usize },
    /// The network made no progress although a quorum was connected.
    Stuck { height: u64, round: u32 },
    /// The faults ended in round `from`, and the network decided in round `to`. It should have decided by round
    /// `latest`.
    Slow { height: u64, from: u32, to: u32, latest: u32 },
    /// Replaying a node's log gives a different state than the node has.
    Replay { node: usize },
    /// A storm (a simulation with random faults) ended with `failure`. `trace` has one line for each of the last
    /// events, and `command` repeats the storm.
    Storm { seed: u64, nodes: u16, failure: Box<Violation>, trace: Vec<String>, command: String },
    /// A node believes that another one runs with its key, although none does.
    FalseAlarm { node: usize, height: u64 },
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Violation::Disagreement { height, node, first, second } => {
                write!(f, "node {node} decided block {second} at height {height}, but others decided {first}")
            }
            Violation::Order { node, expected, found } => {
                write!(f, "node {node} decided a block at height {found} instead of {expected}")
            }
            Violation::Certificate { node, height } => {
                write!(f, "node {node} committed block {height} without a valid certificate")
            }
            Violation::Block { height, wrong } => write!(f, "finalized block {height} is invalid: {wrong}"),
            Violation::Accused { node, peer, misbehavior } => {
                write!(f, "node {node} accuses honest node {peer}: {misbehavior}")
            }
            Violation::Punished { height } => write!(f, "block {height} punishes an honest authority"),
            Violation::Contradiction { node, height, round } => {
                write!(f, "honest node {node} contradicted itself at height {height}, round {round}")
            }
            Violation::NotDurable { node } => {
                write!(f, "node {node} sent a signed message before it synced its write-ahead log")
            }
            Violation::Halted { node, height, reason } => {
                write!(f, "node {node} failed to execute the decided block {height}: {reason}")
            }
            Violation::FalseAlarm { node, height } => {
                write!(f, "node {node} mistook its own vote at height {height} for another node's")
            }
            Violation::Ledger { height, broken } => write!(f, "after block {height}, {broken}"),
            Violation::Open { node } => write!(f, "node {node}'s store is corrupted after a crash"),
            Violation::Stuck { height, round } => write!(f, "no progress at height {height}, round {round}"),
            Violation::Slow { height, from, to, latest } => write!(
                f,
                "height {height} was in round {from} when the faults ended, and was decided in round {to} \
                 instead of round {latest} or earlier"
            ),
            Violation::Replay { node } => {
                write!(f, "replaying the log of node {node} gives a different state")
            }
            Violation::Storm { seed, nodes, failure, trace, command } => {
                writeln!(f, "seed {seed}, {nodes} nodes: {failure}\n{COLUMNS}")?;
                trace.iter().try_for_each(|line| writeln!(f, "{line}"))?;
                write!(f, "reproduce with: {command}")
            }
        }
    }
}

impl std::error::Error for Violation {}

/// All checks of a run.
#[derive(Clone, Debug)]
pub struct Checks {
    /// All nodes decide the same block at each height.
    pub agreement: Agreement,
    /// Blocks contain only submitted transactions.
    pub validity: Validity,
    /// Honest nodes report only Byzantine peers.
    pub accountability: Accountability,
    /// The invariants of the ledger hold.
    pub conservation: Conservation,
    pub(super) snapshots: u64,
}

impl Checks {
    pub(super) fn new(network: Network, timing: Timing, genesis: Head) -> Checks {
        Checks {
            agreement: Agreement { network, head: genesis, decided: BTreeMap::new() },
            validity: Validity { network, timing, submitted: BTreeSet::new(), included: BTreeMap::new() },
            accountability: Accountability::default(),
            conservation: Conservation::default(),
            snapshots: 0,
        }
    }

    /// Checks a block that `node` committed; `head` describes the chain after that block.
    pub(super) fn decided(
        &mut self,
        node: usize,
        block: &CommittedBlock,
        head: Head,
    ) -> Result<(), Violation> {
        if let Some(parent) = self.agreement.decided(node, &block.certificate, head)? {
            self.validity.decided(block, &parent)?;
            self.accountability.decided(&block.block)?;
        }
        Ok(())
    }

    /// Checks a state that `node` restored from a snapshot.
    pub(super) fn restored(&mut self, node: usize, head: &Head) -> Result<(), Violation> {
        self.snapshots += 1;
        if self.agreement.is_decided(node, head.height, head.id)? {
            Ok(())
        } else {
            Err(Violation::Certificate { node, height: head.height })
        }
    }

    /// The checks of a new branch, which begins after `head`.
    pub(super) fn on_new_branch(&self, network: Network, head: Head) -> Checks {
        let height = head.height;
        let mut checks = self.clone();

        checks.agreement.network = network;
        checks.agreement.head = head;
        checks.agreement.decided.retain(|decided, _| *decided <= height);
        checks.validity.included.retain(|_, included| *included <= height);
        checks.conservation.due = checks.conservation.due.min(height + 1);

        // Signatures name their branch, so nothing has been signed on this one.
        checks.accountability.votes.clear();
        checks.accountability.proposals.clear();
        checks.accountability.reached.clear();
        checks
    }

    /// The number of times that a node restored a snapshot.
    pub fn snapshots(&self) -> u64 {
        self.snapshots
    }
}

/// Nodes decide one block per height, in order, each with a valid certificate.
#[derive(Clone, Debug)]
pub struct Agreement {
    network: Network,
    /// The highest block that any node has decided.
    head: Head,
    decided: BTreeMap<u64, BlockId>,
}

impl Agreement {
    /// If `node` is the first to decide this height, checks the certificate and returns the head before the block.
    fn decided(
        &mut self,
        node: usize,
        certificate: &Certificate,
        head: Head,
    ) -> Result<Option<Head>, Violation> {
        let Head { height, id, .. } = head;
        if self.is_decided(node, height, id)? {
            return Ok(None);
        }

        let is_next =
            height == self.head.height + 1 && (certificate.height, certificate.value) == (height, id);
        if !is_next || certificate.verify(&self.network, &self.head.authorities).is_err() {
            return Err(Violation::Certificate { node, height });
        }

        self.decided.insert(height, id);
        Ok(Some(std::mem::replace(&mut self.head, head)))
    }

    /// Whether some node has already decided this height. Returns an error if the decided block is not `id`.
    fn is_decided(&self, node: usize, height: u64, id: BlockId) -> Result<bool, Violation> {
        match self.decided.get(&height) {
            Some(&first) if first != id => Err(Violation::Disagreement { height, node, first, second: id }),
            known => Ok(known.is_some()),
        }
    }

    /// The highest height that any node has decided.
    pub fn highest(&self) -> u64 {
        self.head.height
    }

    /// The authorities of the next height.
    pub fn authorities(&self) -> &AuthoritySet {
        &self.head.authorities
    }
}

/// Blocks are well-formed and contain only submitted transactions. No transaction appears twice.
#[derive(Clone, Debug)]
pub struct Validity {
    network: Network,
    timing: Timing,
    pub(super) submitted: BTreeSet<Hash>,
    /// The height of each transaction that is in a block.
    pub(super) included: BTreeMap<Hash, u64>,
}

impl Validity {
    fn decided(&mut self, committed: &CommittedBlock, parent: &Head) -> Result<(), Violation> {
        let Block { header, transactions, .. } = &committed.block;
        let ids: Vec<Hash> = transactions.iter().map(Transaction::id).collect();

        // The first block after the genesis may have any time.
        let is_due =
            parent.timestamp_ms == 0 || header.timestamp_ms >= parent.timestamp_ms + self.timing.slot_ms;
        let message = Message::Blocks(vec![committed.clone()]);

        let checks = [
            (header.parent == parent.id, "its parent is not the previous block"),
            (parent.authorities.power(&header.proposer) > 0, "its author is not an authority"),
            (
                header.beacon == round_secret(&self.network.genesis, header.height),
                "its beacon does not match its height",
            ),
            (is_due, "its timestamp is before its slot"),
            (header.transactions_root == list_root(&ids), "its transactions root does not match"),
            (
                Message::decode(&message.encode()).as_ref() == Ok(&message),
                "it does not survive an encoding round trip",
            ),
            (ids.iter().all(|id| self.submitted.contains(id)), "one of its transactions was never submitted"),
            (
                ids.into_iter().all(|id| self.included.insert(id, header.height).is_none()),
                "one of its transactions was already included",
            ),
        ];

        match checks.into_iter().find(|(holds, _)| !holds) {
            Some((_, wrong)) => Err(Violation::Block { height: header.height, wrong }),
            None => Ok(()),
        }
    }
}

/// The number of past heights for which votes and proposals are remembered.
const REMEMBERED_HEIGHTS: u64 = 16;

/// [`Accountability`] keeps at most this many pieces of evidence.
const MAX_EVIDENCE: usize = 64;

/// Honest nodes report only Byzantine peers, and never sign conflicting messages.
///
/// Every vote and proposal is recorded when it is sent, even if it never arrives. A key contradicts itself if it signs
/// two different messages of one kind for the same height and round. An honest node must never contradict itself, even
/// after a crash. If a Byzantine node contradicts itself, the two messages are kept as evidence.
#[derive(Clone, Debug, Default)]
pub struct Accountability {
    /// The accounts of Byzantine nodes, and the keys that two nodes share.
    pub(super) faulty: BTreeSet<AccountId>,
    votes: BTreeMap<(u64, AccountId, u32, VoteKind), Vote>,
    proposals: BTreeMap<(u64, AccountId, u32), Proposal>,
    /// The highest height at which each key has voted.
    reached: BTreeMap<AccountId, u64>,
    evidence: Vec<Evidence>,
    punished: u64,
}

impl Accountability {
    /// Evidence that Byzantine nodes signed conflicting messages, oldest first.
    pub fn evidence(&self) -> &[Evidence] {
        &self.evidence
    }

    /// The number of pieces of evidence in all decided blocks.
    pub fn punished(&self) -> u64 {
        self.punished
    }

    /// Records a message that `node` sends.
    pub(super) fn sent(&mut self, node: usize, message: &Message) -> Result<(), Violation> {
        let contradiction = match message {
            Message::Vote(vote) => self.vote(vote),
            Message::Proposal(proposed) => self.proposal(&proposed.proposal),
            _ => None,
        };

        let Some((evidence, round)) = contradiction else { return Ok(()) };
        let (accused, height) = evidence.accused();
        if !self.faulty.contains(&accused) {
            return Err(Violation::Contradiction { node, height, round });
        }

        if self.evidence.len() < MAX_EVIDENCE {
            self.evidence.push(evidence);
        }
        Ok(())
    }

    /// Records a vote that `node` has just signed. Old votes are not remembered, so any vote at a height that the key
    /// has left behind counts as a contradiction. A node that has lost its log may go back by one height.
    pub(super) fn signed(&mut self, node: usize, vote: &Vote) -> Result<(), Violation> {
        let reached = self.reached.entry(vote.voter).or_default();
        *reached = vote.height.max(*reached);
        if vote.height + 1 < *reached && !self.faulty.contains(&vote.voter) {
            Err(Violation::Contradiction { node, height: vote.height, round: vote.round })
        } else {
            Ok(())
        }
    }

    /// Remembers a vote. If its key has voted differently before, returns the evidence and the round.
    fn vote(&mut self, vote: &Vote) -> Option<(Evidence, u32)> {
        let slot = (vote.height, vote.voter, vote.round, vote.kind);
        let first = self.votes.entry(slot).or_insert_with(|| vote.clone());
        (first.value != vote.value).then(|| (Evidence::Votes(first.clone(), vote.clone()), vote.round))
    }

    /// Like [`Accountability::vote`], for a proposal. The polka is not signed, so it is not compared.
    fn proposal(&mut self, proposal: &Proposal) -> Option<(Evidence, u32)> {
        let bare = Proposal { polka: Vec::new(), ..proposal.clone() };
        let slot = (proposal.height, proposal.proposer, proposal.round);
        let first = self.proposals.entry(slot).or_insert_with(|| bare.clone());
        let differs = (first.value, first.valid_round) != (bare.value, bare.valid_round);
        differs.then(|| (Evidence::Proposals(first.clone(), bare), proposal.round))
    }

    /// Checks that a decided block has evidence only against faulty authorities.
    fn decided(&mut self, block: &Block) -> Result<(), Violation> {
        let height = block.header.height;
        if block.evidence.iter().any(|evidence| !self.faulty.contains(&evidence.accused().0)) {
            return Err(Violation::Punished { height });
        }

        self.punished += block.evidence.len() as u64;

        // Forget the votes and proposals of old heights. Both maps are sorted by height first.
        let oldest = height.saturating_sub(REMEMBERED_HEIGHTS);
        let id = AccountId::default();
        self.votes = self.votes.split_off(&(oldest, id, 0, VoteKind::Prevote));
        self.proposals = self.proposals.split_off(&(oldest, id, 0));
        Ok(())
    }
}

/// The invariants of the ledger ([`taonet_chain::ledger::invariants`]) hold after the genesis and after every height.
///
/// For each height, the check reads the ledger of the first node that reaches that height. If that node decides several
/// heights in one step, the check sees only the last of them.
#[derive(Clone, Debug, Default)]
pub struct Conservation {
    /// The lowest height that has not been checked yet.
    due: u64,
}

impl Conservation {
    /// Checks a node's ledger at `height`. Does nothing if this height or a later one has already been checked.
    ///
    /// # Errors
    /// The first invariant that does not hold.
    pub fn check(&mut self, height: u64, state: &dyn StateRead) -> Result<(), Violation> {
        if height < self.due {
            return Ok(());
        }

        self.due = height + 1;
        match violations(state).into_iter().next() {
            Some(broken) => Err(Violation::Ledger { height, broken }),
            None => Ok(()),
        }
    }
}
