//! Keeps the connections to the configured peers, and to those that discovery has found (`learned.rs`).
//!
//! Rules:
//! 1. A *target* is an address to which this node should always be connected. Each target is in one of three states:
//!    waiting, dialing or connected.
//! 2. After a failed dial, the node pauses before it dials again. The pause doubles with each failure, from
//!    [`FIRST_RETRY`] to [`LAST_RETRY`]. The pause is reset when this node admits the peer. If the peer is banned or
//!    belongs to another network, the pause is [`REFUSED_RETRY`].
//! 3. A target is not dialed if its peer is already connected, even through another address. This requires that the
//!    peer's id is known.
//! 4. At most [`DIALS`] dials are in progress. The target that has been due longest goes first. Learned
//!    addresses leave one place free for the others.
//! 5. The node learns who is at each configured address, because it trusts those peers.
//!
//! The dialer does no I/O. The swarm loop sleeps until `next_wake`, takes dials from `due`, and reports the end of each
//! with `connected`, `failed` or `forget`. A dial that is never reported would occupy one of the `DIALS` places
//! forever. `disconnected` makes the target wait again. The loop also calls `set_pause` when it admits, refuses or bans
//! a peer; that pause applies from the next failure or disconnection on.

mod learned;

use crate::{
    Address,
    address::{node_id, peer_id},
    config::*,
};
use learned::Learned;
use libp2p::{
    PeerId,
    swarm::{
        ConnectionId,
        dial_opts::{DialOpts, PeerCondition},
    },
};
use std::time::Duration;
use taonet_consensus::NodeId;
use tokio::{sync::watch, time::Instant};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Waiting(Instant),
    Dialing(ConnectionId),
    Connected(PeerId),
}

#[derive(Debug)]
struct Target {
    address: Address,
    /// The expected peer, or the peer that was last found at this address.
    peer: Option<PeerId>,
    state: State,
    pause: Duration,
    /// `None` if the operator has given the address.
    learned: Option<Learned>,
}

/// A target, as the reports of failures need it.
#[derive(Clone, Debug)]
pub(crate) struct Dialed {
    pub(crate) address: Address,
    pub(crate) peer: Option<PeerId>,
    pub(crate) is_learned: bool,
    /// Whether a failure makes the address stale, so that no other dial follows soon.
    pub(crate) is_last_attempt: bool,
}

impl Target {
    fn dialed(&self) -> Dialed {
        Dialed {
            address: self.address.clone(),
            peer: self.peer,
            is_learned: self.learned.is_some(),
            is_last_attempt: self.is_out_of_attempts(),
        }
    }

    fn wait(&mut self, now: Instant) {
        self.state = State::Waiting(now + self.pause);
        self.pause = (self.pause * 2).min(LAST_RETRY);

        if self.is_stale() {
            self.state = State::Waiting(now + STALE_RETRY);
        }
    }

