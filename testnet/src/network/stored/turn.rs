//! Commands that change a network take turns.
//!
//! Rules:
//! 1. A turn is a lock on a file. The operating system releases it when its command ends or is killed. The folder's
//!    own lock is for nodes that migrate their databases, which they may do during a turn.
//! 2. A command that has to wait says for whom. It waits without a limit, because mining can take hours.
//! 3. No command keeps its turn while it waits for a user's program, which may need a turn itself.
//! 4. `kill`, `pause` and `resume` stand for accidents, which wait for nobody. `save` and all queries change nothing.

use super::folders::unwritable;
use crate::screen::Screen;
use std::{
    fs::{File, TryLockError},
    io::{self, Write},
    path::Path,
    process,
    time::{Duration, Instant},
};
use taonet_node::{ApiError, files};

/// The file that is locked. It says whose turn it is.
const HOLDER: &str = ".turn";

/// Most turns are shorter than this, and a wait for them is not worth a line.
const SILENT_WAIT: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The turn lasts until this value is dropped.
#[must_use]
pub(crate) struct Turn(File);

impl Turn {
    /// Waits for the turn on the network in `dir`. `work` completes the sentence "another command is …".
    pub(crate) async fn take(dir: &Path, work: &str) -> Result<Turn, ApiError> {
        let path = dir.join(HOLDER);
        // It is open only for reading, because a process that writes into the folder counts as a part of the network.
        let file = File::open(&path).or_else(|_| files::append(&path).and_then(|_| File::open(&path)));
        let (file, begun, mut said) = (file.map_err(unwritable)?, Instant::now(), String::new());
        loop {
            match file.try_lock() {
                Ok(()) => break,
                Err(TryLockError::Error(error)) => return Err(unwritable(error)),
                Err(TryLockError::WouldBlock) if begun.elapsed() < SILENT_WAIT => {}
                Err(TryLockError::WouldBlock) => {
                    let holder = files::read_own(&path).unwrap_or_default();
                    if holder != said && !holder.is_empty() {
                        Screen::new(false).line(format!("waiting for its turn: another command is {holder}"));
                        said = holder;
                    }
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        // The text only informs others. On a full disk, commands that free some space must still get their turn.
        let _ = overwrite(&path, &format!("{work} (process {})", process::id()));
        Ok(Turn(file))
    }

    /// Whether a command is changing the network in `dir`.
    pub(crate) fn is_taken(dir: &Path) -> bool {
        File::open(dir.join(HOLDER))
            .is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }
}

/// Unlike `fs::write`, this does not empty the file first, which would make ext4 write it to the disk at once.
fn overwrite(path: &Path, text: &str) -> io::Result<()> {
    let mut file = File::options().write(true).open(path)?;
    file.write_all(text.as_bytes())?;
    file.set_len(text.len() as u64)
}

impl Drop for Turn {
    /// While another thread starts a program, the new process has a copy of the open file, which would keep the lock.
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}
