//! The connected peers: which of them belong to this network, their violations, and bans.
//!
//! Rules:
//! 1. A peer is *admitted* once it uses one of our protocols. The protocol names are specific to this network, so only
//!    a member of this network uses them. Only admitted peers count as connected. A peer that is not admitted within
//!    [`HANDSHAKE_TIME`] is refused.
//! 2. Violations are counted. The count drops by one for each [`FORGIVE_AFTER`] without a new violation. A peer whose
//!    count reaches [`VIOLATIONS`] is banned for [`BAN_TIME`]. Reconnecting does not reset the peer's [`Reputation`].
//!    An invalid message counts even if the peer has disconnected by the time it is validated.
//! 3. A *useless* message is valid but not needed, such as a late vote. One such message is not a violation, but too
//!    many in a short time count as one violation ([`Limits::useless`]).
//! 4. The direct messages that are queued for each peer are limited, so that a peer that stops reading cannot exhaust
//!    this node's memory.
//!
//! This is only bookkeeping. The swarm loop reports what happens, and acts on the results: it disconnects the peers
//! that `overdue` returns, and blocks and unblocks peers in libp2p after `ban` and `unban`. A peer goes through
//! `opened`, then `admit` or `refuse`, and `closed`. A `PeerId` is libp2p's name for the same key that consensus calls
//! a `NodeId`.

use crate::{address::peer_id, config::*};
use libp2p::{PeerId, gossipsub::TopicHash, request_response::OutboundRequestId};
use std::collections::{HashMap, HashSet, VecDeque};
use taonet_consensus::NodeId;
use tokio::time::Instant;

#[derive(Debug)]
struct Peer {
    node: NodeId,
    admitted: bool,
    topics: HashSet<TopicHash>,
    /// The time at which the peer is disconnected, unless it is admitted before then.
    deadline: Option<Instant>,
    refused: bool,
    /// The requests with messages that help a node that was away (`Message::is_for_healing`). The swarm loop removes
    /// the finished ones when it counts them.
    healing: Vec<OutboundRequestId>,
    reputation: Reputation,
    /// The number of direct requests to this peer that have no response yet.
    waiting: usize,
    /// Their total length.
    waiting_bytes: usize,
}

/// The misbehavior of a peer.
#[derive(Clone, Copy, Debug)]
struct Reputation {
    violations: u32,
    last_violation: Instant,
    /// Useless messages that are not forgiven yet.
    useless: u32,
    last_useless: Instant,
}

impl Reputation {
    fn clean(now: Instant) -> Reputation {
        Reputation { violations: 0, last_violation: now, useless: 0, last_useless: now }
    }
}

/// A peer whose deadline has passed, and which must be disconnected.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Overdue {
    pub(crate) peer: PeerId,
    pub(crate) node: NodeId,
    /// Whether it was refused. Otherwise it has not used any of our protocols in time.
    pub(crate) is_refused: bool,
}

/// The connected, former and banned peers.
#[derive(Debug)]
pub(crate) struct Peers {
    connected: HashMap<PeerId, Peer>,
    /// The reputations of the last [`FORMER_PEERS`] peers that disconnected, oldest first.
    former: VecDeque<(PeerId, Reputation)>,
    /// The banned peers with the end of their ban, oldest first.
    bans: VecDeque<(PeerId, Instant)>,
    /// The limit on useless messages ([`Limits::useless`]).
    useless: u32,
}

impl Peers {
    pub(crate) fn new(limits: &Limits) -> Peers {
        Peers {
            connected: HashMap::new(),
            former: VecDeque::new(),
            bans: VecDeque::new(),
            useless: limits.useless,
        }
    }

    /// Adds a peer after the first connection to it.
    pub(crate) fn opened(&mut self, id: PeerId, node: NodeId, now: Instant) {
        // A peer that reconnects keeps its reputation.
        let known = self.former.iter().position(|(former, _)| *former == id);
        let reputation = known.and_then(|known| self.former.remove(known)).map(|(_, reputation)| reputation);

        self.connected.entry(id).or_insert(Peer {
            node,
            admitted: false,
            topics: HashSet::new(),
            deadline: Some(now + HANDSHAKE_TIME),
            refused: false,
            healing: Vec::new(),
            reputation: reputation.unwrap_or_else(|| Reputation::clean(now)),
            waiting: 0,
            waiting_bytes: 0,
        });
    }

    /// Removes a peer after its last connection closed. Returns its node id if the peer was admitted.
    pub(crate) fn closed(&mut self, id: &PeerId) -> Option<NodeId> {
        let peer = self.connected.remove(id)?;

        if self.former.len() >= FORMER_PEERS {
            self.former.pop_front();
        }
        self.former.push_back((*id, peer.reputation));

        peer.admitted.then_some(peer.node)
    }

