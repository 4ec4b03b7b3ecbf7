//! The inputs, outputs and intermediate results of an epoch (yuma.md sections 3 to 8).

use borsh::{BorshDeserialize, BorshSerialize};

use super::Rows;
use crate::{
    emission::split::apportion,
    fixed::{I32F32, I64F64},
};

/// The parameters that an epoch needs. `stake_threshold` and `tao_weight` are global; the others belong to one subnet.
///
/// Any value is accepted. The chain is responsible for checking ranges and permissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Params {
    /// Blocks between two epochs.
    pub tempo: u16,
    /// How long a validator may go without setting weights before it is inactive, in thousandths of a tempo.
    pub activity_cutoff_factor: u32,
    /// The share of stake that must support a weight, in 65,535ths.
    pub kappa: u16,
    /// The number of validator permits.
    pub max_allowed_validators: u16,
    /// The part of the old bonds that each epoch keeps, in millionths; at most 1,000,000.
    pub bonds_moving_average: u64,
    /// How strongly weights above the consensus are reduced before bonds are made from them, in 65,535ths. At 0 they
    /// are not reduced, and at 65,535 they are clipped to the consensus.
    pub bonds_penalty: u16,
    /// The formula for bonds: `false` for relative bonds, which sum to 1 for each miner, and `true` for the absolute
    /// bonds of Yuma 3, which follow the weights.
    pub yuma3: bool,
    /// Whether each validator-miner pair has its own *liquid rate*: the rate at which the bond moves toward the weight.
    /// This has an effect only with `yuma3`.
    pub liquid_alpha: bool,
    /// The lowest liquid rate, in 65,535ths.
    pub alpha_low: u16,
    /// The highest liquid rate, in 65,535ths.
    pub alpha_high: u16,
    /// The steepness of the sigmoid that determines the liquid rate, in hundredths. The sigmoid's input is
    /// `weight - consensus` for a growing bond, and `bond - weight` for a shrinking bond.
    pub alpha_sigmoid_steepness: i16,
    /// Whether weights are committed first and revealed later.
    pub commit_reveal: bool,
    /// The minimum stake weight, in RAO. A lower stake weight counts as zero, except for the subnet owner.
    pub stake_threshold: u64,
    /// The weight of root stake (TAO) relative to alpha stake. `u64::MAX` means that one TAO counts as one alpha.
    pub tao_weight: u64,
}

impl Default for Params {
    /// The specification's defaults. The chain uses other defaults for a new subnet: 64 permits and absolute bonds.
    fn default() -> Self {
        Self {
            tempo: 360,
            activity_cutoff_factor: 13_889,
            kappa: 32_767,
            max_allowed_validators: 128,
            bonds_moving_average: 900_000,
            bonds_penalty: u16::MAX,
            yuma3: false,
            liquid_alpha: false,
            alpha_low: 45_875,
            alpha_high: 58_982,
            alpha_sigmoid_steepness: 1_000,
            commit_reveal: true,
            stake_threshold: 0,
            tao_weight: 971_718_665_099_567_868,
        }
    }
}

/// A stored sparse row: pairs of UID and value in the order of their submission, including explicit zeros.
///
/// A UID occurs at most once. Pairs with a UID outside the subnet are ignored.
pub type Row = Vec<(u16, u16)>;

/// The state that all mechanisms of a subnet share. The UID of a neuron is its index.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subnet {
    /// The parameters.
    pub params: Params,
    /// The UID of the subnet owner's hotkey, if it is registered.
    pub owner_uid: Option<u16>,
    /// The block of the previous epoch; 0 if there was none.
    pub last_step_block: u64,
    /// One entry per UID.
    pub neurons: Vec<Neuron>,
}

impl Subnet {
    /// Whether `uid` is the subnet owner's.
    pub(super) fn is_owner(&self, uid: usize) -> bool {
        self.owner_uid.map(usize::from) == Some(uid)
    }
}

/// The part of a neuron's state that is the same in all mechanisms of a subnet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neuron {
    /// Alpha on this subnet after inheritance between parent and child keys, in RAO.
    pub alpha_stake: u64,
    /// TAO on the root network after inheritance, in RAO.
    pub tao_stake: u64,
    /// The block in which the current holder of this UID registered.
    pub registered_at: u64,
    /// Whether the previous epoch gave the neuron a validator permit.
    pub validator_permit: bool,
}

/// The weights and bonds of one neuron in one mechanism.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Ballot {
    /// The block in which the weights were last set or, with commit-reveal, committed.
    pub last_update: u64,
    /// The block of the oldest commit that is neither revealed nor expired ([`super::submission::oldest_open_commit`]).
    pub oldest_commit: Option<u64>,
    /// The weights.
    pub weights: Row,
    /// The bonds. An epoch reads them, and overwrites them with the new bonds.
    pub bonds: Row,
}

