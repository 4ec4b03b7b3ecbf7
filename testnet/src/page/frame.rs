//! Renders the screen of `taonet top`, with its header and its tabs. This file does no I/O.
//!
//! Rules:
//! 1. The layout is designed for at least 60 columns and 24 rows. The header and the footer wrap. A row that does not
//!    fit ends with `…`, and can be scrolled.
//! 2. Control characters are removed from every line, because anybody can put a name on the chain.
//! 3. The "story" is a guided tour that explains one epoch in five steps. While the story or a past epoch is on the
//!    screen, new epochs are not added to the view.
//! 4. Each selectable row stores a command. Pressing Enter runs that command.
//! 5. Color is never the only signal: each state also has a symbol or a word.
//!
//! `top.rs` owns one `View`. It passes each polled `Overview` to `View::update`, changes the view for each key, and
//! prints `View::screen` after either. Nothing is cached: a function in `TABS` renders the whole tab as `Line`s each
//! time, and `View::lines` scrolls them and cuts them to the terminal.
//!
//! A row's command must match a pattern in `commands.rs`, or Enter is refused. The keys in `KEYS` and `HELP` are
//! handled in `top.rs`, which also assumes that there are eight tabs.

mod tabs;

pub(super) use tabs::TABS;

use super::read::{Network, Subnet};
use crate::cli::{
    chain::screens::safe_mode_notice,
    output::{figures, grouped, shorten, without_control_codes},
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
};
use taonet_explain::story::Story;
use taonet_orchestrator::base::screen::wrapping::{rewrapped, wrap_fields, wrapped};
use taonet_simulator::scenario::record::{EpochRecord, Mark, NeuronRecord};
use taonet_support::layout;
use termion::{clear, color, cursor::Goto, style};

const KEYS: &str = "i who earns?  Enter why  Tab view  [ ] subnet  , . epoch  ? keys  q quit";

pub(super) const HELP: &str = "\
i            who earns, and why: one epoch in five steps
1 to 8, Tab  switch views
[ ]          show the previous or the next subnet
, .          show the previous or the next epoch
l            return to the live view
arrows       select a row or a cell; scroll
Enter        explain the selection; toggle a node or link
x, w         explain the epoch, or the miners' scores
g            show a coldkey's theft protection
q            quit

On local development networks:
Space        pause or resume block production
n, e         mine one block, or mine until the next epoch
c, b         save a checkpoint, or revert to one
p, h         partition the network, or heal all links
t, T         buy or sell alpha
s            set a parameter
b, g, p, s, t and T show their command first.
Edit it, then press Enter.";

/// The indentation of continuation lines. It matches the column at which the text starts in `taonet explain`.
const INDENT: usize = 14;

/// A place in a tab or in the pager. Columns count in steps of [`COLUMN`] characters.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Position {
    column: usize,
    row: usize,
}

/// A text that temporarily replaces the tab.
#[derive(Debug)]
pub(super) struct Pager {
    text: String,
    /// How far the text is scrolled.
    offset: Position,
}

impl Pager {
    pub(super) fn new(text: String) -> Pager {
        Pager { text, offset: Position::default() }
    }
}

/// How far the user has come in the story.
#[derive(Clone, Copy, Debug)]
pub(super) struct StoryProgress {
    pub(super) step: usize,
    /// The user's answer to the quiz in the last step.
    pub(super) answer: Option<usize>,
}

/// What is on the screen.
#[derive(Debug, Default)]
pub(super) struct View {
    pub(super) overview: Overview,
    /// An index into [`TABS`].
    pub(super) tab: usize,
    /// The selected column of a matrix, and the selected row. The row number counts only the rows that have a command.
    pub(super) cursor: Position,
    pub(super) pager: Option<Pager>,
    /// Set while the story is shown.
    pub(super) story_progress: Option<StoryProgress>,
    /// The command that the user is editing.
    pub(super) prompt: Option<String>,
    /// The short output of the last command, which is shown below the tab.
    result: String,
    /// The size of the terminal.
    pub(super) width: usize,
    pub(super) height: usize,
}

