//! The commands that need no network: `taonet init`, `lab`, `conformance`, `wallet list` and `wallet create`.

use super::{
    commands::{ChainCommand, local},
    keys::{self, NamedKey},
    old_forms,
    sim::{Partial, Shard},
    ui::{CliError, Outcome, Output, Table, failure_if},
};
use crate::{
    init::{self, Dependency, Name},
    screen::{Screen, program},
};
use clap::{Args, Subcommand};
use serde_json::json;
use std::{
    env,
    io::{IsTerminal, stdout},
    path::{Path, PathBuf},
    process::ExitCode,
    sync::Mutex,
};
use taonet_chain::text::quoted;
use taonet_node::{ApiError, files, telemetry::wants_color};
use taonet_simulator::lab::{self, Question, answer, kappa};

#[derive(Debug, Args)]
pub(super) struct Init {
    /// The folder to create; the subnet is named after this folder
    #[arg(default_value = "my-subnet")]
    folder: PathBuf,
    /// Write the subnet in Python instead of Rust
    #[arg(long, conflicts_with_all = ["path", "git"])]
    python: bool,
    /// Depend on this checkout of taonet [default: the one that contains either this program or the current folder]
    #[arg(long, value_name = "CHECKOUT", conflicts_with = "git")]
    path: Option<PathBuf>,
    /// Use taonet from a git repository
    #[arg(long, value_name = "URL")]
    git: Option<String>,
    /// The commit or tag of the repository [default: the newest]
    #[arg(long, requires = "git")]
    rev: Option<String>,
    #[arg(long, hide = true, conflicts_with_all = ["python", "git"])]
    offline: bool,
}

impl Init {
    /// Writes the crate. Nothing is compiled.
    pub(super) fn run(self, output: Output) -> Outcome {
        if self.python {
            return self.python(output);
        }
        let (name, origin) = (self.name()?, self.origin()?);
        let files = match &origin {
            Dependency::Checkout(from) if self.offline => old_forms::init_offline(&self.folder, &name, from)?,
            _ => init::write(&self.folder, init::skeleton(&name, &origin))?,
        };
        if !init::prune_locks(&self.folder) {
            output.note(
                "the first `cargo test` downloads packages and updates Cargo.lock; after that, you can use --locked",
            );
        }
        let (from, value) = match &origin {
            _ if self.offline => ("copied into the crate".to_owned(), json!({ "vendored": true })),
            Dependency::Checkout(folder) => (format!("from {}", folder.display()), json!({ "path": folder })),
            Dependency::Git { url, rev } => {
                let at = rev.as_ref().map_or(String::new(), |rev| format!(" at {rev}"));
                (format!("from {url}{at}"), json!({ "git": url, "rev": rev }))
            }
        };
        let folder = self.folder.display();
        let mut screen = output.screen();
        screen.done("subnet", format!("{name}, a crate of {} files", files.len()));
        screen.done("taonet", from);
        let value =
            json!({ "name": name.to_string(), "folder": self.folder, "taonet": value, "files": files });
        output.result(&value, || folder.to_string());
        output.note(format!(
            "\nnext:  cd {} && cargo test\n       {} scenario run {}\n\
             then:  {folder}/src/task.rs (edit it to define your task)",
            quoted(&folder.to_string()),
            program(),
            quoted(&self.folder.join("scenarios").to_string_lossy())
        ));
        Ok(ExitCode::SUCCESS)
    }

    fn python(&self, output: Output) -> Outcome {
        let (name, folder) = (self.name()?, self.folder.display());
        let files = init::write(&self.folder, init::python_skeleton(&name))?;
        output.screen().done("subnet", format!("{name}, {} files", files.len()));
        let value = json!({ "name": name.to_string(), "folder": self.folder, "files": files });
        output.result(&value, || folder.to_string());
        output.note(format!(
            "\nnext:  cd {} && pytest\n       {} up --setup subnet.toml\n\
             then:  miner.py and validator.py (edit them to define your task)",
            quoted(&folder.to_string()),
            program()
        ));
        Ok(ExitCode::SUCCESS)
    }

    fn name(&self) -> Result<Name, ApiError> {
        let folder = std::path::absolute(&self.folder).unwrap_or_default();
        let name = folder.file_name().unwrap_or(self.folder.as_os_str()).to_string_lossy();
        // Folders are also called `my_subnet` or `my subnet`.
        Name::new(&name.replace(['_', ' '], "-"))
    }

    fn origin(&self) -> Result<Dependency, ApiError> {
        match (&self.path, &self.git) {
            (Some(folder), _) => Dependency::checkout(folder),
            (None, Some(url)) => Ok(Dependency::Git { url: url.clone(), rev: self.rev.clone() }),
            (None, None) => {
                let near = [env::current_exe(), env::current_dir()];
                Dependency::around(near.iter().flatten().map(PathBuf::as_path))
            }
        }
    }
}

