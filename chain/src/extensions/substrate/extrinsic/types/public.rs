//! Types of mainnet that need no code of their own, and the macro that declares them as a table.
//!
//! Each row has the module of a type on mainnet, and its declaration. The variants of an enum are numbered by their
//! position, unless `= number` follows. `Name as Other` gives the type another name in the metadata, and
//! `Name<T = u32>` describes it as an instance of a generic type. Tools recognize some types by their path, and code
//! that uses subxt names them by path and parameters, so all of these must be mainnet's.
//!
//! These types describe the arguments of calls in the metadata, which clients download from a node. Most belong to
//! calls that this network only lists (`calls/not_modelled.rs`). The order of fields and variants is their encoding, so
//! it must be mainnet's. Any change needs a new spec version and a new row of `METADATA_HASHES` in `extrinsic.rs`.

pub(super) mod typenum;

use super::{BoundedVec, FieldInfo, MultiSignature};
use crate::crypto::{AccountId, Hash};
use parity_scale_codec::Compact;
use scale_info::{Field, Type, TypeDef, TypeParameter};
use typenum::{U32, U64};

/// Describes fields for the metadata: `{ name: Type }`, `(Type)`, or nothing.
#[macro_export]
macro_rules! field_infos {
    ({ $($name:ident: $type:ty),* }) => {
        &[$((Some(stringify!($name)), $crate::extrinsic::scale_info::meta_type::<$type>, Some(stringify!($type)))),*]
    };
    ($(($($type:ty),*))?) => {
        &[$($((None, $crate::extrinsic::scale_info::meta_type::<$type>, Some(stringify!($type)))),*)?]
    };
}

