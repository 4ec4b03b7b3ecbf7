//! The lock that keeps a second process from opening a database.

use super::with_suffix;
use crate::Error;
use std::{
    fs::{File, TryLockError},
    io,
    os::unix::fs::OpenOptionsExt,
    path::Path,
    sync::Arc,
};
use taonet_support::pid_note;

/// Holds the lock of the file `<dir>.lock` until it is dropped.
pub(super) struct Lock(File);

impl Lock {
    /// Locks the database in `dir`, and notes the id of this process in the lock file.
    pub(super) fn take(dir: &Path) -> Result<Arc<Lock>, Error> {
        let io = |error: io::Error| Error::storage(dir, format!("failed to lock it: {error}"));
        // Use mode 0600, because any user with read access to the file could take the lock.
        let mut file = File::options();
        file.write(true).create(true).truncate(false).mode(0o600);
        let file = file.open(with_suffix(dir, ".lock")).map_err(io)?;

        match file.try_lock() {
            Ok(()) => {
                // A database must open on a full disk too. Then an empty file is better than an old process id.
                pid_note::write(&file, std::process::id()).or_else(|_| file.set_len(0)).map_err(io)?;
                Ok(Arc::new(Lock(file)))
            }
            Err(TryLockError::WouldBlock) => Err(Error::InUse { dir: dir.into() }),
            Err(TryLockError::Error(error)) => Err(io(error)),
        }
    }

    /// Readers need no lock, so this only checks that `dir` can be opened.
    pub(super) fn for_reader(dir: &Path) -> io::Result<Arc<Lock>> {
        File::open(dir).map(Lock).map(Arc::new)
    }

    /// Whether a node has the database in `dir` open.
    pub(super) fn is_taken(dir: &Path) -> bool {
        File::open(with_suffix(dir, ".lock")).map(Lock).is_ok_and(|lock| lock.0.try_lock().is_err())
    }
}

impl Drop for Lock {
    /// Closing the file is not enough. While another thread starts a program, the new process has a copy of every open
    /// file, and that copy would keep the lock.
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}
