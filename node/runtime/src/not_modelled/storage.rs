//! The storage items of subtensor that never have a value here.
//!
//! Each entry reads `Name[hasher KeyType, ..]: ValueType = default;`. The hashers are `B` (Blake2_128Concat), `I`
//! (Identity) and `T` (Twox64Concat). Clients always read the default. It is zero or empty if the entry gives none, and
//! `= None` declares an optional item.

use super::types::{
    BalanceLocks, BetaBaselineOf, BetaIndexFundSampleOf, BetaIndexSnapshotOf, BetaIndexSweepOf, CodeInfo,
    ContractInfo, CrowdloanInfo, DeletionQueueManager, DissolveCleanupStatus, FreezeAmount, IdAmount,
    LinkedOutput, Multisig, NetworkRegistrationInfo, OrderStatus, PendingExtrinsic, RequestStatus,
    ReserveData, RetryConfig, Scheduled, SubnetLease,
};
use crate::{metadata::zero, storage::entry};
use frame_metadata::v15::{
    StorageEntryMetadata,
    StorageHasher::{self, Blake2_128Concat as B, Identity as I, Twox64Concat as T},
};
use taonet_chain::{
    AccountId, Hash, availability,
    extrinsic::{
        Edition,
        codec::Encode,
        scale_info::{MetaType, meta_type},
        types::{
            BoundedVec, FixedU128, NOT_MODELLED,
            public::{H160, PrecompileEnum},
        },
    },
    params::availability::Availability,
};

/// A storage item that never has a value.
struct Item {
    availability: Availability,
    pallet: &'static str,
    name: &'static str,
    hashers: &'static [StorageHasher],
    key_type: fn() -> MetaType,
    value_type: fn() -> MetaType,
    /// The encoded default; `None` for an optional item.
    default: fn() -> Option<Vec<u8>>,
}

/// The items of a pallet for the metadata.
pub(crate) fn entries(pallet: &str, edition: Edition) -> impl Iterator<Item = StorageEntryMetadata> {
    ITEMS.iter().filter(move |item| item.pallet == pallet && edition.has(item.availability)).map(|item| {
        let entry =
            entry(item.name, item.hashers.to_vec(), (item.key_type)(), (item.value_type)(), (item.default)());
        StorageEntryMetadata { docs: vec![NOT_MODELLED], ..entry }
    })
}

