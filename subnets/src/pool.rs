//! The market between TAO and one subnet's alpha (pools.md).
//!
//! Rules:
//! 1. A pool holds a TAO reserve `y` and an alpha reserve `x`, with the weights `q` for TAO and `b = 1 - q` for alpha.
//!    A trade keeps `x^b * y^q` constant. With equal weights, this is the usual rule `x * y = k` (sections 1 to 4).
//! 2. The price of alpha is `(b / q) * (y / x)` TAO (section 2). The protocol can add TAO and alpha in any ratio
//!    without changing the price, because it adjusts the weights to compensate ([`Pool::reweigh`], section 9).
//! 3. A trade pays a fee and respects a price limit ([`Pool::buy`], sections 5 to 7).
//! 4. A subnet without a market ([`Mechanism::Stable`], such as root) trades at exactly 1, without fee or limit.
//! 5. The *moving price* is a moving average of the price over several weeks ([`moving_price`], section 10).
//!
//! A pool is a plain value: a trade changes it only if it succeeds. The ledger, not the pool, updates account balances,
//! totals and the alpha in circulation (section 8).
//!
//! The section numbers refer to docs/spec/pools.md. A trade starts in `swap.rs`, which checks the fee and the limits,
//! and uses the formulas here: `amount_out` for the payout, and `amount_to_reach` for a trade that stops at its limit.
//! `scaled_power(a, b, p, q)` is exactly `floor(10^18 * (a / b)^(p / q))`, capped at `u64::MAX`, and `None` for a zero
//! divisor. `from_ratio` gives 0 for a zero divisor. `Pool` is stored in the state, so its borsh layout and every
//! rounding here are part of consensus.

mod power;
mod reservoir;
mod swap;
mod tax;

use std::io::{Error, ErrorKind, Read, Result};

use borsh::{BorshDeserialize, BorshSerialize};
use ruint::aliases::U256;

pub(crate) use power::fractional_power;
pub use reservoir::Reservoir;
pub use swap::{
    Buy, DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, MAX_INPUT_RATIO, PoolError, Pricing, Rounding, Sell, Side,
    Trade, max_move, swap_fee,
};
pub use tax::tax_per_block;

use crate::{
    amount::{Alpha, Tao},
    fixed::{I96F32, U64F64},
};
use power::{SCALE, part_beyond_power, scaled_power};

/// The integer that represents a weight of 1. The weights of TAO and alpha add up to this number.
pub const WEIGHT_SCALE: u64 = SCALE;

/// The weight of TAO in a pool, in units of 10^-18. The weights of TAO and alpha are each at least 0.01 (pools.md
/// section 1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize)]
pub struct QuoteWeight(u64);

impl QuoteWeight {
    /// The lowest weight, 0.01.
    pub const MIN: Self = Self(WEIGHT_SCALE / 100);
    /// The highest weight, 0.99.
    pub const MAX: Self = Self(WEIGHT_SCALE / 100 * 99);
    /// One half, as in a constant-product pool.
    pub const EQUAL: Self = Self(WEIGHT_SCALE / 2);

    /// A weight of `units` / 10^18; `None` if that is not between 0.01 and 0.99.
    pub const fn new(units: u64) -> Option<Self> {
        if Self::MIN.0 <= units && units <= Self::MAX.0 { Some(Self(units)) } else { None }
    }

    /// The weight of TAO, in units of 10^-18.
    pub const fn quote(self) -> u64 {
        self.0
    }

    /// The weight of alpha, in units of 10^-18.
    pub const fn base(self) -> u64 {
        WEIGHT_SCALE - self.0
    }

    /// `floor(10^18 * quote / (quote + base))`; `None` if both are zero or the weight is out of range.
    fn of_share(quote: u128, base: u128) -> Option<Self> {
        let total = U256::from(quote) + U256::from(base);
        let units = (U256::from(quote) * U256::from(WEIGHT_SCALE)).checked_div(total)?;
        Self::new(units.saturating_to())
    }
}

impl Default for QuoteWeight {
    fn default() -> Self {
        Self::EQUAL
    }
}

impl BorshDeserialize for QuoteWeight {
    /// Rejects a weight out of range.
    fn deserialize_reader<R: Read>(reader: &mut R) -> Result<Self> {
        Self::new(u64::deserialize_reader(reader)?)
            .ok_or_else(|| Error::new(ErrorKind::InvalidData, "a pool weight must be between 0.01 and 0.99"))
    }
}

/// How a subnet turns TAO into alpha.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Mechanism {
    /// One alpha always costs one TAO. This is mechanism 0, which root uses.
    Stable,
    /// A weighted pool determines the price. This is mechanism 1, which all other subnets use.
    #[default]
    Dynamic,
}

