//! The task that owns the libp2p swarm. It executes the node's commands and manages the connections.
//!
//! Rules:
//! 1. The loop takes commands even while the event queue is full, so that the node and the network cannot deadlock.
//! 2. Votes and proposals reach the node through the *agreement lane* of the event queue. The swarm is polled only
//!    while this lane has room. A full lane therefore slows down the peers instead of dropping votes.
//! 3. There is no reply to a command. If a message cannot be sent now, it is dropped and counted in the metrics. It is
//!    not retried, because it would soon be outdated.
//! 4. A broadcast above [`GOSSIP_BYTES`] is kept in the [`BodyCache`], and only its hash and length are gossiped. Peers
//!    then fetch the message.
//! 5. A peer of another network is refused. The refusal is logged, reported as an event and counted in the metrics.
//! 6. If a ping times out, the connection is closed, and the dialer opens a new connection. Pings are slow, so
//!    `connections.rs` notices sooner that a host has vanished.
//!
//! Read `SwarmLoop::run` first. The node's commands go to `on_command`, libp2p's events to `on_swarm_event`, and timers
//! to `handle_deadlines`. A received message makes a round trip: `messages.rs` queues it for the node, the node
//! validates it and returns a *verdict* in `Command::Batch`, and `on_verdict` tells gossip whether to forward it.
//!
//! Five other files add methods to `SwarmLoop`. `messages.rs` handles all that is received, and owns `bodies`.
//! `batch.rs` packs transactions into gossip messages, and owns `batches`. `reach.rs` tells peers whom this node
//! reaches directly, so that they need not forward its votes. `branch.rs` marks messages with the branch, which changes
//! at a revert. `discovery.rs` finds peers. `peers`, `dialer`, `connections` and `failures`
//! only keep records, on which this loop acts.

#![allow(unreachable_code, reason = "libp2p's derive handles the events of behaviours that have none")]

use crate::{
    Address, Discovery, Error, Limits, NodeFaults, Version,
    address::{node_id, peer_id},
    admission::Admission,
    batch::Batch,
    codec::{self, Announcement, Frames, Names, Request},
    config::{
        DIRECT_STREAMS, DIRECT_TIMEOUT, FIRST_RETRY, GOSSIP_BYTES, HEALING_BACKLOG, REFUSED_RETRY,
        STATUS_BACKLOG,
    },
    connections::Connections,
    dial_error::Cause,
    dialer::Dialer,
    failures::Failures,
    gossip::{self, Gossip, GossipEvent},
    kademlia::Kademlia,
    messages::{BodyCache, Fetch},
    metrics::{DropReason, Metrics, RefusalReason, Violation},
    peers::{Overdue, Peers},
    queue::{Event, EventSender, GossipId},
    reach::Reach,
    reports::Reporting,
    tcp::Resolved,
    transport::Throttle,
};
use futures::StreamExt;
use libp2p::{
    Multiaddr, PeerId, Swarm, TransportError,
    allow_block_list::{self, BlockedPeers},
    gossipsub::{MessageAcceptance, MessageId, PublishError, TopicHash},
    identify,
    identity::Keypair,
    metrics::Recorder,
    ping,
    request_response::{self, OutboundRequestId},
    swarm::{ConnectionError, ConnectionId, DialError, NetworkBehaviour, SwarmEvent},
};
use std::{
    collections::{BTreeMap, HashMap},
    io, iter, mem,
    net::TcpListener,
    sync::Arc,
};
use taonet_chain::Transaction;
use taonet_consensus::{Acceptance, Lane, MAX_MESSAGE_BYTES, Message, Misbehavior, NodeId};
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, sleep_until},
};

