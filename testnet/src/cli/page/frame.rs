//! The screen of `taonet top`, without I/O.
//!
//! Rules:
//! 1. It is made for 80 columns and 24 rows. What does not fit scrolls.
//! 2. Names come from the chain, so every line loses its control characters.
//! 3. While the reader looks at a past epoch or follows the story, the epochs stay as they are.

use super::tabs::{COLUMN, Line, Overview, TABS, Tab, header, heading, plain};
use crate::cli::ui::harmless;
use std::fmt::Write;
use taonet_simulator::explain::story::Story;
use termion::{clear, color, cursor::Goto, style};

const KEYS: &str = "i who earns?  Enter why  Tab view  [ ] subnet  , . epoch  ? keys  q quit";

pub(super) const HELP: &str = "\
i            who earns, and why: one epoch in five steps
1 to 8, Tab  choose a view
[ ]          show the previous or the next subnet
, . l        show the previous or the next epoch; return to the live one
arrows       choose a row or a cell; scroll
Enter        explain it; in Nodes: kill, restart, cut or heal it
x, w         explain the whole epoch, or the scores behind the weights
g            show the guard of a coldkey
q            quit

On development networks:
Space        pause or resume blocks
n, e         mine a block, or up to the next epoch
c, b         save a checkpoint, or go back to one
p, h         cut the network in two, or heal all links
t, T         buy or sell alpha
s            set a parameter
b, g, p, s, t and T show their command first. Edit it, and run it with Enter.";

/// Where the rest of a long line begins: below the text of an explanation.
const INDENT: usize = 14;

/// What is on the screen.
#[derive(Debug, Default)]
pub(super) struct View {
    pub(super) seen: Overview,
    pub(super) tab: usize,
    /// The chosen column of a matrix, and the chosen one of the rows that have a command.
    pub(super) cursor: (usize, usize),
    /// A text that covers the tab, with its first visible column and row.
    pub(super) pager: Option<(String, (usize, usize))>,
    /// The step of the story, and the chosen answer to its question.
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
            (self.seen.epochs, self.seen.chosen) = (old.epochs, old.chosen);
        } else {
            self.step = None;
        }
    }

    /// Shows an earlier or a later epoch. After the last one comes the live view.
    pub(super) fn move_epoch(&mut self, by: isize) {
        let Some(shown) = self.seen.past().len().checked_sub(1) else { return };
        self.seen.chosen =
            Some(shown.saturating_add_signed(by)).filter(|next| *next < self.seen.epochs.len());
    }

    fn story(&self) -> Option<&Story> {
        self.seen.past().last()?.story.as_ref()
    }

    /// Shows a step of the story below the tab with its numbers. After the last step comes the live view.
    pub(super) fn tell(&mut self, step: usize) {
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
        (self.step, self.cursor) = (Some((step, None)), (0, 0));
        self.move_epoch(0);
    }

    pub(super) fn follow(&mut self) {
        (self.step, self.seen.chosen) = (None, None);
    }

    fn story_lines(&self) -> Option<Vec<Line>> {
        let (Story { steps, answers, .. }, (step, answer)) = (self.story()?, self.step?);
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
            Some((text, _)) => {
                text.lines().flat_map(|line| wrapped(line, self.width, INDENT)).map(plain).collect()
            }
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
            self.result.lines().flat_map(|line| wrapped(line, width, INDENT)).map(plain).collect();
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
        let tab = |(index, (name, _)): (usize, &Tab)| match index == self.tab {
            true => format!("[{}:{name}] ", index + 1),
            false => format!("{}:{name} ", index + 1),
        };
        let mut lines = header(&self.seen);
        lines.push(plain(format!("─ {:─<width$}", TABS.iter().enumerate().map(tab).collect::<String>())));
        let (room, body) = (height.saturating_sub(lines.len() + footer.len()), self.body());
        let chosen = (0..body.len()).filter(|at| body[*at].command.is_some()).take(self.cursor.1 + 1).last();
        let cell = chosen.and_then(|at| body[at].cell);
        let left = cell.map_or(self.cursor.0, |cell| cell.saturating_sub((width / COLUMN).saturating_sub(2)));
        // The first line and the first column of a tab stay in place.
        let (fixed, (column, first)) = match &self.pager {
            Some((_, first)) => (0, *first),
            None => (1, (left, chosen.map_or(0, |at| (at + 1).saturating_sub(room)))),
        };
        let visible = body.into_iter().enumerate().filter(|(at, _)| *at < fixed || *at >= first + fixed);
        lines.extend(visible.map(|(at, line)| {
            let sign = (Some(at) == chosen).then(|| cell.map_or(0, |cell| (cell - left + 1) * COLUMN));
            let (start, rest) = (line.text.chars().take(fixed * COLUMN), line.text.chars());
            let letters = [' '].into_iter().chain(start).chain(rest.skip((fixed + column) * COLUMN));
            let text =
                letters.enumerate().map(|(at, letter)| if Some(at) == sign { '›' } else { letter }).collect();
            Line { text, is_heading: line.is_heading || sign.is_some(), ..line }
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
fn wrapped(line: &str, width: usize, indent: usize) -> Vec<String> {
    let mut parts: Vec<String> = Vec::new();
    for word in line.split(' ') {
        match parts.last_mut() {
            Some(part) if part.chars().chain(word.chars()).count() + 1 < width => part.extend([" ", word]),
            Some(_) => parts.push(format!("{:indent$}{word}", "")),
            None => parts.push(word.to_owned()),
        }
    }
    parts
}

#[cfg(test)]
pub(super) mod tests {
    use super::{
        super::read::{Network, Node, Subnet},
        *,
    };
    use taonet_simulator::scenario::record::{EpochRecord, NeuronRecord};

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
