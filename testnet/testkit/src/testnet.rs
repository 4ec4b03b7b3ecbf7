//! The network of one test.

use crate::{
    backend::{Backend, Fault, Ledger},
    neuron::Neuron,
    nodes::Nodes,
    sim::SimLedger,
};
use std::{fmt, fs, mem, path::Path, time::Duration};
use taonet_chain::{Call, query};
use taonet_neuron::{
    Subnet,
    roles::hosted::{Hosted, Role},
};
use taonet_simulator::{
    HarnessError,
    harness::{
        Builder, Metagraph, SubnetSpec, View, joining,
        keys::{KeyName, key},
    },
};
use taonet_subnets::amount::Tao;
use tempfile::TempDir;

/// What an added miner gets, like every participant of a description.
const BALANCE: Tao = Tao::whole(1_000);

/// A chain with the neurons of your subnet. Dropping it stops everything, also if the test panics.
///
/// A method fails if a name is unknown, the chain refuses a call, a neuron cannot start, or real nodes decide no block
/// for 30 seconds. If your validator panics, so does the method that made the block.
///
/// ```no_run
/// # use taonet_testkit::{Backend, Testnet};
/// # fn test(subnet: taonet_neuron::Subnet, network: taonet_simulator::harness::Builder) -> taonet_neuron::Result<()> {
/// let mut net = Testnet::start(Backend::Nodes, subnet, network)?;
/// net.kill("n0")?;
/// net.run_epochs(1)?;
/// net.restart("n0")?;
///
/// net.partition(&[&["n0", "n1"], &["n2", "n3"]])?;
/// assert!(net.run_blocks(1).is_err());
/// net.heal()?;
/// # Ok(()) }
/// ```
pub struct Testnet {
    // Fields are dropped in this order.
    neurons: Vec<Neuron>,
    ledger: Box<dyn Ledger>,
    folder: TempDir,
    subnet: Subnet,
    netuid: u16,
}

impl Testnet {
    /// Starts `network`. The neurons of the subnet that has the name of `subnet` run its code, unless they have a
    /// command. A miner's policy begins with its method, as in `exact+offline:0..100`.
    pub fn start(backend: Backend, subnet: Subnet, mut network: Builder) -> Result<Testnet, HarnessError> {
        let folder = TempDir::new().map_err(HarnessError::backend)?;
        let described =
            network.setup_mut().subnets.iter_mut().find(|described| described.name == subnet.name());
        let roles = described.map(|described| take_roles(described, folder.path())).transpose()?;

        let ledger: Box<dyn Ledger> = match backend {
            Backend::Sim => Box::new(SimLedger::new(network.build()?)),
            Backend::Nodes => Box::new(Nodes::start("taonet".into(), network.setup()?, folder.path())?),
            Backend::NodesOf(program) => Box::new(Nodes::start(program, network.setup()?, folder.path())?),
        };
        let netuid = ledger.view().netuid(subnet.name())?;

        let mut net = Testnet { neurons: Vec::new(), ledger, folder, subnet, netuid };
        for (name, role) in roles.unwrap_or_default() {
            net.start_neuron(&name, role)?;
        }
        Ok(net)
    }

    fn start_neuron(&mut self, name: &str, role: Role) -> Result<(), HarnessError> {
        let hosted =
            Hosted { subnet: self.subnet.clone(), key: key(name, KeyName::Hot)?, netuid: self.netuid, role };
        let mut neuron = Neuron::new(name, hosted, self.folder.path().join(format!("{name}.log")));

        self.ledger.start(&mut neuron)?;
        self.neurons.push(neuron);
        Ok(())
    }

    /// Makes a number of blocks.
    pub fn run_blocks(&mut self, blocks: u64) -> Result<(), HarnessError> {
        (0..blocks).try_for_each(|_| self.ledger.make_block(&mut self.neurons))
    }

    /// Makes blocks until your subnet has run this many more epochs.
    pub fn run_epochs(&mut self, epochs: u64) -> Result<(), HarnessError> {
        let goal = self.epochs_so_far()?.saturating_add(epochs);
        while self.epochs_so_far()? < goal {
            self.run_blocks(1)?;
        }
        Ok(())
    }

    fn epochs_so_far(&self) -> Result<u64, HarnessError> {
        let epochs = query::subnet(self.view().state(), self.netuid).map(|subnet| subnet.epochs);
        epochs
            .filter(|epochs| epochs.next_block.is_some())
            .map(|epochs| epochs.ran)
            .ok_or(HarnessError::NoEpochs)
    }

    /// The neurons of your subnet, with their names and shares.
    pub fn metagraph(&self) -> Result<Metagraph, HarnessError> {
        self.view().metagraph(self.subnet.name())
    }

