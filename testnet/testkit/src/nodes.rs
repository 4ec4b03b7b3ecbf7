//! Connects neurons to real nodes. The test allows one more block at a time, and downloads the state after it.

mod janitor;
mod up;

use crate::{
    backend::{Fault, Ledger},
    log, network_file,
    neuron::{Neuron, failure},
    runtime::Runtime,
};
use futures::{
    FutureExt,
    future::{select_ok, try_join_all},
};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::Duration,
};
use taonet_api::{
    api_error::ApiError,
    client::{Access, Client},
    proto::Production,
};
use taonet_chain::{AccountId, Call, Hash, Keypair, Sr25519Keypair, state::MemoryState};
use taonet_explain::{Record, epoch::inherited};
use taonet_neuron::roles::chain::{GrpcChain, Pacing};
use taonet_simulator::{
    HarnessError,
    harness::{RemoteChain, View},
    network_file::{
        NetworkSpec, SubnetSpec,
        keys::{KeyName, uri},
    },
};
use tokio::time::timeout;
use up::{NodeAddress, POLL_INTERVAL, Up};

/// The least time between two blocks, unless the description sets one.
const SLOT_MS: u64 = 20;

/// How long a block may take. After that, too few nodes are taken to hear each other.
const BLOCK_TIME: Duration = Duration::from_secs(30);

struct Node {
    name: String,
    client: Client,
    is_running: bool,
}

pub(crate) struct Nodes {
    up: Up,
    nodes: Vec<Node>,
    names: RemoteChain,
    /// Until this is set, blocks may come by the clock, and `height` and `state` have not been read.
    is_ready: bool,
    is_partitioned: bool,
    /// A node that has the last block.
    source: Client,
    height: u64,
    state: MemoryState,
    last_record: Option<Record>,
    /// For each validator, by name.
    pacings: BTreeMap<String, Pacing>,
    requests: Runtime,
}

impl Nodes {
    /// If `early`, this returns as soon as the nodes answer, and [`Ledger::finish_start`] must follow.
    pub(crate) fn start(
        program: PathBuf,
        mut setup: NetworkSpec,
        folder: &Path,
        early: bool,
    ) -> Result<Nodes, HarnessError> {
        setup.network.slot_ms.get_or_insert(SLOT_MS);
        let names = names_of(&setup)?;

        // The test sends a market's sales, so `taonet up` must not send them again.
        setup.take_sellers();
        let file = network_file::text(&setup)?;
        let requests = Runtime::new("nodes", log::to_output("nodes"))?;

        let mut up = Up::start(program, folder, &file).map_err(HarnessError::backend)?;
        let mut nodes = Vec::new();
        for NodeAddress { name, rpc } in up.nodes(early).map_err(HarnessError::backend)? {
            // If the start fails now, a refused connection must not hide the reason.
            let client = requests.run(async { Access::default().lazy(&rpc) }).map_err(failure)?;
            nodes.push(Node { name, client, is_running: true });
        }

        let source = nodes.first().ok_or(HarnessError::Authorities(0))?.client.clone();
        let mut started = Nodes {
            up,
            nodes,
            names,
            is_ready: false,
            is_partitioned: false,
            source,
            height: 0,
            state: MemoryState::default(),
            last_record: None,
            pacings: BTreeMap::new(),
            requests,
        };
        if !early {
            started.finish_start(&mut [])?;
        }
        Ok(started)
    }

    fn state_after(&self, height: u64) -> Result<MemoryState, HarnessError> {
        let entries =
            self.requests.run(self.source.entries(height, Vec::new()..Vec::new())).map_err(failure)?;

        let mut state = MemoryState::default();
        state.apply(&entries.into_iter().map(|(key, value)| (key, Some(value))).collect());
        Ok(state)
    }

    fn record(&self, height: u64) -> Result<Record, HarnessError> {
        let raw = self.requests.run(self.source.raw_block(height)).map_err(failure)?;
        Ok(Record { block: raw.committed.block, receipts: raw.receipts, events: raw.events })
    }

    /// Sends the trades, sales and registrations of the description.
    fn send_due_calls(&mut self, height: u64) -> Result<(), HarnessError> {
        let sales = self.names.due_sales(&self.state, height);
        for (key, call) in self.names.due_calls(&self.state, height).into_iter().chain(sales) {
            // As on a `Sim`, a participant that cannot pay does not stop the test.
            if self.view().admit(&key, call.clone()).is_ok() {
                self.send(&key, call)?;
            }
        }
        Ok(())
    }

    fn show_last_block(&self, validator: &mut Neuron) -> Result<(), HarnessError> {
        let pacing = &self.pacings[&validator.name];
        let receipts = || self.last_record.iter().flat_map(|record| &record.receipts);
        let has_unread_result =
            || receipts().any(|receipt| *pacing.awaited.borrow() == Some(receipt.transaction));

        if !self.is_partitioned {
            validator.wait_until_idle_and(0, || !has_unread_result())?;
        }
        pacing.shown.send_replace(self.height);
        Ok(())
    }

    fn wait_for(&self, neuron: &mut Neuron) -> Result<(), HarnessError> {
        // Behind a partition, a neuron may never see the last block.
        neuron.wait_until_idle(if self.is_partitioned { 0 } else { self.height })
    }

    fn running(&self) -> Vec<Client> {
        self.nodes.iter().filter(|node| node.is_running).map(|node| node.client.clone()).collect()
    }
}

/// The names of a description. Only `taonet up` finds out which programs need the SDK's keys, so both kinds are named.
fn names_of(setup: &NetworkSpec) -> Result<RemoteChain, HarnessError> {
    let mut names = RemoteChain::new(setup.clone())?;

    for name in setup.subnets.iter().flat_map(SubnetSpec::neurons) {
        let uris = [KeyName::Hot, KeyName::Cold].into_iter().filter_map(|which| uri(name, which));
        for key in uris.filter_map(|uri| Sr25519Keypair::from_uri(&uri).ok()) {
            names.name(key.account(), name);
        }
    }
    Ok(names)
}

