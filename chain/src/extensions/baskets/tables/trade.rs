//! Claiming from a basket, and buying its shares (baskets.md sections 4 and 5).
//!
//! A basket is a root validator's fund. Its *holdings* are stakes of the keyless coldkey `ESCROW`, and the holding on
//! root is its *cash*. A coldkey's shares are not stored: it is owed `rate * root_stake - watermark`. So raising its
//! watermark takes shares away, and lowering it gives shares. `Basket::shares`, their total, must change with it.
//!
//! The calls in `baskets/mod.rs` use `claim` and `buy_shares`, and `dispatch` undoes their writes if they fail.
//! `basket.part(value, shares)` is the part of `value` that these shares own. `scaled(a, b, c)` is `a * b / c`, rounded
//! down. The *threshold* is root's parameter `root_claim_threshold`.
//!
//! Rules:
//! 1. A claim first sells the holdings that are worth less than the threshold for cash.
//! 2. A claim gives up all of the coldkey's shares, and sells their fraction of every holding. The coldkey gets that
//!    fraction of the holding's value as root stake. A part of a holding sells at a better price than the whole, and
//!    the difference stays in the basket as cash. The last holder gets everything.
//! 3. A claim skips *dust*: a holding that is tiny, or of which the coldkey's part is tiny. That part stays in the
//!    basket for the other holders.
//! 4. A claim that would pay less than the threshold does nothing more than rule 1.
//! 5. Alpha that a pool does not buy stays in the basket. It is burned only when its subnet is dissolved.
//! 6. TAO that buys shares is divided among the holdings by their value, and buys more of each. In an empty basket it
//!    becomes cash. It gets shares for the value that it has added, but no larger a fraction of the shares than it has
//!    added to any holding. So buying and claiming at once never gains anything.
//!
//! Deviation: subtensor values dust at the lower of its value and a two-hour average price. Here only the value counts.

use super::{
    BASKETS, Basket, ESCROW, Holding, follow_stake, holding, holdings, owed, raise_watermark, scaled,
    sell_to, sellable, settle, threshold, value,
};
use crate::{
    block::BlockContext,
    crypto::AccountId,
    error::{CallError, ensure},
    event::Event,
    extensions::burned,
    ledger::{
        accounts::{self, subnet_account},
        issuance, maturity, params, pools, stakes,
        subnets::{self, ROOT},
    },
    old_rules,
    state::{Overlay, StateRead},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    pool::DEFAULT_BUY_LIMIT,
};

/// A holding is dust if it is worth less than this, and less than a thousandth of its basket.
const DUST_HOLDING: Tao = Tao::whole(1);

/// A holding is dust for a coldkey whose part of it is worth less than this.
const DUST_PART: Tao = Tao::new(100_000);

/// A coldkey's part of a holding is never dust if it is worth more than this.
const NEVER_DUST: Tao = Tao::new(10_000_000);

/// What a claim is about to do.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Plan {
    /// The shares that it gives up.
    pub shares: u64,
    /// The holdings of which it sells a part.
    pub sold: Vec<Holding>,
    /// In how many of them that part is more than nothing.
    pub sales: usize,
    /// The holdings that it skips (rule 3).
    pub dust: Vec<Holding>,
    /// The TAO that it expects from the sales. Below the threshold, nothing is sold.
    pub payout: Tao,
    /// The value of the coldkey's part of all holdings.
    pub accrued: Tao,
    /// The value of the coldkey's part of the dust.
    pub forfeited: Tao,
    /// How many holdings it has sold for cash (rule 1).
    pub cashed: usize,
}

/// What a claim would do now; `None` if the coldkey has no shares.
pub fn preview(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId) -> Option<Plan> {
    prepare(&mut Overlay::new(state), hotkey, coldkey, &mut Vec::new())
}

