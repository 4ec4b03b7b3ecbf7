//! New branches of the chain, as `taonet dev revert`, `taonet net recover` and a node's driver begin them.
//!
//! Rules:
//! 1. The running nodes of the owner continue from one block on a new branch. Each branch has its own checks.
//! 2. A message of another branch is dropped. If it is a status, the replica is told, and decides whether the node
//!    follows.
//! 3. A guest node takes no commands. It follows as soon as a node of the owner sends a status on a later branch.
//!
//! A *branch* is a numbered continuation of the chain. Signatures are bound to it, so a height that was decided on one
//! branch can be decided differently on the next. A *guest* is a node that has joined a shared network, and all other
//! nodes belong to the network's *owner*. A node that is down during a revert stays on its old branch until it hears
//! of the new one in `on_other_branch`. It then starts over with an empty store.

use super::{
    super::{
        checks::{Checks, Violation},
        node::State,
        trace::Event,
    },
    Packet, World, empty_store,
};
use std::mem;
use taonet_chain::Network;
use taonet_consensus::{Incoming, MemoryStore, Message, Store, WalEntry};

impl World {
    /// Goes back by at most `blocks` blocks. Does nothing if the owner has no running node that can go back.
    pub fn revert(&mut self, blocks: u64) -> Result<(), Violation> {
        let nodes = self.running_nodes_of_owner();
        let Some(source) = self.furthest(&nodes) else { return Ok(()) };
        let disk = self.nodes[source].disk().cloned();
        let Some(checkpoint) = disk.and_then(|disk| checkpoint(disk, blocks)) else { return Ok(()) };

        self.begin_branch(source, &nodes, &checkpoint, &Event::Reverted)
    }

    /// The operator's step after a lost quorum: the owner's running nodes that have the most of the chain go on from
    /// there.
    pub fn resume(&mut self) -> Result<(), Violation> {
        let mut nodes = self.running_nodes_of_owner();
        let Some(source) = self.furthest(&nodes) else { return Ok(()) };
        let Some(mut store) = self.nodes[source].disk().cloned() else { return Ok(()) };

        let head = store.head();
        nodes.retain(|node| self.replica(*node).is_some_and(|replica| replica.head().id == head.id));
        store.clear_wal();
        self.begin_branch(source, &nodes, &store, &Event::Resumed)
    }

    /// Moves `nodes` to a new branch, each with a copy of `store`, which comes from the node `source`.
    fn begin_branch(
        &mut self,
        source: usize,
        nodes: &[usize],
        store: &MemoryStore,
        event: &Event,
    ) -> Result<(), Violation> {
        let network = Network { branch: self.network.branch + 1, ..self.network };
        let mut checks = self.checks_of(source).on_new_branch(network, store.head());
        checks.snapshots = self.checks.snapshots;

        self.network = network;
        // `checks_of` indexes `earlier` by branch, so exactly one entry is added for each new branch.
        self.earlier.push(mem::replace(&mut self.checks, checks));

        // `Joined` in the log lets a node vote at once. Nothing has been signed on the new branch yet.
        nodes.iter().try_for_each(|node| {
            self.record(*node, event.clone());
            self.reopen(*node, network.branch, store.clone(), &[WalEntry::Joined])
        })
    }

    pub(crate) fn running_nodes_of_owner(&self) -> Vec<usize> {
        (0..self.len()).filter(|node| self.is_up(*node) && !self.is_guest(*node)).collect()
    }

    /// The one of these nodes that has the most of the chain. Any block of a later branch counts for more.
    pub(crate) fn furthest(&self, nodes: &[usize]) -> Option<usize> {
        nodes
            .iter()
            .copied()
            .max_by_key(|node| (self.has_blocks(*node), self.branch(*node), self.height(*node)))
    }

    pub(crate) fn has_blocks(&self, node: usize) -> bool {
        self.height(node) > self.options.genesis.height
    }

    pub(crate) fn branch(&self, node: usize) -> u32 {
        self.nodes[node].branch
    }

    /// Whether a node is on the latest branch.
    pub fn is_on_branch(&self, node: usize) -> bool {
        self.nodes[node].branch == self.network.branch
    }

    /// The checks of the branch that a node is on.
    pub(super) fn checks_of(&mut self, node: usize) -> &mut Checks {
        self.earlier.get_mut(self.nodes[node].branch as usize).unwrap_or(&mut self.checks)
    }

    /// Handles a message whose sender is on another branch than `node`. Only a status has an effect: the node moves to
    /// another branch if its replica decides to, or if it is a guest and a node of the owner is on a later branch.
    pub(super) fn on_other_branch(
        &mut self,
        from: usize,
        node: usize,
        packet: &Packet,
    ) -> Result<(), Violation> {
        if !matches!(*packet.message, Message::Status(_)) {
            return Ok(());
        }

        let branch = packet.branch;
        self.step(node, Incoming::OtherBranch { peer: self.nodes[from].id, branch })?;

        let is_told = self.is_guest(node) && !self.is_guest(from) && branch > self.branch(node);
        let State::Up(replica) = &mut self.nodes[node].state else { return Ok(()) };
        let Some(branch) = replica.take_branch_to_follow().or(is_told.then_some(branch)) else {
            return Ok(());
        };

        let log = replica.log_for_branch(branch);
        self.record(node, Event::Followed);
        self.reopen(node, branch, empty_store(&self.options), &log)
    }

    /// Replaces a node's replica by a new one on `branch`, with `store` as its disk and `log` appended to its log.
    fn reopen(
        &mut self,
        node: usize,
        branch: u32,
        mut store: MemoryStore,
        log: &[WalEntry],
    ) -> Result<(), Violation> {
        for entry in log {
            store.append_to_wal(entry);
        }
        store.sync_wal();
        self.nodes[node].branch = branch;
        // Counting a restart cancels the timers of the old replica.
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
    // The snapshot may be of a reverted block. Beginning it anew drops its chunks.
    if let Some(snapshot) = store.snapshot() {
        store.begin_snapshot(&snapshot.manifest);
    }
    (store.head().height < height).then_some(store)
}
