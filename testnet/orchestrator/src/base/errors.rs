//! Builds the errors of a network, of its members and of this computer.

use std::{fmt, fs::File, io, path::Path};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::Code;
use taonet_support::{
    logging::last_lines,
    report::{remedy_for_full_disk, remedy_for_open_files},
};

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
pub(crate) fn failure_with_log(name: &str, check: impl fmt::Display, log: &Path) -> ApiError {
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
pub(crate) fn request_failure(error: ApiError) -> ApiError {
    ApiError { remedy: error.remedy, ..failure("the network", error.sentence) }
}

pub(crate) fn unwritable(error: impl Into<io::Error>) -> ApiError {
    system_failure("failed to write to the network's folder", &error.into())
}

/// The error for a node or a neuron that is not running.
pub fn not_running(name: &str, log: &Path) -> ApiError {
    let remedy = format!("start it again: taonet net restart {name}");
    ApiError { remedy, ..failure_with_log(name, "it is not running", log) }
}

/// The error for a process that does not end even after SIGKILL.
pub(crate) fn stuck(name: &str, log: &Path) -> ApiError {
    let remedy = "check whether an unresponsive disk or a debugger is blocking the process";
    ApiError { remedy: remedy.into(), ..failure_with_log(name, "its process did not exit", log) }
}

/// The line that `taonet kill` adds to the log of a node.
pub(crate) const KILLED: &str = "killed by `taonet kill` (SIGKILL)";

/// The last lines of a log; none if it cannot be read.
pub(crate) fn tail(log: &Path, lines: usize) -> Vec<String> {
    File::open(log).and_then(|mut log| last_lines(&mut log, lines)).unwrap_or_default()
}
