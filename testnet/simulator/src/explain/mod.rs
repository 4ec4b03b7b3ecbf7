//! Explains what the chain did, first as data, then as text, without I/O.
//!
//! Rules:
//! 1. An explanation is not a second model of the chain. A block is executed again on the state before it by the code
//!    of the chain ([`trace`]), which reports what it does. Epochs run again with a trace.
//! 2. All results are compared with what the chain has: receipts, events, and every state entry that the block changed.
//!    An explanation that disagrees with the chain is an error ([`ExplainError`]), never a text.
//! 3. The parts of an amount add up to the last unit. The remainder of rounding has its own line.
//! 4. Amounts are integers of base units in the data. Ratios are decimals for reading.
//!
//! Reading order: [`trace`] executes again, [`emission`], [`epoch`] and [`price`] collect what happened, [`screen`]
//! formats it as text; [`error`] explains errors.

pub mod emission;
pub mod epoch;
pub mod error;
pub mod price;
pub mod screen;
pub mod trace;

#[cfg(test)]
mod tests;

pub use trace::{BlockTrace, ExplainError, Record, trace};

use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Keypair,
    genesis::{DEV_MINERS, DEV_VALIDATORS},
};
use taonet_subnets::fixed::{I32F32, U64F64, U96F32};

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

    /// Names an account, if there is one.
    pub fn add(&mut self, account: Option<AccountId>, name: &str) {
        self.0.extend(account.map(|account| (account, name.to_owned())));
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

fn ratio(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { part as f64 / whole as f64 }
}

fn decimal(value: I32F32) -> f64 {
    value.to_bits() as f64 / 2f64.powi(32)
}

fn wide_decimal(value: U96F32) -> f64 {
    value.to_bits() as f64 / 2f64.powi(32)
}

fn long_decimal(value: U64F64) -> f64 {
    value.to_bits() as f64 / 2f64.powi(64)
}
