//! The drill: one fault after another for a validator's program, and a verdict on each. `docs/book/drill.md` has the
//! rule of every row.
//!
//! Rules:
//! 1. Each row has a new network and a new copy of the programs' folder ([`trial`]). Rows run side by side.
//! 2. A row passes only if its fault was in force, and the chain has stored weights that were sent after it. A row that
//!    lacks the evidence for either verdict is *not tried*.
//! 3. The first network starts alone. If it does not come up, no row is tried.
//! 4. If a later network does not come up, its row runs again at the end, alone.

mod chain;
mod connection;
mod folder;
mod miners;
mod rows;
mod stand_in;
mod trial;

pub(crate) use rows::Row;
pub(crate) use trial::Subject;

use super::{node::system_failure, programs::failure};
use serde::Serialize;
use std::{
    sync::{Mutex, OnceLock},
    thread,
    time::Instant,
};
use taonet_node::ApiError;
use tokio::sync::{Semaphore, watch};
use trial::{Stop, Trial};

/// How many of a program's last lines are shown if it has printed no traceback.
const LAST_LINES: usize = 5;

/// The verdict on a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Verdict {
    Passed,
    Failed,
    #[default]
    NotTried,
}

/// What a row has shown.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Finding {
    pub(crate) name: String,
    pub(crate) result: Verdict,
    pub(crate) sentence: String,
    /// After how many blocks weights counted again, if they did.
    pub(crate) blocks: Option<u64>,
    /// The first call about weights that the chain has refused since the fault.
    pub(crate) refusal: Option<String>,
    pub(crate) traceback: Vec<String>,
    pub(crate) last_lines: Vec<String>,
    pub(crate) remedy: Option<String>,
    /// The folder with the logs of a row that has not passed.
    pub(crate) logs: Option<String>,
    pub(crate) seconds: f64,
}

impl Finding {
    fn not_tried(error: ApiError) -> Finding {
        Finding { sentence: error.sentence, remedy: Some(error.remedy), ..Finding::default() }
    }
}

/// What happens to a row while the drill runs.
pub(crate) enum Progress {
    Began(Row),
    /// There is no verdict if its network has not come up.
    Ended(Row, Option<Verdict>),
}

/// One run of the drill.
pub(crate) struct Drill<F> {
    subject: Subject,
    is_cancelled: watch::Receiver<bool>,
    show: F,
    /// A start needs the processor, while the rest of a row mostly waits.
    starts: Semaphore,
    /// Whether the first network came up.
    first_start: OnceLock<bool>,
}

impl<F: Fn(Progress) + Sync> Drill<F> {
    pub(crate) fn new(subject: Subject, is_cancelled: watch::Receiver<bool>, show: F) -> Drill<F> {
        Drill { subject, is_cancelled, show, starts: Semaphore::new(1), first_start: OnceLock::new() }
    }

    /// Tries the rows, at most `jobs` at once. Returns when all their processes have ended.
    pub(crate) fn run(&self, rows: &[Row], jobs: usize) -> Vec<Finding> {
        let (waiting, ended) = (Mutex::new(rows.iter().copied()), Mutex::new(Vec::new()));
        let next = || waiting.lock().ok()?.next();
        thread::scope(|scope| {
            for _ in 0..jobs.min(rows.len()) {
                scope.spawn(|| {
                    while let Some(row) = next() {
                        let result = self.attempt(row);
                        ended.lock().into_iter().for_each(|mut ended| ended.push((row, result.clone())));
                    }
                });
            }
        });
        let mut ended = ended.into_inner().unwrap_or_default();
        ended.sort_by_key(|(row, _)| *row);
        let was_crowded = jobs > 1 && self.first_start.get() == Some(&true);
        let finish = |(row, result): (Row, Result<Finding, ApiError>)| {
            let result = result.or_else(|error| if was_crowded { self.attempt(row) } else { Err(error) });
            Finding { name: row.to_string(), ..result.unwrap_or_else(Finding::not_tried) }
        };
        ended.into_iter().map(finish).collect()
    }

    /// Tries a row in this thread. Fails if its network does not come up.
    fn attempt(&self, row: Row) -> Result<Finding, ApiError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| system_failure("cannot start a runtime", &error))?;
        let mut is_cancelled = self.is_cancelled.clone();
        runtime.block_on(async {
            // Dropping the trial stops its network.
            tokio::select! {
                biased;
                _ = is_cancelled.wait_for(|is_cancelled| *is_cancelled) => Err(ApiError::stopping()),
                finding = Box::pin(self.try_row(row)) => finding,
            }
        })
    }

    async fn try_row(&self, row: Row) -> Result<Finding, ApiError> {
        let turn = self.starts.acquire().await;
        if self.first_start.get() == Some(&false) {
            let sentence = "the first network did not come up".into();
            return Ok(Finding { sentence, ..Finding::default() });
        }
        (self.show)(Progress::Began(row));
        let began = Instant::now();
        let trial = Trial::start(&self.subject, |options| row.prepare(options, &self.subject)).await;
        if self.first_start.set(trial.is_ok()).is_ok() {
            self.starts.add_permits(trial::cores() - 1);
        }
        drop(turn);
        let mut trial = trial.inspect_err(|_| (self.show)(Progress::Ended(row, None)))?;
        let result = row.try_on(&mut trial).await;
        let finding = judge(row, &trial, result).await;
        (self.show)(Progress::Ended(row, Some(finding.result)));
        Ok(Finding { seconds: began.elapsed().as_secs_f64(), ..finding })
    }
}

/// The SDK colors its log even in a file.
fn without_colors(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let first = parts.next().unwrap_or_default();
    let rest = parts.map(|part| part.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';'));
    [first].into_iter().chain(rest.map(|part| part.strip_prefix('m').unwrap_or(part))).collect()
}

/// Adds the evidence to the result of a row.
async fn judge(row: Row, trial: &Trial, result: Result<String, Stop>) -> Finding {
    let blocks = trial.blocks_to_recover;
    let finding = match result {
        Ok(sentence) => return Finding { result: Verdict::Passed, sentence, blocks, ..Finding::default() },
        Err(Stop::NotTried(error)) => return Finding { blocks, ..Finding::not_tried(error) },
        Err(Stop::Failed(sentence)) if trial.fault_began.is_none() => {
            let remedy =
                "Make it set weights again and again, as `taonet up --setup FILE` shows, or raise --timeout.";
            Finding::not_tried(ApiError::invalid(format!("even before the fault, {sentence}"), remedy))
        }
        Err(Stop::Failed(sentence)) => {
            let remedy = Some(row.remedy().to_owned());
            Finding { result: Verdict::Failed, sentence, remedy, ..Finding::default() }
        }
    };
    let calls = trial.weight_calls(trial.fault_began.unwrap_or(0)).await.unwrap_or_default();
    let as_in_original = |lines: Vec<String>| {
        lines.iter().map(|line| trial.folder.as_original(&without_colors(line))).collect()
    };
    let traceback: Vec<String> = as_in_original(failure::last_traceback(trial.validator()));
    Finding {
        blocks,
        refusal: calls.iter().find(|call| call.error.is_some()).map(ToString::to_string),
        last_lines: as_in_original(trial.log(if traceback.is_empty() { LAST_LINES } else { 0 })),
        traceback,
        logs: failure::copy_logs(trial.record()).ok().map(|folder| folder.display().to_string()),
        ..finding
    }
}
