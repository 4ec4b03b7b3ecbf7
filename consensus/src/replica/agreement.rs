//! The height in progress: carries out what [`Agreement`] requests, and commits the decided block.
//!
//! [`Agreement`] knows only Tendermint's rules and the ids of blocks. This module gives it a body: it builds and
//! executes the blocks, signs the votes, and sets the timers. Inputs reach `feed` through the log (`wal.rs`). Building
//! and committing are only noted there, and `Replica::settle` does them at the end of the step.

use super::{
    Chain, Replica,
    duplicate::OwnVotes,
    signing::{LogChecksum, SigningState},
};
use crate::{
    interface::{Committed, Outgoing, Timer},
    message::{Message, ProposedBlock},
    store::{Store, WalEntry},
    tendermint::{self, Agreement, Input, Output, Step, Validity},
    timing::{self, Time},
};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};
use taonet_chain::{
    AuthorityId, Block, BlockId, Certificate, CommittedBlock, Draft, Evidence, Hash, Head, Outcome, Proposal,
    Vote, authority::MAX_AUTHORITIES, beacon::round_secret, execute, ledger::params::settings,
};

/// The data of the height in progress. It is dropped when the height ends.
#[derive(Debug)]
pub(super) struct CurrentHeight {
    pub(super) agreement: Agreement,
    /// The blocks that the agreement refers to.
    pub(super) blocks: BTreeMap<BlockId, Candidate>,
    /// Proposals that arrived before this node entered this height, and are not handled yet.
    pub(super) early_proposals: VecDeque<ProposedBlock>,
    /// Each authority's latest verified vote for a round that is far ahead of ours. These votes are logged only once
    /// authorities with more than a third of the power have reached the same round. The votes are not gossiped when
    /// they arrive. Without this rule, a single authority could fill every node's disk with votes.
    pub(super) future_votes: BTreeMap<AuthorityId, (Vote, Time)>,
    /// When the previous block was committed at this node.
    pub(super) entered: Time,
    /// Whether the scheduled start time of the height has been reached. Other conditions can still delay the start of
    /// the height.
    pub(super) is_due: bool,
    /// The certificate that came with a block from a peer.
    pub(super) certificate: Option<Certificate>,
    /// The round for which a block must be built.
    pub(super) to_build: Option<u32>,
    /// The block that the agreement has decided, until it is committed.
    pub(super) decision: Option<BlockId>,
    pub(super) own_votes: OwnVotes,
}

impl CurrentHeight {
    pub(super) fn new(agreement: Agreement, entered: Time) -> CurrentHeight {
        CurrentHeight {
            agreement,
            blocks: BTreeMap::new(),
            early_proposals: VecDeque::new(),
            future_votes: BTreeMap::new(),
            entered,
            is_due: false,
            certificate: None,
            to_build: None,
            decision: None,
            own_votes: OwnVotes::default(),
        }
    }

    pub(super) fn block(&self, id: &BlockId) -> Option<&Block> {
        self.blocks.get(id).map(|candidate| &candidate.block)
    }

    /// Whether a transaction's signature was already checked as part of a valid block. Under load, a proposal often
    /// arrives before the gossip messages with its transactions.
    pub(super) fn has_checked(&self, transaction: &Hash) -> bool {
        self.blocks.values().any(|candidate| candidate.checked.contains(transaction))
    }
}

/// A proposed block. It is executed once, and the result is kept for its commit.
#[derive(Debug)]
pub(super) struct Candidate {
    block: Block,
    /// `None` if the block has not been executed since the node started.
    result: Option<Result<Outcome, taonet_chain::BlockError>>,
    /// If the block is valid: the ids of its transactions that were not in the mempool.
    checked: BTreeSet<Hash>,
}

impl<S: Store> Replica<S> {
    /// Keeps a block without executing it, and returns its id.
    pub(super) fn keep_block(&mut self, block: Block) -> BlockId {
        let id = block.id();
        self.current.blocks.entry(id).or_insert(Candidate { block, result: None, checked: BTreeSet::new() });
        id
    }

