//! Measures what the largest network costs on RocksDB: the time to build, commit and sync a block, and the memory of
//! the store and the state tree. The network has 1,028 subnets, unless an argument gives another number. The bench
//! `scale` of the chain crate builds the same blocks in memory.

/// A network as large as the limits allow.
#[path = "../../chain/benches/world/mod.rs"]
pub mod world;

use std::{env, fs, path::Path, process::Command, time::Instant};
use taonet_chain::{
    Block, Certificate, CommittedBlock, Draft, Network, Outcome,
    beacon::round_secret,
    build, next_head,
    state::{Changes, tree::Tree},
};
use taonet_consensus::Store;
use taonet_node::store::{History, RocksStore};
use world::World;

/// The maximum number of epochs per block. With fewer, the 1,028 subnets could not all run an epoch within a tempo of
/// 360 blocks.
const EPOCHS_PER_BLOCK: u8 = 3;

/// The environment variable that tells a child process in which folder to create the database. The database is created
/// in a child process, so that the memory used for creating it is not measured.
const CREATE: &str = "TAONET_BENCH_CREATE";

/// A chain on disk whose blocks are built directly, without consensus.
struct Disk {
    network: Network,
    store: RocksStore,
    tree: Tree,
}

impl Disk {
    fn open(world: World, dir: &Path) -> Disk {
        let genesis = world.genesis();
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

    /// Builds a block, adds the state changes `more` to its outcome, and stores the block as a node does.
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

fn main() {
    let subnets = env::args().find_map(|argument| argument.parse().ok()).unwrap_or(1_028);
    let world = World { subnets, epochs_per_block: EPOCHS_PER_BLOCK };
    if let Some(dir) = env::var_os(CREATE) {
        let mut disk = Disk::open(world, dir.as_ref());
        return disk.produce(world.weights(&disk.store));
    }
    eprintln!("building {subnets} subnets");
    let dir = tempfile::tempdir().expect("a temporary folder");
    let mut create = Command::new(env::current_exe().expect("this program"));
    assert!(create.arg(subnets.to_string()).env(CREATE, dir.path()).status().expect("it starts").success());
    let start = Instant::now();
    let mut disk = Disk::open(world, dir.path());
    println!("| start | {:.1?} | | {} |", start.elapsed(), memory());
    disk.grow("quiet", 359);
    // From block 360 on, every block runs the maximum number of epochs, until each subnet has had one.
    disk.grow("three epochs, and root claims", 360 + u64::from(subnets / u16::from(EPOCHS_PER_BLOCK)));
    disk.grow("root claims", 719);
}