/// The reserves and weights of one subnet's market.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Pool {
    /// How the price is determined.
    pub mechanism: Mechanism,
    /// The TAO reserve, `y`.
    pub tao: Tao,
    /// The alpha reserve, `x`.
    pub alpha: Alpha,
    /// The weight of TAO, `q`.
    pub quote_weight: QuoteWeight,
    /// Whether the pool has traded. As in subtensor, the first trade resets both weights to one half.
    pub initialised: bool,
}

impl Pool {
    /// A market with equal weights that has not traded yet.
    pub fn new(tao: Tao, alpha: Alpha) -> Self {
        Self { tao, alpha, ..Self::default() }
    }

    /// A market with the fixed price 1.
    pub fn stable(tao: Tao, alpha: Alpha) -> Self {
        Self { mechanism: Mechanism::Stable, tao, alpha, ..Self::default() }
    }

    /// TAO per alpha; 0 if there is no alpha.
    pub fn price(&self) -> U64F64 {
        if self.mechanism == Mechanism::Stable {
            return U64F64::ONE;
        }

        // With equal weights, this factor is 1, and the price is the ratio of the reserves.
        let weights = U64F64::from_ratio(self.quote_weight.base(), self.quote_weight.quote());
        weights.mul(U64F64::from_ratio(self.tao.units(), self.alpha.units()))
    }

    /// The value of `stake` at the current price. An actual sale would yield less, because it lowers the price and pays
    /// a fee.
    pub fn worth(&self, stake: Alpha) -> Tao {
        Tao::new(self.price().mul(U64F64::from_int(stake.units())).to_u64())
    }

    /// Initializes a pool that has not traded yet: sets the weights so that the pool's price equals `price` (pools.md
    /// section 1).
    ///
    /// Returns false and changes nothing if the pool is empty or already initialized, or if the weights would be out of
    /// range.
    pub fn init_with_price(&mut self, price: U64F64) -> bool {
        if self.initialised {
            return false;
        }

        let alpha = U64F64::from_int(self.alpha.units());
        let fraction = U64F64::from_bits(price.to_bits() & u128::from(u64::MAX));

        // The value of the alpha reserve at that price is computed in two parts, for the whole and the fractional
        // price. The result fits into 128 bits: it is a product of two `u64` values plus one more `u64`.
        let value = u128::from(price.to_u64()) * u128::from(self.alpha.units());
        let value = value.saturating_add(alpha.mul(fraction).to_u64().into());

        let Some(weight) = QuoteWeight::of_share(self.tao.units().into(), value) else {
            return false;
        };

        self.quote_weight = weight;
        self.initialised = true;
        true
    }

    /// Changes the weights so that the price stays the same when [`Pool::deposit`] adds these amounts (pools.md section
    /// 9).
    ///
    /// Returns false if a weight would be out of range. The weights then do not change, and nothing may be deposited.
    ///
    /// [`Reservoir::inject`] deposits right afterwards. The two are separate steps because runtime 425 buys alpha
    /// between them, with the new weights and the old reserves.
    #[must_use = "a rejected injection must not be deposited"]
    pub fn reweigh(&mut self, tao: Tao, alpha: Alpha) -> bool {
        let alpha_reserve = self.alpha.units();
        let tao_reserve = self.tao.units();
        // The price is `(base / quote) * (tao / alpha)`. It stays the same if each weight grows by the same factor
        // as its own reserve. Both are multiplied by the two old reserves here, which avoids a division.
        let base = weighted(self.quote_weight.base(), tao_reserve, alpha_reserve, alpha.units());
        let quote = weighted(self.quote_weight.quote(), alpha_reserve, tao_reserve, tao.units());

        let is_empty = base == 0 && quote == 0;
        let weight = if is_empty { Some(QuoteWeight::EQUAL) } else { QuoteWeight::of_share(quote, base) };

        self.quote_weight = weight.unwrap_or(self.quote_weight);
        weight.is_some()
    }

    /// Adds to the reserves; saturates.
    pub fn deposit(&mut self, tao: Tao, alpha: Alpha) {
        self.tao = self.tao.saturating_add(tao);
        self.alpha = self.alpha.saturating_add(alpha);
    }

    /// Returns the pool as its next trade sees it. A pool that has never traded gets equal weights.
    fn ready(&self) -> Self {
        let quote_weight = if self.initialised { self.quote_weight } else { QuoteWeight::EQUAL };
        Self { quote_weight, initialised: true, ..*self }
    }

    /// Returns `(reserve, weight)` for the input side of a trade, then for the output side.
    fn sides(&self, side: Side) -> [(u64, u64); 2] {
        let tao = (self.tao.units(), self.quote_weight.quote());
        let alpha = (self.alpha.units(), self.quote_weight.base());
        match side {
            Side::Buy => [tao, alpha],
            Side::Sell => [alpha, tao],
        }
    }

