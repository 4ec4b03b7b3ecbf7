//! `taonet wait`: ends as soon as the chain shows something.
//!
//! Rules:
//! 1. It makes no blocks.
//! 2. It fails at once if the neuron for which it waits has ended. Outside a neuron's program, waiting for an epoch
//!    fails if any neuron has ended by itself.
//! 3. After its time limit it fails with the error `Timeout`.

use super::{
    keys, names,
    networks::address,
    ui::{CliError, Outcome, Output, block_on},
};
use crate::network::{
    epochs,
    record::{NeuronRecord, Record},
};
use clap::{Args, Subcommand};
use serde_json::{Value, json};
use std::{process::ExitCode, time::Duration};
use taonet_chain::Code;
use taonet_node::{ApiError, Client, cli::Global, proto::Production};
use tokio::time::{Instant, timeout};

/// How often processes and the time limit are checked while no block comes.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Args)]
pub(super) struct Wait {
    #[command(subcommand)]
    goal: Goal,
    /// The subnet [default: that of the neuron, or 1]
    #[arg(long, short = 'u', global = true, env = "TAONET_NETUID", hide_env_values = true)]
    netuid: Option<u16>,
    /// Fail after this many seconds
    #[arg(long, global = true, value_name = "SECONDS", default_value_t = 300)]
    timeout: u64,
}

#[derive(Debug, Subcommand)]
enum Goal {
    /// Wait until a miner has published an axon that accepts connections
    Axon {
        /// Its name or hotkey
        neuron: String,
    },
    /// Wait until a validator has set weights since the last epoch
    Weights {
        /// Its name or hotkey
        neuron: String,
    },
    /// Wait until an epoch has run
    Epoch {
        /// Its number [default: the next]
        number: Option<u64>,
    },
    /// Wait until a block is final
    Block {
        /// Its height [default: the next]
        height: Option<u64>,
    },
}

impl Wait {
    pub(super) fn run(mut self, global: &Global) -> Outcome {
        let output = Output::from(global);
        let needs_record = !matches!(self.goal, Goal::Block { .. });
        let mut record = needs_record.then(|| names::record(global)).flatten();
        let name = self.goal.neuron().map(str::to_owned);
        let known =
            record.iter().flat_map(|record| &record.neurons).find(|one| Some(&one.name) == name.as_ref());
        let netuid = known.map(|one| one.netuid).or(self.netuid).unwrap_or(1);
        let hotkey = match (known, &name) {
            (Some(neuron), _) => neuron.hotkey.clone(),
            (None, Some(name)) => keys::account(name)?.to_string(),
            (None, None) => String::new(),
        };
        let any_counts = name.is_none() && keys::of_neuron().is_none();
        let counts = |one: &&NeuronRecord| one.hotkey == hotkey || any_counts && !one.killed;
        let mut screen = output.screen();
        let reached = block_on(async {
            let client = global.access.connect(&address(global)?).await?;
            let (started, mut heads) = (Instant::now(), client.heads(None).await?);
            loop {
                record.iter_mut().for_each(Record::find_restarted);
                if let Some(neuron) = record.iter().flat_map(epochs::ended).find(counts) {
                    return Err(epochs::has_ended(neuron).into());
                }
                if let Some(reached) = self.goal.reached(&client, netuid, &hotkey).await? {
                    return Ok(reached);
                }
                if started.elapsed().as_secs() >= self.timeout {
                    return Err(self.too_late(&client).await);
                }
                screen.long_progress(&format!(
                    " waiting for {} · {:.0} s",
                    self.goal.text(),
                    screen.seconds()
                ));
                if let Ok(head) = timeout(POLL_INTERVAL, heads.message()).await {
                    head.map_err(ApiError::from)?.ok_or_else(ApiError::stopping)?;
                }
            }
        });
        screen.end_status();
        let (value, text) = reached?;
        output.result(&value, || text);
        Ok(ExitCode::SUCCESS)
    }

    async fn too_late(&self, client: &Client) -> CliError {
        let remedy = match client.control().await.map(|control| control.production()) {
            Ok(Production::Manual | Production::Instant) => {
                "Blocks are made only on request: taonet dev warp --epochs 1 --with-neurons"
            }
            _ => "See `taonet status` and `taonet logs`, or wait longer with --timeout.",
        };
        let sentence = format!("{} did not come in {} s", self.goal.text(), self.timeout);
        ApiError::new(Code::LimitExceeded, "Timeout", sentence, remedy).into()
    }
}

impl Goal {
    fn neuron(&self) -> Option<&str> {
        match self {
            Goal::Axon { neuron } | Goal::Weights { neuron } => Some(neuron),
            Goal::Epoch { .. } | Goal::Block { .. } => None,
        }
    }

    fn text(&self) -> String {
        match self {
            Goal::Axon { neuron } => format!("the axon of {neuron}"),
            Goal::Weights { neuron } => format!("the weights of {neuron}"),
            Goal::Epoch { number } => format!("epoch {}", number.unwrap_or_default()),
            Goal::Block { height } => format!("block {}", height.unwrap_or_default()),
        }
    }

    /// The result as JSON and as text, if the goal is reached. The first call decides which epoch or block is the next.
    async fn reached(
        &mut self,
        client: &Client,
        netuid: u16,
        hotkey: &str,
    ) -> Result<Option<(Value, String)>, ApiError> {
        let on_chain = async || {
            let metagraph = client.metagraph(netuid).await?;
            let neuron = metagraph.neurons.into_iter().find(|one| one.hotkey == hotkey);
            Ok::<_, ApiError>((metagraph.subnet.unwrap_or_default(), neuron.unwrap_or_default()))
        };
        Ok(match self {
            Goal::Axon { neuron } => epochs::open_axon(&on_chain().await?.1)
                .await
                .map(|axon| (json!({ "axon": axon }), format!("{neuron} serves at {axon}"))),
            Goal::Weights { neuron } => {
                let (subnet, one) = on_chain().await?;
                let block = one.last_update;
                (block > one.registered_at && block >= subnet.last_epoch_block)
                    .then(|| (json!({ "height": block }), format!("{neuron} set weights in block {block}")))
            }
            Goal::Epoch { number } => {
                let subnet = client.subnet(netuid).await?;
                let (epoch, block) = (subnet.epochs, subnet.last_epoch_block);
                let text = format!("epoch {epoch} ran in block {block}");
                (epoch >= *number.get_or_insert(epoch + 1))
                    .then(|| (json!({ "epoch": epoch, "height": block }), text))
            }
            Goal::Block { height } => {
                let now = client.status().await?.height;
                (now >= *height.get_or_insert(now + 1))
                    .then(|| (json!({ "height": now }), format!("block {now}")))
            }
        })
    }
}
