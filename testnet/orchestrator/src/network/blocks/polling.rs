//! Tells which programs may be polling the chain, from the requests that the nodes count at each neuron's ports.
//!
//! Nothing shows what a program does with an answer. So each one that makes requests may be waiting for a certain
//! block, and `pace.rs` takes no large steps.

use super::time::TimeControl;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::Instant;

/// A program does not poll if it has made no request for this long. One that looks less often misses about a hundred
/// blocks between two looks, even if they come singly.
const SILENCE: Duration = Duration::from_secs(2);

/// What the nodes have counted so far, by the name of the neuron.
#[derive(Default)]
pub(super) struct Polling(BTreeMap<String, Count>);

struct Count {
    requests: u64,
    /// When this number was first seen.
    since: Instant,
    /// Whether it has then stayed the same for [`SILENCE`].
    is_silent: bool,
}

impl Polling {
    /// Asks the nodes for their counts.
    pub(super) async fn update(&mut self, control: &TimeControl) {
        // Without the counts, every program may be polling.
        let lists = control.ask_all(|node| async move { node.client.neuron_links().await }).await;

        let mut counts = BTreeMap::new();
        for link in lists.into_iter().flatten().flat_map(|list| list.links) {
            *counts.entry(link.name).or_default() += link.traffic.map_or(0, |traffic| traffic.requests);
        }
        self.record(counts, Instant::now());
    }

    fn record(&mut self, counts: BTreeMap<String, u64>, now: Instant) {
        let earlier = std::mem::take(&mut self.0);
        for (name, requests) in counts {
            let unchanged = earlier.get(&name).filter(|count| count.requests == requests);
            let since = unchanged.map_or(now, |count| count.since);
            self.0.insert(name, Count { requests, since, is_silent: now - since >= SILENCE });
        }
    }

    /// Whether the neuron's program may be polling. One that has never used its own ports may use a node's common one.
    pub(super) fn is_possible(&self, name: &str) -> bool {
        self.0.get(name).is_none_or(|count| count.requests == 0 || !count.is_silent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_may_poll_until_its_count_has_stood_still() {
        let start = Instant::now();
        let mut polling = Polling::default();
        assert!(polling.is_possible("miner"));

        // The time in milliseconds, the count, and the verdict. A node's restart resets the count.
        for (ms, requests, may_poll) in [
            (0, Some(7), true),
            (1_999, Some(7), true),
            (2_000, Some(7), false),
            (2_020, Some(8), true),
            (4_020, Some(8), false),
            (4_040, None, true),
            (4_060, Some(8), true),
            (7_000, Some(0), true),
            (9_000, Some(0), true),
        ] {
            let counts = BTreeMap::from_iter(requests.map(|requests| ("miner".to_owned(), requests)));
            polling.record(counts, start + Duration::from_millis(ms));
            assert_eq!(polling.is_possible("miner"), may_poll, "{ms}");
        }
    }
}
