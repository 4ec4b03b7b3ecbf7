//! What `taonet up` says about the other networks of this computer.

use crate::{
    cli::{
        input::last_started,
        output::{CliError, system},
    },
    network::record::{Home, NetworkRecord},
    screen::{
        Screen, program,
        wrapping::{progress_width, wrapped},
    },
};

/// Makes the started network the default for commands in this folder, if possible. Also names the other running
/// networks, because the user may have forgotten them.
pub(super) fn introduce(started: &NetworkRecord, screen: &mut Screen) -> Result<(), CliError> {
    let all = Home::find().records();
    let is_chosen = last_started::remember(started, &all)
        .map_err(|error| system("the network's folder cannot be written", &error))?;

    let others = all.iter().filter(|other| other.id != started.id && other.is_running());
    let others = Vec::from_iter(others.map(|other| other.id.as_str()));
    let Some(first) = others.first() else { return Ok(()) };

    let choice = if is_chosen {
        "In this folder, commands use the new network, unless --network names another.".to_owned()
    } else {
        format!("To use the new network, add --network {} to your commands.", started.id)
    };

    let note = format!(" Also running: {}. {choice}", others.join(", "));
    screen.line(wrapped(&note, progress_width() + 1, 1).join("\n"));
    screen.line(format!(" To remove one: {} down {first}\n", program()));
    Ok(())
}
