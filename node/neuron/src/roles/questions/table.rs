//! Questions in a table whose cells are separated by tabs, semicolons, commas or vertical bars.
//!
//! `Reading::convert` first calls `separator`, which decides whether the text is a table at all. If it is, `read`
//! converts the rows. Each of them parses the text anew with `all_rows`. They get the text with its comments, because a
//! line that looks like a comment may be inside a quoted cell.
//!
//! A header names the column of the answers and that of the inputs. Without a header, the answer is in the first column
//! and the input in the second. The questions of the subnet `text` have no answers; there only a header makes a text a
//! table.

use super::{Form, Lines, Reading, doubts, names};
use csv::{ReaderBuilder, StringRecord};
use taonet_subnets::neurons::beliefs::questions::is_comment;

/// The separators. Of two that fit equally well, the later one is taken, because it is rarer in text.
const SEPARATORS: [char; 3] = [',', ';', '\t'];

/// A separator that only a header can show.
const BAR: char = '|';

/// How many rows with several cells, such as a title with a comma, may stand above the header. More are probably
/// questions.
const MAX_WIDE_TITLES: usize = 5;

/// The form of a file is judged by this many of its first rows.
const SAMPLE: usize = 100;

/// A row of a table, as the `csv` crate has parsed it, with facts about how it was written.
struct Row {
    /// The line in which the row begins.
    line: usize,
    cells: StringRecord,
    /// Whether every cell that begins with a quote also ends with one.
    is_well_quoted: bool,
    /// Whether the row is written like a comment. It may still be a header such as `# id,input,answer`.
    is_like_comment: bool,
    /// Whether it begins with the sign of a comment, outside quotes.
    has_comment_sign: bool,
}

impl Row {
    /// The number of cells, without the empty ones at the end.
    fn width(&self) -> usize {
        self.cells.len() - self.cells.iter().rev().take_while(|cell| cell.trim().is_empty()).count()
    }

    /// The text of a cell. The `csv` crate keeps the quotes of a cell that begins with a space, so remove them here.
    fn cell(&self, index: usize) -> &str {
        let cell = self.cells.get(index).unwrap_or_default();
        let quoted = cell.strip_prefix(" \"").and_then(|rest| rest.trim_end().strip_suffix('"'));
        quoted.filter(|inner| !inner.contains('"')).unwrap_or(cell)
    }

    fn texts(&self) -> Vec<&str> {
        (0..self.cells.len()).map(|index| self.cell(index)).collect()
    }

    /// The columns of the answers and of the inputs, if this row names them. Sentences have no answers.
    fn columns(&self, are_sentences: bool) -> Option<(usize, usize)> {
        let cells = self.texts();
        if are_sentences { names::input(&cells).map(|input| (input, input)) } else { names::columns(&cells) }
    }

    /// Whether this row is a comment. A spreadsheet adds quotes and empty cells to a comment when it saves the file,
    /// so a row with a single cell is also judged by that cell.
    fn is_comment(&self) -> bool {
        // Prose, as in `# id, input, answer`, has spaces after its commas.
        let is_header = self.columns(false).is_some() && !self.cell(1).starts_with(' ');
        self.is_like_comment && !is_header || self.width() == 1 && is_comment(self.cell(0))
    }

    /// Whether this row seems to be a header: it has only single words, one of which is the name of a column.
    fn is_like_header(&self) -> bool {
        let is_word = |cell: &str| cell.trim().chars().all(|c| c.is_alphabetic() || c == '_');
        let cells = Vec::from_iter(&self.cells);
        self.cells.iter().all(is_word) && names::answer(&cells).or(names::input(&cells)).is_some()
    }

    /// Whether this row is a line like `|---|---|`, which Markdown puts below a header.
    fn is_rule(&self) -> bool {
        self.cells.iter().all(|cell| cell.chars().all(|c| "-: ".contains(c)))
    }
}

/// The rows that are neither empty nor comments. The line `sep=;`, which tells Excel the separator, is left out.
fn rows(text: &str, separator: char, quoting: bool) -> impl Iterator<Item = Row> {
    let filled = all_rows(text, separator, quoting).filter(|row| row.width() > 0 && !row.is_comment());
    filled.skip_while(|row| row.width() == 1 && row.cell(0) == "sep=")
}

/// Remarks on the first comment that has the cells of a question, and on the first question that looks like a comment.
fn doubtful_comments(text: &str, separator: char) -> impl Iterator<Item = String> {
    let comment = all_rows(text, separator, true).find(|row| row.is_comment() && row.width() > 1);
    let comment = comment.map(|Row { line, .. }| {
        format!("line {line} is read as a comment; if it is a question, put its first cell in double quotes")
    });

    let questions = rows(text, separator, true).filter(|row| row.width() > 1 && row.columns(false).is_none());
    let signs = questions.map(|row| (row.line, row.has_comment_sign));
    comment.into_iter().chain(doubts::of_comment_signs(signs.collect()))
}

