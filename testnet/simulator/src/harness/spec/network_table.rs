//! The table `[network]` of a network file, and its choice of how authorities are chosen.
//!
//! [`NetworkSettings`] can be written as a literal, and so cannot get a field for `consensus`. The choice is an entry
//! of its `params`, which never reaches those of the genesis.

use super::{NetworkSettings, NetworkSpec, Preset, tables};
use crate::sim::Link;
use serde::Deserialize;
use taonet_chain::{
    ConsensusMode, DevOptions, Error, Genesis,
    genesis::{ParamTexts, extras::Extra},
};

pub(super) const CONSENSUS: Extra<ConsensusMode> = Extra::new("consensus", "Write authority or stake.");

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct NetworkTable {
    /// The base set of parameters and block timing; by default `dev`.
    preset: Preset,
    /// The number of nodes, `n0`, `n1`, …; by default 4. Up to 64 run as processes, and up to 128 in a simulation.
    authorities: Option<u16>,
    /// The minimum time between two blocks, in milliseconds; by default the preset's. More than 32 processes on two
    /// cores need 1000.
    slot_ms: Option<u64>,
    /// Parameters of the network, by name: `{ era_length = 40 }`.
    params: ParamTexts,
    /// Initial parameters for all subnets, by name.
    #[serde(deserialize_with = "tables::params")]
    new_subnet: ParamTexts,
    /// The faults of every link between nodes: `latency_ms`, `jitter_ms` and `loss_percent`. Only a scenario or a
    /// simulated cluster can have them.
    link: Link,
    /// How authorities are chosen: `authority` (appointed by governance; the default) or `stake` (elected at the end of
    /// every era). With `stake`, `n0` starts with 10,000 TAO on root, and each further node with 1,000 more.
    consensus: Option<ConsensusMode>,
}

impl From<NetworkTable> for NetworkSettings {
    fn from(table: NetworkTable) -> NetworkSettings {
        let NetworkTable { preset, authorities, slot_ms, params, new_subnet, link, consensus } = table;
        let authorities = authorities.unwrap_or(NetworkSettings::default().authorities);

        let mut settings = NetworkSettings { preset, authorities, slot_ms, params, new_subnet, link };
        if let Some(mode) = consensus {
            settings.set_consensus(mode);
        }
        settings
    }
}

impl NetworkSettings {
    /// Sets how authorities are chosen.
    #[doc(hidden)]
    pub fn set_consensus(&mut self, mode: ConsensusMode) {
        CONSENSUS.write(&mut self.params, mode);
    }
}

impl NetworkSpec {
    /// Applies `consensus`. Elected authorities get the same root stakes as in the development preset.
    pub(super) fn add_election(&self, genesis: &mut Genesis) -> Result<(), Error> {
        let consensus = CONSENSUS.read(&self.network.params, "params")?;
        if consensus == ConsensusMode::Authority {
            return Ok(());
        }

        let authorities = self.network.authorities;
        let mut stakes =
            Genesis::dev(DevOptions { authorities, consensus, ..DevOptions::default() }).root.stakes;
        stakes.retain(|stake| genesis.authorities.iter().any(|authority| authority.account == stake.hotkey));

        genesis.consensus = consensus;
        genesis.root.stakes.extend(stakes);
        Ok(())
    }
}
