//! Agreement on one height: Algorithm 1 of "The latest gossip on BFT consensus" (arXiv 1807.04938).
//!
//! Read this file alongside page 6 of the paper. Each `upon` clause of the paper is a method in `rules.rs`. Comments
//! cite the paper's line numbers: L55 means line 55. The state machine stores the messages. After every input, it tries
//! the clauses in a fixed order until none applies.
//!
//! There is no clock, key or network here. Requests to sign, send, build or wait are returned as [`Output`]. All events
//! arrive as an [`Input`], including the node's own proposals and votes. The caller must have checked their signatures.
//! Start reading at [`Agreement::handle`]. `votes.rs` stores and counts the messages of each round, and
//! [`Authorities`] says what a quorum is and who proposes.
//!
//! The minimal network and the full one both use this crate. Each names its own types in a [`Context`].
//!
//! Deviations from the paper:
//! 1. *A proposal contains its proof.* A value that is proposed again comes with its *polka*: the prevotes of more than
//!    two thirds of the power. These prevotes count even if the node first saw a different vote of the same authority.
//!    The paper assumes that all correct processes see the same messages, which does not hold here if an authority
//!    votes twice. A node could then lock on a value because of prevotes that the other nodes did not count. Without
//!    the attached polka, that node and the others would reject each other's proposals forever.
//! 2. *Memory is bounded.* The node keeps the messages of the current round, the previous `ROUNDS_BEHIND` rounds and
//!    the next `ROUNDS_AHEAD` rounds, with at most two proposals per round. For rounds further ahead, only the latest
//!    vote of each authority is kept (for L55). If a node turns out to need a dropped message, it recovers through
//!    synchronization with its peers.
//! 3. *A timestamp in the future does not make a block invalid.* The node does not prevote for such a block (L22). It
//!    can still lock on the block and decide it, if more than two thirds have accepted the block.
//! 4. *A certificate has the same effect as the precommits that it contains* (L49). This is how a node decides the
//!    blocks that it gets by synchronization.
//! 5. *Only votes make a node skip to a later round* (L55). Proposals do not count for this.
//! 6. *An authority can abstain* from the first rounds, because it has lost its log (`joining.rs`). It then counts
//!    towards the timers of L34 and L47, as it would by voting nil. Nodes do not forward an abstention, so it counts
//!    only after the node's own vote: a node that leaves a round because of it owes the others nothing.

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::float_arithmetic)
)]

mod authorities;
mod context;
mod joining;
mod rules;
mod votes;

#[cfg(test)]
mod tests;

use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::{BTreeMap, BTreeSet};
use votes::{Window, in_window};

pub use authorities::Authorities;
pub use context::{Context, Evidence, Proposal, SignedProposal, SignedVote, Vote, VoteKind};
pub use votes::{ROUNDS_AHEAD, ROUNDS_BEHIND, Validity};

/// The step of a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub enum Step {
    /// The height has not started.
    Waiting,
    /// Waiting for a proposal.
    Propose,
    /// Prevoted; waiting for prevotes.
    Prevote,
    /// Precommitted; waiting for precommits.
    Precommit,
}

/// An event for the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Input<C: Context> {
    /// The slot of this height has begun.
    Start,
    /// The block that was built in response to [`Output::Build`].
    Value { round: u32, value: C::Value },
    /// A signed proposal and the validity of its block. The signatures of its polka were checked too.
    Proposal(C::SignedProposal, Validity),
    /// A signed vote.
    Vote(C::SignedVote),
    /// A timeout requested by [`Output::Schedule`] has expired.
    Timeout { round: u32, step: Step },
    /// A valid certificate of this round, for a block that the node has.
    Certified { round: u32, value: C::Value },
    /// An authority signs nothing in the rounds before `below`.
    Abstain { authority: C::Id, below: u32 },
    /// An observer votes from now on. It skips to `round`, and is locked on an unknown block in the round `locked`.
    Join { me: C::Id, round: u32, locked: Option<u32> },
}

/// An action that the node must take.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Output<C: Context> {
    /// Build a block and return it as [`Input::Value`].
    Build { round: u32 },
    /// Sign a proposal, send it, and return it as an input. If the block is proposed again, `justification` holds the
    /// earlier round in which the block had a polka, and the prevotes of that polka.
    Propose { round: u32, value: C::Value, justification: Option<(u32, Vec<C::SignedVote>)> },
    /// Sign a vote, send it, and return it as an input. A `value` of `None` is a vote for nil.
    Vote { round: u32, kind: VoteKind, value: Option<C::Value> },
    /// Return [`Input::Timeout`] when the timeout of this step expires.
    Schedule { round: u32, step: Step },
    /// The height is decided. This is the last output.
    Decide { round: u32, value: C::Value },
    /// An authority signed two different messages. Reported once per authority, round and kind.
    Equivocation(Box<Evidence<C>>),
}

