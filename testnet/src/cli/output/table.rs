//! Lays out results: as a table, or with a label on each line.

use super::{length, printable, shorten, wrap};
use crate::{cli::input::names::Names, screen::WIDTH};
use serde_json::{Map, Value};
use std::fmt::{self, Display};

/// How the cells of a column are aligned and shortened.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ColumnKind {
    /// Left-aligned, and cut at the end.
    Text,
    /// Right-aligned, and never cut.
    Number,
    /// Left-aligned, and cut in the middle, so that the start and the end stay visible.
    Address,
}

struct Column {
    kind: ColumnKind,
    /// The title, then one cell for each row.
    cells: Vec<String>,
}

impl Column {
    /// The minimum width of an address column. An address keeps at least eight characters. A cell with fewer than 40
    /// characters is an account's name, and is never cut.
    fn min_address_width(&self) -> usize {
        self.cells.iter().map(|cell| length(cell)).filter(|length| *length < 40).fold(8, usize::max)
    }
}

/// A table with a row for each value. If the table is too wide, its widest address columns are shortened first, and
/// then its widest text columns. Names and numbers are never cut.
pub(crate) struct Table<'r, T> {
    rows: &'r [T],
    columns: Vec<Column>,
    max_width: usize,
}

impl<'r, T> Table<'r, T> {
    /// A text column is never shortened below this width.
    const MIN_COLUMN: usize = 5;

    pub(crate) fn new(rows: &'r [T]) -> Table<'r, T> {
        Table { rows, columns: Vec::new(), max_width: WIDTH }
    }

    /// Removes the width limit. Use this if people may copy the cells into commands.
    pub(crate) fn uncut(self) -> Table<'r, T> {
        Table { max_width: usize::MAX, ..self }
    }

    /// Adds a column with text.
    pub(crate) fn text<C: ToString>(self, title: &str, cell: impl Fn(&'r T) -> C) -> Table<'r, T> {
        self.column(ColumnKind::Text, title, cell)
    }

    /// Adds a column with numbers.
    pub(crate) fn number<C: ToString>(self, title: &str, cell: impl Fn(&'r T) -> C) -> Table<'r, T> {
        self.column(ColumnKind::Number, title, cell)
    }

    /// Adds a column with addresses or hashes. If an account has a name, the column shows the name.
    pub(crate) fn address<C: ToString>(
        self,
        title: &str,
        names: &Names,
        cell: impl Fn(&'r T) -> C,
    ) -> Table<'r, T> {
        self.column(ColumnKind::Address, title, |row| names.of(&cell(row).to_string()))
    }

    fn column<C: ToString>(
        mut self,
        kind: ColumnKind,
        title: &str,
        cell: impl Fn(&'r T) -> C,
    ) -> Table<'r, T> {
        // A loop, because adapters of iterators would be compiled again for each column of each table.
        let mut cells = vec![title.to_owned()];
        for row in self.rows {
            cells.push(printable(&cell(row).to_string()));
        }
        self.columns.push(Column { kind, cells });
        self
    }

    /// The width of each column, shortened until the table fits or nothing more may be cut.
    fn widths(&self) -> Vec<usize> {
        let width = |column: &Column| column.cells.iter().map(|cell| length(cell)).max().unwrap_or(0);
        let mut widths: Vec<usize> = self.columns.iter().map(width).collect();
        let gaps = widths.len().saturating_sub(1);

        // Take one character at a time from the widest column that may be cut, addresses before texts.
        while widths.iter().sum::<usize>() + gaps > self.max_width {
            let is_address = |index: &usize| self.columns[*index].kind == ColumnKind::Address;
            let addresses = (0..widths.len()).filter(|index| {
                is_address(index) && widths[*index] > self.columns[*index].min_address_width()
            });
            let texts = (0..widths.len()).filter(|index| {
                self.columns[*index].kind == ColumnKind::Text && widths[*index] > Self::MIN_COLUMN
            });

            let widest = addresses.max_by_key(|index| widths[*index]);
            match widest.or_else(|| texts.max_by_key(|index| widths[*index])) {
                Some(index) => widths[index] -= 1,
                None => break,
            }
        }
        widths
    }
}

impl<T> Display for Table<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let widths = self.widths();

        // Row 0 has the titles.
        for row in 0..=self.rows.len() {
            let cell = |(column, &width): (&Column, &usize)| {
                let cell = shorten(&column.cells[row], width, column.kind == ColumnKind::Address);
                if column.kind == ColumnKind::Number {
                    format!("{cell:>width$}")
                } else {
                    format!("{cell:<width$}")
                }
            };

            let cells: Vec<String> = self.columns.iter().zip(&widths).map(cell).collect();
            writeln!(f, "{}", cells.join(" ").trim_end())?;
        }
        Ok(())
    }
}

/// Text with one label and one value on each line.
pub(crate) struct Fields(pub(crate) String, Names);

impl Fields {
    pub(crate) fn new(names: &Names) -> Fields {
        Fields(String::new(), names.clone())
    }

    /// Adds a line. If the value is an address that has a name, the line shows the name and the address.
    pub(crate) fn add(self, name: &str, value: impl Display) -> Fields {
        Fields(self.0 + &format!("{name:<14}{}\n", self.1.with_address(&value.to_string())), self.1)
    }

    /// Adds a text that may need several lines.
    pub(crate) fn add_wrapped(self, name: &str, text: &str) -> Fields {
        Fields(self.0 + &wrap(&format!("{name:<14}"), 14, text), self.1)
    }

    /// Adds a line for each non-empty string in a JSON object.
    pub(crate) fn add_texts(mut self, json: &str) -> Fields {
        let fields: Map<String, Value> = serde_json::from_str(json).unwrap_or_default();

        for (name, value) in &fields {
            if let Some(text) = value.as_str()
                && !text.is_empty()
            {
                self = self.add(&name.trim_start_matches("subnet_").replace('_', " "), printable(text));
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALICE: &str = "5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu";

    #[test]
    fn columns_are_aligned() {
        let table = Table::new(&[("a", 1), ("longer", 1_234_567)])
            .text("NAME", |row| row.0)
            .number("AMOUNT", |row| row.1);
        assert_eq!(table.to_string(), "NAME    AMOUNT\na            1\nlonger 1234567\n");
    }

    #[test]
    fn a_table_that_is_too_wide_is_cut_where_it_is_widest() {
        let names = &Names::new(&[]);
        let rows = ["short", "a text that needs its room"];
        let table = Table::new(&rows)
            .address("HOTKEY", names, |_| ALICE)
            .address("COLDKEY", names, |_| ALICE)
            .text("X", |row| *row);
        let text = table.to_string();
        assert!(text.lines().all(|line| length(line) <= WIDTH), "{text}");
        assert!(text.contains("a text that needs its room"), "{text}");
        assert!(text.contains("5FA9nQDVg") && text.contains("…") && text.contains("TTpu "), "{text}");

        let name = "a_parameter_".repeat(10);
        let text =
            Table::new(&[u64::MAX]).uncut().text("NAME", |_| &name).number("VALUE", |row| *row).to_string();
        assert!(text.contains(&format!("{name} 18446744073709551615")), "{text}");

        let columns = (0..40).fold(Table::new(&["x"]), |table, _| table.text("LONG TITLE", |row| *row));
        assert!(columns.to_string().starts_with("LONG… LONG…"), "columns keep a minimum width");
    }
}
