//! Votes, proposals, certificates and evidence.
//!
//! The algorithm that produces these messages is in the crate `tendermint`. The types are here because blocks contain
//! them.
//!
//! Rules:
//! 1. The signed bytes always include the [`Network`], so a vote for one network is invalid on every other network.
//! 2. A certificate holds precommits from authorities with *more than two thirds* of the power at its height. Each
//!    authority appears at most once.
//! 3. Evidence of misbehavior consists of two different messages that one authority signed for the same height, round
//!    and kind. Anyone can verify the evidence later.
//!
//! Certificates and evidence are stored with blocks, and verified again by every node that syncs. So neither the Borsh
//! encoding of these types nor the two `signed_bytes` can change.

use crate::{
    BlockError,
    authority::{AuthorityId, AuthoritySet},
    crypto::{Domain, Hash, Keypair, Signature},
    encoding::to_borsh,
    keys::DevKey,
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeSet;

pub use taonet_tendermint::VoteKind;

/// The id of a block: the hash of its header.
pub type BlockId = Hash;

/// Identifies a network. The signature of every consensus message covers these fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Network {
    /// The hash of the genesis.
    pub genesis: Hash,
    /// Starts at 0, and is raised each time a development network is reverted to a checkpoint.
    pub branch: u32,
}

/// A signed vote. `value` is a block, or `None` for *nil*.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Vote {
    /// The height it is about.
    pub height: u64,
    /// The round it is about.
    pub round: u32,
    /// Prevote or precommit.
    pub kind: VoteKind,
    /// The block voted for; `None` is nil.
    pub value: Option<BlockId>,
    /// The authority that votes.
    pub voter: AuthorityId,
    /// The voter's signature over all of the above and the network.
    pub signature: Signature,
}

impl Vote {
    /// A vote signed by `key`.
    pub fn sign(
        key: &Keypair,
        network: &Network,
        (height, round, kind): (u64, u32, VoteKind),
        value: Option<BlockId>,
    ) -> Vote {
        let voter = key.account();
        // The signature is not among the signed bytes, so a placeholder serves until it is known.
        let mut vote = Vote { height, round, kind, value, voter, signature: Signature([0; 64]) };
        vote.signature = key.sign(Domain::VOTE, &vote.signed_bytes(network));
        vote
    }

    /// The signature of a precommit in round 0, for a block that a development network mines on request.
    pub fn sign_mined(key: &DevKey, network: &Network, height: u64, value: BlockId) -> Signature {
        let kind = VoteKind::Precommit;
        let value = Some(value);
        let voter = key.account();
        let vote = Vote { height, round: 0, kind, value, voter, signature: Signature([0; 64]) };
        key.sign(Domain::VOTE, &vote.signed_bytes(network))
    }

    /// Whether the signature is valid on `network`.
    pub fn verify(&self, network: &Network) -> bool {
        self.voter.verify(Domain::VOTE, &self.signed_bytes(network), &self.signature)
    }

    fn signed_bytes(&self, network: &Network) -> Vec<u8> {
        to_borsh(&(network, self.height, self.round, self.kind, self.value, self.voter))
    }
}

/// A signed proposal of a block.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Proposal {
    /// The height it is about.
    pub height: u64,
    /// The round in which it is made.
    pub round: u32,
    /// The proposed block.
    pub value: BlockId,
    /// The earlier round in which more than two thirds prevoted for this block, if it is proposed again.
    pub valid_round: Option<u32>,
    /// The prevotes of `valid_round`. A faulty authority could send its prevote to only some nodes. If the proposal did
    /// not include the prevotes, the other nodes would never see the quorum, and the chain would stall forever.
    pub polka: Vec<Vote>,
    /// The authority that proposes.
    pub proposer: AuthorityId,
    /// The proposer's signature over the network and all fields above except `polka`. The prevotes have their own
    /// signatures.
    pub signature: Signature,
}

impl Proposal {
    /// A proposal signed by `key`.
    pub fn sign(
        key: &Keypair,
        network: &Network,
        (height, round): (u64, u32),
        value: BlockId,
        justification: Option<(u32, Vec<Vote>)>,
    ) -> Proposal {
        let (valid_round, polka) = justification.unzip();
        let polka = polka.unwrap_or_default();
        let proposer = key.account();

        // The signature is not among the signed bytes, so a placeholder serves until it is known.
        let signature = Signature([0; 64]);
        let mut proposal = Proposal { height, round, value, valid_round, polka, proposer, signature };
        proposal.signature = key.sign(Domain::PROPOSAL, &proposal.signed_bytes(network));
        proposal
    }

