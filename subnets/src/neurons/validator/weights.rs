//! From the scores of the miners to the weights that a validator sets, according to its policy.

use std::collections::BTreeMap;

use super::ValidatorView;
use crate::neurons::task::{Score, Verdict};
use crate::neurons::{Hotkey, Policy, Report, Uid, Weights};

/// The largest weight.
const WHOLE: u128 = u16::MAX as u128;

/// The number of rounds in an average. A tempo has about five rounds, so that weights follow a change within two
/// epochs.
const MEMORY: u64 = 8;

/// What a validator remembers about one miner.
///
/// Its score is the mean of the first [`MEMORY`] rounds. After that, each new score moves the average by one
/// [`MEMORY`]th of the difference, so that an improvement counts within a few rounds and one missed round costs little.
///
/// Rounds in which the validator asks as a paying customer also have an average of their own, which limits the score.
/// So a miner that gives customers worse answers loses more than these few rounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Standing {
    /// The block in which the miner registered.
    pub registered_at: u64,
    /// The number of rounds in which it was asked.
    pub rounds: u64,
    /// The number of rounds in which it had a score above 0.
    pub answered: u64,
    /// The verdict of its last round.
    pub last: Verdict,
    /// The average, with 16 fraction bits, so that rounding down never stops it.
    average: u64,
    paid_rounds: u64,
    paid_average: u64,
}

impl Standing {
    fn new(registered_at: u64) -> Standing {
        Standing {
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
        // Few paid rounds can be bad luck, so the limit has a margin that shrinks with their number.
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
pub struct Standings(BTreeMap<Uid, Standing>);

impl Standings {
    /// All standings, by ascending UID.
    pub fn iter(&self) -> impl Iterator<Item = (Uid, &Standing)> {
        self.0.iter().map(|(&uid, standing)| (uid, standing))
    }

    /// The standing of `uid`.
    pub fn get(&self, uid: Uid) -> Option<&Standing> {
        self.0.get(&uid)
    }

    /// Removes every miner whose UID is gone or has a new owner. `present` has all UIDs, ascending, with the blocks of
    /// their registration. Both lists are read only once, because this happens after every block.
    pub(super) fn retain(&mut self, present: impl Iterator<Item = (Uid, u64)>) {
        let mut present = present.peekable();
        self.0.retain(|uid, standing| {
            while present.next_if(|(other, _)| other < uid).is_some() {}
            present.peek() == Some(&(*uid, standing.registered_at))
        });
    }

    /// Adds the verdict of one round.
    pub(in crate::neurons) fn record(
        &mut self,
        uid: Uid,
        registered_at: u64,
        verdict: Verdict,
        is_paid: bool,
    ) {
        self.0.entry(uid).or_insert_with(|| Standing::new(registered_at)).record(verdict, is_paid);
    }
}

impl Policy {
    /// The weights to set. They include zeros, which mean "asked and worthless", but are empty if all are zero.
    pub(in crate::neurons) fn weights(&self, view: &ValidatorView, standings: &Standings) -> Weights {
        let scores = |score: fn(&Standing) -> Score| {
            standings.iter().map(|(uid, standing)| (uid, score(standing).0)).collect()
        };
        let weights = match &self.report {
            Report::Honest => scores(Standing::score),
            Report::LastRound => scores(|standing| standing.last.score),
            Report::Copied => copied(view),
            Report::Members(members) => everything_to(view, |hotkey| members.contains(hotkey)),
            Report::Itself => view.permitted.map(|me| (me, u16::MAX)).into_iter().collect(),
        };
        let weights = withhold(weights, view.owner, self.withheld);
        if weights.iter().all(|(_, weight)| *weight == 0) { Vec::new() } else { weights }
    }
}

/// The mean of the other validators' weights, each row normalized and weighted by stake.
fn copied(view: &ValidatorView) -> Weights {
    let mut sums = BTreeMap::<Uid, u128>::new();
    for row in view.others.iter().filter(|row| Some(row.uid) != view.permitted) {
        let whole = sum(&row.weights);
        for &(uid, weight) in &row.weights {
            let share = (u128::from(weight) * WHOLE).checked_div(whole).unwrap_or(0);
            *sums.entry(uid).or_default() += share * u128::from(row.stake);
        }
    }
    let most = sums.values().copied().max().unwrap_or(0);
    // Sums are below 2^16 * 2^64 * 2^12 rows; another 16 bits fit.
    let scaled = |sum: u128| sum.saturating_mul(WHOLE).checked_div(most).unwrap_or(0);
    sums.into_iter().map(|(uid, sum)| (uid, to_weight(scaled(sum)))).collect()
}

/// The highest weight for the neurons that deserve it, and 0 for all others that serve.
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
    let Some(owner) = owner.filter(|_| percent > 0) else { return weights };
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

#[cfg(test)]
mod tests {
    use super::*;

    fn after(scores: &[u16]) -> u16 {
        let mut standing = Standing::new(0);
        for &score in scores {
            standing.record(Verdict::new(Score(score), ""), false);
        }
        standing.score().0
    }

    #[test]
    fn one_bad_paid_round_does_not_limit_the_score_but_two_do() {
        let mut standing = Standing::new(0);
        let scores = [(900, false), (0, true), (0, true)].map(|(score, is_paid)| {
            standing.record(Verdict::new(Score(score), ""), is_paid);
            standing.score().0
        });
        assert_eq!(scores, [900, 450, 150]);
    }

    #[test]
    fn the_average_is_a_mean_first_and_moves_later() {
        assert_eq!(after(&[]), 0);
        assert_eq!(after(&[1_000]), 1_000);
        assert_eq!(after(&[1_000, 2_000, 3_000]), 2_000);
        assert_eq!(after(&[[800; 8].as_slice(), &[0]].concat()), 700, "one missed round costs an eighth");
        assert_eq!(after(&[u16::MAX; 1_000]), u16::MAX, "a perfect miner stays perfect");
        assert_eq!(
            after(&[[u16::MAX; 9].as_slice(), &[0; 200]].concat()),
            0,
            "a dead miner comes down to nothing"
        );
    }
}
