//! The answers of `BetaBasketRuntimeApi`. Subtensor calls a share of a basket *beta*, and its value *NAV*. Under a
//! runtime without baskets, every basket is empty.
//!
//! A basket is the fund into which a root validator's dividends go. It has one holding of stake on each of several
//! subnets, and the validator's stakers own shares of it. Its value is the TAO that selling all holdings would pay.
//! `ledger::baskets` computes all of this; the functions here only read it and rename the fields, for the table in
//! `apis.rs`.

use taonet_chain::{
    AccountId,
    extrinsic::Edition,
    ledger::{
        baskets::{self, Holding},
        stakes,
    },
    state::StateRead,
};
use taonet_subnets::amount::Tao;

taonet_chain::public_types! {
    "pallet_subtensor::rpc_info::basket_info" struct BasketSummary<AccountId = AccountId> {
        hotkey: AccountId, nav_tao: u64, spot_nav_tao: u64, shares: u64, deposited_tao: u64, redeemed_tao: u64,
        holdings: Vec<BasketHolding>
    }
    "pallet_subtensor::rpc_info::basket_info" struct BasketHolding {
        netuid: u16, alpha: u64, spot_tao: u64, realizable_tao: u64
    }
    "pallet_subtensor::rpc_info::basket_info" struct BasketPosition<AccountId = AccountId> {
        hotkey: AccountId, beta: u64, beta_total: u64, nav_tao: u64, value_tao: u64, spot_value_tao: u64
    }
    "pallet_subtensor::rpc_info::basket_info" struct BasketClaimPreview<AccountId = AccountId> {
        hotkey: AccountId, owed_shares: u64, accrued_tao: u64, redeemable_tao: u64, forfeited_tao_est: u64, rows: u32,
        rows_to_sell: u32, dust_rows: u32, swept: u32, flushed_credits: u32
    }
}

/// The value of the holdings at the current prices, without the slippage that a sale would cause.
fn spot(holdings: &[Holding]) -> Tao {
    holdings.iter().fold(Tao::ZERO, |sum, holding| sum.saturating_add(holding.spot))
}

pub(super) fn summary(state: &dyn StateRead, hotkey: AccountId) -> BasketSummary {
    let basket = baskets::basket(state, &hotkey).unwrap_or_default();
    let holdings = baskets::holdings(state, &hotkey);
    let describe = |holding: &Holding| BasketHolding {
        netuid: holding.netuid,
        alpha: holding.alpha.units(),
        spot_tao: holding.spot.units(),
        realizable_tao: holding.value.units(),
    };

    BasketSummary {
        hotkey,
        nav_tao: baskets::value(&holdings).units(),
        spot_nav_tao: spot(&holdings).units(),
        shares: basket.shares,
        deposited_tao: basket.deposited.units(),
        redeemed_tao: basket.redeemed.units(),
        holdings: holdings.iter().map(describe).collect(),
    }
}

/// The baskets that have shares.
pub(super) fn summaries(state: &dyn StateRead) -> Vec<BasketSummary> {
    let active = baskets::baskets(state).into_iter().filter(|(_, basket)| basket.shares > 0);
    let mut hotkeys = Vec::from_iter(active.map(|(hotkey, _)| hotkey));
    if !crate::old_rules::apply(state) {
        hotkeys = super::stakes::in_storage_order(hotkeys);
    }
    hotkeys.into_iter().map(|hotkey| summary(state, hotkey)).collect()
}

/// The netuid, the alpha and the value of each holding.
pub(super) fn holdings(state: &dyn StateRead, hotkey: &AccountId) -> Vec<(u16, u64, u64)> {
    baskets::holdings(state, hotkey)
        .iter()
        .map(|holding| (holding.netuid, holding.alpha.units(), holding.value.units()))
        .collect()
}

/// The shares that a coldkey has in a hotkey's basket, and their value; `None` if it has no shares.
pub(super) fn position(
    state: &dyn StateRead,
    hotkey: AccountId,
    coldkey: &AccountId,
) -> Option<BasketPosition> {
    let basket = baskets::basket(state, &hotkey)?;
    let beta = baskets::owed(state, &hotkey, coldkey).min(basket.shares);
    if beta == 0 {
        return None;
    }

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

/// The positions of a coldkey in all baskets.
pub(super) fn portfolio(state: &dyn StateRead, coldkey: &AccountId) -> Vec<BasketPosition> {
    // Runtime 495 sorts the hotkeys.
    let list =
        if Edition::of(state) < Edition::Runtime608 { baskets::hotkeys_of } else { stakes::staking_hotkeys };
    list(state, coldkey).into_iter().filter_map(|hotkey| position(state, hotkey, coldkey)).collect()
}

/// The hotkey, the shares and their value, for each basket in which a coldkey has shares.
pub(super) fn positions(state: &dyn StateRead, coldkey: &AccountId) -> Vec<(AccountId, u64, u64)> {
    portfolio(state, coldkey)
        .iter()
        .map(|position| (position.hotkey, position.beta, position.value_tao))
        .collect()
}

/// The value of all shares of a coldkey.
pub(super) fn owed(state: &dyn StateRead, coldkey: &AccountId) -> u64 {
    portfolio(state, coldkey).iter().map(|position| position.value_tao).fold(0, u64::saturating_add)
}

/// The value of all baskets.
pub(super) fn total(state: &dyn StateRead) -> u64 {
    summaries(state).iter().map(|summary| summary.nav_tao).fold(0, u64::saturating_add)
}

/// What a coldkey would get if it claimed its shares in a hotkey's basket now.
pub(super) fn preview(
    state: &dyn StateRead,
    hotkey: AccountId,
    coldkey: &AccountId,
) -> Option<BasketClaimPreview> {
    // The plan lists the holdings that the claim would sell, and the dust: those that it would skip, whose value
    // the coldkey forfeits. Subtensor calls a holding a row. `waiting` below lists the dividends not yet settled.
    let plan = baskets::preview(state, &hotkey, coldkey)?;
    let count = |rows: usize| u32::try_from(rows).unwrap_or(u32::MAX);

    let mut preview = BasketClaimPreview {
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
    };
    if crate::old_rules::apply(state) {
        return Some(preview);
    }

    preview.accrued_tao = plan.accrued.units();
    preview.rows_to_sell = count(plan.sales);
    preview.flushed_credits = 0;

    // A claim that would pay less than the threshold sells nothing, and so forfeits nothing.
    if plan.payout.is_zero() {
        preview.rows_to_sell = 0;
    } else if plan.payout < baskets::threshold(state) {
        preview = BasketClaimPreview {
            redeemable_tao: 0,
            forfeited_tao_est: 0,
            rows_to_sell: 0,
            dust_rows: 0,
            ..preview
        };
    }
    Some(preview)
}

pub(super) fn previews(state: &dyn StateRead, coldkey: &AccountId) -> Vec<BasketClaimPreview> {
    baskets::hotkeys_of(state, coldkey)
        .into_iter()
        .filter_map(|hotkey| preview(state, hotkey, coldkey))
        .collect()
}
