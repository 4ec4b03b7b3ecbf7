//! Adding, removing, burning and recycling stake (staking.md sections 3, 4, 6 and 9).
//!
//! Staking is a trade: TAO buys the subnet's token, *alpha*, from the subnet's pool, and unstaking sells it again. A
//! [`Position`] names one stake by its coldkey, hotkey and subnet. A *nominator* stakes to a hotkey that it does not
//! own, and such a hotkey is a *delegate*.
//!
//! `dispatch.rs` calls these functions, and undoes their writes if they fail. This file has the checks. The trades are
//! in `ledger/pools.rs`: `stake_into_subnet` and `unstake_from_subnet` move the TAO, change the pool and the stake, and
//! keep the records of root dividends in step. They assume that the trade has been checked. A purchase never spends
//! the existential deposit, so it can stake slightly less than the checked amount.
//!
//! A limit price is in RAO per whole alpha. `DEFAULT_BUY_LIMIT` and `DEFAULT_SELL_LIMIT` apply if a call names none.
//! Root's pool is `Mechanism::Stable`, where one alpha is always one TAO. All other pools are `Mechanism::Dynamic`.
//!
//! Rules:
//! 1. A trade is simulated before anything moves. Its checks run in the same order as in subtensor.
//! 2. With a limit price, a call first computes how much it can trade within the limit. If that computation fails, its
//!    error takes precedence over the later checks.
//! 3. If a nominator unstakes and the remaining stake is below the minimum nomination, the remaining stake is sold too,
//!    unless it is locked or cannot be sold.
//! 4. A caller can protect a trade with a limit price or a minimum amount to receive. This matters because the author
//!    of a block can move the price by trading first.
//! 5. Recycled alpha is subtracted from the subnet's `alpha_out`, and can be emitted again. Burned alpha still counts
//!    in `alpha_out`, but belongs to nobody.

use super::prelude::*;
use crate::{
    call::stake_flow::Limit,
    ledger::{baskets, burned, collateral},
};
use taonet_subnets::pool::{MAX_INPUT_RATIO, Mechanism, swap_fee};

/// The most stakes that `unstake_all` and `unstake_all_alpha` try to sell.
const MAX_UNSTAKED: usize = 16;

/// The pool of a subnet and its pricing. If the subnet does not exist, returns an empty pool with a price of 1.
pub(crate) fn market(state: &dyn StateRead, netuid: u16) -> (Pool, Pricing) {
    let pool =
        subnets::state_of(state, netuid).map_or(Pool::stable(Tao::ZERO, Alpha::ZERO), |subnet| subnet.pool);
    (pool, pools::pricing(state, netuid))
}

/// Whether `amount` is more than the pool accepts as the input of one trade.
fn is_too_large(pool: &Pool, amount: u64, reserve: u64) -> bool {
    pool.mechanism == Mechanism::Dynamic && amount > reserve.saturating_mul(MAX_INPUT_RATIO)
}

pub(crate) fn min_stake(state: &dyn StateRead) -> Tao {
    Tao::new(params::network(state).min_stake)
}

/// The minimum amount that `add_stake` accepts on a subnet: the minimum stake plus the pool's fee for staking it.
pub fn least_stake(state: &dyn StateRead, netuid: u16) -> Tao {
    let (pool, pricing) = market(state, netuid);
    let min_stake = min_stake(state);
    let fee = match pool.quote_buy(min_stake, DEFAULT_BUY_LIMIT, pricing) {
        Ok(trade) => trade.fee,
        Err(_) => Tao::new(swap_fee(min_stake.units(), pricing.fee_rate)),
    };
    min_stake.saturating_add(fee)
}

/// Stakes TAO of the position's coldkey.
pub(super) fn add_stake(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Tao,
    limit: Option<Limit>,
) -> CallResult {
    buy_stake(state, block, position, amount, limit).map(|(_, event)| vec![event])
}

