//! Writes the folder of one node that joins an existing network, for `taonet export nodes --genesis`.
//!
//! The folder has its own copy of the genesis, so it can be moved. No node is asked, so the network need not run yet.

use super::{Exported, ExportedNode, READABLE, keyring::new_key, write_node};
use crate::{
    launch::plan::invalid,
    lifecycle::remote::{P2P_PORT, RPC_PORT},
};
use std::{
    fs, io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener},
    path::{self, Path},
};
use taonet_chain::Genesis;
use taonet_node::config::Settings;
use taonet_p2p::Address;
use taonet_support::files;

/// How many ports are tried, from the default one on.
const PORTS_TRIED: u16 = 256;

/// Where a node listens.
struct Sockets {
    p2p: SocketAddr,
    rpc: SocketAddr,
}

/// Writes a node with a new key into `folder`, and names it after that folder.
///
/// # Errors
/// Returns `InvalidInput` if the genesis is invalid. Nothing is written in that case.
pub fn write(folder: &Path, genesis: &Genesis, bootnodes: &[Address]) -> io::Result<Exported> {
    genesis.build().map_err(invalid)?;
    let key = new_key()?;
    let Sockets { p2p, rpc } = free_sockets(genesis, bootnodes)?;

    let mut settings = Settings::default();
    if let Some(name) = path::absolute(folder)?.file_name() {
        settings.name = name.to_string_lossy().into_owned();
    }
    settings.rpc.address = rpc;
    settings.p2p.bootnodes = bootnodes.iter().map(Address::to_string).collect();
    settings.p2p.listen = vec![Address::tcp(p2p).to_string()];
    if p2p.ip().is_unspecified() && bootnodes.iter().any(|bootnode| bootnode.socket().is_ipv6()) {
        settings.p2p.listen.push(Address::tcp((Ipv6Addr::UNSPECIFIED, p2p.port()).into()).to_string());
    }

    // The genesis comes first, so that of two simultaneous exports only one goes on.
    fs::create_dir_all(folder)?;
    let genesis_file = folder.join(&settings.genesis);
    files::create(&genesis_file, genesis.to_toml().as_bytes(), READABLE)?;
    write_node(folder, &settings, &key)?;

    let node = ExportedNode {
        name: settings.name,
        dir: folder.to_owned(),
        account: key.account(),
        host: p2p.ip().to_string(),
        p2p: Address::tcp(p2p).of_node(key.account()).to_string(),
        rpc: format!("http://{rpc}"),
    };
    Ok(Exported {
        genesis: genesis_file,
        nodes: vec![node],
        neurons: Vec::new(),
        keys: Vec::new(),
        is_open: genesis.kind().is_open(),
    })
}

/// The default ports, or the next ones that no other node on this computer has.
fn free_sockets(genesis: &Genesis, bootnodes: &[Address]) -> io::Result<Sockets> {
    let ips = Vec::from_iter(bootnodes.iter().map(|bootnode| bootnode.socket().ip()));
    let local_ip = ips.first().copied().filter(|_| ips.iter().all(IpAddr::is_loopback));

    // The nodes of a network on this computer keep their ports even while they are stopped.
    let reserved = if local_ip.is_some() { genesis.authorities.len() } else { 0 };
    let mut candidates = (0..PORTS_TRIED).skip(reserved).map(|offset| Sockets {
        p2p: SocketAddr::new(local_ip.unwrap_or(Ipv4Addr::UNSPECIFIED.into()), P2P_PORT + offset),
        rpc: SocketAddr::new(local_ip.unwrap_or(Ipv4Addr::LOCALHOST.into()), RPC_PORT + offset),
    });

    let is_free = |socket: SocketAddr| {
        bootnodes.iter().all(|bootnode| bootnode.socket() != socket) && TcpListener::bind(socket).is_ok()
    };
    candidates.find(|sockets| is_free(sockets.p2p) && is_free(sockets.rpc)).ok_or_else(|| {
        io::Error::other(format!(
            "failed to find free ports: tried {PORTS_TRIED} pairs, starting at {P2P_PORT} and {RPC_PORT}"
        ))
    })
}
