//! Reports of runs: an HTML page, CSV tables, and JUnit XML for continuous integration.
//!
//! Rules:
//! 1. The page is a single self-contained file. It loads no external script, font or image.
//! 2. The page shares its code (`testnet/simulator/page`) with the dashboard of a running network, but shows recorded
//!    data. The CSV tables hold the same data.
//! 3. Names come from scenario files and may be hostile: they are escaped in each format.

use super::{
    file::Scenario,
    record::{EpochRecord, Mark, NeuronRecord, Participant, Recording},
    run::Report,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
};
use taonet_explain::{roles::NeuronRole, worth};
use taonet_support::text::{is_control, printable_lines};

/// The markup of the page, for running networks and for reports.
pub const HTML: &str = include_str!("../../page/index.html");
/// The part of that markup by which a page of taonet is recognized.
pub const HEADING: &str = "τ</b> taonet <span";
/// How much of an existing file is read to recognize it.
pub const HEAD_BYTES: u64 = 1 << 20;
/// The page's style sheet.
pub const STYLE: &str = include_str!("../../page/page.css");
/// The script that draws plots. It is part of [`SCRIPT`], and the playground uses it too.
pub const PLOTS: &str = include_str!("../../page/plots.js");
/// The page's script, without the part that loads the data.
pub const SCRIPT: &str = concat!(
    "'use strict';\n",
    include_str!("../../page/plots.js"),
    include_str!("../../page/answer.js"),
    include_str!("../../page/panels.js"),
    include_str!("../../page/story.js"),
);

/// Escapes text for HTML, SVG and XML. XML does not allow control characters, so they become U+FFFD.
pub(crate) fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            '\n' | '\t' => safe.push(letter),
            control if is_control(control) => safe.push('\u{fffd}'),
            letter => safe.push(letter),
        }
    }
    safe
}

/// Replaces the control characters that JSON leaves in its strings with U+FFFD, because a browser would obey them.
pub fn for_page(json: &str) -> String {
    json.replace(|c: char| is_control(c) && !c.is_ascii_whitespace(), "\u{fffd}")
}

/// The data of a report's page.
#[derive(Clone, Debug, Serialize)]
pub struct Page<'a> {
    about: String,
    /// Whether the scenario ran with the change of its `fails_if` table, and so should fail.
    is_broken: bool,
    note: Option<&'static str>,
    plots: Vec<&'a String>,
    participants: BTreeMap<&'a String, Participant>,
    validators: BTreeMap<u16, BTreeSet<String>>,
    report: &'a Report,
    recording: &'a Recording,
}

impl<'a> Page<'a> {
    /// The page of a run.
    pub fn new(scenario: &'a Scenario, report: &'a Report) -> Page<'a> {
        let mut participants = BTreeMap::new();
        for subnet in &scenario.setup.subnets {
            for validator in &subnet.validators {
                participants.insert(
                    &validator.name,
                    Participant { role: NeuronRole::Validator.name().into(), method: None },
                );
            }
            for miner in &subnet.miners {
                // A miner can change its method during a run. List the methods in their order.
                let mut methods: Vec<&str> =
                    (0..report.height).map(|at| miner.policy.method_at(at)).collect();
                methods.dedup();
                let method = miner.command.is_none().then(|| methods.join(" → "));
                participants
                    .insert(&miner.name, Participant { role: NeuronRole::Miner.name().into(), method });
            }
        }

        let plots = scenario.report.plots.iter().map(toml::Spanned::get_ref).collect();
        let note = note(&report.recording);
        let validators = report.recording.validators(|name| NeuronRole::named(&participants.get(name)?.role));
        Page {
            about: scenario.about.clone(),
            is_broken: false,
            note,
            plots,
            participants,
            validators,
            report,
            recording: &report.recording,
        }
    }

    /// The same page with the introduction of its entry in the index, and with that entry's expected result.
    #[must_use]
    pub fn listed_as(self, entry: &IndexEntry) -> Page<'a> {
        Page { about: entry.about.clone(), is_broken: entry.is_broken, ..self }
    }

    /// The same page with another introduction, for a run that the scenario's own does not describe.
    #[must_use]
    pub fn introduced_by(self, about: String) -> Page<'a> {
        Page { about, ..self }
    }
}

/// The warning for a run in which one subnet took all new TAO, in total or at the end.
pub fn note(recording: &Recording) -> Option<&'static str> {
    let subnets = recording.subnets.values();
    let end = subnets.clone().map(|subnet| subnet.last_block).max()?;

    let totals = subnets
        .clone()
        .map(|subnet| (subnet, subnet.emission.points.iter().map(|(_, tao)| tao).sum::<f64>()));
    let remaining = subnets.filter(|subnet| subnet.last_block == end);
    let last = remaining.filter_map(|subnet| Some((subnet, subnet.emission.points.last()?.1)));
    let mut takers = worth::unrivalled(totals).into_iter().chain(worth::unrivalled(last));
    // In a market, a subnet without epochs stands for all others.
    takers.any(|subnet| !subnet.epochs.is_empty() || recording.subnets.len() == 1).then_some(worth::TAKES_ALL)
}

