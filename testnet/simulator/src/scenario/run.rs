//! Runs a scenario block by block.
//!
//! Rules:
//! 1. After each block, the runner first records the state. Then it checks the assertions for this block, and finally
//!    it applies the actions for this block.
//! 2. If an assertion fails after a block, the run ends there. If the run reaches its regular end, all final assertions
//!    are checked, even if some of them fail.
//! 3. An assertion or action that is scheduled after the run's last block counts as a failure. Such failures are not
//!    reported if an assertion has already failed.
//! 4. An error that stops the run is not a failed assertion: it is reported as [`HarnessError`].

use super::{
    backend::{Backend, ClusterBackend, SimBackend},
    expr::{Expr, Value},
    facts::Current,
    file::{BackendKind, Checked, Until, When},
    read::{MAX_BLOCKS, check_backend},
    record::Recording,
};
use crate::harness::HarnessError;
use serde::Serialize;
use std::{collections::BTreeSet, fmt};
use taonet_chain::{Hash, query};

/// The result of an assertion.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct CheckResult {
    /// The assertion.
    pub expr: String,
    /// The assertion's explanation.
    pub about: String,
    /// When the assertion is checked.
    pub when: String,
    /// Whether the assertion held each time.
    pub held: bool,
    /// How often the assertion was checked.
    pub asked: u64,
    /// The block of the last check.
    pub block: u64,
    /// The values that the last check read from the network (*facts*), such as `stake('val')`.
    pub facts: Vec<(String, String)>,
    /// A message for the report if the run ended before the assertion was due.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missed: Option<String>,
}

impl CheckResult {
    /// When the assertion was checked, or why it was not.
    pub fn found(&self) -> String {
        self.missed.clone().unwrap_or_else(|| format!("block {}", self.block))
    }
}

/// The result of a run.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The name of the scenario.
    pub scenario: String,
    /// The backend.
    pub layer: BackendKind,
    /// The seed.
    pub seed: u64,
    /// The last block.
    pub height: u64,
    /// The state root after the last block.
    pub root: Hash,
    /// The results of all assertions in the order of the file, followed by actions that were never applied.
    pub findings: Vec<CheckResult>,
    /// The recorded data for plots and tables.
    #[serde(skip)]
    pub recording: Recording,
    /// The latest events, newest last.
    #[serde(skip)]
    pub trace: Vec<String>,
    /// The name and the log of each process. The list is empty unless an assertion failed.
    #[serde(skip)]
    pub logs: Vec<(String, String)>,
}

impl Report {
    /// Whether every assertion held.
    pub fn held(&self) -> bool {
        self.findings.iter().all(|result| result.held)
    }
}

/// Prints the failed assertions with their facts. Prints nothing if all assertions held.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for result in self.findings.iter().filter(|result| !result.held) {
            writeln!(f, "    {}: {}", result.found(), result.expr)?;
            for (fact, value) in &result.facts {
                writeln!(f, "      {fact} = {value}")?;
            }
        }
        Ok(())
    }
}

/// Runs a scenario on a backend; `progress` is called with every height.
///
/// # Errors
/// If the scenario cannot be run to its end.
pub fn run(
    checked: &Checked,
    backend: &mut dyn Backend,
    progress: &mut dyn FnMut(u64),
) -> Result<Report, HarnessError> {
    run_blocks(checked, backend, true, &mut |backend| backend.view().map(|view| progress(view.height())))
}

/// A callback that is called with the network after every block.
type Observer<'a> = &'a mut dyn FnMut(&dyn Backend) -> Result<(), HarnessError>;

/// Like [`run`], but a failed assertion does not end the run. Its result stays that of its first failure.
pub(crate) fn run_to_end(
    checked: &Checked,
    backend: &mut dyn Backend,
    observe: Observer<'_>,
) -> Result<Report, HarnessError> {
    run_blocks(checked, backend, false, observe)
}

/// Runs a scenario. With `ends_at_failure`, the run ends after the first block in which an assertion fails.
fn run_blocks(
    checked: &Checked,
    backend: &mut dyn Backend,
    ends_at_failure: bool,
    observe: Observer<'_>,
) -> Result<Report, HarnessError> {
    let mut run = Run::new(checked);
    while !run.is_over(backend)? {
        if backend.view()?.height() >= MAX_BLOCKS {
            return Err(HarnessError::TooLarge(format!(
                "the scenario did not end within {MAX_BLOCKS} blocks"
            )));
        }

        backend.advance()?;
        let height = backend.view()?.height();
        observe(backend)?;
        run.record(backend)?;

        // Assertions see the block before the actions that are scheduled after it.
        if !run.check_block(backend)? && ends_at_failure {
            return run.report(backend);
        }
        for scheduled in checked.scenario.actions.iter().filter(|scheduled| scheduled.block == height) {
            backend.apply(&scheduled.action)?;
            run.recording.action(height, &scheduled.action);
        }
    }

    run.check(backend, |when| when == When::End)?;
    run.report(backend)
}

/// The results of a run so far.
struct Run<'a> {
    checked: &'a Checked,
    recording: Recording,
    /// One result for each assertion, in the order of the file.
    results: Vec<CheckResult>,
}

