//! The reference version of an epoch of Yuma consensus, written to be read. Start at `epoch_in_steps`.
//!
//! Validators score miners with *weights*. An epoch turns the weights into rewards for both, so that a minority of the
//! stake cannot reward its own miners, and so that a validator gains by finding good miners early.
//!
//! A vector has one number for each neuron, by UID. A matrix has a row and a column for each neuron: `[i, j]` is what
//! validator `i` says about miner `j`, or holds in it. To *normalize* numbers is to divide them by their sum. All
//! numbers are fixed-point, and every product and quotient is rounded, so the order of the operations is part of the
//! rules. Lines with `trace` only report intermediate results.
//!
//! Nodes run [`super::epoch`], which is faster and gives the same bits. The two share only their types and the
//! fixed-point operations. The steps are named after the headings of yuma.md, sections 6 to 8.
//!
//! Time and memory grow with the square of the number of neurons. If a row has a UID twice, which the chain never
//! stores, the two versions may differ.

mod arithmetic;
mod liquid;
mod report;
mod sparse;

pub use arithmetic::exp;
pub use {
    arithmetic::{normalized, to_u16},
    liquid::rate as liquid_rate,
};

use ndarray::{Array1, ArrayView1, Axis, Zip};

use super::{Ballot, Output, Params, Row, Step, Subnet, Trace};
use crate::fixed::{I32F32, I64F64, I96F32, U96F32};
use arithmetic::{
    Matrix, ONE, Vector, ZERO, column_sums, divide_columns, from_u16, normalized_columns, normalized_rows,
    row_sums, share, sum, times_rows, times_vector,
};
use sparse::Sparse;

/// One epoch of one mechanism: what [`super::epoch`] must return, and the bonds that it must leave in `given`.
pub fn epoch(subnet: &Subnet, given: &mut [Ballot], block: u64, emission: u64) -> Output {
    epoch_after(&[], subnet, given, block, emission)
}

/// The same for [`super::epoch_after`]. `last` is the previous consensus.
pub(crate) fn epoch_after(
    last: &[u16],
    subnet: &Subnet,
    given: &mut [Ballot],
    block: u64,
    emission: u64,
) -> Output {
    epoch_in_steps(last, subnet, given, block, emission, None, &mut ())
}

/// Computes each miner's consensus from the weights and the active stake.
pub type ConsensusStep<'f> = dyn Fn(&Matrix, &Vector) -> Vector + 'f;

/// The whole epoch. The matrices that `trace` gets are sorted by UID, and have no zeros. `other_rule` replaces the
/// median, for an experiment.
pub fn epoch_in_steps(
    previous_consensus: &[u16],
    subnet: &Subnet,
    given: &mut [Ballot],
    block: u64,
    emission: u64,
    other_rule: Option<&ConsensusStep<'_>>,
    trace: &mut dyn Trace,
) -> Output {
    let params = &subnet.params;
    let mut ballots = given.to_vec();
    ballots.resize(subnet.neurons.len(), Ballot::default());

    // Who votes, and with how much stake?
    let active = activity(params, &ballots, block);
    let (stake_in_rao, stake) = stake(subnet, trace);
    let (permit, new_permit) = permits(subnet, &stake);
    let active_stake = active_stake(&stake, &active, &permit, trace);

    // What is each miner worth?
    let weights = weights_in_force(subnet, &ballots, &permit, trace);
    let consensus = match other_rule {
        None => consensus(params, &weights.values, &active_stake, trace),
        Some(rule) => rule(&weights.values, &active_stake),
    };
    let (clipped, validator_trust) = clipped_weights(&weights.values, &consensus, trace);
    let incentive = incentive(&clipped, &active_stake, trace);

    // Which validators have backed the miners that earn?
    let weights = weights_for_bonds(params, weights, &clipped, trace);
    let old = old_bonds(subnet, &ballots, block);
    let (bonds, dividends) = if params.yuma3 {
        let compared = liquid::compared_consensus(params, previous_consensus, &consensus);
        let bonds = absolute_bonds(params, &weights, old, compared, trace);
        let dividends = absolute_dividends(&bonds.values, &incentive, &active_stake, trace);
        (bonds, dividends)
    } else {
        relative_bonds(params, &weights.values, &old.values, &incentive, &active_stake, trace)
    };

    // What does each neuron earn?
    let shares = emission_shares(&incentive, &dividends, &active_stake, &stake, trace);
    let amount = |share: I32F32| share.convert::<I96F32>().mul(I96F32::from_int(emission)).to_u64();
    let [server_emission, validator_emission, emission] = shares.map(|shares| shares.mapv(amount).to_vec());

    // The bonds are kept for the next epoch. A validator that loses its permit loses its bonds.
    for (uid, (ballot, &has_permit)) in given.iter_mut().zip(&new_permit).enumerate() {
        ballot.bonds = if has_permit { bonds.stored_row(uid) } else { Row::new() };
    }

    Output {
        active: active.to_vec(),
        stake: stake_in_rao.to_vec(),
        stake_weight: stake.mapv(to_u16).to_vec(),
        consensus: consensus.mapv(to_u16).to_vec(),
        incentive: incentive.mapv(to_u16).to_vec(),
        exact_incentive: incentive.to_vec(),
        dividends: dividends.mapv(to_u16).to_vec(),
        validator_trust: validator_trust.mapv(to_u16).to_vec(),
        validator_permit: new_permit.to_vec(),
        emission,
        server_emission,
        validator_emission,
    }
}

