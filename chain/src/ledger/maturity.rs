//! The immature TAO of each pool, which lowers its subnet's share of the emission.
//!
//! Rules:
//! 1. The TAO with which a user creates a subnet starts immature. The pools of a genesis are mature.
//! 2. So does the TAO that buys stake, without the pool's fee. The emission and the price of a registration do not.
//! 3. A sale takes its proceeds from the immature TAO of purchases first. Burning or recycling stake takes its value.

use super::{added_params, blocks, subnets::ROOT};
use crate::{
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::{
    amount::Tao,
    emission::maturity::{Discounting, Maturing},
    fixed::U64F64,
};

tables! {
    IMMATURE: Table<u16, Immature> = 189, "The TAO in a subnet's pool that is still maturing.";
}

/// The two parts of a pool's immature TAO.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Immature {
    /// What the subnet's creation put into the pool.
    pub funding: Maturing,
    /// What purchases put in, less what sales took out.
    pub purchases: Maturing,
}

impl Immature {
    /// The RAO that are immature at block `now`.
    pub fn at(&self, now: u64) -> U64F64 {
        self.funding.left_at(now).add(self.purchases.left_at(now))
    }
}

/// The immature TAO of a subnet's pool.
pub fn immature(state: &dyn StateRead, netuid: u16) -> Immature {
    IMMATURE.read(state, &netuid)
}

/// The network's settings for the discount of moving prices.
pub fn discounting(state: &dyn StateRead) -> Discounting {
    let values = added_params::network(state);
    Discounting {
        lambda: U64F64::from_bits(values.flow_price_maturity_lambda),
        half_depth: Tao::new(values.flow_price_liquidity_k),
    }
}

/// Notes the TAO with which a subnet is created.
pub(crate) fn note_funding(state: &mut Overlay<'_>, netuid: u16, tao: Tao) {
    update(state, netuid, tao, |immature| &mut immature.funding, U64F64::add);
}

/// Notes TAO that has bought stake.
pub(crate) fn note_purchase(state: &mut Overlay<'_>, netuid: u16, tao: Tao) {
    update(state, netuid, tao, |immature| &mut immature.purchases, U64F64::add);
}

/// Notes the TAO that stake has been sold for, or was worth when it was destroyed.
pub(crate) fn note_sale(state: &mut Overlay<'_>, netuid: u16, tao: Tao) {
    update(state, netuid, tao, |immature| &mut immature.purchases, U64F64::sub);
}

/// Combines what is left of one part with `tao`, unless that is zero or the pool is root's.
fn update(
    state: &mut Overlay<'_>,
    netuid: u16,
    tao: Tao,
    part: fn(&mut Immature) -> &mut Maturing,
    combine: fn(U64F64, U64F64) -> U64F64,
) {
    if tao.is_zero() || netuid == ROOT || old_rules::pools::has_only_mature_tao(state) {
        return;
    }

    let now = blocks::number(state);
    let mut immature = immature(state, netuid);
    let part = part(&mut immature);
    *part = Maturing { amount: combine(part.left_at(now), U64F64::from_int(tao.units())), block: now };
    put(state, netuid, &immature);
}

pub(crate) fn put(state: &mut Overlay<'_>, netuid: u16, immature: &Immature) {
    IMMATURE.put_or_remove(state, &netuid, immature);
}

/// Removes the entry of a dissolved subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    if !old_rules::pools::has_only_mature_tao(state) {
        IMMATURE.remove(state, &netuid);
    }
}
