//! The commands that show the networks on this computer: `taonet ls`, `status` and `accounts`.
//!
//! `ls` and `accounts` work from the networks' records (`network.json`), and ask no node. `Status::show` asks the
//! nodes through `Health`, whose lists have one entry for each node of the record, in the same order. Its submodules
//! supply the rest: `verdict` repeats the health check until the result is certain and gives the exit code, `members`
//! adds notes on single nodes and neurons, `guests` lists the other authorities, and `processor` finds out whether the
//! CPU delays the blocks. `remote` shows a network that has no record here.

mod guests;
mod members;
mod processor;
mod remote;
mod verdict;

use crate::cli::{
    chain::screens,
    input::lookup::{self, find},
    output::{CliError, CommandResult, Output, block_on, grouped, legend, prefix, table::Table},
};
use clap::Args;
use members::Members;
use processor::Processor;
use serde_json::{Value, json};
use std::{
    io::{self, Write},
    process::ExitCode,
};
use taonet_api::proto;
use taonet_chain::params::revisions::Revision;
use taonet_node::cli::Global;
use taonet_orchestrator::{
    base::{
        NodeState, Process,
        screen::{with_colored_states, wrapping::wrap_fields},
    },
    control::Productions,
    disk::{AccountRecord, Home, NetworkRecord, NeuronRecord, NodeRecord, Quorum, ServiceRecord, mode_name},
    observe::{Health, exit_reason, services::ServiceState},
};
use taonet_simulator::network_file::Preset;
use taonet_support::layout::{self, pastable};

/// Lists every network that has a `network.json`.
pub(crate) fn list(output: Output) -> CommandResult {
    let home = Home::find();
    let records = home.records();

    for (dir, error) in home.refused() {
        let error = format!("cannot use network.json in {}: {error}", dir.display());
        let _ = write!(io::stderr(), "{}", CliError::new(error, "Remove the folder if it is yours."));
    }
    for id in home.leftovers() {
        output.warn(format!("the folder {id} has no network.json; `taonet down {id}` moves it to the trash"));
    }

    let state = |record: &NetworkRecord| {
        let processes = record.processes();
        match processes.iter().filter(|process| process.is_running()).count() {
            0 => "stopped",
            all if all == processes.len() => "running",
            _ => "degraded",
        }
    };

    let json = |record: &NetworkRecord| {
        let rpc: Vec<&String> = record.nodes.iter().map(|node| &node.rpc).collect();
        // A network that was moved to a path that is not UTF-8 must still be listed.
        let dir = record.dir.to_string_lossy();
        json!({ "id": record.id, "state": state(record), "preset": record.preset, "dir": dir, "rpc": rpc,
            "substrate": substrate(record), "neurons": record.neurons.len() })
    };

    output.result(&records.iter().map(json).collect::<Vec<_>>(), || {
        if records.is_empty() {
            format!("no networks in {}{}", home.path().display(), legend("; start one with: taonet up"))
        } else {
            Table::new(&records)
                .text("NETWORK", |record| &record.id)
                .text("STATE", state)
                .text("PRESET", |record| &record.preset)
                .number("NODES", |record| record.nodes.len())
                .number("NEURONS", |record| record.neurons.len())
                .text("RPC", |record| record.nodes.first().map_or("", |node| &node.rpc))
                .text("SDK", |record| substrate(record).unwrap_or("-"))
                .drop_first(&["PRESET", "RPC", "NEURONS"])
                .to_string()
        }
    });
    Ok(ExitCode::SUCCESS)
}

#[derive(Debug, Args)]
pub(crate) struct Accounts {
    /// The network's id or a prefix of the id
    id: Option<String>,
    /// Show the seeds too
    #[arg(long)]
    seeds: bool,
}

/// The heading for the list of a network's accounts.
fn accounts_heading(record: &NetworkRecord) -> String {
    let (scheme, note) = if record.preset == Preset::Localnet.name() {
        ("sr25519", "btcli and the SDK use the same keys. In taonet commands, use sdk://Alice.")
    } else {
        ("ed25519", "btcli and the SDK use sr25519 keys, so their addresses differ.")
    };

    let notes =
        legend(pastable(format!("\n  {note}\n  For a current balance: taonet wallet balance ACCOUNT")));
    format!("Accounts and their initial balances ({scheme}, development only, never reuse){notes}")
}

impl Accounts {
    pub(crate) fn run(self, global: &Global) -> CommandResult {
        let record = find(self.id.as_deref().or(global.network.as_deref()))?;

        // People copy the addresses, so they stay whole. In a narrow terminal, the balance moves to a second line.
        let width = layout::terminal_width().unwrap_or(usize::MAX);
        let fits =
            record.accounts.iter().all(|account| layout::display_width(&account_line(account)) <= width);
        let line = |account: &AccountRecord| {
            let text = if fits { account_line(account) } else { account_on_two_lines(account) };
            if self.seeds { format!("{text}\n            seed 0x{}", account.seed) } else { text }
        };

        Output::from(global).result(&record.accounts, || {
            let lines: Vec<String> = record.accounts.iter().map(line).collect();
            let ethereum = super::evm_keys::lines(&record);
            format!("{}\n{}{ethereum}", accounts_heading(&record), lines.join("\n"))
        });
        Ok(ExitCode::SUCCESS)
    }
}

