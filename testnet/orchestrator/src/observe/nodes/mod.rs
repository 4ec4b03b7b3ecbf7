//! Asks the nodes: whether they answer and agree, which of them lead, and what they know of the past.

pub mod calls;
pub(super) mod forecast;
pub mod health;
pub(crate) mod longest_chain;
pub(super) mod longest_history;
pub mod node;
pub(super) mod node_requests;
pub(super) mod partition;
pub mod permissions;
pub(super) mod whole_chain;
