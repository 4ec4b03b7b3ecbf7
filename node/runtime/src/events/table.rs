//! The events that this network emits, with the numbers, names and fields that they have on the public network.

use super::types::{DispatchError, DispatchEventInfo, ExitReason, Log, RevealFailure, SafeModeExit};
use crate::metadata::zero;
use taonet_chain::{
    AccountId, Hash, ProxyType,
    extrinsic::{
        codec::{self, Compact, Encode},
        types::{
            FieldInfo, FixedU128, RootClaimTypeEnum,
            public::{ConsensusMode, H160},
        },
    },
    field_infos,
    params::{ParamId, Setting},
};

/// The number of a pallet, and one of its events: number, name and fields.
pub(crate) type Row = (u8, (u8, &'static str, &'static [FieldInfo]));

/// If two pallets have events of one name, the second has another name here, and its public name after `as`.
macro_rules! events {
    ($($index:literal $pallet:ident { $($number:literal $name:ident $fields:tt $(as $public:literal)?;)* })*) => {
        /// An event in the public network's form.
        #[derive(Encode)]
        #[codec(crate = codec)]
        pub(super) enum Public {
            $($($name $fields,)*)*
        }

        /// The variants of [`Public`], in their order.
        pub(super) const EVENTS: &[Row] =
            &[$($(($index, ($number, [$($public,)? stringify!($name)][0], field_infos!($fields))),)*)*];
    };
}

impl Public {
    /// The numbers of the pallet and of the event, followed by the fields.
    pub(super) fn bytes(&self) -> Vec<u8> {
        let encoded = self.encode();
        let (pallet, (number, ..)) = EVENTS[usize::from(encoded[0])];
        [&[pallet, number], &encoded[1..]].concat()
    }
}

