//! Shows the progress of a network while `taonet up` runs. The output has a status line, a line for each epoch, and a
//! line whenever a process ends or restarts.
//!
//! `Up::present` calls `until_all_end`, which follows the node with the highest block, and chooses again whenever
//! `Watch::follow` returns. The watch only reports, and restarts nothing. Other commands may add, remove and restart
//! processes meanwhile. `find_members` and `find_restarted` bring those changes into the record.

use crate::cli::{
    chain::{
        money_events::{MoneyEvent, PaymentCollected},
        screens,
    },
    output::{CliError, figures, percent, rounded, without_control_codes},
};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use taonet_api::{
    ApiError,
    client::Client,
    proto::{Block, Metagraph, Neuron, Subnet},
};
use taonet_orchestrator::{
    base::{
        NodeState, Screen,
        screen::{
            program,
            wrapping::{NARROW, list, progress_width},
        },
    },
    disk::NetworkRecord,
    lifecycle::Running,
    observe::{Health, crashes, services},
};
use taonet_support::layout::{display_width, pastable};
use tokio::time::{sleep, timeout};

/// After this many slots without a block, the status line reports that blocks have stopped.
const SLOTS_WITHOUT_BLOCK: u64 = 4;

/// If the watch falls more than this many blocks behind, as in a warp, it skips to the newest block.
const MAX_LAG: u64 = 20;

/// How long another command may take to start the only node again.
const RESTART_TIME: Duration = Duration::from_secs(1);

/// Shows the network's progress until all nodes have ended. Then returns the error "all nodes have ended". `page` is
/// the address of the live page, which stays in view.
pub(crate) async fn until_all_end(network: &mut Running, page: &str, screen: &mut Screen) -> CliError {
    let label = if progress_width() < NARROW { "" } else { " See it live:" };
    screen.pin(format!("{label} {page}"));

    let record = &mut network.record;
    let mut watch = Watch {
        default_netuid: record.default_netuid(),
        record,
        screen,
        ended: BTreeSet::new(),
        ended_programs: BTreeSet::new(),
        epochs: BTreeMap::new(),
        revenue: BTreeMap::new(),
        height: 0,
    };

    loop {
        // If no node runs, give a command that is restarting one a moment to do so.
        watch.report_processes();
        if watch.running().next().is_none() {
            sleep(RESTART_TIME).await;
            watch.report_processes();
        }
        if watch.running().next().is_none() {
            break;
        }

        let best = watch.highest_node().await;
        match watch.record.nodes[best].endpoint().lazy() {
            Ok(client) => watch.follow(best, &client).await,
            Err(error) => return error.into(),
        }
    }

    let names: Vec<&str> = record.nodes.iter().map(|node| node.name.as_str()).collect();
    let program = program();
    let id = &record.id;
    let dir = record.dir.display();
    let hint = format!(
        "The data is still in {dir}. Resume with `{program} up --name {id}`, or remove it with `{program} down {id}`."
    );
    CliError::new(format!("{}: all nodes have exited", names.join(" ")), &hint)
}

/// What has been shown so far.
struct Watch<'a> {
    record: &'a mut NetworkRecord,
    screen: &'a mut Screen,
    /// The subnet to show if no neuron runs.
    default_netuid: u16,
    /// The indices of the nodes that are not running.
    ended: BTreeSet<usize>,
    /// The names of the neurons that are not running.
    ended_programs: BTreeSet<String>,
    /// The last epoch that was shown, by subnet.
    epochs: BTreeMap<u16, u64>,
    /// The RAO that each miner has collected from customers since the last epoch was shown. The keys are the netuid and
    /// the hotkey.
    revenue: BTreeMap<u16, BTreeMap<String, u64>>,
    /// The height of the last block.
    height: u64,
}

