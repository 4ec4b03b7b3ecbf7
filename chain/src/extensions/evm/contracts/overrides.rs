//! State overrides: a simulation can pretend that an address has another balance, nonce, code or storage.

use super::backend::precompile_number;
use crate::{
    Hash,
    extensions::evm::ethereum::Address,
    ledger::{accounts, contracts},
    state::{Changes, Overlay, StateRead},
};
use evm::uint::H160;
use taonet_subnets::amount::Tao;

/// What to pretend about one address.
#[derive(Clone, Debug, Default)]
#[allow(missing_docs)]
pub struct Override {
    pub balance: Option<Tao>,
    pub nonce: Option<u64>,
    pub code: Option<Vec<u8>>,
    /// Whether all words that `storage` does not list are zero.
    pub clears_storage: bool,
    /// Words of storage, by index.
    pub storage: Vec<(Hash, Hash)>,
}

/// A state with overrides. Only reads of single values see them, because no contract lists balances or storage.
pub struct Overridden<'a> {
    state: &'a dyn StateRead,
    changes: Changes,
    /// The key prefixes of the cleared storage.
    cleared: Vec<Vec<u8>>,
}

impl<'a> Overridden<'a> {
    /// `state` without overrides.
    pub fn new(state: &'a dyn StateRead) -> Overridden<'a> {
        Overridden { state, changes: Changes::new(), cleared: Vec::new() }
    }

    /// Adds an override. Returns false if it would change the code or the storage of a precompile.
    #[must_use]
    pub fn set(&mut self, address: Address, change: Override) -> bool {
        let Override { balance, nonce, code, clears_storage, storage } = change;
        if precompile_number(H160(address.0)).is_some() && (code.is_some() || !storage.is_empty()) {
            return false;
        }

        // Let the ledger make the writes on a scratch overlay, and keep them as the changes.
        let mut writes = Overlay::new(self.state);
        accounts::pretend(&mut writes, &address.account(), balance, nonce);
        if let Some(code) = code {
            contracts::remove_code(&mut writes, address);
            contracts::put_code(&mut writes, address, code);
        }
        for (index, word) in storage {
            contracts::put_storage(&mut writes, address, index, word);
        }

        self.changes.extend(writes.into_writes());
        if clears_storage {
            self.cleared.push(storage_prefix(self.state, address));
        }
        true
    }
}

/// The start of the keys of a contract's storage: the key of any of its words, without the index.
fn storage_prefix(state: &dyn StateRead, address: Address) -> Vec<u8> {
    // Only the ledger knows how its keys look, so write one word on a scratch overlay and take that key.
    let mut probe = Overlay::new(state);
    contracts::put_storage(&mut probe, address, Hash::ZERO, Hash::ZERO);
    let mut key = probe.into_writes().into_keys().next().unwrap_or_default();
    key.truncate(key.len().saturating_sub(size_of::<Hash>()));
    key
}

impl StateRead for Overridden<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        match self.changes.get(key) {
            Some(value) => value.clone(),
            None if self.cleared.iter().any(|prefix| key.starts_with(prefix)) => None,
            None => self.state.get(key),
        }
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        self.state.scan_from(prefix, from)
    }
}
