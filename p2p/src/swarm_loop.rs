//! The task that owns the libp2p swarm: its state, its loop, and the commands of the node.
//!
//! Rules:
//! 1. Commands are always taken, so that the node and the network never wait for each other.
//! 2. The swarm is polled only while the agreement lane has room, so that the senders wait.
//! 3. There is no reply to a command. A message that cannot be sent now is dropped and counted, because it would be
//!    outdated later.
//! 4. A broadcast above [`GOSSIP_BYTES`] is kept in the [`BodyCache`], and only its announcement is sent to all nodes.

use crate::{
    Address, Command, Error, GossipId, NodeFaults,
    address::peer_id,
    batch::Batch,
    behaviour::{Behaviour, Names},
    codec::{self, Announcement, Request},
    config::GOSSIP_BYTES,
    dialer::Dialer,
    messages::{BodyCache, Fetch},
    metrics::{DropReason, Metrics, Violation},
    peers::Peers,
    queue::EventSender,
};
use futures::StreamExt;
use libp2p::{
    PeerId, Swarm, TransportError,
    gossipsub::{MessageAcceptance, MessageId, PublishError, TopicHash},
    request_response::OutboundRequestId,
    swarm::SwarmEvent,
};
use std::{collections::HashMap, io, net::TcpListener};
use taonet_consensus::{MAX_MESSAGE_BYTES, Message, NodeId, Verdict};
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, sleep_until},
};

/// A direct request without a response so far.
#[derive(Debug)]
pub(crate) struct Pending {
    pub(crate) peer: PeerId,
    pub(crate) bytes: usize,
    /// The announced body that is fetched; `None` for a direct message.
    pub(crate) fetch: Option<Fetch>,
}

/// The state of a running network.
pub(crate) struct SwarmLoop {
    pub(crate) swarm: Swarm<Behaviour>,
    pub(crate) names: Names,
    pub(crate) commands: mpsc::Receiver<Command>,
    pub(crate) events: EventSender,
    pub(crate) connected: watch::Sender<Vec<NodeId>>,
    pub(crate) links: watch::Receiver<NodeFaults>,
    pub(crate) peers: Peers,
    pub(crate) dialer: Dialer,
    pub(crate) bodies: BodyCache,
    pub(crate) batches: HashMap<MessageId, Batch>,
    pub(crate) pending: HashMap<OutboundRequestId, Pending>,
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
            tracing::debug!(%address, "address not added: it is known, or there are too many");
        }
    }

    /// Runs until the node drops the command senders or the event receiver.
    pub(crate) async fn run(mut self) {
        while !self.events.is_closed() {
            self.handle_deadlines(Instant::now());
            let has_room = self.events.has_room();
            let deadline = [self.peers.next_wake(), self.dialer.next_wake()].into_iter().flatten().min();
            tokio::select! {
                command = self.commands.recv() => match command {
                    Some(command) => self.on_command(command),
                    None => break,
                },
                event = self.swarm.select_next_some(), if has_room => self.on_swarm_event(event),
                () = self.events.drained() => {}
                // A repaired link is used at once, without the pause after its failures.
                Ok(()) = self.links.changed() => self.dialer.retry_now(Instant::now()),
                () = sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => {}
            }
        }
    }

    fn on_command(&mut self, command: Command) {
        match command {
            Command::Broadcast(message) => self.broadcast(&message),
            Command::Batch { transactions, verdicts } => {
                self.publish_transactions(
                    transactions.into_iter().map(|one| Message::Transaction(one).encode()),
                );
                self.on_verdicts(&verdicts);
            }
            Command::Send { to, message } => self.send(&to, &message),
            Command::Penalty { peer, misbehavior } => {
                self.on_verdicts(&[(peer, None, Verdict::Reject(misbehavior))]);
            }
            Command::Authorities(nodes) => {
                let peers = nodes.iter().filter_map(peer_id).collect();
                self.swarm.behaviour_mut().admission.authorities = peers;
            }
            Command::Dial(address) => self.add_target(address),
            Command::Disconnect(node) => {
                if let Some(peer) = peer_id(&node) {
                    self.disconnect(&peer);
                }
            }
        }
    }

    /// Encodes our own message, unless it is too long.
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
            return tracing::error!("message not broadcast: it is for one peer only");
        };
        let Some(bytes) = self.encode(message) else { return };
        self.metrics.sent(message.lane(), bytes.len());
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
        match self.swarm.behaviour_mut().gossip.publish(topic, payload) {
            // A duplicate was sent or received before, so all nodes get it anyway.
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
        let Some(peer) = peer_id(to).filter(|peer| self.peers.is_admitted(peer)) else {
            tracing::debug!(node = %to, "message not sent: the node is not connected");
            return self.metrics.dropped(DropReason::NotConnected);
        };
        let Some(bytes) = self.encode(message) else { return };
        if !self.peers.reserve(&peer, bytes.len()) {
            tracing::debug!(node = %to, "message not sent: too many are waiting");
            return self.metrics.dropped(DropReason::Slow);
        }
        self.metrics.sent(message.lane(), bytes.len());
        let pending = Pending { peer, bytes: bytes.len(), fetch: None };
        let request = self.swarm.behaviour_mut().direct.send_request(&peer, Ok(Request::Message(bytes)));
        self.pending.insert(request, pending);
    }

    fn on_verdicts(&mut self, verdicts: &[(NodeId, Option<GossipId>, Verdict)]) {
        // A peer id takes a tenth of a signature check to compute.
        for of_node in verdicts.chunk_by(|a, b| a.0 == b.0) {
            let Some(peer) = peer_id(&of_node[0].0) else { continue };
            of_node.iter().for_each(|(_, id, verdict)| self.on_verdict(peer, id.as_ref(), *verdict));
        }
    }

    fn on_verdict(&mut self, peer: PeerId, id: Option<&GossipId>, verdict: Verdict) {
        let (acceptance, violation) = match verdict {
            Verdict::Accept => (MessageAcceptance::Accept, None),
            Verdict::Ignore => {
                let is_counted = id.is_none_or(|GossipId(id)| self.counts_as_useless(&peer, id));
                let is_flood = self.peers.add_useless(&peer, is_counted.into(), Instant::now());
                (MessageAcceptance::Ignore, is_flood.then_some(Violation::Useless))
            }
            Verdict::Reject(misbehavior) => {
                tracing::debug!(%peer, %misbehavior, "message rejected");
                (MessageAcceptance::Reject, Some(Violation::Rejected))
            }
        };
        if let Some(GossipId(id)) = id
            && !self.judge_batch(&peer, id, verdict == Verdict::Accept)
        {
            // The body must be available before gossip forwards its announcement.
            self.bodies.judge(id, verdict == Verdict::Accept);
            self.report(id, &peer, acceptance);
        }
        if let Some(violation) = violation {
            self.add_violation(peer, violation);
        }
    }
}

/// Finds out why this node cannot listen. The error of libp2p hides the cause, so the port is tried again.
fn listen_error(address: &Address, error: TransportError<io::Error>) -> Error {
    let retry = TcpListener::bind(address.socket());
    if retry.is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse) {
        return Error::PortTaken { address: address.to_string() };
    }
    Error::Listen { address: address.to_string(), reason: error.to_string() }
}
