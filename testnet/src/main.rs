//! The binary `taonet`. Its commands are in [`taonet_testnet::cli`].

use std::process::ExitCode;

fn main() -> ExitCode {
    taonet_orchestrator::network::process::follow_supervisor();
    taonet_testnet::cli::run()
}
