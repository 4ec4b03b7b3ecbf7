//! Sends transactions through a network of real nodes and measures throughput and latency. `taonet load` and the
//! benchmark use this module.
//!
//! `Load::prepare` funds the accounts once, and each `Load::run` is one measurement. It spawns a task for each account
//! (`InFlight::send`), and itself follows the blocks. `InFlight::arrived` gives an account a permit back for each of
//! its transactions in a block, which lets it send the next. `Round::of` computes the results.
//!
//! Rules:
//! 1. The accounts are spread over all nodes. Each account keeps a fixed number of transactions in flight (the
//!    *depth*). Whenever one of these transactions is included in a block, the account submits a new one. The load
//!    therefore adapts to the speed of the network. [`Plan::rate`] can set an additional limit. The accounts of a
//!    node share their requests (`requests.rs`).
//! 2. Each account sends one kind of transaction; the [`Mix`] divides the accounts among the kinds.
//! 3. All transactions are signed before the measurement.
//! 4. A transaction has *arrived* when the block that contains it comes from the first node's block stream. By then the
//!    block is decided, executed and stored. The time from a transaction's submission to its arrival is its *wait*.
//! 5. The first blocks are a warm-up, and only the blocks after them are measured. After the measurement, the accounts
//!    stop sending, and all transactions that are still in flight must arrive.
//! 6. If a node refuses a transaction, the transaction is submitted again after the next block. Refusals are counted by
//!    error name.
//! 7. To estimate the computer's speed, this module measures how long a signature check takes. It measures again after
//!    each block, because the speed of a shared computer changes from second to second.

mod mix;
mod requests;
mod round;

pub use mix::Mix;
pub use round::{Arrival, Length, Outcome, Plan, Round, Spread, cores};

