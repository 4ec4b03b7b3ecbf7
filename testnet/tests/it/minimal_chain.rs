//! The files of the minimal chain, which docs/map.md lists, use no extension apart from [`EXCEPTIONS`].
//! The reading path through them names functions that exist, and is as long as it says.
//! No rule of the chain asks for a correction outside `old_rules`.

use crate::tidy::{is_test, nothing, root, sources};
use std::{collections::BTreeSet, fs};

/// The extensions that each file uses. This list may only shrink.
const EXCEPTIONS: &str = "
    chain/src/block.rs: extrinsic
    chain/src/calls/dissolve.rs: baskets burned collateral null swaps
    chain/src/calls/entries.rs: baskets null root_seats swap_coldkey swap_hotkey swaps
    chain/src/calls/governance.rs: choices null
    chain/src/calls/keys.rs: baskets root_seats
    chain/src/calls/register.rs: collateral root_seats
    chain/src/calls/serve.rs: drand
    chain/src/calls/stake.rs: baskets burned collateral
    chain/src/calls/stake_moves.rs: collateral swaps
    chain/src/calls/weights.rs: drand null
    chain/src/ledger/children.rs: suspension
    chain/src/ledger/claims.rs: baskets
    chain/src/ledger/epochs.rs: liquid null
    chain/src/ledger/invariants.rs: baskets burned channels collateral proposals
    chain/src/ledger/locks.rs: collateral proposals
    chain/src/ledger/neurons.rs: evm_keys voting_power
    chain/src/ledger/params.rs: ethereum
    chain/src/ledger/stakes.rs: baskets
    chain/src/ledger/timelocks.rs: drand
    chain/src/state/table.rs: ethereum
    chain/src/step/epochs.rs: null
    chain/src/step/payout.rs: collateral
    chain/src/step/timelocks.rs: drand
    chain/src/transaction.rs: ethereum extrinsic
";

/// These files have a row for each call or event, also for those of a new extension.
const TABLES: [&str; 3] = ["chain/src/call.rs", "chain/src/calls/dispatch.rs", "chain/src/event.rs"];

/// What is no extension, although the list leaves it out: basic types, reads, and the two ways to the extensions.
const SHARED: [&str; 9] =
    ["authority", "beacon", "crypto", "error", "values", "query", "old_names", "hooks", "restrictions"];

/// The rows with a link in the tables of a section of a document.
fn rows(document: &str, heading: &str) -> Vec<String> {
    let page = fs::read_to_string(root().join(document)).expect("a document is readable");
    let (_, rest) = page.split_once(&format!("## {heading}\n")).expect("the section");
    let lines = rest.lines().take_while(|line| !line.starts_with("## "));
    lines.filter(|line| line.starts_with('|') && line.contains("](")).map(str::to_owned).collect()
}

fn links(text: &str) -> impl Iterator<Item = &str> {
    text.split("](").skip(1).filter_map(|link| link.split(')').next())
}

fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

fn listed() -> Vec<String> {
    let rows = rows("docs/map.md", "The minimal chain").concat();
    links(&rows).map(|link| link.trim_start_matches("../").to_owned()).collect()
}

/// What a row of the reading path asks to read: all of a file but its tests, or its first comment and some functions.
fn passage(file: &str, functions: &str) -> Vec<String> {
    let text = fs::read_to_string(root().join(file)).expect("a source file");
    let code = Vec::from_iter(text.lines().take_while(|line| *line != "mod tests {").map(str::to_owned));
    if functions == "all" {
        return code;
    }
    let mut lines = Vec::from_iter(code.iter().take_while(|line| line.starts_with("//!")).cloned());
    for name in quoted(functions) {
        let start = code.iter().position(|line| line.contains(&format!("fn {name}(")));
        let start = start.unwrap_or_else(|| panic!("{file} has no function {name}"));
        // A method ends at a brace that is indented like its first line.
        let end = format!("{:1$}}}", "", code[start].len() - code[start].trim_start().len());
        lines.extend(code[start..].iter().take_while(|line| **line != end).cloned());
    }
    lines
}

