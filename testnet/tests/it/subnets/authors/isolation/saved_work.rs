//! However an isolated network ends, what its programs have saved survives, and the command says where.

use super::{MINER, NETWORK, RESUME, UP, User};
use crate::support::home::until;
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fs,
    path::Path,
    process::{Output, Stdio},
};

const UP_UNNAMED: &str = "up --no-sync --sdk-port 0 --setup subnet.toml";

/// Reads a file in each folder that a command has printed.
fn saved(output: &Output, file: &str) -> Vec<String> {
    let printed = String::from_utf8_lossy(&output.stderr);
    println!("{printed}");
    printed.lines().flat_map(|line| fs::read_to_string(Path::new(line.trim()).join(file))).collect()
}

#[test]
fn down_keeps_the_files_in_the_project_and_in_the_home() {
    for network in [NETWORK.to_owned(), NETWORK.replace("sdk = true", "sdk = false")] {
        let user = User::new();
        user.write("subnet.toml", &network);
        user.write("scores", "0");
        user.run(&format!("{UP_UNNAMED} -d"));
        assert_eq!(saved(&user.try_run("down"), "scores"), ["01", "1"]);
    }
}

#[test]
fn save_says_where_the_files_are_that_it_leaves_out() {
    let user = User::with_network();
    let printed = String::from_utf8(user.try_run("save lab.taonet").stdout).expect("text");
    let files = printed.lines().flat_map(|line| fs::read_to_string(Path::new(line.trim()).join("scores")));
    assert_eq!(Vec::from_iter(files), ["1", "1"], "{printed}");

    user.run("up -d --no-sync --blocks manual --nodes 1 --bare --sdk-port 0 --name bare");
    let printed = String::from_utf8(user.try_run("save -n bare bare.taonet").stdout).expect("text");
    assert!(printed.contains("at block") && !printed.contains("programs"), "{printed}");
}

#[test]
fn ctrl_c_keeps_a_model_that_is_saved_at_the_last_moment() {
    let user = User::new();
    let ready = user.home.path().join("ready");
    let miner =
        format!("trap 'printf last > model.pt' TERM; touch {}; tail -f /dev/null & wait", ready.display());
    user.write("miner.sh", &miner);

    let up =
        user.command(UP_UNNAMED).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("taonet runs");
    until("the miner runs", || ready.exists());
    kill_process(Pid::from_child(&up), Signal::INT).expect("a signal");
    assert_eq!(saved(&up.wait_with_output().expect("it ends"), "model.pt"), ["last"]);
}

#[test]
fn a_failed_start_keeps_the_files_but_not_mere_caches() {
    let user = User::new();
    user.write(
        "miner.sh",
        "mkdir __pycache__ env ~/.npm; touch __pycache__/a env/pyvenv.cfg ~/.npm/a; exit 1",
    );
    assert!(!user.try_run(UP_UNNAMED).status.success());
    assert!(!user.stored("networks.trash").exists());

    user.write("miner.sh", "printf half > data/model.pt; exit 1");
    assert_eq!(saved(&user.try_run(UP_UNNAMED), "model.pt"), ["half"]);
}

#[test]
fn a_removed_neuron_leaves_its_files() {
    let user = User::with_network();
    assert_eq!(saved(&user.try_run("net remove m -y"), "scores"), ["1"]);
    assert!(user.stored("saved.files/lab-m-1/scores").exists() && !user.home.path().join(".taonet").exists());
    assert_eq!(saved(&user.try_run("down"), "scores"), ["1"]);
}

