//! The tests of this crate that need a whole network. They are compiled into one binary.

mod authorities;
mod faults;
mod network;
mod oracle;
mod overload;

/// The in-memory network; the crate `taonet-simulator` compiles the same files.
#[path = "../../../testnet/simulator/src/sim/mod.rs"]
pub mod sim;
