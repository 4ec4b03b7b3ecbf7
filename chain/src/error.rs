//! The errors of calls (economics.md section 6). Each error has a stable number, and the same name as in subtensor.
//!
//! Rules:
//! 1. A name has the same meaning as in subtensor; tools and test vectors rely on that.
//! 2. A number never changes and is never reused.
//! 3. Every error has one of eighteen [`Code`]s, a sentence that says what is wrong, and a hint on what to do. The
//!    table below is the only place that defines them.
//!
//! The submodules have the errors that never enter a receipt, and so have no numbers.

pub(crate) mod block;
pub(crate) mod decode;
pub(crate) mod genesis;
pub(crate) mod key;
pub(crate) mod violation;

use borsh::{BorshDeserialize, BorshSerialize};
use std::{fmt, io};

/// Declares an error enum. Each row is `Variant { fields } "message", extra format arguments;`. The message can name
/// the fields, and also serves as the variant's documentation.
macro_rules! errors {
    ($(#[$doc:meta])* $name:ident { $(
        $variant:ident $(($($item:ident: $item_type:ty),+))? $({ $($field:ident: $field_type:ty),+ })?
        $message:literal $(, $argument:expr)*;
    )+ }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[allow(missing_docs)]
        pub enum $name {
            $(#[doc = $message] $variant $(($($item_type),+))? $({ $($field: $field_type),+ })?),+
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                match self {
                    $($name::$variant $(($($item),+))? $({ $($field),+ })? => write!(f, $message $(, $argument)*)),+
                }
            }
        }

        impl std::error::Error for $name {}
    };
}

pub(crate) use errors;

/// Generates [`Code`] from rows of the form `Variant = "name"`.
macro_rules! codes {
    ($($name:ident = $text:literal),* $(,)?) => {
        /// The kind of an error. Errors of calls, of transactions and of tools all use these eighteen codes. Programs
        /// can match on the code.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Code {
            $(#[doc = concat!("`", $text, "`")] $name),*
        }

        impl Code {
            /// All codes.
            pub const ALL: &[Code] = &[$(Code::$name),*];

            /// The name of the code, such as `rate_limited`.
            pub const fn text(self) -> &'static str {
                match self { $(Code::$name => $text),* }
            }
        }
    };
}

codes! {
    InsufficientBalance = "insufficient_balance",
    InsufficientLiquidity = "insufficient_liquidity",
    RateLimited = "rate_limited",
    NotRegistered = "not_registered",
    NotAuthorized = "not_authorized",
    AlreadyExists = "already_exists",
    NotFound = "not_found",
    SubnetNotExists = "subnet_not_exists",
    SubtokenDisabled = "subtoken_disabled",
    Disabled = "disabled",
    TooEarly = "too_early",
    Expired = "expired",
    LimitExceeded = "limit_exceeded",
    UnitMismatch = "unit_mismatch",
    InvalidArgument = "invalid_argument",
    PolicyViolation = "policy_violation",
    Internal = "internal",
    Unknown = "unknown",
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.text())
    }
}

/// Generates [`CallError`] from rows of the form `number Name Code "what is wrong" "what to do";`, sorted by number.
macro_rules! call_errors {
    ($($number:literal $name:ident $code:ident $sentence:literal $remedy:literal;)*) => {
        /// Why a call failed.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[repr(u16)]
        pub enum CallError {
            $(#[doc = $sentence] $name = $number),*
        }

        impl CallError {
            /// All errors, sorted by number.
            pub const ALL: &[CallError] = &[$(CallError::$name),*];

            /// The name of the error, as in subtensor.
            pub const fn name(self) -> &'static str {
                match self { $(CallError::$name => stringify!($name)),* }
            }

            /// The kind of error.
            pub const fn code(self) -> Code {
                match self { $(CallError::$name => Code::$code),* }
            }

            /// What is wrong.
            pub const fn sentence(self) -> &'static str {
                match self { $(CallError::$name => $sentence),* }
            }

            /// What to do about it.
            pub const fn remedy(self) -> &'static str {
                match self { $(CallError::$name => $remedy),* }
            }
        }
    };
}

