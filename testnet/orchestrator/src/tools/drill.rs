//! The drill injects faults into the network of a validator's program, and gives a verdict on each. Each fault is one
//! [`Check`]. `docs/book/drill.md` describes them all.
//!
//! `cli/networks/drill.rs` calls `Drill::run`. For each check, `Drill::run_check` starts a network (`Trial::start`),
//! injects the fault and waits for the recovery (`Check::try_on`), and passes the outcome to `verdict::judge`.
//!
//! Rules:
//! 1. Each check has a new network and a new copy of the programs' folder ([`trial`]). Checks run in parallel.
//! 2. A check passes only if its fault was in force, and the validator works as it did before ([`scoring`]).
//! 3. A check fails only if its fault has reached the program. A check that lacks the evidence for either verdict, or
//!    that reaches its time limit ([`deadline`]), is *not tried*.
//! 4. A crash does not fail a check if the program had already recovered, or if it also crashes in a control run
//!    without the fault. If the fault has refused the program nothing, the crash must happen twice.
//! 5. The first network starts alone. If it does not come up, no check is tried.
//! 6. If a later network does not come up, or a crash must happen twice, the check runs again at the end, alone.

mod chain;
mod checks;
mod connection;
mod deadline;
mod fake_miner;
mod long_sleep;
mod miners;
mod newcomers;
mod program_output;
mod request_limit;
mod scoring;
mod slow_rpc;
mod trial;
mod verdict;

pub use checks::Check;
pub use long_sleep::LongSleep;
pub use trial::{Progress, Subject};
pub use verdict::{Finding, Verdict};

use crate::{base::system_failure, disk::isolation, observe::program_warnings};
use std::{
    num::NonZero,
    rc::Rc,
    sync::{Mutex, OnceLock},
    thread,
    time::Duration,
};
use taonet_api::ApiError;
use tokio::sync::{Semaphore, watch};
use trial::{Stop, Trial};

/// A control run lasts as long as the program had worked before its crash, and this much longer.
const CONTROL_MARGIN: Duration = Duration::from_secs(10);

/// What happens while the drill runs.
pub enum Event {
    Progress(Check, Progress),
    /// A warning about the programs. Several checks may send the same one.
    Warning(String),
    /// The check will run again at the end.
    Postponed(Check),
    /// Every check ends exactly once, even if the drill is cancelled.
    Ended(Check, Box<Finding>),
}

/// One run of the drill.
pub struct Drill<F> {
    subject: Subject,
    is_cancelled: watch::Receiver<bool>,
    /// Receives the events.
    show: F,
    /// Limits how many networks start at once. A start needs the processor, while the rest of a check mostly waits.
    starts: Semaphore,
    /// Whether the first network came up.
    first_start: OnceLock<bool>,
}

impl<F: Fn(Event) + Sync> Drill<F> {
    pub fn new(subject: Subject, is_cancelled: watch::Receiver<bool>, show: F) -> Drill<F> {
        Drill { subject, is_cancelled, show, starts: Semaphore::new(1), first_start: OnceLock::new() }
    }

    /// Runs the checks, at most `jobs` at once. Returns when all their processes have ended.
    pub fn run(&self, mut checks: Vec<Check>, jobs: usize) {
        let jobs = *self.subject.jobs.get_or_init(|| jobs.min(checks.len()));
        checks.sort_by_key(|check| check.is_quick());

        let waiting = Mutex::new(checks.into_iter());
        let postponed = Mutex::new(Vec::new());
        let next = || waiting.lock().ok()?.next();

        let work = || {
            while let Some(check) = next() {
                let result = self.run_with_control(check);
                let needs_rerun = match &result {
                    Ok(finding) => finding.is_doubtful,
                    // The other checks may have kept its network from coming up.
                    Err(_) => jobs > 1 && self.first_start.get() == Some(&true),
                };

                if needs_rerun && let Ok(mut postponed) = postponed.lock() {
                    (self.show)(Event::Postponed(check));
                    postponed.push((check, result));
                } else {
                    self.finish(check, result);
                }
            }
        };
        thread::scope(|scope| {
            for _ in 0..jobs {
                scope.spawn(work);
            }
        });

        for (check, result) in postponed.into_inner().unwrap_or_default() {
            let result = match result.or_else(|_| self.run_with_control(check)) {
                Ok(first) if first.is_doubtful => {
                    Ok(first.with_second_run(self.block_on(self.run_check(check))))
                }
                result => result,
            };
            self.finish(check, result);
        }
    }

