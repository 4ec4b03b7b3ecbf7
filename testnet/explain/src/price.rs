//! Explains the effect of a trade on a pool (pools.md sections 2 to 7).
//!
//! The explanation simulates the trade by running the pool's own code on a copy of the pool. The explanation also says
//! whether the chain would allow the trade.

use super::{long_decimal, ratio};
use serde::Serialize;
use taonet_chain::{
    CallError,
    ledger::{identities, params, pools, subnets},
    query,
    state::StateRead,
};
use taonet_subnets::{
    amount::{Alpha, RAO_PER_TAO, Tao},
    pool::{
        DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, MAX_INPUT_RATIO, Mechanism, Pool, PoolError, Pricing,
        WEIGHT_SCALE,
    },
};
use taonet_support::layout::pastable;

/// Two prices that differ by at most this fraction count as equal.
const ROUNDING: f64 = 0.001;

/// The trade to explain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Spends this amount of rao on alpha.
    Buy(u64),
    /// Sells this amount of alpha for TAO.
    Sell(u64),
}

impl Order {
    const fn amount(self) -> u64 {
        match self {
            Order::Buy(amount) | Order::Sell(amount) => amount,
        }
    }

    /// The pool's reserve of the token that the trader pays in.
    fn input_reserve(self, pool: &Pool) -> u64 {
        match self {
            Order::Buy(_) => pool.tao.units(),
            Order::Sell(_) => pool.alpha.units(),
        }
    }
}

/// A trade with the numbers that it depends on. Prices are in TAO for one alpha.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Price {
    /// The height of the state.
    pub height: u64,
    /// The subnet.
    pub netuid: u16,
    /// The name of the subnet.
    pub name: String,
    /// `buy` or `sell`.
    pub side: &'static str,
    /// The amount to trade: rao when buying, alpha when selling.
    pub amount: u64,
    /// The TAO reserve, in rao.
    pub tao: u64,
    /// The alpha reserve.
    pub alpha: u64,
    /// The weight of TAO. The weights of TAO and alpha add up to 1.
    pub tao_weight: f64,
    /// Whether one alpha always costs one TAO.
    pub fixed: bool,
    /// The price before the trade.
    pub price: f64,
    /// The fee, as a fraction of the amount. The fee goes to the block's author.
    pub fee_rate: f64,
    /// The price at which the trade stops.
    pub limit: f64,
    /// Whether the user has chosen that limit.
    #[serde(skip)]
    pub has_own_limit: bool,
    /// The largest amount, fee included, that one order with this limit can trade; `None` if the pool rejects such a
    /// trade.
    pub most: Option<u64>,
    /// Whether trading `most` takes the price to the limit. The pool stops an order earlier if the limit is far away
    /// (pools.md section 6).
    pub most_reaches_limit: bool,
    /// The largest amount that the pool accepts in one trade: 1,000 times the reserve of the input token.
    pub largest: u64,
    /// The minimum stake, in rao.
    pub min_stake: u64,
    /// The trade, if the pool can make it.
    pub trade: Option<Trade>,
    /// Why the trade would be refused.
    pub refusal: Option<Refused>,
}

/// The effect of a trade.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Trade {
    /// The amount that is added to the reserve.
    pub paid_in: u64,
    /// The fee.
    pub fee: u64,
    /// The amount that is not traded, because the price reaches the limit.
    pub left: u64,
    /// The amount that the trader gets.
    pub paid_out: u64,
    /// The amount that the trader would get at the price before the trade.
    pub at_old_price: u64,
    /// The part of `at_old_price` that is lost because the trade moves the price.
    pub slippage: f64,
    /// `paid_in` as a fraction of the input token's reserve.
    pub input_share: f64,
    /// The TAO reserve after the trade, in rao.
    pub tao_after: u64,
    /// The alpha reserve after the trade.
    pub alpha_after: u64,
    /// The price after the trade.
    pub price_after: f64,
    /// The average price of the trade, fee included.
    pub average: f64,
}

/// Why a trade would be refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Refused {
    /// The name of the error in subtensor.
    pub name: String,
    /// The cause, and what to do about it.
    pub sentence: String,
}

