//! Errors that end a process. Each error has a message, a suggestion of what to try, and an exit code.

use std::{
    io::{self, Write},
    path::{Path, PathBuf},
    process::ExitCode,
};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{Code, Hash, text::places};
use taonet_support::{
    files::{self, FileError},
    report::{
        EXIT_CONFIG, EXIT_IN_USE, EXIT_STORAGE, NO_SPACE, remedy_for_full_disk, remedy_for_open_files, report,
    },
    streams,
};

/// Prints the error that ends a process, if there is one, and returns the exit code.
pub(crate) fn exit_code(result: Result<(), Error>) -> ExitCode {
    let Err(error) = result else { return ExitCode::SUCCESS };
    let _ = write!(streams::stderr(), "{}", report(&error.to_string(), &error.remedy()));
    ExitCode::from(error.exit_code())
}

/// Why a node does not start, or stops.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs)]
pub enum Error {
    /// A file, an address or a call to the operating system has failed, as it could for a neuron.
    #[error(transparent)]
    Process(#[from] taonet_api::Error),
    /// The directory holds the blocks of another network.
    #[error(
        "{} belongs to another network: its genesis is {}, but this node's genesis is {}",
        dir.display(), found.short(), expected.short()
    )]
    OtherNetwork { dir: PathBuf, found: Hash, expected: Hash },
    /// The database was written by another version of the program and has a different format.
    #[error(
        "{} has database format {found}, written by {}; this is taonet {}, which writes format {expected}",
        dir.display(), crate::store::writer(dir), env!("CARGO_PKG_VERSION")
    )]
    OtherFormat { dir: PathBuf, found: u32, expected: u32 },
    /// Another process has opened the database.
    #[error("another node is running from {}", dir.display())]
    InUse { dir: PathBuf },
    /// The files of the database are damaged, or this program did not write them.
    #[error("the database in {} is corrupt: {detail}", dir.display())]
    Corrupt { dir: PathBuf, detail: String },
    /// The disk is too full for the next block.
    #[error(
        "only {free_mib} {} of {}; the node needs at least {needed_mib} MiB free",
        NO_SPACE,
        dir.display()
    )]
    NoSpace { dir: PathBuf, free_mib: u64, needed_mib: u64 },
    /// The operating system refused an operation of the database.
    #[error("cannot use the database in {}: {detail}", dir.display())]
    Storage { dir: PathBuf, detail: String },
    /// The peer-to-peer network cannot start.
    #[error("failed to connect to peers: {0}")]
    Peers(#[from] taonet_p2p::Error),
    /// An invariant of the economy is violated after a block. Invariants are checked only with `--check-invariants`.
    #[error("an invariant was violated after block {height}: {violation}")]
    Invariant { height: u64, violation: taonet_chain::Violation },
    /// The authorities decided a block that this node finds invalid. This node has a different state or runs a
    /// different program.
    #[error("the authorities finalized block {height}, but {}", why_halted(reason))]
    Halted { height: u64, reason: taonet_chain::BlockError },
    /// The driver's thread has ended because of a bug, or of a state that this program did not write.
    #[error("internal error: {0}")]
    Driver(String),
}

fn why_halted(reason: &taonet_chain::BlockError) -> String {
    match reason {
        taonet_chain::BlockError::NotNext => {
            "it belongs to a different history than this node's blocks".to_owned()
        }
        _ => format!("this node cannot execute it: {reason}"),
    }
}

impl Error {
    /// The height of the node's last block, if it has stopped because the next one has another parent.
    pub(crate) fn end_of_own_history(&self) -> Option<u64> {
        match self {
            Error::Halted { height, reason: taonet_chain::BlockError::NotNext } => {
                Some(height.saturating_sub(1))
            }
            _ => None,
        }
    }

    pub(crate) fn config(file: &Path, sentence: impl ToString, remedy: impl Into<String>) -> Error {
        Error::config_at(file, None, sentence, remedy)
    }

    pub(crate) fn config_at(
        file: &Path,
        line: Option<usize>,
        sentence: impl ToString,
        remedy: impl Into<String>,
    ) -> Error {
        taonet_api::Error::config_at(file, line, sentence, remedy).into()
    }

    /// An error in the value of a TOML file at a path such as `p2p.peers.2`.
    pub(crate) fn config_key(file: &Path, path: &str, sentence: impl ToString, remedy: &str) -> Error {
        let line = files::read(file).ok().and_then(|text| places::line_of(&text, path));
        Error::config_at(file, line, sentence, remedy)
    }

