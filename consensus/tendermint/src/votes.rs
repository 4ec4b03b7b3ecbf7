//! The proposals and votes of one height, by round.
//!
//! Rules:
//! 1. Only the first prevote and the first precommit of an authority in a round are counted.
//! 2. A second, different vote is not counted. It is returned once, as evidence of a double vote.
//! 3. Messages are kept for the current round, [`ROUNDS_BEHIND`] past rounds and [`ROUNDS_AHEAD`] future rounds. Each
//!    round holds at most [`PROPOSALS_PER_ROUND`] proposals, and one prevote and one precommit per authority. This
//!    bounds the memory use.
//!
//! This module only stores and counts. `lib.rs` checks the height and the sender of a message before it adds
//! it, and `rules.rs` reads the `Window` to decide what to do next. No signature is checked here.
//!
//! A *polka* is a quorum of prevotes for one block in one round. A block is called a *value*, and labels such as L34
//! are line numbers of the algorithm in the Tendermint paper.

use crate::{Authorities, Context, Evidence, Proposal, SignedProposal, SignedVote, Vote, VoteKind};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::{BTreeMap, BTreeSet};

/// How many past rounds are kept. The precommits of a past round can still decide a block (L49, that is, line 49 of the
/// algorithm in the Tendermint paper). These precommits are needed only until some node decides. Timeouts grow with
/// each round, so the kept rounds cover several minutes.
pub const ROUNDS_BEHIND: u32 = 16;

/// How many future rounds are kept. Connected nodes are at most a few rounds apart.
pub const ROUNDS_AHEAD: u32 = 8;

/// Two proposals are kept per round. Either proposal may be decided, and the two together prove that the proposer
/// signed twice. A third proposal would add nothing.
const PROPOSALS_PER_ROUND: usize = 2;

/// The result of checking a proposed block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Validity {
    /// The block may be prevoted and decided.
    Valid,
    /// The block may be decided, but its timestamp is too far in the future for a prevote now.
    Untimely,
    /// The block breaks a rule of the ledger.
    Invalid,
}

/// The votes of one kind in one round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Tally<C: Context> {
    votes: BTreeMap<C::Id, C::SignedVote>,
    powers: BTreeMap<Option<C::Value>, u128>,
    double_voters: BTreeSet<C::Id>,
}

impl<C: Context> Tally<C> {
    fn new() -> Self {
        Tally { votes: BTreeMap::new(), powers: BTreeMap::new(), double_voters: BTreeSet::new() }
    }

    /// Counts a vote with the power of its voter. If the voter has voted differently before, returns that earlier vote
    /// instead. Each double voter is reported only once.
    pub(super) fn add(&mut self, signed: C::SignedVote, power: u64) -> Option<C::SignedVote> {
        let vote = signed.content();
        let Some(first) = self.votes.get(&vote.voter) else {
            *self.powers.entry(vote.value).or_default() += u128::from(power);
            self.votes.insert(vote.voter, signed);
            return None;
        };

        (first.content().value != vote.value && self.double_voters.insert(vote.voter)).then(|| first.clone())
    }

    /// Whether [`Tally::add`] would change nothing, so that the signature need not be checked.
    pub(super) fn knows(&self, vote: &Vote<C>) -> bool {
        let first = self.votes.get(&vote.voter);
        first.is_some_and(|first| {
            first.content().value == vote.value || self.double_voters.contains(&vote.voter)
        })
    }

    /// The total power of the votes for `value`; `None` stands for nil.
    pub(super) fn power_of(&self, value: Option<C::Value>) -> u128 {
        self.powers.get(&value).copied().unwrap_or(0)
    }

    /// The total power of all counted votes, including the votes for nil.
    pub(super) fn power(&self) -> u128 {
        self.powers.values().sum()
    }

    /// The counted votes, by voter.
    pub(super) fn votes(&self) -> impl Iterator<Item = &C::SignedVote> {
        self.votes.values()
    }

    /// The counted vote of `voter`.
    pub(super) fn vote_of(&self, voter: &C::Id) -> Option<&C::SignedVote> {
        self.votes.get(voter)
    }
}

/// The messages of one round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct RoundMessages<C: Context> {
    /// At most [`PROPOSALS_PER_ROUND`] proposals, with the validity of their blocks.
    pub(super) proposals: Vec<(C::SignedProposal, Validity)>,
    /// The round and value of each polka that was attached to a proposal of this round. It counts even if the tally
    /// of that round has no quorum, which happens if a double voter's other vote arrived here first.
    pub(super) justified: BTreeSet<(u32, C::Value)>,
    /// The prevotes and the precommits, indexed by [`VoteKind`].
    tallies: [Tally<C>; 2],
    /// Whether the prevote timer has started (L34).
    pub(super) prevote_timer: bool,
    /// Whether the polka of this round has been handled (L36).
    pub(super) polka_seen: bool,
    /// Whether the precommit timer has started (L47).
    pub(super) precommit_timer: bool,
}

