//! No setting gets lost between a file and its struct. `taonet-testkit` tests the writing of network files.

use crate::support::home::{Home, refused, run};
use std::fs;
use taonet_node::Settings;
use taonet_simulator::{
    harness::{NetworkSpec, Preset},
    scenario::read_setup,
    sim::Random,
};
use toml::{Table, Value};

/// Every key of `node.toml`, each with a value that is not its default. `#` stands for a random number.
const NODE_KEYS: &str = r##"name = "ü \"#\"\n"
genesis = '../# g.toml'
key = '/keys\#'
log = 'debug,a#=off'
trust_empty = true
trust = '#:0707070707070707070707070707070707070707070707070707070707070707'
held = true
check_invariants = true
p2p.listen = []
p2p.peers = ['/ip4/127.0.0.1/tcp/#', '/dns4/localhost/tcp/#']
p2p.bootnodes = ['/ip6/::1/tcp/#']
p2p.external_address = '/dns/localhost/tcp/#'
rpc.address = '[::1]:#'
rpc.token = 'token#'
rpc.insecure = true
rpc.substrate = '127.0.0.1:#'
rpc.tls = { certificate = 'c#', key = 'k#' }
storage.history = #
storage.archive = true
storage.free_mib = #
storage.chunk_mib = #"##;

fn assert_has(whole: &Table, part: &Table) {
    for (key, value) in part {
        match (whole.get(key), value) {
            (Some(Value::Table(whole)), Value::Table(part)) => assert_has(whole, part),
            (found, _) => assert_eq!(found, Some(value), "{key}"),
        }
    }
}

#[test]
fn the_list_has_every_key_of_a_node() {
    for table in ["", "p2p.", "rpc.", "storage."] {
        let error = toml::from_str::<Settings>(&format!("{table}zzz = 1")).expect_err("an unknown key");

        for key in error.message().split('`').skip(3).step_by(2) {
            let path = format!("{table}{key}");
            let has_key =
                |line: &str| line.strip_prefix(&path).is_some_and(|rest| rest.starts_with([' ', '.']));
            assert!(NODE_KEYS.lines().any(has_key), "add {path} to NODE_KEYS");
        }
    }
}

#[test]
fn any_settings_of_a_node_are_written_and_read_again() {
    let file = tempfile::NamedTempFile::new().expect("a file");
    let load = |text: &str| {
        fs::write(&file, text).expect("written");
        Settings::load(file.path()).expect(text)
    };

    for seed in 0..=100 {
        let mut random = Random::new(seed);
        let mut text = String::new();
        for line in NODE_KEYS.lines() {
            // The first file has no key, and the last has all.
            if random.chance(seed) {
                text += &line.replace('#', &random.between(2_000, 9_000).to_string());
                text += "\n";
            }
        }

        let settings = load(&text);
        let written = settings.to_toml().expect("UTF-8");
        assert_has(&written.parse().expect("TOML"), &text.parse().expect("TOML"));
        assert_eq!(load(&written), settings);
    }
}

#[test]
fn serde_alone_reads_isolate() {
    let setup: NetworkSpec = toml::from_str("isolate = true").expect("a valid file");
    assert!(setup.is_isolated());
}

#[test]
fn a_file_can_name_every_preset() {
    for preset in Preset::ALL {
        read_setup(&format!("network.preset = '{}'", preset.name())).expect("a preset");
    }

    let runtime = |text: &str| read_setup(text).expect(text).runtime().number;
    assert_eq!(runtime("network.preset = 'demo'"), 608);
    assert_eq!(runtime("runtime = 425\nnetwork.preset = 'demo'"), 425);
}

#[test]
fn the_flag_can_name_the_preset_sdk() {
    let home = Home::new();
    let line = "up -d --name lab --preset sdk --nodes 1 --bare --no-sync --sdk-port 0";

    let started = run(&home, line);
    assert_eq!(started["network"]["preset"], "sdk");
    assert_eq!(started["network"]["slot_ms"], 1_000);
    assert!(started["ethereum"].is_object());
    assert_eq!(run(&home, line)["resumed"], true);
    refused(&home, "up -d --preset sdk --blocks 3s", "cannot be used with --blocks");
}
