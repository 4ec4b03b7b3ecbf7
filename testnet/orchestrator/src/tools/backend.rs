//! The backend that runs a scenario on real nodes and neurons.
//!
//! The scenario runner uses this file through the trait `Backend`. Read `advance` first: it makes one block, downloads
//! it into `head`, and sends the transactions that are due next. `Running` owns the processes, and stops them when it
//! is dropped. `RemoteChain` talks to no node. From the description and the downloaded state, it provides the keys, the
//! views for assertions, and the calls that are due.
//!
//! Rules:
//! 1. The nodes make blocks only on request. The backend lets the nodes start one height at a time, and they run normal
//!    consensus for that height. As a result, each action of the scenario happens at the same height as on the
//!    simulated backends. Timeouts, votes and links are real.
//! 2. Assertions read the state of the first node that finalized the block. The backend downloads that node's whole
//!    state, and checks it against the state root of the block.
//! 3. Neurons are processes that react to blocks as they arrive. Their timing varies, so their transactions land in
//!    different blocks from run to run. The state roots therefore differ between runs.
//! 4. As on the other backends, the miners have submitted their axons before block 1 is made.
//! 5. The backend delays a block while a custom program (a user's own miner or validator) still has to publish its axon
//!    or set its first weights. If a neuron fails, the scenario stops (`block_barrier.rs`).
//! 6. While programs of the official SDK sleep, blocks are mined without waiting for the slot (`pace.rs`), unless the
//!    scenario names a block time or has faults.
//! 7. A block waits for the built-in validators (`block_barrier.rs`), unless the scenario's faults could cut them off.

use crate::{
    base::system_failure,
    control::{
        Pace, TimeControl, allow_until, node_links, pace,
        waits::{self, Goal, Pending, block_barrier},
    },
    disk::{Faults, Home, Inherited, NodeRecord, links::Change, sdk, wallet},
    launch::{Options, nodes, variables},
    lifecycle::{Running, Started, start_temporary},
    observe::{Health, Node, failure::with_kept_logs},
};
use std::{collections::VecDeque, fs, path::Path, time::Duration};
use taonet_api::{ApiError, Client, proto::ReadStateRequest};
use taonet_chain::{
    AccountId, Call, Event, Hash, Keypair,
    state::{Changes, MemoryState, tree::Tree},
};
use taonet_explain::{Record, epoch::Epoch};
use taonet_p2p::check_link;
use taonet_simulator::{
    harness::{HarnessError, RemoteChain, View},
    network_file::{
        MinerSpec, NetworkSpec,
        keys::{self, KeyName},
    },
    scenario::{
        self, Backend, Checked,
        file::{Action, BackendKind, Scenario},
        read::{check_backend, check_links},
    },
    sim::Link,
};
use taonet_subnets::amount::Tao;
use tokio::{
    runtime::{Builder, Runtime},
    sync::watch,
    task::JoinSet,
    time::timeout,
};

/// How long the nodes may take for one block, in addition to its slot. Even a busy computer needs far less.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(60);

/// The number of state entries in one request.
const PAGE: u32 = 4_096;

/// The largest number of events in the trace.
const TRACE_LINES: usize = 1_000;

/// How many bytes from the end of each log go into the report of a failure.
const LOG_BYTES: usize = 1 << 20;

/// Checks that a scenario can run on its chosen backend. A `.env` may lie in `folders`.
///
/// # Errors
/// Returns an error for the first part of the scenario that the backend cannot run.
pub fn check(checked: &Checked, folders: &[&Path]) -> Result<(), HarnessError> {
    if checked.scenario.on != BackendKind::Processes {
        return check_backend(checked);
    }

    check_links(checked, |link| {
        check_link(link).map_err(|error| format!("{error} (a limit of the `processes` backend)"))
    })?;
    check_backend(checked)?;
    scenario::read::lints::check_folders(&checked.file)?;

    let options = Options { held: true, ..Options::of(checked.scenario.setup.clone()) };
    variables::check_file(&checked.file, &checked.scenario.setup, &Inherited::of_caller(), folders)?;
    options.check_processes().map_err(HarnessError::backend)?;
    options.check_count().map_err(HarnessError::backend)
}

