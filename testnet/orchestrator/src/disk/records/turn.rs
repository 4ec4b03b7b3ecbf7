//! The lock that lets only one command at a time change a network. Holding it is called having the *turn*.
//!
//! Rules:
//! 1. A turn is a lock on a file. The operating system releases it when its command ends or is killed. The folder's
//!    own lock is for nodes that migrate their databases, which they may do during a turn.
//! 2. A command that has to wait says for whom. It waits without a limit, because mining can take hours.
//! 3. No command keeps its turn while it waits for an election, or for a user's program, which may need a turn itself.
//! 4. `kill`, `pause` and `resume` simulate accidents, so they take no turn. Neither do `save` and the queries, which
//!    change nothing.

use super::record::NetworkRecord;
use crate::base::{NetworkDir, Process, Screen, unwritable};
use serde_json::json;
use std::{
    fmt,
    fs::{File, TryLockError},
    io::{self, Write},
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};
use taonet_api::ApiError;
use taonet_support::files;

/// Most turns are shorter than this, and a wait for them is not worth a line.
const SILENT_WAIT: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The turn lasts until this value is dropped.
#[must_use]
pub struct Turn(File);

/// The command that has the turn, or that had it last. The locked file has a line for each field.
struct Holder {
    /// What it does, and its PID.
    description: String,
    /// Earlier releases do not write this.
    process: Option<Process>,
}

impl Holder {
    fn read(dir: &Path) -> Option<Holder> {
        let text = files::read_own(&NetworkDir::at(dir).turn_lock()).ok()?;
        let mut lines = text.lines();
        let description = lines.next()?.to_owned();
        let process = lines.next().and_then(|line| serde_json::from_str(line).ok());
        Some(Holder { description, process })
    }

    fn is_suspended(&self) -> bool {
        self.process.is_some_and(|process| process.is_paused())
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.is_suspended() { ", but is suspended" } else { "" };
        write!(f, "{}{state}", self.description)
    }
}

impl Turn {
    /// Waits for the turn on the network in `dir`. `work` completes the sentence "another command is …".
    pub(crate) async fn take(dir: &Path, work: &str) -> Result<Turn, ApiError> {
        let path = NetworkDir::at(dir).turn_lock();
        // It is open only for reading, because a process that writes into the folder counts as a part of the network.
        let file = File::open(&path).or_else(|_| files::append(&path).and_then(|_| File::open(&path)));
        let file = file.map_err(unwritable)?;

        let begun = Instant::now();
        let mut shown_holder = String::new();
        loop {
            match file.try_lock() {
                Ok(()) => break,
                Err(TryLockError::Error(error)) => return Err(unwritable(error)),
                Err(TryLockError::WouldBlock) if begun.elapsed() < SILENT_WAIT => {}
                Err(TryLockError::WouldBlock) => {
                    if let Some(holder) = Holder::read(dir).map(|holder| holder.to_string())
                        && holder != shown_holder
                    {
                        Screen::new(false)
                            .line(format!("waiting for the network lock: another command is {holder}"));
                        shown_holder = holder;
                    }
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }

        // The text only informs others. On a full disk, commands that free some space must still get their turn.
        let process = Process::this();
        let _ = overwrite(&path, &format!("{work} (process {})\n{}", process.pid, json!(process)));
        Ok(Turn(file))
    }

    /// The command that has the turn, if it is suspended, as by Ctrl-Z: what it is doing, and its process.
    pub(crate) fn suspended(dir: &Path) -> Option<(String, Process)> {
        let holder = Holder::read(dir).filter(|holder| holder.is_suspended() && Turn::is_taken(dir))?;
        Some((holder.description, holder.process?))
    }

    /// Whether a command is changing the network in `dir`.
    pub fn is_taken(dir: &Path) -> bool {
        File::open(NetworkDir::at(dir).turn_lock())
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

impl NetworkRecord {
    /// Waits for the network's lock, and then reads the record again, because the previous holder may have changed it.
    /// `work` completes the sentence "another command is …".
    pub async fn take_turn(&mut self, work: &str) -> Result<Arc<Turn>, ApiError> {
        let turn = Turn::take(&self.dir, work).await?;
        self.read_again()?;
        Ok(Arc::new(turn))
    }
}
