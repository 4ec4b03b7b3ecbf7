//! The file `node.toml` of a node that `taonet start` runs. The user may change it.
//!
//! Rules:
//! 1. A start changes only what `--hosts` decides: the addresses of the network's other nodes, and an address to listen
//!    on that is no longer this node's. If those are right, the file is not written.
//! 2. A new chain begins with the settings of the node's last chain, and with copies of the files that they name. So a
//!    token is not lost with a change of the network file. `trust` and `trust_empty` stay with their chain.

use super::{P2P_PORT, RPC_PORT};
use crate::{
    base::NodeDir,
    disk::{NetworkRecord, copy_credentials, sdk},
    launch::plan::invalid,
};
use std::{
    io,
    net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket},
    path::Path,
};
use taonet_node::{
    config::{P2pTable, RpcTable, Settings},
    team::{Member, Team},
};
use taonet_p2p::Address;
use taonet_support::files;

/// Whether this computer has the IP address.
fn is_here(ip: IpAddr) -> bool {
    UdpSocket::bind((ip, 0)).is_ok()
}

/// The address on which the node of this host listens: the host's own if it is an IP address here, and otherwise all.
pub(super) fn own_ip(host: &str) -> IpAddr {
    host.parse().ok().filter(|ip| is_here(*ip)).unwrap_or(Ipv4Addr::UNSPECIFIED.into())
}

fn load(dir: &Path) -> io::Result<Option<Settings>> {
    let file = NodeDir::at(dir).settings();
    if !file.exists() {
        return Ok(None);
    }
    Settings::load(&file).map(Some).map_err(|error| invalid(format!("{error}; {}", error.remedy())))
}

/// Writes the files of the node `index`, and returns its settings. `last` is its folder for the last chain.
pub(super) fn write(
    record: &NetworkRecord,
    index: usize,
    hosts: &[String],
    last: Option<&Path>,
) -> io::Result<Settings> {
    let node = &record.nodes[index];
    let ip = own_ip(&hosts[index]);

    // Start from the stored settings, or else from those of the last chain, or else from the defaults.
    let stored = load(&node.dir)?;
    let (mut file, source) = match (&stored, last) {
        (Some(file), _) => (file.clone(), node.dir.as_path()),
        (None, Some(last)) => (carried_over(last, &node.dir)?.unwrap_or_else(|| new(&node.name, ip)), last),
        (None, None) => (new(&node.name, ip), node.dir.as_path()),
    };

    // `Team` is the list of the network's nodes and their hosts, as of the last start.
    let old_members = Team::load(source).ok().flatten().unwrap_or_default().members;
    let old_ip = old_members.get(index).and_then(|member| member.host.parse().ok());
    move_listeners(&mut file, old_ip, ip);

    // Replace the addresses of the network's other nodes, but keep any peers that the user has added.
    let others = record.nodes.iter().filter(|other| other.name != node.name);
    let others = Vec::from_iter(others.flat_map(|other| other.p2p.clone()));
    let is_ours = |peer: &String| {
        let account = peer.parse().ok().and_then(|address: Address| address.node());
        account.is_some_and(|account| record.nodes.iter().any(|node| node.authority == account.to_string()))
    };
    file.p2p.peers.retain(|peer| others.contains(peer) || !is_ours(peer));
    let missing = Vec::from_iter(others.into_iter().filter(|peer| !file.p2p.peers.contains(peer)));
    file.p2p.peers.extend(missing);

    if stored.as_ref() != Some(&file) {
        files::write(&node.folder().settings(), file.to_toml()?.as_bytes())?;
    }

    let members = record.nodes.iter().zip(hosts).map(|(node, host)| Member {
        account: node.authority.clone(),
        host: host.clone(),
        p2p_port: P2P_PORT,
        api_port: RPC_PORT,
    });
    Team { members: members.collect(), ..Team::default() }.save(&node.dir)?;
    Ok(file)
}

/// Moves a listening address to `ip` if it was on the host's previous IP address, or on one that this computer lacks.
fn move_listeners(file: &mut Settings, old_ip: Option<IpAddr>, ip: IpAddr) {
    let moved = |old: SocketAddr| {
        if Some(old.ip()) == old_ip || !is_here(old.ip()) { SocketAddr::new(ip, old.port()) } else { old }
    };

    file.rpc.address = moved(file.rpc.address);
    file.rpc.substrate = file.rpc.substrate.map(moved);

    for text in &mut file.p2p.listen {
        let Ok(address) = text.parse::<Address>() else { continue };
        let old = address.socket();
        let new = moved(old);
        if new != old {
            *text = Address::tcp(new).to_string();
        }
    }
}

fn new(name: &str, ip: IpAddr) -> Settings {
    let at = |port| SocketAddr::new(ip, port);
    let address = at(RPC_PORT);
    let substrate = Some(at(sdk::PORT));
    Settings {
        name: name.to_owned(),
        genesis: NodeDir::shared_genesis(),
        p2p: P2pTable { listen: vec![Address::tcp(at(P2P_PORT)).to_string()], ..P2pTable::default() },
        rpc: RpcTable { address, substrate, insecure: true, ..RpcTable::default() },
        ..Settings::default()
    }
}

/// The settings of the node's last chain, adapted to the new folder `dir`. Copies the token and the certificate there.
fn carried_over(last: &Path, dir: &Path) -> io::Result<Option<Settings>> {
    let Some(mut file) = load(last)? else { return Ok(None) };
    copy_credentials(&mut file.rpc, last, dir)?;
    Ok(Some(Settings { genesis: NodeDir::shared_genesis(), trust: None, trust_empty: false, ..file }))
}
