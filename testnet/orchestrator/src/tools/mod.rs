//! The top layer: tries faults, load and scenarios on a network.
//!
//! It may use every other layer, and nothing in this crate uses it.
//!
//! - [`drill`] tries one fault after another on a validator's program.
//! - [`load`] sends transactions to real nodes and measures the results.
//! - [`backend`] runs a scenario on real nodes and neurons.

pub mod backend;
pub mod drill;
pub mod load;