call_errors! {
    // Permissions.
    100 BadOrigin NotAuthorized "The caller does not have the right to do this."
        "Sign with the key that the call requires: the subnet owner's coldkey or the sudo account.";
    101 NonAssociatedColdKey NotAuthorized "This coldkey does not own the hotkey."
        "Sign with the coldkey that registered the hotkey, or use another hotkey.";
    102 HotKeyAccountNotExists NotFound "No coldkey owns this hotkey."
        "Check the address. To give the hotkey an owner, register it or run `taonet wallet associate-hotkey`.";
    103 HotKeyNotRegisteredInSubNet NotRegistered "The hotkey has no UID on this subnet."
        "Register it there first.";
    104 HotKeyNotRegisteredInNetwork NotRegistered "The hotkey has no UID on this subnet."
        "Register it there first.";
    105 CannotUseSystemAccount InvalidArgument "This account belongs to the network and has no key."
        "Use an ordinary key.";
    106 CallDisabled Disabled "This call is switched off on this network."
        "Development calls need dev = true in the genesis. Fixed and built-in parameters cannot be set.";
    107 TooManyHotkeys LimitExceeded
        "The coldkey's list of hotkeys is full. The limit is 512, or 256 when another account adds the hotkey."
        "Use a hotkey from the list. For a coldkey swap, let the new coldkey run `taonet tx accept-coldkey-swap`.";
    108 TooMuchForABlock LimitExceeded
        "The call would move more stakes or locks than a block has room for."
        "Swap a hotkey on one subnet at a time, or with keep_stake. Before a coldkey swap, remove some stakes.";

    // Money.
    200 NotEnoughBalanceToStake InsufficientBalance "The coldkey's free balance is too low."
        "Use a smaller amount or fund the coldkey.";
    201 InsufficientBalance InsufficientBalance
        "The balance is too low to make this payment and keep the existential deposit."
        "Use a smaller amount or fund the account.";
    202 BelowMinimum InvalidArgument
        "The receiver's balance would be below the existential deposit of 500 rao."
        "Pay at least 500 rao to an account that does not exist yet.";
    203 AmountTooLow InvalidArgument "The amount is zero, below the minimum stake plus fee, or worth too little."
        "Use a larger amount; see min_stake. A stake below min_stake can be sold only as a whole.";
    204 NotEnoughStakeToWithdraw InsufficientBalance "The stake is smaller than the amount."
        "Use at most the stake you hold with this hotkey on this subnet.";
    205 InsufficientLiquidity InsufficientLiquidity
        "The pool cannot fill this order."
        "Use an amount that is large enough to trade, and at most 1,000 times the pool's reserve.";
    206 SlippageTooHigh InsufficientLiquidity "The whole order cannot be filled within the limit price."
        "Allow a partial fill, use a smaller amount, or loosen the limit.";
    207 SubtokenDisabled SubtokenDisabled "Trading is off on this subnet."
        "A new subnet's owner turns it on with start_call. Later, only sudo can set subtoken_enabled.";
    208 TransferDisallowed Disabled "Stake of this subnet cannot be given to others."
        "Ask the subnet's owner to set transfers_enabled, or move the stake without changing its coldkey.";
    209 SameNetuid InvalidArgument "Origin and destination have the same coldkey, hotkey and subnet."
        "Name another destination.";
    210 CannotBurnOrRecycleOnRootSubnet InvalidArgument "Root has no alpha that could be burned or recycled."
        "Name a subnet above 0.";
    211 SameAutoStakeHotkeyAlreadySet AlreadyExists "This hotkey is already the auto-stake hotkey."
        "Nothing to do.";
    212 InsufficientTaoBalance InsufficientBalance "The coldkey cannot pay the price and keep the existential deposit."
        "Fund the coldkey.";

    // Takes.
    240 DelegateTakeTooLow InvalidArgument
        "The take is below the minimum, or this call would change it in the wrong direction."
        "Raise a take with increase_take and lower it with decrease_take; see min_delegate_take.";
    241 DelegateTakeTooHigh InvalidArgument "The take is above the maximum."
        "Use at most max_delegate_take.";
    242 DelegateTxRateLimitExceeded RateLimited "The take of this hotkey was changed too recently to be raised."
        "Wait tx_delegate_take_rate_limit blocks after its last change.";

    // Locks.
    260 StakeUnavailable LimitExceeded "The stake is locked, or it backs an authority and can still be slashed."
        "Use only unlocked stake. An authority must first call leave_authorities and wait evidence_window blocks.";
    261 LockHotkeyMismatch InvalidArgument "There is a lock on this subnet already, for another hotkey."
        "Lock for that hotkey, or move the lock first.";
    262 InsufficientStakeForLock InsufficientBalance "The lock would be larger than the coldkey's stake on the subnet."
        "Stake more, or lock less.";
    263 NoExistingLock NotFound "The coldkey has no lock on this subnet."
        "Lock some stake first.";
    264 ActiveLockExists AlreadyExists "The new coldkey has a lock of its own."
        "Use a coldkey without locks.";
    265 AccountRejectsLockedAlpha PolicyViolation "The receiver does not accept locked stake."
        "Let the receiver call set_reject_locked_alpha with false, or transfer only unlocked stake.";

    // Child keys.
    266 DuplicateChild InvalidArgument "A child occurs twice."
        "Name each child once.";
    267 InvalidChild InvalidArgument "A hotkey cannot be its own child."
        "Name other hotkeys.";
    268 TooManyChildren LimitExceeded "A hotkey can have at most five children on a subnet."
        "Name at most five.";
    269 ProportionOverflow InvalidArgument "The proportions add up to more than 100%."
        "Lower the proportions so that their sum is at most 2^64 - 1.";
    270 ChildParentInconsistency PolicyViolation "A hotkey cannot be both a parent and a child of another."
        "Name only children that are not parents of this hotkey.";
    271 NotEnoughStakeToSetChildkeys InsufficientBalance
        "The hotkey's total stake is below the stake threshold."
        "Stake more to the hotkey; see stake_threshold.";
    272 InvalidChildkeyTake InvalidArgument "The childkey take is out of range."
        "Choose a value from the subnet's min_childkey_take to childkey_take_max.";
    273 TxChildkeyTakeRateLimitExceeded RateLimited "This take was set too recently to be raised."
        "Wait tx_childkey_take_rate_limit blocks after the last change. Lowering the take needs no wait.";

    // Root claims.
    280 InvalidSubnetNumber InvalidArgument "A claim needs 1 to 5 subnets. A KeepSubnets list needs 1 to 4,096."
        "Change the number of netuids in the list.";

    // Pools.
    300 SwapInputTooLarge LimitExceeded "The order is above a thousand times the pool's reserve."
        "Use a smaller amount.";
    301 ReservesTooLow InsufficientLiquidity "The pool's reserve is too low, or the trade would pay out zero."
        "Use a larger amount, or wait until the pool has grown.";
    302 PriceLimitExceeded InsufficientLiquidity "The price is already at or past the limit."
        "Use a looser limit price.";

    // Registration.
    400 RegistrationNotPermittedOnRootSubnet InvalidArgument "This call is not allowed on the root network."
        "Name a subnet above 0.";
    401 SubNetRegistrationDisabled Disabled "Registration is switched off."
        "Try another subnet, or ask its owner.";
    402 HotKeyAlreadyRegisteredInSubNet AlreadyExists "The hotkey already has a UID on this subnet."
        "Nothing to do; or register another hotkey.";
    403 NoNeuronIdAvailable LimitExceeded "All slots are taken and none can be replaced."
        "Wait until a neuron leaves its immunity period.";
    404 TooManyRegistrationsThisBlock RateLimited "This block has reached its limit of registrations."
        "Try again in the next block.";
    405 TooManyRegistrationsThisInterval RateLimited "This interval has reached its limit of registrations."
        "Try again in the next interval. On root, try again after block 100.";
    406 StakeTooLowForRoot LimitExceeded "Root is full, and this hotkey has too little stake to replace a member."
        "Stake more TAO to the hotkey on root.";
    407 RegistrationPriceLimitExceeded InsufficientLiquidity "The price of a registration is above the limit."
        "Use a higher limit, or wait: the price falls with time.";
    408 InvalidWorkBlock Expired "The proof of work is not based on one of the last three blocks."
        "Compute a new proof of work, based on the block before the newest block.";
    409 InvalidDifficulty InvalidArgument "The work does not meet the subnet's difficulty."
        "Look up the difficulty and solve again.";
    410 InvalidSeal InvalidArgument "The work does not match this block, nonce and hotkey, or was already used."
        "Solve for this hotkey, and send each solution once.";

    // Subnets.
    500 SubnetNotExists SubnetNotExists "There is no such subnet."
        "List the subnets and check the number.";
    501 NetworkTxRateLimitExceeded RateLimited "A subnet was created too recently."
        "Wait network_rate_limit blocks after the last creation.";
    502 SubnetLimitReached LimitExceeded "The subnet limit is reached, and no subnet is old enough to be replaced."
        "Wait until a subnet leaves its immunity period.";
    503 CannotAffordLockCost InsufficientBalance "The balance is below the lock cost of a new subnet."
        "Fund the coldkey, or wait: the lock cost falls with time.";
    504 FirstEmissionBlockNumberAlreadySet AlreadyExists "The subnet has already been started."
        "Nothing to do.";
    505 NeedWaitingMoreBlocksToStarCall TooEarly "The subnet is too young to be started."
        "Wait start_call_delay blocks after its creation.";
    506 MechanismDoesNotExist SubnetNotExists "There is no such subnet or mechanism."
        "List the subnets and check the number.";

    507 InvalidIdentity LimitExceeded "A field of the identity is too long."
        "Shorten names and addresses to 256 bytes, and descriptions and links to 1,024.";
    508 NotSubnetOwner NotAuthorized "The caller does not own this subnet."
        "Sign with the coldkey that owns the subnet.";
    509 SymbolDoesNotExist InvalidArgument "This symbol is not in the list of token symbols."
        "Choose another letter, for example a lowercase Greek letter.";
    510 SymbolAlreadyInUse AlreadyExists "Another subnet's token has this symbol."
        "Choose another letter.";
    511 TrimmingWouldExceedMaxImmunePercentage LimitExceeded
        "Immune neurons would hold 80% or more of the remaining slots."
        "Keep more slots, or wait until more neurons leave their immunity period.";
    512 LockCostHasRisen Expired
        "The lock cost has risen since this transaction was signed, because another subnet was created."
        "Look up the lock cost and sign again.";
    513 StartCallNotReady TooEarly "The subnet is too young to be started."
        "Wait start_call_delay blocks after its creation.";

    // Parameters.
    600 SubnetDoesNotExist SubnetNotExists "There is no such subnet."
        "List the subnets and check the number.";
    601 TempoOutOfBounds InvalidArgument
        "The tempo must be from 360 to 50,400 blocks for the owner, and from 0 to 65,535 for the sudo account."
        "Choose a tempo in the signer's range.";
    602 ActivityCutoffFactorMilliOutOfBounds InvalidArgument "The activity cutoff factor is out of its range."
        "Choose a value from 1,000 to 50,000.";
    603 AdminActionProhibitedDuringWeightsWindow TooEarly
        "Parameters of this subnet are frozen shortly before its epoch."
        "Try again after the next epoch, or set admin_freeze_window to 0.";
    604 ValueNotInBounds InvalidArgument "The value is outside the parameter's range."
        "Look up the range with `taonet hparams get`. A subnet owner may have a narrower range.";
    605 InvalidValue InvalidArgument "The value conflicts with other settings of the network."
        "Look up the parameter's rule in the list of parameters.";
    606 TxRateLimitExceeded RateLimited "This setting was changed too recently."
        "Wait. `taonet calls ACCOUNT` names the limit for this call, and the block from which it is allowed.";
    607 EpochTriggerAlreadyPending AlreadyExists "A triggered or deferred epoch is already pending."
        "Wait until it has run.";
    608 AutoEpochAlreadyImminent AlreadyExists "The regular epoch will run sooner than a triggered epoch would."
        "Nothing to do: wait for it.";
    609 DynamicTempoBlockedByCommitReveal Disabled
        "The subnet uses commit-reveal, and an early epoch would make commits expire."
        "Switch commit_reveal_enabled off first.";
    610 LiquidAlphaDisabled Disabled "Liquid alpha is off on this subnet, so its rates cannot be set."
        "Switch liquid_alpha_enabled on first.";
    611 AlphaHighTooLow InvalidArgument "The highest bond rate of liquid alpha is too low."
        "Use a value of at least 1,639 (2.5%).";
    612 AlphaLowOutOfRange InvalidArgument "The lowest bond rate of liquid alpha is too low, or above the highest."
        "Use a value from 1,639 (2.5%) up to the highest rate.";
    613 FeeRateTooHigh InvalidArgument "The fee rate of a pool cannot be above 10,000/65,535."
        "Choose a smaller rate.";
    614 InvalidRootClaimThreshold InvalidArgument "The threshold of root claims cannot be above 0.01 alpha."
        "Choose at most 10,000,000 base units. Under runtime 495, only subnet 0 has a threshold.";
    615 InvalidNumRootClaim InvalidArgument "A block can claim automatically for at most 50 coldkeys."
        "Choose a number from 0 to 50.";
    616 MaxAllowedUidsLessThanMinAllowedUids InvalidArgument "The subnet would have fewer slots than its minimum."
        "Use at least min_allowed_uids.";
    617 MaxAllowedUIdsLessThanCurrentUIds InvalidArgument "The subnet would have fewer slots than neurons."
        "Use at least the number of neurons, or remove some with `taonet subnets trim`.";
    618 MaxAllowedUidsGreaterThanDefaultMaxAllowedUids InvalidArgument "The subnet would have too many slots."
        "Use at most 256 under Yuma, or 2,500 under Null consensus.";
    619 MinAllowedUidsGreaterThanMaxAllowedUids InvalidArgument "The minimum of slots is not below their number."
        "Use less than max_allowed_uids.";
    620 MinAllowedUidsGreaterThanCurrentUids InvalidArgument "The minimum of slots is not below the number of neurons."
        "Use less than the number of neurons.";
    621 MaxValidatorsLargerThanMaxUIds InvalidArgument "The subnet would have more validator permits than slots."
        "Use at most max_allowed_uids.";
    622 BondsMovingAverageMaxReached InvalidArgument "An owner cannot let an epoch keep that much of the old bonds."
        "Use at most 975,000 (97.5 %).";
    623 NegativeSigmoidSteepness InvalidArgument "Only governance can set a negative steepness."
        "Use a value from 0 to 32,767.";
    624 ActivityCutoffTooLow InvalidArgument "The activity cutoff is too short." "Use at least 360 blocks.";
    625 RevealPeriodTooLarge InvalidArgument "The reveal period is too long." "Use 1 to 100 epochs.";
    626 RevealPeriodTooSmall InvalidArgument "The reveal period is too short." "Use 1 to 100 epochs.";
    627 NotPermittedOnRootSubnet InvalidArgument "This parameter cannot be set on root." "Name another subnet.";
    628 POWRegistrationDisabled Disabled "Under runtime 425, a subnet cannot turn on registration by proof of work."
        "Start a new network without --runtime 425, and without runtime = 425 in its file.";
    629 InvalidAdminValue InvalidArgument "The value is not allowed. The SDK sees `AdminUtils.InvalidValue`."
        "Look up the parameter's rule in the list of parameters.";

    // Weights.
    700 CanNotSetRootNetworkWeights InvalidArgument "The root network has no weights."
        "Name a subnet above 0.";
    701 WeightVecNotEqualSize InvalidArgument "The lists of UIDs and weights differ in length."
        "Send one weight for each UID.";
    702 UidsLengthExceedUidsInSubNet InvalidArgument "There are more weights than UIDs on the subnet."
        "Send at most one weight for each UID.";
    703 NotEnoughStakeToSetWeights InsufficientBalance "The hotkey's stake is below the stake threshold."
        "Stake more to the hotkey; see stake_threshold.";
    704 IncorrectWeightVersionKey InvalidArgument "The version key is lower than the subnet requires."
        "Update the validator; see weights_version_key.";
    705 SettingWeightsTooFast RateLimited "This hotkey set weights, or registered, too recently."
        "Wait weights_set_rate_limit blocks after its last update.";
    706 NeuronNoValidatorPermit NotAuthorized "The hotkey has no validator permit."
        "Stake more and wait for the next epoch. Permits go to the hotkeys with the most stake.";
    707 DuplicateUids InvalidArgument "A UID occurs twice."
        "Send each UID once.";
    708 UidVecContainInvalidOne InvalidArgument "A UID does not exist on this subnet."
        "Look up the UIDs in the metagraph.";
    709 WeightVecLengthIsLow InvalidArgument "There are fewer weights than the subnet requires."
        "Send more weights; see min_allowed_weights.";
    710 CommitRevealEnabled Disabled "The subnet uses commit-reveal, so weights cannot be set openly."
        "Commit the weights instead, or let the owner switch commit_reveal_enabled off.";
    711 CommitRevealDisabled Disabled "The subnet does not use commit-reveal."
        "Set the weights openly instead.";
    712 CommittingWeightsTooFast RateLimited "This hotkey committed, set weights, or registered too recently."
        "Wait weights_set_rate_limit blocks after its last update.";
    713 TooManyUnrevealedCommits LimitExceeded "The hotkey has ten commits that are not revealed yet."
        "Reveal some, or wait until they expire.";
    714 ExpiredWeightCommit Expired "The epoch for revealing this commit has passed."
        "Commit again, wait exactly reveal_period epochs, and then reveal.";
    715 NoWeightsCommitFound NotFound "The hotkey has no commit with the hash of this reveal."
        "Commit first, and reveal exactly the UIDs, values, salt and version key of the commit.";
    716 InvalidRevealCommitHashNotMatch InvalidArgument "None of the hotkey's commits has the hash of this reveal."
        "Send exactly the UIDs, values, salt and version key that were hashed, on the same subnet and mechanism.";
    717 RevealTooEarly TooEarly "The commit cannot be revealed in this epoch."
        "Reveal exactly reveal_period epochs after the commit. If that epoch has passed, commit again.";
    718 IncorrectCommitRevealVersion InvalidArgument "The commit uses the wrong version of commit-reveal."
        "Update the validator; the version is 4.";
    719 CommitTooLong LimitExceeded "The timelocked commit is longer than 5,000 bytes."
        "Commit fewer weights.";
    720 InvalidRevealRound Expired "The round of this timelocked commit has passed."
        "Encrypt the weights again for a later round. A round is a block height on this network.";

    // Serving.
    800 InvalidIpType InvalidArgument "The address is neither IPv4 nor IPv6."
        "Use ip_type 4 or 6.";
    801 InvalidIpAddress InvalidArgument "This address cannot be served."
        "Use an address that others can reach, or 127.0.0.2. Mainnet refuses 127.0.0.1 and ::1.";
    802 InvalidPort InvalidArgument "Port 0 cannot be served."
        "Use the port on which the axon or Prometheus is served.";
    803 ServingRateLimitExceeded RateLimited "The hotkey published its address too recently."
        "Wait serving_rate_limit blocks.";
    804 AccountNotAllowedCommit NotRegistered "The hotkey has no UID on this subnet, so it cannot commit."
        "Register it there first, and sign with the hotkey.";
    805 TooManyFieldsInCommitmentInfo LimitExceeded "The commitment has more than three fields."
        "Send fewer fields.";
    806 SpaceLimitExceeded LimitExceeded
        "A field has more than 512 bytes, or the hotkey published more than commitment_space in this epoch."
        "Send less, or wait for the next epoch. Every commitment counts as at least 100 bytes.";

    // Swapped keys.
    810 NewHotKeyIsSameWithOld InvalidArgument "The new hotkey is the same as the old hotkey."
        "Name another hotkey.";
    811 NewHotKeyNotCleanForRootSwap InvalidArgument "The new hotkey has root stake or root dividends of its own."
        "Use a hotkey that nobody staked to on root.";
    812 HotKeySetTxRateLimitExceeded RateLimited "This coldkey swapped a hotkey too recently."
        "Wait tx_rate_limit blocks after the last swap.";
    813 HotKeySwapOnSubnetIntervalNotPassed RateLimited "This coldkey swapped a hotkey on this subnet too recently."
        "Wait hotkey_swap_interval blocks after the last swap there.";
    814 NotEnoughBalanceToPaySwapHotKey InsufficientBalance "The balance is below the price of swapping a hotkey."
        "Fund the coldkey. A swap costs 0.001 TAO on one subnet, or 0.1 TAO on all subnets.";
    815 NotEnoughBalanceToPaySwapColdKey InsufficientBalance "The balance is below the price of swapping a coldkey."
        "Fund the coldkey: the first announcement costs 0.1 TAO.";
    816 ColdkeySwapAnnouncementNotFound NotFound "This coldkey has announced no swap."
        "Announce the new coldkey by its hash first.";
    817 ColdkeySwapTooEarly TooEarly "The delay of the announced swap has not passed yet."
        "Wait coldkey_swap_delay blocks after the announcement.";
    818 ColdkeySwapReannouncedTooEarly TooEarly "The announcement cannot be replaced or taken back yet."
        "Wait coldkey_swap_reannounce_delay blocks after the swap became possible.";
    819 AnnouncedColdkeyHashDoesNotMatch InvalidArgument "Another coldkey was announced."
        "Name the coldkey whose hash was announced.";
    820 ColdKeyAlreadyAssociated AlreadyExists "The new coldkey has hotkeys or has staked."
        "Choose an unused coldkey, or let the new coldkey sign `taonet tx accept-coldkey-swap`.";
    821 NewColdKeyIsHotkey InvalidArgument "The new coldkey is a hotkey."
        "Choose an unused coldkey, or let the new coldkey sign `taonet tx accept-coldkey-swap`.";
    822 ColdkeySwapAnnounced NotAuthorized
        "The coldkey is about to be swapped, so it can do nothing else. Under older rules, it cannot receive stake."
        "Make the swap, take the announcement back, or dispute it if it is not yours.";
    823 ColdkeySwapDisputed NotAuthorized "This coldkey is frozen or its swap is disputed, so it can make no call."
        "Ask governance to reset or swap the coldkey.";
    824 TipTooHigh LimitExceeded "The tip is too high for safe mode, or for a coldkey that has announced a swap."
        "Safe mode allows 1 TAO of tips in total. During a swap, tip at most the fee; a swap or freeze may tip 1 TAO.";
    825 ColdkeySwapClearTooEarly TooEarly "The announcement cannot be taken back yet."
        "Wait coldkey_swap_reannounce_delay blocks after the swap has become possible.";
    826 ColdkeySwapTooHeavy LimitExceeded "The swap would join more than 256 hotkeys, or move more than 1,024 stakes."
        "Let the new coldkey run `taonet tx accept-coldkey-swap`.";

    // Authorities. This group and the next four are not in subtensor.
    900 InvalidAuthorities InvalidArgument "The list of authorities is empty, repeats an account or is too long."
        "Send one to 128 different accounts.";
    901 AlreadyCandidate AlreadyExists "The hotkey already stands for election."
        "Nothing to do: the next election counts the hotkey's root stake.";
    902 NotCandidate NotFound "The hotkey does not stand for election."
        "Look up the candidates with `taonet authorities list`.";
    903 NotEnoughAuthorityStake InsufficientBalance "The hotkey has too little stake on root to be an authority."
        "Stake more to it on root; see authority_min_stake.";
    904 TooManyCandidates LimitExceeded "There are 512 candidates, and this hotkey has too little stake to replace one."
        "Stake more to the hotkey on root.";
    905 AuthorityIsJailed NotAuthorized "The authority is jailed."
        "Unjail the authority first. `taonet authorities list` shows when that is possible.";
    906 NotJailed NotFound "The account is not jailed."
        "Nothing to do.";
    907 JailNotOver TooEarly "The authority has not been jailed for long enough."
        "Wait until jail_blocks have passed since it was jailed.";
    908 ConsensusModeUnchanged AlreadyExists "This consensus mode is already set for the next era."
        "Nothing to do.";

    // Development networks.
    920 NotADevelopmentNetwork NotAuthorized "Development calls exist on development networks only."
        "Start a development network with `taonet up`, or sign an ordinary call with the account's own key.";
    921 SupplyExhausted LimitExceeded "Minting this amount would exceed the maximum supply."
        "Ask for less: there are never more than 21,000,000 TAO.";
    922 NeedsNewerRevision InvalidArgument "An older taonet has made this network, and its rules lack this call."
        "Start a new network, or set the parameter with `taonet dev set-param`.";

    // Payment channels.
    930 NothingToCollect InsufficientBalance "The amount that can be collected is too small to cover the fee."
        "Collect a voucher with a higher total; `taonet channel show` shows what was collected.";
    931 InvalidVoucher NotAuthorized "The payer did not sign this voucher for this channel."
        "Send the voucher unchanged. Use the hotkey and the subnet that it was signed for.";
    932 ChannelEmpty NotFound "The channel holds no TAO."
        "Check the payer, the miner's hotkey and the subnet with `taonet channel show`.";
    933 NoticePeriodNotOver TooEarly "The miner still has time to collect from this channel."
        "Wait for the block that `taonet channel show` names, then close the channel again.";

    // Governance by holders.
    940 GovernanceNotOffered NotAuthorized "The role of governance was not offered to this account."
        "Ask the account that now governs to run `taonet governance hand-over` first.";
    941 HoldersDoNotGovern Disabled "This network is governed by a key, not by the holders."
        "Let that key run `taonet governance hand-over holders`.";
    942 TooLittleVoice Disabled "The total conviction on root is below the quorum, 2 % of the root stake."
        "Lock more stake on root and let it mature; see `taonet governance list`.";
    943 NoVoice NotAuthorized "The coldkey has no conviction on root, or had none when the proposal was opened."
        "Lock stake on root (netuid 0). A lock counts only for proposals that are opened in later blocks.";
    944 NotADelegate NotFound "When the proposal was opened, this hotkey was not in the top 64 by locked root stake."
        "The coldkeys that locked stake for it must vote themselves.";
    945 InvalidProposal InvalidArgument "The proposal has no calls, more than 16 calls, or a forbidden call."
        "Propose 1 to 16 governance calls.";
    946 AlreadyProposing AlreadyExists "The coldkey has an open proposal."
        "Withdraw that one, or wait until it ends.";
    947 TooManyProposals LimitExceeded "16 proposals are open, and this proposal cannot replace any of them."
        "Wait until a proposal ends, or propose with a coldkey that has more voting power.";
    948 ProposalNotOpen NotFound "No open proposal has this number."
        "See the open ones with `taonet governance list`.";
    949 NotProposer NotAuthorized "Another coldkey made this proposal."
        "Sign with that coldkey, or vote against the proposal.";
    950 NotGuardian NotAuthorized "The signer is not the guardian, or its term has ended."
        "Run `taonet governance list` to see who governs and who is the guardian.";

    // Safe mode and guards.
    960 SafeMode Disabled "The network is in safe mode, which does not allow this call."
        "Wait until it ends; see `taonet safe-mode show`.";
    961 SafeModeTooSoon TooEarly
        "The guardian cannot enter safe mode again yet. The wait is as long as the last safe mode."
        "Wait for the block that `taonet safe-mode show` names, or let governance enter safe mode.";
    962 NotInSafeMode NotFound "The network is not in safe mode."
        "Nothing to do.";
    963 GuardLimitExceeded LimitExceeded "The call and its fee would exceed the coldkey's daily spending limit."
        "Move less or wait. `taonet guard show` shows how much the coldkey can still spend.";
    964 InvalidGuard InvalidArgument "The daily limit is below 1 TAO, or the rescuer is the coldkey itself."
        "Allow at least 1 TAO, and name another key as rescuer.";
    965 NotRescuer NotAuthorized "The signer is neither this coldkey nor its rescuer."
        "Sign with one of the two; `taonet guard show` names the rescuer.";

    // Contracts.
    980 ContractsDisabled Disabled "This network has no contracts." "Use a network whose genesis has a chain_id.";
    981 InvalidChainId InvalidArgument "The transaction is signed for another chain id."
        "Ask the node with eth_chainId, and sign again.";
    982 GasPriceTooLow InvalidArgument "The transaction's gas price is below the network's gas price."
        "Ask the node with eth_gasPrice, and sign again.";
    983 OutOfGas LimitExceeded "The transaction needs more gas than its limit."
        "Ask the node with eth_estimateGas; some instructions cost more here than on Ethereum.";
    984 ContractReverted PolicyViolation "The contract reverted." "Read its reason in the event EthereumExecuted.";
    985 ContractTrapped InvalidArgument "The contract has an invalid instruction, or its code is too long."
        "Compile it for the EVM version cancun, and keep its code within 24,576 bytes.";
    986 InvalidPrecompileCall InvalidArgument "The precompile has no such function, or an argument is out of range."
        "Compare the call with the book's page Precompiles.";
    987 IndirectPrecompileCall NotAuthorized "A delegated or static call cannot change the ledger."
        "Call the precompile with an ordinary call.";
    988 AllowanceTooLow NotAuthorized "The caller is trying to spend more than allowed."
        "Ask the owner of the stake to approve a higher amount.";
    989 InputLengthsUnequal InvalidArgument "The lists of a call differ in length."
        "Give every list one item for each row.";

    // Calls inside calls.
    990 RequireSudo NotAuthorized "Only the sudo key can sign Sudo.sudo."
        "Sign with the sudo key; the storage item Sudo.Key names it.";
    991 CallFiltered InvalidArgument "A batch cannot directly contain another batch."
        "Put all the calls into one batch.";

    // Precompiles.
    995 OnlyForContracts Disabled "An Ethereum key cannot announce a swap, because it could then send no transaction."
        "Transfer the TAO and the stake to the new account instead.";

    // Timelocks.
    1000 TimelockNeedsShim InvalidArgument
        "This is encrypted for the public drand beacon, so this network could never open it."
        "Give the program the shim: `taonet run -- COMMAND`, or `PYTHONPATH=$(taonet shim) COMMAND`.";
    1001 TimelockRevealFailedNotAllowed InvalidArgument
        "Only the chain can mark a field as not revealed."
        "Send a TimelockEncrypted field.";
    1002 TimelockedFieldTooLong LimitExceeded
        "A timelocked field has more than 1,024 bytes."
        "Send less. Encryption adds 244 bytes to the data.";
    1003 UnreadableTimelock InvalidArgument
        "The commit could not be opened as weights of its hotkey."
        "After a hotkey swap, commit again with the new hotkey. Otherwise, encrypt the weights with the SDK, \
         for the hotkey that signs the commit.";
    1004 TimelockExpired Expired
        "The commit's round did not come within its reveal epoch."
        "Commit again. The SDK's commits need a tempo of at least 4.";

    // Proxies.
    1020 TooMany LimitExceeded "The account has 20 proxies, or the delegate has announced 75 calls."
        "Remove one first; `taonet proxy list` shows them.";
    1021 NotFound NotFound "There is no such proxy or announcement."
        "Name it exactly as `taonet proxy list` shows it.";
    1022 NotProxy NotAuthorized "The delegate is no proxy of the real account, or not of this type."
        "Let the real account add it with `taonet proxy add`.";
    1023 Duplicate AlreadyExists "This proxy or this pure account exists already."
        "Choose another type or delay; for a pure account, another index.";
    1024 NoPermission NotAuthorized "The call is not made by the pure account that its arguments describe."
        "Make it through a proxy of that account, with the values of the event PureCreated.";
    1025 Unannounced TooEarly "The proxy has a delay, and the call was not announced that many blocks ago."
        "Announce the call with `taonet proxy announce`, wait, and make it with `taonet proxy execute`.";
    1026 NoSelfProxy InvalidArgument "An account cannot be its own proxy." "Name another account as the delegate.";
    1027 ProxyFiltered NotAuthorized "The type of the proxy does not allow this call."
        "Use a proxy of a type that allows it; `taonet proxy types` lists them.";
    1028 UndecodableCall InvalidArgument "The bytes are not a call that this network serves."
        "Encode the call with the network's metadata, as for an extrinsic.";

    // Weights for several subnets, Ethereum addresses of neurons, and voting power.
    1030 InvalidBatchLength InvalidArgument "The batch is empty, or has more items than there are subnets with root."
        "Send at least one item, and split a longer batch.";
    1031 EvmKeyAssociateRateLimitExceeded RateLimited "The neuron associated an Ethereum address too recently."
        "Wait for evm_key_rate_limit blocks.";
    1032 UnableToRecoverPublicKey InvalidArgument "The signature is not an Ethereum signature."
        "Give its 65 bytes: r, s and v.";
    1033 InvalidRecoveredPublicKey InvalidArgument "The key of this Ethereum address did not sign the association."
        "Sign the hotkey and the Keccak-256 hash of the block number as one message, in the form of EIP-191.";
    1034 EvmKeyAssociationLimitExceeded LimitExceeded "32 neurons of the subnet have this Ethereum address already."
        "Use another address.";
    1035 VotingPowerTrackingNotEnabled Disabled "The subnet does not track voting power." "Nothing to do.";
    1036 InvalidVotingPowerEmaAlpha InvalidArgument "The step of the voting power is above 1."
        "Choose a value of at most 10^18.";

    // The split of a subnet's alpha.
    1060 EmissionWeightsLengthMismatch InvalidArgument "The lists of slots and of parts differ in length."
        "Give one part for each slot.";
    1061 EmissionWeightIndexOutOfRange InvalidArgument "A split has no such slot."
        "Use 0 burn, 1 recycle, 2 owner, 3 validator or 4 miner.";
    1062 EmissionWeightIndexDuplicated InvalidArgument "A slot of the split is named twice."
        "Name each slot once.";
    1063 EmissionSlotsNotAscending InvalidArgument "The slots of the split are not in ascending order."
        "List each slot once, in the order burn, recycle, owner, validator, miner.";
    1064 GammaEmissionTargetNotWhitelisted InvalidArgument "No subnet is approved for a gamma share."
        "Divide the alpha among the five ordinary slots.";
    1065 EmissionWeightsNotSettableOnRoot InvalidArgument "Root emits no alpha, so it has no split."
        "Name another subnet.";
    1066 BurnRecycleEmissionAboveMaximum InvalidArgument "The split burns and recycles more than 33 %."
        "Burn and recycle at most 33 % together.";
    1067 OwnerEmissionAboveMaximum InvalidArgument "The split gives the owner more than 33 %."
        "Give the owner at most 33 %.";
    1068 ValidatorEmissionAboveMaximum InvalidArgument "The split gives validators more than 50 %."
        "Give validators at most 50 %.";
    1069 MinerEmissionBelowMinimum InvalidArgument "The split gives miners less than 33 %."
        "Lower the other parts, so that miners get at least 33 %.";
    1070 EmissionWeightsDoNotSumToOne InvalidArgument "The parts of the split do not add up to the whole."
        "Make the five parts add up to exactly 2^64 - 1.";
    1071 ValidatorEmissionTooLowToPreserveRoot InvalidArgument "Root would get all of the validators' part."
        "Give validators more than root's share, which `taonet explain emission` shows.";
    1072 Deprecated Disabled "The runtime of this network has replaced this setting."
        "Set the owner's cut as a part of the split, with `taonet subnets set-split`.";

    // Null consensus and collateral.
    1080 TooManyUIDsPerMechanism LimitExceeded "Under Yuma, all mechanisms of a subnet have at most 256 UIDs together."
        "Lower max_allowed_uids to 256, divided by mechanism_count. Under Null, use `taonet subnets trim-null`.";
    1081 TooManyWeightsForNullMechanism LimitExceeded "The row has more weights than a mechanism of this subnet allows."
        "Send at most 2,500 weights, divided by mechanism_count.";
    1082 CommitPayloadTooLarge LimitExceeded "The timelocked commit is too long for this subnet."
        "Commit at most 5,000 bytes under Yuma. Under Null, commit at most 32,768, divided by mechanism_count.";
    1083 CollateralLockShareTooHigh InvalidArgument "The lock share is not between 0 and 95 %."
        "Use a value from 0 to 62,258.";
    1084 CollateralDrainRatioOutOfBounds InvalidArgument "The drain ratio is 0 or above 10."
        "Use a ratio above 0 and at most 10.0, with a decimal point.";
    1085 ColdkeyCollateralPositionsFull LimitExceeded "The coldkey has collateral with 32 hotkeys on this subnet."
        "Use another coldkey, or wait until a hotkey has earned its collateral back.";
    1086 KeepStakeBlockedByCollateral PolicyViolation "The old hotkey has collateral, which must follow its UID."
        "Swap the hotkey without keeping the stake.";

    // Baskets, and further errors of staking.
    1120 ReplacedByBaskets Disabled "Baskets have no claim types, no automatic claims and no thresholds of subnets."
        "Claim with `taonet root claim`. The only threshold is root_claim_threshold of subnet 0.";
    1121 TooManyStakingHotkeys LimitExceeded
        "The coldkey owns or stakes to too many hotkeys. The limit is 256, or 128 when another account adds the hotkey."
        "Use one of those hotkeys, or first unstake everything from one that the coldkey does not own.";

    // Transfers in extrinsics. A native transfer fails with `InsufficientBalance`.
    1151 FundsUnavailable InsufficientBalance "The balance is too low for this transfer."
        "Use a smaller amount or fund the account.";
    1152 NotExpendable InsufficientBalance "The transfer would leave less than the existential deposit."
        "Use a smaller amount, or transfer_allow_death.";

    // Runtimes.
    1153 NeedsNewerRuntime Disabled "The runtime of this network does not have this feature."
        "Start a new network without --runtime 425, and without runtime = 425 in its file.";

    // Substrate's pallets, in extrinsics.
    1154 Frozen InsufficientBalance "An account with reserved TAO must keep the existential deposit."
        "Use a smaller amount, or first remove the account's proxies and announcements.";
    1155 ConsumerRemaining InvalidArgument "An account with reserved TAO cannot be emptied."
        "Leave it at least the existential deposit.";
    1156 SafeModeIsOn AlreadyExists "Safe mode is on already. The SDK sees `SafeMode.Entered`."
        "To extend it, use `taonet safe-mode enter`.";
    1157 SafeModeIsOff NotFound "Safe mode is off already. The SDK sees `SafeMode.Exited`."
        "Nothing to do.";

    // The errors from 1200 on exist only since runtime 608.
    1200 InsufficientInputAmount InsufficientLiquidity "The trade would pay out zero."
        "Use a larger amount.";
    1201 InvalidPoolLiquidityTaxBps InvalidArgument "The tax on pools is above 50 % a year."
        "Choose a value of at most 5000.";
    1220 NewColdKeyIsSameWithOld InvalidArgument "The new coldkey is the same as the old coldkey."
        "Name another coldkey.";
    1221 ColdkeySwapDestinationNotAllowed NotAuthorized "The new coldkey is in use, and has not agreed to the swap."
        "Choose an unused coldkey, or let the new coldkey run `taonet wallet swap-coldkey accept`.";
    1222 ColdkeySwapDestinationReserved NotAuthorized "The account has agreed to replace a coldkey, so it is no hotkey."
        "Use another hotkey.";
    1223 ColdkeyIsGuarded NotAuthorized "A coldkey with a guard cannot swap itself, or a thief could take everything."
        "Run `taonet guard remove`, and wait until that takes effect. Or ask governance to swap the coldkey.";
    1260 PrecompileNotModelled InvalidArgument
        "taonet does not model this function of a precompile, or it does not exist."
        "Compare the call with the book's page Precompiles.";
}

impl CallError {
    /// The stable number.
    pub const fn number(self) -> u16 {
        self as u16
    }

    /// The error with the given number, if there is one.
    pub fn from_number(number: u16) -> Option<CallError> {
        CallError::ALL.iter().copied().find(|error| error.number() == number)
    }
}

/// Returns `error` unless the condition holds.
pub(crate) fn ensure(holds: bool, error: CallError) -> Result<(), CallError> {
    if holds { Ok(()) } else { Err(error) }
}

impl fmt::Display for CallError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} {}", self.name(), self.sentence(), self.remedy())
    }
}

impl std::error::Error for CallError {}

impl BorshSerialize for CallError {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        self.number().serialize(writer)
    }
}

impl BorshDeserialize for CallError {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<CallError> {
        let number = u16::deserialize_reader(reader)?;
        CallError::from_number(number)
            .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "unknown call error number"))
    }
}

impl serde::Serialize for CallError {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