/// A command from the node to the network. There is no reply, and failures are only counted in the metrics. Consensus
/// recovers from lost messages by itself, through its periodic `Status` messages.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub enum Command {
    /// Send a transaction, proposal or vote to all nodes. Repeating it within a few seconds has no effect.
    Broadcast(Message),
    /// Broadcast `transactions` in as few messages as possible, and report `verdicts` (accept, ignore or reject) on
    /// received messages. Every message that was received with an `id` needs a verdict within five seconds; otherwise
    /// gossip does not forward it. A rejection counts as a violation by the peer that sent the message.
    Batch { transactions: Vec<Transaction>, verdicts: Vec<(NodeId, Option<GossipId>, Acceptance)> },
    /// Send a message to one connected node.
    Send { to: NodeId, message: Message },
    /// Count a violation against a peer. Use this if a message turns out to be bad after its verdict was reported.
    Penalty { peer: NodeId, misbehavior: Misbehavior },
    /// Set the authorities. Their connections do not count against the limits.
    Authorities(Vec<NodeId>),
    /// Keep a connection to this address from now on.
    Dial(Address),
    /// Close all connections to a node. A configured peer is dialed again.
    Disconnect(NodeId),
    /// Exchange messages only with the nodes on this branch from now on. [`Event::Branch`] confirms it.
    Branch(u32),
    /// Treat this address, which names its node, as a learned one: it is given up if it stops working.
    Learn(Address),
}

/// All protocols of a node.
#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    /// Refuses banned peers.
    pub(crate) banned: allow_block_list::Behaviour<BlockedPeers>,
    /// Limits incoming connections.
    pub(crate) admission: Admission,
    /// Finds out which network a peer belongs to.
    pub(crate) identify: identify::Behaviour,
    /// Finds dead connections.
    pub(crate) ping: ping::Behaviour,
    /// Messages to all nodes.
    pub(crate) gossip: Gossip,
    /// Messages to one peer.
    pub(crate) direct: request_response::Behaviour<Frames>,
    /// Finds other nodes.
    pub(crate) kademlia: Kademlia,
}

impl Behaviour {
    /// Sets up the protocols for the node with `key`. `names` has the protocol names of the node's network.
    pub(crate) fn new(
        key: &Keypair,
        names: &Names,
        limits: &Limits,
        discovery: &Discovery,
        version: Version,
    ) -> Result<Behaviour, Error> {
        let discovers = !discovery.bootnodes.is_empty();
        let identify = identify::Config::new(names.network.clone(), key.public())
            .with_agent_version(version.new_agent_version())
            .with_hide_listen_addrs(!discovers || discovery.external_address.is_some())
            .with_cache_size(0);
        Ok(Behaviour {
            banned: allow_block_list::Behaviour::default(),
            admission: Admission::new(limits),
            identify: identify::Behaviour::new(identify),
            ping: ping::Behaviour::default(),
            gossip: Gossip::new(names, &gossip::config(names))?,
            direct: direct(names, Frames::default()),
            kademlia: Kademlia::new(key.public().to_peer_id(), names, discovers),
        })
    }
}

/// The request-response protocol for direct messages, with `frames` as its codec.
pub(crate) fn direct(names: &Names, frames: Frames) -> request_response::Behaviour<Frames> {
    let config = request_response::Config::default()
        .with_request_timeout(DIRECT_TIMEOUT)
        .with_max_concurrent_streams(DIRECT_STREAMS);
    let protocol = [(names.direct.clone(), request_response::ProtocolSupport::Full)];
    request_response::Behaviour::with_codec(frames, protocol, config)
}

/// A direct request that still waits for its response.
#[derive(Debug)]
pub(crate) struct Pending {
    pub(crate) peer: PeerId,
    pub(crate) bytes: usize,
    /// Set if the request fetches an announced message; `None` for a direct message.
    pub(crate) fetch: Option<Fetch>,
}

/// The state of a running network.
pub(crate) struct SwarmLoop {
    pub(crate) swarm: Swarm<Behaviour>,
    pub(crate) names: Names,
    /// The branch of the last [`Command::Branch`].
    pub(crate) branch: u32,
    pub(crate) commands: mpsc::Receiver<Command>,
    pub(crate) events: EventSender,
    pub(crate) connected: watch::Sender<Vec<NodeId>>,
    pub(crate) links: watch::Receiver<NodeFaults>,
    pub(crate) peers: Peers,
    pub(crate) dialer: Dialer,
    pub(crate) connections: Connections,
    pub(crate) failures: Failures,
    pub(crate) versions: watch::Sender<BTreeMap<NodeId, Version>>,
    pub(crate) resolved: Resolved,
    /// The other end of the newest connection to each peer.
    pub(crate) remote_addresses: HashMap<PeerId, Address>,
    pub(crate) reach: Reach,
    pub(crate) reporting: Reporting,
    pub(crate) bodies: BodyCache,
    pub(crate) batches: HashMap<MessageId, Batch>,
    /// The direct requests that wait for a response, except those for reports. Each holds room from `Peers::reserve`,
    /// which must be released when the entry is removed.
    pub(crate) pending: HashMap<OutboundRequestId, Pending>,
    pub(crate) throttle: Arc<Throttle>,
    pub(crate) metrics: Metrics,
}

