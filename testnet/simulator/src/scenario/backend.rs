//! The network of a scenario on a backend, and the calls that actions send to its chain.
//!
//! Two backends are here. The third runs real processes and belongs to the crate `taonet-testnet`.

mod cluster;
mod sim;

pub use cluster::ClusterBackend;
pub use sim::SimBackend;

use super::{
    file::{Action, Layer},
    read::Checked,
    validate,
};
use crate::harness::{Setup, View, keys};
use taonet_chain::{Call, ConsensusMode, Hash, ledger::subnets::ROOT};
use taonet_subnets::amount::Tao;

/// Why a scenario cannot continue.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct BackendError(pub String);

impl BackendError {
    /// The error with the message of another one.
    pub fn of(error: impl std::fmt::Display) -> BackendError {
        BackendError(error.to_string())
    }
}

/// A network that a scenario runs on.
///
/// All methods fail if the network cannot continue, or if it breaks one of its own rules.
#[allow(clippy::missing_errors_doc)]
pub trait Backend {
    /// The kind of the backend.
    fn layer(&self) -> Layer;

    /// The description of the network.
    fn setup(&self) -> &Setup;

    /// Makes, or waits for, one more block.
    fn advance(&mut self) -> Result<(), BackendError>;

    /// Sends calls in this order, each on behalf of a participant.
    fn send(&mut self, calls: Vec<(String, Call)>) -> Result<(), BackendError>;

    /// Applies an action that changes nodes or links.
    fn fault(&mut self, action: &Action) -> Result<(), BackendError>;

    /// The network after the last block.
    fn view(&self) -> Result<View<'_>, BackendError>;

    /// The state root after the last block.
    fn root(&self) -> Hash;

    /// Seconds since the start, by the clock of the network.
    fn seconds(&self) -> f64;

    /// The last block of each node, by name.
    fn nodes(&self) -> Vec<(String, u64)> {
        Vec::new()
    }

    /// The logs of processes, by name.
    fn logs(&self) -> Vec<(String, String)> {
        Vec::new()
    }

    /// The latest events, newest last.
    fn trace(&self) -> Vec<String>;

    /// Applies an action after the last block.
    fn apply(&mut self, action: &Action) -> Result<(), BackendError> {
        if action.is_fault() {
            return self.fault(action);
        }
        let calls = calls(action, self.setup())?;
        self.send(calls)
    }
}

/// Starts the network of a scenario in this process, on the backend that it names.
///
/// # Errors
/// If the backend cannot run the scenario, or the network does not start.
pub fn start(checked: &Checked) -> Result<Box<dyn Backend>, BackendError> {
    validate::for_backend(checked).map_err(BackendError::of)?;
    let scenario = &checked.scenario;
    match scenario.on {
        Layer::Sim => Ok(Box::new(SimBackend::new(scenario)?)),
        Layer::Cluster => Ok(Box::new(ClusterBackend::new(scenario)?)),
        Layer::Processes => Err(BackendError("only `taonet scenario run` can start processes".to_owned())),
    }
}

/// The calls of an action, each with its sender. Faults have none.
fn calls(action: &Action, setup: &Setup) -> Result<Vec<(String, Call)>, BackendError> {
    let netuid = |name: &str| {
        let index = setup.subnet(name).ok_or_else(|| BackendError(format!("unknown subnet `{name}`")))?;
        Ok::<u16, BackendError>(index as u16 + 1)
    };
    let call = match action {
        Action::SetParam { subnet, name, value } => {
            let netuid = subnet.as_deref().map(netuid).transpose()?;
            keys::set_param(netuid, name, value).map_err(BackendError::of)?
        }
        Action::Dissolve(subnet) => Call::DissolveNetwork { netuid: netuid(subnet)? },
        Action::StakeMode => Call::SetConsensusMode { mode: ConsensusMode::Stake },
        Action::Stand(nodes) => {
            let calls = nodes.iter().map(|(node, tao)| stand(node, *tao, setup));
            return Ok(calls.collect::<Result<Vec<_>, _>>()?.concat());
        }
        _ => return Ok(Vec::new()),
    };
    Ok(vec![(keys::SUDO.to_owned(), call)])
}

/// A node becomes its own owner, stakes to itself, and becomes a candidate.
fn stand(node: &str, amount: Tao, setup: &Setup) -> Result<Vec<(String, Call)>, BackendError> {
    let key = keys::node(node, setup.authorities);
    let hotkey = key.ok_or_else(|| BackendError(format!("unknown node `{node}`")))?.account();
    let calls = [
        Call::TryAssociateHotkey { hotkey },
        Call::AddStake { hotkey, netuid: ROOT, amount },
        Call::JoinAuthorities { hotkey },
    ];
    Ok(calls.map(|call| (node.to_owned(), call)).to_vec())
}
