//! The types of `System.Account` on a network with `wrapped_balances`.
//!
//! Today's public network wraps a balance in a type of its own. A client with generated code, such as subxt, compares
//! the types, so code from today's metadata needs that wrapper. Code from older metadata and SDK 9 fail on it, and all
//! of them read the same item of the metadata. So the user chooses, and the default is what every release has served.
//! The bytes are those of plain numbers, so the spec version is the same for both.

use crate::storage::types::ExtraFlags;
use frame_metadata::v15::{PalletMetadata, StorageEntryType};
use taonet_chain::extrinsic::scale_info::meta_type;

taonet_chain::public_types! {
    "frame_system" struct AccountInfo {
        nonce: u32, consumers: u32, providers: u32, sufficients: u32, data: AccountData
    }
    "pallet_balances::types" struct AccountData {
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
