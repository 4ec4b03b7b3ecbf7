//! Connects neurons to a [`Sim`]. Each gets a copy of the state after every block, and queues its calls for the next.
//!
//! Calls enter the mempool in the order of the neurons' names. Miners see a block first, and then the validators take
//! turns. So a run repeats if the author's code is deterministic, even if an answer depends on earlier questions.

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
        Arc, OnceLock,
        atomic::{AtomicUsize, Ordering},
        mpsc,
    },
};
use taonet_api::api_error::ApiError;
use taonet_chain::{
    AccountId, Call, Domain, Hash, Keypair, beacon,
    ledger::{channels::Channel, children, identities, params::settings, stakes, subnets},
    roles::{self, Rules, Subnet, payments::ChannelView},
    state::MemoryState,
};
use taonet_explain::Record;
use taonet_neuron::roles::chain::{Chain, Head, Owners, Standing};
use taonet_simulator::{
    HarnessError,
    harness::{Sim, View},
};
use taonet_subnets::{amount::Tao, neurons::PublishedWeights};
use tokio::sync::{oneshot, watch};

type Reply = oneshot::Sender<Result<(), HarnessError>>;

pub(crate) struct SimLedger {
    sim: Sim,
    last_block: Arc<Block>,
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

/// All neurons belong to one subnet, so each part of it is read only once per block.
struct Block {
    head: Head,
    state: MemoryState,
    subnet: OnceLock<Option<Subnet>>,
    rows: OnceLock<Vec<PublishedWeights>>,
    standings: OnceLock<BTreeMap<AccountId, Standing>>,
}

impl Block {
    fn last_of(sim: &Sim) -> Arc<Block> {
        // Validators draw their seeds from this hash. The real one depends on the miners' random ports.
        let height = sim.height();
        let hash = Hash::of_value(Domain::SEED, &("draws", sim.setup().seed, height));

        Arc::new(Block {
            head: Head { height, hash },
            state: sim.state().clone(),
            subnet: OnceLock::new(),
            rows: OnceLock::new(),
            standings: OnceLock::new(),
        })
    }

    fn subnet(&self, netuid: u16) -> Result<&Subnet, ApiError> {
        let subnet = self.subnet.get_or_init(|| Subnet::read(&self.state, self.head.height, netuid));
        subnet
            .as_ref()
            .ok_or_else(|| ApiError::not_found("the subnet has been dissolved", "Start another network."))
    }
}

impl SimLedger {
    pub(crate) fn new(sim: Sim) -> SimLedger {
        SimLedger { last_block: Block::last_of(&sim), sim, links: BTreeMap::new() }
    }

    fn show_last_block(&self, neuron: &mut Neuron) -> Result<(), HarnessError> {
        // First it must have handled the results of its calls.
        neuron.wait_until_idle(0)?;
        self.links[&neuron.name].blocks.send_replace(Arc::clone(&self.last_block));
        Ok(())
    }