/// The round in which a node has last precommitted a value, and that value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Lock<C: Context> {
    round: u32,
    /// `None` if the node has lost its log, and knows only the round (`joining.rs`).
    value: Option<C::Value>,
}

/// A value that had a polka, and the polka.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ValidValue<C: Context> {
    round: u32,
    value: C::Value,
    polka: Vec<C::SignedVote>,
}

/// The state machine of one height at one authority or observer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agreement<C: Context> {
    /// This node's id if it votes; `None` if it only observes.
    me: Option<C::Id>,
    genesis: C::Value,
    height: u64,
    authorities: C::Authorities,
    // The paper's variables: `round_p`, `step_p`, `(lockedRound_p, lockedValue_p)` and `(validRound_p, validValue_p)`.
    round: u32,
    step: Step,
    locked: Option<Lock<C>>,
    valid: Option<ValidValue<C>>,
    /// The messages of the rounds around the current one.
    window: Window<C>,
    /// The latest vote of each authority in rounds that are too far ahead for `window`.
    beyond: BTreeMap<C::Id, C::SignedVote>,
    /// The authorities that abstain, each with the first round in which it votes.
    abstentions: BTreeMap<C::Id, u32>,
    decided: Option<(u32, C::Value)>,
}

impl<C: Context> Agreement<C> {
    /// Creates the state machine for `height`. `genesis` identifies the network.
    pub fn new(me: Option<C::Id>, genesis: C::Value, height: u64, authorities: C::Authorities) -> Self {
        Agreement {
            me: me.filter(|me| authorities.power(me) > 0),
            genesis,
            height,
            authorities,
            round: 0,
            step: Step::Waiting,
            locked: None,
            valid: None,
            window: Window::new(),
            beyond: BTreeMap::new(),
            abstentions: BTreeMap::new(),
            decided: None,
        }
    }

    /// From now on `me` votes, if it is an authority. Votes that were skipped while observing are not sent later.
    pub fn join(&mut self, me: C::Id) {
        self.me = Some(me).filter(|me| self.authorities.power(me) > 0);
    }

    /// Handles an input and adds the resulting actions to `out`.
    pub fn handle(&mut self, input: Input<C>, out: &mut Vec<Output<C>>) {
        if self.decided.is_some() {
            return;
        }

        match input {
            Input::Start if self.step == Step::Waiting => self.start_round(0, out),
            Input::Start => {}
            Input::Value { round, value } => self.propose_new(round, value, out),
            Input::Proposal(proposal, validity) => self.keep_proposal(proposal, validity, out),
            Input::Vote(vote) => self.keep_vote(vote, out),
            Input::Timeout { round, step } => self.on_timeout(round, step, out),
            Input::Certified { round, value } => self.decide(round, value, out),
            Input::Abstain { authority, below } => drop(self.abstentions.insert(authority, below)),
            Input::Join { me, round, locked } => self.join_late(me, round, locked, out),
        }

        // Apply the paper's `upon` clauses until none applies any more.
        while self.decided.is_none() && self.fire(out) {}
    }

    fn keep_proposal(&mut self, signed: C::SignedProposal, validity: Validity, out: &mut Vec<Output<C>>) {
        let proposal = signed.content();
        let expected = self.proposer(proposal.round);
        if proposal.height != self.height || expected != Some(proposal.proposer) {
            return;
        }

        if let Some(round) = self.window.at(self.round, proposal.round) {
            let evidence = round.add_proposal(&signed, validity);
            out.extend(evidence.map(|evidence| Output::Equivocation(Box::new(evidence))));
            self.count_polka(&signed, out);
        }
    }

    /// Deviation 1: the prevotes in a proposal count as a polka, even if this node first saw different votes from the
    /// same authorities.
    fn count_polka(&mut self, signed: &C::SignedProposal, out: &mut Vec<Output<C>>) {
        let proposal = signed.content();
        let Some(valid_round) = proposal.valid_round else { return };
        if !self.is_justified(signed) {
            return;
        }

        if let Some(round) = self.window.at(self.round, proposal.round) {
            round.justified.insert((valid_round, proposal.value));
        }

        for vote in signed.polka() {
            self.keep_vote(vote.clone(), out);
        }
    }

