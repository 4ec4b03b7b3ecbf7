//! One consensus epoch of a subnet, bit for bit (yuma.md).
//!
//! Validators publish rows of weights, one number per neuron that they score. Once per tempo, an epoch turns all rows
//! into two payments, *incentive* for miners and *dividends* for validators:
//!
//! ```text
//! stake, activity, permits ──► active stake S                          stake.rs        E1 to E4
//! weight rows ── masks, normalize ──► W                                consensus.rs    E5
//! S, W, kappa ──► consensus C (stake-weighted median per miner)        consensus.rs    E6
//! W clipped at C ──► W̄ ──► rank = incentive I, validator trust         consensus.rs    E7, E8
//! W, W̄, old bonds, S ──► new bonds B ──► dividends D                   bonds.rs        E9, section 7
//! I + D ──► shares of the emission ──► payments                        yuma.rs         section 8
//! ```
//!
//! The consensus limits a minority that gives high weights to its own miners: only what the majority of stake supports
//! counts. Bonds reward validators that recognize good miners early, so that copying the weights of others pays less.
//!
//! Around the epoch: [`stake`] computes the voting power of a neuron, [`schedule`] decides when an epoch runs,
//! [`mechanisms`] runs several in one subnet, and [`submission`] prepares weights for storage.
//!
//! The code differs from the definition only in speed: one sparse matrix becomes W, V and B in turn, medians come from
//! histograms, and divisions by a common divisor become multiplications. The tests compare it with the definition, the
//! `oracle` module.

mod bonds;
pub mod consensus;
mod interface;
pub mod liquid;
pub mod matrix;
pub mod mechanisms;
#[cfg(any(test, feature = "oracle"))]
pub mod oracle;
pub mod schedule;
pub mod stake;
pub mod submission;
#[cfg(test)]
mod tests;

pub use interface::{Ballot, Neuron, Output, Params, Row, Step, Subnet, Trace};
pub use matrix::Rows;
pub use stake::activity_cutoff;

use crate::fixed::I32F32;
use bonds::{BondRule, OldBonds};
use matrix::{normalize, pay, plus, product, proportion_from_u16, proportion_to_u16, sum};
use stake::Voters;

/// Runs one epoch of one mechanism in `block`, distributing `emission` RAO.
///
/// `ballots` are by UID, like the subnet's neurons; missing ones count as empty, and surplus ones are ignored. Every
/// input is valid. The caller stores the [`Output`] and sets `last_step_block` to `block`.
///
/// ```
/// use taonet_subnets::yuma::{Ballot, Neuron, Params, Subnet, epoch};
///
/// let validator = Neuron { alpha_stake: 1_000, registered_at: 10, validator_permit: true, ..Neuron::default() };
/// let miner = Neuron { registered_at: 20, ..Neuron::default() };
/// let params = Params { commit_reveal: false, ..Params::default() };
/// let subnet = Subnet { params, neurons: vec![validator, miner.clone(), miner], ..Subnet::default() };
/// // The weight of the first miner is three times that of the second.
/// let ballot = Ballot { last_update: 100, weights: vec![(1, 60_000), (2, 20_000)], ..Ballot::default() };
///
/// let output = epoch(&subnet, &[ballot], 360, 1_000_000);
/// assert_eq!(output.server_emission, [0, 375_000, 125_000]);
/// assert_eq!(output.validator_emission, [500_000, 0, 0]);
/// ```
pub fn epoch(subnet: &Subnet, ballots: &[Ballot], block: u64, emission: u64) -> Output {
    epoch_traced(subnet, ballots, block, emission, &mut ())
}

