//! What alpha is worth in TAO, and whether that says anything about mainnet.

use taonet_chain::{
    ledger::{neurons, params, pools, subnets},
    state::StateRead,
};
use taonet_subnets::{
    amount::Alpha,
    pool::{DEFAULT_SELL_LIMIT, MAX_INPUT_RATIO, Mechanism, Pool, Pricing},
};

/// The warning that is shown beside amounts of TAO if one subnet gets all new TAO.
pub const TAKES_ALL: &str = "One subnet takes all new TAO here, so amounts in TAO are far higher than on \
                             mainnet. To add competing subnets, set `market = true` in a network file.";

/// A subnet with more than this share of the new TAO has no rival.
const NEARLY_ALL: f64 = 0.99;

/// The subnet that takes all new TAO, given what each subnet got.
pub fn unrivalled<N>(mut emissions: impl Iterator<Item = (N, f64)> + Clone) -> Option<N> {
    let all: f64 = emissions.clone().map(|(_, tao)| tao).sum();
    emissions.find(|(_, tao)| *tao > all * NEARLY_ALL).map(|(netuid, _)| netuid)
}

/// The most orders into which a sale is split. Each but the last multiplies the pool's alpha, so a few are enough.
const MAX_ORDERS: u32 = 64;

/// The result of [`sell_all`].
#[derive(Clone, Copy, Default)]
pub(crate) struct Sale {
    /// The RAO that the seller gets.
    pub(crate) tao: u64,
    /// The number of orders that the pool has filled.
    pub(crate) orders: u32,
}

/// Sells as much of `alpha` as the pool takes. An amount that is too large for one order is sold in several.
pub(crate) fn sell_all(pool: &mut Pool, alpha: u64, pricing: Pricing) -> Sale {
    let mut sale = Sale::default();
    let mut left = Alpha::new(alpha);

    while !left.is_zero() && sale.orders < MAX_ORDERS {
        let order = match pool.mechanism {
            Mechanism::Stable => left,
            Mechanism::Dynamic => left.min(pool.alpha.saturating_mul(MAX_INPUT_RATIO)),
        };
        // An order of this size is refused only if it would bring nothing.
        let Ok(trade) = pool.sell(order, DEFAULT_SELL_LIMIT, pricing) else { break };
        if trade.paid_out.is_zero() {
            break;
        }

        left = left.saturating_sub(trade.paid_in.saturating_add(trade.fee));
        sale.tao = sale.tao.saturating_add(trade.paid_out.units());
        sale.orders += 1;
    }
    sale
}

/// The RAO that selling this alpha would bring now, after the price impact and the pool's fee. An amount that is too
/// large for one order is sold in several.
pub fn if_sold(state: &dyn StateRead, netuid: u16, alpha: u64) -> u64 {
    let mut pool = subnets::state_of(state, netuid).unwrap_or_default().pool;
    sell_all(&mut pool, alpha, pools::pricing(state, netuid)).tao
}

/// The RAO that one order for this alpha would bring now; `None` if the pool refuses it.
pub fn of_one_order(state: &dyn StateRead, netuid: u16, alpha: Alpha) -> Option<u64> {
    let pool = subnets::state_of(state, netuid)?.pool;
    let sale = pool.quote_sell(alpha, DEFAULT_SELL_LIMIT, pools::pricing(state, netuid));
    sale.ok().map(|sale| sale.paid_out.units())
}

/// A subnet's share of the TAO that all subnets got in the last block.
pub fn share(state: &dyn StateRead, netuid: u16) -> f64 {
    let mut own = 0;
    let mut all = 0;
    for (other, subnet) in subnets::states(state) {
        let tao = subnet.last.tao_in.units() + subnet.last.excess.units();
        own += if other == netuid { tao } else { 0 };
        all += tao;
    }

    own as f64 / all.max(1) as f64
}

/// A warning for a subnet that gets all new TAO, or none.
pub fn note(state: &dyn StateRead, netuid: u16) -> Option<&'static str> {
    if netuid != subnets::ROOT && !params::subnet(state, netuid).emission_enabled {
        return Some("This subnet gets no new TAO, because its `emission_enabled` parameter is off.");
    }

    // In a market, a subnet without neurons stands for all others.
    (share(state, netuid) > NEARLY_ALL && !neurons::neurons(state, netuid).is_empty()).then_some(TAKES_ALL)
}
