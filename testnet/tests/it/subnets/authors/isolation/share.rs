//! Programs reach only the real files that the user shares, and never the real wallets.

use super::{MINER, NETWORK, RESUME, UP, User, read, set_aside};
use crate::support::home::said;
use serde_json::json;
use std::{fs, os::unix::fs::MetadataExt};

#[test]
fn a_program_of_run_changes_no_real_file() {
    let user = User::new();
    user.write("scores", "mine");
    user.write_in_home("scores", "mine");
    user.write("subnet.toml", &NETWORK.replace(", sdk = true, command = 'sh miner.sh'", ""));

    let mut up = user.command(&format!("{UP} lab --run"));
    let output = up.arg("m=sh miner.sh").output().expect("taonet runs");
    assert!(output.status.success(), "{}", said(&output));
    assert_eq!([user.read("lab/m/workdir/scores"), user.read("lab/m/home/scores")], ["mine1", "1"]);
    assert_eq!([read(user.original("scores")), read(user.home.path().join("scores"))], ["mine", "mine"]);
}

#[test]
fn a_search_for_dotenv_finds_only_a_shared_one() {
    let user = User::new();
    user.write_in_home(".env", "KEY=secret");
    user.write("../.env", "KEY=shared");
    let search = "(cd -P .; until [ -f .env ] || [ $PWD = / ]; do cd ..; done; cat .env) > found || exit";
    user.write("miner.sh", &format!("{search}{MINER}"));

    user.run(&format!("{UP} plain"));
    assert_eq!(user.read("plain/m/workdir/found"), "");

    user.run(&format!("{UP} shared --share ../.env"));
    assert_eq!(user.read("shared/m/workdir/found"), "KEY=shared");
}

#[test]
fn what_is_shared_is_real_and_may_change_when_the_network_resumes() {
    let user = User::new();
    user.write("scores", "");
    user.write_in_home(".config/mine/state", "");
    let writes =
        "mkdir -p ~/.config/mine; for file in data/old ~/.config/mine/state; do printf x >> $file; done";
    user.write("miner.sh", &format!("{writes}{MINER}"));
    user.write("subnet.toml", &format!("share = ['data', '~/.config/mine']{NETWORK}"));
    let state = user.home.path().join(".config/mine/state");
    let originals = || [user.original("data/old"), state.clone(), user.original("version")].map(read);

    user.run(&format!("{UP} lab"));
    assert_eq!(originals(), ["x", "x", "1"]);
    assert!(said(&user.try_run(&format!("{RESUME} --share version"))).contains("down --keep lab"));

    user.run("down --keep lab");
    user.run(&format!("{RESUME} --share version"));
    fs::write(user.stored("lab/m/workdir/version"), "2").expect("written");
    assert_eq!(originals(), ["xx", "xx", "2"]);

    user.run("down --keep lab");
    user.write("subnet.toml", NETWORK);
    user.run(&format!("{UP} lab"));
    assert_eq!(originals(), ["xx", "xx", "2"]);
    assert_eq!([user.read("lab/m/workdir/data/old"), user.read("lab/m/workdir/scores")], ["xxx", "112"]);
    assert_eq!(read(user.original("scores")), "");

    // By now the program has its own version of the folder.
    user.run("down --keep lab");
    assert!(user.run(&format!("{RESUME} --share ~/.config/mine")).contains("~/.config/mine is not shared"));
    user.run("down --keep lab");
    assert!(user.run(&format!("{RESUME} --share ~")).contains("~/.config is not shared"));
}

#[test]
fn a_folder_that_is_shared_later_is_the_real_one_and_what_was_saved_in_its_copy_stays() {
    let user = User::new();
    user.write("miner.sh", &format!("printf x >> data/new{MINER}"));
    user.run(&format!("{UP} lab"));
    user.run("down --keep lab");

    let aside = set_aside(&user.run(&format!("{RESUME} --share data")));
    assert!(user.stored("lab/m/workdir/data/old").exists());
    assert_eq!([read(user.original("data/new")), read(aside[0].join("new"))], ["x", "x"]);
}

#[test]
fn sharing_a_file_in_a_cache_does_not_hide_the_rest_of_it() {
    let user = User::new();
    user.write_in_home(".cache/torch/token", "secret");
    user.write_in_home(".cache/torch/weights", "large");
    user.run(&format!("{UP} lab --share ~/.cache/torch/token"));
    assert_eq!(user.read("lab/m/home/.cache/torch/weights"), "large");
}

#[test]
fn no_setting_gives_a_program_the_real_wallets() {
    for setting in ["", "share = ['~']", "isolate = false"] {
        let user = User::new();
        user.write_in_home(".bittensor/wallets/real/coldkey", "secret");
        user.write("miner.sh", &format!("test -e ~/.bittensor/wallets/real && exit 1{MINER}"));
        user.write("subnet.toml", &format!("{setting}{}", NETWORK.replace("sdk = true", "sdk = false")));
        user.run(&format!("{UP} lab"));
        user.run("down lab");

        assert_eq!(user.home.path().join("scores").exists(), !setting.is_empty(), "{setting}");
        assert_eq!(user.original("scores").exists(), setting == "isolate = false", "{setting}");
    }
}

