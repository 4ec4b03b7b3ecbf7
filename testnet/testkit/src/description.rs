//! Takes the neurons that the test runs itself out of a network's description.

use std::{mem, time::Duration};
use taonet_simulator::{
    HarnessError,
    network_file::{
        NetworkSpec, SubnetSpec,
        keys::{KeyName, key},
    },
};
use taonet_subnets::neurons::{MinerPolicy, Policy};

/// The neurons of a subnet that have no command, by name.
pub(crate) struct OwnNeurons {
    pub(crate) miners: Vec<(String, MinerPolicy)>,
    pub(crate) validators: Vec<(String, Policy)>,
    pub(crate) timeout: Duration,
    /// Whether a validator is a program, which may need these miners for its first weights.
    pub(crate) miners_start_early: bool,
}

impl OwnNeurons {
    /// In the description they become idle, so that no built-in neuron runs.
    pub(crate) fn take(setup: &mut NetworkSpec, name: &str) -> Result<OwnNeurons, HarnessError> {
        for subnet in &mut setup.subnets {
            choose_idle_keys(subnet);
        }

        let Some(subnet) = setup.subnets.iter_mut().find(|subnet| subnet.name == name) else {
            let names = Vec::from_iter(setup.subnets.iter().map(|subnet| subnet.name.as_str()));
            let listed = if names.is_empty() {
                "the subnets (the network has none)".to_owned()
            } else {
                format!("the subnets {}", names.join(", "))
            };
            let known = format!("{listed}. Give `Subnet::new` and `SubnetSpec::named` the same name");
            return Err(HarnessError::Unknown { name: name.to_owned(), known });
        };

        let mut miners = Vec::new();
        for miner in subnet.miners.iter_mut().filter(|miner| miner.command.is_none()) {
            miner.command = Some(String::new());
            miner.sdk = Some(false);
            miners.push((miner.name.clone(), mem::take(&mut miner.policy)));
        }

        let mut validators = Vec::new();
        for validator in subnet.validators.iter_mut().filter(|validator| validator.command.is_none()) {
            validator.command = Some(String::new());
            validator.sdk = Some(false);
            let policy = mem::take(&mut validator.policy)
                .try_map(|name| key(&name, KeyName::Hot).map(|key| key.account().0))?;
            validators.push((validator.name.clone(), policy));
        }

        let miners_start_early =
            !miners.is_empty() && subnet.validators.iter().any(|validator| is_program(&validator.command));
        let timeout = Duration::from_millis(subnet.timeout_ms);
        Ok(OwnNeurons { miners, validators, timeout, miners_start_early })
    }
}

fn is_program(command: &Option<String>) -> bool {
    command.as_ref().is_some_and(|command| !command.is_empty())
}

/// Real nodes would give an idle neuron the SDK's keys, with which a test cannot sign.
fn choose_idle_keys(subnet: &mut SubnetSpec) {
    let miners = subnet.miners.iter_mut().map(|miner| (&miner.command, &mut miner.sdk));
    let validators = subnet.validators.iter_mut().map(|validator| (&validator.command, &mut validator.sdk));

    for (command, sdk) in miners.chain(validators) {
        if command.as_deref() == Some("") {
            sdk.get_or_insert(false);
        }
    }
}
