//! The Prometheus metrics of the network.
//!
//! libp2p's metrics for connections, gossip and pings are named `libp2p_*`. This crate's own metrics are named
//! `taonet_p2p_*`. Each label has a fixed set of values, so peers cannot create new time series. libp2p's identify
//! metrics and per-topic gossip metrics are left out, because their labels contain data from peers.

use libp2p::metrics as libp2p_metrics;
use prometheus_client::{
    encoding::EncodeLabelValue,
    metrics::{counter::Counter, family::Family, gauge::Gauge},
    registry::{Metric, Registry},
};
use taonet_consensus::Lane;

/// Why a message was not delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum DropReason {
    /// The queue of received sync messages is full.
    SyncLane,
    /// The queue of received transactions is full.
    TransactionLane,
    /// There is no connected peer to receive a broadcast.
    Alone,
    /// The send queue to the recipient is full. For a broadcast, the send queue to at least one peer is full.
    Slow,
    /// The recipient is not connected.
    NotConnected,
    /// The recipient did not acknowledge a direct message.
    NotAcknowledged,
    /// Our own message is too long.
    TooLong,
    /// A long message that a peer announced could not be fetched.
    NotFetched,
}

/// The misbehavior of a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum Violation {
    /// Malformed or too long messages.
    BadBytes,
    /// A message on the wrong topic.
    WrongTopic,
    /// A message that consensus rejected as invalid.
    Rejected,
    /// The peer announced a long message, and then did not send it or sent a different one.
    FalseAnnouncement,
    /// Too many useless messages.
    Useless,
}

/// Why a peer was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(crate) enum RefusalReason {
    /// The peer belongs to another network.
    OtherNetwork,
    /// The peer connected, but did not use any of our protocols in time.
    Silent,
    /// The peer's key is not an ed25519 key.
    OtherKey,
    /// The peer was banned.
    Banned,
}

/// A family of counters with a single label.
type By<T> = Family<[(&'static str, T); 1], Counter>;

/// The metrics of one network.
pub(crate) struct Metrics {
    pub(crate) libp2p: libp2p_metrics::Metrics,
    pub(crate) peers: Gauge,
    pub(crate) dials: Counter,
    received: By<String>,
    received_bytes: By<String>,
    sent_bytes: By<String>,
    dropped: By<DropReason>,
    violations: By<Violation>,
    refused: By<RefusalReason>,
}

impl Metrics {
    /// Registers all metrics.
    pub(crate) fn new(registry: &mut Registry) -> Metrics {
        let libp2p = libp2p_metrics::Metrics::new(registry);
        let own = registry.sub_registry_with_prefix("taonet_p2p");
        Metrics {
            libp2p,
            peers: register(own, "peers", "Connected peers on this network"),
            dials: register(own, "dials", "Attempts to reach a configured peer"),
            received: register(own, "received", "Messages delivered to the node"),
            received_bytes: register(own, "received_bytes", "Message bytes delivered to the node"),
            sent_bytes: register(own, "sent_bytes", "Message bytes passed to libp2p"),
            dropped: register(own, "dropped", "Messages that were not delivered"),
            violations: register(own, "offences", "Misbehavior of peers"),
            refused: register(own, "refused", "Refused peers"),
        }
    }

    pub(crate) fn received(&self, lane: Lane, bytes: usize) {
        let label = [("lane", format!("{lane:?}"))];
        self.received.get_or_create(&label).inc();
        self.received_bytes.get_or_create(&label).inc_by(bytes as u64);
    }

    pub(crate) fn sent(&self, lane: Lane, bytes: usize) {
        self.sent_bytes.get_or_create(&[("lane", format!("{lane:?}"))]).inc_by(bytes as u64);
    }

    pub(crate) fn dropped(&self, reason: DropReason) {
        self.dropped.get_or_create(&[("reason", reason)]).inc();
    }

    pub(crate) fn violation(&self, reason: Violation) {
        self.violations.get_or_create(&[("reason", reason)]).inc();
    }

    pub(crate) fn refused(&self, reason: RefusalReason) {
        self.refused.get_or_create(&[("reason", reason)]).inc();
    }
}

fn register<M: Metric + Clone + Default>(registry: &mut Registry, name: &str, help: &str) -> M {
    let metric = M::default();
    registry.register(name, help, metric.clone());
    metric
}
