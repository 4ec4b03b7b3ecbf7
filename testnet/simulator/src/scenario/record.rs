//! Records the data of a scenario run, for the plots and tables of its report. A *mark* is a label on the time axis of
//! a plot. The web page of a running network uses the same types for epochs and marks.
//!
//! Rules:
//! 1. The numbers of an epoch come from [`Epoch`], which explains how the chain computed them. Amounts are in TAO and
//!    alpha, not in rao.
//! 2. Memory use is bounded. When a series is full, it drops every second point and halves its sampling rate.
//!
//! `Recording::block` records each block, of a scenario, a `Sim` or a node. `report.rs` writes the recording as CSV,
//! and gives it to the page's scripts in `testnet/simulator/page` as JSON. So field names, the order within tuples, and
//! topics such as `neuron 3` must match those scripts.
//!
//! `report.rs` pairs the points of `price` with those of `emission`, and those of `height` with those of `behind`.
//! Always push to both series of a pair, so that they drop the same points.

use super::file::{Action, AlphaAction};
use crate::{
    HarnessError,
    harness::{Sim, View},
    network_file::NetworkSpec,
};
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    AccountId, Event,
    ledger::{added_params, governance::HOLDERS, subnets::ROOT},
    params::{Param, runtimes::Runtime},
    query::{self, SubnetInfo},
};
use taonet_explain::{
    epoch::{Epoch, Neuron},
    figures::rounded,
    roles::{NeuronRole, RoleFacts},
    screen::{self, PAYMENT_KINDS},
    story::{Story, story},
    whole,
};

/// The maximum number of points in a series. This is enough, because plots are only a few hundred pixels wide.
pub(crate) const MAX_POINTS: usize = 2_000;

/// The maximum number of recorded epochs per subnet. Beyond this limit, the oldest epochs are dropped.
pub const MAX_EPOCHS: usize = 500;

/// The maximum number of marks. Beyond this limit, new marks are dropped.
const MAX_MARKS: usize = 1_000;

/// A report explains only this many of a subnet's last epochs.
const MAX_EXPLAINED_EPOCHS: usize = 30;

/// The size limit for a subnet's explanation texts, in bytes. The limit applies to two groups separately. One group has
/// the texts about epochs and neurons, and the other has the texts about weights, bonds and payments.
const MAX_EXPLAINED_BYTES: usize = 150_000;

/// The smallest trade that gets a mark, in rao. This threshold hides the tiny trade that every payment to a miner
/// causes.
const SMALLEST_TRADE: u64 = 100_000_000;

/// The recorded data of a run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Recording {
    /// The number of the runtime in the last recorded block.
    pub runtime: Option<u16>,
    /// Whether the depth or the maturity of a pool counted for its subnet's share in that block.
    pub discounts_pools: bool,
    /// The subnets by netuid.
    pub subnets: BTreeMap<u16, SubnetRecord>,
    /// The nodes by name.
    pub nodes: BTreeMap<String, NodeSeries>,
    /// One series for each *fact*, which is a value that an assertion reads from the network. Booleans are recorded as
    /// 1 and 0.
    pub facts: Vec<(String, Series)>,
    /// What happened, in order.
    pub marks: Vec<Mark>,
    /// The active faults, with a new entry for each change.
    pub faults: Vec<Faults>,
}

/// An event that is shown on the time axis.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Mark {
    /// The block of the event.
    pub block: u64,
    /// The subnet, if the mark concerns a single subnet.
    pub netuid: Option<u16>,
    /// `buy`, `sell` or `event`.
    pub kind: &'static str,
    /// What happened, in a few words.
    pub text: String,
    /// The `taonet` command that shows details of the event. It works only on a running network.
    pub command: Option<String>,
}

/// The faults that are active from `block` on.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Faults {
    block: u64,
    /// The sides of the partition, if there is one.
    groups: Option<Vec<Vec<String>>>,
    stopped: Vec<String>,
}

