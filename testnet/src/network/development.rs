//! The subnets and neurons of the development preset.
//!
//! Rules:
//! 1. `tour` has the validators `val-a` to `val-c`, and the miners `m1` to `m5`.
//! 2. Every other subnet has two validators with the next free letters, and one miner for each of its first three
//!    methods: `see-1` to `see-3`. Its validators ask every eighth round as paying customers.
//! 3. The hotkey of `NAME` is `//NAME`, and a development account owns it.

use super::{
    neurons::{MINER, VALIDATOR, neuron},
    record::NeuronRecord,
};
use taonet_chain::{
    Genesis, Keypair,
    genesis::{
        DEV_MINERS, DEV_VALIDATORS, GenesisAccount, GenesisNeuron, GenesisRootStake, GenesisStake,
        GenesisSubnet,
    },
    roles::payments::customer_key,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    neurons::registry::AnyTask,
};

/// The subnet of round trips.
pub const TOUR: &str = "tour";

/// How long validators wait for beliefs, in milliseconds: most of a tempo, because language models are slow.
const TIMEOUT_MS: u64 = 4_000;

/// The neurons of these subnets, in the order of their netuids and UIDs.
pub(super) fn neurons(subnets: &[String]) -> Result<Vec<NeuronRecord>, String> {
    let mut letters = if subnets.iter().any(|name| name == TOUR) { 'd'..='z' } else { 'a'..='z' };
    let mut all = Vec::new();
    for (netuid, subnet) in (1..).zip(subnets) {
        let named = |name: &str, coldkey: &str, role| {
            neuron(name, (format!("//{name}"), coldkey.to_owned()), netuid, role)
        };
        let is_tour = subnet == TOUR;
        let validators: Vec<char> =
            if is_tour { vec!['a', 'b', 'c'] } else { letters.by_ref().take(2).collect() };
        for letter in validators {
            let (_, coldkey, ..) = DEV_VALIDATORS[(letter as usize - 'a' as usize) % DEV_VALIDATORS.len()];
            let (policy, timeout_ms) = (!is_tour).then(|| ("pays:8".to_owned(), TIMEOUT_MS)).unzip();
            all.push(NeuronRecord {
                policy,
                timeout_ms,
                ..named(&format!("val-{letter}"), coldkey, VALIDATOR)?
            });
        }
        let methods = AnyTask::methods_of(subnet).1.into_iter().take(if is_tour { 5 } else { 3 });
        for ((number, method), (_, coldkey)) in (1..).zip(methods).zip(DEV_MINERS) {
            let name = if is_tour { format!("m{number}") } else { format!("{subnet}-{number}") };
            // It buys two answers for each one that it sells.
            let policy = (method == "mixture").then(|| "mixture+price:0.003".to_owned());
            all.push(NeuronRecord {
                method: Some(method.to_owned()),
                policy,
                ..named(&name, coldkey, MINER)?
            });
        }
    }
    Ok(all)
}

/// Replaces the subnet of [`Genesis::dev`] by these subnets, each with the same pool.
pub(super) fn with_subnets(mut genesis: Genesis, subnets: &[String]) -> Result<Genesis, String> {
    let (tour, neurons) = (genesis.subnets.remove(0), neurons(subnets)?);
    let key = |uri: &str| Keypair::from_uri(uri).map_err(|error| error.to_string());
    if subnets.iter().all(|name| name != TOUR) {
        genesis.root.stakes.retain(|stake| tour.neurons.iter().all(|neuron| neuron.hotkey != stake.hotkey));
    }
    for (netuid, name) in (1..).zip(subnets) {
        let mut subnet = GenesisSubnet { netuid, name: name.clone(), ..tour.clone() };
        if name != TOUR {
            (subnet.neurons, subnet.stakes) = (Vec::new(), Vec::new());
            for (uid, neuron) in neurons.iter().filter(|neuron| neuron.netuid == netuid).enumerate() {
                let (key, coldkey) = (key(&neuron.uri)?, key(&neuron.coldkey_uri)?.account());
                let (hotkey, permit) = (key.account(), neuron.role == VALIDATOR);
                subnet.neurons.push(GenesisNeuron { hotkey, coldkey, permit, history: None });
                if permit {
                    let (.., alpha, tao) = DEV_VALIDATORS[uid];
                    subnet.stakes.push(GenesisStake { hotkey, coldkey, alpha: Alpha::whole(alpha) });
                    genesis.root.stakes.push(GenesisRootStake { hotkey, coldkey, tao: Tao::whole(tao) });
                }
                let account = customer_key(&key).account();
                genesis.accounts.push(GenesisAccount { account, balance: Tao::whole(1_000) });
            }
        }
        genesis.subnets.push(subnet);
    }
    Ok(genesis)
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::{ConsensusMode, DevOptions};

    #[test]
    fn every_validator_and_every_elected_authority_has_root_stake() {
        for (names, validators) in [("see", 2), ("tour", 3), ("text,hear,see,health,see-hear,tour", 13)] {
            let genesis =
                Genesis::dev(DevOptions { consensus: ConsensusMode::Stake, ..DevOptions::default() });
            let subnets: Vec<String> = names.split(',').map(str::to_owned).collect();
            let genesis = with_subnets(genesis, &subnets).expect("built-in subnets");
            assert_eq!(genesis.root.stakes.len(), validators + genesis.authorities.len(), "{names}");
            genesis.build().expect(names);
        }
    }
}
