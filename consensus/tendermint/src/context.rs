//! What a network must tell the rules: its types, and what its signed messages say.
//!
//! The rules never make or check a signature, but they must hand signed messages back: in a polka, in a certificate
//! and as evidence. So they keep each message as it came, and read it as a [`Vote`] or a [`Proposal`].

use crate::Authorities;
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt::Debug;

/// The types of one network. An empty struct implements this.
pub trait Context: Copy + Debug + Eq {
    /// Identifies an authority.
    type Id: Copy + Debug + Ord + BorshSerialize + BorshDeserialize;
    /// What the authorities agree on: the hash of a block.
    type Value: Copy + Debug + Ord + BorshSerialize + BorshDeserialize;
    /// The authorities of a height.
    type Authorities: Authorities<Id = Self::Id, Hash = Self::Value> + Clone + Debug + Eq;
    /// A vote with its signature.
    type SignedVote: SignedVote<Self> + Clone + Debug + Eq;
    /// A proposal with its signature and its polka.
    type SignedProposal: SignedProposal<Self> + Clone + Debug + Eq;
}

/// The two votes of a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub enum VoteKind {
    /// The first vote: the voter accepts the proposal.
    Prevote,
    /// The second vote: the voter has seen prevotes for the proposal from more than two thirds of the power.
    Precommit,
}

/// What a vote says. Its signature must cover all of this.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Vote<C: Context> {
    /// The height it is about.
    pub height: u64,
    /// The round it is about.
    pub round: u32,
    /// Prevote or precommit.
    pub kind: VoteKind,
    /// The block voted for. `None` is called *nil*.
    pub value: Option<C::Value>,
    /// The authority that votes.
    pub voter: C::Id,
}

/// What a proposal says. Its signature must cover all of this.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Proposal<C: Context> {
    /// The height it is about.
    pub height: u64,
    /// The round in which it is made.
    pub round: u32,
    /// The proposed block.
    pub value: C::Value,
    /// The earlier round in which this block had a polka, if it is proposed again.
    pub valid_round: Option<u32>,
    /// The authority that proposes.
    pub proposer: C::Id,
}

/// A vote in the form in which a network sends it.
pub trait SignedVote<C: Context> {
    /// What it says.
    fn content(&self) -> Vote<C>;
}

/// A proposal in the form in which a network sends it.
pub trait SignedProposal<C: Context> {
    /// What it says.
    fn content(&self) -> Proposal<C>;

    /// The prevotes of its `valid_round`. They have their own signatures.
    fn polka(&self) -> &[C::SignedVote];
}

/// Proof that an authority signed two conflicting messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Evidence<C: Context> {
    /// Two votes of the same height, round and kind for different values.
    Votes(C::SignedVote, C::SignedVote),
    /// Two different proposals for the same height and round.
    Proposals(C::SignedProposal, C::SignedProposal),
}

impl<C: Context> Evidence<C> {
    /// The accused authority, and the height of its messages.
    pub fn accused(&self) -> (C::Id, u64) {
        match self {
            Evidence::Votes(vote, _) => (vote.content().voter, vote.content().height),
            Evidence::Proposals(proposal, _) => (proposal.content().proposer, proposal.content().height),
        }
    }
}