    fn keep_vote(&mut self, signed: C::SignedVote, out: &mut Vec<Output<C>>) {
        let vote = signed.content();
        let power = self.authorities.power(&vote.voter);
        if vote.height != self.height || power == 0 {
            return;
        }

        if let Some(round) = self.window.at(self.round, vote.round) {
            let conflict = round.tally_mut(vote.kind).add(signed.clone(), power);
            out.extend(conflict.map(|first| Output::Equivocation(Box::new(Evidence::Votes(first, signed)))));
        } else if vote.round > self.round && self.is_latest(&vote) {
            // The round is too far ahead to be stored in full. The vote can still make this node skip ahead (L55).
            self.beyond.insert(vote.voter, signed);
        }
    }

    /// Whether `vote` is for a later round than the voter's entry in `beyond`.
    fn is_latest(&self, vote: &Vote<C>) -> bool {
        self.beyond.get(&vote.voter).is_none_or(|known| known.content().round < vote.round)
    }

    /// The authority that proposes in `round`.
    pub fn proposer(&self, round: u32) -> Option<C::Id> {
        self.authorities.proposer(&self.genesis, self.height, round)
    }

    /// The total power of these authorities. `ids` must not contain duplicates.
    pub fn power_of<'a>(&self, ids: impl IntoIterator<Item = &'a C::Id>) -> u128
    where
        C::Id: 'a,
    {
        ids.into_iter().map(|id| u128::from(self.authorities.power(id))).sum()
    }

    /// The height in progress.
    pub fn height(&self) -> u64 {
        self.height
    }

    /// The current round.
    pub fn round(&self) -> u32 {
        self.round
    }

    /// The current step.
    pub fn step(&self) -> Step {
        self.step
    }

    /// The authorities of this height.
    pub fn authorities(&self) -> &C::Authorities {
        &self.authorities
    }

    /// Whether a vote would change anything, so that its signature is worth checking.
    pub fn wants_vote(&self, signed: &C::SignedVote) -> bool {
        let vote = signed.content();
        let counts = vote.height == self.height && self.authorities.power(&vote.voter) > 0;
        let is_new = match self.window.get(vote.round) {
            Some(round) => !round.tally(vote.kind).knows(&vote),
            None if in_window(self.round, vote.round) => true,
            None => vote.round > self.round && self.is_latest(&vote),
        };

        counts && is_new
    }

    /// Whether all messages of `round` are kept. For rounds too far ahead, only the latest vote of each authority is
    /// kept.
    pub fn is_near(&self, round: u32) -> bool {
        in_window(self.round, round)
    }

    /// Whether a proposal would change anything. The proposal must be new, come from the proposer of its round, and be
    /// at most one round ahead. Its round must have fewer than two proposals so far.
    pub fn wants_proposal(&self, signed: &C::SignedProposal) -> bool {
        let proposal = signed.content();
        let is_from_proposer =
            proposal.height == self.height && self.proposer(proposal.round) == Some(proposal.proposer);
        let near = proposal.round <= self.round.saturating_add(1) && in_window(self.round, proposal.round);
        let is_new = self.window.get(proposal.round).is_none_or(|round| round.wants_proposal(&proposal));

        is_from_proposer && near && is_new
    }

    /// Whether exactly this vote, including its signature, was counted.
    pub fn has_vote(&self, signed: &C::SignedVote) -> bool {
        self.counted(&signed.content()) == Some(signed)
    }

    /// If this node has counted a conflicting vote from the same voter, returns both votes as evidence. The signature
    /// must have been checked.
    pub fn contradiction(&self, signed: &C::SignedVote) -> Option<Evidence<C>> {
        let vote = signed.content();
        let first = self.counted(&vote)?;
        (first.content().value != vote.value).then(|| Evidence::Votes(first.clone(), signed.clone()))
    }

    /// The counted vote with the same round, kind and voter as `vote`.
    fn counted(&self, vote: &Vote<C>) -> Option<&C::SignedVote> {
        self.window.get(vote.round)?.tally(vote.kind).vote_of(&vote.voter)
    }

    /// The counted votes of one kind in `round`.
    pub fn votes(&self, round: u32, kind: VoteKind) -> impl Iterator<Item = &C::SignedVote> {
        self.window.get(round).into_iter().flat_map(move |round| round.tally(kind).votes())
    }

    /// Whether there is a vote or a proposal of any round.
    pub fn has_messages(&self) -> bool {
        self.signed().next().is_some()
    }

    /// The round and the author of each vote and each proposal.
    pub fn signed(&self) -> impl Iterator<Item = (u32, C::Id)> {
        let near = self.window.iter().flat_map(|(number, round)| {
            let voters = round.votes().map(|vote| vote.voter);
            let proposers = round.proposed().map(|(proposal, _)| proposal.proposer);
            voters.chain(proposers).map(move |author| (number, author))
        });

        self.beyond.iter().map(|(voter, vote)| (vote.content().round, *voter)).chain(near)
    }

    /// The first proposal seen in `round`.
    pub fn proposal(&self, round: u32) -> Option<&C::SignedProposal> {
        self.window.get(round).and_then(|round| round.proposals.first()).map(|(proposal, _)| proposal)
    }

    /// The blocks that are still needed: the proposed blocks, the locked value and the valid value.
    pub fn blocks(&self) -> impl Iterator<Item = C::Value> {
        let proposed = self.window.iter().flat_map(|(_, round)| round.proposed());
        let held = self.valid.iter().map(|valid| valid.value).chain(self.locked.and_then(|lock| lock.value));
        proposed.map(|(proposal, _)| proposal.value).chain(held)
    }

    /// The *certificate* of the decision: as few of its precommits as make a quorum.
    pub fn certificate(&self) -> Option<Vec<C::SignedVote>> {
        let (round, value) = self.decided?;
        let tally = self.window.get(round)?.tally(VoteKind::Precommit);
        self.collect_quorum(|id| {
            tally.vote_of(id).filter(|vote| vote.content().value == Some(value)).cloned()
        })
    }

    /// Asks the authorities in order for a `contribution`, and stops once those that have one form a quorum.
    pub fn collect_quorum<T>(&self, contribution: impl Fn(&C::Id) -> Option<T>) -> Option<Vec<T>> {
        let mut sum = 0;
        let mut collected = Vec::new();

        for (id, power) in self.authorities.powers() {
            if let Some(item) = contribution(&id) {
                sum += u128::from(power);
                collected.push(item);
            }
            if self.authorities.is_quorum(sum) {
                return Some(collected);
            }
        }

        None
    }

    /// Whether `votes` prove that `value` was decided at this height: they are the precommits of a quorum, in one
    /// round. The caller must check their signatures.
    pub fn is_certificate(&self, value: C::Value, votes: &[C::SignedVote]) -> bool {
        let Some(round) = votes.first().map(|vote| vote.content().round) else { return false };
        all_say::<C>(votes, self.height, round, VoteKind::Precommit, value) && self.are_quorum(votes)
    }

    /// Whether a proposal has the polka that it needs: none for a new block, and that of its `valid_round` for a block
    /// that is proposed again. The caller must check the signatures.
    pub fn is_justified(&self, signed: &C::SignedProposal) -> bool {
        let is_new = signed.content().valid_round.is_none();
        has_consistent_polka(signed) && (is_new || self.are_quorum(signed.polka()))
    }

    /// Whether the voters of `votes`, who must all differ, are a quorum.
    fn are_quorum(&self, votes: &[C::SignedVote]) -> bool {
        let powers = votes.iter().map(|vote| self.authorities.power(&vote.content().voter));
        self.authorities.is_quorum(powers.map(u128::from).sum())
    }
}

/// Whether a proposal's polka is well formed. All votes must be prevotes for the proposed block in `valid_round`. That
/// round must be earlier than the proposal's round, and no voter may appear twice. Without a `valid_round`, the polka
/// must be empty.
pub fn has_consistent_polka<C: Context>(signed: &impl SignedProposal<C>) -> bool {
    let Proposal { height, round, value, valid_round, .. } = signed.content();
    let Some(valid_round) = valid_round else { return signed.polka().is_empty() };

    valid_round < round && all_say::<C>(signed.polka(), height, valid_round, VoteKind::Prevote, value)
}

/// Whether all `votes` have these contents, and no voter appears twice.
fn all_say<C: Context>(
    votes: &[C::SignedVote],
    height: u64,
    round: u32,
    kind: VoteKind,
    value: C::Value,
) -> bool {
    let mut voters = BTreeSet::new();
    votes.iter().map(SignedVote::content).all(|vote| {
        let expected = Vote { height, round, kind, value: Some(value), voter: vote.voter };
        vote == expected && voters.insert(vote.voter)
    })
}
