//! The pipe's simulated network.
//!
//! Read `Simulation::advance` first: it is the loop that makes blocks. The simulator's `Sim` is the chain with its
//! built-in neurons. `Functions` decides when the neurons that are Python functions act, and `Results` adds up what
//! each coldkey has paid and earned.
//!
//! Every transaction must go through `World::send`, and anything else that changes the chain's state needs a
//! `JournalEntry` too. Otherwise `Simulation::report` arrives at another state root, and fails. State that a revert
//! must restore belongs in `World`.
//!
//! Rules:
//! 1. Python asks for blocks. If validators need scores first, the answer names them, and the next request brings the
//!    scores. So a function can read the chain, and its exception leaves the network in a good state.
//! 2. All events, and the metagraph and the payments of each epoch, are kept.
//! 3. Explaining an epoch takes longer than running it. So a run keeps only a journal of what Python did, and the
//!    report runs the last epochs again from that journal, beginning with a copy of the network (`replay_starts.rs`).
//! 4. A long run ends with the Python process that has asked for it.

use super::{
    answers::{Answer, Rewards, ScoreRequest, Stakes, encode},
    function_neurons::{self, ByMechanism, Functions, Member, Vote},
    mechanisms,
    neuron_details::{self, Commitment},
    of_harness,
    profit_and_loss::Results,
    reads::{self, Chain, Metagraph, OfState, Snapshot},
    replaced_weights::ReplacedWeights,
    replay_starts::ReplayStarts,
    report, uncounted,
    weight_facts::Facts,
};
use crate::cli::{
    chain::{
        commands::{Action, ChainCommand},
        effects::coldkey_swap::Swap,
    },
    input::names::Names,
};
use clap::ArgMatches;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    os::unix::process::parent_id,
    sync::Arc,
    time::Instant,
};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{
    AccountId, Body, Call, CallError, Code, Event, Hash, Keypair, check_execution,
    event::EventKind,
    keys::DEV_ACCOUNTS,
    ledger::{accounts, epochs::Mechanism, neurons, params, subnets},
    query, roles,
};
use taonet_explain::{
    payout::{Payout, is_received, is_withheld},
    whole,
};
use taonet_orchestrator::observe::rate_limit_warning;
use taonet_simulator::{
    HarnessError,
    harness::Sim,
    network_file::{
        NetworkSpec,
        keys::{self, KeyName},
        sellers::Sellers,
    },
    scenario::{BackendKind, record::Recording, report::html},
};
use taonet_subnets::{
    amount::Tao,
    neurons::{Policy, Uid},
};

/// The last block of a simulated network. The limit bounds the memory of its events and its journal.
/// `_sim.py` has the same number, to refuse a longer run before it begins.
const MAX_HEIGHT: u64 = 1_000_000;

/// After this many blocks, a run checks whether the Python process has ended.
const BLOCKS_PER_LOOK: u64 = 16;

/// After this many blocks in one request, a run checks its timeout. Python checks it between requests.
const BLOCKS_PER_TIME_CHECK: u64 = 32;

/// A validator that is refused with one of these errors tries again in the next epoch.
const PASSING_ERRORS: [CallError; 4] = [
    CallError::SettingWeightsTooFast,
    CallError::CommittingWeightsTooFast,
    CallError::TooManyUnrevealedCommits,
    CallError::NeuronNoValidatorPermit,
];

type Scores = Vec<(Uid, f64)>;

/// The scores of the validator that had this `number` in a [`ScoreRequest`].
#[derive(Deserialize)]
pub(super) struct ValidatorScores {
    number: usize,
    /// By mechanism.
    scores: Vec<(u8, Scores)>,
}

impl ValidatorScores {
    fn scaled(&self) -> ByMechanism {
        self.scores.iter().map(|(mechanism, scores)| (*mechanism, function_neurons::scaled(scores))).collect()
    }
}

