//! Tests `taonet dev`, which controls time, on networks of real processes.

use crate::support::home::{Home, TAONET, interrupt, nodes, number, run, said, text, until};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
};
use taonet_api::proto::RevertRequest;
use taonet_node::config::Settings;

/// The output of `taonet dev blocks` for every node.
fn standing(home: &Home) -> Vec<Value> {
    home.json(&["--json", "dev", "blocks"]).as_array().expect("a list").clone()
}

/// Returns the height and the hash of the last block, and asserts that all nodes agree on that block.
fn last(home: &Home) -> (u64, String) {
    let all = standing(home);
    let (height, hash) = (number(&all[0], "height"), text(&all[0], "hash").to_owned());
    assert!(all.iter().all(|node| number(node, "height") == height && text(node, "hash") == hash), "{all:?}");
    (height, hash)
}

/// Mines `blocks` blocks, and returns the command's output.
fn mine(home: &Home, blocks: u64) -> Value {
    let mined = home.json(&["--json", "dev", "mine", &blocks.to_string()]);
    assert_eq!(number(&mined, "blocks"), blocks);
    assert_eq!(last(home), (number(&mined, "height"), text(&mined, "hash").to_owned()));
    mined
}

fn balance(home: &Home, account: &str) -> u64 {
    number(&home.json(&["--json", "wallet", "balance", account]), "balance")
}

fn refused(home: &Home, words: &[&str], because: &str) {
    let output = home.taonet(words);
    let printed = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{words:?}: {printed}");
    assert!(printed.contains(because) && printed.contains("try:"), "{words:?}: {printed}");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_repeated_reverts_to_a_checkpoint_give_the_same_blocks() {
    let home = Home::new();
    home.up(&["--bare", "--blocks", "manual", "--nodes", "4"]);
    let (height, hash) = last(&home);
    mine(&home, 2);
    let fund = ["--json", "dev", "fund", "//Zed", "7", "--no-wait"];
    home.json(&fund);
    let kept = home.json(&["--json", "dev", "checkpoint", "before"]);
    assert_eq!((number(&kept, "height"), number(&kept, "transactions")), (height + 2, 1));
    refused(&home, &["dev", "checkpoint", "before"], "already");
    refused(&home, &["dev", "revert", "nowhere"], "no");
    let mut lives = Vec::new();
    for branch in 1..=3 {
        // A revert also restores the mempool, so the first block executes the pending transaction.
        let mined = mine(&home, 5);
        assert_eq!(balance(&home, "//Zed"), 7_000_000_000);
        lives.push((text(&mined, "state_root").to_owned(), number(&mined, "timestamp_ms"), last(&home)));
        let back = home.json(&["--json", "dev", "revert", "before"]);
        assert_eq!(number(&back, "height"), height + 2);
        assert_eq!(last(&home), (height + 2, text(&kept, "hash").to_owned()));
        assert!(standing(&home).iter().all(|node| number(node, "branch") == branch));
        assert_eq!(balance(&home, "//Zed"), 0);
    }
    assert!(lives.iter().all(|life| *life == lives[0]), "{lives:?}");
    let listed = home.json(&["--json", "dev", "checkpoints"]);
    assert_eq!(listed.as_array().expect("a list").len(), 1);
    assert_ne!(hash, text(&kept, "hash"));
    // The network's clock is back at the checkpoint, and consensus continues from there.
    home.json(&["--json", "dev", "blocks", "interval"]);
    let next = (height + 6).to_string();
    let since = home.json(&["--json", "query", "block", &next, "--wait"]);
    // After a revert, a light client cannot verify the chain from the genesis. It must trust a block made after the
    // revert.
    let ask = ["--json", "query", "proof", "balance", "//Zed"];
    refused(&home, &ask[1..], "reverted to a checkpoint");
    let trust = format!("{next}:{}", text(&since, "hash"));
    let proven = home.json(&[&ask[..], &["--trust", &trust]].concat());
    assert_eq!(number(&proven, "balance"), 7_000_000_000);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_revert_reunites_nodes_that_diverged() {
    let home = Home::new();
    let network = home.up(&["--bare", "--blocks", "manual", "--nodes", "4"]);
    mine(&home, 3);
    for name in ["b", "c"] {
        home.json(&["--json", "dev", "checkpoint", name]);
    }
    mine(&home, 5);
    let first = &nodes(&network)[0];
    let kept = |name: &str| Path::new(text(first, "dir")).join("checkpoints").join(name);
    fs::write(kept("b").join("db/CURRENT"), "").expect("damaged");
    // If one node cannot revert, no node is reverted.
    refused(&home, &["dev", "revert", "b"], "n0: ");
    assert!(standing(&home).iter().all(|node| number(node, "branch") == 0));
    mine(&home, 1);

    // Revert only one node, as if the command had been interrupted before it reached the other nodes.
    go_back_alone(text(first, "rpc"), "c");
    refused(&home, &["dev", "mine", "1"], "taonet dev revert");
    home.json(&["--json", "dev", "revert", "c"]);
    assert!(standing(&home).iter().all(|node| number(node, "branch") == 2));
    mine(&home, 2);

    // If a checkpoint is missing on some nodes, its name can be reused.
    fs::remove_dir_all(kept("b")).expect("removed");
    home.json(&["--json", "dev", "checkpoint", "b"]);
    refused(&home, &["dev", "checkpoint", "b"], "already");
    home.json(&["--json", "dev", "revert", "b"]);
    mine(&home, 1);
}

/// Reverts one node.
pub(crate) fn go_back_alone(address: &str, name: &str) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let client = taonet_api::Client::connect(address).await.expect("it answers");
        let request = RevertRequest { name: name.to_owned(), branch: 1, ..RevertRequest::default() };
        client.revert(request).await.expect("the node reverts");
    });
}

