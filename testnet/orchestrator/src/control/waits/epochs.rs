//! Checks that a network's economy is healthy after some epochs.
//!
//! `taonet up --until-epoch` calls `until`. It waits with `follow`, and judges with `problems`. A failed condition is
//! listed in the report, and is not an error. The names of the report's fields are keys of the JSON output.
//!
//! Rules of [`until`]:
//! 1. The function waits until the requested epoch has run on every subnet, and all nodes have the block of that epoch.
//!    A custom program (a user's own miner or validator) may start slowly. If the network has custom programs, epochs
//!    are counted only from the moment when all neurons are working, and their committed weights can count. On a
//!    slow computer, the first weights of the built-in subnets miss their epoch; then the first epoch that pays
//!    their miners is checked.
//! 2. The function then checks the four conditions below, and lists the failed conditions in the [`Report`].
//!    - The emission has added TAO to the pool, or has spent TAO on alpha.
//!    - If the chain has bought alpha, the price has changed.
//!    - Every custom miner has earned something.
//!    - At least two miners earn different amounts. If the network comes from a network file, it is enough that one
//!      miner earns something.

use crate::{
    base::Screen,
    disk::{AccountRecord, NetworkRecord, NeuronRecord},
    launch::plan,
    observe::{Node, node, program_warnings, refused_weights},
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    ops::RangeInclusive,
    time::Duration,
};
use taonet_api::{
    ApiError,
    proto::{Neuron, Subnet, WatchEventsRequest},
};
use taonet_chain::{event::EventKind, params::ParamId};
use tokio::time::timeout;

/// How long an epoch may take on a busy computer, in addition to the time of its blocks.
const EPOCH_TIMEOUT: Duration = Duration::from_secs(120);

/// The built-in subnets must pay their miners within this number of epochs. Blocks do not wait for a busy computer, so
/// this is far more than they usually need.
const EPOCHS_TO_REWARDS: u64 = 24;

/// The report of `taonet up --until-epoch`.
#[derive(Debug, Serialize)]
pub struct Report {
    /// The id of the network.
    pub id: String,
    /// Seconds from the start of the program until all nodes had the same block 2.
    pub ready_s: f64,
    /// The status of each node at the block in which the epoch ran.
    pub nodes: Vec<NodeReport>,
    /// The funded accounts.
    pub accounts: Vec<AccountRecord>,
    /// The names of the neurons, by hotkey.
    pub names: BTreeMap<String, String>,
    /// The first subnet.
    pub subnet: SubnetReport,
    /// The other subnets.
    pub more_subnets: Vec<SubnetReport>,
    /// The problems; empty if the economy works.
    pub problems: Vec<String>,
}

/// The status of a node at the block in which the epoch ran.
#[derive(Debug, Serialize)]
#[allow(missing_docs)]
pub struct NodeReport {
    pub name: String,
    pub peers: u32,
    pub height: u64,
    pub hash: String,
    pub state_root: String,
    pub rss_bytes: u64,
}

/// A subnet at the start of the network and after the epoch.
#[derive(Debug, Serialize)]
pub struct SubnetReport {
    /// The number of the subnet.
    pub netuid: u32,
    /// How many epochs have run.
    pub epochs: u64,
    /// The pool at the start of the network.
    pub pool_before: Pool,
    /// The pool after the epoch.
    pub pool_after: Pool,
    /// The TAO that the emission has added to the pool since genesis, in RAO.
    pub tao_injected: u64,
    /// The TAO that the chain itself has spent on alpha since genesis, in RAO.
    pub tao_bought: u64,
    /// The neurons.
    pub metagraph: Vec<Neuron>,
}

/// A pool at one height.
#[derive(Clone, Debug, Serialize)]
pub struct Pool {
    /// The height.
    pub height: u64,
    /// The TAO reserve, in RAO.
    pub tao: u64,
    /// The alpha reserve, in base units.
    pub alpha: u64,
    /// The price of one alpha, in RAO.
    pub price: u64,
}

impl From<&Subnet> for Pool {
    fn from(subnet: &Subnet) -> Pool {
        let pool = subnet.pool.clone().unwrap_or_default();
        Pool { height: subnet.height, tao: pool.tao, alpha: pool.alpha, price: pool.price }
    }
}

fn no_neurons() -> ApiError {
    let remedy = "Add a validator and a miner to the network file, or omit --until-epoch.";
    ApiError::invalid("the network has no neurons, so its epochs cannot be checked", remedy)
}

