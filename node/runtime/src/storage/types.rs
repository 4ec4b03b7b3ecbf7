//! Values of the storage, with the names and the order that their fields have in subtensor. The values of the pallet
//! `Taonet` use the names of the gRPC API.
//!
//! The readers in `items.rs` convert the chain's own types into these when a client reads a value. None of them is
//! stored. Their names, fields and variants go into the metadata, and fields and variants are encoded by position, so
//! a change needs a new `SPEC_VERSION`. A row of `public_types!` begins with the type's module path in subtensor.

use taonet_chain::{
    AccountId, Call,
    call::SubnetIdentity,
    extrinsic::{
        codec::{self, Encode},
        scale_info::{self, TypeInfo},
        types::{BoundedVec, CommitmentInfo, Data, FixedU128, SubnetIdentityV3, public::GrandpaPublic},
    },
    ledger::{
        governance::{self, HOLDERS},
        guards::{self, GuardTerms},
        identities::Commitment,
        neurons::Certificate,
        proposals,
    },
    public_types,
};
use taonet_node::substrate::{BlockState, arguments};
use taonet_subnets::{amount::Tao, locks::Lock};

public_types! {
    "frame_system" struct AccountInfo<Nonce = u32, AccountData = AccountData> {
        nonce: u32, consumers: u32, providers: u32, sufficients: u32, data: AccountData
    }
    "pallet_balances::types" struct AccountData<Balance = u64> {
        free: u64, reserved: u64, frozen: u64, flags: ExtraFlags
    }
    "pallet_balances::types" struct ExtraFlags(u128)
    "sp_runtime::generic::digest" struct Digest { logs: Vec<DigestItem> }
    "sp_runtime::generic::digest" enum DigestItem {
        PreRuntime([u8; 4], Vec<u8>) = 6, Consensus([u8; 4], Vec<u8>) = 4, Seal([u8; 4], Vec<u8>) = 5,
        Other(Vec<u8>) = 0, RuntimeEnvironmentUpdated = 8
    }
    "bounded_collections::weak_bounded_vec" struct Voters as WeakBoundedVec<T = (GrandpaPublic, u64)>(
        Vec<(GrandpaPublic, u64)>
    )
    "pallet_subtensor::pallet" struct NeuronCertificate { public_key: BoundedVec<u8>, algorithm: u8 }
    "pallet_subtensor::staking::lock" struct LockState { locked_mass: u64, conviction: FixedU128, last_update: u64 }
    "pallet_subtensor::coinbase::credited_flow" struct Unmatured {
        last: (FixedU128, FixedU128), withheld: FixedU128, covers: FixedU128, new_covers: u64
    }
    // A commitment. On this network its deposit is always 0.
    "pallet_commitments::types" struct Registration<Balance = u64, BlockNumber = u32> {
        deposit: u64, block: u32, info: CommitmentInfo
    }
    // The weight of TAO in a pool, in units of 10^-18.
    "pallet_subtensor_swap::pallet::balancer" struct Balancer { quote: u64 }
    "share_pool" struct SafeFloat { mantissa: u128, exponent: i64 }
    "pallet_commitments::types" struct UsageTracker { last_epoch: u64, used_space: u64 }
    "pallet_subtensor" enum RateLimitKey<AccountId = AccountId> {
        SetSNOwnerHotkey(u16), OwnerHyperparamUpdate(u16, Hyperparameter), NetworkLastRegistered,
        LastTxBlock(AccountId), LastTxBlockChildKeyTake(AccountId), LastTxBlockDelegateTake(AccountId),
        AddStakeBurn(u16)
    }
    "pallet_subtensor::utils::rate_limiting" enum Hyperparameter {
        Unknown, ServingRateLimit, MaxDifficulty, AdjustmentAlpha, MaxWeightLimit, ImmunityPeriod, MinAllowedWeights,
        Kappa, Rho, ActivityCutoff, PowRegistrationAllowed, MinBurn, MaxBurn, BondsMovingAverage, BondsPenalty,
        CommitRevealEnabled, LiquidAlphaEnabled, AlphaValues, WeightCommitInterval, TransferEnabled,
        AlphaSigmoidSteepness, Yuma3Enabled, BondsResetEnabled, ImmuneNeuronLimit, RecycleOrBurn, MaxAllowedUids,
        BurnHalfLife, BurnIncreaseMult, SubnetEmissionEnabled, MinChildkeyTake, ActivityCutoffFactorMilli, TriggerEpoch,
        CollateralLockShare, CollateralDrainRatio, LiquidAlphaConsensusMode, EpochConsensus, EmissionWeights
    }
    "pallet_subtensor" enum RateLimitKey608 as RateLimitKey<AccountId = AccountId> {
        SetSNOwnerHotkey(u16), OwnerHyperparamUpdate(u16, Hyperparameter608), NetworkLastRegistered,
        LastTxBlock(AccountId), LastTxBlockChildKeyTake(AccountId), LastTxBlockDelegateTake(AccountId),
        AddStakeBurn(u16)
    }
    "pallet_subtensor::utils::rate_limiting" enum Hyperparameter608 as Hyperparameter {
        Unknown, ServingRateLimit, MaxDifficulty, AdjustmentAlpha, MaxWeightLimit, ImmunityPeriod, MinAllowedWeights,
        Kappa, Rho, ActivityCutoff, PowRegistrationAllowed, MinBurn, MaxBurn, BondsMovingAverage, BondsPenalty,
        CommitRevealEnabled, LiquidAlphaEnabled, AlphaValues, WeightCommitInterval, TransferEnabled,
        AlphaSigmoidSteepness, Yuma3Enabled, BondsResetEnabled, ImmuneNeuronLimit, RecycleOrBurn, MaxAllowedUids,
        BurnHalfLife, BurnIncreaseMult, SubnetEmissionEnabled, MinChildkeyTake, ActivityCutoffFactorMilli, TriggerEpoch,
        CollateralLockShare, CollateralDrainRatio, LiquidAlphaConsensusMode, EpochConsensus, BurnRegistrationAllowed,
        MinDifficulty, Difficulty, EmissionWeights, SubnetGammaEnabled, CommitBurn
    }
}

