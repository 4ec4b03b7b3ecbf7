//! Runs an author's function in place of the median of Yuma consensus.
//!
//! The function works with floats, which the chain's crates do not have. So this module converts its input and output,
//! and the rest of the epoch is that of the reference version.

use ndarray::{Array1, Array2};
use std::{collections::BTreeMap, sync::Arc};
use taonet_chain::{
    ledger::epochs::{self, Earnings},
    state::Overlay,
};
use taonet_subnets::{amount::Alpha, fixed::I32F32};

/// Computes each miner's consensus from the weights and the stake.
pub(super) type Rule = Arc<dyn Fn(&Array2<f64>, &Array1<f64>) -> Array1<f64> + Send + Sync>;

/// The bits of the fixed-point number 1.
const ONE: f64 = I32F32::ONE.to_bits() as f64;

/// The rules of the subnets that have their own, by netuid.
#[derive(Clone, Default)]
pub(super) struct OwnRules(pub(super) BTreeMap<u16, Rule>);

impl OwnRules {
    pub(super) fn run_epoch(
        &self,
        state: &mut Overlay<'_>,
        netuid: u16,
        block: u64,
        emission: Alpha,
    ) -> Vec<Earnings> {
        let Some(rule) = self.0.get(&netuid) else { return epochs::run(state, netuid, block, emission) };
        epochs::run_with(state, netuid, block, emission, Some(&|weights, stake| apply(rule, weights, stake)))
    }
}

fn apply(rule: &Rule, weights: &Array2<I32F32>, stake: &Array1<I32F32>) -> Array1<I32F32> {
    let to_float = |number: I32F32| number.to_bits() as f64 / ONE;
    let consensus = rule(&weights.mapv(to_float), &stake.mapv(to_float));

    assert!(
        consensus.len() == stake.len() && consensus.iter().all(|weight| *weight >= 0.0),
        "the consensus function must return a non-negative number for each of the {} neurons, not {consensus}",
        stake.len()
    );
    // No weight is above 1, so a higher consensus would clip nothing either.
    consensus.mapv(|weight| I32F32::from_bits((weight.min(1.0) * ONE).round() as i64))
}
