//! Limits the size of the product's functions and files.
//!
//! Only code counts. Blank lines, comments and a file's own tests are free, so that removing them never helps. The
//! limits only catch extremes: split a file as soon as it has two jobs, whatever its length.

use super::{is_test, nothing, sources};

const MAX_FUNCTION_LINES: usize = 100;
const MAX_FILE_LINES: usize = 800;

/// The one function that may be longer, because it is a single `match` with an arm for each call.
const DISPATCH_FILE: &str = "chain/src/calls/dispatch.rs";
const DISPATCH_FUNCTION: &str = "fn execute(";

struct Line<'a> {
    /// The number that an editor shows.
    number: usize,
    text: &'a str,
}

struct Function<'a> {
    first_line: &'a Line<'a>,
    /// The lines of code from the signature to the closing brace, including both.
    length: usize,
}

/// The lines of a file that are neither blank, nor comments, nor part of its inline tests.
fn code_lines(source: &str) -> Vec<Line<'_>> {
    let mut code = Vec::new();
    let mut lines = source.lines().enumerate().peekable();

    while let Some((index, text)) = lines.next() {
        let opens_tests =
            text == "#[cfg(test)]" && lines.peek().is_some_and(|(_, next)| *next == "mod tests {");
        if opens_tests {
            // rustfmt puts the closing brace of a module at the start of a line.
            lines.find(|(_, text)| *text == "}");
            continue;
        }

        let content = text.trim_start();
        if !content.is_empty() && !content.starts_with("//") {
            code.push(Line { number: index + 1, text });
        }
    }
    code
}

/// The functions that have a body of several lines.
fn functions<'a>(code: &'a [Line<'a>]) -> Vec<Function<'a>> {
    let mut found = Vec::new();

    for (start, first_line) in code.iter().enumerate() {
        if !opens_function(first_line.text) {
            continue;
        }

        // rustfmt indents the closing brace as deeply as the signature.
        let indent = first_line.text.len() - first_line.text.trim_start().len();
        let closing_brace = format!("{}}}", " ".repeat(indent));
        let rest = &code[start..];

        // The signature of a trait's method may end with a semicolon instead of a body.
        let signature_end = rest.iter().find(|line| line.text.ends_with(['{', '}', ';']));
        if signature_end.is_some_and(|line| line.text.ends_with('{')) {
            let end = rest.iter().position(|line| line.text == closing_brace);
            found.push(Function { first_line, length: end.map_or(rest.len(), |end| end + 1) });
        }
    }
    found
}

fn opens_function(line: &str) -> bool {
    let is_qualifier =
        |word: &&str| word.starts_with("pub") || word.ends_with(')') || ["const", "async"].contains(word);

    line.split_whitespace().find(|word| !is_qualifier(word)) == Some("fn")
}

fn product_sources() -> impl Iterator<Item = (String, String)> {
    sources().into_iter().filter(|(path, _)| !is_test(path))
}

#[test]
fn files_are_short() {
    let mut too_long = Vec::new();

    for (path, source) in product_sources() {
        let length = code_lines(&source).len();
        if length > MAX_FILE_LINES {
            too_long.push(format!("{path}: {length} lines of code"));
        }
    }

    nothing("these files are too long; split each by subject", &too_long);
}

#[test]
fn functions_are_short() {
    let mut too_long = Vec::new();

    for (path, source) in product_sources() {
        let code = code_lines(&source);

        for Function { first_line, length } in functions(&code) {
            let is_dispatch = path == DISPATCH_FILE && first_line.text.starts_with(DISPATCH_FUNCTION);
            if length > MAX_FUNCTION_LINES && !is_dispatch {
                too_long.push(format!("{path}:{}: {length} lines of code", first_line.number));
            }
        }
    }

    nothing("these functions are too long; give some of their steps a name", &too_long);
}

#[test]
fn only_code_is_counted() {
    let source = [
        "//! A module.",
        "",
        "/// A function.",
        "pub(in crate::store) async fn before() {",
        "    // The first step.",
        "    one();",
        "",
        "    two(); // The second.",
        "}",
        "#[cfg(test)]",
        "mod tests {",
        "    fn helper() {",
        "    }",
        "}",
        "trait After {",
        "    fn declared(",
        "    );",
        "    fn provided() {",
        "    }",
        "}",
    ]
    .join("\n");

    let code = code_lines(&source);
    let numbers: Vec<usize> = code.iter().map(|line| line.number).collect();
    assert_eq!(numbers, [4, 6, 8, 9, 15, 16, 17, 18, 19, 20]);

    let lengths: Vec<usize> = functions(&code).iter().map(|function| function.length).collect();
    assert_eq!(lengths, [4, 2]);
}
