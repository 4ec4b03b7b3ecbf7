//! Turns the outcome of a check into a [`Finding`]: a verdict, with its evidence and a hint.
//!
//! Start at `judge`. A validator's failure becomes the verdict *failed* only if `failure_of` finds no other
//! explanation. If the program has crashed, `drill.rs` may run it again, and then revises the finding.

use super::{
    checks::{Check, Reach},
    long_sleep::LongSleep,
    program_output::shape,
    trial::{Stop, Trial},
};
use crate::observe::{crashes, failure, refused_weights, services};
use serde::Serialize;
use std::time::Duration;
use taonet_api::ApiError;

/// How many of a program's last lines are shown if it has printed no traceback.
const LAST_LINES: usize = 5;

/// The hint for a program that has failed, but perhaps not because of the fault.
const NOT_THE_FAULT: &str =
    "Look for the cause in its log. A shortened interval can make its rounds overlap.";

const FIX_THE_CRASH: &str = "Fix the crash, and run this check again.";

/// The verdict on a check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Passed,
    Failed,
    #[default]
    NotTried,
}

/// The result of a check. It is also printed as JSON, so the names of its fields are public.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Finding {
    pub name: String,
    pub result: Verdict,
    /// Whether the check has no verdict because the program crashed for some other reason than the fault.
    pub crashed: bool,
    pub sentence: String,
    /// After how many blocks weights counted again, if they did.
    pub blocks: Option<u64>,
    /// The first call about weights that the chain has refused since the fault.
    pub refusal: Option<String>,
    pub traceback: Vec<String>,
    pub last_lines: Vec<String>,
    pub remedy: Option<String>,
    /// The folder with the logs of a check that has not passed.
    pub logs: Option<String>,
    pub seconds: f64,
    #[serde(skip)]
    pub longest_sleep: Option<LongSleep>,
    /// How long the program had worked, if it has failed the check by crashing.
    #[serde(skip)]
    pub(super) lifetime: Option<Duration>,
    /// Whether that crash may be a coincidence, so that the check must fail a second time.
    #[serde(skip)]
    pub(super) is_doubtful: bool,
}

impl Finding {
    pub(super) fn not_tried(error: ApiError) -> Finding {
        let remedy = Some(error.remedy).filter(|remedy| !remedy.is_empty());
        Finding { sentence: error.sentence, remedy, ..Finding::default() }
    }

    /// Keeps the evidence, but reports a crash in place of a verdict on the fault.
    pub(super) fn into_crash(self, sentence: &str) -> Finding {
        Finding {
            result: Verdict::NotTried,
            crashed: true,
            sentence: sentence.to_owned(),
            remedy: Some(FIX_THE_CRASH.to_owned()),
            refusal: None,
            is_doubtful: false,
            ..self
        }
    }

    /// Whether the program of another run has crashed in the same place and with the same error, apart from numbers.
    pub(super) fn has_same_crash_as(&self, other: &Trial) -> bool {
        let shapes = |lines: &[String]| Vec::from_iter(lines.iter().map(|line| shape(line)));
        other.has_stopped() && shapes(&self.traceback) == shapes(&traceback_of(other))
    }

    /// Combines a doubtful failure with the second run of its check.
    pub(super) fn with_second_run(self, second: Result<Finding, ApiError>) -> Finding {
        let doubt = match second {
            Ok(second) if second.result == Verdict::Failed => {
                return Finding { sentence: format!("{}, in both runs", second.sentence), ..second };
            }
            Ok(second) if second.result == Verdict::Passed => "in only one of two runs",
            _ => "a second run was inconclusive",
        };

        let sentence = format!("{}, but {doubt}, so the fault may not be the cause", self.sentence);
        Finding { result: Verdict::NotTried, sentence, remedy: Some(NOT_THE_FAULT.into()), ..self }
    }
}

/// Turns the outcome of a check into a finding.
pub(super) async fn judge(check: Check, trial: &Trial<'_>, outcome: Result<String, Stop>) -> Finding {
    let finding = match outcome {
        Ok(sentence) => Finding { result: Verdict::Passed, sentence, ..Finding::default() },
        Err(Stop::NotTried(error)) => Finding::not_tried(error),
        Err(Stop::OutOfTime) => with_evidence(trial, out_of_time(trial).await).await,
        Err(Stop::Failed(sentence)) => {
            let finding = failure_of(check, trial, sentence).await.unwrap_or_else(Finding::not_tried);
            with_evidence(trial, finding).await
        }
        Err(Stop::Flawed(sentence)) => {
            let finding = failure_of(check, trial, sentence).await.unwrap_or_else(Finding::not_tried);
            Finding { logs: keep_logs(trial), ..finding }
        }
    };

    Finding { blocks: trial.blocks_to_recover, longest_sleep: LongSleep::of(trial.validator()), ..finding }
}