/// Like [`add_stake`], but also returns the alpha that was bought.
pub(crate) fn buy_stake(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Tao,
    limit: Option<Limit>,
) -> Result<(Alpha, Event), CallError> {
    let amount = check_add(state, &position, amount, limit)?;
    if limit.is_some() {
        become_delegate(state, &position);
    }

    let terms = Terms::up_to(limit.map_or(DEFAULT_BUY_LIMIT, |limit| limit.price));
    pools::stake_into_subnet(state, block, position, amount, terms)
}

/// Makes the hotkey a delegate if the coldkey does not own it.
pub(super) fn become_delegate(state: &mut Overlay<'_>, position: &Position) {
    if stakes::owner(state, &position.hotkey) != Some(position.coldkey) {
        stakes::become_delegate(state, &position.hotkey);
    }
}

/// Checks that the stake can be added, and returns the amount that will be staked.
pub(crate) fn check_add(
    state: &dyn StateRead,
    position: &Position,
    amount: Tao,
    limit: Option<Limit>,
) -> Result<Tao, CallError> {
    let Position { coldkey, hotkey, netuid } = *position;
    let (pool, pricing) = market(state, netuid);
    let is_too_large = is_too_large(&pool, amount.units(), pool.tao.units());
    ensure(!is_too_large, CallError::InsufficientLiquidity)?;

    // The most TAO that can be traded before the price passes the limit.
    let max = match limit {
        Some(limit) => pool.max_buy(limit.price, pricing)?,
        None => Tao::MAX,
    };

    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    ensure(params::subnet(state, netuid).subtoken_enabled, CallError::SubtokenDisabled)?;
    ensure(amount >= least_stake(state, netuid), CallError::AmountTooLow)?;

    let may_be_partial = limit.is_none_or(|limit| limit.allow_partial);
    ensure(may_be_partial || amount <= max, CallError::SlippageTooHigh)?;
    let amount = amount.min(max);
    ensure(accounts::balance(state, &coldkey) >= amount, CallError::NotEnoughBalanceToStake)?;
    ensure(stakes::owner(state, &hotkey).is_some(), CallError::HotKeyAccountNotExists)?;

    // Simulate the trade. It must buy some alpha, and the hotkey's share pool must be able to issue shares for it.
    let trade = pool.quote_buy(amount, DEFAULT_BUY_LIMIT, pricing);
    let trade = trade.map_err(|_| CallError::InsufficientLiquidity)?;
    ensure(trade.paid_in >= min_stake(state), CallError::AmountTooLow)?;
    ensure(!trade.paid_out.is_zero(), CallError::InsufficientLiquidity)?;
    let shares = stakes::share_pool(state, netuid, &hotkey);
    ensure(shares.accepts(trade.paid_out), CallError::InsufficientLiquidity)?;

    Ok(amount)
}

/// Sells up to `amount` alpha of the position, down to the limit price if there is one.
pub(super) fn remove_stake(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Alpha,
    limit: Option<Limit>,
) -> CallResult {
    let amount = check_remove(state, block.number, &position, amount, limit)?;
    let terms = Terms::up_to(limit.map_or(DEFAULT_SELL_LIMIT, |limit| limit.price));
    let (_, removed) = pools::unstake_from_subnet(state, block, position, amount, terms)?;

    // The rest may now be too small to keep.
    let mut events = vec![removed];
    events.extend(clear_if_small(state, block, position));
    children::forget_pending_below_threshold(state, &position.hotkey);
    Ok(events)
}

/// Sells all alpha of the position.
pub(super) fn remove_whole_stake(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    limit: Option<Limit>,
) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;
    if has_rule(state, RuntimeRule::BoundedUnstaking) {
        ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    }

    let all = stakes::stake(state, netuid, &hotkey, &coldkey);
    remove_stake(state, block, position, all, limit)
}

