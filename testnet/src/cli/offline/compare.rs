//! `taonet compare` runs a scenario or a fork twice, under two runtimes or with changed parameters, and prints who
//! gains and who loses. The exit code is 0 whatever the result is.
//!
//! This file is only the command line. `Compare::run` decides whether the argument is a fork or a scenario, and
//! `Compare::variants` turns the options into the two runs. `taonet_simulator::compare` executes both and returns a
//! `Comparison`, which is also the JSON output. `text` formats it for the terminal.

use super::{
    backends::Backends,
    fork::{self, bar},
    reports::{self, Kind, ReportFile},
    scenario::{backend_kind, sources},
};
use crate::cli::output::{
    CliError, CommandResult, Output, block_on, grouped, legend, printable, table::Table, wrap,
};
use clap::Args;
use std::{fs, path::PathBuf, process::ExitCode};
use taonet_chain::{encoding::expect_serialized, params::runtimes::Runtime};
use taonet_orchestrator::base::Screen;
use taonet_simulator::{
    HarnessError,
    compare::{self, Comparison, Row, Setting, Variant, html::html, outcome::Section},
    scenario::{BackendKind, Checked, Report, file::Until, report::Page},
};
use taonet_support::files;

/// A table on the screen has this many of the rows that rise most, and as many of those that fall most.
const SHOWN: usize = 10;

/// The epochs of a fork that are compared by default.
const EPOCHS: u64 = 5;

#[derive(Debug, Args)]
pub(crate) struct Compare {
    /// A scenario (its file, or the name of a bundled one), a file from `taonet fork`, or a node's URL with --netuid
    what: String,
    /// Two runtimes to compare, such as 495,608. If you pass only one, it is compared with the runtime of the
    /// scenario or fork; with --set, both runs use it [default without --set: 495,608]
    #[arg(long, value_name = "N[,N]", value_delimiter = ',', value_parser = Runtime::parse)]
    runtime: Vec<&'static Runtime>,
    /// Change a parameter in the second run, such as kappa=60%, or tour.kappa=60% for one subnet; repeatable
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<Setting>,
    /// The subnet to fork [default: the subnet in the file]
    #[arg(long, short = 'u', value_name = "N")]
    netuid: Option<u16>,
    /// How many epochs to run [default: 5 for a fork; a scenario runs to its end]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    epochs: Option<u64>,
    /// Override the backend of a scenario: sim, cluster or processes
    #[arg(long, value_name = "BACKEND", value_parser = backend_kind)]
    on: Option<BackendKind>,
    /// Override the seed of a scenario
    #[arg(long)]
    seed: Option<u64>,
    /// Write index.html, comparison.json and, for a scenario, both runs' reports to this folder. Only an earlier
    /// comparison is replaced
    #[arg(long, value_name = "FOLDER")]
    report: Option<PathBuf>,
}

/// The comparison, and for a scenario also its two runs, each with its report. A fork has no such runs.
type Compared = (Comparison, Vec<(Checked, Report)>);

impl Compare {
    pub(crate) fn run(self, output: Output) -> CommandResult {
        let mut screen = output.screen();
        let compared =
            if self.is_fork() { self.fork(&mut screen, output) } else { self.scenario(&mut screen) };
        screen.end_status();
        let (comparison, runs) = compared?;

        // If the files cannot be written, a person still gets the table, but JSON output has only the error.
        let written = self.write_files(&comparison, &runs);
        if written.is_ok() || !output.json {
            output.result(&comparison, || text(&comparison));
        }
        written.map_err(|message| CliError::usage(message, "Choose another folder with --report."))?;

        if let Some(folder) = &self.report {
            output.note(format!("report: {}", folder.join("index.html").display()));
        }
        Ok(ExitCode::SUCCESS)
    }

