//! Starts and stops a node.
//!
//! Read `start` first: `spawn` and `run` both go through it. A running node has three parts:
//! - The peer-to-peer network (`taonet_p2p`) has its own thread.
//! - The driver has another. It owns the consensus replica and the store, and takes over the network's events.
//! - One tokio task runs the servers, the moves between branches and the health log. The servers send requests to the
//!   driver through the `Context`, and read snapshots of the database through the `StateReader`.
//!
//! To stop a node, it is enough to stop the driver. It stops the network and drops its channels, which ends the
//! servers.

mod branches;
mod external_address;
mod known_peers;

use crate::{
    config::{ApiCredentials, FILE_NAME, NEVER_SIGNED, NodeConfig, take_never_signed},
    driver::{self, MAX_WAITING_REQUESTS},
    endpoints::{
        ethereum,
        substrate::{self, Options},
    },
    error::Error,
    operations::{
        directory,
        follower::{self, Follower},
        health::{self, monitor::Monitor, observer::Observer},
        links,
        neuron_links::NeuronLinks,
        refusals::Refusals,
        team::{Roster, Team},
        telemetry::{Metrics, Progress},
    },
    rpc::{self, Branch, Context, Guard, Shared, StateReader},
    store::{Checkpoints, Migration, RocksStore, Syncs},
};
use branches::Branches;
use futures::future::{FutureExt, OptionFuture};
use prometheus_client::registry::Registry;
use std::{net::SocketAddr, panic::AssertUnwindSafe, pin::pin, sync::Arc};
use taonet_api::{
    api_error::ApiError,
    client::{Access, Client},
    connections::listen,
    network_id::NetworkId,
    trusted_block::TrustedBlock,
};
use taonet_chain::Network;
use taonet_consensus::{Config as ReplicaConfig, Control, Production, Store};
use taonet_p2p::Address;
use taonet_support::log_marks;
use tokio::{
    net::TcpListener,
    sync::{mpsc, oneshot, watch},
    task::JoinHandle,
};

/// A running node. Dropping the handle stops the node; [`Handle::stop`] also waits until it has stopped.
pub struct Handle {
    address: SocketAddr,
    /// The URL of the API, and the credentials for it.
    access: (String, Access),
    peer_addresses: Vec<Address>,
    driver_thread: DriverThread,
    server: JoinHandle<()>,
    /// The addresses of the Substrate endpoint.
    pub(crate) substrate: Vec<SocketAddr>,
    /// Set if this node has joined a network that somebody else runs.
    joined: Option<Follower>,
}

/// The thread of a driver. Dropping this stops it.
struct DriverThread {
    stop: oneshot::Sender<()>,
    ended: driver::Ended,
}

/// Starts a node. When this function returns, the database is open and the node accepts connections from peers and
/// clients. This node has no Substrate endpoint.
pub async fn spawn(config: NodeConfig) -> Result<Handle, Error> {
    start(config, None, Syncs::On).await
}

/// Runs a node with its Substrate endpoint until `stop` resolves.
pub async fn run(
    config: NodeConfig,
    options: &Options,
    syncs: Syncs,
    stop: impl Future<Output = ()>,
) -> Result<(), Error> {
    health::note_end(&config.dir, None);
    let failed = |error: &Error| health::note_end(&config.dir, Some(error));
    let mut stop = pin!(stop);

    let mut set_aside = None;

    // The loop repeats only for a joined node whose network has been started anew, or restored from a backup.
    loop {
        let mut node =
            start_after(set_aside, config.clone(), Some(options), syncs).await.inspect_err(failed)?;
        for address in &node.substrate {
            tracing::info!("the Substrate endpoint is on {address}");
        }

        let port = node.peer_addresses.first().map_or(0, |address| address.socket().port());
        let following = node.joined.as_ref().map(|follower| follower.follow(port));
        let outdated = tokio::select! {
            () = &mut stop => None,
            error = end_reason(&mut node.driver_thread.ended) => {
                set_aside = error.end_of_own_history().filter(|_| node.joined.is_some());
                if set_aside.is_none() {
                    return Err(error).inspect_err(failed);
                }
                tracing::warn!("{error}; moving the local blocks aside and syncing the network's chain");
                Some(Team::load(&config.dir).map(Option::unwrap_or_default))
            }
            Some(outdated) = OptionFuture::from(following) => Some(outdated),
        };

        tracing::info!("{}", log_marks::STOPPING);
        node.stop().await?;

        let Some(team) = outdated.transpose()? else { return Ok(()) };
        follower::start_afresh(&config, &team)?;
    }
}

/// Opens the ports and the database, connects to the peers, and starts the driver and the servers. Without `options`,
/// the node has no Substrate endpoint.
pub(crate) async fn start(
    config: NodeConfig,
    options: Option<&Options>,
    syncs: Syncs,
) -> Result<Handle, Error> {
    start_after(None, config, options, syncs).await
}

