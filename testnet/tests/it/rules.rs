//! The form of the book's pages on rules, and worked examples of those rules.
//!
//! Each module has the examples for one group of pages, with exact numbers and through the public Rust API.
//! `printed.rs` runs the commands of the pages.

mod chain;
mod epochs;
mod money;
mod subnets;

use crate::tidy::{nothing, root};
use std::fs;

/// The sections of a page, in their order.
const SECTIONS: [&str; 4] =
    ["## The rule", "## An example", "## Deviations from the public network", "## Where in the code"];

/// The paths of the pages that the summary lists under "Rules".
pub(super) fn pages() -> Vec<String> {
    let summary = fs::read_to_string(root().join("docs/book/SUMMARY.md")).expect("the summary");
    let groups = summary.split("\n- [Rules").skip(1);
    let entries = groups.flat_map(|group| group.lines().skip(1).take_while(|line| line.starts_with("  ")));
    let files = entries.map(|entry| entry.split_once("](").expect("a link").1.trim_end_matches(')'));
    let pages: Vec<String> = files.map(|file| format!("docs/book/{file}")).collect();
    assert!(pages.len() >= 26, "found only {} pages on rules", pages.len());
    pages
}

#[test]
fn every_page_has_the_same_sections_and_shows_an_output() {
    let mut wrong = Vec::new();
    for page in pages() {
        let text = fs::read_to_string(root().join(&page)).expect("a page");
        let sections: Vec<&str> = text.lines().filter(|line| line.starts_with("## ")).collect();
        let shows_output = text.contains("```sh\n") && text.contains("```\n\n```text\n");
        if sections != SECTIONS || !shows_output {
            wrong.push(format!("{page}: {}", sections.join(", ")));
        }
    }
    nothing("these pages lack the standard sections, or commands with their output", &wrong);
}