/// A neuron's role, and the method that it uses to answer. The chain does not record this information.
#[derive(Clone, Debug, Serialize)]
pub struct Participant {
    /// `validator` or `miner`.
    pub role: String,
    /// How a miner answers.
    pub method: Option<String>,
}

/// The progress of a node over time. Times are in seconds since the start of the run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct NodeSeries {
    /// The node's last block.
    pub height: Series,
    /// How many blocks the node is behind the highest node.
    pub behind: Series,
}

/// A subnet.
#[derive(Clone, Debug, Default, Serialize)]
pub struct SubnetRecord {
    /// The subnet's name.
    pub name: String,
    /// The price of the subnet's alpha in TAO, by block.
    pub price: Series,
    /// The TAO that was emitted to the subnet in each block.
    pub emission: Series,
    /// The height of the last block in which the subnet was recorded.
    pub last_block: u64,
    /// The subnet's epochs, oldest first.
    pub epochs: Vec<EpochRecord>,
    /// The full explanations of the last epochs. They are serialized as the texts of `taonet explain`.
    #[serde(serialize_with = "serialize_texts")]
    pub explanations: Vec<Epoch>,
}

/// The results of an epoch. Fractions, such as weights and incentives, come from the subnet's first mechanism. Amounts
/// of alpha are summed over all mechanisms.
#[derive(Clone, Debug, Default, Serialize)]
pub struct EpochRecord {
    /// The block in which the epoch ran.
    pub block: u64,
    /// The epoch's number, from 1.
    pub index: u64,
    /// The block of the previous epoch; 0 if there is none.
    pub previous: u64,
    /// The share of the voting stake that must support a weight. Under Null consensus it is NaN, and `null` in JSON.
    pub kappa: f64,
    /// For each kind of payment: its title, its alpha, and its name in `taonet explain payment`.
    pub paid: Vec<(&'static str, f64, &'static str)>,
    /// The results of each neuron, by UID.
    pub neurons: Vec<NeuronRecord>,
    /// One entry for each weight: the validator's UID, the miner's UID, the weight, the clipped weight, and the
    /// validator's share of the bonds with that miner.
    pub cells: Vec<(usize, usize, f32, f32, f32)>,
    /// The epoch, explained for a newcomer in five steps.
    pub story: Option<Story>,
}

/// The results of an epoch for a neuron. Amounts are in alpha. All other floats range from 0 to 1.
#[allow(missing_docs)]
#[derive(Clone, Debug, Default, Serialize)]
pub struct NeuronRecord {
    pub uid: usize,
    pub name: String,
    pub hotkey: String,
    pub stake: f64,
    pub vote: f64,
    pub permit: bool,
    pub consensus: f64,
    pub rank: f64,
    pub validator_trust: f64,
    pub incentive: f64,
    pub dividends: f64,
    pub emission: f64,
    pub mined: f64,
    pub withheld: bool,
}

/// The points of a plotted line, from left to right.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Series {
    /// Horizontal position and value of each point.
    pub points: Vec<(f64, f64)>,
    /// The sampling interval. For example, 4 means that every fourth new point is kept. With 0, all points are kept.
    #[serde(skip)]
    every: usize,
    /// The number of points pushed since the last stored point.
    #[serde(skip)]
    since: usize,
}

impl Series {
    /// Adds a point.
    pub fn push(&mut self, at: f64, value: f64) {
        self.since += 1;
        if self.since < self.every {
            return;
        }
        self.since = 0;
        self.points.push((at, value));

        // When the series is full, drop every second point, and sample half as often from now on.
        if self.points.len() == MAX_POINTS {
            let mut is_kept = false;
            self.points.retain(|_| {
                is_kept = !is_kept;
                is_kept
            });
            self.every = self.every.max(1) * 2;
        }
    }
}

