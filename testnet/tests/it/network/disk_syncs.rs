//! Which networks wait for the disk. A library in each process notes the file of every `fsync` and `fdatasync`.

use crate::support::home::{Home, TAONET, interrupt};
use std::{
    fs,
    io::{BufRead, BufReader},
    path::PathBuf,
    process::{Command, Stdio},
};
use tempfile::TempDir;

const LIBRARY: &str = r#"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int file) {
    char link[32], path[4096];
    sprintf(link, "/proc/self/fd/%d", file);
    int length = readlink(link, path, sizeof path - 1), notes = open(getenv("SYNCED"), O_WRONLY | O_APPEND);
    if (length < 0) abort();
    path[length] = '\n';
    if (write(notes, path, length + 1) < 0) abort();
    close(notes);
    return syscall(SYS_fsync, file);
}

int fdatasync(int file) { return fsync(file); }
"#;

const UP: &str = "up --name a --bare --nodes 1 --blocks instant";

struct Watched {
    home: Home,
    folder: TempDir,
}

impl Watched {
    fn new() -> Watched {
        let folder = TempDir::new().expect("a folder");
        fs::write(folder.path().join("note.c"), LIBRARY).expect("written");
        let words = ["-shared", "-fPIC", "-o", "note.so", "note.c"];
        assert!(Command::new("cc").args(words).current_dir(&folder).status().expect("cc runs").success());
        Watched { home: Home::new(), folder }
    }

    /// Prepares a command, and forgets the syncs so far.
    fn command(&self, line: &str) -> Command {
        let (mut command, notes) = (Command::new(TAONET), self.folder.path().join("synced"));
        fs::write(&notes, "").expect("written");
        command.arg("--json").args(line.split(' ')).current_dir(&self.folder).stdin(Stdio::null());
        command.env("TAONET_HOME", self.home.0.path());
        command.env("LD_PRELOAD", self.folder.path().join("note.so")).env("SYNCED", notes);
        command
    }

    fn synced(&self) -> Vec<PathBuf> {
        fs::read_to_string(self.folder.path().join("synced"))
            .expect("notes")
            .lines()
            .map(Into::into)
            .collect()
    }

    /// Runs a command, and returns what any process has synced meanwhile.
    fn run(&self, line: &str) -> Vec<PathBuf> {
        let output = self.command(line).output().expect("taonet runs");
        assert!(output.status.success(), "taonet {line}: {output:?}");
        self.synced()
    }

    fn syncs_blocks(&self) -> bool {
        has_log(&self.run("dev fund //Zed 1"))
    }
}

/// Whether RocksDB's log, which has the latest blocks and votes, is among the files.
fn has_log(files: &[PathBuf]) -> bool {
    files.iter().any(|file| file.extension().is_some_and(|extension| extension == "log"))
}

#[track_caller]
fn assert_whole_network(synced: &[PathBuf]) {
    for name in ["a", "a/genesis.toml", "a/network.json", "a/n0", "a/n0/key", "a/n0/db"] {
        assert!(synced.iter().any(|file| file.ends_with(name)), "{name} is not in {synced:?}");
    }
    assert!(has_log(synced), "{synced:?}");
}

#[test]
fn a_network_syncs_its_blocks_and_writes_its_options_once() {
    let net = Watched::new();
    let synced = net.run(&format!("{UP} -d"));
    assert_eq!(synced.iter().filter(|file| file.to_string_lossy().contains("/OPTIONS-")).count(), 1);
    assert!(net.syncs_blocks());
    net.run("up -d --name a --no-sync");
    net.run("restart n0");
    assert!(net.syncs_blocks(), "a running network stays as it is");
}

