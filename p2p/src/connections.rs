//! Replaces the connections to a host that has vanished without closing them, and has come back.
//!
//! Gossip and consensus greet a peer only on its first connection. If the peer restarts while that one still seems
//! open, it is never greeted, and the dead connection swallows a part of its messages. So the swarm loop closes all
//! connections to the peer, and both sides begin again, in two cases:
//! 1. The first connection ends. The kernel ends it if the other host stops acknowledging data (`tcp.rs`).
//! 2. A request times out on a connection, and the peer has a much newer one. This also works where the kernel cannot
//!    help: on macOS, and behind a proxy. A peer that is only slow has no reason to connect again.

use crate::config::SAME_DIAL_TIME;
use libp2p::{PeerId, swarm::ConnectionId};
use tokio::time::Instant;

struct Connection {
    id: ConnectionId,
    peer: PeerId,
    opened_at: Instant,
}

/// The open connections, oldest first.
#[derive(Default)]
pub(crate) struct Connections(Vec<Connection>);

impl Connections {
    pub(crate) fn opened(&mut self, peer: PeerId, id: ConnectionId, now: Instant) {
        self.0.push(Connection { id, peer, opened_at: now });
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
}
