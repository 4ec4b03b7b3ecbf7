//! Reads the storage items of the emission gate, the splits, the reservoirs, immature TAO and the pools' tax.
//!
//! Each function is the reader of one item in the table of `items.rs`. `None` makes clients use the item's default. A
//! runtime without these rules shows the defaults, and a split that is derived from the owner's cut.

use super::types::{Clocks, Unmatured};
use crate::BlockState;
use taonet_chain::{
    extrinsic::types::{BoundedVec, FixedU128},
    ledger::{emission, maturity, pool_tax, subnets},
};
use taonet_subnets::emission::maturity::clocks;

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

/// A moment, as subtensor dates immature TAO.
fn moment(block: u64) -> Clocks {
    clocks(block).map(|clock| FixedU128 { bits: clock.to_bits() }).into()
}

/// `SubnetInitialFunding`.
pub(super) fn initial_funding(at: &BlockState<'_>, netuid: u16) -> Option<(u64, Clocks)> {
    let funding = maturity::immature(at.state, netuid).funding;
    Some((super::readers::positive(funding.amount.to_u64())?, moment(funding.block)))
}

/// `FlowUnmatured`. Only lending has covers.
pub(super) fn unmatured(at: &BlockState<'_>, netuid: u16) -> Option<Unmatured> {
    let purchases = maturity::immature(at.state, netuid).purchases;
    let withheld = FixedU128 { bits: purchases.amount.to_bits() };
    let has_pool = netuid != subnets::ROOT && subnets::exists(at.state, netuid);
    has_pool.then(|| Unmatured { last: moment(purchases.block), withheld, ..Unmatured::NONE })
}

/// `PendingPoolLiquidityTax`.
pub(super) fn unreported_tax(at: &BlockState<'_>, netuid: u16) -> Option<(u64, u64, u64)> {
    pool_tax::unreported(at.state, netuid).map(|tax| (tax.since, tax.tao.units(), tax.alpha.units()))
}
