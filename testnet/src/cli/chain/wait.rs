//! `taonet wait`: waits for an axon, for weights, for an epoch or for a block.
//!
//! Rules:
//! 1. The command never mines blocks.
//! 2. The command fails immediately if the neuron that it waits for has ended. When waiting for an epoch, the command
//!    fails if any neuron has ended, unless it has finished or `taonet kill` ended it. However, if a neuron's program
//!    started the command, no neurons are checked during the wait for an epoch. A neuron that is being restarted does
//!    not count as ended, but one that is dead after a traceback does.
//! 3. After `--timeout` seconds the command fails with the error `Timeout`. It fails earlier if no block can come
//!    for another reason than a partition.
//! 4. If `--rpc` names a node that has not started yet, the command waits for the node. This wait counts toward
//!    `--timeout`.

use crate::{
    cli::{
        input::{
            keys,
            lookup::{self, address},
            names::Names,
            spellings,
        },
        networks::stalled,
        output::{CliError, CommandResult, Output, block_on},
    },
    network::{
        blocks::time::next_epoch,
        programs::{
            crashes,
            failure::{keep_logs, of_program},
        },
        record::{NetworkRecord, NeuronRecord},
        waits::{
            awaited::Awaited,
            is_lost,
            on_chain::open_axon,
            state::{Facts, OnChain},
        },
    },
    screen::Screen,
};
use clap::{Args, Subcommand};
use serde_json::{Value, json};
use std::{env, future::pending, pin::pin, process::ExitCode, time::Duration};
use taonet_chain::{AccountId, Code};
use taonet_node::{ApiError, Client, cli::Global, proto::Production};
use tokio::time::{Instant, sleep};

/// How often the command checks the processes and the timeout while no new block arrives.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Args)]
pub(crate) struct Wait {
    #[command(subcommand)]
    goal: Goal,
    /// The subnet [default: the neuron's subnet, or TAONET_NETUID, or the forked or the first subnet]
    #[arg(long, short = 'u', global = true)]
    netuid: Option<u16>,
    /// Fail after this time: seconds, or a duration such as 1.5s or 5min
    #[arg(long, global = true, value_name = "SECONDS", default_value = "300", value_parser = spellings::seconds)]
    timeout: Duration,
}

#[derive(Debug, Subcommand)]
enum Goal {
    /// Wait until a miner has published an axon that accepts connections
    Axon {
        /// The name or hotkey of the neuron
        neuron: String,
    },
    /// Wait until a validator has set weights since the last epoch
    Weights {
        /// The name or hotkey of the neuron
        neuron: String,
    },
    /// Wait until an epoch has run
    Epoch {
        /// The number of the epoch [default: the next]
        number: Option<u64>,
    },
    /// Wait until a block is final
    Block {
        /// The height of the block [default: the next]
        height: Option<u64>,
    },
}

impl Wait {
    pub(crate) fn run(mut self, names: &Names) -> CommandResult {
        let global = names.global();
        let output = Output::from(global);
        names.only_reads();
        let needs_record = !matches!(self.goal, Goal::Block { .. });
        let mut record = needs_record.then(|| lookup::record(global)).flatten();
        let name = self.goal.neuron().map(str::to_owned);
        let known =
            record.iter().flat_map(|record| &record.neurons).find(|one| Some(&one.name) == name.as_ref());
        let netuid = self.netuid.or(known.map(|one| one.netuid));
        let account = names.optional(known.map(|one| &one.hotkey).or(name.as_ref()))?;
        let hotkey = account.map(|account| account.to_string()).unwrap_or_default();
        let any_counts = name.is_none() && keys::of_neuron().is_none();
        let mut screen = output.screen();
        let reached = block_on(async {
            let started = Instant::now();
            let client = self.connect(global, &mut screen).await?;
            let netuid = match netuid {
                Some(netuid) => netuid,
                None => default_netuid(&client, account, names).await?,
            };
            let counts = |one: &NeuronRecord| {
                one.hotkey == hotkey && one.netuid == netuid || any_counts && !one.is_killed()
            };
            let mut heads = client.heads(None).await?;
            let mut stalled =
                pin!(stalled::awaiting_blocks(global, &client, pending::<Result<(), ApiError>>()));
            loop {
                if let Some(record) = &mut record {
                    crashes::none_ended(record, counts)?;
                }
                if let Some(reached) = self.goal.reached(&client, netuid, &hotkey).await? {
                    return Ok(reached);
                }
                let mut neurons = record.iter().flat_map(|record| &record.neurons);
                let is_done =
                    |one: &&NeuronRecord| !one.is_idle() && one.is_finished() && !one.is_restarting();
                if let Some(one) = neurons.find(|one| name.is_some() && counts(one)).filter(is_done) {
                    return Err(crashes::has_ended(one).into());
                }
                if started.elapsed() >= self.timeout {
                    return Err(self.too_late(&client, record.as_ref()).await);
                }
                let mut neurons = record.iter().flat_map(|record| &record.neurons);
                let left = self.timeout.saturating_sub(started.elapsed());
                let is_lost =
                    |one: &&NeuronRecord| is_lost(one, &Facts { may_crash: false, ..Facts::of(one) }, left);
                if let Some(one) = neurons.find(|one| name.is_some() && counts(one)).filter(is_lost) {
                    return Err(of_program(one, format!("it is of no use to wait for {}", self.goal.text()))
                        .error
                        .into());
                }
                screen.long_progress(&format!(
                    " waiting for {} · {:.0} s",
                    self.goal.text(),
                    screen.seconds()
                ));
                tokio::select! {
                    head = heads.message() => drop(head.map_err(ApiError::from)?.ok_or_else(ApiError::stopping)?),
                    Err(error) = &mut stalled => return Err(error.into()),
                    () = sleep(POLL_INTERVAL) => {}
                }
            }
        });
        screen.end_status();
        let (value, text) = reached?;
        output.result(&value, || text);
        Ok(ExitCode::SUCCESS)
    }

