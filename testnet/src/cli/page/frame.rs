//! The screen of `taonet top`, without I/O.
//!
//! Rules:
//! 1. It is made for 80 columns and 24 rows. What does not fit scrolls.
//! 2. Names come from the chain, so every line loses its control characters.
//! 3. Colour never stands alone: each state has a sign or a word.

use super::read::{Network, Subnet};
use crate::cli::{
    screens::safe_mode_notice,
    ui::{grouped, harmless, shorten},
};
use serde::Serialize;
use std::{collections::BTreeMap, fmt::Write};
use taonet_simulator::scenario::record::{EpochRecord, Mark, NeuronRecord};
use termion::{clear, color, cursor::Goto, style};

/// The name of a tab, and its lines.
type Tab = (&'static str, fn(&Snapshot) -> Vec<Line>);

pub(super) const TABS: [Tab; 5] = [
    ("Neurons", neurons),
    ("Weights", |seen| matrix(seen, "How validators rate miners. 0.50>0.20: clipped to 0.20.", false)),
    ("Bonds", |seen| matrix(seen, "Each validator's share of the bonds with a miner.", true)),
    ("Subnets", subnets),
    ("Nodes", nodes),
];

const KEYS: &str = "Enter why  Tab view  [ ] subnet  Space pause  n block  e epoch  ? keys  q quit";

pub(super) const HELP: &str = "Keys

1 to 5, Tab  choose a view
[ ]          show the previous or the next subnet
arrows       choose a row; scroll
Enter        explain the row; in Nodes: kill, restart, cut or heal it
x, w         explain the whole epoch, or the scores behind the weights
g            show who governs, and the proposals
q            quit

On development networks:
Space        pause or resume blocks
n, e         mine a block, or up to the next epoch
c, b         save a checkpoint, or go back to one
p, h         cut the network in two, or heal all links
t, T         buy or sell alpha
s            set a parameter

b, p, t, T and s show their command first. Edit it, and run it with Enter.";

/// The columns of a name, and of a cell of a matrix.
const COLUMN: usize = 12;
/// Where the rest of a long line begins: below the text of an explanation.
const INDENT: usize = 14;

/// The network, and the recent past of one subnet.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Snapshot {
    pub(super) network: Network,
    pub(super) netuid: u16,
    pub(super) epochs: Vec<EpochRecord>,
    pub(super) prices: Vec<(u64, f64)>,
    pub(super) marks: Vec<Mark>,
}

/// What is on the screen.
#[derive(Debug, Default)]
pub(super) struct View {
    pub(super) seen: Snapshot,
    pub(super) tab: usize,
    /// The first visible column, and the chosen one of the rows that have a command.
    pub(super) cursor: (usize, usize),
    /// A text that covers the tab, with its first visible column and row.
    pub(super) pager: Option<(String, (usize, usize))>,
    pub(super) prompt: Option<String>,
    result: String,
    /// The size of the terminal.
    pub(super) width: usize,
    pub(super) height: usize,
}

#[derive(Debug, Default)]
pub(super) struct Line {
    text: String,
    is_heading: bool,
    /// What Enter runs.
    command: Option<String>,
}

fn plain(text: impl Into<String>) -> Line {
    Line { text: text.into(), ..Line::default() }
}

fn heading(text: impl Into<String>) -> Line {
    Line { is_heading: true, ..plain(text) }
}

impl Snapshot {
    pub(super) fn subnet(&self) -> Option<&Subnet> {
        self.network.subnets.iter().find(|subnet| subnet.netuid == self.netuid)
    }

    pub(super) fn explain_command(&self) -> Option<String> {
        Some(format!("explain epoch --netuid {} --block {}", self.netuid, self.epochs.last()?.block))
    }

    pub(super) fn validators(&self) -> Vec<&NeuronRecord> {
        self.neurons(|_, validates| validates)
    }

    fn miners(&self) -> Vec<&NeuronRecord> {
        self.neurons(|neuron, validates| neuron.mined > 0.0 || !validates)
    }

    fn neurons(&self, is_wanted: fn(&NeuronRecord, bool) -> bool) -> Vec<&NeuronRecord> {
        let Some(epoch) = self.epochs.last() else { return Vec::new() };
        let validates = |neuron: &NeuronRecord| {
            let rates = epoch.cells.binary_search_by_key(&neuron.uid, |cell| cell.0).is_ok();
            rates || self.network.participants.get(&neuron.name).is_some_and(|one| one.role == "validator")
        };
        epoch.neurons.iter().filter(|neuron| is_wanted(neuron, validates(neuron))).collect()
    }

    fn row(&self, neuron: &NeuronRecord, text: &str) -> Line {
        let command = self.explain_command().map(|command| format!("{command} --uid {}", neuron.uid));
        Line { command, ..plain(cell(&neuron.name) + text) }
    }

