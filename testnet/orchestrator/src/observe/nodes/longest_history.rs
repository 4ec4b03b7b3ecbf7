//! Finds the node that knows the most about the past.
//!
//! Nodes differ in that: one that has caught up from a snapshot has no earlier block, and only some may be archives.

use super::{
    node_requests::{ask_node, in_order},
    partition::leading_nodes,
};
use crate::{
    base::NodeState,
    disk::{NetworkRecord, NodeRecord},
};
use std::{fs, time::Duration};
use taonet_api::client::history::Bounds;
use taonet_chain::Genesis;
use taonet_node::store::bounds_of;
use tokio::time::{Instant, sleep};

/// How long running nodes may take to get a block that another node has already.
const CATCH_UP_TIME: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

fn can_answer(node: &NodeRecord) -> bool {
    NodeState::of(node.process) == NodeState::Running
}

/// `None` if the node runs but is silent, or if it has no database that can be read.
async fn history_bounds(node: &NodeRecord) -> Option<Bounds> {
    if can_answer(node) {
        return ask_node(node, |client| async move { client.history_bounds().await }).await.ok();
    }
    bounds_of(&node.folder().database())
}

/// Sorts the longest history first.
fn rank(bounds: &Bounds) -> impl Ord + use<> {
    (bounds.blocks_from, bounds.epochs_from, bounds.is_thinned)
}

/// The one of `nodes` with the longest history, among those that have come as far as `usual`. That is `usual` itself,
/// unless another has more.
pub(super) async fn longest_history<'a>(usual: &'a NodeRecord, nodes: &[&'a NodeRecord]) -> &'a NodeRecord {
    let others = Vec::from_iter(nodes.iter().copied().filter(|node| node.name != usual.name));
    if others.is_empty() {
        return usual;
    }
    let Some(own) = history_bounds(usual).await.filter(|own| !own.is_whole()) else { return usual };

    let ask = |node: NodeRecord| async move { history_bounds(&node).await };
    let answers = in_order(Vec::from_iter(others.iter().copied().cloned().map(ask))).await;

    let mut longer = Vec::new();
    for (node, bounds) in others.into_iter().zip(answers) {
        let Some(bounds) = bounds else { continue };
        if bounds.branch == own.branch && rank(&bounds) < rank(&own) {
            longer.push((node, bounds));
        }
    }
    longer.sort_by_key(|(_, bounds)| rank(bounds));

    let deadline = Instant::now() + CATCH_UP_TIME;
    for (node, mut bounds) in longer {
        while bounds.height < own.height && can_answer(node) && Instant::now() < deadline {
            sleep(POLL_INTERVAL).await;
            bounds = history_bounds(node).await.unwrap_or(bounds);
        }
        if bounds.height >= own.height {
            return node;
        }
    }
    usual
}

/// The running node to ask about the past, in place of `usual`.
pub async fn node_for_history<'a>(record: &'a NetworkRecord, usual: &'a NodeRecord) -> &'a NodeRecord {
    // Without the box, the futures that await this one would be nested too deeply for the compiler.
    Box::pin(async { longest_history(usual, &leading_nodes(record).await).await }).await
}

/// Says which early blocks or epochs a copy of this node's database lacks, if any, and whether they can be had.
pub(crate) async fn missing_history(record: &NetworkRecord, source: &NodeRecord) -> Option<String> {
    let begin = |bounds: Bounds| bounds.blocks_from.max(bounds.epochs_from);
    let first = history_bounds(source).await.map(begin).filter(|first| *first > 1)?;

    // A fork has no blocks before its genesis.
    let genesis = fs::read_to_string(record.folder().genesis()).ok()?;
    if first - 1 <= Genesis::from_toml(&genesis).ok()?.height {
        return None;
    }

    let sentence = format!("the history in this file is complete only from block {first} on");
    for node in &record.nodes {
        if history_bounds(node).await.is_some_and(|bounds| begin(bounds) < first) {
            let name = &node.name;
            return Some(format!(
                "{sentence}. {name} has more history, but is behind. Let it catch up, and save again."
            ));
        }
    }
    Some(format!("{sentence}, because no node has older history."))
}
