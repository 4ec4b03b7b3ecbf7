//! The lock with which the processes and threads of one user take turns to choose the nonce of a signer.
//!
//! Rules:
//! 1. It is a lock on a file, so the operating system releases it when its process is killed. The file is in `/tmp`,
//!    because `TMPDIR` and `TAONET_HOME` differ between the programs that use one network.
//! 2. The file says what the last holder has sent. The next one may use another node, which hears of that a moment
//!    later, and until then would hand out the same nonce.
//! 3. Whoever adds a file removes those that are long unused. So a lock counts only while its file is at the path.
//! 4. A caller goes on without the lock if `/tmp` cannot be written, or if the holder seems to be suspended. The node
//!    then refuses a nonce that is taken, and the signer chooses another.

use rustix::process::geteuid;
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, DirBuilder, File, TryLockError},
    io,
    os::unix::fs::{DirBuilderExt, FileExt, MetadataExt},
    path::{Path, PathBuf},
    time::Duration,
};
use taonet_chain::{AccountId, Hash};
use taonet_support::files;
use tokio::time::{sleep, timeout};

/// How long a caller waits for the lock. A holder needs it for two requests.
const PATIENCE: Duration = Duration::from_secs(15);

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// After this time, a transaction has reached the other nodes, or is not on its way to them.
const SPREAD_TIME: Duration = Duration::from_secs(3);

/// A file that has not changed for this long is removed.
const UNUSED_TIME: Duration = Duration::from_secs(60);

/// The lock is held until this value is dropped.
pub(super) struct SignerLock(File);

/// Where a transaction was sent, and its nonce.
#[derive(Serialize, Deserialize)]
pub(super) struct LastSent {
    pub(super) address: String,
    /// The id of the network, if the client knows it. Copies of a network have the same genesis.
    pub(super) network: Option<String>,
    pub(super) branch: u32,
    pub(super) nonce: u64,
}

impl SignerLock {
    /// Waits for the lock of an account on the networks with this genesis. Returns `None` in the cases of rule 4.
    pub(super) async fn take(genesis: &Hash, account: &AccountId) -> Option<SignerLock> {
        let path = path_of(genesis, account).ok()?;
        if !path.exists() {
            remove_unused(path.parent()?);
        }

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
        let file = File::options().read(true).write(true).create(true).truncate(false).open(path)?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Ok(None),
            Err(TryLockError::Error(error)) => return Err(error),
        }

        let locked = file.metadata()?.ino();
        let is_at_path = fs::metadata(path).is_ok_and(|now| now.ino() == locked);
        Ok(is_at_path.then(|| SignerLock(file)))
    }

    /// What the last holder has sent, while it may still be on its way to other nodes.
    pub(super) fn last_sent(&self) -> Option<LastSent> {
        if self.0.metadata().ok()?.modified().ok()?.elapsed().ok()? > SPREAD_TIME {
            return None;
        }

        let mut bytes = [0; 1024];
        let length = self.0.read_at(&mut bytes, 0).ok()?;
        serde_json::from_slice(&bytes[..length]).ok()
    }

    /// Tells the next holder what has been sent. On a full disk, that holder just does not wait for it.
    pub(super) fn note(&self, sent: &LastSent) {
        let Ok(bytes) = serde_json::to_vec(sent) else { return };
        let _ = self.0.write_all_at(&bytes, 0).and_then(|()| self.0.set_len(bytes.len() as u64));
    }
}

impl Drop for SignerLock {
    /// While another thread starts a program, the new process has a copy of the open file, which would keep the lock.
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}

/// The file of an account's lock.
pub(super) fn path_of(genesis: &Hash, account: &AccountId) -> io::Result<PathBuf> {
    Ok(folder()?.join(format!("{}-{account}", genesis.short())))
}

/// The folder with the locks of this user. Nobody else can put a file or a link there.
fn folder() -> io::Result<PathBuf> {
    let folder = PathBuf::from(format!("/tmp/taonet-signers-{}", geteuid().as_raw()));
    DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
    files::check_own_folder(&folder)?;
    Ok(folder)
}

/// Removes old files. One that stays does no harm, so errors are ignored.
fn remove_unused(folder: &Path) {
    let age = |path: &Path| fs::metadata(path).ok()?.modified().ok()?.elapsed().ok();

    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        let is_unused = || age(&path).is_some_and(|age| age > UNUSED_TIME);
        // It may have been used just before it was locked.
        if is_unused()
            && let Ok(Some(_lock)) = SignerLock::try_take(&path)
            && is_unused()
        {
            let _ = fs::remove_file(&path);
        }
    }
}