    /// Whether the proposer's signature is valid on `network`. The prevotes in `polka` are verified later, when they
    /// are counted.
    pub fn verify(&self, network: &Network) -> bool {
        self.proposer.verify(Domain::PROPOSAL, &self.signed_bytes(network), &self.signature)
    }

    fn signed_bytes(&self, network: &Network) -> Vec<u8> {
        to_borsh(&(network, self.height, self.round, self.value, self.valid_round, self.proposer))
    }
}

/// Proof that a block was decided.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Certificate {
    /// The height decided.
    pub height: u64,
    /// The round in which it was decided.
    pub round: u32,
    /// The block decided.
    pub value: BlockId,
    /// The authorities that precommitted it, each with the signature of its vote.
    pub signatures: Vec<(AuthorityId, Signature)>,
}

impl Certificate {
    /// Checks that the certificate proves that `authorities` decided the block on `network`.
    ///
    /// # Errors
    /// Fails if a signer is repeated or unknown, if the signers are not a quorum, or if a signature is invalid.
    pub fn verify(&self, network: &Network, authorities: &AuthoritySet) -> Result<(), BlockError> {
        // Count the power first, which is cheap. Signatures are checked only if there is a quorum.
        let mut seen = BTreeSet::new();
        let mut power = 0u128;
        for (voter, _) in &self.signatures {
            if !seen.insert(voter) {
                return Err(BlockError::RepeatedSigner);
            }
            match authorities.power(voter) {
                0 => return Err(BlockError::UnknownSigner),
                voter_power => power += u128::from(voter_power),
            }
        }
        if !authorities.is_quorum(power) {
            return Err(BlockError::NoQuorum);
        }

        let holds = self.votes().all(|vote| vote.verify(network));
        if holds { Ok(()) } else { Err(BlockError::CertificateSignature) }
    }

    /// The precommits that it consists of.
    pub fn votes(&self) -> impl Iterator<Item = Vote> + '_ {
        self.signatures.iter().map(|&(voter, signature)| Vote {
            height: self.height,
            round: self.round,
            kind: VoteKind::Precommit,
            value: Some(self.value),
            voter,
            signature,
        })
    }
}

/// Proof that an authority signed two conflicting messages.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Evidence {
    /// Two votes of the same height, round and kind for different values.
    Votes(Vote, Vote),
    /// Two different proposals for the same height and round. Their prevotes are left out.
    Proposals(Proposal, Proposal),
}

impl Evidence {
    /// The accused authority, and the height of its messages.
    pub fn accused(&self) -> (AuthorityId, u64) {
        match self {
            Evidence::Votes(vote, _) => (vote.voter, vote.height),
            Evidence::Proposals(proposal, _) => (proposal.proposer, proposal.height),
        }
    }

