//! Starts the nodes of a network, connects to them, compares them, and kills, pauses or restarts them.
//!
//! Rules:
//! 1. A network is up when every node answers, and at height [`HEIGHT`] all have the same block and state root. If its
//!    blocks are held, it is up when its nodes are connected.
//! 2. A check that fails after [`TIMEOUT`] is a [`NetworkError`] with the node, the check, and the node's last log
//!    lines.
//! 3. Only processes that are known to be this network's are signaled ([`super::process`], rule 1).
//! 4. A function returns when its effect is complete: a killed node is gone, a paused one is stopped, a resumed or
//!    restarted one answers.
//! 5. A node is not started where another process answers: clients would take that process for the node.

use super::{
    process::{Process, stop_all},
    record::{NodeRecord, Record, taonet},
};
use std::{
    fmt,
    fs::File,
    io::{self, ErrorKind},
    path::Path,
    time::Duration,
};
use taonet_node::{ApiError, client::Client, error::EXIT_IN_USE, proto::Block, telemetry::last_lines};
use tokio::time::{sleep, timeout};

/// Two blocks show that the chain continues, not only that it started.
pub const HEIGHT: u64 = 2;

/// How long a node may take for one check; many times what a busy computer needs.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// The time between attempts to connect to a node that does not listen yet.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// How long one attempt may take: another process at the address may never answer.
const ATTEMPT_TIME: Duration = Duration::from_secs(1);

/// The number of log lines in an error.
const LOG_LINES: usize = 20;

/// A check that a node, a neuron or this computer did not pass.
#[derive(Debug, Default)]
pub struct NetworkError {
    /// The node or neuron.
    pub name: String,
    /// The expected and the actual result.
    pub check: String,
    /// Its last log lines.
    pub log_tail: Vec<String>,
    /// A special remedy, if there is one.
    pub remedy: Option<String>,
    /// Whether another process uses a port that the node needs: then the network can be planned again.
    pub port_taken: bool,
}

impl NetworkError {
    /// A failed check of the process that writes to `log`.
    pub fn new(name: &str, check: impl fmt::Display, log: &Path) -> NetworkError {
        let log_tail = File::open(log).and_then(|mut log| last_lines(&mut log, LOG_LINES));
        NetworkError {
            name: name.to_owned(),
            check: check.to_string(),
            log_tail: log_tail.unwrap_or_default(),
            ..NetworkError::default()
        }
    }

    /// A failed check of a node.
    pub fn of(node: &NodeRecord, check: impl fmt::Display) -> NetworkError {
        NetworkError::new(&node.name, check, &node.log)
    }

    /// An error of the operating system.
    pub fn of_system(what: &str, error: &io::Error) -> NetworkError {
        let check = format!("{what}: {error}");
        NetworkError { name: "this computer".to_owned(), check, ..NetworkError::default() }
    }

    /// The same error with something to try.
    pub fn with_remedy(self, remedy: impl Into<String>) -> NetworkError {
        NetworkError { remedy: Some(remedy.into()), ..self }
    }
}

impl From<ApiError> for NetworkError {
    fn from(error: ApiError) -> NetworkError {
        let (check, remedy) = (error.sentence, Some(error.remedy));
        NetworkError { name: "the network".to_owned(), check, remedy, ..NetworkError::default() }
    }
}

impl fmt::Display for NetworkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name, self.check)?;
        self.log_tail.iter().try_for_each(|line| write!(f, "\n    {line}"))
    }
}

/// A node and the connection to it.
#[derive(Clone)]
#[allow(missing_docs)]
pub struct Node {
    pub record: NodeRecord,
    pub client: Client,
}

