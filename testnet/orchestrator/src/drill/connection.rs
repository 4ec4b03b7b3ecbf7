//! The drill's faults in the validator's connection to its node.
//!
//! Each function injects its fault and waits for the validator to recover. It returns the sentence of a passed check.
//!
//! `Check::try_on` calls them, after it has measured `trial.baseline`: the blocks, time and requests between two
//! weights. `trial.inject` has the nodes apply a fault to this validator alone, and `trial.traffic().hits` counts how
//! often it has met one. `sent_after` waits for new weights in a block, and `recovery` for weights that count and then
//! the next ones. Such a wait fails the check once both `trial.time_limit` and `trial.block_limit` are exceeded. An
//! `ApiError` makes the check *not tried*.

use super::trial::{Stop, Trial};
use crate::network::{
    faults::{links::Change, neuron_links::NeuronChange},
    neurons,
    programs::sleeps,
    stored::folders::unwritable,
    waits::state::State,
};
use std::{env, time::Duration};
use taonet_consensus::LinkStatus;
use taonet_node::ApiError;
use tokio::time::Instant;

/// How long the node stays away after the validator has first missed it.
const OUTAGE: Duration = Duration::from_secs(15);

/// Mainnet's block time.
pub(super) const MAINNET_SLOT_MS: u64 = 12_000;

/// A public node allows about one request a second. They are counted for a minute.
const ALLOWED_REQUESTS: u64 = 60;
const WINDOW: Duration = Duration::from_secs(ALLOWED_REQUESTS);

/// The minutes in which requests are counted, until one of them gives a verdict.
const MINUTES: [&str; 4] = ["first", "second", "third", "fourth"];

/// A program that has waited longer than this for a processor may have made fewer requests than it usually does.
const MAX_STARVED: Duration = Duration::from_secs(10);

/// A validator that sends weights so often in two minutes runs with a shortened interval.
const HASTY_WEIGHTS: u32 = 3;

fn with_status(status: LinkStatus) -> NeuronChange {
    NeuronChange { link: Change { status: Some(status), ..Change::default() }, ..NeuronChange::default() }
}

/// The node closes the validator's connections, and refuses new ones for a while.
pub(super) async fn dropped(trial: &mut Trial<'_>) -> Result<String, Stop> {
    let open = trial.traffic().await?.open_connections;
    trial.inject(with_status(LinkStatus::Cut)).await?;
    // The outage lasts until it has tried to reconnect, because a program might otherwise sleep through it.
    trial.expect_traffic("it has not tried to reconnect", |seen| seen.hits.cut > open).await?;
    trial.let_pass("the end of the outage", OUTAGE).await?;

    trial.heal().await?;
    trial.recovery(trial.height).await?;
    Ok(format!("it reconnected after an outage of {} s", OUTAGE.as_secs()))
}

/// The validator's connection stays open, but gets no more answers. New connections work.
pub(super) async fn half_dead(trial: &mut Trial<'_>) -> Result<String, Stop> {
    // First all connections are muted, which also catches a program that opens one only for a moment.
    trial.inject(with_status(LinkStatus::Mute)).await?;
    trial.expect_traffic("it has sent nothing to its node", |seen| seen.hits.muted > 0).await?;

    // Then only the open ones stay silent. If it has closed them all already, there is nothing left to stall.
    let began = Instant::now();
    let stall = NeuronChange { stall: true, ..with_status(LinkStatus::Open) };
    if let Err(error) = trial.inject(stall).await {
        if trial.traffic().await?.open_connections > 0 {
            return Err(error.into());
        }
        trial.heal().await?;
    }

    let height = trial.mine(1).await?;
    // Any of its connections may be stalled, so only its first weights end the fault.
    trial.fault_ended = Some(trial.sent_after(height).await?.block);
    let seconds = began.elapsed().as_secs();
    trial.recovery(height).await?;
    Ok(format!("it dropped the silent connection, and sent weights after {seconds} s"))
}

