//! Newcomers to an exported network. `scripts/test/hosts-community.sh` has one on a host of its own.

use super::{Background, Export, NETWORK, ip, own_hosts, status, write_file};
use crate::support::home::{Home, number, refused, run, said, text, until};
use serde_json::Value;
use std::{fs, net::TcpListener};
use taonet_node::config::NodeConfig;

impl Export {
    /// Writes a newcomer's node into the network's folder, and returns its description.
    fn add(&self, name: &str, bootnodes: &str) -> Value {
        let dir = self.dir.join(name).display().to_string();
        let genesis = text(&self.printed, "genesis");
        let words = ["--json", "export", "nodes", &dir, "--genesis", genesis, "--bootnode", bootnodes];
        self.home.json(&words)["nodes"][0].take()
    }
}

#[test]
fn a_newcomers_folder_is_complete_and_can_be_moved() {
    let export = Export::new(Some(NETWORK), "--hosts a.example,b.example");
    let node = export.add("zoe", &format!("A.example:7,[2001:db8::1]:8,{}", export.node(1, "p2p")));

    let moved = export.home.0.path().join("moved");
    fs::rename(text(&node, "dir"), &moved).expect("moved");
    let NodeConfig { settings, genesis, key, .. } = NodeConfig::load(&moved).expect("a node's folder");

    assert_eq!(genesis.hash(), export.config(0).genesis.hash());
    assert_eq!(node["account"], key.account().to_string());
    assert_eq!(settings.name, "zoe");
    assert_eq!(
        settings.p2p.bootnodes,
        ["/dns4/a.example/tcp/7", "/ip6/2001:db8::1/tcp/8", export.node(1, "p2p")]
    );
    assert!(
        settings.p2p.listen[0].starts_with("/ip4/0.0.0.0/") && settings.p2p.listen[1].starts_with("/ip6/::/")
    );
    assert!(settings.rpc.address.ip().is_loopback() && moved.join("never-signed").exists());
}

#[test]
fn a_newcomer_on_the_same_computer_takes_no_port_of_another_node() {
    let export = Export::new(None, &own_hosts(203, 2));
    let _third = TcpListener::bind((ip(203), 9852)).expect("a free port");

    assert_eq!(export.add("late", export.node(0, "p2p"))["rpc"], format!("http://{}:9853", ip(203)));
}

#[test]
fn a_newcomer_on_the_same_computer_finds_all_authorities_and_outlives_its_bootnode() {
    let export = Export::new(None, &format!("--blocks 200ms {}", own_hosts(177, 4)));
    let [_n0, _n1, bootnode, _n3] = [0, 1, 2, 3].map(|index| export.start(index));
    until("the bootnode has its peers", || status(export.node(2, "rpc"))["peers"] == 3);

    let node = export.add("late", export.node(2, "p2p"));
    let _late = Background::start(&export.home, &["node", "--dir", text(&node, "dir")]);
    let newcomer = || status(text(&node, "rpc"));
    until("the newcomer finds all", || newcomer()["peers"] == 4);

    drop(bootnode);
    let goal = number(&status(export.node(0, "rpc")), "height") + 3;
    until("the newcomer still follows", || number(&newcomer(), "height") >= goal);
}

