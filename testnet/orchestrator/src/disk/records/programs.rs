//! The user's own programs in a network's record: the services, and the commands of neurons.

use crate::base::{NeuronDir, Process};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// A program that is no neuron, such as a database or an API.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ServiceRecord {
    pub name: String,
    /// Its shell command.
    pub command: String,
    /// Whether the command comes from `restart`, so that an edit of the network file leaves it alone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_typed_command: bool,
    /// The folder in which it starts.
    pub workdir: PathBuf,
    /// Its `PORT`.
    pub port: u16,
    /// Whether a start waits until it is ready.
    pub is_awaited: bool,
    /// Its longest sleep, in milliseconds.
    pub max_sleep_ms: Option<u64>,
    /// A fingerprint of its original folder, as for a neuron.
    pub origin: String,
    /// Its wrapper, once started.
    pub process: Option<Process>,
    /// Its log file.
    pub log: PathBuf,
}

/// What a service and a neuron with a command have in common.
#[derive(Clone, Copy)]
pub struct Program<'r> {
    pub name: &'r str,
    pub command: &'r str,
    /// The user's own folder, of which the program may get a copy.
    pub workdir: &'r Path,
    /// Its wrapper, once started.
    pub process: Option<Process>,
    pub log: &'r Path,
}

impl Program<'_> {
    pub fn folder(&self) -> NeuronDir {
        NeuronDir::of_log(self.log)
    }

    /// Whether its wrapper exists, even if it is paused.
    pub fn is_running(&self) -> bool {
        self.process.is_some_and(|process| process.is_running())
    }
}

impl ServiceRecord {
    pub fn as_program(&self) -> Program<'_> {
        let ServiceRecord { name, command, workdir, process, log, .. } = self;
        Program { name, command, workdir, process: *process, log }
    }

    pub fn folder(&self) -> NeuronDir {
        self.as_program().folder()
    }

    /// Whether it runs, or has exited with code 0 and so has nothing left to do.
    pub(crate) fn is_running_or_finished(&self) -> bool {
        self.as_program().is_running() || self.folder().finished().is_set()
    }
}
