//! The files that a run writes, and the check of scenarios before they run.

use super::*;
use std::path::Path;

const VALID: &str = "schema = 1\nname = \"true\"\ntime = { until = { blocks = 2 } }\nnetwork = { authorities = 1 }\n\
                     [[assert]]\nexpr = \"height() == 2\"\n\
                     [fails_if]\npath = \"seed\"\nto = 9\nabout = \"It does not.\"\n";

fn run(folder: &Path, broken: bool, report: PathBuf) -> Run {
    let file = folder.join("a story.toml");
    fs::write(&file, VALID).expect("written");
    Run {
        which: vec![file.display().to_string()],
        on: None,
        seed: None,
        broken,
        junit: Some(folder.join("verdict.xml")),
        report: Some(report),
        bundle: folder.join("bundle"),
    }
}

#[test]
fn a_change_without_effect_is_reported_with_the_files_to_run_it_again() {
    let folder = tempfile::tempdir().expect("a folder");
    let run = run(folder.path(), true, folder.path().join("report"));
    let job = run.jobs().expect("it is valid").remove(0);
    let finished = run.execute(&job, &mut Screen::new(true));
    let text = run.summary(&job, &finished);
    assert!(text.contains("hold despite the change: with `seed` set to 9, one must fail"), "{text}");
    assert!(text.contains("a story.toml' --on sim --seed 9 --broken\n"), "{text}");
    run.write_files(&job, &finished).expect("written");
    let left = |name| fs::read_to_string(folder.path().join("bundle/true").join(name)).expect(name);
    assert_eq!(left("scenario.toml"), VALID);
    assert!(left("again.txt").ends_with("scenario run scenario.toml --on sim --seed 9 --broken\n"));
}

#[test]
fn a_report_that_cannot_be_written_loses_no_verdict() {
    let folder = tempfile::tempdir().expect("a folder");
    let run = run(folder.path(), false, folder.path().join("a story.toml"));
    let verdict = folder.path().join("verdict.xml");
    run.run(Output { json: false, quiet: true }).expect_err("no folder can have the name of the file");
    let verdict = fs::read_to_string(verdict).expect("the verdict is there");
    assert!(verdict.contains("tests=\"1\" failures=\"0\" errors=\"0\""), "{verdict}");
}

#[test]
fn a_scenario_that_cannot_run_is_rejected_before_it_does() {
    check_one(VALID).expect("it is valid");
    let slow = VALID.replace("authorities = 1", "link = { latency_ms = 100000 }");
    let error = check_one(&format!("on = \"processes\"\n{slow}")).expect_err("the link is too slow");
    assert!(error.line == 5 && error.sentence.contains("latency and jitter together"), "{error}");
    let subnet = "[[subnet]]\nname = \"tour\"\nminers = [{ name = \"m\", policy = \"oropt\" }]\n";
    let error = check_one(&(VALID.to_owned() + subnet)).expect_err("no such method").to_string();
    assert_eq!(error, "line 13, column 34: there is no method `oropt`; did you mean `or-opt`?");
    let change = subnet.replace("oropt", "or-opt");
    let text = VALID.replace("\"seed\"\nto = 9", "\"subnet.0.miners.0.policy\"\nto = \"oropt\"") + &change;
    let error = check_one(&text).expect_err("no such method after the change");
    assert_eq!((error.line, error.column), (9, 6), "{error}");
}
