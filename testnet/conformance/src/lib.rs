//! Checks this implementation against golden vectors, which are files of recorded inputs and exact results.
//!
//! This crate runs all JSON files of a directory and returns a [`Report`]. The report counts the cases that pass. For
//! each difference, it names the file, the case and the field, and gives the expected and the computed value. Files are
//! read in the order of their names. Unreadable files, unknown kinds of vectors and unknown fields count as failures.
//!
//! Integers must match exactly. JSON integers are read as `u64` or `i64`, never as floating point; numbers wider than
//! 64 bits are decimal strings.

pub mod econ;
mod record;
pub mod yuma;

pub use econ::econ;
pub use yuma::yuma;

use record::{Fallible, Fields, Results};
use serde_json::{Value, json};
use std::{error::Error, fmt, fs, io, path::Path};

/// The size limit for a file of vectors. Parsing needs many times as much memory.
const MAX_FILE_BYTES: u64 = 32 << 20;

/// One difference between a golden vector and this implementation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Name of the file.
    pub file: String,
    /// Name of the case within the file; empty if the whole file is wrong.
    pub case: String,
    /// The path of the value that differs, such as `bonds[0][1]`; empty if the case could not be run.
    pub field: String,
    /// The result in the file.
    pub expected: String,
    /// The result of this implementation, or the reason why the case could not be run.
    pub got: String,
}

impl Failure {
    /// The failure as `taonet conformance --json` prints it.
    pub fn json(&self) -> Value {
        let Self { file, case, field, expected, got } = self;
        json!({ "file": file, "case": case, "field": field, "expected": expected, "got": got })
    }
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

/// Runs all JSON files of `dir` in the order of their names; `check` runs the cases of one file. With `strict`, a case
/// fails if its check leaves a field unread.
fn run(dir: &Path, strict: bool, check: impl Fn(&mut Cases<'_>, &Value) -> Fallible) -> io::Result<Report> {
    let failed = |what| io::Error::other(format!("{what}. Pass the directory that contains the JSON files."));
    let unreadable =
        |error: io::Error| failed(format!("failed to read the directory {}: {error}", dir.display()));

    let mut paths = Vec::new();
    for entry in fs::read_dir(dir).map_err(unreadable)? {
        let path = entry.map_err(unreadable)?.path();
        if path.extension().is_some_and(|extension| extension == "json") {
            paths.push(path);
        }
    }

    if paths.is_empty() {
        return Err(failed(format!("no JSON files found in {}", dir.display())));
    }
    paths.sort();

    let mut report = Report::default();
    for path in paths {
        let file = path.file_name().unwrap_or_default().to_string_lossy();
        let mut cases = Cases { file: &file, strict, report: &mut report };
        if let Err(reason) = read(&path).and_then(|root| check(&mut cases, &root)) {
            cases.fail("", "", "a file of golden vectors", reason.to_string());
        }
    }

    Ok(report)
}

fn read(path: &Path) -> Fallible<Value> {
    let metadata = fs::metadata(path)?;
    if !metadata.is_file() {
        return Err("something that is not a regular file".into());
    }
    if metadata.len() > MAX_FILE_BYTES {
        let size = metadata.len().div_ceil(1 << 20);
        let limit = MAX_FILE_BYTES >> 20;
        return Err(
            format!("a file that is too large: it is {size} MiB, but the limit is {limit} MiB").into()
        );
    }

    Ok(serde_json::from_slice(&fs::read(path)?)?)
}

/// The error of a case that is skipped, with the reason. Such a case neither passes nor fails.
#[derive(Debug)]
struct Skipped(String);

impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Error for Skipped {}

/// The cases of one file.
struct Cases<'a> {
    file: &'a str,
    strict: bool,
    report: &'a mut Report,
}

impl Cases<'_> {
    /// Runs one case and returns whether it passed. A case passes if `body` records no difference and returns no error.
    fn case(&mut self, name: &str, body: impl FnOnce(&mut Case) -> Fallible) -> bool {
        let mut case = Case::default();
        if let Err(reason) = body(&mut case) {
            if reason.is::<Skipped>() {
                self.skip(&format!("{name}, as {reason}"));
                return false;
            }
            case.differences.push(Difference {
                path: String::new(),
                expected: "a valid test case".into(),
                got: reason.to_string(),
            });
        }

        let passed = case.differences.is_empty();
        self.report.passed += u64::from(passed);
        for Difference { path, expected, got } in case.differences {
            self.fail(name, &path, &expected, got);
        }

        passed
    }

