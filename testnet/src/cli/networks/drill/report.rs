//! The report of a drill, as text and as JSON.

use crate::cli::output::wrap;
use serde::Serialize;
use std::collections::BTreeSet;
use taonet_orchestrator::tools::drill::{Finding, LongSleep, Verdict};
use taonet_support::layout;

const NOT_COVERED: &str = "not covered: lying miners, resource leaks, a switch to commit-reveal, \
    a shrinking subnet, outages of your own services";

/// The column of the table in which a check's sentence begins.
const INDENT: usize = 37;

/// In a terminal that is narrower than this, a check's sentence goes below its name.
const MIN_TABLE_WIDTH: usize = 72;

/// The names of the fields are public, as keys of the JSON.
#[derive(Serialize)]
pub(super) struct Report {
    validator: String,
    passed: bool,
    #[serde(rename = "rows")]
    findings: Vec<Finding>,
    warnings: BTreeSet<String>,
    longest_sleep: Option<LongSleep>,
}

impl Report {
    pub(super) fn new(validator: String, findings: Vec<Finding>, warnings: BTreeSet<String>) -> Report {
        let passed = findings.iter().all(|finding| finding.result == Verdict::Passed);
        let sleeps = findings.iter().filter_map(|finding| finding.longest_sleep.clone());
        let longest_sleep = sleeps.max_by(|first, second| first.seconds.total_cmp(&second.seconds));
        Report { validator, passed, findings, warnings, longest_sleep }
    }

    pub(super) fn count(&self, verdict: Verdict) -> usize {
        self.findings.iter().filter(|finding| finding.result == verdict).count()
    }

    /// The table, the details of each check that has not passed, and a summary. `command` repeats the drill.
    pub(super) fn text(&self, command: &str) -> String {
        let titles = format!("{:<17}{:<10}{:>8}  ", "check", "result", "blocks");
        let mut text = row(&titles, &format!("what {} did", self.validator));
        for finding in &self.findings {
            let blocks = finding.blocks.map_or("-".into(), |blocks| blocks.to_string());
            let start = format!("{:<17}{:<10}{blocks:>8}  ", finding.name, label(finding));
            text += &row(&start, headline(finding));
        }

        for finding in self.findings.iter().filter(|finding| finding.remedy.is_some()) {
            text += &format!("\n{}: {}\n{}", finding.name, label(finding), details(finding));
        }

        text += "\n";
        for warning in &self.warnings {
            text += &wrap("warning: ", 2, warning);
        }
        if let Some(sleep) = &self.longest_sleep {
            text += &wrap("longest shortened sleep: ", 2, &sleep.to_string());
        }
        text += &wrap("", 2, NOT_COVERED);
        text += &self.summary();

        let needs_fix = |finding: &&Finding| finding.result == Verdict::Failed || finding.crashed;
        if let Some(finding) = self.findings.iter().find(needs_fix) {
            text += &format!("\nto repeat a check: {command} --only {}", finding.name);
        }
        text
    }

    fn summary(&self) -> String {
        let passed = self.count(Verdict::Passed);
        let failed = self.count(Verdict::Failed);
        let crashed = self.findings.iter().filter(|finding| finding.crashed).count();
        let not_tried = self.count(Verdict::NotTried) - crashed;

        let mut summary = format!("{passed} passed, {failed} failed, {not_tried} not tried");
        if crashed > 0 {
            summary += &format!(", {crashed} crashed");
        }
        summary
    }
}

/// The full result of a check that has just ended, `seconds` after the start of the drill.
pub(super) fn result(finding: &Finding, seconds: f64) -> String {
    let start = format!(" {seconds:>4.0}s  {:<16} {:<12}", finding.name, label(finding));
    let text = row(&start, headline(finding)) + &details(finding);
    text.trim_end().to_owned()
}

/// The short cells of a row, followed by its sentence.
fn row(cells: &str, sentence: &str) -> String {
    if layout::terminal_width().is_some_and(|width| width < MIN_TABLE_WIDTH) {
        format!("{}\n{}", cells.trim_end(), wrap("    ", 4, sentence))
    } else {
        wrap(cells, INDENT, sentence)
    }
}

fn label(finding: &Finding) -> &'static str {
    match finding.result {
        Verdict::Passed => "passed",
        Verdict::Failed => "FAILED",
        Verdict::NotTried if finding.crashed => "CRASHED",
        Verdict::NotTried => "not tried",
    }
}

fn headline(finding: &Finding) -> &str {
    finding.sentence.lines().next().unwrap_or_default()
}

/// The rest of the sentence, the evidence and the hint. A pass has none of these.
fn details(finding: &Finding) -> String {
    let mut text = String::new();

    let output = finding.traceback.iter().chain(&finding.last_lines).map(String::as_str);
    for line in finding.sentence.lines().skip(1).chain(output) {
        text += &format!("    {line}\n");
    }

    let labelled =
        [("  refused: ", &finding.refusal), ("  try:     ", &finding.remedy), ("  logs:    ", &finding.logs)];
    for (label, value) in labelled {
        if let Some(value) = value {
            text += &wrap(label, label.len(), value);
        }
    }
    text
}