/// Waits until epoch number `epoch` is final on all nodes, and returns the report.
///
/// # Errors
/// Fails if the network has no neurons, or if a node has stopped, is late, or has a different block.
pub async fn until(
    nodes: &[Node],
    record: &NetworkRecord,
    epoch: u64,
    ready_s: f64,
    screen: &mut Screen,
) -> Result<Report, ApiError> {
    let first = &nodes[0];
    let failed = |error: ApiError| first.record.failure(format!("failed to read the subnet: {error}"));

    // Remember each subnet's pool, so that the report can show how it has changed.
    let mut before = Vec::new();
    for netuid in record.netuids() {
        before.push((netuid, first.client.subnet(netuid).await.map_err(failed)?));
    }

    if before.is_empty() {
        return Err(no_neurons());
    }

    // Wait for the epoch on each subnet.
    let mut height = 0;
    let mut last = epoch;
    let has_programs = record.neurons.iter().any(|neuron| !neuron.is_built_in());
    for (netuid, subnet) in &before {
        let limit = EPOCH_TIMEOUT + Duration::from_millis(u64::from(subnet.tempo) * record.slot_ms);
        let parameters = first.client.parameters(Some(*netuid)).await.map_err(failed)?;
        let is_hidden = parameters.value(ParamId::commit_reveal_enabled).map_err(failed)?;
        let reveal_delay: u64 =
            if is_hidden { parameters.value(ParamId::reveal_period).map_err(failed)? } else { 0 };

        // Custom programs may have started slowly, so count their epochs from now, plus the epochs for which
        // commit-reveal hides their weights.
        let skipped = if has_programs { subnet.epochs.saturating_add(reveal_delay) } else { 0 };
        let earliest = epoch.saturating_add(skipped);

        // The first weights of the built-in subnets may miss their epoch, so a later one is accepted too.
        let is_exact = has_programs || record.preset == plan::FILE;
        let latest = if is_exact { earliest } else { earliest.max(EPOCHS_TO_REWARDS) };

        let epochs = follow(first, subnet, earliest..=latest, limit, screen);
        let (reached, epoch_height) = refused_weights::warn_during(record, epochs).await?;
        last = reached;
        height = height.max(epoch_height);
    }

    program_warnings::print_new(record, screen).await;

    let agreement = node::agree(nodes, height, EPOCH_TIMEOUT).await?;
    screen.done("finality", format!("epoch {last} is final on {0}/{0} nodes, block {height}", nodes.len()));

    let mut subnets = Vec::new();
    for (netuid, before) in before {
        let metagraph = first.client.metagraph(netuid).await.map_err(failed)?;
        let after = metagraph.subnet.clone().unwrap_or_default();
        subnets.push(SubnetReport {
            netuid: netuid.into(),
            epochs: after.epochs,
            pool_before: Pool::from(&before),
            pool_after: Pool::from(&after),
            tao_injected: after.tao_injected,
            tao_bought: after.tao_bought,
            metagraph: metagraph.neurons,
        });
    }

    let mut reports = Vec::new();
    for node in nodes {
        let status = node.client.status().await.map_err(failed)?;
        reports.push(NodeReport {
            name: node.record.name.clone(),
            peers: status.peers,
            height: agreement.height,
            hash: agreement.hash.clone(),
            state_root: agreement.state_root.clone(),
            rss_bytes: status.rss_bytes,
        });
    }

    let problems = subnets.iter().flat_map(|subnet| problems(subnet, record)).collect();
    let mut subnets = subnets.into_iter();
    let subnet = subnets.next().ok_or_else(no_neurons)?;
    let accounts = record.accounts.clone();

    Ok(Report {
        id: record.id.clone(),
        ready_s,
        nodes: reports,
        accounts,
        names: record.neurons.iter().map(|neuron| (neuron.hotkey.clone(), neuron.name.clone())).collect(),
        subnet,
        more_subnets: subnets.collect(),
        problems,
    })
}

/// Follows the epochs of the subnet on one node until one of `epochs` has paid its miners differently, or the last of
/// them has run. Returns that epoch and its height.
async fn follow(
    node: &Node,
    subnet: &Subnet,
    epochs: RangeInclusive<u64>,
    limit: Duration,
    screen: &mut Screen,
) -> Result<(u64, u64), ApiError> {
    let failed = |error: ApiError| node.record.failure(format!("failed to watch the epochs: {error}"));
    let names = vec![EventKind::EpochRan.name().to_owned()];
    let request = WatchEventsRequest { from_height: Some(1), names, netuid: Some(subnet.netuid) };
    let mut stream = node.client.events(request).await.map_err(failed)?;

    let mut epochs_run = 0;
    while epochs_run < *epochs.end() {
        match timeout(limit, stream.message()).await {
            Ok(Ok(Some(block))) if !block.events.is_empty() => {
                epochs_run += block.events.len() as u64;
                screen.done(
                    &format!("epoch {epochs_run}"),
                    format!("of {} ran in block {}", subnet.name, block.height),
                );

                let pays_differently = async || {
                    let neurons = node.client.metagraph(subnet.netuid as u16).await?.neurons;
                    let paid = neurons.iter().map(best_incentive).filter(|share| *share > 0);
                    Ok(paid.collect::<BTreeSet<_>>().len() > 1)
                };
                if epochs_run >= *epochs.end()
                    || (epochs.contains(&epochs_run) && pays_differently().await.map_err(failed)?)
                {
                    return Ok((epochs_run, block.height));
                }
            }
            Ok(Ok(Some(_))) => {}
            // The stream has ended or failed.
            Ok(_) => return Err(node.record.failure("the node stopped before the epoch ran")),
            Err(_) => return Err(node.record.failure(format!("no epoch ran in {limit:?}"))),
        }
    }
    Err(node.record.failure("epoch numbers start at 1"))
}