#[test]
fn a_transaction_makes_a_block_and_nothing_else_does() {
    let home = Home::new();
    let network = home.up(&["--bare", "--blocks", "instant", "--nodes", "2"]);
    let (height, _) = last(&home);
    for (index, amount) in (1u64..).zip(["5", "6"]) {
        let done = home.json(&["--json", "dev", "fund", "//Zed", amount]);
        assert_eq!(number(&done, "height"), height + index);
    }
    assert_eq!(balance(&home, "//Zed"), 11_000_000_000);
    let pay = ["dev", "impersonate", "//Bob", "--", "transfer", "--to", "//Zed", "--amount"];
    let paid = home.json(&[&["--json"], &pay[..], &["1"]].concat());
    assert_eq!(number(&paid, "height"), height + 3);
    refused(&home, &[&pay[..], &["99999999"]].concat(), "InsufficientBalance");
    let set = home.json(&["--json", "dev", "set-param", "network", "tx-rate-limit", "9"]);
    assert_eq!(text(&set, "call"), "dev_set_param");
    // The failed payment also caused a block, because a failed call is still included and pays its fee.
    home.json(&["--json", "query", "block", &(height + 5).to_string(), "--wait"]);
    for node in nodes(&network) {
        let block = home.json(&[
            "--json",
            "--rpc",
            text(&node, "rpc"),
            "query",
            "block",
            "--wait",
            &(height + 5).to_string(),
        ]);
        assert_eq!(number(&block, "height"), height + 5);
    }
    assert!(standing(&home).iter().all(|node| number(node, "height") == height + 5));
}

#[test]
fn instant_blocks_with_a_receipt_survive_the_killing_of_all_nodes() {
    let home = Home::new();
    home.json(&["--json", "up", "-d", "--bare", "--blocks", "instant", "--nodes", "4"]);
    for round in 1..=2 {
        (0..10).for_each(|_| drop(home.json(&["--json", "dev", "fund", "//Zed", "1"])));
        for node in ["n3", "n2", "n1", "n0"] {
            home.json(&["--json", "net", "kill", node]);
        }
        home.json(&["--json", "restart", "all"]);
        assert_eq!(balance(&home, "//Zed"), round * 10_000_000_000);
    }
}