/// Like [`start`]. `set_aside` is the last block of another history that the node has just given up.
async fn start_after(
    set_aside: Option<u64>,
    mut config: NodeConfig,
    options: Option<&Options>,
    syncs: Syncs,
) -> Result<Handle, Error> {
    let team = Team::load(&config.dir)?.unwrap_or_default();
    config.settings.p2p.listen.extend(team.peers_address().map(|address| Address::tcp(address).to_string()));

    // Open the ports first, because the system chooses the real number of a port 0.
    let ports = Ports::open(&config, &team, options).await?;
    let address = ports.address;
    let substrate = ports.substrate_addresses();
    config.settings.rpc.address = address;
    let access = config.settings.api_access(&config.dir)?;
    let directory_routes = directory::routes(&config.dir, &team);

    let migration = Migration::of(&config.database())?;
    if migration.is_some() {
        Box::pin(check_later_steps(&config, syncs)).await?;
    }

    let store = open_store(&config, syncs, migration)?;
    let branch = Branch { number: store.branch()?, first_height: store.head().height };
    let genesis_hash = config.genesis.hash();

    let mut registry = Registry::default();
    // Peers connect whatever their branch is. The driver tells the network which branch it is on.
    let peers = join_peers(&config, Network { genesis: genesis_hash, branch: 0 }, &mut registry).await?;
    let peer_addresses = peers.listening.clone();
    for address in &peer_addresses {
        tracing::info!("listening for peers on {}", address.clone().of_node(config.key.account()));
    }

    // The context is what the servers share. They reach the driver through its channels.
    let (requests, received_requests) = mpsc::channel(MAX_WAITING_REQUESTS);
    let (published, progress) = watch::channel(Progress::default());
    let (branch_requests, received_branch_requests) = mpsc::channel(1);
    let (follow, branches_to_follow) = mpsc::channel(1);
    let context = Arc::new(Context {
        name: config.settings.name.clone(),
        node: config.key.account(),
        genesis: config.genesis.clone(),
        genesis_hash,
        network_id: NetworkId::of_node(&config.dir),
        branch: watch::Sender::new(branch),
        metrics: Metrics::new(registry),
        peers: peers.peers.clone(),
        links: peers.links.clone(),
        neuron_links: NeuronLinks::new(progress.clone()),
        requests,
        refusals: Arc::new(Refusals::at_start(store.head().height, &config.genesis)),
        calls: Default::default(),
        checkpoints: Checkpoints::of(&config.dir),
        branch_requests,
        progress,
        team: Roster::new(&config.dir, &team),
    });
    context.neuron_links.load(&config.dir, &config.genesis)?;

    let joined = team.joined.map(|_| {
        let context = Arc::clone(&context);
        let commands = peers.commands.clone();
        let branches = follow.clone();
        Follower { dir: config.dir.clone(), context, commands, branches }
    });

    let reader = Arc::new(StateReader::new(store.reader()));
    let monitor = Monitor::new(&context.name, &peers, context.metrics.clone(), set_aside);
    let remembering = known_peers::keep(config.dir.clone(), peers.learned.clone());
    let inputs = DriverInputs {
        store,
        network: peers,
        observer: monitor.observer(),
        requests: received_requests,
        progress: published,
        follow,
    };
    let driver_thread = start_driver(&config, &context, inputs, syncs).await?;
    tracing::info!("node {} {} {address}", context.name, log_marks::STARTED);

    // One task runs the servers, the moves between branches, and the health log.
    let to_driver = context.requests.clone();
    let shared = Shared { context, reader };
    let ethereum = Arc::new(ethereum::Endpoint::new(shared.clone()));
    let routes = monitor.routes().merge(directory_routes);
    let serving = serve(ports, shared.clone(), Arc::clone(&ethereum), peer_addresses.clone(), routes);
    let branching = Branches { shared, ethereum }.run(received_branch_requests, branches_to_follow);
    let services = async move {
        tokio::select! {
            () = serving => {}
            () = branching => {}
            () = remembering => {}
            () = keep_describing(monitor.keep_log()) => {}
        }
    };
    let server = tokio::spawn(stop_node_after_panic(services, to_driver));

    Ok(Handle { address, access, peer_addresses, driver_thread, server, substrate, joined })
}

/// Runs work that only reports on the network. If it panics, the node goes on without it. Never returns.
async fn keep_describing(work: impl Future<Output = ()>) {
    if AssertUnwindSafe(work).catch_unwind().await.is_err() {
        tracing::error!("network health logging has stopped; this is a bug: report it with the lines above");
    }
    std::future::pending::<()>().await;
}

