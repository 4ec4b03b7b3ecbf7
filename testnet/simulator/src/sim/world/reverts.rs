//! Reverts of a development network, as `taonet dev revert` and a node's driver carry them out.
//!
//! Rules:
//! 1. The running nodes of the owner go back to one block, and continue from there on a new branch. Each branch has its
//!    own checks.
//! 2. A message of another branch is dropped. If it is a direct message of a later branch, the replica is told, and
//!    decides whether the node follows.
//! 3. A colleague has no checkpoints. Its node follows as soon as it hears from a reverted node of the owner.

use super::{
    super::{
        checks::{Checks, Violation},
        node::State,
        trace::Event,
    },
    Packet, World, empty_store,
};
use std::mem;
use taonet_consensus::{Incoming, MemoryStore, Store, WalEntry};

impl World {
    /// Rule 1: goes back by at most `blocks` blocks. Does nothing if the owner has no running node that can go back.
    pub(crate) fn revert(&mut self, blocks: u64) -> Result<(), Violation> {
        let takes_part =
            |node: &usize| self.is_up(*node) && self.is_on_branch(*node) && !self.nodes[*node].is_colleague;
        let nodes = Vec::from_iter((0..self.len()).filter(takes_part));
        let disk = nodes.first().and_then(|node| self.nodes[*node].disk());
        let Some(checkpoint) = disk.and_then(|disk| checkpoint(disk.clone(), blocks)) else { return Ok(()) };
        self.network.branch += 1;
        let checks = self.checks.reverted(self.network, checkpoint.head());
        self.earlier.push(mem::replace(&mut self.checks, checks));
        nodes.into_iter().try_for_each(|node| {
            self.record(node, Event::Reverted);
            self.reopen(node, self.network.branch, checkpoint.clone(), &[WalEntry::Joined])
        })
    }

    /// Whether a node is on the latest branch.
    pub(crate) fn is_on_branch(&self, node: usize) -> bool {
        self.nodes[node].branch == self.network.branch
    }

    /// The checks of the branch that a node is on.
    pub(super) fn checks_of(&mut self, node: usize) -> &mut Checks {
        self.earlier.get_mut(self.nodes[node].branch as usize).unwrap_or(&mut self.checks)
    }

    /// Rules 2 and 3.
    pub(super) fn on_other_branch(
        &mut self,
        from: usize,
        node: usize,
        packet: &Packet,
    ) -> Result<(), Violation> {
        let branch = packet.branch;
        if branch < self.nodes[node].branch || packet.message.is_gossip() {
            return Ok(());
        }
        self.step(node, Incoming::LaterBranch { peer: self.nodes[from].id, branch })?;
        let is_told = self.nodes[node].is_colleague && !self.nodes[from].is_colleague;
        let State::Up(replica) = &mut self.nodes[node].state else { return Ok(()) };
        let Some(branch) = replica.take_branch_to_follow().or(is_told.then_some(branch)) else {
            return Ok(());
        };
        let log = replica.log_for_later_branch();
        self.record(node, Event::Followed);
        self.reopen(node, branch, empty_store(&self.options), &log)
    }

    fn reopen(
        &mut self,
        node: usize,
        branch: u32,
        mut store: MemoryStore,
        log: &[WalEntry],
    ) -> Result<(), Violation> {
        log.iter().for_each(|entry| store.append_to_wal(entry));
        store.sync_wal();
        self.nodes[node].branch = branch;
        self.nodes[node].restarts += 1;
        self.open(node, store)
    }
}

/// A store as it was at most `blocks` blocks ago, without a log and with no snapshot to serve. It keeps its last block.
fn checkpoint(mut store: MemoryStore, blocks: u64) -> Option<MemoryStore> {
    let height = store.head().height;
    for parent in (height.saturating_sub(blocks)..height).rev() {
        if parent > 0 && store.block(parent).is_none() || !store.revert() {
            break;
        }
    }
    if let Some(snapshot) = store.snapshot() {
        store.begin_snapshot(&snapshot.manifest);
    }
    (store.head().height < height).then_some(store)
}
