//! Stake weight, activity and validator permits: which neurons vote, and with how much stake (yuma.md section 4, and
//! steps E1 to E4 of section 6).

use super::matrix::normalize;
use super::{Ballot, Neuron, Params, Step, Subnet, Trace};
use crate::fixed::{I32F32, I64F64, U96F32};

/// The stake of a key after inheritance, in RAO. This is the key's own stake `base`, minus what its children get, plus
/// what it gets from its parents. Each entry of `from_parents` holds a parent's own stake and the proportion that this
/// parent passes to the key. Proportions are in units of `1 / (2^64 - 1)`.
///
/// ```
/// use taonet_subnets::yuma::stake::inherited;
///
/// let half = u64::MAX / 2;
/// assert_eq!(inherited(1_000, &[half], &[(500, u64::MAX)]), 1_000); // minus 500, plus 500
/// ```
pub fn inherited(base: u64, to_children: &[u64], from_parents: &[(u64, u64)]) -> u64 {
    let part = |stake: u64, p| U96F32::from_int(stake).mul(U96F32::from_ratio(p, u64::MAX));
    let given = to_children.iter().fold(U96F32::ZERO, |sum, &p| sum.add(part(base, p)));
    let received = from_parents.iter().fold(U96F32::ZERO, |sum, &(stake, p)| sum.add(part(stake, p)));
    U96F32::from_int(base).sub(given).add(received).to_u64()
}

/// The exact stake weight in alpha: `alpha + tao * tao_weight`, where `tao_weight` is first rounded to 32 fraction
/// bits.
pub fn total(alpha: u64, tao: u64, tao_weight: u64) -> I64F64 {
    weigher(tao_weight)(alpha, tao)
}

/// [`total`] as a function of alpha and TAO, so that `tao_weight` is converted only once for many neurons.
fn weigher(tao_weight: u64) -> impl Fn(u64, u64) -> I64F64 {
    let weight: I64F64 = U96F32::from_ratio(tao_weight, u64::MAX).convert();
    move |alpha, tao| I64F64::from_int(alpha).add(I64F64::from_int(tao).mul(weight))
}

/// Divides each total by the sum of all totals, and floors the quotient to 32 fraction bits. All shares are 0 if the
/// sum is 0.
///
/// A share below 2^-32 becomes 0 and counts as no stake.
pub fn shares(totals: &[I64F64]) -> Vec<I32F32> {
    let sum = totals.iter().fold(I64F64::ZERO, |sum, &total| sum.add(total));
    totals.iter().map(|total| total.div(sum).convert()).collect()
}

/// The neurons of a subnet as voters; one element per UID.
pub(super) struct Voters {
    /// Whether the neuron has set weights recently enough.
    pub(super) active: Vec<bool>,
    /// The stake weight in whole RAO, before `stake_threshold` is applied.
    pub(super) stake_raw: Vec<u64>,
    /// The share of all stake weight, after `stake_threshold` is applied.
    pub(super) stake: Vec<I32F32>,
    /// Whether the neuron may vote in this epoch.
    pub(super) permit: Vec<bool>,
    /// Whether the neuron keeps bonds and may vote in the next epoch.
    pub(super) new_permit: Vec<bool>,
    /// The stake of active neurons with a permit, normalized.
    pub(super) active_stake: Vec<I32F32>,
}

impl Voters {
    pub(super) fn new(subnet: &Subnet, ballots: &[&mut Ballot], block: u64, trace: &mut dyn Trace) -> Self {
        let Subnet { params, neurons, .. } = subnet;
        let cutoff = activity_cutoff(params);
        let active: Vec<bool> =
            ballots.iter().map(|ballot| is_active(ballot.last_update, cutoff, block)).collect();

        // A stake weight below the threshold counts as 0, except for the subnet's owner.
        let weigh = weigher(params.tao_weight);
        let weight = |neuron: &Neuron| weigh(neuron.alpha_stake, neuron.tao_stake);
        let mut totals: Vec<I64F64> = neurons.iter().map(weight).collect();
        let stake_raw: Vec<u64> = totals.iter().map(|total| total.to_u64()).collect();
        for (uid, total) in totals.iter_mut().enumerate() {
            if stake_raw[uid] < params.stake_threshold && !subnet.is_owner(uid) {
                *total = I64F64::ZERO;
            }
        }
        let stake = shares(&totals);
        trace.stake_totals(&totals);
        trace.vector(Step::Stake, &stake);

        // This epoch uses the permits of the previous one. The largest stakes get the next permits, and the owner
        // always has one.
        let mut permit: Vec<bool> = neurons.iter().map(|neuron| neuron.validator_permit).collect();
        let mut new_permit = top_k_nonzero(&stake, usize::from(params.max_allowed_validators));
        if let Some(owner) = subnet.owner_uid.map(usize::from).filter(|&uid| uid < permit.len()) {
            permit[owner] = true;
            new_permit[owner] = true;
        }

        // Only active neurons with a permit vote.
        let votes = |uid: usize| if active[uid] && permit[uid] { stake[uid] } else { I32F32::ZERO };
        let mut active_stake: Vec<I32F32> = (0..stake.len()).map(votes).collect();
        normalize(&mut active_stake);
        trace.vector(Step::ActiveStake, &active_stake);
        Self { active, stake_raw, stake, permit, new_permit, active_stake }
    }
}

/// The number of blocks for which a neuron stays active after it sets weights. The result is at least 1.
pub fn activity_cutoff(params: &Params) -> u64 {
    (u64::from(params.activity_cutoff_factor) * u64::from(params.tempo) / 1_000).max(1)
}

/// Whether a neuron that last set weights at `last_update` is active at `block`. The neuron is still active at exactly
/// `last_update + cutoff`.
pub(super) fn is_active(last_update: u64, cutoff: u64, block: u64) -> bool {
    last_update.saturating_add(cutoff) >= block
}

/// Marks the `k` largest non-zero values. Among equal values the **higher** UID wins.
fn top_k_nonzero(values: &[I32F32], k: usize) -> Vec<bool> {
    let mut chosen: Vec<bool> = values.iter().map(|&value| value != I32F32::ZERO).collect();
    if values.len() > k {
        // Move the smallest values to the front, without sorting them, and unmark those.
        let mut order: Vec<usize> = (0..values.len()).collect();
        order.select_nth_unstable_by_key(values.len() - k - 1, |&uid| (values[uid], uid));
        for &uid in &order[..values.len() - k] {
            chosen[uid] = false;
        }
    }
    chosen
}
