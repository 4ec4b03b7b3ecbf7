//! Plans, starts and stops the services of a network: the user's programs that are no neurons.
//!
//! Rules:
//! 1. A service gets a port, the chain's address, the project's copy and the shim, but no wallet.
//! 2. The network file decides which services a stopped network has. One that keeps its name keeps its folder, and its
//!    port if that is free.
//! 3. As with neurons, a stored command is never run from a copy of the network's folder.
//! 4. Services stop in the reverse order of their start, so that an API ends before its database.
//! 5. A port that answers after a kill, or before a start, belongs to a server that taonet cannot reach. So both fail,
//!    unless the service's last run has finished and left that server behind, as `docker compose up -d` does.

use super::{
    Options,
    environment::{Environment, Owner, Site},
    programs, variables, wrapper,
};
use crate::{
    base::{
        Marker, NeuronDir, Ports, Process, answering_address, failure, fingerprint,
        process::{stop_all, wait_until},
        stuck, unwritable,
    },
    disk::{Inherited, NetworkRecord, ServiceRecord, check_name, remove_folder, set_aside},
};
use std::{fs, io, path::Path};
use taonet_api::ApiError;
use taonet_simulator::network_file::ServiceSpec;
use taonet_support::files;

/// The services of the options' network file, without folders and ports. `None` if there is no file.
pub(crate) fn described(options: &Options) -> Result<Option<Vec<ServiceRecord>>, ApiError> {
    let Some(setup) = options.setup.as_ref().filter(|_| !options.bare) else { return Ok(None) };
    let record = |service: &ServiceSpec| {
        check_name(&service.name).map_err(|why| ApiError::invalid(why, "Rename that service."))?;
        let folder = &options.folder;
        let workdir = folder.canonicalize().and_then(|dir| files::utf8_path(&dir).map(Into::into));
        let workdir = workdir.map_err(|error| {
            ApiError::invalid(format!("{}: {error}", folder.display()), "Use another folder.")
        })?;

        Ok(ServiceRecord {
            name: service.name.clone(),
            command: service.command.clone(),
            workdir,
            is_awaited: service.wait.unwrap_or(true),
            max_sleep_ms: service.max_sleep.map(|limit| limit.as_millis().try_into().unwrap_or(u64::MAX)),
            ..ServiceRecord::default()
        })
    };
    setup.services.iter().map(record).collect::<Result<_, _>>().map(Some)
}

/// Gives a stopped network the services of the options, and reserves their ports. The caller writes the record.
pub(crate) fn assign(
    network: &mut NetworkRecord,
    options: &Options,
    ports: &mut Ports,
) -> Result<(), ApiError> {
    let Some(described) = described(options)? else {
        network.services.iter().try_for_each(check_trusted)?;
        for service in &mut network.services {
            service.port = ports.reserve(service.port).map_err(unwritable)?;
        }
        return Ok(());
    };

    let is_taken = |name: &str| {
        let nodes = network.nodes.iter().map(|node| &node.name);
        nodes
            .chain(network.neurons.iter().map(|neuron| &neuron.name))
            .any(|own| own.eq_ignore_ascii_case(name))
    };
    if let Some(service) = described.iter().find(|service| is_taken(&service.name)) {
        let sentence = format!("{} already has a node or a neuron called {}", network.id, service.name);
        return Err(ApiError::invalid(sentence, "Rename that service."));
    }

    let old = std::mem::take(&mut network.services);
    for service in old.iter().filter(|old| described.iter().all(|new| new.name != old.name)) {
        remove_folder(&network.dir.join(&service.name)).map_err(unwritable)?;
    }
    for new in described {
        let earlier = old.iter().find(|old| old.name == new.name);
        let service = write(new, earlier, &network.dir, ports).map_err(unwritable)?;
        network.services.push(service);
    }
    Ok(())
}

/// Checks that a running network has the services of the options, because they cannot change now.
pub(crate) fn check_unchanged(network: &NetworkRecord, options: &Options) -> Result<(), ApiError> {
    let work =
        |service: &ServiceRecord| (service.name.clone(), service.command.clone(), service.workdir.clone());
    match described(options)? {
        Some(described) if !described.iter().map(work).eq(network.services.iter().map(work)) => {
            let sentence = format!("{} is already running with different services", network.id);
            Err(ApiError::invalid(sentence, &format!("Stop it first: taonet down --keep {}", network.id)))
        }
        _ => Ok(()),
    }
}

