//! The ids and addresses of nodes.
//!
//! Rules:
//! 1. The id of a node is its ed25519 public key. The libp2p peer id of such a key *contains* the key, so node ids and
//!    peer ids can be converted in both directions without a lookup.
//! 2. `127.0.0.1:4000` and `/ip4/127.0.0.1/tcp/4000` are the same address. TCP is the only transport.
//! 3. With the suffix `/p2p/PEER` an address is only valid for the node with that key.
//! 4. A peer may have a host name: `/dns/NAME/tcp/4000`. `resolver.rs` looks it up. `/dns6` takes only its
//!    IPv6 addresses. `/dns4` takes both families, as it always has.

use crate::Error;
use libp2p::{
    Multiaddr, PeerId,
    identity::{Keypair, PublicKey, ed25519},
    multiaddr::Protocol,
};
use std::{
    fmt,
    net::{Ipv4Addr, SocketAddr},
    str::FromStr,
};
use taonet_consensus::NodeId;

/// The multihash code of the identity hash. With this hash, the digest in a peer id is the encoded key itself.
const IDENTITY_HASH: u64 = 0;

/// The libp2p key pair of a node key.
pub(crate) fn keypair(key: &taonet_chain::Keypair) -> Result<Keypair, Error> {
    Keypair::ed25519_from_bytes(key.seed()).map_err(|error| Error::Key(error.to_string()))
}

/// The peer id of a node; `None` if the id is not a valid ed25519 public key.
pub(crate) fn peer_id(node: &NodeId) -> Option<PeerId> {
    let key = ed25519::PublicKey::try_from_bytes(&node.0).ok()?;
    Some(PublicKey::from(key).to_peer_id())
}

/// The node id in a peer id; `None` if the peer's key is not an ed25519 key.
pub(crate) fn node_id(peer: &PeerId) -> Option<NodeId> {
    let hash = peer.as_ref();
    if hash.code() != IDENTITY_HASH {
        return None;
    }

    let key = PublicKey::try_decode_protobuf(hash.digest()).ok()?.try_into_ed25519().ok()?;
    Some(taonet_chain::AccountId(key.to_bytes()))
}

/// A host name, by the protocol with which it was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Host {
    Any(String),
    V4(String),
    V6(String),
}

impl Host {
    pub(crate) fn name(&self) -> &str {
        let (Host::Any(name) | Host::V4(name) | Host::V6(name)) = self;
        name
    }

    /// Whether a result of the name's lookup has the right IP family.
    pub(crate) fn accepts(&self, socket: &SocketAddr) -> bool {
        socket.is_ipv6() || !matches!(self, Host::V6(_))
    }
}

/// The address of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    socket: SocketAddr,
    pub(crate) host: Option<Host>,
    node: Option<NodeId>,
}

impl Address {
    /// A TCP address.
    pub fn tcp(socket: SocketAddr) -> Address {
        Address { socket, host: None, node: None }
    }

    /// Creates an address from a host and a port. `host` is a host name or an IP address.
    pub fn of_host(host: &str, port: u16) -> Address {
        match host.parse() {
            Ok(ip) => Address::tcp(SocketAddr::new(ip, port)),
            Err(_) => Address {
                host: Some(Host::V4(host.to_owned())),
                ..Address::tcp((Ipv4Addr::UNSPECIFIED, port).into())
            },
        }
    }

    /// The same address, valid only for `node`.
    pub fn of_node(self, node: NodeId) -> Address {
        Address { node: Some(node), ..self }
    }

    /// The IP address and port. If the address has a host name, the IP address is `0.0.0.0`.
    pub fn socket(&self) -> SocketAddr {
        self.socket
    }

    /// The node that is expected at this address, if the address names one.
    pub fn node(&self) -> Option<NodeId> {
        self.node
    }

    /// The libp2p address, without the suffix `/p2p/PEER`.
    pub(crate) fn multiaddr(&self) -> Multiaddr {
        let host = match &self.host {
            Some(Host::Any(name)) => Protocol::Dns(name.into()),
            Some(Host::V4(name)) => Protocol::Dns4(name.into()),
            Some(Host::V6(name)) => Protocol::Dns6(name.into()),
            None => self.socket.ip().into(),
        };
        Multiaddr::from(host).with(Protocol::Tcp(self.socket.port()))
    }