/// Checks that the stake can be removed, and returns the amount that will be sold.
///
/// Without a limit price, `amount` is capped at the current stake. With a limit price, an `amount` above the stake is
/// an error, and the sale is allowed even if `subtoken_enabled` is off. Both differences match subtensor.
fn check_remove(
    state: &dyn StateRead,
    now: u64,
    position: &Position,
    amount: Alpha,
    limit: Option<Limit>,
) -> Result<Alpha, CallError> {
    let Position { coldkey, hotkey, netuid } = *position;
    let (pool, pricing) = market(state, netuid);
    let is_started = params::subnet(state, netuid).subtoken_enabled;
    // While a subnet is being dissolved, its TAO belongs to all stakers. A sale would reduce the other stakers'
    // payouts.
    let is_open = is_started || (limit.is_some() && !subnets::is_dissolving(state, netuid));
    ensure(is_open, CallError::SubtokenDisabled)?;

    let stake = stakes::stake(state, netuid, &hotkey, &coldkey);
    let amount = if limit.is_some() { amount } else { amount.min(stake) };
    let is_too_large = is_too_large(&pool, amount.units(), pool.alpha.units());
    ensure(!is_too_large, CallError::InsufficientLiquidity)?;

    // The most alpha that can be sold before the price passes the limit.
    let max = match limit {
        Some(limit) => pool.max_sell(limit.price, pricing)?,
        None => Alpha::MAX,
    };
    let may_be_partial = limit.is_none_or(|limit| limit.allow_partial);
    check_unstake(state, now, position, amount, if may_be_partial { Alpha::MAX } else { max })?;

    Ok(amount.min(max))
}

/// Checks that `amount` can be removed from the position. `max` is the largest amount that can be sold within the limit
/// price.
fn check_unstake(
    state: &dyn StateRead,
    now: u64,
    position: &Position,
    amount: Alpha,
    max: Alpha,
) -> Result<(), CallError> {
    let Position { coldkey, hotkey, netuid } = *position;
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    ensure(!amount.is_zero(), CallError::AmountTooLow)?;
    let stake = stakes::stake(state, netuid, &hotkey, &coldkey);
    ensure(stake >= amount, CallError::NotEnoughStakeToWithdraw)?;

    // Simulate the sale. It must bring the minimum stake, unless it sells the whole stake.
    let (pool, pricing) = market(state, netuid);
    let trade = pool.quote_sell(amount, DEFAULT_SELL_LIMIT, pricing);
    let trade = trade.map_err(|_| CallError::InsufficientLiquidity)?;
    ensure(amount == stake || trade.paid_out >= min_stake(state), CallError::AmountTooLow)?;
    ensure(amount <= max, CallError::SlippageTooHigh)?;
    ensure(stakes::owner(state, &hotkey).is_some(), CallError::HotKeyAccountNotExists)?;

    // Stake cannot leave while it can be slashed, serves as collateral, or is locked.
    check_not_bound(state, now, position)?;
    collateral::check_free(state, position, amount)?;
    locks::check_available(state, netuid, &coldkey, amount, now)
}

/// Checks that stake can leave a position. If the hotkey is or recently was an authority, its owner's root stake must
/// stay for as long as it can be slashed.
pub(super) fn check_not_bound(state: &dyn StateRead, now: u64, position: &Position) -> Result<(), CallError> {
    let Position { coldkey, hotkey, netuid } = position;
    let is_bound = *netuid == ROOT && authorities::is_slashable(state, hotkey, coldkey, now);
    ensure(!is_bound, CallError::StakeUnavailable)
}

/// Sells the stakes of a coldkey with a hotkey, including root stake. It tries only the first `MAX_UNSTAKED` of them.
/// Skips subnets that are not started, and subnets on which `check_unstake` fails. The whole call is reverted if a sale
/// fails after passing that check, or if the total proceeds are below `min_received`.
pub(super) fn unstake_all(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    coldkey: &AccountId,
    hotkey: &AccountId,
    min_received: Tao,
) -> CallResult {
    let netuids = subnets::netuids(state);
    let (_, events) = sell_all(state, block, coldkey, hotkey, netuids, min_received)?;
    Ok(events)
}

