//! Makes a pasted hint act on the same network as the command that has printed it.
//!
//! Hints are written without `-n` or `--rpc`, and passed to `layout::pastable`, which calls [`complete`] for each of
//! their commands.
//!
//! Rules:
//! 1. Only typed options are repeated. The environment applies to the pasted command anyway.
//! 2. A command stays as it is if it uses no network, names its own, or only asks for help.
//! 3. A token is never repeated, because messages end up in terminal histories and CI logs.

use super::{command_line::CommandLine, globals};
use clap::ArgMatches;
use std::sync::{Mutex, PoisonError};
use taonet_node::cli::Global;
use taonet_support::text::quoted;

/// The options with which the running command has chosen its network, each behind a space.
static OPTIONS: Mutex<String> = Mutex::new(String::new());

/// The commands whose first argument is the name of a network.
const NAME_A_NETWORK: [&str; 3] = ["down", "status", "accounts"];

/// Remembers how the command that is about to run chooses its network.
pub(crate) fn remember(matches: &ArgMatches, global: &Global) {
    let is_used = |option| globals::is_typed_and_used(matches, option);
    let argument = matches
        .subcommand()
        .filter(|(name, _)| NAME_A_NETWORK.contains(name))
        .and_then(|(_, own)| own.get_one::<String>("id"));

    let values = [
        ("-n", argument.or(global.network.as_ref().filter(|_| is_used("network"))).cloned()),
        ("--rpc", is_used("rpc").then(|| global.rpc.join(","))),
        ("--ca", global.access.ca.as_ref().filter(|_| is_used("ca")).map(|file| file.display().to_string())),
        ("--token", is_used("token").then(|| "TOKEN".to_owned())),
    ];

    let mut options = String::new();
    for (flag, value) in values {
        if let Some(value) = value {
            options += &format!(" {flag} {}", quoted(&value));
        }
    }
    // For these commands, the flag is about listening, not about reaching a node.
    let listens = matches!(matches.subcommand_name(), Some("up" | "start" | "localnet" | "node"));
    if is_used("insecure") && !listens {
        options += " --insecure";
    }
    *OPTIONS.lock().unwrap_or_else(PoisonError::into_inner) = options;
}

/// Adds the remembered options to a suggested command. `is_command` tells a command's name from a word of a sentence.
pub(crate) fn complete(command: &str, is_command: impl Fn(&str) -> bool) -> String {
    let options = OPTIONS.lock().unwrap_or_else(PoisonError::into_inner).clone();

    // What follows ` -- ` belongs to another program, and a full stop to the sentence.
    let end = command.find(" -- ").unwrap_or(command.trim_end_matches('.').len());
    let (own, rest) = command.split_at(end);
    let words = Vec::from_iter(own.split_whitespace().map(str::to_owned));

    if own.ends_with(&options) || !lacks_network(&words) || !is_command(&words[1]) {
        return command.to_owned();
    }
    format!("{own}{options}{rest}")
}

fn lacks_network(words: &[String]) -> bool {
    let [program, name, arguments @ ..] = words else { return false };
    let line = CommandLine::new(words);

    let has_name =
        NAME_A_NETWORK.contains(&name.as_str()) && arguments.iter().any(|word| !word.starts_with('-'));
    let is_offline = name == "wallet" && arguments.first().is_some_and(|action| action == "create");
    program == "taonet"
        && globals::uses_a_network(name)
        && !has_name
        && !is_offline
        && !line.has(&["-n", "--network", "--rpc", "--help"])
}
