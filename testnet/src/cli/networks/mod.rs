//! The commands that start, show, change and stop networks of processes.

mod applied_setup;
pub(crate) mod dev;
pub(crate) mod down;
pub(crate) mod drill;
mod evm_keys;
mod export_nodes;
pub(crate) mod load;
pub(crate) mod localnet;
pub(crate) mod logs;
pub(crate) mod machines;
pub(crate) mod members;
pub(crate) mod net;
pub(crate) mod run;
pub(crate) mod save;
pub(crate) mod shim;
pub(crate) mod stall_reports;
pub(crate) mod status;
pub(crate) mod up;
pub(crate) mod watch;