    /// The peer id of a node. Computing it costs a tenth of a signature check, so connected peers are searched first.
    pub(crate) fn id_of(&self, node: &NodeId) -> Option<PeerId> {
        let known = self.connected.iter().find(|(_, peer)| peer.node == *node);
        known.map(|(id, _)| *id).or_else(|| peer_id(node))
    }

    /// The reputation of a connected or former peer.
    fn reputation(&mut self, id: &PeerId) -> Option<&mut Reputation> {
        match self.connected.get_mut(id) {
            Some(peer) => Some(&mut peer.reputation),
            None => self.former.iter_mut().find(|(former, _)| former == id).map(|(_, reputation)| reputation),
        }
    }

    /// Admits a peer that used one of our protocols. Returns its node id, or `None` if the peer was already admitted or
    /// refused.
    pub(crate) fn admit(&mut self, id: &PeerId) -> Option<NodeId> {
        let peer = self.connected.get_mut(id).filter(|peer| !peer.admitted && !peer.refused)?;
        peer.admitted = true;
        peer.deadline = None;
        Some(peer.node)
    }

    /// The requests with messages for healing that were sent to a peer.
    pub(crate) fn healing(&mut self, id: &PeerId) -> Option<&mut Vec<OutboundRequestId>> {
        self.connected.get_mut(id).map(|peer| &mut peer.healing)
    }

    /// Adds a subscription. Returns whether the peer is now subscribed to both topics, so that broadcasts reach it.
    pub(crate) fn subscribed(&mut self, id: &PeerId, topic: TopicHash) -> bool {
        let Some(peer) = self.connected.get_mut(id) else { return false };
        peer.topics.insert(topic);
        peer.topics.len() == 2
    }

    /// Marks a peer of another network, to be disconnected after [`REFUSAL_GRACE`]. Returns its node id, or `None` if
    /// the peer was already refused.
    pub(crate) fn refuse(&mut self, id: &PeerId, now: Instant) -> Option<NodeId> {
        let peer = self.connected.get_mut(id).filter(|peer| !peer.refused)?;
        peer.refused = true;
        peer.deadline = Some(now + REFUSAL_GRACE);
        Some(peer.node)
    }

    /// Counts a violation. Returns whether the peer must be banned.
    pub(crate) fn add_violation(&mut self, id: &PeerId, now: Instant) -> bool {
        let Some(reputation) = self.reputation(id) else { return false };

        let forgiven = (now - reputation.last_violation).as_secs() / FORGIVE_AFTER.as_secs();
        let left = reputation.violations.saturating_sub(u32::try_from(forgiven).unwrap_or(u32::MAX));
        reputation.violations = left + 1;
        reputation.last_violation = now;
        reputation.violations >= VIOLATIONS
    }

    /// Counts useless messages. If the count exceeds the limit, resets the count and returns `true`.
    pub(crate) fn add_useless(&mut self, id: &PeerId, messages: u32, now: Instant) -> bool {
        let limit = self.useless;
        let Some(reputation) = self.reputation(id) else { return false };

        // A quarter of the limit is forgiven each second.
        let per_second = f64::from(limit) / 4.0;
        let forgiven = ((now - reputation.last_useless).as_secs_f64() * per_second) as u32;
        if forgiven > 0 {
            reputation.useless = reputation.useless.saturating_sub(forgiven);
            reputation.last_useless = now;
        }

        reputation.useless = reputation.useless.saturating_add(messages);
        let too_many = reputation.useless > limit;
        if too_many {
            reputation.useless = 0;
        }
        too_many
    }

    /// Bans a peer and resets its reputation. If the ban list is full, lifts the oldest ban and returns that peer.
    pub(crate) fn ban(&mut self, id: PeerId, now: Instant) -> Option<PeerId> {
        if let Some(reputation) = self.reputation(&id) {
            *reputation = Reputation::clean(now);
        }

        let oldest = if self.bans.len() >= BANS { self.bans.pop_front() } else { None };
        self.bans.push_back((id, now + BAN_TIME));
        oldest.map(|(id, _)| id)
    }

    /// Whether a peer is banned. A banned peer may still have a connection that is being closed.
    pub(crate) fn is_banned(&self, id: &PeerId) -> bool {
        self.bans.iter().any(|(banned, _)| banned == id)
    }

    /// Removes one expired ban, and returns its peer.
    pub(crate) fn unban(&mut self, now: Instant) -> Option<PeerId> {
        let over = self.bans.front().is_some_and(|(_, until)| *until <= now);
        if over { self.bans.pop_front().map(|(id, _)| id) } else { None }
    }

