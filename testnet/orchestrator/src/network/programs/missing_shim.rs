//! Finds the Python programs that run without the shim.
//!
//! A script can replace `PYTHONPATH` as well as a command can, so this looks at the running processes. Only Linux shows
//! them. Elsewhere, a program is noticed when the chain refuses its timelock, or when it fails (`sdk::remedy`).

use super::shim;
use crate::network::{
    process::proc_files,
    stored::record::{NetworkRecord, NeuronRecord},
};
use std::{env, path::Path};

/// One warning for all such programs of a network.
pub fn warning(record: &NetworkRecord) -> Option<String> {
    let mut found = record.neurons.iter().filter(|neuron| lacks_shim(neuron));
    let name = &found.next()?.name;

    let subject = match found.count() {
        0 => format!("{name} runs"),
        others => format!("{name} and {others} more run"),
    };
    Some(format!(
        "{subject} without taonet's shim, so connections to mainnet are not refused, and neither commit-reveal nor \
         `max_sleep` works. {}",
        shim::HOW_TO_LOAD
    ))
}

fn lacks_shim(neuron: &NeuronRecord) -> bool {
    let Some(process) = neuron.process.filter(|_| neuron.program.is_some()) else { return false };

    // A program that has the shim may start helpers without it.
    let pythons = Vec::from_iter(process.pids_of_program().into_iter().filter_map(loads_shim));
    !pythons.is_empty() && !pythons.contains(&true)
}

/// Whether a process loads the shim. `None` if it is no Python program.
fn loads_shim(pid: u32) -> Option<bool> {
    let arguments = proc_files::list(pid, "cmdline")?;
    let (program, arguments) = arguments.split_first()?;
    if !Path::new(program).file_name()?.to_str()?.starts_with("python") {
        return None;
    }

    // Tools such as uv inspect an interpreter with `-I -c` before they start the program.
    let options = options(arguments);
    if options.contains('I') && options.contains('c') {
        return None;
    }

    let variables = proc_files::list(pid, "environ")?;
    let path = variables.iter().find_map(|variable| variable.strip_prefix("PYTHONPATH="));
    let is_on_path = path.into_iter().flat_map(env::split_paths).any(|folder| shim::is_in(&folder));
    Some(is_on_path && !options.contains(['I', 'E', 'S']))
}

/// The letters of Python's options, up to the first one that takes a value.
fn options(arguments: &[String]) -> String {
    let letters: String = arguments.iter().map_while(|word| word.strip_prefix('-')).collect();
    letters.split_inclusive(['c', 'm', 'W', 'X']).next().unwrap_or_default().to_owned()
}
