//! Creates the folder of a network, and cleans up *leftovers*: folders that taonet has created, but that have no
//! record.
//!
//! A command that is killed while it creates or removes a network leaves one. So does a user who deletes the record,
//! and then the folder still has its databases. That is why a leftover always goes to the trash.

use super::{
    ownership,
    trash::{self, Trashed},
};
use crate::{
    base::{
        NetworkDir,
        process::{OwnerLock, Writers},
        screen::wrapping::print_even_if_quiet,
    },
    disk::records::record::Home,
};
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

impl Home {
    /// Creates the folder of a new network. The caller keeps the returned lock until it has written the record.
    pub(crate) fn create_locked(&self, id: &str) -> io::Result<(PathBuf, File)> {
        if let Some(trashed) = self.discard_leftover(id)? {
            let advice = trashed.advice_after_replacement();
            print_even_if_quiet(&format!(
                "warning: the folder {id} had no network.json, so a new network is replacing it.\n{advice}"
            ));
        }

        let wanted = self.folder().network(id);
        if is_empty(wanted.path()) {
            fs::remove_dir(wanted.path())?;
        }

        let dir = self.create(id)?;
        let lock = File::open(&dir)?;
        lock.lock()?;
        ownership::mark(&dir)?;
        Ok((dir, lock))
    }

    /// Whether [`Home::create_locked`] can use this name.
    pub(crate) fn has_room_for(&self, id: &str) -> bool {
        let wanted = self.folder().network(id);
        let dir = wanted.path();
        dir.symlink_metadata().is_err() || is_empty(dir) || lock_leftover(dir).is_some()
    }

    /// The names of the leftovers.
    pub fn leftovers(&self) -> Vec<String> {
        let all = self.folders().filter(|dir| lock_leftover(dir).is_some());
        all.filter_map(|dir| Some(dir.file_name()?.to_str()?.to_owned())).collect()
    }

    /// Moves the folder with this name to the trash, if it is a leftover.
    pub fn discard_leftover(&self, id: &str) -> io::Result<Option<Trashed>> {
        let Some(dir) = self.folders().find(|dir| dir.file_name() == Some(id.as_ref())) else {
            return Ok(None);
        };
        let Some(_lock) = lock_leftover(&dir) else { return Ok(None) };
        trash::discard(&NetworkDir::at(dir)).map(Some)
    }
}

/// A command that is killed before it has marked its new folder leaves that folder empty.
fn is_empty(dir: &Path) -> bool {
    !dir.is_symlink() && fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_none())
}

/// Locks the folder if it is a leftover that nothing uses.
fn lock_leftover(dir: &Path) -> Option<File> {
    let lacks_record = || NetworkDir::at(dir).record().symlink_metadata().is_err();
    if !ownership::is_ours(dir) || !lacks_record() {
        return None;
    }

    // A command that is creating the network holds this lock, and may just have finished.
    let lock = File::open(dir).ok()?;
    lock.try_lock().ok()?;

    let is_unused =
        !OwnerLock::is_taken(dir) && Writers::below(&dir.canonicalize().ok()?).others().is_empty();
    (is_unused && lacks_record()).then_some(lock)
}
