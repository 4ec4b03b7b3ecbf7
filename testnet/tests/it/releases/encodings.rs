//! The encoding of every type that a release has stored must stay as it is.
//!
//! Borsh stores no names and no lengths of structs. So one more field, or a variant with another number, makes stored
//! data unreadable, even if no fixture happens to contain that type. `releases/layout.txt` has a line for each struct,
//! variant, table, call, error and parameter of the releases. The sources must still yield every line; they may add
//! lines.

use std::{collections::BTreeSet, env, fs, path::Path};

/// Splits `text` at each `separator` that is outside all brackets.
fn split(text: &str, separator: char) -> Vec<&str> {
    let mut depth = 0;
    let is_cut = |one: char| {
        depth += i32::from("([{".contains(one)) - i32::from(")]}".contains(one));
        one == separator && depth == 0
    };
    text.split(is_cut).map(str::trim).filter(|part| !part.is_empty()).collect()
}

/// What is inside the bracket with which `text` begins.
fn inside(text: &str) -> &str {
    let mut depth = 0;
    let end = text.find(|one: char| {
        depth += i32::from("([{".contains(one)) - i32::from(")]}".contains(one));
        depth == 0
    });
    text.get(1..end.unwrap_or(0)).unwrap_or_default().trim()
}

/// The code of a file on one line, without its tests, comments, strings, visibilities and irrelevant attributes.
fn bare(source: &str) -> String {
    let source = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let lines: Vec<&str> = source.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
    let code = lines.join(" ").replace("\\\"", "").replace("'\"'", "");
    let code = code.split('"').step_by(2).collect::<Vec<_>>().join("\"\"");
    let is_visibility = |word: &&str| ["pub", "pub(crate)", "pub(super)"].contains(word);
    let mut code = code.split_whitespace().filter(|word| !is_visibility(word)).collect::<Vec<_>>().join(" ");
    for attribute in ["#[serde", "#[allow", "#[default", "#[deprecated", "#[doc", "#[error"] {
        while let Some(at) = code.find(attribute) {
            let length = inside(&code[at + 1..]).len() + 3;
            code.replace_range(at..at + length, "");
        }
    }
    code.replace("  ", " ").replace("  ", " ").replace(", }", " }").replace("(pub ", "(")
}

/// The lines of the structs and enums that derive Borsh. Macros declare the others.
fn derived(code: &str, lines: &mut Vec<String>) {
    for after in code.split("#[derive").skip(1).filter(|after| inside(after).contains("Borsh")) {
        let start = [" struct ", " enum "].iter().filter_map(|word| after.find(word)).min().expect("a type");
        let end = start + after[start..].find(['{', '(', ';']).expect("a body");
        let (name, body) = (after[start..end].trim(), inside(&after[end..]));
        if body.contains('$') || name.contains('$') {
            continue;
        }
        if name.starts_with("struct") {
            lines.push(format!("{name} {{ {body} }}"));
            continue;
        }
        let is_numbered = after[..start].contains("use_discriminant = true");
        lines.extend(split(body, ',').iter().enumerate().map(|(place, variant)| {
            if is_numbered { format!("{name}: {variant}") } else { format!("{name}: {variant} = {place}") }
        }));
    }
}

/// The lines of the tables, calls, errors, events and parameters.
fn listed(code: &str, lines: &mut Vec<String>) {
    let lists = |name: &str| -> Vec<Vec<&str>> {
        let start = format!(" {name}! ");
        let bodies = code.match_indices(&start).map(|(at, _)| inside(&code[at + start.len()..]));
        bodies.map(|body| split(body, ';')).collect()
    };
    let before = |row: &str, end: &str| row.split(end).next().unwrap_or_default().trim().to_owned();
    lines.extend(lists("tables").concat().iter().map(|row| format!("table {}", before(row, ", \"\""))));
    lines.extend(lists("calls").concat().iter().map(|row| format!("call {}", before(row, " costs "))));
    let number_and_name = |row: &&str| row.split(' ').take(2).collect::<Vec<_>>().join(" ");
    lines.extend(lists("call_errors").concat().iter().map(|row| format!("error {}", number_and_name(row))));
    let events = lists("events").concat().into_iter().flat_map(|all| split(all, ','));
    lines.extend(events.map(|event| format!("enum Event: {event}")));
    // These structs are part of the hash of a forked genesis.
    let structs = lists("history").concat().into_iter().flat_map(|all| all.split_inclusive('}'));
    lines.extend(structs.map(|one| format!("struct {}", one.trim())));
    // A list of parameters is a struct, so it is one line. But added parameters are stored one by one.
    let params = lists("params");
    let structs = params.iter().flat_map(|rows| rows.chunk_by(|_, next| !next.contains("struct ")));
    for rows in structs.filter(|rows| rows.iter().any(|row| row.contains(" = "))) {
        let rows: Vec<String> = rows.iter().map(|row| before(row, " = ").replace("struct ", "")).collect();
        if rows.iter().any(|row| row.contains(" ADDED_")) {
            lines.extend(rows.iter().map(|row| format!("added param {row}")));
        } else {
            lines.push(format!("params {}", rows.join(", ")));
        }
    }
}

fn layout(dir: &Path, lines: &mut Vec<String>) {
    for path in fs::read_dir(dir).expect("a folder").map(|entry| entry.expect("an entry").path()) {
        if path.file_stem().is_some_and(|stem| stem == "tests") {
            continue;
        }
        if path.is_dir() {
            layout(&path, lines);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let code = bare(&fs::read_to_string(&path).expect("a source file"));
            derived(&code, lines);
            listed(&code, lines);
        }
    }
}

fn layout_of(root: &Path) -> BTreeSet<String> {
    let mut lines = Vec::new();
    for dir in ["subnets/src", "chain/src", "consensus/src", "consensus/tendermint/src", "node/src/store"] {
        layout(&root.join(dir), &mut lines);
    }
    lines.into_iter().collect()
}

/// With `TAONET_RECORD_LAYOUT=<the sources of a release>`, first adds the lines of that release.
#[test]
fn stored_types_keep_their_encoding() {
    let crate_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
    let file = crate_dir.join("tests/releases/layout.txt");
    let mut released: BTreeSet<String> =
        fs::read_to_string(&file).expect("the record").lines().map(str::to_owned).collect();
    if let Some(sources) = env::var_os("TAONET_RECORD_LAYOUT") {
        released.extend(layout_of(Path::new(&sources)));
        fs::write(&file, released.iter().map(|line| format!("{line}\n")).collect::<String>())
            .expect("written");
    }
    assert!(released.len() > 500, "the record is incomplete");
    let today = layout_of(&crate_dir.join(".."));
    let changed: Vec<&str> = released.difference(&today).map(String::as_str).collect();
    assert!(
        changed.is_empty(),
        "a release has stored these, and they have changed:\n  {}\nPut new data into a new table, variant or type. If \
         only a name has changed, change it in {} too.",
        changed.join("\n  "),
        file.display()
    );
}
