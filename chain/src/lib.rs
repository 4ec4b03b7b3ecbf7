//! The chain: what a block is, what a transaction can do, and what the state contains.
//!
//! From a transaction to the state root:
//!
//! 1. An account signs a [`Transaction`] that contains a [`Call`]. [`admit`](admit::admit) checks whether the mempool
//!    may accept the transaction.
//! 2. An authority [`build`]s a [`Block`], and the other nodes [`execute`](execute()) it. Building and executing do the
//!    same work: they apply the evidence of misbehavior, run the block [`step`], and then run the [`calls`] of the
//!    transactions.
//! 3. Calls and the block step change the tables of the [`ledger`], which are views of one ordered [`state`]. The
//!    [`params`] are the adjustable settings that calls and the block step read.
//! 4. [`Receipt`]s and [`Event`]s report the results, and [`query`] reads the state. The header contains the root of
//!    the state tree and the hash of the receipts.
//!
//! The modules form layers. From the bottom up, these are: the basic types, [`state`], [`ledger`], [`calls`] and
//! [`step`], [`contracts`], [`fees`], [`admit`], [`execute`](mod@execute). A module uses only layers below its own.
//! There is no I/O and no clock: the same block on the same state gives the same root on every machine.

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::float_arithmetic)
)]

pub mod admit;
pub mod authority;
pub mod beacon;
pub mod block;
pub mod call;
pub mod calls;
pub mod conformance;
pub mod contracts;
pub mod crypto;
pub mod error;
pub mod ethereum;
pub mod event;
pub mod execute;
pub mod extrinsic;
pub mod fees;
pub mod genesis;
pub mod keys;
pub mod ledger;
pub mod light;
pub mod memory;
pub mod params;
pub mod query;
pub mod roles;
pub mod state;
pub mod step;
#[cfg(test)]
mod testing;
pub mod transaction;
pub mod vote;

pub use admit::{InvalidTransaction, admit, admit_verified, check_body, check_execution};
pub use authority::{Authority, AuthorityId, AuthoritySet, ConsensusMode};
pub use block::{Block, BlockContext, CommittedBlock, Head, Header, Receipt};
pub use call::{AxonInfo, BatchMode, Call, Inner, PrometheusInfo, Reveal, RootClaimType};
pub use calls::dispatch;
pub use crypto::{AccountId, Domain, Hash, Keypair, Signature, Sr25519Keypair, WalletKey};
pub use error::{CallError, Code, DecodeError};
pub use event::Event;
pub use execute::{BlockError, Draft, Outcome, Replay, build, execute, execute_with, next_head, replay};
pub use extrinsic::Extrinsic;
pub use genesis::{DevOptions, Genesis, GenesisError, MainnetOptions, Timing};
pub use ledger::invariants::{Violation, violations};
pub use light::{AuthoritySetChange, CertifiedHeader, LightChain, LightError};
pub use transaction::{Body, MAX_TRANSACTION_BYTES, Proof, SigningKey, Transaction};
pub use vote::{BlockId, Certificate, Evidence, Network, Proposal, Vote, VoteKind};

/// The chapters of the book whose examples are doc tests of this crate.
#[cfg(doctest)]
mod book {
    macro_rules! chapters {
    ($($name:ident = $file:literal),* $(,)?) => {$(
        #[doc = include_str!(concat!("../../docs/book/", $file))]
        pub struct $name;
    )*};
}

    chapters! {
        Units = "units.md",
        Supply = "supply.md",
        Pools = "pools.md",
        Sharing = "sharing.md",
        Injection = "injection.md",
        Staking = "staking.md",
        Delegation = "delegation.md",
        Locks = "locks.md",
        Claims = "claims.md",
        Weights = "weights.md",
        Tempo = "tempo.md",
        Yuma = "yuma.md",
        Distribution = "distribution.md",
        Registration = "registration.md",
        Subnets = "subnets.md",
        Swaps = "swaps.md",
        Authorities = "authorities.md",
        Hyperparameters = "hyperparameters.md",
        Fees = "fees.md",
        EventsErrors = "events-errors.md",
        Explaining = "explaining.md",
        Time = "time.md",
        LightClient = "light-client.md",
    }
}
