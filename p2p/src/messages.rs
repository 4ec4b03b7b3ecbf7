//! Receives messages from peers. If a message is too long for gossip, only an announcement is gossiped. The receiver
//! then fetches the full message, called the *body*.
//!
//! Rules:
//! 1. Malformed messages, messages on the wrong topic and false announcements count as violations by the peer that sent
//!    them. This holds even for forwarded messages, because an honest node checks a message before it forwards it.
//! 2. The event queue has one *lane* for each priority. If the sync or transaction lane has no room for a message, the
//!    message is dropped, counted in the metrics, and not forwarded.
//! 3. An announced message is fetched from the peer that announced it. That peer should have the body, because a node
//!    forwards an announcement only after it has fetched and accepted the body. A missing body earns a small penalty
//!    ([`MISSING_BODY_COST`]); a timeout or a wrong body is a violation.
//! 4. The node caches a body for other peers only if the node created the body, or if its replica (the consensus state
//!    machine) accepted the body. So a peer cannot use invalid messages to push a proposal out of the cache. Each peer
//!    can fetch a body only once.
//!
//! These are methods of `SwarmLoop` (`swarm_loop.rs`), which calls `on_gossip_event` and `on_direct_event`. Messages
//! for the node end in `deliver`, which queues them. Gossip holds each message back until `report` is called with its
//! id: here if the message is dropped, or else in `on_verdict`, once the node has validated it.
//!
//! From other files: `admit` marks a peer as connected, because it has used one of our protocols. `of_our_branch`
//! removes the branch prefix, and returns `None` for a message from before or after a revert. `add_violation` counts
//! towards a ban. Each request in `pending` holds room from `Peers::reserve`, which `finish` releases.

use crate::{
    Event, GossipId,
    codec::{self, Announcement, Payload, Request, Response},
    config::{BODY_CACHE_BYTES, FETCHES, FETCHES_PER_PEER, MISSING_BODY_COST},
    metrics::{DropReason, Violation},
    swarm_loop::{Pending, SwarmLoop},
};
use libp2p::{
    PeerId,
    gossipsub::{self, MessageAcceptance, MessageId, TopicHash},
    request_response::{self, OutboundFailure, OutboundRequestId},
};
use std::{
    collections::{HashMap, HashSet, VecDeque},
    io,
};
use taonet_chain::Hash;
use taonet_consensus::{Lane, Message};
use tokio::time::Instant;

/// An announced message that is being fetched.
#[derive(Debug)]
pub(crate) struct Fetch {
    id: MessageId,
    topic: TopicHash,
    announcement: Announcement,
}

/// The bodies of long messages, which other peers may fetch.
#[derive(Debug, Default)]
pub(crate) struct BodyCache {
    /// Oldest first, at most [`BODY_CACHE_BYTES`].
    bodies: VecDeque<Body>,
    bytes: usize,
    /// Bodies that wait for the replica's verdict. The map is bounded, because each of these messages also waits in the
    /// bounded event queue.
    unjudged: HashMap<MessageId, (Hash, Vec<u8>)>,
}

#[derive(Debug)]
struct Body {
    hash: Hash,
    bytes: Vec<u8>,
    sent_to: HashSet<PeerId>,
}

impl BodyCache {
    pub(crate) fn add(&mut self, hash: Hash, bytes: Vec<u8>) {
        if self.bodies.iter().any(|body| body.hash == hash) {
            return;
        }

        self.bytes += bytes.len();
        self.bodies.push_back(Body { hash, bytes, sent_to: HashSet::new() });
        while self.bytes > BODY_CACHE_BYTES {
            let Some(oldest) = self.bodies.pop_front() else { break };
            self.bytes -= oldest.bytes.len();
        }
    }

    /// Applies the replica's verdict to a waiting body: an accepted body is cached, and any other body is dropped.
    pub(crate) fn judge(&mut self, id: &MessageId, is_accepted: bool) {
        if let Some((hash, bytes)) = self.unjudged.remove(id)
            && is_accepted
        {
            self.add(hash, bytes);
        }
    }

