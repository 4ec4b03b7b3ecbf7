//! The note of a command that holds a network: the mode that it will set at its end. The note outlives a command that
//! is killed, so that the next one can set that mode.

use crate::network::{process::Process, stored::folders::unwritable};
use std::{
    fs,
    io::{ErrorKind, Write},
    path::Path,
};
use taonet_node::{ApiError, files, proto::Production};

const FILE: &str = "held.json";

/// The name of a production mode in `taonet dev blocks`.
pub fn mode_name(production: Production) -> &'static str {
    match production {
        Production::Interval => "interval",
        Production::Manual => "manual",
        Production::Instant => "instant",
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Held {
    pub(crate) mode: Production,
    by: Process,
}

impl Held {
    /// The note in a network's folder. An incomplete one does not count, because its command has changed nothing.
    pub(crate) fn read(dir: &Path) -> Option<Held> {
        let text = files::read_own(&dir.join(FILE)).ok()?;
        let (mode, by): (i32, Process) = serde_json::from_str(text.lines().next()?).ok()?;
        Some(Held { mode: mode.try_into().ok()?, by })
    }

    pub(crate) fn is_abandoned(&self) -> bool {
        !self.by.is_running()
    }

    /// Whether another command is at work, and will set the mode.
    pub(super) fn by_another(dir: &Path) -> bool {
        Held::read(dir).is_some_and(|held| !held.is_abandoned() && held.by != Process::this())
    }

    /// Writes the note, unless another command is at work.
    pub(super) fn write(dir: &Path, mode: Production) -> Result<(), ApiError> {
        if Held::by_another(dir) {
            return Ok(());
        }
        Held::remove(dir)?;
        // Of two commands that begin together, the one with the first line counts.
        let line = format!("{}\n", serde_json::json!([i32::from(mode), Process::this()]));
        files::append(&dir.join(FILE))
            .and_then(|mut file| file.write_all(line.as_bytes()))
            .map_err(unwritable)
    }

    pub(super) fn remove(dir: &Path) -> Result<(), ApiError> {
        match fs::remove_file(dir.join(FILE)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(unwritable(error)),
            _ => Ok(()),
        }
    }
}
