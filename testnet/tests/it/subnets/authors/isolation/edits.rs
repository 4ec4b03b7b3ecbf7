//! The user's edit wins over the copy, and a program's version is set aside.

use super::{MINER, RESUME, UP, User, read, set_aside};
use serde_json::{Value, json};
use std::{fs, os::unix::fs::MetadataExt};

const COPY: &str = "lab/m/workdir";

#[test]
fn an_edit_or_a_deletion_wins_and_the_programs_version_is_kept() {
    let user = User::new();
    user.shell("subnet", "touch edited deleted untouched");
    user.run(&format!("{UP} lab"));
    user.shell(
        user.stored(COPY),
        "for file in edited deleted untouched created; do printf its > $file; done",
    );

    user.shell("subnet", "printf mine | tee edited created; rm deleted");
    let aside = set_aside(&user.run("restart m"));
    assert_eq!(Vec::from_iter(aside.iter().map(read)), ["its"; 3]);
    assert_eq!(
        user.shell(user.stored(COPY), "test ! -e deleted; cat edited created untouched"),
        "minemineits"
    );

    assert!(set_aside(&user.run("restart m")).is_empty());
    assert!(user.run("down lab").contains("created, deleted, edited"));
}

#[test]
fn a_change_of_permissions_is_no_work_of_the_program() {
    let user = User::new();
    user.write("miner.sh", &format!("chmod +x version{MINER}"));
    user.run(&format!("{UP} lab"));
    user.write("version", "2");
    assert!(set_aside(&user.run("restart m")).is_empty());
    assert_eq!(user.read("lab/m/workdir/scores"), "12");
}

#[test]
fn what_a_program_saves_as_it_ends_does_not_undo_an_edit() {
    let user = User::new();
    let waits = MINER.replace("&& exec tail -f /dev/null", "; tail -f /dev/null & wait");
    user.write("miner.sh", &format!("trap 'printf last > version' TERM{waits}"));
    user.run(&format!("{UP} lab"));

    user.write("version", "2");
    let aside = set_aside(&user.run("restart m"));
    assert_eq!(user.read("lab/m/workdir/scores"), "12");
    assert_eq!(read(&aside[0]), "last");
}

#[test]
fn a_database_and_its_side_files_are_replaced_together() {
    let user = User::new();
    user.shell("subnet", "printf old | tee a.db b.db c.db b.db-wal");
    user.run(&format!("{UP} lab"));
    user.shell(user.stored(COPY), "printf its | tee a.db-wal a.db-shm a.db-journal b.db c.db-wal");

    user.shell("subnet", "printf mine | tee a.db b.db-wal");
    let aside = set_aside(&user.run("restart m"));
    let all = "grep '' *.db* | sort | xargs";
    assert_eq!(user.shell(user.stored(COPY), all), "a.db:mine b.db-wal:mine b.db:old c.db-wal:its c.db:old");
    assert_eq!(
        user.shell(aside[0].with_file_name(""), all),
        "a.db-journal:its a.db-shm:its a.db-wal:its a.db:old b.db-wal:old b.db:its"
    );
}

#[test]
fn files_and_folders_can_take_each_others_places() {
    let user = User::with_network();
    user.shell(user.stored(COPY), "printf its | tee data/old data/new scores");
    user.shell("subnet", "rm -r data; printf mine > data; mkdir scores; printf mine > scores/file");

    let aside = set_aside(&user.run("restart m"));
    assert_eq!(Vec::from_iter(aside.iter().map(read)), ["its"; 3]);
    assert_eq!(user.shell(user.stored(COPY), "cat data scores/file"), "minemine");
}

#[test]
#[cfg(target_os = "linux")]
fn names_need_not_be_utf8() {
    let user = User::new();
    let names = r"a=$(printf 'caf\350'); b=$(printf 'caf\351');";
    user.shell("subnet", &format!("{names} mkdir $a; printf 1 | tee $a/$a $a/$b $b; ln -s $b link"));
    user.run(&format!("{UP} lab"));
    assert_eq!(user.shell(user.stored(COPY), "cat caf*/* link"), "111");

    user.shell("subnet", &format!("{names} printf 22 | tee $a/$b $b; rm $a/$a"));
    assert!(set_aside(&user.run("restart m")).is_empty());
    assert_eq!(user.shell(user.stored(COPY), "cat caf*/* link"), "2222");
}

#[test]
fn an_interrupted_copy_leaves_no_half_file() {
    let user = User::with_network();
    user.write("model", &"x".repeat(4 << 20));

    // The system kills the command when it has written at most 1 MiB to a file.
    let taonet = format!("TAONET_HOME='{}' '{}'", user.stored("").display(), super::TAONET);
    user.shell("subnet", &format!("ulimit -c 0; ulimit -f 1024; ! {taonet} restart m"));
    assert!(!user.stored("lab/m/workdir/model").exists());

    assert!(set_aside(&user.run("restart m")).is_empty());
    assert_eq!(user.read("lab/m/workdir/model").len(), 4 << 20);
}

#[test]
fn a_stored_network_keeps_its_files_and_links() {
    let user = User::new();
    user.write_in_home(".cache/mine/state", "real");
    user.run(&format!("{UP} lab"));
    user.run("down --keep lab");

    // 0.11.0 has linked the whole cache, and has written its manifest in this form.
    user.shell(user.stored("lab/.isolation/home"), "rm -r .cache; ln -s ~/.cache .");
    let original = user.original("version").canonicalize().expect("a file");
    let about = fs::metadata(&original).expect("a file");
    let stamp =
        json!({ "bytes": 1, "seconds": about.mtime(), "nanos": about.mtime_nsec(), "mode": about.mode() });
    let copied = json!({ "original": { "file": stamp }, "copy": { "file": stamp } });
    let file = "lab/.isolation/workdir/manifest.json";
    let mut manifest: Value = serde_json::from_str(&user.read(file)).expect("JSON");
    manifest[&*original.to_string_lossy()] = copied;
    fs::write(user.stored(file), manifest.to_string()).expect("written");
    fs::write(user.stored("lab/m/workdir/version"), "its").expect("written");

    assert!(set_aside(&user.run(&format!("{RESUME} --share data"))).is_empty());
    assert_eq!([user.read("lab/m/workdir/scores"), user.read("lab/m/home/scores")], ["1its"; 2]);
    assert_eq!(user.read("lab/m/home/.cache/mine/state"), "real");
}

#[test]
fn reading_a_database_is_no_edit() {
    let user = User::new();
    user.shell("subnet", "printf old | tee a.db; printf mine > no-database-shm");
    user.run(&format!("{UP} lab"));
    user.shell(user.stored(COPY), "printf its | tee a.db-wal a.db-shm");

    user.shell("subnet", "touch a.db-wal; printf index > a.db-shm");
    assert!(set_aside(&user.run("restart m")).is_empty());
    assert_eq!(user.shell(user.stored(COPY), "cat a.db a.db-wal a.db-shm no-database-shm"), "olditsitsmine");
}
