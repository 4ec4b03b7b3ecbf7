//! Restarts of a node that has lost its database. The node finds its way back by itself; the command only waits, so
//! that the next command does not meet a node at block 0, and says so if there is no way back.

use crate::{
    network::{
        health::Health,
        node::NodeState,
        stored::record::{NodeRecord, Record},
    },
    screen::Screen,
};
use std::{fs, io, time::Duration};
use taonet_node::{
    ApiError,
    config::{DATABASE_NAME, HAS_BLOCKS, NEVER_SIGNED},
};
use tokio::time::{Instant, sleep};

/// The command stops waiting if the node has got no block for this time.
const PATIENCE: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl NodeRecord {
    /// Whether the node has run, but has no database now.
    pub(crate) fn has_lost_database(&self) -> bool {
        !self.dir.join(DATABASE_NAME).exists() && !self.dir.join(NEVER_SIGNED).exists()
    }

    /// Tells a node that has lost its database that it has run before, in case it has lost its own note too.
    pub(crate) fn note_lost_database(&self) -> io::Result<()> {
        let note = self.dir.join(HAS_BLOCKS);
        if self.has_lost_database() && !note.exists() { fs::write(note, "") } else { Ok(()) }
    }

    /// The branch and the height of a running node that has blocks.
    async fn position(&self) -> Option<(u32, u64)> {
        self.facts()
            .await
            .filter(|facts| facts.hash != facts.genesis)
            .map(|facts| (facts.branch, facts.height))
    }

    fn runs(&self) -> bool {
        NodeState::of(self.process) == NodeState::Running
    }
}

/// Waits until a node that was restarted without its database has the blocks of the others. Fails if no node has any.
pub(crate) async fn wait_for_chain(
    record: &Record,
    node: &NodeRecord,
    screen: &mut Screen,
) -> Result<(), ApiError> {
    let (name, mut goal) = (&node.name, None);
    for other in &record.nodes {
        goal = goal.max(other.position().await);
    }
    let (mut before, mut moved) = (None, Instant::now());
    while moved.elapsed() < PATIENCE && (goal.is_some() || record.nodes.iter().all(NodeRecord::runs)) {
        let now = node.position().await;
        if let Some((_, height)) = now.filter(|_| now >= goal) {
            screen.end_status();
            screen.line(format!("{name} had no database, and has fetched the chain up to block {height}"));
            return Ok(());
        }
        if now != before {
            (before, moved) = (now, Instant::now());
        }
        if goal.is_none() {
            let verdict = Box::pin(async { Health::of(record).await.judge().await }).await;
            if let Some(gone) = verdict.problems.into_iter().find(|problem| problem.name == "ChainIsGone") {
                screen.end_status();
                return Err(gone.into());
            }
        }
        screen.status(&format!(" {name} has no database, and fetches the chain"));
        sleep(POLL_INTERVAL).await;
    }
    screen.end_status();
    screen.line(format!(
        "{name} has no database, and does not have the chain yet; `taonet status` says what it needs"
    ));
    Ok(())
}
