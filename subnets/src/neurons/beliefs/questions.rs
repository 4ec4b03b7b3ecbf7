//! A validator's own questions as text, one in each line.
//!
//! Rules:
//! 1. If a line has a tab, the answer is before the first tab, and the input after it.
//! 2. Otherwise the answer is the first word, or several words in double quotes. The rest is the input.
//! 3. Empty lines, comments such as `# the test set`, and the spaces around an answer or an input do not count.
//! 4. In an answer or an input, [`LINE_BREAK`], [`CARRIAGE_RETURN`] and [`TAB`] stand for the characters that would
//!    split its line.
//! 5. An error begins with the number of its line.

use super::{Example, Question};
use crate::Error;

/// The maximum length of a line, in bytes. The limit ensures that the questions of a round fit into one HTTP body.
const MAX_LINE_BYTES: usize = 900;

/// Unicode's line separator.
pub const LINE_BREAK: &str = "\u{2028}";

/// Unicode's symbol for a carriage return.
pub const CARRIAGE_RETURN: &str = "\u{240d}";

/// Unicode's symbol for a tab. Only an answer needs it.
pub const TAB: &str = "\u{2409}";

/// The answer and the input of a line, or why the line is no question.
pub type Row<'t> = Result<(&'t str, &'t str), Error>;

/// Whether a line is a comment: its first word is `#` or a row of them, and it has no tab between its words.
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
    let numbered = |(number, row)| match row {
        Ok((answer, input)) => Ok((number, answer, input)),
        Err(error) => Err(at_line(number, &error)),
    };
    rows(text).into_iter().map(numbered).collect()
}

/// Like [`pairs`], but goes on after a line that is no question.
pub fn rows(text: &str) -> Vec<(usize, Row<'_>)> {
    let is_table = filled_lines(text).any(|(_, line)| line.trim().contains('\t'));
    filled_lines(text).map(|(number, line)| (number, row(line, is_table))).collect()
}

fn row(line: &str, is_table: bool) -> Row<'_> {
    check_length(line)?;

    let cells = pair(line, is_table).map(|(answer, input)| (answer.trim(), input.trim()));
    cells
        .filter(|(answer, input)| !answer.is_empty() && !input.is_empty())
        .ok_or_else(|| Error::expected("an answer and an input, separated by a tab or a space"))
}

/// Splits a line into its answer and its input. The text `is_table` if any of its lines has a tab between two words.
fn pair(line: &str, is_table: bool) -> Option<(&str, &str)> {
    let trimmed = line.trim();
    if let Some(cells) = trimmed.split_once('\t') {
        return Some(cells);
    }
    // In a table, a tab at the start or the end of a line stands beside an empty cell.
    if is_table && let Some(cells) = line.split_once('\t') {
        return Some(cells);
    }

    // Without a tab, an answer of several words must be in quotes.
    if let Some((answer, input)) = trimmed.strip_prefix('"').and_then(|rest| rest.split_once("\" "))
        && answer.trim().contains(' ')
        && !answer.contains('"')
    {
        return Some((answer, input));
    }
    trimmed.split_once(' ')
}

/// The lines that are neither empty nor comments, with their numbers.
pub fn filled_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    // Some editors put a byte order mark at the start of a file.
    let text = text.trim_start_matches('\u{feff}');
    (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty() && !is_comment(line))
}

/// Fails if a line is too long for a question.
pub fn check_length(line: &str) -> Result<(), Error> {
    if line.trim().len() > MAX_LINE_BYTES {
        return Err(Error::expected(&format!("at most {MAX_LINE_BYTES} bytes")));
    }
    Ok(())
}

/// Like [`filled_lines`], but fails at the first line that is too long.
pub(super) fn lines(text: &str) -> Result<Vec<(usize, &str)>, Error> {
    let mut lines = Vec::new();
    for (number, line) in filled_lines(text) {
        check_length(line).map_err(|error| at_line(number, &error))?;
        lines.push((number, line));
    }
    Ok(lines)
}

/// The questions of a text, each of which offers `options` and has passed `check`.
pub(super) fn examples(
    text: &str,
    options: &[String],
    check: impl Fn(&Example) -> Result<(), Error>,
) -> Result<Vec<Example>, Error> {
    let mut examples = Vec::new();
    for (number, answer, input) in pairs(text)? {
        let question = Question { input: unescaped(input), options: options.to_vec() };
        let example = Example { question, truth: unescaped(answer) };
        check(&example).map_err(|error| at_line(number, &error))?;
        examples.push(example);
    }
    Ok(examples)
}

fn unescaped(cell: &str) -> String {
    cell.replace(LINE_BREAK, "\n").replace(CARRIAGE_RETURN, "\r").replace(TAB, "\t")
}

fn at_line(line: usize, error: &Error) -> Error {
    Error::Parse(format!("line {line}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_begins_with_a_word_of_hashes_and_has_no_tab_between_its_words() {
        for line in ["#", "## the test set", " # a\t"] {
            assert_eq!(pairs(line), Ok(Vec::new()), "{line:?}");
        }
        for line in ["", "a b", "#tag input", "#\tinput"] {
            assert!(!is_comment(line), "{line:?}");
        }
    }

    #[test]
    fn the_answer_is_the_first_cell_or_several_words_in_quotes_or_the_first_word() {
        let table = [
            ("New York \t a city\tof the USA", "New York", "a city\tof the USA"),
            (r#""New York" a city"#, "New York", "a city"),
            (r#""York" a city"#, r#""York""#, "a city"),
            (r#""New"er York" a city"#, r#""New"er"#, r#"York" a city"#),
            ("\tYork a city", "York", "a city"),
        ];
        for (line, answer, input) in table {
            assert_eq!(pairs(line), Ok(vec![(1, answer, input)]));
        }
    }

    #[test]
    fn a_line_needs_both_an_answer_and_an_input() {
        let error = "line 3: expected an answer and an input, separated by a tab or a space";
        for line in ["York", "\ta city", "New York\t"] {
            assert_eq!(
                pairs(&format!("Paris\ta city\n\n{line}")),
                Err(Error::Parse(error.into())),
                "{line:?}"
            );
        }
    }

    #[test]
    fn symbols_stand_for_the_characters_that_would_split_a_line() {
        let text = format!("a{TAB}b\tc{CARRIAGE_RETURN}d{LINE_BREAK}e\tf");
        let read = examples(&text, &[], |_| Ok(())).expect("a question");
        assert_eq!((&*read[0].truth, &*read[0].question.input), ("a\tb", "c\rd\ne\tf"));
    }

    #[test]
    fn a_line_has_at_most_900_bytes_without_the_spaces_around_it() {
        let read = |bytes| lines(&format!(" {} ", "x".repeat(bytes))).map(|lines| lines.len());
        assert_eq!(read(900), Ok(1));
        assert_eq!(read(901), Err(Error::Parse("line 1: expected at most 900 bytes".into())));
    }
}
