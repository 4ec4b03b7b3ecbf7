//! Finds out whether the processor is why the blocks of a network are late.
//!
//! Rules:
//! 1. Nothing is measured while blocks are on time, or are made only on request.
//! 2. Otherwise the nodes are watched for a second. A node is *busy* if, at least half of that time, one of its threads
//!    for consensus runs or waits for a processor. A node that waits for its peers, a timeout or the disk is not busy.
//! 3. The states of threads come from `/proc`. On other systems the answer is unknown.
//!
//! `taonet status` calls `Processor::of`. The threads are found by the names that `node/src/driver.rs` and
//! `p2p/src/network.rs` give them, so `THREADS` must follow those.

use std::time::{Duration, UNIX_EPOCH};
use taonet_api::{Client, proto::Status};
use taonet_orchestrator::{
    base::process::proc_files::{self, Thread},
    control::Productions,
    disk::{NetworkRecord, NodeRecord},
    observe::ask_node,
};
use tokio::time::sleep;

/// Blocks are late if this many have taken two slots more than they should.
const RECENT_BLOCKS: u64 = 8;

/// How many times the states of the threads are sampled, and the time between two samples.
const SAMPLES: usize = 20;
const SAMPLE_INTERVAL: Duration = Duration::from_millis(50);

/// The names of the threads for consensus.
const THREADS: [&str; 2] = ["driver", "network"];

/// Whether the nodes get enough processor time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Processor {
    /// Blocks are on time, or are late for another reason.
    Enough,
    /// Blocks are late, and `busy` of all `nodes` are busy.
    Limit { busy: usize, nodes: usize },
    /// Blocks are late, and the system does not tell why.
    Unknown,
}

impl Processor {
    /// Finds out whether the processor limits the network. `statuses` has an entry for each node of `record`.
    pub(super) async fn of(
        record: &NetworkRecord,
        statuses: &[Option<Status>],
        modes: &Productions,
    ) -> Processor {
        if modes.is_held() || !record.nodes.iter().any(NodeRecord::is_running) {
            return Processor::Enough;
        }

        // Ask the node with the highest block. Without an answer, the blocks count as late.
        let answers =
            record.nodes.iter().zip(statuses).filter_map(|(node, status)| Some((node, status.as_ref()?)));
        if let Some((node, status)) = answers.max_by_key(|(_, status)| status.height) {
            let answer = ask_node(node, |client| async move { Ok(is_on_time(&client, status).await) }).await;
            if matches!(answer, Ok(Some(true))) {
                return Processor::Enough;
            }
        }

        Processor::watch(&record.nodes).await
    }

    /// Samples the consensus threads of all nodes, and counts the nodes that are busy in at least half of the samples.
    async fn watch(nodes: &[NodeRecord]) -> Processor {
        let mut watched: Vec<_> = nodes.iter().map(|node| (threads(node), 0)).collect();
        if watched.iter().all(|(threads, _)| threads.is_empty()) {
            return Processor::Unknown;
        }

        for _ in 0..SAMPLES {
            sleep(SAMPLE_INTERVAL).await;
            for (threads, runnable) in &mut watched {
                *runnable += usize::from(threads.iter().any(Thread::is_runnable));
            }
        }

        match watched.iter().filter(|(_, runnable)| 2 * runnable >= SAMPLES).count() {
            0 => Processor::Enough,
            busy => Processor::Limit { busy, nodes: nodes.len() },
        }
    }

    /// The word in JSON.
    pub(super) fn name(self) -> &'static str {
        match self {
            Processor::Enough => "enough",
            Processor::Limit { .. } => "limit",
            Processor::Unknown => "unknown",
        }
    }

    /// The line for the user; empty if there is nothing to say.
    pub(super) fn line(self) -> String {
        match self {
            Processor::Enough => String::new(),
            Processor::Limit { busy, nodes } => format!(
                "the CPU is the bottleneck: blocks are late, and {busy} of {nodes} nodes are CPU-bound\n\
                 (close other programs, or start with fewer --nodes or slower --blocks)\n"
            ),
            Processor::Unknown => {
                "blocks are late; cannot tell whether the CPU is the bottleneck\n".to_owned()
            }
        }
    }
}

/// Whether the recent blocks have kept their slots. `None` if the node does not tell.
async fn is_on_time(client: &Client, status: &Status) -> Option<bool> {
    // A development network has a clock of its own.
    let offset_ms = if status.dev { client.control().await.ok()?.offset_ms } else { 0 };
    let now = u64::try_from(UNIX_EPOCH.elapsed().ok()?.as_millis()).ok()?.saturating_add_signed(offset_ms);

    let first = status.height.saturating_sub(RECENT_BLOCKS).max(1);
    let (blocks, since) = match client.block_at(first).await {
        Ok(block) => (status.height.saturating_sub(first), block.timestamp_ms),
        // A young fork does not have that block.
        Err(_) => (0, status.timestamp_ms),
    };

    Some(now.saturating_sub(since) <= status.slot_ms.saturating_mul(blocks + 2))
}

/// A node's threads for consensus.
fn threads(node: &NodeRecord) -> Vec<Thread> {
    let all = node.process.into_iter().flat_map(|process| proc_files::threads(process.pid));
    all.filter(|thread| thread.name().is_some_and(|name| THREADS.contains(&name.as_str()))).collect()
}
