//! Lints the repository: the rules of style and structure that rustfmt and Clippy cannot check.
//!
//! Rules:
//! 1. Every source file starts with module docs.
//! 2. Lines and files are short.
//! 3. No work is marked as unfinished.
//! 4. Links in the documents are valid.
//! 5. Each limit has a doc comment. Those in `docs/constants.md` have the same value and comment as in the code.
//! 6. No code depends on the spelling of an error's name, or on the words of a message (`error_names.rs`).

mod base_ledger;
mod dependencies;
mod error_names;
mod file_keys;
mod import_cycles;
mod layers;
mod mini;

use std::{
    fs,
    path::{Path, PathBuf},
};

const LINE_COLUMNS: usize = 120;

/// Blank lines, comments and tests are free. This only catches extremes: split a file as soon as it has two jobs.
const MAX_FILE_LINES: usize = 800;

const CRATES: [&str; 7] = ["subnets", "chain", "consensus", "p2p", "node", "testnet", "examples/mini"];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace").to_path_buf()
}

fn files(dir: &Path, ending: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if path.is_dir() && name != "target" && name != "vectors" && name != ".git" && name != "node_modules"
        {
            found.extend(files(&path, ending));
        } else if path.extension().is_some_and(|extension| extension == ending) {
            found.push(path);
        }
    }
    found.sort();
    found
}

fn sources() -> Vec<(String, String)> {
    let root = root();
    // Two paths are exempt: the RocksDB bindings, which are one long list of declarations, and the generated code of
    // the API.
    let exempt = [root.join("node/librocksdb-sys"), root.join("node/api/proto/taonet.v1.rs")];
    let paths = CRATES.iter().flat_map(|name| files(&root.join(name), "rs"));
    paths
        .filter(|path| !exempt.iter().any(|one| path.starts_with(one)))
        .map(|path| {
            let text = fs::read_to_string(&path).expect("a source file is readable");
            (path.strip_prefix(&root).expect("below the workspace").display().to_string(), text)
        })
        .collect()
}

fn is_test(path: &str) -> bool {
    // The program of the minimal network is an example only to Cargo.
    let is_example = path.contains("/examples/") && !path.starts_with("examples/mini/");
    is_example || ["/tests", "/benches/"].iter().any(|part| path.contains(part))
}

/// The length of a source file without its tests, comments and blank lines.
fn lines_of_code(source: &str) -> usize {
    let before_tests = source.lines().take_while(|line| *line != "mod tests {");
    let is_code = |line: &&str| !line.is_empty() && !line.starts_with("//") && *line != "#[cfg(test)]";
    before_tests.map(str::trim).filter(is_code).count()
}

/// Asserts that the list is empty, and prints it otherwise.
fn nothing(rule: &str, found: &[String]) {
    assert!(found.is_empty(), "{rule}:\n  {}", found.join("\n  "));
}

fn lines_where(test: impl Fn(&str, &str) -> bool) -> Vec<String> {
    let mut found = Vec::new();
    for (path, text) in sources() {
        let numbered = text.lines().enumerate().filter(|(_, line)| test(&path, line));
        found.extend(numbered.map(|(number, line)| format!("{path}:{}: {}", number + 1, line.trim())));
    }
    found
}

#[test]
fn every_file_opens_with_module_docs() {
    let bare = sources().into_iter().filter(|(_, text)| !text.starts_with("//!")).map(|(path, _)| path);
    nothing("these files have no module docs", &bare.collect::<Vec<_>>());
}

#[test]
fn lines_fit_on_a_screen() {
    nothing("these lines are too long", &lines_where(|_, line| line.chars().count() > LINE_COLUMNS));
}

#[test]
fn files_are_short() {
    let mut too_long = Vec::new();

    for (path, source) in sources().iter().filter(|(path, _)| !is_test(path)) {
        let length = lines_of_code(source);
        if length > MAX_FILE_LINES {
            too_long.push(format!("{path}: {length} lines of code"));
        }
    }

    nothing("these files are too long; split each by subject", &too_long);
}

#[test]
fn nothing_is_left_for_later() {
    let words = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("#[ign", "ore")];

    // The suites `alone`, `exhaustive` and `exercises` run the tests that are ignored for these reasons.
    let reasons = [
        "ignore = \"exhaustive",
        "ignore = \"must run alone",
        "ignore = \"needs `taonet` on the PATH",
        "ignore = \"exercise ",
    ];
    let has_a_suite = |line: &str| reasons.iter().any(|reason| line.contains(reason));
    nothing(
        "these lines mark unfinished work",
        &lines_where(|_, line| words.iter().any(|word| line.contains(word)) && !has_a_suite(line)),
    );
}

/// `cargo install --git` looks at every package in the repository, and refuses to choose between two with programs.
#[test]
fn only_one_package_has_a_program() {
    let has_program = |manifest: &PathBuf| {
        let text = fs::read_to_string(manifest).expect("a manifest");
        let has_sources =
            ["src/main.rs", "src/bin"].iter().any(|path| manifest.with_file_name(path).exists());

        text.contains("[[bin]]") || has_sources && !text.contains("autobins = false")
    };
    let manifests = CRATES.iter().flat_map(|name| files(&root().join(name), "toml"));
    let programs = manifests.filter(|path| path.ends_with("Cargo.toml")).filter(has_program);

    assert_eq!(Vec::from_iter(programs), [root().join("testnet/Cargo.toml")]);
}

