//! Waits until a network's neurons work, and notices those that end.

pub use super::on_chain::open_axon;

use super::{
    failure::{Diagnosis, of_program},
    start_order::HeldBack,
    trouble::{self, Kind},
    wallet,
};
use crate::network::{
    blocks::forbidden,
    neurons::VALIDATOR,
    node::{Node, request_failure},
    stored::record::{NeuronRecord, OPENED, Record},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    time::Duration,
};
use taonet_node::{
    ApiError, Client,
    proto::{Metagraph, Production},
};
use taonet_subnets::{neurons::MinerPolicy, values};
use tokio::time::{Instant, sleep, timeout};

/// How long a neuron may take to start working. The time of the blocks that the neuron needs is added.
pub(crate) const SERVING_TIMEOUT: Duration = Duration::from_secs(60);

/// Programs that start together share the processor. Each group of so many adds one [`SERVING_TIMEOUT`].
const PROGRAMS_PER_TIMEOUT: usize = 32;

/// The environment variable whose duration replaces [`SERVING_TIMEOUT`].
const TIMEOUT_VARIABLE: &str = "TAONET_NEURON_TIMEOUT";

/// The environment variable with the names of the neurons that may crash, separated by commas.
const MAY_CRASH_VARIABLE: &str = "TAONET_MAY_CRASH";

/// What helps if a validator is sound, but does not set weights while the chain stands still.
pub(crate) const IF_IT_SLEEPS: &str = "if a validator sleeps or counts blocks between its weights, make blocks without \
    waiting for it (in Python, until(…) or wait=False; here, leave out --with-neurons), or shorten its sleeps with \
    TAONET_MAX_SLEEP=1s (in Python, max_sleep=1)";

/// A miner must publish its axon within this number of blocks.
pub(crate) const BLOCKS_TO_SERVE: u64 = 4;

/// The last transaction of a program that has exited gets this number of blocks.
const BLOCKS_AFTER_EXIT: u64 = 2;

/// A validator must set its first weights within this number of epochs.
pub(crate) const EPOCHS_TO_WEIGHTS: u64 = 3;

/// How often the processes of neurons are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How often the chain is asked whether it forbids the weights that a start waits for.
const RULES_INTERVAL: Duration = Duration::from_secs(1);

/// How long a neuron may take to start working, or to send what a block waits for.
pub(crate) fn serving_timeout() -> Result<Duration, ApiError> {
    let Ok(text) = env::var(TIMEOUT_VARIABLE) else { return Ok(SERVING_TIMEOUT) };
    let invalid = |error| ApiError::invalid(format!("{TIMEOUT_VARIABLE}: {error}"), "Example: 5min");
    values::millis(&text, None).map(Duration::from_millis).map_err(invalid)
}

/// Whether a neuron that was declared to crash has ended, or is dead after a traceback. Nothing waits for it, and
/// nothing fails because of it.
pub(crate) fn has_crashed_as_declared(neuron: &NeuronRecord) -> bool {
    let is_named = |names: String| values::list(&names).any(|name| name == neuron.name);
    env::var(MAY_CRASH_VARIABLE).is_ok_and(is_named)
        && (!neuron.is_running() || trouble::of(neuron).is_some_and(|one| one.kind != Kind::Waits))
}

