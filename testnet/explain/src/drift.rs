//! Explains why the price of a subnet's alpha moved between two blocks.
//!
//! Rules:
//! 1. Injected liquidity comes as TAO and alpha in the pool's ratio, so it does not move the price. Nor does the tax.
//! 2. All other TAO that entered or left the pool was traded: by the chain's buys, by accounts, or by the chain for
//!    root's stakers, whose dividends it sells. The last part is what the others leave unexplained.
//! 3. The share rule `flow` resets the count of the accounts' trades. Then they are not told apart from root's.

use super::long_decimal;
use serde::Serialize;
use taonet_chain::{
    ledger::{identities, params, pool_tax, subnets},
    params::rules::Share,
    state::StateRead,
};
use taonet_subnets::amount::Tao;

/// What moved a price. Amounts are in rao; a positive one entered the pool and raised the price.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Drift {
    /// The subnet.
    pub netuid: u16,
    /// The name of the subnet.
    pub name: String,
    /// The heights of the two states.
    pub blocks: (u64, u64),
    /// The prices in the two states, in TAO for one alpha.
    pub prices: (f64, f64),
    /// The TAO that was added as liquidity.
    pub injected: i64,
    /// The TAO that the tax on liquidity took.
    pub taxed: i64,
    /// The TAO with which the chain bought alpha.
    pub chain_buys: i64,
    /// The purchases of accounts, registrations included, minus their sales. `None` under the share rule `flow`, which
    /// resets this count.
    pub accounts: Option<i64>,
    /// The chain's trades with root dividends. If `accounts` is `None`, this includes the trades of accounts.
    pub root_dividends: i64,
}

/// Compares the states after two blocks. Returns `None` if one of them lacks the subnet.
pub fn drift(states: [&dyn StateRead; 2], blocks: (u64, u64), netuid: u16) -> Option<Drift> {
    let [before, after] = states.map(|state| subnets::state_of(state, netuid));
    let before = before?;
    let after = after?;

    let growth = |of: fn(&subnets::SubnetState) -> Tao| {
        i64::try_from(i128::from(of(&after).units()) - i128::from(of(&before).units())).unwrap_or(0)
    };
    let injected = growth(|subnet| subnet.totals.tao_injected);
    let chain_buys = growth(|subnet| subnet.totals.tao_bought);
    let [taxed_before, taxed_after] = states.map(|state| pool_tax::total(state, netuid));
    let taxed = i64::try_from(taxed_after.saturating_sub(taxed_before).units()).unwrap_or(0);

    // The share rule `flow` resets the count of the accounts' trades, so the difference would mean nothing.
    let is_counted =
        states.iter().all(|state| Share::from_number(params::network(*state).share_rule) != Share::Flow);
    let accounts = is_counted.then(|| after.user_flow.saturating_sub(before.user_flow));

    Some(Drift {
        netuid,
        name: identities::subnet_name(states[1], netuid),
        blocks,
        prices: (long_decimal(before.pool.price()), long_decimal(after.pool.price())),
        injected,
        taxed,
        chain_buys,
        accounts,
        root_dividends: growth(|subnet| subnet.pool.tao) + taxed
            - injected
            - chain_buys
            - accounts.unwrap_or(0),
    })
}
