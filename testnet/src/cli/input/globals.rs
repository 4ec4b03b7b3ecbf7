//! The global options that choose a network or a node, on commands that do not simply ask a node.
//!
//! Rules:
//! 1. A command that works on a whole network of this computer finds it by the address of any of its nodes, too. If no
//!    network has that node, the command fails instead of working on another network. Only `status`, `page`,
//!    `top` and `net recover` ask that node.
//! 2. If such an option has no effect on a command, the command says so and goes on, because scripts pass the same
//!    options to every command. For `up`, `--network` is the name of the network.
//! 3. Variables of the environment are defaults, so they cause no note, and an error only if this computer has no
//!    network at all.

use super::lookup;
use crate::cli::output::{CliError, Output};
use clap::{ArgMatches, parser::ValueSource};
use taonet_node::cli::Global;
use taonet_orchestrator::{base::database_work, disk::Home, observe::announce_waits};

/// The commands that work on a whole network of this computer. They take the nodes' credentials from its folder.
const OF_A_NETWORK: &str = "down status page top net kill pause resume restart logs accounts save dev";

/// Those of them that can also show a network on another computer.
const ALSO_REMOTE: &str = "status page top";

/// Those of them that say when a node is slow to answer. The others keep a screen up to date, or ask no node.
const WITH_ONE_RESULT: &str = "status net kill pause resume restart save dev";

/// The commands that use neither a network of this computer nor a node's API.
const OF_NONE: &str =
    "fork compare ls init playground lab sim scenario conformance export localnet shim join node";

/// Returns the global options as the typed command should see them. Warns of options that have no effect on it.
pub(crate) fn of_command(matches: &ArgMatches, global: &Global) -> Result<Global, CliError> {
    let name = matches.subcommand_name().unwrap_or_default();

    for option in unused_options(matches, name) {
        if is_typed(matches, option) {
            Output::from(global).warn(format!("--{option} has no effect on `taonet {name}`"));
        }
    }
    announce_waits(is_in(WITH_ONE_RESULT, name) && !global.quiet);
    database_work::show_steps(!global.quiet && name != "top");

    match node_address(matches, global, name) {
        Some(address) if is_in(OF_A_NETWORK, name) => {
            select_by_address(matches, global.clone(), name, address)
        }
        // These commands ask the node of `rpc` if there is one, so drop an address that is only a default.
        None if is_in("page top", name) => Ok(Global { rpc: Vec::new(), ..global.clone() }),
        _ => Ok(global.clone()),
    }
}

/// Whether the result of [`of_command`] for `page` or `top` selects a network on another computer.
pub(crate) fn is_remote(global: &Global) -> bool {
    global.network.is_none() && !global.rpc.is_empty()
}

/// Whether an option was given on the command line, rather than by an environment variable.
fn is_typed(matches: &ArgMatches, option: &str) -> bool {
    matches.value_source(option) == Some(ValueSource::CommandLine)
}

/// Whether an option was typed, and has an effect on the typed command.
pub(super) fn is_typed_and_used(matches: &ArgMatches, option: &str) -> bool {
    let name = matches.subcommand_name().unwrap_or_default();
    is_typed(matches, option) && !unused_options(matches, name).contains(&option)
}

/// Whether the command `name` works on a network that exists already.
pub(super) fn uses_a_network(name: &str) -> bool {
    !is_in(OF_NONE, name) && !is_in("up start help completions", name)
}

fn is_in(commands: &str, name: &str) -> bool {
    commands.split(' ').any(|command| command == name)
}

/// The global options that have no effect on the command `name`.
fn unused_options(matches: &ArgMatches, name: &str) -> &'static [&'static str] {
    let has = |option| matches.subcommand().is_some_and(|(_, own)| own.contains_id(option));

    match name {
        _ if is_in(ALSO_REMOTE, name) => &[],
        "up" if has("listen") => &["rpc", "token", "ca"],
        "start" => &["network", "rpc"],
        "up" => &["rpc", "token", "ca", "insecure"],
        "node" | "localnet" => &["network", "rpc", "token", "ca"],
        _ if is_in(OF_NONE, name) => &["network", "rpc", "token", "ca", "insecure"],
        _ if is_in(OF_A_NETWORK, name) => &["token", "ca", "insecure"],
        _ => &[],
    }
}

/// The address of a node, if the user has given one with `--rpc` or in place of a network's name.
fn node_address(matches: &ArgMatches, global: &Global, name: &str) -> Option<String> {
    // An address from the environment is only a default. It counts if there is no other network to work on.
    let has_no_other = || name != "down" && global.network.is_none() && Home::find().records().is_empty();
    if let Some(address) = global.rpc.first()
        && (is_typed(matches, "rpc") || has_no_other())
    {
        return Some(address.clone());
    }

    global.network.clone().filter(|network| network.contains(':'))
}

/// Selects the network of this computer that has a node at `address`.
fn select_by_address(
    matches: &ArgMatches,
    mut global: Global,
    name: &str,
    address: String,
) -> Result<Global, CliError> {
    let Some(record) = lookup::record(&Global { rpc: vec![address.clone()], ..Global::default() }) else {
        // Only these commands can work with a node of another computer.
        let action = matches.subcommand().and_then(|(_, own)| own.subcommand_name());
        if is_in(ALSO_REMOTE, name) || action == Some("recover") {
            let rpc = if global.rpc.contains(&address) { global.rpc } else { vec![address] };
            return Ok(Global { rpc, network: None, ..global });
        }

        let command = action.map_or(name.to_owned(), |action| format!("{name} {action}"));
        let message = format!(
            "`taonet {command}` works only on networks started by `taonet up`, and none has a node at {address}"
        );
        let remedy = "Select one from `taonet ls` with --network. `taonet status` and `taonet query status` work with \
                      any node.";
        return Err(CliError::usage(message, remedy));
    };

    let named =
        global.network.as_ref().filter(|network| is_typed(matches, "network") && !network.contains(':'));
    if named.is_some_and(|named| !record.id.starts_with(named.as_str())) {
        return Err(CliError::usage(
            "--network and --rpc refer to different networks",
            "Pass only one of them.",
        ));
    }

    global.network = Some(record.id);
    Ok(global)
}
