//! The neurons of a simulated network that are Python functions. This side decides when they act, and signs for them.
//!
//! `Simulation::advance` in `sim.rs` drives this module. Before each block it calls `Functions::on_block`, which may
//! open a *round* for a validator. While `Functions::asked` lists open rounds, no block is made: Python is asked for
//! scores, and `Functions::answer` turns them into weights. Nothing is sent from here; `sim.rs` submits the returned
//! calls and votes.
//!
//! Rules:
//! 1. A miner publishes an address as soon as it has a UID. Its answers stay in Python.
//! 2. A validator with a permit is asked for scores once per epoch, in the block in which a built-in validator would
//!    set its weights. Its weights are these scores, without an average over epochs.
//! 3. A validator with a policy runs the built-in state machine. If the policy needs scores, as `late:1` does, they
//!    come from Python too.
//! 4. Python may return scores for each mechanism. A policy changes only those of mechanism 0.
//! 5. Python leaves out the scores that SDK 11 would not send (`_sdk_weights.py`). What a policy makes of the scores is
//!    trimmed here in the same way.

use super::{answers::DueValidator, uncounted::TEMPORARY_ERRORS};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{Ipv4Addr, SocketAddr},
};
use taonet_chain::{
    AccountId, Call, CallError, Domain, Hash, Keypair, Reveal, beacon,
    calls::check_revealed,
    ledger::{epochs::Mechanism, params, subnets::ROOT},
    query,
    roles::{self, Ballot, Rules, Subnet},
};
use taonet_orchestrator::control::is_online_from;
use taonet_simulator::harness::{Quality, Sim};
use taonet_subnets::neurons::{
    Policy, Uid, ValidatorAction, ValidatorEvent, ValidatorRole, WeightSource, Weights, validator::lead,
};

/// The port that the miner with UID 0 publishes. No socket is opened.
const FIRST_PORT: u16 = 9_000;

/// The neurons that Python runs.
#[derive(Clone, Default)]
pub(super) struct Functions {
    miners: BTreeMap<(u16, AccountId), Member>,
    validators: Vec<Validator>,
}

/// The common part of miners and validators.
#[derive(Clone)]
pub(super) struct Member {
    pub(super) name: String,
    pub(super) netuid: u16,
    pub(super) key: Keypair,
    pub(super) is_stopped: bool,
}

#[derive(Clone)]
struct Validator {
    member: Member,
    /// `None` for a validator without a policy.
    role: Option<ValidatorRole<Quality, Quality>>,
    /// The index of the last epoch for which it was asked. An epoch keeps its index if it moves to another block.
    asked_for: u64,
    /// While its scores are awaited: the number of the round, and the UIDs that the role asks about.
    round: Option<(u64, Vec<Uid>)>,
}

/// The weights that a validator wants to set for one mechanism.
pub(super) struct Vote {
    pub(super) member: Member,
    pub(super) mechanism: u8,
    pub(super) weights: Weights,
}

/// A validator's scores by mechanism. It sets no weights for a mechanism that is missing.
pub(super) type ByMechanism = BTreeMap<u8, Weights>;

impl Functions {
    pub(super) fn add_miner(&mut self, member: Member) {
        self.miners.insert((member.netuid, member.key.account()), member);
    }

    /// Adds a validator, or replaces the one with the same name on the same subnet.
    pub(super) fn add_validator(&mut self, member: Member, mut policy: Policy) {
        let has_policy = policy != Policy::honest();
        // Python's scores are used as they are, without an average over the rounds.
        if policy.report == WeightSource::Honest {
            policy.report = WeightSource::LastRound;
        }
        let role = has_policy.then(|| ValidatorRole::new(Quality, policy).awaiting_answers());

        self.validators.retain(|validator| {
            (&validator.member.name, validator.member.netuid) != (&member.name, member.netuid)
        });
        self.validators.push(Validator { member, role, asked_for: 0, round: None });
    }

    pub(super) fn remove(&mut self, name: &str, netuid: u16) {
        let stays = |member: &Member| member.name != name || member.netuid != netuid;

        self.miners.retain(|_, miner| stays(miner));
        self.validators.retain(|validator| stays(&validator.member));
    }

    pub(super) fn set_stopped(&mut self, name: &str, is_stopped: bool) {
        let all =
            self.miners.values_mut().chain(self.validators.iter_mut().map(|validator| &mut validator.member));
        for member in all.filter(|member| member.name == name) {
            member.is_stopped = is_stopped;
        }
    }

    pub(super) fn validators(&self) -> impl Iterator<Item = &Member> {
        self.validators.iter().map(|validator| &validator.member)
    }