    /// Returns one peer whose deadline has passed, and clears that deadline.
    pub(crate) fn overdue(&mut self, now: Instant) -> Option<Overdue> {
        let mut peers = self.connected.iter_mut();
        let (id, peer) = peers.find(|(_, peer)| peer.deadline.is_some_and(|deadline| deadline <= now))?;
        peer.deadline = None;
        Some(Overdue { peer: *id, node: peer.node, is_refused: peer.refused })
    }

    /// The earliest time at which a peer's deadline passes or a ban ends.
    pub(crate) fn next_wake(&self) -> Option<Instant> {
        let deadlines = self.connected.values().filter_map(|peer| peer.deadline);
        deadlines.chain(self.bans.front().map(|(_, until)| *until)).min()
    }

    /// Reserves room for a direct message in the send queue to a peer. Returns `false` if the queue is full.
    pub(crate) fn reserve(&mut self, id: &PeerId, bytes: usize) -> bool {
        let Some(peer) = self.connected.get_mut(id) else { return false };
        let fits = peer.waiting < DIRECT_WAITING && peer.waiting_bytes + bytes <= DIRECT_WAITING_BYTES;
        if fits {
            peer.waiting += 1;
            peer.waiting_bytes += bytes;
        }
        fits
    }

    /// The number of direct requests that a peer has not answered yet.
    pub(crate) fn waiting(&self, id: &PeerId) -> usize {
        self.connected.get(id).map_or(0, |peer| peer.waiting)
    }

    /// Releases the room that [`Peers::reserve`] took. The subtraction saturates, because a reconnection resets the
    /// counts to zero.
    pub(crate) fn release(&mut self, id: &PeerId, bytes: usize) {
        if let Some(peer) = self.connected.get_mut(id) {
            peer.waiting = peer.waiting.saturating_sub(1);
            peer.waiting_bytes = peer.waiting_bytes.saturating_sub(bytes);
        }
    }

    pub(crate) fn node(&self, id: &PeerId) -> Option<NodeId> {
        self.connected.get(id).map(|peer| peer.node)
    }

    /// Whether a peer is connected, and was not refused.
    pub(crate) fn is_welcome(&self, id: &PeerId) -> bool {
        self.connected.get(id).is_some_and(|peer| !peer.refused)
    }

    /// Whether this node still waits for a peer to show that it belongs to the network.
    pub(crate) fn is_awaited(&self, id: &PeerId) -> bool {
        self.connected.get(id).is_some_and(|peer| !peer.refused && peer.deadline.is_some())
    }

    pub(crate) fn is_admitted(&self, id: &PeerId) -> bool {
        self.connected.get(id).is_some_and(|peer| peer.admitted)
    }

    /// The admitted nodes, sorted.
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        let mut nodes: Vec<_> =
            self.connected.values().filter(|peer| peer.admitted).map(|peer| peer.node).collect();
        nodes.sort_unstable();
        nodes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn peer() -> (PeerId, NodeId) {
        (PeerId::random(), NodeId::default())
    }

    fn with_peer(now: Instant) -> (Peers, PeerId) {
        let (id, node) = peer();
        let mut peers = Peers::new(&Limits::default());
        peers.opened(id, node, now);
        (peers, id)
    }

    #[test]
    fn a_peer_counts_once_it_used_our_protocols() {
        let now = Instant::now();
        let (mut peers, id) = with_peer(now);
        assert!(!peers.is_admitted(&id) && peers.nodes().is_empty());
        assert!(!peers.subscribed(&id, TopicHash::from_raw("a")));
        assert!(!peers.subscribed(&id, TopicHash::from_raw("a")));
        assert!(peers.subscribed(&id, TopicHash::from_raw("b")));
        assert_eq!(peers.admit(&id), Some(NodeId::default()));
        assert_eq!(peers.admit(&id), None, "a peer is admitted only once");
        assert_eq!(peers.nodes(), [NodeId::default()]);
        assert_eq!(peers.next_wake(), None);
        assert_eq!(peers.closed(&id), Some(NodeId::default()));
        assert_eq!(peers.closed(&id), None);
    }

    #[test]
    fn a_silent_peer_is_overdue_after_the_handshake_time() {
        let now = Instant::now();
        let (mut peers, id) = with_peer(now);
        assert_eq!(peers.next_wake(), Some(now + HANDSHAKE_TIME));
        assert_eq!(peers.overdue(now), None);
        assert_eq!(
            peers.overdue(now + HANDSHAKE_TIME),
            Some(Overdue { peer: id, node: NodeId::default(), is_refused: false })
        );
        assert_eq!(peers.overdue(now + HANDSHAKE_TIME), None, "an overdue peer is reported only once");
        assert_eq!(peers.closed(&id), None, "the peer was never admitted");
    }