    fn dial(&self) -> DialOpts {
        let address = self.address.multiaddr();
        // Dial from a new local port each time, because the previous connection may still occupy the listening port.
        // Insist on a peer only if the address names one. A peer that was merely found there may have been
        // replaced.
        match self.address.node().and(self.peer) {
            Some(peer) => DialOpts::peer_id(peer)
                .condition(PeerCondition::DisconnectedAndNotDialing)
                .addresses(vec![address])
                .allocate_new_port()
                .build(),
            None => DialOpts::unknown_peer_id().address(address).allocate_new_port().build(),
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Dialer {
    targets: Vec<Target>,
    /// The addresses of the configuration.
    configured: Vec<Address>,
    /// Publishes which node was found at each configured address.
    configured_nodes: watch::Sender<Vec<Option<NodeId>>>,
    bootnodes: Vec<Address>,
    /// Publishes the learned addresses that have worked.
    confirmed: watch::Sender<Vec<Address>>,
}

impl Dialer {
    /// Returns a channel with the nodes at these configured addresses. The addresses must be targets already.
    pub(crate) fn watch(&mut self, addresses: Vec<Address>) -> watch::Receiver<Vec<Option<NodeId>>> {
        self.configured = addresses;
        self.publish();
        self.configured_nodes.subscribe()
    }

    /// Updates the channel of [`Dialer::watch`], if a node at a configured address has changed.
    fn publish(&self) {
        let targets = self.targets.iter().filter(|target| self.configured.contains(&target.address));
        let nodes = Vec::from_iter(targets.map(|target| target.peer.as_ref().and_then(node_id)));
        if *self.configured_nodes.borrow() != nodes {
            self.configured_nodes.send_replace(nodes);
        }
    }

    /// Adds a target. Returns `false` if the address is already a target, or if there are already [`DIAL_TARGETS`]
    /// targets.
    pub(crate) fn add(&mut self, address: Address, now: Instant) -> bool {
        let known = self.targets.iter().any(|target| target.address == address);
        if known || self.targets.len() >= DIAL_TARGETS {
            return false;
        }

        let peer = address.node().as_ref().and_then(peer_id);
        self.targets.push(Target {
            address,
            peer,
            state: State::Waiting(now),
            pause: FIRST_RETRY,
            learned: None,
        });
        true
    }

    /// Returns the next dial that is due. The caller must report the dial's result.
    pub(crate) fn due(&mut self, now: Instant, is_connected: impl Fn(&PeerId) -> bool) -> Option<DialOpts> {
        self.drop_false_addresses();

        loop {
            let (_, index) = self.next_target().filter(|(at, _)| *at <= now)?;
            let target = &mut self.targets[index];

            // The peer may be connected already, because it dialed this node or has another address.
            if let Some(peer) = target.peer.filter(&is_connected) {
                target.state = State::Connected(peer);
                continue;
            }

            if let Some(learned) = &mut target.learned {
                learned.attempts = learned.attempts.saturating_add(1);
            }
            let dial = target.dial();
            target.state = State::Dialing(dial.connection_id());
            return Some(dial);
        }
    }

    /// Records a new connection, incoming or outgoing.
    pub(crate) fn connected(&mut self, connection: ConnectionId, peer: PeerId) {
        let dialed = self.targets.iter_mut().find(|target| target.state == State::Dialing(connection));
        let Some(target) = dialed else { return };

        target.state = State::Connected(peer);
        if target.peer.replace(peer) == Some(peer) {
            return;
        }

        self.publish();
    }

    /// The target of a dial in progress.
    pub(crate) fn dialed_by(&self, connection: ConnectionId) -> Option<Dialed> {
        self.targets.iter().find(|target| target.state == State::Dialing(connection)).map(Target::dialed)
    }

    /// The targets at which a peer is expected, or was last found.
    pub(crate) fn targets_of(&self, peer: PeerId) -> Vec<Dialed> {
        self.targets.iter().filter(|target| target.peer == Some(peer)).map(Target::dialed).collect()
    }

    /// Sets the pause before the next dial of a peer.
    pub(crate) fn set_pause(&mut self, peer: PeerId, pause: Duration) {
        for target in self.targets.iter_mut().filter(|target| target.peer == Some(peer)) {
            target.pause = pause;
        }
    }

    /// Records that a dial failed. Returns the address for the log.
    pub(crate) fn failed(&mut self, connection: ConnectionId, now: Instant) -> Option<&Address> {
        let target = self.targets.iter_mut().find(|target| target.state == State::Dialing(connection))?;
        target.wait(now);
        Some(&target.address)
    }

    /// Records that the last connection to a peer was closed.
    pub(crate) fn disconnected(&mut self, peer: PeerId, now: Instant) {
        for target in &mut self.targets {
            if target.state == State::Connected(peer) {
                target.wait(now);
            }
        }
    }

    /// Removes a target whose dial turned out to reach this node itself.
    pub(crate) fn forget(&mut self, connection: ConnectionId) {
        self.targets.retain(|target| target.state != State::Dialing(connection));
        self.publish();
    }

    /// Makes all waiting targets due now, and resets every pause to [`FIRST_RETRY`].
    pub(crate) fn retry_now(&mut self, now: Instant) {
        for target in &mut self.targets {
            target.pause = FIRST_RETRY;
            if let State::Waiting(at) = &mut target.state {
                *at = now.min(*at);
            }
        }
    }

    /// The time of the next dial; `None` if no target waits, or if a dial must end first.
    pub(crate) fn next_wake(&self) -> Option<Instant> {
        self.next_target().map(|(at, _)| at)
    }

    /// The time of the next dial, and the index of its target.
    fn next_target(&self) -> Option<(Instant, usize)> {
        let dialing = self.targets.iter().filter(|target| matches!(target.state, State::Dialing(_))).count();
        let has_place = |target: &Target| dialing + usize::from(target.learned.is_some()) < DIALS;

        let waiting = self.targets.iter().enumerate().filter_map(|(index, target)| match target.state {
            State::Waiting(at) if has_place(target) => Some((at, index)),
            _ => None,
        });
        waiting.min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::SocketAddr;
    use taonet_chain::Keypair;

    fn address(port: u16) -> Address {
        Address::tcp(SocketAddr::from(([127, 0, 0, 1], port)))
    }

    fn nobody(_: &PeerId) -> bool {
        false
    }

    #[test]
    fn the_pause_doubles_up_to_the_last_retry() {
        let mut now = Instant::now();
        let mut dialer = Dialer::default();
        assert!(dialer.add(address(1), now));
        let mut pause = FIRST_RETRY;
        for _ in 0..10 {
            let dial = dialer.due(now, nobody).expect("due");
            assert_eq!(dialer.next_wake(), None, "no retry is scheduled while a dial is running");
            assert_eq!(dialer.failed(dial.connection_id(), now), Some(&address(1)));
            assert_eq!(dialer.next_wake(), Some(now + pause));
            assert!(dialer.due(now, nobody).is_none());
            now += pause;
            pause = (pause * 2).min(LAST_RETRY);
        }
        assert_eq!(pause, LAST_RETRY);
    }

    #[test]
    fn being_admitted_resets_the_pause_and_being_refused_lengthens_it() {
        let now = Instant::now();
        let peer = PeerId::random();
        let mut dialer = Dialer::default();
        dialer.add(address(1), now);
        let dial = dialer.due(now, nobody).expect("due");
        dialer.failed(dial.connection_id(), now);
        let dial = dialer.due(now + FIRST_RETRY, nobody).expect("due");
        dialer.connected(dial.connection_id(), peer);
        assert_eq!(dialer.next_wake(), None);
        dialer.set_pause(peer, FIRST_RETRY);
        dialer.disconnected(peer, now);
        assert_eq!(dialer.next_wake(), Some(now + FIRST_RETRY));

        let dial = dialer.due(now + FIRST_RETRY, nobody).expect("due");
        dialer.connected(dial.connection_id(), peer);
        dialer.set_pause(peer, REFUSED_RETRY);
        dialer.disconnected(peer, now);
        assert_eq!(dialer.next_wake(), Some(now + REFUSED_RETRY));
    }

    #[test]
    fn a_node_that_is_connected_by_any_way_is_not_dialled() {
        let now = Instant::now();
        let node = Keypair::from_seed([1; 32]).account();
        let mut dialer = Dialer::default();
        dialer.add(address(1).of_node(node), now);
        assert!(dialer.due(now, |peer| Some(*peer) == peer_id(&node)).is_none());
        assert_eq!(dialer.next_wake(), None);
        dialer.disconnected(peer_id(&node).unwrap(), now);
        assert!(dialer.due(now + FIRST_RETRY, nobody).is_some());
    }

    #[test]
    fn few_targets_are_dialled_at_once_and_those_that_fail_go_last() {
        let now = Instant::now();
        let mut dialer = Dialer::default();
        for port in 0..=DIALS as u16 {
            dialer.add(address(port), now);
        }
        let dials = Vec::from_iter(std::iter::from_fn(|| dialer.due(now, nobody)));
        assert_eq!((dials.len(), dialer.next_wake()), (DIALS, None));
        dialer.failed(dials[0].connection_id(), now);
        let next = dialer.due(now + LAST_RETRY, nobody).expect("due");
        assert_eq!(dialer.failed(next.connection_id(), now), Some(&address(DIALS as u16)));
    }

    #[test]
    fn our_own_address_is_forgotten() {
        let now = Instant::now();
        let mut dialer = Dialer::default();
        dialer.add(address(1), now);
        let dial = dialer.due(now, nobody).expect("due");
        dialer.forget(dial.connection_id());
        assert!(dialer.targets.is_empty());
    }

    #[test]
    fn targets_are_unique_and_bounded() {
        let now = Instant::now();
        let mut dialer = Dialer::default();
        assert!(dialer.add(address(1), now));
        assert!(!dialer.add(address(1), now));
        for port in 2..=DIAL_TARGETS as u16 {
            assert!(dialer.add(address(port), now));
        }
        assert!(!dialer.add(address(u16::MAX), now));
    }

    #[test]
    fn a_retry_resets_the_pauses() {
        let mut now = Instant::now();
        let mut dialer = Dialer::default();
        dialer.add(address(1), now);
        for _ in 0..6 {
            let dial = dialer.due(now, nobody).expect("due");
            dialer.failed(dial.connection_id(), now);
            now = dialer.next_wake().expect("waiting");
        }
        let dial = dialer.due(now, nobody).expect("due");
        dialer.failed(dial.connection_id(), now);
        dialer.retry_now(now);
        let dial = dialer.due(now, nobody).expect("due at once");
        dialer.failed(dial.connection_id(), now);
        assert_eq!(dialer.next_wake(), Some(now + FIRST_RETRY), "the pause was reset");
    }
}
