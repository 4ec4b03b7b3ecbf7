//! The format of extrinsics in the metadata, with their signed extensions.
//!
//! A signed extension is an extra field of a transaction, such as its nonce or its tip. There are two formats:
//! [`Form::Public`] has the same extensions as subtensor, and [`Form::Short`] has only six of them.
//!
//! `metadata.rs` calls `extrinsic_14` and `extrinsic_15`. The types here only describe the format. Extrinsics are
//! decoded and verified by `taonet_chain::extrinsic`, and clients build theirs from this description, so the two must
//! agree on the order and the types of the fields. The network's state decides the format (`Form::of`).

use crate::not_modelled::types::Runtime;
use frame_metadata::{
    v14,
    v15::{ExtrinsicMetadata, SignedExtensionMetadata},
};
use std::{marker::PhantomData, sync::LazyLock};
use taonet_chain::{
    Hash,
    extrinsic::{
        Form, calls,
        codec::Compact,
        scale_info::{Path, Type, TypeInfo, TypeParameter, build::Variants, meta_type},
        types::{MultiAddress, MultiSignature, one_field, public::with_parameters, struct_type},
    },
    field_infos, public_types,
};

/// The version of the extrinsics that clients sign.
const EXTRINSIC_VERSION: u8 = 4;

/// Declares subtensor's extensions, in order. Each has its module, its name, the fields that an extrinsic contains, and
/// the type that is signed but not sent.
macro_rules! extensions {
    ($($module:literal $name:ident $fields:tt $(for $runtime:ident)? signs $signed:ty;)*) => {
        fn public() -> Vec<SignedExtensionMetadata> {
            vec![$(extension::<$name, $signed>(stringify!($name))),*]
        }

        $(
            pub(super) struct $name;

            impl TypeInfo for $name {
                type Identity = Self;

                fn type_info() -> Type {
                    let plain = struct_type($module, stringify!($name), field_infos!($fields));
                    with_parameters(plain, field_infos!({ $(T: $runtime)? }))
                }
            }
        )*
    };
}

// A row reads `"module" Name fields signs Type;`. With `{}` the extension adds no bytes to the extrinsic, and with
// `signs ()` it adds nothing else to the signed payload. `for Runtime` gives it that type parameter.
extensions! {
    "frame_system::extensions::check_non_zero_sender" CheckNonZeroSender {} signs ();
    "frame_system::extensions::check_spec_version" CheckSpecVersion {} signs u32;
    "frame_system::extensions::check_tx_version" CheckTxVersion {} signs u32;
    "frame_system::extensions::check_genesis" CheckGenesis {} signs Hash;
    "node_subtensor_runtime::check_mortality" CheckMortality(Era) signs Hash;
    "node_subtensor_runtime::check_nonce" CheckNonce(Compact<u32>) signs ();
    "frame_system::extensions::check_weight" CheckWeight {} signs ();
    "pallet_transaction_payment" ChargeTransactionPayment(Compact<u64>) signs ();
    "node_subtensor_runtime::sudo_wrapper" SudoTransactionExtension {} for Runtime signs ();
    "pallet_shield::extension" CheckShieldedTxValidity {} for Runtime signs ();
    "pallet_subtensor::extensions::subtensor" SubtensorTransactionExtension {} for Runtime signs ();
    "pallet_drand::drand_priority" DrandPriority {} for Runtime signs ();
    "frame_metadata_hash_extension" CheckMetadataHash { mode: Mode } signs Option<[u8; 32]>;
}

public_types! {
    "frame_metadata_hash_extension" enum Mode { Disabled, Enabled }
}

/// The fields of an extrinsic between its signature and its call. They are grouped as in subtensor, because subxt's
/// generated code does not compile with a tuple of more than twelve types.
type PublicExtra = (
    (
        CheckNonZeroSender,
        CheckSpecVersion,
        CheckTxVersion,
        CheckGenesis,
        CheckMortality,
        CheckNonce,
        CheckWeight,
    ),
    (
        ChargeTransactionPayment,
        SudoTransactionExtension,
        CheckShieldedTxValidity,
        SubtensorTransactionExtension,
        DrandPriority,
    ),
    CheckMetadataHash,
);

