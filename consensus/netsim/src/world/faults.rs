//! Faults of a running network: failing and lost disks, Byzantine nodes, wrong clocks, and slow or cut links.
//!
//! Tests and storms call these methods of `World` between periods of simulated time. Most only set a field that takes
//! effect later: `Links::arrivals` is asked for each message sent, a Byzantine filter rewrites each outgoing message,
//! and `surroundings` is read when a node starts. Changing a cut also runs the affected nodes, to tell them of lost and
//! new connections, so those methods can return a `Violation`.
//!
//! A node's disk is its store with the blocks and the write-ahead log. `last_signed` and `has_lost_blocks` stand for
//! what a real node knows besides its database, by which it notices that the database was lost or is out of date.

use super::{
    super::{
        byzantine::MessageFilter,
        checks::Violation,
        node::{Backup, State},
        random::Random,
        trace::Event,
    },
    World, empty_store,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};
use taonet_consensus::{Incoming, Lane, Link, LinkStatus, Store, Surroundings, Time};

/// The maximum extra delay of a reordered message, as a multiple of `latency_ms + jitter_ms`.
const MAX_HOLD: Time = 10;

impl World {
    /// Schedules a crash of a node at a future write to its store. `call` says which write fails: 1 is the next write,
    /// 2 is the write after that, and so on. The scheduled crash is canceled if `call` is 0, or if the node crashes
    /// earlier for another reason. If the node is down, writes are counted from its next start. `survive` is the number
    /// of unsynced operations that still reach the disk, oldest first.
    pub fn crash_at_call(&mut self, node: usize, call: u64, survive: u64) {
        self.nodes[node].crash_point.set(call, survive);
    }

    /// Empties the disk of a node that is down. The node keeps its key. The blocks and snapshots that it had asked
    /// for no longer arrive, but delayed votes do.
    pub fn wipe(&mut self, node: usize) {
        self.nodes[node].has_lost_blocks |= self.height(node) > self.options.genesis.height;
        // The node can no longer take its empty log as proof that it has signed nothing.
        self.nodes[node].never_signed = false;

        // Sometimes only the database is lost, and sometimes the files beside it too.
        if self.random.chance(50) {
            self.nodes[node].last_signed = None;
            self.nodes[node].backup = None;
        }

        self.replace_disk(node, Backup { store: Box::new(empty_store(&self.options)), branch: 0 });
        self.record(node, Event::Wiped);
    }

    /// Restarts a node, and tells it that its key has never signed anything on its branch, as an operator would.
    pub(crate) fn restart_as_new(&mut self, node: usize) -> Result<(), Violation> {
        self.crash(node);
        self.nodes[node].never_signed = true;
        self.start(node)
    }

    /// Copies a node's disk.
    pub fn back_up(&mut self, node: usize) {
        let branch = self.nodes[node].branch;
        let copy = self.nodes[node].disk().cloned().map(|mut store| {
            store.sync_wal();
            Backup { store: Box::new(store), branch }
        });

        self.nodes[node].backup = copy;
    }

    /// Puts the last copy back on a node that is down. A log that was cut short looks the same. Returns `false` if
    /// there is no copy.
    pub fn restore_backup(&mut self, node: usize) -> bool {
        let Some(backup) = self.nodes[node].backup.clone() else { return false };

        self.nodes[node].has_lost_blocks |= self.height(node) > self.options.genesis.height;
        self.replace_disk(node, backup);
        self.record(node, Event::Restored);
        true
    }

    /// Puts the last copy of a node's whole folder back, so that nothing tells the node how old its disk is. It may
    /// then sign twice, so it counts as faulty. Returns `false` if there is no copy.
    pub fn restore_folder(&mut self, node: usize) -> bool {
        self.checks.accountability.faulty.insert(self.nodes[node].id);
        self.nodes[node].last_signed = None;
        self.nodes[node].never_signed = false;
        self.restore_backup(node)
    }

    fn replace_disk(&mut self, node: usize, Backup { store, branch }: Backup) {
        self.nodes[node].state = State::Down(store);
        self.nodes[node].branch = branch;

        // Drop the responses that are on their way: they answer requests that the node no longer knows of.
        self.queue.retain(|_, (to, event)| {
            *to != node || !matches!(event, super::Event::Deliver { packet, .. } if packet.message.lane() == Lane::Sync)
        });
    }

