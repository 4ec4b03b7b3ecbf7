//! The types of a network for tests. Authorities and blocks are small numbers, and nothing has a signature.

use crate::{Authorities, Context, SignedProposal, SignedVote};

pub(crate) type Id = u8;
pub(crate) type Hash = u8;
pub(crate) type Vote = crate::Vote<Test>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Test;

impl Context for Test {
    type Id = Id;
    type Value = Hash;
    type Authorities = Powers;
    type SignedVote = Vote;
    type SignedProposal = Proposal;
}

/// The powers of the authorities 0, 1, 2 and 3.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Powers(pub(crate) [u64; 4]);

impl Authorities for Powers {
    type Id = Id;
    type Hash = Hash;

    fn powers(&self) -> impl Iterator<Item = (Id, u64)> {
        (0..).zip(self.0)
    }

    /// The drawn number is the round.
    fn seed(_: &Hash, _: u64, round: u32) -> [u8; 32] {
        let mut seed = [0; 32];
        seed[12..16].copy_from_slice(&round.to_be_bytes());
        seed
    }
}

impl SignedVote<Test> for Vote {
    fn content(&self) -> Vote {
        *self
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Proposal {
    pub(crate) height: u64,
    pub(crate) round: u32,
    pub(crate) value: Hash,
    pub(crate) valid_round: Option<u32>,
    pub(crate) polka: Vec<Vote>,
    pub(crate) proposer: Id,
}

impl SignedProposal<Test> for Proposal {
    fn content(&self) -> crate::Proposal<Test> {
        let Proposal { height, round, value, valid_round, proposer, .. } = *self;
        crate::Proposal { height, round, value, valid_round, proposer }
    }

    fn polka(&self) -> &[Vote] {
        &self.polka
    }
}
