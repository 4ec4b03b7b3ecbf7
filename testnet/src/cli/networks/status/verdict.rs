//! Looks at a network until its verdict has evidence, and shows that verdict.
//!
//! Rules:
//! 1. A block that is due must be seen to come. The nodes themselves say when it is too late for that.
//! 2. A problem that may pass counts only if the network is still not well after [`PASSING_TIME`].
//! 3. The exit code is 1 if the network is not well, unless links cut or muted by `taonet net` are the only cause.

use crate::cli::output::{CliError, Output, failure_if, wrap};
use serde_json::{Value, json};
use std::{process::ExitCode, time::Duration};
use taonet_chain::AccountId;
use taonet_node::health::{HealthSnapshot, Kind, Verdict};
use tokio::time::{Instant, sleep};

/// See rule 2. Nodes find each other again in less time.
const PASSING_TIME: Duration = Duration::from_secs(10);

/// No look begins after this time, whatever the nodes say.
const LONGEST_TIME: Duration = Duration::from_secs(90);

/// The pause between two looks grows from the first to the second. From then on, the user is told of the wait.
const PAUSES: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(500));

/// Repeats `look` as the rules say, and returns its last result: a verdict, and the view on which it rests.
pub(super) async fn settled<View>(
    look: impl AsyncFn() -> Result<(Verdict, View), CliError>,
    seen_in: impl Fn(&View) -> &HealthSnapshot,
    output: Output,
) -> Result<(Verdict, View), CliError> {
    let began = Instant::now();
    let mut screen = output.screen();
    let mut unwell_since = began;
    let mut awaited = None::<Vec<(AccountId, u64)>>;
    loop {
        let (mut verdict, view) = look().await.inspect_err(|_| screen.end_status())?;
        let snapshot = seen_in(&view);
        let doubt = if let Some(problem) = verdict.problems.iter().find(|one| one.kind == Kind::Passing) {
            awaited = None;
            (unwell_since.elapsed() < PASSING_TIME).then(|| format!(" {}; looking again", problem.sentence))
        } else {
            unwell_since = Instant::now();
            let awaited = awaited.get_or_insert_with(|| verdict.awaited.clone());
            awaited.retain(|one| verdict.is_healthy() && verdict.awaited.contains(one));
            let late = awaited.first().and_then(|(account, _)| snapshot.facts(account));
            verdict
                .problems
                .extend(late.filter(|_| began.elapsed() > LONGEST_TIME).map(|node| snapshot.no_blocks(node)));
            let late = late.filter(|_| verdict.is_healthy());
            late.map(|node| format!(" waiting for the next block of {}", snapshot.name(&node.account)))
        };
        let Some(doubt) = doubt else {
            screen.end_status();
            return Ok((verdict, view));
        };
        let pause = (began.elapsed() / 4).clamp(PAUSES.0, PAUSES.1);
        if pause == PAUSES.1 {
            screen.long_progress(&doubt);
        }
        sleep(pause).await;
    }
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
    let notes = verdict.notes.iter().map(|note| wrap("", 2, note));
    let problems = verdict.problems.iter().map(|problem| {
        let remedy = problem.remedy.replace("; ", ";\n       ");
        format!("{}  try: {remedy}\n", wrap("not well: ", 2, &problem.sentence))
    });
    let well =
        verdict.is_healthy().then(|| "well: the nodes agree, and can make the next block\n".to_owned());
    notes.chain(problems).chain(well).collect()
}

/// Rule 3.
pub(super) fn exit_code(verdict: &Verdict) -> ExitCode {
    failure_if(verdict.problems.iter().any(|problem| problem.kind != Kind::Injected))
}
