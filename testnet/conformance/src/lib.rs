//! Golden vectors: files of recorded inputs and exact results, checked against the pure crates.
//!
//! Runs all JSON files of a directory and returns a [`Report`]: the number of cases that agree, and for each difference
//! the file, the case, the field, the expected and the computed value. Files are read in the order of their names.
//! Unreadable files, unknown kinds and unknown fields are failures.
//!
//! Every integer must be equal. JSON integers are read as `u64` or `i64`, never as floating point; numbers wider than
//! 64 bits are decimal strings.

pub mod econ;
mod record;
#[cfg(test)]
mod tests;
pub mod yuma;

pub use econ::econ;
pub use yuma::yuma;

use record::{Fields, Results};
use serde_json::Value;
use std::{fmt, fs, io, path::Path};

/// One difference between a golden vector and this implementation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Name of the file.
    pub file: String,
    /// Name of the case within it; empty if the whole file is wrong.
    pub case: String,
    /// The result that differs, with the position inside it; empty if the case could not be run.
    pub field: String,
    /// The result in the file.
    pub expected: String,
    /// The result of this implementation, or the reason why the case could not be run.
    pub got: String,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, case, field, expected, got } = self;
        write!(f, "{file} / {case} / {field}: expected {expected}, got {got}")
    }
}

/// The result of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Number of cases in which everything agrees.
    pub passed: u64,
    /// Every difference, in the order of the files and cases. A case may appear with several fields.
    pub failures: Vec<Failure>,
    /// Cases that were left out, each with the file and the reason.
    pub skipped: Vec<String>,
}

impl Report {
    /// Number of cases (or whole files) with at least one failure.
    pub fn failed(&self) -> u64 {
        let cases = self.failures.chunk_by(|a, b| (&a.file, &a.case) == (&b.file, &b.case));
        cases.count() as u64
    }
}

impl fmt::Display for Report {
    /// One line per failure and per skipped group of cases, then the line `N passed, N failed`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for failure in &self.failures {
            writeln!(f, "{failure}")?;
        }
        for skipped in &self.skipped {
            writeln!(f, "skipped {skipped}")?;
        }
        write!(f, "{} passed, {} failed", self.passed, self.failed())
    }
}

/// Why a case or a file cannot be run; reported as a failure.
#[derive(Debug)]
pub(crate) struct Malformed(String);

impl<T: fmt::Display> From<T> for Malformed {
    fn from(reason: T) -> Self {
        Self(reason.to_string())
    }
}

type Outcome<T = ()> = Result<T, Malformed>;

/// Runs all JSON files of `dir` in the order of their names; `check` runs the cases of one file. With `strict`, a case
/// that has a field without a meaning fails.
fn run(dir: &Path, strict: bool, check: impl Fn(&mut Cases<'_>, &Value) -> Outcome) -> io::Result<Report> {
    let failed = |what| io::Error::other(format!("{what}. Give the directory that holds the JSON files."));
    let unreadable =
        |error: io::Error| failed(format!("cannot read the directory {}: {error}", dir.display()));
    let mut paths = Vec::new();
    for entry in fs::read_dir(dir).map_err(unreadable)? {
        let path = entry.map_err(unreadable)?.path();
        if path.extension().is_some_and(|extension| extension == "json") {
            paths.push(path);
        }
    }
    if paths.is_empty() {
        return Err(failed(format!("no JSON file in {}", dir.display())));
    }
    paths.sort();
    let mut report = Report::default();
    for path in paths {
        let file = path.file_name().unwrap_or_default().to_string_lossy();
        let mut cases = Cases { file: &file, strict, report: &mut report };
        if let Err(Malformed(reason)) = read(&path).and_then(|root| check(&mut cases, &root)) {
            cases.fail("", "", "a file of golden vectors", reason);
        }
    }
    Ok(report)
}

fn read(path: &Path) -> Outcome<Value> {
    Ok(serde_json::from_slice(&fs::read(path)?)?)
}

/// The cases of one file.
struct Cases<'a> {
    file: &'a str,
    strict: bool,
    report: &'a mut Report,
}

impl Cases<'_> {
    /// Runs one case and returns whether it passed: `body` found no difference and no error.
    fn case(&mut self, name: &str, body: impl FnOnce(&mut Case) -> Outcome) -> bool {
        let mut case = Case::default();
        if let Err(Malformed(reason)) = body(&mut case) {
            case.differences.push((String::new(), "a case that can be run".into(), reason));
        }
        let passed = case.differences.is_empty();
        self.report.passed += u64::from(passed);
        for (field, expected, got) in case.differences {
            self.fail(name, &field, &expected, got);
        }
        passed
    }

    /// Runs one recorded `item` as a case: `rule` reads inputs from its fields, and each of its results is compared
    /// with the field of the same name. `columns` names the fields of an item that is an array.
    fn item(
        &mut self,
        name: &str,
        item: &Value,
        columns: &[&str],
        rule: impl FnOnce(&Fields<'_>) -> Outcome<Results>,
    ) {
        let strict = self.strict;
        self.case(name, |case| {
            let fields = Fields::new(item, columns, strict)?;
            for (name, got) in rule(&fields)? {
                case.equal(name, fields.value(name), &got);
            }
            fields.finish()
        });
    }

    /// Leaves cases of the file out for a `reason` that the report names.
    fn skip(&mut self, reason: &str) {
        self.report.skipped.push(format!("{}: {reason}", self.file));
    }

    fn fail(&mut self, case: &str, field: &str, expected: &str, got: String) {
        let [file, case, field, expected] = [self.file, case, field, expected].map(str::to_owned);
        self.report.failures.push(Failure { file, case, field, expected, got });
    }
}

/// One running case.
#[derive(Default)]
struct Case {
    /// Field, expected value, computed value.
    differences: Vec<(String, String, String)>,
}

impl Case {
    /// Compares a result and records the first difference inside it.
    fn equal(&mut self, field: &str, expected: &Value, got: &Value) {
        if let Some((path, expected, got)) = first_difference(expected, got) {
            self.differences.push((format!("{field}{path}"), expected, got));
        }
    }
}

/// The position of the first difference between two values, and what each of them has there.
fn first_difference(expected: &Value, got: &Value) -> Option<(String, String, String)> {
    let below = |place: String, a: &Value, b: &Value| {
        first_difference(a, b).map(|(path, a, b)| (format!("{place}{path}"), a, b))
    };
    match (expected, got) {
        (Value::Array(a), Value::Array(b)) if a.len() == b.len() => {
            a.iter().zip(b).enumerate().find_map(|(position, (a, b))| below(format!("[{position}]"), a, b))
        }
        (Value::Object(a), Value::Object(b))
            if a.len() == b.len() && a.keys().all(|name| b.contains_key(name)) =>
        {
            a.iter().find_map(|(name, a)| below(format!(".{name}"), a, &b[name]))
        }
        _ => (expected != got).then(|| (String::new(), expected.to_string(), got.to_string())),
    }
}
