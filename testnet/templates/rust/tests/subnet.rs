//! Tests the subnet with real blocks, epochs and payments, on a simulated chain and on real nodes.

use my_subnet::{miner, task::Challenge};
use taonet_neuron::{Hotkey, Request, Result};
use taonet_testkit::{Backend, Sim, SubnetSpec, Testnet, block_on};

fn start(backend: Backend) -> Result<Testnet> {
    let network = Sim::builder()
        .seed(7)
        .runtime(608)
        .subnet(SubnetSpec::named("change").tempo(20))
        .validator("val-a", 6_000, "honest")
        .validator("val-b", 4_000, "honest")
        .miner("thinker", "thorough")
        .miner("quick", "greedy")
        .miner("flaky", "thorough+skips:2"); // skips every second question

    Ok(Testnet::start(backend, my_subnet::subnet(), network)?)
}

fn check_rewards(backend: Backend) -> Result<()> {
    let mut net = start(backend)?;
    net.run_epochs(3)?; // sixty blocks; fails if a validator's weights are lost

    let neurons = net.metagraph()?;
    let [thinker, quick, flaky] = ["thinker", "quick", "flaky"].map(|name| neurons[name].incentive);
    let why = net.explain_epoch()?; // explains how each number was computed
    assert!(thinker > 1.1 * quick, "{why}");
    assert!(thinker > 1.5 * flaky, "{why}");

    net.view().check_invariants()?; // checks the supply, the reserves and the stakes
    Ok(())
}

#[test]
fn the_thorough_miner_finds_the_fewest_coins() -> Result<()> {
    let state = block_on(miner::start(Hotkey::default()))?;
    let request = Request::new(Challenge {
        amount: 30,
        coins: vec![1, 10, 25],
    });

    assert_eq!(block_on(miner::thorough(request, &state))?, [10, 10, 10]);
    Ok(())
}

#[test]
fn the_exact_miner_earns_most() -> Result<()> {
    check_rewards(Backend::Sim)
}

#[test]
#[ignore = "needs `taonet` on the PATH: cargo test -- --ignored"]
fn real_nodes_pay_the_same_miner_most() -> Result<()> {
    check_rewards(Backend::Nodes)
}

#[test]
fn a_miner_that_goes_offline_is_no_longer_paid() -> Result<()> {
    let mut net = start(Backend::Sim)?;
    net.run_epochs(1)?;

    net.kill("thinker")?;
    net.run_epochs(4)?;

    let neurons = net.metagraph()?;
    assert!(neurons["thinker"].incentive < 0.1, "{neurons}");
    Ok(())
}
