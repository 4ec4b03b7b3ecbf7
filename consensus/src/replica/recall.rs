//! The messages by which a node that has lost its log comes back: its question, the answers, and its abstention.
//! `rejoin.rs` decides what follows from them.
//!
//! A node that lacks its whole log sends `Recall` to each peer that connects, and to all peers at every heartbeat. A
//! peer answers with a `Recollection`: its height, round and lock, and whether it has its own log. `on_recollection`
//! keeps the answers of trusted nodes, and calls `rejoin`. That may make the node `abstain`, which is a promise to sign
//! nothing in the first rounds of this height. Once it has a whole log again, it calls `announce_recovery`.

use super::Replica;
use crate::{
    interface::Acceptance,
    message::{Message, NodeId, Recollection, Status},
    store::{Store, WalEntry},
    tendermint::Step,
    timing::Time,
};
use std::collections::{BTreeMap, BTreeSet};

/// The question of a node that does not know what it has signed, and the answers that it has got.
#[derive(Debug, Default)]
pub(super) struct Recall {
    /// When the node started. An answer repeats it, so that no answer to an earlier run of the node counts.
    pub(super) asked: Time,
    /// The latest answer of each node.
    pub(super) latest: BTreeMap<NodeId, Recollection>,
    /// The lowest height at which each node has answered that it has its log.
    pub(super) witnesses: BTreeMap<NodeId, u64>,
    /// The connected peers that have asked the same question, and have not recovered since.
    recovering: BTreeSet<NodeId>,
}

impl Recall {
    pub(super) fn new(asked: Time) -> Recall {
        Recall { asked, ..Recall::default() }
    }

    /// Forgets all answers, and accepts only those to a new question.
    pub(super) fn ask_again(&mut self, now: Time) {
        self.asked = now.max(self.asked.saturating_add(1));
        self.latest.clear();
        self.witnesses.clear();
    }

    pub(super) fn on_disconnected(&mut self, peer: &NodeId) {
        self.recovering.remove(peer);
    }
}

impl<S: Store> Replica<S> {
    pub(super) fn ask_to_recall(&mut self, peer: NodeId) {
        if !self.has_whole_log() {
            self.send(peer, Message::Recall { asked: self.recall.asked });
        }
    }

    /// Whether a node is known to be without its log.
    pub(super) fn is_recovering(&self, node: &NodeId) -> bool {
        if *node == self.me { !self.has_whole_log() } else { self.recall.recovering.contains(node) }
    }

    /// Tells the peers that this node has its log again, with an answer for which they have not asked.
    pub(super) fn announce_recovery(&mut self) {
        let answer = self.recollection(self.recall.asked);
        let peers: Vec<NodeId> = self.peers.ids().collect();

        for peer in peers {
            self.send(peer, Message::Recollection(answer));
        }
    }

    pub(super) fn on_recall(&mut self, from: NodeId, asked: Time) -> Acceptance {
        // The answer cannot tell what the peer has signed for the next height, so it may sign there again.
        self.next.forget(&from);
        if self.peers.contains(&from) {
            self.recall.recovering.insert(from);
        }

        if !self.peers.allows(&from, self.now) {
            return Acceptance::Ignore;
        }
        self.respond(from, Message::Recollection(self.recollection(asked)));
        self.show_last_vote(from);
        self.repair_blank_peer(from);
        Acceptance::Accept
    }

    fn recollection(&self, asked: Time) -> Recollection {
        let agreement = &self.current.agreement;

        Recollection {
            asked,
            height: agreement.height(),
            remembers: self.has_whole_log(),
            round: (agreement.step() != Step::Waiting).then_some(agreement.round()),
            unreached_round: agreement.unreached_round(),
            locked_round: agreement.locked_round(),
            settings: self.own_settings(),
        }
    }

    pub(super) fn on_recollection(&mut self, from: NodeId, answer: Recollection) -> Acceptance {
        // This also handles `announce_recovery`, whose `asked` is the sender's own, and so normally differs from
        // ours.
        let has_recovered = answer.remembers && self.recall.recovering.remove(&from);
        if answer.asked != self.recall.asked {
            return if has_recovered { Acceptance::Accept } else { Acceptance::Ignore };
        }

        if let Some(settings) = answer.settings {
            self.on_settings(from, settings);
        }
        if self.accepts_answer_from(&from) {
            self.keep_answer(from, answer);
            self.rejoin();
        }
        Acceptance::Accept
    }

    fn keep_answer(&mut self, from: NodeId, answer: Recollection) {
        // Former authorities are dropped, so that the maps stay small.
        let mut recall = std::mem::take(&mut self.recall);
        recall.latest.retain(|peer, _| self.accepts_answer_from(peer));
        recall.witnesses.retain(|peer, _| self.accepts_answer_from(peer));

        recall.latest.insert(from, answer);
        if answer.remembers {
            let lowest = recall.witnesses.entry(from).or_insert(answer.height);
            *lowest = answer.height.min(*lowest);
        } else if self.is_outdated() {
            // That node may have been restored too, and have answered before it noticed.
            recall.witnesses.remove(&from);
        }
        self.recall = recall;
    }

    /// A node's answer about the height in progress; `None` if the node has not answered, or its latest answer is about
    /// another height.
    pub(super) fn level_answer(&self, node: &NodeId) -> Option<Recollection> {
        self.recall.latest.get(node).filter(|answer| answer.height == self.height()).copied()
    }

    /// Whether a node has not answered about the height in progress, and nothing suggests that it will.
    pub(super) fn is_silent(&self, node: &NodeId) -> bool {
        let answers = self.recall.latest.contains_key(node) && self.peers.contains(node);
        !answers && self.level_answer(node).is_none()
    }

    /// Promises to sign nothing in the rounds before `below`. The promise is durable before the other authorities get
    /// it, because they rely on it as on a vote.
    pub(super) fn abstain(&mut self, below: u32) {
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