impl SafeFloat {
    pub(super) const ZERO: SafeFloat = SafeFloat { mantissa: 0, exponent: 0 };
}

impl AccountInfo {
    /// `consumers` and `providers` are Substrate's reference counts; here they only show whether a balance exists. The
    /// highest bit of the flags is set, as it is for every account on mainnet.
    pub(super) fn new(nonce: u64, free: u64, reserved: u64) -> AccountInfo {
        let data = AccountData { free, reserved, frozen: 0, flags: ExtraFlags(1 << 127) };
        let nonce = u32::try_from(nonce).unwrap_or(u32::MAX);
        AccountInfo {
            nonce,
            consumers: u32::from(reserved > 0),
            providers: u32::from(free > 0),
            sufficients: 0,
            data,
        }
    }
}

impl From<Certificate> for NeuronCertificate {
    fn from(certificate: Certificate) -> NeuronCertificate {
        let public_key = BoundedVec(certificate.public_key);
        NeuronCertificate { public_key, algorithm: certificate.algorithm }
    }
}

/// Builds `$type` from the listed string fields of `$identity`, converting each to bytes.
macro_rules! in_bytes {
    ($type:ident from $identity:ident: $($field:ident),*) => {
        $type { $($field: $identity.$field.into_bytes()),* }
    };
}
pub(crate) use in_bytes;

/// The identity of a subnet.
pub(crate) fn subnet_identity(identity: SubnetIdentity) -> SubnetIdentityV3 {
    in_bytes!(SubnetIdentityV3 from identity:
        subnet_name, github_repo, subnet_contact, subnet_url, discord, description, logo_url, additional)
}

/// A moment, in the two time constants with which TAO matures.
pub(crate) type Clocks = (FixedU128, FixedU128);

impl Unmatured {
    pub(super) const NONE: Unmatured = {
        const ZERO: FixedU128 = FixedU128 { bits: 0 };
        Unmatured { last: (ZERO, ZERO), withheld: ZERO, covers: ZERO, new_covers: 0 }
    };
}

