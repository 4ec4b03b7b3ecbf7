//! `taonet net recover`: resumes the chain after too many authorities have lost their databases.

use crate::cli::{
    input::lookup,
    output::{CliError, CommandResult, Output, ask, block_on},
};
use serde_json::json;
use std::{path::Path, process::ExitCode};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::Code;
use taonet_node::{
    cli::Global,
    health::{AskFacts, HealthSnapshot},
};
use taonet_orchestrator::{
    control::recovery::{OwnNode, Survey},
    disk::NetworkRecord,
    observe::in_time,
};

pub(super) fn run(global: &Global) -> CommandResult {
    let record = if global.rpc.is_empty() || global.network.is_some() {
        Some(lookup::find(global.network.as_deref())?)
    } else {
        lookup::record(global)
    };

    match record {
        Some(record) => block_on(on_this_computer(record, global))?,
        None => block_on(recover(async || survey_addresses(global).await, None, global))?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn on_this_computer(mut record: NetworkRecord, global: &Global) -> Result<(), CliError> {
    let _turn = record.take_turn("resuming the chain").await?;

    recover(async || Ok(Survey::of(&record).await), Some(&record.dir), global).await
}

/// Asks the nodes of `--rpc`, and through them their peers.
async fn survey_addresses(global: &Global) -> Result<Survey, ApiError> {
    let mut survey = Survey { snapshot: HealthSnapshot::default(), own: Vec::new() };

    for address in &global.rpc {
        let client = in_time(address, global.access.connect(address)).await?;
        let snapshot = in_time(address, client.facts(true)).await?;

        survey.own.extend(snapshot.nodes.first().cloned().map(|facts| OwnNode { facts, client }));
        survey.snapshot.add(snapshot);
    }
    Ok(survey)
}

/// Resumes the chain from the longest copy, if it waits for recovery. `survey_nodes` collects the state of the nodes,
/// and `dir` is the network's folder if the network is on this computer.
async fn recover(
    survey_nodes: impl AsyncFn() -> Result<Survey, ApiError>,
    dir: Option<&Path>,
    global: &Global,
) -> Result<(), CliError> {
    let output = Output::from(global);
    let survey = Survey::when_settled(survey_nodes, &mut output.screen()).await?;

    if survey.furthest().is_some() && !survey.needs_recovery() {
        output.result(&json!({ "resumed": false }), || {
            "nothing to recover: the chain is not waiting for an authority that has lost its database\n"
                .to_owned()
        });
        return Ok(());
    }
    if !global.yes && !survey.keeps_all_blocks() {
        confirm(&survey)?;
    }

    let recovery = survey.resume(dir).await?;
    output.result(&json!(recovery), || format!("{recovery}\n"));
    Ok(())
}

/// Asks the user whether the chain may go on without blocks that somebody may still have.
fn confirm(survey: &Survey) -> Result<(), ApiError> {
    let Some(copy) = survey.furthest() else { return Ok(()) };
    let copies = survey.snapshot.describe_copies();
    let step = if copy.has_blocks() {
        format!("discard any blocks after {}", copy.height)
    } else {
        "start a new chain".to_owned()
    };

    if ask(&format!("{copies}\nDo you want to {step}?")) == Some(true) {
        return Ok(());
    }
    let sentence = format!("the chain was not resumed, because that would {step}: {copies}");
    let remedy = "Restore any nodes or databases that may have more blocks, or add --yes.";
    Err(ApiError::named(Code::PolicyViolation, ErrorName::NotConfirmed, sentence, remedy))
}
