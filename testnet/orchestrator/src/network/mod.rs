//! A network of real processes on this computer.
//!
//! [`Running`] starts and stops a network. During the start, `plan` writes the network's folder, [`process`] and
//! [`neurons`] start the processes, and [`node`] checks that all nodes agree. [`record`] stores the endpoints and
//! processes, so that other commands can find them. [`epochs`] checks the economy epoch by epoch.
//!
//! [`node`] also kills, pauses and restarts nodes. [`links`] slows down or cuts the links between nodes. [`time`]
//! controls the block production of a development network. [`members`] adds and removes nodes and neurons.
//! [`Running::resume`] starts a kept network again, and [`state`] saves a network to one file.
//!
//! [`hosts`] and [`kubernetes`] run the same network on several computers.
//!
//! Rules:
//! 1. [`Running::start`] returns when every node has the same block and state root. If the start fails, the error names
//!    the node and the failed check, no process is left running, and the logs are kept (`failure.rs`).
//! 2. All processes end when the [`Running`] value is dropped or the program is killed, unless [`Running::detach`] was
//!    called.
//! 3. A network comes from a preset, from a [`Fork`] of another network, or from a
//!    [`NetworkSpec`](taonet_simulator::harness::NetworkSpec) (see [`Options::of`]). The test harness can run the same
//!    `NetworkSpec` in memory.
//! 4. A neuron is a built-in program, or a custom program in any language ([`Options::programs`]). Both get their
//!    settings from the environment:
//!
//! | variable | value |
//! |---|---|
//! | `TAONET_RPC` | the gRPC endpoints of all nodes, separated by commas; the preferred node is first |
//! | `TAONET_KEY_FILE` | the file with the hotkey's seed, 64 hex digits, readable by its owner only |
//! | `TAONET_NETUID` | the subnet |
//! | `TAONET_TOKEN` | the token of the nodes, if they need one |
//! | `TAONET_CA` | the certificate of the nodes, if they use TLS |
//!
//! Custom programs also get a wallet (`wallet.rs`), a home in which it is found (`user_home.rs`), and the environment
//! variables of the official SDK (`sdk.rs`).
//!
//! ```no_run
//! use taonet_orchestrator::network::{Options, Running, record::Home};
//!
//! # async fn example() -> Result<(), taonet_api::ApiError> {
//! let options = Options::default()
//!     .binary("target/release/taonet")
//!     .program("m1", "python3 neurons/miner.py")
//!     .program("val-a", "python3 neurons/validator.py --debug");
//! let network = Running::start(&Home::find(), &options).await?;
//! let miner = network.neuron("m1")?;
//! println!("its log is {}", miner.log.display());
//! # Ok(())
//! # }
//! ```

pub mod backend;
pub mod blocks;
pub mod calls;
pub mod connections;
pub mod database_work;
pub mod endpoint;
pub mod faults;
pub mod health;
mod key;
pub mod members;
pub mod neurons;
pub mod node;
mod permissions;
pub mod plan;
mod ports;
pub mod process;
pub mod process_manager;
pub mod programs;
pub mod remote;
pub mod stored;
#[cfg(test)]
mod tests;
pub mod waits;

pub use blocks::time;
pub use faults::links;
pub use health::epochs;
pub use plan::{Fork, Options};
pub use programs::wrapper::wrap;
pub use remote::{hosts, kubernetes};
pub use stored::{record, state};

use crate::screen::{Screen, wrapping::print_even_if_quiet};
use blocks::{pace, time::TimeControl};
use faults::neuron_links;
use links::Faults;
use node::{Node, failure, system_failure};
use plan::Preset;
use ports::Ports;
use process::{OwnerLock, Process};
use programs::{failure, isolation, sleeps, wallet};
use record::{Home, NetworkRecord, NeuronRecord, NodeRecord};
use remote::sharing::Opening;
use std::{io, time::Duration};
use stored::{folders::unwritable, named_networks::Named, ownership, syncs, trash};
use taonet_api::{
    ApiError, ErrorName,
    proto::{Block, Production},
};
use taonet_chain::params::runtimes::Runtime;
use taonet_node::store::Syncs;
use waits::{readiness, start_order, wait_report, weight_rules};

