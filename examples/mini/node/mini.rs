//! The program `mini`. Its code is in the library, where the tests can reach it.

use clap::Parser;
use std::{env, process::Command, process::ExitCode};
use taonet_mini::cli::Cli;

fn main() -> anyhow::Result<ExitCode> {
    let program = env::current_exe()?;
    Ok(Cli::parse().run(|| Command::new(&program)))
}
