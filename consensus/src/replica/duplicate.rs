//! Notices that another node runs with this node's key. `docs/spec/consensus.md` has the same rules under "A key that
//! runs twice".
//!
//! A vote is *foreign* if it was signed with this node's key, but does not follow from this node's log. It may come
//! from another node, or from this one before it lost its database or was restored from a backup.
//!
//! Rules:
//! 1. A node that votes and sees a foreign vote is *outdated*. It stops voting at the end of the height, or at once if
//!    the vote is for a later one.
//! 2. An outdated or lost node votes again once its key has been silent for [`SILENT_BLOCKS`] blocks, or the chain has
//!    stalled. For a lost node, the rules of `rejoin.rs` must hold as well.
//! 3. If a foreign precommit was signed after the witnesses had answered, the key runs twice. The node then never votes
//!    again, and the program that drives it must stop it ([`Replica::duplicate_key`]).
//! 4. The second node may be far behind, so peers also show it its key's precommit of the block that they have just
//!    decided.
//! 5. These rules apply only to secret keys. Every node has the development keys, and mines blocks with them.
//!
//! `note_own_vote` and `note_received_vote` collect the votes of a height, and `review_signatures` judges them just
//! before its block is committed.

use super::{Replica, signing::SigningState, surroundings::SETTLING_MS};
use crate::{
    message::{Message, NodeId},
    store::Store,
};
use std::collections::BTreeSet;
use taonet_chain::{Certificate, CommittedBlock, Vote, VoteKind};

/// A certificate has the votes of only one quorum, so a single block without a key says little about it.
pub(super) const SILENT_BLOCKS: u64 = 10;

/// What a node has seen of its own key in this run.
#[derive(Debug, Default)]
pub(super) struct KeyWatch {
    /// The last height at which the key may have been used by another node.
    last_used: Option<u64>,
    /// Whether only rule 2 keeps the node from voting.
    awaits_only_silence: bool,
    /// Whether the key has voted above the height of a witness. That is no proof, because the witness may lag.
    is_suspected: bool,
    /// The height at which another node has certainly used the key.
    duplicate_at: Option<u64>,
    /// The certificate of the last block, if this node has collected the votes itself.
    last_decision: Option<Certificate>,
}

/// The votes with this node's key at the height in progress.
#[derive(Debug, Default)]
pub(super) struct OwnVotes {
    signed: BTreeSet<Vote>,
    has_foreign_vote: bool,
    /// Whether a foreign vote is the precommit of a block, which nobody signs before a quorum has prevoted.
    has_foreign_precommit: bool,
    /// Whether the node began to vote within this height. Its forgotten votes may then still arrive.
    has_joined: bool,
}

impl<S: Store> Replica<S> {
    /// The height at which another running node has voted with this node's key, if one has.
    pub fn duplicate_key(&self) -> Option<u64> {
        self.key_watch.duplicate_at
    }

    /// Whether another node seems to vote with this node's key, although there is no proof.
    pub fn suspects_duplicate_key(&self) -> bool {
        self.key_watch.is_suspected && self.is_watching_key() && self.duplicate_key().is_none()
    }

    /// Whether this node has stopped voting by rule 1.
    pub fn is_outdated(&self) -> bool {
        self.signing == SigningState::Outdated
    }

    /// Whether rule 2 applies.
    fn is_watching_key(&self) -> bool {
        self.surroundings.has_secret_key
            && matches!(self.signing, SigningState::Lost | SigningState::Outdated)
    }

    pub(super) fn note_own_vote(&mut self, vote: &Vote) {
        if self.surroundings.has_secret_key {
            self.current.own_votes.signed.insert(vote.clone());
        }
    }

    pub(super) fn note_received_vote(&mut self, vote: &Vote) {
        if !self.current.own_votes.signed.contains(vote) && self.has_own_signature(vote) {
            self.current.own_votes.has_foreign_vote = true;
            self.current.own_votes.has_foreign_precommit |= commits_to_block(vote);
        }
    }

    /// Signatures are deterministic, so signing again leaves out those of earlier branches and of mined blocks.
    fn has_own_signature(&self, vote: &Vote) -> bool {
        let place = (vote.height, vote.round, vote.kind);

        self.surroundings.has_secret_key
            && vote.voter == self.me
            && *vote == Vote::sign(&self.config.key, &self.config.network, place, vote.value)
    }

    /// Shows a peer that has lost its log that its key has voted for the last block (rule 4).
    pub(super) fn show_last_vote(&mut self, peer: NodeId) {
        let decision = self.key_watch.last_decision.as_ref();

        if let Some(vote) = decision.and_then(|decision| decision.votes().find(|vote| vote.voter == peer)) {
            self.respond(peer, Message::Votes(vec![vote]));
        }
    }

    /// Does the same for a peer that is too far behind to have cast that vote. It may be a copy, which asks nothing.
    pub(super) fn show_last_vote_if_far_behind(&mut self, peer: NodeId, height: u64) {
        if height.saturating_add(1) < self.chain.head.height {
            self.show_last_vote(peer);
        }
    }

