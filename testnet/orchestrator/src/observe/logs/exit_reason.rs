//! Why a node or a neuron has ended, as far as its log tells.
//!
//! Only the parent of a process learns which signal ended it, and that parent has usually ended itself. But a process
//! logs its errors and its orderly end, and `taonet kill` adds a line. If the log has none of these, it was a signal.

use crate::{
    base::{KILLED, Process, process::signal_name, tail},
    disk::{NeuronRecord, NodeRecord, ServiceRecord},
};
use taonet_support::log_marks;

const STOPPED: &str = "asked to stop (SIGTERM or SIGINT)";

/// How many lines from the end of a log are searched.
const LINES: usize = 200;

/// Why the node has ended; `None` if it runs.
pub fn of_node(node: &NodeRecord) -> Option<String> {
    if node.is_running() {
        return None;
    }
    if let Some(reason) = of_log(&tail(&node.log, LINES)) {
        return Some(reason);
    }

    Some(match node.process.as_ref().and_then(Process::signal_that_ended) {
        Some(number) => format!("killed by {}", signal_name(number)),
        None => {
            "killed by a signal, with no error logged: SIGKILL (kill -9, out of memory, power loss) or a crash"
                .into()
        }
    })
}

/// Why the neuron has ended; `None` if it runs, has finished, or has left no reason.
pub fn of_neuron(neuron: &NeuronRecord) -> Option<String> {
    if neuron.is_running() || neuron.is_finished() {
        return None;
    }
    if neuron.is_killed() {
        return Some(KILLED.to_owned());
    }

    let log = tail(&neuron.log, LINES);
    match of_wrapper(&log) {
        // A built-in neuron logs no start, so only the end of the log is known to belong to its last run.
        None if neuron.is_built_in() => of_log(&log[log.len().saturating_sub(6)..]),
        reason => reason,
    }
}

/// Like [`of_neuron`], for a service.
pub fn of_service(service: &ServiceRecord) -> Option<String> {
    if service.is_running_or_finished() || service.folder().not_started().is_set() {
        return None;
    }
    if service.folder().killed().is_set() {
        return Some(KILLED.to_owned());
    }
    of_wrapper(&tail(&service.log, LINES))
}

/// The wrapper of a custom program writes a last line that says how the program has ended.
fn of_wrapper(log: &[String]) -> Option<String> {
    match log {
        [.., before, last] if last.starts_with(ENDED) => Some(format!("{last}, after: {}", before.trim())),
        [last] if last.starts_with(ENDED) => Some(last.clone()),
        _ => None,
    }
}

/// The last reason that a log gives, unless the process has started again after it.
fn of_log(log: &[String]) -> Option<String> {
    // A node logs this line at each start, so anything before it belongs to an earlier run.
    let last_run = log.iter().enumerate().rev().take_while(|(_, line)| !line.contains(log_marks::STARTED));

    for (index, line) in last_run {
        if line.starts_with(log_marks::ERROR) || line.contains("panicked at") {
            // The message may go on for a few lines. Leave out the hint that follows it.
            let more = log[index + 1..].iter().take(4).take_while(|line| !line.starts_with(log_marks::HINT));
            return Some(more.fold(line.clone(), |text, line| text + " " + line.trim()));
        } else if line == KILLED {
            return Some(line.clone());
        } else if line.rsplit_once(' ').is_some_and(|(_, word)| word == log_marks::STOPPING) {
            return Some(STOPPED.to_owned());
        }
    }
    None
}

/// The beginning of the wrapper's last line in the log.
pub(crate) const ENDED: &str = "the program has ended";
