//! Starts a network from its configuration, and returns the channels for its commands and events.
//!
//! The network runs on a thread of its own. Its tasks therefore never wait behind the tasks of clients, and they wake
//! each other without waking another thread.

use crate::{
    Address, DialFailure, Discovery, Error, Events, FaultControl, Limits, NodeFaults, Version,
    address::keypair,
    codec::Names,
    config::{COMMAND_QUEUE, IDLE_TIME},
    connections::Connections,
    dialer::Dialer,
    failures::Failures,
    identity::Identity,
    messages::BodyCache,
    metrics::Metrics,
    peers::Peers,
    queue::event_queue,
    reach::Reach,
    reports::{Reporting, Reports},
    resolver::Resolver,
    swarm_loop::{Behaviour, Command, SwarmLoop},
    tcp::{Resolved, Tcp},
    transport::{self, Throttle},
};
use libp2p::{Swarm, core::upgrade, swarm};
use prometheus_client::registry::Registry;
use std::{
    collections::{BTreeMap, HashMap},
    io,
    sync::Arc,
    thread,
};
use taonet_chain::{Hash, Keypair};
use taonet_consensus::NodeId;
use tokio::{
    runtime,
    sync::{mpsc, oneshot, watch},
};

/// The configuration for [`spawn`].
#[derive(Clone, Debug)]
pub struct Config {
    /// The key of this node. Its account is the id of the node on the network.
    pub key: Keypair,
    /// The network of this node. Peers of other networks are refused.
    pub network: taonet_chain::Network,
    /// The addresses to listen on, usually one. Port 0 picks any free port.
    pub listen: Vec<Address>,
    /// Peers to stay connected to. They are dialed again, with growing pauses, whenever they disconnect.
    pub peers: Vec<Address>,
    /// The limits for peers.
    pub limits: Limits,
    /// The simulated link faults at startup; none by default.
    pub link_faults: NodeFaults,
}

/// The settings that a small node does not need.
#[derive(Clone, Default)]
pub struct Extras {
    /// Tells apart networks with the same genesis. Two nodes that have different ids do not connect.
    pub network_id: Option<Hash>,
    /// Where to look for more peers.
    pub discovery: Discovery,
    /// The version to tell peers instead of the real one, so that a test can mock a node of another release.
    pub version: Option<Version>,
    /// Looks up host names.
    pub resolver: Resolver,
}

/// A running network. It ends when `events` or all senders of `commands` are dropped.
pub struct Network {
    /// Sends the node's commands to the network. A sender waits while the queue is full.
    pub commands: mpsc::Sender<Command>,
    /// The events for the node, delivered in order of priority.
    pub events: Events,
    /// The connected nodes of this network, sorted.
    pub peers: watch::Receiver<Vec<NodeId>>,
    /// The addresses that this node listens on, with the actual ports.
    pub listening: Vec<Address>,
    /// The link faults, which can be changed at any time.
    pub links: FaultControl,
    /// Asks peers for reports on their health, and answers their requests.
    pub reports: Reports,
    /// The nodes at the addresses of [`Config::peers`]; `None` for one that has no id and has not been reached.
    pub configured: watch::Receiver<Vec<Option<NodeId>>>,
    /// The learned addresses that have worked, for [`Discovery::remembered`] of the next run.
    pub learned: watch::Receiver<Vec<Address>>,
    /// The addresses to which this node cannot connect.
    pub failures: watch::Receiver<Vec<DialFailure>>,
    /// The versions of the connected peers, and of the authorities when they were last connected.
    pub versions: watch::Receiver<BTreeMap<NodeId, Version>>,
    /// The sender is dropped when the network has stopped and its ports are free.
    pub(crate) ended: oneshot::Receiver<()>,
}

impl Network {
    /// Ends the network and waits until its connections are closed and its ports are free.
    pub async fn stop(self) {
        drop(self.commands);
        drop(self.events);
        // If the thread panicked, the panic is already in the log.
        let _ = self.ended.await;
    }
}

/// Starts a network: listens on the addresses of `config` and begins to dial its peers. Peers that cannot be reached
/// are not an error; they are dialed again.
pub async fn spawn(config: Config, registry: &mut Registry) -> Result<Network, Error> {
    spawn_with(config, Extras::default(), registry).await
}

