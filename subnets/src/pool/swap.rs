//! Trades with a pool (pools.md sections 5 and 7).
//!
//! Rules, in the order in which they are checked:
//! 1. The fee is taken from the input. The remaining input may be at most 1,000 times the pool's reserve of the input
//!    token.
//! 2. The reserve of the output token must hold at least 0.001 alpha or TAO.
//! 3. The price must be better than the limit: below it for a buy, above it for a sale.
//! 4. If the whole input would move the price beyond the limit, the trade is filled only partly and stops at the limit
//!    price.
//! 5. The payout must be above zero and must not exceed the reserve.
//!
//! Read `weighted_trade` first; `buy` and `sell` reach it through `swap`. The formulas are in `pool.rs`: `sides` gives
//! the reserve and weight of the input and then of the output, `amount_out` the payout for an input, `amount_to_reach`
//! the input that moves the price to a target, and `after` the pool with its new reserves. `ready` gives a pool equal
//! weights before its first trade. A stable pool, such as root's, trades one for one and skips all of these rules. Only
//! the pool changes here; the caller moves the balances and the fee.

use std::fmt;

use super::{Mechanism, Pool};
use crate::amount::{Alpha, RAO_PER_TAO, Tao};
use crate::fixed::U64F64;

/// The default limit of a buy: 10^6 TAO per alpha, in RAO per alpha.
pub const DEFAULT_BUY_LIMIT: u64 = 1_000_000_000_000_000;

/// The default limit of a sale: 10^-6 TAO per alpha, in RAO per alpha. At this price and below, alpha cannot be sold.
pub const DEFAULT_SELL_LIMIT: u64 = 1_000;

/// The largest input, as a multiple of the pool's reserve of the input token.
pub const MAX_INPUT_RATIO: u64 = 1_000;

/// The minimum size of the output reserve, in base units. If the reserve holds less, a trade is rejected.
pub(crate) const MIN_RESERVE: u64 = 1_000_000;

/// The fee rate that represents 100 %.
const FEE_SCALE: u16 = u16::MAX;

/// The direction of a trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// TAO in, alpha out.
    Buy,
    /// Alpha in, TAO out.
    Sell,
}

impl Side {
    /// Whether `price` is strictly better for the trader than `other`.
    fn is_better(self, price: U64F64, other: U64F64) -> bool {
        match self {
            Self::Buy => price < other,
            Self::Sell => price > other,
        }
    }
}

/// The amounts of a trade. If the trade stops at its price limit, the trader pays only `paid_in + fee` and keeps the
/// rest of the input.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Trade<In = u64, Out = u64> {
    /// What went into the reserve, without the fee.
    pub paid_in: In,
    /// What came out of the other reserve.
    pub paid_out: Out,
    /// The fee on top of `paid_in`. It does not go to the pool.
    pub fee: In,
}

/// A trade of TAO for alpha.
pub type Buy = Trade<Tao, Alpha>;

/// A trade of alpha for TAO.
pub type Sell = Trade<Alpha, Tao>;

/// Who gains from the rounding of a payout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rounding {
    /// The exact payout is rounded down.
    ForPool,
    /// What remains in the pool is rounded down, so the trader can get one unit more. Runtimes before 608 do this.
    ForTrader,
}

/// What decides the amounts of a trade, apart from the pool itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pricing {
    /// The pool's fee, in 65,535ths of the input.
    pub fee_rate: u16,
    /// How the payout is rounded.
    pub rounding: Rounding,
}

impl Pricing {
    /// Today's rules, with this fee.
    pub const fn new(fee_rate: u16) -> Pricing {
        Pricing { fee_rate, rounding: Rounding::ForPool }
    }

    /// The rules of runtimes 425 and 495, with this fee.
    pub const fn before_608(fee_rate: u16) -> Pricing {
        Pricing { fee_rate, rounding: Rounding::ForTrader }
    }
}

/// Why a pool rejects a trade. The variants are named after subtensor's errors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PoolError {
    /// The input exceeds 1,000 times the pool's reserve of the input token.
    SwapInputTooLarge,
    /// The reserve is too small to pay out.
    ReservesTooLow,
    /// The price is at the limit or beyond.
    PriceLimitExceeded,
    /// The pool would have to pay more than it holds.
    InsufficientLiquidity,
    /// The payout would be zero.
    InsufficientInputAmount,
}

impl fmt::Display for PoolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::SwapInputTooLarge => {
                "the amount exceeds 1000 times the pool's reserve; trade a smaller amount"
            }
            Self::ReservesTooLow => {
                "the pool's reserve is too low, or the amount is too small to receive anything in return"
            }
            Self::PriceLimitExceeded => "the price is already beyond the limit; change the limit or wait",
            Self::InsufficientInputAmount => "the amount is too small to receive anything in return",
            Self::InsufficientLiquidity => {
                "the pool holds less than the trade would pay out; trade a smaller amount"
            }
        })
    }
}

