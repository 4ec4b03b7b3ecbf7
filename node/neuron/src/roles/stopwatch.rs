//! Times an author's miner in a test.
//!
//! All neurons of a test share one computer, so the time until an answer arrives says little about the miner. Only the
//! time inside the miner's own function counts here, and a pause of the whole process counts only in small part.

use std::{
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use taonet_support::locked;

/// A time limit is counted in this many steps. A step that ends late counts for two at most.
const STEPS: u32 = 8;

tokio::task_local! {
    static CURRENT: Stopwatch;
}

/// Holds the time at which the author's function began, while that function runs.
#[derive(Clone, Default)]
pub(super) struct Stopwatch(Arc<Mutex<Option<Instant>>>);

impl Stopwatch {
    /// The stopwatch of the surrounding [`timeout`]. Elsewhere, one that nobody reads.
    pub(super) fn current() -> Stopwatch {
        CURRENT.try_with(Stopwatch::clone).unwrap_or_default()
    }

    pub(super) fn measure<T>(&self, work: impl FnOnce() -> T) -> T {
        *locked(&self.0) = Some(Instant::now());
        let result = work();
        *locked(&self.0) = None;
        result
    }

    async fn wait_for(&self, limit: Duration) {
        let step = (limit / STEPS).max(Duration::from_millis(1));
        let mut left = limit;

        while !left.is_zero() {
            let step_began = Instant::now();
            tokio::time::sleep(step.min(left)).await;

            if let Some(work_began) = *locked(&self.0) {
                let worked = work_began.max(step_began).elapsed();
                left = left.saturating_sub(worked.min(2 * step));
            }
        }
    }
}

/// Returns `None` once the measured part of `answer` has taken `limit`.
pub(super) async fn timeout<T>(limit: Duration, answer: impl Future<Output = T>) -> Option<T> {
    let stopwatch = Stopwatch::default();

    tokio::select! {
        biased;
        answer = CURRENT.scope(stopwatch.clone(), answer) => Some(answer),
        () = stopwatch.wait_for(limit) => None,
    }
}
