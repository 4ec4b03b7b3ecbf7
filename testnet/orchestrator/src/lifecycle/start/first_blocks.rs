//! Mines the first blocks of a new development network, so that it starts without waiting for their slots, or
//! for the rate limit on weights.

use super::{NewNetwork, runs_more_than_nodes, start_neurons};
use crate::{
    base::{Screen, request_failure, system_failure, unwritable},
    control::{Paused, Then, TimeControl, allow_until, stays_online, working_validators},
    disk::{NetworkRecord, NeuronRecord},
    launch::Options,
    observe::{Node, neuron_facts::Look},
};
use std::time::Duration;
use taonet_api::{ApiError, Client, proto::Production};
use taonet_chain::params::ParamId;
use tokio::time::{sleep, timeout};

/// Each mined block sets the network's clock ahead by up to a slot. So nothing is mined if a slot has more milliseconds
/// than this, and the network counts as started at its first block.
const FAST_SLOT_MS: u64 = 1_000;

/// How long a block is held back for the miners. The addresses of slower miners get into later blocks.
const MINERS_TIME: Duration = Duration::from_secs(1);

/// The pause between two checks of the mempool.
const POLL_INTERVAL: Duration = Duration::from_millis(4);

/// With more nodes, votes that are sent while the nodes still connect are late, and slow down the handshakes.
const FEW_NODES: usize = 16;

/// A start mines past a rate limit of at most this many blocks, which is a day on mainnet.
const LONGEST_RATE_LIMIT: u64 = 7_200;

/// Whether the nodes should connect to each other before they vote.
pub(super) fn connects_first(record: &NetworkRecord) -> bool {
    record.nodes.len() > FEW_NODES
}

/// Whether the nodes make no block until all have started. A network that makes blocks on request then pauses at
/// the same height, however long its start takes. Neurons rule this out, because they need blocks to get ready.
/// A large network waits too, for its connections.
pub(super) fn waits_at_genesis(record: &NetworkRecord, new: NewNetwork<'_>) -> Result<bool, ApiError> {
    let pauses = new.production != Production::Interval && !runs_more_than_nodes(record);
    if !pauses && !connects_first(record) {
        return Ok(false);
    }

    let genesis = record.genesis_summary();
    Ok(genesis.map_err(|error| system_failure("failed to read the genesis", &error))?.kind().is_open())
}

/// Sets `held` in the settings of all nodes, for their next start.
pub(super) fn set_held(record: &NetworkRecord, held: bool) -> Result<(), ApiError> {
    for node in &record.nodes {
        node.change_settings(|settings| settings.held = held).map_err(unwritable)?;
    }
    Ok(())
}

/// Lets the nodes that wait at the genesis decide the blocks up to `height`.
pub(super) async fn allow_blocks_until(
    record: &NetworkRecord,
    nodes: &[Node],
    height: u64,
) -> Result<(), ApiError> {
    for node in nodes {
        allow_until(&node.client, height).await.map_err(request_failure)?;
    }

    // Otherwise a node that loses its database would wait again.
    set_held(record, false)
}

/// Whether the start may mine blocks instead of waiting for their slots.
pub(super) async fn skips_slots(
    record: &NetworkRecord,
    nodes: &[Node],
    options: &Options,
) -> Result<bool, ApiError> {
    // The tests of the SDK wait for block 1 of a localnet.
    let is_fast = record.slot_ms <= FAST_SLOT_MS && !options.is_localnet() && !options.held;
    Ok(is_fast && nodes[0].client.network_kind().await.map_err(request_failure)?.is_open())
}

/// Mines until the validators that use the SDK may send their first weights, unless the user has chosen the block time.
///
/// The chain takes the first weights of a genesis validator at once. But SDK 10, and many validators themselves, wait
/// until more blocks than the rate limit have passed since `last_update`.
pub(super) async fn pass_rate_limits(
    record: &NetworkRecord,
    node: &Node,
    options: &Options,
    screen: &mut Screen,
) -> Result<(), ApiError> {
    // A scenario makes all blocks itself.
    if options.held || !options.allows_early_blocks() {
        return Ok(());
    }

    let Some(height) = end_of_rate_limits(record, &node.client).await.map_err(request_failure)? else {
        return Ok(());
    };
    if !node.client.network_kind().await.map_err(request_failure)?.is_open() {
        return Ok(());
    }

    let control = TimeControl::of(record).await?;
    if let Some(reached) = control.skip_to(height, Production::Interval).await.map_err(request_failure)? {
        screen.done("blocks", format!("mined to block {reached}, past the rate limit for weights"));
    }
    Ok(())
}

/// The first height at which no validator that uses the SDK has to wait with its first weights. `None` if none has to.
async fn end_of_rate_limits(record: &NetworkRecord, client: &Client) -> Result<Option<u64>, ApiError> {
    let uses_sdk =
        |neuron: &&NeuronRecord| neuron.is_validator() && neuron.has_sdk_key() && neuron.runs_program();

    let mut look = Look::new(client);
    let mut end = None;
    for validator in record.neurons.iter().filter(uses_sdk) {
        // A forked validator has weights already, and the fork must not pass the epoch in which they count.
        let chain = look.at(validator, None).await?.chain;
        let Some(chain) = chain.filter(|chain| !chain.has_set_weights()) else { continue };

        let limit: u64 = client.parameter(Some(validator.netuid), ParamId::weights_set_rate_limit).await?;
        let last_limited = chain.last_update.saturating_add(limit);
        if (1..=LONGEST_RATE_LIMIT).contains(&limit) && chain.height <= last_limited {
            end = end.max(Some(last_limited + 1));
        }
    }
    Ok(end)
}

/// Starts all neurons. If they are built in, mines a block as soon as all miners have sent their addresses.
pub(super) async fn start_neurons_at_once(
    record: &mut NetworkRecord,
    nodes: &[Node],
    options: &Options,
) -> Result<(), ApiError> {
    let publishes_axon = |neuron: &&NeuronRecord| {
        !neuron.is_validator() && neuron.is_awaited() && stays_online(neuron.work.policy(), 0)
    };
    let miners = record.neurons.iter().filter(publishes_axon).count() as u64;
    let has_own_program = record.neurons.iter().any(|neuron| !neuron.is_built_in());

    if miners == 0 || has_own_program || !skips_slots(record, nodes, options).await? {
        return start_neurons(record);
    }

    // Hold the next block back, so that the axons of all miners get into it.
    let control = TimeControl::of(record).await.map_err(request_failure)?;
    let start_and_mine = async |paused: &Paused<'_>| {
        // This error is not the network's, so it passes as it is.
        if let Err(error) = start_neurons(record) {
            return Ok(Err(error));
        }

        let all_sent = async {
            while control.client().status().await.is_ok_and(|status| status.mempool < miners) {
                sleep(POLL_INTERVAL).await;
            }
        };

        // A timeout is no error here. The caller goes on waiting for the miners, and reports those that fail.
        let _ = timeout(MINERS_TIME, all_sent).await;

        // With many neurons, starting them can take so long that the connections have closed. One request fails
        // because of that, and the next one connects again.
        let _ = control.controls().await;
        let validators = working_validators(record, paused.height);
        paused.skip_to(paused.height + 1, &validators).await.map(|_| Ok(()))
    };
    control.paused(Then::Set(Production::Interval), start_and_mine).await.map_err(request_failure)?
}
