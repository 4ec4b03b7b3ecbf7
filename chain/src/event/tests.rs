//! Compares the events with their documents.

use crate::{CallError, params::Param};
use std::collections::BTreeSet;

/// The markers that enclose the generated table in `docs/book/events.md`.
const MARKS: (&str, &str) = ("<!-- events -->\n", "<!-- end of events -->\n");

/// An event as the source declares it: number, name, fields and documentation.
type Entry = (u8, String, Vec<String>, String);

/// All events, read from the source of the enum.
fn events() -> Vec<Entry> {
    let source = include_str!("../event.rs");
    let (_, variants) = source.split_once("\nevents! {\n").expect("the source declares `Event`");
    let (variants, _) = variants.split_once("\n}\n").expect("the enum has a closing brace");
    let (mut events, mut doc, mut code) = (Vec::new(), Vec::new(), String::new());
    for line in variants
        .lines()
        .map(str::trim)
        .filter(|line| !line.starts_with("#[") && !line.starts_with("// ") && !line.is_empty())
    {
        if let Some(sentence) = line.strip_prefix("/// ") {
            doc.push(sentence);
            continue;
        }
        code = format!("{code} {line}");
        let end = code.strip_suffix(',').and_then(|code| code.rsplit_once(" = "));
        if let Some(number) = end.and_then(|(_, number)| number.parse().ok()) {
            events.push(entry(number, &code, &std::mem::take(&mut doc).join(" ")));
            code.clear();
        }
    }
    events.sort();
    events
}

fn entry(number: u8, code: &str, doc: &str) -> Entry {
    let (variant, _) = code.trim().rsplit_once(" = ").expect("a number");
    let (name, fields) = match variant.split_once(" {") {
        Some((name, fields)) => (name, fields.trim_end_matches('}').to_owned()),
        None if !variant.contains('(') => {
            return (number, variant.to_owned(), Vec::new(), doc.to_owned());
        }
        None => (variant.split('(').next().expect("a name"), fields_of_struct(variant)),
    };
    // Fields are split at ", ". The comma inside a tuple type must not split a field, so the space after that comma
    // is removed.
    let fields = fields.replace("(u64, ", "(u64,").trim().trim_end_matches(',').to_owned();
    let fields = fields.split(", ").map(|field| format!("`{}`", field.trim().replace("(u64,", "(u64, ")));
    (number, name.to_owned(), fields.collect(), doc.to_owned())
}

fn fields_of_struct(variant: &str) -> String {
    let name = variant.split(['(', ')']).nth(1).expect("the type of the only field");
    let (_, fields) = include_str!("../event.rs")
        .split_once(&format!("pub struct {name} {{\n"))
        .expect("the source declares the struct");
    let (fields, _) = fields.split_once("\n}\n").expect("the struct has a closing brace");
    fields.lines().filter_map(|line| line.trim().strip_prefix("pub ")).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_page_of_the_book_is_up_to_date() {
    let page = include_str!("../../../docs/book/events.md");
    let (_, rest) = page.split_once(MARKS.0).expect("the page has the start marker");
    let (printed, _) = rest.split_once(MARKS.1).expect("the page has the end marker");
    let row = |(number, name, fields, doc): Entry| {
        format!("| {number} | `{name}` | {} | {doc} |\n", fields.join(", "))
    };
    let rows: String = events().into_iter().map(row).collect();
    let expected = format!("\n| number | event | fields | when |\n| --- | --- | --- | --- |\n{rows}\n");
    assert!(
        printed == expected,
        "docs/book/events.md is not up to date; put this text between its markers:\n{expected}"
    );
}

/// The specification of events and errors.
const SPEC: &str = include_str!("../../../docs/spec/events-errors.md");

/// Events and errors that the specification lists but this chain lacks, each with the reason.
const ABSENT: [(&str, &str); 2] = [
    ("RootNetworkDoesNotExist", "the root network always exists"),
    ("ReservesOutOfBalance", "pools are created with even weights, which are never out of range"),
];

/// The text without its parts in parentheses.
fn without_remarks(text: &str) -> String {
    let mut depth = 0;
    let mut outside = |letter: &char| {
        depth += i32::from(*letter == '(');
        let shown = depth == 0;
        depth -= i32::from(*letter == ')');
        shown
    };
    text.chars().filter(|letter| outside(letter)).collect()
}

/// The event or error names in `list`. These are the words that start with a capital letter or with an ellipsis.
fn names(list: &str) -> impl Iterator<Item = &str> {
    let words = list.split(|letter: char| !letter.is_alphanumeric() && letter != '…');
    words.filter(|word| word.starts_with(|first: char| first.is_uppercase() || first == '…'))
}

fn is_absent(name: &str) -> bool {
    ABSENT.iter().any(|(absent, _)| *absent == name)
}

/// The names in `listed` that this chain does not have. A name that starts with an ellipsis matches any name with
/// the same ending.
fn missing<'a>(listed: impl Iterator<Item = &'a str>, ours: &BTreeSet<String>) -> Vec<&'a str> {
    let known = |name: &str| match name.strip_prefix('…') {
        Some(end) => ours.iter().any(|ours| ours.ends_with(end)),
        None => ours.contains(name),
    };
    listed.filter(|name| !known(name) && !is_absent(name)).collect()
}

#[test]
fn every_event_of_the_specification_exists() {
    let names_of_events = events().into_iter().map(|(_, name, ..)| name);
    let ours: BTreeSet<String> = names_of_events.chain(Param::all().map(Param::event_name)).collect();
    let (events, _) = SPEC.split_once("## 2. Errors").expect("two sections");
    let rows = events.lines().filter(|line| line.starts_with("| ") && !line.starts_with("| event"));
    let cells: Vec<String> = rows.filter_map(|row| row.split('|').nth(1).map(without_remarks)).collect();
    let listed: Vec<&str> = cells.iter().flat_map(|cell| names(cell)).collect();
    assert!(listed.len() > 50, "too few events were parsed: {listed:?}");
    assert_eq!(missing(listed.iter().copied(), &ours), Vec::<&str>::new());
    assert!(listed.iter().all(|name| !is_absent(name) || !ours.contains(*name)));
}

#[test]
fn every_error_of_the_specification_exists() {
    let ours: BTreeSet<String> = CallError::ALL.iter().map(|error| error.name().to_owned()).collect();
    let (_, errors) = SPEC.split_once("## 2. Errors").expect("two sections");
    let errors = without_remarks(errors);
    let sentences = errors.lines().flat_map(|line| line.split(". "));
    let lists = sentences.map(|sentence| sentence.split_once(": ").map_or(sentence, |(_, list)| list));
    let listed: Vec<&str> = lists.flat_map(names).collect();
    assert!(listed.len() > 90, "too few errors were parsed: {listed:?}");
    assert_eq!(missing(listed.iter().copied(), &ours), Vec::<&str>::new());
    assert!(listed.iter().all(|name| !is_absent(name) || !ours.contains(*name)));
}