impl SwarmLoop {
    /// Listens on all addresses and returns them with the actual ports.
    pub(crate) async fn listen(&mut self, addresses: &[Address]) -> Result<Vec<Address>, Error> {
        for address in addresses {
            self.swarm.listen_on(address.multiaddr()).map_err(|error| listen_error(address, error))?;
        }

        let mut listening = Vec::new();
        while listening.len() < addresses.len() {
            match self.swarm.select_next_some().await {
                SwarmEvent::NewListenAddr { address, .. } => {
                    listening.push(Address::from_multiaddr(&address)?);
                }
                other => self.on_swarm_event(other),
            }
        }

        Ok(listening)
    }

    /// Keeps a connection to `address` from now on.
    pub(crate) fn add_target(&mut self, address: Address) {
        if !self.dialer.add(address.clone(), Instant::now()) {
            tracing::debug!(%address, "peer address not added: it is a duplicate, or the list is full");
        }
    }

    /// Runs until the node drops the command senders or the event receiver.
    pub(crate) async fn run(mut self) {
        while !self.events.is_closed() {
            self.handle_deadlines(Instant::now());
            let has_room = self.events.has_room();
            let deadline = [self.peers.next_wake(), self.dialer.next_wake(), self.reach.due];
            let deadline = deadline.into_iter().flatten().min();

            tokio::select! {
                command = self.commands.recv() => match command {
                    Some(command) => self.on_command(command),
                    None => break,
                },
                event = self.swarm.select_next_some(), if has_room => self.on_swarm_event(event),
                () = self.events.drained() => {}
                Some((node, reply)) = self.reporting.questions.recv() => {
                    let peer = self.peers.id_of(&node).filter(|peer| self.peers.is_admitted(peer));
                    self.reporting.ask(&mut self.swarm.behaviour_mut().direct, peer, reply);
                }
                // After a change to the injected faults, a link may work again. So the dialer retries immediately.
                Ok(()) = self.links.changed() => {
                    self.dialer.retry_now(Instant::now());
                    self.reach.changed();
                }
                () = sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => {}
            }
        }
    }

    fn on_command(&mut self, command: Command) {
        match command {
            Command::Broadcast(message) => self.broadcast(&message),
            Command::Batch { transactions, verdicts } => {
                self.publish_transactions(
                    transactions.into_iter().map(|transaction| Message::Transaction(transaction).encode()),
                );
                self.on_verdicts(&verdicts);
            }
            Command::Send { to, message } => self.send(&to, &message),
            Command::Penalty { peer, misbehavior } => {
                self.on_verdicts(&[(peer, None, Acceptance::Reject(misbehavior))]);
            }
            Command::Authorities(nodes) => {
                let peers = nodes.iter().filter_map(peer_id).collect();
                self.throttle.set_authorities(&peers);
                self.failures.set_authorities(&peers);
                let previous = mem::replace(&mut self.swarm.behaviour_mut().admission.authorities, peers);
                for peer in &previous {
                    self.forget_version(peer);
                }
            }
            Command::Branch(branch) => self.begin_branch(branch),
            Command::Dial(address) => self.add_target(address),
            Command::Learn(address) => self.add_learned_target(address),
            Command::Disconnect(node) => {
                if let Some(peer) = peer_id(&node) {
                    self.disconnect(&peer);
                }
            }
        }
    }