/// A request that only a simulated network answers.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Control {
    /// Makes a neuron a Python function. A validator has a policy, and a miner has none. Returns whether the neuron
    /// needs a function.
    Enlist {
        name: String,
        netuid: u16,
        policy: Option<String>,
    },
    /// Undoes [`Control::Enlist`].
    Dismiss {
        name: String,
        netuid: u16,
    },
    /// Takes the scores that were asked for, and makes blocks. Without `ask`, this is a warp: no function is called,
    /// and the weights of running validators are renewed.
    Advance {
        until: Until,
        ask: bool,
        scores: Option<Vec<ValidatorScores>>,
        seconds_left: Option<f64>,
        /// The hotkeys whose weights the chain may refuse.
        may_lose_weights: BTreeSet<AccountId>,
    },
    Stop {
        name: String,
        stopped: bool,
    },
    Register {
        netuid: u16,
        coldkey: String,
        hotkey: String,
    },
    SetWeights {
        netuid: u16,
        mechanism: u8,
        hotkey: String,
        scores: Scores,
    },
    Receipt {
        id: String,
    },
    Checkpoint {
        name: String,
    },
    Revert {
        name: String,
    },
    Explain {
        netuid: u16,
        mechanism: u8,
    },
    /// The names of the neurons, each with the alpha that it has received in the last epoch.
    Pay {
        netuid: u16,
    },
    /// What a network of processes would say about the validators at its start.
    Warnings {},
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Until {
    Height(u64),
    /// Until this many epochs of a subnet have run.
    Epoch {
        netuid: u16,
        epochs: u64,
    },
}

/// Something that Python has done. The report replays these entries.
#[allow(clippy::large_enum_variant, reason = "nearly all entries are of the large kind")]
enum JournalEntry {
    Send(Keypair, Call),
    Stop(String, bool),
}

pub(super) struct Simulation {
    names: Names,
    /// The names of the keys that Python has registered. A report begins at a block that may not know them yet.
    added_names: Vec<(AccountId, String)>,
    genesis: Hash,
    now: World,
    checkpoints: BTreeMap<String, World>,
    /// By netuid. A subnet's metagraph is sent again only if this has changed.
    known: BTreeMap<u16, KnownNeurons>,
    /// The id of the Python process.
    parent: u32,
}

/// The neurons of a subnet as Python last saw them.
#[derive(PartialEq)]
struct KnownNeurons {
    /// The hotkey, the block of its registration, and whether it has an address.
    neurons: Vec<(AccountId, u64, bool)>,
    commitments: BTreeMap<AccountId, Commitment>,
    owner_hotkey: Option<AccountId>,
}

/// Everything that a checkpoint restores.
#[derive(Clone)]
struct World {
    sim: Sim,
    functions: Functions,
    /// The last block that the functions have seen.
    shown: Option<u64>,
    /// Whether some miner may still have to publish its axon.
    must_serve: bool,
    /// The validators whose weights wait for the next block.
    votes: Vec<(String, Hash)>,
    /// The hotkeys whose refused weights are no error.
    may_lose_weights: BTreeSet<AccountId>,
    replaced_weights: ReplacedWeights,
    /// What Python has done, each entry with the height at which it did so.
    journal: Vec<(u64, Arc<JournalEntry>)>,
    replay_starts: ReplayStarts,
    /// The events of all blocks, by height.
    events: Vec<(u64, Arc<[Event]>)>,
    epochs: Vec<Arc<(Snapshot, Payout)>>,
    results: Results,
    /// The participants that sell their rewards. Their sales are sent from here and not by the simulator, so that
    /// neurons that join later sell too.
    sellers: Option<Sellers>,
    /// The keys that sign those sales.
    coldkeys: BTreeMap<AccountId, Keypair>,
}

fn uri(name: &str, which: KeyName) -> Result<String, ApiError> {
    keys::uri(name, which).ok_or_else(|| of_harness(HarnessError::Name(name.to_owned())))
}

/// Adds to the refusal of a function's weights how a test allows it.
fn with_opt_out(name: &str, error: ApiError) -> ApiError {
    let remedy =
        format!("{} If the test expects this, call may_lose_weights(\"{name}\") first.", error.remedy);
    ApiError { remedy, ..error }
}

/// A neuron in the description of a network.
struct DescribedNeuron<'a> {
    netuid: u16,
    name: &'a str,
    /// The participant whose coldkey owns the neuron.
    owner: &'a str,
    role: &'static str,
}

