//! Real nodes under load: all transactions arrive, memory and disk use stay flat, and an archive keeps everything.
//!
//! In the soak test, two nodes with a short history and one archive make blocks without a pause. An epoch runs every 20
//! blocks. `make soak` runs it with the default history for 100,000 blocks and prints what it samples; the suite runs
//! it with a shorter history and fewer blocks.
//!
//! The database grows with its log and its young tables, and shrinks again whenever it merges them: by several MiB in
//! thousands of blocks. So a slope is meaningful only over many compactions.

use crate::{
    home::{Home, nodes, number, text},
    whole_network::{Restarted, block, kill, wait_until_it_listens},
};
use serde_json::Value;
use std::{env, fs, path::Path};
use taonet_node::{
    config::create_never_signed,
    store::{BLOCKS_PER_UNDO, DEFAULT_HISTORY},
};

/// The variable that overrides the number of blocks.
const BLOCKS: &str = "TAONET_SOAK_BLOCKS";
const FEW: u64 = 500;
/// A short run has a shorter history than nodes have by default, so that it becomes full as well.
const BLOCKS_PER_HISTORY: u64 = 25;
/// The number of samples.
const SAMPLES: u64 = 50;
/// The allowed memory growth per block once the history is full, in bytes: 50 MB in 100,000 blocks.
const GROWTH: f64 = 512.0;

/// The bytes that a node uses at a height.
struct Sample {
    height: u64,
    memory: u64,
    disk: u64,
}

#[test]
fn soak_keeps_memory_and_disk_flat_and_an_archive_keeps_all_blocks() {
    let blocks: u64 = env::var(BLOCKS).map_or(FEW, |text| text.parse().expect("a number of blocks"));
    let history = DEFAULT_HISTORY.min(blocks / BLOCKS_PER_HISTORY);
    let home = Home::new();
    let network = home.up(&["--nodes", "3"]);
    let nodes = nodes(&network);
    reset_without_pause(&network, &nodes, history);
    let mut running: Vec<Restarted> = nodes.iter().map(Restarted::from).collect();
    nodes.iter().zip(&mut running).for_each(|(node, process)| wait_until_it_listens(node, process));
    let mut samples: Vec<Vec<Sample>> = nodes.iter().map(|_| Vec::new()).collect();
    for height in (1..=SAMPLES).map(|part| part * blocks / SAMPLES) {
        agree_with_archive(&home, &nodes, height);
        for ((node, process), taken) in nodes.iter().zip(&running).zip(&mut samples) {
            taken.push(sample(node, process, height));
        }
        show(&samples);
    }
    // From here on each block pushes another one out of the history.
    let full = history * BLOCKS_PER_UNDO;
    let slopes = |of: fn(&Sample) -> u64| -> Vec<f64> {
        samples.iter().map(|samples| slope(samples.iter().filter(|s| s.height >= full), of)).collect()
    };
    let (memory, disk) = (slopes(|sample| sample.memory), slopes(|sample| sample.disk));
    println!("bytes a block from {full} on, two nodes and an archive: memory {memory:.0?}, disk {disk:.0?}");
    assert_eq!(kept(&home, &nodes, 1), [false, false, true]);
    assert!(kept(&home, &nodes, blocks)[2]);
    if blocks > FEW {
        assert!(memory[..2].iter().all(|slope| *slope < GROWTH), "memory grows: {memory:?}");
        assert!(disk[..2].iter().all(|slope| *slope < disk[2] / 4.0), "disk grows: {disk:?}");
    }
}

/// Waits until the archive, the last node, is at `height`, and asserts that it has the newest block of each other node.
/// The test uses the newest block because a fast node may have deleted the older ones.
fn agree_with_archive(home: &Home, nodes: &[Value], height: u64) {
    let archive = nodes.last().expect("a node");
    block(home, archive, height);
    for node in nodes {
        let newest = home.json(&["--json", "--rpc", text(node, "rpc"), "query", "status"]);
        let same = block(home, archive, newest["height"].as_u64().expect("a height"));
        assert_eq!(text(&same, "state_root"), text(&newest, "state_root"), "{}", text(node, "name"));
    }
}

/// Stops a network and resets its nodes: no pause between blocks, a short history, and an archive on the last node.
fn reset_without_pause(network: &Value, nodes: &[Value], history: u64) {
    nodes.iter().for_each(kill);
    network["neurons"].as_array().expect("neurons").iter().for_each(kill);
    let genesis = Path::new(text(network, "dir")).join("genesis.toml");
    edit(&genesis, "slot_ms = 250", "slot_ms = 1");
    for (index, node) in nodes.iter().enumerate() {
        let dir = Path::new(text(node, "dir"));
        fs::remove_dir_all(dir.join("db")).expect("removed");
        // The genesis is new, so the keys have signed nothing on this network.
        create_never_signed(dir).expect("written");
        let file = dir.join("node.toml");
        edit(&file, "history = 1000", &format!("history = {history}"));
        if index + 1 == nodes.len() {
            edit(&file, "archive = false", "archive = true");
        }
    }
}