    /// The pool after a trade; reserves saturate.
    fn after(&self, side: Side, paid_in: u64, paid_out: u64) -> Self {
        let (tao, alpha) = match side {
            Side::Buy => {
                (self.tao.saturating_add(Tao::new(paid_in)), self.alpha.saturating_sub(Alpha::new(paid_out)))
            }
            Side::Sell => {
                (self.tao.saturating_sub(Tao::new(paid_out)), self.alpha.saturating_add(Alpha::new(paid_in)))
            }
        };
        Self { tao, alpha, ..*self }
    }

    /// The fraction of the output reserve that remains after a trade. `net` is the trade's input without the fee. The
    /// result is `(reserve_in / (reserve_in + net))^(weight_in / weight_out)`, floored to 2^-64 and capped at 1. Only
    /// the trades of old runtimes use it ([`Rounding::ForTrader`]).
    pub fn remaining_factor(&self, side: Side, net: u64) -> U64F64 {
        let [(reserve, weight_in), (_, weight_out)] = self.sides(side);
        let grown = reserve.saturating_add(net);

        // The input grows one reserve, so the other must shrink to keep their weighted product constant.
        let power = scaled_power(reserve.into(), grown.into(), weight_in, weight_out).unwrap_or(0);
        U64F64::from_ratio(power.min(SCALE), SCALE)
    }

    /// What the pool pays out for the input `net`, which excludes the fee (pools.md section 4).
    fn amount_out(&self, side: Side, net: u64, rounding: Rounding) -> u64 {
        let [(reserve_in, weight_in), (reserve, weight_out)] = self.sides(side);
        let grown = u128::from(reserve_in) + u128::from(net);

        // Whatever does not remain in the reserve goes to the trader.
        match rounding {
            Rounding::ForPool => part_beyond_power(reserve, reserve_in.into(), grown, weight_in, weight_out),
            Rounding::ForTrader => {
                let share = U64F64::ONE.sub(self.remaining_factor(side, net));
                U64F64::from_int(reserve).mul(share).to_u64()
            }
        }
    }

    /// The input, without fee, that moves the price from `price` to `target` (pools.md section 6).
    pub fn amount_to_reach(&self, side: Side, price: U64F64, target: U64F64) -> u64 {
        let [(reserve, _), (_, weight_out)] = self.sides(side);
        let from = price.to_bits();
        let to = target.to_bits();
        let power = match side {
            Side::Buy => scaled_power(to, from, weight_out, SCALE),
            Side::Sell => scaled_power(from, to, weight_out, SCALE),
        };

        let growth = U64F64::from_ratio(power.unwrap_or(0), SCALE).sub(U64F64::ONE);
        U64F64::from_int(reserve).mul(growth).to_u64()
    }
}

/// `round(weight * other * (reserve + addition) / 10^18)`, where .5 is rounded up. The product of the reserves
/// saturates at 2^128 - 1.
fn weighted(weight: u64, other: u64, reserve: u64, addition: u64) -> u128 {
    let grown = u128::from(reserve) + u128::from(addition);
    let product = U256::from(weight) * U256::from(u128::from(other).saturating_mul(grown));
    let scale = U256::from(WEIGHT_SCALE);
    ((product + scale / U256::from(2)) / scale).saturating_to()
}

/// How fast a moving price follows the price.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Averaging {
    /// The smoothing factor: the weight of one block's price in the average. A new subnet uses a lower weight, which
    /// approaches `alpha` as the subnet ages.
    pub alpha: I96F32,
    /// The age of a subnet, in blocks, at which the weight is half of `alpha`.
    pub halving_blocks: u64,
}

impl Default for Averaging {
    /// The default `alpha` is 0.000003, which gives the average a half-life of 231,000 blocks (32 days). A subnet's
    /// weight reaches `alpha / 2` at an age of 201,600 blocks.
    fn default() -> Self {
        Self { alpha: I96F32::from_bits(12_885), halving_blocks: 201_600 }
    }
}

/// The moving price after `block`, for a subnet whose emission began at `first_emission_block` (pools.md section 10).
///
/// The spot price is capped at 1, and enters the average with a weight of `alpha * age / (age + halving_blocks)`.
///
/// Matches subtensor's rounding: products and the result are floored to 2^-32. In an old subnet, a rising average
/// therefore stops about `8 * 10^-5` below the price, because the increase per block then rounds to zero. A falling
/// average drops by at least 2^-32 per block.
pub fn moving_price(
    old: I96F32,
    spot: U64F64,
    averaging: Averaging,
    block: u64,
    first_emission_block: Option<u64>,
) -> I96F32 {
    let age = block.saturating_sub(first_emission_block.unwrap_or(0).saturating_sub(1));
    let maturity = U64F64::from_ratio(age, i128::from(age) + i128::from(averaging.halving_blocks));

    let alpha = averaging.alpha.convert::<U64F64>().mul(maturity);
    let kept = U64F64::ONE.sub(alpha).mul(old.convert());
    alpha.mul(spot.min(U64F64::ONE)).add(kept).convert()
}