impl Recording {
    /// Records the subnets after a block, and the epochs that ran in it. Returns the errors of `explain`.
    pub fn block<E>(
        &mut self,
        height: u64,
        runtime: &Runtime,
        subnets: &[SubnetInfo],
        explain: impl Fn(&SubnetInfo) -> Result<Epoch, E>,
    ) -> Vec<E> {
        self.runtime = Some(runtime.number);

        let mut errors = Vec::new();
        for subnet in subnets.iter().filter(|subnet| subnet.netuid != ROOT) {
            self.subnet(height, subnet);
            if height > 0 && subnet.epochs.ran > 0 && subnet.epochs.last_block == height {
                match explain(subnet) {
                    Ok(epoch) => self.epoch(&epoch),
                    Err(error) => errors.push(error),
                }
            }
        }
        errors
    }

    /// Records the last block of a network that `setup` describes, with the marks of its events and of its policies.
    pub(super) fn described_block(
        &mut self,
        view: &View<'_>,
        setup: &NetworkSpec,
        events: &[Event],
        explain: impl Fn(&str) -> Result<Epoch, HarnessError>,
    ) {
        let height = view.height();
        let runtime = added_params::runtime(view.state());
        self.discounts_pools = taonet_explain::emission::discounts_pools(view.state());

        // An epoch that cannot be explained is missing from the plots, but fails nothing.
        for error in
            self.block(height, runtime, &query::subnets(view.state()), |subnet| explain(&subnet.name))
        {
            self.note(height, format!("failed to record an epoch: {error}"));
        }
        self.add_marks(marks(height, events, &|account| view.name_of(account)));
        self.policies(height, setup);
    }

    /// Records a subnet after a block.
    fn subnet(&mut self, height: u64, subnet: &SubnetInfo) {
        let record = self.subnets.entry(subnet.netuid).or_default();
        let new = &subnet.last_block;
        record.name.clone_from(&subnet.name);
        record.last_block = height;
        record.price.push(height as f64, whole(subnet.pool.price.rao));
        record.emission.push(height as f64, whole(new.tao_in.units() + new.bought.units()));
    }

    /// Records an epoch with its explanations.
    fn epoch(&mut self, epoch: &Epoch) {
        let SubnetRecord { epochs, explanations, .. } = self.subnets.entry(epoch.netuid).or_default();

        // Make room for the new epoch in both lists.
        epochs.drain(..epochs.len().saturating_sub(MAX_EPOCHS - 1));
        epochs.push(epoch.into());
        explanations.drain(..explanations.len().saturating_sub(MAX_EXPLAINED_EPOCHS - 1));
        explanations.push(epoch.clone());

        // Only the explained epochs keep their story.
        if let Some(old) = epochs.iter_mut().nth_back(MAX_EXPLAINED_EPOCHS) {
            old.story = None;
        }
    }

    /// The hotkeys that a report calls validators, by netuid. Each neuron is judged by the last epoch in which it took
    /// part. `role_of` gives the role under which a name is listed in the scenario or the network file.
    pub fn validators(
        &self,
        role_of: impl Fn(&String) -> Option<NeuronRole>,
    ) -> BTreeMap<u16, BTreeSet<String>> {
        let of_subnet = |subnet: &SubnetRecord| {
            let mut all = BTreeMap::<&String, RoleFacts>::new();
            for epoch in &subnet.epochs {
                let total_stake: f64 = epoch.neurons.iter().map(|neuron| neuron.stake).sum();
                let with_weights: BTreeSet<usize> = epoch.cells.iter().map(|cell| cell.0).collect();

                for neuron in &epoch.neurons {
                    let facts = all.entry(&neuron.hotkey).or_default();
                    facts.listed_as_validator =
                        role_of(&neuron.name).map(|role| role == NeuronRole::Validator);
                    facts.has_set_weights |= with_weights.contains(&neuron.uid);
                    facts.has_vtrust = neuron.validator_trust > 0.0;
                    facts.has_incentive = neuron.incentive > 0.0;
                    // Axons are not recorded, so assume that a neuron has one once it has mined.
                    facts.has_axon |= neuron.mined > 0.0;
                    facts.stake_share = neuron.stake / total_stake.max(f64::MIN_POSITIVE);
                }
            }

            all.retain(|_, facts| facts.is_validator());
            all.into_keys().cloned().collect()
        };
        self.subnets.iter().map(|(netuid, subnet)| (*netuid, of_subnet(subnet))).collect()
    }

