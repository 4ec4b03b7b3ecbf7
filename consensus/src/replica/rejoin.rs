//! Lets an authority that has lost its log vote again at the height in progress (rules 5 to 9 of
//! [`crate::double_sign_guard`]).

use super::Replica;
use crate::{
    interface::Acceptance,
    message::{Message, NodeId, Recollection, Status},
    store::{Store, WalEntry},
    tendermint::Step,
    timing::Time,
};
use std::collections::BTreeMap;

/// What a node knows from outside its store.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct Surroundings {
    /// The peers that the operator has configured. `None` stands for an address that does not name its node.
    pub peers: Vec<Option<NodeId>>,
    /// Whether the node is known to have had blocks, whatever its store says.
    pub had_blocks: bool,
}

/// Why an authority does not vote yet.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rejoining {
    /// These nodes have not answered.
    WaitsFor(Vec<NodeId>),
    /// All have answered. The node or its peers still catch up, or pass the rounds in which it abstains.
    InProgress,
    /// All have answered, and none has a block.
    ChainIsGone,
}

/// The question of a node that does not know what it has signed, and the answers.
#[derive(Debug)]
pub(super) struct Recall {
    /// When the node started. An answer repeats it, so that no answer to an earlier run of the node counts.
    asked: Time,
    /// The latest answer of each authority and configured peer.
    heard: BTreeMap<NodeId, Recollection>,
}

impl Recall {
    pub(super) fn new(asked: Time) -> Recall {
        Recall { asked, heard: BTreeMap::new() }
    }

    /// Whether this peer has said that it has lost its log too.
    pub(super) fn has_forgotten(&self, peer: &NodeId) -> bool {
        self.heard.get(peer).is_some_and(|answer| !answer.remembers)
    }
}

impl<S: Store> Replica<S> {
    /// Why this node does not vote; `None` if it votes, or is no authority.
    #[doc(hidden)]
    pub fn rejoining(&self) -> Option<Rejoining> {
        self.is_rejoining().then(|| self.answers().err().unwrap_or(Rejoining::InProgress))
    }

    /// Whether `peer` is an authority, or a peer that the operator has configured.
    #[doc(hidden)]
    pub fn trusts(&self, peer: &NodeId) -> bool {
        self.power_of(peer) > 0 || self.configured_peers().any(|configured| configured == *peer)
    }

    pub(super) fn configured_peers(&self) -> impl Iterator<Item = NodeId> {
        self.surroundings.peers.iter().flatten().copied().filter(|peer| *peer != self.me)
    }

    fn power_of(&self, node: &NodeId) -> u128 {
        self.chain.head.authorities.power(node).into()
    }

    fn is_rejoining(&self) -> bool {
        !self.guard.is_open() && self.power_of(&self.me) > 0
    }

    /// Asks a peer what it knows, if this node needs that to vote or to get the network's mode and clock.
    pub(super) fn ask_to_recall(&mut self, peer: NodeId) {
        if (self.is_rejoining() || self.lacks_settings()) && self.trusts(&peer) {
            self.send(peer, Message::Recall { asked: self.recall.asked });
        }
    }

    pub(super) fn on_recall(&mut self, from: NodeId, asked: Time) -> Acceptance {
        if !self.peers.allows(&from, self.now) {
            return Acceptance::Ignore;
        }
        let agreement = &self.current.agreement;
        let answer = Recollection {
            asked,
            height: agreement.height(),
            remembers: self.guard.is_open(),
            round: (agreement.step() != Step::Waiting).then_some(agreement.round()),
            unreached_round: agreement.unreached_round(),
            locked_round: agreement.locked_round(),
            settings: self.own_settings(),
        };
        self.respond(from, Message::Recollection(answer));
        Acceptance::Accept
    }

    pub(super) fn on_recollection(&mut self, from: NodeId, answer: Recollection) -> Acceptance {
        if answer.asked != self.recall.asked || !self.trusts(&from) {
            return Acceptance::Ignore;
        }
        if let Some(settings) = answer.settings {
            self.on_settings(from, settings);
        }
        let mut heard = std::mem::take(&mut self.recall.heard);
        heard.retain(|peer, _| self.trusts(peer));
        heard.insert(from, answer);
        self.recall.heard = heard;
        self.rejoin();
        Acceptance::Accept
    }

