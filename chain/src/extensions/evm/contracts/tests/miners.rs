//! Checks the functions for Null consensus, collateral, proof of work and liquid alpha's mode.

use super::{ME, World, owners::own_a_subnet};
use crate::{Call, params::ParamId as Id, testing::account};
use taonet_subnets::amount::Alpha;

pub(super) fn choices(world: &mut World) {
    world.precompile = 0x803;
    world.gives("getEpochConsensus(uint16)", 1u16, 0u16);
    world.gives("getNullPruningState(uint16)", 1u16, [0u16; 3]);
    world.gives("getSavedYumaValidatorLimit(uint16)", 1u16, [0u16; 2]);
    own_a_subnet(world);
    let (netuid, hotkey, coldkey) = (4u16, account("//mine"), ME.account());
    let set = |param, value| Call::SetParam { netuid: Some(netuid), param, value };

    world.makes("setEpochConsensus(uint16,uint8)", (netuid, 1u16), &set(Id::epoch_consensus, 1));
    world.gives("getEpochConsensus(uint16)", netuid, 1u16);
    world.gives("getSavedYumaValidatorLimit(uint16)", netuid, (true, 64u16));
    world.makes(
        "trimNullUidsBatch(uint16,uint16)",
        (netuid, 99u16),
        &Call::TrimNullUids { netuid, target: 99 },
    );
    let mode = set(Id::liquid_alpha_consensus_mode, 1);
    world.makes("setLiquidAlphaConsensusMode(uint16,uint8)", (netuid, 1u16), &mode);
    world.gives("getLiquidAlphaConsensusMode(uint16)", netuid, 1u16);
    let work = set(Id::pow_registration_allowed, 1);
    world.makes("setNetworkPowRegistrationAllowed(uint16,bool)", (netuid, true), &work);
    world.gives("getNetworkPowRegistrationAllowed(uint16)", netuid, true);
    let no_burn = set(Id::registration_allowed, 0);
    world.makes("setNetworkRegistrationAllowed(uint16,bool)", (netuid, false), &no_burn);

    world.precompile = 0x805;
    let (ratio, alpha, min_locked) = (2u128 << 64, Alpha::whole(1), Alpha::whole(3));
    world.makes("setCollateralLockShare(uint16,uint16)", (netuid, 9u16), &set(Id::collateral_lock_share, 9));
    world.makes(
        "setCollateralDrainRatio(uint16,uint128)",
        (netuid, ratio),
        &set(Id::collateral_drain_ratio, 2 << 64),
    );
    world.gives("getCollateralConfig(uint16)", netuid, (9u16, ratio));
    let floor = Call::SetMinCollateral { netuid, hotkey, min_locked };
    world.makes("setMinCollateral(uint16,bytes32,uint64)", (netuid, hotkey, min_locked), &floor);
    let entry = (true, 0u64, ratio, min_locked, 0u64);
    world.gives("getMinerCollateral(uint16,bytes32,bytes32)", (netuid, hotkey, coldkey), entry);

    // Subnet 1 has a moving price, at which the missing alpha is bought.
    let (netuid, limit) = (1, u64::MAX);
    let add = Call::AddCollateral { netuid, hotkey, alpha, limit };
    world.makes("addCollateral(uint16,bytes32,uint64,uint64)", (netuid, hotkey, alpha, limit), &add);
    let locked = crate::ledger::collateral::total(&world.chain.state, netuid, &coldkey);
    world.gives("getColdkeyCollateral(uint16,bytes32)", (netuid, coldkey), (locked, vec![hotkey]));
}