#[cfg(test)]
mod tests {
    use super::swap::MIN_RESERVE;
    use proptest::prelude::*;
    use ruint::Uint;

    use super::*;
    use crate::amount::RAO_PER_TAO;

    const FEE: u16 = 33;

    /// The pool of pools.md section 11: two million alpha and 100,000 TAO.
    fn example(quote_weight: u64) -> Pool {
        let quote_weight = QuoteWeight::new(quote_weight).expect("weight in range");
        Pool { quote_weight, initialised: true, ..Pool::new(Tao::whole(100_000), Alpha::whole(2_000_000)) }
    }

    fn any_pool() -> impl Strategy<Value = Pool> {
        let reserve = || prop_oneof![1_000_000u64..1_000_000_000, 1_000_000u64..20_000_000_000_000_000];
        let weight = prop_oneof![Just(WEIGHT_SCALE / 2), WEIGHT_SCALE / 100..=WEIGHT_SCALE / 100 * 99];
        (reserve(), reserve(), weight).prop_map(|(tao, alpha, weight)| {
            let quote_weight = QuoteWeight::new(weight).expect("weight in range");
            Pool { quote_weight, initialised: true, ..Pool::new(Tao::new(tao), Alpha::new(alpha)) }
        })
    }

    #[test]
    fn a_trade_pays_the_floor_of_the_exact_amount_and_never_the_last_unit() {
        let sold = |pool: Pool, units, pricing| {
            pool.quote_sell(Alpha::new(units), 0, pricing).map(|sale| sale.paid_out)
        };
        let deep = Pool::new(Tao::new(3 * 10u64.pow(18)), Alpha::new(2 * 10u64.pow(18)));
        assert_eq!(sold(deep, 1_000, Pricing::new(0)), Ok(Tao::new(1_499)));
        assert_eq!(
            sold(example(WEIGHT_SCALE / 2), 1, Pricing::new(0)),
            Err(PoolError::InsufficientInputAmount)
        );

        // With a quarter of the weight on TAO, doubling the alpha leaves exactly an eighth of the TAO.
        let quote_weight = QuoteWeight::new(WEIGHT_SCALE / 4).expect("in range");
        let pool = Pool { quote_weight, initialised: true, ..Pool::new(Tao::whole(8), Alpha::whole(1)) };
        assert_eq!(sold(pool, RAO_PER_TAO, Pricing::new(0)), Ok(Tao::new(6_999_999_999)));
        assert_eq!(sold(pool, RAO_PER_TAO, Pricing::before_608(0)), Ok(Tao::whole(7)));

        let steep = Pool { quote_weight: QuoteWeight::MIN, ..pool };
        assert_eq!(sold(steep, RAO_PER_TAO, Pricing::new(0)), Ok(Tao::new(7_999_999_999)));
    }

    #[test]
    fn the_examples_of_the_specification() {
        let mut pool = example(WEIGHT_SCALE / 2);
        assert_eq!(pool.price().to_bits(), 922_337_203_685_477_580);
        let buy = pool.buy(Tao::whole(10), DEFAULT_BUY_LIMIT, Pricing::new(FEE)).expect("the pool is large");
        let expected = (Tao::new(9_994_964_523), Alpha::new(199_879_312_593), Tao::new(5_035_477));
        assert_eq!((buy.paid_in, buy.paid_out, buy.fee), expected);

        let sell = example(WEIGHT_SCALE / 2)
            .sell(Alpha::whole(1_000), DEFAULT_SELL_LIMIT, Pricing::new(FEE))
            .expect("large");
        let expected = (Alpha::new(999_496_452_278), Tao::new(49_949_860_259), Alpha::new(503_547_722));
        assert_eq!((sell.paid_in, sell.paid_out, sell.fee), expected);

        let buy = example(WEIGHT_SCALE / 10 * 4)
            .buy(Tao::whole(10), DEFAULT_BUY_LIMIT, Pricing::new(FEE))
            .expect("large");
        assert_eq!(buy.paid_out, Alpha::new(133_255_094_702));

        let buy =
            example(WEIGHT_SCALE / 2).buy(Tao::whole(50_000), 55_000_000, Pricing::new(FEE)).expect("large");
        let expected = (Tao::new(4_880_884_817_015), Alpha::new(93_074_821_508_812), Tao::new(2_458_996_656));
        assert_eq!((buy.paid_in, buy.paid_out, buy.fee), expected);
    }

    #[test]
    fn an_injection_moves_the_weight_and_not_the_price() {
        let mut pool = example(WEIGHT_SCALE / 2);
        assert!(pool.reweigh(Tao::new(100_000_000), Alpha::new(500_000_000)));
        pool.deposit(Tao::new(100_000_000), Alpha::new(500_000_000));
        assert_eq!(pool.quote_weight.quote(), 500_000_187_499_882_812);
        assert_eq!(pool.price().to_bits(), 922_337_203_685_477_582);
    }

