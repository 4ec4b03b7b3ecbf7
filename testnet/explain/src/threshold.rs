//! Advice for a hotkey with too little stake for a validator permit, or below `stake_threshold`. For weights that
//! parameter is a stake weight, and for children it is an amount of TAO.

use super::amount;
use taonet_chain::{
    AccountId,
    ledger::{children, neurons, params},
    state::StateRead,
};

/// An amount that is rounded up to the four decimals that are shown, so that staking it is enough.
fn at_least(units: u64) -> String {
    amount(units.saturating_add(99_999) / 100_000 * 100_000)
}

/// Says how a hotkey's stake weight comes about, and what it lacks for setting weights.
pub(super) fn for_weights(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> String {
    let weight = children::stake_weight(state, netuid, hotkey);
    let (alpha, root) = children::inherited(state, netuid, hotkey);
    let missing = params::network(state).stake_threshold.saturating_sub(weight);

    format!(
        "The hotkey has a stake weight of {} α, which is below stake_threshold. Its stake weight is its {} α on subnet \
         {netuid}, plus tao_weight times its {} τ on root. {}",
        amount(weight),
        amount(alpha.units()),
        amount(root.units()),
        how_to_add(state, netuid, hotkey, missing)
    )
}

/// The stake weight that a hotkey must exceed to get a permit; 0 if one is free. `None` if the subnet gives none.
pub(super) fn weight_to_beat(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<u64> {
    let last = params::subnet(state, netuid).max_allowed_validators.checked_sub(1)?;
    let others = neurons::neurons(state, netuid).into_iter().filter(|neuron| neuron.hotkey != *hotkey);

    let mut weights =
        Vec::from_iter(others.map(|neuron| children::stake_weight(state, netuid, &neuron.hotkey)));
    weights.sort_unstable();
    Some(weights.into_iter().nth_back(last.into()).unwrap_or(0))
}

/// Says what a hotkey lacks for a validator permit.
pub(super) fn for_permit(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> String {
    let Some(rival) = weight_to_beat(state, netuid, hotkey) else {
        return "Only the subnet's owner has a permit, because of max_allowed_validators.".to_owned();
    };

    let weight = children::stake_weight(state, netuid, hotkey);
    if weight < params::network(state).stake_threshold && weight >= rival {
        return for_weights(state, netuid, hotkey);
    }
    if weight > rival {
        return "The hotkey gets its permit in the next epoch.".to_owned();
    }
    if rival == 0 {
        return "A permit is free, and the hotkey gets it in the next epoch if it has any stake.".to_owned();
    }

    format!(
        "At each epoch, permits go to the max_allowed_validators hotkeys with the most stake weight. The last of them \
         has {} α, and this hotkey has {} α. {}",
        amount(rival),
        amount(weight),
        how_to_add(state, netuid, hotkey, (rival - weight).saturating_add(1))
    )
}

/// Says how much stake raises a hotkey's stake weight by `missing`, on the subnet and on root.
fn how_to_add(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, missing: u64) -> String {
    let network = params::network(state);
    let (_, root) = children::inherited(state, netuid, hotkey);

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

    format!("Stake {} α more on the subnet{}.{lends}", at_least(missing), on_root.unwrap_or_default())
}

/// Says what a hotkey needs for having children.
pub(super) fn for_children(state: &dyn StateRead) -> String {
    let needed = amount(params::network(state).stake_threshold);
    format!(
        "Stake more to the hotkey. For child keys, `stake_threshold` is measured in TAO: the hotkey's stake \
         on all subnets must be worth {needed} τ."
    )
}
