//! Connects neurons to a [`Sim`]. Each gets a copy of the state after every block, and queues its calls for the next.
//!
//! Calls enter the mempool in the order of the neurons' names, and miners see a block before validators do. So a run
//! repeats if the author's code is deterministic.

use crate::{
    backend::{Fault, Ledger},
    neuron::Neuron,
};
use futures::{
    StreamExt,
    stream::{self, LocalBoxStream},
};
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
        mpsc,
    },
};
use taonet_chain::{
    AccountId, Call, Domain, Hash, beacon,
    ledger::{channels::Channel, children, identities, params::settings, stakes},
    roles::{self, Rules, Subnet, payments::ChannelView},
    state::MemoryState,
};
use taonet_neuron::{
    api_error::ApiError,
    roles::{
        chain::{Chain, Head, Standing},
        hosted::Role,
    },
};
use taonet_simulator::{
    HarnessError,
    harness::{Sim, View},
};
use taonet_subnets::{amount::Tao, neurons::PublishedWeights};
use tokio::sync::{oneshot, watch};

type Reply = oneshot::Sender<Result<(), HarnessError>>;

pub(crate) struct SimLedger {
    sim: Sim,
    links: BTreeMap<String, Link>,
}

/// The chain's end of the connection to a neuron.
struct Link {
    blocks: watch::Sender<Arc<Block>>,
    calls: mpsc::Receiver<(Call, Reply)>,
    waiting_calls: Arc<AtomicUsize>,
    /// The calls that were given to the mempool, with their ids.
    sent: Vec<(Result<Hash, HarnessError>, Reply)>,
}

/// The neuron's end.
struct SimChain {
    blocks: watch::Receiver<Arc<Block>>,
    calls: mpsc::Sender<(Call, Reply)>,
    waiting_calls: Arc<AtomicUsize>,
}

struct Block {
    head: Head,
    state: MemoryState,
}

impl SimLedger {
    pub(crate) fn new(sim: Sim) -> SimLedger {
        SimLedger { sim, links: BTreeMap::new() }
    }

    fn last_block(&self) -> Arc<Block> {
        // Validators draw their seeds from this hash. The real one depends on the miners' random ports.
        let height = self.sim.height();
        let hash = Hash::of_value(Domain::SEED, &("draws", self.sim.setup().seed, height));

        Arc::new(Block { head: Head { height, hash }, state: self.sim.state().clone() })
    }

    /// Makes a block with the neurons' calls, and tells them the results.
    fn execute_calls(&mut self) {
        for (name, link) in &mut self.links {
            link.sent.extend(link.calls.try_iter().map(|(call, reply)| (self.sim.send(name, call), reply)));
        }
        self.sim.run_blocks(1);

        for (name, link) in &mut self.links {
            for (id, reply) in std::mem::take(&mut link.sent) {
                let Some(result) = id.clone().and_then(|id| self.sim.outcome(name, &id)).transpose() else {
                    link.sent.push((id, reply));
                    continue;
                };
                link.waiting_calls.fetch_sub(1, Ordering::SeqCst);
                // The neuron may have been killed.
                let _ = reply.send(result.map(drop));
            }
        }
    }
}