#[test]
fn a_warp_until_the_halving_ends_with_the_block_that_emits_half() {
    let home = Home::new();
    home.up(&["--bare", "--blocks", "instant", "--nodes", "1"]);
    let economy = |field: &str| number(&home.json(&["--json", "query", "economy"]), field);
    // Mint TAO, so that the issuance will reach half of the maximum supply after ten more blocks.
    let missing = 10_500_000_000_000_000 - economy("issuance") - 10 * economy("block_emission");
    let missing = format!("{}.{:09}", missing / 1_000_000_000, missing % 1_000_000_000);
    home.json(&["--json", "dev", "fund", "//Zed", &missing]);
    let before = economy("block_emission");
    let warped = home.json(&["--json", "dev", "warp", "--until-halving"]);
    assert_eq!(economy("block_emission"), before / 2);
    assert!((5..=12).contains(&number(&warped, "blocks")), "{warped}");
}

#[test]
fn a_halving_that_is_a_day_away_comes_after_the_missing_money_was_minted() {
    let home = Home::new();
    home.up(&["--bare", "--blocks", "manual", "--nodes", "1"]);
    let warped = home.json(&["--json", "dev", "warp", "--until-halving"]);
    assert!(number(&warped, "minted") > 6_000_000_000_000_000, "{warped}");
    assert!((90..=110).contains(&number(&warped, "blocks")), "{warped}");
    assert_eq!(number(&home.json(&["--json", "query", "economy"]), "block_emission"), 500_000_000);
}

#[test]
fn a_development_command_makes_its_block_and_other_commands_print_a_hint() {
    let home = Home::new();
    home.up(&["--bare", "--blocks", "manual", "--nodes", "2"]);
    let (height, _) = last(&home);
    home.json(&["--json", "dev", "fund", "//Zed", "7"]);
    assert_eq!((balance(&home, "//Zed"), last(&home).0), (7_000_000_000, height + 1));

    let mut pay = Command::new(TAONET);
    pay.args(["wallet", "transfer", "-k", "//Bob", "--to", "//Zed", "--amount", "1"]);
    pay.env("TAONET_HOME", home.0.path()).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut pay = pay.spawn().expect("taonet runs");
    let mut talk = String::new();
    BufReader::new(pay.stderr.take().expect("piped")).read_line(&mut talk).expect("a hint on stderr");
    assert!(talk.contains("taonet dev mine 1"), "{talk}");
    interrupt(&pay);
    let left = pay.wait_with_output().expect("it ends");
    let printed = String::from_utf8_lossy(&left.stdout);
    assert_eq!(left.status.code(), Some(130), "{printed}");
    assert!(
        printed.contains("will be executed in the next block") && printed.contains("taonet query tx"),
        "{printed}"
    );
    mine(&home, 1);
    assert_eq!(balance(&home, "//Zed"), 8_000_000_000);
}

#[test]
fn a_running_network_warps_two_epochs_and_continues() {
    let home = Home::new();
    let network = home.up_in_real_time(&["--nodes", "2"]);
    let epochs = |home: &Home| number(&home.json(&["--json", "subnets", "show", "1"])["subnet"], "epochs");
    let before = epochs(&home);
    let warped = home.json(&["--json", "dev", "warp", "--epochs", "2"]);
    assert!(epochs(&home) >= before + 2);
    assert!(number(&warped, "blocks") > 20, "two epochs should take more than one tempo: {warped}");
    assert_eq!(number(&warped, "nodes"), 2);
    let next = (number(&warped, "height") + 3).to_string();
    let blocks: Vec<Value> = nodes(&network)
        .iter()
        .map(|node| home.json(&["--json", "--rpc", text(node, "rpc"), "query", "block", &next, "--wait"]))
        .collect();
    assert_eq!(blocks[0]["hash"], blocks[1]["hash"], "the nodes should still agree after the warp");
    assert_eq!(text(&standing(&home)[0], "blocks"), "interval");
}

