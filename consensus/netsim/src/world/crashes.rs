//! Crashes and starts of nodes, and what their peers learn of them.

use super::{
    super::{checks::Violation, node::State, trace},
    World,
};
use std::mem;
use taonet_chain::AccountId;
use taonet_consensus::Incoming;

impl World {
    /// Stops a node as if it lost power. Its newest unsynced store operations may be lost. The number of surviving
    /// operations is random, unless the crash was planned with [`World::crash_at_call`].
    pub fn crash(&mut self, node: usize) {
        if !self.is_up(node) {
            return;
        }

        let State::Up(replica) = mem::replace(&mut self.nodes[node].state, State::Changing) else { return };
        let disk = replica.into_store();
        let survive = self.random.below(disk.at_risk() as u64 + 1);
        let (memory, lost) = disk.lose_power(survive);

        let crashed = &mut self.nodes[node];
        crashed.state = State::Down(Box::new(memory));
        crashed.restarts += 1;
        crashed.lost = lost;
        crashed.crash_point.set(0, 0);
        crashed.seen.clear();

        self.record(node, trace::Event::Crashed { lost });
        self.disconnect(node);
    }

    /// Starts a node that is down.
    ///
    /// # Errors
    /// The node is already up, or a check fails.
    pub fn start(&mut self, node: usize) -> Result<(), Violation> {
        match mem::replace(&mut self.nodes[node].state, State::Changing) {
            State::Down(store) => {
                self.record(node, trace::Event::Started);
                self.open(node, *store)
            }
            other => {
                self.nodes[node].state = other;
                Err(Violation::Open { node })
            }
        }
    }

    /// Reports the new connections of a node that has just started, both to that node and to each of its peers.
    pub(super) fn connect(&mut self, node: usize) -> Result<(), Violation> {
        for other in 0..self.nodes.len() {
            if self.is_connected(node, other) {
                self.step(other, Incoming::Connected(self.nodes[node].id))?;
                self.step(node, Incoming::Connected(self.nodes[other].id))?;
            }
        }
        Ok(())
    }

    /// Tells the peers of a crashed node about the disconnection. A peer is not told if it is still connected to
    /// another node with the same key.
    fn disconnect(&mut self, node: usize) {
        let id = self.nodes[node].id;
        for other in (0..self.nodes.len()).filter(|other| *other != node) {
            let was_connected = self.links.connects(other, node) && !self.reaches(other, id);
            let now = self.nodes[other].clock(self.now);
            if let State::Up(replica) = &mut self.nodes[other].state
                && was_connected
            {
                // A disconnection causes no actions, so the output can be dropped.
                replica.step(now, Incoming::Disconnected(id), &mut Vec::new());
            }
        }
    }

    /// Whether a node is connected to any node with this key.
    pub(super) fn reaches(&self, node: usize, id: AccountId) -> bool {
        (0..self.nodes.len()).any(|other| self.nodes[other].id == id && self.is_connected(node, other))
    }

    /// Whether two nodes with different keys are running and connected.
    pub(super) fn is_connected(&self, a: usize, b: usize) -> bool {
        let keys_differ = self.nodes[a].id != self.nodes[b].id;
        keys_differ && self.is_up(a) && self.is_up(b) && self.links.connects(a, b)
    }
}
