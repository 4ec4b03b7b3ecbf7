//! The protocols of a node, as one libp2p behaviour.
//!
//! Every protocol and topic name contains the genesis hash and the branch, so that nodes of different networks have no
//! protocol in common.

use crate::{
    Error,
    admission::Admission,
    codec::Frames,
    config::*,
    gossip::{self, Gossip},
};
use libp2p::{
    StreamProtocol,
    allow_block_list::{self, BlockedPeers},
    gossipsub::{IdentTopic, TopicHash},
    identify,
    identity::Keypair,
    ping, request_response,
    swarm::NetworkBehaviour,
};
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
        let base = format!("/taonet/3/{}/{}", network.genesis, network.branch);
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
            gossip: Gossip::new(names, &gossip::config(names))?,
            direct: direct(names, Frames::default()),
        })
    }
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
    use taonet_chain::{Hash, Network};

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
