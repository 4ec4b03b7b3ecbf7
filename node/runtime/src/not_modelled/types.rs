//! The types of the storage items, events and methods that taonet does not model. They appear only in the metadata and
//! in empty answers. Each entry starts with the module path that the type has in subtensor.

use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Hash,
    extrinsic::{
        calls::RuntimeCall,
        codec::Compact,
        types::{
            BoundedVec, FixedI128, FixedU128, SubnetIdentityV3,
            public::{Determinism, OriginCaller, Timepoint},
        },
    },
    public_types,
};

public_types! {
    // As type parameters.
    "node_subtensor_runtime" struct Runtime {}
    "sp_runtime::traits" struct BlakeTwo256 {}

    // In the storage.
    "bounded_collections::weak_bounded_vec" struct BalanceLocks as WeakBoundedVec<T = BalanceLock>(Vec<BalanceLock>)
    "pallet_balances::types" struct BalanceLock<Balance = u64> { id: [u8; 8], amount: u64, reasons: Reasons }
    "pallet_balances::types" enum Reasons { Fee, Misc, All }
    "pallet_balances::types" struct ReserveData<ReserveIdentifier = [u8; 8], Balance = u64> { id: [u8; 8], amount: u64 }
    "frame_support::traits::tokens::misc" struct IdAmount<Id = RuntimeHoldReason, Balance = u64> {
        id: RuntimeHoldReason, amount: u64
    }
    "frame_support::traits::tokens::misc" struct FreezeAmount as IdAmount<Id = RuntimeFreezeReason, Balance = u64> {
        id: RuntimeFreezeReason, amount: u64
    }
    "node_subtensor_runtime" enum RuntimeFreezeReason {}
    "node_subtensor_runtime" enum RuntimeHoldReason {
        Preimage(PreimageHold) = 14, SafeMode(SafeModeHold) = 20, Contracts(ContractsHold) = 29
    }
    "pallet_preimage::pallet" enum PreimageHold as HoldReason { Preimage }
    "pallet_safe_mode::pallet" enum SafeModeHold as HoldReason { EnterOrExtend }
    "pallet_contracts::pallet" enum ContractsHold as HoldReason { CodeUploadDepositReserve, StorageDepositReserve }
    "pallet_subtensor::subnets::dissolution" struct DissolveCleanupStatus {
        netuid: u16, phase: DissolveCleanupPhase, last_key: Option<Vec<u8>>, subnet_total_alpha_value: Option<u128>,
        subnet_distributed_tao: Option<u128>
    }
    "pallet_subtensor::subnets::dissolution" enum DissolveCleanupPhase {
        SubnetRootDividendsRootClaimable, SubnetRootDividendsRootClaimed, AlphaInOutStakesGetTotalAlphaValue,
        AlphaInOutStakesSettleStakes, AlphaInOutStakesAlpha, AlphaInOutStakesHotkeyTotals, AlphaInOutStakesLocks,
        AlphaInOutStakesDecayingLocks, AlphaInOutStakes, ProtocolLiquidity, PurgeNetuid, NetworkIsNetworkMember,
        NetworkParameters, NetworkMapParameters, NetworkUpdateWeightsOnRoot, NetworkChildkeyTake, NetworkChildkeys,
        NetworkParentkeys, NetworkLastHotkeyEmissionOnNetuid, NetworkTotalHotkeyAlphaLastEpoch,
        NetworkTransactionKeyLastBlock, NetworkLock, NetworkDecayingLock, SubnetBasketHoldingsToRoot,
        NetworkPendingBasketDeposits, NetworkAlphaAssetCounters
    }
    "pallet_subtensor::subnets::subnet" struct NetworkRegistrationInfo<AccountId = AccountId> {
        coldkey: AccountId, hotkey: AccountId, mechid: u16, identity: Option<SubnetIdentityV3>, lock_amount: u64,
        median_subnet_alpha_price: FixedU128, registration_block: u64, lock_id: u32
    }
    "pallet_subtensor::pallet" struct BetaBaselineOf {
        price_divisor: FixedU128, rate0: FixedI128, tr_splice: FixedU128, first_block: u64
    }
    "pallet_subtensor::pallet" struct BetaIndexSnapshotOf { bag_level: FixedU128, stake_level: FixedU128, block: u64 }
    "pallet_subtensor::pallet" struct BetaIndexSweepOf {
        cursor: Vec<u8>, weight_sum: u128, rel_bag_sum: FixedU128, rel_stake_sum: FixedU128
    }
    "pallet_subtensor::pallet" struct BetaIndexFundSampleOf { nav: u64, display: FixedU128, stake: FixedU128 }
    "pallet_subtensor::subnets::leasing" struct SubnetLease<AccountId = AccountId, BlockNumber = u32, Balance = u64> {
        beneficiary: AccountId, coldkey: AccountId, hotkey: AccountId, emissions_share: u8, end_block: Option<u32>,
        netuid: u16, cost: u64
    }
    "pallet_multisig" struct Multisig<BlockNumber = u32, Balance = u64, AccountId = AccountId> {
        when: Timepoint, deposit: u64, depositor: AccountId, approvals: BoundedVec<AccountId>
    }
    "pallet_preimage" enum RequestStatus<AccountId = AccountId, Ticket = u64> {
        Unrequested { ticket: (AccountId, u64), len: u32 },
        Requested { maybe_ticket: Option<(AccountId, u64)>, count: u32, maybe_len: Option<u32> }
    }
    "pallet_scheduler" struct Scheduled<
        Name = [u8; 32], Call = Bounded, BlockNumber = u32, PalletsOrigin = OriginCaller, AccountId = AccountId
    > {
        maybe_id: Option<[u8; 32]>, priority: u8, call: Bounded, maybe_periodic: Option<(u32, u32)>,
        origin: OriginCaller
    }
    "frame_support::traits::preimages" enum Bounded<T = RuntimeCall, H = BlakeTwo256> {
        Legacy { hash: Hash }, Inline(BoundedVec<u8>), Lookup { hash: Hash, len: u32 }
    }
    "pallet_scheduler" struct RetryConfig<Period = u32> { total_retries: u8, remaining: u8, period: u32 }
    "pallet_crowdloan" struct CrowdloanInfo<AccountId = AccountId, Balance = u64, BlockNumber = u32, Call = Bounded> {
        creator: AccountId, deposit: u64, min_contribution: u64, end: u32, cap: u64, funds_account: AccountId,
        raised: u64, target_address: Option<AccountId>, call: Option<Bounded>, finalized: bool, contributors_count: u32
    }
    "pallet_contracts::wasm" struct CodeInfo {
        owner: AccountId, deposit: Compact<u64>, refcount: Compact<u64>, determinism: Determinism, code_len: u32
    }
    "pallet_contracts::storage" struct ContractInfo {
        trie_id: BoundedVec<u8>, code_hash: Hash, storage_bytes: u32, storage_items: u32, storage_byte_deposit: u64,
        storage_item_deposit: u64, storage_base_deposit: u64, delegate_dependencies: BoundedBTreeMap
    }
    "bounded_collections::bounded_btree_map" struct BoundedBTreeMap<K = Hash, V = u64>(BTreeMap<Hash, u64>)
    "pallet_contracts::storage" struct DeletionQueueManager { insert_counter: u32, delete_counter: u32 }
    "pallet_shield::pallet" struct PendingExtrinsic {
        who: AccountId, encrypted_call: BoundedVec<u8>, submitted_at: u32
    }
    "pallet_limit_orders" enum OrderStatus { Fulfilled, PartiallyFilled(u64), Cancelled }
    "pallet_limit_orders::v2" struct LinkedOutput<AccountId = AccountId> {
        signer: AccountId, asset: LinkedAsset, total: u64, expires_at: u64
    }

    // In events.
    "frame_support::traits::tokens::misc" enum BalanceStatus { Free, Reserved }
    "pallet_subtensor_proxy" enum DepositKind { Proxies, Announcements }
    "pallet_contracts" enum Origin<T = Runtime> { Root, Signed(AccountId) }
    "pallet_limit_orders" enum OrderSide { Buy, Sell }
    "pallet_limit_orders::v2" enum LinkedAsset<AccountId = AccountId> { Tao, Alpha { netuid: u16, hotkey: AccountId } }

    // In the answers of runtime APIs.
    "pallet_subtensor::rpc_info::basket_info" struct BetaPricing<AccountId = AccountId> {
        hotkey: AccountId, spot_price: FixedU128, display_price: FixedU128, stake_price: FixedU128,
        staker_yield: FixedU128, staker_twr: FixedU128, bag_index: FixedU128, stake_index: FixedU128, first_block: u64,
        provisional: bool, spot_nav_tao: u64, shares: u64, display_shares: FixedU128
    }
    "pallet_subtensor::rpc_info::basket_info" struct BetaPricingPage<AccountId = AccountId> {
        pricing: Vec<BetaPricing>, next: Option<AccountId>
    }
    "pallet_subtensor::rpc_info::basket_info" struct BetaPosition<AccountId = AccountId> {
        hotkey: AccountId, beta: u64, display_beta: FixedU128, display_price: FixedU128, value_tao: u64,
        spot_value_tao: u64, provisional: bool
    }
    "pallet_subtensor::rpc_info::basket_info" struct BasketTradingStatus {
        enabled: bool, frozen: bool, refill_blocks: u64, tao_available: u64, budget_tao: u64
    }
    "pallet_contracts::primitives" enum ContractAccessError { DoesntExist, KeyDecodingFailed, MigrationInProgress }
    "pallet_contracts::primitives" enum StorageDeposit<Balance = u64> { Refund(u64), Charge(u64) }
    "pallet_contracts::primitives" struct ExecReturnValue { flags: ReturnFlags, data: Vec<u8> }
    "pallet_contracts_uapi::flags" struct ReturnFlags { bits: u32 }
}
