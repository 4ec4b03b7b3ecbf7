//! Waits until the nodes of a network answer, and checks that they agree on their blocks.
//!
//! `connect` waits for a node that was just started. `agree` waits for a height, and compares the nodes' blocks.
//!
//! Rules:
//! 1. A network is up when every node answers, and all nodes have the same block and state root at height [`HEIGHT`].
//!    If a scenario controls the network, the network is up as soon as its nodes are connected.
//! 2. If a node does not pass a check within [`TIMEOUT`], the error names the node and the check, and shows the node's
//!    last log lines. That time begins anew while a migration or a revert advances.

use super::node_requests::connect_to;
use crate::{
    base::{database_work, process, system_failure},
    disk::NodeRecord,
};
use std::{fmt, io::ErrorKind, time::Duration};
use taonet_api::{ApiError, ErrorName, client::Client, proto::Block};
use taonet_chain::Code;
use taonet_support::report::{EXIT_CONFIG, EXIT_IN_USE, FREE_THE_DISK};
use tokio::time::{Instant, sleep, timeout};

/// A new network counts as up at this height. With slots of more than a second, one block less is enough.
pub(crate) const HEIGHT: u64 = 2;

/// How long a node may take to pass one check. Even a busy computer needs far less.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// The time between attempts to connect to a node that does not listen yet.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The longest pause before a node is asked for its height again.
const LONGEST_PAUSE: Duration = Duration::from_millis(20);

/// The timeout for one connection attempt. An unrelated process might listen at the address and never answer, which
/// would block the attempt forever.
const ATTEMPT_TIME: Duration = Duration::from_secs(1);

/// Waits for an answer before which the node may have to work on its database, and shows that work.
pub(crate) async fn after_database_work<T>(
    node: &NodeRecord,
    answer: impl Future<Output = T>,
) -> Result<T, ApiError> {
    let pid = node.process.map(|process| process.pid);
    let answer = database_work::wait(&node.name, &node.folder().database(), pid, TIMEOUT, answer).await;
    answer.ok_or_else(|| node.failure(format!("no response from {} within {TIMEOUT:?}", node.rpc)))
}

/// The error of a node that has ended before it answered. A signal leaves nothing in the log, so it is named.
fn ended_early(node: &NodeRecord) -> ApiError {
    let check = "the process exited before it responded";

    // On a full disk, the node cannot write the cause to its log.
    if rustix::fs::statvfs(&node.log).is_ok_and(|disk| disk.f_blocks > 0 && disk.f_bavail == 0) {
        let failure = node.failure(format!("{check}, and its disk is full"));
        return ApiError { remedy: FREE_THE_DISK.into(), ..failure };
    }

    let Some(number) = node.process.and_then(|process| process.signal_that_ended()) else {
        let failure = node.failure(check);
        return if node.process.and_then(|process| process.exit_code()) == Some(EXIT_CONFIG.into()) {
            ApiError {
                remedy: "Follow the node's advice above, and run the command again.".into(),
                ..failure
            }
        } else {
            failure
        };
    };

    let name = process::signal_name(number);
    let failure = node.failure(format!("{check} (killed by {name})"));

    let remedy = match name.as_str() {
        "SIGKILL" => "The system may have run out of memory: free some, and run the command again.",
        "SIGSEGV" | "SIGBUS" => {
            "This can happen when RocksDB is linked with jemalloc: unset LD_LIBRARY_PATH, or rebuild taonet \
             (the build checks for this problem)."
        }
        _ => return failure,
    };
    ApiError { remedy: remedy.into(), ..failure }
}

/// Whether the node has exited because another process uses one of its ports.
pub(crate) fn found_port_taken(node: &NodeRecord) -> bool {
    node.process.and_then(|process| process.exit_code()) == Some(EXIT_IN_USE.into())
}

/// A node and the connection to it.
#[derive(Clone)]
#[allow(missing_docs)]
pub struct Node {
    pub record: NodeRecord,
    pub client: Client,
}

/// Connects to a node that was just started. Fails as soon as the node's process ends, even if another process answers
/// at the node's address.
///
/// # Errors
/// Fails if the process ended, or does not answer.
pub async fn connect(record: &NodeRecord) -> Result<Node, ApiError> {
    // Boxed, or the futures of callers would nest more deeply than the compiler allows.
    let answer = Box::pin(async {
        loop {
            // A successful connection is not enough, so also ask for the status. A node accepts connections before it
            // opens its database and its peer-to-peer port, and opening those can still fail.
            let asked = async {
                let client = connect_to(record).await?;
                client.status().await.map(|_| client)
            };
            let client = timeout(ATTEMPT_TIME, asked).await;

            if !record.is_running() {
                return None;
            }
            if let Ok(Ok(client)) = client {
                return Some(client);
            }
            sleep(POLL_INTERVAL).await;
        }
    });

    let client = after_database_work(record, answer).await?.ok_or_else(|| ended_early(record))?;
    Ok(Node { record: record.clone(), client })
}

