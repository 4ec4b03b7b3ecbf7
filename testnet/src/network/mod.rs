//! A network of real processes on this computer.
//!
//! [`Running`] starts a network and stops it: `plan` writes its folder, [`process`] and [`neurons`] start its
//! processes, and [`node`] checks that all nodes agree. [`record`] describes what runs where, for tools. [`epochs`]
//! checks the economy epoch by epoch.
//!
//! [`node`] also kills, pauses and restarts nodes, [`links`] makes links slow, lossy or cut, and [`time`] controls the
//! blocks of a development network, with [`pacing`] as fast as its neurons work.
//!
//! [`hosts`] and [`kubernetes`] run the same network on several computers.

pub mod backend;
pub mod epochs;
pub mod hosts;
pub mod kubernetes;
pub mod links;
pub mod neurons;
pub mod node;
pub mod pacing;
pub mod plan;
pub mod process;
pub mod record;
mod running;
mod sdk;
#[cfg(test)]
mod tests;
pub mod time;

pub use neurons::wrap;
pub use node::NetworkError;
pub use plan::Fork;
pub use plan::Options;
pub use running::Running;
