//! Gives the neurons of a resumed or restored network the programs of a network file and of `--run`.
//!
//! `lifecycle/resume.rs` and `lifecycle/state.rs` call `Programs::of`, which computes the new records and writes
//! nothing. A restored network then calls `write` for each neuron. A resumed one calls `replace` for those that differ
//! (`is_same`), or whose folder is a copy.
//!
//! Rules:
//! 1. Neurons are matched by name and role. They keep their keys, because the chain knows them by those.
//! 2. The file decides what a neuron runs: a command, or a built-in policy with its questions.

use super::Options;
use crate::{
    base::{NeuronDir, Ports},
    disk::{KeyType, NeuronRecord, Work, clear_neuron_folder, imports, remove_folder, sdk, set_aside},
    launch::neurons,
};
use std::{
    collections::BTreeMap,
    env, fs, io,
    path::{Path, PathBuf},
};
use taonet_api::ApiError;
use taonet_simulator::network_file::Wait;
use taonet_support::layout::pastable;

/// What the options say about the neurons of a network.
pub(crate) struct Programs {
    /// The neurons that the options describe, by their index in the network's record.
    pub(crate) described: BTreeMap<usize, NeuronRecord>,
    /// The names of the file's neurons that the network does not have.
    pub(crate) missing: Vec<String>,
}

impl Programs {
    /// Matches the neurons in `options` with `known`, the neurons that the network has.
    pub(crate) fn of(options: &Options, known: &[NeuronRecord]) -> Result<Programs, String> {
        let mut all = match &options.setup {
            Some(setup) => {
                Options { folder: options.folder.clone(), ..Options::of(setup.clone()) }.neurons()?
            }
            None => Vec::new(),
        };

        let index_of = |new: &NeuronRecord| {
            known.iter().position(|old| old.name == new.name && old.role() == new.role())
        };
        let missing: Vec<String> =
            all.iter().filter(|new| index_of(new).is_none()).map(|new| new.name.clone()).collect();
        if !all.is_empty() && missing.len() == all.len() {
            return Err(format!("the network has none of the file's neurons: {}", missing.join(" ")));
        }

        // A command from `--run` overrides the file.
        for (name, command) in &options.programs {
            let old = known.iter().find(|old| old.name == *name);
            let old =
                old.ok_or_else(|| format!("the network has no neuron {name} to assign the program to"))?;
            let workdir = env::current_dir().and_then(fs::canonicalize).map_err(|error| error.to_string())?;
            let new = with_typed_command(old, command, workdir)?;

            all.retain(|other| other.name != *name);
            all.push(new);
        }

        let pairs: Vec<(usize, &NeuronRecord)> =
            all.iter().filter_map(|new| Some((index_of(new)?, new))).collect();
        let mut described = BTreeMap::new();
        for &(index, new) in &pairs {
            let mut neuron = with_work_of(&known[index], new)?;
            // A policy names other neurons by their hotkeys. Replace those of the file by the registered ones.
            for (index, other) in &pairs {
                neuron.work.replace_in_policy(&other.hotkey, &known[*index].hotkey);
            }
            described.insert(index, neuron);
        }

        Ok(Programs { described, missing })
    }

    /// What the user should know about the neurons that were left out.
    pub(crate) fn note(&self) -> Option<String> {
        if self.missing.is_empty() {
            return None;
        }

        let names = self.missing.join(" ");
        Some(pastable(format!(
            " neurons in the file but not in the network: {names}; add them with `taonet net add`"
        )))
    }
}

/// Describes a neuron with a command that the user has typed, and with the keys that this command needs.
fn with_typed_command(old: &NeuronRecord, command: &str, workdir: PathBuf) -> Result<NeuronRecord, String> {
    let mut new = NeuronRecord {
        work: Work::of_command(command),
        has_typed_command: true,
        workdir,
        key_type: KeyType::Unstated,
        questions: questions(old).map_err(|error| error.sentence)?,
        ..old.clone()
    };
    sdk::choose_keys(std::slice::from_mut(&mut new), false)?;
    Ok(new)
}

/// Gives a neuron that has a wallet another command, which starts in the same folder.
pub(crate) fn take_typed_command(neuron: &mut NeuronRecord, command: &str) -> Result<(), String> {
    // A neuron from a state file has no folder yet.
    let workdir = if neuron.workdir.as_os_str().is_empty() {
        env::current_dir().and_then(fs::canonicalize).map_err(|error| error.to_string())?
    } else {
        neuron.workdir.clone()
    };
    *neuron = with_work_of(neuron, &with_typed_command(neuron, command, workdir)?)?;
    Ok(())
}

