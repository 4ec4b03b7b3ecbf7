//! Measures the cost of running the largest network on RocksDB: the time to build, commit and sync a block, and the
//! memory of the store and the state tree. The network has 1,028 subnets, unless an argument gives another number. The
//! bench `scale` of the chain crate builds the same blocks in memory.
//!
//! Finally, a whole node starts on this database and decides two more blocks.

/// A network as large as the limits allow.
#[path = "../../chain/benches/world/mod.rs"]
pub mod world;

use std::{env, fs, path::Path, process::Command, time::Instant};
use taonet_api::secrets;
use taonet_chain::{
    Block, Certificate, CommittedBlock, Draft, Genesis, Keypair, Network, Outcome,
    beacon::round_secret,
    build, next_head,
    state::{Changes, tree::Tree},
};
use taonet_consensus::Store;
use taonet_node::{
    NodeConfig, Settings, config,
    store::{History, RocksStore},
};
use world::World;

/// The maximum number of epochs per block. With fewer, the 1,028 subnets could not all run an epoch within a tempo of
/// 360 blocks.
const EPOCHS_PER_BLOCK: u8 = 3;

/// The last block before the second round of epochs.
const LAST_HEIGHT: u64 = 719;

/// The environment variable that tells a child process in which folder to create the database. The database is created
/// in a child process, so that the memory used for creating it is not measured.
const CREATE: &str = "TAONET_BENCH_CREATE";

/// The environment variable that tells a child process in which folder to run a node.
const RUN_NODE: &str = "TAONET_BENCH_NODE";

const AUTHORITY_SEED: [u8; 32] = [b'a'; 32];

/// The genesis of `world`, with an authority whose key is known.
fn genesis_of(world: World) -> Genesis {
    let mut genesis = world.genesis();
    genesis.authorities[0].account = Keypair::from_seed(AUTHORITY_SEED).account();
    genesis
}

/// A chain on disk whose blocks are built directly, without consensus.
struct Disk {
    network: Network,
    store: RocksStore,
    tree: Tree,
}

impl Disk {
    fn open(world: World, dir: &Path) -> Disk {
        let genesis = genesis_of(world);
        let network = Network { genesis: genesis.hash(), branch: 0 };
        let store = RocksStore::open(&dir.join("db"), &genesis, History::Blocks(1_000)).expect("a database");
        drop(genesis);
        Disk { network, tree: Tree::of(&store), store }
    }

    fn build(&self) -> (Block, Outcome) {
        let head = self.store.head();
        let height = head.height + 1;
        let genesis = self.network.genesis;
        let proposer = head.authorities.proposer(&genesis, height, 0).expect("an authority");
        let beacon = round_secret(&genesis, height);
        let draft =
            Draft { timestamp_ms: 0, proposer, evidence: Vec::new(), transactions: Vec::new(), beacon };
        build(&self.network, &head, &self.store, &self.tree, draft)
    }

    /// Builds a block, adds `more` to the state changes in its outcome, and stores the block as a node does.
    fn produce(&mut self, more: Changes) {
        let (mut block, mut outcome) = self.build();
        if !more.is_empty() {
            outcome.changes.extend(more);
            outcome.delta = self.tree.preview(&outcome.changes);
            outcome.root = self.tree.root_with(&outcome.delta);
            block.header.state_root = outcome.root;
        }
        let value = next_head(&block, &outcome).id;
        let certificate =
            Certificate { height: block.header.height, round: 0, value, signatures: Vec::new() };
        self.store.commit(&CommittedBlock { block, certificate }, &outcome, &[]);
        self.store.sync_wal();
        self.tree.apply(outcome.delta);
    }

