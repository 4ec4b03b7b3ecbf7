//! Controls when a development network makes its blocks: mining, pacing, checkpoints and reverts.

pub(crate) mod block_driver;
pub(crate) mod block_hold;
pub(crate) mod checkpoints;
pub(crate) mod expired_weights;
pub(crate) mod first_blocks;
mod fork_guard;
pub(crate) mod pace;
pub(crate) mod sales;
pub mod time;
