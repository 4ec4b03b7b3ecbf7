//! Tells whether a file has changed without reading it, by its size and time as `rsync` does.

use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io,
    os::unix::fs::MetadataExt,
    path::Path,
};

/// The state of one entry of a folder.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stamp {
    Folder,
    Link(String),
    File { bytes: u64, seconds: i64, nanos: i64, mode: u32 },
}

impl Stamp {
    /// `None` if nothing is at this path.
    pub(super) fn of(path: &Path) -> Option<Stamp> {
        let metadata = path.symlink_metadata().ok()?;
        if metadata.is_dir() {
            return Some(Stamp::Folder);
        }
        if metadata.is_symlink() {
            return Some(Stamp::link_to(&fs::read_link(path).ok()?));
        }

        Some(Stamp::File {
            bytes: metadata.len(),
            seconds: metadata.mtime(),
            nanos: metadata.mtime_nsec(),
            mode: metadata.mode(),
        })
    }

    pub(super) fn link_to(target: &Path) -> Stamp {
        Stamp::Link(target.to_string_lossy().into_owned())
    }
}

/// An entry at the moment when it was copied. The stamps can differ, because file systems round times differently.
#[derive(Serialize, Deserialize)]
pub(super) struct Copied {
    pub(super) original: Stamp,
    pub(super) copy: Stamp,
}

/// All that was copied, by the original paths.
pub(super) type Manifest = BTreeMap<String, Copied>;

/// Copies a file with its permissions and its time, because compilers would otherwise take it for changed. A file that
/// has gone or is forbidden is of no use to the programs either, and is left out.
pub(super) fn copy_file(from: &Path, to: &Path) -> io::Result<()> {
    let mut original = match File::open(from) {
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied) => {
            return Ok(());
        }
        opened => opened?,
    };
    let metadata = original.metadata()?;

    let mut copy = File::create_new(to)?;
    if let Err(error) = io::copy(&mut original, &mut copy) {
        // The next attempt would take half a file for one that a program has written.
        fs::remove_file(to)?;
        return Err(error);
    }
    copy.set_permissions(metadata.permissions())?;
    copy.set_modified(metadata.modified()?)
}
