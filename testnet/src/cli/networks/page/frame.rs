//! Renders the screen of `taonet top`, with its header and its tabs. This file does no I/O.
//!
//! Rules:
//! 1. The layout is designed for 80 columns and 24 rows. Content that does not fit can be scrolled.
//! 2. Control characters are removed from every line, because anybody can put a name on the chain.
//! 3. The "story" is a guided tour that explains one epoch in five steps. While the story or a past epoch is on the
//!    screen, new epochs are not added to the view.
//! 4. Each selectable row stores a command. Pressing Enter runs that command.
//! 5. Color is never the only signal: each state also has a symbol or a word.

use super::read::{Network, Proposal, Subnet};
use crate::{
    cli::{
        chain::screens::safe_mode_notice,
        output::{grouped, shorten, without_control_codes},
    },
    screen::wrapping::{rewrapped, wrapped},
};
use serde::Serialize;
use std::{collections::BTreeMap, fmt::Write};
use taonet_simulator::{
    explain::story::Story,
    scenario::record::{EpochRecord, Mark, NeuronRecord},
};
use termion::{clear, color, cursor::Goto, style};

const KEYS: &str = "i who earns?  Enter why  Tab view  [ ] subnet  , . epoch  ? keys  q quit";

pub(super) const HELP: &str = "\
i            who earns, and why: one epoch in five steps
1 to 8, Tab  choose a view
[ ]          show the previous or the next subnet
, . l        show the previous or the next epoch; l returns to the live view
arrows       choose a row or a cell; scroll
Enter        explain the selection; in Nodes: toggle the selected node or link
x, w         explain the whole epoch, or the scores behind the weights
g            show the guard of a coldkey
q            quit

On development networks:
Space        pause or resume blocks
n, e         mine one block, or mine until the next epoch
c, b         save a checkpoint, or go back to a checkpoint
p, h         cut the network in two, or heal all links
t, T         buy or sell alpha
s            set a parameter
b, g, p, s, t and T show their command first. Edit it, and run it with Enter.";

/// The indentation of continuation lines. It matches the column at which the text starts in `taonet explain`.
const INDENT: usize = 14;

/// What is on the screen.
#[derive(Debug, Default)]
pub(super) struct View {
    pub(super) seen: Overview,
    pub(super) tab: usize,
    /// The selected column of a matrix, and the selected row. The row number counts only the rows that have a command.
    pub(super) cursor: (usize, usize),
    /// A text that temporarily replaces the tab, together with the text's scroll position as `(column, row)`.
    pub(super) pager: Option<(String, (usize, usize))>,
    /// The current step of the story, and the user's answer to the quiz in the last step.
    pub(super) step: Option<(usize, Option<usize>)>,
    pub(super) prompt: Option<String>,
    result: String,
    /// The size of the terminal.
    pub(super) width: usize,
    pub(super) height: usize,
}

impl View {
    pub(super) fn update(&mut self, seen: Overview) {
        let old = std::mem::replace(&mut self.seen, seen);
        let is_same = (old.netuid, old.network.branch) == (self.seen.netuid, self.seen.network.branch);
        if is_same && old.chosen.is_some() {
            self.seen.epochs = old.epochs;
            self.seen.chosen = old.chosen;
        } else {
            self.step = None;
        }
    }

    /// Shows an earlier or a later epoch. After the last epoch, returns to the live view.
    pub(super) fn move_epoch(&mut self, by: isize) {
        let Some(shown) = self.seen.past().len().checked_sub(1) else { return };
        self.seen.chosen =
            Some(shown.saturating_add_signed(by)).filter(|next| *next < self.seen.epochs.len());
    }

    fn story(&self) -> Option<&Story> {
        self.seen.past().last()?.story.as_ref()
    }

    /// Shows a step of the story, and opens the tab that has the numbers for this step. After the last step, returns to
    /// the live view.
    pub(super) fn show_step(&mut self, step: usize) {
        let Some(story) = self.story() else {
            return "The story needs an epoch that paid two miners differently.".clone_into(&mut self.result);
        };
        let name = match story.steps.get(step) {
            None => return self.follow(),
            Some(("weights", ..)) => "Weights",
            Some(("payments", ..)) => "Paid",
            Some(_) => "Neurons",
        };
        self.tab = TABS.iter().position(|tab| tab.0 == name).unwrap_or_default();
        self.step = Some((step, None));
        self.cursor = (0, 0);
        self.move_epoch(0);
    }

    pub(super) fn follow(&mut self) {
        self.step = None;
        self.seen.chosen = None;
    }