    /// Records the value of a fact after a block.
    pub(super) fn fact(&mut self, height: u64, fact: String, value: f64) {
        let index = match self.facts.iter().position(|(known, _)| *known == fact) {
            Some(index) => index,
            None => {
                self.facts.push((fact, Series::default()));
                self.facts.len() - 1
            }
        };
        self.facts[index].1.push(height as f64, value);
    }

    /// Adds marks, up to their limit.
    pub fn add_marks(&mut self, marks: impl IntoIterator<Item = Mark>) {
        self.marks.extend(marks);
        self.marks.truncate(MAX_MARKS);
    }

    /// Adds a mark for something that is not an event of the chain.
    pub(super) fn note(&mut self, block: u64, text: String) {
        self.add_marks([Mark { block, netuid: None, kind: "event", text, command: None }]);
    }

    /// Adds a mark for each neuron that goes offline, comes back or changes its method at `block`. These changes are
    /// scheduled in the neurons' policies.
    fn policies(&mut self, block: u64, setup: &NetworkSpec) {
        let blocks = [block.saturating_sub(1), block];
        let presence = |name: &str, [was_offline, is_offline]: [bool; 2]| {
            let verb = if is_offline { "goes offline" } else { "is back" };
            (was_offline != is_offline).then(|| format!("{name} {verb}"))
        };

        let mut texts = Vec::new();
        for subnet in &setup.subnets {
            for validator in &subnet.validators {
                texts.extend(presence(&validator.name, blocks.map(|at| validator.policy.is_offline(at))));
            }
            for miner in &subnet.miners {
                texts.extend(presence(&miner.name, blocks.map(|at| miner.policy.is_offline(at))));
                let [old, new] = blocks.map(|at| miner.policy.method_at(at));
                if old != new {
                    texts.push(format!("{} changes to {new}", miner.name));
                }
            }
        }

        for text in texts {
            self.note(block, text);
        }
    }

    /// Records an action of the scenario.
    pub(super) fn action(&mut self, block: u64, action: &Action) {
        if let Some(text) = describe(action) {
            self.note(block, text);
        }

        let mut faults = Faults { block, ..self.faults.last().cloned().unwrap_or_default() };
        match action {
            Action::Partition(groups) => faults.groups = Some(groups.clone()),
            Action::Heal => faults.groups = None,
            Action::Crash(node) => faults.stopped.push(node.clone()),
            Action::Start(node) => faults.stopped.retain(|other| other != node),
            _ => return,
        }
        self.faults.push(faults);
    }

    /// Records a node's height at the time `seconds`, and how many blocks the node is behind the highest node.
    pub fn node(&mut self, name: &str, seconds: f64, height: u64, behind: u64) {
        let node = self.nodes.entry(name.to_owned()).or_default();
        node.height.push(seconds, height as f64);
        node.behind.push(seconds, behind as f64);
    }

    /// Records the last block of a `Sim`, and what its caller did after that block, in a few words for each action.
    pub fn after_block(&mut self, sim: &Sim, actions: Vec<String>) {
        self.described_block(&sim.view(), sim.setup(), sim.last_events(), |subnet| sim.epoch(subnet));
        for text in actions {
            self.note(sim.height(), text);
        }
    }
}

fn serialize_texts<S: Serializer>(epochs: &[Epoch], serializer: S) -> Result<S::Ok, S::Error> {
    taonet_support::layout::without_terminal(|| texts(epochs)).serialize(serializer)
}