/// Like [`spawn`], with further settings.
pub async fn spawn_with(config: Config, extras: Extras, registry: &mut Registry) -> Result<Network, Error> {
    let metrics = Metrics::new(registry);
    let (started, network) = oneshot::channel();
    let failed = |error: io::Error| Error::Setup(format!("failed to start the network thread: {error}"));

    let body = move || {
        // `_ending` must outlive `runtime`, because the connections close when the runtime shuts down.
        let (_ending, ended) = oneshot::channel();
        let runtime = runtime::Builder::new_current_thread().enable_all().build();
        let runtime = match runtime {
            Ok(runtime) => runtime,
            Err(error) => return drop(started.send(Err(failed(error)))),
        };

        match runtime.block_on(start(config, extras, metrics, ended)) {
            Ok((network, swarm_loop)) => {
                // If the caller is gone, `network` is dropped, and the loop ends at once.
                drop(started.send(Ok(network)));
                runtime.block_on(swarm_loop.run());
            }
            Err(error) => drop(started.send(Err(error))),
        }

        // Do not wait for a slow DNS lookup.
        runtime.shutdown_background();
    };

    thread::Builder::new().name("network".into()).spawn(body).map_err(failed)?;
    network.await.map_err(|_| Error::Setup("its thread panicked".into()))?
}

/// Builds the swarm and listens. The caller must run the returned loop on the same runtime.
async fn start(
    config: Config,
    extras: Extras,
    metrics: Metrics,
    ended: oneshot::Receiver<()>,
) -> Result<(Network, SwarmLoop), Error> {
    let key = keypair(&config.key)?;
    let names = Names::of(&config.network)?;
    let links = FaultControl::new(config.link_faults)?;
    let version = extras.version.unwrap_or(Version::OWN);
    let behaviour = Behaviour::new(&key, &names, &config.limits, &extras.discovery, version)?;

    // Each direct message opens a stream. `V1Lazy` sends the message without waiting until the protocol is confirmed.
    let swarm_config = swarm::Config::with_tokio_executor()
        .with_idle_connection_timeout(IDLE_TIME)
        .with_substream_upgrade_protocol_override(upgrade::Version::V1Lazy);

    let throttle = Throttle::new(&config.limits);
    let identity = Identity::new(extras.network_id);
    let resolved = Resolved::default();
    let tcp = Tcp::new(&config.listen, extras.resolver, resolved.clone());
    let transport =
        transport::build(tcp, &key, identity, &links, Arc::clone(&throttle), config.limits.unread_time)?;

    let (commands, receiver) = mpsc::channel(COMMAND_QUEUE);
    let (sender, events) = event_queue();
    let (connected, peers) = watch::channel(Vec::new());
    let (reporting, reports) = Reporting::new();

    let mut swarm_loop = SwarmLoop {
        swarm: Swarm::new(transport, behaviour, key.public().to_peer_id(), swarm_config),
        names,
        branch: 0,
        commands: receiver,
        events: sender,
        connected,
        links: links.watch(),
        peers: Peers::new(&config.limits),
        dialer: Dialer::default(),
        connections: Connections::default(),
        failures: Failures::default(),
        versions: watch::Sender::default(),
        resolved,
        remote_addresses: HashMap::new(),
        reach: Reach::default(),
        reporting,
        bodies: BodyCache::default(),
        batches: HashMap::new(),
        pending: HashMap::new(),
        throttle,
        metrics,
    };

    let listening = swarm_loop.listen(&config.listen).await?;
    for address in in_dialing_order(&config.peers, config.key.account()) {
        swarm_loop.add_target(address.clone());
    }
    let configured = swarm_loop.dialer.watch(config.peers);
    swarm_loop.start_discovery(extras.discovery);
    let learned = swarm_loop.dialer.watch_confirmed();
    let failures = swarm_loop.failures.watch();
    let versions = swarm_loop.versions.subscribe();

    Ok((
        Network {
            commands,
            events,
            peers,
            listening,
            links,
            reports,
            configured,
            learned,
            failures,
            versions,
            ended,
        },
        swarm_loop,
    ))
}

/// Orders the peers as a ring of their ids that begins after `me`. If all nodes of a large network dialed in the same
/// order, the last ones would dial each other at the same moment, and keep two connections.
fn in_dialing_order(peers: &[Address], me: NodeId) -> Vec<&Address> {
    let mut ordered = Vec::from_iter(peers);
    ordered.sort_by_key(|address| {
        let node = address.node().unwrap_or(me);
        (node <= me, node)
    });
    ordered
}
