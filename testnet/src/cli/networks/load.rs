//! `taonet load`: sends traffic through a network, and reports the throughput and the bottleneck.
//!
//! ```sh
//! taonet load                                   # as many transfers as the network accepts, for ten seconds
//! taonet load --tps 500 --mix transfer=80,stake=15,weights=5
//! taonet load --flood 100000                    # all at once: do blocks still come on time?
//! ```
//!
//! This file is only the command line of `taonet_orchestrator::load`, whose `Load` is called `Engine` here.
//! `Engine::prepare` funds the sending accounts, and `Engine::run` sends transactions as a `Plan` says, reports each
//! new block as an `Arrival`, and returns the measurement as a `Round`.

use crate::cli::{
    input::{
        limits,
        lookup::{self, find},
        names::Names,
        spellings,
    },
    output::{self, CliError, CommandResult, Output, failure_if, system},
};
use clap::Args;
use serde_json::json;
use taonet_api::{ApiError, Client, proto::Production};
use taonet_orchestrator::{
    base::Screen,
    tools::load::{self, Arrival, Length, Load as Engine, MAX_PER_REQUEST, Mix, Plan, Round, Target},
};
use taonet_support::layout::pastable;

/// The number of blocks to wait before the measurement starts. The transaction queues fill up during these blocks.
const WARM_UP: usize = 8;

#[derive(Debug, Args)]
pub(crate) struct Load {
    /// Transactions per second [default: as many as the network accepts]
    #[arg(long, value_name = "N", value_parser = rate)]
    tps: Option<f64>,
    /// The mix of transaction types: transfer, stake and weights
    #[arg(long, value_name = "KIND=PART,...", default_value_t)]
    mix: Mix,
    /// How long to measure: a number of seconds, or a duration such as 1.5s or 2min
    #[arg(long, value_name = "S", default_value = "10", value_parser = length)]
    seconds: std::time::Duration,
    /// Send N transactions as fast as possible, and check that blocks are produced on time
    #[arg(long, value_name = "N", conflicts_with_all = ["tps", "seconds", "depth"])]
    flood: Option<usize>,
    /// The number of sending accounts, in addition to those passed with --from
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u16).range(1..=10_000))]
    accounts: u16,
    /// The number of pending transactions per account
    #[arg(long, value_name = "N", default_value_t = 16,
        value_parser = clap::value_parser!(u16).range(1..=MAX_PER_REQUEST as i64))]
    depth: u16,
    /// The secret URI of an account that funds the senders; can be repeated [default: the ten development accounts]
    #[arg(long, value_name = "URI")]
    from: Vec<String>,
}

fn rate(text: &str) -> Result<f64, &'static str> {
    let rate = text.trim().replace('_', "").parse().ok().filter(|rate: &f64| (0.0..=1e9).contains(rate));
    rate.ok_or("expected a rate from 0 to 1000000000 transactions per second")
}

fn length(text: &str) -> Result<std::time::Duration, String> {
    let length = spellings::seconds(text).map_err(|error| error.to_string())?;
    let limit = limits::MAX_LOAD_SECONDS;
    if length.as_secs() <= limit { Ok(length) } else { Err(format!("expected at most {limit} seconds")) }
}

