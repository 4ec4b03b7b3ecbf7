//! Controls when a development network makes its blocks: mining, pacing, checkpoints and reverts.

pub mod block_driver;
pub(super) mod checkpoints;
mod fork_guard;
mod listeners;
pub(crate) mod pace;
pub(super) mod paused;
pub mod sales;
#[cfg(test)]
mod tests;
pub(super) mod time;
