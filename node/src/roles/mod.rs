//! The roles in a subnet as processes: `taonet miner`, `taonet validator`, and the customers of miners.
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
//! 1. A role uses only gRPC and HTTP, like any third-party program. Flags or variables name its nodes, its key file of
//!    mode 0600 and its subnet (`TAONET_RPC`, `TAONET_KEY_FILE`, `TAONET_NETUID`), and the credentials for the nodes
//!    (`TAONET_TOKEN`, `TAONET_CA`).
//! 2. The pure state machines in [`taonet_subnets::neurons`] decide. This module adds the clock, the key and the
//!    network.
//! 3. A role that loses its node uses the next one, or waits. A stop signal ends the process immediately. Errors have a
//!    remedy and an exit code: 1 failed, 75 port in use, 78 wrong settings.

pub(crate) mod chain;
mod customer;
mod gateway;
mod miner;
pub(crate) mod protocol;
mod validator;

#[cfg(test)]
mod tests;

pub use customer::{BuyerArgs, Market, Purchase};
pub use gateway::Gateway;
pub use miner::MinerArgs;
pub use validator::{MinerScore, ValidatorArgs, read_scores};

use crate::{
    ApiError,
    client::Access,
    config::load_key,
    error::{Error, report},
    telemetry::{DEFAULT_LOG, LogFormat, init_logging},
};
use chain::{Chain, GrpcChain, HeadFollower};
use std::{future::Future, path::PathBuf, process::ExitCode, sync::OnceLock, time::SystemTime};
use taonet_chain::{AccountId, Keypair};
use taonet_subnets::neurons::registry::AnyTask;
use tokio::signal::unix::{SignalKind, signal};

/// The arguments of every role.
#[derive(Clone, Debug, clap::Args)]
pub struct RoleArgs {
    /// The address of a node, such as http://127.0.0.1:9850. Separate several addresses with commas to use the
    /// first node that answers.
    #[arg(long, env = "TAONET_RPC", value_name = "URL", value_delimiter = ',', required = true)]
    pub rpc: Vec<String>,
    /// The hotkey: a name from `taonet wallet create`, a URI such as //Alice, or the path of a key file. A key file
    /// contains the secret seed and must have mode 0600.
    #[arg(long = "key", short, alias = "key-file", env = "TAONET_KEY_FILE", value_name = "KEY")]
    pub key_file: PathBuf,
    /// The subnet.
    #[arg(long, short = 'u', env = "TAONET_NETUID", value_name = "NETUID")]
    pub netuid: u16,
}

static NAMES: OnceLock<fn(&AccountId) -> Option<&'static str>> = OnceLock::new();

/// Sets where the logs and errors of this process get the names of accounts. Only the first call counts.
pub fn use_names(name_of: fn(&AccountId) -> Option<&'static str>) {
    NAMES.get_or_init(|| name_of);
}

/// The name of an account, or else its address.
fn name(account: &AccountId) -> String {
    NAMES.get().and_then(|name_of| name_of(account)).map_or_else(|| account.to_string(), str::to_owned)
}

/// Runs a miner until it is stopped. `access` has the credentials for all its nodes. Without a `task`, it works on
/// the built-in task of its subnet.
pub fn run_miner(args: MinerArgs, access: &Access, task: Option<AnyTask>) -> ExitCode {
    run(miner::run(args, access, task))
}

/// Runs a validator until it is stopped. `access` has the credentials for all its nodes. Without a `task`, it works on
/// the built-in task of its subnet.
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

/// The whole program of a subnet in Rust: `taonet miner` and `taonet validator` with the author's task. `args` are
/// those of [`std::env::args`].
pub fn run_neuron(task: impl Into<AnyTask>, args: impl IntoIterator<Item = String>) -> ExitCode {
    let CommandLine { role, access } = clap::Parser::parse_from(args);
    match role {
        Role::Miner(miner) => run_miner(miner, &access, Some(task.into())),
        Role::Validator(validator) => run_validator(validator, &access, Some(task.into())),
    }
}

/// Runs a role on a runtime with one thread until it fails or a stop signal arrives.
fn run(role: impl Future<Output = Result<(), Error>>) -> ExitCode {
    init_logging(DEFAULT_LOG, LogFormat::Short);
    match run_until_stopped(role) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprint!("{}", report(&error.to_string(), &error.remedy()));
            ExitCode::from(error.exit_code())
        }
    }
}

fn run_until_stopped(role: impl Future<Output = Result<(), Error>>) -> Result<(), Error> {
    let system = |doing| move |source| Error::System { doing, source };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(system("start the runtime"))?;
    let result = runtime.block_on(async {
        let mut terminate = signal(SignalKind::terminate()).map_err(system("listen for signals"))?;
        let mut interrupt = signal(SignalKind::interrupt()).map_err(system("listen for signals"))?;
        tokio::select! {
            result = role => result,
            _ = terminate.recv() => Ok(()),
            _ = interrupt.recv() => Ok(()),
        }
    });
    // Do not wait for a miner that still works on an answer.
    runtime.shutdown_background();
    result
}

/// The key and the chain that the arguments name. The node may start later.
fn open(args: &RoleArgs, access: &Access) -> Result<(Keypair, GrpcChain), Error> {
    let key = match args.key_file.to_str().filter(|text| text.starts_with("//") && !args.key_file.is_file()) {
        Some(uri) => Keypair::from_uri(uri).map_err(|error| invalid(error, "Use a URI such as //Alice."))?,
        None => load_key(&args.key_file)?,
    };
    let clients: Result<_, _> = args.rpc.iter().map(|address| access.lazy(address)).collect();
    let chain = GrpcChain::new(clients.map_err(Error::Access)?, &key);
    Ok((key, chain))
}

/// The name of a subnet, which chooses its built-in task. Waits for the node and for the subnet.
async fn subnet_name(chain: &GrpcChain, netuid: u16) -> String {
    let mut follower = HeadFollower::new(chain);
    loop {
        follower.next().await;
        match chain.names().await.map(|all| all.into_iter().find(|subnet| subnet.0 == netuid)) {
            Ok(Some((_, name))) => return name,
            Ok(None) => tracing::warn!("subnet {netuid} does not exist yet"),
            Err(error) => tracing::warn!("cannot read subnet {netuid}: {error}"),
        }
    }
}

/// The error of an argument that is invalid.
fn invalid(sentence: impl std::fmt::Display, remedy: &str) -> Error {
    Error::Access(ApiError::invalid(sentence, remedy))
}

/// The time in nanoseconds since the Unix epoch: the nonce of signed requests.
fn now_ns() -> u64 {
    let since_epoch = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since_epoch.as_nanos()).unwrap_or(u64::MAX)
}