/// The output of `taonet explain` for the latest epochs, by block and topic. The texts about the last epoch and its
/// neurons are included even if they exceed the size limit.
fn texts(epochs: &[Epoch]) -> BTreeMap<u64, BTreeMap<String, String>> {
    let mut all = BTreeMap::new();
    let mut general_bytes = 0;
    let mut part_bytes = 0;

    for epoch in epochs.iter().rev() {
        let is_latest = all.is_empty();
        let mut texts = BTreeMap::new();

        for (topic, text) in general_texts(epoch) {
            if !is_latest {
                general_bytes += text.len();
                if general_bytes > MAX_EXPLAINED_BYTES {
                    break;
                }
            }
            texts.insert(topic, text);
        }

        for (topic, text) in part_texts(epoch) {
            part_bytes += text.len();
            if part_bytes > MAX_EXPLAINED_BYTES {
                break;
            }
            texts.insert(topic, text);
        }

        all.insert(epoch.block, texts);
    }
    all
}

/// The topics and texts about an epoch and each of its neurons. A neuron's text is made only when it is read.
fn general_texts(epoch: &Epoch) -> impl Iterator<Item = (String, String)> {
    let unpaid = epoch.neurons.iter().filter(|neuron| neuron.mined == 0 && neuron.validated == 0);
    let causes = Vec::from_iter(unpaid.map(|neuron| neuron.summary.clone()));
    let of_epoch = screen::with_causes(&screen::epoch(epoch, false), &causes);

    let of_neuron = move |uid| Some((format!("neuron {uid}"), screen::neuron(epoch, uid, false)?));
    let all = [("epoch".to_owned(), of_epoch)].into_iter().chain((0..).map_while(of_neuron));

    // The reader of a report has no command to add a flag to.
    all.map(|(topic, text)| (topic, text.replace(screen::MORE_WITH_FLAGS, "")))
}

/// The topics and texts about each kind of payment, and about the weight and the bond of each validator for each
/// miner. There can be very many pairs, so their texts are made only when they are read.
fn part_texts(epoch: &Epoch) -> impl Iterator<Item = (String, String)> {
    let payments = PAYMENT_KINDS.map(|kind| {
        let text = screen::with_causes(&screen::payment(epoch, &kind), &kind.unpaid(epoch));
        (format!("payment {}", kind.word), text)
    });

    let validators = epoch.neurons.iter().filter(|neuron| !neuron.weights.is_empty());
    let miners = epoch.neurons.iter().filter(|neuron| neuron.weights.is_empty() || neuron.support > 0.0);
    let pairs = validators.flat_map(move |from| miners.clone().map(move |to| (from, to)));
    let of_pairs = pairs.flat_map(move |(from, to)| {
        [
            (format!("weight {} {}", from.uid, to.uid), screen::weight(epoch, from, to, false)),
            (format!("bond {} {}", from.uid, to.uid), screen::bond(epoch, from, to, false)),
        ]
    });

    payments.into_iter().chain(of_pairs)
}

