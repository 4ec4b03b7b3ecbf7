//! Services: programs of a network file that are no neurons.

mod ports;

use super::write;
use crate::support::home::{
    Home, TAONET, number, on_one_line, refused, require_python, run, runs, said, until,
};
use serde_json::Value;
use std::{
    fs,
    net::TcpStream,
    path::PathBuf,
    process::{Command, Stdio},
};

const WEB: &str = "exec python3 -m http.server $PORT --bind 127.0.0.1";

/// A project with these services, and a miner. Each program can append to the file `$EVENTS`.
fn project(home: &Home, services: &str) -> String {
    require_python();
    fs::create_dir_all(home.0.path().join("project")).expect("a folder");
    let miner = "echo miner >>$EVENTS; trap \"echo miner-ends >>$EVENTS; exit\" TERM; sleep 600 & wait";
    let text = format!(
        "env.EVENTS = '{}'\n{services}\n[network]\nauthorities = 1\n\
         [[subnet]]\nname = 's'\nminers = [{{ name = 'mia', wait = false, command = '{miner}' }}]",
        events_file(home).display()
    );
    write(home, "project/lab.toml", &text)
}

fn service(name: &str, command: &str) -> String {
    format!("[[service]]\nname = '{name}'\ncommand = '''{command}'''\n")
}

fn events_file(home: &Home) -> PathBuf {
    home.0.path().join("events")
}

/// Waits for the miner's start, and takes the events so far.
fn events(home: &Home) -> String {
    let read = || fs::read_to_string(events_file(home)).unwrap_or_default();
    until("the miner has started", || read().contains("miner"));
    let all = read().trim().replace('\n', " ");
    fs::remove_file(events_file(home)).expect("removed");
    all
}

/// The service with this index, as `status` shows it.
fn shown(home: &Home, index: usize) -> Value {
    let status: Value = serde_json::from_slice(&home.taonet(&["--json", "status"]).stdout).expect("JSON");
    status["services"][index].clone()
}

fn is_open(service: &Value) -> bool {
    TcpStream::connect(format!("127.0.0.1:{}", service["port"])).is_ok()
}

#[test]
fn services_start_in_order_before_the_neurons_and_stop_after_them() {
    let home = Home::new();
    let server = |name: &str| {
        let ends = format!("trap 'echo {name}-ends >>$EVENTS; exit' TERM");
        service(name, &format!("sleep 0.2; echo {name} >>$EVENTS; {ends}; ({WEB}) & wait"))
    };
    let migration = service("migrate", "sleep 0.2; echo migrate >>$EVENTS");
    let file = project(&home, &[server("db"), migration, server("api")].concat());

    home.up(&["--name", "lab", "--setup", &file]);
    assert_eq!(events(&home), "db migrate api miner");
    assert_eq!(run(&home, "status")["well"], true);
    let db = shown(&home, 0);
    assert!(is_open(&db) && db["state"] == "running" && shown(&home, 1)["state"] == "finished");

    run(&home, "down --keep lab");
    assert_eq!(events(&home), "miner-ends api-ends db-ends");

    run(&home, "up -d --name lab --no-sync");
    assert_eq!(events(&home), "db migrate api miner");
    assert_eq!(shown(&home, 0)["port"], db["port"]);

    // The services are no part of the chain.
    run(&home, "down --keep lab");
    events(&home);
    let file = project(&home, &[server("cache"), server("db")].concat());
    home.up(&["--name", "lab", "--setup", &file]);
    assert_eq!(events(&home), "cache db miner");

    // A state file has no commands, so they come from the network file again.
    let state = home.0.path().join("lab.state").display().to_string();
    run(&home, &format!("save {state}"));
    run(&home, "down lab");
    events(&home);
    run(&home, &format!("up -d --no-sync --state {state} --setup {file}"));
    assert_eq!(events(&home), "cache db miner");
}

