//! Gossipsub, with a check of every frame before the library handles it.
//!
//! Rules:
//! 1. Gossip is anonymous and identifies a message by the hash of its topic and bytes. So a vote that arrives on many
//!    paths counts as one message. Gossip needs no signatures, because the messages are already signed. The topic is
//!    part of the hash, so that nobody can suppress a message by sending its bytes on the wrong topic first.
//! 2. A message is forwarded only after the replica (the consensus state machine) has validated it.
//! 3. A node sends its own messages to all subscribed peers at once, so that a vote arrives in one hop. It forwards the
//!    messages of other nodes only to its mesh, which has about four peers, and votes only if that is needed
//!    ([`crate::reach`]).
//! 4. A frame contains one message, one control message, or subscriptions. Any other frame is refused. Frames that
//!    carry no message are rate-limited ([`CONTROL_FRAMES`]), because the library does not limit the work that they
//!    cause. For example, the library searches the peer's whole send queue for each id in an IDONTWANT message.
//!
//! Deviations from the defaults of gossipsub:
//! - Peer scoring is disabled, because it treats many nodes at one address as an attack. [`crate::peers`] counts
//!   violations instead.
//! - IHAVE is neither sent nor answered. With scoring disabled, the library would keep every id that it requests in
//!   memory forever. Lost votes are sent again when a peer's `Status` message shows that the peer lacks them.
//!
//! This module wraps the library's behaviour: `on_connection_handler_event` runs `check` on each frame, and everything
//! else is passed through. The swarm loop gets a `GossipEvent`, and either counts the violation or decodes the message
//! (`messages.rs`). It publishes and reports validation results directly on `inner`.

use crate::{Error, branch::PREFIX_BYTES, codec::Names, config::*, metrics::Violation};
use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    gossipsub::{
        self, IdentityTransform, MessageAuthenticity, MessageId, RawMessage, TopicHash, ValidationMode,
        WhitelistSubscriptionFilter,
    },
    swarm::{
        ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
        THandlerOutEvent, ToSwarm,
    },
};
use std::{
    collections::{HashMap, VecDeque},
    task::{Context, Poll},
};
use taonet_chain::{Domain, Hash};
use tokio::time::Instant;

/// The gossipsub behaviour, restricted to our two topics, so that peers cannot fill memory with other topics.
type Gossipsub = gossipsub::Behaviour<IdentityTransform, WhitelistSubscriptionFilter>;

/// The event type of gossipsub's connection handler. The library does not export it by name.
type HandlerEvent = THandlerOutEvent<Gossipsub>;

#[derive(Debug)]
pub(crate) enum GossipEvent {
    Library(gossipsub::Event),
    /// A frame was malformed or exceeded the rate limit, and was dropped.
    Violation(PeerId, Violation),
}

/// Gossip on both topics.
pub(crate) struct Gossip {
    pub(crate) inner: Gossipsub,
    topics: [TopicHash; 2],
    /// For each connection, the number of frames without a message since the start of the current [`CONTROL_PERIOD`].
    control_frames: HashMap<ConnectionId, u32>,
    period_start: Instant,
    /// This queue never holds more than one violation, because the swarm drains it before delivering the next frame.
    violations: VecDeque<(PeerId, Violation)>,
}

impl Gossip {
    pub(crate) fn new(names: &Names, config: &gossipsub::ConfigBuilder) -> Result<Gossip, Error> {
        let topics = [names.agreement.hash(), names.transactions.hash()];
        let mut inner = Gossipsub::new_with_subscription_filter(
            MessageAuthenticity::Anonymous,
            config.build().map_err(|error| Error::Setup(error.to_string()))?,
            WhitelistSubscriptionFilter(topics.clone().into()),
        )
        .map_err(|error| Error::Setup(error.to_owned()))?;

        for topic in [&names.agreement, &names.transactions] {
            inner.subscribe(topic).map_err(|error| Error::Setup(error.to_string()))?;
        }

        Ok(Gossip {
            inner,
            topics,
            control_frames: HashMap::new(),
            period_start: Instant::now(),
            violations: VecDeque::new(),
        })
    }

    /// The peers to which votes and proposals are forwarded.
    pub(crate) fn agreement_mesh(&self) -> impl Iterator<Item = &PeerId> {
        self.inner.mesh_peers(&self.topics[0])
    }

    /// Checks that a frame has either one message or only control data, and limits the rate of the latter.
    fn check(&mut self, connection: ConnectionId, event: &HandlerEvent) -> Result<(), Violation> {
        let HandlerEvent::Message { rpc, invalid_messages } = event else { return Ok(()) };
        // The library adds one control message (for extensions) to every decoded frame. Do not count it.
        let controls = rpc.control_msgs.len().saturating_sub(1);

        // The tuple is: messages, control messages, subscriptions, and messages that the library found invalid.
        match (&rpc.messages[..], controls, rpc.subscriptions.len(), invalid_messages.len()) {
            ([message], 0, 0, 0) if self.is_well_formed(message) => Ok(()),
            ([], 0 | 1, 0..=2, 0) => self.count_control_frame(connection, Instant::now()),
            _ => Err(Violation::BadBytes),
        }
    }

