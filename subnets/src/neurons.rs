//! The behavior of miners and validators, which run outside the chain and react to each block.
//!
//! ```text
//!              block committed                     answers in                      before the epoch
//!  validator ──────────────────▶ ask all miners ───────────────▶ score, average ──────────────────▶ set weights
//!  miner     ──────────────────▶ publish the address, once       request ──▶ admit? ──▶ answer
//! ```
//!
//! Rules:
//! 1. Miners and validators are state machines with no access to a clock, keys or the network. They get a view of the
//!    chain as plain numbers, and return actions. Either a simulation or a real process then executes these actions.
//! 2. A neuron is identified by its UID *and* the block in which it registered. So a neuron that takes over a UID does
//!    not inherit the scores of its predecessor.
//! 3. Each subnet has a [`task`], which defines its questions and how answers are scored. The tasks [`beliefs`] and
//!    [`tour`] are built in, and the [`registry`] holds each task's miners and validator. Each neuron has a [`policy`],
//!    which says how the neuron deviates from the standard behavior.

pub mod beliefs;
pub mod miner;
pub mod policy;
pub mod registry;
pub mod task;
pub mod tour;
pub mod validator;

pub use miner::{Caller, MAX_REQUESTS_PER_BLOCK, MinerRole, MinerView};
pub use policy::{MinerPolicy, Policy, TraderAction, TraderPolicy, WeightSource};
pub use validator::{
    Neuron, PublishedWeights, Rating, Ratings, ValidatorAction, ValidatorEvent, ValidatorRole, ValidatorView,
};

/// The index of a neuron within its subnet.
pub type Uid = u16;

/// The public key of a hotkey.
pub type Hotkey = [u8; 32];

/// The weights of one validator: pairs of UID and weight, by ascending UID.
pub type Weights = Vec<(Uid, u16)>;
