//! Reads the data that the live page and `taonet top` show. The data comes from the public API of the nodes.
//!
//! Rules:
//! 1. The chain is read from the node with the highest block, or from that of `--rpc` if the network is remote.
//! 2. No request can cause an unbounded amount of work.
//! 3. Amounts are in TAO and alpha, not in base units. Scenario reports use the same units.
//!
//! `api.rs` maps each `GET` path to a method of `Live`, and `top.rs` calls the same methods directly. The methods
//! block, and connect to the nodes anew each time, so they must not be called from an async task. `Live::network` is
//! polled for the present state, and `blocks` and `epoch` read the past.
//!
//! The structs that derive `Serialize` are the JSON of the page's API. Their field names are used by the scripts in
//! `testnet/page`, and described in `docs/spec/page-api.md`.

mod local;
mod remote;

use super::controls;
use crate::cli::{
    chain::{
        explain::{disagreement, execute, roles},
        market_note::MarketNote,
    },
    input::{globals, lookup, names::address_book, shared_network},
    output::{rounded, system},
};
use serde::Serialize;
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::{Mutex, PoisonError},
};
use taonet_api::{ApiError, Client, client::BlockingClient, proto};
use taonet_chain::{
    AccountId, Code, Event, Genesis, Keypair, NetworkKind, Receipt, keys::DEV_ACCOUNTS, ledger::subnets,
    query::Price,
};
use taonet_explain::{self as explain, ExplainError, epoch::epoch, whole};
use taonet_node::{
    cli::Global,
    directory::{ListedNeuron, Members},
    health::{Problem, Verdict},
};
use taonet_orchestrator::{
    base::Endpoint,
    disk::{NetworkRecord, mode_name},
};
use taonet_simulator::scenario::record::{EpochRecord, Mark, Participant, marks};
use taonet_subnets::{amount::Tao, neurons::beliefs::subnets::BuiltIn};

/// The maximum number of blocks in one answer.
pub(super) const MAX_BLOCKS: u64 = 240;
/// The maximum number of marks in one answer. A mark is a notable event that the price chart shows.
const MAX_MARKS: usize = 20;
/// The price is read at every height that is a multiple of this number, at each epoch, and around each mark.
const PRICE_STEP: u64 = 20;
/// A smaller transfer gets no mark. Built-in validators make many of them, to pay for their questions.
const SMALLEST_TRANSFER: Tao = Tao::whole(1);

/// A running network.
pub(super) struct Live {
    place: Place,
    /// The options that select it.
    pub(super) global: Global,
    /// This program. If a rebuild replaces it later, `current_exe` returns an unusable path.
    pub(super) binary: PathBuf,
    /// Whether it is a development network of this computer, which the page may change.
    pub(super) has_controls: bool,
    runtime: Option<u16>,
    /// The subnet of a fork.
    forked: Option<u16>,
}

/// Where a network runs.
enum Place {
    Local(Box<Mutex<NetworkRecord>>),
    Remote,
}

/// The current state of the network, as the page receives it.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Network {
    pub(super) id: String,
    pub(super) dev: bool,
    /// The patterns of the commands that can change the network now.
    pub(super) controls: Vec<&'static str>,
    /// Whether the network runs on another computer.
    pub(super) remote: bool,
    pub(super) runtime: Option<u16>,
    pub(super) height: u64,
    pub(super) branch: u32,
    pub(super) slot_ms: u64,
    pub(super) production: &'static str,
    /// Why no blocks are made, or why the chain cannot be read.
    pub(super) problem: Option<String>,
    /// Whether a fault keeps all nodes from producing blocks.
    #[serde(skip)]
    pub(super) has_stopped: bool,
    /// Whether `taonet status` would call the network healthy.
    pub(super) well: bool,
    pub(super) problems: Vec<Problem>,
    pub(super) safe_mode_until: Option<u64>,
    pub(super) holders_govern: bool,
    pub(super) proposals: Vec<Proposal>,
    pub(super) checkpoints: Vec<String>,
    pub(super) nodes: Vec<Node>,
    pub(super) links: Vec<LinkRow>,
    pub(super) subnets: Vec<Subnet>,
    pub(super) participants: BTreeMap<String, Participant>,
    /// The secret URI of a funded account. This account signs the trades that the user makes on the page or in
    /// `taonet top`.
    pub(super) trader: String,
    #[serde(skip)]
    pub(super) trader_account: Option<AccountId>,
    /// What the trader has, on a development network.
    pub(super) holdings: Option<Holdings>,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Holdings {
    balance: f64,
    stakes: Vec<Stake>,
}

