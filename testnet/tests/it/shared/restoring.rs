//! The owner of a shared network puts an older copy of its folder back.

use super::{Background, free_address, level, run};
use crate::home::{Home, until};
use std::{fs, path::Path, process::Command};

#[test]
fn the_owner_is_told_of_a_guest_on_another_history_and_the_advice_works() {
    let owner = Home::new();
    let address = free_address(93);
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
    let notes = || run(&owner, "status")["notes"].to_string();
    until("the guest is noted", || notes() != "[]");
    let note = notes();
    assert!(
        note.contains("guest is on another history") && note.contains("move its folder db aside"),
        "{note}"
    );

    let database = Path::new(&guest.after("Folder")).join("db");
    drop(guest);
    fs::rename(&database, database.with_file_name("db-aside")).expect("moved");
    let _guest = Background::start(&home, &["start", "--join", &address]);
    level(&owner, &rpc);
    assert_eq!(notes(), "[]");
}