    #[test]
    fn fees_are_floored_twice() {
        for (amount, fee) in [(65_535, 32), (1_000_000_000, 503_547), (0, 0), (1, 0)] {
            assert_eq!(swap_fee(amount, FEE), fee);
        }
        assert_eq!(swap_fee(u64::MAX, 0), 0);
    }

    #[test]
    fn rejected_trades_leave_the_pool_unchanged() {
        let pool = example(WEIGHT_SCALE / 2);
        let poor = Pool::new(Tao::whole(1), Alpha::new(MIN_RESERVE - 1));
        let table = [
            (
                pool,
                Tao::whole(100_000).saturating_mul(1_001),
                DEFAULT_BUY_LIMIT,
                PoolError::SwapInputTooLarge,
            ),
            (pool, Tao::MAX, DEFAULT_BUY_LIMIT, PoolError::SwapInputTooLarge),
            (poor, Tao::whole(1), DEFAULT_BUY_LIMIT, PoolError::ReservesTooLow),
            (pool, Tao::whole(1), 50_000_000, PoolError::PriceLimitExceeded),
            (pool, Tao::whole(1), 0, PoolError::PriceLimitExceeded),
        ];
        for (before, amount, limit, error) in table {
            let mut after = before;
            assert_eq!(after.buy(amount, limit, Pricing::new(0)), Err(error));
            assert_eq!(after, before);
        }
        let mut pool = Pool { tao: Tao::new(MIN_RESERVE), ..example(WEIGHT_SCALE / 2) };
        assert_eq!(
            pool.sell(Alpha::new(1), 0, Pricing::new(0)),
            Err(PoolError::InsufficientInputAmount),
            "the payout would be 0"
        );
        assert_eq!(pool.sell(Alpha::new(1), 0, Pricing::before_608(0)), Err(PoolError::ReservesTooLow));
    }

    #[test]
    fn the_first_trade_sets_equal_weights_unless_it_fails() {
        let fresh = Pool { initialised: false, ..example(WEIGHT_SCALE / 10 * 4) };
        let mut pool = fresh;
        assert_eq!(pool.buy(Tao::whole(1), 50_000_000, Pricing::new(0)), Err(PoolError::PriceLimitExceeded));
        assert_eq!(pool, fresh);
        pool.buy(Tao::whole(1), DEFAULT_BUY_LIMIT, Pricing::new(0)).expect("the pool is large");
        assert_eq!((pool.quote_weight, pool.initialised), (QuoteWeight::EQUAL, true));
    }

    #[test]
    fn without_a_market_one_alpha_is_one_tao() {
        let mut root = Pool::stable(Tao::whole(5), Alpha::whole(1));
        assert_eq!(root.price(), U64F64::ONE);
        let buy =
            root.buy(Tao::whole(2), 0, Pricing::new(FEE)).expect("a stable mechanism accepts every trade");
        assert_eq!((buy.paid_in, buy.paid_out, buy.fee), (Tao::whole(2), Alpha::whole(2), Tao::ZERO));
        assert_eq!((root.tao, root.alpha), (Tao::whole(7), Alpha::ZERO));
        assert_eq!(root.max_buy(RAO_PER_TAO - 1, Pricing::new(FEE)), Ok(Tao::ZERO));
        assert_eq!(root.max_sell(RAO_PER_TAO, Pricing::new(FEE)), Ok(Alpha::MAX));
        assert_eq!(max_move(&root, &example(WEIGHT_SCALE / 2), 0, Pricing::new(FEE)), Ok(Alpha::MAX));
    }

    /// Wide enough for a product of ten `u64` values.
    type Huge = Uint<704, 11>;

    fn raised(x: u64, n: u64) -> Huge {
        (0..n).fold(Huge::ONE, |power, _| power * Huge::from(x))
    }