/// Lets the nodes decide this height, and returns one that has the block. Without a partition, all must get it.
async fn decide(height: u64, nodes: Vec<Client>, is_partitioned: bool) -> Result<Client, ApiError> {
    let advice = "More than two thirds of the nodes must be running and connected to each other.";
    let no_block =
        || ApiError::not_found(format!("block {height} was not finalized within {BLOCK_TIME:?}"), advice);
    let first = nodes.first().ok_or_else(no_block)?;
    try_join_all(nodes.iter().map(|node| node.produce(Production::Manual, height))).await?;

    let mut waits = Vec::new();
    for node in &nodes {
        waits.push(async move { node.wait_for_height(height).await.map(|_| node) }.boxed());
    }
    let decided = async {
        if is_partitioned { Ok(select_ok(waits).await?.0) } else { try_join_all(waits).await.map(|_| first) }
    };
    timeout(BLOCK_TIME, decided).await.map_err(|_| no_block())?.cloned()
}

impl Ledger for Nodes {
    fn view(&self) -> View<'_> {
        self.names.view(&self.state, self.height)
    }

    fn start(&mut self, neuron: &mut Neuron) -> Result<(), HarnessError> {
        let connect = async {
            self.nodes
                .iter()
                .map(|node| Access::default().lazy(node.client.address()))
                .collect::<Result<Vec<_>, _>>()
        };
        let chain = GrpcChain::new(self.requests.run(connect).map_err(failure)?, &neuron.hosted.key);
        if !neuron.is_miner() {
            self.pacings.insert(neuron.name.clone(), chain.paced(self.height));
        }

        let waiting_calls = Arc::clone(&chain.waiting_calls);
        neuron.start(chain, waiting_calls)?;
        if !self.is_ready {
            return Ok(());
        }
        self.wait_for(neuron)
    }

    fn finish_start(&mut self, miners: &mut [Neuron]) -> Result<(), HarnessError> {
        if self.is_ready {
            return Ok(());
        }

        while self.up.ready_nodes().map_err(HarnessError::backend)?.is_none() {
            miners.iter_mut().try_for_each(Neuron::check)?;
            thread::sleep(POLL_INTERVAL);
        }
        self.is_ready = true;

        self.height = self.requests.run(self.source.status()).map_err(failure)?.height;
        self.state = self.state_after(self.height)?;
        for height in 0..=self.height {
            self.send_due_calls(height)?;
        }
        miners.iter_mut().try_for_each(|miner| miner.wait_until_idle(self.height))
    }

    fn make_block(&mut self, neurons: &mut [Neuron]) -> Result<(), HarnessError> {
        self.source = self
            .requests
            .run(decide(self.height + 1, self.running(), self.is_partitioned))
            .map_err(failure)?;
        self.height += 1;
        self.state = self.state_after(self.height)?;
        self.last_record = Some(self.record(self.height)?);
        self.send_due_calls(self.height)?;

        // The order is that of a `Sim`: the miners see the block, then each validator its result, and then the block.
        for miner in neurons.iter_mut().filter(|neuron| neuron.is_miner()) {
            self.wait_for(miner)?;
        }
        for validator in neurons.iter_mut().filter(|neuron| !neuron.is_miner()) {
            self.show_last_block(validator)?;
        }
        neurons.iter_mut().try_for_each(|neuron| self.wait_for(neuron))
    }

    fn last_record(&self) -> Option<&Record> {
        self.last_record.as_ref()
    }

    fn has_fault(&self) -> bool {
        self.is_partitioned || self.nodes.iter().any(|node| !node.is_running)
    }

    fn send(&mut self, key: &Keypair, call: Call) -> Result<Hash, HarnessError> {
        Ok(self.requests.run(self.source.signer(key.clone()).submit(call)).map_err(failure)?.id)
    }

    fn name(&mut self, account: AccountId, name: &str) {
        self.names.name(account, name);
    }

    fn explain_epoch(&self, subnet: &str) -> Result<String, HarnessError> {
        let height = self.view().last_epoch_height(subnet)?;
        let before = self.state_after(height - 1)?;
        let after = self.state_after(height)?;

        let first = inherited::first_block(&before, self.view().netuid(subnet)?, height);
        let mut events = Vec::new();
        if let Some(first) = first {
            let asked = self.source.past_events(first..=height, &inherited::EVENTS);
            events = self.requests.run(asked).map_err(failure)?.1;
        }
        self.view().explain_epoch(subnet, &self.record(height)?, &before, &after, &events)
    }

    fn apply(&mut self, fault: Fault<'_>) -> Result<(), HarnessError> {
        let line = match fault {
            Fault::Kill(name) => format!("net kill {name}"),
            Fault::Restart(name) => format!("net restart {name}"),
            Fault::Partition(groups) => format!(
                "net partition {}",
                Vec::from_iter(groups.iter().map(|group| group.join(","))).join(" / ")
            ),
            Fault::Heal => "net heal".to_owned(),
        };
        self.up.run(&Vec::from_iter(line.split(' '))).map_err(HarnessError::backend)?;

        match fault {
            Fault::Kill(name) | Fault::Restart(name) => {
                for node in self.nodes.iter_mut().filter(|node| node.name == name) {
                    node.is_running = matches!(fault, Fault::Restart(_));
                }
            }
            Fault::Partition(_) => self.is_partitioned = true,
            Fault::Heal => self.is_partitioned = false,
        }
        Ok(())
    }
}