    /// Makes a block with the neurons' calls, and tells them the results.
    fn execute_calls(&mut self) {
        for (name, link) in &mut self.links {
            link.sent.extend(link.calls.try_iter().map(|(call, reply)| (self.sim.send(name, call), reply)));
        }
        self.sim.run_blocks(1);
        self.last_block = Block::last_of(&self.sim);

        for (name, link) in &mut self.links {
            for (id, reply) in std::mem::take(&mut link.sent) {
                if id.as_ref().is_ok_and(|id| self.sim.is_waiting(id)) {
                    link.sent.push((id, reply));
                    continue;
                }

                let dropped = || {
                    HarnessError::Backend("the call became invalid before it was included in a block".into())
                };
                let result = id.and_then(|id| self.sim.outcome(name, &id)?.ok_or_else(dropped));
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
        let blocks = watch::Sender::new(Arc::clone(&self.last_block));
        let (sender, calls) = mpsc::channel();
        let waiting_calls = Arc::default();

        let chain =
            SimChain { blocks: blocks.subscribe(), calls: sender, waiting_calls: Arc::clone(&waiting_calls) };
        neuron.start(chain, Arc::clone(&waiting_calls))?;

        // As on a node, a restart does not take back what the neuron has sent. Nobody waits for the results.
        let link = Link { blocks, calls, waiting_calls, sent: Vec::new() };
        if let Some(earlier) = self.links.insert(neuron.name.clone(), link) {
            for (call, _) in earlier.calls.try_iter() {
                let _ = self.sim.send(&neuron.name, call);
            }
        }
        neuron.wait_until_idle(self.sim.height())
    }

    fn make_block(&mut self, neurons: &mut [Neuron]) -> Result<(), HarnessError> {
        self.execute_calls();
        let height = self.sim.height();
        let (mut miners, mut validators): (Vec<_>, Vec<_>) =
            neurons.iter_mut().partition(|neuron| neuron.is_miner());

        for miner in &mut miners {
            self.show_last_block(miner)?;
        }
        for miner in miners {
            miner.wait_until_idle(height)?;
        }

        for validator in &mut validators {
            self.show_last_block(validator)?;
            validator.wait_for_turn(height);
        }
        validators.into_iter().try_for_each(|validator| validator.wait_until_idle(height))
    }

    fn last_record(&self) -> Option<&Record> {
        self.sim.last_block()
    }

    fn send(&mut self, key: &Keypair, call: Call) -> Result<Hash, HarnessError> {
        self.sim.send_as(key, call)
    }

    fn name(&mut self, account: AccountId, name: &str) {
        self.sim.name(account, name);
    }

    fn explain_epoch(&self, subnet: &str) -> Result<String, HarnessError> {
        self.sim.explain_epoch(subnet)
    }

    fn apply(&mut self, fault: Fault<'_>) -> Result<(), HarnessError> {
        let advice = "a Sim has no nodes; to inject node faults, use `Backend::Nodes`";
        Err(HarnessError::Backend(match fault {
            Fault::Kill(name) | Fault::Restart(name) => format!("`{name}` is not a neuron, and {advice}"),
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
    Err(ApiError::invalid(
        "async neurons cannot buy or sell answers",
        "Implement the synchronous neuron traits in `taonet_subnets` instead.",
    ))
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
        self.block().subnet(netuid).cloned()
    }

    async fn rules(&self, netuid: u16) -> Result<Rules, ApiError> {
        Ok(Rules::read(&self.block().state, netuid))
    }

    async fn reveal_timing(&self) -> Result<roles::RevealTiming, ApiError> {
        Ok(roles::RevealTiming::read(&self.block().state))
    }

    async fn rows(&self, netuid: u16) -> Result<Vec<PublishedWeights>, ApiError> {
        let block = self.block();
        Ok(block.rows.get_or_init(|| roles::rows(&block.state, netuid)).clone())
    }

    async fn owners(&self, netuid: u16, hotkey: AccountId) -> Result<Owners, ApiError> {
        let block = self.block();
        let of_subnet = subnets::subnet(&block.state, netuid).and_then(|subnet| subnet.owner);
        Ok(Owners { of_subnet, of_hotkey: stakes::owner(&block.state, &hotkey), has_open_accounts: true })
    }

    async fn standings(&self, netuid: u16) -> Result<BTreeMap<AccountId, Standing>, ApiError> {
        let block = self.block();
        let state = &block.state;
        let standing = |hotkey| Standing {
            coldkey: stakes::owner(state, &hotkey).unwrap_or_default(),
            stake: children::stake_weight(state, netuid, &hotkey),
            commitment: identities::commitment(state, netuid, &hotkey),
        };

        let neurons = &block.subnet(netuid)?.neurons;
        let read = || neurons.iter().map(|neuron| (neuron.hotkey, standing(neuron.hotkey))).collect();
        Ok(block.standings.get_or_init(read).clone())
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
