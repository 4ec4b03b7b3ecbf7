//! A node keeps the chains that it drops, because one of them may be the only copy.

use super::OPTIONS;
use crate::{
    sharing::joining::{Background, free_address, level, run, status},
    support::home::{Home, number, until},
};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use taonet_node::store::Saved;

/// A node that has joined, on a computer of its own.
struct Guest {
    node: Background,
    rpc: String,
    dir: PathBuf,
}

impl Guest {
    fn join(home: &Home, address: &str) -> Guest {
        let node = Background::start(home, &["start", "--join", address]);
        Guest { rpc: node.after("RPC"), dir: node.after("Folder").into(), node }
    }
}

/// The heights of the chains that the node in `dir` has kept, lowest first.
fn kept_heights(dir: &Path) -> Vec<u64> {
    let entries = fs::read_dir(dir).expect("a folder").flatten();
    let chains = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("db.outdated"));
    let mut heights: Vec<u64> =
        chains.map(|chain| Saved::height_of(&chain.path()).expect("a chain")).collect();
    heights.sort_unstable();
    heights
}

fn mine(home: &Home, blocks: u64) -> u64 {
    number(&run(home, &format!("dev mine {blocks}")), "height")
}

/// What the manual says to do with a kept chain.
fn put_back(chain: &Path, node: &Path) {
    fs::rename(node.join("db"), node.join("db-old")).expect("renamed");
    assert!(
        Command::new("cp").arg("-R").arg(chain).arg(node.join("db")).status().expect("cp runs").success()
    );
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_guest_keeps_its_chain_after_a_revert_and_the_network_can_go_on_from_it() {
    let (owner, theirs, address) = (Home::new(), Home::new(), free_address(111));
    run(&owner, &format!("up -d --name a {} --listen {address}", OPTIONS.replace("--nodes 1", "--nodes 2")));
    let guest = Guest::join(&theirs, &address);
    run(&owner, "dev checkpoint early");
    run(&owner, "dev fund //Zed 7");
    let height = mine(&owner, 30);
    level(&owner, &guest.rpc);

    // After two starts, the guest's write-ahead log is empty.
    drop(guest);
    run(&owner, "down --keep");
    let guest = Guest::join(&theirs, &address);
    until("the guest runs", || status(&guest.rpc)["height"] == height);
    drop(guest);
    run(&owner, "up -d --name a");
    run(&owner, "dev revert early");
    let guest = Guest::join(&theirs, &address);
    level(&owner, &guest.rpc);
    assert_eq!(kept_heights(&guest.dir), [height]);
    let chain = guest.dir.join("db.outdated");
    assert!(guest.node.said().contains(&format!("is kept in {}", chain.display())));

    let guests_dir = guest.dir.clone();
    drop(guest);
    run(&owner, "down --keep");
    for node in [owner.0.path().join("a/n0"), owner.0.path().join("a/n1"), guests_dir] {
        put_back(&chain, &node);
    }
    run(&owner, "up -d --name a");
    let guest = Guest::join(&theirs, &address);
    run(&owner, "net recover");
    run(&owner, "dev blocks instant");
    run(&owner, "wallet transfer -k //Alice --to //Zed --amount 1");
    assert_eq!(run(&owner, "wallet balance //Zed")["balance"], 8_000_000_000_u64);
    level(&owner, &guest.rpc);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_short_chains_do_not_push_out_a_long_one() {
    let (owner, theirs, address) = (Home::new(), Home::new(), free_address(112));
    run(&owner, &format!("up -d {OPTIONS} --listen {address}"));
    let guest = Guest::join(&theirs, &address);
    run(&owner, "dev checkpoint early");

    let mut heights = Vec::new();
    for blocks in [40, 2, 6, 3, 5, 4, 1] {
        heights.push(mine(&owner, blocks));
        level(&owner, &guest.rpc);
        run(&owner, "dev revert early");
        level(&owner, &guest.rpc);
    }
    assert_eq!(kept_heights(&guest.dir), [6, 5, 4, 2, 0].map(|index| heights[index]));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_guest_keeps_the_chain_of_each_earlier_start() {
    let (owner, theirs, address) = (Home::new(), Home::new(), free_address(113));
    let state = owner.0.path().join("state").display().to_string();
    run(&owner, &format!("up -d {OPTIONS} --listen {address}"));
    run(&owner, &format!("save {state}"));
    let guest = Guest::join(&theirs, &address);

    let mut heights = Vec::new();
    for blocks in [20, 1] {
        heights.insert(0, mine(&owner, blocks));
        level(&owner, &guest.rpc);
        run(&owner, "down");
        run(&owner, &format!("up -d --no-sync --state {state} --listen {address}"));
        level(&owner, &guest.rpc);
    }
    assert_eq!(kept_heights(&guest.dir), heights);
}

#[test]
fn a_start_afresh_that_was_interrupted_does_not_replace_the_kept_chain() {
    let (owner, theirs, address) = (Home::new(), Home::new(), free_address(114));
    let state = owner.0.path().join("state").display().to_string();
    run(&owner, &format!("up -d {OPTIONS} --listen {address}"));
    run(&owner, &format!("save {state}"));
    let guest = Guest::join(&theirs, &address);
    let height = mine(&owner, 20);
    level(&owner, &guest.rpc);

    // This is the folder after a crash between the rename and the note of the new start.
    let dir = guest.dir.clone();
    drop(guest);
    fs::remove_file(dir.join("has-blocks")).expect("removed");
    fs::rename(dir.join("db"), dir.join("db.outdated")).expect("renamed");
    run(&owner, "down");
    run(&owner, &format!("up -d --no-sync --state {state} --listen {address}"));

    let guest = Guest::join(&theirs, &address);
    level(&owner, &guest.rpc);
    assert_eq!(kept_heights(&dir), [height]);
}
