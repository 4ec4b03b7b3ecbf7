//! Subnets in Rust pass the same tests on a simulated chain and on real nodes.

mod calls;
#[expect(dead_code, reason = "the example's `main` is not called")]
#[path = "../../../testkit/examples/commitments.rs"]
mod commitments;
mod differential;
#[expect(dead_code, reason = "the example's `main` is not called")]
#[path = "../../../testkit/examples/forecast.rs"]
mod forecast;
mod hosting;
mod neurons;
mod results;
mod rounds;
mod three_ways;
mod traits;

use crate::support::home::TAONET;
use std::{
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    process::Command,
    sync::Arc,
    time::Duration,
};
use taonet_neuron::{AskError, Miner, Request, Result, Round, Subnet, Validator, Weights};
use taonet_simulator::harness::{Builder, Sim, SubnetSpec};
use taonet_testkit::{Backend, Testnet};
use tempfile::TempDir;
use tokio::{sync::Barrier, task::JoinSet};

fn nodes() -> Backend {
    Backend::NodesOf(TAONET.into())
}

macro_rules! on_both_backends {
    ($($test:ident),*) => {$(
        mod $test {
            #[test]
            fn simulated() -> super::Result<()> {
                super::$test(super::Backend::Sim)
            }

            #[test]
            fn on_real_nodes() -> super::Result<()> {
                super::$test(super::nodes())
            }
        }
    )*};
}
use on_both_backends;

on_both_backends!(
    delayed_scores_follow_the_hotkey,
    the_first_commitment_earns,
    limits_are_named,
    questions_are_concurrent
);

/// A network whose validator waits long enough on any computer.
fn network(name: &str) -> Builder {
    Sim::builder()
        .subnet(SubnetSpec { timeout_ms: 60_000, ..SubnetSpec::named(name).tempo(10) })
        .validator("judge", 5_000, "honest")
}

#[track_caller]
fn assert_shares(net: &Testnet, shares: &[(&str, f64)]) {
    let neurons = net.metagraph().expect("a subnet");
    assert!(shares.iter().all(|(name, share)| (neurons[name].incentive - share).abs() < 0.02), "{neurons}");
}

fn delayed_scores_follow_the_hotkey(backend: Backend) -> Result<()> {
    let folder = TempDir::new()?;
    let feed = folder.path().join("prices");
    fs::write(&feed, String::from_iter((100..400).map(|price| price.to_string() + "\n")))?;
    let network =
        network("forecast").miner("bad", "junk+offline:0..30").miner("good", "trend").miner("old", "trend");
    let mut net = Testnet::start(backend, forecast::subnet(feed.clone()), network)?;

    // Only the saved forecasts are due by block 40. Meanwhile `bad` appears in front of the others.
    net.run_epochs(2)?;
    assert_shares(&net, &[("good", 0.0)]);
    net.restart("judge")?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("bad", 0.0), ("good", 0.5), ("old", 0.5)]);

    let away = feed.with_extension("away");
    net.may_lose_weights("judge")?;
    fs::rename(&feed, &away)?;
    net.run_blocks(3)?;
    fs::rename(&away, &feed)?;
    assert!(net.log("judge")?.contains("failed: No such file") && net.log("good")?.contains("No such file"));

    let uid = net.metagraph()?["old"].uid;
    net.replace_miner("old", "heir", "junk")?;
    net.run_epochs(2)?;
    assert_eq!(net.metagraph()?["heir"].uid, uid);
    assert_shares(&net, &[("good", 1.0), ("heir", 0.0)]);
    Ok(net.view().check_invariants()?)
}

fn the_first_commitment_earns(backend: Backend) -> Result<()> {
    let network = network("rulers")
        .runtime(608)
        .param("commit_reveal_enabled", true)
        .miner("ben", "long")
        .miner("ann", "best")
        .miner("cheat", "liar");
    let mut net = Testnet::start(backend, commitments::subnet(), network)?;
    net.run_epochs(3)?;
    assert_shares(&net, &[("ann", 0.67), ("ben", 0.33), ("cheat", 0.0)]);
    assert!(net.explain_epoch()?.contains("ann"));

    // The copy has a lower UID, and a restart must not make the original commit again.
    net.replace_miner("ben", "copy", "best")?;
    net.add_miner("late", "long")?;
    net.restart("ann")?;
    net.run_epochs(4)?;
    assert_shares(&net, &[("ann", 0.67), ("copy", 0.0), ("late", 0.33)]);
    Ok(())
}

fn limits_are_named(backend: Backend) -> Result<()> {
    const LIMIT: usize = 100_000;

    let validator = Validator::new(async |round: Round, _: &mut ()| {
        let refused = round.ask::<()>(&round.miners()[0], "x".repeat(LIMIT)).await;
        assert_eq!(refused, Err(AskError::TooLarge(LIMIT)));

        let answers = round.ask_all::<_, String>(|_| "x".repeat(LIMIT - 2)).await;
        Ok(Some(answers.iter().map(|(miner, answer)| (miner.hotkey, f64::from(answer.is_ok()))).collect()))
    });
    let subnet = Subnet::new("echo", validator)
        .max_bytes(LIMIT)
        .miner("exact", Miner::new(async |request: Request<String>| Ok(request.question)))
        .miner("more", Miner::new(async |request: Request<String>| Ok(request.question + "x")))
        .miner("never", Miner::new(|_: Request<String>| std::future::pending::<Result<()>>()));

    let mut net = Testnet::start(
        backend.clone(),
        subnet.clone(),
        network("echo").miner("ann", "exact").miner("ben", "more"),
    )?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("ann", 1.0)]);
    assert!(net.log("judge")?.contains("longer than 100000 bytes"));

    net = Testnet::start(
        backend,
        subnet.timeout(Duration::from_millis(20)),
        network("echo").miner("ann", "never"),
    )?;
    net.run_blocks(12)?;
    assert!(net.log("judge")?.contains("no answer within 20ms"));
    Ok(())
}

