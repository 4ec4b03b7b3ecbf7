//! Commands that are killed halfway, networks without a quorum, and full disks.

use crate::{
    network::{
        resume::{column, status},
        time::go_back_alone,
    },
    support::home::{Home, TAONET, interrupt, nodes, refused, run, text, until},
};
use serde_json::json;
use std::{
    fs::{self, File},
    process::{Child, Command, Output, Stdio},
};
use taonet_orchestrator::{
    disk,
    lifecycle::{Members, state},
};

const TRANSFER: &str = "wallet transfer --to //Zed --amount 1";

pub(crate) fn spawn(home: &Home, line: &str) -> Child {
    let mut command = Command::new(TAONET);
    command.args(line.split(' ')).env("TAONET_HOME", home.0.path()).current_dir(home.0.path());
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("taonet runs")
}

/// Waits for a command, and checks its exit code and that it has printed all these parts.
#[track_caller]
pub(crate) fn ends(mut command: Child, code: i32, says: &[&str]) {
    until("the command ends", || command.try_wait().expect("a process").is_some());
    let Output { status, stdout, stderr } = command.wait_with_output().expect("its output");
    let talk =
        String::from_utf8_lossy(&[stdout, stderr].concat()).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(status.code() == Some(code) && says.iter().all(|part| talk.contains(part)), "{status}: {talk}");
}

