//! `taonet scenario list`: the bundled scenarios, in groups.

use crate::cli::output::{Output, wrap};
use serde::Serialize;
use std::process::ExitCode;
use taonet_simulator::scenario::{BackendKind, library, read::read};

/// The title of each group, and the scenario of the [`library`] with which it begins.
const GROUPS: [(&str, &str); 9] = [
    ("Lessons", "first-epoch"),
    ("Quirks of runtimes 425, 495 and 608", "last-buyer"),
    ("Quirks of runtimes 425 and 495", "worthless-shares"),
    ("Quirks of runtime 425 only", "dividends-without-stakers"),
    ("Scoring and selling answers", "leaked-answers"),
    ("Theft", "theft-and-pause"),
    ("Governance", "key-to-holders"),
    ("Rules that are new since runtime 425", "emission-gate"),
    ("Rules of runtime 495 only", "recycled-fees"),
];

/// The column in which descriptions begin.
const INDENT: usize = 31;

#[derive(Serialize)]
struct Entry {
    about: String,
    group: &'static str,
    name: &'static str,
    on: BackendKind,
}

pub(super) fn list(output: Output) -> ExitCode {
    let mut entries = Vec::new();
    let mut group = "";
    for &(name, file) in library() {
        if let Some(&(title, _)) = GROUPS.iter().find(|(_, first)| *first == name) {
            group = title;
        }

        if let Ok(checked) = read(file) {
            entries.push(Entry { about: checked.scenario.about, group, name, on: checked.scenario.on });
        }
    }

    output.result(&entries, || {
        let groups = entries.chunk_by(|one, next| one.group == next.group);
        groups.map(section).collect::<Vec<_>>().join("\n")
    });
    ExitCode::SUCCESS
}

/// The title of a group, and a line for each of its scenarios.
fn section(entries: &[Entry]) -> String {
    let mut text = format!("{}\n", entries[0].group);
    for Entry { name, about, on, .. } in entries {
        let backend = if *on == BackendKind::Sim { String::new() } else { format!(" (on {on})") };
        let label = format!("  {name} ");
        text += &wrap(&format!("{label:INDENT$}"), INDENT, &format!("{about}{backend}"));
    }
    text
}
