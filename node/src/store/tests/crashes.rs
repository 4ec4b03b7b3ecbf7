//! Killed processes, power failures and full disks, with a real database.

use super::*;
use std::{
    env,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};

/// Tells a child process of this test to write to this directory until it is killed.
const WRITER: &str = "TAONET_TEST_WRITER";
const TEST: &str = "store::tests::crashes::a_process_killed_at_any_moment_leaves_whole_blocks";

/// A chain in memory that equals the store's chain at a height.
fn grown(height: u64) -> Fixture {
    let mut fixture = Fixture::new();
    while fixture.chain.head.height < height {
        let transfer = fixture.transfer();
        fixture.chain.produce(vec![transfer]);
    }
    fixture
}

fn open(dir: &Path) -> RocksStore {
    RocksStore::open(dir, &genesis("store-test"), History::Archive).expect("a whole store")
}

#[test]
fn a_process_killed_at_any_moment_leaves_whole_blocks() {
    if let Some(dir) = env::var_os(WRITER) {
        commit_until_killed(Path::new(&dir));
    }
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path().join("db");
    // The number of blocks before each kill.
    for blocks in [1, 4, 2, 9, 1, 30, 6, 3] {
        let written = kill_after(blocks, folder.path());
        let store = open(&dir);
        let (head, log) = (store.head(), store.log());
        assert!(head.height >= written, "block {written} was written, the store is at {}", head.height);
        assert_eq!(Tree::of(&store).root(), head.state_root);
        grown(head.height).assert_same(&store);
        let whole = [LogEntry::Start, LogEntry::Joined];
        assert!(log == whole || log == whole[..1] && head.height > written, "{log:?} at {}", head.height);
    }
}

/// Starts a writer, kills it after some blocks, and returns the last height that it reported.
fn kill_after(blocks: usize, folder: &Path) -> u64 {
    let mut command = Command::new(env::current_exe().expect("this program"));
    command.args(["--exact", TEST, "--nocapture", "--quiet"]).env(WRITER, folder.join("db"));
    // The writer cannot clean up, so its files are in our folder, which is removed.
    command.env("TMPDIR", folder).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut writer = Killed(command.spawn().expect("it starts"));
    let lines = BufReader::new(writer.0.stdout.take().expect("piped")).lines();
    let heights = lines.filter_map(|line| line.expect("readable").strip_prefix("block ")?.parse().ok());
    heights.take(blocks).last().expect("it writes")
}

/// A process that is killed when this value is dropped.
struct Killed(Child);

impl Drop for Killed {
    fn drop(&mut self) {
        self.0.kill().expect("it runs");
        self.0.wait().expect("it is dead");
    }
}

/// Commits blocks and prints their heights.
fn commit_until_killed(dir: &Path) -> ! {
    let mut store = open(dir);
    let mut fixture = grown(store.head().height);
    loop {
        let height = fixture.commit(&mut store, &[LogEntry::Start]).block.header.height;
        store.append(&LogEntry::Joined);
        if height.is_multiple_of(3) {
            store.sync();
        }
        println!("\nblock {height}");
    }
}

#[test]
fn a_torn_end_of_the_log_loses_its_end_and_nothing_else() {
    let mut fixture = Fixture::new();
    let mut store = fixture.open();
    for _ in 0..6 {
        fixture.commit(&mut store, &[LogEntry::Start]);
        store.append(&LogEntry::Joined);
    }
    let length = wal(&fixture.database()).metadata().expect("it is there").len();
    let mut last = 6;
    for cut in [0, 1, 30, 200, length / 6, length / 3, length / 2, length - 1, length] {
        let torn = tempfile::tempdir().expect("a folder");
        copy(&fixture.database(), torn.path());
        wal(torn.path()).set_len(length - cut).expect("cut");
        let store = open(torn.path());
        let height = store.head().height;
        assert!(height <= last, "less of the log is left");
        grown(height).assert_same(&store);
        assert!([LogEntry::Start, LogEntry::Joined].starts_with(&store.log()), "{:?}", store.log());
        last = height;
    }
    assert_eq!(last, 0, "all blocks were in the log");
}

/// The newest log of RocksDB.
fn wal(dir: &Path) -> fs::File {
    let files = fs::read_dir(dir).expect("files").map(|entry| entry.expect("a file").path());
    let log = files.filter(|path| path.extension().is_some_and(|extension| extension == "log")).max();
    fs::OpenOptions::new().write(true).open(log.expect("a log")).expect("it opens")
}

#[test]
fn a_full_disk_is_noticed_before_anything_is_committed() {
    let mut fixture = Fixture::new();
    let mut store = fixture.open();
    fixture.commit(&mut store, &[LogEntry::Start]);
    let error = store.keep_free(u64::MAX).expect_err("no disk is that large");
    assert!(matches!(error, StoreError::NoSpace { needed_mib: u64::MAX, .. }), "{error}");
    assert_eq!(error.exit_code(), 74);
    assert!(error.remedy().contains("free some disk space"), "{}", error.remedy());

    let before = fixture.chain.clone();
    let commit = panic::AssertUnwindSafe(|| fixture.commit(&mut store, &[]));
    let unwound = panic::catch_unwind(commit).expect_err("refused");
    assert_eq!(unwound.downcast_ref(), Some(&error));
    drop(store);

    fixture.chain = before;
    let mut store = fixture.open();
    fixture.assert_same(&store);
    assert_eq!(store.log(), [LogEntry::Start], "the log is intact");
    fixture.commit(&mut store, &[]);
    fixture.assert_same(&store);
}