/// The maximum number of attempts to start a network. The start is tried again only if another program has taken one of
/// the planned ports.
const START_ATTEMPTS: usize = 3;

/// A running network. Dropping this value stops the network and removes its folder.
pub struct Running {
    /// The record of the network.
    pub record: NetworkRecord,
    /// The nodes and the connections to them.
    pub nodes: Vec<Node>,
    /// The block on which all nodes agreed at the start.
    pub agreement: Block,
    /// The network's processes end when this lock is released. `None` after [`Running::detach`].
    lock: Option<OwnerLock>,
    keep_folder: bool,
    /// The height at which the start has set [`NewNetwork::production`], if it has.
    pub mode_set_at: Option<u64>,
}

/// What a new network starts from. A runtime replaces that of a preset or a fork, and a name the random id.
#[derive(Clone, Copy)]
pub struct NewNetwork<'a> {
    pub home: &'a Home,
    pub options: &'a Options,
    pub runtime: Option<&'a Runtime>,
    pub variant: plan::Variant,
    pub name: Option<Named<'a>>,
    pub syncs: Syncs,
    /// How blocks will be made. The start sets this mode only if no neuron needs blocks to get ready.
    pub production: Production,
    pub opening: Opening,
    /// Whether this is a check of the drill, whose programs always get copies of the user's files.
    pub is_drill: bool,
}

impl<'a> NewNetwork<'a> {
    pub fn new(home: &'a Home, options: &'a Options) -> NewNetwork<'a> {
        NewNetwork {
            home,
            options,
            runtime: None,
            variant: plan::Variant::Plain,
            name: None,
            syncs: Syncs::On,
            production: Production::Interval,
            opening: Opening::default(),
            is_drill: false,
        }
    }
}

impl Options {
    fn files(&self) -> isolation::Request<'_> {
        isolation::Request { setup: self.setup.as_ref(), folder: &self.folder, share: &self.share }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if self.lock.is_none() {
            return;
        }

        // Keep the folder if a process could not be stopped.
        if !self.record.stop().is_empty() {
            return;
        }

        if !self.keep_folder && !self.record.folder().kept().is_set() {
            match trash::discard_or_remove(&self.record.folder()) {
                Ok(None) => {}
                Ok(Some(trashed)) => {
                    print_even_if_quiet(&format!("{} was removed.\n{}", self.record.id, trashed.advice()));
                }
                Err(error) => {
                    let remedy = trash::remedy(&self.record.folder());
                    print_even_if_quiet(&format!(
                        "warning: failed to remove {}: {error}. {remedy}",
                        self.record.dir.display()
                    ));
                }
            }
        } else if let Err(error) = syncs::set(&self.record.dir, Syncs::On) {
            print_even_if_quiet(&format!(
                "warning: failed to sync {} to the disk: {error}",
                self.record.dir.display()
            ));
        }
    }
}

impl Running {
    /// Starts a network and waits until all nodes agree on their first blocks and all neurons work. With
    /// [`Options::held`], waits only until the nodes are connected.
    ///
    /// # Errors
    /// Returns the error of the first node or neuron that fails.
    pub async fn start(home: &Home, options: &Options) -> Result<Running, ApiError> {
        Running::start_showing(NewNetwork::new(home, options), &mut Screen::new(true), |_| {}).await
    }

    /// Like [`Running::start`], for a network that need not survive a power failure.
    async fn start_temporary(home: &Home, options: &Options) -> Result<Running, ApiError> {
        let new = NewNetwork { syncs: Syncs::Off, ..NewNetwork::new(home, options) };
        Running::start_showing(new, &mut Screen::new(true), |_| {}).await
    }

    /// Like [`Running::start`], with progress. Calls `nodes_agree` before the neurons start.
    pub async fn start_showing(
        new: NewNetwork<'_>,
        screen: &mut Screen,
        nodes_agree: impl FnMut(&Screen),
    ) -> Result<Running, ApiError> {
        let until_ready = async |network: &Running, held_back, screen: &mut Screen| {
            let record = &network.record;
            let node = &network.nodes[0];
            let works =
                async { readiness::start(node, record, held_back).await.map_err(|failure| failure.error) };
            let works = Box::pin(network.with_early_blocks(new.options, Box::pin(works)));
            wait_report::saying(record, screen, works).await
        };

        // Without the boxes, copies of this future nearly fill the 2 MiB stack of a caller's test.
        Box::pin(Running::start_with(new, screen, nodes_agree, until_ready)).await
    }

