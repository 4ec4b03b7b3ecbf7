//! The command line `taonet`, and networks of real processes on this computer.
//!
//! - [`cli`] declares the commands and prints their results; [`screen`] shows their progress.
//! - [`network`] starts, changes and stops a network of processes.
//! - `drill` tries one fault after another on a validator's program.
//! - [`load`] sends transactions to real nodes and measures the results.
//! - [`init`] creates the files of a new subnet.
//!
//! [`taonet_simulator`] runs networks in one process, and [`taonet_conformance`] checks the golden vectors.
//!
//! | to find | read |
//! |---|---|
//! | where a network keeps each file | `network/stored/layout.rs` |
//! | which folders taonet may delete | `network/stored/ownership.rs` |
//! | which processes taonet may signal | `network/process/writers.rs` |
//! | the lock that keeps two commands from forking the chain | `network/stored/turn.rs` |
//! | which options apply to an existing network | `cli/networks/up/existing_network.rs` |
//! | which of the user's files a program can change | `network/programs/isolation/` |
//! | whether a program is starting, working or dead | `network/waits/state.rs` |
//! | how long a block waits for programs | `network/waits/block_barrier.rs`, `network/blocks/pace.rs` |
//! | which commands a browser may run | `cli/networks/page/commands.rs` |
//! | how accounts and subnets are named | `cli/input/names.rs` |
//! | how the exit code is chosen | `cli/output/exit_code.rs` |

#[cfg(feature = "processes")]
pub mod cli;
#[cfg(feature = "processes")]
mod drill;
#[cfg(feature = "processes")]
pub mod init;
#[cfg(feature = "processes")]
pub mod load;
#[cfg(feature = "processes")]
pub mod network;
#[cfg(feature = "processes")]
pub mod screen;

#[doc(hidden)]
mod old_names;
#[doc(hidden)]
pub use old_names::*;
