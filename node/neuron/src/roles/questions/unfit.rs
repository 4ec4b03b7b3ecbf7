//! Collects the rows that cannot be questions, so that one message counts them all and says how to use the others.

use super::Refusal;
use std::{collections::BTreeMap, fs, path::Path};
use taonet_support::text::quoted;

/// A message names this many causes, and this many lines for each.
const LISTED: usize = 4;

/// A longer list of lines makes a command that is too long to paste.
const MAX_LINES_IN_COMMAND: usize = 500;

/// The line in which each such row begins, and why the row does not fit.
#[derive(Default)]
pub(super) struct Unfit(BTreeMap<usize, String>);

impl Unfit {
    pub(super) fn add(&mut self, line: usize, cause: impl Into<String>) {
        self.0.insert(line, cause.into());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Fails unless all rows fit. `fitting` has the first lines of the other rows, in order, and `text` is the content
    /// of `file`.
    pub(super) fn check(&self, fitting: &[usize], text: &str, file: &Path) -> Result<(), Refusal> {
        let sentence = match self.0.len() {
            0 => return Ok(()),
            1 => self.causes(),
            count => format!("{count} of {} rows do not fit: {}", count + fitting.len(), self.causes()),
        };
        if fitting.is_empty() {
            return Err(sentence.into());
        }

        let these = if self.0.len() == 1 { "this row" } else { "these rows" };
        let mut remedy = format!("Correct or remove {these}.");
        if has_same_lines(file, text) && self.0.len() <= MAX_LINES_IN_COMMAND {
            let copy =
                file.with_file_name(format!("fitting-{}", file.file_name().unwrap_or_default().display()));
            let script = self.deletions(fitting, text.lines().count());
            let [file, copy] = [file, &copy].map(|path| quoted(&path.to_string_lossy()));
            remedy += &format!(
                " To go on with the other {}, use the file that this command writes: \
                 `sed -e '{script}' {file} > {copy}`",
                fitting.len()
            );
        }
        Err(Refusal { sentence, remedy })
    }

    /// The first causes, each behind its first lines.
    fn causes(&self) -> String {
        let mut lines_of = BTreeMap::<&str, Vec<usize>>::new();
        for (line, cause) in &self.0 {
            lines_of.entry(cause).or_default().push(*line);
        }
        let mut causes = Vec::from_iter(lines_of);
        causes.sort_by_key(|(_, lines)| lines[0]);

        let mut parts = Vec::new();
        for (cause, lines) in causes.iter().take(LISTED) {
            let word = if lines.len() == 1 { "line" } else { "lines" };
            let listed = Vec::from_iter(lines.iter().take(LISTED).map(usize::to_string)).join(", ");
            let more = if lines.len() > LISTED {
                format!(" and {} more", lines.len() - LISTED)
            } else {
                String::new()
            };
            parts.push(format!("{word} {listed}{more}: {cause}"));
        }
        if causes.len() > LISTED {
            parts.push("and others".to_owned());
        }
        parts.join("; ")
    }

    /// A script for `sed` that deletes the rows. A row of a table may have several lines, so it lasts until the next.
    fn deletions(&self, fitting: &[usize], last_line: usize) -> String {
        let mut ranges = Vec::<(usize, usize)>::new();
        for &first in self.0.keys() {
            let next_fitting = fitting.get(fitting.partition_point(|line| *line < first));
            let last = next_fitting.map_or(last_line, |next| next - 1);
            if ranges.last().is_none_or(|(_, end)| *end < first) {
                ranges.push((first, last));
            }
        }

        let deletion =
            |(first, last)| if first == last { format!("{first}d") } else { format!("{first},{last}d") };
        Vec::from_iter(ranges.into_iter().map(deletion)).join(";")
    }
}

/// Whether `sed` finds the lines of `text` in its file. It does not in UTF-16, or if lines end with a carriage return.
fn has_same_lines(file: &Path, text: &str) -> bool {
    let is_same = |stored: String| !stored.contains('\0') && stored.lines().count() == text.lines().count();
    file.is_file() && fs::read_to_string(file).is_ok_and(is_same)
}
