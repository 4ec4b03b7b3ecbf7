//! Nothing between an author's functions and the chain changes a number, loses weights or holds up an answer.

use super::{assert_shares, network};
use serde::{Deserialize, Serialize};
use std::sync::{Arc, Barrier};
use taonet_neuron::{Miner, Request, Result, Round, Subnet, Validator, Weights};
use taonet_simulator::harness::{Sim, SubnetSpec};
use taonet_testkit::{Backend, Testnet};
use tokio::task::JoinSet;

/// Gives all weight to one of the round's miners.
fn all_to(round: &Round, position: usize) -> Weights {
    Weights::from([(round.miners()[position].hotkey, 1.0)])
}

/// A subnet whose validator asks nothing.
fn without_questions(validator: Validator) -> Subnet {
    Subnet::new("s", validator).miner("m", Miner::new(async |_: Request<()>| Ok(())))
}

fn roots() -> Vec<f64> {
    (1..=1_000).map(|number| f64::from(number).sqrt()).collect()
}

#[test]
fn numbers_arrive_as_they_were_sent() -> Result<()> {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Numbers {
        Doubles(Vec<f64>),
        Singles(Vec<f32>),
        Wide(u128, i128),
    }

    let validator = Validator::new(async |round: Round, _: &mut ()| {
        for sent in [
            Numbers::Doubles(roots()),
            Numbers::Doubles(vec![f64::MAX, f64::MIN_POSITIVE, 5e-324]),
            Numbers::Singles(vec![0.1, f32::MAX, 7.038_531e-26]),
            Numbers::Wide((1 << 70) + 1, i128::MIN),
        ] {
            let answer = round.ask(&round.miners()[0], &sent).await;
            assert_eq!(answer, Ok(sent));
        }
        Ok(Some(all_to(&round, 0)))
    });
    let echo = Miner::new(async |request: Request<Numbers>| Ok(request.question));
    let subnet = Subnet::new("s", validator).miner("m", echo);

    let mut net = Testnet::start(Backend::Sim, subnet, network("s").miner("ann", "m"))?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("ann", 1.0)]);
    Ok(())
}

#[test]
fn saved_numbers_survive_a_restart() -> Result<()> {
    let subnet = without_questions(Validator::new(async |round: Round, saved: &mut Vec<f64>| {
        if round.block() < 20 {
            *saved = roots();
            return Ok(None);
        }
        Ok((*saved == roots()).then(|| all_to(&round, 0)))
    }));
    let mut net = Testnet::start(Backend::Sim, subnet, network("s").miner("ann", "m"))?;

    net.run_blocks(19)?;
    net.kill("judge")?;
    net.run_blocks(1)?;
    net.restart("judge")?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("ann", 1.0)]);
    Ok(())
}

#[test]
fn the_newest_weights_are_set_after_none_after_errors_and_after_a_restart() -> Result<()> {
    let subnet = without_questions(Validator::new(async |round: Round, _: &mut ()| match round.block() {
        ..15 => Ok(Some(all_to(&round, 0))),
        15..20 => Ok(Some(all_to(&round, 1))),
        20..60 => Ok(None),
        _ => Ok(Some(Weights::from([(round.miners()[0].hotkey, f64::NAN)]))),
    }));
    // A validator becomes inactive after two epochs without weights.
    let network = network("s").param("activity_cutoff_factor", 2_000).miner("ann", "m").miner("ben", "m");
    let mut net = Testnet::start(Backend::Sim, subnet, network)?;

    net.may_lose_weights("judge")?;
    net.run_epochs(7)?;
    assert_shares(&net, &[("ben", 1.0)]);

    net.restart("judge")?;
    net.run_epochs(4)?;
    assert_shares(&net, &[("ben", 1.0)]);
    Ok(())
}

/// The first epoch that pays a miner, whom the validator prefers from the block of the third epoch on.
fn first_paid_epoch(tempo: u16, reveal_period: Option<u64>) -> Result<u64> {
    let subnet = without_questions(Validator::new(async move |round: Round, _: &mut ()| {
        let has_changed = round.block() >= 3 * u64::from(tempo);
        Ok(Some(all_to(&round, has_changed.into())))
    }));
    let network = Sim::builder()
        .subnet(SubnetSpec::named("s").tempo(tempo))
        .param("commit_reveal_enabled", reveal_period.is_some())
        .param("reveal_period", reveal_period.unwrap_or(1))
        .validator("judge", 5_000, "honest")
        .miner("ann", "m")
        .miner("ben", "m");
    let mut net = Testnet::start(Backend::Sim, subnet, network)?;

    for epoch in 1..10 {
        net.run_epochs(1)?;
        if net.metagraph()?["ben"].incentive > 0.0 {
            return Ok(epoch);
        }
    }
    Err("no epoch has paid the miner".into())
}

#[test]
fn commit_reveal_delays_weights_by_its_period() -> Result<()> {
    for tempo in [10, 3] {
        let open = first_paid_epoch(tempo, None)?;
        for period in [1, 3] {
            assert_eq!(first_paid_epoch(tempo, Some(period))?, open + period, "tempo {tempo}");
        }
    }
    Ok(())
}

#[test]
fn a_miner_that_blocks_its_thread_holds_up_no_other_question() -> Result<()> {
    const QUESTIONS: usize = 16;

    let validator = Validator::new(async |round: Round, _: &mut ()| {
        let mut questions = JoinSet::new();
        for _ in 0..QUESTIONS {
            let round = round.clone();
            questions.spawn(async move { round.ask(&round.miners()[0], ()).await });
        }
        assert_eq!(questions.join_all().await, vec![Ok(()); QUESTIONS]);
        Ok(Some(all_to(&round, 0)))
    });

    // No answer lets go of its thread before all have begun.
    let barrier = Arc::new(Barrier::new(QUESTIONS));
    let miner = Miner::new(move |_: Request<()>| {
        let barrier = Arc::clone(&barrier);
        async move {
            barrier.wait();
            Ok(())
        }
    });

    let subnet = Subnet::new("s", validator).miner("m", miner);
    let mut net = Testnet::start(Backend::Sim, subnet, network("s").miner("ann", "m"))?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("ann", 1.0)]);
    Ok(())
}
