//! Faults for one neuron, with programs that use gRPC. `testnet/tests/sdk/test_faults.py` has those of the SDK.

use crate::support::home::{Home, number, said, text, until};
use serde_json::Value;
use std::fs;

const WEIGHTS: &str = "while true; do taonet weights set -u 1 --uids 2 --weights 1; sleep 0.2; done";

struct Network(Home);

impl Network {
    /// Two validators with these commands, and two miners without programs. Blocks are made on request.
    fn start(nodes: u32, judge: &str, other: &str) -> Network {
        let home = Home::new();
        let file = home.0.path().join("subnet.toml");
        let description = format!(
            "[network]\nauthorities = {nodes}\n[[subnet]]\nname = \"s\"\n\
             validators = [{{ name = \"judge\", stake = 10000, command = {judge:?} }}, \
                           {{ name = \"other\", stake = 10000, command = {other:?} }}]\n\
             miners = [{{ name = \"one\", command = false }}, {{ name = \"two\", command = false }}]\n"
        );
        fs::write(&file, description).expect("written");
        home.up(&["--setup", &file.to_string_lossy(), "--blocks", "manual"]);
        Network(home)
    }

    fn run(&self, line: &str) -> Value {
        self.0.json(&Vec::from_iter(["--json"].into_iter().chain(line.split(' '))))
    }

    /// The error of a command that must fail.
    fn error(&self, line: &str) -> String {
        let output = self.0.taonet(&Vec::from_iter(line.split(' ')));
        assert!(!output.status.success(), "taonet {line}: {output:?}");
        String::from_utf8_lossy(&output.stderr).split_whitespace().collect::<Vec<_>>().join(" ")
    }

    fn traffic(&self, name: &str) -> Value {
        let all = self.run("net show")["neurons"].take();
        all.as_array().into_iter().flatten().find(|row| row["name"] == name).expect("a row").clone()
    }

    /// Makes blocks until the fault has hit the judge more often than `count`.
    fn until_hit(&self, fault: &str, count: u64) {
        until(fault, || {
            self.run("dev mine 1");
            number(&self.traffic("judge")["hits"], fault) > count
        });
    }

    fn neuron(&self, uid: usize) -> Value {
        self.run("query metagraph 1")["neurons"][uid].take()
    }

    fn until_new_weights(&self, uid: usize) {
        let since = number(&self.run("query status"), "height");
        until("new weights", || {
            self.run("dev mine 1");
            number(&self.neuron(uid), "last_update") > since + 1
        });
    }
}

#[test]
fn a_fault_hits_only_its_neuron_and_can_be_taken_back() {
    let network = Network::start(2, WEIGHTS, WEIGHTS);
    network.run("net link judge --cut");
    network.until_hit("cut", 0);
    network.run("dev mine 1");
    let (before, seen) = (network.neuron(0)["last_update"].take(), network.traffic("judge"));
    assert_eq!(seen["faults"], serde_json::json!(["cut"]));
    network.until_new_weights(1);
    // The fault outlasts the restarts of the nodes and of the neuron.
    network.run("restart n0 n1 judge");
    network.until_hit("cut", 0);
    assert_eq!(
        (network.neuron(0)["last_update"].take(), number(&network.traffic("judge"), "requests")),
        (before, 0)
    );

    for (flags, hit) in
        [("--mute", "muted"), ("--latency 20ms", "delayed"), ("--limit 0 --per 5s", "limited")]
    {
        network.run("net heal judge");
        network.run(&format!("net link judge {flags}"));
        network.until_hit(hit, 0);
    }
    network.run("net heal");
    network.run("net link judge --fail-next 2");
    network.until_hit("failed", 1);
    network.until_new_weights(0);
    let (judge, other) = (network.traffic("judge"), network.traffic("other"));
    assert_eq!((number(&judge["hits"], "failed"), &judge["faults"]), (2, &serde_json::json!([])));
    assert!(other["hits"].as_object().expect("hits").values().all(|count| count == 0), "{other}");
    assert!(number(&judge, "calls") > 2 && number(&judge, "requests") > number(&judge, "calls"), "{judge}");
}

