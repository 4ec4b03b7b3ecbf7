//! The network of one test.

use crate::{
    backend::{Backend, Fault, Ledger},
    description::OwnNeurons,
    log,
    neuron::Neuron,
    nodes::Nodes,
    round_check::RoundCheck,
    runtime::Runtime,
    sim::SimLedger,
};
use std::{fmt, fs, path::PathBuf, sync::Arc, thread};
use taonet_chain::{Call, query};
use taonet_neuron::{
    Subnet, Validator,
    roles::hosted::{Axons, Hosted, Role},
};
use taonet_simulator::{
    HarnessError,
    harness::{Builder, Done, Metagraph, View, joining},
    network_file::keys::{self, KeyName, key},
};
use taonet_subnets::{amount::Tao, neurons::MinerPolicy};
use tempfile::TempDir;

/// What an added miner gets, like every participant of a description.
const BALANCE: Tao = Tao::whole(1_000);

/// How many blocks a test's call may wait, because it has to reach a proposer first.
const CALL_BLOCKS: usize = 16;

/// How many miners get a runtime of their own. Each takes four of the files that a process may open.
const MAX_MINER_RUNTIMES: usize = 32;

/// A chain with the neurons of your subnet. Everything stops with it, also if the test panics or is killed.
///
/// A method fails if a name is unknown, the chain refuses a call, a neuron cannot start, or real nodes decide no block
/// for 30 seconds. If your validator panics, so does the method that made the block.
///
/// Weights that do not count fail the test, because older ones would go on paying. [`Testnet::run_blocks`] and
/// [`Testnet::run_epochs`] fail if a round fails, or if the chain drops or keeps refusing a validator's weights.
/// Dropping the `Testnet` panics if a validator's last weights are empty. [`Testnet::may_lose_weights`] allows this.
///
/// Each validator, and each of the first 32 miners, has its own tokio runtime. The other miners share one, so a task
/// that they spawn outlives [`Testnet::kill`], and logs only to the output of the test.
///
/// ```no_run
/// # use taonet_testkit::{Backend, Testnet};
/// # fn test(subnet: taonet_neuron::Subnet, network: taonet_testkit::Builder) -> taonet_neuron::Result<()> {
/// let mut net = Testnet::start(Backend::Nodes, subnet, network)?;
/// net.kill("n0")?;
/// net.run_epochs(1)?;
/// net.restart("n0")?;
///
/// net.partition(&[&["n0", "n1"], &["n2", "n3"]])?;
/// assert!(net.run_blocks(1).is_err_and(|error| error.to_string().contains("not decided")));
/// net.heal()?;
/// # Ok(()) }
/// ```
pub struct Testnet {
    // Fields are dropped in this order.
    neurons: Vec<Neuron>,
    /// Holds the miners' ports, and runs the miners that have no runtime of their own.
    runtime: Runtime,
    axons: Arc<Axons>,
    ledger: Box<dyn Ledger>,
    folder: TempDir,
    subnet: Subnet,
    netuid: u16,
    round_check: RoundCheck,
    /// Whether making blocks has failed. A panic at the end would then hide that error.
    has_failed: bool,
}

impl Testnet {
    /// Starts `network`. The neurons of the subnet that has the name of `subnet` run its code, unless they have a
    /// command. A miner's policy begins with its method, as in `exact+offline:0..100`.
    ///
    /// Only real nodes run commands, and blocks do not wait for them. This returns once each validator with a command
    /// has set weights. The test's miners start meanwhile, and its validators afterwards.
    pub fn start(backend: Backend, subnet: Subnet, mut network: Builder) -> Result<Testnet, HarnessError> {
        let folder = TempDir::new().map_err(HarnessError::backend)?;
        let own = OwnNeurons::take(network.setup_mut(), subnet.name())?;
        let axons = Axons::new(backend == Backend::Sim);
        let runtime = Runtime::new("miners", log::to_output("miners"))?;

        let start_nodes =
            |program: PathBuf, setup| Nodes::start(program, setup, folder.path(), own.miners_start_early);
        let ledger: Box<dyn Ledger> = match backend {
            Backend::Sim => Box::new(SimLedger::new(network.build()?)),
            Backend::Nodes => Box::new(start_nodes("taonet".into(), network.setup()?)?),
            Backend::NodesOf(program) => Box::new(start_nodes(program, network.setup()?)?),
        };
        let netuid = ledger.view().netuid(subnet.name())?;

        let round_check = RoundCheck::new(netuid);
        let mut net = Testnet {
            neurons: Vec::new(),
            runtime,
            axons,
            ledger,
            folder,
            subnet,
            netuid,
            round_check,
            has_failed: false,
        };
        for (name, policy) in own.miners {
            net.start_miner(&name, policy)?;
        }
        net.ledger.finish_start(&mut net.neurons)?;

        for (name, policy) in own.validators {
            let state = net.folder.path().join(format!("{name}.json"));
            net.start_neuron(&name, Role::Validator { policy, timeout: own.timeout, state })?;
        }
        Ok(net)
    }