impl Load {
    /// Sends the transactions and prints the report. The exit code is 1 if blocks were late during a flood.
    pub(crate) fn run(self, names: &Names) -> CommandResult {
        let global = names.global();
        let netuid = names.netuid(None);
        if let Some(count) = self.flood {
            load::check_count(count).map_err(|error| CliError { error, exit_code: output::EXIT_USAGE })?;
        }

        let target = if global.rpc.is_empty() {
            let record = find(global.network.as_deref())?;
            // A `Target` has only addresses, so make sure that they all belong to this network.
            lookup::answering_node(&record)?;
            for node in record.nodes.iter().filter(|node| !node.is_running()) {
                node.endpoint().connect_blocking()?.ask(Client::status)?;
            }
            Target::from(&record)
        } else {
            let nodes = global.rpc.iter().map(|address| (address.clone(), global.access.clone()));
            Target { nodes: nodes.collect(), pids: Vec::new() }
        };

        let output = Output::from(global);
        let mut screen = output.screen();
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
        let runtime = runtime.map_err(|error| system("failed to start the async runtime", &error))?;
        let round = runtime.block_on(async {
            // Send the load, but give up if the first node shows that no blocks can come.
            let (address, access) = target.nodes.first().cloned().unwrap_or_default();
            // The extra `Ok` keeps the engine's own error apart from the `ApiError` of a stalled network.
            let sent = async { Ok(self.send(target, netuid, &mut screen).await) };
            super::stall_reports::awaiting_blocks(global, &access.lazy(&address)?, sent).await?
        });
        screen.end_status();

        let round = round.map_err(|error| match error.downcast_ref::<ApiError>() {
            Some(error) => error.clone().into(),
            None => CliError::new(error, "See `taonet status`, or use --from to choose funded accounts."),
        })?;

        let on_time = round.on_time();
        let value = json!({ "mix": self.mix.to_string(), "on_time": on_time, "round": round });
        output.result(&value, || {
            let on_time = if on_time { "blocks were on time" } else { "blocks were delayed" };
            let flood = self.flood.map_or_else(String::new, |_| format!("\n  {on_time}"));
            format!("{}, {round}{flood}", self.mix)
        });
        Ok(failure_if(self.flood.is_some() && !on_time))
    }

    /// Funds the sending accounts, sends the transactions and returns the measurement.
    async fn send(&self, target: Target, netuid: u16, screen: &mut Screen) -> load::Outcome<Round> {
        if let Some((address, access)) = target.nodes.first()
            && access.lazy(address)?.control().await.is_ok_and(|now| now.production() == Production::Manual)
        {
            screen.line(pastable(
                "blocks are produced manually: run `taonet dev blocks interval` in another terminal",
            ));
        }

        let payers = if self.from.is_empty() { Engine::development_payers() } else { self.from.clone() };
        let nodes = target.nodes.len();
        let engine = Engine::prepare(netuid, target, &payers, self.accounts.into(), &self.mix).await?;
        let accounts = engine.accounts();
        screen.done("accounts", format!("{accounts} funded, on {nodes} nodes; {}", self.mix));
        let count = engine.neurons();
        if count > 0 {
            screen.done(
                "neurons",
                format!(
                    "{count} accounts remain registered on subnet {netuid}, raising its registration cost"
                ),
            );
        }

        let mut watch = |arrival: &Arrival, pending| screen.status(&status(arrival, pending));
        let round = engine.run(self.plan(&engine), &mut watch).await?;
        screen.done("sent", format!("{} in {} blocks", round.transactions, round.blocks));
        Ok(round)
    }

    fn plan(&self, engine: &Engine) -> Plan {
        if let Some(count) = self.flood {
            return Plan { depth: MAX_PER_REQUEST, rate: None, length: Length::Transactions(count) };
        }

        // The measurement counts blocks, so convert the duration, rounding up.
        let measured = (self.seconds.as_millis() as u64).div_ceil(engine.slot_ms().max(1)).max(1);
        let measured = usize::try_from(measured).unwrap_or(usize::MAX);
        Plan {
            depth: self.depth.into(),
            rate: self.tps,
            length: Length::Blocks { warm_up: WARM_UP, measured },
        }
    }
}

/// The status line after each block.
fn status(arrival: &Arrival, pending: usize) -> String {
    let height = arrival.height;
    let count = arrival.waits.len();
    let latency = arrival.waits.iter().sum::<f64>() / count.max(1) as f64;
    format!(" block {height}   {count} transactions   latency {latency:.2} s   {pending} pending")
}
