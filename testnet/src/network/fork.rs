//! A network that continues a subnet of another one.
//!
//! Nobody here has the keys of its neurons. A program can run as one of them: the neuron gets new keys, and keeps its
//! stake, weights and bonds. It is named by its UID, and its role follows from its validator permit.

use super::{
    neurons::{MINER, VALIDATOR, neuron},
    record::NeuronRecord,
    sdk,
};
use std::collections::BTreeMap;
use taonet_chain::{
    DevOptions, Genesis,
    genesis::{GenesisAccount, GenesisAuthority, GenesisNeuron},
};
use taonet_simulator::harness::keys::{self, KeyName};
use taonet_subnets::amount::Tao;

/// A genesis that continues another network, and its subnet.
#[derive(Clone, Debug)]
pub struct Fork {
    /// The genesis.
    pub genesis: Genesis,
    /// The subnet whose neurons programs can replace.
    pub netuid: u16,
}

impl Fork {
    /// Forks subnet `netuid`, or by default the first subnet that has neurons. `None` if no such subnet exists.
    pub fn new(genesis: Genesis, netuid: Option<u16>) -> Option<Fork> {
        let mut subnets = genesis.subnets.iter();
        let subnet =
            subnets.find(|one| netuid.map_or(!one.neurons.is_empty(), |netuid| netuid == one.netuid));
        let netuid = subnet?.netuid;
        Some(Fork { genesis, netuid })
    }

    fn neuron(&self, uid: &str) -> Option<&GenesisNeuron> {
        let subnet = self.genesis.subnets.iter().find(|subnet| subnet.netuid == self.netuid)?;
        subnet.neurons.get(uid.parse::<usize>().ok()?)
    }

    /// The neurons that have programs.
    pub(super) fn neurons(&self, programs: &BTreeMap<String, String>) -> Result<Vec<NeuronRecord>, String> {
        let known = programs.keys().filter_map(|uid| Some((uid, self.neuron(uid)?)));
        let record = |(uid, one): (&String, &GenesisNeuron)| {
            let uri = |which| keys::uri(uid, which).ok_or_else(|| format!("invalid name `{uid}`"));
            let role = if one.permit { VALIDATOR } else { MINER };
            neuron(uid, (uri(KeyName::Hot)?, uri(KeyName::Cold)?), self.netuid, role)
        };
        known.map(record).collect()
    }

    /// The genesis with these authorities, and with the keys of these neurons.
    pub(super) fn genesis(&self, authorities: u16, neurons: &[NeuronRecord]) -> Result<Genesis, String> {
        let account = |uri: &str| sdk::account(uri).map_err(|error| error.to_string());
        let mut genesis = self.genesis.clone();
        genesis.authorities.clear();
        for index in 0..authorities {
            let account = account(&DevOptions::authority_uri(index))?;
            genesis.authorities.push(GenesisAuthority { account, power: 1 });
        }
        for neuron in neurons {
            let Some(real) = self.neuron(&neuron.name) else { continue };
            let (hotkey, coldkey) = (account(&neuron.uri)?, account(&neuron.coldkey_uri)?);
            sdk::change_keys(&mut genesis, (real.hotkey, hotkey), (real.coldkey, coldkey));
            genesis.accounts.push(GenesisAccount { account: coldkey, balance: Tao::whole(1_000) });
        }
        Ok(genesis)
    }
}