impl View {
    /// Takes in newly polled data. If a past epoch is on the screen, the list of epochs stays as it is.
    pub(super) fn update(&mut self, overview: Overview) {
        let old = std::mem::replace(&mut self.overview, overview);

        // The old epochs are useless after a switch to another subnet, or after a revert, which starts a new branch.
        let is_same =
            (old.netuid, old.network.branch) == (self.overview.netuid, self.overview.network.branch);
        if is_same && old.chosen.is_some() {
            self.overview.epochs = old.epochs;
            self.overview.validator_hotkeys = old.validator_hotkeys;
            self.overview.chosen = old.chosen;
        } else {
            self.story_progress = None;
        }
    }

    /// Shows an earlier or a later epoch. After the last epoch, returns to the live view.
    pub(super) fn move_epoch(&mut self, by: isize) {
        let Some(shown) = self.overview.epochs_until_shown().len().checked_sub(1) else { return };
        let next = shown.saturating_add_signed(by);
        self.overview.chosen = (next < self.overview.epochs.len()).then_some(next);
    }

    fn story(&self) -> Option<&Story> {
        self.overview.epochs_until_shown().last()?.story.as_ref()
    }

    /// Shows a step of the story, and opens the tab that has the numbers for this step. After the last step, returns to
    /// the live view.
    pub(super) fn show_step(&mut self, step: usize) {
        let Some(story) = self.story() else {
            "This walkthrough needs two miners with different rewards.".clone_into(&mut self.result);
            return;
        };

        // A step begins with the name of the panel that shows its numbers on the live page. Choose the matching
        // tab.
        let name = match story.steps.get(step) {
            None => return self.go_live(),
            Some(("weights", ..)) => "Weights",
            Some(("payments", ..)) => "Paid",
            Some(_) => "Neurons",
        };
        self.tab = TABS.iter().position(|tab| tab.0 == name).unwrap_or_default();
        self.story_progress = Some(StoryProgress { step, answer: None });
        self.cursor = Position::default();

        // Pin the epoch on the screen, so that a new epoch does not change the story.
        self.move_epoch(0);
    }

    /// Closes the story, and shows the newest epoch from now on.
    pub(super) fn go_live(&mut self) {
        self.story_progress = None;
        self.overview.chosen = None;
    }

