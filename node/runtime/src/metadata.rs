//! The metadata, from which clients learn the calls, the storage, the events and the types of this network.
//!
//! Rules:
//! 1. Pallets have the public network's names and numbers. Their calls, events and storage are generated from the same
//!    types and tables that the node uses to decode calls and answer queries.
//! 2. Clients recognize some types by their path. The paths of taonet's types are shortened to the crate and the name,
//!    because clients look for `*::RuntimeCall`, `*::RuntimeEvent` and `*::EventRecord`.
//! 3. Clients keep the metadata of a spec version forever. So changed metadata needs a new
//!    [`SPEC_VERSION`](taonet_chain::extrinsic::SPEC_VERSION); a test enforces this.
//!
//! Deviation: on this network, governance or the genesis can change some values that the metadata lists as constants.
//! The metadata always shows their defaults.

use super::{
    apis,
    events::{
        BalancesEvent, CommitmentsEvent, Errors, MevShieldEvent, RuntimeEvent, SUBTENSOR_MODULE,
        SubtensorEvent, SudoEvent, SystemEvent, TransactionPaymentEvent, UtilityEvent,
    },
    storage,
};
use frame_metadata::{
    RuntimeMetadataPrefixed,
    v14::{self, RuntimeMetadataV14},
    v15::{
        CustomMetadata, ExtrinsicMetadata, OuterEnums, PalletConstantMetadata, PalletMetadata,
        PalletStorageMetadata, RuntimeMetadataV15, SignedExtensionMetadata,
    },
};
use std::{
    collections::BTreeMap,
    sync::{LazyLock, Mutex, PoisonError},
};
use taonet_chain::{
    AccountId, Hash,
    extrinsic::{
        calls,
        codec::{Compact, Encode},
        scale_info::{
            self, IntoPortable, MetaType, Path, PortableRegistry, Registry, Type, TypeDef, TypeInfo,
            TypeParameter, build::Variants, form::PortableForm, meta_type,
        },
        types::{MultiAddress, MultiSignature, one_field},
    },
    params::{NetworkParams, Param, ParamId, SubnetParams, WhoMaySet},
};

/// The version of the extrinsics that clients sign.
const EXTRINSIC_VERSION: u8 = 4;

/// The fields of an extrinsic between its signature and its call.
type Extra = ((), (), (), Era, Compact<u32>, Compact<u64>);

/// An extrinsic as the argument of runtime APIs. Its type parameters tell clients the types of its parts.
pub(super) struct UncheckedExtrinsic;

