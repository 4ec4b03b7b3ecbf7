//! Lays out a table.
//!
//! A table that is too wide for its terminal first gives up its spacing. Then it abbreviates addresses and long
//! texts, and wraps a text in its last column. If that is not enough, it hides columns, and names them in a note.

use super::{WIDTH, display_width, fit, legend, wrap};

/// An abbreviated address keeps this many characters.
const MIN_ADDRESS_WIDTH: usize = 8;
/// A cell of an address column that is shorter than this is an account's name.
const ADDRESS_LENGTH: usize = 40;
/// A text is not abbreviated or wrapped to less than this width.
const MIN_TEXT_WIDTH: usize = 24;
/// A table always shows this many columns: what a row is about, and one fact.
const MIN_COLUMNS: usize = 2;

/// How the cells of a column are aligned and abbreviated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ColumnKind {
    /// Left-aligned, and cut at the end.
    Text,
    /// Right-aligned, and never cut.
    Number,
    /// Left-aligned, and cut in the middle, so that the start and the end stay visible. Names are never cut.
    Address,
}

/// A column of a [`Table`].
pub struct Column {
    kind: ColumnKind,
    /// The title, then one cell for each row.
    cells: Vec<String>,
}

impl Column {
    /// Creates a column. All columns of a table must have the same number of cells.
    pub fn new(kind: ColumnKind, title: &str, mut cells: Vec<String>) -> Column {
        cells.insert(0, title.to_owned());
        Column { kind, cells }
    }

    fn title(&self) -> &str {
        self.cells[0].trim()
    }

    fn cell_widths(&self) -> impl Iterator<Item = usize> {
        self.cells.iter().map(|cell| display_width(cell))
    }
}

/// The contents of a table, and how it may be made narrower.
pub struct Table {
    /// The columns, from left to right.
    pub columns: Vec<Column>,
    /// The spaces before each row.
    pub indent: usize,
    /// The spaces between two columns.
    pub gap: usize,
    /// Whether cells may be abbreviated.
    pub may_cut: bool,
    /// The titles of the least important columns, in the order in which they are hidden. The others follow from the
    /// right.
    pub drop_first: Vec<String>,
}

/// A column while its width is being chosen.
struct SizedColumn<'t> {
    column: &'t Column,
    width: usize,
    min_width: usize,
    /// Whether a long cell continues on the next line, instead of being cut.
    wraps: bool,
    is_hidden: bool,
}

impl Table {
    /// Formats the table for a terminal of this width, or for a pipe. Every line ends with a newline.
    pub fn render(&self, terminal_width: Option<usize>) -> String {
        let max_width = terminal_width.unwrap_or(WIDTH);
        let mut columns = self.measure(terminal_width.is_some());
        let mut indent = self.indent;
        let mut gap = self.gap;
        let mut note = String::new();

        if terminal_width.is_some() {
            self.hide_columns(&mut columns, max_width);
            note = fit(&hidden_note(&columns), max_width);
            columns.retain(|column| !column.is_hidden);

            if total_width(&columns, gap) > max_width {
                gap = 1;
            }
            indent = indent.min(max_width.saturating_sub(total_width(&columns, gap)));
        }

        // Take one character at a time from the widest column that can spare it, addresses before texts.
        while indent + total_width(&columns, gap) > max_width {
            let flexible = columns.iter_mut().filter(|sized| sized.width > sized.min_width);
            match flexible.max_by_key(|sized| (sized.column.kind == ColumnKind::Address, sized.width)) {
                Some(widest) => widest.width -= 1,
                None => break,
            }
        }

        let row_count = self.columns.first().map_or(0, |column| column.cells.len());
        let rows: String = (0..row_count).map(|row| format_row(&columns, row, indent, gap)).collect();
        rows + &legend(note)
    }

    /// Finds the full width and the minimum width of each column.
    fn measure(&self, is_terminal: bool) -> Vec<SizedColumn<'_>> {
        let mut measured = Vec::new();