    /// Runs one recorded `item` as a case: `rule` reads its inputs from the item's fields and returns named results.
    /// Each result is compared with the item's field of the same name. If the item is an array, `columns` gives the
    /// names of its fields.
    fn item(
        &mut self,
        name: &str,
        item: &Value,
        columns: &[&str],
        rule: impl FnOnce(&Fields<'_>) -> Fallible<Results>,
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

    /// Tells the report that some cases of the file were skipped, and why.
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
    differences: Vec<Difference>,
}

/// A value that is not as expected.
struct Difference {
    /// Where it is, such as `bonds[0][1]`.
    path: String,
    expected: String,
    got: String,
}

impl Case {
    /// Compares a result and records the first difference inside it.
    fn equal(&mut self, field: &str, expected: &Value, got: &Value) {
        if let Some(found) = first_difference(expected, got) {
            self.differences.push(Difference { path: format!("{field}{}", found.path), ..found });
        }
    }
}

/// Finds the first difference between two JSON values. Its path is relative to these values.
fn first_difference(expected: &Value, got: &Value) -> Option<Difference> {
    // Searches the elements at `place`, and puts `place` in front of the path.
    let below = |place: String, a: &Value, b: &Value| {
        first_difference(a, b).map(|found| Difference { path: format!("{place}{}", found.path), ..found })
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
        _ if expected == got => None,
        _ => Some(Difference { path: String::new(), expected: expected.to_string(), got: got.to_string() }),
    }
}

#[cfg(test)]
mod tests {
    use super::{Report, econ, yuma};
    use serde_json::{Value, json};
    use std::{
        fs, io,
        path::{Path, PathBuf},
    };

    /// The number of cases in `vectors/yuma`.
    const YUMA_CASES: u64 = 619;

    /// The number of cases in `vectors/econ`, without the recorded block sequences (`run_*.json`).
    const ECON_CASES: u64 = 5_042;

    fn vectors(kind: &str) -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../vectors").join(kind)
    }

    /// Runs a single vector file with this content.
    fn report_of(run: fn(&Path) -> io::Result<Report>, content: &str) -> Report {
        let folder = tempfile::tempdir().expect("a temporary folder");
        fs::write(folder.path().join("any_name.json"), content).expect("a writable folder");
        run(folder.path()).expect("the folder has a file")
    }

    #[test]
    fn all_yuma_vectors_agree() {
        let report = yuma(&vectors("yuma")).expect("the vectors are part of the project");
        assert!(report.failures.is_empty(), "{report}");
        assert_eq!(report.passed, YUMA_CASES);
        assert_eq!(report.skipped, [""; 0], "nothing is left out");
    }

    /// Replaces `from` by `to` in the worked example of liquid alpha, and runs it. The example must contain `from`.
    fn altered(from: &str, to: &str) -> Report {
        let file = vectors("yuma").join("example_yuma3_liquid.json");
        let content = fs::read_to_string(file).expect("the vectors are part of the project");
        let compact: Value = serde_json::from_str(&content).expect("a JSON file");
        let compact = compact.to_string();
        assert!(compact.contains(from), "{from} does not occur");
        report_of(yuma, &compact.replacen(from, to, 1))
    }

    #[test]
    fn a_wrong_number_of_an_epoch_is_named_with_its_position() {
        for (from, to, field) in [
            (r#""dividends":[45037,"#, r#""dividends":[45038,"#, "dividends[0]"),
            (r#""active":[1,1,"#, r#""active":[1,0,"#, "active[1]"),
            (r#""bonds_digest":[4,"#, r#""bonds_digest":[5,"#, "bonds_digest[0]"),
            (r#""bonds":[[2,49549"#, r#""bonds":[[2,49548"#, "bonds[0][1]"),
            (r#""kappa":2147450879"#, r#""kappa":2147450880"#, "trace.kappa"),
            (r#""bonds_ema":[[2,3247296208"#, r#""bonds_ema":[[2,3247296209"#, "trace.bonds_ema[0][1]"),
            // Bond rates are compared only for validator-miner pairs that have a weight. This rate belongs to such a
            // pair.
            ("3142981289", "3142981288", "trace.alphas[0][1]"),
            (r#""110680464442257309696000000000000""#, r#""0""#, "trace.stake_filtered_i64f64[0]"),
        ] {
            let report = altered(from, to);
            let fields: Vec<&str> = report.failures.iter().map(|failure| failure.field.as_str()).collect();
            assert_eq!(fields, [field], "{report}");
            assert_eq!((report.passed, report.failed()), (0, 1));
            let failure = &report.failures[0];
            assert_eq!((failure.file.as_str(), failure.case.as_str()), ("any_name.json", "epoch 0"));
        }
    }

    #[test]
    fn unknown_parts_of_an_epoch_are_failures() {
        for (from, to, reason) in [
            (r#""kind":"epoch""#, r#""kind":"riddle""#, "unknown kind"),
            (r#""schema":1"#, r#""schema":2"#, "schema"),
            (r#""dividends":[45037,"#, r#""riches":[45037,"#, "riches"),
            (r#""bonds_digest""#, r#""digest""#, "digest"),
            (r#""set":{}"#, r#""set":{"moon":1}"#, "moon"),
            (r#""set":{}"#, r#""set":{"alpha_stake":{"5":1}}"#, "uid"),
            (r#""block":5000000"#, r#""block":5000000.5"#, "floating point"),
            (r#""tempo":360"#, r#""tempo":65536"#, "65536"),
            (r#""tao_stake":[0,"#, r#""tao_stake":["#, "length"),
            (r#""weights":[[2,65535,"#, r#""weights":[[65535,"#, "pair"),
        ] {
            let report = altered(from, to);
            assert_eq!((report.passed, report.failed()), (0, 1), "{to}: {report}");
            assert!(report.failures[0].got.contains(reason), "{to}: {report}");
        }
        assert_eq!(report_of(yuma, "{").failed(), 1);
        assert_eq!(report_of(yuma, "[1]").failed(), 1);
    }

    #[test]
    fn a_directory_without_vectors_is_an_error() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        assert!(yuma(folder.path()).is_err_and(|error| error.to_string().starts_with("no JSON file")));
        assert!(
            yuma(&folder.path().join("nowhere"))
                .is_err_and(|error| error.to_string().starts_with("failed to read"))
        );
    }

    #[test]
    fn all_economic_vectors_but_runs_agree() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        for entry in fs::read_dir(vectors("econ")).expect("the vectors are part of the project") {
            let path = entry.expect("a readable folder").path();
            let name = path.file_name().expect("a file").to_string_lossy();
            if !name.starts_with("run_") {
                fs::copy(&path, folder.path().join(&*name)).expect("a writable folder");
            }
        }
        let report = econ(folder.path()).expect("the folder has files");
        assert!(report.failures.is_empty() && report.skipped.is_empty(), "{report}");
        assert_eq!(report.passed, ECON_CASES);
    }

    #[test]
    fn malformed_files_are_failures() {
        let table = [
            ("{", "EOF"),
            ("[]", "expected a JSON object"),
            ("{}", "no test cases"),
            (r#"{"unit": "rao"}"#, "no test cases"),
            (r#"{"riddles": []}"#, "unknown list"),
            (r#"{"cases": [{"riddle": 1}]}"#, "unknown list"),
            (r#"{"price": 7}"#, "neither a list"),
            (r#"{"steps": []}"#, "no steps"),
            (r#"{"steps": [{}]}"#, "missing field"),
            (r#"{"steps": [{"block": 1}, {"block": 0}]}"#, "ascending"),
            (r#"{"steps": [{"block": 0}], "riddle": 1}"#, "only `steps` and comment"),
            (r#"{"price": [{}]}"#, "missing field"),
            (r#"{"decay_factor_q32_by_half_life": [[1, 2, 3]]}"#, "invalid length"),
            (r#"{"boundaries": [{"first_issuance_with_new_emission": 1.5}]}"#, "invalid type"),
        ];
        for (content, reason) in table {
            let report = report_of(econ, content);
            assert_eq!((report.passed, report.failures.len()), (0, 1), "{content}: {report}");
            assert!(report.failures[0].got.contains(reason), "{content}: {report}");
        }
    }

    #[test]
    fn a_wrong_number_of_the_economy_is_named_with_its_position() {
        let swap = |price: &str| {
            json!({ "price": [
                { "alpha_reserve": 2, "tao_reserve": 1, "quote_weight": 500_000_000_000_000_000u64,
                  "price_bits": price },
            ]})
        };
        assert_eq!(report_of(econ, &swap("9223372036854775808").to_string()).passed, 1);
        let report = report_of(econ, &swap("9223372036854775809").to_string());
        let failure = report.failures.first().expect("the number is wrong");
        let place = (failure.file.as_str(), failure.case.as_str(), failure.field.as_str());
        assert_eq!(place, ("any_name.json", "price[0]", "price_bits"));
        assert!(failure.expected.contains("809") && failure.got.contains("808"), "{failure}");
    }

    /// Replays a recorded sequence of blocks (a *run*).
    fn replay(run: &Value) -> Report {
        report_of(econ, &run.to_string())
    }

    /// Replays the run in the file `name`, and checks that every block matches the recording.
    fn agrees(name: &str, blocks: u64) {
        let text =
            fs::read_to_string(vectors("econ").join(name)).expect("the vectors are part of the project");
        let report = report_of(econ, &text);
        assert!(report.failures.is_empty() && report.skipped.is_empty(), "{report}");
        // Block 0 counts as a case too, hence the `+ 1`.
        assert_eq!(report.passed, blocks + 1);
    }

    #[test]
    fn injection_over_2100_blocks_and_a_halving() {
        agrees("run_injection.json", 2_100);
    }

    #[test]
    fn trading_over_2100_blocks() {
        agrees("run_trading.json", 2_100);
    }

    #[test]
    fn epochs_over_2300_blocks() {
        agrees("run_epochs.json", 2_300);
    }

    #[test]
    fn creation_and_dissolution_of_subnets_over_2400_blocks() {
        agrees("run_lifecycle.json", 2_400);
    }

    /// A short run: block 0 funds an account, block 1 has a call that fails, and block 3 records the balances.
    fn small() -> Value {
        json!({ "description": "a remark", "steps": [
            { "block": 0, "ops": [{ "op": "fund", "coldkey": 7, "amount": 1_000 }] },
            { "block": 1, "ops": [
                { "op": "start_call", "origin": 7, "netuid": 1, "result": "SubnetNotExists" },
            ]},
            { "block": 3, "state": { "balances": [[7, 1_000]] } },
        ]})
    }

    #[test]
    fn each_block_is_a_case_also_those_without_an_entry() {
        let report = replay(&small());
        assert_eq!((report.passed, report.failures.len(), report.skipped.len()), (4, 0, 0), "{report}");
    }

    #[test]
    fn a_run_ends_with_the_first_block_that_differs_and_says_so() {
        let mut run = small();
        run["steps"][1]["ops"][0]["result"] = "Ok".into();
        let report = replay(&run);
        assert_eq!((report.passed, report.failures.len()), (1, 1), "{report}");
        let failure = report.failures.first().expect("there is a failure");
        assert_eq!((failure.case.as_str(), failure.field.as_str()), ("block 1", "ops[0] start_call result"));
        assert_eq!((failure.expected.as_str(), failure.got.as_str()), ("\"Ok\"", "\"SubnetNotExists\""));
        assert_eq!(report.skipped, ["any_name.json: blocks 2 to 3, because block 1 differs"]);
    }

    #[test]
    fn rows_that_differ_are_named_by_their_key() {
        let table = [
            (json!([[7, 999]]), "state.balances[7][1]", "999", "1000"),
            (json!([]), "state.balances[7]", "null", "[7,1000]"),
            (json!([[7, 1_000], [8, 1]]), "state.balances[8]", "[8,1]", "null"),
            (json!([[7, 1_001], [8, 0]]), "state.balances[7][1]", "1001", "1000"),
        ];
        for (balances, field, expected, got) in table {
            let mut run = small();
            run["steps"][2]["state"]["balances"] = balances;
            let report = replay(&run);
            let failure = report.failures.first().expect("the balances differ");
            let found = (failure.field.as_str(), failure.expected.as_str(), failure.got.as_str());
            assert_eq!(found, (field, expected, got));
        }
    }

    #[test]
    fn unknown_parts_of_a_run_are_failures_that_name_them() {
        let table = [
            (json!({ "op": "riddle", "origin": 1, "result": "Ok" }), "unknown call riddle"),
            (
                json!({ "op": "set", "param": "riddle", "value": 1, "netuid": null }),
                "unknown parameter \"riddle\"",
            ),
            (json!({ "op": "set", "param": "tempo", "value": 1, "netuid": 7 }), "there is no subnet 7"),
            (json!({ "op": "fund", "coldkey": 1, "amount": 1 }), "less than the minimum balance"),
            (json!({ "op": "fund", "coldkey": 1, "amount": "much" }), "amount is \"much\""),
            (json!({ "op": "observe_state", "state": { "riddles": [] } }), "unknown table \"riddles\""),
        ];
        for (op, reason) in table {
            let mut run = small();
            run["steps"][0]["ops"][0] = op;
            let report = replay(&run);
            let failure = report.failures.first().expect("the operation is invalid");
            assert!(failure.got.contains(reason), "{failure}");
        }
    }

    #[test]
    fn an_epoch_that_was_not_recorded_is_a_difference() {
        let mut run = small();
        run["steps"][1]["epochs"] = json!([{
            "netuid": 1, "drained_owner_cut": 0, "drained_root": 0, "drained_server": 0, "drained_validator": 0,
            "epoch_output_hotkey_incentive_dividend": [],
        }]);
        let report = replay(&run);
        assert_eq!(report.failures.first().map(|failure| failure.field.as_str()), Some("epochs"), "{report}");
    }
}
