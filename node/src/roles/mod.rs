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
pub(crate) mod chain;
mod customer;
mod gateway;
mod miner;
pub(crate) mod protocol;
pub mod questions;
mod validator;

#[cfg(test)]
mod tests;

#[doc(hidden)]
pub use activity::Activity;
#[doc(hidden)]
pub use chain::use_names_from;
pub use chain::{RoleArgs, use_names};
pub use customer::{BuyerArgs, Market, Purchase};
pub use gateway::Gateway;
pub use miner::MinerArgs;
pub use validator::{MinerScore, ValidatorArgs, read_scores};

use crate::{
    client::Access,
    error::{Error, exit_code},
    node::stop_signal,
    operations::telemetry::{DEFAULT_LOG, LogFormat, init_logging},
};
use clap::{CommandFactory, FromArgMatches};
use std::process::ExitCode;
use taonet_subnets::neurons::registry::AnyTask;

/// Runs a miner until it is stopped. `access` holds the credentials for all nodes. If `task` is `None`, the miner works
/// on the built-in task of its subnet.
pub fn run_miner(args: MinerArgs, access: &Access, task: Option<AnyTask>) -> ExitCode {
    run(miner::run(args, access, task))
}

/// Runs a validator until it is stopped. `access` holds the credentials for all nodes. If `task` is `None`, the
/// validator works on the built-in task of its subnet.
pub fn run_validator(args: ValidatorArgs, access: &Access, task: Option<AnyTask>) -> ExitCode {
    run(validator::run(args, access, task))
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
    /// Answer validators with one of the task's methods
    Miner(MinerArgs),
    /// Score miners, and set weights
    Validator(ValidatorArgs),
}

/// The `main` function for a subnet that is written in Rust. It offers the commands `miner` and `validator`, which work
/// like `taonet miner` and `taonet validator` but use the given `task`. Pass [`std::env::args`] as `args`.
pub fn run_neuron(task: impl Into<AnyTask>, args: impl IntoIterator<Item = String>) -> ExitCode {
    let matches = CommandLine::command().get_matches_from(args);
    let CommandLine { role, access } =
        CommandLine::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());

    match role {
        Role::Miner(mut miner) => {
            if let Some(arguments) = matches.subcommand_matches("miner") {
                miner.listen_where_reachable(arguments);
            }
            run_miner(miner, &access, Some(task.into()))
        }
        Role::Validator(validator) => run_validator(validator, &access, Some(task.into())),
    }
}

/// Runs a role on a single-threaded runtime, until the role fails or a stop signal arrives.
fn run(role: impl Future<Output = Result<(), Error>>) -> ExitCode {
    init_logging(DEFAULT_LOG, LogFormat::Short);
    exit_code(run_until_stopped(role))
}

fn run_until_stopped(role: impl Future<Output = Result<(), Error>>) -> Result<(), Error> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|source| Error::System { doing: "start the runtime", source })?;

    let result = runtime.block_on(async {
        let stop = stop_signal()?;
        tokio::select! {
            result = role => result,
            () = stop => Ok(()),
        }
    });

    // Do not wait for a miner that still works on an answer.
    runtime.shutdown_background();
    result
}