    proptest! {
        #[test]
        fn a_pool_pays_less_than_it_holds(
            pool in any_pool(), amount: u64, shift in 0u32..64, limit: u64, fee in 0u16..10_000,
        ) {
            let amount = amount >> shift;
            let mut after = pool;
            if let Ok(buy) = after.buy(Tao::new(amount), limit, Pricing::new(fee)) {
                prop_assert!(buy.paid_out < pool.alpha);
                prop_assert!(u128::from(buy.paid_in.units()) + u128::from(buy.fee.units()) <= u128::from(amount) + 1);
                prop_assert_eq!(pool.alpha.checked_sub(buy.paid_out), Some(after.alpha));
                prop_assert_eq!(pool.tao.checked_add(buy.paid_in), Some(after.tao));
            }
            let mut after = pool;
            if let Ok(sell) = after.sell(Alpha::new(amount), limit, Pricing::new(fee)) {
                prop_assert!(sell.paid_out < pool.tao);
                prop_assert_eq!(pool.tao.checked_sub(sell.paid_out), Some(after.tao));
                prop_assert_eq!(pool.alpha.checked_add(sell.paid_in), Some(after.alpha));
            }
        }

        /// Checks invariant 5 of economics.md section 5. The weights are multiples of 0.1, so the tenth power of
        /// `x^b * y^q` can be computed exactly in integers.
        #[test]
        fn no_trade_lowers_the_product(
            pool in any_pool(), tenths in 1u64..10, amount: u64, shift in 0u32..64,
        ) {
            let quote_weight = QuoteWeight::new(WEIGHT_SCALE / 10 * tenths).expect("weight in range");
            let pool = Pool { quote_weight, ..pool };
            let product = |tao: u64, alpha: u64| raised(tao, tenths) * raised(alpha, 10 - tenths);
            let before = product(pool.tao.units(), pool.alpha.units());
            let (mut bought, mut sold) = (pool, pool);
            if bought.buy(Tao::new(amount >> shift), u64::MAX, Pricing::new(0)).is_ok() {
                prop_assert!(product(bought.tao.units(), bought.alpha.units()) >= before);
            }
            if sold.sell(Alpha::new(amount >> shift), 0, Pricing::new(0)).is_ok() {
                prop_assert!(product(sold.tao.units(), sold.alpha.units()) >= before);
            }
        }

        /// Checks invariant 6 of economics.md section 5.
        #[test]
        fn an_injection_keeps_the_price(
            pool in any_pool(), tao in 0u64..1_000_000_000, alpha in 0u64..1_000_000_000,
        ) {
            let before = pool.price();
            let mut after = pool;
            if after.reweigh(Tao::new(tao), Alpha::new(alpha)) {
                after.deposit(Tao::new(tao), Alpha::new(alpha));
                let now = after.price();
                let difference = now.to_bits().abs_diff(before.to_bits());
                // The tolerance covers two errors. The weights are rounded to 10^-18, and each weight is at least 0.01.
                // The price itself is floored to 2^-64 twice.
                let allowed = before.to_bits() / 1_000_000_000_000_000 + pool.tao.units().max(1_000) as u128;
                prop_assert!(difference <= allowed, "{before:?} became {now:?}");
            } else {
                prop_assert_eq!(after, pool);
            }
        }

        #[test]
        fn encoding_round_trips(pool in any_pool()) {
            let bytes = borsh::to_vec(&pool).expect("the value serializes");
            prop_assert_eq!(borsh::from_slice::<Pool>(&bytes).expect("the bytes decode"), pool);
        }
    }

    #[test]
    fn weights_out_of_range_do_not_decode() {
        let bytes = borsh::to_vec(&(QuoteWeight::MAX.quote() + 1)).expect("the value serializes");
        assert!(borsh::from_slice::<QuoteWeight>(&bytes).is_err());
    }

    /// A pool with a thousand TAO, a thousand alpha and equal weights. Its price is 1.
    fn even() -> Pool {
        Pool::new(Tao::whole(1_000), Alpha::whole(1_000))
    }

    /// The reserves of [`even`] with this weight of TAO, in percent.
    fn uneven(percent: u64) -> Pool {
        Pool { quote_weight: weight(percent), initialised: true, ..even() }
    }

    fn weight(percent: u64) -> QuoteWeight {
        QuoteWeight(WEIGHT_SCALE / 100 * percent)
    }

    fn reserves(tao: u64, alpha: u64) -> Pool {
        Pool::new(Tao::new(tao), Alpha::new(alpha))
    }

    #[test]
    fn a_weight_is_between_1_and_99_percent() {
        let table = [
            (9_999_999_999_999_999, false),
            (10_000_000_000_000_000, true),
            (990_000_000_000_000_000, true),
            (990_000_000_000_000_001, false),
        ];
        for (units, is_valid) in table {
            assert_eq!(QuoteWeight::new(units).map(QuoteWeight::quote), is_valid.then_some(units));
        }
    }

    #[test]
    fn an_initial_price_sets_the_weights_if_they_are_in_range() {
        // The weight of TAO is its part of the value of both reserves.
        let table = [
            (reserves(100, 100), U64F64::from_ratio(3, 2), Some(40)),
            (reserves(100, 100), U64F64::from_int(99), Some(1)),
            (reserves(100, 100), U64F64::from_int(100), None),
            (reserves(9_900, 100), U64F64::ONE, Some(99)),
            (reserves(9_901, 100), U64F64::ONE, None),
            (reserves(0, 0), U64F64::ONE, None),
        ];
        for (before, price, percent) in table {
            let mut pool = before;
            assert_eq!(pool.init_with_price(price), percent.is_some(), "{before:?} at {price:?}");

            let initialised = |percent| Pool { quote_weight: weight(percent), initialised: true, ..before };
            assert_eq!(pool, percent.map_or(before, initialised));
        }
    }

