//! Keeps the branches of a development network apart, so that a revert to a checkpoint closes no connection.
//!
//! Rules:
//! 1. After [`Command::Branch`](crate::Command::Branch), every gossip payload and every direct message begins with
//!    [`TAG`] and the number of the branch. So a transaction that is sent again after a revert is no duplicate for
//!    gossip. On branch 0 there is no such prefix.
//! 2. A message of another branch is dropped. It is no violation, because nodes do not revert at the same moment. It
//!    counts as useless, unless an authority sent it.
//! 3. A status of another branch is reported, because the node may have missed a revert or lost its database.

use crate::{Event, messages::BodyCache, metrics::Violation, swarm_loop::SwarmLoop};
use libp2p::PeerId;
use taonet_consensus::{Lane, Message};
use tokio::time::Instant;

/// The first byte of the prefix. No payload and no message begins with it.
const TAG: u8 = 0xb7;
/// The length of the prefix: the tag and a `u32`.
pub(crate) const PREFIX_BYTES: usize = 5;
/// A longer message is no status, and is not worth decoding.
const MAX_STATUS_BYTES: usize = 128;

impl SwarmLoop {
    /// Moves to another branch, and forgets the messages of the old one.
    pub(crate) fn begin_branch(&mut self, branch: u32) {
        self.branch = branch;
        self.bodies = BodyCache::default();
        self.batches.clear();

        // Give up the fetches of announced messages, which belong to the old branch.
        for (_, pending) in self.pending.extract_if(|_, pending| pending.fetch.is_some()) {
            self.peers.release(&pending.peer, pending.bytes);
        }

        self.events.clear();
        self.events.push(Lane::Agreement, Event::Branch, 0);
    }

    /// Puts the prefix that names our branch in front of outgoing bytes. Branch 0 has no prefix.
    pub(crate) fn with_branch(&self, bytes: Vec<u8>) -> Vec<u8> {
        match self.branch {
            0 => bytes,
            branch => [[TAG].as_slice(), &branch.to_le_bytes(), &bytes].concat(),
        }
    }

    /// Received bytes without their prefix; `None` if they belong to another branch.
    pub(crate) fn of_our_branch<'a>(&mut self, peer: PeerId, bytes: &'a [u8]) -> Option<&'a [u8]> {
        let (branch, rest) = split(bytes);
        if branch == self.branch {
            return Some(rest);
        }

        let is_authority = self.swarm.behaviour().admission.authorities.contains(&peer);
        if !is_authority && self.peers.add_useless(&peer, 1, Instant::now()) {
            self.add_violation(peer, Violation::Useless);
        }
        None
    }

    /// Tells the node if these bytes are the status of a peer on another branch.
    pub(crate) fn report_other_branch(&self, peer: &PeerId, bytes: &[u8]) {
        let (branch, message) = split(bytes);
        if branch == self.branch || message.len() > MAX_STATUS_BYTES {
            return;
        }

        if let Ok(Message::Status(_)) = Message::decode(message)
            && let Some(node) = self.peers.node(peer)
        {
            self.events.push(Lane::Agreement, Event::OtherBranch { node, branch }, 0);
        }
    }
}

/// The branch of received bytes, and the bytes without their prefix.
fn split(bytes: &[u8]) -> (u32, &[u8]) {
    match bytes.split_first_chunk::<PREFIX_BYTES>() {
        Some(([TAG, number @ ..], rest)) => (u32::from_le_bytes(*number), rest),
        _ => (0, bytes),
    }
}

#[cfg(test)]
mod tests {
    use crate::{
        Command, Event,
        tests::{Node, blocks, line, transaction},
    };
    use taonet_consensus::Acceptance;

    async fn begin(node: &mut Node, branch: u32) {
        node.tell(Command::Branch(branch)).await;
        while !matches!(node.event().await, Event::Branch) {}
    }

    #[tokio::test]
    async fn only_the_messages_of_the_own_branch_arrive_and_a_repeated_one_is_new_there() {
        let mut nodes = line(2).await;
        let to = nodes[1].id;
        nodes[0].broadcast(&transaction(1)).await;
        nodes[1].expect(&transaction(1), Acceptance::Accept).await;
        begin(&mut nodes[1], 1).await;
        nodes[0].broadcast(&transaction(2)).await;
        begin(&mut nodes[0], 1).await;
        nodes[0].broadcast(&transaction(1)).await;
        nodes[1].expect(&transaction(1), Acceptance::Accept).await;
        nodes[0].tell(Command::Send { to, message: blocks(1) }).await;
        let Event::Received { message, .. } = nodes[1].event().await else { panic!("a connection changed") };
        assert_eq!(message, blocks(1));
    }
}
