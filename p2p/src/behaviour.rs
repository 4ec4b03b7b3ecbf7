//! The protocols of a node, as one libp2p behaviour.
//!
//! Rules:
//! 1. Every protocol and topic name contains the genesis hash and the branch, so that nodes of different networks have
//!    no protocol in common.
//! 2. Gossip is anonymous and identifies a message by the hash of its topic and bytes. So a vote that arrives on many
//!    paths is one message; messages have their own signatures. The topic is part of the hash, so that nobody can
//!    suppress a message by sending its bytes on the wrong topic first.
//! 3. Nothing is forwarded before the verdict of the replica.
//! 4. A node sends its own messages to all subscribed peers at once, so that a vote needs one hop. Other messages are
//!    forwarded along a mesh of four.
//! 5. Gossip does not score peers: its defaults treat many nodes at one address as an attack. [`crate::peers`] counts
//!    violations instead.

use crate::{Error, admission::Admission, codec::Frames, config::*};
use libp2p::{
    StreamProtocol,
    allow_block_list::{self, BlockedPeers},
    gossipsub::{
        self, DataTransform, IdentTopic, MessageAuthenticity, MessageId, RawMessage, TopicHash,
        ValidationMode, WhitelistSubscriptionFilter,
    },
    identify,
    identity::Keypair,
    ping, request_response,
    swarm::NetworkBehaviour,
};
use std::io;
use taonet_chain::{Domain, Hash};
use taonet_consensus::{Lane, Message};

/// The names of protocols and topics on one network.
#[derive(Clone, Debug)]
pub(crate) struct Names {
    /// The name that `identify` reports. Peers with another one are refused.
    pub(crate) network: String,
    /// The gossip protocol, without its version.
    pub(crate) gossip: String,
    /// The protocol of direct messages.
    pub(crate) direct: StreamProtocol,
    /// The topic of votes and proposals.
    pub(crate) agreement: IdentTopic,
    /// The topic of transactions; it is separate, so that they never delay a vote.
    pub(crate) transactions: IdentTopic,
}

impl Names {
    /// The names of `network`. The leading number is the version of the wire format.
    pub(crate) fn of(network: &taonet_chain::Network) -> Result<Names, Error> {
        let base = format!("/taonet/2/{}/{}", network.genesis, network.branch);
        let direct = StreamProtocol::try_from_owned(format!("{base}/direct"))
            .map_err(|error| Error::Setup(error.to_string()))?;
        Ok(Names {
            gossip: format!("{base}/gossip"),
            direct,
            agreement: IdentTopic::new(format!("{base}/agreement")),
            transactions: IdentTopic::new(format!("{base}/transactions")),
            network: base,
        })
    }

    /// The topic of a message; `None` if it is for one peer.
    pub(crate) fn topic(&self, message: &Message) -> Option<TopicHash> {
        let topic = if message.lane() == Lane::Transactions { &self.transactions } else { &self.agreement };
        message.is_gossip().then(|| topic.hash())
    }
}

/// Gossip with our two topics only, so that peers cannot fill memory with others.
pub(crate) type Gossip = gossipsub::Behaviour<EnvelopeCheck, WhitelistSubscriptionFilter>;

/// Drops messages before gossip keeps them: those of other topics, and those that are too long or padded. Gossip would
/// forward the padding, and the next node would refuse the frame.
pub(crate) struct EnvelopeCheck {
    topics: [TopicHash; 2],
}

impl DataTransform for EnvelopeCheck {
    fn inbound_transform(&self, raw: RawMessage) -> io::Result<gossipsub::Message> {
        // Anonymous gossip refuses the other fields itself. The data begins with a tag.
        if raw.key.is_some() || raw.data.len() > GOSSIP_BYTES + 1 || !self.topics.contains(&raw.topic) {
            return Err(io::ErrorKind::InvalidData.into());
        }
        Ok(gossipsub::Message { source: None, data: raw.data, sequence_number: None, topic: raw.topic })
    }

    fn outbound_transform(&self, _: &TopicHash, data: Vec<u8>) -> io::Result<Vec<u8>> {
        Ok(data)
    }
}

/// All protocols of a node.
#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    /// Refuses banned peers.
    pub(crate) banned: allow_block_list::Behaviour<BlockedPeers>,
    /// Limits incoming connections.
    pub(crate) admission: Admission,
    /// Finds out the network of a peer.
    pub(crate) identify: identify::Behaviour,
    /// Finds dead connections.
    pub(crate) ping: ping::Behaviour,
    /// Messages to all nodes.
    pub(crate) gossip: Gossip,
    /// Messages to one peer.
    pub(crate) direct: request_response::Behaviour<Frames>,
}

impl Behaviour {
    /// The protocols of the node with `key` on the network of `names`.
    pub(crate) fn new(key: &Keypair, names: &Names, limits: &Limits) -> Result<Behaviour, Error> {
        let identify = identify::Config::new(names.network.clone(), key.public())
            .with_agent_version(concat!("taonet/", env!("CARGO_PKG_VERSION")).to_owned())
            .with_hide_listen_addrs(true)
            .with_cache_size(0);
        Ok(Behaviour {
            banned: allow_block_list::Behaviour::default(),
            admission: Admission::new(limits),
            identify: identify::Behaviour::new(identify),
            ping: ping::Behaviour::default(),
            gossip: gossip(names, GOSSIP_FRAME_BYTES)?,
            direct: direct(names, Frames::default()),
        })
    }
}

