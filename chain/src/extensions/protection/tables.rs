//! Guards: optional protection of a coldkey against theft. A guard consists of a daily spending limit and a rescuer
//! key. Mainnet has no guards.
//!
//! Rules:
//! 1. The limit caps the value that leaves the coldkey (the *outflow*) within any `guard_period` blocks. This file
//!    calls that period a *day*, and a 24th of it an *hour*. The time of an outflow is rounded up to a full hour. The
//!    outflow counts against the limit for one day from then.
//! 2. The *rescuer* is a second key that can freeze the coldkey. Two changes apply immediately: lowering the limit, and
//!    naming a rescuer if there is none yet. Every other change stays pending, and applies only after
//!    `coldkey_swap_delay` blocks. A new change replaces the pending change.
//! 3. The outflow is measured by comparing the state before and after a call. This works for every kind of call. The
//!    outflow is the decrease in the coldkey's TAO plus the decrease in its alpha on each subnet. TAO counts whether it
//!    is free or staked on root. What the coldkey receives in a trade is not subtracted from the outflow. Otherwise a
//!    thief could bypass the limit by making the coldkey trade at a manipulated price.
//! 4. Alpha is valued at the highest of three prices: the current price, the moving price, and the *recorded price*.
//!    The recorded price is the highest price seen at any change of the guard's settings. A thief could crash the
//!    current price to move more alpha within the limit, but cannot quickly lower the other two prices.

use crate::ledger::{
    accounts, params,
    stakes::{self, STAKE_SHARES_PREFIX, ShareKey},
    subnets::{self, ROOT},
};
use crate::{
    crypto::AccountId,
    state::{
        Changes, Overlay, StateRead,
        table::{Key, tables},
    },
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
};

tables! {
    GUARDS: Table<AccountId, Guard> = 146, "The guard of each coldkey that has set one.";
    GUARD_PRICES: Table<AccountId, Vec<(u16, U64F64)>> = 147, "The price of each subnet when a guard was set.";
}

/// The maximum length of `Guard::spent`. A guard stores one sum of outflows for each hour of the last day, and one for
/// the current hour.
const MAX_SUMS: u64 = 25;

/// The settings that the owner of a coldkey chooses. The default is no guard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct GuardTerms {
    /// The maximum outflow within `guard_period` blocks.
    pub daily: Option<Tao>,
    /// The key that can freeze the coldkey.
    pub rescuer: Option<AccountId>,
}

/// The guard of a coldkey.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Guard {
    /// The terms that apply now.
    pub terms: GuardTerms,
    /// A pending change that loosens the guard, and the block from which it applies.
    pub pending: Option<(GuardTerms, u64)>,
    /// The recent outflows. Each amount is paired with the block in which it stops counting against the limit.
    spent: Vec<(Tao, u64)>,
}

impl Guard {
    /// The unused part of the limit; `None` without a limit.
    pub fn allowance(&self) -> Option<Tao> {
        let daily = self.terms.daily?;
        Some(self.spent.iter().fold(daily, |left, (amount, _)| left.saturating_sub(*amount)))
    }
}

/// The guard of a coldkey in block `now`: a pending change that is due has been applied, and old outflows are dropped.
pub fn guard(state: &dyn StateRead, coldkey: &AccountId, now: u64) -> Guard {
    let mut guard = GUARDS.read(state, coldkey);
    if let Some((terms, _)) = guard.pending.take_if(|(_, from)| *from <= now) {
        guard.terms = terms;
    }
    guard.spent.retain(|(_, until)| now < *until);
    guard
}

/// Changes the terms of a guard; returns the block from which all new terms apply.
pub(crate) fn set(state: &mut Overlay<'_>, coldkey: &AccountId, wanted: GuardTerms, now: u64) -> u64 {
    let mut guard = guard(state, coldkey, now);
    let GuardTerms { daily, rescuer } = guard.terms;

    // A new limit starts with fresh prices. While a limit is in force, the recorded prices can only rise.
    if daily.is_none() {
        GUARD_PRICES.remove(state, coldkey);
    }
    if wanted.daily.is_some() {
        raise_prices(state, coldkey);
    }

    // What tightens the guard applies at once. The rest waits, so that a thief cannot simply remove the guard.
    guard.terms = GuardTerms {
        daily: daily.into_iter().chain(wanted.daily).min(),
        rescuer: rescuer.or(wanted.rescuer),
    };
    let later = now.saturating_add(params::network(state).coldkey_swap_delay);
    guard.pending = (guard.terms != wanted).then_some((wanted, later));

    GUARDS.put_or_remove(state, coldkey, &guard);
    guard.pending.map_or(now, |(_, from)| from)
}

