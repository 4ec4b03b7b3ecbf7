//! Blocks, headers and receipts.
//!
//! Rules:
//! 1. A header contains the roots of the state and the receipts *after* its block has been executed. So a vote for a
//!    block is a vote for its result.
//! 2. The id of a block is the hash of its header. The header contains neither the consensus round nor the certificate.
//!    So a block keeps its id when it is proposed again in a later round.
//! 3. Every transaction of a block has one receipt, in the same order. The header commits to each receipt and to the
//!    events of its transaction.
//!
//! The Borsh encodings of `Header` and `Receipt` are hashed, so their fields and the order of these cannot change.
//!
//! A network can give its blocks ids in Substrate's form instead: the hash of `Header::to_substrate`. Its headers show
//! this by a fixed *mark*, which overwrites the first bytes of `evidence_root`. `marked` writes the mark, and
//! `has_substrate_hash` looks for it (`extensions/substrate/extrinsic/header.rs`).

use crate::{
    authority::{AuthorityId, AuthoritySet},
    crypto::{AccountId, Domain, Hash},
    error::CallError,
    event::Event,
    extensions::substrate::extrinsic::header::marked,
    transaction::Transaction,
    vote::{BlockId, Certificate, Evidence},
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::amount::Tao;

/// Everything about a block except its transactions and evidence.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Header {
    /// The genesis hash of the network.
    pub genesis: Hash,
    /// The number of the block. The genesis is block 0, unless the network is a fork of another network.
    pub height: u64,
    /// When the block was proposed, in milliseconds since the Unix epoch. It is at least one slot after the parent's
    /// timestamp.
    pub timestamp_ms: u64,
    /// The authority that built the block.
    pub proposer: AuthorityId,
    /// The id of the previous block.
    pub parent: BlockId,
    /// The root of the state tree after this block.
    pub state_root: Hash,
    /// The hash of the list of the block's transaction hashes.
    pub transactions_root: Hash,
    /// The hash of the list of the block's receipt hashes.
    pub receipts_root: Hash,
    /// The hash of the block's evidence.
    pub evidence_root: Hash,
    /// The hash of the authority set that decides this block.
    pub authorities: Hash,
    /// The hash of the authority set of the next height.
    pub next_authorities: Hash,
    /// The secret of the timelock beacon for this height. It decrypts the weights that were encrypted for this height
    /// ([`crate::beacon`]).
    pub beacon: [u8; 32],
}

impl Header {
    /// The id of the block with this header. A network may choose [Substrate's form](crate::extrinsic::header).
    pub fn id(&self) -> BlockId {
        if self.has_substrate_hash() {
            self.to_substrate().hash()
        } else {
            Hash::of_value(Domain::HEADER, self)
        }
    }
}

/// A block: a header, evidence, and transactions.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Block {
    /// The header.
    pub header: Header,
    /// Proofs that authorities misbehaved.
    pub evidence: Vec<Evidence>,
    /// The transactions in the order of their execution.
    pub transactions: Vec<Transaction>,
}

impl Block {
    /// The id of the block.
    pub fn id(&self) -> BlockId {
        self.header.id()
    }

    /// Whether the transactions and the evidence match their roots in the header. If they match, the id identifies the
    /// whole block and not only its header.
    pub fn is_whole(&self) -> bool {
        self.checked_ids().is_some()
    }

    /// The ids of the transactions, if the block [is whole](Block::is_whole).
    pub(crate) fn checked_ids(&self) -> Option<Vec<Hash>> {
        let ids: Vec<Hash> = self.transactions.iter().map(Transaction::id).collect();
        let evidence = marked(evidence_root(&self.evidence), self.header.has_substrate_hash());

        let matches =
            list_root(&ids) == self.header.transactions_root && evidence == self.header.evidence_root;
        matches.then_some(ids)
    }
}

/// A block with the precommits that decided it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CommittedBlock {
    /// The block.
    pub block: Block,
    /// Precommits from authorities with more than two thirds of the voting power.
    pub certificate: Certificate,
}

/// The head of the chain. The head and the state are enough to build or check the next block.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Head {
    /// The height of the newest block.
    pub height: u64,
    /// Its id.
    pub id: BlockId,
    /// Its timestamp, in milliseconds since the Unix epoch.
    pub timestamp_ms: u64,
    /// The state root after the newest block.
    pub state_root: Hash,
    /// The authorities that decide the next height.
    pub authorities: AuthoritySet,
}

/// Data about the current block. It is available to every call and to the per-block logic ([`crate::step`]).
#[derive(Clone, Copy, Debug)]
pub struct BlockContext {
    /// The number of the block.
    pub number: u64,
    /// The authority that built the block and gets its fees. If this is `None`, the fees are burned.
    pub author: Option<AccountId>,
    /// The id of the previous block: the only source of randomness.
    pub parent_hash: Hash,
}

/// The result of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Receipt {
    /// The hash of the transaction.
    pub transaction: Hash,
    /// Whether the call succeeded. If it failed, the transaction only paid its fee and used up its nonce.
    pub result: Result<(), CallError>,
    /// What the signer paid to the block's author, tip included.
    pub fee: Tao,
    /// The index of the transaction's first event in the block's list of events.
    pub first_event: u32,
    /// The number of events that the transaction emitted. A failed call has at most one event, which reports either a
    /// fee paid in alpha or the gas used.
    pub event_count: u32,
}

impl Receipt {
    /// The events of the transaction, given all events of its block.
    pub fn events<'e>(&self, of_block: &'e [Event]) -> &'e [Event] {
        let first = self.first_event as usize;
        let end = first.saturating_add(self.event_count as usize);
        of_block.get(first..end).unwrap_or_default()
    }

    /// The hash of the receipt together with its events. The header commits to this hash.
    pub fn hash(&self, of_block: &[Event]) -> Hash {
        Hash::of_value(Domain::RECEIPT, &(self, self.events(of_block)))
    }
}

/// The hash of a list of hashes.
pub fn list_root(hashes: &[Hash]) -> Hash {
    Hash::of_value(Domain::LIST, &hashes)
}

pub(crate) fn transactions_root(transactions: &[Transaction]) -> Hash {
    list_root(&transactions.iter().map(Transaction::id).collect::<Vec<_>>())
}

pub(crate) fn evidence_root(evidence: &[Evidence]) -> Hash {
    Hash::of_value(Domain::LIST, &evidence)
}
