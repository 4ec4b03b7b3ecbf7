//! Decides whom a node believes, and when it moves to the branch of its peers.
//!
//! A node *trusts* the authorities, and the peers that its operator has configured. On a shared network, it fetches
//! blocks only from these and from the owner's nodes. Every node has the development keys, so a guest can make blocks
//! with valid certificates. A guest may also still have the blocks that followed a state file, from which the owner has
//! started anew. Only after a lost quorum does a node listen to every peer (`rejoin.rs`).
//!
//! To move to another branch, a node drops its chain and fetches it again. The more it has to lose, the more evidence
//! it needs:
//!
//! | the node has         | it moves to a later branch once                                        |
//! |----------------------|------------------------------------------------------------------------|
//! | blocks, and its log  | authorities with a quorum have been there for [`SETTLING_MS`]          |
//! | blocks, but no log   | one peer to which it listens has been there for that time              |
//! | no blocks            | the same, or at once for a trusted peer on a development network       |
//!
//! Outside development networks, those peers must also have at least as much power as the peers elsewhere, so that a
//! Byzantine authority cannot lure nodes away. A node with neither blocks nor a log also goes back to an earlier
//! branch, if nobody is left on its own. Here, a network with `restrict_dev` does not count as a development network.
//!
//! A *branch* is a number that rises when a network is reverted, or resumed after a lost quorum. `on_other_branch` runs
//! for each status from another branch, and only notes its decision. The program that drives the replica carries it out
//! (`take_branch_to_follow`).

use super::{Replica, signing::LogPosition};
use crate::{message::NodeId, store::Store, timing::Time};
use std::collections::BTreeMap;

/// How long a node waits before it draws conclusions from where its peers are. The nodes of a network do not start or
/// revert at the same moment, and one that is merely the last must not give up its chain.
pub(super) const SETTLING_MS: Time = 10_000;

/// What a node knows from outside its store.
#[derive(Clone, Debug, Default)]
pub struct Surroundings {
    /// The peers that the operator has configured. `None` stands for an address whose node is not known yet.
    pub peers: Vec<Option<NodeId>>,
    /// Whether the node is known to have had blocks, whatever its store says.
    pub had_blocks: bool,
    /// On a shared network, the keys that the owner's nodes can have.
    pub owners: Option<Vec<NodeId>>,
    /// [`Replica::last_signed`] of the node's previous run. A store that ends before it has lost a part of its log.
    pub last_signed: Option<LogPosition>,
    /// Whether no other node should have this node's key, which is not so for a development key.
    pub has_secret_key: bool,
}

/// The branches on which the connected peers have reported their status.
#[derive(Debug, Default)]
pub(super) struct PeerBranches {
    peers: BTreeMap<NodeId, PeerBranch>,
    to_follow: Option<u32>,
}

#[derive(Clone, Copy, Debug)]
struct PeerBranch {
    branch: u32,
    /// The system time at which the peer was first seen there.
    since: Time,
}

impl PeerBranches {
    pub(super) fn remove(&mut self, peer: &NodeId) {
        self.peers.remove(peer);
    }
}

impl<S: Store> Replica<S> {
    /// Whether a peer is an authority, or was configured by the operator.
    pub(crate) fn trusts(&self, peer: &NodeId) -> bool {
        self.power_of(peer) > 0 || self.configured_peers().any(|configured| configured == *peer)
    }

    /// Whether this node takes a peer's word for the branch and the settings of the network.
    pub(super) fn listens_to(&self, peer: &NodeId) -> bool {
        self.trusts(peer) || self.searches_for_chain()
    }

    pub(super) fn configured_peers(&self) -> impl Iterator<Item = NodeId> {
        self.surroundings.peers.iter().flatten().copied().filter(|peer| *peer != self.me)
    }

    pub(super) fn accepts_blocks_from(&self, peer: &NodeId) -> bool {
        self.surroundings.owners.is_none() || self.is_of_owner(peer) || self.listens_to(peer)
    }

