//! A validator: when it asks miners, how their scores become weights, and when it sets those weights.
//!
//! Rules:
//! 1. In a round, a validator sends the same challenge to every miner with an address. There are five rounds per tempo.
//!    A long tempo has more, because rounds are scheduled at most `LONGEST_PAUSE` blocks apart. A round starts only
//!    after the previous round has ended.
//! 2. A validator without a permit does nothing, because miners would reject its requests and the chain would reject
//!    its weights.
//! 3. Each miner's scores are combined into a moving average ([`Ratings`]). A missing verdict counts as 0.
//! 4. Weights matter only when an epoch runs, so they are set once per epoch. This happens in the last quarter of the
//!    tempo, but no more than `LONGEST_LEAD` blocks before the epoch. A validator's very first weights are set as
//!    soon as it has scores. If the chain rejects the weights, the validator tries again after the usual pause between
//!    rounds. At most one transaction with weights is pending at any time.
//! 5. A development chain can be reverted to an earlier height. The validator then resets its schedule, but keeps its
//!    ratings of the miners.
//! 6. A copier acts after the others, and again if their weights change while there is still time. That needs a tempo
//!    of at least 3.
//!
//! A validator's [`Policy`] can change these rules.
//!
//! `ValidatorRole` is a state machine without I/O or a clock, which real processes and the simulator share. Read `step`
//! first: a block may begin a round, the answers close it, and after each event `set_weights` checks whether weights
//! are due. The caller must report the end of every action, even after a failure, or no further action of that kind
//! comes. A *tempo* is the number of blocks between two epochs, and the *window* is the height from which the next
//! epoch's weights are set. A *copier* asks no miners, and sets the mean of the other validators' weights.

#[cfg(test)]
mod tests;

use super::{
    Hotkey, Uid, Weights,
    policy::{Policy, WeightSource},
    task::{Score, Task, Validator, Verdict},
};
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of blocks between two rounds, however long the tempo is. At twelve seconds a block, this is ten
/// minutes.
const LONGEST_PAUSE: u64 = 50;

/// The maximum number of blocks between setting weights and the epoch that uses them: five minutes at twelve seconds a
/// block.
const LONGEST_LEAD: u64 = 25;

/// An epoch in block N runs before that block's transactions. So its weights must be sent after block N - 2.
const SHORTEST_LEAD: u64 = 2;

/// A neuron, as a validator sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Neuron {
    /// The neuron's UID.
    pub uid: Uid,
    /// The neuron's hotkey.
    pub hotkey: Hotkey,
    /// The block in which the neuron registered.
    pub registered_at: u64,
    /// Whether the neuron has published an address.
    pub serves: bool,
}

/// The weights that another validator currently has on the chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublishedWeights {
    /// The UID of the validator.
    pub uid: Uid,
    /// The validator's stake weight on the subnet.
    pub stake: u64,
    /// The validator's weights.
    pub weights: Weights,
}

/// A validator's view of its subnet after a block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ValidatorView {
    /// The height of the block.
    pub height: u64,
    /// A random seed. It is unpredictable before this block and differs between validators.
    pub seed: u64,
    /// Blocks between two epochs.
    pub tempo: u64,
    /// The height of the next epoch.
    pub next_epoch: u64,
    /// The validator's own UID, if it has a permit.
    pub permitted: Option<Uid>,
    /// The first height at which the rate limit allows the validator to set weights.
    pub weights_from: u64,
    /// All neurons of the subnet, by ascending UID.
    pub neurons: Vec<Neuron>,
    /// The UID of the subnet's owner, if the owner is registered.
    pub owner: Option<Uid>,
    /// The weights of all validators. They are filled in only for a policy that [needs them](Policy::reads_others).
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

    /// The first height at which weights for the next epoch are set. A validator that copies weights waits longer, so
    /// that it can read the new weights of the others.
    fn window(&self, policy: &Policy) -> u64 {
        let lead = lead(self.tempo);
        let of_copier = (lead / 2).max(SHORTEST_LEAD).min(lead);
        self.next_epoch.saturating_sub(if policy.reads_others() { of_copier } else { lead })
    }
}