impl<C: Context> RoundMessages<C> {
    fn new() -> Self {
        RoundMessages {
            proposals: Vec::new(),
            justified: BTreeSet::new(),
            tallies: [Tally::new(), Tally::new()],
            prevote_timer: false,
            polka_seen: false,
            precommit_timer: false,
        }
    }

    pub(super) fn tally(&self, kind: VoteKind) -> &Tally<C> {
        &self.tallies[kind as usize]
    }

    pub(super) fn tally_mut(&mut self, kind: VoteKind) -> &mut Tally<C> {
        &mut self.tallies[kind as usize]
    }

    /// What the counted prevotes and precommits say.
    pub(super) fn votes(&self) -> impl Iterator<Item = Vote<C>> {
        self.tallies.iter().flat_map(Tally::votes).map(SignedVote::content)
    }

    /// What the proposals say, with the validity of their blocks.
    pub(super) fn proposed(&self) -> impl Iterator<Item = (Proposal<C>, Validity)> {
        self.proposals.iter().map(|(proposal, validity)| (proposal.content(), *validity))
    }

    /// The proposed block that has a quorum of votes of this `kind`, if any. Invalid blocks are ignored.
    pub(super) fn chosen(&self, kind: VoteKind, authorities: &C::Authorities) -> Option<C::Value> {
        let valid = self.proposed().filter(|(_, validity)| *validity != Validity::Invalid);
        let mut values = valid.map(|(proposal, _)| proposal.value);
        values.find(|value| authorities.is_quorum(self.tally(kind).power_of(Some(*value))))
    }

    /// Whether `add_proposal` would keep this proposal: it is new, and the round has room for it.
    pub(super) fn wants_proposal(&self, proposal: &Proposal<C>) -> bool {
        let claim = |proposal: &Proposal<C>| (proposal.value, proposal.valid_round);
        let is_known = self.proposed().any(|(known, _)| claim(&known) == claim(proposal));
        !is_known && self.proposals.len() < PROPOSALS_PER_ROUND
    }

    /// Keeps a proposal. If the round already has a different proposal, returns both as evidence against the proposer.
    pub(super) fn add_proposal(
        &mut self,
        signed: &C::SignedProposal,
        validity: Validity,
    ) -> Option<Evidence<C>> {
        if !self.wants_proposal(&signed.content()) {
            return None;
        }

        let first = self.proposals.first().map(|(first, _)| first.clone());
        self.proposals.push((signed.clone(), validity));
        first.map(|first| Evidence::Proposals(first, signed.clone()))
    }
}

/// Whether messages of `round` are kept while the current round is `now`.
pub(super) fn in_window(now: u32, round: u32) -> bool {
    (now.saturating_sub(ROUNDS_BEHIND)..=now.saturating_add(ROUNDS_AHEAD)).contains(&round)
}

/// The rounds around the current one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Window<C: Context>(BTreeMap<u32, RoundMessages<C>>);

impl<C: Context> Window<C> {
    pub(super) fn new() -> Self {
        Window(BTreeMap::new())
    }

    /// The messages of `round`, created on demand; `None` outside the window around `now`.
    pub(super) fn at(&mut self, now: u32, round: u32) -> Option<&mut RoundMessages<C>> {
        in_window(now, round).then(|| self.0.entry(round).or_insert_with(RoundMessages::new))
    }

    pub(super) fn get(&self, round: u32) -> Option<&RoundMessages<C>> {
        self.0.get(&round)
    }

    pub(super) fn get_mut(&mut self, round: u32) -> Option<&mut RoundMessages<C>> {
        self.0.get_mut(&round)
    }

    /// The rounds with messages, in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (u32, &RoundMessages<C>)> {
        self.0.iter().map(|(round, messages)| (*round, messages))
    }

    /// Forgets the rounds outside the window around `now`.
    pub(super) fn move_to(&mut self, now: u32) {
        self.0.retain(|round, _| in_window(now, *round));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::network::Test;

    fn vote(voter: u8, value: Option<u8>) -> Vote<Test> {
        Vote { height: 1, round: 0, kind: VoteKind::Prevote, value, voter }
    }

    #[test]
    fn an_authority_counts_once() {
        let mut tally = Tally::<Test>::new();
        assert_eq!(tally.add(vote(1, Some(7)), 3), None);
        assert!(tally.knows(&vote(1, Some(7))));
        assert_eq!(tally.add(vote(1, Some(7)), 3), None);
        assert_eq!(tally.add(vote(2, None), 5), None);
        assert_eq!(tally.power_of(Some(7)), 3);
        assert_eq!(tally.power_of(None), 5);
        assert_eq!(tally.power(), 8);
    }

    #[test]
    fn a_double_vote_is_reported_once_and_never_counted() {
        let mut tally = Tally::<Test>::new();
        tally.add(vote(1, Some(7)), 3);
        assert!(!tally.knows(&vote(1, None)));
        assert_eq!(tally.add(vote(1, None), 3), Some(vote(1, Some(7))));
        assert_eq!(tally.add(vote(1, Some(8)), 3), None);
        assert!(tally.knows(&vote(1, Some(9))));
        assert_eq!(tally.power(), 3);
        assert_eq!(tally.votes().count(), 1);
    }
}
