//! Starts and stops a node.

use crate::{
    api_error::ApiError,
    client::{Access, Client},
    config::{ApiCredentials, Config, FILE_NAME, NEVER_SIGNED, TrustedBlock, take_never_signed},
    connections::listen,
    driver::{self, MAX_WAITING_REQUESTS},
    error::Error,
    ethereum, links,
    rpc::{self, Context, Guard, History, StateReader},
    store::{Checkpoints, Reader, Revert, RocksStore},
    substrate::{self, Options, Runtime},
    telemetry::{Metrics, Progress},
};
use futures::future::OptionFuture;
use prometheus_client::registry::Registry;
use std::{net::SocketAddr, pin::pin, sync::Arc};
use taonet_chain::{Network, Transaction};
use taonet_consensus::{Config as ReplicaConfig, Control, Production, Store};
use taonet_p2p::Address;
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
    sync::{mpsc, oneshot, watch},
    task::JoinHandle,
};

/// A running node. Dropping the handle stops the node; [`Handle::stop`] also waits until it has stopped.
pub struct Handle {
    address: SocketAddr,
    /// The URL of the API, and the credentials for it.
    access: (String, Access),
    peer_addresses: Vec<Address>,
    stop: oneshot::Sender<()>,
    ended: oneshot::Receiver<Result<(), Error>>,
    /// Requests of a developer to revert to a checkpoint.
    reverts: mpsc::Receiver<Revert>,
    server: JoinHandle<()>,
    /// The addresses of the Substrate endpoint.
    pub(crate) substrate: Vec<SocketAddr>,
}

/// Starts a node. When this function returns, the database is open and the node accepts connections from peers and
/// clients. This node has no Substrate endpoint; use [`run`] to get one.
pub async fn spawn(config: Config) -> Result<Handle, Error> {
    start(config, None, Vec::new(), Arc::default()).await
}

/// Runs a node until `stop` resolves. When a developer reverts the network to a checkpoint, the node restarts from that
/// checkpoint. `runtime` computes the answers of the Substrate endpoint.
pub async fn run(
    config: Config,
    runtime: &'static dyn Runtime,
    stop: impl Future<Output = ()>,
) -> Result<(), Error> {
    run_with(config, &Options::new(runtime), stop).await
}

/// Like [`run`], with options for the Substrate endpoint.
pub(crate) async fn run_with(
    config: Config,
    options: &Options,
    stop: impl Future<Output = ()>,
) -> Result<(), Error> {
    let mut stop = pin!(stop);
    let (mut mempool, filters) = (Vec::new(), Arc::default());
    loop {
        let mut node = start(config.clone(), Some(options), mempool, Arc::clone(&filters)).await?;
        node.substrate.iter().for_each(|address| tracing::info!("the Substrate endpoint is on {address}"));
        let revert = tokio::select! {
            () = &mut stop => {
                tracing::info!("stopping");
                return node.stop().await;
            }
            error = end_reason(&mut node.ended) => return Err(error),
            Some(revert) = node.reverts.recv() => revert,
        };
        tracing::info!("reverting to the checkpoint {}, as branch {}", revert.name, revert.branch);
        node.stop().await?;
        mempool = Checkpoints::of(&config.dir).restore(&config.database(), &revert)?;
    }
}

/// Returns a future that resolves when the process receives SIGTERM or SIGINT.
pub(crate) fn stop_signal() -> Result<impl Future<Output = ()>, Error> {
    let listen = |kind| signal(kind).map_err(|source| Error::System { doing: "watch for signals", source });
    let (mut terminate, mut interrupt) = (listen(SignalKind::terminate())?, listen(SignalKind::interrupt())?);
    Ok(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    })
}

pub(crate) async fn start(
    mut config: Config,
    options: Option<&Options>,
    mempool: Vec<Transaction>,
    filters: Arc<ethereum::Filters>,
) -> Result<Handle, Error> {
    let ports = Ports::open(&config, options).await?;
    let (address, substrate) = (ports.address, ports.substrate_addresses());
    config.settings.rpc.address = address;
    let access = config.settings.api_access(&config.dir)?;
    let store = open_store(&config)?;
    filters.restart(store.head().height);
    let network = Network { genesis: config.genesis.hash(), branch: store.branch()? };
    let mut registry = Registry::default();
    let peers = join_peers(&config, network, &mut registry).await?;
    let peer_addresses = peers.listening.clone();

    let (requests, received_requests) = mpsc::channel(MAX_WAITING_REQUESTS);
    let (published, progress) = watch::channel(Progress::default());
    let (stop, stopping) = oneshot::channel();
    let (opened, ready) = oneshot::channel();
    let (revert, reverts) = mpsc::channel(1);
    let context = Arc::new(Context {
        name: config.settings.name.clone(),
        node: config.key.account(),
        genesis: config.genesis.clone(),
        network,
        metrics: Metrics::new(registry),
        peers: peers.peers.clone(),
        links: peers.links.clone(),
        requests,
        checkpoints: Checkpoints::of(&config.dir),
        reverts: revert,
        progress,
    });
    let reader = store.reader();
    let is_new = take_never_signed(&config.dir).map_err(|error| {
        let remedy = "make the node's directory writable for this user";
        Error::config(&config.dir.join(NEVER_SIGNED), error, remedy)
    })?;
    let replica = ReplicaConfig {
        network,
        timing: config.genesis.timing(),
        key: config.key,
        trust_empty: config.settings.trust_empty || is_new,
        trust: config.settings.trust.map(|TrustedBlock { height, id }| (height, id)),
        chunk_bytes: config.settings.storage.chunk_mib.saturating_mul(1 << 20),
    };
    let mut ended = driver::spawn(driver::Parts {
        replica,
        store,
        network: peers,
        requests: received_requests,
        progress: published,
        metrics: context.metrics.clone(),
        check_invariants: config.settings.check_invariants,
        mempool,
        ready: opened,
        stop: stopping,
    })?;
    if ready.await.is_err() {
        return Err(end_reason(&mut ended).await);
    }
    tracing::info!("node {} serves clients on {address}", context.name);
    let server = tokio::spawn(serve(ports, context, reader, filters, peer_addresses.clone()));
    Ok(Handle { address, access, peer_addresses, stop, ended, reverts, server, substrate })
}

