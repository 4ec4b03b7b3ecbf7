//! Events and errors as the tools of the public network read them.
//!
//! Rules:
//! 1. Names and fields are the public network's. Events that the public network does not have are left out.
//! 2. The last two events of every extrinsic are the fee that it paid and its outcome. From these events a client
//!    learns whether its call succeeded.
//! 3. An error is encoded as its index in [`CallError::ALL`]. Clients find its name and its message in the metadata.
//! 4. `Sudo.sudo` always succeeds if the governing account signed it. The event `Sudid` has the outcome of the inner
//!    call.

use taonet_chain::{
    AccountId, CallError, Event, Extrinsic, Hash, Receipt, Transaction,
    extrinsic::{
        blake2_256,
        codec::{self, Encode},
        scale_info::{self, Path, Type, TypeInfo, build::Variants, meta_type},
        types::{RootClaimTypeEnum, enum_type},
    },
    ledger::governance::governance,
};
use taonet_node::substrate::BlockState;

/// The number of the pallet for calls of governance.
const SUDO: u8 = 12;

/// The number of the pallet to which all errors belong.
pub(super) const SUBTENSOR_MODULE: u8 = 7;

/// An event with its place in the block.
#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) struct EventRecord {
    phase: Phase,
    event: RuntimeEvent,
    topics: Vec<Hash>,
}

/// When an event happened.
#[derive(Clone, Copy, Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum Phase {
    /// During the extrinsic with this index.
    ApplyExtrinsic(u32),
    /// In the block step, before all extrinsics.
    #[codec(index = 2)]
    Initialization,
}

/// An event with its pallet.
#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum RuntimeEvent {
    #[codec(index = 0)]
    System(SystemEvent),
    #[codec(index = 5)]
    Balances(BalancesEvent),
    #[codec(index = 6)]
    TransactionPayment(TransactionPaymentEvent),
    #[codec(index = 7)]
    SubtensorModule(SubtensorEvent),
    #[codec(index = 11)]
    Utility(UtilityEvent),
    #[codec(index = 12)]
    Sudo(SudoEvent),
    #[codec(index = 18)]
    Commitments(CommitmentsEvent),
    #[codec(index = 30)]
    MevShield(MevShieldEvent),
}

