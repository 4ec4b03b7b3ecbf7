//! The drill injects one fault after another into the network of a validator's program, and gives a verdict on each.
//! Each fault is a [`Row`] of the result. `docs/book/drill.md` describes them all.
//!
//! `cli/networks/drill.rs` calls `Drill::run`. For each row, `Drill::try_row` starts a network (`Trial::start`),
//! injects the fault and waits for the recovery (`Row::try_on`), and passes the result to `judge`. `Ok` is a pass, and
//! `Stop::NotTried` gives no verdict. `Stop::Failed` becomes a failure only if `failure_of` finds no other explanation;
//! it asks `Row::reach` for evidence that the program has met the fault.
//!
//! Rules:
//! 1. Each row has a new network and a new copy of the programs' folder ([`trial`]). Rows run in parallel.
//! 2. A row passes only if its fault was in force, and the validator works as it did before ([`scoring`]).
//! 3. A row fails only if its fault has reached the program. If the program ends although it was refused nothing, it
//!    must do so twice. A row that lacks the evidence for either verdict is *not tried*.
//! 4. The first network starts alone. If it does not come up, no row is tried.
//! 5. If a later network does not come up, or a row must show its failure twice, it runs again at the end, alone.

mod chain;
mod connection;
mod fake_miner;
mod folder;
mod miners;
mod rows;
mod scoring;
mod trial;
mod written;

pub(crate) use rows::Row;
pub(crate) use trial::Subject;

use crate::network::{
    neurons::VALIDATOR,
    node::system_failure,
    programs::{crashes, failure},
    waits::state::State,
};
use rows::Reach;
use serde::Serialize;
use std::{
    num::NonZero,
    sync::{Mutex, OnceLock},
    thread,
    time::Instant,
};
use taonet_node::ApiError;
use tokio::sync::{Semaphore, watch};
use trial::{Stop, Trial};

/// How many of a program's last lines are shown if it has printed no traceback.
const LAST_LINES: usize = 5;

/// The hint for a program that has failed, but perhaps not because of the fault.
const NOT_THE_FAULT: &str = "Look for the cause in its log. A shortened interval can let its rounds overlap.";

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
    /// Whether the program may have ended by coincidence, so that the row must fail a second time.
    #[serde(skip)]
    is_doubtful: bool,
}

impl Finding {
    fn not_tried(error: ApiError) -> Finding {
        Finding { sentence: error.sentence, remedy: Some(error.remedy), ..Finding::default() }
    }
}

/// What happens to a row while the drill runs.
pub(crate) enum Progress {
    /// It waits for this.
    Waits(Row, String),
    /// There is no verdict if its network has not come up, or if it has to run again.
    Ended(Row, Option<Verdict>),
}

/// One run of the drill.
pub(crate) struct Drill<F> {
    subject: Subject,
    is_cancelled: watch::Receiver<bool>,
    /// Is told the progress of each row.
    show: F,
    /// Limits how many networks start at once. A start needs the processor, while the rest of a row mostly waits.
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
        let waiting = Mutex::new(rows.iter().copied());
        let ended = Mutex::new(Vec::new());
        let next = || waiting.lock().ok()?.next();

        thread::scope(|scope| {
            for _ in 0..jobs.min(rows.len()) {
                scope.spawn(|| {
                    while let Some(row) = next() {
                        let result = self.attempt(row, false);
                        if let Ok(mut ended) = ended.lock() {
                            ended.push((row, result));
                        }
                    }
                });
            }
        });
        let mut ended = ended.into_inner().unwrap_or_default();
        ended.sort_by_key(|(row, _)| *row);

