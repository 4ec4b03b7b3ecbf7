//! Starts a new network: writes its folder, and starts its nodes, services and neurons. Read `start_with` first.

mod first_blocks;

use super::{
    running::{Running, Started},
    services::start_ended,
};
use crate::{
    base::{Ports, Process, Screen, process::OwnerLock, request_failure, system_failure, unwritable},
    control::{
        Pace, TimeControl, pace, sales,
        waits::{readiness, start_order, wait_report},
    },
    disk::{
        Home, Inherited, NetworkRecord, NeuronRecord, ProgramSettings, isolation,
        named_networks::Named,
        ownership,
        sharing::{self, Opening},
        sleeps, wallet,
    },
    launch::{
        Options, neuron_ports, neurons, nodes,
        plan::{self, planning_error},
        services, variables,
    },
    observe::{Node, failure, node, weight_rules},
};
use std::{io, time::Duration};
use taonet_api::{
    ApiError, ErrorName,
    proto::{Block, Production},
};
use taonet_chain::params::runtimes::Runtime;
use taonet_node::store::Syncs;
use taonet_simulator::network_file::Preset;

/// The maximum number of attempts to start a network. The start is tried again only if another program has taken one of
/// the planned ports.
const START_ATTEMPTS: usize = 3;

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

/// Starts a network and waits until all nodes agree on their first blocks and all neurons work. With
/// [`Options::held`], waits only until the nodes are connected.
///
/// # Errors
/// Returns the error of the first node or neuron that fails.
pub async fn start(home: &Home, options: &Options) -> Result<Started, ApiError> {
    start_showing(NewNetwork::new(home, options), &mut Screen::new(true), |_| {}).await
}

/// Like [`start()`], for a network that need not survive a power failure.
pub(crate) async fn start_temporary(home: &Home, options: &Options) -> Result<Started, ApiError> {
    let new = NewNetwork { syncs: Syncs::Off, ..NewNetwork::new(home, options) };
    start_showing(new, &mut Screen::new(true), |_| {}).await
}

/// Like [`start()`], with progress. Calls `nodes_agree` before the neurons start.
pub async fn start_showing(
    new: NewNetwork<'_>,
    screen: &mut Screen,
    nodes_agree: impl FnMut(&Screen),
) -> Result<Started, ApiError> {
    let until_ready = async |network: &Started, held_back, screen: &mut Screen| {
        let record = &network.running.record;
        let node = &network.nodes[0];
        let works =
            async { readiness::start(node, record, held_back).await.map_err(|failure| failure.error) };
        let works = Box::pin(at_pace(record, new.options, Pace::default(), Box::pin(works)));
        wait_report::saying(record, screen, works).await
    };

    // Without the boxes, copies of this future nearly fill the 2 MiB stack of a caller's test.
    Box::pin(start_with(new, screen, nodes_agree, until_ready)).await
}

