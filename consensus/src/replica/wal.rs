//! The write-ahead log (WAL), which makes a vote durable before the node sends it.
//!
//! Rules:
//! 1. Every input of the height in progress is appended to the WAL before it is handled ([`WalEntry`]).
//! 2. When the node signs a vote or proposal, the message is held back until the end of the current [`Replica::step`].
//!    [`Replica::sync_wal_and_release`] then syncs the WAL to disk and releases the message. **This is where a vote
//!    becomes durable.**
//! 3. On startup, a node replays its WAL. The replica is deterministic, so it reaches the state that it had before the
//!    crash, and signs the same messages again.

use super::{
    Chain, Replica,
    signing::{LogChecksum, SigningState},
};
use crate::{
    Error,
    interface::Outgoing,
    message::Message,
    store::{Store, WalEntry},
    tendermint::Input,
};

impl<S: Store> Replica<S> {
    /// Appends an input of the height in progress to the WAL, then handles it.
    pub(super) fn append_to_wal_and_handle(&mut self, entry: WalEntry) {
        self.chain.store.append_to_wal(&entry);
        self.wal_checksum = self.wal_checksum.with(&entry);
        self.handle_wal_entry(entry);
    }

    /// Holds back a vote or proposal that this node signed, until the WAL is synced.
    pub(super) fn broadcast_after_wal_sync(&mut self, message: Message) {
        self.must_sync = true;
        self.outgoing.push(Outgoing::Broadcast(message));
    }

    /// Syncs the WAL if necessary, and only then hands the outputs of this step to the caller (rule 2).
    pub(super) fn sync_wal_and_release(&mut self, out: &mut Vec<Outgoing>) {
        if std::mem::take(&mut self.must_sync) {
            self.chain.store.sync_wal();
            self.has_unsynced_blocks = false;
            self.advance_last_signed();
        }
        out.append(&mut self.outgoing);
    }

    /// Restores the state that the node had before it stopped, or finds that a part of the log is missing.
    pub(super) fn recover_from_wal(&mut self, mut wal: Vec<WalEntry>) {
        self.wal_checksum = LogChecksum::of(&wal);

        // The node has signed things that this log does not know of.
        if !self.reaches_last_signed(&wal) {
            return self.append_to_wal_and_handle(WalEntry::Observing);
        }

        // Whatever precedes such a loss is void.
        let lost_at = wal.iter().rposition(|entry| *entry == WalEntry::Observing);
        wal.drain(..lost_at.unwrap_or(0));

        // A log with none of these entries belongs to a node that has voted since the height began. At block 0,
        // however, an empty log is also what a new database has.
        let has_changed_state =
            wal.iter().any(|entry| matches!(entry, WalEntry::Observing | WalEntry::Joined));
        if !self.chain.is_new() && !has_changed_state {
            self.signing = SigningState::Voting;
            self.current.agreement.join(self.me);
        }
        self.replay_wal(wal);
    }

    /// Handles entries that are in the log already.
    pub(super) fn replay_wal(&mut self, wal: Vec<WalEntry>) {
        for entry in wal {
            self.handle_wal_entry(entry);
        }
    }

    /// Handles an entry that is either new or being replayed.
    fn handle_wal_entry(&mut self, entry: WalEntry) {
        if let Some(state) = SigningState::begun_by(&entry, self.me) {
            self.signing = state;
        }

        match entry {
            WalEntry::Observing => {}
            WalEntry::Joined => self.join(0, None),
            WalEntry::Rejoined { round, locked } => self.join(round, locked),
            WalEntry::Abstained { authority, below } => self.feed(Input::Abstain { authority, below }),
            WalEntry::Start => self.feed(Input::Start),
            WalEntry::Value { round, block } => {
                let value = self.keep_block(block);
                self.current.to_build = None;
                self.feed(Input::Value { round, value });
            }
            WalEntry::Proposal { proposal, block, validity } => {
                self.keep_block(block);
                self.feed(Input::Proposal(proposal, validity));
            }
            WalEntry::Vote(vote) => {
                self.note_received_vote(&vote);
                self.feed(Input::Vote(vote));
            }
            WalEntry::Timeout { round, step } => self.feed(Input::Timeout { round, step }),
        }
    }

    fn join(&mut self, round: u32, locked: Option<u32>) {
        // This entry must be durable. After a restart, `Config::trust_empty` may no longer be set. The node then relies
        // on this entry to know that it may vote.
        self.must_sync = true;
        self.note_joined();
        self.feed(Input::Join { me: self.me, round, locked });

        if self.has_whole_log() {
            self.announce_recovery();
        }
    }
}

impl<S: Store> Chain<S> {
    /// Reads the WAL, and rejects it if an entry is damaged.
    pub(super) fn read_checked_wal(&self) -> Result<Vec<WalEntry>, Error> {
        let wal = self.store.read_wal();
        let height = self.next_height();
        match wal.iter().position(|entry| !entry.belongs_to(height, &self.network)) {
            Some(record) => Err(Error::Log { height, record }),
            None => Ok(wal),
        }
    }
}