#[test]
fn commands_take_the_name_of_a_service() {
    let home = Home::new();
    let file = project(&home, &service("web", &format!("echo version-1; {WEB}")));
    home.up(&["--setup", &file]);

    for (command, state) in [("pause", "paused"), ("resume", "running"), ("kill", "killed")] {
        run(&home, &format!("{command} web"));
        assert_eq!(shown(&home, 0)["state"], state);
    }
    assert!(!is_open(&shown(&home, 0)));
    assert!(said(&home.taonet(&["status"])).contains("the service web is not running"));
    run(&home, "dev mine 2 --with-neurons");
    refused(&home, "net remove web", "web is a service");

    project(&home, &service("web", &format!("echo version-2; {WEB}")));
    run(&home, "restart web");
    assert!(is_open(&shown(&home, 0)));
    assert!(said(&home.taonet(&["logs", "web"])).contains("version-2"));

    project(&home, &service("web", "echo no such table; exit 3"));
    refused(&home, "restart web", "no such table");
    refused(&home, "dev mine 2 --with-neurons", "web: the service exited");
}

#[test]
fn a_service_has_the_chain_and_the_copy_but_no_wallet() {
    let home = Home::new();
    let seed = "touch made; taonet dev fund //Zed 5 && echo $BT_NETWORK wallet=$BT_WALLET_PATH$BT_AXON_PORT \
        $(ls ~/.bittensor/wallets) >>$EVENTS";
    let file = project(&home, &service("seed", seed));
    let mut up = Command::new(TAONET);
    up.args(["up", "-d", "--setup", &file]).env("TAONET_HOME", home.0.path()).env("BT_WALLET_PATH", "/real");
    let started = up.output().expect("taonet runs");
    assert!(started.status.success(), "{}", said(&started));

    let url = run(&home, "status")["nodes"][0]["substrate"].as_str().expect("an address").to_owned();
    assert_eq!(events(&home), format!("{url} wallet= miner"));
    assert!(!home.0.path().join("project/made").exists());
}

#[test]
fn a_service_that_fails_or_never_listens_fails_the_start() {
    let home = Home::new();
    let file = project(&home, &service("db", "echo no such user; exit 2"));
    refused(&home, &format!("up -d --setup {file}"), "db: the service exited its last lines: no such user");
    assert!(!events_file(&home).exists(), "no neuron has started");

    project(&home, &format!("start_timeout = '200ms'\n{}", service("job", "sleep 600")));
    refused(&home, &format!("up -d --setup {file}"), "accepts no connections after");

    project(&home, &format!("start_timeout = '200ms'\n{}wait = false", service("job", "sleep 600")));
    home.up(&["--setup", &file]);
}

#[test]
fn a_killed_up_leaves_no_service_and_keeps_the_environment_for_a_resume() {
    let home = Home::new();
    let file = project(&home, &service("web", WEB));
    let mut up = Command::new(TAONET);
    up.args(["up", "--name", "lab", "--setup", &file]).env("TAONET_HOME", home.0.path());
    let mut up = up.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("taonet runs");
    events(&home);

    let record = fs::read(home.0.path().join("lab/network.json")).expect("a record");
    let record: Value = serde_json::from_slice(&record).expect("JSON");
    let web = &record["services"][0];
    let environment = home.0.path().join("lab/.environment");
    assert!(is_open(web) && environment.exists());

    up.kill().and_then(|()| up.wait()).expect("killed");
    until("the service has ended", || !runs(number(&web["process"], "pid")));
    assert!(!is_open(web) && environment.exists());
}

#[test]
fn a_copied_network_runs_no_stored_service() {
    let home = Home::new();
    let text = format!("network.authorities = 1\n{}", service("job", "echo ran"));
    fs::create_dir(home.0.path().join("project")).expect("a folder");
    let file = write(&home, "project/lab.toml", &text);
    home.up(&["--name", "lab", "--setup", &file]);
    run(&home, "down --keep lab");

    home.copy("lab", "copy");
    refused(&home, "up -d --name copy", "the service job is not trusted");
    home.up(&["--name", "copy", "--setup", &file]);
}

#[test]
fn commands_for_several_hosts_refuse_services() {
    let home = Home::new();
    let file = project(&home, &service("web", WEB));
    let exported = home.0.path().join("exported");
    for line in [
        format!("start n0 --insecure --hosts 127.0.0.1 --setup {file}"),
        format!("export kubernetes --setup {file}"),
        format!("export nodes {} --setup {file}", exported.display()),
    ] {
        refused(&home, &line, "web is a service, but on several hosts");
    }
}