/// Plans a claim: settles the waiting dividends, sells the smallest holdings for cash, and sets the dust apart.
fn prepare(
    state: &mut Overlay<'_>,
    hotkey: &AccountId,
    coldkey: &AccountId,
    events: &mut Vec<Event>,
) -> Option<Plan> {
    events.extend(settle(state, hotkey));
    let basket = BASKETS.read(state, hotkey);
    let shares = owed(state, hotkey, coldkey).min(basket.shares);
    if shares == 0 {
        return None;
    }

    // Holdings that are worth less than the threshold become cash.
    let mut all = holdings(state, hotkey);
    let least = threshold(state);
    let is_small = |held: &&Holding| {
        held.netuid != ROOT && held.value < least && for_sale(state, held.netuid, held.alpha) == held.alpha
    };
    let small = Vec::from_iter(all.iter().filter(is_small).copied());
    if !small.is_empty() {
        for held in &small {
            events.extend(cash_in(state, hotkey, held.netuid));
        }
        all = holdings(state, hotkey);
    }

    // Dust is not worth a trade, so it stays in the basket. Cash is never dust, and the last holder skips nothing.
    let accrued = basket.part(value(&all), shares);
    let tiny = DUST_HOLDING.min(Tao::new(value(&all).units() / 1_000));
    let (dust, sold): (Vec<Holding>, Vec<Holding>) = all.into_iter().partition(|held| {
        let part = basket.part(held.value, shares);
        let may_skip = shares < basket.shares && held.netuid != ROOT && part <= NEVER_DUST;
        may_skip && (held.value < tiny || part < DUST_PART)
    });
    let parts = dust.iter().map(|held| basket.part(held.value, shares));
    let forfeited = parts.fold(Tao::ZERO, Tao::saturating_add);
    let is_sold =
        |held: &&Holding| scaled(held.alpha.units().max(held.value.units()), shares, basket.shares) > 0;

    Some(Plan {
        sales: sold.iter().filter(is_sold).count(),
        shares,
        payout: basket.part(value(&sold), shares),
        accrued,
        forfeited,
        sold,
        dust,
        cashed: small.len(),
    })
}

/// Claims the shares of a coldkey. Returns the TAO that became its root stake, and the events.
pub(crate) fn claim(
    state: &mut Overlay<'_>,
    hotkey: &AccountId,
    coldkey: &AccountId,
) -> Result<(Tao, Vec<Event>), CallError> {
    let mut events = Vec::new();
    let plan = prepare(state, hotkey, coldkey, &mut events);
    let basket = BASKETS.read(state, hotkey);
    let least = threshold(state);
    let pays = |plan: &Plan| plan.sold.iter().any(|held| !basket.part(held.value, plan.shares).is_zero());
    let Some(plan) = plan.filter(|plan| plan.payout >= least && pays(plan)) else {
        return Ok((Tao::ZERO, events));
    };

    // Sell the coldkey's part of each holding for cash. Unless it is the last holder, it gets no more than that
    // part's value.
    let mut tao = Tao::ZERO;
    for Holding { netuid, alpha, value, .. } in plan.sold {
        let due = basket.part(value, plan.shares);
        // Where alpha is very expensive, a part of less than one unit can be worth something.
        let part = scaled(alpha.units(), plan.shares, basket.shares).max(due.units().min(1));
        let proceeds = match netuid {
            ROOT => due,
            _ => {
                let proceeds =
                    sell(state, hotkey, netuid, for_sale(state, netuid, Alpha::new(part)), &mut events)?;
                count_as_claimed(state, netuid, proceeds);
                proceeds
            }
        };
        tao = tao.saturating_add(if plan.shares == basket.shares { proceeds } else { proceeds.min(due) });
    }

    // The cash becomes the coldkey's root stake. The new stake must not bring shares with it, and the claimed
    // shares are no longer owed.
    let tao = tao.min(stakes::root_stake_of(state, hotkey, &ESCROW));
    stakes::decrease(state, ROOT, hotkey, &ESCROW, Alpha::new(tao.units()));
    stakes::increase(state, ROOT, hotkey, coldkey, Alpha::new(tao.units()));
    follow_stake(state, hotkey, coldkey, tao.units().into());
    raise_watermark(state, hotkey, coldkey, plan.shares.into());
    let shares = basket.shares.saturating_sub(plan.shares);
    let redeemed = basket.redeemed.saturating_add(tao);
    BASKETS.put(state, hotkey, &Basket { shares, redeemed, ..basket });

    let hotkey = *hotkey;
    let coldkey = *coldkey;
    let holdings = u32::try_from(plan.dust.len()).unwrap_or(u32::MAX);
    if holdings > 0 {
        events.push(Event::BasketClaimDustSkipped { hotkey, coldkey, holdings, tao: plan.forfeited });
    }
    events.push(Event::BasketClaimed { hotkey, coldkey, tao });
    Ok((tao, events))
}