impl<'a> Run<'a> {
    fn new(checked: &'a Checked) -> Run<'a> {
        let results = checked.scenario.assertions.iter().map(|assertion| CheckResult {
            expr: assertion.expr.clone(),
            about: assertion.about.clone(),
            when: assertion.when.to_string(),
            held: true,
            ..CheckResult::default()
        });
        Run { checked, recording: Recording::default(), results: results.collect() }
    }

    fn is_over(&self, backend: &dyn Backend) -> Result<bool, HarnessError> {
        let view = backend.view()?;
        Ok(match self.checked.scenario.time.until {
            Until::Blocks(blocks) => view.height() >= blocks,
            Until::Epochs(epochs) => query::subnet(view.state(), backend.setup().first_netuid())
                .is_none_or(|subnet| subnet.epochs.ran >= epochs),
        })
    }

    /// Records the subnets, the events, the facts and the nodes after a block, for the report.
    fn record(&mut self, backend: &dyn Backend) -> Result<(), HarnessError> {
        let view = backend.view()?;
        let block = view.height();
        let recording = &mut self.recording;
        recording.described_block(&view, backend.setup(), backend.events(), |subnet| backend.epoch(subnet));

        // Plot every fact that an assertion reads, even in blocks in which it is not checked.
        let mut facts = Vec::new();
        for expression in &self.checked.expressions {
            expression.observe(&Current { backend, view }, &mut facts);
        }
        for (fact, value) in facts {
            match value {
                Value::Number(number) => recording.fact(block, fact, number),
                Value::Truth(holds) => recording.fact(block, fact, holds.into()),
                Value::Text(_) => {}
            }
        }

        let nodes = backend.nodes();
        let highest = nodes.iter().map(|(_, height)| *height).max().unwrap_or(0);
        for (name, height) in nodes {
            self.recording.node(&name, backend.seconds(), height, highest - height);
        }
        Ok(())
    }

    /// Checks the assertions that are due at the current height. Returns whether all of them held.
    fn check_block(&mut self, backend: &dyn Backend) -> Result<bool, HarnessError> {
        let view = backend.view()?;
        let height = view.height();
        let epoch_ran = query::subnets(view.state()).iter().any(|subnet| subnet.epochs.last_block == height);
        self.check(backend, |when| match when {
            When::EveryBlock => true,
            When::EveryEpoch => epoch_ran,
            When::Block(block) => block == height,
            When::End => false,
        })
    }

    /// Checks the assertions that are due and have not failed yet. Returns whether all of these held.
    fn check(&mut self, backend: &dyn Backend, is_due: impl Fn(When) -> bool) -> Result<bool, HarnessError> {
        let assertions = self.checked.scenario.assertions.iter().zip(&self.checked.expressions);
        let mut all_held = true;
        for ((assertion, expression), result) in assertions.zip(&mut self.results) {
            if result.held && is_due(assertion.when) {
                all_held &= check_one(expression, result, backend)?;
            }
        }
        Ok(all_held)
    }

    fn report(mut self, backend: &dyn Backend) -> Result<Report, HarnessError> {
        let height = backend.view()?.height();
        self.add_missed(height);
        let held = self.results.iter().all(|result| result.held);
        Ok(Report {
            scenario: self.checked.scenario.name.get_ref().clone(),
            layer: backend.layer(),
            seed: self.checked.scenario.setup.seed,
            height,
            root: backend.root(),
            findings: self.results,
            recording: self.recording,
            trace: backend.trace(),
            logs: if held { Vec::new() } else { backend.logs() },
        })
    }

    /// Adds failures for the assertions and actions that the run never reached.
    fn add_missed(&mut self, height: u64) {
        if self.results.iter().any(|result| !result.held) {
            return;
        }

        let why = |what| Some(format!("never {what}, because the run ended at block {height}"));
        for result in self.results.iter_mut().filter(|result| result.asked == 0) {
            result.held = false;
            result.block = height;
            result.missed = why("checked");
        }

        for scheduled in self.checked.scenario.actions.iter().filter(|scheduled| scheduled.block > height) {
            self.results.push(CheckResult {
                expr: format!("the action after block {}", scheduled.block),
                when: format!("block {}", scheduled.block),
                block: height,
                missed: why("applied"),
                ..CheckResult::default()
            });
        }
    }
}

/// Evaluates one assertion, and notes the outcome in `result`. Returns whether the assertion holds.
fn check_one(
    expression: &Expr,
    result: &mut CheckResult,
    backend: &dyn Backend,
) -> Result<bool, HarnessError> {
    let view = backend.view()?;
    let evaluation = expression.check(&Current { backend, view }).map_err(|error| {
        HarnessError::Backend(format!(
            "`{}`, at character {}: {error}",
            result.expr,
            error.in_assertion() + 1
        ))
    })?;

    result.held = evaluation.holds;
    result.asked += 1;
    result.block = view.height();
    result.facts = evaluation.facts.into_iter().map(|(fact, value)| (fact, value.to_string())).collect();
    Ok(evaluation.holds)
}

/// Checks that no two scenarios have the same name. Result files are named after their scenario, so scenarios with the
/// same name would overwrite each other's files.
///
/// # Errors
/// A name that is used twice.
pub fn distinct<'a>(names: impl IntoIterator<Item = &'a str>) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    for name in names {
        if !seen.insert(name) {
            return Err(format!("two scenarios have the name `{name}`"));
        }
    }
    Ok(())
}

/// Starts the network of a scenario in this process, on the backend that `scenario.on` selects.
///
/// # Errors
/// If the backend cannot run the scenario, or the network does not start.
pub fn start(checked: &Checked) -> Result<Box<dyn Backend>, HarnessError> {
    check_backend(checked).map_err(HarnessError::backend)?;
    let scenario = &checked.scenario;
    match scenario.on {
        BackendKind::Sim => Ok(Box::new(SimBackend::new(scenario)?)),
        BackendKind::Cluster => Ok(Box::new(ClusterBackend::new(scenario)?)),
        BackendKind::Processes => {
            Err(HarnessError::Backend("only `taonet scenario run` can start processes".to_owned()))
        }
    }
}
