//! Keeps the minimal network (`examples/mini`) small enough to read in an afternoon, and its ledger pure.

use crate::{is_test, lines_of_code, nothing, root, sources};
use std::fs;

/// Tests, comments and blank lines are free. If this limit presses, drop a convenience instead of packing lines.
const MAX_LINES: usize = 1_500;

/// The path and the text of each file of the minimal network that is not a test.
fn files() -> Vec<(String, String)> {
    let is_program = |path: &str| path.starts_with("examples/mini/") && !is_test(path);
    sources().into_iter().filter(|(path, _)| is_program(path)).collect()
}

#[test]
fn the_minimal_network_stays_small() {
    let files = files();
    for folder in ["examples/mini/ledger/", "examples/mini/node/"] {
        assert!(files.iter().any(|(path, _)| path.starts_with(folder)), "{folder} was not counted");
    }

    let length: usize = files.iter().map(|(_, text)| lines_of_code(text)).sum();
    assert!(length <= MAX_LINES, "the minimal network has {length} lines of code, and may have {MAX_LINES}");
}

#[test]
fn the_class_leads_through_every_file() {
    let readme = fs::read_to_string(root().join("examples/mini/README.md")).expect("the class");
    let is_linked = |path: &String| readme.contains(&format!("]({})", path.replace("examples/mini/", "")));

    let missing = Vec::from_iter(files().into_iter().map(|(path, _)| path).filter(|path| !is_linked(path)));
    nothing("examples/mini/README.md does not link to these files", &missing);
}

#[test]
fn the_minimal_ledger_is_as_pure_as_the_chain() {
    let settings =
        |folder: &str| fs::read(root().join(folder).join("clippy.toml")).expect("Clippy's settings");
    assert_eq!(settings("examples/mini/ledger"), settings("chain"));
}