#[test]
fn a_start_without_syncs_has_only_those_that_rocksdb_cannot_do_without() {
    let net = Watched::new();
    let synced = net.run(&format!("{UP} -d --no-sync"));
    assert!(synced.iter().all(|file| file.to_string_lossy().contains("/n0/db")), "{synced:?}");
    // RocksDB makes the file `IDENTITY` under this name.
    assert!(!synced.iter().any(|file| file.ends_with("000000.dbtmp")), "{synced:?}");

    // So nothing syncs that file, and a power failure may empty it.
    net.run("down --keep");
    fs::write(net.home.0.path().join("a/n0/db/IDENTITY"), "").expect("written");
    net.run("up -d --name a");
    assert!(net.syncs_blocks());
}

#[test]
fn what_is_saved_or_kept_is_synced_and_starts_a_network_that_syncs() {
    let net = Watched::new();
    net.run(&format!("{UP} -d --no-sync"));
    assert!(!net.syncs_blocks());
    net.run("restart n0");
    assert!(!net.syncs_blocks());
    let (saved, folder) = (net.run("save state"), net.folder.path().canonicalize().expect("a path"));
    assert!(saved.contains(&folder) && saved.iter().any(|file| file.parent() == Some(&folder)), "{saved:?}");
    assert_whole_network(&net.run("down --keep"));
    for (line, syncs) in [("--name a", true), ("--state state", true), ("--state state --no-sync", false)] {
        net.run(&format!("up -d {line}"));
        assert_eq!(net.syncs_blocks(), syncs, "{line}");
        assert_eq!(net.home.json(&["--json", "wallet", "balance", "//Zed"])["balance"], 3_000_000_000u64);
        net.run("down");
    }
}

#[test]
fn a_named_network_is_synced_after_ctrl_c_or_when_it_is_resumed_after_a_kill() {
    let net = Watched::new();
    let mut up = net.command(&format!("{UP} --no-sync")).stdout(Stdio::piped()).spawn().expect("taonet runs");
    BufReader::new(up.stdout.as_mut().expect("a pipe")).read_line(&mut String::new()).expect("it is up");
    assert!(!net.syncs_blocks());
    interrupt(&up);
    assert!(up.wait().expect("it ends").success());
    assert_whole_network(&net.synced());
    net.run("up -d --name a --no-sync");
    assert!(!net.syncs_blocks());
    net.run("kill n0");
    assert_whole_network(&net.run("up -d --name a"));
    assert!(net.syncs_blocks());
}

#[test]
fn a_scenario_does_not_sync_its_blocks() {
    let net = Watched::new();
    let synced = net.run("scenario run buy-before-injection --on processes");
    assert!(!synced.is_empty() && !has_log(&synced), "{synced:?}");
}

#[test]
fn a_network_that_ends_with_its_command_syncs_nothing() {
    let net = Watched::new();
    let line = "up --bare --nodes 1 --blocks instant";
    let mut up = net.command(line).stdout(Stdio::piped()).spawn().expect("taonet runs");
    BufReader::new(up.stdout.as_mut().expect("a pipe")).read_line(&mut String::new()).expect("it is up");
    let syncs_blocks = net.syncs_blocks();
    interrupt(&up);
    assert!(up.wait().expect("it ends").success() && !syncs_blocks);
}

#[test]
fn a_checkpoint_is_synced_with_its_name_and_so_is_the_copy_of_an_added_node() {
    let net = Watched::new();
    net.run(&format!("{UP} -d"));
    let mut synced = net.run("dev checkpoint c");
    synced.extend(net.run("net add"));

    let made = ["n0/checkpoints/.c/about", "n0/checkpoints/.c", "n0/checkpoints", "n0"];
    for name in made.into_iter().chain(["n1/checkpoints/c/about", "n1/checkpoints/c", "n1/checkpoints"]) {
        assert!(synced.iter().any(|file| file.ends_with(name)), "{name} is not in {synced:?}");
    }
}

#[test]
fn a_demo_syncs_only_if_it_has_a_name() {
    for (name, syncs) in [("", false), (" --name a", true)] {
        let net = Watched::new();
        net.run(&format!("up -d --preset demo --bare --nodes 1 --blocks instant{name}"));
        assert_eq!(net.syncs_blocks(), syncs);
    }
}
