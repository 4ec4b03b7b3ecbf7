//! Reports each neuron's traffic, as the nodes have counted it at the neuron's ports, and its faults.
//!
//! The counts of all running nodes are added. A peak is the highest that one node has seen.
//!
//! `Reports` has the nodes' raw answers, which `neuron_links.rs` uses to check and place a fault. `Traffic` is the
//! summary for the user and for the drill; it is also printed as JSON.

use crate::{
    disk::{
        NetworkRecord, NeuronRecord, OwnLink,
        links::describe,
        own_link::{is_cut_off, sdk_node},
    },
    observe::nodes::node_requests::ask_nodes,
};
use serde::Serialize;
use std::{fmt, time::Duration};
use taonet_api::proto::{self, FaultHits, NeuronFaults, NeuronLink, NeuronTraffic};
use taonet_consensus::{Link, LinkStatus};

/// The links that the nodes report, each with the name of its node.
pub(crate) struct Reports {
    links: Vec<(String, NeuronLink)>,
    /// Whether a node has not answered.
    is_partial: bool,
}

impl Reports {
    pub(crate) async fn ask(record: &NetworkRecord) -> Reports {
        let mut reports = Reports { links: Vec::new(), is_partial: false };
        let answers = ask_nodes(record, |client| async move { client.neuron_links().await }).await;

        for (node, answer) in record.nodes.iter().zip(answers) {
            if let Ok(list) = answer {
                reports.links.extend(list.links.into_iter().map(|link| (node.name.clone(), link)));
            } else {
                reports.is_partial = true;
            }
        }
        reports
    }

    fn links<'r>(&'r self, neuron: &'r NeuronRecord) -> impl Iterator<Item = &'r NeuronLink> {
        self.links.iter().map(|(_, link)| link).filter(|link| link.name == neuron.name)
    }

    /// The counts of a neuron; `None` if no node has any.
    pub(crate) fn of(&self, neuron: &NeuronRecord) -> Option<NeuronTraffic> {
        let sum = self.links(neuron).filter_map(|link| link.traffic).reduce(add)?;
        Some(NeuronTraffic { is_partial: sum.is_partial || self.is_partial, ..sum })
    }

    /// The nodes to which a neuron is connected. If it has no connection now, those that it has used before.
    pub(super) fn nodes_in_use(&self, neuron: &NeuronRecord) -> Vec<String> {
        let nodes_with = |count: fn(NeuronTraffic) -> u64| {
            let own = self.links.iter().filter(|(_, link)| link.name == neuron.name);
            let used = own.filter(|(_, link)| link.traffic.map_or(0, count) > 0);
            Vec::from_iter(used.map(|(node, _)| node.clone()))
        };

        let connected = nodes_with(|traffic| traffic.open_connections);
        if connected.is_empty() { nodes_with(|traffic| traffic.connections) } else { connected }
    }

    /// The running node to which a neuron has sent most. If it has sent nothing, the one that it will ask first.
    pub(crate) fn most_used<'r>(&self, record: &'r NetworkRecord, index: usize) -> Option<&'r str> {
        let neuron = &record.neurons[index];
        let count = record.nodes.len();
        let sdk_node = if neuron.has_sdk_key() { sdk_node(record).map(|(name, _)| name) } else { None };

        let ranks = record.nodes.iter().enumerate().filter_map(|(position, node)| {
            let (_, link) = self
                .links
                .iter()
                .find(|(node_name, link)| *node_name == node.name && link.name == neuron.name)?;
            let traffic = link.traffic?;
            let name = node.name.as_str();

            // Neuron number `index` tries node `index % count` first, and then the following ones. This must agree with
            // the order in which `neurons::command` lists the nodes.
            let nodes_tried_before = (position + count - index % count) % count;
            let preference = count - nodes_tried_before;

            // The highest rank wins. Each field only breaks ties of those before it.
            Some((traffic.calls, traffic.requests, sdk_node == Some(name), preference, name))
        });
        ranks.max().map(|(.., name)| name)
    }
}

fn add(one: NeuronTraffic, other: NeuronTraffic) -> NeuronTraffic {
    let hits = one.hits.unwrap_or_default();
    let more = other.hits.unwrap_or_default();

    NeuronTraffic {
        connections: one.connections + other.connections,
        open_connections: one.open_connections + other.open_connections,
        requests: one.requests + other.requests,
        json_rpc_requests: one.json_rpc_requests + other.json_rpc_requests,
        calls: one.calls + other.calls,
        counted_ms: one.counted_ms.max(other.counted_ms),
        peak_per_second: one.peak_per_second.max(other.peak_per_second),
        peak_per_minute: one.peak_per_minute.max(other.peak_per_minute),
        hits: Some(FaultHits {
            cut: hits.cut + more.cut,
            muted: hits.muted + more.muted,
            delayed: hits.delayed + more.delayed,
            limited: hits.limited + more.limited,
            discarded: hits.discarded + more.discarded,
            failed: hits.failed + more.failed,
            outdated: hits.outdated + more.outdated,
            announced: hits.announced + more.announced,
        }),
        refused_at: one.refused_at.max(other.refused_at),
        is_partial: one.is_partial || other.is_partial,
    }
}

/// The connections, requests and faults of a neuron. `links.proto` explains the counts.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Traffic {
    pub name: String,
    /// Those in force, in words.
    pub faults: Vec<String>,
    pub connections: u64,
    pub open_connections: u64,
    pub requests: u64,
    pub(crate) json_rpc_requests: u64,
    pub calls: u64,
    pub(crate) seconds: f64,
    pub requests_per_second: f64,
    pub peak_per_second: u64,
    pub(crate) peak_per_minute: u64,
    pub(crate) hits: FaultHits,
    /// Whether counts are missing, because a node has restarted or does not answer.
    pub is_partial: bool,
}

