//! Creates, resumes, saves, grows and ends a network.
//!
//! This is the lowest layer that owns a whole network. It puts the steps of `launch` and `control` in order, and cleans
//! up when one of them fails. [`start()`], [`resume()`] and [`restore()`] return a network, and [`Running`] owns it.
//! [`Members`] adds and removes nodes and neurons, [`state`] saves a network to one file, and `remote` runs one on
//! several computers.
//!
//! Rules:
//! 1. [`start()`] returns when every node has the same block and state root. If the start fails, the error names
//!    the node and the failed check, no process is left running, and the logs are kept (`failure.rs`).
//! 2. All processes end when the [`Running`] value is dropped or the program is killed, unless [`Running::detach`] was
//!    called.
//!
//! ```no_run
//! use taonet_orchestrator::{disk::Home, launch::Options, lifecycle};
//!
//! # async fn example() -> Result<(), taonet_api::ApiError> {
//! let options = Options::default()
//!     .binary("target/release/taonet")
//!     .program("m1", "python3 neurons/miner.py")
//!     .program("val-a", "python3 neurons/validator.py --debug");
//! let network = lifecycle::start(&Home::find(), &options).await?;
//! println!("its folder is {}", network.running.record.dir.display());
//! # Ok(())
//! # }
//! ```

mod edits;
mod members;
mod remote;
mod restore;
mod resume;
mod running;
mod services;
mod start;
pub mod state;
pub mod typed;

pub use edits::apply_edits;
pub use members::{
    AddedNeuron, Members, NewNeuron, deregistration, elections::Election, loopback::accept_loopback,
};
pub use remote::{P2P_PORT, RPC_PORT, export, guest_node, hosts, kubernetes, localnet};
pub use restore::restore;
pub use resume::resume;
pub use running::{Running, Started};
pub use services::start_services;
pub use start::{NewNetwork, start, start_showing, title, with_early_blocks};

pub(crate) use start::{start_temporary, start_with};
