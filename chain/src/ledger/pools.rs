//! Executes trades with a subnet's pool and does their bookkeeping (pools.md section 8, staking.md sections 3 and 4).
//!
//! Each subnet has a *pool* of TAO and of its own token, alpha. Staking buys alpha there, and unstaking sells it.
//!
//! Rules:
//! 1. `alpha_out` is the alpha outside the pool. A buy adds the bought alpha to `alpha_out`. The buyer's whole payment,
//!    including the fee, is added to the trading volume. Only the TAO that enters the pool counts as staked.
//! 2. A sale subtracts the sold alpha from `alpha_out`. The proceeds of the sale are subtracted from the total of
//!    staked TAO, and added to the trading volume.
//! 3. The pool's TAO is in the subnet's account. A buyer's TAO moves there before the trade, and a seller is paid from
//!    there.
//! 4. If a buy is only partly filled, the coldkey keeps the unused TAO.
//! 5. The author of the block gets the whole fee. A buyer pays the fee in TAO, and a seller pays it in alpha. An alpha
//!    fee is sold right after the user's own sale, without a further fee, and the author gets the TAO.
//!
//! Start reading at `stake_into_subnet` and `unstake`, which do a user's whole trade. `buy` and `sell` change only the
//! pool and the totals, and leave accounts and stakes to their callers. The prices come from `taonet_subnets::pool`.
//!
//! A trade can fail after some of its writes. It must run inside `Overlay::attempt`, as every call does.

use super::{
    accounts::{self, subnet_account},
    claims, issuance, locks, maturity, params, stakes,
    subnets::{self, ROOT, SubnetState},
};
use crate::{
    block::BlockContext,
    crypto::AccountId,
    error::{CallError, ensure},
    event::Event,
    old_rules,
    state::{Overlay, StateRead},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    pool::{Buy, DEFAULT_SELL_LIMIT, MAX_INPUT_RATIO, Mechanism, PoolError, Pricing, Sell},
};

impl From<PoolError> for CallError {
    fn from(error: PoolError) -> CallError {
        match error {
            PoolError::SwapInputTooLarge => CallError::SwapInputTooLarge,
            PoolError::ReservesTooLow => CallError::ReservesTooLow,
            PoolError::PriceLimitExceeded => CallError::PriceLimitExceeded,
            PoolError::InsufficientLiquidity => CallError::InsufficientLiquidity,
            PoolError::InsufficientInputAmount => CallError::InsufficientInputAmount,
        }
    }
}

/// The stake of a coldkey with a hotkey on a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) coldkey: AccountId,
    pub(crate) hotkey: AccountId,
    pub(crate) netuid: u16,
}

/// The terms of a trade.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Terms {
    /// The price at which the trade stops, in RAO per whole alpha.
    pub(crate) limit: u64,
    /// Whether the pool's fee is due. A move of stake between subnets consists of two trades, but only one of them pays
    /// the fee.
    pub(crate) with_fee: bool,
}

impl Terms {
    /// The terms of a trade that pays the fee and stops at a limit price.
    pub(crate) const fn up_to(limit: u64) -> Terms {
        Terms { limit, with_fee: true }
    }

    fn fee_rate(self, state: &dyn StateRead, netuid: u16) -> u16 {
        if self.with_fee { params::subnet(state, netuid).fee_rate } else { 0 }
    }
}

/// How a subnet's pool prices a trade that pays its fee.
pub fn pricing(state: &dyn StateRead, netuid: u16) -> Pricing {
    pricing_with_fee(state, params::subnet(state, netuid).fee_rate)
}

/// How a pool prices a trade that pays `fee_rate`.
pub fn pricing_with_fee(state: &dyn StateRead, fee_rate: u16) -> Pricing {
    if old_rules::pools::rounds_for_traders(state) {
        return Pricing::before_608(fee_rate);
    }
    Pricing::new(fee_rate)
}

/// Buys alpha with TAO that is in the subnet's account.
pub(crate) fn buy(
    state: &mut Overlay<'_>,
    netuid: u16,
    amount: Tao,
    limit: u64,
    fee_rate: u16,
) -> Result<Buy, CallError> {
    let mut subnet = subnets::state_of(state, netuid).ok_or(CallError::SubnetNotExists)?;
    let trade = subnet.pool.buy(amount, limit, pricing_with_fee(state, fee_rate))?;

    count_buy(&mut subnet, amount, trade.paid_out);
    subnets::put_state(state, netuid, &subnet);
    issuance::stake(state, if old_rules::pools::keeps_remainders(state) { amount } else { trade.paid_in });
    Ok(trade)
}

