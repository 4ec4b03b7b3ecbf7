//! The command line `taonet`, and networks of real processes on this computer.
//!
//! - [`cli`] declares the commands and prints their results; [`screen`] shows their progress.
//! - [`network`] starts, changes and stops a network of processes.
//! - `drill` tries one fault after another on a validator's program.
//! - [`load`] sends transactions to real nodes and measures the results.
//! - [`init`] creates the files of a new subnet.
//!
//! [`taonet_simulator`] runs networks in one process, and [`taonet_conformance`] checks the golden vectors.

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