    /// Encodes an outgoing message. Returns `None` if the message is too long.
    fn encode(&self, message: &Message) -> Option<Vec<u8>> {
        let bytes = message.encode();
        if bytes.len() > MAX_MESSAGE_BYTES {
            tracing::error!(
                bytes = bytes.len(),
                limit = MAX_MESSAGE_BYTES,
                "message not sent: it is too long"
            );
            self.metrics.dropped(DropReason::TooLong);
            return None;
        }
        Some(bytes)
    }

    fn broadcast(&mut self, message: &Message) {
        let Some(topic) = self.names.topic(message) else {
            return tracing::error!("message not broadcast: this kind of message must be sent to one peer");
        };

        let Some(bytes) = self.encode(message) else { return };
        self.metrics.sent(message.lane(), bytes.len());

        if matches!(message, Message::Vote(_)) {
            self.reach.voted();
        }

        let payload = if bytes.len() <= GOSSIP_BYTES {
            codec::inline(&bytes)
        } else {
            let announcement = Announcement::of(&bytes);
            self.bodies.add(announcement.hash, bytes);
            announcement.payload()
        };
        self.publish(topic, payload);
    }

    pub(crate) fn publish(&mut self, topic: TopicHash, payload: Vec<u8>) {
        let payload = self.with_branch(payload);
        match self.swarm.behaviour_mut().gossip.inner.publish(topic, payload) {
            // `Duplicate` is not a failure: the message is already spreading through the network.
            Ok(_) | Err(PublishError::Duplicate) => {}
            Err(PublishError::NoPeersSubscribedToTopic) => self.metrics.dropped(DropReason::Alone),
            Err(PublishError::AllQueuesFull(_)) => self.metrics.dropped(DropReason::Slow),
            Err(error) => {
                tracing::error!(%error, "message not broadcast");
                self.metrics.dropped(DropReason::TooLong);
            }
        }
    }

    fn send(&mut self, to: &NodeId, message: &Message) {
        let Some(peer) = self.peers.id_of(to).filter(|peer| self.peers.is_admitted(peer)) else {
            tracing::debug!(node = %to, "message not sent: the peer is not connected");
            return self.metrics.dropped(DropReason::NotConnected);
        };

        let Some(bytes) = self.encode(message) else { return };
        let is_surplus = self.is_surplus(&peer, message);

        for bytes in iter::repeat_n(bytes, self.connections.copies_for(peer)) {
            if is_surplus || !self.peers.reserve(&peer, bytes.len()) {
                tracing::debug!(node = %to, "message not sent: the send queue for this peer is full");
                return self.metrics.dropped(DropReason::Slow);
            }

            self.metrics.sent(message.lane(), bytes.len());
            if matches!(
                message,
                Message::Fetch(_) | Message::FetchAuthoritySetChanges(_) | Message::FetchChunks { .. }
            ) {
                self.events.expect_response(*to);
            }

            let pending = Pending { peer, bytes: bytes.len(), fetch: None };
            let request = Ok(Request::Message(self.with_branch(bytes)));
            let request = self.swarm.behaviour_mut().direct.send_request(&peer, request);
            self.pending.insert(request, pending);
            if message.is_for_healing()
                && let Some(healing) = self.peers.healing(&peer)
            {
                healing.push(request);
            }
        }
    }

    /// Whether a message that will be repeated anyway would only pile up at a slow peer. Statuses and messages for
    /// healing are counted apart, so that neither kind keeps the other from being sent.
    fn is_surplus(&mut self, peer: &PeerId, message: &Message) -> bool {
        let Some(healing) = self.peers.healing(peer) else { return false };
        healing.retain(|request| self.pending.contains_key(request));
        let healing = healing.len();

        match message {
            Message::Status(_) => self.peers.waiting(peer).saturating_sub(healing) >= STATUS_BACKLOG,
            Message::Recall { .. } | Message::Settings(_) | Message::Waiting(_) => healing >= HEALING_BACKLOG,
            _ => false,
        }
    }

    fn on_verdicts(&mut self, verdicts: &[(NodeId, Option<GossipId>, Acceptance)]) {
        // Finding a peer's id takes time, so do it once for each run of verdicts about the same node.
        for of_node in verdicts.chunk_by(|a, b| a.0 == b.0) {
            let Some(peer) = self.peers.id_of(&of_node[0].0) else { continue };
            for (_, id, verdict) in of_node {
                self.on_verdict(peer, id.as_ref(), *verdict);
            }
        }
    }