/// How many blocks before an epoch a validator sets its weights: about a quarter of the tempo.
pub fn lead(tempo: u64) -> u64 {
    (tempo / 4).clamp(SHORTEST_LEAD + 1, LONGEST_LEAD).min(tempo)
}

/// An event that a validator reacts to.
#[derive(Clone, Debug)]
pub enum ValidatorEvent<T: Task> {
    /// A block was committed.
    Committed(ValidatorView),
    /// A round is over.
    Answered {
        /// The number of the round.
        round: u64,
        /// One entry per miner, in the order of `miners` in [`ValidatorAction::Ask`]. An entry is `None` if the miner
        /// sent no valid answer in time.
        answers: Vec<Option<T::Answer>>,
    },
    /// The transaction with the weights was executed, rejected or lost.
    WeightsSettled {
        /// Whether the weights are in force.
        accepted: bool,
    },
}

/// An action that a validator asks its caller to perform.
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

/// Decides when a validator queries miners and which weights it sets. Challenges and scores come from a [`Validator`].
#[derive(Clone)]
pub struct ValidatorRole<T: Task, V> {
    validator: V,
    policy: Policy,
    /// The view after the last block.
    view: ValidatorView,
    ratings: Ratings,
    rounds: u64,
    /// The first height at which the next round may begin.
    next_round_at: u64,
    /// The challenge of the open round, and the miners that got it.
    open: Option<(T::Challenge, Vec<Neuron>)>,
    /// Whether new verdicts have arrived since the validator last set weights.
    unreported: bool,
    /// Whether the ratings are weights that the validator has computed itself. They hold until it has newer ones.
    has_own_weights: bool,
    /// Whether a transaction with weights has been sent, and has not settled yet.
    weights_pending: bool,
    /// The height at which the chain last accepted weights.
    weights_set_at: Option<u64>,
    /// The first height at which rejected weights are sent again.
    retry_at: u64,
    /// The weights computed for recent epochs, each with the height of its epoch. Only the `late` policy uses this.
    delayed: VecDeque<(u64, Weights)>,
    /// The mean of the others' weights at the time when this validator last sent its own. Only a copier uses it.
    last_copy: Weights,
    /// Whether weights wait for the end of an open round.
    awaits_answers: bool,
    /// Whether each round ends before the next block.
    is_answered_at_once: bool,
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
            ratings: Ratings::default(),
            rounds: 0,
            next_round_at: 0,
            open: None,
            unreported: false,
            has_own_weights: false,
            weights_pending: false,
            weights_set_at: None,
            retry_at: 0,
            delayed: VecDeque::new(),
            last_copy: Weights::new(),
            awaits_answers: false,
            is_answered_at_once: false,
        }
    }

    /// For a validator that sees one block per epoch: its weights wait for the answers to that block's round.
    pub fn awaiting_answers(self) -> Self {
        ValidatorRole { awaits_answers: true, ..self }
    }

    /// For a simulation. At a short tempo, weights come a block early to leave a copier time. They then include that
    /// block's round, so that this costs them nothing.
    pub fn answered_at_once(self) -> Self {
        ValidatorRole { is_answered_at_once: true, ..self }
    }

    /// For a process, which learns from each round whether its miners answer before the next block.
    pub fn set_answered_at_once(&mut self, is_answered_at_once: bool) {
        self.is_answered_at_once = is_answered_at_once;
    }

    /// The validator's policy.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// What the validator remembers about the miners.
    pub fn ratings(&self) -> &Ratings {
        &self.ratings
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
                // A lower height means that a development chain was reverted. The schedule starts again.
                if view.height < self.view.height {
                    self.next_round_at = 0;
                    self.retry_at = 0;
                    self.weights_set_at = None;
                    self.delayed.clear();
                }

                self.ratings.retain(view.neurons.iter().map(|neuron| (neuron.uid, neuron.registered_at)));
                self.view = view;
                self.begin_round(out);
            }
            ValidatorEvent::Answered { round, answers } => self.close_round(round, &answers),
            ValidatorEvent::WeightsSettled { accepted } => self.settle(accepted),
        }

        self.set_weights(out);
    }

    /// Ends the open round of a validator that computes its weights itself, in place of [`ValidatorEvent::Answered`].
    /// New weights replace the ratings, so nothing is averaged.
    pub fn end_own_round(
        &mut self,
        weights: Option<BTreeMap<Hotkey, u16>>,
        out: &mut Vec<ValidatorAction<T::Challenge>>,
    ) {
        self.open = None;

        if let Some(weights) = weights {
            self.ratings = Ratings::default();
            for neuron in &self.view.neurons {
                let Some(&weight) = weights.get(&neuron.hotkey) else { continue };
                let verdict = Verdict::new(Score(weight), "weight from the last round");
                self.ratings.record(neuron.uid, neuron.registered_at, verdict, false);
            }
            self.has_own_weights = true;
        }
        self.set_weights(out);
    }

    /// Asks all miners with an address, if a round is due.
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

        // The pause before the next round normally counts from now. It counts from the time for weights in two cases,
        // in which a late round would otherwise delay the next one by a whole epoch: if the validator sees only one
        // block per epoch, and if a lazy validator's round has come after that time.
        let pause = view.pause().max(view.tempo.saturating_mul(self.policy.lazy));
        let window = view.window(&self.policy);
        let is_late = self.policy.lazy > 0 && view.height > window;
        let start = if self.awaits_answers || is_late { window } else { view.height };
        self.next_round_at = start.saturating_add(pause);

        let challenge = self.validator.forward(view.seed);
        out.push(ValidatorAction::Ask {
            round: self.rounds,
            challenge: challenge.clone(),
            miners: miners.iter().map(|neuron| neuron.uid).collect(),
        });
        self.open = Some((challenge, miners));
    }

    /// Scores the answers of round `number`, if that is the open round.
    fn close_round(&mut self, number: u64, answers: &[Option<T::Answer>]) {
        let Some((challenge, miners)) = self.open.take_if(|_| number == self.rounds) else { return };

        let verdicts = self.validator.score(&challenge, answers);
        let verdicts = verdicts.into_iter().chain(std::iter::repeat_with(Verdict::missing));
        for (neuron, verdict) in miners.iter().zip(verdicts) {
            // Ignore the answer if another neuron has taken over the UID since the round began.
            if self.view.registered_at(neuron.uid) == Some(neuron.registered_at) {
                self.ratings.record(neuron.uid, neuron.registered_at, verdict, self.policy.pays_in(number));
                self.unreported = true;
            }
        }
    }

    /// Sends weights, if they are due and nothing holds them back.
    fn set_weights(&mut self, out: &mut Vec<ValidatorAction<T::Challenge>>) {
        let view = &self.view;
        let window = self.view.window(&self.policy);

        // The very first weights are due at once. Later ones are due once per epoch, when its window has opened.
        let is_due = self.weights_set_at.is_none_or(|last| view.height >= window && last < window)
            || self.must_copy_again(window);
        let is_allowed = view.permitted.is_some() && view.height >= view.weights_from.max(self.retry_at);
        // Weights need new verdicts, unless the validator computes them itself, or asks rarely or never.
        let has_weights =
            self.unreported || self.has_own_weights || !self.policy.asks() || self.policy.lazy > 0;
        if !is_due || !is_allowed || !has_weights || self.weights_pending {
            return;
        }

        // At a short tempo the window opens a block early, to leave copiers time. If answers come at once, the weights
        // then wait for those of this block's round.
        let is_early = view.height == window && lead(view.tempo) > (view.tempo / 4).max(SHORTEST_LEAD);
        let awaits_answers = self.awaits_answers || (self.is_answered_at_once && is_early);
        if awaits_answers && self.open.is_some() {
            return;
        }

        let weights = self.weights();
        if !weights.is_empty() {
            self.weights_pending = true;
            self.unreported = false;
            self.last_copy = copied(&self.view);
            out.push(ValidatorAction::SetWeights(weights));
        }
    }

    /// Whether this is a copier, the others' weights have changed since its last copy, and there is still time.
    fn must_copy_again(&self, window: u64) -> bool {
        let in_time = window..=self.view.next_epoch.saturating_sub(SHORTEST_LEAD);
        self.policy.reads_others()
            && in_time.contains(&self.view.height)
            && copied(&self.view) != self.last_copy
    }

    /// The weights to set now: the current weights or, for a late validator, the weights of an earlier epoch. The list
    /// is empty if there is nothing to set yet. A second call in the same epoch replaces that epoch's entry in
    /// `delayed`.
    fn weights(&mut self) -> Weights {
        let weights = self.policy.weights(&self.view, &self.ratings);
        let late = usize::try_from(self.policy.late).unwrap_or(usize::MAX);
        if late == 0 {
            return weights;
        }

        // Queue this epoch's weights, and return those from `late` epochs ago, without the UIDs that are gone.
        self.delayed.retain(|(epoch, _)| *epoch != self.view.next_epoch);
        self.delayed.push_back((self.view.next_epoch, weights));
        if self.delayed.len() <= late {
            return Vec::new();
        }
        self.delayed.drain(..self.delayed.len() - late - 1);

        let is_registered = |(uid, _): &&(Uid, u16)| self.view.registered_at(*uid).is_some();
        self.delayed[0].1.iter().filter(is_registered).copied().collect()
    }

    /// Notes whether the chain has accepted the weights. Rejected weights are sent again after a pause.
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

