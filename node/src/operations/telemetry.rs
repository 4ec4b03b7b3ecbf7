//! The metrics of a node.
//!
//! Rules:
//! 1. Metrics are served at `/metrics` as OpenMetrics, or in Prometheus' text format if the client asks for it. They
//!    include the metrics of the peer-to-peer network.
//! 2. A bug in code that only reports on the chain never stops a node (`contained`).

use prometheus_client::{
    encoding::text::encode,
    metrics::{counter::Counter, gauge::Gauge, histogram::Histogram},
    registry::{Metric, Registry},
};
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, atomic::AtomicU64},
    time::Duration,
};

/// Upper bounds of the histogram buckets for the time between blocks, in seconds. They are chosen for slots of 250 ms
/// and of 12 s.
const INTERVALS: [f64; 12] = [0.1, 0.2, 0.25, 0.275, 0.3, 0.4, 0.6, 1.0, 2.0, 6.0, 12.5, 30.0];
/// Upper bounds of the buckets for the duration of one step of the replica (the consensus state machine), in seconds.
/// They are small, because a step must be much shorter than a slot.
const WORK: [f64; 10] = [0.0005, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.25, 1.0];

/// Runs work that only logs, counts or lists. If it panics, that is logged, and the caller goes on. An error of the
/// replica's store is passed on, because it unwinds in order to stop the node.
pub(crate) fn contained(what: &str, work: impl FnOnce()) {
    let Err(reason) = catch_unwind(AssertUnwindSafe(work)) else { return };
    if reason.is::<crate::Error>() {
        std::panic::resume_unwind(reason);
    }

    tracing::error!(
        "failed to {what}, but the node is still running; this is a bug: report it with the lines above"
    );
}

/// The metrics of a node.
#[derive(Clone)]
pub(crate) struct Metrics {
    height: Gauge,
    round: Gauge,
    mempool: Gauge,
    peers: Gauge,
    pub(crate) transactions: Counter,
    pub(crate) refused: Counter,
    pub(crate) block_interval: Histogram,
    step: Histogram,
    commit: Histogram,
    memory: Gauge,
    pub(crate) well: Gauge,
    last_block: Gauge<f64, AtomicU64>,
    registry: Arc<Registry>,
}

impl Metrics {
    /// Registers the metrics of the node in `registry`.
    pub(crate) fn new(mut registry: Registry) -> Metrics {
        let own = registry.sub_registry_with_prefix("taonet");
        let interval = Histogram::new(INTERVALS);
        let work = || Histogram::new(WORK);
        Metrics {
            height: add(own, "height", "Height of the last block", Gauge::default()),
            round: add(own, "round", "Consensus round for the next height", Gauge::default()),
            mempool: add(own, "mempool", "Transactions in the mempool", Gauge::default()),
            peers: add(own, "peers", "Connected peers", Gauge::default()),
            transactions: add(own, "transactions", "Transactions executed", Counter::default()),
            refused: add(own, "refused", "Transactions refused", Counter::default()),
            block_interval: add(own, "block_interval_seconds", "Time between two blocks", interval),
            step: add(own, "step_seconds", "Duration of one consensus step", work()),
            commit: add(own, "commit_seconds", "Duration of a step that committed a block", work()),
            memory: add(own, "resident_memory_bytes", "Resident memory of the process", Gauge::default()),
            well: add(
                own,
                "well",
                "1 if the network is healthy, and 0 if /health reports a problem",
                Gauge::default(),
            ),
            last_block: add(
                own,
                "last_block_timestamp_seconds",
                "Timestamp of the last block",
                Gauge::default(),
            ),
            registry: Arc::new(registry),
        }
    }

    /// All metrics in the format OpenMetrics.
    pub(crate) fn page(&self) -> String {
        self.memory.set(i64::try_from(resident_bytes()).unwrap_or(i64::MAX));
        let mut page = String::new();
        // Writing into a string cannot fail.
        let _ = encode(&mut page, &self.registry);
        page
    }

    /// All metrics in Prometheus' text format 0.0.4. There the description of a counter has the name of its samples,
    /// with `_total`. The lines `# UNIT` and `# EOF` are comments.
    pub(crate) fn plain_page(&self) -> String {
        let page = self.page();
        let types = page.lines().filter_map(|line| line.strip_prefix("# TYPE "));
        let counters = Vec::from_iter(types.filter_map(|rest| rest.strip_suffix(" counter")));

        let plain = |line: &str| match Vec::from_iter(line.splitn(4, ' '))[..] {
            ["#", word, name, rest] if counters.contains(&name) => format!("# {word} {name}_total {rest}\n"),
            _ => format!("{line}\n"),
        };
        page.lines().map(plain).collect()
    }

    pub(crate) fn set_last_block(&self, timestamp_ms: u64) {
        self.last_block.set(Duration::from_millis(timestamp_ms).as_secs_f64());
    }

    pub(crate) fn set_progress(&self, progress: &Progress) {
        let gauge = |number: usize| i64::try_from(number).unwrap_or(i64::MAX);
        self.height.set(i64::try_from(progress.height).unwrap_or(i64::MAX));
        self.round.set(progress.round.into());
        self.mempool.set(gauge(progress.mempool));
        self.peers.set(gauge(progress.peers));
    }

    /// Records the duration of one step of the replica.
    pub(crate) fn observe_step(&self, took: Duration, committed: bool) {
        self.step.observe(took.as_secs_f64());
        if committed {
            self.commit.observe(took.as_secs_f64());
        }
    }
}

fn add<M: Metric + Clone>(registry: &mut Registry, name: &str, help: &str, metric: M) -> M {
    registry.register(name, help, metric.clone());
    metric
}

/// The resident memory of this process in bytes; 0 if the system does not report it.
pub(crate) fn resident_bytes() -> u64 {
    memory_stats::memory_stats().map_or(0, |memory| memory.physical_mem as u64)
}

/// The progress of a node after its last step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// The height of the last block.
    pub height: u64,
    /// The current consensus round for the next height.
    pub round: u32,
    /// Transactions in the mempool.
    pub mempool: usize,
    /// Connected peers.
    pub peers: usize,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_shows_the_metrics() {
        let metrics = Metrics::new(Registry::default());
        metrics.set_progress(&Progress { height: 7, ..Progress::default() });
        metrics.observe_step(Duration::from_millis(3), true);
        let page = metrics.page();
        assert!(page.contains("\ntaonet_height 7\n"), "{page}");
        assert!(page.contains("\ntaonet_commit_seconds_count 1\n"), "{page}");
        assert!(page.ends_with("# EOF\n") && page.contains("\n# TYPE taonet_refused counter\n"), "{page}");
        let counter = "# HELP taonet_refused_total Transactions refused.\n# TYPE taonet_refused_total counter\n\
                       taonet_refused_total 0\n";
        assert!(metrics.plain_page().contains(counter), "{}", metrics.plain_page());
    }

    #[test]
    fn a_process_has_memory() {
        assert!(resident_bytes() > 100_000);
    }
}