/// Like `unstake_all`, but without root stake. Then stakes the proceeds on root.
pub(super) fn unstake_all_alpha(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    coldkey: &AccountId,
    hotkey: &AccountId,
    min_received: Tao,
) -> CallResult {
    let mut netuids = subnets::netuids(state);
    netuids.retain(|netuid| *netuid != ROOT);
    let (tao, mut events) = sell_all(state, block, coldkey, hotkey, netuids, min_received)?;

    let position = Position { coldkey: *coldkey, hotkey: *hotkey, netuid: ROOT };
    events.extend(settle_basket(state, &position));
    let (_, added) = pools::stake_into_subnet(state, block, position, tao, Terms::up_to(DEFAULT_BUY_LIMIT))?;
    events.push(added);
    Ok(events)
}

/// Settles the waiting dividends of a hotkey whose root stake is about to change. They belong to its present stakers.
pub(super) fn settle_basket(state: &mut Overlay<'_>, position: &Position) -> Option<Event> {
    if position.netuid != ROOT || old_rules::emission::settles_before_sales(state) {
        return None;
    }
    baskets::settle(state, &position.hotkey)
}

/// How many stakes `unstake_all` and `unstake_all_alpha` try to sell; `None` under older rules, which try all.
pub fn max_unstaked(state: &dyn StateRead) -> Option<usize> {
    has_rule(state, RuntimeRule::BoundedUnstaking).then_some(MAX_UNSTAKED)
}

/// Sells the whole stake of `coldkey` with `hotkey` on each of `netuids`. Returns the proceeds and the events.
fn sell_all(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    coldkey: &AccountId,
    hotkey: &AccountId,
    mut netuids: Vec<u16>,
    min_received: Tao,
) -> Result<(Tao, Vec<Event>), CallError> {
    ensure(stakes::owner(state, hotkey).is_some(), CallError::HotKeyAccountNotExists)?;

    // Only the first few stakes are sold, which bounds the work.
    if let Some(most) = max_unstaked(state) {
        netuids.retain(|&netuid| {
            !stakes::stake(state, netuid, hotkey, coldkey).is_zero()
                && params::subnet(state, netuid).subtoken_enabled
        });
        netuids.truncate(most);
    }

    let mut proceeds = Tao::ZERO;
    let mut events = Vec::new();
    for netuid in netuids {
        let position = Position { coldkey: *coldkey, hotkey: *hotkey, netuid };
        let stake = stakes::stake(state, netuid, hotkey, coldkey);
        let is_started = params::subnet(state, netuid).subtoken_enabled;
        if !is_started || check_unstake(state, block.number, &position, stake, Alpha::MAX).is_err() {
            continue;
        }

        events.extend(settle_basket(state, &position));
        let terms = Terms::up_to(DEFAULT_SELL_LIMIT);
        let (tao, removed) = pools::unstake_from_subnet(state, block, position, stake, terms)?;
        proceeds = proceeds.saturating_add(tao);
        events.push(removed);
        events.extend(clear_if_small(state, block, position));
    }

    ensure(proceeds >= min_received, CallError::SlippageTooHigh)?;
    Ok((proceeds, events))
}

/// Stakes TAO and burns the alpha that it buys. With a limit price, the whole amount must trade within the limit.
pub(super) fn add_stake_burn(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Tao,
    limit: Option<u64>,
) -> CallResult {
    let Position { hotkey, netuid, .. } = position;
    let (alpha, added) = buy_stake(state, block, position, amount, limit.map(Limit::whole))?;
    let mut events = vec![added];
    events.extend(burn_alpha(state, block.number, position, alpha)?);
    events.push(Event::AddStakeBurn { netuid, hotkey, amount, alpha });
    Ok(events)
}

/// Burns up to `amount` of the position's alpha.
pub(super) fn burn_alpha(state: &mut Overlay<'_>, now: u64, position: Position, amount: Alpha) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;
    let amount = destroy(state, now, position, amount)?;
    burned::count(state, netuid, amount);
    Ok(vec![Event::AlphaBurned { coldkey, hotkey, amount, netuid }])
}