use crate::disk::{NetworkRecord, NodeRecord};
use mix::{Kind, sign};
use requests::Submitter;
use round::{CpuTime, Totals};
use std::{
    collections::{BTreeMap, HashMap},
    hint::black_box,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use taonet_api::client::{Access, Client, RawBlock, Signer, Submitted};
use taonet_chain::{AccountId, Call, Hash, Keypair, Transaction, keys::DEV_ACCOUNTS};
use taonet_subnets::amount::Tao;
use tokio::{
    sync::{Notify, Semaphore},
    task::{JoinSet, spawn_blocking},
    time::{MissedTickBehavior, interval},
};

/// The most transactions that a node takes in one request.
pub const MAX_PER_REQUEST: usize = 64;

/// The TAO that each new account receives. It is enough for the fees of a hundred thousand transactions.
const ALLOWANCE: Tao = Tao::whole(10);

/// How many transfers each payer has in flight while it funds the new accounts. This is half of a node's limit for the
/// pending transactions of one account.
const WAVE: usize = 32;

/// A transaction counts as lost if it is still in flight this many blocks after the measurement has ended.
const DRAIN: usize = 40;

/// The maximum number of transactions in a round. All are signed in advance, and wait in memory.
const MAX_TRANSACTIONS: usize = 4_000_000;

/// Checks the number of transactions in a round.
pub fn check_count(count: usize) -> Result<(), taonet_api::ApiError> {
    if count <= MAX_TRANSACTIONS {
        return Ok(());
    }
    let sentence = format!("this load needs {count} transactions, but the limit is {MAX_TRANSACTIONS}");
    Err(taonet_api::ApiError::invalid(sentence, "Lower --flood, --seconds, --tps or --accounts."))
}

/// A callback that gets each new block and the number of transactions in flight.
pub(crate) type Watch<'w> = &'w mut dyn FnMut(&Arrival, usize);

/// Funded accounts, and the nodes that they use.
pub struct Load {
    clients: Vec<Client>,
    /// The processes of the nodes on this computer.
    pids: Vec<u32>,
    genesis: Hash,
    slot_ms: u64,
    /// The subnet on which the accounts stake and register.
    netuid: u16,
    senders: Vec<Sender>,
}

/// An account and the call that it repeats.
#[derive(Clone)]
struct Sender {
    key: Keypair,
    call: Call,
}

/// The network under load.
pub struct Target {
    /// The address of each node, and the credentials for its API.
    pub nodes: Vec<(String, Access)>,
    /// The processes of the nodes on this computer.
    pub pids: Vec<u32>,
}

impl From<&NetworkRecord> for Target {
    fn from(record: &NetworkRecord) -> Target {
        Target {
            nodes: record.nodes.iter().map(NodeRecord::api_access).collect(),
            pids: record.nodes.iter().filter_map(|node| Some(node.process?.pid)).collect(),
        }
    }
}

impl Load {
    /// Connects to all nodes and funds new accounts. Registers the accounts that will set weights. `accounts` is the
    /// number of new accounts. `payers` lists the secret URIs of the keys that provide the funds. The payers also send
    /// transactions during the load, which goes to the subnet `netuid`.
    ///
    /// # Errors
    /// Fails if a node does not answer, or a payer has no money.
    pub async fn prepare(
        netuid: u16,
        target: Target,
        payers: &[String],
        accounts: usize,
        mix: &Mix,
    ) -> Outcome<Load> {
        let mut clients = Vec::new();
        for (address, access) in &target.nodes {
            clients.push(access.connect(address).await?);
        }

        let first = clients.first().ok_or("there is no node to send transactions to")?;
        let status = first.status().await?;
        let genesis = Hash::from_hex(&status.genesis).ok_or("invalid genesis hash from the node")?;

        let further = (0..accounts).map(|index| format!("//load//{index}"));
        let uris = payers.iter().cloned().chain(further);
        let keys = uris.map(|uri| Keypair::from_uri(&uri)).collect::<Result<Vec<Keypair>, _>>()?;

        let mut load = Load {
            clients,
            pids: target.pids,
            genesis,
            slot_ms: status.slot_ms,
            netuid,
            senders: Vec::new(),
        };

        let (rich, poor) = keys.split_at(payers.len());
        load.fund(rich, poor).await?;
        load.senders = load.assign(&keys, payers.len(), mix).await?;
        Ok(load)
    }

    /// The ten development accounts, which have money on every development network.
    pub fn development_payers() -> Vec<String> {
        DEV_ACCOUNTS.iter().map(|&uri| uri.to_owned()).collect()
    }

    /// Funds each account in `poor`. The payers in `rich` take turns.
    async fn fund(&self, rich: &[Keypair], poor: &[Keypair]) -> Outcome<()> {
        let signers: Vec<Signer> = rich.iter().map(|payer| self.clients[0].signer(payer.clone())).collect();
        for wave in poor.chunks(WAVE * rich.len().max(1)) {
            let mut submitted = Vec::new();
            for (signer, to) in signers.iter().cycle().zip(wave) {
                let call = Call::Transfer { to: to.account(), amount: ALLOWANCE };
                submitted.push(signer.submit(call).await?);
            }

            for Submitted { id, wait_until, .. } in submitted {
                self.clients[0].wait_for_transaction(&id, wait_until).await?.into_result()?;
            }
        }
        Ok(())
    }

    /// Assigns a call to each account. Payers only send tiny transfers, so that they keep their funds.
    async fn assign(&self, keys: &[Keypair], payers: usize, mix: &Mix) -> Outcome<Vec<Sender>> {
        let mut validator = None;
        let mut senders = Vec::new();

        for (index, key) in keys.iter().enumerate() {
            let next = keys[(index + 1) % keys.len()].account();
            let kind =
                if index < payers { Kind::Transfer } else { mix.kind(index - payers, keys.len() - payers) };
            let call = match kind {
                Kind::Transfer => mix::transfer(next),
                Kind::Stake => {
                    let hotkey = match validator {
                        Some(hotkey) => hotkey,
                        None => *validator.insert(self.a_validator().await?),
                    };
                    mix::stake(self.netuid, hotkey)
                }
                Kind::Weights => mix::weights(self.netuid, self.register(&keys[0], key.account()).await?),
            };
            senders.push(Sender { key: key.clone(), call });
        }

        Ok(senders)
    }

    /// The number of accounts that set weights. Each of them is registered as a neuron.
    pub fn neurons(&self) -> usize {
        self.senders.iter().filter(|sender| matches!(sender.call, Call::SetWeights { .. })).count()
    }

    /// Picks a hotkey on the subnet to stake to.
    async fn a_validator(&self) -> Outcome<AccountId> {
        let metagraph = self.clients[0].metagraph(self.netuid).await?;
        let neuron = metagraph.neurons.first().ok_or("there is no neuron to stake to")?;
        Ok(neuron.hotkey.parse()?)
    }

    /// Returns the UID of `hotkey` on the subnet, and registers the hotkey first if it has no UID. `payer` pays
    /// for the registration, because the price rises with each registration and soon exceeds a new account's balance.
    async fn register(&self, payer: &Keypair, hotkey: AccountId) -> Outcome<u16> {
        if let Some(uid) = self.uid(&hotkey).await? {
            return Ok(uid);
        }

        let call = Call::BurnedRegister { netuid: self.netuid, hotkey };
        self.clients[0].signer(payer.clone()).execute(call).await?.into_result()?;
        self.uid(&hotkey).await?.ok_or_else(|| "a registered account has no UID".into())
    }

    async fn uid(&self, hotkey: &AccountId) -> Outcome<Option<u16>> {
        let metagraph = self.clients[0].metagraph(self.netuid).await?;
        let neuron = metagraph.neurons.iter().find(|neuron| neuron.hotkey == hotkey.to_string());
        Ok(neuron.map(|neuron| u16::try_from(neuron.uid)).transpose()?)
    }

    /// Sends the transactions, and measures throughput and latency.
    ///
    /// # Errors
    /// Fails if a node stops answering.
    pub async fn run(&self, plan: Plan, watch: Watch<'_>) -> Outcome<Round> {
        let each = self.each(plan);
        // The last round of accounts may go past a flood's count.
        check_count(each.saturating_sub(1).saturating_mul(self.senders.len()))?;
        let signed = self.sign(each).await?;
        let total: usize = signed.iter().map(Vec::len).sum();

        let in_flight = Arc::new(InFlight::new(self.senders.len(), plan.depth, plan.rate.is_some()));
        let mut heads = self.clients[0].heads(None).await?;
        let mut next_block = async || -> Outcome<RawBlock> {
            let head = heads.message().await?.ok_or("the block stream ended")?;
            Ok(self.clients[0].raw_block(head.height).await?)
        };

        let mut senders = JoinSet::new();
        if let Some(rate) = plan.rate {
            senders.spawn(Arc::clone(&in_flight).tick(rate));
        }
        let nodes = Vec::from_iter(self.clients.iter().cloned().map(Submitter::to));
        for (index, transactions) in signed.into_iter().enumerate() {
            let node = nodes[index % nodes.len()].clone();
            senders.spawn(Arc::clone(&in_flight).send(index, node, transactions));
        }

        let mut arrivals = Vec::new();
        let mut after_warm_up = None;
        let warm_up = plan.length.warm_up();
        let mut arrived = 0;
        let mut idle = 0;

        // Follow the blocks. Without a rate limit, a long run of blocks without any of the transactions ends it
        // early.
        while !plan.length.is_over(arrivals.len(), arrived, total) && idle < DRAIN {
            let block = next_block().await?;
            let arrival = in_flight.arrived(&block);
            arrived += arrival.waits.len();
            idle = if arrival.waits.is_empty() && plan.rate.is_none() { idle + 1 } else { 0 };
            watch(&arrival, in_flight.count());
            arrivals.push(arrival);
            if arrivals.len() == warm_up {
                after_warm_up = Some(self.cpu_time());
            }
        }
        let at_end = self.cpu_time();
        let cpu_time = at_end.since(after_warm_up.unwrap_or(at_end));

        // Stop sending, and give the transactions in flight some blocks to arrive.
        in_flight.close();
        for _ in 0..DRAIN {
            if in_flight.count() > 0 {
                let block = next_block().await?;
                in_flight.arrived(&block);
            }
        }

        // The clock starts with the last block of the warm-up.
        let counted = arrivals.get(warm_up - 1..).unwrap_or_default();
        let totals = Totals {
            cpu_time,
            refused: in_flight.refused(),
            lost: in_flight.count(),
            accounts: self.accounts(),
            local_nodes: self.pids.len(),
        };
        Ok(Round::of(plan, counted, totals))
    }

    /// The number of transactions to sign for each account.
    fn each(&self, plan: Plan) -> usize {
        match (plan.length, plan.rate) {
            (Length::Transactions(count), _) => count.div_ceil(self.senders.len()),
            (Length::Blocks { warm_up, measured }, None) => (warm_up + measured) * plan.depth,
            (Length::Blocks { warm_up, measured }, Some(rate)) => {
                // On a busy computer, a block may take as long as two slots.
                let seconds = 2.0 * (warm_up + measured) as f64 * self.slot_ms as f64 / 1e3;
                (rate * seconds / self.senders.len() as f64).ceil() as usize + 1
            }
        }
    }

    /// Signs the transactions of all accounts in advance. `each` is the number of transactions per account.
    async fn sign(&self, each: usize) -> Outcome<Vec<Vec<Transaction>>> {
        let mut signing = Vec::new();
        for sender in &self.senders {
            let first = self.clients[0].prepare(&sender.key.account()).await?.nonce;
            let Sender { key, call } = sender.clone();
            let genesis = self.genesis;
            let row = move |nonce| sign(&key, genesis, nonce, call.clone());
            signing.push(spawn_blocking(move || (first..first + each as u64).map(row).collect()));
        }

        let mut signed = Vec::new();
        for row in signing {
            signed.push(row.await?);
        }
        Ok(signed)
    }

    fn cpu_time(&self) -> CpuTime {
        CpuTime {
            nodes: self.pids.iter().map(|&pid| round::seconds_of(pid)).sum(),
            client: round::seconds_of(std::process::id()),
            computer: round::busy_seconds(),
        }
    }

    /// The number of accounts.
    pub fn accounts(&self) -> usize {
        self.senders.len()
    }

    /// The time between two blocks, in milliseconds.
    pub fn slot_ms(&self) -> u64 {
        self.slot_ms
    }
}

/// How many transfer signatures one core can verify per second. The function repeats the measurement `checks` times and
/// takes the median, so that interruptions by other programs do not distort the result.
pub fn verifications(checks: usize) -> f64 {
    let key = Keypair::from_seed([1; 32]);
    let transfer = sign(&key, Hash::ZERO, 0, mix::transfer(key.account()));

    let rates = (0..checks).map(|_| {
        let started = Instant::now();
        f64::from(black_box(&transfer).verify()) / started.elapsed().as_secs_f64()
    });
    Spread::of(rates).median
}

/// How many signature checks are timed after each block. Together they take about half a millisecond.
const CHECKS_PER_BLOCK: usize = 9;

/// How often the rate limiter hands out new permits to the senders. This interval is much shorter than the time between
/// two blocks.
const TICK: Duration = Duration::from_millis(5);

/// The state that is shared by the senders and the task that reads blocks.
struct InFlight {
    /// How many more transactions each account may have in flight.
    room: Vec<Semaphore>,
    /// How many more transactions the rate limit allows at this moment; `None` if the rate is not limited.
    pace: Option<Semaphore>,
    log: Mutex<Log>,
    /// Notified whenever a block arrives, so that senders can retry refused transactions.
    block: Notify,
}

#[derive(Default)]
struct Log {
    /// Maps the id of each transaction in flight to its account's index and its submission time.
    sent: HashMap<Hash, (usize, Instant)>,
    /// Refused submissions, by the name of the error.
    refused: BTreeMap<String, u64>,
}

impl InFlight {
    /// Creates the state for the given number of accounts. If `paced` is true, senders wait until
    /// [`tick`](InFlight::tick) allows more transactions.
    fn new(accounts: usize, depth: usize, paced: bool) -> InFlight {
        let room = (0..accounts).map(|_| Semaphore::new(depth)).collect();
        let pace = paced.then(|| Semaphore::new(0));
        InFlight { room, pace, log: Mutex::default(), block: Notify::new() }
    }

    /// Allows `rate` transactions per second, until [`close`](InFlight::close).
    async fn tick(self: Arc<InFlight>, rate: f64) {
        let Some(pace) = &self.pace else { return };
        let mut ticks = interval(TICK);
        // Skipping a tick loses nothing, because the number of permits is computed from the elapsed time.
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let started = Instant::now();
        let mut allowed = 0;

        while !pace.is_closed() {
            ticks.tick().await;
            let due = (started.elapsed().as_secs_f64() * rate) as usize;
            pace.add_permits(due - allowed);
            allowed = due;
        }
    }

    /// Submits the transactions of an account in order, until [`close`](InFlight::close).
    async fn send(self: Arc<InFlight>, account: usize, node: Submitter, transactions: Vec<Transaction>) {
        let mut rest = transactions.into_iter();
        while rest.len() > 0 {
            let Ok(permit) = self.room[account].acquire().await else { return };
            // `arrived` adds the permit back when the transaction is in a block.
            permit.forget();

            // With a rate limit, transactions go one by one. Without, the account sends as many as it has room for.
            let more = match &self.pace {
                Some(pace) => {
                    let Ok(permit) = pace.acquire().await else { return };
                    permit.forget();
                    0
                }
                None => self.room[account].forget_permits(rest.len()),
            };

            let mut batch: Vec<Transaction> = rest.by_ref().take(1 + more).collect();
            let now = Instant::now();
            self.log().sent.extend(batch.iter().map(|transaction| (transaction.id(), (account, now))));

            // Refused transactions are submitted again after each block, until the node has accepted all.
            loop {
                let Some(errors) = node.submit(batch.clone()).await else { return };

                let mut refused = Vec::new();
                for (transaction, error) in batch.into_iter().zip(errors) {
                    if let Some(name) = error {
                        *self.log().refused.entry(name).or_default() += 1;
                        refused.push(transaction);
                    }
                }
                batch = refused;

                if batch.is_empty() {
                    break;
                }
                self.block.notified().await;
            }
        }
    }

    /// Records that the transactions in a block have arrived and are no longer in flight.
    fn arrived(&self, block: &RawBlock) -> Arrival {
        let at = Instant::now();
        let header = &block.committed.block.header;
        let round = block.committed.certificate.round;
        let height = header.height;
        let timestamp_ms = header.timestamp_ms;
        let verifications = verifications(CHECKS_PER_BLOCK);
        let mut arrival =
            Arrival { at, height, round, timestamp_ms, waits: Vec::new(), failed: 0, verifications };

        let mut log = self.log();
        let mut freed = vec![0; self.room.len()];
        for receipt in &block.receipts {
            let Some((account, since)) = log.sent.remove(&receipt.transaction) else { continue };
            arrival.waits.push(at.duration_since(since).as_secs_f64());
            arrival.failed += usize::from(receipt.result.is_err());
            freed[account] += 1;
        }

        for (room, count) in self.room.iter().zip(freed) {
            room.add_permits(count);
        }
        self.block.notify_waiters();
        arrival
    }

    /// Stops all senders.
    fn close(&self) {
        self.room.iter().chain(&self.pace).for_each(Semaphore::close);
    }

    /// The number of transactions in flight.
    fn count(&self) -> usize {
        self.log().sent.len()
    }

    /// Refused submissions, by the name of the error.
    fn refused(&self) -> BTreeMap<String, u64> {
        self.log().refused.clone()
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
