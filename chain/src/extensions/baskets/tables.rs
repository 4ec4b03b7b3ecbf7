//! Baskets: the funds into which root dividends go (baskets.md).
//!
//! The rest of the crate knows this module as `ledger::baskets`. `ledger/claims.rs` calls `credit` for each root
//! dividend, `follow_stake` when a root stake changes, and `rename` in a hotkey swap. Any code that changes a root
//! stake must reach `follow_stake`, or the staker gains or loses shares. `violations` checks that no more shares are
//! owed than exist.
//!
//! In `tables!`, the number after `=` is the first byte of the table's keys. These numbers and the Borsh encoding of
//! `Basket` are part of the state root, so they cannot change.
//!
//! Rules:
//! 1. Each root validator has a basket. Its *holdings* are ordinary stakes with the validator's hotkey, which belong to
//!    the keyless coldkey [`ESCROW`]. The holding on root is the basket's *cash*.
//! 2. The *value* of a basket is the TAO that selling all its holdings would pay. It is divided into *shares*.
//! 3. A root dividend first waits. Then it is *settled*: it becomes a holding, and new shares are issued (`settle`).
//! 4. A basket's *rate* is the number of shares issued so far per unit of root stake. A coldkey is owed
//!    `rate * root_stake - watermark` shares. When its root stake changes, its watermark changes so that it is owed the
//!    same. The watermark can be negative, so a coldkey without root stake can have shares.
//! 5. A claim gives up shares for root stake, and `stake_into_basket` buys shares with TAO (`trade`).
//! 6. When root stake moves to another hotkey in a hotkey swap, the whole basket moves with it. When a subnet is
//!    dissolved, the holdings there are sold for cash, and the dividends that wait there are recycled.
//! 7. A change of the watermark is rounded down, which gives away a fraction of a share each time (matches subtensor).
//!    So a claim never takes more shares than the basket has.

mod settle;
mod trade;

pub(crate) use settle::{leave_subnet, recycle_waiting, settle, settle_next};
pub use trade::{Plan, preview};
pub(crate) use trade::{buy_shares, claim};

use crate::{
    Violation,
    crypto::AccountId,
    ledger::{
        added_params::runtime,
        children, params, pools, registration,
        stakes::{self, root_stake_of},
        subnets::{self, ROOT},
    },
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::{cmp::Reverse, collections::BTreeSet};
use taonet_subnets::{
    amount::{Alpha, Tao},
    claims,
    fixed::I96F32,
    pool::{DEFAULT_SELL_LIMIT, MAX_INPUT_RATIO, Mechanism, Pool, Pricing},
};

tables! {
    BASKETS: Table<AccountId, Basket> = 210, "The basket of each root validator.";
    BASKET_WATERMARKS: Table<(AccountId, AccountId), i128> = 211,
        "The shares that a coldkey is not owed, by hotkey and coldkey.";
    BASKET_WAITING: Table<(AccountId, u16), Alpha> = 212, "The root dividends that are not settled yet.";
    BASKET_TURN: Table<(), AccountId> = 213, "The hotkey whose dividends the last block settled.";
}

/// The coldkey that owns the holdings of all baskets. It has mainnet's address, for which no private key exists.
pub const ESCROW: AccountId = AccountId(*b"modlsubtensrbeta/esc\0\0\0\0\0\0\0\0\0\0\0\0");

/// What rounding may have given away before it counts as a violation. It takes as many changes of root stake (rule 7).
const MAX_SHARES_GIVEN_AWAY: u64 = 100_000;

/// The bookkeeping of a basket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Basket {
    /// The shares that exist.
    pub shares: u64,
    /// The shares issued so far per unit of root stake. It only grows.
    pub rate: I96F32,
    /// The value of everything that has entered the basket, each at its time.
    pub deposited: Tao,
    /// The TAO that claims have paid.
    pub redeemed: Tao,
}

impl Basket {
    /// The part of `value` that belongs to `shares` shares.
    pub fn part(&self, value: Tao, shares: u64) -> Tao {
        Tao::new(scaled(value.units(), shares.min(self.shares), self.shares))
    }