/// Recycles up to `amount` of the position's alpha.
pub(super) fn recycle_alpha(
    state: &mut Overlay<'_>,
    now: u64,
    position: Position,
    amount: Alpha,
) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;
    let amount = destroy(state, now, position, amount)?;
    subnets::update(state, netuid, |subnet| subnet.recycle(amount));
    Ok(vec![Event::AlphaRecycled { coldkey, hotkey, amount, netuid }])
}

/// Removes up to `amount` alpha from the stake, and returns the removed amount. This function holds the checks that
/// burning and recycling share.
fn destroy(state: &mut Overlay<'_>, now: u64, position: Position, amount: Alpha) -> Result<Alpha, CallError> {
    let Position { coldkey, hotkey, netuid } = position;
    ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
    ensure(netuid != ROOT, CallError::CannotBurnOrRecycleOnRootSubnet)?;
    ensure(params::subnet(state, netuid).subtoken_enabled, CallError::SubtokenDisabled)?;
    ensure(stakes::owner(state, &hotkey).is_some(), CallError::HotKeyAccountNotExists)?;

    let amount = amount.min(stakes::stake(state, netuid, &hotkey, &coldkey));
    let alpha_out = subnets::state_of(state, netuid).unwrap_or_default().alpha_out;
    ensure(alpha_out >= amount, CallError::InsufficientLiquidity)?;
    collateral::check_free(state, &position, amount)?;
    locks::check_available(state, netuid, &coldkey, amount, now)?;

    stakes::decrease(state, netuid, &hotkey, &coldkey, amount);
    pools::note_destroyed(state, netuid, amount);
    Ok(amount)
}

/// Sells a nomination that is below the minimum. It stays if it is locked, or if the sale fails.
fn clear_if_small(state: &mut Overlay<'_>, block: &BlockContext, position: Position) -> Vec<Event> {
    let Position { coldkey, hotkey, netuid } = position;
    let stake = stakes::stake(state, netuid, &hotkey, &coldkey);
    let minimum = params::network(state).min_nomination();
    let (pool, _) = market(state, netuid);
    // The minimum is in TAO, so it is converted to alpha at the pool's price.
    let is_small = stake.units() < U64F64::from_int(minimum).div(pool.price()).to_u64();
    if stake.is_zero() || !is_small {
        return Vec::new();
    }

    // The stakes of the hotkey's owner and of a basket's escrow account are not nominations.
    if stakes::owner(state, &hotkey) == Some(coldkey) || baskets::is_escrow(state, &coldkey) {
        return Vec::new();
    }

    let sell = |state: &mut Overlay<'_>| {
        let terms = Terms::up_to(DEFAULT_SELL_LIMIT);
        pools::unstake_from_subnet(state, block, position, stake, terms).map(|(_, removed)| removed)
    };
    if old_rules::pools::forces_small_sales(state) {
        let removed = sell(state).ok();
        locks::reduce(state, netuid, &coldkey, stake, block.number);
        return Vec::from_iter(removed);
    }

    let settle_and_sell = |state: &mut Overlay<'_>| -> CallResult {
        collateral::check_free(state, &position, stake)?;
        locks::check_available(state, netuid, &coldkey, stake, block.number)?;
        let settled = settle_basket(state, &position);
        Ok(settled.into_iter().chain([sell(state)?]).collect())
    };
    state.attempt(settle_and_sell).unwrap_or_default()
}

/// Sells all nominations below the minimum, in the order of subtensor's storage. This runs when the minimum is raised.
pub(super) fn clear_all_small(state: &mut Overlay<'_>, block: &BlockContext) -> Vec<Event> {
    let mut events = Vec::new();
    let mut positions = stakes::shares_after(state, None, usize::MAX);
    if !old_rules::pools::forces_small_sales(state) {
        positions.sort_by_cached_key(|(hotkey, coldkey, netuid)| {
            (hotkey.storage_order(), coldkey.storage_order(), netuid.to_le_bytes())
        });
    }

    for (hotkey, coldkey, netuid) in positions {
        events.extend(clear_if_small(state, block, Position { coldkey, hotkey, netuid }));
    }
    events
}