impl std::error::Error for PoolError {}

/// The fee on `amount`; `rate` is in 65,535ths. As in subtensor, the rate is floored to 2^-64 first. The product can
/// then fall just below a whole number, which makes the fee one unit too low.
pub fn swap_fee(amount: u64, rate: u16) -> u64 {
    U64F64::from_int(amount).mul(U64F64::from_ratio(rate, FEE_SCALE)).to_u64()
}

impl Pool {
    /// Buys alpha with `amount` TAO, fee included, while the price is below `limit` (RAO per alpha).
    ///
    /// If the trade fails, the pool does not change.
    pub fn buy(&mut self, amount: Tao, limit: u64, pricing: Pricing) -> Result<Buy, PoolError> {
        let trade = self.swap(Side::Buy, amount.units(), limit, pricing)?;
        Ok(trade.typed(Tao::new, Alpha::new))
    }

    /// Sells `amount` alpha, fee included, while the price is above `limit` (RAO per alpha).
    ///
    /// If the trade fails, the pool does not change.
    pub fn sell(&mut self, amount: Alpha, limit: u64, pricing: Pricing) -> Result<Sell, PoolError> {
        let trade = self.swap(Side::Sell, amount.units(), limit, pricing)?;
        Ok(trade.typed(Alpha::new, Tao::new))
    }

    /// What [`Pool::buy`] would do.
    pub fn quote_buy(&self, amount: Tao, limit: u64, pricing: Pricing) -> Result<Buy, PoolError> {
        let mut copy = *self;
        copy.buy(amount, limit, pricing)
    }

    /// What [`Pool::sell`] would do.
    pub fn quote_sell(&self, amount: Alpha, limit: u64, pricing: Pricing) -> Result<Sell, PoolError> {
        let mut copy = *self;
        copy.sell(amount, limit, pricing)
    }

    /// The maximum TAO, including the fee, that a buy can take before the price exceeds `limit` (staking.md sections 3
    /// to 5).
    ///
    /// The function simulates the largest allowed buy, 1,000 times the reserve, and returns how much of that input is
    /// used. A stable pool has a fixed price, so the result is `Tao::MAX` if that price is within the limit, and zero
    /// otherwise.
    pub fn max_buy(&self, limit: u64, pricing: Pricing) -> Result<Tao, PoolError> {
        if self.mechanism == Mechanism::Stable {
            return Ok(if limit >= RAO_PER_TAO { Tao::MAX } else { Tao::ZERO });
        }

        let trade = self.quote_buy(self.tao.saturating_mul(MAX_INPUT_RATIO), limit, pricing)?;
        Ok(trade.paid_in.saturating_add(trade.fee))
    }

    /// The maximum alpha, including the fee, that a sale can take before the price falls below `limit`; see
    /// [`Pool::max_buy`].
    pub fn max_sell(&self, limit: u64, pricing: Pricing) -> Result<Alpha, PoolError> {
        if self.mechanism == Mechanism::Stable {
            return Ok(if limit <= RAO_PER_TAO { Alpha::MAX } else { Alpha::ZERO });
        }

        let trade = self.quote_sell(self.alpha.saturating_mul(MAX_INPUT_RATIO), limit, pricing)?;
        Ok(trade.paid_in.saturating_add(trade.fee))
    }

    fn swap(&mut self, side: Side, amount: u64, limit: u64, pricing: Pricing) -> Result<Trade, PoolError> {
        let (pool, trade) = match self.mechanism {
            Mechanism::Stable => (*self, Trade { paid_in: amount, paid_out: amount, fee: 0 }),
            Mechanism::Dynamic => (self.ready(), self.ready().weighted_trade(side, amount, limit, pricing)?),
        };

        *self = pool.after(side, trade.paid_in, trade.paid_out);
        Ok(trade)
    }

    /// Computes a trade without changing the pool (pools.md section 7).
    fn weighted_trade(
        &self,
        side: Side,
        amount: u64,
        limit: u64,
        pricing: Pricing,
    ) -> Result<Trade, PoolError> {
        let limit = U64F64::from_ratio(limit, RAO_PER_TAO);

        // The fee comes out of the input, and never reaches the pool.
        let fee = swap_fee(amount, pricing.fee_rate);
        let net = amount.saturating_sub(fee);

        // Extreme trades are refused, because rounding would dominate their results.
        let [(reserve_in, _), (reserve_out, _)] = self.sides(side);
        if net > reserve_in.saturating_mul(MAX_INPUT_RATIO) {
            return Err(PoolError::SwapInputTooLarge);
        }
        if reserve_out < MIN_RESERVE {
            return Err(PoolError::ReservesTooLow);
        }

        // If the price is at the limit already, not even one unit can be traded.
        let price = self.price();
        if !side.is_better(price, limit) {
            return Err(PoolError::PriceLimitExceeded);
        }

        // A trade moves the price against the trader. If the whole input would move it past the limit, only a part
        // is used.
        let full = Trade { paid_in: net, paid_out: self.amount_out(side, net, pricing.rounding), fee };
        let mut trade = full;
        if side.is_better(limit, self.price_after(side, full, pricing.rounding)) {
            trade = self.trade_up_to(side, price, limit, pricing);
        }

        // Rounding can put the limit beyond the whole input.
        if pricing.rounding == Rounding::ForPool && trade.paid_in >= net {
            trade = full;
        }

        // Nobody pays for nothing, and the pool never pays more than it has.
        match trade {
            Trade { paid_in, paid_out: 0, .. } if paid_in != 0 => Err(match pricing.rounding {
                Rounding::ForPool => PoolError::InsufficientInputAmount,
                Rounding::ForTrader => PoolError::ReservesTooLow,
            }),
            Trade { paid_out, .. } if paid_out > reserve_out => Err(PoolError::InsufficientLiquidity),
            _ => Ok(trade),
        }
    }

