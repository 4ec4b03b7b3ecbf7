//! Keeps a node whose folder was copied from voting while the original may still run.
//!
//! Such a node has a whole log, so nothing else would stop it. It cannot count as lost either: an operator may have
//! moved the folders of all authorities, and a quorum without logs never resumes by itself.
//!
//! Rules:
//! 1. A copy begins on *probation*. Its agreement then gets no input except decided blocks, so it signs
//!    nothing new. To its peers it looks like a node whose messages get lost, and they repair that afterwards.
//! 2. If it sees a foreign vote, it counts as lost, and `duplicate.rs` takes over.
//! 3. Otherwise it votes once its key has been silent for long enough, or a peer confirms that the chain has stalled.
//!    Hearing nothing proves no stall, because the peers may be talking to the original.

use super::{Replica, agreement::CurrentHeight, duplicate::SILENT_BLOCKS};
use crate::store::{Store, WalEntry};
use taonet_chain::{Block, Vote};

/// The probation of a copy.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probation {
    /// The first recent height since which it has seen no sign of its key. Heights that a later snapshot skips count
    /// too: the node hears their votes, and may never get anything but snapshots.
    silent_since: Option<u64>,
}

impl<S: Store> Replica<S> {
    /// Whether this node is a copy that still checks whether the original runs.
    #[doc(hidden)]
    pub fn is_on_probation(&self) -> bool {
        self.probation.is_some()
    }

    /// A node without a seat is checked too, because its key may have won one since the copy was made.
    pub(super) fn begin_probation_if_copied(&mut self) {
        if self.surroundings.is_copy && self.has_whole_log() && !self.chain.is_new() {
            self.probation = Some(Probation { silent_since: None });
        }
    }

    /// Applies rule 2 at once. The copy has signed nothing new, so it can leave in the middle of a height.
    pub(super) fn review_vote_on_probation(&mut self, vote: &Vote) {
        if !self.is_missing_from_log(vote) {
            return;
        }

        self.probation = None;
        self.distrust_log();

        // This is the state to which the log now replays.
        self.append_to_wal_and_handle(WalEntry::Observing);
        self.must_sync = true;
        self.current = CurrentHeight::new(self.chain.agreement(None), self.now);
        self.await_start();
    }

    /// Applies rules 2 and 3 when a height begins. `settled` is the block at the head; `None` after a snapshot.
    pub(super) fn review_probation(&mut self, settled: Option<&Block>) {
        let Some(Probation { mut silent_since }) = self.probation else { return };

        if settled.is_some_and(|block| block.header.proposer == self.me) {
            silent_since = None;
        } else if !self.has_network_passed(self.height().saturating_add(SILENT_BLOCKS)) {
            // Silence long ago would say nothing. But a node that only fetches blocks is always a little behind.
            silent_since.get_or_insert(self.chain.head.height);
        }

        let is_silent =
            silent_since.is_some_and(|since| self.height() >= since.saturating_add(SILENT_BLOCKS));
        let is_over = is_silent && !self.is_catching_up() || !self.has_whole_log();
        self.probation = (!is_over).then_some(Probation { silent_since });

        // The caller then forgets that the folder is a copy, so the outcome must survive a crash.
        self.must_sync |= is_over;
    }

    /// Ends the probation if the next block is overdue. The caller has just heard that a peer lacks that block too, or
    /// knows that this node needs no peer.
    pub(super) fn end_probation_if_stalled(&mut self) {
        if self.is_on_probation()
            && self.is_block_overdue()
            && !self.is_catching_up()
            && !self.has_network_passed(self.height())
        {
            self.probation = None;
        }
    }

    fn is_catching_up(&self) -> bool {
        self.received.is_some() || self.restore.is_some()
    }

    /// Whether credible peers report more than `height`.
    fn has_network_passed(&self, height: u64) -> bool {
        let ahead = self.peers.heights().filter(|(_, reported)| *reported > height);
        let ahead = Vec::from_iter(ahead.map(|(peer, _)| peer));

        // One peer among several could claim to be ahead for ever, to keep this node from voting.
        let authorities_agree =
            self.chain.head.authorities.is_blocking(self.current.agreement.power_of(&ahead));
        let all_peers_agree =
            ahead.len() == self.peers.heights().count() && ahead.iter().any(|peer| self.trusts(peer));

        authorities_agree || all_peers_agree
    }
}
