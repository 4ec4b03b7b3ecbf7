//! Starts, kills, pauses and restarts the nodes of a network, and checks that they agree on their blocks.
//!
//! `start` only spawns the process, and `connect` waits until it answers. `restart` does both, and also stores the new
//! process in the record. `agree` waits for a height, and compares the nodes' blocks. `failure` and its variants build
//! the errors of the whole `network` module.
//!
//! Rules:
//! 1. A network is up when every node answers, and all nodes have the same block and state root at height [`HEIGHT`].
//!    If a scenario controls the network, the network is up as soon as its nodes are connected.
//! 2. If a node does not pass a check within [`TIMEOUT`], the error names the node and the check, and shows the node's
//!    last log lines. That time begins anew while a migration or a revert advances.
//! 3. Signals are sent only to processes that are known to belong to this network ([`super::process`], rule 1).
//! 4. A function returns only when its effect is complete: a killed node has exited, a paused node has stopped, and a
//!    resumed or restarted node answers.
//! 5. A node is not started if another process answers at its address, because clients would mistake that process for
//!    the node.

use super::{
    database_work,
    process::{Process, stop_all},
    process_manager::taonet,
    stored::{
        layout::NodeDir,
        record::{NetworkRecord, NodeRecord},
        syncs,
    },
};
use std::{
    fmt,
    fs::{self, File},
    io::{self, ErrorKind, Write},
    path::Path,
    time::Duration,
};
use taonet_api::{ApiError, ErrorName, client::Client, network_id::NetworkId, proto::Block};
use taonet_chain::Code;
use taonet_node::store::Syncs;
use taonet_support::{
    files,
    logging::last_lines,
    report::{EXIT_CONFIG, EXIT_IN_USE, FREE_THE_DISK, remedy_for_full_disk, remedy_for_open_files},
};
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

/// The number of log lines in an error.
const LOG_LINES: usize = 20;

/// Builds the error for a failed check. `name` is the node, neuron or computer that was checked.
pub(crate) fn failure(name: &str, check: impl fmt::Display) -> ApiError {
    let remedy = "Run the command again. If the network still exists, see `taonet status` and \
        `taonet logs` for details.";
    let sentence = format!("{name}: {check}");

    // The message may end with a log. If its last lines show a full disk or too many open files, say what to do.
    let mut last_lines = sentence.lines().rev().take(5);
    let specific = last_lines.find_map(|line| remedy_for_full_disk(line).or(remedy_for_open_files(line)));
    let remedy = specific.unwrap_or(remedy);

    ApiError::named(Code::Unknown, ErrorName::CommandFailed, sentence, remedy)
}

/// Like [`failure`], but appends the last lines of a process's log to the message.
pub(super) fn failure_with_log(name: &str, check: impl fmt::Display, log: &Path) -> ApiError {
    let mut text = check.to_string();
    for line in tail(log, LOG_LINES) {
        text += "\n    ";
        text += &line;
    }
    failure(name, text)
}

/// A [`failure`] of the operating system.
pub(crate) fn system_failure(what: &str, error: &io::Error) -> ApiError {
    let mut failure = failure("this computer", format!("{what}: {error}"));
    match error.kind() {
        io::ErrorKind::InvalidFilename => {
            failure.remedy = "Rename that file or folder, and run the command again.".into();
        }
        io::ErrorKind::ReadOnlyFilesystem => {
            failure.remedy =
                "Make taonet's home writable, or set TAONET_HOME to a writable copy of it.".into();
        }
        _ => {}
    }
    failure
}

/// A [`failure`] of a request to the network. It keeps the remedy of the request's error.
pub(super) fn request_failure(error: ApiError) -> ApiError {
    ApiError { remedy: error.remedy, ..failure("the network", error.sentence) }
}

impl NodeRecord {
    /// Builds the error for a failed check of this node. The message includes the last lines of the node's log.
    pub fn failure(&self, check: impl fmt::Display) -> ApiError {
        failure_with_log(&self.name, check, &self.log)
    }