async fn out_of_time(trial: &Trial<'_>) -> Finding {
    let limit = trial.deadline.limit().as_secs();
    let sentence =
        format!("the check reached its time limit of {limit} s while waiting for {}", trial.awaited);
    let mut hint = "Raise --timeout, or shorten the validator's interval.".to_owned();
    if trial.subject.jobs.get() > Some(&1) {
        hint += " On a busy computer, try --jobs 1.";
    }
    Finding::not_tried(unexplained(trial, sentence, &hint).await)
}

/// The error for a validator that has not done its work. `hint` is used unless the chain refuses its weights.
async fn unexplained(trial: &Trial<'_>, sentence: String, hint: &str) -> ApiError {
    match refused_weights::latest(trial.record(), trial.validator()).await {
        Some(refusal) => ApiError::invalid(sentence, &refused_weights::hint(trial.validator(), &refusal)),
        None => ApiError::invalid(sentence, hint),
    }
}

/// Decides whether a validator's failure is due to the fault. Returns an error, which makes the check *not tried*, if
/// something else explains it.
async fn failure_of(check: Check, trial: &Trial<'_>, sentence: String) -> Result<Finding, ApiError> {
    if trial.fault_began.is_none() {
        let hint = "The validator must keep setting weights. Check that it does with `taonet up --setup \
            FILE`, or raise --timeout.";
        return Err(unexplained(trial, format!("even before the fault, {sentence}"), hint).await);
    }

    let has_stopped = trial.has_stopped();
    if has_stopped && trial.has_recovered().await? {
        return Ok(
            Finding::default().into_crash("it recovered from the fault and sent weights, but crashed later")
        );
    }

    if let Some(service) = services::crashed(trial.record()).next() {
        let why = format!("{sentence}; however, the service {} has crashed", service.name);
        return Err(ApiError::invalid(why, "Fix that service. Its log shows why it crashed."));
    }

    let lost = crashes::ended(trial.record()).find(|neuron| !neuron.is_validator() && !neuron.is_killed());
    if !has_stopped && let Some(miner) = lost {
        let why = format!("{sentence}; however, miner {} has crashed", miner.name);
        return Err(ApiError::invalid(why, "Fix that miner. Its log shows why it crashed."));
    }

    if !trial.has_permit().await? {
        let why = format!("{sentence}; however, it has lost its validator permit");
        return Err(ApiError::invalid(why, "Give the validator much more stake than any miner."));
    }

    let (sentence, is_doubtful) = match check.reach(trial).await? {
        Reach::No => {
            let why = format!("{sentence}, but the fault had not affected it yet");
            return Err(unexplained(trial, why, NOT_THE_FAULT).await);
        }
        Reach::Maybe => (sentence, has_stopped),
        Reach::Yes(fact) => (format!("{sentence}; {fact}"), false),
    };

    Ok(Finding {
        result: Verdict::Failed,
        sentence,
        remedy: Some(check.remedy().to_owned()),
        lifetime: has_stopped.then(|| trial.deadline.began().elapsed()),
        is_doubtful,
        ..Finding::default()
    })
}

/// Adds the first refused weights, the program's traceback or last lines, and the logs.
async fn with_evidence(trial: &Trial<'_>, finding: Finding) -> Finding {
    let calls = trial.weight_calls(trial.fault_began.unwrap_or(0)).await.unwrap_or_default();
    let refusal = if finding.crashed { None } else { calls.iter().find(|call| call.error.is_some()) };

    let traceback = traceback_of(trial);
    let lines = if traceback.is_empty() { LAST_LINES } else { 0 };

    Finding {
        refusal: refusal.map(ToString::to_string),
        last_lines: with_original_paths(trial, &failure::output(trial.validator(), lines)),
        traceback,
        logs: keep_logs(trial),
        ..finding
    }
}

/// The last traceback of the run that met the fault.
fn traceback_of(trial: &Trial) -> Vec<String> {
    match &trial.earlier_traceback[..] {
        [] => with_original_paths(trial, &failure::last_traceback(trial.validator())),
        earlier => with_original_paths(trial, earlier),
    }
}

fn with_original_paths(trial: &Trial, lines: &[String]) -> Vec<String> {
    lines.iter().map(|line| trial.with_original_paths(line)).collect()
}

fn keep_logs(trial: &Trial) -> Option<String> {
    failure::copy_logs(trial.record()).ok().map(|folder| folder.display().to_string())
}
