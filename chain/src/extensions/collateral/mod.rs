//! Paying for a registration with collateral, and the calls of miners about it (miners.md section 2).
//!
//! Collateral is a part of a miner's own stake that stays locked until its earnings release it. An *entry* records it
//! for one coldkey, hotkey and subnet (`tables.rs`, here called `collateral::`). The entry's *drain ratio* is the alpha
//! that is released for each alpha earned. Its *floor*, `min_locked`, is the collateral that the miner wants to keep.
//!
//! `calls/register.rs` asks `charge` for the price of a registration, and then calls `pay`. A `Charge` has two parts in
//! TAO: `burned`, and the *top-up* that buys collateral. `add` and `set_floor` are the calls `add_collateral` and
//! `set_min_collateral`. `dispatch` undoes the writes of a call that fails.
//!
//! Rules:
//! 1. One trade buys alpha with the whole charge of a registration, and the block's author gets its fee. The top-up's
//!    share of the alpha is staked and locked. The rest is destroyed.
//! 2. A trade that buys collateral must fill within 5 % of the pool's price.
//! 3. A registration gives the entry the subnet's present drain ratio. The other calls keep the entry's ratio.
//! 4. `add_collateral` locks free stake first. It buys the rest for its value at the moving price, and locks all that
//!    it buys. So it locks less than was asked for if the pool's price is higher, and more if it is lower.

pub mod tables;
#[cfg(test)]
mod tests;

use crate::{
    call::stake_flow::Limit,
    calls::{prelude::*, stake},
    ledger::collateral::{self, Collateral},
};
use taonet_subnets::{
    collateral::{Charge, limit_price, worth},
    pool::Buy,
};

/// What a registration at `price` costs the coldkey of `position`; `None` under runtime 425, which has no collateral.
pub(crate) fn charge(state: &dyn StateRead, position: &Position, price: Tao) -> Option<Charge> {
    if !added_params::runtime(state).collateral {
        return None;
    }

    let share = added_params::subnet(state, position.netuid).collateral_lock_share;
    Some(Charge::new(price, share, entry(state, position).locked, moving_price(state, position.netuid)))
}

/// Pays for a registration: buys alpha with the charge, locks the collateral's share of it, and destroys the rest.
pub(crate) fn pay(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    charge: Charge,
) -> CallResult {
    let Position { coldkey, hotkey, netuid } = position;
    ensure(accounts::spendable(state, &coldkey) >= charge.total(), CallError::NotEnoughBalanceToStake)?;

    let Buy { paid_in, paid_out: bought, fee } = buy(state, block, position, charge)?;
    let locked = charge.locked_part(bought);
    subnets::update(state, netuid, |subnet| subnet.recycle(bought.saturating_sub(locked)));

    let mut events = vec![Event::PricePaid { who: coldkey, amount: charge.burned }];
    if !locked.is_zero() {
        ensure(stakes::share_pool(state, netuid, &hotkey).accepts(locked), CallError::InsufficientLiquidity)?;
        stakes::increase(state, netuid, &hotkey, &coldkey, locked);
        locks::roll(state, netuid, &coldkey, block.number);
        maturity::note_purchase(state, netuid, charge.locked_payment(paid_in));
        events.push(Event::StakeAdded {
            coldkey,
            hotkey,
            tao_in: charge.top_up,
            alpha_out: locked,
            netuid,
            fee,
        });
        events.push(lock(state, position, locked)?);
    }

    // A registration updates the entry to the subnet's present drain ratio.
    if let Some(entry) = collateral::of(state, &position) {
        collateral::put(state, position, &Collateral { drain_ratio: drain_ratio(state, netuid), ..entry });
    }
    Ok(events)
}

/// Buys alpha with the whole charge.
fn buy(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    Position { coldkey, netuid, .. }: Position,
    charge: Charge,
) -> Result<Buy, CallError> {
    let total = charge.total();
    let (pool, pricing) = stake::market(state, netuid);
    if total.is_zero() {
        return Ok(Buy::default());
    }

    // A trade that buys collateral must fill within 5 % of the pool's price.
    let mut limit = DEFAULT_BUY_LIMIT;
    if !charge.top_up.is_zero() {
        limit = limit_price(pool.price());
        ensure(limit > 0, CallError::InsufficientLiquidity)?;
        ensure(total <= pool.max_buy(limit, pricing)?, CallError::SlippageTooHigh)?;
    }

    accounts::transfer(state, &coldkey, &accounts::subnet_account(netuid), total)?;
    let trade = pools::buy(state, netuid, total, limit, pricing.fee_rate)?;
    ensure(trade.paid_in.saturating_add(trade.fee) == total, CallError::SlippageTooHigh)?;
    pools::pay_author(state, block, netuid, trade.fee)?;
    subnets::add_user_flow(state, netuid, trade.paid_in);
    Ok(trade)
}

