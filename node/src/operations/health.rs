//! Decides whether a network is healthy. `taonet status`, `/health`, the metric `taonet_well`, the log, `taonet top`
//! and the web page all show the result of one function, [`HealthSnapshot::verdict`].
//!
//! Each node reports its own [`Facts`]. A [`HealthSnapshot`] collects the facts of several nodes: a node asks its peers
//! (`monitor.rs`), and the command line asks the nodes of its network directly. The command line also adds what it
//! reads from their folders and processes ([`Recorded`]). The [`Verdict`] lists each [`Problem`] with a way to fix it.

mod absences;
mod dials;
mod distant;
mod facts;
mod lost_quorum;
mod problem;
mod progress;
mod request;
mod snapshot;
mod verdict;
mod versions;

pub(crate) mod jail;
pub(crate) mod key_check;
pub(crate) mod monitor;
pub(crate) mod observer;

#[cfg(test)]
mod tests;

pub use absences::describe_quorum;
pub use facts::Facts;
pub use lost_quorum::Copies;
pub use problem::{Kind, Problem, Verdict};
pub use request::AskFacts;
pub use snapshot::{HealthSnapshot, Member, Process, Recorded};

use crate::{Error, config::DATABASE_NAME};
use std::{fs, io::ErrorKind, path::Path};
use taonet_support::files;

/// The paths at which a node's API serves an encoded [`HealthSnapshot`]. The first has only the node's own facts, and
/// the second also those of its peers.
pub(crate) const FACTS_PATHS: [&str; 2] = ["/health/own-facts", "/health/all-facts"];

/// A marker file in a node's folder. It exists if the node's last run ended because its database is unusable.
const NEEDS_SYNC: &str = "needs-sync";

/// Whether the node in this folder exited because its database is unusable.
pub fn needs_sync(dir: &Path) -> bool {
    dir.join(NEEDS_SYNC).exists()
}

/// What that file says if the node has met another history than its own.
const OTHER_HISTORY: &[u8] = b"another history\n";

/// Whether the node in this folder exited because its peers have another history.
pub fn met_other_history(dir: &Path) -> bool {
    fs::read(dir.join(NEEDS_SYNC)).is_ok_and(|reason| reason == OTHER_HISTORY)
}

/// Updates the marker file of [`needs_sync`]. `end` is the error with which the node exits, or `None` when it starts.
pub(crate) fn note_end(dir: &Path, end: Option<&Error>) {
    let file = dir.join(NEEDS_SYNC);
    let noted = match end {
        Some(error) if error.end_of_own_history().is_some() => files::replace(&file, OTHER_HISTORY),
        Some(Error::Corrupt { .. } | Error::Halted { .. }) => files::replace(&file, b""),
        Some(Error::Process(taonet_api::Error::Config(cause))) if cause.file == dir.join(DATABASE_NAME) => {
            files::replace(&file, b"")
        }
        Some(_) => Ok(()),
        None if file.exists() => fs::remove_file(&file),
        None => Ok(()),
    };

    if let Err(error) = noted
        && error.kind() != ErrorKind::NotFound
    {
        tracing::warn!("failed to write {}: {error}", file.display());
    }
}
