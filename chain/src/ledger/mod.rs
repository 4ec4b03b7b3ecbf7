//! The ledger: the tables of the state, and the functions that read and change them.
//!
//! Rules:
//! 1. Each module declares its tables at the top, and only that module writes them. [`keys`] lists all tables.
//! 2. The number of a table never changes. The number is the first byte of the table's keys, so the state root depends
//!    on it.
//! 3. A table marked `counted` holds per-account entries of a subnet. The fee for dissolving the subnet grows with the
//!    number of these entries.
//! 4. Each result vector of an epoch is stored as one value. The subnet data that changes in every block is also stored
//!    as one value. An empty block therefore writes at most two values per subnet: the changing subnet data, and the
//!    balance of the subnet's account.

pub mod accounts;
pub mod added_params;
pub mod authorities;
pub mod blocks;
pub mod children;
pub mod claims;
pub mod commits;
pub mod emission;
pub mod epochs;
pub mod governance;
pub mod identities;
pub mod invariants;
pub mod issuance;
pub mod locks;
pub mod maturity;
pub(crate) mod network_kind;
pub mod neurons;
pub mod params;
pub mod pool_tax;
pub mod pools;
pub mod registration;
pub mod stakes;
pub mod subnets;
pub mod timelocks;

// The tables of the extensions, under the names by which the rest of the ledger uses them.
pub use crate::extensions::baskets::tables as baskets;
pub use crate::extensions::channels::tables as channels;
pub use crate::extensions::collateral::tables as collateral;
pub use crate::extensions::evm::tables as contracts;
pub use crate::extensions::null::tables as null;
pub use crate::extensions::proposals::tables as proposals;
pub use crate::extensions::protection::tables as guards;
pub use crate::extensions::proxies::tables as proxies;
pub use crate::extensions::records;
pub use crate::extensions::swaps::tables as swaps;
pub use crate::extensions::work::tables as work;
pub use crate::extensions::{
    burned,
    for_contracts::{evm_keys, voting_power},
    liquid, suspension,
};
pub use crate::state::table::Keys;

use crate::{extensions::lifecycle, state::table::TableInfo};

/// Collects the tables that the listed modules declare with `tables!`. A new module with tables must be added below.
macro_rules! modules_with_tables {
    ($($module:ident),*) => {
        /// The keys of each table, for tools that list them.
        pub mod keys {
            $(pub use super::$module::keys::*;)*
        }

        /// All tables.
        pub(crate) fn tables() -> impl Iterator<Item = &'static TableInfo> {
            [$($module::TABLES),*].into_iter().flatten()
        }
    };
}

modules_with_tables! {
    collateral, liquid, null, work,
    timelocks, params, issuance, accounts, blocks, registration, subnets, identities, swaps, neurons, epochs, commits,
    stakes, claims, locks, children, channels, authorities, governance, proposals, guards, contracts, added_params,
    proxies, evm_keys, voting_power, baskets, burned, suspension, emission, records, maturity, pool_tax
}

#[cfg(test)]
mod tests {
    use super::tables;
    use std::collections::BTreeSet;

    #[test]
    fn names_and_numbers_of_tables_are_unique() {
        let mut numbers = BTreeSet::new();
        let mut names = BTreeSet::new();
        for table in tables() {
            assert!(numbers.insert(table.prefix) && names.insert(table.name), "{}", table.name);
        }
    }
}
