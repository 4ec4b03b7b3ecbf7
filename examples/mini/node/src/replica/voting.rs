//! How the nodes agree on one block: Tendermint.
//!
//! The vote goes in *rounds*. A *quorum* is a group of authorities with more than two thirds of the power.
//!
//! 1. One authority *proposes* a block. The more stake it has, the more often it is its turn.
//! 2. Each authority runs the block, and *prevotes* for it. If none comes in time, or it is invalid, it prevotes *nil*.
//! 3. An authority that sees a quorum of prevotes for the block *precommits* it. It also *locks* on the block: in later
//!    rounds it supports no other, unless a quorum has done so since.
//! 4. A quorum of precommits decides the block. Without one, the next round begins.
//!
//! Two quorums always share more than a third of the power. So two blocks can win at one height only if that much power
//! breaks its word. This is why a decided block is final.
//!
//! None of these rules is in this file. They are in [`Agreement`], which takes [`Input`]s and answers with [`Output`]s.
//! This file does what the rules cannot do: it checks signatures, builds and runs blocks, signs, and sets timers.
//!
//! # The log
//!
//! An honest node could break its word too, by crashing and forgetting what it has signed. So it writes each event to
//! its disk *before* the rules see it. After a crash, it shows them the same events again. They have no clock and no
//! randomness, so they arrive at the same votes and the same lock.

use super::Replica;
use crate::message::{Message, Mini, Powers, SignedProposal, SignedVote, has_hash};
use crate::store::Event;
use anyhow::{Context, Result};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant, UNIX_EPOCH};
use taonet_mini_ledger::{Account, Block, Executed, Hash, Ledger};
use taonet_tendermint::{Agreement, Input, Output, Proposal, Step, Validity, Vote};

/// How long a node waits for the others in a step of the first round. Each later round waits that much longer, so the
/// time is eventually enough, however slow the network is.
const TIMEOUT: Duration = Duration::from_millis(500);

/// The vote on one block. A node forgets all this once the block is decided.
pub(super) struct Voting {
    /// The rules, and what they remember.
    pub(super) agreement: Agreement<Mini>,
    /// What the rules have asked for, and the node has not done yet.
    outputs: Vec<Output<Mini>>,
    /// The valid blocks that were proposed. The rules know only their hashes.
    blocks: BTreeMap<Hash, Executed>,
    /// When to stop waiting in which round and step, earliest first.
    timers: BTreeSet<(Instant, u32, Step)>,
}

impl Voting {
    /// The vote on the block after `ledger`. If `me` is not an authority, the rules follow the vote without voting.
    pub(super) fn new(ledger: &Ledger, me: Account, block_time: Duration) -> Result<Voting> {
        let state = &ledger.state;
        let powers = state.authorities.iter().map(|&authority| (authority, state.power(authority)));
        let agreement = Agreement::new(Some(me), ledger.genesis, state.height + 1, Powers(powers.collect()));

        // A vote starts when the clock next shows a multiple of the block time. So all nodes start together.
        let past_multiple = UNIX_EPOCH.elapsed()?.as_nanos() % block_time.as_nanos();
        let start = Instant::now() + block_time - Duration::from_nanos_u128(past_multiple);

        let timers = BTreeSet::from([(start, 0, Step::Waiting)]);
        Ok(Voting { agreement, outputs: Vec::new(), blocks: BTreeMap::new(), timers })
    }

    fn handle(&mut self, input: Input<Mini>) {
        self.agreement.handle(input, &mut self.outputs);
    }
}

// First the way from the world to the rules.
impl Replica {
    /// When to call [`Replica::time_out`]. If no timer is set, any later time will do.
    pub fn deadline(&self) -> Instant {
        self.voting.timers.first().map_or(Instant::now() + TIMEOUT, |(deadline, _, _)| *deadline)
    }

    /// Ends the earliest wait.
    pub fn time_out(&mut self) -> Result<()> {
        if let Some((_, round, step)) = self.voting.timers.pop_first() {
            self.record(Event::Timeout(round, step))?;
        }
        self.follow_rules()
    }

