//! The event queue from the swarm loop to the node. It has three *lanes* with different priorities: agreement, sync and
//! transactions. With a single bounded queue, a flood of transactions could delay votes or crowd them out.
//!
//! Rules:
//! 1. The agreement lane (votes, proposals and connection events) comes first, then sync messages, then transactions.
//!    But after each sync message, up to [`TRANSACTIONS_PER_SYNC`] waiting transactions are delivered before the next
//!    sync message. Otherwise a peer that keeps requesting blocks could starve all transactions.
//! 2. The agreement lane drops nothing. While it is full, the swarm loop does not poll the network, which makes the
//!    sending peers wait.
//! 3. When the other two lanes are full, they drop new messages, and the loop counts the drops. If blocks are dropped,
//!    the node asks for them again, and the sender of a dropped transaction can send it again.
//! 4. A full lane still accepts messages from a peer that is within its *share*. If `n` peers have messages in the
//!    lane, each share is `limit / n`. So one peer cannot shut out the others by flooding the lane. In the worst case,
//!    peers arrive one by one and each fills its share. The lane then exceeds its limit by `limit * (1/2 + 1/3 + …)`,
//!    which stays below `9 * limit`.
//! 5. After this node sends a sync request to a peer, the sync lane accepts one message from that peer (the response)
//!    even if the lane is full.
//!
//! A lane limits both the number of events and their total size, because one message can be a thousand times as long as
//! another.

use crate::shaped_stream::lock;
use libp2p::gossipsub::MessageId;
use std::{
    collections::{HashMap, VecDeque, hash_map::Entry},
    sync::{Arc, Mutex, MutexGuard},
};
use taonet_consensus::{Lane, MAX_MESSAGE_BYTES, Message, NodeId};
use tokio::sync::Notify;

/// An event for the node.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
#[allow(clippy::large_enum_variant, reason = "nearly every event is a message")]
pub enum Event {
    /// A node of this network is connected and can receive broadcasts and direct messages.
    Connected(NodeId),
    /// A node disconnected.
    Disconnected(NodeId),
    /// A message arrived from a peer. With gossip, that peer is not necessarily the author. The message is decoded, but
    /// not verified. A message that gossip would forward has an `id`, and the node must pass this id back when it
    /// reports whether the message is valid.
    Received { from: NodeId, message: Message, id: Option<GossipId> },
    /// A peer of another network was refused. `network` is the name that the peer reported, escaped and shortened.
    Refused { node: NodeId, network: String },
    /// The network is on the branch that the node named. Earlier events that were still waiting are lost, and earlier
    /// messages need no verdict.
    Branch,
    /// A peer's status was dropped, because the peer is on this branch and the node is not.
    OtherBranch { node: NodeId, branch: u32 },
}

/// The id of a message that came by gossip, or of a transaction that a peer sent again. The transactions of a batch
/// share one id, so the node must report their validation results in the order in which the transactions arrived.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GossipId(pub(crate) Option<MessageId>, pub(crate) Lane);

/// The maximum `(events, bytes)` of the agreement, sync and transaction lanes. A lane is full when it reaches either
/// limit.
const LIMITS: [(usize, usize); 3] = [
    // Room for a few proposals and a few rounds of votes. With 128 authorities, a round has 256 votes.
    (2048, 4 * MAX_MESSAGE_BYTES),
    // A node requests blocks from few peers at a time.
    (64, 4 * MAX_MESSAGE_BYTES),
    // About as many transactions as a node executes in a few seconds.
    (8192, 2 * MAX_MESSAGE_BYTES),
];

/// How many waiting transactions the node gets between two sync messages. Verifying this many takes about as long as
/// handling one sync response with blocks.
const TRANSACTIONS_PER_SYNC: usize = 64;

#[derive(Default)]
struct Queue {
    /// For each lane: the events, each with its size.
    lanes: [VecDeque<(Event, usize)>; 3],
    /// For each lane: the total size of its events.
    bytes: [usize; 3],
    /// For each lane: the number and total size of the queued messages from each peer.
    senders: [HashMap<NodeId, (usize, usize)>; 3],
    /// How many transactions go before the next sync message.
    transactions_first: usize,
    /// The peer that has not answered this node's last sync request yet. Its response may enter a full lane.
    asked: Option<NodeId>,
    closed: bool,
}

impl Queue {
    fn is_full(&self, lane: Lane) -> bool {
        let (events, bytes) = LIMITS[lane as usize];
        self.lanes[lane as usize].len() >= events || self.bytes[lane as usize] >= bytes
    }

    /// Whether one more message is within a peer's equal share of the lane's limits.
    fn is_in_share(&self, lane: Lane, from: &NodeId, size: usize) -> bool {
        let senders = &self.senders[lane as usize];
        let (max_events, max_bytes) = LIMITS[lane as usize];
        let (events, bytes) = senders.get(from).copied().unwrap_or_default();
        let peers = senders.len() + usize::from(events == 0);
        events < max_events / peers && bytes + size <= max_bytes / peers
    }

