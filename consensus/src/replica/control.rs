//! Controls for development networks: when heights start, how the clock is shifted, and how blocks are mined on demand.
//!
//! Rules:
//! 1. *Start.* A height starts when its slot has come and [`Production`] permits it. By default, every height is
//!    permitted. With [`Production::Manual`], heights are permitted only up to a limit. A developer can raise that
//!    limit with a command. With [`Production::Instant`], a height starts as soon as a valid transaction is waiting or
//!    another node has started that height. No timeout runs before the start, so a network can wait for hours.
//! 2. *Clock.* A node's time is the system time plus an offset. If the node mines or fetches a block whose timestamp is
//!    in the future, it moves its clock forward to that timestamp. One node can therefore mine a day's worth of blocks
//!    in seconds, and the other nodes' clocks jump ahead once they have these blocks. Blocks that are decided by normal
//!    voting do not move the clock. If they did, one proposer with a fast clock would push all clocks ahead. The
//!    exception is [`Production::Instant`]: there the clock jumps to the next slot, so that no block waits for it.
//! 3. *Mining.* A node is *held* while manual production does not permit the next height. A held node that has the keys
//!    of a quorum can *mine*: it builds block after block at full speed. Mined blocks are executed normally, have
//!    timestamps one slot apart, and are signed by a quorum. Other nodes therefore cannot tell them from ordinary
//!    blocks. The store is synced only after the last block, or when a peer fetches blocks. When a held node fetches
//!    blocks from an authority, it checks only the last certificate of each response. This is enough because the last
//!    block's hash covers the earlier blocks. The node still executes every block.
//! 4. The settings are stored and survive a crash. These rules apply only if the genesis marks the network as a
//!    development network. Other networks use the system time. A node that was away gets the settings from its peers
//!    (`settings.rs`).
//! 5. On a restricted network, blocks come at intervals and nobody mines. The chain may have been moved ahead before,
//!    so the offset follows a decided block that is more than `max_drift_ms` from the clock. It follows in both
//!    directions, because it may only have made up for a slow system clock. It is not stored.
//!
//! `Replica::start_if_ready` asks `may_start` in every step. `self.now` is the node's clock, with the offset, and
//! `wall` is always the system time. `Control::clock` and `Control::wall` convert between the two.

use super::Replica;
use crate::{
    Error,
    interface::Outgoing,
    message::NodeId,
    store::Store,
    tendermint::{Input, Step},
    timing::{self, Control, Production, Time},
};
use taonet_chain::{AccountId, Certificate, NetworkKind, Vote, keys::DevKey};

impl<S: Store> Replica<S> {
    /// The developer's settings.
    pub fn control(&self) -> Control {
        self.control
    }

    /// The heights that the peers last reported.
    pub fn peer_heights(&self) -> impl Iterator<Item = (NodeId, u64)> {
        self.peers.heights()
    }

    pub(super) fn network_kind(&self) -> NetworkKind {
        NetworkKind::of(&self.chain.store)
    }

    pub(super) fn advance_clock(&mut self, wall: Time) {
        self.now = self.now.max(self.control.clock(wall));
    }

    /// Whether the mode of production lets the height in progress start once its slot has come.
    pub(super) fn may_start(&self) -> bool {
        match self.control.production {
            // A node that may not sign, for example after losing its store, may not know the mode yet. It follows the
            // others.
            _ if !self.signing.may_sign() => self.has_messages(),
            Production::Interval => true,
            Production::Manual { horizon } => self.height() <= horizon,
            Production::Instant => {
                self.has_messages() || self.mempool.has_ready(&self.chain.store, self.height())
            }
        }
    }

    /// Whether the next height must wait for a developer's command.
    pub(super) fn is_held(&self) -> bool {
        matches!(self.control.production, Production::Manual { horizon } if horizon < self.height())
    }

    /// Whether another node has started the height in progress.
    fn has_messages(&self) -> bool {
        self.current.agreement.has_messages()
    }

    /// Sets the clock forward to the timestamp of the head, after a block was mined or fetched.
    pub(super) fn follow_chain_clock(&mut self) {
        self.forward_clock(self.chain.head.timestamp_ms);
    }

    /// With instant production, sets the clock forward to the slot of the height in progress.
    pub(super) fn skip_to_slot(&mut self) {
        if self.control.production == Production::Instant && !self.current.is_due {
            self.forward_clock(self.chain.head.timestamp_ms.saturating_add(self.config.timing.slot_ms));
            self.current.is_due = true;
        }
    }

