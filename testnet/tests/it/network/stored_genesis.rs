//! The hash of a genesis covers the spelling of its values, so no note advises an edit once a chain has begun.

use crate::support::home::{Home, run, said, text};
use std::{fs, path::Path};
use taonet_chain::Genesis;

/// Runs a command that must succeed, and returns what it has printed.
fn talk(home: &Home, words: &[&str]) -> String {
    let output = home.taonet(words);
    assert!(output.status.success(), "{words:?}: {}", said(&output));
    said(&output)
}

#[test]
fn a_network_file_gets_notes_only_for_a_new_network() {
    const ADVICE: &str = "set `activity_cutoff_factor";
    let home = Home::new();
    let file = home.0.path().join("n.toml").display().to_string();
    let subnet = "[[subnet]]\nname = 's'\ntempo = 360\nparams = { activity_cutoff = 3600 }";
    fs::write(&file, format!("network.authorities = 1\n{subnet}")).expect("written");

    let up = ["up", "-d", "--no-sync", "--blocks", "instant", "--name", "a", "--setup", &file];
    assert!(talk(&home, &up).contains(ADVICE));
    for words in [&up[..], &up[..7]] {
        run(&home, "down --keep a");
        let said = talk(&home, words);
        assert!(!said.contains(ADVICE), "{said}");
    }
}

#[test]
fn a_node_says_how_it_reads_its_genesis_once_and_advises_no_edit() {
    let home = Home::new();
    let network = home.up(&["--name", "a", "--bare"]);
    run(&home, "down --keep a");

    // Begin a new chain from a genesis as the releases up to 0.10.0 wrote it.
    let genesis = home.0.path().join("a/genesis.toml");
    let mut values = Genesis::from_toml(&fs::read_to_string(&genesis).expect("a genesis")).expect("valid");
    values.subnets[0].params.insert("kappa".to_owned(), "60".to_owned().into());
    fs::write(&genesis, values.to_toml()).expect("written");
    let node = Path::new(text(&network["nodes"][0], "dir"));
    fs::remove_dir_all(node.join("db")).expect("removed");
    fs::remove_file(node.join("last-signed")).expect("removed");
    fs::write(node.join("never-signed"), "").expect("written");

    let mut all = String::new();
    for _ in 0..2 {
        all += &talk(&home, &["up", "-d", "--no-sync", "--name", "a"]);
        run(&home, "down --keep a");
    }
    let log = fs::read_to_string(text(&network["nodes"][0], "log")).expect("a log");
    assert_eq!(log.matches("kappa = \"60\" is read as raw").count(), 1, "{log}");

    all += &log;
    assert!(!all.contains("60 raw"), "{all}");
}
