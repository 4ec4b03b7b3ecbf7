//! Finds peers through bootnodes.
//!
//! Rules:
//! 1. Only a node with bootnodes *discovers*: it tells its peers where it listens, and dials the nodes that they name.
//!    Any other node answers lookups, but dials only its configured peers. A node with an *external address* tells
//!    its peers that one instead, with or without bootnodes.
//! 2. The routing table has only connected peers of this network: those that give an address, and the bootnodes.
//! 3. A *learned* address is an IP address with a node's key. A peer cannot name an address that is more local than its
//!    own, so a host on the internet cannot make this node dial into its private network. If a peer on another
//!    computer names a loopback address, it means its own computer.
//! 4. Learned peers and bootnodes get none of the trust of configured peers. `dialer.rs` limits the learned addresses,
//!    and the transport reads from them no faster than from other strangers.

use crate::{
    Address,
    address::{node_id, peer_id},
    config::LOOKUP_COST,
    kademlia::KademliaEvent,
    metrics::Violation,
    swarm_loop::SwarmLoop,
};
use libp2p::{Multiaddr, PeerId, identify, multiaddr::Protocol};
use std::net::{IpAddr, SocketAddr};
use tokio::time::Instant;

/// Where a node begins to look for peers.
#[derive(Clone, Debug, Default)]
pub struct Discovery {
    /// The nodes to ask first. Without any, the node does not look for peers.
    pub bootnodes: Vec<Address>,
    /// The learned addresses of the node's previous run.
    pub remembered: Vec<Address>,
    /// Where others can reach this node, if that is not where it listens.
    pub external_address: Option<SocketAddr>,
}

impl SwarmLoop {
    pub(crate) fn start_discovery(&mut self, discovery: Discovery) {
        let Discovery { bootnodes, remembered, external_address } = discovery;
        if let Some(address) = external_address.map(Address::tcp) {
            tracing::info!("advertising the external address {address}");

            // The peer id tells an external address from a listener.
            let me = Protocol::P2p(*self.swarm.local_peer_id());
            self.swarm.add_external_address(address.multiaddr().with(me));
        }

        if !bootnodes.is_empty() {
            self.dialer.discover(bootnodes, remembered, Instant::now());
            self.throttle.set_learned(self.dialer.learned_peers());
        }
    }

    /// Enters a peer of this network into the routing table, if it takes part in discovery.
    pub(crate) fn add_to_routing_table(&mut self, peer: PeerId, info: &identify::Info) {
        if !info.protocols.contains(&self.names.kademlia) {
            return;
        }

        let bootnode = self.dialer.bootnode_address(&peer).cloned();
        let is_bootnode = bootnode.is_some();
        let bootnode = bootnode.map(|address| self.resolved.of(&address));
        let announced = self.remote_addresses.get(&peer).and_then(|remote| {
            listening_address(&info.listen_addrs, &self.resolved.of(remote))
                .or_else(|| listening_address(&info.listen_addrs, remote))
        });

        let is_external = parsed(&info.listen_addrs).any(|address| address.node().is_some());
        let address = if is_external { announced.or(bootnode) } else { bootnode.or(announced) };
        let Some(address) = address else { return };

        // A peer can identify itself again, and must not collect addresses that way.
        let me = *self.swarm.local_peer_id();
        let kademlia = &mut self.swarm.behaviour_mut().kademlia.inner;
        let is_new = kademlia.remove_peer(&peer).is_none();
        kademlia.add_address(&peer, address.multiaddr());
        if is_new && is_bootnode {
            // The library's own lookup would follow only half a second later.
            kademlia.get_closest_peers(me);
        }

        self.learn(peer, address.clone());
        self.dialer.confirm(peer, address);
    }

    pub(crate) fn on_kademlia_event(&mut self, event: KademliaEvent) {
        match event {
            KademliaEvent::Asked(peer) => {
                if self.peers.add_useless(&peer, LOOKUP_COST, Instant::now()) {
                    self.add_violation(peer, Violation::Useless);
                }
            }
            KademliaEvent::Found { source, nodes } => {
                let Some(source) = self.remote_addresses.get(&source).cloned() else { return };
                let source_ip = self.resolved.of(&source).socket().ip().to_canonical();

                for node in nodes {
                    if let Some(address) = named_address(&node.multiaddrs, &source, source_ip) {
                        self.learn(node.node_id, address);
                    }
                }
            }
        }
    }

    fn learn(&mut self, peer: PeerId, address: Address) {
        if !self.dialer.wants_address_of(&peer)
            || peer == *self.swarm.local_peer_id()
            || self.peers.is_banned(&peer)
        {
            return;
        }
        // Another encoding of the same key would pass for another peer.
        let Some(node) = node_id(&peer).filter(|node| peer_id(node) == Some(peer)) else { return };

        self.add_learned_target(address.of_node(node));
    }

