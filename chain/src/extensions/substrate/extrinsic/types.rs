//! Types of mainnet that wallets and other tools recognize by name and path.
//!
//! Tools find these types in the metadata by their path, and treat them specially: an `AccountId32` is shown as an
//! address, and the variant of a `Data` is chosen by the length of its bytes.
//!
//! The *metadata* is the description of all calls and types that clients download from a node. Each type here has a
//! SCALE encoding, and a handwritten `TypeInfo` that describes it. The two must agree, except that the description may
//! list variants that the decoder refuses. Wallets can sign a hash of the metadata, so changing any name or path needs
//! a new spec version and a new row of `METADATA_HASHES` in `extrinsic.rs`. `field_infos!` builds a list of
//! `FieldInfo` from `{ name: Type }` or `(Type)`.
//!
//! The functions that describe types are `#[inline]`. So they are compiled only in the crate that writes the metadata.
//! That crate is built without optimizations.

pub mod public;

use crate::{
    call::{Field, RootClaimType},
    crypto::{AccountId, Hash},
    field_infos,
};
use parity_scale_codec::{Compact, Decode, Encode, Error, Input, Output};
use scale_info::{
    MetaType, Path, Type, TypeDef, TypeDefArray, TypeDefComposite, TypeDefVariant, TypeInfo, TypeParameter,
    Variant,
    build::{Fields, FieldsBuilder, UnnamedFields},
    form::MetaForm,
    meta_type,
};
use std::collections::BTreeSet;

/// Implements `Encode`, `Decode` and `TypeInfo` for a struct that wraps 32 bytes.
macro_rules! thirty_two_bytes {
    ($($type:ident = $module:literal :: $name:literal;)*) => {$(
        impl Encode for $type {
            fn encode_to<O: Output + ?Sized>(&self, output: &mut O) {
                output.write(&self.0);
            }
        }

        impl Decode for $type {
            fn decode<I: Input>(input: &mut I) -> Result<$type, Error> {
                Decode::decode(input).map($type)
            }
        }

        impl TypeInfo for $type {
            type Identity = Self;

            #[inline]
            fn type_info() -> Type {
                struct_type($module, $name, &[(None, meta_type::<[u8; 32]>, Some("[u8; 32]"))])
            }
        }
    )*};
}

thirty_two_bytes! {
    AccountId = "sp_core::crypto"::"AccountId32";
    Hash = "primitive_types"::"H256";
}

/// A field in the metadata: its name, its type, and the name of the type. Types are declared as tables of such fields,
/// which compile much faster than the code that `derive(TypeInfo)` writes.
pub type FieldInfo = (Option<&'static str>, fn() -> MetaType, Option<&'static str>);

#[inline]
fn fields(table: &[FieldInfo]) -> Vec<scale_info::Field> {
    let field = |&(name, kind, type_name): &FieldInfo| {
        // Tools expect the type name `u64`, even if the number has the compact encoding.
        let type_name = type_name.map(|name| if name == "Compact<u64>" { "u64" } else { name });
        scale_info::Field::new(name, kind(), type_name, Vec::new())
    };
    table.iter().map(field).collect()
}

/// The type of a struct.
#[inline]
pub fn struct_type(module: &'static str, name: &'static str, table: &[FieldInfo]) -> Type {
    Type::new(Path::new(name, module), [], TypeDefComposite::new(fields(table)), Vec::new())
}