#[test]
fn running_validators_stay_active_during_a_long_warp_and_ended_ones_do_not() {
    let home = Home::new();
    let network = home.up_in_real_time(&["--nodes", "2"]);
    let graph = || home.json(&["--json", "query", "metagraph", "1"]);
    let has_weights = |uid: usize| number(&graph()["neurons"][uid], "last_update") > 0;
    let is_ready = |height: u64| {
        home.json(&["--json", "query", "block", &height.to_string(), "--wait"]);
        (0..3).all(has_weights)
    };
    assert!((1..200).any(is_ready), "the validators set no weights");
    crate::network::lifecycle::kill(&network["neurons"][2]);
    home.json(&["--json", "dev", "blocks", "manual"]);
    for is_hidden in ["false", "true"] {
        home.json(&["--json", "dev", "set-param", "1", "commit_reveal_enabled", is_hidden]);
        let first = number(&home.json(&["--json", "dev", "warp", "--blocks", "700"]), "height") - 700;
        let graph = graph();
        let is_recent = |uid: usize| number(&graph["neurons"][uid], "last_update") > first + 500;
        assert_eq!([0, 1, 2].map(is_recent), [true, true, false], "{graph}");
    }
}

#[test]
fn a_signal_ends_mining_and_the_network_goes_on_by_itself() {
    let home = Home::new();
    home.up_in_real_time(&["--bare", "--nodes", "2"]);
    let mut mine = Command::new(TAONET);
    mine.args(["dev", "mine", "1000000"]).env("TAONET_HOME", home.0.path()).stdin(Stdio::null());
    let mine = mine.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("taonet runs");
    let wait = |height: u64| home.json(&["--json", "query", "block", &height.to_string(), "--wait"]);
    // Wait until mining has started. Without mining, the network would need much longer to reach block 200.
    wait(200);
    interrupt(&mine);
    let ended = mine.wait_with_output().expect("it ends");
    let printed = String::from_utf8_lossy(&ended.stderr);
    assert!(
        ended.status.code() == Some(130) && printed.contains("Ctrl-C: stopped"),
        "{}: {printed}",
        ended.status
    );
    let all = standing(&home);
    assert!(all.iter().all(|node| text(node, "blocks") == "interval"), "{all:?}");
    let top = all.iter().map(|node| number(node, "height")).max().expect("two nodes");
    wait(top + 3);

    // If one node is unreachable, no node changes its production mode.
    home.json(&["--json", "net", "pause", "n1"]);
    refused(&home, &["dev", "blocks", "manual"], "n1 is paused");
    home.json(&["--json", "net", "kill", "n1"]);
    refused(&home, &["dev", "blocks", "manual"], "n1 is not running");
    assert_eq!(text(&standing(&home)[0], "blocks"), "interval");
}