/// Describes an action in a few words; `None` if the action causes a chain event, because that event gets its own mark.
fn describe(action: &Action) -> Option<String> {
    Some(match action {
        Action::SetParam { .. } | Action::Dissolve(_) | Action::Send(_) => return None,
        Action::Try(all) => {
            format!("calls attempted by {}", Vec::from_iter(all.keys().cloned()).join(", "))
        }
        Action::Partition(groups) => {
            let sides: Vec<String> = groups.iter().map(|group| group.join(",")).collect();
            format!("links are cut: {}", sides.join(" / "))
        }
        Action::Heal => "links are healed".to_owned(),
        Action::Crash(node) => format!("{node} crashes"),
        Action::Start(node) => format!("{node} starts"),
        Action::Link { from, to, .. } => format!("the link from {from} to {to} changes"),
        Action::JoinAuthorities(_) => "nodes become candidates".to_owned(),
        Action::StakeMode => "sudo enables stake-based elections".to_owned(),
        Action::Claim(all) => format!("root dividends are claimed by {}", all.join(", ")),
        Action::LeaveRoot(who) => format!("{who} leaves root"),
        Action::SetChild { parent, child } => format!("{parent} makes {child} its child"),
        Action::WaiveTake(who) => format!("{who} waives its take"),
        Action::Lock(AlphaAction { from, to, alpha }) => {
            format!("{from} locks {} α for {to}", whole(alpha.units()))
        }
        Action::TransferStake(AlphaAction { from, to, alpha }) => {
            format!("{from} gives {to} {} α", whole(alpha.units()))
        }
    })
}

/// The marks for the events of a block.
pub fn marks(block: u64, mut events: &[Event], name_of: &dyn Fn(&AccountId) -> String) -> Vec<Mark> {
    // An account that belongs to an Ethereum address is shown as the beginning of that address.
    let addresses = events.iter().flat_map(Event::addresses);
    let addresses: BTreeMap<_, _> =
        addresses.map(|address| (address.account(), format!("{:.10}…", address.to_string()))).collect();
    let name_of = |account: &AccountId| addresses.get(account).cloned().unwrap_or_else(|| name_of(account));

    let mut marks = Vec::new();
    while let Some(event) = events.split_off_first() {
        let mark = |netuid, kind, text| Mark { block, netuid, kind, text, command: command_for(event) };
        let trade = |who, verb, rao| format!("{} {verb} for {} τ", name_of(who), rounded(rao));
        let next_event = events.first();

        let new_mark = match (event, next_event) {
            // Stake that moves within a subnet is not traded in the pool, so these two events get no mark.
            (
                Event::StakeRemoved { netuid, tao_out, .. },
                Some(Event::StakeAdded { netuid: to, tao_in, .. }),
            ) if (netuid, tao_out) == (to, tao_in) => {
                events = &events[1..];
                continue;
            }
            (Event::StakeAdded { coldkey, tao_in, netuid: 0, .. }, _) if addresses.contains_key(coldkey) => {
                mark(None, "event", trade(coldkey, "buys root stake", tao_in.units()))
            }
            (Event::StakeRemoved { coldkey, tao_out, netuid: 0, .. }, _)
                if addresses.contains_key(coldkey) =>
            {
                mark(None, "event", trade(coldkey, "sells root stake", tao_out.units()))
            }
            (Event::Transfer { from, to, amount }, _)
                if addresses.contains_key(from) && amount.units() >= SMALLEST_TRADE =>
            {
                let tao = rounded(amount.units());
                mark(None, "event", format!("{} sends {tao} τ to {}", name_of(from), name_of(to)))
            }
            (Event::ContractCreated { account, .. }, _) => {
                mark(None, "event", format!("contract {} is deployed", name_of(account)))
            }
            (Event::StakeAdded { coldkey, tao_in, netuid, .. }, _) if tao_in.units() >= SMALLEST_TRADE => {
                mark(Some(*netuid), "buy", trade(coldkey, "buys", tao_in.units()))
            }
            (Event::StakeRemoved { coldkey, tao_out, netuid, .. }, _)
                if tao_out.units() >= SMALLEST_TRADE =>
            {
                mark(Some(*netuid), "sell", trade(coldkey, "sells", tao_out.units()))
            }
            (Event::NeuronRegistered { netuid, hotkey, .. }, _) => {
                mark(Some(*netuid), "event", format!("{} registers", name_of(hotkey)))
            }
            (Event::ParamSet { netuid, setting }, _) => {
                let Some(param) = Param::by_id(setting.param) else { continue };
                mark(*netuid, "event", format!("{} = {}", param.name, param.display(setting.value)))
            }
            (Event::NetworkAdded { netuid, .. }, _) => {
                mark(None, "event", format!("subnet {netuid} is created"))
            }
            (Event::NetworkRemoved { netuid }, _) => {
                mark(None, "event", format!("subnet {netuid} is dissolved"))
            }
            _ => match of_governance(event, &name_of) {
                Some(text) => mark(None, "event", text),
                None => continue,
            },
        };
        marks.push(new_mark);
    }
    marks
}