/// Everything that an epoch stores or pays, except the bonds; one element per UID.
///
/// Proportions are in 65,535ths, truncated. Three of subtensor's outputs have no field here. Rank equals `incentive`.
/// Trust and the pruning score are not computed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// Whether the neuron has set weights recently enough to vote.
    pub active: Vec<bool>,
    /// The stake weight in whole RAO, before `stake_threshold` is applied.
    pub stake: Vec<u64>,
    /// The share of all stake weight, after `stake_threshold` is applied.
    pub stake_weight: Vec<u16>,
    /// The highest weight that sufficient stake supports.
    pub consensus: Vec<u16>,
    /// The share of the miners' payment.
    pub incentive: Vec<u16>,
    /// The same with all its fraction bits, by which a budget for miners is divided.
    pub exact_incentive: Vec<I32F32>,
    /// The share of the validators' payment.
    pub dividends: Vec<u16>,
    /// The sum of a validator's weights after they are clipped to the consensus.
    pub validator_trust: Vec<u16>,
    /// Whether the neuron has a validator permit from now on.
    pub validator_permit: Vec<bool>,
    /// Both payments together, in RAO. Neurons with the lowest value are replaced first.
    pub emission: Vec<u64>,
    /// The payment for incentive, in RAO.
    pub server_emission: Vec<u64>,
    /// The payment for dividends, in RAO.
    pub validator_emission: Vec<u64>,
}

impl Output {
    /// Divides the miners' `budget` by incentive, to the last unit. All get 0 if nobody has an incentive.
    pub fn miner_payments(&self, budget: u64) -> Vec<u64> {
        let shares = self.exact_incentive.iter().map(|share| share.to_bits().unsigned_abs().into());
        apportion(budget, &Vec::from_iter(shares))
    }
}

/// Declares the steps with their names in traces and golden vectors.
macro_rules! steps {
    ($($(#[$doc:meta])* $step:ident = $name:literal,)*) => {
        /// The intermediate results of an epoch, in order. Labels such as E2 and 7.1 refer to steps and sections of
        /// yuma.md.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Step {
            $($(#[$doc])* $step,)*
        }

        impl Step {
            /// The name of this result in traces and golden vectors.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$step => $name,)*
                }
            }
        }
    };
}

steps! {
    /// Vector: every neuron's share of the stake weight (E2).
    Stake = "stake",
    /// Vector S: active stake, normalized (E4).
    ActiveStake = "active_stake",
    /// Rows: the stored weights as integers, after masking (E5.3). Masking removes self-weights and the weights of
    /// neurons without a permit. It also removes weights that are older than their target's registration.
    WeightsMasked = "weights_masked",
    /// Rows W: the masked weights, normalized (E5.5).
    WeightsNorm = "weights_norm",
    /// Scalar: the share of stake that must support a weight (E6).
    Kappa = "kappa",
    /// Vector C: the supported weight of each neuron (E6).
    Consensus = "consensus",
    /// Rows: W clipped at C (E7).
    WeightsClipped = "weights_clipped",
    /// Vector: row sums of the clipped weights (E7).
    ValidatorTrust = "validator_trust",
    /// Vector R: stake-weighted column sums of the clipped weights (E8).
    RanksRaw = "ranks_raw",
    /// Vector I: R normalized (E8).
    Incentive = "incentive",
    /// Scalar: the penalty for exceeding the consensus (E9).
    BondsPenalty = "bonds_penalty",
    /// Rows V: the weights from which bonds are made (E9).
    WeightsForBonds = "weights_for_bonds",
    /// Scalar: the rate of the bonds' moving average (7.1). It is reported even if liquid alpha replaces it.
    BondsAlpha = "bonds_alpha",
    /// Rows, for relative bonds: the stored bonds as integers, without the bonds to replaced neurons (7.1).
    BondsPrevRaw = "bonds_prev_raw",
    /// Rows B: old bonds, normalized by column (relative bonds) or as proportions (absolute bonds).
    BondsPrev = "bonds_prev",
    /// Rows, for relative bonds: V weighted by stake (7.2).
    BondsDelta = "bonds_delta",
    /// Rows, for relative bonds: V weighted by stake, then normalized by column.
    BondsDeltaNorm = "bonds_delta_norm",
    /// Rows: the liquid rate of each entry of V (7.4).
    Alphas = "alphas",
    /// Rows E, for absolute bonds: the new bonds (7.3).
    BondsEma = "bonds_ema",
    /// Rows: the new bonds normalized by column.
    BondsEmaNorm = "bonds_ema_norm",
    /// Vector Q, for absolute bonds: the value of each validator's bonds (7.3).
    BondsTimesIncentive = "bonds_times_incentive",
    /// Vector D: the validators' shares (7.2, 7.3).
    Dividends = "dividends",
    /// Vector: each neuron's share of the emission as a miner (section 8).
    ServerShare = "server_share",
    /// Vector: each neuron's share of the emission as a validator.
    ValidatorShare = "validator_share",
    /// Vector: each neuron's share of the emission in total.
    CombinedShare = "combined_share",
}

/// Receives the intermediate results of an epoch. By default, all methods do nothing.
pub trait Trace {
    /// Whether the epoch builds the matrices that only a trace needs.
    fn is_enabled(&self) -> bool {
        true
    }

    /// One number.
    fn scalar(&mut self, _step: Step, _value: I32F32) {}

    /// One number per UID.
    fn vector(&mut self, _step: Step, _values: &[I32F32]) {}

    /// A sparse matrix with one row per UID.
    fn rows(&mut self, _step: Step, _rows: &Rows) {}

    /// The stake weight of each UID in alpha, after `stake_threshold` is applied (section 4).
    fn stake_totals(&mut self, _totals: &[I64F64]) {}
}

/// The trace that records nothing.
impl Trace for () {
    fn is_enabled(&self) -> bool {
        false
    }
}
