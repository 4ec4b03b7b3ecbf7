//! Fuzzes the parsers with damaged input files. Each parser must accept the input or return an error, and must never
//! panic.
//!
//! Rules:
//! 1. The fuzzer's inputs are mutated copies of the files that come with taonet.
//! 2. If a parser accepts an input, using the result (for example, to build a genesis) must not panic either.

mod values;

use fuzzing::{Random, damaged_text, fuzz};
use serde_json::Value;
use std::{fs, path::Path};
use taonet_conformance::{Report, econ, yuma::Comparison};
use taonet_simulator::{
    HarnessError,
    scenario::{broken, expr, library, read, read_setup},
};

/// Tokens that the fuzzer inserts. They come from TOML, and from the expressions and policies in scenario files.
const WORDS: [&str; 14] = [
    "=",
    "[",
    "]]",
    "\"",
    "''",
    "true",
    "nan",
    "-1",
    "1e400",
    "{ }",
    "two-opt",
    "stake('x')",
    "always",
    "\n\n[[act]]\n",
];

/// How many cases are kept from each list of test vectors. In a list with thousands of cases, a single mutation would
/// rarely matter.
const KEPT: usize = 2;

#[test]
fn fuzzed_scenarios_are_read_or_refused_with_their_place() {
    let good: Vec<String> = library().map(|(_, text)| (*text).to_owned()).collect();
    fuzz(400, |random| {
        let text = damaged_text(random, &good, &WORDS);
        let error = match read(&text) {
            Err(error) => Some(error),
            Ok(checked) => broken(&checked).and_then(Result::err),
        };
        if let Some(error) = error {
            let HarnessError::Scenario { line, column, sentence } = error else { panic!("{error}") };
            assert!(!sentence.is_empty(), "{text}");
            assert!((1..=text.lines().count() + 1).contains(&line) && column > 0, "{text}");
        }
    });
}

#[test]
fn fuzzed_assertions_are_read_or_refused_within_the_text() {
    let quoted = |text: &str| text.split(['\'', '"']).map(str::to_owned).collect::<Vec<_>>();
    let good: Vec<String> = library().flat_map(|(_, text)| text.lines().flat_map(quoted)).collect();
    let words = ["(", ")", "!", "&&", "||", "<=", ",", "'", "1_", "1e9", ".", "((((((((((((((((", "ß"];
    fuzz(2_000, |random| {
        let text = damaged_text(random, &good, &words);
        if let Err(error) = expr::parse(&text) {
            assert!(error.in_assertion() <= text.len() && !error.to_string().is_empty(), "{text}");
        }
    });
}

#[test]
fn fuzzed_setups_are_read_or_refused_and_so_is_what_they_describe() {
    let good =
        [include_str!("../../templates/rust/subnet.toml"), include_str!("../../../examples/search.toml")];
    let good = good.map(str::to_owned);
    fuzz(400, |random| {
        let text = damaged_text(random, &good, &WORDS);
        match read_setup(&text) {
            Err(error) => assert!(!error.in_file().2.is_empty(), "{text}"),
            Ok(setup) => drop(setup.genesis().expect(&text)),
        }
    });
}

#[test]
fn fuzzed_vectors_of_the_economy_fail_with_a_reason() {
    fuzzed_vectors("econ", |dir| econ(dir).expect("a file"));
}

#[test]
fn a_vector_whose_incentives_overflow_is_reported() {
    let text = include_str!("../../../vectors/econ/dividends.json");
    let mut vectors: Value = serde_json::from_str(text).expect("JSON");
    for hotkey in vectors["distribution"][0]["hotkeys"].as_array_mut().expect("a list") {
        hotkey["incentive"] = u64::MAX.into();
    }

    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("dividends.json"), vectors.to_string()).expect("written");
    let report = econ(folder.path()).expect("a file");
    assert!(report.passed > 0 && !report.failures.is_empty());
}

#[test]
fn fuzzed_vectors_of_the_epoch_fail_with_a_reason() {
    fuzzed_vectors("yuma", |dir| {
        let Comparison { mut fast, reference } = Comparison::run(dir).expect("a file");
        fast.failures.extend(reference.failures);
        fast
    });
}

/// Runs damaged copies of the golden vectors, one at a time. Each copy must either pass, or produce a report that
/// explains the problem.
fn fuzzed_vectors(kind: &str, run: impl Fn(&Path) -> Report) {
    let good = shortened(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../vectors").join(kind));
    let folder = tempfile::tempdir().expect("a folder");
    let words = ["null", "[]", "{}", "-", ".5", "1e400", "\"", ",", "18446744073709551616", "true"];
    fuzz(150, |random: &mut Random| {
        let text = damaged_text(random, &good, &words);
        fs::write(folder.path().join("damaged.json"), &text).expect("written");
        let report = run(folder.path());
        assert!(report.passed > 0 || !report.failures.is_empty() || !report.skipped.is_empty(), "{text}");
        for failure in &report.failures {
            assert!(!failure.expected.is_empty() || !failure.got.is_empty(), "{failure}: {text}");
        }
    });
}

/// Reads the JSON files in `dir`, and truncates each list of cases to [`KEPT`] entries.
fn shortened(dir: &Path) -> Vec<String> {
    let mut paths: Vec<_> = fs::read_dir(dir)
        .expect("the vectors are part of the project")
        .flatten()
        .map(|file| file.path())
        .collect();
    paths.sort();
    let mut texts = Vec::new();
    for path in paths.iter().filter(|path| path.extension().is_some_and(|extension| extension == "json")) {
        let text = fs::read_to_string(path).expect("a file");
        let mut root: Value = serde_json::from_str(&text).expect("JSON");
        for list in root.as_object_mut().expect("an object").values_mut().filter_map(Value::as_array_mut) {
            list.truncate(KEPT);
        }
        texts.push(root.to_string());
    }
    texts
}