#[test]
fn a_service_that_waits_for_an_earlier_one_has_not_been_killed() {
    let home = Home::new();
    let slow =
        service("db", &format!("touch $EVENTS.began; until [ -e $EVENTS.go ]; do sleep 0.05; done; {WEB}"));
    let file = project(&home, &format!("start_timeout = '5min'\n{slow}{}", service("api", WEB)));
    let mut up = Command::new(TAONET);
    up.args(["up", "-d", "--no-sync", "--sdk-port", "0", "--setup", &file]).env("TAONET_HOME", home.0.path());
    let mut up = up.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("taonet runs");
    until("db has begun", || events_file(&home).with_extension("began").exists());
    until("db runs", || shown(&home, 0)["state"] == "running");

    let api = shown(&home, 1);
    let status = on_one_line(said(&home.taonet(&["status"])).as_bytes());
    fs::write(events_file(&home).with_extension("go"), "").expect("written");
    assert!(up.wait().expect("it ends").success());

    assert!(api["state"] == "not started" && api["ended"].is_null(), "{api}");
    assert!(status.contains("api has not started yet, because the network is waiting for db"), "{status}");
    assert_eq!(shown(&home, 1)["state"], "running");
}

#[test]
fn a_program_that_is_too_slow_to_stop_is_named() {
    let home = Home::new();
    let slow = service("store", &format!("trap '' TERM; {WEB}"));
    home.up(&["--name", "lab", "--setup", &project(&home, &[slow, service("web", WEB)].concat())]);

    for line in [&["restart", "store", "web"][..], &["down", "--keep", "lab"]] {
        let printed = on_one_line(&home.taonet(line).stderr);
        assert!(printed.contains("store was killed, because it was still running 3 s after"), "{printed}");
        assert!(!printed.contains("web was killed"), "{printed}");
    }
    assert!(said(&home.taonet(&["logs", "-n", "lab", "store"])).contains("3 s after SIGTERM"));
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_a_log_is_rotated_again_after_a_failure() {
    let home = Home::new();
    home.up(&["--name", "lab", "--setup", &project(&home, &service("web", WEB))]);
    let log = home.0.path().join("lab/web/log");
    let length = || fs::metadata(&log).expect("a log").len();

    // The old log cannot replace a folder. The report of that makes the log longer.
    const TOO_LONG: u64 = 33 << 20;
    let old = log.with_extension("old");
    fs::create_dir(&old).expect("a folder");
    fs::File::options().write(true).open(&log).and_then(|log| log.set_len(TOO_LONG)).expect("a long log");
    until("the rotation has failed", || {
        let bytes = fs::read(&log).expect("a log");
        String::from_utf8_lossy(&bytes[bytes.len() - 1_000..]).contains("failed to rotate")
    });

    fs::remove_dir(old).expect("removed");
    until("the log is rotated", || length() < TOO_LONG);
}

#[test]
fn each_network_has_its_own_compose_project() {
    let homes = [Home::new(), Home::new()];
    let projects = homes.each_ref().map(|home| {
        let file = project(home, &service("db", "echo $COMPOSE_PROJECT_NAME >>$EVENTS"));
        let mut up = Command::new(TAONET);
        up.args(["up", "-d", "--no-sync", "--sdk-port", "0", "--name", "lab", "--setup", &file]);
        let started = up.env("TAONET_HOME", home.0.path()).env("COMPOSE_PROJECT_NAME", "mine").output();
        assert!(started.expect("taonet runs").status.success());
        events(home)
    });
    assert!(projects[0].starts_with("taonet-lab-") && projects[0] != projects[1], "{projects:?}");
}

#[test]
fn a_proxy_in_the_file_leaves_out_the_local_addresses() {
    let home = Home::new();
    let proxy = "env.https_proxy = 'http://127.0.0.1:1'\nenv.no_proxy = 'inner.example'\n";
    let file = project(&home, &format!("{proxy}{}", service("job", "echo $no_proxy >>$EVENTS")));
    home.up(&["--setup", &file]);

    let exceptions = events(&home);
    assert!(exceptions.starts_with("inner.example,localhost,127.0.0.1,"), "{exceptions}");
}
