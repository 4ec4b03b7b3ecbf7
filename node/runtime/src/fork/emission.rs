//! Copies what the emission stores: the bar of the gate, the splits and the reservoirs.

use super::{params::with_notes, source::Source};
use taonet_chain::{
    Genesis,
    genesis::{GenesisSubnet, extras},
    params::{AddedSubnetParams, ParamId},
};
use taonet_subnets::amount::Tao;

/// The TAO that waits to enter a subnet's pool.
pub(super) fn tao_reservoir(chain: &Source, netuid: u16) -> Tao {
    Tao::new(chain.find_if(|rules| rules.reservoirs, "Swap.BalancerTaoReservoir", &netuid).unwrap_or(0))
}

/// Adds the values of the network and of every subnet.
pub(super) fn add(chain: &Source, genesis: &mut Genesis, forked: u16) {
    let bar = chain.find_if(|rules| rules.emission_gate, "EmissionGateBar", &());
    extras::GATE_BAR.write(&mut genesis.params, bar.unwrap_or(0));
    for subnet in &mut genesis.subnets {
        let netuid = subnet.netuid;
        let alpha = chain.find_if(|rules| rules.reservoirs, "Swap.BalancerAlphaReservoir", &netuid);
        let cut = chain.find_if(|rules| rules.owner_split, "SubnetOwnerCutAccrued", &netuid);
        extras::TAO_RESERVOIR.write(&mut subnet.params, tao_reservoir(chain, netuid).units());
        extras::ALPHA_RESERVOIR.write(&mut subnet.params, alpha.unwrap_or(0));
        extras::OWNER_CUT.write(&mut subnet.params, cut.unwrap_or(0));
        add_split(chain, subnet, netuid == forked);
    }
}

/// A source without splits leaves it to the genesis to convert the owner's cut.
fn add_split(chain: &Source, subnet: &mut GenesisSubnet, is_forked: bool) {
    const NAME: &str = "SubnetEmissionWeights";
    if !chain.has_newer(|rules| rules.owner_split, NAME) {
        return;
    }
    // Naming a part keeps the genesis from converting the cut.
    subnet.params.insert("split_owner".to_owned(), AddedSubnetParams::DEFAULT.split_owner.into());
    let Some(parts) = chain.find::<Vec<u64>>(NAME, &subnet.netuid) else { return };
    let [burn, recycle, owner, validator, miner] = parts[..] else { return chain.refuse(NAME) };
    let ids = [ParamId::split_burn, ParamId::split_recycle, ParamId::split_owner, ParamId::split_validator];
    let values = ids.into_iter().zip([burn, recycle, owner, validator].map(i128::from));
    subnet.params.extend(with_notes(chain, &values.collect()));
    if is_forked && [burn, recycle, owner, validator].into_iter().fold(miner, u64::saturating_add) < u64::MAX
    {
        chain.note(
            "The subnet's split has a part that taonet lacks, such as Gamma. Miners get it here.".to_owned(),
        );
    }
}