/// Waits until every neuron works. A built-in miner works once it has published its axon, unless its policy takes it
/// offline. A custom miner works once a transaction of its hotkey has succeeded; if it has finished, one of its coldkey
/// counts too. A custom validator works once it has set or committed weights, or if the chain forbids that.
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
    let (begun, mut rules) = (started, Rules::default());
    loop {
        let mut metagraphs = BTreeMap::new();
        for netuid in record.netuids() {
            metagraphs.insert(netuid, node.client.metagraph(netuid).await.map_err(failed)?);
        }
        let late = record.neurons.iter().filter(|one| !works(one, &metagraphs[&one.netuid], &signers));
        let mut late: Vec<&NeuronRecord> = late.collect();
        rules.excuse(&node.client, &mut late, &metagraphs).await.map_err(failed)?;
        let block = loop {
            late.retain(|one| !has_crashed_as_declared(one));
            // After an opened wallet the network starts again, so validators must show now whether they open theirs.
            let is_over = started.elapsed() > patience || late.iter().any(|one| one.is_marked(OPENED));
            let is_loading = |netuid| late.iter().any(|one| one.netuid == netuid && one.role != VALIDATOR);
            if held_back.extract_if(.., |validator| is_over || !is_loading(validator.netuid)).count() > 0 {
                started = Instant::now();
            }
            let mut error = first_failure(record);
            for neuron in &late {
                let blocks = time_of_blocks(neuron, &metagraphs[&neuron.netuid], record.slot_ms);
                let limit = patience.saturating_add(blocks);
                if finished_for.get(neuron.name.as_str()) > Some(&BLOCKS_AFTER_EXIT) {
                    error = error.or_else(|| Some(finished_early(neuron)));
                } else {
                    // A miner's time begins again with the validators that were held back for it.
                    let since = if neuron.role == VALIDATOR { started } else { begun };
                    let again = started - since;
                    let limit = limit.saturating_add(Duration::from_secs(again.as_secs()));
                    error = error.or_else(|| Some(give_up(neuron, lack(neuron), since, limit)?.error));
                }
            }
            if late.is_empty() && error.is_none() {
                wallet::settle(&record.neurons).await;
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

/// Which validators the chain keeps from setting their first weights.
#[derive(Default)]
struct Rules {
    asked: Option<Instant>,
    forbidden: BTreeSet<String>,
    /// The number of epochs of each subnet at the first look.
    epochs: BTreeMap<u16, u64>,
}

impl Rules {
    /// Takes those validators out of `late`. Those that wait for a permit or for the rate limit get one epoch first.
    async fn excuse(
        &mut self,
        client: &Client,
        late: &mut Vec<&NeuronRecord>,
        metagraphs: &BTreeMap<u16, Metagraph>,
    ) -> Result<(), ApiError> {
        if self.asked.get_or_insert_with(Instant::now).elapsed() > RULES_INTERVAL {
            self.asked = None;
            for one in late.iter().filter(|one| one.role == VALIDATOR) {
                let now = metagraphs[&one.netuid].subnet.as_ref().map_or(0, |subnet| subnet.epochs);
                let has_had_epoch = now > *self.epochs.entry(one.netuid).or_insert(now);
                let is_lasting = |why: ApiError| has_had_epoch || !forbidden::may_pass(&why);
                if forbidden::why(client, one).await?.is_some_and(is_lasting) {
                    self.forbidden.insert(one.name.clone());
                }
            }
        }
        late.retain(|one| !self.forbidden.contains(&one.name));
        Ok(())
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
    let (started, mut rules) = (Instant::now(), Rules::default());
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
        // A miner without an axon need not commit again what the chain has already.
        let has_committed = neuron.role != VALIDATOR && on_chain.axon.is_none() && nonce > 0;
        if started.elapsed() > limit && has_committed || has_crashed_as_declared(neuron) {
            return Ok(());
        }
        if let Some(failure) = give_up(neuron, lack(neuron), started, limit) {
            return Err(failure);
        }
        let (mut late, metagraphs) = (vec![neuron], BTreeMap::from([(neuron.netuid, metagraph)]));
        rules.excuse(client, &mut late, &metagraphs).await.map_err(request_failure)?;
        if late.is_empty() {
            return Ok(());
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

/// The failure of a wait for a neuron that still has `lack`: if the limit has passed, or if its program will do nothing
/// until then, after a traceback.
pub(crate) fn give_up(
    neuron: &NeuronRecord,
    lack: &str,
    since: Instant,
    limit: Duration,
) -> Option<Diagnosis> {
    let left = limit.checked_sub(since.elapsed());
    let trouble = trouble::of(neuron).filter(|one| one.outlasts(left.unwrap_or_default()));
    if left.is_some() && trouble.is_none() {
        return None;
    }
    let after =
        format!(" after {limit:?} ({TIMEOUT_VARIABLE}=5min raises this limit, or timeout= in Python)");
    let mut diagnosis = of_lack(neuron, format!("it has {lack}{}", if left.is_some() { "" } else { &after }));
    let first = match trouble.map(|one| one.kind) {
        _ if !diagnosis.blames_program => return Some(diagnosis),
        Some(Kind::Ended) => return Some(diagnosis),
        Some(Kind::Silent) => "if it only waits to try again, let it print a line after the traceback",
        _ if neuron.role == VALIDATOR => IF_IT_SLEEPS,
        _ => "if it only needs longer to start, raise the limit",
    };
    diagnosis.error.remedy = format!("{first}. Otherwise {}", diagnosis.error.remedy);
    Some(diagnosis)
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
/// Fails if a neuron has ended and is not being restarted, or if its loop has ended after a traceback.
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
    gone.iter().find(is_unchanged).map_or(Ok(()), |neuron| Err(has_ended(neuron)))?;
    record.neurons.iter().filter(|one| counts(one)).find_map(death).map_or(Ok(()), Err)
}

/// The error of a program whose process runs, but whose loop has ended after a traceback.
pub(crate) fn death(neuron: &NeuronRecord) -> Option<ApiError> {
    trouble::of(neuron).filter(|one| one.kind == Kind::Ended && !has_crashed_as_declared(neuron))?;
    Some(of_program(neuron, "its program has stopped working").error)
}

/// The error of the first neuron that has ended or is dead.
fn first_failure(record: &Record) -> Option<ApiError> {
    ended(record).next().map(has_ended).or_else(|| record.neurons.iter().find_map(death))
}

/// What a user should know about a program, although nothing fails because of it.
pub(crate) fn warning(neuron: &NeuronRecord) -> Option<String> {
    let trouble = trouble::of(neuron).filter(|one| one.kind != Kind::Ended).map(|one| one.sentence());
    let about = neuron.is_marked(OPENED).then(|| wallet::DECLARE.to_owned()).or(trouble)?;
    Some(format!("{}: {about}", neuron.name))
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
        match first_failure(record) {
            Some(error) => return error,
            None => sleep(POLL_INTERVAL).await,
        }
    }
}

/// Whether a miner's policy takes it offline for some blocks. Such a miner might never publish an axon.
fn has_offline_times(miner: &NeuronRecord) -> bool {
    let policy = miner.policy.as_deref().and_then(|text| text.parse::<MinerPolicy>().ok());
    policy.is_some_and(|policy| policy.offline.is_some())
}
