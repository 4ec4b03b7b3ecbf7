//! In scenarios and with `--with-neurons`, each block waits for the neurons, so that the neurons take part in every
//! epoch. A *custom* neuron is a user's own program.
//!
//! 1. A block waits until every running validator has submitted a transaction, but for at most one slot. In a long
//!    run, a sleeping validator of the official SDK is left out (`pace.rs`).
//! 2. The last block before an epoch waits until every custom validator has submitted weights for that epoch. A
//!    scenario waits only for a validator's first weights. Later weights might never arrive, because the scenario may
//!    cut links. No block waits for weights that the chain would refuse (`forbidden.rs`), or for a neuron
//!    that a fault of its connection keeps from sending. If the weights then fail in their block, a warning says so.
//! 3. If a custom miner has been registered for at least [`BLOCKS_TO_SERVE`] blocks, a block waits until the miner has
//!    submitted its axon, or any other first transaction.
//! 4. No block waits for a neuron that is paused, was killed, has finished, or has crashed as `TAONET_MAY_CRASH`
//!    allows. If a neuron has ended in another way, mining fails. Other commands may pause, kill and restart neurons
//!    while a block waits.
//! 5. Mining also fails if a program's loop has ended after a traceback, or if a block waits for a program that will
//!    not wake in time after one (`programs/trouble.rs`).

use super::forbidden;
use crate::network::{
    calls::{MAX_CALLS, Outcome, Wanted},
    neuron_links,
    neurons::VALIDATOR,
    node::{NodeState, request_failure},
    programs::{
        failure::with_kept_logs,
        on_chain::metagraph,
        serving::{
            BLOCKS_TO_SERVE, finished_early, give_up, has_crashed_as_declared, lack, none_ended,
            serving_timeout,
        },
        wallet,
    },
    stored::record::{NeuronRecord, Record},
};
use std::{collections::BTreeMap, time::Duration};
use taonet_chain::AccountId;
use taonet_node::{ApiError, client::Client, proto::Metagraph};
use tokio::time::{Instant, sleep};

/// How often the mempool is polled. The API has no stream of pending transactions.
const MEMPOOL_INTERVAL: Duration = Duration::from_millis(10);

/// How often a block that waits for weights asks again whether the chain forbids them.
const RULES_INTERVAL: Duration = Duration::from_millis(500);

/// Waits until the next block may be made. Returns a sentence for each neuron that it had to leave out.
/// `slot` is the limit of rule 1. A scenario passes `None`, because each of its
/// blocks takes its own time.
pub(crate) async fn before_block(
    client: &Client,
    record: &mut Record,
    slot: Option<Duration>,
    mut waiting: impl FnMut(&str),
) -> Result<Vec<String>, ApiError> {
    let (started, patience, in_scenario) = (Instant::now(), serving_timeout()?, slot.is_none());
    let is_excused = |one: &NeuronRecord| {
        one.is_killed() || has_crashed_as_declared(one) || NodeState::of(one.process) == NodeState::Paused
    };
    let (mut metagraphs, mut left_out) = (BTreeMap::new(), Vec::new());
    for (index, neuron) in record.neurons.clone().iter().enumerate().filter(|(_, one)| one.is_awaited()) {
        // If the subnet was dissolved, there is no metagraph and nothing to wait for.
        if neuron.program.is_some() && !metagraphs.contains_key(&neuron.netuid) {
            metagraphs
                .insert(neuron.netuid, metagraph(client, neuron.netuid).await.map_err(request_failure)?);
        }
        let metagraph = neuron.program.as_ref().and_then(|_| metagraphs[&neuron.netuid].as_ref());
        let mut missing = metagraph.and_then(|metagraph| missing(neuron, metagraph, in_scenario));
        if missing.is_some() && has_done_its_part(client, neuron).await.map_err(request_failure)? {
            missing = None;
        }
        left_out.extend(failed_weights(client, neuron, metagraph).await.map_err(request_failure)?);
        let (is_validator, mut ask_at) = (neuron.role == VALIDATOR, Instant::now());
        let has_slot = is_validator && !neuron_links::is_cut_off(neuron);
        while (missing.is_some() || has_slot && Some(started.elapsed()) < slot)
            && !is_excused(&record.neurons[index])
        {
            let is_finished = neuron.is_finished();
            if has_submitted(client, neuron).await.map_err(request_failure)? {
                break;
            }
            if missing.is_some() && Instant::now() >= ask_at {
                ask_at = Instant::now() + RULES_INTERVAL;
                let reason = excuse(client, record, neuron, metagraph).await.map_err(request_failure)?;
                missing = missing.filter(|_| reason.is_none());
                left_out.extend(reason);
            }
            check(record, in_scenario).await?;
            if is_finished {
                let is_fine =
                    missing.is_none() || has_done_its_part(client, neuron).await.map_err(request_failure)?;
                is_fine.then_some(()).ok_or_else(|| finished_early(neuron))?;
                break;
            }
            if let Some(missing) = missing {
                if let Some(failure) = give_up(&record.neurons[index], missing, started, patience) {
                    return Err(with_kept_logs(record, failure.error));
                }
                waiting(&format!(" waiting for {}, which has {missing}", neuron.name));
            }
            sleep(MEMPOOL_INTERVAL).await;
        }
    }
    check(record, in_scenario).await.map(|()| left_out)
}

