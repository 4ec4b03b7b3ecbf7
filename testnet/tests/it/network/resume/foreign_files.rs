//! The home folder may hold the user's files, however much they resemble taonet's.

use super::{deleting::UP, words};
use crate::support::home::{Home, refused, run, said};
use std::{collections::BTreeMap, fs, path::PathBuf};
use taonet_simulator::sim::Random;

fn plant(home: &Home, file: &str, content: &str) -> PathBuf {
    let path = home.0.path().join(file);
    fs::create_dir_all(path.parent().expect("a folder")).expect("created");
    fs::write(&path, content).expect("written");
    path
}

#[test]
fn a_folder_that_resembles_a_half_created_network_is_left_alone() {
    for file in ["wallets/alice/hotkeys/default", "nodes/n0/node.toml", "commits/genesis.toml"] {
        let home = Home::new();
        let planted = plant(&home, file, "mine");
        let (name, _) = file.split_once('/').expect("a folder");

        assert!(!said(&home.taonet(&["ls"])).contains(name));
        refused(&home, "down", "no network");
        refused(&home, &format!("down {name}"), "no network");
        refused(&home, &format!("{UP} --name {name}"), "Choose another name");
        assert!(planted.exists());
    }
}

#[test]
fn the_folder_of_revealed_commits_is_no_leftover() {
    let home = Home::new();
    fs::create_dir(home.0.path().join("commits")).expect("a folder");
    assert!(!said(&home.taonet(&["ls"])).contains("commits"));
}

#[test]
fn a_network_without_its_record_is_found_whatever_files_it_has() {
    let home = Home::new();
    home.up(&["--name", "lab"]);
    run(&home, "net link m1 --cut");
    run(&home, "down --keep");
    fs::remove_file(home.0.path().join("lab/network.json")).expect("removed");

    assert!(said(&home.taonet(&["ls"])).contains("taonet down lab"));
    run(&home, "down lab");
    assert!(!home.0.path().join("lab").exists());
}

const FAILING_UP: &str = "up -d --nodes 1 --no-sync --sdk-port 0 --run m1=false";

#[test]
fn the_logs_of_a_failed_start_replace_none_of_the_users() {
    let home = Home::new();
    let planted = Vec::from_iter((0..25).map(|day| plant(&home, &format!("logs/day{day}/n0.log"), "mine")));

    refused(&home, &format!("{FAILING_UP} --name day7"), "its program exited");
    for file in planted {
        assert_eq!(fs::read_to_string(&file).ok().as_deref(), Some("mine"), "{}", file.display());
    }
}

const NAMES: [&str; 5] = ["lab", "wallets", "localnet", "quiet-falcon-7f3a12", "lab-27a19adc"];
const OTHER_FOLDERS: [&str; 7] =
    [".", "keys", "commits", "logs/lab", "saved.files", "networks.trash/lab.1", "networks.trash/wallets.2"];
const FILES: [&str; 12] = [
    "genesis.toml",
    "network.json",
    "names",
    "kept",
    "created.json",
    "supervisor.lock",
    "n0.log",
    "n0/key",
    "n0/node.toml",
    "n0/db.lock",
    "alice/hotkeys/default",
    "notes.txt",
];

fn pick<'a>(random: &mut Random, all: &[&'a str]) -> &'a str {
    all[random.below(all.len() as u64) as usize]
}

fn random_command(random: &mut Random) -> String {
    let name = pick(random, &NAMES);
    match random.below(12) {
        0..=3 => format!("{UP} --name {name}"),
        4 | 5 => format!("down {name}"),
        6 => format!("down --keep {name}"),
        7 => format!("{FAILING_UP} --name {name}"),
        8 | 9 => "down".to_owned(),
        _ => {
            pick(random, &[UP, "ls", "net add", "net remove n1", "kill n0", "wallet create kept"]).to_owned()
        }
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_random_commands_change_no_foreign_file() {
    for seed in 0..6 {
        let random = &mut Random::new(seed);
        let home = Home::new();

        let mut planted = BTreeMap::new();
        for folders in [&NAMES[..], &OTHER_FOLDERS, &OTHER_FOLDERS].repeat(3) {
            let file = format!("{}/{}", pick(random, folders), pick(random, &FILES));
            let content = random.below(u64::MAX).to_string();
            planted.insert(plant(&home, &file, &content), content);
        }

        let mut lines = Vec::new();
        for _ in 0..20 {
            let line = random_command(random);
            let printed = said(&home.taonet(&words(&line)));
            assert!(!printed.contains("panicked"), "{line}: {printed}");
            lines.push(line);

            for (file, content) in &planted {
                let now = fs::read_to_string(file).ok();
                assert_eq!(now.as_ref(), Some(content), "seed {seed}: {} after {lines:#?}", file.display());
            }
        }
    }
}