    pub(super) fn hear_proposal(&mut self, signed: SignedProposal, block: Block) -> Result<()> {
        // The rules want a message that is about this height, is new, and comes from the right authority. A block that
        // is proposed again is justified if it comes with a quorum of prevotes from an earlier round.
        let agreement = &self.voting.agreement;
        let counts = agreement.wants_proposal(&signed) && agreement.is_justified(&signed);

        if counts && has_hash(&block, signed.proposal.value) && signed.is_authentic(self.ledger.genesis) {
            self.record(Event::Proposal(signed, block))?;
        }
        Ok(())
    }

    pub(super) fn hear_vote(&mut self, signed: SignedVote) -> Result<()> {
        // Votes for distant rounds are left out, or one authority could fill the log with them.
        let agreement = &self.voting.agreement;
        let counts = agreement.wants_vote(&signed) && agreement.is_near(signed.vote.round);

        if counts && signed.is_authentic(self.ledger.genesis) {
            self.record(Event::Vote(signed))?;
        }
        Ok(())
    }

    /// First the disk, then the rules. Whatever the node signs because of an event, the log can explain it.
    fn record(&mut self, event: Event) -> Result<()> {
        self.store.append(&event)?;
        self.apply(event);
        Ok(())
    }

    /// Brings the rules back to where they were before a crash.
    pub(super) fn resume_voting(&mut self) -> Result<()> {
        for event in self.store.log()? {
            self.apply(event);
        }

        // The outputs had to wait until now. Early in the log the rules may ask for a block, and only a later event
        // tells them that this node has already proposed one. Votes are simply signed again, and come out the same.
        self.follow_rules()
    }

    fn apply(&mut self, event: Event) {
        let input = match event {
            Event::Timeout(_, Step::Waiting) => Input::Start,
            Event::Timeout(round, step) => Input::Timeout { round, step },
            Event::Vote(signed) => Input::Vote(signed),
            Event::Proposal(signed, block) => match self.ledger.execute(&block) {
                Ok(executed) => {
                    self.voting.blocks.insert(signed.proposal.value, executed);
                    Input::Proposal(signed, Validity::Valid)
                }
                Err(error) => {
                    eprintln!("warning: {} proposed an invalid block: {error}", signed.proposal.proposer);
                    Input::Proposal(signed, Validity::Invalid)
                }
            },
        };
        self.voting.handle(input);
    }

    // Now the way back, from the rules to the world.

    /// Does what the rules ask for, until nothing is left. One output can lead to more.
    pub(super) fn follow_rules(&mut self) -> Result<()> {
        while !self.voting.outputs.is_empty() {
            let output = self.voting.outputs.remove(0);
            self.perform(output)?;
        }
        Ok(())
    }

    fn perform(&mut self, output: Output<Mini>) -> Result<()> {
        let me = self.key.account();
        let genesis = self.ledger.genesis;
        let height = self.voting.agreement.height();

        match output {
            Output::Build { round } => {
                let candidates: Vec<_> = self.mempool.values().cloned().collect();
                let built = self.ledger.build(me, &candidates);
                let value = built.ledger.head;
                self.voting.blocks.insert(value, built);
                self.voting.handle(Input::Value { round, value });
            }
            // A node hears its own proposals and votes like anybody else's, which also puts them into the log.
            Output::Propose { round, value, justification } => {
                let (valid_round, polka) = justification.unzip();
                let proposal = Proposal { height, round, value, valid_round, proposer: me };
                let signed = SignedProposal::new(&self.key, genesis, proposal, polka.unwrap_or_default());
                let block = self.voting.blocks[&value].block.clone();
                self.hear_proposal(signed.clone(), block.clone())?;
                self.outbox.push(Message::Proposal(signed, block));
            }
            Output::Vote { round, kind, value } => {
                let signed =
                    SignedVote::new(&self.key, genesis, Vote { height, round, kind, value, voter: me });
                self.hear_vote(signed.clone())?;
                self.outbox.push(Message::Vote(signed));
            }
            Output::Schedule { round, step } => {
                self.voting.timers.insert((Instant::now() + TIMEOUT * (round + 1), round, step));
            }
            Output::Decide { value, .. } => {
                let certificate = self.voting.agreement.certificate().context("a decision has no votes")?;
                self.commit(self.voting.blocks[&value].clone(), &certificate)?;
            }
            // The full network puts this evidence into a block, which punishes the authority.
            Output::Equivocation(evidence) => {
                let (authority, height) = evidence.accused();
                eprintln!("warning: {authority} has signed two conflicting messages at height {height}");
            }
        }
        Ok(())
    }
}
