//! The names of a network's keys, and the accounts behind them.

pub mod accounts;
mod directory;
pub mod names;
