//! `taonet explain`: explains results of the chain from its own state.
//!
//! The data comes from a node's public API; [`taonet_simulator::explain`] works out the explanation.

use super::{
    networks::address,
    ui::{CliError, Outcome, Output},
};
use clap::{Args, Subcommand};
use serde_json::json;
use std::{fmt::Display, process::ExitCode};
use taonet_chain::{Network, ledger::subnets};
use taonet_node::{
    Client,
    cli::Global,
    client::{BlockingClient, PastState},
};
use taonet_simulator::{
    explain,
    explain::{
        BlockTrace, ExplainError, Record,
        epoch::{Epoch, epoch},
        price::Order,
        screen,
    },
};
use taonet_subnets::amount::Tao;

#[derive(Debug, Args)]
pub(super) struct Explain {
    #[command(subcommand)]
    what: Topic,
}

#[derive(Debug, Subcommand)]
enum Topic {
    /// The payments of an epoch: stake, weights, consensus, bonds, dividends
    Epoch(OneEpoch),
    /// The TAO and alpha that a block emitted, subnet by subnet
    Emission(OneBlock),
    /// What a trade would do to a pool
    Price(OneTrade),
    /// An error: its meaning, what to do, and which calls raise it
    Error {
        /// Its number, its name or a part of it, or a kind such as rate_limited
        word: String,
    },
}

#[derive(Debug, Args)]
struct OneEpoch {
    /// The subnet
    #[arg(long, short = 'u', default_value_t = 1)]
    netuid: u16,
    /// Only this neuron, with the details of each result
    #[arg(long)]
    uid: Option<u16>,
    /// The mechanism of the subnet
    #[arg(long, default_value_t = 0)]
    mechanism: usize,
    /// The block in which the epoch ran [default: that of the last one]
    #[arg(long)]
    block: Option<u64>,
    /// Show the formulas too
    #[arg(long)]
    formulas: bool,
}

#[derive(Debug, Args)]
struct OneBlock {
    /// The block [default: the last one]
    #[arg(long)]
    block: Option<u64>,
    /// Show the formulas too
    #[arg(long)]
    formulas: bool,
}

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("order").required(true))]
struct OneTrade {
    /// The subnet
    #[arg(long, short = 'u', default_value_t = 1)]
    netuid: u16,
    /// Buy alpha with this amount of TAO
    #[arg(long, value_name = "TAO", group = "order")]
    buy: Option<Tao>,
    /// Sell this amount of alpha
    #[arg(long, value_name = "ALPHA", group = "order")]
    sell: Option<Tao>,
    /// Trade only up to this price, in TAO per alpha
    #[arg(long, value_name = "PRICE")]
    limit: Option<Tao>,
}