/// Locks up to `alpha` more: free stake first, and then alpha that is bought within the price `limit`.
pub(crate) fn add(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    alpha: Alpha,
    limit: u64,
) -> CallResult {
    check_subnet(state, position.netuid)?;
    ensure(params::subnet(state, position.netuid).subtoken_enabled, CallError::SubtokenDisabled)?;
    check_owner(state, &position)?;

    let mut locked = alpha.min(collateral::free(state, &position));
    if !old_rules::locks::ignores_collateral_and_dust(state) {
        locked = locks::available_of(state, position.netuid, &position.coldkey, locked, block.number);
    }
    let mut events = Vec::new();

    // Buy what the free stake does not cover, for its value at the moving price.
    let missing = alpha.saturating_sub(locked);
    let price = moving_price(state, position.netuid);
    ensure(missing.is_zero() || price > U64F64::ZERO, CallError::InsufficientLiquidity)?;
    let tao = worth(missing, price);
    if !tao.is_zero() {
        let locks_surplus = !old_rules::locks::leaves_surplus_free(state);
        if locks_surplus {
            stake::check_add(state, &position, tao, None)?;
        }

        let (bought, added) = stake::buy_stake(state, block, position, tao, Some(Limit::whole(limit)))?;
        // A purchase stops at the existential deposit instead of failing.
        let is_whole = matches!(added, Event::StakeAdded { tao_in, .. } if tao_in == tao);
        ensure(is_whole, CallError::NotEnoughBalanceToStake)?;
        locked = locked.saturating_add(if locks_surplus { bought } else { bought.min(missing) });
        events.push(added);
    }

    ensure(!locked.is_zero(), CallError::AmountTooLow)?;
    events.push(lock(state, position, locked)?);
    Ok(events)
}

/// Sets the floor of the collateral; 0 removes it.
pub(crate) fn set_floor(state: &mut Overlay<'_>, position: Position, min_locked: Alpha) -> CallResult {
    let Position { hotkey, netuid, .. } = position;
    check_subnet(state, netuid)?;
    check_owner(state, &position)?;
    collateral::put_if_room(state, position, &Collateral { min_locked, ..entry(state, &position) })?;
    Ok(vec![Event::MinCollateralSet { netuid, hotkey, min_locked }])
}

fn check_subnet(state: &dyn StateRead, netuid: u16) -> Result<(), CallError> {
    ensure(added_params::runtime(state).collateral, CallError::NeedsNewerRuntime)?;
    ensure(netuid != ROOT, CallError::RegistrationNotPermittedOnRootSubnet)?;
    ensure(
        subnets::exists(state, netuid) && !subnets::is_dissolving(state, netuid),
        CallError::SubnetNotExists,
    )
}

fn check_owner(state: &dyn StateRead, position: &Position) -> Result<(), CallError> {
    let owner = stakes::owner(state, &position.hotkey).ok_or(CallError::HotKeyAccountNotExists)?;
    ensure(owner == position.coldkey, CallError::NonAssociatedColdKey)
}

fn lock(state: &mut Overlay<'_>, position: Position, locked: Alpha) -> Result<Event, CallError> {
    let before = entry(state, &position);
    let total_locked = before.locked.saturating_add(locked);
    collateral::put_if_room(state, position, &Collateral { locked: total_locked, ..before })?;
    Ok(Event::CollateralLocked { netuid: position.netuid, hotkey: position.hotkey, locked, total_locked })
}

/// The stored entry, or a new one.
fn entry(state: &dyn StateRead, position: &Position) -> Collateral {
    collateral::of(state, position).unwrap_or_else(|| Collateral::new(drain_ratio(state, position.netuid)))
}

fn drain_ratio(state: &dyn StateRead, netuid: u16) -> U64F64 {
    U64F64::from_bits(added_params::subnet(state, netuid).collateral_drain_ratio)
}

fn moving_price(state: &dyn StateRead, netuid: u16) -> U64F64 {
    subnets::state_of(state, netuid).unwrap_or_default().moving_price.convert()
}
