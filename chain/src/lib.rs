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
//! reader can skip it, and also `old_rules`, which only networks with an old runtime or revision need.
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
pub use error::{
    CallError, Code, block::BlockError, decode::DecodeError, genesis::GenesisError, key::KeyError,
    violation::Violation,
};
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