/// The largest weight.
const WHOLE: u128 = u16::MAX as u128;

/// The number of rounds over which a miner's score is averaged. A tempo has about five rounds, so weights follow a
/// change in a miner's quality within two epochs.
const MEMORY: u64 = 8;

/// What a validator remembers about one miner.
///
/// The miner's score is the mean of the first `MEMORY` rounds. After that, each new score updates the average:
/// `average += (score - average) / MEMORY`. An improvement thus shows within a few rounds, and one missed round costs
/// little.
///
/// In a *paid* round, the validator asks as a paying customer. Paid rounds also have a separate average, which caps the
/// miner's score. So if a miner gives worse answers to customers, its overall score drops, even if only a few rounds
/// are paid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rating {
    /// The block in which the miner registered.
    pub registered_at: u64,
    /// The number of rounds in which the miner was asked.
    pub rounds: u64,
    /// The number of rounds in which the miner had a score above 0.
    pub answered: u64,
    /// The verdict of the miner's last round.
    pub last: Verdict,
    /// The average, with 16 fraction bits, so that small changes are not lost to rounding.
    average: u64,
    /// Like `rounds` and `average`, for the paid rounds alone.
    paid_rounds: u64,
    paid_average: u64,
}

impl Rating {
    fn new(registered_at: u64) -> Rating {
        Rating {
            registered_at,
            rounds: 0,
            answered: 0,
            last: Verdict::missing(),
            average: 0,
            paid_rounds: 0,
            paid_average: 0,
        }
    }