    /// Passes an input to the agreement and carries out its outputs. The votes and proposals that this node signs are
    /// fed back as further inputs.
    pub(super) fn feed(&mut self, input: Input) {
        let mut inputs = VecDeque::from([input]);
        let mut outputs = Vec::new();

        while let Some(input) = inputs.pop_front() {
            self.current.agreement.handle(input, &mut outputs);
            for output in outputs.drain(..) {
                inputs.extend(self.apply(output));
            }
        }

        // Forget the blocks that can no longer be proposed or decided.
        let wanted: Vec<BlockId> = self.current.agreement.blocks().chain(self.current.decision).collect();
        self.current.blocks.retain(|id, _| wanted.contains(id));
    }

    /// Carries out one request of the agreement. If this node signs something, that is returned as the next input,
    /// because a node counts its own vote like anybody else's.
    fn apply(&mut self, output: Output) -> Option<Input> {
        match output {
            // Building is slow, so it waits for the end of the step.
            Output::Build { round } => self.current.to_build = Some(round),
            Output::Propose { round, value, justification } => {
                let block = self.current.block(&value)?.clone();
                let key = self.signing_key()?;
                let place = (self.height(), round);
                let proposal = Proposal::sign(key, &self.config.network, place, value, justification);

                let proposed = ProposedBlock { proposal: proposal.clone(), block };
                self.broadcast_after_wal_sync(Message::Proposal(Box::new(proposed)));
                return Some(Input::Proposal(proposal, Validity::Valid));
            }
            Output::Vote { round, kind, value } => {
                let key = self.signing_key()?;
                let place = (self.height(), round, kind);
                let vote = Vote::sign(key, &self.config.network, place, value);

                self.note_own_vote(&vote);
                self.broadcast_after_wal_sync(Message::Vote(vote.clone()));
                return Some(Input::Vote(vote));
            }
            Output::Schedule { round, step } => {
                let timeout = self.backoff.lengthen(timing::timeout(&self.config.timing, round, step));
                let at = self.now.saturating_add(timeout);
                self.wake_at(at, Timer::Timeout { height: self.height(), round, step });
            }
            Output::Decide { value, .. } => self.current.decision = Some(value),
            // An authority has signed two conflicting votes. A later block can punish it.
            Output::Equivocation(evidence) => self.add_evidence(tendermint::evidence(*evidence)),
        }

        None
    }

    /// Keeps evidence for our next block. The latest evidence against each authority is enough, because one punishment
    /// covers all earlier misbehavior. The list has room for every member of the largest authority set.
    pub(super) fn add_evidence(&mut self, evidence: Evidence) {
        let (authority, height) = evidence.accused();
        self.evidence.retain(|known| known.accused().0 != authority || known.accused().1 >= height);

        let is_known = self.evidence.iter().any(|known| known.accused().0 == authority);
        if !is_known && self.evidence.len() < MAX_AUTHORITIES {
            self.evidence.push(evidence);
        }
    }

    /// Drops evidence that is too old at `height`, and all evidence against an authority that was just punished.
    pub(super) fn drop_evidence(&mut self, settled: &[Evidence], height: u64) {
        let window = settings(&self.chain.store).limits.evidence_window;
        self.evidence.retain(|evidence| {
            let (authority, at) = evidence.accused();
            let is_recent = at.saturating_add(window) >= height;
            is_recent && settled.iter().all(|settled| settled.accused().0 != authority)
        });
    }

    /// Builds the block that the agreement requested, unless the round has moved on.
    pub(super) fn build(&mut self) {
        let Some(round) = self.current.to_build.take() else { return };
        let agreement = &self.current.agreement;

        // A block for a round that has passed would be of no use.
        if (round, Step::Propose) == (agreement.round(), agreement.step()) {
            let stamp = timing::stamp(&self.config.timing, self.chain.head.timestamp_ms, self.now);
            let block = self.build_block(self.me, stamp);
            self.append_to_wal_and_handle(WalEntry::Value { round, block });
        }
    }

