//! Breaks lines between words, so that a narrow terminal does not break them inside a word.

use super::WIDTH;
use std::io::stderr;

/// The width of the narrowest common terminal. The screen of `taonet up` fits it.
pub(crate) const NARROW: usize = 80;

/// Binds the words of an item together while a list is wrapped.
const NO_BREAK: &str = "\u{a0}";

/// The width of the terminal that shows stderr. `None` if there is none, or if it does not know its size.
pub(crate) fn columns() -> Option<usize> {
    termion::terminal_size_fd(&stderr()).ok().map(|(columns, _)| columns.into()).filter(|&all| all > 0)
}

/// Wraps a line into parts that are narrower than `width`. Keeps repeated spaces, so that tables stay aligned.
pub(crate) fn wrapped(line: &str, width: usize, indent: usize) -> Vec<String> {
    let mut parts: Vec<String> = Vec::new();
    for word in line.split(' ') {
        match parts.last_mut() {
            Some(part) if part.chars().chain(word.chars()).count() + 1 < width => part.extend([" ", word]),
            // Drop spaces at a line break.
            Some(_) if word.is_empty() => {}
            Some(_) => parts.push(format!("{:indent$}{word}", "")),
            None => parts.push(word.to_owned()),
        }
    }
    parts
}

/// A label and its items, in lines of at most [`NARROW`] columns. No item is split.
pub(crate) fn list(label: &str, items: &[String]) -> String {
    let items = Vec::from_iter(items.iter().map(|item| item.replace(' ', NO_BREAK)));
    let lines = wrapped(&format!("{label}{}", items.join("  ")), NARROW + 1, label.chars().count());
    Vec::from_iter(lines.iter().map(|line| line.trim_end())).join("\n").replace(NO_BREAK, " ")
}

/// Wraps the output of a command, whose paragraphs have [`WIDTH`] columns, for a narrower screen.
///
/// A paragraph is joined first, or each of its lines would leave a few words on a line of their own. A line goes on in
/// the next one if it is too full for the words that begin there. `indent` is that of paragraphs with a label.
pub(crate) fn rewrapped(text: &str, width: usize, indent: usize) -> Vec<String> {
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
        let expected = " pay  m1 nearest .10  m2 nearest .10  m3 nearest .10  m4 nearest .10\n      \
                        m5 nearest .10  m6 nearest .10";
        assert_eq!(list(" pay  ", &items), expected);
    }

    #[test]
    fn a_paragraph_is_wrapped_once_and_short_lines_stay() {
        let words = |count| vec!["word"; count].join(" ");
        let text = format!(" 1 a  {}\n      {}\n      a  table\n      b  table", words(19), words(5));
        let expected = [&format!(" 1 a  {}", words(14)), &format!("      {}", words(10))];
        assert_eq!(rewrapped(&text, 80, 6), [expected[0], expected[1], "      a  table", "      b  table"]);
    }
}