/// A neuron's incentive in each mechanism.
fn incentives(neuron: &Neuron) -> &[u32] {
    if neuron.mechanism_incentives.is_empty() {
        std::slice::from_ref(&neuron.incentive)
    } else {
        &neuron.mechanism_incentives
    }
}

fn best_incentive(neuron: &Neuron) -> u32 {
    incentives(neuron).iter().copied().max().unwrap_or(0)
}

/// Lists the conditions of a healthy economy that the subnet fails. The module comment describes them.
fn problems(subnet: &SubnetReport, record: &NetworkRecord) -> Vec<String> {
    let miners: BTreeMap<&str, &NeuronRecord> = record
        .neurons
        .iter()
        .filter(|known| !known.is_validator())
        .map(|known| (known.hotkey.as_str(), known))
        .collect();
    let is_miner = |neuron: &&Neuron| miners.contains_key(neuron.hotkey.as_str());
    let paid = subnet.metagraph.iter().filter(is_miner).map(best_incentive);
    let distinct_incentives: BTreeSet<u32> = paid.filter(|&incentive| incentive > 0).collect();

    let mut problems = Vec::new();
    if subnet.tao_injected + subnet.tao_bought == 0 {
        problems
            .push("no TAO emission reached the subnet's pool, as liquidity or as alpha purchases".to_owned());
    }

    let found = distinct_incentives.len();
    let expected = if record.preset == plan::FILE { 1 } else { 2 };
    let must_earn = miners.is_empty() || miners.values().any(|miner| !miner.may_earn_nothing);
    if found < expected && must_earn {
        problems.push(format!(
            "the miners have {found} distinct non-zero incentive values; expected at least {expected}"
        ));
    }

    // Every custom miner that is meant to work must have earned something.
    for neuron in subnet.metagraph.iter().filter(|neuron| best_incentive(neuron) == 0) {
        if let Some(miner) = miners.get(neuron.hotkey.as_str())
            && miner.runs_program()
            && !miner.may_earn_nothing
        {
            let hint = "if that is intended, set `earns = false` for it in the network file";
            problems.push(format!("{} earned nothing in the last epoch; {hint}", miner.name));
        }
    }

    // The emission adds TAO and alpha to the pool at the current price, which leaves the price unchanged. So expect a
    // new price only if the chain has bought alpha.
    if subnet.tao_bought > 0 && subnet.pool_before.price == subnet.pool_after.price {
        problems
            .push(format!("the price has not moved: {:.9} τ per α", subnet.pool_after.price as f64 / 1e9));
    }

    problems.iter().map(|problem| format!("subnet {}: {problem}", subnet.netuid)).collect()
}

/// One line for each node, and for each neuron that has a name or has earned.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} was up in {:.2} s", self.id, self.ready_s)?;

        for node in &self.nodes {
            let start = |hash: &str| hash.get(..8).unwrap_or_default().to_owned();
            let hash = start(&node.hash);
            let root = start(&node.state_root);
            let memory = node.rss_bytes / 1_000_000;
            writeln!(
                f,
                "  {}  block {} {hash}  root {root}  {} peers  {memory} MB",
                node.name, node.height, node.peers
            )?;
        }

        for subnet in [&self.subnet].into_iter().chain(&self.more_subnets) {
            let [before, after] = [&subnet.pool_before, &subnet.pool_after]
                .map(|pool| taonet_explain::figures::price(pool.price));
            writeln!(f, "subnet {}: price {before} → {after} τ per α", subnet.netuid)?;

            let matters = |neuron: &&Neuron| {
                self.names.contains_key(&neuron.hotkey) || best_incentive(neuron) + neuron.dividends > 0
            };
            for neuron in subnet.metagraph.iter().filter(matters) {
                // The chain stores these shares as fractions of `u16::MAX`.
                let incentive =
                    incentives(neuron).iter().map(|share| format!("{:.4}", f64::from(*share) / 65_535.0));
                let incentive = Vec::from_iter(incentive).join(", ");
                let dividends = f64::from(neuron.dividends) / 65_535.0;
                let uid = neuron.uid;
                let name = self.names.get(&neuron.hotkey).unwrap_or(&neuron.hotkey);
                writeln!(f, "  uid {uid}  incentive {incentive}  dividends {dividends:.4}  {name}")?;
            }
        }
        Ok(())
    }
}
