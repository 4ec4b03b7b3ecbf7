//! Runs the example `node/examples/small_node.rs` as processes: on their own, and beside a node of `taonet`.

use crate::support::home::{Home, TAONET, nodes, number, text, until};
use std::{
    env,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Child, Command},
};
use taonet_chain::{DevOptions, Genesis, params::runtimes::Runtime};
use taonet_node::store::{History, RocksStore};

/// A running small node. Dropping it kills the process.
struct SmallNode {
    process: Child,
    log: PathBuf,
}

impl SmallNode {
    /// Starts a node with the folder `name`, on a free port.
    fn start(home: &Home, name: &str, words: &[&str]) -> SmallNode {
        // Cargo compiles the examples with the tests, unless it is told to compile only one target.
        let built = Path::new(TAONET).with_file_name("examples/small_node");
        // The suite `last-release` names its own.
        let program = env::var_os("TAONET_SMALL_NODE").map_or(built, PathBuf::from);
        assert!(program.exists(), "{} is missing: run `make test ARGS=small_node`", program.display());
        let (dir, log) = (home.0.path().join(name), home.0.path().join(format!("{name}.log")));
        let file = File::create(&log).expect("a log");
        let mut command = Command::new(program);
        command.arg("--dir").arg(dir).args(words).stdout(file.try_clone().expect("a log")).stderr(file);
        SmallNode { process: command.spawn().expect("the example runs"), log }
    }

    /// The lines that the node has printed to their end.
    fn lines(&self) -> Vec<String> {
        let log = fs::read_to_string(&self.log).expect("a log");
        log.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n')).map(String::from).collect()
    }

    /// Waits for a line that begins with `start`, and returns the rest of it.
    fn wait_for(&mut self, start: &str) -> String {
        let mut rest = None;
        until(&format!("a small node prints `{start}`"), || {
            assert_eq!(self.process.try_wait().expect("a child"), None, "the node has ended");
            rest = self.lines().iter().find_map(|line| line.strip_prefix(start).map(String::from));
            rest.is_some()
        });
        rest.expect("found")
    }

    fn root_at(&mut self, height: u64) -> String {
        self.wait_for(&format!("block {height} has the state root "))
    }
}

impl Drop for SmallNode {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        if std::thread::panicking() {
            eprintln!("-- {}\n{}", self.log.display(), fs::read_to_string(&self.log).unwrap_or_default());
        }
    }
}

#[test]
fn four_small_nodes_agree_on_blocks_and_pay_an_epoch() {
    let home = Home::new();
    let (mut small, mut addresses) = (Vec::new(), Vec::<String>::new());
    for index in ["0", "1", "2", "3"] {
        let words = ["--authority", index].into_iter().chain(addresses.iter().map(String::as_str));
        let mut node = SmallNode::start(&home, index, &Vec::from_iter(words));
        addresses.push(node.wait_for("listening on "));
        small.push(node);
    }

    // The weights are 500, 300 and 200.
    let alpha = |text: String| text.split(' ').find_map(|word| word.parse::<f64>().ok()).expect("an amount");
    let paid = [3, 4, 5].map(|uid| alpha(small[0].wait_for(&format!("  subnet 1 pays miner {uid}: "))));
    for (paid_to_one, share) in paid.iter().zip([0.5, 0.3, 0.2]) {
        assert!((paid_to_one / paid.iter().sum::<f64>() - share).abs() < 0.001, "{paid:?}");
    }
    let height = small[0].lines().iter().filter(|line| line.starts_with("block ")).count() as u64;
    let roots = Vec::from_iter(small.iter_mut().map(|node| node.root_at(height)));
    assert!(roots.iter().all(|root| *root == roots[0]), "{roots:?}");
}

#[test]
fn a_small_node_opens_its_own_folder_and_one_of_0_13_0() {
    let home = Home::new();
    let revision = "5".parse().expect("a revision");
    let genesis = Genesis::dev(DevOptions::default()).with_runtime(Runtime::FIRST).with_revision(revision);
    fs::create_dir(home.0.path().join("old")).expect("a folder");
    RocksStore::open(&home.0.path().join("old/db"), &genesis, History::Archive).expect("a database");

    for name in ["new", "new", "old"] {
        SmallNode::start(&home, name, &["--authority", "0"]).wait_for("listening on ");
    }
}

#[test]
fn a_small_node_follows_a_network_of_taonet_to_the_same_state_root() {
    let home = Home::new();
    let network = home.up(&["--bare"]);
    let genesis = format!("{}/genesis.toml", text(&network, "dir"));
    let peer = nodes(&network)[0]["p2p"][0].as_str().expect("an address").to_owned();
    let follow = || SmallNode::start(&home, "small", &["--genesis", &genesis, &peer]);
    let transfer =
        || home.json(&["--json", "wallet", "transfer", "-k", "//Bob", "--to", "//Eve", "--amount", "1"]);
    let agrees = |small: &mut SmallNode| {
        let node = &nodes(&home.json(&["--json", "status"]))[0];
        assert_eq!(small.root_at(number(node, "height")), text(node, "state_root"));
    };

    // It fetches the blocks that it has missed, with an epoch among them, and then keeps up.
    home.json(&["--json", "dev", "mine", "30"]);
    let mut small = follow();
    agrees(&mut small);
    transfer();
    agrees(&mut small);

    // After a kill it goes on from its database.
    drop(small);
    transfer();
    let mut small = follow();
    agrees(&mut small);
    assert!(!small.lines().iter().any(|line| line.starts_with("block 1 ")), "it began again");
}
