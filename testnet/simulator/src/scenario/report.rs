//! Reports of runs: an HTML page, CSV tables, and JUnit XML for continuous integration.
//!
//! Rules:
//! 1. The page is one file that needs only a browser: no script, font or image from elsewhere.
//! 2. The tables have every number of the page.
//! 3. Names come from scenario files and may be hostile: they are escaped in each format.

mod plot;

use super::record::{EpochRecord, NeuronRecord, NodeSeries, Recording, Rows, Series, SubnetRecord};
use plot::{Line, heat_map, lines};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
};

/// Text that is safe in HTML, SVG and XML. Control characters, which XML does not allow, become a replacement.
fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            '\n' | '\t' => safe.push(letter),
            control if control.is_control() => safe.push('\u{fffd}'),
            letter => safe.push(letter),
        }
    }
    safe
}

/// The texts of the page.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// The name of the scenario.
    pub title: String,
    /// Its description.
    pub about: String,
    /// Names and values that identify the run.
    pub facts: Vec<(String, String)>,
    /// Each assertion, whether it held, and its facts.
    pub checks: Vec<(String, bool, String)>,
    /// The names of the plots; empty for all.
    pub plots: Vec<String>,
}

const STYLE: &str = "body{font:15px/1.5 sans-serif;max-width:900px;margin:2em auto;padding:0 1em;color:#1b1b1b}\
h1{font-size:1.5em}h2{font-size:1.2em;border-top:1px solid #ccc;padding-top:1em}h3{font-size:1em;margin-bottom:.2em}\
table{border-collapse:collapse}td,th{padding:.15em .8em .15em 0;text-align:left;vertical-align:top}\
code{font-size:.9em}.held{color:#006b3c}.failed{color:#b00020;font-weight:bold}svg{width:100%;height:auto}";

/// A plot of a subnet: its name in scenario files, its title, and its SVG.
type Plot = (&'static str, &'static str, fn(&SubnetRecord) -> String);

/// All plots of a subnet, in the order of the page.
const PLOTS: [Plot; 8] = [
    ("emission_by_uid", "Emission by neuron, alpha an epoch", |subnet| over_epochs(subnet, |n| n.emission)),
    ("alpha_price", "Price of alpha, TAO", |subnet| {
        lines(&[Line { name: subnet.name.clone(), points: subnet.price.points.clone() }], "block")
    }),
    ("incentive", "Incentive", |subnet| over_epochs(subnet, |n| n.incentive)),
    ("dividends", "Dividends", |subnet| over_epochs(subnet, |n| n.dividends)),
    ("validator_trust", "Validator trust", |subnet| over_epochs(subnet, |n| n.validator_trust)),
    ("consensus", "Consensus", |subnet| over_epochs(subnet, |n| n.consensus)),
    ("weights", "Weights of the last epoch", |subnet| matrix(subnet, |epoch| &epoch.weights)),
    ("bonds", "Bonds of the last epoch", |subnet| matrix(subnet, |epoch| &epoch.bonds)),
];

/// A plot of the nodes: its name in scenario files, its title, and the series of each node.
type NodePlot = (&'static str, &'static str, fn(&NodeSeries) -> &Series);

const NODE_PLOTS: [NodePlot; 2] = [
    ("height", "Finalised height of each node", |node| &node.height),
    ("lag", "Blocks by which each node is behind the furthest", |node| &node.behind),
];

/// The names of all plots.
pub fn plot_names() -> impl Iterator<Item = &'static str> {
    PLOTS.iter().map(|plot| plot.0).chain(NODE_PLOTS.iter().map(|plot| plot.0))
}

