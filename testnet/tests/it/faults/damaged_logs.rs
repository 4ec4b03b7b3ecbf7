//! `save` makes the checks that a node makes when it starts, so it never passes a shortened chain as whole.

use crate::support::home::{Home, number, refused, run};
use std::{fs, path::PathBuf};

/// A stopped network, and its height. `before_last_blocks` is a command that runs before the last three blocks.
fn stopped(nodes: u16, before_last_blocks: &str) -> (Home, u64) {
    let home = Home::new();
    home.up(&["--name", "a", "--bare", "--nodes", &nodes.to_string()]);
    run(&home, before_last_blocks);
    for _ in 0..3 {
        run(&home, "wallet transfer --to //Zed --amount 1");
    }

    let height = home.height();
    run(&home, "down --keep a");
    (home, height)
}

/// RocksDB's newest log.
fn log_of(home: &Home, node: &str) -> PathBuf {
    let files = fs::read_dir(home.0.path().join("a").join(node).join("db")).expect("a database");
    let files = files.map(|entry| entry.expect("an entry").path());
    files.filter(|file| file.extension().is_some_and(|ending| ending == "log")).max().expect("a log")
}

fn change_log(home: &Home, node: &str, change: fn(&mut Vec<u8>)) {
    let mut bytes = fs::read(log_of(home, node)).expect("a log");
    change(&mut bytes);
    fs::write(log_of(home, node), bytes).expect("written");
}

fn cut(log: &mut Vec<u8>) {
    log.truncate(log.len() / 2);
}

fn overwrite(log: &mut Vec<u8>) {
    let middle = log.len() / 2;
    log.splice(middle..middle + 300, [0x55; 300]);
}

fn save(home: &Home) -> String {
    format!("save {} --network a", home.0.path().join("saved").display())
}

#[test]
fn a_chain_that_has_lost_blocks_is_saved_only_after_its_recovery() {
    for (damage, says) in [(cut as fn(&mut Vec<u8>), "later blocks are lost"), (overwrite, "is damaged")] {
        let (home, height) = stopped(1, "status");
        change_log(&home, "n0", damage);
        refused(&home, &save(&home), says);
        refused(&home, &save(&home), "taonet up --name a");
        assert!(!home.0.path().join("saved").exists());

        run(&home, "up -d --name a --no-sync");
        run(&home, "down --keep a");
        assert!(number(&run(&home, &save(&home)), "height") < height);
    }
}

#[test]
fn a_database_that_its_node_would_refuse_is_not_saved() {
    let (home, height) = stopped(1, "status");
    assert_eq!(number(&run(&home, &save(&home)), "height"), height);

    let genesis = home.0.path().join("a/genesis.toml");
    let original = fs::read_to_string(&genesis).expect("a genesis");
    fs::write(&genesis, original.replacen("id = \"", "id = \"x", 1)).expect("written");
    refused(&home, &save(&home), "belongs to another network");
    fs::write(&genesis, original).expect("written");

    fs::remove_file(log_of(&home, "n0")).expect("removed");
    refused(&home, &save(&home), "its write-ahead log is missing");
}

#[test]
fn a_chain_is_saved_while_one_node_has_all_of_it() {
    let (home, height) = stopped(4, "net kill n3");
    change_log(&home, "n0", cut);
    change_log(&home, "n1", overwrite);
    assert_eq!(number(&run(&home, &save(&home)), "height"), height);

    // The database of n3 is intact, but behind.
    fs::remove_dir_all(home.0.path().join("a/n2/db")).expect("removed");
    refused(&home, &save(&home), "nothing was saved");
}

#[test]
fn the_blocks_that_a_revert_has_dropped_are_not_missed() {
    let home = Home::new();
    home.up(&["--name", "a", "--bare"]);
    run(&home, "dev checkpoint early");
    run(&home, "dev mine 9");
    run(&home, "dev revert early");

    let height = home.height();
    run(&home, "down --keep a");
    assert_eq!(number(&run(&home, &save(&home)), "height"), height);
}
