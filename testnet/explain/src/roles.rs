//! Decides whether a neuron is called a miner or a validator. Every screen asks [`RoleFacts::is_validator`].
//!
//! The chain stores no role. A validator permit does not settle it either: on a small subnet, every miner gets a permit
//! as soon as it has earned some stake.

use super::ratio;
use taonet_chain::{AccountId, query, state::StateRead};

/// A neuron that neither mines nor sets weights is called a validator if it has at least this share of the stake.
const VALIDATOR_STAKE: f64 = 0.1;

/// The role under which a network file, a scenario or a preset lists a neuron.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NeuronRole {
    /// It answers requests.
    Miner,
    /// It sets weights.
    Validator,
}

impl NeuronRole {
    /// Its name in records and reports, which is also the subcommand that runs it.
    pub fn name(self) -> &'static str {
        match self {
            NeuronRole::Miner => "miner",
            NeuronRole::Validator => "validator",
        }
    }

    /// The role that has this [name](NeuronRole::name).
    pub fn named(name: &str) -> Option<NeuronRole> {
        [NeuronRole::Miner, NeuronRole::Validator].into_iter().find(|role| role.name() == name)
    }
}

/// What is known about a neuron. A caller leaves out what its data does not show.
#[derive(Clone, Copy, Debug, Default)]
pub struct RoleFacts {
    /// Whether the network file or the scenario lists it as a validator; `None` if it is not listed at all.
    pub listed_as_validator: Option<bool>,
    /// Whether it has set or committed weights since it registered.
    pub has_set_weights: bool,
    /// Whether any of its weights survived clipping in the last epoch.
    pub has_vtrust: bool,
    /// Whether it earned incentive in the last epoch.
    pub has_incentive: bool,
    /// Whether it has published an axon.
    pub has_axon: bool,
    /// Its share of the subnet's stake, from 0 to 1.
    pub stake_share: f64,
}

impl RoleFacts {
    /// Whether the neuron is called a validator. Any other neuron is called a miner.
    pub fn is_validator(&self) -> bool {
        // Some miners set a weight for themselves. It counts for nothing, so they remain miners.
        if self.has_vtrust || self.has_set_weights && !self.has_incentive {
            return true;
        }
        if let Some(listed_as_validator) = self.listed_as_validator {
            return listed_as_validator;
        }

        let mines = self.has_incentive || self.has_axon;
        !mines && self.stake_share >= VALIDATOR_STAKE
    }
}

/// The hotkey of each neuron of a subnet, with the facts that the chain's state shows.
pub fn facts_in_state(state: &dyn StateRead, netuid: u16) -> Vec<(AccountId, RoleFacts)> {
    let neurons = query::metagraph(state, netuid).unwrap_or_default();
    let total_stake = neurons.iter().map(|neuron| neuron.stake_weight).fold(0, u64::saturating_add);

    let facts = |neuron: &query::NeuronInfo| RoleFacts {
        listed_as_validator: None,
        has_set_weights: neuron.last_update > neuron.registered_at,
        has_vtrust: neuron.validator_trust > 0,
        has_incentive: neuron.incentive > 0,
        has_axon: neuron.axon.is_some(),
        // A parent key's stake weight lacks what it lends to its child keys.
        stake_share: ratio(neuron.stake_weight.max(neuron.alpha_stake.units()), total_stake),
    };
    neurons.iter().map(|neuron| (neuron.hotkey, facts(neuron))).collect()
}

/// The hotkey of the validator that has the most stake on a subnet.
pub fn largest_validator(state: &dyn StateRead, netuid: u16) -> Option<AccountId> {
    let validators = facts_in_state(state, netuid).into_iter().filter(|(_, facts)| facts.is_validator());
    validators.max_by(|(_, a), (_, b)| a.stake_share.total_cmp(&b.stake_share)).map(|(hotkey, _)| hotkey)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_neuron_does_decides_before_its_listing_and_its_stake() {
        let small = RoleFacts { stake_share: 0.01, ..RoleFacts::default() };
        let large = RoleFacts { stake_share: 0.5, ..small };

        for validator in [
            large,
            RoleFacts { listed_as_validator: Some(true), ..small },
            RoleFacts { has_set_weights: true, has_axon: true, ..small },
            RoleFacts { has_vtrust: true, has_incentive: true, listed_as_validator: Some(false), ..small },
        ] {
            assert!(validator.is_validator(), "{validator:?}");
        }

        for miner in [
            small,
            RoleFacts { has_axon: true, ..large },
            RoleFacts { listed_as_validator: Some(false), ..large },
            RoleFacts { has_set_weights: true, has_incentive: true, ..large },
        ] {
            assert!(!miner.is_validator(), "{miner:?}");
        }
    }
}
