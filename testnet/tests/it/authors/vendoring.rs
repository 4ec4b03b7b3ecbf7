//! `cargo vendor` copies each crate's own folder and nothing else, so no crate may be compiled from a file outside it.
//!
//! A crate that needs such a file has a symbolic link to it, such as `testnet/simulator/scenarios`. Cargo copies what
//! the link points to. These tests compile nothing: they read the lists of inputs that rustc has left in `target`.

use crate::tidy::root;
use std::{
    collections::BTreeSet,
    env, fs,
    path::{Component, Path, PathBuf},
    process::Command,
};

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

/// The files from which a crate's library was last compiled, relative to the workspace.
fn compiled_files(name: &str) -> Vec<PathBuf> {
    let this_test = env::current_exe().expect("a path");
    let deps = this_test.parent().expect("a folder");

    // Beside `libNAME-HASH.rlib`, rustc writes `NAME-HASH.d`. Earlier builds leave files with other hashes.
    let prefix = format!("lib{}-", name.replace('-', "_"));
    let newest = fs::read_dir(deps)
        .expect("a folder")
        .flatten()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .filter(|file| file.starts_with(&prefix) && file.ends_with(".rlib"))
        .max_by_key(|file| fs::metadata(deps.join(file)).and_then(|file| file.modified()).ok())
        .expect("the library is built");
    let dep_info = deps.join(newest.trim_start_matches("lib")).with_extension("d");

    // That file is a Makefile, with a line `INPUT:` for each input.
    let text = fs::read_to_string(dep_info).expect("the list of inputs");
    text.lines().filter_map(|line| line.strip_suffix(':')).map(without_parent_steps).collect()
}

/// Resolves each `..` in a path, without following links.
fn without_parent_steps(path: &str) -> PathBuf {
    let mut resolved = PathBuf::new();
    for component in Path::new(path).components() {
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
        let compiled = compiled_files(&name);
        assert!(compiled.contains(&Path::new(&folder).join("src/lib.rs")), "{name}: {compiled:?}");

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

/// What a build script reads is in no list of rustc.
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