    pub(crate) fn system(doing: &'static str, source: io::Error) -> Error {
        taonet_api::Error::System { doing, source }.into()
    }

    pub(crate) fn storage(dir: &Path, error: impl ToString) -> Error {
        Error::Storage { dir: dir.into(), detail: error.to_string() }
    }

    /// What to try.
    pub fn remedy(&self) -> String {
        if let Some(remedy) = remedy_for_open_files(&self.to_string()) {
            return remedy.into();
        }

        let remedy = match self {
            Error::Process(error) => error.remedy(),
            Error::OtherNetwork { dir, .. } => {
                return format!(
                    "use the genesis that the database was created with, or, if this one is correct, move {} aside",
                    dir.display()
                );
            }
            Error::OtherFormat { .. } => {
                "use the program version that wrote the database, or move the directory aside and sync again"
            }
            Error::InUse { .. } => "stop that node, or start this one from another directory",
            Error::Corrupt { dir, .. } => {
                return format!(
                    "move {} aside and start the node again: it will sync the blocks from its peers",
                    dir.display()
                );
            }
            Error::NoSpace { .. } => {
                "free some disk space and start the node again: it will resume from its last block"
            }
            Error::Storage { detail, .. } if remedy_for_full_disk(detail).is_some() => {
                "the disk is full: free some space, then start again"
            }
            Error::Storage { .. } => {
                "check that the directory exists, is writable and is on a healthy disk, then start again"
            }
            Error::Peers(_) => {
                "choose different [p2p] listen addresses in node.toml, or stop the process that uses them"
            }
            Error::Invariant { .. } => {
                "stop all nodes of the network and keep their directories for a bug report; without \
                 --check-invariants a node keeps running"
            }
            Error::Halted { reason: taonet_chain::BlockError::NotTrusted, .. } => {
                "check --trust; if that block is correct, a peer sent a forged history: move the database aside and \
                 sync from other peers"
            }
            Error::Halted { reason: taonet_chain::BlockError::NotNext, .. } => {
                "some nodes' folders were probably deleted or restored from a backup. Both histories are kept. \
                 Decide which to use. On each node that has the other one, move the `db` folder aside \
                 and start the node again"
            }
            Error::Halted { .. } => {
                "run the same version of taonet as the other nodes; if you already do, move the `db` folder out of \
                 the node's directory and start the node again: it will sync the chain from its peers"
            }
            Error::Driver(_) => "keep the log for a bug report, move the database aside and sync again",
        };
        remedy.into()
    }

    /// The exit code of a process that ends with this error.
    pub fn exit_code(&self) -> u8 {
        match self {
            Error::Process(error) => error.exit_code(),
            Error::InUse { .. } | Error::Peers(taonet_p2p::Error::PortTaken { .. }) => EXIT_IN_USE,
            Error::OtherNetwork { .. } | Error::Peers(_) => EXIT_CONFIG,
            Error::OtherFormat { .. }
            | Error::Corrupt { .. }
            | Error::NoSpace { .. }
            | Error::Storage { .. }
            | Error::Invariant { .. }
            | Error::Halted { .. }
            | Error::Driver(_) => EXIT_STORAGE,
        }
    }
}

impl From<FileError> for Error {
    fn from(error: FileError) -> Error {
        Error::Process(error.into())
    }
}

impl From<Error> for ApiError {
    fn from(error: Error) -> ApiError {
        let name = match error {
            Error::Process(error) => return error.into(),
            Error::OtherNetwork { .. }
            | Error::OtherFormat { .. }
            | Error::InUse { .. }
            | Error::Corrupt { .. }
            | Error::NoSpace { .. }
            | Error::Storage { .. } => ErrorName::Storage,
            Error::Peers(_) | Error::Invariant { .. } | Error::Halted { .. } | Error::Driver(_) => {
                ErrorName::Internal
            }
        };
        ApiError::named(Code::Internal, name, &error, &error.remedy())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn too_many_open_files_are_not_blamed_on_the_disk() {
        let error =
            Error::storage("db".as_ref(), "IO error: While open a file: db/12.sst: Too many open files");
        assert!(error.remedy().contains("ulimit -Hn"), "{}", error.remedy());
    }
}
