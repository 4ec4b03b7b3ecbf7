//! The migration of databases, mostly of format 2. `stored_data.rs` compares the values of the migrated network.

use super::{FIRST, Stored};
use crate::support::home::{TAONET, number};
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{BufRead, BufReader},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};
use taonet_chain::{
    ledger::invariants,
    state::{MemoryState, StateRead},
};
use taonet_consensus::Store;
use taonet_node::{NodeConfig, store::RocksStore};

/// A plain `taonet node`, which is killed when this value is dropped.
struct Node(Child);

impl Node {
    fn start(dir: &Path) -> Node {
        let mut command = Command::new(TAONET);
        Node(
            command
                .args(["node", "--dir", "."])
                .current_dir(dir)
                .stderr(Stdio::piped())
                .spawn()
                .expect("started"),
        )
    }

    fn wait_until_it_serves(&mut self) {
        let mut lines = BufReader::new(self.0.stderr.as_mut().expect("a log")).lines().map_while(Result::ok);
        assert!(lines.any(|line| line.contains("serves clients")), "the node has ended");
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn contents(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let files = fs::read_dir(dir).expect("a folder").flatten();
    files.map(|file| (file.file_name().into(), fs::read(file.path()).expect("a file"))).collect()
}

fn open(dir: &Path) -> Result<RocksStore, taonet_node::Error> {
    let config = NodeConfig::load(dir).expect("the node's files");
    RocksStore::open(&config.database(), &config.genesis, config.history())
}

#[test]
fn a_migration_that_is_killed_loses_nothing() {
    let stored = Stored::of(FIRST).with_free_ports();
    let dir = stored.network.join("n0");
    let (old, mut interrupted) = (contents(&dir.join("db")), 0);
    // Kill the node when it has written so many bytes. The last number is never reached.
    for bytes in [1, 50_000, 500_000, u64::MAX] {
        let _ = fs::remove_file(dir.join("db.new/CURRENT"));
        let mut node = Node::start(&dir);
        let written = || {
            let files = fs::read_dir(dir.join("db.new")).into_iter().flatten().flatten();
            let size: u64 = files.filter_map(|file| Some(file.metadata().ok()?.len())).sum();
            if dir.join("db.new/CURRENT").exists() { size } else { 0 }
        };
        let started = std::time::Instant::now();
        while written() < bytes && !dir.join("db.format-2").exists() {
            assert!(started.elapsed().as_secs() < 180, "the migration does not advance");
            assert!(node.0.try_wait().expect("a process").is_none(), "the node has ended");
            std::thread::yield_now();
        }
        drop(node);
        if !dir.join("db.format-2").exists() {
            assert!(contents(&dir.join("db")) == old, "the old database was changed");
            interrupted += 1;
        }
    }
    assert!(interrupted > 0);
    let mut node = Node::start(&dir);
    node.wait_until_it_serves();
    assert!(contents(&dir.join("db.format-2")) == old, "the old database was changed");
    assert_eq!(
        number(&stored.run(&format!("query status --rpc {}", stored.rpc(0))), "height"),
        stored.height()
    );
    drop(node);
    let whole = Stored::of(FIRST);
    assert_eq!(
        open(&dir).expect("it opens").head(),
        open(&whole.network.join("n0")).expect("it opens").head()
    );
}

#[test]
#[cfg(target_os = "linux")]
fn a_database_is_migrated_where_folders_cannot_be_exchanged() {
    let stored = Stored::of(FIRST).with_free_ports();
    let dir = stored.network.join("n0");
    let old = contents(&dir.join("db"));
    let renameat2 = if cfg!(target_arch = "x86_64") { 316 } else { 276 };
    let mut command = crate::network::platforms::taonet_without(&[renameat2]);
    command.args(["node", "--dir", "."]).current_dir(&dir).stderr(Stdio::piped());
    Node(command.spawn().expect("started")).wait_until_it_serves();
    // Then the states in which a crash between the renames leaves the folders: before the last, and after the first.
    for is_replaced in [true, false] {
        assert!(contents(&dir.join("db.format-2")) == old, "the old database was changed");
        fs::rename(dir.join("db.format-2"), dir.join("db.replaced")).expect("renamed");
        if !is_replaced {
            fs::rename(dir.join("db"), dir.join("db.format-2")).expect("renamed");
        }
        assert!(open(&dir).expect("it opens").head().height >= stored.height());
    }
    assert!(contents(&dir.join("db.format-2")) == old && !dir.join("db.replaced").exists());
}

#[test]
fn a_node_that_was_behind_is_migrated_at_the_height_of_the_others() {
    for order in [["n0", "n1"], ["n1", "n0"]] {
        let stored = Stored::of(FIRST);
        let [first, second] = order.map(|node| open(&stored.network.join(node)).expect("it opens").head());
        assert_eq!((first.height, &first), (stored.height(), &second));
    }
    let alone = Stored::of(FIRST);
    fs::remove_dir_all(alone.network.join("n0")).expect("removed");
    assert!(open(&alone.network.join("n1")).expect("it opens").head().height < alone.height());
}

#[test]
fn nothing_is_migrated_while_an_old_node_runs() {
    let stored = Stored::of(FIRST);
    let running = File::open(stored.network.join("n0/db.lock")).expect("the lock file");
    running.lock().expect("locked");
    let error = open(&stored.network.join("n1")).err().expect("refused");
    assert!(error.remedy().contains("stop all nodes"), "{error}");
    assert!(!stored.network.join("n1/db.format-2").exists());
}

#[test]
fn every_earlier_state_is_consistent() {
    let stored = Stored::of(FIRST);
    let store = open(&stored.network.join("n0")).expect("it opens");
    let mut state = MemoryState::default();
    state.apply(&store.scan(&[]).map(|(key, value)| (key, Some(value))).collect());
    for height in (1..=stored.height()).rev() {
        state.apply(&store.undo(height).expect("an undo record"));
        assert_eq!(invariants::violations(&state), [], "before block {height}");
    }
}

#[test]
fn old_blocks_are_neither_explained_nor_proven_nor_sent_to_peers() {
    let stored = Stored::of(FIRST).with_free_ports();
    stored.run("net restart n0");
    for words in
        [&["explain", "epoch"][..], &["explain", "emission"], &["query", "proof", "balance", "//Alice"]]
    {
        let refused = stored.home.taonet(words);
        let talk = String::from_utf8_lossy(&refused.stderr);
        assert!(refused.status.code() == Some(1) && talk.contains("an earlier version"), "{words:?}: {talk}");
    }
    let height = stored.pay();
    stored.run("explain emission");
    stored.run("query proof balance //Alice");
    // A node without data joins through a snapshot.
    fs::remove_dir_all(stored.network.join("n1/db")).expect("removed");
    stored.run("net restart n1");
    let joined =
        |_| number(&stored.run(&format!("query status --rpc {}", stored.rpc(1))), "height") >= height;
    assert!((0..5_000).any(joined), "n1 has not joined");
    stored.agree_on(stored.pay());
}

/// Runs a command, and returns the nodes whose migrations it has announced.
fn announced(stored: &Stored, line: &str) -> Vec<String> {
    announced_by(stored, &Vec::from_iter(line.split(' ')))
}

fn announced_by(stored: &Stored, words: &[&str]) -> Vec<String> {
    let output = stored.home.taonet(words);
    let talk = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{words:?}: {talk}");

    let warnings = talk.lines().filter(|line| line.ends_with("will no longer be able to open it"));
    warnings.filter_map(|line| line.split(' ').nth(1)).map(str::to_owned).collect()
}

#[test]
fn a_migration_is_announced_once_by_the_command_that_causes_it() {
    let stored = Stored::named("0.6.0", "grown").with_free_ports();
    assert_eq!(announced(&stored, "-n grown --json --quiet net restart n1"), ["n1"]);
    assert!(announced(&stored, "net restart n1").is_empty());

    let setup = super::folder("0.6.0").join("network.toml");
    stored.run("down --keep grown");
    assert_eq!(
        announced_by(&stored, &["up", "-d", "--name", "grown", "--setup", &setup.to_string_lossy()]),
        ["n0"]
    );
    stored.run("down grown");

    // A state file stays as it is, so there is nothing to warn of.
    let file = stored.home.0.path().join("grown.taonet");
    assert!(announced(&stored, &format!("up -d --bare --sdk-port 0 --state {}", file.display())).is_empty());

    assert_eq!(announced(&Stored::of(FIRST).with_free_ports(), "net restart n0"), ["n0"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_start_leaves_the_database_as_it_was() {
    for release in [FIRST, "0.6.0"] {
        let stored = Stored::of(release).with_free_ports();
        let dir = stored.network.join("n0");
        let old = contents(&dir.join("db"));
        let config = || {
            let mut config = NodeConfig::load(&dir).expect("the node's files");
            // A port that this process has just closed stays open while another test starts a program.
            config.settings.rpc.address.set_port(0);
            config
        };
        let refused = async |config: NodeConfig, says: &str| {
            let error = taonet_node::node::spawn(config).await.err().expect("refused");
            assert!(error.to_string().contains(says), "{release}: {error}");
            assert!(contents(&dir.join("db")) == old, "{release}: the database was changed before: {error}");
            assert!(
                !dir.join("db.progress").exists(),
                "{release}: a migration was announced before: {error}"
            );
        };

        let mut full = config();
        full.settings.storage.free_mib = u64::MAX;
        refused(full, "MiB free").await;

        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("bound").port();
        let mut taken = config();
        taken.settings.p2p.listen = vec![format!("/ip4/127.0.0.1/tcp/{port}")];
        refused(taken, &port.to_string()).await;

        fs::write(dir.join("last-signed"), "nonsense").expect("written");
        refused(config(), "last-signed").await;
    }
}