    /// Returns the body with this hash, unless `peer` has already fetched it.
    fn take(&mut self, hash: &Hash, peer: PeerId) -> Option<&[u8]> {
        let body = self.bodies.iter_mut().find(|body| body.hash == *hash)?;
        body.sent_to.insert(peer).then_some(body.bytes.as_slice())
    }

    /// Forgets what was sent to a disconnected peer, so that the peer may fetch all bodies again.
    pub(crate) fn forget_peer(&mut self, peer: &PeerId) {
        for body in &mut self.bodies {
            body.sent_to.remove(peer);
        }
    }
}

impl SwarmLoop {
    pub(crate) fn on_gossip_event(&mut self, event: gossipsub::Event) {
        match event {
            gossipsub::Event::Message { propagation_source: peer, message_id: id, message } => {
                self.admit(peer);
                let Some(payload) = self.of_our_branch(peer, &message.data) else {
                    return self.report(&id, &peer, MessageAcceptance::Ignore);
                };

                match codec::read_payload(payload) {
                    Ok(Payload::Inline(inline)) => {
                        self.deliver(peer, *inline, message.data.len(), Some((id, message.topic)));
                    }
                    Ok(Payload::Announced(announcement)) => {
                        self.fetch(peer, Fetch { id, topic: message.topic, announcement });
                    }
                    Ok(Payload::Batch(messages)) => self.on_batch(peer, id, &message.topic, messages),
                    Err(error) => {
                        tracing::debug!(%peer, %error, "malformed gossip");
                        self.reject(peer, &id, Violation::BadBytes);
                    }
                }
            }
            gossipsub::Event::Subscribed { peer_id, topic } => {
                let is_complete = self.peers.subscribed(&peer_id, topic);
                if is_complete {
                    self.admit(peer_id);
                }
            }
            gossipsub::Event::SlowPeer { peer_id, failed_messages } => {
                tracing::debug!(%peer_id, ?failed_messages, "a peer is reading gossip too slowly");
                self.metrics.dropped(DropReason::Slow);
            }
            _ => {}
        }
    }

    /// Requests an announced message from `peer`, unless too many are being fetched.
    fn fetch(&mut self, peer: PeerId, fetch: Fetch) {
        let is_authority = |peer: &PeerId| self.swarm.behaviour().admission.authorities.contains(peer);
        let fetches = || self.pending.values().filter(|pending| pending.fetch.is_some());
        let of_peer = fetches().filter(|pending| pending.peer == peer).count();
        let of_others = fetches().filter(|pending| !is_authority(&pending.peer)).count();

        let has_place = is_authority(&peer) || of_others < FETCHES;
        if !has_place || of_peer >= FETCHES_PER_PEER || !self.peers.reserve(&peer, 0) {
            self.metrics.dropped(DropReason::NotFetched);
            return self.report(&fetch.id, &peer, MessageAcceptance::Ignore);
        }

        let request = Ok(Request::Body(fetch.announcement.hash));
        let request = self.swarm.behaviour_mut().direct.send_request(&peer, request);
        self.pending.insert(request, Pending { peer, bytes: 0, fetch: Some(fetch) });
    }

    /// Passes a message to the node. If the message came by gossip, `gossip` holds its id and topic. Returns `false` if
    /// the message was dropped.
    pub(crate) fn deliver(
        &mut self,
        peer: PeerId,
        message: Message,
        bytes: usize,
        gossip: Option<(MessageId, TopicHash)>,
    ) -> bool {
        if let Some((id, topic)) = &gossip
            && self.names.topic(&message).as_ref() != Some(topic)
        {
            self.reject(peer, id, Violation::WrongTopic);
            return false;
        }

        // The peer may have disconnected in the meantime.
        let Some(from) = self.peers.node(&peer) else { return false };
        let lane = message.lane();
        let mut id = gossip.map(|(id, _)| id);

        // If the vote's author has announced that it reaches our whole gossip mesh (`reach.rs`), tell gossip at once
        // not to forward the vote. It then needs no verdict.
        if id.is_some()
            && self.is_everywhere(&message)
            && let Some(id) = id.take()
        {
            self.report(&id, &peer, MessageAcceptance::Ignore);
        }

        let memory = bytes + message.extra_memory();
        let needs_verdict = id.is_some() || lane == Lane::Transactions;
        let event = Event::Received { from, message, id: needs_verdict.then(|| GossipId(id.clone(), lane)) };
        let is_delivered = self.events.push(lane, event, memory);

        if is_delivered {
            self.metrics.received(lane, bytes);
        } else {
            let is_sync = lane == Lane::Sync;
            self.metrics.dropped(if is_sync { DropReason::SyncLane } else { DropReason::TransactionLane });
            if let Some(id) = id {
                self.report(&id, &peer, MessageAcceptance::Ignore);
            }
        }

        is_delivered
    }

