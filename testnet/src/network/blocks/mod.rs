//! Controls when a development network makes its blocks: mining, pacing, checkpoints and reverts.

pub(crate) mod checkpoints;
pub(crate) mod first_blocks;
pub(crate) mod follow;
pub(crate) mod held;
mod one_chain;
pub(crate) mod pace;
pub(crate) mod sales;
pub mod time;
