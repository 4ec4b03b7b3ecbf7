//! Follows the blocks of a test, to find the validators whose weights do not count.
//!
//! Rules:
//! 1. A failed round, and weights that the chain drops or keeps refusing, are a *loss*. Each loss fails the test once.
//! 2. Empty weights fail the test only at its end, because a validator may need some rounds for its first scores.
//!    Killing the validator does not hide them.
//! 3. [`RoundCheck::failure`] is stricter. It remembers only a failed round for good. Its other findings end when the
//!    weights count again, and concern only running validators, so that a test can stage an outage.

use crate::neuron::Neuron;
use std::collections::BTreeMap;
use taonet_chain::{
    CallError, Event,
    query::{self, EpochInfo},
    roles::Subnet,
};
use taonet_simulator::harness::{
    View,
    dropped_commits::{self, Cause},
    unscored,
};
use taonet_subnets::neurons::validator::lead;

/// A validator gets half a tempo for its first round, within these limits. Miners first need a few blocks to publish
/// their addresses.
const MIN_BLOCKS_TO_ROUND: u64 = 8;
const MAX_BLOCKS_TO_ROUND: u64 = 100;

pub(crate) struct RoundCheck {
    netuid: u16,
    validators: BTreeMap<String, ValidatorHistory>,
    /// The mechanisms without weights in the last epoch.
    unscored: Vec<u8>,
    /// Whether any epoch has given a neuron a permit. The permits of the genesis end with the first epoch.
    has_given_permit: bool,
}

#[derive(Default)]
struct ValidatorHistory {
    /// The number of blocks in which it was meant to ask miners.
    active_blocks: u64,
    /// Set while its newest revealed weights are ones that the chain has dropped.
    dropped: Option<Dropped>,
    /// For each cause, the block of the first loss since its last change, and since the weights last counted.
    first_losses: BTreeMap<Cause, u64>,
    has_failed_round: bool,
    is_refused: bool,
    /// The first loss that the test has not been told yet.
    loss: Option<String>,
    may_lose_weights: bool,
}

/// A reveal that has failed.
#[derive(Clone, Copy)]
struct Dropped {
    block: u64,
    error: CallError,
    /// Whether a change of the rules or of the permits may have overtaken sound weights.
    is_excused: bool,
}

impl Dropped {
    fn sentence(&self) -> String {
        let Dropped { block, error, .. } = self;
        format!(
            "the chain dropped its weights when they were revealed in block {block}: {}: {} {}",
            error.name(),
            error.sentence(),
            error.remedy()
        )
    }
}

impl RoundCheck {
    pub(crate) fn new(netuid: u16) -> RoundCheck {
        RoundCheck { netuid, validators: BTreeMap::new(), unscored: Vec::new(), has_given_permit: false }
    }

    pub(crate) fn may_lose_weights(&mut self, validator: &str) {
        self.validators.entry(validator.to_owned()).or_default().may_lose_weights = true;
    }

    /// Must see every block. While nodes have a fault, weights that are not set are no loss.
    pub(crate) fn observe(&mut self, view: View<'_>, events: &[Event], neurons: &[Neuron], has_fault: bool) {
        let Some(subnet) = Subnet::read(view.state(), view.height(), self.netuid) else { return };

        self.update_unscored(view);
        let has_had_epoch = self.epochs(view).is_some_and(|epochs| epochs.ran > 0);
        self.has_given_permit |= has_had_epoch && subnet.neurons.iter().any(|neuron| neuron.permit);

        for validator in neurons.iter().filter(|neuron| !neuron.is_miner()) {
            let history = self.validators.entry(validator.name.clone()).or_default();
            history.active_blocks += u64::from(validator.asking_policy(view.height()).is_some());
            history.note_rounds(validator, has_fault);
            history.note_reveals(validator, self.netuid, &subnet, events);
        }
    }

    /// A loss that has not failed the test yet.
    pub(crate) fn take_loss(&mut self) -> Option<String> {
        let mut checked = self.validators.iter_mut().filter(|(_, history)| !history.may_lose_weights);
        checked.find_map(|(name, history)| Some(with_opt_out(name, &history.loss.take()?)))
    }

    /// Names a validator whose newest weights are empty.
    pub(crate) fn empty_weights(&self, neurons: &[Neuron]) -> Option<String> {
        let validator = neurons.iter().find(|neuron| {
            let is_checked =
                self.validators.get(&neuron.name).is_some_and(|history| !history.may_lose_weights);
            is_checked && neuron.report().names_nobody
        })?;

        let sentence = "its last weights name no registered hotkey, so they do not count. To keep the earlier \
            weights on purpose, return `None`";
        Some(with_opt_out(&validator.name, sentence))
    }

    /// A mechanism is added by an epoch, and removed as soon as it has weights.
    fn update_unscored(&mut self, view: View<'_>) {
        if self.epochs(view).is_some_and(|epochs| epochs.last_block == view.height()) {
            self.unscored = unscored::mechanisms(view.state(), self.netuid);
        } else if !self.unscored.is_empty() {
            let now = unscored::mechanisms(view.state(), self.netuid);
            self.unscored.retain(|mechanism| now.contains(mechanism));
        }
    }