    /// Whether a message has one of our topics, is not too long, and has no `key`. An attacker could use the unused
    /// field `key` as padding. Gossip would forward the padding, and the next node would refuse the frame.
    fn is_well_formed(&self, message: &RawMessage) -> bool {
        // In anonymous mode, the library itself refuses a source, sequence number or signature, but not a key. The data
        // may be longer than `GOSSIP_BYTES`, because it begins with its branch and a one-byte tag.
        message.key.is_none()
            && message.data.len() <= PREFIX_BYTES + 1 + GOSSIP_BYTES
            && self.topics.contains(&message.topic)
    }

    /// Counts a frame without a message. Fails if the connection has had too many in this period.
    pub(crate) fn count_control_frame(
        &mut self,
        connection: ConnectionId,
        now: Instant,
    ) -> Result<(), Violation> {
        if now >= self.period_start + CONTROL_PERIOD {
            self.control_frames = HashMap::new();
            self.period_start = now;
        }

        let count = self.control_frames.entry(connection).or_default();
        *count = count.saturating_add(1);
        if *count <= CONTROL_FRAMES { Ok(()) } else { Err(Violation::Useless) }
    }
}

/// The gossipsub settings of an honest node.
pub(crate) fn config(names: &Names) -> gossipsub::ConfigBuilder {
    let mut config = gossipsub::ConfigBuilder::default();
    config
        // This selects version 1.1. Version 1.2 would send IDONTWANT, which exceeds the limit on control frames.
        .protocol_id_prefix(names.gossip.clone())
        .validation_mode(ValidationMode::Anonymous)
        .message_id_fn(message_id)
        .validate_messages()
        .max_transmit_size(GOSSIP_FRAME_BYTES)
        .max_publish_messages(1)
        .max_control_message_size(GOSSIP_CONTROL_BYTES)
        .flood_publish(true)
        // The mesh sizes must satisfy `outbound_min <= low <= n <= high` and `2 * outbound_min <= n`. The builder does
        // not check this.
        .mesh_outbound_min(1)
        .mesh_n_low(3)
        .mesh_n(4)
        .mesh_n_high(8)
        // Do not send IHAVE, and do not answer IHAVE or IWANT.
        .history_gossip(0)
        .max_ihave_messages_heartbeat(0)
        .gossip_retransimission(0)
        .heartbeat_interval(HEARTBEAT)
        .heartbeat_initial_delay(FIRST_HEARTBEAT)
        .duplicate_cache_time(DUPLICATES)
        .history_length(HISTORY)
        .connection_handler_queue_len(GOSSIP_QUEUE)
        .publish_queue_duration(GOSSIP_WAIT)
        .forward_queue_duration(GOSSIP_WAIT);
    config
}

fn message_id(message: &gossipsub::Message) -> MessageId {
    Hash::of_value(Domain::MESSAGE, &(message.topic.as_str(), message.data.as_slice())).0.into()
}

impl NetworkBehaviour for Gossip {
    type ConnectionHandler = THandler<Gossipsub>;
    type ToSwarm = GossipEvent;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_inbound_connection(connection, peer, local, remote)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        address: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_outbound_connection(connection, peer, address, role, port)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        self.inner.on_swarm_event(event);
    }

    fn on_connection_handler_event(&mut self, peer: PeerId, connection: ConnectionId, event: HandlerEvent) {
        match self.check(connection, &event) {
            Ok(()) => self.inner.on_connection_handler_event(peer, connection, event),
            Err(violation) => self.violations.push_back((peer, violation)),
        }
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ToSwarm<GossipEvent, THandlerInEvent<Self>>> {
        match self.violations.pop_front() {
            Some((peer, kind)) => Poll::Ready(ToSwarm::GenerateEvent(GossipEvent::Violation(peer, kind))),
            None => self.inner.poll(cx).map(|event| event.map_out(GossipEvent::Library)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::Network;

    fn gossip() -> Gossip {
        let names = Names::of(&Network { genesis: Hash::ZERO, branch: u32::MAX }).unwrap();
        Gossip::new(&names, &config(&names)).unwrap()
    }

    #[tokio::test]
    async fn gossip_keeps_no_padding_and_no_foreign_topic() {
        let gossip = gossip();
        let keeps = |topic: &TopicHash, bytes, key| {
            gossip.is_well_formed(&RawMessage {
                source: None,
                data: vec![0; bytes],
                sequence_number: None,
                topic: topic.clone(),
                signature: None,
                key,
                validated: false,
            })
        };
        let ours = &gossip.topics[0];
        let longest = PREFIX_BYTES + 1 + GOSSIP_BYTES;
        assert!(keeps(ours, longest, None) && !keeps(ours, longest + 1, None));
        assert!(!keeps(&TopicHash::from_raw("other"), 1, None) && !keeps(ours, 1, Some(vec![0])));
    }

    #[tokio::test]
    async fn both_subscriptions_fit_into_a_frame() {
        let bytes = gossip().topics.iter().map(|topic| topic.as_str().len() + 16).sum::<usize>();
        assert!(bytes <= GOSSIP_CONTROL_BYTES);
    }

    #[tokio::test]
    async fn control_frames_are_counted_for_each_connection_and_period() {
        let mut gossip = gossip();
        let start = gossip.period_start;
        let [flooding, other] = [1, 2].map(ConnectionId::new_unchecked);
        assert!((0..CONTROL_FRAMES).all(|_| gossip.count_control_frame(flooding, start).is_ok()));
        assert_eq!(gossip.count_control_frame(flooding, start), Err(Violation::Useless));
        assert_eq!(gossip.count_control_frame(other, start), Ok(()));
        assert_eq!(gossip.count_control_frame(flooding, start + CONTROL_PERIOD), Ok(()));
    }
}
