//! Decides when a node that has lost its log votes again. `docs/spec/consensus.md` has the same rules under "A lost
//! database", and says why each is safe. `recall.rs` carries the questions and the answers.
//!
//! Rules:
//! 1. *Observe.* A node without a log signs nothing, and asks its peers where they are. A node that answers that it has
//!    its own log is a *witness*.
//! 2. *A block without it.* If witnesses with a quorum had not reached a height when they answered, the node votes
//!    after that height.
//! 3. *Rounds without it.* Once all other authorities have answered about the height in progress, the node abstains
//!    from the rounds that anybody may have reached. It votes when no witness has started the height, or all have left
//!    those rounds. If a witness is locked, the node takes the lock, and observes again at the next height.
//! 4. *A lost quorum.* Rule 3 needs a witness in every quorum. Without that, nobody can know how far the chain had
//!    come. The node then fetches blocks from any peer, and waits until an operator begins a new branch.
//! 5. *Nothing signed.* A node votes without these rules if the operator says that its key is new, if it begins a chain
//!    alone, or if it is new to its branch and has caught up with a witness.
//!
//! Rules 2 and 3 believe witnesses, and a witness that was wrongly told that it is new knows nothing. So neither rule
//! lets a node vote below its own last signature, except for the locked block that it had decided just before.
//! Both also wait until no other node seems to use the key (`duplicate.rs`).
//!
//! `rejoin` runs when the replica opens, and again after each status and each answer, so it must be safe to repeat. It
//! lets the node vote by logging `Joined` or `Rejoined`, from which `wal.rs` sets the `SigningState` (`signing.rs`).
//! The way back between two heights (rule 2) is `next_log`, which is asked whenever a block is committed or a snapshot
//! is installed.

use super::{Replica, signing::SigningState, surroundings::SETTLING_MS};
use crate::{
    message::{NodeId, Recollection},
    store::{Store, WalEntry},
};

/// Why an authority does not vote yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rejoining {
    /// These authorities have not answered.
    WaitsFor(Vec<NodeId>),
    /// All have answered. The node or its peers still catch up, or pass the rounds in which it abstains.
    InProgress,
    /// Authorities with a quorum have lost their logs, so only an operator can resume the chain.
    QuorumLost,
    /// All have answered, but none has the blocks up to this node's last signature.
    BelowLastSigned,
}

impl<S: Store> Replica<S> {
    /// Why this node has not recovered from the loss of its log; `None` if it has, or is no authority.
    pub fn rejoining(&self) -> Option<Rejoining> {
        if self.power_of(&self.me) == 0 {
            return None;
        }

        match self.signing {
            SigningState::Voting | SigningState::NewToBranch | SigningState::Outdated => None,
            SigningState::InheritedLock => Some(Rejoining::InProgress),
            SigningState::Lost if self.has_lost_quorum() => Some(Rejoining::QuorumLost),
            SigningState::Lost
                if self.all_level_answers().is_some_and(|all| self.contradicts_last_signed(&all)) =>
            {
                Some(Rejoining::BelowLastSigned)
            }
            SigningState::Lost => {
                let silent: Vec<NodeId> = self.other_authorities().filter(|id| self.is_silent(id)).collect();
                Some(if silent.is_empty() { Rejoining::InProgress } else { Rejoining::WaitsFor(silent) })
            }
        }
    }

    /// The log with which the next height begins. It is empty if the node votes there.
    pub(super) fn next_log(&self) -> Vec<WalEntry> {
        let may_vote =
            (self.is_outdated() || self.is_past_the_loss()) && self.is_key_silent_until(self.height());

        let state = if may_vote { SigningState::Voting } else { self.signing };
        state.initial_log(self.me)
    }

    /// Whether the block of this height needs a witness that had not reached it. It is then decided after this node
    /// lost its log, so the node cannot have signed at any later height.
    pub(super) fn is_past_the_loss(&self) -> bool {
        self.is_quorum(self.witnesses_below(self.height())) && !self.was_further()
    }

    /// The witnesses that had not reached `height` when they answered.
    pub(super) fn witnesses_below(&self, height: u64) -> impl Iterator<Item = &NodeId> {
        let behind = self.recall.witnesses.iter().filter(move |(_, reached)| **reached < height);

        behind.map(|(witness, _)| witness)
    }

    /// Lets the node vote in the middle of the height in progress, if that is safe.
    pub(super) fn rejoin(&mut self) {
        if self.signing.may_sign() {
            return;
        }

        if self.config.trust_empty {
            // The operator's word replaces whatever was noted before.
            self.surroundings.last_signed = None;
        }

        let is_key_free = self.is_key_free();
        if self.has_signed_nothing() || is_key_free && (self.is_outdated() || self.awaits_only_silence()) {
            self.append_to_wal_and_handle(WalEntry::Joined);
        } else if is_key_free && self.signing == SigningState::Lost && self.power_of(&self.me) > 0 {
            self.rejoin_after_abstaining();
        }
    }