macro_rules! items {
    (@default $type:ty) => { || Some(zero(meta_type::<$type>())) };
    (@default $type:ty = $default:expr) => { || Option::<$type>::as_ref(&$default).map(Encode::encode) };
    ($($pallet:ident {$(
        $(#[$bound:ident($runtime:literal)])?
        $name:ident[$($hasher:ident $key:ty),*]: $type:ty $(= $default:expr)?;
    )*})*) => {
        #[allow(unused_parens)]
        const ITEMS: &[Item] = &[$($(Item {
            availability: availability!($($bound $runtime)?),
            pallet: stringify!($pallet),
            name: stringify!($name),
            hashers: &[$($hasher),*],
            key_type: meta_type::<($($key),*)>,
            value_type: meta_type::<$type>,
            default: items!(@default $type $(= $default)?),
        },)*)*];
    };
}

items! {
    Balances {
        InactiveIssuance[]: u64;
        Locks[B AccountId]: BalanceLocks;
        Reserves[B AccountId]: BoundedVec<ReserveData>;
        Holds[B AccountId]: BoundedVec<IdAmount>;
        Freezes[B AccountId]: BoundedVec<FreezeAmount>;
    }
    SubtensorModule {
        DissolveNetworkScheduleDuration[]: u32 = Some(36_000);
        NextStakeJobId[]: u64;
        ChildkeyThresholdChecks[B AccountId]: () = None;
        PendingBasketFlushCursor[]: Vec<u8> = None;
        LargestLocked[I u16]: u64;
        CurrentDissolveCleanupStatus[]: DissolveCleanupStatus = None;
        NetworkRegistrationQueue[]: Vec<NetworkRegistrationInfo>;
        NetworkRegistrationLockId[]: u32;
        LastTxBlock[I AccountId]: u64;
        LastTxBlockChildKeyTake[I AccountId]: u64;
        LastTxBlockDelegateTake[I AccountId]: u64;
        CRV3WeightCommits[T u16, T u64]: Vec<(AccountId, BoundedVec<u8>, u64)>;
        CRV3WeightCommitsV2[T u16, T u64]: Vec<(AccountId, u64, BoundedVec<u8>, u64)>;
        RootStakeUnlockInterval[]: u64;
        LastColdkeyHotkeyStakeBlock[T AccountId, T AccountId]: u64 = None;
        BasketTradingEnabled[]: bool;
        BasketTradingFrozen[B AccountId]: () = None;
        BasketDailyTurnoverCap[]: u16 = Some(6_553);
        BasketLiquidityCap[]: u16 = Some(6_553);
        BasketTradeBucket[B AccountId]: (u64, u64) = None;
        BasketConcentrationCap[]: u16 = Some(4_096);
        BasketMinTradeTao[]: u64 = Some(500_000_000);
        BasketClaimRowDustCapTao[]: u64 = Some(1_000_000_000);
        BasketClaimRowDustBps[]: u16 = Some(10);
        BasketClaimSliceDustTao[]: u64 = Some(100_000);
        BasketClaimForfeitCapTao[]: u64 = Some(10_000_000);
        BasketLiquidityUsed[B AccountId, I u16]: (u64, u64) = None;
        BetaBaseline[B AccountId]: BetaBaselineOf = None;
        BasketTwr[B AccountId]: FixedU128 = Some(FixedU128 { bits: 1 << 64 });
        BetaIndexSnapshot[]: BetaIndexSnapshotOf = None;
        BetaIndexSweep[]: BetaIndexSweepOf = None;
        BetaIndexFundSample[B AccountId]: BetaIndexFundSampleOf = None;
        SubnetLeases[T u32]: SubnetLease = None;
        SubnetLeaseShares[T u32, I AccountId]: FixedU128;
        SubnetUidToLeaseId[T u16]: u32 = None;
        NextSubnetLeaseId[]: u32;
        AccumulatedLeaseDividends[T u32]: u64;
        SubnetLeaseUnpaidDividends[T u32, I AccountId]: u64;
        // Gamma. Its hashers are not known, and neither are the types that are `()` here. Empty maps need neither.
        GammaEnabled[]: bool;
        SubnetGammaEnabled[I u16]: bool;
        SubnetGammaEmissionWhitelisted[I u16]: bool;
        SubnetGammaEmission[I u16]: BoundedVec<(u16, u64)>;
        GammaDeposits[I u16, B AccountId]: () = None;
        GammaBalances[I u16, B AccountId]: u64;
        GammaSpent[I u16, B AccountId, B AccountId]: u64;
        Services[I u16, B AccountId]: () = None;
        TaoUsdPriceOracle[]: AccountId = None;
        TaoUsdPrice[]: () = None;
    }
    Multisig {
        Multisigs[T AccountId, B [u8; 32]]: Multisig = None;
    }
    Preimage {
        RequestStatusFor[I Hash]: RequestStatus = None;
        PreimageFor[I (Hash, u32)]: BoundedVec<u8> = None;
    }
    Scheduler {
        IncompleteSince[]: u32 = None;
        Agenda[T u32]: BoundedVec<Option<Scheduled>>;
        Retries[B (u32, u32)]: RetryConfig = None;
        Lookup[T [u8; 32]]: (u32, u32) = None;
    }
    AdminUtils {
        PrecompileEnable[B PrecompileEnum]: bool = Some(true);
    }
    SafeMode {
        Deposits[T AccountId, T u32]: u64 = None;
    }
    EVM {
        WhitelistedCreators[]: Vec<H160>;
    }
    Commitments {
        ChannelCommitmentOf[I u16, T AccountId, I u8]: () = None;
        ChannelRevealedCommitments[I u16, T AccountId, I u8]: Vec<(Vec<u8>, u64)> = None;
        CommitBurnConfig[T (u16, u8)]: () = None;
    }
    Crowdloan {
        Crowdloans[T u32]: CrowdloanInfo = None;
        NextCrowdloanId[]: u32;
        Contributions[T u32, I AccountId]: u64 = None;
        MaxContributions[T u32]: u64 = None;
        CurrentCrowdloanId[]: u32 = None;
    }
    Swap {
        ScrapReservoirAlpha[T u16]: u64;
    }
    Contracts {
        PristineCode[I Hash]: BoundedVec<u8> = None;
        CodeInfoOf[I Hash]: CodeInfo = None;
        Nonce[]: u64;
        ContractInfoOf[T AccountId]: ContractInfo = None;
        DeletionQueue[T u32]: BoundedVec<u8> = None;
        DeletionQueueCounter[]: DeletionQueueManager;
        MigrationInProgress[]: BoundedVec<u8> = None;
    }
    MevShield {
        MaxPendingExtrinsicsLimit[]: u32 = Some(100);
        ExtrinsicLifetime[]: u32 = Some(10);
        OnInitializeWeight[]: u64 = Some(500_000_000_000);
        MaxExtrinsicWeight[]: u64 = Some(50_000_000_000);
        PendingExtrinsics[I u32]: PendingExtrinsic = None;
        CounterForPendingExtrinsics[]: u32;
        NextPendingExtrinsicIndex[]: u32;
    }
    LimitOrders {
        Orders[B Hash]: OrderStatus = None;
        LimitOrdersEnabled[]: bool;
        LinkedOutputs[B Hash]: LinkedOutput = None;
    }
}
