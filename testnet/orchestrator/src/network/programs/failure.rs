//! What a user is told about a neuron that fails, and the logs that stay after a failed start.
//!
//! `of_program` builds the error for a neuron, and `with_kept_logs` saves the logs. `watchdog::trouble` has what the
//! wrapper has found out about a program that still runs after a traceback.
//!
//! `latest_run` depends on the wording of the wrapper's last line, which begins with `ENDED`.
//!
//! Rules:
//! 1. The error shows the neuron's refused transactions ([`refused_calls`]), and always the first.
//! 2. It shows the asyncio tasks that have failed unnoticed ([`failed_tasks`]), and the last traceback of the program's
//!    latest run. If there is none, it shows the last lines.
//! 3. A network that fails to start is removed, but its logs are kept in `logs/ID` beside the networks. So are those
//!    after a timeout. Only the logs of the last [`KEPT`] failures stay.

use super::{
    failed_tasks,
    isolation::{common_home, runs_program, workdir},
    refused_calls::{self, Refusal},
    sdk, traceback, wallet, watchdog,
    wrapper::ENDED,
};
use crate::network::{
    node::{failure, tail},
    stored::{
        ownership,
        record::{NetworkRecord, NeuronRecord},
    },
};
use std::{env, fmt, fs, io, path::PathBuf};
use taonet_api::{ApiError, ErrorName};

/// The number of failures whose logs are kept. One drill can have thirteen.
const KEPT: usize = 20;

const KEPT_IN: &str = "the logs are kept in";

/// The variable with another folder for them. The Python package sets it, because its networks have temporary homes.
const KEPT_VARIABLE: &str = "TAONET_KEPT_LOGS";

/// Ends the failure of an isolated program, which may have missed one of the user's files.
const RAN_IN_COPY: &str = "\n  programs run in a copy of your project, with an empty home; to give them a real file or \
    folder,\n  add `share = [\"PATH\"]` at the top of the network file, or pass --share PATH";

/// How many lines from the end of a log are searched.
const SEARCHED_LINES: usize = 5_000;

/// How many refused transactions, failed tasks, lines of a traceback, and other lines are shown.
const SHOWN_REFUSALS: usize = 5;
const SHOWN_TASKS: usize = 3;
const SHOWN_TRACEBACK: usize = 30;
const SHOWN_LINES: usize = 20;

/// Why a neuron does not work.
pub struct Diagnosis {
    pub error: ApiError,
    /// Whether the only known remedy is to correct the neuron's program.
    pub(crate) blames_program: bool,
}

impl From<ApiError> for Diagnosis {
    fn from(error: ApiError) -> Diagnosis {
        Diagnosis { error, blames_program: false }
    }
}

/// Builds the error for a neuron that failed a check. The remedy is addressed to the author of the neuron's program.
pub fn of_program(neuron: &NeuronRecord, check: impl fmt::Display) -> Diagnosis {
    let refused = refused_calls::of(neuron);
    let log = output(neuron, SEARCHED_LINES);
    let trouble = watchdog::trouble(neuron);

    let mut text = match &trouble {
        Some(trouble) => format!("{check}; {trouble}"),
        None => check.to_string(),
    };
    let mut section = |title: &str, lines: &[String]| {
        if !lines.is_empty() {
            text += &format!("\n  {title}:\n    {}", lines.join("\n    "));
        }
    };

    // The first refusal may have caused the others, and the last ones show what the program tries now.
    let lines = Vec::from_iter(refused.iter().map(Refusal::to_string));
    let (first, later) = lines.split_at(lines.len().min(1));
    section("its refused transactions", &[first, last(later, SHOWN_REFUSALS - 1)].concat());

    for task in failed_tasks::of(neuron).iter().take(SHOWN_TASKS) {
        section(&task.to_string(), last(&traceback::own_frames(&task.traceback), SHOWN_TRACEBACK));
    }

    // Prefer the saved traceback. A program that goes on printing may have pushed it out of the searched lines.
    let run = latest_run(&log);
    let known = trouble.as_ref().map(|trouble| (&trouble.traceback[..], run));
    match known.or_else(|| traceback::last(run)) {
        Some((traceback, after)) => {
            section("its last traceback", last(&traceback::own_frames(traceback), SHOWN_TRACEBACK));
            section("its last lines", last(after, 3));
        }
        None => section("its last lines", last(run, if refused.is_empty() { SHOWN_LINES } else { 5 })),
    }

    let isolation = neuron.folder().network().isolation();
    let text = workdir::with_original_paths(&isolation, &text);
    let mut diagnosis = with_remedy(neuron, failure(&neuron.name, text));

    // This is no part of the remedy, which some commands replace.
    if runs_in_copy(neuron) && !neuron.is_killed() {
        diagnosis.error.sentence += RAN_IN_COPY;
    }
    diagnosis
}

fn runs_in_copy(neuron: &NeuronRecord) -> bool {
    let isolation = neuron.folder().network().isolation();
    let is_copied = workdir::of(&isolation, &neuron.workdir).is_ok_and(|folder| folder != neuron.workdir);
    runs_program(neuron) && (is_copied || common_home::of(&isolation).is_some())
}

/// Ends the diagnosis of a timeout: keeps the logs, and says once where programs run.
pub fn after_timeout(record: &NetworkRecord, diagnosis: &str) -> String {
    let ending = if record.neurons.iter().any(runs_in_copy) { RAN_IN_COPY } else { "" };
    format!("{}\n  {}{ending}", diagnosis.replace(RAN_IN_COPY, ""), keep_logs(record))
}

