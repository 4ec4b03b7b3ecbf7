//! One node's whole behavior in one function: agreement, execution, mempool, synchronization and crash recovery.
//!
//! Rules:
//! 1. [`Replica::step`] is deterministic: the same store and the same inputs at the same times give the same outputs.
//!    Effects that take time are returned as data ([`Outgoing`]). A call to the [`Store`] is complete when it returns.
//! 2. *Durable before sent.* A step syncs the write-ahead log (`wal.rs`) before it returns any signed message.
//! 3. Only [`Agreement`] decides. Synchronization passes the certificates of received blocks to the agreement, so all
//!    blocks are committed by the same code.
//! 4. A step executes at most one block, so that other inputs do not wait long. The remaining work is done in later
//!    steps, triggered by [`Timer::Work`]. There is one exception: if a crash lost the outcome of a decided block, the
//!    step executes that block too.
//! 5. Each signature is checked only once: a duplicate of a counted vote is not verified again.
//!
//! Start reading at `Replica::step`. The submodules add methods to the same struct: `messages.rs` checks what arrives,
//! `wal.rs` logs it, `agreement.rs` acts on it, and `sync.rs` catches up. The others can wait for a second reading.

mod agreement;
mod attendance;
mod branches;
pub mod control;
mod duplicate;
mod first_height;
mod messages;
mod recall;
mod rejoin;
mod resend;
mod restore;
mod settings;
mod signing;
mod surroundings;
mod sync;
mod wal;

pub use {rejoin::Rejoining, signing::LogPosition, surroundings::Surroundings};

use crate::{
    Error,
    interface::{Config, Incoming, Outgoing, Timer},
    mempool::Mempool,
    message::NodeId,
    peers::Peers,
    store::{Store, WalEntry},
    tendermint::{Agreement, Step},
    timing::{self, Backoff, Control, Time},
};
use agreement::CurrentHeight;
use attendance::Attendance;
use duplicate::KeyWatch;
use first_height::Gathering;
use messages::NextHeight;
use recall::Recall;
use resend::Resend;
use restore::Restore;
use settings::Following;
use signing::{LogChecksum, SigningState};
use std::collections::BTreeSet;
use surroundings::PeerBranches;
use sync::ReceivedBlocks;
use taonet_chain::{AuthorityId, CertifiedHeader, Evidence, Head, Network, state::tree::Tree};

/// A node without a clock, a network or a disk of its own.
#[derive(Debug)]
pub struct Replica<S> {
    config: Config,
    me: NodeId,
    surroundings: Surroundings,
    peer_branches: PeerBranches,
    /// The current time on this node's clock. It goes backwards only if the node had lost its store (`settings.rs`).
    now: Time,
    control: Control,
    following: Following,
    chain: Chain<S>,
    signing: SigningState,
    key_watch: KeyWatch,
    wal_checksum: LogChecksum,
    /// Whether blocks have been committed since the last sync.
    has_unsynced_blocks: bool,
    recall: Recall,
    gathering: Option<Gathering>,
    current: CurrentHeight,
    next: NextHeight,
    backoff: Backoff,
    mempool: Mempool,
    resend: Resend,
    evidence: Vec<Evidence>,
    attendance: Attendance,
    peers: Peers,
    received: Option<ReceivedBlocks>,
    restore: Option<Restore>,
    /// The authorities that sent a snapshot chunk longer than the current limit ([`crate::snapshot`], rule 6).
    sent_long_chunk: BTreeSet<NodeId>,

    /// Whether this step has executed a block.
    executed: bool,
    /// Whether [`Replica::mine`] is running.
    mining: bool,
    /// Whether the store must be synced at the end of the step.
    must_sync: bool,
    /// Whether [`Timer::Work`] is requested.
    work_requested: bool,
    outgoing: Vec<Outgoing>,
}

impl<S: Store> Replica<S> {
    /// Opens a store, replays the log of the height in progress, and adds the first outputs to `out`. If the node
    /// signed messages before a crash, it signs and sends them again.
    pub fn open(config: Config, store: S, now: Time, out: &mut Vec<Outgoing>) -> Result<Replica<S>, Error> {
        Replica::open_in(Surroundings::default(), config, store, now, out)
    }

