//! One epoch of Yuma consensus on a subnet. The results match the specification, yuma.md, bit for bit.
//!
//! Each validator publishes a row of weights, with one weight for each neuron that it scores. Once per tempo, an epoch
//! turns all rows into two payments, *incentive* for miners and *dividends* for validators:
//!
//! ```text
//! stake, activity, permits ──► active stake S                          stake.rs
//! weight rows ── masks, normalize ──► W                                masks.rs
//! S, W, kappa ──► consensus C (stake-weighted median per miner)        consensus.rs
//! W clipped at C ──► W̄ ──► rank = incentive I, validator trust         consensus.rs
//! W, W̄, old bonds, S ──► new bonds B ──► dividends D                   bonds.rs
//! I + D ──► shares of the emission ──► payments                        yuma.rs
//! ```
//!
//! Each weight is clipped to the highest value that a majority of the stake supports. Clipping stops a minority from
//! favoring its own miners. Bonds reward validators that recognize good miners early, so a validator that copies the
//! weights of others earns less.
//!
//! Related modules: [`stake`] computes the voting power of a neuron, [`schedule`] decides when an epoch runs,
//! [`mechanisms`] runs one epoch for each mechanism of a subnet, and [`submission`] prepares weights for storage.
//!
//! To learn the algorithm, read the reference version, [`oracle`]. The tests check that both versions agree. This one
//! is faster for five reasons. It reuses one sparse matrix for the weights and the bonds. It overwrites the old bonds
//! with the new ones. It processes a large subnet in ranges of columns. It finds medians with histograms. It uses
//! multiplications instead of repeated divisions by the same number.
//!
//! Comments here cite the steps by their labels in yuma.md. The reference has a function for each:
//!
//! | label | function of the reference | here |
//! |---|---|---|
//! | E1, E2, E3, E4 | `activity`, `stake`, `permits`, `active_stake` | `stake.rs` |
//! | E5 | `weights_in_force` | `masks.rs` |
//! | E6, E7, E8, E9 | `consensus`, `clipped_weights`, `incentive`, `weights_for_bonds` | `consensus.rs` |
//! | 7.1 | `old_bonds`, `moving_average` | `masks.rs`, `bonds.rs` |
//! | 7.2, 7.3 | `relative_bonds`; `absolute_bonds` and `absolute_dividends` | `bonds.rs` |
//! | 7.4 | `liquid::moving_average` | `liquid.rs` |
//! | 8 | `emission_shares` | `yuma.rs` |
//!
//! The chain calls `epoch_after` (`chain/src/ledger/epochs.rs`), and all entry points lead to `epoch_in_parts`. It uses
//! two kinds of index. Columns and most vectors are indexed by UID. Rows, and the vectors in `Validators`, are indexed
//! by validator: only neurons with a permit or bonds have a row, except in a traced epoch. `by_uid` converts the second
//! kind to the first. `Validators::new` moves the bonds out of all ballots, so a ballot that does not get new bonds
//! ends up without any.

mod bonds;
pub mod consensus;
pub mod exp;
mod interface;
pub mod liquid;
mod masks;
pub mod matrix;
pub mod mechanisms;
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
use bonds::Bonds;
use masks::Validators;
use matrix::{normalize, pay, proportion_from_u16, proportion_to_u16, sum};
use stake::Voters;

/// The number of weights in one *part*. A part is a range of columns that the epoch processes together (see
/// `masks.rs`). A matrix of this many weights takes 320 KiB.
const WEIGHTS_PER_PART: usize = 1 << 15;

/// Runs one epoch of one mechanism in `block`, distributing `emission` RAO.
///
/// `ballots` holds each neuron's weights and bonds, indexed by UID. The epoch replaces the bonds by the new ones, which
/// are empty for a neuron without a permit after this epoch. Missing ballots count as empty, and surplus ballots are
/// ignored. The function accepts any input. The caller stores the bonds and the [`Output`], and sets `last_step_block`
/// to `block`.
///
/// ```
/// use taonet_subnets::yuma::{Ballot, Neuron, Params, Subnet, epoch};
///
/// let validator = Neuron { alpha_stake: 1_000, registered_at: 10, validator_permit: true, ..Neuron::default() };
/// let miner = Neuron { registered_at: 20, ..Neuron::default() };
/// let params = Params { commit_reveal: false, ..Params::default() };
/// let subnet = Subnet { params, neurons: vec![validator, miner.clone(), miner], ..Subnet::default() };
/// // The weight of the first miner is three times that of the second.
/// let mut ballots = [Ballot { last_update: 100, weights: vec![(1, 60_000), (2, 20_000)], ..Ballot::default() }];
///
/// let output = epoch(&subnet, &mut ballots, 360, 1_000_000);
/// assert_eq!(output.server_emission, [0, 375_000, 125_000]);
/// assert_eq!(output.validator_emission, [500_000, 0, 0]);
/// assert_eq!(ballots[0].bonds, [(1, 65_535), (2, 65_535)]);
/// ```
pub fn epoch(subnet: &Subnet, ballots: &mut [Ballot], block: u64, emission: u64) -> Output {
    epoch_after(&[], subnet, ballots, block, emission, &mut ())
}

