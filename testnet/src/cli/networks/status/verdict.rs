//! Checks a network's health repeatedly until the verdict is certain, and formats that verdict.
//!
//! A single check can mislead in both directions, so:
//! 1. A network is healthy only once the blocks that are due have been seen to come. The nodes themselves report when
//!    it is too late for a block.
//! 2. A problem that may be temporary counts only if it is still there after [`PASSING_TIME`].

use crate::cli::output::{CliError, Output, failure_if, grouped, legend, wrap};
use serde_json::{Value, json};
use std::{
    process::ExitCode,
    time::{Duration, UNIX_EPOCH},
};
use taonet_chain::AccountId;
use taonet_node::health::{HealthSnapshot, Kind, Verdict};
use taonet_support::layout::pastable;
use tokio::time::{Instant, sleep};

/// How long a problem that may be temporary is tolerated. Nodes reconnect in less time.
const PASSING_TIME: Duration = Duration::from_secs(10);

/// After this time, a block that is still awaited counts as a problem, whatever the nodes say.
const LONGEST_TIME: Duration = Duration::from_secs(90);

/// The pause between two checks grows from the shortest to the longest. From then on, the user is told of the wait.
const SHORTEST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// The chain's clock gets a note if it is at least this far ahead.
const NOTED_LEAD: Duration = Duration::from_secs(10);

/// Repeats `check` until its verdict is certain, and returns its last result: the verdict, and the view of the network
/// on which it rests. `snapshot_of` extracts the nodes' reports from such a view.
pub(super) async fn settled<View>(
    check: impl AsyncFn() -> Result<(Verdict, View), CliError>,
    snapshot_of: impl Fn(&View) -> &HealthSnapshot,
    output: Output,
) -> Result<(Verdict, View), CliError> {
    let began = Instant::now();
    let mut screen = output.screen();
    let mut unhealthy_since = began;
    // The blocks that must be seen to come, each with the account of its node.
    let mut awaited = None::<Vec<(AccountId, u64)>>;

    loop {
        let (mut verdict, view) = check().await.inspect_err(|_| screen.end_status())?;
        let snapshot = snapshot_of(&view);

        // The reason to check again, if there is one.
        let mut doubt = None;
        if let Some(problem) = verdict.problems.iter().find(|problem| problem.kind == Kind::Passing) {
            awaited = None;
            if unhealthy_since.elapsed() < PASSING_TIME {
                doubt = Some(format!(" {}; checking again", problem.sentence));
            }
        } else {
            unhealthy_since = Instant::now();

            // Wait only for the blocks that were due at the first check without a temporary problem, and only while
            // the network is healthy.
            let awaited = awaited.get_or_insert_with(|| verdict.awaited.clone());
            awaited.retain(|block| verdict.is_healthy() && verdict.awaited.contains(block));

            if let Some(node) = awaited.first().and_then(|(account, _)| snapshot.facts(account)) {
                if began.elapsed() > LONGEST_TIME {
                    verdict.problems.push(snapshot.no_blocks(node));
                }
                if verdict.is_healthy() {
                    doubt =
                        Some(format!(" waiting for the next block from {}", snapshot.name(&node.account)));
                }
            }
        }

        let Some(doubt) = doubt else {
            screen.end_status();
            verdict.notes.extend(clock_note(snapshot));
            return Ok((verdict, view));
        };

        let pause = (began.elapsed() / 4).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
        if pause == LONGEST_PAUSE {
            screen.long_progress(&doubt);
        }
        sleep(pause).await;
    }
}

/// Says that the chain's clock is ahead. A program that compares timestamps with its own clock then gets negative ages.
fn clock_note(snapshot: &HealthSnapshot) -> Option<String> {
    let clock = Duration::from_millis(snapshot.best()?.clock_ms);
    let lead = clock.checked_sub(UNIX_EPOCH.elapsed().ok()?).filter(|lead| *lead >= NOTED_LEAD)?;

    Some(format!(
        "the chain's clock is {} s ahead of this computer's; mining or instant mode advances it",
        grouped(lead.as_secs())
    ))
}

/// Adds the verdict to the other keys of `taonet status --json`.
pub(super) fn with_json(verdict: &Verdict, mut value: Value) -> Value {
    if let (Some(all), Value::Object(shared)) = (value.as_object_mut(), verdict.to_json()) {
        all.extend(shared);
    }

    let lines = verdict.problems.iter().flat_map(|problem| [&problem.sentence, &problem.remedy]);
    value["warnings"] = json!(Vec::from_iter(lines));
    value["moving"] = json!(verdict.is_moving());
    value
}

/// The last lines of `taonet status`. A remedy is not wrapped, so that its commands can be copied.
pub(super) fn text(verdict: &Verdict) -> String {
    let mut text = String::new();
    for note in &verdict.notes {
        text += &legend(wrap("", 2, note));
    }

    for problem in &verdict.problems {
        let remedy = pastable(&problem.remedy).replace("; ", ";\n       ");
        text += &format!("{}  try: {remedy}\n", wrap("unhealthy: ", 2, &problem.sentence));
    }

    if verdict.is_healthy() {
        text += "healthy: the nodes agree and can produce the next block\n";
    }
    text
}

/// The exit code is 1 if the network is unhealthy, unless links that `taonet net` has cut or muted are the only cause.
pub(super) fn exit_code(verdict: &Verdict) -> ExitCode {
    failure_if(verdict.problems.iter().any(|problem| problem.kind != Kind::Injected))
}