fn described_neurons(setup: &NetworkSpec) -> Vec<DescribedNeuron<'_>> {
    let mut all = Vec::new();
    for (netuid, subnet) in setup.numbered() {
        let validators = subnet.validators.iter().map(|neuron| (&neuron.name, &neuron.coldkey, "validator"));
        let miners = subnet.miners.iter().map(|neuron| (&neuron.name, &neuron.coldkey, "miner"));
        for (name, owner, role) in validators.chain(miners) {
            all.push(DescribedNeuron { netuid, name, owner: owner.as_ref().unwrap_or(name), role });
        }
    }
    all
}

impl Simulation {
    /// Starts the network, and gives its keys the names that they have on a network of processes.
    pub(super) fn new(mut setup: NetworkSpec, names: &Names) -> Result<Simulation, ApiError> {
        let sellers = setup.take_sellers();
        let first = Sim::new(setup, &BTreeMap::new()).map_err(of_harness)?;

        // From here on, the names ask no node.
        names.read_owners(first.state(), &[]);
        names.learn_nodes(first.setup().network.authorities);

        for DescribedNeuron { name, .. } in described_neurons(first.setup()) {
            names.learn(name, &uri(name, KeyName::Hot)?)?;
        }
        // A development account is shown under its own name, however the description spells it.
        for uri in DEV_ACCOUNTS {
            names.learn(uri.trim_start_matches('/'), uri)?;
        }

        let mut coldkeys = BTreeMap::new();
        for DescribedNeuron { name, owner, .. } in described_neurons(first.setup()) {
            if sellers.is_some() {
                let key = names.key(&uri(owner, KeyName::Cold)?)?;
                coldkeys.insert(key.account(), key);
            }
            if owner == name {
                names.learn(&format!("{name}.cold"), &uri(name, KeyName::Cold)?)?;
            }
        }
        for name in first.setup().participants() {
            names.learn(name, &uri(name, KeyName::Cold)?)?;
        }
        // These come last, so that an owner is shown under its own name.
        for DescribedNeuron { name, owner, .. } in described_neurons(first.setup()) {
            names.learn(&format!("{name}.hot"), &uri(name, KeyName::Hot)?)?;
            if owner != name {
                names.learn(&format!("{name}.cold"), &uri(owner, KeyName::Cold)?)?;
            }
        }
        for subnet in &first.setup().subnets {
            names.learn(&format!("{}.hot", subnet.owner), &uri(&subnet.owner, KeyName::Hot)?)?;
        }

        let mut results = Results::default();
        for netuid in subnets::netuids(first.state()) {
            results.add_genesis(first.state(), netuid);
        }

        let now = World {
            sim: first.clone(),
            functions: Functions::default(),
            shown: None,
            must_serve: false,
            votes: Vec::new(),
            may_lose_weights: BTreeSet::new(),
            replaced_weights: ReplacedWeights::new(first.setup()),
            journal: Vec::new(),
            replay_starts: ReplayStarts::new(&first),
            events: Vec::new(),
            epochs: Vec::new(),
            results,
            sellers,
            coldkeys,
        };
        let genesis = first.genesis().hash();
        Ok(Simulation {
            names: names.clone(),
            added_names: Vec::new(),
            genesis,
            now,
            checkpoints: BTreeMap::new(),
            known: BTreeMap::new(),
            parent: parent_id(),
        })
    }

