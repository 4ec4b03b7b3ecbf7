//! `taonet localnet`: the entry point of the container image that replaces `subtensor-localnet`. It accepts that
//! image's arguments, and prints the log line that test suites wait for.
//!
//! `cli::run` calls `mark_ignored` before it parses the command line, which turns every word that the image would
//! ignore into a value of the hidden option `--ignored`. `network::remote::localnet` starts the node, and `follow` then
//! prints the line `Imported #N` for each block.

mod arguments;

use crate::{
    cli::output::{CliError, CommandResult, Output, Signals, block_on},
    network::{
        Options,
        node::{self, Node},
        record::Home,
        remote::localnet::{self, Choices, Started},
    },
};
use clap::Args;
use serde_json::{Value, json};
use std::{convert::Infallible, ffi::OsString, process::ExitCode};
use taonet_chain::{CallError, drand::Due, event::EventKind, params::runtimes::Runtime};
use taonet_node::{ApiError, proto::Event};
use taonet_simulator::layout;

#[derive(Debug, Args)]
pub(crate) struct Localnet {
    /// True for a block every 250 ms and short waiting times, False for a block every 12 s. Other words are ignored
    #[arg(value_name = "FAST", default_value = "True", value_parser = ["True", "False"])]
    fast: String,
    /// Keep the chain from the previous run
    #[arg(long)]
    no_purge: bool,
    /// Listen on all addresses, for all web pages. The keys are public, so whoever reaches a port controls the network
    #[arg(long)]
    insecure: bool,
    /// Let any website, such as Polkadot.js Apps, use the ports
    #[arg(long, value_name = "ORIGINS", value_parser = ["all"], overrides_with = "rpc_cors")]
    rpc_cors: Option<String>,
    /// The first of the three ports
    #[arg(long, default_value_t = Options::default().sdk_port)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..65_535))]
    port: u16,
    /// The Bittensor runtime whose rules apply: a version number, or `latest` [default: 425]
    #[arg(long, value_parser = Runtime::parse)]
    runtime: Option<&'static Runtime>,
    /// Exit at once, because there is nothing to build
    #[arg(long, hide = true)]
    build_only: bool,
    /// A word without a meaning here
    #[arg(long, hide = true)]
    ignored: Vec<String>,
}

/// Prepares the arguments of this process, so that this command accepts what the image accepts.
pub(crate) fn mark_ignored(words: Vec<OsString>) -> Vec<OsString> {
    arguments::mark_ignored::<Localnet>(words)
}

impl Localnet {
    /// Runs the network until a signal comes, or until its node ends.
    pub(crate) fn run(self, output: Output) -> CommandResult {
        for word in &self.ignored {
            output.warn(format!("note: the argument {word:?} is ignored, as it is by subtensor-localnet"));
        }

        if self.build_only {
            return Ok(ExitCode::SUCCESS);
        }

        let choices = Choices {
            has_fast_blocks: self.fast == "True",
            continues: self.no_purge,
            is_open: self.insecure,
            allows_all_origins: self.insecure || self.rpc_cors.is_some(),
            port: self.port,
            runtime: self.runtime,
        };

        block_on(async {
            let mut signals = Signals::listen()?;
            let run = async {
                let Started { network, is_new, ports } = localnet::start(&Home::find(), choices).await?;
                let ports = Vec::from_iter(ports.iter().map(u16::to_string)).join(", ");
                output.note(format!("Substrate and Ethereum, by WebSocket and HTTP, on ports {ports}"));
                follow(&network.nodes[0], is_new, output).await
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
async fn follow(node: &Node, is_new: bool, output: Output) -> Result<Infallible, ApiError> {
    let mut client = node.client.clone();
    // A new chain is followed from its first block. After a reconnection, only new blocks are printed.
    let mut from = is_new.then_some(1);
    loop {
        if let Ok(mut blocks) = client.blocks(from.take()).await {
            while let Ok(Some(block)) = blocks.message().await {
                let height = block.height;
                let hash = block.hash;
                output.line(&json!({ "imported": height, "hash": hash }), || imported_line(height, &hash));

                for warning in block.events.iter().filter_map(|event| missing_shim_warning(event, height)) {
                    output.warn(warning);
                }
            }
        }

        // A revert to a checkpoint ends the stream too. If the node has ended instead, this fails.
        client = node::connect(&node.record).await?.client;
    }
}

/// In a terminal, the hash is abbreviated, so that each block takes one line.
fn imported_line(height: u64, hash: &str) -> String {
    const SHORT_HASH_WIDTH: usize = 9;

    let width = if layout::terminal_width().is_some() { SHORT_HASH_WIDTH } else { hash.len() };
    format!("Imported #{height} ({})", layout::shorten(hash, width, true))
}

/// A warning if the event shows that a program has encrypted something for the public drand beacon, which this chain
/// cannot decrypt. Such a program needs taonet's shim.
fn missing_shim_warning(event: &Event, height: u64) -> Option<String> {
    let fields = || serde_json::from_str::<Value>(&event.fields_json).unwrap_or_default();
    let what = match EventKind::ALL.iter().find(|kind| kind.name() == event.name)? {
        EventKind::TimelockedWeightsCommitted
            if matches!(Due::of(fields()["round"].as_u64()?, height), Due::Time(_)) =>
        {
            format!(
                "the weights of {} on subnet {} will never count",
                fields()["hotkey"].as_str()?,
                event.netuid?
            )
        }
        EventKind::CommitmentRevealFailed if fields()["error"] == "Decrypt" => {
            format!(
                "the commitment of {} on subnet {} stays hidden",
                fields()["who"].as_str()?,
                event.netuid?
            )
        }
        _ => return None,
    };

    let cause = CallError::TimelockNeedsShim;
    Some(format!("warning: {what}. {} {}", cause.sentence(), cause.remedy()))
}
