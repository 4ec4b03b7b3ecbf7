//! What an author's neurons know: a miner its own state, and a validator who the others are.

use super::{assert_shares, network, nodes};
use std::sync::{
    Arc, Mutex,
    atomic::{AtomicU64, Ordering},
};
use taonet_neuron::{Hotkey, Miner, Request, Result, Round, Subnet, Validator, Weights};
use taonet_simulator::harness::keys::{KeyName, key};
use taonet_testkit::{Backend, Testnet};

#[test]
fn each_start_creates_a_state_for_answers_and_commitments() -> Result<()> {
    struct State {
        hotkey: Hotkey,
        answers: AtomicU64,
    }

    let miner = Miner::with_state_and_commitment(
        async |hotkey| Ok(State { hotkey, answers: AtomicU64::new(0) }),
        async |_: Request<()>, state: &State| Ok(state.answers.fetch_add(1, Ordering::SeqCst)),
        async |_, state: &State| Ok(state.hotkey.0),
    );

    // Rewards the miners that have committed to their own hotkey, and have counted every round.
    let validator = Validator::new(async |round: Round, rounds: &mut u64| {
        let mut weights = Weights::new();
        for (miner, answer) in round.ask_all(|_| ()).await {
            let is_own =
                miner.commitment.as_ref().is_some_and(|commitment| commitment.data == miner.hotkey.0);
            weights.insert(miner.hotkey, f64::from(is_own && answer == Ok(*rounds)));
        }
        *rounds += 1;
        Ok(Some(weights))
    });

    let subnet = Subnet::new("s", validator).miner("m", miner);
    let mut net = Testnet::start(Backend::Sim, subnet, network("s").miner("ann", "m").miner("ben", "m"))?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("ann", 0.5), ("ben", 0.5)]);

    net.restart("ann")?;
    net.run_epochs(1)?;
    assert_shares(&net, &[("ben", 1.0)]);
    Ok(())
}

#[test]
fn a_state_that_cannot_be_created_stops_only_the_miners_that_need_it() -> Result<()> {
    let broken = Miner::with_state(async |_| Err("no model".into()), async |_: Request<()>, _: &()| Ok(()));
    let subnet = Subnet::new("s", Validator::new(async |_, _: &mut ()| Ok(None)))
        .miner("large", broken)
        .miner("small", Miner::new(async |_: Request<()>| Ok(())));

    let mut net = Testnet::start(Backend::Sim, subnet, network("s").miner("ann", "small"))?;
    let error = net.add_miner("ben", "large").expect_err("it has no model").to_string();
    assert!(error.contains("`large` failed to start: no model"), "{error}");
    Ok(())
}

#[test]
fn a_round_knows_its_validator_the_owner_and_the_coldkeys() -> Result<()> {
    for backend in [Backend::Sim, nodes()] {
        let last_round = Arc::new(Mutex::new(None));
        let seen = Arc::clone(&last_round);
        let validator = Validator::new(async move |round: Round, _: &mut ()| {
            *seen.lock().expect("no panic") = Some(round);
            Ok(None)
        });
        let subnet = Subnet::new("s", validator).miner("m", Miner::new(async |_: Request<()>| Ok(())));

        // The owner publishes no address.
        let network = network("s").authorities(1).miner("owner", "m+offline:0..").sybils("farm", 2, "m");
        let mut net = Testnet::start(backend, subnet, network)?;
        net.add_miner("late", "m")?;
        let registered_at = net.metagraph()?["late"].info.registered_at;
        net.run_epochs(2)?;

        let round = last_round.lock().expect("no panic").take().expect("a round");
        assert_eq!(round.validator().hotkey, key("judge", KeyName::Hot)?.account());
        assert_eq!(round.owner().map(|owner| owner.uid), Some(net.metagraph()?["owner"].uid));

        let farm = key("farm", KeyName::Cold)?.account();
        let late = key("late", KeyName::Cold)?.account();
        let miners = Vec::from_iter(round.miners().iter().map(|miner| (miner.coldkey, miner.registered_at)));
        assert_eq!(miners, [(farm, 0), (farm, 0), (late, registered_at)]);
    }
    Ok(())
}