    /// The neurons, with the keys that they have in the record of a network of processes.
    pub(super) fn neurons(&self) -> Value {
        let record = |DescribedNeuron { netuid, name, owner, role }: DescribedNeuron<'_>| {
            json!({
                "name": name, "netuid": netuid, "role": role, "hotkey": keys::account(name, KeyName::Hot),
                "uri": keys::uri(name, KeyName::Hot), "coldkey_uri": keys::uri(owner, KeyName::Cold),
            })
        };
        described_neurons(self.now.sim.setup()).into_iter().map(record).collect()
    }

    /// Tells the names who owns the neurons that a command names.
    pub(super) fn read_owners(&self, words: &[String]) {
        self.names.read_owners(self.now.sim.state(), words);
    }

    /// Adds the transaction of a command to the mempool, and returns its id.
    pub(super) fn send(
        &mut self,
        command: &ChainCommand,
        arguments: &ArgMatches,
        key: Option<String>,
    ) -> Answer {
        let key = self.names.key(key.as_deref().unwrap_or("//Alice"))?;
        let call = match &command.action {
            Action::Call(build) => build(arguments, key.account(), &self.names)?,
            Action::FromState(build) => build(self.now.sim.state(), arguments, key.account(), &self.names)?,
            _ => {
                let remedy = "Use a method such as `register` or `set_weights`, or run the test on a network \
                    with real nodes.";
                return Err(ApiError::invalid("this command needs a node, but a Sim has no nodes", remedy));
            }
        };
        if let Some(swap) = Swap::of(&call, arguments, key.account(), &self.names) {
            swap.check(swap.forecast(self.now.sim.state(), self.now.sim.height()), &self.names)?;
        }

        Ok(encode(self.now.send(key, call)?))
    }

    pub(super) fn control(&mut self, control: Control) -> Answer {
        let now = &mut self.now;
        Ok(match control {
            Control::Enlist { name, netuid, policy } => encode(self.enlist(name, netuid, policy)?),
            Control::Dismiss { name, netuid } => {
                now.functions.remove(&name, netuid);
                encode(())
            }
            Control::Advance { until, ask, scores, seconds_left, may_lose_weights } => {
                now.may_lose_weights = may_lose_weights;
                self.advance(until, ask, scores, seconds_left)?
            }
            Control::Stop { name, stopped } => {
                now.functions.set_stopped(&name, stopped);
                now.sim.set_stopped(&name, stopped);
                now.must_serve = true;
                now.journal.push((now.sim.height(), Arc::new(JournalEntry::Stop(name, stopped))));
                encode(())
            }
            Control::Register { netuid, coldkey, hotkey } => {
                let key = self.names.key(&coldkey)?;
                let hotkey = self.names.account(&hotkey)?;
                for account in [key.account(), hotkey] {
                    let shown = self.names.show(&account);
                    let name = shown.trim_end_matches(".cold").trim_end_matches(".hot");
                    now.sim.name(account, name);
                    self.added_names.push((account, name.to_owned()));
                }
                now.coldkeys.insert(key.account(), key.clone());

                let call = if netuid == subnets::ROOT {
                    Call::RootRegister { hotkey }
                } else {
                    Call::BurnedRegister { netuid, hotkey }
                };
                encode(now.send(key, call)?)
            }
            Control::SetWeights { netuid, mechanism, hotkey, scores } => {
                let key = self.names.key(&hotkey)?;
                let weights = function_neurons::scaled(&scores);
                let target = Mechanism { netuid, number: mechanism };
                function_neurons::check_commit(&now.sim, target, &key.account(), &weights)?;
                let call =
                    function_neurons::weights_call(&now.sim, &self.genesis, netuid, key.account(), weights);
                encode(now.send(key, mechanisms::weights_for(mechanism, call))?)
            }
            Control::Receipt { id } => now.receipt(&Hash::from_hex(&id).unwrap_or_default())?,
            Control::Checkpoint { name } => {
                self.checkpoints.insert(name, now.clone());
                encode(())
            }
            Control::Revert { name } => {
                let unknown = || {
                    ApiError::not_found(
                        format!("no checkpoint `{name}`"),
                        "Create it with `checkpoint` first.",
                    )
                };
                *now = self.checkpoints.get(&name).ok_or_else(unknown)?.clone();
                encode(())
            }
            Control::Explain { netuid, mechanism } => {
                query::epoch_info(now.sim.state(), netuid).ok_or(CallError::SubnetNotExists)?;
                encode(now.sim.explain_mechanism(netuid, mechanism).map_err(of_harness)?)
            }
            Control::Pay { netuid } => {
                let last = now.epochs_of(netuid).next();
                let paid = |hotkey| last.map_or(0, |(_, payout)| payout.sum(hotkey, is_received));
                let all = neurons::neurons(now.sim.state(), netuid).into_iter();
                let rows = all.map(|neuron| (self.names.show(&neuron.hotkey), whole(paid(neuron.hotkey))));
                let (name, alpha) = rows.unzip();
                encode(Rewards { name, alpha })
            }
            Control::Warnings {} => encode(now.warnings()),
        })
    }

    /// Answers [`Control::Enlist`].
    fn enlist(&mut self, name: String, netuid: u16, policy: Option<String>) -> Result<bool, ApiError> {
        let key = self.names.key(&uri(&name, KeyName::Hot)?)?;
        let member = Member { name, netuid, key, is_stopped: false };
        let Some(policy) = policy else {
            self.now.functions.add_miner(member);
            self.now.must_serve = true;
            return Ok(true);
        };

        let policy = policy.parse::<Policy<String>>().map_err(|error| of_harness(error.into()))?;
        if policy.pays > 0 {
            return Err(ApiError::invalid(
                "neurons defined as Python functions cannot pay each other",
                "Remove the `pays` policy.",
            ));
        }
        let policy =
            policy.try_map(|name| self.names.account(&uri(&name, KeyName::Hot)?).map(|hotkey| hotkey.0))?;

        let asks = policy.asks();
        self.now.functions.add_validator(member, policy);
        Ok(asks)
    }

    /// Makes blocks until the goal is reached, and then returns null. Stops earlier if validators need scores from
    /// Python, and then returns the request for them. The next call brings these `scores`.
    fn advance(
        &mut self,
        until: Until,
        ask: bool,
        scores: Option<Vec<ValidatorScores>>,
        seconds_left: Option<f64>,
    ) -> Answer {
        let now = &mut self.now;
        let began = Instant::now();
        let first_height = now.sim.height();
        if let Some(scores) = scores {
            let scores = scores.iter().map(|own| (own.number, own.scaled()));
            let votes = now.functions.answer(&now.sim, scores.collect());
            now.vote(&self.genesis, votes)?;
        }

        let working = now.functions.working(now.sim.height());
        let working = Vec::from_iter(working.map(|member| member.key.account()));

        while !now.has_reached(until)? {
            // If Python has ended, this process has a new parent, and nobody waits for the result.
            let height = now.sim.height();
            if height.is_multiple_of(BLOCKS_PER_LOOK) && parent_id() != self.parent {
                return Err(ApiError::stopping());
            }

            if (height - first_height + 1).is_multiple_of(BLOCKS_PER_TIME_CHECK)
                && seconds_left.is_some_and(|left| began.elapsed().as_secs_f64() > left)
            {
                let sentence = format!("timed out at block {height}");
                let remedy = "Make fewer blocks, or raise the timeout.";
                return Err(ApiError::named(Code::LimitExceeded, ErrorName::Timeout, sentence, remedy));
            }

            if std::mem::take(&mut now.must_serve) {
                for (key, call) in now.functions.axons(&now.sim) {
                    now.send(key, call)?;
                }
            }

            if !ask {
                // End any open rounds without scores.
                now.functions.answer(&now.sim, BTreeMap::new());
                for (key, call) in roles::renewals(now.sim.state(), height, &working) {
                    // As on a node, a refusal does not end the warp. The test is warned if the weights expire.
                    let _ = now.send(key, call);
                }
            } else if now.shown != Some(height) {
                // The validators see each block once, even though the loop returns to it after Python has answered.
                now.shown = Some(height);
                let votes = now.functions.on_block(&now.sim);
                now.vote(&self.genesis, votes)?;
            }

            if !now.functions.asked().is_empty() {
                return self.request_scores();
            }
            now.make_block()?;
        }

        Ok(encode(()))
    }

    /// Finds the weights that do not count.
    pub(super) fn uncounted(&self, check: &uncounted::Check) -> Answer {
        let World { sim, functions, replaced_weights, .. } = &self.now;
        let height = sim.height();

        let mut automatic =
            Vec::from_iter(functions.validators().map(|member| (member.netuid, member.key.account())));
        automatic.extend(replaced_weights.built_in());

        let facts = Facts {
            state: sim.state(),
            height,
            events: self.events(None, Some(check.after + 1))?,
            working: functions.working(height).map(|member| (member.netuid, member.key.account())).collect(),
            automatic,
            refusals: Vec::new(),
            replaced: replaced_weights.since(check.after),
        };
        Ok(encode(check.run(&facts, &self.names)))
    }

    /// The answer that asks Python for scores.
    fn request_scores(&mut self) -> Answer {
        let now = &self.now;
        let asked = now.functions.asked();

        let mut changed = BTreeMap::new();
        let mut stakes = BTreeMap::new();
        let mut min_allowed_weights = BTreeMap::new();
        for netuid in BTreeSet::from_iter(asked.iter().map(|validator| validator.netuid)) {
            let all = query::metagraph(now.sim.state(), netuid).unwrap_or_default();

            // Stakes change in every epoch, so they are always sent.
            let own = all.iter().map(|neuron| (whole(neuron.stake_weight), neuron.validator_permit));
            let (stake, validator_permit) = own.unzip();
            stakes.insert(netuid, Stakes { stake, validator_permit });
            min_allowed_weights.insert(netuid, params::subnet(now.sim.state(), netuid).min_allowed_weights);

            let serves = |neuron: &query::NeuronInfo| neuron.axon.as_ref().and_then(roles::address).is_some();
            let neurons =
                all.iter().map(|neuron| (neuron.hotkey, neuron.registered_at, serves(neuron))).collect();
            let commitments = neuron_details::commitments(now.sim.state(), &now.sim, netuid)?;
            let owner_hotkey =
                subnets::subnet(now.sim.state(), netuid).and_then(|subnet| subnet.owner_hotkey);
            let known = KnownNeurons { neurons, commitments, owner_hotkey };
            if self.known.get(&netuid) != Some(&known) {
                changed.insert(netuid, now.metagraph(netuid)?.into_answer(&self.names));
                self.known.insert(netuid, known);
            }
        }

        Ok(encode(ScoreRequest {
            block: now.sim.height(),
            validators: asked,
            metagraphs: changed,
            stakes,
            min_allowed_weights,
        }))
    }

    /// The HTML report of the last epochs. Explaining each epoch would slow every run down, so the report replays the
    /// journal and records the explanations then.
    pub(super) fn report(&self, about: String) -> Result<String, HarnessError> {
        let mut sim = self.now.replay_starts.oldest().clone();
        for (account, name) in &self.added_names {
            sim.name(*account, name);
        }

        let mut recording = Recording::default();
        let journal = &self.now.journal;
        let first_step = journal.partition_point(|(height, _)| *height < sim.height());
        let mut steps = journal[first_step..].iter().peekable();

        loop {
            let mut actions = Vec::new();
            while let Some((_, step)) = steps.next_if(|(height, _)| *height == sim.height()) {
                match &**step {
                    JournalEntry::Send(key, call) => drop(sim.send_as(key, call.clone())?),
                    JournalEntry::Stop(name, is_stopped) => {
                        sim.set_stopped(name, *is_stopped);
                        actions.push(format!("{name} {}", if *is_stopped { "stops" } else { "is back" }));
                    }
                }
            }

            recording.after_block(&sim, actions);
            if sim.height() == self.now.sim.height() {
                break;
            }
            sim.run_blocks(1);
        }

        if sim.root() != self.now.sim.root() {
            return Err(HarnessError::backend(
                "replaying the network gave a different result; this is a bug",
            ));
        }

        let run = report::Run { layer: BackendKind::Sim, height: sim.height(), root: sim.root(), recording };
        Ok(html(&run.page(about, sim.setup())?))
    }
}

