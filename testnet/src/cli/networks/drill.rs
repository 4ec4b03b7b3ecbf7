//! `taonet drill` injects faults around a validator's program, and prints a verdict for each. Each fault is one
//! *check*, which runs on a new network.
//!
//! This module is only the command line. `DrillCommand::subject` turns the network file into a `Subject`, and `watch`
//! runs `taonet_orchestrator::drill::Drill` on it. The exit code is 1 if a check has failed, and otherwise
//! `EXIT_NOT_TRIED` if a check has no verdict.

mod monitor;
mod report;

use crate::cli::{
    input::lookup::Source,
    output::{CliError, CommandResult, EXIT_INTERRUPTED, EXIT_NOT_TRIED, Output, Signals, block_on},
};
use clap::{Args, ValueEnum};
use monitor::Monitor;
use serde_json::json;
use std::{num::NonZero, path::PathBuf, process::ExitCode, sync::OnceLock, thread, time::Duration};
use taonet_chain::params::{ParamId, names};
use taonet_orchestrator::{
    base::{Screen, screen::program},
    disk::Inherited,
    launch::Options,
    tools::drill::{Check, Drill, Subject, Verdict},
};
use taonet_simulator::network_file::{NetworkSpec, SubnetSpec};
use taonet_subnets::{amount::Alpha, values};
use taonet_support::text::quoted;
use tokio::sync::{mpsc, watch};

/// The longest sleep of a program, unless its subnet has a `max_sleep`.
const MAX_SLEEP: Duration = Duration::from_secs(1);

/// Checks spend most of their time waiting, so several of them can share a core.
const JOBS_PER_CORE: usize = 3;

const MAX_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

/// The least stake of a validator, in alpha. It is more than a miner earns during a check.
const MIN_VALIDATOR_STAKE: u64 = 10_000;

#[derive(Debug, Args)]
pub(crate) struct DrillCommand {
    /// The validator to test [default: the only one that runs a custom program]
    validator: Option<String>,
    /// The network file that defines the validator and miner commands
    #[arg(long, value_name = "FILE")]
    setup: PathBuf,
    /// Let your programs read and change this real file or folder. They run in a copy of your project, with an empty
    /// home. Repeat the option for more paths
    #[arg(long, value_name = "PATH")]
    share: Vec<PathBuf>,
    /// Run only these checks
    #[arg(long, value_name = "CHECKS", value_delimiter = ',')]
    only: Vec<Check>,
    /// Skip these checks
    #[arg(
        long,
        value_name = "CHECKS",
        value_delimiter = ',',
        conflicts_with = "only",
        hide_possible_values = true
    )]
    skip: Vec<Check>,
    /// How many checks run at once, each with its own network [default: three per core, or one if the
    /// file has `isolate = false`]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZero<usize>>,
    /// Timeout for each step, on top of three times the validator's weight-setting interval
    #[arg(long, value_name = "TIME", default_value = "2min", value_parser = timeout)]
    timeout: Duration,
}

fn timeout(text: &str) -> Result<Duration, String> {
    let time = Duration::from_millis(values::millis(text, Some(1_000)).map_err(|error| error.to_string())?);
    if time <= MAX_TIMEOUT { Ok(time) } else { Err("use at most 24h".to_owned()) }
}

/// Adapts a subnet of the network file for the drill.
fn adapted(mut subnet: SubnetSpec) -> SubnetSpec {
    // Programs that sleep for minutes between rounds would make the drill take hours.
    subnet.max_sleep.get_or_insert(MAX_SLEEP);

    let parameter = ParamId::max_allowed_validators.name();
    if subnet.validators.is_empty() || subnet.params.keys().any(|name| names::own(name) == parameter) {
        return subnet;
    }

    // Many validators take every UID without a permit for a miner, which works on mainnet. On a small subnet, a miner
    // would get a permit with its first reward. So there is one permit for each validator, and no miner may catch up
    // with a validator's stake.
    for validator in &mut subnet.validators {
        validator.stake = validator.stake.max(Alpha::whole(MIN_VALIDATOR_STAKE));
    }
    let permits = subnet.validators.len();
    subnet.param(parameter, permits)
}