    pub(crate) fn from_multiaddr(address: &Multiaddr) -> Result<Address, Error> {
        let invalid = |reason: &str| Error::Address { text: address.to_string(), reason: reason.to_owned() };
        let mut parts = address.iter();

        let (ip, host) = match parts.next() {
            Some(Protocol::Ip4(ip)) => (ip.into(), None),
            Some(Protocol::Ip6(ip)) => (ip.into(), None),
            Some(Protocol::Dns(name)) => (Ipv4Addr::UNSPECIFIED.into(), Some(Host::Any(name.into_owned()))),
            Some(Protocol::Dns4(name)) => (Ipv4Addr::UNSPECIFIED.into(), Some(Host::V4(name.into_owned()))),
            Some(Protocol::Dns6(name)) => (Ipv4Addr::UNSPECIFIED.into(), Some(Host::V6(name.into_owned()))),
            _ => return Err(invalid("it must begin with /ip4, /ip6, /dns, /dns4 or /dns6")),
        };

        let Some(Protocol::Tcp(port)) = parts.next() else {
            return Err(invalid("/tcp/PORT must follow the IP address or host name"));
        };

        let node = match (parts.next(), parts.next()) {
            (None, _) => None,
            (Some(Protocol::P2p(peer)), None) => {
                Some(node_id(&peer).ok_or_else(|| invalid("the peer's key is not an ed25519 key"))?)
            }
            _ => return Err(invalid("only /p2p/PEER may follow the port")),
        };

        Ok(Address { socket: SocketAddr::new(ip, port), host, node })
    }
}

impl FromStr for Address {
    type Err = Error;

    fn from_str(text: &str) -> Result<Address, Error> {
        if let Ok(socket) = text.parse() {
            return Ok(Address::tcp(socket));
        }

        let invalid = |error: libp2p::multiaddr::Error| Error::Address {
            text: text.to_owned(),
            reason: error.to_string(),
        };
        Address::from_multiaddr(&text.parse().map_err(invalid)?)
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.multiaddr())?;
        match self.node.as_ref().and_then(peer_id) {
            Some(peer) => write!(f, "/p2p/{peer}"),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use taonet_chain::AccountId;

    proptest! {
        #[test]
        fn node_and_peer_ids_convert_without_loss(seed: [u8; 32]) {
            let key = taonet_chain::Keypair::from_seed(seed);
            let peer = keypair(&key).unwrap().public().to_peer_id();
            prop_assert_eq!(peer_id(&key.account()), Some(peer));
            prop_assert_eq!(node_id(&peer), Some(key.account()));
        }
    }

    #[test]
    fn an_id_off_the_curve_has_no_peer() {
        let off_curve = (0..=255u8).map(|byte| AccountId([byte; 32])).find(|id| peer_id(id).is_none());
        assert!(off_curve.is_some());
    }

    #[test]
    fn a_peer_with_another_kind_of_key_has_no_node_id() {
        assert_eq!(node_id(&PeerId::random()), None);
    }

    #[test]
    fn both_forms_are_read_and_shown_as_multiaddresses() {
        let peer = peer_id(&taonet_chain::Keypair::from_seed([7; 32]).account()).unwrap();
        let table = [
            ("127.0.0.1:4000".to_owned(), "/ip4/127.0.0.1/tcp/4000".to_owned()),
            ("/dns4/n0/tcp/1".to_owned(), Address::of_host("n0", 1).to_string()),
            ("/dns/n0/tcp/1".to_owned(), "/dns/n0/tcp/1".to_owned()),
            ("/dns6/n0/tcp/1".to_owned(), "/dns6/n0/tcp/1".to_owned()),
            ("[::1]:4000".to_owned(), "/ip6/::1/tcp/4000".to_owned()),
            ("/ip4/127.0.0.1/tcp/0".to_owned(), "/ip4/127.0.0.1/tcp/0".to_owned()),
            (format!("/ip4/1.2.3.4/tcp/5/p2p/{peer}"), format!("/ip4/1.2.3.4/tcp/5/p2p/{peer}")),
        ];
        for (text, shown) in table {
            let address: Address = text.parse().unwrap();
            assert_eq!(address.to_string(), shown);
            assert_eq!(shown.parse::<Address>().unwrap(), address);
        }
    }

    #[test]
    fn the_node_of_an_address_survives_its_text() {
        let node = taonet_chain::Keypair::from_seed([9; 32]).account();
        let address = Address::tcp("127.0.0.1:1".parse().unwrap()).of_node(node);
        assert_eq!(address.to_string().parse::<Address>().unwrap().node(), Some(node));
    }

    #[test]
    fn other_texts_are_refused_with_the_text_in_the_error() {
        let stranger = PeerId::random();
        let table = [
            "",
            "localhost",
            "127.0.0.1",
            "127.0.0.1:99999",
            "/dnsaddr/example.org/tcp/1",
            "/ip4/127.0.0.1",
            "/ip4/127.0.0.1/udp/1/quic-v1",
            "/ip4/127.0.0.1/tcp/1/ws",
            &format!("/ip4/127.0.0.1/tcp/1/p2p/{stranger}"),
        ];
        for text in table {
            let error = text.parse::<Address>().expect_err(text);
            assert!(error.to_string().starts_with(&format!("invalid address {text:?}")), "{error}");
        }
    }
}