/// Starts a scenario's network on the scenario's chosen backend. Custom programs start in `folder`.
/// A network of processes fails once `is_interrupted` is set, and keeps a receiver of it until it is removed.
///
/// # Errors
/// Fails if the backend cannot run the scenario, or the network does not start.
pub fn start(
    checked: &Checked,
    folder: &Path,
    is_interrupted: &watch::Sender<bool>,
) -> Result<Box<dyn Backend>, HarnessError> {
    if checked.scenario.on != BackendKind::Processes {
        return scenario::start(checked);
    }
    check(checked, &[folder]).map_err(HarnessError::backend)?;
    Ok(Box::new(ProcessBackend::new(&checked.scenario, folder, is_interrupted.subscribe())?))
}

/// Runs the backend's requests.
struct Executor {
    runtime: Runtime,
    is_interrupted: watch::Receiver<bool>,
}

impl Executor {
    fn block_on<T>(&self, work: impl Future<Output = T>) -> T {
        self.runtime.block_on(work)
    }

    /// For work that may take long.
    fn unless_interrupted<T>(&self, work: impl Future<Output = T>) -> Result<T, HarnessError> {
        let mut is_interrupted = self.is_interrupted.clone();
        self.block_on(async {
            tokio::select! {
                biased;
                Ok(_) = is_interrupted.wait_for(|is_set| *is_set) => Err(HarnessError::backend("interrupted")),
                done = work => Ok(done),
            }
        })
    }
}

/// A scenario backend whose nodes and neurons are real processes.
pub(crate) struct ProcessBackend {
    chain: RemoteChain,
    network: Running,
    nodes: Vec<Node>,
    /// This comes after `network`, so that it is dropped later.
    executor: Executor,
    /// The faults that the links have at the start of the scenario. The action `heal` restores these faults.
    initial_links: Faults,
    links: Faults,
    head: Head,
    /// The time of block 1, in milliseconds since the Unix epoch.
    started_ms: u64,
    /// The height of each node.
    heights: Vec<u64>,
    trace: VecDeque<String>,
    /// Decides when a block may be mined before its slot. `None` if every block waits for its slot.
    pace: Option<Pace>,
    /// Whether each block waits until the built-in validators have finished their scoring rounds.
    waits_for_rounds: bool,
}

/// The latest block of the network, and the state after that block.
#[derive(Default)]
struct Head {
    height: u64,
    root: Hash,
    timestamp_ms: u64,
    state: MemoryState,
    /// The block, and the state before it; `None` for the genesis.
    block: Option<(Record, MemoryState)>,
    /// The index of the first node that finalized the block.
    node: usize,
}

impl ProcessBackend {
    /// Starts the network of a scenario.
    ///
    /// # Errors
    /// Fails if the scenario describes an invalid network, or a process fails.
    pub(crate) fn new(
        scenario: &Scenario,
        folder: &Path,
        is_interrupted: watch::Receiver<bool>,
    ) -> Result<ProcessBackend, HarnessError> {
        let runtime = Builder::new_current_thread().enable_all().build().map_err(HarnessError::backend)?;
        let executor = Executor { runtime, is_interrupted };
        let setup = sdk::declared(scenario.setup.clone(), folder);
        let chain = RemoteChain::new(setup.clone())?;

        // The network starts held, so that it makes no block until the scenario asks for one.
        let options = Options { held: true, folder: folder.into(), sdk_port: 0, ..Options::of(setup) };
        let Started { running: network, nodes, .. } = executor
            .unless_interrupted(start_temporary(&Home::find(), &options))?
            .map_err(HarnessError::backend)?;

        let links = Faults::uniform(scenario.setup.seed, nodes.len(), &change(&scenario.setup.network.link));
        let mines_early = options.allows_early_blocks()
            && !scenario.needs_network()
            && pace::has_sdk_programs(&network.record);

        let mut backend = ProcessBackend {
            pace: mines_early.then(Pace::before_waiting_epochs),
            waits_for_rounds: !scenario.needs_network(),
            chain,
            network,
            executor,
            initial_links: links.clone(),
            links,
            head: Head::default(),
            started_ms: 0,
            heights: vec![0; nodes.len()],
            nodes,
            trace: VecDeque::new(),
        };

        backend.set_links()?;
        backend.wait_for_miners()?;

        let genesis = backend.executor.block_on(state_after(backend.client(), 0));
        backend.head.state = genesis.map_err(HarnessError::backend)?;
        backend.send_for_participants();
        Ok(backend)
    }