    /// The shares that `added` buys if the basket is worth `value`. A basket without shares issues one share per RAO.
    /// So does a worthless basket, provided that its old shares get at most a hundredth of `added`.
    fn shares_for(&self, added: Tao, value: Tao) -> u64 {
        let starts_anew = self.shares == 0 || value.is_zero() && self.shares <= added.units() / 100;
        if starts_anew { added.units() } else { scaled(added.units(), self.shares, value.units()) }
    }
}

/// `amount * numerator / denominator`, rounded down; 0 if the denominator is 0.
fn scaled(amount: u64, numerator: u64, denominator: u64) -> u64 {
    let product = u128::from(amount).saturating_mul(numerator.into());
    u64::try_from(product.checked_div(denominator.into()).unwrap_or(0)).unwrap_or(u64::MAX)
}

/// The stake of a basket on one subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Holding {
    /// The subnet; root for the cash.
    pub netuid: u16,
    /// The stake.
    pub alpha: Alpha,
    /// The TAO that selling all of it would pay. A basket pays no fee for a sale.
    pub value: Tao,
    /// Its worth at the current price, which a sale would lower.
    pub spot: Tao,
}

/// Whether `coldkey` is [`ESCROW`], on a network that has baskets.
pub(crate) fn is_escrow(state: &dyn StateRead, coldkey: &AccountId) -> bool {
    *coldkey == ESCROW && runtime(state).baskets
}

/// The basket of a hotkey; `None` if nothing has ever entered it.
pub fn basket(state: &dyn StateRead, hotkey: &AccountId) -> Option<Basket> {
    BASKETS.get(state, hotkey)
}

/// All baskets, sorted by hotkey.
pub fn baskets(state: &dyn StateRead) -> Vec<(AccountId, Basket)> {
    BASKETS.iter(state).collect()
}

/// The holdings of a basket, sorted by subnet.
pub fn holdings(state: &dyn StateRead, hotkey: &AccountId) -> Vec<Holding> {
    stakes::netuids_of_stake(state, hotkey, &ESCROW)
        .filter(|_| runtime(state).baskets)
        .map(|netuid| holding(state, hotkey, netuid))
        .filter(|holding| !holding.alpha.is_zero())
        .collect()
}

/// The holding of a basket on one subnet.
pub(crate) fn holding(state: &dyn StateRead, hotkey: &AccountId, netuid: u16) -> Holding {
    let alpha = stakes::stake(state, netuid, hotkey, &ESCROW);

    // The sale is only simulated, on a copy of the pool.
    let mut pool = subnets::state_of(state, netuid).unwrap_or_default().pool;
    let spot = pool.worth(alpha);
    Holding { netuid, alpha, value: sell_to(&mut pool, alpha, pools::pricing_with_fee(state, 0)).1, spot }
}

/// How much of `amount` a subnet's pool would buy.
fn sellable(state: &dyn StateRead, netuid: u16, amount: Alpha) -> Alpha {
    let mut pool = subnets::state_of(state, netuid).unwrap_or_default().pool;
    sell_to(&mut pool, amount, pools::pricing_with_fee(state, 0)).0
}

/// Sells as much of `amount` as the pool takes, in several trades if it is too large for one. Returns the sold alpha
/// and the proceeds.
fn sell_to(pool: &mut Pool, amount: Alpha, pricing: Pricing) -> (Alpha, Tao) {
    if pool.mechanism == Mechanism::Stable {
        return (amount, Tao::new(amount.units()));
    }

    let mut sold = Alpha::ZERO;
    let mut tao = Tao::ZERO;
    while sold < amount {
        let part = amount.saturating_sub(sold).min(pool.alpha.saturating_mul(MAX_INPUT_RATIO));
        let Ok(trade) = pool.sell(part, DEFAULT_SELL_LIMIT, pricing) else { break };
        sold = sold.saturating_add(trade.paid_in);
        tao = tao.saturating_add(trade.paid_out);

        // The pool has reached its price limit, or has no alpha.
        if part.is_zero() || trade.paid_in < part {
            break;
        }
    }
    (sold, tao)
}

