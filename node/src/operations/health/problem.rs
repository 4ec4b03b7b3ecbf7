//! The result of a health check: a verdict with its problems and notes.

use serde::Serialize;
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{AccountId, Code};

/// Whether a problem can go away without the operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// It may be over in a moment, as when a node has just started.
    Passing,
    /// It stays until somebody fixes it.
    Lasting,
    /// It is a fault that somebody injected with `taonet net partition` or `taonet net link`.
    Injected,
}

/// One reason why a network is unhealthy.
#[derive(Clone, Debug, Serialize)]
pub struct Problem {
    /// A stable name for programs.
    pub name: ErrorName,
    /// What is wrong.
    pub sentence: String,
    /// What to do. Each text in backticks is a complete command, and the commands are in the order to run them.
    pub remedy: String,
    /// Whether it can go away by itself.
    #[serde(skip)]
    pub kind: Kind,
    /// Whether the fix restarts a node of this computer.
    #[serde(skip)]
    pub needs_restart: bool,
}

impl Problem {
    /// A problem that stays until somebody fixes it.
    pub fn lasting(name: ErrorName, sentence: String, remedy: String) -> Problem {
        Problem { name, sentence, remedy, kind: Kind::Lasting, needs_restart: false }
    }

    /// A problem that may be over in a moment.
    pub(crate) fn passing(name: ErrorName, sentence: String, remedy: String) -> Problem {
        Problem { name, sentence, remedy, kind: Kind::Passing, needs_restart: false }
    }

    /// A fault that somebody has injected.
    pub(super) fn injected(name: ErrorName, sentence: String, remedy: String) -> Problem {
        Problem { name, sentence, remedy, kind: Kind::Injected, needs_restart: false }
    }

    /// Records whether the fix restarts a node of this computer.
    pub(super) fn with_restart(self, needs_restart: bool) -> Problem {
        Problem { needs_restart, ..self }
    }

    /// Whether no node gets a block while it lasts.
    pub fn stops_blocks(&self) -> bool {
        self.name.stops_blocks()
    }
}

impl From<Problem> for ApiError {
    fn from(problem: Problem) -> ApiError {
        ApiError::named(Code::PolicyViolation, problem.name, problem.sentence, &problem.remedy)
    }
}

/// The result of one health check of a network.
#[derive(Clone, Debug, Default)]
pub struct Verdict {
    /// The problems, in the order in which to fix them.
    pub problems: Vec<Problem>,
    /// Notes that do not make the network unhealthy, such as a node that is still syncing.
    pub notes: Vec<String>,
    /// The nodes that expect a block, each with its current height. Only a later check shows whether it comes.
    pub awaited: Vec<(AccountId, u64)>,
    /// Whether the authorities that hear each other and may vote are too few.
    pub(super) lacks_voters: bool,
}

impl Verdict {
    /// Whether there is no problem.
    pub fn is_healthy(&self) -> bool {
        self.problems.is_empty()
    }

    /// Whether some nodes can make blocks, although the network may be unhealthy.
    pub fn is_moving(&self) -> bool {
        !self.lacks_voters && !self.problems.iter().any(Problem::stops_blocks)
    }

    /// Whether a problem may go away by itself, so that a later check has another result.
    pub(crate) fn may_pass(&self) -> bool {
        self.problems.iter().any(|problem| problem.kind == Kind::Passing)
    }

    /// Reports `cause`, which keeps this computer's nodes from starting, instead of the problems that need a restart.
    pub fn rule_out_restarts(&mut self, cause: Problem) {
        self.problems.retain(|problem| !problem.needs_restart);
        self.problems.insert(0, cause);
    }

    /// The keys that `/health` and `taonet status --json` share.
    pub fn to_json(&self) -> serde_json::Value {
        serde_json::json!({ "well": self.is_healthy(), "problems": self.problems, "notes": self.notes })
    }
}
