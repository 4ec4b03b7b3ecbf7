//! Limits the number of processes on one computer. A network that is spread over several computers has no such limit.

use super::{NeuronRecord, Options};
use crate::screen::wrapping::print_stderr;
use std::collections::BTreeSet;
use taonet_simulator::scenario::read::lints::uses_count;

/// The maximum number of miners and validators that run as processes: two full subnets. A program in Python needs
/// about 33 MB. A network file without `count` may list more.
pub(crate) const MAX_NEURON_PROCESSES: usize = 512;

impl Options {
    /// Checks that the network file, whose text is `file`, does not start too many neurons. A typo in a `count` could
    /// exhaust the memory, so that is an error. A file that lists each neuron does so on purpose, and gets only a note.
    pub fn check_count(&self, file: &str) -> Result<(), String> {
        let count = self.neurons()?.iter().filter(|neuron| !neuron.is_idle()).count();
        if count <= MAX_NEURON_PROCESSES {
            return Ok(());
        }

        let many = format!("{count} miners and validators would each run as a process");
        let remedy = "set `command = false` for some of them, or simulate them in a scenario with `--on sim`";
        if uses_count(file) {
            return Err(format!("{many}, but the limit is {MAX_NEURON_PROCESSES}; {remedy}"));
        }

        print_stderr(&format!("note: {many}; if you run out of memory, {remedy}"));
        Ok(())
    }

    /// Checks that each neuron gets a folder of its own.
    pub fn check_processes(&self) -> Result<(), String> {
        check_folders(&self.neurons()?)
    }
}

pub(super) fn check_folders(neurons: &[NeuronRecord]) -> Result<(), String> {
    let mut names = BTreeSet::new();
    match neurons.iter().find(|neuron| !names.insert(&neuron.name)) {
        Some(twice) => Err(format!(
            "two processes would be called {}, because a neuron on several subnets runs as NAME-NETUID; rename one",
            twice.name
        )),
        None => Ok(()),
    }
}

/// The largest number of nodes that `taonet net add` and a state file allow, as many as `taonet up` starts.
pub const MAX_NODES: usize = 64;