#[test]
fn tutorials_have_no_lines_that_only_mdbook_hides() {
    let mut hidden = Vec::new();
    for path in files(&root().join("docs/book"), "md") {
        let text = fs::read_to_string(&path).expect("a document is readable");
        let mut examples = text.split("```").filter(|block| block.starts_with("rust"));
        if path.to_string_lossy().contains("/tutorial-") && examples.any(|code| code.contains("\n# ")) {
            hidden.push(path.display().to_string());
        }
    }
    nothing("these tutorials have lines that mdBook hides but GitHub shows", &hidden);
}

#[test]
fn links_in_documents_lead_somewhere() {
    let root = root();
    let mut broken = Vec::new();
    for path in files(&root, "md") {
        let text = fs::read_to_string(&path).expect("a document is readable");
        for (start, _) in text.match_indices("](") {
            let target = text[start + 2..].split(')').next().unwrap_or_default();
            let file = target.split('#').next().unwrap_or_default();
            let local = !file.is_empty() && !target.contains("://");
            if local && !path.parent().expect("a folder").join(file).exists() {
                broken.push(format!("{}: {target}", path.display()));
            }
        }
    }
    nothing("these links are broken", &broken);
}

/// The page that lists the limits that users are likely to meet.
const PAGE: &str = "docs/constants.md";

/// The source folders that are scanned for limits.
const WITH_LIMITS: [&str; 10] = [
    "examples/mini",
    "chain/src",
    "consensus/src",
    "consensus/tendermint/src",
    "p2p/src",
    "node/src",
    "node/api/src",
    "node/neuron/src",
    "node/runtime/src",
    "node/support/src",
];

/// Constants that are limits although their names do not begin with `MAX_`.
const OTHERS: [&str; 15] = [
    "STREAM_BUFFER",
    "CONCURRENT_READS",
    "ROUNDS_BEHIND",
    "ROUNDS_AHEAD",
    "PROPOSALS_PER_ROUND",
    "CATCH_UP_TIME",
    "CONNECTION_TIME",
    "HEADER_TIME",
    "UNREAD_TIME",
    "IDLE_TIME",
    "REQUEST_TIME",
    "ANSWER_TIME",
    "LIMITS",
    "CONNECT_TIME",
    "SHOWN_NAME",
];

/// The scan leaves out these folders. Their limits apply to the terminal output, local files and economic rules, not
/// to input from the network.
const ELSEWHERE: [&str; 4] = ["/cli/", "/store/", "/params/", "/calls/tests"];

/// The source files under `dir` that are scanned for limits.
fn files_with_bounds(dir: &str) -> impl Iterator<Item = String> {
    let is_listed =
        |name: &String| !name.contains("tests") && !ELSEWHERE.iter().any(|part| name.contains(part));
    let name = |path: PathBuf| path.strip_prefix(root()).expect("below the workspace").display().to_string();
    files(&root().join(dir), "rs").into_iter().map(name).filter(is_listed)
}

/// Builds the table rows for one source file. Each row has a constant's name, value, doc comment and file.
fn rows(file: &str) -> Vec<String> {
    let text = fs::read_to_string(root().join(file)).expect("a source file");
    let (mut comment, mut rows) = (String::new(), Vec::new());
    let mut lines = text.lines();
    while let Some(line) = lines.next() {
        if let Some(words) = line.strip_prefix("/// ") {
            comment = if comment.is_empty() { words.to_owned() } else { format!("{comment} {words}") };
            continue;
        }
        if line.starts_with("#[") {
            continue;
        }
        let declared =
            line.split_once("const ").filter(|(before, _)| before.is_empty() || before.starts_with("pub"));
        if let Some((name, rest)) = declared.and_then(|(_, rest)| rest.split_once(':'))
            && is_bound(file, name)
        {
            let mut value = rest.split_once('=').map_or("", |(_, value)| value).trim().to_owned();
            while !value.ends_with(';') {
                let next = lines.next().unwrap_or(";").split("//").next().unwrap_or_default();
                value = format!("{value} {}", next.trim());
            }
            let (value, why) = (value.trim_end_matches(';'), comment.replace('|', "\\|"));
            rows.push(format!("| `{name}` | `{value}` | {} | `{file}` |", unlinked(&why)));
        }
        comment.clear();
    }
    rows
}

fn is_bound(file: &str, name: &str) -> bool {
    name.starts_with("MAX_") || OTHERS.contains(&name) || file == "p2p/src/config.rs"
}

/// Removes rustdoc's link brackets from a comment.
fn unlinked(text: &str) -> String {
    text.replace("[`", "`").replace("`]", "`")
}

/// A table row for each limit in the code.
fn all_rows() -> Vec<String> {
    WITH_LIMITS.into_iter().flat_map(files_with_bounds).flat_map(|file| rows(&file)).collect()
}

#[test]
fn the_page_of_constants_agrees_with_the_code() {
    let page = fs::read_to_string(root().join(PAGE)).expect("the page");
    let listed: Vec<&str> = page.lines().filter(|line| line.starts_with("| `")).collect();
    assert!(!listed.is_empty(), "{PAGE} lists no limit");

    let in_code = all_rows();
    for row in listed {
        let (name, _) = row.split_once(" | ").expect("a row has cells");
        let expected: Vec<&str> =
            in_code.iter().map(String::as_str).filter(|one| one.starts_with(name)).collect();
        assert!(expected.contains(&row), "{PAGE} has\n{row}\nbut the code has\n{}", expected.join("\n"));
    }
}

#[test]
fn every_bound_says_why() {
    let silent: Vec<String> = all_rows().into_iter().filter(|row| row.contains("|  |")).collect();
    nothing("these limits have no doc comment", &silent);
}
