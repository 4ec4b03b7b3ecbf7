//! What a whole network costs: four nodes and the subnet `tour` as real processes, measured through the command line.
//!
//! It prints rows of the table of `make bench`, in about three minutes. The yardstick is a signature check, which
//! `taonet load` measures. The load generator shares the computer with the nodes.

use serde_json::Value;
use std::{
    fs,
    process::{Child, Command, Stdio},
    time::Instant,
};
use taonet_testnet::load::{Spread, cores, verifications};
use tempfile::TempDir;

const NODES: f64 = 4.0;

/// The blocks of a day, at four a second.
const DAY: u32 = 345_600;

/// The day is mined in this many parts, each with its own rate and its own sample of the memory.
const PARTS: u32 = 8;

/// A running network, which ends when this is dropped.
struct Network {
    home: TempDir,
    /// The answer of `taonet up`.
    up: Value,
}

impl Network {
    /// Starts it, and waits for the first epoch.
    fn up() -> Network {
        let mut network = Network { home: TempDir::new().expect("a folder"), up: Value::Null };
        network.up = network.run("up -d --subnets tour");
        network.run("query block 21 --wait");
        network
    }

    fn start(&self, command: &str) -> Child {
        let mut taonet = Command::new(env!("CARGO_BIN_EXE_taonet"));
        taonet.env("TAONET_HOME", self.home.path()).args(["--json", "--quiet"]).args(command.split(' '));
        taonet.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("the program starts")
    }

    fn run(&self, command: &str) -> Value {
        let output = self.start(command).wait_with_output().expect("the program ends");
        assert!(output.status.success(), "`taonet {command}` failed");
        serde_json::from_slice(&output.stdout).expect("JSON")
    }

    /// The resident MiB of the largest node.
    fn memory(&self) -> f64 {
        let of_node = |node: &Value| {
            let status = fs::read_to_string(format!("/proc/{}/status", node["process"]["pid"])).ok()?;
            let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
            line.trim().strip_suffix(" kB")?.parse::<f64>().ok()
        };
        let nodes = self.up["network"]["nodes"].as_array().expect("nodes");
        Spread::of(nodes.iter().map(|node| of_node(node).expect("the node runs"))).max / 1_024.0
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // A failure is on stderr already.
        let _ = self.start("down").wait_with_output();
    }
}

fn main() {
    transfers(&Network::up());
    a_day(&Network::up());
}

fn transfers(network: &Network) {
    let round = &network.run("load --seconds 20 --depth 10")["round"];
    let [rate, checks, wait] = ["per_second", "signature_checks_per_second", "wait_p99_ms"]
        .map(|name| round[name].as_f64().expect("a number"));
    // Each node checks every signature, on one core.
    let allowed = checks * (cores() as f64 / NODES).min(1.0);
    println!("| one signature check | | {:.0} µs |", 1e6 / checks);
    println!(
        "| transfers through four nodes | {:.0} % of what signature checks allow | {rate:.0} a second, 99 % final in \
         {wait:.0} ms |",
        100.0 * rate / allowed
    );
}

fn a_day(network: &Network) {
    let (blocks, fresh) = (f64::from(DAY / PARTS), network.memory());
    let (mut rates, mut costs, mut memory) = (Vec::new(), Vec::new(), Vec::new());
    for part in 1..=PARTS {
        eprintln!("mining a day: part {part} of {PARTS}");
        let (checks, start) = (verifications(5).median, Instant::now());
        network.run(&format!("dev warp --blocks {blocks}"));
        let rate = blocks / start.elapsed().as_secs_f64();
        rates.push(rate);
        costs.push(checks / rate);
        memory.push(network.memory());
    }
    let (rate, cost) = (Spread::of(rates).median, Spread::of(costs).median);
    println!("| a mined block on four nodes | {cost:.1} signature checks | {rate:.0} a second |");
    let (noon, night) = (memory[memory.len() / 2 - 1], memory[memory.len() - 1]);
    let slope = (night - noon) * 1_048_576.0 / f64::from(DAY / 2);
    println!(
        "| memory of a node, new and after the blocks of a day | {slope:+.0} bytes a block in the second half | \
         {fresh:.0} and {night:.0} MiB |"
    );
}
