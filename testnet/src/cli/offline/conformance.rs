//! `taonet conformance` checks the chain against golden vectors.

use crate::cli::output::{CliError, CommandResult, Output, failure_if};
use clap::Subcommand;
use serde_json::json;
use std::{io, path::PathBuf};
use taonet_conformance::{Failure, yuma::Comparison};

#[derive(Debug, Subcommand)]
pub(crate) enum Conformance {
    /// Check the fast and reference implementations of Yuma consensus; each JSON file holds one case
    Yuma {
        /// The directory containing the test vectors
        dir: PathBuf,
    },
    /// Check the economy: pools, emission, shares, prices, and sequences of blocks
    Econ {
        /// The directory containing the test vectors
        dir: PathBuf,
    },
}

impl Conformance {
    /// Runs every file. The exit code is 0 if all cases pass, 1 if any case fails, and 2 if the directory cannot be
    /// read.
    pub(crate) fn run(self, output: Output) -> CommandResult {
        let unreadable = |error: io::Error| {
            CliError::usage(error, "Pass a folder that contains the test vectors as JSON files.")
        };

        let failed = match &self {
            Conformance::Yuma { dir } => {
                let comparison = Comparison::run(dir).map_err(unreadable)?;
                output.result(&comparison.json(), || comparison.to_string());
                comparison.failed()
            }
            Conformance::Econ { dir } => {
                let report = taonet_conformance::econ(dir).map_err(unreadable)?;
                let failures = Vec::from_iter(report.failures.iter().map(Failure::json));
                let value =
                    json!({ "passed": report.passed, "failures": failures, "skipped": report.skipped });
                output.result(&value, || report.to_string());
                report.failed()
            }
        };

        Ok(failure_if(failed > 0))
    }
}
