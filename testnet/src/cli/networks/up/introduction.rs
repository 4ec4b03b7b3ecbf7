//! What `taonet up` tells a newcomer about a network that is up. The accounts and keys are left to `taonet accounts`.
//!
//! It also names the other networks of this computer.

use super::{Start, Up};
use crate::cli::{
    input::last_started,
    networks::status::substrate,
    output::{CliError, system},
};
use taonet_api::proto::Production;
use taonet_orchestrator::{
    base::{
        Screen,
        screen::{
            program,
            wrapping::{progress_width, stderr_width, wrapped},
        },
    },
    disk::{Home, NetworkRecord},
};
use taonet_simulator::network_file::Preset;
use taonet_subnets::neurons::beliefs::subnets::BuiltIn;
use taonet_support::layout::{pastable, stack_descriptions};

impl Up {
    /// Prints the endpoints, some commands to try, and how to stop the network.
    pub(super) fn introduce(
        &self,
        record: &NetworkRecord,
        start: &Start<'_>,
        detach: bool,
        screen: &mut Screen,
    ) {
        let Some(first) = record.nodes.first() else { return };
        let program = program();

        if let Some(url) = substrate(record) {
            screen.line(format!(" SDK      {url:<26}for bittensor and btcli"));
        }
        screen.line(format!(" RPC      {:<26}with metrics at /metrics", first.rpc));
        screen.line(match start.production {
            Some(Production::Instant) => " Blocks   with every transaction\n".to_owned(),
            Some(Production::Manual) => pastable(format!(" Blocks   manually: {program} dev mine 1\n")),
            _ => format!(" Blocks   every {} ms\n", record.slot_ms),
        });

        let subnet = if record.neurons.is_empty() && self.fork.is_none() {
            "subnets list".to_owned()
        } else {
            format!("subnets show -u {}", start.netuid)
        };
        let mut commands = vec![(subnet, "prices, neurons and their rewards")];
        if !self.bare
            && let Some(name) = start.subnets.iter().find(|name| BuiltIn::named(name).is_some())
        {
            commands.push((format!("ask {name}"), "buy an answer from the miners"));
        }
        commands.push(("accounts".to_owned(), "funded accounts and Ethereum keys"));
        commands.push(("status".to_owned(), "all nodes and neurons"));

        let margin = " ".repeat(10);
        let rows = commands
            .iter()
            .map(|(words, effect)| pastable(format!("{margin}{program} {words:<17}  {effect}")));
        let rows = stack_descriptions(&Vec::from_iter(rows).join("\n"), stderr_width().unwrap_or(usize::MAX));
        screen.line(format!(" Try      {}", rows.trim_start()));

        if record.preset == Preset::Dev.name() && !start.resumed {
            screen.line(format!(" Demo     to see prices drive emissions: {program} up --preset demo"));
        }

        let has_name = self.name.is_some();
        let stop = if detach && has_name {
            format!("{program} down --keep {}\n          Omit --keep to remove the network.", record.id)
        } else if detach {
            format!("{program} down, which also removes the network")
        } else if has_name {
            "Ctrl-C, which keeps the network".to_owned()
        } else {
            "Ctrl-C, which also removes the network".to_owned()
        };
        screen.line(format!(" Stop     {stop}\n"));
    }
}

/// Makes the started network the default for commands in this folder, if possible. Also names the other running
/// networks, because the user may have forgotten them.
pub(super) fn other_networks(started: &NetworkRecord, screen: &mut Screen) -> Result<(), CliError> {
    let all = Home::find().records();
    let is_chosen = last_started::remember(started, &all)
        .map_err(|error| system("failed to write to the network's folder", &error))?;

    let others = all.iter().filter(|other| other.id != started.id && other.is_running());
    let others = Vec::from_iter(others.map(|other| other.id.as_str()));
    let Some(first) = others.first() else { return Ok(()) };

    let choice = if is_chosen {
        "In this folder, commands use the new network, unless --network selects another.".to_owned()
    } else {
        format!("To use the new network, add --network {} to your commands.", started.id)
    };

    let note = format!(" Also running: {}. {choice}", others.join(", "));
    screen.line(wrapped(&note, progress_width() + 1, 1).join("\n"));
    screen.line(format!(" To remove an older one: {} down {first}\n", program()));
    Ok(())
}