/// Returns the neuron `old` with the program or the built-in policy of `new`. Fails if that cannot use `old`'s keys.
fn with_work_of(old: &NeuronRecord, new: &NeuronRecord) -> Result<NeuronRecord, String> {
    let name = &old.name;
    if new.is_built_in() && old.has_sdk_key() {
        return Err(format!(
            "{name} is registered with SDK (sr25519) keys, which a built-in neuron cannot use"
        ));
    }

    // A program that uses the SDK needs sr25519 keys. One that imports it indirectly may never open its wallet, and
    // a stored network may have run it with ed25519 keys, so it is allowed.
    let may_do_without = |command: &str| {
        !imports::directly(command, &new.workdir) && imports::indirectly(command, &new.workdir)
    };
    if new.has_sdk_key()
        && !old.has_sdk_key()
        && new.as_program().is_some_and(|program| !may_do_without(program.command))
    {
        return Err(format!("{name}'s program uses the SDK, but {name} is registered with ed25519 keys"));
    }

    Ok(NeuronRecord {
        work: new.work.clone(),
        has_typed_command: new.has_typed_command,
        workdir: new.workdir.clone(),
        questions: new.questions.clone(),
        key_type: if new.is_built_in() { KeyType::Unstated } else { old.key_type },
        scores: None,
        ..old.clone()
    })
}

/// Gives a neuron the command that the network file has for it now, among its `described` neurons. A typed command
/// stays, and so does a built-in neuron.
pub(crate) fn take_edited_command(
    neuron: &mut NeuronRecord,
    described: &[NeuronRecord],
) -> Result<(), String> {
    let new = described.iter().find(|new| new.name == neuron.name && new.role() == neuron.role());
    if let Some(new) = new.filter(|new| !new.is_built_in() && new.work != neuron.work)
        && !neuron.is_built_in()
        && !neuron.has_typed_command
    {
        neuron.work = with_work_of(neuron, new)?.work;
    }
    Ok(())
}

/// The questions of a validator: from its folder once it has one, and until then from its record.
pub(crate) fn questions(neuron: &NeuronRecord) -> Result<Option<String>, ApiError> {
    let Some(file) = neuron.log.parent().map(|dir| NeuronDir::at(dir).questions()) else {
        return Ok(neuron.questions.clone());
    };
    match fs::read_to_string(&file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read
            .map(Some)
            .map_err(|error| ApiError::invalid(format!("{}: {error}", file.display()), "Repair the file.")),
    }
}

/// Whether a neuron runs what `new` describes.
pub(crate) fn is_same(old: &NeuronRecord, new: &NeuronRecord) -> bool {
    old.work == new.work
        && old.workdir == new.workdir
        && (!new.is_built_in() || questions(old).is_ok_and(|old| old == new.questions))
}

/// Writes the folder of a neuron.
pub(crate) fn write(
    neuron: NeuronRecord,
    wait: Wait,
    network: &Path,
    ports: &mut Ports,
) -> io::Result<NeuronRecord> {
    let neuron = neurons::write(neuron, network, ports)?;
    neuron.set_wait(wait)?;
    Ok(neuron)
}

/// Like [`write()`], in the place of the neuron `old`. Its log stays, and so does what its program has saved.
pub(crate) fn replace(
    old: &NeuronRecord,
    new: NeuronRecord,
    wait: Wait,
    network: &Path,
    ports: &mut Ports,
) -> io::Result<NeuronRecord> {
    let dir = network.join(&new.name);
    let logs = taonet_support::logging::log_file::all(&NeuronDir::at(&dir).log())
        .map(|file| Some((fs::read(&file).ok()?, file)));

    if old.is_built_in() {
        remove_folder(&dir)?;
    } else if neurons::is_trusted(old) {
        clear_neuron_folder(&dir)?;
    } else {
        // The folder may come from somebody else, and a program runs code that it finds in its home.
        set_aside(&dir)?;
    }

    let neuron = write(new, wait, network, ports)?;
    for (bytes, file) in logs.into_iter().flatten() {
        fs::write(file, bytes)?;
    }
    Ok(neuron)
}
