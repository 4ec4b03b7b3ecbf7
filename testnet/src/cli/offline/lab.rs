//! `taonet lab` runs experiments with the incentive mechanism.

use super::{
    reports::{Kind, ReportFile},
    sim::{Partial, Shard},
};
use crate::cli::{
    input::limits,
    output::{CliError, CommandResult, Output},
};
use clap::{Args, Subcommand};
use std::{
    io::{IsTerminal, stdout},
    path::{Path, PathBuf},
    process::ExitCode,
    sync::Mutex,
};
use taonet_simulator::lab::{self, Question, answer, kappa};
use taonet_support::logging::wants_color;

#[derive(Debug, Subcommand)]
pub(crate) enum Lab {
    /// Run Monte Carlo trials to estimate the emissions that an honest majority retains when a cabal attacks
    ConsensusMap(ConsensusMap),
}

#[derive(Debug, Args)]
pub(crate) struct ConsensusMap {
    /// The values of kappa to try; kappa is the share of stake that must support a weight
    #[arg(long, value_delimiter = ',', default_value = "0.4,0.5,0.6", value_parser = fraction)]
    kappa: Vec<f64>,
    /// The cabal's stake percentages to try [default: 5 to 70 in steps of 5]
    #[arg(long, value_delimiter = ',', value_name = "PERCENT", value_parser = clap::value_parser!(u32).range(0..=100))]
    cabal: Vec<u32>,
    /// The number of trials for each combination of parameters
    #[arg(long, default_value_t = Question::default().trials)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=100_000))]
    trials: u32,
    /// The number of epochs in each trial
    #[arg(long, default_value_t = Question::default().epochs)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=10_000))]
    epochs: u32,
    /// The number of validators; the number of miners is the same
    #[arg(long, default_value_t = Question::default().validators)]
    #[arg(value_parser = clap::value_parser!(u16).range(2..=1_024))]
    validators: u16,
    /// The random seed: the same seed gives the same map
    #[arg(long, default_value_t = Question::default().seed)]
    seed: u64,
    /// The number of threads, which does not affect the result [default: one per core]
    #[arg(long, value_parser = limits::threads)]
    threads: Option<usize>,
    /// Run only one shard, such as 0/4, and print a partial result for `taonet join`
    #[arg(long, value_name = "I/N", conflicts_with = "out")]
    shard: Option<Shard>,
    /// Write the chart to this file as SVG
    #[arg(long, value_name = "FILE.svg")]
    out: Option<PathBuf>,
}

/// Parses a ratio from the command line.
fn fraction(text: &str) -> Result<f64, taonet_subnets::Error> {
    // A float holds every integer up to this exactly.
    const ONE: u64 = 10u64.pow(15);
    Ok(taonet_subnets::values::ratio(text, ONE)? as f64 / ONE as f64)
}

impl Lab {
    pub(crate) fn run(self, output: Output) -> CommandResult {
        let Lab::ConsensusMap(map) = self;
        let default = Question::default();
        let question = Question {
            kappas: map.kappa.iter().map(|&value| kappa(value)).collect(),
            cabals: if map.cabal.is_empty() { default.cabals.clone() } else { map.cabal },
            trials: map.trials,
            epochs: map.epochs,
            validators: map.validators,
            seed: map.seed,
            ..default
        };

        let screen = Mutex::new(output.screen());
        let progress = |done: usize, all: usize| {
            // Update the status line once per percent, and only if no other thread is printing.
            let percent = done * 100 / all;
            if percent != (done - 1) * 100 / all
                && let Ok(mut screen) = screen.try_lock()
            {
                screen.status(&format!(" {done} of {all} trials ({percent} %)"));
            }
        };

        // A shard runs only its part of the trials, and prints their sums for `taonet join`.
        if let Some(shard) = map.shard {
            let sums = lab::sums(&question, (shard.index, shard.count), map.threads, &progress);
            if let Ok(mut screen) = screen.into_inner() {
                screen.end_status();
            }
            shard.print(format!("{question:?}"), Partial::Trials { question, sums });
            return Ok(ExitCode::SUCCESS);
        }

        let answer = answer(&question, map.threads, &progress);
        if let Ok(mut screen) = screen.lock() {
            let cells = question.kappas.len() * question.cabals.len() * question.agreements.len();
            let trials = question.trials as usize * cells;
            let seconds = screen.seconds();
            screen.line(format!(" {trials} trials in {seconds:.1} s"));
        }

        print_map(&answer, map.out.as_deref(), output)?;
        Ok(ExitCode::SUCCESS)
    }
}

/// Prints the result of an experiment, and writes its picture to `out`.
pub(crate) fn print_map(answer: &lab::Answer, out: Option<&Path>, output: Output) -> Result<(), CliError> {
    if let Some(file) = out {
        ReportFile::new(file, Kind::Chart, lab::svg(answer)).write().map_err(|message| {
            CliError::new(message, "Choose a new name, in a folder that exists, on a disk with free space.")
        })?;
    }

    output
        .result(answer, || lab::text(answer, stdout().is_terminal() && wants_color()).trim_end().to_owned());
    Ok(())
}
