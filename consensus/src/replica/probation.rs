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
use taonet_chain::{Certificate, Header, Vote};

/// If a snapshot skips more heights than this, the silence before it no longer counts. Short gaps are allowed, because
/// a slow node may get nothing but snapshots from peers that keep few blocks.
const MAX_SKIPPED_HEIGHTS: u64 = 50;

/// The probation of a copy.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probation {
    /// How many recent blocks it has seen since the last sign of its key. A snapshot counts as one.
    silent_blocks: u64,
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
            self.probation = Some(Probation { silent_blocks: 0 });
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

    /// Looks for this node's key in a block that is about to become the head, by a commit or with a snapshot.
    pub(super) fn review_block_on_probation(&mut self, header: &Header, certificate: &Certificate) {
        let Some(Probation { silent_blocks }) = self.probation else { return };

        if self.has_whole_log() && certificate.votes().any(|vote| self.is_missing_from_log(&vote)) {
            self.distrust_log();
        }

        let silent_blocks = if header.proposer == self.me {
            0
        } else if header.height > self.height().saturating_add(MAX_SKIPPED_HEIGHTS) {
            1
        } else {
            silent_blocks.saturating_add(1)
        };
        self.probation = Some(Probation { silent_blocks });
    }

    /// Applies rules 2 and 3 when a height begins.
    pub(super) fn review_probation(&mut self) {
        let Some(Probation { mut silent_blocks }) = self.probation else { return };

        // Silence long ago would say nothing. But a node that only fetches blocks is always a little behind.
        if self.has_network_passed(self.height().saturating_add(SILENT_BLOCKS)) {
            silent_blocks = 0;
            self.probation = Some(Probation { silent_blocks });
        }

        let has_waited = silent_blocks >= SILENT_BLOCKS && !self.is_catching_up();
        if has_waited || !self.has_whole_log() {
            self.probation = None;

            // The caller then forgets that the folder is a copy, so the outcome must survive a crash.
            self.must_sync = true;
        }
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

        // A peer that is behind this node cannot tell how far the network is.
        let informed = self.peers.heights().filter(|(_, reported)| *reported >= self.height());
        let all_peers_agree = ahead.len() == informed.count() && ahead.iter().any(|peer| self.trusts(peer));

        authorities_agree || all_peers_agree
    }
}
