//! The network of a scenario on a backend, and the calls that actions send to its chain.
//!
//! Two backends are here. The third runs real processes and belongs to the crate `taonet-testnet`.

use super::{
    file::{Action, AlphaAction, BackendKind, Scenario},
    requests,
};
use crate::{
    explain::epoch::Epoch,
    harness::{AnyTask, Builder, Cluster, HarnessError, Setup, Sim, View, keys},
    sim::Link,
};
use taonet_chain::{Call, ConsensusMode, Event, Hash, ledger::subnets::ROOT};
use taonet_subnets::amount::{Alpha, Tao};

/// Why one chain cannot run a scenario that needs a network.
pub(super) const NO_NETWORK: &str =
    "one chain has no links and no nodes to break; run it with `--on cluster`";

/// A network that a scenario runs on.
///
/// All methods fail if the network cannot continue, or if it breaks one of its own rules.
#[allow(clippy::missing_errors_doc)]
pub trait Backend {
    /// The kind of the backend.
    fn layer(&self) -> BackendKind;

    /// The description of the network.
    fn setup(&self) -> &Setup;

    /// Makes, or waits for, one more block.
    fn advance(&mut self) -> Result<(), HarnessError>;

    /// Sends a call on behalf of a participant.
    fn send(&mut self, who: &str, call: Call, tip: Tao) -> Result<(), HarnessError>;

    /// Applies an action that changes nodes or links.
    fn fault(&mut self, action: &Action) -> Result<(), HarnessError>;

    /// The network after the last block.
    fn view(&self) -> Result<View<'_>, HarnessError>;

    /// The events of the last block.
    fn events(&self) -> &[Event];

    /// Explains the epoch that a subnet ran in the last block.
    fn epoch(&self, subnet: &str) -> Result<Epoch, HarnessError>;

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
    fn apply(&mut self, action: &Action) -> Result<(), HarnessError> {
        if action.is_fault() {
            return self.fault(action);
        }
        let calls = match action {
            Action::Send(all) | Action::Try(all) => {
                requests::calls(all, self.setup()).map_err(HarnessError::Backend)?
            }
            _ => calls(action, self.setup())?.into_iter().map(|(who, call)| (who, call, Tao::ZERO)).collect(),
        };
        for (who, call, tip) in calls {
            let sent = self.send(&who, call, tip);
            if !matches!(action, Action::Try(_)) {
                sent?;
            }
        }
        Ok(())
    }
}

/// The calls of an action other than `send` and `try`, each with its sender. Faults have none.
fn calls(action: &Action, setup: &Setup) -> Result<Vec<(String, Call)>, HarnessError> {
    let netuid = |name: &str| {
        let index =
            setup.subnet(name).ok_or_else(|| HarnessError::Backend(format!("unknown subnet `{name}`")))?;
        Ok::<u16, HarnessError>(index as u16 + 1)
    };
    let hot = |name: &str| setup.hotkey(name);
    let (sender, call) = match action {
        Action::SetParam { subnet, name, value } => {
            let netuid = subnet.as_deref().map(netuid).transpose()?;
            (keys::SUDO, keys::set_param(netuid, name, value)?)
        }
        Action::Dissolve(subnet) => (keys::SUDO, Call::DissolveNetwork { netuid: netuid(subnet)? }),
        Action::StakeMode => (keys::SUDO, Call::SetConsensusMode { mode: ConsensusMode::Stake }),
        Action::Stand(nodes) => {
            let calls = nodes.iter().map(|(node, tao)| stand(node, *tao, setup));
            return Ok(calls.collect::<Result<Vec<_>, _>>()?.concat());
        }
        Action::Claim(all) => {
            return Ok(all
                .iter()
                .map(|who| (who.clone(), Call::ClaimRoot { subnets: [1].into() }))
                .collect());
        }
        Action::LeaveRoot(who) => {
            (who.as_str(), Call::RemoveStakeFullLimit { hotkey: hot(who)?, netuid: ROOT, limit: None })
        }
        Action::WaiveTake(who) => (who.as_str(), Call::DecreaseTake { hotkey: hot(who)?, take: 0 }),
        Action::SetChild { parent, child } => {
            let children = vec![(u64::MAX, hot(child)?)];
            (parent.as_str(), Call::SetChildren { hotkey: hot(parent)?, netuid: 1, children })
        }
        Action::Lock(AlphaAction { from, to, alpha }) => {
            (from.as_str(), Call::LockStake { hotkey: hot(to)?, netuid: 1, amount: *alpha })
        }
        Action::TransferStake(AlphaAction { from, to, alpha }) => {
            let call = Call::TransferStake {
                destination_coldkey: keys::cold(to)?,
                hotkey: hot(from)?,
                origin_netuid: 1,
                destination_netuid: 1,
                amount: *alpha,
                min_received: Alpha::ZERO,
            };
            (from.as_str(), call)
        }
        _ => return Ok(Vec::new()),
    };
    Ok(vec![(sender.to_owned(), call)])
}