    /// Like [`Running::start_showing`]. `until_ready` waits for the neurons. It gets the locks that keep custom
    /// validators from starting before their miners. This is the main path of a start: nodes, then neurons, then the
    /// wait for their first work.
    pub(crate) async fn start_with(
        new: NewNetwork<'_>,
        screen: &mut Screen,
        mut nodes_agree: impl FnMut(&Screen),
        until_ready: impl AsyncFn(&Running, Vec<start_order::HeldBack>, &mut Screen) -> Result<(), ApiError>,
    ) -> Result<Running, ApiError> {
        let options = new.options;

        // Start again from scratch if a program turns out to need sr25519 keys.
        loop {
            let attempt = wallet::Attempt::begin();
            // `_claims` keeps other networks from choosing the neurons' ports. An error or a new attempt drops
            // `network`, which stops its processes and removes its folder.
            let (mut network, _claims) = Box::pin(Running::start_nodes(new, screen)).await?;
            nodes_agree(screen);

            // The neurons' environment depends on these steps, so they come first: the limit on the programs' sleeps,
            // and each program's own ports at the nodes. A scenario sends the market's sales itself.
            sleeps::store(&network.record, options.setup.as_ref())?;
            if !options.held {
                blocks::sales::start(&network.record, options.setup.as_ref())?;
            }
            neuron_links::ports::open_all(&network.record).await?;

            if !network.runs_neurons() {
                return Ok(network);
            }

            if network.record.neurons.iter().any(isolation::runs_program) {
                isolation::prepare(&network.record)?;
            }

            // A scenario makes the blocks of a held network, and each block waits for the programs.
            let held_back = if options.held {
                Vec::new()
            } else {
                start_order::hold_back(network.record.neurons.iter())?
            };

            network.start_neurons_at_once(options).await?;
            for node in &network.nodes {
                // While hundreds of programs start, this thread answers no ping, and a connection may close. One
                // request fails because of that, and the next one connects again.
                let _ = node.client.status().await;
            }

            if options.held {
                return Ok(network);
            }

            screen.status(" waiting until all miners and validators are ready");
            match until_ready(&network, held_back, screen).await {
                Ok(()) => {
                    let warnings = weight_rules::warnings(&network.nodes[0].client, &network.record).await?;
                    screen.end_status();
                    for warning in &warnings {
                        Screen::new(false).line(format!("warning: {warning}"));
                    }
                    return Ok(network);
                }
                Err(error) if error.is(ErrorName::OpenedWallet) && attempt.has_learned() => {
                    screen.line(format!(
                        " {}; restarting with sr25519 keys (set `sdk = true` to avoid this)\n",
                        error.sentence
                    ));
                }
                Err(error) => return Err(failure::with_kept_logs(&network.record, error)),
            }
        }
    }

    /// Runs `work`. Meanwhile blocks come as fast as programs of the official SDK can follow, if the options allow it.
    pub async fn with_early_blocks<T>(
        &self,
        options: &Options,
        work: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        if options.allows_early_blocks() && pace::has_sdk_programs(&self.record) {
            pace::during(&self.record, work).await
        } else {
            work.await
        }
    }

    /// Starts the nodes and waits until they agree. The neurons' ports are still claimed.
    async fn start_nodes(new: NewNetwork<'_>, screen: &mut Screen) -> Result<(Running, Ports), ApiError> {
        let mut attempt = 1;
        loop {
            let mut ports = Ports::default();
            let mut network = Running::plan(new, &mut ports, screen)?;
            isolation::create(&network.record, new.options.files(), new.is_drill)?;
            let Err(error) = Box::pin(network.try_nodes(new, screen)).await else {
                return Ok((network, ports));
            };

            let first_unconnected = network.record.nodes.get(network.nodes.len());
            if attempt == START_ATTEMPTS || !first_unconnected.is_some_and(NodeRecord::found_port_taken) {
                return Err(failure::with_kept_logs(&network.record, error));
            }

            screen.line("another program has taken a port; trying again with new ports");
            attempt += 1;
        }
    }

