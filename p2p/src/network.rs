//! The interface of the network: commands in, events out, and its start.

use crate::{
    Address, Config, Events, FaultControl,
    address::keypair,
    behaviour::{Behaviour, Names},
    config::{COMMAND_QUEUE, IDLE_TIME},
    dialer::Dialer,
    messages::BodyCache,
    metrics::Metrics,
    peers::Peers,
    queue::event_queue,
    swarm_loop::SwarmLoop,
    throttle::Throttle,
    transport,
};
use libp2p::{Swarm, gossipsub::MessageId, swarm};
use prometheus_client::registry::Registry;
use std::{collections::HashMap, sync::Arc};
use taonet_chain::Transaction;
use taonet_consensus::{Acceptance, Lane, Message, Misbehavior, NodeId};
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
};

/// A running network. It ends when `events` or all senders of `commands` are dropped.
pub struct Network {
    /// The commands of the node. A sender waits while the queue is full.
    pub commands: mpsc::Sender<Command>,
    /// The events for the node, by priority.
    pub events: Events,
    /// The connected nodes of this network, sorted.
    pub peers: watch::Receiver<Vec<NodeId>>,
    /// The addresses that this node listens on, with the actual ports.
    pub listening: Vec<Address>,
    /// The link faults, which can be changed at any time.
    pub links: FaultControl,
    /// Ends when the network has ended and its ports are free.
    pub task: JoinHandle<()>,
}

impl Network {
    /// Ends the network and waits until its connections are closed and its ports are free.
    pub async fn stop(self) {
        drop(self.commands);
        drop(self.events);
        // If the task panicked, the panic is already in the log.
        let _ = self.task.await;
    }
}

/// A command of the node. There is no reply: a failure is counted, and the `Status` messages of the replica repair it.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub enum Command {
    /// Send a transaction, proposal or vote to all nodes. Repeating it within a few seconds has no effect.
    Broadcast(Message),
    /// Send new transactions to all nodes in as few messages as possible, and give verdicts on received
    /// messages. Every message that was received with an `id` needs one within five seconds; gossip forwards nothing
    /// before it. A rejection counts as a violation of the peer.
    Batch { transactions: Vec<Transaction>, verdicts: Vec<(NodeId, Option<GossipId>, Acceptance)> },
    /// Send a message to one connected node.
    Send { to: NodeId, message: Message },
    /// A peer misbehaved some time ago.
    Penalty { peer: NodeId, misbehavior: Misbehavior },
    /// Set the authorities. Their connections do not count against the limits.
    Authorities(Vec<NodeId>),
    /// Keep a connection to this address from now on.
    Dial(Address),
    /// Close all connections to a node. A configured peer is dialed again.
    Disconnect(NodeId),
}

/// An event for the node.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
#[allow(clippy::large_enum_variant, reason = "nearly every event is a message")]
pub enum Event {
    /// A node of this network is connected and can receive broadcasts and direct messages.
    Connected(NodeId),
    /// A node disconnected.
    Disconnected(NodeId),
    /// A message arrived from a peer, which for gossip is not necessarily its author. It is decoded, but not verified.
    /// Its id is for the verdict, if it came by gossip.
    Received { from: NodeId, message: Message, id: Option<GossipId> },
    /// A peer of another network was refused. The name of that network is printable and has a limited length.
    Refused { node: NodeId, network: String },
}

/// The id of a message that came by gossip. The transactions of a batch share one, and need their verdicts in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GossipId(pub(crate) MessageId, pub(crate) Lane);

/// Why a network cannot start, or an address is invalid.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs)]
pub enum Error {
    /// Another process listens there.
    #[error("{address} is taken by another process; stop that process or choose another port")]
    PortTaken { address: String },
    /// Listening failed for another reason.
    #[error("cannot listen on {address}: {reason}")]
    Listen { address: String, reason: String },
    /// An invalid address.
    #[error("invalid address {text:?} ({reason}); write 127.0.0.1:4000 or /ip4/127.0.0.1/tcp/4000")]
    Address { text: String, reason: String },
    /// The key of the node is unusable.
    #[error("the node key is not an ed25519 key: {0}")]
    Key(String),
    /// A link fault exceeds its limit.
    #[error("invalid link: {0}")]
    LinkFaults(String),
    /// The libp2p protocols cannot be set up.
    #[error("the network cannot be set up: {0}")]
    Setup(String),
}

/// Starts a network: listens on the addresses of `config` and begins to dial its peers. Peers that cannot be reached
/// are not an error; they are dialed again.
pub async fn spawn(config: Config, registry: &mut Registry) -> Result<Network, Error> {
    let key = keypair(&config.key)?;
    let names = Names::of(&config.network)?;
    let metrics = Metrics::new(registry);
    let links = FaultControl::new(config.link_faults)?;
    let behaviour = Behaviour::new(&key, &names, &config.limits)?;
    let swarm_config = swarm::Config::with_tokio_executor().with_idle_connection_timeout(IDLE_TIME);
    let throttle = Throttle::new(&config.limits);
    let transport = transport::build(&key, &links, Arc::clone(&throttle), config.limits.unread_time)?;
    let (commands, receiver) = mpsc::channel(COMMAND_QUEUE);
    let (sender, events) = event_queue();
    let (connected, peers) = watch::channel(Vec::new());
    let mut swarm_loop = SwarmLoop {
        swarm: Swarm::new(transport, behaviour, key.public().to_peer_id(), swarm_config),
        names,
        commands: receiver,
        events: sender,
        connected,
        links: links.watch(),
        peers: Peers::new(&config.limits),
        dialer: Dialer::default(),
        bodies: BodyCache::default(),
        batches: HashMap::new(),
        pending: HashMap::new(),
        throttle,
        metrics,
    };
    let listening = swarm_loop.listen(&config.listen).await?;
    config.peers.into_iter().for_each(|address| swarm_loop.add_target(address));
    let task = tokio::spawn(swarm_loop.run());
    Ok(Network { commands, events, peers, listening, links, task })
}
