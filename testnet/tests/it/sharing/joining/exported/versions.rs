//! A network whose nodes run different releases.

use super::{Export, own_hosts, status};
use crate::support::home::until;
use std::fs;
use taonet_chain::{Keypair, Network};
use taonet_p2p::{Config, Extras, Limits, NodeFaults, Version, spawn_with};
use tokio::runtime::Runtime;

const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");

/// Connects a peer to n0 that names another version, and never votes. It ends with the returned runtime.
fn mock_peer(export: &Export, key: &Keypair, version: &str) -> Runtime {
    let config = Config {
        key: key.clone(),
        network: Network { genesis: export.config(0).genesis.hash(), branch: 0 },
        listen: Vec::new(),
        peers: vec![export.node(0, "p2p").parse().expect("an address")],
        limits: Limits::default(),
        link_faults: NodeFaults::default(),
    };
    let extras = Extras { version: Version::parse(version), ..Extras::default() };

    let runtime = Runtime::new().expect("a runtime");
    let mut network =
        runtime.block_on(spawn_with(config, extras, &mut Default::default())).expect("it starts");
    runtime.spawn(async move {
        while network.events.recv().await.is_some() {}
        network.stop().await;
    });

    until("status names its version", || {
        export.health().contains(&format!("{version} on {}", key.account()))
    });
    runtime
}

#[test]
fn status_names_other_versions_until_all_nodes_have_the_same() {
    let export = Export::new(Some("network.slot_ms = 100"), &own_hosts(179, 2));
    let mut genesis = export.config(0).genesis;
    genesis.authorities[0].power = 100;
    fs::write(export.dir.join("genesis.toml"), genesis.to_toml()).expect("written");

    let _node = export.start(0);
    let authority = mock_peer(&export, &export.config(1).key, "0.10.0");
    let follower = mock_peer(&export, &Keypair::from_seed([7; 32]), "0.100.0");
    let health = export.health();
    assert!(
        health.contains("different versions") && health.contains(&format!("{OWN_VERSION} on n0")),
        "{health}"
    );

    drop([authority, follower]);
    until("they are gone", || status(export.node(0, "rpc"))["peers"] == 0);
    let _upgraded = export.start(1);
    until("all versions are the same", || !export.health().contains("different versions"));
}