/// The TAO that selling all these holdings would pay.
pub fn value(holdings: &[Holding]) -> Tao {
    holdings.iter().fold(Tao::ZERO, |sum, holding| sum.saturating_add(holding.value))
}

/// The part of `rate * root_stake` that a coldkey is not owed, in shares (rule 4).
pub fn watermark(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId) -> i128 {
    BASKET_WATERMARKS.read(state, &(*hotkey, *coldkey))
}

/// The shares that a coldkey has in a hotkey's basket (rule 4).
pub fn owed(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId) -> u64 {
    // The read comes first: contracts pay gas for it, so skipping it would change the results of stored blocks.
    let Some(basket) = basket(state, hotkey) else { return 0 };
    if *coldkey == ESCROW {
        return 0;
    }

    claims::owed(basket.rate, root_stake_of(state, hotkey, coldkey), watermark(state, hotkey, coldkey))
        .to_u64()
}

/// The TAO that the shares of a coldkey are worth.
pub fn worth(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId) -> Tao {
    match owed(state, hotkey, coldkey) {
        0 => Tao::ZERO,
        shares => BASKETS.read(state, hotkey).part(value(&holdings(state, hotkey)), shares),
    }
}

/// The hotkeys from whose baskets a coldkey may have something to claim, ascending.
pub fn hotkeys_of(state: &dyn StateRead, coldkey: &AccountId) -> Vec<AccountId> {
    let mut hotkeys = stakes::staking_hotkeys(state, coldkey);
    hotkeys.retain(|hotkey| {
        // A negative watermark means shares without root stake.
        !root_stake_of(state, hotkey, coldkey).is_zero() || watermark(state, hotkey, coldkey) < 0
    });
    hotkeys.sort_unstable();
    hotkeys
}

/// The root dividends of a hotkey that are not settled yet, by subnet.
pub fn waiting(state: &dyn StateRead, hotkey: &AccountId) -> Vec<(u16, Alpha)> {
    BASKET_WAITING.iter_from(state, hotkey).map(|((_, netuid), alpha)| (netuid, alpha)).collect()
}

/// All root dividends of a subnet that are not settled yet.
pub(crate) fn waiting_on(state: &dyn StateRead, netuid: u16) -> Alpha {
    let there = BASKET_WAITING.iter(state).filter(|((_, subnet), _)| *subnet == netuid);
    there.fold(Alpha::ZERO, |sum, (_, alpha)| sum.saturating_add(alpha))
}

/// The least TAO that is worth a claim, a settlement or a holding of its own.
pub fn threshold(state: &dyn StateRead) -> Tao {
    Tao::new(params::subnet(state, ROOT).root_claim_threshold)
}

/// Gives the slots of root to the hotkeys with the most root stake in a genesis, because only members earn for their
/// baskets. They do not lend to new subnets, whose owners would otherwise outweigh all other validators.
pub(crate) fn seat_validators(state: &mut Overlay<'_>) {
    if !runtime(state).baskets {
        return;
    }

    let mut pools = stakes::share_pools(state, ROOT);
    pools.sort_by_key(|(_, pool)| Reverse(pool.value));

    for (hotkey, _) in pools.into_iter().take(params::subnet(state, ROOT).max_allowed_uids.into()) {
        registration::append(state, ROOT, &hotkey, 0);
        children::set_lends_to_new_subnets(state, &hotkey, false);
    }
}

/// Adds a root dividend to those that wait.
pub(crate) fn credit(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, amount: Alpha) {
    if !amount.is_zero() {
        let sum = BASKET_WAITING.read(state, &(*hotkey, netuid)).saturating_add(amount);
        BASKET_WAITING.put(state, &(*hotkey, netuid), &sum);
    }
}

pub(crate) fn put(state: &mut Overlay<'_>, hotkey: &AccountId, basket: &Basket) {
    BASKETS.put(state, hotkey, basket);
}

