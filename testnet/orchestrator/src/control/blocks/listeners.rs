//! Tells whether all programs only *listen*: they subscribe to blocks, and ask the chain nothing.
//!
//! A listener is told of every block, however fast they come. Any other program may be polling for a certain block,
//! even if it sleeps for seconds between its looks. So `pace.rs` takes large steps only for listeners.
//!
//! The nodes do not report subscriptions. A program is taken for a listener if each of the last [`EVIDENCE`] steps has
//! woken it, while the nodes have counted no request at its ports. So a program that subscribes, and also polls now
//! and then, is a listener between its polls.

use super::time::TimeControl;
use crate::disk::NeuronRecord;
use std::{collections::BTreeMap, time::Duration};

/// A timer may wake a program during one step by chance, but hardly during so many in a row.
const EVIDENCE: u32 = 4;

#[derive(Default)]
pub(super) struct Listeners {
    /// The nodes' latest counts, by the name of the neuron.
    requests: BTreeMap<String, u64>,
    /// What each program had done after an earlier step.
    earlier: BTreeMap<String, Activity>,
    /// After how many steps in a row all programs have looked like listeners.
    streak: u32,
}

/// What a program has done since its start.
#[derive(Clone, Copy)]
struct Activity {
    requests: u64,
    /// Its processor time, or `None` while it is awake.
    run_time: Option<Duration>,
}

impl Activity {
    /// Whether the program has run since `earlier`, and has made no request. One that has never used its own ports may
    /// be using a node's common one, where nothing is counted.
    fn has_listened_since(self, earlier: Activity) -> bool {
        let has_run = self.run_time.is_none() || self.run_time != earlier.run_time;
        has_run && self.requests > 0 && self.requests == earlier.requests
    }
}

impl Listeners {
    pub(super) fn are_all_listening(&self) -> bool {
        self.streak >= EVIDENCE
    }

    /// Asks the nodes for their counts of requests. If that fails, no program counts as a listener.
    pub(super) async fn count_requests(&mut self, control: &TimeControl) {
        let lists = control.ask_all(|node| async move { node.client.neuron_links().await }).await;

        self.requests.clear();
        for link in lists.unwrap_or_default().into_iter().flat_map(|list| list.links) {
            *self.requests.entry(link.name).or_default() +=
                link.traffic.map_or(0, |traffic| traffic.requests);
        }
    }

    /// Looks at the programs, once they have had the time to notice a step.
    pub(super) fn observe(&mut self, programs: &[&NeuronRecord]) {
        let run_time = |neuron: &NeuronRecord| neuron.process?.run_time_of_sleeping_program();
        self.record(programs.iter().map(|neuron| (neuron.name.as_str(), run_time(neuron))));
    }

    /// Stops at the first program that does not listen, because there may be hundreds.
    fn record<'n>(&mut self, mut run_times: impl Iterator<Item = (&'n str, Option<Duration>)>) {
        let have_listened = run_times.all(|(name, run_time)| {
            let now = Activity { requests: self.requests.get(name).copied().unwrap_or(0), run_time };
            self.earlier.insert(name.to_owned(), now).is_none_or(|earlier| now.has_listened_since(earlier))
        });
        self.streak = if have_listened { self.streak.saturating_add(1) } else { 0 };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listener_wakes_at_every_step_and_asks_nothing() {
        // The requests and the processor time of a program after each step. A time of 0 stands for being awake.
        let cases = [
            ("subscribes", [7, 7, 7, 7, 7, 7], [1, 2, 3, 4, 5, 6], true),
            ("subscribes, and computes", [7, 7, 7, 7, 7, 7], [1, 2, 0, 0, 5, 6], true),
            ("has asked long ago", [6, 7, 7, 7, 7, 7], [1, 2, 3, 4, 5, 6], true),
            ("has just asked", [6, 6, 7, 7, 7, 7], [1, 2, 3, 4, 5, 6], false),
            ("asks at each block", [1, 2, 3, 4, 5, 6], [1, 2, 3, 4, 5, 6], false),
            ("sleeps between its looks", [7, 7, 7, 7, 7, 7], [1, 1, 1, 1, 1, 1], false),
            ("has a timer", [7, 7, 7, 7, 7, 7], [1, 2, 2, 3, 4, 5], false),
            ("uses another address", [0, 0, 0, 0, 0, 0], [1, 2, 3, 4, 5, 6], false),
        ];
        for (what, requests, times, listens) in cases {
            let mut listeners = Listeners::default();
            for (step, (requests, ms)) in (1..).zip(requests.into_iter().zip(times)) {
                listeners.requests = BTreeMap::from([("listener".into(), 1), ("other".into(), requests)]);
                let other = (ms > 0).then(|| Duration::from_millis(ms));
                listeners
                    .record([("listener", Some(Duration::from_millis(step))), ("other", other)].into_iter());
            }
            assert_eq!(listeners.are_all_listening(), listens, "{what}");
        }
    }
}
