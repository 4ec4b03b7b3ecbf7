//! Tests of records, processes and plans. They need no running network.

use super::{
    neurons::{self, of_setup},
    nodes::restart,
    plan::{Options, Variant, make, planning_error},
    processes,
};
use crate::{
    base::{
        Process,
        process::{self, OwnerLock, Writers, stop_all},
    },
    disk::{Home, KeyType, NetworkRecord, NeuronRecord},
    observe::node::{self, connect},
};
use rustix::process::Signal;
use serde_json::json;
use std::{
    fs, io,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};
use taonet_chain::{Genesis, Sr25519Keypair};
use taonet_node::store::Syncs;
use taonet_simulator::network_file::{
    AccountSpec, MinerSpec, NetworkSpec, Preset, SubnetSpec, ValidatorSpec,
    keys::{KeyName, account},
};
use taonet_subnets::neurons::tour::Method;
use tempfile::TempDir;
use tokio::net::TcpListener;

/// Binds a plain TCP listener that stands in for an unrelated process. Returns the listener and its URL.
async fn stranger() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = format!("http://{}", listener.local_addr().expect("an address"));
    (listener, address)
}

fn wait_for_end(process: Process) {
    assert!((0..30).any(|_| process::wait_until(|| !process.is_running())), "the process does not end");
}

/// The record of a network with one stopped node at the address `rpc`.
fn record(rpc: &str) -> NetworkRecord {
    let node = json!({
        "name": "n0", "process": null, "dir": "nowhere", "rpc": rpc, "metrics": "", "p2p": [],
        "authority": "", "uri": "", "log": "nowhere/log",
    });
    let network = json!({
        "schema": 1, "id": "quiet-falcon", "preset": "dev", "genesis": "", "dir": "nowhere",
        "supervisor": null, "slot_ms": 250, "nodes": [node], "neurons": [], "accounts": [],
    });
    serde_json::from_value(network).expect("a record")
}

#[tokio::test]
async fn another_listener_is_not_mistaken_for_a_stopped_node() {
    let (_listener, address) = stranger().await;
    let failure = connect(&record(&address).nodes[0]).await.err().expect("an error");
    assert_eq!(failure.sentence, "n0: the process exited before it responded");
}

#[tokio::test]
async fn a_node_whose_port_was_taken_says_so_by_its_exit_code() {
    let (_listener, address) = stranger().await;
    let folder = tempfile::tempdir().expect("a folder");
    for (code, taken) in [("75", true), ("78", false)] {
        let mut exit = Command::new("sh");
        exit.args(["-c", &format!("echo Address already in use; exit {code}")]);
        let mut node = record(&address).nodes[0].clone();
        let process = Process::start(&mut exit, &folder.path().join("log")).expect("sh runs");
        wait_for_end(process);
        node.process = Some(process);
        assert!(connect(&node).await.is_err(), "connecting to an ended node should fail");
        assert_eq!(node::found_port_taken(&node), taken, "{code}");
    }
}

#[tokio::test]
async fn a_node_that_listens_and_then_ends_has_not_started() {
    let (listener, address) = stranger().await;
    let folder = tempfile::tempdir().expect("a folder");
    let mut node = record(&address).nodes[0].clone();
    let process = shell("exec tail -f /dev/null", &folder.path().join("log"));
    node.process = Some(process);
    tokio::spawn(async move {
        let _two_attempts = (listener.accept().await, listener.accept().await);
        process.kill()
    });
    let connected = connect(&node).await;
    process.kill();
    let error = connected.err().expect("an error");
    assert_eq!(error.sentence, "n0: the process exited before it responded (killed by SIGKILL)");
    assert!(error.remedy.contains("memory"), "{}", error.remedy);
}

#[tokio::test]
async fn a_node_is_not_started_on_a_port_that_is_in_use() {
    let (_listener, address) = stranger().await;
    let folder = tempfile::tempdir().expect("a folder");
    let mut network = record(&address);
    network.nodes[0].dir = folder.path().to_owned();
    let failure = restart(&mut network, 0).await.err().expect("an error");
    assert_eq!(failure.sentence, format!("n0: another process is listening on {address}"));
    assert_eq!(network.nodes[0].process, None, "no process should have been started");
}

