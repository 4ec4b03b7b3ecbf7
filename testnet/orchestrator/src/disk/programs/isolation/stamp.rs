//! Tells whether a file has changed without reading it, by its size and time as `rsync` does.

use serde::{Deserialize, Serialize};
use std::{
    borrow::Borrow,
    collections::BTreeMap,
    ffi::OsString,
    fs,
    os::unix::{ffi::OsStringExt, fs::MetadataExt},
    path::{Path, PathBuf},
};

/// A path in JSON. One that is not UTF-8 is stored as a NUL, which no path has, and its bytes in hex.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub(super) struct Name(pub(super) PathBuf);

impl From<Name> for String {
    fn from(Name(path): Name) -> String {
        path.into_os_string().into_string().unwrap_or_else(|raw| format!("\0{}", hex::encode(raw.into_vec())))
    }
}

impl From<String> for Name {
    fn from(text: String) -> Name {
        let bytes = text.strip_prefix('\0').and_then(|digits| hex::decode(digits).ok());
        Name(OsString::from_vec(bytes.unwrap_or_else(|| text.into())).into())
    }
}

impl Borrow<Path> for Name {
    fn borrow(&self) -> &Path {
        &self.0
    }
}

/// The state of one entry of a folder.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stamp {
    Folder,
    Link(Name),
    File {
        bytes: u64,
        seconds: i64,
        nanos: i64,
        mode: u32,
    },
    /// A file that the copy gets with these contents instead of the original's.
    Rewritten(Vec<u8>),
}

impl Stamp {
    /// `None` if nothing is at this path.
    pub(super) fn of(path: &Path) -> Option<Stamp> {
        let metadata = path.symlink_metadata().ok()?;
        if metadata.is_dir() {
            return Some(Stamp::Folder);
        }
        if metadata.is_symlink() {
            return Some(Stamp::Link(Name(fs::read_link(path).ok()?)));
        }

        Some(Stamp::File {
            bytes: metadata.len(),
            seconds: metadata.mtime(),
            nanos: metadata.mtime_nsec(),
            mode: metadata.mode(),
        })
    }

    /// Whether at most the permissions differ.
    pub(super) fn has_contents_of(&self, other: &Stamp) -> bool {
        let without_mode = |stamp: &Stamp| match *stamp {
            Stamp::File { bytes, seconds, nanos, .. } => Stamp::File { bytes, seconds, nanos, mode: 0 },
            _ => stamp.clone(),
        };
        without_mode(self) == without_mode(other)
    }

    pub(super) fn bytes(&self) -> u64 {
        if let Stamp::File { bytes, .. } = self { *bytes } else { 0 }
    }
}

/// An entry at the moment when it was copied. The stamps can differ, because file systems round times differently.
#[derive(Serialize, Deserialize)]
pub(super) struct Copied {
    pub(super) original: Stamp,
    pub(super) copy: Stamp,
}

/// All that was copied, by the original paths.
pub(super) type Manifest = BTreeMap<Name, Copied>;