impl DrillCommand {
    pub(crate) fn run(self, output: Output) -> CommandResult {
        let is_chosen =
            |check: &Check| !self.skip.contains(check) && (self.only.is_empty() || self.only.contains(check));
        let checks: Vec<Check> = Check::value_variants().iter().copied().filter(is_chosen).collect();
        if checks.is_empty() {
            return Err(CliError::usage("--skip excludes every check", "Skip fewer checks."));
        }

        let subject = self.subject()?;
        let name = subject.name.clone();

        // A drill takes minutes, so it shows its progress even with --json.
        let mut screen = Screen::new(output.quiet);
        screen.line(format!(" testing {name}; each check gets a new network, and long sleeps are shortened"));

        let mut monitor = Monitor::new(screen, checks.len());
        block_on(self.watch(subject, checks, &mut monitor))?;
        let seconds = monitor.screen.seconds();
        let is_interrupted = monitor.signal.is_some();

        let shared = self.share.iter().map(|path| format!(" --share {}", quoted(&path.to_string_lossy())));
        let options =
            format!("--setup {}{}", quoted(&self.setup.to_string_lossy()), String::from_iter(shared));
        let command = format!("{} drill {options} {name}", program());
        let report = monitor.into_report(name);
        let code = if is_interrupted {
            EXIT_INTERRUPTED
        } else if report.count(Verdict::Failed) > 0 {
            1
        } else if report.count(Verdict::NotTried) > 0 {
            EXIT_NOT_TRIED
        } else {
            0
        };

        let text = report.text(&command);
        let mut value = json!(report);
        value["seconds"] = json!(seconds);
        value["text"] = json!(text);
        output.result(&value, || text);
        Ok(ExitCode::from(code))
    }

    /// Reads the network file, adapts it for the drill, and chooses the validator to test.
    fn subject(&self) -> Result<Subject, CliError> {
        let source = Source::read(&self.setup)?;
        let wrong = |what: String, hint: &str| CliError::usage(format!("{}: {what}", source.name), hint);
        let mut setup = source.setup()?;
        source.check_variables(&setup, &Inherited::of_caller(), None)?;

        setup.subnets = setup.subnets.drain(..).map(adapted).collect();

        // All faults affect a single connection, so more nodes would only use up processor time.
        setup.network.authorities = 1;

        // Several networks run at once, so each takes any free port for the SDK.
        let options = Options {
            folder: source.folder.clone(),
            share: self.share.clone(),
            sdk_port: 0,
            ..Options::of(setup)
        };
        let neurons = options.check_processes().and_then(|()| options.neurons());
        let neurons = neurons.map_err(|what| wrong(what, ""))?;

        // Only a validator that runs the user's own program can be drilled.
        let candidates: Vec<_> =
            neurons.iter().filter(|neuron| neuron.is_validator() && neuron.runs_program()).collect();
        let names = Vec::from_iter(candidates.iter().map(|candidate| candidate.name.as_str())).join(" ");
        let hint = format!("Specify one of: {names}");
        let validator = match (&self.validator, &candidates[..]) {
            (_, []) => {
                Err(wrong("no validator runs a custom program".into(), "Set `command` for your validator."))
            }
            (None, [only]) => Ok(only),
            (None, _) => Err(wrong("several validators run a custom program".into(), &hint)),
            (Some(name), _) => candidates
                .iter()
                .find(|candidate| candidate.name == *name)
                .ok_or_else(|| wrong(format!("no validator named {name} runs a custom program"), &hint)),
        }?;
        let name = validator.name.clone();
        let netuid = validator.netuid;

        // Without miners, the number of axons is known in advance.
        let has_miners = neurons
            .iter()
            .any(|neuron| !neuron.is_validator() && neuron.netuid == netuid && !neuron.is_idle());
        let axons = if has_miners { OnceLock::new() } else { OnceLock::from(0) };

        Ok(Subject {
            name,
            netuid,
            timeout: self.timeout,
            options,
            axons,
            polls: OnceLock::new(),
            jobs: OnceLock::new(),
        })
    }

    /// Runs the checks, and passes their events to the monitor.
    async fn watch(
        &self,
        subject: Subject,
        checks: Vec<Check>,
        monitor: &mut Monitor,
    ) -> Result<(), CliError> {
        let cores = thread::available_parallelism().map_or(1, NonZero::get);
        // Programs that use the same real files would disturb each other.
        let is_isolated = subject.options.setup.as_ref().is_none_or(NetworkSpec::is_isolated);
        let jobs = self.jobs.map_or(if is_isolated { JOBS_PER_CORE * cores } else { 1 }, NonZero::get);
        let mut signals = Signals::listen()?;

        // The drill runs on its own thread and reports through a channel. The channel closes when the drill has
        // ended, which it also does after a signal has cancelled it.
        let (cancel, is_cancelled) = watch::channel(false);
        let (show, mut events) = mpsc::unbounded_channel();
        let drill = Drill::new(subject, is_cancelled, move |event| drop(show.send(event)));
        let work = thread::spawn(move || drill.run(checks, jobs));

        let mut seconds = tokio::time::interval(Duration::from_secs(1));
        loop {
            tokio::select! {
                event = events.recv() => match event {
                    Some(event) => monitor.handle(event),
                    None => break,
                },
                name = signals.next() => {
                    monitor.signal = Some(name.to_owned());
                    cancel.send_replace(true);
                }
                _ = seconds.tick() => monitor.show_status(),
            }
        }

        work.join().map_err(|_| {
            CliError::new(
                "the drill stopped with an internal error",
                "This is a bug: report it with the output above.",
            )
        })?;

        if let Some(signal) = &monitor.signal {
            monitor.screen.line(format!("{signal}: all processes stopped"));
        }
        monitor.screen.line("");
        Ok(())
    }
}
