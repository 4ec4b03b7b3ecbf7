//! Tests whole networks of real processes through the binary, as a user would run them.
//!
//! Every test has its own `TAONET_HOME`, so tests can run in parallel and never touch a user's networks.
//!
//! Some tests check that a network touches only its own files and processes, even if `network.json` is wrong or a
//! command was killed.
//!
//! The load tests check that all transactions end up in blocks.
//!
//! The soak test checks that memory and disk usage stay flat, and that an archive node keeps every block. Two pruning
//! nodes and one archive node make blocks as fast as they can, with an epoch every 20 blocks. The suite `soak` runs the
//! test for 100,000 blocks with the default history length, and prints the samples. The suite `alone` uses fewer blocks
//! and a shorter history.
//!
//! The size of the database varies by several MiB over thousands of blocks. The database grows as RocksDB writes its
//! write-ahead log and new table files, and shrinks at each compaction. A growth rate is therefore meaningful only over
//! many compactions.

use crate::{
    faults::accidents::spawn,
    support::home::{Home, TAONET, interrupt, node_status, nodes, number, ps, runs, text, until},
};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    env, fs,
    io::{BufRead, BufReader},
    os::unix::{fs::symlink, process::ExitStatusExt},
    path::Path,
    process::{Command, Output, Stdio},
};
use taonet_node::{
    config::create_never_signed,
    store::{BLOCKS_PER_UNDO, DEFAULT_HISTORY},
};
use taonet_orchestrator::base::{Process, process::Writers};

/// Waits until the node has the block at a height, and returns it.
fn block(home: &Home, node: &Value, height: u64) -> Value {
    home.json(&["--json", "--rpc", text(node, "rpc"), "query", "block", &height.to_string(), "--wait"])
}

fn height(node: &Value) -> u64 {
    number(&node_status(text(node, "rpc")).expect("the node answers"), "height")
}

/// Kills the process of a node or a neuron; returns when its ports and files are free.
pub(crate) fn kill(node: &Value) {
    let process: Process = serde_json::from_value(node["process"].clone()).expect("a process");
    process.kill();
}

/// A node that was restarted from its folder. Its process is killed when the test ends.
struct Restarted(std::process::Child);

impl Restarted {
    fn from(node: &Value) -> Restarted {
        let mut command = Command::new(TAONET);
        command.args(["node", "--dir", text(node, "dir")]).stdin(Stdio::null());
        Restarted(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("taonet runs"))
    }

    fn id(&self) -> u32 {
        self.0.id()
    }
}

