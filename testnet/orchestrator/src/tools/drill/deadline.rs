//! The time limit of a whole check. A check that reaches it is *not tried*: only the limits of single waits
//! (`trial.rs`) can fail a validator.

use crate::{base::process::proc_files, control::waits::MAX_STRETCH};
use std::{cell::Cell, thread, time::Duration};
use tokio::time::{Instant, sleep_until};

/// A check may need two waits that use up `--timeout`. It gets this much more for its other steps.
const OTHER_STEPS: Duration = Duration::from_secs(60);

/// Some faults last a fixed time, so a short `--timeout` does not lower the limit below this.
const MIN_LIMIT: Duration = Duration::from_secs(180);

/// The deadline of one check. The check can extend it while [`Deadline::run`] enforces it.
pub(super) struct Deadline {
    began: Instant,
    allowed: Cell<Duration>,
    /// How much time the check has lost to a busy computer.
    lost: Cell<Duration>,
    last_load: Cell<Option<Load>>,
}

/// A reading of how busy the computer is.
#[derive(Clone, Copy)]
pub(super) struct Load {
    at: Instant,
    /// How long the validator's threads have waited for a processor. This drops when a thread ends.
    starved: Duration,
    /// The load average per core, but at least 1. It also covers the node, the miners and short-lived processes.
    slowdown: f64,
}

impl Load {
    pub(super) fn now(starved: Duration) -> Load {
        Load { at: Instant::now(), starved, slowdown: load_per_core().unwrap_or(1.0).max(1.0) }
    }
}

/// Only Linux tells.
fn load_per_core() -> Option<f64> {
    Some(proc_files::load_average()? / thread::available_parallelism().ok()?.get() as f64)
}

impl Deadline {
    pub(super) fn start(timeout: Duration) -> Deadline {
        Deadline {
            began: Instant::now(),
            allowed: Cell::new(MIN_LIMIT.max(2 * timeout + OTHER_STEPS)),
            lost: Cell::default(),
            last_load: Cell::default(),
        }
    }

    pub(super) fn began(&self) -> Instant {
        self.began
    }

    /// The current limit. A busy computer extends it, but not without end.
    pub(super) fn limit(&self) -> Duration {
        let allowed = self.allowed.get();
        (allowed + self.lost.get()).min(allowed * MAX_STRETCH)
    }

    pub(super) fn extend(&self, time: Duration) {
        self.allowed.set(self.allowed.get() + time);
    }

    /// Adds the time that was lost since the previous reading, by the larger of its two measures.
    pub(super) fn note_load(&self, load: Load) {
        let Some(last) = self.last_load.replace(Some(load)) else { return };

        let starved = load.starved.saturating_sub(last.starved);
        let slowed = (load.at - last.at).mul_f64(1.0 - 1.0 / load.slowdown);
        self.lost.set(self.lost.get() + starved.max(slowed));
    }

    /// Runs `work`, or returns `None` at the deadline. `work` is then dropped in the middle of its wait, so it cannot
    /// mistake the deadline for a validator that has failed to act.
    pub(super) async fn run<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let expired = async {
            while self.began.elapsed() < self.limit() {
                sleep_until(self.began + self.limit()).await;
            }
        };

        tokio::select! {
            biased;
            done = Box::pin(work) => Some(done),
            () = expired => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::pending;
    use tokio::task::yield_now;

    #[test]
    fn a_busy_computer_extends_the_limit_across_restarts_but_not_without_end() {
        let deadline = Deadline::start(Duration::from_secs(120));
        let note = |second, starved, slowdown| {
            let at = deadline.began() + Duration::from_secs(second);
            deadline.note_load(Load { at, starved: Duration::from_secs(starved), slowdown });
        };

        for (second, starved) in [(0, 7), (20, 17), (40, 0), (60, 5)] {
            note(second, starved, 1.0);
        }
        assert_eq!(deadline.limit().as_secs(), 315);

        note(100, 5, 4.0);
        assert_eq!(deadline.limit().as_secs(), 345);

        note(120, 100_000, 1.0);
        assert_eq!(deadline.limit().as_secs(), 1_500);
    }

    #[tokio::test]
    async fn work_has_no_result_after_the_deadline_unless_it_extends_it() {
        let deadline = Deadline { allowed: Cell::default(), ..Deadline::start(Duration::ZERO) };
        assert_eq!(deadline.run(pending::<()>()).await, None);

        let work = async {
            deadline.extend(MIN_LIMIT);
            yield_now().await;
        };
        assert_eq!(deadline.run(work).await, Some(()));
    }
}