    /// The whole chain after the last block: its height, balances, stakes and pools.
    pub fn view(&self) -> View<'_> {
        self.ledger.view()
    }

    /// Explains the last epoch of your subnet, like `taonet explain epoch`.
    pub fn explain_epoch(&self) -> Result<String, HarnessError> {
        self.ledger.explain_epoch(self.subnet.name())
    }

    /// What taonet has logged about a neuron, such as its errors, and why a miner's answer was missing.
    pub fn log(&self, neuron: &str) -> Result<String, HarnessError> {
        let found =
            self.neurons.iter().find(|known| known.name == neuron).ok_or_else(|| self.unknown(neuron))?;
        fs::read_to_string(&found.log).map_err(HarnessError::backend)
    }

    /// Funds, registers and starts a miner, which takes a few blocks.
    pub fn add_miner(&mut self, name: &str, policy: &str) -> Result<(), HarnessError> {
        self.register(name, policy, None)
    }

    /// Like [`Testnet::add_miner`], but the newcomer takes the UID of `old`, as it would on a full subnet.
    pub fn replace_miner(&mut self, old: &str, name: &str, policy: &str) -> Result<(), HarnessError> {
        let uid = self.metagraph()?.get(old).ok_or_else(|| self.unknown(old))?.uid;
        self.register(name, policy, Some(uid))
    }

    fn register(&mut self, name: &str, policy: &str, uid: Option<u16>) -> Result<(), HarnessError> {
        if self.neurons.iter().any(|neuron| neuron.name == name) {
            return Err(HarnessError::Twice(name.to_owned()));
        }
        self.start_neuron(name, Role::Miner(policy.parse()?))?;

        let hotkey = key(name, KeyName::Hot)?.account();
        let coldkey = key(name, KeyName::Cold)?.account();
        self.ledger.name(hotkey, name);
        self.ledger.name(coldkey, name);
        self.ledger.execute(
            "Alice",
            Call::DevFund { account: coldkey, amount: BALANCE },
            &mut self.neurons,
        )?;

        let view = self.view();
        let call = match uid {
            Some(uid) => Call::DevRegisterAt { netuid: self.netuid, uid, hotkey },
            None => joining::call(view.state(), view.height(), self.netuid, hotkey, coldkey),
        };
        self.ledger.execute(name, call, &mut self.neurons)
    }

    /// Stops a neuron, or kills one of the nodes `n0`, `n1` and so on. Neurons use the first node that runs.
    pub fn kill(&mut self, name: &str) -> Result<(), HarnessError> {
        let Some(neuron) = self.neurons.iter_mut().find(|neuron| neuron.name == name) else {
            return self.ledger.apply(Fault::Kill(name));
        };
        neuron.stop();
        Ok(())
    }

    /// Starts a neuron or a node again. A validator loads its saved state. Unlike a process, it also keeps whatever its
    /// closure has captured.
    pub fn restart(&mut self, name: &str) -> Result<(), HarnessError> {
        match self.neurons.iter_mut().find(|neuron| neuron.name == name) {
            Some(neuron) => self.ledger.start(neuron),
            None => self.ledger.apply(Fault::Restart(name)),
        }
    }

    /// Cuts all links between these groups of nodes.
    pub fn partition(&mut self, groups: &[&[&str]]) -> Result<(), HarnessError> {
        self.ledger.apply(Fault::Partition(groups))
    }

    /// Opens all links between the nodes again.
    pub fn heal(&mut self) -> Result<(), HarnessError> {
        self.ledger.apply(Fault::Heal)
    }

    fn unknown(&self, name: &str) -> HarnessError {
        let names = Vec::from_iter(self.neurons.iter().map(|neuron| neuron.name.as_str()));
        HarnessError::Unknown { name: name.to_owned(), known: format!("the neurons {}", names.join(", ")) }
    }
}

/// The roles of a subnet's neurons, by name. In the description they become idle, so that no built-in neuron runs.
fn take_roles(subnet: &mut SubnetSpec, folder: &Path) -> Result<Vec<(String, Role)>, HarnessError> {
    let mut roles = Vec::new();

    for miner in subnet.miners.iter_mut().filter(|miner| miner.command.is_none()) {
        miner.command = Some(String::new());
        miner.sdk = Some(false);
        roles.push((miner.name.clone(), Role::Miner(mem::take(&mut miner.policy))));
    }

    let timeout = Duration::from_millis(subnet.timeout_ms);
    for validator in subnet.validators.iter_mut().filter(|validator| validator.command.is_none()) {
        validator.command = Some(String::new());
        validator.sdk = Some(false);
        let policy = mem::take(&mut validator.policy)
            .try_map(|name| key(&name, KeyName::Hot).map(|key| key.account().0))?;
        let state = folder.join(format!("{}.json", validator.name));
        roles.push((validator.name.clone(), Role::Validator { policy, timeout, state }));
    }
    Ok(roles)
}

impl fmt::Debug for Testnet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Testnet")
            .field("subnet", &self.subnet.name())
            .field("height", &self.view().height())
            .finish_non_exhaustive()
    }
}
