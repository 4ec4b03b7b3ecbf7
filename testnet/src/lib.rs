//! The command line `taonet`.
//!
//! - [`cli`] declares the commands and prints their results.
//! - [`init`] creates the files of a new subnet.
//!
//! `taonet_orchestrator` runs networks of processes, [`taonet_simulator`] runs networks in one process, and
//! [`taonet_conformance`] checks the golden vectors.
//!
//! | to find | read |
//! |---|---|
//! | which options apply to an existing network | `cli/networks/up/existing_network.rs` |
//! | which commands a browser may run | `cli/networks/page/commands.rs` |
//! | how accounts and subnets are named | `cli/input/names.rs` |
//! | how the exit code is chosen | `cli/output/exit_code.rs` |

pub mod cli;
pub mod init;
