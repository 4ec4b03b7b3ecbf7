//! `taonet dev`: controls time and blocks of a development network.
//!
//! Rules for commands that pause the network:
//! 1. Its blocks continue as before afterwards, also after an error or a signal.
//! 2. A signal ends mining and waiting immediately. Checkpoints and reverts take seconds and are always completed.

mod warp;

use super::{
    networks::find,
    ui::{CliError, EXIT_INTERRUPTED, Outcome, Output, Table, block_on, prefix},
    up::Signals,
};
use crate::{
    network::{
        record::{Home, NodeRecord},
        time::{TimeControl, word},
    },
    screen::Screen,
};
use clap::Subcommand;
use serde_json::{Value, json};
use std::{process::ExitCode, time::Instant};
use taonet_node::{
    ApiError,
    cli::Global,
    proto::{Mined, Production, mine_request::Until},
};
use warp::{Goal, Warp};

/// The commands about time. Those that are transactions are in `transactions/governance.rs`.
#[derive(Debug, Subcommand)]
pub(super) enum Dev {
    /// Mine blocks as fast as this computer can; each is really executed
    Mine {
        /// The number of blocks
        #[arg(value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
        blocks: u64,
    },
    /// Mine until a number of epochs or blocks, or until the next halving
    Warp(Warp),
    /// Save the state, clock and pending transactions under a name
    Checkpoint {
        /// Letters, digits, dashes and underscores
        name: String,
    },
    /// Go back to a checkpoint, any number of times
    Revert {
        /// Its name
        name: String,
    },
    /// List the checkpoints
    Checkpoints,
    /// Show or set the block production mode
    Blocks {
        /// interval: in every slot; manual: only by `taonet dev mine` and `warp`; instant: for pending transactions
        #[arg(value_parser = production)]
        mode: Option<Production>,
    },
}

fn production(name: &str) -> Result<Production, &'static str> {
    let mut all = [Production::Interval, Production::Manual, Production::Instant].into_iter();
    all.find(|production| word(*production) == name).ok_or("expected interval, manual or instant")
}

impl Dev {
    pub(super) fn run(self, global: &Global) -> Outcome {
        let (record, output) = (find(global.network.as_deref())?, Output::from(global));
        let mut screen = output.screen();
        let (value, text) = block_on(async {
            let time_control = TimeControl::of(&record).await?;
            let result = self.execute(&time_control, &mut screen).await;
            screen.end_status();
            result
        })?;
        output.result(&value, || text);
        Ok(ExitCode::SUCCESS)
    }

    /// The result as JSON and as text.
    async fn execute(
        self,
        time_control: &TimeControl,
        screen: &mut Screen,
    ) -> Result<(Value, String), CliError> {
        match self {
            Dev::Mine { blocks } => mine(time_control, Until::Blocks(blocks), false, screen).await,
            Dev::Warp(warp) => mine(time_control, warp.until(), !warp.no_mint, screen).await,
            Dev::Checkpoint { name } => {
                let made = paused(time_control, async |_| Ok(time_control.checkpoint(&name).await?)).await?;
                let text = format!("{name}: block {} on {} nodes", made.height, time_control.count());
                Ok((json!(made), text))
            }
            Dev::Revert { name } => {
                let to = restored(time_control, async |_| Ok(time_control.revert(&name).await?)).await?;
                let text = format!("back at {name}: block {}, root {}…", to.height, prefix(&to.state_root));
                Ok((json!(to), text))
            }
            Dev::Checkpoints => {
                let all = time_control.checkpoints().await?;
                let table = Table::new(&all)
                    .text("NAME", |one| &one.name)
                    .number("BLOCK", |one| one.height)
                    .text("ROOT", |one| prefix(&one.state_root))
                    .number("PENDING TRANSACTIONS", |one| one.transactions);
                let text = match all.is_empty() {
                    true => "no checkpoints; make one with: taonet dev checkpoint NAME".to_owned(),
                    false => table.to_string(),
                };
                Ok((json!(all), text))
            }
            Dev::Blocks { mode } => blocks(time_control, mode, screen).await,
        }
    }
}

/// Pauses the network, does some work, and lets blocks continue as before.
async fn paused<T>(
    time_control: &TimeControl,
    work: impl AsyncFnOnce(&mut Signals) -> Result<T, CliError>,
) -> Result<T, CliError> {
    restored(time_control, async |signals| {
        or_signal(signals, async { Ok(time_control.hold().await?) }).await?;
        work(signals).await
    })
    .await
}

