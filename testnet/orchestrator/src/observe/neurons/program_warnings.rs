//! Warns about programs that run without an error, but would not do the same on mainnet.

use super::{missed_blocks, shim_problems};
use crate::{
    base::Screen,
    disk::{NetworkRecord, NeuronRecord},
    observe::nodes::{
        node_requests::{connect_to, in_time},
        partition::leading_node,
    },
};
use std::{
    collections::BTreeSet,
    sync::{Mutex, PoisonError},
};
use taonet_api::{ApiError, Client};

/// The warnings about what the programs have done so far. What no node answers is left out.
pub async fn of(record: &NetworkRecord) -> Vec<String> {
    let programs = record.neurons.iter().filter(|neuron| neuron.runs_program());
    let mut warnings = Vec::from_iter(missed_blocks::warning(record));

    let Some(node) = leading_node(record).await else { return warnings };
    for validator in programs.filter(|neuron| neuron.is_validator()) {
        let asked = async { weight_for_itself(&connect_to(node).await?, validator).await };
        let Ok(warning) = in_time(&node.name, Box::pin(asked)).await else { break };
        warnings.extend(warning);
    }
    warnings
}

/// Prints those warnings, and the one about the shim, unless this command has printed them already.
pub(crate) async fn print_new(record: &NetworkRecord, screen: &mut Screen) {
    print_once(shim_problems::warning(record), screen);
    print_once(of(record).await, screen);
}

/// Prints the warnings that this process has not printed yet.
pub fn print_once(warnings: impl IntoIterator<Item = String>, screen: &mut Screen) {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

    for warning in warnings {
        if PRINTED.lock().unwrap_or_else(PoisonError::into_inner).insert(warning.clone()) {
            screen.end_status();
            Screen::new(false).line(format!("warning: {warning}"));
        }
    }
}

async fn weight_for_itself(client: &Client, validator: &NeuronRecord) -> Result<Option<String>, ApiError> {
    let metagraph = client.metagraph(validator.netuid).await?;
    let subnet = metagraph.subnet.unwrap_or_default();

    // The owner's weight for itself counts.
    let own = metagraph.neurons.iter().find(|neuron| neuron.hotkey == validator.hotkey);
    let Some(uid) = own.filter(|own| own.hotkey != subnet.owner_hotkey).map(|own| own.uid) else {
        return Ok(None);
    };

    for mechanism in (0..).take(subnet.mechanism_split.len().max(1)) {
        let rows = client.weights(validator.netuid, mechanism, Some(uid as u16)).await?.rows;
        let mut weights = rows.iter().flat_map(|row| row.uids.iter().zip(&row.values));

        if weights.any(|(rated, weight)| *rated == uid && *weight > 0) {
            return Ok(Some(dropped_weight(&validator.name, uid as u16)));
        }
    }
    Ok(None)
}

/// The warning for a validator, other than the subnet's owner, that gives weight to itself.
pub fn dropped_weight(validator: &str, uid: u16) -> String {
    let mut warning =
        format!("{validator} gives weight to its own UID {uid}, and the chain drops that weight");
    if uid == 0 {
        warning += ". On mainnet, UID 0 belongs to the subnet owner. To burn emissions, add this miner to \
                    the network file: { name = \"owner\", uid = 0, command = false }";
    }
    warning
}