    /// Applies rules 1 and 3 to the vote that a peer has shown.
    pub(super) fn review_shown_vote(&mut self, from: NodeId, votes: &[Vote]) {
        let [vote] = votes else { return };

        if self.has_whole_log()
            && vote.height > self.height()
            && self.trusts(&from)
            && self.has_own_signature(vote)
        {
            self.distrust_log(vote.height);
            self.leave_height();
        }

        // This node may not know the authorities of that height yet, so the witnesses may be one more block behind.
        let earlier = vote.height.saturating_sub(1);
        if self.is_watching_key()
            && commits_to_block(vote)
            && self.witnesses_below(earlier).any(|witness| *witness == from)
            && self.has_own_signature(vote)
        {
            self.suspect_duplicate(vote.height, earlier);
        }
    }

    /// Notes a foreign precommit at `height`. It is a proof if enough witnesses were below `unreached`.
    fn suspect_duplicate(&mut self, height: u64, unreached: u64) {
        self.key_watch.is_suspected = true;
        if self.began_after_answers(unreached) {
            self.key_watch.duplicate_at = Some(height);
        }
    }

    pub(super) fn note_joined(&mut self) {
        self.current.own_votes.has_joined = true;
        self.key_watch = KeyWatch::default();
    }

    /// After a start or a snapshot, the node has not seen who signed the last blocks. It assumes that its key did.
    pub(super) fn note_unseen_blocks(&mut self) {
        let may_have_voted = self.is_outdated() || self.power_of(&self.me) > 0 && !self.chain.is_new();

        if self.is_watching_key() && may_have_voted {
            self.note_key_used(self.chain.head.height);
        }
    }

    fn note_key_used(&mut self, height: u64) {
        self.key_watch.last_used = self.key_watch.last_used.max(Some(height));
    }

    /// Applies the rules to the height that `decided` ends.
    pub(super) fn review_signatures(&mut self, decided: &CommittedBlock, is_received: bool) {
        if !self.surroundings.has_secret_key {
            return;
        }

        self.key_watch.last_decision = (!is_received).then(|| decided.certificate.clone());
        if self.current.own_votes.has_joined {
            return;
        }

        for vote in decided.certificate.votes() {
            self.note_received_vote(&vote);
        }
        let OwnVotes { has_foreign_vote, has_foreign_precommit, .. } = self.current.own_votes;

        if !self.is_watching_key() {
            if has_foreign_vote {
                self.distrust_log(self.height());
            }
            return;
        }

        // The votes of a distant authority may always come too late for a certificate, but its blocks arrive.
        if has_foreign_vote || decided.block.header.proposer == self.me {
            self.note_key_used(self.height());
        }

        // The witnesses of an outdated node may have been restored too, so old blocks can lie above their answers.
        if has_foreign_precommit
            && !self.is_outdated()
            && self.witnesses_below(self.height()).next().is_some()
        {
            self.suspect_duplicate(self.height(), self.height());
        }
        self.key_watch.awaits_only_silence = self.is_past_the_loss();
    }

    /// Applies rule 1 to a foreign vote at `height`.
    fn distrust_log(&mut self, height: u64) {
        self.signing = SigningState::Outdated;
        self.config.trust_empty = false;
        self.key_watch = KeyWatch { last_used: Some(height), ..KeyWatch::default() };

        // Earlier answers say nothing about what the key has signed since.
        self.recall.ask_again(self.control.wall(self.now));
    }

    /// Whether no quorum can have prevoted at `height` before the witnesses answered.
    fn began_after_answers(&self, height: u64) -> bool {
        // Witnesses may have been told wrongly that they are new. The node's own note then knows better.
        if self.has_signed_above(height.saturating_sub(1)) {
            return false;
        }

        // Before its loss, this node may have decided the height together with the remaining authorities.
        let behind = Vec::from_iter(self.witnesses_below(height));
        if self.is_quorum(self.authorities().filter(|id| !behind.contains(id))) {
            return false;
        }

        // The others may be no quorum without this key. Fewer witnesses are then enough, if none contradicts them.
        let all_agree = behind.len() == self.recall.witnesses.len();

        self.is_quorum(behind.into_iter().chain(all_agree.then_some(&self.me)))
    }

    /// Whether the key has been unused for long enough, up to and including the block at `height`.
    pub(super) fn is_key_silent_until(&self, height: u64) -> bool {
        let KeyWatch { last_used, duplicate_at, .. } = self.key_watch;

        duplicate_at.is_none() && last_used.is_none_or(|used| height >= used.saturating_add(SILENT_BLOCKS))
    }

    /// Whether rules 2 and 3 let the node begin to vote within the height in progress.
    pub(super) fn is_key_free(&self) -> bool {
        let has_stalled = self.is_block_overdue()
            && self.peers.heights().all(|(peer, height)| height <= self.height() || !self.trusts(&peer));

        self.is_key_silent_until(self.chain.head.height) || has_stalled && self.duplicate_key().is_none()
    }

    fn is_block_overdue(&self) -> bool {
        let patience = self.config.timing.slot_ms.saturating_add(SETTLING_MS);

        self.now >= self.current.entered.saturating_add(patience)
    }

    /// Whether the node would have voted since this height began, had its key been silent for long enough. After a
    /// foreign vote at this height it must abstain first, because it could contradict that vote.
    pub(super) fn awaits_only_silence(&self) -> bool {
        self.key_watch.awaits_only_silence && !self.current.own_votes.has_foreign_vote
    }
}

fn commits_to_block(vote: &Vote) -> bool {
    vote.kind == VoteKind::Precommit && vote.value.is_some()
}
