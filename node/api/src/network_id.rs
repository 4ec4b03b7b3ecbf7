//! Tells apart the networks of one computer, although their ports, their genesis and their keys may all be the same.
//!
//! Rules:
//! 1. A network's folder, which holds those of its nodes, records a random seed. The id is the hash of that seed and of
//!    the folder's path. So it survives a stop, but a copy of the folder has another.
//! 2. A client may name an id in its requests. A node of any other network refuses them (`rpc/network_check.rs`).
//! 3. Two peers with recorded ids connect only if these are equal. A node that was set up by hand, or that is a guest,
//!    has no seed, and connects to any node with its genesis.
//! 4. A network of an earlier release gets its seed when it next starts. Until then, its path alone identifies it.

use std::{env, fmt, io, path::Path};
use taonet_chain::{Domain, Hash};
use taonet_support::files;

/// The file with the seed, in the network's folder.
const SEED_FILE: &str = ".network-id";

/// The identity of a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NetworkId(pub Hash);

impl NetworkId {
    /// The request header in which a client names the network that it wants.
    pub const HEADER: &str = "taonet-network";

    /// The environment variable that tells a built-in neuron its network.
    pub const VARIABLE: &str = "TAONET_NETWORK_ID";

    /// Gives the network in `dir` a seed, unless it has one. None of its nodes may be running.
    pub fn record(dir: &Path) -> io::Result<()> {
        let file = dir.join(SEED_FILE);
        if file.exists() {
            return Ok(());
        }

        let mut seed = [0; 16];
        getrandom::fill(&mut seed).map_err(io::Error::other)?;
        files::replace(&file, hex::encode(seed).as_bytes())
    }

    /// The id of the network in `dir`; `None` if this computer has no such folder.
    pub fn of(dir: &Path) -> Option<NetworkId> {
        let dir = dir.canonicalize().ok()?;
        let seed = files::read_own(&dir.join(SEED_FILE)).unwrap_or_default();
        Some(NetworkId(Hash::of(
            Domain::SEED,
            &[seed.as_bytes(), dir.as_os_str().as_encoded_bytes()].concat(),
        )))
    }

    /// The id that the node in `dir` answers to.
    pub fn of_node(dir: &Path) -> Option<NetworkId> {
        NetworkId::of(&dir.join(".."))
    }

    /// The id that the node in `dir` compares with those of its peers.
    pub fn among_peers(dir: &Path) -> Option<NetworkId> {
        NetworkId::of_node(dir).filter(|_| dir.join("..").join(SEED_FILE).exists())
    }

    pub fn from_environment() -> Option<NetworkId> {
        Hash::from_hex(&env::var(NetworkId::VARIABLE).ok()?).map(NetworkId)
    }
}

impl fmt::Display for NetworkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}
