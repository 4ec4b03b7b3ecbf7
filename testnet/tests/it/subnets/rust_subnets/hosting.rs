//! How a test runs its neurons: a full subnet, timeouts, restarts, logs, and what is left after a failure.

use super::{assert_shares, network, nodes, on_both_backends};
use crate::support::home::{TAONET, until};
use rustix::process::{Signal, getpid, kill_process};
use std::{
    env, fs,
    path::Path,
    process::{Command, Output, Stdio},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
    time::Duration,
};
use taonet_neuron::{Miner, Request, Result, Round, Subnet, Validator, Weights};
use taonet_simulator::{
    harness::{Builder, Sim, SubnetSpec},
    scenario::read_setup,
};
use taonet_testkit::{Backend, Testnet};
use tempfile::TempDir;

on_both_backends!(
    a_restarted_miner_keeps_its_address,
    nobody_waits_for_a_policy_beyond_the_timeout,
    an_idle_neuron_has_its_name
);

/// Set in a process that runs one test for [`in_own_process`].
const CHILD: &str = "RUNS_ONE_TEST";

/// Each miner's answer is its weight.
async fn believe(round: Round, _: &mut ()) -> Result<Option<Weights>> {
    let answers = round.ask_all(|miner| round.seed().rotate_left(miner.uid.into()) % 100 + 100).await;
    Ok(Some(answers.into_iter().map(|(miner, answer)| (miner.hotkey, answer.unwrap_or(0.0))).collect()))
}

fn claims() -> Subnet {
    Subnet::new("claims", Validator::new(believe))
        .miner("one", Miner::new(async |_: Request<u64>| Ok(1)))
        .miner("echo", Miner::new(async |request: Request<u64>| Ok(request.question)))
}

/// Runs a test of this module after a line of shell, with all its files in `folder`.
fn in_own_process(test: &str, shell: &str, folder: &Path) -> Result<Output> {
    let mut command = Command::new("sh");
    command.args([
        "-c",
        &format!("{shell}\nexec \"$0\" --exact --nocapture subnets::rust_subnets::hosting::{test}"),
    ]);
    command.arg(env::current_exe()?).env(CHILD, "1").env("TMPDIR", folder).env("TAONET_HOME", folder);
    Ok(command.output()?)
}

#[track_caller]
fn assert_passed(output: &Output) {
    assert!(String::from_utf8_lossy(&output.stdout).contains("1 passed"), "{output:?}");
}

