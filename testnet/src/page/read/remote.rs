//! Reads the nodes and links of a network on other computers, as the node of `--rpc` and its peers see them.

use super::{LinkRow, Network, Node};
use crate::cli::input::{lookup, shared_network};
use taonet_api::{ApiError, Client, client::BlockingClient};
use taonet_node::{
    cli::Global,
    health::{AskFacts, Facts},
};
use taonet_orchestrator::observe::in_time;

/// Fills in the parts of `network` that are not on the chain, and connects to the node.
pub(super) fn read_nodes(global: &Global, network: &mut Network) -> Result<BlockingClient, ApiError> {
    let endpoint = lookup::endpoint(global)?;
    let directory = shared_network::directory(global).unwrap_or_default();
    network.remote = true;
    network.id = if directory.id.is_empty() { endpoint.address.clone() } else { directory.id };
    network.set_participants(directory.members);

    let client = endpoint.connect_blocking()?;
    let snapshot = client.ask(|client| in_time(&endpoint.address, client.facts(true)))?;
    network.set_health(snapshot.verdict());
    if let Some(asked) = snapshot.nodes.first() {
        network.branch = asked.branch;
        network.production = asked.mode();
    }

    let status = client.ask(Client::status)?;
    network.slot_ms = status.slot_ms;
    network.safe_mode_until = status.safe_mode_until;

    // Sorting by length first puts n2 before n10.
    let name = |node: &Facts| snapshot.name(&node.account);
    let mut nodes = Vec::from_iter(&snapshot.nodes);
    nodes.sort_by_cached_key(|node| (name(node).len(), name(node)));

    for (index, node) in nodes.iter().enumerate() {
        network.nodes.push(Node { name: name(node), state: "running", height: node.height });
        for peer in &nodes[index + 1..] {
            let row = |state| LinkRow { from: name(node), to: name(peer), state, latency_ms: 0 };
            network.links.extend(link_state(node, peer).map(row));
        }
    }

    Ok(client)
}

/// `None` if the two nodes have no link, which is normal in a sparse network.
fn link_state(node: &Facts, peer: &Facts) -> Option<&'static str> {
    if node.closed.contains(&peer.account) || peer.closed.contains(&node.account) {
        return Some("cut");
    }
    node.connected.contains(&peer.account).then_some("open")
}