fn questions_are_concurrent(backend: Backend) -> Result<()> {
    let validator = Validator::new(async |round: Round, _: &mut ()| {
        let mut questions = JoinSet::new();
        for number in 0..24 {
            let round = round.clone();
            questions.spawn(async move { round.ask(&round.miners()[0], number).await == Ok(number) });
        }

        let is_right = questions.join_all().await == [true; 24];
        Ok(tokio::task::block_in_place(|| is_right.then(|| Weights::from([(round.miners()[0].hotkey, 1.0)]))))
    });

    // The miner answers only when it has eight questions at once.
    let barrier = Arc::new(Barrier::new(8));
    let miner = Miner::new(move |request: Request<u8>| {
        let barrier = Arc::clone(&barrier);
        async move {
            barrier.wait().await;
            Ok(request.question)
        }
    });

    let mut net = Testnet::start(
        backend,
        Subnet::new("batch", validator).miner("batch", miner),
        network("batch").miner("ann", "batch"),
    )?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("ann", 1.0)]);
    Ok(())
}

#[tokio::test]
async fn neurons_outlive_a_killed_node_and_a_partition_also_in_an_async_test() -> Result<()> {
    let mut net = Testnet::start(nodes(), commitments::subnet(), network("rulers").miner("ben", "long"))?;
    net.partition(&[&["n0", "n1"], &["n2", "n3"]])?;
    assert!(net.run_blocks(1).is_err_and(|error| error.to_string().contains("two thirds")));
    net.heal()?;

    net.kill("n0")?;
    net.add_miner("ann", "best")?;
    net.restart("n0")?;
    net.run_epochs(3)?;
    assert_shares(&net, &[("ann", 0.67), ("ben", 0.33)]);
    Ok(())
}

#[test]
fn a_panic_of_the_validator_fails_the_test_and_stops_the_nodes() -> Result<()> {
    // This `taonet` notes its home, which is also in the command line of each node.
    let folder = TempDir::new()?;
    let script = format!("#!/bin/sh\necho \"$TAONET_HOME\" > \"$0.home\"\nexec '{TAONET}' \"$@\"");
    Command::new("sh")
        .args(["-c", "echo \"$0\" > taonet; chmod +x taonet", &script])
        .current_dir(&folder)
        .status()?;

    let subnet = Subnet::new("broken", Validator::new(async |_, _: &mut ()| panic!("planted")))
        .miner("any", Miner::new(async |_: Request<()>| Ok(())));
    let mut net = Testnet::start(
        Backend::NodesOf(folder.path().join("taonet")),
        subnet,
        network("broken").miner("ann", "any"),
    )?;

    let home = fs::read_to_string(folder.path().join("taonet.home"))?;
    let processes = || {
        let listed = Command::new("ps").args(["-Aww", "-o", "args="]).output().expect("ps runs").stdout;
        String::from_utf8_lossy(&listed).matches(home.trim()).count()
    };
    assert!(processes() >= 4);

    let reason = catch_unwind(AssertUnwindSafe(move || net.run_epochs(2))).expect_err("a panic");
    assert_eq!(reason.downcast_ref(), Some(&"planted"));
    assert_eq!(processes(), 0);
    Ok(())
}

#[test]
fn mistakes_say_what_to_do() -> Result<()> {
    for (backend, network, says) in [
        (Backend::Sim, network("other"), "unknown name `rulers`"),
        (Backend::Sim, network("rulers").miner("ann", "bets"), "best, liar, long"),
        (Backend::NodesOf("no-such-taonet".into()), network("rulers"), "install taonet"),
    ] {
        let error = Testnet::start(backend, commitments::subnet(), network).expect_err(says);
        assert!(error.to_string().contains(says), "{error}");
    }

    let validator = Validator::new(async |round: Round, state: &mut f64| {
        *state = if round.block() > 5 { f64::NAN } else { 0.0 };
        Ok(Some(Weights::from([(round.miners()[0].hotkey, -1.0)])))
    });
    let miner = Miner::new(async |_: Request<()>| Ok(())).commitment(async |_| Ok([0; 2_000]));
    let mut net = Testnet::start(
        Backend::Sim,
        Subnet::new("s", validator).miner("m", miner),
        network("s").miner("ann", "m"),
    )?;
    net.may_lose_weights("judge")?;
    net.run_epochs(1)?;

    assert!(net.log("judge")?.contains("is -1") && net.log("judge")?.contains("not support NaN"));
    assert!(net.log("ann")?.contains("the limit is 1536"));
    assert!(net.kill("n0").is_err_and(|error| error.to_string().contains("Backend::Nodes")));
    Ok(net.restart("judge")?)
}
