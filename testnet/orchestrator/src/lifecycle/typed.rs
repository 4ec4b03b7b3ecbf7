//! The commands and variables that a user gives to `restart` and `net add`, apart from the network file.
//!
//! They last through later restarts, resumes and edits of the file. `up --setup` gives the programs of its file their
//! own again.

use crate::{
    base::unwritable,
    disk::{NetworkRecord, NeuronRecord, ProgramSettings, Work},
    launch::{
        plan::assignment::take_typed_command,
        variables::{check_not_lost, unreadable},
    },
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use taonet_api::ApiError;
use taonet_simulator::network_file::{ServiceSpec, env::Env};

/// Stores another command and further variables for the programs with these names, which are about to restart.
///
/// # Errors
/// Fails before anything changes if a name is not that of a program, or the command or a variable does not suit it.
pub async fn change_programs(
    record: &mut NetworkRecord,
    names: &[&str],
    command: Option<&str>,
    variables: &[(String, String)],
) -> Result<(), ApiError> {
    let _turn = record.take_turn("changing a program").await?;
    check_not_lost(record)?;
    let mut settings = ProgramSettings::read(record).map_err(unreadable)?;
    settings.copy_shared_tables(&record.neurons);

    let mut changed = record.clone();
    for &name in names {
        let neuron = changed.neurons.iter_mut().find(|neuron| neuron.name == name && !neuron.is_built_in());
        match (changed.services.iter_mut().find(|service| service.name == name), neuron, command) {
            (None, None, _) => {
                let remedy = "Name only services, and neurons that have a `command`, which may be `false`.";
                return Err(ApiError::invalid(format!("{name} runs no command of yours"), remedy));
            }
            (Some(_), ..) if variables.iter().any(|(name, _)| name == ServiceSpec::PORT) => {
                return Err(ApiError::invalid("a service keeps its own PORT", "Omit that variable."));
            }
            (Some(_), _, Some(command)) if command.trim().is_empty() => {
                return Err(ApiError::invalid("a service needs a command", "To end it, use `kill`."));
            }
            (Some(service), _, Some(command)) => {
                command.clone_into(&mut service.command);
                service.has_typed_command = true;
            }
            (_, Some(neuron), Some(command)) => take_typed_command(neuron, command)
                .map_err(|why| ApiError::invalid(why, "Set `sdk = true` for it, and start a new network."))?,
            (.., None) => {}
        }

        let earlier = settings.typed.remove(name).unwrap_or_default();
        set(&mut settings, name, earlier, variables)?;
    }

    *record = changed;
    settings.write(record).and_then(|()| record.write()).map_err(unwritable)
}

/// Stores the variables of a neuron that is being added, in place of those of an earlier one with this name. A
/// validator with the command of another begins with that one's.
pub(super) fn set_variables(
    record: &NetworkRecord,
    neuron: &NeuronRecord,
    variables: &[(String, String)],
) -> Result<(), ApiError> {
    let mut settings = ProgramSettings::read(record).map_err(unreadable)?;
    let model = record.neurons.iter().find(|other| neuron.is_same_validator_as(other));
    let of_model = model.and_then(|model| settings.typed.get(&model.name)).cloned();
    if settings.typed.remove(&neuron.name).is_none() && of_model.is_none() && variables.is_empty() {
        return Ok(());
    }

    check_not_lost(record)?;
    set(&mut settings, &neuron.name, of_model.unwrap_or_default(), variables)?;
    settings.write(record).map_err(unwritable)
}

fn set(
    settings: &mut ProgramSettings,
    name: &str,
    earlier: Env,
    variables: &[(String, String)],
) -> Result<(), ApiError> {
    let table =
        earlier.with_texts(variables).map_err(|why| ApiError::invalid(why, "Correct that variable."))?;
    if !table.is_empty() {
        settings.typed.insert(name.to_owned(), table);
    }
    Ok(())
}

/// The commands and the own variables that a network's programs had at one time.
#[derive(Serialize, Deserialize)]
pub struct ProgramSnapshot {
    commands: BTreeMap<String, SavedCommand>,
    of_programs: BTreeMap<String, Env>,
    typed: BTreeMap<String, Env>,
}

#[derive(Serialize, Deserialize)]
struct SavedCommand {
    text: String,
    is_typed: bool,
}

impl ProgramSnapshot {
    /// # Errors
    /// Fails if the network's settings cannot be read.
    pub fn of(record: &NetworkRecord) -> Result<ProgramSnapshot, ApiError> {
        let mut commands = BTreeMap::new();
        for service in &record.services {
            let saved = SavedCommand { text: service.command.clone(), is_typed: service.has_typed_command };
            commands.insert(service.name.clone(), saved);
        }
        for neuron in &record.neurons {
            if let Some(text) = neuron.work.command() {
                let saved = SavedCommand { text: text.to_owned(), is_typed: neuron.has_typed_command };
                commands.insert(neuron.name.clone(), saved);
            }
        }

        let ProgramSettings { of_programs, typed, .. } = ProgramSettings::read(record).map_err(unreadable)?;
        Ok(ProgramSnapshot { commands, of_programs, typed })
    }

    /// Undoes [`change_programs`]. No program may run.
    ///
    /// # Errors
    /// Fails if the network's folder cannot be read or written.
    pub async fn restore(mut self, record: &mut NetworkRecord) -> Result<(), ApiError> {
        let _turn = record.take_turn("restoring the programs").await?;
        for service in &mut record.services {
            if let Some(SavedCommand { text, is_typed }) = self.commands.remove(&service.name) {
                service.command = text;
                service.has_typed_command = is_typed;
            }
        }
        for neuron in &mut record.neurons {
            let Some(SavedCommand { text, is_typed }) = self.commands.remove(&neuron.name) else { continue };
            neuron.work = Work::of_command(&text);
            neuron.has_typed_command = is_typed;
            if neuron.is_idle() {
                neuron.folder().killed().clear().map_err(unwritable)?;
            }
        }

        let mut settings = ProgramSettings::read(record).map_err(unreadable)?;
        settings.of_programs = self.of_programs;
        settings.typed = self.typed;
        settings.write(record).and_then(|()| record.write()).map_err(unwritable)
    }
}
