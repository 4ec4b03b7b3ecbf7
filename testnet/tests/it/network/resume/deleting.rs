//! No command deletes a network, a folder or a program's files that the user has not named.

use super::{foreground, words};
use crate::support::home::{Home, TAONET, interrupt, refused, run, said, text, until};
use std::{
    fs,
    process::{Command, Stdio},
};

pub(super) const UP: &str = "up -d --nodes 1 --bare --blocks instant --no-sync --sdk-port 0";

/// Starts a network without a name, and returns its id.
fn up_without_name(home: &Home) -> String {
    text(&run(home, UP)["network"], "id").to_owned()
}

#[track_caller]
fn assert_survives_down(home: &Home, id: &str) {
    refused(home, "down", &format!("taonet down {id}"));
    assert!(home.0.path().join(id).join("n0/db/CURRENT").exists());
}

#[test]
fn a_stopped_network_is_deleted_only_by_its_whole_name() {
    let home = Home::new();
    let started = run(&home, &format!("{UP} --name lab2"));
    let rpc = text(&started["network"]["nodes"][0], "rpc");
    run(&home, "dev fund //Zed 7");
    run(&home, "down --keep lab2");

    let other = up_without_name(&home);
    assert_eq!(run(&home, "down")["id"], other);
    assert_survives_down(&home, "lab2");
    for line in
        ["down --yes", "down lab", "down -n lab", &format!("down --rpc {rpc}"), &format!("down -n {rpc}")]
    {
        refused(&home, line, "lab2 is already stopped, and nothing was deleted");
    }

    let mut by_variable = Command::new(TAONET);
    by_variable.args(words("down")).env("TAONET_HOME", home.0.path()).env("TAONET_NETWORK", "lab2");
    assert!(said(&by_variable.output().expect("taonet runs")).contains("WhichNetwork"));

    run(&home, "down --keep");
    run(&home, "up -d --name lab2");
    assert_eq!(run(&home, "wallet balance //Zed")["balance"], 7_000_000_000_u64);

    for line in ["down lab2", "down -n lab2", "-n lab2 down"] {
        run(&home, "down --keep");
        assert_eq!(run(&home, line)["kept"], false);
        assert!(!home.0.path().join("lab2").exists(), "{line}");
        run(&home, &format!("{UP} --name lab2"));
    }
}

#[test]
fn down_says_that_it_deletes() {
    let home = Home::new();
    assert!(said(&home.taonet(&["down", "--help"])).contains("Stop a network and delete it"));

    run(&home, &format!("{UP} --name lab"));
    assert_eq!(home.taonet(&["down"]).stdout, b"lab: 1 process stopped, and the network was removed\n");

    // Nobody has asked to keep this one.
    let crashed = up_without_name(&home);
    run(&home, "kill n0");
    assert_eq!(said(&home.taonet(&["down"])), format!("{crashed}: removed with all its blocks"));
}

#[test]
fn a_network_without_a_name_survives_once_it_was_kept_or_resumed() {
    let home = Home::new();
    let kept = up_without_name(&home);
    run(&home, "down --keep");
    assert_survives_down(&home, &kept);
    let (two_words, _) = kept.rsplit_once('-').expect("a random id");
    run(&home, &format!("down {two_words}"));

    let crashed = up_without_name(&home);
    run(&home, "kill n0");
    let (mut resumed, _) = foreground(&home, &format!("up --name {crashed}"));
    interrupt(&resumed);
    resumed.wait().expect("it ends");
    assert_survives_down(&home, &crashed);
}

#[test]
fn a_kept_network_survives_without_its_record() {
    let home = Home::new();
    run(&home, &format!("{UP} --name lab"));
    run(&home, "down --keep");
    let dir = home.0.path().join("lab");
    fs::remove_file(dir.join("network.json")).expect("removed");

    refused(&home, "down", "no network");
    assert!(dir.join("n0/db/CURRENT").exists());
    run(&home, "down lab");
    assert!(!dir.exists());
}

#[test]
fn localnet_does_not_replace_a_network_of_that_name() {
    let home = Home::new();
    run(&home, &format!("{UP} --name localnet"));
    run(&home, "dev fund //Zed 7");
    run(&home, "down --keep");

    let mut command = Command::new(TAONET);
    command.arg("localnet").env("TAONET_HOME", home.0.path()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut localnet = command.spawn().expect("taonet runs");
    let is_replaced = || !home.0.path().join("localnet/created.json").exists();
    until("the command decides", || is_replaced() || localnet.try_wait().expect("a child").is_some());
    localnet.kill().expect("it ends");
    assert!(said(&localnet.wait_with_output().expect("it ends")).contains("taonet down localnet"));

    run(&home, "up -d --name localnet");
    assert_eq!(run(&home, "wallet balance //Zed")["balance"], 7_000_000_000_u64);
}

#[test]
fn a_new_member_moves_a_folder_of_its_name_aside() {
    let home = Home::new();
    run(&home, &format!("{UP} --name lab"));
    let dir = home.0.path().join("lab");

    for (name, line) in [("n1", "net add"), ("notes", "net add notes --miner --run true --no-wait")] {
        fs::create_dir(dir.join(name)).expect("a folder");
        fs::write(dir.join(name).join("mine.txt"), "mine").expect("written");
        let added = home.taonet(&words(line));
        assert!(
            added.status.success() && said(&added).contains(&format!("{name}.old-1")),
            "{}",
            said(&added)
        );
        assert!(dir.join(format!("{name}.old-1/mine.txt")).exists());
    }
}

#[test]
fn what_a_program_has_saved_survives_a_change_of_its_command() {
    let home = Home::new();
    let file = home.0.path().join("subnet.toml");
    let saves = "mkdir -p $BT_LOGGING_LOGGING_DIR/state; echo $1 >> $BT_LOGGING_LOGGING_DIR/state/scores; \
                 echo $1 >> ~/.bittensor/scores; taonet axon commit -u 1 --data model --no-wait";
    fs::write(home.0.path().join("saves.sh"), saves).expect("written");

    for word in ["first", "second"] {
        let miners = format!("miners = [{{ name = 'm', sdk = true, command = 'sh saves.sh {word}' }}]");
        fs::write(&file, format!("[network]\nauthorities = 1\n[[subnet]]\nname = 's'\n{miners}"))
            .expect("written");
        run(&home, &format!("up -d --name lab --no-sync --setup {}", file.display()));
        run(&home, "down --keep");
    }

    for saved in ["lab/m/logging.d/state/scores", "lab/m/home/.bittensor/scores"] {
        assert_eq!(fs::read_to_string(home.0.path().join(saved)).expect("it is there"), "first\nsecond\n");
    }
}
