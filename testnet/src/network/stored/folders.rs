//! The folders of nodes and neurons: their names, and how they are copied and removed.

use crate::network::{node::system_failure, programs::user_home};
use std::{collections::BTreeMap, fs, io, path::Path};
use taonet_node::ApiError;
use taonet_simulator::harness::keys::{self, KeyName};

/// The name of a file in the network's folder.
const RESERVED: &str = "names";

/// How often the copy of a database that keeps changing is tried.
const COPY_ATTEMPTS: usize = 200;

/// Checks the name of a node or a neuron, which is also the name of its folder.
pub(crate) fn check_name(name: &str) -> Result<(), String> {
    if RESERVED.eq_ignore_ascii_case(name) {
        return Err(format!("the name `{name}` has another meaning"));
    }
    let rule = || format!("invalid name `{}`: use up to 64 letters, digits, - and _", name.escape_debug());
    keys::uri(name, KeyName::Hot).map(drop).ok_or_else(rule)
}

pub(crate) fn unwritable(error: impl Into<io::Error>) -> ApiError {
    system_failure("the network's folder cannot be written", &error.into())
}

/// Removes the folder of a network, a node or a neuron, if it exists. What programs have saved in their homes is kept.
pub(crate) fn remove_folder(dir: &Path) -> io::Result<()> {
    user_home::rescue_below(dir)?;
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
                // The node has deleted an obsolete file.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                copied => drop(copied?),
            }
        }
    }
    Ok(())
}

/// Copies a database, even if its node is writing to it. The copy is what a crash would leave, which is consistent.
///
/// RocksDB only appends to its logs, and adds to its manifest before it deletes a file that was in use. So a copy is
/// whole if the manifest and the list of logs were the same before and after it.
pub(crate) fn copy_database(from: &Path, to: &Path) -> io::Result<()> {
    let version = || {
        let mut files = BTreeMap::new();
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            if name.starts_with("MANIFEST") {
                files.insert(name.clone(), fs::metadata(from.join(name)).ok().map(|file| file.len()));
            } else if name.ends_with(".log") {
                files.insert(name, None);
            }
        }
        io::Result::Ok(files)
    };
    for _ in 0..COPY_ATTEMPTS {
        remove_folder(to)?;
        let before = version()?;
        copy_folder(from, to)?;
        if version()? == before {
            return Ok(());
        }
    }
    Err(io::Error::other("the database changes faster than it can be copied; wait until the load has ended"))
}
