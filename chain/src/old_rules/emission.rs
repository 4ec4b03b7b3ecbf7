//! How the runtimes 425 and 495 rounded alpha, in a block, an epoch, a hotkey's stakes and a basket.

use super::{Change, predates};
use crate::state::StateRead;
use taonet_subnets::{
    amount::Alpha,
    emission::split::{Divided, Split},
    fixed::{I96F32, U96F32},
};

flags! {
    /// Each part of a block's alpha is rounded down, so that it does not matter how many parts there are.
    rounds_parts_down before ExactAlpha;
    /// The split also decides the validators' amounts and the stored emission, and the default split rounds down.
    splits_stored_emission before ExactIncentives;
    /// A share and its pool's denominator are rounded separately, and an emptied pool keeps its shares.
    rounds_shares_apart before ExactShares;
    /// A basket burns the alpha that a pool does not buy.
    burns_unsold_holdings before ExactBaskets;
    /// A holding that is sold for cash counts as claimed.
    counts_cashed_holdings before ExactBaskets;
    /// The fee of a basket's purchase stays in the subnet's account, and counts as the protocol's flow.
    keeps_basket_fees before ExactBaskets;
    /// A dissolution sells the baskets' holdings in the order of their first stakes, and settles no basket.
    dissolves_unsettled_baskets before ExactBaskets;
    /// A call that sells alpha and can change root stake settles the basket before anything else.
    settles_before_sales before ExactBaskets;
}

/// What a split recycles of a block's alpha, if each part is rounded down.
pub(crate) fn recycled(state: &dyn StateRead, split: &Split, emission: Alpha) -> Option<Alpha> {
    predates(state, Change::ExactAlpha).then(|| split.recycled_rounding_down(emission))
}

/// Divides a block's alpha, and rounds each part down.
pub(crate) fn divide(
    state: &dyn StateRead,
    split: &Split,
    emission: Alpha,
    root_baseline: U96F32,
    root_sells: bool,
) -> Option<Divided> {
    predates(state, Change::ExactAlpha)
        .then(|| split.divide_rounding_down(emission, root_baseline, root_sells))
}

/// By how much the watermark of a basket's staker follows a `change` of its root stake: rounded against the staker.
pub(crate) fn watermark_change(state: &dyn StateRead, rate: I96F32, change: i128) -> Option<i128> {
    // `ceil(x)` is `-floor(-x)`.
    let rounded_up = || rate.mul(I96F32::from_int(change.saturating_neg())).floor().saturating_neg();
    predates(state, Change::ExactBaskets).then(rounded_up)
}
