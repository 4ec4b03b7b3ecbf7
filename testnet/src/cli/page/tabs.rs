//! The header and the tabs of `taonet top` as lines of text.
//!
//! Rules:
//! 1. A row that can be chosen has the command that Enter runs.
//! 2. Colour never stands alone: each state has a sign or a word.

use super::read::{Network, Proposal, Subnet};
use crate::cli::{
    screens::safe_mode_notice,
    ui::{grouped, shorten},
};
use serde::Serialize;
use std::collections::BTreeMap;
use taonet_simulator::scenario::record::{EpochRecord, Mark, NeuronRecord};

/// The name of a tab, and its lines if a given column is chosen.
pub(super) type Tab = (&'static str, fn(&Overview, usize) -> Vec<Line>);

pub(super) const TABS: [Tab; 8] = [
    ("Neurons", |seen, _| neurons(seen)),
    ("Weights", |seen, column| matrix(seen, column, false)),
    ("Bonds", |seen, column| matrix(seen, column, true)),
    ("Paid", |seen, _| payments(seen)),
    ("Subnets", |seen, _| subnets(seen)),
    ("Nodes", |seen, _| nodes(seen)),
    ("Events", |seen, _| events(seen)),
    ("Governance", |seen, _| governance(seen)),
];

/// The columns of a name, and of a cell of a matrix.
pub(super) const COLUMN: usize = 12;

/// The network, and the recent past of one subnet.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Overview {
    pub(super) network: Network,
    pub(super) netuid: u16,
    pub(super) epochs: Vec<EpochRecord>,
    pub(super) prices: Vec<(u64, f64)>,
    pub(super) marks: Vec<Mark>,
    /// The position of the shown epoch in `epochs`; `None` follows the newest.
    #[serde(skip)]
    pub(super) chosen: Option<usize>,
}

#[derive(Debug, Default)]
pub(super) struct Line {
    pub(super) text: String,
    pub(super) is_heading: bool,
    /// What Enter runs.
    pub(super) command: Option<String>,
    /// In a matrix, the column that the command explains.
    pub(super) cell: Option<usize>,
}

pub(super) fn plain(text: impl Into<String>) -> Line {
    Line { text: text.into(), ..Line::default() }
}

pub(super) fn heading(text: impl Into<String>) -> Line {
    Line { is_heading: true, ..plain(text) }
}

impl Overview {
    pub(super) fn subnet(&self) -> Option<&Subnet> {
        self.network.subnets.iter().find(|subnet| subnet.netuid == self.netuid)
    }

    /// The epochs up to the shown one.
    pub(super) fn past(&self) -> &[EpochRecord] {
        self.chosen.and_then(|chosen| self.epochs.get(..=chosen)).unwrap_or(&self.epochs)
    }

    pub(super) fn explain_command(&self, topic: &str) -> Option<String> {
        Some(format!("explain {topic} --netuid {} --block {}", self.netuid, self.past().last()?.block))
    }

    pub(super) fn validators(&self) -> Vec<&NeuronRecord> {
        self.neurons(|_, validates| validates)
    }

    fn miners(&self) -> Vec<&NeuronRecord> {
        self.neurons(|neuron, validates| neuron.mined > 0.0 || !validates)
    }

    fn neurons(&self, is_wanted: fn(&NeuronRecord, bool) -> bool) -> Vec<&NeuronRecord> {
        let Some(epoch) = self.past().last() else { return Vec::new() };
        let validates = |neuron: &NeuronRecord| {
            let rates = epoch.cells.binary_search_by_key(&neuron.uid, |cell| cell.0).is_ok();
            rates || self.network.participants.get(&neuron.name).is_some_and(|one| one.role == "validator")
        };
        epoch.neurons.iter().filter(|neuron| is_wanted(neuron, validates(neuron))).collect()
    }

    fn row(&self, neuron: &NeuronRecord, text: &str) -> Line {
        let command = self.explain_command(&format!("neuron {}", neuron.uid));
        Line { command, ..plain(cell(&neuron.name) + text) }
    }

    /// A value of a neuron, epoch by epoch, on one scale for all neurons.
    fn history(&self, value: fn(&NeuronRecord) -> f64) -> impl Fn(&NeuronRecord) -> String {
        let high = self.past().iter().flat_map(|epoch| &epoch.neurons).map(value).fold(0.0, f64::max);
        move |neuron| {
            let past = self.past().iter().map(|epoch| epoch.neurons.get(neuron.uid));
            let past = past.map(|old| old.filter(|old| old.hotkey == neuron.hotkey));
            past.map(|old| old.map_or(' ', |old| level(value(old) / high))).collect()
        }
    }
}

