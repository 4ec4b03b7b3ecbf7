//! Waits until a network's neurons work, and notices those that end.

use super::{
    failure::{Diagnosis, of_program},
    start_order::HeldBack,
    wallet,
};
use crate::network::{
    neurons::VALIDATOR,
    node::{Node, request_failure},
    stored::record::{NeuronRecord, OPENED, Record},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    net::SocketAddr,
    time::Duration,
};
use taonet_node::{
    ApiError, Client,
    proto::{Metagraph, Neuron, Production},
};
use taonet_subnets::{neurons::MinerPolicy, values};
use tokio::{
    net::TcpStream,
    time::{Instant, sleep, timeout},
};

/// How long a neuron may take to start working. The time of the blocks that the neuron needs is added.
pub(crate) const SERVING_TIMEOUT: Duration = Duration::from_secs(60);

/// Programs that start together share the processor. Each group of so many adds one [`SERVING_TIMEOUT`].
const PROGRAMS_PER_TIMEOUT: usize = 32;

/// The environment variable whose duration replaces [`SERVING_TIMEOUT`].
const TIMEOUT_VARIABLE: &str = "TAONET_NEURON_TIMEOUT";

/// The environment variable with the names of the neurons that may crash, separated by commas.
const MAY_CRASH_VARIABLE: &str = "TAONET_MAY_CRASH";

/// A miner must publish its axon within this number of blocks.
pub(crate) const BLOCKS_TO_SERVE: u64 = 4;

/// The last transaction of a program that has exited gets this number of blocks.
const BLOCKS_AFTER_EXIT: u64 = 2;

/// A validator must set its first weights within this number of epochs.
pub(crate) const EPOCHS_TO_WEIGHTS: u64 = 3;

/// How often the processes of neurons are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long an axon may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a neuron may take to start working, or to send what a block waits for.
pub(crate) fn serving_timeout() -> Result<Duration, ApiError> {
    let Ok(text) = env::var(TIMEOUT_VARIABLE) else { return Ok(SERVING_TIMEOUT) };
    let invalid = |error| ApiError::invalid(format!("{TIMEOUT_VARIABLE}: {error}"), "Example: 5min");
    values::millis(&text, None).map(Duration::from_millis).map_err(invalid)
}

/// Whether a neuron has ended that was declared to crash. Nothing waits for it, and nothing fails because of it.
pub(crate) fn has_crashed_as_declared(neuron: &NeuronRecord) -> bool {
    let is_named = |names: String| values::list(&names).any(|name| name == neuron.name);
    env::var(MAY_CRASH_VARIABLE).is_ok_and(is_named) && !neuron.is_running()
}

/// Waits until every neuron works. A built-in miner works once it has published its axon, unless its policy takes it
/// offline. A custom miner works once a transaction of its hotkey has succeeded; if it has finished, one of its coldkey
/// counts too. A custom validator works once it has set or committed weights.
///
/// # Errors
/// Fails if a neuron has ended without working, or does not start working in time.
pub async fn serving(node: &Node, record: &Record) -> Result<(), ApiError> {
    serving_since(node, record, None, Vec::new()).await
}

