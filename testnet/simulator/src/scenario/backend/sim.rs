//! One chain in this process.

use super::{Backend, BackendError};
use crate::{
    harness::{AnyTask, Setup, Sim, View},
    scenario::{
        file::{Action, Layer, Scenario},
        validate::NO_NETWORK,
    },
};
use taonet_chain::{Call, Hash};

/// A [`Sim`] as a backend.
pub struct SimBackend {
    sim: Sim,
    started: u64,
}

impl SimBackend {
    /// The network of a scenario, with the built-in task.
    ///
    /// # Errors
    /// If the scenario needs a network of nodes, or describes an invalid one.
    pub fn new(scenario: &Scenario) -> Result<SimBackend, BackendError> {
        SimBackend::working(scenario, AnyTask::tour())
    }

    /// The network of a scenario, with another task on all its subnets.
    ///
    /// # Errors
    /// As [`SimBackend::new`].
    pub fn working(scenario: &Scenario, tools: impl Into<AnyTask>) -> Result<SimBackend, BackendError> {
        if scenario.needs_network() {
            return Err(BackendError(NO_NETWORK.to_owned()));
        }
        let tools = tools.into();
        let tools = scenario.subnets.iter().map(|subnet| (subnet.name.clone(), tools.clone())).collect();
        let sim = Sim::new(scenario.setup(), &tools).map_err(BackendError::of)?;
        Ok(SimBackend { started: sim.time(), sim })
    }
}

impl Backend for SimBackend {
    fn layer(&self) -> Layer {
        Layer::Sim
    }

    fn setup(&self) -> &Setup {
        self.sim.setup()
    }

    fn advance(&mut self) -> Result<(), BackendError> {
        self.sim.run_blocks(1);
        Ok(())
    }

    fn send(&mut self, calls: Vec<(String, Call)>) -> Result<(), BackendError> {
        calls
            .into_iter()
            .try_for_each(|(who, call)| self.sim.send(&who, call).map(drop).map_err(BackendError::of))
    }

    fn fault(&mut self, _: &Action) -> Result<(), BackendError> {
        Err(BackendError(NO_NETWORK.to_owned()))
    }

    fn view(&self) -> Result<View<'_>, BackendError> {
        Ok(self.sim.view())
    }

    fn root(&self) -> Hash {
        self.sim.root()
    }

    fn seconds(&self) -> f64 {
        (self.sim.time() - self.started) as f64 / 1_000.0
    }

    fn trace(&self) -> Vec<String> {
        self.sim.events().map(|(height, event)| format!("{height} {event:?}")).collect()
    }
}