/// Whether each neuron has set weights recently. A validator that stops scoring stops voting.
fn activity(params: &Params, ballots: &[Ballot], block: u64) -> Array1<bool> {
    let cutoff = (u64::from(params.activity_cutoff_factor) * u64::from(params.tempo) / 1_000).max(1);
    ballots.iter().map(|ballot| ballot.last_update.saturating_add(cutoff) >= block).collect()
}

/// Each neuron's stake in RAO, and its share of all stake. A stake below the threshold gets no share, unless it is the
/// owner's.
fn stake(subnet: &Subnet, trace: &mut dyn Trace) -> (Array1<u64>, Vector) {
    let Subnet { params, neurons, .. } = subnet;
    let totals =
        neurons.iter().map(|neuron| total_stake(neuron.alpha_stake, neuron.tao_stake, params.tao_weight));
    let totals = Array1::from_iter(totals);
    let counted = Zip::indexed(&totals).map_collect(|uid, &total| {
        if total.to_u64() >= params.stake_threshold || subnet.is_owner(uid) { total } else { I64F64::ZERO }
    });

    let shares = stake_shares(&counted);
    trace.stake_totals(&counted.to_vec());
    report::vectors(trace, [(Step::Stake, &shares)]);
    (totals.mapv(I64F64::to_u64), shares)
}

/// Alpha on the subnet counts in full, and TAO on the root network counts by `tao_weight`.
pub fn total_stake(alpha: u64, tao: u64, tao_weight: u64) -> I64F64 {
    let tao_weight: I64F64 = U96F32::from_ratio(tao_weight, u64::MAX).convert();
    I64F64::from_int(alpha).add(I64F64::from_int(tao).mul(tao_weight))
}

/// Each stake as a share of their sum.
pub fn stake_shares(totals: &Array1<I64F64>) -> Vector {
    let all = totals.iter().copied().fold(I64F64::ZERO, I64F64::add);
    totals.mapv(|total| share(total, all))
}

/// Who may vote in this epoch, and who in the next. The new permits go to the largest stakes, and in a tie to the
/// higher UID. The owner always has a permit.
fn permits(subnet: &Subnet, stake: &Vector) -> (Array1<bool>, Array1<bool>) {
    let n = stake.len();
    let permit = Array1::from_shape_fn(n, |uid| subnet.neurons[uid].validator_permit || subnet.is_owner(uid));

    let new_permit = Array1::from_shape_fn(n, |uid| {
        let ahead = (0..n).filter(|&other| (stake[other], other) > (stake[uid], uid)).count();
        (stake[uid] > ZERO && ahead < usize::from(subnet.params.max_allowed_validators))
            || subnet.is_owner(uid)
    });
    (permit, new_permit)
}

/// Each validator's share of the votes. Only the stake of active neurons with a permit counts.
fn active_stake(
    stake: &Vector,
    active: &Array1<bool>,
    permit: &Array1<bool>,
    trace: &mut dyn Trace,
) -> Vector {
    let votes = active & permit;
    let voting = Zip::from(stake).and(&votes).map_collect(|&stake, &votes| if votes { stake } else { ZERO });
    let active_stake = normalized(&voting);
    report::vectors(trace, [(Step::ActiveStake, &active_stake)]);
    active_stake
}

/// The weights that count. Each row is normalized, so every validator has a total weight of 1 to give.
fn weights_in_force(
    subnet: &Subnet,
    ballots: &[Ballot],
    permit: &Array1<bool>,
    trace: &mut dyn Trace,
) -> Sparse {
    let mut weights = Sparse::read(ballots, |ballot| &ballot.weights);
    // A weight needs a permit, and only the owner may vote for itself.
    weights.retain(|i, j| permit[i] && (i != j || subnet.is_owner(i)));

    // UIDs are reused. A weight from before a miner's registration was meant for the miner that it replaced.
    let registered_at = |j: usize| subnet.neurons[j].registered_at;
    weights.retain(|i, j| ballots[i].last_update > registered_at(j));
    report::matrices(trace, [(Step::WeightsMasked, &weights.values)]);

    // That may also be so while the validator has an unrevealed commit from before the registration.
    if subnet.params.commit_reveal {
        weights.retain(|i, j| ballots[i].oldest_commit.is_none_or(|commit| commit >= registered_at(j)));
    }

    weights.values = normalized_rows(&weights.values);
    report::matrices(trace, [(Step::WeightsNorm, &weights.values)]);
    weights
}

