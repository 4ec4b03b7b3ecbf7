//! `taonet drill` injects faults around a validator's program, and prints a verdict for each. Each fault is called a
//! *row*, because it becomes one row of the report. Every row runs on a new network.
//!
//! This file is only the command line. `DrillCommand::subject` turns the network file into a `Subject`, `watch` runs
//! `crate::drill::Drill` on it and shows the progress, and `report` formats the `Finding` of each row. The faults and
//! their verdicts are defined in `crate::drill`. The exit code is 1 if a row has failed, and otherwise
//! `EXIT_NOT_TRIED` if a row could not be tried.

use crate::{
    cli::{
        input::lookup::Source,
        output::{
            CliError, CommandResult, EXIT_INTERRUPTED, EXIT_NOT_TRIED, Output, Signals, block_on, wrap,
        },
    },
    drill::{Drill, Finding, Progress, Row, Subject, Verdict},
    network::{neurons::VALIDATOR, plan::Options},
    screen::{Screen, program},
};
use clap::{Args, ValueEnum};
use serde_json::json;
use std::{
    collections::BTreeMap, num::NonZero, path::PathBuf, process::ExitCode, sync::OnceLock, thread,
    time::Duration,
};
use taonet_chain::text::quoted;
use taonet_subnets::values;
use tokio::sync::{mpsc, watch};

/// The longest sleep of a program, unless its subnet has a `max_sleep`.
const MAX_SLEEP: Duration = Duration::from_secs(1);

/// Rows spend most of their time waiting, so several of them can share a core.
const JOBS_PER_CORE: usize = 3;

const MAX_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

const NOT_COVERED: &str =
    "no drill tries: lies, leaks, a change to commit-reveal, or a failure of your own services";

/// The column of the report in which a row's sentence begins.
const INDENT: usize = 37;

#[derive(Debug, Args)]
pub(crate) struct DrillCommand {
    /// The validator [default: the only one that has a command]
    validator: Option<String>,
    /// The network file with the commands of the validator and of its miners
    #[arg(long, value_name = "FILE")]
    setup: PathBuf,
    /// Try only these rows
    #[arg(long, value_name = "ROWS", value_delimiter = ',')]
    only: Vec<Row>,
    /// Leave out these rows
    #[arg(
        long,
        value_name = "ROWS",
        value_delimiter = ',',
        conflicts_with = "only",
        hide_possible_values = true
    )]
    skip: Vec<Row>,
    /// How many rows run at once, each with all programs [default: three for each core]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZero<usize>>,
    /// How long the validator may take for a step, beyond three of its usual intervals between weights
    #[arg(long, value_name = "TIME", default_value = "2min", value_parser = timeout)]
    timeout: Duration,
}

fn timeout(text: &str) -> Result<Duration, String> {
    let time = Duration::from_millis(values::millis(text, Some(1_000)).map_err(|error| error.to_string())?);
    if time <= MAX_TIMEOUT { Ok(time) } else { Err("use at most 24h".to_owned()) }
}

fn verdict_label(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Passed => "passed",
        Verdict::Failed => "FAILED",
        Verdict::NotTried => "not tried",
    }
}

impl DrillCommand {
    pub(crate) fn run(self, output: Output) -> CommandResult {
        let is_chosen =
            |row: &Row| !self.skip.contains(row) && (self.only.is_empty() || self.only.contains(row));
        let rows: Vec<Row> = Row::value_variants().iter().copied().filter(is_chosen).collect();
        if rows.is_empty() {
            return Err(CliError::usage("--skip leaves no row", "Skip fewer rows."));
        }

        let subject = self.subject()?;
        let name = subject.name.clone();

        // A drill takes minutes, so it shows its progress even with --json.
        let mut screen = Screen::new(output.quiet);
        screen.line(format!(" drilling {name}; each row gets a new network, and long sleeps are shortened"));
        let Some(findings) = block_on(self.watch(subject, rows, &mut screen))? else {
            return Ok(EXIT_INTERRUPTED.into());
        };

        let has = |verdict| findings.iter().any(|finding| finding.result == verdict);
        let code = if has(Verdict::Failed) {
            1
        } else if has(Verdict::NotTried) {
            EXIT_NOT_TRIED
        } else {
            0
        };

        let text = self.report(&name, &findings);
        let value = json!({
            "validator": name, "passed": code == 0, "seconds": screen.seconds(), "rows": findings, "text": text
        });
        output.result(&value, || text);
        Ok(ExitCode::from(code))
    }