impl Ledger for SimLedger {
    fn view(&self) -> View<'_> {
        self.sim.view()
    }

    fn start(&mut self, neuron: &mut Neuron) -> Result<(), HarnessError> {
        let blocks = watch::Sender::new(self.last_block());
        let (sender, calls) = mpsc::channel();
        let waiting_calls = Arc::default();

        let chain =
            SimChain { blocks: blocks.subscribe(), calls: sender, waiting_calls: Arc::clone(&waiting_calls) };
        neuron.start(chain, Arc::clone(&waiting_calls))?;
        self.links.insert(neuron.name.clone(), Link { blocks, calls, waiting_calls, sent: Vec::new() });
        neuron.wait_until_idle(self.sim.height())
    }

    fn make_block(&mut self, neurons: &mut [Neuron]) -> Result<(), HarnessError> {
        let before = self.sim.height();
        self.execute_calls();

        let block = self.last_block();
        let (miners, validators): (Vec<_>, Vec<_>) =
            neurons.iter_mut().partition(|neuron| matches!(neuron.hosted.role, Role::Miner(_)));
        for mut group in [miners, validators] {
            for neuron in &mut group {
                neuron.wait_until_idle(before)?;
                self.links[&neuron.name].blocks.send_replace(Arc::clone(&block));
            }
            for neuron in group {
                neuron.wait_until_idle(block.head.height)?;
            }
        }
        Ok(())
    }

    fn execute(&mut self, who: &str, call: Call, neurons: &mut [Neuron]) -> Result<(), HarnessError> {
        let id = self.sim.send(who, call)?;
        self.make_block(neurons)?;

        let not_executed = HarnessError::NotExecuted { who: who.to_owned(), height: self.sim.height() };
        self.sim.outcome(who, &id)?.map(drop).ok_or(not_executed)
    }

    fn name(&mut self, account: AccountId, name: &str) {
        self.sim.name(account, name);
    }

    fn explain_epoch(&self, subnet: &str) -> Result<String, HarnessError> {
        self.sim.explain_epoch(subnet)
    }

    fn apply(&mut self, fault: Fault<'_>) -> Result<(), HarnessError> {
        let advice = "a Sim has no nodes; for faults of nodes, use `Backend::Nodes`";
        Err(HarnessError::Backend(match fault {
            Fault::Kill(name) | Fault::Restart(name) => format!("there is no neuron `{name}`, and {advice}"),
            Fault::Partition(_) | Fault::Heal => advice.to_owned(),
        }))
    }
}

impl SimChain {
    fn block(&self) -> Arc<Block> {
        Arc::clone(&self.blocks.borrow())
    }
}

/// The error for the requests that only buyers and sellers of answers make.
fn no_market<T>() -> Result<T, ApiError> {
    Err(ApiError::invalid("async neurons do not trade answers", "Implement the traits of `taonet_subnets`."))
}

impl Chain for SimChain {
    type Blocks = LocalBoxStream<'static, Result<Head, ApiError>>;

    async fn watch(&self) -> Result<Self::Blocks, ApiError> {
        let mut blocks = self.blocks.clone();
        blocks.mark_changed();

        let heads = stream::unfold(blocks, async |mut blocks| {
            blocks.changed().await.ok()?;
            let head = blocks.borrow_and_update().head;
            Some((Ok(head), blocks))
        });
        Ok(heads.boxed_local())
    }

    async fn subnet(&self, netuid: u16) -> Result<Subnet, ApiError> {
        let block = self.block();
        Subnet::read(&block.state, block.head.height, netuid)
            .ok_or_else(|| ApiError::not_found("the subnet has been dissolved", "Start another network."))
    }

    async fn rules(&self, netuid: u16) -> Result<Rules, ApiError> {
        Ok(Rules::read(&self.block().state, netuid))
    }

    async fn rows(&self, netuid: u16) -> Result<Vec<PublishedWeights>, ApiError> {
        Ok(roles::rows(&self.block().state, netuid))
    }

    async fn standings(&self, netuid: u16) -> Result<BTreeMap<AccountId, Standing>, ApiError> {
        let state = &self.block().state;
        let standing = |hotkey| Standing {
            coldkey: stakes::owner(state, &hotkey).unwrap_or_default(),
            stake: children::stake_weight(state, netuid, &hotkey),
            commitment: identities::commitment(state, netuid, &hotkey),
        };
        Ok(self
            .subnet(netuid)
            .await?
            .neurons
            .iter()
            .map(|neuron| (neuron.hotkey, standing(neuron.hotkey)))
            .collect())
    }

    async fn is_dev(&self) -> Result<bool, ApiError> {
        Ok(settings(&self.block().state).dev)
    }

    async fn round_key(&self, round: u64) -> Result<[u8; 32], ApiError> {
        Ok(beacon::round_key(&settings(&self.block().state).genesis, round))
    }

    async fn names(&self) -> Result<Vec<(u16, String)>, ApiError> {
        no_market()
    }

    async fn channel(&self, _: Channel) -> Result<ChannelView, ApiError> {
        no_market()
    }

    async fn deposit(&self, _: Channel, _: Tao) -> Result<u64, ApiError> {
        no_market()
    }

    async fn execute(&self, call: Call) -> Result<(), ApiError> {
        let (reply, result) = oneshot::channel();
        self.calls.send((call, reply)).map_err(|_| ApiError::stopping())?;
        self.waiting_calls.fetch_add(1, Ordering::SeqCst);

        result.await.map_err(|_| ApiError::stopping())?.map_err(|error| ApiError::invalid(error, ""))
    }
}
