//! Lets programs reach a network's own addresses although the user has set a proxy.

use super::inherited::Inherited;
use crate::disk::records::record::NetworkRecord;
use std::ffi::OsString;

/// Libraries differ in which of the two spellings they read first.
const EXCEPTIONS: [&str; 2] = ["no_proxy", "NO_PROXY"];

/// The addresses at which programs find nodes and miners on this computer.
const LOCAL: [&str; 5] = ["localhost", "127.0.0.1", "127.0.0.2", "0.0.0.0", "::1"];

/// The name of a variable with which the user has set a proxy. Its value may contain a password.
pub fn variable(inherited: &Inherited) -> Option<String> {
    let names =
        ["https", "http", "wss", "ws", "socks", "grpc", "all"].map(|scheme| format!("{scheme}_proxy"));
    names.into_iter().flat_map(|name| [name.to_uppercase(), name]).find(|name| inherited.text(name).is_some())
}

/// The host of a node's endpoint, which always has a port.
pub(super) fn host_of(url: &str) -> Option<&str> {
    let (host, _port) = url.split_once("://")?.1.rsplit_once(':')?;
    Some(host.trim_matches(['[', ']']))
}

/// The user's exceptions from the proxy, followed by the network's addresses. Without a proxy variable there are none,
/// because on macOS they would make Python ignore the proxy of the system.
pub fn environment(network: &NetworkRecord, inherited: &Inherited) -> Vec<(&'static str, OsString)> {
    if variable(inherited).is_none() {
        return Vec::new();
    }

    let hosts = network.nodes.iter().filter_map(|node| host_of(&node.rpc));
    let own = Vec::from_iter(LOCAL.into_iter().chain(hosts));

    let given = |name| inherited.text(name);

    // Each spelling keeps its own value, or else takes that of the other.
    let extended = |name| {
        let old = given(name).or_else(|| EXCEPTIONS.into_iter().find_map(given)).unwrap_or_default();
        let mut all = Vec::from_iter(old.split(',').filter(|host| !host.is_empty()));
        for host in &own {
            // `*` means all hosts only if it stands alone.
            if !all.contains(host) && all != ["*"] {
                all.push(host);
            }
        }

        all.join(",").into()
    };

    EXCEPTIONS.map(|name| (name, extended(name))).into()
}
