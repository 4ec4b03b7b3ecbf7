//! The asyncio tasks of a running program that have failed without printing anything. The shim notes them
//! (`shim/taonet_tasks.py`).
//!
//! They only explain a failure, and never cause one: a program may work without such a task, or await it later.

use crate::disk::NeuronRecord;
use rustix::process::{Pid, test_kill_process};
use serde::Deserialize;
use std::fmt;
use taonet_support::files;

/// A task whose exception the program has not retrieved.
#[derive(Deserialize)]
pub(crate) struct FailedTask {
    /// The name of its coroutine.
    name: String,
    /// The type of its exception.
    exception: String,
    pub(super) traceback: Vec<String>,
}

/// The file that the shim writes.
#[derive(Deserialize)]
struct Note {
    pid: i32,
    tasks: Vec<FailedTask>,
}

/// The failed tasks of a neuron's program, oldest first.
pub(crate) fn of(neuron: &NeuronRecord) -> Vec<FailedTask> {
    let read = || {
        let note: Note =
            serde_json::from_str(&files::read_own(&neuron.folder().failed_tasks()).ok()?).ok()?;
        // The file may be left from an earlier run.
        test_kill_process(Pid::from_raw(note.pid.max(0))?).ok()?;
        Some(note.tasks)
    };
    read().unwrap_or_default()
}

/// What the author of a program can do about its first failed task, if it has one.
pub(crate) fn hint(neuron: &NeuronRecord) -> Option<String> {
    let FailedTask { name, exception, .. } = of(neuron).into_iter().next()?;
    Some(format!(
        "fix the {exception:.100} in the task {name:.100} of {}, and await that task so that its errors show",
        neuron.name
    ))
}

impl fmt::Display for FailedTask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "its asyncio task {:.100} has failed with {:.100}", self.name, self.exception)
    }
}
