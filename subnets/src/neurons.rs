//! The behavior of miners and validators, which run outside the chain and react to each block.
//!
//! ```text
//!              block committed                     answers in                      before the epoch
//!  validator ──────────────────▶ ask all miners ───────────────▶ score, average ──────────────────▶ set weights
//!  miner     ──────────────────▶ publish the address, once       request ──▶ admit? ──▶ answer
//! ```
//!
//! Rules:
//! 1. Both are state machines without clock, keys and network: they get a view of the chain as plain numbers and return
//!    actions. A simulation and real processes execute the same actions.
//! 2. A neuron is identified by its UID *and* the block of its registration. A new owner of a UID inherits nothing.
//! 3. Each subnet has a [`task`], which defines its questions and how answers are scored. The tasks [`beliefs`] and
//!    [`tour`] are built in, and the [`registry`] holds the code of a task. Each neuron has a [`policy`], which says
//!    how it deviates from the standard behavior.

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

/// The number of a neuron on its subnet.
pub type Uid = u16;

/// The public key of a hotkey.
pub type Hotkey = [u8; 32];

/// The weights of one validator: pairs of UID and weight, by ascending UID.
pub type Weights = Vec<(Uid, u16)>;
