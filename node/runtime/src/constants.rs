//! The pallet constants in the metadata. A constant without a matching parameter on this network has mainnet's value.
//!
//! Deviation: on this network, governance or the genesis can change some of these values. The metadata always shows
//! their defaults.
//!
//! `metadata.rs` calls `of_pallet` for each pallet. The chain does not read this table, so changing a number here
//! changes only what clients are told. It also changes the metadata, which needs a new spec version.

use crate::{apis::runtime_version, storage::types::block_number};
use frame_metadata::v15::PalletConstantMetadata;
use taonet_chain::{
    availability,
    extrinsic::{
        Edition,
        codec::{Compact, Encode},
        scale_info::{TypeInfo, meta_type},
        types::public::Weight,
    },
    ledger::{
        blocks::KNOWN_BLOCKS,
        proxies::{Deposit, MAX_PENDING, MAX_PROXIES},
    },
    params::{NetworkParams, Param, ParamId, SubnetParams, WhoMaySet},
    public_types,
};

const SUBNET: SubnetParams = SubnetParams::DEFAULT;
const NETWORK: NetworkParams = NetworkParams::DEFAULT;

/// The time between blocks on mainnet. With faster blocks, some periods are shorter, as on subtensor's local networks.
const MAINNET_SLOT_MS: u64 = 12_000;

