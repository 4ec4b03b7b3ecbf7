//! The global options that choose a network or a node, on commands that do not simply ask a node.
//!
//! Rules:
//! 1. A command that works on a whole network of this computer finds it by the address of any of its nodes, too. If no
//!    network has that node, the command fails instead of working on another network. Only `status` and
//!    `net recover` ask that node.
//! 2. If such an option has no effect on a command, the command says so and goes on, because scripts pass the same
//!    options to every command. For `up`, `--network` is the name of the network.
//! 3. Variables of the environment are defaults, so they cause no note, and an error only if this computer has no
//!    network at all.

use super::lookup;
use crate::{
    cli::output::{CliError, Output},
    network::{health::asking, record::Home},
};
use clap::{ArgMatches, parser::ValueSource};
use taonet_node::cli::Global;

/// The commands of rule 1. They take the credentials of the nodes from the network's folder.
const OF_A_NETWORK: &str = "down status page top net kill pause resume restart logs accounts save dev";

/// Those of them that say when a node is slow to answer. The others keep a screen up to date, or ask no node.
const WITH_ONE_RESULT: &str = "status net kill pause resume restart save dev";

/// The commands that use neither a network of this computer nor a node's API.
const OF_NONE: &str =
    "fork compare ls init playground lab sim scenario conformance export localnet shim join node";

/// Applies the rules to the command that was typed.
pub(crate) fn of_command(matches: &ArgMatches, global: &Global) -> Result<Global, CliError> {
    let mut global = global.clone();
    let name = matches.subcommand_name().unwrap_or_default();
    let is_typed = |option: &str| matches.value_source(option) == Some(ValueSource::CommandLine);
    let is_in = |list: &str| list.split(' ').any(|one| one == name);
    let has = |option| matches.subcommand().is_some_and(|(_, own)| own.contains_id(option));
    let unused: &[&str] = match name {
        "status" => &[],
        "up" if has("listen") => &["rpc", "token", "ca"],
        "start" => &["network", "rpc"],
        "up" => &["rpc", "token", "ca", "insecure"],
        "node" | "localnet" => &["network", "rpc", "token", "ca"],
        _ if is_in(OF_NONE) => &["network", "rpc", "token", "ca", "insecure"],
        _ if is_in(OF_A_NETWORK) => &["token", "ca", "insecure"],
        _ => &[],
    };
    for option in unused.iter().filter(|option| is_typed(option)) {
        Output::from(&global).warn(format!("--{option} has no effect on `taonet {name}`"));
    }
    asking::announce_waits(is_in(WITH_ONE_RESULT) && !global.quiet);

    let action = matches.subcommand().and_then(|(_, own)| own.subcommand_name());
    let by_network = global.network.clone().filter(|network| network.contains(':'));
    let has_no_other = || name != "down" && global.network.is_none() && Home::find().records().is_empty();
    let by_rpc = global.rpc.first().filter(|_| is_typed("rpc") || has_no_other()).cloned();
    let (Some(address), true) = (by_rpc.or(by_network), is_in(OF_A_NETWORK)) else { return Ok(global) };
    let Some(record) = lookup::record(&Global { rpc: vec![address.clone()], ..Global::default() }) else {
        if name == "status" || action == Some("recover") {
            let rpc = if global.rpc.contains(&address) { global.rpc } else { vec![address] };
            return Ok(Global { rpc, network: None, ..global });
        }
        let message =
            format!("`taonet {name}` works on a network of this computer, and none has the node {address}");
        let remedy = "Name one from `taonet ls` with --network. `taonet status` and `taonet query status` work with \
                      any node.";
        return Err(CliError::usage(message, remedy));
    };
    let named = global.network.as_ref().filter(|network| is_typed("network") && !network.contains(':'));
    if named.is_some_and(|named| !record.id.starts_with(named.as_str())) {
        return Err(CliError::usage("--network and --rpc name two networks", "Leave out one of them."));
    }
    global.network = Some(record.id);
    Ok(global)
}