    fn story_lines(&self) -> Option<Vec<Line>> {
        let Story { steps, answers, .. } = self.story()?;
        let (step, answer) = self.step?;
        let (_, title, mut texts) = steps.get(step)?.clone();
        let mut keys = "Enter next  ← back  Esc close";
        if step + 1 == steps.len() {
            texts.extend(('a'..).zip(answers).map(|(key, (text, _))| format!("  {key}  {text}")));
            texts.push(answer.map_or("", |answer| answers[answer].1).to_owned());
            keys = "a b c answer  ← back  Esc close";
        }
        let title = heading(format!("{:─<1$}", format!("─ {} of 5 · {title} ", step + 1), self.width));
        let lines = texts.iter().flat_map(|text| wrapped(text, self.width, 0)).map(plain);
        Some([title].into_iter().chain(lines).chain([plain(""), plain(keys)]).collect())
    }

    fn body(&self) -> Vec<Line> {
        match &self.pager {
            Some((text, _)) => rewrapped(text, self.width, INDENT).into_iter().map(plain).collect(),
            None => TABS[self.tab].1(&self.seen, self.cursor.0),
        }
    }

    pub(super) fn chosen_command(&self) -> Option<String> {
        self.body().into_iter().filter_map(|line| line.command).take(self.cursor.1 + 1).last()
    }

    pub(super) fn scroll(&mut self, right: isize, down: isize) {
        let body = self.body();
        let choices = body.iter().filter(|line| self.pager.is_some() || line.command.is_some());
        let columns = choices.clone().map(|line| line.text.chars().count() / COLUMN).max().unwrap_or(0);
        let rows = choices.count();
        let (column, row) = self.pager.as_mut().map_or(&mut self.cursor, |(_, first)| first);
        *column = column.saturating_add_signed(right).min(columns.saturating_sub(2));
        *row = row.saturating_add_signed(down).min(rows.saturating_sub(1));
    }

    /// Shows the output of a command: below the tab if the output is short, otherwise in the pager.
    pub(super) fn show_result(&mut self, command: &str, text: &str) {
        self.result = format!("$ taonet {command}\n{text}");
        if text.lines().count() > 2 {
            self.pager = Some((std::mem::take(&mut self.result), (0, 0)));
        }
    }

    /// The header and the current tab as plain text, for output that is not a terminal.
    pub(super) fn text(&self) -> String {
        let lines = header(&self.seen).into_iter().chain(self.body());
        lines.map(|line| without_control_codes(line.text.trim_end()) + "\n").collect()
    }

    fn lines(&self) -> Vec<Line> {
        let View { width, height, .. } = *self;
        let mut footer: Vec<Line> = rewrapped(&self.result, width, INDENT).into_iter().map(plain).collect();
        if let Some(prompt) = &self.prompt {
            footer =
                wrapped(&format!("$ taonet {prompt}_"), width, INDENT).into_iter().map(heading).collect();
        }
        footer.push(plain(match (&self.prompt, &self.pager) {
            (Some(_), _) => "Enter run  Esc cancel",
            (_, Some(_)) => "arrows scroll  Esc back",
            _ => KEYS,
        }));
        let footer = self.story_lines().unwrap_or(footer);
        let tab = |(index, (name, _)): (usize, &Tab)| {
            if index == self.tab {
                format!("[{}:{name}] ", index + 1)
            } else {
                format!("{}:{name} ", index + 1)
            }
        };
        let mut lines = header(&self.seen);
        lines.push(plain(format!("─ {:─<width$}", TABS.iter().enumerate().map(tab).collect::<String>())));
        let room = height.saturating_sub(lines.len() + footer.len());
        let body = self.body();
        let chosen = (0..body.len()).filter(|at| body[*at].command.is_some()).take(self.cursor.1 + 1).last();
        let cell = chosen.and_then(|at| body[at].cell);
        let left = cell.map_or(self.cursor.0, |cell| cell.saturating_sub((width / COLUMN).saturating_sub(2)));
        // The first line and the first column of a tab stay in place while the rest scrolls.
        let (fixed, (column, first)) = match &self.pager {
            Some((_, first)) => (0, *first),
            None => (1, (left, chosen.map_or(0, |at| (at + 1).saturating_sub(room)))),
        };
        let visible = body.into_iter().enumerate().filter(|(at, _)| *at < fixed || *at >= first + fixed);
        lines.extend(visible.map(|(at, line)| {
            let sign = (Some(at) == chosen).then(|| cell.map_or(0, |cell| (cell - left + 1) * COLUMN));
            let start = line.text.chars().take(fixed * COLUMN);
            let rest = line.text.chars();
            let letters = [' '].into_iter().chain(start).chain(rest.skip((fixed + column) * COLUMN));
            let text =
                letters.enumerate().map(|(at, letter)| if Some(at) == sign { '›' } else { letter }).collect();
            Line { text, is_heading: line.is_heading || sign.is_some(), ..line }
        }));
        lines.resize_with(height.saturating_sub(footer.len()), Line::default);
        let cut = |line: Line| Line {
            text: without_control_codes(&line.text).chars().take(width).collect(),
            ..line
        };
        lines.into_iter().chain(footer).take(height).map(cut).collect()
    }

