//! Reads from the logs why a node or a neuron has failed.

pub mod exit_reason;
pub(crate) mod failed_tasks;
pub mod failure;
pub(crate) mod refused_calls;
mod symptoms;
mod traceback;
