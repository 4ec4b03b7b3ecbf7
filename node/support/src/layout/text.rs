//! Wraps text between words. `textwrap` chooses the breaks; this file decides what stays together, and the indentation.

use super::{WIDTH, display_width, terminal_width};
use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};

/// Replaces the spaces at which a line must not break.
const NO_BREAK: &str = "\u{a0}";

/// How the commands in hints begin.
const PROGRAMS: [&str; 6] = ["taonet ", "cd ", "mv ", "pip ", "cargo ", "sed -e "];

/// An indentation must leave this many columns for the text. Otherwise [`SMALL_INDENT`] replaces it.
const MIN_TEXT_WIDTH: usize = 24;
const SMALL_INDENT: usize = 4;

/// Wraps a text behind its label, and indents the other lines by `indent`. Commands stay whole. The result
/// ends with a newline.
pub fn paragraph(label: &str, indent: usize, text: &str) -> String {
    let lines = match terminal_width() {
        Some(width) => fit_line(&format!("{label}{text}"), indent, width.min(WIDTH)),
        None => wrap(label, indent, &bind_commands(text), WIDTH),
    };
    lines.join("\n").replace(NO_BREAK, " ") + "\n"
}

/// Wraps a text behind its label, at any space. Returns at least one line. Repeated spaces inside a line are kept.
pub fn wrap(label: &str, indent: usize, text: &str, width: usize) -> Vec<String> {
    if text.trim().is_empty() {
        return vec![label.trim_end().to_owned()];
    }

    // Every option is set, because the defaults depend on the features that other crates enable.
    let indent = " ".repeat(indent);
    let options = Options::new(width)
        .initial_indent(label)
        .subsequent_indent(&indent)
        .break_words(false)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .wrap_algorithm(WrapAlgorithm::FirstFit);
    textwrap::wrap(text, options).into_iter().map(String::from).collect()
}

/// Wraps the lines of a finished screen that are too wide for a terminal. Each continues below the start of its text.
pub fn fit(screen: &str, width: usize) -> String {
    let mut lines = Vec::new();
    for line in screen.split('\n') {
        if display_width(line) <= width {
            lines.push(line.to_owned());
        } else {
            lines.extend(fit_line(line, text_column(line), width));
        }
    }
    lines.join("\n")
}

/// Wraps one line for a terminal. Commands stay whole, and numbers stay with their units. Returns at least one line.
pub fn fit_line(line: &str, indent: usize, width: usize) -> Vec<String> {
    let indent = if indent + MIN_TEXT_WIDTH > width { indent.min(SMALL_INDENT) } else { indent };
    let (margin, text) = line.split_at(margin_of(line));

    let mut text = bind_commands(text);
    for unit in ["τ", "α", "%"] {
        text = text.replace(&format!(" {unit}"), &format!("{NO_BREAK}{unit}"));
    }

    let mut lines = Vec::new();
    for line in wrap(margin, indent, &text, width) {
        // A long word may still fit if it moves to the left.
        let excess = display_width(&line).saturating_sub(width);
        lines.push(line[excess.min(margin_of(&line))..].replace(NO_BREAK, " "));
    }
    lines
}

/// Takes lines of a command, two or more spaces, and a description. If any of them is wider than `width`, every
/// description moves below its command.
pub fn stack_descriptions(rows: &str, width: usize) -> String {
    if rows.lines().all(|row| display_width(row) <= width) {
        return rows.to_owned();
    }

    let stack = |row: &str| {
        let (margin, text) = row.split_at(margin_of(row));
        match text.rsplit_once("  ") {
            Some((command, description)) => {
                format!("{margin}{}\n{margin}    {description}", command.trim_end())
            }
            None => row.to_owned(),
        }
    };
    fit(&Vec::from_iter(rows.lines().map(stack)).join("\n"), width)
}

/// The number of spaces at the start of a line.
fn margin_of(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

/// The column in which a line's text begins: after its margin, and after a label such as `note:`, `✔` or `fee   `.
fn text_column(line: &str) -> usize {
    const MAX_LABEL_WIDTH: usize = 16;

    let margin = margin_of(line);
    let text = &line[margin..];
    let first_word = text.split(' ').next().unwrap_or_default();
    let is_mark = first_word.ends_with(':') || !first_word.contains(char::is_alphanumeric);

    let label = if is_mark { first_word } else { text.split("  ").next().unwrap_or_default() };
    let label_width = display_width(label) + margin_of(&text[label.len()..]);
    if label_width <= MAX_LABEL_WIDTH { margin + label_width } else { margin }
}

/// Turns the spaces inside each command into [`NO_BREAK`]. Half of a command, such as `taonet down` without its
/// `--keep`, can do harm when it is pasted.
fn bind_commands(text: &str) -> String {
    map_commands(text, |command| command.replace(' ', NO_BREAK))
}

/// Replaces each command in a text.
pub(super) fn map_commands(text: &str, replace: impl Fn(&str) -> String) -> String {
    let mut bound = String::new();
    let mut rest = text;

    while let Some(start) = PROGRAMS.iter().filter_map(|program| rest.find(program)).min() {
        bound += &rest[..start];
        rest = &rest[start..];

        // A command is in backticks or parentheses, or is a clause of its own. Elsewhere, `taonet` is just a word.
        let starts_clause =
            bound.is_empty() || [": ", "; ", "  ", "/", "\n"].iter().any(|mark| bound.ends_with(mark));
        let ends: &[&str] = if bound.ends_with('`') {
            &["`"]
        } else if bound.rfind('(') > bound.rfind(')') {
            &[")", ", ", "; ", "\n"]
        } else if starts_clause {
            &["; ", ", ", ". ", "  ", " (", "`", "\n"]
        } else {
            &[" "]
        };

        let end = ends.iter().filter_map(|mark| rest.find(mark)).min().unwrap_or(rest.len());
        bound += &replace(&rest[..end]);
        rest = &rest[end..];
    }
    bound + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_continues_below_its_text_and_keeps_a_number_with_its_unit() {
        let screen =
            "paid   the miners of text got 0.0030 τ\n\nnote: the miners of text got nothing at all\n";
        let expected = "paid   the miners of text got\n       0.0030 τ\n\n\
                        note: the miners of text got nothing\n      at all\n";
        assert_eq!(fit(screen, 36), expected);
    }

    #[test]
    fn a_command_is_never_broken() {
        assert_eq!(
            fit("Stop it with `taonet down --keep` now", 30),
            "Stop it with\n`taonet down --keep` now"
        );
        assert_eq!(fit("To stop it: taonet down --keep lab", 12), "To stop it:\ntaonet down --keep lab");
        assert_eq!(fit("It runs (taonet down --keep) now", 22), "It runs\n(taonet down --keep)\nnow");
        assert_eq!(fit("Here taonet is only a word", 14), "Here taonet is\nonly a word");
    }

    #[test]
    fn a_long_word_gives_up_its_indentation() {
        let hash = "a".repeat(38);
        assert_eq!(fit(&format!("hash      {hash}"), 40), format!("hash\n  {hash}"));
        assert_eq!(fit(&format!("hash      {hash}"), 1), format!("hash\n{hash}"));
    }

    #[test]
    fn colors_take_no_room_and_wide_characters_take_two_columns() {
        assert_eq!(wrap("", 0, "\x1b[32mone\x1b[0m two three", 7), ["\x1b[32mone\x1b[0m two", "three"]);
        assert_eq!(wrap("", 0, "漢字 漢字", 8), ["漢字", "漢字"]);
    }
}
