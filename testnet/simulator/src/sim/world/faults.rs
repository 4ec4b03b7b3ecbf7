//! Changes to a running network: crashes, restarts, lost disks, Byzantine nodes, and cut links.

use super::{
    super::{
        byzantine::MessageFilter,
        checks::Violation,
        links::{Link, Links},
        node::State,
        trace::Event,
    },
    World, empty_store,
};
use std::mem;
use taonet_chain::AccountId;
use taonet_consensus::Incoming;

impl World {
    /// Ends a node as if it lost power. A random number of the operations since its last sync survives; if its disk
    /// failed by itself, the number that was set for the crash.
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
        self.record(node, Event::Crashed { lost });
        self.disconnect(node);
    }

    /// Lets a node crash at its `call`-th store call from now on, counted from 1, also after a restart; 0 cancels this.
    /// Of the operations that are not synced then, the oldest `survive` remain.
    pub fn crash_at_call(&mut self, node: usize, call: u64, survive: u64) {
        self.nodes[node].crash_point.set(call, survive);
    }

    /// Starts a node that is down.
    ///
    /// # Errors
    /// The node is up, or a violation of the checks.
    pub fn start(&mut self, node: usize) -> Result<(), Violation> {
        match mem::replace(&mut self.nodes[node].state, State::Changing) {
            State::Down(store) => {
                self.record(node, Event::Started);
                self.open(node, *store)
            }
            _ => Err(Violation::Open { node }),
        }
    }

    /// Empties the disk of a node that is down. It keeps its key.
    pub fn wipe(&mut self, node: usize) {
        self.nodes[node].state = State::Down(Box::new(empty_store(&self.options)));
        self.nodes[node].never_signed = false;
        self.record(node, Event::Wiped);
    }

    /// Makes a node Byzantine.
    pub fn corrupt(&mut self, node: usize, filter: Box<dyn MessageFilter>) {
        self.checks.accountability.guilty.insert(self.nodes[node].id);
        self.nodes[node].filter = Some(filter);
    }

    /// Lets a Byzantine node follow the protocol again. Others may still accuse it.
    pub fn make_honest(&mut self, node: usize) {
        self.nodes[node].filter = None;
    }

    /// Sets how many milliseconds the clock of a node is ahead; negative if it is behind.
    pub fn set_skew(&mut self, node: usize, skew_ms: i64) {
        self.nodes[node].skew_ms = skew_ms;
    }

    /// Changes all links. Cuts stay.
    pub fn set_links(&mut self, link: Link) {
        self.links = Links { cut: mem::take(&mut self.links.cut), ..Links::new(link) };
    }

    /// Changes the link from one node to another.
    pub fn set_link(&mut self, from: usize, to: usize, link: Link) {
        self.links.own.insert((from, to), link);
    }

    /// Cuts the direction from one node to another. They notice only if the other direction is cut as well.
    ///
    /// # Errors
    /// A violation of the checks.
    pub fn cut(&mut self, from: usize, to: usize) -> Result<(), Violation> {
        self.rewire([(from, to, true)])
    }

    /// Cuts the network in two parts: each node receives messages only from its own side.
    ///
    /// # Errors
    /// A violation of the checks.
    pub fn split(&mut self, sides: impl IntoIterator<Item = bool>) -> Result<(), Violation> {
        let sides: Vec<bool> = sides.into_iter().collect();
        self.rewire_all(|from, to| sides.get(from) != sides.get(to))
    }

    /// Removes all cuts.
    ///
    /// # Errors
    /// A violation of the checks.
    pub fn heal(&mut self) -> Result<(), Violation> {
        self.rewire_all(|_, _| false)
    }

    /// Cuts exactly those directions for which `is_cut(from, to)` holds.
    ///
    /// # Errors
    /// A violation of the checks.
    pub fn rewire_all(&mut self, is_cut: impl Fn(usize, usize) -> bool) -> Result<(), Violation> {
        let count = self.nodes.len();
        let pairs = (0..count).flat_map(|from| (0..count).map(move |to| (from, to)));
        self.rewire(pairs.map(|(from, to)| (from, to, is_cut(from, to))))
    }

    /// Changes cuts, then tells both ends of every connection that was lost or established.
    fn rewire(&mut self, changes: impl IntoIterator<Item = (usize, usize, bool)>) -> Result<(), Violation> {
        let before = self.links.clone();
        for (from, to, cut) in changes.into_iter().filter(|(from, to, _)| from != to) {
            let cuts = &mut self.links.cut;
            let is_new = if cut { cuts.insert((from, to)) } else { cuts.remove(&(from, to)) };
            if is_new {
                self.record(from, if cut { Event::Cut { to } } else { Event::Healed { to } });
            }
        }
        for a in 0..self.nodes.len() {
            for b in (0..self.nodes.len()).filter(|b| *b != a) {
                let id = self.nodes[b].id;
                match (before.connects(a, b), self.links.connects(a, b)) {
                    (true, false) if !self.reaches(a, id) => self.step(a, Incoming::Disconnected(id))?,
                    (false, true) if self.is_connected(a, b) => self.step(a, Incoming::Connected(id))?,
                    _ => false,
                };
            }
        }
        Ok(())
    }

    /// Tells a node that has just started, and all nodes that it reaches, about each other.
    pub(super) fn connect(&mut self, node: usize) -> Result<(), Violation> {
        for other in 0..self.nodes.len() {
            if self.is_connected(node, other) {
                self.step(other, Incoming::Connected(self.nodes[node].id))?;
                self.step(node, Incoming::Connected(self.nodes[other].id))?;
            }
        }
        Ok(())
    }

    /// Tells all nodes that reached a node that it is gone, unless its twin is still there.
    fn disconnect(&mut self, node: usize) {
        let id = self.nodes[node].id;
        for other in (0..self.nodes.len()).filter(|other| *other != node) {
            let was_connected = self.links.connects(other, node) && !self.reaches(other, id);
            let now = self.nodes[other].clock(self.now);
            if let State::Up(replica) = &mut self.nodes[other].state
                && was_connected
            {
                // A replica that loses a peer asks for nothing.
                replica.step(now, Incoming::Disconnected(id), &mut Vec::new());
            }
        }
    }

    /// Whether a node is connected to any node with this key.
    fn reaches(&self, node: usize, id: AccountId) -> bool {
        (0..self.nodes.len()).any(|other| self.nodes[other].id == id && self.is_connected(node, other))
    }

    /// Whether two nodes with different keys are running and connected.
    fn is_connected(&self, a: usize, b: usize) -> bool {
        let keys_differ = self.nodes[a].id != self.nodes[b].id;
        keys_differ && self.is_up(a) && self.is_up(b) && self.links.connects(a, b)
    }
}
