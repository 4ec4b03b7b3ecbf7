//! Finds the node that has the most of the chain, whether it runs or not, and copies its database.

use super::{longest_history::longest_history, node_requests::facts_of};
use crate::{
    base::{NodeState, unwritable},
    disk::{NetworkRecord, NodeRecord, copy_database, remove_folder},
};
use std::{path::Path, time::Duration};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::Code;
use taonet_node::store::StoredChain;
use taonet_support::files;
use tokio::time::{Instant, sleep};

/// How long a running node may go without a new block before it counts as left behind.
const CATCH_UP_TIME: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A node's branch and its height. Every block of a newer branch is further than all blocks of an older one.
pub(crate) type Place = (u32, u64);

/// How far the node has come, or will have come once it has started; `None` if it has no database that it can open.
pub(crate) async fn place(node: &NodeRecord) -> Option<Place> {
    let answer = facts_of(node).await.map(|facts| (facts.branch, facts.height));
    answer.or_else(|| stored_chain(node).ok().map(|chain| (chain.branch, chain.head.height)))
}

pub(super) fn stored_chain(node: &NodeRecord) -> Result<StoredChain, taonet_node::Error> {
    StoredChain::read(&node.folder().database())
}

/// The one of these nodes that has come furthest. Among equals, a running one is preferred.
pub(crate) async fn furthest<'a>(
    nodes: impl IntoIterator<Item = &'a NodeRecord>,
) -> Option<(Place, &'a NodeRecord)> {
    let mut best: Option<((Place, bool), &NodeRecord)> = None;
    for node in nodes {
        let Some(place) = place(node).await else { continue };

        let rank = (place, NodeState::of(node.process) == NodeState::Running);
        if best.is_none_or(|(best_rank, _)| rank > best_rank) {
            best = Some((rank, node));
        }
    }
    best.map(|((place, _), node)| (place, node))
}

/// The one of these nodes from which the chain should be copied: it has the last block, and the most history.
pub(crate) async fn source(
    record: &NetworkRecord,
    among: impl Fn(&NodeRecord) -> bool,
) -> Result<NodeRecord, ApiError> {
    let nodes = Vec::from_iter(record.nodes.iter().filter(|node| among(node)));
    let Some((_, node)) = furthest(nodes.clone()).await else {
        let sentence = format!("no node of {} has a readable database", record.id);
        return Err(ApiError::not_found(sentence, "`taonet logs` shows why its nodes exited."));
    };
    Ok(longest_history(node, &nodes).await.clone())
}

/// Calls `read` with a copy of a node's database.
pub(crate) fn read_chain<T>(
    record: &NetworkRecord,
    node: &NodeRecord,
    read: impl FnOnce(&Path) -> Result<T, taonet_node::Error>,
) -> Result<T, ApiError> {
    // All commands use the same folder for the copy, so only one may do this at a time.
    let copy = record.folder().database_copy();
    let lock =
        files::append(&record.folder().database_copy_lock()).and_then(|file| file.lock().map(|()| file));
    let _lock = lock.map_err(unwritable)?;

    let copied = copy_database(&node.folder().database(), &copy);
    let result = copied
        .map_err(unwritable)
        .and_then(|()| read(&copy).map_err(|error| error_of_original(record, node, error)));
    remove_folder(&copy).map_err(unwritable).and(result)
}

/// Makes an error about the temporary copy name the node and its own database.
pub(super) fn error_of_original(
    record: &NetworkRecord,
    node: &NodeRecord,
    error: taonet_node::Error,
) -> ApiError {
    let name = &node.name;
    let copy = record.folder().database_copy().display().to_string();
    let original = node.folder().database().display().to_string();

    let is_corrupt = matches!(error, taonet_node::Error::Corrupt { .. });
    let cause = error.to_string().replace(&copy, &original);
    let mut error = ApiError::from(error);
    error.sentence = format!("failed to copy the chain of {name}: {cause}");

    if is_corrupt && record.nodes.len() == 1 {
        error.remedy =
            "No other node has the chain. Restore the network from a backup or a state file.".into();
    } else if is_corrupt {
        error.remedy = format!(
            "Run `taonet net kill {name}`, move {original} aside, and run `taonet net restart {name}`. The node \
             then syncs from the others."
        );
    }
    error
}

/// Waits until a node that stays has all blocks of those that leave. Fails if none gets them.
pub(crate) async fn keep_chain_without(record: &NetworkRecord, leaving: &[&str]) -> Result<(), ApiError> {
    let (leave, stay): (Vec<_>, Vec<_>) =
        record.nodes.iter().partition(|node| leaving.contains(&node.name.as_str()));
    let Some((last, owner)) = furthest(leave).await else { return Ok(()) };

    let can_get_it = owner.is_running() && stay.iter().any(|node| node.is_running());
    let mut reached = None;
    let mut since = Instant::now();

    loop {
        let now = furthest(stay.clone()).await.map(|(place, _)| place);
        if now >= Some(last) {
            return Ok(());
        }

        // Progress restarts the timeout.
        if now > reached {
            reached = now;
            since = Instant::now();
        }

        if !can_get_it || since.elapsed() > CATCH_UP_TIME {
            return Err(only_copy(owner, last, &stay));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// The error for removing `owner`, the only node that has a block.
fn only_copy(owner: &NodeRecord, (_, height): Place, others: &[&NodeRecord]) -> ApiError {
    let command_to_revive = |node: &NodeRecord| match NodeState::of(node.process) {
        NodeState::Running => None,
        NodeState::Paused => Some(format!("`taonet net resume {}`", node.name)),
        NodeState::Ended => Some(format!("`taonet net restart {}`", node.name)),
    };
    let mut steps = Vec::from_iter([owner].iter().chain(others).filter_map(|node| command_to_revive(node)));
    if steps.is_empty() {
        steps.push("`taonet net heal`".to_owned());
    }

    let sentence = format!("{} was not removed, because no other node has its block {height}", owner.name);
    let remedy = format!("Run {} so another node can fetch the block, then retry.", steps.join(" and "));
    ApiError::named(Code::PolicyViolation, ErrorName::OnlyCopy, sentence, &remedy)
}
