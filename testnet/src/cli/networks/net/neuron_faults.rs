//! `taonet net link`, `heal` and `show` for the faults of single neurons.
//!
//! `net.rs` calls these functions, and prints the lines that they return. The nodes can tell a neuron's requests from
//! others only if the neuron connects to ports of its own (`OwnLink`). They apply the faults and count the
//! traffic there. `control::neuron_links` changes the faults, and `observe::traffic` collects the counts as `Traffic`.

use crate::cli::output::{CliError, Output, table::Table};
use clap::Args;
use taonet_orchestrator::{
    control::{
        neuron_links::{self, NeuronChange},
        waits::readiness,
    },
    disk::{NetworkRecord, OwnLink, links::Change},
    launch::{neuron_ports, neurons},
    lifecycle::deregistration::{Replaced, give_uid_back},
    observe::traffic::{self, Traffic},
};
use taonet_subnets::values;
use taonet_support::layout::pastable;

/// The period of a limit on requests unless `--per` gives another, in milliseconds.
const MINUTE_MS: u64 = 60_000;

#[derive(Debug, Default, PartialEq, Eq, Args)]
#[command(next_help_heading = "Neuron options")]
pub(super) struct NeuronArgs {
    /// Stall the connections that are open now; new connections still work
    #[arg(long, group = "status")]
    stall: bool,
    /// Allow only this many requests per period, and reject the rest with Retry-After, as a public node does
    #[arg(long, value_name = "REQUESTS")]
    limit: Option<u32>,
    /// The period for --limit, from 1s to 1h [default: 1min]
    #[arg(long, value_name = "TIME", requires = "limit", value_parser = period)]
    per: Option<u64>,
    /// Serve state for only this many recent blocks; public nodes keep about 300
    #[arg(long, value_name = "BLOCKS")]
    keep_states: Option<u32>,
    /// Reject this many of the neuron's upcoming transactions
    #[arg(long, value_name = "CALLS")]
    fail_next: Option<u32>,
    /// Announce a new runtime version with the next block, and refuse extrinsics that are signed for the old one
    #[arg(long)]
    upgrade: bool,
}

fn period(text: &str) -> Result<u64, taonet_subnets::Error> {
    values::millis(text, None)
}

/// Changes the faults of a neuron. Returns a line that lists the faults that it has now.
pub(super) async fn change(
    record: &mut NetworkRecord,
    name: &str,
    link: Change,
    args: NeuronArgs,
    output: Output,
) -> Result<String, CliError> {
    let NeuronArgs { stall, limit, per, keep_states, fail_next, upgrade } = args;
    let limit = limit.map(|limit| (limit, per.unwrap_or(MINUTE_MS)));
    let change = NeuronChange { link, stall, limit, kept_states: keep_states, fail_next, upgrade };
    if change == NeuronChange::default() {
        let hint = "Use one or more of: --cut --mute --stall --open --latency 2s --limit 60 --keep-states 300 \
                    --fail-next 1 --upgrade";
        return Err(CliError::new("nothing to change", hint));
    }

    let index = neuron_links::position(record, name)?;
    let neuron = &record.neurons[index];
    change.check(neuron)?;

    // Faults are applied at an address that only this neuron uses. A built-in neuron gets one on its first fault,
    // and must restart to use it.
    if neuron.is_built_in() && OwnLink::of(neuron).is_none() && neuron_ports::are_possible(record).await? {
        neuron_ports::open(record, &[neuron]).await?;
        if neuron.is_running() {
            output.note(format!("restarting the built-in neuron {name} to assign it an RPC address"));
            let (client, nonce) = neurons::restart(record, index).await?;
            readiness::serving_again(&client, &record.neurons[index], nonce, record.slot_ms).await?;
        }
    }

    neuron_links::change(record, name, &change).await?;
    let row = traffic::traffic(record).await.into_iter().find(|row| row.name == name).unwrap_or_default();
    if row.connections == 0 && !row.is_partial && !record.neurons[index].is_built_in() {
        output.warn(pastable(format!(
            "{name} has not connected to its assigned RPC address, so the fault has no effect yet; \
             check with `taonet net show`"
        )));
    }

    Ok(line(&row).unwrap_or_else(|| format!("{name} has no fault")))
}

/// Removes the link faults of these neurons. Returns a line for each neuron that had any.
pub(super) async fn heal(record: &NetworkRecord, names: &[String]) -> Result<Vec<String>, CliError> {
    let mut faulty = traffic::traffic(record).await;
    faulty.retain(|row| names.contains(&row.name) && !row.faults.is_empty());

    for name in names {
        neuron_links::heal(record, name).await?;
    }

    Ok(faulty.iter().map(|row| format!("healed: {} ({})", row.name, row.faults.join(", "))).collect())
}

/// Gives these neurons their UIDs back. Returns a line for each that had lost it.
pub(super) async fn give_uids_back(
    record: &NetworkRecord,
    names: &[String],
) -> Result<Vec<String>, CliError> {
    let mut lines = Vec::new();
    for name in names {
        if let Some(Replaced { uid, by, .. }) = give_uid_back(record, name).await? {
            lines.push(pastable(format!(
                "healed: {name} has UID {uid} again, and {by} has none; \
                 to publish {name}'s axon again, run: taonet restart {name}"
            )));
        }
    }
    Ok(lines)
}

/// The line that lists a neuron's faults, if it has any.
fn line(row: &Traffic) -> Option<String> {
    (!row.faults.is_empty()).then(|| format!("{} ↔ nodes  {}", row.name, row.faults.join(", ")))
}

/// Formats the traffic of the neurons that have addresses of their own, followed by their faults.
pub(super) fn show(rows: &[Traffic], replaced: &[Replaced]) -> String {
    let table = Table::new(rows)
        .text("NEURON", |row| &row.name)
        .number("CONNECTIONS", |row| row.connections)
        .number("OPEN", |row| row.open_connections)
        .number("REQUESTS", |row| row.requests)
        .number("AVG REQ/S", |row| format!("{:.1}", row.requests_per_second))
        .number("PEAK REQ/S", |row| row.peak_per_second)
        .number("TRANSACTIONS", |row| row.calls)
        .drop_first(&["OPEN", "CONNECTIONS"]);
    let mut text = if rows.is_empty() { String::new() } else { format!("\n{table}") };

    for faults in rows.iter().filter_map(line) {
        text += &format!("{faults}\n");
    }
    for Replaced { name, uid, by, .. } in replaced {
        text += &format!("{name} has lost UID {uid} to {by}\n");
    }
    for row in rows {
        let hits = row.hits_in_words();
        if !hits.is_empty() {
            text += &format!("faults triggered for {}: {hits}\n", row.name);
        }
    }
    if rows.iter().any(|row| row.is_partial) {
        text += "request counts are incomplete: a node has restarted or is not responding\n";
    }

    text
}