#[test]
fn the_reading_path_quotes_the_code_and_has_about_3000_lines() {
    let (path, mut length) = (rows("ARCHITECTURE.md", "A reading path"), 0);
    assert_eq!(path.len(), 17);
    for row in path {
        let [_, link, functions, notice] = row.split(" | ").collect::<Vec<_>>()[..] else {
            panic!("this row needs four cells: {row}")
        };
        let lines = passage(links(link).next().expect("a link"), functions);
        for quote in quoted(notice) {
            assert!(lines.iter().any(|line| line.contains(quote)), "{link} has no `{quote}`");
        }
        length += lines.len();
    }
    assert!((2_700..=3_300).contains(&length), "the reading path has {length} lines");
}

/// The names in the imports of a file, and the modules in its paths. Comments and tests do not count.
fn used(text: &str) -> BTreeSet<&str> {
    let (mut names, mut is_import) = (BTreeSet::new(), false);
    let is_gap = |one: char| !one.is_alphanumeric() && one != '_';
    for line in text.lines().take_while(|line| *line != "mod tests {") {
        let code = line.split("//").next().unwrap_or_default();
        is_import |= code.split_whitespace().take(2).any(|word| word == "use") && !code.contains('"');
        if is_import {
            names.extend(code.split(is_gap));
        }
        names.extend(code.rsplit("::").skip(1).filter_map(|before| before.rsplit(is_gap).next()));
        is_import &= !code.contains(';');
    }
    names
}

#[test]
fn the_minimal_chain_uses_no_further_extension() {
    let (listed, sources, mut found) = (listed(), sources(), BTreeSet::new());
    for (file, text) in sources.iter().filter(|(file, _)| listed.contains(file) && !TABLES.contains(&&**file))
    {
        let (used, top) = (used(text), if file.starts_with("subnets") { "subnets/src" } else { "chain/src" });
        let is_listed =
            |name| listed.iter().any(|one| one.starts_with(top) && one.ends_with(&format!("/{name}.rs")));
        for (folder, name) in
            sources.iter().filter_map(|(path, _)| path.strip_suffix(".rs")?.rsplit_once('/'))
        {
            // An extension is a module in a folder `extensions`, or one at the top of the crate that is not listed.
            let is_extension = folder.starts_with(top) && folder.ends_with("/extensions")
                || folder == top && !is_listed(name);
            if is_extension && used.contains(name) && !SHARED.contains(&name) {
                found.insert(format!("{file}: {name}"));
            }
        }
    }
    let rows = EXCEPTIONS.lines().filter_map(|row| row.trim().split_once(": "));
    let allowed: BTreeSet<String> =
        rows.flat_map(|(file, names)| names.split(' ').map(move |name| format!("{file}: {name}"))).collect();
    nothing("move these rules into their extensions", &Vec::from_iter(&found - &allowed));
    nothing("remove these exceptions, which are no longer needed", &Vec::from_iter(&allowed - &found));
}

#[test]
fn the_reading_order_has_every_call_and_table_outside_the_extensions() {
    let is_minimal = |path: &String| {
        let is_below =
            ["calls/", "ledger/", "step/"].iter().any(|dir| path.starts_with(&format!("chain/src/{dir}")));
        is_below && !is_test(path) && !path.contains("/extensions/") && !path.ends_with("/mod.rs")
    };
    let (listed, paths) = (listed(), sources().into_iter().map(|(path, _)| path).filter(is_minimal));
    let missing: Vec<String> = paths.filter(|path| !listed.contains(path)).collect();
    nothing("these files are missing from the minimal chain in docs/map.md", &missing);
}

#[test]
fn only_the_old_rules_ask_for_a_correction() {
    // Beside `old_rules`: the table of corrections, the read of the revision, and the helpers of tests.
    let allowed = ["old_rules/", "params/revisions.rs", "ledger/params.rs", "testing.rs"];
    let mut found = Vec::new();
    for (path, text) in sources().into_iter().filter(|(path, _)| !is_test(path)) {
        let Some(file) = path.strip_prefix("chain/src/") else { continue };
        let mut code = text.lines().take_while(|line| *line != "mod tests {");
        let asks = |line: &str| ["is_corrected", "Correction::"].iter().any(|word| line.contains(word));
        if code.any(asks) && !allowed.iter().any(|place| file.starts_with(place)) {
            found.push(path);
        }
    }
    nothing("move what old revisions do from these files into chain/src/old_rules", &found);
}