    /// Tells gossip whether to forward a message.
    pub(crate) fn report(&mut self, id: &MessageId, peer: &PeerId, acceptance: MessageAcceptance) {
        // The result says whether gossip still had the message, which makes no difference here.
        self.swarm.behaviour_mut().gossip.inner.report_message_validation_result(id, peer, acceptance);
    }

    /// Tells gossip not to forward a message, and counts a violation by `peer`.
    pub(crate) fn reject(&mut self, peer: PeerId, id: &MessageId, violation: Violation) {
        self.report(id, &peer, MessageAcceptance::Reject);
        self.add_violation(peer, violation);
    }

    pub(crate) fn on_direct_event(&mut self, event: request_response::Event<io::Result<Request>, Response>) {
        use request_response::{Event, Message};
        match event {
            Event::Message {
                peer, message: Message::Request { request: Ok(request), channel, .. }, ..
            } => {
                self.admit(peer);
                let response = self.on_request(peer, request);
                // This fails if the peer disconnected or did not wait.
                let _ = self.swarm.behaviour_mut().direct.send_response(channel, response);
            }
            Event::Message { peer, message: Message::Request { request: Err(_), .. }, .. } => {
                self.add_violation(peer, Violation::BadBytes);
            }
            Event::Message { peer, message: Message::Response { request_id, response }, .. } => {
                self.on_response(peer, request_id, response);
            }
            Event::OutboundFailure { peer, connection_id, request_id, error } => {
                if matches!(error, OutboundFailure::Timeout) && self.connections.is_superseded(connection_id)
                {
                    self.disconnect(&peer);
                }
                self.on_failure(peer, request_id, &error);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }

    fn on_request(&mut self, peer: PeerId, request: Request) -> Response {
        match request {
            Request::Body(hash) => match self.bodies.take(&hash, peer) {
                Some(body) => Response::Body(body.to_vec()),
                None => Response::Missing,
            },
            Request::Report => {
                if self.peers.add_useless(&peer, 1, Instant::now()) {
                    self.add_violation(peer, Violation::Useless);
                }
                self.reporting.own()
            }
            Request::Reach(nodes) => {
                self.on_reach(peer, nodes);
                Response::Received
            }
            Request::Message(bytes) => {
                // A status from another branch is dropped below, but the node must learn that it may have missed a
                // revert.
                self.report_other_branch(&peer, &bytes);
                let Some(bytes) = self.of_our_branch(peer, &bytes) else { return Response::Received };
                match codec::read_message(bytes) {
                    // Transactions must come by gossip. A directly sent transaction would not be forwarded, so it could
                    // sit in this node's mempool without ever reaching a proposer.
                    Ok(Message::Transaction(_)) => self.add_violation(peer, Violation::WrongTopic),
                    // Each transaction of a page gets its own verdict, like one of a batch.
                    Ok(Message::Waiting(page)) => {
                        for transaction in page {
                            let bytes = transaction.size();
                            self.deliver(peer, Message::Transaction(transaction), bytes, None);
                        }
                    }
                    Ok(message) => drop(self.deliver(peer, message, bytes.len(), None)),
                    Err(_) => self.add_violation(peer, Violation::BadBytes),
                }
                Response::Received
            }
        }
    }

    /// Removes an outgoing request from `pending`, and returns it if it was there.
    fn finish(&mut self, request: OutboundRequestId) -> Option<Pending> {
        let pending = self.pending.remove(&request)?;
        self.peers.release(&pending.peer, pending.bytes);
        Some(pending)
    }

    /// Handles the response to a request of this node: for a report, for a direct message, or for an announced body.
    fn on_response(&mut self, peer: PeerId, request: OutboundRequestId, response: Response) {
        if let Some(reply) = self.reporting.finish(request) {
            if !crate::reports::deliver(reply, response) {
                self.add_violation(peer, Violation::BadBytes);
            }
            return;
        }

        let Some(pending) = self.finish(request) else { return };
        match (pending.fetch, response) {
            (None, Response::Received) => {}
            (None, _) => self.add_violation(peer, Violation::BadBytes),
            (Some(fetch), Response::Body(body)) if Announcement::of(&body) == fetch.announcement => {
                self.on_fetched(peer, fetch, body);
            }
            (Some(fetch), Response::Missing) => {
                self.metrics.dropped(DropReason::NotFetched);
                self.report(&fetch.id, &peer, MessageAcceptance::Ignore);
                if self.peers.add_useless(&peer, MISSING_BODY_COST, Instant::now()) {
                    self.add_violation(peer, Violation::Useless);
                }
            }
            (Some(fetch), _) => {
                self.metrics.dropped(DropReason::NotFetched);
                self.reject(peer, &fetch.id, Violation::FalseAnnouncement);
            }
        }
    }

    /// Delivers a fetched body, and keeps it until the replica's verdict.
    fn on_fetched(&mut self, peer: PeerId, fetch: Fetch, body: Vec<u8>) {
        let Fetch { id, topic, announcement } = fetch;
        match codec::read_message(&body) {
            Ok(message) => {
                if self.deliver(peer, message, body.len(), Some((id.clone(), topic))) {
                    self.bodies.unjudged.insert(id, (announcement.hash, body));
                }
            }
            Err(_) => self.reject(peer, &id, Violation::BadBytes),
        }
    }

    fn on_failure(&mut self, peer: PeerId, request: OutboundRequestId, error: &OutboundFailure) {
        self.reporting.finish(request);
        let Some(pending) = self.finish(request) else { return };
        tracing::debug!(%peer, %error, "direct request failed");

        match pending.fetch {
            None => {
                self.metrics.dropped(DropReason::NotAcknowledged);
                self.reach.failed(&peer, request);
            }
            Some(fetch) => {
                self.metrics.dropped(DropReason::NotFetched);
                self.report(&fetch.id, &peer, MessageAcceptance::Ignore);
                if matches!(error, OutboundFailure::Timeout) {
                    self.add_violation(peer, Violation::FalseAnnouncement);
                }
            }
        }

        // `InvalidData` means that the peer sent a malformed response. Other I/O errors mean that the connection broke.
        if matches!(error, OutboundFailure::Io(error) if error.kind() == io::ErrorKind::InvalidData) {
            self.add_violation(peer, Violation::BadBytes);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_consensus::MAX_MESSAGE_BYTES;

    fn hash(n: u8) -> Hash {
        Hash([n; 32])
    }

    #[test]
    fn a_peer_gets_a_body_once_until_it_reconnects() {
        let mut cache = BodyCache::default();
        let peer = PeerId::random();
        cache.add(hash(1), vec![1]);
        assert_eq!(cache.take(&hash(1), peer), Some([1].as_slice()));
        assert_eq!(cache.take(&hash(1), peer), None);
        assert!(cache.take(&hash(1), PeerId::random()).is_some());
        cache.forget_peer(&peer);
        assert!(cache.take(&hash(1), peer).is_some());
        assert_eq!(cache.take(&hash(2), peer), None);
    }

    #[test]
    fn only_accepted_bodies_displace_others() {
        let mut cache = BodyCache::default();
        let peer = PeerId::random();
        cache.add(hash(0), vec![0]);
        for (is_accepted, is_left) in [(false, true), (true, false)] {
            for n in 1..=5 {
                let id = MessageId::new(&[n]);
                cache.unjudged.insert(id.clone(), (hash(n), vec![n; MAX_MESSAGE_BYTES]));
                assert!(cache.take(&hash(n), peer).is_none(), "a body is not served before its verdict");
                cache.judge(&id, is_accepted);
            }
            cache.forget_peer(&peer);
            assert_eq!(cache.take(&hash(0), peer).is_some(), is_left);
        }
        assert!(cache.bytes <= BODY_CACHE_BYTES && cache.unjudged.is_empty());
    }
}
