//! The split of a subnet's alpha, as the runtime API reports it.

use super::types::structure;
use crate::BlockState;
use taonet_chain::{
    extrinsic::codec::Compact,
    ledger::{emission, subnets},
};
use taonet_subnets::emission::split::as_part;

structure! {
    /// A split, and root's part of it. All parts are in (2^64 - 1)ths.
    "pallet_subtensor::rpc_info::subnet_info" SubnetEmissionWeightsInfo {
        netuid: Compact<u16>, weights: Vec<Compact<u64>>, burn: Compact<u64>, recycle: Compact<u64>,
        owner: Compact<u64>, validator: Compact<u64>, miner: Compact<u64>, root_baseline_share: Compact<u64>,
        root_share: Compact<u64>, created_via_lease: bool,
    }
}

/// How a subnet's alpha emission is split; `None` if the subnet does not exist.
pub(super) fn weights(at: &BlockState<'_>, netuid: u16) -> Option<SubnetEmissionWeightsInfo> {
    if !subnets::exists(at.state, netuid) {
        return None;
    }

    let weights = emission::split(at.state, netuid).parts().map(Compact);
    let [burn, recycle, owner, validator, miner] = weights;
    let baseline = as_part(emission::root_baseline(at.state, netuid));

    Some(SubnetEmissionWeightsInfo {
        netuid: Compact(netuid),
        weights: weights.to_vec(),
        burn,
        recycle,
        owner,
        validator,
        miner,
        root_baseline_share: Compact(baseline),
        // Root's share comes out of the validators' part, so it cannot exceed that part.
        root_share: Compact(baseline.min(validator.0)),
        created_via_lease: false,
    })
}