#[test]
fn miners_and_validators_continue_after_a_revert() {
    let home = Home::new();
    home.up_in_real_time(&["--nodes", "2"]);
    // Returns the UIDs that set weights between the blocks `height + 20` and `height + 60`. The first tempo (20 blocks)
    // is skipped, because it may contain transactions that were sent earlier.
    let weigh_after = |height: u64| {
        let (from, to) = ((height + 20).to_string(), (height + 60).to_string());
        let events = ["--json", "query", "events", "--name", "WeightsSet", "--from", &from, "--to", &to];
        let output = home.taonet(&events);
        let lines = String::from_utf8(output.stdout).expect("text");
        let uid = |line: &str| {
            let event: Value = serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
            number(&event["fields"], "uid")
        };
        lines.lines().map(uid).collect::<BTreeSet<u64>>()
    };
    let everybody = BTreeSet::from([0, 1, 2]);
    let kept = home.json(&["--json", "dev", "checkpoint", "young"]);
    let warped = home.json(&["--json", "dev", "warp", "--blocks", "300"]);
    assert_eq!(weigh_after(number(&warped, "height")), everybody, "weights are missing before the revert");
    home.json(&["--json", "dev", "revert", "young"]);
    assert_eq!(weigh_after(number(&kept, "height")), everybody, "weights are missing after the revert");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_network_without_neurons_pauses_at_the_same_block_however_long_its_start_takes() {
    for mode in ["manual", "instant"] {
        // Many of these slots pass while the nodes start.
        let home = Home::new();
        let file = home.0.path().join("fast.toml");
        fs::write(&file, "network = { authorities = 7, slot_ms = 10 }\n[[subnet]]\nname = 'see'")
            .expect("written");

        let network = home.up(&["--bare", "--blocks", mode, "--setup", &file.to_string_lossy()]);
        assert_eq!(last(&home).0, 2, "{mode}");

        // A node that loses its database later must not hold itself again.
        for node in nodes(&network) {
            let settings =
                Settings::load(&Path::new(text(&node, "dir")).join("node.toml")).expect("settings");
            assert!(!settings.held);
        }
    }
}

#[test]
#[ignore = "must run alone"]
fn alone_a_large_network_starts_fully_connected_and_goes_on() {
    // The start mines its second block only with the shorter slot.
    for slot in ["1s", "2s"] {
        let home = Home::new();
        let network = home.up(&["--bare", "--nodes", "17", "--blocks", slot]);

        for node in nodes(&network) {
            let log = fs::read_to_string(text(&node, "log")).expect("a log");
            assert!(log.matches(": connected").count() >= 16, "{log}");
        }
        crate::support::home::until("a block after the start", || number(&standing(&home)[0], "height") > 2);
    }
}

#[test]
fn until_epoch_says_that_it_needs_neurons() {
    let home = Home::new();
    let file = home.0.path().join("empty.toml");
    fs::write(&file, "[[subnet]]\nname = 'see'").expect("written");

    refused(&home, &["up", "--until-epoch", "1", "--setup", &file.to_string_lossy()], "has no neurons");
}

#[test]
fn status_notes_a_clock_that_is_ahead() {
    let home = Home::new();
    let network = home.up(&["--bare", "--blocks", "3600s"]);
    home.json(&["--json", "dev", "blocks", "manual"]);
    let lead = || {
        let notes = home.json(&["--json", "status"])["notes"].to_string();
        let (_, rest) = notes.split_once("the chain's clock is ")?;
        rest.split_once(" s ahead")?.0.replace(',', "").parse::<u64>().ok()
    };
    assert_eq!(lead(), None);

    mine(&home, 10);
    let hours = lead().map(|seconds| (seconds + 1_800) / 3_600);
    assert_eq!(hours, Some(10));

    let remote = Home::new().json(&["--json", "status", "--rpc", text(&nodes(&network)[0], "rpc")]);
    assert!(remote["notes"].to_string().contains(" s ahead of this computer's"), "{remote}");
}

/// At one block per slot, this warp would take over an hour.
#[test]
fn built_in_neurons_do_not_make_a_warp_wait_out_long_slots() {
    let home = Home::new();
    let file = home.0.path().join("subnet.toml");
    let description = "network = { preset = 'mainnet', authorities = 1 }
        [[subnet]]
        name = 'tour'
        validators = [{ name = 'val', stake = 10000 }]
        miners = [{ name = 'm' }]";
    fs::write(&file, description).expect("written");
    home.up(&["--setup", &file.to_string_lossy()]);
    let start = home.height();

    let mut warp = Command::new(TAONET);
    warp.args(["dev", "warp", "--epochs", "1", "--with-neurons"]).env("TAONET_HOME", home.0.path());
    warp.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut warp = warp.spawn().expect("taonet runs");
    until("the warp ends", || warp.try_wait().expect("a process").is_some());
    let ended = warp.wait_with_output().expect("it has ended");
    assert!(ended.status.success(), "{}", said(&ended));

    let validator = &run(&home, "query metagraph")["neurons"][1];
    assert!(validator["name"] == "val" && number(validator, "last_update") > start, "{validator}");
}

#[test]
fn a_warp_says_if_the_miners_of_a_market_sell_nothing() {
    const NOTE: &str = "the market's miners sell nothing";

    for market in [true, false] {
        let home = Home::new();
        let file = home.0.path().join("subnet.toml");
        let description = format!("network.authorities = 1\n[[subnet]]\nname = 's'\nmarket = {market}");
        fs::write(&file, description).expect("written");
        home.up(&["--setup", &file.to_string_lossy()]);

        let warp = |more: &[&str]| said(&home.taonet(&[&["dev", "warp", "--blocks", "2"], more].concat()));
        assert_eq!(warp(&[]).contains(NOTE), market);
        assert!(!warp(&["--with-neurons"]).contains(NOTE));
    }
}
