//! Builders: [`Builder`] makes a description step by step, and [`ClusterBuilder`] adds what only a cluster has.

use super::{
    AnyTask, Cluster, HarnessError, Sim,
    cluster::node_index,
    keys::Directory,
    setup::{AccountSetup, MinerSetup, Preset, Setup, SubnetSetup, ValidatorSetup},
};
use crate::sim::{Link, Options, World};
use std::{collections::BTreeMap, fmt, str::FromStr};
use taonet_chain::genesis::ParamText;
use taonet_subnets::ParseError;

/// Makes a description: first the network, then subnet by subnet. Building it returns the first error of any step.
#[derive(Clone, Default)]
pub struct Builder {
    setup: Setup,
    tasks: BTreeMap<String, AnyTask>,
    error: Option<HarnessError>,
}

impl Builder {
    /// Sets the parameters and the timing that the network starts from.
    pub fn preset(mut self, preset: Preset) -> Builder {
        self.setup.preset = preset;
        self
    }

    /// Sets the seed of all random choices.
    pub fn seed(mut self, seed: u64) -> Builder {
        self.setup.seed = seed;
        self
    }

    /// Sets the number of authorities.
    pub fn authorities(mut self, authorities: u16) -> Builder {
        self.setup.authorities = authorities;
        self
    }

    /// Sets the least time between two blocks, in milliseconds.
    pub fn slot_ms(mut self, slot_ms: u64) -> Builder {
        self.setup.slot_ms = Some(slot_ms);
        self
    }

    /// Sets a parameter of the last subnet, or of the network if there is no subnet yet.
    pub fn param(mut self, name: &str, value: impl fmt::Display) -> Builder {
        let params = match self.setup.subnets.last_mut() {
            Some(subnet) => &mut subnet.params,
            None => &mut self.setup.params,
        };
        params.insert(name.to_owned(), ParamText::from(value));
        self
    }

    /// Adds an account with a balance in whole TAO.
    pub fn account(mut self, name: &str, tao: u64) -> Builder {
        self.setup.accounts.push(AccountSetup::new(name, tao));
        self
    }

    /// Adds an account that trades on a subnet by a policy such as `whale:2000@100..200`.
    pub fn trader(mut self, name: &str, tao: u64, subnet: &str, policy: &str) -> Builder {
        if let Some(policy) = self.policy(policy) {
            self.setup.accounts.push(AccountSetup::new(name, tao).trades(subnet, policy));
        }
        self
    }

    /// Adds a subnet. The following steps apply to it.
    pub fn subnet(mut self, subnet: SubnetSetup) -> Builder {
        self.setup.subnets.push(subnet);
        self
    }

    /// Sets the owner of the last subnet: one of its neurons, or another participant.
    pub fn owned_by(self, owner: &str) -> Builder {
        self.last_subnet("an owner", |subnet| owner.clone_into(&mut subnet.owner))
    }

    /// Sets the task of the last subnet, a [`TaskRegistry`](super::TaskRegistry). The default is the built-in task.
    pub fn work(mut self, task: impl Into<AnyTask>) -> Builder {
        if let Some(subnet) = self.setup.subnets.last() {
            self.tasks.insert(subnet.name.clone(), task.into());
        }
        self.last_subnet("a task", |_| ())
    }

    /// Adds a validator to the last subnet, with a stake in whole alpha, and a policy such as `honest` or `late:1`.
    pub fn validator(mut self, name: &str, alpha: u64, policy: &str) -> Builder {
        let Some(policy) = self.policy(policy) else { return self };
        self.last_subnet("a validator", |subnet| {
            subnet.validators.push(ValidatorSetup { policy, ..ValidatorSetup::new(name, alpha) });
        })
    }

    /// Adds a miner to the last subnet. Its policy begins with the name of a method of the task.
    pub fn miner(mut self, name: &str, policy: &str) -> Builder {
        let Some(policy) = self.policy(policy) else { return self };
        self.last_subnet("a miner", |subnet| {
            subnet.miners.push(MinerSetup { policy, ..MinerSetup::new(name, "") });
        })
    }

