//! Whose code a miner or a validator runs.

use super::own;
use std::path::PathBuf;
use taonet_subnets::neurons::registry::{AnyTask, DEFAULT_MAX_BYTES};

#[derive(Clone)]
pub(super) enum Work {
    /// The built-in task that the subnet's name selects.
    BuiltIn,
    /// An author's implementation of the traits in `taonet_subnets`.
    Task(AnyTask),
    /// An author's async functions. The validator's state is kept in `state_dir`.
    Own { subnet: own::Subnet, state_dir: PathBuf },
}

impl Work {
    /// The longest question or answer of an author's subnet.
    pub(super) fn max_bytes(&self) -> Option<usize> {
        match self {
            Work::BuiltIn => None,
            Work::Task(task) => Some(task.max_bytes().unwrap_or(DEFAULT_MAX_BYTES)),
            Work::Own { subnet, .. } => Some(subnet.max_bytes),
        }
    }
}