fn shell(words: &str, log: &Path) -> Process {
    Process::start(Command::new("sh").args(["-c", words]), log).expect("sh runs")
}

#[test]
fn a_process_belongs_to_the_folder_whose_log_it_writes() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path().canonicalize().expect("a path");
    let (log, notes) = (folder.join("log"), folder.join("notes"));
    let (writer, other) = (shell("exec tail -f /dev/null", &log), shell("exec tail -f /dev/null", &notes));
    let reader = shell(&format!("exec tail -f {}", log.display()), &folder.join("unread"));
    let found = Writers::below(&folder);
    assert_eq!(found.others(), [writer], "only the process that writes the log should be found");
    assert_eq!((found.of(&[log]), found.of(&[notes])), (Some(writer), None));
    assert_eq!(stop_all(&[writer, other, reader]), []);
}

#[test]
#[cfg(target_os = "linux")]
fn programs_that_another_thread_starts_do_not_belong_to_a_network() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path().canonicalize().expect("a path");
    let _open =
        (OwnerLock::take(&folder).expect("a lock"), fs::File::create(folder.join("log")).expect("a log"));
    // The search for the program takes place in the new process, and a long search path makes it last.
    let search = format!("{}/usr/bin:/bin", "/none:".repeat(10_000));
    let start =
        move |_| assert!(Command::new("true").env("PATH", &search).status().expect("it runs").success());
    let starting = std::thread::spawn(move || (0..50).for_each(start));
    while !starting.is_finished() {
        assert_eq!(Writers::below(&folder).others(), []);
    }
    starting.join().expect("all programs have run");
}

#[test]
fn the_exit_code_of_a_child_process_is_known() {
    let folder = tempfile::tempdir().expect("a folder");
    let process = shell("exit 75", &folder.path().join("log"));
    wait_for_end(process);
    assert_eq!((process.exit_code(), process.exit_code()), (Some(75), Some(75)));
    assert_eq!(Process::this().exit_code(), None);
}

#[test]
fn a_reused_process_id_is_not_signalled() {
    let folder = tempfile::tempdir().expect("a folder");
    let process = shell("exec tail -f /dev/null", &folder.path().join("log"));
    let before = Process { started: process.started - 1, ..process };
    before.signal(Signal::KILL);
    assert!(!before.is_running() && process.is_running());
    assert!(process.kill());
}

/// Creates the folder of a network. It contains `record` and an empty subfolder for the node `n0`.
fn folder(record: &NetworkRecord) -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    fs::create_dir(folder.path().join("n0")).expect("a folder");
    NetworkRecord { dir: folder.path().into(), ..record.clone() }.write().expect("written");
    let text = fs::read_to_string(folder.path().join("network.json")).expect("readable");
    // Pretend that another user has written the file, with paths that lead elsewhere.
    let text = text.replace(&folder.path().display().to_string(), "/somewhere/else");
    fs::write(folder.path().join("network.json"), text).expect("written");
    folder
}

#[test]
fn a_record_belongs_to_the_folder_it_is_read_from() {
    let mut planned = record("http://127.0.0.1:1");
    planned.binary = "x.sh".into();
    let folder = folder(&planned);
    let read = NetworkRecord::read(folder.path()).expect("a record");
    let dir = folder.path().canonicalize().expect("a path");
    assert_eq!((&read.dir, &read.nodes[0].dir), (&dir, &dir.join("n0")));
    assert_eq!(read.nodes[0].log, dir.join("n0/log"));
    assert_eq!(read.binary, PathBuf::new(), "the binary's path must not be read from the file");
}

#[test]
fn a_record_cannot_claim_a_foreign_process() {
    let folder_of_others = tempfile::tempdir().expect("a folder");
    let log = folder_of_others.path().join("log");
    let stranger = Process::start(Command::new("tail").args(["-f", "/dev/null"]), &log).expect("it runs");
    let mut planned = record("http://127.0.0.1:1");
    (planned.supervisor, planned.nodes[0].process) = (Some(stranger), Some(stranger));
    let folder = folder(&planned);
    let mut read = NetworkRecord::read(folder.path()).expect("a record");
    read.find_processes(&Writers::below(&read.dir));
    assert_eq!((read.supervisor, read.processes()), (None, vec![]));
    assert_eq!(processes::stop(&mut read), []);
    assert!(stranger.is_running());

    let log = read.nodes[0].log.clone();
    let own = Process::start(Command::new("tail").args(["-f", "/dev/null"]), &log).expect("it runs");
    read.find_processes(&Writers::below(&read.dir));
    assert_eq!(read.processes(), [own], "the process that writes the log should be found");
    assert_eq!(processes::stop(&mut read), []);
    assert!(!own.is_running() && stranger.kill());
}