/// Counts a buy in the subnet's totals.
pub(crate) fn count_buy(subnet: &mut SubnetState, amount: Tao, bought: Alpha) {
    subnet.alpha_out = subnet.alpha_out.saturating_add(bought);
    subnet.volume = subnet.volume.saturating_add(amount.units().into());
}

/// Sells alpha. The TAO stays in the subnet's account until the caller pays it out.
pub(crate) fn sell(
    state: &mut Overlay<'_>,
    netuid: u16,
    amount: Alpha,
    limit: u64,
    fee_rate: u16,
) -> Result<Sell, CallError> {
    let mut subnet = subnets::state_of(state, netuid).ok_or(CallError::SubnetNotExists)?;
    let trade = subnet.pool.sell(amount, limit, pricing_with_fee(state, fee_rate))?;

    subnet.alpha_out = subnet.alpha_out.saturating_sub(trade.paid_in);
    subnet.volume = subnet.volume.saturating_add(trade.paid_out.units().into());
    subnets::put_state(state, netuid, &subnet);
    issuance::unstake(state, trade.paid_out);
    maturity::note_sale(state, netuid, trade.paid_out);
    Ok(trade)
}

/// Notes that a holder has burned or recycled `amount`. For the pool's immature TAO, that counts like a sale.
pub(crate) fn note_destroyed(state: &mut Overlay<'_>, netuid: u16, amount: Alpha) {
    if old_rules::pools::has_only_mature_tao(state) {
        return;
    }

    let pool = subnets::state_of(state, netuid).unwrap_or_default().pool;
    let amount = amount.min(pool.alpha.saturating_mul(MAX_INPUT_RATIO));
    if let Ok(sale) = pool.quote_sell(amount, DEFAULT_SELL_LIMIT, pricing_with_fee(state, 0)) {
        maturity::note_sale(state, netuid, sale.paid_out);
    }
}

/// Turns TAO that is in root's account into root stake, where one TAO is one alpha. The caller must adjust the staker's
/// watermarks for root dividends (`claims`).
pub(crate) fn add_root_stake(state: &mut Overlay<'_>, hotkey: &AccountId, coldkey: &AccountId, tao: Tao) {
    let alpha = Alpha::new(tao.units());
    stakes::increase(state, ROOT, hotkey, coldkey, alpha);
    subnets::update(state, ROOT, |root| {
        root.pool.tao = root.pool.tao.saturating_add(tao);
        root.alpha_out = root.alpha_out.saturating_add(alpha);
    });
    issuance::stake(state, tao);
}

/// Turns TAO of a coldkey into stake; returns the bought alpha. The caller must have checked the trade. This function
/// fails only for reasons that appear during the trade itself.
pub(crate) fn stake_into_subnet(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Tao,
    terms: Terms,
) -> Result<(Alpha, Event), CallError> {
    let Position { coldkey, hotkey, netuid } = position;

    // The coldkey keeps its existential deposit, and gets back what the pool does not accept within the limit price.
    let affordable = amount.min(accounts::spendable(state, &coldkey));
    ensure(!affordable.is_zero() || amount.is_zero(), CallError::InsufficientBalance)?;
    let is_refunded = !old_rules::pools::keeps_remainders(state);
    let tao_in = if is_refunded { affordable } else { accepted(state, netuid, affordable, terms)? };
    accounts::transfer(state, &coldkey, &subnet_account(netuid), tao_in)?;

    // Trade, and add the bought alpha to the stake.
    let trade = buy(state, netuid, tao_in, terms.limit, terms.fee_rate(state, netuid))?;
    let alpha_out = trade.paid_out;
    let fee = trade.fee;
    ensure(!alpha_out.is_zero(), CallError::AmountTooLow)?;
    let shares = stakes::share_pool(state, netuid, &hotkey);
    ensure(shares.accepts(alpha_out), CallError::InsufficientLiquidity)?;
    stakes::increase(state, netuid, &hotkey, &coldkey, alpha_out);

    // Bookkeeping: the fee, the subnet's flow of TAO, the coldkey's lock, and its root dividends.
    pay_author(state, block, netuid, fee)?;
    if is_refunded {
        let unused = tao_in.saturating_sub(trade.paid_in).saturating_sub(fee);
        accounts::transfer(state, &subnet_account(netuid), &coldkey, unused)?;
    }
    subnets::add_user_flow(state, netuid, trade.paid_in);
    maturity::note_purchase(state, netuid, trade.paid_in);
    locks::roll(state, netuid, &coldkey, block.number);
    if netuid == ROOT {
        claims::root_stake_added(state, &hotkey, &coldkey, Tao::new(alpha_out.units()));
        claims::enter(state, &coldkey);
    }

    Ok((alpha_out, Event::StakeAdded { coldkey, hotkey, tao_in, alpha_out, netuid, fee }))
}

