//! The commands of `taonet net`, and custom miner programs.

use crate::home::{Home, TAONET, has_python, number, text};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    fs,
    io::{BufRead, BufReader},
    os::unix::fs::PermissionsExt,
    path::Path,
    process::{Command, Stdio},
};

/// A node in the output of `net --json`.
fn state(shown: &Value, node: usize) -> String {
    text(&shown["nodes"][node], "state").to_owned()
}

#[test]
fn commands_inject_and_remove_faults() {
    let home = Home::new();
    home.up(&["--bare"]);
    let cut = home.json(&["--json", "net", "partition", "n0,n1", "/", "n2,n3"]);
    assert_eq!((cut["moving"].as_bool(), cut["links"].as_array().map(Vec::len)), (Some(false), Some(8)));
    assert_eq!((number(&cut["reach"], "authorities"), number(&cut["reach"], "all_authorities")), (2, 4));
    let status = home.taonet(&["status"]);
    let shown = String::from_utf8_lossy(&status.stdout);
    assert!(shown.contains("no quorum: 2 of 4 authorities reachable, 3 needed"), "{shown}");

    let healed = home.json(&["--json", "net", "heal"]);
    assert!(text(&healed, "done").starts_with("healed: 4 nodes agree again on block "), "{healed}");
    assert_eq!(healed["links"].as_array().map(Vec::len), Some(0));

    let killed = home.json(&["--json", "net", "kill", "n3"]);
    assert_eq!((state(&killed, 3).as_str(), killed["moving"].as_bool()), ("stopped", Some(true)));
    let paused = home.json(&["--json", "net", "pause", "n2"]);
    assert_eq!((state(&paused, 2).as_str(), paused["moving"].as_bool()), ("paused", Some(false)));
    assert_eq!(state(&home.json(&["--json", "net", "resume", "n2"]), 2), "running");
    assert_eq!(state(&home.json(&["--json", "net", "restart", "n3"]), 3), "running");

    let words = ["net", "link", "n0", "n1", "--latency", "40ms", "--jitter", "10ms", "--loss", "1%"];
    let link = home.taonet(&words);
    assert_eq!(String::from_utf8_lossy(&link.stdout), "n0 ↔ n1  latency 40 ms ± 10 ms, loss 1 %\n");
    let again = home.taonet(&["net", "kill", "n9"]);
    assert_eq!(again.status.code(), Some(1));
    let talk = String::from_utf8_lossy(&again.stderr).into_owned();
    assert!(talk.contains("has no node n9") && talk.contains("n0 n1 n2 n3 all"), "{talk}");
    let too_much = home.taonet(&["net", "link", "n0", "n1", "--latency", "2s"]);
    assert_eq!(too_much.status.code(), Some(1));
    assert_eq!(home.taonet(&["net", "link", "n0", "n1", "--latency", "2"]).status.code(), Some(2));
    let whole = home.json(&["--json", "net", "heal", "--all"]);
    assert_eq!(whole["links"].as_array().map(Vec::len), Some(0));
    let alone = home.taonet(&["net", "link", "n0", "n0", "--cut"]);
    let talk = String::from_utf8_lossy(&alone.stderr).into_owned();
    assert!(alone.status.code() == Some(1) && talk.contains("no link with itself"), "{talk}");

    // The first node cannot answer; another one does.
    home.json(&["--json", "net", "pause", "n0"]);
    assert!(number(&home.json(&["--json", "query", "status"]), "height") > 0);
    let paused = home.json(&["--json", "net", "pause", "all"]);
    assert_eq!(text(&paused, "done"), "paused: n1 n2 n3\nleft as they are: n0 (paused)");
    let resumed = home.json(&["--json", "net", "resume", "all"]);
    assert_eq!(text(&resumed, "done"), "resumed: n0 n1 n2 n3");

    home.json(&["--json", "dev", "blocks", "manual"]);
    let met = home.json(&["--json", "net", "heal"]);
    assert!(text(&met, "done").starts_with("healed: 4 nodes have met at block "), "{met}");
    assert_eq!(met["blocks"], "manual");
}