impl Watch<'_> {
    /// The indices of the running nodes.
    fn running(&self) -> impl Iterator<Item = usize> {
        (0..self.record.nodes.len()).filter(|index| !self.ended.contains(index))
    }

    /// Prints which processes have ended or restarted since the last call.
    fn report_processes(&mut self) {
        if self.record.find_members() {
            // The indices may refer to other nodes now.
            self.ended.clear();
            let nodes = self.record.nodes.len();
            let neurons = self.record.neurons.len();
            self.screen.line(format!(" ✔ the network changed (nodes: {nodes}, neurons: {neurons})"));
        }

        self.record.find_restarted();
        // The sets of ended processes make sure that each change is reported only once.
        for (index, node) in self.record.nodes.iter().enumerate() {
            let runs = node.is_running();
            if !runs && self.ended.insert(index) {
                let restart = pastable(format!("{} net restart {}", program(), node.name));
                self.screen.line(format!(" ✘ {} exited; restart it with: {restart}", node.name));
            } else if runs && self.ended.remove(&index) {
                self.screen.line(format!(" ✔ {} is back", node.name));
            }
        }

        for (name, process, _) in self.record.members() {
            if NodeState::of(process) != NodeState::Ended && self.ended_programs.remove(name) {
                self.screen.line(format!(" ✔ {name} is back"));
            }
        }
        for service in services::crashed(self.record) {
            if self.ended_programs.insert(service.name.clone()) {
                self.screen.line(format!(" ✘ {}", services::has_crashed(service)));
            }
        }
        for neuron in crashes::ended(self.record).filter(|neuron| !neuron.is_restarting()) {
            if self.ended_programs.insert(neuron.name.clone()) {
                self.screen.line(format!(" ✘ {}", crashes::has_ended(neuron)));
            }
        }
    }

    /// The index of the first node that has the highest block.
    async fn highest_node(&self) -> usize {
        let statuses = Health::of(self.record).await.statuses;
        let heights =
            statuses.iter().enumerate().filter_map(|(index, status)| Some((status.as_ref()?.height, index)));
        let best = heights.max_by_key(|&(height, index)| (height, Reverse(index)));
        best.map_or_else(|| self.running().next().unwrap_or_default(), |(_, index)| index)
    }

    /// Follows the blocks of one node until its stream ends or another node is ahead.
    async fn follow(&mut self, index: usize, client: &Client) {
        let limit = Duration::from_millis((SLOTS_WITHOUT_BLOCK * self.record.slot_ms).max(1_000));
        let is_paused = NodeState::of(self.record.nodes[index].process) == NodeState::Paused;
        let blocks = if is_paused { None } else { client.blocks(None).await.ok() };
        let Some(mut blocks) = blocks else {
            self.no_block().await;
            return sleep(limit).await;
        };

        loop {
            match timeout(limit, blocks.message()).await {
                Ok(Ok(Some(block))) => {
                    self.block(client, &block).await;
                    if self.height > block.height + MAX_LAG {
                        let Ok(newest) = client.blocks(Some(self.height)).await else { return };
                        blocks = newest;
                    }
                }
                // The stream has ended.
                Ok(_) => return,
                // No block has come in time. Another node may still be getting blocks.
                Err(_) => {
                    self.no_block().await;
                    if self.highest_node().await != index {
                        return;
                    }
                }
            }
            self.report_processes();
        }
    }

    /// Updates the status line after a block, and prints a summary for each subnet whose epoch has run.
    async fn block(&mut self, client: &Client, block: &Block) {
        let mut netuids = self.record.netuids();
        if netuids.is_empty() {
            netuids.push(self.default_netuid);
        }

        let payments = PaymentCollected::all_in(&block.events).unwrap_or_else(|error| {
            self.screen.line(format!(" ✘ {}", error.sentence));
            Vec::new()
        });
        for paid in payments.iter().filter(|paid| netuids.contains(&paid.netuid)) {
            *self.revenue.entry(paid.netuid).or_default().entry(paid.payee.to_string()).or_default() +=
                paid.amount.units();
        }

        let mut subnets = Vec::new();
        for netuid in netuids {
            // Ignore a missing subnet, so that the status line still shows the blocks.
            let metagraph = client.metagraph(netuid).await.unwrap_or_default();
            let subnet = metagraph.subnet.clone().unwrap_or_default();

            let last_shown = self.epochs.insert(netuid, subnet.epochs).unwrap_or_default();
            if subnet.epochs > last_shown {
                let revenue = self.revenue.remove(&netuid).unwrap_or_default();
                // If the node does not answer, the line shows the rewards without a reason.
                let awaited =
                    awaited_validators(client, &metagraph, &subnet, self.record).await.unwrap_or_default();
                self.screen.line(epoch_line(&metagraph, &subnet, self.record, &revenue, &awaited));
            }
            subnets.push(subnet);
        }

        // The status line is about the first subnet, which was read at the newest block.
        let subnet = subnets.swap_remove(0);
        self.height = block.height.max(subnet.height);
        let line = status_line(self.height, &subnet, self.running().count(), self.record);
        self.screen.status(&line);
    }

    /// Shows in the status line that blocks have stopped.
    async fn no_block(&mut self) {
        let health = Health::of(self.record).await;
        let newest = health.statuses.iter().flatten().map(|status| status.height).max();
        self.height = newest.unwrap_or(self.height);

        let quorum = health.quorum();
        let why = if quorum.suffices() { String::new() } else { format!(": {quorum}") };
        self.screen.status(&format!(" no block since block {}{why}", self.height));
    }
}

