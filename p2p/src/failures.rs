//! Tells the operator which peers this node cannot connect to, and why.
//!
//! Rules:
//! 1. An address is reported when it has failed for [`REPORT_AFTER`], or at once if the cause is certain. A learned
//!    address is reported at the latest when it becomes stale.
//! 2. The log has each cause once per address, until the peer has connected again. The health check has the last one.
//! 3. A learned address is reported only if it is an authority's, because other nodes come and go.
//! 4. A refused peer that this node does not dial appears only in the log, once per reason.

use crate::{
    address::node_id,
    config::{DIAL_TARGETS, LOGGED_REFUSALS, REPORT_AFTER},
    dial_error::Cause,
    dialer::Dialed,
};
use borsh::{BorshDeserialize, BorshSerialize};
use libp2p::{Multiaddr, PeerId, swarm::ListenError};
use std::{
    collections::{HashSet, VecDeque},
    error::Error,
    mem::{Discriminant, discriminant},
};
use taonet_consensus::NodeId;
use tokio::{sync::watch, time::Instant};

/// An address to which a node cannot connect.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct DialFailure {
    /// The address, without a peer id.
    pub address: String,
    /// The node that is expected there, if it is known.
    pub node: Option<NodeId>,
    /// Why the last dial has failed.
    pub cause: String,
    /// What to do.
    pub hint: String,
}

/// A target that has failed since its peer was last connected.
struct Failing {
    target: Dialed,
    since: Instant,
    /// `None` until the failure is reported.
    cause: Option<Cause>,
    logged: HashSet<Discriminant<Cause>>,
}

impl Failing {
    /// Peers can name ever new addresses for a node, so these all count as one.
    fn is_about(&self, target: &Dialed) -> bool {
        self.target.address == target.address
            || (self.target.is_learned && target.is_learned && self.target.peer == target.peer)
    }

    fn report(&self) -> Option<DialFailure> {
        let cause = self.cause.as_ref()?;
        let mut hint = cause.hint().to_owned();
        if self.target.is_learned {
            hint += ". If that node uses port forwarding, set p2p.external_address in its node.toml";
        }

        Some(DialFailure {
            address: self.target.address.multiaddr().to_string(),
            node: self.target.peer.as_ref().and_then(node_id),
            cause: cause.to_string(),
            hint,
        })
    }
}

#[derive(Default)]
pub(crate) struct Failures {
    failing: Vec<Failing>,
    authorities: HashSet<PeerId>,
    /// The refusals that the log has, oldest first. The peer is `None` if the reason does not depend on it.
    refusals: VecDeque<(Option<PeerId>, String)>,
    reports: watch::Sender<Vec<DialFailure>>,
}

impl Failures {
    pub(crate) fn watch(&self) -> watch::Receiver<Vec<DialFailure>> {
        self.reports.subscribe()
    }

    /// Records a failure, and returns it if it must be logged.
    fn add(&mut self, target: Dialed, cause: &Cause, now: Instant) -> Option<DialFailure> {
        let is_known = self.failing.iter().any(|failing| failing.is_about(&target));
        if !is_known && self.failing.len() < DIAL_TARGETS {
            self.failing.push(Failing {
                target: target.clone(),
                since: now,
                cause: None,
                logged: HashSet::new(),
            });
        }

        let failing = self.failing.iter_mut().find(|failing| failing.is_about(&target))?;
        failing.target = target;
        if !cause.is_certain() && !failing.target.is_last_attempt && now < failing.since + REPORT_AFTER {
            return None;
        }

        failing.cause = Some(cause.clone());
        let is_new = failing.logged.insert(discriminant(cause));
        let report = failing.report();
        self.publish();

        report.filter(|_| is_new)
    }

    /// Forgets the learned addresses of nodes that have lost their seats.
    pub(crate) fn set_authorities(&mut self, authorities: &HashSet<PeerId>) {
        self.authorities.clone_from(authorities);
        self.failing.retain(|failing| matters(&failing.target, authorities));
        self.publish();
    }

    /// Forgets the failures of a connected peer, which is at these targets.
    pub(crate) fn clear(&mut self, peer: PeerId, targets: &[Dialed]) {
        self.refusals.retain(|(refused, _)| *refused != Some(peer));
        self.failing.retain(|failing| {
            failing.target.peer != Some(peer) && !targets.iter().any(|target| failing.is_about(target))
        });
        self.publish();
    }

