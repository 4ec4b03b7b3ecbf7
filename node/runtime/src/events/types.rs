//! The types in the fields of events. Each entry starts with the module path that the type has in subtensor's metadata.

use taonet_chain::{
    Hash,
    extrinsic::types::public::{H160, Weight},
    public_types,
};

public_types! {
    "frame_system" enum Phase { ApplyExtrinsic(u32), Finalization, Initialization }
    "frame_system" struct DispatchEventInfo { weight: Weight, class: DispatchClass, pays_fee: Pays }
    "frame_support::dispatch" enum DispatchClass { Normal, Operational, Mandatory }
    "frame_support::dispatch" enum Pays { Yes, No }
    "sp_runtime" enum DispatchError {
        Other, CannotLookup, BadOrigin, Module(ModuleError), ConsumerRemaining, NoProviders, TooManyConsumers,
        Token(TokenError), Arithmetic(ArithmeticError), Transactional(TransactionalError), Exhausted, Corruption,
        Unavailable, RootNotAllowed, Trie(TrieError)
    }
    "sp_runtime" struct ModuleError { index: u8, error: [u8; 4] }
    "sp_runtime" enum TokenError {
        FundsUnavailable, OnlyProvider, BelowMinimum, CannotCreate, UnknownAsset, Frozen, Unsupported, CannotCreateHold,
        NotExpendable, Blocked
    }
    "sp_arithmetic" enum ArithmeticError { Underflow, Overflow, DivisionByZero }
    "sp_runtime" enum TransactionalError { LimitReached, NoLayer }
    "sp_runtime::proving_trie" enum TrieError {
        InvalidStateRoot, IncompleteDatabase, ValueAtIncompleteKey, DecoderError, InvalidHash, DuplicateKey,
        ExtraneousNode, ExtraneousValue, ExtraneousHashReference, InvalidChildReference, ValueMismatch, IncompleteProof,
        RootMismatch, DecodeError
    }
    "pallet_commitments::types" enum RevealFailure {
        SignatureDeserialize, CiphertextDeserialize, Decrypt, EmptyPlaintext, PulseExpired, RoundMismatch
    }
    "pallet_safe_mode::pallet" enum SafeModeExit as ExitReason { Timeout, Force }
    "evm_core::error" enum ExitReason { Succeed(ExitSucceed), Error(ExitError), Revert(ExitRevert), Fatal(ExitFatal) }
    "evm_core::error" enum ExitSucceed { Stopped, Returned, Suicided }
    "evm_core::error" enum ExitError {
        StackUnderflow, StackOverflow, InvalidJump, InvalidRange, DesignatedInvalid, CallTooDeep, CreateCollision,
        CreateContractLimit, OutOfOffset, OutOfGas, OutOfFund, PCUnderflow, CreateEmpty, Other(String), MaxNonce,
        InvalidCode(u8)
    }
    "evm_core::error" enum ExitRevert { Reverted }
    "evm_core::error" enum ExitFatal { NotSupported, UnhandledInterrupt, CallErrorAsFatal(ExitError), Other(String) }
    "ethereum::log" struct Log { address: H160, topics: Vec<Hash>, data: Vec<u8> }
}