    #[test]
    fn an_initialized_pool_keeps_its_price() {
        let mut pool = uneven(40);
        assert!(!pool.init_with_price(U64F64::ONE));
        assert_eq!(pool, uneven(40));
    }

    #[test]
    fn an_injection_gives_an_empty_pool_equal_weights_but_is_refused_if_one_reserve_is_empty() {
        for (tao, alpha, is_accepted) in [(0, 0, true), (0, 100, false), (100, 0, false)] {
            let mut pool = Pool { quote_weight: weight(40), ..reserves(tao, alpha) };
            assert_eq!(pool.reweigh(Tao::new(10), Alpha::new(10)), is_accepted, "{pool:?}");
            assert_eq!(pool.quote_weight, weight(if is_accepted { 50 } else { 40 }));
        }
    }

    #[test]
    fn reserves_saturate() {
        let full = reserves(u64::MAX, u64::MAX);
        let mut pool = full;
        pool.deposit(Tao::new(1), Alpha::new(1));
        assert_eq!(pool, full);

        assert_eq!(reserves(u64::MAX, 1).after(Side::Buy, 1, 2), reserves(u64::MAX, 0));
        assert_eq!(reserves(1, u64::MAX).after(Side::Sell, 1, 2), reserves(0, u64::MAX));
        assert_eq!(reserves(1 << 63, 1).remaining_factor(Side::Buy, u64::MAX), U64F64::from_ratio(1, 2));
        assert_eq!(weighted(WEIGHT_SCALE, u64::MAX, u64::MAX, u64::MAX), u128::MAX);
    }

    #[test]
    fn the_input_without_its_fee_is_at_most_1_000_times_the_reserve() {
        let buy = |rao, fee| {
            reserves(1_000, RAO_PER_TAO).quote_buy(Tao::new(rao), u64::MAX, Pricing::new(fee)).err()
        };
        assert_eq!(buy(1_000_000, 0), None);
        assert_eq!(buy(1_000_001, 0), Some(PoolError::SwapInputTooLarge));
        assert_eq!(buy(1_000_001, FEE), None);

        let sell =
            |units| reserves(RAO_PER_TAO, 1_000).quote_sell(Alpha::new(units), 0, Pricing::new(0)).err();
        assert_eq!(sell(1_000_000), None);
        assert_eq!(sell(1_000_001), Some(PoolError::SwapInputTooLarge));
    }

    #[test]
    fn the_output_reserve_must_hold_a_million_units() {
        for (reserve, error) in [(1_000_000, None), (999_999, Some(PoolError::ReservesTooLow))] {
            assert_eq!(
                reserves(1_000, reserve).quote_buy(Tao::new(10), u64::MAX, Pricing::new(0)).err(),
                error
            );
            assert_eq!(reserves(reserve, 1_000).quote_sell(Alpha::new(10), 0, Pricing::new(0)).err(), error);
        }
    }

    #[test]
    fn the_price_must_be_strictly_better_than_the_limit() {
        let buy = |limit| even().quote_buy(Tao::whole(1), limit, Pricing::new(0)).err();
        assert_eq!(buy(RAO_PER_TAO + 1), None);
        assert_eq!(buy(RAO_PER_TAO), Some(PoolError::PriceLimitExceeded));

        let sell = |limit| even().quote_sell(Alpha::whole(1), limit, Pricing::new(0)).err();
        assert_eq!(sell(RAO_PER_TAO - 1), None);
        assert_eq!(sell(RAO_PER_TAO), Some(PoolError::PriceLimitExceeded));
    }

    #[test]
    fn the_default_limits_stop_trades_where_one_reserve_is_a_million_times_the_other() {
        for (times, error) in [(999_999, None), (1_000_000, Some(PoolError::PriceLimitExceeded))] {
            let dear = Pool::new(Tao::whole(times), Alpha::whole(1));
            assert_eq!(dear.quote_buy(Tao::whole(1), DEFAULT_BUY_LIMIT, Pricing::new(0)).err(), error);

            let cheap = Pool::new(Tao::whole(1), Alpha::whole(times));
            assert_eq!(cheap.quote_sell(Alpha::whole(1), DEFAULT_SELL_LIMIT, Pricing::new(0)).err(), error);
        }
    }

    #[test]
    fn a_trade_of_nothing_may_pay_nothing() {
        assert_eq!(even().quote_buy(Tao::ZERO, DEFAULT_BUY_LIMIT, Pricing::new(FEE)), Ok(Buy::default()));
    }

