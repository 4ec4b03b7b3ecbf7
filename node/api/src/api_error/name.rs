//! The names of errors and health problems, and what callers need to know about them.
//!
//! A name travels as text, in `ApiError::name` and in JSON, and users' programs match on it. So a variant is never
//! renamed. taonet's own code uses only this enum, and `testnet/tests/tidy/error_names.rs` enforces that.

use serde::{Serialize, Serializer};
use taonet_chain::CallError;

/// Declares [`ErrorName`]. The text of a name is its identifier.
macro_rules! names {
    ($($name:ident,)+) => {
        /// The name of an error or of a health problem.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[allow(missing_docs)]
        pub enum ErrorName {
            /// The error of a call, which the chain's table names.
            Call(CallError),
            $($name,)+
        }

        impl ErrorName {
            /// The name as users see it.
            pub const fn as_str(self) -> &'static str {
                match self {
                    ErrorName::Call(error) => error.name(),
                    $(ErrorName::$name => stringify!($name),)+
                }
            }

            /// Returns `None` for an unknown name, which a node of a newer release may send. A call can fail with
            /// `NotFound` too; that text gives [`ErrorName::NotFound`].
            pub fn parse(text: &str) -> Option<ErrorName> {
                match text {
                    $(stringify!($name) => Some(ErrorName::$name),)+
                    _ => CallError::ALL.iter().copied().find(|error| error.name() == text).map(ErrorName::Call),
                }
            }
        }
    };
}

names! {
    // Any request or command.
    Broken,
    Busy,
    CommandFailed,
    Internal,
    InvalidRequest,
    Late,
    NoEntropy,
    NotFound,
    RateLimited,
    Storage,
    System,
    Timeout,
    TooLarge,

    // The connection to a node.
    InvalidMessage,
    NoTls,
    NotGrpc,
    OtherVersion,
    Stopping,
    Unexpected,
    Unimplemented,
    Unreachable,
    Untrusted,

    // Access.
    DevelopmentRestricted,
    ForeignName,
    NotAllowed,
    NotShared,
    OwnerOnly,
    TlsNeeded,
    TokenNeeded,
    TokenUnencrypted,

    // A transaction that is refused.
    AccountFull,
    BadSignature,
    CannotPayFee,
    Conflict,
    Expired,
    FailedOnRequest,
    Full,
    Known,
    NonceAhead,
    NonceUsed,
    NotYetValid,
    ShieldEraTooLong,
    Undecodable,
    UnknownBlock,
    WrongNetwork,

    // A transaction that was pending.
    Dropped,
    LeftOut,
    NotExecuted,
    Replaced,
    Reverted,

    // Light clients and forks.
    NoEpoch,
    NotBelieved,
    OtherForm,
    StateDiscarded,
    TakenBack,

    // Neurons.
    NoAnswer,
    NoGuess,
    OpenedWallet,

    // What a user has typed.
    AmbiguousAccount,
    BadKeyFile,
    BadSecret,
    KeyExists,
    NotConfirmed,
    UnknownKey,
    UnknownSecret,
    WhichNetwork,
    WorkDoesNotPay,

    // Controlling a network.
    BrokenCheckpoint,
    CannotMine,
    CheckpointExists,
    FaultCannotApply,
    MightFork,
    NetworkPaused,
    NodeEnded,
    NodeLate,
    NodesDiffer,
    NodesMissing,
    NotDev,
    NothingLost,
    OnlyCopy,
    OtherBlock,
    QuorumVotes,
    TooManyCheckpoints,

    // Health problems. A command that one of them stops fails with the same name.
    AddressGone,
    AuthorityAbsent,
    Behind,
    BlockAhead,
    ChainIsGone,
    CommandSuspended,
    CutOff,
    Disagreement,
    Fork,
    LinksCut,
    ModesDiffer,
    NetworkDown,
    NeuronDead,
    NeuronDown,
    NoBlocks,
    NoQuorum,
    NodeDown,
    NodePaused,
    NodeSilent,
    Observing,
    OtherGenesis,
    QuorumLost,
    StillHeld,
    TransactionStuck,
    VacantSeat,
}

