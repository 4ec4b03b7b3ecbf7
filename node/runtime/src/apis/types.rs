//! Types that the runtime APIs share, and how their structures are defined.
//!
//! The macros build on each other. `values!` says once how to compute each value, and `structures!` then defines a
//! result type from a list of their names. `subnets.rs` uses them like this:
//! - `values! { of_subnet: Subnet<'_> as self; tempo: Compact<u16> = self.params.tempo; }` generates the method
//!   `Subnet::tempo` and the alias `of_subnet::tempo` for its type.
//! - `structures! { of_subnet: Subnet; "module" Info { tempo, period = tempo } }` would generate a struct `Info` with
//!   two fields of that type, and a `From<Subnet>` that fills both by calling that method.
//!
//! `structure!` defines a single struct from ordinary fields. Fields are SCALE-encoded in their order, and their
//! names and types appear in the metadata.

use crate::{extensions::UncheckedExtrinsic, storage::types::in_bytes};
use taonet_chain::{
    call::Identity,
    extrinsic::{
        codec::{Decode, Encode, Error, Input},
        scale_info::{Type, TypeInfo},
    },
    ledger::neurons,
};

/// Declares the values that can be read from `$thing`. Each entry `name: Type = expression;` becomes a method
/// `name(&self) -> Type`, and a type alias `name` in the module `$types`. With both, `structures!` can define a field
/// from its name alone.
macro_rules! values {
    ($types:ident: $thing:ty as $this:ident; $($name:ident: $type:ty = $value:expr;)*) => {
        #[allow(dead_code, non_camel_case_types)]
        mod $types {
            use super::*;
            $(pub(super) type $name = $type;)*
        }

        impl $thing {
            $(fn $name(&$this) -> $type {
                $value.into()
            })*
        }
    };
}

/// Defines a structure, with the module and the type parameters that it has in subtensor. The metadata omits the type
/// names of its fields, because no tool reads these names.
macro_rules! structure {
    (
        $(#[$meta:meta])* $module:literal $name:ident $(<$($parameter:ident = $argument:ty),*>)?
        { $($field:ident: $type:ty),* $(,)? }
    ) => {
        $(#[$meta])*
        #[derive(taonet_chain::extrinsic::codec::Encode)]
        #[codec(crate = taonet_chain::extrinsic::codec)]
        pub(crate) struct $name {
            $(pub(super) $field: $type),*
        }

        impl taonet_chain::extrinsic::scale_info::TypeInfo for $name {
            type Identity = Self;

            fn type_info() -> taonet_chain::extrinsic::scale_info::Type {
                let plain = taonet_chain::extrinsic::types::struct_type($module, stringify!($name), &[
                    $((Some(stringify!($field)), taonet_chain::extrinsic::scale_info::meta_type::<$type>, None)),*
                ]);
                taonet_chain::extrinsic::types::public::with_parameters(
                    plain,
                    taonet_chain::field_infos!({ $($($parameter: $argument),*)? }),
                )
            }
        }
    };
}

/// Defines structures of [`values`]. By default a field gets the value of the same name. `field = name` chooses another
/// value.
macro_rules! structures {
    ($types:ident: $thing:ident; $(
        $(#[$doc:meta])* $module:literal $name:ident $(<$parameter:ident = $argument:ty>)?
        { $($field:ident $(= $source:ident)?),* $(,)? }
    )*) => {$(
        structure! {
            $(#[$doc])* $module $name $(<$parameter = $argument>)?
            { $($field: source!(type $types $field $($source)?)),* }
        }

        impl From<$thing<'_>> for $name {
            fn from(thing: $thing<'_>) -> $name {
                $name { $($field: source!(thing $field $($source)?)),* }
            }
        }
    )*};
}

/// Expands to the type of a field (with `type` in front) or to its value. Both come from the value of the field's own
/// name, unless `$source` names another.
macro_rules! source {
    (type $types:ident $field:ident) => {
        $types::$field
    };
    (type $types:ident $field:ident $source:ident) => {
        $types::$source
    };
    ($thing:ident $field:ident) => {
        $thing.$field()
    };
    ($thing:ident $field:ident $source:ident) => {
        $thing.$source()
    };
}

pub(super) use source;
pub(super) use structure;
pub(super) use structures;
pub(super) use values;

structure! {
    /// The axon of a hotkey; all zero if it has none.
    #[derive(Default)]
    "pallet_subtensor::pallet" AxonInfo {
        block: u64, version: u32, ip: u128, port: u16, ip_type: u8, protocol: u8, placeholder1: u8, placeholder2: u8,
    }
}

impl From<neurons::Axon> for AxonInfo {
    fn from(neurons::Axon { info, block }: neurons::Axon) -> AxonInfo {
        let taonet_chain::AxonInfo { version, ip, port, ip_type, protocol } = info;
        AxonInfo { block, version, ip, port, ip_type, protocol, placeholder1: 0, placeholder2: 0 }
    }
}

structure! {
    /// The address of a hotkey's Prometheus metrics; all zero if it has none.
    #[derive(Default)]
    "pallet_subtensor::pallet" PrometheusInfo { block: u64, version: u32, ip: u128, port: u16, ip_type: u8 }
}

impl From<neurons::Prometheus> for PrometheusInfo {
    fn from(neurons::Prometheus { info, block }: neurons::Prometheus) -> PrometheusInfo {
        let taonet_chain::PrometheusInfo { version, ip, port, ip_type } = info;
        PrometheusInfo { block, version, ip, port, ip_type }
    }
}

structure! {
    /// The identity of a coldkey.
    "pallet_subtensor::pallet" ChainIdentityV2 {
        name: Vec<u8>, url: Vec<u8>, github_repo: Vec<u8>, image: Vec<u8>, discord: Vec<u8>, description: Vec<u8>,
        additional: Vec<u8>,
    }
}

impl From<Identity> for ChainIdentityV2 {
    fn from(identity: Identity) -> ChainIdentityV2 {
        in_bytes!(ChainIdentityV2 from identity: name, url, github_repo, image, discord, description, additional)
    }
}

taonet_chain::public_types! {
    "sp_core" struct OpaqueMetadata(Vec<u8>)
}

structure! {
    /// The names and versions of the network.
    "sp_version" RuntimeVersion {
        spec_name: String, impl_name: String, authoring_version: u32, spec_version: u32, impl_version: u32,
        apis: Vec<([u8; 8], u32)>, transaction_version: u32, system_version: u8,
    }
}

/// An extrinsic as the argument of a runtime API. The bytes include their length prefix.
pub(super) struct ExtrinsicBytes(pub(super) Vec<u8>);

impl Decode for ExtrinsicBytes {
    fn decode<I: Input>(input: &mut I) -> Result<ExtrinsicBytes, Error> {
        // Decoding consumes the length prefix, and encoding again puts it back.
        Ok(ExtrinsicBytes(Vec::<u8>::decode(input)?.encode()))
    }
}

impl TypeInfo for ExtrinsicBytes {
    type Identity = UncheckedExtrinsic;

    fn type_info() -> Type {
        <UncheckedExtrinsic>::type_info()
    }
}
