//! The dialer's targets that come from discovery.
//!
//! Rules:
//! 1. A peer has one learned address. At most [`LEARNED_STRANGERS`] of them belong to nodes without a vote, so that new
//!    keys, which cost nothing, cannot crowd out the authorities.
//! 2. An address is *confirmed* once its peer has identified itself as a node of this network. Confirmed addresses are
//!    remembered for the next run.
//! 3. After [`LEARNED_ATTEMPTS`] failed dials in a row, an address is *stale*. It is dropped, unless it is confirmed:
//!    this node may be the one that is offline. It is then dialed rarely, and a new address can replace it.

use super::{Dialer, State, Target};
use crate::{
    Address,
    address::{node_id, peer_id},
    config::{LEARNED_ADDRESSES, LEARNED_ATTEMPTS, LEARNED_STRANGERS},
};
use libp2p::PeerId;
use std::collections::HashSet;
use tokio::{sync::watch, time::Instant};

/// The record of a learned address.
#[derive(Clone, Copy, Debug)]
pub(super) struct Learned {
    is_confirmed: bool,
    /// The dials since its peer last identified itself.
    pub(super) attempts: u32,
}

impl Target {
    pub(super) fn is_out_of_attempts(&self) -> bool {
        self.learned.is_some_and(|learned| learned.attempts >= LEARNED_ATTEMPTS)
    }

    pub(super) fn is_stale(&self) -> bool {
        self.is_out_of_attempts() && matches!(self.state, State::Waiting(_))
    }

    fn is_confirmed(&self) -> bool {
        self.learned.is_some_and(|learned| learned.is_confirmed)
    }
}

impl Dialer {
    /// Turns discovery on.
    pub(crate) fn discover(&mut self, bootnodes: Vec<Address>, remembered: Vec<Address>, now: Instant) {
        for address in &bootnodes {
            self.add(address.clone(), now);
        }
        self.bootnodes = bootnodes;

        for address in remembered.into_iter().take(LEARNED_ADDRESSES) {
            self.add_learned(address, Learned { is_confirmed: true, attempts: 0 }, now);
        }
        self.publish_confirmed();
    }

    /// The address at which this peer is a bootnode.
    pub(crate) fn bootnode_address(&self, peer: &PeerId) -> Option<&Address> {
        let of_peer = self.targets.iter().filter(|target| target.peer == Some(*peer));
        of_peer.map(|target| &target.address).find(|address| self.bootnodes.contains(address))
    }

    /// Whether discovery is on, and this peer has no address that may still work.
    pub(crate) fn wants_address_of(&self, peer: &PeerId) -> bool {
        !self.bootnodes.is_empty()
            && self.targets.iter().all(|target| target.peer != Some(*peer) || target.is_stale())
    }

    /// Adds a wanted address, which names its node, if there is room.
    pub(crate) fn learn(&mut self, address: Address, authorities: &HashSet<PeerId>, now: Instant) {
        let Some(peer) = address.node().as_ref().and_then(peer_id) else { return };
        if self.targets.iter().any(|target| target.address == address) {
            return;
        }
        self.targets.retain(|target| target.peer != Some(peer) || !target.is_stale());

        let has_room = |learned: HashSet<PeerId>| {
            let strangers = learned.difference(authorities).count();
            learned.len() < LEARNED_ADDRESSES
                && (authorities.contains(&peer) || strangers < LEARNED_STRANGERS)
        };
        let is_replaceable = |target: &Target| {
            target.is_stale() && target.peer.is_none_or(|peer| !authorities.contains(&peer))
        };
        while !has_room(self.learned_peers()) {
            let Some(stale) = self.targets.iter().position(is_replaceable) else { return };
            self.targets.remove(stale);
        }

        self.add_learned(address, Learned { is_confirmed: false, attempts: 0 }, now);
    }

    fn add_learned(&mut self, address: Address, learned: Learned, now: Instant) {
        if self.add(address, now)
            && let Some(target) = self.targets.last_mut()
        {
            target.learned = Some(learned);
        }
    }

    /// Records the address that a connected peer has given for itself. It replaces what others have said.
    pub(crate) fn confirm(&mut self, peer: PeerId, address: Address) {
        let target =
            self.targets.iter_mut().find(|target| target.peer == Some(peer) && target.learned.is_some());

        if let (Some(target), Some(node)) = (target, node_id(&peer)) {
            target.address = address.of_node(node);
            target.learned = Some(Learned { is_confirmed: true, attempts: 0 });
            self.publish_confirmed();
        }
    }

    /// Drops the addresses that have never worked.
    pub(super) fn drop_false_addresses(&mut self) {
        self.targets.retain(|target| !target.is_stale() || target.is_confirmed());
    }

    pub(crate) fn learned_peers(&self) -> HashSet<PeerId> {
        self.targets
            .iter()
            .filter(|target| target.learned.is_some())
            .filter_map(|target| target.peer)
            .collect()
    }

    /// Returns a channel with the confirmed addresses.
    pub(crate) fn watch_confirmed(&self) -> watch::Receiver<Vec<Address>> {
        self.confirmed.subscribe()
    }

    fn publish_confirmed(&self) {
        let confirmed = self.targets.iter().filter(|target| target.is_confirmed());
        let addresses = Vec::from_iter(confirmed.map(|target| target.address.clone()));

        if *self.confirmed.borrow() != addresses {
            self.confirmed.send_replace(addresses);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{DIALS, STALE_RETRY};
    use taonet_chain::Keypair;

    fn address(n: u8) -> Address {
        Address::of_host("127.0.0.1", n.into()).of_node(Keypair::from_seed([n; 32]).account())
    }

    fn peer(n: u8) -> PeerId {
        address(n).node().as_ref().and_then(peer_id).expect("a valid key")
    }

    #[test]
    fn strangers_crowd_out_neither_an_authority_nor_a_configured_peer() {
        let now = Instant::now();
        let mut dialer = Dialer::default();
        for n in 1..=200 {
            dialer.learn(address(n), &HashSet::from([peer(200)]), now);
        }
        assert_eq!(dialer.learned_peers().len(), LEARNED_STRANGERS + 1);
        assert!(dialer.learned_peers().contains(&peer(200)));

        assert_eq!(std::iter::from_fn(|| dialer.due(now, |_| false)).count(), DIALS - 1);
        dialer.add(address(201), now);
        assert_eq!(dialer.due(now, |_| false).and_then(|dial| dial.get_peer_id()), Some(peer(201)));
    }

    #[test]
    fn an_address_that_fails_is_kept_only_if_it_has_worked() {
        let mut now = Instant::now();
        let mut dialer = Dialer::default();
        dialer.discover(vec![address(1)], vec![address(2)], now);
        dialer.learn(address(3), &HashSet::new(), now);
        assert!(!dialer.wants_address_of(&peer(2)));

        for _ in 0..LEARNED_ATTEMPTS {
            while let Some(dial) = dialer.due(now, |_| false) {
                dialer.failed(dial.connection_id(), now);
            }
            now += STALE_RETRY;
        }
        assert_eq!(dialer.learned_peers(), HashSet::from([peer(2)]));
        assert!(dialer.wants_address_of(&peer(2)));
    }
}