/// For each miner, the highest weight that a share `kappa` of the stake supports. By default, that is half of it.
fn consensus(params: &Params, weights: &Matrix, active_stake: &Vector, trace: &mut dyn Trace) -> Vector {
    let kappa = from_u16(params.kappa);
    let consensus = weights.map_axis(Axis(0), |column| median(column, active_stake, kappa));

    trace.scalar(Step::Kappa, kappa);
    report::vectors(trace, [(Step::Consensus, &consensus)]);
    consensus
}

/// The median of one miner's weights, by stake. It lines up the validators from the lowest weight to the highest, and
/// passes over a minority of `1 - kappa` of the stake. The weight that it then stands at is the median.
pub fn median(weights: ArrayView1<'_, I32F32>, active_stake: &Vector, kappa: I32F32) -> I32F32 {
    // Normalizing the stake again changes only its rounding.
    let stakes = normalized(&active_stake.mapv(|stake| stake.max(ZERO)));
    let minority = sum(&stakes).sub(kappa);

    let voters =
        weights.indexed_iter().filter(|&(i, _)| active_stake.get(i).is_some_and(|&stake| stake > ZERO));
    let mut votes = Vec::from_iter(voters.map(|(i, &weight)| (weight, stakes[i])));
    votes.sort();

    // Walk up from the lowest weight. Once more than the minority is passed, at least `kappa` of the stake gives
    // the miner this weight or more.
    let mut passed = ZERO;
    for &(weight, stake) in &votes {
        passed = passed.add(stake);
        if passed > minority {
            return weight;
        }
    }
    votes.last().map_or(ZERO, |&(highest, _)| highest)
}

/// Cuts every weight down to its miner's consensus. This is the defence against a cabal: what only a minority gives a
/// miner counts for nothing. Also returns each validator's *trust*, which is what is left of its total weight of 1.
fn clipped_weights(weights: &Matrix, consensus: &Vector, trace: &mut dyn Trace) -> (Matrix, Vector) {
    let clipped =
        Zip::from(weights).and_broadcast(consensus).map_collect(|&weight, &consensus| weight.min(consensus));
    let validator_trust = row_sums(&clipped);

    report::matrices(trace, [(Step::WeightsClipped, &clipped)]);
    report::vectors(trace, [(Step::ValidatorTrust, &validator_trust)]);
    (clipped, validator_trust)
}

/// Each miner's share of the miners' emissions. It is the miner's *rank*, normalized: the sum of its clipped weights,
/// each times its validator's stake.
fn incentive(clipped: &Matrix, active_stake: &Vector, trace: &mut dyn Trace) -> Vector {
    let rank = column_sums(&times_rows(clipped, active_stake));
    let incentive = normalized(&rank);

    report::vectors(trace, [(Step::RanksRaw, &rank), (Step::Incentive, &incentive)]);
    incentive
}

/// The weights that bonds follow. With the default penalty of 1 these are the clipped weights, so exaggerating builds
/// no bond. With a penalty of 0 they are the unclipped ones.
fn weights_for_bonds(params: &Params, weights: Sparse, clipped: &Matrix, trace: &mut dyn Trace) -> Sparse {
    let penalty = from_u16(params.bonds_penalty);
    let penalized = Zip::from(&weights.values)
        .and(clipped)
        .map_collect(|&weight, &clipped| weight.add(penalty.mul(clipped.sub(weight))));

    trace.scalar(Step::BondsPenalty, penalty);
    report::matrices(trace, [(Step::WeightsForBonds, &penalized)]);

    if penalty == ZERO || penalty == ONE {
        weights.lowered_to(penalized)
    } else {
        Sparse::positive(penalized)
    }
}

/// The bonds that the last epoch stored. A *bond* is a validator's claim on a miner's success, and follows its weight
/// slowly. A miner that has registered since the last epoch starts without bonds.
fn old_bonds(subnet: &Subnet, ballots: &[Ballot], block: u64) -> Sparse {
    let since = match subnet.last_step_block {
        0 => block.saturating_sub(u64::from(subnet.params.tempo)),
        last => last.saturating_add(1),
    };

    let mut bonds = Sparse::read(ballots, |ballot| &ballot.bonds);
    bonds.retain(|_, j| subnet.neurons[j].registered_at < since);
    bonds
}

