//! Reads a validator's own questions as people save them: as lines of `ANSWER INPUT`, TSV, CSV or JSON Lines.
//!
//! Every form becomes the text that [`taonet_subnets::neurons::beliefs::questions`] describes, in which each question
//! keeps the number of its line. The first of these rules that fits decides the form:
//! 1. If a line is a JSON object, the file is JSON Lines.
//! 2. A header names the columns ([`ANSWERS`], [`INPUTS`]), and shows the separator. Other columns are ignored.
//! 3. On the subnet `text`, each line is a sentence.
//! 4. A file that ends in `.csv` or `.tsv` is a table with the answer in its first column.
//! 5. So is a file without tabs whose lines have a comma or a semicolon in their first word, outside a number.
//! 6. Anything else is `ANSWER INPUT`, and stays as it is.
//!
//! Comments ([`is_comment`]) have no part in that decision, and become empty lines. If a line could also mean
//! something else, for example a header or a comment, the result has a remark that tells the user so.
//!
//! The validator and the reader of network files call `Questions::read`; the decision is made in `read_any_form`. The
//! converted text has `ANSWER<tab>INPUT` or `ANSWER INPUT` in each line, and `pairs` (in the crate `subnets`) splits
//! it. `table` recognizes and converts CSV and TSV. `doubts` only writes remarks, and never changes how a line is read.
//! The text of a network file's questions is read a second time, so converted text must keep its meaning when it is
//! read again.

mod doubts;
mod table;
#[cfg(test)]
mod tests;

use serde::de::IgnoredAny;
use serde_json::{Map, Value};
use std::{collections::BTreeSet, path::Path};
use taonet_subnets::neurons::beliefs::questions::{LINE_BREAK, is_comment, pairs};

/// The maximum number of lines in a file of questions, or of words for the subnet `text`, where each word can become a
/// question.
const MAX_QUESTIONS_IN_FILE: usize = 1_000_000;

/// The names of the column with the answers, in the order in which they are tried. Case does not matter.
pub const ANSWERS: [&str; 9] =
    ["answer", "label", "truth", "target", "expected", "output", "completion", "response", "class"];

/// The names of the column with the inputs.
pub const INPUTS: [&str; 6] = ["input", "question", "prompt", "query", "text", "sentence"];

/// The subnet whose questions are sentences, without answers.
const SENTENCES: &str = "text";

/// Questions that have been read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Questions {
    /// The text for [`AnyTask::of_subnet`](taonet_subnets::neurons::registry::AnyTask::of_subnet).
    pub text: String,
    /// How many questions there are, in which form, and the first of them.
    pub summary: String,
    /// Another meaning that the file may have, and how to choose it.
    pub remark: Option<String>,
}

impl Questions {
    /// Reads the questions of the subnet with this name. Of `file`, only the extension matters.
    ///
    /// # Errors
    /// A message that says what is wrong. It begins with the line number if the fault is in one line.
    pub fn read(text: &str, file: &Path, subnet: &str) -> Result<Questions, String> {
        let text = text.trim_start_matches('\u{feff}');
        let read_any_form = |text: &str| Questions::read_any_form(text, file, subnet == SENTENCES);
        let read = read_any_form(text);

        // Text that was copied from a chat or a README may still have its Markdown code fences.
        let Some(number) = stray_fence(text, read.as_ref().err(), read_any_form) else { return read };
        let sentence = format!("line {number}: this line is a Markdown code fence; remove both fences");
        match read {
            Ok(questions) => Ok(Questions { remark: Some(sentence), ..questions }),
            Err(_) => Err(sentence),
        }
    }

