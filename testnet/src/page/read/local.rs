//! Reads the nodes and links of a network on this computer, by asking each node.

use super::{LinkRow, Network, Node};
use crate::cli::output::block_on;
use taonet_api::{ApiError, ErrorName, client::BlockingClient, proto};
use taonet_chain::Code;
use taonet_consensus::LinkStatus;
use taonet_node::health::Verdict;
use taonet_orchestrator::{
    base::Endpoint,
    disk::{NetworkRecord, NodeRecord},
    observe::{Health, ask_nodes, node_for_history},
};
use taonet_p2p::NodeFaults;

/// The answers of a node that is reachable.
struct NodeAnswers {
    status: proto::Status,
    faults: NodeFaults,
}

/// Fills in the parts of `network` that are not on the chain, and connects to the node with the highest block.
pub(super) fn read_nodes(record: &NetworkRecord, network: &mut Network) -> Result<BlockingClient, ApiError> {
    network.id.clone_from(&record.id);
    network.slot_ms = record.slot_ms;
    if let Some(trader) = record.accounts.first() {
        network.trader.clone_from(&trader.uri);
        network.trader_account = trader.address.parse().ok();
    }
    network.set_participants(record.listed_members());

    let Survey { verdict, states, answers } =
        block_on(async { Ok(survey(record).await) }).map_err(|error| error.error)?;
    network.set_health(verdict);

    for (from, (node, state)) in record.nodes.iter().zip(states).enumerate() {
        let height = answers[from].as_ref().map_or(0, |answer| answer.status.height);
        network.nodes.push(Node { name: node.name.clone(), state, height });
        network.links.extend((from + 1..answers.len()).map(|to| link(&record.nodes, &answers, from, to)));
    }

    let newest = answers.iter().flatten().max_by_key(|answer| answer.status.height);
    network.safe_mode_until = newest.and_then(|answer| answer.status.safe_mode_until);

    let node = highest(record, answers.iter().map(|answer| Some(answer.as_ref()?.status.height)))?;
    node.endpoint().connect_blocking()
}

/// The node with the highest block and the longest history.
pub(super) fn endpoint(record: &NetworkRecord) -> Result<Endpoint, ApiError> {
    let chosen = block_on(async {
        let statuses = ask_nodes(record, |client| async move { client.status().await }).await;
        let node = highest(record, statuses.into_iter().map(|status| Some(status.ok()?.height)))?;
        Ok(node_for_history(record, node).await.endpoint())
    });
    chosen.map_err(|error| error.error)
}

/// The health of the network. The two lists have one entry for each node.
struct Survey {
    verdict: Verdict,
    states: Vec<&'static str>,
    /// `None` for a node that does not answer.
    answers: Vec<Option<NodeAnswers>>,
}

async fn survey(record: &NetworkRecord) -> Survey {
    let links = ask_nodes(record, |client| async move { client.links().await });
    let (mut health, links) = tokio::join!(Health::of(record), links);
    let verdict = health.judge().await;
    let states = health.states();

    // Only the nodes of a development network can simulate link faults.
    let of_node = |(status, faults): (Option<_>, Result<_, _>)| {
        Some(NodeAnswers { status: status?, faults: faults.unwrap_or_default() })
    };
    let answers = health.statuses.into_iter().zip(links).map(of_node).collect();

    Survey { verdict, states, answers }
}

/// The node with the highest block. `heights` has an entry for each node.
fn highest(
    record: &NetworkRecord,
    heights: impl Iterator<Item = Option<u64>>,
) -> Result<&NodeRecord, ApiError> {
    let best =
        heights.zip(&record.nodes).filter(|(height, _)| height.is_some()).max_by_key(|(height, _)| *height);
    let remedy = "Start them with `taonet net restart all`.";
    let (_, node) = best
        .ok_or_else(|| ApiError::named(Code::Unknown, ErrorName::NetworkDown, "no node answers", remedy))?;
    Ok(node)
}

/// The state of the link between two nodes. The link is open if both nodes answer and are connected, and neither node
/// has cut or muted it.
fn link(nodes: &[NodeRecord], answers: &[Option<NodeAnswers>], from: usize, to: usize) -> LinkRow {
    // Each end's view of the link: its simulated faults, and whether it is connected to the other end.
    let ends = [(from, to), (to, from)].map(|(own, other)| {
        let own = answers[own].as_ref()?;
        let peer = &nodes[other].authority;
        Some((own.faults.link(&peer.parse().ok()?), own.status.connected.contains(peer)))
    });

    let has = |status| ends.iter().flatten().any(|(faults, _)| faults.status == status);
    let state = match ends {
        _ if has(LinkStatus::Cut) => "cut",
        _ if has(LinkStatus::Mute) => "mute",
        [Some((_, true)), Some((_, true))] => "open",
        _ => "down",
    };

    let latency_ms = ends.iter().flatten().map(|(faults, _)| faults.latency_ms).max().unwrap_or(0);
    LinkRow { from: nodes[from].name.clone(), to: nodes[to].name.clone(), state, latency_ms }
}