/// The page.
pub fn html(page: &Page, recording: &Recording) -> String {
    let (title, about) = (escaped(&page.title), escaped(&page.about));
    let mut html = format!(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>{title}</title>\
         <style>{STYLE}</style></head><body>\n<h1>{title}</h1>\n<p>{about}</p>\n<table>\n"
    );
    for (name, value) in &page.facts {
        let _ = writeln!(html, "<tr><th>{}</th><td>{}</td></tr>", escaped(name), escaped(value));
    }
    html.push_str("</table>\n<h2>What must hold</h2>\n<table>\n");
    for (text, held, facts) in &page.checks {
        let (class, word) = if *held { ("held", "held") } else { ("failed", "did not hold") };
        let (text, facts) = (escaped(text), escaped(facts));
        let _ = writeln!(
            html,
            "<tr><td class=\"{class}\">{word}</td><td><code>{text}</code><br>{facts}</td></tr>"
        );
    }
    html.push_str("</table>\n");
    let is_wanted = |name: &str| page.plots.is_empty() || page.plots.iter().any(|wanted| wanted == name);
    for (netuid, subnet) in &recording.subnets {
        let _ = writeln!(html, "<h2>Subnet {netuid} {}</h2>", escaped(&subnet.name));
        for (_, title, draw) in PLOTS.iter().filter(|plot| is_wanted(plot.0)) {
            section(&mut html, title, &draw(subnet));
        }
    }
    let node_plots: Vec<&NodePlot> = NODE_PLOTS.iter().filter(|plot| is_wanted(plot.0)).collect();
    if !recording.nodes.is_empty() && !node_plots.is_empty() {
        html.push_str("<h2>Nodes</h2>\n<p>The blocks of a node are final.</p>\n");
        for (_, title, series) in node_plots {
            let line = |(name, node): (&String, &NodeSeries)| Line {
                name: name.clone(),
                points: series(node).points.clone(),
            };
            let all: Vec<Line> = recording.nodes.iter().map(line).collect();
            section(&mut html, title, &lines(&all, "seconds"));
        }
    }
    html.push_str("</body></html>\n");
    html
}

fn section(html: &mut String, title: &str, plot: &str) {
    if !plot.is_empty() {
        let _ = write!(html, "<h3>{}</h3>\n{plot}", escaped(title));
    }
}

/// A value of every neuron that ever had it, by epoch. A UID with a new neuron starts a new line.
fn over_epochs(subnet: &SubnetRecord, value: fn(&NeuronRecord) -> f64) -> String {
    let mut by_name = BTreeMap::<(u16, &str), Vec<(f64, f64)>>::new();
    for epoch in &subnet.epochs {
        for neuron in &epoch.neurons {
            let points = by_name.entry((neuron.uid, neuron.name.as_str())).or_default();
            points.push((epoch.block as f64, value(neuron)));
        }
    }
    by_name.retain(|_, points| points.iter().any(|point| point.1 > 0.0));
    let line = |((uid, name), points): ((u16, &str), _)| Line { name: format!("{uid} {name}"), points };
    lines(&by_name.into_iter().map(line).collect::<Vec<_>>(), "block")
}

/// The matrix of the last epoch, without empty rows and columns.
fn matrix(subnet: &SubnetRecord, rows_of: fn(&EpochRecord) -> &Rows) -> String {
    let Some(epoch) = subnet.epochs.last() else { return String::new() };
    let label = |uid: usize| {
        let name = epoch.neurons.get(uid).map_or("", |neuron| neuron.name.as_str());
        format!("{uid} {name}")
    };
    let cells = rows_of(epoch).iter().flatten().filter(|(_, value)| *value > 0.0);
    let columns: BTreeSet<u16> = cells.map(|(uid, _)| *uid).collect();
    let row = |(uid, row): (usize, &Vec<(u16, f64)>)| {
        let value = |column: &u16| row.iter().find(|(to, _)| to == column).map_or(0.0, |(_, value)| *value);
        (label(uid), columns.iter().map(value).collect())
    };
    let filled = rows_of(epoch).iter().enumerate().filter(|(_, row)| !row.is_empty());
    let rows: Vec<(String, Vec<f64>)> = filled.map(row).collect();
    if rows.is_empty() || columns.is_empty() {
        return String::new();
    }
    heat_map(&rows, &columns.iter().map(|uid| label(usize::from(*uid))).collect::<Vec<_>>())
}