/// Runs the services of a node. If they panic, the node stops, because nobody could query or revert it any more.
async fn stop_node_after_panic(services: impl Future<Output = ()>, driver: mpsc::Sender<driver::Request>) {
    if let Err(reason) = AssertUnwindSafe(services).catch_unwind().await {
        // The driver may have ended already.
        let _ = driver.send(driver::Request::Fail(driver::panic_error(reason))).await;
    }
}

/// The parts of a node that its driver takes over.
struct DriverInputs {
    store: RocksStore,
    network: taonet_p2p::Network,
    observer: Observer,
    requests: mpsc::Receiver<driver::Request>,
    progress: watch::Sender<Progress>,
    /// Where the driver asks for a move to the branch of its peers.
    follow: mpsc::Sender<u32>,
}

/// Starts a driver, and waits until its replica is open.
async fn start_driver(
    config: &NodeConfig,
    context: &Context,
    DriverInputs { store, network, observer, requests, progress, follow }: DriverInputs,
    syncs: Syncs,
) -> Result<DriverThread, Error> {
    let is_shared = context.team.has_visitors || context.team.is_joined;
    let rejoin = driver::Rejoin::new(&config.dir, context.node, &network, is_shared, follow, syncs)?;

    // A key that has never signed may vote at once, although the database is empty.
    let is_new = take_never_signed(&config.dir, syncs).map_err(|error| {
        let remedy = "make the node's directory writable by this user";
        Error::config(&config.dir.join(NEVER_SIGNED), error, remedy)
    })?;
    let replica = ReplicaConfig {
        network: context.network(),
        timing: config.genesis.timing(),
        key: config.key.clone(),
        trust_empty: config.settings.trust_empty || is_new,
        trust: config.settings.trust.map(|TrustedBlock { height, id }| (height, id)),
        chunk_bytes: config.settings.storage.chunk_mib.saturating_mul(1 << 20),
    };

    let (stop, stopping) = oneshot::channel();
    let (opened, ready) = oneshot::channel();
    let mut ended = driver::spawn(driver::Parts {
        replica,
        rejoin,
        store,
        network,
        requests,
        progress,
        metrics: context.metrics.clone(),
        observer,
        refusals: Arc::clone(&context.refusals),
        check_invariants: config.settings.check_invariants,
        ready: opened,
        stop: stopping,
    })?;

    if ready.await.is_err() {
        return Err(end_reason(&mut ended).await);
    }
    Ok(DriverThread { stop, ended })
}

/// Tries out the steps that can refuse a start after the database is open. A node must not migrate its database, and
/// only then find that it cannot run.
async fn check_later_steps(config: &NodeConfig, syncs: Syncs) -> Result<(), Error> {
    driver::last_signed::LastSigned::load(&config.dir, syncs)?;
    NeuronLinks::new(watch::channel(Progress::default()).1).load(&config.dir, &config.genesis)?;

    let network = Network { genesis: config.genesis.hash(), branch: 0 };
    join_peers(config, network, &mut Registry::default()).await?.stop().await;
    Ok(())
}

fn open_store(config: &NodeConfig, syncs: Syncs, migration: Option<Migration>) -> Result<RocksStore, Error> {
    let history = config.history();
    let free_mib = config.settings.storage.free_mib;
    let mut store =
        RocksStore::open_with(&config.database(), &config.genesis, history, syncs, free_mib, migration)?;

    // A held development network makes its first block only on a developer's command.
    if config.settings.held && config.genesis.kind().is_open() && store.head().height == config.genesis.height
    {
        store.keep_control(&Control { production: Production::Manual { horizon: 0 }, ..store.control() });
    }
    Ok(store)
}

/// The open ports for clients.
struct Ports {
    api: TcpListener,
    /// The API for visitors, if the network is shared.
    visitors: Option<TcpListener>,
    /// The address of the API.
    address: SocketAddr,
    credentials: ApiCredentials,
    substrate: Vec<(TcpListener, Guard)>,
    /// Without these, the Substrate endpoint has no ports.
    options: Option<Options>,
}

impl Ports {
    async fn open(config: &NodeConfig, team: &Team, options: Option<&Options>) -> Result<Ports, Error> {
        let credentials = config.api_credentials()?;
        let (api, address) = listen(config.settings.rpc.address).await?;
        let visitors = OptionFuture::from(team.visitors.map(listen)).await.transpose()?.map(|(api, _)| api);

        let token = credentials.token.as_deref();
        let mut substrate = Vec::new();
        if let Some(options) = options {
            let own = Vec::from_iter(config.settings.rpc.substrate.iter().chain(&options.addresses).copied());
            for address in &own {
                config.check_unencrypted("Substrate endpoint", *address)?;
            }

            for address in team.opened(&own) {
                let (listener, _) = listen(address).await?;
                let guard = Guard::new(token, rpc::is_local(&listener) && token.is_none());
                substrate.push((listener, guard.allowing_all_origins(options.allows_all_origins)));
            }
        }

        Ok(Ports { api, visitors, address, credentials, substrate, options: options.cloned() })
    }