/// Like [`PublicExtra`], for the extensions of [`short`].
type ShortExtra = ((), (), (), Era, Compact<u32>, Compact<u64>);

/// The extensions of [`Form::Short`].
fn short() -> Vec<SignedExtensionMetadata> {
    vec![
        extension::<(), u32>("CheckSpecVersion"),
        extension::<(), u32>("CheckTxVersion"),
        extension::<(), Hash>("CheckGenesis"),
        extension::<Era, Hash>("CheckMortality"),
        extension::<Compact<u32>, ()>("CheckNonce"),
        extension::<Compact<u64>, ()>("ChargeTransactionPayment"),
    ]
}

/// Describes an extension. `Sent` is what the extrinsic contains; `Signed` is signed in addition, but not sent.
fn extension<Sent: TypeInfo + 'static, Signed: TypeInfo + 'static>(
    identifier: &'static str,
) -> SignedExtensionMetadata {
    SignedExtensionMetadata { identifier, ty: meta_type::<Sent>(), additional_signed: meta_type::<Signed>() }
}

/// The format of extrinsics, for version 15 of the metadata.
pub(super) fn extrinsic_15(form: Form) -> ExtrinsicMetadata {
    let (extra_ty, signed_extensions) = match form {
        Form::Short => (meta_type::<ShortExtra>(), short()),
        Form::Public => (meta_type::<PublicExtra>(), public()),
    };

    ExtrinsicMetadata {
        version: EXTRINSIC_VERSION,
        address_ty: meta_type::<MultiAddress>(),
        call_ty: meta_type::<calls::RuntimeCall>(),
        signature_ty: meta_type::<MultiSignature>(),
        extra_ty,
        signed_extensions,
    }
}

/// The format of extrinsics, for version 14 of the metadata.
pub(super) fn extrinsic_14(form: Form) -> v14::ExtrinsicMetadata {
    let (ty, extensions) = match form {
        Form::Short => (meta_type::<UncheckedExtrinsic<ShortExtra>>(), short()),
        Form::Public => (meta_type::<UncheckedExtrinsic>(), public()),
    };

    let to_v14 = |SignedExtensionMetadata { identifier, ty, additional_signed }: SignedExtensionMetadata| {
        v14::SignedExtensionMetadata { identifier, ty, additional_signed }
    };
    let signed_extensions = extensions.into_iter().map(to_v14).collect();

    v14::ExtrinsicMetadata { ty, version: EXTRINSIC_VERSION, signed_extensions }
}

/// An extrinsic as the argument of runtime APIs. Its type parameters tell clients the types of its parts.
pub(super) struct UncheckedExtrinsic<Extra = PublicExtra>(PhantomData<Extra>);

impl<Extra: TypeInfo + 'static> TypeInfo for UncheckedExtrinsic<Extra> {
    type Identity = Self;

    fn type_info() -> Type {
        Type::builder()
            .path(Path::new("UncheckedExtrinsic", "sp_runtime::generic::unchecked_extrinsic"))
            .type_params([
                TypeParameter::new("Address", Some(meta_type::<MultiAddress>())),
                TypeParameter::new("Call", Some(meta_type::<calls::RuntimeCall>())),
                TypeParameter::new("Signature", Some(meta_type::<MultiSignature>())),
                TypeParameter::new("Extra", Some(meta_type::<Extra>())),
            ])
            .composite(one_field::<Vec<u8>>())
    }
}

/// The period in which an extrinsic is valid. In the metadata, the first of its two bytes is the enum variant.
struct Era;

impl TypeInfo for Era {
    type Identity = Self;

    fn type_info() -> Type {
        static MORTAL: LazyLock<Vec<String>> =
            LazyLock::new(|| (1..=u8::MAX).map(|first| format!("Mortal{first}")).collect());

        let immortal = Variants::new().variant("Immortal", |immortal| immortal.index(0));
        let variants = (1..=u8::MAX).zip(MORTAL.iter()).fold(immortal, |variants, (first, name)| {
            variants.variant(name.as_str(), |mortal| mortal.index(first).fields(one_field::<u8>()))
        });

        Type::builder().path(Path::new("Era", "sp_runtime::generic::era")).variant(variants)
    }
}
