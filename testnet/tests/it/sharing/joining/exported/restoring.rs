//! Brings an exported network back: from backups of whole folders, and with `net recover` on one host after another.

use super::{Export, own_hosts};
use crate::{
    sharing::joining::{Background, status},
    support::home::{number, said, text, until, with_client},
};
use serde_json::json;
use std::{fs, process::Command};
use taonet_api::ErrorName;
use taonet_node::health::AskFacts;

/// Four authorities with secret keys, any three of which are a quorum.
struct Hosts {
    nodes: [Option<Background>; 4],
    export: Export,
}

impl Hosts {
    fn new(address: u8) -> Hosts {
        let export = Export::new(None, &format!("--blocks 100ms {}", own_hosts(address, 4)));

        Hosts { nodes: Default::default(), export }
    }

    fn start(&mut self, nodes: &[usize]) {
        for &node in nodes {
            self.nodes[node] = Some(self.export.start(node));
        }
    }

    fn stop(&mut self, nodes: &[usize]) {
        for &node in nodes {
            self.nodes[node] = None;
        }
    }

    fn process(&self, node: usize) -> &Background {
        self.nodes[node].as_ref().expect("it runs")
    }

    fn height(&self, node: usize) -> u64 {
        number(&status(self.export.node(node, "rpc")), "height")
    }

    /// Waits until every running node has five blocks that none has now.
    fn wait_for_blocks(&self) {
        let heights = || (0..4).filter(|node| self.nodes[*node].is_some()).map(|node| self.height(node));
        let goal = heights().max().expect("a node runs") + 5;

        until("all nodes have new blocks", || heights().all(|height| height >= goal));
    }

    /// Follows the manual, and lets the chain go on.
    fn back_up(&mut self, node: usize) {
        self.stop(&[node]);
        let dir = self.export.node(node, "dir");
        let copied = Command::new("cp").args(["-a", dir, &format!("{dir}-backup")]).status();
        assert!(copied.expect("cp runs").success());

        self.start(&[node]);
        self.wait_for_blocks();
    }

    fn restore(&mut self, nodes: &[usize]) {
        self.stop(nodes);
        for &node in nodes {
            let dir = self.export.node(node, "dir");
            fs::remove_dir_all(dir).expect("removed");
            fs::rename(format!("{dir}-backup"), dir).expect("renamed");
        }

        self.start(nodes);
    }

    /// Restarts nodes without their databases, and waits until they have the blocks of n0.
    fn lose_databases(&mut self, nodes: &[usize]) {
        self.stop(nodes);
        for node in nodes {
            fs::remove_dir_all(self.export.dir.join(format!("n{node}/db"))).expect("removed");
        }

        self.start(nodes);
        until("they have the chain", || nodes.iter().all(|node| self.height(*node) == self.height(0)));
    }

