//! A test fails if weights do not count, and passes if it only makes its neurons misbehave.

use super::{network, nodes, on_both_backends};
use std::panic::{AssertUnwindSafe, catch_unwind};
use taonet_neuron::{Miner, Request, Result, Round, Subnet, Validator, Weights};
use taonet_testkit::{Alpha, Backend, Builder, Call, Testnet};

on_both_backends!(weights_that_do_not_count_fail_the_check_until_they_do, dropped_weights_fail_the_run);

fn returning(weights: fn(&Round) -> Weights) -> Validator {
    Validator::new(async move |round: Round, _: &mut ()| Ok(Some(weights(&round))))
}

fn pays_for_answers() -> Validator {
    Validator::new(async |round: Round, _: &mut ()| {
        let answers = round.ask_all::<_, ()>(|_| ()).await;
        Ok(Some(answers.iter().map(|(miner, answer)| (miner.hotkey, f64::from(answer.is_ok()))).collect()))
    })
}

fn start(backend: Backend, network: Builder) -> Result<Testnet> {
    let subnet =
        Subnet::new("ping", pays_for_answers()).miner("up", Miner::new(async |_: Request<()>| Ok(())));
    Ok(Testnet::start(backend, subnet, network.authorities(1))?)
}

fn two_miners() -> Builder {
    network("ping").miner("ann", "up").miner("ben", "up")
}

#[track_caller]
fn assert_fails(net: &Testnet, says: &str) {
    let error = net.check_rounds().expect_err(says).to_string();
    assert!(error.contains(says), "{error}");
}

fn weights_that_do_not_count_fail_the_check_until_they_do(backend: Backend) -> Result<()> {
    let mut net = start(backend, network("ping").param("max_allowed_uids", 64))?;
    net.may_lose_weights("judge")?;
    net.run_epochs(1)?;
    assert_fails(&net, "judge has not run a round");
    net.add_miner("ann", "up")?;
    net.add_miner("ben", "up")?;
    net.run_epochs(1)?;
    net.check_rounds()?;

    for mistaken in [
        returning(|round| [(round.miners()[0].hotkey, 0.0)].into()),
        returning(|round| [(round.miners()[0].coldkey, 1.0)].into()),
        returning(|round| [(round.validator().hotkey, 1.0)].into()),
        returning(|_| Weights::new()),
    ] {
        net.set_validator("judge", mistaken)?;
        net.run_epochs(1)?;
        assert_fails(&net, "no miner a weight above 0");
        net.set_validator("judge", pays_for_answers())?;
        net.check_rounds()?;
    }

    net.set_param("ping", "commit_reveal_enabled", true)?;
    net.set_param("ping", "min_allowed_weights", 2)?;
    net.set_validator("judge", returning(|round| [(round.miners()[0].hotkey, 1.0)].into()))?;
    net.run_epochs(2)?;
    assert_fails(&net, "WeightVecLengthIsLow");
    assert!(net.log("judge")?.contains("WeightVecLengthIsLow"));
    net.set_validator("judge", pays_for_answers())?;
    net.run_epochs(2)?;

    net.set_param("ping", "mechanism_count", 2)?;
    net.check_rounds()?;
    net.run_epochs(1)?;
    assert_fails(&net, "mechanism 1");

    net.set_param("ping", "commit_reveal_enabled", false)?;
    let netuid = net.view().netuid("ping")?;
    let uids = vec![1, 2];
    net.submit(
        "judge",
        Call::SetMechanismWeights { netuid, mechanism: 1, uids, values: vec![1, 1], version_key: 0 },
    )?;
    Ok(net.check_rounds()?)
}

fn dropped_weights_fail_the_run(backend: Backend) -> Result<()> {
    let mut net = start(backend, two_miners().param("commit_reveal_enabled", true))?;
    net.set_validator("judge", returning(|round| [(round.miners()[0].hotkey, 1.0)].into()))?;
    net.run_epochs(3)?;

    net.set_param("ping", "min_allowed_weights", 2)?;
    let error = net.run_epochs(3).expect_err("dropped weights").to_string();
    assert!(
        error.contains("WeightVecLengthIsLow") && error.contains("may_lose_weights(\"judge\")"),
        "{error}"
    );

    assert!(net.may_lose_weights("ann").is_err());
    net.may_lose_weights("judge")?;
    Ok(net.run_epochs(2)?)
}

