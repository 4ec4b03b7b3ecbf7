//! When a development network makes its blocks, and what they wait for.

pub(crate) mod awaited;
mod checkpoints;
pub mod epochs;
pub(crate) mod first_blocks;
pub(crate) mod follow;
pub(crate) mod forbidden;
pub(crate) mod health;
pub(crate) mod held;
mod one_chain;
pub(crate) mod pace;
pub(crate) mod rounds;
pub(crate) mod sales;
pub mod time;
pub(crate) mod waiting;
