//! How root dividends enter a basket (baskets.md section 3).
//!
//! A basket is a root validator's fund. Its *holdings* are stakes of the keyless coldkey `ESCROW`, and the holding on
//! root is its *cash*. Its *rate* is the number of shares issued so far per unit of root stake, so raising the rate
//! gives shares to all root stakers. The block step calls `settle_next`. Read `settle` first, and then `deposit`.
//!
//! Rules:
//! 1. Each block settles the waiting dividends of one hotkey, in turn. A call that changes a hotkey's root stake or
//!    basket settles them first, so a dividend goes to those whose stake earned it.
//! 2. A dividend that is worth less than the threshold at the current price waits for more.
//! 3. Settled alpha is not sold. The value that it adds to the basket buys shares for the hotkey's root stakers, at the
//!    basket's price. The part that the basket's own cash has earned buys none, and so raises the value of every share.
//! 4. A dividend is recycled if the hotkey has no UID on root, if nobody could own it, or if its pool buys no alpha.

use super::{
    BASKET_TURN, BASKET_WAITING, BASKETS, ESCROW, holding, holdings, is_escrow, scaled, threshold, trade,
    value, waiting,
};
use crate::{
    crypto::AccountId,
    event::Event,
    ledger::{
        neurons,
        stakes::{self, root_stake, root_stake_of},
        subnets::{self, ROOT},
    },
    old_rules,
    state::{Overlay, StateRead},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::I96F32,
};

/// Settles the dividends of the next hotkey. After the last hotkey, one block settles nothing.
pub(crate) fn settle_next(state: &mut Overlay<'_>) -> Option<Event> {
    // `BASKET_TURN` has the hotkey that was settled last. The waiting dividends are sorted by hotkey and netuid, so
    // the entry after `(last, u16::MAX)` belongs to the next hotkey.
    let next = match BASKET_TURN.get(state, &()) {
        Some(last) => BASKET_WAITING.iter_after(state, &(last, u16::MAX)).next(),
        None => Some(BASKET_WAITING.iter(state).next()?),
    };
    let Some(((hotkey, _), _)) = next else {
        BASKET_TURN.remove(state, &());
        return None;
    };

    BASKET_TURN.put(state, &(), &hotkey);
    settle(state, &hotkey)
}

/// Settles the waiting dividends of a hotkey. Returns `BasketDeposited` if any of them entered the basket.
pub(crate) fn settle(state: &mut Overlay<'_>, hotkey: &AccountId) -> Option<Event> {
    let mut due = waiting(state, hotkey);
    let is_member = !due.is_empty() && neurons::uid(state, ROOT, hotkey).is_some();
    if is_member {
        // Small dividends keep waiting, until they are worth the threshold.
        let least = threshold(state);
        due.retain(|(netuid, alpha)| pool_worth(state, *netuid, *alpha) >= least);
    }
    if due.is_empty() {
        return None;
    }

    // The dividends belong to the hotkey's root stakers, and to the holders of shares through the basket's cash.
    let cash = root_stake_of(state, hotkey, &ESCROW);
    let staked = root_stake(state, hotkey).saturating_sub(cash);
    let has_owners = !staked.is_zero() || !cash.is_zero() && BASKETS.read(state, hotkey).shares > 0;
    if !is_member || !has_owners {
        for (netuid, alpha) in due {
            recycle(state, hotkey, netuid, alpha);
        }
        return None;
    }

    // If the deposit is too small, `attempt` undoes it and the dividends keep waiting.
    state.attempt(|state| deposit(state, hotkey, &due, staked, cash)).ok().flatten()
}

/// Recycles all waiting dividends of a hotkey.
pub(crate) fn recycle_waiting(state: &mut Overlay<'_>, hotkey: &AccountId) {
    for (netuid, alpha) in waiting(state, hotkey) {
        recycle(state, hotkey, netuid, alpha);
    }
}

