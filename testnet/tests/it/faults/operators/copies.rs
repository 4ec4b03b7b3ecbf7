//! What `net add` and `save` take from the node whose database they copy.

use super::network;
use crate::{
    faults::accidents::{ends, spawn},
    support::home::{Home, run},
};
use std::{fs, os::unix::fs::FileExt};
use taonet_node::NodeConfig;

fn make_archive(home: &Home, node: &str) {
    let file = home.0.path().join(format!("a/{node}/node.toml"));
    let settings = fs::read_to_string(&file).expect("the settings");
    fs::write(file, settings.replace("archive = false", "archive = true")).expect("written");
    run(home, &format!("net restart {node}"));
}

fn archives(home: &Home, network: &str) -> [bool; 3] {
    ["n0", "n1", "n2"].map(|node| {
        NodeConfig::load(&home.0.path().join(network).join(node)).expect("a node").settings.storage.archive
    })
}

/// Overwrites some bytes in each large table that n0 has written at its restart. One would not be enough: RocksDB
/// compacts them one after the other, and may be about to replace that table with a sound copy.
fn damage_n0(home: &Home) {
    let files = fs::read_dir(home.0.path().join("a/n0/db")).expect("a database").flatten();
    let tables = files.filter(|file| file.path().extension().is_some_and(|extension| extension == "sst"));

    for table in tables.filter_map(|table| fs::File::options().write(true).open(table.path()).ok()) {
        let size = table.metadata().expect("a file").len();
        if size > 20_000 {
            table.write_all_at(b"damaged!", size / 3).expect("written");
        }
    }
}

#[test]
fn each_node_keeps_its_own_archive_setting() {
    for (options, expected) in [("", [true, false, false]), (" --archive", [true; 3])] {
        let home = network(&format!("--blocks manual --nodes 2{options}"));
        make_archive(&home, "n0");
        run(&home, "net add");
        assert_eq!(archives(&home, "a"), expected);

        run(&home, "net kill n2");
        fs::remove_dir_all(home.0.path().join("a/n2")).expect("removed");
        run(&home, "net restart n2");
        assert_eq!(archives(&home, "a"), expected);

        for line in ["save file", "up -d --name b --no-sync --state file"] {
            ends(spawn(&home, line), 0, &[]);
        }
        assert_eq!(archives(&home, "b"), expected);
    }
}

#[test]
fn a_corrupt_database_is_named_and_not_copied() {
    let home = network("--blocks manual --nodes 1");
    run(&home, "dev mine 500");
    run(&home, "net restart n0");
    damage_n0(&home);

    for line in ["net add", "save file"] {
        ends(
            spawn(&home, line),
            1,
            &["the chain of n0", "a/n0/db is corrupt", "No other node has the chain"],
        );
    }
    assert!(!home.0.path().join("a/n1").exists());
}

#[test]
fn another_node_replaces_an_archive_that_cannot_be_copied() {
    let home = network("--blocks manual --nodes 2");
    run(&home, "dev mine 500");
    make_archive(&home, "n0");
    damage_n0(&home);

    ends(spawn(&home, "save file"), 0, &["saved from non-archive node n1", "a/n0/db is corrupt"]);
    ends(spawn(&home, "net add"), 1, &["`taonet net kill n0`", "a/n0/db aside"]);

    run(&home, "net kill n0");
    fs::rename(home.0.path().join("a/n0/db"), home.0.path().join("aside")).expect("moved");
    run(&home, "net restart n0");
    run(&home, "net add");
}
