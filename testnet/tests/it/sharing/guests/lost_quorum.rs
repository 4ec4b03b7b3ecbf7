//! After a lost quorum, the nodes fetch the longest chain that any peer has, and sign nothing until an operator resumes
//! it.

use super::{Shared, signal};
use crate::{
    network::resume::{column, status},
    sharing::joining::{self, Background, level},
    support::home::{Home, nodes, number, refused, run, said, text, until, with_client},
};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::{fs, path::Path, process::Command};
use taonet_api::proto::Production;

const TAO: u64 = 1_000_000_000;

fn balance(home: &Home, account: &str) -> u64 {
    number(&run(home, &format!("wallet balance {account}")), "balance") / TAO
}

fn heights(home: &Home) -> Value {
    column(&status(home), "nodes", "height")
}

/// Waits until `status` has a problem with this name, and returns it.
fn problem(home: &Home, name: &str) -> Value {
    let mut found = None;
    until(name, || {
        let verdict = status(home);
        found = verdict["problems"]
            .as_array()
            .and_then(|all| all.iter().find(|one| one["name"] == name).cloned());
        found.is_some()
    });
    found.expect("it was found")
}

fn wait_until_noted(net: &Shared, guests: usize) {
    let noted = || fs::read_to_string(net.file("n0/guests")).unwrap_or_default();
    until("the guests are noted", || noted().lines().count() == guests);
}