/// Waits until every node is connected to all others.
///
/// # Errors
/// Fails if a node is not connected in time.
pub async fn connected(nodes: &[Node]) -> Result<(), ApiError> {
    let all = Vec::from_iter(nodes.iter().map(|node| &node.record));
    for node in nodes {
        node.connected_to(&all).await?;
    }
    Ok(())
}

impl Node {
    /// Waits until this node is connected to the given nodes. It checks them by account, because a node of a shared
    /// network may have other peers too.
    pub(crate) async fn connected_to(&self, all: &[&NodeRecord]) -> Result<(), ApiError> {
        let failed = |error: ApiError| self.record.failure(format!("failed to read its peers: {error}"));
        let others = Vec::from_iter(all.iter().filter(|other| other.name != self.record.name));
        let has_all = |peers: Vec<String>| others.iter().all(|other| peers.contains(&other.authority));

        let begun = Instant::now();
        let waiting = async {
            while !has_all(self.client.status().await.map_err(failed)?.connected) {
                pause_since(begun).await;
            }
            Ok(())
        };

        let alone =
            || self.record.failure(format!("failed to connect to all other nodes within {TIMEOUT:?}"));
        timeout(TIMEOUT, waiting).await.unwrap_or_else(|_| Err(alone()))
    }

    /// The hash of a block. A node that has just taken a snapshot knows that of its last block, but does not store it.
    async fn hash_at(&self, height: u64) -> Result<String, ApiError> {
        match self.client.status().await? {
            status if status.height == height => Ok(status.hash),
            _ => self.client.block_at(height).await.map(|block| block.hash),
        }
    }
}

/// Waits until every node has the block at `height`, and checks that all nodes have the same block.
///
/// # Errors
/// Fails if a node is late, has stopped, or has a different block.
pub async fn agree(nodes: &[Node], height: u64, time_limit: Duration) -> Result<Block, ApiError> {
    let first = nodes.first().ok_or_else(|| system_failure("no nodes", &ErrorKind::NotFound.into()))?;
    let failed = |node: &Node, error: ApiError| node.record.failure(error.sentence);
    reach(nodes, height, time_limit, |_| {}).await.map_err(|(node, error)| failed(node, error))?;
    first.client.block_at(height).await.map_err(|error| failed(first, error))
}

/// The wait behind [`agree`]. It calls `progress` with the height of the slowest node. An error comes with the node
/// that has caused it.
pub(crate) async fn reach(
    nodes: &[Node],
    height: u64,
    time_limit: Duration,
    mut progress: impl FnMut(u64),
) -> Result<(), (&Node, ApiError)> {
    let begun = Instant::now();
    loop {
        let mut heights = Vec::new();
        for node in nodes {
            heights.push((node.client.status().await.map_err(|error| (node, error))?.height, node));
        }

        let slowest = heights.into_iter().filter(|(at, _)| *at < height).min_by_key(|(at, _)| *at);
        let Some((at, node)) = slowest else { break };
        progress(at);

        if begun.elapsed() > time_limit {
            return Err((node, late(&node.record.name, height, at, time_limit)));
        }
        pause_since(begun).await;
    }

    // Block 0 needs no check, because the nodes compared their genesis when they connected. A single node
    // cannot disagree with anybody.
    if height == 0 || nodes.len() == 1 {
        return Ok(());
    }

    let mut first = None;
    for node in nodes {
        let hash = node.hash_at(height).await.map_err(|error| (node, error))?;
        let name = &node.record.name;
        let expected = first.get_or_insert_with(|| hash.clone());
        if hash != *expected {
            let sentence = format!("block {height} of {name} is {hash}, but the first node has {expected}");
            return Err((node, disagreement(sentence)));
        }
    }
    Ok(())
}

/// Pauses between two requests of a wait that began at `begun`. Most waits are short, so the first pauses are too.
pub(crate) async fn pause_since(begun: Instant) {
    sleep(LONGEST_PAUSE.min(begun.elapsed() / 8)).await;
}

/// The error for nodes that have different blocks.
pub(crate) fn disagreement(sentence: impl fmt::Display) -> ApiError {
    let remedy = "Run `taonet status` for details. Unless a node failed earlier, this is a bug: keep the network's \
        folder for a bug report.";
    ApiError::named(Code::Internal, ErrorName::Disagreement, sentence, remedy)
}

/// The error for a node that is still at block `at` when it should have reached `height`.
pub(crate) fn late(name: &str, height: u64, at: u64, time_limit: Duration) -> ApiError {
    let sentence = format!("{name} did not reach block {height} within {time_limit:?}; it is at block {at}");
    ApiError::named(Code::Internal, ErrorName::NodeLate, sentence, "See `taonet status` and `taonet logs`.")
}