    pub(crate) fn add_learned_target(&mut self, address: Address) {
        let authorities = &self.swarm.behaviour().admission.authorities;
        self.dialer.learn(address, authorities, Instant::now());
        self.throttle.set_learned(self.dialer.learned_peers());
    }
}

fn parsed(addresses: &[Multiaddr]) -> impl Iterator<Item = Address> {
    addresses.iter().filter_map(|address| Address::from_multiaddr(address).ok())
}

/// Where to dial a node that the peer at `source` has named with these addresses (rule 3).
fn named_address(addresses: &[Multiaddr], source: &Address, source_ip: IpAddr) -> Option<Address> {
    parsed(addresses).find(|address| may_name(source, address)).or_else(|| {
        let loopback = parsed(addresses).find(|address| scope(address) == Some(Scope::Computer))?;
        let address = Address::tcp(SocketAddr::new(source_ip, loopback.socket().port()));

        scope(&address).is_some().then_some(address)
    })
}

/// Where others can reach a peer that listens on `listeners`, and whose end of the connection is `remote`.
fn listening_address(listeners: &[Multiaddr], remote: &Address) -> Option<Address> {
    let seen_at = remote.socket().ip().to_canonical();

    // A peer that listens on all its interfaces does not know which of them others can reach.
    let resolved = parsed(listeners).map(|listener| match listener.socket() {
        socket if socket.ip().is_unspecified() => Address::tcp(SocketAddr::new(seen_at, socket.port())),
        // An external address may come from a host name, which often stands for a local address on the host itself.
        socket if listener.node().is_some() && !may_name(remote, &listener) => {
            Address::tcp(SocketAddr::new(seen_at, socket.port()))
        }
        socket => Address::tcp(socket),
    });
    resolved.filter(|address| may_name(remote, address)).max_by_key(scope)
}

/// From how far an address can be reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    Computer,
    Private,
    Internet,
}

/// `None` for a host name, and for an address that no node has.
fn scope(address: &Address) -> Option<Scope> {
    match address.socket().ip().to_canonical() {
        ip if ip.is_unspecified() || ip.is_multicast() => None,
        ip if ip.is_loopback() => Some(Scope::Computer),
        IpAddr::V4(ip) if ip.is_link_local() || ip.is_broadcast() => None,
        IpAddr::V6(ip) if ip.is_unicast_link_local() => None,
        IpAddr::V4(ip) if ip.is_private() => Some(Scope::Private),
        IpAddr::V6(ip) if ip.is_unique_local() => Some(Scope::Private),
        _ => Some(Scope::Internet),
    }
}

/// Whether this node dials `address` on the word of the peer at `source` (rule 3).
fn may_name(source: &Address, address: &Address) -> bool {
    // Only the operator writes host names, and the nodes of a private network often have them.
    let is_localhost = source.host.as_ref().is_some_and(|host| host.name() == "localhost");
    let named = if is_localhost { Scope::Computer } else { Scope::Private };

    scope(address) >= Some(scope(source).unwrap_or(named))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(host: &str) -> Address {
        Address::of_host(host, 4000)
    }

    #[test]
    fn a_peer_names_no_address_that_is_more_local_than_its_own() {
        for (source, named, is_allowed) in [
            ("127.0.0.1", "127.0.0.1", true),
            ("localhost", "127.0.0.1", true),
            ("boot.example", "10.0.0.2", true),
            ("10.0.0.1", "192.0.2.1", true),
            ("10.0.0.1", "::ffff:127.0.0.1", false),
            ("192.0.2.1", "10.0.0.2", false),
            ("192.0.2.1", "fd00::1", false),
            ("127.0.0.1", "fe80::1", false),
            ("127.0.0.1", "0.0.0.0", false),
            ("127.0.0.1", "other.example", false),
        ] {
            assert_eq!(may_name(&at(source), &at(named)), is_allowed, "{source} names {named}");
        }
    }

    #[test]
    fn a_loopback_address_means_the_computer_of_the_peer_that_names_it() {
        let source = Address::of_host("192.0.2.1", 55_555);
        let named = |host: &str| named_address(&[at(host).multiaddr()], &source, source.socket().ip());

        assert_eq!(named("127.0.0.1"), Some(at("192.0.2.1")));
        assert_eq!(named("::1"), Some(at("192.0.2.1")));
        assert_eq!(named("10.0.0.2"), None);
    }

    #[test]
    fn a_peer_that_listens_everywhere_is_found_where_it_was_seen() {
        let remote = Address::of_host("10.0.0.7", 55_555);
        let listeners = ["127.0.0.1", "0.0.0.0"].map(|host| at(host).multiaddr());

        assert_eq!(listening_address(&listeners, &remote), Some(at("10.0.0.7")));
        assert_eq!(listening_address(&listeners[..1], &remote), None);

        let node = taonet_chain::Keypair::from_seed([1; 32]).account();
        let external = at("127.0.1.1").of_node(node).to_string().parse().expect("an address");
        assert_eq!(listening_address(&[external], &remote), Some(at("10.0.0.7")));
    }
}
