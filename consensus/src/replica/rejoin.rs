//! Decides when a node that has lost its log votes again. `docs/spec/consensus.md` has the same rules under "A lost
//! database", and says why each is enough. `recall.rs` carries the questions and the answers.
//!
//! Rules:
//! 1. *Observe.* A node without a log signs nothing, and asks the authorities and its configured peers where they are.
//!    A node that answers that it has its own log is a *witness*.
//! 2. *A block without it.* If witnesses with a quorum had not reached a height when they answered, the node votes
//!    after that height.
//! 3. *Rounds without it.* Once all other authorities have answered about the height in progress, the node abstains
//!    from the rounds that anybody may have reached. It votes when no witness has started the height, or all have left
//!    those rounds. If a witness is locked, the node takes the lock, and observes again at the next height.
//! 4. *A lost quorum.* If the authorities that are no witnesses are a quorum, rule 3 also needs the answers of all
//!    configured peers, and no peer may be ahead. If there is neither a block nor a witness, the chain is gone.
//! 5. *Nothing signed.* A node votes without these rules if the operator says that its key is new, if it begins a chain
//!    alone, or if it has followed a revert with its log and has caught up with a witness.

use super::Replica;
use crate::{
    message::{NodeId, Recollection},
    store::{Store, WalEntry},
};
use std::collections::BTreeSet;

/// Why an authority does not vote yet.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rejoining {
    /// These nodes have not answered. The list lacks a configured peer whose address has never been reached.
    WaitsFor(Vec<NodeId>),
    /// All have answered. The node or its peers still catch up, or pass the rounds in which it abstains.
    InProgress,
    /// All have answered, and none has a block.
    ChainIsGone,
}

impl<S: Store> Replica<S> {
    /// Why this node does not know what it has signed; `None` if it knows, or is no authority.
    #[doc(hidden)]
    pub fn rejoining(&self) -> Option<Rejoining> {
        self.is_rejoining().then(|| self.all_answers().err().unwrap_or(Rejoining::InProgress))
    }

    fn is_rejoining(&self) -> bool {
        !self.guard.is_open() && !self.is_new_to_branch() && self.power_of(&self.me) > 0
    }

    /// Rule 2, and the end of rule 3: the log with which the next height begins. It is empty if the node votes there.
    pub(super) fn next_log(&self) -> Vec<WalEntry> {
        let behind = self.recall.witnesses.iter().filter(|(_, height)| **height < self.height());
        let is_passed = || self.is_quorum(behind.map(|(witness, _)| witness));
        let goes_on = self.guard.is_open() && !self.current.agreement.has_inherited_lock();
        if goes_on || is_passed() { Vec::new() } else { self.observers_log(self.is_new_to_branch()) }
    }

    /// Rules 3 and 5: lets the node vote at the height in progress, if it may.
    pub(super) fn rejoin(&mut self) {
        if !self.guard.is_open() && self.has_signed_nothing() {
            self.append_to_wal_and_handle(WalEntry::Joined);
        }
        let Some(Ok(answers)) = self.is_rejoining().then(|| self.all_answers()) else { return };
        let below = self.current.agreement.abstention(&self.me).unwrap_or_else(|| {
            let below = answers.iter().map(|(_, answer)| answer.unreached_round).fold(1, u32::max);
            self.abstain(below);
            below
        });
        let witnesses = answers.iter().filter(|(node, answer)| answer.remembers && self.power_of(node) > 0);
        let witnesses = Vec::from_iter(witnesses.map(|(_, answer)| answer));
        let locked = witnesses.iter().filter_map(|answer| answer.locked_round).max();
        if witnesses.iter().all(|answer| answer.round.is_none()) && locked.is_none() {
            self.append_to_wal_and_handle(WalEntry::Rejoined { round: 0, locked });
        } else if witnesses.iter().all(|answer| answer.round.is_some_and(|round| round >= below)) {
            self.append_to_wal_and_handle(WalEntry::Rejoined { round: below, locked });
        }
    }

    /// The answers that rules 3 and 4 need, or why they are not enough.
    fn all_answers(&self) -> Result<Vec<(NodeId, Recollection)>, Rejoining> {
        let authorities = Vec::from_iter(self.chain.head.authorities.iter().map(|authority| authority.id));
        let is_witness = |node: &NodeId| self.recall.latest.get(node).is_some_and(|answer| answer.remembers);
        let is_quorum_lost = self.is_quorum(authorities.iter().filter(|node| !is_witness(node)));
        let mut needed = BTreeSet::from_iter(authorities.iter().copied().filter(|node| *node != self.me));
        needed.extend(self.configured_peers().filter(|_| is_quorum_lost));

        let silent = Vec::from_iter(needed.iter().copied().filter(|node| self.is_silent(node)));
        if !silent.is_empty() || is_quorum_lost && self.surroundings.peers.contains(&None) {
            return Err(Rejoining::WaitsFor(silent));
        }
        if is_quorum_lost && self.peers.heights().any(|(_, height)| height > self.height()) {
            return Err(Rejoining::InProgress);
        }
        let answers = needed.into_iter().map(|node| Some((node, self.level_answer(&node)?)));
        match answers.collect::<Option<Vec<_>>>() {
            None => Err(Rejoining::InProgress),
            Some(_) if self.chain.is_new() && !authorities.iter().any(is_witness) => {
                Err(Rejoining::ChainIsGone)
            }
            Some(answers) => Ok(answers),
        }
    }

    /// Rule 5.
    fn has_signed_nothing(&self) -> bool {
        let begins_alone = self.chain.is_new()
            && !self.surroundings.had_blocks
            && self.is_quorum([&self.me])
            && self.configured_peers().all(|peer| self.level_answer(&peer).is_some());
        let has_caught_up = self.recall.witnesses.values().any(|height| *height <= self.height());
        self.config.trust_empty || begins_alone || self.is_new_to_branch() && has_caught_up
    }

    /// The log with which this node begins at block 0 of a later branch. If it knows what it has signed, it knows that
    /// it has signed nothing there.
    #[doc(hidden)]
    pub fn log_for_later_branch(&self) -> Vec<WalEntry> {
        self.observers_log(self.guard.is_open() || self.is_new_to_branch())
    }

    /// The log of a node that does not vote. If it is new to its branch, it needs to abstain from no round.
    fn observers_log(&self, is_new_to_branch: bool) -> Vec<WalEntry> {
        let abstention = is_new_to_branch.then_some(WalEntry::Abstained { authority: self.me, below: 0 });
        [WalEntry::Observing].into_iter().chain(abstention).collect()
    }

    fn is_new_to_branch(&self) -> bool {
        !self.guard.is_open() && self.current.agreement.abstention(&self.me) == Some(0)
    }
}
