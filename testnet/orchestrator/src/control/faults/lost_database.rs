//! Handles the restart of a node that has lost its database.
//!
//! The node syncs the chain from its peers by itself. The command only waits for that, so that the next command does
//! not find a node at block 0. If a whole quorum has lost its databases, `recovery.rs` takes over.

use super::recovery::resume_if_safe;
use crate::{
    base::Screen,
    disk::{NetworkRecord, NodeRecord},
    observe::{Health, facts_of},
};
use std::time::Duration;
use taonet_api::ApiError;
use taonet_node::health::Facts;
use taonet_support::layout::pastable;
use tokio::time::{Instant, sleep};

/// The command stops waiting if the node has got no block for this time.
const PATIENCE: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The branch and the height of a running node that has blocks.
async fn position(node: &NodeRecord) -> Option<(u32, u64)> {
    facts_of(node).await.filter(Facts::has_blocks).map(|facts| (facts.branch, facts.height))
}

/// Waits until restarted nodes have rejoined their network. `lost` has the indices of those that had no database.
///
/// # Errors
/// Fails if no node has a block any more.
pub async fn after_restart(
    record: &mut NetworkRecord,
    lost: &[usize],
    screen: &mut Screen,
) -> Result<(), ApiError> {
    let mut is_quorum_lost = has_lost_quorum(record).await;

    if !is_quorum_lost && !lost.is_empty() {
        for index in lost {
            wait_for_chain(record, &record.nodes[*index], screen).await;
        }
        // Only the fetched blocks show who the authorities are now.
        is_quorum_lost = has_lost_quorum(record).await;
    }
    if !is_quorum_lost {
        return Ok(());
    }

    let turn = record.take_turn("resuming the chain").await?;
    match resume_if_safe(record, &turn, screen).await? {
        Some(not_resumed) if not_resumed.is_chain_gone => return Err(not_resumed.problem.into()),
        Some(not_resumed) => not_resumed.warn(screen),
        None => {}
    }
    Ok(())
}

pub(crate) async fn has_lost_quorum(record: &NetworkRecord) -> bool {
    Box::pin(Health::of(record)).await.snapshot.has_lost_quorum()
}

/// Waits until a node that was restarted without its database has the blocks of the other running nodes.
async fn wait_for_chain(record: &NetworkRecord, node: &NodeRecord, screen: &mut Screen) {
    let name = &node.name;
    let mut goal = None;
    for other in &record.nodes {
        goal = goal.max(position(other).await);
    }

    let mut before = None;
    let mut last_progress = Instant::now();
    while goal.is_some() && last_progress.elapsed() < PATIENCE {
        let now = position(node).await;
        if now >= goal
            && let Some((_, height)) = now
        {
            screen.end_status();
            screen.line(format!("{name} had no database and synced the chain up to block {height}"));
            return;
        }

        if now != before {
            before = now;
            last_progress = Instant::now();
        }
        screen.long_progress(&format!(" {name} has no database and is syncing the chain"));
        sleep(POLL_INTERVAL).await;
    }

    screen.end_status();
    screen.line(pastable(format!(
        "{name} has no database, and has not synced the chain yet; run `taonet status` for details"
    )));
}