fn edit(file: &Path, from: &str, to: &str) {
    let before = fs::read_to_string(file).expect("readable");
    assert!(before.contains(from), "{} says nothing of {from}", file.display());
    fs::write(file, before.replace(from, to)).expect("written");
}

fn sample(node: &Value, process: &Restarted, height: u64) -> Sample {
    let status = fs::read_to_string(format!("/proc/{}/status", process.id())).expect("the node runs");
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).expect("its memory");
    let memory: u64 = line.trim().trim_end_matches(" kB").parse().expect("a number");
    Sample { height, memory: memory << 10, disk: size(&Path::new(text(node, "dir")).join("db")) }
}

/// The total size of the files in a folder; files may disappear meanwhile.
fn size(dir: &Path) -> u64 {
    let files = fs::read_dir(dir).expect("a folder").filter_map(Result::ok);
    files.filter_map(|file| file.metadata().ok()).map(|data| data.len()).sum()
}

/// Prints the latest samples, in a row.
fn show(samples: &[Vec<Sample>]) {
    let latest = samples.iter().filter_map(|samples| samples.last());
    let text: Vec<String> = latest
        .map(|Sample { height, memory, disk }| {
            format!(
                "{height:>6}  memory {:>3} MiB  disk {:>5.1} MiB",
                memory >> 20,
                *disk as f64 / 1_048_576.0
            )
        })
        .collect();
    println!("{}", text.join("  |  "));
}

/// The slope of the line that fits best.
fn slope<'s>(samples: impl Iterator<Item = &'s Sample>, of: fn(&Sample) -> u64) -> f64 {
    let points: Vec<(f64, f64)> = samples.map(|sample| (sample.height as f64, of(sample) as f64)).collect();
    let mean = |of: fn(&(f64, f64)) -> f64| points.iter().map(of).sum::<f64>() / points.len() as f64;
    let (x, y) = (mean(|point| point.0), mean(|point| point.1));
    let above: f64 = points.iter().map(|point| (point.0 - x) * (point.1 - y)).sum();
    above / points.iter().map(|point| (point.0 - x) * (point.0 - x)).sum::<f64>()
}

/// Which nodes still have the block at a height.
fn kept(home: &Home, nodes: &[Value], height: u64) -> Vec<bool> {
    let has = |node: &Value| {
        let words = ["--json", "--rpc", text(node, "rpc"), "query", "block", &height.to_string()];
        home.taonet(&words).status.success()
    };
    nodes.iter().map(has).collect()
}

#[test]
fn the_slope_of_a_line_is_found() {
    let sample = |height: u64| Sample { height, memory: 3 * height + 7, disk: 0 };
    let samples = [sample(1), sample(5), sample(9)];
    assert_eq!(slope(samples.iter(), |sample| sample.memory), 3.0);
}

/// A report of `taonet load` against the network that is up.
fn load(home: &Home, words: &[&str]) -> Value {
    let all: Vec<&str> = ["load", "--json"].iter().chain(words).copied().collect();
    home.json(&all)
}

#[test]
fn a_mixed_load_arrives_at_the_requested_rate() {
    let home = Home::new();
    home.up(&[]);
    let mix = "transfer=8,stake=1,weights=1";
    let report = load(&home, &["--tps", "40", "--mix", mix, "--seconds", "5"]);
    let round = &report["round"];
    assert_eq!(report["mix"], mix);
    assert_eq!((number(round, "lost"), number(round, "failed")), (0, 0), "{report:#}");
    assert_eq!(number(round, "blocks"), 20, "five seconds of four blocks");
    assert!(
        number(round, "transactions") > 0
            && round["wait_p99_ms"].as_f64() >= round["wait_median_ms"].as_f64()
    );
    assert!(!round["limited_by"].as_str().expect("a sentence").is_empty());
}

/// A small one: `make load` sends a hundred thousand.
#[test]
fn a_flood_arrives_whole_and_the_chain_goes_on() {
    let home = Home::new();
    home.up(&[]);
    let flood = home.taonet(&["load", "--json", "--flood", "3000", "--accounts", "40"]);
    let report: Value = serde_json::from_slice(&flood.stdout).expect("a report");
    let round = &report["round"];
    assert_eq!(number(round, "lost"), 0, "{report:#}");
    // What arrived in the first block, where the clock starts, is not counted.
    assert!(number(round, "transactions") <= 3_000 && number(round, "blocks") > 0, "{report:#}");
    // Whether blocks are on time depends on the computer; `make load` measures that.
    assert_eq!(report["on_time"], flood.status.success(), "{report:#}");
}
