//! A node reads the forms of `node.toml` and `links.toml` that only the first release wrote.

use crate::support::home::{Home, nodes, run, text};
use std::{fs, path::Path};
use taonet_node::{Settings, links};

#[test]
fn nodes_with_quic_addresses_reach_each_other() {
    let home = Home::new();
    let started = run(&home, "up -d --bare --nodes 2");
    let nodes = nodes(&started["network"]);

    let quic = |address: &str| {
        let mut parts: Vec<&str> = address.split('/').collect();
        parts[3] = "udp";
        parts.insert(5, "quic-v1");
        parts.join("/")
    };
    for node in &nodes {
        let file = Path::new(text(node, "dir")).join("node.toml");
        let mut settings = Settings::load(&file).expect("settings");
        let p2p = &mut settings.p2p;
        p2p.listen.insert(0, quic(&p2p.listen[0]));
        p2p.peers = vec![quic(&p2p.peers[0])];
        fs::write(file, settings.to_toml().expect("UTF-8")).expect("written");
    }

    run(&home, "net restart n0 n1");
    let height = run(&home, "query status")["height"].as_u64().expect("a height");
    run(&home, &format!("wait block {}", height + 2));
    let log = fs::read_to_string(text(&nodes[0], "log")).expect("a log");
    assert!(log.contains("is now `/tcp/PORT`"), "{log}");
}

#[test]
fn the_passage_of_a_link_is_its_status() {
    let dir = tempfile::tempdir().expect("a folder");
    let load = |line: &str| {
        let text = format!("[[link]]\npeer = \"5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu\"\n{line}\n");
        fs::write(dir.path().join(links::LINKS_FILE), text).expect("written");
        links::load(dir.path(), true).expect("a valid file")
    };

    assert_eq!(load("passage = \"cut\""), load("status = \"cut\""));
    assert_ne!(load("passage = \"cut\""), load(""));
}
