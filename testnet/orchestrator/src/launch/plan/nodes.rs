//! Writes and updates the folders and addresses of nodes that are added, restored or resumed after a network's start.
//!
//! `taonet net add` and the start from a state file call `write`, and then `introduce`, so that the nodes know each
//! other. A resumed network calls `move_to_free_ports`. A node's addresses are both in its settings file and in its
//! `NodeRecord`. These functions write the settings, and the caller must write the network's record.
//! `Ports::reserve(port)` returns that port if it is free, and a new one if it is taken or 0.

use super::{Options, PlannedNode, invalid, key};
use crate::{
    base::Ports,
    disk::{NetworkRecord, NodeRecord, copy_folder},
};
use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
};
use taonet_p2p::Address;

/// Writes the folder of a node that has no peers yet, and whose database the caller restores. With `sdk_port`, the node
/// gets an endpoint for the SDK.
pub(crate) fn write(
    network: &Path,
    name: &str,
    uri: &str,
    sdk_port: Option<u16>,
    archive: bool,
    ports: &mut Ports,
) -> io::Result<NodeRecord> {
    let mut reserve = |port| ports.reserve(port).map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    let p2p = reserve(0)?;
    let rpc = reserve(0)?;
    let substrate = sdk_port.map(reserve).transpose()?;

    let planned =
        PlannedNode { name: name.to_owned(), uri: uri.to_owned(), key: key(uri)?, p2p, rpc, substrate };
    let node = planned.write(network, &Options { archive, ..Options::default() }, &[])?;

    // The key may have signed blocks before, so the node must not claim otherwise.
    node.folder().never_signed().clear()?;
    Ok(node)
}

/// Writes the folders of stopped nodes again if they were deleted. Such a node then recovers like one that has lost
/// its database. It gets its checkpoints from a node that still has its folder.
pub(crate) fn rebuild_deleted_nodes(record: &NetworkRecord) -> io::Result<()> {
    let kept = Vec::from_iter(record.nodes.iter().filter(|node| node.dir.exists()).cloned());

    for node in record.nodes.iter().filter(|node| !node.dir.exists() && !node.is_running()) {
        let model = kept.first().ok_or_else(|| {
            invalid(format!("all node folders are missing; restore them, or run `taonet down {}`", record.id))
        })?;
        let archive = record.has_only_archives();
        let all = record.nodes.iter().map(PlannedNode::of).collect::<io::Result<Vec<_>>>()?;
        PlannedNode::of(node)?.write(&record.dir, &Options { archive, ..Options::default() }, &all)?;
        node.folder().never_signed().clear()?;
        node.inherit_credentials(&kept)?;

        let checkpoints = model.folder().checkpoints();
        if checkpoints.is_dir() {
            copy_folder(&checkpoints, &node.folder().checkpoints())?;
        }
    }
    Ok(())
}

impl PlannedNode {
    /// A node with the key and the ports of its record.
    fn of(node: &NodeRecord) -> io::Result<PlannedNode> {
        let socket = |url: &str| url.rsplit('/').next().unwrap_or(url).parse::<SocketAddr>().map_err(invalid);
        let p2p: Address = node.p2p.first().map_or("", String::as_str).parse().map_err(invalid)?;

        Ok(PlannedNode {
            name: node.name.clone(),
            uri: node.uri.clone(),
            key: key(&node.uri)?,
            p2p: p2p.socket(),
            rpc: socket(&node.rpc)?,
            substrate: node.substrate.as_deref().map(socket).transpose()?,
        })
    }
}

/// Lets every node dial all others from its next start on, and none of the addresses in `gone`.
pub(crate) fn introduce(nodes: &[NodeRecord], gone: &[String]) -> io::Result<()> {
    for node in nodes {
        node.change_settings(|file| {
            file.p2p.peers.retain(|peer| !gone.contains(peer));

            let others = nodes.iter().filter(|other| other.name != node.name).flat_map(|other| &other.p2p);
            let new: Vec<String> = others.filter(|peer| !file.p2p.peers.contains(peer)).cloned().collect();
            file.p2p.peers.extend(new);
        })?;
    }
    Ok(())
}

/// Gives stopped nodes new ports where other programs have taken theirs. `sdk_port` is the one that the user prefers.
pub(crate) fn move_to_free_ports(
    nodes: &mut [NodeRecord],
    sdk_port: Option<u16>,
    ports: &mut Ports,
) -> io::Result<()> {
    let mut gone = Vec::new();
    let mut endpoints = 0;
    for node in nodes.iter_mut() {
        let mut file = node.settings()?;
        let mut reserve_if_local = |old: SocketAddr, wanted: u16| {
            if old.ip() == Ipv4Addr::LOCALHOST {
                ports.reserve(wanted).map(|port| SocketAddr::new(old.ip(), port))
            } else {
                Ok(old)
            }
        };

        // The port for the API.
        let rpc = reserve_if_local(file.rpc.address, file.rpc.address.port())?;
        if rpc != file.rpc.address {
            file.rpc.address = rpc;
            node.rpc = format!("http://{rpc}");
            node.metrics = format!("http://{rpc}/metrics");
        }

        // The port for the SDK. Several endpoints get consecutive ports.
        if let Some(old) = file.rpc.substrate {
            let wanted = sdk_port.map(|port| if port == 0 { 0 } else { port.saturating_add(endpoints) });
            let new = reserve_if_local(old, wanted.unwrap_or(old.port()))?;
            file.rpc.substrate = Some(new);
            node.substrate = Some(format!("ws://{new}"));
            endpoints += 1;
        }

        // The peer-to-peer ports. If one changes, the other nodes must learn the new address.
        for listen in &mut file.p2p.listen {
            let Some(port) = listen.strip_prefix("/ip4/127.0.0.1/tcp/").and_then(|port| port.parse().ok())
            else {
                continue;
            };

            let new = format!("/ip4/127.0.0.1/tcp/{}", ports.reserve(port)?);
            let old = std::mem::replace(listen, new.clone());
            if new != old {
                for address in &mut node.p2p {
                    gone.push(address.clone());
                    *address = address.replace(&format!("{old}/"), &format!("{new}/"));
                }
            }
        }

        node.change_settings(|old| *old = file)?;
    }

    if gone.is_empty() { Ok(()) } else { introduce(nodes, &gone) }
}
