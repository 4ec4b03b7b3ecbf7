//! The errors of calls, as the tools of subtensor read them.
//!
//! Rules:
//! 1. An error has the pallet and the number that the error of the same name has in subtensor. If several pallets have
//!    that name, the first in the table counts, except for two errors of the setters in `AdminUtils`.
//! 2. The errors that only this network has belong to `SubtensorModule`. They follow its other errors without a
//!    gap, because SDK 9 finds an error by its position.
//!
//! A `CallError` is matched with subtensor's error by its name, in `From<CallError>`, so a new `CallError` needs no
//! entry here. `variants` lists the same errors with the same numbers for the metadata.
//!
//! The table at the end copies subtensor's lists, each under the index of its pallet. A name's position is its
//! number, so the names must stay in their order. Appending one to `SubtensorModule` shifts the numbers of all errors
//! that only this network has. Those follow the order of `CallError::ALL`, and must fit into one byte.

mod wording;

use crate::events::types::{DispatchError, ModuleError, TokenError};
use taonet_chain::{
    CallError,
    extrinsic::scale_info::{Variant, form::MetaForm},
};

const SUBTENSOR_MODULE: u8 = 7;
const ADMIN_UTILS: u8 = 19;

/// The name of an error in subtensor. It differs from ours in a few cases, such as its single error for all filters.
const fn subtensor_name(error: CallError) -> &'static str {
    match error {
        CallError::ProxyFiltered => CallError::CallFiltered.name(),
        CallError::InvalidAdminValue => CallError::InvalidValue.name(),
        CallError::SafeModeIsOn => "Entered",
        CallError::SafeModeIsOff => "Exited",
        _ => error.name(),
    }
}

/// The error of subtensor with this name.
pub(crate) fn named(name: &str) -> Option<DispatchError> {
    match name {
        "BadOrigin" => Some(DispatchError::BadOrigin),
        "BelowMinimum" => Some(DispatchError::Token(TokenError::BelowMinimum)),
        "ConsumerRemaining" => Some(DispatchError::ConsumerRemaining),
        "Frozen" => Some(DispatchError::Token(TokenError::Frozen)),
        "FundsUnavailable" => Some(DispatchError::Token(TokenError::FundsUnavailable)),
        "NotExpendable" => Some(DispatchError::Token(TokenError::NotExpendable)),
        _ => ERRORS.iter().find_map(|&(pallet, _)| named_in(pallet, name)),
    }
}

/// The error with this name in the pallet with this index. An error's number is its position in the pallet's list.
fn named_in(pallet: u8, name: &str) -> Option<DispatchError> {
    let (_, names) = ERRORS.iter().find(|(index, _)| *index == pallet)?;
    (0..).zip(*names).find(|(_, other)| **other == name).map(|(number, _)| of_pallet(pallet, number))
}

fn of_pallet(index: u8, number: u8) -> DispatchError {
    DispatchError::Module(ModuleError { index, error: [number, 0, 0, 0] })
}

/// The errors that only this network has, with their numbers.
fn taonet_only_errors() -> impl Iterator<Item = (u8, &'static CallError)> {
    // Their numbers continue after subtensor's errors of `SubtensorModule`, the first pallet in the table.
    let first_number = ERRORS.first().map_or(0, |(_, names)| names.len());
    let errors = CallError::ALL.iter().filter(|error| named(subtensor_name(**error)).is_none());
    (0..=u8::MAX).skip(first_number).zip(errors)
}

impl From<CallError> for DispatchError {
    fn from(error: CallError) -> DispatchError {
        let in_subtensor = match error {
            // Several pallets have errors of these names. The setters return those of `AdminUtils`.
            CallError::InvalidAdminValue | CallError::Deprecated => {
                named_in(ADMIN_UTILS, subtensor_name(error))
            }
            _ => named(subtensor_name(error)),
        };
        if let Some(dispatch_error) = in_subtensor {
            return dispatch_error;
        }

        match taonet_only_errors().find(|(_, other)| **other == error) {
            Some((number, _)) => of_pallet(SUBTENSOR_MODULE, number),
            None => DispatchError::Other,
        }
    }
}

