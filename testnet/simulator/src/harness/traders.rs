//! The participants that only trade: accounts with a policy, and the coldkeys of neurons that sell their rewards.

use super::HarnessError;
use crate::network_file::{
    NetworkSpec,
    keys::{KeyName, key},
    sellers::Sellers,
};
use std::collections::BTreeMap;
use taonet_chain::{AccountId, Call, Keypair, ledger::stakes, state::StateRead};
use taonet_explain::payout::Payout;
use taonet_subnets::{
    amount::{Alpha, Tao},
    neurons::{TraderAction, TraderPolicy},
};

/// An account that buys and sells the alpha of one subnet, as its policy says.
#[derive(Clone)]
pub(super) struct Trader {
    pub(super) key: Keypair,
    pub(super) netuid: u16,
    pub(super) hotkey: AccountId,
    pub(super) policy: TraderPolicy,
}

impl Trader {
    /// The trade that the policy asks for after the block at `height`, with the key that signs it.
    pub(super) fn on_block(&self, state: &dyn StateRead, height: u64) -> Option<(Keypair, Call)> {
        let hotkey = self.hotkey;
        let netuid = self.netuid;
        let alpha = stakes::stake(state, netuid, &hotkey, &self.key.account()).units();

        let call = match self.policy.committed(height, alpha)? {
            TraderAction::Buy(rao) => Call::AddStake { hotkey, netuid, amount: Tao::new(rao) },
            TraderAction::Sell(alpha) => Call::RemoveStake { hotkey, netuid, amount: Alpha::new(alpha) },
        };
        Some((self.key.clone(), call))
    }
}

/// The sellers of a description, with their coldkeys.
#[derive(Clone)]
pub(super) struct SellingNeurons {
    sellers: Sellers,
    keys: BTreeMap<AccountId, Keypair>,
    /// What the next block will pay.
    expected: Option<Payout>,
}

impl SellingNeurons {
    pub(super) fn of(setup: &NetworkSpec) -> Result<Option<SellingNeurons>, HarnessError> {
        let Some(sellers) = setup.sellers() else { return Ok(None) };
        let keys = setup
            .participants()
            .into_iter()
            .map(|name| key(name, KeyName::Cold).map(|key| (key.account(), key)));
        Ok(Some(SellingNeurons { sellers, keys: keys.collect::<Result<_, _>>()?, expected: None }))
    }

    /// The sales after the block at `height`, each with the key that signs it. Must be called for every block.
    pub(super) fn on_block(&mut self, state: &dyn StateRead, height: u64) -> Vec<(Keypair, Call)> {
        // A payout is computed from the state before its block. So it is kept for one block, until it has been paid.
        let next = Payout::of_next_block(state, height, self.sellers.netuid);
        let Some(paid) = std::mem::replace(&mut self.expected, next) else { return Vec::new() };

        self.sellers.earn(state, &paid);
        let sales = self.sellers.sell(state, height).into_iter();
        sales.filter_map(|(coldkey, call)| Some((self.keys.get(&coldkey)?.clone(), call))).collect()
    }
}
