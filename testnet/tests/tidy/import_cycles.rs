//! Counts the rings of the workspace: groups of files that import each other, so that none can be read first.
//!
//! A file imports what it names by a path, outside its tests. What it takes from a module above it does not count,
//! because that module declares it.

use crate::{is_test, sources};
use std::collections::{BTreeMap, BTreeSet};

/// These numbers may only fall. The files count too, because joining two rings would leave one ring fewer.
const RINGS: usize = 6;
const FILES_IN_RINGS: usize = 49;

/// The folder of a crate, and the modules below it.
type Module<'a> = Vec<&'a str>;

/// All paths in some code, with the braces of `use` written out.
pub(crate) fn paths(code: &str) -> Vec<Vec<&str>> {
    let (mut all, mut path, mut groups) = (Vec::new(), Vec::new(), Vec::new());
    let is_mark = |letter: char| !letter.is_alphanumeric() && !matches!(letter, '_' | ':' | '$');
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//") && !line.contains("pub(in "));
    let mut previous = "";
    for piece in lines.flat_map(|line| line.split_inclusive(is_mark)) {
        let text = piece.trim_end_matches(is_mark);
        // In the braces of a `use`, neither word of `as NAME` is a path.
        if groups.is_empty() || ![previous, text].contains(&"as") {
            path.extend(text.split("::").filter(|word| !word.is_empty()));
        }
        previous = text;

        path.extend(piece.ends_with("::*").then_some("*"));
        if piece.ends_with("::{") {
            groups.push(path.clone());
        } else if path.len() > groups.last().map_or(1, Vec::len) {
            all.push(path);
        }
        if piece.ends_with('}') {
            groups.pop();
        }
        path = groups.last().cloned().unwrap_or_default();
    }
    all
}

/// Writes a path in `module` in full. The first `root` parts of `module` stand for its crate.
pub(crate) fn resolve<'a>(module: &[&'a str], root: usize, path: Vec<&'a str>) -> Module<'a> {
    let mut full = module.to_vec();
    for word in path {
        match word {
            "crate" => full.truncate(root),
            "super" => drop(full.pop()),
            "self" => {}
            _ => full.push(word),
        }
    }
    full
}

fn rings(files: &[(String, String)]) -> BTreeSet<Vec<String>> {
    let mut code: BTreeMap<Module, &str> = BTreeMap::new();
    for (path, text) in files.iter().filter(|(path, _)| !is_test(path)) {
        let Some((folder, file)) = path.trim_end_matches(".rs").split_once("/src/") else { continue };
        let below = file.split('/').filter(|name| !matches!(*name, "mod" | "lib"));
        code.insert([folder].into_iter().chain(below).collect(), text.split("mod tests {").next().unwrap());
    }
    let mut imports: BTreeMap<&Module, BTreeSet<&Module>> = BTreeMap::new();
    for (module, text) in &code {
        for path in paths(text) {
            let full = resolve(module, 1, path);
            let file = (1..=full.len()).rev().find_map(|length| Some(code.get_key_value(&full[..length])?.0));
            imports.entry(module).or_default().extend(file.filter(|file| !module.starts_with(file)));
        }
    }
    let mut reach = BTreeMap::new();
    for module in code.keys() {
        let (mut seen, mut next) = (BTreeSet::new(), vec![module]);
        while let Some(one) = next.pop() {
            next.extend(imports.get(one).into_iter().flatten().filter(|other| seen.insert(**other)));
        }
        reach.insert(module, seen);
    }
    let ring = |one| {
        reach[one].iter().filter(|other| reach[**other].contains(one)).map(|other| other.join("/")).collect()
    };
    code.keys().map(ring).filter(|ring: &Vec<_>| !ring.is_empty()).collect()
}

#[test]
fn the_rings_only_get_fewer() {
    let rings = rings(&sources());
    let advice = "move an item to the lowest file that needs it; if the numbers have fallen, lower them here";
    assert_eq!(
        (rings.len(), rings.iter().flatten().count()),
        (RINGS, FILES_IN_RINGS),
        "{advice}: {rings:#?}"
    );
}

#[test]
fn a_ring_is_found_through_every_kind_of_path() {
    let files = [
        ("x/src/a.rs", "use crate::{\n    b::{self, Item},\n    d,\n};"),
        ("x/src/b/mod.rs", "fn f() { c::g() }"),
        ("x/src/b/c.rs", "use super::super::a::Item;"),
        ("x/src/d.rs", "// crate::a\nmod tests {\n    use crate::a;\n}"),
    ];
    let found = rings(&files.map(|(path, text)| (path.into(), text.into())));
    assert_eq!(Vec::from_iter(found), [["x/a", "x/b", "x/b/c"]]);
}
