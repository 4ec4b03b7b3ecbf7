//! `taonet shim`: provides the shim, the Python code that adapts the official SDK to a local chain. The command is for
//! tests that start their chain themselves, and so cannot use `taonet run`.

use crate::cli::output::{CommandResult, Output, system};
use serde_json::json;
use std::process::ExitCode;
use taonet_orchestrator::disk::{Home, shim};

/// Writes the shim beside the networks, and prints its folder.
pub(crate) fn run(output: Output) -> CommandResult {
    let folder = shim::write(&Home::find().folder().shim())
        .map_err(|error| system("failed to write the shim", &error))?;
    let folder = folder.to_string_lossy();
    output.verbatim(&json!({ "folder": folder }), || folder.to_string());
    Ok(ExitCode::SUCCESS)
}