    #[test]
    fn a_refused_peer_goes_after_the_grace_and_is_never_admitted() {
        let now = Instant::now();
        let (mut peers, id) = with_peer(now);
        assert_eq!(peers.refuse(&id, now), Some(NodeId::default()));
        assert_eq!(peers.refuse(&id, now), None, "a refusal is reported only once");
        assert_eq!(peers.admit(&id), None);
        assert_eq!(
            peers.overdue(now + REFUSAL_GRACE),
            Some(Overdue { peer: id, node: NodeId::default(), is_refused: true })
        );
    }

    #[test]
    fn violations_add_up_and_are_forgiven_with_time() {
        let now = Instant::now();
        let (mut peers, id) = with_peer(now);
        for _ in 1..VIOLATIONS {
            assert!(!peers.add_violation(&id, now));
        }
        let later = now + FORGIVE_AFTER * 2;
        assert!(!peers.add_violation(&id, later), "two violations were forgiven");
        assert!(!peers.add_violation(&id, later));
        assert!(peers.add_violation(&id, later));
        assert!(!peers.add_violation(&PeerId::random(), now), "an unknown peer has no record");
    }

    #[test]
    fn reconnecting_does_not_clear_violations() {
        let now = Instant::now();
        let (mut peers, id) = with_peer(now);
        for _ in 2..VIOLATIONS {
            assert!(!peers.add_violation(&id, now));
            peers.closed(&id);
            peers.opened(id, NodeId::default(), now);
        }
        peers.closed(&id);
        assert!(!peers.add_violation(&id, now), "the peer is still one violation short of a ban");
        peers.opened(id, NodeId::default(), now);
        assert!(peers.add_violation(&id, now));
        peers.ban(id, now);
        assert!(!peers.add_violation(&id, now), "a ban clears the earlier violations");
        // The number of remembered peers is limited.
        peers.closed(&id);
        for _ in 0..FORMER_PEERS {
            let (other, node) = peer();
            peers.opened(other, node, now);
            peers.closed(&other);
        }
        assert_eq!(peers.former.len(), FORMER_PEERS);
        assert!(peers.reputation(&id).is_none());
    }

    #[test]
    fn bans_end_in_order_and_their_number_is_bounded() {
        let now = Instant::now();
        let mut peers = Peers::new(&Limits::default());
        let ids: Vec<_> = (0..=BANS).map(|_| PeerId::random()).collect();
        for id in &ids[..BANS] {
            assert_eq!(peers.ban(*id, now), None);
        }
        let later = now + Duration::from_secs(1);
        assert_eq!(peers.ban(ids[BANS], later), Some(ids[0]));
        assert!(peers.is_banned(&ids[BANS]) && !peers.is_banned(&ids[0]));
        assert_eq!(peers.unban(later), None);
        assert_eq!(peers.next_wake(), Some(now + BAN_TIME));
        let unbanned: Vec<_> = std::iter::from_fn(|| peers.unban(now + BAN_TIME)).collect();
        assert_eq!(unbanned, ids[1..BANS]);
    }

    #[test]
    fn waiting_messages_are_bounded_in_number_and_bytes() {
        let now = Instant::now();
        let (mut peers, id) = with_peer(now);
        for _ in 0..DIRECT_WAITING {
            assert!(peers.reserve(&id, 1));
        }
        assert!(!peers.reserve(&id, 1));
        peers.release(&id, 1);
        assert!(!peers.reserve(&id, DIRECT_WAITING_BYTES));
        assert!(peers.reserve(&id, DIRECT_WAITING_BYTES - DIRECT_WAITING + 1));
        assert!(!peers.reserve(&PeerId::random(), 1), "an unknown peer has no send queue");
    }

    #[test]
    fn useless_messages_are_tolerated_up_to_a_rate() {
        let now = Instant::now();
        let (mut peers, id) = with_peer(now);
        let mut send = |count: u32, at: Instant| (0..count).filter(|_| peers.add_useless(&id, 1, at)).count();
        assert_eq!(send(USELESS_MESSAGES, now), 0, "a full burst is allowed");
        assert_eq!(
            send(USELESS_MESSAGES / 4, now + Duration::from_secs(1)),
            0,
            "a quarter of the limit is allowed each second"
        );
        assert_eq!(send(1, now + Duration::from_secs(1)), 1, "one more message exceeds the limit");
        assert_eq!(
            send(8 * (USELESS_MESSAGES + 1), now + Duration::from_secs(1)),
            8,
            "one violation is counted each time the limit is exceeded"
        );
        assert_eq!(send(USELESS_MESSAGES, now + Duration::from_secs(9)), 0, "a new burst is allowed");
    }
}