    /// Reads the network file, adapts it for the drill, and chooses the validator to test.
    fn subject(&self) -> Result<Subject, CliError> {
        let source = Source::read(&self.setup)?;
        let wrong = |what: String, hint: &str| CliError::usage(format!("{}: {what}", source.name), hint);
        let mut setup = source.setup()?;

        // Programs that sleep for minutes between rounds would make the drill take hours.
        let shortened = setup.subnets.drain(..).map(|subnet| {
            let limit = subnet.chosen_max_sleep().unwrap_or(MAX_SLEEP);
            subnet.max_sleep(limit)
        });
        setup.subnets = shortened.collect();

        // All faults affect a single connection, so more nodes would only use up processor time.
        setup.network.authorities = 1;

        // Several networks run at once, so each takes any free port for the SDK.
        let options = Options { folder: source.folder.clone(), sdk_port: 0, ..Options::of(setup) };
        let neurons = options.check_processes().and_then(|()| options.neurons());
        let neurons = neurons.map_err(|what| wrong(what, "Correct the file and run it again."))?;

        // Only a validator that runs the user's own program can be drilled.
        let candidates: Vec<_> = neurons
            .iter()
            .filter(|neuron| neuron.role == VALIDATOR && neuron.program.is_some() && !neuron.is_idle())
            .collect();
        let names = Vec::from_iter(candidates.iter().map(|candidate| candidate.name.as_str())).join(" ");
        let hint = format!("Name one of: {names}");
        let validator = match (&self.validator, &candidates[..]) {
            (_, []) => Err(wrong("no validator has a program".into(), "Give yours a `command`.")),
            (None, [only]) => Ok(only),
            (None, _) => Err(wrong("several validators have a program".into(), &hint)),
            (Some(name), _) => candidates
                .iter()
                .find(|candidate| candidate.name == *name)
                .ok_or_else(|| wrong(format!("there is no validator {name} with a program"), &hint)),
        }?;
        let name = validator.name.clone();
        let netuid = validator.netuid;

        // Without miners, the number of axons is known in advance.
        let has_miners = neurons
            .iter()
            .any(|neuron| neuron.role != VALIDATOR && neuron.netuid == netuid && !neuron.is_idle());
        let axons = if has_miners { OnceLock::new() } else { OnceLock::from(0) };

        Ok(Subject { name, netuid, timeout: self.timeout, options, axons })
    }

    /// Runs the rows, and shows which ones run. Returns `None` after a signal.
    async fn watch(
        &self,
        subject: Subject,
        rows: Vec<Row>,
        screen: &mut Screen,
    ) -> Result<Option<Vec<Finding>>, CliError> {
        let cores = thread::available_parallelism().map_or(1, NonZero::get);
        let jobs = self.jobs.map_or(JOBS_PER_CORE * cores, NonZero::get);
        let all = rows.len();

        let mut signals = Signals::listen()?;
        let mut signal = None;

        // The drill runs on its own thread and reports through a channel. The channel closes when the drill has
        // ended, which it also does after a signal has cancelled it.
        let (cancel, is_cancelled) = watch::channel(false);
        let (show, mut events) = mpsc::unbounded_channel();
        let drill = Drill::new(subject, is_cancelled, move |event| drop(show.send(event)));
        let work = thread::spawn(move || drill.run(&rows, jobs));

        let mut running = BTreeMap::new();
        let mut done = 0;
        let mut seconds = tokio::time::interval(Duration::from_secs(1));
        loop {
            tokio::select! {
                event = events.recv() => match event {
                    Some(Progress::Waits(row, what)) => drop(running.insert(row, format!("{row} waits for {what}"))),
                    Some(Progress::Ended(row, verdict)) => {
                        running.remove(&row);
                        done += usize::from(verdict.is_some());
                        let verdict = verdict.map_or("no verdict", verdict_label);
                        screen.line(format!(" {:>4.0}s  {:<16} {verdict}", screen.seconds(), row.to_string()));
                    }
                    None => break,
                },
                name = signals.next() => {
                    signal = Some(name);
                    cancel.send_replace(true);
                }
                _ = seconds.tick() => {
                    let now = Vec::from_iter(running.values().cloned()).join(", ");
                    screen.long_progress(&format!(" {done} of {all} done; {now}"));
                }
            }
        }

        let broken =
            |_| CliError::new("the drill has ended with an internal error", "Report the lines above.");
        let findings = work.join().map_err(broken)?;
        screen.line(signal.map_or(String::new(), |signal| format!("{signal}: all processes stopped")));
        Ok(signal.is_none().then_some(findings))
    }

    /// A line for each row, and then the evidence and the remedy of each row that has not passed.
    fn report(&self, validator: &str, findings: &[Finding]) -> String {
        let mut text = format!("{:<17}{:<10}{:>8}  what {validator} did\n", "row", "result", "blocks");
        for finding in findings {
            let blocks = finding.blocks.map_or("-".into(), |blocks| blocks.to_string());
            let start = format!("{:<17}{:<10}{blocks:>8}  ", finding.name, verdict_label(finding.result));
            text += &wrap(&start, INDENT, finding.sentence.lines().next().unwrap_or_default());
        }

        for finding in findings.iter().filter(|finding| finding.remedy.is_some()) {
            text += &format!("\n{}: {}\n", finding.name, verdict_label(finding.result));

            // The first line of the sentence is in the table already.
            let output = finding.traceback.iter().chain(&finding.last_lines).map(String::as_str);
            for line in finding.sentence.lines().skip(1).chain(output) {
                text += &format!("    {line}\n");
            }

            let labelled = [
                ("  refused: ", &finding.refusal),
                ("  try:     ", &finding.remedy),
                ("  logs:    ", &finding.logs),
            ];
            for (label, value) in labelled {
                if let Some(value) = value {
                    text += &wrap(label, label.len(), value);
                }
            }
        }

        let with = |verdict| {
            Vec::from_iter(
                findings.iter().filter(|finding| finding.result == verdict).map(|finding| &*finding.name),
            )
        };
        let passed = with(Verdict::Passed);
        let failed = with(Verdict::Failed);
        let not_tried = with(Verdict::NotTried);

        text += &format!("\n{}", wrap("", 0, NOT_COVERED));
        text += &format!("{} passed, {} failed, {} not tried", passed.len(), failed.len(), not_tried.len());
        if let Some(row) = failed.first() {
            let file = self.setup.to_string_lossy();
            text += &format!(
                "\nrepeat one with: {} drill --setup {} {validator} --only {row}",
                program(),
                quoted(&file)
            );
        }
        text
    }
}