/// Gossip on both topics with frames up to `frame_bytes`.
pub(crate) fn gossip(names: &Names, frame_bytes: usize) -> Result<Gossip, Error> {
    let topics = [names.agreement.hash(), names.transactions.hash()];
    let mut gossip = Gossip::new_with_subscription_filter_and_transform(
        MessageAuthenticity::Anonymous,
        gossip_config(names, frame_bytes)?,
        WhitelistSubscriptionFilter(topics.clone().into()),
        EnvelopeCheck { topics },
    )
    .map_err(|error| Error::Setup(error.to_owned()))?;
    for topic in [&names.agreement, &names.transactions] {
        gossip.subscribe(topic).map_err(|error| Error::Setup(error.to_string()))?;
    }
    Ok(gossip)
}

fn gossip_config(names: &Names, frame_bytes: usize) -> Result<gossipsub::Config, Error> {
    gossipsub::ConfigBuilder::default()
        .protocol_id_prefix(names.gossip.clone())
        .validation_mode(ValidationMode::Anonymous)
        .message_id_fn(message_id)
        .validate_messages()
        .max_transmit_size(frame_bytes)
        .max_control_messages_sent(GOSSIP_IDS)
        .max_control_message_size(GOSSIP_CONTROL_BYTES)
        .gossip_retransimission(1)
        .flood_publish(true)
        // These satisfy outbound_min <= low <= n <= high and 2 * outbound_min <= n, which the builder does not check.
        .mesh_outbound_min(1)
        .mesh_n_low(3)
        .mesh_n(4)
        .mesh_n_high(8)
        .gossip_lazy(3)
        .heartbeat_interval(HEARTBEAT)
        .heartbeat_initial_delay(FIRST_HEARTBEAT)
        .duplicate_cache_time(DUPLICATES)
        .history_length(HISTORY)
        .history_gossip(3)
        .connection_handler_queue_len(GOSSIP_QUEUE)
        .publish_queue_duration(GOSSIP_WAIT)
        .forward_queue_duration(GOSSIP_WAIT)
        .build()
        .map_err(|error| Error::Setup(error.to_string()))
}

fn message_id(message: &gossipsub::Message) -> MessageId {
    Hash::of_value(Domain::MESSAGE, &(message.topic.as_str(), message.data.as_slice())).0.into()
}

/// The direct protocol with frames of the given limit.
pub(crate) fn direct(names: &Names, frames: Frames) -> request_response::Behaviour<Frames> {
    let config = request_response::Config::default()
        .with_request_timeout(DIRECT_TIMEOUT)
        .with_max_concurrent_streams(DIRECT_STREAMS);
    let protocol = [(names.direct.clone(), request_response::ProtocolSupport::Full)];
    request_response::Behaviour::with_codec(frames, protocol, config)
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::Network;

    #[test]
    fn gossip_keeps_no_padding_and_no_foreign_topic() {
        let check = EnvelopeCheck { topics: ["a", "b"].map(TopicHash::from_raw) };
        let keeps = |topic, bytes, key| {
            let (topic, data) = (TopicHash::from_raw(topic), vec![0; bytes]);
            let raw = RawMessage {
                source: None,
                data,
                sequence_number: None,
                topic,
                signature: None,
                key,
                validated: false,
            };
            check.inbound_transform(raw).is_ok()
        };
        assert!(keeps("a", GOSSIP_BYTES + 1, None) && !keeps("a", GOSSIP_BYTES + 2, None));
        assert!(!keeps("c", 1, None) && !keeps("a", 1, Some(vec![0])));
    }

    #[test]
    fn the_longest_list_of_ids_fits_into_a_control_message() {
        let names = Names::of(&Network { genesis: Hash::ZERO, branch: u32::MAX }).unwrap();
        let config = gossip_config(&names, GOSSIP_FRAME_BYTES).unwrap();
        let ids = config.max_control_messages_sent() * (size_of::<Hash>() + 2);
        assert!(ids + names.transactions.hash().as_str().len() + 16 <= config.max_control_message_size());
    }

    #[test]
    fn networks_and_branches_share_no_name() {
        let base = Network { genesis: Hash::ZERO, branch: 0 };
        let others = [Network { branch: 1, ..base }, Network { genesis: Hash([1; 32]), branch: 0 }];
        for other in others {
            let (a, b) = (Names::of(&base).unwrap(), Names::of(&other).unwrap());
            assert_ne!(a.network, b.network);
            assert_ne!(a.gossip, b.gossip);
            assert_ne!(a.direct, b.direct);
            assert_ne!(a.agreement.hash(), b.agreement.hash());
            assert_ne!(a.transactions.hash(), b.transactions.hash());
        }
    }
}