    /// Whether this evidence proves misbehavior on `network`.
    pub fn verify(&self, network: &Network) -> bool {
        match self {
            Evidence::Votes(a, b) => {
                let same = (a.height, a.round, a.kind, a.voter) == (b.height, b.round, b.kind, b.voter);
                same && a.value != b.value && a.verify(network) && b.verify(network)
            }
            Evidence::Proposals(a, b) => {
                let same = (a.height, a.round, a.proposer) == (b.height, b.round, b.proposer);
                let differ = (a.value, a.valid_round) != (b.value, b.valid_round);
                // The signatures do not cover the prevotes, so they must be left out. Otherwise evidence could be
                // of any size.
                let bare = a.polka.is_empty() && b.polka.is_empty();
                same && differ && bare && a.verify(network) && b.verify(network)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Certificate, Evidence, Network, Proposal, Vote, VoteKind};
    use crate::{
        AuthoritySet, BlockError, Hash,
        testing::{account, key},
    };

    const NETWORK: Network = Network { genesis: Hash([7; 32]), branch: 0 };
    const OTHERS: [Network; 2] =
        [Network { genesis: Hash([8; 32]), branch: 0 }, Network { genesis: Hash([7; 32]), branch: 1 }];
    const FOUR: [&str; 4] = ["//Bob", "//Charlie", "//Dave", "//Eve"];
    const BLOCK: Hash = Hash([1; 32]);

    fn vote(uri: &str, place: (u64, u32, VoteKind), value: Option<Hash>) -> Vote {
        Vote::sign(&key(uri), &NETWORK, place, value)
    }

    fn proposal(uri: &str, value: Hash, valid_round: Option<u32>) -> Proposal {
        Proposal::sign(&key(uri), &NETWORK, (5, 2), value, valid_round.map(|round| (round, Vec::new())))
    }

    fn certificate(signers: &[&str]) -> Certificate {
        let signature =
            |uri: &&str| (account(uri), vote(uri, (5, 2, VoteKind::Precommit), Some(BLOCK)).signature);
        Certificate { height: 5, round: 2, value: BLOCK, signatures: signers.iter().map(signature).collect() }
    }

    #[test]
    fn certificates_need_a_quorum_of_valid_signatures() {
        let set = AuthoritySet::equal(FOUR.map(account));
        let mut forged = certificate(&FOUR[..3]);
        forged.signatures[1].1 = forged.signatures[0].1;
        let table = [
            ("three of four", certificate(&FOUR[..3]), Ok(())),
            ("all", certificate(&FOUR), Ok(())),
            ("nobody", certificate(&[]), Err(BlockError::NoQuorum)),
            ("half", certificate(&FOUR[..2]), Err(BlockError::NoQuorum)),
            (
                "Bob twice",
                certificate(&["//Bob", "//Bob", "//Dave", "//Eve"]),
                Err(BlockError::RepeatedSigner),
            ),
            ("a non-authority", certificate(&["//Bob", "//Alice", "//Dave"]), Err(BlockError::UnknownSigner)),
            ("forged", forged, Err(BlockError::CertificateSignature)),
            (
                "of another round",
                Certificate { round: 3, ..certificate(&FOUR) },
                Err(BlockError::CertificateSignature),
            ),
            (
                "of another block",
                Certificate { value: Hash::ZERO, ..certificate(&FOUR) },
                Err(BlockError::CertificateSignature),
            ),
        ];
        for (name, certificate, result) in table {
            assert_eq!(certificate.verify(&NETWORK, &set), result, "{name}");
        }
        for other in OTHERS {
            assert_eq!(certificate(&FOUR).verify(&other, &set), Err(BlockError::CertificateSignature));
        }
    }

    #[test]
    fn evidence_needs_two_conflicting_messages() {
        let place = (5, 2, VoteKind::Prevote);
        let bob = vote("//Bob", place, None);
        let with_polka = Proposal { polka: vec![bob.clone()], ..proposal("//Bob", BLOCK, None) };
        let votes = |other: Vote| Evidence::Votes(bob.clone(), other);
        let proposals = |other: Proposal| Evidence::Proposals(proposal("//Bob", BLOCK, None), other);
        let table = [
            ("nil and a block", votes(vote("//Bob", place, Some(BLOCK))), true),
            ("the same vote twice", votes(bob.clone()), false),
            ("another voter", votes(vote("//Eve", place, Some(BLOCK))), false),
            ("another kind", votes(vote("//Bob", (5, 2, VoteKind::Precommit), Some(BLOCK))), false),
            ("another round", votes(vote("//Bob", (5, 3, VoteKind::Prevote), Some(BLOCK))), false),
            ("another height", votes(vote("//Bob", (6, 2, VoteKind::Prevote), Some(BLOCK))), false),
            ("a changed value", votes(Vote { value: Some(BLOCK), ..bob.clone() }), false),
            ("two blocks", proposals(proposal("//Bob", Hash::ZERO, None)), true),
            ("two valid rounds", proposals(proposal("//Bob", BLOCK, Some(1))), true),
            ("the same proposal", proposals(proposal("//Bob", BLOCK, None)), false),
            ("another proposer", proposals(proposal("//Eve", Hash::ZERO, None)), false),
            (
                "a forged proposal",
                proposals(Proposal { value: Hash::ZERO, ..proposal("//Bob", BLOCK, None) }),
                false,
            ),
            ("with prevotes", Evidence::Proposals(with_polka, proposal("//Bob", Hash::ZERO, None)), false),
        ];
        for (name, evidence, proves) in table {
            assert_eq!(evidence.verify(&NETWORK), proves, "{name}");
            assert_eq!(evidence.accused(), (account("//Bob"), 5), "{name}");
            for other in &OTHERS {
                assert!(!evidence.verify(other), "{name}, on another network");
            }
        }
    }

    #[test]
    fn a_proposal_is_valid_without_its_prevotes() {
        let prevote = vote("//Eve", (5, 1, VoteKind::Prevote), Some(BLOCK));
        let again = Proposal::sign(&key("//Bob"), &NETWORK, (5, 2), BLOCK, Some((1, vec![prevote])));
        assert!(again.verify(&NETWORK));
        assert!(Proposal { polka: Vec::new(), ..again.clone() }.verify(&NETWORK));
        assert!(!Proposal { valid_round: None, ..again }.verify(&NETWORK));
    }
}