/// The part of `amount` that a claim takes out of a holding (rule 5).
fn for_sale(state: &dyn StateRead, netuid: u16, amount: Alpha) -> Alpha {
    if old_rules::emission::burns_unsold_holdings(state) { amount } else { sellable(state, netuid, amount) }
}

/// Sells a whole holding for cash. If the TAO cannot be paid, the holding stays.
pub(super) fn cash_in(state: &mut Overlay<'_>, hotkey: &AccountId, netuid: u16) -> Vec<Event> {
    let alpha = stakes::stake(state, netuid, hotkey, &ESCROW);
    let mut events = Vec::new();
    match state.attempt(|state| sell(state, hotkey, netuid, alpha, &mut events)) {
        Ok(Tao::ZERO) | Err(_) => {}
        Ok(tao) => {
            if old_rules::emission::counts_cashed_holdings(state) {
                count_as_claimed(state, netuid, tao);
            }
            events.push(Event::BasketHoldingConverted { hotkey: *hotkey, netuid, tao });
        }
    }
    events
}

/// Adds to the TAO that claims have taken out of a subnet's pool in this block.
fn count_as_claimed(state: &mut Overlay<'_>, netuid: u16, tao: Tao) {
    subnets::update(state, netuid, |subnet| {
        subnet.last.root_sold = subnet.last.root_sold.saturating_add(tao);
    });
}

/// Sells a part of a holding, adds the proceeds to the cash, and returns them.
fn sell(
    state: &mut Overlay<'_>,
    hotkey: &AccountId,
    netuid: u16,
    amount: Alpha,
    events: &mut Vec<Event>,
) -> Result<Tao, CallError> {
    if amount.is_zero() {
        return Ok(Tao::ZERO);
    }

    stakes::decrease(state, netuid, hotkey, &ESCROW, amount);
    let mut sold = Alpha::ZERO;
    let mut tao = Tao::ZERO;
    let pricing = pools::pricing_with_fee(state, 0);
    subnets::update(state, netuid, |subnet| {
        (sold, tao) = sell_to(&mut subnet.pool, amount, pricing);
        subnet.alpha_out = subnet.alpha_out.saturating_sub(sold);
        subnet.volume = subnet.volume.saturating_add(tao.units().into());
        subnet.protocol_flow = subnet.protocol_flow.saturating_sub(subnets::signed(tao));
    });

    issuance::unstake(state, tao);
    maturity::note_sale(state, netuid, tao);
    accounts::transfer(state, &subnet_account(netuid), &subnet_account(ROOT), tao)?;
    pools::add_root_stake(state, hotkey, &ESCROW, tao);

    // Alpha that the pool did not buy is burned.
    if let Some(alpha) = amount.checked_sub(sold).filter(|unsold| !unsold.is_zero()) {
        pools::note_destroyed(state, netuid, alpha);
        burned::count(state, netuid, alpha);
        events.push(Event::BasketAlphaWrittenOff { hotkey: *hotkey, netuid, alpha });
    }
    Ok(tao)
}

