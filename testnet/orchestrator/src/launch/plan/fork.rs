//! A network that starts from a copy of another network's subnet.
//!
//! `plan.rs` first calls `Fork::neurons` for the records of the processes, and then `Fork::genesis`, which puts their
//! keys into the copied genesis. Both call `places`, so it must give the same answer each time. The keys that are put
//! in here are ed25519 keys; `sdk::add_to` later replaces those of programs that use the SDK.
//!
//! Rules:
//! 1. The user does not have the keys of the copied neurons. So a program takes a neuron's *place*: the neuron gets new
//!    keys, and keeps its stake, weights and bonds.
//! 2. A program that is named by a UID runs as a validator if that neuron has a validator permit, and otherwise as a
//!    miner.
//! 3. A neuron of a network file takes the place of its `uid`. Without one, a validator takes the place of the
//!    validator with the most stake, and a miner that of the miner with the most incentive, among those that are left.
//! 4. The parameters, the accounts and the block time of a network file apply. Its pool, owner and stakes do not.

use crate::{
    base::key,
    disk::{NeuronRecord, sdk},
    launch::neurons::{self, neuron},
};
use std::{cmp::Reverse, collections::BTreeMap};
use taonet_chain::{
    ConsensusMode, Genesis,
    genesis::{
        DEV_NETUID, DevOptions, GenesisAccount, GenesisAuthority, GenesisNeuron, GenesisSubnet, ParamTexts,
        REVISION, RUNTIME, Spelled,
    },
    params::names,
};
use taonet_explain::roles::{NeuronRole, RoleFacts};
use taonet_simulator::network_file::{
    Market, NetworkSpec, SubnetSpec,
    keys::{self, KeyName},
};
use taonet_subnets::amount::Tao;

/// A genesis that was copied from another network, and the netuid of the forked subnet.
#[derive(Clone, Debug)]
pub struct Fork {
    /// The genesis.
    pub genesis: Genesis,
    /// The subnet on which custom programs can replace neurons.
    pub netuid: u16,
}

impl Fork {
    /// Forks subnet `netuid`, or by default the first subnet that has neurons. `None` if no such subnet exists.
    pub fn new(genesis: Genesis, netuid: Option<u16>) -> Option<Fork> {
        let netuid = netuid.or(genesis.forked_netuid());
        let subnet = genesis.subnets.iter().find(|subnet| match netuid {
            Some(netuid) => subnet.netuid == netuid,
            None => !subnet.neurons.is_empty(),
        })?;

        let netuid = subnet.netuid;
        Some(Fork { genesis, netuid })
    }

    fn subnet(&self) -> Option<&GenesisSubnet> {
        self.genesis.subnets.iter().find(|subnet| subnet.netuid == self.netuid)
    }

    /// The neurons of the forked subnet, by UID.
    fn copied(&self) -> &[GenesisNeuron] {
        self.subnet().map_or(&[], |subnet| &subnet.neurons)
    }