/// The outcome of an extrinsic.
#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum SystemEvent {
    ExtrinsicSuccess { dispatch_info: DispatchInfo },
    ExtrinsicFailed { dispatch_error: DispatchError, dispatch_info: DispatchInfo },
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum BalancesEvent {
    #[codec(index = 2)]
    Transfer { from: AccountId, to: AccountId, amount: u64 },
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum TransactionPaymentEvent {
    TransactionFeePaid { who: AccountId, actual_fee: u64, tip: u64 },
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum UtilityEvent {
    BatchInterrupted {
        index: u32,
        error: DispatchError,
    },
    #[codec(index = 4)]
    ItemFailed {
        error: DispatchError,
    },
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum SudoEvent {
    Sudid { sudo_result: Result<(), DispatchError> },
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum CommitmentsEvent {
    Commitment { netuid: u16, who: AccountId },
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum MevShieldEvent {
    EncryptedSubmitted { id: Hash, who: AccountId },
}

/// The cost of an extrinsic. On this network, the fee is not computed from these values.
#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) struct DispatchInfo {
    weight: Weight,
    class: DispatchClass,
    pays_fee: Pays,
}

/// The work of a call.
#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) struct Weight {
    #[codec(compact)]
    pub(super) ref_time: u64,
    #[codec(compact)]
    pub(super) proof_size: u64,
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum DispatchClass {
    Normal,
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum Pays {
    Yes,
}

/// Why a call failed.
#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) enum DispatchError {
    #[codec(index = 3)]
    Module(ModuleError),
}

#[derive(Encode, TypeInfo)]
#[codec(crate = codec)]
#[scale_info(crate = scale_info)]
pub(super) struct ModuleError {
    index: u8,
    error: [u8; 4],
}

impl From<CallError> for DispatchError {
    fn from(error: CallError) -> DispatchError {
        let place = CallError::ALL.iter().position(|other| *other == error).unwrap_or_default();
        let place = u8::try_from(place).unwrap_or(u8::MAX);
        DispatchError::Module(ModuleError { index: SUBTENSOR_MODULE, error: [place, 0, 0, 0] })
    }
}

/// Describes the errors for the metadata. Each error is an enum variant, whose docs are its sentence and its remedy.
pub(super) struct Errors;

impl TypeInfo for Errors {
    type Identity = Self;

    fn type_info() -> Type {
        let variants = (0u8..).zip(CallError::ALL).fold(Variants::new(), |variants, (place, error)| {
            variants.variant(error.name(), |variant| {
                variant.index(place).docs_always(&[error.sentence(), error.remedy()])
            })
        });
        Type::builder().path(Path::new("Error", "pallet_subtensor::pallet")).variant(variants)
    }
}

macro_rules! subtensor_events {
    ($($number:literal $event:ident { $($field:ident $(. $convert:ident)?),* } => $name:ident($($type:ty),*);)*) => {
        /// The events of subnets, neurons, weights and stake.
        #[derive(Encode)]
        #[codec(crate = codec)]
        pub(super) enum SubtensorEvent {
            $(#[codec(index = $number)] $name($($type),*)),*
        }

        impl TypeInfo for SubtensorEvent {
            type Identity = Self;

            fn type_info() -> Type {
                enum_type("pallet_subtensor::pallet", "Event", &[$(
                    ($number, stringify!($name), &[$((None, meta_type::<$type>, Some(stringify!($type)))),*])
                ),*])
            }
        }

        impl SubtensorEvent {
            fn of(event: &Event) -> Option<SubtensorEvent> {
                match event {
                    $(Event::$event { $($field,)* .. } => {
                        Some(SubtensorEvent::$name($($field $(. $convert())? .clone().into()),*))
                    })*
                    _ => None,
                }
            }
        }
    };
}

subtensor_events! {
    0 NetworkAdded { netuid, mechanism } => NetworkAdded(u16, u16);
    1 NetworkRemoved { netuid } => NetworkRemoved(u16);
    2 StakeAdded { coldkey, hotkey, tao_in.units, alpha_out.units, netuid, fee.units }
        => StakeAdded(AccountId, AccountId, u64, u64, u16, u64);
    3 StakeRemoved { coldkey, hotkey, tao_out.units, alpha_in.units, netuid, fee.units }
        => StakeRemoved(AccountId, AccountId, u64, u64, u16, u64);
    4 WeightsSet { netuid, uid } => WeightsSet(u16, u16);
    5 NeuronRegistered { netuid, uid, hotkey } => NeuronRegistered(u16, u16, AccountId);
    6 AxonServed { netuid, hotkey } => AxonServed(u16, AccountId);
    7 PrometheusServed { netuid, hotkey } => PrometheusServed(u16, AccountId);
    8 StakeMoved { coldkey, origin_hotkey, origin_netuid, destination_hotkey, destination_netuid, tao.units }
        => StakeMoved(AccountId, AccountId, u16, AccountId, u16, u64);
    9 StakeTransferred {
        origin_coldkey, destination_coldkey, hotkey, origin_netuid, destination_netuid, tao.units
    } => StakeTransferred(AccountId, AccountId, AccountId, u16, u16, u64);
    10 StakeSwapped { coldkey, hotkey, origin_netuid, destination_netuid, tao.units }
        => StakeSwapped(AccountId, AccountId, u16, u16, u64);
    11 AlphaRecycled { coldkey, hotkey, amount.units, netuid } => AlphaRecycled(AccountId, AccountId, u64, u16);
    12 AlphaBurned { coldkey, hotkey, amount.units, netuid } => AlphaBurned(AccountId, AccountId, u64, u16);
    13 TakeIncreased { coldkey, hotkey, take } => TakeIncreased(AccountId, AccountId, u16);
    14 TakeDecreased { coldkey, hotkey, take } => TakeDecreased(AccountId, AccountId, u16);
    15 FirstEmissionBlockNumberSet { netuid, block } => FirstEmissionBlockNumberSet(u16, u64);
    16 SubnetIdentitySet { netuid } => SubnetIdentitySet(u16);
    17 SubnetIdentityRemoved { netuid } => SubnetIdentityRemoved(u16);
    18 SubnetOwnerHotkeySet { netuid, hotkey } => SubnetOwnerHotkeySet(u16, AccountId);
    19 SymbolUpdated { netuid, symbol } => SymbolUpdated(u16, Vec<u8>);
    20 WeightsCommitted { hotkey, netuid, hash } => WeightsCommitted(AccountId, u16, Hash);
    21 WeightsRevealed { hotkey, netuid, hash } => WeightsRevealed(AccountId, u16, Hash);
    22 WeightsBatchRevealed { hotkey, netuid, hashes } => WeightsBatchRevealed(AccountId, u16, Vec<Hash>);
    23 RootClaimed { coldkey } => RootClaimed(AccountId);
    24 RootClaimTypeSet { coldkey, claim_type } => RootClaimTypeSet(AccountId, RootClaimTypeEnum);
    25 SetChildrenScheduled { hotkey, netuid, block, children }
        => SetChildrenScheduled(AccountId, u16, u64, Vec<(u64, AccountId)>);
    26 SetChildren { hotkey, netuid, children } => SetChildren(AccountId, u16, Vec<(u64, AccountId)>);
    27 ChildKeyTakeSet { hotkey, take } => ChildKeyTakeSet(AccountId, u16);
    28 ChainIdentitySet { coldkey } => ChainIdentitySet(AccountId);
    29 HotkeySwapped { coldkey, old_hotkey, new_hotkey } => HotkeySwapped(AccountId, AccountId, AccountId);
    30 HotkeySwappedOnSubnet { coldkey, old_hotkey, new_hotkey, netuid }
        => HotkeySwappedOnSubnet(AccountId, AccountId, AccountId, u16);
    31 ColdkeySwapAnnounced { who, new_coldkey_hash } => ColdkeySwapAnnounced(AccountId, Hash);
    32 ColdkeySwapped { old_coldkey, new_coldkey } => ColdkeySwapped(AccountId, AccountId);
    33 ColdkeySwapDisputed { coldkey } => ColdkeySwapDisputed(AccountId);
    34 ColdkeySwapReset { who } => ColdkeySwapReset(AccountId);
    35 ColdkeySwapCleared { who } => ColdkeySwapCleared(AccountId);
    36 AutoStakeDestinationSet { coldkey, netuid, hotkey }
        => AutoStakeDestinationSet(AccountId, u16, AccountId);
    37 AddStakeBurn { netuid, hotkey, amount.units, alpha.units } => AddStakeBurn(u16, AccountId, u64, u64);
    38 StakeLocked { coldkey, hotkey, netuid, amount.units } => StakeLocked(AccountId, AccountId, u16, u64);
    39 LockMoved { coldkey, origin_hotkey, destination_hotkey, netuid }
        => LockMoved(AccountId, AccountId, AccountId, u16);
}

/// Converts an event to the public network's form; `None` if the public network has no such event.
fn public(event: &Event) -> Option<RuntimeEvent> {
    Some(match event {
        Event::Transfer { from, to, amount } => {
            RuntimeEvent::Balances(BalancesEvent::Transfer { from: *from, to: *to, amount: amount.units() })
        }
        Event::BatchInterrupted { index, error } => {
            RuntimeEvent::Utility(UtilityEvent::BatchInterrupted { index: *index, error: (*error).into() })
        }
        Event::ItemFailed { error, .. } => {
            RuntimeEvent::Utility(UtilityEvent::ItemFailed { error: (*error).into() })
        }
        Event::Commitment { netuid, who } => {
            RuntimeEvent::Commitments(CommitmentsEvent::Commitment { netuid: *netuid, who: *who })
        }
        event => RuntimeEvent::SubtensorModule(SubtensorEvent::of(event)?),
    })
}

/// What the events need to know about an extrinsic in a block.
struct Signed {
    who: AccountId,
    tip: u64,
    /// Whether the extrinsic is a call of `Sudo` and the governing account signed it.
    is_sudo: bool,
    /// The hash of the encrypted extrinsic that it contains.
    encrypted: Option<Hash>,
}

/// The events of a block.
pub(super) fn of_block(at: &BlockState<'_>) -> Vec<EventRecord> {
    let Some((transactions, results)) = (at.executed)() else { return Vec::new() };
    let last_sudo = governance(at.state).account;
    let sudo = |receipt: &Receipt| {
        let former = results.events.iter().skip(receipt.first_event as usize).find_map(|event| match event {
            Event::GovernanceChanged { from, .. } => Some(*from),
            _ => None,
        });
        former.unwrap_or(last_sudo)
    };
    let signed = |(transaction, receipt): (&Transaction, &Receipt)| Signed {
        who: transaction.body.signer,
        tip: transaction.body.tip.units(),
        is_sudo: transaction.extrinsic().and_then(Extrinsic::pallet) == Some(SUDO)
            && transaction.body.signer == sudo(receipt),
        encrypted: transaction.extrinsic().and_then(Extrinsic::encrypted).map(|bytes| blake2_256(&bytes)),
    };
    let signed: Vec<Signed> = transactions.iter().zip(&results.receipts).map(signed).collect();
    records(&results.events, &results.receipts, &signed)
}

/// The event records of a block. `all` begins with the events of the block step. Extrinsic 0 sets the time, so the
/// transactions are numbered from 1.
fn records(all: &[Event], receipts: &[Receipt], signed: &[Signed]) -> Vec<EventRecord> {
    let info = || DispatchInfo {
        weight: Weight { ref_time: 0, proof_size: 0 },
        class: DispatchClass::Normal,
        pays_fee: Pays::Yes,
    };
    let success = || RuntimeEvent::System(SystemEvent::ExtrinsicSuccess { dispatch_info: info() });
    let of_step = receipts.first().map_or(all.len(), |receipt| receipt.first_event as usize);
    let mut records = Vec::new();
    let mut add = |phase, event| records.push(EventRecord { phase, event, topics: Vec::new() });
    for event in all.iter().take(of_step).filter_map(public) {
        add(Phase::Initialization, event);
    }
    add(Phase::ApplyExtrinsic(0), success());
    for ((index, receipt), Signed { who, tip, is_sudo, encrypted }) in (1u32..).zip(receipts).zip(signed) {
        let phase = Phase::ApplyExtrinsic(index);
        for event in receipt.events(all).iter().filter_map(public) {
            add(phase, event);
        }
        if *is_sudo {
            let sudo_result = receipt.result.map_err(DispatchError::from);
            add(phase, RuntimeEvent::Sudo(SudoEvent::Sudid { sudo_result }));
        }
        if let Some(id) = *encrypted {
            add(phase, RuntimeEvent::MevShield(MevShieldEvent::EncryptedSubmitted { id, who: *who }));
        }
        let paid = TransactionPaymentEvent::TransactionFeePaid {
            who: *who,
            actual_fee: receipt.fee.units(),
            tip: *tip,
        };
        add(phase, RuntimeEvent::TransactionPayment(paid));
        let outcome = match receipt.result {
            Err(error) if !is_sudo => RuntimeEvent::System(SystemEvent::ExtrinsicFailed {
                dispatch_error: error.into(),
                dispatch_info: info(),
            }),
            _ => success(),
        };
        add(phase, outcome);
    }
    records
}