    /// Builds and executes the next block, filled from the mempool.
    pub(super) fn build_block(&mut self, proposer: AuthorityId, timestamp_ms: Time) -> Block {
        self.executed = true;
        let Chain { network, store, head, tree } = &self.chain;
        let evidence = self.evidence.clone();
        let beacon = round_secret(&network.genesis, self.height());
        let draft = Draft { timestamp_ms, proposer, evidence, transactions: Vec::new(), beacon };

        // The builder takes transactions from the mempool, best first, and reports those that have become invalid.
        let mut selection = self.mempool.offer(store, self.height());
        let (block, outcome) = execute::build_from(network, head, store, tree, draft, &mut selection);
        self.mempool.discard(selection.into_causes());

        // Keep the outcome, so that the block need not be executed again when it is decided.
        let candidate =
            Candidate { block: block.clone(), result: Some(Ok(outcome)), checked: BTreeSet::new() };
        self.current.blocks.insert(block.id(), candidate);

        block
    }

    /// Whether a proposed block may be prevoted.
    pub(super) fn check_block(&mut self, proposal: &Proposal, block: Block) -> Validity {
        let author = block.header.proposer;
        let timestamp = block.header.timestamp_ms;

        if let Err(reason) = self.execute(proposal.value, block) {
            self.outgoing.push(Outgoing::InvalidProposal { proposer: proposal.proposer, reason });
            Validity::Invalid
        } else if proposal.valid_round.is_none() && author != proposal.proposer {
            // A proposer may propose another authority's block only if a quorum prevoted for that block in an earlier
            // round.
            Validity::Invalid
        } else if timing::is_timely(&self.config.timing, timestamp, self.now) {
            Validity::Valid
        } else {
            Validity::Untimely
        }
    }

    /// Executes a block, unless the result is known, and keeps the result.
    pub(super) fn execute(&mut self, id: BlockId, block: Block) -> Result<(), taonet_chain::BlockError> {
        let known = self.current.blocks.remove(&id).and_then(|candidate| candidate.result);
        let result = known.unwrap_or_else(|| {
            self.executed = true;
            self.outcome_of(&block)
        });

        // Execution has checked the signatures of the block's transactions. Remember those that have not arrived by
        // gossip yet, so that they are not checked again when they do.
        let verdict = result.as_ref().map(drop).map_err(Clone::clone);
        let ids = result.iter().flat_map(|outcome| &outcome.receipts).map(|receipt| receipt.transaction);
        let checked = ids.filter(|id| !self.mempool.contains(id)).collect();

        self.current.blocks.insert(id, Candidate { block, result: Some(result), checked });
        verdict
    }

    fn outcome_of(&self, block: &Block) -> Result<Outcome, taonet_chain::BlockError> {
        // The mempool has checked the signatures of its transactions already.
        let is_checked = |id: &Hash| self.mempool.contains(id);
        let Chain { network, store, head, tree } = &self.chain;
        execute::execute_with(network, head, store, tree, block, &is_checked)
    }