    /// Returns the client of the first node that finalized the latest block. If that node is down, uses another running
    /// node.
    fn client(&self) -> &Client {
        let nodes = &self.nodes;
        let index = if self.is_up(self.head.node) {
            self.head.node
        } else {
            self.running_nodes().next().unwrap_or(0)
        };
        &nodes[index].client
    }

    fn is_up(&self, node: usize) -> bool {
        self.network.record.nodes.get(node).is_some_and(NodeRecord::is_running)
    }

    fn running_nodes(&self) -> impl Iterator<Item = usize> {
        (0..self.nodes.len()).filter(|node| self.is_up(*node))
    }

    fn set_links(&self) -> Result<(), HarnessError> {
        let record = &self.network.record;
        let set = async {
            node_links::check_allowed(&self.links, record).await?;
            self.links.write(record).map_err(|error| system_failure("links.toml", &error))?;
            node_links::send(&self.links, record).await.map(drop)
        };
        self.executor.block_on(set).map_err(HarnessError::backend)
    }

    /// Waits until the built-in miners have submitted their axons, so that those get into block 1 as on other backends.
    fn wait_for_miners(&self) -> Result<(), HarnessError> {
        let record = &self.network.record;
        let expected = first_miners(self.chain.setup());
        let is_expected = |account| expected.contains(&account);
        let miners = record.neurons.iter().filter(|neuron| neuron.account().is_ok_and(is_expected));

        // No block exists yet, so any transaction of a miner is its first.
        let miners = miners.map(|neuron| Pending::new(neuron, Some(0))).collect();

        let mut own = record.clone();
        let all = waits::until(self.client(), &mut own, Goal::Start, miners, |_, _| {});
        let published = self.executor.unless_interrupted(wallet::unless_opened(record, all))?;
        published.map(drop).map_err(|failure| HarnessError::backend(with_kept_logs(record, failure.error)))
    }

    /// Lets the nodes start the next height, and returns the index of the first node that finalizes the block.
    fn decide(&self, height: u64) -> Result<usize, HarnessError> {
        let slot = Duration::from_millis(self.network.record.slot_ms);
        let made = async {
            let mut waiting = JoinSet::new();
            for node in self.running_nodes() {
                let client = self.nodes[node].client.clone();
                // Skip a node that has just gone down. If the remaining nodes have no quorum, the wait below times out.
                if allow_until(&client, height).await.is_ok() {
                    waiting.spawn(async move { client.wait_for_height(height).await.map(|_| node) });
                }
            }

            while let Some(ended) = waiting.join_next().await {
                if let Ok(Ok(node)) = ended {
                    return Some(node);
                }
            }
            None
        };

        let first = self.executor.unless_interrupted(async { timeout(BLOCK_TIMEOUT + slot, made).await })?;
        first.ok().flatten().ok_or_else(|| self.no_block(height))
    }

    /// Mines the next block at once if no neuron needs the time of its slot. Returns the index of the mining node, or
    /// `None` if nothing was mined.
    fn mine_early(&mut self) -> Result<Option<usize>, ApiError> {
        let Some(pace) = &mut self.pace else { return Ok(None) };

        // The first node of a `TimeControl` mines. It must be the one that has the scenario's own transactions.
        let node = self.head.node;
        let mut nodes = self.nodes.clone();
        nodes.swap(0, node);
        let control =
            TimeControl { nodes, absent: Vec::new(), validators: Vec::new(), turn: Default::default() };

        let is_mined = self.executor.block_on(control.mine_if_early(pace, &self.network.record))?;
        Ok(is_mined.then_some(node))
    }

    fn no_block(&self, height: u64) -> HarnessError {
        let quorum = self.executor.block_on(Health::of(&self.network.record)).quorum();
        HarnessError::Backend(format!("block {height} was not produced within {BLOCK_TIMEOUT:?}: {quorum}"))
    }

