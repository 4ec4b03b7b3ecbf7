//! What commands do on a restricted network.

use super::{Network, page};
use crate::{
    sharing::joining::{Background, level, run},
    support::home::{Home, nodes, refused, text},
};
use std::{fs, path::Path};
use taonet_chain::NetworkKind;

const REASON: &str = "restrict_dev is set";

#[test]
fn the_owner_reverts_a_network_that_a_guest_has_taken_over() {
    let network = Network::start(NetworkKind::Open, "2", 173);
    let guest = Home::new();
    let guest_node = Background::start(&guest, &["start", "--join", &network.guest_api]);
    let guest_rpc = guest_node.after("RPC");

    run(&guest, "wallet create me");
    for line in ["dev fund me 10", "governance hand-over me", "governance accept -k me"] {
        run(&guest, &format!("--rpc {} {line}", network.guest_api));
    }
    let closed = run(&guest, &format!("--rpc {} dev set-param restrict_dev true", network.guest_api));
    run(&guest, &format!("--rpc {guest_rpc} wait block {}", closed["height"]));

    refused(&network.home, "dev mine 1", REASON);
    let controls = page::methods(&network);
    assert_eq!(Vec::from_iter(controls.iter().filter(|line| line.starts_with("dev"))), ["dev revert _"]);

    for line in ["dev revert start", "dev blocks manual", "dev mine 1", "dev fund //Zed 1 -k //Bob"] {
        run(&network.home, line);
    }
    level(&network.home, &guest_rpc);
}

#[test]
fn a_refused_command_shows_the_reason_and_leaves_nothing_behind() {
    let home = Home::new();
    let network = home.up(&["--name", "k", "--bare", "--nodes", "2", "--blocks", "manual"]);
    let note = Path::new(text(&network, "dir")).join("held.json");
    let links = Path::new(text(&nodes(&network)[0], "dir")).join("links.toml");
    run(&home, "net link n0 n1 --latency 2ms");
    let faults = fs::read_to_string(&links).expect("the faults");

    // This command mines its own block, and then cannot return to manual blocks.
    run(&home, "dev set-param restrict_dev true");
    assert!(!note.exists());

    for line in [
        "dev blocks manual",
        "dev blocks instant",
        "dev mine 1",
        "dev checkpoint now",
        "net partition n0",
        "net link n0 n1 --latency 50ms",
        "up -d --name k --blocks manual",
    ] {
        refused(&home, line, REASON);
        assert!(!note.exists(), "{line}");
        assert_eq!(fs::read_to_string(&links).expect("the faults"), faults, "{line}");
    }
    run(&home, "net link n0 n1 --open");

    // Release 0.8.0 left this note after a refusal.
    run(&home, "down --keep k");
    fs::write(&note, "[1,null]\n").expect("written");
    run(&home, "up -d --name k");
    assert!(!note.exists());
}

#[test]
fn a_network_that_is_restricted_from_its_genesis_says_why_it_cannot_pause() {
    let home = Home::new();
    let file = home.0.path().join("closed.toml");
    fs::write(&file, "network = { authorities = 1, params = { restrict_dev = true } }").expect("written");

    refused(&home, &format!("up -d --bare --setup {} --blocks manual", file.display()), REASON);
}

#[test]
fn a_refused_fault_does_not_keep_the_nodes_of_a_public_network_from_starting() {
    let network = Network::start(NetworkKind::Public, "2", 174);

    refused(&network.home, "net partition n0", "only on development networks");
    run(&network.home, "net restart n0");
}
