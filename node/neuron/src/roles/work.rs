//! Whose code a miner or a validator runs.

use super::own;
use std::path::PathBuf;
use taonet_subnets::neurons::{
    beliefs::subnets::{BUILT_IN, BuiltIn},
    registry::{AnyTask, DEFAULT_MAX_BYTES},
};

/// The built-in task of all subnets whose name selects no other.
const TOUR: &str = "tour";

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

/// Says which built-in task the subnet with this name runs, and why if that is not obvious.
pub(super) fn built_in_task(subnet: &str) -> String {
    if let Some(task) = BuiltIn::named(subnet) {
        return format!("the task is `{}`: {}", task.name, task.question);
    }

    let task = format!("the task is `{TOUR}`: Which round trip through these points is shortest?");
    if subnet == TOUR {
        return task;
    }
    let others = Vec::from_iter(BUILT_IN.iter().map(|task| task.name)).join(", ");
    format!("{task} For another task, give the subnet one of these names: {others}")
}

/// The names of the built-in tasks that have this method.
pub(super) fn tasks_with(method: &str) -> Vec<&'static str> {
    let all = BUILT_IN.iter().map(|task| task.name).chain([TOUR]);
    all.filter(|task| AnyTask::methods_of(task).1.contains(&method)).collect()
}

/// The name of the built-in task that the subnet with this name runs.
pub(super) fn task_name(subnet: &str) -> &'static str {
    BuiltIn::named(subnet).map_or(TOUR, |task| task.name)
}