    /// Sets the clock forward and stores the new offset. Does nothing unless the controls are open.
    pub(super) fn forward_clock(&mut self, to: Time) {
        let ahead = to.saturating_sub(self.now);
        if ahead > 0 && self.network_kind().is_open() {
            self.now = to;
            self.control.forward(ahead);
            self.chain.store.keep_control(&self.control);
        }
    }

    /// Changes the offset without storing it. Only here can the clock go back.
    pub(super) fn set_offset(&mut self, offset_ms: i64) {
        let wall = self.control.wall(self.now);
        self.control.offset_ms = offset_ms;
        self.now = self.control.clock(wall);

        // Times that were noted with the old clock may now be in the future.
        self.peers.set_clock_back(self.now);
        self.current.entered = self.current.entered.min(self.now);
    }

    /// Applies rule 5 to the state after the head.
    pub(super) fn end_controls_if_restricted(&mut self) {
        if self.network_kind() != NetworkKind::Restricted {
            return;
        }

        // Nobody could resume a network that was paused when the parameter was set.
        if self.control.production != Production::Interval {
            self.control.production = Production::Interval;
            self.chain.store.keep_control(&self.control);
        }

        let decided_at = self.chain.head.timestamp_ms;
        if decided_at.abs_diff(self.now) <= self.config.timing.max_drift_ms {
            return;
        }

        // An old block never sets the clock behind the system time. Only an earlier revert can have done that.
        let mut control = Control { offset_ms: self.chain.store.control().offset_ms.min(0), ..self.control };
        control.forward(decided_at.saturating_sub(control.clock(self.control.wall(self.now))));
        if control != self.control {
            self.set_offset(control.offset_ms);
        }
    }

    /// Builds one block and certifies it with `keys`. This method is called directly, not through [`Replica::step`].
    /// Call [`Replica::finish_mining`] after the last block of a series. On an error nothing has changed.
    pub fn mine(&mut self, wall: Time, keys: &[DevKey], out: &mut Vec<Outgoing>) -> Result<(), Error> {
        self.check_mining(keys)?;
        self.advance_clock(wall);
        self.mining = true;

        let proposer = self.current.agreement.proposer(0).unwrap_or(self.me);
        let timestamp_ms = match self.chain.head.timestamp_ms {
            0 => self.now, // the first block of the chain
            // With 0 as the present time, `stamp` returns the parent's next slot, however late it is.
            parent => timing::stamp(&self.config.timing, parent, 0),
        };
        let value = self.build_block(proposer, timestamp_ms).id();

        // Sign the precommits of a quorum, and decide the block as if its certificate had been fetched.
        let height = self.height();
        let signatures = self.current.agreement.collect_quorum(|id| {
            let key = keys.iter().find(|key| key.account() == *id)?;
            Some((*id, Vote::sign_mined(key, &self.config.network, height, value)))
        });
        self.current.certificate =
            signatures.map(|signatures| Certificate { height, round: 0, value, signatures });
        self.feed(Input::Certified { round: 0, value });
        // This commits the block. While `mining` is set, the commit neither syncs the store nor schedules the next
        // height.
        self.settle();

        self.mining = false;
        self.sync_wal_and_release(out);
        Ok(())
    }

    /// Ends a series of mined blocks: makes them durable, tells the peers, and continues normally.
    pub fn finish_mining(&mut self, wall: Time, out: &mut Vec<Outgoing>) {
        self.advance_clock(wall);
        self.must_sync = true;
        self.send_statuses();
        self.await_start();
        self.settle();
        self.sync_wal_and_release(out);
    }

    /// Checks whether blocks can be mined now.
    pub fn check_mining(&self, keys: &[DevKey]) -> Result<(), Error> {
        if !self.network_kind().is_open() {
            return Err(Error::NotDevelopment);
        }

        // Mining signs for a whole quorum, so neither this node nor a quorum may have forgotten what it has signed.
        if !self.may_sign_mined_blocks() || self.has_lost_quorum() {
            return Err(Error::NoQuorum);
        }

        let agreement = &self.current.agreement;
        let has_key = |id: &AccountId| keys.iter().any(|key| key.account() == *id);
        // An authority with a key of its own may not have heard yet that the network is held. It cannot decide a block
        // without those that mine, so it does not matter if it has begun the height.
        let has_begun = agreement.signed().any(|(_, id)| has_key(&id));
        let is_idle = agreement.step() == Step::Waiting && !has_begun && self.received.is_none();
        if !is_idle || !self.is_held() {
            return Err(Error::InProgress);
        }

        let signers = agreement.authorities().iter().map(|authority| &authority.id).filter(|id| has_key(id));
        let is_quorum = agreement.authorities().is_quorum(agreement.power_of(signers));
        if is_quorum { Ok(()) } else { Err(Error::NoQuorum) }
    }
}

#[cfg(test)]
mod tests;
