//! The drill's faults in which the chain refuses calls, discards old states, or changes.
//!
//! Each function injects its fault and waits for the validator to recover. It returns the sentence of a passed check.
//!
//! `Check::try_on` calls them, after it has measured `trial.baseline`: the blocks and the time between two weights.
//! Blocks come only while a method of `Trial` waits or mines. `sent_after(height)` waits until a block has taken new
//! weights, and `counted_after` until the chain has stored them, which is later with commit-reveal. `recovery` waits
//! for weights that count, and then for the next ones. These waits and `expect` fail the check when their limits run
//! out, whereas `wait` returns `None`. An `ApiError` makes the check *not tried*.

use super::{
    program_output::OutputSnapshot,
    trial::{Stop, Trial},
};
use crate::{control::neuron_links::NeuronChange, launch::neurons, observe::calls::Row as Sent};
use std::time::Duration;
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{CallError, params::ParamId};
use tokio::time::Instant;

/// For how long calls are refused after the first one. Libraries repeat a call some times before the program hears of
/// its failure.
const REFUSALS: Duration = Duration::from_secs(5);
const MAX_REFUSALS: u32 = 1_000;

/// Mainnet's `weights_set_rate_limit`.
const MAINNET_RATE_LIMIT: u64 = 100;

/// The blocks of the rate limit are stretched to last at least this long, and so many of the validator's intervals.
const LIMITED: Duration = Duration::from_secs(10);
const INTERVALS: u32 = 3;

/// The raised `weights_version`: above the versions in use, and unlikely to be in a log by chance.
const VERSION: u64 = 987_654_321_987;
const OUTDATED: CallError = CallError::IncorrectWeightVersionKey;

/// A validator that keeps sending outdated weights, and has sent at least so many, has not noticed the new version.
const IN_VAIN: u32 = 3;

/// How many characters of the deciding line are quoted.
const QUOTED: usize = 160;

/// How many states a public node keeps, and how many blocks are mined before the node begins to discard older ones.
const KEPT_STATES: u32 = 256;
const AGE: u64 = 400;

/// An SDK may sign with the version of the block before the newest.
const BLOCKS_TO_UPGRADE: u64 = 2;

/// How many of the calls were refused or have failed, with any error or with the named one.
pub(super) fn refusals(calls: &[Sent], name: Option<&str>) -> u32 {
    let is_meant =
        |call: &&Sent| call.error.as_ref().is_some_and(|error| name.is_none_or(|name| error.name == name));
    calls.iter().filter(is_meant).map(|call| call.count.max(1)).sum()
}

/// The node refuses the validator's calls for a few seconds.
pub(super) async fn refused_weights(trial: &mut Trial<'_>) -> Result<String, Stop> {
    // The drill causes this error itself, so it is no news to the user.
    trial.known_refusals.insert(ErrorName::FailedOnRequest.as_str().into());

    let began = trial.height;
    trial.inject(NeuronChange { fail_next: Some(MAX_REFUSALS), ..NeuronChange::default() }).await?;

    let is_refused = async |trial: &Trial| {
        let is_hit = trial.traffic().await?.hits.failed > 0;
        Ok((is_hit && refusals(&trial.weight_calls(began).await?, None) > 0).then_some(()))
    };
    trial.expect("weights", "it has sent no weights", is_refused).await?;

    trial.let_pass("the node to accept calls again", REFUSALS).await?;
    trial.heal().await?;

    let refused = trial.traffic().await?.hits.failed;
    trial.recovery(trial.height).await?;
    Ok(format!("it recovered after the node refused {refused} of its calls"))
}

/// The subnet gets a rate limit for weights that is longer than the validator's interval.
pub(super) async fn rate_limit(trial: &mut Trial<'_>) -> Result<String, Stop> {
    let limit = MAINNET_RATE_LIMIT.max(trial.baseline.blocks * u64::from(INTERVALS));
    let old = trial.parameter(ParamId::weights_set_rate_limit).await?;
    trial.set_parameter(ParamId::weights_set_rate_limit, limit).await?;
    let height = trial.height;
    let time = LIMITED.max(trial.baseline.time * INTERVALS);

    // Its usual time for weights must come while the limit holds, whether it counts blocks or seconds.
    trial.min_block_time = time.div_f64(limit as f64);
    trial.block_limit += limit;
    trial.sent_after(height).await?;

    trial.min_block_time = Duration::ZERO;
    trial.set_parameter(ParamId::weights_set_rate_limit, old).await?;
    trial.fault_ended = Some(trial.height);
    let refused = refusals(&trial.weight_calls(height).await?, None);
    trial.recovery(height).await?;

    Ok(match refused {
        0 => format!("it respected a rate limit of {limit} blocks"),
        _ => format!("it recovered after {refused} of its calls hit a rate limit of {limit} blocks"),
    })
}

