//! The code and the storage of contracts. Their balances and nonces are in [`accounts`](crate::ledger::accounts).

use super::ethereum::{Address, DEV_CHAIN_ID, keccak};
use crate::{
    crypto::Hash,
    ledger::{added_params, params},
    old_rules,
    state::{Overlay, StateRead, table::tables},
};

tables! {
    CHAIN_ID: Table<(), u64> = 160, "The chain id of Ethereum transactions, if the genesis names one.";
    CODES: Table<Address, Vec<u8>> = 161, "The code of each contract.";
    CODE_INFO: Table<Address, (u64, Hash)> = 162, "The length and the hash of each contract's code.";
    CONTRACT_STORAGE: Table<(Address, Hash), Hash> = 163, "The non-zero storage words of each contract.";
}

/// The contract through which Foundry and other tools deploy with a salt. Elsewhere one fixed transaction creates it,
/// which has no chain id and so is not valid here.
const DEPLOYER: &str = "0x4e59b44847b379578588920cA78FbF26c0B4956C";
const DEPLOYER_CODE: &str = "7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffe0\
                             3601600081602082378035828234f58015156039578182fd5b8082525050506014600cf3";

/// The chain id; `None` if contracts are switched off.
pub fn chain_id(state: &dyn StateRead) -> Option<u64> {
    // The parameter that governance sets comes first, then the genesis, then the default of development networks.
    let id = match added_params::network(state).evm_chain_id {
        0 => CHAIN_ID.get(state, &()).or_else(|| params::settings(state).dev.then_some(DEV_CHAIN_ID))?,
        id => id,
    };

    // A genesis switches contracts off with the id 0.
    (id != 0).then_some(id)
}

/// A word of a contract's storage.
pub fn storage(state: &dyn StateRead, address: Address, index: Hash) -> Hash {
    CONTRACT_STORAGE.read(state, &(address, index))
}

pub(crate) fn code(state: &dyn StateRead, address: Address) -> Vec<u8> {
    CODES.read(state, &address)
}

pub(crate) fn code_info(state: &dyn StateRead, address: Address) -> Option<(u64, Hash)> {
    CODE_INFO.get(state, &address)
}

pub(crate) fn init_chain_id(state: &mut Overlay<'_>, id: u64) {
    CHAIN_ID.put(state, &(), &id);
}

/// Gives a development network the CREATE2 deployer.
pub(crate) fn init_deployer(state: &mut Overlay<'_>) {
    if params::settings(state).dev
        && !old_rules::settings::has_no_deployer(state)
        && let (Some(address), Ok(code)) = (Address::from_hex(DEPLOYER), hex::decode(DEPLOYER_CODE))
    {
        put_code(state, address, code);
    }
}

pub(crate) fn put_storage(state: &mut Overlay<'_>, address: Address, index: Hash, value: Hash) {
    CONTRACT_STORAGE.put_or_remove(state, &(address, index), &value);
}

pub(crate) fn put_code(state: &mut Overlay<'_>, address: Address, code: Vec<u8>) {
    if !code.is_empty() {
        CODE_INFO.put(state, &address, &(code.len() as u64, keccak(&code)));
        CODES.put(state, &address, &code);
    }
}

pub(crate) fn remove_code(state: &mut Overlay<'_>, address: Address) {
    CODE_INFO.remove(state, &address);
    CODES.remove(state, &address);
}