    /// A value of a neuron, epoch by epoch, on one scale for all neurons.
    fn history(&self, value: fn(&NeuronRecord) -> f64) -> impl Fn(&NeuronRecord) -> String {
        let high = self.epochs.iter().flat_map(|epoch| &epoch.neurons).map(value).fold(0.0, f64::max);
        move |neuron| {
            let past = self.epochs.iter().map(|epoch| epoch.neurons.get(neuron.uid));
            let past = past.map(|old| old.filter(|old| old.hotkey == neuron.hotkey));
            past.map(|old| old.map_or(' ', |old| level(value(old) / high))).collect()
        }
    }
}

impl View {
    fn body(&self) -> Vec<Line> {
        match &self.pager {
            Some((text, _)) => text.lines().flat_map(|line| wrapped(line, self.width)).map(plain).collect(),
            None => TABS[self.tab].1(&self.seen),
        }
    }

    pub(super) fn chosen_command(&self) -> Option<String> {
        self.body().into_iter().filter_map(|line| line.command).take(self.cursor.1 + 1).last()
    }

    pub(super) fn scroll(&mut self, right: isize, down: isize) {
        let body = self.body();
        let rows = body.iter().filter(|line| self.pager.is_some() || line.command.is_some()).count();
        let columns = body.iter().map(|line| line.text.chars().count() / COLUMN).max().unwrap_or(0);
        let (column, row) = self.pager.as_mut().map_or(&mut self.cursor, |(_, first)| first);
        *column = column.saturating_add_signed(right).min(columns.saturating_sub(2));
        *row = row.saturating_add_signed(down).min(rows.saturating_sub(1));
    }

    /// Shows what a command printed: below the tab if it is short.
    pub(super) fn show_result(&mut self, command: &str, text: &str) {
        self.result = format!("$ taonet {command}\n{text}");
        if text.lines().count() > 2 {
            self.pager = Some((std::mem::take(&mut self.result), (0, 0)));
        }
    }

    /// The header and the tab, for a pipe.
    pub(super) fn text(&self) -> String {
        let lines = header(&self.seen).into_iter().chain(self.body());
        lines.map(|line| harmless(line.text.trim_end()) + "\n").collect()
    }

    fn lines(&self) -> Vec<Line> {
        let View { width, height, .. } = *self;
        let mut footer: Vec<Line> =
            self.result.lines().flat_map(|line| wrapped(line, width)).map(plain).collect();
        if let Some(prompt) = &self.prompt {
            footer = wrapped(&format!("$ taonet {prompt}_"), width).into_iter().map(heading).collect();
        }
        footer.push(plain(match (&self.prompt, &self.pager) {
            (Some(_), _) => "Enter run  Esc cancel",
            (_, Some(_)) => "arrows scroll  Esc back",
            _ => KEYS,
        }));
        let tab = |(index, (name, _)): (usize, &Tab)| match index == self.tab {
            true => format!("[{} {name}]─", index + 1),
            false => format!(" {} {name} ─", index + 1),
        };
        let mut lines = header(&self.seen);
        lines.push(plain(format!("─{:─<width$}", TABS.iter().enumerate().map(tab).collect::<String>())));
        let (room, body) = (height.saturating_sub(lines.len() + footer.len()), self.body());
        let chosen = (0..body.len()).filter(|at| body[*at].command.is_some()).take(self.cursor.1 + 1).last();
        // The first line and the first column of a tab stay in place.
        let (fixed, (column, first)) = match &self.pager {
            Some((_, first)) => (0, *first),
            None => (1, (self.cursor.0, chosen.map_or(0, |at| (at + 1).saturating_sub(room)))),
        };
        let visible = body.into_iter().enumerate().filter(|(at, _)| *at < fixed || *at >= first + fixed);
        lines.extend(visible.map(|(at, line)| {
            let sign = if Some(at) == chosen { '›' } else { ' ' };
            let (start, rest) = (line.text.chars().take(fixed * COLUMN), line.text.chars());
            let text = [sign].into_iter().chain(start).chain(rest.skip((fixed + column) * COLUMN)).collect();
            Line { text, is_heading: line.is_heading || Some(at) == chosen, command: None }
        }));
        lines.resize_with(height.saturating_sub(footer.len()), Line::default);
        let cut = |line: Line| Line { text: harmless(&line.text).chars().take(width).collect(), ..line };
        lines.into_iter().chain(footer).take(height).map(cut).collect()
    }

    /// The codes that draw the whole screen.
    pub(super) fn screen(&self, has_colors: bool) -> String {
        let mut codes = String::new();
        for (row, line) in (1..=u16::MAX).zip(self.lines()) {
            let weight = if line.is_heading { style::Bold.as_ref() } else { "" };
            let text = if has_colors { colored(&line.text) } else { line.text };
            let _ = write!(codes, "{}{}{weight}{text}{}", Goto(1, row), clear::CurrentLine, style::Reset);
        }
        codes
    }
}