impl From<Lock> for LockState {
    fn from(lock: Lock) -> LockState {
        LockState {
            locked_mass: lock.mass.units(),
            conviction: FixedU128 { bits: lock.conviction.to_bits() },
            last_update: lock.last_update,
        }
    }
}

impl From<Commitment> for Registration {
    fn from(commitment: Commitment) -> Registration {
        let fields = commitment.fields.iter().map(Data::from).collect();
        Registration {
            deposit: 0,
            block: block_number(commitment.block),
            info: CommitmentInfo { fields: BoundedVec(fields) },
        }
    }
}

/// A timelocked commit of weights: hotkey, block, encrypted bytes, and the beacon round that decrypts them.
pub(super) type TimelockedCommit = (AccountId, u64, BoundedVec<u8>, u64);

/// A height as the `u32` that subtensor uses.
pub(crate) fn block_number(height: u64) -> u32 {
    u32::try_from(height).unwrap_or(u32::MAX)
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) struct GovernanceInfo {
    account: AccountId,
    holders_govern: bool,
    successor: Option<AccountId>,
    guardian: Option<AccountId>,
    guardian_until: Option<u64>,
}

impl GovernanceInfo {
    pub(super) fn read(at: &BlockState<'_>) -> GovernanceInfo {
        let governance::Governance { account, successor, guardian } = governance::governance(at.state);
        let (guardian, guardian_until) = guardian.filter(|(_, until)| at.next_height() < *until).unzip();
        GovernanceInfo { account, holders_govern: account == HOLDERS, successor, guardian, guardian_until }
    }
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) struct ProposalInfo {
    proposer: AccountId,
    deposit: u64,
    opened_at: u64,
    ends_at: u64,
    status: String,
    vetoed: bool,
    ayes: u64,
    nays: u64,
    voice: u64,
    quorum: u64,
    passing: bool,
    /// The index of the call that failed, and the name of its error.
    failure: Option<(u32, String)>,
    /// The name of each call, and its arguments as JSON. JSON is used because many calls of this network cannot be
    /// written as an extrinsic.
    calls: Vec<(String, String)>,
}

impl ProposalInfo {
    pub(super) fn read(at: &BlockState<'_>, number: u32) -> Option<ProposalInfo> {
        let proposal = proposals::proposal(at.state, number)?;
        let convert = |call: &Call| (call.name().to_owned(), arguments(call).to_string());

        Some(ProposalInfo {
            proposer: proposal.proposer,
            deposit: proposal.deposit.units(),
            opened_at: proposal.opened_at,
            ends_at: proposal.ends_at,
            status: proposal.status.name(),
            vetoed: proposal.vetoed,
            ayes: proposal.votes(true).units(),
            nays: proposal.votes(false).units(),
            voice: proposal.voice().units(),
            quorum: proposal.quorum().units(),
            passing: proposal.is_passing(),
            failure: proposal.failure.map(|(index, error)| (index, error.name().to_owned())),
            calls: proposals::calls(at.state, number).iter().map(|inner| convert(inner.call())).collect(),
        })
    }
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) struct GuardInfo {
    terms: GuardTermsInfo,
    allowance: Option<u64>,
    pending: Option<GuardTermsInfo>,
    pending_from: Option<u64>,
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
struct GuardTermsInfo {
    daily: Option<u64>,
    rescuer: Option<AccountId>,
}

impl GuardInfo {
    pub(super) fn read(at: &BlockState<'_>, coldkey: AccountId) -> Option<GuardInfo> {
        let guard = guards::guard(at.state, &coldkey, at.next_height());
        let convert =
            |GuardTerms { daily, rescuer }| GuardTermsInfo { daily: daily.map(Tao::units), rescuer };
        let (pending, pending_from) = guard.pending.unzip();

        (guard.terms != GuardTerms::default()).then(|| GuardInfo {
            terms: convert(guard.terms),
            allowance: guard.allowance().map(Tao::units),
            pending: pending.map(convert),
            pending_from,
        })
    }
}
