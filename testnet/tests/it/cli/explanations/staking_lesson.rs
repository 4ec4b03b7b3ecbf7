//! What a reader may try beside the commands of lesson-staking.md.

use super::Net;
use crate::support::{
    home::{Home, number},
    root,
};
use std::fs;

/// The network of the lesson, after its first epoch.
fn network() -> Net {
    let page = fs::read_to_string(root().join("docs/book/lesson-staking.md")).expect("the lesson");
    let setup = page.split("EOF").nth(1).expect("a network file").trim_start_matches('\'');

    let home = Home::new();
    let file = home.0.path().join("staking.toml");
    fs::write(&file, setup).expect("a file");
    home.up(&["--bare", "--blocks", "instant", "--setup", file.to_str().expect("a path")]);

    let net = Net(home);
    net.run("weights set -u oak -k ann --uids mia --weights 1; dev warp --epochs 1");
    net
}

#[test]
fn an_epoch_that_recycles_alpha_does_not_put_off_the_halving() {
    let net = network();
    let blocks_left = || number(&net.json("explain halving")["subnets"][2], "blocks");

    // The epoch of `fir` comes in the next block, and recycles the alpha that was set aside for root.
    let before = blocks_left();
    net.run("dev mine 1");
    let after = blocks_left();
    assert!(before.abs_diff(after) < after / 100, "{before} blocks, and then {after}");
}

#[test]
fn the_hint_for_a_missing_hotkey_names_a_validator_although_a_miner_has_more_stake() {
    let net = network();
    net.run("stake remove -u oak -k ann.cold -H ann --all -y; dev warp --epochs 1");
    net.refuses("stake add -u oak -k //Dave --amount 10", &["such as ann", "-H ann"]);
}