    /// Adds `count` miners to the last subnet, with one coldkey and the same policy: `name-1`, `name-2`, …
    pub fn sybils(mut self, name: &str, count: u16, policy: &str) -> Builder {
        let Some(policy) = self.policy(policy) else { return self };
        self.last_subnet("a miner", |subnet| *subnet = subnet.clone().sybils(name, count, &policy))
    }

    /// The description.
    ///
    /// # Errors
    /// The first error of any step.
    pub fn setup(self) -> Result<Setup, HarnessError> {
        self.error.map_or(Ok(self.setup), Err)
    }

    /// The network as one chain in this process, whose blocks the caller makes.
    ///
    /// # Errors
    /// The first error of any step, or the description is not a network.
    pub fn build(self) -> Result<Sim, HarnessError> {
        let tasks = self.tasks.clone();
        Sim::new(self.setup()?, &tasks)
    }

    /// The network as a cluster, with a node for each authority.
    pub fn cluster(self) -> ClusterBuilder {
        ClusterBuilder { network: self, options: Options::calm(1), seats: BTreeMap::new() }
    }

    fn policy<P: FromStr<Err = ParseError>>(&mut self, policy: &str) -> Option<P> {
        policy.parse().map_err(|error| self.fail(HarnessError::Policy(error))).ok()
    }

    fn last_subnet(mut self, what: &'static str, change: impl FnOnce(&mut SubnetSetup)) -> Builder {
        match self.setup.subnets.last_mut() {
            Some(subnet) => change(subnet),
            None => self.fail(HarnessError::NoSubnet(what)),
        }
        self
    }

    fn fail(&mut self, error: HarnessError) {
        self.error.get_or_insert(error);
    }
}

impl From<Setup> for Builder {
    fn from(setup: Setup) -> Builder {
        Builder { setup, ..Builder::default() }
    }
}

/// Makes a [`Cluster`].
#[derive(Clone)]
pub struct ClusterBuilder {
    network: Builder,
    /// The nodes and links. The genesis follows from the description.
    options: Options,
    seats: BTreeMap<String, String>,
}

impl ClusterBuilder {
    /// Sets the number of nodes that are not authorities.
    pub fn observers(mut self, observers: u16) -> ClusterBuilder {
        self.options.observers = observers;
        self
    }

    /// Sets the links between all nodes.
    pub fn link_default(mut self, link: Link) -> ClusterBuilder {
        self.options.link = link;
        self
    }

    /// Lets nodes forward messages. Otherwise each node gets a message only from its author.
    pub fn gossip(mut self) -> ClusterBuilder {
        self.options.gossip = true;
        self
    }

    /// Adds a second honest node with the key of an authority, so that this key can sign conflicting votes. Twins come
    /// after the observers.
    pub fn twin_of(mut self, authority: usize) -> ClusterBuilder {
        self.options.twins.push(authority);
        self
    }

    /// Sets the node that a neuron or a trading account uses.
    pub fn seat(mut self, who: &str, node: &str) -> ClusterBuilder {
        self.seats.insert(who.to_owned(), node.to_owned());
        self
    }

    /// The cluster at block 0, with all nodes up and connected.
    ///
    /// # Errors
    /// The first error of any step, or the description is not a network.
    pub fn build(self) -> Result<Cluster, HarnessError> {
        let tasks = self.network.tasks.clone();
        let directory = Directory::in_process(self.network.setup()?)?;
        let options = self.options.genesis(directory.genesis.clone());
        let world = World::new(options, directory.setup.seed)?;
        let actors = directory.setup.actors();
        if let Some(name) = self.seats.keys().find(|name| !actors.iter().any(|(_, other)| other == name)) {
            let known = actors.iter().map(|(_, name)| *name);
            return Err(HarnessError::unknown(name, "the neurons and traders", known));
        }
        let mut seats = BTreeMap::new();
        for (index, (actor, name)) in actors.into_iter().enumerate() {
            let next = index % usize::from(directory.setup.authorities);
            let chosen = self.seats.get(name).map(|node| node_index(node, world.len()));
            seats.insert(actor, chosen.unwrap_or(Ok(next))?);
        }
        Cluster::new(directory, world, &tasks, seats)
    }
}
