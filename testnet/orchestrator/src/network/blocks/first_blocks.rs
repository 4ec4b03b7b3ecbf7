//! Mines the first blocks of a new development network, so that it starts without waiting for their slots.

use super::time::{TimeControl, stays_online};
use crate::network::{
    NewNetwork, Options, Running,
    node::{request_failure, system_failure},
    stored::{folders::unwritable, record::NeuronRecord},
};
use std::time::Duration;
use taonet_api::{ApiError, proto::Production};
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

impl Running {
    /// Whether the nodes should connect to each other before they vote.
    pub(crate) fn connects_first(&self) -> bool {
        self.record.nodes.len() > FEW_NODES
    }

    /// Whether the nodes make no block until all have started. A network that makes blocks on request then pauses at
    /// the same height, however long its start takes. Neurons rule this out, because they need blocks to get ready.
    /// A large network waits too, for its connections.
    pub(crate) fn waits_at_genesis(&self, new: NewNetwork<'_>) -> Result<bool, ApiError> {
        let pauses = new.production != Production::Interval && !self.runs_neurons();
        if !pauses && !self.connects_first() {
            return Ok(false);
        }

        let genesis = self.record.genesis_summary();
        Ok(genesis.map_err(|error| system_failure("failed to read the genesis", &error))?.kind().is_open())
    }

    /// Sets `held` in the settings of all nodes, for their next start.
    pub(crate) fn set_held(&self, held: bool) -> Result<(), ApiError> {
        for node in &self.record.nodes {
            node.change_settings(|settings| settings.held = held).map_err(unwritable)?;
        }
        Ok(())
    }

    /// Lets the nodes that wait at the genesis decide the blocks up to `height`.
    pub(crate) async fn allow_blocks_until(&self, height: u64) -> Result<(), ApiError> {
        for node in &self.nodes {
            node.client.produce(Production::Manual, height).await.map_err(request_failure)?;
        }

        // Otherwise a node that loses its database would wait again.
        self.set_held(false)
    }

    /// Whether the start may mine blocks instead of waiting for their slots.
    pub(crate) async fn skips_slots(&self, options: &Options) -> Result<bool, ApiError> {
        // The tests of the SDK wait for block 1 of a localnet.
        let is_fast = self.record.slot_ms <= FAST_SLOT_MS && !options.is_localnet() && !options.held;
        Ok(is_fast && self.nodes[0].client.network_kind().await.map_err(request_failure)?.is_open())
    }

    /// Starts all neurons. If they are built in, mines a block as soon as all miners have sent their addresses.
    pub(crate) async fn start_neurons_at_once(&mut self, options: &Options) -> Result<(), ApiError> {
        let publishes_axon = |neuron: &&NeuronRecord| {
            !neuron.is_validator() && neuron.is_awaited() && stays_online(neuron.policy.as_deref(), 0)
        };
        let miners = self.record.neurons.iter().filter(publishes_axon).count() as u64;
        let has_own_program = self.record.neurons.iter().any(|neuron| neuron.program.is_some());

        if miners == 0 || has_own_program || !self.skips_slots(options).await? {
            return self.start_neurons();
        }

        // Hold the next block back, so that the axons of all miners get into it.
        let control = TimeControl::of(&self.record).await.map_err(request_failure)?;
        let _holding = control.will_release(Production::Interval)?;
        let height = control.hold().await.map_err(request_failure)?;
        self.start_neurons()?;

        let all_sent = async {
            while control.client().status().await.is_ok_and(|status| status.mempool < miners) {
                sleep(POLL_INTERVAL).await;
            }
        };

        // A timeout is no error here. The caller goes on waiting for the miners, and reports those that fail.
        let _ = timeout(MINERS_TIME, all_sent).await;

        // With many neurons, starting them can take so long that the first connections have closed.
        let control = TimeControl::of(&self.record).await.map_err(request_failure)?;
        control.skip_to(height + 1, Production::Interval).await.map(drop).map_err(request_failure)
    }
}
