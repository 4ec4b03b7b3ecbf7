//! Tells whether a miner or a validator is starting, working or dead.

pub mod crashes;
pub(crate) mod late_validator;
pub mod missed_blocks;
pub(crate) mod neuron_facts;
pub mod on_chain;
pub mod program_warnings;
pub mod shim_problems;
pub mod state;
pub mod traffic;
pub(crate) mod watchdog;
