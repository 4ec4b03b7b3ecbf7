//! The chain: what a block is, what a transaction can do, and what the state contains.
//!
//! From a transaction to the state root:
//!
//! 1. An account signs a [`Transaction`] that contains a [`Call`]. [`admit`](admit::admit) checks whether the mempool
//!    may accept the transaction.
//! 2. An authority [`build`]s a [`Block`], and the other nodes [`execute`](execute()) it. Building and executing do the
//!    same work: they punish proven misbehavior, run the block [`step`] (emission and epochs), and then run the
//!    [`calls`] of the transactions.
//! 3. Calls and the block step change the tables of the [`ledger`], which are views of one ordered [`state`]. They also
//!    read the adjustable settings in [`params`].
//! 4. [`Receipt`]s and [`Event`]s report the results, and [`query`] reads the state. The header contains the root of
//!    the state tree and the hash of the receipts.
//!
//! The modules form layers. From the bottom up, these are: the basic types, [`state`], [`ledger`], [`calls`],
//! [`contracts`], [`hooks`], [`step`] and [`fees`], [`admit()`], [`execute`](mod@execute). A module uses only layers
//! below its own. The folder `extensions` has the optional features, such as [`contracts`] and [`extrinsic`]. A first
//! reader can skip it, and also `old_rules`, which only networks of old revisions need.
//!
//! | to find | read |
//! |---|---|
//! | each call's number, fields, cost and flags | `call.rs` |
//! | which calls a proxy may make, and which stake a call moves | `call/filters.rs`, `call/stake_flow.rs` |
//! | who may change a parameter | `params/table.rs` |
//! | which corrections a network has | `params/revisions.rs` |
//! | where TAO and alpha are created or destroyed | `ledger/issuance.rs` |
//! | who governs, and how holders vote | `ledger/governance.rs`, `extensions/proposals/` |
//! | when an extrinsic has root privileges | `extensions/substrate/origins.rs` |
//! | safe mode and guards | `extensions/protection/` |
//! | what a light client checks | `light.rs`, `state/tree.rs` |
//!
//! There is no I/O and no clock: the same block on the same state gives the same root on every machine.

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::float_arithmetic)
)]

pub mod admit;
pub mod authority;
pub mod beacon;
pub mod block;
#[macro_use]
pub mod call;
pub mod calls;
pub mod conformance;
pub mod crypto;
pub mod encoding;
pub mod error;
pub mod event;
pub mod execute;
mod extensions;
pub mod fees;
pub mod genesis;
pub mod keys;
pub mod ledger;
pub mod light;
pub mod memory;
mod old_rules;
pub mod params;
pub mod query;
pub mod roles;
pub mod state;
pub mod step;
pub mod stricter;
#[cfg(test)]
mod testing;
pub mod text;
pub mod transaction;
pub mod vote;

pub use admit::{InvalidTransaction, admit, admit_verified, check_body, check_execution};
pub use authority::{Authority, AuthorityId, AuthoritySet, ConsensusMode};
pub use block::{Block, BlockContext, CommittedBlock, Head, Header, Receipt};
pub use call::{AxonInfo, BatchMode, Call, Inner, PrometheusInfo, ProxyType, Reveal, RootClaimType};
pub use calls::dispatch::dispatch;
pub use crypto::{AccountId, Domain, Hash, Keypair, Signature, Sr25519Keypair, Verifier, WalletKey};
pub use error::{CallError, Code};
pub use event::Event;
pub use execute::{Draft, Outcome, Replay, build, execute, execute_with, next_head, replay};
pub use extensions::{
    drand,
    evm::{contracts, ethereum},
    hooks,
    substrate::extrinsic::{self, Extrinsic},
};
pub use genesis::{DevOptions, Genesis, MainnetOptions, Timing};
pub use ledger::invariants::violations;
pub use ledger::network_kind::NetworkKind;
pub use light::{AuthoritySetChange, CertifiedHeader, LightChain};
pub use transaction::{Body, MAX_TRANSACTION_BYTES, Proof, SigningKey, Transaction};
pub use vote::{BlockId, Certificate, Evidence, Network, Proposal, Vote, VoteKind};

use taonet_subnets::amount::{Alpha, Tao};