    /// Commits the decided block and enters the next height. This is the only caller of [`Store::commit`].
    pub(super) fn commit(&mut self, value: BlockId) {
        // The certificate proves the decision with the precommits of a quorum. Either it came with the block from a
        // peer, or this node has collected the votes itself.
        let received = self.current.certificate.take();
        let is_received = received.is_some();
        let certificate = received.or_else(|| tendermint::certificate(&self.current.agreement));

        let candidate = self.current.blocks.remove(&value);
        let (Some(Candidate { block, result, .. }), Some(certificate)) = (candidate, certificate) else {
            // The agreement decides a block only if this node has the block and a certificate, so this is a bug. The
            // height would never end, and nobody would know why.
            return self.halt(taonet_chain::BlockError::OtherBlock);
        };

        // If the operator has named the block of this height, no other one is accepted.
        if self.config.trust.is_some_and(|(height, id)| height == self.height() && id != value) {
            return self.halt(taonet_chain::BlockError::NotTrusted);
        }

        // After a crash, the log restores the block but not its outcome, so the block is executed again.
        let outcome = match result.unwrap_or_else(|| self.outcome_of(&block)) {
            Ok(outcome) => outcome,
            Err(reason) => return self.halt(reason),
        };

        let head = taonet_chain::next_head(&block, &outcome);
        let block = CommittedBlock { block, certificate };
        self.review_signatures(&block, is_received);

        // The block, the changes to the state and the next height's log are stored in one atomic write.
        let log = self.next_log();
        self.chain.store.commit(&block, &outcome, &log);
        self.take_attendance(&block, is_received);

        // A series of received or mined blocks is synced to disk only once, at the end. Blocks lost in a crash can be
        // requested or mined again.
        self.must_sync |= self.received.is_none() && !self.mining;
        self.has_unsynced_blocks = true;

        // Bring the Merkle tree up to date, and tell the program that runs the replica.
        self.chain.tree.apply(outcome.delta);
        let committed = Arc::new(Committed {
            block,
            id: head.id,
            receipts: outcome.receipts,
            events: outcome.events,
            authorities: outcome.authorities,
        });
        self.outgoing.push(Outgoing::Committed(Arc::clone(&committed)));

        self.enter(head, log, Some(&committed.block.block), is_received);
    }

    /// Reports that the authorities decided a block which is invalid at this node.
    pub(super) fn halt(&mut self, reason: taonet_chain::BlockError) {
        self.received = None;
        self.outgoing.push(Outgoing::Halted { height: self.height(), reason });
    }

    /// Enters the height after `head`, whose `log` is stored already. `settled` is the block at the head; `None` if the
    /// head came with a snapshot. `is_received` is true unless this node has collected the precommits itself.
    pub(super) fn enter(
        &mut self,
        head: Head,
        log: Vec<WalEntry>,
        settled: Option<&Block>,
        is_received: bool,
    ) {
        self.chain.head = head;

        // A height normally begins with an empty log. A node that is still recovering a lost log begins with a marker
        // instead, and does not sign.
        let has_recovered = log.is_empty() && !self.has_whole_log();
        self.signing = if log.is_empty() { SigningState::Voting } else { SigningState::Lost };
        self.wal_checksum = LogChecksum::of(&log);
        self.backoff.on_new_height();

        // Remove what the block has settled from the mempool and from the evidence.
        let height = self.chain.next_height();
        self.mempool.settle(settled.into_iter().flat_map(|block| &block.transactions), height);
        let waiting = self.mempool.recheck(&self.chain.store, height);
        self.outgoing.extend(waiting.into_iter().map(Message::Transaction).map(Outgoing::Broadcast));
        self.drop_evidence(settled.map_or(&[][..], |block| &block.evidence), height);

        if is_received {
            self.follow_chain_clock();
        }
        self.end_controls_if_restricted();

        // Every height has an agreement of its own, which begins in round 0.
        let agreement = self.chain.agreement(self.signing.may_sign().then_some(self.me));
        self.current = CurrentHeight::new(agreement, self.now);
        self.replay_wal(log);
        if settled.is_none() {
            self.note_unseen_blocks();
        }
        if has_recovered {
            self.announce_recovery();
        }

        // Wait for the next block's time, and handle the messages of peers that got here first.
        if !self.mining {
            self.await_start();
        }
        self.use_early_messages();
    }

    /// Begins the height in progress again as an observer. The network has decided it long ago.
    pub(super) fn leave_height(&mut self) {
        self.current = CurrentHeight::new(self.chain.agreement(None), self.now);
        for entry in self.signing.initial_log(self.me) {
            self.append_to_wal_and_handle(entry);
        }

        self.must_sync = true;
        self.await_start();
    }
}