    /// The validators that run, and that no policy takes offline after `height`.
    pub(super) fn working(&self, height: u64) -> impl Iterator<Item = &Member> {
        let stays_online = move |validator: &&Validator| {
            validator.role.as_ref().is_none_or(|role| is_online_from(role.policy(), height))
        };
        let online = self.validators.iter().filter(stays_online).map(|validator| &validator.member);
        online.filter(|member| !member.is_stopped)
    }

    /// The calls that publish an address for each miner that has a UID but no axon yet, with the keys that sign them.
    pub(super) fn axons(&self, sim: &Sim) -> Vec<(Keypair, Call)> {
        let netuids: BTreeSet<u16> = self.miners.keys().map(|(netuid, _)| *netuid).collect();
        let mut calls = Vec::new();
        for netuid in netuids {
            let neurons = Subnet::read(sim.state(), sim.height(), netuid).unwrap_or_default().neurons;
            for neuron in neurons.iter().filter(|neuron| neuron.axon.is_none()) {
                if let Some(miner) = self.miners.get(&(netuid, neuron.hotkey))
                    && !miner.is_stopped
                {
                    let address =
                        SocketAddr::from((Ipv4Addr::LOCALHOST, FIRST_PORT.saturating_add(neuron.uid)));
                    calls.push((
                        miner.key.clone(),
                        Call::ServeAxon { netuid, axon: roles::axon_info(address) },
                    ));
                }
            }
        }
        calls
    }

    /// Shows the last block to the validators whose time has come. Returns the weights that need no scores.
    pub(super) fn on_block(&mut self, sim: &Sim) -> Vec<Vote> {
        let netuids: BTreeSet<u16> =
            self.validators.iter().map(|validator| validator.member.netuid).collect();
        let mut votes = Vec::new();
        for netuid in netuids {
            let Some(next) = imminent_epoch(sim, netuid) else { continue };
            let is_due = |validator: &&mut Validator| {
                validator.member.netuid == netuid
                    && !validator.member.is_stopped
                    && validator.asked_for != next
            };

            // The subnet is read only if some validator is due, and then only once.
            let mut read = None;
            for validator in self.validators.iter_mut().filter(is_due) {
                let (subnet, rules) = read.get_or_insert_with(|| {
                    let subnet = Subnet::read(sim.state(), sim.height(), netuid).unwrap_or_default();
                    (subnet, Rules::read(sim.state(), netuid))
                });
                votes.extend(validator.on_block(sim, next, subnet, rules));
            }
        }
        votes
    }

    /// The validators whose scores are awaited.
    pub(super) fn asked(&self) -> Vec<DueValidator<'_>> {
        let open = self.validators.iter().enumerate().filter(|(_, validator)| validator.round.is_some());
        open.map(|(number, validator)| DueValidator {
            number,
            name: &validator.member.name,
            netuid: validator.member.netuid,
        })
        .collect()
    }

    /// Ends the rounds of all validators. A validator that is not in `scores` sets no weights.
    pub(super) fn answer(&mut self, sim: &Sim, mut scores: BTreeMap<usize, ByMechanism>) -> Vec<Vote> {
        let mut votes = Vec::new();
        for (number, validator) in self.validators.iter_mut().enumerate() {
            let mut own = scores.remove(&number).unwrap_or_default();
            votes.extend(validator.answer(sim, own.remove(&0)));
            votes.extend(own.into_iter().filter_map(|(mechanism, scores)| validator.vote(mechanism, scores)));
        }
        votes
    }
}

/// The index of the next epoch, if built-in validators would set their weights for it now.
fn imminent_epoch(sim: &Sim, netuid: u16) -> Option<u64> {
    let clock = query::epoch_info(sim.state(), netuid)?;
    let block = clock.next_epoch(sim.state(), sim.height())?;
    let is_imminent = sim.height().saturating_add(lead(clock.tempo.into())) >= block;
    is_imminent.then_some(clock.index.saturating_add(1))
}

impl Validator {
    /// Lets the validator act shortly before the epoch with the index `epoch`. It either opens a round, in which Python
    /// is asked for scores, or returns weights that need no scores.
    fn on_block(&mut self, sim: &Sim, epoch: u64, subnet: &Subnet, rules: &Rules) -> Option<Vote> {
        let reads_others = self.role.as_ref().is_some_and(|role| role.policy().reads_others());
        let others = if reads_others { roles::rows(sim.state(), self.member.netuid) } else { Vec::new() };
        let mut view = subnet.validator_view(rules, &self.member.key.account(), sim.root(), others);
        if view.permitted.is_none() || view.height < view.weights_from {
            return None;
        }

        // Without a policy there is no state machine, and Python's scores become the weights.
        let Some(role) = &mut self.role else {
            self.asked_for = epoch;
            self.round = Some((0, Vec::new()));
            return None;
        };

        if role.policy().asks() {
            // A function may score any UID.
            for neuron in &mut view.neurons {
                neuron.serves = true;
            }
            self.asked_for = epoch;
        }

        self.step(ValidatorEvent::Committed(view))
    }

