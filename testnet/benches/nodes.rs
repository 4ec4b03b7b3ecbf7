//! Measures empty voted blocks in networks of many nodes, and prints rows for the result table of `make bench`.
//!
//! The arguments are numbers of nodes; the default is 4, 16, 32 and 64. Each network runs for about 20 seconds. The
//! yardstick is the time of the signatures that a node must check for a block: two votes of each authority.

use serde_json::Value;
use std::{fs, process::Command, time::Instant};
use taonet_testnet::load::verifications;
use tempfile::TempDir;

/// The measurement lasts as many blocks as should take this time.
const MEASURED_MS: u64 = 15_000;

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
fn processor_ms(node: &Value) -> Option<f64> {
    let stat = fs::read_to_string(format!("/proc/{}/stat", node["process"]["pid"])).ok()?;
    let user_and_system = stat.rsplit_once(')')?.1.split_whitespace().skip(11).take(2);
    user_and_system.map(|ticks| Some(ticks.parse::<f64>().ok()? * TICK_MS)).sum()
}

fn measure(count: u32) {
    let signatures_ms = f64::from(2 * count) * 1_000.0 / verifications(2_500);
    let home = Home(TempDir::new().expect("a folder"));
    let up = home.run(&format!("up -d --bare --sdk-port 0 --nodes {count}"));
    let nodes = up["network"]["nodes"].as_array().expect("nodes");
    let slot_ms = up["network"]["slot_ms"].as_u64().expect("a slot");
    let at = |height: u64| {
        home.run(&format!("query block {height} --wait"));
        (Instant::now(), nodes.iter().map(processor_ms).sum::<Option<f64>>())
    };
    // The first blocks share the processor with the handshakes.
    let first = home.run("query status")["height"].as_u64().expect("a height") + 4;
    let blocks = MEASURED_MS / slot_ms;
    let ((start, before), (end, after)) = (at(first), at(first + blocks));
    let rate = format!("{:.1} blocks a second", blocks as f64 / (end - start).as_secs_f64());
    let what = format!("an empty voted block at each of {count} nodes, with slots of {slot_ms} ms");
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
    counts.into_iter().for_each(measure);
}