fn colored(text: &str) -> String {
    let (mut codes, mut current) = (String::new(), color::Reset.fg_str());
    for letter in text.chars() {
        let color = match letter {
            '●' | '✔' => color::Green.fg_str(),
            '○' | '✘' | '>' => color::Yellow.fg_str(),
            '▁'..='▓' | '━' | '›' => color::Cyan.fg_str(),
            '─' => color::LightBlack.fg_str(),
            _ => color::Reset.fg_str(),
        };
        if std::mem::replace(&mut current, color) != color {
            codes.push_str(color);
        }
        codes.push(letter);
    }
    codes
}

/// A line in parts that are narrower than `width`. The spaces within each part stay, so tables keep their columns.
fn wrapped(line: &str, width: usize) -> Vec<String> {
    let mut parts: Vec<String> = Vec::new();
    for word in line.split(' ') {
        match parts.last_mut() {
            Some(part) if part.chars().chain(word.chars()).count() + 1 < width => part.extend([" ", word]),
            Some(_) => parts.push(format!("{:INDENT$}{word}", "")),
            None => parts.push(word.to_owned()),
        }
    }
    parts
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

fn header(seen: &Snapshot) -> Vec<Line> {
    let Network { id, height, nodes, links, production, slot_ms, problem, .. } = &seen.network;
    let lights: String = nodes.iter().map(|node| light(node.state == "running")).collect();
    let (open, all) = (links.iter().filter(|link| link.state == "open").count(), links.len());
    let block = grouped(*height);
    let mut lines =
        vec![heading(format!("taonet {id}   block {block}   nodes {lights}   links {open}/{all}"))];
    if let Some(Subnet { netuid, name, price, next_epoch, .. }) = seen.subnet() {
        let next = match next_epoch.map(|next| next.saturating_sub(*height)) {
            None => "no next epoch".to_owned(),
            Some(left) if *production == "interval" && problem.is_none() => {
                format!("next in {} s", left.saturating_mul(*slot_ms).div_ceil(1_000))
            }
            Some(left) => format!("waiting; next at block {}", grouped(height + left)),
        };
        let epoch =
            seen.epochs.last().map_or("no epoch".to_owned(), |epoch| format!("epoch {}", epoch.index));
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

fn neurons(seen: &Snapshot) -> Vec<Line> {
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
    lines
        .extend(seen.marks.iter().map(|mark| plain(format!("block {}: {}", grouped(mark.block), mark.text))));
    lines
}

fn matrix(seen: &Snapshot, legend: &str, of_bonds: bool) -> Vec<Line> {
    let cells = seen.epochs.last().into_iter().flat_map(|epoch| &epoch.cells);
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
        lines.push(seen.row(validator, &miners.iter().map(entry).collect::<String>()));
    }
    lines.extend([plain(""), plain(legend)]);
    lines
}

fn subnets(seen: &Snapshot) -> Vec<Line> {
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

fn nodes(seen: &Snapshot) -> Vec<Line> {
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

#[cfg(test)]
pub(super) mod tests {
    use super::{super::read::Node, *};

    /// A subnet with a hostile name, one validator, and 255 miners that earn as much as their UIDs.
    pub(in crate::cli::page) fn view() -> View {
        let neuron =
            |uid| NeuronRecord { uid, name: format!("m{uid}"), mined: uid as f64, ..Default::default() };
        let (neurons, cells) = ((0..256).map(neuron).collect(), vec![(0, 255, 1.0, 0.25, 0.5)]);
        let network = Network {
            subnets: vec![Subnet { netuid: 1, name: "\x1b]0;x\x07\u{9b}2J".into(), ..Subnet::default() }],
            nodes: vec![Node { name: "n0".into(), state: "running", height: 20 }],
            ..Network::default()
        };
        let epochs = vec![EpochRecord { block: 20, neurons, cells, ..EpochRecord::default() }];
        View {
            seen: Snapshot { network, netuid: 1, epochs, ..Snapshot::default() },
            width: 80,
            height: 24,
            ..View::default()
        }
    }

    #[test]
    fn every_tab_fills_any_terminal_and_no_name_controls_it() {
        for tab in 0..TABS.len() {
            for (width, height) in [(80, 24), (1, 1), (20, 0), (200, 300)] {
                let lines = View { tab, width, height, ..view() }.lines();
                assert_eq!(lines.len(), height);
                for Line { text, .. } in lines {
                    assert!(text.chars().count() <= width && !text.contains(char::is_control), "{text:?}");
                }
            }
        }
        assert!(!view().text().contains('\x1b'));
        assert!(HELP.lines().chain([KEYS]).all(|line| line.len() < 80));
    }

    #[test]
    fn far_rows_and_columns_scroll_into_view() {
        let mut view = view();
        view.scroll(0, 200);
        assert!(view.screen(false).contains("›m55 "));
        view.tab = 1;
        view.scroll(999, 0);
        assert!(view.screen(false).contains("›m0          █ 1.00>0.25"));
        view.show_result("explain", &format!("a\nb\n{}end", "long ".repeat(20)));
        assert!(view.screen(false).contains("long end"));
    }
}
