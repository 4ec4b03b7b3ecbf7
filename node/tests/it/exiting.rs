//! A program that embeds a node can exit at any moment, without an abort and without damage to its database.
//!
//! Each test runs itself again as a child process, which plays that program.

use crate::Fixture;
use std::{
    env,
    path::Path,
    process::{self, Command},
    sync::mpsc,
    thread,
};
use taonet_node::{NodeConfig, spawn, store::RocksStore};
use tokio::runtime::Runtime;

/// In a child process, this variable lists the folders of its nodes.
const FOLDERS_VARIABLE: &str = "TAONET_TEST_NODE_FOLDERS";

/// An exit takes about a millisecond, so several nodes and several runs are needed to meet it with a call of RocksDB.
const NODES: usize = 4;
const RUNS: usize = 20;

/// In the test's own process, runs the test [`RUNS`] times as a child. In a child, runs `program`.
fn assert_exits_cleanly(program: fn(Vec<NodeConfig>)) {
    if let Some(folders) = env::var_os(FOLDERS_VARIABLE) {
        let configs = env::split_paths(&folders).map(|folder| load(&folder));
        return program(configs.collect());
    }

    let fixtures: Vec<Fixture> = (0..NODES).map(|_| Fixture::new("exiting")).collect();
    let folders = env::join_paths(fixtures.iter().map(|fixture| fixture.folder.path())).expect("plain paths");
    let this_thread = thread::current();
    let test_name = this_thread.name().expect("a test's thread has its name");

    // Every run opens the databases that the run before has left.
    for run in 1..=RUNS {
        let output = Command::new(env::current_exe().expect("the test program"))
            .args(["--exact", test_name, "--nocapture"])
            .env(FOLDERS_VARIABLE, &folders)
            .output()
            .expect("the child runs");

        let stdout = String::from_utf8_lossy(&output.stdout);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "run {run} ended with {}\n{stdout}{stderr}", output.status);
        assert!(stdout.contains("running 1 test"), "the child has not found the test:\n{stdout}");
        assert_eq!(stderr, "", "run {run}");
    }
}

fn load(folder: &Path) -> NodeConfig {
    NodeConfig::load(folder).expect("a node's folder")
}

/// Dropping a handle only asks its node to stop, so the databases are closed while `main` returns.
#[test]
fn a_program_can_return_without_stopping_its_nodes() {
    assert_exits_cleanly(|configs| {
        let runtime = Runtime::new().expect("a runtime");
        let mut nodes = Vec::new();

        for config in configs {
            nodes.push(runtime.block_on(spawn(config)).expect("a running node"));
        }
    });
}

#[test]
fn a_program_can_exit_while_other_threads_open_and_close_databases() {
    assert_exits_cleanly(|configs| {
        for config in configs {
            let (opened, first_opened) = mpsc::channel();

            thread::spawn(move || {
                loop {
                    let store = RocksStore::open(&config.database(), &config.genesis, config.history());
                    drop(store.expect("the database opens"));

                    // Nobody listens after the first time.
                    let _ = opened.send(());
                }
            });
            first_opened.recv().expect("the database has opened");
        }

        process::exit(0);
    });
}

/// The first database of a process makes RocksDB create static objects, which are destroyed before any exit handler
/// that was registered until then.
#[test]
fn a_program_can_return_while_its_first_database_is_being_opened() {
    assert_exits_cleanly(|configs| {
        let config = configs.into_iter().next().expect("a node");
        let current = config.database().join("CURRENT");
        let modified = || current.metadata().and_then(|metadata| metadata.modified()).ok();
        let before = modified();

        thread::spawn(move || {
            let _store = RocksStore::open(&config.database(), &config.genesis, config.history());
            thread::park();
        });

        // RocksDB replaces this file in the middle of an open.
        while modified() == before {
            thread::yield_now();
        }
    });
}