#[test]
fn faster_blocks_allow_more_missed_slots() {
    for (blocks, limit) in [("1ms", "991"), ("250ms", "286"), ("1s", "50"), ("12s", "10"), ("3600s", "10")] {
        let export = Export::new(None, &format!("--consensus stake --blocks {blocks}"));
        assert_eq!(export.config(0).genesis.params["max_missed_slots"].0, limit, "{blocks}");
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_an_authority_that_starts_a_minute_late_keeps_its_seat() {
    // n0 has just under a third of the power, so it misses slots as fast as an authority can.
    let export = Export::new(None, &format!("--consensus stake --blocks 20ms {}", own_hosts(178, 3)));
    let _nodes = [export.start(1), export.start(2)];
    let head = |field| number(&status(export.node(1, "rpc")), field);
    until("the chain begins", || head("height") > 0);

    let start_ms = head("timestamp_ms");
    until("the chain is a minute old", || head("timestamp_ms") > start_ms + 60_000);

    let standing = || {
        let list = export.run(1, "authorities list");
        let mut accounts = list["accounts"].as_array().expect("accounts").iter();
        accounts.find(|row| row["account"] == export.node(0, "account")).expect("n0").clone()
    };
    let _late = export.start(0);
    until("n0 proposes a block", || standing()["missed_slots"] == 0);
    assert!(number(&standing(), "power") > 0, "{}", standing());
}

#[test]
fn a_host_needs_ipv4() {
    let home = Home::new();
    let dir = home.0.path().join("net");
    for host in ["2001:db8::1", "[::1]"] {
        refused(&home, &format!("export nodes {} --hosts {host}", dir.display()), "listen only on IPv4");
    }
}

#[test]
fn a_node_that_has_never_connected_says_so_with_its_answers() {
    let export = Export::new(None, &own_hosts(209, 2));
    let warns =
        || said(&export.output(export.node(0, "rpc"), "wallet balance //Zed")).contains("has no peers");

    let _first = export.start(0);
    until("the lone node warns", warns);

    let _second = export.start(1);
    until("they connect", || status(export.node(0, "rpc"))["peers"] == 1);
    assert!(!warns());
}

#[test]
fn a_newcomers_mistake_writes_nothing() {
    let home = Home::new();
    let dir = home.0.path().join("mine");
    let network = run(&home, &format!("export nodes {}", home.0.path().join("net").display()));
    let genesis = format!("--genesis {}", text(&network, "genesis"));
    let bootnode = "--bootnode a.example:30333";
    let refuses =
        |flags: &str, says| refused(&home, &format!("export nodes {} {flags}", dir.display()), says);

    refuses(&genesis, "--bootnode");
    refuses(bootnode, "--genesis");
    refuses(&format!("{bootnode} --nodes 2"), "cannot be used with");
    refuses(&format!("{genesis} {bootnode} --blocks 1s"), "cannot be used with");
    refuses(&format!("{genesis} {bootnode}{}", ",b.example:1".repeat(64)), "at most 64 bootnodes");
    for file in ["missing.toml", &write_file(&home, NETWORK)] {
        refuses(&format!("--genesis {file} {bootnode}"), "query genesis");
    }
    for address in ["a.example", "a.example:0", "http://a.example:9850", "/ip4/0.0.0.0/tcp/1", "[::]:1"] {
        refuses(&format!("{genesis} --bootnode {address}"), "host and P2P port");
    }
    assert!(!dir.exists());
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_node_with_one_peer_knows_which_candidates_and_authorities_have_no_node() {
    let file = "network = { consensus = 'stake', slot_ms = 100, params = { max_missed_slots = 0 } }";
    let export = Export::new(Some(file), &own_hosts(204, 3));

    // n2 does not announce itself, so the newcomer cannot find it.
    let file = export.dir.join("n2/node.toml");
    let settings = fs::read_to_string(&file).expect("the settings");
    fs::write(file, settings.replace("external_address", "# external_address")).expect("written");

    // n0 has less than a third of the power, and never starts.
    let _nodes = [export.start(1), export.start(2)];
    let node = export.add("late", export.node(1, "p2p"));
    let _late = Background::start(&export.home, &["node", "--dir", text(&node, "dir")]);
    let rpc = text(&node, "rpc");
    until("the newcomer follows", || status(rpc)["height"].as_u64() > Some(0));

    let send = |line: &str| {
        let output = export.output(rpc, &format!("{line} -k keys/sudo"));
        assert!(output.status.success(), "{line}: {}", said(&output));
        said(&output)
    };
    run(&export.home, "wallet create idle");
    for (hotkey, stops) in [("idle", true), ("late/key", false)] {
        send(&format!("wallet associate-hotkey -H {hotkey}"));
        send(&format!("stake add -u 0 --amount 25000 -H {hotkey}"));
        let talk = send(&format!("authorities join --dry-run -H {hotkey}"));
        assert_eq!(talk.contains("this stops the chain"), stops, "{talk}");
        assert_eq!(talk.contains("warning"), stops, "{talk}");
    }
    assert_eq!(status(rpc)["peers"], 1);

    until("status names the parameter", || {
        said(&export.output(rpc, "status")).contains("hparams set max_missed_slots 500 --rpc")
    });
    send("hparams set max_missed_slots 1");
    until("n0 loses its seat", || said(&export.output(rpc, "authorities list")).contains("jailed"));
}
