//! Limits the number of processes on one computer. A network that is spread over several computers has no such limit.

use super::Options;
use crate::disk::NeuronRecord;
use std::collections::BTreeSet;

/// The maximum number of miners and validators that run as processes: two full subnets. A program in Python needs
/// about 33 MB.
pub(crate) const MAX_NEURON_PROCESSES: usize = 512;

impl Options {
    /// Checks that the network does not start so many neurons that it could exhaust the memory.
    pub fn check_count(&self) -> Result<(), String> {
        let count = self.neurons()?.iter().filter(|neuron| !neuron.is_idle()).count();
        if count <= MAX_NEURON_PROCESSES {
            return Ok(());
        }

        let many = format!("{count} miners and validators would each run as a process");
        let remedy = "set `command = false` for some of them, or simulate them in a scenario with `--on sim`";
        Err(format!("{many}, but the limit is {MAX_NEURON_PROCESSES}; {remedy}"))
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