/// Whether a line has the raised version, or the error: by its name, in words, or as the chain describes it.
fn mentions_the_version(line: &str) -> bool {
    let letters = |text: &str| text.to_lowercase().replace(|one: char| !one.is_alphanumeric(), "");
    let line = letters(line);
    let error = ApiError::from(OUTDATED);
    [VERSION.to_string(), error.name, error.sentence].iter().any(|sign| line.contains(&letters(sign)))
}

/// The subnet raises its `weights_version`. The validator passes if it adopts the new version, reports the mismatch, or
/// stops sending weights. It fails if it goes on sending weights that cannot count, without a word.
pub(super) async fn weights_version(trial: &mut Trial<'_>) -> Result<String, Stop> {
    let old = trial.parameter(ParamId::weights_version_key).await?;
    let earlier = OutputSnapshot::now(trial);
    trial.set_parameter(ParamId::weights_version_key, VERSION).await?;
    let height = trial.height;

    let report = |trial: &Trial| earlier.new_line(trial, mentions_the_version);
    let in_vain = async |trial: &Trial| {
        Ok::<_, ApiError>(refusals(&trial.weight_calls(height).await?, Some(OUTDATED.name())))
    };

    // It may compare the versions by the clock or once in an epoch, so it gets both the timeout and an epoch.
    let began = Instant::now();
    let starved = trial.starved();
    let blocks = trial.parameter(ParamId::tempo).await?.max(trial.baseline.blocks);
    let has_had_time = |trial: &Trial| {
        let time = trial.subject.timeout + trial.starved().saturating_sub(starved);
        began.elapsed() > time && trial.height > height + blocks
    };

    // Waits until it has noticed, or has had its time and sent `count` weights in vain. Gives `None` otherwise.
    let wait_for_sign = async |trial: &mut Trial<'_>, count: u32| {
        let is_decided = async |trial: &Trial| {
            let has_noticed = !trial.counted(height).await?.is_empty() || report(trial).is_some();
            Ok((has_noticed || (has_had_time(trial) && in_vain(trial).await? >= count)).then_some(()))
        };
        trial.wait("it to react to the new weights version", is_decided).await
    };

    // After its time to notice, one more refusal shows that it has not stopped.
    let goes_on = async {
        wait_for_sign(trial, 1).await?;
        let so_far = in_vain(trial).await?;
        Ok::<_, Stop>(so_far > 0 && wait_for_sign(trial, IN_VAIN.max(so_far + 1)).await?.is_some())
    };
    // An error is not returned yet, because a program that has ended may still pass by what it wrote.
    let goes_on = goes_on.await;

    if !trial.counted(height).await?.is_empty() {
        trial.recovery(height).await?;
        return Ok("it adopted the new version".into());
    }

    // A program may end because it is outdated, and may write that just before.
    let sentence = match report(trial) {
        Some(line) => format!("it logged `{:.QUOTED$}`", trial.with_original_paths(line.trim())),
        None if !goes_on? => "it stopped sending weights that the chain would refuse".into(),
        None => {
            return Err(Stop::Failed(format!(
                "it keeps sending weights that the chain refuses ({} so far), and neither its output nor its files \
                 mention the subnet's version, {VERSION}, or the error {}",
                in_vain(trial).await?,
                OUTDATED.name()
            )));
        }
    };

    // With the old version back, it must work again. If it has ended, it gets a restart.
    trial.set_parameter(ParamId::weights_version_key, old).await?;
    let height = trial.height;
    trial.fault_ended = Some(height);
    let mut recovered = trial.recovery(height).await;
    if recovered.is_err() && !trial.validator().is_running() {
        neurons::restart(&mut trial.network.record, trial.index).await?;
        recovered = trial.recovery(height).await;
    }
    recovered.map(|_| format!("{sentence}, and recovered once the old version was restored"))
}

/// The node refuses to read old states, as a public node that is no archive does.
pub(super) async fn pruned_state(trial: &mut Trial<'_>) -> Result<String, Stop> {
    trial.require_sdk_endpoint().await?;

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
        0 => format!("it did not request state older than {KEPT_STATES} blocks"),
        refused => format!("it kept working after the node refused {refused} of its reads of old state"),
    })
}

/// The node announces a new runtime version, for which the validator must sign from then on.
pub(super) async fn runtime_upgrade(trial: &mut Trial<'_>) -> Result<String, Stop> {
    trial.require_sdk_endpoint().await?;

    trial.inject(NeuronChange { upgrade: true, ..NeuronChange::default() }).await?;
    let height = trial.mine(BLOCKS_TO_UPGRADE).await?;
    trial.recovery(height).await?;

    if trial.traffic().await?.hits.announced == 0 {
        let why = "it does not send weights through the SDK's endpoint, so it never saw the new version";
        return Err(ApiError::invalid(why, "Exclude this check with --skip.").into());
    }
    Ok("it signed its calls with the new runtime version".into())
}