    /// The text and the escape codes that draw the whole screen.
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
    let mut codes = String::new();
    let mut current = color::Reset.fg_str();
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

/// The name of a tab, and the function that renders the tab. The function's second argument is the selected column.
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

/// The width of a name and of a matrix cell, in characters.
const COLUMN: usize = 12;

/// The current state of the network, and the recent history of one subnet.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Overview {
    pub(super) network: Network,
    pub(super) netuid: u16,
    pub(super) epochs: Vec<EpochRecord>,
    pub(super) prices: Vec<(u64, f64)>,
    pub(super) marks: Vec<Mark>,
    /// The index in `epochs` of the epoch on the screen. If this is `None`, the screen always shows the newest epoch.
    #[serde(skip)]
    pub(super) chosen: Option<usize>,
}

#[derive(Debug, Default)]
pub(super) struct Line {
    text: String,
    is_heading: bool,
    /// The command that Enter runs.
    command: Option<String>,
    /// In a matrix, the column that the command explains.
    cell: Option<usize>,
}

fn plain(text: impl Into<String>) -> Line {
    Line { text: text.into(), ..Line::default() }
}

fn heading(text: impl Into<String>) -> Line {
    Line { is_heading: true, ..plain(text) }
}

impl Overview {
    pub(super) fn subnet(&self) -> Option<&Subnet> {
        self.network.subnets.iter().find(|subnet| subnet.netuid == self.netuid)
    }

    /// The epochs up to and including the epoch on the screen.
    fn past(&self) -> &[EpochRecord] {
        self.chosen.and_then(|chosen| self.epochs.get(..=chosen)).unwrap_or(&self.epochs)
    }

    /// The command that explains the epoch on the screen. A subnet's last epoch is explained as of the newest block,
    /// so that the answer says what has changed since. A UID may have changed hands by then.
    pub(super) fn explain_command(&self, topic: &str, neurons: &[&NeuronRecord]) -> Option<String> {
        let ran = self.past().last()?.block;
        let is_last = self.subnet().is_some_and(|subnet| subnet.last_epoch == ran);
        let word = |neuron: &&NeuronRecord| {
            if is_last { format!(" {}", self.key_of(neuron)) } else { format!(" {}", neuron.uid) }
        };
        let neurons = String::from_iter(neurons.iter().map(word));
        let block = if is_last { self.network.height } else { ran };
        Some(format!("explain {topic}{neurons} --netuid {} --block {block}", self.netuid))
    }

    /// How a command names a neuron's hotkey.
    pub(super) fn key_of<'n>(&self, neuron: &'n NeuronRecord) -> &'n str {
        if self.network.participants.contains_key(&neuron.name) { &neuron.name } else { &neuron.hotkey }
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
            // Earned stake can bring a miner a permit too.
            let has_mined = |past: &EpochRecord| {
                past.neurons.get(neuron.uid).is_some_and(|one| one.hotkey == neuron.hotkey && one.mined > 0.0)
            };
            let by_permit = || neuron.permit && neuron.stake > 0.0 && !self.epochs.iter().any(has_mined);
            rates
                || self
                    .network
                    .participants
                    .get(&neuron.name)
                    .map_or_else(by_permit, |one| one.role == "validator")
        };
        epoch.neurons.iter().filter(|neuron| is_wanted(neuron, validates(neuron))).collect()
    }

    fn row(&self, neuron: &NeuronRecord, text: &str) -> Line {
        let command = self.explain_command("neuron", &[neuron]);
        Line { command, ..plain(cell(&neuron.name) + text) }
    }

    /// Returns a function that draws a neuron's `value` as one bar per epoch. All neurons share the same scale.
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

