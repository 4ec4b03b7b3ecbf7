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
use crate::{control::neuron_links::NeuronChange, disk::links::Change};
use std::time::Duration;
use taonet_consensus::LinkStatus;
use tokio::time::Instant;

/// How long the node stays away after the validator has first missed it.
const OUTAGE: Duration = Duration::from_secs(15);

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