    /// Turns discovery off, and leaves n3 only its link to n0.
    fn put_n3_behind_n0(&self) {
        for (node, peers) in [&[1, 2, 3][..], &[0, 2], &[0, 1], &[0]].into_iter().enumerate() {
            let file = self.export.dir.join(format!("n{node}/node.toml"));
            let mut settings: toml::Table = fs::read_to_string(&file).expect("read").parse().expect("TOML");

            let p2p = settings["p2p"].as_table_mut().expect("a table");
            p2p.remove("external_address");
            p2p.remove("bootnodes");
            p2p["peers"] = Vec::from_iter(peers.iter().map(|peer| self.export.node(*peer, "p2p"))).into();
            fs::write(file, settings.to_string()).expect("written");
        }
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_restored_node_brings_the_chain_back_while_another_is_off() {
    let mut hosts = Hosts::new(171);
    hosts.start(&[0, 1, 2]);
    hosts.wait_for_blocks();
    hosts.back_up(2);

    hosts.restore(&[2]);
    hosts.wait_for_blocks();
    hosts.process(2).after("looks like a backup");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_all_nodes_go_on_from_backups_that_were_made_one_after_another() {
    let mut hosts = Hosts::new(172);
    hosts.start(&[0, 1, 2, 3]);
    hosts.wait_for_blocks();
    (0..3).for_each(|node| hosts.back_up(node));

    // Only the newest backup has this transfer.
    let zed = taonet_chain::Keypair::from_uri("//Zed").expect("a key").account();
    hosts.export.run(3, &format!("dev fund {zed} 7 --key keys/sudo"));
    hosts.back_up(3);
    let last_height = hosts.height(3);

    hosts.restore(&[3, 2, 1, 0]);
    until("the chain goes on", || {
        let health = hosts.export.health();
        assert!(
            !health.contains("lost their databases") && !health.contains("seems to be voting"),
            "{health}"
        );
        hosts.height(0) > last_height
    });

    hosts.wait_for_blocks();
    assert_eq!(hosts.export.run(0, &format!("wallet balance {zed}"))["balance"], 7_000_000_000_u64);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_restored_node_with_a_single_peer_votes_again() {
    let mut hosts = Hosts::new(173);
    hosts.put_n3_behind_n0();

    // Without n2, every block has a signature of n3.
    hosts.start(&[0, 1, 3]);
    hosts.wait_for_blocks();
    hosts.back_up(3);
    hosts.start(&[2]);

    hosts.restore(&[3]);
    hosts.process(3).after("this node is rejoining consensus");

    hosts.stop(&[2]);
    hosts.wait_for_blocks();
    assert_eq!(status(hosts.export.node(3, "rpc"))["peers"], 1);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_operators_recover_one_after_another_in_any_order() {
    let mut hosts = Hosts::new(174);
    hosts.start(&[0, 1, 2]);
    hosts.wait_for_blocks();

    for (branch, [first, second, last]) in [(1, [2, 0, 1]), (2, [1, 2, 0])] {
        hosts.lose_databases(&[2]);

        let moved = hosts.export.run(first, "net recover");
        assert_eq!((&moved["resumed"], &moved["branch"]), (&json!(false), &json!(branch)));
        assert!(moved["waiting_for"].as_array().expect("names").contains(&json!(format!("n{second}"))));
        assert_eq!(hosts.export.run(first, "net recover")["branch"], branch, "a second run stays there");

        let health = hosts.export.health();
        assert!(health.contains("net recover on the computers of") && !health.contains("aside"), "{health}");

        let talk = said(&hosts.export.output(hosts.export.node(second, "rpc"), "net recover"));
        assert!(talk.contains(&format!("computers of n{last}")) && !talk.contains("resumed"), "{talk}");

        // A restart makes the last node forget who had lost a database.
        hosts.stop(&[last]);
        hosts.start(&[last]);
        until("it connects", || status(hosts.export.node(last, "rpc"))["peers"] == 2);

        let resumed = hosts.export.run(last, "net recover");
        assert_eq!((&resumed["resumed"], &resumed["branch"]), (&json!(true), &json!(branch)));
        assert_eq!(text(&resumed, "hash"), text(&moved, "hash"));
        hosts.wait_for_blocks();
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_one_command_also_moves_a_node_without_a_link_to_the_lost_one() {
    let mut hosts = Hosts::new(175);
    hosts.put_n3_behind_n0();
    hosts.start(&[0, 1, 3]);
    hosts.wait_for_blocks();
    hosts.lose_databases(&[3]);

    let mut words = vec!["--json", "--yes", "net", "recover"];
    words.extend([1, 0, 3].into_iter().flat_map(|node| ["--rpc", hosts.export.node(node, "rpc")]));
    assert_eq!(hosts.export.home.json(&words)["resumed"], true);
    hosts.wait_for_blocks();
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_returns_from_a_recovery_that_the_others_did_not_join() {
    let mut hosts = Hosts::new(181);
    hosts.start(&[0, 1, 2]);
    hosts.wait_for_blocks();
    hosts.lose_databases(&[2]);
    hosts.export.run(2, "net recover");

    hosts.start(&[3]);
    until("the status blames n2", || hosts.export.health().contains("n2 moved to branch 1"));

    hosts.stop(&[2]);
    fs::remove_file(hosts.export.dir.join("n2/last-signed")).expect("removed");
    hosts.lose_databases(&[2]);
    until("n2 votes again", || {
        let facts = with_client(hosts.export.node(2, "rpc"), async |client| client.facts(false).await);
        facts.is_ok_and(|facts| facts.nodes[0].may_vote)
    });
    hosts.stop(&[3]);
    hosts.wait_for_blocks();

    hosts.stop(&[2]);
    hosts.start(&[2]);
    hosts.wait_for_blocks();
}

#[test]
fn a_node_refuses_a_new_branch_if_authorities_are_only_stopped() {
    let mut hosts = Hosts::new(176);
    hosts.start(&[0, 1, 2]);
    hosts.wait_for_blocks();
    hosts.stop(&[0, 1, 2]);
    hosts.start(&[0]);

    let answer = with_client(hosts.export.node(0, "rpc"), async |client| {
        let own = client.facts(false).await?.nodes.remove(0);
        client.resume(own.height, own.hash, 1).await
    });
    assert!(answer.as_ref().is_err_and(|error| error.is(ErrorName::NothingLost)), "{answer:?}");

    hosts.start(&[1, 2]);
    hosts.wait_for_blocks();
}
