//! Keeps the records of a home with their processes, because finding those takes most of a short command's time.
//!
//! Only the child processes of the Python package call `enable`, since they run many commands on one network.
//!
//! Each use checks that the records are still current, so it does not matter who has changed a network:
//! 1. The home has the same folders, with the same text in each `network.json`. Adding, removing or restarting a node
//!    or a neuron changes that text.
//! 2. Every process still runs, apart from neurons that have finished. So the cache saves nothing while a node or a
//!    neuron is down, or while the home also has a stopped network.

use super::record::{Home, NetworkRecord};
use crate::base::{NetworkDir, process::OwnerLock};
use std::{
    fs,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::{Mutex, MutexGuard, OnceLock, PoisonError},
};
use taonet_support::files;

/// It is set by [`enable`].
static CACHE: OnceLock<Mutex<Option<Cached>>> = OnceLock::new();

struct Cached {
    home: Home,
    files: Vec<RecordFile>,
    records: Vec<NetworkRecord>,
}

/// What a record is read from.
#[derive(PartialEq)]
struct RecordFile {
    folder: PathBuf,
    /// A copy of the folder has the same text, but none of the processes.
    folder_inode: u64,
    text: String,
}

impl RecordFile {
    fn all_in(home: &Home) -> Vec<RecordFile> {
        let read = |folder: PathBuf| {
            let folder_inode = fs::symlink_metadata(&folder).ok()?.ino();
            let text = files::read_own(&NetworkDir::at(&folder).record()).ok()?;
            Some(RecordFile { folder, folder_inode, text })
        };
        home.folders().filter_map(read).collect()
    }
}

impl Cached {
    /// Whether nothing has changed, if the home has these files now.
    fn is_current(&self, files: &[RecordFile]) -> bool {
        let has_same_processes = |record: &NetworkRecord| {
            let has_same_supervisor = record.supervisor.is_some() == OwnerLock::is_taken(&record.dir)
                && record.supervisor.is_none_or(|supervisor| supervisor.is_running());
            has_same_supervisor && !record.lacks_a_process()
        };
        self.files == files
            && self.records.len() == files.len()
            && self.records.iter().all(has_same_processes)
    }
}

/// Keeps the records for the rest of this process.
pub fn enable() {
    CACHE.get_or_init(Mutex::default);
}

fn lock() -> Option<MutexGuard<'static, Option<Cached>>> {
    Some(CACHE.get()?.lock().unwrap_or_else(PoisonError::into_inner))
}

/// The records of `home`. Calls `read` for them, unless the last ones are still current.
pub(crate) fn of_home(home: &Home, read: impl FnOnce() -> Vec<NetworkRecord>) -> Vec<NetworkRecord> {
    let Some(mut cache) = lock() else { return read() };

    // The files come first, so that the next call notices a change during `read`.
    let files = RecordFile::all_in(home);
    if let Some(cached) = cache.as_ref().filter(|cached| cached.is_current(&files)) {
        return cached.records.clone();
    }

    let records = read();
    *cache = Some(Cached { home: home.clone(), files, records: records.clone() });
    records
}

/// The record of the network in `dir`, if it is cached and still current.
pub(crate) fn of_network(dir: &Path) -> Option<NetworkRecord> {
    let cache = lock()?;
    let cached = cache.as_ref().filter(|cached| cached.is_current(&RecordFile::all_in(&cached.home)))?;
    cached.records.iter().find(|record| record.dir == dir).cloned()
}
