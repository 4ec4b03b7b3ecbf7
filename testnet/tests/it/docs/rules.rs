//! Worked examples of the chain's rules.
//!
//! Each module has the examples for one group of rules, with exact numbers and through the public Rust API. The folder
//! `rules/transcripts` has examples on the command line, as commands and their output. `shell_examples.rs` runs those.

mod chain;
mod epochs;
mod money;
mod subnets;

use crate::support::root;
use std::fs;

const TRANSCRIPTS: &str = "testnet/tests/it/docs/rules/transcripts";

/// The paths of the transcripts, from the root of the repository.
pub(super) fn pages() -> Vec<String> {
    let files = fs::read_dir(root().join(TRANSCRIPTS)).expect("the transcripts");
    let names = files.map(|file| file.expect("a transcript").file_name());
    let mut pages = Vec::from_iter(names.map(|name| format!("{TRANSCRIPTS}/{}", name.to_string_lossy())));
    assert!(pages.len() >= 26, "found only {} transcripts", pages.len());
    pages.sort();
    pages
}
