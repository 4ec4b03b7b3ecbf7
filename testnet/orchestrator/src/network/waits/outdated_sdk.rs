//! Warns, once they have started, about programs whose SDK works on taonet, but not on mainnet.
//!
//! Mainnet's metadata wraps a netuid in a type of its own, which older releases of the SDK cannot encode. The shim
//! notices such a release when a program imports it (`shim/taonet_versions.py`).

use crate::network::stored::record::NetworkRecord;
use std::collections::BTreeMap;
use taonet_node::files;

/// How many neurons a warning names.
const MAX_NAMES: usize = 3;

/// One warning for each outdated package that the network's programs have loaded.
pub(crate) fn warnings(record: &NetworkRecord) -> Vec<String> {
    let mut users = BTreeMap::<String, Vec<&str>>::new();
    for neuron in &record.neurons {
        if let Ok(package) = files::read_own(&neuron.folder().outdated_sdk())
            && !package.is_empty()
        {
            users.entry(package).or_default().push(&neuron.name);
        }
    }

    users.iter().map(|(package, names)| warning(package, names)).collect()
}

fn warning(package: &str, names: &[&str]) -> String {
    let mut users = names[..names.len().min(MAX_NAMES)].join(", ");
    if names.len() > MAX_NAMES {
        users += &format!(" and {} more", names.len() - MAX_NAMES);
    }

    format!(
        "{package:.60} (used by {users}) works here, but cannot read a metagraph on mainnet; upgrade to \
         bittensor 10.3.0 or later, with async-substrate-interface 2"
    )
}
