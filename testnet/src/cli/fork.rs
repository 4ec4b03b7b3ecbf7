//! `taonet fork`: a subnet of another network as a genesis file, which `taonet up --fork` starts.

use super::ui::{CliError, EXIT_USAGE, Outcome, Output, block_on};
use crate::{network, screen::Screen};
use clap::Args;
use std::{fs, process::ExitCode};
use taonet_chain::Genesis;
use taonet_node::fork_subnet;

#[derive(Debug, Args)]
pub(super) struct Fork {
    /// A node of that network, such as wss://entrypoint-finney.opentensor.ai:443
    url: String,
    /// The subnet
    #[arg(long, short = 'u')]
    netuid: u16,
}

impl Fork {
    pub(super) fn run(self, output: Output) -> Outcome {
        let mut screen = output.screen();
        let genesis = block_on(read(&self.url, self.netuid, &mut screen))?;
        output.result(&genesis, || genesis.to_toml());
        Ok(ExitCode::SUCCESS)
    }
}

async fn read(url: &str, netuid: u16, screen: &mut Screen) -> Result<Genesis, CliError> {
    let genesis = fork_subnet(url, netuid, |values| {
        screen.status(&format!(" reading subnet {netuid}: {values} values"));
    });
    let genesis = genesis.await?;
    screen.done("fork", format!("subnet {netuid} after block {}", genesis.height));
    Ok(genesis)
}

/// The fork of a subnet, from a node or from a file.
pub(super) async fn open(
    source: &str,
    netuid: Option<u16>,
    screen: &mut Screen,
) -> Result<network::Fork, CliError> {
    let genesis = match (source.contains("://"), netuid) {
        (true, Some(netuid)) => read(source, netuid, screen).await?,
        (true, None) => {
            let message = "no subnet was named";
            return Err(CliError::new(message, "Add --netuid, as in --netuid 64.").exit_code(EXIT_USAGE));
        }
        (false, _) => {
            let wrong = |what: String, hint| CliError::new(format!("{source}: {what}"), hint);
            let text = fs::read_to_string(source).map_err(|error| {
                wrong(format!("cannot be read: {error}"), "Name a file, or a node with ws:// or wss://.")
            })?;
            Genesis::from_toml(&text)
                .map_err(|error| wrong(error.to_string(), "Correct the file, or fork the subnet again."))?
        }
    };
    network::Fork::new(genesis, netuid).ok_or_else(|| {
        CliError::new(
            format!("{source} has no such subnet with neurons"),
            "Name one of its subnets with --netuid.",
        )
    })
}