    /// The average score.
    pub fn score(&self) -> Score {
        // The score is capped at `paid_average + margin`. With few paid rounds, a low average can be bad luck. So the
        // margin starts large and shrinks as more rounds are paid.
        let margin = self.average / self.paid_rounds.clamp(1, MEMORY);
        Score(u16::try_from(self.average.min(self.paid_average + margin) >> 16).unwrap_or(u16::MAX))
    }

    fn record(&mut self, verdict: Verdict, is_paid: bool) {
        let new = u64::from(verdict.score.0) << 16;
        let add = |rounds: &mut u64, average: &mut u64| {
            *rounds += 1;
            let weight = MEMORY.min(*rounds);
            *average = (*average * (weight - 1) + new) / weight;
        };

        add(&mut self.rounds, &mut self.average);
        if is_paid {
            add(&mut self.paid_rounds, &mut self.paid_average);
        }

        self.answered += u64::from(verdict.score > Score::ZERO);
        self.last = verdict;
    }
}

/// What a validator remembers about all miners of its subnet.
#[derive(Clone, Debug, Default)]
pub struct Ratings(BTreeMap<Uid, Rating>);

impl Ratings {
    /// All ratings, by ascending UID.
    pub fn iter(&self) -> impl Iterator<Item = (Uid, &Rating)> {
        self.0.iter().map(|(&uid, rating)| (uid, rating))
    }

    /// The rating of `uid`.
    pub fn get(&self, uid: Uid) -> Option<&Rating> {
        self.0.get(&uid)
    }

