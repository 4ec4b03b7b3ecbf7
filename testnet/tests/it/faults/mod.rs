//! Networks with faults: how they are injected, diagnosed and healed.

pub(crate) mod accidents;
mod block_modes;
mod damaged_logs;
mod diagnosis;
mod healing;
mod injection;
mod operators;
