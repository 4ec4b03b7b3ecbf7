//! Creates and removes folders that are provably taonet's. The home folder may hold anything else besides them.
//!
//! Rules:
//! 1. A folder gets a marker before any other file, and loses it last. So whatever a killed command leaves is marked.
//! 2. Only a marked folder is cleaned up. Its name and its contents prove nothing.
//! 3. A network of an earlier release has no marker. Its record identifies it, so it is marked when it is deleted.

use super::folders::make_writable;
use crate::{
    base::{Marker, NetworkDir},
    disk::programs::{isolation::saved_work::SavedWork, user_home},
};
use std::{
    fs::{self, DirBuilder, File},
    io::{self, ErrorKind},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};
use taonet_support::files;

pub(crate) fn is_ours(dir: &Path) -> bool {
    files::check_own_folder(dir).is_ok() && Marker::of_ownership(dir).is_set()
}

pub(crate) fn mark(dir: &Path) -> io::Result<()> {
    // `Marker::set` would write a temporary file first.
    match File::create_new(Marker::of_ownership(dir).path()) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
        _ => Ok(()),
    }
}

/// The folders in `parent` that taonet has created.
pub(crate) fn folders_in(parent: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|dir| is_ours(dir))
}

/// Returns a marked folder at `wanted`, and creates it if necessary. If something else is there, the name gets a
/// number.
pub(crate) fn create_or_reuse(wanted: &Path) -> io::Result<PathBuf> {
    let numbered = (2..u32::MAX).map(|number| wanted.with_added_extension(number.to_string()));
    let mut candidates = [wanted.to_owned()].into_iter().chain(numbered);
    let dir = candidates
        .find(|dir| is_ours(dir) || dir.symlink_metadata().is_err())
        .ok_or(ErrorKind::AlreadyExists)?;

    DirBuilder::new().recursive(true).mode(0o700).create(&dir)?;
    mark(&dir)?;
    Ok(dir)
}

/// Deletes a network's folder for good, if it exists. What programs have saved is kept.
pub(crate) fn remove_network(dir: &Path) -> io::Result<()> {
    make_writable(dir);
    user_home::rescue_below(dir)?;
    SavedWork::of_network(&NetworkDir::at(dir)).rescue()?;

    // On a full disk the marker cannot be written, and then the removal matters more.
    let _ = mark(dir);
    // Without its record, the rest is never mistaken for a whole network.
    unless_missing(fs::remove_file(NetworkDir::at(dir).record()))?;
    unless_missing(remove_with_marker_last(dir))
}

fn remove_with_marker_last(dir: &Path) -> io::Result<()> {
    let marker = Marker::of_ownership(dir);
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            unless_missing(fs::remove_dir_all(entry.path()))?;
        } else if entry.path() != marker.path() {
            unless_missing(fs::remove_file(entry.path()))?;
        }
    }
    fs::remove_dir_all(dir)
}

/// Another command may be removing the same folder.
fn unless_missing(removed: io::Result<()>) -> io::Result<()> {
    match removed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}
