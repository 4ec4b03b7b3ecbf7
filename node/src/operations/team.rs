//! `team.toml`: the role of a node in a shared network, which other computers may join. `taonet up --listen` and
//! `taonet start` write the file.
//!
//! Rules:
//! 1. Remote clients (*visitors*) connect to the address `visitors`. That port serves the API without the methods that
//!    control time and links, and the next port serves peers. The addresses in `node.toml` are for the owner.
//! 2. A node that has *joined* somebody else's network is a guest there. It serves the restricted API on its own
//!    address too, because it takes its mode from its peers. `follower.rs` keeps it connected.
//! 3. Every node tells others the addresses of the owner's nodes, and of the guests that are connected to it. It saves
//!    the guests' addresses in [`GUESTS_FILE`], because they may still have the chain after it has lost its own.

use crate::error::Error;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    io,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::Mutex,
};
use taonet_api::proto;
use taonet_chain::AccountId;
use taonet_p2p::Address;
use taonet_support::files;

/// The name of the file in a node's directory.
pub const TEAM_FILE: &str = "team.toml";

/// The file in a node's directory with the addresses of the joined nodes that have last connected, one on each line.
pub const GUESTS_FILE: &str = "guests";

/// The number of disconnected guests that are remembered in [`GUESTS_FILE`].
const ABSENT_GUESTS: usize = 64;

/// The contents of `team.toml`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Team {
    /// Tells apart networks with one genesis, such as two that were started from one state file.
    pub instance: String,
    /// The address of the restricted API for remote clients.
    pub visitors: Option<SocketAddr>,
    /// Set if this node has joined a network that somebody else runs.
    pub joined: Option<Joined>,
    /// The nodes.
    pub members: Vec<Member>,
}

/// What a joined node knows of its network.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Joined {
    /// The URL through which it has joined.
    pub address: String,
    /// The token of the network's nodes.
    pub token: Option<String>,
    /// Their certificate, or that of its issuer.
    pub ca: Option<PathBuf>,
    /// Whether the token may be sent unencrypted.
    pub insecure: bool,
}

/// Where a node listens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// Its account among peers.
    pub account: String,
    /// Its computer. If this is empty, it is that of the node which tells of it, under whatever name that was reached.
    pub host: String,
    /// The port for peers.
    pub p2p_port: u16,
    /// The port of the API; 0 for a node that has joined.
    pub api_port: u16,
}

impl Team {
    /// Reads the file in a node's directory; `None` if there is none.
    pub fn load(dir: &Path) -> Result<Option<Team>, Error> {
        let file = dir.join(TEAM_FILE);
        let remedy = "remove the file, and run `taonet up` or `taonet start` again";
        match files::read(&file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(Error::config(&file, error, remedy)),
            Ok(text) => toml::from_str(&text).map_err(|error| Error::config(&file, error.message(), remedy)),
        }
    }

    /// Writes the file, for its owner only.
    pub fn save(&self, dir: &Path) -> io::Result<()> {
        files::replace(&dir.join(TEAM_FILE), toml::to_string(self).map_err(io::Error::other)?.as_bytes())
    }

    /// The address on which guest nodes connect as peers: the port after that of the visitors' API.
    pub(crate) fn peers_address(&self) -> Option<SocketAddr> {
        self.visitors.map(|api| SocketAddr::new(api.ip(), api.port().saturating_add(1)))
    }

    /// Adds the visitors' IP address to the addresses of a server, with the same ports.
    pub(crate) fn opened(&self, own: &[SocketAddr]) -> Vec<SocketAddr> {
        let Some(ip) = self.visitors.map(|api| api.ip()) else { return own.to_vec() };

        let mut addresses = Vec::new();
        for address in own {
            let for_visitors = SocketAddr::new(ip, address.port());
            if address.ip() == ip || address.ip().is_unspecified() {
                addresses.push(*address);
            } else if ip.is_unspecified() {
                // The address 0.0.0.0 includes the others, and cannot be bound beside them.
                addresses.push(for_visitors);
            } else {
                addresses.extend([*address, for_visitors]);
            }
        }
        addresses
    }
}

impl Member {
    pub(crate) fn is_guest(&self) -> bool {
        self.api_port == 0
    }

    /// The members in the answer of the node at `url`.
    pub fn all_of(answer: &proto::Team, url: &str) -> Vec<Member> {
        let uri = url.parse::<hyper::Uri>().unwrap_or_default();
        let asked = uri.host().unwrap_or_default();

        let member = |entry: &proto::Member| {
            Some(Member {
                account: entry.account.clone(),
                host: if entry.host.is_empty() { asked.to_owned() } else { entry.host.clone() },
                p2p_port: entry.p2p_port.try_into().ok()?,
                api_port: entry.api_port.try_into().ok()?,
            })
        };
        answer.members.iter().filter_map(member).collect()
    }
}

/// What a running node knows of its team.
#[derive(Default)]
pub(crate) struct Roster {
    pub(crate) dir: PathBuf,
    /// Whether this node has joined the network of others.
    pub(crate) is_joined: bool,
    pub(crate) has_visitors: bool,
    /// The host and the port of joined nodes. Only connected peers are kept, which limits their number.
    pub(crate) guests: Mutex<BTreeMap<AccountId, (String, u16)>>,
}

impl Roster {
    pub(crate) fn new(dir: &Path, team: &Team) -> Roster {
        let is_joined = team.joined.is_some();
        let has_visitors = team.visitors.is_some();
        Roster { dir: dir.into(), is_joined, has_visitors, guests: Mutex::default() }
    }

    /// Writes [`GUESTS_FILE`]: the connected guests, followed by some earlier ones.
    pub(crate) fn note(&self, guests: &BTreeMap<AccountId, (String, u16)>) {
        let file = self.dir.join(GUESTS_FILE);
        let present = guests.iter().map(|(id, (host, port))| Address::of_host(host, *port).of_node(*id));

        let earlier = files::read(&file).unwrap_or_default();
        let earlier = earlier.lines().filter_map(|line| line.parse::<Address>().ok());
        let absent = earlier.filter(|entry| entry.node().is_some_and(|id| !guests.contains_key(&id)));

        let lines = present.chain(absent.take(ABSENT_GUESTS)).map(|address| format!("{address}\n"));
        if let Err(error) = files::replace(&file, String::from_iter(lines).as_bytes()) {
            tracing::warn!("failed to save the addresses of guest nodes: {error}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_opened_to_visitors_without_binding_a_port_twice() {
        for (visitors, all) in [
            (None, "[127.0.0.1:9944]"),
            ("127.0.0.1:9850".parse().ok(), "[127.0.0.1:9944]"),
            ("192.0.2.1:9850".parse().ok(), "[127.0.0.1:9944, 192.0.2.1:9944]"),
            ("0.0.0.0:9850".parse().ok(), "[0.0.0.0:9944]"),
        ] {
            let opened = Team { visitors, ..Team::default() }.opened(&[([127, 0, 0, 1], 9944).into()]);
            assert_eq!(format!("{opened:?}"), all);
        }
    }
}