    /// Applies the replica's verdict on one message: tells gossip whether to forward it, and penalizes the peer.
    fn on_verdict(&mut self, peer: PeerId, id: Option<&GossipId>, verdict: Acceptance) {
        let (acceptance, violation) = match verdict {
            Acceptance::Accept => (MessageAcceptance::Accept, None),
            Acceptance::Ignore => {
                let is_counted = id.is_none_or(|GossipId(_, lane)| self.counts_as_useless(&peer, *lane));
                let is_flood = self.peers.add_useless(&peer, is_counted.into(), Instant::now());
                (MessageAcceptance::Ignore, is_flood.then_some(Violation::Useless))
            }
            Acceptance::Reject(misbehavior) => {
                tracing::debug!(%peer, %misbehavior, "message rejected");
                (MessageAcceptance::Reject, Some(Violation::Rejected))
            }
        };

        // `judge_batch` returns `true` if the id is that of a batch. It then reports to gossip itself, after the
        // last verdict.
        if let Some(GossipId(Some(id), _)) = id
            && !self.judge_batch(&peer, id, verdict == Acceptance::Accept)
        {
            // The body must be available before gossip forwards its announcement.
            self.bodies.judge(id, verdict == Acceptance::Accept);
            self.report(id, &peer, acceptance);
        }

        if let Some(violation) = violation {
            self.add_violation(peer, violation);
        }
    }
}

/// Finds out why this node cannot listen. libp2p's error hides the cause, so this function tries to bind the port
/// itself.
fn listen_error(address: &Address, error: TransportError<io::Error>) -> Error {
    if address.host.is_some() {
        return Error::Listen {
            address: address.to_string(),
            reason: "it must be an IP address, not a name".into(),
        };
    }

    let retry = TcpListener::bind(address.socket());
    if retry.is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse) {
        return Error::PortTaken { address: address.to_string() };
    }
    Error::Listen { address: address.to_string(), reason: error.to_string() }
}

/// The name of another network is cut to this many characters in logs and events.
const SHOWN_NAME: usize = 120;

impl SwarmLoop {
    pub(crate) fn on_swarm_event(&mut self, event: SwarmEvent<BehaviourEvent>) {
        self.metrics.libp2p.record(&event);
        match event {
            SwarmEvent::Behaviour(event) => self.on_behaviour_event(event),
            SwarmEvent::ConnectionEstablished { peer_id, connection_id, endpoint, .. } => {
                if let Ok(address) = Address::from_multiaddr(endpoint.get_remote_address()) {
                    self.remote_addresses.insert(peer_id, address);
                }
                self.connections.opened(peer_id, connection_id, Instant::now());
                self.dialer.connected(connection_id, peer_id);
                self.on_connected(peer_id);
            }
            SwarmEvent::ConnectionClosed { peer_id, connection_id, num_established, cause, .. } => {
                let was_first = self.connections.closed(peer_id, connection_id);
                if num_established == 0 {
                    self.on_disconnected(peer_id, cause);
                } else if was_first {
                    self.disconnect(&peer_id);
                }
            }
            SwarmEvent::OutgoingConnectionError { connection_id, error, .. } => {
                self.on_dial_error(connection_id, &error);
            }
            SwarmEvent::IncomingConnectionError { send_back_addr, error, .. } => {
                self.failures.on_listen_error(&send_back_addr, &error);
            }
            SwarmEvent::ListenerError { error, .. } => tracing::warn!(%error, "connection not accepted"),
            _ => {}
        }
    }

    fn on_behaviour_event(&mut self, event: BehaviourEvent) {
        match event {
            BehaviourEvent::Gossip(GossipEvent::Violation(peer, kind)) => self.add_violation(peer, kind),
            BehaviourEvent::Gossip(GossipEvent::Library(event)) => {
                self.metrics.libp2p.record(&event);
                self.on_gossip_event(event);
            }
            BehaviourEvent::Direct(event) => self.on_direct_event(event),
            BehaviourEvent::Identify(event) => self.on_identify_event(&event),
            BehaviourEvent::Kademlia(event) => self.on_kademlia_event(event),
            BehaviourEvent::Ping(event) => {
                self.metrics.libp2p.record(&event);
                if let Err(ping::Failure::Timeout) = event.result {
                    self.swarm.close_connection(event.connection);
                }
            }
        }
    }

