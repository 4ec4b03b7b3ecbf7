//! A validator: when it asks miners, and when it sets weights.
//!
//! Rules:
//! 1. In a round it sends the same challenge to every miner with an address. A round starts every fifth of a tempo, at
//!    most [`LONGEST_PAUSE`] blocks after the last one, and only if no other round is open.
//! 2. Without a validator permit it does nothing, because miners and the chain would reject it.
//! 3. Verdicts enter a moving average ([`Standings`]). A missing verdict counts as 0.
//! 4. Weights matter only when an epoch runs, so they are set once per epoch: in the last quarter before it, at most
//!    [`LONGEST_LEAD`] blocks. The first weights are set at once. Rejected weights are sent again after the pause
//!    between two rounds. There is never more than one transaction with weights on its way.
//! 5. A development chain can return to an earlier height. The validator then makes a new plan, but keeps what it knows
//!    about the miners.
//!
//! Its [`Policy`] can change these rules.

#[cfg(test)]
mod tests;
mod weights;

use std::collections::VecDeque;

use super::task::{Task, Validator, Verdict};
use super::{Hotkey, Policy, Uid, Weights};
pub use weights::{Standing, Standings};

/// The maximum number of blocks between two rounds, however long the tempo: ten minutes at twelve seconds a block.
const LONGEST_PAUSE: u64 = 50;

/// The maximum number of blocks between setting weights and the epoch that uses them: five minutes at twelve seconds a
/// block.
const LONGEST_LEAD: u64 = 25;

/// A neuron, as a validator sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Neuron {
    /// Its UID.
    pub uid: Uid,
    /// Its hotkey.
    pub hotkey: Hotkey,
    /// The block of its registration.
    pub registered_at: u64,
    /// Whether it has published an address.
    pub serves: bool,
}

/// The weights in force of another validator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublishedWeights {
    /// The UID of the validator.
    pub uid: Uid,
    /// Its stake weight on the subnet.
    pub stake: u64,
    /// Its weights.
    pub weights: Weights,
}

/// A validator's view of its subnet after a block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ValidatorView {
    /// The height of the block.
    pub height: u64,
    /// A number that could not be predicted before this block, different for every validator.
    pub seed: u64,
    /// Blocks between two epochs.
    pub tempo: u64,
    /// The height of the next epoch.
    pub next_epoch: u64,
    /// The validator's own UID, if it has a permit.
    pub permitted: Option<Uid>,
    /// The first height at which the rate limit allows it to set weights.
    pub weights_from: u64,
    /// All neurons of the subnet, by ascending UID.
    pub neurons: Vec<Neuron>,
    /// The UID of the subnet's owner, if it is registered.
    pub owner: Option<Uid>,
    /// The weights of all validators; only for a policy that [needs them](Policy::reads_others).
    pub others: Vec<PublishedWeights>,
}

impl ValidatorView {
    fn registered_at(&self, uid: Uid) -> Option<u64> {
        let at = self.neurons.binary_search_by_key(&uid, |neuron| neuron.uid).ok()?;
        Some(self.neurons[at].registered_at)
    }

    /// Blocks between two rounds.
    fn pause(&self) -> u64 {
        (self.tempo / 5).clamp(1, LONGEST_PAUSE)
    }

    /// The first height at which weights for the next epoch are set. Copying validators wait longer, so that the others
    /// are first.
    fn window(&self, policy: &Policy) -> u64 {
        let lead = (self.tempo / 4).clamp(2, LONGEST_LEAD);
        self.next_epoch.saturating_sub(if policy.reads_others() { lead / 2 } else { lead })
    }
}

/// The events of a validator.
#[derive(Clone, Debug)]
pub enum ValidatorEvent<T: Task> {
    /// A block was committed.
    Committed(ValidatorView),
    /// A round is over.
    Answered {
        /// The number of the round.
        round: u64,
        /// One entry per miner that was asked, in that order; `None` if it sent no valid answer in time.
        answers: Vec<Option<T::Answer>>,
    },
    /// The transaction with the weights is executed, rejected or lost.
    WeightsSettled {
        /// Whether the weights are in force.
        accepted: bool,
    },
}

/// The actions of a validator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValidatorAction<C> {
    /// Send this challenge to all these miners, then report [`ValidatorEvent::Answered`].
    Ask {
        /// The number of the round.
        round: u64,
        /// The challenge.
        challenge: C,
        /// The UIDs of the miners.
        miners: Vec<Uid>,
    },
    /// Set these weights, then report [`ValidatorEvent::WeightsSettled`].
    SetWeights(Weights),
}

/// The decisions of a validator. Challenges and scores come from its [`Validator`].
#[derive(Clone)]
pub struct ValidatorRole<T: Task, V> {
    validator: V,
    policy: Policy,
    /// That of the last block.
    view: ValidatorView,
    standings: Standings,
    rounds: u64,
    next_round_at: u64,
    /// The challenge of the open round, and the miners that got it.
    open: Option<(T::Challenge, Vec<Neuron>)>,
    /// Whether there are verdicts that the last weights do not include.
    unreported: bool,
    weights_pending: bool,
    weights_set_at: Option<u64>,
    retry_at: u64,
    /// The weights of the last epochs, with the height of each epoch, for a policy that sets them late.
    delayed: VecDeque<(u64, Weights)>,
}

