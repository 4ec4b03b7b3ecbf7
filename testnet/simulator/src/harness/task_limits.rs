//! Tells an author when a simulated miner exceeds a limit that a process would enforce.
//!
//! A simulation must not depend on the speed of the computer, and tests from before there was a limit of size must
//! still pass. So only a limit that the author has set costs the answer. Everything else is a warning.

use std::{
    io::{self, Write},
    mem,
    time::{Duration, Instant},
};
use taonet_subnets::neurons::registry::{AnyTask, DEFAULT_MAX_BYTES};

/// The limits of an author's task.
#[derive(Clone, Copy)]
pub(super) struct TaskLimits {
    task: &'static str,
    max_bytes: Option<usize>,
    timeout: Duration,
    has_warned_of_size: bool,
    has_warned_of_time: bool,
}

impl TaskLimits {
    pub(super) fn new(task: &AnyTask, timeout_ms: u64) -> TaskLimits {
        TaskLimits {
            task: task.name(),
            max_bytes: task.max_bytes(),
            timeout: Duration::from_millis(timeout_ms),
            has_warned_of_size: false,
            has_warned_of_time: false,
        }
    }

    /// Whether an answer counts, on which a miner has worked since `began`.
    pub(super) fn admits(&mut self, challenge: &str, answer: &str, began: Instant) -> bool {
        let took = began.elapsed();
        if took > self.timeout && !mem::replace(&mut self.has_warned_of_time, true) {
            self.warn(&format!(
                "an answer took {took:.1?}, but would time out after {:?} on a running network; see `timeout_ms`",
                self.timeout
            ));
        }

        let bytes = challenge.len().max(answer.len());
        let limit = self.max_bytes.unwrap_or(DEFAULT_MAX_BYTES);
        if bytes > limit && !mem::replace(&mut self.has_warned_of_size, true) {
            self.warn(&format!(
                "a message is {bytes} bytes long, but the limit is {limit}; see `TaskRegistry::max_bytes`"
            ));
        }
        bytes <= limit || self.max_bytes.is_none()
    }

    fn warn(&self, sentence: &str) {
        // Cargo would hide the output of `eprintln!` in a test that passes.
        let _ = writeln!(io::stderr(), "warning: in the task `{}`, {sentence}", self.task);
    }
}
