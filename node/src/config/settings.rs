//! The tables of `node.toml`.
//!
//! A new setting is a new field. It must not be written while it has its default, because an earlier release refuses a
//! key that it does not know.

use super::{TrustedBlock, read};
use crate::{
    Error,
    store::{DEFAULT_FREE_MIB, DEFAULT_HISTORY},
};
use serde::{Deserialize, Serialize};
use std::{
    io,
    net::SocketAddr,
    path::{Path, PathBuf},
};
use taonet_consensus::snapshot::MAX_CHUNK_BYTES;
use taonet_support::logging::DEFAULT_LOG;

/// The file `node.toml`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Settings {
    /// The node's name, in logs and status.
    pub name: String,
    /// The genesis file.
    pub genesis: PathBuf,
    /// The file with the node's secret seed: 64 hex digits, with mode 0600.
    pub key: PathBuf,
    /// Which log lines are written, as a `tracing` filter. `TAONET_LOG` overrides it.
    pub log: String,
    /// Lets a node vote although it has no write-ahead log. This is safe only if its key has never signed anything.
    pub trust_empty: bool,
    /// A block that the operator knows to be decided, as `HEIGHT:HASH`. Snapshot sync then verifies the changes of
    /// authorities from this block on, instead of trusting all authorities since the genesis.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust: Option<TrustedBlock>,
    /// On a development network, a node without blocks waits for a developer's command before it starts the first
    /// height. On other networks this setting has no effect.
    pub held: bool,
    /// Checks the invariants of the economy after every block, and stops when one is violated. Each check reads the
    /// whole state, so this is for small networks and for debugging.
    pub check_invariants: bool,
    /// The connection to peers.
    pub p2p: P2pTable,
    /// The API for clients.
    pub rpc: RpcTable,
    /// The database.
    pub storage: StorageTable,
}

/// How a node connects to its peers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct P2pTable {
    /// Multiaddresses to listen on.
    pub listen: Vec<String>,
    /// Multiaddresses of the peers to stay connected to, also as `/dns/NAME/tcp/30333`. Each may end in
    /// `/p2p/PEER_ID`.
    pub peers: Vec<String>,
    /// Multiaddresses of nodes to ask for more peers. Without any, the node dials only its `peers`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bootnodes: Vec<String>,
    /// The multiaddress at which others can reach this node, if it runs in a container or behind a forwarded port.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_address: Option<String>,
}

/// How a node serves its clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RpcTable {
    /// The address of gRPC and `/metrics`; port 0 picks a free port.
    pub address: SocketAddr,
    /// A file with the token that every client must send.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<PathBuf>,
    /// Allows listening on a non-loopback address without TLS.
    pub insecure: bool,
    /// The address of the Substrate endpoint, which serves the official SDK and btcli; port 0 picks a free port.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub substrate: Option<SocketAddr>,
    /// The certificate for TLS. If it is set, the API accepts only TLS connections.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<TlsSettings>,
}

/// What a node stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct StorageTable {
    /// The number of recent states that can be read; at least 1. The node keeps twelve times as many recent blocks.
    /// Older epochs and transactions are limited by their size instead, and a value below 1,000 lowers those limits.
    pub history: u64,
    /// Keeps all history, and ignores `history`. Once such a node has blocks, it never syncs from a snapshot. So if it
    /// falls far behind, it needs another archive node as a peer.
    pub archive: bool,
    /// The free disk space, in MiB, below which the node stops.
    pub free_mib: u64,
    /// The initial limit for the length of a snapshot chunk, in MiB.
    pub chunk_mib: usize,
}

/// How a node authenticates itself to clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TlsSettings {
    /// A PEM file with the certificate, followed by any intermediate certificates.
    pub certificate: PathBuf,
    /// A PEM file with the certificate's key, readable by its owner only.
    pub key: PathBuf,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            name: "node".into(),
            genesis: "genesis.toml".into(),
            key: "key".into(),
            log: DEFAULT_LOG.into(),
            trust_empty: false,
            trust: None,
            held: false,
            check_invariants: false,
            p2p: P2pTable::default(),
            rpc: RpcTable::default(),
            storage: StorageTable::default(),
        }
    }
}

impl Default for P2pTable {
    fn default() -> P2pTable {
        P2pTable {
            listen: vec!["/ip4/127.0.0.1/tcp/30333".into()],
            peers: Vec::new(),
            bootnodes: Vec::new(),
            external_address: None,
        }
    }
}

impl Default for RpcTable {
    fn default() -> RpcTable {
        let address = SocketAddr::from(([127, 0, 0, 1], 9850));
        RpcTable { address, token: None, insecure: false, substrate: None, tls: None }
    }
}

impl Default for StorageTable {
    fn default() -> StorageTable {
        StorageTable {
            history: DEFAULT_HISTORY,
            archive: false,
            free_mib: DEFAULT_FREE_MIB,
            chunk_mib: MAX_CHUNK_BYTES >> 20,
        }
    }
}

impl Settings {
    /// Reads a settings file.
    pub fn load(file: &Path) -> Result<Settings, Error> {
        let text = read(file, "create the file; `taonet node --help` shows an example")?;
        taonet_chain::genesis::runtime::read_toml(&text, &[]).map_err(|(message, span)| {
            let message = taonet_support::text::pasted(&text).unwrap_or(&message);

            // Lines count from 1.
            let line =
                span.map(|span| text.bytes().take(span.start).filter(|&byte| byte == b'\n').count() + 1);
            Error::config_at(file, line, message, "fix the line; `taonet node --help` lists all fields")
        })
    }

    /// The text of the file, or an error if one of its paths is not UTF-8.
    pub fn to_toml(&self) -> io::Result<String> {
        let tls = self.rpc.tls.iter().flat_map(|tls| [&tls.certificate, &tls.key]);
        for path in [&self.genesis, &self.key].into_iter().chain(&self.rpc.token).chain(tls) {
            taonet_support::files::utf8_path(path)?;
        }

        toml::to_string(self).map_err(io::Error::other)
    }
}
