//! Copies what the emission stores for a subnet: its split and its reservoirs.

use super::{effect::Effect, params::texts, source::Source};
use taonet_chain::{
    genesis::{GenesisSubnet, extras},
    params::{AddedSubnetParams, ParamId},
};
use taonet_subnets::{
    emission::split::{Split, WHOLE},
    values,
};

/// Adds the values to the subnet's parameters.
pub(super) fn add(chain: &Source, subnet: &mut GenesisSubnet) {
    let netuid = subnet.netuid;
    let tao = chain.find_if(|rules| rules.reservoirs, "Swap.BalancerTaoReservoir", &netuid);
    let alpha = chain.find_if(|rules| rules.reservoirs, "Swap.BalancerAlphaReservoir", &netuid);
    let cut = chain.find_if(|rules| rules.owner_split, "SubnetOwnerCutAccrued", &netuid);
    extras::TAO_RESERVOIR.write(&mut subnet.params, tao.unwrap_or(0));
    extras::ALPHA_RESERVOIR.write(&mut subnet.params, alpha.unwrap_or(0));
    extras::OWNER_CUT.write(&mut subnet.params, cut.unwrap_or(0));
    add_split(chain, subnet);
}

/// A source without splits leaves it to the genesis to convert the owner's cut.
fn add_split(chain: &Source, subnet: &mut GenesisSubnet) {
    const NAME: &str = "SubnetEmissionWeights";
    if !chain.has_newer(|rules| rules.owner_split, NAME) {
        return;
    }
    // Naming a part keeps the genesis from converting the cut.
    subnet.params.insert("split_owner".to_owned(), AddedSubnetParams::DEFAULT.split_owner.into());
    let Some(parts) = chain.find::<Vec<u64>>(NAME, &subnet.netuid) else { return };
    let [burn, recycle, owner, validator, miner] =
        std::array::from_fn(|index| parts.get(index).copied().unwrap_or(0));
    // Nobody gets the parts that taonet lacks.
    let lacking = [burn, recycle, owner, validator, miner].into_iter().fold(WHOLE, u64::saturating_sub);
    let burn = burn.saturating_add(lacking);
    let rest = [burn, recycle, owner, validator].into_iter().fold(WHOLE, u64::saturating_sub);
    if Split::from_parts([burn, recycle, owner, validator, rest]).check_copy().is_err() {
        let clause = "its split breaks the limits of a split; the fork has the default";
        return chain.note_on(subnet.netuid, Effect::Pay, clause);
    }
    let ids = [ParamId::split_burn, ParamId::split_recycle, ParamId::split_owner, ParamId::split_validator];
    let values = ids.into_iter().zip([burn, recycle, owner, validator].map(i128::from));
    subnet.params.extend(texts(chain, Some(subnet.netuid), &values.collect()));
    if lacking > 0 {
        let part = values::show_percent(lacking, WHOLE);
        let clause =
            format!("its split gives {part} to what taonet lacks, such as Gamma; that part is burned here");
        chain.note_on(subnet.netuid, Effect::Nothing, clause);
    } else if miner > rest {
        chain.note_change(subnet.netuid, Effect::Pay, "the miners' part of its split", miner, rest);
    }
}
