//! Tests the subnet on a chain that runs inside the test process, with real blocks, epochs and payments.
//!
//! Each test produces its own blocks, so it never waits for a clock.

use my_subnet::registry;

use std::error::Error;
use taonet_simulator::{
    harness::{Sim, SubnetSpec},
    scenario::{self, SimBackend},
};

#[test]
fn the_exact_miner_earns_most() -> Result<(), Box<dyn Error>> {
    let mut net = Sim::builder()
        .seed(7)
        .runtime(495)
        .subnet(SubnetSpec::named("change").tempo(20))
        .work(registry())
        .validator("val-a", 6_000, "honest")
        .validator("val-b", 4_000, "honest")
        .miner("thinker", "thorough")
        .miner("quick", "greedy")
        .miner("flaky", "thorough+skips:2") // skips every second question
        .build()?;

    net.run_epochs(3)?; // sixty real blocks

    let neurons = net.metagraph("change")?;
    let [thinker, quick, flaky] = ["thinker", "quick", "flaky"].map(|name| neurons[name].incentive);
    let why = net.explain_epoch("change")?; // explains how each number was computed
    assert!(thinker > 1.5 * quick, "{why}");
    assert!(thinker > 1.5 * flaky, "{why}");
    net.check_invariants()?; // checks the supply, the reserves and the stakes
    Ok(())
}

/// Runs `scenarios/falls-asleep.toml` with the task of this subnet. The command
/// `taonet scenario run scenarios` runs the same file, but with the built-in task.
#[test]
fn a_miner_that_goes_offline_is_no_longer_paid() -> Result<(), Box<dyn Error>> {
    let checked = scenario::read(include_str!("../scenarios/falls-asleep.toml"))?;
    let mut backend = SimBackend::with_task(&checked.scenario, registry())?;
    let report = scenario::run(&checked, &mut backend, &mut |_| {})?;
    assert!(report.held(), "{report}");
    Ok(())
}
