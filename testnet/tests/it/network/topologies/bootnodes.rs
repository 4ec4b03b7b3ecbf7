//! Nodes that find each other through a bootnode.

use super::{Net, Node};
use crate::support::home::{Home, number, run, text, until};
use std::{fs, path::Path};

fn remembered(node: &Node) -> usize {
    fs::read_to_string(node.dir.join("known-peers")).map_or(0, |text| text.lines().count())
}

#[test]
fn a_network_starts_from_one_bootnode_and_outlives_it() {
    let net = Net::new(4);
    let bootnode = net.start(4, &[]);
    let line = format!("bootnodes = ['{}']", bootnode.address());
    let private = net.start(5, &[&bootnode]);
    let mut nodes = Vec::from_iter((0..4).map(|index| net.start_with(index, &line)));

    until("all have found each other", || nodes.iter().all(|node| remembered(node) == 3));
    net.check(&nodes, 3);

    // A node without the key neither finds others nor is found.
    assert_eq!(number(&net.ask(&private, "query status"), "peers"), 1);
    assert_eq!(remembered(&bootnode), 0);
    drop([bootnode, private]);

    // The node comes back on another port, so only its own memory can connect it.
    nodes.pop();
    nodes.push(net.start_with(3, &line));
    net.check(&nodes, 3);
}

#[test]
fn an_invalid_bootnode_is_named() {
    let net = Net::new(1);
    let mut node = net.start_with(0, "bootnodes = ['nowhere']");

    until("the node ends", || node.process.try_wait().expect("a child").is_some());
    assert!(node.log().contains("nowhere") && node.log().contains("node.toml"), "{}", node.log());
}

#[test]
fn a_command_that_rewrites_the_settings_keeps_the_bootnodes() {
    let home = Home::new();
    let node = &home.up(&["--bare"])["nodes"][0];
    let file = Path::new(text(node, "dir")).join("node.toml");
    let line = format!("bootnodes = [{}]", node["p2p"][0]);
    let before = fs::read_to_string(&file).expect("readable").replace("[p2p]", &format!("[p2p]\n{line}"));
    fs::write(&file, &before).expect("written");

    run(&home, "net add");
    let after = fs::read_to_string(&file).expect("readable");
    assert!(after != before && after.contains(&line), "{after}");
}
