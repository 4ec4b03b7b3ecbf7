//! Miners and validators with real nodes, and with the flags of every command.

use clap::{CommandFactory, Parser};
use std::{net::SocketAddr, path::Path};
use taonet_api::{client::Access, secrets::save_key};
use taonet_chain::{DevOptions, Genesis, Keypair};
use taonet_neuron::roles::{
    MinerArgs, RoleArgs, ValidatorArgs,
    chain::{Chain, GrpcChain, Head, HeadFollower, open},
};
use taonet_node::{Handle, NodeConfig, Settings, cli::Global, config::TlsSettings, spawn};

const TOKEN: &str = "0123456789abcdef";

/// Starts a network with a single node. `network` is the id of the network. Tests tell two nodes apart by giving them
/// different networks. If `locked` is set, the node requires TLS and a token.
async fn node(dir: &Path, network: &str, locked: bool) -> Handle {
    let genesis = Genesis::dev(DevOptions { id: network.into(), authorities: 1, ..DevOptions::default() });
    let mut settings = Settings::default();
    settings.p2p.listen = vec!["127.0.0.1:0".into()];
    settings.rpc.address = ([127, 0, 0, 1], 0).into();
    let dir = dir.join(network);
    std::fs::create_dir(&dir).expect("a folder");
    if locked {
        lock(&dir, &mut settings);
    }
    let key = Keypair::from_uri("//Bob").expect("a key");
    spawn(NodeConfig { dir, settings, genesis, key }).await.expect("a node")
}

/// Makes a node require TLS and a token.
fn lock(dir: &Path, settings: &mut Settings) {
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".into()]).expect("a certificate");
    let secret = made.signing_key.serialize_pem();
    let files = [("tls.pem", made.cert.pem()), ("tls.key", secret), ("token", TOKEN.into())];
    for (name, text) in files {
        std::fs::write(dir.join(name), text).expect("written");
        let private = <std::fs::Permissions as std::os::unix::fs::PermissionsExt>::from_mode(0o600);
        std::fs::set_permissions(dir.join(name), private).expect("a mode");
    }
    settings.rpc.tls = Some(TlsSettings { certificate: "tls.pem".into(), key: "tls.key".into() });
    settings.rpc.token = Some("token".into());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_next_node_takes_over_from_a_lost_one() {
    let folder = tempfile::tempdir().expect("a folder");
    let (first, second) =
        (node(folder.path(), "first", false).await, node(folder.path(), "second", false).await);
    let clients = [&first, &second].map(|node| node.client().expect("a client"));
    let chain = GrpcChain::new(clients.to_vec(), &Keypair::from_seed([1; 32]));
    let mut follower = HeadFollower::new(&chain);

    let head = follower.next().await;
    let block = clients[0].block_at(head.height).await.expect("a block of the first node");
    assert_eq!(block.hash, head.hash.to_string());

    first.stop().await.expect("stopped");
    // Blocks that the first node sent before it stopped may still arrive.
    let of_second = async |head: Head| {
        let block = clients[1].block_at(head.height).await;
        block.is_ok_and(|block| block.hash == head.hash.to_string())
    };
    let moved = async { while !of_second(follower.next().await).await {} };
    tokio::time::timeout(std::time::Duration::from_secs(120), moved)
        .await
        .expect("a block of the second node");
    assert!(!chain.subnet(1).await.expect("the second node is read").neurons.is_empty());
    second.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_role_connects_with_the_token_and_the_certificate() {
    let folder = tempfile::tempdir().expect("a folder");
    let node = node(folder.path(), "locked", true).await;
    let key_file = folder.path().join("key");
    save_key(&key_file, &Keypair::from_seed([1; 32])).expect("a key");
    let args = RoleArgs { rpc: vec![format!("https://{}", node.address())], key_file, netuid: 1 };
    let access = Access {
        token: Some(TOKEN.into()),
        ca: Some(folder.path().join("locked/tls.pem")),
        ..Access::default()
    };
    let (_, chain) = open(&args, &access).expect("the settings are valid");
    HeadFollower::new(&chain).next().await;
    assert!(!chain.subnet(1).await.expect("a subnet").neurons.is_empty());

    let (_, stranger) = open(&args, &Access { token: None, ..access }).expect("the settings are valid");
    let refused = stranger.watch().await.err().expect("no token");
    assert_eq!(refused.name, "TokenNeeded");
    node.stop().await.expect("stopped");
}

/// The command line of the binary.
#[derive(Parser)]
struct Line {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    role: Role,
}

#[derive(clap::Subcommand)]
enum Role {
    Miner(MinerArgs),
    Validator(ValidatorArgs),
}

const NODE: [&str; 6] = ["--rpc", "http://127.0.0.1:1", "--key", "key", "--netuid", "1"];

fn parse_line(role: &str, flags: &[&str]) -> Result<Line, clap::Error> {
    Line::try_parse_from(["taonet", role].into_iter().chain(NODE).chain(flags.iter().copied()))
}

fn parse(role: &str, flags: &[&str]) -> Result<Role, clap::Error> {
    parse_line(role, flags).map(|line| line.role)
}

#[test]
fn credentials_are_global_flags() {
    for role in ["miner", "validator"] {
        let line = parse_line(role, &["--token", "0123456789abcdef", "--ca", "node.pem"]).expect("a role");
        let access = Access {
            token: Some("0123456789abcdef".into()),
            ca: Some("node.pem".into()),
            ..Access::default()
        };
        assert_eq!(line.global.access, access);
    }
}

#[test]
fn the_flags_do_not_conflict_with_the_global_ones() {
    Line::command().debug_assert();
    let Ok(Role::Miner(miner)) = parse("miner", &["--method", "or-opt"]) else { panic!("a miner") };
    assert_eq!(
        (miner.method, miner.role.netuid, miner.role.rpc),
        (Some("or-opt".into()), 1, vec![NODE[1].to_owned()])
    );
    let Ok(Role::Validator(validator)) = parse("validator", &["--scores", "127.0.0.1:0"]) else {
        panic!("a validator")
    };
    assert_eq!(validator.scores, Some(SocketAddr::from(([127, 0, 0, 1], 0))));
    let refused = parse("miner", &["--endpoint", "localhost:11434"]).err().expect("no scheme").to_string();
    assert!(refused.contains("use a URL such as http://"), "{refused}");
}