    /// Like [`Replica::open`], for a node that knows more than its store does.
    pub fn open_in(
        surroundings: Surroundings,
        config: Config,
        store: S,
        now: Time,
        out: &mut Vec<Outgoing>,
    ) -> Result<Replica<S>, Error> {
        let chain = Chain::open(config.network, store)?;
        let wal = chain.read_checked_wal()?;
        let me = config.key.account();
        let control = chain.store.control();
        let recall = Recall::new(now);
        let now = control.clock(now);

        // The node signs nothing until its log shows that it may.
        let mut replica = Replica {
            current: CurrentHeight::new(chain.agreement(None), now),
            config,
            me,
            surroundings,
            peer_branches: PeerBranches::default(),
            now,
            control,
            following: Following::default(),
            chain,
            signing: SigningState::Lost,
            key_watch: KeyWatch::default(),
            wal_checksum: LogChecksum::EMPTY,
            has_unsynced_blocks: false,
            recall,
            gathering: None,
            next: NextHeight::default(),
            backoff: Backoff::default(),
            mempool: Mempool::default(),
            resend: Resend::default(),
            evidence: Vec::new(),
            attendance: Attendance::default(),
            peers: Peers::default(),
            received: None,
            restore: None,
            sent_long_chunk: BTreeSet::new(),
            executed: false,
            mining: false,
            must_sync: false,
            work_requested: false,
            outgoing: Vec::new(),
        };

        // Replay what happened at this height before the node stopped, and then carry on from there.
        replica.follow_chain_clock();
        replica.current.entered = replica.now;
        replica.recover_from_wal(wal);
        replica.resume(out);

        Ok(replica)
    }

    /// Resumes normal operation after the log has been replayed.
    fn resume(&mut self, out: &mut Vec<Outgoing>) {
        // The operator may name a block that the chain must contain. A database with another block is not used.
        if let Some((height, id)) = self.config.trust
            && self.chain.store.block(height).is_some_and(|stored| stored.block.id() != id)
        {
            return out.push(Outgoing::Halted { height, reason: taonet_chain::BlockError::NotTrusted });
        }

        self.note_unseen_blocks();
        self.rejoin();
        self.load_settings();
        self.end_controls_if_restricted();
        self.await_start();
        self.settle();
        self.heartbeat();

        self.sync_wal_and_release(out);
    }

    /// Handles one input at the time `now` and adds all resulting actions to `out`.
    pub fn step(&mut self, now: Time, incoming: Incoming, out: &mut Vec<Outgoing>) {
        self.advance_clock(now);
        self.executed = false;

        // Handle the input. This only collects actions, and sends nothing yet.
        match incoming {
            Incoming::Wake(timer) => self.wake(timer),
            Incoming::Received { from, message } => {
                let verdict = self.receive(from, message);
                self.outgoing.push(Outgoing::Acceptance { from, verdict });
            }
            Incoming::Submitted(transaction) => self.submit(transaction),
            Incoming::Verified(verified) => self.submit_verified(verified),
            Incoming::Connected(peer) => self.add_peer(peer),
            Incoming::Disconnected(peer) => self.remove_peer(&peer),
            Incoming::Produce(production) => self.set_production(production),
            Incoming::Configured(peers) => self.surroundings.peers = peers,
            Incoming::OtherBranch { peer, branch } => self.on_other_branch(peer, branch),
        }

        // The input may have led to a decision, or made this node the proposer.
        self.settle();

        // A vote must be on the disk before anybody sees it. Otherwise the node could forget it in a crash, and
        // sign a conflicting one.
        self.sync_wal_and_release(out);
    }

    /// Handles a timer that an earlier step has requested.
    fn wake(&mut self, timer: Timer) {
        match timer {
            Timer::Work => {
                self.work_requested = false;
                self.work();
            }
            // The time for the next block has come, unless the schedule has changed since the timer was set.
            Timer::Start { height } if height == self.height() => {
                self.current.is_due = self.now >= self.slot();
                if !self.current.is_due {
                    self.await_start();
                }
            }
            // The replica never sets this timer. In the log, it could be mistaken for the marker of `signing.rs`.
            Timer::Timeout { step: Step::Waiting, .. } => {}
            // A step of Tendermint has taken too long. If the proposal turns up after all, later timeouts get longer.
            Timer::Timeout { height, round, step } if height == self.height() => {
                let agreement = &self.current.agreement;
                if step == Step::Propose && (round, step) == (agreement.round(), agreement.step()) {
                    self.backoff.on_propose_timeout(round);
                }
                self.append_to_wal_and_handle(WalEntry::Timeout { round, step });
            }
            Timer::Heartbeat => self.heartbeat(),
            Timer::Response { peer } => self.answer_postponed(peer),
            // These timers belong to a height that has ended.
            Timer::Start { .. } | Timer::Timeout { .. } => {}
        }
    }

    /// Finishes a step: commits the decided block, if any, and builds a new block if one is requested. Any other work
    /// waits for the next step.
    fn settle(&mut self) {
        self.start_if_ready();

        // Building a block can lead straight to a decision, as on a network with a single authority.
        loop {
            if let Some(value) = self.current.decision.take() {
                self.commit(value);
            } else if self.current.to_build.is_some() && !self.executed {
                self.build();
            } else {
                break;
            }
        }

        // If work is left, ask to be woken at once. Other inputs then get their turn in between.
        let has_work = self.current.to_build.is_some()
            || self.received.is_some()
            || !self.current.early_proposals.is_empty();
        if has_work && !self.work_requested {
            self.work_requested = true;
            self.wake_at(self.now, Timer::Work);
        }
    }