/// Briefly describes an event that concerns governance, safe mode or the protection of a coldkey.
fn of_governance(event: &Event, name_of: &dyn Fn(&AccountId) -> String) -> Option<String> {
    Some(match event {
        Event::GovernanceChanged { to: HOLDERS, .. } => "the holders govern".to_owned(),
        Event::GovernanceChanged { to, .. } => format!("{} governs", name_of(to)),
        Event::Proposed { proposal, proposer, .. } => {
            format!("{} opens proposal {proposal}", name_of(proposer))
        }
        Event::ProposalAccepted { proposal, .. } => {
            format!("proposal {proposal} passes the first vote count")
        }
        Event::ProposalEnded { proposal, status, .. } => format!("proposal {proposal}: {}", status.name()),
        Event::SafeModeEntered { until, .. } => format!("safe mode is on until block {until}"),
        Event::SafeModeLeft { .. } => "safe mode ends".to_owned(),
        Event::ColdkeySwapAnnounced { who, .. } => format!("{} announces a coldkey swap", name_of(who)),
        Event::ColdkeySwapped { old_coldkey, .. } => format!("coldkey {} is swapped", name_of(old_coldkey)),
        Event::GuardSet { coldkey, .. } => format!("{} sets its guard", name_of(coldkey)),
        Event::ColdkeyFrozen { coldkey, .. } => format!("{} is frozen", name_of(coldkey)),
        _ => return None,
    })
}

/// The `taonet` command that shows the details of an event, if there is one.
fn command_for(event: &Event) -> Option<String> {
    match event {
        Event::Proposed { proposal, .. }
        | Event::ProposalAccepted { proposal, .. }
        | Event::ProposalEnded { proposal, .. } => Some(format!("governance show {proposal}")),
        Event::GuardSet { coldkey, .. } | Event::ColdkeyFrozen { coldkey, .. } => {
            Some(format!("guard show {coldkey}"))
        }
        _ => None,
    }
}

