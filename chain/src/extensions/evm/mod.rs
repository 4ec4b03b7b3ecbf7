//! Smart contracts: Ethereum's transactions, the machine that runs them, and the tables of code and storage.

pub mod contracts;
pub(crate) mod deposits;
pub mod ethereum;
pub mod tables;