fn open_store(config: &Config) -> Result<RocksStore, Error> {
    let mut store = RocksStore::open(&config.database(), &config.genesis, config.history())?;
    store.keep_free(config.settings.storage.free_mib)?;
    if config.settings.held && config.genesis.is_dev() && store.head().height == config.genesis.height {
        store.keep_control(&Control { production: Production::Manual { horizon: 0 }, ..store.control() });
    }
    Ok(store)
}

/// The open ports for clients.
struct Ports {
    api: TcpListener,
    /// The address of the API.
    address: SocketAddr,
    credentials: ApiCredentials,
    substrate: Vec<(TcpListener, Guard)>,
    /// Without these, the Substrate endpoint has no ports.
    options: Option<Options>,
}

impl Ports {
    async fn open(config: &Config, options: Option<&Options>) -> Result<Ports, Error> {
        let credentials = config.api_credentials()?;
        let (api, address) = listen(config.settings.rpc.address).await?;
        let (token, mut substrate) = (credentials.token.as_deref(), Vec::new());
        if let Some(options) = options {
            for address in config.settings.rpc.substrate.iter().chain(&options.addresses) {
                config.check_unencrypted("Substrate endpoint", *address)?;
                let (listener, _) = listen(*address).await?;
                let guard = Guard::new(token, rpc::is_local(&listener) && token.is_none());
                substrate.push((listener, guard.allowing_all_origins(options.allows_all_origins)));
            }
        }
        Ok(Ports { api, address, credentials, substrate, options: options.cloned() })
    }

    fn substrate_addresses(&self) -> Vec<SocketAddr> {
        self.substrate.iter().flat_map(|(listener, _)| listener.local_addr()).collect()
    }
}

/// Serves the API and the Substrate endpoint until the driver has ended. When this returns, neither server uses the
/// database any more.
async fn serve(
    Ports { api, credentials, substrate, options, .. }: Ports,
    context: Arc<Context>,
    reader: Reader,
    filters: Arc<ethereum::Filters>,
    peer_addresses: Vec<Address>,
) {
    let (reader, history) = (Arc::new(StateReader::new(reader)), Arc::<History>::default());
    let ethereum = ethereum::Endpoint::new(Arc::clone(&context), Arc::clone(&reader), Arc::clone(&history));
    let ethereum = Arc::new(ethereum.with_filters(filters));
    let substrate = options.map(|options| {
        let (context, reader, history) = (Arc::clone(&context), Arc::clone(&reader), Arc::clone(&history));
        let endpoint = substrate::Endpoint::new(
            options,
            context,
            reader,
            history,
            Arc::clone(&ethereum),
            peer_addresses,
        );
        substrate::serve(substrate, Arc::new(endpoint))
    });
    let api =
        rpc::serve(api, context, Arc::clone(&reader), history, credentials, |body| ethereum.serve(body));
    tokio::join!(api, OptionFuture::from(substrate));
    reader.close().await;
}

/// Waits until the driver ends without being asked to stop, and returns the reason.
async fn end_reason(ended: &mut oneshot::Receiver<Result<(), Error>>) -> Error {
    match ended.await {
        Ok(Err(error)) => error,
        _ => Error::Internal("the driver ended without a reason".into()),
    }
}

async fn join_peers(
    config: &Config,
    network: Network,
    registry: &mut Registry,
) -> Result<taonet_p2p::Network, Error> {
    let p2p = &config.settings.p2p;
    let parse = |texts: &[String]| {
        let addresses: Result<Vec<Address>, taonet_p2p::Error> =
            texts.iter().map(|text| text.parse()).collect();
        addresses.map_err(|error| {
            Error::config(&config.dir.join(FILE_NAME), error, "correct the address under [p2p]")
        })
    };
    let settings = taonet_p2p::Config {
        key: config.key.clone(),
        network,
        listen: parse(&p2p.listen)?,
        peers: parse(&p2p.peers)?,
        limits: taonet_p2p::Limits::default(),
        link_faults: links::load(&config.dir, &config.genesis)?,
    };
    Ok(taonet_p2p::spawn(settings, registry).await?)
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
        // The driver may have ended already.
        let _ = self.stop.send(());
        let result = self.ended.await.unwrap_or(Ok(()));
        let _ = self.server.await;
        result
    }
}
