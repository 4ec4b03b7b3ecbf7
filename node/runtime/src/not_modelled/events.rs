//! The events of subtensor that this network never emits.
//!
//! `events::of_pallet` adds them to the metadata, beside the emitted events of `events/table.rs`. An event that
//! starts being emitted gets a row there too, for the newest runtime. A change here changes the metadata, and so needs
//! a new spec version.

use super::types::{BalanceStatus, DepositKind, LinkedAsset, OrderSide, Origin};
use crate::events::{table::Row, types::DispatchError};
use taonet_chain::{
    AccountId, Hash, availability,
    extrinsic::types::{
        FixedU128, SubnetIdentityV3,
        public::{GrandpaPublic, H160, OrderType, PrecompileEnum, Timepoint, U256},
    },
    field_infos,
};

/// Generates `EVENTS` from entries `number Name fields;`, grouped by pallet. They appear only in the metadata.
macro_rules! events {
    ($($index:literal $pallet:ident {
        $($(#[$bound:ident($runtime:literal)])? $number:literal $name:ident $fields:tt;)*
    })*) => {
        pub(crate) const EVENTS: &[Row] = &[$($(
            ($index, availability!($($bound $runtime)?), ($number, stringify!($name), field_infos!($fields))),
        )*)*];
    };
}

events! {
    0 System {
        2 CodeUpdated();
        #[Before(608)] 5 Remarked { sender: AccountId, hash: Hash };
        6 UpgradeAuthorized { code_hash: Hash, check_version: bool };
        7 RejectedInvalidAuthorizedUpgrade { code_hash: Hash, error: DispatchError };
    }
    4 Grandpa {
        0 NewAuthorities { authority_set: Vec<(GrandpaPublic, u64)> };
        1 Paused();
        2 Resumed();
    }
    5 Balances {
        6 ReserveRepatriated { from: AccountId, to: AccountId, amount: u64, destination_status: BalanceStatus };
        9 Slashed { who: AccountId, amount: u64 };
        10 Minted { who: AccountId, amount: u64 };
        11 Burned { who: AccountId, amount: u64 };
        12 Suspended { who: AccountId, amount: u64 };
        13 Restored { who: AccountId, amount: u64 };
        14 Upgraded { who: AccountId };
        16 Rescinded { amount: u64 };
        17 Locked { who: AccountId, amount: u64 };
        18 Unlocked { who: AccountId, amount: u64 };
        19 Frozen { who: AccountId, amount: u64 };
        20 Thawed { who: AccountId, amount: u64 };
        21 TotalIssuanceForced { old: u64, new: u64 };
    }
    7 SubtensorModule {
        6 RootWeightsSet(u16);
        8 BulkNeuronsRegistered(u16, u16);
        9 BulkBalancesSet(u16, u16);
        11 MaxWeightLimitSet(u16, u16);
        17 RhoSet(u16, u16);
        18 AlphaSigmoidSteepnessSet(u16, i16);
        31 DelegateAdded(AccountId, AccountId, u16);
        32 DefaultTakeSet(u16);
        37 BurnSet(u16, u64);
        50 Sudid(Result<(), DispatchError>);
        54 RAORecycledForRegistrationSet(u16, u64);
        57 Faucet(AccountId, u64);
        74 AllBalanceUnstakedAndTransferredToNewColdkey {
            current_coldkey: AccountId, new_coldkey: AccountId, total_balance: u64
        };
        75 ArbitrationPeriodExtended { coldkey: AccountId };
        81 DissolveNetworkScheduled { account: AccountId, netuid: u16, execution_block: u32 };
        84 DissolveNetworkScheduleDurationSet(u32);
        85 CRV3WeightsCommitted(AccountId, u16, Hash);
        100 CRV3WeightsRevealed(u16, AccountId);
        104 SubnetLeaseCreated { beneficiary: AccountId, lease_id: u32, netuid: u16, end_block: Option<u32> };
        105 SubnetLeaseTerminated { beneficiary: AccountId, netuid: u16 };
        107 CommitRevealVersionSet(u16);
        124 SubnetLeaseDividendsDistributed { lease_id: u32, contributor: AccountId, alpha: u64 };
        129 BurnHalfLifeSet { netuid: u16, burn_half_life: u16 };
        130 BurnIncreaseMultSet { netuid: u16, burn_increase_mult: FixedU128 };
        133 StakeUnlocked { coldkey: AccountId, hotkey: AccountId, netuid: u16, amount: u64 };
        141 NetworkRegistrationQueued {
            coldkey: AccountId, hotkey: AccountId, mechid: u16, identity: Option<SubnetIdentityV3>, lock_amount: u64,
            median_subnet_alpha_price: FixedU128, registration_block: u64
        };
        147 BetaBaselineStamped { hotkey: AccountId };
        149 BasketSwapped {
            hotkey: AccountId, origin_netuid: u16, destination_netuid: u16, alpha_sold: u64, tao_mid: u64,
            alpha_bought: u64
        };
    }
    11 Utility {
        5 DispatchedAs { result: Result<(), DispatchError> };
        6 IfElseMainSuccess();
        7 IfElseFallbackCalled { main_error: DispatchError };
    }
    12 Sudo {
        2 KeyRemoved();
        3 SudoAsDone { sudo_result: Result<(), DispatchError> };
    }
    13 Multisig {
        0 NewMultisig { approving: AccountId, multisig: AccountId, call_hash: [u8; 32] };
        1 MultisigApproval { approving: AccountId, timepoint: Timepoint, multisig: AccountId, call_hash: [u8; 32] };
        2 MultisigExecuted {
            approving: AccountId, timepoint: Timepoint, multisig: AccountId, call_hash: [u8; 32], result: Result<(),
            DispatchError>
        };
        3 MultisigCancelled { cancelling: AccountId, timepoint: Timepoint, multisig: AccountId, call_hash: [u8; 32] };
        4 DepositPoked { who: AccountId, call_hash: [u8; 32], old_deposit: u64, new_deposit: u64 };
    }
    14 Preimage {
        0 Noted { hash: Hash };
        1 Requested { hash: Hash };
        2 Cleared { hash: Hash };
    }
    15 Scheduler {
        0 Scheduled { when: u32, index: u32 };
        1 Canceled { when: u32, index: u32 };
        2 Dispatched { task: (u32, u32), id: Option<[u8; 32]>, result: Result<(), DispatchError> };
        3 RetrySet { task: (u32, u32), id: Option<[u8; 32]>, period: u32, retries: u8 };
        4 RetryCancelled { task: (u32, u32), id: Option<[u8; 32]> };
        5 CallUnavailable { task: (u32, u32), id: Option<[u8; 32]> };
        6 PeriodicFailed { task: (u32, u32), id: Option<[u8; 32]> };
        7 RetryFailed { task: (u32, u32), id: Option<[u8; 32]> };
        8 PermanentlyOverweight { task: (u32, u32), id: Option<[u8; 32]> };
        9 AgendaIncomplete { when: u32 };
    }
    16 Proxy {
        6 DepositPoked { who: AccountId, kind: DepositKind, old_deposit: u64, new_deposit: u64 };
    }
    19 AdminUtils {
        0 PrecompileUpdated { precompile_id: PrecompileEnum, enabled: bool };
        8 BasketConcentrationCapSet { cap: u16 };
        9 BasketTradingToggled { enabled: bool };
        10 BasketTradingFrozenSet { hotkey: AccountId, frozen: bool };
        11 BasketDailyTurnoverCapSet { cap: u16 };
        12 BasketLiquidityCapSet { cap: u16 };
    }
    20 SafeMode {
        1 Extended { until: u32 };
        3 DepositPlaced { account: AccountId, amount: u64 };
        4 DepositReleased { account: AccountId, amount: u64 };
        5 DepositSlashed { account: AccountId, amount: u64 };
        6 CannotDeposit();
        7 CannotRelease();
    }
    22 EVM {
        1 Created { address: H160 };
        2 CreatedFailed { address: H160 };
        3 Executed { address: H160 };
        4 ExecutedFailed { address: H160 };
    }
    25 BaseFee {
        0 NewBaseFeePerGas { fee: U256 };
        1 BaseFeeOverflow();
        2 NewElasticity { elasticity: u32 };
    }
    26 Drand {
        0 BeaconConfigChanged();
        1 NewPulse { rounds: Vec<u64> };
        2 SetOldestStoredRound(u64);
    }
    27 Crowdloan {
        0 Created { crowdloan_id: u32, creator: AccountId, end: u32, cap: u64 };
        1 Contributed { crowdloan_id: u32, contributor: AccountId, amount: u64 };
        2 Withdrew { crowdloan_id: u32, contributor: AccountId, amount: u64 };
        3 PartiallyRefunded { crowdloan_id: u32 };
        4 AllRefunded { crowdloan_id: u32 };
        5 Finalized { crowdloan_id: u32 };
        6 Dissolved { crowdloan_id: u32 };
        7 MinContributionUpdated { crowdloan_id: u32, new_min_contribution: u64 };
        8 EndUpdated { crowdloan_id: u32, new_end: u32 };
        9 CapUpdated { crowdloan_id: u32, new_cap: u64 };
        10 MaxContributionUpdated { crowdloan_id: u32, new_max_contribution: Option<u64> };
    }
    29 Contracts {
        0 Instantiated { deployer: AccountId, contract: AccountId };
        1 Terminated { contract: AccountId, beneficiary: AccountId };
        2 CodeStored { code_hash: Hash, deposit_held: u64, uploader: AccountId };
        3 ContractEmitted { contract: AccountId, data: Vec<u8> };
        4 CodeRemoved { code_hash: Hash, deposit_released: u64, remover: AccountId };
        5 ContractCodeUpdated { contract: AccountId, new_code_hash: Hash, old_code_hash: Hash };
        6 Called { caller: Origin, contract: AccountId };
        7 DelegateCalled { contract: AccountId, code_hash: Hash };
        8 StorageDepositTransferredAndHeld { from: AccountId, to: AccountId, amount: u64 };
        9 StorageDepositTransferredAndReleased { from: AccountId, to: AccountId, amount: u64 };
    }
    30 MevShield {
        1 ExtrinsicStored { index: u32, who: AccountId };
        2 ExtrinsicDecodeFailed { index: u32 };
        3 ExtrinsicDispatchFailed { index: u32, error: DispatchError };
        4 ExtrinsicDispatched { index: u32 };
        5 ExtrinsicExpired { index: u32 };
        6 ExtrinsicPostponed { index: u32 };
        7 MaxPendingExtrinsicsNumberSet { value: u32 };
        8 OnInitializeWeightSet { value: u64 };
        9 ExtrinsicLifetimeSet { value: u32 };
        10 MaxExtrinsicWeightSet { value: u64 };
        11 ExtrinsicWeightExceeded { index: u32 };
    }
    32 LimitOrders {
        0 OrderExecuted {
            order_id: Hash, signer: AccountId, netuid: u16, order_type: OrderType, amount_in: u64, amount_out: u64
        };
        1 OrderSkipped { order_id: Hash, reason: DispatchError };
        2 OrderCancelled { order_id: Hash, signer: AccountId };
        3 GroupExecutionSummary {
            netuid: u16, net_side: OrderSide, net_amount: u64, actual_out: u64, executed_count: u32
        };
        4 LimitOrdersPalletStatusChanged { enabled: bool };
        5 LinkedOutputRecorded { order_id: Hash, signer: AccountId, asset: LinkedAsset, total: u64, expires_at: u64 };
        6 LinkedOutputConsumed { provider: Hash, consumer: Hash, amount: u64, undrawn: u64 };
        7 LinkedOutputPruned { order_id: Hash, total: u64 };
    }
}
