//! The Tendermint rules, with the types of this network.
//!
//! The rules are in the crate [`taonet_tendermint`], which the minimal network uses too. This module tells them how to
//! read the chain's votes and proposals, and puts their certificates and evidence into the form that blocks store.
//! `replica/agreement.rs` calls them.

use taonet_chain::{AuthorityId, AuthoritySet, BlockId, Certificate, Evidence, Proposal, Vote};
use taonet_tendermint as rules;

pub use rules::{Step, Validity};

/// The state machine of one height at one authority or observer.
pub type Agreement = rules::Agreement<FullNetwork>;

/// An event for the state machine.
pub type Input = rules::Input<FullNetwork>;

/// An action that the node must take.
pub type Output = rules::Output<FullNetwork>;

/// Names this network's types for the rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FullNetwork;

impl rules::Context for FullNetwork {
    type Id = AuthorityId;
    type Value = BlockId;
    type Authorities = AuthoritySet;
    type SignedVote = Vote;
    type SignedProposal = Proposal;
}

impl rules::SignedVote<FullNetwork> for Vote {
    fn content(&self) -> rules::Vote<FullNetwork> {
        let Vote { height, round, kind, value, voter, .. } = *self;
        rules::Vote { height, round, kind, value, voter }
    }
}

impl rules::SignedProposal<FullNetwork> for Proposal {
    fn content(&self) -> rules::Proposal<FullNetwork> {
        let Proposal { height, round, value, valid_round, proposer, .. } = *self;
        rules::Proposal { height, round, value, valid_round, proposer }
    }

    fn polka(&self) -> &[Vote] {
        &self.polka
    }
}

/// The certificate of the agreement's decision.
pub(crate) fn certificate(agreement: &Agreement) -> Option<Certificate> {
    let precommits = agreement.certificate()?;
    let Vote { height, round, value, .. } = *precommits.first()?;
    let signatures = precommits.iter().map(|vote| (vote.voter, vote.signature)).collect();
    Some(Certificate { height, round, value: value?, signatures })
}

/// Evidence as a block stores it. The signature of a proposal does not cover its polka, so that is left out.
pub(crate) fn evidence(found: rules::Evidence<FullNetwork>) -> Evidence {
    let without_polka = |proposal| Proposal { polka: Vec::new(), ..proposal };

    match found {
        rules::Evidence::Votes(first, second) => Evidence::Votes(first, second),
        rules::Evidence::Proposals(first, second) => {
            Evidence::Proposals(without_polka(first), without_polka(second))
        }
    }
}
