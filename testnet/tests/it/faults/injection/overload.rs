//! Tests a network of real nodes that needs more processor time than it gets.

use crate::support::home::{Home, nodes, number};
use serde_json::Value;
use std::{
    fs,
    process::{Child, Command},
};

/// A program that keeps a core busy until it is dropped, or until the test ends.
struct Neighbour(Child);

impl Neighbour {
    fn on(core: &str) -> Neighbour {
        let spin = ["-c", core, "sh", "-c", "while kill -0 $PPID; do :; done"];
        Neighbour(Command::new("taskset").args(spin).spawn().expect("taskset runs"))
    }
}

impl Drop for Neighbour {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The number of a core that this process may use.
fn a_core() -> String {
    let status = fs::read_to_string("/proc/self/status").expect("Linux has this file");
    let cores = status.lines().find_map(|line| line.strip_prefix("Cpus_allowed_list:")).expect("a list");
    cores.trim().chars().take_while(char::is_ascii_digit).collect()
}

#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_nodes_on_a_part_of_one_core_go_on_and_status_says_why_they_are_slow() {
    let (home, core) = (Home::new(), a_core());
    // No core can serve twelve nodes at a block every 5 ms.
    let network = home.up(&["--bare", "--nodes", "12", "--blocks", "5ms"]);
    for node in nodes(&network) {
        let pid = node["process"]["pid"].to_string();
        let moved = Command::new("taskset").args(["-a", "-p", "-c", &core, &pid]).output();
        assert!(moved.expect("taskset runs").status.success());
    }
    let neighbours = [(); 8].map(|()| Neighbour::on(&core));
    // An overloaded node may answer late, which makes the command fail.
    let status =
        || serde_json::from_slice::<Value>(&home.taonet(&["status", "--json"]).stdout).expect("JSON");
    let height = nodes(&status()).iter().map(|node| number(node, "height")).max().expect("nodes");
    home.json(&["query", "block", &(height + 10).to_string(), "--wait", "--json"]);
    assert!((0..10).any(|_| status()["processor"] == "limit"));
    let text = || String::from_utf8(home.taonet(&["status"]).stdout).expect("text");
    assert!((0..10).any(|_| text().contains("the CPU is the bottleneck: blocks are late")));

    // Without a quorum blocks are late too, but the nodes that are left have little to do.
    drop(neighbours);
    for index in 2..12 {
        home.json(&["net", "kill", &format!("n{index}"), "--json"]);
    }
    assert!((0..20).any(|_| status()["processor"] == "enough"));
}
