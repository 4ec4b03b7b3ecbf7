//! What nodes tell each other.
//!
//! Most messages serve the vote on the next block. Read the first paragraphs of [`crate::replica::voting`] now: they
//! explain its *rounds*, *proposals* and *prevotes*.
//!
//! A message may come by way of any node, so it does not matter who delivered it. It counts because of the signatures
//! in it. Each signature also covers a word, so that a vote cannot pass for a proposal, and the hash of the genesis, so
//! that it is worthless on any other network.

use borsh::{BorshDeserialize, BorshSerialize};
use taonet_mini_ledger::{Account, Block, Hash, Key, Signature, Transaction, hash};
use taonet_tendermint::{self as tendermint, Proposal, Vote};

/// A message to all other nodes.
#[derive(Clone, Debug, PartialEq, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// "Please put this into a block."
    Transaction(Transaction),
    /// "It is my turn, and I suggest this block."
    Proposal(SignedProposal, Block),
    /// "I am for this block", or "I am for no block in this round".
    Vote(SignedVote),
    /// "I have no block of this height yet."
    Want(u64),
    /// "This block has won, and here is the proof."
    Decided(Block, Certificate),
}

/// The votes that decided a block. They convince even a node that was away during the vote.
pub type Certificate = Vec<SignedVote>;

/// A vote, and the proof that the voter cast it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedVote {
    /// The height, the round, the kind of vote, the block's hash and the voter.
    pub vote: Vote<Mini>,
    /// The voter's signature.
    pub signature: Signature,
}

impl SignedVote {
    /// Signs `vote`.
    pub fn new(key: &Key, genesis: Hash, vote: Vote<Mini>) -> SignedVote {
        SignedVote { vote, signature: key.sign(&("vote", genesis, vote)) }
    }

    /// Whether the voter has signed this.
    pub fn is_authentic(&self, genesis: Hash) -> bool {
        self.vote.voter.has_signed(&("vote", genesis, self.vote), &self.signature)
    }
}

/// A proposal, and the proof that the proposer made it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedProposal {
    /// The height, the round, the block's hash and the proposer.
    pub proposal: Proposal<Mini>,
    /// The proposer's signature.
    pub signature: Signature,
    /// If the block almost won in an earlier round, the prevotes that it got there. Tendermint calls them a *polka*.
    pub polka: Vec<SignedVote>,
}

impl SignedProposal {
    /// Signs `proposal`.
    pub fn new(key: &Key, genesis: Hash, proposal: Proposal<Mini>, polka: Vec<SignedVote>) -> SignedProposal {
        SignedProposal { proposal, signature: key.sign(&("proposal", genesis, proposal)), polka }
    }

    /// Whether the proposer has signed this, and each voter its prevote.
    pub fn is_authentic(&self, genesis: Hash) -> bool {
        self.proposal.proposer.has_signed(&("proposal", genesis, self.proposal), &self.signature)
            && self.polka.iter().all(|prevote| prevote.is_authentic(genesis))
    }
}

/// Whether `block` is the one with this hash. The hash covers only the header, so this checks the transactions too.
/// Otherwise, anybody could make a good block look invalid, by passing it on with other transactions.
pub fn has_hash(block: &Block, expected: Hash) -> bool {
    hash(&block.header) == expected && hash(&block.transactions) == block.header.transactions_root
}

// The full network runs the same Tendermint rules with other types. The rest of this file introduces ours to them.

/// Stands for the minimal network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mini;

impl tendermint::Context for Mini {
    type Id = Account;
    type Value = Hash;
    type Authorities = Powers;
    type SignedVote = SignedVote;
    type SignedProposal = SignedProposal;
}

/// The authorities, each with the weight of its vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Powers(pub Vec<(Account, u64)>);

impl tendermint::Authorities for Powers {
    type Id = Account;
    type Hash = Hash;

    fn powers(&self) -> impl Iterator<Item = (Account, u64)> {
        self.0.iter().copied()
    }

    fn seed(genesis: &Hash, height: u64, round: u32) -> Hash {
        hash(&(genesis, height, round))
    }
}

impl tendermint::SignedVote<Mini> for SignedVote {
    fn content(&self) -> Vote<Mini> {
        self.vote
    }
}

impl tendermint::SignedProposal<Mini> for SignedProposal {
    fn content(&self) -> Proposal<Mini> {
        self.proposal
    }

    fn polka(&self) -> &[SignedVote] {
        &self.polka
    }
}
