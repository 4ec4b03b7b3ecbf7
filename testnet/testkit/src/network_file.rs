//! Writes a description as a network file, for `taonet up --setup`.

use taonet_simulator::{
    HarnessError,
    network_file::{AccountSpec, NetworkSpec},
    sim::Link,
};
use taonet_subnets::neurons::{MinerPolicy, Policy};

/// Trades and late registrations are left out, because the test sends them itself. Real nodes need no seed or links.
pub(crate) fn text(setup: &NetworkSpec) -> Result<String, HarnessError> {
    let mut setup = NetworkSpec { seed: 0, ..setup.clone() };
    setup.network.link = Link::default();
    for account in &mut setup.accounts {
        account.trades.clear();
    }

    for subnet in &mut setup.subnets {
        // A miner that joins later still needs the TAO for its registration.
        for miner in subnet.miners.extract_if(.., |miner| miner.joins.is_some()) {
            let payer = miner.coldkey.unwrap_or(miner.name);
            if setup.accounts.iter().all(|account| account.name != payer) {
                setup.accounts.push(AccountSpec::named(payer));
            }
        }

        // A program has no policy.
        for validator in subnet.validators.iter_mut().filter(|validator| validator.command.is_some()) {
            validator.policy = Policy::default();
        }
        for miner in subnet.miners.iter_mut().filter(|miner| miner.command.is_some()) {
            miner.policy = MinerPolicy::default();
        }
    }

    toml::to_string(&setup).map_err(HarnessError::backend)
}

#[cfg(test)]
mod tests;
