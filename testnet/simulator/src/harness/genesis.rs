//! The genesis of a described network.
//!
//! Rules:
//! 1. Neurons get their uids in order: first validators, with permits, then miners. Validators' alpha, and their TAO on
//!    root, are staked by their coldkeys.
//! 2. Every participant has some TAO. A participant that is also listed as an account has the balance given there.
//! 3. The seed is part of the network's name, and block 0 has a fixed time.
//! 4. If a subnet asks for beliefs or a validator pays, every neuron has a customer account with TAO for answers.

use super::{
    HarnessError,
    keys::{KeyName, cold, hot, key},
    setup::{Preset, SDK_SLOT_MS, SDK_TEMPO, Setup, SubnetSetup, default_balance},
};
use crate::sim::START_MS;
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{
    AccountId, DevOptions, Genesis, MainnetOptions, Timing,
    genesis::{GenesisAccount, GenesisNeuron, GenesisRootStake, GenesisStake, GenesisSubnet, SubnetHistory},
    keys::DEV_ACCOUNTS,
    roles::payments::customer_key,
};
use taonet_subnets::neurons::beliefs::subnets::BuiltIn;

impl Setup {
    /// The genesis of this network.
    ///
    /// # Errors
    /// The first error of the description, with what to do about it.
    pub fn genesis(&self) -> Result<Genesis, HarnessError> {
        if !(1..=128).contains(&self.authorities) {
            return Err(HarnessError::Authorities(self.authorities));
        }
        let mut genesis = self.preset();
        genesis.timestamp_ms = START_MS;
        genesis.timing.slot_ms = self.slot_ms.unwrap_or(genesis.timing.slot_ms);
        genesis.params.extend(self.params.clone());
        genesis.new_subnet.extend(self.new_subnet.clone());
        genesis.root.stakes.clear();
        genesis.subnets.clear();
        unique(self.subnets.iter().map(|subnet| subnet.name.as_str()))?;
        for (netuid, subnet) in (1..).zip(&self.subnets) {
            for validator in subnet.validators.iter().filter(|one| !one.root.is_zero()) {
                let (hotkey, coldkey) = (hot(&validator.name)?, subnet.coldkey_of(&validator.name)?);
                genesis.root.stakes.push(GenesisRootStake { hotkey, coldkey, tao: validator.root });
            }
            genesis.subnets.push(subnet.genesis(netuid)?);
        }
        genesis.accounts = self.balances(&genesis)?;
        genesis.build()?;
        Ok(genesis)
    }

    /// The preset, with the name and the authorities of this network.
    fn preset(&self) -> Genesis {
        let id = format!("lab-{}", self.seed);
        let mut dev = Genesis::dev(DevOptions { id, authorities: self.authorities, ..DevOptions::default() });
        match self.preset {
            Preset::Dev => dev,
            Preset::Sdk => {
                dev.timing.slot_ms = SDK_SLOT_MS;
                dev.new_subnet.insert("tempo".to_owned(), SDK_TEMPO.into());
                dev
            }
            Preset::Mainnet => {
                let options = MainnetOptions {
                    id: dev.id,
                    sudo: dev.sudo,
                    authorities: dev.authorities.iter().map(|authority| authority.account).collect(),
                    accounts: dev.accounts.iter().map(|one| (one.account, one.balance)).collect(),
                };
                Genesis { dev: true, timing: Timing::MAINNET, ..Genesis::mainnet(options) }
            }
        }
    }

    /// The names of all participants: accounts, neurons, and the owners of neurons and subnets.
    pub fn participants(&self) -> BTreeSet<&str> {
        let mut names: BTreeSet<&str> = DEV_ACCOUNTS.iter().map(|uri| uri.trim_start_matches('/')).collect();
        names.extend(self.accounts.iter().map(|account| account.name.as_str()));
        for subnet in &self.subnets {
            names.insert(&subnet.owner);
            names.extend(subnet.members().flat_map(|member| [Some(member.name), member.coldkey]).flatten());
        }
        names
    }

    /// The accounts of the preset and of the description, and the default balance for all other participants.
    fn balances(&self, genesis: &Genesis) -> Result<Vec<GenesisAccount>, HarnessError> {
        unique(self.accounts.iter().map(|account| account.name.as_str()))?;
        let mut balances = BTreeMap::new();
        for name in self.participants() {
            balances.insert(cold(name)?, default_balance());
        }
        let pays = |subnet: &SubnetSetup| subnet.validators.iter().any(|one| one.policy.pays > 0);
        if self.subnets.iter().any(|subnet| BuiltIn::named(&subnet.name).is_some() || pays(subnet)) {
            for name in self.subnets.iter().flat_map(SubnetSetup::neurons) {
                balances.insert(customer_key(&key(name, KeyName::Hot)?).account(), default_balance());
            }
        }
        balances.extend(genesis.accounts.iter().map(|one| (one.account, one.balance)));
        for account in &self.accounts {
            balances.insert(cold(&account.name)?, account.balance);
        }
        balances.retain(|_, balance| !balance.is_zero());
        Ok(balances.into_iter().map(|(account, balance)| GenesisAccount { account, balance }).collect())
    }
}

impl SubnetSetup {
    /// The coldkey that owns one of its neurons, or the coldkey of another participant.
    fn coldkey_of(&self, name: &str) -> Result<AccountId, HarnessError> {
        let member = self.members().find(|member| member.name == name);
        cold(member.and_then(|member| member.coldkey).unwrap_or(name))
    }

    fn genesis(&self, netuid: u16) -> Result<GenesisSubnet, HarnessError> {
        unique(self.neurons())?;
        let mut params = self.params.clone();
        params.extend(self.tempo.map(|tempo| ("tempo".to_owned(), tempo.into())));
        let (mut neurons, mut stakes) = (Vec::new(), Vec::new());
        for (uid, member) in self.members().enumerate() {
            let (hotkey, coldkey) = (hot(member.name)?, self.coldkey_of(member.name)?);
            if !member.joins {
                let permit = uid < self.validators.len();
                neurons.push(GenesisNeuron { hotkey, coldkey, permit, history: None });
            }
            if !member.stake.is_zero() {
                stakes.push(GenesisStake { hotkey, coldkey, alpha: member.stake });
            }
        }
        let history = |shares_per_unit| SubnetHistory {
            first_emission_block: 1,
            shares_per_unit,
            ..Default::default()
        };
        Ok(GenesisSubnet {
            netuid,
            name: self.name.clone(),
            owner: self.coldkey_of(&self.owner)?,
            owner_hotkey: hot(&self.owner)?,
            tao: self.tao,
            alpha: self.alpha,
            started: self.started,
            params,
            neurons,
            stakes,
            history: self.shares_per_unit.map(history),
        })
    }
}

fn unique<'n>(names: impl IntoIterator<Item = &'n str>) -> Result<(), HarnessError> {
    let mut seen = BTreeSet::new();
    let twice = names.into_iter().find(|name| !seen.insert(*name));
    twice.map_or(Ok(()), |name| Err(HarnessError::Twice(name.to_owned())))
}