/// The last lines of a program's log.
pub(crate) fn output(neuron: &NeuronRecord, lines: usize) -> Vec<String> {
    tail(&neuron.log, lines).iter().map(|line| without_colors(line)).collect()
}

/// The last line that a user's program has logged, as a clause for a line about a wait. It is empty if there is none.
pub(crate) fn last_words(neuron: &NeuronRecord) -> String {
    const SEARCHED_LINES: usize = 5;

    let log = if neuron.program.is_some() { output(neuron, SEARCHED_LINES) } else { Vec::new() };
    let line = latest_run(&log).iter().rfind(|line| !line.trim().is_empty());
    let line = line.map(|line| line.trim().replace(char::is_control, " "));
    line.map(|line| format!(" · {}: {line:.200}", neuron.name)).unwrap_or_default()
}

/// Removes escape codes. The SDK colors its log even in a file.
pub(crate) fn without_colors(line: &str) -> String {
    anstream::adapter::strip_str(line).to_string()
}

/// Adds the most specific advice that the error, the neuron and its refused transactions allow.
fn with_remedy(neuron: &NeuronRecord, error: ApiError) -> Diagnosis {
    let restart =
        format!("if the network is still running, `taonet restart {}` starts it again", neuron.name);

    let hint = sdk::remedy(&error.sentence).or_else(|| refused_calls::subnet_hint(neuron));
    let remedy = match (hint, &neuron.program) {
        (Some(hint), _) => hint,
        _ if neuron.folder().opened_wallet().is_set() => wallet::DECLARE.to_owned(),
        (_, Some(_)) if !neuron.is_killed() => {
            let remedy = format!("fix the program of {}; {restart}", neuron.name);
            return Diagnosis { error: ApiError { remedy, ..error }, blames_program: true };
        }
        _ => restart,
    };
    ApiError { remedy, ..error }.into()
}

fn last(lines: &[String], count: usize) -> &[String] {
    &lines[lines.len().saturating_sub(count)..]
}

/// The lines that a program has written since it was last started.
fn latest_run(log: &[String]) -> &[String] {
    let earlier =
        log.split_last().and_then(|(_, before)| before.iter().rposition(|line| line.starts_with(ENDED)));
    &log[earlier.map_or(0, |end| end + 1)..]
}

/// The last traceback of a program's latest run, without the frames of libraries; empty if there is none.
pub(crate) fn last_traceback(neuron: &NeuronRecord) -> Vec<String> {
    if let Some(trouble) = watchdog::trouble(neuron) {
        return traceback::own_frames(&Vec::from_iter(
            trouble.traceback.iter().map(|line| without_colors(line)),
        ));
    }

    let log = output(neuron, SEARCHED_LINES);
    traceback::last(latest_run(&log))
        .map(|(traceback, _)| traceback::own_frames(traceback))
        .unwrap_or_default()
}

/// Keeps the logs of a network that is about to be removed, and says in `error` where they are.
pub fn with_kept_logs(record: &NetworkRecord, mut error: ApiError) -> ApiError {
    // After an opened wallet the start is tried again, so those logs are not worth keeping.
    if !error.is(ErrorName::OpenedWallet) && !error.sentence.contains(KEPT_IN) {
        let end = error.sentence.strip_suffix(RAN_IN_COPY).unwrap_or(&error.sentence).len();
        error.sentence.insert_str(end, &format!("\n  {}", keep_logs(record)));
    }
    error
}

/// Copies the logs of a network to `logs/ID`, and returns a sentence that says where they are.
pub fn keep_logs(record: &NetworkRecord) -> String {
    match copy_logs(record) {
        Ok(folder) => format!("{KEPT_IN} {}", folder.display()),
        Err(error) => format!("failed to keep the logs: {error}"),
    }
}

pub(crate) fn copy_logs(record: &NetworkRecord) -> io::Result<PathBuf> {
    let all = env::var_os(KEPT_VARIABLE).map_or_else(|| record.folder().home().failure_logs(), PathBuf::from);
    let folder = ownership::create_or_reuse(&all.join(&record.id))?;

    for (name, _, log) in record.members().filter(|(.., log)| log.is_file()) {
        fs::copy(log, folder.join(format!("{name}.log")))?;
    }

    // Remove the logs of old failures.
    let made = |folder: PathBuf| Some((fs::metadata(&folder).ok()?.modified().ok()?, folder));
    let others = ownership::folders_in(&all).filter(|other| *other != folder);
    let mut kept = Vec::from_iter(others.filter_map(made));
    kept.sort();
    for (_, old) in kept.iter().rev().skip(KEPT - 1) {
        // Another failed start may be removing it too.
        let _ = fs::remove_dir_all(old);
    }
    Ok(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_traceback_is_the_last_one_of_the_latest_run() {
        let head = "Traceback (most recent call last):";
        let found = |lines: &[&str]| {
            let log: Vec<String> = lines.iter().map(|line| (*line).to_owned()).collect();
            traceback::last(latest_run(&log)).map(|(traceback, after)| (traceback.join("|"), after.len()))
        };
        let two = [head, "  File a", "KeyError: 1", head, "  File b", "OSError: 2", "noise", ENDED];
        assert_eq!(found(&two), Some((format!("{head}|  File b|OSError: 2"), 2)));
        assert_eq!(found(&[head, "  File a", "KeyError: 1", ENDED, "a new run", ENDED]), None);
        assert_eq!(found(&[head]), Some((head.to_owned(), 0)));
        assert_eq!(found(&[]), None);
    }
}