impl Drop for Restarted {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Asserts that all nodes have the same block and state root at a height.
fn agree(home: &Home, nodes: &[Value], height: u64) {
    let first = block(home, &nodes[0], height);
    for node in nodes {
        let other = block(home, node, height);
        assert_eq!(text(&other, "hash"), text(&first, "hash"), "{} at {height}", text(node, "name"));
        assert_eq!(text(&other, "state_root"), text(&first, "state_root"));
    }
}

#[test]
fn up_until_epoch_two_reports_a_working_economy() {
    let home = Home::new();
    let report = home.json(&["up", "--until-epoch", "2", "--json"]);
    assert!(report["ready_s"].as_f64().expect("a number") > 0.0);
    let nodes = nodes(&report);
    assert_eq!(nodes.len(), 4);
    for node in &nodes {
        assert_eq!(node["hash"], nodes[0]["hash"]);
        assert_eq!(node["state_root"], nodes[0]["state_root"]);
        assert_eq!(node["height"], nodes[0]["height"]);
        assert_eq!(number(node, "peers"), 3);
        assert!(number(node, "rss_bytes") > 0);
    }
    assert_eq!(report["accounts"].as_array().expect("accounts").len(), 10);
    assert!(number(&report["subnet"]["pool_before"], "tao") < number(&report["subnet"]["pool_after"], "tao"));
    let left = std::fs::read_dir(home.0.path()).expect("the home").count();
    assert_eq!(left, 0, "the home folder should be empty");
}

#[test]
fn three_nodes_go_on_without_the_fourth_which_catches_up_when_it_returns() {
    let home = Home::new();
    let network = home.up_in_real_time(&["--nodes", "4"]);
    let nodes = nodes(&network);
    kill(&nodes[3]);
    let ahead = height(&nodes[0]) + 20;
    agree(&home, &nodes[..3], ahead);
    let mut restarted = Restarted::from(&nodes[3]);
    wait_until_it_listens(&nodes[3], &mut restarted);
    agree(&home, &nodes, ahead + 5);
}

#[test]
fn a_node_whose_data_is_wiped_follows_again_with_its_old_key() {
    let home = Home::new();
    let network = home.up_in_real_time(&["--nodes", "4"]);
    let nodes = nodes(&network);
    kill(&nodes[3]);
    std::fs::remove_dir_all(Path::new(text(&nodes[3], "dir")).join("db")).expect("removed");
    let ahead = height(&nodes[0]) + 5;
    agree(&home, &nodes[..3], ahead);
    let mut restarted = Restarted::from(&nodes[3]);
    wait_until_it_listens(&nodes[3], &mut restarted);
    agree(&home, &nodes, ahead + 20);
}

#[test]
fn four_killed_nodes_resume_at_their_last_block() {
    let home = Home::new();
    let network = home.up_in_real_time(&["--nodes", "4"]);
    let nodes = nodes(&network);
    let before = height(&nodes[0]);
    let hash = text(&block(&home, &nodes[0], before), "hash").to_owned();
    nodes.iter().for_each(kill);
    let mut restarted: Vec<Restarted> = nodes.iter().map(Restarted::from).collect();
    nodes.iter().zip(&mut restarted).for_each(|(node, process)| wait_until_it_listens(node, process));
    agree(&home, &nodes, before + 5);
    assert_eq!(
        text(&block(&home, &nodes[0], before), "hash"),
        hash,
        "the restart should keep the last block"
    );
}

#[test]
fn two_networks_on_one_computer_stay_separate() {
    let home = Home::new();
    let (first, second) = (home.up(&["--bare", "--nodes", "2"]), home.up(&["--bare", "--nodes", "2"]));
    assert_ne!(text(&first, "genesis"), text(&second, "genesis"));
    for network in [&first, &second] {
        for node in nodes(network) {
            let status = node_status(text(&node, "rpc")).expect("the node answers");
            assert_eq!(number(&status, "peers"), 1);
            assert_eq!(text(&status, "genesis"), text(network, "genesis"));
        }
    }
    let listed = home.json(&["ls", "--json"]);
    assert_eq!(listed.as_array().expect("a list").len(), 2);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_networks_that_start_at_once_and_want_the_same_port_need_no_second_try() {
    let wanted = nodes(&Home::new().up(&["--bare"]))[0]["rpc"].clone();
    let wanted = wanted.as_str().and_then(|url| url.rsplit(':').next()).expect("a port");
    let homes = [(); 8].map(|()| Home::new());
    let line = format!("up -d --json --bare --nodes 1 --blocks manual --no-sync --sdk-port {wanted}");
    let started =
        homes.each_ref().map(|home| spawn(home, &line)).map(|up| up.wait_with_output().expect("it ends"));
    let mut endpoints = BTreeSet::new();
    for Output { status, stdout, stderr } in started {
        let talk = String::from_utf8_lossy(&stderr);
        assert!(status.success() && !talk.contains("trying again"), "{talk}");
        let network = &serde_json::from_slice::<Value>(&stdout).expect("JSON")["network"];
        endpoints.insert(text(&nodes(network)[0], "substrate").to_owned());
    }
    assert!(
        endpoints.len() == homes.len() && endpoints.contains(&format!("ws://127.0.0.1:{wanted}")),
        "{endpoints:?}"
    );
}

#[test]
fn a_node_that_cannot_start_says_why_and_with_which_exit_code() {
    let home = Home::new();
    let network = home.up(&["--bare"]);
    let node = &nodes(&network)[0];
    let dir = Path::new(text(node, "dir"));
    let start = |dir: &Path| home.taonet(&["node", "--dir", &dir.display().to_string()]);

    let copy = dir.with_file_name("copy");
    std::fs::create_dir(&copy).expect("a folder");
    for file in ["node.toml", "key"] {
        std::fs::copy(dir.join(file), copy.join(file)).expect("copied");
    }
    let taken = start(&copy);
    assert_eq!(taken.status.code(), Some(75), "a used port should give exit code 75");
    assert!(String::from_utf8_lossy(&taken.stderr).contains("try"), "the error should have a hint");

    std::fs::write(copy.join("node.toml"), "genesis = \"nowhere.toml\"\n").expect("written");
    let lost = start(&copy);
    assert_eq!(lost.status.code(), Some(78), "a missing genesis should give exit code 78");
    assert!(String::from_utf8_lossy(&lost.stderr).contains("nowhere.toml"));
}

#[test]
fn ctrl_c_stops_everything_and_leaves_nothing_behind() {
    let home = Home::new();
    let mut command = Command::new(TAONET);
    command
        .args(["up", "--subnets", "tour", "--json"])
        .env("TAONET_HOME", home.0.path())
        .stdin(Stdio::null());
    let mut up = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("taonet runs");
    let mut first = String::new();
    BufReader::new(up.stdout.take().expect("piped")).read_line(&mut first).expect("the first line of output");
    let network = &serde_json::from_str::<Value>(&first).expect("JSON")["network"];
    let processes: Vec<u64> = ["nodes", "neurons"]
        .iter()
        .flat_map(|kind| network[*kind].as_array().expect("a list").clone())
        .map(|one| number(&one["process"], "pid"))
        .collect();
    assert_eq!(processes.len(), 12);
    interrupt(&up);
    assert!(up.wait().expect("it ends").success());
    let alive = processes.iter().filter(|pid| runs(**pid)).count();
    assert_eq!(alive, 0, "some processes are still running");
    assert_eq!(std::fs::read_dir(home.0.path()).expect("the home").count(), 0, "a folder was not removed");
}

#[test]
fn a_directory_of_another_network_is_refused() {
    let home = Home::new();
    let (first, second) = (home.up(&["--bare"]), home.up_in_real_time(&["--bare"]));
    let (mine, other) = (&nodes(&first)[0], &nodes(&second)[0]);
    kill(mine);
    let genesis = |network: &Value| Path::new(text(network, "dir")).join("genesis.toml");
    std::fs::copy(genesis(&second), genesis(&first)).expect("copied");
    let refused = home.taonet(&["node", "--dir", text(mine, "dir")]);
    assert_eq!(refused.status.code(), Some(78), "{}", String::from_utf8_lossy(&refused.stderr));
    assert_eq!(number(&block(&home, other, 2), "height"), 2, "the other network should keep running");
}

/// Waits until a restarted node takes connections; fails as soon as its process has ended.
fn wait_until_it_listens(node: &Value, process: &mut Restarted) {
    let address = text(node, "rpc").trim_start_matches("http://").to_owned();
    until("the node listens", || {
        let ended = process.0.try_wait().expect("the process's status");
        assert!(ended.is_none(), "{} ended with {ended:?}", text(node, "name"));
        std::net::TcpStream::connect(&address).is_ok()
    });
}

/// Copies a folder recursively.
fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-r").args([from, to]).status().expect("cp runs").success());
}

#[test]
fn processes_of_a_killed_start_are_stopped() {
    let home = Home::new();
    // The first neuron kills `taonet up`. That process is the neuron's grandparent, with `taonet wrap` in between.
    let own = "val-a=up=$(ps -o ppid= -p $PPID); ps -o comm= -p $up | grep -q taonet && kill -9 $up; \
               exec tail -f /dev/null";
    let mut up = Command::new(TAONET);
    up.args(["up", "--detach", "--nodes", "1", "--run", own]).env("TAONET_HOME", home.0.path());
    up.current_dir(home.0.path());
    let up = up.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status();
    assert_eq!(up.expect("taonet runs").signal(), Some(9));
    let path = home.0.path().canonicalize().expect("a path");
    assert!(!Writers::below(&path).others().is_empty(), "at least one process should still be running");
    let stopped = home.json(&["--json", "down"]);
    assert!(number(&stopped, "stopped") > 0, "{stopped}");
    assert_eq!(Writers::below(&path).others(), []);
    assert_eq!(fs::read_dir(&path).expect("the home").count(), 0, "a folder was not removed");
}

#[test]
fn a_copied_folder_does_not_affect_the_original_network() {
    let (home, other) = (Home::new(), Home::new());
    let network = home.up(&["--bare", "--nodes", "1"]);
    let dir = Path::new(text(&network, "dir"));
    let copied = other.0.path().join("from-somebody");
    copy(dir, &copied);
    let victim = other.0.path().join("victim");
    fs::write(&victim, "untouched").expect("written");
    symlink(&victim, copied.join("network.json.new")).expect("a link");

    let listed = other.json(&["--json", "ls"]);
    assert_eq!(
        (text(&listed[0], "state"), text(&listed[0], "dir")),
        ("stopped", copied.to_str().expect("text"))
    );
    let refused = other.taonet(&["net", "restart", "n0"]);
    assert_eq!(refused.status.code(), Some(1), "the original network should still hold the ports");
    assert_eq!(number(&other.json(&["--json", "down"]), "stopped"), 0);
    assert!(!copied.exists() && dir.exists(), "only the copy is removed");
    assert_eq!(fs::read_to_string(&victim).expect("readable"), "untouched");
    let rpc = text(&nodes(&network)[0], "rpc").to_owned();
    home.json(&["--json", "--rpc", &rpc, "query", "status"]);
}

/// The environment variable that overrides the soak test's number of blocks.
const BLOCKS: &str = "TAONET_SOAK_BLOCKS";
/// Memory rises and falls with RocksDB's write buffers, over some thousand blocks. A shorter run would see only a rise.
const FEW: u64 = 10_000;
/// From this many blocks on, a run has enough compactions to judge the disk.
const MANY: u64 = 100_000;
/// The history length is at most `blocks / BLOCKS_PER_HISTORY`, so that even a short run fills the history.
const BLOCKS_PER_HISTORY: u64 = 25;
/// The number of samples.
const SAMPLES: u64 = 50;
/// The allowed memory growth per block once the history is full, in bytes: 50 MB in 100,000 blocks.
const GROWTH: f64 = 512.0;
/// The bytes by which a node's memory may grow besides, however long the run is: the rise of the write buffers.
const BUFFERS: f64 = (4 << 20) as f64;

/// The memory and the disk space that a node uses at a height, in bytes.
struct Sample {
    height: u64,
    memory: u64,
    disk: u64,
}

#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_soak_keeps_memory_and_disk_flat_and_an_archive_keeps_all_blocks() {
    let blocks: u64 = env::var(BLOCKS).map_or(FEW, |text| text.parse().expect("a number of blocks"));
    let history = DEFAULT_HISTORY.min(blocks / BLOCKS_PER_HISTORY);
    let home = Home::new();
    let network = home.up_in_real_time(&["--nodes", "3"]);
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
    // From this height on, the history is full, and a node deletes one old block for each new block.
    let full = history * BLOCKS_PER_UNDO;
    let slopes = |of: fn(&Sample) -> u64| -> Vec<f64> {
        samples.iter().map(|samples| slope(samples.iter().filter(|s| s.height >= full), of)).collect()
    };
    let (memory, disk) = (slopes(|sample| sample.memory), slopes(|sample| sample.disk));
    println!(
        "growth of each node in bytes per block after block {full}: memory {memory:.0?}, disk {disk:.0?}"
    );
    assert_eq!(kept(&home, &nodes, 1), [false, false, true]);
    assert!(kept(&home, &nodes, blocks)[2]);
    let allowed = GROWTH + BUFFERS / (blocks - full) as f64;
    assert!(memory[..2].iter().all(|slope| *slope < allowed), "memory grows above {allowed}: {memory:?}");
    if blocks >= MANY {
        assert!(disk[..2].iter().all(|slope| *slope < disk[2] / 4.0), "disk grows: {disk:?}");
    }
}

