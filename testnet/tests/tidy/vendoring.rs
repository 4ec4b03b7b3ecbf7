//! `cargo vendor` copies each crate's own folder and nothing else, so no crate may be compiled from a file outside it.
//!
//! A crate that needs such a file has a symbolic link to it, such as `Cargo.lock.txt` in the Rust template. Cargo
//! copies what the link points to. These tests compile nothing: they follow the modules and includes of the sources.

use crate::root;
use std::{
    collections::BTreeSet,
    fs,
    path::{Component, Path, PathBuf},
    process::Command,
};

/// How the attributes begin that limit an item to tests.
const TEST_ATTRIBUTES: [&str; 2] = ["#[cfg(test)", "#[cfg(doctest)"];

/// The folder and the name of each crate in the workspace.
fn crates() -> Vec<(String, String)> {
    let manifest = |folder: &str| -> toml::Table {
        let text = fs::read_to_string(root().join(folder).join("Cargo.toml")).expect("a manifest");
        text.parse().expect("TOML")
    };

    let mut crates = Vec::new();
    for member in manifest(".")["workspace"]["members"].as_array().expect("a list") {
        let folder = member.as_str().expect("a folder");
        let name = manifest(folder)["package"]["name"].as_str().expect("a name").to_owned();
        crates.push((folder.to_owned(), name));
    }
    crates
}

/// The files that Cargo copies for a crate, relative to the workspace.
fn packaged_files(folder: &str, name: &str) -> BTreeSet<PathBuf> {
    let output = Command::new(env!("CARGO"))
        .args(["package", "--list", "--offline", "--allow-dirty", "--package", name])
        .current_dir(root())
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    String::from_utf8_lossy(&output.stdout).lines().map(|file| Path::new(folder).join(file)).collect()
}

/// The lines of a source file that are compiled outside tests, without comments. This relies on rustfmt's layout: an
/// item ends with the first line of its own indentation that ends in `;`, `,` or `}`.
fn without_tests(source: &str) -> Vec<&str> {
    let indentation = |line: &str| line.len() - line.trim_start().len();
    let mut lines = source.lines().filter(|line| !line.trim_start().starts_with("//"));

    let mut kept = Vec::new();
    while let Some(line) = lines.next() {
        if TEST_ATTRIBUTES.iter().any(|attribute| line.trim_start().starts_with(attribute)) {
            // Inside a module, a string of several lines could seem to end it.
            let mut outer = lines.by_ref().filter(|next| indentation(next) == indentation(line));
            if outer.find(|next| next.ends_with([';', ',', '{', '}'])).is_some_and(|next| next.ends_with('{'))
            {
                outer.find(|next| ["}", "};", "},"].contains(&next.trim()));
            }
        } else {
            kept.push(line.trim());
        }
    }
    kept
}

/// The string with which `code` begins.
fn literal(code: &str) -> &str {
    let quoted = code.trim_start().strip_prefix('"').and_then(|rest| rest.split_once('"'));
    quoted.unwrap_or_else(|| panic!("write this path as a plain string: {code:.80}")).0
}

/// A module's file, and all files that it includes or declares as modules. Paths are relative to `workspace`.
fn compiled_files(workspace: &Path, module: &Path) -> Vec<PathBuf> {
    let source =
        fs::read_to_string(workspace.join(module)).unwrap_or_else(|error| panic!("{module:?}: {error}"));
    let lines = without_tests(&source);
    let beside = |path: &str| without_parent_steps(&module.with_file_name(path));

    let mut files = vec![module.to_owned()];
    for include in ["include!(", "include_str!(", "include_bytes!("] {
        files.extend(lines.join(" ").split(include).skip(1).map(|rest| beside(literal(rest))));
    }

    let owns_its_folder = module.ends_with("lib.rs") || module.ends_with("mod.rs");
    let folder = if owns_its_folder { beside("") } else { module.with_extension("") };
    let mut explicit_path = None;
    for line in lines {
        if let Some(rest) = line.strip_prefix("#[path =") {
            explicit_path = Some(beside(literal(rest)));
        }

        let words = Vec::from_iter(line.strip_suffix(';').unwrap_or_default().split(' '));
        if let ["mod", name] | [_, "mod", name] = words[..] {
            let flat = folder.join(format!("{name}.rs"));
            let usual = if workspace.join(&flat).exists() { flat } else { folder.join(name).join("mod.rs") };
            files.extend(compiled_files(workspace, &explicit_path.take().unwrap_or(usual)));
        }
    }
    files
}

/// Resolves each `..` in a path, without following links.
fn without_parent_steps(path: &Path) -> PathBuf {
    let mut resolved = PathBuf::new();
    for component in path.components() {
        if component == Component::ParentDir {
            resolved.pop();
        } else {
            resolved.push(component);
        }
    }
    resolved
}

#[test]
fn every_crate_is_compiled_from_its_own_files() {
    let mut outside = Vec::new();
    for (folder, name) in crates() {
        let compiled = compiled_files(&root(), &Path::new(&folder).join("src/lib.rs"));
        assert!(compiled.len() > 1, "{name}: {compiled:?}");

        let packaged = packaged_files(&folder, &name);
        for file in compiled.iter().filter(|file| !packaged.contains(*file)) {
            outside.push(format!("{name}: {}", file.display()));
        }
    }
    assert!(
        outside.is_empty(),
        "include these through a link in the crate's folder:\n{}",
        outside.join("\n")
    );
}

#[test]
fn includes_are_found_in_all_modules_except_tests() {
    let workspace = tempfile::TempDir::new().expect("a folder");
    for (file, source) in [
        ("a/src/lib.rs", "#[cfg(test)]\nmod absent;\npub mod one;\n#[path = \"../../b/far.rs\"]\nmod far;"),
        ("a/src/one.rs", "#[cfg(test)]\nmod tests {\n    include!(\"unused\");\n}\nmod two;"),
        ("a/src/one/two/mod.rs", "const A: &str = include_str!(\n    \"../../../../page.md\"\n);"),
        ("b/far.rs", "// include!(\"unused\")"),
    ] {
        let path = workspace.path().join(file);
        fs::create_dir_all(path.with_file_name("")).expect("a folder");
        fs::write(path, source).expect("written");
    }

    let expected = ["a/src/lib.rs", "a/src/one.rs", "a/src/one/two/mod.rs", "page.md", "b/far.rs"];
    assert_eq!(compiled_files(workspace.path(), Path::new("a/src/lib.rs")), expected.map(PathBuf::from));
}

/// A build script can read files without including them.
#[test]
fn no_build_script_looks_outside_its_crate() {
    for (folder, name) in crates() {
        let script = root().join(folder).join("build.rs");
        if script.exists() {
            let source = fs::read_to_string(script).expect("a build script");
            assert!(!source.contains("../"), "the build script of {name} names a path outside its crate");
        }
    }
}