    /// Whether a peer's answer about its log counts. An unknown peer must not be able to make this node vote.
    pub(super) fn accepts_answer_from(&self, peer: &NodeId) -> bool {
        self.trusts(peer) || self.is_of_owner(peer)
    }

    fn is_of_owner(&self, peer: &NodeId) -> bool {
        self.surroundings.owners.as_ref().is_some_and(|owners| owners.contains(peer))
    }

    /// Whether the node has no blocks and may not sign. It then has nothing to lose, and nothing to offer.
    pub fn is_blank(&self) -> bool {
        self.chain.is_new() && !self.signing.may_sign()
    }

    /// Notes that a peer has reported its status on a branch.
    pub(super) fn note_branch(&mut self, peer: NodeId, branch: u32) {
        let is_known = self.peer_branches.peers.get(&peer).is_some_and(|known| known.branch == branch);

        if !is_known && self.peers.contains(&peer) {
            let since = self.control.wall(self.now);
            self.peer_branches.peers.insert(peer, PeerBranch { branch, since });
        }
    }

    pub(super) fn peers_on(&self, branch: u32) -> impl Iterator<Item = &NodeId> {
        let peers = self.peer_branches.peers.iter();

        peers.filter(move |(_, known)| known.branch == branch).map(|(peer, _)| peer)
    }

    pub(super) fn on_other_branch(&mut self, peer: NodeId, branch: u32) {
        self.note_branch(peer, branch);

        let follows = if branch > self.config.network.branch {
            self.should_move_on(&peer, branch)
        } else {
            self.should_go_back(branch)
        };
        if follows {
            self.peer_branches.to_follow = Some(branch);
        }
    }

    /// Whether to move to a later branch, on which `peer` has just been seen.
    fn should_move_on(&self, peer: &NodeId, branch: u32) -> bool {
        // With a quorum gone, this node's own branch cannot decide another block.
        let settled = self.settled_on(branch);
        if self.is_quorum(&settled) {
            return true;
        }

        // A node with its whole log waits for that quorum, unless it has no blocks and cannot expect to be told of the
        // revert itself. It can expect that if it is on a later branch than the first, or has seen the peer on its own:
        // a network can also be reverted while it is at block 0.
        let was_on_our_branch = self.peers.heights().any(|(known, _)| known == *peer);
        let may_get_request = self.config.network.branch > 0 || was_on_our_branch;
        if self.has_whole_log() && (may_get_request || !self.chain.is_new()) {
            return false;
        }

        // The node may have fetched its blocks from a peer that has missed the revert too. The quorum may then be
        // waiting for both, so one peer must be enough.
        if self.network_kind().is_open() {
            return !settled.is_empty() || self.chain.is_new() && self.trusts(peer);
        }
        let elsewhere = self.peer_branches.peers.keys().filter(|other| !settled.contains(other));
        let agreement = &self.current.agreement;
        !settled.is_empty() && agreement.power_of(&settled) >= agreement.power_of(elsewhere)
    }

    /// Whether to go back to an earlier branch, because the only copy of the chain is there.
    fn should_go_back(&self, branch: u32) -> bool {
        let is_latest_copy = self.peer_branches.peers.values().all(|known| known.branch <= branch);

        self.is_blank() && is_latest_copy && !self.settled_on(branch).is_empty()
    }

    /// The peers that have been on a branch for [`SETTLING_MS`], and to which this node listens.
    fn settled_on(&self, branch: u32) -> Vec<NodeId> {
        let wall = self.control.wall(self.now);
        let has_settled =
            |known: &PeerBranch| known.branch == branch && wall >= known.since.saturating_add(SETTLING_MS);

        let settled = self.peer_branches.peers.iter().filter(|(_, known)| has_settled(known));
        settled.map(|(peer, _)| *peer).filter(|peer| self.listens_to(peer)).collect()
    }

    /// The branch to which a step has decided to move. The caller opens a new replica there, on a store at block 0 with
    /// [`Replica::log_for_branch`].
    pub fn take_branch_to_follow(&mut self) -> Option<u32> {
        self.peer_branches.to_follow.take()
    }
}