fn cell(text: &str) -> String {
    format!("{:COLUMN$}", shorten(text, COLUMN - 1, false))
}

fn bar(share: f64) -> String {
    format!("{:─<20}", "━".repeat((share.clamp(0.0, 1.0) * 20.0).round() as usize))
}

fn level(share: f64) -> char {
    ['▁', '▂', '▃', '▄', '▅', '▆', '▇'][(share.clamp(0.0, 1.0) * 6.0).round() as usize]
}

fn light(is_on: bool) -> char {
    if is_on { '●' } else { '○' }
}

pub(super) fn header(seen: &Overview) -> Vec<Line> {
    let Network { id, height, nodes, links, production, slot_ms, problem, .. } = &seen.network;
    let lights: String = nodes.iter().map(|node| light(node.state == "running")).collect();
    let (open, all) = (links.iter().filter(|link| link.state == "open").count(), links.len());
    let block = grouped(*height);
    let mut lines =
        vec![heading(format!("taonet {id}   block {block}   nodes {lights}   links {open}/{all}"))];
    if let Some(Subnet { netuid, name, price, next_epoch, .. }) = seen.subnet() {
        let next = match next_epoch.map(|next| next.saturating_sub(*height)) {
            _ if seen.chosen.is_some() => "not live (l returns)".to_owned(),
            None => "no next epoch".to_owned(),
            Some(left) if *production == "interval" && problem.is_none() => {
                format!("next in {} s", left.saturating_mul(*slot_ms).div_ceil(1_000))
            }
            Some(left) => format!("waiting; next at block {}", grouped(height + left)),
        };
        let epoch =
            seen.past().last().map_or("no epoch".to_owned(), |epoch| format!("epoch {}", epoch.index));
        lines.push(plain(format!("subnet {netuid} {}   {epoch}, {next}", shorten(name, 20, false))));
        let prices = || seen.prices.iter().map(|(_, price)| *price);
        let (low, high) = (prices().fold(*price, f64::min), prices().fold(*price, f64::max));
        let past: String =
            prices().map(|price| level((price - low) / (high - low).max(high / 100.0))).collect();
        lines.push(plain(format!("price  {price:.4} τ  {past}")));
    }
    lines.extend(seen.network.safe_mode_until.map(|until| heading(format!("○ {}", safe_mode_notice(until)))));
    lines.extend(problem.iter().map(|problem| heading(format!("✘ {problem}"))));
    lines
}

fn neurons(seen: &Overview) -> Vec<Line> {
    let mut miners = seen.miners();
    miners.sort_by(|a, b| b.mined.total_cmp(&a.mined));
    let mut lines = vec![heading(format!("MINER       METHOD       EARNED(α)  {:20}  BY EPOCH", ""))];
    let (earned, trusted) = (seen.history(|one| one.mined), seen.history(|one| one.validator_trust));
    for miner in &miners {
        let method = seen.network.participants.get(&miner.name).and_then(|one| one.method.as_deref());
        let method = cell(if miner.withheld { "(withheld)" } else { method.unwrap_or_default() });
        let bar = bar(miner.mined / miners[0].mined);
        lines.push(seen.row(miner, &format!("{method}{:10.4}  {bar}  {}", miner.mined, earned(miner))));
    }
    lines.extend([plain(""), heading("VALIDATOR   VOTE             TRUST")]);
    for validator in seen.validators() {
        let (vote, trust) = (cell(&format!("{:.1} %", validator.vote * 100.0)), validator.validator_trust);
        lines.push(
            seen.row(validator, &format!("{vote}{trust:10.4}  {}  {}", bar(trust), trusted(validator))),
        );
    }
    lines.push(plain(""));
    let marks = seen.marks.iter().rev().take(2);
    lines.extend(marks.map(|mark| plain(format!("block {}: {}", grouped(mark.block), mark.text))));
    lines
}

