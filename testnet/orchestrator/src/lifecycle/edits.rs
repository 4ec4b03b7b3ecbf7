//! Applies an edited network file to the programs that are about to restart.

use crate::{
    base::unwritable,
    disk::{NetworkRecord, ProgramSettings, ServiceRecord},
    launch::{Options, plan::assignment::take_edited_command, services},
};
use taonet_api::ApiError;

/// Stores the variables of the options' file, and its commands for the services and neurons with these names.
///
/// # Errors
/// Fails before anything changes if a neuron's keys do not suit its new command.
pub async fn apply_edits(
    record: &mut NetworkRecord,
    options: &Options,
    names: &[&str],
) -> Result<(), ApiError> {
    let Some(setup) = &options.setup else { return Ok(()) };
    let _turn = record.take_turn("applying the network file").await?;

    let invalid = |why| ApiError::invalid(why, "Undo that edit of the network file, or start a new network.");
    let described = options.neurons().map_err(invalid)?;
    for neuron in record.neurons.iter_mut().filter(|neuron| names.contains(&neuron.name.as_str())) {
        take_edited_command(neuron, &described).map_err(invalid)?;
    }

    let described = services::described(options)?.unwrap_or_default();
    for ServiceRecord { name, command, is_awaited, max_sleep_ms, .. } in described {
        let is_chosen = |service: &&mut ServiceRecord| service.name == name && names.contains(&name.as_str());
        if let Some(service) = record.services.iter_mut().find(is_chosen) {
            *service = ServiceRecord { command, is_awaited, max_sleep_ms, ..service.clone() };
        }
    }

    ProgramSettings::store(record, setup).and_then(|()| record.write()).map_err(unwritable)
}