    /// Downloads a block and the state after it, checks the state root, and makes the block the new head.
    fn read_block(&mut self, node: usize, height: u64) -> Result<(), HarnessError> {
        let client = &self.nodes[node].client;
        let read = async {
            Ok::<_, ApiError>((client.raw_block(height).await?, state_after(client, height).await?))
        };
        let (block, state) = self.executor.block_on(read).map_err(HarnessError::backend)?;
        let block = Record { block: block.committed.block, receipts: block.receipts, events: block.events };

        let header = &block.block.header;
        let root = Tree::of(&state).root();
        if header.state_root != root {
            let name = &self.network.record.nodes[node].name;
            let expected = header.state_root;
            let message = format!("{name} has state root {root} after block {height}, expected {expected}");
            return Err(HarnessError::Backend(message));
        }

        if height == 1 {
            self.started_ms = header.timestamp_ms;
        }

        self.trace.extend(block.events.iter().map(|event| format!("{height} {event:?}")));
        let surplus = self.trace.len().saturating_sub(TRACE_LINES);
        self.trace.drain(..surplus);

        let timestamp_ms = header.timestamp_ms;
        let before = std::mem::take(&mut self.head.state);
        self.head = Head { height, root, timestamp_ms, state, block: Some((block, before)), node };

        for node in self.running_nodes().collect::<Vec<_>>() {
            if let Ok(status) = self.executor.block_on(self.nodes[node].client.status()) {
                self.heights[node] = status.height;
            }
        }
        Ok(())
    }

    /// Sends the registrations and trades that are due now. A refused transaction has no effect, as on other backends.
    fn send_for_participants(&mut self) {
        let sales = self.chain.due_sales(&self.head.state, self.head.height);
        for (key, call) in self.chain.due_calls(&self.head.state, self.head.height).into_iter().chain(sales) {
            if let Err(error) = self.submit(key, call, Tao::ZERO) {
                self.trace.push_back(format!("{} refused: {error}", self.head.height));
            }
        }
    }

    fn submit(&self, key: Keypair, call: Call, tip: Tao) -> Result<(), HarnessError> {
        let signer = self.client().signer(key).with_tip(tip);
        self.executor.block_on(signer.submit(call)).map(drop).map_err(HarnessError::backend)
    }

    fn node(&self, name: &str) -> Result<usize, HarnessError> {
        let position = self.network.record.nodes.iter().position(|node| node.name == name);
        position.ok_or_else(|| HarnessError::Backend(format!("unknown node `{name}`")))
    }

    fn restart(&mut self, name: &str) -> Result<(), HarnessError> {
        let node = self.node(name)?;
        if self.is_up(node) {
            return Err(HarnessError::Backend(format!("{name} is already running")));
        }

        let restarted = self.executor.block_on(nodes::restart(&mut self.network.record, node));
        self.nodes[node] = restarted.map_err(HarnessError::backend)?;
        Ok(())
    }
}

/// The whole state after a block.
async fn state_after(client: &Client, height: u64) -> Result<MemoryState, ApiError> {
    let mut state = MemoryState::default();
    let mut from = Vec::new();
    loop {
        let page = client.state_page(ReadStateRequest { height, from, to: Vec::new(), limit: PAGE }).await?;
        let entries = page.entries.into_iter().map(|entry| (entry.key, Some(entry.value)));
        state.apply(&entries.collect::<Changes>());

        if page.next.is_empty() {
            return Ok(state);
        }
        from = page.next;
    }
}

/// The built-in miners that publish their addresses before block 1.
fn first_miners(setup: &NetworkSpec) -> Vec<AccountId> {
    let miners = setup.subnets.iter().flat_map(|subnet| &subnet.miners);
    let is_first =
        |miner: &&MinerSpec| miner.command.is_none() && miner.joins.is_none() && !miner.policy.is_offline(0);
    miners.filter(is_first).filter_map(|miner| keys::account(&miner.name, KeyName::Hot)).collect()
}