    /// Removes every miner whose UID is gone or has a new owner. `present` yields all UIDs in ascending order, each
    /// with its registration block. This runs after every block, so it makes only one pass over `present` and the
    /// ratings.
    fn retain(&mut self, present: impl Iterator<Item = (Uid, u64)>) {
        let mut present = present.peekable();
        self.0.retain(|uid, rating| {
            while present.next_if(|(other, _)| other < uid).is_some() {}
            present.peek() == Some(&(*uid, rating.registered_at))
        });
    }

    /// Adds the verdict of one round.
    pub(super) fn record(&mut self, uid: Uid, registered_at: u64, verdict: Verdict, is_paid: bool) {
        self.0.entry(uid).or_insert_with(|| Rating::new(registered_at)).record(verdict, is_paid);
    }
}

impl Policy {
    /// The weights to set. A miner whose score is 0 is listed with the weight 0. If all weights would be 0, the list is
    /// empty.
    pub(super) fn weights(&self, view: &ValidatorView, ratings: &Ratings) -> Weights {
        let scores = |score: fn(&Rating) -> Score| {
            ratings.iter().map(|(uid, rating)| (uid, score(rating).0)).collect()
        };

        let weights = match &self.report {
            WeightSource::Honest => scores(Rating::score),
            WeightSource::LastRound => scores(|rating| rating.last.score),
            WeightSource::Copied => copied(view),
            WeightSource::Members(members) => everything_to(view, |hotkey| members.contains(hotkey)),
            WeightSource::Itself => view.permitted.map(|me| (me, u16::MAX)).into_iter().collect(),
        };

        let weights = withhold(weights, view.owner, self.withheld);
        if weights.iter().all(|(_, weight)| *weight == 0) { Vec::new() } else { weights }
    }
}

/// The stake-weighted mean of the other validators' weights. Each validator's row is normalized first.
fn copied(view: &ValidatorView) -> Weights {
    let mut sums = BTreeMap::<Uid, u128>::new();
    for row in view.others.iter().filter(|row| Some(row.uid) != view.permitted) {
        let whole = sum(&row.weights);
        for &(uid, weight) in &row.weights {
            let share = (u128::from(weight) * WHOLE).checked_div(whole).unwrap_or(0);
            *sums.entry(uid).or_default() += share * u128::from(row.stake);
        }
    }

    // Scale the sums so that the largest becomes the largest weight.
    let most = sums.values().copied().max().unwrap_or(0);
    // A sum is below 2^16 (share) * 2^64 (stake) * 2^12 (rows), so multiplying it by `WHOLE` fits into 128 bits.
    let scaled = |sum: u128| sum.saturating_mul(WHOLE).checked_div(most).unwrap_or(0);
    sums.into_iter().map(|(uid, sum)| (uid, to_weight(scaled(sum)))).collect()
}

/// Gives the highest weight to each neuron for which `deserves` returns true. All other neurons with an address get the
/// weight 0.
fn everything_to(view: &ValidatorView, deserves: impl Fn(&Hotkey) -> bool) -> Weights {
    let others = view.neurons.iter().filter(|neuron| Some(neuron.uid) != view.permitted);
    others
        .filter(|neuron| neuron.serves || deserves(&neuron.hotkey))
        .map(|neuron| (neuron.uid, if deserves(&neuron.hotkey) { u16::MAX } else { 0 }))
        .collect()
}

/// Gives `percent` of the weight to the subnet's owner.
fn withhold(mut weights: Weights, owner: Option<Uid>, percent: u8) -> Weights {
    let percent = u128::from(percent.min(100));
    let Some(owner) = owner else { return weights };
    if percent == 0 {
        return weights;
    }

    // Normalize the other weights, and scale them down to the remaining percentage.
    weights.retain(|(uid, _)| *uid != owner);
    let whole = sum(&weights);
    for (_, weight) in &mut weights {
        let share = (u128::from(*weight) * WHOLE).checked_div(whole).unwrap_or(0);
        *weight = to_weight(share * (100 - percent) / 100);
    }

    weights.push((owner, to_weight(WHOLE * percent / 100)));
    weights.sort_unstable();
    weights
}

fn sum(weights: &[(Uid, u16)]) -> u128 {
    weights.iter().map(|(_, weight)| u128::from(*weight)).sum()
}

fn to_weight(value: u128) -> u16 {
    u16::try_from(value).unwrap_or(u16::MAX)
}