    /// Chooses the UID that each neuron of a network file takes over. Returns names and UIDs, validators first.
    pub fn places(&self, setup: &NetworkSpec) -> Result<Vec<(String, usize)>, String> {
        let Some(subnet) = only_subnet(setup)? else { return Ok(Vec::new()) };
        let copied = self.copied();
        let history = |uid: &usize| copied[*uid].history.clone().unwrap_or_default();
        let validates = |uid: &usize| copied[*uid].permit && !history(uid).weights.is_empty();

        // Rank the candidates, best first. Validators: those that set weights, and then by stake.
        let mut validators: Vec<usize> = (0..copied.len()).filter(|uid| copied[*uid].permit).collect();
        validators.sort_by_cached_key(|uid| Reverse((validates(uid), history(uid).stake_weight)));

        // Miners: by incentive. Those of the subnet's owner come last, because they earn nothing.
        let is_owners =
            |uid: &usize| self.subnet().is_some_and(|subnet| subnet.owner == copied[*uid].coldkey);
        let mut miners: Vec<usize> = (0..copied.len()).filter(|uid| !validates(uid)).collect();
        miners
            .sort_by_cached_key(|uid| (is_owners(uid), Reverse(history(uid).incentive), copied[*uid].permit));

        let wanted = subnet
            .validators
            .iter()
            .map(|neuron_spec| (&neuron_spec.name, NeuronRole::Validator, &validators));
        let wanted: Vec<_> = wanted
            .chain(subnet.miners.iter().map(|neuron_spec| (&neuron_spec.name, NeuronRole::Miner, &miners)))
            .collect();

        // Reserve the UIDs that the file names, and give each other neuron the best one that is left.
        let chosen = |name: &str| subnet.chosen_uid(name).map(usize::from);
        let mut taken: Vec<usize> = wanted.iter().filter_map(|(name, ..)| chosen(name)).collect();
        let mut places = Vec::new();
        for (name, role, ranked) in wanted {
            let free = ranked.iter().copied().find(|uid| !taken.contains(uid));
            let uid = chosen(name)
                .or(free)
                .ok_or_else(|| format!("the fork has no {} left for {name} to replace", role.name()))?;

            match copied.get(uid) {
                None => {
                    return Err(format!("{name} has UID {uid}, but the fork has {} neurons", copied.len()));
                }
                Some(original) if role == NeuronRole::Validator && !original.permit => {
                    return Err(format!("{name} is a validator, but UID {uid} has no permit in the fork"));
                }
                Some(_) => places.push((name.clone(), uid)),
            }
            taken.push(uid);
        }
        Ok(places)
    }

    /// The neurons that run as processes: those of a network file, and the programs that are named by UID.
    pub(super) fn neurons(
        &self,
        programs: &BTreeMap<String, String>,
        setup: Option<&NetworkSpec>,
    ) -> Result<Vec<NeuronRecord>, String> {
        let mut all = Vec::new();
        let mut places = Vec::new();
        if let Some(setup) = setup {
            all = neurons::of_setup(setup, false)?;
            places = self.places(setup)?;
            for neuron in &mut all {
                neuron.netuid = self.netuid;
            }
        }

        for name in programs.keys().filter(|name| places.iter().all(|(own, _)| own != *name)) {
            // The caller reports a name that is no UID of the fork.
            let Ok(uid) = name.parse::<usize>() else { continue };
            let Some(original) = self.copied().get(uid) else { continue };
            if let Some((other, _)) = places.iter().find(|(_, place)| *place == uid) {
                return Err(format!("UID {uid} is already taken by {other}"));
            }

            let uri = |which| keys::uri(name, which).ok_or_else(|| format!("invalid name `{name}`"));
            let role = if can_validate(original) { NeuronRole::Validator } else { NeuronRole::Miner };
            all.push(neuron(name, (uri(KeyName::Hot)?, uri(KeyName::Cold)?), self.netuid, role)?);
        }
        Ok(all)
    }

