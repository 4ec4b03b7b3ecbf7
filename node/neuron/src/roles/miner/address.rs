//! Chooses a miner's address so that validators on other computers can reach it.
//!
//! A miner whose node runs on another computer uses the address from which it reaches that node, because the
//! validators are in that network too.

use super::MinerArgs;
use axum::http::Uri;
use clap::{ArgMatches, parser::ValueSource};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs, UdpSocket};

impl MinerArgs {
    /// Replaces the default of `--listen`, which is a loopback address, if the node runs on another computer. `matches`
    /// are the parsed arguments of this miner.
    #[doc(hidden)]
    pub fn listen_where_reachable(&mut self, matches: &ArgMatches) {
        let is_default = matches.value_source("listen") == Some(ValueSource::DefaultValue);
        if is_default
            && self.external.is_none()
            && let Some(ip) = own_ips(&self.role.rpc).next().filter(|ip| !ip.is_loopback())
        {
            self.listen.set_ip(ip);
        }
    }
}

/// The address to publish for a miner that listens on `address`, and uses the nodes at these URLs.
pub(super) fn to_publish(address: SocketAddr, nodes: &[String]) -> SocketAddr {
    let Some(own_ip) = own_ips(nodes).find(|ip| ip.is_ipv4() || address.is_ipv6()) else {
        return address;
    };

    // Others cannot connect to 0.0.0.0.
    if address.ip().is_unspecified() {
        return SocketAddr::new(own_ip, address.port());
    }

    if address.ip().is_loopback() && !own_ip.is_loopback() {
        tracing::warn!(
            "validators on other computers cannot reach {address}; use --listen {}",
            SocketAddr::new(own_ip, address.port())
        );
    }
    address
}

/// This computer's address on the route to each node. A node with an unknown name or without a route is skipped: the
/// miner reports that when it connects.
fn own_ips(nodes: &[String]) -> impl Iterator<Item = IpAddr> {
    nodes.iter().filter_map(|url| resolve(url)).filter_map(own_ip_towards)
}

/// The address in a URL. IPv4 is preferred, because shared networks listen only there.
fn resolve(url: &str) -> Option<SocketAddr> {
    let url: Uri = url.trim().parse().ok()?;
    let host = url.host()?.trim_matches(['[', ']']);
    let addresses = (host, url.port_u16().unwrap_or(80)).to_socket_addrs().ok()?;
    addresses.min_by_key(SocketAddr::is_ipv6)
}

fn own_ip_towards(node: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr =
        if node.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;

    // Connecting a UDP socket chooses a route, and sends nothing.
    socket.connect(node).ok()?;
    socket.local_addr().ok().map(|own| own.ip())
}
