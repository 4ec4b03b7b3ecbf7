//! Deleting a named network can be undone.

use super::{deleting::UP, words};
use crate::support::home::{Home, run, said, text};
use std::{
    fs,
    path::Path,
    process::{Command, Output},
};

/// Runs the command that a deletion has printed, and returns whether it has succeeded.
fn undo(deletion: &Output) -> bool {
    let printed = String::from_utf8_lossy(&deletion.stderr);
    let line = printed.lines().find(|line| line.contains(" mv "));
    let line = line.unwrap_or_else(|| panic!("no way back in: {printed}"));
    Command::new("sh").args(["-c", line]).status().expect("sh runs").success()
}

fn lab_with_a_checkpoint() -> Home {
    let home = Home(tempfile::Builder::new().prefix("Ann's home ").tempdir().expect("a folder"));
    for line in [&format!("{UP} --name lab"), "dev fund //Zed 7", "dev checkpoint seven", "dev fund //Zed 1"]
    {
        run(&home, line);
    }
    home
}

#[track_caller]
fn assert_lab_is_whole(home: &Home) {
    run(home, "up -d --name lab --no-sync");
    assert_eq!(run(home, "wallet balance //Zed")["balance"], 8_000_000_000_u64);
    run(home, "dev revert seven");
    assert_eq!(run(home, "wallet balance //Zed")["balance"], 7_000_000_000_u64);
}

#[test]
fn a_second_down_that_hits_a_named_network_can_be_undone() {
    let home = lab_with_a_checkpoint();
    run(&home, UP);
    assert!(run(&home, "down")["trash"].is_null(), "a network without a name is deleted for good");

    let deletion = home.taonet(&["down"]);
    assert_eq!(said(&home.taonet(&["ls", "--json"])), "[]");
    assert!(undo(&deletion));
    assert_lab_is_whole(&home);
}

#[test]
fn up_on_a_folder_without_its_record_can_be_undone() {
    let home = lab_with_a_checkpoint();
    run(&home, "down --keep");
    let record = home.0.path().join("lab/network.json");
    let backup = home.0.path().join("backup.json");
    fs::rename(&record, &backup).expect("moved");

    let replacement = home.taonet(&words(&format!("{UP} --name lab")));
    assert_eq!(run(&home, "wallet balance //Zed")["balance"], 0);

    run(&home, "down lab");
    assert!(undo(&replacement));
    fs::rename(backup, record).expect("moved back");
    assert_lab_is_whole(&home);
}

#[test]
fn a_script_that_deletes_one_name_again_and_again_pushes_out_only_its_own() {
    let home = Home::new();
    let trashed = ["precious", "ci", "ci", "ci", "ci"].map(|name| {
        run(&home, &format!("{UP} --name {name}"));
        text(&run(&home, "down"), "trash").to_owned()
    });
    assert_eq!(trashed.map(|dir| Path::new(&dir).exists()), [true, false, true, true, true]);
}

#[test]
fn the_way_back_fails_while_another_network_has_the_name() {
    let home = lab_with_a_checkpoint();
    let deletion = home.taonet(&["down", "lab"]);
    run(&home, &format!("{UP} --name lab"));
    assert!(!undo(&deletion));

    run(&home, "down lab");
    assert!(said(&home.taonet(&["status", "--network", "lab"])).contains("networks.trash/lab.2"));
    assert!(undo(&deletion));
    assert_lab_is_whole(&home);
}
