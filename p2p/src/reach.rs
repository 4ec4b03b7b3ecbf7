//! Decides whether a vote must be forwarded.
//!
//! An authority sends its votes to all its peers. If every peer forwarded them too, each vote would arrive five times,
//! and handling a copy takes as long as checking a signature.
//!
//! Rules:
//! 1. A node's *reach* is the set of peers that get its messages directly. The node announces its reach to its peers,
//!    [`REACH_PAUSE`] after a change, or that long for every [`ANNOUNCEMENTS_PER_PAUSE`] peers.
//! 2. A vote is forwarded unless its author has announced that it reaches all nodes in this node's gossip mesh. So
//!    votes still find their way around a missing or mute link, and to a node with a single peer.
//! 3. An announcement can be outdated or false. The votes that a node misses because of this are sent in response to
//!    its `Status`. Proposals and transactions are always forwarded.
//! 4. The first announcement goes with the node's first vote. Before that, nobody has a use for it.

use crate::{
    address::node_id,
    codec::Request,
    config::{REACH_NODES, REACH_PAUSE},
    metrics::Violation,
    swarm_loop::{Pending, SwarmLoop},
};
use libp2p::{PeerId, request_response::OutboundRequestId};
use std::collections::{HashMap, HashSet};
use taonet_consensus::{LinkStatus, Message, NodeId};
use tokio::time::Instant;

/// While a large network connects, the reach changes all the time, and each change costs a request to every peer.
const ANNOUNCEMENTS_PER_PAUSE: usize = 8;

/// The reach of this node and of its peers.
#[derive(Debug, Default)]
pub(crate) struct Reach {
    /// The peers that understand announcements, each with the last announcement to it.
    listeners: HashMap<PeerId, Option<Sent>>,
    /// What the connected peers have announced.
    announced: HashMap<NodeId, HashSet<NodeId>>,
    /// The time of the next announcement.
    pub(crate) due: Option<Instant>,
    has_voted: bool,
}

#[derive(Debug)]
struct Sent {
    request: OutboundRequestId,
    reach: Vec<NodeId>,
}

impl Reach {
    /// Schedules an announcement.
    pub(crate) fn changed(&mut self) {
        if !self.has_voted {
            return;
        }

        let pauses = self.listeners.len().div_ceil(ANNOUNCEMENTS_PER_PAUSE).max(1);
        self.due.get_or_insert_with(|| Instant::now() + REACH_PAUSE * pauses as u32);
    }

    /// Notes that this node sends a vote.
    pub(crate) fn voted(&mut self) {
        if !self.has_voted {
            self.has_voted = true;
            self.due = Some(Instant::now());
        }
    }

    /// Adds a peer that understands announcements.
    pub(crate) fn add_listener(&mut self, peer: PeerId) {
        self.listeners.entry(peer).or_default();
        self.changed();
    }

    /// Repeats the announcement to `peer`, if it was the request that failed.
    pub(crate) fn failed(&mut self, peer: &PeerId, request: OutboundRequestId) {
        let Some(last) = self.listeners.get_mut(peer) else { return };
        if last.take_if(|sent| sent.request == request).is_some() {
            self.changed();
        }
    }

    /// Forgets a peer that has disconnected.
    pub(crate) fn forget(&mut self, peer: &PeerId) {
        self.listeners.remove(peer);
        if let Some(node) = node_id(peer) {
            self.announced.remove(&node);
        }
        self.changed();
    }
}

impl SwarmLoop {
    /// If an announcement is due, sends this node's reach to the peers that do not have it yet.
    pub(crate) fn announce_reach(&mut self, now: Instant) {
        if self.reach.due.take_if(|due| *due <= now).is_none() {
            return;
        }

        let mut reach = self.peers.nodes();
        reach.retain(|node| self.links.borrow().link(node).status == LinkStatus::Open);
        reach.truncate(REACH_NODES);

        for (&peer, last) in &mut self.reach.listeners {
            if !self.peers.is_admitted(&peer) || last.as_ref().is_some_and(|sent| sent.reach == reach) {
                continue;
            }

            // Announcements must not pile up at a slow peer, or overtake each other.
            let is_in_transit = last.as_ref().is_some_and(|sent| self.pending.contains_key(&sent.request));
            if is_in_transit || !self.peers.reserve(&peer, 0) {
                self.reach.due = Some(now + REACH_PAUSE);
                continue;
            }

            let request = Ok(Request::Reach(reach.clone()));
            let request = self.swarm.behaviour_mut().direct.send_request(&peer, request);
            self.pending.insert(request, Pending { peer, bytes: 0, fetch: None });
            *last = Some(Sent { request, reach: reach.clone() });
        }
    }

    /// Stores the reach that a peer has announced.
    pub(crate) fn on_reach(&mut self, peer: PeerId, nodes: Vec<NodeId>) {
        if nodes.len() > REACH_NODES {
            self.add_violation(peer, Violation::BadBytes);
        } else if let Some(node) = self.peers.node(&peer) {
            self.reach.announced.insert(node, nodes.into_iter().collect());
        }
    }

    /// Whether `message` is a vote that need not be forwarded, because its author reaches our whole gossip mesh.
    pub(crate) fn is_everywhere(&self, message: &Message) -> bool {
        let Message::Vote(vote) = message else { return false };
        let Some(reach) = self.reach.announced.get(&vote.voter) else { return false };
        let mesh = self.swarm.behaviour().gossip.agreement_mesh();
        mesh.filter_map(|peer| self.peers.node(peer)).all(|node| node == vote.voter || reach.contains(&node))
    }
}