/// Converts a scenario's link settings into a change for the links between real nodes.
fn change(link: &Link) -> Change {
    let Link { latency_ms, jitter_ms, loss_ppm, .. } = *link;
    Change {
        status: None,
        latency_ms: Some(latency_ms),
        jitter_ms: Some(jitter_ms),
        loss_ppm: Some(loss_ppm),
    }
}

/// The end of a log.
fn tail(log: &Path) -> String {
    let bytes = fs::read(log).unwrap_or_default();
    String::from_utf8_lossy(&bytes[bytes.len().saturating_sub(LOG_BYTES)..]).into_owned()
}

impl Backend for ProcessBackend {
    fn layer(&self) -> BackendKind {
        BackendKind::Processes
    }

    fn setup(&self) -> &NetworkSpec {
        self.chain.setup()
    }

    fn advance(&mut self) -> Result<(), HarnessError> {
        let next = self.head.height + 1;
        let client = self.client().clone();
        let ready = self.executor.unless_interrupted(block_barrier::before_block(
            &client,
            &mut self.network.record,
            None,
            |_| {},
        ))?;
        ready.map_err(HarnessError::backend)?;

        if self.waits_for_rounds {
            let ready = block_barrier::for_rounds(&client, &self.network.record, self.head.height);
            self.executor.unless_interrupted(ready)?.map_err(HarnessError::backend)?;
        }

        let mined = self.mine_early().map_err(HarnessError::backend)?;
        let node = match mined {
            Some(node) => node,
            None => self.decide(next)?,
        };

        self.read_block(node, next)?;
        self.send_for_participants();
        Ok(())
    }

    fn send(&mut self, who: &str, call: Call, tip: Tao) -> Result<(), HarnessError> {
        self.submit(self.chain.signer(who, &call)?, call, tip)
    }

    fn fault(&mut self, action: &Action) -> Result<(), HarnessError> {
        let nodes = self.nodes.len();
        match action {
            Action::Partition(groups) => {
                let group = |names: &Vec<String>| names.iter().map(|name| self.node(name)).collect();
                let groups: Vec<Vec<usize>> = groups.iter().map(group).collect::<Result<_, _>>()?;
                // A node that no group names is cut off from all others.
                let alone = (0..nodes).filter(|node| !groups.iter().any(|group| group.contains(node)));
                let alone: Vec<Vec<usize>> = alone.map(|node| vec![node]).collect();
                self.links.partition(&[groups, alone].concat(), nodes);
            }
            Action::Heal => self.links = self.initial_links.clone(),
            Action::Link { from, to, link } => {
                let from = self.node(from)?;
                let to = self.node(to)?;
                self.links.change(from, to, &change(link));
                self.links.change(to, from, &change(link));
            }
            Action::Crash(name) => {
                let node = &self.network.record.nodes[self.node(name)?];
                return nodes::kill(node).map_err(HarnessError::backend);
            }
            Action::Start(name) => return self.restart(name),
            _ => {}
        }

        self.set_links()
    }

    fn view(&self) -> Result<View<'_>, HarnessError> {
        Ok(self.chain.view(&self.head.state, self.head.height))
    }

    fn events(&self) -> &[Event] {
        self.head.block.as_ref().map_or(&[], |(block, _)| &block.events)
    }

    fn epoch(&self, subnet: &str) -> Result<Epoch, HarnessError> {
        let (block, before) =
            self.head.block.as_ref().ok_or_else(|| HarnessError::backend("no block yet"))?;
        self.view()?.epoch(subnet, block, before)
    }

    fn root(&self) -> Hash {
        self.head.root
    }

    fn seconds(&self) -> f64 {
        self.head.timestamp_ms.saturating_sub(self.started_ms) as f64 / 1_000.0
    }

    fn nodes(&self) -> Vec<(String, u64)> {
        let names = self.network.record.nodes.iter().map(|node| node.name.clone());
        names.zip(self.heights.iter().copied()).collect()
    }

    fn logs(&self) -> Vec<(String, String)> {
        self.network.record.members().map(|(name, _, log)| (name.to_owned(), tail(log))).collect()
    }

    fn trace(&self) -> Vec<String> {
        self.trace.iter().cloned().collect()
    }
}