    /// Makes one attempt to start the nodes, and waits until they agree on their first blocks.
    async fn try_nodes(&mut self, new: NewNetwork<'_>, screen: &mut Screen) -> Result<(), ApiError> {
        let options = new.options;
        remote::sharing::share(&self.record.dir, new.opening)?;

        let waits_at_genesis = self.waits_at_genesis(new)?;
        if waits_at_genesis {
            self.set_held(true)?;
        }

        let system = |error| system_failure("failed to start a process", &error);
        for index in 0..self.record.nodes.len() {
            let process = node::start(&self.record, &self.record.nodes[index]).map_err(system)?;
            self.record.nodes[index].process = Some(process);
        }
        self.record.write().map_err(system)?;

        for record in &self.record.nodes {
            let what = format!("{} to start", record.name);
            self.nodes.push(screen.waiting_for(&what, node::connect(record)).await?);
        }

        let names: Vec<&str> = self.nodes.iter().map(|node| node.record.name.as_str()).collect();
        screen.done("nodes", format!("{} started", names.join(" ")));

        if options.held || waits_at_genesis && self.connects_first() {
            screen.waiting_for("the nodes to connect", node::connected(&self.nodes)).await?;
        }
        if options.held {
            return Ok(());
        }

        let time_limit = node::TIMEOUT + Duration::from_millis(2 * self.record.slot_ms);
        let genesis = options.fork.as_ref().map_or(0, |fork| fork.genesis.height);
        let mut first = genesis + 1;
        if waits_at_genesis {
            self.allow_blocks_until(first).await?;
        }

        screen.status(&format!(" waiting for block {first} on every node"));
        let agreement = node::agree(&self.nodes, first, time_limit);
        self.agreement = screen.waiting_for("the first block", agreement).await?;

        let mode = if self.runs_neurons() { Production::Interval } else { new.production };

        // On a fast development network, mine the next blocks instead of waiting for their slots.
        if self.skips_slots(options).await? {
            first = genesis + node::HEIGHT;
            let height = TimeControl::of(&self.record)
                .await?
                .skip_to(first, mode)
                .await
                .map_err(node::request_failure)?;
            if mode == new.production {
                self.mode_set_at = height;
            }
            self.agreement = node::agree(&self.nodes, first, time_limit).await?;
        } else if waits_at_genesis && mode == Production::Interval {
            TimeControl::of(&self.record).await?.release(mode).await.map_err(node::request_failure)?;
        }

        let all = self.nodes.len();
        screen.done("consensus", format!("{all}/{all} nodes agree on block {first}"));
        Ok(())
    }

    /// Creates the folder and the record of a network, without starting any process.
    fn plan(new: NewNetwork<'_>, ports: &mut Ports, screen: &mut Screen) -> Result<Running, ApiError> {
        let NewNetwork { home, options, runtime, variant, name, syncs, .. } = new;
        let (_, id) = new_id(home, name)?;
        // `_unfinished` is the lock of the new folder, and must live until the record is written.
        let (mut record, _unfinished) = plan::make(home, &id, options, runtime, variant, syncs, ports)
            .map_err(|error| planning_error(home, &error))?;
        record.supervisor = (!options.detached).then(Process::this);

        // Write the record before any process starts, so that `taonet down` can find the processes even if this process
        // is killed.
        let lock = Named::write_origin(name, &record.dir)
            .and_then(|()| OwnerLock::take(&record.dir))
            .and_then(|lock| record.write().map(|()| lock));
        let lock = lock.map_err(unwritable).inspect_err(|_| drop(ownership::remove_network(&record.dir)))?;

        announce(&record, options, screen);
        let nodes = Vec::new();
        let agreement = Block::default();
        Ok(Running { record, nodes, agreement, lock: Some(lock), keep_folder: false, mode_set_at: None })
    }

    fn runs_neurons(&self) -> bool {
        !self.record.neurons.iter().all(NeuronRecord::is_idle)
    }

    /// Starts all neurons.
    fn start_neurons(&mut self) -> Result<(), ApiError> {
        let system = |error| system_failure("failed to start a neuron", &error);
        for index in 0..self.record.neurons.len() {
            self.record.neurons[index].process = neurons::start(&self.record, index).map_err(system)?;
        }
        self.record.write().map_err(system)
    }