// A row is `Variant { fields } "message", further format arguments;`. The message can name the fields. It is both
// the error's text and the variant's documentation.
error::errors! {
    /// The error for an invalid genesis, key, wallet encoding, block, proof or state. Calls and transactions have their
    /// own error types: [`CallError`] and [`InvalidTransaction`].
    Error {
        // `line` is the line number in the genesis file, starting at 1. `field` is empty if the TOML is invalid.
        Genesis { line: Option<usize>, field: String, sentence: String, remedy: &'static str }
            "genesis{}{}: {sentence}. {remedy}",
            line.map(|line| format!(" line {line}")).unwrap_or_default(),
            if field.is_empty() { String::new() } else { format!(", field `{field}`") };

        // Addresses and secret URIs.
        NotBase58 "the address is not valid base58; an address looks like 5FA9nQDV…";
        NotAnAccount "not an address with SS58 prefix 42";
        Checksum "the address has an invalid checksum; check it for typos";
        Phrase "the part before // must be a seed of 64 hex digits, or empty for a development key";
        SoftJunction "taonet supports only hard key derivation: use // instead of /";
        EmptyJunction "the derivation path has an empty segment; add a name or number after each //";

        // Extrinsics, and the bytes that an Ethereum wallet sent.
        ExtrinsicFormat
            "the extrinsic is unsigned, is truncated, lacks a signed extension, or has a version other than 4";
        ExtrinsicTooLong(max: usize) "the extrinsic is longer than the limit of {max} bytes";
        PaddedCall "the call contains redundant bytes, such as duplicate members of a set; remove them";
        UnusableSigner "the signer is a keyless account, which cannot sign transactions";
        Era(max: u64) "the extrinsic's era is malformed, or did not start within the last {max} blocks";
        UndecodableCall "the extrinsic's call cannot be decoded; reconnect to fetch the current metadata";
        Unavailable(call: &'static str)
            "{call} cannot be called on this network: it is not modelled, although subtensor has this call";
        StorageKey(start: String)
            "System.set_storage cannot write the item with the key 0x{start}. It can only write parameters, \
             SubnetOwner, SubnetMovingPrice, NetworkLastLockCost and Drand. To change other state, use the \
             corresponding call or `taonet dev`. Only taonet refuses this; subtensor would accept any key";
        StorageValue(item: &'static str)
            "System.set_storage cannot write this {item}: the key or the value has the wrong type, or the value is \
             out of range. See the manual's Parameters page for ranges. Subtensor would accept any value";
        NestedBatch "a batch contains a development call, or batches are nested too deeply";
        UnequalLists "the lists of revealed weights have different lengths";
        NotText "a text field is not valid UTF-8. Only taonet refuses this; subtensor would accept any bytes";
        PublicBeacon "weights encrypted to the public randomness beacon cannot be decrypted on this network";
        EthereumType "only transaction types 0, 1 and 2 are supported; blobs and delegations are not";
        Rlp "the transaction is not in canonical RLP, or has no chain id (EIP-155)";
        EthereumSignature "the transaction's signature is invalid";

        // Blocks.
        BlockNetwork "the block belongs to another network";
        NotNext "the block does not follow the head of the chain";
        NotTrusted "the block does not match the trusted block at this height";
        Proposer "the block's proposer is not an authority";
        BlockTooEarly "the block's timestamp is less than one slot after its parent's timestamp";
        BlockBeacon "the block's beacon secret is wrong for the block's height";
        BlockAuthorities "the block's header has the wrong authority set hash";
        BlockLists "the block's transactions or evidence do not match the hashes in its header";
        BlockTooLarge "the block exceeds its size limit, its cost limit or its evidence limit";
        Evidence(index: usize)
            "evidence item {index} of the block is invalid or too old, or its offense was already punished";
        Transaction(index: usize, error: InvalidTransaction) "transaction {index} of the block: {error}";
        BlockResult "executing the block does not produce the result in its header";

        // Certificates. Keep this group in sync with `is_of_certificate`.
        RepeatedSigner "the certificate counts an authority twice";
        UnknownSigner "a signer of the certificate is not an authority at the certificate's height";
        CertificateSignature "the certificate contains an invalid signature";
        NoQuorum "the signers of the certificate do not have more than two thirds of the voting power";

        // Light client checks of headers, authority set changes and proofs.
        OtherNetwork "the header belongs to another network";
        NotAfter { known: u64 } "the header's height must be greater than {known}";
        NotTheAnchor "the header does not match the trusted header";
        OtherAuthorities "the header's authority set differs from the set that is expected at its height";
        OtherBlock "the certificate is for a different block";
        NextAuthorities "the new authority set does not match the `next_authorities` hash in the header";
        Proof "the proof of the value does not match the state root";

        // Violated state invariants.
        AboveCap { issued: Tao } "total issuance of {issued} TAO exceeds the supply cap";
        Issuance { issued: Tao, held: Tao } "total issuance is {issued} TAO, but accounts hold {held}";
        Backing { netuid: u16, held: Tao, reserve: Tao }
            "the account of subnet {netuid} holds {held} TAO, but its pool's reserve is {reserve} TAO";
        AlphaOut { netuid: u16, owed: Alpha, alpha_out: Alpha }
            "subnet {netuid} owes {owed} alpha, but only {alpha_out} alpha exists outside its pool";
        Shares { netuid: u16, hotkey: AccountId, owned: Alpha, total: Alpha }
            "stakers of {hotkey} on subnet {netuid} own {owned} alpha, but the hotkey's total is only {total}";
        Short { netuid: u16, hotkey: AccountId, owned: Alpha, total: Alpha }
            "{hotkey} has {total} alpha on subnet {netuid}, but its stakers own only {owned}";
        Root { tao: Tao, alpha_out: Alpha, staked: Alpha }
            "root's totals disagree: its reserve is {tao} TAO, alpha_out is {alpha_out}, and {staked} is staked";
        Owner { hotkey: AccountId } "the table of owners and the table of owned hotkeys disagree about {hotkey}";
        Dust { account: AccountId, held: Tao } "{account} holds {held} TAO, which is below the existential deposit";
        Slot { netuid: u16, hotkey: AccountId }
            "{hotkey} holds a slot on subnet {netuid}, but its entry in the UID index is missing or wrong";
        Index { indexed: usize, slots: usize } "the UID index has {indexed} entries, but there are {slots} slots";
        Vectors { netuid: u16, slots: usize } "an epoch vector of subnet {netuid} does not have {slots} entries";
        Link { netuid: u16, hotkey: AccountId }
            "the two stored copies of a parent-child link of {hotkey} on subnet {netuid} differ";
        Lock { netuid: u16, coldkey: AccountId } "the lock of {coldkey} on subnet {netuid} does not match the index";
        Collateral { netuid: u16, hotkey: AccountId, locked: Alpha, stake: Alpha }
            "the collateral of {hotkey} on subnet {netuid} is empty, or exceeds its stake: {locked} locked, \
             {stake} staked";
        Claimants { listed: u64, indexed: usize, entries: usize }
            "the claimant count is {listed}, but the list has {entries} entries and the index has {indexed}";
        Basket { hotkey: AccountId, owed: u64, shares: u64 }
            "the basket of {hotkey} has {shares} shares, but its holders are owed {owed}";
        Authority { authority: AccountId }
            "the authority set and the active authority terms disagree about {authority}, or that \
             authority is jailed but still in the set";
        Proposal { number: u32 } "proposal {number} does not match the list of proposals or the stored votes";
        Handover "the state of the governance handover is inconsistent";
        Leftover { table: &'static str, netuid: u16 }
            "table {table} has entries for subnet {netuid}, which does not exist";
    }
}

impl Error {
    fn genesis(field: impl Into<String>, sentence: impl Into<String>, remedy: &'static str) -> Error {
        let field = text::shortened(field.into());
        let sentence = text::shortened(sentence.into());
        Error::Genesis { line: None, field, sentence, remedy }
    }

    /// Whether this is one of the errors that [`Certificate::verify`] can return.
    pub fn is_of_certificate(&self) -> bool {
        matches!(
            self,
            Error::RepeatedSigner | Error::UnknownSigner | Error::CertificateSignature | Error::NoQuorum
        )
    }
}