fn pool_worth(state: &dyn StateRead, netuid: u16, alpha: Alpha) -> Tao {
    subnets::state_of(state, netuid).map_or(Tao::ZERO, |subnet| subnet.pool.worth(alpha))
}

fn recycle(state: &mut Overlay<'_>, hotkey: &AccountId, netuid: u16, alpha: Alpha) {
    BASKET_WAITING.remove(state, &(*hotkey, netuid));
    subnets::update(state, netuid, |subnet| subnet.recycle(alpha));
}

/// The dividends would not raise the rate, so they wait for more.
struct TooSmall;

/// Turns dividends into holdings, and issues shares for them (rule 3). `staked` is the root stake without the `cash`.
fn deposit(
    state: &mut Overlay<'_>,
    hotkey: &AccountId,
    due: &[(u16, Alpha)],
    staked: Tao,
    cash: Tao,
) -> Result<Option<Event>, TooSmall> {
    // Add each dividend to its holding, and sum up how much value that adds. Alpha that has no value is recycled.
    let before = holdings(state, hotkey);
    let mut added = None;
    for &(netuid, alpha) in due {
        let held = before.iter().find(|held| held.netuid == netuid).map_or(Tao::ZERO, |held| held.value);
        let gain = state.attempt(|state| {
            stakes::increase(state, netuid, hotkey, &ESCROW, alpha);
            let now = holding(state, hotkey, netuid).value;
            if now.is_zero() { Err(()) } else { Ok(now.saturating_sub(held)) }
        });
        match gain {
            Ok(gain) => {
                BASKET_WAITING.remove(state, &(*hotkey, netuid));
                added = Some(gain.saturating_add(added.unwrap_or(Tao::ZERO)));
            }
            Err(()) => recycle(state, hotkey, netuid, alpha),
        }
    }
    let Some(added) = added else { return Ok(None) };

    // Only the part that the stakers have earned buys shares. The cash's part raises the price of a share first.
    let earned = Tao::new(scaled(added.units(), staked.units(), staked.saturating_add(cash).units()));
    let mut basket = BASKETS.read(state, hotkey);
    let shares = basket.shares_for(earned, value(&before).saturating_add(added.saturating_sub(earned)));

    // Raising the rate hands the new shares to all root stakers at once, in proportion to their stake.
    let rise = I96F32::from_ratio(shares, staked.units());
    if !staked.is_zero() && rise == I96F32::ZERO {
        return Err(TooSmall);
    }

    basket.shares = basket.shares.checked_add(shares).ok_or(TooSmall)?;
    basket.rate = basket.rate.add(rise);

    basket.deposited = basket.deposited.saturating_add(added);
    super::put(state, hotkey, &basket);
    Ok(Some(Event::BasketDeposited { hotkey: *hotkey, tao: added, shares }))
}

/// Sells all holdings on a subnet before it is dissolved, and recycles the dividends that still wait there.
pub(crate) fn leave_subnet(state: &mut Overlay<'_>, netuid: u16) -> Vec<Event> {
    // This only asks whether the network has baskets.
    if !is_escrow(state, &ESCROW) {
        return Vec::new();
    }

    let on_subnet = Vec::from_iter(BASKET_WAITING.iter(state).filter(|((_, subnet), _)| *subnet == netuid));
    for ((hotkey, _), alpha) in on_subnet {
        recycle(state, &hotkey, netuid, alpha);
    }

    // Each sale lowers the price for the next, so the order matters.
    let is_old = old_rules::emission::dissolves_unsettled_baskets(state);
    let mut hotkeys = stakes::staking_hotkeys(state, &ESCROW);
    if !is_old {
        hotkeys.retain(|hotkey| !stakes::stake(state, netuid, hotkey, &ESCROW).is_zero());
        hotkeys.sort_by_cached_key(AccountId::storage_order);
    }

    let mut events = Vec::new();
    for hotkey in hotkeys {
        if !is_old {
            events.extend(settle(state, &hotkey));
        }
        events.extend(trade::cash_in(state, &hotkey, netuid));
    }
    events
}