    /// Makes blocks up to a height. Prints the median time per block, the written bytes per block (including
    /// compactions), and the final memory usage.
    fn grow(&mut self, name: &str, height: u64) {
        let (mut times, before) = (Vec::new(), written_kib());
        while self.store.head().height < height {
            let start = Instant::now();
            self.produce(Changes::new());
            times.push(start.elapsed());
        }
        times.sort_unstable();
        let (time, written) = (times[times.len() / 2], (written_kib() - before) / times.len() as u64);
        println!("| up to block {height}: {name} | {time:.0?} | {written} KiB | {} |", memory());
    }
}

fn written_kib() -> u64 {
    let counts = fs::read_to_string("/proc/self/io").expect("Linux");
    let bytes = |line: &str| line.strip_prefix("wchar: ")?.parse::<u64>().ok();
    counts.lines().find_map(bytes).expect("written bytes") >> 10
}

fn memory() -> String {
    let status = fs::read_to_string("/proc/self/status").expect("Linux");
    let kib = |line: &str| line.strip_prefix("VmRSS:")?.trim().strip_suffix(" kB")?.parse::<u64>().ok();
    format!("{} MiB", status.lines().find_map(kib).expect("resident memory") >> 10)
}

/// Writes the files that a node needs in addition to its database.
fn write_node_files(world: World, dir: &Path) {
    let mut settings = Settings { name: "n0".into(), trust_empty: true, ..Settings::default() };
    settings.p2p.listen = vec!["127.0.0.1:0".into()];
    settings.rpc.address = ([127, 0, 0, 1], 0).into();
    fs::write(dir.join(config::FILE_NAME), settings.to_toml().expect("UTF-8")).expect("settings");
    fs::write(dir.join("genesis.toml"), genesis_of(world).to_toml()).expect("a genesis file");
    secrets::save_key(&dir.join("key"), &Keypair::from_seed(AUTHORITY_SEED)).expect("a key file");
}

/// Starts a node, and prints the time of each step and the memory after it.
#[tokio::main]
async fn run_node(dir: &Path) {
    let start = Instant::now();
    let config = NodeConfig::load(dir).expect("a node's folder");
    println!("| a whole node reads its genesis file | {:.1?} | | {} |", start.elapsed(), memory());
    let start = Instant::now();
    let node = taonet_node::spawn(config).await.expect("it starts");
    let time = start.elapsed();
    let mut heads = node.client().expect("a client").heads(None).await.expect("the node answers");
    while heads.message().await.expect("the node runs").expect("a block").height < LAST_HEIGHT + 2 {}
    println!("| it starts, and then decides two blocks | {time:.1?} | | {} |", memory());
    node.stop().await.expect("it stops");
}

fn main() {
    let subnets = env::args().find_map(|argument| argument.parse().ok()).unwrap_or(1_028);
    let world = World { subnets, epochs_per_block: EPOCHS_PER_BLOCK };
    if let Some(dir) = env::var_os(CREATE) {
        let mut disk = Disk::open(world, dir.as_ref());
        return disk.produce(world.weights(&disk.store));
    }
    if let Some(dir) = env::var_os(RUN_NODE) {
        return run_node(dir.as_ref());
    }
    eprintln!("building {subnets} subnets");
    let dir = tempfile::tempdir().expect("a temporary folder");
    let run_child = |variable| {
        let mut child = Command::new(env::current_exe().expect("this program"));
        assert!(
            child.arg(subnets.to_string()).env(variable, dir.path()).status().expect("it starts").success()
        );
    };
    run_child(CREATE);
    let start = Instant::now();
    let mut disk = Disk::open(world, dir.path());
    println!("| start | {:.1?} | | {} |", start.elapsed(), memory());
    disk.grow("quiet", 359);
    // From block 360 on, every block runs the maximum number of epochs, until each subnet has had one.
    disk.grow("three epochs, and root claims", 360 + u64::from(subnets / u16::from(EPOCHS_PER_BLOCK)));
    disk.grow("root claims", LAST_HEIGHT);
    drop(disk);
    write_node_files(world, dir.path());
    run_child(RUN_NODE);
}
