//! Compares a participant with the others that were paid in the same epoch, and finds the causes of the difference.
//!
//! A miner is compared with the average paid miner. Stake is compared by its *yield*: its dividends per unit of stake.
//! Each cause is measured against the same average, so a circumstance that everybody shares is never named.

use super::{
    EarnedBy, Neuron,
    causes::{Causes, LOW, Loss, NO_UID},
    paid_as,
    shortfall::{Participant, Role},
};
use crate::{percent, ratio, share_of_u16};
use taonet_chain::{
    AccountId,
    ledger::{children, params, stakes},
};

/// One hotkey's dividends on one kind of stake: alpha on the subnet, or TAO on root.
struct StakeYield {
    /// The alpha that the stake earned.
    got: f64,
    /// What it would have earned at the average yield of all paid stake of this kind.
    expected: f64,
    /// The fraction of the dividends that the validators' takes leave to stakers, on average.
    left_by_takes: f64,
    /// The average dividends per stake weight of the hotkeys that hold this kind of stake.
    of_hotkeys: f64,
}

impl Causes<'_> {
    /// What a miner loses against the average paid miner; `None` if its rewards are not low.
    pub(super) fn losses_of_miner(&self, miner: &Neuron) -> Option<Vec<Loss>> {
        let epoch = self.epoch;
        // The owner's hotkeys have an incentive too, but it is withheld.
        let incentives =
            epoch.payments.iter().filter(|paid| paid.reason == paid_as::INCENTIVE && paid.amount > 0);
        let paid: Vec<&Neuron> = incentives.filter_map(|paid| epoch.neurons.get(paid.uid?)).collect();
        let average = |value: &dyn Fn(&Neuron) -> f64| {
            paid.iter().map(|neuron| value(neuron)).sum::<f64>() / paid.len() as f64
        };

        let average_mined = average(&|neuron| neuron.mined as f64);
        if miner.mined as f64 >= LOW * average_mined {
            return None;
        }

        // `given` is the stake-weighted sum of each miner's weights before clipping, and `rank` is that sum after it.
        let mut given = vec![0.0; epoch.neurons.len()];
        for validator in &epoch.neurons {
            for weight in &validator.weights {
                if let Some(sum) = given.get_mut(weight.uid) {
                    *sum += validator.vote * weight.weight;
                }
            }
        }
        let by_weights = given[miner.uid] / average(&|neuron| given[neuron.uid]);
        let by_clipping = miner.rank / average(&|neuron| neuron.rank) / by_weights;

        let elsewhere =
            |neuron: &Neuron| neuron.mined as f64 - neuron.mined_by_mechanism[epoch.mechanism] as f64;
        let by_other_mechanisms = 1.0 - (average(&elsewhere) - elsewhere(miner)) / average_mined;
        let part_here = 1.0 - average(&elsewhere) / average_mined;

        let clipped = "its highest weights are clipped, because too little stake supports them";
        Some(vec![
            Loss::new(by_weights, "the validators give it less weight").on_part(part_here),
            Loss::new(by_clipping, clipped).on_part(part_here),
            Loss::new(by_other_mechanisms, "it earns less in other mechanisms (see --mechanism)"),
        ])
    }

    /// What the stake with a hotkey loses against the average paid stake; `None` if its yield is not low.
    pub(super) fn losses_of_stake(&self, who: Participant) -> Option<Vec<Loss>> {
        let address = who.hotkey.to_string();
        let own = self.epoch.earned.iter().find(|earned| earned.hotkey == address)?;
        let here = self.stake_yield(own, false);
        let on_root = self.stake_yield(own, true);

        // A validator is judged before its take, and by the kind of stake on which it misses more.
        let is_validator = who.role == Role::Validator;
        let misses_more_on_root = on_root.expected - on_root.got > here.expected - here.got;
        let is_about_root = who.role == Role::RootStaker || is_validator && misses_more_on_root;
        let stake = if is_about_root { &on_root } else { &here };
        let (got, expected) = if is_validator {
            (here.got + on_root.got, here.expected + on_root.expected)
        } else {
            (self.paid(who) as f64, stake.expected * stake.left_by_takes)
        };

        // Rounding can take a millionth of the whole.
        if got + (1 + (self.epoch.pending.total() >> 20)) as f64 >= LOW * expected {
            return None;
        }

        let mut losses = self.losses_of_stake_weight(who.hotkey);
        if is_validator {
            let left = 1.0 - on_root.expected / expected;
            losses.extend(self.off_root(who.hotkey).map(|cause| Loss::new(left, cause)));
        } else {
            losses.extend(self.loss_by_take(who.hotkey, stake.left_by_takes));
        }

        // A hotkey can validate as well as the average one, while those with much of this kind of stake do better.
        let others = "other stakers use hotkeys whose dividends are above average";
        losses.push(Loss::new(self.average_validator(overall_yield) / stake.of_hotkeys, others));
        Some(losses)
    }

    fn stake_yield(&self, own: &EarnedBy, is_root: bool) -> StakeYield {
        let epoch = self.epoch;
        let dividends = |earned: &EarnedBy| if is_root { earned.for_root } else { earned.for_alpha };
        let stake = |earned: &EarnedBy| (if is_root { earned.root_stake } else { earned.alpha_stake }) as f64;
        let paid = || epoch.earned.iter().filter(|earned| dividends(earned) > 0.0);

        let all_dividends: f64 = paid().map(dividends).sum();
        let all_stake = paid().map(stake).sum::<f64>().max(1.0);
        let to_stakers = if is_root { epoch.sums.root } else { epoch.sums.stakers };
        let weighted_yield = |earned: &EarnedBy| {
            let stake_weight = earned.alpha_stake as f64 + epoch.rules.tao_weight * earned.root_stake as f64;
            stake(earned) * earned.dividend as f64 / stake_weight.max(1.0)
        };

        StakeYield {
            got: dividends(own),
            expected: stake(own) * all_dividends / all_stake,
            left_by_takes: to_stakers as f64 / all_dividends,
            of_hotkeys: paid().map(weighted_yield).sum::<f64>() / all_stake,
        }
    }

    /// The stake-weighted average of a value over the validators that earned dividends.
    fn average_validator(&self, value: fn(&Neuron) -> f64) -> f64 {
        let paid = || self.epoch.neurons.iter().filter(|neuron| neuron.validated > 0 && neuron.stake > 0);
        let all_stake: f64 = paid().map(|neuron| neuron.stake as f64).sum();
        paid().map(|neuron| neuron.stake as f64 * value(neuron)).sum::<f64>() / all_stake
    }

    /// What a hotkey loses on the stake weight that it lends to each child key, and on the rest, which it uses itself.
    fn losses_of_stake_weight(&self, hotkey: AccountId) -> Vec<Loss> {
        let name = self.names.of(&hotkey);
        let mut losses = Vec::new();
        let mut own_part = 1.0;

        for (proportion, child) in children::counted_children(self.before, self.epoch.netuid, &hotkey) {
            let part = ratio(proportion, u64::MAX);
            own_part -= part;

            let child_name = self.names.of(&child);
            let lends =
                format!("{name} lends {} of its stake weight to the child key {child_name}", percent(part));
            for loss in self.losses_of_validator(child).into_iter().chain(self.deductions(hotkey, child)) {
                losses.push(Loss::new(loss.left, format!("{lends}, and {}", loss.cause)).on_part(part));
            }
        }

        losses.extend(self.losses_of_validator(hotkey).into_iter().map(|loss| loss.on_part(own_part)));
        losses
    }

    /// What is deducted from the dividends that a child key passes on. Nothing is if both keys have the same owner.
    fn deductions(&self, parent: AccountId, child: AccountId) -> Vec<Loss> {
        let has_dividends = self.neuron(child).is_some_and(|neuron| neuron.validated > 0);
        if !has_dividends || stakes::owner(self.before, &parent) == stakes::owner(self.before, &child) {
            return Vec::new();
        }

        let name = self.names.of(&child);
        let take = share_of_u16(children::take(self.before, self.epoch.netuid, &child));
        let burn = ratio(params::network(self.before).ck_burn, u64::MAX);
        vec![
            Loss::new(1.0 - take, format!("{name} keeps a childkey take of {}", percent(take))),
            Loss::new(
                1.0 - burn,
                format!("ck_burn recycles {} of the dividends on that stake", percent(burn)),
            ),
        ]
    }

    /// What a hotkey loses through its own weights and bonds, against the average paid validator.
    fn losses_of_validator(&self, hotkey: AccountId) -> Vec<Loss> {
        let name = self.names.of(&hotkey);
        let unpaid = |cause: &str| {
            vec![Loss::new(0.0, format!("{name} earns nothing by validating, because {cause}"))]
        };
        let Some(neuron) = self.neuron(hotkey) else { return unpaid(NO_UID) };
        if let Some(cause) = self.why_no_share(neuron) {
            return unpaid(&cause);
        }
        // Under Null consensus, all stake has the same yield.
        if self.epoch.is_null() {
            return Vec::new();
        }

        // Split the loss into that of this mechanism, and that of the others.
        let mut losses = Vec::new();
        let overall = overall_yield(neuron) / self.average_validator(overall_yield);
        let mut left = overall;
        if self.epoch.mechanisms.len() > 1 {
            let yield_here = |other: &Neuron| other.dividends / other.stake as f64;
            left = yield_here(neuron) / self.average_validator(yield_here);
            let elsewhere = overall / if left > 0.0 { left } else { 1.0 };
            losses.push(Loss::new(
                elsewhere,
                format!("{name} earns less in other mechanisms (see --mechanism)"),
            ));
        }

        if let Some(cause) = self.why_silent(neuron) {
            losses.push(Loss::new(left, format!("none of {name}'s weights count, because {cause}")));
            return losses;
        }

        // Clipping explains at most the whole loss, because bonds follow it with a delay. The bonds explain the rest.
        let relative_trust = neuron.validator_trust / self.average_validator(|other| other.validator_trust);
        let by_clipping = relative_trust.max(left).min(1.0);
        let trust = percent(neuron.validator_trust);
        losses.push(Loss::new(
            by_clipping,
            format!("only {trust} of {name}'s weight counts, as the rest exceeded consensus"),
        ));
        losses.push(Loss::new(
            left / by_clipping,
            format!("{name} has smaller bonds with the miners that earned incentive"),
        ));
        losses
    }
}

/// A validator's dividends per stake weight, in all mechanisms together and before it shares them with parent keys.
fn overall_yield(neuron: &Neuron) -> f64 {
    ratio(neuron.validated, neuron.stake)
}