/// Adds `shares` to the watermark of a coldkey.
pub(crate) fn raise_watermark(
    state: &mut Overlay<'_>,
    hotkey: &AccountId,
    coldkey: &AccountId,
    shares: i128,
) {
    let raised = watermark(state, hotkey, coldkey).saturating_add(shares);
    BASKET_WATERMARKS.put_or_remove(state, &(*hotkey, *coldkey), &raised);
}

/// Adjusts the watermark after the root stake has changed by `change` RAO, so that the coldkey is owed the same shares.
pub(crate) fn follow_stake(state: &mut Overlay<'_>, hotkey: &AccountId, coldkey: &AccountId, change: i128) {
    if *coldkey != ESCROW
        && let Some(basket) = basket(state, hotkey)
    {
        let shares = old_rules::emission::watermark_change(state, basket.rate, change)
            .unwrap_or_else(|| basket.rate.mul(I96F32::from_int(change)).floor());
        raise_watermark(state, hotkey, coldkey, shares);
    }
}

/// Adds the watermark of one pair of keys to that of another, and removes it.
pub(crate) fn move_watermark(
    state: &mut Overlay<'_>,
    from_hotkey: &AccountId,
    from_coldkey: &AccountId,
    to_hotkey: &AccountId,
    to_coldkey: &AccountId,
) {
    let from = (*from_hotkey, *from_coldkey);
    if let Some(moved) = BASKET_WATERMARKS.get(state, &from) {
        BASKET_WATERMARKS.remove(state, &from);
        raise_watermark(state, to_hotkey, to_coldkey, moved);
    }
}

/// The coldkeys that have shares but no root stake. There is one item for each watermark that is read, so that callers
/// can count the work. It is `None` for any other coldkey.
pub(crate) fn holders_without_stake(
    state: &dyn StateRead,
    hotkey: &AccountId,
) -> impl Iterator<Item = Option<AccountId>> {
    BASKET_WATERMARKS.iter_from(state, hotkey).map(move |((hotkey, coldkey), watermark)| {
        (watermark < 0 && stakes::share(state, ROOT, &hotkey, &coldkey).is_zero()).then_some(coldkey)
    })
}

/// Moves a basket to a hotkey that has none (rule 6). The caller must first move the watermarks of all who have shares
/// or root stake.
pub(crate) fn rename(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    if !runtime(state).baskets {
        return;
    }

    BASKETS.rename(state, old, new);
    BASKET_WATERMARKS.clear(state, old);

    for (netuid, alpha) in waiting(state, old) {
        BASKET_WAITING.remove(state, &(*old, netuid));
        credit(state, netuid, new, alpha);
    }

    for netuid in Vec::from_iter(stakes::netuids_of_stake(state, old, &ESCROW)) {
        let alpha = stakes::leave(state, netuid, old, &ESCROW);
        stakes::increase(state, netuid, new, &ESCROW, alpha);
    }
}

/// Finds the baskets whose holders are owed more shares than exist. The value of a stake is rounded, so each holder may
/// be owed too much by the shares of one unit of stake. The holders together also gain by rule 7.
pub(crate) fn violations(state: &dyn StateRead) -> Vec<Violation> {
    let marked = BASKET_WATERMARKS.iter(state).map(|((hotkey, _), _)| hotkey);
    let hotkeys: BTreeSet<AccountId> = BASKETS.iter(state).map(|(hotkey, _)| hotkey).chain(marked).collect();

    let mut violations = Vec::new();
    for hotkey in hotkeys {
        let without_stake = holders_without_stake(state, &hotkey).flatten();
        let holders: Vec<AccountId> = stakes::holders(state, ROOT, &hotkey).chain(without_stake).collect();
        let owed = holders.iter().map(|coldkey| owed(state, &hotkey, coldkey)).fold(0, u64::saturating_add);

        let Basket { shares, rate, .. } = BASKETS.read(state, &hotkey);
        let rounding = rate.to_u64().saturating_add(1).saturating_mul(holders.len() as u64);
        let most = shares.saturating_add(rounding).saturating_add(MAX_SHARES_GIVEN_AWAY);
        if !BASKETS.contains(state, &hotkey) || owed > most {
            violations.push(Violation::Basket { hotkey, owed, shares });
        }
    }
    violations
}
