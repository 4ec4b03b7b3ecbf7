//! Addresses in a description. An `[[account]]` may be one, and then only gets its balance. Everybody else needs a
//! name, from which the keys are derived.

use super::{AccountSpec, Defaults, HarnessError, NetworkSpec, keys};
use taonet_chain::{AccountId, genesis::GenesisAccount};

impl NetworkSpec {
    /// The accounts that are given by their names.
    pub fn named_accounts(&self) -> impl Iterator<Item = &AccountSpec> {
        self.accounts.iter().filter(|account| self.address_of(account).is_none())
    }

    /// The accounts that are given by their addresses, and have a balance.
    pub fn funded_addresses(&self) -> impl Iterator<Item = GenesisAccount> {
        let funded = self.accounts.iter().filter(|entry| !entry.balance.is_zero());
        funded.filter_map(|entry| {
            Some(GenesisAccount { account: self.address_of(entry)?, balance: entry.balance })
        })
    }

    /// The account that an entry funds.
    pub(crate) fn account_of(&self, account: &AccountSpec) -> Result<AccountId, HarnessError> {
        self.address_of(account).map_or_else(|| keys::cold(&account.name), Ok)
    }

    /// Refuses a participant whose name looks like an address.
    pub(super) fn check_addresses(&self) -> Result<(), HarnessError> {
        match self.network.defaults {
            Defaults::Current => self.participants().into_iter().try_for_each(keys::check_not_address),
            Defaults::Old => Ok(()),
        }
    }

    fn address_of(&self, account: &AccountSpec) -> Option<AccountId> {
        let may_be_address = self.network.defaults == Defaults::Current && account.trades.is_empty();
        may_be_address.then(|| keys::address(&account.name)).flatten()
    }
}
