//! Types of mainnet that need no code of their own, and the macro that declares them as a table.
//!
//! Each line has the module of a type on mainnet, and its declaration. Tools recognize some types by their module. The
//! variants of an enum are numbered by their position, unless `= number` follows.
//!
//! These types describe the arguments of calls in the metadata, which clients download from a node. Most belong to
//! calls that this network only lists (`calls/not_modelled.rs`). The order of fields and variants is their encoding, so
//! it must be mainnet's. Any change needs a new `SPEC_VERSION` and a new row of `METADATA_HASHES` in `extrinsic.rs`.

use super::{BoundedVec, MultiSignature};
use crate::crypto::{AccountId, Hash};
use parity_scale_codec::Compact;

/// Describes fields for the metadata: `{ name: Type }`, `(Type)`, or nothing.
#[doc(hidden)]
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
#[doc(hidden)]
#[macro_export]
macro_rules! public_types {
    // Emits one declaration, with its encoding and with `$info` as its description.
    (@item $name:ident, $item:item, $info:expr) => {
        #[derive($crate::extrinsic::codec::Encode, $crate::extrinsic::codec::Decode)]
        #[codec(crate = $crate::extrinsic::codec)]
        #[allow(dead_code, missing_docs, non_camel_case_types, unreachable_pub, clippy::all)]
        $item

        impl $crate::extrinsic::scale_info::TypeInfo for $name {
            type Identity = Self;

            #[inline]
            fn type_info() -> $crate::extrinsic::scale_info::Type {
                $info
            }
        }
    };
    // One row: a struct with named fields, a struct with one unnamed field, or an enum.
    (@one $module:literal struct $name:ident { $($field:ident: $type:ty),* }) => {
        $crate::public_types!(@item $name, pub struct $name { $(pub $field: $type),* },
            $crate::extrinsic::types::struct_type(
                $module, stringify!($name), $crate::field_infos!({ $($field: $type),* })
            ));
    };
    (@one $module:literal struct $name:ident($type:ty)) => {
        $crate::public_types!(@item $name, pub struct $name(pub $type);,
            $crate::extrinsic::types::struct_type($module, stringify!($name), $crate::field_infos!(($type))));
    };
    (@one $module:literal enum $name:ident {
        $($variant:ident $(($($unnamed:tt)*))? $({ $($named:tt)* })? $(= $index:literal)?),*
    }) => {
        $crate::public_types!(@item $name,
            pub enum $name { $($(#[codec(index = $index)])? $variant $(($($unnamed)*))? $({ $($named)* })?),* },
            $crate::extrinsic::types::public::enum_by_position($module, stringify!($name), &[$((
                &[$($index)?], stringify!($variant), $crate::field_infos!($(($($unnamed)*))? $({ $($named)* })?)
            )),*]));
    };
    // The whole table.
    ($($module:literal $kind:ident $name:ident $body:tt)*) => {
        $($crate::public_types!(@one $module $kind $name $body);)*
    };
}

/// The type of an enum. A variant without a number gets its position.
#[inline]
pub fn enum_by_position(
    module: &'static str,
    name: &'static str,
    table: &[(&[u8], &'static str, &[super::FieldInfo])],
) -> scale_info::Type {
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
    "frame_support::dispatch" enum RawOrigin { Root, Signed(AccountId), None, Authorized }
    "pallet_ethereum" enum EthereumOrigin { EthereumTransaction(H160) }
    "sp_weights::weight_v2" struct Weight { ref_time: Compact<u64>, proof_size: Compact<u64> }
    "pallet_multisig" struct Timepoint { height: u32, index: u32 }
    "sp_consensus_aura::sr25519::app_sr25519" struct Public([u8; 32])
    "pallet_admin_utils::pallet" enum PrecompileEnum {
        BalanceTransfer, Staking, Subnet, Metagraph, Neuron, UidLookup, Alpha, Crowdloan, Proxy, Leasing,
        AddressMapping, VotingPower, AccountBalance, Scheduler, Drand, Timestamp, RuntimeConfiguration,
        PrecompileRegistry
    }
    "pallet_subtensor::pallet" enum ConsensusMode { Current, Previous, Auto }
    "pallet_subtensor::pallet" enum EpochConsensus { Yuma, Null }
    "pallet_subtensor::subnets::emission_weights" enum EmissionSlot {
        Burn, Recycle, Owner, Validator, Miner, Gamma { netuid: u16 }
    }
    "pallet_subtensor::pallet" enum RecycleOrBurnEnum { Burn, Recycle }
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
        input: Vec<u8>, access_list: Vec<AccessListItem>, signature: MalleableTransactionSignature
    }
    "ethereum::transaction::eip2930" struct AccessListItem { address: H160, storage_keys: Vec<Hash> }
    "ethereum::transaction::eip1559" struct EIP1559Transaction {
        chain_id: u64, nonce: U256, max_priority_fee_per_gas: U256, max_fee_per_gas: U256, gas_limit: U256,
        action: TransactionAction, value: U256, input: Vec<u8>, access_list: Vec<AccessListItem>,
        signature: MalleableTransactionSignature
    }
    "ethereum::transaction::eip7702" struct EIP7702Transaction {
        chain_id: u64, nonce: U256, max_priority_fee_per_gas: U256, max_fee_per_gas: U256, gas_limit: U256,
        destination: TransactionAction, value: U256, data: Vec<u8>, access_list: Vec<AccessListItem>,
        authorization_list: Vec<AuthorizationListItem>, signature: MalleableTransactionSignature
    }
    "ethereum::transaction::eip7702" struct AuthorizationListItem {
        chain_id: u64, address: H160, nonce: U256, signature: MalleableTransactionSignature
    }
    "ethereum::transaction::eip2930" struct MalleableTransactionSignature { odd_y_parity: bool, r: Hash, s: Hash }
    "pallet_drand::types" struct PulsesPayload { block_number: u32, pulses: Vec<Pulse>, public: MultiSigner }
    "pallet_drand::types" struct Pulse { round: u64, randomness: BoundedVec<u8>, signature: BoundedVec<u8> }
    "sp_runtime" enum MultiSigner { Ed25519([u8; 32]), Sr25519([u8; 32]), Ecdsa([u8; 33]) }
    "pallet_drand::types" struct BeaconConfigurationPayload {
        block_number: u32, config: BeaconConfiguration, public: MultiSigner
    }
    "pallet_drand::types" struct BeaconConfiguration {
        public_key: BoundedVec<u8>, period: u32, genesis_time: u32, hash: BoundedVec<u8>, group_hash: BoundedVec<u8>,
        scheme_id: BoundedVec<u8>, metadata: Metadata
    }
    "pallet_drand::types" struct Metadata { beacon_id: BoundedVec<u8> }
    "pallet_contracts::wasm" enum Determinism { Enforced, Relaxed }
    "pallet_limit_orders" struct SignedOrder {
        order: VersionedOrder, signature: MultiSignature, partial_fill: Option<u64>
    }
    "pallet_limit_orders" enum VersionedOrder { V1(Order), V2(OrderV2) }
    "pallet_limit_orders" struct Order {
        signer: AccountId, hotkey: AccountId, netuid: u16, order_type: OrderType, amount: u64, limit_price: u64,
        expiry: u64, fee_rate: u32, fee_recipient: AccountId, relayer: Option<BoundedVec<AccountId>>,
        max_slippage: Option<u32>, chain_id: u64, partial_fills_enabled: bool
    }
    "pallet_limit_orders" enum OrderType { LimitBuy, TakeProfit, StopLoss }
    "pallet_limit_orders::v2" struct OrderV2 {
        signer: AccountId, hotkey: AccountId, netuid: u16, order_type: OrderType, amount: OrderAmount, limit_price: u64,
        expiry: u64, fee_rate: u32, fee_recipient: AccountId, relayer: Option<BoundedVec<AccountId>>,
        max_slippage: Option<u32>, chain_id: u64, partial_fills_enabled: bool, has_linked_order: bool
    }
    "pallet_limit_orders::v2" enum OrderAmount { Fixed(u64), LinkedPercentage { provider: Hash, pct: u32 } }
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
