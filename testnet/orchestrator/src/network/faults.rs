//! Faults that a user injects into a running network. Signals to processes are in `node.rs` and `neurons.rs`.

pub mod links;
pub mod lost_database;
pub mod neuron_links;
pub(crate) mod partition;
pub mod recovery;
