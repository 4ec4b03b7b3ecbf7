//! The connections to each peer. libp2p knows a peer by its key, and spreads messages over all its connections. That
//! goes wrong if they do not all lead to one running process.
//!
//! *A host has vanished without closing its connections, and has come back.* Gossip and consensus greet a peer only on
//! its first connection. If the peer restarts while that one still seems open, it is never greeted, and the dead
//! connection swallows a part of its messages. So the swarm loop closes all connections to the peer, and both sides
//! begin again, in two cases:
//! 1. The first connection ends. The kernel ends it if the other host stops acknowledging data (`tcp.rs`).
//! 2. A request times out on a connection, and the peer has a much newer one. This also works where the kernel cannot
//!    help: on macOS, and behind a proxy. A peer that is only slow has no reason to connect again.
//!
//! *Two processes run with one key.* Each then misses a part of the gossip, and depends on the direct messages that
//! make up for lost votes. If those went to the two in turn, the one that votes could miss all of them. The chain would
//! stall, and the other one would conclude that its key is free. So a direct message then goes over every connection.

use crate::config::SAME_DIAL_TIME;
use libp2p::{PeerId, swarm::ConnectionId};
use tokio::time::Instant;

struct Connection {
    id: ConnectionId,
    peer: PeerId,
    opened_at: Instant,
    /// Each process has its own. It is `None` until the peer has identified itself on this connection.
    agent_version: Option<String>,
}

/// The open connections, oldest first.
#[derive(Default)]
pub(crate) struct Connections(Vec<Connection>);

impl Connections {
    pub(crate) fn opened(&mut self, peer: PeerId, id: ConnectionId, now: Instant) {
        self.0.push(Connection { id, peer, opened_at: now, agent_version: None });
    }

    pub(crate) fn identified(&mut self, id: ConnectionId, agent_version: &str) {
        if let Some(open) = self.0.iter_mut().find(|open| open.id == id) {
            open.agent_version = Some(agent_version.into());
        }
    }

    /// How often a direct message must be sent to reach every process that has this peer's key. libp2p cannot be told
    /// which connection to use, but it takes them in turn.
    pub(crate) fn copies_for(&self, peer: PeerId) -> usize {
        let of_peer = || self.0.iter().filter(|open| open.peer == peer);
        let mut agents = of_peer().filter_map(|open| open.agent_version.as_ref());
        let first = agents.next();

        if agents.all(|agent| Some(agent) == first) { 1 } else { of_peer().count() }
    }

    /// Removes a connection, and returns whether it was its peer's first.
    pub(crate) fn closed(&mut self, peer: PeerId, id: ConnectionId) -> bool {
        let first = self.0.iter().find(|open| open.peer == peer).map(|open| open.id);
        self.0.retain(|open| open.id != id);

        first == Some(id)
    }

    /// Whether the peer of this connection has connected again much later.
    pub(crate) fn is_superseded(&self, id: ConnectionId) -> bool {
        let Some(old) = self.0.iter().find(|open| open.id == id) else { return false };

        self.0.iter().any(|new| new.peer == old.peer && new.opened_at > old.opened_at + SAME_DIAL_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_much_later_connection_of_the_same_peer_supersedes_one() {
        let peer = PeerId::random();
        let [first, crossing, unrelated, late] = [1, 2, 3, 4].map(ConnectionId::new_unchecked);
        let now = Instant::now();

        let mut connections = Connections::default();
        connections.opened(peer, first, now);
        connections.opened(peer, crossing, now + SAME_DIAL_TIME);
        connections.opened(PeerId::random(), unrelated, now + SAME_DIAL_TIME * 3);
        assert!(!connections.is_superseded(first));

        connections.opened(peer, late, now + SAME_DIAL_TIME * 3);
        assert_eq!([first, crossing, late].map(|id| connections.is_superseded(id)), [true, true, false]);
        assert_eq!([crossing, first].map(|id| connections.closed(peer, id)), [false, true]);
    }

    #[test]
    fn a_message_is_repeated_only_for_a_peer_with_two_processes() {
        let (peer, other) = (PeerId::random(), PeerId::random());
        let [first, crossing, unrelated, copy] = [1, 2, 3, 4].map(ConnectionId::new_unchecked);

        let mut connections = Connections::default();
        for (peer, id) in [(peer, first), (peer, crossing), (other, unrelated), (peer, copy)] {
            connections.opened(peer, id, Instant::now());
        }
        for (id, agent_version) in [(first, "a"), (crossing, "a"), (unrelated, "b")] {
            connections.identified(id, agent_version);
        }
        assert_eq!(connections.copies_for(peer), 1);

        connections.identified(copy, "c");
        assert_eq!([peer, other].map(|peer| connections.copies_for(peer)), [3, 1]);

        connections.closed(peer, copy);
        assert_eq!(connections.copies_for(peer), 1);
    }
}