    fn start_miner(&mut self, name: &str, policy: MinerPolicy) -> Result<(), HarnessError> {
        let role = Role::miner(policy, &self.subnet, &self.axons, &self.runtime.handle).map_err(|error| {
            HarnessError::Backend(format!("failed to open a port for {name}: {error}; check `ulimit -n`"))
        })?;
        self.start_neuron(name, role)
    }

    fn start_neuron(&mut self, name: &str, role: Role) -> Result<(), HarnessError> {
        let miners = self.neurons.iter().filter(|neuron| neuron.is_miner()).count();
        let shares_runtime = matches!(role, Role::Miner { .. }) && miners >= MAX_MINER_RUNTIMES;

        let hosted = Hosted {
            subnet: self.subnet.clone(),
            key: key(name, KeyName::Hot)?,
            netuid: self.netuid,
            role,
            axons: Arc::clone(&self.axons),
            report: Arc::default(),
        };
        let log = self.folder.path().join(format!("{name}.log"));
        let mut neuron = Neuron::new(name, hosted, log, shares_runtime.then(|| self.runtime.handle.clone()));

        self.ledger.start(&mut neuron)?;
        self.neurons.push(neuron);
        Ok(())
    }

    /// Makes a number of blocks.
    pub fn run_blocks(&mut self, blocks: u64) -> Result<(), HarnessError> {
        for _ in 0..blocks {
            self.make_block()?;
            if let Some(loss) = self.round_check.take_loss() {
                self.has_failed = true;
                return Err(HarnessError::Backend(loss));
            }
        }
        Ok(())
    }