#[test]
fn a_home_finds_the_writer_of_a_log_whatever_pid_is_recorded() {
    let folder = tempfile::tempdir().expect("a folder");
    let home = Home::at(folder.path());
    let mut planned =
        NetworkRecord { dir: home.create("one").expect("a folder"), ..record("http://127.0.0.1:1") };
    fs::create_dir(planned.dir.join("n0")).expect("a folder");
    let [own, stranger] =
        ["n0/log", "notes"].map(|log| shell("exec tail -f /dev/null", &planned.dir.join(log)));
    for recorded in [None, Some(stranger), Some(own)] {
        (planned.supervisor, planned.nodes[0].process) = (Some(stranger), recorded);
        planned.write().expect("written");
        let found = home.records().remove(0);
        assert_eq!((found.supervisor, found.processes()), (None, vec![own]));
    }
    let _lock = OwnerLock::take(&planned.dir).expect("a lock");
    assert_eq!(home.records()[0].supervisor, Some(Process::this()));
    assert_eq!(stop_all(&[own, stranger]), []);
}

#[test]
fn a_record_that_leads_out_of_its_folder_is_refused() {
    let refused = |name: &str| {
        let mut planned = record("http://127.0.0.1:1");
        name.clone_into(&mut planned.nodes[0].name);
        let folder = folder(&planned);
        symlink("/tmp", folder.path().join("link")).expect("a link");
        NetworkRecord::read(folder.path()).map(drop).expect_err(name).kind()
    };
    for name in ["..", "../n0", "/etc", "", "n0/", "link"] {
        assert_eq!(refused(name), io::ErrorKind::InvalidData, "{name}");
    }
}

#[test]
fn a_pipe_in_the_place_of_a_record_is_refused_and_not_waited_for() {
    let folder = tempfile::tempdir().expect("a folder");
    let home = Home::at(folder.path());
    let dir = home.create("quiet-falcon-7f3a12").expect("a folder");
    assert_eq!((home.records().len(), home.refused().len()), (0, 0), "a folder without a record is ignored");
    let pipe = dir.join("network.json");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("mkfifo runs").success());
    assert_eq!(home.records().len(), 0);
    let refused = home.refused();
    assert!(refused[0].1.to_string().contains("not a regular file"), "{refused:?}");
}

#[test]
fn a_plan_that_fails_leaves_no_folder() {
    let validator = ValidatorSpec::new("n0", 100);
    let subnet = SubnetSpec::named("tour").validator(validator).miner(MinerSpec::new("m", ""));
    let options = Options::of(NetworkSpec { subnets: vec![subnet], ..NetworkSpec::default() });
    let folder = tempfile::tempdir().expect("a folder");
    let made = make(
        &Home::at(folder.path()),
        "quiet-falcon-7f3a12",
        &options,
        None,
        Variant::Plain,
        Syncs::On,
        &mut Default::default(),
    )
    .map(|(record, _)| record);
    made.expect_err("the validator has the same name as a node");
    assert_eq!(fs::read_dir(folder.path()).expect("the home").count(), 0);
}

fn setup(subnets: Vec<SubnetSpec>) -> NetworkSpec {
    NetworkSpec { subnets, ..NetworkSpec::default() }
}

fn tour(miner: &str) -> SubnetSpec {
    let miner = MinerSpec::new("m", "").policy(miner).expect("a policy");
    SubnetSpec::named("tour").validator(ValidatorSpec::new("v", 100)).miner(miner)
}