    fn publish(&self) {
        self.reports.send_replace(self.failing.iter().filter_map(Failing::report).collect());
    }

    fn log_refusal(&mut self, peer: Option<PeerId>, address: &Multiaddr, reason: String) {
        let refusal = (peer, reason);
        if self.refusals.contains(&refusal) {
            return;
        }

        let node = peer.as_ref().and_then(node_id).map(tracing::field::display);
        tracing::warn!(%address, node, "peer refused: {}", refusal.1);

        if self.refusals.len() >= LOGGED_REFUSALS {
            self.refusals.pop_front();
        }
        self.refusals.push_back(refusal);
    }

    /// Logs why this node has turned a peer away. Anybody can fail a handshake, so that alone is no warning.
    pub(crate) fn on_listen_error(&mut self, from: &Multiaddr, error: &ListenError) {
        tracing::debug!(%from, %error, "incoming connection failed");

        let reason = match error {
            ListenError::Denied { cause } => cause.source().map(ToString::to_string),
            ListenError::Transport(error) if Cause::of_transport(error) == Cause::OtherCopy => {
                Some(Cause::OtherCopy.to_string())
            }
            _ => None,
        };
        if let Some(reason) = reason {
            self.log_refusal(None, from, reason);
        }
    }

    /// Records that this node refuses a peer after the handshake. The peer is at `targets`, if this node dials it.
    pub(crate) fn refused(&mut self, peer: PeerId, address: &Multiaddr, targets: Vec<Dialed>, cause: &Cause) {
        for target in targets {
            self.failed(target, cause);
        }

        let is_reported =
            |failing: &Failing| failing.target.peer == Some(peer) && failing.cause.as_ref() == Some(cause);
        if !self.failing.iter().any(is_reported) {
            self.log_refusal(Some(peer), address, cause.to_string());
        }
    }

    /// Records that a target could not be connected, and logs that if it is new.
    pub(crate) fn failed(&mut self, target: Dialed, cause: &Cause) {
        if !matters(&target, &self.authorities) {
            return;
        }
        let Some(DialFailure { address, hint, .. }) = self.add(target, cause, Instant::now()) else { return };

        match cause {
            // Nodes often share one list of addresses, and faults are injected on purpose.
            Cause::OwnKey | Cause::LinkClosed => tracing::info!("not connecting to {address}: {cause}"),
            _ => tracing::warn!("cannot connect to {address}: {cause}; {hint}"),
        }
    }
}

/// Rule 3.
fn matters(target: &Dialed, authorities: &HashSet<PeerId>) -> bool {
    !target.is_learned || target.peer.is_some_and(|peer| authorities.contains(&peer))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Address;

    fn target(port: u16, peer: PeerId, is_learned: bool) -> Dialed {
        Dialed {
            address: Address::of_host("127.0.0.1", port),
            peer: Some(peer),
            is_learned,
            is_last_attempt: false,
        }
    }

    #[test]
    fn a_lasting_cause_is_logged_once_until_the_peer_connects() {
        let peer = PeerId::random();
        let start = Instant::now();
        let later = start + REPORT_AFTER;
        let mut failures = Failures::default();

        for _ in 0..2 {
            for (cause, now, is_logged) in [
                (Cause::PortClosed, start, false),
                (Cause::OtherCopy, start, true),
                (Cause::PortClosed, later, true),
                (Cause::OtherCopy, later, false),
                (Cause::PortClosed, later, false),
            ] {
                assert_eq!(failures.add(target(1, peer, false), &cause, now).is_some(), is_logged, "{cause}");
            }
            assert_eq!(failures.watch().borrow()[0].cause, "nothing is listening on that port");

            failures.clear(peer, &[]);
            assert!(failures.watch().borrow().is_empty());
        }
    }

    #[test]
    fn the_learned_addresses_of_an_authority_are_one_failure_that_ends_with_its_seat() {
        let peer = PeerId::random();
        let mut failures = Failures::default();

        let logged = (1..9)
            .filter_map(|port| failures.add(target(port, peer, true), &Cause::OtherCopy, Instant::now()));
        assert_eq!(logged.count(), 1);

        failures.set_authorities(&HashSet::from([peer]));
        assert_eq!(failures.watch().borrow().len(), 1);
        failures.set_authorities(&HashSet::new());
        assert!(failures.watch().borrow().is_empty());
    }
}