    fn on_dial_error(&mut self, connection: ConnectionId, error: &DialError) {
        let Some(mut target) = self.dialer.dialed_by(connection) else { return };
        let cause = Cause::of_dial(error);

        if cause == Some(Cause::OwnKey) {
            self.dialer.forget(connection);
            target.peer = Some(*self.swarm.local_peer_id());
        } else if let Some(address) = self.dialer.failed(connection, Instant::now()) {
            tracing::debug!(%address, %error, "peer not reached");
        }

        // The peer may have dialed this node in the meantime.
        let is_connected = target.peer.is_some_and(|peer| self.peers.is_admitted(&peer));
        if let Some(cause) = cause.filter(|_| !is_connected) {
            self.failures.failed(target, &cause);
        }
    }

    fn note_refusal(&mut self, peer: PeerId, cause: &Cause) {
        let address = self.remote_addresses.get(&peer).map_or_else(Multiaddr::empty, Address::multiaddr);
        self.failures.refused(peer, &address, self.dialer.targets_of(peer), cause);
    }

    fn on_connected(&mut self, peer: PeerId) {
        match node_id(&peer) {
            // An address that has failed so far may lead to a peer that is connected already.
            Some(_) if self.peers.is_admitted(&peer) => {
                self.failures.clear(peer, &self.dialer.targets_of(peer));
            }
            Some(node) => self.peers.opened(peer, node, Instant::now()),
            None => {
                self.note_refusal(peer, &Cause::OtherKeyType);
                self.metrics.refused(RefusalReason::OtherKey);
                self.disconnect(&peer);
            }
        }
    }

    fn on_disconnected(&mut self, peer: PeerId, cause: Option<ConnectionError>) {
        if self.peers.is_awaited(&peer) {
            for target in self.dialer.targets_of(peer) {
                self.failures.failed(target, &Cause::TurnedAway);
            }
        }

        self.dialer.disconnected(peer, Instant::now());
        self.bodies.forget_peer(&peer);
        self.reach.forget(&peer);
        self.forget_version(&peer);
        self.remote_addresses.remove(&peer);
        self.swarm.behaviour_mut().kademlia.inner.remove_peer(&peer);
        if let Some(node) = self.peers.closed(&peer) {
            tracing::info!(%node, ?cause, "disconnected");
            self.publish_peers(Event::Disconnected(node));
        }
    }

    /// Admits a peer, because it used one of our protocols.
    pub(crate) fn admit(&mut self, peer: PeerId) {
        if let Some(node) = self.peers.admit(&peer) {
            tracing::info!(%node, "connected");
            self.failures.clear(peer, &self.dialer.targets_of(peer));
            self.dialer.set_pause(peer, FIRST_RETRY);
            self.reach.changed();
            self.publish_peers(Event::Connected(node));
        }
    }

    /// Handles an identify event. A peer can request our identity or push its own at any rate, so these events count
    /// against the same rate limit as gossip's control frames.
    fn on_identify_event(&mut self, event: &identify::Event) {
        use identify::Event::{Error, Pushed, Received, Sent};
        let (Received { peer_id, .. }
        | Sent { peer_id, .. }
        | Pushed { peer_id, .. }
        | Error { peer_id, .. }) = *event;

        let counted =
            self.swarm.behaviour_mut().gossip.count_control_frame(event.connection_id(), Instant::now());
        match (counted, event) {
            (Err(violation), _) => self.add_violation(peer_id, violation),
            (Ok(()), Received { info, .. }) => {
                self.connections.identified(event.connection_id(), &info.agent_version);
                self.reach.add_listener(peer_id);
                self.on_identified(peer_id, &info.protocol_version);
                if self.peers.is_welcome(&peer_id) {
                    self.set_version(&peer_id, Version::named_in(&info.agent_version));
                    self.add_to_routing_table(peer_id, info);
                }
            }
            (Ok(()), _) => {}
        }
    }

