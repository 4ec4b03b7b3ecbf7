//! `taonet conformance` checks the chain against golden vectors.

use crate::cli::output::{CliError, Outcome, Output, failure_if};
use clap::Subcommand;
use serde_json::json;
use std::path::PathBuf;

#[derive(Debug, Subcommand)]
pub(crate) enum Conformance {
    /// Check Yuma consensus epochs; each JSON file holds one case
    Yuma {
        /// The directory with the files
        dir: PathBuf,
    },
    /// Check the economy: pools, emission, shares, prices, and sequences of blocks
    Econ {
        /// The directory with the files
        dir: PathBuf,
    },
}

impl Conformance {
    /// Runs every file. The exit code is 0 if all cases pass, 1 if any case fails, and 2 if the directory cannot be
    /// read.
    pub(crate) fn run(self, output: Output) -> Outcome {
        let result = match &self {
            Conformance::Yuma { dir } => taonet_conformance::yuma(dir),
            Conformance::Econ { dir } => taonet_conformance::econ(dir),
        };
        let report = result
            .map_err(|error| CliError::usage(error, "Name a folder with the JSON files of the vectors."))?;
        let failures = report.failures.iter().map(|failure| {
            let taonet_conformance::Failure { file, case, field, expected, got } = failure;
            json!({ "file": file, "case": case, "field": field, "expected": expected, "got": got })
        });
        let failures: Vec<_> = failures.collect();
        let value = json!({ "passed": report.passed, "failures": failures, "skipped": report.skipped });
        output.result(&value, || report.to_string());
        Ok(failure_if(!report.failures.is_empty()))
    }
}