/// Does some work that stops the blocks, and lets them continue as before.
async fn restored<T>(
    time_control: &TimeControl,
    work: impl AsyncFnOnce(&mut Signals) -> Result<T, CliError>,
) -> Result<T, CliError> {
    let mut signals = Signals::listen()?;
    let before = time_control.production().await?;
    let done = work(&mut signals).await;
    match (done, time_control.release(before).await) {
        (done, Ok(())) => done,
        (Ok(_), Err(still_paused)) => Err(still_paused.into()),
        (Err(failed), Err(still_paused)) => {
            let sentence = format!("{}; {still_paused}", failed.error);
            Err(CliError { error: ApiError { sentence, ..still_paused }, ..failed })
        }
    }
}

/// Does some work that a signal can end.
async fn or_signal<T>(
    signals: &mut Signals,
    work: impl Future<Output = Result<T, CliError>>,
) -> Result<T, CliError> {
    tokio::select! {
        done = work => done,
        signal = signals.next() => {
            let message = format!("{signal}: stopped before the end; blocks that were mined stay");
            Err(CliError::new(message, "See the current height: taonet status").exit_code(EXIT_INTERRUPTED))
        }
    }
}

/// Makes one block for a transaction that waits at the node with this address.
pub(super) async fn make_block(address: &str) -> Result<(), ApiError> {
    let is_there = |node: &NodeRecord| node.api_access().0 == address;
    let found = Home::find().records().into_iter().find(|record| record.nodes.iter().any(is_there));
    let mut record = found.ok_or_else(|| {
        let sentence = "the transaction waits for a block that must be made manually on another computer";
        ApiError::not_found(sentence, "Run `taonet dev mine 1` there.")
    })?;
    // The first node mines, and only this one is sure to have the transaction.
    record.nodes.sort_by_key(|node| !is_there(node));
    let time_control = TimeControl::of(&record).await?;
    let work = async {
        let mined = time_control.mine(Until::Blocks(1), |_| {}).await?;
        Ok(time_control.gather(mined.height, TimeControl::time_limit(1), |_| {}).await?)
    };
    let made = paused(&time_control, async |signals| or_signal(signals, work).await).await;
    made.map_err(|error| error.error)
}

async fn mine(
    time_control: &TimeControl,
    until: Until,
    may_mint: bool,
    screen: &mut Screen,
) -> Result<(Value, String), CliError> {
    for absent in time_control.absent() {
        screen.line(format!("{absent}; it gets the blocks after: {}", absent.remedy()));
    }
    let work = async {
        let goal = Goal::new(&until, may_mint, time_control, screen).await?;
        let started = Instant::now();
        let show = |mined: &Mined| screen.status(&goal.progress(mined, started.elapsed().as_secs_f64()));
        let mined = time_control.mine(until, show).await?;
        let mined_s = started.elapsed().as_secs_f64();
        let show = |last: u64| screen.status(&format!(" block {}: the last node is at {last}", mined.height));
        time_control.gather(mined.height, TimeControl::time_limit(mined.blocks), show).await?;
        Ok((mined, goal.minted, mined_s, started.elapsed().as_secs_f64()))
    };
    let (mined, minted, mined_s, all_s) =
        paused(time_control, async |signals| or_signal(signals, work).await).await?;
    let rate = |seconds: f64| mined.blocks as f64 / seconds.max(0.001);
    let (blocks, height, nodes) = (mined.blocks, mined.height, time_control.count());
    let value = json!({
        "blocks": blocks, "height": height, "hash": mined.hash, "state_root": mined.state_root,
        "timestamp_ms": mined.timestamp_ms, "nodes": nodes, "minted": minted,
        "mined_s": mined_s, "everywhere_s": all_s,
        "mined_per_s": rate(mined_s), "everywhere_per_s": rate(all_s),
    });
    let (all, mined) = (rate(all_s), rate(mined_s));
    let text = format!(
        "{blocks} blocks, now at {height} on {nodes} nodes in {all_s:.1} s: {all:.0} blocks a second ({mined:.0} mined)"
    );
    Ok((value, text))
}

async fn blocks(
    time_control: &TimeControl,
    mode: Option<Production>,
    screen: &mut Screen,
) -> Result<(Value, String), CliError> {
    match mode {
        Some(mode) => time_control.produce_everywhere(mode).await?,
        None => time_control.absent().iter().for_each(|absent| screen.line(absent)),
    }
    let nodes = time_control.controls().await?;
    let values = nodes.iter().map(|(name, control)| {
        json!({
            "node": name, "blocks": word(control.production()), "height": control.height,
            "hash": control.hash, "clock_ms": control.clock_ms, "offset_ms": control.offset_ms,
            "branch": control.branch,
        })
    });
    let lines = nodes.iter().map(|(name, control)| {
        let (mode, height, branch) = (word(control.production()), control.height, control.branch);
        let ahead = control.offset_ms as f64 / 1_000.0;
        format!("{name}  {mode:<8}  block {height:<8}  clock {ahead:+.1} s  branch {branch}")
    });
    Ok((json!(values.collect::<Vec<_>>()), lines.collect::<Vec<_>>().join("\n")))
}
