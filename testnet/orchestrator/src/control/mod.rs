//! Changes a network that runs: makes its blocks, injects faults, and waits until its neurons have worked.
//!
//! It may tell nodes what to do, and start or stop their processes. It neither creates nor removes a network, a node
//! or a neuron.

mod blocks;
mod faults;
pub mod waits;

pub use blocks::{
    block_driver,
    checkpoints::checkpoint_for_guests,
    paused::{Paused, Then},
    sales,
    time::{Productions, TimeControl, is_online_from, next_epoch, working_validators},
};
pub use faults::{lost_database::after_restart, neuron_links, node_links, recovery};

pub(crate) use blocks::{
    pace::{self, Pace},
    time::{allow_until, stays_online},
};
pub(crate) use faults::lost_database::has_lost_quorum;
