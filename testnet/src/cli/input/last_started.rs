//! Chooses among several networks for a command that names none.
//!
//! Rules:
//! 1. It means the network that `taonet up` has started last in the same working folder. So a network that the user has
//!    forgotten does not get in the way of the next one. `up` and the command both say which network that is.
//! 2. A network that is kept is never chosen in this way, so `down` cannot remove it by mistake.
//! 3. Each start replaces the one before. When the last network is gone, no older one takes its place.

use crate::cli::output::remark;
use std::{env, fs, io};
use taonet_orchestrator::disk::NetworkRecord;
use taonet_support::files;

fn working_folder() -> Option<String> {
    env::current_dir().ok().map(|folder| folder.to_string_lossy().into_owned())
}

fn is_last_here(record: &NetworkRecord) -> bool {
    files::read_own(&record.folder().last_started_in()).is_ok_and(|folder| Some(folder) == working_folder())
}

/// Records that `started` is the last of `all` to start in this folder. Returns whether commands will choose it.
pub(crate) fn remember(started: &NetworkRecord, all: &[NetworkRecord]) -> io::Result<bool> {
    for older in all.iter().filter(|record| is_last_here(record)) {
        match fs::remove_file(older.folder().last_started_in()) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }

    if started.folder().kept().is_set() {
        return Ok(false);
    }
    let Some(folder) = working_folder() else { return Ok(false) };
    files::replace(&started.folder().last_started_in(), folder.as_bytes()).map(|()| true)
}

/// The network that a command without a name means, if there is one.
pub(super) fn among(mut all: Vec<NetworkRecord>) -> Option<NetworkRecord> {
    all.retain(|record| is_last_here(record) && !record.folder().kept().is_set());
    let [last] = <[NetworkRecord; 1]>::try_from(all).ok()?;

    remark(&format!("using {}, the last network that was started in this folder", last.id));
    Some(last)
}
