//! Starts a new network from a state file (`state.rs`): writes its folder, and starts that like a kept network
//! (`resume.rs`).

use super::{
    resume::start_ended,
    running::{Running, Started},
    start::{new_id, title},
    state::StateFile,
};
use crate::{
    base::{Ports, Screen, unwritable},
    disk::{
        Home, isolation,
        named_networks::Named,
        ownership,
        sharing::{Opening, share},
        syncs,
    },
    launch::{
        MAX_NEURON_PROCESSES, Options,
        plan::{assignment::Programs, planning_error},
        services,
    },
    observe::failure,
};
use taonet_api::ApiError;
use taonet_consensus::Production;
use taonet_node::store::Syncs;

/// Starts a new network from a state file. Of the options, only the programs apply (`setup`, `folder`, `programs`),
/// with `bare`, `archive`, `sdk_port`, `detached` and `binary`. Blocks are made as they were in the saved network.
///
/// # Errors
/// Fails if the file is invalid, the programs do not fit it, or a node or neuron does not start.
pub async fn restore(
    home: &Home,
    mut file: StateFile,
    name: Option<Named<'_>>,
    options: &Options,
    syncs: Syncs,
    opening: Opening,
    screen: &mut Screen,
) -> Result<Started, ApiError> {
    let programs = Programs::of(options, &file.neurons);
    let programs = programs.map_err(|why| {
        ApiError::invalid(why, "Check that --setup and --run match the saved network's neurons.")
    })?;

    let (id, _) = new_id(home, name)?;

    // A state file stores no commands, so tell the user which neurons are left without one.
    let mut notes = Vec::from_iter(programs.note());
    let mut idle = Vec::new();
    for (index, neuron) in file.neurons.iter().enumerate() {
        if neuron.is_idle() && !programs.described.contains_key(&index) {
            idle.push(neuron.name.as_str());
        }
    }
    if !idle.is_empty() && !options.bare {
        let names = idle.join(" ");
        notes.push(format!(
            " these neurons have no program: {names}; specify their programs with --setup or --run"
        ));
    }

    for (index, neuron) in programs.described {
        file.neurons[index] = neuron;
    }
    if file.neurons.iter().filter(|neuron| !neuron.is_idle()).count() > MAX_NEURON_PROCESSES && !options.bare
    {
        let sentence = format!("at most {MAX_NEURON_PROCESSES} miners and validators can run as processes");
        return Err(ApiError::invalid(sentence, "Pass --bare to start only the nodes."));
    }

    // The horizon is the height up to which a manual network may go on. Start with none.
    if let Production::Manual { horizon } = &mut file.saved.control.production {
        *horizon = 0;
    }

    let height = file.saved.head.height;
    let writer = file.writer().to_owned();

    // Write the folder, and remove it again if that fails.
    let (dir, lock) = home.create_locked(&id).map_err(|error| planning_error(home, &error))?;
    let mut ports = Ports::default();
    let made = Named::write_origin(name, &dir)
        .and_then(|()| syncs::set(&dir, syncs))
        .map_err(unwritable)
        .and_then(|()| share(&dir, opening))
        .and_then(|()| file.write(&dir, &id, options, &mut ports))
        .and_then(|mut record| services::assign(&mut record, options, &mut ports).map(|()| record))
        .and_then(|record| Running::own(record, options, false));
    let mut running = made.inspect_err(|_| drop(ownership::remove_network(&dir)))?;
    drop(lock);
    isolation::create(&running.record, options.files(), false)?;

    title(&running.record, screen);
    screen.done("state", format!("block {height}, saved by taonet {}", writer.escape_debug()));
    for note in notes {
        screen.line(note);
    }

    let record = &mut running.record;
    let started = async {
        let turn = record.take_turn("starting the network").await?;
        start_ended(record, options, turn, true, screen).await
    };
    let started = started.await;
    let (nodes, agreement) = started.map_err(|error| failure::with_kept_logs(record, error))?;
    Ok(Started { running, nodes, agreement, mode_set_at: None })
}
