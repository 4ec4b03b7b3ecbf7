//! Mines blocks at the pace of the neurons, so that they take part in every epoch.
//!
//! Rules:
//! 1. A block waits until every running validator has submitted a transaction, but for one slot at most.
//! 2. The last block before an epoch waits until every custom validator has submitted weights for that epoch. In a
//!    scenario this holds only for its first weights, because the scenario may cut its links.
//! 3. From [`BLOCKS_TO_SERVE`] after its registration, a block waits until a custom miner has submitted its axon.
//! 4. No block waits for a neuron that is paused or was killed. A neuron that has ended by itself is an error.
//!    Other commands may pause, kill and restart neurons while a block waits.

use super::{
    epochs::{BLOCKS_TO_SERVE, SERVING_TIMEOUT, none_ended, of_program},
    neurons::VALIDATOR,
    node::{NetworkError, NodeState},
    record::{NeuronRecord, Record},
    time::TimeControl,
};
use std::time::Duration;
use taonet_node::{
    ApiError, Client,
    proto::{Metagraph, Mined, mine_request::Until},
};
use tokio::time::{Instant, sleep};

/// How often the mempool is asked. It has no stream.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Mines `blocks` on a held network; `progress` gets the state after each, and what a block waits for.
///
/// # Errors
/// The first neuron that has ended or does not do its work in time, or a node that fails.
pub async fn mine(
    control: &TimeControl,
    record: &Record,
    blocks: u64,
    mut progress: impl FnMut(&Mined, Option<&str>),
) -> Result<Mined, NetworkError> {
    let (mut mined, mut record) = (Mined::default(), record.clone());
    for blocks in 1..=blocks {
        before_block(control.client(), &mut record, false, |text| progress(&mined, Some(text))).await?;
        mined = Mined { blocks, ..control.mine(Until::Blocks(1), |_| {}).await? };
        // Neurons use different nodes.
        control.gather(mined.height, TimeControl::time_limit(1), |_| {}).await?;
        progress(&mined, None);
    }
    Ok(mined)
}

/// Waits until the next block may be made. The blocks of a scenario wait for their slots anyway.
pub(super) async fn before_block(
    client: &Client,
    record: &mut Record,
    in_scenario: bool,
    mut waiting: impl FnMut(&str),
) -> Result<(), NetworkError> {
    let started = Instant::now();
    let slot = Duration::from_millis(if in_scenario { 0 } else { record.slot_ms });
    let counts = |one: &NeuronRecord| !one.is_killed();
    let is_excused = |one: &NeuronRecord| one.is_killed() || NodeState::of(one.process) == NodeState::Paused;
    for (index, neuron) in record.neurons.clone().iter().enumerate() {
        // A subnet that is dissolved needs nothing.
        let metagraph =
            if neuron.program.is_some() { client.metagraph(neuron.netuid).await.ok() } else { None };
        let missing = metagraph.and_then(|metagraph| missing(neuron, &metagraph, in_scenario));
        let is_awaited = || missing.is_some() || neuron.role == VALIDATOR && started.elapsed() < slot;
        while is_awaited() && !is_excused(&record.neurons[index]) && !has_submitted(client, neuron).await? {
            none_ended(record, counts)?;
            if let Some(missing) = missing {
                if started.elapsed() > SERVING_TIMEOUT {
                    let check = format!(
                        "it has {missing} after {SERVING_TIMEOUT:?}, and no block comes until it does"
                    );
                    return Err(of_program(neuron, check));
                }
                waiting(&format!(" waiting for {}, which has {missing}", neuron.name));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
    none_ended(record, counts)
}

/// What the next block needs from a custom program (rules 2 and 3).
fn missing(neuron: &NeuronRecord, metagraph: &Metagraph, in_scenario: bool) -> Option<&'static str> {
    let subnet = metagraph.subnet.as_ref()?;
    let on_chain = metagraph.neurons.iter().find(|one| one.hotkey == neuron.hotkey)?;
    if neuron.role != VALIDATOR {
        let is_due = subnet.height >= on_chain.registered_at + BLOCKS_TO_SERVE;
        return (is_due && on_chain.axon.is_none()).then_some("published no axon");
    }
    let since = if in_scenario { 0 } else { subnet.last_epoch_block };
    let has_weights = on_chain.last_update >= since.max(on_chain.registered_at + 1);
    // An epoch runs before the transactions of its block.
    let is_due = subnet.next_epoch_block == Some(subnet.height + 2);
    (is_due && on_chain.validator_permit && !has_weights).then_some("set no weights for the next epoch")
}

/// Whether a transaction of the neuron is in the node's mempool.
async fn has_submitted(client: &Client, neuron: &NeuronRecord) -> Result<bool, ApiError> {
    let hotkey = neuron.account()?;
    Ok(client.prepare(&hotkey).await?.nonce > client.account(&hotkey).await?.nonce)
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_node::proto::{Neuron, Subnet};

    #[test]
    fn only_the_last_block_before_an_epoch_needs_the_weights_of_that_epoch() {
        let keys = ("//judge".to_owned(), String::new());
        let judge = crate::network::neurons::neuron("judge", keys, 1, VALIDATOR).expect("a neuron");
        let table = [
            (37, 19, false, false),
            (38, 19, false, true),
            (38, 20, false, false),
            (39, 19, false, false),
            (38, 19, true, false),
            (38, 0, true, true),
        ];
        for (height, last_update, in_scenario, waits) in table {
            let subnet =
                Subnet { height, last_epoch_block: 20, next_epoch_block: Some(40), ..Subnet::default() };
            let hotkey = judge.hotkey.clone();
            let neuron = Neuron { hotkey, last_update, validator_permit: true, ..Neuron::default() };
            let metagraph = Metagraph { subnet: Some(subnet), neurons: vec![neuron] };
            assert_eq!(missing(&judge, &metagraph, in_scenario).is_some(), waits, "{height} {last_update}");
        }
    }
}