#[test]
fn a_full_trash_gives_up_the_chain_but_not_the_files() {
    let user = User::with_network();
    user.write("miner.sh", &MINER.replace("cat version", "# "));
    for _ in 0..3 {
        user.run("down");
        user.run(&format!("{UP} lab"));
    }

    assert_eq!(saved(&user.try_run("down"), "scores"), ["1", "1"]);
    assert!(!user.stored("networks.trash/lab.1").exists());
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_unnamed_runs_push_no_named_network_out_of_the_trash() {
    let user = User::with_network();
    user.run("down");
    user.write("miner.sh", "touch model.pt; exit 1");
    for _ in 0..10 {
        assert_eq!(saved(&user.try_run(UP_UNNAMED), "model.pt"), [""]);
    }
    assert!(user.stored("networks.trash/lab.1").exists());
}

#[test]
fn the_state_in_the_folder_of_the_sdk_is_kept_too() {
    let user = User::new();
    user.write(
        "miner.sh",
        "cd $BT_LOGGING_LOGGING_DIR; mkdir netuid1; printf sdk > netuid1/state.npz; exit 1",
    );
    assert_eq!(saved(&user.try_run(UP_UNNAMED), "state.npz"), ["sdk"]);
}

#[test]
fn files_directly_in_the_logging_folder_are_kept_whatever_their_names() {
    for isolate in [true, false] {
        let user = User::new();
        user.write("subnet.toml", &format!("isolate = {isolate}{NETWORK}"));
        user.write("miner.sh", "exit 1");
        assert!(!user.try_run(UP_UNNAMED).status.success() && !user.stored("networks.trash").exists());

        user.write("miner.sh", "printf mine > $BT_LOGGING_LOGGING_DIR/scores.json; exit 1");
        assert_eq!(saved(&user.try_run(UP_UNNAMED), "scores.json"), ["mine"]);
    }
}

#[test]
fn a_program_of_an_earlier_release_keeps_the_neurons_folder_for_its_state() {
    let user = User::with_network();
    user.run("down --keep lab");
    user.shell(user.stored("lab/m"), "rm -rf logging.d; printf 1 > state");

    user.write("miner.sh", &format!("printf 2 >> $BT_LOGGING_LOGGING_DIR/state{MINER}"));
    user.run(RESUME);
    user.run("down --keep lab");
    user.write("subnet.toml", &NETWORK.replace("miner.sh", "miner.sh again"));
    user.run(&format!("{UP} lab"));

    assert_eq!(saved(&user.try_run("net remove m -y"), "state"), ["122"]);
    assert_eq!(user.shell(user.stored("saved.files/lab-m-1"), "ls -m"), "home, state");
}

#[test]
#[cfg(target_os = "linux")]
fn a_read_only_folder_is_updated_and_removed() {
    let user = User::new();
    user.write("miner.sh", &format!("mkdir -p ~/own; touch ~/own/file; chmod 555 data ~/own{MINER}"));
    // Permissions do not bind root, unless it gives up these capabilities.
    let drop_rights = "setpriv --bounding-set=-dac_override,-dac_read_search";
    let prefix = if rustix::process::geteuid().is_root() { drop_rights } else { "" };
    let taonet = format!("TAONET_HOME='{}' {prefix} '{}'", user.stored("").display(), super::TAONET);

    let steps =
        format!("{taonet} {UP} lab; printf new > data/old; {taonet} restart m; {taonet} net remove m -y");
    user.shell("subnet", &steps);
    assert_eq!(user.read("saved.files/lab-m-1/scores"), "11");
    assert!(user.stored("saved.files/lab-m-1/own/file").exists() && !user.stored("lab/m").exists());
}

#[test]
fn files_from_before_a_copy_or_another_program_are_kept() {
    let user = User::with_network();
    user.run("down --keep lab");
    fs::create_dir(user.stored("lab/m/state")).expect("a folder");
    fs::rename(user.stored("lab/m/home/scores"), user.stored("lab/m/state/scores")).expect("moved");
    fs::remove_file(user.stored("lab/m/workdir")).expect("removed");

    let copied =
        std::process::Command::new("cp").arg("-RP").args([user.stored("lab"), user.stored("copy")]).status();
    assert!(copied.expect("cp runs").success());
    user.write("version", "2");
    user.run(&format!("{UP} copy"));
    assert_eq!(saved(&user.try_run("down copy"), "scores"), ["2", "1", "2", "1"]);
}

#[test]
fn the_files_stay_if_the_trash_cannot_be_used() {
    let user = User::new();
    fs::write(user.stored("networks.trash"), "").expect("written");
    user.write("miner.sh", "printf half > model.pt; exit 1");
    assert_eq!(saved(&user.try_run(UP_UNNAMED), "model.pt"), ["half"]);
}
