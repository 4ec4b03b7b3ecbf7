//! Records that a command *holds* a network, which means that it has switched the nodes to manual blocks.
//!
//! The command writes a note (`held.json`) with its process and the mode that it will set at its end. If the command
//! fails or is killed, the note remains, so that the next command can set that mode.
//!
//! The mode that a command has set at its end is noted too. The nodes store a hold like any other mode, so a database
//! that loses its newest writes may come back held.

use crate::base::{NetworkDir, Process, screen::wrapping::print_even_if_quiet, unwritable};
use std::{
    fs,
    io::{ErrorKind, Write},
    path::{Path, PathBuf},
};
use taonet_api::{ApiError, proto::Production};
use taonet_support::files;

/// The name of a production mode in `taonet dev blocks`.
pub fn mode_name(production: Production) -> &'static str {
    match production {
        Production::Interval => "interval",
        Production::Manual => "manual",
        Production::Instant => "instant",
    }
}

/// The mode that a command has last set for good. `None` if no command has noted one.
pub(crate) fn chosen_mode(dir: &Path) -> Option<Production> {
    let number: i32 = files::read_own(&NetworkDir::at(dir).block_mode()).ok()?.parse().ok()?;
    number.try_into().ok()
}

/// The content of the note.
#[derive(Clone, Copy)]
pub(crate) struct Held {
    /// The mode to set when the command ends.
    pub(crate) mode: Production,
    /// The command's process. `None` if the command has given up, since its process may go on to run other commands.
    by: Option<Process>,
}

/// A guard for the command that has written the note. If the note is still there when the guard is dropped, it is
/// marked as abandoned.
#[must_use]
pub(crate) struct Holding {
    dir: PathBuf,
}

impl Drop for Holding {
    fn drop(&mut self) {
        let Some(held) = Held::read(&self.dir).filter(|held| held.by == Some(Process::this())) else {
            return;
        };

        let abandoned = Held { by: None, ..held };
        if let Err(error) =
            files::replace(&NetworkDir::at(&self.dir).block_hold(), abandoned.line().as_bytes())
        {
            print_even_if_quiet(&format!("warning: {}; block production stays paused", unwritable(error)));
        }
    }
}

impl Held {
    /// The note in a network's folder. An incomplete one does not count, because its command has changed nothing.
    pub(crate) fn read(dir: &Path) -> Option<Held> {
        let text = files::read_own(&NetworkDir::at(dir).block_hold()).ok()?;
        let (mode, by): (i32, Option<Process>) = serde_json::from_str(text.lines().next()?).ok()?;
        Some(Held { mode: mode.try_into().ok()?, by })
    }

    /// Whether the command has ended without setting the mode.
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
    pub(crate) fn write(dir: &Path, mode: Production) -> Result<Holding, ApiError> {
        if !Held::by_another(dir) {
            Held::remove(dir)?;

            // Two commands that begin together both append a line, and only the first line counts.
            let line = Held { mode, by: Some(Process::this()) }.line();
            files::append(&NetworkDir::at(dir).block_hold())
                .and_then(|mut file| file.write_all(line.as_bytes()))
                .map_err(unwritable)?;
        }
        Ok(Holding { dir: dir.into() })
    }

    /// Ends a hold after the nodes have taken `mode`.
    pub(crate) fn finish(dir: &Path, mode: Production) -> Result<(), ApiError> {
        if chosen_mode(dir) != Some(mode) {
            let number = i32::from(mode).to_string();
            files::replace(&NetworkDir::at(dir).block_mode(), number.as_bytes()).map_err(unwritable)?;
        }
        Held::remove(dir)
    }

    pub(crate) fn remove(dir: &Path) -> Result<(), ApiError> {
        match fs::remove_file(NetworkDir::at(dir).block_hold()) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(unwritable(error)),
            _ => Ok(()),
        }
    }
}

/// The last branch that a command has begun on the network in this folder.
pub(crate) fn last_branch(dir: &Path) -> Option<u32> {
    files::read_own(&NetworkDir::at(dir).last_branch()).ok()?.parse().ok()
}

pub(crate) fn store_last_branch(dir: &Path, branch: u32) -> Result<(), ApiError> {
    fs::write(NetworkDir::at(dir).last_branch(), branch.to_string()).map_err(unwritable)
}
