//! Writes and updates the folders and addresses of nodes that are added, restored or resumed after a network's start.
//!
//! `taonet net add` and the start from a state file call `write`, and then `introduce`, so that the nodes know each
//! other. A resumed network calls `move_to_free_ports`. A node's addresses are both in its settings file and in its
//! `NodeRecord`. These functions write the settings, and the caller must write the network's record.
//! `Ports::reserve(port)` returns that port if it is free, and a new one if it is taken or 0.

use super::{Options, PlannedNode, invalid, key};
use crate::network::{
    ports::Ports,
    stored::{
        folders::copy_folder,
        record::{NetworkRecord, NodeRecord},
    },
};
use std::{
    fs, io,
    net::{Ipv4Addr, SocketAddr},
    path::{Component, Path},
};
use taonet_node::config::{RpcTable, Settings};
use taonet_p2p::Address;
use taonet_support::files;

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

/// Copies the token and the certificate of the node in the folder `from` for that in `to`. Files outside of the folder
/// stay where they are.
pub(crate) fn copy_credentials(rpc: &mut RpcTable, from: &Path, to: &Path) -> io::Result<()> {
    let tls = rpc.tls.iter_mut().flat_map(|tls| [&mut tls.certificate, &mut tls.key]);
    for path in rpc.token.iter_mut().chain(tls) {
        let old = from.join(&path);
        let new = to.join(&path);

        let is_inside =
            path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
        if is_inside && old.is_file() {
            if let Some(folder) = new.parent() {
                fs::create_dir_all(folder)?;
            }
            fs::copy(old, new)?;
        } else {
            *path = old.canonicalize().unwrap_or(old);
        }
    }
    Ok(())
}

impl NodeRecord {
    /// Gives a new node the first token and the first certificate that one of the others has.
    pub(crate) fn inherit_credentials(&self, others: &[NodeRecord]) -> io::Result<()> {
        for other in others {
            let own = self.settings()?.rpc;
            let mut theirs = other.settings()?.rpc;

            // Copy only what this node still lacks.
            if own.token.is_some() {
                theirs.token = None;
            }
            if own.tls.is_some() {
                theirs.tls = None;
            }
            copy_credentials(&mut theirs, &other.dir, &self.dir)?;

            self.change_settings(|file| {
                file.rpc.token = own.token.or(theirs.token);
                file.rpc.tls = own.tls.or(theirs.tls);
            })?;
        }
        Ok(())
    }

    pub(crate) fn settings(&self) -> io::Result<Settings> {
        Settings::load(&self.folder().settings()).map_err(io::Error::other)
    }

    /// Changes the node's settings for its next start. The file is written only if they differ.
    pub(crate) fn change_settings(&self, change: impl FnOnce(&mut Settings)) -> io::Result<()> {
        let old = self.settings()?;
        let mut new = old.clone();
        change(&mut new);
        if new == old {
            return Ok(());
        }
        files::replace(&self.folder().settings(), new.to_toml()?.as_bytes())
    }
}

impl NetworkRecord {
    /// Whether a new node is an archive. It is if all others are, as after `taonet up --archive`.
    pub(crate) fn has_only_archives(&self) -> bool {
        // The folder of a stopped node may be gone.
        let settings = Vec::from_iter(self.nodes.iter().filter_map(|node| node.settings().ok()));
        !settings.is_empty() && settings.iter().all(|settings| settings.storage.archive)
    }

    /// Writes the folders of stopped nodes again if they were deleted. Such a node then recovers like one that has lost
    /// its database. It gets its checkpoints from a node that still has its folder.
    pub(crate) fn rebuild_deleted_nodes(&self) -> io::Result<()> {
        let kept = Vec::from_iter(self.nodes.iter().filter(|node| node.dir.exists()).cloned());

        for node in self.nodes.iter().filter(|node| !node.dir.exists() && !node.is_running()) {
            let model = kept.first().ok_or_else(|| {
                invalid(format!(
                    "all node folders are missing; restore them, or run `taonet down {}`",
                    self.id
                ))
            })?;
            let archive = self.has_only_archives();
            let all = self.nodes.iter().map(PlannedNode::of).collect::<io::Result<Vec<_>>>()?;
            PlannedNode::of(node)?.write(&self.dir, &Options { archive, ..Options::default() }, &all)?;
            node.folder().never_signed().clear()?;
            node.inherit_credentials(&kept)?;

            let checkpoints = model.folder().checkpoints();
            if checkpoints.is_dir() {
                copy_folder(&checkpoints, &node.folder().checkpoints())?;
            }
        }
        Ok(())
    }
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
