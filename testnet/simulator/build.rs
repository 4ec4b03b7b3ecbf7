//! Reads the chain's source code to find which errors each family of calls can return, for `taonet explain error`.
//!
//! Each file below `calls`, `ledger` and `extensions` is one family, and its first doc line is the family's title. An
//! error belongs to a family if the file mentions it, either in code (`CallError::Name`) or in backticks in a doc
//! comment. Doc comments are scanned because an error that a function only propagates with `?` does not appear in its
//! code. All files of contracts are one family.

use std::{
    collections::BTreeSet,
    env,
    fmt::Write,
    fs, io,
    path::{Path, PathBuf},
};

fn main() -> io::Result<()> {
    let chain = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default()).join("../../chain/src");
    let mut families = String::from("&[\n");
    let mut contracts = String::new();
    for folder in ["calls", "ledger", "extensions"].map(|name| chain.join(name)) {
        println!("cargo:rerun-if-changed={}", folder.display());
        for file in sources(&folder)? {
            let text = fs::read_to_string(&file)?;
            if file.starts_with(chain.join("extensions/evm")) {
                contracts += &text;
                continue;
            }
            // Writing into a string cannot fail.
            let _ = writeln!(families, "    ({:?}, &{:?}),", title(&text), errors(&text));
        }
    }
    let _ = writeln!(families, "    (\"Contracts and precompiles\", &{:?}),", errors(&contracts));
    families.push(']');
    fs::write(PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default()).join("families.rs"), families)
}

/// The source files below a folder, sorted by path. Test files are left out.
fn sources(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths: Vec<PathBuf> =
        fs::read_dir(folder)?.map(|entry| entry.map(|entry| entry.path())).collect::<io::Result<_>>()?;
    paths.sort();
    paths.retain(|path| path.file_stem().is_some_and(|name| name != "tests"));
    let mut found = Vec::new();
    for path in paths {
        if path.is_dir() { found.extend(sources(&path)?) } else { found.push(path) }
    }
    Ok(found)
}

/// The first doc line, without its reference to the specification.
fn title(text: &str) -> &str {
    let line = text.lines().next().unwrap_or_default().trim_start_matches("//!").trim();
    let end = line.rfind(" (").filter(|_| line.contains(".md")).unwrap_or(line.len());
    line[..end].trim_end_matches('.')
}

/// The names of errors in a file, as a list.
fn errors(text: &str) -> Vec<&str> {
    let in_code = text.split("CallError::").skip(1);
    let in_docs = text.lines().filter(|line| line.trim_start().starts_with("///"));
    let in_docs = in_docs.flat_map(|line| line.split('`').skip(1).step_by(2));
    let name = |text: &'_ str| text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len());
    let names = in_code.chain(in_docs).map(|text| &text[..name(text)]);
    let names: BTreeSet<&str> =
        names.filter(|name| name.starts_with(|c: char| c.is_ascii_uppercase())).collect();
    names.into_iter().collect()
}
