//! Links between nodes: delay, loss, duplication, reordering, and cuts.
//!
//! Rules:
//! 1. Each direction between two nodes can have its own [`Link`]. All other directions share one default link.
//! 2. A direction can be cut: messages are lost, and neither node is told. If both directions are cut, both nodes are
//!    told that they are disconnected.

use super::random::Random;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use taonet_consensus::Time;

/// The maximum extra delay of a reordered message, as a multiple of `latency_ms + jitter_ms`.
const MAX_HOLD: Time = 10;

/// How messages travel from one node to another. A scenario file can set the latency, the jitter and the loss.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Link {
    /// The shortest delay, in milliseconds.
    pub latency_ms: Time,
    /// The largest random addition to the delay, in milliseconds. Jitter lets messages overtake each other.
    pub jitter_ms: Time,
    /// The percentage of messages that are lost.
    pub loss_percent: u64,
    /// The percentage of messages that arrive twice.
    #[serde(skip)]
    pub duplicate_percent: u64,
    /// The percentage of messages that are held back, so that later ones overtake them.
    #[serde(skip)]
    pub reorder_percent: u64,
}

impl Link {
    /// A fast local network.
    pub const CALM: Link = Link::delay(1, 4);

    /// A slow link that loses, duplicates and reorders messages.
    pub const ROUGH: Link =
        Link { loss_percent: 5, duplicate_percent: 5, reorder_percent: 5, ..Link::delay(1, 59) };

    /// A reliable link with a delay between `latency_ms` and `latency_ms + jitter_ms`.
    pub const fn delay(latency_ms: Time, jitter_ms: Time) -> Link {
        Link { latency_ms, jitter_ms, loss_percent: 0, duplicate_percent: 0, reorder_percent: 0 }
    }

    /// The arrival times of a message that is sent at `now`. A lost message has none, and a duplicated message has two.
    pub(super) fn arrivals(&self, now: Time, random: &mut Random) -> Vec<Time> {
        if random.chance(self.loss_percent) {
            return Vec::new();
        }
        let copies = if random.chance(self.duplicate_percent) { 2 } else { 1 };
        (0..copies).map(|_| now + self.draw_delay(random)).collect()
    }

    fn draw_delay(&self, random: &mut Random) -> Time {
        let delay = self.latency_ms + random.between(0, self.jitter_ms);
        match random.chance(self.reorder_percent) {
            true => delay + random.between(0, (self.latency_ms + self.jitter_ms) * MAX_HOLD),
            false => delay,
        }
    }
}

/// The links between all nodes, by sender and receiver.
#[derive(Clone, Debug)]
pub(super) struct Links {
    pub(super) common: Link,
    pub(super) own: BTreeMap<(usize, usize), Link>,
    pub(super) cut: BTreeSet<(usize, usize)>,
}

impl Links {
    pub(super) fn new(common: Link) -> Links {
        Links { common, own: BTreeMap::new(), cut: BTreeSet::new() }
    }

    pub(super) fn get(&self, from: usize, to: usize) -> Link {
        self.own.get(&(from, to)).copied().unwrap_or(self.common)
    }

    /// Whether messages between two nodes arrive in at least one direction.
    pub(super) fn connects(&self, a: usize, b: usize) -> bool {
        !self.cut.contains(&(a, b)) || !self.cut.contains(&(b, a))
    }
}