fn delete_databases(net: &Shared, names: &[&str]) {
    net.run(&format!("net kill {}", names.join(" ")));
    for name in names {
        fs::remove_dir_all(net.file(name).join("db")).expect("removed");
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_restart_resumes_the_chain_of_a_guest_once_everybody_has_answered() {
    for (number, count) in [(120, 1), (121, 4)] {
        let net = Shared::up(number, count);
        let guest = net.join();
        for line in ["dev checkpoint c", "dev revert c", "dev mine 600", "dev fund //Zed 7"] {
            net.run(line);
        }
        level(&net.home, &guest.rpc);
        wait_until_noted(&net, 1);

        delete_databases(&net, &["n0", "n1", "n2", "n3"][..count]);
        let talk = net.talk("net restart all");
        assert!(talk.contains("resumed the chain after block") && talk.contains("on branch 2"), "{talk}");

        net.run("dev fund //Zed 1");
        assert_eq!(balance(&net.home, "//Zed"), 8);
        level(&net.home, &guest.rpc);
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_nothing_is_signed_or_mined_while_a_guest_may_have_more_blocks() {
    let net = Shared::up(122, 4);
    let [early, late] = [net.join(), net.join()];
    let short = number(&net.run("dev mine 20"), "height");
    level(&net.home, &early.rpc);
    wait_until_noted(&net, 2);

    drop(early.node);
    let long = number(&net.run("dev fund //Zed 7"), "height");
    level(&net.home, &late.rpc);
    delete_databases(&net, &["n0", "n1", "n2", "n3"]);

    // Only the guest with the short chain answers at first.
    signal(&late.node, Signal::STOP);
    net.home.taonet(&["net", "restart", "all"]);
    let _early = Background::start(&early.home, &["start", "--join", &net.address]);
    until("the nodes have the short chain", || heights(&net.home) == json!([short, short, short, short]));

    let lost = problem(&net.home, "QuorumLost");
    assert!(text(&lost, "sentence").contains(&format!("at block {short}")), "{lost}");
    assert!(text(&lost, "sentence").contains("no answer from"), "{lost}");
    assert!(!text(&lost, "remedy").contains('`'), "no script may give up blocks: {lost}");
    refused(&net.home, "dev mine 1", "lost their databases");
    refused(&net.home, "net recover", &format!("discard any blocks after {short}"));

    signal(&late.node, Signal::CONT);
    until("the nodes have the long chain", || heights(&net.home) == json!([long, long, long, long]));
    refused(&Home::new(), &format!("net recover --yes --rpc {}", net.address), "only the owner");
    let resumed = net.run("net recover");
    assert_eq!((&resumed["resumed"], &resumed["height"]), (&json!(true), &json!(long)));

    net.run("dev fund //Zed 1");
    assert_eq!(balance(&net.home, "//Zed"), 8);
    assert_eq!(net.run("net recover"), json!({ "resumed": false }));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_longer_chain_of_a_guest_wins_over_that_of_an_authority() {
    let net = Shared::up(123, 4);
    let guest = net.join();
    wait_until_noted(&net, 1);
    net.run("net kill n3");
    let height = number(&net.run("dev fund //Zed 7"), "height");
    until("the guest has the block", || joining::status(&guest.rpc)["height"] == height);

    delete_databases(&net, &["n0", "n1", "n2"]);
    let talk = net.talk("net restart n0 n1 n2");
    assert!(talk.contains(&format!("at block {height}, no answer from n3")), "{talk}");

    net.run("net restart n3");
    net.run("dev fund //Zed 1");
    assert_eq!(balance(&net.home, "//Zed"), 8);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_only_copy_is_fetched_from_a_guest_that_has_missed_a_revert() {
    let net = Shared::up(124, 2);
    let guest = net.join();
    for line in ["dev fund //Zed 7", "dev checkpoint c"] {
        net.run(line);
    }
    level(&net.home, &guest.rpc);
    wait_until_noted(&net, 1);
    drop(guest.node);

    net.run("dev revert c");
    net.lose_all_databases();
    let gone = problem(&net.home, "ChainIsGone");
    assert!(text(&gone, "sentence").contains(&format!("no answer from {}", guest.account)), "{gone}");

    let _guest = Background::start(&guest.home, &["start", "--join", &net.address]);
    problem(&net.home, "QuorumLost");
    assert_eq!(net.run("net recover")["branch"], 2);
    assert_eq!(balance(&net.home, "//Zed"), 7);
}

/// Starts a sole authority and a follower, and lets `damage` put the authority's database back to before a transfer.
fn an_incomplete_database_is_noticed(damage: fn(&Path, &Path)) {
    let home = Home::new();
    run(&home, "up -d --name a --bare --nodes 1 --blocks instant --no-sync --sdk-port 0");
    let follower = text(&run(&home, "net add"), "rpc").to_owned();
    let database = home.0.path().join("a/n0/db");
    let backup = home.0.path().join("backup");

    run(&home, "net kill n0");
    assert!(Command::new("cp").arg("-R").arg(&database).arg(&backup).status().expect("cp runs").success());
    run(&home, "net restart n0");
    for _ in 0..7 {
        run(&home, "dev fund //Zed 1");
    }
    level(&home, &follower);
    run(&home, "net kill n0 n1");
    damage(&database, &backup);

    run(&home, "net restart n0");
    assert!(balance(&home, "//Zed") < 7);
    assert!(text(&problem(&home, "QuorumLost"), "sentence").contains("no answer from n1"));
    refused(&home, "dev fund //Yan 1", "lost their databases");

    run(&home, "net restart n1");
    run(&home, "dev fund //Zed 1");
    assert_eq!(balance(&home, "//Zed"), 8);
}

#[test]
fn a_log_that_was_cut_short_counts_as_a_lost_database() {
    an_incomplete_database_is_noticed(|database, _| edit_log(database, |log| log.truncate(log.len() / 2)));
}

#[test]
fn a_log_that_has_lost_votes_to_zeros_counts_as_a_lost_database() {
    an_incomplete_database_is_noticed(|database, _| {
        edit_log(database, |log| {
            let middle = log.len() / 2;
            log[middle..].fill(0);
        });
    });
}

#[test]
fn a_lone_node_goes_on_after_a_power_cut_in_an_unsynced_write() {
    let home = Home::new();
    let up = "up -d --name a --bare --nodes 1 --blocks instant --no-sync --sdk-port 0";
    run(&home, up);
    run(&home, "dev fund //Zed 7");
    run(&home, "net kill n0");
    run(&home, "down --keep a");

    // RocksDB's header of a whole record of 100 bytes, whose bytes have not reached the disk.
    edit_log(&home.0.path().join("a/n0/db"), |log| {
        log.extend([0x12, 0x34, 0x56, 0x78, 100, 0, 1].into_iter().chain([0; 100]));
    });
    let resumed = home.taonet(&Vec::from_iter(up.split(' ')));
    assert!(resumed.status.success() && said(&resumed).contains("db.log-1"), "{}", said(&resumed));

    run(&home, "dev fund //Zed 1");
    assert_eq!(balance(&home, "//Zed"), 8);
}

fn edit_log(database: &Path, edit: impl FnOnce(&mut Vec<u8>)) {
    let files = fs::read_dir(database).expect("a folder").flatten().map(|entry| entry.path());
    let log = files.filter(|path| path.extension().is_some_and(|end| end == "log")).max().expect("a log");
    let mut bytes = fs::read(&log).expect("readable");
    edit(&mut bytes);
    fs::write(&log, bytes).expect("written");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_restored_backup_counts_as_a_lost_database() {
    an_incomplete_database_is_noticed(|database, backup| {
        fs::remove_dir_all(database).expect("removed");
        fs::rename(backup, database).expect("renamed");
    });
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_network_with_the_rules_of_mainnet_is_resumed_from_afar_and_its_follower_comes_along() {
    let home = Home::new();
    let network = run(&home, "up -d --name a --preset mainnet --nodes 1 --no-sync --sdk-port 0");
    let authority = text(&nodes(&network["network"])[0], "rpc").to_owned();
    let follower = text(&run(&home, "net add"), "rpc").to_owned();

    run(&home, "net pause n1");
    run(&home, "net kill n0");
    fs::remove_dir_all(home.0.path().join("a/n0/db")).expect("removed");
    home.taonet(&["net", "restart", "n0"]);
    run(&home, "net resume n1");

    let resumed = run(&Home::new(), &format!("net recover --rpc {authority}"));
    assert_eq!((&resumed["branch"], &resumed["nodes"]), (&json!(1), &json!(["n0"])));
    let height = number(&resumed, "height");
    until("the follower has a new block", || joining::status(&follower)["height"].as_u64() > Some(height));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_chain_that_is_lost_just_after_a_hold_comes_back_with_its_mode() {
    let net = Shared::up(87, 1);
    let guest = net.join();
    wait_until_noted(&net, 1);
    net.run("dev fund //Zed 1");
    level(&net.home, &guest.rpc);

    net.run("dev blocks manual");
    until("the guest has taken the mode", || {
        with_client(&guest.rpc, async |client| client.control().await.expect("it answers").production())
            == Production::Manual
    });
    net.run("dev blocks instant");
    net.lose_all_databases();

    assert_eq!(balance(&net.home, "//Zed"), 1);
    assert_eq!(status(&net.home)["blocks"], "instant");
}
