//! The command line `taonet`, and networks of real processes on this computer.
//!
//! - [`cli`] declares the commands and prints their results; [`screen`] shows their progress.
//! - [`network`] starts, changes and stops a network of processes.
//! - [`load`] sends transactions to real nodes and measures the results.
//! - [`init`] creates the files of a new subnet.
//!
//! [`taonet_simulator`] runs networks in one process, and [`taonet_conformance`] checks the golden vectors.

pub mod cli;
pub mod init;
pub mod load;
pub mod network;
pub mod screen;
