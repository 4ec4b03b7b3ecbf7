//! Scenarios: a network, events, and expected results, in one file.
//!
//! Reading order: [`file`](mod@file) is the format; [`mod@read`] and `validate` find errors in it; [`expr`] and `facts`
//! are the language of assertions; [`mod@run`] runs a scenario on a [`backend`]; [`record`] and [`report`] keep the
//! results.

pub mod backend;
pub mod expr;
mod facts;
pub mod file;
pub mod library;
pub mod read;
pub mod record;
pub mod report;
pub mod run;
#[cfg(test)]
mod tests;
pub mod validate;

pub use backend::{Backend, BackendError, SimBackend};
pub use file::{Layer, Scenario};
pub use read::{Checked, ScenarioError, broken, read, read_setup};
pub use run::{Report, run};