#[test]
fn a_description_gives_each_neuron_its_key_subnet_and_work() {
    let all = of_setup(&setup(vec![tour("or-opt")]), false).expect("a valid description");
    let [validator, miner] = &all[..] else { panic!("{all:?}") };
    assert_eq!((validator.name.as_str(), validator.uri.as_str(), validator.netuid), ("v", "//v//hot", 1));
    assert_eq!(
        (validator.work.policy(), validator.work.behavior().and_then(|own| own.timeout_ms)),
        (Some("honest"), Some(750))
    );
    let work = |neuron: &NeuronRecord| {
        (neuron.work.method().map(str::to_owned), neuron.work.policy().map(str::to_owned))
    };
    assert_eq!(work(miner), (Some("or-opt".into()), None));
    let all = of_setup(&setup(vec![tour("slow:100+offline:1..9")]), false).expect("a valid description");
    let policy = Some("two-opt+slow:100+offline:1..9".into());
    assert_eq!(work(&all[1]), (Some("two-opt".into()), policy));
}

#[test]
fn a_custom_program_may_use_any_method() {
    let mut own = setup(vec![tour("magic")]);
    own.subnets[0].miners[0].command = Some("python miner.py".into());
    let all = of_setup(&own, false).expect("a custom program may use any method");
    assert_eq!(all[1].work.command(), Some("python miner.py"));
}

/// The description of a network with a miner that runs `command`.
fn with_program(command: &str, sdk: Option<bool>) -> NetworkSpec {
    let mut own = setup(vec![tour("magic")]);
    (own.subnets[0].miners[0].command, own.subnets[0].miners[0].sdk) = (Some(command.into()), sdk);
    own
}

#[test]
fn a_program_of_the_sdk_has_a_wallet_whose_keys_are_registered() {
    let home = tempfile::tempdir().expect("a folder");
    let script = home.path().join("miner.py");
    fs::write(&script, "import os\nimport bittensor as bt\n").expect("written");
    let plan = |id: &str, command: &str, sdk| {
        let record = make(
            &Home::at(home.path()),
            id,
            &Options::of(with_program(command, sdk)),
            None,
            Variant::Plain,
            Syncs::On,
            &mut Default::default(),
        )
        .map(|(record, _)| record);
        let record = record.expect("a plan");
        let genesis = fs::read_to_string(record.dir.join("genesis.toml")).expect("its genesis");
        let read = |name: &str| fs::read_to_string(record.dir.join("m").join(name)).expect(name);
        (record.neurons[1].clone(), Genesis::from_toml(&genesis).expect("valid"), read("hotkeys/default"))
    };
    let python = format!("python3 {}", script.display());
    let owner = |uri: &str| Sr25519Keypair::from_uri(uri).expect("a URI").account();
    let (miner, genesis, hotkey) = plan("a", &python, None);
    assert_eq!((miner.key_type, miner.hotkey.as_str()), (KeyType::Sr25519, &*owner("//m//hot").to_string()));
    let registered = &genesis.subnets[0].neurons[1];
    assert_eq!((registered.hotkey, registered.coldkey), (owner("//m//hot"), owner("//m")));
    assert!(hotkey.contains(&miner.hotkey) && !hotkey.contains("cryptoType"), "{hotkey}");
    let has_money = |account| genesis.accounts.iter().any(|one| one.account == account);
    assert!(has_money(owner("//m")) && has_money(owner("//Alice")));

    let ed25519 = account("m", KeyName::Hot).expect("a name");
    for (id, command, sdk) in [("b", python.as_str(), Some(false)), ("c", "./start.sh", None)] {
        let (miner, genesis, hotkey) = plan(id, command, sdk);
        assert_eq!(
            (miner.key_type, genesis.subnets[0].neurons[1].hotkey),
            (KeyType::Ed25519, ed25519),
            "{command}"
        );
        assert!(hotkey.contains("\"cryptoType\":0"), "{hotkey}");
    }
    assert_eq!(plan("d", "./start.sh", Some(true)).0.key_type, KeyType::Sr25519);
}

#[test]
fn a_scenario_knows_a_program_of_the_sdk_by_name_and_signs_for_its_owner() {
    let own = with_program("./start.sh", Some(true));
    let options = Options { held: true, ..Options::of(own.clone()) };
    let genesis =
        super::plan::genesis("a", &options, &options.neurons().expect("neurons")).expect("a genesis");
    let registered = &genesis.subnets[0].neurons[1];
    assert_eq!(registered.hotkey, Sr25519Keypair::from_uri("//m//hot").expect("a URI").account());
    assert_eq!(Some(registered.coldkey), account("m", KeyName::Cold));
    assert_eq!(genesis.accounts, own.genesis().expect("a genesis").accounts);
    let chain = taonet_simulator::harness::RemoteChain::new(own).expect("a network");
    let state = taonet_chain::state::MemoryState::default();
    let view = chain.view(&state, 0);
    assert_eq!(
        (view.name_of(&registered.hotkey), view.account("m.hot")),
        ("m".into(), Ok(registered.hotkey))
    );
}

