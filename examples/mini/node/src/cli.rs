//! The command line. clap derives it from these types, and its help from their comments.

use crate::{api::Client, miner, node, settings::Settings, show, up, validator};
use anyhow::Result;
use std::process::{self, ExitCode};
use taonet_mini_ledger::{Account, Call, Key, genesis};

/// A minimal Bittensor network on this machine.
#[derive(clap::Parser)]
#[command(name = "mini")]
pub struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Who signs the call, mines or validates.
    #[arg(long = "as", global = true, value_name = "NAME", default_value = genesis::STUDENT)]
    sign_as: Key,
    /// Whose node to talk to.
    #[arg(long, global = true, value_name = "NAME", default_value = genesis::AUTHORITIES[0])]
    via: Account,
    #[command(flatten)]
    settings: Settings,
}

#[derive(clap::Subcommand)]
enum Command {
    /// Run four nodes, three miners and four validators, until Ctrl-C.
    Up,
    /// Run one node.
    Node {
        /// Whose. Only alice, bob, charlie and dave vote; any other node follows them.
        name: Key,
    },
    /// Register on subnet 1, and run a miner.
    Mine {
        /// How many of 1,000 square roots it can find.
        skill: u16,
    },
    /// Run a validator of subnet 1. It needs stake there, as the four authorities have.
    Validate,
    /// Show the accounts and the subnets.
    State,
    #[command(flatten)]
    Call(Call),
}

impl Cli {
    /// Carries out the command. `this_program` is how `up` starts the nodes.
    pub fn run(self, this_program: impl Fn() -> process::Command) -> ExitCode {
        if let Err(error) = self.try_run(this_program) {
            eprintln!("error: {error:#}");
            return ExitCode::FAILURE;
        }
        ExitCode::SUCCESS
    }

    #[tokio::main(flavor = "current_thread")]
    async fn try_run(self, this_program: impl Fn() -> process::Command) -> Result<()> {
        let Cli { command, sign_as, via, settings } = self;
        let client = Client::new(settings.api_port(via))?;

        match command {
            Command::Up => up::run(&settings, this_program).await,
            Command::Node { name } => node::run(name, &settings).await,
            Command::Mine { skill } => {
                let port = settings.miner_port(sign_as.account());
                miner::run(sign_as, client, port, skill).await
            }
            Command::Validate => validator::run(sign_as, client).await,
            Command::State => show::state(&client.ledger().await?.state),
            Command::Call(call) => show::success(client.send(&sign_as, call).await?),
        }
    }
}