impl World {
    /// Adds a transaction to the mempool, and notes it in the journal.
    fn send(&mut self, key: Keypair, call: Call) -> Result<Hash, ApiError> {
        let id = self.sim.send_as(&key, call.clone()).map_err(of_harness)?;
        self.replaced_weights.note_sent(key.account(), id);
        self.journal.push((self.sim.height(), Arc::new(JournalEntry::Send(key, call))));
        Ok(id)
    }

    /// Sends the validators' weights. [`World::make_block`] checks their results.
    fn vote(&mut self, genesis: &Hash, votes: Vec<Vote>) -> Result<(), ApiError> {
        for Vote { member: Member { name, netuid, key, .. }, mechanism, weights } in votes {
            let call = function_neurons::weights_call(&self.sim, genesis, netuid, key.account(), weights);
            let call = mechanisms::weights_for(mechanism, call);

            // The mempool tries only a signer's first call. A later one that fails would vanish, and hold up the rest.
            let tried = if mechanism > 0 { self.try_call(genesis, key.account(), &call) } else { Ok(()) };
            let may_be_refused = self.may_lose_weights.contains(&key.account());
            match tried.and_then(|()| self.send(key, call)) {
                _ if may_be_refused => {}
                Ok(id) => self.votes.push((name, id)),
                Err(error) if PASSING_ERRORS.iter().any(|passing| passing.name() == error.name) => {}
                Err(mut error) => {
                    if error.name == CallError::MechanismDoesNotExist.name() {
                        error.remedy =
                            "Raise the subnet's mechanism_count, or return a shorter list of scores.".into();
                    }
                    let sentence = format!("the weights of {name}: {}", error.sentence);
                    return Err(with_opt_out(&name, ApiError { sentence, ..error }));
                }
            }
        }
        Ok(())
    }

