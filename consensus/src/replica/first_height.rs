//! Decides when a new chain starts its first height.
//!
//! Nodes do not start at the same moment, and the first round fails if some time out before the others run. So a node
//! waits until it and its peers are a quorum. In a sparse network that never happens, so it also starts once no further
//! authority has connected for [`MAX_GATHERING_MS`]. The wait only saves a round: safety does not depend on it.

use super::Replica;
use crate::{message::NodeId, store::Store, timing::Time};
use std::collections::BTreeSet;

/// How long a new chain waits for one more authority to connect, before it assumes that the others are behind relays.
const MAX_GATHERING_MS: Time = 1_000;

/// The most authorities that have been among a node's peers at once. A peer that keeps reconnecting cannot raise it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Gathering {
    authorities: usize,
    /// The system time at which that number was reached.
    since: Time,
}

impl<S: Store> Replica<S> {
    /// Whether the wait for other authorities is over. It needs no timer, because every step and heartbeat asks.
    pub(super) fn has_gathered(&mut self) -> bool {
        // A peer that has lost its log sends no status yet, but it relays votes, and finishes rounds by abstaining.
        let mut online: BTreeSet<NodeId> = self.peers.heights().map(|(peer, _)| peer).collect();
        online.extend(self.peers.ids().filter(|peer| self.is_recovering(peer)));
        if self.is_quorum(online.iter().chain([&self.me])) {
            return true;
        }

        // A node whose peers all have blocks fetches those instead.
        let ahead = self.peers.heights().filter(|(_, height)| *height > self.height());
        if ahead.count() == online.len() {
            return false;
        }

        let wall = self.control.wall(self.now);
        let authorities = online.iter().filter(|peer| self.power_of(peer) > 0).count();
        self.gathering.take_if(|gathering| gathering.authorities < authorities);

        let gathering = self.gathering.get_or_insert(Gathering { authorities, since: wall });
        wall >= gathering.since.saturating_add(MAX_GATHERING_MS)
    }
}