#[test]
fn a_node_that_asks_for_a_token_stays_part_of_its_network() {
    let home = Home::new();
    let network = home.up(&["--bare"]);
    let (dir, rpc) = (text(&network["nodes"][0], "dir"), text(&network["nodes"][0], "rpc"));
    let (settings, token) = (Path::new(dir).join("node.toml"), Path::new(dir).join("token"));
    fs::write(&token, "0123456789abcdef\n").expect("written");
    fs::set_permissions(&token, fs::Permissions::from_mode(0o600)).expect("a mode");
    let locked =
        fs::read_to_string(&settings).expect("its settings").replace("[rpc]\n", "[rpc]\ntoken = \"token\"\n");
    fs::write(&settings, locked).expect("written");
    assert_eq!(state(&home.json(&["--json", "net", "restart", "n0"]), 0), "running");

    let ask = |words: &[&str]| home.taonet(&[&["query", "status", "--rpc", rpc], words].concat());
    let refused = ask(&[]);
    let talk = String::from_utf8_lossy(&refused.stderr);
    assert!(refused.status.code() == Some(1) && talk.contains("--token"), "{talk}");
    assert!(ask(&["--token", "0123456789abcdef"]).status.success());
    // A command that can read the node's folder finds the token there.
    let status = home.json(&["--json", "status"]);
    assert_eq!(state(&status, 0), "running", "{status}");
    let cut = home.json(&["--json", "net", "partition", "n0", "/", "n1,n2,n3"]);
    assert_eq!(cut["links"].as_array().map(Vec::len), Some(6), "{cut}");
    let healed = home.json(&["--json", "net", "heal"]);
    assert!(text(&healed, "done").starts_with("healed: 4 nodes agree again on block "), "{healed}");
}

/// A neuron of `network.json` by its name.
fn neuron<'v>(network: &'v Value, name: &str) -> &'v Value {
    let neurons = network["neurons"].as_array().expect("neurons");
    neurons.iter().find(|neuron| neuron["name"] == name).expect("it is there")
}

/// Whether a process runs and is not a zombie.
fn runs(pid: &str) -> bool {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    stat.rsplit_once(')').is_some_and(|(_, rest)| !rest.trim_start().starts_with('Z'))
}

/// The command line inside a program: without flags it finds the node and the neuron's key.
const SERVES: &str = "taonet --quiet axon set 1 --ip 127.0.0.1 --port 9 >/dev/null";

#[test]
fn a_custom_program_gets_its_settings_and_ends_with_the_network() {
    let home = Home::new();
    let note = home.0.path().join("note");
    // The program prints its settings, publishes its address, starts a child, and then waits forever.
    let own = format!(
        "echo \"$TAONET_RPC|$TAONET_NETUID|$TAONET_KEY_FILE\"; {SERVES}; tail -f /dev/null & \
         echo $$ $! > {0}.new; mv {0}.new {0}; wait",
        note.display()
    );
    let run = format!("m1={own}");
    let mut up = Command::new(TAONET);
    up.args(["up", "--json", "--nodes", "2", "--run", &run]).env("TAONET_HOME", home.0.path());
    up.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut up = up.spawn().expect("taonet runs");
    let mut first = String::new();
    BufReader::new(up.stdout.take().expect("piped")).read_line(&mut first).expect("one line when it is up");
    let network = &serde_json::from_str::<Value>(&first).expect("JSON")["network"];
    let miner = neuron(network, "m1");

    let log = fs::read_to_string(text(miner, "log")).expect("its log is kept");
    let told: Vec<&str> = log.trim().split('|').collect();
    let all = network["nodes"].as_array().expect("nodes").iter().map(|node| text(node, "rpc"));
    assert_eq!(told[0].split(',').collect::<BTreeSet<_>>(), all.collect(), "{log}");
    assert_eq!(told[1], "1", "{log}");
    let key = Path::new(told[2]);
    assert_eq!(fs::metadata(key).expect("a key file").permissions().mode() & 0o777, 0o600);
    assert_eq!(fs::read_to_string(key).expect("readable by its owner").trim().len(), 64);

    let noted = loop {
        match fs::read_to_string(&note) {
            Ok(noted) => break noted,
            Err(_) => std::thread::yield_now(),
        }
    };
    let processes: Vec<&str> = noted.split_whitespace().collect();
    assert!(processes.len() == 2 && processes.iter().all(|pid| runs(pid)), "{processes:?}");
    // The supervisor is killed and can stop nothing.
    up.kill().expect("it runs");
    up.wait().expect("it ends");
    let everybody = || processes.iter().map(|pid| (*pid).to_owned()).chain(pids(network)).collect::<Vec<_>>();
    while everybody().iter().any(|pid| runs(pid)) {
        std::thread::yield_now();
    }
}

/// The ids of all processes of a network.
fn pids(network: &Value) -> Vec<String> {
    let all =
        ["nodes", "neurons"].into_iter().flat_map(|kind| network[kind].as_array().expect("a list").clone());
    all.map(|one| number(&one["process"], "pid").to_string()).collect()
}

