//! The command line `taonet`.
//!
//! - `cli` declares the commands and prints their results.
//! - `page` serves the live page and draws `taonet top`. It uses what the commands share, in `cli/input`, `cli/output`
//!   and `cli/chain`. Only `cli/mod.rs` and `taonet up` use it.
//! - `pipe` answers the Python package. It uses `cli`, and only [`run`] uses it.
//! - [`init`] creates the files of a new subnet.
//!
//! `taonet_orchestrator` runs networks of processes, [`taonet_simulator`] runs networks in one process,
//! [`taonet_explain`] explains what the chain did, and [`taonet_conformance`] checks the golden vectors.
//!
//! | to find | read |
//! |---|---|
//! | which options apply to an existing network | `cli/networks/up/existing_network.rs` |
//! | which commands a browser may run | `page/commands.rs` |
//! | how accounts and subnets are named | `cli/input/names.rs` |
//! | how the exit code is chosen | `cli/output/exit_code.rs` |

mod cli;
pub mod init;
mod page;
mod pipe;

// A dependency only for its features; the workspace's Cargo.toml says why.
use once_cell as _;

/// Parses the command line and runs the command.
pub fn run() -> std::process::ExitCode {
    cli::run(pipe::run)
}