/// If the last epoch has paid no miner, returns the names of the validators that had no weights in it.
async fn awaited_validators(
    client: &Client,
    metagraph: &Metagraph,
    subnet: &Subnet,
    record: &NetworkRecord,
) -> Result<Vec<String>, ApiError> {
    if metagraph.neurons.iter().any(|neuron| neuron.incentive > 0) {
        return Ok(Vec::new());
    }

    // An epoch runs before the transactions of its block.
    let before_epoch = client.at(subnet.last_epoch_block.saturating_sub(1));
    let netuid = subnet.netuid as u16;
    let mut voters = BTreeSet::new();
    for mechanism in (0..).take(subnet.mechanism_split.len().max(1)) {
        voters.extend(before_epoch.weights(netuid, mechanism, None).await?.rows.iter().map(|row| row.uid));
    }

    let mut awaited = Vec::new();
    for known in record.neurons.iter().filter(|known| known.netuid == netuid && known.is_validator()) {
        let registered = metagraph.neurons.iter().find(|neuron| neuron.hotkey == known.hotkey);
        if registered.is_some_and(|neuron| !voters.contains(&neuron.uid)) {
            awaited.push(known.name.clone());
        }
    }
    Ok(awaited)
}

/// Formats an epoch: ` epoch 3 of see: alpha price 1.2511 τ`. A second line lists the miners' incentives, highest
/// first, or else the `awaited` validators. A third shows what the miners collected from customers.
fn epoch_line(
    metagraph: &Metagraph,
    subnet: &Subnet,
    record: &NetworkRecord,
    revenue: &BTreeMap<String, u64>,
    awaited: &[String],
) -> String {
    // Only the miners of this computer's network are listed: those with a built-in method or with the user's
    // program.
    let miner = |neuron: &Neuron| {
        let known = record.neurons.iter().find(|known| known.hotkey == neuron.hotkey)?;
        let is_own = known.runs_program() && known.is_miner();
        (is_own || known.work.method().is_some())
            .then_some((screens::incentive(neuron, &subnet.mechanism_split), &known.name))
    };

    let mut miners: Vec<_> = metagraph.neurons.iter().filter_map(miner).collect();
    miners.sort_by(|a, b| b.cmp(a));
    let with_share =
        |(incentive, name): (u32, &String)| format!("{name} {}", percent(figures::of_u16(incentive)));
    let mut shown = awaited.to_vec();
    match shown.first_mut() {
        Some(first) => first.insert_str(0, "no weights yet from "),
        None => shown.extend(miners.into_iter().map(with_share)),
    }

    let name = if subnet.name.is_empty() {
        format!("subnet {}", subnet.netuid)
    } else {
        without_control_codes(&subnet.name)
    };
    let price = figures::price(subnet.pool.as_ref().map_or(0, |pool| pool.price));
    let mut lines = vec![format!(" epoch {} of {name}: alpha price {price} τ", subnet.epochs)];

    let paid =
        record.neurons.iter().rev().filter_map(|neuron| Some((&neuron.name, revenue.get(&neuron.hotkey)?)));
    let paid: Vec<String> = paid.map(|(miner, rao)| format!("{miner} {} τ", rounded(*rao))).collect();
    for (label, items) in [("   miner rewards   ", shown), ("   from customers  ", paid)] {
        if !items.is_empty() {
            lines.push(list(label, &items, progress_width()));
        }
    }

    lines.join("\n")
}

fn status_line(height: u64, subnet: &Subnet, running: usize, record: &NetworkRecord) -> String {
    let left = subnet.next_epoch_block.unwrap_or(height).saturating_sub(height);
    let seconds = (left * record.slot_ms) as f64 / 1_000.0;
    let neurons = record.neurons.iter().filter(|neuron| neuron.is_running() || neuron.is_finished());
    let resident: u64 =
        record.nodes.iter().filter_map(|node| node.process).map(|process| process.resident_bytes()).sum();

    let mut line = format!(" block {height} · next epoch in {seconds:.1}s");
    let details = [
        format!(" · {running}/{} nodes", record.nodes.len()),
        format!(" · {}/{} neurons", neurons.count(), record.neurons.len()),
        format!(" · nodes use {} MB", resident / 1_000_000),
    ];

    // Leave room for the `^C` that the terminal echoes.
    let width = progress_width().saturating_sub(2);
    for detail in details {
        if display_width(&line) + display_width(&detail) >= width {
            break;
        }
        line += &detail;
    }
    line
}
