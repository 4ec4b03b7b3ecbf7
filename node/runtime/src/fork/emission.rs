//! Copies the emission state of a subnet: how its alpha is split among the participants, and the amounts that wait in
//! its reservoirs.

use super::{effect::Effect, flow, params::texts, source::Source};
use taonet_chain::{
    genesis::{GenesisSubnet, Spelled},
    ledger::emission::check_copied_split,
    params::{AddedSubnetParams, ParamId},
};
use taonet_subnets::{
    emission::split::{Split, WHOLE},
    values,
};

/// Adds the values to the subnet.
pub(super) fn add(source: &Source, subnet: &mut GenesisSubnet) {
    let netuid = subnet.netuid;
    let tao = source.find_if(|rules| rules.reservoirs, "Swap.BalancerTaoReservoir", &netuid);
    let alpha = source.find_if(|rules| rules.reservoirs, "Swap.BalancerAlphaReservoir", &netuid);
    let cut = source.find_if(|rules| rules.owner_split, "SubnetOwnerCutAccrued", &netuid);

    subnet.emission.tao_reservoir = Spelled::new(tao.unwrap_or(0));
    subnet.emission.alpha_reservoir = Spelled::new(alpha.unwrap_or(0));
    subnet.emission.owner_cut = Spelled::new(cut.unwrap_or(0));

    flow::add_immature(source, subnet);
    add_split(source, subnet);
}

/// Copies the subnet's emission split. If the source has no splits, the genesis later derives one from the owner's cut.
fn add_split(source: &Source, subnet: &mut GenesisSubnet) {
    const NAME: &str = "SubnetEmissionWeights";
    if !source.has_newer(|rules| rules.owner_split, NAME) {
        return;
    }

    // If any part of the split is set, the genesis does not derive the split from the owner's cut.
    subnet.params.insert("split_owner".to_owned(), AddedSubnetParams::DEFAULT.split_owner.into());

    let Some(parts) = source.find::<Vec<u64>>(NAME, &subnet.netuid) else { return };
    let [burn, recycle, owner, validator, miner] =
        std::array::from_fn(|index| parts.get(index).copied().unwrap_or(0));

    // The source may have further recipients, which taonet does not model. Their parts are burned.
    let unmodelled = [burn, recycle, owner, validator, miner].into_iter().fold(WHOLE, u64::saturating_sub);
    let burn = burn.saturating_add(unmodelled);

    // The miners get whatever the other parts leave.
    let miners_part = [burn, recycle, owner, validator].into_iter().fold(WHOLE, u64::saturating_sub);

    let split = Split::from_parts([burn, recycle, owner, validator, miners_part]);
    if check_copied_split(source.runtime(), &split).is_err() {
        let clause = "its emission split is outside the allowed limits; the fork uses the default";
        return source.note_on(subnet.netuid, Effect::Rewards, clause);
    }

    let ids = [ParamId::split_burn, ParamId::split_recycle, ParamId::split_owner, ParamId::split_validator];
    let values = ids.into_iter().zip([burn, recycle, owner, validator].map(i128::from));
    subnet.params.extend(texts(source, Some(subnet.netuid), &values.collect()));
    if source.runtime().has_gamma_part() {
        subnet.emission.split_gamma = Spelled::new(unmodelled);
    }

    // The other subnets pay nobody anyway.
    if unmodelled > 0 && subnet.netuid == source.forked.get() {
        let part = values::show_percent(unmodelled, WHOLE);
        let clause = format!(
            "its emission split gives {part} to recipients that taonet does not model, such as Gamma; the fork burns \
             that share"
        );
        source.note_on(subnet.netuid, Effect::Nothing, clause);
    } else if miner > miners_part {
        source.note_change(
            subnet.netuid,
            Effect::Rewards,
            "the miners' share of its emission",
            miner,
            miners_part,
        );
    }
}