/// Like [`serving`], for neurons that were started after the block at `height`. Releases the validators of each
/// subnet when its miners work.
pub(crate) async fn serving_since(
    node: &Node,
    record: &Record,
    height: Option<u64>,
    mut held_back: Vec<HeldBack>,
) -> Result<(), ApiError> {
    let failed = |error: ApiError| node.record.failure(format!("cannot read the neurons: {error}"));
    let programs = record.neurons.iter().filter(|one| one.program.is_some() && !one.is_idle()).count();
    let groups = u32::try_from(programs.div_ceil(PROGRAMS_PER_TIMEOUT)).unwrap_or(u32::MAX).max(1);
    let (mut started, patience) = (Instant::now(), serving_timeout()?.saturating_mul(groups));
    let mut blocks = node.client.blocks(height).await.map_err(failed)?;
    // The signers of successful transactions, and for how many blocks each finished program has not been working.
    let (mut signers, mut finished_for) = (BTreeSet::new(), BTreeMap::<&str, u64>::new());
    loop {
        let mut metagraphs = BTreeMap::new();
        for netuid in record.netuids() {
            metagraphs.insert(netuid, node.client.metagraph(netuid).await.map_err(failed)?);
        }
        let late = record.neurons.iter().filter(|one| !works(one, &metagraphs[&one.netuid], &signers));
        let mut late: Vec<&NeuronRecord> = late.collect();
        let block = loop {
            late.retain(|one| !has_crashed_as_declared(one));
            // After an opened wallet the network starts again, so validators must show now whether they open theirs.
            let is_over = started.elapsed() > patience || late.iter().any(|one| one.is_marked(OPENED));
            let is_loading = |netuid| late.iter().any(|one| one.netuid == netuid && one.role != VALIDATOR);
            if held_back.extract_if(.., |validator| is_over || !is_loading(validator.netuid)).count() > 0 {
                started = Instant::now();
            }
            let mut error = ended(record).next().map(has_ended);
            for neuron in &late {
                let limit = patience.saturating_add(time_of_blocks(
                    neuron,
                    &metagraphs[&neuron.netuid],
                    record.slot_ms,
                ));
                if finished_for.get(neuron.name.as_str()) > Some(&BLOCKS_AFTER_EXIT) {
                    error = error.or_else(|| Some(finished_early(neuron)));
                } else if started.elapsed() > limit {
                    error = error.or_else(|| Some(too_late(neuron, limit).error));
                }
            }
            // A wallet with the wrong keys may be the cause of the error.
            wallet::check(record).await?;
            error.map_or(Ok(()), Err)?;
            let Some(first) = late.first() else { return Ok(()) };
            match timeout(POLL_INTERVAL, blocks.message()).await {
                Ok(Ok(Some(block))) => break block,
                Ok(_) => {
                    return Err(node
                        .record
                        .failure(format!("the node stopped before {} was ready", first.name)));
                }
                Err(_) => {}
            }
        };
        signers
            .extend(block.transactions.into_iter().filter(|one| one.error.is_none()).map(|one| one.signer));
        // While this loop is behind the chain, the program's transaction may be in a block that it has not seen.
        let is_newest =
            metagraphs.values().all(|one| one.subnet.as_ref().is_some_and(|one| one.height <= block.height));
        for neuron in late.iter().filter(|neuron| is_newest && neuron.is_finished()) {
            *finished_for.entry(&neuron.name).or_default() += 1;
        }
    }
}

/// Waits until a restarted neuron has submitted a new transaction, or until its axon accepts connections. `nonce` is
/// the neuron's next nonce at the time of the restart. Returns immediately for a built-in validator. Also returns
/// immediately for a custom validator if blocks are made only on request, because that validator may need new blocks
/// before it acts.
///
/// # Errors
/// Fails if the neuron ends, or does not work in time.
pub async fn serving_again(
    client: &Client,
    neuron: &NeuronRecord,
    nonce: u64,
    slot_ms: u64,
) -> Result<(), ApiError> {
    diagnose_start(client, neuron, nonce, slot_ms).await.map_err(|diagnosis| diagnosis.error)
}

