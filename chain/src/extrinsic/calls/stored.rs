//! The one call that names a storage item, and not a rule.

use crate::{
    Error::{self, Unavailable},
    call::Call,
    crypto::AccountId,
};

/// Translates `System.set_storage`. The call works only on development networks, and writes only the moving price or
/// the owner of a subnet. The tests of the official tools need it, because the public network has no other call that
/// sets these values.
pub(super) fn stored(items: &[(Vec<u8>, Vec<u8>)]) -> Result<Call, Error> {
    let call = |(key, value): &(Vec<u8>, Vec<u8>)| {
        let (item, netuid) = key.strip_prefix(&SUBTENSOR_MODULE)?.split_first_chunk::<16>()?;
        let netuid = u16::from_le_bytes(netuid.try_into().ok()?);
        match *item {
            SUBNET_MOVING_PRICE => {
                // The tools' tests write more bytes than the value has.
                let price = i128::from_le_bytes(*value.first_chunk()?);
                Some(Call::DevSetMovingPrice { netuid, price })
            }
            SUBNET_OWNER => {
                let owner = AccountId(value.as_slice().try_into().ok()?);
                Some(Call::DevSetSubnetOwner { netuid, owner })
            }
            _ => None,
        }
    };
    match items {
        [item] => call(item).ok_or(Unavailable("System.set_storage with this key")),
        _ => Err(Unavailable("System.set_storage with several items")),
    }
}

/// The 128-bit xxHashes of `SubtensorModule`, `SubnetMovingPrice` and `SubnetOwner`. A storage key of the public
/// network begins with the hashes of its pallet's name and its item's name.
const SUBTENSOR_MODULE: [u8; 16] = 0x658f_aa38_5070_e074_c85b_f6b5_68cf_0555_u128.to_be_bytes();
const SUBNET_MOVING_PRICE: [u8; 16] = 0x1abf_1b0f_4fd1_4f7b_72ee_50f9_d91d_5915_u128.to_be_bytes();
const SUBNET_OWNER: [u8; 16] = 0x36e3_e821_52c8_7582_6739_5fe5_24fb_bd16_u128.to_be_bytes();
