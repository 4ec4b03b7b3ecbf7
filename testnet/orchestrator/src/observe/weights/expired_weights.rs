//! Tells the user about weights that a warp has let expire. It repeats only those of validators whose programs run.

use std::collections::BTreeSet;
use taonet_api::{ApiError, Client};

/// How many validators a warning names.
const MAX_NAMES: usize = 5;

/// A warning for each subnet whose last epoch came after the block at `start`, and has ignored some weights as too old.
pub async fn warnings(
    client: &Client,
    start: u64,
    name_of: impl Fn(&str) -> String,
) -> Result<Vec<String>, ApiError> {
    let mut warnings = Vec::new();

    for subnet in client.subnets().await?.subnets.iter().filter(|subnet| subnet.last_epoch_block > start) {
        let netuid = subnet.netuid as u16;
        let mut voters = BTreeSet::new();
        for mechanism in (0..).take(subnet.mechanism_split.len().max(1)) {
            voters.extend(client.weights(netuid, mechanism, None).await?.rows.iter().map(|row| row.uid));
        }
        if voters.is_empty() {
            continue;
        }

        let neurons = client.metagraph(netuid).await?.neurons;
        let expired = neurons.iter().filter(|neuron| !neuron.active && voters.contains(&neuron.uid));
        let mut names = Vec::from_iter(expired.map(|neuron| name_of(&neuron.hotkey)));
        if names.len() > MAX_NAMES {
            let others = names.split_off(MAX_NAMES).len();
            names.push(format!("and {others} more"));
        }

        if !names.is_empty() {
            warnings.push(format!(
                "on subnet {netuid}, the weights of {} have expired and no longer count. A warp renews \
                 only the weights of running validators. Set the expired weights again, and warp in \
                 shorter steps",
                names.join(", ")
            ));
        }
    }
    Ok(warnings)
}
