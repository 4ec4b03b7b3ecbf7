//! Gives a node of a development network that was away the mode and the clock of the others (see [`super::control`]).
//!
//! Rules:
//! 1. A node tells its [`Settings`] to a peer that connects, with a status every [`PERIOD_MS`], and when a command ends
//!    manual production. It stays silent while nobody has changed them. It listens only to authorities and configured
//!    peers.
//! 2. *Clock.* A node moves its clock forward to a peer's, but its offset never passes the peer's offset. So neither a
//!    fast nor a slow system clock pushes the other nodes ahead.
//! 3. *Mode.* The mode that a command has set last wins. A command reaches each running node by itself, so a node takes
//!    a peer's mode only if it may have missed a command: after it has started, met a peer, or fetched blocks. If the
//!    node has configured peers, it takes a mode only from them.
//! 4. A node that has lost its store takes the first peer's clock even if that is behind, as it is after a revert.
//!    Until then it tells nobody its own settings.
//! 5. With `restrict_dev`, a node ignores both commands and the settings of its peers.
//!
//! The *mode* says when blocks are produced (`Production`). The node's clock, `self.now`, is the system time plus an
//! *offset*, and `control.wall` converts it back. `set_production` handles a developer's command. `on_settings` handles
//! a peer's settings, which arrive by themselves or inside an answer in `recall.rs`. After the clock has moved,
//! `await_start` must request the start timer again, because timers are set in system time.

use super::Replica;
use crate::{
    interface::Acceptance,
    message::{Message, NodeId, Settings},
    store::Store,
    timing::{Control, Production, Time},
};

/// How often a node repeats its settings to its peers.
const PERIOD_MS: Time = 1_000;

/// A clock that is behind by less than this stays as it is. Messages take time, so clocks never look equal.
const TOLERANCE_MS: Time = 100;

/// Stands for the time of a command if only the mode is known. It is earlier than every real time.
const LONG_AGO: Time = 1;

/// What a node knows about its own settings.
#[derive(Debug, Default)]
pub(super) struct Following {
    /// The system time of the command that set the mode; 0 if there was none.
    changed: Time,
    /// Whether the clock is known to be the network's. It is not after the node has lost its store.
    has_clock: bool,
    /// Whether a command has set the mode since this node last may have missed one. If so, it ignores the modes of
    /// peers.
    is_commanded: bool,
    /// When the peers are told next.
    due: Time,
}

impl Following {
    pub(super) fn may_have_missed_a_command(&mut self) {
        self.is_commanded = false;
    }
}

impl<S: Store> Replica<S> {
    /// Finds out what the store knows, once the log has been replayed.
    pub(super) fn load_settings(&mut self) {
        let is_set = self.signing.may_sign() && self.control != Control::default();
        let changed = self.chain.store.production_changed().max(if is_set { LONG_AGO } else { 0 });
        self.following =
            Following { changed, has_clock: changed > 0 || self.signing.may_sign(), ..Following::default() };
    }

    /// Sets the mode on a command.
    pub(super) fn set_production(&mut self, production: Production) {
        if self.network_kind().is_open() {
            // A command must count as newer than the last one, even if that came from a node with a faster clock.
            let changed = self.control.wall(self.now).max(self.following.changed.saturating_add(1));
            let is_manual = |production| matches!(production, Production::Manual { .. });
            let ends_manual = is_manual(self.control.production) && !is_manual(production);
            self.keep_production(production, changed);
            self.following.is_commanded = true;

            // Mining makes the mode manual for a while. A guest that has taken it gets no command, and would pass it on
            // if the authorities lost their stores before they repeat their settings.
            if ends_manual {
                self.tell_settings(&Vec::from_iter(self.peers.ids()));
            }
        }
    }

    /// Stores the mode, and the time of the command that set it.
    fn keep_production(&mut self, production: Production, changed: Time) {
        if production != self.control.production {
            self.control.production = production;
            self.chain.store.keep_control(&self.control);
            self.must_sync = true;
        }

        self.following.changed = changed;
        self.chain.store.keep_production_changed(changed);
    }

    /// Whether this node has lost its store, and has not got the settings from a peer yet.
    fn lacks_settings(&self) -> bool {
        !self.following.has_clock && !self.signing.may_sign() && self.network_kind().is_open()
    }

    pub(super) fn own_settings(&self) -> Option<Settings> {
        let settings = Settings { control: self.control, changed: self.following.changed, clock: self.now };
        (!self.lacks_settings()).then_some(settings)
    }

    /// Sends this node's settings to `peers`, unless they were never changed.
    pub(super) fn tell_settings(&mut self, peers: &[NodeId]) {
        let is_changed = |own: &Settings| own.changed > LONG_AGO || own.control != Control::default();
        if let Some(own) = self.own_settings().filter(is_changed) {
            for peer in peers {
                self.send(*peer, Message::Settings(own));
            }
        }
    }

    pub(super) fn tell_settings_if_due(&mut self, peers: &[NodeId]) {
        let wall = self.control.wall(self.now);
        if wall >= self.following.due {
            self.following.due = wall.saturating_add(PERIOD_MS);
            self.tell_settings(peers);
        }
    }

    /// Adopts a peer's mode if it is newer, and its clock if it is ahead.
    pub(super) fn on_settings(&mut self, from: NodeId, theirs: Settings) -> Acceptance {
        if !self.listens_to(&from) || !self.network_kind().is_open() {
            return Acceptance::Ignore;
        }

        let is_first = self.lacks_settings();
        let changed = theirs.changed.max(LONG_AGO);
        let is_configured =
            self.configured_peers().next().is_none() || self.configured_peers().any(|peer| peer == from);
        if changed > self.following.changed && (is_first || is_configured) && !self.following.is_commanded {
            self.keep_production(theirs.control.production, changed);
        }

        // Catch up with the peer's clock, but only as far as its offset is ahead. The rest is a difference between
        // the system clocks.
        let offset_ahead =
            theirs.control.offset_ms.saturating_sub(self.control.offset_ms).max(0).unsigned_abs();
        let behind = theirs.clock.saturating_sub(self.now).min(offset_ahead);
        if is_first {
            self.take_clock(theirs.control.offset_ms);
            self.await_start();
        } else if behind > TOLERANCE_MS {
            self.forward_clock(self.now.saturating_add(behind));
            self.await_start();
        }

        Acceptance::Accept
    }

    /// Adopts a peer's offset after this node has lost its store.
    fn take_clock(&mut self, offset_ms: i64) {
        self.set_offset(offset_ms);
        self.chain.store.keep_control(&self.control);
        self.follow_chain_clock();

        self.current.is_due = false;
        self.following.has_clock = true;
    }
}