    /// Returns a copy of the genesis in which the local nodes are the authorities, and the replaced neurons have their
    /// new keys.
    pub(super) fn genesis(
        &self,
        authorities: u16,
        neurons: &[NeuronRecord],
        setup: Option<&NetworkSpec>,
    ) -> Result<Genesis, String> {
        let account = |uri: &str| key::account(uri).map_err(|error| error.to_string());
        let mut genesis = self.genesis.clone();
        if genesis.forked_netuid().unwrap_or(DEV_NETUID) != self.netuid {
            genesis.source.netuid = Spelled::new(self.netuid);
        }

        genesis.authorities.clear();
        for index in 0..authorities {
            let account = account(&DevOptions::authority_uri(index))?;
            genesis.authorities.push(GenesisAuthority { account, power: 1 });
        }

        let places = setup.map_or(Ok(Vec::new()), |setup| self.places(setup))?;
        let mut accounts = Vec::new();
        if let Some(setup) = setup {
            let described = setup.genesis_without_additions().map_err(|error| error.to_string())?;
            if described.consensus == ConsensusMode::Stake {
                return Err(
                    "a fork cannot start with elected authorities; remove `consensus` from the file".into()
                );
            }
            genesis = self.with_params(genesis, setup, &described)?;
            genesis.timing = described.timing;
            // The development accounts keep the fork's balances, which leave room below the maximum supply.
            accounts = described.accounts;
        }

        // Give each replaced neuron the keys of its program, and fund the new coldkey.
        for neuron in neurons {
            let place = places.iter().find(|(name, _)| *name == neuron.name).map(|(_, uid)| *uid);
            let Some(real) = place.or(neuron.name.parse().ok()).and_then(|uid| self.copied().get(uid)) else {
                continue;
            };

            let hotkey = account(&neuron.uri)?;
            let coldkey = account(&neuron.coldkey_uri)?;
            let old = sdk::Keys { hot: real.hotkey, cold: real.coldkey };
            sdk::change_keys(&mut genesis, &[(old, sdk::Keys { hot: hotkey, cold: coldkey })]);
            accounts.push(GenesisAccount { account: coldkey, balance: Tao::whole(1_000) });
        }

        for account in accounts {
            genesis.fund_in_fork(account);
        }
        Ok(genesis)
    }

    /// The genesis with the parameters of a network file, whose own genesis is `described`.
    fn with_params(
        &self,
        mut genesis: Genesis,
        setup: &NetworkSpec,
        described: &Genesis,
    ) -> Result<Genesis, String> {
        let named = &setup.network.params;
        if named.contains_key(RUNTIME) {
            genesis = genesis.with_runtime(described.runtime());
            genesis.runtime = Some(described.runtime());
        }
        if named.contains_key(REVISION) {
            genesis.revision = Some(described.revision());
        }

        // Replace the old value even if the file uses another name for the parameter.
        let set = |params: &mut ParamTexts, new: &ParamTexts| {
            params.retain(|own, _| new.keys().all(|name| names::own(name) != own));
            let mut new = new.clone();
            taonet_chain::genesis::spellings::as_typed(&mut new);
            params.append(&mut new);
        };

        set(&mut genesis.params, &setup.other_params());
        set(&mut genesis.new_subnet, &setup.network.new_subnet);
        let subnet = genesis.subnets.iter_mut().find(|subnet| subnet.netuid == self.netuid);
        if let (Some(subnet), Some(_), Some(own)) = (subnet, only_subnet(setup)?, described.subnets.first()) {
            set(&mut subnet.params, &own.params);
        }
        Ok(genesis)
    }
}

/// Whether a copied neuron is a validator, and has the permit that a program in its place needs.
fn can_validate(neuron: &GenesisNeuron) -> bool {
    // Without a history, the permit comes from the genesis, and not from stake that a miner has earned.
    let Some(history) = &neuron.history else { return neuron.permit };

    let facts = RoleFacts {
        has_set_weights: history.last_update > history.registered_at,
        has_vtrust: history.validator_trust > 0,
        has_incentive: history.incentive > 0,
        stake_share: f64::from(history.stake_weight) / f64::from(u16::MAX),
        ..RoleFacts::default()
    };
    // Before the first epoch, stake weights are 0 and only validators have permits.
    let is_new = history.stake_weight == 0 && !facts.has_incentive;
    neuron.permit && (is_new || facts.is_validator())
}

/// The subnet of a network file, if it has one. Fails if it has several, or a simulated market.
fn only_subnet(setup: &NetworkSpec) -> Result<Option<&SubnetSpec>, String> {
    match setup.subnets.len() {
        1 if matches!(setup.subnets[0].market, Market::On(_)) => {
            Err("a fork uses the real subnet's market; remove `market`".to_owned())
        }
        0 | 1 => Ok(setup.subnets.first()),
        count => Err(format!("a fork can have only one subnet with neurons, but the file describes {count}")),
    }
}