    /// Fails as the mempool would if this call were its signer's only one.
    fn try_call(&self, genesis: &Hash, signer: AccountId, call: &Call) -> Result<(), ApiError> {
        let height = self.sim.height() + 1;
        let body = Body {
            signer,
            nonce: accounts::nonce(self.sim.state(), &signer),
            genesis: *genesis,
            valid_from: height,
            valid_until: height,
            tip: Tao::ZERO,
            call: call.clone(),
        };
        Ok(check_execution(self.sim.state(), height, &body)?)
    }

    /// Answers [`Control::Warnings`].
    fn warnings(&self) -> Vec<String> {
        let warning = |netuid: u16| {
            let values = params::subnet(self.sim.state(), netuid);
            rate_limit_warning(netuid, values.tempo.into(), values.weights_set_rate_limit)
        };
        let netuids = BTreeSet::from_iter(self.functions.validators().map(|member| member.netuid));
        netuids.into_iter().filter_map(warning).collect()
    }

    fn has_reached(&self, until: Until) -> Result<bool, ApiError> {
        let (netuid, epochs) = match until {
            Until::Height(height) => return Ok(self.sim.height() >= height),
            Until::Epoch { netuid, epochs } => (netuid, epochs),
        };

        let clock = query::epoch_info(self.sim.state(), netuid).ok_or(CallError::SubnetNotExists)?;
        match clock.next_block {
            None if clock.ran < epochs => Err(of_harness(HarnessError::NoEpochs)),
            _ => Ok(clock.ran >= epochs),
        }
    }