/// The HTML file for a [`Page`] that the caller has encoded as JSON.
pub fn html(json: &str) -> String {
    // In JSON, `<` occurs only in strings. Escaping it prevents a name such as `</script>` from closing the `script`
    // element.
    let json = for_page(json).replace('<', "\\u003c");
    let report = include_str!("../../page/report.js");
    let data = format!(r#"<script id="recording" type="application/json">{json}</script>"#);
    styled().replace(r#"<script src="page.js">"#, &format!("{data}\n<script>{SCRIPT}{report}"))
}

/// The page's markup with its style sheet inlined.
pub(crate) fn styled() -> String {
    HTML.replace(r#"<link rel="stylesheet" href="page.css">"#, &format!("<style>{STYLE}</style>"))
}

/// A run in the index of a folder of reports.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct IndexEntry {
    /// The name of the scenario.
    pub name: String,
    /// What the scenario shows, or what was changed to break it.
    pub about: String,
    /// Whether the scenario ran with the change of its `fails_if` table, and so should fail.
    pub is_broken: bool,
    /// Whether all assertions held, or why the scenario could not run.
    pub held: Result<bool, String>,
}

impl IndexEntry {
    /// The folder of the run's report. The name of a scenario has no dot, so a broken run overwrites no other.
    pub fn folder(&self) -> String {
        if self.is_broken { format!("{}.broken", self.name) } else { self.name.clone() }
    }

    /// Whether the scenario held, or failed if it was broken.
    pub fn is_as_expected(&self) -> bool {
        self.held == Ok(!self.is_broken)
    }
}

/// A page that links to the `report.html` in the folder of each run. Runs with the expected result are listed last.
pub fn index(mut runs: Vec<IndexEntry>) -> String {
    runs.sort_by_key(IndexEntry::is_as_expected);

    let mut counts = Vec::new();
    for (is_broken, words) in [(false, "scenarios held"), (true, "broken scenarios failed as expected")] {
        let of_kind = Vec::from_iter(runs.iter().filter(|run| run.is_broken == is_broken));
        let as_expected = of_kind.iter().filter(|run| run.is_as_expected()).count();
        if !of_kind.is_empty() {
            counts.push(format!("{as_expected} of {} {words}", of_kind.len()));
        }
    }

    // Reuse the start of the report's page, up to the logo.
    let mut html = styled().split_inclusive("</b> taonet ").next().unwrap_or_default().to_owned();
    let _ = writeln!(html, r#"<span>{}</span></h1></header><main class="index">"#, counts.join(", and "));

    for run in runs {
        let folder = escaped(&run.folder());
        let about = escaped(&run.about);
        let title = if run.held.is_ok() {
            format!(r#"<a href="./{folder}/report.html">{folder}</a>"#)
        } else {
            folder
        };
        let class = if run.is_as_expected() { "held" } else { "failed" };
        let verdict = match (&run.held, run.is_broken) {
            (Ok(true), false) => "✔ Held".to_owned(),
            (Ok(false), false) => "✘ Did not hold".to_owned(),
            (Ok(true), true) => "✘ Held, but should fail".to_owned(),
            (Ok(false), true) => "✔ Fails as expected".to_owned(),
            (Err(error), _) => format!("✘ Could not run: {}", escaped(error)),
        };
        let _ = writeln!(
            html,
            r#"<section><h2>{title}</h2><b class="{class}">{verdict}</b><p>{about}</section>"#
        );
    }

    html + "</main></body></html>\n"
}

/// The CSV tables, as pairs of file name and content.
pub fn csv(recording: &Recording) -> Vec<(&'static str, String)> {
    let mut price = String::from("netuid,subnet,block,price_tao,emission_tao\n");
    let mut epochs = String::from(
        "netuid,subnet,block,uid,name,stake,permit,consensus,validator_trust,incentive,dividends,emission_alpha,\
         withheld_alpha\n",
    );
    let mut weights = String::from("netuid,block,from_uid,to_uid,weight,clipped\n");
    let mut bonds = String::from("netuid,block,from_uid,to_uid,bond\n");

    for (netuid, subnet) in &recording.subnets {
        let subnet_name = cell(&subnet.name);
        for ((block, tao), (_, emission)) in subnet.price.points.iter().zip(&subnet.emission.points) {
            let _ = writeln!(price, "{netuid},{subnet_name},{block},{tao:.9},{emission:.9}");
        }
        for EpochRecord { block, neurons, cells, .. } in &subnet.epochs {
            for neuron in neurons {
                let NeuronRecord { uid, stake, permit, consensus, validator_trust, .. } = neuron;
                let NeuronRecord { name, incentive, dividends, emission, .. } = neuron;
                let withheld = if neuron.withheld { neuron.mined } else { 0.0 };
                let _ = writeln!(
                    epochs,
                    "{netuid},{subnet_name},{block},{uid},{},{stake:.9},{permit},{consensus:.6},\
                     {validator_trust:.6},{incentive:.6},{dividends:.6},{emission:.9},{withheld:.9}",
                    cell(name)
                );
            }
            for (from, to, weight, clipped, bond) in cells {
                let _ = writeln!(weights, "{netuid},{block},{from},{to},{weight:.6},{clipped:.6}");
                let _ = writeln!(bonds, "{netuid},{block},{from},{to},{bond:.6}");
            }
        }
    }

    let mut facts = String::from("fact,block,value\n");
    for (fact, series) in &recording.facts {
        for (block, value) in &series.points {
            let _ = writeln!(facts, "{},{block},{value}", cell(fact));
        }
    }

    let mut events = String::from("block,event\n");
    for Mark { block, text, .. } in &recording.marks {
        let _ = writeln!(events, "{block},{}", cell(text));
    }

    let mut nodes = String::from("node,seconds,height,behind\n");
    for (name, node) in &recording.nodes {
        for ((seconds, height), (_, behind)) in node.height.points.iter().zip(&node.behind.points) {
            let _ = writeln!(nodes, "{},{seconds:.3},{height},{behind}", cell(name));
        }
    }

    vec![
        ("price.csv", price),
        ("epochs.csv", epochs),
        ("weights.csv", weights),
        ("bonds.csv", bonds),
        ("nodes.csv", nodes),
        ("facts.csv", facts),
        ("events.csv", events),
    ]
}

/// Formats `text` as a CSV cell, so that a spreadsheet runs no part of it as a formula.
///
/// A spreadsheet that expects another separator than the comma cuts the cell at that separator, in spite of the quotes.
/// So wherever a cell could begin, the sign of a formula gets an apostrophe before it. After a space, numbers and lone
/// operators are left alone.
fn cell(text: &str) -> String {
    const SEPARATORS: [char; 4] = [';', '\t', '|', '\n'];
    let is_formula = |text: &str| text.trim_start_matches([' ', '"']).starts_with(['=', '+', '-', '@']);
    let text = printable_lines(text);

    let mut guarded = String::new();
    for part in text.split_inclusive(SEPARATORS) {
        for (index, word) in part.split_inclusive(' ').enumerate() {
            let is_operator = word.trim().chars().all(|sign| "=+-@".contains(sign));
            let is_harmless = is_operator || word.trim().parse::<f64>().is_ok();
            if index == 0 && is_formula(part) || is_formula(word) && !is_harmless {
                guarded.push('\'');
            }
            guarded += word;
        }
    }

    let needs_quotes = guarded.contains([',', '"']) || guarded.contains(SEPARATORS);
    if needs_quotes { format!("\"{}\"", guarded.replace('"', "\"\"")) } else { guarded }
}

/// A JUnit test case.
#[derive(Clone, Debug, PartialEq)]
pub struct Case {
    /// The scenario file.
    pub suite: String,
    /// The assertion.
    pub name: String,
    /// The duration.
    pub seconds: f64,
    /// Why the case failed, if it did.
    pub failure: Option<String>,
    /// Why the case could not be checked; `None` if it was checked.
    pub error: Option<String>,
}

/// The JUnit report of all cases.
pub fn junit(cases: &[Case]) -> String {
    let failures = cases.iter().filter(|case| case.failure.is_some()).count();
    let errors = cases.iter().filter(|case| case.error.is_some()).count();
    let tests = cases.len();
    let seconds = cases.iter().map(|case| case.seconds).sum::<f64>();

    let mut xml = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"taonet\" tests=\"{tests}\" \
         failures=\"{failures}\" errors=\"{errors}\" time=\"{seconds:.3}\">\n"
    );

    for Case { suite, name, seconds, failure, error } in cases {
        let suite = escaped(suite);
        let name = escaped(name);
        let _ = write!(xml, "  <testcase classname=\"{suite}\" name=\"{name}\" time=\"{seconds:.3}\"");
        let problem = error.as_ref().map(|text| ("error", text));
        let _ = match problem.or(failure.as_ref().map(|text| ("failure", text))) {
            None => writeln!(xml, "/>"),
            Some((kind, text)) => {
                let first = escaped(text.lines().next().unwrap_or_default());
                let text = escaped(text);
                writeln!(xml, ">\n    <{kind} message=\"{first}\">{text}</{kind}>\n  </testcase>")
            }
        };
    }

    xml.push_str("</testsuite>\n");
    xml
}