    /// What a node knows in addition to its disk: its configured peers, the network's owners, and what it last signed.
    pub(super) fn surroundings(&self, node: usize) -> Surroundings {
        let own = &self.nodes[node];
        let owners = self.nodes.iter().filter(|node| !node.is_guest).map(|node| node.id);
        let is_shared = self.nodes.iter().any(|node| node.is_guest);

        Surroundings {
            peers: own.peers.iter().map(|peer| Some(self.nodes[*peer].id)).collect(),
            had_blocks: own.has_lost_blocks || own.branch > 0,
            owners: is_shared.then(|| owners.collect()),
            last_signed: own.last_signed,
            has_secret_key: own.has_secret_key,
        }
    }

    /// From its next start on, each honest node watches for another one with its key. None may ever find one.
    pub fn treat_keys_as_secret(&mut self) {
        for node in &mut self.nodes {
            node.has_secret_key = !self.checks.accountability.faulty.contains(&node.id);
        }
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
            let has_changed = if cut { cuts.insert((from, to)) } else { cuts.remove(&(from, to)) };
            if has_changed {
                self.record(from, if cut { Event::Cut { to } } else { Event::Healed { to } });
            }
        }

        for a in 0..self.nodes.len() {
            for b in (0..self.nodes.len()).filter(|b| *b != a) {
                let id = self.nodes[b].id;
                let was_connected = before.connects(a, b);
                let is_connected = self.links.connects(a, b);

                // `a` may still reach the same key through a duplicate-key node, and then sees no disconnection.
                if was_connected && !is_connected && !self.reaches(a, id) {
                    self.step(a, Incoming::Disconnected(id))?;
                } else if !was_connected && is_connected && self.is_connected(a, b) {
                    self.step(a, Incoming::Connected(id))?;
                }
            }
        }
        Ok(())
    }
}

/// The links between all nodes, by sender and receiver.
///
/// Rules:
/// 1. Each direction between two nodes can have its own [`Link`]. All other directions share one default link.
/// 2. A direction can be cut ([`World::cut`]): messages are lost, and neither node is told. If both directions are cut,
///    both nodes are told that they are disconnected.
#[derive(Clone, Debug)]
pub(super) struct Links {
    common: Link,
    own: BTreeMap<(usize, usize), Link>,
    pub(super) cut: BTreeSet<(usize, usize)>,
}

impl Links {
    pub(super) fn new(common: Link) -> Links {
        Links { common, own: BTreeMap::new(), cut: BTreeSet::new() }
    }

    /// The arrival times of a message that is sent at `now`. The list is empty if the message is lost, and has two
    /// entries if the message is duplicated.
    pub(super) fn arrivals(&self, from: usize, to: usize, now: Time, random: &mut Random) -> Vec<Time> {
        let link = self.own.get(&(from, to)).unwrap_or(&self.common);
        if link.status != LinkStatus::Open || draw_loss(link, random) {
            return Vec::new();
        }

        let copies = if random.chance(link.duplicate_percent) { 2 } else { 1 };
        (0..copies).map(|_| now + draw_delay(link, random)).collect()
    }

    /// Whether messages between two nodes arrive in at least one direction.
    pub(super) fn connects(&self, a: usize, b: usize) -> bool {
        !self.cut.contains(&(a, b)) || !self.cut.contains(&(b, a))
    }
}

/// Decides at random whether a message is lost. The last two digits of the six-digit random number are moved to the
/// front: 123456 becomes 561234. If the loss rate is a whole percentage, only these two digits matter, and the result
/// is the same as with [`Random::chance`].
fn draw_loss(link: &Link, random: &mut Random) -> bool {
    let number = random.below(1_000_000);
    number % 100 * 10_000 + number / 100 < u64::from(link.loss_ppm)
}

fn draw_delay(link: &Link, random: &mut Random) -> Time {
    let delay = link.latency_ms + random.between(0, link.jitter_ms);
    if random.chance(link.reorder_percent) {
        delay + random.between(0, (link.latency_ms + link.jitter_ms) * MAX_HOLD)
    } else {
        delay
    }
}
