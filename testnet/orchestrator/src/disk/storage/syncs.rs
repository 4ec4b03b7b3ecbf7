//! Supports `taonet up --no-sync`, with which a network does not wait for its writes to reach the disk (`fsync`).
//!
//! Rules:
//! 1. Such a network has a marker file, so nodes that are restarted or added do not sync either.
//! 2. If the network stops and its folder stays, the folder is synced and loses that file. If the network was killed,
//!    that happens when it is resumed. So the option never outlasts one run.

use crate::base::NetworkDir;
use std::{
    fs::{self, File},
    io::{self, ErrorKind, Write},
    os::unix::fs::OpenOptionsExt,
    path::Path,
};
use taonet_api::secrets;
use taonet_chain::Keypair;
use taonet_node::store::Syncs;

/// Whether the network in this folder syncs.
pub(crate) fn of(network: &Path) -> Syncs {
    if NetworkDir::at(network).no_sync().is_set() { Syncs::Off } else { Syncs::On }
}

/// Chooses whether a network syncs, while none of its processes runs.
pub fn set(network: &Path, wanted: Syncs) -> io::Result<()> {
    match (of(network), wanted) {
        (Syncs::On, Syncs::Off) => NetworkDir::at(network).no_sync().set(),
        (Syncs::Off, Syncs::On) => {
            sync_contents(network)?;
            NetworkDir::at(network).no_sync().clear()?;

            // Also sync the entries of the network's folder and of its parent.
            network.ancestors().take(2).try_for_each(sync)
        }
        _ => Ok(()),
    }
}

/// Syncs a folder of a network with all that it has, unless the network does not sync.
pub(crate) fn sync_folder(network: &Path, dir: &Path) -> io::Result<()> {
    if of(network) == Syncs::Off {
        return Ok(());
    }
    sync_contents(dir)?;
    sync(dir)
}

/// Syncs all files and folders below `dir`. Follows no link.
fn sync_contents(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let path = entry.path();
        let kind = entry.file_type()?;
        if kind.is_dir() {
            unless_forbidden(sync_contents(&path))?;
        }
        if kind.is_dir() || kind.is_file() {
            sync(&path)?;
        }
    }
    Ok(())
}

fn sync(path: &Path) -> io::Result<()> {
    unless_forbidden(File::open(path).and_then(|file| file.sync_all()))
}

/// Ignores a permission error. A custom program may leave files that this user cannot open, and the network does not
/// need them.
fn unless_forbidden(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => Ok(()),
        result => result,
    }
}

/// Writes the key of one of a network's nodes or neurons.
pub(crate) fn save_key(network: &Path, file: &Path, key: &Keypair) -> io::Result<()> {
    match of(network) {
        Syncs::On => secrets::save_key(file, key),
        Syncs::Off => File::options()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(file)
            .and_then(|mut file| writeln!(file, "{}", hex::encode(key.seed()))),
    }
}
