//! The binary `taonet`. Its commands are in [`taonet_testnet`].

use std::process::ExitCode;

fn main() -> ExitCode {
    taonet_orchestrator::base::process::follow_supervisor();
    taonet_testnet::run()
}