    /// Waits for an answer before which the node may have to work on its database, and shows that work.
    pub(super) async fn after_database_work<T>(
        &self,
        answer: impl Future<Output = T>,
    ) -> Result<T, ApiError> {
        let pid = self.process.map(|process| process.pid);
        let answer = database_work::wait(&self.name, &self.folder().database(), pid, TIMEOUT, answer).await;
        answer.ok_or_else(|| self.failure(format!("no response from {} within {TIMEOUT:?}", self.rpc)))
    }

    /// The error of a node that has ended before it answered. A signal leaves nothing in the log, so it is named.
    fn ended_early(&self) -> ApiError {
        let check = "the process exited before it responded";

        // On a full disk, the node cannot write the cause to its log.
        if rustix::fs::statvfs(&self.log).is_ok_and(|disk| disk.f_blocks > 0 && disk.f_bavail == 0) {
            let failure = self.failure(format!("{check}, and its disk is full"));
            return ApiError { remedy: FREE_THE_DISK.into(), ..failure };
        }

        let Some(number) = self.process.and_then(|process| process.signal_that_ended()) else {
            let failure = self.failure(check);
            return if self.process.and_then(|process| process.exit_code()) == Some(EXIT_CONFIG.into()) {
                ApiError {
                    remedy: "Follow the node's advice above, and run the command again.".into(),
                    ..failure
                }
            } else {
                failure
            };
        };

        let name = super::process::signal_name(number);
        let failure = self.failure(format!("{check} (killed by {name})"));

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
    pub(super) fn found_port_taken(&self) -> bool {
        self.process.and_then(|process| process.exit_code()) == Some(EXIT_IN_USE.into())
    }
}

/// A node and the connection to it.
#[derive(Clone)]
#[allow(missing_docs)]
pub struct Node {
    pub record: NodeRecord,
    pub client: Client,
}

/// The state of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum NodeState {
    Running,
    Paused,
    Ended,
}

impl NodeState {
    /// The state of this process.
    pub fn of(process: Option<Process>) -> NodeState {
        match process {
            Some(process) if process.is_paused() => NodeState::Paused,
            Some(process) if process.is_running() => NodeState::Running,
            _ => NodeState::Ended,
        }
    }

    /// The name to display.
    pub fn name(self) -> &'static str {
        match self {
            NodeState::Running => "running",
            NodeState::Paused => "paused",
            NodeState::Ended => "stopped",
        }
    }
}

/// The argument that opens a node's endpoint for the SDK to the pages of all sites.
pub const ALL_ORIGINS: &str = "--rpc-cors=all";

/// Sets the further arguments with which the node in this folder starts from now on.
pub(super) fn set_arguments(dir: &Path, arguments: &[String]) -> io::Result<()> {
    fs::write(NodeDir::at(dir).arguments(), arguments.join("\n"))
}

