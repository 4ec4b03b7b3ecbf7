//! The table of all parameters. A row has these columns, in this order:
//!
//! | column | example | meaning |
//! |---|---|---|
//! | number, name, type | `1 tempo u16` | The number never changes. The type is the stored one. |
//! | default | `= 360` | `default / new` if a new subnet starts with another value. |
//! | range | `0..=65_535` | The allowed values. |
//! | [`Unit`] | `Blocks` | What the integer counts. |
//! | [`Scope`] | `Subnet` | What the parameter belongs to. |
//! | [`WhoMaySet`] | `Owner(360, 50_400)` | Who may set it, and the owner's range. |
//! | [`Window`] | `Frozen` | Who may not set it shortly before an epoch. |
//! | [`Rate`] | `Blocks(360)` | How often the owner may set it. |
//! | error | `TempoOutOfBounds` | The error for a value that is out of range. |
//! | `as` (optional) | `as "Tempo"` | Subtensor's storage item. |
//! | `emits` (optional) | `emits "RegistrationAllowed"` | Subtensor's event, unless that is `<Name>Set`. |
//! | `if` (optional) | `if emission_gate` | The flag that a [`Runtime`] needs to have the parameter. |
//! | `since` (optional) | `since PoolTax` | The [`Change`] that it needs instead. |
//! | description | `"Blocks between two epochs."` | Shown by the tools and in the docs. |
//!
//! [`SubnetParams`] and [`NetworkParams`] are stored field after field, so they can never get another row. A new
//! parameter is a row in [`AddedSubnetParams`] or [`AddedNetworkParams`], at the end of the table. Such a parameter is
//! stored only while it differs from its default. So it needs no migration, and changes no existing state root. For the
//! same reason it has no other value in a new subnet, and its default must mean what the chain did before.

use super::{
    Param, ParamId,
    Rate::{self, Blocks, Free, Mechanisms, Setting, Tempos},
    Scope, Unit,
    WhoMaySet::{self, Constant, Fixed, Owner, Root},
    Window::{self, Frozen, FrozenOwner, Open},
    changes::Change,
    rules::{EpochConsensus, Injection, LiquidConsensus, Payout, Registration, Removal, Share},
    runtimes::Runtime,
};
use crate::error::CallError;
use borsh::{BorshDeserialize, BorshSerialize};

const U64_MAX: i128 = u64::MAX as i128;
const ALL_RAO: i128 = taonet_subnets::amount::MAX_SUPPLY as i128;

