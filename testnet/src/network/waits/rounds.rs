//! Makes each block of a scenario wait for the built-in validators, so that their policies act in the same blocks as in
//! a simulation, however short the tempo and however busy the computer is.
//!
//! A validator is ready when it has seen the last block, has the answers of its round, and has submitted the weights
//! that are due. A paid round can need a block, for its deposit into a payment channel.

use super::look::{has_pending, has_submitted};
use crate::network::{
    node::NodeState,
    stored::record::{NetworkRecord, NeuronRecord},
};
use std::time::Duration;
use taonet_chain::{Keypair, roles::payments::customer_key};
use taonet_node::{ApiError, Client, roles::Activity};
use tokio::time::{Instant, sleep};

/// How long a block waits. A round that takes longer goes on during the next blocks.
const PATIENCE: Duration = Duration::from_secs(10);

/// How often a validator is asked.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Waits until the running built-in validators are ready for the block after `height`.
pub(crate) async fn wait(client: &Client, record: &NetworkRecord, height: u64) -> Result<(), ApiError> {
    let started = Instant::now();
    for neuron in record.neurons.iter().filter(|neuron| neuron.program.is_none()) {
        while !is_ready(client, neuron, height).await?
            && NodeState::of(neuron.process) == NodeState::Running
            && started.elapsed() < PATIENCE
        {
            sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}

async fn is_ready(client: &Client, neuron: &NeuronRecord, height: u64) -> Result<bool, ApiError> {
    // Only validators serve scores, and report their activity there.
    let Some(scores) = &neuron.scores else { return Ok(true) };
    let activity = Activity::read(scores).await.unwrap_or_default();

    if activity.height < Some(height) {
        return Ok(false);
    }
    if activity.is_setting_weights && !has_submitted(client, neuron).await? {
        return Ok(false);
    }

    // A round in progress holds the block back, unless its deposit is waiting for that very block.
    if activity.is_asking
        && let Ok(key) = Keypair::from_uri(&neuron.uri)
    {
        return has_pending(client, &customer_key(&key).account()).await;
    }
    Ok(true)
}
