//! Finds the validators of a metagraph for the live page, the explorer and `taonet top`.

use std::collections::BTreeSet;
use taonet_api::proto;
use taonet_explain::roles::{NeuronRole, RoleFacts};
use taonet_node::directory::Members;

/// The hotkeys of the neurons that are called validators. `neurons` is the whole metagraph of the subnet.
pub(crate) fn validators(members: &Members, netuid: u16, neurons: &[proto::Neuron]) -> BTreeSet<String> {
    let total_stake: f64 = neurons.iter().map(|neuron| neuron.stake as f64).sum();

    let is_validator = |neuron: &&proto::Neuron| {
        let listed = members.neurons.iter().find(|own| own.netuid == netuid && own.hotkey == neuron.hotkey);
        let facts = RoleFacts {
            listed_as_validator: listed
                .map(|own| NeuronRole::named(&own.role) == Some(NeuronRole::Validator)),
            has_set_weights: neuron.last_update > neuron.registered_at,
            has_vtrust: neuron.validator_trust > 0,
            has_incentive: neuron.incentive > 0,
            has_axon: neuron.axon.is_some(),
            // A parent key's stake weight lacks what it lends to its child keys.
            stake_share: neuron.stake.max(neuron.alpha_stake) as f64 / total_stake.max(1.0),
        };

        // Root has no miners.
        netuid == 0 || facts.is_validator()
    };
    neurons.iter().filter(is_validator).map(|neuron| neuron.hotkey.clone()).collect()
}