/// Counts the validator's requests per minute at mainnet's pace: with blocks of 12 s, and with its real sleeps.
pub(super) async fn request_limit(trial: &mut Trial<'_>) -> Result<String, Stop> {
    trial.require_sdk_endpoint().await?;
    if env::var_os(sleeps::VARIABLE).is_some_and(|limit| !limit.is_empty()) {
        let why = format!(
            "this check must run the validator at its normal speed, but {} shortens its \
            sleeps",
            sleeps::VARIABLE
        );
        return Err(ApiError::invalid(why, "Unset it, and use `max_sleep` in the network file.").into());
    }

    sleeps::set(&trial.record().dir, trial.validator().netuid, None).map_err(unwritable)?;
    neurons::restart(&mut trial.network.record, trial.index).await?;
    let before = trial.traffic().await?.requests;
    trial.expect_traffic("it restarted, but has made no requests", |seen| seen.requests > before).await?;
    trial.min_block_time = Duration::from_millis(MAINNET_SLOT_MS);

    // `counted` is the request counter at the start of the current minute, `heights` has the height at the start of
    // each minute, and `first` is the number of requests in the first one.
    let mut counted = before;
    let mut heights = vec![trial.height];
    let mut first = None;
    for minute in MINUTES {
        let starved = trial.starved();
        let most = if first.is_some() { ALLOWED_REQUESTS } else { u64::MAX };
        let requests = requests_in_a_minute(trial, counted, most).await?;
        let has_had_processor = trial.starved().saturating_sub(starved) <= MAX_STARVED;

        let earlier =
            first.map(|first| format!("{first} requests in its first minute, and ")).unwrap_or_default();
        if requests <= ALLOWED_REQUESTS && has_had_processor {
            return Ok(match first {
                None => format!(
                    "it made {requests} requests in its first minute (limit: about {ALLOWED_REQUESTS})"
                ),
                Some(_) => format!("it made {earlier}{requests} in its {minute}"),
            });
        }

        // The first minute has the start, so only a later one can have too many.
        if requests > ALLOWED_REQUESTS && first.is_some() {
            let sentence =
                format!("it made {earlier}more than the allowed {ALLOWED_REQUESTS} in its {minute}");
            return Err(too_many(trial, sentence, heights[heights.len() - 2]).await?);
        }

        counted += requests;
        first = first.or(Some(requests));
        heights.push(trial.height);
    }

    let why = "the program was often starved of CPU time, so it may normally make more requests";
    Err(ApiError::invalid(why, "Run this check again when the computer is less busy.").into())
}

/// The verdict on too many requests in the two minutes since `height`. There is none if its interval was shortened.
async fn too_many(trial: &mut Trial<'_>, sentence: String, height: u64) -> Result<Stop, ApiError> {
    let sent: u32 = trial.weight_calls(height).await?.iter().map(|call| call.count.max(1)).sum();
    if sent < HASTY_WEIGHTS {
        trial.fault_evidence = Some(sentence);
        return Ok(Stop::Flawed("it sends too many requests".into()));
    }

    let why = format!(
        "{sentence}, but it also sent weights {sent} times, so it is running faster than it would on mainnet"
    );
    let remedy = "If you shortened the validator's interval for testing, do so only when \
                  TAONET_MAX_SLEEP_MS is set (this check unsets it), for example: \
                  ${TAONET_MAX_SLEEP_MS:+--interval 30}";
    Ok(ApiError::invalid(why, remedy).into())
}

/// Lets a minute pass, and returns the number of requests beyond `before`. It ends early when that is over `most`.
async fn requests_in_a_minute(trial: &mut Trial<'_>, before: u64, most: u64) -> Result<u64, Stop> {
    let mut requests = 0;
    let began = Instant::now();
    while began.elapsed() < WINDOW && requests <= most {
        trial.let_pass("the end of the measurement", Duration::from_millis(1)).await?;
        requests = trial.traffic().await?.requests.saturating_sub(before);
    }

    match trial.state() {
        State::Dead => Err(Stop::Failed("its main loop exited".into())),
        _ => Ok(requests),
    }
}