    /// Abstains from the rounds that this node may have reached, and votes as soon as the answers allow it.
    pub(super) fn rejoin(&mut self) {
        if !self.is_rejoining() {
            return;
        }
        if self.begins_alone() {
            return self.append_to_wal_and_handle(WalEntry::Joined);
        }
        let Ok(answers) = self.answers() else { return };
        let below = self.current.agreement.abstention(&self.me).unwrap_or_else(|| {
            let below = answers.values().map(|answer| answer.unreached_round).fold(1, u32::max);
            self.abstain(below);
            below
        });
        let is_witness =
            |(peer, answer): &(&NodeId, &Recollection)| answer.remembers && self.power_of(peer) > 0;
        let witnesses = Vec::from_iter(answers.iter().filter(is_witness).map(|(_, answer)| answer));
        let locked = witnesses.iter().filter_map(|answer| answer.locked_round).max();
        if witnesses.iter().all(|answer| answer.round.is_none()) && locked.is_none() {
            self.append_to_wal_and_handle(WalEntry::Rejoined { round: 0, locked });
        } else if witnesses.iter().all(|answer| answer.round >= Some(below)) {
            self.append_to_wal_and_handle(WalEntry::Rejoined { round: below, locked });
        }
    }

    /// Rule 10: whether this node is a quorum by itself, and nothing suggests that there was a chain before.
    fn begins_alone(&self) -> bool {
        self.chain.is_new()
            && !self.surroundings.had_blocks
            && self.chain.head.authorities.is_quorum(self.power_of(&self.me))
            && self.answers_of(self.configured_peers()).is_ok()
    }

    /// The answers of all nodes that must answer (rules 5 and 9).
    fn answers(&self) -> Result<BTreeMap<NodeId, Recollection>, Rejoining> {
        let authorities = &self.chain.head.authorities;
        let mut answers =
            self.answers_of(authorities.iter().map(|one| one.id).filter(|id| *id != self.me))?;
        let remembering = answers.iter().filter(|(_, answer)| answer.remembers);
        let remembering: u128 = remembering.map(|(peer, _)| self.power_of(peer)).sum();
        if !authorities.is_quorum(authorities.total() - remembering) {
            return Ok(answers);
        }
        answers.append(&mut self.answers_of(self.configured_peers())?);
        match self.peers.heights().map(|(_, height)| height).max() {
            None if self.surroundings.peers.contains(&None) => Err(Rejoining::WaitsFor(Vec::new())),
            Some(highest) if highest > self.height() => Err(Rejoining::InProgress),
            _ if self.chain.is_new() && remembering == 0 => Err(Rejoining::ChainIsGone),
            _ => Ok(answers),
        }
    }

    /// The answers of these nodes, if all of them are about the height in progress.
    fn answers_of(
        &self,
        nodes: impl Iterator<Item = NodeId>,
    ) -> Result<BTreeMap<NodeId, Recollection>, Rejoining> {
        let (mut answers, mut silent, mut are_level) = (BTreeMap::new(), Vec::new(), true);
        for node in nodes {
            match self.recall.heard.get(&node) {
                Some(answer) if answer.height == self.height() => drop(answers.insert(node, *answer)),
                Some(_) if self.peers.ids().any(|peer| peer == node) => are_level = false,
                _ => silent.push(node),
            }
        }
        match silent.is_empty() {
            true if are_level => Ok(answers),
            true => Err(Rejoining::InProgress),
            false => Err(Rejoining::WaitsFor(silent)),
        }
    }

    fn abstain(&mut self, below: u32) {
        self.append_to_wal_and_handle(WalEntry::Abstained { authority: self.me, below });
        self.must_sync = true;
        let authorities = Vec::from_iter(self.peers.ids().filter(|peer| self.power_of(peer) > 0));
        for peer in authorities {
            self.send(peer, Message::Abstain { height: self.height(), below });
        }
    }

    /// Repeats this node's abstention to a peer that is in one of its rounds.
    pub(super) fn repeat_abstention(&mut self, to: NodeId, status: &Status) {
        let below = self.current.agreement.abstention(&self.me);
        if let Some(below) = below.filter(|below| status.step != Step::Waiting && status.round < *below) {
            self.respond(to, Message::Abstain { height: self.height(), below });
        }
    }

    /// Logs an abstention. An authority can add only one entry in each round, so that it cannot fill the log.
    pub(super) fn on_abstain(&mut self, from: NodeId, height: u64, below: u32) -> Acceptance {
        let agreement = &self.current.agreement;
        let is_new =
            agreement.abstention(&from).unwrap_or(0) <= agreement.round() && below > agreement.round();
        if height != self.height() || from == self.me || self.power_of(&from) == 0 || !is_new {
            return Acceptance::Ignore;
        }
        self.append_to_wal_and_handle(WalEntry::Abstained { authority: from, below });
        Acceptance::Accept
    }
}
