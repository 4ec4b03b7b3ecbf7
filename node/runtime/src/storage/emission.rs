//! Reads the storage items of the emission gate, the splits and the reservoirs.
//!
//! Each function is the reader of one item in the table of `items.rs`. `None` makes clients use the item's default. A
//! runtime without these rules shows the defaults, and a split that is derived from the owner's cut.

use crate::BlockState;
use taonet_chain::{
    extrinsic::types::{BoundedVec, FixedU128},
    ledger::{emission, subnets},
};

/// `EmissionGateBar`.
pub(super) fn bar(at: &BlockState<'_>, (): ()) -> Option<FixedU128> {
    Some(FixedU128 { bits: emission::gate_bar(at.state).to_bits() })
}

/// `SubnetEmissionWeights`: how the subnet's alpha is split among burn, recycling, owner, validators and miners.
pub(super) fn split(at: &BlockState<'_>, netuid: u16) -> Option<BoundedVec<u64>> {
    subnets::exists(at.state, netuid).then(|| BoundedVec(emission::split(at.state, netuid).parts().to_vec()))
}

pub(super) fn owner_cut_accrued(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    Some(emission::owner_cut_accrued(at.state, netuid)?.units())
}

pub(super) fn tao_reservoir(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    super::readers::positive(emission::reservoir(at.state, netuid).tao.units())
}

pub(super) fn alpha_reservoir(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    super::readers::positive(emission::reservoir(at.state, netuid).alpha.units())
}

pub(super) fn alpha_issuance(at: &BlockState<'_>, netuid: u16) -> Option<u64> {
    subnets::exists(at.state, netuid).then(|| emission::alpha_issuance(at.state, netuid).units())
}
