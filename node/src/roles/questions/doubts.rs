//! The other meanings that a file of questions may have. Each remark names the first line that shows one.

use super::{ANSWERS, INPUTS, column, is_fence};
use taonet_subnets::neurons::beliefs::questions::is_comment;

/// The number of a question's line, its answer and its input.
type Pair<'t> = (usize, &'t str, &'t str);

/// A question that may be a header. In any line, that is a pair of the names that columns can have. A first question
/// also may be one if it has only names, and no other question has its answer.
pub(super) fn of_header(all: &[Pair<'_>], may_have_header: bool) -> Option<String> {
    let is_known = |cell: &str| column([cell], &ANSWERS).or(column([cell], &INPUTS)).is_some();
    if let Some((line, ..)) = all.iter().find(|(_, answer, input)| is_known(answer) && is_known(input)) {
        return Some(format!(
            "line {line} counts as a question, but looks like a header; if it is one, remove it"
        ));
    }
    let is_name = |cell: &str| {
        let is_plain = cell.chars().all(|one| one.is_alphanumeric() || " _-()".contains(one));
        is_plain && cell.starts_with(char::is_alphabetic) && cell.split(' ').count() <= 2
    };
    let ((line, answer, input), others) = all.split_first().filter(|_| may_have_header)?;
    (is_name(answer) && is_name(input) && others.iter().all(|other| other.1 != *answer)).then(|| {
        format!(
            "line {line} counts as a question with the answer {answer:?}; if it is a header, call its columns \
             `answer` and `input`, and if not, add such a header"
        )
    })
}

/// Other columns that a text without a header may have.
pub(super) fn of_columns(text: &str, all: &[Pair<'_>]) -> Vec<String> {
    let lines = (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty());
    let first =
        |is_doubtful: &dyn Fn(&str) -> bool| Some(lines.clone().find(|(_, line)| is_doubtful(line))?.0);
    let mut doubts = Vec::from_iter(first(&|line| line.matches('\t').count() > 1).map(|line| {
        format!(
            "line {line} has more than two columns, and all after the first count as the input; to choose columns, \
             add a header with `answer` and `input`"
        )
    }));
    let is_like_csv = |line: &str| line.contains([',', ';']) && !line.contains('\t');
    let is_cell = |word: &str| word.contains([',', ';']) && word.contains(char::is_alphabetic);
    let csv = match first(&|line| !is_like_csv(line)) {
        None => Some("every line".to_owned()),
        Some(_) => {
            first(&|line| is_like_csv(line) && !line.starts_with('"') && line.split(' ').take(1).any(is_cell))
                .map(|line| format!("line {line}"))
        }
    };
    doubts.extend(csv.map(|lines| {
        format!(
            "{lines} has a comma or a semicolon, but its first word counts as the answer; if this is CSV, add the \
             header `answer,input`"
        )
    }));
    let is_joined =
        |line: &str| !line.contains('\t') && line.split(' ').take(1).any(|word| word.contains('\u{a0}'));
    doubts.extend(
        first(&is_joined)
            .map(|line| format!("line {line} has a no-break space, which does not end its answer")),
    );
    let untabbed = first(&|line| !line.contains('\t'));
    if let Some(line) = untabbed.filter(|_| text.lines().any(|line| line.trim().contains('\t'))) {
        doubts.push(format!("line {line} has no tab, unlike others, so its first word counts as its answer"));
    }
    let most = |is_so: fn(&str, &str) -> bool| {
        2 * all.iter().filter(|(_, answer, input)| is_so(answer, input)).count() > all.len()
    };
    if most(|answer, input| answer.ends_with('?') && !input.ends_with('?'))
        || untabbed.is_none() && most(|answer, input| answer.len() > 2 * input.len())
    {
        doubts.push(
            "the first column counts as the answer, but looks like the input; to change the order, add a header \
             with `input` and `answer`"
                .to_owned(),
        );
    } else if untabbed.is_some()
        && most(|_, input| input.rsplit_once(' ').is_some_and(|(most, _)| most.ends_with('?')))
    {
        doubts.push(
            "the first word counts as the answer, but the last looks like it; write it first".to_owned(),
        );
    }
    doubts
}

/// Plain lines that may be comments as well as questions. A comment is doubtful below the first question, or with a
/// question mark.
pub(super) fn of_comments(text: &str) -> impl Iterator<Item = String> {
    let lines = (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty());
    let (comments, questions): (Vec<_>, Vec<_>) = lines.partition(|(_, line)| is_comment(line));
    let is_below = |number| questions.first().is_some_and(|(first, _)| number > *first);
    let comment = comments.into_iter().find(|(number, line)| is_below(*number) || line.ends_with('?'));
    let comment = comment.map(|(number, _)| {
        format!("line {number} counts as a comment; if it is a question, put a tab after its `#`")
    });
    let signs = questions.into_iter().map(|(number, line)| (number, has_sign(line) && !line.contains('\t')));
    comment.into_iter().chain(of_signs(signs.collect()))
}

/// Whether a line begins as comments do in other formats. A `#` that is a word or a cell of its own does not count.
pub(super) fn has_sign(line: &str) -> bool {
    let line = line.trim_start();
    let is_joined = !line.trim_start_matches('#').starts_with([' ', '\t', ',', ';']);
    line.starts_with('#') && is_joined || line.starts_with("//") || is_fence(line)
}

/// The first question that [has such a sign](has_sign), unless there are several and all have one, as colors do.
pub(super) fn of_signs(questions: Vec<(usize, bool)>) -> Option<String> {
    let is_usual = questions.len() > 1 && questions.iter().all(|(_, has_sign)| *has_sign);
    let (line, _) = questions.into_iter().find(|(_, has_sign)| *has_sign && !is_usual)?;
    Some(format!("line {line} counts as a question; if it is a comment, begin it with `#` and a space"))
}
