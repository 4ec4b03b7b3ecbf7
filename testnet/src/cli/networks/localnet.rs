//! `taonet localnet`: the entry point of the image that stands in for `subtensor-localnet`. It takes that image's
//! arguments, and prints the line that tests wait for.

use crate::{
    cli::output::{CliError, Outcome, Output, Signals, block_on},
    network::{
        Options,
        node::{self, Node},
        record::Home,
        remote::localnet::{self, Choices},
    },
};
use clap::Args;
use serde_json::json;
use std::{convert::Infallible, process::ExitCode};
use taonet_chain::params::runtimes::Runtime;
use taonet_node::ApiError;

#[derive(Debug, Args)]
pub(crate) struct Localnet {
    /// True for a block every 250 ms and short waiting times, False for a block every 12 s
    #[arg(value_name = "FAST", default_value = "True", value_parser = ["True", "False"])]
    fast: String,
    /// Continue the chain of the last start
    #[arg(long)]
    no_purge: bool,
    /// Listen on all addresses, for all web pages. The keys are public, so whoever reaches a port controls the network
    #[arg(long)]
    insecure: bool,
    /// The first of the two ports
    #[arg(long, default_value_t = Options::default().sdk_port)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..65_535))]
    port: u16,
    /// The release of the public network whose rules apply: its number, or `latest` [default: 425]
    #[arg(long, value_parser = Runtime::parse)]
    runtime: Option<&'static Runtime>,
}

impl Localnet {
    /// Runs the network until a signal comes, or until its node ends.
    pub(crate) fn run(self, output: Output) -> Outcome {
        let Localnet { fast, no_purge: continues, insecure: is_open, port, runtime } = self;
        let choices = Choices { has_fast_blocks: fast == "True", continues, is_open, port, runtime };
        block_on(async {
            let mut signals = Signals::listen()?;
            let run = async {
                let network = localnet::start(&Home::find(), choices).await?;
                output.note(format!(
                    "Substrate and Ethereum, by WebSocket and HTTP, on ports {port} and {}",
                    port + 1
                ));
                follow(&network.nodes[0], continues, output).await
            };
            // A signal drops the network, which stops its node.
            tokio::select! {
                Err(error) = run => Err(CliError::from(error)),
                _ = signals.next() => Ok(ExitCode::SUCCESS),
            }
        })
    }
}

/// Prints a line for each block, as a Substrate node does.
async fn follow(node: &Node, continues: bool, output: Output) -> Result<Infallible, ApiError> {
    let (mut client, mut from) = (node.client.clone(), (!continues).then_some(1));
    loop {
        if let Ok(mut blocks) = client.blocks(from.take()).await {
            while let Ok(Some(block)) = blocks.message().await {
                let (height, hash) = (block.height, block.hash);
                output.line(&json!({ "imported": height, "hash": hash }), || {
                    format!("Imported #{height} ({hash})")
                });
            }
        }
        // A revert to a checkpoint ends the stream too. If the node has ended instead, this fails.
        client = node::connect(&node.record).await?.client;
    }
}