/// Like [`serving_again`], and tells whether the neuron's program is to blame.
pub(crate) async fn diagnose_start(
    client: &Client,
    neuron: &NeuronRecord,
    nonce: u64,
    slot_ms: u64,
) -> Result<(), Diagnosis> {
    let is_held = client.control().await.is_ok_and(|control| control.production() != Production::Interval);
    if !neuron.is_awaited()
        || has_offline_times(neuron)
        || neuron.role == VALIDATOR && (is_held || neuron.program.is_none())
    {
        return Ok(());
    }
    let started = Instant::now();
    while neuron.is_running() {
        let metagraph = client.metagraph(neuron.netuid).await.map_err(request_failure)?;
        let Some(on_chain) = metagraph.neurons.iter().find(|one| one.hotkey == neuron.hotkey) else {
            return Ok(());
        };
        if neuron.next_nonce(client).await.map_err(request_failure)? > nonce
            || open_axon(on_chain).await.is_some()
        {
            return Ok(());
        }
        let limit = serving_timeout()? + time_of_blocks(neuron, &metagraph, slot_ms);
        if started.elapsed() > limit {
            // A miner without an axon need not commit again what the chain has already.
            let has_committed = neuron.role != VALIDATOR && on_chain.axon.is_none() && nonce > 0;
            return if has_committed { Ok(()) } else { Err(too_late(neuron, limit)) };
        }
        sleep(POLL_INTERVAL).await;
    }
    if neuron.is_finished() || has_crashed_as_declared(neuron) { Ok(()) } else { Err(of_end(neuron)) }
}

/// Waits until the restarted miners that had an axon serve again, but only for as long as one may take. `started` has
/// the index of each restarted neuron, and its nonce for [`serving_again`].
pub(crate) async fn axons_again(
    client: &Client,
    record: &Record,
    started: &[(usize, u64)],
) -> Result<(), ApiError> {
    let all = async {
        let mut had_axon = BTreeSet::new();
        for netuid in record.netuids() {
            let neurons = client.metagraph(netuid).await.map_err(request_failure)?.neurons;
            had_axon.extend(neurons.into_iter().filter(|one| one.axon.is_some()).map(|one| one.hotkey));
        }
        for &(index, nonce) in started {
            let neuron = &record.neurons[index];
            if neuron.role != VALIDATOR && had_axon.contains(&neuron.hotkey) {
                serving_again(client, neuron, nonce, record.slot_ms).await?;
            }
        }
        Ok(())
    };
    timeout(serving_timeout()?, all).await.unwrap_or(Ok(()))
}

/// The address of a neuron's axon, if it accepts connections.
pub async fn open_axon(neuron: &Neuron) -> Option<SocketAddr> {
    let axon = neuron.axon.as_ref()?;
    let address = SocketAddr::new(axon.ip.parse().ok()?, axon.port.try_into().ok()?);
    timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await.ok()?.ok().map(|_| address)
}

/// What a neuron has not done, although it should have.
pub(crate) fn lack(neuron: &NeuronRecord) -> &'static str {
    match (neuron.role == VALIDATOR, &neuron.program) {
        (true, _) => "set no weights",
        (false, Some(_)) => "published no axon and no commitment",
        (false, None) => "published no axon",
    }
}

/// Like [`of_program`], for a neuron that has not done its work.
fn of_lack(neuron: &NeuronRecord, check: String) -> Diagnosis {
    let mut diagnosis = of_program(neuron, check);
    if neuron.role != VALIDATOR && diagnosis.blames_program {
        diagnosis.error.remedy +=
            ". If this miner sends nothing to the chain, write `wait = false` beside its command";
    }
    diagnosis
}

fn too_late(neuron: &NeuronRecord, limit: Duration) -> Diagnosis {
    of_lack(neuron, format!("it has {} after {limit:?}", lack(neuron)))
}

pub(crate) fn finished_early(neuron: &NeuronRecord) -> ApiError {
    of_lack(neuron, format!("its program has ended with code 0, but has {}", lack(neuron))).error
}

