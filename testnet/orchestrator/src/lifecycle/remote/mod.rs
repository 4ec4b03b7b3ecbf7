//! Networks on other computers and in containers.

pub mod export;
pub mod guest_node;
pub mod hosts;
pub mod kubernetes;
pub mod localnet;
mod settings;

/// The port for connections between nodes.
pub const P2P_PORT: u16 = 30_333;
/// The port of the API.
pub const RPC_PORT: u16 = 9_850;
