//! Puts several transactions into one gossip message, because handling a gossip message takes longer than checking a
//! signature.
//!
//! Rules:
//! 1. The transactions of a batch are delivered and validated one by one. Each result (the *verdict*) counts for or
//!    against the sending peer exactly as if the transaction had come alone. So does each one that a peer sends again.
//! 2. Gossip forwards a batch only if all its transactions were accepted. If only some were accepted, this node
//!    publishes them as a new batch. So an invalid transaction cannot spread by sharing a batch with valid
//!    transactions.
//! 3. Gossip detects duplicate messages, but not the same transaction in two different batches. An attacker can use
//!    this to make honest peers send duplicates. Duplicates count as *useless* messages, and a peer that sends too many
//!    is banned. Authorities must never ban each other, so transactions from an authority never count as useless. An
//!    authority that floods this node still gets only its share of the [queue](crate::queue).

use crate::{
    codec,
    config::{BATCH_BYTES, BATCH_TRANSACTIONS},
    metrics::Violation,
    swarm_loop::SwarmLoop,
};
use libp2p::{
    PeerId,
    gossipsub::{MessageAcceptance, MessageId, TopicHash},
};
use std::{collections::VecDeque, mem};
use taonet_consensus::Lane;

/// A received batch that waits for verdicts. The number of such batches is bounded, because their transactions also
/// wait in the bounded event queue.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    /// Encoded messages, in the order in which the node gets them.
    waiting: VecDeque<Vec<u8>>,
    accepted: Vec<Vec<u8>>,
    /// How many transactions the batch had when it arrived.
    length: usize,
}

impl SwarmLoop {
    /// Publishes encoded transactions in as few messages as the limits allow.
    pub(crate) fn publish_transactions(&mut self, messages: impl IntoIterator<Item = Vec<u8>>) {
        let mut batch = Vec::new();
        let mut bytes = 0;
        let mut messages = messages.into_iter().peekable();

        while let Some(message) = messages.next() {
            self.metrics.sent(Lane::Transactions, message.len());
            bytes += message.len();
            batch.push(message);

            if messages.peek().is_none() || batch.len() == BATCH_TRANSACTIONS || bytes >= BATCH_BYTES {
                self.publish(self.names.transactions.hash(), codec::batch(&mem::take(&mut batch)));
                bytes = 0;
            }
        }
    }

    /// Delivers the transactions of a received batch one by one. Stops at the first that is malformed or dropped.
    pub(crate) fn on_batch(
        &mut self,
        peer: PeerId,
        id: MessageId,
        topic: &TopicHash,
        messages: Vec<Vec<u8>>,
    ) {
        if *topic != self.names.transactions.hash() {
            return self.reject(peer, &id, Violation::WrongTopic);
        }
        if self.batches.contains_key(&id) {
            return self.report(&id, &peer, MessageAcceptance::Ignore);
        }

        let mut batch = Batch { length: messages.len(), ..Batch::default() };
        for bytes in messages {
            let Ok(message) = codec::read_message(&bytes) else {
                self.reject(peer, &id, Violation::BadBytes);
                break;
            };
            if !self.deliver(peer, message, bytes.len(), Some((id.clone(), topic.clone()))) {
                break;
            }
            batch.waiting.push_back(bytes);
        }

        if !batch.waiting.is_empty() {
            self.batches.insert(id, batch);
        }
    }

    /// Whether an ignored gossip message of the kind `lane` counts as a useless message from `peer`. Transactions from
    /// authorities never do.
    pub(crate) fn counts_as_useless(&self, peer: &PeerId, lane: Lane) -> bool {
        lane != Lane::Transactions || !self.swarm.behaviour().admission.authorities.contains(peer)
    }

    /// Records the verdict on the next transaction of a batch. Returns `false` if `id` does not belong to a batch.
    pub(crate) fn judge_batch(&mut self, peer: &PeerId, id: &MessageId, is_accepted: bool) -> bool {
        let Some(batch) = self.batches.get_mut(id) else { return false };
        if let Some(transaction) = batch.waiting.pop_front()
            && is_accepted
        {
            batch.accepted.push(transaction);
        }

        // After the last verdict, forward the whole batch, or else publish only the accepted transactions.
        if batch.waiting.is_empty()
            && let Some(Batch { accepted, length, .. }) = self.batches.remove(id)
        {
            if accepted.len() == length {
                self.report(id, peer, MessageAcceptance::Accept);
            } else {
                self.report(id, peer, MessageAcceptance::Ignore);
                self.publish_transactions(accepted);
            }
        }
        true
    }
}
