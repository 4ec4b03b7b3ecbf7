//! What one computer is asked to run. A network that is spread over several computers has no such limit.

use super::Options;
use std::collections::BTreeSet;

/// The maximum number of miners and validators that run as processes: two full subnets. A program in Python needs
/// about 33 MB.
pub(crate) const MAX_NEURON_PROCESSES: usize = 512;

impl Options {
    /// Checks that the neurons are few enough, and that each gets a folder of its own.
    pub(crate) fn check_processes(&self) -> Result<(), String> {
        let neurons = self.neurons()?;
        let count = neurons.iter().filter(|neuron| !neuron.is_idle()).count();
        if count > MAX_NEURON_PROCESSES {
            return Err(format!(
                "{count} miners and validators would each be a process, and the limit is {MAX_NEURON_PROCESSES}; \
                 give some of them `command = false`, or simulate them in a scenario with `--on sim`"
            ));
        }
        let mut names = BTreeSet::new();
        match neurons.iter().find(|neuron| !names.insert(&neuron.name)) {
            Some(twice) => Err(format!(
                "two processes would be called {}, because a neuron of several subnets runs as NAME-NETUID; \
                 rename one",
                twice.name
            )),
            None => Ok(()),
        }
    }
}

/// The largest number of nodes that `taonet net add` and a state file allow, as many as `taonet up` starts.
pub(crate) const MAX_NODES: usize = 64;
