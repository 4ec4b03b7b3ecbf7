//! Measures the terminal, and wraps the text of stderr and of `taonet top` for it. The rules are in [`layout`].

use super::WIDTH;
use std::{io::Write, os::fd::AsFd};
use taonet_support::{
    layout,
    streams::{stderr, stdout},
    text::printable_lines,
};

/// The width of the narrowest common terminal. The screen of `taonet up` fits it.
pub const NARROW: usize = 80;

/// Binds the words of an item together while a list is wrapped.
const NO_BREAK: &str = "\u{a0}";

/// The width of the terminal that shows stdout.
pub fn stdout_width() -> Option<usize> {
    width_of(&stdout())
}

/// The width of the terminal that shows stderr.
pub fn stderr_width() -> Option<usize> {
    width_of(&stderr())
}

/// `None` if the stream is not a terminal, or if the terminal does not know its size.
fn width_of(stream: &impl AsFd) -> Option<usize> {
    let (columns, _rows) = termion::terminal_size_fd(&stream.as_fd()).ok()?;
    (columns > 0).then_some(columns.into())
}

/// The width of the progress screen: [`NARROW`], or less in a narrower terminal.
pub fn progress_width() -> usize {
    stderr_width().map_or(NARROW, |width| width.min(NARROW))
}

/// Fits lines of a log to a terminal of this width, if there is one. Continued lines are indented.
pub fn fit_log(text: &str, width: Option<usize>) -> String {
    const INDENT: usize = 4;
    let Some(width) = width else { return text.to_owned() };

    let lines = text.split('\n').flat_map(|line| layout::fit_line(line, INDENT, width));
    Vec::from_iter(lines).join("\n")
}

/// Fits a text to the terminal of stderr. In a log, its lines stay whole.
pub fn fit_stderr(text: &str) -> String {
    stderr_width().map_or_else(|| text.to_owned(), |width| layout::fit(text, width))
}

/// Prints a note or a warning on stderr, fitted to its terminal and with its control characters escaped.
/// `--quiet` omits it.
pub fn print_stderr(text: &str) {
    if !layout::is_quiet() {
        print_even_if_quiet(text);
    }
}

/// Like [`print_stderr`], for an error, or for the report that a command has moved, changed or deleted the user's data.
pub fn print_even_if_quiet(text: &str) {
    // A terminal that has closed must not stop the command.
    let _ = writeln!(stderr(), "{}", fit_stderr(&printable_lines(text)));
}

/// Wraps a line into parts that are narrower than `width`. Keeps repeated spaces, so that tables stay aligned.
pub fn wrapped(line: &str, width: usize, indent: usize) -> Vec<String> {
    layout::wrap("", indent, line, width.saturating_sub(1))
}

/// Wraps a line of fields that are two or more spaces apart, such as `block 7   links 6/6`. No field is split.
pub fn wrap_fields(line: &str, width: usize) -> Vec<String> {
    let bind = |field: &str| field.replace(field.trim(), &field.trim().replace(' ', NO_BREAK));
    let bound = Vec::from_iter(line.split("  ").map(bind)).join("  ");

    layout::wrap("", 0, &bound, width).iter().map(|line| line.replace(NO_BREAK, " ")).collect()
}

/// A label and its items, in lines of at most `width` columns. No item is split.
pub fn list(label: &str, items: &[String], width: usize) -> String {
    let items = Vec::from_iter(items.iter().map(|item| item.replace(' ', NO_BREAK)));
    let lines = layout::wrap(label, layout::display_width(label), &items.join(", "), width);
    lines.join("\n").replace(NO_BREAK, " ")
}

/// Wraps the output of a command, whose paragraphs have [`WIDTH`] columns, for a narrower screen.
///
/// A paragraph is joined first, or each of its lines would leave a few words on a line of their own. A line goes on in
/// the next one if it is too full for the words that begin there. `indent` is that of paragraphs with a label.
pub fn rewrapped(text: &str, width: usize, indent: usize) -> Vec<String> {
    let indent_of = |line: &str| line.len() - line.trim_start_matches(' ').len();
    let mut paragraphs = Vec::<String>::new();
    let mut last = "";

    for line in text.lines() {
        // A number and its unit stay together, so two words count.
        let start: usize = line.split_whitespace().take(2).map(|word| word.chars().count() + 1).sum();
        let is_aligned = indent_of(line) == if indent_of(last) == 0 { 0 } else { indent };
        let continues_last =
            width <= WIDTH && is_aligned && start > 0 && last.chars().count() + start > WIDTH;

        match paragraphs.last_mut() {
            Some(paragraph) if continues_last => paragraph.extend([" ", line.trim_start()]),
            _ => paragraphs.push(line.to_owned()),
        }
        last = line;
    }

    let wrap =
        |paragraph: &String| wrapped(paragraph, width, if indent_of(paragraph) == 0 { 0 } else { indent });
    paragraphs.iter().flat_map(wrap).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_breaks_only_between_its_items() {
        let items = Vec::from_iter((1..=6).map(|number| format!("m{number} nearest .10")));
        let expected = " pay  m1 nearest .10, m2 nearest .10, m3 nearest .10, m4 nearest .10,\n      \
                        m5 nearest .10, m6 nearest .10";
        assert_eq!(list(" pay  ", &items, NARROW), expected);
    }

    #[test]
    fn fields_stay_whole_and_keep_their_gaps() {
        assert_eq!(wrap_fields("block 7   nodes 4  links 6/6", 25), ["block 7   nodes 4", "links 6/6"]);
    }

    #[test]
    fn a_paragraph_is_wrapped_once_and_short_lines_stay() {
        let words = |count| vec!["word"; count].join(" ");
        let text = format!(" 1 a  {}\n      {}\n      a  table\n      b  table", words(19), words(5));
        let expected = [&format!(" 1 a  {}", words(14)), &format!("      {}", words(10))];
        assert_eq!(rewrapped(&text, 80, 6), [expected[0], expected[1], "      a  table", "      b  table"]);
    }
}
