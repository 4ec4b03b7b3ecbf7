//! Cleans up *unfinished* folders: those without a record, which a command leaves if it is killed while it creates or
//! removes a network.
//!
//! Such a folder is replaced or removed only if nobody has locked it, no process writes to it, and it has nothing that
//! taonet would not put there.

use super::{folders::remove_folder, record::Home, syncs::NO_SYNC};
use crate::network::{
    process::{OwnerLock, Writers},
    programs::home_copy,
};
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};
use taonet_node::files;

/// The names of folders that lie beside those of the networks.
pub(super) const RESERVED: [&str; 2] = ["keys", "logs"];

/// What a network's folder has besides its record and the folders of its nodes and neurons.
const ENTRIES: [&str; 25] = [
    "genesis.toml",
    "names",
    "names.new",
    "names.accounts",
    "names.accounts.new",
    "network.json.new",
    "supervisor.lock",
    "created.json",
    "created.json.new",
    "kept",
    "held.json",
    "removed.txt",
    ".turn",
    ".mined",
    ".copy",
    ".copy.lock",
    ".market",
    NO_SYNC,
    "listen.json",
    "all-origins",
    "last-branch",
    ".page",
    ".shim",
    home_copy::FOLDER,
    home_copy::MARKER,
];

/// The folder of a node or a neuron has one of these, unless it is empty.
const MEMBER_ENTRIES: [&str; 4] = ["key", "node.toml", "hotkeys", "db.lock"];

impl Home {
    /// Creates the folder of a new network. The caller keeps the returned lock until it has written the record.
    pub(crate) fn create_locked(&self, id: &str) -> io::Result<(PathBuf, File)> {
        self.remove_unfinished(id)?;
        let dir = self.create(id)?;
        let lock = File::open(&dir)?;
        lock.lock().map(|()| (dir, lock))
    }

    /// The names of the unfinished folders.
    pub(crate) fn unfinished(&self) -> Vec<String> {
        let all = self.folders().filter(|dir| lock_unfinished(dir).is_some());
        all.filter_map(|dir| Some(dir.file_name()?.to_str()?.to_owned())).collect()
    }

    /// Removes the folder with this name if it is unfinished, and returns whether it was.
    pub(crate) fn remove_unfinished(&self, id: &str) -> io::Result<bool> {
        let Some(dir) = self.folders().find(|dir| dir.file_name() == Some(id.as_ref())) else {
            return Ok(false);
        };
        let Some(_lock) = lock_unfinished(&dir) else { return Ok(false) };
        remove_folder(&dir).map(|()| true)
    }
}

/// Whether this is the name of a file that [`files::replace`] was writing.
fn is_temporary(name: &str) -> bool {
    name.starts_with(".taonet-") && name.ends_with(".new")
}

/// Locks the folder if it is unfinished and safe to remove. Returns `None` otherwise.
fn lock_unfinished(dir: &Path) -> Option<File> {
    let name = dir.file_name()?.to_str()?;

    // A network on several computers never has a record.
    let hash = name.strip_prefix("lab-").or(name.strip_prefix("joined-"));
    let is_of_hosts = hash.is_some_and(|hash| hash.len() == 8 && hex::decode(hash).is_ok());
    if is_of_hosts || name.contains('.') || RESERVED.contains(&name) {
        return None;
    }

    // A command that is still creating the network holds this lock.
    let lock = files::check_own_folder(dir).and_then(|()| File::open(dir)).ok()?;
    lock.try_lock().ok()?;

    // Never touch a folder that has anything of the user's.
    let is_ours = |entry: PathBuf| {
        ENTRIES.iter().any(|known| entry.ends_with(known))
            || entry.file_name().is_some_and(|name| is_temporary(&name.to_string_lossy()))
            || MEMBER_ENTRIES.iter().any(|known| entry.join(known).exists())
            || fs::read_dir(entry).is_ok_and(|mut entries| entries.next().is_none())
    };
    let is_unfinished = fs::read_dir(dir).ok()?.all(|entry| entry.is_ok_and(|entry| is_ours(entry.path())))
        && !OwnerLock::is_taken(dir)
        && Writers::below(&dir.canonicalize().ok()?).others().is_empty();
    is_unfinished.then_some(lock)
}
