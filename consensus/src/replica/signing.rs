//! Decides whether this node may sign.
//!
//! A node may sign only if it knows what its key has signed before. It normally knows that from its write-ahead log.
//! [`SigningState`] says how much it knows, and [`Replica::signing_key`] is the only way to the key. `rejoin.rs`
//! decides when a node without a log knows enough again.
//!
//! A log can also be incomplete without being damaged, because it was cut short or restored from a backup. To notice
//! that, the caller keeps [`Replica::last_signed`] outside the store, and passes it in at the next start.
//!
//! The state follows from the log: `initial_log` writes the first entries of a height, and `wal.rs` applies `begun_by`
//! to every entry, new or replayed. `wal.rs` also calls `advance_last_signed` after each sync, and
//! `reaches_last_signed` when the replica opens. A *branch* is a number that rises when a network is reverted or
//! resumed by its operator. Signatures cover it, so those of one branch cannot conflict with those of another.

use super::Replica;
use crate::{
    double_sign_guard::DoubleSignGuard,
    message::NodeId,
    store::{Store, WalEntry},
    tendermint::Step,
};
use taonet_chain::Keypair;

/// What a node knows about its own signatures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SigningState {
    /// Its log has everything that it has signed at the height in progress.
    Voting,
    /// It has lost its log, and votes at this height under the lock of another node. It may already have signed at the
    /// next height, so it is [`SigningState::Lost`] again there.
    InheritedLock,
    /// It has signed nothing on this branch, and votes as soon as it has caught up.
    NewToBranch,
    /// Its log seemed whole, but its key has signed more, as after a restore of its whole folder (`duplicate.rs`).
    Outdated,
    /// It does not know what it has signed.
    Lost,
}

/// Stands for [`SigningState::Outdated`] in the stored format. No such timeout is ever set, and it has no effect.
const OUTDATED: WalEntry = WalEntry::Timeout { round: u32::MAX, step: Step::Waiting };

impl SigningState {
    pub(super) fn may_sign(self) -> bool {
        matches!(self, SigningState::Voting | SigningState::InheritedLock)
    }

    /// The entries with which a log begins, so that replaying it restores this state.
    pub(super) fn initial_log(self, me: NodeId) -> Vec<WalEntry> {
        match self {
            SigningState::Voting => Vec::new(),
            SigningState::InheritedLock | SigningState::Lost => vec![WalEntry::Observing],
            SigningState::Outdated => vec![WalEntry::Observing, OUTDATED],
            // The stored format has no entry for this state. It uses an abstention from no round at all.
            SigningState::NewToBranch => {
                vec![WalEntry::Observing, WalEntry::Abstained { authority: me, below: 0 }]
            }
        }
    }

    /// The state that an entry of the log begins, if it begins one.
    pub(super) fn begun_by(entry: &WalEntry, me: NodeId) -> Option<SigningState> {
        match entry {
            WalEntry::Observing => Some(SigningState::Lost),
            WalEntry::Abstained { authority, below: 0 } if *authority == me => {
                Some(SigningState::NewToBranch)
            }
            WalEntry::Joined | WalEntry::Rejoined { locked: None, .. } => Some(SigningState::Voting),
            WalEntry::Rejoined { locked: Some(_), .. } => Some(SigningState::InheritedLock),
            _ => (*entry == OUTDATED).then_some(SigningState::Outdated),
        }
    }
}

/// How far a store has been written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogPosition {
    /// The branch of the chain.
    pub branch: u32,
    /// The height in progress.
    pub height: u64,
    /// A checksum of the log of that height. A length would not do, because a backup may hold another, longer log.
    pub checksum: u64,
}

/// A running checksum of the entries of a log (FNV-1a). It is compared across restarts, so with another formula a node
/// would take its own log for incomplete.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogChecksum(u64);

impl LogChecksum {
    pub(super) const EMPTY: LogChecksum = LogChecksum(0xcbf2_9ce4_8422_2325);
    const PRIME: u64 = 0x0100_0000_01b3;

    pub(super) fn of(log: &[WalEntry]) -> LogChecksum {
        log.iter().fold(LogChecksum::EMPTY, LogChecksum::with)
    }

    pub(super) fn with(self, entry: &WalEntry) -> LogChecksum {
        // The beginning of an entry identifies it. The error only means that the rest of a block did not fit.
        let mut beginning = [0; 128];
        let _ = borsh::to_writer(beginning.as_mut_slice(), entry);

        let add = |sum: u64, byte: u8| (sum ^ u64::from(byte)).wrapping_mul(LogChecksum::PRIME);
        LogChecksum(beginning.into_iter().fold(self.0, add))
    }
}

impl<S: Store> Replica<S> {
    /// The key, if this node may sign with it. Every vote, proposal and mined block of an authority needs it.
    pub(super) fn signing_key(&self) -> Option<&Keypair> {
        self.signing.may_sign().then_some(&self.config.key)
    }

    /// Whether the node knows everything that it has signed.
    pub(super) fn has_whole_log(&self) -> bool {
        self.signing == SigningState::Voting
    }

    /// Notes how far the store is durable, if the node may have signed something. An abstention counts too, because the
    /// other nodes rely on it as on a vote.
    pub(super) fn advance_last_signed(&mut self) {
        let takes_part = self.signing.may_sign() || self.current.agreement.abstention(&self.me).is_some();
        let branch = self.config.network.branch;
        let height = self.height();

        // After a loss, the node may take part at an earlier height again. What it has signed further on still counts.
        let was_further =
            self.last_signed().is_some_and(|last| (last.branch, last.height) > (branch, height));
        if takes_part && !was_further {
            self.surroundings.last_signed =
                Some(LogPosition { branch, height, checksum: self.wal_checksum.0 });
        }
    }

    /// Whether the store, which has this log, has everything that it had when the node last signed.
    pub(super) fn reaches_last_signed(&self, log: &[WalEntry]) -> bool {
        let Some(last) = self.last_signed() else { return true };
        let here = (self.config.network.branch, self.height());
        if here != (last.branch, last.height) {
            return here > (last.branch, last.height);
        }

        // The log may have grown since then.
        let mut checksum = LogChecksum::EMPTY;
        for entry in log {
            if checksum.0 == last.checksum {
                return true;
            }
            checksum = checksum.with(entry);
        }
        checksum.0 == last.checksum
    }

    /// The furthest position at which this node may have signed something. The store was durable up to there.
    pub fn last_signed(&self) -> Option<LogPosition> {
        self.surroundings.last_signed
    }

    /// Says whether this node votes like any other, or is still recovering from the loss of its log.
    pub fn guard(&self) -> DoubleSignGuard {
        if self.has_whole_log() { DoubleSignGuard::MayVote } else { DoubleSignGuard::Observing }
    }

    /// The log with which this node begins at block 0 of another branch.
    pub fn log_for_branch(&self, branch: u32) -> Vec<WalEntry> {
        let knows_its_past = matches!(self.signing, SigningState::Voting | SigningState::NewToBranch);
        let is_new_by_log = knows_its_past && branch > self.config.network.branch;
        let is_new = self.last_signed().map_or(is_new_by_log, |last| branch > last.branch);

        let state = if is_new { SigningState::NewToBranch } else { SigningState::Lost };
        state.initial_log(self.me)
    }
}
