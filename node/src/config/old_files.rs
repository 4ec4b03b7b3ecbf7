//! Reads what the first release wrote into `node.toml`, and today's release does not.

use super::P2pTable;
use std::{collections::BTreeSet, path::Path};
use taonet_support::logging::print_note;

/// Replaces each QUIC address with the TCP address of the same port. The node listens there, and so do its peers.
pub(super) fn quic_to_tcp(p2p: &mut P2pTable, file: &Path) {
    let is_quic = |address: &&mut String| address.contains("/udp/") && address.contains("/quic-v1");
    let replace = |address: &mut String| *address = address.replace("/udp/", "/tcp/").replace("/quic-v1", "");
    if p2p.listen.iter_mut().chain(&mut p2p.peers).filter(is_quic).map(replace).count() == 0 {
        return;
    }

    // Both transports often had the same port number.
    let mut seen = BTreeSet::new();
    p2p.listen.retain(|address| seen.insert(address.clone()));
    print_note(&format!("note: in {}, `/udp/PORT/quic-v1` is now `/tcp/PORT`", file.display()));
}
