//! Faults of a running network: failing and lost disks, Byzantine nodes, wrong clocks, and slow or cut links.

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
use taonet_consensus::Incoming;

impl World {
    /// Schedules a crash of a node at a future write to its store. `call` says which write fails: 1 is the next write,
    /// 2 is the write after that, and so on. A `call` of 0 cancels the scheduled crash, and so does any other crash of
    /// the node. If the node is down, writes are counted from its next start. `survive` is the number of unsynced
    /// operations that still reach the disk, oldest first.
    pub fn crash_at_call(&mut self, node: usize, call: u64, survive: u64) {
        self.nodes[node].crash_point.set(call, survive);
    }

    /// Empties the disk of a node that is down. The node keeps its key.
    pub fn wipe(&mut self, node: usize) {
        self.nodes[node].state = State::Down(Box::new(empty_store(&self.options)));
        self.nodes[node].never_signed = false;
        self.record(node, Event::Wiped);
    }

    /// Makes a node Byzantine.
    pub fn corrupt(&mut self, node: usize, filter: Box<dyn MessageFilter>) {
        self.checks.accountability.faulty.insert(self.nodes[node].id);
        self.nodes[node].filter = Some(filter);
    }

    /// Lets a Byzantine node follow the protocol again. Its peers may still report its earlier misbehavior.
    pub fn make_honest(&mut self, node: usize) {
        self.nodes[node].filter = None;
    }

    /// Sets how far the clock of a node is ahead, in milliseconds. If `skew_ms` is negative, the clock is behind.
    pub fn set_skew(&mut self, node: usize, skew_ms: i64) {
        self.nodes[node].skew_ms = skew_ms;
    }

    /// Gives all links the properties of `link`. Existing cuts remain.
    pub fn set_links(&mut self, link: Link) {
        self.links = Links { cut: mem::take(&mut self.links.cut), ..Links::new(link) };
    }

    /// Changes the link from one node to another.
    pub fn set_link(&mut self, from: usize, to: usize, link: Link) {
        self.links.own.insert((from, to), link);
    }

    /// Blocks all messages from node `from` to node `to`. The two nodes see a disconnection only if the opposite
    /// direction is cut as well.
    pub fn cut(&mut self, from: usize, to: usize) -> Result<(), Violation> {
        self.rewire([(from, to, true)])
    }

    /// Cuts the network in two parts. `sides` gives the side of each node, and a node receives messages only from its
    /// own side.
    pub fn split(&mut self, sides: impl IntoIterator<Item = bool>) -> Result<(), Violation> {
        let sides: Vec<bool> = sides.into_iter().collect();
        self.rewire_all(|from, to| sides.get(from) != sides.get(to))
    }

    /// Removes all cuts.
    pub fn heal(&mut self) -> Result<(), Violation> {
        self.rewire_all(|_, _| false)
    }

    /// Cuts exactly those directions for which `is_cut(from, to)` holds.
    pub fn rewire_all(&mut self, is_cut: impl Fn(usize, usize) -> bool) -> Result<(), Violation> {
        let count = self.nodes.len();
        let pairs = (0..count).flat_map(|from| (0..count).map(move |to| (from, to)));
        self.rewire(pairs.map(|(from, to)| (from, to, is_cut(from, to))))
    }

    /// Applies `changes`, each of which is `(from, to, is_cut)`. Then notifies both ends of every connection that was
    /// lost or established.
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
}
