//! Null consensus: the alternative to Yuma in which one validator decides (miners.md section 1).
//!
//! Rules:
//! 1. The *leader* is the neuron with the highest exact stake weight; in a tie, the lowest UID. It has the only permit.
//! 2. The miners' budget is divided by the leader's weights. If none of them counts, all UIDs get equal parts.
//! 3. The budgets of validators and of root are divided by stake weight. Permits, activity and `stake_threshold` do not
//!    matter. If nobody has stake, the miners also get the validators' budget.
//! 4. Each budget is first split among the mechanisms. Every division is exact: its parts add up to the budget.
//! 5. There is no consensus weight and no validator trust, and bonds stay as they are.
//!
//! Read `epochs` first. The chain calls it in place of Yuma's epoch (`chain/src/extensions/null`), with Yuma's input
//! and output types. A subnet has one or more *mechanisms*, each with its own weights; a `Ballot` holds one neuron's
//! weights in one mechanism, and `split` gives each mechanism's part in 65,535ths (`None` for equal parts). `apportion`
//! divides a budget in proportion to shares without a remainder. In `Output`, `server_emission` is the miners' alpha.

#[cfg(any(test, feature = "oracle"))]
pub mod oracle;
#[cfg(test)]
mod tests;

use crate::{
    emission::split::apportion,
    fixed::{I64F64, U64F64},
    yuma::{
        Ballot, Output, Subnet, activity_cutoff,
        matrix::proportion_to_u16,
        mechanisms::{Combined, accumulate, split_emission},
        stake,
    },
};
use std::cmp::Reverse;

/// The most neurons of a subnet with Null consensus, whatever its number of mechanisms. An epoch reads one row of
/// weights for each mechanism, so its work grows only linearly with this number.
pub const MAX_NULL_UIDS: u16 = 2_500;

/// The alpha that an epoch distributes, in RAO.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Budgets {
    /// For miners.
    pub miners: u64,
    /// For the stakers of the subnet's alpha.
    pub validators: u64,
    /// For the stakers on root.
    pub root: u64,
}

impl Budgets {
    /// Half of `emission` for validators, and the rest for miners.
    pub const fn halves(emission: u64) -> Budgets {
        Budgets { miners: emission - emission / 2, validators: emission / 2, root: 0 }
    }

    /// The budgets of each of `count` mechanisms.
    pub fn by_mechanism(self, count: u8, split: Option<&[u16]>) -> Vec<Budgets> {
        let [miners, validators, root] =
            [self.miners, self.validators, self.root].map(|budget| split_emission(budget, count, split));
        let budgets = |((miners, validators), root)| Budgets { miners, validators, root };
        miners.into_iter().zip(validators).zip(root).map(budgets).collect()
    }

    const fn total(self) -> u64 {
        self.miners.saturating_add(self.validators).saturating_add(self.root)
    }
}

/// The most weights in a row. The mechanisms of a subnet share the limit.
pub fn max_weights(mechanisms: u8) -> usize {
    usize::from(MAX_NULL_UIDS / u16::from(mechanisms.max(1)))
}

/// The UID of the leader: the neuron with the highest stake weight. `None` if the subnet has no neurons.
pub fn leader(subnet: &Subnet) -> Option<usize> {
    highest(&stake_weights(subnet))
}

/// The exact stake weight of each neuron: its alpha, plus its TAO on root times the TAO weight.
fn stake_weights(subnet: &Subnet) -> Vec<I64F64> {
    // The stake weight of no alpha and one unit of TAO is the TAO weight itself, rounded as Yuma rounds it.
    let tao_weight = stake::total(0, 1, subnet.params.tao_weight);
    let weigh = |alpha: u64, tao: u64| I64F64::from_int(alpha).add(I64F64::from_int(tao).mul(tao_weight));
    subnet.neurons.iter().map(|neuron| weigh(neuron.alpha_stake, neuron.tao_stake)).collect()
}

/// The UID with the highest stake; in a tie, the lowest one.
fn highest(stakes: &[I64F64]) -> Option<usize> {
    (0..stakes.len()).max_by_key(|&uid| (stakes[uid], Reverse(uid)))
}

/// The weights of the leader that count, with one entry for each UID. As in Yuma, only the subnet's owner can weight
/// itself, and a weight must be newer than the registration of its target.
pub fn counted_weights(subnet: &Subnet, leader: usize, ballot: &Ballot) -> Vec<u16> {
    let is_owner = subnet.owner_uid.map(usize::from) == Some(leader);
    // With commit-reveal, the target must also have been registered when the weights were committed.
    let commit =
        if subnet.params.commit_reveal { ballot.oldest_commit.unwrap_or(u64::MAX) } else { u64::MAX };

    let mut weights = vec![0; subnet.neurons.len()];
    for &(uid, weight) in &ballot.weights {
        let uid = usize::from(uid);
        let Some(registered) = subnet.neurons.get(uid).map(|neuron| neuron.registered_at) else { continue };
        if (uid != leader || is_owner) && registered < ballot.last_update && registered <= commit {
            weights[uid] = weight;
        }
    }
    weights
}

