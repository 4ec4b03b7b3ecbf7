//! The names of the columns in a header, and of the keys in JSON.
//!
//! Case does not matter, and a name may end in an `s` or a colon. `q` and `a` count only together, and not beside `b`,
//! where `a` is the first option of a multiple-choice question.

/// The names of the column with the answers, in the order in which they are tried.
pub(super) const ANSWERS: [&str; 9] =
    ["answer", "label", "truth", "target", "expected", "output", "completion", "response", "class"];

/// The names of the column with the inputs.
pub(super) const INPUTS: [&str; 6] = ["input", "question", "prompt", "query", "text", "sentence"];

/// The index of the cell that names the answers.
pub(super) fn answer(cells: &[&str]) -> Option<usize> {
    named(cells, &ANSWERS).or_else(|| Some(letters(cells)?.0))
}

/// The index of the cell that names the inputs.
pub(super) fn input(cells: &[&str]) -> Option<usize> {
    named(cells, &INPUTS).or_else(|| Some(letters(cells)?.1))
}

/// The indexes of the answers and of the inputs, if the cells name both.
pub(super) fn columns(cells: &[&str]) -> Option<(usize, usize)> {
    answer(cells).zip(input(cells))
}

/// Refuses cells of which several could name the answers, or the inputs. `answer` and `input` settle that.
pub(super) fn check_unique(cells: &[&str], are_sentences: bool) -> Result<(), String> {
    let answers = (!are_sentences).then_some(&ANSWERS[..]);
    for names in answers.into_iter().chain([&INPUTS[..]]) {
        let role = names[0];
        let fitting = Vec::from_iter(cells.iter().filter(|cell| named(&[cell], names).is_some()));
        if let [first, second, ..] = fitting[..]
            && named(cells, &[role]).is_none()
        {
            return Err(format!(
                "{first:?} and {second:?} could both be the {role}; rename the right one to `{role}`"
            ));
        }
    }
    Ok(())
}

fn named(cells: &[&str], names: &[&str]) -> Option<usize> {
    let singular = names.iter().find_map(|name| position(cells, name));
    singular.or_else(|| names.iter().find_map(|name| cells.iter().position(|cell| is_plural(cell, name))))
}

fn is_plural(cell: &str, name: &str) -> bool {
    bare(cell).strip_suffix(['s', 'S']).is_some_and(|singular| singular.eq_ignore_ascii_case(name))
}

/// The indexes of `a` and of `q`.
fn letters(cells: &[&str]) -> Option<(usize, usize)> {
    position(cells, "a").zip(position(cells, "q")).filter(|_| position(cells, "b").is_none())
}

fn position(cells: &[&str], name: &str) -> Option<usize> {
    cells.iter().position(|cell| bare(cell).eq_ignore_ascii_case(name))
}

fn bare(cell: &str) -> &str {
    cell.trim().trim_end_matches(':')
}