/// Records the current price of each subnet, unless a higher one is recorded already.
fn raise_prices(state: &mut Overlay<'_>, coldkey: &AccountId) {
    let earlier = BTreeMap::from_iter(GUARD_PRICES.read(state, coldkey));
    let prices = subnets::states(state).into_iter().map(|(netuid, subnet)| {
        (netuid, subnet.pool.price().max(earlier.get(&netuid).copied().unwrap_or(U64F64::ZERO)))
    });
    GUARD_PRICES.put(state, coldkey, &prices.collect());
}

/// Removes the rescuer and the pending terms of a coldkey that was frozen.
pub(crate) fn keep_only_limit(state: &mut Overlay<'_>, coldkey: &AccountId, now: u64) {
    let mut guard = guard(state, coldkey, now);
    guard.terms.rescuer = None;
    guard.pending = None;
    GUARDS.put_or_remove(state, coldkey, &guard);
}

/// Removes the guard of a coldkey that was swapped.
pub(crate) fn remove(state: &mut Overlay<'_>, coldkey: &AccountId) {
    GUARDS.remove(state, coldkey);
    GUARD_PRICES.remove(state, coldkey);
}

/// Records an outflow of `amount`. Does nothing if the coldkey has no daily limit.
pub(crate) fn spend(state: &mut Overlay<'_>, coldkey: &AccountId, amount: Tao, now: u64) {
    let mut guard = guard(state, coldkey, now);
    if guard.terms.daily.is_none() || amount.is_zero() {
        return;
    }

    let period = params::network(state).guard_period;
    let hour = period.div_ceil(MAX_SUMS - 1);
    let until = now.checked_next_multiple_of(hour).unwrap_or(now).saturating_add(period);

    // Outflows of the same hour share one entry. If the list is full, its last entry takes the outflow.
    let is_full = guard.spent.len() as u64 >= MAX_SUMS;
    match guard.spent.last_mut() {
        Some((sum, last_until)) if is_full || *last_until >= until => {
            *sum = sum.saturating_add(amount);
            *last_until = until.max(*last_until);
        }
        _ => guard.spent.push((amount, until)),
    }

    GUARDS.put(state, coldkey, &guard);
}

/// Converts amounts of alpha to TAO, at the highest of the current, the moving and the recorded price. Each amount is
/// paired with its netuid.
pub(crate) fn worth(
    state: &dyn StateRead,
    coldkey: &AccountId,
    amounts: impl IntoIterator<Item = (u16, Alpha)>,
) -> Tao {
    // The recorded prices are read only if they are needed.
    let mut earlier = None;
    let worth = |(netuid, alpha): (u16, Alpha)| {
        if netuid == ROOT {
            return Tao::new(alpha.units());
        }

        let earlier = earlier.get_or_insert_with(|| BTreeMap::from_iter(GUARD_PRICES.read(state, coldkey)));
        let subnet = subnets::state_of(state, netuid).unwrap_or_default();
        let price = subnet.pool.price().max(subnet.moving_price.convert());
        let price = earlier.get(&netuid).map_or(price, |earlier| price.max(*earlier));
        Tao::new(price.mul(U64F64::from_int(alpha.units())).to_u64())
    };
    amounts.into_iter().map(worth).fold(Tao::ZERO, Tao::saturating_add)
}

/// The value that leaves a coldkey if `changes` are applied to the state.
pub(crate) fn outflow(before: &dyn StateRead, changes: &Changes, coldkey: &AccountId) -> Tao {
    let mut after = Overlay::new(before);
    after.apply(changes.clone());

    // For each subnet, what the coldkey had and what it has. Free TAO counts together with the stake on root.
    let free = |state: &dyn StateRead| Alpha::new(accounts::balance(state, coldkey).units());
    let mut held = BTreeMap::from([(ROOT, (free(before), free(&after)))]);

    // Only the stakes whose shares the call has changed can have moved.
    let shares =
        changes.keys().filter_map(|key| ShareKey::decode(&mut key.strip_prefix(&[STAKE_SHARES_PREFIX])?));
    for (netuid, hotkey, _) in shares.filter(|(.., owner)| owner == coldkey) {
        let (had, has) = held.entry(netuid).or_default();
        *had = had.saturating_add(stakes::stake(before, netuid, &hotkey, coldkey));
        *has = has.saturating_add(stakes::stake(&after, netuid, &hotkey, coldkey));
    }

    // A gain on one subnet does not make up for a loss on another.
    worth(before, coldkey, held.into_iter().map(|(netuid, (had, has))| (netuid, had.saturating_sub(has))))
}