/// Runs the epochs of all mechanisms of a subnet in `block`, with one set of ballots each. Missing ballots count as
/// empty. The function accepts any input.
///
/// ```
/// use taonet_subnets::{null::{Budgets, epochs}, yuma::{Ballot, Neuron, Subnet}};
///
/// let neurons = [300, 100, 0, 0].map(|alpha_stake| Neuron { alpha_stake, ..Neuron::default() });
/// let subnet = Subnet { neurons: neurons.to_vec(), ..Subnet::default() };
/// let leader = Ballot { last_update: 1, weights: vec![(2, 3), (3, 1)], ..Ballot::default() };
///
/// let total = epochs(&subnet, &[vec![leader]], None, 360, Budgets::halves(1_000_000)).total;
/// assert_eq!(total.server_emission, [0, 0, 375_000, 125_000]);
/// assert_eq!(total.validator_emission, [375_000, 125_000, 0, 0]);
/// ```
pub fn epochs(
    subnet: &Subnet,
    mechanisms: &[Vec<Ballot>],
    split: Option<&[u16]>,
    block: u64,
    budgets: Budgets,
) -> Combined {
    // The stakes and the leader are the same in all mechanisms.
    let stakes = stake_weights(subnet);
    let leader = highest(&stakes);
    let count = stakes.len();
    let shared = shared_output(subnet, &stakes, leader);
    let stake_shares: Vec<u128> = stakes.iter().map(|stake| stake.to_bits().unsigned_abs()).collect();
    let has_stake = stake_shares.iter().any(|&share| share > 0);
    let cutoff = activity_cutoff(&subnet.params);
    let parts = budgets.by_mechanism(u8::try_from(mechanisms.len()).unwrap_or(u8::MAX), split);

    let mut combined = Combined::default();
    for (ballots, part) in mechanisms.iter().zip(parts) {
        let Budgets { miners, validators, root } = part;

        // Miners are paid by the leader's weights. If none of them counts, all UIDs get equal parts.
        let counted = leader.and_then(|uid| Some(counted_weights(subnet, uid, ballots.get(uid)?)));
        let weights = counted.filter(|row| row.iter().any(|&weight| weight > 0)).unwrap_or(vec![1; count]);
        let weight_shares: Vec<u128> = weights.iter().map(|&weight| weight.into()).collect();

        // Validators and root are paid by stake. Without any stake, the miners also get the validators' budget.
        let (server_emission, validator_emission) = if has_stake {
            (apportion(miners, &weight_shares), apportion(validators.saturating_add(root), &stake_shares))
        } else {
            (apportion(miners.saturating_add(validators), &weight_shares), vec![0; count])
        };

        let last_update = |uid: usize| ballots.get(uid).map_or(0, |ballot| ballot.last_update);
        let active = (0..count).map(|uid| last_update(uid).saturating_add(cutoff) >= block).collect();

        // A mechanism counts in the combined results with its part of the budget. Without a budget, only the first
        // counts.
        let weight = match budgets.total() {
            0 if combined.parts.is_empty() => U64F64::ONE,
            total => U64F64::from_ratio(part.total(), total),
        };

        let output = Output { active, server_emission, validator_emission, ..shared.clone() };
        // The payments are added as they are; `weight` scales the proportions.
        accumulate(&mut combined.total, &output, weight);
        combined.incentive.push(proportions(&Vec::from_iter(weights.into_iter().map(I64F64::from_int))));
        combined.parts.push(part.total());
    }

    // A neuron's emission is what it gets as a miner plus what it gets as a validator.
    let Output { emission, server_emission, validator_emission, .. } = &mut combined.total;
    *emission = server_emission.iter().zip(validator_emission).map(|(a, b)| a.saturating_add(*b)).collect();
    combined
}

/// The results that are the same in all mechanisms.
fn shared_output(subnet: &Subnet, stakes: &[I64F64], leader: Option<usize>) -> Output {
    let count = stakes.len();
    let owner = subnet.owner_uid.map(usize::from);
    // A stake below the threshold is shown as 0, although it earns dividends.
    let is_shown = |uid: usize| stakes[uid].to_u64() >= subnet.params.stake_threshold || owner == Some(uid);
    let shown = (0..count).map(|uid| if is_shown(uid) { stakes[uid] } else { I64F64::ZERO });

    Output {
        stake: stakes.iter().map(|stake| stake.to_u64()).collect(),
        stake_weight: proportions(&Vec::from_iter(shown)),
        dividends: proportions(stakes),
        validator_permit: (0..count).map(|uid| Some(uid) == leader).collect(),
        consensus: vec![0; count],
        validator_trust: vec![0; count],
        ..Output::default()
    }
}

/// Shares in 65,535ths. They are only shown; no payment depends on them.
fn proportions(values: &[I64F64]) -> Vec<u16> {
    stake::shares(values).into_iter().map(proportion_to_u16).collect()
}

/// The order of the neurons after a trim: entry `i` is the former UID of the neuron that gets UID `i`. `kept` lists the
/// UIDs that stay, ascending. The highest of them fill the gaps, so that all others keep their UIDs.
pub fn fill_gaps(kept: &[u16]) -> Vec<u16> {
    // The UIDs below the new count stay where they are. The others move.
    let (staying, moving) = kept.split_at(kept.partition_point(|&uid| usize::from(uid) < kept.len()));
    let mut moving = moving.iter().copied();
    let holder = |uid: u16| if staying.binary_search(&uid).is_ok() { Some(uid) } else { moving.next() };
    (0..=u16::MAX).take(kept.len()).filter_map(holder).collect()
}