/// Defines the structs of parameters, their defaults, the constants of [`ParamId`], and the entries of the registry.
macro_rules! params {
    ($(
        $(#[$doc:meta])* struct $name:ident $all:ident
        $($id:literal $field:ident $kind:ty = $default:literal $(/ $new:literal)?, $min:literal..=$max:tt
          $unit:ident $scope:ident $who:expr, $window:ident $rate:expr, $error:ident
          $(as $item:literal)? $(emits $event:literal)? $(if $flag:ident)? $(since $change:ident)?
          $text:literal;)*
    )*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
        pub struct $name {
            $(#[doc = $text] pub $field: $kind),*
        }

        impl Default for $name {
            fn default() -> $name {
                $name::DEFAULT
            }
        }

        impl $name {
            /// The default values.
            pub const DEFAULT: $name = $name { $($field: $default),* };

            /// The initial values for a newly created subnet or network.
            pub fn fresh() -> $name {
                // The first element is the value for new subnets if the row has one, and otherwise the default.
                $name { $($field: [$($new,)? $default][0]),* }
            }

            /// The value of a parameter; `None` if this struct has no such parameter.
            pub fn get(&self, id: ParamId) -> Option<i128> {
                match id.0 {
                    $($id => Some(self.$field.to_common()),)*
                    _ => None,
                }
            }

            /// Sets a parameter. Returns false if this struct has no such parameter, or if the value does not fit the
            /// parameter's type.
            #[must_use]
            pub fn set(&mut self, id: ParamId, value: i128) -> bool {
                match id.0 {
                    $($id => match Stored::from_common(value) {
                        Some(value) => self.$field = value,
                        None => return false,
                    },)*
                    _ => return false,
                }
                true
            }
        }

        #[allow(non_upper_case_globals)]
        impl ParamId {
            $(#[doc = $text] pub const $field: ParamId = ParamId($id);)*
        }

        pub(super) const $all: &[Param] = &[$(Param {
            id: ParamId($id),
            name: stringify!($field),
            kind: stringify!($kind),
            unit: Unit::$unit,
            scope: Scope::$scope,
            default: $default as i128,
            new: [$($new as i128,)? $default as i128][0],
            min: $min,
            max: $max,
            who: $who as WhoMaySet,
            window: $window as Window,
            rate: $rate as Rate,
            error: CallError::$error,
            doc: $text,
        }),*];)*

        pub(super) const ITEMS: &[(ParamId, &str)] = &[$($($((ParamId($id), $item),)?)*)*];
        pub(super) const EVENTS: &[(ParamId, &str)] = &[$($($((ParamId($id), $event),)?)*)*];

        impl Runtime {
            /// Whether a parameter exists in this runtime. Nobody can set one that does not.
            pub const fn has(&self, param: ParamId) -> bool {
                match param.0 {
                    $($($($id => self.$flag,)?)*)*
                    $($($($id => self.has_change(Change::$change),)?)*)*
                    _ => true,
                }
            }
        }
    };
}

params! {
    /// The parameters of one subnet.
    struct SubnetParams SUBNET
    1 tempo u16 = 360, 0..=65_535 Blocks Subnet Owner(360, 50_400), Frozen Blocks(360), TempoOutOfBounds as "Tempo"
        "The number of blocks between epochs; 0 disables epochs.";
    2 immunity_period u16 = 4_096 / 5_000, 0..=65_535 Blocks Subnet Owner(0, 65_535), Frozen Setting, ValueNotInBounds
        as "ImmunityPeriod" "How many blocks a new neuron is immune. Immune neurons are replaced last.";
    3 max_allowed_uids u16 = 256, 1..=2_500 Count Subnet Owner(1, 2_500), Frozen Setting, ValueNotInBounds
        as "MaxAllowedUids"
        "The number of neuron slots; at least min_allowed_uids and the neuron count. Over 256 requires Null consensus.";
    4 min_allowed_uids u16 = 64, 0..=256 Count Subnet Root, Frozen Free, ValueNotInBounds as "MinAllowedUids"
        "The lowest value allowed for max_allowed_uids. It can only be set below max_allowed_uids and the \
         neuron count.";
    5 max_allowed_validators u16 = 128 / 64, 0..=256 Count Subnet Root, Frozen Free, ValueNotInBounds
        as "MaxAllowedValidators" "The number of validator permits; not above max_allowed_uids.";
    6 min_non_immune_uids u16 = 10, 0..=65_535 Count Subnet Root, Open Free, ValueNotInBounds as "MinNonImmuneUids"
        "If the subnet has this many non-immune neurons or fewer, a registration replaces an immune neuron.";
    7 immune_owner_uids_limit u16 = 1, 1..=10 Count Subnet Owner(1, 10), Frozen Setting, InvalidValue
        as "ImmuneOwnerUidsLimit" "How many of the owner's neurons are never replaced.";
    8 min_allowed_weights u16 = 1_024 / 1, 0..=65_535 Count Subnet Owner(0, 65_535), Frozen Setting, ValueNotInBounds
        as "MinAllowedWeights" emits "MinAllowedWeightSet"
        "The minimum number of weights that a validator must set; capped at the number of neurons.";
    9 weights_version_key u64 = 0, 0..=U64_MAX Count Subnet Owner(0, U64_MAX), Frozen Tempos(5), ValueNotInBounds
        as "WeightsVersionKey"
        "The minimum version key that validators must send with their weights; 0 accepts any key.";
    10 weights_set_rate_limit u64 = 100, 0..=U64_MAX Blocks Subnet Root, Open Free, ValueNotInBounds
        as "WeightsSetRateLimit" "How many blocks a hotkey must wait between weight updates.";
    11 commit_reveal_enabled bool = true, 0..=1 Flag Subnet Owner(0, 1), Frozen Setting, ValueNotInBounds
        as "CommitRevealWeightsEnabled" emits "CommitRevealEnabled"
        "Whether weights are committed first and revealed later.";
    12 activity_cutoff_factor u32 = 13_889, 1_000..=50_000 Thousandths Subnet Owner(1_000, 50_000), FrozenOwner Setting,
        ActivityCutoffFactorMilliOutOfBounds as "ActivityCutoffFactorMilli" emits "ActivityCutoffFactorMilliSet"
        "How long a validator stays active without setting weights, in thousandths of a tempo.";
    13 kappa u16 = 32_767, 0..=65_535 Part16 Subnet Root, Open Free, ValueNotInBounds as "Kappa"
        "The share of stake that must support a weight for it to count toward consensus.";
    14 bonds_moving_average u64 = 900_000, 0..=1_000_000 Millionths Subnet Owner(0, 975_000), Frozen Setting,
        ValueNotInBounds as "BondsMovingAverage" "The fraction of the old bonds that carries over to the next epoch.";
    15 bonds_penalty u16 = 65_535, 0..=65_535 Part16 Subnet Owner(0, 65_535), Frozen Setting, ValueNotInBounds
        as "BondsPenalty" "How much of a validator's weight above the consensus is excluded from its bonds.";
    16 yuma3_enabled bool = false / true, 0..=1 Flag Subnet Owner(0, 1), Frozen Setting, ValueNotInBounds as "Yuma3On"
        emits "Yuma3EnableToggled" "Selects the bond formula: off means relative bonds, on means absolute bonds.";
    17 liquid_alpha_enabled bool = false, 0..=1 Flag Subnet Owner(0, 1), Frozen Setting, ValueNotInBounds
        as "LiquidAlphaOn"
        "Whether the bond rate is computed separately for each validator-miner pair. Requires yuma3_enabled.";
    18 alpha_low u16 = 45_875, 1_638..=65_535 Part16 Subnet Owner(1_638, 65_535), Frozen Setting, ValueNotInBounds
        "The lowest bond rate of liquid alpha; at most alpha_high. It can be set only while liquid alpha is on.";
    19 alpha_high u16 = 58_982, 1_638..=65_535 Part16 Subnet Owner(1_638, 65_535), Frozen Setting, ValueNotInBounds
        "The highest bond rate of liquid alpha; at least alpha_low. It can be set only while liquid alpha is on.";
    20 alpha_sigmoid_steepness i16 = 1_000, -32_768..=32_767 Hundredths Subnet Owner(0, 32_767), Frozen Setting,
        ValueNotInBounds as "AlphaSigmoidSteepness"
        "How steeply liquid alpha moves a bond rate from alpha_low to alpha_high.";
    21 min_burn u64 = 500_000, 0..=999_999_999 Rao Subnet Owner(0, 999_999_999), Frozen Setting, ValueNotInBounds
        as "MinBurn" "The minimum registration cost; must be below max_burn.";
    22 max_burn u64 = 100_000_000_000, 100_000_001..=ALL_RAO Rao Subnet Owner(100_000_001, ALL_RAO), Frozen Setting,
        ValueNotInBounds as "MaxBurn" "The maximum registration cost; must be above min_burn.";
    23 burn_half_life u16 = 360, 1..=36_100 Blocks UserSubnet Owner(1, 36_100), Frozen Setting, InvalidValue
        as "BurnHalfLife" "The half-life of the registration price, in blocks.";
    24 burn_increase_mult u128 = 23_242_897_532_874_035_200, 18_446_744_073_709_551_616..=55_340_232_221_128_654_848
        Fixed64 UserSubnet Owner(18_446_744_073_709_551_616, 55_340_232_221_128_654_848), Frozen Setting, InvalidValue
        as "BurnIncreaseMult" "The factor by which each registration raises the price.";
    25 registration_allowed bool = true, 0..=1 Flag Subnet Root, Open Free, ValueNotInBounds
        as "NetworkRegistrationAllowed" emits "RegistrationAllowed"
        "Whether neurons can register by burning TAO. A subnet that is closed to all registration gets no \
         emission.";
    26 serving_rate_limit u64 = 50, 0..=U64_MAX Blocks Subnet Owner(0, U64_MAX), Frozen Setting, ValueNotInBounds
        as "ServingRateLimit"
        "How many blocks a hotkey must wait before republishing its axon or Prometheus address.";
    27 recycle_withheld bool = false, 0..=1 Flag Subnet Owner(0, 1), Frozen Setting, ValueNotInBounds as "RecycleOrBurn"
        "The owner's own miners are not paid. If this is on, their incentive is recycled instead of burned.";
    28 owner_cut_enabled bool = true, 0..=1 Flag UserSubnet Owner(0, 1), Frozen Free, ValueNotInBounds
        as "OwnerCutEnabled" "Whether the owner gets a cut of the subnet's alpha.";
    29 emission_enabled bool = true / false, 0..=1 Flag UserSubnet Root, Open Free, ValueNotInBounds
        as "SubnetEmissionEnabled" emits "SubnetEmissionEnabledSet"
        "Whether the subnet gets a share of each block's TAO emission.";
    30 subtoken_enabled bool = false, 0..=1 Flag Subnet Root, Frozen Free, ValueNotInBounds as "SubtokenEnabled"
        "Whether the subnet's token can be traded. Starting the subnet turns this on.";
    31 ema_price_halving u64 = 201_600, 0..=U64_MAX Blocks Subnet Root, Open Free, ValueNotInBounds
        as "EMAPriceHalvingBlocks"
        "The subnet age at which the moving price adapts at half its maximum speed. Older subnets adapt faster.";
    32 fee_rate u16 = 33, 0..=10_000 Part16 Subnet Root, Open Free, FeeRateTooHigh as "Swap.FeeRate"
        "The trading fee of the subnet's pool.";
    33 max_registrations_per_block u16 = 1, 0..=65_535 Count Subnet Root, Frozen Free, ValueNotInBounds
        as "MaxRegistrationsPerBlock"
        "Maximum registrations per block. Applies to root, to proof-of-work registrations, and to subnets whose \
         registration_rule is interval.";
    34 target_registrations u16 = 2, 0..=65_535 Count Subnet Root, Frozen Free, ValueNotInBounds
        as "TargetRegistrationsPerInterval" emits "RegistrationPerIntervalSet"
        "Target registrations per interval; the limit is triple that. Applies to root, and to subnets whose \
         registration_rule is interval.";
    35 rho u16 = 10, 0..=65_535 Count Subnet Owner(0, 65_535), Frozen Setting, ValueNotInBounds as "Rho"
        "The sigmoid steepness in an earlier version of Yuma consensus. It has no effect and is kept for tools.";
    36 activity_cutoff u16 = 5_000, 360..=65_535 Blocks Subnet Owner(360, 65_535), Frozen Setting, ValueNotInBounds
        as "ActivityCutoff" "The predecessor of activity_cutoff_factor. It has no effect and is kept for tools.";
    37 bonds_reset_enabled bool = false, 0..=1 Flag Subnet Owner(0, 1), Frozen Setting, ValueNotInBounds
        as "BondsResetOn" emits "BondsResetToggled"
        "Whether a miner can publish a ResetBonds commitment, which clears all bonds to that miner.";
    38 reveal_period u64 = 1, 1..=100 Epochs Subnet Owner(1, 100), Frozen Setting, ValueNotInBounds
        as "RevealPeriodEpochs" emits "CommitRevealPeriodsSet"
        "Epochs between committing weights and revealing them.";
    39 transfers_enabled bool = true, 0..=1 Flag Subnet Owner(0, 1), Frozen Setting, ValueNotInBounds
        as "TransferToggle" emits "TransferToggle"
        "Whether stake on this subnet can be transferred to another coldkey.";
    40 owner_cut_auto_lock bool = false, 0..=1 Flag UserSubnet Owner(0, 1), Frozen Free, ValueNotInBounds
        as "OwnerCutAutoLockEnabled" "Whether the owner's cut is locked as it is paid.";
    41 min_childkey_take u16 = 0, 0..=65_535 Part16 Subnet Owner(0, 65_535), Frozen Setting, InvalidValue
        as "MinChildkeyTakePerSubnet" emits "MinChildKeyTakePerSubnetSet"
        "The minimum childkey take on this subnet; between childkey_take_min and childkey_take_max.";
    42 root_claim_threshold u64 = 500_000, 0..=10_000_000 Alpha Subnet Owner(0, 10_000_000), Open Free,
        InvalidRootClaimThreshold "The minimum amount of root dividends that can be claimed.";
    43 mechanism_count u8 = 1, 1..=16 Count Subnet Owner(1, 16), Frozen Mechanisms, InvalidValue
        as "MechanismCountCurrent"
        "The number of mechanisms, up to max_mechanism_count. Multiplied by max_allowed_uids, it must not exceed 256.";
    44 initial_burn u64 = 100_000_000 / 1_000_000_000, 0..=ALL_RAO Rao Subnet Fixed, Open Free, ValueNotInBounds
        "The price of a registration when the subnet is created. It then adjusts automatically.";
    45 difficulty u64 = 10_000_000, 0..=U64_MAX Count Subnet Root, Frozen Free, ValueNotInBounds as "Difficulty"
        "The proof-of-work difficulty for registration. It adjusts to demand. Owners can set it since runtime 495.";
    46 min_difficulty u64 = 10_000_000, 0..=U64_MAX Count Subnet Root, Frozen Free, ValueNotInBounds as "MinDifficulty"
        "The minimum proof-of-work difficulty. Owners can set it since runtime 495.";
    47 max_difficulty u64 = 4_611_686_018_427_387_904, 0..=U64_MAX Count Subnet Owner(0, U64_MAX), Frozen Setting,
        ValueNotInBounds as "MaxDifficulty" "The maximum proof-of-work difficulty.";
    48 adjustment_interval u16 = 100, 0..=65_535 Blocks Subnet Root, Frozen Free, ValueNotInBounds
        as "AdjustmentInterval"
        "The number of blocks between adjustments to the registration price and difficulty; used only if \
         registration_rule is interval.";
    49 adjustment_alpha u64 = 0, 0..=U64_MAX Part64 Subnet Owner(0, U64_MAX), Frozen Setting, ValueNotInBounds
        as "AdjustmentAlpha"
        "The weight of the old registration price in each adjustment; used only if registration_rule is interval.";
    50 validator_prune_len u64 = 1, 1..=1 Blocks Subnet Constant, Open Free, ValueNotInBounds as "ValidatorPruneLen"
        "A leftover from an earlier version of Yuma consensus. It has no effect.";
    51 scaling_law_power u16 = 50, 50..=50 Hundredths Subnet Constant, Open Free, ValueNotInBounds as "ScalingLawPower"
        "A leftover from an earlier version of Yuma consensus. It has no effect.";
    52 max_weight_limit u16 = 65_535, 65_535..=65_535 Part16 Subnet Constant, Open Free, ValueNotInBounds
        as "MaxWeightsLimit" "The maximum share of a validator's weights that one neuron can get; always 100 %.";
    53 registration_rule u8 = 0, 0..=(Registration::LAST) RegistrationRule UserSubnet Root, Open Free, ValueNotInBounds
        "How the registration price adjusts: half_life, or interval (Bittensor's rule until January 2026).";

    /// The parameters of the whole network.
    struct NetworkParams NETWORK
    1_001 tao_weight u64 = 971_718_665_099_567_868, 0..=U64_MAX Part64 Network Fixed, Open Free, ValueNotInBounds
        as "TaoWeight" "The stake weight of one TAO on root, relative to one alpha.";
    1_002 subnet_owner_cut u16 = 11_796, 0..=65_535 Part16 Network Root, Open Free, ValueNotInBounds as "SubnetOwnerCut"
        "The owner's share of a subnet's alpha emission.";
    1_003 max_delegate_take u16 = 11_796, 0..=65_535 Part16 Network Root, Open Free, ValueNotInBounds
        as "MaxDelegateTake"
        "The highest take (share of dividends) that a validator can set. The default take is 11,796 (18 %).";
    1_004 subnet_moving_alpha u64 = 12_885, 0..=4_294_967_296 Fixed32 Network Root, Open Free, ValueNotInBounds
        as "SubnetMovingAlpha"
        "The smoothing factor per block for a subnet's moving price. Young subnets use a lower factor.";
    1_005 max_epochs_per_block u8 = 2, 1..=255 Count Network Root, Open Free, ValueNotInBounds as "MaxEpochsPerBlock"
        "How many epochs may run in a block; the others are deferred.";
    1_006 admin_freeze_window u16 = 10, 0..=65_535 Blocks Network Root, Open Free, ValueNotInBounds
        as "AdminFreezeWindow" "A subnet's parameters are frozen for this many blocks before each epoch.";
    1_007 owner_hyperparam_rate_limit u16 = 2, 0..=65_535 Count Network Root, Open Free, ValueNotInBounds
        as "OwnerHyperparamRateLimit" "How many tempos an owner must wait between changes to the same parameter.";
    1_008 stake_threshold u64 = 0, 0..=U64_MAX Alpha Network Root, Open Free, ValueNotInBounds as "StakeThreshold"
        "The minimum stake weight for setting weights: alpha, plus TAO on root times tao_weight. To set children, a \
         hotkey's stake must be worth this much TAO.";
    1_009 nominator_min_required_stake u64 = 0, 0..=U64_MAX Millionths Network Root, Open Free, ValueNotInBounds
        as "NominatorMinRequiredStake"
        "The minimum value of a nomination, in millionths of min_stake. Smaller ones are unstaked.";
    1_010 min_stake u64 = 2_000_000, 0..=U64_MAX Rao Network Fixed, Open Free, ValueNotInBounds
        "The minimum amount that can be staked at once.";
    1_011 subnet_limit u16 = 128, 0..=4_095 Count Network Root, Open Free, ValueNotInBounds as "SubnetLimit"
        "The maximum number of subnets, excluding root.";
    1_012 network_rate_limit u64 = 7_200, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "NetworkRateLimit" "The minimum number of blocks between two subnet creations.";
    1_013 network_min_lock u64 = 1_000_000_000_000, 0..=ALL_RAO Rao Network Root, Open Free, ValueNotInBounds
        as "NetworkMinLockCost" emits "NetworkMinLockCostSet" "The minimum lock cost of a subnet.";
    1_014 lock_reduction_interval u64 = 100_800, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "NetworkLockReductionInterval" emits "NetworkLockCostReductionIntervalSet"
        "The decay period of the subnet lock cost. In each period, it drops by the amount paid for the last subnet.";
    1_015 network_immunity_period u64 = 1_296_000, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "NetworkImmunityPeriod" "How many blocks a new subnet is protected from being replaced.";
    1_016 start_call_delay u64 = 0, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds as "StartCallDelay"
        "How many blocks an owner must wait after creating a subnet before starting it.";
    1_017 min_delegate_take u16 = 0, 0..=65_535 Part16 Network Root, Open Free, ValueNotInBounds as "MinDelegateTake"
        "The lowest take (share of dividends) that a validator can set.";
    1_018 childkey_take_min u16 = 0, 0..=65_535 Part16 Network Root, Open Free, ValueNotInBounds as "MinChildkeyTake"
        emits "MinChildKeyTakeSet" "The minimum childkey take. A subnet may set a higher minimum.";
    1_019 childkey_take_max u16 = 11_796, 0..=65_535 Part16 Network Root, Open Free, ValueNotInBounds
        as "MaxChildkeyTake" emits "MaxChildKeyTakeSet" "The maximum childkey take.";
    1_020 ck_burn u64 = 0, 0..=U64_MAX Part64 Network Root, Open Free, ValueNotInBounds as "CKBurn"
        "The part of a parent hotkey's dividend that is recycled if the child hotkey has a different owner.";
    1_021 existential_deposit u64 = 500, 500..=500 Rao Network Constant, Open Free, ValueNotInBounds
        "The minimum balance. An account that falls below it is removed, and its remaining TAO is destroyed.";
    1_022 tx_rate_limit u64 = 1_000, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds as "TxRateLimit"
        "How many blocks a coldkey must wait between hotkey swaps.";
    1_023 tx_delegate_take_rate_limit u64 = 216_000, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "TxDelegateTakeRateLimit" "How many blocks a hotkey must wait between increases to its delegate take.";
    1_024 tx_childkey_take_rate_limit u64 = 216_000, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "TxChildkeyTakeRateLimit" emits "TxChildKeyTakeRateLimitSet"
        "How many blocks a hotkey must wait between increases to its childkey take.";
    1_025 pending_childkey_cooldown u64 = 7_200, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "PendingChildKeyCooldown" "How many blocks it takes for a change to child hotkeys to take effect.";
    1_026 num_root_claims u64 = 5, 0..=50 Count Network Root, Open Free, InvalidNumRootClaim as "NumRootClaim"
        "The maximum number of automatic root claims per block.";
    1_027 unlock_rate u64 = 934_866, 1..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds as "UnlockRate"
        "The decay time constant for stake locks. Perpetual locks do not decay.";
    1_028 maturity_rate u64 = 934_866, 1..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds as "MaturityRate"
        "The time constant for locked stake to gain conviction; higher is slower.";
    1_029 coldkey_swap_delay u64 = 36_000, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "ColdkeySwapAnnouncementDelay" emits "ColdkeySwapAnnouncementDelaySet"
        "How many blocks must pass before an announced coldkey swap or a looser spending limit can take effect.";
    1_030 coldkey_swap_reannounce_delay u64 = 7_200, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "ColdkeySwapReannouncementDelay" emits "ColdkeySwapReannouncementDelaySet"
        "How long a coldkey must wait to announce another swap, counted from the end of coldkey_swap_delay.";
    1_031 key_swap_cost u64 = 100_000_000, 0..=ALL_RAO Rao Network Fixed, Open Free, ValueNotInBounds
        "What it costs to swap a coldkey, or a hotkey on all subnets.";
    1_032 key_swap_on_subnet_cost u64 = 1_000_000, 0..=ALL_RAO Rao Network Fixed, Open Free, ValueNotInBounds
        "What it costs to swap a hotkey on one subnet.";
    1_033 hotkey_swap_interval u64 = 7_200, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "How many blocks a coldkey must wait between hotkey swaps on the same subnet.";
    1_034 set_children_rate_limit u64 = 150, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "How many blocks a hotkey must wait between changes to its children on a subnet.";
    1_035 owner_hotkey_rate_limit u64 = 50_400, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "The minimum number of blocks between changes to a subnet's owner hotkey.";
    1_036 trim_rate_limit u64 = 216_000, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "How many blocks an owner must wait before trimming the subnet's neurons again.";
    1_037 flow_cutoff i128 = 0,
        -387_381_625_547_900_583_936_000_000_000_000_000..=387_381_625_547_900_583_936_000_000_000_000_000
        Fixed64 Network Root, Open Free, ValueNotInBounds as "TaoFlowCutoff"
        "A subnet gets no TAO unless its net flow in RAO exceeds this; used only if share_rule is flow.";
    1_038 flow_exponent u128 = 18_446_744_073_709_551_616,
        18_446_744_073_709_551_616..=36_893_488_147_419_103_232 Fixed64 Network Root, Open Free, InvalidValue
        as "FlowNormExponent"
        "The power to which subnets' net TAO flows are raised; used only if share_rule is flow.";
    1_039 flow_smoothing u64 = 29_597_889_189_277, 0..=U64_MAX Part63 Network Root, Open Free, ValueNotInBounds
        as "FlowEmaSmoothingFactor"
        "The smoothing factor per block for the moving averages of TAO flows; used only if share_rule is flow.";
    1_040 net_flow_enabled bool = true, 0..=1 Flag Network Root, Open Free, ValueNotInBounds as "NetTaoFlowEnabled"
        "Whether the protocol's TAO inflow is subtracted from a subnet's flow; used only if share_rule is flow.";
    1_041 network_registration_start_block u64 = 0, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "NetworkRegistrationStartBlock" "The first block in which users may create subnets.";
    1_042 commitment_space u32 = 3_100, 0..=4_294_967_295 Count Network Root, Open Free, ValueNotInBounds
        as "Commitments.MaxSpace" emits "MaxSpaceSet"
        "How many bytes of commitments a hotkey can publish per subnet and epoch.";
    1_050 share_rule u8 = 0, 0..=(Share::LAST) ShareRule Network Root, Open Free, ValueNotInBounds
        "How TAO emission is split among subnets: price_and_miners, price (the default under runtime 608) or flow.";
    1_051 injection_rule u8 = 0, 0..=(Injection::LAST) InjectionRule Network Root, Open Free, ValueNotInBounds
        "The rule that caps the alpha injected into a subnet's pool: root_proportion (current), \
         block_emission (2025) or alpha_emission (2025/26).";
    1_052 pow_registration bool = false, 0..=1 Flag Network Root, Open Free, ValueNotInBounds
        "Whether neurons can register by proof of work on subnets whose registration_rule is interval.";
    1_053 payout_rule u8 = 0, 0..=(Payout::LAST) PayoutRule Network Root, Open Free, ValueNotInBounds
        "How dividends and dissolved subnets are paid out: exact (like subtensor) or fair (with its flaws fixed).";
    1_054 exact_lock_sums bool = false, 0..=1 Flag Network Root, Open Free, ValueNotInBounds
        "Whether lock totals are exact, as they are under runtime 608. Inexact ones let attackers erase conviction.";
    1_060 era_length u64 = 7_200, 1..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        "The length of an era. The next era's authorities are chosen in the last block of each era.";
    1_061 max_authorities u16 = 64, 1..=128 Count Network Root, Open Free, ValueNotInBounds
        "The maximum number of authorities that are elected in stake mode.";
    1_062 min_authorities u16 = 4, 1..=128 Count Network Root, Open Free, ValueNotInBounds
        "The minimum number of candidates in an authority election. Four authorities can tolerate one failure.";
    1_063 authority_min_stake u64 = 1_000_000_000_000, 1..=ALL_RAO Rao Network Root, Open Free, ValueNotInBounds
        "The minimum root stake required to stand for election as an authority.";
    1_064 jail_blocks u64 = 7_200, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        "The minimum number of blocks that an authority stays jailed.";
    1_065 max_missed_slots u32 = 0, 0..=4_294_967_295 Count Network Root, Open Free, ValueNotInBounds
        "An authority is jailed after it misses this many slots in a row; 0 turns this off.";
    1_066 jail_burn_share u16 = 0, 0..=65_535 Part16 Network Fixed, Open Free, ValueNotInBounds
        "The fraction of the owner's own root stake that is slashed if its authority double-signs. Applies \
         only in stake mode.";
    1_070 voting_period u64 = 50_400, 1..=2_628_000 Blocks Network Root, Open Free, ValueNotInBounds
        "Blocks between opening a proposal and its first vote tally.";
    1_071 enactment_period u64 = 14_400, 1..=2_628_000 Blocks Network Root, Open Free, ValueNotInBounds
        "Blocks between the first and second vote tallies. A proposal that passes both is executed.";
    1_072 proposal_deposit u64 = 10_000_000_000, 500..=10_000_000_000_000 Rao Network Root, Open Free, ValueNotInBounds
        "The deposit required to open a proposal. It is forfeited if turnout is below 10 %.";
    1_073 guardian_term u64 = 2_628_000, 0..=2_628_000 Blocks Network Root, Open Free, ValueNotInBounds
        "The length of a guardian's term. The guardian can veto proposals and enter safe mode.";
    1_074 safe_mode_duration u64 = 7_200, 1..=216_000 Blocks Network Root, Open Free, ValueNotInBounds
        "Blocks until safe mode ends automatically.";
    1_075 guard_period u64 = 7_200, 1..=2_628_000 Blocks Network Fixed, Open Free, ValueNotInBounds
        "The number of blocks that count as one day for a coldkey's daily spending limit.";

    /// The parameters of one subnet that were added after version 0.1.0.
    #[non_exhaustive]
    struct AddedSubnetParams ADDED_SUBNET
    54 max_timelocked_commits u8 = 10, 0..=255 Count Subnet Root, Open Free, ValueNotInBounds
        as "MaxTimelockedCommitsPerHotkey"
        "How many timelocked weight commits a hotkey can make per mechanism and epoch.";
    57 voting_power_ema_alpha u64 = 3_570_000_000_000_000, 0..=1_000_000_000_000_000_000 Count Subnet Root, Open Free,
        InvalidVotingPowerEmaAlpha as "VotingPowerEmaAlpha"
        "The smoothing factor per epoch for voting power, a moving average of stake; 10^18 disables smoothing.";
    60 split_burn u64 = 0, 0..=U64_MAX Part64 UserSubnet Fixed, Open Free, ValueNotInBounds
        if owner_split "The share of alpha emission that is burned. Set it with `taonet subnets set-split`.";
    61 split_recycle u64 = 0, 0..=U64_MAX Part64 UserSubnet Fixed, Open Free, ValueNotInBounds
        if owner_split "The share of alpha emission that is recycled. Set it with `taonet subnets set-split`.";
    62 split_owner u64 = 3_320_329_489_486_196_244, 0..=6_087_425_544_324_152_032 Part64 UserSubnet Fixed, Open Free,
        ValueNotInBounds if owner_split
        "The owner's share of alpha emission. Set it with `taonet subnets set-split`.";
    63 split_validator u64 = 7_563_207_292_111_677_685, 1..=9_223_372_036_854_775_807 Part64 UserSubnet Fixed,
        Open Free, ValueNotInBounds if owner_split
        "The share of alpha emission for validators and root. Miners get what remains after all other shares.";
    65 epoch_consensus u8 = 0, 0..=(EpochConsensus::LAST) EpochConsensus UserSubnet Owner(0, EpochConsensus::LAST),
        Frozen Setting, ValueNotInBounds as "SubnetEpochConsensus" if null_consensus
        "Whose weights determine miner rewards: yuma (all validators) or null (only the validator with the \
         most stake).";
    66 collateral_lock_share u16 = 0, 0..=62_258 Part16 UserSubnet Owner(0, 62_258), Frozen Setting,
        CollateralLockShareTooHigh as "CollateralLockShare" if collateral
        "The part of a registration's price that is locked as the miner's collateral.";
    67 collateral_drain_ratio u128 = 18_446_744_073_709_551_616,
        1..=184_467_440_737_095_516_160 Fixed64 UserSubnet Owner(1, 184_467_440_737_095_516_160), Frozen Setting,
        CollateralDrainRatioOutOfBounds as "CollateralDrainRatio" if collateral
        "How much collateral is released per alpha earned. A miner's rate is fixed when it registers.";
    68 pow_registration_allowed bool = false, 0..=1 Flag UserSubnet Owner(0, 1), Frozen Setting, ValueNotInBounds
        as "NetworkPowRegistrationAllowed" emits "PowRegistrationAllowed" if work_registration
        "Whether a coldkey can register a hotkey by proof of work, without any TAO.";
    69 liquid_alpha_consensus_mode u8 = 2, 0..=(LiquidConsensus::LAST) LiquidConsensus Subnet Owner(0, 2),
        Frozen Setting, ValueNotInBounds as "LiquidAlphaConsensusMode" if liquid_alpha_modes
        "The consensus that liquid alpha uses: current, previous, or auto (previous if bonds_penalty is 100 %).";

    /// The parameters of the whole network that were added after version 0.1.0.
    #[non_exhaustive]
    struct AddedNetworkParams ADDED_NETWORK
    1_080 evm_chain_id u64 = 0, 0..=U64_MAX Count Network Root, Open Free, ValueNotInBounds
        "The chain id for Ethereum transactions; 0 uses the id from the genesis.";
    1_081 evm_whitelist_disabled bool = true, 1..=1 Flag Network Root, Open Free, ValueNotInBounds
        "Whether anyone can deploy contracts; always on.";
    1_082 runtime u16 = 425, 425..=608 Count Network Fixed, Open Free, ValueNotInBounds
        "The version of Bittensor's rules that this network follows.";
    1_083 all_precompiles bool = false, 0..=1 Flag Network Root, Open Free, ValueNotInBounds
        "Whether contracts under runtime 425 can call all precompile functions, instead of only 88.";
    1_084 mechanisms_rate_limit u64 = 7_200, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "How many blocks an owner must wait between changes to the number of mechanisms or their emission split.";
    1_085 loopback_axons bool = true, 0..=1 Flag Network Fixed, Open Free, ValueNotInBounds
        "Whether axons can use 127.0.0.1 or ::1. Applies only to development networks.";
    1_090 evm_key_rate_limit u64 = 7_200, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "How many blocks a neuron must wait before associating another Ethereum address.";
    1_095 public_timelocks bool = false, 0..=1 Flag Network Fixed, Open Free, ValueNotInBounds
        "Whether timelocks for the public drand beacon are accepted, even though this network cannot decrypt them.";
    1_096 wrapped_balances bool = false, 0..=1 Flag Network Fixed, Open Free, ValueNotInBounds
        "Has no effect, but a stored genesis may name it. The runtime decides the type of a balance.";
    1_100 emission_bar_rank u16 = 32, 0..=65_535 Count Network Root, Open Free, ValueNotInBounds as "EmissionBarRank"
        if emission_gate
        "Sets the emission gate's bar (threshold) to the share of the subnet with this rank; 0 uses \
         emission_bar_quantile instead.";
    1_101 emission_bar_quantile u128 = 11_252_513_884_962_826_240, 1..=U64_MAX Fixed64 Network Root, Open Free,
        InvalidValue as "EmissionBarQuantile" if emission_gate
        "The combined share of the subnets at or above the emission gate's bar; used only if emission_bar_rank is 0.";
    1_102 emission_gate_exponent u128 = 55_340_232_221_128_654_848,
        18_446_744_073_709_551_616..=147_573_952_589_676_412_928 Fixed64 Network Root, Open Free, InvalidValue
        as "EmissionGateExponent" if emission_gate
        "How sharply the emission gate reduces the emission of subnets below its bar (threshold).";
    1_103 max_mechanism_count u8 = 2, 1..=16 Count Network Root, Open Free, InvalidValue as "MaxMechanismCount"
        "The maximum number of mechanisms per subnet.";
    1_104 split_rate_limit u64 = 360, 0..=U64_MAX Blocks Network Root, Open Free, ValueNotInBounds
        as "SubnetEmissionWeightsRateLimit" if owner_split
        "How many blocks an owner must wait between changes to how the subnet's alpha is split.";
    1_105 takeover_age u64 = 2_629_800, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "How old a subnet must be before it can be taken over through conviction (locked stake).";
    1_106 restrict_dev bool = false, 0..=1 Flag Network Fixed, Open Free, ValueNotInBounds
        "Whether to limit development calls to governance, and disable time controls, reverts and fault injection.";
    1_107 sdk_reveal_timing bool = false, 0..=1 Flag Network Fixed, Open Free, ValueNotInBounds
        "Whether taonet's committed weights count when the SDK's do, not an epoch earlier.";
    1_108 pool_claim_block u64 = 0, 0..=U64_MAX Blocks Network Fixed, Open Free, ValueNotInBounds
        "In a dissolution, the pool's alpha has a claim only if the subnet was created after this block.";
    1_110 flow_price_maturity_lambda u128 = 0, 0..=18_446_744_073_709_551_616_000 Fixed64 Network Root, Open Free,
        ValueNotInBounds as "FlowPriceMaturityLambda" since SharesByPool
        "How much the TAO that has recently entered a pool lowers its subnet's share of the emission; 0 is off.";
    1_111 flow_price_liquidity_k u64 = 0, 0..=U64_MAX Rao Network Root, Open Free, ValueNotInBounds
        as "FlowPriceLiquidityK" since SharesByPool
        "The TAO reserve at which a subnet's moving price counts half for its share of the emission; 0 is off.";
    1_112 pool_liquidity_tax_bps u16 = 0, 0..=5_000 Count Network Root, Open Free, InvalidPoolLiquidityTaxBps
        as "PoolLiquidityTaxBps" since PoolTax
        "The part of both reserves that every pool loses in a year, in hundredths of a percent.";
    1_113 tao_removal_mode u8 = 0, 0..=(Removal::LAST) RemovalRule Network Root, Open Free, ValueNotInBounds
        as "RemovalMode" since BurnedTao
        "What becomes of destroyed TAO: burn (it still counts as issued) or recycle (it can be emitted again).";
}

impl NetworkParams {
    /// The minimum value of a nomination, in RAO.
    pub(crate) fn min_nomination(&self) -> u64 {
        let product = u128::from(self.min_stake) * u128::from(self.nominator_min_required_stake);
        u64::try_from(product / 1_000_000).unwrap_or(u64::MAX)
    }

    /// The rule that `payout_rule` selects.
    pub const fn payout(&self) -> Payout {
        Payout::from_number(self.payout_rule)
    }
}

impl SubnetParams {
    /// Whether the price of a registration is adjusted once per interval.
    pub const fn uses_intervals(&self) -> bool {
        Registration::from_number(self.registration_rule).uses_intervals()
    }

    /// The values of the root network at genesis.
    pub const ROOT: SubnetParams = SubnetParams {
        tempo: 100,
        max_allowed_uids: 64,
        subtoken_enabled: true,
        target_registrations: 1,
        ..SubnetParams::DEFAULT
    };
}

/// Converts between the stored type of a parameter and the `i128` that calls and tools use.
trait Stored: Sized {
    fn to_common(self) -> i128;
    /// The value; `None` if it does not fit the type.
    fn from_common(value: i128) -> Option<Self>;
}

macro_rules! stored {
    ($($integer:ty),*) => {$(
        impl Stored for $integer {
            fn to_common(self) -> i128 {
                i128::try_from(self).unwrap_or(i128::MAX)
            }
            fn from_common(value: i128) -> Option<Self> {
                value.try_into().ok()
            }
        }
    )*};
}
stored!(u8, u16, u32, u64, u128, i16, i128);

impl Stored for bool {
    fn to_common(self) -> i128 {
        i128::from(self)
    }
    fn from_common(value: i128) -> Option<bool> {
        match value {
            0 => Some(false),
            1 => Some(true),
            _ => None,
        }
    }
}
