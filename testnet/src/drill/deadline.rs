//! The time limit of a whole check. A check that reaches it is *not tried*: only the limits of single waits
//! (`trial.rs`) can fail a validator.

use crate::network::waits::MAX_STRETCH;
use std::{cell::Cell, time::Duration};
use tokio::time::{Instant, sleep_until};

/// A check may need two waits that use up `--timeout`. It gets this much more for its other steps.
const OTHER_STEPS: Duration = Duration::from_secs(60);

/// Some faults last a fixed time, so a short `--timeout` does not lower the limit below this.
const MIN_LIMIT: Duration = Duration::from_secs(180);

/// The deadline of one check. The check can extend it while [`Deadline::run`] enforces it.
pub(super) struct Deadline {
    began: Instant,
    allowed: Cell<Duration>,
    /// How long the validator has waited for a processor since the check began.
    starved: Cell<Duration>,
    /// The last value that [`Deadline::note_starved`] was given.
    last_reading: Cell<Option<Duration>>,
}

impl Deadline {
    pub(super) fn start(timeout: Duration) -> Deadline {
        Deadline {
            began: Instant::now(),
            allowed: Cell::new(MIN_LIMIT.max(2 * timeout + OTHER_STEPS)),
            starved: Cell::default(),
            last_reading: Cell::default(),
        }
    }

    pub(super) fn began(&self) -> Instant {
        self.began
    }

    /// The current limit. A busy computer extends it, but not without end.
    pub(super) fn limit(&self) -> Duration {
        let allowed = self.allowed.get();
        (allowed + self.starved.get()).min(allowed * MAX_STRETCH)
    }

    pub(super) fn extend(&self, time: Duration) {
        self.allowed.set(self.allowed.get() + time);
    }

    /// Takes a reading of how long the validator's threads have waited for a processor. The reading drops when a
    /// thread ends or the program restarts, so only its increases are added up.
    pub(super) fn note_starved(&self, reading: Duration) {
        if let Some(last) = self.last_reading.replace(Some(reading)) {
            self.starved.set(self.starved.get() + reading.saturating_sub(last));
        }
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
        for reading in [7, 17, 0, 5] {
            deadline.note_starved(Duration::from_secs(reading));
        }
        assert_eq!(deadline.limit().as_secs(), 315);

        deadline.note_starved(Duration::from_secs(100_000));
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
