//! One replica per node over a simulated network, in virtual time.
//!
//! Rules:
//! 1. Facts are read from the node with the highest block; of several, from the first.
//! 2. Every participant uses a node ([`Cluster`]); the sudo account uses the node of rule 1.

use super::{Backend, BackendError};
use crate::{
    harness::{Builder, Cluster, Setup, View},
    scenario::file::{Action, Layer, Scenario},
    sim::Link,
};
use taonet_chain::{Call, Hash};

/// A [`Cluster`] as a backend.
pub struct ClusterBackend {
    cluster: Cluster,
    started: u64,
    names: Vec<String>,
    link: Link,
}

impl ClusterBackend {
    /// The network of a scenario.
    ///
    /// # Errors
    /// If the scenario describes an invalid network.
    pub fn new(scenario: &Scenario) -> Result<ClusterBackend, BackendError> {
        let link = link_of(&scenario.network.link);
        let builder = Builder::from(scenario.setup()).cluster().link_default(link);
        let cluster = builder.build().map_err(BackendError::of)?;
        let names = (0..scenario.network.authorities).map(|index| format!("n{index}")).collect();
        Ok(ClusterBackend { started: cluster.time(), cluster, names, link })
    }

    /// The running node with the highest block, and this block.
    fn first(&self) -> (&str, u64) {
        let up = self.names.iter().filter(|name| self.cluster.view(name).is_ok());
        let heights = up.map(|name| (name.as_str(), self.cluster.finalized(name).unwrap_or(0)));
        heights.rev().max_by_key(|(_, height)| *height).unwrap_or(("n0", 0))
    }
}

impl Backend for ClusterBackend {
    fn layer(&self) -> Layer {
        Layer::Cluster
    }

    fn setup(&self) -> &Setup {
        self.cluster.setup()
    }

    fn advance(&mut self) -> Result<(), BackendError> {
        let next = self.first().1 + 1;
        let names = self.names.clone();
        let has_next = |cluster: &Cluster| {
            names.iter().any(|name| cluster.finalized(name).is_ok_and(|height| height >= next))
        };
        self.cluster.until(has_next).map_err(BackendError::of)
    }

    fn send(&mut self, calls: Vec<(String, Call)>) -> Result<(), BackendError> {
        let node = self.first().0.to_owned();
        let mut send = |(who, call): (String, Call)| self.cluster.send(&node, &who, call).map(drop);
        calls.into_iter().try_for_each(|one| send(one).map_err(BackendError::of))
    }

    fn fault(&mut self, action: &Action) -> Result<(), BackendError> {
        let done = match action {
            Action::Partition(groups) => {
                let groups: Vec<Vec<&str>> =
                    groups.iter().map(|group| group.iter().map(String::as_str).collect()).collect();
                let groups: Vec<&[&str]> = groups.iter().map(Vec::as_slice).collect();
                self.cluster.partition(&groups).map(drop)
            }
            Action::Heal => {
                self.cluster.set_links(self.link);
                self.cluster.heal()
            }
            Action::Crash(node) => self.cluster.crash(node),
            Action::Start(node) => self.cluster.restart(node),
            Action::Link { from, to, link } => {
                let link = link_of(link);
                self.cluster.set_link(from, to, link).and_then(|()| self.cluster.set_link(to, from, link))
            }
            _ => Ok(()),
        };
        done.map_err(BackendError::of)
    }

    fn view(&self) -> Result<View<'_>, BackendError> {
        self.cluster.view(self.first().0).map_err(BackendError::of)
    }

    fn root(&self) -> Hash {
        self.cluster.root_at(self.first().1).unwrap_or_default()
    }

    fn seconds(&self) -> f64 {
        self.cluster.time().saturating_sub(self.started) as f64 / 1_000.0
    }

    fn nodes(&self) -> Vec<(String, u64)> {
        let height = |name: &String| self.cluster.finalized(name).unwrap_or(0);
        self.names.iter().map(|name| (name.clone(), height(name))).collect()
    }

    fn trace(&self) -> Vec<String> {
        self.cluster.reports().iter().map(|report| format!("{report:?}")).collect()
    }
}

/// A link without settings is as fast as the simulator allows.
fn link_of(link: &Link) -> Link {
    if *link == Link::default() { Link::CALM } else { *link }
}
