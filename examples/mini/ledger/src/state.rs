//! The state: everything that the nodes agree on.
//!
//! *TAO* is the network's money. A *subnet* is a market for one kind of work, and has a token of its own, its *alpha*.
//! A *neuron* is a member of a subnet. It works as a *miner*, or it scores the miners as a *validator*. The alpha that
//! a neuron holds is its *stake*.
//!
//! Amounts are integers that count billionths. They have no `+` or `-`, so the code must say what happens when a result
//! does not fit: `checked_sub` reports it, and `saturating_add` stops at the limit. That limit is more than 800 times
//! all the TAO that can exist.
//!
//! The maps are `BTreeMap`s, which list their entries in the same order on every machine. A `HashMap` does not.

use crate::{Account, Alpha, CallError, Tao};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::RAO_PER_TAO,
    emission::Pending,
    fixed::{I96F32, U64F64},
    pool::{Pool, Reservoir},
    yuma::Ballot,
};

/// The state after a block.
#[derive(Clone, Debug, Default, PartialEq, BorshSerialize, BorshDeserialize)]
pub struct State {
    /// The number of that block. The genesis is 0.
    pub height: u64,
    /// All TAO that has been created.
    pub issuance: Tao,
    /// The TAO that each account can spend.
    pub balances: BTreeMap<Account, Tao>,
    /// How many transactions each account has sent.
    pub nonces: BTreeMap<Account, u64>,
    /// The accounts whose nodes propose blocks and vote on them.
    pub authorities: Vec<Account>,
    /// The subnets. The number of a subnet is called its *netuid*.
    pub subnets: BTreeMap<u16, Subnet>,
    /// What the emission gate remembers between blocks; see [`crate::emission`].
    pub gate_bar: U64F64,
}

/// One subnet.
#[derive(Clone, Debug, Default, PartialEq, BorshSerialize, BorshDeserialize)]
pub struct Subnet {
    /// The members. The index of a neuron is called its *UID*.
    pub neurons: Vec<Neuron>,
    /// A reserve of TAO and one of alpha, with which anybody can trade. A purchase makes alpha scarcer, and so dearer.
    pub pool: Pool,
    /// A moving average of the pool's price, in TAO per alpha. `I96F32` is a fixed-point number: an integer whose last
    /// 32 bits stand for the fraction.
    pub moving_price: I96F32,
    /// New TAO and alpha that the pool could not take yet. It is almost always empty.
    pub reservoir: Reservoir,
    /// All alpha that is outside the pool and the reservoir.
    pub alpha_out: Alpha,
    /// The new alpha that the next epoch will pay out.
    pub pending: Pending,
}

/// One member of a subnet.
#[derive(Clone, Debug, Default, PartialEq, BorshSerialize, BorshDeserialize)]
pub struct Neuron {
    /// Who it is.
    pub account: Account,
    /// The port on this machine at which it answers questions, or 0 if it is not a miner.
    pub port: u16,
    /// The height at which it joined.
    pub registered_at: u64,
    /// Its alpha. Rewards are added here.
    pub stake: Alpha,
    /// Whether it may set weights. Each epoch gives permits to the neurons with the most stake.
    pub has_permit: bool,
    /// Its weights and its bonds, which [`crate::epoch`] explains.
    pub ballot: Ballot,
    /// Its share of the miners' rewards in the last epoch, in 65,535ths.
    pub incentive: u16,
    /// Its share of the validators' rewards in the last epoch, in 65,535ths.
    pub dividends: u16,
}

/// The first neuron of a subnet is its owner.
pub const OWNER_UID: u16 = 0;

impl State {
    /// The TAO that `account` can spend.
    pub fn balance(&self, account: Account) -> Tao {
        self.balances.get(&account).copied().unwrap_or_default()
    }

    /// The nonce that the next transaction of `account` must have.
    pub fn nonce(&self, account: Account) -> u64 {
        self.nonces.get(&account).copied().unwrap_or_default()
    }

    /// The weight of an authority's vote on the next block: what its stake is worth, in whole TAO. This is what makes
    /// the network *proof of stake*. The power is at least 1, so blocks go on even if all authorities sell their stake.
    pub fn power(&self, authority: Account) -> u64 {
        let mut worth = Tao::ZERO;
        for subnet in self.subnets.values() {
            if let Some(uid) = subnet.uid(authority) {
                worth = worth.saturating_add(subnet.pool.worth(subnet.neurons[uid].stake));
            }
        }
        (worth.units() / RAO_PER_TAO).max(1)
    }

    /// Adds TAO to a balance. The caller must have taken it from somewhere else.
    pub(crate) fn deposit(&mut self, account: Account, amount: Tao) {
        self.balances.insert(account, self.balance(account).saturating_add(amount));
    }

    /// Takes TAO from a balance.
    pub(crate) fn withdraw(&mut self, account: Account, amount: Tao) -> Result<(), CallError> {
        let balance = self.balance(account);
        let rest = balance.checked_sub(amount).ok_or(CallError::BalanceTooLow(balance))?;
        self.balances.insert(account, rest);
        Ok(())
    }

    /// The subnet that a call names.
    pub(crate) fn subnet_mut(&mut self, netuid: u16) -> Result<&mut Subnet, CallError> {
        self.subnets.get_mut(&netuid).ok_or(CallError::NoSuchSubnet(netuid))
    }
}

impl Subnet {
    /// The UID of `account`, if it is registered.
    pub fn uid(&self, account: Account) -> Option<usize> {
        self.neurons.iter().position(|neuron| neuron.account == account)
    }

    /// The neuron of `account`.
    pub(crate) fn neuron_mut(&mut self, account: Account) -> Result<&mut Neuron, CallError> {
        let uid = self.uid(account).ok_or(CallError::NotRegistered)?;
        Ok(&mut self.neurons[uid])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Call, genesis};

    #[test]
    fn power_follows_stake() {
        let mut state = genesis::state();
        let alice = Account::named("alice");

        // She has 1,200 alpha on each subnet, at the prices 0.3 and 0.2. Each product is rounded down.
        assert_eq!(state.power(alice), 599);

        for netuid in [1, 2] {
            state.dispatch(alice, Call::RemoveStake { netuid, amount: Alpha::whole(1_200) }).unwrap();
        }
        assert_eq!(state.power(alice), 1);
    }
}
