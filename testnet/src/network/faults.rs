//! Faults that a user injects into a running network. Signals to processes are in `node.rs` and `neurons.rs`.

pub mod links;
pub(crate) mod lost_database;
pub(crate) mod neuron_links;
pub(crate) mod recovery;
