//! Lays out results: as a table, or with a label on each line.

use super::{printable, wrap};
use crate::cli::input::names::Names;
use serde_json::{Map, Value};
use std::fmt::{self, Display};
use taonet_support::layout::{self, Column, ColumnKind};

/// Builds a table with a row for each value. [`layout::Table`] fits it to the terminal.
pub(crate) struct Table<'r, T> {
    rows: &'r [T],
    layout: layout::Table,
}

impl<'r, T> Table<'r, T> {
    pub(crate) fn new(rows: &'r [T]) -> Table<'r, T> {
        let layout =
            layout::Table { columns: Vec::new(), indent: 0, gap: 1, may_cut: true, drop_first: Vec::new() };
        Table { rows, layout }
    }

    /// Forbids abbreviating the cells. Use this if people may copy them into commands.
    pub(crate) fn uncut(mut self) -> Table<'r, T> {
        self.layout.may_cut = false;
        self
    }

    /// Names the columns that a narrow terminal hides first, in that order. By default, it hides the last ones.
    pub(crate) fn drop_first(mut self, titles: &[&str]) -> Table<'r, T> {
        self.layout.drop_first = titles.iter().map(ToString::to_string).collect();
        self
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

    /// Adds a column with addresses that are shown even if they have names.
    pub(crate) fn raw_address<C: ToString>(self, title: &str, cell: impl Fn(&'r T) -> C) -> Table<'r, T> {
        self.column(ColumnKind::Address, title, cell)
    }

    fn column<C: ToString>(
        mut self,
        kind: ColumnKind,
        title: &str,
        cell: impl Fn(&'r T) -> C,
    ) -> Table<'r, T> {
        // A loop, because adapters of iterators would be compiled again for each column of each table.
        let mut cells = Vec::new();
        for row in self.rows {
            cells.push(printable(&cell(row).to_string()));
        }
        self.layout.columns.push(Column::new(kind, title, cells));
        self
    }
}

impl<T> Display for Table<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.layout.render(layout::terminal_width()))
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
        assert!(text.lines().all(|line| layout::display_width(line) <= layout::WIDTH), "{text}");
        assert!(text.contains("a text that needs its room"), "{text}");
        assert!(text.contains("5FA9nQDVg") && text.contains("…") && text.contains("TTpu "), "{text}");

        let name = "a_parameter_".repeat(10);
        let text =
            Table::new(&[u64::MAX]).uncut().text("NAME", |_| &name).number("VALUE", |row| *row).to_string();
        assert!(text.contains(&format!("{name} 18446744073709551615")), "{text}");
    }
}
