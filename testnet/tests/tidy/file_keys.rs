//! Generates the book's tables of the keys of a network file and of `node.toml`.
//!
//! The marker `<!-- keys of NAME -->` in a page is followed by a row for each field of the struct `NAME`, which serde
//! reads. The row has the field's name in the file, and its doc comment.

use crate::{root, sources};
use std::{env, fs};

const MARKS: (&str, &str) = ("<!-- keys of ", "<!-- end of keys -->");

/// Each page, and the folder that has its structs.
const PAGES: [(&str, &str); 2] =
    [("docs/book/network-file.md", "testnet/simulator/src/"), ("docs/book/node-file.md", "node/src/config/")];

/// The table of the struct `name`, which `code` must define once.
fn table(code: &str, name: &str) -> String {
    let [_, definition] = Vec::from_iter(code.split(&format!("struct {name} {{\n")))[..] else {
        panic!("the sources must have exactly one struct {name}");
    };
    let mut table = "| key | meaning |\n|---|---|\n".to_owned();
    let (mut doc, mut renamed) = (String::new(), None);
    let mut lines = definition.lines().map(str::trim).take_while(|line| *line != "}");
    while let Some(line) = lines.next() {
        if let Some(sentence) = line.strip_prefix("///") {
            doc += sentence;
        } else if line == "#[serde(skip)]" {
            // No file has this field.
            lines.next();
            doc.clear();
        } else if line.starts_with("#[") {
            renamed = line.split_once("rename = \"").and_then(|(_, rest)| rest.split('"').next()).or(renamed);
        } else {
            let field = line.split(':').next().and_then(|words| words.rsplit(' ').next()).expect("a field");
            assert!(!doc.is_empty(), "{name}::{field} needs a doc comment, which the book shows");
            table.extend(["| `", renamed.take().unwrap_or(field), "` |", &std::mem::take(&mut doc), " |\n"]);
        }
    }
    table
}

#[test]
fn the_tables_of_keys_are_current() {
    let sources = sources();
    for (page, folder) in PAGES {
        let files = sources.iter().filter(|(path, _)| path.starts_with(folder));
        let code: String = files.map(|(_, text)| text.as_str()).collect();
        let path = root().join(page);
        let old = fs::read_to_string(&path).expect("a page");
        let (start, rest) = old.split_once(MARKS.0).expect("a marker");
        let mut new = start.to_owned();
        for part in rest.split(MARKS.0) {
            let (name, _) = part.split_once(" -->").expect("the name of a struct");
            let (_, after) = part.split_once(MARKS.1).expect("the end of a table");
            new.extend([MARKS.0, name, " -->\n\n", &table(&code, name), "\n", MARKS.1, after]);
        }
        if env::var_os("TAONET_WRITE_PAGES").is_some() {
            fs::write(&path, new).expect("the page is writable");
        } else {
            assert!(new == old, "{page} is out of date: TAONET_WRITE_PAGES=1 make test ARGS=file_keys");
        }
    }
}