        for (index, column) in self.columns.iter().enumerate() {
            let width = column.cell_widths().max().unwrap_or(0);
            let wraps = is_terminal && column.kind == ColumnKind::Text && index + 1 == self.columns.len();

            let min_width = match column.kind {
                ColumnKind::Text if wraps => {
                    let words = column.cells.iter().flat_map(|cell| cell.split(' '));
                    words.map(display_width).fold(MIN_TEXT_WIDTH, usize::max)
                }
                ColumnKind::Text if self.may_cut => MIN_TEXT_WIDTH,
                ColumnKind::Address if self.may_cut => {
                    let names = column.cell_widths().filter(|width| *width < ADDRESS_LENGTH);
                    names.fold(MIN_ADDRESS_WIDTH, usize::max)
                }
                _ => width,
            };

            measured.push(SizedColumn {
                column,
                width,
                min_width: min_width.min(width),
                wraps,
                is_hidden: false,
            });
        }
        measured
    }

    /// Hides the least important columns, until the others can fit.
    fn hide_columns(&self, columns: &mut [SizedColumn<'_>], max_width: usize) {
        let position = |title: &String| self.columns.iter().position(|column| column.title() == title);
        let order = self.drop_first.iter().filter_map(position).chain((0..columns.len()).rev());

        for index in order {
            let shown = Vec::from_iter(columns.iter().filter(|column| !column.is_hidden));
            let cells: usize = shown.iter().map(|column| column.min_width).sum();
            let gaps = shown.len().saturating_sub(1);
            if shown.len() <= MIN_COLUMNS || cells + gaps <= max_width {
                return;
            }
            columns[index].is_hidden = true;
        }
    }
}

fn total_width(columns: &[SizedColumn<'_>], gap: usize) -> usize {
    let cells: usize = columns.iter().map(|column| column.width).sum();
    cells + gap * columns.len().saturating_sub(1)
}

/// The line that names the hidden columns; empty if there are none.
fn hidden_note(columns: &[SizedColumn<'_>]) -> String {
    let hidden = columns.iter().filter(|sized| sized.is_hidden).map(|sized| sized.column.title());
    let titles = Vec::from_iter(hidden.map(|title| if title.is_empty() { "notes" } else { title }));
    if titles.is_empty() {
        return String::new();
    }
    format!("(Widen the window or pipe to cat to see {}.)\n", titles.join(", "))
}

/// Formats one row. Row 0 has the titles.
fn format_row(columns: &[SizedColumn<'_>], row: usize, indent: usize, gap: usize) -> String {
    let mut line = " ".repeat(indent);

    for &SizedColumn { column, width, wraps, .. } in columns {
        if wraps {
            let start = display_width(&line);
            line = wrap(&line, start, &column.cells[row], start + width).join("\n");
            break;
        }

        let cell = shorten(&column.cells[row], width, column.kind == ColumnKind::Address);
        let padding = " ".repeat(width.saturating_sub(display_width(&cell)));
        if column.kind == ColumnKind::Number {
            line.extend([padding, cell]);
        } else {
            line.extend([cell, padding]);
        }
        line += &" ".repeat(gap);
    }
    format!("{}\n", line.trim_end())
}

/// Shortens a text to `width` columns. Cuts out the middle if `both_ends` is set, and otherwise cuts off the end.
pub fn shorten(text: &str, width: usize, both_ends: bool) -> String {
    if display_width(text) <= width {
        return text.to_owned();
    }

    let kept = width.saturating_sub(1);
    let tail_width = if both_ends { kept / 2 } else { 0 };
    let head = take_columns(text.chars(), kept - tail_width);
    let tail: String = take_columns(text.chars().rev(), tail_width).chars().rev().collect();
    format!("{head}…{tail}")
}

/// Takes as many characters as fit into `width` columns.
fn take_columns(characters: impl Iterator<Item = char>, width: usize) -> String {
    let mut used = 0;
    let fitting = characters.take_while(|character| {
        used += display_width(&character.to_string());
        used <= width
    });
    fitting.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn example() -> Table {
        let column = |kind, title, cell: &str| Column::new(kind, title, vec![cell.to_owned()]);
        let columns = vec![
            column(ColumnKind::Text, "NAME", "漢字"),
            column(ColumnKind::Number, "STAKE", "1,000.0000"),
            column(ColumnKind::Number, "UID", "7"),
            column(ColumnKind::Text, "WHY", "it gave no answer before the time limit"),
        ];
        Table { columns, indent: 2, gap: 2, may_cut: true, drop_first: vec!["STAKE".to_owned()] }
    }

    #[test]
    fn a_narrow_table_wraps_its_last_column_and_names_what_it_hides() {
        let expected = [
            "NAME UID WHY",
            "漢字   7 it gave no answer before the",
            "         time limit",
            "(Widen the window or pipe to cat to see",
            "STAKE.)",
        ];
        assert_eq!(Vec::from_iter(example().render(Some(40)).lines()), expected);
    }

    #[test]
    fn a_table_fits_every_width_that_has_room_for_two_columns() {
        for width in 0..120 {
            let text = example().render(Some(width));
            assert!(text.lines().all(|line| display_width(line) <= width.max(8)), "{width}:\n{text}");
        }
    }

    #[test]
    fn a_pipe_gets_all_columns() {
        let columns = (0..40).map(|_| Column::new(ColumnKind::Number, "TITLE", Vec::new())).collect();
        let text = Table { columns, ..example() }.render(None);
        assert_eq!(Vec::from_iter(text.split_whitespace()), ["TITLE"; 40]);
    }
}