/// Moves each bond a part of the way to its target: by default a tenth. So a validator that copies a weight later has
/// the smaller bond for many epochs.
fn moving_average(params: &Params, old: &Matrix, target: &Matrix) -> Sparse {
    let rate = bonds_rate(params);
    let moved = |&old, &target| rate.mul(target).add(ONE.sub(rate).mul(old));
    Sparse::positive(Zip::from(old).and(target).map_collect(moved))
}

/// The part of a bond that each epoch replaces.
fn bonds_rate(params: &Params) -> I32F32 {
    ONE.sub(I64F64::from_ratio(params.bonds_moving_average, 1_000_000).convert())
}

/// The bonds of Yuma 3, which new subnets have. A bond follows the weight alone, so a small validator can build a full
/// bond. With *liquid alpha*, each bond has its own rate, which depends on `liquid_consensus`.
fn absolute_bonds(
    params: &Params,
    weights: &Sparse,
    mut old: Sparse,
    liquid_consensus: Option<Vector>,
    trace: &mut dyn Trace,
) -> Sparse {
    // Bonds are stored as 16-bit integers, in which the largest value stands for 1.
    old.values.mapv_inplace(|stored| stored.div(I32F32::from_int(u16::MAX)));

    let bonds = match liquid_consensus {
        None => moving_average(params, &old.values, &weights.values),
        Some(consensus) => liquid::moving_average(params, &old, weights, &consensus, trace),
    };

    trace.scalar(Step::BondsAlpha, bonds_rate(params));
    report::matrices(trace, [(Step::BondsPrev, &old.values), (Step::BondsEma, &bonds.values)]);
    bonds
}

/// Each validator's share of the validators' emissions under Yuma 3. A miner's incentive is shared among the validators
/// in proportion to their bonds to that miner. What a validator gets from all miners is multiplied by its stake.
fn absolute_dividends(
    bonds: &Matrix,
    incentive: &Vector,
    active_stake: &Vector,
    trace: &mut dyn Trace,
) -> Vector {
    let held = normalized_columns(bonds);
    let worth = times_vector(&held, incentive);

    report::matrices(trace, [(Step::BondsEmaNorm, &held)]);
    report::vectors(trace, [(Step::BondsTimesIncentive, &worth)]);

    normalized(&Zip::from(&worth).and(active_stake).map_collect(|worth, &stake| worth.mul(stake)))
}

/// The bonds and the dividends of Yuma 2. The bonds to a miner are shares that add up to 1, and follow
/// `weight * stake`. A miner's incentive is divided by these shares.
fn relative_bonds(
    params: &Params,
    weights: &Matrix,
    stored: &Matrix,
    incentive: &Vector,
    active_stake: &Vector,
    trace: &mut dyn Trace,
) -> (Sparse, Vector) {
    let backing = times_rows(weights, active_stake);
    let old = normalized_columns(stored);
    let target = normalized_columns(&backing);
    let mut bonds = moving_average(params, &old, &target);

    let held = normalized_columns(&bonds.values);
    let dividends = normalized(&times_vector(&held, incentive));

    // A stored bond has only 16 bits. To use them all, the largest bond to each miner is stored as 1.
    let largest = held.fold_axis(Axis(0), ZERO, |&largest, &bond| largest.max(bond));
    bonds.values = divide_columns(&held, &largest);

    trace.scalar(Step::BondsAlpha, bonds_rate(params));
    report::matrices(trace, [(Step::BondsPrevRaw, stored), (Step::BondsPrev, &old)]);
    report::matrices(trace, [(Step::BondsDelta, &backing), (Step::BondsDeltaNorm, &target)]);
    report::matrices(trace, [(Step::BondsEmaNorm, &held)]);
    (bonds, dividends)
}

/// Each neuron's share of the emission as a miner, as a validator, and in total. Incentive and dividends each add up to
/// 1, so miners and validators get half each. Without usable weights, the active stake earns everything, or all stake
/// if none is active.
fn emission_shares(
    incentive: &Vector,
    dividends: &Vector,
    active_stake: &Vector,
    stake: &Vector,
    trace: &mut dyn Trace,
) -> [Vector; 3] {
    let both =
        Zip::from(incentive).and(dividends).map_collect(|incentive, &dividends| incentive.add(dividends));
    let total = sum(&both);

    let [miner, validator, combined] = if total == ZERO {
        let earning = if sum(active_stake) == ZERO { stake } else { active_stake };
        [Vector::from_elem(stake.len(), ZERO), earning.clone(), earning.clone()]
    } else {
        [incentive, dividends, &both].map(|earned| earned.mapv(|earned| earned.div(total)))
    };

    report::vectors(trace, [(Step::Dividends, dividends), (Step::CombinedShare, &combined)]);
    report::vectors(trace, [(Step::ServerShare, &miner), (Step::ValidatorShare, &validator)]);
    [miner, validator, combined]
}