events! {
    0 System {
        0 ExtrinsicSuccess { dispatch_info: DispatchEventInfo };
        1 ExtrinsicFailed { dispatch_error: DispatchError, dispatch_info: DispatchEventInfo };
        3 NewAccount { account: AccountId };
        4 KilledAccount { account: AccountId };
    }
    5 Balances {
        0 Endowed { account: AccountId, free_balance: u64 };
        1 DustLost { account: AccountId, amount: u64 };
        2 Transfer { from: AccountId, to: AccountId, amount: u64 };
        3 BalanceSet { who: AccountId, free: u64 };
        4 Reserved { who: AccountId, amount: u64 };
        5 Unreserved { who: AccountId, amount: u64 };
        7 Deposit { who: AccountId, amount: u64 };
        8 Withdraw { who: AccountId, amount: u64 };
        15 Issued { amount: u64 };
    }
    6 TransactionPayment {
        0 TransactionFeePaid { who: AccountId, actual_fee: u64, tip: u64 };
    }
    7 SubtensorModule {
        0 NetworkAdded(u16, u16);
        1 NetworkRemoved(u16);
        2 StakeAdded(AccountId, AccountId, u64, u64, u16, u64);
        3 StakeRemoved(AccountId, AccountId, u64, u64, u16, u64);
        4 StakeMoved(AccountId, AccountId, u16, AccountId, u16, u64);
        5 WeightsSet(u16, u16);
        7 NeuronRegistered(u16, u16, AccountId);
        29 AxonServed(u16, AccountId);
        30 PrometheusServed(u16, AccountId);
        49 ChildKeyTakeSet(AccountId, u16);
        65 TakeDecreased(AccountId, AccountId, u16);
        66 TakeIncreased(AccountId, AccountId, u16);
        67 HotkeySwapped { coldkey: AccountId, old_hotkey: AccountId, new_hotkey: AccountId };
        70 ColdkeySwapAnnounced { who: AccountId, new_coldkey_hash: Hash };
        71 ColdkeySwapReset { who: AccountId };
        72 ColdkeySwapped { old_coldkey: AccountId, new_coldkey: AccountId };
        73 ColdkeySwapDisputed { coldkey: AccountId };
        76 SetChildrenScheduled(AccountId, u16, u64, Vec<(u64, AccountId)>);
        77 SetChildren(AccountId, u16, Vec<(u64, AccountId)>);
        78 ChainIdentitySet(AccountId);
        79 SubnetIdentitySet(u16);
        80 SubnetIdentityRemoved(u16);
        86 WeightsCommitted(AccountId, u16, Hash);
        87 WeightsRevealed(AccountId, u16, Hash);
        88 WeightsBatchRevealed(AccountId, u16, Vec<Hash>);
        89 BatchWeightsCompleted(Vec<Compact<u16>>, AccountId);
        90 BatchWeightsFailed() as "BatchCompletedWithErrors";
        91 BatchWeightItemFailed(u16, DispatchError);
        92 StakeTransferred(AccountId, AccountId, AccountId, u16, u16, u64);
        93 StakeSwapped(AccountId, AccountId, u16, u16, u64);
        95 SubnetOwnerHotkeySet(u16, AccountId);
        96 FirstEmissionBlockNumberSet(u16, u64);
        97 AlphaRecycled(AccountId, AccountId, u64, u16);
        98 AlphaBurned(AccountId, AccountId, u64, u16);
        99 EvmKeyAssociated { netuid: u16, hotkey: AccountId, evm_key: H160, block_associated: u64 };
        103 HotkeySwappedOnSubnet { coldkey: AccountId, old_hotkey: AccountId, new_hotkey: AccountId, netuid: u16 };
        106 SymbolUpdated { netuid: u16, symbol: Vec<u8> };
        108 TimelockedWeightsCommitted(AccountId, u16, Hash, u64);
        109 TimelockedWeightsRevealed(u16, AccountId);
        110 AutoStakeAdded { netuid: u16, destination: AccountId, hotkey: AccountId, owner: AccountId, incentive: u64 };
        111 IncentiveAlphaEmittedToMiners { netuid: u16, emissions: Vec<u64> };
        113 AutoStakeDestinationSet { coldkey: AccountId, netuid: u16, hotkey: AccountId };
        115 RootClaimed { coldkey: AccountId, tao: u64 };
        116 BasketDeposited { hotkey: AccountId, tao: u64, shares: u64 };
        117 BasketStakedIn { hotkey: AccountId, coldkey: AccountId, tao: u64, value: u64, shares: u64 };
        118 BasketClaimed { hotkey: AccountId, coldkey: AccountId, tao: u64 };
        119 BasketHoldingConverted { hotkey: AccountId, netuid: u16, tao: u64 };
        120 VotingPowerTrackingEnabled { netuid: u16 };
        121 VotingPowerTrackingDisableScheduled { netuid: u16, disable_at_block: u64 };
        122 VotingPowerTrackingDisabled { netuid: u16 };
        125 AddStakeBurn { netuid: u16, hotkey: AccountId, amount: u64, alpha: u64 };
        126 NetworkDissolveCleanupCompleted { netuid: u16 };
        127 ColdkeySwapCleared { who: AccountId };
        128 TransactionFeePaidWithAlpha { who: AccountId, netuid: u16, alpha_fee: u64, tao_amount: u64 };
        131 AutoParentDelegationEnabledSet { hotkey: AccountId, enabled: bool };
        132 StakeLocked { coldkey: AccountId, hotkey: AccountId, netuid: u16, amount: u64 };
        134 LockMoved { coldkey: AccountId, origin_hotkey: AccountId, destination_hotkey: AccountId, netuid: u16 };
        136 EpochTriggered { netuid: u16, by: AccountId, fires_at: u64 };
        137 EpochDeferred { netuid: u16, from_block: u64, to_block: u64 };
        138 EpochSkipped { netuid: u16, block: u64 };
        139 SubnetOwnerChanged { netuid: u16, old_coldkey: AccountId, new_coldkey: AccountId };
        140 PerpetualLockUpdated { coldkey: AccountId, netuid: u16, enabled: bool };
        142 RejectLockedAlphaUpdated { coldkey: AccountId, enabled: bool };
        144 CollateralLocked { netuid: u16, hotkey: AccountId, locked: u64, total_locked: u64 };
        145 MinCollateralSet { netuid: u16, hotkey: AccountId, min_locked: u64 };
        // The public network's number for this event is not known.
        200 SubnetEmissionWeightsSet { netuid: u16, weights: Vec<u64> };
        // The public network no longer has this event, or its call.
        143 StakeAndHotkeyTransferred {
            origin_coldkey: AccountId, destination_coldkey: AccountId, origin_hotkey: AccountId,
            destination_hotkey: AccountId, origin_netuid: u16, destination_netuid: u16, amount: u64
        };
        148 BasketAlphaWrittenOff { hotkey: AccountId, netuid: u16, alpha: u64 };
        // The public network's number for this event is not known.
        250 NullUidsPruningProgress { netuid: u16, target: u16, remaining: u16, removed: u16, cleared_commits: u32 };
        255 RootClaimTypeSet { coldkey: AccountId, root_claim_type: RootClaimTypeEnum };
    }
    11 Utility {
        0 BatchInterrupted { index: u32, error: DispatchError };
        1 BatchCompleted();
        2 BatchCompletedWithErrors();
        3 ItemCompleted();
        4 ItemFailed { error: DispatchError };
    }
    12 Sudo {
        0 Sudid { sudo_result: Result<(), DispatchError> };
        1 KeyChanged { old: Option<AccountId>, new: AccountId };
    }
    16 Proxy {
        0 ProxyExecuted { result: Result<(), DispatchError> };
        1 PureCreated { pure: AccountId, who: AccountId, proxy_type: ProxyType, disambiguation_index: u16 };
        2 PureKilled { pure: AccountId, spawner: AccountId, proxy_type: ProxyType, disambiguation_index: u16 };
        3 Announced { real: AccountId, proxy: AccountId, call_hash: Hash };
        4 ProxyAdded { delegator: AccountId, delegatee: AccountId, proxy_type: ProxyType, delay: u32 };
        5 ProxyRemoved { delegator: AccountId, delegatee: AccountId, proxy_type: ProxyType, delay: u32 };
        7 RealPaysFeeSet { real: AccountId, delegate: AccountId, pays_fee: bool };
    }
    18 Commitments {
        0 Commitment { netuid: u16, who: AccountId };
        1 TimelockCommitment { netuid: u16, who: AccountId, reveal_round: u64 };
        2 CommitmentRevealed { netuid: u16, who: AccountId };
        3 CommitmentRevealFailed { netuid: u16, who: AccountId, reveal_round: u64, error: RevealFailure };
    }
    20 SafeMode {
        0 Entered { until: u32 };
        2 Exited { reason: SafeModeExit };
    }
    21 Ethereum {
        0 Executed { from: H160, to: H160, transaction_hash: Hash, exit_reason: ExitReason, extra_data: Vec<u8> };
    }
    22 EVM {
        0 Log { log: Log };
    }
    30 MevShield {
        0 EncryptedSubmitted { id: Hash, who: AccountId };
    }
}

