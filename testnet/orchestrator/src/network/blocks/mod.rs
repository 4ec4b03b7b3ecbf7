//! Controls when a development network makes its blocks: mining, pacing, checkpoints and reverts.

pub mod block_driver;
pub(crate) mod block_hold;
pub(crate) mod checkpoints;
pub mod expired_weights;
pub(crate) mod first_blocks;
mod fork_guard;
mod listeners;
pub(crate) mod pace;
pub mod sales;
pub mod time;