    #[test]
    fn before_runtime_608_a_trade_may_pay_out_the_whole_reserve() {
        // Doubling the alpha leaves 2^-99 of the TAO, which is rounded to nothing.
        let sale = uneven(1).quote_sell(Alpha::whole(1_000), 0, Pricing::before_608(0));
        assert_eq!(sale.map(|sale| sale.paid_out), Ok(Tao::whole(1_000)));
    }

    #[test]
    fn the_largest_trade_reaches_the_limit_and_includes_the_fee() {
        // Doubling a reserve changes the price by a factor of 4. A fee of 13,107 is a fifth of the payment.
        for (fee, whole) in [(0, 1_000), (13_107, 1_250)] {
            assert_eq!(even().max_buy(4 * RAO_PER_TAO, Pricing::new(fee)), Ok(Tao::whole(whole)));
            assert_eq!(even().max_sell(RAO_PER_TAO / 4, Pricing::new(fee)), Ok(Alpha::whole(whole)));
        }
    }

    #[test]
    fn without_a_limit_the_largest_trade_is_1_000_times_the_reserve() {
        for (reserve, largest) in [(1_000_000, 1_000_000_000), (1 << 63, u64::MAX)] {
            assert_eq!(reserves(reserve, reserve).max_buy(u64::MAX, Pricing::new(0)), Ok(Tao::new(largest)));
            assert_eq!(reserves(reserve, reserve).max_sell(0, Pricing::new(0)), Ok(Alpha::new(largest)));
        }
    }

    #[test]
    fn without_a_market_a_limit_allows_everything_or_nothing() {
        let root = Pool::stable(Tao::ZERO, Alpha::ZERO);
        assert_eq!(root.max_buy(RAO_PER_TAO, Pricing::new(FEE)), Ok(Tao::MAX));
        assert_eq!(root.max_buy(RAO_PER_TAO - 1, Pricing::new(FEE)), Ok(Tao::ZERO));
        assert_eq!(root.max_sell(RAO_PER_TAO, Pricing::new(FEE)), Ok(Alpha::MAX));
        assert_eq!(root.max_sell(RAO_PER_TAO + 1, Pricing::new(FEE)), Ok(Alpha::ZERO));
    }

    #[test]
    fn a_move_to_or_from_root_is_limited_like_a_single_trade() {
        let root = Pool::stable(Tao::ZERO, Alpha::ZERO);
        assert_eq!(max_move(&root, &even(), RAO_PER_TAO / 4, Pricing::new(0)), Ok(Alpha::whole(1_000)));
        assert_eq!(max_move(&even(), &root, RAO_PER_TAO / 4, Pricing::new(0)), Ok(Alpha::whole(1_000)));
    }

    #[test]
    fn a_move_between_pools_needs_a_limit_of_at_most_the_ratio_of_their_prices() {
        // The origin's price is 1/4. For these reserves, the formula is `500 / limit - 500`.
        let largest = |limit| max_move(&uneven(80), &even(), limit, Pricing::new(0));
        assert_eq!(largest(0), Ok(Alpha::MAX));
        assert_eq!(largest(RAO_PER_TAO / 4), Ok(Alpha::whole(1_500)));
        assert_eq!(largest(RAO_PER_TAO / 4 + 1), Ok(Alpha::ZERO));
    }

    #[test]
    fn nothing_moves_between_pools_if_a_reserve_is_empty() {
        for empty in [reserves(0, 1_000), reserves(1_000, 0)] {
            assert_eq!(max_move(&empty, &even(), 0, Pricing::new(0)), Ok(Alpha::ZERO), "from {empty:?}");
            assert_eq!(max_move(&even(), &empty, 0, Pricing::new(0)), Ok(Alpha::ZERO), "to {empty:?}");
        }
    }

    #[test]
    fn a_price_above_1_enters_the_moving_price_as_1() {
        let averaging = Averaging { alpha: I96F32::from_ratio(1, 2), halving_blocks: 0 };
        for (spot_in_quarters, eighths) in [(3, 3), (4, 4), (5, 4)] {
            let spot = U64F64::from_ratio(spot_in_quarters, 4);
            assert_eq!(moving_price(I96F32::ZERO, spot, averaging, 1, None), I96F32::from_ratio(eighths, 8));
        }
    }

    #[test]
    fn the_moving_price_starts_to_move_in_the_first_block_with_emission() {
        // With these settings, the spot price has the weight `age / (age + 1)`.
        let averaging = Averaging { alpha: I96F32::ONE, halving_blocks: 1 };
        let table = [(Some(10), 8, 0), (Some(10), 9, 0), (Some(10), 10, 2), (Some(10), 12, 3), (None, 1, 2)];
        for (first, block, quarters) in table {
            let price = moving_price(I96F32::ZERO, U64F64::ONE, averaging, block, first);
            assert_eq!(price, I96F32::from_ratio(quarters, 4), "block {block}, emission from {first:?}");
        }
    }
}
