//! Starts, kills, pauses and restarts the nodes of a network.
//!
//! `start` only spawns the process. `restart` also waits until it answers, and stores the new process in the record.
//!
//! Rules:
//! 1. Signals are sent only to processes that are known to belong to this network (`process.rs`, rule 1).
//! 2. A function returns only when its effect is complete: a killed node has exited, a paused node has stopped, and a
//!    resumed or restarted node answers.
//! 3. A node is not started if another process answers at its address, because clients would mistake that process for
//!    the node.

use super::{plan::nodes::rebuild_deleted_nodes, processes::taonet};
use crate::{
    base::{KILLED, Process, not_running, process::stop_all, stuck, system_failure},
    disk::{NetworkRecord, NodeRecord, syncs},
    observe::{Node, node::connect},
};
use std::{
    fs,
    io::{self, ErrorKind, Write},
    path::Path,
    time::{SystemTime, UNIX_EPOCH},
};
use taonet_api::{ApiError, network_id::NetworkId};
use taonet_node::store::Syncs;
use taonet_support::files;

/// The argument that opens a node's endpoint for the SDK to the pages of all sites.
pub const ALL_ORIGINS: &str = "--rpc-cors=all";

/// Starts a node from its folder.
pub(crate) fn start(network: &NetworkRecord, node: &NodeRecord) -> io::Result<Process> {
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

    rebuild_deleted_nodes(record).map_err(system)?;

    // The node has stopped, so whatever answers now is another process, which clients would mistake for the node.
    if node.endpoint().connect().await.is_ok() {
        let address = node.api_access().0;
        let remedy = format!("stop the process listening on {address}, then restart the node");
        let check = format!("another process is listening on {address}");
        return Err(ApiError { remedy, ..node.failure(check) });
    }

    node.note_lost_database().map_err(system)?;
    note_restart(record).map_err(system)?;
    let process = start(record, node).map_err(system)?;
    record.nodes[index].process = Some(process);
    record.write().map_err(system)?;
    connect(&record.nodes[index]).await
}

/// Tells the shim that the SDK's nonces may count transactions which were lost with the node's mempool.
fn note_restart(network: &NetworkRecord) -> io::Result<()> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    fs::write(network.folder().last_restart(), now.as_millis().to_string())
}

/// Notes in the log of a process that `taonet kill` has ended it.
pub(super) fn note_kill(log: &Path) {
    // Without the line, `taonet status` still says that it was a signal.
    let _ = files::append(log).and_then(|mut log| writeln!(log, "{KILLED}"));
}