/// Explains a trade on a state; `limit` is in rao for one alpha. Returns `None` if the subnet does not exist.
pub fn price(
    state: &dyn StateRead,
    height: u64,
    netuid: u16,
    order: Order,
    limit: Option<u64>,
) -> Option<Price> {
    subnets::subnet(state, netuid)?;
    let pool = subnets::state_of(state, netuid)?.pool;
    let pricing = pools::pricing(state, netuid);

    let (side, default_limit) = match order {
        Order::Buy(_) => ("buy", DEFAULT_BUY_LIMIT),
        Order::Sell(_) => ("sell", DEFAULT_SELL_LIMIT),
    };
    let has_own_limit = limit.is_some();
    let limit = limit.unwrap_or(default_limit);

    // The chain checks a trade before the pool sees it, so its refusal goes first.
    let (trade, refusal) = match trade(&pool, order, limit, pricing) {
        Ok(trade) => (Some(trade), refusal(state, netuid, order)),
        Err(error) => {
            let of_pool = Refused { name: format!("{error:?}"), sentence: error.to_string() };
            (None, refusal(state, netuid, order).or(Some(of_pool)))
        }
    };

    let most = match order {
        Order::Buy(_) => pool.max_buy(limit, pricing).map(Tao::units),
        Order::Sell(_) => pool.max_sell(limit, pricing).map(Alpha::units),
    };

    Some(Price {
        height,
        netuid,
        name: identities::subnet_name(state, netuid),
        side,
        amount: order.amount(),
        tao: pool.tao.units(),
        alpha: pool.alpha.units(),
        tao_weight: ratio(pool.quote_weight.quote(), WEIGHT_SCALE),
        fixed: pool.mechanism == Mechanism::Stable,
        price: long_decimal(pool.price()),
        fee_rate: ratio(pricing.fee_rate.into(), u16::MAX.into()),
        limit: ratio(limit, RAO_PER_TAO),
        has_own_limit,
        most: most.ok(),
        most_reaches_limit: reaches_limit(&pool, order, limit, pricing),
        largest: order.input_reserve(&pool).saturating_mul(MAX_INPUT_RATIO),
        min_stake: params::network(state).min_stake,
        trade,
        refusal,
    })
}

/// Whether the largest order in the direction of `order` ends at the limit price.
fn reaches_limit(pool: &Pool, order: Order, limit: u64, pricing: Pricing) -> bool {
    let amount = order.input_reserve(pool).saturating_mul(MAX_INPUT_RATIO);
    let largest = match order {
        Order::Buy(_) => Order::Buy(amount),
        Order::Sell(_) => Order::Sell(amount),
    };

    let price = ratio(limit, RAO_PER_TAO);
    trade(pool, largest, limit, pricing)
        .is_ok_and(|trade| (trade.price_after - price).abs() <= price * ROUNDING)
}

/// Why the chain would refuse a trade before it asks the pool.
fn refusal(state: &dyn StateRead, netuid: u16, order: Order) -> Option<Refused> {
    let is_too_low = match order {
        Order::Buy(rao) => Tao::new(rao) < query::least_stake(state, netuid),
        Order::Sell(alpha) => alpha == 0,
    };
    let error = if !params::subnet(state, netuid).subtoken_enabled {
        CallError::SubtokenDisabled
    } else if is_too_low {
        CallError::AmountTooLow
    } else {
        return None;
    };

    let sentence = format!("{} {}", error.sentence(), pastable(error.remedy()));
    Some(Refused { name: error.name().to_owned(), sentence })
}

/// Makes the trade on a copy of the pool, and describes its effect.
fn trade(pool: &Pool, order: Order, limit: u64, pricing: Pricing) -> Result<Trade, PoolError> {
    let mut after = *pool;
    let price = long_decimal(pool.price());
    let [paid_in, fee, paid_out] = match order {
        Order::Buy(rao) => {
            let trade = after.buy(Tao::new(rao), limit, pricing)?;
            [trade.paid_in.units(), trade.fee.units(), trade.paid_out.units()]
        }
        Order::Sell(alpha) => {
            let trade = after.sell(Alpha::new(alpha), limit, pricing)?;
            [trade.paid_in.units(), trade.fee.units(), trade.paid_out.units()]
        }
    };

    let used = paid_in.saturating_add(fee);
    let (at_old_price, average) = match order {
        Order::Buy(_) if price > 0.0 => (paid_in as f64 / price, ratio(used, paid_out)),
        Order::Buy(_) => (0.0, 0.0),
        Order::Sell(_) => (paid_in as f64 * price, ratio(paid_out, used)),
    };

    Ok(Trade {
        paid_in,
        fee,
        left: order.amount().saturating_sub(used),
        paid_out,
        at_old_price: at_old_price as u64,
        slippage: if at_old_price > 0.0 { 1.0 - paid_out as f64 / at_old_price } else { 0.0 },
        input_share: ratio(paid_in, order.input_reserve(pool)),
        tao_after: after.tao.units(),
        alpha_after: after.alpha.units(),
        price_after: long_decimal(after.price()),
        average,
    })
}
