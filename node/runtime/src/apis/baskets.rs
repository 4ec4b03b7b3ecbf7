//! The answers of `BetaBasketRuntimeApi`. The public network calls a share of a basket *beta*, and its value *NAV*.
//! Under a runtime without baskets, every basket is empty.

use taonet_chain::{
    AccountId,
    ledger::baskets::{self, Holding},
    state::StateRead,
};
use taonet_subnets::amount::Tao;

taonet_chain::public_types! {
    "pallet_subtensor::rpc_info::basket_info" struct BasketSummary {
        hotkey: AccountId, nav_tao: u64, spot_nav_tao: u64, shares: u64, deposited_tao: u64, redeemed_tao: u64,
        holdings: Vec<BasketHolding>
    }
    "pallet_subtensor::rpc_info::basket_info" struct BasketHolding {
        netuid: u16, alpha: u64, spot_tao: u64, realizable_tao: u64
    }
    "pallet_subtensor::rpc_info::basket_info" struct BasketPosition {
        hotkey: AccountId, beta: u64, beta_total: u64, nav_tao: u64, value_tao: u64, spot_value_tao: u64
    }
    "pallet_subtensor::rpc_info::basket_info" struct BasketClaimPreview {
        hotkey: AccountId, owed_shares: u64, accrued_tao: u64, redeemable_tao: u64, forfeited_tao_est: u64, rows: u32,
        rows_to_sell: u32, dust_rows: u32, swept: u32, flushed_credits: u32
    }
}

fn spot(holdings: &[Holding]) -> Tao {
    holdings.iter().fold(Tao::ZERO, |sum, holding| sum.saturating_add(holding.spot))
}

pub(super) fn summary(state: &dyn StateRead, hotkey: AccountId) -> BasketSummary {
    let basket = baskets::basket(state, &hotkey).unwrap_or_default();
    let holdings = baskets::holdings(state, &hotkey);
    let holding = |one: &Holding| BasketHolding {
        netuid: one.netuid,
        alpha: one.alpha.units(),
        spot_tao: one.spot.units(),
        realizable_tao: one.value.units(),
    };
    BasketSummary {
        hotkey,
        nav_tao: baskets::value(&holdings).units(),
        spot_nav_tao: spot(&holdings).units(),
        shares: basket.shares,
        deposited_tao: basket.deposited.units(),
        redeemed_tao: basket.redeemed.units(),
        holdings: holdings.iter().map(holding).collect(),
    }
}

/// The baskets that have shares.
pub(super) fn summaries(state: &dyn StateRead) -> Vec<BasketSummary> {
    let active = baskets::baskets(state).into_iter().filter(|(_, basket)| basket.shares > 0);
    active.map(|(hotkey, _)| summary(state, hotkey)).collect()
}

/// The netuid, the alpha and the value of each holding.
pub(super) fn holdings(state: &dyn StateRead, hotkey: &AccountId) -> Vec<(u16, u64, u64)> {
    baskets::holdings(state, hotkey)
        .iter()
        .map(|one| (one.netuid, one.alpha.units(), one.value.units()))
        .collect()
}

pub(super) fn position(
    state: &dyn StateRead,
    hotkey: AccountId,
    coldkey: &AccountId,
) -> Option<BasketPosition> {
    let basket = baskets::basket(state, &hotkey)?;
    let beta =
        Some(baskets::owed(state, &hotkey, coldkey).min(basket.shares)).filter(|shares| *shares > 0)?;
    let holdings = baskets::holdings(state, &hotkey);
    let value = baskets::value(&holdings);
    Some(BasketPosition {
        hotkey,
        beta,
        beta_total: basket.shares,
        nav_tao: value.units(),
        value_tao: basket.part(value, beta).units(),
        spot_value_tao: basket.part(spot(&holdings), beta).units(),
    })
}

pub(super) fn portfolio(state: &dyn StateRead, coldkey: &AccountId) -> Vec<BasketPosition> {
    baskets::hotkeys_of(state, coldkey)
        .into_iter()
        .filter_map(|hotkey| position(state, hotkey, coldkey))
        .collect()
}

/// The hotkey, the shares and their value, for each basket in which a coldkey has shares.
pub(super) fn positions(state: &dyn StateRead, coldkey: &AccountId) -> Vec<(AccountId, u64, u64)> {
    portfolio(state, coldkey).iter().map(|one| (one.hotkey, one.beta, one.value_tao)).collect()
}

/// The value of all shares of a coldkey.
pub(super) fn owed(state: &dyn StateRead, coldkey: &AccountId) -> u64 {
    portfolio(state, coldkey).iter().map(|one| one.value_tao).fold(0, u64::saturating_add)
}

/// The value of all baskets.
pub(super) fn total(state: &dyn StateRead) -> u64 {
    summaries(state).iter().map(|one| one.nav_tao).fold(0, u64::saturating_add)
}

pub(super) fn preview(
    state: &dyn StateRead,
    hotkey: AccountId,
    coldkey: &AccountId,
) -> Option<BasketClaimPreview> {
    let plan = baskets::preview(state, &hotkey, coldkey)?;
    let count = |rows: usize| u32::try_from(rows).unwrap_or(u32::MAX);
    Some(BasketClaimPreview {
        hotkey,
        owed_shares: plan.shares,
        accrued_tao: plan.payout.saturating_add(plan.forfeited).units(),
        redeemable_tao: plan.payout.units(),
        forfeited_tao_est: plan.forfeited.units(),
        rows: count(plan.sold.len() + plan.dust.len()),
        rows_to_sell: count(plan.sold.len()),
        dust_rows: count(plan.dust.len()),
        swept: count(plan.cashed),
        flushed_credits: count(baskets::waiting(state, &hotkey).len()),
    })
}

pub(super) fn previews(state: &dyn StateRead, coldkey: &AccountId) -> Vec<BasketClaimPreview> {
    baskets::hotkeys_of(state, coldkey)
        .into_iter()
        .filter_map(|hotkey| preview(state, hotkey, coldkey))
        .collect()
}