/// Parses every row. With `quoting`, double quotes can enclose a cell; without it they are ordinary characters.
fn all_rows(text: &str, separator: char, quoting: bool) -> impl Iterator<Item = Row> {
    let mut builder = ReaderBuilder::new();
    builder.delimiter(separator as u8).quoting(quoting).has_headers(false).flexible(true);
    let mut reader = builder.from_reader(text.as_bytes());
    let mut start = 0;
    let mut next_line = 1;

    std::iter::from_fn(move || {
        let mut cells = StringRecord::new();
        // Reading cannot fail: the text is UTF-8, and rows may differ in length.
        reader.read_record(&mut cells).ok().filter(|is_read| *is_read)?;

        // Find the row's source text and line number. The reader skips empty lines before a row.
        let end = reader.position().byte() as usize;
        let read = text.get(start..end).unwrap_or_default();
        let written = read.trim_start_matches(['\r', '\n']);
        let line = next_line + read[..read.len() - written.len()].matches('\n').count();
        start = end;
        next_line += read.matches('\n').count();

        let is_well_quoted = !quoting || is_well_quoted(written, &cells);
        // A comment is one line. If a quote in it swallows the next ones, the row must be reported.
        let is_like_comment = is_comment(written) && !written.trim_end().contains('\n');
        Some(Row {
            line,
            cells,
            is_well_quoted,
            is_like_comment,
            has_comment_sign: doubts::has_comment_sign(written),
        })
    })
}

/// Whether every quote in a row is closed. The `csv` crate accepts any text, even one in which an open quote swallows
/// all later lines. So compare the cells that it has read with what was written.
fn is_well_quoted(mut written: &str, cells: &StringRecord) -> bool {
    cells.iter().all(|cell| {
        let rest = if written.starts_with('"') {
            written.strip_prefix(format!("\"{}\"", cell.replace('"', "\"\"")).as_str())
        } else {
            written.strip_prefix(cell)
        };
        // Skip the separator after the cell.
        written = rest.and_then(|rest| rest.get(1..)).unwrap_or_default();
        rest.is_some()
    })
}

/// The row that names the columns. Titles may stand above it; in a copy, only those with a single cell.
fn header(text: &str, separator: char, reading: Reading<'_>) -> Option<Row> {
    let mut sample = rows(text, separator, true).take(SAMPLE);
    let is_header = |row: &Row| row.columns(reading.are_sentences()).is_some();

    // In a file of plain sentences, any line can have commas.
    if reading.are_sentences() && !["csv", "tsv"].contains(&&*reading.extension()) {
        return sample.next().filter(is_header);
    }

    let titles = if reading.is_copy { 0 } else { MAX_WIDE_TITLES };
    sample.filter(|row| row.width() > 1).take(titles + 1).find(is_header)
}

/// Remarks on the rows above the header that could be questions too.
fn doubtful_titles(text: &str, separator: char, header: &Row) -> Option<String> {
    let mut above = rows(text, separator, true).take_while(|row| row.line < header.line);
    let Row { line, .. } = above.find(|row| row.width() > 1)?;
    Some(format!(
        "the header is in line {}, so all above it is read as a title; if line {line} is a question, move it below",
        header.line
    ))
}

