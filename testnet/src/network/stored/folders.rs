//! The folders of nodes and neurons: their names, and how they are copied and removed.

use crate::network::node::system_failure;
use std::{fs, io, path::Path};
use taonet_node::ApiError;
use taonet_simulator::harness::keys::{self, KeyName};

/// Names that mean something else: a word of `taonet kill`, and a file in the network's folder.
const RESERVED: [&str; 2] = ["all", "names"];

/// Checks the name of a node or a neuron, which is also the name of its folder.
pub(crate) fn check_name(name: &str) -> Result<(), String> {
    if RESERVED.iter().any(|reserved| reserved.eq_ignore_ascii_case(name)) {
        return Err(format!("the name `{name}` has another meaning"));
    }
    let rule = || format!("invalid name `{}`: use up to 64 letters, digits, - and _", name.escape_debug());
    keys::uri(name, KeyName::Hot).map(drop).ok_or_else(rule)
}

pub(crate) fn unwritable(error: impl Into<io::Error>) -> ApiError {
    system_failure("the network's folder cannot be written", &error.into())
}

/// Removes a folder, if it exists.
pub(crate) fn remove_folder(dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Copies a folder with databases. RocksDB's `.sst` files never change, so they are linked instead.
pub(crate) fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if entry.file_type()?.is_dir() {
            copy_folder(&from, &to)?;
        } else if from.extension().is_none_or(|extension| extension != "sst")
            || fs::hard_link(&from, &to).is_err()
        {
            match fs::copy(&from, &to) {
                // The node was deleting an obsolete file when it was paused.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                copied => drop(copied?),
            }
        }
    }
    Ok(())
}