        // Rows that need a second attempt get it now, while nothing else runs.
        let was_crowded = jobs > 1 && self.first_start.get() == Some(&true);
        let mut findings = Vec::new();
        for (row, mut result) in ended {
            // The other rows may have kept its network from coming up.
            if result.is_err() && was_crowded {
                result = self.attempt(row, false);
            }

            let result = match result {
                Ok(first) if first.is_doubtful => {
                    self.attempt(row, true).map(|second| of_two_attempts(first, second))
                }
                result => result,
            };
            findings.push(Finding { name: row.to_string(), ..result.unwrap_or_else(Finding::not_tried) });
        }
        findings
    }

    /// Tries a row in this thread. Fails if its network does not come up. `is_last` says that no attempt will follow.
    fn attempt(&self, row: Row, is_last: bool) -> Result<Finding, ApiError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| system_failure("cannot start a runtime", &error))?;

        let mut is_cancelled = self.is_cancelled.clone();
        runtime.block_on(async {
            // Dropping the trial stops its network.
            tokio::select! {
                biased;
                _ = is_cancelled.wait_for(|is_cancelled| *is_cancelled) => Err(ApiError::stopping()),
                finding = Box::pin(self.try_row(row, is_last)) => finding,
            }
        })
    }

    async fn try_row(&self, row: Row, is_last: bool) -> Result<Finding, ApiError> {
        let turn = self.starts.acquire().await;
        if self.first_start.get() == Some(&false) {
            let sentence = "the first network did not come up".into();
            return Ok(Finding { sentence, ..Finding::default() });
        }

        let began = Instant::now();
        let show = |what: &str| (self.show)(Progress::Waits(row, what.into()));
        if let Err(error) = row.check(&self.subject) {
            (self.show)(Progress::Ended(row, Some(Verdict::NotTried)));
            return Ok(Finding::not_tried(error));
        }

        let trial = Trial::start(&self.subject, |options| row.prepare(options, &self.subject), &show).await;
        // Only the first start sets this. From then on, as many networks may start at once as there are cores.
        if self.first_start.set(trial.is_ok()).is_ok() {
            self.starts.add_permits(thread::available_parallelism().map_or(1, NonZero::get) - 1);
        }
        drop(turn);

        let mut trial = trial.inspect_err(|_| (self.show)(Progress::Ended(row, None)))?;
        let result = row.try_on(&mut trial).await;
        let finding = judge(row, &trial, result).await;

        let is_final = !finding.is_doubtful || is_last;
        (self.show)(Progress::Ended(row, is_final.then_some(finding.result)));
        Ok(Finding { seconds: began.elapsed().as_secs_f64(), ..finding })
    }
}

/// Combines the two attempts at a row whose first failure was doubtful.
fn of_two_attempts(first: Finding, second: Finding) -> Finding {
    if second.result == Verdict::Failed {
        return Finding { sentence: format!("{}, in both of two runs", second.sentence), ..second };
    }

    let sentence =
        format!("{}, but only in one of two runs, so the fault may not be the cause", first.sentence);
    Finding { result: Verdict::NotTried, sentence, remedy: Some(NOT_THE_FAULT.into()), ..first }
}

/// Decides whether a validator's failure is due to the fault. Returns an error, which makes the row *not tried*, if
/// something else explains it.
async fn failure_of(row: Row, trial: &Trial<'_>, sentence: String) -> Result<Finding, ApiError> {
    if trial.fault_began.is_none() {
        let remedy =
            "Make it set weights again and again, as `taonet up --setup FILE` shows, or raise --timeout.";
        return Err(ApiError::invalid(format!("even before the fault, {sentence}"), remedy));
    }

    let has_stopped = matches!(trial.state(), State::Ended | State::Finished | State::Dead);
    let lost = crashes::ended(trial.record()).find(|neuron| neuron.role != VALIDATOR && !neuron.is_killed());
    if !has_stopped && let Some(miner) = lost {
        let why = format!("{sentence}; but its miner {} has ended by itself", miner.name);
        return Err(ApiError::invalid(why, "Correct that miner; its log says why it has ended."));
    }

    let (sentence, is_doubtful) = match row.reach(trial).await? {
        Reach::No => {
            return Err(ApiError::invalid(
                format!("{sentence}, but the fault had not reached it"),
                NOT_THE_FAULT,
            ));
        }
        Reach::Maybe => (sentence, has_stopped),
        Reach::Yes(fact) => (format!("{sentence}; {fact}"), false),
    };

    let remedy = Some(row.remedy().to_owned());
    Ok(Finding { result: Verdict::Failed, sentence, remedy, is_doubtful, ..Finding::default() })
}

/// Turns the result of a row into a finding. If the validator has failed, it adds the traceback and the logs.
async fn judge(row: Row, trial: &Trial<'_>, result: Result<String, Stop>) -> Finding {
    let blocks = trial.blocks_to_recover;
    let finding = match result {
        Ok(sentence) => return Finding { result: Verdict::Passed, sentence, blocks, ..Finding::default() },
        Err(Stop::NotTried(error)) => return Finding { blocks, ..Finding::not_tried(error) },
        Err(Stop::Failed(sentence)) => {
            failure_of(row, trial, sentence).await.unwrap_or_else(Finding::not_tried)
        }
    };

    let calls = trial.weight_calls(trial.fault_began.unwrap_or(0)).await.unwrap_or_default();
    let as_in_original =
        |lines: &[String]| Vec::from_iter(lines.iter().map(|line| trial.folder.as_original(line)));
    let traceback = match &trial.earlier_traceback[..] {
        [] => as_in_original(&failure::last_traceback(trial.validator())),
        earlier => as_in_original(earlier),
    };
    let lines = if traceback.is_empty() { LAST_LINES } else { 0 };

    Finding {
        blocks,
        refusal: calls.iter().find(|call| call.error.is_some()).map(ToString::to_string),
        last_lines: as_in_original(&failure::output(trial.validator(), lines)),
        traceback,
        logs: failure::copy_logs(trial.record()).ok().map(|folder| folder.display().to_string()),
        ..finding
    }
}