macro_rules! constants {
    ($slot_ms:ident, $edition:ident; $($pallet:ident {
        $($(#[$bound:ident($runtime:literal)])? $name:ident = $value:expr;)*
    })*) => {
        /// The constants of a pallet. `slot_ms` is the network's time between blocks.
        pub(crate) fn of_pallet(pallet: &str, $slot_ms: u64, $edition: Edition) -> Vec<PalletConstantMetadata> {
            let rows = match pallet {
                $(stringify!($pallet) => vec![$(
                    (availability!($($bound $runtime)?), constant(stringify!($name), &$value))
                ),*],)*
                _ => Vec::new(),
            };
            rows.into_iter().filter_map(|(availability, row)| $edition.has(availability).then_some(row)).collect()
        }
    };
}

// A row reads `Name = value;`. The Rust type of the value becomes the constant's type in the metadata, so the
// suffix of a number matters. A value may use `slot_ms`, the time between blocks, and the metadata's
// `edition`.
constants! { slot_ms, edition;
    System {
        BlockWeights = block_weights();
        BlockLength = BlockLength { max: Lengths { normal: 7_864_320, operational: 10 << 20, mandatory: 10 << 20 } };
        BlockHashCount = block_number(KNOWN_BLOCKS);
        DbWeight = RuntimeDbWeight { read: 25_000_000, write: 100_000_000 }; Version = runtime_version(edition);
        SS58Prefix = 42u16;
    }
    Timestamp { MinimumPeriod = slot_ms / 2; }
    Aura { SlotDuration = slot_ms; }
    Grandpa {
        MaxAuthorities = u32::from(NETWORK.max_authorities); MaxNominators = 20u32; MaxSetIdSessionEntries = 0u64;
    }
    Balances {
        ExistentialDeposit = NETWORK.existential_deposit; MaxLocks = 50u32; MaxReserves = 50u32; MaxFreezes = 50u32;
    }
    TransactionPayment { OperationalFeeMultiplier = 5u8; }
    SubtensorModule {
        InitialIssuance = 0u64; InitialMinAllowedWeights = SUBNET.min_allowed_weights; InitialEmissionValue = 0u16;
        InitialTempo = SUBNET.tempo; InitialDifficulty = SUBNET.difficulty;
        InitialMaxDifficulty = SUBNET.max_difficulty; InitialMinDifficulty = SUBNET.min_difficulty;
        InitialRAORecycledForRegistration = 0u64; InitialBurn = SUBNET.initial_burn; InitialMaxBurn = SUBNET.max_burn;
        InitialMinBurn = SUBNET.min_burn; InitialMinStake = NETWORK.min_stake; InitialMinTransfer = 100_000_u64;
        MinBurnUpperBound = 1_000_000_000_u64; MaxBurnLowerBound = 100_000_000_u64;
        MinTempo = owner_range::<u16>(ParamId::tempo).0; MaxTempo = owner_range::<u16>(ParamId::tempo).1;
        MinActivityCutoffFactorMilli = owner_range::<u32>(ParamId::activity_cutoff_factor).0;
        MaxActivityCutoffFactorMilli = owner_range::<u32>(ParamId::activity_cutoff_factor).1;
        InitialAdjustmentInterval = SUBNET.adjustment_interval; InitialBondsMovingAverage = SUBNET.bonds_moving_average;
        InitialBondsPenalty = SUBNET.bonds_penalty; InitialBondsResetOn = SUBNET.bonds_reset_enabled;
        InitialTargetRegistrationsPerInterval = SUBNET.target_registrations; InitialRho = SUBNET.rho;
        InitialAlphaSigmoidSteepness = SUBNET.alpha_sigmoid_steepness; InitialKappa = SUBNET.kappa;
        InitialMinAllowedUids = SUBNET.min_allowed_uids; InitialMaxAllowedUids = SUBNET.max_allowed_uids;
        InitialValidatorPruneLen = SUBNET.validator_prune_len; InitialScalingLawPower = SUBNET.scaling_law_power;
        InitialImmunityPeriod = SUBNET.immunity_period; InitialActivityCutoff = SUBNET.activity_cutoff;
        InitialMaxRegistrationsPerBlock = SUBNET.max_registrations_per_block; InitialPruningScore = 65_535_u16;
        InitialMaxAllowedValidators = SUBNET.max_allowed_validators;
        InitialDefaultDelegateTake = NETWORK.max_delegate_take; InitialMinDelegateTake = NETWORK.min_delegate_take;
        InitialDefaultChildKeyTake = 0u16; InitialMinChildKeyTake = NETWORK.childkey_take_min;
        InitialMaxChildKeyTake = NETWORK.childkey_take_max; InitialWeightsVersionKey = SUBNET.weights_version_key;
        InitialServingRateLimit = SUBNET.serving_rate_limit; InitialTxRateLimit = NETWORK.tx_rate_limit;
        InitialTxDelegateTakeRateLimit = NETWORK.tx_delegate_take_rate_limit;
        InitialTxChildKeyTakeRateLimit = NETWORK.tx_childkey_take_rate_limit;
        InitialAdjustmentAlpha = SUBNET.adjustment_alpha;
        InitialNetworkImmunityPeriod = NETWORK.network_immunity_period;
        InitialNetworkMinLockCost = NETWORK.network_min_lock; InitialSubnetOwnerCut = NETWORK.subnet_owner_cut;
        InitialNetworkLockReductionInterval = NETWORK.lock_reduction_interval;
        InitialNetworkRateLimit = NETWORK.network_rate_limit; KeySwapCost = NETWORK.key_swap_cost;
        AlphaHigh = SUBNET.alpha_high; AlphaLow = SUBNET.alpha_low; LiquidAlphaOn = SUBNET.liquid_alpha_enabled;
        Yuma3On = SUBNET.yuma3_enabled; InitialColdkeySwapAnnouncementDelay = block_number(NETWORK.coldkey_swap_delay);
        InitialColdkeySwapReannouncementDelay = block_number(NETWORK.coldkey_swap_reannounce_delay);
        InitialDissolveNetworkScheduleDuration = 36_000_u32; InitialTaoWeight = NETWORK.tao_weight;
        InitialEmaPriceHalvingPeriod = SUBNET.ema_price_halving; InitialStartCallDelay = NETWORK.start_call_delay;
        KeySwapOnSubnetCost = NETWORK.key_swap_on_subnet_cost;
        HotkeySwapOnSubnetInterval = NETWORK.hotkey_swap_interval; LeaseDividendsDistributionInterval = 100u32;
        MaxImmuneUidsPercentage = 80u8; SubtensorPalletId = PalletId(*b"subtensr");
        BurnAccountId = PalletId(*b"burntnsr"); InitialMaxEpochsPerBlock = NETWORK.max_epochs_per_block;
        // SDK 10 uses this name.
        #[Before(608)] MaxEpochsPerBlock = NETWORK.max_epochs_per_block;
    }
    Utility { batched_calls_limit = 10_922_u32; }
    Multisig { DepositBase = 132_000_000_u64; DepositFactor = 32_000_000_u64; MaxSignatories = 100u32; }
    Scheduler { MaximumWeight = weight(3_200_000_000_000, u64::MAX / 5 * 4); MaxScheduledPerBlock = 50u32; }
    Proxy {
        ProxyDepositBase = Deposit::GRANTS.base; ProxyDepositFactor = Deposit::GRANTS.factor;
        MaxProxies = MAX_PROXIES as u32; MaxPending = MAX_PENDING as u32;
        AnnouncementDepositBase = Deposit::ANNOUNCEMENTS.base;
        AnnouncementDepositFactor = Deposit::ANNOUNCEMENTS.factor;
    }
    Commitments { MaxFields = 3u32; InitialDeposit = 0u64; FieldDeposit = 0u64; }
    SafeMode {
        #[Before(608)] EnterDuration = block_number(NETWORK.safe_mode_duration);
        // This is the duration for an account that pays a deposit, which no account can.
        #[Since(608)] EnterDuration = 0u32;
        ExtendDuration = 0u32;
        EnterDepositAmount = None::<u64>; ExtendDepositAmount = None::<u64>; ReleaseDelay = None::<u32>;
    }
    Drand { UnsignedPriority = 1_048_576_u64; HttpFetchTimeout = 1_000_u64; }
    Crowdloan {
        PalletId = PalletId(*b"bt/cloan"); MinimumDeposit = 10_000_000_000_u64;
        AbsoluteMinimumContribution = 100_000_000_u64;
        MinimumBlockDuration = if slot_ms < MAINNET_SLOT_MS { 50u32 } else { 50_400 };
        MaximumBlockDuration = if slot_ms < MAINNET_SLOT_MS { 20_000u32 } else { 432_000 };
        RefundContributorsLimit = 50u32; MaxContributors = 500u32;
    }
    Swap {
        ProtocolId = PalletId(*b"ten/swap"); MaxFeeRate = 10_000_u16; MinimumLiquidity = 1_000_u64;
        MinimumReserve = 1_000_000_u64;
    }
    Contracts {
        DepositPerByte = 30u64; DefaultDepositLimit = 31_534_080_u64; DepositPerItem = 75u64;
        CodeHashLockupDepositPercent = 300_000_000_u32; MaxCodeLen = 131_072_u32; MaxStorageKeyLen = 128u32;
        MaxTransientStorageSize = 1_048_576_u32; MaxDelegateDependencies = 32u32; UnsafeUnstableInterface = false;
        MaxDebugBufferLen = 2_097_152_u32; ApiVersion = 4u16;
    }
    LimitOrders {
        MaxOrdersPerBatch = 100u32; PalletId = PalletId(*b"bt/limit");
        #[Before(608)] LinkedOutputTtl = 604_800_000_u64;
        #[Since(608)] LinkedOutputTtl = 15_552_000_000_u64;
    }
}

public_types! {
    "frame_support" struct PalletId([u8; 8])
    "sp_weights" struct RuntimeDbWeight { read: u64, write: u64 }
    "frame_system::limits" struct BlockLength { max: Lengths }
    "frame_support::dispatch" struct Lengths as PerDispatchClass<T = u32> {
        normal: u32, operational: u32, mandatory: u32
    }
    "frame_system::limits" struct BlockWeights { base_block: Weight, max_block: Weight, per_class: PerDispatchClass }
    "frame_support::dispatch" struct PerDispatchClass<T = WeightsPerClass> {
        normal: WeightsPerClass, operational: WeightsPerClass, mandatory: WeightsPerClass
    }
    "frame_system::limits" struct WeightsPerClass {
        base_extrinsic: Weight, max_extrinsic: Option<Weight>, max_total: Option<Weight>, reserved: Option<Weight>
    }
}

fn constant<T: Encode + TypeInfo + 'static>(name: &'static str, value: &T) -> PalletConstantMetadata {
    PalletConstantMetadata { name, ty: meta_type::<T>(), value: value.encode(), docs: Vec::new() }
}

pub(crate) const fn weight(ref_time: u64, proof_size: u64) -> Weight {
    Weight { ref_time: Compact(ref_time), proof_size: Compact(proof_size) }
}

/// Mainnet's limits on the weight of a block, for each dispatch class. They are only reported, not enforced.
fn block_weights() -> BlockWeights {
    let base_extrinsic = || weight(108_157_000, 0);
    let block_time = 4_000_000_000_000;
    let block_proof = u64::MAX;

    // A quarter of the block is reserved for operational extrinsics.
    let reserved_time = 1_000_000_000_000;
    let reserved_proof = 1 << 62;

    let per_class = PerDispatchClass {
        normal: WeightsPerClass {
            base_extrinsic: base_extrinsic(),
            max_extrinsic: Some(weight(2_599_891_843_000, 11_990_383_647_911_208_550)),
            max_total: Some(weight(block_time - reserved_time, block_proof - reserved_proof)),
            reserved: Some(weight(0, 0)),
        },
        operational: WeightsPerClass {
            base_extrinsic: base_extrinsic(),
            max_extrinsic: Some(weight(3_599_891_843_000, 16_602_069_666_338_596_454)),
            max_total: Some(weight(block_time, block_proof)),
            reserved: Some(weight(reserved_time, reserved_proof)),
        },
        mandatory: WeightsPerClass {
            base_extrinsic: base_extrinsic(),
            max_extrinsic: None,
            max_total: None,
            reserved: None,
        },
    };

    BlockWeights { base_block: weight(431_614_000, 0), max_block: weight(block_time, block_proof), per_class }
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
