//! The rows about what the chain refuses, forgets and changes.

use super::trial::{Stop, Trial};
use crate::network::{calls::Row as Sent, neuron_links::NeuronChange, neurons, node::failure};
use std::time::Duration;
use taonet_chain::{Call, keys::DEV_ACCOUNTS, params::ParamId};
use taonet_node::{ApiError, config::parse_secret};

/// For how long calls are refused after the first one. Libraries repeat a call some times before the program hears of
/// its failure.
const REFUSALS: Duration = Duration::from_secs(5);
const MAX_REFUSALS: u32 = 1_000;

/// The public network's `weights_set_rate_limit`.
const PUBLIC_RATE_LIMIT: u64 = 100;

/// The blocks of the rate limit take at least this long, and so many of the validator's usual intervals.
const LIMITED: Duration = Duration::from_secs(10);
const INTERVALS: u32 = 3;

/// The raised `weights_version`: above the versions in use, and unlikely to be in a log by chance.
const VERSION: u64 = 987_654_321_987;
const VERSION_ERROR: &str = "IncorrectWeightVersionKey";

/// A validator that has sent so many weights in vain has not noticed.
const IN_VAIN: u32 = 3;

/// How long a program may take to log a refusal, and how many lines of the log are searched.
const TIME_TO_LOG: Duration = Duration::from_secs(5);
const SEARCHED_LINES: usize = 5_000;

/// The states that a public node keeps, and how many blocks pass before the older ones go.
const KEPT_STATES: u32 = 300;
const AGE: u64 = 400;

/// An SDK may sign with the version of the block before the newest.
const BLOCKS_TO_UPGRADE: u64 = 2;

async fn set_parameter(trial: &mut Trial, param: ParamId, value: u64) -> Result<(), ApiError> {
    let key = parse_secret(DEV_ACCOUNTS[0]).map_err(|error| failure(DEV_ACCOUNTS[0], error))?;
    let netuid = Some(trial.validator().netuid);
    trial.send(key, Call::DevSetParam { netuid, param, value: value.into() }).await
}

/// How many of the calls were refused or have failed, with any error or with the named one.
fn refusals(calls: &[Sent], name: Option<&str>) -> u32 {
    let is_meant =
        |call: &&Sent| call.error.as_ref().is_some_and(|error| name.is_none_or(|name| error.name == name));
    calls.iter().filter(is_meant).map(|call| call.count.max(1)).sum()
}

pub(super) async fn refused_weights(trial: &mut Trial) -> Result<String, Stop> {
    let began = trial.height;
    trial.inject(NeuronChange { fail_next: Some(MAX_REFUSALS), ..NeuronChange::default() }).await?;
    let is_refused = async |trial: &Trial| {
        let is_hit = trial.traffic().await?.hits.failed > 0;
        Ok((is_hit && refusals(&trial.weight_calls(began).await?, None) > 0).then_some(()))
    };
    trial.expect("it has sent no weights", is_refused).await?;
    trial.let_pass(REFUSALS).await?;
    trial.heal().await?;
    let refused = trial.traffic().await?.hits.failed;
    trial.recovery(trial.height).await?;
    Ok(format!("it went on after its calls were refused, {refused} in all"))
}

pub(super) async fn rate_limit(trial: &mut Trial) -> Result<String, Stop> {
    let limit = PUBLIC_RATE_LIMIT.max(trial.habits.blocks * u64::from(INTERVALS));
    let old = trial.parameter("weights_set_rate_limit").await?;
    set_parameter(trial, ParamId::weights_set_rate_limit, limit).await?;
    let (height, time) = (trial.height, LIMITED.max(trial.habits.time * INTERVALS));
    // Its usual time for weights must come while the limit holds, whether it counts blocks or seconds.
    trial.gap = time.div_f64(limit as f64);
    trial.block_limit += limit;
    trial.sent_after(height).await?;
    trial.gap = Duration::ZERO;
    set_parameter(trial, ParamId::weights_set_rate_limit, old).await?;
    let refused = refusals(&trial.weight_calls(height).await?, None);
    trial.recovery(height).await?;
    Ok(match refused {
        0 => format!("it waited for a limit of {limit} blocks"),
        _ => format!("it went on after a limit of {limit} blocks had refused its weights, {refused} in all"),
    })
}

/// An unchanged validator cannot have the new version, unless it copies the subnet's. But it must notice.
pub(super) async fn weights_version(trial: &mut Trial) -> Result<String, Stop> {
    let old = trial.parameter("weights_version_key").await?;
    set_parameter(trial, ParamId::weights_version_key, VERSION).await?;
    let height = trial.height;
    let has_reported = |trial: &Trial| {
        let (log, version) = (trial.log(SEARCHED_LINES), VERSION.to_string());
        log.iter().any(|line| line.contains(&version) || line.contains(VERSION_ERROR))
    };
    let has_counted = |calls: &[Sent]| calls.iter().any(|call| call.counted_in.is_some());
    let is_decided = async |trial: &Trial| {
        let calls = trial.weight_calls(height).await?;
        let goes_on = refusals(&calls, Some(VERSION_ERROR)) >= IN_VAIN;
        Ok((has_counted(&calls) || has_reported(trial) || goes_on).then_some(()))
    };
    let decided = trial.wait(is_decided).await;
    // A program may end because it is outdated, and may log that just before.
    let waited = trial.let_pass(TIME_TO_LOG).await;
    if has_counted(&trial.weight_calls(height).await?) {
        trial.recovery(height).await?;
        return Ok("its weights have the raised version".into());
    }
    let sentence = match has_reported(trial) {
        true => "it logged that it is outdated",
        false if waited.and(decided)?.is_none() => "it stopped sending weights that could not count",
        false => {
            return Err(Stop::Failed(format!(
                "it goes on sending weights that cannot count, and its log has neither the subnet's version, \
                 {VERSION}, nor {VERSION_ERROR}"
            )));
        }
    };
    set_parameter(trial, ParamId::weights_version_key, old).await?;
    if !trial.validator().is_running() {
        neurons::restart(&mut trial.network.record, trial.index).await?;
    }
    trial.recovery(trial.height).await?;
    Ok(format!("{sentence}, and worked again under the old version"))
}

pub(super) async fn pruned_state(trial: &mut Trial) -> Result<String, Stop> {
    // The blocks pass just after its weights, so that no transaction expires. Then it may catch up with them.
    trial.sent_after(trial.height).await?;
    let height = trial.mine(AGE).await?;
    trial.sent_after(height).await?;
    trial.inject(NeuronChange { kept_states: Some(KEPT_STATES), ..NeuronChange::default() }).await?;
    let height = trial.mine(1).await?;
    let counted = trial.recovery(height).await?;
    // Now a whole round has run without the old states.
    trial.counted_after(counted.block).await?;
    Ok(match trial.traffic().await?.hits.discarded {
        0 => format!("it asked for no state older than {KEPT_STATES} blocks"),
        refused => format!("it went on after its requests for old states were refused, {refused} in all"),
    })
}

pub(super) async fn runtime_upgrade(trial: &mut Trial) -> Result<String, Stop> {
    trial.inject(NeuronChange { upgrade: true, ..NeuronChange::default() }).await?;
    let height = trial.mine(BLOCKS_TO_UPGRADE).await?;
    trial.recovery(height).await?;
    if trial.traffic().await?.hits.announced == 0 {
        let why = "it sends its weights without the SDK's endpoint, so it has not seen the new version";
        return Err(ApiError::invalid(why, "Leave this row out, with --skip.").into());
    }
    Ok("it signs for the new version".into())
}
