//! Refuses a file whose answers may not be where they are read from.
//!
//! Without a header, the answer comes first. A file that has it elsewhere would give miners the answers and ask them
//! for the questions, and nothing would fail. So each sign of that refuses the file, and the hint names the header that
//! settles it. A false alarm costs the user that one line.

use super::{Form, Pair, Refusal, names};
use std::collections::BTreeSet;
use taonet_subnets::neurons::beliefs::questions::filled_lines;

/// Refuses a text without a header if vertical bars seem to separate its columns. Bars are too common in questions to
/// be read as a separator unless a header shows it.
pub(super) fn check_separator(text: &str) -> Result<(), Refusal> {
    let lines = Vec::from_iter(filled_lines(text).map(|(_, line)| line));
    if !most(&lines, |line| line.contains('|') && !line.contains('\t')) {
        return Ok(());
    }

    Err(Refusal {
        sentence: "the columns seem to be separated by `|`, which needs a header".to_owned(),
        remedy: "Begin the file with the line `answer|input` or `input|answer`, in the order of its columns. If the \
                 bars are text, use a header with the file's own separator, such as `answer,input`."
            .to_owned(),
    })
}

/// Checks the questions that have been read from a text in this form.
pub(super) fn check(pairs: &[Pair<'_>], form: &Form) -> Result<(), Refusal> {
    // In JSON, each line names its own fields.
    let Some(separator) = form.separator else { return Ok(()) };

    // Files that were joined have a second header, which may have another order.
    if let Some((line, ..)) =
        pairs.iter().find(|(_, answer, input)| names::columns(&[*answer, *input]).is_some())
    {
        return Err(Refusal {
            sentence: format!("line {line} looks like a header, but would be read as a question"),
            remedy:
                "Keep one header, at the top, and give all rows its order. In plain lines, the answer comes \
                     first. If this line is a question, use JSON Lines."
                    .to_owned(),
        });
    }
    if form.has_names {
        return Ok(());
    }

    let refusal = if separator == ' ' { of_plain_lines(pairs) } else { of_table(pairs, separator) };
    refusal.map_or(Ok(()), Err)
}

fn of_plain_lines(pairs: &[Pair<'_>]) -> Option<Refusal> {
    let ends_with_answer = |(_, first_word, rest): &Pair<'_>| {
        // A whole sentence after the question mark belongs to the input.
        let mut words = [*first_word].into_iter().chain(rest.split(' '));
        !is_question(rest) && !rest.ends_with(['.', '!', ':', ')']) && words.any(is_question)
    };

    most(pairs, ends_with_answer).then(|| Refusal {
        sentence: "the first word of a line is its answer, but here the answer seems to come last".to_owned(),
        remedy: "Put the answer first, or save the questions as CSV with the header `input,answer`. If the order is \
                 right, begin the file with the line `answer input`."
            .to_owned(),
    })
}

fn of_table(pairs: &[Pair<'_>], separator: char) -> Option<Refusal> {
    let headers = if separator == '\t' {
        "the words `answer` and `input`, with a tab between them,".to_owned()
    } else {
        format!("the line `answer{separator}input` or `input{separator}answer`,")
    };
    let add_header = format!("Begin the file with {headers} in the order of its columns.");

    if most(pairs, |(_, _, input)| input.contains('\t')) {
        let sentence =
            "the rows have more than two columns, and no header says which has the answer".to_owned();
        let remedy = "Begin the file with a line that names every column, including `answer` and `input`.";
        return Some(Refusal { sentence, remedy: remedy.to_owned() });
    }

    if let Some((line, answer, input)) = unknown_header(pairs) {
        let sentence =
            format!("line {line} may be a header, but {answer:?} and {input:?} do not name both columns");
        return Some(Refusal {
            sentence,
            remedy: format!("{add_header} If line {line} is a header, remove it."),
        });
    }

    seem_swapped(pairs).then(|| Refusal {
        sentence: "without a header the answer comes first, but here the first column looks like the input"
            .to_owned(),
        remedy: add_header,
    })
}

/// The first question, if both its cells look like names and no other question has its answer.
pub(super) fn unknown_header<'t>(pairs: &[Pair<'t>]) -> Option<Pair<'t>> {
    let is_name = |cell: &str| {
        let is_plain = cell.chars().all(|c| c.is_alphanumeric() || " _-()".contains(c));
        is_plain && cell.starts_with(char::is_alphabetic) && cell.split(' ').count() <= 2
    };

    let (&(line, answer, input), others) = pairs.split_first()?;
    let is_unique = others.iter().all(|(_, other, _)| *other != answer);
    (is_name(answer) && is_name(input) && is_unique).then_some((line, answer, input))
}

/// Whether the first column has the questions or the longer texts, or the second one has a few labels that repeat.
fn seem_swapped(pairs: &[Pair<'_>]) -> bool {
    // Question marks are the surest sign, in both directions.
    if most(pairs, |(_, answer, input)| is_question(input) && !is_question(answer)) {
        return false;
    }

    let words = |cell: &str| cell.split_whitespace().count();
    let is_like_input = |(_, answer, input): &Pair<'_>| {
        let has_more_words = words(answer) > words(input).max(2);
        is_question(answer) && !is_question(input) || answer.len() > 2 * input.len() || has_more_words
    };

    let answers = BTreeSet::from_iter(pairs.iter().map(|(_, answer, _)| answer)).len();
    let inputs = BTreeSet::from_iter(pairs.iter().map(|(_, _, input)| input)).len();
    most(pairs, is_like_input) || answers > 0 && answers >= 2 * inputs
}

fn is_question(text: &str) -> bool {
    text.ends_with(['?', '？', '؟'])
}

fn most<T>(all: &[T], is_so: impl Fn(&T) -> bool) -> bool {
    2 * all.iter().filter(|one| is_so(one)).count() > all.len()
}