/// [`epoch`], which also passes every intermediate result to `trace`.
pub fn epoch_traced(
    subnet: &Subnet,
    ballots: &[Ballot],
    block: u64,
    emission: u64,
    trace: &mut impl Trace,
) -> Output {
    let n = subnet.neurons.len();
    let missing = Ballot::default();
    let ballots: Vec<&Ballot> = (0..n).map(|uid| ballots.get(uid).unwrap_or(&missing)).collect();
    let voters = Voters::new(subnet, &ballots, block, trace);

    let mut weights = consensus::in_force(subnet, &ballots, &voters.permit, trace);
    let kappa = proportion_from_u16(subnet.params.kappa);
    let consensus = consensus::consensus(&weights, &voters.active_stake, n, kappa);
    trace.scalar(Step::Kappa, kappa);
    trace.vector(Step::Consensus, &consensus);

    let (validator_trust, incentive) =
        apply_consensus(subnet, &mut weights, &consensus, &voters.active_stake, trace);

    let old = OldBonds::new(subnet, &ballots, block);
    let rule = BondRule { subnet, voters: &voters, consensus: &consensus, incentive: &incentive };
    let (bonds, dividends) = rule.apply(weights, &old, trace);
    trace.vector(Step::Dividends, &dividends);

    let shares = shares(&incentive, &dividends, &voters, trace);
    let [server_emission, validator_emission, emission] =
        shares.map(|shares| shares.iter().map(|&share| pay(share, emission)).collect());
    Output {
        stake_weight: proportions(&voters.stake),
        consensus: proportions(&consensus),
        incentive: proportions(&incentive),
        dividends: proportions(&dividends),
        validator_trust: proportions(&validator_trust),
        bonds,
        active: voters.active,
        stake: voters.stake_raw,
        validator_permit: voters.new_permit,
        emission,
        server_emission,
        validator_emission,
    }
}

/// Returns the validator trust, which is the sum of each row of clipped weights (E7), and I: for each neuron, the
/// clipped weights times the stake behind them, as a share of the sum (E8).
///
/// Turns W into V, the weights that make bonds (E9). Without a penalty these are the weights themselves, with the full
/// one the clipped weights.
fn apply_consensus(
    subnet: &Subnet,
    weights: &mut Rows,
    consensus: &[I32F32],
    active_stake: &[I32F32],
    trace: &mut impl Trace,
) -> (Vec<I32F32>, Vec<I32F32>) {
    if trace.is_enabled() {
        let mut clipped = weights.clone();
        clipped.0.iter_mut().for_each(|row| consensus::clip(row, consensus, |_, _| ()));
        trace.rows(Step::WeightsClipped, &clipped);
    }
    let penalty = proportion_from_u16(subnet.params.bonds_penalty);
    let (mut trust, mut ranks) = (Vec::new(), vec![I32F32::ZERO; consensus.len()]);
    for (row, &stake) in weights.0.iter_mut().zip(active_stake) {
        let mut supported = I32F32::ZERO;
        let mut count = |j: usize, clipped| {
            supported = plus(supported, clipped);
            ranks[j] = plus(ranks[j], product(stake, clipped));
        };
        if penalty == I32F32::ONE {
            consensus::clip(row, consensus, count);
        } else {
            row.pairs().for_each(|(j, weight)| count(j, weight.min(consensus[j])));
            if penalty != I32F32::ZERO {
                consensus::interpolate(row, consensus, penalty);
            }
        }
        trust.push(supported);
    }
    trace.vector(Step::ValidatorTrust, &trust);
    trace.vector(Step::RanksRaw, &ranks);
    normalize(&mut ranks);
    trace.vector(Step::Incentive, &ranks);
    trace.scalar(Step::BondsPenalty, penalty);
    trace.rows(Step::WeightsForBonds, weights);
    (trust, ranks)
}

/// Each neuron's share of the emission as a miner, as a validator, and in total (section 8).
///
/// These are incentive and dividends over their common sum. If that is 0, there are no usable weights, and the emission
/// follows the active stake or, without any, all stake.
fn shares(
    incentive: &[I32F32],
    dividends: &[I32F32],
    voters: &Voters,
    trace: &mut impl Trace,
) -> [Vec<I32F32>; 3] {
    let mut combined: Vec<I32F32> = incentive.iter().zip(dividends).map(|(i, &d)| i.add(d)).collect();
    let total = sum(&combined);
    let shares = if total == I32F32::ZERO {
        let nobody_votes = sum(&voters.active_stake) == I32F32::ZERO;
        let stake = if nobody_votes { &voters.stake } else { &voters.active_stake };
        [vec![I32F32::ZERO; stake.len()], stake.clone(), stake.clone()]
    } else {
        normalize(&mut combined);
        let part = |values: &[I32F32]| values.iter().map(|value| value.div(total)).collect();
        [part(incentive), part(dividends), combined]
    };
    for (step, share) in
        [Step::ServerShare, Step::ValidatorShare, Step::CombinedShare].into_iter().zip(&shares)
    {
        trace.vector(step, share);
    }
    shares
}

fn proportions(values: &[I32F32]) -> Vec<u16> {
    values.iter().map(|&value| proportion_to_u16(value)).collect()
}