/// The separator of a table; `None` if the text is no table. The checks go from the most certain sign to the weakest,
/// and the first that applies decides.
pub(super) fn separator(text: &str, reading: Reading<'_>) -> Option<char> {
    // A header shows the separator for certain. Later rows are text, in which another separator may seem to give one.
    let with_header = |separator: char| {
        let header = header(text, separator, reading).filter(|row| row.width() > 1)?;
        Some((header.line, separator))
    };
    let headers = SEPARATORS.into_iter().chain([BAR]).filter_map(with_header);
    if let Some((_, separator)) = headers.min_by_key(|(line, _)| *line) {
        return Some(separator);
    }

    if reading.are_sentences() {
        return None;
    }

    // Without a header, judge each separator by the number of lines in which it ends the first cell, and by the number
    // of rows that it splits.
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !is_comment(line));
    let lines: Vec<&str> = lines.take(SAMPLE).collect();
    let first_cells = |separator: char| lines.iter().filter(|line| ends_first_cell(line, separator)).count();
    let widths =
        |separator| rows(text, separator, true).take(SAMPLE).map(|row| row.width()).collect::<Vec<_>>();
    let split_rows = |separator| widths(separator).into_iter().filter(|width| *width > 1).count();

    // A `.csv` file is a table if the best separator splits at least half of its rows.
    let extension = reading.extension();
    let best =
        SEPARATORS.into_iter().max_by_key(|separator| (split_rows(*separator), first_cells(*separator)))?;
    if extension == "csv" && split_rows(best) > 0 && 2 * split_rows(best) >= widths(best).len() {
        return Some(best);
    }

    // Plain lines may have tabs too. They are a table only in a `.tsv` file, or if their cells are quoted.
    if lines.iter().any(|line| line.contains('\t')) {
        let is_quoted = lines.iter().all(|line| line.starts_with('"') && line.contains("\"\t"));
        return (extension == "tsv" || is_quoted).then_some('\t');
    }

    // Anything else is a table if a comma or a semicolon ends the first cell of most lines, or of some lines while all
    // rows have two cells.
    let best = [',', ';'].into_iter().max_by_key(|separator| first_cells(*separator))?;
    let has_two_columns = widths(best).into_iter().all(|width| width == 2);
    let is_table = 2 * first_cells(best) > lines.len() || first_cells(best) > 0 && has_two_columns;
    is_table.then_some(best)
}

/// Whether the separator follows a quoted cell, or is in the first word of a line. `1,000 grams` is a number.
fn ends_first_cell(line: &str, separator: char) -> bool {
    let word = line.split(' ').next().unwrap_or_default();
    let is_digit = |c: char| c.is_ascii_digit();
    let is_outside_number =
        |(before, after): (&str, &str)| !before.ends_with(is_digit) || !after.starts_with(is_digit);

    let after_quotes = line.strip_prefix('"').and_then(|rest| rest.split_once('"'));
    after_quotes.is_some_and(|(_, rest)| rest.starts_with(separator))
        || word.split_once(separator).is_some_and(|parts| word == line || is_outside_number(parts))
}

/// Adds the questions of a table to `lines`.
pub(super) fn read(
    text: &str,
    separator: char,
    reading: Reading<'_>,
    lines: &mut Lines,
) -> Result<Form, String> {
    // Spreadsheets quote the cells between tabs or bars, but most programs do not.
    let quoting =
        !['\t', BAR].contains(&separator) || rows(text, separator, true).all(|row| row.is_well_quoted);
    let header = header(text, separator, reading);
    let columns = header.as_ref().and_then(|header| header.columns(reading.are_sentences()));
    if let Some(header) = header.as_ref().filter(|_| !reading.is_copy) {
        names::check_unique(&header.texts(), reading.are_sentences())
            .map_err(|cause| format!("line {}: {cause}", header.line))?;
    }

    // Skip the titles above the header, the header itself, and repetitions of it.
    let is_question = |row: &Row| {
        let is_below = header.as_ref().is_none_or(|top| row.line > top.line && row.cells != top.cells);
        is_below && !(separator == BAR && row.is_rule())
    };
    for (index, row) in rows(text, separator, quoting).filter(is_question).enumerate() {
        let line = row.line;
        let width = row.width();
        let allowed = header.as_ref().map_or(2, |header| header.cells.len());

        // An open quote swallows the rows after it, so they cannot be counted.
        if !row.is_well_quoted {
            return Err(format!(
                "line {line}: a cell begins with a quote, but does not end with one; escape a quote inside a cell as \
                 \"\""
            ));
        }

        if index == 0 && header.is_none() && row.is_like_header() {
            let answers = names::ANSWERS.join(", ");
            let inputs = names::INPUTS.join(", ");
            return Err(format!(
                "line {line}: a header needs an answer column ({answers}) and an input column ({inputs})"
            ));
        }

        if header.is_none() && separator == '\t' && width != 2 {
            // Keep the row as a plain line, which is later split at its first tab or word.
            lines.add_line(line, &row.cells.iter().collect::<Vec<_>>().join("\t"));
        } else if width > allowed {
            let cause = format!(
                "expected {allowed} cells; put double quotes around text that contains {separator:?}, or add a header \
                 that names every column, including `answer` and `input`"
            );
            lines.unfit.add(line, cause);
        } else {
            let (answer, input) = columns.unwrap_or((0, 1));
            lines.add(line, row.cell(answer), row.cell(input));
        }
    }

    let titles = header.as_ref().and_then(|header| doubtful_titles(text, separator, header));
    Ok(Form {
        name: if separator == '\t' { "TSV" } else { "CSV" },
        separator: Some(separator),
        has_names: header.is_some(),
        doubts: titles.into_iter().chain(doubtful_comments(text, separator)).collect(),
    })
}