/// Waits until the archive node, which is the last in `nodes`, is at `height`. Then asserts that the archive agrees
/// with the newest block of every node. Older blocks are not compared, because a fast node may have pruned them.
fn agree_with_archive(home: &Home, nodes: &[Value], height: u64) {
    let archive = nodes.last().expect("a node");
    block(home, archive, height);
    for node in nodes {
        let newest = node_status(text(node, "rpc")).expect("the node answers");
        let same = block(home, archive, newest["height"].as_u64().expect("a height"));
        assert_eq!(text(&same, "state_root"), text(&newest, "state_root"), "{}", text(node, "name"));
    }
}

/// Stops a network and resets its nodes. Afterwards the nodes make blocks without a pause and keep a short history. The
/// last node becomes an archive.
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
    assert!(before.contains(from), "{} does not contain {from}", file.display());
    fs::write(file, before.replace(from, to)).expect("written");
}

fn sample(node: &Value, process: &Restarted, height: u64) -> Sample {
    let memory: u64 = ps("rss", process.id()).parse().expect("the node runs");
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

/// The slope of the least-squares line through the samples, in bytes per block.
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

/// Runs `taonet load` against the running network, and returns the report.
fn load(home: &Home, words: &[&str]) -> Value {
    let all: Vec<&str> = ["load", "--json"].iter().chain(words).copied().collect();
    home.json(&all)
}

#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_a_mixed_load_arrives_at_the_requested_rate() {
    let home = Home::new();
    home.up_in_real_time(&["--nodes", "4"]);
    let mix = "transfer=8,stake=1,weights=1";
    let report = load(&home, &["--tps", "40", "--mix", mix, "--seconds", "5"]);
    let round = &report["round"];
    assert_eq!(report["mix"], mix);
    assert_eq!((number(round, "lost"), number(round, "failed")), (0, 0), "{report:#}");
    assert_eq!(number(round, "blocks"), 20, "five seconds at four blocks per second");
    assert!(
        number(round, "transactions") > 0
            && round["wait_p99_ms"].as_f64() >= round["wait_median_ms"].as_f64()
    );
    assert!(!round["limited_by"].as_str().expect("a sentence").is_empty());
}

/// A small flood. `make bench WHAT=load` sends a hundred thousand transactions.
#[test]
#[ignore = "must run alone: use --ignored, or make test SUITE=alone"]
fn alone_a_flood_arrives_whole_and_the_chain_goes_on() {
    let home = Home::new();
    home.up_in_real_time(&["--nodes", "4"]);
    let flood = home.taonet(&["load", "--json", "--flood", "3000", "--accounts", "40"]);
    let report: Value = serde_json::from_slice(&flood.stdout).expect("a report");
    let round = &report["round"];
    assert_eq!(number(round, "lost"), 0, "{report:#}");
    // The measurement starts when the first block arrives, so the transactions in that block are not counted.
    assert!(number(round, "transactions") <= 3_000 && number(round, "blocks") > 0, "{report:#}");
    // Whether blocks are on time depends on the computer; `make bench WHAT=load` measures that.
    assert_eq!(report["on_time"], flood.status.success(), "{report:#}");
}