    fn make_block(&mut self) -> Result<(), HarnessError> {
        self.ledger.make_block(&mut self.neurons).inspect_err(|_| self.has_failed = true)?;
        if let Some(record) = self.ledger.last_record() {
            self.round_check.observe(
                self.ledger.view(),
                &record.events,
                &self.neurons,
                self.ledger.has_fault(),
            );
        }
        Ok(())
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

    /// Sends a call as the participant `who`, and makes blocks until it is executed: one on a `Sim`, and a few on real
    /// nodes. The kind of call determines whether the hotkey or the coldkey signs.
    pub fn submit(&mut self, who: &str, call: Call) -> Result<Done, HarnessError> {
        // After a fault, only a new block shows which nodes still take part.
        if self.ledger.has_fault() {
            self.make_block()?;
        }

        // A mempool does not try a call that waits behind another of its signer, and later drops it without a receipt.
        let key = self.view().signer(who, &call)?;
        let refused = |reason| HarnessError::Refused { who: who.to_owned(), reason };
        self.view().admit(&key, call.clone()).map_err(refused)?;
        let id = self.ledger.send(&key, call.clone())?;

        for _ in 0..CALL_BLOCKS {
            self.make_block()?;
            if let Some(result) = self.ledger.last_record().and_then(|record| Done::find(record, who, &id)) {
                return result;
            }
            self.view().admit(&key, call.clone()).map_err(refused)?;
        }
        Err(HarnessError::NotExecuted { who: who.to_owned(), height: self.view().height() })
    }

    /// Sets a parameter of a subnet by governance. A float such as `1.0` means 100 % or one whole token, and an
    /// integer is the chain's raw value.
    pub fn set_param(
        &mut self,
        subnet: &str,
        name: &str,
        value: impl fmt::Display,
    ) -> Result<Done, HarnessError> {
        let netuid = Some(self.view().netuid(subnet)?);
        self.submit(keys::SUDO, keys::set_param(netuid, name, value)?)
    }

    /// Sets a parameter of the network by governance.
    pub fn set_network_param(&mut self, name: &str, value: impl fmt::Display) -> Result<Done, HarnessError> {
        self.submit(keys::SUDO, keys::set_param(None, name, value)?)
    }

    /// Restarts a validator with other code. As after a real upgrade, that code must be able to load the saved state.
    /// Before the first round there is none, so any type of state will do.
    pub fn set_validator(&mut self, name: &str, code: Validator) -> Result<(), HarnessError> {
        let position = self.position_of_validator(name)?;
        let validator = &mut self.neurons[position];

        validator.hosted.set_validator(code);
        self.ledger.start(validator)
    }

    /// Lets the test go on if this validator's rounds fail, or its weights are dropped, refused or empty.
    pub fn may_lose_weights(&mut self, validator: &str) -> Result<(), HarnessError> {
        self.position_of_validator(validator)?;
        self.round_check.may_lose_weights(validator);
        Ok(())
    }

    fn position_of_validator(&self, name: &str) -> Result<usize, HarnessError> {
        self.neurons.iter().position(|neuron| !neuron.is_miner() && neuron.name == name).ok_or_else(|| {
            let validators = self.neurons.iter().filter(|neuron| !neuron.is_miner());
            let names = Vec::from_iter(validators.map(|validator| validator.name.as_str()));
            HarnessError::Unknown {
                name: name.to_owned(),
                known: format!("the validators {}", names.join(", ")),
            }
        })
    }

    /// Asserts that every validator pays miners, which is more than a test checks by itself. It ignores
    /// [`Testnet::may_lose_weights`].
    ///
    /// Fails if any round so far has returned an error or invalid weights, or could not save its state. It also fails
    /// as long as one of these holds:
    ///
    /// - The chain keeps refusing a validator's weights, or has dropped its last ones at their reveal.
    /// - A validator's weights for the last epoch were all zero, or named no registered hotkey but its own.
    /// - A validator has not run a round within about half a tempo, or no epoch has given anybody a permit.
    /// - An epoch has run, and one of the subnet's mechanisms has no weights although another has.
    ///
    /// It is no failure if a validator is killed, returns `None`, or has a policy that keeps it from asking.
    pub fn check_rounds(&self) -> Result<(), HarnessError> {
        match self.round_check.failure(self.view(), &self.neurons) {
            Some(failure) => Err(HarnessError::Backend(failure)),
            None => Ok(()),
        }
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

    /// A neuron's log: its errors, why a miner's answer was missing, and what your code has logged with `tracing` at
    /// the level `INFO` or above. Warnings and errors also go to the output of the test.
    pub fn log(&self, neuron: &str) -> Result<String, HarnessError> {
        let found =
            self.neurons.iter().find(|known| known.name == neuron).ok_or_else(|| self.unknown(neuron))?;
        fs::read_to_string(&found.log).map_err(HarnessError::backend)
    }

    /// Funds, registers and starts a miner, which takes a few blocks.
    pub fn add_miner(&mut self, name: &str, policy: &str) -> Result<(), HarnessError> {
        self.join(name, policy, None)
    }

    /// Like [`Testnet::add_miner`], but the newcomer takes the UID of `old`, as it would on a full subnet.
    pub fn replace_miner(&mut self, old: &str, name: &str, policy: &str) -> Result<(), HarnessError> {
        let uid = self.metagraph()?.get(old).ok_or_else(|| self.unknown(old))?.uid;
        self.join(name, policy, Some(uid))
    }

    fn join(&mut self, name: &str, policy: &str, uid: Option<u16>) -> Result<(), HarnessError> {
        if self.neurons.iter().any(|neuron| neuron.name == name) {
            return Err(HarnessError::Twice(name.to_owned()));
        }

        // A miner that cannot start must not take anybody's UID.
        self.start_miner(name, policy.parse()?)?;
        let registered = self.register(name, uid);
        if registered.is_err() {
            self.neurons.pop();
        }
        registered
    }

    fn register(&mut self, name: &str, uid: Option<u16>) -> Result<(), HarnessError> {
        let hotkey = key(name, KeyName::Hot)?.account();
        self.ledger.name(hotkey, name);
        self.ledger.name(key(name, KeyName::Cold)?.account(), name);

        // If the miner is on another subnet too, its owner there pays.
        let coldkey = self.view().account(name)?;
        self.submit(keys::SUDO, Call::DevFund { account: coldkey, amount: BALANCE })?;

        let view = self.view();
        let call = match uid {
            Some(uid) => Call::DevRegisterAt { netuid: self.netuid, uid, hotkey },
            None => joining::call(view.state(), view.height(), self.netuid, hotkey, coldkey),
        };
        self.submit(name, call).map(drop)
    }

    /// Stops a neuron, or kills one of the nodes `n0`, `n1` and so on. Neurons use the first node that runs.
    pub fn kill(&mut self, name: &str) -> Result<(), HarnessError> {
        let Some(neuron) = self.neurons.iter_mut().find(|neuron| neuron.name == name) else {
            return self.ledger.apply(Fault::Kill(name));
        };
        neuron.stop();
        Ok(())
    }

    /// Starts a neuron or a node again. A miner keeps its address, and a validator loads its saved state. Unlike a
    /// process, a neuron also keeps whatever its closure has captured.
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

impl Drop for Testnet {
    fn drop(&mut self) {
        if self.has_failed || thread::panicking() {
            return;
        }

        let loss = self.round_check.take_loss().or_else(|| self.round_check.empty_weights(&self.neurons));
        if let Some(loss) = loss {
            panic!("{loss}");
        }
    }
}

impl fmt::Debug for Testnet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Testnet")
            .field("subnet", &self.subnet.name())
            .field("height", &self.view().height())
            .finish_non_exhaustive()
    }
}
