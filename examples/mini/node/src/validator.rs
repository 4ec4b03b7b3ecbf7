//! A validator: it tests the miners, and tells the chain how good each one is.
//!
//! This is the *incentive mechanism* of the subnet, and all that a subnet's author really designs. Miners are paid for
//! whatever [`score`] rewards, whether or not that is useful. So the questions are random: with fixed ones, a miner
//! could learn the answers by heart.

use crate::api::{Client, RETRY_PAUSE};
use crate::grpc::Connection;
use crate::miner::{ASK, NETUID};
use anyhow::Result;
use std::time::Duration;
use taonet_mini_ledger::{Call, Key, epoch::TEMPO};
use tokio::time::{sleep, timeout};

/// How many questions a miner gets in one test.
const QUESTIONS: u16 = 20;

/// The largest root that is asked for. A miner with this much skill finds them all.
const MAX_ROOT: u64 = 1_000;

/// How long a miner may take for all its answers. Without a limit, one silent miner would stop the validator.
const MAX_ANSWER_TIME: Duration = Duration::from_secs(5);

/// Runs the validator of `key`. If its node goes away, it waits for it to come back.
pub async fn run(key: Key, node: Client) -> Result<()> {
    loop {
        if let Err(error) = validate(&key, &node).await {
            eprintln!("warning: validator {} will try again: {error:#}", key.account());
            sleep(RETRY_PAUSE).await;
        }
    }
}

/// Scores all miners and sets the weights, once in each epoch.
async fn validate(key: &Key, node: &Client) -> Result<()> {
    // Start in the middle of the epoch. New miners have had time to register, and the weights have time to arrive.
    let height = node.ledger().await?.state.height;
    let middle = (height + TEMPO / 2 + 1).next_multiple_of(TEMPO) - TEMPO / 2;
    let ledger = node.wait_for_block(middle).await?;

    let mut weights = Vec::new();
    for neuron in &ledger.state.subnets[&NETUID].neurons {
        let is_miner = neuron.port != 0;
        weights.push(if is_miner { score(neuron.port).await } else { 0 });
    }

    node.send(key, Call::SetWeights { netuid: NETUID, weights }).await?;
    Ok(())
}

/// The score of the miner at `port`. One that is too slow, cannot be reached or talks nonsense gets 0.
pub async fn score(port: u16) -> u16 {
    match timeout(MAX_ANSWER_TIME, count_right_answers(port)).await {
        Ok(Ok(right)) => right,
        Ok(Err(_)) | Err(_) => 0,
    }
}

async fn count_right_answers(port: u16) -> Result<u16> {
    let miner = Connection::to(port)?;
    let mut right = 0;

    // The validator starts from the answer, so checking is much less work than mining.
    for _ in 0..QUESTIONS {
        let root = fastrand::u64(1..=MAX_ROOT);
        let answer: Option<u64> = miner.call(ASK, &(root * root)).await?;
        if answer == Some(root) {
            right += 1;
        }
    }
    Ok(right)
}
