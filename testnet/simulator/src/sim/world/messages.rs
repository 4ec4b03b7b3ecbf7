//! Carries out the actions of nodes: sends messages, sets timers, and reports to the checks.

use super::{
    super::{byzantine::Context, checks::Violation, trace},
    Event, Packet, World,
};
use std::sync::Arc;
use taonet_chain::{AccountId, Head, Header};
use taonet_consensus::{Committed, Message, Misbehavior, Outgoing, Verdict};

impl World {
    /// Carries out the actions of a node after one step. `height` is the last one that it had decided before.
    pub(super) fn apply(
        &mut self,
        node: usize,
        mut height: u64,
        out: Vec<Outgoing>,
    ) -> Result<(), Violation> {
        let is_signed =
            |o: &Outgoing| matches!(o, Outgoing::Broadcast(Message::Vote(_) | Message::Proposal(_)));
        let at_risk = self.replica(node).is_some_and(|replica| replica.store().at_risk() > 0);
        if at_risk && out.iter().any(is_signed) {
            return Err(Violation::NotDurable { node });
        }
        for outgoing in out {
            match outgoing {
                Outgoing::Broadcast(message) => self.send(node, None, message)?,
                Outgoing::Send { to, message } => self.send(node, Some(to), message)?,
                Outgoing::WakeAt { at, timer } => {
                    let at = self.nodes[node].real_time(at).max(self.now);
                    let restarts = self.nodes[node].restarts;
                    self.schedule(at, node, Event::Wake { restarts, timer });
                }
                Outgoing::Committed(committed) => {
                    self.committed(node, height, committed)?;
                    height += 1;
                }
                Outgoing::Restored(restored) => {
                    self.checks.restored(node, &restored)?;
                    height = restored.height;
                    self.digest_event(node, height);
                }
                Outgoing::Refused { reason, .. } => self.nodes[node].refused.push(reason),
                Outgoing::Verdict { from, verdict: Verdict::Reject(misbehavior) }
                | Outgoing::Penalty { peer: from, misbehavior } => self.accused(node, from, misbehavior)?,
                Outgoing::Halted { height, reason } => {
                    return Err(Violation::Halted { node, height, reason });
                }
                Outgoing::Verdict { .. } | Outgoing::InvalidProposal { .. } => {}
            }
        }
        let Some(replica) = self.nodes[node].replica() else { return Ok(()) };
        self.checks.conservation.check(replica.head().height, replica.store())
    }

    fn committed(&mut self, node: usize, parent: u64, committed: Arc<Committed>) -> Result<(), Violation> {
        let Committed { block, id, authorities, .. } = &*committed;
        let Header { height, timestamp_ms, state_root, .. } = block.block.header;
        if height != parent + 1 {
            return Err(Violation::Order { node, expected: parent + 1, found: height });
        }
        let head = Head { height, id: *id, timestamp_ms, state_root, authorities: authorities.clone() };
        self.checks.decided(node, block, head)?;
        self.digest_event(node, id.0.first_chunk().map_or(0, |first| u64::from_le_bytes(*first)));
        self.record(node, trace::Event::Decided { round: block.certificate.round, value: *id });
        self.nodes[node].last = Some(committed);
        Ok(())
    }

    /// Honest nodes accuse only Byzantine ones. A twin gets answers to requests of the other node with its key, so its
    /// accusations do not count.
    fn accused(
        &mut self,
        node: usize,
        accused: AccountId,
        misbehavior: Misbehavior,
    ) -> Result<(), Violation> {
        if !self.is_honest(node) {
            return Ok(());
        }
        let peer = self.nodes.iter().position(|node| node.id == accused).unwrap_or(usize::MAX);
        if !self.checks.accountability.guilty.contains(&accused) {
            return Err(Violation::Accused { node, peer, misbehavior });
        }
        self.nodes[peer].blamed.insert(misbehavior);
        Ok(())
    }

    /// Sends a message to the node with the key `to`, and to its twin; or to all nodes, as gossip if the network has
    /// it.
    fn send(&mut self, from: usize, to: Option<AccountId>, message: Message) -> Result<(), Violation> {
        if self.nodes[from].filter.is_none() {
            self.checks.accountability.sent(from, &message)?;
        }
        let mut packet = Packet { message: Arc::new(message), gossip: None };
        if to.is_none() && self.options.gossip {
            self.gossiped += 1;
            self.nodes[from].sees(self.gossiped);
            packet.gossip = Some(self.gossiped);
        }
        for receiver in 0..self.nodes.len() {
            if to.is_none_or(|id| self.nodes[receiver].id == id) {
                self.send_to(from, receiver, &packet)?;
            }
        }
        Ok(())
    }

    /// Forwards a gossip message that `node` accepted to all nodes that have not seen it.
    pub(super) fn forward(&mut self, node: usize, from: usize, packet: &Packet) -> Result<(), Violation> {
        for receiver in (0..self.nodes.len()).filter(|receiver| *receiver != from) {
            if !packet.gossip.is_some_and(|gossip| self.nodes[receiver].seen.contains(&gossip)) {
                self.send_to(node, receiver, packet)?;
            }
        }
        Ok(())
    }

    /// Sends a message from one node to another, if they are connected, through the filter of a Byzantine sender.
    fn send_to(&mut self, from: usize, to: usize, packet: &Packet) -> Result<(), Violation> {
        if !self.hears(from, to) || !self.is_up(to) {
            return Ok(());
        }
        let node = &mut self.nodes[from];
        let Some(filter) = &mut node.filter else {
            self.transmit(from, to, packet);
            return Ok(());
        };
        let mut context = Context { key: &node.key, network: &self.network, random: &mut self.random };
        for message in filter.filter(&packet.message, to, &mut context) {
            self.checks.accountability.sent(from, &message)?;
            // A changed message is new to all nodes.
            let gossip = packet.gossip.filter(|_| message == *packet.message);
            self.transmit(from, to, &Packet { message: Arc::new(message), gossip });
        }
        Ok(())
    }

    fn transmit(&mut self, from: usize, to: usize, packet: &Packet) {
        for at in self.links.get(from, to).arrivals(self.now, &mut self.random) {
            self.schedule(at, to, Event::Deliver { from, packet: packet.clone() });
        }
    }
}
