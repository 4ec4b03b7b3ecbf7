//! The lock with which the processes and threads of one user take turns to choose the nonce of a signer.
//!
//! Rules:
//! 1. It is a lock on a file, so the operating system releases it when its process is killed. The file is in `/tmp`,
//!    because `TMPDIR` and `TAONET_HOME` differ between the programs that use one network.
//! 2. The holder removes the file before it lets go. So a lock counts only while its file is still at the path.
//! 3. A caller goes on without the lock if `/tmp` cannot be written, or if the holder seems to be suspended. The node
//!    then refuses a nonce that is taken, and the signer chooses another.

use rustix::{fs::OFlags, process::geteuid};
use std::{
    fs::{self, File, TryLockError},
    io,
    os::unix::fs::{MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
    time::Duration,
};
use taonet_chain::{AccountId, Hash};
use tokio::time::{sleep, timeout};

/// How long a caller waits for the lock. A holder needs it for two requests.
const PATIENCE: Duration = Duration::from_secs(15);

const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The lock is held until this value is dropped.
pub(super) struct SignerLock {
    file: File,
    path: PathBuf,
}

impl SignerLock {
    /// Waits for the lock of an account on the network with this genesis. Returns `None` in the cases of rule 3.
    pub(super) async fn take(genesis: &Hash, account: &AccountId) -> Option<SignerLock> {
        let user = geteuid().as_raw();
        let path = PathBuf::from(format!("/tmp/taonet-signer-{user}-{}-{account}", genesis.short()));

        let wait = async {
            loop {
                if let Some(lock) = SignerLock::try_take(&path).ok()? {
                    return Some(lock);
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        timeout(PATIENCE, wait).await.ok()?
    }

    /// Returns `None` if somebody else has the lock.
    fn try_take(path: &Path) -> io::Result<Option<SignerLock>> {
        let flags = (OFlags::NOFOLLOW | OFlags::NONBLOCK).bits().cast_signed();
        let file = File::options().append(true).create(true).mode(0o600).custom_flags(flags).open(path)?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Ok(None),
            Err(TryLockError::Error(error)) => return Err(error),
        }

        let locked = file.metadata()?.ino();
        let is_at_path = fs::symlink_metadata(path).is_ok_and(|now| now.ino() == locked);
        Ok(is_at_path.then(|| SignerLock { file, path: path.to_owned() }))
    }
}

impl Drop for SignerLock {
    fn drop(&mut self) {
        // A file that stays is used by the next caller.
        let _ = fs::remove_file(&self.path);
        // While another thread starts a program, the new process has a copy of the open file, which would keep the lock.
        let _ = self.file.unlock();
    }
}
