//! The released views of a node's settings. Programs write them as literals, so they never gain a field.
//!
//! Rules:
//! 1. If a view has no field for a key that is set, making the view prints a warning that names the key.
//! 2. A node that starts from a [`Config`] takes those keys from the `node.toml` in its directory.

use super::{
    DATABASE_NAME, FILE_NAME, NodeConfig, P2pTable, RpcTable, Settings, StorageTable, TlsSettings,
    TrustedBlock,
};
use crate::{Error, client::Access, operations::telemetry::print_note, store::History};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
};
use taonet_chain::{Genesis, Keypair, encoding::expect_serialized};

/// The file `node.toml`, without newer keys such as `bootnodes`. Reading a file that sets one prints a warning, because
/// [`NodeFile::to_toml`] cannot write it back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Settings")]
pub struct NodeFile {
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
    pub p2p: P2pSettings,
    /// The API for clients.
    pub rpc: RpcSettings,
    /// The database.
    pub storage: StorageSettings,
}

/// How a node connects to its peers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "P2pTable")]
pub struct P2pSettings {
    /// Multiaddresses to listen on.
    pub listen: Vec<String>,
    /// Multiaddresses of the peers to dial first, also as `/dns4/NAME/tcp/30333`. Each may end in `/p2p/PEER_ID`.
    pub peers: Vec<String>,
}

/// How a node serves its clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RpcSettings {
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
pub struct StorageSettings {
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

/// A node's settings with the contents of the files that they name: everything that [`crate::spawn`] needs.
#[derive(Clone, Debug)]
pub struct Config {
    /// The node's directory.
    pub dir: PathBuf,
    /// The settings.
    pub settings: NodeFile,
    /// The network.
    pub genesis: Genesis,
    /// The node's identity among its peers. An authority also signs its votes with this key.
    pub key: Keypair,
}

impl Config {
    /// Reads `dir/node.toml` and the files that it names.
    pub fn load(dir: &Path) -> Result<Config, Error> {
        let NodeConfig { dir, settings, genesis, key } = NodeConfig::load(dir)?;
        Ok(Config { dir, settings: settings.into(), genesis, key })
    }

    /// The directory of the database.
    pub fn database(&self) -> PathBuf {
        self.dir.join(DATABASE_NAME)
    }

    /// How much history the database keeps.
    pub fn history(&self) -> History {
        self.settings.with_defaults().history()
    }

    /// Adds the settings that this view has no field for (rule 2).
    pub(crate) fn completed(self) -> NodeConfig {
        let Config { dir, settings, genesis, key } = self;
        let file = dir.join(FILE_NAME);

        // A program that brings its own settings needs no valid file.
        let stored = Settings::load(&file).unwrap_or_else(|error| {
            if file.exists() {
                print_note(&format!("warning: {error}; starting the node without this file"));
            }
            Settings::default()
        });
        NodeConfig { dir, settings: settings.applied_to(stored), genesis, key }
    }
}

impl NodeFile {
    /// Reads a settings file.
    pub fn load(file: &Path) -> Result<NodeFile, Error> {
        Settings::load(file).map(NodeFile::from)
    }

    /// The text of the file.
    ///
    /// # Panics
    /// If one of its paths is not UTF-8, which TOML cannot express.
    pub fn to_toml(&self) -> String {
        self.with_defaults().to_toml().unwrap_or_else(|error| panic!("failed to write {FILE_NAME}: {error}"))
    }

    /// The address of the API and the credentials for it, for programs that can read the node's directory. The
    /// certificate must be valid for that address.
    pub fn api_access(&self, dir: &Path) -> Result<(String, Access), Error> {
        self.with_defaults().api_access(dir)
    }

    fn with_defaults(&self) -> Settings {
        self.clone().applied_to(Settings::default())
    }

    fn applied_to(self, mut all: Settings) -> Settings {
        all.name = self.name;
        all.genesis = self.genesis;
        all.key = self.key;
        all.log = self.log;
        all.trust_empty = self.trust_empty;
        all.trust = self.trust;
        all.held = self.held;
        all.check_invariants = self.check_invariants;

        all.p2p.listen = self.p2p.listen;
        all.p2p.peers = self.p2p.peers;

        all.rpc.address = self.rpc.address;
        all.rpc.token = self.rpc.token;
        all.rpc.insecure = self.rpc.insecure;
        all.rpc.substrate = self.rpc.substrate;
        all.rpc.tls = self.rpc.tls;

        all.storage.history = self.storage.history;
        all.storage.archive = self.storage.archive;
        all.storage.free_mib = self.storage.free_mib;
        all.storage.chunk_mib = self.storage.chunk_mib;
        all
    }
}

#[doc(hidden)]
impl From<Settings> for NodeFile {
    fn from(all: Settings) -> NodeFile {
        // The crate `toml` has no value for the upper half of `u64`.
        let whole = expect_serialized(serde_json::to_value(&all));
        let P2pTable { listen, peers, .. } = all.p2p;
        let RpcTable { address, token, insecure, substrate, tls, .. } = all.rpc;
        let StorageTable { history, archive, free_mib, chunk_mib, .. } = all.storage;
        let view = NodeFile {
            name: all.name,
            genesis: all.genesis,
            key: all.key,
            log: all.log,
            trust_empty: all.trust_empty,
            trust: all.trust,
            held: all.held,
            check_invariants: all.check_invariants,
            p2p: P2pSettings { listen, peers },
            rpc: RpcSettings { address, token, insecure, substrate, tls },
            storage: StorageSettings { history, archive, free_mib, chunk_mib },
        };

        warn_of_lost_keys("", &whole, &expect_serialized(serde_json::to_value(&view)));
        view
    }
}

#[doc(hidden)]
impl From<P2pTable> for P2pSettings {
    fn from(p2p: P2pTable) -> P2pSettings {
        NodeFile::from(Settings { p2p, ..Settings::default() }).p2p
    }
}

/// Names each key of `whole` that `view` lacks. `prefix` is the path of these tables in the file.
fn warn_of_lost_keys(prefix: &str, whole: &Value, view: &Value) {
    for (key, value) in whole.as_object().into_iter().flatten() {
        match view.get(key) {
            None => print_note(&format!(
                "warning: `NodeFile` has no field for `{prefix}{key}`, so `to_toml` omits it; the node \
                 still reads this setting from its {FILE_NAME}"
            )),
            Some(kept) => warn_of_lost_keys(&format!("{prefix}{key}."), value, kept),
        }
    }
}

impl Default for NodeFile {
    fn default() -> NodeFile {
        Settings::default().into()
    }
}

impl Default for P2pSettings {
    fn default() -> P2pSettings {
        NodeFile::default().p2p
    }
}

impl Default for RpcSettings {
    fn default() -> RpcSettings {
        NodeFile::default().rpc
    }
}

impl Default for StorageSettings {
    fn default() -> StorageSettings {
        NodeFile::default().storage
    }
}
