//! Keeps errors and health problems typed: the product names them through `ErrorName`, and never searches their text.
//!
//! Tests, examples and templates are exempt, because they see errors as users do.

use super::{files, is_test, nothing, root};
use std::fs;
use taonet_api::ErrorName;

/// The folders of the code that handles errors of the API, each with the extension of its files.
const FOLDERS: [(&str, &str); 10] = [
    ("node/src", "rs"),
    ("node/api/src", "rs"),
    ("node/neuron/src", "rs"),
    ("node/runtime/src/fork", "rs"),
    ("testnet/src", "rs"),
    ("testnet/orchestrator/src", "rs"),
    ("testnet/orchestrator/shim", "py"),
    ("testnet/python", "py"),
    ("testnet/page", "js"),
    ("testnet/simulator/page", "js"),
];

const PYTHON_NAMES: &str = "testnet/python/taonet/_error_names.py";

/// The files that turn names into text, and the list of Python's classes, one of which is named like an error.
const EXEMPT: [&str; 3] = ["node/api/src/api_error.rs", PYTHON_NAMES, "testnet/python/taonet/__init__.py"];

/// Substrate's words that are spelled like one of our errors: the role of a node, and a pallet.
const OF_SUBSTRATE: [&str; 2] = [r#"{ "Authority" } else { "Full" }"#, r#""System", "#];

/// The fields of an error that hold text, and the ways to test a text in the three languages.
const TEXTS: [&str; 7] =
    ["sentence", "remedy", "hint", "error.message", "error.name", "problem.name", "refusal.name"];
const TESTS: [&str; 11] = [
    " == ",
    " === ",
    " != ",
    " !== ",
    ".contains(",
    ".includes(",
    ".starts_with(",
    ".startswith(",
    ".ends_with(",
    ".endswith(",
    ".strip_prefix(",
];

/// The lines of the product's code for which `is_wrong` holds.
fn product_lines(is_wrong: impl Fn(&str) -> bool) -> Vec<String> {
    let root = root();
    let paths = FOLDERS.iter().flat_map(|(folder, extension)| files(&root.join(folder), extension));
    let mut found = Vec::new();

    for path in paths.chain([root.join("node/runtime/src/fork.rs")]) {
        let name = path.strip_prefix(&root).expect("below the workspace").display().to_string();
        if is_test(&name) || name.ends_with("/fuzz.rs") || EXEMPT.contains(&name.as_str()) {
            continue;
        }

        let text = fs::read_to_string(&path).expect("a source file is readable");
        let code = text.lines().map(str::trim).take_while(|line| !line.ends_with("mod tests {"));
        for (index, line) in code.enumerate() {
            if !line.starts_with("//") && !line.starts_with("# ") && is_wrong(line) {
                found.push(format!("{name}:{}: {line}", index + 1));
            }
        }
    }
    found
}

/// The name of the error that a line of Python raises.
fn raised(line: &str) -> Option<&str> {
    line.split_once("TaonetError(\"")?.1.split('"').next()
}

fn spells_a_name(line: &str) -> bool {
    // The text before the first quote is not a string.
    let mut quoted = line.split(['"', '\'']).skip(1);
    let has_name = quoted.any(|text| ErrorName::parse(text).is_some() && raised(line) != Some(text));

    line.contains("ApiError::new(") || (has_name && !OF_SUBSTRATE.iter().any(|words| line.contains(words)))
}

fn searches_a_message(line: &str) -> bool {
    // Python's `ImportError` has a name too, which is that of a module.
    let line = line.replace('\'', "\"").replace("error.name != \"bittensor\"", "").to_lowercase();

    let is_tested = |text: &&str| {
        line.contains(text) && TESTS.iter().any(|test| line.contains(&format!("{text}{test}\"")))
    };
    line.contains("\" in error.") || line.contains("\" in str(error)") || TEXTS.iter().any(is_tested)
}

#[test]
fn no_code_spells_the_name_of_an_error() {
    nothing("use `ErrorName`, with `ApiError::named` or `ApiError::is`", &product_lines(spells_a_name));
}

#[test]
fn no_code_searches_the_text_of_an_error() {
    nothing("give the error a name, or the problem a field", &product_lines(searches_a_message));
}

#[test]
fn python_uses_only_names_that_exist() {
    let declared = fs::read_to_string(root().join(PYTHON_NAMES)).expect("the names");
    let is_undeclared = |name: &str| !declared.contains(&format!(" = \"{name}\""));
    nothing(
        &format!("add these names to {PYTHON_NAMES}"),
        &product_lines(|line| raised(line).is_some_and(is_undeclared)),
    );

    for line in declared.lines() {
        let Some((_, name)) = line.trim_end_matches('"').split_once(" = \"") else { continue };
        let is_raised = || !product_lines(|line| raised(line) == Some(name)).is_empty();
        assert!(ErrorName::parse(name).is_some() || is_raised(), "no error has the name {name}");
    }
}

#[test]
fn the_checks_find_each_habit_in_each_language() {
    for line in [
        r#"["Unexpected", "Stopping"].contains(&name)"#,
        r#"ApiError::new(code, "BrandNew", sentence, remedy)"#,
        r#"TOO_EARLY = {"SettingWeightsTooFast"}"#,
        "if (name === 'NoQuorum') return;",
    ] {
        assert!(spells_a_name(line), "{line}");
    }

    for line in [
        r#"problems.retain(|problem| !problem.remedy.contains("net restart"));"#,
        r#"Err(error) if error.name.starts_with("Nonce") => {}"#,
        r#"if error.name == "Mispelled":"#,
        r#"if "no node" in error.sentence:"#,
        "if (first.sentence.startsWith('no quorum')) return;",
    ] {
        assert!(searches_a_message(line), "{line}");
    }
}
