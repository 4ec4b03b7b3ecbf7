//! The tax on the pools' liquidity, which is on if `pool_liquidity_tax_bps` is above 0.
//!
//! Rules:
//! 1. The TAO is destroyed, and no longer counts as staked. The alpha leaves the pool and the subnet's issuance.
//! 2. An event reports the sums at the subnet's next epoch, or at its dissolution.

use super::{accounts, blocks, issuance};
use crate::{
    event::Event,
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    pool::Pool,
};

tables! {
    UNREPORTED_TAX: Table<u16, Taxed> = 190, "The tax that a subnet's pool has paid since its last epoch.";
    REPORTED_TAX: Table<u16, Tao> = 192, "The TAO that it has paid before.";
}

/// The tax of one or more blocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Taxed {
    /// The first of these blocks.
    pub since: u64,
    /// The TAO that was destroyed.
    pub tao: Tao,
    /// The alpha that was recycled.
    pub alpha: Alpha,
}

/// The tax that no event has reported yet.
pub fn unreported(state: &dyn StateRead, netuid: u16) -> Option<Taxed> {
    UNREPORTED_TAX.get(state, &netuid)
}

/// All TAO that the tax has taken from a subnet's pool.
pub fn total(state: &dyn StateRead, netuid: u16) -> Tao {
    REPORTED_TAX.read(state, &netuid).saturating_add(unreported(state, netuid).unwrap_or_default().tao)
}

/// Takes one block's tax from `pool`, which the caller must store. Returns `None` if the pool is too small to pay.
pub(crate) fn collect(
    state: &mut Overlay<'_>,
    netuid: u16,
    pool: &mut Pool,
    fraction: U64F64,
    now: u64,
) -> Option<(Tao, Alpha)> {
    let account = accounts::subnet_account(netuid);
    let (tao, alpha) = pool.tax(fraction, accounts::spendable(state, &account))?;

    accounts::withdraw(state, &account, tao).ok()?;
    issuance::destroy(state, tao);
    issuance::unstake(state, tao);
    pool.tao = pool.tao.saturating_sub(tao);
    pool.alpha = pool.alpha.saturating_sub(alpha);

    let mut sums = unreported(state, netuid).unwrap_or(Taxed { since: now, ..Taxed::default() });
    sums.tao = sums.tao.saturating_add(tao);
    sums.alpha = sums.alpha.saturating_add(alpha);
    UNREPORTED_TAX.put(state, &netuid, &sums);
    Some((tao, alpha))
}

/// The event for the tax since the last report, if there was any.
pub(crate) fn report(state: &mut Overlay<'_>, netuid: u16) -> Option<Event> {
    if old_rules::pools::has_no_tax(state) {
        return None;
    }

    let Taxed { since, tao, alpha } = unreported(state, netuid)?;
    let total = total(state, netuid);
    REPORTED_TAX.put(state, &netuid, &total);
    UNREPORTED_TAX.remove(state, &netuid);
    Some(Event::PoolLiquidityTaxed {
        netuid,
        start_block: since,
        end_block: blocks::number(state),
        tao_burned: tao,
        alpha_burned: alpha,
    })
}

/// Removes the total of a dissolved subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    if !old_rules::pools::has_no_tax(state) {
        REPORTED_TAX.remove(state, &netuid);
    }
}