/// A node becomes its own owner, stakes to itself, and becomes a candidate.
fn stand(node: &str, amount: Tao, setup: &Setup) -> Result<Vec<(String, Call)>, HarnessError> {
    let key = keys::node(node, setup.authorities);
    let hotkey = key.ok_or_else(|| HarnessError::Backend(format!("unknown node `{node}`")))?.account();
    let calls = [
        Call::TryAssociateHotkey { hotkey },
        Call::AddStake { hotkey, netuid: ROOT, amount },
        Call::JoinAuthorities { hotkey },
    ];
    Ok(calls.map(|call| (node.to_owned(), call)).to_vec())
}

/// A [`Sim`] as a backend.
pub struct SimBackend {
    sim: Sim,
    started: u64,
}

impl SimBackend {
    /// The network of a scenario, with the built-in tasks.
    ///
    /// # Errors
    /// If the scenario needs a network of nodes, or describes an invalid one.
    pub fn new(scenario: &Scenario) -> Result<SimBackend, HarnessError> {
        SimBackend::start(scenario, None)
    }

    /// The network of a scenario, with another task on all its subnets.
    ///
    /// # Errors
    /// As [`SimBackend::new`].
    pub fn with_task(scenario: &Scenario, task: impl Into<AnyTask>) -> Result<SimBackend, HarnessError> {
        SimBackend::start(scenario, Some(task.into()))
    }

    fn start(scenario: &Scenario, task: Option<AnyTask>) -> Result<SimBackend, HarnessError> {
        if scenario.needs_network() {
            return Err(HarnessError::Backend(NO_NETWORK.to_owned()));
        }
        let tasks =
            scenario.subnets.iter().filter_map(|one| Some((one.name.clone(), task.clone()?))).collect();
        let sim = Sim::new(scenario.setup(), &tasks)?;
        Ok(SimBackend { started: sim.time(), sim })
    }
}

impl Backend for SimBackend {
    fn layer(&self) -> BackendKind {
        BackendKind::Sim
    }

    fn setup(&self) -> &Setup {
        self.sim.setup()
    }

    fn advance(&mut self) -> Result<(), HarnessError> {
        self.sim.run_blocks(1);
        Ok(())
    }

    fn send(&mut self, who: &str, call: Call, tip: Tao) -> Result<(), HarnessError> {
        self.sim.send_with_tip(who, call, tip).map(drop)
    }

    fn fault(&mut self, _: &Action) -> Result<(), HarnessError> {
        Err(HarnessError::Backend(NO_NETWORK.to_owned()))
    }

    fn view(&self) -> Result<View<'_>, HarnessError> {
        Ok(self.sim.view())
    }

    fn events(&self) -> &[Event] {
        self.sim.events_of(self.sim.height())
    }

    fn epoch(&self, subnet: &str) -> Result<Epoch, HarnessError> {
        self.sim.epoch(subnet)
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

/// A [`Cluster`] as a backend.
///
/// Facts are read from the first node that has the highest block. The sudo account uses that node too.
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
    pub fn new(scenario: &Scenario) -> Result<ClusterBackend, HarnessError> {
        let link = link_of(&scenario.network.link);
        let builder = Builder::from(scenario.setup()).cluster().link_default(link);
        let cluster = builder.build()?;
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
    fn layer(&self) -> BackendKind {
        BackendKind::Cluster
    }

    fn setup(&self) -> &Setup {
        self.cluster.setup()
    }

    fn advance(&mut self) -> Result<(), HarnessError> {
        let next = self.first().1 + 1;
        let names = self.names.clone();
        let has_next = |cluster: &Cluster| {
            names.iter().any(|name| cluster.finalized(name).is_ok_and(|height| height >= next))
        };
        self.cluster.until(has_next)
    }

    fn send(&mut self, who: &str, call: Call, tip: Tao) -> Result<(), HarnessError> {
        let node = self.first().0.to_owned();
        self.cluster.send_with_tip(&node, who, call, tip).map(drop)
    }

    fn fault(&mut self, action: &Action) -> Result<(), HarnessError> {
        match action {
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
        }
    }

    fn view(&self) -> Result<View<'_>, HarnessError> {
        self.cluster.view(self.first().0)
    }

    fn events(&self) -> &[Event] {
        self.cluster.events_of(self.first().1)
    }

    fn epoch(&self, subnet: &str) -> Result<Epoch, HarnessError> {
        self.cluster.epoch(self.first().0, subnet)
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
