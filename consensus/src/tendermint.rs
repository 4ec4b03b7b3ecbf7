//! Agreement on one height: Algorithm 1 of "The latest gossip on BFT consensus" (arXiv 1807.04938).
//!
//! Read this file alongside page 6 of the paper. Each `upon` clause of the paper is a method in `rules.rs`. Comments
//! cite the paper's line numbers: L55 means line 55. The state machine stores the messages. After every input, it tries
//! the clauses in a fixed order until none applies.
//!
//! There is no clock, key or network here. Requests to sign, send, build or wait are returned as [`Output`]. All events
//! arrive as an [`Input`], including the node's own proposals and votes. The caller must have checked their signatures.
//! Start reading at `Agreement::handle`, which `replica/agreement.rs` calls. `votes.rs` stores and counts the messages
//! of each round.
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
//! 6. *An authority can abstain* from the first rounds, because it has lost its log ([`crate::double_sign_guard`]). It
//!    then counts towards the timers of L34 and L47, as it would by voting nil. Nodes do not forward an abstention, so
//!    it counts only after the node's own vote: a node that leaves a round because of it owes the others nothing.

mod joining;
mod rules;
mod votes;

#[cfg(test)]
mod tests;

use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    AuthorityId, AuthoritySet, BlockId, Certificate, Evidence, Hash, Proposal, Signature, Vote, VoteKind,
};
use votes::Window;

pub use votes::Validity;
#[cfg(test)]
pub(crate) use votes::{ROUNDS_AHEAD, ROUNDS_BEHIND};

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
pub enum Input {
    /// The slot of this height has begun.
    Start,
    /// The block that was built in response to [`Output::Build`].
    Value { round: u32, value: BlockId },
    /// A signed proposal and the validity of its block. The signatures of its polka were checked too.
    Proposal(Proposal, Validity),
    /// A signed vote.
    Vote(Vote),
    /// A timeout requested by [`Output::Schedule`] has expired.
    Timeout { round: u32, step: Step },
    /// A valid certificate of this round, for a block that the node has.
    Certified { round: u32, value: BlockId },
    /// An authority signs nothing in the rounds before `below`.
    Abstain { authority: AuthorityId, below: u32 },
    /// An observer votes from now on. It skips to `round`, and is locked on an unknown block in the round `locked`.
    Join { me: AuthorityId, round: u32, locked: Option<u32> },
}

/// An action that the node must take.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Output {
    /// Build a block and return it as [`Input::Value`].
    Build { round: u32 },
    /// Sign a proposal, send it, and return it as an input. If the block is proposed again, `justification` holds the
    /// earlier round in which the block had a polka, and the prevotes of that polka.
    Propose { round: u32, value: BlockId, justification: Option<(u32, Vec<Vote>)> },
    /// Sign a vote, send it, and return it as an input. A `value` of `None` is a vote for nil.
    Vote { round: u32, kind: VoteKind, value: Option<BlockId> },
    /// Return [`Input::Timeout`] when the timeout of this step expires.
    Schedule { round: u32, step: Step },
    /// The height is decided. This is the last output.
    Decide { round: u32, value: BlockId },
    /// An authority signed two different messages. Reported once per authority, round and kind.
    Equivocation(Box<Evidence>),
}

/// The round in which a node has last precommitted a value, and that value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Lock {
    round: u32,
    /// `None` if the node has lost its log, and knows only the round (`joining.rs`).
    value: Option<BlockId>,
}

/// A value that had a polka, and the polka.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ValidValue {
    round: u32,
    value: BlockId,
    polka: Vec<Vote>,
}

/// The state machine of one height at one authority or observer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agreement {
    /// This node's id if it votes; `None` if it only observes.
    me: Option<AuthorityId>,
    genesis: Hash,
    height: u64,
    authorities: AuthoritySet,
    // The paper's variables: `round_p`, `step_p`, `(lockedRound_p, lockedValue_p)` and `(validRound_p, validValue_p)`.
    round: u32,
    step: Step,
    locked: Option<Lock>,
    valid: Option<ValidValue>,
    /// The messages of the rounds around the current one.
    window: Window,
    /// The latest vote of each authority in rounds that are too far ahead for `window`.
    beyond: BTreeMap<AuthorityId, Vote>,
    /// The authorities that abstain, each with the first round in which it votes.
    abstentions: BTreeMap<AuthorityId, u32>,
    decided: Option<(u32, BlockId)>,
}