    /// Detects the form of the text by the rules in the module comment, and converts it. `are_sentences` is true for
    /// the subnet `text`, whose questions have no answers.
    fn read_any_form(text: &str, file: &Path, are_sentences: bool) -> Result<Questions, String> {
        let words = if are_sentences { text.split_whitespace().count() } else { 0 };
        for (count, what) in [(text.lines().count(), "lines"), (words, "words")] {
            if count > MAX_QUESTIONS_IN_FILE {
                return Err(format!("it has {count} {what}, but the limit is {MAX_QUESTIONS_IN_FILE}"));
            }
        }

        // In a table, a line that looks like a comment may be part of a quoted cell. So a table is read from the
        // whole text.
        let whole = text;
        let text = &without_comments(text);
        if text.trim_start().starts_with('[') && serde_json::from_str::<IgnoredAny>(text).is_ok() {
            return Err("the file is a JSON array; use one object per line (convert it with `jq -c '.[]'`)"
                .to_owned());
        }

        let extension = file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        let is_json =
            ["json", "jsonl", "ndjson"].contains(&&*extension) && text.trim_start().starts_with('{');
        let mut lines = Lines { text: String::new(), ended: 0, are_sentences };
        let mut doubts = Vec::new();
        // These two flags only select remarks. Without column names, the columns may be split or ordered wrongly.
        // With `may_have_header`, the first question may really be a header with unknown names.
        let mut has_column_names = true;
        let mut may_have_header = false;

        // Convert the text, and note what is ambiguous about it.
        let form = if is_json || text.lines().any(|line| line.starts_with('{') && object(line).is_ok()) {
            lines.add_json(text)?;
            "JSON Lines"
        } else if let Some(separator) = table::separator(whole, &extension, are_sentences) {
            has_column_names = table::read(whole, separator, &mut lines)?;
            may_have_header = !has_column_names;
            doubts.extend(table::doubtful_comments(whole, separator));
            if separator == '\t' { "TSV" } else { "CSV" }
        } else {
            lines.text = without_header(text, are_sentences);
            has_column_names = false;
            // The questions of a network file are read twice. By then, their header is an empty line.
            may_have_header = lines.text == *text && !whole.starts_with('\n');
            doubts.extend(doubts::of_comments(whole));
            if extension == "csv" && !are_sentences {
                doubts.push(
                    "the file has no columns, so the first word of each line is read as its answer".into(),
                );
            }
            if text.contains('\t') { "TSV" } else { "plain lines" }
        };

        let summary = lines.summary(form)?;
        if !are_sentences {
            // Some ambiguities show only in the converted pairs of answer and input.
            let all = pairs(&lines.text).unwrap_or_default();
            if !has_column_names {
                doubts.extend(doubts::of_columns(&lines.text, &all));
            }
            doubts.extend(doubts::of_header(&all, may_have_header));
        }

        Ok(Questions {
            remark: (!doubts.is_empty()).then(|| doubts.join(". Also, ")),
            text: lines.text,
            summary,
        })
    }
}

/// The number of a line that is a Markdown code fence around the questions. A quoted question may have fences of its
/// own. So a fence counts only at the start of the text, or if it is the first or the last one and has caused `error`.
fn stray_fence(
    text: &str,
    error: Option<&String>,
    read: impl Fn(&str) -> Result<Questions, String>,
) -> Option<usize> {
    let start = text.lines().take_while(|line| line.trim().is_empty()).count() + 1;
    // A fence has caused the error if reading the text without that line gives another result.
    let is_cause = |fence: usize| {
        let others = (1..).zip(text.lines()).map(|(number, line)| if number == fence { "" } else { line });
        error.is_some() && read(&(Vec::from_iter(others).join("\n") + "\n")).as_ref().err() != error
    };

    // A line with a quote may end a quoted question.
    let fences = || (1..).zip(text.lines()).filter(|(_, line)| is_fence(line) && !line.contains('"'));
    let outer = fences().next().into_iter().chain(fences().last());
    outer.map(|(number, _)| number).find(|&number| number == start || is_cause(number))
}

fn is_fence(line: &str) -> bool {
    ["```", "~~~"].iter().any(|fence| line.trim_start().starts_with(fence))
}

fn without_comments(text: &str) -> String {
    let emptied = text.split('\n').map(|line| if is_comment(line) { "" } else { line });
    emptied.collect::<Vec<_>>().join("\n")
}

/// Empties a first line such as `ANSWER INPUT`.
fn without_header(text: &str, are_sentences: bool) -> String {
    let first = text.trim_start().lines().next().unwrap_or_default();
    let is_header = matches!(first.split_whitespace().collect::<Vec<_>>()[..], [answer, input]
        if column([answer], &ANSWERS).is_some() && column([input], &INPUTS).is_some());
    if is_header && !are_sentences { text.replacen(first, "", 1) } else { text.to_owned() }
}

