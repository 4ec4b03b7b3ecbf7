//! What a stake has gained or lost because its pool has become deeper or shallower.
//!
//! The chain adds liquidity at the current price, and the tax removes it at that price. Neither moves the price, but
//! both change how far a sale moves it. So the stake is also sold in its pool of an earlier block, after that pool has
//! been moved to today's price. The difference between the two sales comes from the depth.

use super::{Kind, Position, difference};
use crate::{figures::ratio, long_decimal, worth::sell_all};
use serde::Serialize;
use taonet_chain::{
    ledger::{pool_tax, pools, subnets},
    state::StateRead,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    pool::{Mechanism, Pool, WEIGHT_SCALE},
};

/// How the depth of a pool has changed.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Depth {
    /// The block with which the pool is compared.
    pub since: u64,
    /// By what fraction its TAO has grown, at the same price. Negative if the pool has become shallower.
    pub growth: f64,
    /// Whether the pool has paid the tax since then.
    pub is_taxed: bool,
}

impl Position {
    /// The block in which the coldkey acquired the most alpha. `None` if it holds no alpha, or has acquired none.
    pub fn largest_purchase(&self) -> Option<u64> {
        if self.netuid == subnets::ROOT || self.hotkeys.is_empty() {
            return None;
        }

        let acquired = self.trades.iter().filter(|trade| matches!(trade.kind, Kind::Bought | Kind::Received));
        acquired.max_by_key(|trade| trade.alpha).map(|trade| trade.block)
    }

    /// Separates `from_depth` from `from_selling`. `earlier` is the state after the block `since`, which should be near
    /// [`Position::largest_purchase`].
    pub fn add_depth(&mut self, state: &dyn StateRead, earlier: &dyn StateRead, since: u64) {
        let pool_in = |state| subnets::state_of(state, self.netuid).map(|subnet| subnet.pool);
        let Some((now, then)) = pool_in(state).zip(pool_in(earlier)) else { return };
        let Some(mut then) = at_price_of(&then, &now) else { return };

        let growth = ratio(now.tao.units(), then.tao.units()) - 1.0;
        let held = self.hotkeys.iter().map(|(_, alpha)| alpha).sum();
        let gain = difference(self.sale, sell_all(&mut then, held, pools::pricing(state, self.netuid)).tao);

        if let Some(selling) = self.from_selling.and_then(|selling| selling.checked_sub(gain)) {
            self.from_selling = Some(selling);
            self.from_depth = Some(gain);
            let is_taxed = pool_tax::total(state, self.netuid) > pool_tax::total(earlier, self.netuid);
            self.depth = Some(Depth { since, growth, is_taxed });
        }
    }
}

/// `pool` after a trade that takes it to the price of `other`. `None` if one of them has no market price.
fn at_price_of(pool: &Pool, other: &Pool) -> Option<Pool> {
    let factor = long_decimal(other.price()) / long_decimal(pool.price());
    if pool.mechanism == Mechanism::Stable || !factor.is_normal() {
        return None;
    }

    // A trade keeps the product of the reserves, each raised to the power of its weight.
    let tao_weight = ratio(pool.quote_weight.quote(), WEIGHT_SCALE);
    let tao = pool.tao.units() as f64 * factor.powf(1.0 - tao_weight);
    let alpha = pool.alpha.units() as f64 / factor.powf(tao_weight);
    Some(Pool {
        tao: Tao::new(tao as u64),
        alpha: Alpha::new(alpha as u64),
        initialised: other.initialised,
        ..*pool
    })
}