    /// Whether the argument names a fork rather than a scenario: a node's URL, or a genesis file.
    fn is_fork(&self) -> bool {
        if self.what.contains("://") {
            return true;
        }
        if !fs::metadata(&self.what).is_ok_and(|file| file.is_file()) {
            return false;
        }

        // A file that is too long to read here is taken for a fork, whose limit is higher.
        let Ok(text) = files::read_text(self.what.as_ref(), files::MAX_DATA_BYTES) else { return true };

        // A genesis has the key `sudo`, which no scenario has. The comment that begins a fork is enough too, because
        // the file may be cut short.
        text.lines()
            .take_while(|line| !line.starts_with('['))
            .any(|line| line.starts_with("# A fork of") || line.starts_with("sudo = \""))
    }

    /// The runtime and the parameters of each of the two runs. `own` is the runtime of the scenario or the fork.
    fn variants(&self, own: &'static Runtime) -> Result<[Variant; 2], CliError> {
        let before_latest = Runtime::up_to(u32::from(Runtime::LATEST.number) - 1);
        // The second value says that there is no `--set`. Parameters are changed only in the second run.
        let (before, after) = match (self.runtime.as_slice(), self.set.is_empty()) {
            ([], true) => (before_latest, Runtime::LATEST),
            ([], false) => (own, own),
            ([after], true) => (own, *after),
            ([both], false) => (*both, *both),
            ([before, after], _) => (*before, *after),
            _ => {
                return Err(CliError::usage(
                    "--runtime accepts at most two runtimes",
                    "Pass two, as in --runtime 495,608.",
                ));
            }
        };

        if before == after && self.set.is_empty() {
            let message = format!("both runs would use runtime {} with the same parameters", after.number);
            return Err(CliError::usage(
                message,
                "Pass two runtimes, as in --runtime 495,608, or add --set NAME=VALUE.",
            ));
        }

        Ok([Variant::new(before, Vec::new()), Variant::new(after, self.set.clone())])
    }

    fn cannot_run(&self, error: &HarnessError) -> CliError {
        let hint = match error {
            HarnessError::TooLarge(_) => "Pass --epochs to run fewer epochs.",
            _ => "Check that both runtimes support the features and parameters that the file and --set use.",
        };
        CliError::usage(format!("failed to compare {}: {error}", self.what), hint)
    }

    fn fork(&self, screen: &mut Screen, output: Output) -> Result<Compared, CliError> {
        if self.on.is_some() || self.seed.is_some() {
            return Err(CliError::usage("--on and --seed do not apply to a fork", "Omit --on and --seed."));
        }

        let fork = block_on(fork::open(&self.what, self.netuid, screen, output))?;
        let variants = self.variants(fork.genesis.runtime())?;
        let epochs = self.epochs.unwrap_or(EPOCHS);

        let compared =
            compare::fork(&fork.genesis, fork.netuid, epochs, &variants, &mut progress(&variants, screen));
        Ok((compared.map_err(|error| self.cannot_run(&error))?, Vec::new()))
    }

    fn scenario(&self, screen: &mut Screen) -> Result<Compared, CliError> {
        if self.netuid.is_some() {
            return Err(CliError::usage("--netuid only applies to a fork", "Omit --netuid."));
        }

        let Ok([source]) = <[_; 1]>::try_from(sources(std::slice::from_ref(&self.what))?) else {
            return Err(CliError::usage(
                format!("{} contains several scenarios", self.what),
                "Pass a single scenario file.",
            ));
        };

        let of_both_runs = match self.runtime[..] {
            [runtime] if !self.set.is_empty() => Some(runtime),
            _ => None,
        };
        let source = source.under(of_both_runs);

        let mut checked = source.document.scenario().map_err(|error| source.invalid(&error))?;
        let scenario = &mut checked.scenario;
        scenario.setup.seed = self.seed.unwrap_or(scenario.setup.seed);
        scenario.on = self.on.unwrap_or(scenario.on);
        scenario.time.until = self.epochs.map_or(scenario.time.until, Until::Epochs);
        let variants = self.variants(scenario.setup.runtime())?;

        let backends = Backends::new()?;
        let start = |checked: &Checked| backends.start(checked, &source.folder);
        let compared = compare::scenario(&checked, &variants, &start, &mut progress(&variants, screen));
        backends.exit_if_interrupted();
        let (comparison, runs) = compared.map_err(|error| self.cannot_run(&error))?;
        Ok((comparison, runs.into()))
    }

