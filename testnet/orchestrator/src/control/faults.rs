//! Faults that a user injects into a running network. Signals to processes are in `nodes.rs` and `neurons.rs`.

pub(super) mod lost_database;
pub mod neuron_links;
pub mod node_links;
pub mod recovery;
