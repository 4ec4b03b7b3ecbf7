//! The types of proxies in the metadata, and the calls of mainnet that each type allows.

use super::{MevShield, SUDO, first_call};
use crate::{
    DecodeError,
    call::{Call, Inner, ProxyType},
    extensions::substrate::extrinsic::{
        Edition, MAX_DEPTH,
        types::{FieldInfo, enum_type},
    },
};
use parity_scale_codec::Encode;
use scale_info::{Type, TypeInfo};

/// The types before runtime 608. The metadata of a later runtime replaces this description.
impl TypeInfo for ProxyType {
    type Identity = Self;

    fn type_info() -> Type {
        ProxyType::type_in(Edition::Short)
    }
}

/// The call that a proxy makes.
pub(super) fn proxied(call: Result<Call, DecodeError>) -> Result<Inner, DecodeError> {
    Inner::nested(call?).ok_or(DecodeError::NestedBatch)
}

impl ProxyType {
    /// The types that an edition of the metadata has.
    pub fn all_in(edition: Edition) -> impl Iterator<Item = ProxyType> {
        ProxyType::ALL.iter().copied().filter(move |proxy_type| edition.has(proxy_type.availability()))
    }

    /// Describes those types for the metadata.
    pub fn type_in(edition: Edition) -> Type {
        let variant = |proxy_type: ProxyType| (proxy_type as u8, proxy_type.name(), &[] as &[FieldInfo]);
        let variants = Vec::from_iter(ProxyType::all_in(edition).map(variant));
        enum_type("subtensor_runtime_common::proxy", "ProxyType", &variants)
    }

    /// Whether this type allows mainnet's call with these numbers of pallet and call, if all its arguments are zero. A
    /// call that this network does not model is not allowed. `allows` is the network's filter for this type.
    pub fn allows_numbers(self, edition: Edition, numbers: [u8; 2], allows: impl Fn(&Call) -> bool) -> bool {
        let encoded = [&numbers[..], &[0; 256]].concat();
        let call = match first_call(&mut encoded.as_slice(), MAX_DEPTH, edition) {
            // A zero argument would name the type `Any`. Ask instead whether a proxy may add one of its own type.
            Ok(Call::AddProxy { delegate, delay, .. } | Call::RemoveProxy { delegate, delay, .. }) => {
                Call::AddProxy { delegate, proxy_type: self, delay }
            }
            // The shield is known by the beginning of its ciphertext.
            Ok(_) if numbers == MevShield::submit_encrypted => Call::Remark { bytes: [1_088u16; 9].encode() },
            Ok(call) => call,
            Err(_) => return false,
        };

        self == ProxyType::Any || (numbers[0] != SUDO && allows(&call))
    }
}
