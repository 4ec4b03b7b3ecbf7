//! Tests of starting a node: after a stop, with wrong or damaged files, and in a new network.

use crate::{Fixture, balance, key, status, transfer, write_genesis};
use std::{assert_matches, fs, path::Path, time::Duration};
use taonet_api::secrets;
use taonet_chain::{DevOptions, Genesis, Keypair};
use taonet_node::{Error, Handle, NodeConfig, Settings, config, spawn};
use taonet_subnets::amount::RAO_PER_TAO;
use tempfile::TempDir;
use tokio::time::timeout;

#[tokio::test(flavor = "multi_thread")]
async fn a_node_goes_on_where_it_stopped() {
    let fixture = Fixture::new("restart");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    client.signer(key("//Alice")).execute(transfer(7)).await.expect("executed");
    node.stop().await.expect("stopped");

    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let before = status(&client).await.height;
    let block = client.wait_for_height(before + 2).await.expect("new blocks");
    assert_eq!(block.height, before + 2);
    assert_eq!(balance(&client, "//receiver").await, 7 * RAO_PER_TAO);
    let mut blocks = client.blocks(Some(1)).await.expect("a stream");
    let mut parent = None;
    for height in 1..=block.height {
        let block = blocks.message().await.expect("no error").expect("a block");
        assert!(block.height == height && parent.is_none_or(|parent| parent == block.parent));
        parent = Some(block.hash);
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_checks_its_invariants_goes_on_while_they_hold() {
    let fixture = Fixture::new("checked");
    let mut config = fixture.config();
    config.settings.check_invariants = true;
    let node = spawn(config).await.expect("a running node");
    let client = node.client().expect("a client");
    client.signer(key("//Alice")).execute(transfer(7)).await.expect("executed");
    // Wait until the development subnet has run its first epoch.
    client.wait_for_height(21).await.expect("blocks");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn two_nodes_cannot_share_a_directory() {
    let fixture = Fixture::new("shared");
    let node = fixture.start().await;
    let error = fixture.refused().await;
    assert_matches!(error, Error::InUse { .. }, "{error}");
    assert_eq!(error.exit_code(), 75);
    node.client().expect("a client").wait_for_height(1).await.expect("the first node keeps running");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_taken_port_is_named() {
    let (first, second) = (Fixture::new("ports"), Fixture::new("ports"));
    let node = first.start().await;
    let mut config = second.config();
    config.settings.rpc.address = node.address();
    let error = spawn(config).await.err().expect("the port is taken");
    assert_eq!(error.exit_code(), 75);
    assert!(error.to_string().contains(&node.address().to_string()), "{error}");

    let mut config = second.config();
    config.settings.p2p.listen = vec![node.peer_addresses()[0].to_string()];
    let error = spawn(config).await.err().expect("the port is taken");
    assert_eq!(error.exit_code(), 75, "{error}");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_with_a_damaged_log_says_so_and_does_not_start() {
    let fixture = Fixture::new("damaged");
    let node = fixture.start().await;
    node.client().expect("a client").wait_for_height(3).await.expect("blocks");
    node.stop().await.expect("stopped");
    scramble_logs(&fixture.folder.path().join("db"));
    let error = fixture.refused().await;
    assert_matches!(error, Error::Corrupt { .. }, "{error}");
    assert!(error.to_string().contains("is corrupt"), "{error}");
    assert!(error.remedy().contains("it will sync the blocks from its peers"), "{}", error.remedy());
    assert_eq!(error.exit_code(), 74);
}

fn scramble_logs(database: &Path) {
    let files = fs::read_dir(database).expect("files").map(|entry| entry.expect("a file").path());
    let logs: Vec<_> = files.filter(|path| path.extension().is_some_and(|end| end == "log")).collect();
    assert!(!logs.is_empty());
    for log in logs {
        let mut bytes = fs::read(&log).expect("readable");
        let middle = bytes.len() / 4..bytes.len() / 2;
        bytes[middle].iter_mut().for_each(|byte| *byte ^= 0x5a);
        fs::write(&log, bytes).expect("written");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_on_a_full_disk_says_so_and_does_not_start() {
    let fixture = Fixture::new("full");
    let mut config = fixture.config();
    config.settings.storage.free_mib = u64::MAX;
    let error = spawn(config).await.err().expect("no disk has this much free space");
    assert_matches!(error, Error::NoSpace { .. }, "{error}");
    assert_eq!(error.exit_code(), 74);
    fixture.start().await.stop().await.expect("the node runs with the default `free_mib`");
}

#[tokio::test(flavor = "multi_thread")]
async fn another_networks_genesis_is_refused_and_the_right_one_goes_on() {
    let fixture = Fixture::new("mine");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    client.signer(key("//Alice")).execute(transfer(1)).await.expect("executed");
    node.stop().await.expect("stopped");

    write_genesis(fixture.folder.path(), "yours");
    let error = fixture.refused().await;
    assert_matches!(&error, Error::OtherNetwork { .. }, "{error}");
    assert_eq!(error.exit_code(), 78);

    write_genesis(fixture.folder.path(), "mine");
    let node = fixture.start().await;
    assert_eq!(balance(&node.client().expect("a client"), "//receiver").await, RAO_PER_TAO);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_corrupt_database_is_refused() {
    let fixture = Fixture::new("corrupt");
    let node = fixture.start().await;
    node.client().expect("a client").wait_for_height(2).await.expect("blocks");
    node.stop().await.expect("stopped");
    fs::write(fixture.folder.path().join("db/CURRENT"), "garbage").expect("written");
    let error = fixture.refused().await;
    assert_matches!(&error, Error::Corrupt { .. }, "{error}");
    assert_eq!(error.exit_code(), 74);
    assert!(error.remedy().contains("sync"), "{}", error.remedy());
}

#[test]
fn a_missing_or_wrong_genesis_is_named() {
    let fixture = Fixture::new("genesis");
    let file = fixture.folder.path().join("genesis.toml");
    let text = fs::read_to_string(&file).expect("a genesis");
    let table = [
        ("not TOML", "id = = 3\n".to_owned()),
        ("an unknown field", format!("colour = \"red\"\n{text}")),
        (
            "no authorities",
            text.replace("[[authorities]]", "[[accounts]]").replace("power = 1", "balance = \"1\""),
        ),
    ];
    for (name, text) in table {
        fs::write(&file, text).expect("written");
        let error = NodeConfig::load(fixture.folder.path()).expect_err(name);
        assert_eq!(error.exit_code(), 78, "{name}");
        assert!(error.to_string().contains("genesis.toml") && !error.remedy().is_empty(), "{name}: {error}");
    }
    fs::remove_file(&file).expect("removed");
    let error = NodeConfig::load(fixture.folder.path()).expect_err("missing");
    assert!(error.to_string().ends_with("genesis.toml: there is no such file"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_with_damaged_tables_does_not_start_a_node() {
    let fixture = Fixture::new("tables");
    for _ in 0..2 {
        // At the second start, RocksDB moves the first run's data from its log into table files.
        let node = fixture.start().await;
        node.client().expect("a client").wait_for_height(2).await.expect("blocks");
        node.stop().await.expect("stopped");
    }
    for entry in fs::read_dir(fixture.folder.path().join("db")).expect("files") {
        let file = entry.expect("a file").path();
        if file.extension().is_some_and(|extension| extension == "sst") {
            let mut bytes = fs::read(&file).expect("readable");
            let quarter = bytes.len() / 4;
            bytes[quarter..2 * quarter].fill(0x5a);
            fs::write(&file, bytes).expect("written");
        }
    }
    let error = fixture.refused().await;
    assert_matches!(&error, Error::Corrupt { .. }, "{error}");
    assert_eq!(error.exit_code(), 74);
}

/// The timeout for reaching a height. It is far more than even a busy computer needs.
const TIMEOUT: Duration = Duration::from_secs(120);

fn authority_key(index: u16) -> Keypair {
    Keypair::from_uri(&DevOptions::authority_uri(index)).expect("a key")
}

/// The folder of a new authority in a network of four.
fn folder(genesis: &Genesis, index: u16, peers: Vec<String>) -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    secrets::save_key(&folder.path().join("key"), &authority_key(index)).expect("a key file");
    config::create_never_signed(folder.path()).expect("a new key");
    let mut settings = Settings { name: format!("n{index}"), ..Settings::default() };
    settings.p2p.listen = vec!["127.0.0.1:0".into()];
    settings.p2p.peers = peers;
    settings.rpc.address = ([127, 0, 0, 1], 0).into();
    std::fs::write(folder.path().join("genesis.toml"), genesis.to_toml()).expect("a genesis file");
    std::fs::write(folder.path().join(config::FILE_NAME), settings.to_toml().expect("UTF-8"))
        .expect("settings");
    folder
}

async fn start(folder: &TempDir) -> Handle {
    spawn(NodeConfig::load(folder.path()).expect("settings")).await.expect("a running node")
}

async fn reach(node: &Handle, height: u64) {
    let client = node.client().expect("a client");
    timeout(TIMEOUT, client.wait_for_height(height)).await.expect("in time").expect("blocks");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_node_votes_at_once_although_the_others_are_ahead() {
    let genesis = Genesis::dev(DevOptions { id: "late".into(), authorities: 4, ..DevOptions::default() });
    let (mut folders, mut nodes, mut addresses) = (Vec::new(), Vec::new(), Vec::new());
    for index in 0..3 {
        let folder = folder(&genesis, index, addresses.clone());
        let node = start(&folder).await;
        let address = node.peer_addresses()[0].clone().of_node(authority_key(index).account());
        addresses.push(address.to_string());
        folders.push(folder);
        nodes.push(node);
    }
    reach(&nodes[0], 5).await;

    let folder = folder(&genesis, 3, addresses);
    let late = start(&folder).await;
    assert!(!folder.path().join(config::NEVER_SIGNED).exists(), "the marker is removed at startup");
    reach(&late, 5).await;
    // Stop one of the first three nodes. Now there is a quorum only if the late node votes.
    nodes.remove(2).stop().await.expect("stopped");
    let ahead = nodes[0].client().expect("a client").status().await.expect("a status").height;
    for node in nodes.iter().chain([&late]) {
        reach(node, ahead + 5).await;
    }
}