/// Like [`epoch`], but also passes every intermediate result to `trace`.
///
/// Liquid alpha compares the weights with the `previous` consensus, in 65,535ths by UID (miners.md section 4). A
/// missing entry counts as 0. If `previous` is empty, the epoch's own consensus applies.
pub fn epoch_after(
    previous: &[u16],
    subnet: &Subnet,
    ballots: &mut [Ballot],
    block: u64,
    emission: u64,
    trace: &mut dyn Trace,
) -> Output {
    let weights_per_part = if trace.is_enabled() { usize::MAX } else { WEIGHTS_PER_PART };
    epoch_in_parts(previous, subnet, ballots, block, emission, weights_per_part, trace)
}

/// The epoch, with the columns cut into parts of about `weights_per_part` weights. Tracing works only if there is a
/// single part.
fn epoch_in_parts(
    previous: &[u16],
    subnet: &Subnet,
    ballots: &mut [Ballot],
    block: u64,
    emission: u64,
    weights_per_part: usize,
    trace: &mut dyn Trace,
) -> Output {
    // There must be exactly one ballot for each neuron.
    let mut missing = vec![Ballot::default(); subnet.neurons.len().saturating_sub(ballots.len())];
    let mut ballots: Vec<_> = ballots.iter_mut().chain(&mut missing).take(subnet.neurons.len()).collect();

    // Decide who votes and with how much stake, and take the weights that count.
    let voters = Voters::new(subnet, &ballots, block, trace);
    let (validators, stored) = Validators::new(subnet, &mut ballots, &voters, block, weights_per_part, trace);
    let parts = &validators.parts;

    // First pass: find the consensus weight of each miner, clip the weights to it, and add them up by stake.
    let kappa = proportion_from_u16(subnet.params.kappa);
    let mut consensus = Vec::new();
    let mut incentive = Vec::new();
    let mut weights = Rows::default();
    let mut trust = vec![I32F32::ZERO; validators.active_stake.len()];
    for part in parts {
        validators.load_weights(part, &mut weights);
        let medians = consensus::consensus(&weights, &validators.active_stake, part.columns.len(), kappa);
        // A validator's trust is the sum of its weights, each clipped to the consensus.
        weights.add_row_sums(&mut trust, &medians, I32F32::min);
        incentive.extend(consensus::ranks(&weights, &medians, &validators.active_stake));
        consensus.extend(medians);
    }

    // A miner's incentive is its share of all ranks.
    let validator_trust = validators.by_uid(trust);
    trace_consensus(&weights, kappa, &consensus, trace);
    trace.vector(Step::ValidatorTrust, &validator_trust);
    trace.vector(Step::RanksRaw, &incentive);
    normalize(&mut incentive);
    trace.vector(Step::Incentive, &incentive);

    // Second pass: move each validator's bonds towards its weights. Its dividends are its bonds times the
    // incentives.
    let penalty = proportion_from_u16(subnet.params.bonds_penalty);
    trace.scalar(Step::BondsPenalty, penalty);
    let reference = liquid::reference(previous, &consensus);
    let mut bonds = Bonds::new(&subnet.params, stored, &validators.active_stake, &reference, &incentive);
    for part in parts {
        // If there is only one part, `weights` still holds that part's weights from the first loop.
        if parts.len() > 1 {
            validators.load_weights(part, &mut weights);
        }
        consensus::penalize(&mut weights, &consensus[part.columns.clone()], penalty);
        trace.rows(Step::WeightsForBonds, &weights);
        bonds.add(&mut weights, part, trace);
    }
    let (bonds, dividends) = bonds.finish(trace);
    let dividends = validators.by_uid(dividends);

    // Only validators that have a permit after this epoch keep their bonds.
    for (uid, row) in validators.into_uids().zip(bonds).filter(|&(uid, _)| voters.new_permit[uid]) {
        ballots[uid].bonds = row;
    }
    trace.vector(Step::Dividends, &dividends);

    // Turn the shares into amounts.
    let shares = shares(&incentive, &dividends, &voters, trace);
    let [server_emission, validator_emission, emission] =
        shares.map(|shares| shares.iter().map(|&share| pay(share, emission)).collect());

    Output {
        stake_weight: proportions(&voters.stake),
        consensus: proportions(&consensus),
        incentive: proportions(&incentive),
        dividends: proportions(&dividends),
        validator_trust: proportions(&validator_trust),
        exact_incentive: incentive,
        active: voters.active,
        stake: voters.stake_raw,
        validator_permit: voters.new_permit,
        emission,
        server_emission,
        validator_emission,
    }
}

/// Reports the normalized weights, the consensus and the clipped weights to `trace`. The matrix of clipped weights is
/// built only for tracing, because the epoch itself does not need that matrix.
fn trace_consensus(weights: &Rows, kappa: I32F32, consensus: &[I32F32], trace: &mut dyn Trace) {
    trace.rows(Step::WeightsNorm, weights);
    trace.scalar(Step::Kappa, kappa);
    trace.vector(Step::Consensus, consensus);
    if trace.is_enabled() {
        let mut clipped = weights.clone();
        consensus::penalize(&mut clipped, consensus, I32F32::ONE);
        trace.rows(Step::WeightsClipped, &clipped);
    }
}

/// Each neuron's share of the emission as a miner, as a validator, and in total (section 8).
///
/// The shares are `incentive / sum` and `dividends / sum`, where `sum` is the sum of all incentives and dividends. If
/// this sum is 0, there are no usable weights. The emission is then distributed in proportion to active stake. If no
/// stake is active, all stake counts.
fn shares(
    incentive: &[I32F32],
    dividends: &[I32F32],
    voters: &Voters,
    trace: &mut dyn Trace,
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
