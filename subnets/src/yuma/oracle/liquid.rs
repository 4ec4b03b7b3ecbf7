//! Liquid alpha in the reference version: each bond moves toward its weight at its own rate.
//!
//! A bond grows fast if the validator's weight is far above the consensus, which rewards a discovery. It shrinks fast
//! if the weight has fallen far below the bond. Otherwise it moves slowly.

use super::{
    arithmetic::{Matrix, ONE, Vector, ZERO, exp, from_u16},
    report,
    sparse::Sparse,
};
use crate::{
    fixed::I32F32,
    yuma::{Params, Step, Trace},
};

/// The consensus that weights are compared with: the `previous` one if the caller has given one, or else the `current`
/// one. `None` means that all bonds move at the same rate: liquid alpha is off, or no miner has a consensus.
pub(super) fn compared_consensus(params: &Params, previous: &[u16], current: &Vector) -> Option<Vector> {
    let stored = |uid: usize| from_u16(previous.get(uid).copied().unwrap_or(0));
    let compared =
        if previous.is_empty() { current.clone() } else { Vector::from_shape_fn(current.len(), stored) };
    (params.liquid_alpha && compared.iter().any(|&weight| weight != ZERO)).then_some(compared)
}

/// The new bonds. Two quirks of subtensor apply. A bond whose miner is not listed in the validator's weights is lost at
/// once. And for the rate, a weight or a bond that is listed after a higher UID counts as 0.
pub(super) fn moving_average(
    params: &Params,
    old: &Sparse,
    weights: &Sparse,
    consensus: &Vector,
    trace: &mut dyn Trace,
) -> Sparse {
    let ordered_weights = weights.without_unsorted();
    let ordered_bonds = old.without_unsorted();

    let mut rates = Matrix::from_elem(old.values.dim(), ZERO);
    let mut bonds = rates.clone();
    for pair @ [_, j] in weights.positions() {
        let rate = rate(params, consensus[j], ordered_weights[pair], ordered_bonds[pair]);
        rates[pair] = rate;
        bonds[pair] = ONE.sub(rate).mul(old.values[pair]).add(rate.mul(weights.values[pair])).min(ONE);
    }

    report::matrices(trace, [(Step::Alphas, &rates)]);
    weights.positive_among_listed(bonds)
}

/// The rate of one bond. It rises from `alpha_low` to `alpha_high` along a sigmoid, which is halfway at distance 1/2.
pub fn rate(params: &Params, consensus: I32F32, weight: I32F32, bond: I32F32) -> I32F32 {
    let low = from_u16(params.alpha_low);
    let high = from_u16(params.alpha_high);
    let slope = I32F32::from_int(params.alpha_sigmoid_steepness).saturating_div(I32F32::from_int(-100));

    let distance = if weight >= bond { weight.sub(consensus) } else { bond.sub(weight) };
    let exponent = slope.mul(distance.clamp(ZERO, ONE).sub(I32F32::from_ratio(1, 2)));
    let sigmoid = ONE.saturating_div(ONE.add(exp(exponent)));
    low.add(sigmoid.mul(high.sub(low))).min(high).max(low)
}
