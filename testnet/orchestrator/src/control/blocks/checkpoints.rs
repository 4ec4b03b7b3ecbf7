//! Makes checkpoints on all nodes of a development network, and reverts to them.
//!
//! Every node makes a *checkpoint* at the same block. *Reverting* restores that state and its clock on every node. Each
//! revert starts a new *branch* of the chain, with a higher number.
//!
//! `TimeControl` (`time.rs`) has a connection to each node. `need_all` fails if a node is stopped, paused or silent,
//! and `ask_all` asks all nodes at once. The nodes store the checkpoints themselves; this file only makes them act
//! together. A revert leaves the nodes with manual blocks, so `revert` restores the mode afterwards.

use super::{
    paused::{Paused, Then},
    time::{SYNC_TIMEOUT, TimeControl},
};
use crate::{
    disk::{NetworkRecord, last_branch, seats::BEFORE_SEATS, store_last_branch},
    observe::{
        Node,
        node::{after_database_work, disagreement, late, pause_since},
    },
};
use std::time::{SystemTime, UNIX_EPOCH};
use taonet_api::{
    ApiError, ErrorName,
    proto::{Checkpoint, Control, RevertRequest},
};
use taonet_chain::Code;
use taonet_support::layout::pastable;
use tokio::time::{Instant, timeout};

#[allow(clippy::missing_errors_doc)]
impl Paused<'_> {
    /// Makes a checkpoint on every node. If only some of the nodes already have a checkpoint with this name, replaces
    /// those incomplete checkpoints. With `replace`, it also replaces a complete one.
    pub async fn checkpoint(&self, name: &str, replace: bool) -> Result<Checkpoint, ApiError> {
        let control = self.control;
        control.need_all()?;
        let replace =
            replace || control.checkpoints().await?.iter().all(|checkpoint| checkpoint.name != name);

        let make = |node: Node| {
            let name = name.to_owned();
            async move { node.client.checkpoint(&name, replace).await.map_err(|error| of_node(&node, error)) }
        };
        control.ask_all(make).await?.into_iter().next().ok_or_else(ApiError::stopping)
    }
}

#[allow(clippy::missing_errors_doc)]
impl TimeControl {
    /// The checkpoints that all nodes have.
    pub async fn checkpoints(&self) -> Result<Vec<Checkpoint>, ApiError> {
        let mut all = self.ask_all(|node| async move { node.client.checkpoints().await }).await?.into_iter();
        let mut common = all.next().unwrap_or_default();
        for own in all {
            common.retain(|checkpoint| {
                own.iter().any(|other| (&other.name, &other.hash) == (&checkpoint.name, &checkpoint.hash))
            });
        }
        Ok(common)
    }

    /// Reverts every node to a checkpoint, regardless of the node's current height or branch. This also reunites nodes
    /// on different branches. If a node cannot open the checkpoint, no node is reverted.
    pub async fn revert(&self, name: &str) -> Result<Checkpoint, ApiError> {
        // Nodes on different branches cannot be paused.
        self.ending_with(Then::Restore, async || self.revert_nodes(name).await).await
    }