#[derive(Clone, Debug, Serialize)]
struct Stake {
    netuid: u32,
    hotkey: String,
    alpha: f64,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) state: &'static str,
    pub(super) height: u64,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct LinkRow {
    pub(super) from: String,
    pub(super) to: String,
    pub(super) state: &'static str,
    latency_ms: u64,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Subnet {
    pub(super) netuid: u16,
    pub(super) name: String,
    /// The question that the miners answer, if the subnet is built in.
    pub(super) question: Option<&'static str>,
    pub(super) registered_at: u64,
    pub(super) price: f64,
    pub(super) moving_price: f64,
    pub(super) emission: f64,
    /// A note if the subnet's amounts in TAO are not comparable with mainnet's.
    pub(super) note: Option<&'static str>,
    pub(super) tempo: u32,
    pub(super) last_epoch: u64,
    pub(super) next_epoch: Option<u64>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Proposal {
    pub(super) number: u32,
    pub(super) status: String,
    pub(super) calls: Vec<String>,
    pub(super) ayes: f64,
    pub(super) nays: f64,
}

/// A range of blocks, with the prices and marks of one subnet.
#[derive(Debug, Default, Serialize)]
pub(super) struct Blocks {
    blocks: Vec<Block>,
    pub(super) prices: Vec<(u64, f64)>,
    pub(super) marks: Vec<Mark>,
}

#[derive(Debug, Serialize)]
struct Block {
    height: u64,
    transactions: usize,
    epoch: bool,
}

/// The results of an epoch, and the hotkeys of its validators.
#[derive(Debug, Serialize)]
pub(super) struct EpochWithRoles {
    #[serde(flatten)]
    pub(super) epoch: EpochRecord,
    pub(super) validators: BTreeSet<String>,
}

/// A neuron to which the buttons can stake.
#[derive(Debug, Serialize)]
pub(super) struct Validator {
    name: String,
    hotkey: String,
}

impl Network {
    fn set_health(&mut self, verdict: Verdict) {
        let stopping = verdict.problems.iter().find(|problem| problem.stops_blocks());
        self.problem = stopping.map(|problem| problem.sentence.clone());
        self.has_stopped = !verdict.is_moving();
        self.well = verdict.is_healthy();
        self.problems = verdict.problems;
    }

    fn set_participants(&mut self, members: Members) {
        let participant = |ListedNeuron { name, role, method, .. }| (name, Participant { role, method });
        self.participants = members.neurons.into_iter().map(participant).collect();
    }
}

impl Live {
    /// Opens the network that the options select. `globals::of_command` has named it if it is on this computer.
    pub(super) fn open(global: &Global) -> Result<Live, ApiError> {
        let binary = std::env::current_exe()
            .map_err(|error| system("failed to locate the taonet executable", &error))?;
        if globals::is_remote(global) {
            let genesis = lookup::endpoint(global)?.connect_blocking()?.ask(Client::genesis)?;
            // A node of a later version may have a genesis that this one cannot read.
            let genesis = Genesis::from_toml(&genesis.toml).ok();

            return Ok(Live {
                place: Place::Remote,
                global: global.clone(),
                binary,
                has_controls: false,
                runtime: genesis.as_ref().map(|genesis| genesis.runtime().number),
                forked: genesis.and_then(|genesis| genesis.forked_netuid()),
            });
        }

        let record = NetworkRecord { binary: binary.clone(), ..lookup::find(global.network.as_deref())? };
        Ok(Live {
            global: Global { network: Some(record.id.clone()), ..Global::default() },
            binary,
            has_controls: record.genesis_summary().is_ok_and(|genesis| genesis.kind().is_development()),
            runtime: record.runtime().map(|runtime| runtime.number),
            forked: record.forked_netuid(),
            place: Place::Local(Box::new(Mutex::new(record))),
        })
    }

    /// The record of a local network, updated with any processes that were restarted.
    pub(super) fn record(&self) -> Option<NetworkRecord> {
        let Place::Local(record) = &self.place else { return None };
        let mut record = record.lock().unwrap_or_else(PoisonError::into_inner);
        record.find_members();
        record.find_restarted();
        Some(record.clone())
    }

    pub(super) fn members(&self) -> Members {
        match self.record() {
            Some(record) => record.listed_members(),
            None => shared_network::directory(&self.global).unwrap_or_default().members,
        }
    }

    /// Reads the state of the nodes, the links and the chain. This never fails: errors are reported in `problem`.
    pub(super) fn network(&self) -> Network {
        let mut network = Network {
            dev: self.has_controls,
            runtime: self.runtime,
            production: mode_name(proto::Production::Interval),
            ..Network::default()
        };

        // If no node answers, offer only what works on every development network, such as restarting a node.
        if self.has_controls {
            network.controls = controls::offered(NetworkKind::Restricted, false);
        }

        let client = match self.record() {
            Some(record) => local::read_nodes(&record, &mut network),
            None => remote::read_nodes(&self.global, &mut network),
        };
        if let Err(error) = client.and_then(|client| read_chain(&client, &mut network)) {
            network.problem = Some(error.sentence);
        }

        // The page and `taonet top` begin with the first subnet, so put the forked one first.
        network.subnets.sort_by_key(|subnet| Some(subnet.netuid) != self.forked);
        network
    }

    pub(super) fn names(&self) -> explain::Names {
        address_book::table(&self.global, &[])
    }

    /// The node from which the chain is read.
    pub(super) fn endpoint(&self) -> Result<Endpoint, ApiError> {
        match self.record() {
            Some(record) => local::endpoint(&record),
            None => lookup::endpoint(&self.global),
        }
    }

    pub(super) fn client(&self) -> Result<BlockingClient, ApiError> {
        self.endpoint()?.connect_blocking()
    }

    /// Reads the blocks `from..=to`. Skips blocks that the node no longer has.
    pub(super) fn blocks(&self, netuid: u16, from: u64, to: u64) -> Result<Blocks, ApiError> {
        if to.checked_sub(from).is_none_or(|more| more >= MAX_BLOCKS) {
            let remedy = format!("Request 1 to {MAX_BLOCKS} blocks.");
            return Err(ApiError::invalid(format!("invalid block range: {from} to {to}"), &remedy));
        }

        let client = self.client()?;
        let names = LazyCell::new(|| self.names());
        let mut all = Blocks::default();
        for height in from.max(1)..=to {
            let raw = match client.raw_block(height) {
                Err(error) if error.code == Code::NotFound => continue,
                raw => raw?,
            };

            let epoch = raw
                .events
                .iter()
                .any(|event| matches!(event, Event::EpochRan { netuid: of, .. } if *of == netuid));
            all.blocks.push(Block { height, transactions: raw.receipts.len(), epoch });
            all.marks.extend(block_marks(netuid, height, &raw.receipts, &raw.events, &|account| {
                names.of(account)
            }));
            limit_marks(&mut all.marks);
        }

        // Each price needs a read of the state, so read only some: at regular steps, and on both sides of each
        // mark. Of its older states, a node keeps only those around epochs.
        let epochs = all.blocks.iter().filter(|block| block.epoch).map(|block| block.height);
        let regular = (from..=to).filter(|height| height % PRICE_STEP == 0).chain(epochs).chain([to]);
        let marked = all.marks.iter().flat_map(|mark| [mark.block - 1, mark.block]);
        // A height whose state the node no longer has yields no price, and is left out.
        let price = |height| {
            let pool = subnets::state_of(&client.state_after(height), netuid)?.pool;
            Some((height, whole(Price::from(pool.price()).rao)))
        };
        all.prices = regular.chain(marked).collect::<BTreeSet<_>>().into_iter().filter_map(price).collect();

        Ok(all)
    }

    /// Explains the epoch that ran in `block`, as `taonet explain epoch` does.
    pub(super) fn epoch(&self, netuid: u16, block: u64) -> Result<EpochWithRoles, ApiError> {
        let client = self.client()?;
        let (before, trace) = execute(&client, block).map_err(|error| error.error)?;
        let explained = epoch(&trace, &before, netuid, 0, &self.names());
        before.finish()?;

        let remedy = "Use a block in which an epoch ran, such as the one in a subnet's `last_epoch` field.";
        let failed = |error| match error {
            ExplainError::NoEpochInBlock(..) => ApiError::not_found(error, remedy),
            _ => disagreement(error).error,
        };
        let epoch = EpochRecord::from(&explained.map_err(failed)?);

        let neurons = client.ask(async |client| client.at(block).metagraph(netuid).await)?.neurons;
        Ok(EpochWithRoles { epoch, validators: roles::validators(&self.members(), netuid, &neurons) })
    }

    pub(super) fn parameters(&self, netuid: u16) -> Result<proto::Parameters, ApiError> {
        self.client()?.ask(|client| client.parameters(Some(netuid)))
    }

    /// The validators of a subnet, or all its neurons while it has no validator.
    pub(super) fn validators(&self, netuid: u16) -> Result<Vec<Validator>, ApiError> {
        let mut neurons = self.client()?.ask(|client| client.metagraph(netuid))?.neurons;
        let names = self.names();
        let validators = roles::validators(&self.members(), netuid, &neurons);
        if !validators.is_empty() {
            neurons.retain(|neuron| validators.contains(&neuron.hotkey));
        }

        let named = |neuron: proto::Neuron| {
            Some(Validator { name: names.of(&neuron.hotkey.parse().ok()?), hotkey: neuron.hotkey })
        };
        Ok(neurons.into_iter().filter_map(named).collect())
    }
}

/// Reduces the marks to [`MAX_MARKS`]. Drops those of contract calls and transfers first, so that trades and other
/// events are kept. If too many remain, drops the oldest marks.
fn limit_marks(marks: &mut Vec<Mark>) {
    let surplus = marks.len().saturating_sub(MAX_MARKS);
    let calls = marks.extract_if(.., |mark| mark.kind == "call").take(surplus).count();
    marks.drain(..surplus - calls);
}

/// The marks of a block for one subnet. Each mark has a command that shows its details. Every Ethereum transaction and
/// every transfer from [`SMALLEST_TRANSFER`] on gets at least one mark.
fn block_marks(
    netuid: u16,
    block: u64,
    receipts: &[Receipt],
    events: &[Event],
    name_of: &dyn Fn(&AccountId) -> String,
) -> Vec<Mark> {
    let of_events = |events: &[Event], command: String, has_failed: bool| {
        let mut marks = marks(block, events, name_of);
        marks.retain(|mark| mark.netuid.is_none_or(|of| of == netuid));
        if marks.is_empty() {
            let call_mark = |text| Mark { block, netuid: None, kind: "call", text, command: None };
            marks.extend(describe_calls(events, has_failed, name_of).into_iter().map(call_mark));
        }

        for mark in &mut marks {
            mark.command.get_or_insert_with(|| command.clone());
        }
        marks
    };

    // The events before the first transaction belong to the block itself.
    let own = receipts.first().and_then(|first| events.get(..first.first_event as usize)).unwrap_or(events);
    let mut all = of_events(own, format!("query block {block}"), false);

    for receipt in receipts {
        let command = format!("explain transaction {}", receipt.transaction);
        all.extend(of_events(receipt.events(events), command, receipt.result.is_err()));
    }

    all
}

/// The texts of the marks for events that have no more notable mark: an Ethereum call, or else the larger transfers.
fn describe_calls(events: &[Event], has_failed: bool, name_of: &dyn Fn(&AccountId) -> String) -> Vec<String> {
    if let Some(Event::EthereumExecuted { from, to, .. }) = events.last() {
        let outcome = if has_failed { " and fails" } else { "" };
        return vec![format!("{:.10}… calls {:.10}…{outcome}", from.to_string(), to.to_string())];
    }

    let transfer = |event: &Event| match event {
        Event::Transfer { from, to, amount } if *amount >= SMALLEST_TRANSFER => {
            Some(format!("{} sends {} τ to {}", name_of(from), rounded(amount.units()), name_of(to)))
        }
        _ => None,
    };
    events.iter().filter_map(transfer).collect()
}

/// Fills in the parts of `network` that come from the chain: its height, subnets, governance and checkpoints.
fn read_chain(client: &BlockingClient, network: &mut Network) -> Result<(), ApiError> {
    if network.dev {
        let control = client.ask(Client::control)?;
        network.branch = control.branch;
        network.production = mode_name(control.production());
        network.checkpoints =
            client.ask(Client::checkpoints)?.into_iter().map(|checkpoint| checkpoint.name).collect();
    }

    if let Some(trader) = network.trader_account.filter(|_| network.dev) {
        let account = client.ask(async |client| client.account(&trader).await)?;
        let stake =
            |proto::Stake { netuid, hotkey, alpha, .. }| Stake { netuid, hotkey, alpha: whole(alpha) };
        let stakes = account.stakes.into_iter().map(stake).collect();
        network.holdings = Some(Holdings { balance: whole(account.balance), stakes });
    }

    let all = client.ask(Client::subnets)?;
    let note = MarketNote::of(&all.subnets);
    let subnet = |subnet: proto::Subnet| {
        let pool = subnet.pool?;
        Some(Subnet {
            netuid: subnet.netuid.try_into().ok().filter(|netuid| *netuid != subnets::ROOT)?,
            question: BuiltIn::named(&subnet.name).map(|known| known.question),
            name: subnet.name,
            registered_at: subnet.registered_at,
            price: whole(pool.price),
            moving_price: whole(pool.moving_price),
            emission: subnet.last_block.map_or(0.0, |new| whole(new.tao_in.saturating_add(new.bought))),
            note: note.about(subnet.netuid),
            tempo: subnet.tempo,
            last_epoch: subnet.last_epoch_block,
            next_epoch: subnet.next_epoch_block,
        })
    };

    let proposal = |proto::ProposalSummary { number, status, calls, ayes, nays, .. }| Proposal {
        number,
        status,
        calls,
        ayes: whole(ayes),
        nays: whole(nays),
    };

    let governance = client.ask(Client::governance)?;
    if network.dev {
        let default_key = Keypair::from_uri(DEV_ACCOUNTS[0]);
        let governs = default_key.is_ok_and(|key| key.account().to_string() == governance.account);
        network.controls = controls::offered(client.ask(Client::network_kind)?, governs);
    }

    network.holders_govern = governance.holders_govern;
    network.proposals = governance.proposals.into_iter().map(proposal).collect();
    network.height = all.height;
    network.subnets = all.subnets.into_iter().filter_map(subnet).collect();
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contract_calls_are_dropped_before_trades() {
        let mark = |block, kind| Mark { block, netuid: None, kind, text: String::new(), command: None };
        for (kind, oldest) in [("call", [0, 2]), ("sell", [1, 2])] {
            let mut marks = vec![mark(0, "buy")];
            marks.extend((1..).take(MAX_MARKS).map(|block| mark(block, kind)));
            limit_marks(&mut marks);
            assert_eq!((marks.len(), [marks[0].block, marks[1].block]), (MAX_MARKS, oldest));
        }
    }
}