    /// Connects to the node, and waits for it if it has not started yet (rule 4).
    async fn connect(&self, global: &Global, screen: &mut Screen) -> Result<Client, ApiError> {
        loop {
            let address = address(global)?;
            let may_start = !global.rpc.is_empty() && screen.seconds() < self.timeout.as_secs_f64();
            match global.access.connect(&address).await {
                Err(error) if may_start && error.name == "Unreachable" => sleep(POLL_INTERVAL).await,
                result => return result,
            }
            screen.long_progress(&format!(" waiting for a node at {address} · {:.0} s", screen.seconds()));
        }
    }

    async fn too_late(&self, client: &Client, record: Option<&NetworkRecord>) -> CliError {
        let remedy = match client.control().await.map(|control| control.production()) {
            Ok(Production::Manual | Production::Instant) => {
                "Blocks are made only on request: taonet dev warp --epochs 1 --with-neurons. \
                 To wait longer, use --timeout."
            }
            _ => "See `taonet status` and `taonet logs`, or wait longer with --timeout.",
        };
        let mut sentence =
            format!("timed out after {} s waiting for {}", self.timeout.as_secs_f64(), self.goal.text());
        // A program's own wait needs no diagnosis of that program.
        if let Some(record) = record.filter(|_| self.goal.neuron().is_some() && keys::of_neuron().is_none()) {
            let (diagnosis, _) = Awaited::of(record).await.diagnosis();
            sentence = format!("{sentence}\n{diagnosis}\n  {}", keep_logs(record));
        }
        ApiError::new(Code::LimitExceeded, "Timeout", sentence, remedy).into()
    }
}

/// Returns `TAONET_NETUID`, or else the default subnet. If the hotkey is registered only on other subnets,
/// returns the first of those subnets instead.
async fn default_netuid(client: &Client, hotkey: Option<AccountId>, names: &Names) -> Result<u16, ApiError> {
    let text = env::var("TAONET_NETUID").ok().filter(|text| !text.is_empty());
    let own = text.map(|text| names.subnet(&text)).transpose().map_err(|why| {
        ApiError::invalid(format!("invalid TAONET_NETUID: {why}"), "Correct the variable, or pass --netuid.")
    })?;
    let own = names.netuid(own);
    let Some(hotkey) = hotkey else { return Ok(own) };
    let slots = client.account(&hotkey).await?.registrations;
    let netuids =
        slots.iter().filter_map(|slot| u16::try_from(slot.netuid).ok()).filter(|netuid| *netuid > 0);
    Ok(netuids.min_by_key(|netuid| *netuid != own).unwrap_or(own))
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

    /// Checks whether the goal is reached, and if so returns the result as JSON and as text. If the user gave no epoch
    /// number or height, the first call of this method sets the goal to the next epoch or block.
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
            Goal::Axon { neuron } => open_axon(&on_chain().await?.1)
                .await
                .map(|axon| (json!({ "axon": axon }), format!("{neuron} serves at {axon}"))),
            Goal::Weights { neuron } => {
                let (subnet, one) = on_chain().await?;
                let block = one.last_update;
                OnChain::of(&subnet, &one)
                    .has_weights_for_next_epoch()
                    .then(|| (json!({ "height": block }), format!("{neuron} set weights in block {block}")))
            }
            Goal::Epoch { number } => {
                let subnet = client.subnet(netuid).await?;
                let epoch = subnet.epochs;
                let block = subnet.last_epoch_block;
                let text = format!("epoch {epoch} ran in block {block}");
                let has_run = epoch >= *number.get_or_insert(epoch + 1);
                if !has_run {
                    next_epoch(&subnet)?;
                }
                has_run.then(|| (json!({ "epoch": epoch, "height": block }), text))
            }
            Goal::Block { height } => {
                let now = client.status().await?.height;
                (now >= *height.get_or_insert(now + 1))
                    .then(|| (json!({ "height": now }), format!("block {now}")))
            }
        })
    }
}
