//! A literal, slow implementation of a Null epoch with one mechanism, as miners.md defines it. Every number of a neuron
//! is computed from scratch. This is the test oracle and the baseline of the benchmark.

use super::Budgets;
use crate::{
    fixed::{I32F32, I64F64, U96F32},
    yuma::{Ballot, Output, Subnet},
};
use ruint::aliases::U256;

/// Runs one epoch. `ballots` must have one entry for each neuron, and a row must not contain a UID twice.
pub fn epoch(subnet: &Subnet, ballots: &[Ballot], block: u64, budgets: Budgets) -> Output {
    let Subnet { params, neurons, owner_uid, .. } = subnet;
    let uids = || 0..neurons.len();
    let is_owner = |i: usize| *owner_uid == Some(i as u16);
    let tao_weight: I64F64 = U96F32::from_ratio(params.tao_weight, u64::MAX).convert();
    let stake: Vec<I64F64> = (neurons.iter())
        .map(|neuron| {
            I64F64::from_int(neuron.alpha_stake).add(I64F64::from_int(neuron.tao_stake).mul(tao_weight))
        })
        .collect();

    // The leader: nobody has more stake, and no lower UID has as much.
    let leader = uids().find(|&i| uids().all(|j| stake[j] <= stake[i]));

    // The leader's weights, without those that do not count. If none is left, all neurons get the same weight.
    let weight = |j: usize| {
        let i = leader?;
        let ballot = &ballots[i];
        let registered = neurons[j].registered_at;
        let (_, weight) = ballot.weights.iter().find(|(uid, _)| usize::from(*uid) == j)?;
        let is_hidden =
            params.commit_reveal && ballot.oldest_commit.is_some_and(|commit| registered > commit);
        let is_removed = (i == j && !is_owner(i)) || registered >= ballot.last_update || is_hidden;
        (!is_removed).then_some(I64F64::from_int(*weight))
    };
    let mut weights: Vec<I64F64> = uids().map(|j| weight(j).unwrap_or(I64F64::ZERO)).collect();
    if weights.iter().all(|&weight| weight == I64F64::ZERO) {
        weights.fill(I64F64::ONE);
    }

    // Miners are paid by weight, and validators and root by stake. Without stake, miners get the validators' budget.
    let (for_miners, for_stake) = if stake.iter().any(|&stake| stake > I64F64::ZERO) {
        (budgets.miners, budgets.validators + budgets.root)
    } else {
        (budgets.miners + budgets.validators, 0)
    };
    let mined = divide(for_miners, &weights);
    let validated = divide(for_stake, &stake);

    // The results that are only shown.
    let cutoff = (u64::from(params.activity_cutoff_factor) * u64::from(params.tempo) / 1_000).max(1);
    let is_small = |i: usize| stake[i].to_u64() < params.stake_threshold && !is_owner(i);
    Output {
        active: uids().map(|i| ballots[i].last_update + cutoff >= block).collect(),
        stake: stake.iter().map(|stake| stake.to_u64()).collect(),
        stake_weight: proportions(&Vec::from_iter(
            uids().map(|i| if is_small(i) { I64F64::ZERO } else { stake[i] }),
        )),
        consensus: vec![0; neurons.len()],
        incentive: proportions(&weights),
        dividends: proportions(&stake),
        validator_trust: vec![0; neurons.len()],
        validator_permit: uids().map(|i| leader == Some(i)).collect(),
        emission: uids().map(|i| mined[i] + validated[i]).collect(),
        server_emission: mined,
        validator_emission: validated,
        ..Output::default()
    }
}

/// UID `i` gets `floor(B * c(i) / T) - floor(B * c(i - 1) / T)`, where `c(i)` is the sum of the shares up to `i`.
fn divide(budget: u64, shares: &[I64F64]) -> Vec<u64> {
    let sum = |count: usize| shares[..count].iter().map(|share| U256::from(share.to_bits())).sum::<U256>();
    let total = sum(shares.len());
    let given = |count: usize| (U256::from(budget) * sum(count)).checked_div(total).unwrap_or(U256::ZERO);
    (0..shares.len()).map(|i| (given(i + 1) - given(i)).to()).collect()
}

/// Each value's share of their sum, in 65,535ths.
fn proportions(values: &[I64F64]) -> Vec<u16> {
    let total = values.iter().fold(I64F64::ZERO, |sum, &value| sum.add(value));
    let share = |value: &I64F64| value.div(total).convert::<I32F32>();
    values.iter().map(|value| share(value).mul(I32F32::from_int(u16::MAX)).to_u16()).collect()
}