    fn epochs(&self, view: View<'_>) -> Option<EpochInfo> {
        query::epoch_info(view.state(), self.netuid)
    }

    /// The first reason why weights do not count.
    pub(crate) fn failure(&self, view: View<'_>, neurons: &[Neuron]) -> Option<String> {
        if let Some(failure) = neurons.iter().find_map(|neuron| self.failure_of(neuron, view)) {
            return Some(failure);
        }

        let mechanism = self.unscored.first()?;
        Some(format!(
            "no validator has set weights for mechanism {mechanism}, so no miner gets that mechanism's \
             share of the emission. A `Validator` scores only mechanism 0; submit \
             `Call::SetMechanismWeights`, or lower `mechanism_count`"
        ))
    }

    fn failure_of(&self, validator: &Neuron, view: View<'_>) -> Option<String> {
        let name = &validator.name;
        let report = validator.report();
        if let Some(failure) = report.first_failure {
            return Some(format!("{name}: {failure}"));
        }
        if validator.cannot_set_weights() {
            return Some(format!("{name} failed to set its weights; see its log for the reason"));
        }

        let history = self.validators.get(name).filter(|_| validator.is_running())?;
        if let Some(dropped) = history.dropped.filter(|dropped| !dropped.is_excused) {
            return Some(format!("{name}: {}", dropped.sentence()));
        }

        let policy = validator.asking_policy(view.height())?;
        let epochs = self.epochs(view)?;
        let tempo = u64::from(epochs.tempo);

        // A lazy validator also pauses after it has found no miner.
        let pause = tempo.saturating_mul(policy.lazy);
        let allowed = (tempo / 2).clamp(MIN_BLOCKS_TO_ROUND, MAX_BLOCKS_TO_ROUND).saturating_add(pause);
        let blocks = history.active_blocks;
        if !report.has_run && blocks >= allowed {
            return Some(format!(
                "{name} has not run a round in {blocks} blocks; it needs a validator permit, and a miner that has \
                 published an address or a commitment"
            ));
        }

        if epochs.ran > 0 && blocks > 0 && !self.has_given_permit {
            return Some(format!(
                "neither {name} nor any other neuron has received a validator permit; add more stake"
            ));
        }

        // Empty weights do no harm until an epoch misses the ones that were due.
        let since =
            report.empty_since.filter(|since| epochs.ran > 0 && since + lead(tempo) <= epochs.last_block)?;
        Some(format!(
            "{name} has given no miner a weight above 0 since block {since}; weights must be keyed by the hotkeys of \
             other registered neurons. To keep the last weights on purpose, return `None`"
        ))
    }
}

fn with_opt_out(validator: &str, loss: &str) -> String {
    let loss = loss.trim_end_matches('.');
    format!("{validator}: {loss}. If the test expects this, call `may_lose_weights(\"{validator}\")` first")
}

impl ValidatorHistory {
    fn note_rounds(&mut self, validator: &Neuron, has_fault: bool) {
        if !self.has_failed_round
            && let Some(failure) = validator.report().first_failure
        {
            self.has_failed_round = true;
            self.loss.get_or_insert(failure);
        }

        let is_refused = validator.cannot_set_weights();
        if is_refused && !self.is_refused && !has_fault {
            self.loss
                .get_or_insert_with(|| "the chain keeps refusing its weights; its log says why".to_owned());
        }
        self.is_refused = is_refused;
    }

    fn note_reveals(&mut self, validator: &Neuron, own_netuid: u16, subnet: &Subnet, events: &[Event]) {
        let Some(own) = subnet.neuron(&validator.hosted.key.account()) else { return };
        if own.permit {
            self.first_losses.remove(&Cause::Permit);
        }

        for event in events {
            if let Some((netuid, cause)) = Cause::in_event(event)
                && netuid == own_netuid
            {
                self.first_losses.remove(&cause);
            }

            match *event {
                Event::WeightsSet { netuid, mechanism: 0, uid } if netuid == own_netuid && uid == own.uid => {
                    self.dropped = None;
                    self.first_losses.clear();
                }
                Event::TimelockedWeightsDropped { netuid, mechanism: 0, hotkey, committed, error }
                    if netuid == own_netuid && hotkey == own.hotkey =>
                {
                    let is_excused = Cause::of_error(error).is_some_and(|cause| {
                        let first_loss = *self.first_losses.entry(cause).or_insert(subnet.height);
                        dropped_commits::have_one_cause(first_loss, committed)
                    });
                    let dropped = Dropped { block: subnet.height, error, is_excused };

                    validator.warn(&dropped.sentence());
                    if !is_excused {
                        self.loss.get_or_insert_with(|| dropped.sentence());
                    }
                    self.dropped = Some(dropped);
                }
                _ => {}
            }
        }
    }
}
