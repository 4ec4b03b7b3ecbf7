//! The tabs of `taonet top`. Each function renders a whole tab, which `View` then scrolls.

use super::{COLUMN, Line, Overview, View, cell, heading, light, plain};
use crate::{
    cli::output::{
        figures::{price_of_whole, rounded_whole},
        grouped, percent,
    },
    page::read::{Network, Proposal, Subnet},
};
use std::collections::BTreeMap;
use taonet_orchestrator::base::screen::wrapping::{NARROW, wrapped};
use taonet_simulator::scenario::record::{Mark, NeuronRecord};

/// The name of a tab, and the function that renders it.
type Tab = (&'static str, fn(&View) -> Vec<Line>);

pub(in crate::page) const TABS: [Tab; 8] = [
    ("Neurons", |view| neurons(&view.overview, bar_length(view))),
    ("Weights", |view| matrix(view, false)),
    ("Bonds", |view| matrix(view, true)),
    ("Paid", |view| payments(&view.overview, bar_length(view))),
    ("Subnets", |view| subnets(&view.overview, bar_length(view))),
    ("Nodes", |view| nodes(&view.overview)),
    ("Events", |view| events(&view.overview)),
    ("Governance", |view| governance(&view.overview)),
];

/// The length of a full bar. The short one lets the widest tab fit 60 columns.
fn bar_length(view: &View) -> usize {
    if view.width < NARROW { 8 } else { 20 }
}

/// A horizontal bar for a share from 0 to 1.
fn bar(share: f64, length: usize) -> String {
    let filled = (share.clamp(0.0, 1.0) * length as f64).round() as usize;
    format!("{:─<length$}", "━".repeat(filled))
}

/// The tab with the miners by their rewards, the validators, and the two newest events.
fn neurons(overview: &Overview, bar_length: usize) -> Vec<Line> {
    let mut miners = overview.miners();
    miners.sort_by(|a, b| b.mined.total_cmp(&a.mined));
    let mut lines =
        vec![heading(format!("MINER       METHOD        MINED(α)  {:bar_length$}  BY EPOCH", ""))];
    let total: f64 = miners.iter().map(|miner| miner.mined).sum();
    let earned = overview.history(|neuron| neuron.mined);
    let trusted = overview.history(|neuron| neuron.validator_trust);

    for miner in &miners {
        let method = overview.network.participants.get(&miner.name).and_then(|known| known.method.as_deref());
        let method = cell(if miner.withheld { "(withheld)" } else { method.unwrap_or_default() });
        let bar = bar(miner.mined / total, bar_length);
        lines.push(
            overview
                .row(miner, &format!("{method}{:>10}  {bar}  {}", rounded_whole(miner.mined), earned(miner))),
        );
    }

    lines.extend([plain(""), heading("VALIDATOR   VOTE            VTRUST")]);
    for validator in overview.validators() {
        let vote = cell(&percent(validator.vote));
        let trust = validator.validator_trust;
        lines.push(overview.row(
            validator,
            &format!("{vote}{trust:10.4}  {}  {}", bar(trust, bar_length), trusted(validator)),
        ));
    }

    lines.push(plain(""));
    let marks = overview.marks.iter().rev().take(2);
    lines.extend(marks.map(|mark| plain(format!("block {}: {}", grouped(mark.block), mark.text))));
    lines
}

/// The tab of weights or of bonds, with a row for each validator and a column for each miner.
fn matrix(view: &View, of_bonds: bool) -> Vec<Line> {
    let overview = &view.overview;
    let (topic, legend) = if of_bonds {
        ("bond", "Each validator's share of a miner's bonds.")
    } else {
        ("weight", "How validators score miners. 0.50>0.20 means 0.50 was clipped to 0.20.")
    };

    // For each validator and miner, the value and the part of it that counted. Only weights can be clipped.
    let cells = overview.epochs_until_shown().last().into_iter().flat_map(|epoch| &epoch.cells);
    let cells: BTreeMap<_, _> = cells
        .map(|&(from, to, weight, clipped, bond)| {
            ((from, to), if of_bonds { (bond, bond) } else { (weight, clipped) })
        })
        .collect();

    let miners = overview.miners();
    let high = cells.values().map(|cell| cell.0).fold(0.0, f32::max);
    let mut lines =
        vec![heading(cell("") + &miners.iter().map(|miner| cell(&miner.name)).collect::<String>())];
    for validator in overview.validators() {
        let entry = |miner: &&NeuronRecord| {
            let (value, kept) = cells.get(&(validator.uid, miner.uid)).copied().unwrap_or_default();
            let shade = ['·', '░', '▒', '▓', '█'][((value / high * 4.0).ceil() as usize).min(4)];
            let value = format!("{value:.2}");
            let kept = format!("{kept:.2}");
            cell(&if value == kept { format!("{shade} {value}") } else { format!("{shade} {value}>{kept}") })
        };
        let column = view.cursor.column.min(miners.len().saturating_sub(1));
        let explain = |miner: &&NeuronRecord| overview.explain_command(topic, &[validator, miner]);
        let text = cell(&validator.name) + &miners.iter().map(entry).collect::<String>();
        lines.push(Line { command: miners.get(column).and_then(explain), cell: Some(column), ..plain(text) });
    }

    lines.push(plain(""));
    lines.extend(wrapped(legend, view.width, 0).into_iter().map(plain));
    lines
}

fn subnets(overview: &Overview, bar_length: usize) -> Vec<Line> {
    let Network { subnets, height, .. } = &overview.network;
    let total: f64 = subnets.iter().map(|subnet| subnet.emission).sum();
    let row = |Subnet { netuid, name, price, emission, .. }: &Subnet| Line {
        command: Some(format!("explain emission --block {height}")),
        ..plain(format!(
            "{}{netuid:6}{:>12}{:>13}  {}",
            cell(name),
            price_of_whole(*price),
            rounded_whole(*emission),
            bar(emission / total, bar_length)
        ))
    };
    [heading("SUBNET      NETUID    PRICE(τ)  EMISSION(τ)")]
        .into_iter()
        .chain(subnets.iter().map(row))
        .collect()
}

/// The tab of nodes and links. Enter toggles the selected one.
fn nodes(overview: &Overview) -> Vec<Line> {
    let mut lines = vec![heading("NODE        STATE       BLOCK")];
    for node in &overview.network.nodes {
        let (verb, block) = match node.state {
            "running" => ("kill", grouped(node.height)),
            "paused" => ("resume", String::new()),
            _ => ("restart", String::new()),
        };
        let text = format!("{}{} {:10}{block}", cell(&node.name), light(node.state == "running"), node.state);
        lines.push(Line { command: Some(format!("net {verb} {}", node.name)), ..plain(text) });
    }

    lines.extend([plain(""), heading("LINK")]);
    for link in &overview.network.links {
        let change = if ["cut", "mute"].contains(&link.state) { "--open" } else { "--cut" };
        let ends = format!("{} {}", link.from, link.to);
        let text = format!("{}{} {}", cell(&ends), light(link.state == "open"), link.state);
        lines.push(Line { command: Some(format!("net link {ends} {change}")), ..plain(text) });
    }

    // A remote network cannot be changed. Its lines stay selectable, because that is how a long list scrolls.
    if overview.network.remote {
        for command in lines.iter_mut().filter_map(|line| line.command.as_mut()) {
            *command = format!("query block {}", overview.network.height);
        }
    }
    lines
}

fn payments(overview: &Overview, bar_length: usize) -> Vec<Line> {
    let paid = overview.epochs_until_shown().last().into_iter().flat_map(|epoch| &epoch.paid);
    let total: f64 = paid.clone().map(|(_, alpha, _)| alpha).sum();
    let rows = paid.map(|(title, alpha, word)| Line {
        command: overview.explain_command(&format!("payment {word}"), &[]),
        ..plain(format!("{title:24}{:>10}  {}", rounded_whole(*alpha), bar(alpha / total, bar_length)))
    });
    [heading("PAID TO                      ALPHA")].into_iter().chain(rows).collect()
}

fn events(overview: &Overview) -> Vec<Line> {
    let row = |mark: &Mark| Line {
        command: mark.command.clone(),
        ..plain(cell(&grouped(mark.block)) + &mark.text)
    };
    [heading("BLOCK       EVENT")].into_iter().chain(overview.marks.iter().rev().map(row)).collect()
}

fn governance(overview: &Overview) -> Vec<Line> {
    let Network { holders_govern, safe_mode_until, proposals, .. } = &overview.network;
    let row = |command: &str, text: String| Line { command: Some(command.to_owned()), ..plain(text) };
    let mut lines = vec![
        row("governance list", cell("governed by") + if *holders_govern { "the holders" } else { "one key" }),
        row("safe-mode show", cell("safe mode") + safe_mode_until.map_or("off", |_| "on")),
        plain(cell("guards") + "press g to show a coldkey's theft protection"),
        plain(""),
        heading("PROPOSAL    STATUS              AYES(τ)        NAYS(τ)  CALLS"),
    ];

    for Proposal { number, status, calls, ayes, nays } in proposals {
        let [ayes, nays] = [*ayes, *nays].map(rounded_whole);
        let text = format!("{number:<COLUMN$}{}{ayes:>15}{nays:>15}  {}", cell(status), calls.join(", "));
        lines.push(row(&format!("governance show {number}"), text));
    }
    if proposals.is_empty() {
        lines.push(plain("none"));
    }

    lines
}
