//! The programs that take part in a subnet are called *roles*. The roles are `taonet miner`, `taonet validator`, and
//! the customers who buy answers from miners.
//!
//! ```text
//!             gRPC: blocks, metagraph, calls                    gRPC
//!   ┌──────┐◀──────────────────────────────┌───────────┐   ┌───────┐◀─────┐
//!   │ node │                               │ validator │──▶│ miner │      │ node
//!   └──────┘                               └───────────┘   └───────┘
//!                                       HTTP: POST /forward, signed (btauth/1)
//! ```
//!
//! Rules:
//! 1. A role uses only gRPC and HTTP, like any third-party program. It is configured by flags or environment variables.
//!    These select the nodes (`TAONET_RPC`), the key file (`TAONET_KEY_FILE`, mode 0600) and the subnet
//!    (`TAONET_NETUID`). `TAONET_TOKEN` and `TAONET_CA` are the credentials for the nodes.
//! 2. The pure state machines in [`taonet_subnets::neurons`] make all decisions. This module adds the clock, the key
//!    and the network.
//! 3. A role that cannot reach its node uses the next node in its list, or waits. A stop signal ends the process
//!    immediately. Each error says what to try. The exit code is 75 if a port is in use, 78 for wrong settings, and 1
//!    for other failures.

mod activity;
mod axons;
pub mod chain;
mod customer;
mod gateway;
pub mod hosted;
mod json_text;
mod miner;
pub(crate) mod own;
pub mod protocol;
mod query;
pub mod questions;
mod stopwatch;
mod validator;
mod work;

#[cfg(test)]
mod tests;

pub use activity::Activity;
pub use chain::{RoleArgs, use_hints, use_names};
pub use customer::{BuyerArgs, Market, Purchase};
pub use gateway::Gateway;
pub use miner::MinerArgs;
pub use validator::scores::{Sample, SampleAnswer, Scores};
pub use validator::{
    ValidatorArgs,
    scores::{MinerScore, read_scores},
};

use clap::{Arg, ArgMatches, CommandFactory, FromArgMatches, parser::ValueSource};
use futures::FutureExt;
use std::process::ExitCode;
use taonet_api::{
    client::Access,
    error::{Error, exit_code},
};
use taonet_subnets::neurons::registry::AnyTask;
use taonet_support::{
    logging::{DEFAULT_LOG, LogFormat, init_logging},
    signals::stop_signal,
};
use work::Work;

/// Runs a miner until it is stopped. `access` holds the credentials for all nodes. If `task` is `None`, the miner works
/// on the built-in task of its subnet.
pub fn run_miner(args: MinerArgs, access: &Access, task: Option<AnyTask>) -> ExitCode {
    run(Role::Miner(args), access, task.map_or(Work::BuiltIn, Work::Task))
}

/// Runs a validator until it is stopped. `access` holds the credentials for all nodes. If `task` is `None`, the
/// validator works on the built-in task of its subnet.
pub fn run_validator(args: ValidatorArgs, access: &Access, task: Option<AnyTask>) -> ExitCode {
    run(Role::Validator(args), access, task.map_or(Work::BuiltIn, Work::Task))
}

/// A miner or a validator of this subnet
#[derive(clap::Parser)]
struct CommandLine {
    #[command(subcommand)]
    role: Role,
    #[command(flatten)]
    access: Access,
}

#[derive(clap::Subcommand)]
enum Role {
    /// Answer validator queries using one of the task's methods
    Miner(MinerArgs),
    /// Score miners, and set weights
    Validator(ValidatorArgs),
}

impl CommandLine {
    /// Exits if the arguments are wrong.
    fn read(matches: &ArgMatches) -> CommandLine {
        let mut line = CommandLine::from_arg_matches(matches).unwrap_or_else(|error| error.exit());

        if let (Role::Miner(miner), Some((_, arguments))) = (&mut line.role, matches.subcommand()) {
            miner.listen_where_reachable(arguments);
        }
        line
    }
}

/// The `main` function for a subnet that implements the traits of [`taonet_subnets::neurons::task`]. It offers the
/// commands `miner` and `validator`, which work like those of `taonet` but use the given `task`.
///
/// ```no_run
/// use taonet_subnets::neurons::{registry::TaskRegistry, tour::{Judge, Method, Tour}};
///
/// fn main() -> std::process::ExitCode {
///     let task = TaskRegistry::<Tour>::new(Judge).method("greedy", Method::Greedy);
///     taonet_neuron::run_neuron(task, std::env::args())
/// }
/// ```
pub fn run_neuron(task: impl Into<AnyTask>, args: impl IntoIterator<Item = String>) -> ExitCode {
    let CommandLine { role, access } = CommandLine::read(&CommandLine::command().get_matches_from(args));
    run(role, &access, Work::Task(task.into()))
}

impl own::Subnet {
    /// The `main` function of the subnet's program, with the commands `miner` and `validator`. Pass [`std::env::args`].
    /// It starts its own runtime, so do not call it from async code.
    ///
    /// The validator keeps its state in the folder `state`, or in that of `--state-dir`, separately for each
    /// network, subnet and hotkey.
    pub fn run(mut self, args: impl IntoIterator<Item = String>) -> ExitCode {
        const STATE_DIR: &str = "state-dir";

        let state_dir = Arg::new(STATE_DIR)
            .long(STATE_DIR)
            .value_name("FOLDER")
            .default_value("state")
            .global(true)
            .help("Where a validator keeps its state");
        let matches = CommandLine::command().arg(state_dir).get_matches_from(args);
        let CommandLine { role, access } = CommandLine::read(&matches);

        // A network always passes its timeout in a variable, so only the flag overrides the author's.
        let source =
            matches.subcommand_matches("validator").and_then(|flags| flags.value_source("timeout_ms"));
        if source == Some(ValueSource::CommandLine) {
            self.timeout = None;
        }

        let state_dir = matches.get_one::<String>(STATE_DIR).cloned().unwrap_or_default().into();
        run(role, &access, Work::Own { subnet: self, state_dir })
    }
}

/// Runs a role until it fails or a stop signal arrives.
fn run(role: Role, access: &Access, work: Work) -> ExitCode {
    init_logging(DEFAULT_LOG, LogFormat::Short);
    exit_code(run_until_stopped(role, access, &work))
}

/// The caller keeps `work`, because an author's task may own a runtime, which must not be dropped inside another.
fn run_until_stopped(role: Role, access: &Access, work: &Work) -> Result<(), Error> {
    let runtime = match work {
        Work::BuiltIn => tokio::runtime::Builder::new_current_thread().enable_all().build(),
        Work::Task(_) | Work::Own { .. } => hosted::runtime(),
    };
    let runtime = runtime.map_err(|source| Error::System { doing: "start the runtime", source })?;

    let mut role = match role {
        Role::Miner(args) => miner::run(args, access, work.clone()).boxed_local(),
        Role::Validator(args) => validator::run(args, access, work.clone()).boxed_local(),
    };
    let result = runtime.block_on(async {
        let stop = stop_signal().map_err(|source| Error::System { doing: "watch for signals", source })?;
        tokio::select! {
            result = &mut role => result,
            () = stop => Ok(()),
        }
    });

    // Cancel a round in progress, and do not wait for a miner that still works on an answer.
    drop(role);
    runtime.shutdown_background();
    result
}