    async fn revert_nodes(&self, name: &str) -> Result<Checkpoint, ApiError> {
        self.need_all()?;

        let known = self.checkpoints().await?;
        let Some(target) = known.into_iter().find(|checkpoint| checkpoint.name == name) else {
            let lists = self.ask_all(|node| async move { node.client.checkpoints().await }).await?;
            let sentence = if lists.iter().flatten().any(|checkpoint| checkpoint.name == name) {
                format!("not every node has a checkpoint `{name}`")
            } else {
                format!("there is no checkpoint `{name}`")
            };
            return Err(ApiError::not_found(
                sentence,
                "List the usable checkpoints with `taonet dev checkpoints`.",
            ));
        };

        // The new branch needs a number that no node has seen.
        let branches = self.controls().await?.into_iter().map(|(_, control)| control.branch);
        let branch = branches.chain(last_branch(self.dir())).max().unwrap_or(0).saturating_add(1);
        let offset_ms = clock_offset(target.clock_ms);

        let revert = |node: Node, dry_run: bool| {
            let request = RevertRequest { name: name.to_owned(), branch, offset_ms, dry_run };
            async move {
                let answer = after_database_work(&node.record, Box::pin(node.client.revert(request))).await?;
                let Err(error) = answer else { return Ok(()) };

                // A node without blocks follows the first node that reverts, so it may already be on the new branch.
                if !dry_run && node.client.control().await.is_ok_and(|now| now.branch == branch) {
                    return Ok(());
                }
                Err(of_node(&node, error))
            }
        };

        // Do a dry run first, so that no node is reverted unless all can be.
        if self.nodes.len() > 1 {
            self.ask_all(|node| revert(node, true)).await?;
        }
        self.ask_all(|node| revert(node, false)).await?;

        store_last_branch(self.dir(), branch)?;

        // Check that every node has arrived at the checkpoint's block.
        for node in &self.nodes {
            let name = &node.record.name;
            let reverted = timeout(SYNC_TIMEOUT, reverted(node, branch, target.height)).await;
            let control = reverted.unwrap_or_else(|_| Err(late(name, target.height, 0, SYNC_TIMEOUT)))?;
            if control.hash != target.hash {
                return Err(disagreement(format!("{name} reverted to the wrong block: {}", control.hash)));
            }
        }
        Ok(target)
    }
}

/// Makes a checkpoint to which the owner can revert if guest nodes stop the chain. Returns a line for the user.
pub async fn checkpoint_for_guests(record: &mut NetworkRecord) -> String {
    match Box::pin(checkpoint_before_seats(record)).await {
        Ok(name) => pastable(format!(
            "if the guest nodes leave permanently, return to this block with \
                 `taonet dev revert {name}`"
        )),
        Err(error) => {
            format!("there is no checkpoint to revert to if the guest nodes leave: {}", error.sentence)
        }
    }
}

async fn checkpoint_before_seats(record: &mut NetworkRecord) -> Result<String, ApiError> {
    let turn = record.take_turn("creating a checkpoint").await?;
    let control = TimeControl::in_turn(record, &turn).await?;

    let make = async |paused: &Paused<'_>| {
        let name = format!("{BEFORE_SEATS}{}", paused.height);
        if control.checkpoints().await?.iter().all(|checkpoint| checkpoint.name != name) {
            paused.checkpoint(&name, false).await?;
        }
        Ok(name)
    };
    control.paused(Then::Restore, make).await
}

/// Waits until a node has this height on `branch` or a later one.
async fn reverted(node: &Node, branch: u32, height: u64) -> Result<Control, ApiError> {
    let begun = Instant::now();
    loop {
        match node.client.control().await {
            Ok(control) if control.branch >= branch && control.height >= height => return Ok(control),
            _ if node.record.is_running() => pause_since(begun).await,
            _ => {
                let name = &node.record.name;
                let log = node.record.log.display();
                let sentence = format!("{name} exited during the revert");
                let remedy =
                    format!("Read {log}, run `taonet net restart {name}`, and revert all nodes again.");
                return Err(ApiError::named(Code::Internal, ErrorName::NodeEnded, sentence, &remedy));
            }
        }
    }
}

/// The offset to add to the system clock so that it shows `clock_ms` now.
fn clock_offset(clock_ms: u64) -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let wall = i64::try_from(since.as_millis()).unwrap_or(i64::MAX);
    i64::try_from(clock_ms).unwrap_or(i64::MAX).saturating_sub(wall)
}

/// Adds the name of a node to its error.
fn of_node(node: &Node, error: ApiError) -> ApiError {
    ApiError { sentence: format!("{}: {}", node.record.name, error.sentence), ..error }
}
