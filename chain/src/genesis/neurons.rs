//! The neurons of block 0. The state keeps lists by UID, so all neurons of a subnet are written at once.

use super::{GenesisSubnet, build::set_owner};
use crate::{
    GenesisError,
    ledger::{
        epochs::{self, Slot},
        neurons::{self, Neuron},
    },
    state::Overlay,
};
use std::collections::BTreeSet;

impl GenesisSubnet {
    /// Registers the neurons in a genesis at `height`. The subnet has `max` slots.
    pub(super) fn add_neurons(
        &self,
        state: &mut Overlay<'_>,
        field: &str,
        max: u16,
        height: u64,
    ) -> Result<(), GenesisError> {
        let mut registered = Vec::new();
        // `slots` has each neuron's permit and its results of the last epoch.
        let mut slots = Vec::new();
        let mut hotkeys = BTreeSet::new();

        for (index, neuron) in self.neurons.iter().enumerate() {
            let field = format!("{field}.neurons[{index}]");
            let hotkey = neuron.hotkey;
            set_owner(state, &field, &hotkey, &neuron.coldkey)?;

            if !hotkeys.insert(hotkey) {
                let sentence = format!("the hotkey {hotkey} is listed twice");
                return Err(GenesisError::new(field, sentence, "List each hotkey of a subnet once."));
            }
            let Some(uid) = u16::try_from(index).ok().filter(|uid| *uid < max) else {
                let sentence = format!("the subnet has slots for only {max} neurons");
                let remedy =
                    "Remove neurons, or raise max_allowed_uids: up to 256, or to 2500 with Null consensus.";
                return Err(GenesisError::new(field, sentence, remedy));
            };

            let registered_at = neuron.history.as_ref().map_or(height, |history| history.registered_at);
            registered.push(Neuron { hotkey, registered_at });
            slots.push(match &neuron.history {
                Some(history) => neuron.restore(state, self.netuid, uid, history, &field)?,
                None => Slot { permit: neuron.permit, ..Slot::new(height) },
            });
        }

        // A subnet without neurons has no lists in the state.
        if !registered.is_empty() {
            neurons::fill(state, self.netuid, &registered);
            epochs::put_slots(state, self.netuid, 0, &slots);
        }
        Ok(())
    }
}