    /// The current step of the story, which replaces the footer. Returns `None` if no story is shown.
    fn story_lines(&self) -> Option<Vec<Line>> {
        let Story { steps, answers, .. } = self.story()?;
        let StoryProgress { step, answer } = self.story_progress?;
        let (_, title, mut texts) = steps.get(step)?.clone();

        // The last step is a quiz: list the answers, and then the feedback to the one that the user chose.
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

    /// All lines of the pager or of the current tab, before scrolling.
    fn body(&self) -> Vec<Line> {
        if let Some(pager) = &self.pager {
            return rewrapped(&pager.text, self.width, INDENT).into_iter().map(plain).collect();
        }

        let (_, render) = TABS[self.tab];
        render(self)
    }

    /// The command of the selected row.
    pub(super) fn chosen_command(&self) -> Option<String> {
        self.body().into_iter().filter_map(|line| line.command).take(self.cursor.row + 1).last()
    }

    /// Scrolls the pager if it is open, and otherwise moves the selection.
    pub(super) fn scroll(&mut self, right: isize, down: isize) {
        let body = self.body();
        let choices = body.iter().filter(|line| self.pager.is_some() || line.command.is_some());
        let columns = choices.clone().map(|line| line.text.chars().count() / COLUMN).max().unwrap_or(0);
        let rows = choices.count();

        let position = match &mut self.pager {
            Some(pager) => &mut pager.offset,
            None => &mut self.cursor,
        };
        position.column = position.column.saturating_add_signed(right).min(columns.saturating_sub(2));
        position.row = position.row.saturating_add_signed(down).min(rows.saturating_sub(1));
    }

    /// Shows the output of a command: below the tab if the output is short, otherwise in the pager.
    pub(super) fn show_result(&mut self, command: &str, text: &str) {
        self.result = format!("$ taonet {command}\n{text}");
        if text.lines().count() > 2 {
            self.pager = Some(Pager::new(std::mem::take(&mut self.result)));
        }
    }

    /// The header and the current tab as plain text, for output that is not a terminal.
    pub(super) fn text(&self) -> String {
        let lines = header(&self.overview, self.width).into_iter().chain(self.body());
        lines.map(|line| without_control_codes(line.text.trim_end()) + "\n").collect()
    }

    /// Lays out the whole screen: the header, the tab bar, as much of the body as fits, and the footer at the bottom.
    fn lines(&self) -> Vec<Line> {
        let View { width, height, .. } = *self;
        let footer = self.story_lines().unwrap_or_else(|| self.footer());

        let mut lines = Vec::new();
        for Line { text, is_heading, .. } in header(&self.overview, width) {
            let parts = layout::wrap("", 2, &without_control_codes(&text), width);
            lines.extend(parts.into_iter().map(|part| Line { is_heading, ..plain(part) }));
        }
        lines.extend(self.tab_bar());

        let room = height.saturating_sub(lines.len() + footer.len());
        lines.extend(self.scrolled_body(room));

        // Cut or pad the body, so that the footer ends on the last row.
        lines.resize_with(height.saturating_sub(footer.len()), Line::default);

        let cut = |line: Line| Line { text: cut_to(&without_control_codes(&line.text), width), ..line };
        lines.into_iter().chain(footer).take(height).map(cut).collect()
    }

    /// The prompt or the last result, followed by the keys that work now.
    fn footer(&self) -> Vec<Line> {
        let mut footer: Vec<Line> = match &self.prompt {
            Some(prompt) => {
                wrapped(&format!("$ taonet {prompt}_"), self.width, INDENT).into_iter().map(heading).collect()
            }
            None => rewrapped(&self.result, self.width, INDENT).into_iter().map(plain).collect(),
        };

        let keys = match (&self.prompt, &self.pager) {
            (Some(_), _) => "Enter run  Esc cancel",
            (_, Some(_)) => "arrows scroll  Esc back",
            _ => KEYS,
        };
        footer.extend(wrap_fields(keys, self.width).into_iter().map(plain));
        footer
    }

    fn tab_bar(&self) -> Vec<Line> {
        let mut tabs = String::new();
        for (index, (name, _)) in TABS.iter().enumerate() {
            let label = format!("{}:{name}", index + 1);
            tabs += &if index == self.tab { format!("[{label}] ") } else { format!("{label} ") };
        }

        let width = self.width;
        let rows = layout::wrap("─ ", 2, &tabs, width);
        rows.into_iter().map(|row| plain(format!("{:─<width$}", row + " "))).collect()
    }

    /// The body, scrolled so that the selection is within the first `room` lines. The selection is marked with `›`.
    fn scrolled_body(&self, room: usize) -> Vec<Line> {
        let body = self.body();
        let selected_line =
            (0..body.len()).filter(|index| body[*index].command.is_some()).take(self.cursor.row + 1).last();
        let selected_cell = selected_line.and_then(|index| body[index].cell);

        // A matrix scrolls sideways just enough to show the selected cell. Other tabs scroll with the cursor.
        let hidden_columns = match selected_cell {
            Some(cell) => cell.saturating_sub((self.width / COLUMN).saturating_sub(2)),
            None => self.cursor.column,
        };
        let hidden_rows = selected_line.map_or(0, |index| (index + 1).saturating_sub(room));

        // The first line and the first column of a tab stay in place while the rest scrolls. The pager has neither.
        let (fixed, offset) = match &self.pager {
            Some(pager) => (0, pager.offset),
            None => (1, Position { column: hidden_columns, row: hidden_rows }),
        };

        let mut visible = Vec::new();
        for (index, line) in body.into_iter().enumerate() {
            if index >= fixed && index < fixed + offset.row {
                continue;
            }

            // The leading space is the place of the marker for a whole row.
            let mut letters = vec![' '];
            letters.extend(line.text.chars().take(fixed * COLUMN));
            letters.extend(line.text.chars().skip((fixed + offset.column) * COLUMN));

            let is_selected = Some(index) == selected_line;
            if is_selected {
                let marker = selected_cell.map_or(0, |cell| (cell - hidden_columns + 1) * COLUMN);
                if let Some(letter) = letters.get_mut(marker) {
                    *letter = '›';
                }
            }

            visible.push(Line {
                text: String::from_iter(letters),
                is_heading: line.is_heading || is_selected,
                ..line
            });
        }

        visible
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

/// Shortens a line that is too wide. It cuts between words, because half of a number would look like another number.
fn cut_to(line: &str, width: usize) -> String {
    let line = line.trim_end();
    if layout::display_width(line) <= width {
        return line.to_owned();
    }

    let short = shorten(line, width, false);
    match short.rsplit_once(' ') {
        Some((words, _)) if !words.trim().is_empty() => format!("{} …", words.trim_end()),
        _ => short,
    }
}

/// Adds escape codes that color the symbols in a line.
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
        if color != current {
            current = color;
            codes.push_str(color);
        }
        codes.push(letter);
    }

    codes
}

/// The width of a name and of a matrix cell, in characters.
const COLUMN: usize = 12;

/// The current state of the network, and the recent history of one subnet.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Overview {
    pub(super) network: Network,
    pub(super) netuid: u16,
    pub(super) epochs: Vec<EpochRecord>,
    /// The validators of each epoch, by its block.
    #[serde(skip)]
    pub(super) validator_hotkeys: BTreeMap<u64, BTreeSet<String>>,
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
    fn epochs_until_shown(&self) -> &[EpochRecord] {
        self.chosen.and_then(|chosen| self.epochs.get(..=chosen)).unwrap_or(&self.epochs)
    }