    /// The neuron with this name.
    ///
    /// # Errors
    /// Fails if the network has no such neuron.
    pub fn neuron(&self, name: &str) -> Result<&NeuronRecord, ApiError> {
        self.record.neurons.iter().find(|neuron| neuron.name == name).ok_or_else(|| {
            let known: Vec<&str> = self.record.neurons.iter().map(|neuron| neuron.name.as_str()).collect();
            let error = failure("the network", format!("there is no neuron {name}"));
            ApiError { remedy: format!("specify one of: {}", known.join(" ")), ..error }
        })
    }

    /// Applies `faults` to the links. The settings are also saved for nodes that start later.
    ///
    /// # Errors
    /// Fails if a running node does not apply the settings.
    pub async fn set_links(&self, faults: &Faults) -> Result<(), ApiError> {
        faults.check_allowed(&self.record).await?;
        faults.write(&self.record).map_err(|error| system_failure("links.toml", &error))?;
        faults.send(&self.record).await.map(drop)
    }

    /// Keeps the folder when the network stops.
    pub fn keep_folder(&mut self) {
        self.keep_folder = true;
    }

    /// Lets the network continue after this value is dropped; `taonet down` stops and removes it.
    pub fn detach(mut self) -> NetworkRecord {
        self.lock = None;
        self.record.clone()
    }
}

/// Converts an error of `plan::make` to an `ApiError`. The cause is either an invalid option or a file system error.
fn planning_error(home: &Home, error: &io::Error) -> ApiError {
    if error.kind() == io::ErrorKind::InvalidInput {
        let remedy = "`taonet up --help` lists all options".into();
        return ApiError { remedy, ..failure("invalid network options", error) };
    }

    let what = format!("failed to create the network's folder in {}", home.path().display());
    let remedy = taonet_support::report::remedy_for_open_files(&error.to_string())
        .unwrap_or("set TAONET_HOME to another folder, or check this one's permissions and free space");
    ApiError { remedy: remedy.into(), ..system_failure(&what, error) }
}

/// The id of a new network, and that of its genesis, which is unique even if the network has a name.
fn new_id(home: &Home, name: Option<Named<'_>>) -> Result<(String, String), ApiError> {
    let mut entropy = [0; 4];
    getrandom::fill(&mut entropy)
        .map_err(|error| system_failure("failed to generate a random name", &io::Error::other(error)))?;

    match name {
        Some(Named { name, .. }) => {
            home.check_free(name).map(|()| (name.to_owned(), format!("{name}.{}", hex::encode(entropy))))
        }
        None => Ok((plan::id_from(entropy), plan::id_from(entropy))),
    }
}

/// Prints the line with the network's name and preset.
pub fn title(record: &NetworkRecord, screen: &mut Screen) {
    let title =
        format!(" taonet {}  network {}  preset {}", env!("CARGO_PKG_VERSION"), record.id, record.preset);
    screen.line(format!("{}\n", screen.bold(&title)));
}

/// Prints the title, and a summary of the genesis and the runtime.
fn announce(record: &NetworkRecord, options: &Options, screen: &mut Screen) {
    title(record, screen);
    let accounts = record.accounts.len();
    let subnets = options.subnet_names().len();
    let started = record.neurons.len();

    let neurons = match &options.fork {
        Some(fork) => fork.genesis.subnets.iter().map(|subnet| subnet.neurons.len()).sum(),
        None if options.bare => Options { bare: false, ..options.clone() }.neuron_names().len(),
        None => started,
    };
    let of_them = if neurons == started { String::new() } else { format!(" ({started} started)") };

    let subnet = match record.preset.as_str() {
        plan::FORK => "a forked subnet",
        preset if preset == Preset::Mainnet.name() => "no subnet",
        _ if subnets == 1 => "1 subnet",
        _ => &format!("{subnets} subnets"),
    };

    screen.done("chain", format!("{accounts} accounts, {subnet}, {neurons} neurons{of_them}"));
    if let Some(Runtime { number, month, .. }) = record.runtime() {
        screen.done("runtime", format!("{number} ({month})"));
    }
}