    /// Handles one proposal that arrived before its height began. If there is none, handles one decided block from a
    /// peer.
    fn work(&mut self) {
        match self.current.early_proposals.pop_front() {
            Some(proposed) => drop(self.on_verified_proposal(proposed)),
            None => self.take_block(),
        }
    }

    fn wake_at(&mut self, at: Time, timer: Timer) {
        self.outgoing.push(Outgoing::WakeAt { at: self.control.wall(at), timer });
    }

    /// Requests a wake-up for the start of the height in progress.
    fn await_start(&mut self) {
        self.skip_to_slot();
        if self.current.agreement.step() == Step::Waiting {
            self.wake_at(self.slot().max(self.now), Timer::Start { height: self.height() });
        }
    }

    /// The earliest start of the height in progress.
    fn slot(&self) -> Time {
        timing::start(&self.config.timing, self.chain.head.timestamp_ms, self.current.entered)
    }

    /// Starts the height once its slot has come. The first height also waits for the other authorities to connect.
    fn start_if_ready(&mut self) {
        self.skip_to_slot();
        let is_waiting = self.current.is_due && self.current.agreement.step() == Step::Waiting;
        if is_waiting && self.may_start() && (!self.chain.is_new() || self.has_gathered()) {
            self.append_to_wal_and_handle(WalEntry::Start);
        }
    }

    /// Whether these different nodes have a quorum at the height in progress.
    fn is_quorum<'a>(&self, nodes: impl IntoIterator<Item = &'a NodeId>) -> bool {
        self.chain.head.authorities.is_quorum(self.current.agreement.power_of(nodes))
    }

    fn power_of(&self, node: &NodeId) -> u64 {
        self.chain.head.authorities.power(node)
    }

    fn height(&self) -> u64 {
        self.current.agreement.height()
    }

    /// The id of this node.
    pub fn id(&self) -> NodeId {
        self.me
    }

    /// The head of the chain.
    pub fn head(&self) -> &Head {
        &self.chain.head
    }

    /// The state tree after the head.
    pub fn tree(&self) -> &Tree {
        &self.chain.tree
    }

    /// The newest header with its certificate; `None` at block 0, which has no certificate.
    pub fn certified_head(&self) -> Option<CertifiedHeader> {
        self.chain.certified_header(self.chain.head.height)
    }

    /// The agreement on the height in progress.
    pub fn agreement(&self) -> &Agreement {
        &self.current.agreement
    }

    /// The waiting transactions.
    pub fn mempool(&self) -> &Mempool {
        &self.mempool
    }

    /// Takes the transactions that have left the mempool without entering a block.
    pub fn take_dropped(&mut self) -> Vec<(taonet_chain::Transaction, crate::mempool::Cause)> {
        self.mempool.take_dropped()
    }

    /// The store.
    pub fn store(&self) -> &S {
        &self.chain.store
    }

    /// Returns the store.
    pub fn into_store(self) -> S {
        self.chain.store
    }
}

/// This node's copy of the chain.
#[derive(Debug)]
struct Chain<S> {
    network: Network,
    store: S,
    head: Head,
    /// The state tree after the head.
    tree: Tree,
}

impl<S: Store> Chain<S> {
    fn open(network: Network, store: S) -> Result<Chain<S>, Error> {
        let head = store.head();
        let tree = Tree::of(&store);
        if tree.root() != head.state_root {
            return Err(Error::StateRoot { expected: head.state_root, found: tree.root() });
        }
        Ok(Chain { network, store, head, tree })
    }

    /// Whether no block has been decided yet.
    fn is_new(&self) -> bool {
        self.head.id == self.network.genesis
    }

    fn next_height(&self) -> u64 {
        self.head.height.saturating_add(1)
    }

    /// A new agreement on the next height.
    fn agreement(&self, voter: Option<AuthorityId>) -> Agreement {
        Agreement::new(voter, self.network.genesis, self.next_height(), self.head.authorities.clone())
    }

    /// The certified header at `height`. After a restore from a snapshot, the snapshot's header is available although
    /// its block is not stored.
    fn certified_header(&self, height: u64) -> Option<CertifiedHeader> {
        if let Some(block) = self.store.block(height) {
            return Some((&block).into());
        }

        let change = self.store.last_authority_set_change(height)?;
        (change.height() == height).then_some(change.certified)
    }
}

#[cfg(test)]
mod tests;