    /// The command that explains the epoch on the screen. A subnet's last epoch is explained as of the newest block,
    /// so that the answer says what has changed since. A UID may belong to another hotkey by then, so in that case the
    /// neurons are named by their keys.
    pub(super) fn explain_command(&self, topic: &str, neurons: &[&NeuronRecord]) -> Option<String> {
        let ran = self.epochs_until_shown().last()?.block;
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

    /// The neurons of the epoch on the screen that `is_wanted` selects. Its second argument says whether the neuron is
    /// a validator.
    fn neurons(&self, is_wanted: fn(&NeuronRecord, bool) -> bool) -> Vec<&NeuronRecord> {
        let Some(epoch) = self.epochs_until_shown().last() else { return Vec::new() };
        epoch.neurons.iter().filter(|neuron| is_wanted(neuron, self.is_validator(epoch, neuron))).collect()
    }

    fn is_validator(&self, epoch: &EpochRecord, neuron: &NeuronRecord) -> bool {
        self.validator_hotkeys.get(&epoch.block).is_some_and(|hotkeys| hotkeys.contains(&neuron.hotkey))
    }

    /// A selectable row that begins with the neuron's name, and explains the neuron.
    fn row(&self, neuron: &NeuronRecord, text: &str) -> Line {
        let command = self.explain_command("neuron", &[neuron]);
        Line { command, ..plain(cell(&neuron.name) + text) }
    }

    /// Returns a function that draws a neuron's `value` as one bar per epoch. All neurons share the same scale.
    fn history(&self, value: fn(&NeuronRecord) -> f64) -> impl Fn(&NeuronRecord) -> String {
        let high =
            self.epochs_until_shown().iter().flat_map(|epoch| &epoch.neurons).map(value).fold(0.0, f64::max);
        move |neuron| {
            let mut bars = String::new();
            for epoch in self.epochs_until_shown() {
                // The epoch stays blank if another hotkey had the UID then.
                let old = epoch.neurons.get(neuron.uid).filter(|old| old.hotkey == neuron.hotkey);
                bars.push(old.map_or(' ', |old| level(value(old) / high)));
            }
            bars
        }
    }
}

/// Shortens or pads a text to the width of a column.
fn cell(text: &str) -> String {
    format!("{:COLUMN$}", shorten(text, COLUMN - 1, false))
}

/// One character of a sparkline, for a share from 0 to 1.
fn level(share: f64) -> char {
    ['▁', '▂', '▃', '▄', '▅', '▆', '▇'][(share.clamp(0.0, 1.0) * 6.0).round() as usize]
}

fn light(is_on: bool) -> char {
    if is_on { '●' } else { '○' }
}

/// The lines above the tabs: the network, the subnet with its price, and any problem.
fn header(overview: &Overview, width: usize) -> Vec<Line> {
    let Network { id, height, nodes, links, production, slot_ms, problem, problems, .. } = &overview.network;

    let lights: String = nodes.iter().map(|node| light(node.state == "running")).collect();
    let open = links.iter().filter(|link| link.state == "open").count();
    let all = links.len();
    let block = grouped(*height);
    let title = format!("taonet {id}   block {block}   nodes {lights}   links {open}/{all}");
    let mut lines = Vec::from_iter(wrap_fields(&title, width).into_iter().map(heading));

    if let Some(Subnet { netuid, name, price, next_epoch, note, .. }) = overview.subnet() {
        let next = match next_epoch.map(|next| next.saturating_sub(*height)) {
            _ if overview.chosen.is_some() => "not live (press l to return)".to_owned(),
            None => "no next epoch".to_owned(),
            Some(left) if *production == "interval" && problem.is_none() => {
                format!("next in {} s", left.saturating_mul(*slot_ms).div_ceil(1_000))
            }
            Some(left) => format!("waiting; next at block {}", grouped(height + left)),
        };
        let epoch = overview
            .epochs_until_shown()
            .last()
            .map_or("no epoch".to_owned(), |epoch| format!("epoch {}", epoch.index));
        lines.push(plain(format!("subnet {netuid} {}   {epoch}, {next}", shorten(name, 20, false))));

        // A narrow terminal leaves out the oldest prices.
        let label = format!("price  {} τ  ", figures::price_of_whole(*price));
        let hidden = (layout::display_width(&label) + overview.prices.len()).saturating_sub(width);

        // The sparkline spans at least 1 % of the price, so that tiny changes do not look large.
        let prices = || overview.prices.iter().skip(hidden).map(|(_, price)| *price);
        let low = prices().fold(*price, f64::min);
        let high = prices().fold(*price, f64::max);
        let sparkline: String =
            prices().map(|price| level((price - low) / (high - low).max(high / 100.0))).collect();
        lines.push(plain(label + &sparkline));
        if note.is_some() && !layout::is_quiet() {
            lines.push(plain("       this subnet takes all new TAO here; on mainnet it would get far less"));
        }
    }

    if let Some(until) = overview.network.safe_mode_until {
        lines.push(heading(format!("○ {}", safe_mode_notice(until))));
    }

    // There is room for only the first problem.
    if let Some(first) = problems.first() {
        let more =
            if problems.len() > 1 { format!(" (and {} more)", problems.len() - 1) } else { String::new() };
        lines.push(heading(format!("✘ {}{more}", first.sentence)));
        lines.push(plain(format!("  try: {}", first.remedy)));
    } else if let Some(sentence) = problem {
        lines.push(heading(format!("✘ {sentence}")));
    }

    lines
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::page::read::Node;

    /// A view of a subnet that has one validator and 255 miners. The subnet's name contains escape codes. Each miner
    /// earns an amount equal to its UID.
    pub(crate) fn view() -> View {
        let neuron =
            |uid| NeuronRecord { uid, name: format!("m{uid}"), mined: uid as f64, ..Default::default() };
        let mut neurons: Vec<_> = (0..256).map(neuron).collect();
        neurons[0].hotkey = "5Validator".into();
        let validator_hotkeys = [(20, [neurons[0].hotkey.clone()].into())].into();
        let cells = vec![(0, 255, 1.0, 0.25, 0.5)];
        let network = Network {
            subnets: vec![Subnet { netuid: 1, name: "\x1b]0;x\x07\u{9b}2J".into(), ..Subnet::default() }],
            nodes: vec![Node { name: "n0".into(), state: "running", height: 20 }],
            ..Network::default()
        };
        let epochs = vec![EpochRecord { block: 20, neurons, cells, ..EpochRecord::default() }];
        View {
            overview: Overview { network, netuid: 1, epochs, validator_hotkeys, ..Overview::default() },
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
        assert!(HELP.lines().all(|line| line.len() < 60) && KEYS.len() < 80);
    }

    #[test]
    fn a_narrow_terminal_shows_all_tabs_keys_and_problems() {
        for width in [60, 80, 120] {
            let mut view = View { width, ..view() };
            view.overview.network.id = "a-network-with-a-rather-long-name".into();
            view.overview.network.problem = Some("a long sentence ".repeat(8) + "ends");

            let screen = view.screen(false);
            for words in ["links 0/0", "ends", "8:Governance", "BY EPOCH", "q quit"] {
                assert!(screen.contains(words), "{width} columns do not show {words:?}");
            }
        }
    }

    #[test]
    fn a_long_row_is_cut_between_words_and_marked() {
        let mut view = View { width: 30, ..view() };
        view.overview.epochs[0].neurons[255].mined = 1_234.5;
        assert!(view.lines().iter().any(|line| line.text == "›m255 …"), "{:#?}", view.lines());
    }

    #[test]
    fn a_bar_shows_the_share_of_the_total() {
        let mut view = view();
        view.overview.epochs[0].neurons.truncate(5);

        // The miners have earned 4, 3, 2 and 1, and a full bar has 20 characters.
        let lengths = Vec::from_iter(view.body()[1..5].iter().map(|line| line.text.matches('━').count()));
        assert_eq!(lengths, [8, 6, 4, 2]);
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
