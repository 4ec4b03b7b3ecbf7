//! The genesis of `taonet up --dtao`, in which a purchase of alpha moves the emission within seconds.
//!
//! The rules are those of every other network. Only the pools, the stake on root and two parameters differ from the
//! development preset.

use taonet_chain::Genesis;
use taonet_subnets::amount::{Alpha, Tao};

/// The pools are small, so that a purchase for 100 TAO raises a price by a fifth.
const POOL: Tao = Tao::whole(1_000);

/// The price of the first subnet, in tenths of a TAO. Each further subnet costs a tenth more. The prices must stay
/// below one TAO, because a higher price counts as one TAO.
const FIRST_PRICE: u64 = 3;

/// With more stake on root, more of the new TAO becomes liquidity, and less buys alpha. With the preset's stake, those
/// purchases would drive the prices above one TAO much sooner.
const ROOT_FACTOR: u64 = 3;

/// In each block, a moving price covers this part of its distance to the price.
const MOVING_ALPHA: &str = "0.1";

/// Changes a genesis of the development preset.
pub(super) fn apply(genesis: &mut Genesis) {
    genesis.params.insert("subnet_moving_alpha".to_owned(), MOVING_ALPHA.into());
    // Otherwise the moving price of a young subnet is slower still.
    genesis.new_subnet.insert("ema_price_halving".to_owned(), 0.into());

    for (tenths, subnet) in (FIRST_PRICE..).zip(&mut genesis.subnets) {
        subnet.tao = POOL;
        subnet.alpha = Alpha::new(POOL.units() * 10 / tenths);
    }

    for stake in &mut genesis.root.stakes {
        stake.tao = stake.tao.saturating_mul(ROOT_FACTOR);
    }
}