    /// Removes the next event, by priority.
    fn pop(&mut self) -> Option<Event> {
        let order = match self.transactions_first {
            0 => [Lane::Agreement, Lane::Sync, Lane::Transactions],
            _ => [Lane::Agreement, Lane::Transactions, Lane::Sync],
        };
        let lane = order.into_iter().find(|lane| !self.lanes[*lane as usize].is_empty())?;

        self.transactions_first = match lane {
            Lane::Agreement => self.transactions_first,
            Lane::Sync => TRANSACTIONS_PER_SYNC,
            Lane::Transactions => self.transactions_first.saturating_sub(1),
        };

        let (event, size) = self.lanes[lane as usize].pop_front()?;
        self.bytes[lane as usize] -= size;

        // Take the message off its sender's share.
        if let Event::Received { from, .. } = &event
            && let Entry::Occupied(mut sender) = self.senders[lane as usize].entry(*from)
        {
            match *sender.get() {
                (1, _) => sender.remove(),
                (events, bytes) => sender.insert((events - 1, bytes - size)),
            };
        }

        Some(event)
    }
}

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    /// Notified when an event is added or the swarm loop ends.
    filled: Notify,
    /// Notified when the agreement lane has room again or the receiver is dropped.
    drained: Notify,
}

impl Shared {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        lock(&self.queue)
    }

    fn close(&self) {
        self.queue().closed = true;
        self.filled.notify_one();
        self.drained.notify_one();
    }
}

/// Creates an event queue.
pub(crate) fn event_queue() -> (EventSender, Events) {
    let shared = Arc::new(Shared::default());
    (EventSender(shared.clone()), Events(shared))
}

/// Receives the events of the network, by priority. Dropping it ends the network.
pub struct Events(Arc<Shared>);

impl Events {
    /// The next event; `None` after the network has ended and the queue is empty. Cancel safe.
    pub async fn recv(&mut self) -> Option<Event> {
        loop {
            if let Some(event) = self.try_recv() {
                return Some(event);
            }
            if self.0.queue().closed {
                return self.try_recv();
            }
            self.0.filled.notified().await;
        }
    }

    /// The next event, if one is waiting.
    pub fn try_recv(&mut self) -> Option<Event> {
        let mut queue = self.0.queue();
        let was_full = queue.is_full(Lane::Agreement);
        let event = queue.pop();
        if was_full && !queue.is_full(Lane::Agreement) {
            self.0.drained.notify_one();
        }
        event
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        self.0.close();
    }
}

pub(crate) struct EventSender(Arc<Shared>);

impl EventSender {
    /// Adds an event that takes `bytes` of memory. Returns `false` if the lane is full and the event is dropped. The
    /// agreement lane never drops an event. Instead, the loop checks [`EventSender::has_room`] before it polls the
    /// network.
    pub(crate) fn push(&self, lane: Lane, event: Event, bytes: usize) -> bool {
        let mut queue = self.0.queue();
        if let Event::Received { from, .. } = &event
            && lane != Lane::Agreement
        {
            // A full lane drops the message, unless it is within its sender's share or is the expected response.
            if queue.is_full(lane) && !queue.is_in_share(lane, from, bytes) {
                if lane != Lane::Sync || queue.asked != Some(*from) {
                    return false;
                }
                queue.asked = None;
            }

            let (sender_events, sender_bytes) = queue.senders[lane as usize].entry(*from).or_default();
            *sender_events += 1;
            *sender_bytes += bytes;
        }

        queue.lanes[lane as usize].push_back((event, bytes));
        queue.bytes[lane as usize] += bytes;

        drop(queue);
        self.0.filled.notify_one();
        true
    }

    /// Drops all waiting events.
    pub(crate) fn clear(&self) {
        let mut queue = self.0.queue();
        *queue = Queue { closed: queue.closed, ..Queue::default() };
    }

    /// Lets the next sync message from this peer into the lane, even if the lane is full.
    pub(crate) fn expect_response(&self, from: NodeId) {
        self.0.queue().asked = Some(from);
    }

    /// Whether the loop may poll the network.
    pub(crate) fn has_room(&self) -> bool {
        !self.0.queue().is_full(Lane::Agreement)
    }

    /// Waits until a full agreement lane has room again, or the receiver was dropped. Cancel safe.
    pub(crate) async fn drained(&self) {
        self.0.drained.notified().await;
    }

    /// Whether the receiver was dropped.
    pub(crate) fn is_closed(&self) -> bool {
        self.0.queue().closed
    }
}

