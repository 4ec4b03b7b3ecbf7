//! What alpha is worth in TAO, and whether that says anything about mainnet.

use taonet_chain::{
    ledger::{neurons, params, subnets},
    state::StateRead,
};
use taonet_subnets::{amount::Alpha, pool::DEFAULT_SELL_LIMIT};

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

/// The RAO that one sale of this alpha would bring now, after its price impact and the pool's fee.
pub fn if_sold(state: &dyn StateRead, netuid: u16, alpha: u64) -> u64 {
    let pool = subnets::state_of(state, netuid).unwrap_or_default().pool;
    let sale = pool.quote_sell(Alpha::new(alpha), DEFAULT_SELL_LIMIT, params::subnet(state, netuid).fee_rate);
    sale.map_or(0, |sale| sale.paid_out.units())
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