/// Declares types with their encoding and their description for the metadata.
#[macro_export]
macro_rules! public_types {
    // Emits one declaration, with its encoding and with `$info` as its description.
    (@item $name:ident $parameters:tt, $item:item, $info:expr) => {
        #[derive($crate::extrinsic::codec::Encode, $crate::extrinsic::codec::Decode)]
        #[codec(crate = $crate::extrinsic::codec)]
        #[allow(dead_code, missing_docs, non_camel_case_types, unreachable_pub, clippy::all)]
        $item

        impl $crate::extrinsic::scale_info::TypeInfo for $name {
            type Identity = Self;

            #[inline]
            fn type_info() -> $crate::extrinsic::scale_info::Type {
                $crate::extrinsic::types::public::with_parameters($info, $crate::field_infos!($parameters))
            }
        }
    };
    // One row: a struct with named fields, a struct with one unnamed field, or an enum.
    (@one $module:literal, $shown:expr, $parameters:tt struct $name:ident { $($field:ident: $type:ty),* }) => {
        $crate::public_types!(@item $name $parameters, pub struct $name { $(pub $field: $type),* },
            $crate::extrinsic::types::struct_type($module, $shown, $crate::field_infos!({ $($field: $type),* })));
    };
    (@one $module:literal, $shown:expr, $parameters:tt struct $name:ident($type:ty)) => {
        $crate::public_types!(@item $name $parameters, pub struct $name(pub $type);,
            $crate::extrinsic::types::struct_type($module, $shown, $crate::field_infos!(($type))));
    };
    (@one $module:literal, $shown:expr, $parameters:tt enum $name:ident {
        $($variant:ident $(($($unnamed:tt)*))? $({ $($named:tt)* })? $(= $index:literal)?),*
    }) => {
        $crate::public_types!(@item $name $parameters,
            pub enum $name { $($(#[codec(index = $index)])? $variant $(($($unnamed)*))? $({ $($named)* })?),* },
            $crate::extrinsic::types::public::enum_by_position($module, $shown, &[$((
                &[$($index)?], stringify!($variant), $crate::field_infos!($(($($unnamed)*))? $({ $($named)* })?)
            )),*]));
    };
    // The name in the metadata is the first of these.
    (@shown $first:ident $($second:ident)?) => {
        stringify!($first)
    };
    // The whole table.
    ($(
        $module:literal $kind:ident $name:ident $(as $other:ident)? $(<$($parameter:ident = $argument:ty),*>)?
        $({ $($named:tt)* })? $(($($unnamed:tt)*))?
    )*) => {$(
        $crate::public_types!(
            @one $module, $crate::public_types!(@shown $($other)? $name), { $($($parameter: $argument),*)? }
            $kind $name $({ $($named)* })? $(($($unnamed)*))?
        );
    )*};
}

/// Describes a struct or an enum as an instance of a generic type, with these parameters.
#[inline]
pub fn with_parameters(mut kind: Type, parameters: &[FieldInfo]) -> Type {
    let mut fields: Vec<&mut Field> = match &mut kind.type_def {
        TypeDef::Composite(composite) => composite.fields.iter_mut().collect(),
        TypeDef::Variant(all) => all.variants.iter_mut().flat_map(|variant| &mut variant.fields).collect(),
        _ => Vec::new(),
    };

    for &(name, argument, _) in parameters {
        kind.type_params.push(TypeParameter::new(name.unwrap_or_default(), Some(argument())));

        // subxt does not make a field generic if the field names a concrete type.
        for field in fields.iter_mut().filter(|field| field.ty == argument()) {
            field.type_name = None;
        }
    }
    kind
}

/// The module that has the calls, events and errors of the pallet with this number.
pub const fn pallet_module(index: u8) -> &'static str {
    match index {
        0 => "frame_system::pallet",
        2 => "pallet_timestamp::pallet",
        3 => "pallet_aura::pallet",
        4 => "pallet_grandpa::pallet",
        5 => "pallet_balances::pallet",
        6 => "pallet_transaction_payment::pallet",
        7 => "pallet_subtensor::pallet",
        11 => "pallet_subtensor_utility::pallet",
        12 => "pallet_sudo::pallet",
        13 => "pallet_multisig::pallet",
        14 => "pallet_preimage::pallet",
        15 => "pallet_scheduler::pallet",
        16 => "pallet_subtensor_proxy::pallet",
        18 => "pallet_commitments::pallet",
        19 => "pallet_admin_utils::pallet",
        20 => "pallet_safe_mode::pallet",
        21 => "pallet_ethereum::pallet",
        22 => "pallet_evm::pallet",
        23 => "pallet_evm_chain_id::pallet",
        25 => "pallet_base_fee::pallet",
        26 => "pallet_drand::pallet",
        27 => "pallet_crowdloan::pallet",
        28 => "pallet_subtensor_swap::pallet::pallet",
        29 => "pallet_contracts::pallet",
        30 => "pallet_shield::pallet",
        31 => "pallet_alpha_assets::pallet",
        32 => "pallet_limit_orders::pallet",
        _ => "taonet::pallet",
    }
}

/// The type of an enum. A variant without a number gets its position.
#[inline]
pub fn enum_by_position(
    module: &'static str,
    name: &'static str,
    table: &[(&[u8], &'static str, &[FieldInfo])],
) -> Type {
    let numbered = (0..).zip(table).map(|(position, &(number, name, fields))| {
        (number.first().copied().unwrap_or(position), name, fields)
    });
    super::enum_type(module, name, &numbered.collect::<Vec<_>>())
}

// The arguments of calls.
public_types! {
    "pallet_balances::types" enum AdjustmentDirection { Increase, Decrease }
    "primitive_types" struct H160([u8; 20])
    "node_subtensor_runtime" enum OriginCaller { system(RawOrigin), Ethereum(EthereumOrigin) = 21 }
    "frame_support::dispatch" enum RawOrigin<AccountId = AccountId> { Root, Signed(AccountId), None, Authorized }
    "pallet_ethereum" enum EthereumOrigin as RawOrigin { EthereumTransaction(H160) }
    "sp_weights::weight_v2" struct Weight { ref_time: Compact<u64>, proof_size: Compact<u64> }
    "pallet_multisig" struct Timepoint<BlockNumber = u32> { height: u32, index: u32 }
    "sp_consensus_aura::sr25519::app_sr25519" struct Public([u8; 32])
    "sp_consensus_grandpa::app" struct GrandpaPublic as Public([u8; 32])
    "pallet_admin_utils::pallet" enum PrecompileEnum {
        BalanceTransfer, Staking, Subnet, Metagraph, Neuron, UidLookup, Alpha, Crowdloan, Proxy, Leasing,
        AddressMapping, VotingPower, AccountBalance, Scheduler, Drand, Timestamp, RuntimeConfiguration,
        PrecompileRegistry
    }
    "pallet_subtensor::pallet" enum BasketTradePriceReference { SpotOnly, StrictestEmaAndSpot }
    "pallet_subtensor::pallet" enum ConsensusMode { Current, Previous, Auto }
    "pallet_subtensor::pallet" enum EpochConsensus { Yuma, Null }
    "pallet_subtensor::subnets::emission_weights" enum EmissionSlot {
        Burn, Recycle, Owner, Validator, Miner, Gamma { netuid: u16 }
    }
    "pallet_subtensor::pallet" enum RecycleOrBurnEnum { Burn, Recycle }
    "pallet_subtensor::pallet" enum TaoRemovalMode { Burn, Recycle }
    "ethereum::transaction" enum TransactionV3 {
        Legacy(LegacyTransaction), EIP2930(EIP2930Transaction), EIP1559(EIP1559Transaction), EIP7702(EIP7702Transaction)
    }
    "ethereum::transaction::legacy" struct LegacyTransaction {
        nonce: U256, gas_price: U256, gas_limit: U256, action: TransactionAction, value: U256, input: Vec<u8>,
        signature: TransactionSignature
    }
    "primitive_types" struct U256([u64; 4])
    "ethereum::transaction::legacy" enum TransactionAction { Call(H160), Create }
    "ethereum::transaction::legacy" struct TransactionSignature { v: TransactionRecoveryId, r: Hash, s: Hash }
    "ethereum::transaction::legacy" struct TransactionRecoveryId(u64)
    "ethereum::transaction::eip2930" struct EIP2930Transaction {
        chain_id: u64, nonce: U256, gas_price: U256, gas_limit: U256, action: TransactionAction, value: U256,
        input: Vec<u8>, access_list: Vec<AccessListItem>, signature: TypedSignature
    }
    "ethereum::transaction::eip2930" struct AccessListItem { address: H160, storage_keys: Vec<Hash> }
    "ethereum::transaction::eip1559" struct EIP1559Transaction {
        chain_id: u64, nonce: U256, max_priority_fee_per_gas: U256, max_fee_per_gas: U256, gas_limit: U256,
        action: TransactionAction, value: U256, input: Vec<u8>, access_list: Vec<AccessListItem>,
        signature: TypedSignature
    }
    "ethereum::transaction::eip7702" struct EIP7702Transaction {
        chain_id: u64, nonce: U256, max_priority_fee_per_gas: U256, max_fee_per_gas: U256, gas_limit: U256,
        destination: TransactionAction, value: U256, data: Vec<u8>, access_list: Vec<AccessListItem>,
        authorization_list: Vec<AuthorizationListItem>, signature: TypedSignature
    }
    "ethereum::transaction::eip7702" struct AuthorizationListItem {
        chain_id: u64, address: H160, nonce: U256, signature: MalleableTransactionSignature
    }
    "ethereum::transaction::eip2930" struct MalleableTransactionSignature { odd_y_parity: bool, r: Hash, s: Hash }
    "ethereum::transaction::eip2930" struct TypedSignature as TransactionSignature {
        odd_y_parity: bool, r: Hash, s: Hash
    }
    "pallet_drand::types" struct PulsesPayload<Public = MultiSigner, BlockNumber = u32> {
        block_number: u32, pulses: Vec<Pulse>, public: MultiSigner
    }
    "pallet_drand::types" struct Pulse { round: u64, randomness: BoundedVec<u8>, signature: BoundedVec<u8> }
    "sp_runtime" enum MultiSigner { Ed25519([u8; 32]), Sr25519([u8; 32]), Ecdsa([u8; 33]) }
    "pallet_drand::types" struct BeaconConfigurationPayload<Public = MultiSigner, BlockNumber = u32> {
        block_number: u32, config: BeaconConfiguration, public: MultiSigner
    }
    "pallet_drand::types" struct BeaconConfiguration {
        public_key: BoundedVec<u8>, period: u32, genesis_time: u32, hash: BoundedVec<u8>, group_hash: BoundedVec<u8>,
        scheme_id: BoundedVec<u8>, metadata: Metadata
    }
    "pallet_drand::types" struct Metadata { beacon_id: BoundedVec<u8> }
    "pallet_contracts::wasm" enum Determinism { Enforced, Relaxed }
    "pallet_limit_orders" struct SignedOrder<AccountId = AccountId> {
        order: VersionedOrder, signature: MultiSignature, partial_fill: Option<u64>
    }
    "pallet_limit_orders" enum VersionedOrder<AccountId = AccountId> { V1(Order), V2(OrderV2) }
    "pallet_limit_orders" struct Order<AccountId = AccountId> {
        signer: AccountId, hotkey: AccountId, netuid: u16, order_type: OrderType, amount: u64, limit_price: u64,
        expiry: u64, fee_rate: u32, fee_recipient: AccountId, relayer: Option<BoundedVec<AccountId>>,
        max_slippage: Option<u32>, chain_id: u64, partial_fills_enabled: bool
    }
    "pallet_limit_orders" enum OrderType { LimitBuy, TakeProfit, StopLoss }
    "pallet_limit_orders::v2" struct OrderV2<AccountId = AccountId> {
        signer: AccountId, hotkey: AccountId, netuid: u16, order_type: OrderType, amount: OrderAmount, limit_price: u64,
        expiry: u64, fee_rate: u32, fee_recipient: AccountId, relayer: Option<BoundedVec<AccountId>>,
        max_slippage: Option<u32>, chain_id: u64, partial_fills_enabled: bool, has_linked_order: bool
    }
    "pallet_limit_orders::v2" enum OrderAmount { Fixed(u64), LinkedPercentage { provider: Hash, pct: u32 } }
}

// Fixed-point numbers, given as their raw bits. `Frac` is the number of bits after the point.
public_types! {
    "substrate_fixed" struct I32F32 as FixedI64<Frac = U32> { bits: i64 }
    "substrate_fixed" struct I64F64 as FixedI128<Frac = U64> { bits: i128 }
    "substrate_fixed" struct U96F32 as FixedU128<Frac = U32> { bits: u128 }
}

impl EmissionSlot {
    /// The number of the slot in this network's calls. The slots of gamma follow the five ordinary ones.
    pub(crate) const fn number(&self) -> u16 {
        match self {
            EmissionSlot::Burn => 0,
            EmissionSlot::Recycle => 1,
            EmissionSlot::Owner => 2,
            EmissionSlot::Validator => 3,
            EmissionSlot::Miner => 4,
            EmissionSlot::Gamma { netuid } => netuid.saturating_add(5),
        }
    }
}