impl<T, V> ValidatorRole<T, V>
where
    T: Task,
    T::Challenge: Clone,
    V: Validator<T>,
{
    /// A validator that has not seen a block.
    pub fn new(validator: V, policy: Policy) -> Self {
        ValidatorRole {
            validator,
            policy,
            view: ValidatorView::default(),
            standings: Standings::default(),
            rounds: 0,
            next_round_at: 0,
            open: None,
            unreported: false,
            weights_pending: false,
            weights_set_at: None,
            retry_at: 0,
            delayed: VecDeque::new(),
        }
    }

    /// Its policy.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// What it remembers about the miners.
    pub fn standings(&self) -> &Standings {
        &self.standings
    }

    /// The number of rounds so far.
    pub fn rounds(&self) -> u64 {
        self.rounds
    }

    /// Handles an event and appends the resulting actions.
    pub fn step(&mut self, event: ValidatorEvent<T>, out: &mut Vec<ValidatorAction<T::Challenge>>) {
        match event {
            ValidatorEvent::Committed(view) if self.policy.is_offline(view.height) => return,
            ValidatorEvent::Committed(view) => {
                if view.height < self.view.height {
                    (self.next_round_at, self.retry_at, self.weights_set_at) = (0, 0, None);
                    self.delayed.clear();
                }
                self.standings.retain(view.neurons.iter().map(|neuron| (neuron.uid, neuron.registered_at)));
                self.view = view;
                self.begin_round(out);
            }
            ValidatorEvent::Answered { round, answers } => self.close_round(round, &answers),
            ValidatorEvent::WeightsSettled { accepted } => self.settle(accepted),
        }
        self.set_weights(out);
    }

    fn begin_round(&mut self, out: &mut Vec<ValidatorAction<T::Challenge>>) {
        let view = &self.view;
        let Some(me) = view.permitted else { return };
        if self.open.is_some() || view.height < self.next_round_at || !self.policy.asks() {
            return;
        }
        let miners: Vec<Neuron> =
            view.neurons.iter().filter(|neuron| neuron.serves && neuron.uid != me).copied().collect();
        if miners.is_empty() {
            return;
        }
        self.rounds += 1;
        let pause = view.pause().max(view.tempo.saturating_mul(self.policy.lazy));
        self.next_round_at = view.height.saturating_add(pause);
        let challenge = self.validator.forward(view.seed);
        out.push(ValidatorAction::Ask {
            round: self.rounds,
            challenge: challenge.clone(),
            miners: miners.iter().map(|neuron| neuron.uid).collect(),
        });
        self.open = Some((challenge, miners));
    }

    fn close_round(&mut self, number: u64, answers: &[Option<T::Answer>]) {
        let Some((challenge, miners)) = self.open.take_if(|_| number == self.rounds) else { return };
        let verdicts = self.validator.score(&challenge, answers);
        let verdicts = verdicts.into_iter().chain(std::iter::repeat_with(Verdict::missing));
        for (neuron, verdict) in miners.iter().zip(verdicts) {
            // If the UID has a new owner since the round began, the answer does not count.
            if self.view.registered_at(neuron.uid) == Some(neuron.registered_at) {
                self.standings.record(neuron.uid, neuron.registered_at, verdict, self.policy.pays_in(number));
                self.unreported = true;
            }
        }
    }

    fn set_weights(&mut self, out: &mut Vec<ValidatorAction<T::Challenge>>) {
        let (view, window) = (&self.view, self.view.window(&self.policy));
        let needed = self.weights_set_at.is_none_or(|last| view.height >= window && last < window);
        let allowed = view.permitted.is_some() && view.height >= view.weights_from.max(self.retry_at);
        let repeats = !self.policy.asks() || self.policy.lazy > 0;
        if !(needed && allowed && (self.unreported || repeats)) || self.weights_pending {
            return;
        }
        let weights = self.weights();
        if !weights.is_empty() {
            self.weights_pending = true;
            self.unreported = false;
            out.push(ValidatorAction::SetWeights(weights));
        }
    }

    /// The weights to set now: the current ones or, for a late validator, those of an earlier epoch.
    fn weights(&mut self) -> Weights {
        let weights = self.policy.weights(&self.view, &self.standings);
        let late = usize::try_from(self.policy.late).unwrap_or(usize::MAX);
        if late == 0 {
            return weights;
        }
        self.delayed.retain(|(epoch, _)| *epoch != self.view.next_epoch);
        self.delayed.push_back((self.view.next_epoch, weights));
        if self.delayed.len() <= late {
            return Vec::new();
        }
        self.delayed.drain(..self.delayed.len() - late - 1);
        let is_registered = |(uid, _): &&(Uid, u16)| self.view.registered_at(*uid).is_some();
        self.delayed[0].1.iter().filter(is_registered).copied().collect()
    }

    fn settle(&mut self, accepted: bool) {
        self.weights_pending = false;
        if accepted {
            self.weights_set_at = Some(self.view.height);
        } else {
            self.unreported = true;
            self.retry_at = self.view.height.saturating_add(self.view.pause());
        }
    }
}