#[test]
fn a_program_that_exits_fails_the_network_with_its_exit_code_and_log() {
    let home = Home::new();
    let crashes = "m1=echo out of coffee; exit 3".to_owned();
    let crashes_later = format!("m1={SERVES}; echo out of coffee; exit 3");
    for (way, run) in [(&["-d"][..], &crashes), (&["--until-epoch", "9"][..], &crashes_later)] {
        let failed = home.taonet(&[&["up", "--nodes", "1", "--run", run], way].concat());
        let printed = String::from_utf8_lossy(&failed.stderr);
        assert_eq!(failed.status.code(), Some(1), "{way:?}: {printed}");
        for part in ["m1: its program has ended", "out of coffee", "exit status: 3", "correct the program"] {
            assert!(printed.contains(part), "{way:?}: {part} is missing in\n{printed}");
        }
    }
    assert_eq!(fs::read_dir(home.0.path()).map_or(0, Iterator::count), 0, "nothing is left");
}

#[test]
fn a_run_fails_if_a_custom_miner_earns_nothing() {
    let run = format!("m1={SERVES}; exec tail -f /dev/null");
    let failed = Home::new().taonet(&["up", "--nodes", "1", "--until-epoch", "2", "--run", &run]);
    let printed =
        [failed.stdout, failed.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    assert!(failed.status.code() == Some(1) && printed.contains("m1 earned nothing"), "{printed}");
}

#[test]
fn the_command_line_signs_for_a_program_with_the_keys_of_the_sdk() {
    let home = Home::new();
    let file = home.0.path().join("sdk.toml");
    let miner = format!("{{ name = \"own\", sdk = true, command = \"{SERVES}; exec tail -f /dev/null\" }}");
    let subnet = "[[subnet]]\nname = \"tour\"\nvalidators = [{ name = \"judge\", stake = 1000 }]";
    fs::write(&file, format!("network.authorities = 2\n{subnet}\nminers = [{miner}]")).expect("written");
    home.up(&["--setup", &file.display().to_string()]);
    let neurons = &home.json(&["query", "metagraph", "1", "--json"])["neurons"];
    assert!(neurons[1]["axon"].to_string().contains("127.0.0.1"), "{neurons}");
}

#[test]
fn the_miner_in_python_earns() {
    if !has_python() {
        return eprintln!("not run: this computer has no python3 of version 3.9 or later");
    }
    let home = Home::new();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/miner.py");
    let run = format!("m1=python3 -B {}", file.display());
    let report = home.json(&["up", "--json", "--nodes", "1", "--until-epoch", "3", "--run", &run]);
    assert_eq!(report["problems"], serde_json::json!([]), "it earned nothing");
}

#[test]
fn a_program_for_a_neuron_that_does_not_exist_is_refused() {
    let home = Home::new();
    let refused = home.taonet(&["up", "--run", "m9=true"]);
    assert_eq!(refused.status.code(), Some(1));
    let talk = String::from_utf8_lossy(&refused.stderr);
    assert!(talk.contains("no neuron m9") && talk.contains("val-a"), "{talk}");
    assert_eq!(fs::read_dir(home.0.path()).map_or(0, Iterator::count), 0, "nothing is left");
}

/// The description of a network with a custom miner program.
const SETUP: &str = r#"
seed = 5
network.authorities = 1

[[subnet]]
name = "mine"
tempo = 20
validators = [{ name = "judge", stake = "1000" }]
miners = [{ name = "good", policy = "or-opt" }, { name = "slow", policy = "sweep+slow:100" }, { name = "own" }]
"#;

#[test]
fn a_description_runs_as_processes() {
    let home = Home::new();
    let file = home.0.path().join("lab.toml");
    fs::write(&file, SETUP).expect("written");
    let own = format!("{SERVES}; exec tail -f /dev/null");
    let network = home.up(&["--setup", &file.display().to_string(), "--run", &format!("own={own}")]);
    let names: Vec<&str> =
        network["neurons"].as_array().expect("neurons").iter().map(|neuron| text(neuron, "name")).collect();
    assert_eq!(names, ["judge", "good", "slow", "own"]);
    assert_eq!(neuron(&network, "good")["method"], "or-opt");
    assert_eq!(neuron(&network, "slow")["policy"], "sweep+slow:100");
    assert_eq!(neuron(&network, "own")["program"], own.as_str());
    let status = home.json(&["--json", "status"]);
    assert_eq!(status["well"], true, "{status}");

    fs::write(&file, SETUP.replace("or-opt", "or-opt+drift:9=magic")).expect("written");
    let refused = home.taonet(&["up", "--setup", &file.display().to_string()]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("no method `magic`"));
}
