//! Finds the node that knows the most about the past.
//!
//! Nodes differ in that: one that has caught up from a snapshot has no earlier block, and only some may be archives.

use super::record::{NetworkRecord, NodeRecord};
use crate::network::{health::node_requests::in_order, node::NodeState};
use std::{fs, time::Duration};
use taonet_api::client::history::Bounds;
use taonet_chain::Genesis;
use taonet_node::store::bounds_of;
use tokio::time::{Instant, sleep};

/// How long running nodes may take to get a block that another node has already.
const CATCH_UP_TIME: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

impl NodeRecord {
    fn can_answer(&self) -> bool {
        NodeState::of(self.process) == NodeState::Running
    }

    /// `None` if the node runs but is silent, or if it has no database that can be read.
    async fn history_bounds(&self) -> Option<Bounds> {
        if self.can_answer()
            && let Some(bounds) =
                self.ask(|client| async move { client.history_bounds().await }).await.ok()?
        {
            return Some(bounds);
        }
        bounds_of(&self.folder().database())
    }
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
    let Some(own) = usual.history_bounds().await.filter(|own| !own.is_whole()) else { return usual };

    let ask = |node: NodeRecord| async move { node.history_bounds().await };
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
        while bounds.height < own.height && node.can_answer() && Instant::now() < deadline {
            sleep(POLL_INTERVAL).await;
            bounds = node.history_bounds().await.unwrap_or(bounds);
        }
        if bounds.height >= own.height {
            return node;
        }
    }
    usual
}

impl NetworkRecord {
    /// The running node to ask about the past, in place of `usual`.
    pub async fn node_for_history<'a>(&'a self, usual: &'a NodeRecord) -> &'a NodeRecord {
        // Without the box, the futures that await this one would be nested too deeply for the compiler.
        Box::pin(async { longest_history(usual, &self.leading_nodes().await).await }).await
    }

    /// Says which early blocks or epochs a copy of this node's database lacks, if any, and whether they can be had.
    pub(super) async fn missing_history(&self, source: &NodeRecord) -> Option<String> {
        let begin = |bounds: Bounds| bounds.blocks_from.max(bounds.epochs_from);
        let first = source.history_bounds().await.map(begin).filter(|first| *first > 1)?;

        // A fork has no blocks before its genesis.
        let genesis = fs::read_to_string(self.folder().genesis()).ok()?;
        if first - 1 <= Genesis::from_toml(&genesis).ok()?.height {
            return None;
        }

        let sentence = format!("the history in this file is complete only from block {first} on");
        for node in &self.nodes {
            if node.history_bounds().await.is_some_and(|bounds| begin(bounds) < first) {
                let name = &node.name;
                return Some(format!(
                    "{sentence}. {name} has more history, but is behind. Let it catch up, and save again."
                ));
            }
        }
        Some(format!("{sentence}, because no node has older history."))
    }
}
