//! `taonet pipe --commands`: runs one command after another, so that the Python package starts no process for each.
//!
//! Rules:
//! 1. Each line of stdin has the words of a command, as a list in JSON. The command prints what it always prints. Then
//!    follow a zero byte, which no command prints, and a line that says whether the command has succeeded.
//! 2. A command that may start a process is refused, and so is wrong usage. That line is then `null`, and Python
//!    runs the command on its own.
//! 3. Each command has its own names and remarks, and holds no network after its end. So an error ends no process.
//! 4. The network's record and the connections to its nodes are kept for the next command. The orchestrator's
//!    `record_cache.rs` and `connections.rs` say how they notice a change.

use super::{grammar, read_line};
use crate::cli::{
    chain::commands::{self, Action, ChainCommand},
    execute,
    input::names::Names,
    output::{self, CliError, CommandResult, Output, block_on, stdout},
};
use clap::{ArgMatches, Command, FromArgMatches};
use serde_json::json;
use std::{ffi::OsString, process::ExitCode, sync::atomic::Ordering};
use taonet_api::ApiError;
use taonet_node::cli::Global;
use taonet_orchestrator::{
    base::{connections, process::list_cache},
    disk::record_cache,
};
use tokio::task::spawn_blocking;

struct CommandLines {
    commands: Vec<ChainCommand>,
    grammar: Command,
    /// The names that `grammar` was built with. They belong to no network.
    placeholder: Names,
}

/// Runs commands until the input ends.
pub(super) fn run() -> CommandResult {
    let placeholder = Names::new(&[]);
    let (commands, grammar) = grammar(&placeholder);
    let mut lines = CommandLines { commands, grammar, placeholder };

    record_cache::enable();
    connections::keeping(|| {
        while let Some(line) = next_line()? {
            if !stdout::print(&format!("\0{}", json!(lines.run(&line)))) {
                break;
            }
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Waits for the next line of stdin. Meanwhile the kept connections answer their nodes.
fn next_line() -> Result<Option<Vec<u8>>, CliError> {
    block_on(async {
        let line = spawn_blocking(read_line).await.map_err(|_| ApiError::stopping())?;
        Ok(line?)
    })
}

impl CommandLines {
    /// Returns whether the command has succeeded; `None` if it is refused.
    fn run(&mut self, line: &[u8]) -> Option<bool> {
        let words: Vec<String> = serde_json::from_slice(line).ok()?;
        let words = Vec::from_iter(words.into_iter().map(OsString::from));

        // Reset the global state that the previous command has left.
        output::forget_remarks();
        list_cache::forget();
        output::IS_QUIET.store(false, Ordering::Relaxed);

        let mut matches = self.grammar.try_get_matches_from_mut(&words).ok()?;
        if !self.is_allowed(&matches) {
            return None;
        }

        let global = Global::from_arg_matches(&matches).ok()?;
        let names = &Names::new(&words);
        output::IS_QUIET.store(global.quiet, Ordering::Relaxed);
        names.use_network(&global);

        // The shared parser cannot resolve the name of a subnet. If it met one, parse again with the network's
        // names.
        if self.placeholder.take_unresolved() {
            matches = grammar(names).1.try_get_matches_from(&words).ok()?;
        }

        let outcome = execute(&self.commands, &matches, names, super::run);
        let code = outcome.unwrap_or_else(|error| Output::from(&global).error(&error));
        Some(code == ExitCode::SUCCESS)
    }

    /// Whether the command may run in this process.
    fn is_allowed(&self, matches: &ArgMatches) -> bool {
        if let Some((command, _)) = commands::typed(&self.commands, matches) {
            return !matches!(command.action, Action::Local(_));
        }
        match matches.subcommand() {
            Some(("run", run)) => !run.contains_id("command"),
            Some(("net", net)) => !matches!(net.subcommand_name(), Some("add" | "remove" | "restart")),
            Some((
                "dev" | "explain" | "kill" | "logs" | "pause" | "resume" | "save" | "status" | "wait",
                _,
            )) => true,
            _ => false,
        }
    }
}
