//! The commands that talk to one node: queries, transactions and explanations.

pub(crate) mod ask;
mod authority_warnings;
mod calls;
pub(crate) mod commands;
pub(crate) mod effects;
pub(crate) mod event_names;
pub(crate) mod explain;
mod hints;
pub(crate) mod history;
pub(crate) mod market_note;
mod missing_arguments;
pub(crate) mod money_events;
mod proof;
pub(crate) mod proxy_calls;
pub(crate) mod queries;
pub(crate) mod screens;
pub(crate) mod session;
pub(crate) mod signing;
pub(crate) mod transactions;
pub(crate) mod wait;
pub(crate) mod wallet;