/// Buys shares with the TAO of a coldkey. The TAO is divided among the holdings by their value (rule 6).
pub(crate) fn buy_shares(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    hotkey: &AccountId,
    coldkey: &AccountId,
    tao: Tao,
) -> Result<Event, CallError> {
    let mut before = holdings(state, hotkey);
    before.retain(|held| !held.value.is_zero());
    let mut basket = BASKETS.read(state, hotkey);
    let worth = value(&before);

    let mut left = tao;
    let mut after = Tao::ZERO;
    let mut max_shares = u64::MAX;
    for (index, held) in before.iter().enumerate() {
        // The last holding also gets what rounding has left over.
        let is_last = index == before.len().saturating_sub(1);
        let part =
            if is_last { left } else { Tao::new(scaled(tao.units(), held.value.units(), worth.units())) };
        left = left.saturating_sub(part);
        buy(state, block, hotkey, coldkey, held.netuid, part)?;

        let now = holding(state, hotkey, held.netuid);
        after = after.saturating_add(now.value);

        // The shares may grow by no larger a fraction than any holding has. Otherwise a claim right afterwards
        // would gain.
        if basket.shares > 0 {
            max_shares = max_shares.min(scaled(
                now.alpha.saturating_sub(held.alpha).units(),
                basket.shares,
                held.alpha.units(),
            ));
        }
    }

    // In an empty basket, the TAO becomes cash.
    if before.is_empty() {
        buy(state, block, hotkey, coldkey, ROOT, tao)?;
        after = tao;
    }

    let added = after.saturating_sub(worth);
    let shares = basket.shares_for(added, worth).min(max_shares);
    ensure(shares > 0, CallError::AmountTooLow)?;
    basket.shares = basket.shares.checked_add(shares).ok_or(CallError::AmountTooLow)?;
    basket.deposited = basket.deposited.saturating_add(added);
    BASKETS.put(state, hotkey, &basket);

    // A lower watermark gives the coldkey its shares.
    raise_watermark(state, hotkey, coldkey, i128::from(shares).saturating_neg());
    stakes::note_staking(state, coldkey, hotkey);
    Ok(Event::BasketStakedIn { hotkey: *hotkey, coldkey: *coldkey, tao, value: added, shares })
}

/// Adds to a holding with the TAO of a coldkey.
fn buy(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    hotkey: &AccountId,
    coldkey: &AccountId,
    netuid: u16,
    tao: Tao,
) -> Result<(), CallError> {
    ensure(!tao.is_zero(), CallError::AmountTooLow)?;
    accounts::transfer(state, coldkey, &subnet_account(netuid), tao)?;
    if netuid == ROOT {
        pools::add_root_stake(state, hotkey, &ESCROW, tao);
        return Ok(());
    }

    let trade = pools::buy(state, netuid, tao, DEFAULT_BUY_LIMIT, params::subnet(state, netuid).fee_rate)?;
    let is_filled =
        tao.saturating_sub(trade.paid_in).saturating_sub(trade.fee) < accounts::EXISTENTIAL_DEPOSIT;
    let has_alpha = subnets::state_of(state, netuid).is_some_and(|subnet| !subnet.pool.alpha.is_zero());
    let fits = stakes::share_pool(state, netuid, hotkey).accepts(trade.paid_out);
    ensure(is_filled && has_alpha && fits, CallError::InsufficientLiquidity)?;

    stakes::increase(state, netuid, hotkey, &ESCROW, trade.paid_out);
    maturity::note_purchase(state, netuid, trade.paid_in);

    let mut inflow = tao;
    if !old_rules::emission::keeps_basket_fees(state) {
        pools::pay_author(state, block, netuid, trade.fee)?;
        inflow = trade.paid_in;
    }
    subnets::update(state, netuid, |subnet| {
        subnet.protocol_flow = subnet.protocol_flow.saturating_add(subnets::signed(inflow));
    });
    Ok(())
}
