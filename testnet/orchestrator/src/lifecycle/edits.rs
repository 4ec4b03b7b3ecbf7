//! Applies an edited network file to the programs that are about to restart.

use crate::{
    base::{system_failure, unwritable},
    disk::{NetworkRecord, ProgramSettings, ServiceRecord},
    launch::{Options, plan::assignment::take_edited_command, services, variables},
};
use taonet_api::ApiError;

/// Stores the variables of the options' file, and its commands for the services and neurons with these names.
///
/// # Errors
/// Fails before anything changes if a neuron's keys do not suit its new command, or if a value names a service or a
/// neuron that the network lacks.
pub async fn apply_edits(
    record: &mut NetworkRecord,
    options: &Options,
    names: &[&str],
) -> Result<(), ApiError> {
    let Some(setup) = &options.setup else { return Ok(()) };
    let _turn = record.take_turn("applying the network file").await?;

    let invalid =
        |why: String| ApiError::invalid(why, "Undo that edit of the network file, or start a new network.");
    let new_neurons = options.neurons().map_err(invalid)?;
    let new_services = services::described(options)?.unwrap_or_default();

    let mut described = Vec::from_iter(new_neurons.iter().map(|neuron| neuron.name.as_str()));
    described.extend(new_services.iter().map(|service| service.name.as_str()));
    let old = ProgramSettings::read(record)
        .map_err(|error| system_failure("failed to read the programs' variables", &error))?;

    // A value may also name a neuron that `net remove` has removed, which is no fault of the edit.
    let was_complete = variables::check_members(record, &old).is_ok();
    let settings = old.edited(record, setup, &described);
    if was_complete && let Err(why) = variables::check_members(record, &settings) {
        let remedy =
            "Undo that edit of the network file, or stop the network and start it with --setup FILE.";
        return Err(ApiError::invalid(why, remedy));
    }

    for neuron in record.neurons.iter_mut().filter(|neuron| names.contains(&neuron.name.as_str())) {
        take_edited_command(neuron, &new_neurons).map_err(invalid)?;
    }
    for ServiceRecord { name, command, is_awaited, max_sleep_ms, .. } in new_services {
        let is_chosen = |service: &&mut ServiceRecord| service.name == name && names.contains(&name.as_str());
        if let Some(service) = record.services.iter_mut().find(is_chosen) {
            let command = if service.has_typed_command { service.command.clone() } else { command };
            *service = ServiceRecord { command, is_awaited, max_sleep_ms, ..service.clone() };
        }
    }

    settings.write(record).and_then(|()| record.write()).map_err(unwritable)
}