    /// Rejoins within the height in progress (rule 3). It usually takes several calls: the first one that has all
    /// answers abstains, and a later one finds that the witnesses have left those rounds.
    fn rejoin_after_abstaining(&mut self) {
        let Some(answers) = self.all_level_answers() else { return };
        if self.lacks_witnesses() {
            return;
        }
        if self.contradicts_last_signed(&answers) {
            return;
        }

        // The node may have signed in any round that somebody has reached, so it stays out of all of them.
        let first_round = self.current.agreement.abstention(&self.me).unwrap_or_else(|| {
            let unreached = answers.iter().map(|answer| answer.unreached_round).fold(1, u32::max);
            self.abstain(unreached);
            unreached
        });

        // If a quorum has precommitted a block in those rounds, one of the witnesses is locked on it.
        let witnesses: Vec<&Recollection> = answers.iter().filter(|answer| answer.remembers).collect();
        let locked = witnesses.iter().filter_map(|answer| answer.locked_round).max();
        let none_has_started = witnesses.iter().all(|answer| answer.round.is_none()) && locked.is_none();
        // A witness that has not started has the round `None`, which is less than every `Some`.
        let all_have_moved_on = witnesses.iter().all(|answer| answer.round >= Some(first_round));

        if none_has_started {
            self.append_to_wal_and_handle(WalEntry::Rejoined { round: 0, locked });
        } else if all_have_moved_on {
            self.append_to_wal_and_handle(WalEntry::Rejoined { round: first_round, locked });
        }
    }

    /// The answers of all other authorities about the height in progress; `None` if one is missing.
    fn all_level_answers(&self) -> Option<Vec<Recollection>> {
        self.other_authorities().map(|authority| self.level_answer(&authority)).collect()
    }

    /// Whether this node has signed further on than these answers can explain. It may have been the only one to decide
    /// the height in progress, but then a witness is locked on that block.
    fn contradicts_last_signed(&self, answers: &[Recollection]) -> bool {
        let is_locked = answers.iter().any(|answer| answer.remembers && answer.locked_round.is_some());
        self.has_signed_above(self.height().saturating_add(is_locked.into()))
    }

    /// Whether the node cannot have signed anything that it has forgotten (rule 5).
    fn has_signed_nothing(&self) -> bool {
        let begins_alone = self.chain.is_new()
            && !self.surroundings.had_blocks
            && !self.was_further()
            && self.is_quorum([&self.me])
            && self.configured_peers().all(|peer| self.level_answer(&peer).is_some());

        let has_caught_up = self.recall.witnesses.values().any(|height| *height <= self.height());
        let joins_branch = self.signing == SigningState::NewToBranch && has_caught_up;

        self.config.trust_empty || begins_alone || joins_branch
    }

    /// Whether this node may sign mined blocks in the name of the development authorities.
    pub fn may_sign_mined_blocks(&self) -> bool {
        if self.signing_key().is_some() {
            return true;
        }

        // A node that is no authority has no votes to forget, and on an idle network no block would end its observing.
        // It is enough that it has as many blocks as witnesses with a quorum.
        let level = self.recall.witnesses.iter().filter(|(_, height)| **height <= self.height());
        self.power_of(&self.me) == 0
            && !self.was_further()
            && self.is_quorum(level.map(|(witness, _)| witness))
    }

    /// Whether the note outside the database says that this node has signed at a later height.
    fn was_further(&self) -> bool {
        self.has_signed_above(self.height())
    }

    pub(super) fn has_signed_above(&self, height: u64) -> bool {
        self.last_signed()
            .is_some_and(|last| last.branch >= self.config.network.branch && last.height > height)
    }

    /// Whether a quorum can do without all witnesses, and so may have decided blocks of which they know nothing.
    fn lacks_witnesses(&self) -> bool {
        let is_witness = |id: &NodeId| self.recall.latest.get(id).is_some_and(|answer| answer.remembers);

        self.is_quorum(self.authorities().filter(|id| !is_witness(id)))
    }

    /// Whether authorities with a quorum are known to be without their logs. This node may be one of them.
    pub fn has_lost_quorum(&self) -> bool {
        self.is_quorum(self.authorities().filter(|id| self.is_recovering(id)))
    }

    /// Whether this node takes blocks from any peer, because that peer may have the only copy.
    pub(super) fn searches_for_chain(&self) -> bool {
        if self.signing.may_sign() {
            return false;
        }

        // A node without blocks knows only the first authorities, which may have left long ago and never answer.
        let has_waited = self.control.wall(self.now) >= self.recall.asked.saturating_add(SETTLING_MS);
        self.has_lost_quorum() || has_waited && self.lacks_witnesses()
    }

    /// Whether this node hears a quorum of authorities that vote. If so, the chain needs no help from an operator.
    pub fn hears_voting_quorum(&self) -> bool {
        let present = self.peers_on(self.config.network.branch).chain([&self.me]);

        self.is_quorum(present.filter(|id| !self.is_recovering(id)))
    }

    /// Whether a lost log justifies resuming the chain on `branch`. A peer that has resumed already has a log again, so
    /// its presence on that branch counts too.
    pub fn has_reason_to_resume(&self, branch: u32) -> bool {
        self.is_blank()
            || self.authorities().any(|id| self.is_recovering(id))
            || self.peers_on(branch).any(|peer| self.trusts(peer))
    }

    pub(super) fn authorities(&self) -> impl Iterator<Item = &NodeId> {
        self.chain.head.authorities.iter().map(|authority| &authority.id)
    }

    fn other_authorities(&self) -> impl Iterator<Item = NodeId> {
        self.authorities().copied().filter(|id| *id != self.me)
    }
}
