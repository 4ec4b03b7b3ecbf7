//! Decides whether a network is well. `taonet status`, `/health`, the metric `taonet_well`, the log, `taonet top` and
//! the page all show the result of one function, [`HealthSnapshot::verdict`].
//!
//! Each node tells its [`Facts`]. A node asks its peers for theirs (`monitor.rs`). The command line asks the nodes of
//! its network itself, and adds what only their folders and processes tell ([`Recorded`]).

mod absences;
mod facts;
mod lost_quorum;
mod problem;
mod progress;
mod snapshot;
mod verdict;

pub(crate) mod monitor;
pub(crate) mod observer;

#[cfg(test)]
mod tests;

pub use absences::describe_quorum;
pub use facts::Facts;
pub use lost_quorum::Copies;
pub use problem::{Kind, NO_QUORUM, Problem, Verdict};
pub use snapshot::{HealthSnapshot, Member, Process, Recorded};

use crate::{Error, config::DATABASE_NAME, system::files};
use std::{fs, io::ErrorKind, path::Path};

/// The paths at which a node's API serves an encoded [`HealthSnapshot`]: with its own facts, and with its peers' too.
pub(crate) const FACTS_PATHS: [&str; 2] = ["/health/own-facts", "/health/all-facts"];

/// The file in the folder of a node whose last run has ended because it cannot go on with its database.
const NEEDS_SYNC: &str = "needs-sync";

/// Whether the node in this folder has ended because it cannot go on with its database.
pub fn needs_sync(dir: &Path) -> bool {
    dir.join(NEEDS_SYNC).exists()
}

/// Keeps [`needs_sync`] true. `end` is the error with which the node ends, and `None` when it starts.
pub(crate) fn note_end(dir: &Path, end: Option<&Error>) {
    let file = dir.join(NEEDS_SYNC);
    let noted = match end {
        Some(Error::Corrupt { .. } | Error::Halted { .. }) => files::replace(&file, b""),
        Some(Error::Config { file: cause, .. }) if *cause == dir.join(DATABASE_NAME) => {
            files::replace(&file, b"")
        }
        Some(_) => Ok(()),
        None if file.exists() => fs::remove_file(&file),
        None => Ok(()),
    };
    if let Err(error) = noted
        && error.kind() != ErrorKind::NotFound
    {
        tracing::warn!("cannot write {}: {error}", file.display());
    }
}