/// The index of the cell that equals one of `names`, ignoring case. Earlier names are preferred.
fn column<'c>(cells: impl IntoIterator<Item = &'c str> + Clone, names: &[&str]) -> Option<usize> {
    names
        .iter()
        .find_map(|name| cells.clone().into_iter().position(|cell| cell.trim().eq_ignore_ascii_case(name)))
}

fn object(line: &str) -> serde_json::Result<Map<String, Value>> {
    serde_json::from_str(line)
}

/// The converted text that is being built. Each question stays on the line number that it has in the file.
struct Lines {
    text: String,
    /// The number of line ends in `text`.
    ended: usize,
    are_sentences: bool,
}

impl Lines {
    /// Adds the line with this number, after as many empty lines as needed. Line breaks inside it are escaped.
    fn add_line(&mut self, number: usize, line: &str) {
        self.text += &"\n".repeat(number.saturating_sub(self.ended + 1));
        self.text += &line.replace("\r\n", "\n").replace('\n', LINE_BREAK);
        self.text.push('\n');
        self.ended = number;
    }

    /// Checks one question, and adds it as `ANSWER<tab>INPUT`, or as a bare sentence.
    fn add(&mut self, number: usize, answer: &str, input: &str) -> Result<(), String> {
        match (answer.trim(), input.trim()) {
            (_, "") => return Err(format!("line {number}: the input is missing")),
            // The tab keeps the sentence from becoming a comment.
            (_, sentence) if self.are_sentences && is_comment(sentence) => {
                self.add_line(number, &sentence.replacen(char::is_whitespace, "\t", 1));
            }
            (_, sentence) if self.are_sentences => self.add_line(number, sentence),
            ("", _) => return Err(format!("line {number}: the answer is missing")),
            (answer, _) if answer.contains('\t') => {
                return Err(format!("line {number}: the answer contains a tab"));
            }
            (answer, input) => self.add_line(number, &format!("{answer}\t{input}")),
        }
        Ok(())
    }

    /// Adds the questions of a text in JSON Lines.
    fn add_json(&mut self, text: &str) -> Result<(), String> {
        for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()) {
            let fields = object(line).map_err(|error| {
                format!("line {number}, column {}: expected one JSON object per line", error.column())
            })?;

            let field = |names: &[&str], is_answer: bool| {
                let at = column(fields.keys().map(String::as_str).collect::<Vec<_>>(), names);
                match at.and_then(|at| fields.values().nth(at)) {
                    None => Err(format!("line {number}: expected one of the keys {}", names.join(", "))),
                    Some(Value::String(text)) => Ok(text.clone()),
                    Some(Value::Null) => Ok(String::new()),
                    Some(Value::Array(_) | Value::Object(_)) if is_answer => {
                        Err(format!("line {number}: expected one answer, as text or a number"))
                    }
                    Some(other) => Ok(other.to_string()),
                }
            };

            let answer = if self.are_sentences { String::new() } else { field(&ANSWERS, true)? };
            self.add(number, &answer, &field(&INPUTS, false)?)?;
        }
        Ok(())
    }

    /// Describes the questions for the user. Fails if there are none, or if a line is invalid.
    fn summary(&self, form: &str) -> Result<String, String> {
        let none = || "it has no questions".to_owned();
        if self.are_sentences {
            let mut sentences = self.text.lines().map(str::trim).filter(|line| !line.is_empty());
            let first = sentences.next().ok_or_else(none)?;
            return Ok(format!("{} sentences ({form}); the first is {first:?}", sentences.count() + 1));
        }

        let all = pairs(&self.text).map_err(|error| error.to_string())?;
        let (_, answer, input) = all.first().ok_or_else(none)?;
        let answers: BTreeSet<&str> = all.iter().map(|(_, answer, _)| *answer).collect();
        Ok(format!(
            "{} questions with {} different answers ({form}); the first has the answer {answer:?} and the input \
             {input:?}",
            all.len(),
            answers.len()
        ))
    }
}