/// Starts a node from its folder.
pub(super) fn start(network: &NetworkRecord, node: &NodeRecord) -> io::Result<Process> {
    if !network.nodes.iter().any(NodeRecord::is_running) {
        NetworkId::record(&network.dir)?;
    }

    network.sharing().prepare_start(node)?;

    let mut command = taonet(network)?;
    command.arg("node").arg("--dir").arg(&node.dir);
    if syncs::of(&network.dir) == Syncs::Off {
        command.arg("--no-sync");
    }

    let arguments = match fs::read_to_string(node.folder().arguments()) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        text => text.unwrap_or_default(),
    };
    command.args(arguments.lines());
    if network.folder().all_origins().is_set() && !arguments.contains(ALL_ORIGINS) {
        command.arg(ALL_ORIGINS);
    }

    Process::start(&mut command, &node.log)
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
                let client = record.connect().await?;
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

    let client = record.after_database_work(answer).await?.ok_or_else(|| record.ended_early())?;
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
    pub(super) async fn connected_to(&self, all: &[&NodeRecord]) -> Result<(), ApiError> {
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
pub(super) async fn reach(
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
pub(super) async fn pause_since(begun: Instant) {
    sleep(LONGEST_PAUSE.min(begun.elapsed() / 8)).await;
}

/// The error for nodes that have different blocks.
pub(super) fn disagreement(sentence: impl fmt::Display) -> ApiError {
    let remedy = "Run `taonet status` for details. Unless a node failed earlier, this is a bug: keep the network's \
        folder for a bug report.";
    ApiError::named(Code::Internal, ErrorName::Disagreement, sentence, remedy)
}

/// The error for a node that is still at block `at` when it should have reached `height`.
pub(super) fn late(name: &str, height: u64, at: u64, time_limit: Duration) -> ApiError {
    let sentence = format!("{name} did not reach block {height} within {time_limit:?}; it is at block {at}");
    ApiError::named(Code::Internal, ErrorName::NodeLate, sentence, "See `taonet status` and `taonet logs`.")
}

/// The error for a node or a neuron that is not running.
pub fn not_running(name: &str, log: &Path) -> ApiError {
    let remedy = format!("start it again: taonet net restart {name}");
    ApiError { remedy, ..failure_with_log(name, "it is not running", log) }
}

/// The error for a process that does not end even after SIGKILL.
pub(super) fn stuck(name: &str, log: &Path) -> ApiError {
    let remedy = "check whether an unresponsive disk or a debugger is blocking the process";
    ApiError { remedy: remedy.into(), ..failure_with_log(name, "its process did not exit", log) }
}

fn process(node: &NodeRecord) -> Result<Process, ApiError> {
    node.process.filter(Process::is_running).ok_or_else(|| not_running(&node.name, &node.log))
}

/// Kills a node (SIGKILL), so that it cannot write anything more.
///
/// # Errors
/// Fails if the node is not running, or does not end.
pub fn kill(node: &NodeRecord) -> Result<(), ApiError> {
    if !process(node)?.kill() {
        return Err(stuck(&node.name, &node.log));
    }

    note_kill(&node.log);
    Ok(())
}

/// Pauses a node (SIGSTOP); its connections stay open.
///
/// # Errors
/// Fails if the node is not running.
pub fn pause(node: &NodeRecord) -> Result<(), ApiError> {
    let paused = process(node)?.pause();
    if paused { Ok(()) } else { Err(node.failure("it exited before it could be paused")) }
}

/// Resumes a paused node (SIGCONT), and waits until it answers.
///
/// # Errors
/// Fails if the node is not running, or does not answer.
pub async fn resume(node: &NodeRecord) -> Result<Node, ApiError> {
    process(node)?.resume();
    connect(node).await
}

/// Stops a node if it runs, starts it from its folder, and waits until it answers.
///
/// # Errors
/// Fails if another process answers at the node's address, or if the node does not start or answer.
pub async fn restart(record: &mut NetworkRecord, index: usize) -> Result<Node, ApiError> {
    let system = |error| system_failure("failed to start a node", &error);
    let node = record.nodes.get(index).ok_or_else(|| system(ErrorKind::NotFound.into()))?;
    record.sharing().check_address()?;

    if !stop_all(node.process.as_slice()).is_empty() {
        return Err(stuck(&node.name, &node.log));
    }

    record.rebuild_deleted_nodes().map_err(system)?;

    // The node has stopped, so whatever answers now is another process, which clients would mistake for the node.
    if node.endpoint().connect().await.is_ok() {
        let address = node.api_access().0;
        let remedy = format!("stop the process listening on {address}, then restart the node");
        let check = format!("another process is listening on {address}");
        return Err(ApiError { remedy, ..node.failure(check) });
    }

    node.note_lost_database().map_err(system)?;
    let process = start(record, node).map_err(system)?;
    record.nodes[index].process = Some(process);
    record.write().map_err(system)?;
    connect(&record.nodes[index]).await
}

pub(super) const KILLED: &str = "killed by `taonet kill` (SIGKILL)";

/// Notes in the log of a process that `taonet kill` has ended it.
pub(super) fn note_kill(log: &Path) {
    // Without the line, `taonet status` still says that it was a signal.
    let _ = files::append(log).and_then(|mut log| writeln!(log, "{KILLED}"));
}

/// The last lines of a log; none if it cannot be read.
pub(super) fn tail(log: &Path, lines: usize) -> Vec<String> {
    File::open(log).and_then(|mut log| last_lines(&mut log, lines)).unwrap_or_default()
}
