//! The economics of subnets as pure functions.
//!
//! Nothing here depends on accounts, keys, blocks or a clock: plain numbers go in, plain numbers come out, and the same
//! inputs give the same bits on every machine. The modules, in reading order:
//!
//! 1. [`fixed`]: fixed-point numbers with precisely specified rounding. [`amount`]: separate types for amounts of TAO
//!    and alpha.
//! 2. [`halving`] says how much TAO a block creates. [`emission`] shares it among subnets and distributes their alpha.
//! 3. [`yuma`]: once per tempo, an epoch turns validators' weights into incentive for miners and dividends for
//!    validators.
//! 4. [`pool`]: the market between TAO and the alpha of a subnet.
//! 5. [`share_pool`]: the stake that all stakers of a hotkey own together. [`claims`]: dividends of root's stakers.
//!    [`locks`]: locked alpha and the conviction that it gives.
//! 6. [`registration`]: the cost of registering a neuron or a subnet, and which neuron or subnet is evicted when there
//!    is no room.
//!
//! [`neurons`] covers the off-chain side of a subnet: the behavior of miners and validators. The modules above do not
//! depend on it.
//!
//! All functions are total: every input is valid and none panics. Each module states where it deviates from the public
//! Bittensor network.

#![cfg_attr(
    not(test),
    deny(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::float_arithmetic)
)]

pub mod amount;
pub mod claims;
pub mod emission;
pub mod fixed;
pub mod halving;
pub mod locks;
pub mod neurons;
pub mod pool;
pub mod registration;
pub mod share_pool;
pub mod yuma;

/// An error from parsing an amount, a policy, a challenge or an answer. The message describes the expected form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseError(String);

impl ParseError {
    /// Creates an error with the message "expected `form`".
    pub fn expected(form: &str) -> ParseError {
        ParseError(format!("expected {form}"))
    }
}

impl std::fmt::Display for ParseError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ParseError {}