/// Why the neuron cannot send what a block waits for: it has a fault, or the chain forbids its weights.
async fn excuse(
    client: &Client,
    record: &Record,
    neuron: &NeuronRecord,
    metagraph: Option<&Metagraph>,
) -> Result<Option<String>, ApiError> {
    let epoch = metagraph.and_then(|one| one.subnet.as_ref()).map_or(0, |subnet| subnet.last_epoch_block);
    if neuron_links::is_excused(record, neuron, epoch).await {
        return Ok(Some(format!("not waiting for {}, because its connection has a fault", neuron.name)));
    }
    let refusal = if neuron.role == VALIDATOR { forbidden::why(client, neuron).await? } else { None };
    Ok(refusal.map(|refusal| forbidden::not_awaited(neuron, &refusal)))
}

/// A sentence if the next block runs an epoch, and all weights that the validator has sent for it have failed.
async fn failed_weights(
    client: &Client,
    neuron: &NeuronRecord,
    metagraph: Option<&Metagraph>,
) -> Result<Option<String>, ApiError> {
    let subnet = metagraph.and_then(|one| one.subnet.as_ref()).filter(|_| neuron.role == VALIDATOR);
    let Some(subnet) = subnet.filter(|one| one.next_epoch_block == Some(one.height + 1)) else {
        return Ok(None);
    };
    let (accounts, since) = (vec![neuron.account()?], subnet.last_epoch_block);
    let mut calls = Wanted { accounts, since, until: None, last: MAX_CALLS }.at_node(client).await?.calls;
    calls.retain(|call| call.is_about_weights() && call.is_in_block());
    let failed = calls.last().filter(|_| calls.iter().all(|call| call.result == Outcome::Failed));
    Ok(failed.map(|call| format!("the epoch runs without new weights of {}; {call}", neuron.name)))
}

/// Rule 4. A scenario also fails if a program has opened a wallet with the wrong keys, and then starts again.
async fn check(record: &mut Record, in_scenario: bool) -> Result<(), ApiError> {
    let ended = none_ended(record, |one| !one.is_killed());
    if in_scenario {
        wallet::check(record).await?;
    }
    ended
}

/// Says what a custom program must still submit before the next block (rules 2 and 3).
fn missing(neuron: &NeuronRecord, metagraph: &Metagraph, in_scenario: bool) -> Option<&'static str> {
    let subnet = metagraph.subnet.as_ref()?;
    let on_chain = metagraph.neurons.iter().find(|one| one.hotkey == neuron.hotkey)?;
    if neuron.role != VALIDATOR {
        let is_due = subnet.height >= on_chain.registered_at + BLOCKS_TO_SERVE;
        return (is_due && on_chain.axon.is_none()).then_some(lack(neuron));
    }
    let since = if in_scenario { 0 } else { subnet.last_epoch_block };
    let has_weights = on_chain.last_update >= since.max(on_chain.registered_at + 1);
    // An epoch in block N runs before that block's transactions, so the weights must be in block N - 1. The next block
    // is N - 1 when the current height is N - 2.
    let is_due = subnet.next_epoch_block == Some(subnet.height + 2);
    (is_due && on_chain.validator_permit && !has_weights).then_some("set no weights for the next epoch")
}

/// Whether a miner, or a validator that has finished, has had a transaction in a block. The coldkey counts only for a
/// finished program.
async fn has_done_its_part(client: &Client, neuron: &NeuronRecord) -> Result<bool, ApiError> {
    let has_sent = async |account: AccountId| client.account(&account).await.map(|one| one.nonce > 0);
    let coldkey = if neuron.is_finished() { neuron.coldkey() } else { None };
    match coldkey {
        Some(coldkey) => Ok(has_sent(neuron.account()?).await? || has_sent(coldkey).await?),
        None => Ok(neuron.role != VALIDATOR && has_sent(neuron.account()?).await?),
    }
}

/// Whether a transaction of the neuron is in the node's mempool. A custom program may sign with its coldkey too.
pub(crate) async fn has_submitted(client: &Client, neuron: &NeuronRecord) -> Result<bool, ApiError> {
    let coldkey = neuron.program.as_ref().and_then(|_| neuron.coldkey());
    for account in coldkey.into_iter().chain([neuron.account()?]) {
        if has_pending(client, &account).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a transaction of the account is in the node's mempool.
pub(super) async fn has_pending(client: &Client, account: &AccountId) -> Result<bool, ApiError> {
    Ok(client.prepare(account).await?.nonce > client.account(account).await?.nonce)
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_node::proto::{Neuron, Subnet};

    #[tokio::test]
    async fn a_failed_request_is_no_dissolved_subnet() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address").to_string();
        let client = taonet_node::client::Access::default().lazy(&address).expect("a client");
        tokio::spawn(async move { while listener.accept().await.is_ok() {} });
        metagraph(&client, 1).await.expect_err("the connection closes");
    }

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
