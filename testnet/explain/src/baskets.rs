//! Explains the baskets of root validators, and the shares that a coldkey has in them. A basket is a fund that holds a
//! validator's root dividends as stakes on subnets, until its stakers claim them. Amounts are in base units.

use serde::Serialize;
use taonet_chain::{AccountId, ledger::baskets, state::StateRead};

/// The basket of a root validator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Basket {
    /// The validator's hotkey.
    pub hotkey: AccountId,
    /// The shares that exist.
    pub shares: u64,
    /// The TAO that selling all holdings would pay.
    pub value: u64,
    /// The value of everything that has entered the basket, each at its time.
    pub deposited: u64,
    /// The TAO that claims have paid.
    pub redeemed: u64,
    /// The stakes of the basket.
    pub holdings: Vec<Holding>,
    /// The netuid and the alpha of each dividend that has not entered the basket yet.
    pub waiting: Vec<(u16, u64)>,
}

/// The stake of a basket on one subnet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Holding {
    /// The subnet; root for the basket's cash.
    pub netuid: u16,
    /// The stake.
    pub alpha: u64,
    /// The TAO that selling it would pay.
    pub value: u64,
}

/// The part of a basket that belongs to a coldkey.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Shares {
    /// The whole basket.
    pub basket: Basket,
    /// The coldkey's shares.
    pub shares: u64,
    /// The TAO that they are worth.
    pub value: u64,
    /// The root stake that a claim would pay now, with the waiting dividends; 0 if that is below `threshold`.
    pub claim: u64,
    /// The value of the tiny holdings that a claim would leave to the other holders.
    pub forfeited: u64,
    /// The least TAO that a claim pays.
    pub threshold: u64,
}

fn basket(state: &dyn StateRead, hotkey: AccountId) -> Basket {
    let accounts = baskets::basket(state, &hotkey).unwrap_or_default();
    let all = baskets::holdings(state, &hotkey);
    let holding = |held: &baskets::Holding| Holding {
        netuid: held.netuid,
        alpha: held.alpha.units(),
        value: held.value.units(),
    };

    Basket {
        hotkey,
        shares: accounts.shares,
        value: baskets::value(&all).units(),
        deposited: accounts.deposited.units(),
        redeemed: accounts.redeemed.units(),
        holdings: all.iter().map(holding).collect(),
        waiting: baskets::waiting(state, &hotkey)
            .iter()
            .map(|(netuid, alpha)| (*netuid, alpha.units()))
            .collect(),
    }
}

/// All baskets, the most valuable first.
pub fn baskets(state: &dyn StateRead) -> Vec<Basket> {
    let mut all =
        Vec::from_iter(baskets::baskets(state).into_iter().map(|(hotkey, _)| basket(state, hotkey)));
    all.sort_by_key(|basket| std::cmp::Reverse(basket.value));
    all
}

/// The baskets from which a coldkey has something to claim.
pub fn shares(state: &dyn StateRead, coldkey: &AccountId) -> Vec<Shares> {
    let threshold = baskets::threshold(state).units();
    let of_hotkey = |hotkey: AccountId| {
        let plan = baskets::preview(state, &hotkey, coldkey)?;
        Some(Shares {
            basket: basket(state, hotkey),
            shares: baskets::owed(state, &hotkey, coldkey),
            value: baskets::worth(state, &hotkey, coldkey).units(),
            claim: if plan.payout.units() >= threshold { plan.payout.units() } else { 0 },
            forfeited: plan.forfeited.units(),
            threshold,
        })
    };

    baskets::hotkeys_of(state, coldkey).into_iter().filter_map(of_hotkey).collect()
}