/// The block that all nodes have in common.
#[derive(Clone, Debug, Default)]
#[allow(missing_docs)]
pub struct CommonBlock {
    pub height: u64,
    pub hash: String,
    pub state_root: String,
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

/// Starts a node from its folder.
pub(super) fn start(network: &Record, node: &NodeRecord) -> io::Result<Process> {
    let mut command = taonet(network)?;
    command.arg("node").arg("--dir").arg(&node.dir);
    Process::start(&mut command, &node.log)
}

/// Connects to a node that was just started. Fails as soon as its process has ended, even if another process answers.
///
/// # Errors
/// If the process ended, or does not answer.
pub async fn connect(record: &NodeRecord) -> Result<Node, NetworkError> {
    let answer = timeout(TIMEOUT, async {
        loop {
            // A node listens before it opens its database and its port for peers, which can still fail.
            let asked = async {
                let client = record.connect().await?;
                client.status().await.map(|_| client)
            };
            let client = timeout(ATTEMPT_TIME, asked).await;
            if !record.process.is_some_and(|process| process.is_running()) {
                return None;
            }
            if let Ok(Ok(client)) = client {
                return Some(client);
            }
            sleep(POLL_INTERVAL).await;
        }
    });
    match answer.await {
        Ok(Some(client)) => Ok(Node { record: record.clone(), client }),
        Ok(None) => {
            let exit_code = record.process.and_then(|process| process.exit_code());
            let port_taken = exit_code == Some(EXIT_IN_USE.into());
            Err(NetworkError {
                port_taken,
                ..NetworkError::of(record, "the process ended before it answered")
            })
        }
        Err(_) => Err(NetworkError::of(record, format!("no answer at {} in {TIMEOUT:?}", record.rpc))),
    }
}

/// Waits until every node is connected to all others.
///
/// # Errors
/// The first node that is not, in time.
pub async fn connected(nodes: &[Node]) -> Result<(), NetworkError> {
    for node in nodes {
        let failed =
            |fault: ApiError| NetworkError::of(&node.record, format!("request for its peers: {fault}"));
        let waiting = async {
            while (node.client.status().await.map_err(failed)?.peers as usize) < nodes.len() - 1 {
                sleep(POLL_INTERVAL).await;
            }
            Ok(())
        };
        let alone =
            || NetworkError::of(&node.record, format!("not connected to all other nodes in {TIMEOUT:?}"));
        timeout(TIMEOUT, waiting).await.unwrap_or_else(|_| Err(alone()))?;
    }
    Ok(())
}

/// Waits until every node has the block at `height`, and checks that it is the same one.
///
/// # Errors
/// The first node that is late, gone, or has another block.
pub async fn agree(nodes: &[Node], height: u64, time_limit: Duration) -> Result<CommonBlock, NetworkError> {
    let mut agreement: Option<CommonBlock> = None;
    for node in nodes {
        let block = block_of(node, height, time_limit).await?;
        let seen = CommonBlock { height, hash: block.hash, state_root: block.state_root };
        match &agreement {
            None => agreement = Some(seen),
            Some(first) if (&first.hash, &first.state_root) == (&seen.hash, &seen.state_root) => {}
            Some(first) => {
                let check = format!(
                    "at block {height} it has {} with state root {}; {} has {} with {}",
                    seen.hash, seen.state_root, nodes[0].record.name, first.hash, first.state_root
                );
                return Err(NetworkError::of(&node.record, check));
            }
        }
    }
    agreement.ok_or_else(|| NetworkError::of_system("no nodes", &ErrorKind::NotFound.into()))
}

async fn block_of(node: &Node, height: u64, time_limit: Duration) -> Result<Block, NetworkError> {
    let failed =
        |fault: ApiError| NetworkError::of(&node.record, format!("request for block {height}: {fault}"));
    match timeout(time_limit, node.client.wait_for_height(height)).await {
        Ok(result) => result.map_err(failed)?,
        Err(_) => {
            let at = node.client.status().await.map_or(0, |status| status.height);
            let check = format!("block {height} expected within {time_limit:?}, it is at block {at}");
            return Err(NetworkError::of(&node.record, check));
        }
    };
    node.client.block_at(height).await.map_err(failed)
}

/// The error of a node or a neuron without a process.
pub fn not_running(name: &str, log: &Path) -> NetworkError {
    NetworkError::new(name, "it does not run", log)
        .with_remedy(format!("start it again: taonet net restart {name}"))
}

pub(super) fn stuck(name: &str, log: &Path) -> NetworkError {
    let remedy = "find out what blocks it: a disk that does not answer, or a debugger";
    NetworkError::new(name, "its process does not end", log).with_remedy(remedy)
}

fn process(node: &NodeRecord) -> Result<Process, NetworkError> {
    node.process.filter(Process::is_running).ok_or_else(|| not_running(&node.name, &node.log))
}

/// Ends a node immediately (SIGKILL): it can write nothing more.
///
/// # Errors
/// If it does not run, or does not end.
pub fn kill(node: &NodeRecord) -> Result<(), NetworkError> {
    if process(node)?.kill() { Ok(()) } else { Err(stuck(&node.name, &node.log)) }
}

/// Pauses a node (SIGSTOP); its connections stay open.
///
/// # Errors
/// If it does not run.
pub fn pause(node: &NodeRecord) -> Result<(), NetworkError> {
    let paused = process(node)?.pause();
    if paused { Ok(()) } else { Err(NetworkError::of(node, "it ended before it could be paused")) }
}

/// Resumes a paused node (SIGCONT), and waits until it answers.
///
/// # Errors
/// If it does not run, or does not answer.
pub async fn resume(node: &NodeRecord) -> Result<Node, NetworkError> {
    process(node)?.resume();
    connect(node).await
}

/// Stops a node if it runs, starts it from its folder, and waits until it answers.
///
/// # Errors
/// If another process answers at its address (rule 5), or the node does not start or answer.
pub async fn restart(record: &mut Record, index: usize) -> Result<Node, NetworkError> {
    let system = |error| NetworkError::of_system("a node could not be started", &error);
    let node = record.nodes.get(index).ok_or_else(|| system(ErrorKind::NotFound.into()))?;
    if !stop_all(&node.process.into_iter().collect::<Vec<_>>()).is_empty() {
        return Err(stuck(&node.name, &node.log));
    }
    if node.connect().await.is_ok() {
        let address = node.api_access().0;
        let remedy = format!("end the process that listens at {address}, then restart the node");
        let check = format!("another process answers at {address}");
        return Err(NetworkError::of(node, check).with_remedy(remedy));
    }
    let process = start(record, node).map_err(system)?;
    record.nodes[index].process = Some(process);
    record.write().map_err(system)?;
    connect(&record.nodes[index]).await
}