/// Only for runtimes 425 and 495: how much of `amount` the pool accepts. An unused remainder below the existential
/// deposit is treated as a rounding error, and is included in the result (matches subtensor). Fails if the trade would
/// take all alpha out of the pool: the price would then be 0, and limit prices would stop working.
fn accepted(state: &dyn StateRead, netuid: u16, amount: Tao, terms: Terms) -> Result<Tao, CallError> {
    let pool = subnets::state_of(state, netuid).unwrap_or_default().pool;
    let pricing = pricing_with_fee(state, terms.fee_rate(state, netuid));
    let Ok(trade) = pool.quote_buy(amount, terms.limit, pricing) else {
        // The real trade will fail in the same way and report the error.
        return Ok(amount);
    };

    let is_emptied = pool.mechanism == Mechanism::Dynamic && trade.paid_out >= pool.alpha;
    ensure(!is_emptied, CallError::InsufficientLiquidity)?;

    let accepted = trade.paid_in.saturating_add(trade.fee);
    let is_rounding = amount.saturating_sub(accepted) < accounts::EXISTENTIAL_DEPOSIT;
    Ok(if is_rounding { amount } else { accepted })
}

/// Sells stake, pays the TAO to the stake's coldkey, and returns the amount paid. The caller must have checked the
/// trade. This function fails only for reasons that appear during the trade itself.
pub(crate) fn unstake_from_subnet(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Alpha,
    terms: Terms,
) -> Result<(Tao, Event), CallError> {
    let trade = unstake(state, block, position, amount, terms, position.coldkey)?;

    let tao_out = trade.paid_out;
    let alpha_in = trade.paid_in;
    let fee = trade.fee;
    let Position { coldkey, hotkey, netuid } = position;
    Ok((tao_out, Event::StakeRemoved { coldkey, hotkey, tao_out, alpha_in, netuid, fee }))
}

/// Sells stake without a fee and pays the TAO to `receiver`; returns that TAO.
pub(crate) fn sell_stake_for(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Alpha,
    receiver: AccountId,
) -> Result<Tao, CallError> {
    let terms = Terms { limit: DEFAULT_SELL_LIMIT, with_fee: false };
    unstake(state, block, position, amount, terms, receiver).map(|trade| trade.paid_out)
}

/// Sells stake and pays the receiver and the block's author.
fn unstake(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Alpha,
    terms: Terms,
    receiver: AccountId,
) -> Result<Sell, CallError> {
    let Position { coldkey, hotkey, netuid } = position;

    // Take the whole amount from the stake, and put back what could not be sold within the limit price.
    stakes::decrease(state, netuid, &hotkey, &coldkey, amount);
    let trade = sell(state, netuid, amount, terms.limit, terms.fee_rate(state, netuid))?;
    let unsold = amount.saturating_sub(trade.paid_in).saturating_sub(trade.fee);
    stakes::increase(state, netuid, &hotkey, &coldkey, unsold);

    accounts::transfer(state, &subnet_account(netuid), &receiver, trade.paid_out)?;
    let to_author = sell_fee(state, block, netuid, trade.fee)?;

    // Bookkeeping: the coldkey's root dividends, the subnet's flow of TAO, and the coldkey's lock.
    if netuid == ROOT {
        claims::root_stake_removed(state, &hotkey, &coldkey, Tao::new(amount.units()));
        claims::leave_without_stake(state, &coldkey);
    }
    subnets::subtract_user_flow(state, netuid, trade.paid_out.saturating_add(to_author));
    locks::roll(state, netuid, &coldkey, block.number);
    Ok(trade)
}

/// Converts a seller's alpha fee to TAO, and pays the TAO to the block's author. Returns the amount paid. If the block
/// has no author, the alpha is not sold and belongs to nobody.
fn sell_fee(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    netuid: u16,
    fee: Alpha,
) -> Result<Tao, CallError> {
    match block.author {
        Some(author) if !fee.is_zero() => {
            let trade = sell(state, netuid, fee, DEFAULT_SELL_LIMIT, 0)?;
            accounts::transfer(state, &subnet_account(netuid), &author, trade.paid_out)?;
            Ok(trade.paid_out)
        }
        _ => Ok(Tao::ZERO),
    }
}

/// Pays the TAO fee of a buy to the block's author. If the block has no author, the fee is burned.
pub(crate) fn pay_author(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    netuid: u16,
    fee: Tao,
) -> Result<(), CallError> {
    match block.author {
        Some(author) => accounts::transfer(state, &subnet_account(netuid), &author, fee),
        None => {
            // The transfer fails if the burn account would end up below the existential deposit. The fee then stays
            // with the subnet.
            let _ = accounts::transfer(state, &subnet_account(netuid), &accounts::BURN_ACCOUNT, fee);
            Ok(())
        }
    }
}