impl Agreement {
    /// Creates the state machine for `height`. `genesis` identifies the network.
    pub fn new(me: Option<AuthorityId>, genesis: Hash, height: u64, authorities: AuthoritySet) -> Agreement {
        Agreement {
            me: me.filter(|me| authorities.power(me) > 0),
            genesis,
            height,
            authorities,
            round: 0,
            step: Step::Waiting,
            locked: None,
            valid: None,
            window: Window::default(),
            beyond: BTreeMap::new(),
            abstentions: BTreeMap::new(),
            decided: None,
        }
    }

    /// From now on `me` votes, if it is an authority. Votes that were skipped while observing are not sent later.
    pub(crate) fn join(&mut self, me: AuthorityId) {
        self.me = Some(me).filter(|me| self.authorities.power(me) > 0);
    }

    /// Handles an input and adds the resulting actions to `out`.
    pub fn handle(&mut self, input: Input, out: &mut Vec<Output>) {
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

    fn keep_proposal(&mut self, proposal: Proposal, validity: Validity, out: &mut Vec<Output>) {
        let expected = self.proposer(proposal.round);
        if proposal.height != self.height || expected != Some(proposal.proposer) {
            return;
        }

        if let Some(round) = self.window.at(self.round, proposal.round) {
            let evidence = round.add_proposal(&proposal, validity);
            out.extend(evidence.map(|evidence| Output::Equivocation(Box::new(evidence))));
            self.count_polka(proposal, out);
        }
    }

    /// Deviation 1: the prevotes in a proposal count as a polka, even if this node first saw different votes from the
    /// same authorities.
    fn count_polka(&mut self, proposal: Proposal, out: &mut Vec<Output>) {
        let voters = proposal.polka.iter().map(|vote| &vote.voter);
        let is_polka = has_consistent_polka(&proposal) && self.authorities.is_quorum(self.power_of(voters));
        if !is_polka {
            return;
        }
        let Some(valid_round) = proposal.valid_round else { return };

        if let Some(round) = self.window.at(self.round, proposal.round) {
            round.justified.insert((valid_round, proposal.value));
        }

        for vote in proposal.polka {
            self.keep_vote(vote, out);
        }
    }

    fn keep_vote(&mut self, vote: Vote, out: &mut Vec<Output>) {
        let power = self.authorities.power(&vote.voter);
        if vote.height != self.height || power == 0 {
            return;
        }

        if let Some(round) = self.window.at(self.round, vote.round) {
            let conflict = round.tally_mut(vote.kind).add(vote.clone(), power);
            out.extend(conflict.map(|first| Output::Equivocation(Box::new(Evidence::Votes(first, vote)))));
        } else if vote.round > self.round && self.is_latest(&vote) {
            // The round is too far ahead to be stored in full. The vote can still make this node skip ahead (L55).
            self.beyond.insert(vote.voter, vote);
        }
    }

    /// Whether `vote` is for a later round than the voter's entry in `beyond`.
    fn is_latest(&self, vote: &Vote) -> bool {
        self.beyond.get(&vote.voter).is_none_or(|known| known.round < vote.round)
    }

    /// The authority that proposes in `round`.
    pub fn proposer(&self, round: u32) -> Option<AuthorityId> {
        self.authorities.proposer(&self.genesis, self.height, round)
    }

    /// The total power of these authorities. `ids` must not contain duplicates.
    pub(crate) fn power_of<'a>(&self, ids: impl IntoIterator<Item = &'a AuthorityId>) -> u128 {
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
    pub fn authorities(&self) -> &AuthoritySet {
        &self.authorities
    }

    /// Whether a vote would change anything, so that its signature is worth checking.
    pub fn wants_vote(&self, vote: &Vote) -> bool {
        let counts = vote.height == self.height && self.authorities.power(&vote.voter) > 0;
        let is_new = match self.window.get(vote.round) {
            Some(round) => !round.tally(vote.kind).knows(vote),
            None if Window::covers(self.round, vote.round) => true,
            None => vote.round > self.round && self.is_latest(vote),
        };

        counts && is_new
    }

    /// Whether all messages of `round` are kept. For rounds too far ahead, only the latest vote of each authority is
    /// kept.
    pub(crate) fn is_near(&self, round: u32) -> bool {
        Window::covers(self.round, round)
    }

    /// Whether a proposal would change anything. The proposal must be new, come from the proposer of its round, and be
    /// at most one round ahead. Its round must have fewer than two proposals so far.
    pub fn wants_proposal(&self, proposal: &Proposal) -> bool {
        let is_from_proposer =
            proposal.height == self.height && self.proposer(proposal.round) == Some(proposal.proposer);
        let near =
            proposal.round <= self.round.saturating_add(1) && Window::covers(self.round, proposal.round);
        let is_new = self.window.get(proposal.round).is_none_or(|round| round.wants_proposal(proposal));

        is_from_proposer && near && is_new
    }

    /// Whether exactly this vote, including its signature, was counted.
    pub(crate) fn has_vote(&self, vote: &Vote) -> bool {
        let round = self.window.get(vote.round);
        round.and_then(|round| round.tally(vote.kind).vote_of(&vote.voter)) == Some(vote)
    }

    /// If this node has counted a conflicting vote from the same voter, returns both votes as evidence. The signature
    /// of `vote` must have been checked.
    pub(crate) fn contradiction(&self, vote: &Vote) -> Option<Evidence> {
        let first = self.window.get(vote.round)?.tally(vote.kind).vote_of(&vote.voter)?;
        (first.value != vote.value).then(|| Evidence::Votes(first.clone(), vote.clone()))
    }

    /// The counted votes of one kind in `round`.
    pub fn votes(&self, round: u32, kind: VoteKind) -> impl Iterator<Item = &Vote> {
        self.window.get(round).into_iter().flat_map(move |round| round.tally(kind).votes())
    }

    /// Whether there is a vote or a proposal of any round.
    pub(crate) fn has_messages(&self) -> bool {
        self.signed().next().is_some()
    }

    /// The round and the author of each vote and each proposal.
    pub(crate) fn signed(&self) -> impl Iterator<Item = (u32, &AuthorityId)> {
        let in_window = self.window.iter().flat_map(|(number, round)| {
            let votes =
                round.tally(VoteKind::Prevote).votes().chain(round.tally(VoteKind::Precommit).votes());
            let proposers = round.proposals.iter().map(|(proposal, _)| &proposal.proposer);
            votes.map(|vote| &vote.voter).chain(proposers).map(move |author| (number, author))
        });

        self.beyond.iter().map(|(voter, vote)| (vote.round, voter)).chain(in_window)
    }

    /// The first proposal seen in `round`.
    pub fn proposal(&self, round: u32) -> Option<&Proposal> {
        self.window.get(round).and_then(|round| round.proposals.first()).map(|(proposal, _)| proposal)
    }

    /// The blocks that are still needed: the proposed blocks, the locked value and the valid value.
    pub(crate) fn blocks(&self) -> impl Iterator<Item = BlockId> {
        let proposed = self.window.iter().flat_map(|(_, round)| round.proposals.iter());
        let held = self.valid.iter().map(|valid| valid.value).chain(self.locked.and_then(|lock| lock.value));
        proposed.map(|(proposal, _)| proposal.value).chain(held)
    }

    /// The certificate of the decision.
    pub(crate) fn certificate(&self) -> Option<Certificate> {
        let (round, value) = self.decided?;
        let tally = self.window.get(round)?.tally(VoteKind::Precommit);
        let precommit = |id: &AuthorityId| tally.vote_of(id).filter(|vote| vote.value == Some(value));
        self.certify(round, value, |id| precommit(id).map(|vote| vote.signature))
    }

    /// Builds a certificate for `value`. Adds precommits in the order of the authorities, and stops once they form a
    /// quorum.
    pub(crate) fn certify(
        &self,
        round: u32,
        value: BlockId,
        precommit: impl Fn(&AuthorityId) -> Option<Signature>,
    ) -> Option<Certificate> {
        let mut power = 0;
        let mut signatures = Vec::new();

        for authority in self.authorities.iter() {
            if self.authorities.is_quorum(power) {
                break;
            }
            if let Some(signature) = precommit(&authority.id) {
                power += u128::from(authority.power);
                signatures.push((authority.id, signature));
            }
        }

        let certificate = Certificate { height: self.height, round, value, signatures };
        self.authorities.is_quorum(power).then_some(certificate)
    }
}

/// Whether a proposal's polka is well formed. All votes must be prevotes for the proposed block in `valid_round`. That
/// round must be earlier than the proposal's round, and no voter may appear twice. Without a `valid_round`, the polka
/// must be empty.
pub(crate) fn has_consistent_polka(proposal: &Proposal) -> bool {
    let Some(valid_round) = proposal.valid_round else { return proposal.polka.is_empty() };

    let expected = (proposal.height, valid_round, VoteKind::Prevote, Some(proposal.value));
    let fits = |vote: &Vote| (vote.height, vote.round, vote.kind, vote.value) == expected;
    let voters: BTreeSet<_> = proposal.polka.iter().map(|vote| vote.voter).collect();
    valid_round < proposal.round && proposal.polka.iter().all(fits) && voters.len() == proposal.polka.len()
}
