//! The key `bootnodes` under `[p2p]`. [`P2pSettings`] cannot gain a field for it without breaking the programs that
//! construct one. So it accepts the key and drops it, and the node reads the key from the file.

use super::{NodeFile, P2pSettings, read_settings};
use crate::Error;
use serde::Deserialize;
use std::{io, path::Path};

/// The table `[p2p]`, with all its keys.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct P2pTable {
    /// Multiaddresses to listen on.
    listen: Vec<String>,
    /// Multiaddresses of the peers to stay connected to, also as `/dns4/NAME/tcp/30333`. Each may end in
    /// `/p2p/PEER_ID`.
    peers: Vec<String>,
    /// Multiaddresses of nodes to ask for more peers. Without any, the node dials only its `peers`.
    bootnodes: Vec<String>,
}

impl Default for P2pTable {
    fn default() -> P2pTable {
        let P2pSettings { listen, peers } = P2pSettings::default();
        P2pTable { listen, peers, bootnodes: Vec::new() }
    }
}

impl From<P2pTable> for P2pSettings {
    fn from(P2pTable { listen, peers, .. }: P2pTable) -> P2pSettings {
        P2pSettings { listen, peers }
    }
}

/// The bootnodes in a settings file. A node that a program starts may have no file.
pub(crate) fn read_bootnodes(file: &Path) -> Result<Vec<String>, Error> {
    #[derive(Deserialize)]
    struct OnlyP2p {
        #[serde(default)]
        p2p: P2pTable,
    }

    if !file.exists() {
        return Ok(Vec::new());
    }
    read_settings(file).map(|settings: OnlyP2p| settings.p2p.bootnodes)
}

impl NodeFile {
    /// The text that replaces the settings file `old`, whose bootnodes it keeps.
    #[doc(hidden)]
    pub fn to_toml_replacing(&self, old: &Path) -> io::Result<String> {
        let text = self.try_to_toml()?;
        let bootnodes = read_bootnodes(old).map_err(io::Error::other)?;
        if bootnodes.is_empty() {
            return Ok(text);
        }

        let mut file: toml::Table = text.parse().map_err(io::Error::other)?;
        if let Some(toml::Value::Table(p2p)) = file.get_mut("p2p") {
            p2p.insert("bootnodes".into(), bootnodes.into());
        }
        toml::to_string(&file).map_err(io::Error::other)
    }
}
