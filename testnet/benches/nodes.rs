//! Measures empty voted blocks in networks of many nodes, and prints rows for the result table of `make bench`.
//!
//! The arguments are numbers of nodes; the default is 4, 16, 32 and 64. Each is measured as the full mesh of
//! `taonet up`, and 16 nodes also as a ring and from one bootnode. Each network runs for about 20 seconds. The
//! yardstick is the time of the signatures that a node must check for a block: two votes of each authority.

use serde_json::Value;
use std::{
    fs,
    net::TcpStream,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use taonet_orchestrator::tools::load::verifications;
use tempfile::TempDir;

/// The measurement lasts as many blocks as should take this time.
const MEASURED_MS: u64 = 15_000;

const SPARSE_NODES: u32 = 16;

/// `/proc` counts processor time in ticks of this length.
const TICK_MS: f64 = 10.0;

/// The home of a network, which is shut down on drop.
struct Home(TempDir);

impl Home {
    fn command(&self, words: &str) -> Command {
        let mut taonet = Command::new(env!("CARGO_BIN_EXE_taonet"));
        taonet.env("TAONET_HOME", self.0.path()).args(["--json", "--quiet"]).args(words.split(' '));
        taonet
    }

    fn run(&self, words: &str) -> Value {
        let output = self.command(words).output().expect("the program runs");
        assert!(output.status.success(), "`taonet {words}`: {}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice(&output.stdout).expect("JSON")
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        let _ = self.command("down").output();
    }
}

/// The processor time of a node in milliseconds; `None` on a system without `/proc`.
fn processor_ms(pid: &u64) -> Option<f64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let user_and_system = stat.rsplit_once(')')?.1.split_whitespace().skip(11).take(2);
    user_and_system.map(|ticks| Some(ticks.parse::<f64>().ok()? * TICK_MS)).sum()
}

/// A network that has made its first block.
struct Started {
    shape: &'static str,
    pids: Vec<u64>,
    slot_ms: u64,
    rpc: String,
    /// How long that took.
    start: Duration,
    /// Signature checks a second, measured before any node ran.
    verifications: f64,
}

fn measure_mesh(count: u32) {
    let home = Home(TempDir::new().expect("a folder"));
    let verifications = verifications(2_500);
    let began = Instant::now();
    let network = &home.run(&format!("up -d --bare --sdk-port 0 --nodes {count}"))["network"];
    let nodes = network["nodes"].as_array().expect("nodes");

    measure(
        &home,
        Started {
            shape: "in a full mesh",
            pids: nodes.iter().filter_map(|node| node["process"]["pid"].as_u64()).collect(),
            slot_ms: network["slot_ms"].as_u64().expect("a slot"),
            rpc: nodes[0]["rpc"].as_str().expect("an address").to_owned(),
            start: began.elapsed(),
            verifications,
        },
    );
}

/// A node that was started by hand, and is killed on drop.
struct Node(Child);

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Starts exported nodes, each of which knows only the node that `known` gives for its number, under this key.
fn measure_sparse(shape: &'static str, key: &str, known: fn(u32) -> u32) {
    let home = Home(TempDir::new().expect("a folder"));
    let folder = home.0.path().join("net").display().to_string();
    home.run(&format!("export nodes {folder} --nodes {SPARSE_NODES} --blocks 250ms"));

    let verifications = verifications(2_500);
    let began = Instant::now();
    let mut nodes = Vec::new();
    for index in 0..SPARSE_NODES {
        let file = format!("{folder}/n{index}/node.toml");
        let settings = fs::read_to_string(&file).expect("settings");
        let peers = settings.lines().find(|line| line.starts_with("peers")).expect("peers");
        let line = format!("{key} = ['127.0.0.1:{}']", 30_333 + known(index));
        fs::write(&file, settings.replace(peers, &line)).expect("written");

        let node = home.command(&format!("node --dir {folder}/n{index}")).stderr(Stdio::null()).spawn();
        nodes.push(Node(node.expect("the program runs")));
    }

    let rpc = "127.0.0.1:9850".to_owned();
    while TcpStream::connect(&rpc).is_err() {
        assert!(nodes[0].0.try_wait().is_ok_and(|end| end.is_none()), "n0 has ended; are its ports free?");
        thread::sleep(Duration::from_millis(10));
    }
    home.run(&format!("query block 1 --wait --rpc {rpc}"));

    let pids = nodes.iter().map(|node| node.0.id().into()).collect();
    measure(&home, Started { shape, pids, slot_ms: 250, rpc, start: began.elapsed(), verifications });
}

fn measure(home: &Home, Started { shape, pids, slot_ms, rpc, start, verifications }: Started) {
    let count = pids.len() as u32;
    let signatures_ms = f64::from(2 * count) * 1_000.0 / verifications;
    println!("| the start of {count} nodes {shape} | | {start:.1?} |");

    let at = |height: u64| {
        home.run(&format!("query block {height} --wait --rpc {rpc}"));
        (Instant::now(), pids.iter().map(processor_ms).sum::<Option<f64>>())
    };
    // The first blocks share the processor with the handshakes.
    let first = home.run(&format!("query status --rpc {rpc}"))["height"].as_u64().expect("a height") + 4;
    let blocks = MEASURED_MS / slot_ms;
    let ((start, before), (end, after)) = (at(first), at(first + blocks));
    let rate = format!("{:.1} blocks a second", blocks as f64 / (end - start).as_secs_f64());
    let what = format!("an empty voted block at each of {count} nodes {shape}, with slots of {slot_ms} ms");
    match after.zip(before).map(|(after, before)| (after - before) / blocks as f64 / f64::from(count)) {
        Some(ms) => {
            println!(
                "| {what} | {:.1} times its signature checks | {ms:.1} ms, {rate} |",
                ms / signatures_ms
            );
        }
        None => println!("| {what} | unknown | {rate} |"),
    }
}

fn main() {
    let words = std::env::args().skip(1).filter(|word| word != "--bench");
    let counts: Vec<u32> = words.map(|word| word.parse().expect("a number of nodes")).collect();
    let counts = if counts.is_empty() { vec![4, 16, 32, 64] } else { counts };
    for count in counts {
        measure_mesh(count);
        if count == SPARSE_NODES {
            measure_sparse("in a ring", "peers", |index| (index + 1) % SPARSE_NODES);
            measure_sparse("from one bootnode", "bootnodes", |_| 0);
        }
    }
}
