//! Prints the report of `taonet up --until-epoch`. If miners earned nothing, it says why, while the network still runs.

use crate::cli::{
    chain::explain::Executed,
    output::{CliError, Output, failure_if},
};
use serde_json::json;
use std::{io::Write, process::ExitCode};
use taonet_explain::Names;
use taonet_orchestrator::{
    base::screen::{program, wrapping::print_even_if_quiet},
    control::waits::epochs::Report,
    disk::NetworkRecord,
};
use taonet_support::streams;
use tokio::task::spawn_blocking;

/// The most miners of a subnet for which a reason is given.
const MAX_REASONS: usize = 8;

/// Prints the report and its problems. Returns the exit code, which is 1 if there are problems.
pub(super) async fn print(report: &Report, record: &NetworkRecord, output: Output) -> ExitCode {
    let mut reasons = Vec::new();
    if !report.problems.is_empty() {
        let record = record.clone();
        let height = report.nodes.first().map_or(0, |node| node.height);
        match spawn_blocking(move || why_unpaid(&record, height)).await {
            Ok(Ok(found)) => reasons = found,
            Ok(Err(error)) => output.note(format!("failed to explain the last epoch: {}", error.error)),
            Err(error) => output.note(format!("failed to explain the last epoch: {error}")),
        }
    }

    let mut value = json!(report);
    value["reasons"] = json!(reasons);
    output.line(&value, || report.to_string());

    let mut stderr = streams::stderr();
    for problem in &report.problems {
        let hint = format!(
            "to inspect an epoch, start with -d instead of --until-epoch, then run: {} explain epoch",
            program()
        );
        let _ = write!(stderr, "{}", CliError::new(problem, &hint));
    }
    for reason in &reasons {
        print_even_if_quiet(&format!("why:   {reason}"));
    }

    failure_if(!report.problems.is_empty())
}

/// What `taonet explain neuron` says first about the miners that earned nothing in the last epoch up to `height`.
fn why_unpaid(record: &NetworkRecord, height: u64) -> Result<Vec<String>, CliError> {
    let client = record.nodes[0].endpoint().connect_blocking()?;

    let mut names = Names::default();
    for neuron in &record.neurons {
        names.add(neuron.hotkey.parse().ok(), &neuron.name);
    }

    let mut reasons = Vec::new();
    for netuid in record.netuids() {
        let subnet = client.ask(async |client| client.at(height).subnet(netuid).await)?;
        let epoch = Executed::new(&client, subnet.last_epoch_block, netuid, 0, &names)?.epoch;

        // The user's own programs come first.
        let mut miners = Vec::from_iter(
            record.neurons.iter().filter(|neuron| neuron.netuid == netuid && neuron.is_miner()),
        );
        miners.sort_by_key(|miner| (miner.is_idle(), miner.is_built_in()));

        let unpaid = miners
            .iter()
            .filter_map(|miner| epoch.neurons.iter().find(|neuron| neuron.hotkey == miner.hotkey))
            .filter(|neuron| neuron.mined == 0);
        reasons.extend(unpaid.take(MAX_REASONS).map(|neuron| neuron.summary.clone()));
    }

    Ok(reasons)
}
