//! Opens a network of this computer to others: `taonet up --listen`.
//!
//! `share` only stores the address. Before a node starts, `Sharing::prepare_start` writes a `Team` into each node's
//! folder: the node's own address for visitors, the ports of all nodes, and the instance id.
//!
//! Rules:
//! 1. The nodes keep their loopback addresses, which the owner's commands and neurons use. Each also gets two ports for
//!    *visitors*, which are remote clients and guest nodes ([`taonet_node::team`]). The ports follow from the number of
//!    the node's key, so they never change.
//! 2. The network's folder stores the address, so it also applies to nodes that start later. The user has agreed to
//!    share only this folder, so a copy of it is not shared.
//! 3. A node that begins a new chain gives the network a new [`Team::instance`], so that the guest nodes follow.

use super::seats::KEYS;
use crate::{
    base::{NetworkDir, unwritable},
    disk::records::record::{NetworkRecord, NodeRecord},
};
use serde::{Deserialize, Serialize};
use std::{
    fs, io,
    net::{SocketAddrV4, TcpListener, UdpSocket},
    path::{Path, PathBuf},
};
use taonet_api::{ApiError, ErrorName};
use taonet_chain::DevOptions;
use taonet_node::{
    health::Problem,
    store::StoredChain,
    team::{Member, Team},
};
use taonet_support::files;

/// To whom a network is open.
#[derive(Clone, Copy, Default)]
pub struct Opening {
    /// The address at which other computers reach it.
    pub listen: Option<SocketAddrV4>,
    /// Whether pages of all sites may use the SDK's endpoint.
    pub allows_all_origins: bool,
}

/// The first port may be this high, so that those of all nodes exist.
pub const HIGHEST_PORT: u16 = 65_000;

#[derive(Serialize, Deserialize)]
struct Listen {
    address: SocketAddrV4,
    /// The folder for which the user has named the address.
    dir: PathBuf,
    /// See [`Team::instance`].
    instance: String,
}

impl Listen {
    fn read(dir: &Path) -> Option<Listen> {
        Listen::read_for_any_folder(dir)
            .filter(|listen| listen.dir == dir && listen.address.port() <= HIGHEST_PORT)
    }

    fn read_for_any_folder(dir: &Path) -> Option<Listen> {
        serde_json::from_str(&files::read_own(&NetworkDir::at(dir).shared_address()).ok()?).ok()
    }

    /// Writes the file. Without an instance, a new one is drawn.
    fn write(dir: &Path, address: SocketAddrV4, instance: Option<String>) -> io::Result<()> {
        let mut entropy = [0; 8];
        getrandom::fill(&mut entropy).map_err(io::Error::other)?;
        let instance = instance.unwrap_or_else(|| hex::encode(entropy));
        files::replace(
            &NetworkDir::at(dir).shared_address(),
            &serde_json::to_vec(&Listen { address, dir: dir.into(), instance })?,
        )
    }
}

/// Opens the network in `dir` from the next start of its nodes on.
pub fn share(dir: &Path, opening: Opening) -> Result<(), ApiError> {
    let marker = NetworkDir::at(dir).all_origins();
    if opening.allows_all_origins {
        marker.set().map_err(unwritable)?;
    } else {
        marker.clear().map_err(unwritable)?;
    }

    let Some(address) = opening.listen else { return Ok(()) };
    Listen::write(dir, address, Listen::read(dir).map(|old| old.instance)).map_err(unwritable)
}

/// The visitors' address of the node with this number. Its port for peers is the next one.
fn address_of(first: SocketAddrV4, number: u16) -> SocketAddrV4 {
    SocketAddrV4::new(*first.ip(), first.port() + 2 * number)
}

/// Checks that the nodes with these numbers can listen.
pub fn check_free(first: SocketAddrV4, numbers: impl IntoIterator<Item = u16>) -> Result<(), ApiError> {
    let ip = first.ip();
    let api_ports = numbers.into_iter().map(|number| address_of(first, number).port());

    for port in api_ports.flat_map(|api| [api, api + 1]) {
        let Err(error) = TcpListener::bind((*ip, port)) else { continue };

        let remedy = match error.kind() {
            io::ErrorKind::AddrNotAvailable => {
                "Pass one of this computer's addresses to --listen, or 0.0.0.0 for all of them.".to_owned()
            }
            _ => format!(
                "Each node needs two consecutive ports. Specify a different starting port: --listen {ip}:PORT"
            ),
        };
        return Err(ApiError::invalid(format!("failed to listen on {ip}:{port}: {error}"), &remedy));
    }
    Ok(())
}

/// How a network is shared with other computers.
#[derive(Clone, Copy)]
pub struct Sharing<'r> {
    record: &'r NetworkRecord,
}

impl NetworkRecord {
    pub fn sharing(&self) -> Sharing<'_> {
        Sharing { record: self }
    }
}