macro_rules! parameters {
    ($($index:literal $pallet:ident { $($number:literal $name:ident $fields:tt = $param:ident;)* })*) => {
        /// The events that report a new value of a parameter. Their fields are the netuid, if any, and the value.
        pub(super) const OF_PARAMETERS: &[(ParamId, Row)] =
            &[$($((ParamId::$param, ($index, ($number, stringify!($name), field_infos!($fields)))),)*)*];
    };
}

/// The encoded events that report a setting. The public network has none for some parameters, and two for one.
pub(super) fn of_setting(netuid: Option<u16>, setting: Setting) -> impl Iterator<Item = Vec<u8>> {
    OF_PARAMETERS.iter().filter_map(move |&(param, (pallet, (number, _, fields)))| {
        let ((_, value, _), before) = fields.split_last()?;
        (param == setting.param && before.len() == usize::from(netuid.is_some())).then(|| {
            // The value is in the parameter's range, so its low bytes are its encoding.
            let value = setting.value.to_le_bytes().into_iter().take(zero(value()).len());
            [pallet, number]
                .into_iter()
                .chain(netuid.into_iter().flat_map(u16::to_le_bytes))
                .chain(value)
                .collect()
        })
    })
}

parameters! {
    7 SubtensorModule {
        10 MaxAllowedUidsSet(u16, u16) = max_allowed_uids;
        12 DifficultySet(u16, u64) = difficulty;
        13 AdjustmentIntervalSet(u16, u16) = adjustment_interval;
        14 RegistrationPerIntervalSet(u16, u16) = target_registrations;
        15 MaxRegistrationsPerBlockSet(u16, u16) = max_registrations_per_block;
        16 ActivityCutoffSet(u16, u16) = activity_cutoff;
        19 KappaSet(u16, u16) = kappa;
        20 MinAllowedWeightSet(u16, u16) = min_allowed_weights;
        21 ValidatorPruneLenSet(u16, u64) = validator_prune_len;
        22 ScalingLawPowerSet(u16, u16) = scaling_law_power;
        23 WeightsSetRateLimitSet(u16, u64) = weights_set_rate_limit;
        24 ImmunityPeriodSet(u16, u16) = immunity_period;
        25 BondsMovingAverageSet(u16, u64) = bonds_moving_average;
        26 BondsPenaltySet(u16, u16) = bonds_penalty;
        27 BondsResetOnSet(u16, bool) = bonds_reset_enabled;
        28 MaxAllowedValidatorsSet(u16, u16) = max_allowed_validators;
        33 WeightsVersionKeySet(u16, u64) = weights_version_key;
        34 MinDifficultySet(u16, u64) = min_difficulty;
        35 MaxDifficultySet(u16, u64) = max_difficulty;
        36 ServingRateLimitSet(u16, u64) = serving_rate_limit;
        38 MaxBurnSet(u16, u64) = max_burn;
        39 MinBurnSet(u16, u64) = min_burn;
        40 MaxEpochsPerBlockSet(u8) = max_epochs_per_block;
        41 TxRateLimitSet(u64) = tx_rate_limit;
        42 TxDelegateTakeRateLimitSet(u64) = tx_delegate_take_rate_limit;
        43 TxChildKeyTakeRateLimitSet(u64) = tx_childkey_take_rate_limit;
        44 AdminFreezeWindowSet(u16) = admin_freeze_window;
        45 OwnerHyperparamRateLimitSet(u16) = owner_hyperparam_rate_limit;
        46 MinChildKeyTakeSet(u16) = childkey_take_min;
        47 MinChildKeyTakePerSubnetSet(u16, u16) = min_childkey_take;
        48 MaxChildKeyTakeSet(u16) = childkey_take_max;
        51 RegistrationAllowed(u16, bool) = registration_allowed;
        52 PowRegistrationAllowed(u16, bool) = pow_registration_allowed;
        53 TempoSet(u16, u16) = tempo;
        55 StakeThresholdSet(u64) = stake_threshold;
        56 AdjustmentAlphaSet(u16, u64) = adjustment_alpha;
        58 SubnetOwnerCutSet(u16) = subnet_owner_cut;
        59 NetworkRateLimitSet(u64) = network_rate_limit;
        60 NetworkImmunityPeriodSet(u64) = network_immunity_period;
        61 StartCallDelaySet(u64) = start_call_delay;
        62 NetworkMinLockCostSet(u64) = network_min_lock;
        63 SubnetLimitSet(u16) = subnet_limit;
        64 NetworkLockCostReductionIntervalSet(u64) = lock_reduction_interval;
        68 MaxDelegateTakeSet(u16) = max_delegate_take;
        69 MinDelegateTakeSet(u16) = min_delegate_take;
        82 ColdkeySwapAnnouncementDelaySet(u32) = coldkey_swap_delay;
        83 ColdkeySwapReannouncementDelaySet(u32) = coldkey_swap_reannounce_delay;
        94 TransferToggle(u16, bool) = transfers_enabled;
        101 CommitRevealPeriodsSet(u16, u64) = reveal_period;
        102 CommitRevealEnabled(u16, bool) = commit_reveal_enabled;
        112 MinAllowedUidsSet(u16, u16) = min_allowed_uids;
        114 MinNonImmuneUidsSet(u16, u16) = min_non_immune_uids;
        123 VotingPowerEmaAlphaSet { netuid: u16, alpha: u64 } = voting_power_ema_alpha;
        135 ActivityCutoffFactorMilliSet { netuid: u16, factor_milli: u32 } = activity_cutoff_factor;
        146 LiquidAlphaConsensusModeSet(u16, ConsensusMode) = liquid_alpha_consensus_mode;
    }
    19 AdminUtils {
        1 Yuma3EnableToggled { netuid: u16, enabled: bool } = yuma3_enabled;
        2 BondsResetToggled { netuid: u16, enabled: bool } = bonds_reset_enabled;
        3 BurnHalfLifeSet { netuid: u16, burn_half_life: u16 } = burn_half_life;
        4 BurnIncreaseMultSet { netuid: u16, burn_increase_mult: FixedU128 } = burn_increase_mult;
        5 SubnetEmissionEnabledSet { netuid: u16, enabled: bool } = emission_enabled;
        6 CollateralLockShareSet { netuid: u16, lock_share: u16 } = collateral_lock_share;
        7 CollateralDrainRatioSet { netuid: u16, drain_ratio: FixedU128 } = collateral_drain_ratio;
    }
    28 Swap {
        0 FeeRateSet { netuid: u16, rate: u16 } = fee_rate;
    }
}