    /// The price after `trade`.
    fn price_after(&self, side: Side, trade: Trade, rounding: Rounding) -> U64F64 {
        // The last unit of a reserve always stays, so the price would understate a trade that takes all the others.
        let [(_, weight_in), (reserve_out, weight_out)] = self.sides(side);
        let drains = weight_in != weight_out && trade.paid_out.saturating_add(1) >= reserve_out;

        match side {
            Side::Buy if drains && rounding == Rounding::ForPool => U64F64::from_bits(u128::MAX),
            Side::Sell if drains && rounding == Rounding::ForPool => U64F64::ZERO,
            _ => self.after(side, trade.paid_in, trade.paid_out).price(),
        }
    }

    /// The trade that ends at the limit price.
    fn trade_up_to(&self, side: Side, price: U64F64, limit: U64F64, pricing: Pricing) -> Trade {
        let Pricing { fee_rate, rounding } = pricing;
        let paid_in = self.amount_to_reach(side, price, limit);

        // The fee is a share of the whole payment, so on the net input it is `rate / (1 - rate)`.
        let surcharge = U64F64::from_ratio(fee_rate, FEE_SCALE - fee_rate);
        let fee = U64F64::from_int(paid_in).mul(surcharge).to_u64();
        Trade { paid_in, paid_out: self.amount_out(side, paid_in, rounding), fee }
    }
}

impl Trade {
    fn typed<In, Out>(self, input: fn(u64) -> In, output: fn(u64) -> Out) -> Trade<In, Out> {
        Trade { paid_in: input(self.paid_in), paid_out: output(self.paid_out), fee: input(self.fee) }
    }
}

/// The maximum stake, in the origin's alpha, that can move from `origin` to `destination` before
/// `10^9 * origin_price / destination_price` falls below `limit`.
pub fn max_move(origin: &Pool, destination: &Pool, limit: u64, pricing: Pricing) -> Result<Alpha, PoolError> {
    match (origin.mechanism, destination.mechanism) {
        (_, Mechanism::Stable) => origin.max_sell(limit, pricing),
        (Mechanism::Stable, Mechanism::Dynamic) if limit == 0 => Ok(Alpha::MAX),
        (Mechanism::Stable, Mechanism::Dynamic) => {
            // The origin's price is 1, so a lower limit on the ratio is an upper limit of `1 / limit` on the
            // destination's price.
            let buy_limit = U64F64::from_ratio(RAO_PER_TAO, limit).mul(U64F64::from_int(RAO_PER_TAO));
            destination.max_buy(buy_limit.to_u64(), pricing).map(|tao| Alpha::new(tao.units()))
        }
        (Mechanism::Dynamic, Mechanism::Dynamic) => Ok(max_move_between_pools(origin, destination, limit)),
    }
}

/// `A2 * (T1 / (T1 + T2)) / limit - A1 * (T2 / (T1 + T2))`, where `T` is a TAO reserve, `A` is an alpha reserve, 1 is
/// the origin and 2 is the destination. As in subtensor, this assumes equal weights in both pools.
fn max_move_between_pools(origin: &Pool, destination: &Pool, limit: u64) -> Alpha {
    let [tao_1, tao_2] = [origin, destination].map(|pool| pool.tao.units());
    let [alpha_1, alpha_2] = [origin, destination].map(|pool| pool.alpha.units());
    let ratio = U64F64::from_ratio(limit, RAO_PER_TAO);
    if [tao_1, tao_2, alpha_1, alpha_2].contains(&0) || ratio > origin.price().div(destination.price()) {
        return Alpha::ZERO;
    }

    if limit == 0 {
        return Alpha::MAX;
    }

    let share = |tao: u64| U64F64::from_ratio(tao, i128::from(tao_1) + i128::from(tao_2));
    let reached = U64F64::from_int(alpha_2).mul(share(tao_1)).saturating_div(ratio);
    Alpha::new(reached.sub(U64F64::from_int(alpha_1).mul(share(tao_2))).to_u64())
}
