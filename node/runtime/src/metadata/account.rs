//! The types of `System.Account` since runtime 495.
//!
//! Current subtensor wraps a balance in the type `TaoBalance`. Clients with generated code, such as subxt, compare
//! types, so code that was generated from current metadata needs this wrapper. Code from older metadata, and SDK 9,
//! fail on it, as they do on mainnet. The encoded values are the same either way.

use crate::storage::types::ExtraFlags;
use frame_metadata::v15::{PalletMetadata, StorageEntryType};
use taonet_chain::extrinsic::scale_info::meta_type;

taonet_chain::public_types! {
    "frame_system" struct AccountInfo<Nonce = u32, AccountData = AccountData> {
        nonce: u32, consumers: u32, providers: u32, sufficients: u32, data: AccountData
    }
    "pallet_balances::types" struct AccountData<Balance = TaoBalance> {
        free: TaoBalance, reserved: TaoBalance, frozen: TaoBalance, flags: ExtraFlags
    }
    "subtensor_runtime_common::currency" struct TaoBalance(u64)
}

/// Wraps the balances of `System.Account`.
pub(super) fn wrap(pallets: &mut [PalletMetadata]) {
    let storage =
        pallets.iter_mut().filter(|pallet| pallet.name == "System").flat_map(|pallet| &mut pallet.storage);
    for entry in storage.flat_map(|storage| &mut storage.entries).filter(|entry| entry.name == "Account") {
        if let StorageEntryType::Map { value, .. } = &mut entry.ty {
            *value = meta_type::<AccountInfo>();
        }
    }
}