    /// Uses scores as weights, unless they are empty.
    fn vote(&self, mechanism: u8, weights: Weights) -> Option<Vote> {
        (!weights.is_empty()).then(|| Vote { member: self.member.clone(), mechanism, weights })
    }

    /// Ends the open round with Python's scores for mechanism 0, if there are any, and returns the weights to set.
    fn answer(&mut self, sim: &Sim, scores: Option<Weights>) -> Option<Vote> {
        let (round, uids) = self.round.take()?;
        if self.role.is_none() {
            return self.vote(0, scores?);
        }

        let by_uid: BTreeMap<Uid, u16> = scores.iter().flatten().copied().collect();
        let answers = uids.iter().map(|uid| by_uid.get(uid).copied()).collect();
        let mut vote = self.step(ValidatorEvent::Answered { round, answers })?;

        vote.weights.retain(|(_, weight)| *weight > 0);
        let minimum = params::subnet(sim.state(), self.member.netuid).min_allowed_weights.max(1);
        (scores.is_some() && vote.weights.len() >= usize::from(minimum)).then_some(vote)
    }

    /// Feeds an event to the validator's state machine, and returns the weights if it decides to set any.
    fn step(&mut self, event: ValidatorEvent<Quality>) -> Option<Vote> {
        let role = self.role.as_mut()?;
        let mut actions = Vec::new();
        let mut vote = None;

        role.step(event, &mut actions);
        for action in actions {
            match action {
                ValidatorAction::Ask { round, miners, .. } => self.round = Some((round, miners)),
                ValidatorAction::SetWeights(weights) => {
                    // The role is told at once that its weights were accepted. `sim.rs` sends them, and deals with
                    // a refusal.
                    role.step(ValidatorEvent::WeightsSettled { accepted: true }, &mut Vec::new());
                    vote = Some(Vote { member: self.member.clone(), mechanism: 0, weights });
                }
            }
        }
        vote
    }
}

/// Scales scores so that the highest becomes 65,535.
pub(super) fn scaled(scores: &[(Uid, f64)]) -> Weights {
    let best = scores.iter().map(|(_, score)| *score).fold(f64::MIN_POSITIVE, f64::max);
    // Each value is from 0 to 65,535, so the cast loses nothing.
    scores.iter().map(|(uid, score)| (*uid, (score / best * f64::from(u16::MAX)).round() as u16)).collect()
}

/// Refuses to commit weights that the chain would drop at their reveal, as `taonet weights set` does on a node.
pub(super) fn check_commit(
    sim: &Sim,
    mechanism: Mechanism,
    hotkey: &AccountId,
    weights: &[(Uid, u16)],
) -> Result<(), CallError> {
    let rules = Rules::read(sim.state(), mechanism.netuid);
    if rules.reveal_period.is_none() {
        return Ok(());
    }

    let (uids, values) = weights.iter().copied().unzip();
    let reveal = Reveal { uids, values, salt: Vec::new(), version_key: rules.weights_version };
    match check_revealed(sim.state(), sim.height() + 1, hotkey, mechanism, &reveal) {
        Err(error) if TEMPORARY_ERRORS.contains(&error) => Ok(()),
        checked => checked,
    }
}

/// The call that sets weights, or commits them if the subnet uses commit-reveal.
pub(super) fn weights_call(
    sim: &Sim,
    genesis: &Hash,
    netuid: u16,
    hotkey: AccountId,
    weights: Weights,
) -> Call {
    let rules = Rules::read(sim.state(), netuid);
    let round = roles::reveal_round(sim.state(), sim.height(), netuid).filter(|_| netuid != ROOT);

    let ballot = Ballot { hotkey, netuid, version_key: rules.weights_version, weights };
    match round {
        None => ballot.open(),
        Some(round) => {
            // The entropy comes from the state, so that a simulation is repeatable.
            let entropy = Hash::of_value(Domain::SEED, &("ballot", hotkey, sim.root(), netuid));
            ballot.sealed(round, &beacon::round_key(genesis, round), &entropy.0)
        }
    }
}
