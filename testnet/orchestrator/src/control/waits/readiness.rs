//! Waits until neurons work, after their start or their restart.

use super::{
    Goal, Pending,
    start_order::{self, HeldBack},
};
use crate::{
    base::Screen,
    control::waits,
    disk::{NetworkRecord, NeuronRecord, wallet},
    observe::{Node, failed_tasks, failure::Diagnosis, refused_calls},
};
use std::collections::BTreeMap;
use taonet_api::{ApiError, Client, proto::Production};
use taonet_subnets::neurons::MinerPolicy;
use tokio::time::{Instant, timeout};

/// For how many other miners the failure of a start shows why they are late.
const SHOWN_MINERS: usize = 3;

/// Waits until every neuron works. A built-in miner works once it has published its axon, unless its policy takes it
/// offline. A custom miner works once a transaction of its hotkey has succeeded; if it has finished, one of its coldkey
/// counts too. A custom validator works once it has set or committed weights, or if the chain forbids that.
///
/// Releases the validators of each subnet when its miners work.
///
/// # Errors
/// Fails if a neuron has ended without working, or does not start working in time.
pub(crate) async fn start(
    node: &Node,
    record: &NetworkRecord,
    held_back: Vec<HeldBack>,
) -> Result<(), Diagnosis> {
    let all = record
        .neurons
        .iter()
        .filter(|neuron| !has_offline_times(neuron))
        .map(|neuron| Pending::new(neuron, None));
    let works = async {
        if let Err(failure) = in_order(&node.client, record, all.collect(), held_back).await {
            // If the node has stopped, that is the real cause.
            if !node.record.is_running() {
                return Err(node.record.failure("the node stopped before the neurons were ready").into());
            }
            return Err(failure);
        }

        wallet::settle(&record.neurons).await;
        Ok(())
    };

    wallet::unless_opened(record, works).await
}

/// Waits until a restarted neuron has submitted a new transaction, or until its axon accepts connections. `nonce` is
/// the neuron's next nonce at the time of the restart. Returns immediately for a built-in validator. Also returns
/// immediately for a custom validator if blocks are made only on request, because that validator may need new blocks
/// before it acts. Where epochs are slow, a validator only has to reach the chain.
///
/// # Errors
/// Fails if the neuron ends, or does not work in time.
pub async fn serving_again(
    client: &Client,
    neuron: &NeuronRecord,
    nonce: u64,
    slot_ms: u64,
) -> Result<(), ApiError> {
    let record = NetworkRecord { neurons: vec![neuron.clone()], slot_ms, ..neuron.network()? };
    again(client, &record, &[(0, nonce)], Vec::new()).await.map_err(|failure| failure.error)
}

/// Like [`serving_again`], for each index of a neuron with its nonce.
pub async fn again(
    client: &Client,
    record: &NetworkRecord,
    started: &[(usize, u64)],
    held_back: Vec<HeldBack>,
) -> Result<(), Diagnosis> {
    let is_held = client.control().await.is_ok_and(|control| control.production() != Production::Interval);
    let started = started.iter().map(|&(index, nonce)| (&record.neurons[index], nonce));

    let can_show_work = |neuron: &NeuronRecord| {
        neuron.is_awaited()
            && !has_offline_times(neuron)
            && !(neuron.is_validator() && (is_held || neuron.is_built_in()))
    };

    let pending = started
        .filter(|(neuron, _)| can_show_work(neuron))
        .map(|(neuron, nonce)| Pending::new(neuron, Some(nonce)));
    in_order(client, record, pending.collect(), held_back).await
}

/// Waits for the miners while validators are held back, and then for all.
async fn in_order(
    client: &Client,
    record: &NetworkRecord,
    mut pending: Vec<Pending>,
    mut held_back: Vec<HeldBack>,
) -> Result<(), Diagnosis> {
    let began = Instant::now();
    let longest_hold = start_order::longest_hold(waits::time_limit(record, Goal::Miners)?);
    let record = &mut record.clone();
    let mut late = Vec::new();
    let mut released = BTreeMap::new();

    if !held_back.is_empty() {
        // Dropping a `HeldBack` starts the validator. Do that as soon as its subnet has no late miner.
        let release = |miners: &[Pending], _: Option<&str>| {
            let is_free = |held: &mut HeldBack| miners.iter().all(|miner| miner.netuid != held.netuid);
            released
                .extend(held_back.extract_if(.., is_free).map(|held| (held.name.clone(), Instant::now())));
            late = miners.to_vec();
        };

        // A miner may itself wait for a validator, so a timeout is no failure yet.
        let miners_work = waits::until(client, record, Goal::Miners, pending.clone(), release);
        if let Ok(Err(failure)) = timeout(longest_hold, miners_work).await {
            return Err(with_late_miners(failure, record, &late));
        }
    }

    for held in held_back {
        announce_release(&held, &late);
        released.insert(held.name.clone(), Instant::now());
    }
    for entry in &mut pending {
        entry.started = Some(released.get(&entry.name).copied().unwrap_or(began));
    }

    let note_late = |neurons: &[Pending], _: Option<&str>| late = neurons.to_vec();
    let all_work = waits::until(client, record, Goal::Start, pending, note_late).await;
    all_work.map(drop).map_err(|failure| with_late_miners(failure, record, &late))
}

/// Says that a validator starts before one of its miners works, because its first weights may then lack that miner.
fn announce_release(validator: &HeldBack, late: &[Pending]) {
    let Some(miner) = late.iter().find(|miner| miner.netuid == validator.netuid) else { return };

    // An empty status erases the status line that the start may be showing.
    let mut screen = Screen::new(false);
    screen.status("");
    screen.line(format!("starting {}, although {} is not ready yet", validator.name, miner.name));
}

/// Adds what is known about the miners that were still `late`. One of them may be the cause, although another program
/// failed first.
fn with_late_miners(mut failure: Diagnosis, record: &NetworkRecord, late: &[Pending]) -> Diagnosis {
    let is_late = |neuron: &&NeuronRecord| late.iter().any(|entry| entry.name == neuron.name);
    let miners = record.neurons.iter().filter(|neuron| !neuron.is_validator()).filter(is_late);
    let mut hint = None;

    for (miner, cause) in miners.filter_map(|miner| Some((miner, cause_of_delay(miner)?))).take(SHOWN_MINERS)
    {
        // The failure of the miner itself shows its cause already.
        if failure.error.sentence.contains(&cause) {
            continue;
        }

        failure.error.sentence += &format!("\n  {} is not ready either:\n    {cause}", miner.name);
        hint = hint
            .or_else(|| refused_calls::subnet_hint(miner))
            .or_else(|| refused_calls::key_hint(miner))
            .or_else(|| failed_tasks::hint(miner));
    }

    if let Some(hint) = hint.filter(|_| failure.blames_program) {
        failure.error.remedy = format!("{hint}. If that does not help, {}", failure.error.remedy);
    }
    failure
}

/// A miner's first refused transaction, or else its first failed task.
fn cause_of_delay(miner: &NeuronRecord) -> Option<String> {
    let refusal = refused_calls::first(miner).map(|refusal| refusal.to_string());
    refusal.or_else(|| failed_tasks::of(miner).first().map(ToString::to_string))
}

/// Whether a miner's policy takes it offline for some blocks. Such a miner might never publish an axon.
fn has_offline_times(neuron: &NeuronRecord) -> bool {
    if neuron.is_validator() {
        return false;
    }

    let policy = neuron.work.policy().and_then(|text| text.parse::<MinerPolicy>().ok());
    policy.is_some_and(|policy| policy.offline.is_some())
}