fn header(seen: &Overview) -> Vec<Line> {
    let Network { id, height, nodes, links, production, slot_ms, problem, problems, .. } = &seen.network;
    let lights: String = nodes.iter().map(|node| light(node.state == "running")).collect();
    let open = links.iter().filter(|link| link.state == "open").count();
    let all = links.len();
    let block = grouped(*height);
    let mut lines =
        vec![heading(format!("taonet {id}   block {block}   nodes {lights}   links {open}/{all}"))];
    if let Some(Subnet { netuid, name, price, next_epoch, note, .. }) = seen.subnet() {
        let next = match next_epoch.map(|next| next.saturating_sub(*height)) {
            _ if seen.chosen.is_some() => "not live (press l to return)".to_owned(),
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
        let low = prices().fold(*price, f64::min);
        let high = prices().fold(*price, f64::max);
        let past: String =
            prices().map(|price| level((price - low) / (high - low).max(high / 100.0))).collect();
        lines.push(plain(format!("price  {price:.4} τ  {past}")));
        lines.extend(
            note.map(|_| plain("       this subnet takes all new TAO here; a public one gets a small part")),
        );
    }
    lines.extend(seen.network.safe_mode_until.map(|until| heading(format!("○ {}", safe_mode_notice(until)))));
    let more = if problems.len() > 1 { format!(" (and {} more)", problems.len() - 1) } else { String::new() };
    let first = problems.first().map(|first| &first.sentence).or(problem.as_ref());
    lines.extend(first.map(|sentence| heading(format!("✘ {sentence}{more}"))));
    lines.extend(problems.first().map(|first| plain(format!("  try: {}", first.remedy))));
    lines
}

fn neurons(seen: &Overview) -> Vec<Line> {
    let mut miners = seen.miners();
    miners.sort_by(|a, b| b.mined.total_cmp(&a.mined));
    let mut lines = vec![heading(format!("MINER       METHOD       EARNED(α)  {:20}  BY EPOCH", ""))];
    let earned = seen.history(|one| one.mined);
    let trusted = seen.history(|one| one.validator_trust);
    for miner in &miners {
        let method = seen.network.participants.get(&miner.name).and_then(|one| one.method.as_deref());
        let method = cell(if miner.withheld { "(withheld)" } else { method.unwrap_or_default() });
        let bar = bar(miner.mined / miners[0].mined);
        lines.push(seen.row(miner, &format!("{method}{:10.4}  {bar}  {}", miner.mined, earned(miner))));
    }
    lines.extend([plain(""), heading("VALIDATOR   VOTE            VTRUST")]);
    for validator in seen.validators() {
        let vote = cell(&format!("{:.1} %", validator.vote * 100.0));
        let trust = validator.validator_trust;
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
    let (topic, legend) = if of_bonds {
        ("bond", "Each validator's share of all bonds to a miner.")
    } else {
        ("weight", "How validators rate miners. 0.50>0.20 means 0.50 was clipped to 0.20.")
    };
    let cells = seen.past().last().into_iter().flat_map(|epoch| &epoch.cells);
    let cells: BTreeMap<_, _> = cells
        .map(|&(from, to, weight, clipped, bond)| {
            ((from, to), if of_bonds { (bond, bond) } else { (weight, clipped) })
        })
        .collect();
    let miners = seen.miners();
    let high = cells.values().map(|cell| cell.0).fold(0.0, f32::max);
    let mut lines =
        vec![heading(cell("") + &miners.iter().map(|miner| cell(&miner.name)).collect::<String>())];
    for validator in seen.validators() {
        let entry = |miner: &&NeuronRecord| {
            let (value, kept) = cells.get(&(validator.uid, miner.uid)).copied().unwrap_or_default();
            let shade = ['·', '░', '▒', '▓', '█'][((value / high * 4.0).ceil() as usize).min(4)];
            let value = format!("{value:.2}");
            let kept = format!("{kept:.2}");
            cell(&if value == kept { format!("{shade} {value}") } else { format!("{shade} {value}>{kept}") })
        };
        let column = column.min(miners.len().saturating_sub(1));
        let explain = |miner: &&NeuronRecord| seen.explain_command(topic, &[validator, miner]);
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
        command: seen.explain_command(&format!("payment {word}"), &[]),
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
        plain(cell("guards") + "press g to show the guard of a coldkey"),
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

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::cli::networks::page::read::Node;

    /// A view of a subnet that has one validator and 255 miners. The subnet's name contains escape codes. Each miner
    /// earns an amount equal to its UID.
    pub(crate) fn view() -> View {
        let neuron =
            |uid| NeuronRecord { uid, name: format!("m{uid}"), mined: uid as f64, ..Default::default() };
        let neurons = (0..256).map(neuron).collect();
        let cells = vec![(0, 255, 1.0, 0.25, 0.5)];
        let network = Network {
            subnets: vec![Subnet { netuid: 1, name: "\x1b]0;x\x07\u{9b}2J".into(), ..Subnet::default() }],
            nodes: vec![Node { name: "n0".into(), state: "running", height: 20 }],
            ..Network::default()
        };
        let epochs = vec![EpochRecord { block: 20, neurons, cells, ..EpochRecord::default() }];
        View {
            seen: Overview { network, netuid: 1, epochs, ..Overview::default() },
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
        assert!(view.screen(false).contains("· 0.00     ›█ 1.00>0.25"));
        view.show_result("explain", &format!("a\nb\n{}end", "long ".repeat(20)));
        assert!(view.screen(false).contains("long end"));
    }
}
