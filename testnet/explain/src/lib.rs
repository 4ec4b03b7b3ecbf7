//! Explains what the chain did. Each explanation is computed as data, which [`screen`] can format as text. This crate
//! does no I/O.
//!
//! Rules:
//! 1. An explanation does not reimplement the chain's rules. The chain's own code executes a block again on the parent
//!    block's state, and reports each step ([`trace()`]). Epochs also run again, and report their intermediate results.
//! 2. All results are compared with what the chain has stored: receipts, events, and every state entry that the block
//!    changed. If a result differs, the caller gets an error instead of an explanation.
//! 3. The parts of an amount add up to that amount exactly. The rounding remainder is listed as a separate part.
//! 4. In the data, amounts are integers in base units, and ratios are floating-point numbers.
//!
//! Reading order: [`mod@trace`] re-executes a block. [`emission`], [`epoch`] and [`price`] collect what happened, and
//! [`screen`] formats the result as text. [`stake`] and [`removal`] read past events, and [`error`] explains errors.

pub mod baskets;
pub mod claim;
pub mod collateral;
pub mod dissolution;
pub mod drift;
pub mod emission;
pub mod epoch;
pub mod error;
pub mod figures;
mod forecast;
pub mod payout;
pub mod price;
pub mod removal;
pub mod roles;
pub mod screen;
pub mod stake;
pub mod stakers;
pub mod story;
mod threshold;
pub mod trace;
pub mod worth;

pub use crate::figures::of_u16 as share_of_u16;
#[doc(inline)]
pub use crate::figures::{amount, grouped};
pub use trace::{BlockTrace, Record, trace};

use crate::figures::{percent, ratio};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Keypair,
    genesis::{DEV_MINERS, DEV_VALIDATORS},
};
use taonet_subnets::fixed::{I32F32, U64F64, U96F32};

/// An error in explaining a result. The first two mean that the requested epoch or mechanism does not exist. The others
/// mean that this program and the chain computed different results.
#[allow(missing_docs)]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExplainError {
    #[error("no epoch of subnet {0} ran in block {1}")]
    NoEpochInBlock(u16, u64),
    #[error("subnet {0} has no mechanism {1}")]
    NoMechanism(u16, usize),
    #[error("failed to execute block {0} on its parent state: {1}")]
    CannotExecute(u64, taonet_chain::BlockError),
    #[error("the receipts from executing block {0} do not match the chain's")]
    OtherReceipts(u64),
    #[error("the events from executing block {0} do not match the chain's")]
    OtherEvents(u64),
    #[error(
        "after executing block {block}, the value of state key {} does not match the chain's",
        hex::encode(key)
    )]
    OtherState { block: u64, key: Vec<u8> },
    /// `uid` is the first neuron that differs.
    #[error("the recomputed payout of UID {uid} on subnet {netuid} differs from the chain's payout")]
    OtherPayout { netuid: u16, uid: usize },
    #[error("{what}: the parts add up to {parts}, but the total is {whole}")]
    Sum { what: String, parts: u128, whole: u128 },
}

/// Names of accounts. Accounts without a name are shown by their shortened addresses.
#[derive(Clone, Debug, Default)]
pub struct Names(BTreeMap<AccountId, String>);

impl Names {
    /// The names of the development neurons: `val-a`, `m1`, ….
    pub fn dev() -> Names {
        let mut names = Names::default();
        for uri in DEV_VALIDATORS.iter().map(|(uri, ..)| *uri).chain(DEV_MINERS.iter().map(|(uri, _)| *uri)) {
            names.add(Keypair::from_uri(uri).ok().map(|key| key.account()), uri.trim_start_matches('/'));
        }
        names
    }

    /// Gives an account a name. Does nothing for `None`.
    pub fn add(&mut self, account: Option<AccountId>, name: &str) {
        if let Some(account) = account {
            self.0.insert(account, name.to_owned());
        }
    }

    /// The name of an account, or its shortened address.
    pub fn of(&self, account: &AccountId) -> String {
        self.0.get(account).cloned().unwrap_or_else(|| short(&account.to_string()))
    }
}

/// The first and the last four characters of an address.
fn short(address: &str) -> String {
    let head: String = address.chars().take(4).collect();
    let tail: String = address.chars().skip(address.chars().count().saturating_sub(4)).collect();
    format!("{head}…{tail}")
}

/// Converts base units to whole TAO or alpha.
pub fn whole(units: u64) -> f64 {
    units as f64 / 1e9
}

// The next three functions convert the chain's fixed-point types, which have 32 or 64 fractional bits.
fn decimal(value: I32F32) -> f64 {
    value.to_bits() as f64 / 2f64.powi(32)
}

fn wide_decimal(value: U96F32) -> f64 {
    value.to_bits() as f64 / 2f64.powi(32)
}

fn long_decimal(value: U64F64) -> f64 {
    value.to_bits() as f64 / 2f64.powi(64)
}

/// The number of a subnet, and its name if that says more.
pub fn numbered(netuid: impl std::fmt::Display, name: &str) -> String {
    if name == format!("subnet {netuid}") { netuid.to_string() } else { format!("{netuid} {name}") }
}

#[cfg(test)]
mod tests;
