//! The names of the columns in a header, and of the keys in JSON.
//!
//! Case does not matter, and a name may end in an `s`. `q` and `a` count only together, and not beside `b`, where `a`
//! is the first option of a multiple-choice question.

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

fn named(cells: &[&str], names: &[&str]) -> Option<usize> {
    let singular = names.iter().find_map(|name| position(cells, name));
    singular.or_else(|| names.iter().find_map(|name| cells.iter().position(|cell| is_plural(cell, name))))
}

fn is_plural(cell: &str, name: &str) -> bool {
    cell.trim().strip_suffix(['s', 'S']).is_some_and(|singular| singular.eq_ignore_ascii_case(name))
}

/// The indexes of `a` and of `q`.
fn letters(cells: &[&str]) -> Option<(usize, usize)> {
    position(cells, "a").zip(position(cells, "q")).filter(|_| position(cells, "b").is_none())
}

fn position(cells: &[&str], name: &str) -> Option<usize> {
    cells.iter().position(|cell| cell.trim().eq_ignore_ascii_case(name))
}
