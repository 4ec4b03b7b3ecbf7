//! Folders of nodes are deleted, or replaced by older copies.

use super::{Background, free_address, ip, level, run, status};
use crate::support::home::{Home, until};
use std::{
    fs,
    ops::Range,
    path::{Path, PathBuf},
    process::Command,
};
use taonet_node::last_signed_in;

/// A shared network that was restored from a backup, and a guest that has ten later blocks.
struct Restored {
    owner: Home,
    address: String,
    guest: Background,
    home: Home,
    rpc: String,
}

fn restored(number: u8) -> Restored {
    let owner = Home::new();
    let address = free_address(number);
    let folder = owner.0.path().join("a");
    let backups = Home::new();
    let backup = backups.0.path().join(".a");
    owner.up(&["--name", "a", "--bare", "--listen", &address]);
    run(&owner, "down --keep a");
    assert!(Command::new("cp").arg("-Rp").args([&folder, &backup]).status().expect("cp runs").success());

    run(&owner, "up -d --name a --no-sync");
    let home = Home::new();
    let guest = Background::start(&home, &["start", "--join", &address]);
    let rpc = guest.after("RPC");
    run(&owner, "dev mine 10");
    level(&owner, &rpc);

    run(&owner, "down a");
    fs::rename(&backup, &folder).expect("restored");
    run(&owner, "up -d --name a --no-sync");
    run(&owner, "dev fund //Zed 1");
    Restored { owner, address, guest, home, rpc }
}

#[test]
fn a_guest_that_is_overtaken_keeps_its_history_aside_and_the_owner_is_told() {
    let Restored { owner, guest, rpc, .. } = &restored(94);

    run(owner, "dev mine 30");
    level(owner, rpc);
    assert!(Path::new(&guest.after("Folder")).join("db.outdated").exists());
    until("the owner is told", || {
        run(owner, "status")["notes"].to_string().contains("had a different history")
    });
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_owner_is_told_of_a_guest_on_another_history_and_the_advice_works() {
    let Restored { owner, address, guest, home, rpc } = restored(93);
    let notes = || run(&owner, "status")["notes"].to_string();
    until("the guest is noted", || notes() != "[]");
    let note = notes();
    assert!(
        note.contains("guest has a different history") && note.contains("move its db folder aside"),
        "{note}"
    );

    let database = Path::new(&guest.after("Folder")).join("db");
    drop(guest);
    fs::rename(&database, database.with_file_name("db-aside")).expect("moved");
    let _guest = Background::start(&home, &["start", "--join", &address]);
    level(&owner, &rpc);
    assert_eq!(notes(), "[]");
}

/// A network of plain hosts, each with a loopback address of its own.
struct Hosts {
    home: Home,
    ips: Vec<String>,
}

impl Hosts {
    fn new(numbers: Range<u8>) -> Hosts {
        let home = Home::new();
        fs::write(home.0.path().join("net.toml"), format!("network.authorities = {}", numbers.len()))
            .expect("written");
        Hosts { home, ips: numbers.map(ip).collect() }
    }

    fn start(&self, index: usize) -> Background {
        let file = self.home.0.path().join("net.toml").display().to_string();
        Background::start(
            &self.home,
            &["start", &format!("n{index}"), "--setup", &file, "--hosts", &self.ips.join(","), "--insecure"],
        )
    }

    fn height(&self, index: usize) -> Option<u64> {
        status(&format!("{}:9850", self.ips[index]))["height"].as_u64()
    }

    fn path(&self, name: &str) -> PathBuf {
        let entries = fs::read_dir(self.home.0.path()).expect("a folder").flatten();
        entries.map(|entry| entry.path().join(name)).find(|path| path.exists()).expect("it exists")
    }
}

#[test]
fn a_host_without_data_does_not_take_a_recovering_peer_for_a_new_one() {
    let hosts = Hosts::new(221..223);
    let nodes = [0, 1].map(|index| hosts.start(index));
    until("blocks come", || hosts.height(0) > Some(3));
    drop(nodes);

    for lost in ["n0/db", "n1"] {
        fs::remove_dir_all(hosts.path(lost)).expect("deleted");
    }
    let nodes = [0, 1].map(|index| hosts.start(index));
    for node in &nodes {
        node.after("too many authorities have lost their databases");
    }
    assert_eq!(hosts.height(0), Some(0));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_host_that_meets_another_history_stops_and_keeps_its_own() {
    let hosts = Hosts::new(223..227);
    let nodes = [0, 1, 2, 3].map(|index| hosts.start(index));
    until("blocks come", || hosts.height(3) > Some(1));
    drop(nodes);

    let old = last_signed_in(&hosts.path("n0")).map_or(0, |last| last.height);
    for lost in ["n0", "n1", "n2"] {
        fs::remove_dir_all(hosts.path(lost)).expect("deleted");
    }
    let nodes = [0, 1, 2].map(|index| hosts.start(index));
    until("the new chain is longer", || hosts.height(0) > Some(old + 5));

    let survivor = hosts.start(3);
    survivor.after("a different history");
    drop((nodes, survivor));

    let _alone = hosts.start(3);
    until("it still has its blocks", || hosts.height(3) > Some(1));
}
