//! What has become of a network's services.
//!
//! A service has crashed if its process has ended with an error, or if it cannot go on because of its shim. Unlike a
//! neuron, it shows no work on the chain, so one whose process still runs counts as working.

use super::{excuses::may_crash, logs::failure::of_service, neurons::shim_problems::ShimProblem};
use crate::{
    base::NodeState,
    disk::{NetworkRecord, ServiceRecord},
};
use taonet_api::ApiError;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceState {
    Running,
    Paused,
    /// It has exited with code 0, as a migration does.
    Finished,
    /// A command has ended it.
    Killed,
    Crashed,
}

impl ServiceState {
    pub fn of(service: &ServiceRecord) -> ServiceState {
        // The process comes first, because each mark is set before the process ends.
        let process = NodeState::of(service.process);
        let folder = service.folder();
        match process {
            _ if folder.killed().is_set() => ServiceState::Killed,
            _ if ShimProblem::of(&folder).is_some() => ServiceState::Crashed,
            _ if folder.finished().is_set() => ServiceState::Finished,
            NodeState::Running => ServiceState::Running,
            NodeState::Paused => ServiceState::Paused,
            NodeState::Ended => ServiceState::Crashed,
        }
    }

    /// The word in `taonet status`, which is the same as for a neuron.
    pub fn name(self) -> &'static str {
        match self {
            ServiceState::Running => NodeState::Running.name(),
            ServiceState::Paused => NodeState::Paused.name(),
            ServiceState::Finished => "finished",
            ServiceState::Killed => "killed",
            ServiceState::Crashed => NodeState::Ended.name(),
        }
    }
}

/// The services that have crashed, except those that `TAONET_MAY_CRASH` names.
pub fn crashed(record: &NetworkRecord) -> impl Iterator<Item = &ServiceRecord> {
    let has_crashed = |service: &&ServiceRecord| ServiceState::of(service) == ServiceState::Crashed;
    record.services.iter().filter(has_crashed).filter(|service| !may_crash(&service.name))
}

/// The error of a service that has crashed.
pub fn has_crashed(service: &ServiceRecord) -> ApiError {
    of_service(service, "the service exited")
}

/// Checks that no service has crashed, apart from the `excused` ones. If another command has restarted one, stores the
/// new process in `record`.
///
/// # Errors
/// That of the first service that has crashed.
pub fn none_crashed(record: &mut NetworkRecord, excused: &[String]) -> Result<(), ApiError> {
    let counts = |service: &&ServiceRecord| !excused.contains(&service.name);
    if crashed(record).any(|service| counts(&service)) {
        record.find_restarted();
    }
    crashed(record).find(counts).map_or(Ok(()), |service| Err(has_crashed(service)))
}
