//! The economics of subnets as pure functions.
//!
//! Nothing here depends on accounts, keys, blocks or a clock: plain numbers go in, plain numbers come out, and the same
//! inputs give the same bits on every machine. The modules, in reading order:
//!
//! 1. [`fixed`]: fixed-point numbers with precisely specified rounding. [`amount`]: separate types for amounts of TAO
//!    and alpha. [`values`]: how such values are read from text.
//! 2. [`halving`] says how much TAO a block creates. [`emission`] divides this TAO among the subnets, and distributes
//!    each subnet's alpha.
//! 3. [`yuma`]: once per tempo, an epoch turns validators' weights into incentive for miners and dividends for
//!    validators.
//! 4. [`pool`]: the market between TAO and the alpha of a subnet.
//! 5. [`share_pool`]: the stake that all stakers of a hotkey own together. [`claims`]: how runtime 425 pays root's
//!    stakers. [`locks`]: locked alpha and the conviction that it gives.
//! 6. [`registration`]: the cost of registering a neuron or a subnet, and which neuron or subnet is evicted when there
//!    is no room.
//! 7. Choices of a subnet: [`null`] consensus instead of Yuma, and [`collateral`] for registrations.
//!
//! [`neurons`] covers the off-chain side of a subnet: the behavior of miners and validators. The modules above do not
//! depend on it.
//!
//! All functions are total: they accept every input and never panic. Each module states where it deviates from
//! Bittensor's mainnet.

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::float_arithmetic)
)]

pub mod amount;
pub mod claims;
pub mod collateral;
pub mod emission;
pub mod fixed;
pub mod halving;
pub mod locks;
pub mod neurons;
pub mod null;
pub mod pool;
pub mod registration;
pub mod share_pool;
pub mod values;
pub mod yuma;

/// An error from parsing a text, or a miner's reason for refusing a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// A text is not a valid amount, policy, challenge or answer. The message describes the expected form.
    Parse(String),
    /// The caller is not registered on the subnet.
    NotRegistered,
    /// The caller has no validator permit.
    NoPermit,
    /// The caller has reached its request limit for this block.
    TooManyRequests,
}

impl Error {
    /// Creates a parse error with the message "expected `form`".
    pub fn expected(form: &str) -> Error {
        Error::Parse(format!("expected {form}"))
    }
}

impl std::fmt::Display for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Error::Parse(message) => f.write_str(message),
            Error::NotRegistered => {
                f.write_str("your hotkey is not registered on this subnet; register it first")
            }
            Error::NoPermit => f.write_str("your hotkey has no validator permit; it needs more stake"),
            Error::TooManyRequests => {
                write!(
                    f,
                    "you may send at most {} requests per block; wait for the next block",
                    neurons::MAX_REQUESTS_PER_BLOCK
                )
            }
        }
    }
}

impl std::error::Error for Error {}