    fn set_version(&self, peer: &PeerId, version: Option<Version>) {
        let Some(node) = node_id(peer) else { return };
        self.versions.send_modify(|versions| {
            match version {
                Some(version) => versions.insert(node, version),
                None => versions.remove(&node),
            };
        });
    }

    /// Forgets the version of a peer that has left. That of an authority is kept, because it may be why the peer left.
    fn forget_version(&self, peer: &PeerId) {
        if !self.swarm.is_connected(peer) && !self.swarm.behaviour().admission.authorities.contains(peer) {
            self.set_version(peer, None);
        }
    }

    /// Refuses a peer if the network that it has named is not ours.
    fn on_identified(&mut self, peer: PeerId, network: &str) {
        if network == self.names.network {
            return;
        }
        let Some(node) = self.peers.refuse(&peer, Instant::now()) else { return };

        let theirs: String = network.chars().take(SHOWN_NAME).flat_map(char::escape_debug).collect();
        self.note_refusal(peer, &Cause::of_network(&theirs, &self.names.network));
        self.metrics.refused(RefusalReason::OtherNetwork);
        self.dialer.set_pause(peer, REFUSED_RETRY);
        self.events.push(Lane::Agreement, Event::Refused { node, network: theirs }, 0);
    }

    /// Counts a violation. After too many violations, the peer is disconnected and banned for a while. Messages that
    /// the peer sent before its ban still get a verdict, but do not count as further violations.
    pub(crate) fn add_violation(&mut self, peer: PeerId, violation: Violation) {
        let now = Instant::now();
        let Some(node) = node_id(&peer) else { return };
        if self.peers.is_banned(&peer) {
            return;
        }

        self.metrics.violation(violation);
        tracing::debug!(%node, ?violation, "violation");
        if !self.peers.add_violation(&peer, now) {
            return;
        }

        tracing::warn!(%node, ?violation, "peer banned for a minute: too many protocol violations");
        self.metrics.refused(RefusalReason::Banned);
        self.dialer.set_pause(peer, REFUSED_RETRY);

        let oldest = self.peers.ban(peer, now);
        let banned = &mut self.swarm.behaviour_mut().banned;
        banned.block_peer(peer);
        if let Some(oldest) = oldest {
            banned.unblock_peer(oldest);
        }
    }

    /// Runs the timed tasks: checks the memory use, disconnects peers whose deadline has passed, lifts expired bans,
    /// announces this node's reach, and starts the dials that are due.
    pub(crate) fn handle_deadlines(&mut self, now: Instant) {
        self.swarm.behaviour_mut().admission.check_memory(now);

        while let Some(Overdue { peer, node, is_refused }) = self.peers.overdue(now) {
            // A silent peer may only be busy, as at the start of a large network, so it gets no longer pause.
            if !is_refused {
                tracing::debug!(%node, "no greeting");
                self.note_refusal(peer, &Cause::Silent);
                self.metrics.refused(RefusalReason::Silent);
            }
            self.disconnect(&peer);
        }

        while let Some(peer) = self.peers.unban(now) {
            self.swarm.behaviour_mut().banned.unblock_peer(peer);
        }

        self.announce_reach(now);
        while let Some(dial) = self.dialer.due(now, |peer| self.swarm.is_connected(peer)) {
            let connection = dial.connection_id();
            self.metrics.dials.inc();
            if let Err(error) = self.swarm.dial(dial) {
                self.on_dial_error(connection, &error);
            }
        }
    }

    /// Closes all connections to a peer.
    pub(crate) fn disconnect(&mut self, peer: &PeerId) {
        // The only possible error is that there is no connection.
        let _ = self.swarm.disconnect_peer_id(*peer);
    }

    /// Publishes the new list of connected nodes, and queues the event that describes the change.
    fn publish_peers(&self, event: Event) {
        let nodes = self.peers.nodes();
        self.metrics.peers.set(nodes.len() as i64);
        self.connected.send_replace(nodes);
        self.events.push(Lane::Agreement, event, 0);
    }
}
