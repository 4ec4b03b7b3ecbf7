//! Networks on other computers and in containers.

pub(crate) mod export;
pub mod hosts;
pub(crate) mod joining;
pub mod kubernetes;
pub(crate) mod localnet;
mod settings;
pub(crate) mod visitors;

/// The port for connections between nodes.
const P2P_PORT: u16 = 30_333;
/// The port of the API.
pub(crate) const RPC_PORT: u16 = 9_850;