    fn finish(&self, check: Check, result: Result<Finding, ApiError>) {
        let finding = Finding { name: check.to_string(), ..result.unwrap_or_else(Finding::not_tried) };
        (self.show)(Event::Ended(check, Box::new(finding)));
    }

    /// Runs a check, and after a crash also a control run. Fails if the check's network does not come up.
    fn run_with_control(&self, check: Check) -> Result<Finding, ApiError> {
        let finding = self.block_on(self.run_check(check))?;
        let Some(lifetime) = finding.lifetime else { return Ok(finding) };

        // Only a control run that repeats the crash overrules the evidence that the fault has reached the program.
        match self.block_on(self.crashes_without_fault(check, &finding, lifetime)) {
            Ok(true) => Ok(finding.into_crash("it crashed in the same way without the fault")),
            Ok(false) | Err(_) => Ok(finding),
        }
    }

    /// Runs `work` in this thread, unless the drill is cancelled first. Dropping `work` stops its network.
    fn block_on<T>(&self, work: impl Future<Output = Result<T, ApiError>>) -> Result<T, ApiError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| system_failure("failed to start the async runtime", &error))?;

        let work = Box::pin(work);
        let mut is_cancelled = self.is_cancelled.clone();
        runtime.block_on(async {
            tokio::select! {
                biased;
                _ = is_cancelled.wait_for(|is_cancelled| *is_cancelled) => {
                    Err(ApiError::invalid("the drill was interrupted", ""))
                }
                done = work => done,
            }
        })
    }

    async fn run_check(&self, check: Check) -> Result<Finding, ApiError> {
        let turn = self.starts.acquire().await;
        if self.first_start.get() == Some(&false) {
            return Err(ApiError::invalid("the first network failed to start", ""));
        }
        if let Err(error) = check.applies_to(&self.subject) {
            return Ok(Finding::not_tried(error));
        }

        let show = |progress| (self.show)(Event::Progress(check, progress));
        let trial = self.start(check, &show).await;
        // Only the first start sets this. From then on, as many networks may start at once as there are cores.
        if self.first_start.set(trial.is_ok()).is_ok() {
            self.starts.add_permits(thread::available_parallelism().map_or(1, NonZero::get) - 1);
        }
        drop(turn);

        let mut trial = trial?;
        let record = trial.record();
        for warning in program_warnings::of(record).await {
            (self.show)(Event::Warning(warning));
        }

        let deadline = Rc::clone(&trial.deadline);
        let outcome = deadline.run(check.try_on(&mut trial)).await.unwrap_or(Err(Stop::OutOfTime));
        let finding = verdict::judge(check, &trial, outcome).await;

        if let Some(warning) = isolation::change_warning(trial.record())? {
            (self.show)(Event::Warning(warning));
        }
        Ok(finding)
    }

    /// The control run: whether the program repeats the crash of `finding` on a network without any fault.
    async fn crashes_without_fault(
        &self,
        check: Check,
        finding: &Finding,
        lifetime: Duration,
    ) -> Result<bool, ApiError> {
        let turn = self.starts.acquire().await;
        let show = |progress| (self.show)(Event::Progress(check, progress));
        let mut trial = self.start(check, &show).await?;
        drop(turn);

        // Blocks come fast, as they did in the check, and only the time ends this wait.
        trial.block_limit = u64::MAX;
        let deadline = Rc::clone(&trial.deadline);
        let is_over = async |trial: &Trial| {
            Ok((trial.has_stopped() || deadline.began().elapsed() > lifetime + CONTROL_MARGIN).then_some(()))
        };
        deadline.run(trial.wait("a run without the fault", is_over)).await;

        Ok(finding.has_same_crash_as(&trial))
    }

    async fn start<'d>(&'d self, check: Check, show: &'d dyn Fn(Progress)) -> Result<Trial<'d>, ApiError> {
        Box::pin(Trial::start(&self.subject, |options| check.prepare(options, &self.subject), show)).await
    }
}