fn matrix(seen: &Overview, column: usize, of_bonds: bool) -> Vec<Line> {
    let (topic, legend) = match of_bonds {
        true => ("bond", "Each validator's share of the bonds with a miner."),
        false => ("weight", "How validators rate miners. 0.50>0.20: clipped to 0.20."),
    };
    let cells = seen.past().last().into_iter().flat_map(|epoch| &epoch.cells);
    let cells: BTreeMap<_, _> = cells
        .map(|&(from, to, weight, clipped, bond)| {
            ((from, to), if of_bonds { (bond, bond) } else { (weight, clipped) })
        })
        .collect();
    let (miners, high) = (seen.miners(), cells.values().map(|cell| cell.0).fold(0.0, f32::max));
    let mut lines =
        vec![heading(cell("") + &miners.iter().map(|miner| cell(&miner.name)).collect::<String>())];
    for validator in seen.validators() {
        let entry = |miner: &&NeuronRecord| {
            let (value, kept) = cells.get(&(validator.uid, miner.uid)).copied().unwrap_or_default();
            let shade = ['·', '░', '▒', '▓', '█'][((value / high * 4.0).ceil() as usize).min(4)];
            let (value, kept) = (format!("{value:.2}"), format!("{kept:.2}"));
            cell(&if value == kept { format!("{shade} {value}") } else { format!("{shade} {value}>{kept}") })
        };
        let column = column.min(miners.len().saturating_sub(1));
        let explain =
            |miner: &&NeuronRecord| seen.explain_command(&format!("{topic} {} {}", validator.uid, miner.uid));
        let text = cell(&validator.name) + &miners.iter().map(entry).collect::<String>();
        lines.push(Line { command: miners.get(column).and_then(explain), cell: Some(column), ..plain(text) });
    }
    lines.extend([plain(""), plain(legend)]);
    lines
}

fn subnets(seen: &Overview) -> Vec<Line> {
    let Network { subnets, height, .. } = &seen.network;
    let most = subnets.iter().map(|subnet| subnet.emission).fold(0.0, f64::max);
    let row = |Subnet { netuid, name, price, emission, .. }: &Subnet| Line {
        command: Some(format!("explain emission --block {height}")),
        ..plain(format!("{}{netuid:6}{price:12.4}{emission:13.4}  {}", cell(name), bar(emission / most)))
    };
    [heading("SUBNET      NETUID    PRICE(τ)  EMISSION(τ)")]
        .into_iter()
        .chain(subnets.iter().map(row))
        .collect()
}

fn nodes(seen: &Overview) -> Vec<Line> {
    let mut lines = vec![heading("NODE        STATE       BLOCK")];
    for node in &seen.network.nodes {
        let (verb, block) = match node.state {
            "running" => ("kill", grouped(node.height)),
            "paused" => ("resume", String::new()),
            _ => ("restart", String::new()),
        };
        let text = format!("{}{} {:10}{block}", cell(&node.name), light(node.state == "running"), node.state);
        lines.push(Line { command: Some(format!("net {verb} {}", node.name)), ..plain(text) });
    }
    lines.extend([plain(""), heading("LINK")]);
    for link in &seen.network.links {
        let change = if ["cut", "mute"].contains(&link.state) { "--open" } else { "--cut" };
        let ends = format!("{} {}", link.from, link.to);
        let text = format!("{}{} {}", cell(&ends), light(link.state == "open"), link.state);
        lines.push(Line { command: Some(format!("net link {ends} {change}")), ..plain(text) });
    }
    lines
}

fn payments(seen: &Overview) -> Vec<Line> {
    let paid = seen.past().last().into_iter().flat_map(|epoch| &epoch.paid);
    let total: f64 = paid.clone().map(|(_, alpha, _)| alpha).sum();
    let rows = paid.map(|(title, alpha, word)| Line {
        command: seen.explain_command(&format!("payment {word}")),
        ..plain(format!("{title:24}{alpha:10.4}  {}", bar(alpha / total)))
    });
    [heading("PAID TO                      ALPHA")].into_iter().chain(rows).collect()
}

fn events(seen: &Overview) -> Vec<Line> {
    let row = |mark: &Mark| Line {
        command: mark.command.clone(),
        ..plain(cell(&grouped(mark.block)) + &mark.text)
    };
    [heading("BLOCK       EVENT")].into_iter().chain(seen.marks.iter().rev().map(row)).collect()
}

fn governance(seen: &Overview) -> Vec<Line> {
    let Network { holders_govern, safe_mode_until, proposals, .. } = &seen.network;
    let row = |command: &str, text: String| Line { command: Some(command.to_owned()), ..plain(text) };
    let mut lines = vec![
        row("governance list", cell("governed by") + if *holders_govern { "the holders" } else { "one key" }),
        row("safe-mode show", cell("safe mode") + safe_mode_until.map_or("off", |_| "on")),
        plain(cell("guards") + "g shows the guard of a coldkey"),
        plain(""),
        heading("PROPOSAL    STATUS           AYES(τ)     NAYS(τ)  CALLS"),
    ];
    for Proposal { number, status, calls, ayes, nays } in proposals {
        let text = format!("{number:<COLUMN$}{}{ayes:12.0}{nays:12.0}  {}", cell(status), calls.join(", "));
        lines.push(row(&format!("governance show {number}"), text));
    }
    lines.extend(proposals.is_empty().then(|| plain("none")));
    lines
}