impl TypeInfo for UncheckedExtrinsic {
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

/// The errors of all pallets.
#[derive(TypeInfo)]
#[scale_info(crate = scale_info)]
#[allow(dead_code)]
enum RuntimeError {
    #[codec(index = 7)]
    SubtensorModule(Errors),
}

/// The encoded metadata in version 14 or 15. `slot_ms` is the network's time between blocks. Each result is computed
/// once and then cached.
pub(super) fn metadata(version: u32, slot_ms: u64) -> Option<Vec<u8>> {
    static KNOWN: Mutex<BTreeMap<(u32, u64), Vec<u8>>> = Mutex::new(BTreeMap::new());
    let compute: fn(u64) -> RuntimeMetadataPrefixed = match version {
        14 => |slot_ms| metadata_14(slot_ms).into(),
        15 => |slot_ms| metadata_15(slot_ms).into(),
        _ => return None,
    };
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    Some(known.entry((version, slot_ms)).or_insert_with(|| compute(slot_ms).encode()).clone())
}

fn metadata_15(slot_ms: u64) -> RuntimeMetadataV15 {
    let extension =
        |(identifier, ty, additional_signed)| SignedExtensionMetadata { identifier, ty, additional_signed };
    let extrinsic = ExtrinsicMetadata {
        version: EXTRINSIC_VERSION,
        address_ty: meta_type::<MultiAddress>(),
        call_ty: meta_type::<calls::RuntimeCall>(),
        signature_ty: meta_type::<MultiSignature>(),
        extra_ty: meta_type::<Extra>(),
        signed_extensions: extensions().map(extension).to_vec(),
    };
    let outer_enums = OuterEnums {
        call_enum_ty: meta_type::<calls::RuntimeCall>(),
        event_enum_ty: meta_type::<RuntimeEvent>(),
        error_enum_ty: meta_type::<RuntimeError>(),
    };
    let (mut registry, pallets) = registered(pallets(slot_ms));
    RuntimeMetadataV15 {
        pallets,
        extrinsic: extrinsic.into_portable(&mut registry),
        ty: registry.register_type(&meta_type::<()>()),
        apis: registry.map_into_portable(apis::runtime_apis()),
        outer_enums: outer_enums.into_portable(&mut registry),
        custom: CustomMetadata { map: BTreeMap::new() },
        types: with_short_paths(registry),
    }
}

fn metadata_14(slot_ms: u64) -> RuntimeMetadataV14 {
    let pallet = |pallet: PalletMetadata<PortableForm>| v14::PalletMetadata {
        name: pallet.name,
        storage: pallet.storage,
        calls: pallet.calls,
        event: pallet.event,
        constants: pallet.constants,
        error: pallet.error,
        index: pallet.index,
    };
    let extension = |(identifier, ty, additional_signed)| v14::SignedExtensionMetadata {
        identifier,
        ty,
        additional_signed,
    };
    let extrinsic = v14::ExtrinsicMetadata {
        ty: meta_type::<UncheckedExtrinsic>(),
        version: EXTRINSIC_VERSION,
        signed_extensions: extensions().map(extension).to_vec(),
    };
    let (mut registry, pallets) = registered(pallets(slot_ms));
    RuntimeMetadataV14 {
        pallets: pallets.into_iter().map(pallet).collect(),
        extrinsic: extrinsic.into_portable(&mut registry),
        ty: registry.register_type(&meta_type::<()>()),
        types: with_short_paths(registry),
    }
}

/// Assigns ids to the types of the pallets. The ids are the same in both versions, because SDK 10.2 combines the
/// storage entries of version 14 with the types of version 15. That SDK also expects type 0 to be the account type.
fn registered(pallets: Vec<PalletMetadata>) -> (Registry, Vec<PalletMetadata<PortableForm>>) {
    let mut registry = Registry::new();
    registry.register_type(&meta_type::<AccountId>());
    let pallets = registry.map_into_portable(pallets);
    (registry, pallets)
}

/// Reduces the path of each type of this program to the crate and the name (rule 2).
fn with_short_paths(registry: Registry) -> PortableRegistry {
    let mut registry = PortableRegistry::from(registry);
    for registered in &mut registry.types {
        let path = &mut registered.ty.path.segments;
        if let [own, .., name] = path.as_slice()
            && own.starts_with("taonet_")
        {
            let own = match (*own, *name) {
                // SDK 11 finds the outcome of a call only if this type has the same path as on the public network.
                (_, "EventRecord") => "frame_system",
                // The metadata of this spec version lists the types of this crate under the node's name.
                ("taonet_runtime", _) => "taonet_node",
                (own, _) => own,
            };
            *path = vec![own, name];
            // polkadot.js takes the type of events from the first type parameter.
            if let ("frame_system", TypeDef::Composite(record)) = (own, &registered.ty.type_def) {
                let parameter = |name, ty| TypeParameter::new_portable(name, Some(ty));
                registered.ty.type_params = vec![parameter("E", record.fields[1].ty)];
            }
        }
    }
    registry
}

/// The signed extensions, in order. Each has a name, the type that the extrinsic contains, and the type that is signed
/// but not sent.
fn extensions() -> [(&'static str, MetaType, MetaType); 6] {
    [
        ("CheckSpecVersion", meta_type::<()>(), meta_type::<u32>()),
        ("CheckTxVersion", meta_type::<()>(), meta_type::<u32>()),
        ("CheckGenesis", meta_type::<()>(), meta_type::<Hash>()),
        ("CheckMortality", meta_type::<Era>(), meta_type::<Hash>()),
        ("CheckNonce", meta_type::<Compact<u32>>(), meta_type::<()>()),
        ("ChargeTransactionPayment", meta_type::<Compact<u64>>(), meta_type::<()>()),
    ]
}

fn pallets(slot_ms: u64) -> Vec<PalletMetadata> {
    let (subnet, network) = (SubnetParams::DEFAULT, NetworkParams::DEFAULT);
    let (min_tempo, max_tempo) = owner_range::<u16>(ParamId::tempo);
    let (min_cutoff, max_cutoff) = owner_range::<u32>(ParamId::activity_cutoff_factor);
    let subtensor = vec![
        constant("InitialStartCallDelay", network.start_call_delay),
        constant("InitialTempo", subnet.tempo),
        constant("KeySwapCost", network.key_swap_cost),
        constant("MaxActivityCutoffFactorMilli", max_cutoff),
        constant("MaxEpochsPerBlock", network.max_epochs_per_block),
        constant("MaxTempo", max_tempo),
        constant("MinActivityCutoffFactorMilli", min_cutoff),
        constant("MinTempo", min_tempo),
    ];
    let deposit = constant("ExistentialDeposit", network.existential_deposit);
    vec![
        pallet(0, "System", of::<calls::System>(), of::<SystemEvent>(), vec![constant("SS58Prefix", 42u16)]),
        pallet(2, "Timestamp", of::<calls::Timestamp>(), None, vec![constant("MinimumPeriod", slot_ms / 2)]),
        pallet(3, "Aura", None, None, vec![constant("SlotDuration", slot_ms)]),
        pallet(5, "Balances", of::<calls::Balances>(), of::<BalancesEvent>(), vec![deposit]),
        pallet(6, "TransactionPayment", None, of::<TransactionPaymentEvent>(), Vec::new()),
        pallet(7, "SubtensorModule", of::<calls::SubtensorModule>(), of::<SubtensorEvent>(), subtensor),
        pallet(11, "Utility", of::<calls::Utility>(), of::<UtilityEvent>(), Vec::new()),
        pallet(12, "Sudo", of::<calls::Sudo>(), of::<SudoEvent>(), Vec::new()),
        pallet(18, "Commitments", of::<calls::Commitments>(), of::<CommitmentsEvent>(), Vec::new()),
        pallet(19, "AdminUtils", of::<calls::AdminUtils>(), None, Vec::new()),
        pallet(20, "SafeMode", of::<calls::SafeMode>(), None, Vec::new()),
        pallet(26, "Drand", None, None, Vec::new()),
        pallet(28, "Swap", None, None, Vec::new()),
        pallet(30, "MevShield", of::<calls::MevShield>(), of::<MevShieldEvent>(), Vec::new()),
        // The items that only taonet has. The public network does not use this pallet index.
        pallet(200, "Taonet", None, None, Vec::new()),
    ]
}

fn of<T: TypeInfo + 'static>() -> Option<MetaType> {
    Some(meta_type::<T>())
}

fn pallet(
    index: u8,
    name: &'static str,
    calls: Option<MetaType>,
    event: Option<MetaType>,
    constants: Vec<PalletConstantMetadata>,
) -> PalletMetadata {
    let entries = storage::entries(name);
    PalletMetadata {
        name,
        storage: (!entries.is_empty()).then_some(PalletStorageMetadata { prefix: name, entries }),
        calls: calls.map(Into::into),
        event: event.map(Into::into),
        constants,
        error: (index == SUBTENSOR_MODULE).then(|| meta_type::<Errors>().into()),
        index,
        docs: Vec::new(),
    }
}

fn constant<T: Encode + TypeInfo + 'static>(name: &'static str, value: T) -> PalletConstantMetadata {
    PalletConstantMetadata { name, ty: meta_type::<T>(), value: value.encode(), docs: Vec::new() }
}

/// The range in which the owner of a subnet can set a parameter.
fn owner_range<T: TryFrom<i128> + Default>(id: ParamId) -> (T, T) {
    match Param::by_id(id).map(|param| param.who) {
        Some(WhoMaySet::Owner(min, max)) => {
            (T::try_from(min).unwrap_or_default(), T::try_from(max).unwrap_or_default())
        }
        _ => Default::default(),
    }
}

#[cfg(test)]
mod tests {
    use super::metadata;
    use sha2::{Digest, Sha256};

    #[test]
    fn a_changed_metadata_has_a_new_spec_version() {
        let hash = [14, 15].map(|version| {
            let bytes = metadata(version, 250).expect("a version that clients ask for");
            assert!(bytes.starts_with(b"meta"));
            hex::encode(Sha256::digest(bytes))[..16].to_owned()
        });
        let help = "the metadata has changed: raise SPEC_VERSION in chain/src/extrinsic.rs and pin the new hash here";
        assert_eq!(hash.join(" "), "bc7e66933cf6dad4 b3e2fe75a2cc8115", "{help}");
        assert_eq!(metadata(16, 250), None);
    }
}