/// Like [`start_showing`]. `until_ready` waits for the neurons. It gets the locks that keep custom
/// validators from starting before their miners. This is the main path of a start: nodes, then neurons, then the
/// wait for their first work.
pub(crate) async fn start_with(
    new: NewNetwork<'_>,
    screen: &mut Screen,
    mut nodes_agree: impl FnMut(&Screen),
    until_ready: impl AsyncFn(&Started, Vec<start_order::HeldBack>, &mut Screen) -> Result<(), ApiError>,
) -> Result<Started, ApiError> {
    let options = new.options;

    // Start again from scratch if a program turns out to need sr25519 keys.
    loop {
        let attempt = wallet::Attempt::begin();
        // `_claims` keeps other networks from choosing the neurons' ports. An error or a new attempt drops
        // `network`, which stops its processes and removes its folder.
        let (mut network, _claims) = Box::pin(start_nodes(new, screen)).await?;
        nodes_agree(screen);
        first_blocks::pass_rate_limits(&network.running.record, &network.nodes[0], options, screen).await?;

        // The neurons' environment depends on these steps, so they come first: the limit on the programs' sleeps,
        // and each program's own ports at the nodes.
        let record = &mut network.running.record;
        apply_setup(record, options)?;
        neuron_ports::open_all(record).await?;

        if !runs_more_than_nodes(record) {
            return Ok(network);
        }

        // Starting the services also prepares the files of all programs.
        start_ended(record, true, screen).await.map_err(|error| failure::with_kept_logs(record, error))?;
        if record.services.is_empty() && record.neurons.iter().any(NeuronRecord::runs_program) {
            isolation::prepare(record)?;
        }
        variables::look_up_uids(record).await?;

        // A scenario makes the blocks of a held network, and each block waits for the programs.
        let held_back =
            if options.held { Vec::new() } else { start_order::hold_back(record.neurons.iter())? };

        first_blocks::start_neurons_at_once(record, &network.nodes, options).await?;
        for node in &network.nodes {
            // While hundreds of programs start, this thread answers no ping, and a connection may close. One
            // request fails because of that, and the next one connects again.
            let _ = node.client.status().await;
        }

        if options.held {
            return Ok(network);
        }

        let record = &network.running.record;
        screen.status(" waiting until all miners and validators are ready");
        match until_ready(&network, held_back, screen).await {
            Ok(()) => {
                let warnings = weight_rules::warnings(&network.nodes[0].client, record).await?;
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
            Err(error) => return Err(failure::with_kept_logs(record, error)),
        }
    }
}

/// Stores what the file gives its programs, and starts the market's sales. A scenario sends those itself.
pub(super) fn apply_setup(record: &NetworkRecord, options: &Options) -> Result<(), ApiError> {
    sleeps::store(record, options.setup.as_ref())?;
    // A bare network has none of the services and neurons that the values may name.
    if let Some(setup) = options.setup.as_ref().filter(|_| !options.bare) {
        ProgramSettings::store(record, setup).map_err(unwritable)?;
    }
    if options.held { Ok(()) } else { sales::start(record, options.setup.as_ref()) }
}

/// Runs `work`, which waits for epochs. Meanwhile blocks come as fast as programs of the official SDK can follow, if
/// the options allow it.
pub async fn with_early_blocks<T>(
    record: &NetworkRecord,
    options: &Options,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    at_pace(record, options, Pace::until_epoch(record), work).await
}

async fn at_pace<T>(
    record: &NetworkRecord,
    options: &Options,
    pace: Pace,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    if options.allows_early_blocks() && pace::has_sdk_programs(record) {
        pace::during(record, pace, work).await
    } else {
        work.await
    }
}

/// Starts the nodes and waits until they agree. The neurons' ports are still claimed.
async fn start_nodes(new: NewNetwork<'_>, screen: &mut Screen) -> Result<(Started, Ports), ApiError> {
    let mut attempt = 1;
    loop {
        let mut ports = Ports::default();
        let mut running = create(new, &mut ports, screen)?;
        isolation::create(&running.record, new.options.files(), new.is_drill)?;
        services::assign(&mut running.record, new.options, &mut ports)?;

        let mut nodes = Vec::new();
        let error = match Box::pin(try_nodes(&mut running.record, &mut nodes, new, screen)).await {
            Ok((agreement, mode_set_at)) => {
                return Ok((Started { running, nodes, agreement, mode_set_at }, ports));
            }
            Err(error) => error,
        };

        let first_unconnected = running.record.nodes.get(nodes.len());
        if attempt == START_ATTEMPTS || !first_unconnected.is_some_and(node::found_port_taken) {
            return Err(failure::with_kept_logs(&running.record, error));
        }

        screen.line("another program has taken a port; trying again with new ports");
        attempt += 1;
    }
}

/// Makes one attempt to start the nodes, and waits until they agree on their first blocks. Adds each node
/// that has started to `nodes`. Returns [`Started::agreement`] and [`Started::mode_set_at`].
async fn try_nodes(
    record: &mut NetworkRecord,
    nodes: &mut Vec<Node>,
    new: NewNetwork<'_>,
    screen: &mut Screen,
) -> Result<(Block, Option<u64>), ApiError> {
    let options = new.options;
    sharing::share(&record.dir, new.opening)?;

    let waits_at_genesis = first_blocks::waits_at_genesis(record, new)?;
    if waits_at_genesis {
        first_blocks::set_held(record, true)?;
    }

    let system = |error| system_failure("failed to start a process", &error);
    for index in 0..record.nodes.len() {
        let process = nodes::start(record, &record.nodes[index]).map_err(system)?;
        record.nodes[index].process = Some(process);
    }
    record.write().map_err(system)?;

    for record in &record.nodes {
        let what = format!("{} to start", record.name);
        nodes.push(screen.waiting_for(&what, node::connect(record)).await?);
    }

    let names: Vec<&str> = nodes.iter().map(|node| node.record.name.as_str()).collect();
    screen.done("nodes", format!("{} started", names.join(" ")));

    if options.held || waits_at_genesis && first_blocks::connects_first(record) {
        screen.waiting_for("the nodes to connect", node::connected(nodes)).await?;
    }
    if options.held {
        // A held network has no block yet.
        return Ok((Block::default(), None));
    }

    let time_limit = node::TIMEOUT + Duration::from_millis(2 * record.slot_ms);
    let genesis = options.fork.as_ref().map_or(0, |fork| fork.genesis.height);
    let mut first = genesis + 1;
    if waits_at_genesis {
        first_blocks::allow_blocks_until(record, nodes, first).await?;
    }

    screen.status(&format!(" waiting for block {first} on every node"));
    let agreement = node::agree(nodes, first, time_limit);
    let mut agreement = screen.waiting_for("the first block", agreement).await?;
    let mut mode_set_at = None;

    let mode = if runs_more_than_nodes(record) { Production::Interval } else { new.production };

    // On a fast development network, mine the next blocks instead of waiting for their slots.
    if first_blocks::skips_slots(record, nodes, options).await? {
        first = genesis + node::HEIGHT;
        let height = TimeControl::of(record).await?.skip_to(first, mode).await.map_err(request_failure)?;
        if mode == new.production {
            mode_set_at = height;
        }
        agreement = node::agree(nodes, first, time_limit).await?;
    } else if waits_at_genesis && mode == Production::Interval {
        TimeControl::of(record).await?.switch_at_once(mode).await.map_err(request_failure)?;
    }

    let all = nodes.len();
    screen.done("consensus", format!("{all}/{all} nodes agree on block {first}"));
    Ok((agreement, mode_set_at))
}

/// Creates the folder and the record of a network, without starting any process.
fn create(new: NewNetwork<'_>, ports: &mut Ports, screen: &mut Screen) -> Result<Running, ApiError> {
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
        .and_then(|lock| Inherited::of_caller().store(&record.folder()).map(|()| lock))
        .and_then(|lock| record.write().map(|()| lock));
    let lock = lock.map_err(unwritable).inspect_err(|_| drop(ownership::remove_network(&record.dir)))?;

    announce(&record, options, screen);
    Ok(Running::new(record, Some(lock), false))
}

/// Whether anything runs beside the nodes, and so may need blocks to get ready.
fn runs_more_than_nodes(record: &NetworkRecord) -> bool {
    !record.services.is_empty() || !record.neurons.iter().all(NeuronRecord::is_idle)
}

/// Starts all neurons.
fn start_neurons(record: &mut NetworkRecord) -> Result<(), ApiError> {
    let system = |error| system_failure("failed to start a neuron", &error);
    for index in 0..record.neurons.len() {
        // A service may have added a neuron.
        if !record.neurons[index].is_running() {
            record.neurons[index].process = neurons::start(record, index).map_err(system)?;
        }
    }
    record.write().map_err(system)
}

/// The id of a new network, and that of its genesis, which is unique even if the network has a name.
pub(super) fn new_id(home: &Home, name: Option<Named<'_>>) -> Result<(String, String), ApiError> {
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
