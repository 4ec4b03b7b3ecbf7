//! A validator's own questions as text, one in each line.
//!
//! Rules:
//! 1. If a line has a tab, the answer is before the first tab, and the input after it.
//! 2. Otherwise the answer is the first word, or several words in double quotes. The rest is the input.
//! 3. Empty lines, comments such as `# the test set`, and the spaces around an answer or an input do not count.
//! 4. [`LINE_BREAK`] in an answer or an input stands for a line break.
//! 5. An error begins with the number of its line.

use super::{Example, Question};
use crate::Error;

/// The maximum length of a line, in bytes. The limit ensures that the questions of a round fit into one HTTP body.
const MAX_LINE_BYTES: usize = 900;

/// Unicode's line separator.
pub const LINE_BREAK: &str = "\u{2028}";

/// Whether a line is a comment: its first word is `#` or a row of them, and it has no tab between its words.
#[doc(hidden)]
pub fn is_comment(line: &str) -> bool {
    let line = line.trim();
    let rest = line.trim_start_matches('#');
    rest != line && rest.chars().next().is_none_or(char::is_whitespace) && !rest.contains('\t')
}

/// The answer and the input of each line that is neither empty nor a comment, with the number of that line.
///
/// # Errors
/// A line is too long, or lacks its answer or its input.
pub fn pairs(text: &str) -> Result<Vec<(usize, &str, &str)>, Error> {
    let lines = lines(text)?;
    let is_table = lines.iter().any(|(_, line)| line.trim().contains('\t'));
    let read = |(number, line): (usize, _)| {
        let found = pair(line, is_table).map(|(answer, input)| (number, answer.trim(), input.trim()));
        let whole = found.filter(|(_, answer, input)| !answer.is_empty() && !input.is_empty());
        whole.ok_or_else(|| at(number, &Error::expected("an answer, a tab or a space, and an input")))
    };
    lines.into_iter().map(read).collect()
}

/// In a table, a tab at the start or the end of a line stands beside an empty cell.
fn pair(line: &str, is_table: bool) -> Option<(&str, &str)> {
    let trimmed = line.trim();
    let cells = trimmed.split_once('\t').or_else(|| line.split_once('\t').filter(|_| is_table));
    let is_phrase = |(answer, _): &(&str, &str)| answer.trim().contains(' ') && !answer.contains('"');
    let quoted = || trimmed.strip_prefix('"')?.split_once("\" ").filter(is_phrase);
    cells.or_else(quoted).or_else(|| trimmed.split_once(' '))
}

/// The lines that are neither empty nor comments, with their numbers.
pub(super) fn lines(text: &str) -> Result<Vec<(usize, &str)>, Error> {
    let lines = (1..).zip(text.trim_start_matches('\u{feff}').lines());
    let short = |(number, line): (usize, _)| match str::trim(line).len() {
        0..=MAX_LINE_BYTES => Ok((number, line)),
        length => Err(at(number, &Error::expected(&format!("at most {MAX_LINE_BYTES} bytes, not {length}")))),
    };
    lines.filter(|(_, line)| !line.trim().is_empty() && !is_comment(line)).map(short).collect()
}

/// The questions of a text, each of which offers `options` and has passed `check`.
pub(super) fn examples(
    text: &str,
    options: &[String],
    check: impl Fn(&Example) -> Result<(), Error>,
) -> Result<Vec<Example>, Error> {
    let example = |(number, answer, input): (usize, &str, &str)| {
        let question = Question { input: input.replace(LINE_BREAK, "\n"), options: options.to_vec() };
        let example = Example { question, truth: answer.replace(LINE_BREAK, "\n") };
        check(&example).map(|()| example).map_err(|error| at(number, &error))
    };
    pairs(text)?.into_iter().map(example).collect()
}

fn at(line: usize, error: &Error) -> Error {
    Error::Parse(format!("line {line}: {error}"))
}