impl Sharing<'_> {
    /// The address of `--listen`, if the network is shared.
    pub fn listen(self) -> Option<SocketAddrV4> {
        Listen::read(&self.record.dir).map(|listen| listen.address)
    }

    /// A note for the user if the network was shared from another folder, and so is not shared now.
    pub fn note_if_moved(self) -> Option<String> {
        let Listen { address, dir, .. } = Listen::read_for_any_folder(&self.record.dir)?;
        let note = format!(
            "the folder was moved or copied, so other computers cannot reach the network until you resume it \
             with --listen {address}"
        );
        (dir != self.record.dir).then_some(note)
    }

    /// The problem if this computer no longer has the shared address, as after DHCP has given it another one. No node
    /// can start until then.
    pub(crate) fn lost_address(self) -> Option<Problem> {
        let ip = *self.listen()?.ip();
        let is_lost =
            UdpSocket::bind((ip, 0)).is_err_and(|error| error.kind() == io::ErrorKind::AddrNotAvailable);
        if !is_lost {
            return None;
        }

        let id = &self.record.id;
        let sentence = format!("this computer no longer has the address {ip}, so others cannot reach {id}");
        // The second command has no backticks, because it cannot be run as it is.
        let remedy = format!(
            "run `taonet down --keep {id}`, then resume the network at this computer's new address: \
             taonet up -d --name {id} --insecure --listen ADDRESS"
        );
        Some(Problem::lasting(ErrorName::AddressGone, sentence, remedy))
    }

    /// Fails if this computer no longer has the shared address.
    pub(crate) fn check_address(self) -> Result<(), ApiError> {
        self.lost_address().map_or(Ok(()), |problem| Err(problem.into()))
    }

    /// Whether a new node with this number could listen for visitors. That is always so if the network is not shared.
    pub(crate) fn has_ports_for(self, number: u16) -> bool {
        let Some(first) = self.listen() else { return true };
        let api_port = address_of(first, number).port();

        // The SDK's port is shared too, and stays reserved while its node is stopped.
        let sdk_urls = self.record.nodes.iter().filter_map(|node| node.substrate.as_deref());
        let mut sdk_ports = sdk_urls.filter_map(|url| url.rsplit(':').next()?.parse::<u16>().ok());
        !sdk_ports.any(|port| [api_port, api_port + 1].contains(&port)) && check_free(first, [number]).is_ok()
    }

    /// Updates the files that tell the nodes where to listen for other computers, before `node` starts.
    pub(crate) fn prepare_start(self, node: &NodeRecord) -> io::Result<()> {
        // The files pass on the instance id, so they come second.
        self.renew_instance(node)?;
        self.write_team()
    }

    /// Gives a shared network a new instance id if this node, which is about to start, will begin a new chain. That
    /// happens if it had blocks before, no node has any now, and it may vote at once.
    fn renew_instance(self, node: &NodeRecord) -> io::Result<()> {
        let Some(address) = self.listen() else { return Ok(()) };
        if !node.folder().has_blocks().is_set() {
            return Ok(());
        }

        let votes =
            node.folder().never_signed().is_set() || node.settings().is_ok_and(|file| file.trust_empty);
        let has_blocks = |other: &NodeRecord| {
            let stored = StoredChain::read(&other.folder().database());
            stored.is_ok_and(|chain| chain.head.id.to_string() != self.record.genesis)
        };

        if votes && !self.record.nodes.iter().any(has_blocks) {
            Listen::write(&self.record.dir, address, None)
        } else {
            Ok(())
        }
    }

    /// The number of each node's development key, which decides its ports. A node from a state file may have another
    /// key, and then gets `KEYS` plus its index.
    pub fn node_numbers(self) -> impl Iterator<Item = u16> {
        let number =
            |node: &NodeRecord| (0..KEYS).find(|number| DevOptions::authority_uri(*number) == node.uri);
        self.record.nodes.iter().zip(KEYS..).map(move |(node, other)| number(node).unwrap_or(other))
    }

    /// The address at which visitors reach each node; none if the network is not shared.
    pub fn visitors_addresses(self) -> Vec<SocketAddrV4> {
        let all = |first| self.node_numbers().map(move |number| address_of(first, number));
        self.listen().into_iter().flat_map(all).collect()
    }

    /// Tells every node where it listens for visitors, and where the others do. A running node reads the list anew.
    fn write_team(self) -> io::Result<()> {
        let Some(Listen { instance, .. }) = Listen::read(&self.record.dir) else {
            // A copy of a shared network still has the files, but must not be shared.
            let files = self.record.nodes.iter().map(|node| node.folder().team());
            return files.filter(|file| file.exists()).try_for_each(fs::remove_file);
        };

        let addresses = self.visitors_addresses();
        let member = |(node, api): (&NodeRecord, &SocketAddrV4)| Member {
            account: node.authority.clone(),
            host: String::new(),
            p2p_port: api.port() + 1,
            api_port: api.port(),
        };
        let members = self.record.nodes.iter().zip(&addresses).map(member).collect();
        let mut team = Team { instance, members, ..Team::default() };

        for (node, address) in self.record.nodes.iter().zip(addresses) {
            team.visitors = Some(address.into());
            if Team::load(&node.dir).ok().flatten().as_ref() != Some(&team) {
                team.save(&node.dir)?;
            }
        }
        Ok(())
    }
}