/// Formats an account as one line, with its balance and purpose.
fn account_line(account: &AccountRecord) -> String {
    format!("  {:<9} {} {:>11} τ  {}", account.uri, account.address, whole_tao(account), account.purpose)
}

fn account_on_two_lines(account: &AccountRecord) -> String {
    format!(
        "  {:<9} {}\n{:12}{} τ  {}",
        account.uri,
        account.address,
        "",
        whole_tao(account),
        account.purpose
    )
}

fn whole_tao(account: &AccountRecord) -> String {
    grouped(account.balance_rao / 1_000_000_000)
}

#[derive(Debug, Args)]
pub(crate) struct Status {
    /// The network's id or a prefix of the id
    id: Option<String>,
}

impl Status {
    /// Shows every node and neuron, and the verdict. A network of another computer is shown as its nodes see it.
    pub(crate) fn run(self, global: &Global) -> CommandResult {
        let name = self.id.as_deref().or(global.network.as_deref());

        // With only `--rpc`, the network may be on another computer, and then has no record here.
        let record =
            if name.is_none() && !global.rpc.is_empty() { lookup::record(global) } else { Some(find(name)?) };

        match record {
            Some(record) => Status::show(&record, global),
            None => remote::show(global),
        }
    }

    /// Shows a network of this computer.
    fn show(record: &NetworkRecord, global: &Global) -> CommandResult {
        let check_health = async || {
            // Another command may restart or remove nodes meanwhile.
            let record = NetworkRecord::with_processes(&record.dir).unwrap_or_else(|| record.clone());
            let mut health = Health::of(&record).await;
            Ok((health.judge().await, health))
        };
        let (mut verdict, health) =
            block_on(verdict::settled(check_health, |health| &health.snapshot, Output::from(global)))?;

        let quorum = health.quorum();
        let productions = Productions(health.modes());
        let states = health.states();
        let guests = guests::with_seats(&health.snapshot);
        // Go on with the record that the last check has read, because `statuses` is in the order of its nodes.
        let Health { record, statuses, .. } = health;
        let members = block_on(async { Ok(Members::of(&record, &statuses).await) })?;
        verdict.notes.extend(members.deregistration_notes(&record));
        let processor = block_on(async { Ok(Processor::of(&record, &statuses, &productions).await) })?;

        let mut nodes = Vec::new();
        for ((node, state), status) in record.nodes.iter().zip(states).zip(statuses) {
            nodes.push(NodeRow { node, state, status: status.unwrap_or_default() });
        }

        let newest = nodes.iter().map(|row| &row.status).max_by_key(|status| status.height);
        let safe_mode = newest.and_then(|status| status.safe_mode_until);
        let runtime = record.runtime().map(|runtime| runtime.number);
        let revision = record.revision();

        let value = json!({ "id": record.id, "reach": quorum,
            "blocks": productions.common().map(mode_name),
            "nodes": nodes.iter().map(|node| node_json(node, &members)).collect::<Vec<_>>(),
            "guests": guests,
            "services": record.services.iter().map(service_json).collect::<Vec<_>>(),
            "neurons": record.neurons.iter().map(neuron_json).collect::<Vec<_>>(), "safe_mode_until": safe_mode,
            "revision": revision, "newest_revision": Revision::LATEST,
            "runtime": runtime, "processor": processor.name() });

        Output::from(global).result(&verdict::with_json(&verdict, value), || {
            let nodes = Table::new(&nodes)
                .text("NODE", |row| &row.node.name)
                .text("STATE", |row| row.state)
                .number("HEIGHT", |row| row.status.height)
                .text("BLOCK", |row| prefix(&row.status.hash))
                .text("ROOT", |row| prefix(&row.status.state_root))
                .number("PEERS", |row| row.status.peers)
                .number("MEMORY", |row| megabytes(row.status.rss_bytes))
                .text("RPC", |row| &row.node.rpc)
                .drop_first(&["MEMORY", "RPC"]);
            let neurons = Table::new(&record.neurons)
                .text("NEURON", |neuron| &neuron.name)
                .text("SUBNET", |neuron| members.subnet(neuron))
                .text("ROLE", |neuron| &neuron.role)
                .text("STATE", neuron_state)
                .text("METHOD", |neuron| method(neuron).unwrap_or("-"))
                .number("MEMORY", |neuron| megabytes(resident_bytes(neuron.process)))
                .raw_address("HOTKEY", |neuron| &neuron.hotkey);

            let id = &record.id;
            let runtime = runtime.map_or_default(|number| format!("   runtime {number}"));
            let (revision, newer) = revision.map_or_default(|own| about_revision(own, &record));
            let sdk = substrate(&record).map_or_default(|url| format!("   SDK {url}"));
            let heading = format!("network {id}{runtime}{revision}{sdk}");
            let heading = wrap_fields(&heading, layout::terminal_width().unwrap_or(usize::MAX)).join("\n");

            let notice = safe_mode.map_or_default(|until| screens::safe_mode_notice(until) + "\n");
            let neurons = if record.neurons.is_empty() { String::new() } else { neurons.to_string() };
            let others = guests::table(&guests) + &services_table(&record);
            let tables = with_colored_states(&format!("{nodes}\n{others}{neurons}"));
            let blocks = why_no_blocks(None, &productions) + &processor.line() + &verdict::text(&verdict);
            let notes = members.notes(&record, &verdict, blocks);

            format!("{heading}\n{newer}{notice}{tables}{notes}")
        });
        Ok(verdict::exit_code(&verdict))
    }
}