/// Completes the record of a service, and creates its folder unless its `earlier` one can stay.
fn write(
    new: ServiceRecord,
    earlier: Option<&ServiceRecord>,
    network: &Path,
    ports: &mut Ports,
) -> io::Result<ServiceRecord> {
    let dir = network.join(&new.name);
    let folder = NeuronDir::at(&dir);
    if !earlier.is_some_and(is_trusted) {
        // A folder of this name may come from somebody else, and a program runs code that it finds in its home.
        set_aside(&dir)?;
        fs::create_dir(&dir)?;
        folder.of_service().set()?;
        fs::write(folder.log(), "")?;
    }

    // Until it starts, it must not count as crashed.
    folder.killed().set().and(folder.not_started().set())?;
    let port = ports.reserve(earlier.map_or(0, |earlier| earlier.port))?;
    Ok(ServiceRecord { port, origin: fingerprint(folder.of_service().path())?, log: folder.log(), ..new })
}

fn is_trusted(service: &ServiceRecord) -> bool {
    fingerprint(service.folder().of_service().path()).is_ok_and(|origin| origin == service.origin)
}

/// Checks that the command of a service was stored in this very folder.
pub(crate) fn check_trusted(service: &ServiceRecord) -> Result<(), ApiError> {
    if is_trusted(service) {
        return Ok(());
    }
    let sentence = format!(
        "the network's folder is a copy, so the stored command of the service {} is not trusted",
        service.name
    );
    Err(ApiError::invalid(sentence, "Start the stopped network with --setup FILE, which specifies it again."))
}

/// Checks that no other server has the port of a service that is about to start (rule 5).
pub(crate) fn check_port(service: &ServiceRecord) -> Result<(), ApiError> {
    let folder = service.folder();
    if folder.finished().is_set() || folder.may_keep_port().is_set() || port_closes(service) {
        return Ok(());
    }
    Err(foreign_server(service, "cannot start, because its port already answers"))
}

/// Ends a service immediately, and marks it as killed.
///
/// # Errors
/// Fails if the service is not running, does not end, or leaves a server on its port.
pub fn kill(service: &ServiceRecord) -> Result<(), ApiError> {
    programs::kill(service.as_program())?;
    if port_closes(service) {
        return Ok(());
    }
    Err(foreign_server(service, "was killed, but its port still answers"))
}

/// Waits a few seconds, because a server that belongs to a daemon may end a little later than its client.
fn port_closes(service: &ServiceRecord) -> bool {
    wait_until(|| answering_address(service.port).is_none())
}

fn foreign_server(service: &ServiceRecord, problem: &str) -> ApiError {
    let remedy = format!(
        "stop the server on port {} yourself. taonet reaches only the processes that the service's command has \
         started, and not those of a daemon such as Docker",
        service.port
    );
    ApiError { remedy, ..failure(&service.name, format!("the service {problem}")) }
}

/// Starts a service that does not run, and stores its process.
pub(crate) fn start(network: &mut NetworkRecord, index: usize) -> io::Result<()> {
    let service = &network.services[index];
    let inherited = Inherited::of(&network.folder())?;
    let mut command = programs::command(network, service.as_program(), &inherited)?;
    Environment::new(network, Owner::Service(service), Site::WithNetwork, &inherited).set(&mut command)?;
    variables::give(&mut command, network, Owner::Service(service), &inherited)?;

    let folder = service.folder();
    [folder.finished(), folder.listened(), folder.may_keep_port()].iter().try_for_each(Marker::clear)?;
    network.services[index].process = Some(Process::start(&mut command, &service.log)?);
    network.write()?;
    folder.killed().clear().and(folder.not_started().clear())
}

/// Stops these services, the last one first. They count as killed until they start again.
///
/// # Errors
/// Fails if one does not end.
pub(crate) fn stop<'r>(
    services: impl DoubleEndedIterator<Item = &'r ServiceRecord> + Clone,
) -> Result<(), ApiError> {
    // All are marked first, because one may exit when it loses another.
    services.clone().try_for_each(|service| service.folder().killed().set()).map_err(unwritable)?;
    for service in services.rev() {
        if !stop_all(service.process.as_slice()).is_empty() {
            return Err(stuck(&service.name, &service.log));
        }
        wrapper::warn_if_timed_out(service.as_program());
    }
    Ok(())
}

/// Stops all services for a reset between two tests, which must not fail over a port.
///
/// # Errors
/// Fails if one does not end.
pub fn stop_for_reset(network: &NetworkRecord) -> Result<(), ApiError> {
    stop(network.services.iter())?;
    network.services.iter().try_for_each(|service| service.folder().may_keep_port().set()).map_err(unwritable)
}