    /// Makes a block. Fails if the chain refuses the weights of a function, as a program would.
    fn make_block(&mut self) -> Result<(), ApiError> {
        if self.sim.height() == MAX_HEIGHT {
            return Err(ApiError::invalid(
                format!("a Sim cannot go past block {MAX_HEIGHT}"),
                "Run fewer epochs, or use a shorter tempo.",
            ));
        }

        let payouts = self.sim.run_block_with_payouts();
        self.replay_starts.after_block(&self.sim);
        let height = self.sim.height();
        let events = self.sim.last_events();
        self.must_serve |= events.iter().any(|event| matches!(event, Event::NeuronRegistered { .. }));
        if !events.is_empty() {
            self.events.push((height, events.into()));
        }

        let mut sales = Vec::new();
        for (netuid, payout) in payouts {
            sales.extend(self.add_epoch(netuid, payout));
        }
        if let Some(block) = self.sim.last_block() {
            self.results.add_transactions(block);
            self.replaced_weights.after_block(height, block);
        }

        for (coldkey, call) in sales {
            if let Some(key) = self.coldkeys.get(&coldkey) {
                self.send(key.clone(), call)?;
            }
        }

        // Check the weights that were sent for this block.
        for (name, id) in std::mem::take(&mut self.votes) {
            match self.sim.outcome(&format!("the weights of {name}"), &id) {
                Err(HarnessError::Failed { error, .. }) if PASSING_ERRORS.contains(&error) => {}
                outcome => drop(outcome.map_err(|error| with_opt_out(&name, of_harness(error)))?),
            }
        }
        Ok(())
    }

