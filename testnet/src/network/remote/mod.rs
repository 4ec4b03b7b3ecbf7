//! Networks on other computers and in containers.

pub(crate) mod export;
pub(crate) mod guest_node;
pub mod hosts;
pub mod kubernetes;
pub(crate) mod localnet;
mod settings;
pub(crate) mod sharing;

/// The port for connections between nodes.
pub(crate) const P2P_PORT: u16 = 30_333;
/// The port of the API.
pub(crate) const RPC_PORT: u16 = 9_850;