    fn substrate_addresses(&self) -> Vec<SocketAddr> {
        self.substrate.iter().flat_map(|(listener, _)| listener.local_addr()).collect()
    }
}

/// Serves the API and the Substrate endpoint until the driver has ended. When this returns, neither server uses the
/// database any more.
async fn serve(
    Ports { api, visitors, credentials, substrate, options, .. }: Ports,
    shared: Shared,
    ethereum: Arc<ethereum::Endpoint>,
    peer_addresses: Vec<Address>,
    monitoring: axum::Router,
) {
    let substrate = options.map(|options| {
        let endpoint =
            substrate::Endpoint::new(options, shared.clone(), Arc::clone(&ethereum), peer_addresses);
        substrate::serve(substrate, Arc::new(endpoint))
    });

    let api =
        rpc::serve((api, visitors), shared.clone(), credentials, monitoring, |body| ethereum.serve(body));

    tokio::join!(api, OptionFuture::from(substrate));
    shared.reader.close().await;
}

/// Waits until the driver ends without being asked to stop, and returns the reason.
async fn end_reason(ended: &mut driver::Ended) -> Error {
    match ended.await {
        Ok(Err(error)) => error,
        _ => Error::Driver("the consensus thread exited unexpectedly".into()),
    }
}

/// Starts the peer-to-peer network with the addresses from node.toml.
async fn join_peers(
    config: &NodeConfig,
    network: Network,
    registry: &mut Registry,
) -> Result<taonet_p2p::Network, Error> {
    let p2p = &config.settings.p2p;
    let parse = |key: &str, texts: &[String]| {
        let file = config.dir.join(FILE_NAME);
        let remedy = "fix the address under [p2p]";
        let parse_one = |(at, text): (usize, &String)| {
            text.parse::<Address>()
                .map_err(|error| Error::config_key(&file, &format!("p2p.{key}.{at}"), error, remedy))
        };
        texts.iter().enumerate().map(parse_one).collect::<Result<Vec<_>, _>>()
    };

    let discovery = taonet_p2p::Discovery {
        bootnodes: parse("bootnodes", &p2p.bootnodes)?,
        remembered: known_peers::read(&config.dir),
        external_address: external_address::read(config).await?,
    };
    let settings = taonet_p2p::Config {
        key: config.key.clone(),
        network,
        listen: parse("listen", &p2p.listen)?,
        peers: parse("peers", &p2p.peers)?,
        limits: taonet_p2p::Limits::default(),
        link_faults: links::load(&config.dir, config.genesis.is_dev())?,
    };
    let extras = taonet_p2p::Extras {
        discovery,
        network_id: NetworkId::among_peers(&config.dir).map(|id| id.0),
        ..Default::default()
    };
    Ok(taonet_p2p::spawn_with(settings, extras, registry).await?)
}

impl Handle {
    /// The address of the API.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The addresses on which the node listens for peers, with the actual port numbers.
    pub fn peer_addresses(&self) -> &[Address] {
        &self.peer_addresses
    }

    /// A client that is set up with this node's address, token and certificate.
    pub fn client(&self) -> Result<Client, ApiError> {
        let (address, access) = &self.access;
        access.lazy(address)
    }

    /// Stops the node. When this returns, its blocks are on disk, connections are closed and ports are free.
    ///
    /// # Errors
    /// If the node had already failed, returns the error that stopped it.
    pub async fn stop(self) -> Result<(), Error> {
        // The network's thread waits for commands as long as somebody can send them.
        drop(self.joined);
        // The driver may have ended already.
        let _ = self.driver_thread.stop.send(());
        let ended = self.driver_thread.ended;
        let result = if ended.is_terminated() { Ok(Ok(())) } else { ended.await };
        let _ = self.server.await;
        result.unwrap_or_else(|_| Err(Error::Driver("the consensus thread exited without a result".into())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operations::telemetry::contained;

    #[tokio::test]
    async fn a_panic_of_the_services_stops_the_driver() {
        let (to_driver, mut requests) = mpsc::channel(1);
        stop_node_after_panic(async { panic!("in the API") }, to_driver).await;

        let Some(driver::Request::Fail(error)) = requests.recv().await else {
            panic!("the driver was not told")
        };
        assert!(error.to_string().contains("in the API"), "{error}");
    }

    #[test]
    fn a_panic_in_work_that_only_describes_ends_nothing() {
        assert_eq!(keep_describing(async { panic!("in the health log") }).now_or_never(), None);
        contained("count", || panic!("in a metric"));
    }
}