#[test]
fn a_fault_that_cannot_apply_says_so() {
    let network = Network::start(1, WEIGHTS, &format!("unset TAONET_RPC; {WEIGHTS}"));
    for (line, words) in [
        ("net link judge --upgrade", "it uses only taonet's own API"),
        ("net link judge --keep-states 300", "it uses only taonet's own API"),
        ("net link other --cut", "has never connected to its assigned RPC address"),
        ("net link one --cut", "it has no program"),
        ("net link judge n0 --cut", "apply to all nodes"),
        ("net link n0 --fail-next 1", "apply only to neurons"),
        ("net link judge --latency 11s", "must not exceed 10s"),
        ("net link judge --limit 1 --per 10ms", "between one second and one hour"),
        ("net link nobody --cut", "has no node or neuron nobody"),
        ("net heal nobody", "has no neuron nobody"),
    ] {
        let error = network.error(line);
        assert!(error.contains(words), "{line}: {error}");
    }
    assert_eq!(network.traffic("judge")["faults"], serde_json::json!([]));
}

#[test]
fn a_newcomer_takes_the_uid_of_the_best_miner_and_gives_it_back() {
    let network = Network::start(1, WEIGHTS, WEIGHTS);
    until("the miner earns", || {
        network.run("dev warp --epochs 1");
        number(&network.neuron(2), "emission") > 0
    });
    let values = || {
        let all = network.run("subnets hyperparameters 1")["parameters"].take();
        Vec::from_iter(all.as_array().expect("parameters").iter().map(|one| text(one, "value").to_owned()))
    };
    let (old, parameters) = (network.neuron(2), values());
    let added = network.0.json(&["--json", "net", "add", "late", "--miner", "--replace", "one", "--run", ""]);
    assert_eq!((number(&added, "uid"), text(&added, "replaced")), (2, "one"));
    let new = network.neuron(2);
    assert_eq!((&new["hotkey"], number(&new, "emission")), (&added["hotkey"], 0));
    assert_eq!(values(), parameters);
    assert_eq!(text(&network.run("net show")["replaced"][0], "by"), "late");
    assert!(network.error("net add later --miner --replace one").contains("one has no UID on subnet 1"));

    network.run("net heal one");
    assert_eq!(network.neuron(2)["hotkey"], old["hotkey"]);
    assert_eq!(network.run("net show")["replaced"], serde_json::json!([]));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_built_in_validator_gets_an_address_with_its_first_fault() {
    let network = Network(Home::new());
    network.0.up_in_real_time(&[]);
    assert_eq!(network.run("net show")["neurons"], serde_json::json!([]));
    network.run("net link val-a --fail-next 1");
    until("a call fails", || network.traffic("val-a")["hits"]["failed"] == 1);
    network.run("net link val-a --stall");
    // Its pings are not answered, so it connects again.
    let connections = number(&network.traffic("val-a"), "connections");
    until("it connects again", || number(&network.traffic("val-a"), "connections") > connections);
}

#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_no_epoch_waits_for_a_validator_that_a_fault_keeps_from_its_weights() {
    // It tries once for each epoch, and then waits for blocks.
    let once =
        "while true; do taonet weights set -u 1 --uids 2 --weights 1; taonet wait epoch; sleep 0.2; done";
    let network = Network::start(1, once, WEIGHTS);
    for (flags, hit) in
        [("--fail-next 100", "failed"), ("--limit 0", "limited"), ("--cut", "cut"), ("--mute", "muted")]
    {
        network.run(&format!("net link judge {flags}"));
        network.until_hit(hit, 0);
        network.run("dev warp --epochs 2 --with-neurons");
        network.run("net heal judge");
    }
    network.until_new_weights(0);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_program_keeps_its_address_for_the_sdk_when_that_node_is_removed() {
    let network = Network::start(4, &format!("echo $BT_CHAIN_ENDPOINT; {WEIGHTS}"), WEIGHTS);
    let log = network.0.taonet(&["logs", "judge", "--lines", "100000"]).stdout;
    let log = String::from_utf8_lossy(&log);
    let address = log.split_whitespace().find_map(|word| word.strip_prefix("ws://")).expect("its address");
    network.run("net remove n0");
    std::net::TcpStream::connect(address).expect("another node listens there");
}

#[test]
fn a_fault_that_outlasts_a_resume_is_mentioned() {
    const NOTE: &str = "val-a's connection has an injected fault";
    let network = Network(Home::new());
    network.0.up_in_real_time(&["--name", "a"]);
    network.run("net link val-a --cut");
    network.run("down --keep a");

    let resumed = said(&network.0.taonet(&["up", "-d", "--name", "a", "--no-sync"]));
    assert!(resumed.contains(NOTE), "{resumed}");
    let is_noted = || network.run("status")["notes"].to_string().contains(NOTE);
    assert!(is_noted());
    network.run("net heal val-a");
    assert!(!is_noted());
}