pub(crate) fn kill(mut command: Child) {
    command.kill().and_then(|()| command.wait()).expect("it ends");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_seat_without_a_node_is_named_by_every_command_and_can_be_taken_again() {
    let home = Home::new();
    run(&home, "up -d --name a --bare --blocks instant --nodes 2 --no-sync");
    for line in ["net add extra --authority", "dev checkpoint c", "net remove n0 extra"] {
        run(&home, line);
    }
    let remedy = ["no quorum", "taonet net add n0", "taonet net add extra"];
    ends(spawn(&home, "dev revert c"), 0, &remedy);
    assert_eq!(status(&home)["well"], false);
    // The transfer begins a height, which must be decided before any block can be mined. The commands of a row run
    // together, so only one of them may sign.
    for together in [
        &[TRANSFER, "status", "save s", "wait block", "query block 999 --wait"][..],
        &["dev mine 1", "load"],
        &["dev checkpoint d", "net add m --miner"],
    ] {
        let commands = Vec::from_iter(together.iter().map(|line| spawn(&home, line)));
        for command in commands {
            ends(command, 1, &remedy);
        }
    }
    run(&home, "down --keep");
    ends(spawn(&home, "save s"), 1, &remedy);
    ends(spawn(&home, "up -d --name a"), 0, &remedy);
    for name in ["extra", "n0"] {
        assert_eq!(run(&home, &format!("net add {name}"))["role"], "authority");
    }
    ends(spawn(&home, "dev fund //Zed 1 -k //Ferdie"), 0, &[]);
    assert_eq!(run(&home, "status")["blocks"], "instant");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_transaction_without_a_quorum_stays_pending_and_a_wait_outlasts_a_partition() {
    let home = Home::new();
    home.up(&["--bare", "--nodes", "4"]);
    let next = home.height() + 1;
    run(&home, "net partition n0,n1 / n2,n3");
    let waiting = spawn(&home, &format!("wait block {next}"));
    assert_eq!(run(&home, "status")["well"], false);
    ends(spawn(&home, TRANSFER), 1, &["no quorum", "2 of 4", "net heal", "is still pending"]);
    run(&home, "net heal");
    ends(waiting, 0, &[]);
    ends(spawn(&home, TRANSFER), 0, &[]);
    assert_eq!(run(&home, "wallet balance //Zed")["balance"], 2_000_000_000_u64);

    run(&home, "net kill n2");
    run(&home, "net pause n3");
    ends(spawn(&home, TRANSFER), 1, &["no quorum", "net restart n2", "net resume n3"]);
}

/// Starts mining without end, and returns when the network is held.
pub(crate) fn mining(home: &Home) -> Child {
    let height = || home.height();
    let (before, command) = (height(), spawn(home, "dev mine 1000000"));
    until("a block is mined", || height() > before);
    command
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_mode_returns_after_a_killed_command_and_a_revert_reunites_the_nodes() {
    let home = Home::new();
    let network = home.up(&["--name", "a", "--bare", "--blocks", "instant", "--nodes", "2"]);
    run(&home, "dev checkpoint c");
    kill(mining(&home));
    for line in ["status", TRANSFER] {
        ends(spawn(&home, line), 1, &["was killed", "taonet dev blocks instant"]);
    }
    run(&home, "dev mine 1");
    assert_eq!(run(&home, "status")["blocks"], "instant");

    go_back_alone(text(&nodes(&network)[0], "rpc"), "c");
    let missed = ["n1 missed a revert", "run `taonet dev revert c`"];
    for line in ["status", "save s", "net add", "dev mine 1", TRANSFER] {
        ends(spawn(&home, line), 1, &missed);
    }
    run(&home, "down --keep");
    ends(spawn(&home, "up -d --name a"), 0, &missed);
    run(&home, "dev revert c");
    assert_eq!(run(&home, "status")["blocks"], "instant");
    ends(spawn(&home, TRANSFER), 0, &[]);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_chain_is_saved_while_it_grows() {
    let home = Home::new();
    home.up(&["--bare", "--blocks", "instant", "--nodes", "1"]);
    let miner = mining(&home);
    (0..3).for_each(|_| ends(spawn(&home, "save s"), 0, &[]));
    kill(miner);
    run(&home, "down");
    ends(spawn(&home, "up -d --state s"), 0, &[]);
    assert_eq!(run(&home, "status")["blocks"], "instant", "not the mode in which blocks are mined");
    ends(spawn(&home, TRANSFER), 0, &[]);
}

#[tokio::test]
async fn a_node_is_never_paused_for_a_copy() {
    use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};
    use taonet_orchestrator::{launch::Options, lifecycle::start};
    let home = Home::new();
    let options = Options { nodes: 1, bare: true, ..Options::default().binary(TAONET) };
    let mut network = start(&disk::Home::at(home.0.path()), &options).await.expect("it starts").running;
    state::save(&mut network.record, &home.0.path().join("s")).await.expect("saved");
    Members::of(&mut network.record).add_node(None).await.expect("added");
    // The system tells a parent if its child was stopped or continued.
    let pid = network.record.nodes[0].process.and_then(|node| Pid::from_raw(node.pid.cast_signed()));
    let changes = WaitIdOptions::STOPPED | WaitIdOptions::CONTINUED | WaitIdOptions::NOHANG;
    assert!(waitid(WaitId::Pid(pid.expect("it runs")), changes).expect("a child").is_none());
}

#[test]
fn a_folder_without_a_record_is_replaced_unless_it_is_in_use_or_not_ours() {
    let home = Home::new();
    let (dir, up) = (home.0.path().join("b"), "up -d --name b --bare --nodes 1");
    let leave = |file: &str| {
        fs::create_dir_all(dir.join("n0")).and_then(|()| fs::write(dir.join(file), "")).expect("written");
    };
    leave(".created-by-taonet");
    leave("genesis.toml");
    let starting = File::open(&dir).expect("a folder");
    starting.lock().expect("locked, as by `up`");
    refused(&home, up, "already exists");
    refused(&home, "down b", "no network");
    starting.unlock().expect("unlocked");
    ends(spawn(&home, "ls"), 0, &["taonet down b"]);
    run(&home, "down b");
    assert!(!dir.exists());
    leave(".created-by-taonet");
    leave("n0/key");
    leave(".taonet-7-0.new");
    run(&home, up);
    run(&home, "down b");
    leave("thesis.txt");
    refused(&home, up, "already exists");
    refused(&home, "down b", "no network");
    assert!(dir.join("thesis.txt").exists());
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_an_interrupted_start_fails_and_a_killed_one_is_resumed_by_the_same_command() {
    let home = Home::new();
    let file = |name: &str| home.0.path().join(name);
    // The start lasts until this miner sends something.
    let miner =
        "touch began; until [ -e go ]; do sleep 0.1; done; taonet axon commit -u 1 --data model --no-wait";
    let setup = format!(
        "share = ['.']\n[network]\nauthorities = 1\n[[subnet]]\nname = 's'\n\
         miners = [{{ name = 'm', command = '{miner}', sdk = false }}]"
    );
    fs::write(file("n.toml"), setup).expect("written");
    for up in ["up -d --name b --setup n.toml --archive", "up -d --name b --setup n.toml --state s"] {
        let starting = || {
            let command = spawn(&home, up);
            until("the miner runs", || fs::remove_file(file("began")).is_ok());
            command
        };
        let command = starting();
        interrupt(&command);
        ends(command, 130, &["and the network was removed"]);
        kill(starting());
        fs::write(file("go"), "").expect("written");
        until("the miner ends", || column(&status(&home), "neurons", "state") == json!(["finished"]));
        ends(spawn(&home, up), 0, &["resumed"]);
        ends(spawn(&home, "save s"), 0, &[]);
        run(&home, "down b");
        fs::remove_file(file("go")).expect("removed");
    }
}

#[test]
fn a_node_that_ends_under_a_transaction_and_a_full_disk_are_named() {
    let home = Home::new();
    run(&home, "up -d --name a --bare --blocks manual --nodes 1");
    let transfer = spawn(&home, TRANSFER);
    until("the transfer is pending", || home.node_status()["mempool"] == 1);
    run(&home, "kill n0");
    ends(transfer, 1, &["the node exited; the transaction may have been executed"]);
    let settings = home.0.path().join("a/n0/node.toml");
    let text = fs::read_to_string(&settings).expect("readable");
    fs::write(settings, text.replace("free_mib = 64", "free_mib = 1000000000000")).expect("written");
    ends(spawn(&home, "up -d --name a"), 1, &["try: The disk is full: free some space"]);
}
