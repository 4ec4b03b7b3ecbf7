//! Ends the wait for a restarted or added validator whose next weights may be minutes away.
//!
//! A sound validator sends nothing until the rate limit has passed, or until the next epoch. Where an epoch is short,
//! the wait takes that time, because weights show best that the program works. Elsewhere it is enough that the program
//! has reached the chain, and has not failed right afterwards.

use crate::{
    disk::{NetworkRecord, NeuronRecord},
    observe::{state::Facts, traffic},
};
use std::time::Duration;
use tokio::time::Instant;

/// An epoch is slow if it takes longer than this.
const LONGEST_EPOCH: Duration = Duration::from_secs(10);

/// For how long the wait watches a validator that has reached the chain.
const WATCH_TIME: Duration = Duration::from_secs(3);

/// Whether the neuron is a restarted or added validator of a subnet with slow epochs.
pub(super) fn applies_to(facts: &Facts, slot_ms: u64) -> bool {
    let tempo = facts.chain.map_or(0, |chain| chain.tempo);
    let epoch = Duration::from_millis(tempo.saturating_mul(slot_ms));
    facts.is_validator && facts.is_back.is_some() && epoch > LONGEST_EPOCH
}

/// What a wait has seen of a program's connection to the chain.
#[derive(Clone, Default)]
pub(super) struct Contact {
    /// The requests at the first look, which may be those of an earlier run.
    first_requests: Option<u64>,
    /// When the program was first seen to have reached the chain.
    since: Option<Instant>,
}

impl Contact {
    /// Whether the program has reached the chain at least [`WATCH_TIME`] ago.
    pub(super) async fn has_lasted(&mut self, record: &NetworkRecord, neuron: &NeuronRecord) -> bool {
        if let Some(since) = self.since {
            return since.elapsed() >= WATCH_TIME;
        }

        let counts = traffic::Reports::ask(record).await.of(neuron).unwrap_or_default();
        let first_requests = *self.first_requests.get_or_insert(counts.requests);
        if counts.open_connections > 0 || counts.requests > first_requests {
            self.since = Some(Instant::now());
        }
        false
    }
}