#[derive(Debug, Subcommand)]
pub(super) enum Conformance {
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
    pub(super) fn run(self, output: Output) -> Outcome {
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

#[derive(Debug, Subcommand)]
pub(super) enum Lab {
    /// Run Monte Carlo trials: how much emission does an honest majority keep if a cabal rates only itself?
    ConsensusMap(ConsensusMap),
}

#[derive(Debug, Args)]
pub(super) struct ConsensusMap {
    /// The values of kappa to try; kappa is the share of stake that must support a weight
    #[arg(long, value_delimiter = ',', default_value = "0.4,0.5,0.6", value_parser = fraction)]
    kappa: Vec<f64>,
    /// The shares of the stake to try for the cabal, in percent [default: 5 to 70 in steps of 5]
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
    /// The number of validators; there are equally many miners
    #[arg(long, default_value_t = Question::default().validators)]
    #[arg(value_parser = clap::value_parser!(u16).range(2..=1_024))]
    validators: u16,
    /// The random seed: the same seed gives the same map
    #[arg(long, default_value_t = Question::default().seed)]
    seed: u64,
    /// The number of threads [default: one for each core]; the result does not depend on it
    #[arg(long, value_parser = super::limits::threads)]
    threads: Option<usize>,
    /// Do only one part of the work, such as 0/4, and print a line for `taonet join`
    #[arg(long, value_name = "I/N", conflicts_with = "out")]
    shard: Option<Shard>,
    /// Write the picture to this file as SVG
    #[arg(long, value_name = "FILE.svg")]
    out: Option<PathBuf>,
}

fn fraction(text: &str) -> Result<f64, taonet_subnets::Error> {
    // A float holds every integer up to this exactly.
    const ONE: u64 = 10u64.pow(15);
    Ok(taonet_subnets::values::ratio(text, ONE)? as f64 / ONE as f64)
}

impl Lab {
    pub(super) fn run(self, output: Output) -> Outcome {
        let Lab::ConsensusMap(map) = self;
        map.run(output)
    }
}

impl ConsensusMap {
    fn run(self, output: Output) -> Outcome {
        let default = Question::default();
        let question = Question {
            kappas: self.kappa.iter().map(|&value| kappa(value)).collect(),
            cabals: if self.cabal.is_empty() { default.cabals.clone() } else { self.cabal },
            trials: self.trials,
            epochs: self.epochs,
            validators: self.validators,
            seed: self.seed,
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
        if let Some(shard) = self.shard {
            let sums = lab::sums(&question, (shard.index, shard.count), self.threads, &progress);
            screen.into_inner().iter_mut().for_each(Screen::end_status);
            shard.print(format!("{question:?}"), Partial::Trials { question, sums });
            return Ok(ExitCode::SUCCESS);
        }
        let answer = answer(&question, self.threads, &progress);
        if let Ok(mut screen) = screen.lock() {
            let cells = question.kappas.len() * question.cabals.len() * question.agreements.len();
            let (trials, seconds) = (question.trials as usize * cells, screen.seconds());
            screen.line(format!(" {trials} trials in {seconds:.1} s"));
        }
        print_map(&answer, self.out.as_deref(), output)?;
        Ok(ExitCode::SUCCESS)
    }
}

/// Prints the result of an experiment, and writes its picture to `out`.
pub(super) fn print_map(answer: &lab::Answer, out: Option<&Path>, output: Output) -> Result<(), CliError> {
    if let Some(file) = out {
        files::write(file, lab::svg(answer).as_bytes()).map_err(|error| {
            let message = format!("cannot write {}: {error}", file.display());
            CliError::new(message, "Name a file in a folder that exists, on a disk with free space.")
        })?;
    }
    output
        .result(answer, || lab::text(answer, stdout().is_terminal() && wants_color()).trim_end().to_owned());
    Ok(())
}

/// The commands of `wallet` that need no node.
pub(super) fn wallet_commands() -> Vec<ChainCommand> {
    vec![
        local("wallet list", |output, ()| {
            let (keys, unreadable) = keys::list()?;
            for error in unreadable {
                output.warn(format!("warning: a key is left out: {error}; {}", error.remedy));
            }
            let kind = |key: &NamedKey| if key.file.is_some() { "yours" } else { "development" };
            output.result(&keys, || {
                let table = Table::new(&keys)
                    .uncut()
                    .text("KEY", |key| &key.name)
                    .text("ACCOUNT", |key| &key.account);
                table.text("KIND", kind).to_string()
            });
            Ok(())
        })
        .about("List the keys on this computer and the development accounts"),
        local("wallet create|new-coldkey|new-hotkey", |output: Output, new: NewKey| {
            let key = keys::create(&new.name, new.seed.as_deref())?;
            output.note("Anyone who can read this file controls the key. There is no other copy.");
            output.result(&key, || {
                format!("{}  {}\nfile  {}", key.name, key.account, key.file.as_deref().unwrap_or_default())
            });
            Ok(())
        })
        .about("Create a key"),
    ]
}

#[derive(Args)]
struct NewKey {
    /// The name of the new key
    #[arg(value_name = "NAME")]
    name: String,
    /// Store this key (a URI, seed, mnemonic or file) instead of a random one; use a file to keep it secret
    #[arg(long, value_name = "KEY")]
    seed: Option<String>,
}