/// The tables: names of files and their texts.
pub fn csv(recording: &Recording) -> Vec<(&'static str, String)> {
    let mut price = String::from("netuid,subnet,block,price_tao\n");
    let mut epochs = String::from(
        "netuid,subnet,block,uid,name,stake,permit,consensus,validator_trust,incentive,dividends,emission_alpha\n",
    );
    let mut weights = String::from("netuid,block,from_uid,to_uid,weight\n");
    let mut bonds = String::from("netuid,block,from_uid,to_uid,bond\n");
    for (netuid, subnet) in &recording.subnets {
        let subnet_name = cell(&subnet.name);
        for (block, tao) in &subnet.price.points {
            let _ = writeln!(price, "{netuid},{subnet_name},{block},{tao:.9}");
        }
        for EpochRecord { block, neurons, weights: weight_rows, bonds: bond_rows } in &subnet.epochs {
            for neuron in neurons {
                let NeuronRecord { uid, stake, permit, consensus, validator_trust, .. } = neuron;
                let NeuronRecord { name, incentive, dividends, emission, .. } = neuron;
                let _ = writeln!(
                    epochs,
                    "{netuid},{subnet_name},{block},{uid},{},{stake:.9},{permit},{consensus:.6},\
                     {validator_trust:.6},{incentive:.6},{dividends:.6},{emission:.9}",
                    cell(name)
                );
            }
            for (table, rows) in [(&mut weights, weight_rows), (&mut bonds, bond_rows)] {
                for (from, row) in rows.iter().enumerate() {
                    for (to, value) in row {
                        let _ = writeln!(table, "{netuid},{block},{from},{to},{value:.6}");
                    }
                }
            }
        }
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
    ]
}

/// A text as one CSV cell, escaped so that a spreadsheet does not run it as a formula.
fn cell(text: &str) -> String {
    let guarded = if text.starts_with(['=', '+', '-', '@']) { format!("'{text}") } else { text.to_owned() };
    if guarded.contains([',', '"', '\n', '\r']) {
        format!("\"{}\"", guarded.replace('"', "\"\""))
    } else {
        guarded
    }
}

/// A test case in JUnit's sense.
#[derive(Clone, Debug, PartialEq)]
pub struct Case {
    /// The file.
    pub suite: String,
    /// The assertion.
    pub name: String,
    /// The duration.
    pub seconds: f64,
    /// Why it failed, if it did.
    pub failure: Option<String>,
    /// Why it could not be checked, if so.
    pub error: Option<String>,
}

/// The JUnit report of all cases.
pub fn junit(cases: &[Case]) -> String {
    let failures = cases.iter().filter(|case| case.failure.is_some()).count();
    let errors = cases.iter().filter(|case| case.error.is_some()).count();
    let (tests, seconds) = (cases.len(), cases.iter().map(|case| case.seconds).sum::<f64>());
    let mut xml = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"taonet\" tests=\"{tests}\" \
         failures=\"{failures}\" errors=\"{errors}\" time=\"{seconds:.3}\">\n"
    );
    for Case { suite, name, seconds, failure, error } in cases {
        let (suite, name) = (escaped(suite), escaped(name));
        let _ = write!(xml, "  <testcase classname=\"{suite}\" name=\"{name}\" time=\"{seconds:.3}\"");
        let problem = error.as_ref().map(|text| ("error", text));
        let _ = match problem.or(failure.as_ref().map(|text| ("failure", text))) {
            None => writeln!(xml, "/>"),
            Some((kind, text)) => {
                let (first, text) = (escaped(text.lines().next().unwrap_or_default()), escaped(text));
                writeln!(xml, ">\n    <{kind} message=\"{first}\">{text}</{kind}>\n  </testcase>")
            }
        };
    }
    xml.push_str("</testsuite>\n");
    xml
}