/// How many requests the nodes have counted at a neuron's ports.
pub(crate) async fn requests(record: &NetworkRecord, neuron: &NeuronRecord) -> u64 {
    Reports::ask(record).await.of(neuron).map_or(0, |counts| counts.requests)
}

/// A row for each neuron that has ports of its own.
pub async fn traffic(record: &NetworkRecord) -> Vec<Traffic> {
    let with_ports: Vec<_> =
        record.neurons.iter().filter_map(|neuron| Some((neuron, OwnLink::of(neuron)?))).collect();
    if with_ports.is_empty() {
        return Vec::new();
    }

    let reports = Reports::ask(record).await;
    let row = |(neuron, own): (&NeuronRecord, OwnLink)| {
        let counts =
            reports.of(neuron).unwrap_or(NeuronTraffic { is_partial: true, ..NeuronTraffic::default() });
        let seconds = counts.counted_ms as f64 / 1_000.0;
        Traffic {
            name: neuron.name.clone(),
            faults: words(&own.faults, reports.links(neuron).filter_map(|link| link.fail_next).max()),
            connections: counts.connections,
            open_connections: counts.open_connections,
            requests: counts.requests,
            json_rpc_requests: counts.json_rpc_requests,
            calls: counts.calls,
            seconds,
            requests_per_second: counts.requests as f64 / seconds.max(1.0),
            peak_per_second: counts.peak_per_second,
            peak_per_minute: counts.peak_per_minute,
            hits: counts.hits.unwrap_or_default(),
            is_partial: counts.is_partial,
        }
    };
    with_ports.into_iter().map(row).collect()
}

/// Describes each fault in a few words. `fail_next` is the number of calls that are still to fail.
fn words(faults: &NeuronFaults, fail_next: Option<u32>) -> Vec<String> {
    let status = match faults.status() {
        proto::LinkStatus::Open => LinkStatus::Open,
        proto::LinkStatus::Mute => LinkStatus::Mute,
        proto::LinkStatus::Cut => LinkStatus::Cut,
    };
    let delay = Link::delay(faults.latency_ms.into(), faults.jitter_ms.into());
    let link = describe(&Link { status, loss_ppm: faults.loss_ppm, ..delay });

    let mut words = Vec::new();
    if !link.is_empty() {
        words.push(link);
    }
    if faults.stalls > 0 {
        words.push("stalled".to_owned());
    }
    if let Some(limit) = faults.limit {
        let period = Duration::from_millis(faults.period_ms.into());
        words.push(format!("limit {} in {period:?}", counted(limit.into(), "request")));
    }
    if let Some(kept) = faults.kept_states {
        words.push(format!("keeps {}", counted(kept.into(), "state")));
    }
    if let Some(left @ 1..) = fail_next {
        words.push(format!("{} to fail", counted(left.into(), "call")));
    }
    if let Some(height) = faults.upgrades.last() {
        words.push(format!("new runtime version from block {height}"));
    }
    words
}

fn counted(count: u64, thing: &str) -> String {
    format!("{count} {thing}{}", if count == 1 { "" } else { "s" })
}

impl Traffic {
    /// How often each fault has hit the neuron: `messages held back (3), messages delayed (1)`.
    pub fn hits_in_words(&self) -> String {
        let FaultHits { cut, muted, delayed, limited, discarded, failed, outdated, announced } = self.hits;
        let counts = [
            ("connections closed or refused", cut),
            ("messages held back", muted),
            ("messages delayed", delayed),
            ("requests refused by the rate limit", limited),
            ("reads of pruned state refused", discarded),
            ("transactions refused by --fail-next", failed),
            ("transactions refused for an old runtime version", outdated),
            ("notices of the new runtime version", announced),
        ];

        let happened = counts.into_iter().filter(|(_, count)| *count > 0);
        Vec::from_iter(happened.map(|(what, count)| format!("{what} ({count})"))).join(", ")
    }
}

/// Prints `3 connections (1 open), 120 requests, 0.8 a second, at most 14`.
impl fmt::Display for Traffic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Traffic { open_connections, requests_per_second, peak_per_second, .. } = self;
        write!(f, "{} ({open_connections} open), ", counted(self.connections, "connection"))?;
        write!(
            f,
            "{}, {requests_per_second:.1} per second, peak {peak_per_second}",
            counted(self.requests, "request")
        )?;
        if self.is_partial { write!(f, "; not all nodes reported") } else { Ok(()) }
    }
}

/// The names of the neurons that use one of these nodes. Only a neuron with ports of its own can be recognized.
pub(crate) async fn users_of(record: &NetworkRecord, nodes: &[String]) -> Vec<String> {
    let reports = Reports::ask(record).await;
    let is_user =
        |neuron: &&NeuronRecord| reports.nodes_in_use(neuron).iter().any(|node| nodes.contains(node));
    record.neurons.iter().filter(is_user).map(|neuron| neuron.name.clone()).collect()
}

/// Whether a fault keeps the neuron from working, so that no block should wait for it. `since` is the height at which
/// the current epoch began. Asks the nodes only if the neuron has a fault.
pub(crate) async fn is_excused(neuron: &NeuronRecord, since: u64) -> bool {
    let Some(own) = OwnLink::of(neuron).filter(OwnLink::has_faults) else { return false };

    // A neuron that obeys `Retry-After` may be silent for many epochs.
    let since = if own.faults.limit.is_some() { 0 } else { since };
    let Ok(record) = neuron.network() else { return false };
    is_cut_off(neuron)
        || Reports::ask(&record).await.of(neuron).is_some_and(|traffic| traffic.refused_at >= Some(since))
}
