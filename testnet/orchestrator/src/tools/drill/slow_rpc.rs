//! The check `slow-rpc`, in which every message between the validator and its node is delayed.
//!
//! The difficulty is the pace of the blocks. Fast blocks would let the validator's transactions expire, which mainnet's
//! would not, and slow blocks would take minutes for one interval. So the idle blocks between two weights are mined at
//! once, and the others slowly.
//!
//! Some validators read every block, as SDK 11's `wait_for_epoch` does. Over the slow connection, they would need
//! minutes for a backlog that mainnet never gives them. For them, the idle blocks pass before the delay begins.

use super::trial::{Stop, Trial};
use crate::{control::neuron_links::NeuronChange, disk::links::Change, observe::neuron_facts::has_submitted};
use std::time::Duration;
use taonet_api::ApiError;
use taonet_chain::params::ParamId;
use tokio::time::{Instant, sleep};

/// The delay in each direction.
const LATENCY: Duration = Duration::from_millis(500);

/// The block time during the delay, and the time that a wait allows for each request.
const BLOCK_TIME: Duration = Duration::from_millis(1_500);
const REQUEST_TIME: Duration = Duration::from_secs(2);

/// An interval of up to this many blocks passes quickly enough even with slow blocks.
const SHORT_INTERVAL: u64 = 30;

/// If the idle blocks were skipped, the delay lasts from this many blocks before the weights to as many after them.
const MARGIN: u32 = 10;

/// A validator has caught up with the blocks once it has made no request for this long. It gets at most `MAX_CATCH_UP`.
const QUIET: Duration = Duration::from_secs(1);
const MAX_CATCH_UP: Duration = Duration::from_secs(10);

/// Runs the check. Returns the sentence of a pass.
pub(super) async fn run(trial: &mut Trial<'_>) -> Result<String, Stop> {
    // Skipping needs a whole interval. The baseline may be shorter, if the validator sends weights when it starts.
    let last = trial.sent_after(trial.height).await?.block;
    let calls = trial.weight_calls(0).await?;
    let previous = calls.iter().rfind(|call| call.block < last && call.error.is_none());
    let interval = previous.map_or(trial.baseline.blocks, |previous| last - previous.block);

    let reads_every_block = trial.baseline.requests >= trial.baseline.blocks;
    let has_skipped =
        interval > SHORT_INTERVAL && reads_every_block && skip_idle_blocks(trial, last, interval).await?;

    let link = Change { latency_ms: Some(LATENCY.as_millis() as u64), ..Change::default() };
    trial.inject(NeuronChange { link, ..NeuronChange::default() }).await?;
    let height = trial.mine(1).await?;

    let usual_block_limit = trial.block_limit;
    let request_time = REQUEST_TIME.saturating_mul(trial.baseline.requests.try_into().unwrap_or(u32::MAX));
    trial.min_block_time = BLOCK_TIME;
    trial.block_limit =
        trial.parameter(ParamId::tempo).await? + trial.parameter(ParamId::weights_set_rate_limit).await?;
    trial.time_limit += request_time;

    if has_skipped {
        // If its weights have just slipped through, the next ones are a whole interval away.
        trial.block_limit += interval;
        trial.sent_after(height).await?;
        trial.let_pass("the end of the delay", BLOCK_TIME * MARGIN).await?;
    } else {
        trial.deadline.extend(2 * request_time);

        // Only the second weights have had a whole round over the slow connection.
        for _ in 0..2 {
            slow_round(trial, interval, trial.baseline.time + request_time).await?;
        }
    }

    if trial.traffic().await?.hits.delayed == 0 {
        let why = "it does not use the node address that taonet gives it";
        return Err(ApiError::invalid(why, "Read the address from BT_CHAIN_ENDPOINT or TAONET_RPC.").into());
    }

    trial.block_limit = usual_block_limit;
    trial.min_block_time = Duration::ZERO;
    trial.heal().await?;
    trial.recovery(height).await?;
    Ok(format!("it set weights despite {} s of RPC latency", (2 * LATENCY).as_secs()))
}

/// Mines an interval at once, and waits for weights. `round_time` is the longest that the validator's work should take.
async fn slow_round(trial: &mut Trial<'_>, interval: u64, round_time: Duration) -> Result<(), Stop> {
    let height = trial.mine(interval).await?;

    // It may have begun to count blocks only after these had passed, and then needs another interval.
    if interval > SHORT_INTERVAL {
        let began = Instant::now();
        let is_over = async |trial: &Trial| {
            Ok((began.elapsed() > round_time || trial.first_sent(height).await?.is_some()).then_some(()))
        };
        trial.wait("weights", is_over).await?;

        if trial.first_sent(height).await?.is_none() {
            trial.mine(interval).await?;
        }
    }

    trial.sent_after(height).await.map(drop)
}

/// Mines up to shortly before the validator's next weights. Its last ones were in the block `last`. Returns `false` if
/// it has sent weights meanwhile, and so does not wait for those blocks.
async fn skip_idle_blocks(trial: &mut Trial<'_>, last: u64, interval: u64) -> Result<bool, Stop> {
    let mut goal = last + interval - u64::from(MARGIN);

    // An epoch shortly before its weights probably starts its round, so that epoch must come during the delay.
    let next_epoch = trial.client().subnet(trial.validator().netuid).await?.next_epoch_block;
    if let Some(epoch) = next_epoch.filter(|epoch| epoch + SHORT_INTERVAL > goal) {
        goal = goal.min(epoch.saturating_sub(2));
    }

    if goal > trial.height {
        trial.mine(goal - trial.height).await?;
    }

    let began = Instant::now();
    let mut requests = trial.traffic().await?.requests;
    while began.elapsed() < MAX_CATCH_UP {
        sleep(QUIET).await;
        if has_submitted(trial.client(), trial.validator()).await? {
            trial.mine(1).await?;
            break;
        }

        let earlier = std::mem::replace(&mut requests, trial.traffic().await?.requests);
        if requests == earlier {
            break;
        }
    }

    Ok(trial.first_sent(last).await?.is_none())
}
