//! The note of a command that holds a network: the mode that it will set at its end. The note outlives a command that
//! fails or is killed, so that the next one can set that mode.

use crate::network::{process::Process, stored::folders::unwritable};
use std::{
    fs,
    io::{self, ErrorKind, Write},
    path::{Path, PathBuf},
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
    /// `None` if the command has given up. Its process may go on, and run other commands.
    by: Option<Process>,
}

/// A command's claim to the note. If the note is still there when this is dropped, it is abandoned.
#[must_use]
pub(crate) struct Holding {
    pub(crate) mode: Production,
    dir: PathBuf,
}

impl Drop for Holding {
    fn drop(&mut self) {
        let Some(held) = Held::read(&self.dir).filter(|held| held.by == Some(Process::this())) else {
            return;
        };
        if let Err(error) = files::replace(&self.dir.join(FILE), Held { by: None, ..held }.line().as_bytes())
        {
            let _ = writeln!(io::stderr(), "warning: {}; the network stays held", unwritable(error));
        }
    }
}

impl Held {
    /// The note in a network's folder. An incomplete one does not count, because its command has changed nothing.
    pub(crate) fn read(dir: &Path) -> Option<Held> {
        let text = files::read_own(&dir.join(FILE)).ok()?;
        let (mode, by): (i32, Option<Process>) = serde_json::from_str(text.lines().next()?).ok()?;
        Some(Held { mode: mode.try_into().ok()?, by })
    }

    pub(crate) fn is_abandoned(&self) -> bool {
        self.by.is_none_or(|by| !by.is_running())
    }

    /// The process of the command, if it is suspended, as by Ctrl-Z.
    pub(crate) fn suspended(&self) -> Option<Process> {
        self.by.filter(Process::is_paused)
    }

    fn line(&self) -> String {
        format!("{}\n", serde_json::json!([i32::from(self.mode), self.by]))
    }

    /// Whether another command is at work, and will set the mode.
    pub(crate) fn by_another(dir: &Path) -> bool {
        Held::read(dir).is_some_and(|held| !held.is_abandoned() && held.by != Some(Process::this()))
    }

    /// Writes the note, unless another command is at work.
    pub(super) fn write(dir: &Path, mode: Production) -> Result<Holding, ApiError> {
        if !Held::by_another(dir) {
            Held::remove(dir)?;
            // Of two commands that begin together, the one with the first line counts.
            let line = Held { mode, by: Some(Process::this()) }.line();
            files::append(&dir.join(FILE))
                .and_then(|mut file| file.write_all(line.as_bytes()))
                .map_err(unwritable)?;
        }
        Ok(Holding { mode, dir: dir.into() })
    }

    pub(super) fn remove(dir: &Path) -> Result<(), ApiError> {
        match fs::remove_file(dir.join(FILE)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(unwritable(error)),
            _ => Ok(()),
        }
    }
}
