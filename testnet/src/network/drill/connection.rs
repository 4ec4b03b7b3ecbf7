//! The rows about the validator's connection to its node.

use super::trial::{Stop, Trial};
use crate::network::{
    links::Change, neuron_links::NeuronChange, neurons, programs::sleeps, stored::folders::unwritable,
};
use std::{env, time::Duration};
use taonet_consensus::LinkStatus;
use taonet_node::ApiError;
use tokio::time::Instant;

/// How long the node stays away after the validator has first missed it.
const OUTAGE: Duration = Duration::from_secs(15);

/// The delay of a slow connection, in each direction.
const LATENCY: Duration = Duration::from_millis(500);

/// Weights count as sent over the slow connection only after so many of its requests.
const SLOW_REQUESTS: u64 = 3;

/// The block time of the public network.
pub(super) const PUBLIC_SLOT_MS: u64 = 12_000;

/// A public node allows about one request a second. They are counted for a minute.
const ALLOWED_REQUESTS: u64 = 60;
const WINDOW: Duration = Duration::from_secs(ALLOWED_REQUESTS);

fn with_status(status: LinkStatus) -> NeuronChange {
    NeuronChange { link: Change { status: Some(status), ..Change::default() }, ..NeuronChange::default() }
}

pub(super) async fn dropped(trial: &mut Trial) -> Result<String, Stop> {
    let open = trial.traffic().await?.open_connections;
    trial.inject(with_status(LinkStatus::Cut)).await?;
    // A program that sleeps through the outage has not met it.
    trial.expect_traffic("it has not tried to connect again", |seen| seen.hits.cut > open).await?;
    trial.let_pass(OUTAGE).await?;
    trial.heal().await?;
    trial.recovery(trial.height).await?;
    Ok(format!("it connected again after an outage of {} s", OUTAGE.as_secs()))
}

pub(super) async fn half_dead(trial: &mut Trial) -> Result<String, Stop> {
    // This also catches a program that opens a connection only for a moment.
    trial.inject(with_status(LinkStatus::Mute)).await?;
    trial.expect_traffic("it has sent nothing to its node", |seen| seen.hits.muted > 0).await?;
    let (began, stall) = (Instant::now(), NeuronChange { stall: true, ..with_status(LinkStatus::Open) });
    if let Err(error) = trial.inject(stall).await {
        (trial.traffic().await?.open_connections == 0).then_some(()).ok_or(error)?;
        trial.heal().await?;
    }
    let height = trial.mine(1).await?;
    trial.sent_after(height).await?;
    let seconds = began.elapsed().as_secs();
    trial.recovery(height).await?;
    Ok(format!("it left the silent connection, and sent weights after {seconds} s"))
}

pub(super) async fn slow(trial: &mut Trial) -> Result<String, Stop> {
    let link = Change { latency_ms: Some(LATENCY.as_millis() as u64), ..Change::default() };
    trial.inject(NeuronChange { link, ..NeuronChange::default() }).await?;
    // Fast blocks would let its transactions expire, which those of the public network would not.
    trial.gap = 3 * LATENCY;
    trial.time_limit += (4 * LATENCY).saturating_mul(trial.habits.requests.try_into().unwrap_or(u32::MAX));
    let enough = trial.traffic().await?.requests + SLOW_REQUESTS;
    trial
        .expect_traffic("it has made hardly any requests", |seen| {
            seen.hits.delayed > 0 && seen.requests >= enough
        })
        .await?;
    let height = trial.mine(1).await?;
    // Only the second weights have had a whole round over the slow connection.
    let first = trial.sent_after(height).await?;
    trial.sent_after(first.block).await?;
    trial.heal().await?;
    trial.gap = Duration::ZERO;
    trial.recovery(height).await?;
    Ok(format!("it set weights while each answer took {} s", (2 * LATENCY).as_secs()))
}

/// Counts requests at the public network's pace: with blocks of 12 s, and with the program's real sleeps.
pub(super) async fn request_limit(trial: &mut Trial) -> Result<String, Stop> {
    if trial.traffic().await?.json_rpc_requests == 0 {
        let why = "it makes no request to the SDK's endpoint, which is all that a public node serves";
        return Err(ApiError::invalid(why, "Leave this row out, with --skip.").into());
    }
    if env::var_os(sleeps::VARIABLE).is_some_and(|limit| !limit.is_empty()) {
        let why = format!("this row needs the real sleeps, and {} shortens them", sleeps::VARIABLE);
        return Err(ApiError::invalid(why, "Unset it, and write `max_sleep` into the network file.").into());
    }
    sleeps::set(&trial.record().dir, trial.validator().netuid, None).map_err(unwritable)?;
    neurons::restart(&mut trial.network.record, trial.index).await?;
    let before = trial.traffic().await?.requests;
    trial.expect_traffic("it has made no request after a restart", |seen| seen.requests > before).await?;
    trial.gap = Duration::from_millis(PUBLIC_SLOT_MS);
    // The first minute has the start, so a second one decides if that was too much.
    let first = requests_in_a_minute(trial, before, u64::MAX).await?;
    if first <= ALLOWED_REQUESTS {
        return Ok(format!(
            "it made {first} requests in its first minute, of about {ALLOWED_REQUESTS} allowed"
        ));
    }
    match requests_in_a_minute(trial, before + first, ALLOWED_REQUESTS).await? {
        second @ ..=ALLOWED_REQUESTS => {
            Ok(format!("it made {first} requests in its first minute, and {second} in its second"))
        }
        _ => Err(Stop::Failed(format!(
            "it made {first} requests in its first minute, and more than the allowed {ALLOWED_REQUESTS} in its second"
        ))),
    }
}

/// The requests beyond `before`. The count ends early when it is over `most`.
async fn requests_in_a_minute(trial: &mut Trial, before: u64, most: u64) -> Result<u64, Stop> {
    let (mut requests, began) = (0, Instant::now());
    while began.elapsed() < WINDOW && requests <= most {
        trial.let_pass(Duration::from_millis(1)).await?;
        requests = trial.traffic().await?.requests.saturating_sub(before);
    }
    trial.check_its_loop().map(|()| requests)
}
