//! Tests of a node as its users see it: with a real database, real gRPC and real ports, in one process.

mod api;
mod ethereum;
mod exiting;
mod interleavings;
mod light;
mod restricted;
mod roles;
mod starting;
mod transactions;

use std::path::Path;
use taonet_api::{Client, proto, secrets};
use taonet_chain::{AccountId, Call, DevOptions, Genesis, Keypair};
use taonet_node::{Error, Handle, NodeConfig, Settings, config, spawn};
use taonet_subnets::amount::Tao;

/// A folder with everything a node needs.
struct Fixture {
    folder: tempfile::TempDir,
}

impl Fixture {
    /// Creates the folder for a node that is the only authority of a development network.
    fn new(network: &str) -> Fixture {
        let folder = tempfile::tempdir().expect("a folder");
        write_genesis(folder.path(), network);
        secrets::save_key(&folder.path().join("key"), &key("//Bob")).expect("a key file");
        let mut settings = Settings { name: "n0".into(), ..Settings::default() };
        settings.p2p.listen = vec!["127.0.0.1:0".into()];
        settings.rpc.address = ([127, 0, 0, 1], 0).into();
        std::fs::write(folder.path().join(config::FILE_NAME), settings.to_toml().expect("UTF-8"))
            .expect("settings");
        Fixture { folder }
    }

    fn config(&self) -> NodeConfig {
        NodeConfig::load(self.folder.path()).expect("a node's folder")
    }

    async fn start(&self) -> Handle {
        spawn(self.config()).await.expect("a running node")
    }

    async fn refused(&self) -> Error {
        spawn(self.config()).await.err().expect("a node that does not start")
    }
}

fn write_genesis(folder: &Path, network: &str) {
    let genesis = Genesis::dev(DevOptions { id: network.into(), authorities: 1, ..DevOptions::default() });
    std::fs::write(folder.join("genesis.toml"), genesis.to_toml()).expect("a genesis file");
}

fn key(uri: &str) -> Keypair {
    Keypair::from_uri(uri).expect("a key")
}

fn account(uri: &str) -> AccountId {
    key(uri).account()
}

/// A transfer of whole TAO to an account that nobody else uses.
fn transfer(whole: u64) -> Call {
    Call::Transfer { to: account("//receiver"), amount: Tao::whole(whole) }
}

async fn balance(client: &Client, uri: &str) -> u64 {
    client.account(&account(uri)).await.expect("an account").balance
}

/// The node's current status.
async fn status(client: &Client) -> proto::Status {
    client.status().await.expect("a status")
}