    /// Keeps the epoch of the last block, and returns the sales that follow it.
    fn add_epoch(&mut self, netuid: u16, payout: Payout) -> Vec<(AccountId, Call)> {
        let state = self.sim.state();
        let height = self.sim.height();
        self.results.add_epoch(netuid, &payout);

        let mut sales = Vec::new();
        if let Some(sellers) = &mut self.sellers
            && sellers.netuid == netuid
        {
            sellers.earn(state, &payout);
            sales = sellers.sell(state, height);
        }

        self.epochs.extend(Snapshot::read(state, height, netuid).map(|after| Arc::new((after, payout))));
        sales
    }

    /// The epochs of a subnet, newest first.
    fn epochs_of(&self, netuid: u16) -> impl Iterator<Item = &(Snapshot, Payout)> {
        self.epochs.iter().rev().map(|epoch| &**epoch).filter(move |(after, _)| after.subnet.netuid == netuid)
    }

    fn metagraph(&self, netuid: u16) -> Result<Metagraph, ApiError> {
        let now = Snapshot::read(self.sim.state(), self.sim.height(), netuid);
        let mut metagraph = now.ok_or(CallError::SubnetNotExists)?.metagraph();
        metagraph.details = neuron_details::read(self.sim.state(), &self.sim, netuid)?;

        // Add what the last epoch has withheld from each hotkey.
        if let Some((_, payout)) = self.epochs_of(netuid).next() {
            let all =
                payout.payments.keys().flatten().map(|hotkey| (*hotkey, payout.sum(*hotkey, is_withheld)));
            for (hotkey, alpha) in all.filter(|(_, alpha)| *alpha > 0) {
                metagraph.details.entry(hotkey).or_default().withheld = whole(alpha);
            }
        }

        Ok(metagraph)
    }

    /// The main fields of `taonet query tx`.
    fn receipt(&self, id: &Hash) -> Answer {
        let done = match self.sim.outcome("the sender", id) {
            Err(HarnessError::Failed { error, .. }) => {
                let remedy =
                    self.sim.last_block().and_then(|block| reads::advice(self.sim.state(), block, id));
                return Err(ApiError {
                    remedy: remedy.unwrap_or_else(|| error.remedy().to_owned()),
                    ..error.into()
                });
            }
            outcome => outcome.map_err(of_harness)?,
        };

        let who = "the sender".to_owned();
        let height = self.sim.height();
        let done = done.ok_or_else(|| of_harness(HarnessError::NotExecuted { who, height }))?;
        let events = done.events.iter().map(reads::name_and_fields);
        let events: Vec<_> = events.map(|(name, fields)| json!({ "name": name, "fields": fields })).collect();
        Ok(encode(json!({ "id": id, "height": done.height, "fee": done.receipt.fee, "events": events })))
    }
}

impl Chain for Simulation {
    fn metagraph(&self, netuid: u16) -> Result<Metagraph, ApiError> {
        self.now.metagraph(netuid)
    }

    fn results(&self, netuid: u16, names: &Names) -> Answer {
        query::epoch_info(self.now.sim.state(), netuid).ok_or(CallError::SubnetNotExists)?;
        Ok(encode(
            self.now.results.json(self.now.sim.state(), netuid, |coldkey| reads::participant(coldkey, names)),
        ))
    }

    fn history(&self, netuid: u16, epochs: usize) -> Result<Vec<(Metagraph, Payout)>, ApiError> {
        let all = self.now.epochs_of(netuid).take(epochs);
        let mut all: Vec<_> = all.map(|(after, payout)| (after.metagraph(), payout.clone())).collect();
        if all.is_empty() {
            // Fail if the subnet does not exist.
            self.metagraph(netuid)?;
        }

        all.reverse();
        Ok(all)
    }

    fn events(&self, _: Option<EventKind>, since: Option<u64>) -> Result<Vec<(u64, Event)>, ApiError> {
        let first = self.now.events.partition_point(|(height, _)| Some(*height) < since);
        let blocks = self.now.events[first..].iter();
        let events = blocks.flat_map(|(height, all)| all.iter().map(|event| (*height, event.clone())));
        Ok(events.collect())
    }

    fn state(&self, get: &OfState, names: &Names) -> Answer {
        get.from(self.now.sim.state(), self.now.sim.height(), names)
    }
}