#[test]
fn each_change_excuses_the_commits_that_it_overtakes() -> Result<()> {
    let mut net = start(Backend::Sim, two_miners().param("commit_reveal_enabled", true))?;
    net.run_epochs(3)?;

    for version in 1..=4 {
        net.set_param("ping", "weights_version", version)?;
        net.run_epochs(1)?;
    }
    assert!(net.log("judge")?.matches("IncorrectWeightVersionKey").count() > 1);

    net.run_epochs(2)?;
    Ok(net.check_rounds()?)
}

#[test]
fn each_loss_of_the_permit_excuses_the_commits_that_it_overtakes() -> Result<()> {
    let network = two_miners().param("commit_reveal_enabled", true).param("max_allowed_validators", 1);
    let mut net = start(Backend::Sim, network)?;
    net.run_epochs(3)?;

    // The only permit follows the stake to ann, and back.
    let netuid = net.view().netuid("ping")?;
    let (judge, ann) = (net.view().account("judge.hot")?, net.view().account("ann.hot")?);
    for (origin_hotkey, destination_hotkey, alpha) in [(judge, ann, 4_000), (ann, judge, 3_900)].repeat(3) {
        let call = Call::MoveStake {
            origin_hotkey,
            destination_hotkey,
            origin_netuid: netuid,
            destination_netuid: netuid,
            amount: Alpha::whole(alpha),
            min_received: Alpha::ZERO,
        };
        net.submit("judge", call)?;
        net.run_epochs(1)?;
    }
    assert!(net.log("judge")?.matches("NeuronNoValidatorPermit").count() > 1);

    net.run_epochs(3)?;
    Ok(net.check_rounds()?)
}

#[test]
fn only_weights_that_are_empty_at_the_end_fail_the_test() -> Result<()> {
    let fails = |last_code: Validator, before_the_end: fn(&mut Testnet) -> Result<()>| -> Result<bool> {
        let mut net = start(Backend::Sim, two_miners())?;
        net.set_validator("judge", returning(|_| Weights::new()))?;
        net.run_epochs(1)?;
        net.set_validator("judge", last_code)?;
        net.run_epochs(1)?;

        before_the_end(&mut net)?;
        Ok(catch_unwind(AssertUnwindSafe(|| drop(net))).is_err())
    };
    let empty = || returning(|_| Weights::new());

    assert!(fails(empty(), |_| Ok(()))?);
    assert!(fails(empty(), |net| Ok(net.kill("judge")?))?);
    assert!(fails(returning(|round| [(round.miners()[0].coldkey, 1.0)].into()), |_| Ok(()))?);

    assert!(!fails(pays_for_answers(), |_| Ok(()))?);
    assert!(!fails(returning(|round| [(round.miners()[0].hotkey, 0.0)].into()), |_| Ok(()))?);
    assert!(!fails(empty(), |net| Ok(net.may_lose_weights("judge")?))?);
    assert!(!fails(pays_for_answers(), |net| Ok(net.kill("judge")?))?);
    Ok(())
}

#[test]
fn a_validator_that_never_gets_a_permit_fails_the_check() -> Result<()> {
    let late = two_miners().param("max_validators", 1).validator("small", 1, "offline:0..12");
    let mut without_stake = two_miners().setup()?;
    without_stake.subnets[0].validators[0].stake = Default::default();

    for network in [late, without_stake.into()] {
        let mut net = start(Backend::Sim, network)?;
        net.run_epochs(3)?;
        assert_fails(&net, "permit");
    }
    Ok(())
}

#[test]
fn intended_misbehavior_passes_the_check_in_every_block() -> Result<()> {
    for network in [
        two_miners().validator("other", 900, "copier"),
        two_miners().validator("other", 900, "self"),
        two_miners().validator("other", 900, "offline:0..25"),
        two_miners().validator("other", 900, "lazy:3"),
        two_miners().validator("other", 900, "honest").param("max_validators", 1),
        two_miners().param("commit_reveal_enabled", true),
        two_miners().param("commit_reveal_enabled", true).param("reveal_period", 2),
        two_miners().param("weights_set_rate_limit", 25),
        network("ping").miner("ann", "up+skips:2"),
    ] {
        let mut net = start(Backend::Sim, network.validator("killed", 1, "honest"))?;
        net.kill("killed")?;

        for height in 0..45 {
            net.check_rounds()?;
            // The weights that are on their way have the old version.
            if height == 18 {
                net.set_param("ping", "weights_version", 5)?;
            }
            net.run_blocks(1)?;
        }
    }
    Ok(())
}