/// Whether a neuron works, as [`serving`] defines it. `signers` have sent a successful transaction.
fn works(neuron: &NeuronRecord, metagraph: &Metagraph, signers: &BTreeSet<String>) -> bool {
    let is_own = neuron.program.is_some();
    let on_chain = metagraph.neurons.iter().find(|one| one.hotkey == neuron.hotkey);
    if neuron.role == VALIDATOR {
        return !is_own
            || neuron.is_idle()
            || on_chain.is_some_and(|one| one.last_update > one.registered_at);
    }
    let has_paid =
        || neuron.is_finished() && neuron.coldkey().is_some_and(|key| signers.contains(&key.to_string()));
    !neuron.is_awaited()
        || has_offline_times(neuron)
        || on_chain.is_some_and(|one| one.axon.is_some())
        || is_own && (signers.contains(&neuron.hotkey) || has_paid())
}

/// The value of a subnet's parameter that is a number or a flag.
pub(crate) async fn parameter(client: &Client, netuid: u16, name: &str) -> Result<u64, ApiError> {
    let all = client.parameters(Some(netuid)).await?.parameters;
    let value = all.into_iter().find(|one| one.name == name).unwrap_or_default().value;
    value.parse().or_else(|_| value.parse::<bool>().map(u64::from)).map_err(|_| {
        ApiError::not_found(
            format!("the node has no value for `{name}`"),
            "Restart it with this version of taonet.",
        )
    })
}

/// The time of the blocks that a neuron needs to start working. A validator needs some epochs before it sets weights.
fn time_of_blocks(neuron: &NeuronRecord, metagraph: &Metagraph, slot_ms: u64) -> Duration {
    let tempo = metagraph.subnet.as_ref().map_or(0, |subnet| u64::from(subnet.tempo));
    let blocks = if neuron.role == VALIDATOR { EPOCHS_TO_WEIGHTS * tempo } else { BLOCKS_TO_SERVE };
    Duration::from_millis(blocks * slot_ms)
}

/// The neurons whose processes have ended, except those that have [finished](NeuronRecord::is_finished) or that
/// `TAONET_MAY_CRASH` names.
pub fn ended(record: &Record) -> impl Iterator<Item = &NeuronRecord> {
    record
        .neurons
        .iter()
        .filter(|one| !one.is_running() && !one.is_finished() && !has_crashed_as_declared(one))
}

/// Checks that no neuron has ended. Ignores neurons for which `counts` returns `false`. If another command has
/// restarted a neuron, stores the new process in `record`.
///
/// # Errors
/// Fails if a neuron has ended and is not being restarted.
pub fn none_ended(record: &mut Record, counts: impl Fn(&NeuronRecord) -> bool) -> Result<(), ApiError> {
    // Check the process first, and `is_restarting` second. A restart sets that flag before the old process ends, and
    // clears the flag once the new process runs. If the two checks were swapped, a restart that begins between them
    // would look like a crash.
    let gone: Vec<_> = ended(record).filter(|one| counts(one) && !one.is_restarting()).cloned().collect();
    if !gone.is_empty() {
        record.find_restarted();
    }
    let is_unchanged = |old: &&NeuronRecord| {
        record.neurons.iter().any(|one| one.name == old.name && one.process == old.process)
    };
    gone.iter().find(is_unchanged).map_or(Ok(()), |neuron| Err(has_ended(neuron)))
}

/// The error of a neuron that has ended.
pub fn has_ended(neuron: &NeuronRecord) -> ApiError {
    of_end(neuron).error
}

fn of_end(neuron: &NeuronRecord) -> Diagnosis {
    of_program(neuron, "its program has ended")
}

/// Waits until a neuron has ended.
pub async fn until_one_ends(record: &Record) -> ApiError {
    loop {
        match ended(record).next() {
            Some(neuron) => return has_ended(neuron),
            None => sleep(POLL_INTERVAL).await,
        }
    }
}

/// Whether a miner's policy takes it offline for some blocks. Such a miner might never publish an axon.
fn has_offline_times(miner: &NeuronRecord) -> bool {
    let policy = miner.policy.as_deref().and_then(|text| text.parse::<MinerPolicy>().ok());
    policy.is_some_and(|policy| policy.offline.is_some())
}
