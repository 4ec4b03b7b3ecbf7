//! Starts the services of a network in their order, each when the one before it is ready.

use crate::{
    base::{Screen, system_failure, unwritable},
    control::waits::services::until_ready,
    disk::{NetworkRecord, isolation},
    launch::{environment::Owner, services, variables},
    observe::services::ServiceState,
};
use taonet_api::ApiError;

/// Starts the services with these ascending indices, and first stops those of them that run. The caller must not have
/// the network's turn, because a service may run commands that need it.
///
/// # Errors
/// That of the first service that fails. The later ones stay stopped.
pub async fn start_services(
    record: &mut NetworkRecord,
    indices: &[usize],
    screen: &mut Screen,
) -> Result<(), ApiError> {
    if indices.is_empty() {
        return Ok(());
    }

    let turn = record.take_turn("starting services").await?;
    variables::look_up_uids(record).await?;
    record.write().map_err(unwritable)?;

    // If one of these checks fails, the old processes keep running.
    let chosen = indices.iter().map(|index| &record.services[*index]);
    for service in chosen.clone() {
        services::check_trusted(service)?;
        variables::check(record, Owner::Service(service))?;
    }
    isolation::check(record, record.programs().next())?;

    // The copy follows the stop, because a service that saves a file as it ends would overwrite the user's edit.
    services::stop(chosen.clone())?;
    for service in chosen {
        service.folder().not_started().set().map_err(unwritable)?;
    }
    isolation::prepare(record)?;
    drop(turn);

    for &index in indices {
        let turn = record.take_turn("starting a service").await?;
        // Another command may have started it meanwhile.
        services::stop([&record.services[index]].into_iter())?;
        services::check_port(&record.services[index])?;
        services::start(record, index)
            .map_err(|error| system_failure("failed to start a service", &error))?;
        drop(turn);

        until_ready(record, &record.services[index], screen).await?;
    }
    Ok(())
}

/// Starts the services that do not run. Those that have exited with code 0 are started only with `finished_too`.
pub(super) async fn start_ended(
    record: &mut NetworkRecord,
    finished_too: bool,
    screen: &mut Screen,
) -> Result<(), ApiError> {
    let has_ended = |index: &usize| match ServiceState::of(&record.services[*index]) {
        ServiceState::Running | ServiceState::Paused | ServiceState::Finished => finished_too,
        ServiceState::NotStarted | ServiceState::Killed | ServiceState::Crashed => true,
    };
    let indices = Vec::from_iter((0..record.services.len()).filter(has_ended));
    Box::pin(start_services(record, &indices, screen)).await?;

    if !indices.is_empty() {
        let names = Vec::from_iter(indices.iter().map(|index| record.services[*index].name.as_str()));
        screen.done("services", format!("{} started", names.join(" ")));
    }
    Ok(())
}