/// A node in the output of `taonet status`.
struct NodeRow<'a> {
    node: &'a NodeRecord,
    state: &'static str,
    /// Has default values if the node does not answer.
    status: proto::Status,
}

/// The address to which the official SDK and btcli connect.
pub(crate) fn substrate(record: &NetworkRecord) -> Option<&str> {
    record.nodes.iter().find_map(|node| node.substrate.as_deref())
}

/// The revision for the heading, and a line of advice if a newer revision corrects a rule.
fn about_revision(own: Revision, record: &NetworkRecord) -> (String, String) {
    let newest = Revision::LATEST;
    let advice = format!(
        "revision {newest} fixes some chain rules. To use it, start a new network whose file names no older one\n"
    );
    let has_mistakes = record.runtime().is_some_and(|runtime| own.has_known_mistakes(runtime));
    (format!("   revision {own}"), if has_mistakes { legend(advice) } else { String::new() })
}

fn node_json(NodeRow { node, state, status }: &NodeRow<'_>, members: &Members) -> Value {
    json!({
        "name": node.name, "state": state, "height": status.height, "hash": status.hash,
        "state_root": status.state_root, "peers": status.peers, "mempool": status.mempool,
        "rss_bytes": status.rss_bytes, "rpc": node.rpc, "substrate": node.substrate,
        "authority": members.is_authority(node), "ended": exit_reason::of_node(node),
    })
}

/// The table of the services and a blank line, if there are any.
fn services_table(record: &NetworkRecord) -> String {
    let table = Table::new(&record.services)
        .text("SERVICE", |service| &service.name)
        .text("STATE", |service| ServiceState::of(service).name())
        .text("PORT", |service| service.port)
        .number("MEMORY", |service| megabytes(resident_bytes(service.process)));
    if record.services.is_empty() { String::new() } else { format!("{table}\n") }
}

fn service_json(service: &ServiceRecord) -> Value {
    json!({
        "name": service.name, "state": ServiceState::of(service).name(), "port": service.port,
        "rss_bytes": resident_bytes(service.process), "ended": exit_reason::of_service(service),
    })
}

fn neuron_json(neuron: &NeuronRecord) -> Value {
    json!({
        "name": neuron.name, "role": neuron.role, "state": neuron_state(neuron), "method": method(neuron),
        "hotkey": neuron.hotkey, "rss_bytes": resident_bytes(neuron.process), "netuid": neuron.netuid,
        "ended": exit_reason::of_neuron(neuron),
    })
}

pub(crate) fn neuron_state(neuron: &NeuronRecord) -> &'static str {
    match NodeState::of(neuron.process) {
        _ if neuron.is_killed() => "killed",
        _ if neuron.is_idle() => "no program",
        _ if neuron.is_finished() => "finished",
        state => state.name(),
    }
}

/// The method of a built-in neuron, or "own" for a neuron that runs the user's program.
fn method(neuron: &NeuronRecord) -> Option<&str> {
    neuron.work.method().or(neuron.runs_program().then_some("own"))
}

fn resident_bytes(process: Option<Process>) -> u64 {
    process.map_or(0, |process| process.resident_bytes_of_program())
}

/// Explains why the network makes no blocks, or makes blocks only on request. Returns an empty string if blocks are
/// made normally.
pub(crate) fn why_no_blocks(quorum: Option<Quorum>, productions: &Productions) -> String {
    let mut text = String::new();
    if let Some(quorum) = quorum
        && !quorum.suffices()
    {
        text += &format!("no quorum: {quorum}\n");
    }
    if let Some(sentence) = productions.sentence() {
        text += &format!("{sentence}\n");
    }
    text
}

fn megabytes(bytes: u64) -> String {
    format!("{}M", bytes / 1_000_000)
}
