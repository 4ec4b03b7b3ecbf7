//! What commands need to know about a network's genesis. Reading a large genesis takes seconds, so these facts are
//! stored beside it. They are worked out again if they are missing, or if the genesis was edited.

use super::record::NetworkRecord;
use crate::base::NetworkDir;
use serde::{Deserialize, Serialize};
use std::{fs, io, time::SystemTime};
use taonet_chain::{Genesis, NetworkKind, genesis::DEV_NETUID};
use taonet_node::config::load_genesis;
use taonet_support::files;

#[derive(Serialize, Deserialize)]
pub struct GenesisSummary {
    source: Stamp,
    kind: NetworkKind,
    pub(crate) runtime: u16,
    /// As text, because a later version may have stored a revision that this one does not know.
    pub(crate) revision: String,
    pub(crate) forked_netuid: Option<u16>,
    /// Subnet 1 if the genesis has it, and otherwise its first subnet.
    pub(crate) first_netuid: Option<u16>,
}

/// Tells the versions of the genesis file apart.
#[derive(PartialEq, Serialize, Deserialize)]
struct Stamp {
    bytes: u64,
    modified: SystemTime,
}

impl Stamp {
    fn of(folder: &NetworkDir) -> io::Result<Stamp> {
        let file = fs::metadata(folder.genesis())?;
        Ok(Stamp { bytes: file.len(), modified: file.modified()? })
    }
}

impl GenesisSummary {
    /// Summarizes `genesis`, which must be the one in the folder, and stores the summary if the folder allows it.
    pub(crate) fn store(folder: &NetworkDir, genesis: &Genesis) -> io::Result<GenesisSummary> {
        let netuids = genesis.subnets.iter().map(|subnet| subnet.netuid);
        let summary = GenesisSummary {
            source: Stamp::of(folder)?,
            kind: genesis.kind(),
            runtime: genesis.runtime().number,
            revision: genesis.revision().to_string(),
            forked_netuid: genesis.forked_netuid(),
            first_netuid: netuids.min_by_key(|netuid| *netuid != DEV_NETUID),
        };

        // Without the file, later commands are only slower.
        if let Ok(text) = serde_json::to_vec(&summary) {
            let _ = files::replace(&folder.genesis_summary(), &text);
        }
        Ok(summary)
    }

    /// The kind that the network had at its start.
    pub fn kind(&self) -> NetworkKind {
        self.kind
    }

    fn read(folder: &NetworkDir) -> io::Result<GenesisSummary> {
        let text = files::read_own(&folder.genesis_summary()).unwrap_or_default();

        match serde_json::from_str::<GenesisSummary>(&text) {
            Ok(stored) if Stamp::of(folder).is_ok_and(|now| now == stored.source) => Ok(stored),
            _ => GenesisSummary::store(folder, &load_genesis(&folder.genesis()).map_err(io::Error::other)?),
        }
    }
}

impl NetworkRecord {
    pub fn genesis_summary(&self) -> io::Result<GenesisSummary> {
        GenesisSummary::read(&self.folder())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::DevOptions;

    #[test]
    fn the_genesis_is_read_again_only_after_an_edit() -> io::Result<()> {
        let dir = tempfile::tempdir()?;
        let folder = NetworkDir::at(dir.path());
        let genesis = Genesis::dev(DevOptions::default());
        let text = genesis.to_toml();
        fs::write(folder.genesis(), &text)?;
        let first = GenesisSummary::read(&folder)?;

        // Nobody could parse this, but it has the same stamp.
        fs::write(folder.genesis(), "?".repeat(text.len()))?;
        fs::File::open(folder.genesis())?.set_modified(first.source.modified)?;
        assert_eq!(GenesisSummary::read(&folder)?.revision, genesis.revision().to_string());

        fs::write(folder.genesis(), text.replace("dev = true", "dev = false"))?;
        assert!(first.kind.is_development() && !GenesisSummary::read(&folder)?.kind.is_development());
        Ok(())
    }
}