    fn write_files(&self, comparison: &Comparison, runs: &[(Checked, Report)]) -> Result<(), String> {
        let Some(folder) = &self.report else { return Ok(()) };
        let json = expect_serialized(serde_json::to_string_pretty(comparison)) + "\n";
        let mut all = vec![
            ReportFile::new(
                folder.join("index.html"),
                Kind::ComparisonPage,
                html(comparison, !runs.is_empty()),
            ),
            ReportFile::new(folder.join("comparison.json"), Kind::ComparisonJson, json),
        ];

        let variants = [("before", &comparison.before), ("after", &comparison.after)];
        for ((name, variant), (checked, report)) in variants.into_iter().zip(runs) {
            let about = format!("This is the run {name} the change: {variant}.");
            let page = Page::new(&checked.scenario, report).introduced_by(about);
            all.extend(reports::of_run(&folder.join(name), &page, report));
        }
        reports::write_all(&all)
    }
}

/// Shows how far a run is. The second run is as long as the first, so only it can have a progress bar.
fn progress(variants: &[Variant; 2], screen: &mut Screen) -> impl FnMut(usize, u64) {
    let mut length = 0;
    move |run, blocks| {
        if run == 0 {
            length = blocks;
        }

        if blocks.is_multiple_of(10) {
            let bar = if run == 0 { String::new() } else { bar(blocks, length) };
            screen.long_progress(&format!(" run {} of 2, {}: block {blocks} {bar}", run + 1, variants[run]));
        }
    }
}

fn text(comparison: &Comparison) -> String {
    let Comparison { name, before, after, blocks, notes, .. } = comparison;
    let mut text = format!("{name}, {} blocks\n  before: {before}\n  after:  {after}\n\n", grouped(*blocks));
    text += &wrap("", 0, &comparison.summary());
    for (verdict, expr) in comparison.flipped() {
        text += &wrap("", 2, &format!("An assertion {verdict}: {expr}"));
    }

    for Section { title, hint, whose, rows } in comparison.sections() {
        text.push('\n');
        text += &wrap("", 0, &printable(&title));
        text += &match whose {
            Some(whose) => largest_changes(&whose.to_uppercase(), &rows) + &legend(wrap("", 0, hint)),
            None => table("TOTAL", &rows),
        };
    }

    if !notes.is_empty() {
        let notes: String = notes.iter().map(|note| wrap("", 0, note)).collect();
        text += &legend(format!("\n{notes}"));
    }
    text
}

/// A table of rows that are sorted by their change. Of many rows, it has only those that rise or fall most.
fn largest_changes(whose: &str, rows: &[Row]) -> String {
    if rows.len() <= 2 * SHOWN {
        return table(whose, rows);
    }

    let rising = rows.iter().take(SHOWN).filter(|row| row.has_changed() && row.change > 0);
    let falling = rows[rows.len() - SHOWN..].iter().filter(|row| row.has_changed() && row.change < 0);
    let shown: Vec<Row> = rising.chain(falling).cloned().collect();

    let others = rows.len() - shown.len();
    let same = rows.iter().filter(|row| !row.has_changed()).count();

    if shown.is_empty() {
        format!("All {others} are unchanged.\n")
    } else {
        format!(
            "{}{others} more not shown ({same} unchanged); use --report or --json to see all\n",
            table(whose, &shown)
        )
    }
}

fn table(whose: &str, rows: &[Row]) -> String {
    let mut table = Table::new(rows).text(whose, |row| printable(&row.title()));
    if rows.iter().any(|row| !row.role.is_empty()) {
        table = table.text(" ROLE", |row| format!(" {}", row.role));
    }
    for (place, title) in ["  BEFORE", "  AFTER", "  CHANGE", "  PERCENT"].into_iter().enumerate() {
        table = table.number(title, |row| format!("  {}", row.cells()[place]));
    }

    table.drop_first(&["PERCENT", "ROLE", "BEFORE"]).to_string()
}
