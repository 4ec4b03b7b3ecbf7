//! Advice for a hotkey below `stake_threshold`. For weights that parameter is a stake weight, and for children it is an
//! amount of TAO.

use super::amount;
use taonet_chain::{
    AccountId,
    ledger::{children, params},
    state::StateRead,
};

/// An amount that is rounded up to the four decimals that are shown, so that staking it is enough.
fn at_least(units: u64) -> String {
    amount(units.saturating_add(99_999) / 100_000 * 100_000)
}

/// Says how a hotkey's stake weight comes about, and what it lacks for setting weights.
pub(super) fn for_weights(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> String {
    let network = params::network(state);
    let weight = children::stake_weight(state, netuid, hotkey);
    let (alpha, root) = children::inherited(state, netuid, hotkey);
    let missing = network.stake_threshold.saturating_sub(weight);

    // Convert what is missing to TAO on root. `tao_weight` is a fraction with 64 bits, and can be 0.
    let on_root = ((u128::from(missing) + 1) << 64).checked_div(network.tao_weight.into());
    let on_root = on_root.and_then(|tao| u64::try_from(tao).ok()).map(|tao| {
        let all = at_least(tao.saturating_add(root.units()));
        format!(", or {} τ more on root, for a total of {all} τ", at_least(tao))
    });

    let lends = if children::counted_children(state, netuid, hotkey).is_empty() {
        ""
    } else {
        " Stake that the hotkey lends to its child keys does not count, and part of any new stake would \
         be lent too."
    };

    format!(
        "The hotkey has a stake weight of {} α, which is below stake_threshold. Its stake weight is its {} α on subnet \
         {netuid}, plus tao_weight times its {} τ on root. Stake {} α more on the subnet{}.{lends}",
        amount(weight),
        amount(alpha.units()),
        amount(root.units()),
        at_least(missing),
        on_root.unwrap_or_default()
    )
}

/// Says what a hotkey needs for having children.
pub(super) fn for_children(state: &dyn StateRead) -> String {
    let needed = amount(params::network(state).stake_threshold);
    format!(
        "Stake more to the hotkey. For child keys, `stake_threshold` is measured in TAO: the hotkey's stake \
         on all subnets must be worth {needed} τ."
    )
}