impl ErrorName {
    /// Whether no node gets a block while this health problem lasts.
    pub fn stops_blocks(self) -> bool {
        matches!(
            self,
            Self::NoQuorum
                | Self::NetworkDown
                | Self::ChainIsGone
                | Self::QuorumLost
                | Self::StillHeld
                | Self::BlockAhead
                | Self::NoBlocks
        )
    }

    /// Whether a request has failed because the node has ended, or the connection to it has.
    pub fn is_disconnection(self) -> bool {
        matches!(self, Self::Unexpected | Self::Unreachable | Self::Stopping)
    }

    /// Whether a transaction stays in the mempool after the wait for it has failed with this error.
    pub fn leaves_transaction_pending(self) -> bool {
        matches!(self, Self::NoQuorum | Self::StillHeld)
    }

    /// Whether a transaction was refused for its nonce.
    pub fn is_wrong_nonce(self) -> bool {
        matches!(self, Self::NonceUsed | Self::NonceAhead)
    }

    /// Whether a node refuses a transaction with this error if another one has taken its nonce.
    pub fn may_be_taken_nonce(self) -> bool {
        matches!(self, Self::Known | Self::AccountFull | Self::NonceUsed)
    }

    /// Whether more TAO would fix the error.
    pub fn is_lack_of_tao(self) -> bool {
        matches!(
            self,
            Self::CannotPayFee
                | Self::Call(
                    CallError::InsufficientBalance
                        | CallError::InsufficientTaoBalance
                        | CallError::NotEnoughBalanceToStake
                        | CallError::CannotAffordLockCost
                        | CallError::NotEnoughBalanceToPaySwapHotKey
                        | CallError::NotEnoughBalanceToPaySwapColdKey
                )
        )
    }
}

impl Serialize for ErrorName {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ApiError;
    use taonet_chain::InvalidTransaction as Invalid;
    use taonet_consensus::Error;

    #[test]
    fn the_names_that_the_pure_crates_give_are_known() {
        let no_fee = Invalid::CannotPayFee { needed: Default::default(), balance: Default::default() };
        let no_subnet = CallError::SubnetNotExists;

        for (error, name) in [
            (Error::Invalid(Invalid::TooLarge), ErrorName::TooLarge),
            (Error::Invalid(Invalid::WrongNetwork), ErrorName::WrongNetwork),
            (Error::Invalid(Invalid::DevelopmentRestricted), ErrorName::DevelopmentRestricted),
            (Error::Invalid(Invalid::NotYetValid(1)), ErrorName::NotYetValid),
            (Error::Invalid(Invalid::Expired(1)), ErrorName::Expired),
            (Error::Invalid(Invalid::BadSignature), ErrorName::BadSignature),
            (Error::Invalid(Invalid::UnknownBlock), ErrorName::UnknownBlock),
            (Error::Invalid(Invalid::NonceUsed(1)), ErrorName::NonceUsed),
            (Error::Invalid(Invalid::NonceAhead(1)), ErrorName::NonceAhead),
            (Error::Invalid(no_fee), ErrorName::CannotPayFee),
            (Error::Invalid(Invalid::Call(no_subnet)), ErrorName::Call(no_subnet)),
            (Error::Malformed, ErrorName::InvalidMessage),
            (Error::Log { height: 1, record: 0 }, ErrorName::Storage),
            (Error::Known, ErrorName::Known),
            (Error::AccountFull, ErrorName::AccountFull),
            (Error::Conflict, ErrorName::Conflict),
            (Error::MempoolFull, ErrorName::Full),
            (Error::InProgress, ErrorName::CannotMine),
        ] {
            assert_eq!(ApiError::from(error).known_name(), Some(name));
        }
        assert_eq!(ErrorName::parse("OfANewerRelease"), None);
    }
}