#[test]
fn a_copy_of_the_home_has_only_its_files_and_the_folders_that_a_command_names() {
    let user = User::new();
    user.write_in_home(".bittensor/wallets/real/coldkey", "secret");
    user.write_in_home(".ssh/key", "secret");
    user.write_large("../Videos/holiday.mp4");
    user.write_in_home("miner.sh", &format!("cd $1{MINER}"));
    user.write("subnet.toml", &NETWORK.replace("sh miner.sh", "sh miner.sh subnet"));
    user.run(&format!("{UP} lab --workdir .."));

    let copied = fs::read_dir(user.stored("lab/m/workdir")).expect("a folder").flatten();
    let mut names = Vec::from_iter(copied.map(|entry| entry.file_name()));
    names.sort();
    assert_eq!(names, ["miner.sh", "subnet"]);
}

#[test]
fn a_path_that_cannot_be_shared_is_refused() {
    let user = User::new();
    user.write_in_home(".bittensor/wallets/real/coldkey", "secret");
    for (path, why) in [("dta", "create it first"), ("~/.bittensor/wallets", "never get")] {
        let error = said(&user.try_run(&format!("{UP} lab --share={path}")));
        assert!(error.contains(why) && !user.stored("lab").exists(), "{error}");
        user.write("subnet.toml", &format!("share = ['{path}']{NETWORK}"));
        assert!(said(&user.try_run(&format!("{UP} lab"))).contains(why));
        user.write("subnet.toml", NETWORK);
    }
}

#[test]
fn nothing_is_linked_for_its_size_and_the_error_has_the_line_that_helps() {
    let user = User::new();
    user.write(".gitignore", "*.pt");
    for file in [".git/objects/pack/old", "models/last.pt", "base.pt"] {
        user.write_large(file);
    }
    user.write(".git/HEAD", "main");

    let error = said(&user.try_run(&format!("{UP} lab")));
    let line = error.split('`').find(|part| part.starts_with("share = ")).expect(&error);
    assert_eq!(line, r#"share = ["base.pt", "models"]"#);

    user.write("subnet.toml", &format!("{line}{NETWORK}"));
    user.run(&format!("{UP} other"));
    assert_eq!(user.read("other/m/workdir/.git/HEAD"), "main");
    assert!(user.stored("other/m/workdir/models").is_symlink());
    assert!(!user.stored("other/m/workdir/.git/objects/pack").exists());
}

#[test]
fn a_copy_that_is_too_large_costs_no_registration_and_stops_no_program() {
    let user = User::with_network();
    user.write_large("model.bin");
    let add = || user.command("net add late --miner --no-wait --run true").output().expect("taonet runs");
    let neurons = || user.run("query metagraph 1 --json").matches("\"hotkey\"").count();

    let before = neurons();
    for refused in [add(), user.try_run("restart m")] {
        assert!(said(&refused).contains(r#"["model.bin"]"#), "{}", said(&refused));
    }
    assert_eq!(neurons(), before);
    user.run("pause m");

    fs::remove_file(user.original("model.bin")).expect("removed");
    assert!(add().status.success() && neurons() > before);
}

#[test]
fn a_failure_of_the_copy_is_the_error_of_a_new_neuron() {
    let user = User::with_network();
    fs::write(user.stored("lab/.isolation/workdir/manifest.json"), "damaged").expect("written");
    let error = said(&user.try_run("net add late --miner --no-wait --run true"));
    assert!(error.contains("failed to copy") && !user.stored("lab/late").exists(), "{error}");
}

#[test]
fn a_network_of_an_earlier_release_keeps_its_mode_and_its_links() {
    let user = User::with_network();
    user.run("down --keep lab");

    // 0.10.0 has stored these settings, and has linked what was too large.
    let inode = user.stored("lab/.isolation").metadata().expect("a folder").ino();
    let settings =
        json!({ "is_isolated": true, "is_test": false, "home": "empty", "workdir": "copy", "inode": inode });
    for (file, value) in [
        ("settings.json", settings),
        ("large-files.json", json!([user.original("data").canonicalize().expect("a folder")])),
    ] {
        fs::write(user.stored("lab/.isolation").join(file), value.to_string()).expect("written");
    }
    user.write_large("data/model.pt");
    user.run(&format!("{UP} lab"));
    assert_eq!(user.read("lab/m/workdir/scores"), "11");
    assert!(user.stored("lab/m/workdir/data").is_symlink());

    // Without `isolate`, it has stored nothing.
    user.run("down --keep lab");
    fs::remove_dir_all(user.stored("lab/.isolation")).expect("removed");
    user.run(&format!("{UP} lab"));
    assert_eq!(read(user.original("scores")), "1");
}
