//! The functions for what a subnet can choose: Null consensus, collateral, proof of work, and the consensus of liquid
//! alpha. Under runtime 425 the reads give the defaults, and the writes revert.

use super::set;
use crate::{
    AccountId, Call,
    ledger::{added_params, collateral, neurons, null},
    params::ParamId as Id,
};
use taonet_subnets::amount::Alpha;

functions! { state, value, caller;
    0x803 {
        read "getEpochConsensus(uint16)" (netuid) => null::consensus(state, netuid) as u16;
        read "getNullPruningState(uint16)" (netuid) => null::trim_target(state, netuid)
            .map_or((false, 0, 0), |target| (true, target, neurons::count(state, netuid) as u64));
        read "getSavedYumaValidatorLimit(uint16)" (netuid) => null::saved_validators(state, netuid)
            .map_or((false, 0), |limit| (true, limit));
        read "getLiquidAlphaConsensusMode(uint16)" (netuid)
            => u16::from(added_params::subnet(state, netuid).liquid_alpha_consensus_mode);
        write "setEpochConsensus(uint16,uint8)" (netuid, new: u8) => set(netuid, Id::epoch_consensus, new);
        write "setLiquidAlphaConsensusMode(uint16,uint8)" (netuid, new: u8)
            => set(netuid, Id::liquid_alpha_consensus_mode, new);
        write "setNetworkPowRegistrationAllowed(uint16,bool)" (netuid, new: bool)
            => set(netuid, Id::pow_registration_allowed, new);
        write "trimNullUidsBatch(uint16,uint16)" (netuid, target) => Call::TrimNullUids { netuid, target };
    }
    0x805 {
        read "getCollateralConfig(uint16)" (netuid) => {
            let values = added_params::subnet(state, netuid);
            (values.collateral_lock_share, values.collateral_drain_ratio)
        };
        read "getColdkeyCollateral(uint16,bytes32)" (netuid, coldkey: AccountId) => {
            let hotkeys = collateral::of_coldkey(state, netuid, &coldkey).into_iter().map(|(hotkey, _)| hotkey);
            (collateral::total(state, netuid, &coldkey), Vec::from_iter(hotkeys))
        };
        read "getMinerCollateral(uint16,bytes32,bytes32)" (netuid, hotkey: AccountId, coldkey: AccountId)
            => collateral::collateral(state, netuid, &hotkey, &coldkey).map_or_else(Default::default, |entry| {
                (true, entry.locked, entry.drain_ratio.to_bits(), entry.min_locked, entry.earned)
            });
        write "addCollateral(uint16,bytes32,uint64,uint64)" (netuid, hotkey, alpha: u64, limit)
            => Call::AddCollateral { netuid, hotkey, alpha: Alpha::new(alpha), limit };
        write "setMinCollateral(uint16,bytes32,uint64)" (netuid, hotkey, floor: u64)
            => Call::SetMinCollateral { netuid, hotkey, min_locked: Alpha::new(floor) };
        write "setCollateralLockShare(uint16,uint16)" (netuid, new: u16) => set(netuid, Id::collateral_lock_share, new);
        write "setCollateralDrainRatio(uint16,uint128)" (netuid, new: u128)
            => set(netuid, Id::collateral_drain_ratio, i128::try_from(new).unwrap_or(i128::MAX));
    }
}
