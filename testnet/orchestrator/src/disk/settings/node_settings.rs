//! Reads and changes what a node's folder says about its next start: its settings, and whether it has lost its
//! database.

use crate::{
    base::NodeDir,
    disk::records::record::{NetworkRecord, NodeRecord},
};
use std::{
    fs, io,
    path::{Component, Path},
};
use taonet_node::config::{RpcTable, Settings};
use taonet_support::files;

impl NodeRecord {
    pub(crate) fn settings(&self) -> io::Result<Settings> {
        Settings::load(&self.folder().settings()).map_err(io::Error::other)
    }

    /// Changes the node's settings for its next start. The file is written only if they differ.
    pub(crate) fn change_settings(&self, change: impl FnOnce(&mut Settings)) -> io::Result<()> {
        let old = self.settings()?;
        let mut new = old.clone();
        change(&mut new);
        if new == old {
            return Ok(());
        }
        files::replace(&self.folder().settings(), new.to_toml()?.as_bytes())
    }

    /// Gives a new node the first token and the first certificate that one of the others has.
    pub(crate) fn inherit_credentials(&self, others: &[NodeRecord]) -> io::Result<()> {
        for other in others {
            let own = self.settings()?.rpc;
            let mut theirs = other.settings()?.rpc;

            // Copy only what this node still lacks.
            if own.token.is_some() {
                theirs.token = None;
            }
            if own.tls.is_some() {
                theirs.tls = None;
            }
            copy_credentials(&mut theirs, &other.dir, &self.dir)?;

            self.change_settings(|file| {
                file.rpc.token = own.token.or(theirs.token);
                file.rpc.tls = own.tls.or(theirs.tls);
            })?;
        }
        Ok(())
    }

    /// Whether the node has run, but has no database now.
    pub fn has_lost_database(&self) -> bool {
        !self.folder().database().exists() && !self.folder().never_signed().is_set()
    }

    /// Writes the marker file that tells a node without a database that it has run before, in case that is lost too.
    pub(crate) fn note_lost_database(&self) -> io::Result<()> {
        let note = self.folder().has_blocks();
        if self.has_lost_database() && !note.is_set() { note.set() } else { Ok(()) }
    }
}

impl NetworkRecord {
    /// Whether a new node is an archive. It is if all others are, as after `taonet up --archive`.
    pub(crate) fn has_only_archives(&self) -> bool {
        // The folder of a stopped node may be gone.
        let settings = Vec::from_iter(self.nodes.iter().filter_map(|node| node.settings().ok()));
        !settings.is_empty() && settings.iter().all(|settings| settings.storage.archive)
    }
}

/// Copies the token and the certificate of the node in the folder `from` for that in `to`. Files outside of the folder
/// stay where they are.
pub(crate) fn copy_credentials(rpc: &mut RpcTable, from: &Path, to: &Path) -> io::Result<()> {
    let tls = rpc.tls.iter_mut().flat_map(|tls| [&mut tls.certificate, &mut tls.key]);
    for path in rpc.token.iter_mut().chain(tls) {
        let old = from.join(&path);
        let new = to.join(&path);

        let is_inside =
            path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
        if is_inside && old.is_file() {
            if let Some(folder) = new.parent() {
                fs::create_dir_all(folder)?;
            }
            fs::copy(old, new)?;
        } else {
            *path = old.canonicalize().unwrap_or(old);
        }
    }
    Ok(())
}

/// Sets the further arguments with which the node in this folder starts from now on.
pub(crate) fn set_arguments(dir: &Path, arguments: &[String]) -> io::Result<()> {
    fs::write(NodeDir::at(dir).arguments(), arguments.join("\n"))
}