/// The errors of a pallet for the metadata.
pub(crate) fn variants(pallet: u8) -> Vec<Variant<MetaForm>> {
    let names =
        ERRORS.iter().filter(|(index, _)| *index == pallet).flat_map(|(_, names)| names.iter().copied());
    let mut errors: Vec<(u8, &'static str)> = (0..).zip(names).collect();
    if pallet == SUBTENSOR_MODULE {
        errors.extend(taonet_only_errors().map(|(number, error)| (number, error.name())));
    }

    let variant = |(number, name)| Variant::new(name, Vec::new(), number, wording::docs(name));
    errors.into_iter().map(variant).collect()
}

macro_rules! errors {
    ($($index:literal $pallet:ident { $($name:ident)* })*) => {
        /// The pallets with the names of their errors, which are numbered from 0. `SubtensorModule` is the first.
        const ERRORS: &[(u8, &[&str])] = &[$(($index, &[$(stringify!($name)),*])),*];
    };
}

errors! {
    7 SubtensorModule {
        RootNetworkDoesNotExist InvalidIpType InvalidIpAddress InvalidPort HotKeyNotRegisteredInSubNet
        HotKeyAccountNotExists HotKeyNotRegisteredInNetwork NonAssociatedColdKey NotEnoughStake NotEnoughStakeToWithdraw
        NotEnoughStakeToSetWeights NotEnoughStakeToSetChildkeys NotEnoughBalanceToStake BalanceWithdrawalError
        ZeroBalanceAfterWithdrawn NeuronNoValidatorPermit WeightVecNotEqualSize DuplicateUids UidVecContainInvalidOne
        WeightVecLengthIsLow TooManyRegistrationsThisBlock HotKeyAlreadyRegisteredInSubNet NewHotKeyIsSameWithOld
        NewHotKeyNotCleanForRootSwap InvalidWorkBlock InvalidDifficulty InvalidSeal MaxWeightExceeded
        HotKeyAlreadyDelegate SettingWeightsTooFast IncorrectWeightVersionKey ServingRateLimitExceeded
        UidsLengthExceedUidsInSubNet NetworkTxRateLimitExceeded DelegateTxRateLimitExceeded HotKeySetTxRateLimitExceeded
        StakingRateLimitExceeded SubNetRegistrationDisabled TooManyRegistrationsThisInterval
        TransactorAccountShouldBeHotKey FaucetDisabled NotSubnetOwner RegistrationNotPermittedOnRootSubnet
        StakeTooLowForRoot AllNetworksInImmunity NotEnoughBalanceToPaySwapHotKey NotRootSubnet
        CanNotSetRootNetworkWeights NoNeuronIdAvailable DelegateTakeTooLow DelegateTakeTooHigh NoWeightsCommitFound
        InvalidRevealCommitHashNotMatch CommitRevealEnabled CommitRevealDisabled LiquidAlphaDisabled AlphaHighTooLow
        AlphaLowOutOfRange ColdKeyAlreadyAssociated NotEnoughBalanceToPaySwapColdKey InvalidChild DuplicateChild
        ProportionOverflow TooManyChildren TxRateLimitExceeded ColdkeySwapAnnouncementNotFound ColdkeySwapTooEarly
        ColdkeySwapReannouncedTooEarly AnnouncedColdkeyHashDoesNotMatch ColdkeySwapAlreadyDisputed NewColdKeyIsHotkey
        InvalidChildkeyTake TxChildkeyTakeRateLimitExceeded InvalidIdentity MechanismDoesNotExist StakeUnavailable
        SubnetNotExists TooManyUnrevealedCommits ExpiredWeightCommit RevealTooEarly InputLengthsUnequal
        CommittingWeightsTooFast AmountTooLow InsufficientLiquidity SlippageTooHigh TransferDisallowed
        ActivityCutoffTooLow CallDisabled FirstEmissionBlockNumberAlreadySet NeedWaitingMoreBlocksToStarCall
        NotEnoughAlphaOutToRecycle CannotBurnOrRecycleOnRootSubnet UnableToRecoverPublicKey InvalidRecoveredPublicKey
        SubtokenDisabled HotKeySwapOnSubnetIntervalNotPassed KeepStakeBlockedByCollateral SameNetuid
        InsufficientTaoBalance InvalidLeaseBeneficiary LeaseCannotEndInThePast LeaseNetuidNotFound LeaseDoesNotExist
        LeaseHasNoEndBlock LeaseHasNotEnded Overflow BeneficiaryDoesNotOwnHotkey ExpectedBeneficiaryOrigin
        AdminActionProhibitedDuringWeightsWindow SymbolDoesNotExist SymbolAlreadyInUse IncorrectCommitRevealVersion
        InvalidRevealRound RevealPeriodTooLarge RevealPeriodTooSmall InvalidValue SubnetLimitReached
        CannotAffordLockCost EvmKeyAssociateRateLimitExceeded EvmKeyAssociationLimitExceeded
        SameAutoStakeHotkeyAlreadySet UidMapCouldNotBeCleared TrimmingWouldExceedMaxImmunePercentage
        ChildParentInconsistency InvalidRootClaimThreshold TooManyUIDsPerMechanism VotingPowerTrackingNotEnabled
        InvalidVotingPowerEmaAlpha Deprecated SubnetBuybackRateLimitExceeded NetworkDissolveAlreadyQueued
        AddStakeBurnRateLimitExceeded ColdkeySwapAnnounced ColdkeySwapDisputed ColdkeySwapClearTooEarly
        DisabledTemporarily RegistrationPriceLimitExceeded LockHotkeyMismatch InsufficientStakeForLock NoExistingLock
        ActiveLockExists CannotUseSystemAccount UnlockAmountTooHigh WaitingForDissolvedSubnetCleanup TempoOutOfBounds
        ActivityCutoffFactorMilliOutOfBounds EpochTriggerAlreadyPending AutoEpochAlreadyImminent
        DynamicTempoBlockedByCommitReveal AccountRejectsLockedAlpha LockIdOverFlow StartCallNotReady
        InsufficientAlphaBalance ColdkeyCollateralIncomplete ColdkeyCollateralPositionsFull BasketHasNoWeights
        RootStakeLocked BetaBasketSeedInProgress RootWeightSettingDisabled RootClaimTooHeavy RootWeightCapExceeded
        BasketDepositPending InvalidBatchLength TooManyStakingHotkeys ColdkeySwapTooHeavy BasketConcentrationCapExceeded
        BasketTradingDisabled BasketTradingFrozen BasketTurnoverBudgetExceeded BasketSameSubnet
        BasketLiquidityCapExceeded BasketMinOutNotMet BasketSwapBatchEmpty CommitPayloadTooLarge CommitQueueFull
    }
    0 System {
        InvalidSpecName SpecVersionNeedsToIncrease FailedToExtractRuntimeVersion NonDefaultComposite NonZeroRefCount
        CallFiltered MultiBlockMigrationsOngoing NothingAuthorized Unauthorized
    }
    5 Balances {
        VestingBalance LiquidityRestrictions InsufficientBalance ExistentialDeposit Expendability
        ExistingVestingSchedule DeadAccount TooManyReserves TooManyHolds TooManyFreezes IssuanceDeactivated DeltaZero
    }
    11 Utility { TooManyCalls InvalidDerivedAccount }
    12 Sudo { RequireSudo }
    16 Proxy {
        TooMany NotFound NotProxy Unproxyable Duplicate NoPermission Unannounced NoSelfProxy
        AnnouncementDepositInvariantViolated InvalidDerivedAccountId
    }
    18 Commitments {
        TooManyFieldsInCommitmentInfo AccountNotAllowedCommit SpaceLimitExceeded UnexpectedUnreserveLeftover
        TimelockRevealFailedNotAllowed
    }
    19 AdminUtils {
        SubnetDoesNotExist MaxValidatorsLargerThanMaxUIds MaxAllowedUIdsLessThanCurrentUIds BondsMovingAverageMaxReached
        NegativeSigmoidSteepness ValueNotInBounds MinAllowedUidsGreaterThanCurrentUids
        MinAllowedUidsGreaterThanMaxAllowedUids MaxAllowedUidsLessThanMinAllowedUids
        MaxAllowedUidsGreaterThanDefaultMaxAllowedUids InvalidValue NotPermittedOnRootSubnet POWRegistrationDisabled
        Deprecated CollateralLockShareTooHigh CollateralDrainRatioOutOfBounds GrandpaChangeDelayMustBeZero
    }
    20 SafeMode { Entered Exited NotConfigured NoDeposit AlreadyDeposited CannotReleaseYet CurrencyError }
    28 Swap {
        FeeRateTooHigh InsufficientInputAmount InsufficientLiquidity PriceLimitExceeded InsufficientBalance
        InvalidTickRange InvalidLiquidityValue ReservesTooLow MechanismDoesNotExist SubtokenDisabled
        ReservesOutOfBalance SwapInputTooLarge Deprecated
    }
    29 Contracts {
        InvalidSchedule InvalidCallFlags OutOfGas OutputBufferTooSmall TransferFailed MaxCallDepthReached
        ContractNotFound CodeTooLarge CodeNotFound CodeInfoNotFound OutOfBounds DecodingFailed ContractTrapped
        ValueTooLarge TerminatedWhileReentrant InputForwarded RandomSubjectTooLong TooManyTopics NoChainExtension
        XCMDecodeFailed DuplicateContract TerminatedInConstructor ReentranceDenied StateChangeDenied
        StorageDepositNotEnoughFunds StorageDepositLimitExhausted CodeInUse ContractReverted CodeRejected
        Indeterministic MigrationInProgress NoMigrationPerformed MaxDelegateDependenciesReached
        DelegateDependencyNotFound DelegateDependencyAlreadyExists CannotAddSelfAsDelegateDependency
        OutOfTransientStorage
    }
}

#[cfg(test)]
mod tests {
    use super::{DispatchError, variants};
    use taonet_chain::CallError;

    #[test]
    fn a_client_finds_the_name_of_every_error() {
        for error in CallError::ALL {
            match DispatchError::from(*error) {
                DispatchError::Module(module) => {
                    let found = &variants(module.index)[usize::from(module.error[0])];
                    assert_eq!((found.index, found.name), (module.error[0], super::subtensor_name(*error)));
                }
                _ => assert!(
                    [
                        "BadOrigin",
                        "BelowMinimum",
                        "ConsumerRemaining",
                        "Frozen",
                        "FundsUnavailable",
                        "NotExpendable"
                    ]
                    .contains(&error.name()),
                    "{error:?}"
                ),
            }
        }
    }
}