impl From<&Epoch> for EpochRecord {
    fn from(epoch: &Epoch) -> EpochRecord {
        let record = |neuron: &Neuron| NeuronRecord {
            uid: neuron.uid,
            name: neuron.name.clone(),
            hotkey: neuron.hotkey.clone(),
            stake: whole(neuron.stake),
            vote: neuron.vote,
            permit: neuron.new_permit,
            consensus: neuron.consensus,
            rank: neuron.rank,
            validator_trust: neuron.validator_trust,
            incentive: neuron.incentive,
            dividends: neuron.dividends,
            emission: whole(neuron.mined + neuron.validated),
            mined: whole(neuron.mined),
            withheld: epoch.is_withheld(neuron.uid),
        };

        let cells = epoch.neurons.iter().flat_map(|from| {
            let row = from.weights.iter();
            row.map(|to| (from.uid, to.uid, to.weight as f32, to.clipped as f32, to.bond as f32))
        });
        let paid = PAYMENT_KINDS.iter().map(|kind| (kind.title, whole((kind.sum)(&epoch.sums)), kind.word));

        EpochRecord {
            block: epoch.block,
            index: epoch.index,
            previous: epoch.since.saturating_sub(1),
            kappa: if epoch.is_null() { f64::NAN } else { epoch.rules.kappa },
            paid: paid
                .filter(|(_, alpha, word)| *alpha > 0.0 || !["withheld", "unearned"].contains(word))
                .collect(),
            neurons: epoch.neurons.iter().map(record).collect(),
            cells: cells.collect(),
            story: story(epoch),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{bundled, read, run, start};

    #[test]
    fn a_full_series_keeps_its_ends_and_every_second_point() {
        let mut series = Series::default();
        (0..10 * MAX_POINTS).for_each(|at| series.push(at as f64, 0.0));
        assert!(series.points.len() < MAX_POINTS, "{}", series.points.len());
        assert_eq!(series.points[0].0, 0.0);
        assert!(series.points.last().is_some_and(|last| last.0 > 9.9 * MAX_POINTS as f64));
        assert!(series.points.is_sorted_by(|a, b| a.0 < b.0));
    }

    fn recorded(name: &str) -> Recording {
        let checked = read(bundled(name).expect("a bundled scenario")).expect("the scenario is valid");
        let mut backend = start(&checked).expect("the backend starts");
        run(&checked, &mut *backend, &mut |_| ()).expect("the scenario runs").recording
    }

    #[test]
    fn an_epoch_is_recorded_with_its_clipped_weights_and_its_explanations() {
        let recording = recorded("clipping");
        let epoch = recording.subnets[&1].epochs.last().expect("an epoch");
        let [friend, crony] =
            ["friend", "crony"].map(|name| epoch.neurons.iter().find(|one| one.name == name).expect(name));
        assert!(epoch.cells.contains(&(friend.uid, crony.uid, 1.0, 0.0, 0.0)), "{:?}", epoch.cells);
        let texts = &texts(&recording.subnets[&1].explanations)[&epoch.block];
        assert!(texts[&format!("neuron {}", crony.uid)].contains("friend"));
        assert!(texts[&format!("weight {} {}", friend.uid, crony.uid)].contains("Only 0.0000 counts"));
        assert_eq!(recording.facts[0].0, "consensus('crony')");
    }

    #[test]
    fn a_report_gives_the_cause_of_missing_pay_in_each_text_about_it() {
        let explained = &recorded("clipping").subnets[&1].explanations;
        let epoch = explained.last().expect("an epoch");
        let crony = epoch.neurons.iter().find(|one| one.name == "crony").expect("the crony");
        let (_, cause) = crony.summary.split_once("crony mined nothing: ").expect("a cause");
        let texts = &texts(explained)[&epoch.block];
        let tells = |topic: &str| Vec::from_iter(texts[topic].split_whitespace()).join(" ").contains(cause);
        assert!(tells("epoch") && tells("payment miners") && tells(&format!("neuron {}", crony.uid)));
        assert!(!tells("payment stakers"));
    }

    #[test]
    fn trades_faults_and_changes_of_policy_are_marked() {
        let table: [(&str, &[&str]); 4] = [
            ("whale-and-price-impact", &["whale buys for", "whale sells for"]),
            ("minority-partition", &["links are cut: n0 / n1,n2,n3", "links are healed"]),
            ("dead-miner", &["mortal goes offline"]),
            (
                "repeated-conviction",
                &["val locks 1000 α", "friend locks", "friend locks", "val gives", "friend"],
            ),
        ];
        for (name, texts) in table {
            let marks = recorded(name).marks;
            let fit = marks.iter().zip(texts).all(|(mark, text)| mark.text.starts_with(text));
            assert!(fit && marks.len() == texts.len(), "{name}: {marks:?}");
        }
    }

    #[test]
    fn a_long_run_keeps_its_last_epochs_and_fewer_explanations() {
        let mut recording = Recording::default();
        (0..=MAX_EPOCHS as u64).for_each(|block| recording.epoch(&Epoch { block, ..Epoch::default() }));
        let epochs = &recording.subnets[&0].epochs;
        assert_eq!((epochs.len(), epochs[0].block), (MAX_EPOCHS, 1));
        assert_eq!(texts(&recording.subnets[&0].explanations).len(), MAX_EXPLAINED_EPOCHS);
    }
}