fn incentives_of_a_full_subnet(epochs: u64) -> Result<Vec<f64>> {
    let network = Sim::builder()
        .subnet(SubnetSpec::named("claims").tempo(10))
        .owned_by("judge")
        .validator("judge", 5_000, "honest")
        .sybils("m", 255, "echo");

    let mut net = Testnet::start(Backend::Sim, claims(), network)?;
    net.run_epochs(epochs)?;
    assert!(!net.log("judge")?.contains("WARN"), "{}", net.log("judge")?);
    Ok(net.metagraph()?.iter().map(|neuron| neuron.incentive).collect())
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_a_full_subnet_loses_no_answer_in_ten_epochs() -> Result<()> {
    let incentives = incentives_of_a_full_subnet(10)?;
    assert_eq!(incentives.iter().filter(|incentive| **incentive > 0.0).count(), 255);
    Ok(())
}

#[test]
fn a_full_subnet_runs_and_repeats_with_1024_files() -> Result<()> {
    if env::var_os(CHILD).is_none() {
        let test = "a_full_subnet_runs_and_repeats_with_1024_files";
        assert_passed(&in_own_process(test, "ulimit -n 1024", TempDir::new()?.path())?);
        return Ok(());
    }

    let first = incentives_of_a_full_subnet(1)?;
    assert_eq!(first.iter().filter(|incentive| **incentive > 0.0).count(), 255);
    assert_eq!(first, incentives_of_a_full_subnet(1)?);
    Ok(())
}

#[test]
fn a_pause_of_the_whole_test_makes_no_answer_late() -> Result<()> {
    if env::var_os(CHILD).is_none() {
        let test = "a_pause_of_the_whole_test_makes_no_answer_late";
        assert_passed(&in_own_process(test, "", TempDir::new()?.path())?);
        return Ok(());
    }

    // The process stands still for longer than the timeout, in the middle of the first answer.
    let mut pauser = Command::new("sh");
    pauser.args(["-c", "read line; kill -STOP $PPID; sleep 3; kill -CONT $PPID"]).stdin(Stdio::piped());
    let pauser = Mutex::new(pauser.spawn()?);
    let miner = Miner::new(move |_: Request<u64>| {
        let paused = pauser.lock().expect("no panic").wait();
        async move { Ok(u8::from(paused?.success())) }
    });

    let subnet = claims().miner("paused", miner).timeout(Duration::from_secs(2));
    let mut net = Testnet::start(Backend::Sim, subnet, network("claims").miner("ann", "paused"))?;
    net.run_epochs(1)?;

    assert_shares(&net, &[("ann", 1.0)]);
    assert!(!net.log("judge")?.contains("no answer"), "{}", net.log("judge")?);
    Ok(())
}

#[test]
fn a_miner_that_blocks_its_thread_is_too_slow() -> Result<()> {
    let (_until_the_end, ended) = mpsc::channel::<()>();
    let ended = Mutex::new(ended);
    let miner = Miner::new(move |_: Request<u64>| {
        let _ = ended.lock().expect("no panic").recv();
        async { Ok(1) }
    });

    let subnet = claims().miner("stuck", miner).timeout(Duration::from_millis(20));
    let mut net = Testnet::start(Backend::Sim, subnet, network("claims").miner("ann", "stuck"))?;
    net.run_blocks(4)?;

    assert!(net.log("judge")?.contains("ann: no answer within 20ms"), "{}", net.log("judge")?);
    Ok(())
}

#[test]
fn a_miner_hears_the_validators_in_the_same_order_each_time() -> Result<()> {
    let order = || -> Result<_> {
        let (heard, order) = mpsc::channel();
        let miner = Miner::new(move |request: Request<u64>| {
            let noted = heard.send(request.validator);
            async move { Ok(noted.map(|()| 1)?) }
        });

        let mut network = network("claims").miner("ann", "listener");
        for name in ["b", "c", "d", "e", "f"] {
            network = network.validator(name, 5_000, "honest");
        }
        Testnet::start(Backend::Sim, claims().miner("listener", miner), network)?.run_epochs(1)?;
        Ok(Vec::from_iter(order.try_iter()))
    };

    let first = order()?;
    assert!(first.len() >= 24, "{first:?}");
    assert_eq!(first, order()?);
    Ok(())
}

fn a_restarted_miner_keeps_its_address(backend: Backend) -> Result<()> {
    let network = network("claims").authorities(1).param("serving_rate_limit", 50);
    let mut net = Testnet::start(backend, claims(), network.miner("ann", "one").miner("ben", "one"))?;
    net.run_blocks(4)?;

    net.kill("ann")?;
    net.run_epochs(2)?;
    assert_shares(&net, &[("ann", 0.0), ("ben", 1.0)]);

    net.restart("ann")?;
    net.run_epochs(1)?;
    assert_shares(&net, &[("ann", 0.5), ("ben", 0.5)]);
    Ok(())
}

fn nobody_waits_for_a_policy_beyond_the_timeout(backend: Backend) -> Result<()> {
    // The validator gives up long before the timeout.
    let validator = Validator::new(async |round: Round, state: &mut ()| {
        tokio::time::timeout(Duration::from_secs(60), believe(round, state)).await.expect("no wait")
    });
    let subnet = Subnet::new("claims", validator)
        .miner("one", Miner::new(async |_: Request<u64>| Ok(1)))
        .timeout(Duration::from_secs(500));

    let network = network("claims").authorities(1).miner("ann", "one+slow:5").miner("ben", "one+slow:501000");
    let mut net = Testnet::start(backend, subnet, network)?;
    net.run_epochs(1)?;

    assert_shares(&net, &[("ann", 1.0)]);
    assert!(net.log("judge")?.contains("no answer within 500s"));
    Ok(())
}

fn an_idle_neuron_has_its_name(backend: Backend) -> Result<()> {
    let mut setup = network("claims").authorities(1).miner("idle", "honest").setup()?;
    setup.subnets[0].miners[0].command = Some(String::new());
    let net = Testnet::start(backend, claims(), setup.into())?;

    assert_eq!(net.metagraph()?["idle"].info.hotkey, net.view().account("idle.hot")?);
    Ok(())
}

#[test]
fn a_program_with_the_keys_of_the_sdk_has_its_name() -> Result<()> {
    let file = "network.authorities = 1
        [[subnet]]
        name = 'claims'
        miners = [{ name = 'ann', command = 'tail -f /dev/null', wait = false }]";
    let net = Testnet::start(nodes(), claims(), read_setup(file)?.into())?;

    assert!(net.metagraph()?.get("ann").is_some(), "{}", net.metagraph()?);
    Ok(())
}

#[test]
fn logs_have_the_authors_lines_and_the_neurons_names() -> Result<()> {
    if env::var_os(CHILD).is_none() {
        let test = "logs_have_the_authors_lines_and_the_neurons_names";
        let output = in_own_process(test, "", TempDir::new()?.path())?;
        assert_passed(&output);
        assert!(
            String::from_utf8_lossy(&output.stdout).contains("WARN judge the feed is stale"),
            "{output:?}"
        );
        return Ok(());
    }

    let validator = Validator::new(async |round: Round, state: &mut ()| {
        tracing::warn!("the feed is stale");
        tokio::spawn(async { tracing::info!("in a task") }).await?;
        believe(round, state).await
    });
    let miner = Miner::new(async |_: Request<u64>| {
        tracing::info!("thinking");
        Ok(1)
    });

    // The last miners share their threads.
    let subnet = Subnet::new("claims", validator).miner("one", miner);
    let mut net = Testnet::start(Backend::Sim, subnet, network("claims").sybils("m", 40, "one"))?;
    net.add_miner("cleo", "one+skips:2")?;
    net.run_epochs(1)?;

    let log = net.log("judge")?;
    assert!(
        ["the feed is stale", "in a task", "cleo: refused"].iter().all(|line| log.contains(line)),
        "{log}"
    );
    assert!(!log.contains("thinking"), "{log}");
    for miner in ["m-1", "cleo"] {
        let log = net.log(miner)?;
        assert!(log.contains("thinking") && !log.contains("WARN"), "{log}");
    }
    Ok(())
}

#[test]
fn the_tasks_of_a_killed_miner_end() -> Result<()> {
    let tasks = Arc::new(Mutex::new(Vec::new()));
    let spawned = Arc::clone(&tasks);
    let miner = Miner::new(move |_: Request<u64>| {
        spawned.lock().expect("no panic").push(tokio::spawn(std::future::pending::<()>()));
        async { Ok(1) }
    });
    let mut net =
        Testnet::start(Backend::Sim, claims().miner("m", miner), network("claims").miner("ann", "m"))?;
    net.run_blocks(4)?;

    net.kill("ann")?;
    until("the task has ended", || tasks.lock().expect("no panic")[0].is_finished());
    Ok(())
}

#[test]
fn a_miner_limits_the_questions_of_a_validator() -> Result<()> {
    static ANSWERS: AtomicU64 = AtomicU64::new(0);

    let validator = Validator::new(async |round: Round, _: &mut ()| {
        while ANSWERS.load(Ordering::SeqCst) < 50_000 {
            if round.ask::<u64>(&round.miners()[0], ()).await.is_err() {
                break;
            }
        }
        Ok(None)
    });
    let miner = Miner::new(async |_: Request<()>| Ok(ANSWERS.fetch_add(1, Ordering::SeqCst)));
    let mut net = Testnet::start(
        Backend::Sim,
        Subnet::new("s", validator).miner("m", miner),
        network("s").miner("ann", "m"),
    )?;
    net.run_blocks(3)?;

    assert!(net.log("judge")?.contains("too many requests"), "{}", net.log("judge")?);
    Ok(())
}

#[test]
fn a_killed_test_leaves_no_process_and_no_file() -> Result<()> {
    if env::var_os(CHILD).is_some() {
        let _net = Testnet::start(nodes(), claims(), network("claims").authorities(1))?;
        println!("the node runs");
        kill_process(getpid(), Signal::KILL)?;
        return Ok(());
    }

    let folder = TempDir::new()?;
    let output = in_own_process("a_killed_test_leaves_no_process_and_no_file", "", folder.path())?;
    assert!(String::from_utf8_lossy(&output.stdout).contains("the node runs"), "{output:?}");
    assert_eq!(output.status.code(), None);

    // The folder is in the command line of each process.
    until("the processes have ended", || {
        let listed = Command::new("ps").args(["-Aww", "-o", "args="]).output().expect("ps runs").stdout;
        !String::from_utf8_lossy(&listed).contains(&*folder.path().to_string_lossy())
    });
    assert_eq!(fs::read_dir(&folder)?.count(), 0);
    Ok(())
}

#[test]
fn a_refused_miner_can_try_again() -> Result<()> {
    let network = network("claims").param("registration_allowed", false);
    let mut net = Testnet::start(Backend::Sim, claims(), network)?;

    for _ in 0..2 {
        let error = net.add_miner("ann", "one").expect_err("registration is closed");
        assert!(error.to_string().contains("the call from ann failed"), "{error}");
    }
    Ok(())
}

/// The network, with a command for its first validator.
fn with_command(network: Builder, command: &str) -> Result<Builder> {
    let mut setup = network.authorities(1).setup()?;
    setup.subnets[0].validators[0].command = Some(command.to_owned());
    Ok(setup.into())
}

#[test]
fn what_cannot_run_is_refused_before_a_node_starts() -> Result<()> {
    for backend in [Backend::Sim, Backend::NodesOf("no-such-taonet".into())] {
        let error =
            Testnet::start(backend, claims(), network("clams").miner("ann", "one")).expect_err("a typo");
        assert!(
            error.to_string().contains("unknown name `claims`; expected one of the subnets clams"),
            "{error}"
        );
    }

    let network = with_command(network("claims").miner("ann", "one"), "./validator")?;
    let error = Testnet::start(Backend::Sim, claims(), network).expect_err("a command");
    assert!(error.to_string().contains("judge runs a command"), "{error}");
    Ok(())
}

#[test]
fn the_only_validator_may_be_a_program_that_asks_nobody() -> Result<()> {
    // The program sets its weights only once, and a slow start must not make it inactive.
    let network = network("claims").param("activity_cutoff_factor", 50_000);
    let command = format!("'{TAONET}' weights set -u 1 -k judge --uids 2 --weights 1");
    let network = with_command(network.miner("ann", "one").miner("ben", "one"), &command)?;

    let mut net = Testnet::start(nodes(), claims(), network)?;
    net.run_epochs(1)?;
    assert_shares(&net, &[("ann", 0.0), ("ben", 1.0)]);
    Ok(())
}

#[test]
fn a_validator_program_may_wait_for_a_miner_of_the_test() -> Result<()> {
    let network = network("claims").param("activity_cutoff_factor", 50_000);
    let command =
        format!("'{TAONET}' wait axon ben && '{TAONET}' weights set -u 1 -k judge --uids 2 --weights 1");
    let network = with_command(network.miner("ann", "one").miner("ben", "one"), &command)?;

    let mut net = Testnet::start(nodes(), claims(), network)?;
    net.run_epochs(1)?;
    assert_shares(&net, &[("ann", 0.0), ("ben", 1.0)]);
    Ok(())
}

#[test]
fn a_program_that_fails_is_reported_in_words_and_keeps_its_log() -> Result<()> {
    let test = "a_program_that_fails_is_reported_in_words_and_keeps_its_log";
    if env::var_os(CHILD).is_none() {
        let folder = TempDir::new()?;
        assert_passed(&in_own_process(test, "", folder.path())?);
        assert_eq!(fs::read_dir(folder.path().join("logs"))?.count(), 1);
        return Ok(());
    }

    let network = network("claims").validator("other", 5_000, "honest").miner("ann", "one");
    let network = with_command(network, "echo no model | tr a-z A-Z; exit 3")?;
    let error = Testnet::start(nodes(), claims(), network).expect_err("a crash").to_string();

    assert!(error.contains("NO MODEL") && !error.contains("{\""), "{error}");
    Ok(())
}
