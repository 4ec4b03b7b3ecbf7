//! Miners and validators that sell a part of their rewards.
//!
//! Rules:
//! 1. A neuron's reward is what an epoch adds to its own coldkey's stake with it. The cut of the subnet's owner does
//!    not count, and nominators sell nothing.
//! 2. The part to sell adds up until it is worth a `LOT`, and is then sold in the block after an epoch.
//! 3. Locked stake and collateral wait until they are free.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Call,
    ledger::{collateral, locks, stakes},
    state::StateRead,
    step::Payment,
};
use taonet_explain::{payout::Payout, worth};
use taonet_subnets::amount::Alpha;

/// The smallest sale, in RAO. The fee of its transaction is a hundredth of that.
const LOT: u64 = 20_000_000;

/// Parts are in billionths.
pub(super) const WHOLE: u64 = 1_000_000_000;

/// The sellers of one subnet.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sellers {
    /// The subnet.
    pub netuid: u16,
    /// The part of their rewards that miners sell, in billionths.
    pub(super) of_miners: u64,
    /// The part of their rewards that validators sell, in billionths.
    pub(super) of_validators: u64,
    /// The alpha that waits for its sale, by hotkey.
    pub unsold: BTreeMap<AccountId, u64>,
}

impl Sellers {
    /// Sets aside the part of an epoch's rewards that is to be sold.
    pub fn earn(&mut self, state: &dyn StateRead, payout: &Payout) {
        let part = |alpha: u64, part: u64| (u128::from(alpha) * u128::from(part) / u128::from(WHOLE)) as u64;

        for (&(hotkey, coldkey), &alpha) in &payout.stakes {
            if stakes::owner(state, &hotkey) == Some(coldkey) {
                let reward = alpha.saturating_sub(payout.sum(hotkey, |kind| kind == Payment::OwnerCut));
                let mined = payout.sum(hotkey, |kind| kind == Payment::Incentive).min(reward);
                *self.unsold.entry(hotkey).or_default() +=
                    part(mined, self.of_miners) + part(reward - mined, self.of_validators);
            }
        }
    }

    /// The sales after the block at `height`, each with the coldkey that must sign it.
    pub fn sell(&mut self, state: &dyn StateRead, height: u64) -> Vec<(AccountId, Call)> {
        let netuid = self.netuid;
        let mut sales = Vec::new();
        for (&hotkey, unsold) in &mut self.unsold {
            let Some(coldkey) = stakes::owner(state, &hotkey) else { continue };
            let stake = stakes::stake(state, netuid, &hotkey, &coldkey);
            *unsold = stake.units().min(*unsold);

            // Collateral and locked stake cannot be sold.
            let held =
                collateral::of_hotkey(state, netuid, &hotkey).map_or(Alpha::ZERO, |entry| entry.locked);
            let free = stake.saturating_sub(held).min(locks::available(state, netuid, &coldkey, height));
            let amount = free.min(Alpha::new(*unsold));

            if worth::of_one_order(state, netuid, amount).is_some_and(|tao| tao >= LOT) {
                *unsold -= amount.units();
                sales.push((coldkey, Call::RemoveStake { hotkey, netuid, amount }));
            }
        }

        sales
    }
}
