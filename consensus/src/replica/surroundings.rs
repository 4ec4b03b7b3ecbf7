//! Decides whom a node believes, and when it drops its chain for the branch of a revert that it has missed.
//!
//! Rules:
//! 1. A node *trusts* the authorities, and the peers that its operator has configured.
//! 2. On a shared network, it fetches blocks only from these and from the owner's nodes. Every node has the development
//!    keys, so a *visitor* can make blocks with valid certificates. A colleague may also still have the blocks that
//!    followed a state file, from which the owner has started anew.
//! 3. A node without blocks moves to the later branch of a trusted peer at once. It has nothing to lose.
//! 4. Any other node moves once authorities with a quorum have been there for [`REVERT_MS`]. Its own branch then cannot
//!    decide another block. A node that has lost its log needs only one trusted peer there: it has fetched its blocks
//!    from a node that has missed the revert too, and the quorum may be waiting for both.

use super::Replica;
use crate::{message::NodeId, store::Store, timing::Time};
use std::collections::BTreeMap;
use taonet_chain::ledger::params::settings;

/// The nodes do not revert at the same moment. One that is merely the last must not give up its chain.
const REVERT_MS: Time = 10_000;

/// What a node knows from outside its store.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct Surroundings {
    /// The peers that the operator has configured. `None` stands for an address whose node is not known yet.
    pub peers: Vec<Option<NodeId>>,
    /// Whether the node is known to have had blocks, whatever its store says.
    pub had_blocks: bool,
    /// On a shared network, the keys that the owner's nodes can have.
    pub owners: Option<Vec<NodeId>>,
}

/// The later branches on which trusted peers are.
#[derive(Debug, Default)]
pub(super) struct LaterBranches {
    /// Each peer's branch, and the system time at which the peer was first seen there.
    peers: BTreeMap<NodeId, (u32, Time)>,
    to_follow: Option<u32>,
}

impl<S: Store> Replica<S> {
    /// Rule 1.
    #[doc(hidden)]
    pub fn trusts(&self, peer: &NodeId) -> bool {
        self.power_of(peer) > 0 || self.configured_peers().any(|configured| configured == *peer)
    }

    pub(super) fn configured_peers(&self) -> impl Iterator<Item = NodeId> {
        self.surroundings.peers.iter().flatten().copied().filter(|peer| *peer != self.me)
    }

    /// Rule 2.
    pub(super) fn is_visitor(&self, peer: &NodeId) -> bool {
        self.surroundings.owners.as_ref().is_some_and(|owners| !self.trusts(peer) && !owners.contains(peer))
    }

    /// Rules 3 and 4.
    pub(super) fn on_later_branch(&mut self, peer: NodeId, branch: u32) {
        if !self.trusts(&peer) || !settings(&self.chain.store).dev {
            return;
        }
        let wall = self.control.wall(self.now);
        if self.later.peers.get(&peer).is_none_or(|(known, _)| *known != branch) {
            self.later.peers.insert(peer, (branch, wall));
        }
        let has_stayed = |(on, since): &(u32, Time)| *on == branch && wall >= since.saturating_add(REVERT_MS);
        let stayed = self.later.peers.iter().filter(|(_, seen)| has_stayed(seen)).map(|(peer, _)| peer);
        let are_enough = if self.guard.is_open() { self.is_quorum(stayed) } else { stayed.count() > 0 };
        // A network can also be reverted while it is at block 0. This node then gets the request too.
        let takes_part = self.guard.is_open()
            && (self.config.network.branch > 0 || self.peers.heights().any(|(known, _)| known == peer));
        if are_enough || self.chain.is_new() && !takes_part {
            self.later.to_follow = Some(branch);
        }
    }

    /// The branch to which a step has decided to move. The caller opens a new replica there, on a store at block 0 with
    /// [`Replica::log_for_later_branch`].
    #[doc(hidden)]
    pub fn take_branch_to_follow(&mut self) -> Option<u32> {
        self.later.to_follow.take()
    }
}