impl Explain {
    /// The exit code is 1 if there is nothing to explain, or if the explanation disagrees with the chain.
    pub(super) fn run(self, global: &Global) -> Outcome {
        match self.what {
            Topic::Error { word } => error(&word, global.into())?,
            Topic::Epoch(wanted) => wanted.explain(global)?,
            Topic::Emission(wanted) => wanted.explain(global)?,
            Topic::Price(wanted) => wanted.explain(global)?,
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn error(word: &str, output: Output) -> Result<(), CliError> {
    let errors = explain::error::explain(word);
    if errors.is_empty() {
        let hint = "Use its number, its name as a failed command prints it, or a kind such as rate_limited.";
        return Err(CliError::new(format!("no error matches `{word}`"), hint));
    }
    output.result(&errors, || screen::errors(&errors).trim_end().to_owned());
    Ok(())
}

/// An explanation that differs from what the chain did.
fn disagreement(what: impl Display) -> CliError {
    let hint = "Compare the versions of this program and of the node (taonet query status). If they are the same, this \
                is a bug: report it.";
    CliError::new(what, hint)
}

/// Connects to a node and returns its height. Warns if the node has another version.
fn connect(global: &Global) -> Result<(BlockingClient, u64), CliError> {
    let client = BlockingClient::connect(&address(global)?, &global.access)?;
    let (status, own) = (client.ask(Client::status)?, env!("CARGO_PKG_VERSION"));
    if status.version != own {
        let versions = format!("the node has version {}, this program {own}", status.version);
        Output::from(global).note(format!("warning: {versions}; explanations may fail"));
    }
    Ok((client, status.height))
}

/// Executes a block again on the state before it.
pub(super) fn execute(client: &BlockingClient, block: u64) -> Result<(PastState<'_>, BlockTrace), CliError> {
    let raw = client.raw_block(block)?;
    let network = Network { genesis: raw.committed.block.header.genesis, branch: 0 };
    let record = Record { block: raw.committed.block, receipts: raw.receipts, events: raw.events };
    let (before, after) = (client.state_after(block.saturating_sub(1)), client.state_after(block));
    let trace = explain::trace(&network, &before, &after, &record);
    // If the state could not be read, that explains a disagreement.
    before.finish()?;
    after.finish()?;
    Ok((before, trace.map_err(disagreement)?))
}

impl OneEpoch {
    fn explain(&self, global: &Global) -> Result<(), CliError> {
        let (client, _) = connect(global)?;
        let subnet = client.ask(|client| client.subnet(self.netuid))?;
        let last = subnet.last_epoch_block;
        let Some(block) = self.block.or((last > 0).then_some(last)) else {
            let next = subnet
                .next_epoch_block
                .map_or("none is scheduled".into(), |next| format!("the next is in block {next}"));
            let message = format!("subnet {} has had no epoch yet; {next}", self.netuid);
            return Err(CliError::new(message, "Wait for it: taonet query block HEIGHT --wait"));
        };
        let (before, trace) = execute(&client, block)?;
        let explained = epoch(&trace, &before, self.netuid, self.mechanism, &super::networks::names(global));
        let explained = explained.map_err(|error| self.no_epoch(error, &before, last))?;
        before.finish()?;
        self.print(&explained, global.into())
    }

    fn no_epoch(&self, error: ExplainError, before: &PastState<'_>, last: u64) -> CliError {
        match error {
            ExplainError::NoMechanism(..) => CliError::new(error, "Leave out --mechanism for the first one."),
            ExplainError::NoEpoch(..) => {
                let earlier =
                    subnets::state_of(before, self.netuid).map(|subnet| subnet.clock.last_step_block);
                let earlier = earlier.filter(|block| *block > 0);
                let earlier =
                    earlier.map_or(String::new(), |block| format!("The one before ran in block {block}. "));
                let hint = format!("{earlier}The last one ran in block {last}. Name one with --block.");
                CliError::new(error, &hint)
            }
            _ => disagreement(error),
        }
    }

    fn print(&self, explained: &Epoch, output: Output) -> Result<(), CliError> {
        let Some(uid) = self.uid else {
            output.result(explained, || screen::epoch(explained, self.formulas).trim_end().to_owned());
            return Ok(());
        };
        let text = screen::neuron(explained, uid.into(), self.formulas);
        let (Some(text), Some(neuron)) = (text, explained.neurons.get(usize::from(uid))) else {
            let hint = format!("Use a UID below {}.", explained.neurons.len());
            return Err(CliError::new(format!("subnet {} has no UID {uid}", self.netuid), &hint));
        };
        let payments: Vec<_> =
            explained.payments.iter().filter(|paid| paid.uid == Some(uid.into())).collect();
        let value = json!({
            "block": explained.block, "netuid": explained.netuid, "index": explained.index,
            "rules": explained.rules, "neuron": neuron, "payments": payments,
        });
        output.result(&value, || text.trim_end().to_owned());
        Ok(())
    }
}

impl OneBlock {
    fn explain(&self, global: &Global) -> Result<(), CliError> {
        let (client, height) = connect(global)?;
        let block = self.block.unwrap_or(height);
        if block == 0 {
            let message = "block 0 is the genesis, which has no emission";
            return Err(CliError::new(message, "Use one of the last 1,000 blocks."));
        }
        let (before, trace) = execute(&client, block)?;
        let explained = explain::emission::emission(&trace, &before);
        before.finish()?;
        let explained = explained.map_err(disagreement)?;
        let text = || screen::emission(&explained, self.formulas).trim_end().to_owned();
        Output::from(global).result(&explained, text);
        Ok(())
    }
}

impl OneTrade {
    fn explain(&self, global: &Global) -> Result<(), CliError> {
        let (client, height) = connect(global)?;
        let state = client.state_after(height);
        let order = match (self.buy, self.sell) {
            (Some(tao), _) => Order::Buy(tao.units()),
            (None, alpha) => Order::Sell(alpha.map_or(0, Tao::units)),
        };
        let explained = explain::price::price(&state, height, self.netuid, order, self.limit.map(Tao::units));
        state.finish()?;
        let explained = explained.ok_or_else(|| {
            CliError::new(format!("there is no subnet {}", self.netuid), "`taonet subnets list` shows them.")
        })?;
        Output::from(global).result(&explained, || screen::price(&explained).trim_end().to_owned());
        Ok(())
    }
}
