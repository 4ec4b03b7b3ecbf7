//! Finds ambiguities in single lines of a file of questions, such as a question that may be a comment. Each function
//! returns remarks for the user. A remark names the first such line, and says how to remove the ambiguity.
//!
//! These functions never change how a line is read, so a false alarm costs only a remark. They rely on how the crate
//! `subnets` splits a line: at its first tab, or else after its first word or quoted phrase. A line is a comment if its
//! first word consists of `#` and it has no tab between its words.

use super::{Pair, is_fence, order::unknown_header};
use taonet_subnets::neurons::beliefs::questions::is_comment;

/// Remarks on a text without a header, whose lines may have been split into answer and input at the wrong place. `text`
/// is the converted text, and `all` its questions. The line numbers are those of the user's file.
pub(super) fn of_columns(text: &str, all: &[Pair<'_>]) -> Vec<String> {
    let lines = (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty());
    let first_line =
        |is_doubtful: &dyn Fn(&str) -> bool| Some(lines.clone().find(|(_, line)| is_doubtful(line))?.0);
    let mut doubts = Vec::new();

    if let Some(line) = first_line(&|line| line.matches('\t').count() > 1) {
        doubts.push(format!(
            "line {line} has more than two columns, and all but the first are read as the input; to choose columns, \
             add a header with `answer` and `input`"
        ));
    }

    // The text may be CSV if every line has a separator, or if the first word of some line has one.
    let is_like_csv = |line: &str| line.contains([',', ';']) && !line.contains('\t');
    let is_cell = |word: &str| word.contains([',', ';']) && word.contains(char::is_alphabetic);
    let csv_lines = if first_line(&|line| !is_like_csv(line)).is_none() {
        Some("every line".to_owned())
    } else {
        first_line(&|line| {
            is_like_csv(line) && !line.starts_with('"') && line.split(' ').take(1).any(is_cell)
        })
        .map(|line| format!("line {line}"))
    };
    if let Some(lines) = csv_lines {
        doubts.push(format!(
            "{lines} has a comma or a semicolon, but its first word is read as the answer; if this is CSV, add the \
             header `answer,input`"
        ));
    }

    let has_no_break_space =
        |line: &str| !line.contains('\t') && line.split(' ').take(1).any(|word| word.contains('\u{a0}'));
    if let Some(line) = first_line(&has_no_break_space) {
        doubts.push(format!(
            "line {line} has a no-break space, which does not separate the answer from the input"
        ));
    }

    let untabbed = first_line(&|line| !line.contains('\t'));
    if let Some(line) = untabbed
        && text.lines().any(|line| line.trim().contains('\t'))
    {
        doubts.push(format!(
            "line {line} has no tab, unlike other lines, so its first word is read as its answer"
        ));
    }

    // In a table, such a line has been refused.
    if let Some((line, answer, _)) = unknown_header(all) {
        doubts.push(format!(
            "line {line} is read as a question with the answer {answer:?}; if it is a header, replace it with \
             `answer input`; otherwise, add that header"
        ));
    }

    doubts
}

/// Remarks on plain lines that could be comments as well as questions. A comment is ambiguous if it stands below the
/// first question, or ends in a question mark.
pub(super) fn of_comments(text: &str) -> impl Iterator<Item = String> {
    let lines = (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty());
    let (comments, questions): (Vec<_>, Vec<_>) = lines.partition(|(_, line)| is_comment(line));

    let is_below = |number| questions.first().is_some_and(|(first, _)| number > *first);
    let comment = comments.into_iter().find(|(number, line)| is_below(*number) || line.ends_with('?'));
    let comment = comment.map(|(number, _)| {
        format!("line {number} is read as a comment; if it is a question, put a tab after its `#`")
    });

    let signs =
        questions.into_iter().map(|(number, line)| (number, has_comment_sign(line) && !line.contains('\t')));
    comment.into_iter().chain(of_comment_signs(signs.collect()))
}

/// Whether a line begins as comments do in other formats. A `#` that is a word or a cell of its own does not count.
pub(super) fn has_comment_sign(line: &str) -> bool {
    let line = line.trim_start();
    let is_joined = !line.trim_start_matches('#').starts_with([' ', '\t', ',', ';']);
    line.starts_with('#') && is_joined || line.starts_with("//") || is_fence(line)
}

/// Remarks on the first question that [begins like a comment](has_comment_sign), unless there are several questions
/// and all begin so, as colors like `#ff0000` do. Each element of `questions` is a line number, and whether that line
/// begins so.
pub(super) fn of_comment_signs(questions: Vec<(usize, bool)>) -> Option<String> {
    let is_usual = questions.len() > 1 && questions.iter().all(|(_, has_comment_sign)| *has_comment_sign);
    let (line, _) = questions.into_iter().find(|(_, has_comment_sign)| *has_comment_sign && !is_usual)?;
    Some(format!("line {line} is read as a question; if it is a comment, begin it with `#` and a space"))
}