#[test]
fn a_program_of_the_sdk_has_one_hotkey_everywhere() {
    let mut own = with_program("./start.sh", Some(true));
    own.subnets[0].validators[0].policy = "cabal:m".parse().expect("a policy");
    let all = Options::of(own.clone()).neurons().expect("neurons");
    assert!(all[0].work.policy().is_some_and(|policy| policy.contains(&all[1].hotkey)), "{all:?}");
    own.subnets.push(tour("sweep"));
    assert!(Options::of(own).check().expect_err("a conflict").contains("m-1 uses the official SDK and m-2"));
}

#[test]
fn a_localnet_has_the_accounts_of_the_sdk_and_an_endpoint_on_two_nodes() {
    let home = tempfile::tempdir().expect("a folder");
    let options = Options { preset: Preset::Localnet, nodes: 3, ..Options::default() };
    let record = make(
        &Home::at(home.path()),
        "local",
        &options,
        None,
        Variant::Plain,
        Syncs::On,
        &mut Default::default(),
    )
    .map(|(record, _)| record)
    .expect("a plan");
    let alice = &record.accounts[0];
    assert_eq!(alice.address, "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY");
    assert_eq!((alice.purpose.as_str(), alice.balance_rao), ("sudo", 1_000_000_000_000_000));
    let endpoints: Vec<bool> = record.nodes.iter().map(|node| node.substrate.is_some()).collect();
    assert_eq!((endpoints, record.neurons.len()), (vec![true, true, false], 0));
    let settings = std::fs::read_to_string(record.nodes[2].dir.join("node.toml")).expect("the settings");
    assert!(settings.contains("archive = true"), "{settings}");
}

#[test]
fn a_name_on_two_subnets_has_two_folders() {
    let mut second = tour("sweep");
    second.name = "other".into();
    let all = of_setup(&setup(vec![tour("sweep"), second]), false).expect("a valid description");
    let names: Vec<&str> = all.iter().map(|one| one.name.as_str()).collect();
    assert_eq!(names, ["v-1", "m-1", "v-2", "m-2"]);
}

#[test]
fn descriptions_that_need_a_scenario_are_refused() {
    for policy in ["magic", "two-opt+drift:9=magic"] {
        let refused = of_setup(&setup(vec![tour(policy)]), false).expect_err(policy);
        assert!(refused.contains("no method magic"), "{refused}");
    }
    let trader = AccountSpec::new("whale", 1).trades("tour", "whale:10@5".parse().expect("a policy"));
    let trading = NetworkSpec { accounts: vec![trader], ..setup(vec![tour("sweep")]) };
    assert!(of_setup(&trading, false).expect_err("a trader").contains("whale"));
    assert!(of_setup(&trading, true).is_ok(), "a scenario may have trading accounts");
    let mut later = setup(vec![tour("sweep")]);
    later.subnets[0].miners[0].joins = Some(9);
    assert!(of_setup(&later, false).expect_err("a newcomer").contains("m has `joins`"));
    assert!(of_setup(&later, true).is_ok(), "a scenario may have miners that join later");
}

#[test]
fn the_development_network_has_three_validators_and_a_miner_for_each_method() {
    let all = neurons::neurons(&Options::default().subnets).expect("valid keys");
    let miners = all.iter().filter(|one| one.is_miner()).count();
    assert_eq!((all.len() - miners, miners), (3, Method::ALL.len()));
}

#[test]
fn only_folder_errors_mention_the_folder() {
    let home = Home::find();
    let blames = |kind: io::ErrorKind| planning_error(&home, &kind.into());
    let folder = blames(io::ErrorKind::PermissionDenied).remedy;
    assert!(folder.contains("TAONET_HOME"), "{folder}");
    let asked = blames(io::ErrorKind::InvalidInput);
    assert!(asked.sentence.starts_with("invalid network options"), "{asked}");
    assert_eq!(asked.remedy, "`taonet up --help` lists all options");
}
