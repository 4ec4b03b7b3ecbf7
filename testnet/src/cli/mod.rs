//! The command line of `taonet`.
//!
//! Commands about whole networks are in [`Command`], with a file for each. Commands that talk to one node (queries,
//! transactions, keys) are in the list of `commands.rs`.
//!
//! Exit codes: 0 done; 1 failed; 2 wrong usage; 130 ended by Ctrl-C. `taonet node` has its own: see its help.

mod commands;
mod dev;
mod exit_code;
mod explain;
mod fork;
mod keys;
mod load;
mod net;
mod networks;
mod offline;
mod pow;
mod proof;
mod queries;
mod scenario;
mod screens;
mod session;
mod sim;
mod transactions;
mod ui;
mod up;
mod watch;

use crate::network::keep;
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};
use std::process::ExitCode;
use taonet_node::{
    cli::{Global, NodeCommand},
    roles::{MinerArgs, ValidatorArgs, run_miner, run_validator},
};
use ui::{Outcome, Output};

/// A lightweight reference network for subnets: its own chain, one binary
#[derive(Debug, Parser)]
#[command(name = "taonet", version, max_term_width = 100, arg_required_else_help = true)]
struct Taonet {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Start a network: nodes, a subnet, validators and miners
    Up(up::Up),
    /// Read a subnet of another network, and print a genesis that continues it
    Fork(fork::Fork),
    /// Stop a network that runs in the background
    Down(networks::Down),
    /// List the networks on this computer
    Ls,
    /// Show the nodes and neurons of a network
    Status(networks::Status),
    /// Inject faults into a running network: dead nodes, partitions, slow links
    Net(net::Net),
    /// Show the logs of a network's processes
    Logs(networks::Logs),
    /// Show the funded development accounts
    Accounts(networks::Accounts),
    /// Control a development network: mine, warp, revert; mint, set parameters, impersonate
    #[command(subcommand)]
    Dev(dev::Dev),
    /// Explain an epoch, an emission, a price or an error with the chain's own numbers
    #[command(visible_alias = "x")]
    Explain(explain::Explain),
    /// Create a crate for your own subnet: task, miner, validator, and a test on a whole chain
    Init(offline::Init),
    /// Run experiments with the incentive mechanism
    Lab(offline::Lab),
    /// Simulate networks in one process and inject faults
    Sim(sim::Sim),
    /// Send traffic through a network and measure its throughput
    Load(load::Load),
    /// Run scenarios: networks described in a file, with assertions
    Scenario(scenario::Scenario),
    /// Run a directory of golden vectors
    Conformance(offline::Conformance),
    /// Run a miner of the built-in task against a node
    Miner(MinerArgs),
    /// Run a validator of the built-in task against a node
    Validator(ValidatorArgs),
    /// Run a program that ends with its network
    #[command(hide = true)]
    Keep {
        /// A command line for the shell
        command: String,
    },
    /// Run one node from its directory until it is told to stop
    Node(NodeCommand),
}

/// Parses the command line and runs the command.
pub fn run() -> ExitCode {
    let commands = commands::all();
    let matches = commands::add_to(Taonet::command(), &commands).get_matches();
    let global = Global::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let outcome = match commands::typed(&commands, &matches) {
        Some((command, arguments)) => {
            let makes_blocks = matches.subcommand_name() == Some("dev");
            session::run(command, arguments, &global, makes_blocks)
        }
        None => run_network_command(&matches, &global),
    };
    outcome.unwrap_or_else(|error| Output::from(&global).error(&error))
}

fn run_network_command(matches: &ArgMatches, global: &Global) -> Outcome {
    let command = Command::from_arg_matches(matches).unwrap_or_else(|error| error.exit());
    let output = Output::from(global);
    match command {
        Command::Up(up) => up.run(output),
        Command::Fork(fork) => fork.run(output),
        Command::Down(down) => down.run(global),
        Command::Ls => networks::list(output),
        Command::Status(status) => status.run(global),
        Command::Net(net) => net.run(global),
        Command::Logs(logs) => logs.run(global),
        Command::Accounts(accounts) => accounts.run(global),
        Command::Dev(dev) => dev.run(global),
        Command::Explain(explain) => explain.run(global),
        Command::Init(init) => init.run(output),
        Command::Lab(lab) => lab.run(output),
        Command::Sim(sim) => sim.run(output),
        Command::Load(load) => load.run(global),
        Command::Scenario(scenario) => scenario.run(output),
        Command::Conformance(conformance) => conformance.run(output),
        Command::Miner(miner) => Ok(run_miner(miner, &global.access)),
        Command::Validator(validator) => Ok(run_validator(validator, &global.access)),
        Command::Keep { command } => Ok(keep(&command)),
        Command::Node(node) => Ok(node.run()),
    }
}

#[cfg(test)]
mod tests;