/// The type of an enum. Each variant has a number, a name and fields.
#[inline]
pub fn enum_type(
    module: &'static str,
    name: &'static str,
    table: &[(u8, &'static str, &[FieldInfo])],
) -> Type {
    let variants =
        table.iter().map(|&(index, name, table)| Variant::new(name, fields(table), index, Vec::new()));
    Type::new(Path::new(name, module), [], TypeDefVariant::new(variants), Vec::new())
}

/// In the metadata, the documentation of every call, storage item, method and event that this network does not model.
pub const NOT_MODELLED: &str = "Not modelled by taonet.";

/// Adds variants to the type of an enum, and marks them as [`NOT_MODELLED`]. A variant that the enum has already stays
/// as it is.
#[inline]
pub fn add_not_modelled(mut known: Type, table: &[(u8, &'static str, &[FieldInfo])]) -> Type {
    if let TypeDef::Variant(TypeDefVariant { variants }) = &mut known.type_def {
        for &(index, name, table) in table {
            if variants.iter().all(|variant| variant.index != index) {
                variants.push(Variant::new(name, fields(table), index, vec![NOT_MODELLED]));
            }
        }
        variants.sort_by_key(|variant| variant.index);
    }
    known
}

/// The only field of a struct or variant, without a name.
#[allow(clippy::redundant_closure_for_method_calls, reason = "the method exists in two forms")]
pub fn one_field<T: TypeInfo + 'static>() -> FieldsBuilder<MetaForm, UnnamedFields> {
    Fields::unnamed().field(|field| field.ty::<T>())
}

/// The address of an account. Only the form that names the account itself is accepted.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[allow(missing_docs)]
pub enum MultiAddress {
    Id(AccountId),
}

impl TypeInfo for MultiAddress {
    type Identity = Self;

    #[inline]
    fn type_info() -> Type {
        let parameter = |name, kind| TypeParameter::new(name, Some(kind));
        let variants: [(u8, &str, &[FieldInfo]); 5] = [
            (0, "Id", field_infos!((AccountId))),
            (1, "Index", field_infos!((Compact<()>))),
            (2, "Raw", field_infos!((Vec<u8>))),
            (3, "Address32", field_infos!(([u8; 32]))),
            (4, "Address20", field_infos!(([u8; 20]))),
        ];
        let type_params = vec![
            parameter("AccountId", meta_type::<AccountId>()),
            parameter("AccountIndex", meta_type::<()>()),
        ];
        Type { type_params, ..enum_type("sp_runtime::multiaddress", "MultiAddress", &variants) }
    }
}

/// A signature with its scheme.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[allow(missing_docs)]
pub enum MultiSignature {
    Ed25519([u8; 64]),
    Sr25519([u8; 64]),
}

impl TypeInfo for MultiSignature {
    type Identity = Self;

    #[inline]
    fn type_info() -> Type {
        let bytes: &[FieldInfo] = &[(None, meta_type::<[u8; 64]>, Some("[u8; 64]"))];
        let served =
            enum_type("sp_runtime", "MultiSignature", &[(0, "Ed25519", bytes), (1, "Sr25519", bytes)]);
        add_not_modelled(served, &[(2, "Ecdsa", field_infos!(([u8; 65])))])
    }
}

/// Declares structs with their encoding and their type.
macro_rules! structs {
    ($(
        $(#[$meta:meta])* $module:literal $name:ident $(<$parameter:ident = $argument:ty>)?
        { $($field:ident: $type:ty),* $(,)? }
    )*) => {$(
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
        #[allow(missing_docs)]
        pub struct $name {
            $(pub $field: $type),*
        }

        impl TypeInfo for $name {
            type Identity = Self;

            #[inline]
            fn type_info() -> Type {
                let plain = struct_type($module, stringify!($name), field_infos!({ $($field: $type),* }));
                public::with_parameters(plain, field_infos!({ $($parameter: $argument)? }))
            }
        }
    )*};
}

structs! {
    /// A signed fixed-point number, given as its raw bits.
    #[derive(Copy)]
    "substrate_fixed" FixedI128<Frac = public::typenum::U32> { bits: i128 }

    /// An unsigned fixed-point number, given as its raw bits.
    #[derive(Copy)]
    "substrate_fixed" FixedU128<Frac = public::typenum::U64> { bits: u128 }

    /// The identity of a subnet; see [`SubnetIdentity`](crate::call::SubnetIdentity).
    #[derive(Default)]
    "pallet_subtensor::pallet" SubnetIdentityV3 {
        subnet_name: Vec<u8>, github_repo: Vec<u8>, subnet_contact: Vec<u8>, subnet_url: Vec<u8>, discord: Vec<u8>,
        description: Vec<u8>, logo_url: Vec<u8>, additional: Vec<u8>,
    }

    /// The fields of a commitment.
    "pallet_commitments::types" CommitmentInfo { fields: BoundedVec<Data> }
}

/// What happens to root dividends; see [`RootClaimType`].
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[allow(missing_docs)]
pub enum RootClaimTypeEnum {
    Swap,
    Keep,
    KeepSubnets { subnets: BTreeSet<u16> },
}

impl TypeInfo for RootClaimTypeEnum {
    type Identity = Self;

    #[inline]
    fn type_info() -> Type {
        let subnets: &[FieldInfo] = &[(Some("subnets"), meta_type::<BTreeSet<u16>>, Some("BTreeSet<u16>"))];
        let variants = [(0, "Swap", &[][..]), (1, "Keep", &[]), (2, "KeepSubnets", subnets)];
        enum_type("pallet_subtensor::pallet", "RootClaimTypeEnum", &variants)
    }
}

impl From<RootClaimTypeEnum> for RootClaimType {
    fn from(choice: RootClaimTypeEnum) -> RootClaimType {
        match choice {
            RootClaimTypeEnum::Swap => RootClaimType::Swap,
            RootClaimTypeEnum::Keep => RootClaimType::Keep,
            RootClaimTypeEnum::KeepSubnets { subnets } => RootClaimType::KeepSubnets { subnets },
        }
    }
}

impl From<RootClaimType> for RootClaimTypeEnum {
    fn from(choice: RootClaimType) -> RootClaimTypeEnum {
        match choice {
            RootClaimType::Swap => RootClaimTypeEnum::Swap,
            RootClaimType::Keep => RootClaimTypeEnum::Keep,
            RootClaimType::KeepSubnets { subnets } => RootClaimTypeEnum::KeepSubnets { subnets },
        }
    }
}

/// A list of limited length. The metadata describes it as a struct with one unnamed field, so tools wrap the list in a
/// second list.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
pub struct BoundedVec<T>(pub Vec<T>);

impl<T: TypeInfo + 'static> TypeInfo for BoundedVec<T> {
    type Identity = Self;

    #[inline]
    fn type_info() -> Type {
        Type::builder()
            .path(Path::new("BoundedVec", "bounded_collections::bounded_vec"))
            .type_params([TypeParameter::new("T", Some(meta_type::<T>())), TypeParameter::new("S", None)])
            .composite(Fields::unnamed().field(|field| field.ty::<Vec<T>>().type_name("Vec<T>")))
    }
}

/// A field of a commitment. Up to 128 bytes are encoded as `Raw0` to `Raw128`, depending on their length. More bytes
/// are encoded as `BigRaw`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Data {
    None,
    Raw(Vec<u8>),
    BlakeTwo256(Hash),
    ResetBondsFlag,
    Sha256(Hash),
    Keccak256(Hash),
    ShaThree256(Hash),
    BigRaw(Vec<u8>),
    TimelockEncrypted { encrypted: Vec<u8>, reveal_round: u64 },
    TimelockRevealFailed { encrypted: Vec<u8>, reveal_round: u64 },
}

/// The maximum length of a `Raw…` variant, in bytes.
const MAX_RAW: usize = 128;

/// The numbers of the variants after `Raw128`.
const BLAKE_TWO: u8 = 130;
const SHA_TWO: u8 = 131;
const KECCAK: u8 = 132;
const SHA_THREE: u8 = 133;
const TIMELOCKED: u8 = 134;
const RESET_BONDS: u8 = 135;
const BIG_RAW: u8 = 136;
const NOT_REVEALED: u8 = 137;

impl Encode for Data {
    fn encode_to<O: Output + ?Sized>(&self, output: &mut O) {
        match self {
            Data::None => output.push_byte(0),
            Data::Raw(bytes) => {
                // The variant's number gives the length: 1 is `Raw0`, and 129 is `Raw128`.
                match u8::try_from(bytes.len()) {
                    Ok(length) if bytes.len() <= MAX_RAW => output.push_byte(length + 1),
                    _ => {
                        output.push_byte(BIG_RAW);
                        Compact(u32::try_from(bytes.len()).unwrap_or(u32::MAX)).encode_to(output);
                    }
                }
                output.write(bytes);
            }
            Data::BlakeTwo256(hash) => (BLAKE_TWO, hash).encode_to(output),
            Data::Sha256(hash) => (SHA_TWO, hash).encode_to(output),
            Data::Keccak256(hash) => (KECCAK, hash).encode_to(output),
            Data::ShaThree256(hash) => (SHA_THREE, hash).encode_to(output),
            Data::ResetBondsFlag => output.push_byte(RESET_BONDS),
            Data::BigRaw(bytes) => (BIG_RAW, bytes).encode_to(output),
            Data::TimelockEncrypted { encrypted, reveal_round } => {
                (TIMELOCKED, encrypted, reveal_round).encode_to(output);
            }
            Data::TimelockRevealFailed { encrypted, reveal_round } => {
                (NOT_REVEALED, encrypted, reveal_round).encode_to(output);
            }
        }
    }
}

impl Decode for Data {
    fn decode<I: Input>(input: &mut I) -> Result<Data, Error> {
        Ok(match input.read_byte()? {
            0 => Data::None,
            length @ 1..BLAKE_TWO => {
                let mut bytes = vec![0; usize::from(length) - 1];
                input.read(&mut bytes)?;
                Data::Raw(bytes)
            }
            BLAKE_TWO => Data::BlakeTwo256(Decode::decode(input)?),
            SHA_TWO => Data::Sha256(Decode::decode(input)?),
            KECCAK => Data::Keccak256(Decode::decode(input)?),
            SHA_THREE => Data::ShaThree256(Decode::decode(input)?),
            TIMELOCKED => Data::TimelockEncrypted {
                encrypted: Decode::decode(input)?,
                reveal_round: Decode::decode(input)?,
            },
            NOT_REVEALED => Data::TimelockRevealFailed {
                encrypted: Decode::decode(input)?,
                reveal_round: Decode::decode(input)?,
            },
            RESET_BONDS => Data::ResetBondsFlag,
            // A short `BigRaw` keeps its kind, so that it is encoded as it came. A long one can only be a `BigRaw`.
            BIG_RAW => match Vec::decode(input)? {
                bytes if bytes.len() <= MAX_RAW => Data::BigRaw(bytes),
                bytes => Data::Raw(bytes),
            },
            _ => return Err("a commitment has a field of an unknown kind".into()),
        })
    }
}

/// Stands for `[u8; N]` in the metadata. `Data` needs 129 lengths, and this type generates less code for each length
/// than `[u8; N]` does.
struct Array<const N: usize>;

impl<const N: usize> TypeInfo for Array<N> {
    type Identity = [u8; N];

    #[inline]
    fn type_info() -> Type {
        array_type(N)
    }
}

#[inline]
fn array_type(length: usize) -> Type {
    TypeDefArray::new(u32::try_from(length).unwrap_or(u32::MAX), meta_type::<u8>()).into()
}

/// The type of `Data` in the metadata, with a variant `RawN` for each of the given lengths.
macro_rules! data_type {
    ($($length:literal)*) => {
        enum_type("pallet_commitments::types", "Data", &[
            $(($length + 1, concat!("Raw", $length), &[(None, meta_type::<Array<$length>>, None)]),)*
            (0, "None", &[]),
            (BLAKE_TWO, "BlakeTwo256", &[(None, meta_type::<[u8; 32]>, None)]),
            (SHA_TWO, "Sha256", &[(None, meta_type::<[u8; 32]>, None)]),
            (KECCAK, "Keccak256", &[(None, meta_type::<[u8; 32]>, None)]),
            (SHA_THREE, "ShaThree256", &[(None, meta_type::<[u8; 32]>, None)]),
            (TIMELOCKED, "TimelockEncrypted", field_infos!({ encrypted: BoundedVec<u8>, reveal_round: u64 })),
            (RESET_BONDS, "ResetBondsFlag", &[]),
            (BIG_RAW, "BigRaw", &[(None, meta_type::<BoundedVec<u8>>, None)]),
            (NOT_REVEALED, "TimelockRevealFailed", field_infos!({ encrypted: BoundedVec<u8>, reveal_round: u64 })),
        ])
    };
}

impl TypeInfo for Data {
    type Identity = Self;

    #[inline]
    fn type_info() -> Type {
        let mut data = data_type!(
            0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38
            39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63 64 65 66 67 68 69 70 71 72 73 74
            75 76 77 78 79 80 81 82 83 84 85 86 87 88 89 90 91 92 93 94 95 96 97 98 99 100 101 102 103 104 105 106 107
            108 109 110 111 112 113 114 115 116 117 118 119 120 121 122 123 124 125 126 127 128
        );

        // As on mainnet, the variants are listed by their numbers.
        if let TypeDef::Variant(TypeDefVariant { variants }) = &mut data.type_def {
            variants.sort_by_key(|variant| variant.index);
        }
        data
    }
}

impl From<Data> for Field {
    fn from(data: Data) -> Field {
        match data {
            Data::None => Field::Empty,
            Data::BigRaw(bytes) => Field::BigRaw(bytes),
            Data::TimelockEncrypted { encrypted, reveal_round: round } => {
                Field::Timelocked { encrypted, round }
            }
            Data::TimelockRevealFailed { encrypted, reveal_round: round } => {
                Field::NotRevealed { encrypted, round }
            }
            Data::Raw(bytes) => Field::Raw(bytes),
            Data::BlakeTwo256(hash) => Field::Hash(hash),
            Data::ResetBondsFlag => Field::ResetBonds,
            Data::Sha256(hash) => Field::Sha256(hash),
            Data::Keccak256(hash) => Field::Keccak256(hash),
            Data::ShaThree256(hash) => Field::Sha3(hash),
        }
    }
}

impl From<&Field> for Data {
    fn from(field: &Field) -> Data {
        match field {
            Field::Raw(bytes) => Data::Raw(bytes.clone()),
            Field::Empty => Data::None,
            Field::BigRaw(bytes) => Data::BigRaw(bytes.clone()),
            Field::Timelocked { encrypted, round } => {
                Data::TimelockEncrypted { encrypted: encrypted.clone(), reveal_round: *round }
            }
            Field::NotRevealed { encrypted, round } => {
                Data::TimelockRevealFailed { encrypted: encrypted.clone(), reveal_round: *round }
            }
            Field::Hash(hash) => Data::BlakeTwo256(*hash),
            Field::ResetBonds => Data::ResetBondsFlag,
            Field::Sha256(hash) => Data::Sha256(*hash),
            Field::Keccak256(hash) => Data::Keccak256(*hash),
            Field::Sha3(hash) => Data::ShaThree256(*hash),
        }
    }
}