impl Drop for EventSender {
    fn drop(&mut self) {
        self.0.close();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{blocks, transaction, vote};
    use taonet_consensus::Message;

    fn received(message: Message) -> Event {
        Event::Received { from: NodeId::default(), message, id: None }
    }

    fn lane_of(event: Event) -> Lane {
        let Event::Received { message, .. } = event else { panic!("not a message") };
        message.lane()
    }

    #[tokio::test]
    async fn the_most_urgent_comes_first() {
        let (sender, mut events) = event_queue();
        for message in [transaction(1), blocks(1), vote(1), transaction(2), vote(2)] {
            assert!(sender.push(message.lane(), received(message), 1));
        }
        let mut order = Vec::new();
        while let Some(event) = events.try_recv() {
            order.push(lane_of(event));
        }
        use Lane::{Agreement, Sync, Transactions};
        assert_eq!(order, [Agreement, Agreement, Sync, Transactions, Transactions]);
    }

    #[tokio::test]
    async fn block_requests_do_not_delay_transactions() {
        let (sender, mut events) = event_queue();
        let (count, _) = LIMITS[Lane::Sync as usize];
        for n in 0..count {
            assert!(sender.push(Lane::Sync, received(Message::Fetch(n as u64)), 1));
        }
        for n in 0..2 * TRANSACTIONS_PER_SYNC {
            assert!(sender.push(Lane::Transactions, received(transaction(n as u64)), 1));
        }
        let order: Vec<Lane> = std::iter::from_fn(|| events.try_recv()).map(lane_of).collect();
        let turn = [vec![Lane::Sync], vec![Lane::Transactions; TRANSACTIONS_PER_SYNC]].concat();
        assert_eq!(order, [turn.clone(), turn, vec![Lane::Sync; count - 2]].concat());
    }

    #[tokio::test]
    async fn a_full_transaction_lane_drops_and_never_holds_up_a_vote() {
        let (sender, mut events) = event_queue();
        let (count, _) = LIMITS[Lane::Transactions as usize];
        for n in 0..count {
            assert!(sender.push(Lane::Transactions, received(transaction(n as u64)), 1));
        }
        assert!(!sender.push(Lane::Transactions, received(transaction(0)), 1));
        assert!(sender.has_room());
        assert!(sender.push(Lane::Agreement, received(vote(1)), 1));
        assert_eq!(lane_of(events.recv().await.unwrap()), Lane::Agreement);
    }

    #[test]
    fn a_flood_leaves_other_peers_their_share_of_a_lane() {
        for (lane, size) in [(Lane::Sync, 1), (Lane::Transactions, 1), (Lane::Transactions, 32 << 10)] {
            let (sender, mut events) = event_queue();
            let flood = |peer| {
                let event = Event::Received {
                    from: taonet_chain::AccountId([peer; 32]),
                    message: Message::Fetch(0),
                    id: None,
                };
                (0..10_000).take_while(|_| sender.push(lane, event.clone(), size)).count()
            };
            let all = flood(1);
            assert_eq!([2, 3, 1, 2].map(flood), [all / 2, all / 3, 0, 0]);
            assert!(events.try_recv().is_some());
            assert_eq!(flood(1), 0, "peer 1 is still above its share");
            while events.try_recv().is_some() {}
            assert!(sender.0.queue().senders.iter().all(HashMap::is_empty));
        }
    }

    #[tokio::test]
    async fn a_lane_that_is_full_in_bytes_takes_only_the_awaited_response() {
        let (sender, mut events) = event_queue();
        let (_, bytes) = LIMITS[Lane::Sync as usize];
        assert!(sender.push(Lane::Sync, received(blocks(1)), bytes));
        assert!(!sender.push(Lane::Sync, received(blocks(1)), 1));
        sender.expect_response(NodeId::default());
        assert_eq!([1, 1].map(|bytes| sender.push(Lane::Sync, received(blocks(1)), bytes)), [true, false]);
        assert!(events.try_recv().is_some());
        assert!(sender.push(Lane::Sync, received(blocks(1)), 1));
    }

    #[tokio::test]
    async fn a_full_agreement_lane_loses_nothing_and_asks_to_stop() {
        let (sender, mut events) = event_queue();
        let (count, _) = LIMITS[Lane::Agreement as usize];
        for n in 0..=count {
            assert!(sender.push(Lane::Agreement, received(vote(n as u64)), 1));
        }
        assert!(!sender.has_room());
        assert!(events.recv().await.is_some());
        assert!(events.recv().await.is_some());
        sender.drained().await;
        assert!(sender.has_room());
    }

    #[tokio::test]
    async fn what_is_queued_is_delivered_after_the_end() {
        let (sender, mut events) = event_queue();
        sender.push(Lane::Agreement, received(vote(1)), 1);
        drop(sender);
        assert!(events.recv().await.is_some());
        assert!(events.recv().await.is_none());
    }

    #[tokio::test]
    async fn each_end_of_the_queue_wakes_the_other() {
        let (sender, mut events) = event_queue();
        let reader = tokio::spawn(async move { events.recv().await.is_none() });
        tokio::task::yield_now().await;
        drop(sender);
        assert!(reader.await.unwrap());

        let (sender, events) = event_queue();
        drop(events);
        sender.drained().await;
        assert!(sender.is_closed());
    }
}
